#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The records of weft sync survive kills, damage and copying, and a first download gets many files at once."""
import itertools
import json
import os
import pathlib
import random
import shutil
import subprocess

from support.cluster import Cluster, environment, weft
from support.folder import Folder, read_records, same, two_folders, write_old_record
from support.tap import run

IDLE = "0 uploaded, 0 downloaded, 0 deleted\n"
PNG = b"\x89PNG\r\n\x1a\n\0"
MANY = 70  # enough for a download in bulk
SEED = int(os.environ.get("WEFT_SEED", 1))


def put(node, name, text, query=""):
    same(node.request("PUT", node.document(name, query), text.encode(),
                      {"Content-Type": "text/markdown"}).status // 100, 2)


def contents(folder):
    return {path: folder.read(path) for path in folder.paths()}


def own_files(folder):
    return sorted(set(os.listdir(folder.root / ".weft")) - {".gitignore", "folder.json", "index", "notices"})


def is_killed(folder, calls):
    """Syncs until so many flushes, renames and removals have been made, unless the run ends before."""
    env = {"LD_PRELOAD": os.environ["WEFT_RECORDER"], "WEFT_RECORDER_KILL_AT": str(calls),
           "ASAN_OPTIONS": environment().get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}
    code = weft("sync", folder.node.url, folder.root, "--delete", check=False, env=env).returncode
    same(code in (0, -9), True)
    return code != 0


def kills_at_each_step():
    """a kill after any flush or rename loses and doubles nothing, even if the files are edited afterwards"""
    with two_folders() as (node, ada, _):
        for calls in itertools.count(1):
            old, new, own = (f"{calls}-{kind}" for kind in ("old", "new", "own"))
            put(node, old, "one\n")
            ada.sync()
            put(node, old, "zero\none\n")
            put(node, new, f"Theirs {calls}\n")
            ada.write(old, "one\ntwo\n")
            ada.write(own, f"Something else: {calls}\n")
            was_killed = is_killed(ada, calls)
            edited = [path for path in (old, new, own) if (ada.root / path).exists()]
            for path in edited:
                ada.write(path, ada.read(path) + b"more\n")
            ada.sync("--delete")
            wanted = ["zero\none\ntwo\nmore\n", f"Theirs {calls}\n" + "more\n" * (new in edited),
                      f"Something else: {calls}\nmore\n"]
            same([node.text(name) for name in (old, new, own)], wanted)
            same(([ada.read(path).decode() for path in (old, new, own)], own_files(ada)), (wanted, ["records"]))
            if not was_killed:
                break
        same(calls > 12, True)


def kills_in_bulk():
    """a kill during a download in bulk deletes no document, also in a copy of the folder, and loses no edit"""
    with two_folders() as (node, ada, _):
        for number in range(MANY):
            put(node, f"{number}.md", f"Note {number}\n")
        partial = 0
        for calls in *range(1, 12), MANY // 2, MANY + 6:
            folder = Folder(node, ada.root.parent / f"kill-{calls}")
            before = {f"{number}.md": node.text(f"{number}.md").encode() for number in range(MANY)}
            is_killed(folder, calls)
            shutil.copytree(folder.root, copy := f"{folder.root}-copy")  # so that all files have other inodes
            shutil.rmtree(folder.root)
            os.rename(copy, folder.root)
            edited = folder.paths()
            partial += 0 < len(edited) < MANY
            for path in edited:
                folder.write(path, folder.read(path) + b"more\n")
            folder.sync("--delete")
            same(contents(folder), {path: text + b"more\n" * (path in edited) for path, text in before.items()})
        same(partial > 1, True)


def bulk_is_like_one_by_one():
    """a folder that downloads in bulk ends like one that gets a few documents at a time, also from a restarted node"""
    dice = random.Random(SEED)
    pieces = ["word ", "\n", "\r\n", '"', "\\", "\\\\\"", "é", "😀", "\t", "\x7f", "\x85", "\u2028", "[a](b.md)",
              "\x01"]
    with two_folders() as (node, ada, ben):
        for number in range(3 * MANY):
            put(node, f"{number % 5}/{number}.md", f"{number} " + "".join(dice.choices(pieces, k=dice.randrange(60))))
            if number % 40 == 0:
                ada.sync()
        put(node, "rich.md", "# Title\n\n**bold**\n", "?rich=1")
        put(node, "large", "A long line.\n" * 9000)
        put(node, "trashed", "gone\n")
        node.request("PATCH", node.document("trashed", "/data"), json.dumps({"trashed": True}))
        node.request("POST", node.document("0/0.md", "/rename"), json.dumps({"to": "moved.md"}))
        ada.write("pictured.md", "![](i.png)\n")
        ada.write("i.png", PNG)
        ada.sync()
        ada.sync()  # the image has changed its document's digest

        ben.sync()
        node.stop()
        node.start()
        eve = Folder(node, ada.root.parent / "eve")
        eve.sync()
        for folder in ben, eve:
            same(contents(folder), contents(ada))
            same(*({name: [record.get(key) for key in ("path", "text", "digest")]
                    for name, record in read_records(each.root).items()} for each in (folder, ada)))
            same(folder.sync("--delete"), IDLE)

        text = node.text("1/1.md")
        ben.write("1/1.md", b"Ben\n" + ben.read("1/1.md"))
        eve.write("1/1.md", eve.read("1/1.md") + b"Eve")
        ben.sync()
        eve.sync()
        same(node.text("1/1.md"), f"Ben\n{text}Eve")


def bulk_replaces_nothing():
    """a download in bulk leaves other files alone, and follows no symbolic link"""
    with two_folders() as (node, ada, ben):
        for number in range(MANY):
            put(node, f"{number}.md", f"Note {number}\n")
        put(node, "link/a.md", "inside\n")
        ada.write("0.md", "Mine\n")
        (ada.root / "link").symlink_to(ben.root)
        (ada.root / "1.md").symlink_to(ben.root / "1.md")
        printed = ada.sync(code=1)
        same(sorted(line.split(": ")[1] for line in printed.splitlines()[:-1]), ["0.md", "1.md", "link/a.md"])
        same((ada.read("0.md"), ben.paths(), own_files(ada)), (b"Mine\n", [], ["records"]))
        same(len(read_records(ada.root)), MANY - 2)


def lists_have_texts():
    """texts=1 lists what a GET returns, but only small plain documents, and nothing for a viewer"""
    with Cluster(1) as cluster:
        node = cluster[0]
        secret = pathlib.Path(cluster.folder, "secret")
        secret.write_text(os.urandom(32).hex())
        secret.chmod(0o600)
        node.options = ["--auth-secret", str(secret)]
        node.start()
        for name, text in ("a", 'x "y"\n'), ("large", "z" * 70_000):
            weft("put", node.data, name, stdin=text.encode())
        weft("put", node.data, "rich", "--format", "markdown", stdin=b"**b**\n")
        tokens = (weft("token", "make", "--secret", secret, "--sub", right, f"*={right}") for right in ("read", "view"))
        reader, viewer = ({"Authorization": "Bearer " + token.stdout.decode().strip()} for token in tokens)
        for _ in range(2):
            rows = json.loads(node.get("/v1/docs?texts=1", headers=reader).body)["documents"]
            version = node.get(node.document("a"), headers=reader).headers["X-Weft-Version"]
            same([(row["name"], row["text"], row["version"]) for row in rows if "text" in row],
                 [("a", 'x "y"\n', version)])
            same(b'"text"' in node.get("/v1/docs?texts=1", headers=viewer).body, False)
            node.stop()
            node.start()
        same(node.get("/v1/docs?texts=1&sort=changed", headers=reader).status, 400)


def damaged_logs():
    """a log that is cut off or damaged anywhere changes no document, and its other records still count"""
    dice = random.Random(SEED)
    with two_folders() as (node, ada, _):
        texts = {name: f"The text of {name}.\n" for name in "abcd"}
        for name, text in texts.items():
            ada.write(name, text)
        log = ada.root / ".weft/records"
        for _ in range(12):
            ada.sync("--delete")
            whole = log.read_bytes()
            at = dice.randrange(len(whole))
            log.write_bytes(whole[:at] + dice.choice((b"", b"\0" * 9 + whole[at + 9:], b"\n" + whole[at:])))
            ada.sync("--delete")
            same(({name: node.text(name) for name in texts}, sorted(read_records(ada.root))), (texts, sorted(texts)))

        log.write_bytes(b"secret\n" + log.read_bytes() + b"secret")
        ada.write("a", texts["a"] + "Mine\n")
        put(node, "a", "Theirs\n" + texts["a"])
        ada.sync()
        same((node.text("a"), b"secret" in log.read_bytes()), (f"Theirs\n{texts['a']}Mine\n", False))


def logs_stay_small():
    """the log keeps no older records, frees their room at once, and shrinks again"""
    with two_folders() as (_, ada, _):
        for number in range(12):
            ada.write("a", f"Version {number}.\n" + "A line.\n" * 2000)
            ada.sync()
            log = ada.root / ".weft/records"
            same((log.stat().st_size < 160_000, log.stat().st_blocks * 512 < 50_000), (True, True))
            same(f"Version {number - 2}.".encode() in log.read_bytes(), False)


def copies_with_hard_links():
    """a folder and its copy by cp -al have their own records"""
    with two_folders() as (node, ada, ben):
        ada.write("a", "one\n")
        ada.sync()
        ben.root.rmdir()
        subprocess.run(["cp", "-al", ada.root, ben.root], check=True)
        put(node, "a", "one\ntwo\n")
        ada.sync()
        ben.sync()
        same((node.text("a"), ben.read("a")), ("one\ntwo\n", b"one\ntwo\n"))


def records_of_the_last_release():
    """records in files of their own move into the log, also if a replacement was interrupted"""
    with two_folders() as (node, ada, _):
        names = ["plain", "waiting", "moved"]
        for name in names:
            put(node, name, "one\n")
        ada.sync()
        old = read_records(ada.root)
        for name in names:
            put(node, name, "zero\none\n")
        ada.sync()
        new = read_records(ada.root)
        for file in "records", "index":
            (ada.root / ".weft" / file).unlink()

        for name in names:
            file = write_old_record(ada.root, old[name])
            ada.write(name, "one\n")
            if name != "plain":
                (staged := file.with_suffix(".file")).write_text("zero\none\n")
                file.with_suffix(".next").write_text(json.dumps({**new[name], "inode": staged.stat().st_ino}))
            if name == "moved":
                shutil.move(staged, ada.root / name)
            ada.write(name, ada.read(name) + b"two\n")
        binding = ada.root / ".weft/folder.json"
        binding.write_text(json.dumps({"cluster": json.loads(binding.read_text())["id"], "prefix": ""}))
        before = own_files(ada)
        same(ada.sync("--dry-run").splitlines()[-1], "dry run: 3 uploaded, 2 downloaded, 0 deleted")
        same(own_files(ada), before)
        ada.sync("--prefix", "wrong", code=4)
        same((own_files(ada), "needs weft 1.6.0" in json.loads(binding.read_text())["cluster"]), (["records"], True))
        ada.sync()
        same(([node.text(name) for name in names], own_files(ada)), (["zero\none\ntwo\n"] * 3, ["records"]))


run(kills_at_each_step, kills_in_bulk, bulk_is_like_one_by_one, bulk_replaces_nothing, lists_have_texts, damaged_logs,
    logs_stay_small, copies_with_hard_links, records_of_the_last_release)
