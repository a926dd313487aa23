#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""weft log, show, diff and blame: a document's history, over the network and from a directory."""
import json
import os
import pty
import subprocess
import tempfile

from support.client import Editor
from support.cluster import BINARY, Cluster, Failed, environment, weft
from support.tap import run

NAME = "paper"
FIRST = "one\ntwo\nthree\nfour\nfive\nsix\nseven\neight\nnine\nten\neleven\n"


def expect(got, wanted, what):
    if got != wanted:
        raise Failed(f"{what}: {got!r}, not {wanted!r}")


def rows(*arguments):
    """The rows of a command's answer; its exit code may be 1."""
    result = weft(*arguments, "-o", "ndjson", check=False)
    if result.returncode > 1:
        raise Failed(f"{arguments}: exit {result.returncode}: {result.stderr!r}")
    return [json.loads(line) for line in result.stdout.splitlines()]


def word(version):
    """A version of an answer in JSON, as an argument."""
    return ",".join(f"{agent}:{count}" for agent, count in version.items())


def dump_version(place):
    """The version that weft dump prints, as it stands there."""
    lines = weft("dump", place, NAME).stdout.decode().splitlines()
    return next(line for line in lines if line.startswith("version")).split(None, 1)[1]


def write(node):
    """Two people write. @return what was there after each step, as (version, text), and the last text."""
    weft("put", node.url, NAME, stdin=FIRST.encode())
    editors = [Editor(NAME).connect(node.address) for _ in range(2)]
    moments = []
    for step in range(12):
        editor = editors[step % 2]
        there = moments[-1][1] if moments else FIRST
        editor.wait(lambda editor=editor, there=there: editor.replica.text() == there, 10,
                    "what the other one wrote")
        length = editor.replica.length()
        if step % 3 == 2:
            editor.delete(step * 5 % (length - 4), 4)
        else:
            editor.insert(step * 7 % length, f"<{step}: \u00e4\u4e16\U0001f30d>")
        editor.wait_acked()
        moments.append((dump_version(node.url), editor.replica.text()))
    for editor in editors:
        editor.disconnect()
    return moments


def texts(spans):
    """Both texts of a difference, whose positions are checked."""
    before, after = "", ""
    for span in spans:
        expect((span["before"], span["after"]), (len(before), len(after)), "positions")
        expect(span["length"], len(span["text"]), "a length")
        before += span["text"] if span["kind"] != "inserted" else ""
        after += span["text"] if span["kind"] != "deleted" else ""
    return before, after


def check_place(place, moments):
    """What a node or a directory says of the past."""
    for version, text in moments:
        expect(weft("show", place, NAME, "--at", version).stdout.decode(), text, f"text at {version}")
    shown = rows("show", place, NAME, "--at", moments[3][0])[0]
    expect((word(shown["version"]), shown["length"], shown["text"]),
           (moments[3][0], len(moments[3][1]), moments[3][1]), "show as JSON")
    for before, after in ((0, 11), (11, 2), (4, 5), (7, 7)):
        spans = rows("diff", place, NAME, "--from", moments[before][0], "--to", moments[after][0])
        expect(texts(spans), (moments[before][1], moments[after][1]), f"difference {before}..{after}")
    expect(texts(rows("diff", place, NAME, "--from", "")), ("", moments[-1][1]), "from nothing to now")
    for options, text in (((), moments[-1][1]), (("--at", moments[5][0]), moments[5][1])):
        runs = rows("blame", place, NAME, *options)
        expect("".join(part["text"] for part in runs), text, "blamed text")
        expect(len({part["id"].split(":")[0] for part in runs}), 3, "authors")


def every_past_version_is_readable():
    """every past text can be read by its version, diffs reproduce both texts, and all text has an author"""
    with Cluster(1) as cluster:
        cluster.start()
        node = cluster[0]
        moments = write(node)
        check_place(node.url, moments)
        node.stop()
        check_place(node.data, moments)


