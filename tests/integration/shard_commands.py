#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The commands in a cluster with shards."""
import contextlib
import http.server
import json
import pathlib
import ssl
import subprocess
import threading
import time
import zlib

from support.cluster import BINARY, Cluster, Failed, environment, slots_in, wait_until, weft
from support.folder import read_records, write_old_record
from support.tap import run, slow


def same(came, wanted):
    if came != wanted:
        raise Failed(f"{came!r} instead of {wanted!r}")


def slot(name):
    return zlib.crc32(name.encode()) % 1024


NAMES = [f"note-{word}" for word in "ant bee cat dog eel fox gnu hen ibis jay kiwi lark".split()]
ACCESS_LIST = ".weft/access"  # operators see it in lists
LOW = [name for name in NAMES if slot(name) < 512]
HIGH = [name for name in NAMES if slot(name) >= 512]


def says(*arguments, code=0, words="", env=None):
    """Runs a command, checks its exit code and its messages, and returns its output."""
    result = weft(*arguments, check=False, env=env)
    if result.returncode != code or words not in result.stderr.decode():
        raise Failed(f"weft {arguments}: exit {result.returncode}: {result.stderr.decode()}")
    return result.stdout.decode()


def listed(*arguments, **expected):
    rows = json.loads(says(*arguments, "-o", "json", **expected))
    return [row["document"] for row in rows if row["document"] != ACCESS_LIST]


@contextlib.contextmanager
def shards(*counts):
    """Shards with these numbers of nodes. The first one has all slots, and the documents in NAMES."""
    with Cluster(0) as cluster:
        for name, count in zip("abc", counts):
            cluster.add_shard(name, count)
        cluster.start().wait_map(lambda rows: len(rows) == len(counts))
        for name in NAMES:
            cluster[0].request("PUT", cluster[0].document(name), b"first words")
        yield cluster


@contextlib.contextmanager
def running(*arguments):
    """A command in the background. Its `printed()` returns the messages so far."""
    lines = []
    with subprocess.Popen([BINARY, *map(str, arguments)], env=environment(), stderr=subprocess.PIPE) as process:
        reader = threading.Thread(target=lambda: [lines.append(line.decode()) for line in process.stderr])
        reader.start()
        process.printed = lambda: "".join(lines)
        try:
            yield process
        finally:
            process.kill()
            reader.join()


