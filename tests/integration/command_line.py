#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Rules for the whole command line: help, short flags, WEFT_URL and questions."""
import http.server
import json
import os
import re
import subprocess
import tempfile
import threading

from support.cluster import BINARY, Cluster, Failed, environment, wait_until, weft
from support.tap import run, slow

SMALL_LOAD = ("--connections", "10", "-d", "1", "-s", "1")


def expect(got, wanted, what):
    if got != wanted:
        raise Failed(f"{what}: {got!r}, not {wanted!r}")


def at_terminal(answer, *arguments):
    """Runs a command whose input is a terminal, on which `answer` is typed."""
    outer, inner = os.openpty()
    try:
        os.write(outer, answer.encode())
        return subprocess.run([BINARY, *arguments], stdin=inner, capture_output=True, text=True, check=False,
                              timeout=20 * slow(), env=environment())
    finally:
        os.close(outer)
        os.close(inner)


def short_flags():
    """a short flag stands for one option, and an option has the same short flag wherever it has one"""
    overview = weft("--help").stdout.decode()
    commands = re.findall(r"^  (\w+(?: \w+)?) {2,}\S", overview, re.MULTILINE)
    expect(len(commands) > 40, True, "commands in the overview")
    pairs = set()
    for command in commands:
        text = weft("help", *command.split()).stdout.decode()
        expect(text.startswith(f"usage: weft {command}") and "\nexamples:\n  " in text, True, text)
        pairs |= set(re.findall(r"^  -(\w), --(\S+)", text, re.MULTILINE))
    expect(("a", "author") in pairs, True, "-a")
    for side in (0, 1):
        words = [pair[side] for pair in pairs]
        expect(sorted(pair for pair in pairs if words.count(pair[side]) > 1), [], "flags with several meanings")


def no_dangerous_guess():
    """a mistyped command of two words gets no suggestion"""
    result = weft("cluster", "leve", check=False)
    expect((result.returncode, b"leave" in result.stderr), (2, False), result.stderr)
    expect(b"cluster forget" in weft("cluster", "--help").stdout, True, "the list of commands")


def default_address():
    """WEFT_URL stands for an address that was left out, and never replaces one that was given"""
    with Cluster(1) as cluster:
        cluster.add(join=False).start()
        default, other = cluster[0], cluster[1]
        default.env["WEFT_URL"] = default.url  # a node must not take it for a mistyped option
        default.start()
        env = {"WEFT_URL": default.url}
        file = os.path.join(cluster.folder, "file.txt")
        with open(file, "w", encoding="ascii") as out:
            out.write("from a file")
        weft("put", "a", stdin=b"first", env=env)
        weft("label", "a", "old", env=env)
        weft("put", "a", file, env=env)
        weft("put", other.url, "b", stdin=b"by URL", env=env)
        weft("put", other.data, "c", stdin=b"by directory", env=env)
        expect(weft("ls", env=env).stdout.split()[0], b"a", "the list")
        expect([default.text(name) for name in "abc"], ["from a file", None, None], "at WEFT_URL")
        expect([other.text(name) for name in "abc"], [None, "by URL", "by directory"], "at the other node")
        for name in ("cat", "show"):
            expect(weft(name, "a", "--at", "old", env=env).stdout, b"first", name)
        expect(b"node-1" in weft("cluster", "ls", env=env).stdout, True, "members")
        expect(weft("put", "./mistyped", "a", stdin=b"", env=env, check=False).returncode, 4, "a mistyped directory")
        expect(weft("rm", other.url, env=env, check=False).returncode, 2, "a missing name")
        expect(weft("cat", "a", check=False).returncode, 2, "without WEFT_URL")
        for words in (("ls",), ("cat", "a"), ("put", "a", file), ("recovery", "ls", "a")):
            expect(b"WEFT_URL" in weft(*words, check=False).stderr, True, f"the advice for {words}")
        expect(b"WEFT_URL" in weft("cat", other.url, check=False).stderr, False, "advice that would not help")


