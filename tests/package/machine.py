# SPDX-License-Identifier: MIT
"""Containers with a bare Debian (WEFT_DEBIAN) that boot systemd, for trying the .deb. Needs root."""
import atexit
import functools
import glob
import os
import subprocess
import tempfile
import time

[PACKAGE] = glob.glob(os.path.join(os.environ["WEFT_PACKAGES"], "weft_*_amd64.deb"))
SCRATCH = tempfile.TemporaryDirectory(prefix="weft-debian-")


@functools.cache
def base_system(*extras):
    """Installs the package's dependencies and these extra packages into a new folder, and returns that."""
    root = os.path.join(SCRATCH.name, "-".join(["base", *extras]))
    field = subprocess.check_output(["dpkg-deb", "-f", PACKAGE, "Depends"], text=True)
    packages = ["systemd-sysv", *extras, *(each.split()[0] for each in field.split(", "))]
    subprocess.run(["mmdebstrap", "--quiet", "--variant=minbase", f"--include={','.join(packages)}",
                    os.environ["WEFT_DEBIAN"], root], check=True)
    subprocess.run(["cp", PACKAGE, f"{root}/root/weft.deb"], check=True)
    return root


class Machine:
    """A container without a network. It has the package in /root/weft.deb, but has not installed it."""

    def __init__(self):
        self.root = tempfile.mkdtemp(prefix="weft-", dir=SCRATCH.name)
        self.name = os.path.basename(self.root).replace("_", "0")
        self.runner = None  # systemd-nspawn
        self.pid = 0  # of the container's systemd

    def boot(self, *extras):
        """Boots a new system that also has these packages."""
        subprocess.run(["cp", "-aT", base_system(*extras), self.root], check=True)
        self.runner = subprocess.Popen(
            ["systemd-nspawn", "--quiet", f"--directory={self.root}", f"--machine={self.name}", "--boot",
             "--private-network", "--register=no", "--keep-unit", "--console=pipe"],
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
        atexit.register(self.halt)
        while not self.pid:
            assert self.runner.poll() is None, "systemd-nspawn ended"
            time.sleep(0.1)
            found = subprocess.run(["pgrep", "-xP", str(self.runner.pid), "systemd"], capture_output=True, check=False)
            self.pid = int(found.stdout or 0)
        self.wait("systemctl is-system-running | grep -E 'running|degraded'")

    def halt(self):
        """Shuts the container down, and removes what it leaves on this machine."""
        self.runner.terminate()
        self.runner.wait()
        subprocess.run(["rmdir", f"/run/systemd/nspawn/propagate/{self.name}"], stderr=subprocess.DEVNULL, check=False)

    def _shell(self, command):
        words = ["nsenter", "-a", "-t", str(self.pid), "env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin"]
        return subprocess.run([*words, "sh", "-c", command], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, check=False)

    def run(self, command, code=0):
        """Returns what a command prints, to both outputs. It must end with this code."""
        done = self._shell(command)
        assert done.returncode == code, f"{command}: {done.returncode}\n{done.stdout}"
        return done.stdout

    def wait(self, command, seconds=60):
        """Waits until a command succeeds."""
        for _ in range(seconds * 5):
            done = self._shell(command)
            if done.returncode == 0:
                return
            time.sleep(0.2)
        log = self.run("journalctl -u weft --no-pager | tail -n 20")
        raise AssertionError(f"not within {seconds} s: {command}\n{done.stdout}\n{log}")