def versions_in_the_log():
    """weft log --versions lists versions that weft show accepts, and the last one matches weft dump"""
    with Cluster(1) as cluster:
        cluster.start()
        node = cluster[0]
        write(node)
        plain = weft("log", node.url, NAME).stdout.decode().splitlines()
        lines = weft("log", node.url, NAME, "--versions").stdout.decode().splitlines()
        expect([line.split("\t", 1)[1] for line in lines], plain, "the log with versions, without them")
        versions = [line.split("\t")[0] for line in lines]
        expect(versions[-1], dump_version(node.url), "the last version of the log")
        expect([word(row["version"]) for row in rows("log", node.url, NAME, "--versions")], versions,
               "versions as JSON")
        expect(weft("show", node.url, NAME, "--at", versions[0]).stdout.decode(), FIRST, "the first text")
        shuffled = " ".join(reversed(versions[-1].split(",")))
        expect(weft("show", node.url, NAME, "--at", shuffled).stdout, weft("cat", node.url, NAME).stdout,
               "entries in another order, with spaces")
        last = weft("log", node.url, NAME, "--versions", "-n", "2").stdout.decode().splitlines()
        expect(last, lines[-2:], "the end of the log")


def a_readable_difference():
    """weft diff shows changed lines with three lines of context and marks the changes within them"""
    with Cluster(1) as cluster:
        cluster.start()
        node = cluster[0]
        weft("put", node.url, NAME, stdin=FIRST.encode())
        before = dump_version(node.url)
        weft("put", node.url, NAME, stdin=FIRST.replace("two", "2").replace("eleven\n", "\x1b[31m").encode())
        result = weft("diff", node.url, NAME, "--from", before, check=False)
        expect(result.returncode, 1, "exit code of a difference")
        lines = ["@@ line 1, now 1 @@", "one", "[-two-]{+2+}", "three", "four", "five", "",
                 "@@ line 8, now 8 @@", "eight", "nine", "ten", "[-eleven\\n-]", "{+?[31m+}"]
        expect(result.stdout.decode().splitlines(), lines, "the difference")
        result = weft("diff", node.url, NAME, "--from", before, "--to", before)
        expect(result.stdout, b"", "no difference")


def bad_versions():
    """an invalid version, or one from another document, is refused with a one-line error"""
    with Cluster(1) as cluster:
        cluster.start()
        node = cluster[0]
        weft("put", node.url, NAME, stdin=FIRST.encode())
        version = dump_version(node.url)
        agent, count = version.split(":")
        commands = (("show", node.url, NAME, "--at"), ("blame", node.url, NAME, "--at"),
                    ("diff", node.url, NAME, "--from"), ("diff", node.url, NAME, "--from", "", "--to"))
        bad_ones = (("1", 2), ("1:", 2), (":", 2), ("1:0", 2), ("0:1", 2), ("x:1", 2), ("1:1:1", 2),
                    (f"{version},{version}", 2), ("1:9999999999999999999", 2), ("11111111111111111:1", 2),
                    ("1:1", 4), (f"{agent}:{int(count) + 1}", 4))
        for number, (bad, code) in enumerate(bad_ones):  # all commands read versions in one place
            command = commands[number % len(commands)]
            result = weft(*command, bad, check=False)
            words = result.stderr.decode().splitlines()
            if result.returncode != code or len(words) != 1 or result.stdout:
                raise Failed(f"{command} {bad!r}: exit {result.returncode}: {words} {result.stdout!r}")
        expect(weft("diff", node.url, NAME, check=False).returncode, 2, "exit code without --from")
        for place in (node.url, node.data):
            for command in (("show",), ("blame",), ("diff", "--from", ""), ("restore", "--at", "")):
                expect(weft(*command, place, "none", check=False).returncode, 1, f"{command} without the document")


def restored():
    """a version is restored on all nodes while someone is typing, and the restore can be undone"""
    with Cluster(2) as cluster:
        cluster.start()
        first, second = cluster[0], cluster[1]
        weft("put", first.url, NAME, stdin=FIRST.encode())
        weft("label", first.url, NAME, "first")
        weft("put", first.url, NAME, stdin=b"all anew\n")
        editor = Editor(NAME).connect(second.address)
        editor.wait(lambda: editor.replica.text() == "all anew\n", 10, "the new text")
        said = weft("restore", first.url, NAME, "--at", "first", "--author", "Anna").stderr.decode()
        editor.wait(lambda: editor.replica.text() == FIRST, 10, "the text of before")
        expect({row["author"] for row in rows("blame", first.url, NAME)}, {f"HTTP via {first.name}"},
               "who wrote what came back")
        weft("restore", second.url, NAME, "--at", said.split("--at ")[1].strip())
        editor.wait(lambda: editor.replica.text() == "all anew\n", 10, "the new text again")
        editor.disconnect()
        for arguments, code in (((first.url, NAME), 2), ((first.url, "none", "--at", "first"), 1),
                                ((first.url, NAME, "--at", "nothing"), 2), ((first.data, NAME, "--at", "first"), 0)):
            result = weft("restore", *arguments, check=False)
            expect((result.returncode, len(result.stderr.decode().splitlines())), (code, 1), f"restore {arguments}")


