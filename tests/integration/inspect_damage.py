#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""docs/guides/data.md: commands read directories, backups and archives, and say so if these are damaged."""
import contextlib
import gzip
import hashlib
import json
import os
import pathlib
import random
import shutil

from support import archive
from support.client import Editor
from support.cluster import Cluster, Failed, weft
from support.data_file import PAGE
from support.tap import rounds, run

DAMAGED = 5
IMAGE = random.Random(1).randbytes(3000)
HASH = hashlib.blake2b(IMAGE, digest_size=32).hexdigest()
TEXTS = {"first": b"The first text\n", "edited": b"Edited later\n", "renewed": b"After renewing\n"}


def expect(found, wanted, what):
    if found != wanted:
        raise Failed(f"{what}: {found!r} instead of {wanted!r}")


def outcome(*arguments, **options):
    """The exit code, output and errors of a command. A whole archive comes as its records: its marker is random."""
    result = weft(*arguments, check=False, **options)
    is_archive = result.returncode == 0 and result.stdout.startswith(archive.MAGIC)
    output = archive.read(result.stdout) if is_archive else result.stdout
    return result.returncode, output, result.stderr.decode(errors="replace")


def flipped(data, at, bit=0):
    return data[:at] + bytes([data[at] ^ 1 << bit]) + data[at + 1:]


@contextlib.contextmanager
def replicas():
    """A folder with the same documents in `directory`, `backup.gz` and `all.weft`."""
    with Cluster(1).start() as cluster:
        node, folder = cluster[0], pathlib.Path(cluster.folder)
        for name in (*TEXTS, "deleted"):
            weft("put", node.url, name, stdin=TEXTS["first"] if name == "first" else b"At first\n")
        node.request("PUT", node.document("first", "/files/" + HASH), IMAGE)
        weft("renew", node.url, "renewed")
        weft("rm", node.url, "deleted")
        node.stop()
        node.start()
        for name, text in TEXTS.items():
            weft("put", node.url, name, stdin=text)
        node.kill()
        for target in ("directory", "backup.gz"):
            weft("backup", node.data, folder / target)
        weft("copy", node.data, "--prefix", "", folder / "all.weft")
        (folder / "tmp").mkdir()
        yield folder


def every_source():
    """all commands that read give the same answer for a directory, a backup and an archive"""
    with replicas() as folder:
        places = [folder / name for name in ("directory", "backup.gz", "all.weft")]
        for command, *words in (("cat", "edited"), ("cat", "first", "-f", "json"), ("log", "edited"),
                                ("blame", "renewed"), ("diff", "edited", "--from", ""), ("label", "first"),
                                ("dump", "renewed", "--runs"), ("dump", "first", "--files"), ("why", "first", "3"),
                                ("search", "EDIT", "later"), ("cat", "deleted")):
            answers = [outcome(command, place, *words, env={"TMPDIR": str(folder / "tmp")})[:2] for place in places]
            expect(answers[1:], [answers[0]] * 2, command)
            expect(answers[0][0], int(command == "diff" or words == ["deleted"]), f"the exit code of {command}")
        expect(weft("search", places[2], "EDIT", "later").stdout.split()[0], b"edited", "what a search finds")
        expect(os.listdir(folder / "tmp"), [], "temporary files")
        for place in places[1:]:
            expect(weft("cat", "-", "first", stdin=place.read_bytes()).stdout, TEXTS["first"], "from a pipe")
            weft("verify", "--all", "--nodes", f"{places[0]},{place}")
        other = folder / "other.weft"
        weft("copy", places[2], "first", other, "edited")
        code, table, _ = outcome("verify", "--all", "--nodes", f"{places[1]},{other}")
        expect((code, b"there is none at" in table, b"operation" in table), (1, True, True), table)


def overviews():
    """weft dump without a document counts what a replica has"""
    with replicas() as folder:
        for place, node, copies in (("directory", "node-1", 2), ("backup.gz", "node-1", 2), ("all.weft", None, 0)):
            found = json.loads(weft("dump", folder / place, "-o", "json").stdout)
            expect([found.get(key) for key in ("node", "documents", "characters", "files", "recovery_copies")],
                   [node, 3, sum(map(len, TEXTS.values())), 1, copies], place)
            expect([row["document"] for row in found["largest"]], ["renewed", "edited", "first"], "with history")
        expect(outcome("dump", folder / "directory", "--runs")[0], 2, "--runs without a document")


