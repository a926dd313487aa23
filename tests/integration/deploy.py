#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The files of src/packages with real proxies in front of three nodes, and with the metrics of a real node."""
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import re
import subprocess
import time
from socket import create_server

from support import msgpack, proxy as proxies
from support.client import HELLO, NODE_HELLO
from support.cluster import BINARY, Cluster, Failed, environment, wait_until, weft
from support.proxy import read
from support.tap import run, sanitized, say
from support.websocket import Closed, WebSocket
from support.writer import Writer


def use(proxy, cluster):
    """Somebody writes through the proxy while one node is restarted and another one is killed."""
    with Writer("d", [(proxy.address, proxies.PORT)], tls=proxy.tls) as writer:
        cluster[0].stop()
        cluster[0].start()
        cluster.wait_joined()
        time.sleep(2.5)  # real time: the proxies check a node, or try it again, after fixed intervals
        cluster[1].kill()
        cluster[1].start()
        cluster.wait_joined()
    writer.check(cluster.wait_equal("d"))
    say(f"{writer.written} edits; the longest took {writer.longest:.1f} s")


def check_spread(proxy, cluster):
    """The WebSockets of one address reach all nodes, although its pages come from one."""
    def clients():
        return [int(re.search(rb"\nweft_clients (\d+)", node.get("/metrics", port=9340).body)[1]) for node in cluster]

    with contextlib.ExitStack() as sockets:
        for _ in range(30):
            socket = WebSocket(proxy.address, proxies.PORT, 60, tls=proxy.tls)
            sockets.callback(socket.close)
            socket.send(msgpack.encode([HELLO, 0, "test", 0, None, 1]))
        wait_until(lambda: min(clients()) >= 5, 20, lambda: f"each node has its share of 30 clients: {clients()}")


def behind(make_proxy, name):
    options = ["--insecure", "--public-url", "https://docs.example.org", "--trust-proxy", "127.0.0.0/8"]
    with Cluster(3, options) as cluster:
        address = cluster.start()[0].address.rsplit(".", 1)[0] + ".250"
        with make_proxy(cluster.folder, address, name, [node.listen for node in cluster]) as proxy:
            check_spread(proxy, cluster)
            use(proxy, cluster)


def haproxy():
    """behind HAProxy, one address uses all nodes, and nobody loses an edit when nodes are restarted or die"""
    behind(proxies.haproxy, "haproxy.cfg")


def nginx():
    """behind nginx, one address uses all nodes, and nobody loses an edit when nodes are restarted or die"""
    behind(proxies.nginx, "nginx.conf")


def hang_up_in_handshake(proxy):
    """Takes the place of a proxy that stops after a client's first message."""
    with create_server((proxy.address, proxies.PORT)) as server:
        server.settimeout(20)
        with server.accept()[0] as connection:
            connection.recv(4096)


def restarted_proxy():
    """a command that follows changes goes on after the proxy has stopped in the middle of a TLS handshake"""
    with Cluster(1, ["--insecure", "--public-url", "https://docs.example.org"]).start() as cluster:
        node, output = cluster[0], pathlib.Path(cluster.folder, "watch.log")
        proxy = proxies.haproxy(cluster.folder, node.address.rsplit(".", 1)[0] + ".250", "haproxy.cfg",
                                [node.listen] * 3)

        def wait_for(text):
            wait_until(lambda: text in output.read_text() or watch.poll(), 20, output.read_text)
            assert watch.poll() is None, output.read_text()

        with contextlib.ExitStack() as stack, output.open("wb") as log:
            with proxy:
                weft("put", node.url, "d", stdin=b"-")
                watch = stack.enter_context(subprocess.Popen([BINARY, "watch", proxy.url, "d"], stdout=log, stderr=log,
                                                             env=environment(SSL_CERT_FILE=proxy.certificate)))
                stack.callback(watch.kill)
                wait_for("watching")
            hang_up_in_handshake(proxy)
            weft("put", node.url, "d", stdin=b"news")
            with proxy:
                wait_for("news")


