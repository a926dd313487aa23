#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The files of docs/deploy with real proxies in front of three nodes, and with the metrics of a real node."""
import json
import os
import re
import shutil
import socket
import ssl
import subprocess
import time

from support.cluster import Cluster, Failed, wait_until
from support.tap import Skip, run, say
from support.writer import Writer

FOLDER = os.path.join(os.environ["WEFT_SOURCE"], "docs/deploy")


def read(name):
    with open(os.path.join(FOLDER, name), encoding="utf-8") as file:
        return file.read()


def changed(text, *changes):
    """A configuration with what somebody has to change in it. Each change must apply."""
    for pattern, to in changes:
        text, count = re.subn(pattern, to, text)
        if count == 0:
            raise Failed(f"the file has no {pattern}")
    return text


def addresses(cluster, port):
    return [(rf"10\.0\.0\.1{number}:{port}", f"{node.address}:{port}") for number, node in enumerate(cluster, 1)]


class Proxy:
    """A proxy with a certificate, in front of a cluster."""

    def __init__(self, cluster, program, command, text):
        binary = shutil.which(program, path=os.environ["PATH"] + ":/usr/sbin")
        if binary is None:
            raise Skip(f"{program} is not installed")
        self.address = cluster[0].address.rsplit(".", 1)[0] + ".250"
        certificate, key = f"{cluster.folder}/docs.crt", f"{cluster.folder}/docs.key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1",
                        "-nodes", "-days", "2", "-subj", "/CN=docs.example.org", "-out", certificate, "-keyout", key],
                       check=True, capture_output=True)
        with open(f"{cluster.folder}/docs.pem", "wb") as both:
            for part in (certificate, key):
                with open(part, "rb") as file:
                    both.write(file.read())
        self.tls = ssl.create_default_context(cafile=certificate)
        self.tls.check_hostname = False
        config = f"{cluster.folder}/{program}.conf"
        with open(config, "w", encoding="utf-8") as file:
            file.write(text(self.address, cluster.folder))
        with open(f"{cluster.folder}/{program}.log", "wb") as log:
            self.process = subprocess.Popen([binary, *command, config], stdout=log, stderr=log)
        wait_until(self.listens, 10, lambda: f"{program} listens: {self.said(cluster, program)}")

    @staticmethod
    def said(cluster, program):
        with open(f"{cluster.folder}/{program}.log", encoding="utf-8") as log:
            return log.read()

    def listens(self):
        try:
            socket.create_connection((self.address, 8443), timeout=1).close()
            return True
        except OSError:
            return False

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.wait()


def use(proxy, cluster):
    """Somebody writes through the proxy while one node is restarted and another one is killed."""
    with Writer("d", [(proxy.address, 8443)], tls=proxy.tls) as writer:
        cluster[0].stop()
        cluster[0].start()
        cluster.wait_joined()
        time.sleep(2.5)  # until the proxy has noticed
        cluster[1].kill()
        cluster[1].start()
        cluster.wait_joined()
    writer.check(cluster.wait_equal("d"))
    say(f"{writer.written} edits; the longest took {writer.longest:.1f} s")


def start_behind(cluster):
    for node in cluster:
        node.options = ["--insecure", "--public-url", "https://docs.example.org", "--trust-proxy", "127.0.0.0/8"]
    cluster.start()


def haproxy():
    """nobody loses an edit behind HAProxy when nodes are restarted or die"""
    with Cluster(3) as cluster:
        start_behind(cluster)

        def text(address, folder):
            return changed(read("haproxy.cfg"), (r"  (user|group) .*\n", ""), ("maxconn 20000", "maxconn 100"),
                           ("bind :80", f"bind {address}:8080"), ("bind :443", f"bind {address}:8443"),
                           ("/etc/haproxy", folder), *addresses(cluster, 9338))

        with Proxy(cluster, "haproxy", ["-db", "-f"], text) as proxy:
            use(proxy, cluster)


def nginx():
    """nobody loses an edit behind nginx when nodes are restarted or die"""
    with Cluster(3) as cluster:
        start_behind(cluster)

        def text(address, folder):
            site = changed(read("nginx.conf"), ("listen 80;", f"listen {address}:8080;"),
                           ("listen 443 ssl", f"listen {address}:8443 ssl"), ("/etc/nginx", folder),
                           *addresses(cluster, 9338))
            paths = "".join(f"{name}_temp_path {folder}/{name}; "
                            for name in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
            return (f"daemon off; worker_processes 1; pid {folder}/nginx.pid; error_log stderr;\n"
                    f"events {{}}\nhttp {{ access_log off; {paths}\n{site}\n}}\n")

        with Proxy(cluster, "nginx", ["-c"], text) as proxy:
            use(proxy, cluster)


def metrics():
    """every metric in the alerts and the dashboard exists on a node, and every alert says what to do"""
    with Cluster(1) as cluster:
        page = cluster.start()[0].get("/metrics", port=9340).body.decode()
    served = set(re.findall(r"^# TYPE (\w+)", page, re.MULTILINE))
    alerts, dashboard = read("alerts.yml"), read("grafana.json")
    queries = re.findall(r"^    expr: (.*)$", alerts, re.MULTILINE)
    queries += [target["expr"] for panel in json.loads(dashboard)["panels"] for target in panel.get("targets", ())]
    named = set(re.findall(r"\b(?:weft|process)_\w+", " ".join(queries)))
    unknown = {name for name in named if re.sub("_(bucket|sum|count)$", "", name) not in served}
    if unknown or len(named) < 30:
        raise Failed(f"{len(named)} metrics, of which no node has {sorted(unknown)}")
    for alert in alerts.split("- alert: ")[1:]:
        if "summary: " not in alert or "runbook: " not in alert:
            raise Failed(f"nobody knows what to do about {alert.split()[0]}")


run(haproxy, nginx, metrics)