def deleted_text():
    """weft log shows who deleted which text, also if that was done with Backspace"""
    with Cluster(1).start() as cluster:
        node, start, sentence = cluster[0], "é" * 250 + "\n", "Zoë pays 100 €.\n"
        weft("put", node.url, "a", stdin=(start + sentence + "The end").encode())
        weft("put", node.url, "a", "--author", "Ben", stdin=(start + "The end").encode())
        editor = Editor("a").connect(node.address)
        editor.wait(lambda: editor.points, 10, "the document")
        for index in (257, 256, 255):
            editor.delete(index, 1)
        editor.wait_acked()
        rows = [row for row in json.loads(weft("log", node.data, "a", "-o", "json").stdout) if row["kind"] == "delete"]
        expect([(row["text"], row["backward"]) for row in rows], [(sentence, False), ("end", True)], "the deletes")
        lines = weft("log", node.url, "a").stdout.decode().splitlines()
        expect(["Ben" in line for line in lines if "pays 100" in line], [True], lines)


def flipped_bits():
    """whichever bit is flipped, a command either gives the right answer or exits with 5, and never prints wrong text"""
    chance = random.Random(int(os.environ.get("WEFT_SEED", "1")))
    with replicas() as folder:
        for place, file in (("directory", "directory/data.mdb"), ("backup.gz",) * 2, ("all.weft",) * 2):
            place, file = folder / place, folder / file
            commands = [("ls", place), ("copy", place, "first", "-"), *(("cat", place, name) for name in TEXTS)]
            good, right = file.read_bytes(), [outcome(*command)[:2] for command in commands]
            used = [at for at, byte in enumerate(good) if byte and not good[max(0, at - 12):at + 12].isalnum()]
            for at in chance.sample(used, rounds(20)):
                file.write_bytes(flipped(good, at, chance.randrange(8)))
                for command, answer in zip(commands, right):
                    code, text, error = outcome(*command)
                    if (code, text) != answer and (code != DAMAGED or not error):
                        raise Failed(f"byte {at}: {command}: {code} {text[:100]!r} {error}")
                    expect(command[0] != "cat" or text in (answer[1], b"At first\n", b""), True, text)


def damaged_pages():
    """what is intact is read from a directory with a broken page, and from a backup that is cut short or shifted"""
    with replicas() as folder:
        file = folder / "directory/data.mdb"
        good = file.read_bytes()
        page = good.index(b"deleted", good.index(b"epochs") % PAGE) // PAGE * PAGE  # of the first table with names
        file.write_bytes(good[:page + 12] + b"\xff" * 20 + good[page + 32:])
        code, text, error = outcome("cat", folder / "directory", "edited")
        expect((code, text, "errors in the structure" in error), (DAMAGED, TEXTS["edited"], True), error)
        expect(outcome("backup", folder / "directory", "-")[:2], (DAMAGED, b""), "a backup of it")

        file.write_bytes(good.replace(b"\7\0renewed", b"\7\0renewfd"))
        for words in (("cat", "renewed"), ("ls",)):
            expect(outcome(words[0], folder / "directory", *words[1:])[0], DAMAGED, f"{words} with damaged keys")

        shifted = good[:2 * PAGE + 808] + good[2 * PAGE + 809:]
        for stream in (gzip.compress(good)[:-9], gzip.compress(good[:-PAGE]), gzip.compress(shifted)):
            code, copied, error = outcome("copy", "-", "--prefix", "", "-", stdin=stream)
            expect((code, archive.read(copied)), (DAMAGED, archive.read((folder / "all.weft").read_bytes())), error)


