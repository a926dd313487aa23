#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The commands that read give the same output for a data directory, live or stopped, as over the network."""
import concurrent.futures
import contextlib
import json
import os
import pathlib
import subprocess

from support.client import Editor
from support.cluster import BINARY, Cluster, Failed, environment, wait_until, weft
from support.tap import run, sanitized, slow

DOCUMENTS = {"plain": "Hello\n", "unicode": "Grüße, 世界 \U0001f30d e\u0301\n", "empty": "",
             "with/slash and space": "x" * 5000}
ASKED_FOR = ["plain", "empty"] if sanitized() else list(DOCUMENTS)
RUNS = ("--runs",)
FORMS = ((), RUNS, ("-o", "json"), ("-o", "ndjson", "--runs"))


def fill(node):
    for name, text in DOCUMENTS.items():
        weft("put", node.url, name, stdin=text.encode())
    editor = Editor("plain").connect(node.address)
    for number in range(30):
        editor.insert(editor.replica.length() // 2, f"{number} ")
        if number % 3 == 0:
            editor.delete(0, 2)
    editor.wait_acked()
    editor.disconnect()


def answers(place, forms=FORMS):
    """Everything that is asked of a node or a directory, by question."""
    said = {"ls": sorted(weft("ls", place, "-o", "ndjson").stdout.splitlines())}
    for name in ASKED_FOR:
        said["cat " + name] = weft("cat", place, name).stdout
        for form in forms:
            said[f"dump {name} {form}"] = weft("dump", place, name, *form).stdout
        said["log " + name] = weft("log", place, name).stdout
    return said


def compare(network, directory, what):
    for question, answer in directory.items():
        if network[question] != answer:
            raise Failed(f"{what}: {question}: network {network[question][:300]!r}, "
                         f"directory {answer[:300]!r}")


def same_live_and_stopped():
    """ls, cat, dump and log give the same output for a live directory, a stopped one and over the network"""
    with Cluster(1) as cluster:
        cluster.start()
        node = cluster[0]
        fill(node)
        network = answers(node.url)
        unicode = weft("cat", node.url, "unicode").stdout.decode()
        if unicode != DOCUMENTS["unicode"]:
            raise Failed(f"cat: {unicode!r}")
        digest = node.digest("plain")["digest"]
        if digest.encode() not in network["dump plain ('-o', 'json')"]:
            raise Failed(f"dump does not show the digest {digest}")
        compare(network, answers(node.data), "live")
        if node.stop() != 0:
            raise Failed("the node did not end well")
        compare(network, answers(node.data), "stopped")
        weft("check", node.data)
        node.start()
        compare(network, answers(node.url, [RUNS]), "started again")


def same_after_a_crash():
    """after kill -9, a directory gives the same answers as the node did, both before and after a restart"""
    with Cluster(1) as cluster:
        cluster.start()
        node = cluster[0]
        fill(node)
        network = answers(node.url, [RUNS])
        node.kill()
        compare(network, answers(node.data, [RUNS]), "crashed")
        weft("check", node.data)
        node.start()
        compare(network, answers(node.url, [RUNS]), "started again")


def backups():
    """a backup of a live node or directory opens and has the same content"""
    with Cluster(1) as cluster:
        cluster.start()
        node = cluster[0]
        fill(node)
        network = answers(node.url, [RUNS])
        for number, place in enumerate((node.data, node.url)):
            to = f"{cluster.folder}/backup-{number}"
            weft("backup", place, to)
            compare(network, answers(to, [RUNS]), f"backup of {place}")
            weft("check", to)


QUESTIONS = [
    "ls {}", "ls {} -o json", "ls {} --prefix p", "cat {} plan", "cat {} plan --format markdown",
    "cat {} plan --format json", "cat {} plan --format html", "cat {} plan --at first", "log {} plan", "blame {} plan",
    "diff {} plan --from first", "dump {} plan", "why {} plan 3", "label {} plan", "search {} budget -o json",
    "search {} discarded -o json", "recovery ls {}", "recovery cat {} gone",
]


def every_command_reads_every_source():
    """a node, its directory and its backup give the same answers, with titles, before and after a checkpoint"""
    def ask(place):
        return {question: weft(*(word.format(place) for word in question.split()),
                               check=not question.startswith("diff")).stdout for question in QUESTIONS}

    def set_data(name, **data):
        node.request("PATCH", f"/v1/docs/{name}/data", json.dumps(data), {"Content-Type": "application/json"})

    with Cluster(1) as cluster:
        node = cluster.start()[0]
        for name, text in (("plan", b"# Trip\n\nAsk **Ada**"), ("old", b"discarded"), ("gone", b"deleted")):
            weft("put", node.url, name, "--format", "markdown", "--author", "Ada", stdin=text)
        weft("label", node.url, "plan", "first")
        weft("put", node.url, "plan", "--author", "Ben", stdin=b"# Trip\n\nAsk **Ada** about the budget")
        weft("rm", node.url, "gone")
        set_data("old", title="Last year", trashed=True)
        for title in ("Zürich", "Genève"):  # the second is in the journal while the snapshot has the first
            set_data("plan", title=title)
            wait_until(lambda word=title: b"plan" in weft("search", node.url, word, check=False).stdout, 20, title)
            # After a kill, the node brings its lists up to date in the background.
            wait_until(lambda: all(b"trashed" in weft(*words, "-o", "json", check=False).stdout
                                   for words in (("ls", node.url), ("search", node.url, "discarded"))), 20, "the trash")
            network = ask(node.url)
            if title.encode() not in network["ls {}"] or b"trashed" not in network["ls {} -o json"]:
                raise Failed(f"the list: {network['ls {} -o json']}")
            backup = f"{cluster.folder}/{title}.gz"
            weft("backup", node.url, backup)
            compare(network, ask(backup), "a backup")
            weft("check", backup)
            node.kill()
            compare(network, ask(node.data), "before a checkpoint")
            node.start()
            node.stop()
            compare(network, ask(node.data), "after a checkpoint")
            node.start()


def peers_see_the_same():
    """the directories of three nodes give the same digest for each document"""
    with Cluster(3) as cluster:
        cluster.start()
        fill(cluster[1])
        for name in DOCUMENTS:
            cluster.wait_equal(name)

        def on_disk():
            return {json.loads(weft("dump", node.data, "plain", "-o", "json").stdout)["digest"] for node in cluster}

        # A node shows another node's edit at once, and writes it to its own disk a moment later.
        wait_until(lambda: len(on_disk()) == 1, 20, lambda: f"equal digests on disk: {on_disk()}")


def flip(node, old, new):
    """Changes bytes in the data file of a node that is down."""
    with open(f"{node.data}/data.mdb", "r+b") as file:
        data = file.read()
        if old not in data:
            raise Failed(f"{old} is not in the data file")
        file.seek(0)
        file.write(data.replace(old, new))


def expect(code, output, error, *arguments):
    result = weft(*arguments, check=False)
    if result.returncode != code or output not in result.stdout.decode() or error not in result.stderr.decode():
        raise Failed(f"weft {arguments}: {result.returncode} {result.stdout[:300]} {result.stderr}")


def damage_is_named():
    """commands print what is intact in a damaged directory, name what is not, and exit with 5"""
    with Cluster(1) as cluster:
        node = cluster.start()[0]
        for count, deleted in ((5000, b"QUIXOTE"), (10000, b"")):  # so that only the history has the name
            weft("put", node.url, "novel", stdin=b"It was a dark night. " * count + deleted)
        node.stop()
        node.start()
        weft("put", node.url, "order", stdin=b"Pay 100\n")
        # On the second line, since the catalog may have a copy of the first, in the document's record.
        weft("put", node.url, "order", stdin=b"Pay 100\nafter delivery")
        node.kill()
        flip(node, b"after delivery", b"after delivesy")
        expect(5, "Pay 100", "journal entry", "cat", node.data, "order")
        expect(5, "novel", "journal entry", "ls", node.data)
        flip(node, b"QUIXOTE", b"QUIXOTA")
        expect(5, "210000", "history in its snapshot", "dump", node.data, "novel")
        expect(5, "dark night", "text of its snapshot", "cat", node.data, "novel")


def directories_are_verified():
    """weft verify compares directories with each other, and with running nodes"""
    with Cluster(2) as cluster:
        first, second = cluster.start()
        for name in ("same", "gone"):
            weft("put", first.url, name, "--replicas", "2", stdin=b"text")
        weft("rm", first.url, "gone")
        cluster.verify()
        second.kill()
        expect(0, "", "1 recovery copy is equal", "verify", "--all", "--nodes", f"{second.data},{first.url}")
        weft("put", first.url, "same", stdin=b"text, and more")
        first.kill()
        expect(1, "nothing at", "", "verify", "same", "--nodes", f"{first.data},{second.data}")


@contextlib.contextmanager
def waiting_for_equality(first, second):
    """Runs the block while weft verify waits for two directories to become equal, which they then must."""
    command = [BINARY, "verify", "--all", "--nodes", f"{first.data},{second.data}", "--wait", f"{60 * slow():g}s"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env=environment()) as verify:
        def is_waiting():
            process = pathlib.Path(f"/proc/{verify.pid}")
            return (os.path.realpath(f"{second.data}/data.mdb") in (process / "maps").read_text()
                    and "State:\tS" in (process / "status").read_text())

        try:
            wait_until(is_waiting, 20, "weft verify waits")
            yield
            output = verify.communicate()[0]
        finally:
            verify.kill()
    if verify.returncode != 0:
        raise Failed(f"weft verify: exit {verify.returncode}: {output}")


def verify_follows_a_compaction():
    """weft verify --wait reads the file with which a compaction has replaced the one that it opened"""
    with Cluster(2).start() as (first, second):
        weft("put", first.url, "plan", "--replicas", "2", stdin=b"one")
        second.kill()
        weft("put", first.url, "plan", stdin=b"one, two")
        first.kill()
        second.start(wait=False)
        with waiting_for_equality(first, second):
            wait_until(lambda: weft("compact", second.data, check=False).returncode == 0, 20, "a compaction")
            first.start()


def verify_waits_for_recovery_copies():
    """weft verify --wait sees that the recovery copies in a directory have changed"""
    with Cluster(2) as cluster:
        first, second = cluster.start()
        weft("put", first.url, "gone", "--replicas", "2", stdin=b"text")
        weft("rm", first.url, "gone")
        wait_until(lambda: weft("recovery", "ls", second.data).stdout, 20, "the second node has a copy")
        first.kill()  # or the nodes might pass the copy on again
        second.kill()
        first.start(wait=False)
        wait_until(lambda: weft("recovery", "rm", first.data, "gone", check=False).returncode == 0, 20, "a removal")
        first.kill()
        with waiting_for_equality(first, second):
            second.start(wait=False)
            wait_until(lambda: weft("recovery", "rm", second.data, "gone", check=False).returncode == 0, 20,
                       "a removal")


def a_pager_holds_no_transaction():
    """a long list is complete in each format, also without TMPDIR, and the node's file does not grow while it waits"""
    names = [f"{number:04}" + '"' * 200 for number in range(2500)]  # over 1 MiB as JSON
    with Cluster(1, ["--search", "off"]).start() as (node,):
        with concurrent.futures.ThreadPoolExecutor(32) as pool:
            list(pool.map(lambda name: node.request("PUT", node.document(name), b"text"), names))
        rows = [json.loads(line) for line in weft("ls", node.url, "-o", "ndjson").stdout.splitlines()]
        assert [row["document"] for row in rows] == names
        for env in {}, {"TMPDIR": "/nonexistent"}:
            assert weft("ls", node.data, "-o", "json", env=env).stdout.decode() == json.dumps(rows, indent=2) + "\n"
        assert weft("ls", node.data, "-o", "table").stdout.split()[4::4] == [name.encode() for name in names]

        weft("compact", node.url)  # or free pages would hide the growth
        with subprocess.Popen([BINARY, "ls", node.data], stdout=subprocess.PIPE, env=environment()) as pager:
            pager.stdout.readline()
            before = os.path.getsize(f"{node.data}/data.mdb")
            for number in range(600):
                node.request("PUT", node.document("busy"), f"edit {number}".encode())
            grown = os.path.getsize(f"{node.data}/data.mdb") - before
            assert len(pager.stdout.readlines()) == len(names) - 1
        assert grown < 6 << 20, f"the file grew by {grown} bytes"


run(damage_is_named, directories_are_verified, same_live_and_stopped, same_after_a_crash, backups,
    every_command_reads_every_source, peers_see_the_same, a_pager_holds_no_transaction, verify_follows_a_compaction,
    verify_waits_for_recovery_copies)
