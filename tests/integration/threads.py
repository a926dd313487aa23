#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Work for ThreadSanitizer, which finds a data race only in code that runs. WEFT_THREADS names the sanitized program
for the nodes. The commands are not sanitized. `./dev test release threads` runs this, and reads the reports."""
import collections
import concurrent.futures
import http.client
import json
import os
import pathlib
import random
import signal
import ssl
import threading
import time

from support.cluster import Cluster, Failed, wait_until, weft
from support.tap import run, say, slow

SECONDS = 25
TEXT = {"Content-Type": "text/plain"}


def call(node, method, path, body=None, headers=None):
    """Returns the body of a successful response, and otherwise None. Uses TLS if the node does."""
    connection = http.client.HTTPConnection(node.address, 9338, timeout=30 * slow())
    if node.url.startswith("https:"):
        context = ssl.create_default_context(cafile=node.options[node.options.index("--tls-cert") + 1])
        context.check_hostname = False
        connection = http.client.HTTPSConnection(node.address, 9338, timeout=30 * slow(), context=context)
    try:
        connection.request(method, path, body, headers or {})
        response = connection.getresponse()
        return response.read() if response.status < 300 else None
    except (OSError, http.client.HTTPException):
        return None
    finally:
        connection.close()


def words(count):
    return " ".join(f"w{random.randrange(5000)}" + "\n" * (i % 12 == 0) for i in range(count))


def start(cluster):
    key = pathlib.Path(cluster.folder, "key")
    key.touch(0o600)
    key.write_text(os.urandom(32).hex(), encoding="ascii")
    for node in cluster:
        node.binary = os.environ["WEFT_THREADS"]
        node.env["LD_PRELOAD"] = os.environ["WEFT_PAUSES"]
        node.options = ["--insecure", "--cluster-key", str(key), "--audit", f"{node.data}.audit",
                        "--max-journal-bytes", "2MiB", "--max-documents-bytes", "16MiB"]
    cluster[2].url = f"https://{cluster[2].listen}"
    cluster[2].options += [*cluster.tls_options(), "--public-url", cluster[2].url]
    for node in cluster:
        node.start()


def jobs_for(cluster, acked):
    """Returns each job's pause in seconds and its function, whose result is true if it has succeeded."""
    first = cluster[0]

    def anywhere(*request):
        return call(random.choice(cluster.nodes), *request)

    def command(*arguments):
        return weft(*arguments, check=False).returncode == 0

    def append():
        line = os.urandom(6).hex() + "\n"
        if anywhere("PATCH", "/v1/docs/ledger", json.dumps({"append": line}), {"Content-Type": "application/json"}):
            acked.append(line)
        return line in acked

    def erase():
        return call(first, "PUT", "/v1/docs/secret", words(50), TEXT) and command("erase", first.url, "secret")

    def reload():
        cluster[2].signal(signal.SIGHUP)
        return True

    return {
        "append": (0.05, append),
        "erase": (6, erase),
        "reload": (5, reload),
        "large": (3, lambda: call(first, "PATCH", "/v1/docs/large", words(60000), TEXT)),
        "export": (1, lambda: anywhere("GET", "/v1/docs/large", None, {"Accept": "text/html"})),
        "search": (0.3, lambda: anywhere("GET", f"/v1/docs?search=w{random.randrange(5000)}")),
        "metrics": (0.3, lambda: first.get("/metrics", port=9340).status == 200),
        "backup": (2, lambda: command("backup", first.url, f"{cluster.folder}/backup.gz")),
        "compact": (3, lambda: command("compact", random.choice(cluster.nodes).data)),
        "typing": (0.1, lambda: command("bench", "serve", first.url, "--connections", 30, "--documents", 6,
                                        "--rate", 20, "--seconds", 6)),
    }


def a_busy_cluster():
    """three nodes edit, search, export, erase, compact and back up at once, with TLS, an audit log and a kill -9"""
    acked, successes, done = [], collections.Counter(), threading.Event()
    with Cluster(3) as cluster:
        start(cluster)
        for name, text in (("ledger", "\n"), ("large", words(120000))):
            if not call(cluster[0], "PUT", f"/v1/docs/{name}", text, TEXT):
                raise Failed(f"cannot write {name}")
        jobs = jobs_for(cluster, acked)

        def repeat(name, pause, job):
            while not done.is_set():
                successes[name] += bool(job())
                done.wait(pause)

        with concurrent.futures.ThreadPoolExecutor(len(jobs)) as pool:
            try:
                running = [pool.submit(repeat, name, *job) for name, job in jobs.items()]
                end = time.monotonic() + SECONDS
                time.sleep(random.uniform(6, 12))  # real time: the kill comes at any moment
                cluster[1].kill()
                cluster[1].start()
                wait_until(lambda: time.monotonic() > end and all(successes[name] >= 2 for name in jobs), 120,
                           lambda: f"each job succeeds twice: {successes}")
            finally:
                done.set()
        for each in running:
            each.result()
        say(f"successes: {dict(successes)}")

        weft("verify", "--all", "--nodes", ",".join(node.data for node in cluster), "--wait", f"{30 * slow():g}s")
        text = weft("cat", cluster[1].data, "ledger").stdout.decode()
        if wrong := [line for line in acked if text.count(line) != 1]:
            raise Failed(f"{len(wrong)} of {len(acked)} acked lines are not there exactly once")
        if any(codes := [node.stop() for node in cluster]):
            raise Failed(f"the nodes exited with {codes}; 66 means that the sanitizer has reported something")


run(a_busy_cluster)
