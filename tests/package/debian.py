#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The .deb in a container with a bare Debian (WEFT_DEBIAN) that boots systemd and has no network. Needs root."""
import atexit
import glob
import os
import re
import subprocess
import tempfile
import time

from support import tap

[PACKAGE] = glob.glob(os.path.join(os.environ["WEFT_PACKAGES"], "weft_*_amd64.deb"))
SCRATCH = tempfile.TemporaryDirectory(prefix="weft-debian-")
ROOT = os.path.join(SCRATCH.name, "root")
URL = "http://127.0.0.1:9338"
container = None


def inside(command, code=0):
    """What a command in the container prints, to both outputs. It must end with this code."""
    words = ["nsenter", "-a", "-t", str(container), "env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin",
             "sh", "-c", command]
    done = subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    assert done.returncode == code, f"{command}: {done.returncode}\n{done.stdout}"
    return done.stdout


def wait(command, seconds=60):
    """Waits until a command in the container succeeds."""
    for _ in range(seconds * 5):
        if subprocess.run(["nsenter", "-a", "-t", str(container), "sh", "-c", command], capture_output=True,
                          check=False).returncode == 0:
            return
        time.sleep(0.2)
    raise AssertionError(f"not within {seconds} s: {command}\n{inside('journalctl -u weft --no-pager | tail -n 20')}")


def started():
    """Waits until the service answers."""
    wait(f"systemctl is-active weft && weft cluster members {URL}")


def halt(runner, machine):
    """Shuts the container down, and removes what it leaves on this machine."""
    runner.terminate()
    runner.wait()
    subprocess.run(["rmdir", f"/run/systemd/nspawn/propagate/{machine}"], stderr=subprocess.DEVNULL, check=False)


def boot():
    """a base Debian system with only the package's dependencies boots"""
    global container
    field = subprocess.run(["dpkg-deb", "-f", PACKAGE, "Depends"], capture_output=True, text=True, check=True).stdout
    depends = ",".join(each.split()[0] for each in field.split(", "))
    subprocess.run(["mmdebstrap", "--quiet", "--variant=minbase", f"--include=systemd-sysv,{depends}",
                    os.environ["WEFT_DEBIAN"], ROOT], check=True)
    subprocess.run(["cp", PACKAGE, f"{ROOT}/root/weft.deb"], check=True)
    machine = f"weft-{os.getpid()}"
    runner = subprocess.Popen(["systemd-nspawn", "--quiet", f"--directory={ROOT}", f"--machine={machine}", "--boot",
                               "--private-network", "--register=no", "--keep-unit", "--console=pipe"],
                              stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
    atexit.register(halt, runner, machine)
    while not container:
        assert runner.poll() is None, "systemd-nspawn ended"
        time.sleep(0.1)
        found = subprocess.run(["pgrep", "-x", "-P", str(runner.pid), "systemd"], capture_output=True, check=False)
        container = int(found.stdout or 0)
    wait("systemctl is-system-running | grep -E 'running|degraded'")


def installs():
    """after installation, a node runs, accepts edits and writes a log with priorities"""
    inside("dpkg -i /root/weft.deb")
    started()
    inside(f"echo Hello | weft put {URL} notes")
    assert re.search("started .*version=", inside("journalctl -u weft -p notice --no-pager"))
    assert "Started" not in inside("journalctl -u weft -p notice --no-pager"), "that is only informational"
    exposure = inside("systemd-analyze security weft --no-pager").strip().splitlines()[-1]
    assert float(exposure.split(": ")[1].split()[0]) < 3, exposure


def keys():
    """a node reads its cluster key from a folder that only root can read"""
    inside("umask 077; head -c 32 /dev/zero | od -An -v -tx1 | tr -d ' \\n' >/etc/weft/keys/cluster; "
           "sed -i 's/^#cluster_key/cluster_key/' /etc/weft/weft.conf; systemctl restart weft")
    started()
    assert "cluster_key" in inside("weft config print --config /etc/weft/weft.conf | grep credentials")
    before = inside("systemctl show -p MainPID --value weft")
    inside("systemctl reload weft")
    wait("journalctl -u weft | grep cluster_keys_loaded")
    assert inside("systemctl show -p MainPID --value weft") == before, "a reload is no restart"


def never_gives_up():
    """a node that was killed, or that cannot start at first, comes back"""
    inside("kill -9 $(systemctl show -p MainPID --value weft)")
    started()
    inside("mv /etc/weft/weft.conf /etc/weft/away; systemctl restart weft")
    wait("test $(systemctl show -p NRestarts --value weft) -ge 6")
    inside("mv /etc/weft/away /etc/weft/weft.conf")
    started()
    assert inside("journalctl -u weft -p err --no-pager | grep 'weft serve: '")


def backups():
    """a backup is written to the requested place, or an error says why not"""
    inside(f"weft backup {URL} /var/backups/weft/monday")
    assert inside("weft cat /var/backups/weft/monday notes") == "Hello\n"
    assert "Read-only file system" in inside(f"weft backup {URL} /tmp/monday", 4)


def links():
    """root creates the first link when others can reach the node"""
    inside("sed -i 's/^#listen/listen/' /etc/weft/weft.conf; systemctl restart weft")
    wait("weft link /var/lib/weft | grep 'http://.*/#k='")
    inside("sed -i 's/^listen/#listen/' /etc/weft/weft.conf; systemctl restart weft")
    started()


def upgrades():
    """an upgrade restarts the node and keeps its data and configuration; a node that was switched off stays off"""
    before = inside("systemctl show -p MainPID --value weft")
    inside("dpkg -i /root/weft.deb")
    started()
    assert inside("systemctl show -p MainPID --value weft") != before
    assert inside(f"weft cat {URL} notes") == "Hello\n"
    inside("grep ^cluster_key /etc/weft/weft.conf")
    inside("systemctl disable --now weft; dpkg -i /root/weft.deb")
    assert "inactive" in inside("systemctl is-active weft", 3)


def removes():
    """data and configuration survive a removal, but not a purge; backups survive both"""
    inside("systemctl enable --now weft; dpkg --remove weft; ! systemctl is-active weft")
    inside("test -e /var/lib/weft/data.mdb && test -e /etc/weft/weft.conf")
    inside("dpkg --purge weft; ! test -e /var/lib/weft && ! test -e /etc/weft && test -e /var/backups/weft/monday")


tap.run(boot, installs, keys, never_gives_up, backups, links, upgrades, removes)
