#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Editing over plain HTTP (PATCH with If-Match and X-Weft-Id, plus the change feed), and serving the pages' files."""
import base64
import contextlib
import gzip
import hashlib
import http.client
import json
import os
import random
import re
import socket
import subprocess
import threading
import time
import urllib.request

from support.cluster import Cluster, Failed
from support.tap import rounds, run, say, slow

SEED = int(os.environ.get("WEFT_SEED", 1))


def expect(condition, what):
    if not condition:
        raise Failed(what)


class Editor:
    """Has one document open: follows its feed, edits by PATCH, knows each edit again."""

    def __init__(self, node, document, source):
        self.node = node
        self.path = node.document(document)
        self.agent = f"{source.getrandbits(63):016x}"
        self.seq = 0
        self.text = self.etag = self.feed = None
        self.listen()

    def listen(self):
        self.feed = http.client.HTTPConnection(self.node.address, 9338, timeout=20 * slow())
        self.feed.request("GET", f"{self.path}/changes?agent={self.agent}")
        self.events = self.feed.getresponse()
        self.take_event()

    def leave(self):
        self.feed.close()

    def take_event(self):
        """Waits for the next event, does what it says, and returns it."""
        fields = {}
        while True:
            line = self.events.readline().decode()
            if not line:
                raise OSError("the feed ended")
            if line == "\n" and "data" in fields:
                break
            name, _, value = line.rstrip("\n").partition(": ")
            fields[name] = value
        event = json.loads(fields["data"])
        if "text" in event:
            self.text = event["text"]
        for position, deleted, inserted in event.get("patches", ()):
            self.text = self.text[:position] + inserted + self.text[position + deleted:]
        self.etag, self.next = event["digest"], event["next"]
        return event

    def request(self, position, inserted):
        """One insertion, as a request that can be sent again."""
        return dict(method="PATCH", url=self.path, body=json.dumps([[position, 0, inserted]]),
                    headers={"Content-Type": "application/json", "If-Match": f'"{self.etag}"',
                             "X-Weft-Id": f"{self.agent}.{self.seq}"})

    def send(self, request, node=None):
        return (node or self.node).request(request["method"], request["url"], request["body"],
                                           request["headers"])

    def insert(self, token, source):
        """Inserts behind some token until it is in the text, after what others did meanwhile."""
        while True:
            place = self.text.find(">", source.randint(0, len(self.text))) + 1
            etag = self.etag
            status = self.send(self.request(place, token)).status
            expect(status in (200, 201, 412), f"{token}: {status}")
            if status != 412:
                break
            while self.etag == etag:
                self.take_event()
        self.seq += len(token)
        while self.next < self.seq:
            self.take_event()
        expect(self.next == self.seq and token in self.text, f"{token} is not in {self.text}")


def check_once(text, tokens):
    wrong = [token for token in tokens if text.count(token) != 1]
    expect(not wrong and len(text) == sum(map(len, tokens)),
           f"{len(wrong)} of {len(tokens)} tokens are not there once, the first is {wrong[:1]}: {text}")


