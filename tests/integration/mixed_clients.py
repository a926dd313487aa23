#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Several kinds of client work at once, while browsers leave more idle connections than the node allows."""
import concurrent.futures
import contextlib
import functools
import http.client
import pathlib
import re

from support import proxy
from support.client import Editor
from support.cluster import Cluster, weft
from support.tap import run, slow

ROUNDS, WRITERS, TYPISTS, EARLY_BROWSERS = 12, 12, 3, 40


class Site:
    """A node or its proxy, and the connections that browsers have left open there."""

    def __init__(self, address, port, tls=None, env=None):
        self.address, self.port, self.tls, self.env = address, port, tls, env
        self.idle = []

    def connect(self, source="127.0.0.1"):
        options = {"timeout": 60 * slow(), "source_address": (source, 0)}
        if self.tls:
            return http.client.HTTPSConnection(self.address, self.port, context=self.tls, **options)
        return http.client.HTTPConnection(self.address, self.port, **options)

    def browse(self, count):
        """Each of these newcomers has its own address, and six connections."""
        for _ in range(6 * count):
            self.idle.append(self.connect(f"127.0.1.{1 + len(self.idle) // 6}"))
            request(self.idle[-1], "GET", "/v1/cluster/members").read()

    def sync(self, folder, text):
        folder.mkdir(exist_ok=True)
        for name in "abcd":
            (folder / f"{name}.txt").write_text(name + text)
        weft("sync", f"http{'s' * bool(self.tls)}://{self.address}:{self.port}", folder, "--prefix", "synced/",
             env=self.env)


def request(connection, method, path, body=None):
    """Never retries, even if the connection was closed between two requests."""
    connection.request(method, path, body)
    response = connection.getresponse()
    assert response.status in (200, 201), (method, path, response.status, response.read())
    return response


def put(connection, name, text):
    for count in range(1, 4):
        request(connection, "PUT", f"/v1/docs/{name}", text * count).read()


def type_text(editor, text):
    editor.note(text)
    editor.wait_acked(seconds=60)


def check(options=(), prefix=(), stream_count=24, is_proxied=False):
    with Cluster(1, ["--search", "off", "--insecure", *options]) as cluster, contextlib.ExitStack() as stack:
        node = cluster[0]
        node.prefix, node.options = prefix, node.options + ["--trust-proxy", "127.0.0.1"] * is_proxied
        site = direct = Site(node.start().address, 9338)
        if is_proxied:
            front = proxy.haproxy(cluster.folder, node.address, "haproxy.cfg", [node.listen] * 3, connections=400)
            stack.enter_context(front).wait_last_resort()
            site = Site(front.address, proxy.PORT, front.tls, {"SSL_CERT_FILE": front.certificate})
        streams = [request(site.connect(), "GET", "/v1/docs/news/changes") for _ in range(stream_count)]
        direct.browse(EARLY_BROWSERS)  # HAProxy keeps only a few idle connections to the node

        editors = [Editor("notes", tls=site.tls).connect(site.address, site.port, 60) for _ in range(TYPISTS)]
        jobs = [*(functools.partial(put, site.connect(), f"report-{number}") for number in range(WRITERS)),
                *(functools.partial(type_text, editor) for editor in editors),
                functools.partial(site.sync, pathlib.Path(cluster.folder, "synced"))]
        with concurrent.futures.ThreadPoolExecutor(len(jobs)) as pool:
            for number in range(ROUNDS):
                running = [pool.submit(job, f"<{number}>") for job in jobs]
                direct.browse(2)
                site.browse(1)
                for each in running:
                    each.result()

        weft("put", node.data, "news", stdin=b"Good morning")
        lost = sum(not any(b"Good morning" in line for line in stream) for stream in streams)
        assert lost == 0, f"{lost} streams were closed"
        dropped = int(re.search(rb"^weft_http_dropped_total (\d+)", node.get("/metrics", port=9340).body, re.M)[1])
        assert dropped > 0, "the browsers have not reached the limit"


def few_descriptors():
    """nobody who works fails when idle browsers take a node's last descriptors"""
    check(prefix=["prlimit", "--nofile=256"])


def few_descriptors_behind_haproxy():
    """nobody who works through HAProxy fails then"""
    check(prefix=["prlimit", "--nofile=256"], is_proxied=True)


def max_requests():
    """nobody who works fails at max_requests, even if the backend's streams take over half of that"""
    check(["--max-requests", "200"], stream_count=110)


def max_requests_behind_haproxy():
    """nobody who works through HAProxy fails at max_requests"""
    check(["--max-requests", "200"], stream_count=110, is_proxied=True)


run(few_descriptors, few_descriptors_behind_haproxy, max_requests, max_requests_behind_haproxy)
