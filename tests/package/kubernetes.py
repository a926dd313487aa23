#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Follows the deployment guide on real Kubernetes, with the packaged image, while somebody reads and writes.

The commands come from docs/deploy/README.md. Each scenario continues with the cluster that the previous one has left.
"""
import contextlib
import glob
import gzip
import http.client
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse

from support import tap

PACKAGES, SOURCE = os.environ["WEFT_PACKAGES"], os.environ["WEFT_SOURCE"]
PROGRAMS = ("etcd kube-apiserver kube-controller-manager kube-scheduler kubelet kube-proxy kubectl helm coredns "
            "traefik containerd runc docker-registry skopeo conntrack iptables /usr/lib/cni/bridge").split()
NAMESPACES = ["unshare", "--net", "--mount", "--pid", "--uts", "--ipc", "--fork", "--kill-child", "--mount-proc"]
NAMES = [f"notes-{number}" for number in range(40)]
PATIENCE = 300


def shell(command):
    """Returns what a command prints; it must succeed."""
    tap.say(f"{time.strftime('%T')} $ {command}")
    done = subprocess.run(["bash", "-eo", "pipefail", "-c", command], capture_output=True, text=True, check=False,
                          timeout=2 * PATIENCE)
    if done.returncode != 0:
        subprocess.run("kubectl get pods,pvc,jobs >&2", shell=True, check=False)
        raise AssertionError(f"{command}: {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


class Guide:
    """The commands in the guide's section about Kubernetes: its blocks, and those within sentences."""

    def __init__(self):
        with open(f"{SOURCE}/docs/deploy/README.md", encoding="utf-8") as file:
            text = re.search(r"^## Kubernetes$(.*?)^## ", file.read(), re.MULTILINE | re.DOTALL)[1]
        text = text.replace("weft-Mon.gz", time.strftime("weft-%a.gz", time.gmtime()))
        blocks = re.findall(r"(?:^    \$ .*\n)+", text, re.MULTILINE)
        self.blocks = [re.findall(r"\$ (.*)", block) for block in blocks]
        self.blocks += [[" ".join(command.split())] for command in re.findall(r"`((?:kubectl|helm)\s[^`]*)`", text)]
        self.unused = list(self.blocks)

    def find(self, words):
        """Returns the only block that has these words."""
        [block] = [block for block in self.blocks if words in "\n".join(block)]
        self.unused = [other for other in self.unused if other is not block]
        return block

    def follow(self, words):
        return [shell(command) for command in self.find(words)]


class User:
    """Uses the documents through the ingress. It follows redirects, and never retries."""

    def __init__(self):
        self.token = None
        self.acked = {name: [] for name in NAMES}
        self.count = 0
        self.failures = []
        self.stopping = threading.Event()
        self.thread = None

    def request(self, method, name, body=None):
        path = f"/v1/docs/{name}"
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        for _ in range(10):
            connection = http.client.HTTPSConnection("docs.example.org", timeout=30)
            try:
                connection.request(method, path, body, headers)
                response = connection.getresponse()
                status, text = response.status, response.read().decode()
            except (OSError, http.client.HTTPException) as error:
                return 0, repr(error)
            finally:
                connection.close()
            if status != 307:
                break
            path = urllib.parse.urlsplit(response.headers["Location"]).path
        return status, text

    def edit_and_read(self):
        self.count += 1
        name, word = NAMES[self.count % len(NAMES)], f"w{self.count}"
        written = self.request("PATCH", name, json.dumps({"append": f" {word} "}))
        if written[0] in (200, 201):
            self.acked[name].append(word)
        read = self.request("GET", NAMES[(self.count + 1) % len(NAMES)]) if self.count > len(NAMES) else written
        self.failures += [(time.strftime("%T"), name, *each) for each in (written, read) if each[0] not in (200, 201)]

    def work(self):
        while not self.stopping.wait(0.1):
            self.edit_and_read()

    def __enter__(self):
        self.failures = []
        self.stopping.clear()
        self.thread = threading.Thread(target=self.work)
        self.thread.start()

    def __exit__(self, error, *_):
        self.stopping.set()
        self.thread.join()
        tap.say(f"{self.count} edits so far, each with a read; {len(self.failures)} requests have just failed")
        if not error:
            self.check()
            assert not self.failures, (self.failures[:20], shell("tail log/traefik; kubectl get events | tail -n 60"))

    def lacking(self):
        texts = {name: self.request("GET", name)[1] for name in NAMES}
        return {name: text for name, text in texts.items()
                if any(text.split().count(word) != 1 for word in self.acked[name])}

    def check(self):
        """Every edit that was acked is in its document once."""
        wait_until(lambda: not self.lacking(), self.lacking)


def wait_until(condition, describe):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < deadline, describe()
        time.sleep(0.5)


def field(objects, path):
    return shell(f"kubectl get {objects} -o jsonpath='{{.items[*]{path}}}'").split()


def await_nodes(*sets):
    for name in sets:
        shell(f"kubectl rollout status statefulset/{name}")


def back_up(name):
    shell(f"kubectl create job {name}-now --from=cronjob/{name}-backup")
    shell(f"kubectl wait --for=condition=complete --timeout={PATIENCE}s job/{name}-now")


def installed():
    """the image is pushed, the chart is installed, and the ingress leads to the documents"""
    shell("kubectl create secret tls docs-tls --cert=tls.crt --key=tls.key")
    guide.follow("helm install")
    # The whole test uses the token of the nightly backup, so it notices if that expires like a sign-in link.
    user.token = shell("kubectl get secret weft-backup -o jsonpath='{.data.token}' | base64 -d").strip().split("#k=")[1]
    wait_until(lambda: '"status":404' in user.request("GET", "nothing")[1],
               lambda: user.request("GET", "nothing"))
    with user:
        wait_until(lambda: user.count > len(NAMES), lambda: user.failures)
    guide.follow(">weft.gz")
    with gzip.open("weft.gz") as file:
        assert file.read()