def renewed():
    """a renewed document keeps its text, and its history moves to a recovery copy"""
    with Cluster(2) as cluster:
        cluster.start()
        first, second = cluster[0], cluster[1]
        weft("put", first.url, NAME, stdin=FIRST.encode())
        weft("put", first.url, NAME, stdin=b"what stays\n")
        editor = Editor(NAME).connect(second.address)
        editor.wait(lambda: editor.replica.text() == "what stays\n", 10, "the text")
        weft("renew", first.url, NAME)
        cluster.wait_equal(NAME)
        expect(second.text(NAME), "what stays\n", "the text at the other node")
        expect(second.digest(NAME)["tombstones"], 0, "deleted characters")
        editor.disconnect()
        copy = rows("recovery", "ls", first.url, NAME)
        expect(len(copy), 1, "recovery copies")
        if not copy[0]["time"].startswith("20"):
            raise Failed(f"when was it kept? {copy}")
        expect(weft("recovery", "cat", first.url, NAME, copy[0]["epoch"]).stdout, b"what stays\n", "the copy")


def measured():
    """weft bench core prints an object with all figures for each trace, whatever the order of its arguments"""
    times = ("local_ms", "remote_op_ms", "remote_message_ms", "delta_ms", "load_ms", "read_ms")
    sizes = ("memory_bytes", "history_bytes", "history_compressed_bytes", "message_bytes", "edits", "runs")
    with tempfile.TemporaryDirectory() as folder:
        for authors in (1, 3):
            trace = os.path.join(folder, f"by{authors}.json.gz")
            weft("trace", "generate", "--edits", "2000", "--authors", str(authors), trace)
            for words in ((trace, "-o", "ndjson", "--seconds", "0"), ("--seconds", "0", "-o", "ndjson", trace)):
                row = json.loads(weft("bench", "core", *words).stdout)
                alone = authors == 1 or row["local_ms"] is None  # one replica cannot type what several did
                told = all(0 < row[name]["min"] <= row[name]["median"] for name in times if row[name] is not None)
                expect((row["trace"], row["text_ok"], alone, told, "instructions_local" in row),
                       (f"by{authors}", True, True, True, True), f"figures of {words}: {row}")
                expect([name for name in sizes if row[name] <= 0], [], "sizes that are not told")


def on_a_terminal(*arguments, **env):
    """What a command writes to a terminal."""
    own, its = pty.openpty()
    env = environment(TERM="xterm", ASAN_OPTIONS="detect_leaks=0", **env)
    with subprocess.Popen([BINARY, *arguments], stdout=its, env=env) as process:
        os.close(its)
        got = b""
        while True:
            try:
                piece = os.read(own, 65536)
            except OSError:  # the other side is closed
                break
            if not piece:
                break
            got += piece
        process.wait()
    os.close(own)
    return got.decode().replace("\r\n", "\n")


def half_versions():
    """a version that lacks the dependencies of its edits never existed and is refused"""
    with Cluster(1) as cluster:
        cluster.start()
        node = cluster[0]
        first = Editor(NAME).connect(node.address)
        second = Editor(NAME).connect(node.address)
        first.insert(0, "one ")
        first.wait_acked()
        second.wait(lambda: second.replica.text() == "one ", 10, "the first words")
        second.insert(4, "two")
        second.wait_acked()
        first.wait(lambda: first.replica.text() == "one two", 10, "the second words")
        first.insert(0, "zero ")
        first.wait_acked()
        one, two = f"{first.agent:016x}", f"{second.agent:016x}"
        for whole, text in ((f"{one}:2", "on"), (f"{one}:4,{two}:1", "one t"), (f"{one}:9,{two}:3", "zero one two"),
                            ("", "")):
            expect(weft("show", node.url, NAME, "--at", whole).stdout.decode(), text, f"at {whole}")
        for half, lacks in ((f"{two}:3", f"{one}:3"), (f"{one}:2,{two}:1", f"{one}:3")):
            result = weft("show", node.url, NAME, "--at", half, check=False)
            words = result.stderr.decode()
            if result.returncode != 4 or "was never at" not in words or lacks not in words or result.stdout:
                raise Failed(f"{half}: exit {result.returncode}: {words!r} {result.stdout!r}")