def damaged_archives():
    """damage in an archive is named and costs only its record; a higher level is called newer"""
    with replicas() as folder:
        file = folder / "all.weft"
        good = file.read_bytes()
        records = archive.read(good)

        def check(data, wanted, words, *arguments):
            file.write_bytes(data)
            code, text, error = outcome(arguments[0], file, *arguments[1:])
            expect((code, words in error), (wanted, True), f"{arguments}: {error}")
            return text

        bad_body = flipped(good, good.index(b"The first"))
        expect(check(bad_body, 0, "", "cat", "edited"), TEXTS["edited"], "another document")
        check(bad_body, DAMAGED, 'document "first"', "cat", "first")
        expect(len(check(bad_body, DAMAGED, '"first" is damaged', "ls").splitlines()), 3, "rows")
        check(bad_body, DAMAGED, "first", "check")
        check(flipped(good, good.index(IMAGE)), DAMAGED, HASH, "copy", "first", "-")
        for data, words in ((flipped(good, 8, 1), "header is damaged"), (good + good, "damaged"),
                            (flipped(good, good.index(b"edited")), "bytes 28 to"), (good[:-1], "incomplete"),
                            (archive.write(records + records[:1]), "several records"),
                            (archive.write([(4, b"x", b""), (1, b"\0", b""), *records]), "damaged")):
            expect(check(data, DAMAGED, words, "cat", "renewed"), TEXTS["renewed"], words)
            code, _, error = outcome("copy", folder / "directory", "first", file)
            expect((code, file.read_bytes()), (DAMAGED, data), f"as a target: {error}")
        check(archive.write(records, level=2), 4, "newer version", "ls")
        for data in (b"", b"Dear Ada, this is no archive at all.\n"):
            check(data, DAMAGED, "neither", "ls")

        # The checksums are right, but the content is not.
        for body in (b"", bytes(24), bytes(28) + b"junk", bytes(24) + b"\xff" * 9, records[0][2][:-1]):
            check(archive.write([(1, b"a", body)]), DAMAGED, '"a"', "cat", "a")
        check(archive.write([*records[:2], (2, records[2][1], b"other")]), DAMAGED, HASH, "dump", "first", "--files")
        inner = archive.write([(1, b"attached", records[0][2])])
        outer = archive.write([(2, records[2][1], inner)])
        expect(check(flipped(outer, 29), DAMAGED, "damaged", "ls"), b"", "documents of an attached archive")

        # A guest has guessed at which offset their file will be, and has put records with the right checksums into it.
        start = 28 + 17 + len(records[2][1]) + 16
        planted = archive.write([(2, records[2][1], b""), (1, b"planted", records[0][2])])[start:]
        damaged = flipped(archive.write([(2, records[2][1], planted), records[0]], marker=b"real"), 33)
        rows = check(damaged, DAMAGED, "damaged", "ls")
        expect((b"planted" in rows, records[0][1] in rows), (False, True), "after planted records")
        expect(check(damaged[:-1], DAMAGED, "damaged", "ls"), b"", "when no record shows the marker")


def trees_and_epochs():
    """weft dump shows a rich document as a tree, and the first digits of an epoch are enough"""
    with Cluster(1).start() as cluster:
        node = cluster[0]
        weft("put", node.url, "plan", "--format", "markdown", stdin=b"## Plan\n\n- Buy **milk**\n")
        node.request("POST", node.document("plan", "/comments"), '{"from": 1, "to": 5, "body": "\\u001b[2J?"}',
                     {"X-Weft-Author": "Ada"})
        tree = weft("dump", node.url, "plan").stdout.decode().split("\n\n")[1].splitlines()
        expect([line.split(" tight")[0] for line in tree[:-1]],
               ["doc", "  heading level=2", '    "Plan"', "  bulletList", "    listItem", "      paragraph",
                '        "Buy "', '        "milk" bold'], "the tree")
        expect(tree[-1].startswith('comment on characters 1 to 5 by Ada: body="\\u001B[2J?"'), True, tree[-1])
        for text in (b"one", b"two"):
            weft("rm", node.url, "plan")
            weft("put", node.url, "plan", stdin=text)
        version = json.loads(node.get(node.document("plan", "/digest")).body)["version"]
        expect(weft("cat", node.url, "plan", "--at", version[:-30]).stdout, b"two", "a version")
        expect(outcome("cat", node.url, "plan", "--at", version[:-48] + "0" * 15 + "1")[0], 4, "another epoch")
        second = "0" * 15 + "1"
        expect(weft("recovery", "cat", node.data, "plan", second).stdout, b"one", "a copy")
        expect([outcome("recovery", "rm", node.url, "plan", digits)[0] for digits in ("000", "1", "x")], [2, 1, 2],
               "several copies, none, and no epoch")
        weft("recovery", "restore", node.url, "plan", second)
        weft("recovery", "rm", node.url, "plan", second)
        expect(len(weft("recovery", "ls", node.url).stdout.splitlines()), 1, "copies that are left")


