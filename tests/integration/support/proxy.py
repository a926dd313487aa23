# SPDX-License-Identifier: MIT
"""Real proxies that run with the files of src/packages/proxies. Only addresses, paths, user and size are changed."""
import os
import re
import shutil
import socket
import ssl
import subprocess

from .cluster import Failed, wait_until
from .tap import Skip

FOLDER = os.path.join(os.environ["WEFT_SOURCE"], "src/packages/proxies")
PORT = 8443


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


class Proxy:
    """A proxy with a certificate for its address. It runs inside a `with` block."""

    def __init__(self, folder, address, program, options, text):
        binary = shutil.which(program, path=os.environ["PATH"] + ":/usr/sbin")
        if binary is None:
            raise Skip(f"{program} is not installed")
        self.address = address
        self.url = f"https://{address}:{PORT}"
        self.log = f"{folder}/{program}.log"
        self.certificate, key = f"{folder}/docs.crt", f"{folder}/docs.key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1",
                        "-nodes", "-days", "2", "-subj", "/CN=docs.example.org", "-out", self.certificate,
                        "-addext", f"subjectAltName=IP:{address},DNS:docs.example.org", "-keyout", key],
                       check=True, capture_output=True)
        with open(f"{folder}/docs.pem", "wb") as both:
            for part in (self.certificate, key):
                with open(part, "rb") as file:
                    both.write(file.read())
        self.tls = ssl.create_default_context(cafile=self.certificate)
        self.tls.check_hostname = False
        self.command = [binary, *options, f"{folder}/{program}.conf"]
        with open(self.command[-1], "w", encoding="utf-8") as file:
            file.write(text)
        self.process = None
        self.log_start = 0  # where the output of the current process begins

    def start(self):
        stock = {**os.environ, "OPENSSL_CONF": os.devnull}  # the system's settings could hide what a file lacks
        with open(self.log, "ab") as log:
            self.log_start = log.tell()
            self.process = subprocess.Popen(self.command, env=stock, stdout=log, stderr=log)
        wait_until(self.listens, 20, lambda: f"{self.command[0]} listens: {self.output()}")

    def stop(self):
        self.process.terminate()
        self.process.wait()

    def output(self):
        with open(self.log, encoding="utf-8") as log:
            return log.read()

    def wait_last_resort(self):
        """Waits until HAProxy has found that all nodes are a last resort. It starts by trusting them all."""
        with open(self.command[-1], encoding="utf-8") as file:
            backends = file.read().count("weft-last-resort")
        wait_until(lambda: self.output()[self.log_start:].count("has no server available") >= backends, 20, self.output)

    def listens(self):
        try:
            socket.create_connection((self.address, PORT), timeout=1).close()
            return True
        except OSError:
            return False

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stop()


def _replace_servers(text, servers):
    """Replaces the addresses of the nodes, in the order in which they first appear."""
    examples = dict.fromkeys(re.findall(r"10\.0\.0\.\d+:9338", text))
    return changed(text, *zip(map(re.escape, examples), servers, strict=True))


def haproxy(folder, address, name, servers, connections=300):
    """HAProxy with a file of src/packages/proxies, in front of `servers` (HOST:PORT)."""
    text = changed(_replace_servers(read(name), servers), (r"  (user|group) .*\n", ""),
                   (r"maxconn \d+", f"maxconn {connections}"), ("bind :80", f"bind {address}:8080"),
                   ("bind :443", f"bind {address}:{PORT}"), ("/etc/haproxy", folder))
    return Proxy(folder, address, "haproxy", ["-db", "-f"], text)


def nginx(folder, address, name, servers, workers=1):
    """nginx with a file of src/packages/proxies, in front of `servers` (HOST:PORT)."""
    paths = "".join(f"{kind}_temp_path {folder}/{kind}; "
                    for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    text = changed(_replace_servers(read(name), servers), ("listen 80;", f"listen {address}:8080;"),
                   ("listen 443 ssl", f"listen {address}:{PORT} ssl"), ("/etc/nginx|/run", folder),
                   ("user www-data;", "daemon off;"), ("error_log .*", "error_log stderr;"),
                   ("access_log .*", f"access_log off; {paths}"),
                   ("worker_processes auto", f"worker_processes {workers}"),
                   (r"(worker_rlimit_nofile|worker_connections) \d+", r"\1 1000"))
    return Proxy(folder, address, "nginx", ["-c"], text)