def both_spellings():
    """versions are also accepted in the HTTP API's format, which names the epoch once a document has been deleted"""
    with Cluster(1) as cluster:
        cluster.start()
        node = cluster[0]
        said = []
        for life in ("the first life\n", "the second life\n"):
            weft("put", node.url, NAME, stdin=life.encode())
            versions = dump_version(node.url), node.digest(NAME)["version"]
            said.append(versions)
            weft("put", node.url, NAME, stdin=b"changed\n")
            for version in versions:
                expect(weft("show", node.url, NAME, "--at", version).stdout.decode(), life, f"at {version}")
            node.request("DELETE", node.document(NAME))
        weft("put", node.url, NAME, stdin=b"the third life\n" * 9)
        for number, versions in enumerate(said):
            for version in versions:
                expect("@" in version, number > 0, f"that {version} names an epoch")
                result = weft("show", node.url, NAME, "--at", version, check=False)
                words = result.stderr.decode()
                if result.returncode != 4 or "deleted or rebuilt since" not in words or result.stdout:
                    raise Failed(f"{version}: exit {result.returncode}: {words!r} {result.stdout!r}")
        expect(weft("show", node.url, NAME, "--at", "").stdout, b"", "nothing, in any epoch")


def tables_on_a_terminal():
    """on a terminal, log, blame and dump print tables with headings, and diff compares words"""
    with Cluster(1) as cluster:
        cluster.start()
        node = cluster[0]
        weft("put", node.url, NAME, stdin=b"a brave old world\n")
        before = dump_version(node.url)
        weft("put", node.url, NAME, stdin=b"a grave new world\n")
        for command, heads in ((("log",), ["lamport", "id", "kind"]), (("blame",), ["index", "length", "id"]),
                               (("dump", "--runs"), ["lamport", "id", "kind"])):
            lines = on_a_terminal(command[0], node.url, NAME, *command[1:], NO_COLOR="1").splitlines()
            table = lines[lines.index("") + 1:] if "" in lines else lines
            if not all(head in table[0].split() for head in heads):
                raise Failed(f"{command}: no heading in {table[0]!r}")
            column = table[0].index(" id") + 1
            expect({line[column - 1] for line in table}, {" "}, f"{command}: an aligned column")
            expect("\t" in "".join(table), False, f"{command}: tabs")
        plain = on_a_terminal("diff", node.url, NAME, "--from", before, NO_COLOR="1")
        expect(plain, "@@ line 1, now 1 @@\na [-brave old-]{+grave new+} world\n", "a difference by words")
        coloured = on_a_terminal("diff", node.url, NAME, "--from", before)
        expect(coloured, "\x1b[36m@@ line 1, now 1 @@\x1b[0m\n"
               "a \x1b[31mbrave old\x1b[0m\x1b[32mgrave new\x1b[0m world\n", "and in colours")


def undoing_restore_all():
    """undoing weft restore --all deletes again what it has brought back, and keeps what was restored before"""
    with Cluster(1).start() as (node,):
        def restore_all(at):
            return weft("restore", node.url, "--all", "--at", at).stderr.decode().split()[-1]

        def texts():
            return {name: node.text(name) for name in ("deleted", "reused", "repeated", "short-lived", "rescued")}

        def write(name, text):
            node.request("PUT", node.document(name), text)

        for name in ("deleted", "reused", "repeated", "rescued"):
            write(name, "old")
        first, start = texts(), restore_all("2100-01-01")
        write("short-lived", "a mistake")
        for name in first:
            node.request("DELETE", node.document(name))
        write("reused", "new")
        write("repeated", "old\nagain")
        weft("recovery", "restore", node.url, "rescued", "0" * 48)
        write("rescued", "old and edited")
        last = texts()

        for _ in range(2):
            before = restore_all(start)
            expect(texts(), first, "restored")
            start = restore_all(before)
            expect(texts(), last, "undone")


run(undoing_restore_all, measured, restored, renewed, half_versions, both_spellings, tables_on_a_terminal,
    every_past_version_is_readable, versions_in_the_log, a_readable_difference, bad_versions)