def a_slow_reader_of_the_feed_skips_changes():
    """a reader who falls behind the change feed holds up nobody, gets the whole text, and then changes again"""
    with open("/proc/sys/net/ipv4/tcp_wmem", encoding="ascii") as setting:
        buffer_bytes = int(setting.read().split()[2])
    with Cluster(1).start() as (node,):
        def replace(text):
            change = json.dumps([[0, len(node.text("d") or ""), text]])
            response = node.request("PATCH", node.document("d"), change, {"Content-Type": "application/json"})
            expect(response.status < 300, f"{response.status} {response.body}")

        reader = Editor(node, "d", random.Random(SEED))
        reader.feed.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 16)
        # JSON takes six bytes for each of these characters. The events are twice as much as the kernel holds.
        texts = [str(number) + "\x01" * 50000 for number in range(2 * buffer_bytes // 300000 + 2)]
        for text in texts:
            replace(text)
        seen = []
        while reader.text != texts[-1]:
            event = reader.take_event()
            seen.append(reader.text)
        expect("text" in event and len(seen) < len(texts) and set(seen) <= set(texts), f"{len(seen)} events")
        replace("caught up")
        expect("patches" in reader.take_event() and reader.text == "caught up", "no change has followed")
        reader.leave()


def the_node_serves_the_page_and_all_its_assets():
    """GET / returns the page with a policy that allows only the node's scripts, and all its assets exist"""
    with Cluster(1) as cluster:
        cluster.start()
        response = cluster[0].get("/")
        page = response.body.decode()
        if response.status == 404 and "without the editor" in page:
            say("this build has no pages")
            return
        policy = response.getheader("Content-Security-Policy", "")
        expect(response.status == 200, response.status)
        expect(response.getheader("Content-Type") == "text/html; charset=utf-8", response.headers)
        for rule in ("default-src 'none'", "script-src 'self' 'wasm-unsafe-eval' 'sha256-", "connect-src 'self'",
                     "form-action 'none'", "base-uri 'none'"):
            expect(rule in policy, f"{rule} is not in {policy}")
        expect("http://" not in page and "https://" not in page, "it names its own files alone")
        for script in re.findall("<script>(.*?)</script>", page, re.DOTALL):
            own = base64.b64encode(hashlib.sha256(script.encode()).digest()).decode()
            expect(f"'sha256-{own}'" in policy, f"{policy} does not let the page's own script run")
        loads = re.findall(r"""<(?:link|script)[^>]*(?:src|href)="([^"]*)\"""", page)
        expect(len(loads) >= 2 and not any(load.startswith("/") for load in loads), f"not all relative: {loads}")
        for load in [*loads, "sw.js"]:
            expect(cluster[0].get("/" + load.removeprefix("./")).status == 200, load)
        modules = set(re.findall(r'"\.(/editor/[\w-]+\.js)"', page))  # their names contain a hash
        pinned = set(re.findall(r'"\.(/[\w.]+\?v=\w+)"', page))
        expect(len(modules) >= 2 and pinned, (modules, pinned))
        for load in modules | pinned:
            expect("immutable" in cluster[0].get(load).getheader("Cache-Control"), load)
        for load in pinned:
            other = cluster[0].get(load.split("=")[0] + "=" + "0" * 32)
            expect((other.status, other.getheader("Cache-Control")) == (200, "no-cache"), "another version is pinned")


def editors_at_two_nodes_agree():
    """two people typing on two nodes at once end up with the same text, which has each edit once"""
    with Cluster(2) as cluster:
        cluster.start()
        tokens = [[f"<{name}{number}>" for number in range(20)] for name in "ab"]
        failed = []

        def typing(node, mine, seed):
            source = random.Random(seed)
            try:
                editor = Editor(node, "shared", source)
                for token in mine:
                    editor.insert(token, source)
                editor.leave()
            except (Failed, OSError) as error:
                failed.append(error)

        threads = [threading.Thread(target=typing, args=(cluster[i], tokens[i], SEED + i)) for i in range(2)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        expect(not failed, f"WEFT_SEED={SEED}: {failed}")
        check_once(cluster.wait_equal("shared"), tokens[0] + tokens[1])


def an_unanswered_edit_is_retried_on_another_node():
    """when a node is killed before it answers, retrying on another node loses and duplicates nothing"""
    source = random.Random(SEED)
    say(f"seed {SEED}; again: WEFT_SEED={SEED}")
    with Cluster(2) as cluster:
        cluster.start()
        first, second = cluster
        tokens = []
        for number in range(rounds(4)):
            editor = Editor(second, "doubt", source)
            tokens.append(f"<{number}>")
            request = editor.request(len(editor.text), tokens[-1])
            editor.leave()
            unheard = number % 2 == 0  # the second node cannot have heard of it when it is asked
            if unheard:
                second.kill()
            lost = http.client.HTTPConnection(first.address, 9338, timeout=20 * slow())
            lost.request(**request)
            if unheard:
                expect(lost.getresponse().status in (200, 201), "the first node takes it")
            else:
                time.sleep(source.random() * 0.01)  # real time: the kill hits any moment of the request
            first.kill()
            lost.close()
            if unheard:
                second.start()
            response = editor.send(request, second)
            expect(response.status in (200, 201), f"sent again: {response.status} {response.body!r}")
            check_once(second.text("doubt"), tokens)
            first.start()
            cluster.wait_joined()
            check_once(cluster.wait_stored("doubt"), tokens)
        cluster.verify("doubt")


def the_example_finds_what_was_just_written():
    """docs/examples/search.mjs indexes all documents, and keeps up while its node restarts"""
    example = os.path.join(os.environ["WEFT_SOURCE"], "docs/examples/search.mjs")
    with Cluster(1) as cluster:
        cluster.start()
        node = cluster[0]
        node.request("PUT", node.document("notes"), "Buy bread")
        search = subprocess.Popen(["node", example, f"http://{node.address}:9338", "0"], text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        try:
            port = int(re.search(r":(\d+)/\?q", search.stdout.readline())[1])

            def finds(word, expected):
                deadline = time.monotonic() + 15 * slow()
                found = None
                while found != expected and time.monotonic() < deadline:
                    time.sleep(0.1)
                    found = json.load(urllib.request.urlopen(f"http://127.0.0.1:{port}/?q={word}"))
                expect(found == expected, f"{word}: {found} instead of {expected}")

            finds("bread", ["notes"])
            node.request("PUT", node.document("todo"), "Bake bread")
            finds("bread", ["notes", "todo"])
            node.kill()
            node.start()
            node.request("DELETE", node.document("notes"))
            finds("bread", ["todo"])
        finally:
            search.kill()
            search.wait()


def large_texts_are_sent_in_pieces():
    """a large text arrives whole while it is edited, before the next answer; a deletion cuts it off"""
    text = "".join(f"line {number} \N{SNOWMAN}\n" for number in range(500_000)).encode()
    shorter = text[:text.rindex(b"line")]
    with Cluster(1) as cluster:
        cluster.start()
        node, path = cluster[0], cluster[0].document("large")

        def ask(times):
            connection = socket.socket()
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
            connection.settimeout(20 * slow())
            connection.connect((node.address, 9338))
            connection.sendall(f"GET {path} HTTP/1.1\r\nHost: {node.address}\r\n\r\n".encode() * times)
            connection.shutdown(socket.SHUT_WR)
            return connection.makefile("rb")

        def length(answers):
            expect(b" 200 " in answers.readline(), "the text was refused")
            fields = http.client.parse_headers(answers)
            expect(fields["ETag"] and fields["Cache-Control"] == "no-cache", f"the head is {fields}")
            return int(fields["Content-Length"])

        node.request("PUT", path, body=text)
        with ask(2) as answers:
            size = length(answers)
            node.request("PUT", path, body=shorter)
            expect(answers.read(size) == text, "the first answer is not the text before the edit")
            expect(answers.read(length(answers)) == shorter, "the second answer is not the text after it")
            expect(answers.read() == b"", "there is more than two answers")
        with ask(1) as answers:
            size = length(answers)
            node.request("DELETE", path)
            got = answers.read()
            expect(len(got) < size and text.startswith(got), f"{len(got)} of {size} bytes arrived")


def many_requests_at_once():
    """forty large downloads at once are all complete, and endless pipelined requests take little memory"""
    with Cluster(1, ["--max-document-bytes", "4MiB"]) as cluster:
        cluster.start()
        node = cluster[0]
        node.request("PUT", node.document("large"), body=b"x" * 2_000_000)
        downloads = [http.client.HTTPConnection(node.address, 9338, timeout=20 * slow()) for _ in range(40)]
        for download in downloads:
            download.request("GET", node.document("large"))
        for download in downloads:
            expect(len(download.getresponse().read()) == 2_000_000, "a download is incomplete")
            download.close()

        requests = f"HEAD {node.document('large')} HTTP/1.1\r\nHost: {node.address}\r\n\r\n".encode() * 200_000
        with socket.create_connection((node.address, 9338), 20 * slow()) as connection:
            def send():
                with contextlib.suppress(OSError):
                    connection.sendall(requests)

            threading.Thread(target=send, daemon=True).start()
            for _ in range(40):
                for _ in range(10):
                    expect(connection.recv(65536, socket.MSG_WAITALL), "the connection was closed")
                held = int(re.search(rb"\nweft_http_held_bytes (\d+)", node.get("/metrics", port=9340).body)[1])
                expect(held < 500_000, f"the node holds {held} bytes of later requests")
            connection.shutdown(socket.SHUT_RDWR)


def documents_are_compressed_for_clients_that_accept_it():
    """a text of any size arrives intact with gzip, twice on one connection, and with the same ETag as without"""
    with Cluster(1) as cluster:
        cluster.start()
        node = cluster[0]
        for lines in (10, 1000, 150_000):
            path, text = node.document(f"lines{lines}"), "".join(f"Zeile {n} ü\n" for n in range(lines)).encode()
            node.request("PUT", path, text)
            plain = node.get(path, headers={"Accept-Encoding": "gzip;q=0"})
            expect(plain.body == text and not plain.getheader("Content-Encoding"), plain.headers)
            with contextlib.closing(http.client.HTTPConnection(node.address, 9338, timeout=20 * slow())) as connection:
                for _ in range(2):
                    connection.request("GET", path, headers={"Accept-Encoding": "br, gzip"})
                    response = connection.getresponse()
                    body = response.read()
                    expect(response.getheader("ETag") == plain.getheader("ETag"), response.headers)
                    if lines > 10:
                        expect(response.getheader("Content-Encoding") == "gzip", response.headers)
                        expect(response.headers.get_all("Vary") == ["Accept", "Accept-Encoding"], response.headers)
                        expect(len(body) < len(text) / 2, f"{len(body)} of {len(text)} bytes")
                        body = gzip.decompress(body)
                    expect(body == text, f"{lines} lines: another text")


def restoring_too_many_lines():
    """a version with too many lines for a rich document is refused with that reason"""
    with Cluster(1).start() as cluster:
        node = cluster[0]
        version = node.request("PUT", node.document("a"), "\n" * 200_001).headers["X-Weft-Version"]
        node.request("PUT", node.document("a"), "a")
        node.request("PUT", node.document("a", "?rich=1"), "**a**", {"Content-Type": "text/markdown"})
        response = node.request("POST", node.document("a", "/restore"), version)
        expect(response.status == 413 and b"200,000 lines" in response.body, response.body)


def versions_from_a_pipe():
    """restoring and labelling accept each form of a version with the line end that jq or echo adds"""
    with Cluster(1).start() as (node,):
        token = node.request("PUT", node.document("a"), "first").headers["X-Weft-Version"]
        for body in (node.digest("a")["version"] + "\n", token + "\r\n", "sent\n"):
            node.request("PUT", node.document("a"), "second")
            for path in ("/versions?label=sent", "/restore"):
                response = node.request("POST", node.document("a", path), body)
                expect(response.status == 200, response.body)
            expect(node.request("GET", node.document("a")).body == b"first", body)
        expect(node.request("POST", node.document("a", "/restore"), "\n").status == 400, "a line end alone")


def labels_are_unambiguous():
    """a label that ?at= or restoring would read as a time or a version is refused"""
    with Cluster(1).start() as (node,):
        node.request("PUT", node.document("a"), "first")
        for label in ("2026-12-30", "2026-12-30T10:00", "00", node.digest("a")["version"]):
            response = node.request("POST", node.document("a", f"/versions?label={label}"), "")
            expect(response.status == 400 and b"look like a time" in response.body, response.body)
        labels = ("2026", "01", "1.0", "2026-12", "2026-12-30%20sent", "cafe")
        for label in labels:
            expect(node.request("POST", node.document("a", f"/versions?label={label}"), "").status == 200, label)
        node.request("PUT", node.document("a"), "second")
        for label in labels:
            expect(node.request("GET", node.document("a", f"?at={label}")).body == b"first", label)


run(restoring_too_many_lines, versions_from_a_pipe, labels_are_unambiguous,
    documents_are_compressed_for_clients_that_accept_it,
    large_texts_are_sent_in_pieces, many_requests_at_once, the_example_finds_what_was_just_written,
    the_node_serves_the_page_and_all_its_assets, editors_at_two_nodes_agree,
    an_unanswered_edit_is_retried_on_another_node, a_slow_reader_of_the_feed_skips_changes)
