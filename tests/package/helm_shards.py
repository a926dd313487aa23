#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Runs what the Helm chart renders for shards, without Kubernetes.

Each pod is a real node with the rendered variables and a network namespace of its own. Its disk is a folder with the
name of its claim. nginx plays the ingress and the services: it knows the rendered paths and selectors, and no map.
"""
import json
import os
import re
import secrets
import shutil
import subprocess

from support.cluster import BINARY, Cluster, wait_until, weft
from support.network import Network, enter_or_skip
from support.proxy import FOLDER, PORT, Proxy
from support.tap import run

ADDRESS = "10.77.1.1"  # the router's, where nginx runs
URL = f"https://docs.example.org:{PORT}"
NAMES = [f"notes-{number}" for number in range(24)]
PATIENCE = 60


def render(*settings):
    """Returns the chart's objects: for each kind, a dictionary from names to texts."""
    settings = ["replicas=2", f"publicUrl={URL}", *settings]
    text = subprocess.check_output(["helm", "template", "wiki", f"{FOLDER}/../helm", *(f"--set={s}" for s in settings)],
                                   text=True)
    objects = {}
    for part in text.split("---\n")[1:]:
        kind, name = re.search(r"^kind: (\w+)\nmetadata:\n  name: (.*)", part, re.MULTILINE).groups()
        objects.setdefault(kind, {})[name] = part.strip()
    return objects


def labels(text, field):
    return set(re.search(field + r": {(.*)}", text)[1].split(", "))


class Release:
    """The pods and jobs of one release of the chart."""

    def __init__(self, network, cluster):
        self.network, self.cluster, self.folder = network, cluster, cluster.folder
        self.pods = {}
        self.objects = self.ingress = None
        with open(os.open(f"{self.folder}/key", os.O_WRONLY | os.O_CREAT, 0o600), "w", encoding="ascii") as file:
            file.write(secrets.token_hex(32))
        self.with_hosts = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"',
                           f"{self.folder}/hosts"]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.ingress:
            self.ingress.stop()

    def _make_pod(self, name):
        pod = self.cluster.add(name, f"{self.folder}/data-{name}")
        self.network.place(pod, len(self.cluster.nodes))
        pod.command = lambda: [*pod.prefix, *self.with_hosts, BINARY, "serve"]
        self.pods[name] = pod

    def apply(self, *settings):
        """Does what `helm upgrade` leads to: new pods start together, and changed ones restart one at a time."""
        self.objects = render(*settings)
        wanted, hosts = {}, [f"{ADDRESS} docs.example.org {' '.join(self.objects['Service'])}\n"]
        for name, text in self.objects["StatefulSet"].items():
            for pod_name in (f"{name}-{number}" for number in range(int(re.search(r"replicas: (\d+)", text)[1]))):
                if pod_name not in self.pods:
                    self._make_pod(pod_name)
                pod = self.pods[pod_name]
                pod.labels = labels(text, " labels")
                hosts.append(f"{pod.address} {pod_name}.{re.search('serviceName: (.*)', text)[1]}\n")
                expanded = text.replace("$(WEFT_NODE)", pod_name)
                wanted[pod] = dict(re.findall(r'name: (WEFT_\w+), value: "(.*)"', expanded))
                wanted[pod].update(WEFT_NODE=pod_name, WEFT_DATA=pod.data, WEFT_CLUSTER_KEY_FILE=f"{self.folder}/key",
                                   WEFT_LISTEN="[::]:9338", WEFT_ADMIN="[::]:9340")
        with open(f"{self.folder}/hosts", "w", encoding="ascii") as file:
            file.writelines(hosts)
        self._start_ingress(wanted)
        for pod in self.cluster.running():
            if pod not in wanted:
                assert pod.stop() == 0
        for pod, variables in wanted.items():
            if pod.process is None:
                pod.env = variables
                pod.start(wait=False)
        for pod, variables in wanted.items():
            if pod.env != variables:
                assert pod.stop() == 0
                pod.env = variables
                pod.start(wait=False)
            pod.wait_ready(PATIENCE)

    def _start_ingress(self, pods):
        text = "daemon off; user root; pid nginx.pid; error_log stderr; events {} http { access_log off;\n"
        text += "proxy_buffering off; proxy_http_version 1.1; proxy_set_header Host $http_host;\n"
        text += "proxy_set_header X-Forwarded-For $remote_addr;\n"
        for name, service in self.objects["Service"].items():
            servers = "".join(f"server {pod.listen}; " for pod in pods if labels(service, "selector") <= pod.labels)
            text += f"upstream {name} {{ {servers or 'server 127.0.0.1:1;'} }}\n"
            text += f"server {{ listen 80; server_name {name}; location / {{ proxy_pass http://{name}; }} }}\n"
        text += f"server {{ listen {PORT} ssl; ssl_certificate docs.crt; ssl_certificate_key docs.key;\n"
        for path, service in re.findall(r"- path: (\S+).*?name: (\S+)", self.objects["Ingress"]["wiki"], re.DOTALL):
            text += f"location {path} {{ proxy_pass http://{service}; }}\n"
        if self.ingress:
            self.ingress.stop()
        self.ingress = Proxy(self.folder, ADDRESS, "nginx", ["-p", self.folder, "-c"], text + "}}\n")
        self.ingress.start()

    def command(self, *arguments, **options):
        """Runs weft as the manager, where the names of services and of the ingress resolve."""
        token = weft("link", self.pods["wiki-0"].data).stdout.decode().strip()
        env = {"WEFT_TOKEN": token, "SSL_CERT_FILE": self.ingress.certificate}
        return weft(*arguments, prefix=self.with_hosts, env=env, **options).stdout.decode()

    def run_jobs(self, kind):
        for text in self.objects[kind].values():
            arguments = re.search(r"args: (.*)", text)[1]
            for volume, claim in re.findall(r"name: (\w+)\n +persistentVolumeClaim: {claimName: (.*)}", text):
                os.makedirs(f"{self.folder}/{claim}", exist_ok=True)
                arguments = arguments.replace(f'"/{volume}', f'"{self.folder}/{claim}')
            self.command(*json.loads(arguments))

    def spread(self, count, *options):
        """Waits until the first pod knows `count` shards, and moves slots as the chart's notes say."""
        data = self.pods["wiki-0"].data
        wait_until(lambda: len(weft("shard", "ls", data, "-o", "ndjson").stdout.splitlines()) == count, PATIENCE,
                   f"{count} shards")
        weft("shard", "move", data, "--even", *options)

    def write(self):
        for name in NAMES:
            self.command("put", URL, name, "--replicas", "2", stdin=name.encode())

    def check(self):
        assert [self.command("cat", URL, name) for name in NAMES] == NAMES
        listed = [row.split()[0] for row in self.command("ls", URL, "--prefix", "notes").splitlines()]
        assert listed == sorted(NAMES), listed