def status_behind(proxy, path):
    connection = http.client.HTTPSConnection(proxy.address, proxies.PORT, context=proxy.tls, timeout=60)
    with contextlib.closing(connection):
        connection.request("GET", path, headers={"Host": "docs.example.org"})
        return connection.getresponse().status


def behind_each_nginx(check):
    """Calls check(proxy, cluster) for both files, with one worker and with four."""
    options = ["--insecure", "--public-url", "https://docs.example.org", "--trust-proxy", "127.0.0.0/8"]
    with Cluster(3, options) as cluster:
        address = cluster.start()[0].address.rsplit(".", 1)[0] + ".250"
        for (name, shards), workers in itertools.product([("nginx.conf", 1), ("nginx-shards.conf", 3)], [1, 4]):
            servers = [node.listen for node in cluster] * shards
            with proxies.nginx(cluster.folder, address, name, servers, workers) as proxy:
                check(proxy, cluster)


def nginx_missing_image():
    """behind nginx, a request that all nodes answer with 503 fails alone, whatever its document is called"""
    def check(proxy, cluster):
        image, page = "files/" + "a" * 64, cluster[0].get("/").status  # a build may have no pages
        for path in map(cluster[0].document, ["report", "../../report"]):
            headers = {"Content-Type": "text/markdown", "Prefer": "wait=replicated:3"}
            cluster[0].request("PUT", f"{path}?rich=1", f"![]({image})", headers)
            for _ in range(8):
                statuses = [status_behind(proxy, each) for each in (f"{path}/{image}", path, "/")]
                assert statuses in ([502, 200, page], [503, 200, page]), (path, statuses)

    behind_each_nginx(check)


def nginx_hung_node():
    """behind nginx, a hung node gets only its share of the requests, although it has the fewest connections"""
    def check(proxy, cluster):
        with concurrent.futures.ThreadPoolExecutor(36) as pool, contextlib.ExitStack() as stack:
            cluster[2].kill()
            for _ in range(90):
                socket = WebSocket(proxy.address, proxies.PORT, 60, tls=proxy.tls)
                stack.callback(socket.close)
                socket.send(msgpack.encode([HELLO, 0, "test", 0, None, 1]))
            cluster[2].start()
            time.sleep(3)  # real time: nginx tries a failed node again after fail_timeout
            for _ in range(36):
                status_behind(proxy, "/readyz")
            cluster[2].pause()
            stack.callback(cluster[2].resume)
            requests = [pool.submit(status_behind, proxy, "/v1/docs") for _ in range(36)]
            wait_until(lambda: sum(each.done() and each.result() == 200 for each in requests) >= 18, 20,
                       "at least half of the requests are served")

    behind_each_nginx(check)


def key_exchange():
    """no proxy lets a client choose a finite field for TLS, with which it could stall everybody else"""
    with Cluster(1) as cluster:
        address = cluster[0].address.rsplit(".", 1)[0] + ".250"
        pathlib.Path(cluster.folder, "slots.map").touch()
        for make_proxy, name, nodes in [(proxies.haproxy, "haproxy.cfg", 3), (proxies.haproxy, "haproxy-shards.cfg", 9),
                                        (proxies.nginx, "nginx.conf", 3), (proxies.nginx, "nginx-shards.conf", 9)]:
            with make_proxy(cluster.folder, address, name, [cluster[0].listen] * nodes):
                for group in "X25519", "P-256", "P-384", "ffdhe2048", "ffdhe8192":
                    result = subprocess.run(["openssl", "s_client", "-connect", f"{address}:{proxies.PORT}", "-tls1_3",
                                             "-groups", group], input=b"", capture_output=True, check=False)
                    if (result.returncode == 0) == group.startswith("ffdhe"):
                        raise Failed(f"{name}, {group}: exit {result.returncode}: {result.stderr}")


