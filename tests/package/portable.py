#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The tarball on a system that has only busybox, and the image as compose.yaml uses it. Needs root."""
import atexit
import glob
import json
import os
import re
import shutil
import stat
import subprocess
import tempfile
import time

from support import tap

PACKAGES, SOURCE = os.environ["WEFT_PACKAGES"], os.environ["WEFT_SOURCE"]
IMAGE_BYTES_MAX = 30 << 20
SCRATCH = tempfile.mkdtemp(prefix="weft-portable-")
URL = "http://127.0.0.1:9338"
# A network of their own, which has only the loopback.
network = subprocess.Popen(["unshare", "--net", "sleep", "infinity"])
running = [network]


def finish():
    """Ends what was started, the nodes first."""
    for process in reversed(running):
        process.terminate()
        process.wait()
    shutil.rmtree(SCRATCH)


atexit.register(finish)


def words_for(root, command, user="0:0", environment=None):
    """The words that run a command in a root folder, in that network."""
    settings = [f"{name}={value}" for name, value in (environment or {}).items()]
    return ["nsenter", f"--target={network.pid}", "--net", "env", "-i", "PATH=/bin:/usr/bin", *settings,
            "/usr/sbin/chroot", f"--userspec={user}", root, *command]


def run(root, *command, **how):
    """What a command prints; it must succeed."""
    done = subprocess.run(words_for(root, command, **how), capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"{' '.join(command)}: {done.returncode}\n{done.stderr}"
    return done.stdout


def start(root, *command, **how):
    """Starts a node. As everywhere, there are random numbers in /dev."""
    os.makedirs(f"{root}/dev", exist_ok=True)
    os.mknod(f"{root}/dev/urandom", stat.S_IFCHR | 0o444, os.makedev(1, 9))
    running.append(subprocess.Popen(words_for(root, command, **how), stdout=subprocess.DEVNULL))


def wait(what, condition):
    """Waits until a condition holds; a command that fails counts as not yet."""
    last = None
    for _ in range(300):
        try:
            last = condition()
            if last:
                return
        except AssertionError as error:
            last = error
        time.sleep(0.2)
    raise AssertionError(f"not within a minute: {what} ({last})")


def tarball():
    """the tarball needs nothing from the system that it is unpacked on"""
    subprocess.run(["nsenter", f"--target={network.pid}", "--net", "ip", "link", "set", "lo", "up"], check=True)
    root = os.path.join(SCRATCH, "busybox")
    os.makedirs(root)
    subprocess.run(["apt-get", "-qq", "download", "busybox-static"], cwd=SCRATCH, check=True)
    subprocess.run(["dpkg-deb", "-x", *glob.glob(f"{SCRATCH}/busybox-static*.deb"), root], check=True)
    for name in ["sh", "readlink", "dirname"]:
        os.symlink("busybox", f"{root}/bin/{name}")
    subprocess.run(["tar", "-xf", *glob.glob(f"{PACKAGES}/weft-*-amd64.tar.xz"), "-C", root], check=True)
    [folder] = [name for name in os.listdir(root) if name.startswith("weft-")]
    os.symlink(f"/{folder}/weft", f"{root}/bin/weft")
    assert run(root, "weft", "version").split()[1] == folder.removeprefix("weft-")
    start(root, "weft", "serve", "--data", "/data")
    wait("the node answers", lambda: run(root, "weft", "cluster", "members", URL))
    run(root, "sh", "-c", f"echo Hello | weft put {URL} notes")
    assert run(root, "weft", "cat", "/data", "notes") == "Hello\n"
    running.pop().terminate()


def library():
    """an example from the docs builds against the libweft packages and runs"""
    root = os.path.join(SCRATCH, "libweft")
    for package in glob.glob(f"{PACKAGES}/libweft*.deb"):
        subprocess.run(["dpkg-deb", "-x", package, root], check=True)
    [folder] = glob.glob(f"{root}/usr/lib/*/pkgconfig")
    environment = os.environ | {"PKG_CONFIG_LIBDIR": f"{folder}:/usr/lib/x86_64-linux-gnu/pkgconfig",
                                "LD_LIBRARY_PATH": os.path.dirname(folder)}
    flags = subprocess.run(["pkg-config", "--define-variable", f"prefix={root}/usr", "--cflags", "--libs", "weft"],
                           env=environment, capture_output=True, text=True, check=True).stdout.split()
    program = os.path.join(SCRATCH, "two_writers")
    subprocess.run(["cc", f"{SOURCE}/docs/examples/two_writers.c", "-o", program, *flags, "-pthread"], check=True)
    first, second = subprocess.run([program], env=environment, capture_output=True, text=True,
                                   check=True).stdout.splitlines()
    assert first == second, (first, second)


def unpack(root):
    """Unpacks the image's one layer. @return its configuration"""
    layout = os.path.join(SCRATCH, "layout")
    os.makedirs(layout, exist_ok=True)
    [image] = glob.glob(f"{PACKAGES}/weft-*-oci.tar")
    assert os.path.getsize(image) < IMAGE_BYTES_MAX, f"{os.path.getsize(image)} bytes"
    subprocess.run(["tar", "-xf", image, "-C", layout], check=True)

    def blob(digest):
        return os.path.join(layout, "blobs", digest.replace(":", "/"))

    def read(path):
        with open(path, encoding="utf-8") as file:
            return json.load(file)

    manifest = read(blob(read(f"{layout}/index.json")["manifests"][0]["digest"]))
    config = read(blob(manifest["config"]["digest"]))
    [layer] = manifest["layers"]
    os.makedirs(root)
    subprocess.run(["tar", "-xpf", blob(layer["digest"]), "-C", root], check=True)
    assert os.stat(f"{root}/data").st_uid == 10001
    return config["config"]


def form_cluster(nodes):
    """Starts containers of the image, each with its variables; their health checks must show a whole cluster."""
    for number, (name, variables) in enumerate(nodes.items(), 1):
        root = os.path.join(SCRATCH, name)
        config = unpack(root)
        # Containers have addresses of their own; here each node has one of the loopback.
        with open(f"{root}/etc/hosts", "w", encoding="ascii") as file:
            file.writelines(f"127.0.0.{each} {other} {other}.weft-nodes\n" for each, other in enumerate(nodes, 1))
        secret = root + variables["WEFT_CLUSTER_KEY_FILE"]
        os.makedirs(os.path.dirname(secret))
        with open(os.open(secret, os.O_CREAT | os.O_WRONLY, 0o400), "w", encoding="ascii") as file:
            file.write("5a" * 32)
        os.chown(secret, 10001, 10001)
        environment = dict(each.split("=", 1) for each in config["Env"]) | variables
        for variable in ("WEFT_LISTEN", "WEFT_ADMIN", "WEFT_GOSSIP"):
            environment[variable] = environment[variable].replace("0.0.0.0", f"127.0.0.{number}")
        start(root, *config["Entrypoint"], *config["Cmd"], user=config["User"], environment=environment)
    check = config["Healthcheck"]["Test"][1:]
    for name in nodes:
        wait("all nodes see each other", lambda at=os.path.join(SCRATCH, name):
             run(at, *check, user=config["User"]).count("\tup\t") == len(nodes) - 1)
    for _ in nodes:
        process = running.pop()
        process.terminate()
        process.wait()


def read(path):
    with open(os.path.join(SOURCE, path), encoding="utf-8") as file:
        return file.read()


def compose():
    """three containers of compose.yaml form a cluster, and their health checks succeed"""
    text = read("src/packages/compose.yaml")
    shared = dict(re.findall(r'^  (WEFT_\w+): "?([^"\n]*)', text, re.MULTILINE))
    nodes = {name: shared | dict(re.findall(r"^      (WEFT_\w+): (.*)$", settings, re.MULTILINE))
             for name, settings in re.findall(r"^  (node-\d):\n((?:    .*\n)+)", text, re.MULTILINE)}
    assert len(nodes) == 3, nodes
    form_cluster(nodes)


def kubernetes():
    """three containers with the variables of kubernetes.yaml form a cluster too"""
    text = read("docs/deploy/kubernetes.yaml")
    shared = dict(re.findall(r'- {name: (WEFT_\w+), value: "(.*)"}', text))
    assert len(shared) == 6, shared
    names = ("weft-0", "weft-1", "weft-2")
    form_cluster({name: {key: value.replace("$(WEFT_NODE)", name) for key, value in shared.items()}
                  | {"WEFT_NODE": name} for name in names})


tap.run(library, tarball, compose, kubernetes)
