#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Nodes find each other from one address, and an edit through any of them reaches all."""
import concurrent.futures
import http.server
import json
import os
import re
import socket
import stat
import subprocess
import tempfile
import threading

from support.client import Editor
from support.cluster import BINARY, Cluster, environment, Failed, wait_until, weft
from support.tap import run, say
from support.websocket import Closed, WebSocket


def edits_reach_all():
    """three nodes find each other from one address, and an edit on any of them reaches all"""
    with Cluster(3) as cluster:
        cluster.start()
        for number, node in enumerate(cluster):
            weft("put", node.url, "shared" if number == 0 else f"of-{number}", stdin=b"first\n")
        cluster.wait_equal("shared", holds=lambda text: text == "first\n")
        said = weft("put", cluster[1].url, "shared", "--replicas", "3", stdin=b"first\n").stderr
        if b"on 3 disks" not in said:
            raise Failed(f"put does not say where the text is: {said!r}")
        editors = [Editor("shared").connect(node.address) for node in cluster]
        for number, editor in enumerate(editors):
            editor.wait(lambda editor=editor: editor.replica.length() == 6, 10, "the text")
        for number, editor in enumerate(editors):
            editor.note(f"[{number}]", 0)
        for editor in editors:
            editor.wait_acked()
            editor.wait(lambda editor=editor: all(f"[{n}]" in editor.replica.text() for n in range(3)),
                        10, lambda editor=editor: f"all edits: {editor.replica.text()!r}")
            editor.wait_synced()
        text = cluster.wait_equal("shared")
        if len({editor.replica.text() for editor in editors} | {text}) != 1:
            raise Failed("clients and nodes differ")
        for number in (1, 2):
            cluster.wait_equal(f"of-{number}")
        cluster.verify("shared")
        cluster.verify()


def a_fourth_node_joins_empty():
    """a fourth node that joins with an empty directory gets all documents, and serves them"""
    with Cluster(3) as cluster:
        cluster.start()
        for number in range(40):
            node = cluster[number % 3]
            node.request("PUT", node.document(f"d/{number}"), body=f"text {number}\n".encode())
        node = cluster.add()
        node.joins = [cluster[2].gossip]
        node.start()
        cluster.wait_joined()
        for number in range(40):
            cluster.wait_equal(f"d/{number}")
        cluster.verify()
        weft("put", node.url, "d/0", stdin=b"through the fourth\n")
        cluster.wait_equal("d/0", holds=lambda text: text == "through the fourth\n")


