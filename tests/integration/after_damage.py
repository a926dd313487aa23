#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""docs/guides/damage.md: a node never starts silently on damaged data, and the advice of weft check works."""
import collections
import gzip
import hashlib
import json
import os
import pathlib
import random
import shlex
import struct

from support import msgpack
from support.cluster import Cluster, Failed, wait_until, weft
from support.data_file import PAGE, DataFile, Record
from support.tap import rounds, run, say

REFUSED, DAMAGED = 4, 5
OPTIONS = ("--search", "off")
IMAGE = random.Random(1).randbytes(3000)
IMAGE_PATH = "/files/" + hashlib.blake2b(IMAGE, digest_size=32).hexdigest()


def expect(found, wanted, what):
    if found != wanted:
        raise Failed(f"{what}: {found!r} instead of {wanted!r}")


def call(node, method, name, body=None, suffix=""):
    response = node.request(method, node.document(name, suffix), body)
    expect(response.status // 100, 2, f"{method} {name}: {response.body}")


def check(place):
    return json.loads(weft("check", place, "-o", "json", check=False).stdout)


def wait_intact(node):
    wait_until(lambda: check(node.data)["state"] == "intact", 30, lambda: check(node.data))


def wait_pruned(node):
    wait_until(lambda: json.loads(weft("dump", node.data, "-o", "json").stdout)["journal_entries"] < 2, 20, "pruning")


def write_snapshots(node):
    """Erasing empties the journal. Kill the node soon, or it also compacts its file."""
    call(node, "PUT", "erased", b"Secret")
    call(node, "POST", "erased", suffix="/erase")
    wait_pruned(node)


def fill(node):
    """Leaves a dead node's directory with all kinds of records, and old versions of them. Returns the texts."""
    texts = {}
    for version in range(3):
        for number in range(0, 60, version + 1):
            name = f"note-{number * 7:03}"
            texts[name] = f"Pay {version}00. " + f"Note {number}. " * (600 if number % 9 == 0 else 9)
            call(node, "PUT", name, texts[name])
        call(node, "POST", f"note-{version * 42:03}", suffix="/renew")
        call(node, "DELETE", name := f"note-{7 + version * 42:03}")
        texts[name] = None
        if version < 2:
            write_snapshots(node)
    call(node, "PUT", "last", "The last edit")
    node.kill()
    return {**texts, "last": "The last edit", "erased": None}


def damage(file, chance):
    """Damages something that is in use, and says what."""
    page = chance.choice(file.pages) * PAGE
    table = chance.choice(sorted(name for name, records in file.tables.items() if records))
    record = chance.choice(file.tables[table])
    kind = chance.choice(("meta", "header", "node", "key", "key", "value", "value", "zeros", "noise", "moved", "cut"))
    places = {"meta": (chance.choice((0, PAGE)), 152), "header": (page, 24), "node": (record.key_at - 8, 8),
              "key": (record.key_at, len(record.key)), "value": (record.at, record.size)}
    if kind in places:
        at, bit = places[kind][0] + chance.randrange(places[kind][1]), chance.randrange(8)
        if (kind, at % PAGE, bit) != ("meta", 144, 1):  # looks like a failed commit; see storage-format.md
            file.flip(at, bit)
    elif kind == "cut":
        del file.bytes[page + chance.randrange(PAGE):]
    elif kind == "moved":
        other = chance.choice(file.pages) * PAGE
        file.bytes[page:page + PAGE] = file.bytes[other:other + PAGE]
    else:
        at = page + chance.randrange(8) * 512
        file.bytes[at:at + 512] = bytes(512) if kind == "zeros" else chance.randbytes(512)
    return f"{kind} in {table}" if kind in ("node", "key", "value") else kind


def has_started(node):
    node.start(wait=False)
    log = pathlib.Path(node.log)
    wait_until(lambda: node.process.poll() is not None or b"started" in log.read_bytes(), 20, "the start")
    if node.process.poll() is None:
        return node.wait_ready()
    expect((node.process.returncode, f"weft check {node.data}" in node.tail(1000)), (DAMAGED, True), "the refusal")
    node.process = None
    return False


def try_node(node, texts):
    """Reads and edits documents, and says how that went."""
    answers = {name: node.get(node.document(name)) for name in texts}
    served = {name: answer.body.decode() if answer.status == 200 else None
              for name, answer in answers.items() if answer.status != 503}
    listed = {row["name"] for row in json.loads(node.get("/v1/docs?limit=1000").body)["documents"]}
    call(node, "PUT", "new", "Written afterwards. " * 500)
    outcome, warning = "right", None
    if any(text != texts[name] for name, text in served.items()):
        outcome, warning = "old text with a warning", "entry_damaged"
    elif any(text and name not in listed for name, text in texts.items()):
        outcome, warning = "not listed, with a warning", "record_damaged"
    elif len(served) < len(texts):
        outcome, warning = "quarantine", "document_quarantined"
    wait_until(lambda: not warning or warning in node.tail(1000), 10, outcome)
    expect(node.process.poll(), None, "the exit code")
    node.kill()
    return outcome


def seeded_damages():
    """whatever is damaged, a node does not crash, and gives no wrong answer without a warning"""
    with Cluster(1, OPTIONS).start() as cluster:
        node, outcomes = cluster[0], collections.Counter()
        texts = fill(node)
        file = DataFile(node.data)
        for seed in range(rounds(24)):
            with file.changed():
                what = damage(file, random.Random(seed))
            os.unlink(node.log)
            try:
                outcome = try_node(node, texts) if has_started(node) else "refused"
            except Exception as error:
                raise Failed(f"seed {seed}, {what}") from error
            outcomes[f"{outcome} ({what})" if "warning" in outcome else outcome] += 1
        say(str(dict(outcomes)))


def follow(steps, **words):
    """Runs the commands that weft check advises."""
    for step in steps:
        arguments = [words.get(word, word) for word in shlex.split(step["command"])[1:]]
        if arguments[0] not in ("check", "serve"):
            weft(*arguments)


def write_deal(node):
    """Writes a document that has a record in each table, and kills the node. Returns a backup."""
    call(node, "PUT", "deal", "Pay 100")
    call(node, "POST", "deal", suffix="/renew")
    call(node, "PUT", "deal", IMAGE, IMAGE_PATH)
    call(node, "PUT", "other", "Intact")
    write_snapshots(node)
    call(node, "PUT", "deal", "Pay 100 after delivery")
    weft("backup", node.data, backup := node.data + ".gz")
    node.kill()
    return backup


def flip_record(file, table):
    at = file.find(table, b"delivery" if table == "journal" else b"deal").at
    with file.changed():
        file.flip(at)


def documents_are_restored():
    """a single node removes a damaged document, keeps what is readable, and gets it back from a backup"""
    with Cluster(1, OPTIONS).start() as cluster:
        node = cluster[0]
        backup = write_deal(node)
        file = DataFile(node.data)
        for table, remains in (("journal", b"Pay 100"), ("snapshots", b"Pay 100"), ("texts", b"after delivery"),
                               ("documents", b"Pay 100 after delivery"), ("epochs", b"Pay 100 after delivery")):
            flip_record(file, table)
            result = check(node.data)
            expect({row["document"] for row in result["findings"]}, {"deal"}, table)
            node.start()
            for method, headers in (("GET", {}), ("PUT", {}), ("DELETE", {"If-Match": f'"{"0" * 32}"'})):
                expect(node.request(method, node.document("deal"), headers=headers).status, 503, f"{table}: {method}")
            listed = weft("ls", node.url, check=False).stdout
            expect((b"other" in listed, check(node.url)["state"]), (True, "damaged"), f"{table}: at the URL")
            follow(result["next"], BACKUP=backup)
            wait_intact(node)
            node.kill()
            node.start()
            expect((node.text("deal"), node.text("other")), ("Pay 100 after delivery", "Intact"), table)
            expect(node.get(node.document("deal", IMAGE_PATH)).body, IMAGE, "the image")
            copies = json.loads(weft("recovery", "ls", node.url, "deal", "-o", "json").stdout)[1:]
            kept = [weft("recovery", "cat", node.url, "deal", copy["epoch"]).stdout for copy in copies]
            expect(any(remains in text for text in kept), True, f"{table}: {kept}")
            node.kill()

        flip_record(file, "snapshots")
        call(node.start(), "POST", "deal", suffix="/erase")
        wait_intact(node)
        expect((node.text("deal"), weft("recovery", "ls", node.url).stdout), (None, b""), "after erasing")


def quarantine_at_a_url():
    """weft verify --all names each document that a running node has quarantined, and compares the others"""
    with Cluster(1, OPTIONS).start() as (node,):
        for name in ("agenda", "budget", "minutes", "plan"):
            call(node, "PUT", name, f"The text of {name}")
        write_snapshots(node)
        weft("backup", node.data, backup := node.data + ".gz")
        node.kill()
        file = DataFile(node.data)
        with file.changed():
            for name in (b"agenda", b"minutes"):
                file.flip(file.find("texts", name).at)
        call(node.start(), "PUT", "plan", "Changed")
        result = weft("verify", "--all", "--nodes", f"{node.url},{backup}", "--wait", "0s", "-o", "json", check=False)
        found = {row["document"]: row["difference"] == "damaged" for row in json.loads(result.stdout)}
        expect((result.returncode, found), (DAMAGED, {"agenda": True, "minutes": True, "plan": False}), "verify")
        expect(weft("ls", node.url, check=False).returncode, DAMAGED, "ls")


def damaged_keys():
    """a record under a wrong name does not make its document look missing, and both names can be cleared"""
    with Cluster(1, OPTIONS).start() as cluster:
        node = cluster[0]
        call(node, "PUT", "deal", "Pay 100")
        call(node, "POST", "deal", suffix="/renew")
        write_snapshots(node)
        node.kill()
        file = DataFile(node.data)
        for table in ("documents", "epochs", "snapshots", "texts"):
            with file.changed():
                file.flip(file.find(table, b"deal").key_at + 3)
            expect(node.start().get(node.document("deal")).status, 503, table)
            expect({row["document"] for row in check(node.data)["findings"]}, {"deal", "deam"}, table)
            for name in ("deal", "deam"):
                call(node, "DELETE", name)
            wait_intact(node)
            node.kill()


def invalid_names():
    """a document or a file whose key is no valid name is listed as damaged, also at a URL, and can be restored"""
    for start, offset, bit in ((b"deal", 3, 7), (b"deal", 1, 7), (b"deal\x01", 8, 7)):
        with Cluster(1, OPTIONS).start() as (node,):
            for name in ("agenda", "deal", "other"):
                call(node, "PUT", name, f"The text of {name}")
            if start != b"deal":
                call(node, "PUT", "deal", IMAGE, IMAGE_PATH)
            write_snapshots(node)
            weft("backup", node.data, backup := node.data + ".gz")
            node.kill()
            file = DataFile(node.data)
            with file.changed():
                file.flip(file.find("documents", start).key_at + offset, bit)
            result = check(node.start().url)
            expect((result["state"], [row["document"] for row in result["findings"]]), ("damaged", ["deal"]), start)
            expect([row.get("document") for row in check(node.data)["findings"]].count("deal"), 1, "in the directory")

            names, after = [], ""
            while after is not None:
                page = json.loads(node.get(f"/v1/docs?limit=1&after={after}").body)
                names, after = names + [row["name"] for row in page["documents"]], page["next"]
            expect(names, ["agenda", "deal", "other"], "page by page")

            call(node, "DELETE", "deal")
            weft("copy", backup, "deal", node.url)
            expect((check(node.url)["state"], node.text("deal")), ("intact", "The text of deal"), "restored")


def other_records_are_repaired():
    """the advice also helps for a file, a recovery copy, an entry without a name, and an unknown table"""
    with Cluster(1, OPTIONS).start() as cluster:
        node = cluster[0]
        backup = write_deal(node)
        file = DataFile(node.data)
        for at in (file.find("texts", b"deal\1").at, file.find("recovery", b"Pay 100").at,
                   file.find("journal", b"delivery").at + 8):
            with file.changed():
                file.flip(at, 6)
            follow(check(node.start().data)["next"], BACKUP=backup, URL=node.url, COPY="0")
            wait_intact(node)
            expect(node.get(node.document("deal", IMAGE_PATH)).body, IMAGE, "the image")
            node.kill()

        call(node.start(), "PUT", "other", "Intact, and edited after the backup")
        node.kill()
        file = DataFile(node.data)
        with file.changed():
            file.flip(file.find("", b"journal").key_at + 6)
        os.unlink(node.log)
        expect(has_started(node), False, "a node starts")
        steps, new = check(node.data)["next"], cluster.add(join=False)
        follow(steps[:-1], BACKUP=backup, NEW=new.data)
        weft(*shlex.split(steps[-1]["command"].replace("NEW", new.start().data))[1:], check=False)
        expect(new.text("other"), "Intact, and edited after the backup", "in the new directory")


def damaged_access_list():
    """a node that cannot read its access list is not ready, and the advice brings back rights and later edits"""
    with Cluster(1, (*OPTIONS, "--public-url", "https://docs.example.org")) as cluster:
        node = cluster[0].start()
        weft("access", "grant", node.data, "anyone", "read", "deal")
        weft("backup", node.data, backup := node.data + ".gz")
        for name in ("deal", "erased"):
            weft("put", node.data, name, stdin=b"Pay 100")
        weft("erase", node.data, "erased")
        wait_pruned(node)
        node.kill()
        file = DataFile(node.data)
        with file.changed():
            file.flip(file.find("snapshots", b".weft/access").at)
        node.start(wait=False)
        wait_until(lambda: weft("cluster", "members", node.data, check=False).returncode == 0, 20, node.tail)
        wait_until(lambda: json.loads(node.get("/readyz", port=9340).body)["failing"] == ["access_list"], 20, node.tail)
        expect(node.get("/readyz").status, 503, "on the client port")
        node.kill()
        steps, new = check(node.data)["next"], cluster.add(join=False)
        follow(steps[:-1], BACKUP=backup, NEW=new.data)
        weft(*shlex.split(steps[-1]["command"].replace("NEW", new.start().data))[1:], check=False)
        expect(new.text("deal"), "Pay 100", "in the new directory")


def clusters_repair_themselves():
    """a member replaces damaged records after its start, although nobody asks for their document"""
    with Cluster(2, (*OPTIONS, "--heartbeat", "200ms")).start() as cluster:
        node = cluster[0]
        call(node, "PUT", "deal", "Pay 100")
        write_snapshots(node)
        call(node, "PUT", "order", "On delivery")
        for name in ("deal", "order"):
            cluster.wait_stored(name)
        node.kill()
        for table in ("snapshots", "journal"):
            flip_record(DataFile(node.data), table)
        wait_intact(node.start())
        expect((node.text("deal"), node.text("order")), ("Pay 100", "On delivery"), "the texts")


def backups_name_damage():
    """no kind of backup succeeds on damaged records, or replaces a good one"""
    with Cluster(1, OPTIONS).start() as cluster:
        node = cluster[0]
        backup = pathlib.Path(write_deal(node))
        good = backup.read_bytes()
        flip_record(DataFile(node.data), "texts")
        os.truncate(f"{node.data}/data.mdb", 100 << 20)  # other commands do not check such a file
        os.unlink(f"{node.data}/weft.backup")
        for source in (node.start().data, node.url):
            for target in (backup, "-", f"{cluster.folder}/copy"):
                result = weft("backup", source, target, check=False)
                expect((result.returncode, result.stdout, b'"deal"' in result.stderr), (DAMAGED, b"", True), result)
        expect(backup.read_bytes(), good, "the last backup")
        expect(os.path.exists(f"{node.data}/weft.backup") or os.path.exists(f"{cluster.folder}/copy"), False, "traces")


def lost_roots():
    """without a meta page or a root, the latest text of each document is saved, and nothing deleted returns"""
    with Cluster(1, OPTIONS).start() as cluster:
        node, packed = cluster[0], pathlib.Path(cluster.folder, "packed.gz")
        fill(node)
        right = weft("ls", node.data).stdout
        file = DataFile(node.data)
        for pages in ([0], [1], [0, 1], [file.roots[""]], [file.roots["documents"], file.roots["texts"]]):
            with file.changed():
                for page in pages:
                    file.bytes[page * PAGE:(page + 1) * PAGE] = bytes(PAGE)
                packed.write_bytes(gzip.compress(file.bytes, 1))
            for place in (node.data, packed):
                result = weft("copy", place, "--prefix", "", "-", check=False)
                expect((result.returncode, weft("ls", "-", stdin=result.stdout).stdout), (DAMAGED, right), pages)

        with file.changed():  # somebody has written a text that looks like the deletion of another document
            text, value = file.find("texts", b"note-063"), file.value(file.find("epochs", b"erased"))
            planted = struct.pack("<IHH", 8 + len(value), 0, 4) + b"last" + bytes(8) + value
            file.bytes[text.at + 8:text.at + 8 + len(planted)] = planted
            file.sign(6, Record(b"last", text.at + 16, text.at + 20, 8 + len(value)))
            file.sign(5, text)
            file.bytes[:PAGE] = bytes(PAGE)
        expect(weft("cat", node.data, "last", check=False).stdout, b"The last edit", "beside a planted record")


def newer_is_not_damaged():
    """an entry or a snapshot of a later version is called newer, and can be backed up but not removed"""
    with Cluster(1, OPTIONS).start() as cluster:
        node = cluster[0]
        write_deal(node)
        file = DataFile(node.data)
        entry, snapshot = file.find("journal", b"delivery"), file.find("snapshots", b"deal")
        structure = msgpack.decode(file.value(snapshot))[1]
        for table, record, offset in ((2, entry, 1), (4, snapshot, file.value(snapshot).index(structure))):
            with file.changed():
                file.bytes[record.at + 8 + offset] = 9
                file.sign(table, record)
            for place in (node.start().data, node.url):
                result = check(place)
                expect((result["state"], result["findings"][0]["document"]), ("newer", "deal"), place)
            for command in (("check",), ("cat", "deal"), ("rm", "deal")):
                expect(weft(command[0], node.data, *command[1:], check=False).returncode, REFUSED, command)
            weft("ls", node.data)
            weft("backup", node.url, "-")
            node.kill()


def joining_many_damages():
    """a new node serves the intact documents of a member with many damaged ones, and calls none of those missing"""
    with Cluster(1, OPTIONS).start() as cluster:
        node, names = cluster[0], [f"{number:0250}" for number in range(40)]  # their total size matters
        for name in names:
            call(node, "PUT", name, "Title\n" + "x" * 300 + " needle")
        call(node, "PUT", "intact", "Words")
        node.stop()
        file = pathlib.Path(node.data, "data.mdb")
        file.write_bytes(file.read_bytes().replace(b" needle", b" noodle"))
        node.start()
        new = cluster.add().start(wait=False).wait_ready(60)
        expect(new.text("intact"), "Words", "the intact document")
        expect(new.get(new.document(names[-1])).status, 503, "a damaged document")


run(seeded_damages, documents_are_restored, damaged_keys, other_records_are_repaired, clusters_repair_themselves,
    damaged_access_list, backups_name_damage, lost_roots, newer_is_not_damaged, quarantine_at_a_url,
    joining_many_damages, invalid_names)