def restored():
    """after all disks are lost, the nightly backup brings the documents back"""
    back_up("weft")
    disks = set(field("pvc -l app=weft", ".spec.volumeName"))
    guide.follow("kubectl delete pvc")
    await_nodes("weft")
    assert not disks & set(field("pvc -l app=weft", ".spec.volumeName"))
    user.check()


def disks_grow():
    """the disks grow while the nodes keep running"""
    pods = field("pods -l app=weft", ".metadata.uid")
    with user:
        guide.follow("kubectl patch pvc")
        await_nodes("weft")
    assert field("pvc -l app=weft", ".spec.resources.requests.storage") == ["20Gi"] * 3
    assert field("statefulsets", ".spec.volumeClaimTemplates[0].spec.resources.requests.storage") == ["20Gi"]
    assert field("pods -l app=weft", ".metadata.uid") == pods


def three_shards():
    """going from one shard to three loses no edit and fails no request"""
    with user:
        guide.follow("shards=3")
    rows = shell("kubectl exec weft-0 -- weft shard ls /data -o ndjson").splitlines()
    assert [bool(json.loads(row)["slots"]) for row in rows] == [True] * 3, rows


def rolling_update():
    """neither does a rolling update of all shards"""
    pods = set(field("pods -l cluster=weft", ".metadata.uid"))
    with user:
        shell("helm upgrade weft src/packages/helm --reuse-values --set env.WEFT_MAX_CLIENTS=5000")
        await_nodes("weft", "weft-b", "weft-c")
    assert not pods & set(field("pods -l cluster=weft", ".metadata.uid"))


def one_shard_restored():
    """one shard is restored while the others keep running"""
    back_up("weft-b")
    pods = field("pods -l app=weft", ".metadata.uid")
    for command in guide.find("kubectl delete pvc"):
        shell(command + " --set 'restoreShards={b}'" if command.startswith("helm")
              else re.sub(r"\bweft\b", "weft-b", command))
    await_nodes("weft-b")
    assert field("pods -l app=weft", ".metadata.uid") == pods
    user.check()


def a_new_version():
    """one node after the other starts again with another image"""
    shell("skopeo copy docker://registry.example.org/weft:latest docker://registry.example.org/weft:NEW")
    pods = set(field("pods -l cluster=weft", ".metadata.uid"))
    guide.follow("weft:NEW")
    assert not pods & set(field("pods -l cluster=weft", ".metadata.uid"))
    user.check()


def shrunk():
    """a shard is removed, and then a node"""
    with user:
        guide.follow("--without c")
        shell("helm upgrade weft src/packages/helm --reuse-values --set replicas=2 --wait")
        guide.follow("cluster forget")
    rows = map(json.loads, shell("kubectl exec weft-0 -- weft cluster members /data -o ndjson").splitlines())
    assert {row["name"] for row in rows if row["state"] != "forgotten"} == {"weft-0", "weft-1"}


def without_helm():
    """the plain file starts a cluster too, and no command of the guide is left untried"""
    shell("kubectl create namespace plain && kubectl config set-context --current --namespace=plain")
    shell(guide.find("helm install")[1])
    guide.follow("kubectl apply")
    await_nodes("weft")
    assert not guide.unused, guide.unused


def control_groups():
    """Returns those of containerd, the innermost first. They belong to no namespace, so they outlive the test."""
    roots = glob.glob("/sys/fs/cgroup/k8s.io") + glob.glob("/sys/fs/cgroup/*/k8s.io")
    return [path for root in roots for path, _, _ in os.walk(root, topdown=False)]


def run_in_a_cluster():
    architecture = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
    missing = [program for program in PROGRAMS if not shutil.which(program)]
    reason = (f"needs {', '.join(missing)}" if missing
              else "needs root, to make namespaces" if subprocess.call([*NAMESPACES, "true"]) != 0
              else "containers of another Kubernetes run here" if control_groups() else None)
    if reason:
        print(f"1..0 # SKIP {reason}")
        return 0
    [image] = glob.glob(f"{PACKAGES}/weft-*-{architecture}-oci.tar")
    with tempfile.TemporaryDirectory(prefix="weft-k8s-") as folder:
        os.symlink(image, f"{folder}/weft-VERSION-amd64-oci.tar")
        os.symlink(f"{SOURCE}/src", f"{folder}/src")
        os.symlink(f"{SOURCE}/src/packages/kubernetes.yaml", f"{folder}/kubernetes.yaml")
        script = os.path.abspath(__file__)
        signal.signal(signal.SIGTERM, signal.default_int_handler)
        try:
            return subprocess.call([*NAMESPACES, script.replace(".py", "_node.sh"), folder, sys.executable, script])
        finally:
            wait_until(remove_control_groups, control_groups)


def remove_control_groups():
    """Returns whether they are gone. That takes until their processes have ended."""
    for path in control_groups():
        with contextlib.suppress(OSError):
            os.rmdir(path)
    return not control_groups()


if os.getppid() != 1 or not os.path.exists("kubeconfig"):
    sys.exit(run_in_a_cluster())
guide, user = Guide(), User()
tap.run(installed, restored, disks_grow, three_shards, rolling_update, one_shard_restored,
        a_new_version, shrunk, without_helm)