def a_node_says_how_to_add_one():
    """the command that a node prints for starting a second local node works as printed"""
    with Cluster(1) as cluster:
        cluster.start()
        first = cluster[0]
        said = wait_until(lambda: re.search(r"to add a node +weft (serve .*\\\n.*--admin \S+)", first.tail(20, "\n")),
                          10, first.tail)
        second = subprocess.Popen(f"exec {BINARY} {said[1]}", shell=True, env=environment(),
                                  stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        try:
            wait_until(lambda: b'"up"' in first.get("/v1/cluster/members").body, 20, f"linked by {said[1]}")
        finally:
            second.kill()
            second.wait()


def people_on_other_machines_are_told_where_to_go():
    """a node that listens on all interfaces prints a non-loopback address and answers there"""
    listed = subprocess.run(["hostname", "-I"], capture_output=True, text=True, check=True).stdout.split()
    addresses = [address for address in listed if "." in address]
    with Cluster(1, options=["--insecure"]) as cluster:
        node = cluster[0]
        node.listen = "0.0.0.0:0"
        node.start()
        wait_until(lambda: "to add a node" in node.tail(), 10, node.tail)
        said = re.findall(r"from other machines (http://([\d.]+):\d+)/", node.tail())
        if [address for _, address in said] != addresses[:1]:
            raise Failed(f"of {addresses} it says {said}")
        for url, _ in said:
            weft("ls", url)


def verify_names_the_difference():
    """weft verify exits 1 and names the first operation that differs"""
    with Cluster(1) as one, Cluster(1) as other:
        one.start()
        other.start()
        for node, text in ((one[0], b"same\n"), (other[0], b"same\n")):
            node.request("PUT", node.document("d"), body=text, headers={"If-None-Match": "*"})
        urls = f"{one[0].url},{other[0].url}"
        weft("verify", "d", "--nodes", urls)
        one[0].request("PUT", one[0].document("d"), body=b"same but longer\n")
        result = weft("verify", "d", "--nodes", urls, check=False)
        words = (result.stdout + result.stderr).decode()
        if result.returncode != 1 or "d" not in words:
            raise Failed(f"exit {result.returncode}: {words}")
        result = weft("verify", "--all", "--nodes", urls, check=False)
        if result.returncode != 1:
            raise Failed(f"--all: exit {result.returncode}: {result.stdout} {result.stderr}")


def verify_accepts_suggestions() -> None:
    """weft verify finds a text with suggestions equal at a node that ignores Prefer, and in a data directory"""
    with Cluster(3).start() as cluster:
        node = cluster[0]

        class WithoutPrefer(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                response = node.request("GET", self.path, None, {"Accept": self.headers.get("Accept", "*/*")})
                self.send_response_only(response.status)
                for key, value in [*response.getheaders(), ("Connection", "close")]:
                    self.send_header(key, value)
                self.end_headers()
                self.wfile.write(response.body)

        words = [{"type": "text", "text": "Leave"}, {"type": "text", "text": " now", "marks": [{"type": "insertion"}]}]
        node.request("PUT", node.document("d", "?rich=1"),
                     json.dumps({"type": "doc", "content": [{"type": "paragraph", "content": words}]}),
                     {"Content-Type": "application/vnd.weft.rich+json"})
        with http.server.ThreadingHTTPServer((node.address, 0), WithoutPrefer) as proxy:
            threading.Thread(target=proxy.serve_forever, args=(0.02,), daemon=True).start()
            nodes = f"http://{node.address}:{proxy.server_port},{cluster[1].url},{cluster[2].data}"
            weft("verify", "d", "--wait", "50s", "--nodes", nodes)
            proxy.shutdown()


def verify_waits_for_a_node_that_catches_up():
    """weft verify waits for a node that does not know a document yet, but no longer than it was told to"""
    with Cluster(2).start() as (first, second):
        refusals = [1, 2, 3]

        class Behind(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                response = second.request("GET", self.path)
                is_refused = self.path.endswith("/digest") and refusals and refusals.pop()
                body = b'{"status": 503, "reason": "behind"}' if is_refused else response.body
                self.send_response_only(503 if is_refused else response.status)
                for key, value in response.getheaders():
                    self.send_header(key, len(body) if key.lower() == "content-length" else value)
                self.send_header("Connection", "close")
                self.end_headers()
                self.wfile.write(body)

        first.request("PUT", first.document("d"), b"news\n")
        with http.server.ThreadingHTTPServer((second.address, 0), Behind) as proxy:
            threading.Thread(target=proxy.serve_forever, args=(0.02,), daemon=True).start()
            verify = ["verify", "d", "--nodes", f"{first.url},http://{second.address}:{proxy.server_port}", "--wait"]
            hasty = weft(*verify, "0s", check=False)
            if hasty.returncode != 3 or len(refusals) != 2:
                raise Failed(f"{hasty.returncode}, {refusals}: {hasty.stderr}")
            weft(*verify, "50s")
            proxy.shutdown()


def verify_waits_for_a_deletion():
    """weft verify --all accepts a document that is deleted while it waits, and does not count it"""
    def requests():
        return int(re.search(rb"^weft_http_requests_total (\d+)", slow.get("/metrics", port=9340).body, re.M)[1])

    with Cluster(1) as one, Cluster(1) as other:
        fast, slow = one.start()[0], other.start()[0]
        urls = f"{fast.url},{slow.url}"
        for node, name in ((slow, "gone"), (slow, "kept"), (fast, "kept")):
            node.request("PUT", node.document(name), body=b"same\n", headers={"If-None-Match": "*"})
        before = requests()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            verdict = pool.submit(weft, "verify", "--all", "--wait", "50s", "--nodes", urls)
            wait_until(lambda: requests() > before + 8, 20, "verify has its lists, and retries")
            weft("rm", slow.url, "gone")
            weft("recovery", "rm", slow.url, "gone")
            if b"1 document is equal on 2 nodes" not in verdict.result().stderr:
                raise Failed(verdict.result().stderr)
        result = weft("verify", "gone", "--nodes", urls, check=False)
        if result.returncode != 1 or b"none of these nodes" not in result.stderr:
            raise Failed(f"by name: exit {result.returncode}: {result.stderr}")


def membership():
    """members are listed, a leaving member says goodbye, and a forgotten member is not dialed again"""
    with Cluster(3) as cluster:
        cluster.start()
        rows = weft("cluster", "members", cluster[0].url, "-o", "ndjson").stdout.splitlines()
        names = {json.loads(row).get("node") or json.loads(row).get("name") for row in rows}
        if names != {node.name for node in cluster}:
            raise Failed(f"members: {rows}")
        wait_until(lambda: json.loads(cluster[0].get("/readyz", port=9340).body) ==
                   {"ready": True, "failing": [], "degraded": []}, 20, "nothing is degraded")
        weft("cluster", "leave", cluster[2].url)
        if cluster[2].process.wait(30) != 0:
            raise Failed(f"left with {cluster[2].process.returncode}: {cluster[2].tail()}")
        cluster[2].process = None
        wait_until(lambda: cluster[2].name not in cluster[0].members(), 20,
                   "the node that left is not up")
        result = weft("cluster", "forget", cluster[0].url, cluster[2].name, check=False)
        if result.returncode != 1 or b"it has left" not in result.stderr:
            raise Failed(f"forget who left: exit {result.returncode}: {result.stderr}")
        cluster[1].kill()
        weft("cluster", "forget", cluster[0].url, cluster[1].name)
        rows = weft("cluster", "members", cluster[0].url, "-o", "ndjson").stdout.decode()
        if f'"{cluster[1].name}"' in rows and '"forgotten"' not in rows:
            raise Failed(f"forgotten, but listed as before: {rows}")
        cluster[2].start()
        wait_until(lambda: cluster[2].name in cluster[0].members(), 20, "the node that left is back")
        listed = [json.loads(row)["name"] for row in
                  weft("cluster", "members", cluster[0].url, "-o", "ndjson").stdout.splitlines()]
        if listed.count(cluster[2].name) != 1:
            raise Failed(f"a member that left and is back is listed {listed.count(cluster[2].name)} times")
        result = weft("cluster", "forget", cluster[0].url, cluster[2].name)
        if b"it was up a moment ago" not in result.stderr:
            raise Failed(f"forget who is up: {result.stderr}")


def pages_of_members():
    """a page can fail over to any other node, even after a restart; foreign pages are refused"""
    with Cluster(3) as cluster:
        pages = [f"https://docs-{number}.example.org" for number in range(3)]
        for node, page in zip(cluster, pages):
            node.options += ["--public-url", page, "--insecure"]
        cluster.start()

        def may(node, page):
            """Whether a page may edit, read what was answered, and open a WebSocket."""
            answer = node.request("PUT", node.document("d"), body=b"text", headers={"Origin": page})
            allowed = answer.status in (200, 201)
            if allowed != (answer.headers.get("Access-Control-Allow-Origin") == page):
                raise Failed(f"{page} at {node.name}: {answer.status}, {answer.headers}")
            try:
                WebSocket(node.address, 9338, headers=[f"Origin: {page}"]).close()
            except Closed:
                return False
            return allowed

        rows = json.loads(cluster[0].get("/v1/cluster/members").body)["members"]
        versions = {row["version"] for row in rows}
        if versions != {weft("version").stdout.decode().split()[1]}:
            raise Failed(f"members: {versions}")
        listed = {row["client"] for row in rows}
        if listed != set(pages):
            raise Failed(f"members: {listed}")
        served = cluster[0].get("/")
        policy = served.headers.get("Content-Security-Policy", "")
        if served.status == 404:
            say("built without pages: there is no policy to look at")
        elif any(f" {page}:443 wss" not in policy for page in pages):
            raise Failed(f"policy: {policy}")
        cluster[2].kill()
        cluster[1].kill()
        cluster[1].start()
        for node in cluster[:2]:
            if not all(may(node, page) for page in pages) or may(node, "https://docs-3.example.org"):
                raise Failed(f"{node.name} takes {[page for page in pages if may(node, page)]}")


def a_power_cut():
    """after all nodes are killed, the first one back lists the others as down, and they reunite without --join"""
    with Cluster(3) as cluster:
        cluster.start()
        seed, *others = cluster

        def stored():
            with open(f"{others[0].data}/data.mdb", "rb") as file:
                data = file.read()
            return all(node.gossip.encode() in data for node in (seed, others[1]))

        wait_until(stored, 20, "a node knows the others on its disk")
        weft("put", seed.url, "kept", "--replicas", "3", stdin=b"on all disks\n")
        for node in cluster:
            node.kill()
            node.joins = []
        others[0].start()
        rows = [json.loads(row) for row in
                weft("cluster", "members", others[0].url, "-o", "ndjson").stdout.splitlines()]
        if {row["name"]: row["state"] for row in rows} != {seed.name: "down", others[0].name: "self",
                                                           others[1].name: "down"}:
            raise Failed(f"alone after a power cut: {rows}")
        ready = json.loads(others[0].get("/readyz", port=9340).body)
        metrics = others[0].get("/metrics", port=9340).body.decode()
        if ready["degraded"] != ["peers"] or not re.search(r"^weft_members 2$", metrics, re.MULTILINE):
            raise Failed(f"alone, and nothing is degraded: {ready}")
        others[1].start()
        cluster.wait_joined()
        cluster.wait_equal("kept", holds=lambda text: text == "on all disks\n")
        seed.start()
        cluster.wait_joined()
        wait_until(lambda: json.loads(seed.get("/readyz", port=9340).body)["degraded"] == [], 20,
                   "nothing is degraded")


def a_data_directory_gives_access_to_its_node():
    """write access to a data directory allows operating its node; remote access to a port does not"""
    with Cluster(1, options=["--insecure"]) as cluster:
        node = cluster[0]
        node.data = os.path.join(cluster.folder, "a long name " * 10)
        node.listen = "0.0.0.0:0"
        node.options = ["--insecure", "--audit", f"{cluster.folder}/audit"]
        node.start()
        url = "http://127.0.0.1:" + wait_until(lambda: re.search(r"clients +http://[^ ]+:(\d+)/", node.tail()), 10, node.tail)[1]
        mode = os.stat(f"{node.data}/control").st_mode
        if not stat.S_ISSOCK(mode) or stat.S_IMODE(mode) != 0o600:
            raise Failed(f"the control socket has mode {mode:o}")
        weft("put", url, "d", stdin=b"from the network\n")
        for place, code in ((url, 4), (f"http://{node.admin}", 4), (node.data, 0)):
            copy = f"{cluster.folder}/{code}"
            result = weft("backup", place, copy, check=False)
            if result.returncode != code or os.path.exists(copy) != (code == 0):
                raise Failed(f"backup of {place}: exit {result.returncode}: {result.stderr}")
            if code != 0 and weft("cluster", "leave", place, check=False).returncode != code:
                raise Failed(f"{place} lets anybody stop the node")
        if node.request("POST", "/v1/cluster/leave", port=9340).status != 405:
            raise Failed("the admin port takes orders")
        weft("put", node.data, "d", stdin=b"from this machine\n")
        if weft("cat", url, "d").stdout != b"from this machine\n":
            raise Failed("nothing was put through the control socket")
        weft("cluster", "leave", node.data)
        if node.process.wait(30) != 0 or os.path.exists(f"{node.data}/control"):
            raise Failed(f"left with {node.process.returncode}: {node.tail()}")
        node.process = None
        if weft("put", node.data, "d", stdin=b"", check=False).returncode != 3:
            raise Failed("nobody is there, and put does not say so")
        with open(f"{cluster.folder}/audit", encoding="utf-8") as audit:
            told = [json.loads(line) for line in audit]
        if [(line["event"], line.get("from"), line.get("document")) for line in told] != [
                ("document_created", "127.0.0.1", "d"), ("left", None, None)]:
            raise Failed(f"the audit log has {told}")


def a_new_node_copies_everything():
    """a new node has all documents and recovery copies when it is ready, and verify notices a missing copy"""
    with Cluster(1, options=["--max-journal-bytes", "1MiB"]) as cluster:
        cluster.start()
        old = cluster[0]
        old.request("PUT", old.document("contract"), body=b"the only copy")
        old.request("DELETE", old.document("contract"))
        for number in range(40):  # so that the journal no longer has the beginning
            old.request("PUT", old.document(f"note-{number}"), body=b"word " * 8000)
        new = cluster.add()
        new.start()
        listed = json.loads(new.get("/v1/docs").body)["documents"]
        copies = json.loads(new.get("/v1/recovery").body)["recovery"]
        if len(listed) != 40 or [copy["document"] for copy in copies] != ["contract"]:
            raise Failed(f"ready with {len(listed)} documents and the copies {copies}")
        verify = ["verify", "--all", "--wait", "0s", "--nodes", f"{old.url},{new.url}"]
        weft(*verify)
        weft("recovery", "rm", new.data, "contract", copies[0]["epoch"])
        result = weft(*verify, check=False)
        if result.returncode != 1 or f"there is none at {new.url}".encode() not in result.stdout:
            raise Failed(f"{result}")


def bench_serve_reaches_every_client():
    """weft bench serve: every edit reaches the disk and everyone in its document; it deletes only its own documents"""
    with Cluster(1) as cluster:
        cluster.start()
        node = cluster[0]
        others = ["bench-0123456789abcdef-0000000", "bench-press"]
        for name in others:
            weft("put", node.url, name, stdin=b"mine")
        result = json.loads(weft("bench", "serve", "--connections", "60", "-d", "6", "--rate", "20", "-s", "1",
                                 "-o", "ndjson", node.url.replace("http", "ws")).stdout)
        if result["people_ack_ms"]["p50"] <= 0 or result["people_delivery_ms"]["p50"] <= 0:
            raise Failed(f"{result}")
        names = [row["name"] for row in json.loads(node.get("/v1/docs").body)["documents"]]
        if names != others:
            raise Failed(f"documents {names}")
        texts = [node.get(f"/v1/recovery/{copy['document']}?epoch={copy['epoch']}").body
                 for copy in json.loads(node.get("/v1/recovery").body)["recovery"]]
        if len(texts) != 6 or len(re.findall(rb"~\d+~", b"".join(texts))) != result["people_edits"]:
            raise Failed(f"{result}, but the node had {texts}")


def bench_serve_prints_edits_and_throughput():
    """weft bench serve URL prints how many edits it made, and a throughput that covers the whole run"""
    with Cluster(1).start() as cluster:
        for writers in (1, 10):  # with ten, nobody reads
            table = weft("bench", "serve", "--connections", "10", "-d", str(writers), "-s", "1",
                         cluster[0].url).stdout.decode()
            rows = dict(re.findall(rf"\| 10 clients, {writers} writing \| (.*?) +\| +(.*) \|", table))
            edits = int(rows.get("total sent, edits", 0))
            if not 0 < edits <= writers or not 0 < float(rows["mean throughput, edits/s"]) <= edits:
                raise Failed(table)


def bench_serve_measures_a_store_and_a_slow_link():
    """weft bench serve: a new node gets all documents of a store, and a slow link costs its round trips"""
    lines = weft("bench", "serve", "store", "slow", "-d", "300", "-o", "ndjson").stdout.splitlines()
    bare, node = map(json.loads, lines)
    if node["store_documents"] != 300 or node["store_copy_s"] <= 0 or bare["slow_s"] < 0.3 or node["slow_s"] < 0.45:
        raise Failed(f"{bare} {node}")


def write_trace(folder):
    with open(f"{folder}/trace.json.gz", "wb") as trace:
        trace.write(weft("trace", "generate", "--edits", "200", "--authors", "1").stdout)
    return trace.name


def bench_clients_use_a_prefix():
    """weft bench serve and weft replay open their sockets below the path of the URL, with the name of its host"""
    with tempfile.TemporaryDirectory() as folder:
        for command in (["bench", "serve", "--connections", "10"],
                        ["replay", write_trace(folder), "--doc", "d", "--to"]):
            with socket.create_server(("127.0.0.1", 0)) as proxy:
                proxy.settimeout(60)
                host = f"localhost:{proxy.getsockname()[1]}"
                with subprocess.Popen([BINARY, *command, f"http://{host}/weft"], env=environment()) as client:
                    try:
                        with proxy.accept()[0] as connection, connection.makefile() as lines:
                            head = list(iter(lambda: lines.readline().strip(), ""))
                    finally:
                        client.kill()
            if head[:1] != ["GET /weft/ HTTP/1.1"] or f"Host: {host}" not in head:
                raise Failed(f"{command[0]}: {head}")


def bench_clients_follow_documents_to_their_shard():
    """weft bench serve and weft replay work at a shard that serves none of their documents"""
    with Cluster(0) as cluster:
        [a], [b] = cluster.add_shard("a"), cluster.add_shard("b")
        cluster.start()
        cluster.move("0-1023", "b")
        weft("bench", "serve", "--connections", "20", "-d", "4", "-s", "1", a.url)
        weft("replay", write_trace(cluster.folder), "--doc", "replayed", "--to", a.url)
        names = [row["name"] for row in json.loads(b.get("/shard/b/v1/docs").body)["documents"]]
        deleted = [row["document"] for row in json.loads(b.get("/shard/b/v1/recovery").body)["recovery"]]
        if sum(name.startswith("bench-") for name in deleted) != 4 or names != ["replayed"]:
            raise Failed(f"documents {names}, deleted {deleted}")


run(a_new_node_copies_everything,
    edits_reach_all, a_fourth_node_joins_empty, a_node_says_how_to_add_one,
    people_on_other_machines_are_told_where_to_go, verify_names_the_difference, verify_waits_for_a_deletion,
    verify_waits_for_a_node_that_catches_up, verify_accepts_suggestions, membership, pages_of_members, a_power_cut,
    a_data_directory_gives_access_to_its_node, bench_serve_reaches_every_client,
    bench_serve_prints_edits_and_throughput, bench_serve_measures_a_store_and_a_slow_link, bench_clients_use_a_prefix,
    bench_clients_follow_documents_to_their_shard)