def reused_connections():
    """a WebSocket opens at the first try behind a proxy that reuses its connections to the nodes"""
    with Cluster(1, ["--insecure", "--public-url", "https://docs.example.org"]) as cluster:
        node = cluster.start()[0]
        proxy = proxies.nginx(cluster.folder, node.address.rsplit(".", 1)[0] + ".250", "nginx.conf", [node.listen] * 3)
        config = pathlib.Path(proxy.command[-1])
        text = proxies.changed(config.read_text("utf-8"), (r"(upstream \w+ \{[^}]*)", r"\1keepalive 8;"))
        config.write_text(text, "utf-8")
        upgrade = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
                   "Sec-WebSocket-Protocol": "weft.v1", "Sec-WebSocket-Key": "A" * 22 + "=="}
        with proxy:
            connection = http.client.HTTPSConnection(proxy.address, proxies.PORT, context=proxy.tls, timeout=60)
            for path, headers, status in (("/v1/docs", {}, 200), ("/", upgrade, 101)):
                connection.request("GET", path, headers={"Host": "docs.example.org", **headers})
                response = connection.getresponse()
                assert response.status == status, response.read()
                response.read()
            connection.close()


def sockets_on_used_connections():
    """a connection that has carried a request becomes a WebSocket, because Apache and Varnish do not retry"""
    with Cluster(1).start() as (node,):
        def greet(*headers):
            with contextlib.closing(http.client.HTTPConnection(node.address, 9338, timeout=60)) as used:
                used.request("GET", "/v1/docs")
                used.getresponse().read()
                try:
                    socket = WebSocket(node.address, 9338, 60, connection=used.sock, headers=headers)
                except Closed as refusal:
                    return refusal.reason
                socket.send(msgpack.encode([HELLO, 0, "test", 0, None, 1]))
                return msgpack.decode(socket.receive(60))[0]

        assert greet() == NODE_HELLO
        assert greet("Origin: https://elsewhere.example") == "HTTP/1.1 403 Forbidden"


def nginx_with_shards():
    """behind nginx, commands reach the documents of three shards"""
    with Cluster(3) as cluster:
        address = cluster[0].address.rsplit(".", 1)[0] + ".250"
        servers = [node.listen for node in cluster for _ in range(3)]
        with proxies.nginx(cluster.folder, address, "nginx-shards.conf", servers) as proxy:
            for node, shard in zip(cluster, "abc"):
                node.options = ["--insecure", "--public-url", proxy.url, "--trust-proxy", "127.0.0.0/8",
                                "--shard", shard]
                node.start()
            wait_until(lambda: len(json.loads(cluster[0].get("/v1/shards").body)["shards"]) == 3, 60, "three shards")
            weft("shard", "move", cluster[0].url, "--even")
            check_spread(proxy, cluster)
            env = {"SSL_CERT_FILE": proxy.certificate}
            names = [f"notes/{number}" for number in range(10)]
            for name in names:
                weft("put", proxy.url, name, stdin=name.encode(), env=env)
                assert weft("cat", proxy.url, name, env=env).stdout.decode() == name
            rows = weft("ls", proxy.url, "--prefix", "notes/", env=env).stdout.decode().splitlines()
            assert [row.split()[0] for row in rows] == names, rows


def metrics():
    """every metric in the alerts and the dashboard exists on a node, and every alert says what to do"""
    with Cluster(1) as cluster:
        page = cluster.start()[0].get("/metrics", port=9340).body.decode()
    served = set(re.findall(r"^# TYPE (\w+)", page, re.MULTILINE))
    alerts, dashboard = read("../monitoring/alerts.yml"), read("../monitoring/grafana.json")
    queries = re.findall(r"^    expr: (.*)$", alerts, re.MULTILINE)
    queries += [target["expr"] for panel in json.loads(dashboard)["panels"] for target in panel.get("targets", ())]
    named = set(re.findall(r"\b(?:weft|process)_\w+", " ".join(queries)))
    unknown = {name for name in named if re.sub("_(bucket|sum|count)$", "", name) not in served}
    if unknown or len(named) < 30:
        raise Failed(f"{len(named)} metrics, of which no node has {sorted(unknown)}")
    for alert in alerts.split("- alert: ")[1:]:
        if "summary: " not in alert or "runbook: " not in alert:
            raise Failed(f"nobody knows what to do about {alert.split()[0]}")