def verify_names_damage():
    """verify names a damaged document once while it waits for a node, and does not call it missing"""
    with Cluster(1).start() as cluster:
        weft("put", cluster[0].url, "a", stdin=TEXTS["first"])
        copy = pathlib.Path(cluster.folder, "copy")
        weft("backup", cluster[0].data, copy)
        data = copy / "data.mdb"
        data.write_bytes(data.read_bytes().replace(b"first text", b"worst text"))
        code, table, said = outcome("verify", "a", "--nodes", f"{copy},{cluster[0].url}", "--wait", "300ms")
        expect((code, b"damaged or missing at" in table), (DAMAGED, True), table)
        expect(len(set(said.splitlines())), len(said.splitlines()), said)
        twin = shutil.copytree(copy, f"{copy}.2")
        for wanted in ("a", "--all"):  # the same damage on both sides is no agreement
            code, table, said = outcome("verify", wanted, "--nodes", f"{copy},{twin}")
            expect((code, b"missing everywhere" in table, "equal" in said), (DAMAGED, True, False), said)


def verify_names_damaged_files():
    """a damaged file equals nothing, not even one with the same damage"""
    with replicas() as folder:
        good, bad = folder / "all.weft", folder / "bad.weft"
        bad.write_bytes(flipped(good.read_bytes(), good.read_bytes().index(IMAGE) + 100))
        (folder / "bad.weft.2").write_bytes(bad.read_bytes())
        for first, second in ((bad, folder / "bad.weft.2"), (good, bad), (bad, good)):
            code, table, said = outcome("verify", "--all", "--nodes", f"{first},{second}")
            expect((code, f"damaged at {bad}" in table.decode()), (DAMAGED, True), said)


def damaged_tree_flags():
    """a flipped flag in a meta page is damage, and does not make the store look empty"""
    with replicas() as folder:
        file = folder / "directory/data.mdb"
        good = file.read_bytes()
        for at in (page + flags for page in (0, PAGE) for flags in (44, 92)):
            for bit in range(7):
                file.write_bytes(flipped(good, at, bit))
                for command in ("ls", "check"):
                    expect(outcome(command, folder / "directory")[0], DAMAGED, f"{command}: byte {at}, bit {bit}")


def quarantined_documents():
    """a document in quarantine is damaged, and does not keep the others from being copied"""
    with Cluster(1).start() as cluster:
        node, target = cluster[0], pathlib.Path(cluster.folder, "all.weft")
        for name in "abc":
            weft("put", node.url, name, stdin=f"The text of {name}".encode())
        node.stop()
        data = pathlib.Path(node.data, "data.mdb")
        data.write_bytes(data.read_bytes().replace(b"text of b", b"test of b"))
        node.start()
        code, _, said = outcome("cat", node.url, "b")
        expect((code, "quarantined" in said), (DAMAGED, True), said)
        code, _, said = outcome("copy", node.url, "--prefix", "", target)
        expect((code, "2 new, 0 merged, 0 already up to date, 1 failed" in said), (DAMAGED, True), said)
        expect(weft("cat", target, "c").stdout, b"The text of c", "the document after the damaged one")


def rights_and_shards():
    """the access list and the shards are listed without a running node, but the members are not"""
    with Cluster(0) as cluster:
        secret, backup, file = (pathlib.Path(cluster.folder, name) for name in ("secret", "backup.gz", "a.weft"))
        secret.write_text("0123456789abcdef" * 4)
        secret.chmod(0o600)
        cluster.add_shard("a")
        node = cluster[0]
        node.options = ["--auth-secret", str(secret)]
        node.start()
        for words in (("grant", "Ada Lovelace", "write", "team/*"), ("revoke", "Eve")):
            weft("access", words[0], node.data, *words[1:])
        weft("put", node.data, "a", stdin=b"text")
        weft("copy", node.data, "a", file)
        commands = (("access", "ls"), ("shard", "ls", "--haproxy"))
        before = [weft(*command, node.data).stdout for command in commands]
        expect(len(before[0].splitlines()), 2, "lines of the access list")
        node.kill()
        weft("backup", node.data, backup)
        for place in (node.data, backup):
            expect([outcome(*command, place)[:2] for command in commands], [(0, text) for text in before], place)
            rows = json.loads(weft("shard", "ls", place, "-o", "json").stdout)
            expect([(row["url"], row["slots"]) for row in rows], [(node.url + "/shard/a/", "0-1023")], "shards")
            code, _, said = outcome("cluster", "members", place)
            expect((code > 1, "running" in said), (True, True), said)
        for command in commands:
            expect("out of date" in outcome(*command, node.data)[2], True, "the warning")
            expect(outcome(*command, file)[0], 2, "for an archive")


run(every_source, flipped_bits, damaged_pages, damaged_archives, trees_and_epochs, verify_names_damage,
    verify_names_damaged_files, damaged_tree_flags, quarantined_documents, rights_and_shards, overviews, deleted_text)