def missing_token():
    """a command that needs a token, or a better one, says where to put it"""
    with Cluster(1) as cluster:
        node = cluster[0]
        node.env["WEFT_PUBLIC_URL"] = "https://docs.example.org"
        node.start()
        for env in ({}, {"WEFT_TOKEN": "mistyped"}):
            for words in (("ls", node.url), ("put", node.url, "a"), ("watch", node.url, "a"),
                          ("verify", "--all", "--nodes", f"{node.url},{node.data}"),
                          ("sync", node.url, os.path.join(cluster.folder, "files"))):
                error = weft(*words, stdin=b"text", env=env, check=False).stderr
                expect(b"WEFT_TOKEN" in error, True, f"{words}: {error}")

        trace = os.path.join(cluster.folder, "trace.json.gz")
        weft("trace", "generate", trace, "--edits", "10")
        for token in ("", weft("link", node.data, "other", "read").stdout.decode()):
            for words in (("bench", "serve", node.url, *SMALL_LOAD), ("replay", trace, "--doc", "a", "--to", node.url)):
                result = weft(*words, env={"WEFT_TOKEN": token}, check=False)
                output = result.stdout + result.stderr
                expect(bool(re.search(rb"(\b440[13] ?\w*|: forbidden); give .* WEFT_TOKEN", output)), True, output)


def missing_right_to_operate():
    """a command that operates a node names the right that it lacks, and no other command does"""
    with Cluster(1, ["--public-url", "https://docs.example.org"]) as cluster:
        node, backup = cluster[0].start(), os.path.join(cluster.folder, "backup")
        for token in ("", weft("link", node.data, "*", "manage").stdout.decode()):
            for words in (("backup", node.url, "-"), ("backup", node.url, backup), ("compact", node.url),
                          ("cluster", "leave", node.url)):
                result = weft(*words, env={"WEFT_TOKEN": token}, check=False)
                expect((result.returncode, b"the right 'operate'" in result.stderr), (4, True), result.stderr)
        expect(b"operate" in weft("cat", node.url, "a", check=False).stderr, False, "advice that would not help")


def link_to_operate():
    """weft link says how to get a link that operates nodes, and a revoked link says what to do"""
    with Cluster(1, ["--public-url", "https://docs.example.org"]) as cluster:
        node = cluster[0].start()
        for right in ("operate", "none"):
            result = weft("link", node.data, "*", right, check=False)
            expect((result.returncode, b"weft link DIR --for" in result.stderr), (2, True), result.stderr)
        env = {"WEFT_TOKEN": weft("link", node.data, "--for", "1h").stdout.decode()}
        weft("compact", node.url, env=env)
        weft("access", "revoke", node.data, "--links", "*")
        for words in (("compact", node.url), ("ls", node.url), ("cat", node.url, "a")):
            result = weft(*words, env=env, check=False)
            expect((result.returncode, b"revoked; ask for a new one" in result.stderr), (4, True), result.stderr)


