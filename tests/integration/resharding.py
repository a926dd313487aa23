#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A cluster grows from one shard to three and shrinks to one, while people work and nodes fail.

    npm clients, commands, weft hook --> HAProxy with TLS --> shards a, b and c: two nodes and an edge each

Access control is on, and each node has a network namespace, so that it can be cut off from the others while people
still reach it. WEFT_ROUNDS repeats the whole cycle; WEFT_SEED repeats the choice of faults.
"""
import collections
import concurrent.futures
import contextlib
import hashlib
import http.client
import http.server
import json
import os
import random
import re
import secrets
import shutil
import subprocess
import threading
import time
import urllib.parse

from support import proxy as proxies
from support.cluster import BINARY, Cluster, Failed, environment, wait_until, weft
from support.network import Network, enter_or_skip
from support.tap import Skip, run, say, slow

CLIENT = os.path.join(os.path.dirname(BINARY), "src/web/weft-client/client.js")
ADDRESS = "10.77.1.1"  # the router's, where the proxy runs
OLD_TEXT = "Written before there were shards."
EDITED = [f"notes/{number}" for number in range(16)]
UNTOUCHED = [f"archive/{number} ü+中" for number in range(12)]
DELETED = [f"deleted/{number}" for number in range(8)]
IMAGE = b"\x89PNG\r\n\x1a\n" + bytes(range(256)) * 40
IMAGE_PATH = "/files/" + hashlib.blake2b(IMAGE, digest_size=32).hexdigest()
PATIENCE = 120  # seconds for anything that must happen in the end


def path_of(name, suffix=""):
    return "/v1/docs/" + urllib.parse.quote(name, safe="") + suffix


class Site:
    """The shards and their proxy, as an operator sees them."""

    def __init__(self, network, cluster):
        self.network, self.cluster = network, cluster
        self.shards = {name: cluster.nodes[2 * index:2 * index + 2] for index, name in enumerate("abc")}
        self.active = ["a"]
        self.map_file = f"{cluster.folder}/slots.map"
        with open(self.map_file, "w", encoding="ascii"):
            pass
        key = f"{cluster.folder}/key"
        with open(os.open(key, os.O_WRONLY | os.O_CREAT, 0o600), "w", encoding="ascii") as file:
            file.write(secrets.token_hex(32) + "\n")
        for number, node in enumerate(cluster, 1):
            network.place(node, number)
        servers = [server for first, second in self.shards.values()
                   for server in (first.listen, second.listen, f"{first.address}:9400")]
        self.proxy = proxies.haproxy(cluster.folder, ADDRESS, "haproxy-shards.cfg", servers)
        self.edges = {}
        for name, nodes in self.shards.items():
            for node in nodes:
                node.options = ["--cluster-key", key, "--public-url", self.proxy.url, "--trust-proxy", "10.77.0.0/16"]
                node.joins = [other.gossip for other in (nodes if name == "a" else nodes + self.shards["a"])]
            self.edges[name] = cluster.edge(nodes[0])
            self.edges[name].prefix, self.edges[name].options = nodes[0].prefix, ["--trust-proxy", "10.77.0.0/16"]
        self.start("a")
        self.manager = self.link("*", "manage", "--name", "Anna")
        self.operator = None  # a link that may also move slots, but only for 15 minutes: each step makes a new one

    def env_for(self, command):
        token = self.operator if command == "shard" else self.manager
        return {"WEFT_TOKEN": token, "SSL_CERT_FILE": self.proxy.certificate}

    def nodes(self):
        return [node for name in self.active for node in self.shards[name]]

    def link(self, *arguments):
        return weft("link", self.cluster[0].data, *arguments).stdout.decode().strip().split("#k=")[1]

    def name_shard(self, name):
        for node in self.shards[name]:
            node.env = {"WEFT_SHARD": name}

    def start(self, name):
        processes = [*self.shards[name], self.edges[name]]
        for process in processes:
            process.start(wait=False)
        for process in processes:
            process.wait_ready(PATIENCE)

    def command(self, *arguments, check=True):
        return weft(*arguments, env=self.env_for(arguments[0]), check=check, timeout=PATIENCE)

    def retry(self, *arguments):
        """Runs a command until it succeeds, since the proxy needs a moment to notice which nodes are back."""
        results = []

        def succeeds():
            results.append(self.command(*arguments, check=False))
            return results[-1].returncode == 0

        wait_until(succeeds, PATIENCE, lambda: f"weft {' '.join(arguments)}: {results[-1].stderr.decode()}")
        return results[-1].stdout.decode()

    def spawn(self, *arguments):
        with open(f"{self.cluster.folder}/{arguments[0]}.log", "ab") as log:
            return subprocess.Popen([BINARY, *arguments], env=environment(**self.env_for(arguments[0])),
                                    stdout=log, stderr=log)

    def get(self, path, start=None, key=None, redirects=3):
        """Returns status and body, like `curl -L`. The status is 0 if there was no response."""
        url = urllib.parse.urlsplit((start or self.proxy.url) + path)
        if url.scheme == "https":
            connection = http.client.HTTPSConnection(url.netloc, timeout=5 * slow(), context=self.proxy.tls)
        else:
            connection = http.client.HTTPConnection(url.netloc, timeout=5 * slow())
        try:
            connection.request("GET", url.path + (url.query and "?" + url.query),
                               headers={"Authorization": f"Bearer {key or self.manager}"})
            response = connection.getresponse()
            body = response.read()
        except (OSError, http.client.HTTPException):
            return 0, b""
        finally:
            connection.close()
        if response.status == 307 and redirects > 0:
            return self.get("", response.headers["Location"], key, redirects - 1)
        return response.status, body

    def read(self, path, **options):
        """Like get(), but tries again until there is a final response."""
        def final():
            result = self.get(path, **options)
            return result if 0 < result[0] < 500 else None

        return wait_until(final, PATIENCE, lambda: f"{path}: {self.get(path, **options)}")

    def map_at(self, node):
        status, body = self.get("/v1/shards", node.url)
        return json.loads(body)["shards"] if status == 200 else []

    def update_proxy(self):
        """Gives HAProxy the current map. It must then send each request straight to the right shard."""
        self.operator = self.link()
        rows = self.retry("shard", "ls", self.proxy.url, "--haproxy")
        with open(self.map_file, "w", encoding="ascii") as file:
            file.write(rows)
        self.proxy.stop()
        self.proxy.start()
        for name in UNTOUCHED:
            assert self.read(path_of(name), redirects=0)[0] == 200, f"HAProxy's map is wrong about {name}"


def create_old_documents(site):
    """Returns what must never change: a dictionary from paths to their responses."""
    node = site.cluster[0]

    def send(method, path, body=""):
        response = node.request(method, path, body, {"Authorization": f"Bearer {site.manager}",
                                                     "Prefer": "wait=replicated:2"})
        assert response.status in (200, 201), f"{method} {path}: {response.status} {response.body}"

    for name in EDITED + UNTOUCHED + DELETED:
        send("PUT", path_of(name), OLD_TEXT)
    paths = []
    for name in UNTOUCHED:
        send("POST", path_of(name, "/versions?label=sent"))
        send("PUT", path_of(name, IMAGE_PATH), IMAGE)
        paths += [path_of(name, suffix) for suffix in ("", "/versions", "/times", "?at=sent", IMAGE_PATH)]
    for name in DELETED:
        send("DELETE", path_of(name))
        paths.append(f"/v1/recovery/{urllib.parse.quote(name, safe='')}?epoch={'0' * 48}")
    responses = {path: site.read(path, start=node.url) for path in paths}
    assert all(status == 200 for status, _ in responses.values()), responses
    responses |= {path_of(name): (404, b"") for name in DELETED}
    wait_until(lambda: not find_changes(site, responses, site.cluster[1]), PATIENCE, "the second node has everything")
    return responses


def differs(response, expected):
    return response[0] != expected[0] or (response[0] == 200 and response[1] != expected[1])


def find_changes(site, old, node):
    """Lists the old paths that a node serves, and for which it gives another response than before."""
    responses = {path: site.read(path, start=node.url, redirects=0) for path in old}
    return [(path, response) for path, response in responses.items()
            if response[0] != 307 and differs(response, old[path])]


class People:
    """Everybody who uses the cluster meanwhile: npm clients, a reader, somebody who lists documents, and webhooks."""

    def __init__(self, site, old):
        self.site, self.old = site, old
        self.faults = []
        self.events = []  # what the clients have reported
        self.notified_ms = {}  # for each document, when its latest webhook arrived
        self.counts = collections.Counter()
        self.stopping = threading.Event()
        self.clients = subprocess.Popen(
            ["node", os.path.join(os.path.dirname(__file__), "resharding_clients.mjs"), CLIENT, site.proxy.url,
             site.link("*", "write"), OLD_TEXT, *EDITED],
            env=environment(NODE_EXTRA_CA_CERTS=site.proxy.certificate), stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.receiver = self._make_receiver()
        self.hook = site.spawn("hook", site.proxy.url, "--all", "--state", f"{site.cluster.folder}/hook.json",
                               "--to", f"http://127.0.0.1:{self.receiver.server_port}/")
        self.pool = concurrent.futures.ThreadPoolExecutor(4)
        self.tasks = [self.pool.submit(task)
                      for task in (self._record, self._read, self._list, self.receiver.serve_forever)]

    def _make_receiver(self):
        notified_ms = self.notified_ms

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                webhook = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                if webhook["type"] == "document.changed":
                    notified_ms[webhook["data"]["document"]] = time.time() * 1000
                self.send_response(204)
                self.end_headers()

            def log_message(self, *_):
                pass

        return http.server.HTTPServer(("127.0.0.1", 0), Handler)

    def _record(self):
        for line in self.clients.stdout:
            event = json.loads(line)
            (self.faults if event["event"] == "fault" else self.events).append(event)

    def _read(self):
        """A response may say "not now", but never anything wrong. Nodes that the proxy avoids are asked, too."""
        while not self.stopping.wait(0.05):
            path, start = random.choice(list(self.old)), random.choice([self.site.proxy, *self.site.nodes()]).url
            response = self.site.get(path, start)
            if response[0] not in (0, 307, 502, 503, 504):
                self.counts["reads"] += 1
                if differs(response, self.old[path]):
                    self.faults.append(f"{start}{path}: {response[0]} {response[1][:200]}")

    def _list(self):
        while not self.stopping.wait(0.5):
            result = self.site.command("ls", self.site.proxy.url, "-o", "ndjson", check=False)
            if result.returncode == 0:
                self.counts["lists"] += 1
                self.faults += find_list_faults(result.stdout, EDITED + UNTOUCHED)

    def close(self):
        self.stopping.set()
        self.receiver.shutdown()
        for process in (self.clients, self.hook):
            process.kill()
            process.wait()
        self.pool.shutdown()

    def acked(self):
        return [event for event in self.events if event["event"] != "deleting"]

    def leave(self):
        """Every client must get its last ack."""
        self.clients.stdin.close()
        assert self.clients.wait(PATIENCE * slow()) == 0
        self.tasks[0].result()

    def _find_wrong_tokens(self, acked, names):
        wrong = collections.defaultdict(list)
        # People create documents meanwhile, so a slow check makes each later one slower still.
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            responses = dict(zip(names, pool.map(self.site.read, map(path_of, names))))
        deleting = {event["token"] for event in self.events if event["event"] == "deleting"}
        for name, (status, body) in responses.items():
            assert status in (200, 307, 404), f"{name}: {status} {body}"
            held = collections.Counter(re.findall(r"<\d+>", body.decode()))
            for event in acked[name]:
                allowed = (0,) if event["event"] == "deleted" else (0, 1) if event["token"] in deleting else (1,)
                if held[event["token"]] not in allowed:
                    wrong[name].append(f"{event['token']} was {event['event']}; found {held[event['token']]}")
        return wrong

    def check(self):
        """Each edit that has been acked so far must be in its document, and followed by a webhook."""
        acked = collections.defaultdict(list)
        for event in self.acked():
            acked[event["document"]].append(event)
        wrong = acked

        def all_right():
            nonlocal wrong
            wrong = self._find_wrong_tokens(acked, list(wrong))
            return not wrong

        def unnotified():
            assert self.hook.poll() is None, "weft hook has exited"
            return [name for name in [*UNTOUCHED, *acked] if self.notified_ms.get(name, 0) <=
                    max((event["beganMs"] for event in acked.get(name, ())), default=0)]

        wait_until(all_right, PATIENCE, lambda: f"all acked edits are there: {dict(wrong)}")
        wait_until(lambda: not unnotified(), PATIENCE, lambda: f"webhooks for {unnotified()}")
        listed = self.site.retry("ls", self.site.proxy.url, "-o", "ndjson")
        self.faults += find_list_faults(listed, EDITED + UNTOUCHED + (list(acked) if self.tasks[0].done() else []))
        for task in self.tasks:
            if task.done():
                task.result()
        if self.faults:
            raise Failed(f"{len(self.faults)} faults: {self.faults[:5]}")


def find_list_faults(ndjson, expected):
    listed = collections.Counter(json.loads(line)["document"] for line in ndjson.splitlines())
    return [f"weft ls has {name} {listed[name]} times" for name in {*expected, *listed}
            if listed[name] != (name not in DELETED)]


def interrupt(delay, duration, begin, end):
    """Causes a fault at any moment of a move, in real time."""
    time.sleep(delay)
    begin()
    time.sleep(duration)
    end()


def move_with_faults(site, people, rng, targets, *options):
    """Spreads the slots over the shards in `targets`. Meanwhile one node is cut off from all others, one is killed,
    one is stopped or frozen, an edge is killed, and so is the command."""
    site.operator = site.link()
    command = ("shard", "move", site.proxy.url, "--even", *options)
    isolated, killed, stopped = rng.sample(site.nodes(), 3)
    edge = site.edges[rng.choice(site.active)]
    number = site.cluster.nodes.index(isolated) + 1
    others = [each for each in range(1, len(site.cluster.nodes) + 1) if each != number]
    stop, resume = rng.choice([(stopped.stop, stopped.start), (stopped.pause, stopped.resume)])
    faults = [(rng.uniform(0, 1), rng.uniform(2, 7), lambda: site.network.cut([number], others), site.network.heal),
              (rng.uniform(0, 3), rng.uniform(0, 3), killed.kill, lambda: killed.start(wait=False)),
              (rng.uniform(0, 3), rng.uniform(1, 4), stop, resume if stop == stopped.pause else lambda: resume(False)),
              (rng.uniform(0, 3), rng.uniform(0, 1), edge.kill, lambda: edge.start(wait=False))]
    began = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(len(faults)) as pool:
        tasks = [pool.submit(interrupt, *fault) for fault in faults]
        while not all(task.done() for task in tasks):
            process = site.spawn(*command)
            time.sleep(random.uniform(0.5, 3))  # real time: the kill hits any step of the command
            process.kill()
            process.wait()
        for task in tasks:
            task.result()

    def is_done():
        site.retry(*command)
        maps = [[(row["name"], row["slots"]) for row in site.map_at(node) if row["slots"] or row["incoming"] or
                 row["draining"]] for node in site.nodes()]
        return all(each == maps[0] for each in maps) and sorted(name for name, _ in maps[0]) == targets

    wait_until(is_done, PATIENCE, lambda: f"the move is done: {[site.map_at(node) for node in site.nodes()]}")
    count = len(people.acked())
    wait_until(lambda: len(people.acked()) > count + 20, PATIENCE, "people keep writing")
    say(f"to {', '.join(targets)} in {time.monotonic() - began:.0f} s: {isolated.name} cut off, {killed.name} killed, "
        f"{stopped.name} got {stop.__name__}")


def check_everything(site, people):
    people.check()
    for node in site.nodes():
        changes = find_changes(site, people.old, node)
        assert not changes, f"{node.name}: {changes[:3]}"
    site.update_proxy()


def check_revocation(site):
    """A link that was made at the first shard is revoked at the last one, and must stop working at every node."""
    person = f"Berta-{secrets.token_hex(4)}"
    key = site.link("*", "write", "--name", person)

    def statuses():
        return {site.get("/v1/access/notes", node.url, key)[0] for node in site.nodes()}

    wait_until(lambda: statuses() == {200}, PATIENCE, "the link works everywhere")
    began = time.monotonic()
    command = site.spawn("access", "revoke", site.nodes()[-1].data, person)
    wait_until(lambda: statuses() <= {401, 403}, PATIENCE, lambda: f"the link is refused everywhere: {statuses()}")
    say(f"a revocation held at {len(site.nodes())} nodes after {time.monotonic() - began:.2f} s")
    command.wait()


def remove_shard(site, name):
    """A try can take effect although its answer is lost, and all later ones then fail. So the maps decide."""
    errors = []

    def is_listed(node):
        return any(row["name"] == name for row in json.loads(site.read("/v1/shards", start=node.url)[1])["shards"])

    def is_removed():
        result = site.command("shard", "rm", site.proxy.url, name, check=False)
        if result.returncode != 0:
            errors.append(result.stderr.decode().strip())
        return not any(map(is_listed, site.nodes()))

    assert all(map(is_listed, site.nodes())), f"shard {name} is gone before anybody has removed it"
    wait_until(is_removed, PATIENCE, lambda: f"shard {name} is removed: {errors[:3]}")
    if errors:
        say(f"removing shard {name}: {errors[0]}")


def grow_and_shrink(site, people, rng):
    for name in "bc":
        site.name_shard(name)
        site.start(name)
        site.active.append(name)
        wait_until(lambda: all(len(site.map_at(node)) == len(site.active) for node in site.nodes()), PATIENCE,
                   f"all nodes know shard {name}")
        move_with_faults(site, people, rng, site.active)
        check_everything(site, people)
    check_revocation(site)
    for name in rng.sample("bc", 2):
        move_with_faults(site, people, rng, [each for each in site.active if each != name], "--without", name)
        # As soon as the command has finished, the cluster must do without the shard.
        site.active.remove(name)
        for process in (*site.shards[name], site.edges[name]):
            process.kill()
        remove_shard(site, name)
        if rng.random() < 0.5:  # otherwise the shard returns with its directories in the next round
            for node in site.shards[name]:
                shutil.rmtree(node.data)
        check_everything(site, people)


def resharding():
    """while a cluster grows to three shards and shrinks to one amid failures, no acked edit is lost, doubled or undone,
    nothing old is ever missing, lists and webhooks are complete, and a revocation holds everywhere"""
    if SKIPPED or not os.path.exists(CLIENT):
        raise Skip(SKIPPED or "this build has no JavaScript client")
    seed = int(os.environ.get("WEFT_SEED") or 1)
    say(f"WEFT_SEED={seed}")
    rng = random.Random(seed)
    with Network(6) as network, Cluster(6) as cluster:
        site = Site(network, cluster)
        old = create_old_documents(site)
        with site.proxy, contextlib.closing(People(site, old)) as people:
            site.name_shard("a")
            for node in site.nodes():
                node.stop()
                node.start(wait=False).wait_ready(PATIENCE)
            for _ in range(int(os.environ.get("WEFT_ROUNDS", "1"))):
                grow_and_shrink(site, people, rng)
            people.leave()
            people.check()
            site.retry("verify", "--all", "--nodes", ",".join(node.url for node in site.nodes()))
            acked = people.acked()
            assert people.counts["reads"] and people.counts["lists"] and any(e["event"] == "deleted" for e in acked)
            say(f"{len(acked)} acked edits, {people.counts['reads']} reads, {people.counts['lists']} lists; "
                f"the slowest ack took {max(event['waitedMs'] for event in acked) / 1000:.1f} s")


try:
    enter_or_skip()
    SKIPPED = ""
except Skip as reason:
    SKIPPED = str(reason)

run(resharding)