def names_stay():
    """shard a keeps its objects and what Kubernetes cannot change in them, and each shard gets the same objects"""
    plain, sharded = render(), render("shards=3")
    for kind in ("PodDisruptionBudget", "PersistentVolumeClaim", "CronJob", "Service"):
        for name, text in plain[kind].items():
            assert sharded[kind][name].replace("/shard/a/", "") == text, name
            assert name.replace("wiki", "wiki-c") in sharded[kind], name
    added = set(sharded["StatefulSet"]["wiki"].splitlines()) ^ set(plain["StatefulSet"]["wiki"].splitlines())
    assert all("WEFT_SHARD" in line or "WEFT_JOIN" in line or line.startswith("      labels:") for line in added), added
    assert "tcp://wiki-b-0.wiki-b-nodes:9339" in sharded["StatefulSet"]["wiki"]  # or it could found a second cluster
    assert len(render("shards=64")["StatefulSet"]) == 64


def installed_with_shards():
    """three shards that start at once form one cluster, and the ingress reaches every document"""
    with Network(6) as network, Cluster(0) as cluster, Release(network, cluster) as release:
        release.apply("shards=3")
        release.spread(3)
        release.write()
        release.check()


def grown_restored_and_shrunk():
    """a plain release grows to three shards; one is lost and restored from its backup; then two are removed"""
    with Network(6) as network, Cluster(0) as cluster, Release(network, cluster) as release:
        release.apply()
        release.write()
        release.apply("shards=1")
        release.apply("shards=3")
        release.spread(3)
        release.check()

        release.run_jobs("CronJob")
        [backup] = os.listdir(f"{cluster.folder}/wiki-b-backups")
        release.apply("shards=3", f"restore={backup}", "restoreShards={b}")
        assert [pod.name for pod in cluster.running()] == ["wiki-0", "wiki-1", "wiki-c-0", "wiki-c-1"]
        for pod in ("wiki-b-0", "wiki-b-1"):
            shutil.rmtree(release.pods[pod].data)
        release.run_jobs("Job")
        release.apply("shards=3")
        release.check()

        for count, name in ((3, "c"), (2, "b")):
            release.spread(count, "--without", name)
            release.apply(f"shards={count - 1}")
            weft("shard", "rm", release.pods["wiki-0"].data, name)
            release.check()


enter_or_skip()
run(names_stay, installed_with_shards, grown_restored_and_shrunk)