def missing_tls():
    """a command that is redirected from http:// to https:// says so, but not if that leads to a login page"""
    class Redirect(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response_only(302)
            self.send_header("Location", self.server.target + self.path)
            self.end_headers()

    advice = b"use https:// instead of http://"
    with Cluster(1) as cluster, http.server.HTTPServer((cluster[0].address, 0), Redirect) as proxy:
        node = cluster[0]
        node.options = cluster.tls_options()
        node.start()
        for words in (("ls", node.url), ("put", node.url, "a/\u00e4"), ("watch", node.url, "a"),
                      ("backup", node.url, "-"), ("sync", node.url, os.path.join(cluster.folder, "files")),
                      ("bench", "serve", node.url, *SMALL_LOAD)):
            result = weft(*words, stdin=b"text", check=False)
            expect((result.returncode, advice in result.stderr), (4, True), result.stderr)

        threading.Thread(target=proxy.serve_forever, args=(0.02,), daemon=True).start()
        for proxy.target, is_same_page in (("https://example.org", True), ("https://example.org/login?to=", False)):
            result = weft("ls", f"http://{node.address}:{proxy.server_port}", check=False)
            expect((result.returncode, advice in result.stderr), (4, is_same_page), result.stderr)
        proxy.shutdown()


def printing_the_configuration():
    """weft config print shows each value and its source: a flag before the environment, and that before the file"""
    with tempfile.NamedTemporaryFile("w") as file:
        file.write("node = from-file\nmax_clients = 100\nshard = from-file\n")
        file.flush()
        result = weft("config", "print", "--config", file.name, "--node", "from-flag", "-o", "json",
                      env={"WEFT_NODE": "from-environment", "WEFT_MAX_CLIENTS": "200"})
    rows = {row["name"]: (row["value"], row["from"].split()[0]) for row in json.loads(result.stdout)}
    expect([rows[name] for name in ("node", "max_clients", "shard", "listen")],
           [("from-flag", "flag"), ("200", "environment"), ("from-file", "file"), ("127.0.0.1:9338", "default")],
           "the settings")
    expect(weft("config", "print", "--max-clients", "many", check=False).returncode, 2, "an invalid value")


def empty_input():
    """empty input creates a document, but empties one only with --allow-empty"""
    with Cluster(1) as cluster:
        node = cluster.start()[0]
        for name in ("text", "markdown"):
            for text in (b"", b"", b"Our work"):
                weft("put", node.url, name, "--format", name, stdin=text)
            for words, text in (((), b""), ((), b"\n"), ((os.devnull,), b""), (("--format", name), b" \r\n")):
                result = weft("put", node.url, name, *words, stdin=text, check=False)
                expect((result.returncode, b"--allow-empty" in result.stderr), (2, True), result.stderr)
            weft("put", node.url, name, "--create", stdin=b"", check=False)
            expect(node.text(name).strip(), "Our work", name)
            weft("put", node.url, name, "--allow-empty", stdin=b"")
            expect(node.text(name).strip(), "", name)


def questions():
    """erase and cluster leave ask at a terminal, and only there; a name that was never used cannot be erased"""
    with Cluster(1) as cluster:
        node = cluster.start()[0]
        for name in "abcd":
            weft("put", node.url, name, stdin=b"text")
        for answer in ("\n", "n\n", "yesterday\n", "\x04"):
            for words in (("erase", node.url, "a"), ("cluster", "leave", node.url)):
                result = at_terminal(answer, *words)
                expect((result.returncode, "[y/N]" in result.stderr), (1, True), result.stderr)
        expect(node.text("a"), "text", "after saying no")
        expect(at_terminal("y\n", "erase", node.url, "a").returncode, 0, "after saying yes")
        expect("[y/N]" in at_terminal("", "erase", node.url, "b", "--yes").stderr, False, "a question despite --yes")
        expect(b"[y/N]" in weft("erase", node.url, "c", stdin=b"n\n").stderr, False, "a question in a pipe")
        expect([node.text(name) for name in "abc"], [None] * 3, "erased")
        weft("rm", node.url, "d")
        weft("erase", node.url, "d", "--yes")
        for _ in range(2):
            result = weft("erase", node.url, "mistyped", "--yes", check=False)
            expect((result.returncode, b"no document" in result.stderr), (1, True), result.stderr)
        expect(at_terminal("yes\n", "cluster", "leave", node.url).returncode, 0, "leaving")
        expect(node.process.wait(20 * slow()), 0, "the node's exit code")


def fewer_copies():
    """a move to a shard with fewer nodes asks at a terminal, and a move to one with more does not"""
    with Cluster(0) as cluster:
        node, _ = cluster.add_shard("a", 2)
        cluster.add_shard("b")
        cluster.start().wait_map(lambda rows: len(rows) == 2)
        wait_until(lambda: len(node.members()) == 2, 20, "the second node of shard a")
        result = at_terminal("n\n", "shard", "move", node.url, "7", "--to", "b")
        expect((result.returncode, "fewer nodes" in result.stderr), (1, True), result.stderr)
        expect([node.shards()["b"][column] for column in ("slots", "incoming")], ["", ""], "after saying no")
        for answer, shard in (("y\n", "b"), ("", "a")):
            result = at_terminal(answer, "shard", "move", node.url, "7", "--to", shard)
            expect((result.returncode, "[y/N]" in result.stderr), (0, shard == "b"), result.stderr)


run(short_flags, no_dangerous_guess, default_address, missing_token, missing_right_to_operate, link_to_operate,
    missing_tls, printing_the_configuration, empty_input, questions, fewer_copies)