def advice():
    """the checks in the guide and the commands that the alerts advise work on nodes with the guide's settings"""
    guide = pathlib.Path(os.environ["WEFT_SOURCE"], "docs/deploy/README.md").read_text(encoding="utf-8")
    checks = re.findall(r"^    \$ (.*)", guide.split("### Check the nodes")[1].split("\n## ")[0], re.MULTILINE)
    steps = re.findall(r"`([^`]*)`", " ".join(read("../monitoring/alerts.yml").split()))
    with Cluster(3) as cluster:
        first, key, backup = cluster[0], pathlib.Path(cluster.folder, "key"), f"{cluster.folder}/backup.gz"
        key.write_text("0123456789abcdef" * 4)
        key.chmod(0o600)
        for node in cluster:
            node.joins, node.shard = [each.gossip for each in cluster], "a"
            node.options = ["--cluster-key", key, "--public-url", "https://docs.example.org",
                            "--trust-proxy", "10.0.0.2"]
            node.start(wait=False)
        for node in cluster:
            node.wait_ready()
        words = {"FILE DIR": f"{backup} {cluster.folder}/restored", "/var/lib/weft": first.data, "DIR": first.data,
                 "URL,URL": f"{first.url},{cluster[1].url}", "URL": first.url, "HOST": first.address,
                 "BACKUP": backup, "DOC": "hello", "NODE": "node-3", "DATE": "2999-01-01",
                 **{f"10.0.0.{11 + index}": node.address for index, node in enumerate(cluster)}}

        def shell(command):
            command = re.sub("|".join(map(re.escape, words)), lambda found: words[found[0]], command)
            path = f"{os.path.dirname(BINARY)}:{os.environ['PATH']}"
            result = subprocess.run(["bash", "-o", "pipefail", "-c", command], input="", capture_output=True, text=True,
                                    env=environment(PATH=path, no_proxy="*"), check=False)
            if result.returncode != 0:
                raise Failed(f"{command}: exit {result.returncode}: {result.stderr}")
            return result.stdout + result.stderr

        wait_until(lambda: shell(checks[0]).count("\tup\t") == 2, 20, "two members are up")
        output = "".join(map(shell, checks))
        for wanted in ("equal on 3 nodes", '"failing":[],"degraded":[]', "https://docs.example.org/"):
            if wanted not in output:
                raise Failed(f"{wanted} is not in {output}")
        weft("renew", first.data, "hello")  # leaves a recovery copy
        weft("backup", first.data, backup)
        cluster[2].kill()
        for step in dict.fromkeys(steps):
            if re.search("DIR|HOST|URL", step):
                shell(step)


def limits():
    """the proxies and the systemd unit allow as many connections as the sizing table needs"""
    def setting(name, key):
        return int(re.search(rf"^ *{key}[ =](\d+)", read(name), re.MULTILINE)[1])

    guide = read("../../../docs/deploy/README.md").replace(",", "")
    people, at_node = map(int, re.findall(r"^\| (\d+) \| \d+ \| computed \| (\d+)", guide, re.MULTILINE)[-1])
    for kind in ("", "-shards"):  # each person has a WebSocket, and a connection for the page
        assert setting(f"haproxy{kind}.cfg", "maxconn") >= 2 * people
        assert setting(f"nginx{kind}.conf", "worker_connections") >= 3 * people
        assert setting(f"nginx{kind}.conf", "worker_rlimit_nofile") >= 3 * people
    assert setting("../debian/weft.service", "LimitNOFILE") >= 2 * 3 * at_node


# Their nodes only answer ordinary requests.
ABOUT_THE_PROXIES = [key_exchange, nginx_missing_image, nginx_hung_node, restarted_proxy]
run(limits, advice, haproxy, nginx, reused_connections, sockets_on_used_connections, nginx_with_shards, metrics,
    *([] if sanitized() else ABOUT_THE_PROXIES))