@contextlib.contextmanager
def server(address, respond, certificate=None):
    """Serves HTTP with `respond(request, body)`, which returns the status, the headers and the body."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            status, fields, body = respond(self, self.rfile.read(int(self.headers.get("Content-Length", 0))))
            self.send_response_only(status)
            for key, value in {**dict(fields), "Connection": "close"}.items():
                self.send_header(key, value)
            self.end_headers()
            self.wfile.write(body)

        do_PUT = do_POST = do_GET

    with http.server.ThreadingHTTPServer((address, 0), Handler) as listener:
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate)
            listener.socket = context.wrap_socket(listener.socket, server_side=True)
        threading.Thread(target=listener.serve_forever, args=(0.02,), daemon=True).start()
        yield f"{'https' if certificate else 'http'}://{address}:{listener.server_port}"
        listener.shutdown()


def forward(node, request, body):
    response = node.request(request.command, request.path, body, {"Accept": request.headers["Accept"]})
    return response.status, response.getheaders(), response.body


def growing_and_shrinking():
    """--even moves the fewest slots, and a move that was killed can be run again"""
    with shards(1, 1, 1) as cluster:
        a, b, c = cluster

        def owned():
            rows = json.loads(says("shard", "ls", a.data, "-o", "json"))
            return {row["name"]: slots_in(row["slots"]) for row in rows}

        b.kill()
        with running("shard", "move", a.url, "0-399", "--to", "b") as move:
            reason = "400 slots to copy, 0 to drain; shard a: shard b does not answer at"
            wait_until(lambda: reason in move.printed(), 30, move.printed)
        b.start()
        says("shard", "move", a.url, "0-399", "--to", "b", "--yes", words="done")
        before = owned()
        says("shard", "move", a.data, "--even", words="moving 341 slots to shard c")
        after = owned()
        same([len(after[name]) for name in "abc"], [342, 341, 341])
        same((after["a"] <= before["a"], after["b"] <= before["b"]), (True, True))
        same(weft("shard", "move", a.url, "--even").stderr, b"done\n")
        same(says("shard", "ls", a.url, "--haproxy").splitlines(),
             [f"{number} {name}" for number in range(1024) for name in "abc" if number in after[name]])

        says("shard", "rm", a.url, "c", code=4, words="still has slots")
        says("shard", "move", a.url, "--even", "--without", "c", "-y")
        for source in (a.url, a.data):
            says("shard", "rm", source, "c", code=4, words=f"shard c still answers at {c.url}")
        c.kill()
        says("shard", "rm", a.url, "c")
        same({name: len(slots) for name, slots in owned().items()}, {"a": 512, "b": 512})
        same(listed("ls", a.url), NAMES)
        says("shard", "move", a.url, "1", "--to", "c", code=1, words="no shard")
        for wrong in (("1024", "--to", "b"), ("1",), ("--even", "--to", "b"), ("1", "--to", "b", "--without", "a"),
                      ("--even", "--without", "a", "--without", "b"), ("1", "--to", "a", "--to", "b", "--yes")):
            says("shard", "move", a.url, *wrong, code=2)


def documents_and_lists():
    """commands find documents at any shard, lists cover all shards, and a missing one is named"""
    with shards(2, 1) as cluster:
        a, _, b = cluster
        everybody = ",".join(node.url for node in cluster)
        high, copy = HIGH[0], next(name for name in (f"copy-{n}" for n in range(99)) if slot(name) < 512)
        moment = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(now := int(time.time())))
        wait_until(lambda: time.time() > now + 1, 5, "the next second")
        cluster.move("512-1023", "b")
        for target, text in ((a.url, b"second"), (a.data, b"third words")):
            weft("put", target, high, stdin=text)
            same((b.text(high), says("cat", a.url, high)), (text.decode(),) * 2)
        same(says("cat", a.data, high, code=4, words=f"is at shard b ({b.url}/shard/b/)"), "")
        same(listed("ls", a.data, words="only the documents of shard a"), LOW)
        same((listed("ls", a.url), listed("ls", f"{a.url}/shard/b/")), (NAMES, HIGH))
        wait_until(lambda: weft("search", b.url, "words", check=False).returncode == 0, 30, "the index")
        same(sorted(listed("search", b.url, "words")), NAMES)
        says("copy", a.url, high, b.url, copy)
        wait_until(lambda: a.text(copy) == "third words", 30, "the copy")

        for name in (LOW[1], HIGH[1]):
            says("rm", a.url, name)
        same(listed("recovery", "ls", a.url), sorted((LOW[1], HIGH[1])))
        says("verify", "--all", "--nodes", everybody, "--wait", "30s", words="on 1 node of shard b")
        says("verify", LOW[0], "--nodes", everybody)
        says("verify", "--all", "--nodes", f"{a.url},{cluster[1].url}", code=3, words="shard b (")
        says("restore", a.url, "--all", "--at", moment, words="4 documents restored")
        same({says("cat", a.url, name) for name in (high, LOW[1], HIGH[1])}, {"first words"})
        says("recovery", "rm", a.url, "--before", "2100-01-01", words="2 recovery copies removed")
        for source in (b.data, f"{a.url}/shard/b/"):
            says("backup", source, f"{cluster.folder}/backup.gz", words="covers only shard b")
        says("backup", a.url, f"{cluster.folder}/backup.gz", code=4, words="each shard needs its own backup")

        b.kill()
        same(listed("ls", a.url, "--prefix", "note", code=3, words="shard b is missing"), LOW)
        says("recovery", "ls", a.url, LOW[0])
        b.start()
        cluster[1].kill()  # the next move cannot finish without it
        with running("shard", "move", a.url, "0-99", "--to", "b") as move:
            wait_until(lambda: "100 to drain" in move.printed(), 60, move.printed)
        output = says("verify", "--all", "--nodes", f"{b.url},{a.url}", code=1)
        same("slots 0-99 may still have edits only at shard a" in output, True)


def long_lists_and_folders():
    """a list with many pages has each document once while slots move, and no file is deleted by mistake"""
    with shards(1, 1) as cluster:
        a, b = cluster
        folder = pathlib.Path(cluster.folder, "folder")
        cluster.move("512-1023", "b")
        says("sync", a.url, folder, words="12 downloaded")

        def without_route(request, body):
            return (404, {}, b"") if "/v1/docs/" in request.path else forward(a, request, body)

        with server(a.address, without_route) as url:
            record = read_records(folder)[HIGH[0]]
            write_old_record(folder, {key: record[key] for key in ("name", "path", "text")})  # as for a viewer
            says("sync", url, folder, "--delete", code=4, words="not a weft node")
        b.kill()
        for name in (LOW[0], HIGH[1]):
            (folder / name).write_text("edited")
        says("sync", a.url, folder, "--delete", code=3, words="1 uploaded, 0 downloaded, 0 deleted")
        b.start()
        says("sync", a.url, folder, "--delete", words="1 uploaded, 0 downloaded, 0 deleted")
        same((a.text(LOW[0]), b.text(HIGH[1])), ("edited", "edited"))

        many = [f"page-{number:04}" for number in range(1100)]
        for name in many:
            (folder / name).write_text(name)
        says("sync", a.url, folder, words="1100 uploaded")
        moves = [("0-199", "b"), ("700-1023", "a")]

        def move_between_requests(request, body):
            if request.path.startswith("/shard/b/v1/docs?") and moves:
                cluster.move(*moves.pop())
            return forward(a, request, body)

        with server(a.address, move_between_requests) as url:
            same((listed("ls", url), moves), (NAMES + many, []))


def following():
    """hook, sync --watch and watch follow all shards, also a new one, and hook resumes each of them"""
    with shards(1, 1, 1) as cluster:
        a = cluster[0]
        folder, state, events = pathlib.Path(cluster.folder, "folder"), pathlib.Path(cluster.folder, "state"), []

        def receive(_, body):
            events.append(json.loads(body)["data"].get("document", "reset"))
            return 204, {}, b""

        def edit(names, text):
            for name in names:
                weft("put", a.url, name, stdin=text.encode())

        def follows(*others):
            return state.exists() and set(json.loads(state.read_text()).get("shards", {})) >= set(others)

        with server(a.address, receive) as url, running("sync", a.url, folder, "--watch") as sync:
            hook = ("hook", a.url, "--to", url, "--state", state)
            with running(*hook) as process:
                wait_until(lambda: state.exists() and "since" in state.read_text(), 30, process.printed)
                cluster.move("512-1023", "b")
                wait_until(lambda: set(events) >= set(HIGH) and follows("b"), 30, process.printed)
                cluster.move("0-511", "c")
                wait_until(lambda: set(events) >= set(NAMES) and follows("b", "c"), 30, process.printed)
                process.terminate()
                same(process.wait(30 * slow()), 0)
            events.clear()
            edit((LOW[0], HIGH[0]), "while it was stopped")
            with running(*hook) as process:
                wait_until(lambda: {LOW[0], HIGH[0]} <= set(events), 30, process.printed)
                same("reset" in events, False)
            for file in (folder / LOW[0], folder / HIGH[0]):
                wait_until(lambda: file.exists() and file.read_text() == "while it was stopped", 30, sync.printed)

            # A shard that cannot resume makes all shards name all their documents.
            saved = json.loads(state.read_text())
            state.write_text(json.dumps({**saved, "shards": {**saved["shards"], "c": saved["shards"]["b"]}}))
            with running(*hook) as process:
                wait_until(lambda: "reset" in events and set(events[events.index("reset") + 1:]) >= set(NAMES), 30,
                           process.printed)

        with subprocess.Popen([BINARY, "watch", a.url, HIGH[0], "-o", "ndjson"], env=environment(),
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as watch:
            timer = threading.Timer(60 * slow(), watch.kill)
            timer.start()
            watch.stdout.readline()
            cluster.move("512-1023", "a")
            edit(HIGH[:1], "#")
            seen = any(b'"#"' in line for line in watch.stdout)
            timer.cancel()
            watch.kill()
            same(seen, True)


def late_feed():
    """hook reports a document that was last named by a shard that is gone"""
    with shards(1, 1) as cluster:
        a, b = cluster
        state, events = pathlib.Path(cluster.folder, "state"), []
        cluster.move("512-1023", "b")
        old_map = a.request("GET", "/v1/shards").body
        gone, named = threading.Event(), threading.Event()

        def front(request, body):
            """A slow way to shard b: its last event arrives after all that shard a has to say."""
            if request.path == "/v1/shards" and not named.is_set():
                return 200, {}, old_map
            if request.path.startswith("/shard/b/v1/changes") and gone.wait(60 * slow()) and not named.is_set():
                return 200, {}, f"id: last\ndata: {json.dumps({'documents': HIGH[:1]})}\n\n".encode()
            if request.path.startswith("/shard/b/"):
                return 503, {}, b""
            return 307, {"Location": a.url + request.path}, json.dumps({"reason": "moved"}).encode()

        def receive(_, body):
            if not named.is_set():
                return 503, {}, b""
            events.append(json.loads(body)["data"]["document"])
            return 204, {}, b""

        def saved(key):
            return json.loads(state.read_text()).get(key, {}) if state.exists() else {}

        with server(a.address, front) as url, server(a.address, receive) as target, \
                running("hook", url, "--all", "--to", target, "--state", state) as hook:
            wait_until(lambda: set(saved("pending")) >= set(LOW), 30, hook.printed)
            cluster.move("512-1023", "a")
            b.kill()
            wait_until(lambda: set(saved("pending")) >= set(NAMES), 30, hook.printed)
            gone.set()
            wait_until(lambda: "b" in saved("shards"), 30, hook.printed)
            named.set()
            wait_until(lambda: HIGH[0] in events, 60, hook.printed)


def credentials():
    """the credential follows a redirect to another shard, and no other redirect"""
    with Cluster(0) as cluster:
        secret, token = (pathlib.Path(cluster.folder, name) for name in ("secret", "token"))
        secret.write_text("0123456789abcdef" * 4)
        secret.chmod(0o600)
        cluster.options = ["--auth-secret", str(secret), "--cluster-key", str(secret)]
        (a,), (b,) = cluster.add_shard("a"), cluster.add_shard("b")
        for node in cluster:
            node.start()
        wait_until(lambda: b"/shard/b/" in weft("shard", "ls", a.data, check=False).stdout, 30, "shard b")
        says("shard", "move", a.data, "512-1023", "--to", "b")
        token.write_bytes(weft("token", "make", "--secret", secret, "--sub", "eve", "*=write").stdout)
        weft("put", a.url, HIGH[0], "--token", token, stdin=b"text")
        same((says("cat", b.data, HIGH[0]), listed("ls", a.url, "--token", token)), ("text", HIGH[:1]))
        says("rm", a.data, HIGH[0], code=4, words=f"{b.url}/shard/b")
        says("shard", "move", a.url, "0", "--to", "b", "--token", token, code=4, words="403")
        moved = json.dumps({"reason": "moved"}).encode()
        pem = f"{cluster.folder}/certificate.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1",
                        "-nodes", "-subj", "/CN=test", "-addext", f"subjectAltName=IP:{a.address}", "-out", pem,
                        "-keyout", pem], check=True, capture_output=True)
        for location, body, certificate, code, words in (
                (b.url, moved, None, 0, ""), (b.url, b"<p>Sign in", None, 4, "307"),
                (f"ftp://{b.listen}", moved, None, 3, "not following"), (b.url, moved, pem, 3, "not following")):
            with server(a.address, lambda request, _: (307, {"Location": location + request.path}, body),
                        certificate) as url:
                says("cat", url, HIGH[0], "--token", token, code=code, words=words, env={"SSL_CERT_FILE": pem})
        b.kill()
        says("access", "revoke", a.data, "eve", code=1, words="shard b has not confirmed")
        cluster.add_shard("c")[0].start()
        wait_until(lambda: b"/shard/c/" in weft("shard", "ls", a.data, check=False).stdout, 30, "shard c")
        same(b"shard c may still be running" in weft("shard", "rm", a.data, "c", check=False).stderr, True)


def answers_of_proxies():
    """a proxy's own answer does not pass for a node's, and a weak ETag is no damage"""
    with Cluster(1).start() as (node,):
        weft("put", node.url, "a", stdin=b"text")
        weft("backup", node.data, backup := node.data + ".gz")

        def proxy(start="", status=None):
            def respond(request, body):
                if status and request.requestline.startswith(start):
                    return status, {}, b"<p>Not now"
                code, fields, body = forward(node, request, body)
                return code, {key: f"W/{value}" if key == "ETag" else value for key, value in fields}, body
            return server(node.address, respond)

        with proxy() as url:
            says("dump", url, "a")
        with proxy("GET /v1/docs/a", 404) as url:
            says("put", url, "a", code=4)  # with empty input
            says("verify", "a", "--nodes", f"{url},{backup}", code=4)
            says("watch", url, "a", code=4)  # the URL may be wrong
        for page in (b"<p>Sign in", b'{"error":"sign in"}'):
            with server(node.address, lambda *_, page=page: (200, {}, page)) as url:
                for command, *options in (["cat"], ["cat", "--format", "json"], ["cat", "--at", "2026-01-01"], ["dump"],
                                          ["log"], ["blame"]):
                    result = weft(command, url, "a", *options, check=False)
                    same((command, result.returncode, result.stdout), (command, 4, b""))
        with proxy("POST", 200) as url:
            says("erase", url, "a", code=4, words="not a weft node")
        same(node.text("a"), "text")

        answers = [(200, {}, b":\n\n"), *((status, {}, b"<p>Not now") for status in (404, 403, 401, 302)),
                   (404, {}, b'{"status":"Failure","reason":"NotFound"}'),
                   (403, {}, b'{"status":403,"reason":"forbidden"}')]
        with server(node.address, lambda *_: answers.pop(0)) as url:
            says("watch", url, "a", code=4, words="403 forbidden")


def nodes_in_map(node):
    """Returns the gossip addresses in the map."""
    lines = says("cat", node.data, ACCESS_LIST).splitlines()
    return {line.split()[4] for line in lines if line.startswith("shard ")}


def forgotten_nodes():
    """a forgotten node leaves the map, and is back in it if it was only asleep"""
    with shards(2, 1) as cluster:
        a, sleeper, b = cluster
        everybody = {node.gossip for node in cluster}
        wait_until(lambda: nodes_in_map(b) == everybody, 30, "all nodes in the map")
        sleeper.pause()
        says("cluster", "forget", a.data, sleeper.name)
        wait_until(lambda: nodes_in_map(b) == {a.gossip, b.gossip}, 30, "the forgotten node to leave the map")
        sleeper.resume()
        wait_until(lambda: nodes_in_map(b) == everybody, 30, "the node to return")


def old_backups_on_other_machines():
    """a shard that is restored elsewhere does not wait for its former self, and gets what its backup lacks"""
    with shards(1, 1) as cluster:
        a, b = cluster
        for node in cluster:
            says("backup", node.data, f"{node.data}.gz")
        cluster.move("512-1023", "b")
        b.kill()
        for old in (b, a):
            new = cluster.add()
            new.shard = old.shard
            says("backup", "restore", f"{old.data}.gz", new.data)
            new.start(wait=False)
        restored = cluster[2]
        wait_until(restored.ready, 60, "the documents of shard b")
        same([restored.text(name) for name in HIGH], ["first words"] * len(HIGH))
        wait_until(lambda: nodes_in_map(a) == {node.gossip for node in cluster.running()}, 30, "the new addresses")


run(growing_and_shrinking, documents_and_lists, long_lists_and_folders, following, late_feed, credentials,
    forgotten_nodes, old_backups_on_other_machines, answers_of_proxies)
