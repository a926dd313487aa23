#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Browsers and programs reach a node over TLS as they would without it."""
import contextlib
import http.client
import os
import signal
import socket
import ssl
import subprocess

from support.client import Editor
from support.cluster import Cluster, Failed, wait_until, weft
from support.tap import run

LARGE = b"0123456789abcdef" * (1 << 18)


def make_certificate(folder, name):
    """A certificate for all addresses that tests use, and its key."""
    paths = [f"{folder}/{name}.{kind}" for kind in ("pem", "key")]
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes",
                    "-days", "2", "-subj", f"/CN={name}", "-out", paths[0], "-keyout", paths[1]],
                   check=True, capture_output=True)
    return paths


def trust(certificate):
    context = ssl.create_default_context(cafile=certificate)
    context.check_hostname = False  # each run of a test has another address
    return context


class Tls:
    """A TLS client whose bytes go out and come in as the test wants them to."""

    def __init__(self, node, context):
        self.socket = socket.create_connection((node.address, 9338), timeout=20)
        self.received, self.to_send = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.tls = context.wrap_bio(self.received, self.to_send, server_hostname=node.address)
        self.do(self.tls.do_handshake)

    def send_pending(self, piece=1 << 20):
        data = self.to_send.read()
        for at in range(0, len(data), piece):
            self.socket.sendall(data[at:at + piece])

    def do(self, action, *arguments):
        """Repeats an action of TLS until it has what it needs from the other side."""
        while True:
            try:
                result = action(*arguments)
                self.send_pending()
                return result
            except ssl.SSLWantReadError:
                self.send_pending()
                data = self.socket.recv(1 << 16)
                if data:
                    self.received.write(data)
                else:
                    self.received.write_eof()

    def send(self, data, piece=1 << 20):
        self.tls.write(data)
        self.send_pending(piece)

    def read_all(self, most=1 << 16):
        result = b""
        while True:
            try:
                data = self.do(self.tls.read, most)
            except ssl.SSLZeroReturnError:
                data = b""
            if not data:
                return result
            result += data


def request(method, path, body=b"", fields=""):
    return (f"{method} {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n{fields}"
            f"Content-Length: {len(body)}\r\n\r\n").encode() + body


def expect(answer, *parts):
    for part in parts:
        if part not in answer:
            raise Failed(f"{part!r} is not in {answer[:300]!r}")


def start(cluster, certificate, key):
    node = cluster[0]
    node.options = ["--tls-cert", certificate, "--tls-key", key]
    node.start()
    wait_until(lambda: f"https://{node.address}:9338/" in node.tail(), 10, node.tail)
    return node


def people_and_programs():
    """HTTP and WebSockets work over TLS for slow, impatient and half-closed clients, and http:// redirects to
    https://"""
    with Cluster(1) as cluster:
        certificate, key = make_certificate(cluster.folder, "one")
        node, context = start(cluster, certificate, key), trust(certificate)
        slow = Tls(node, context)
        slow.send(request("PUT", "/v1/docs/slow", b"byte by byte"), piece=1)
        expect(slow.read_all(), b"201 Created")
        for at in range(0, 60, 7):  # a head that comes in several records
            whole = request("GET", "/v1/docs/slow")
            torn = Tls(node, context)
            torn.send(whole[:at + 1])
            torn.send(whole[at + 1:])
            expect(torn.read_all(), b"200 OK", b"\r\n\r\nbyte by byte")
        large = Tls(node, context)
        large.send(request("PUT", "/v1/docs/large", LARGE))
        expect(large.read_all(), b"201 Created")
        reader = Tls(node, context)  # and others, who read nothing
        idle = [Tls(node, context) for _ in range(20)]
        for client in [reader, *idle]:
            client.send(request("GET", "/v1/docs/large"))
        first, second = (Editor("d", tls=context).connect(node.address) for _ in range(2))
        for number in range(20):
            first.note(f"<{number}>")
        first.wait_acked()
        second.wait(lambda: second.replica.text() == first.replica.text(), 10, "the edits of the other one")
        if not reader.read_all().endswith(b"\r\n\r\n" + LARGE):
            raise Failed("a large answer did not arrive whole")
        for polite in (True, False):  # says that it sends no more, or only closes its side
            half = Tls(node, context)
            half.send(request("GET", "/v1/docs/slow"))
            if polite:
                try:
                    half.tls.unwrap()
                except ssl.SSLError:
                    half.send_pending()
            half.socket.shutdown(socket.SHUT_WR)
            expect(half.read_all(), b"200 OK")
        plain = node.get("/v1/docs?limit=1")
        if plain.status != 308 or plain.headers["Location"] != f"https://{node.address}:9338/v1/docs?limit=1":
            raise Failed(f"http:// gives {plain.status} {plain.headers}")
        weft("put", node.data, "slow", stdin=b"from this machine")  # needs no certificate
        first.disconnect()
        second.disconnect()
        if node.stop() != 0:  # although some clients still do not read
            raise Failed(node.tail())


def certificates():
    """the certificate and key can be replaced while people are connected; a mismatched pair is refused"""
    with Cluster(1) as cluster:
        certificate, key = make_certificate(cluster.folder, "used")
        other, other_key = make_certificate(cluster.folder, "other")
        for options, said in ((("--tls-cert", certificate), "only work together"),
                              (("--tls-cert", certificate, "--tls-key", other_key), "does not belong"),
                              (("--tls-cert", key, "--tls-key", key), "no certificate"),
                              (("--tls-cert", certificate, "--tls-key", certificate), "no private key"),
                              (("--tls-cert", certificate, "--tls-key", "/nowhere"), "No such file")):
            result = weft("config", "check", *options, check=False)
            if result.returncode not in (2, 4) or said not in result.stderr.decode():
                raise Failed(f"{options}: exit {result.returncode}: {result.stderr}")
        node, context = start(cluster, certificate, key), trust(certificate)
        for version, ciphers, accepted in (("-tls1_2", "AESGCM", True), ("-tls1_2", "SHA1:SHA256:SHA384", False),
                                           ("-tls1_1", "ALL:@SECLEVEL=0", False)):
            result = subprocess.run(["openssl", "s_client", "-connect", node.listen, version, "-cipher", ciphers],
                                    input=b"", capture_output=True, check=False)
            if (result.returncode == 0) != accepted:
                raise Failed(f"{version} with {ciphers}: {result.stderr}")
        editor = Editor("d", tls=context).connect(node.address)
        os.replace(other, certificate)
        node.signal(signal.SIGHUP)
        wait_until(lambda: "certificate_refused" in node.tail(), 10, node.tail)
        Tls(node, context)  # the old one is still there
        os.replace(other_key, key)  # which is noticed without a signal, too
        node.signal(signal.SIGHUP)
        wait_until(lambda: "certificate_loaded" in node.tail(), 10, node.tail)
        Tls(node, trust(certificate))
        editor.note("<still connected>")
        editor.wait_acked()


def key_exchange():
    """clients may choose any common curve, but no finite field, with which they could stall everybody else"""
    with Cluster(1, env={"OPENSSL_CONF": os.devnull}) as cluster:  # the system's settings may exclude them too
        node = start(cluster, *make_certificate(cluster.folder, "used"))
        for group in "X25519", "P-256", "P-384", "P-521", "ffdhe2048", "ffdhe8192":
            result = subprocess.run(["openssl", "s_client", "-connect", node.listen, "-tls1_3", "-groups", group],
                                    input=b"", capture_output=True, check=False)
            if (result.returncode == 0) == group.startswith("ffdhe"):
                raise Failed(f"{group}: exit {result.returncode}: {result.stderr}")


def idle_connections():
    """when descriptors run short, the connections that browsers leave open make room for newcomers"""
    with Cluster(1) as cluster:
        certificate, key = make_certificate(cluster.folder, "one")
        cluster[0].prefix = ["prlimit", "--nofile=256"]  # enough for 64 connections
        node, context = start(cluster, certificate, key), trust(certificate)
        editor = Editor("d", tls=context).connect(node.address)
        browsers = [http.client.HTTPSConnection(node.address, 9338, context=context, timeout=60) for _ in range(68)]
        for browser in browsers:
            browser.request("GET", "/v1/docs")
            expect(browser.getresponse().read(), b"documents")
        editor.note("<still connected>")
        editor.wait_acked()


def clients_that_left():
    """a busy node signs no handshake for a client that has given up meanwhile"""
    with Cluster(1) as cluster:
        certificate, key = make_certificate(cluster.folder, "one")
        node, hello = start(cluster, certificate, key), ssl.MemoryBIO()
        with contextlib.suppress(ssl.SSLWantReadError):
            trust(certificate).wrap_bio(ssl.MemoryBIO(), hello).do_handshake()

        node.pause()
        os.waitid(os.P_PID, node.process.pid, os.WSTOPPED)
        gone, waiting = (socket.create_connection((node.address, 9338), timeout=60) for _ in range(2))
        data = hello.read()
        for client in (gone, waiting):
            client.sendall(data)
        gone.shutdown(socket.SHUT_WR)
        node.resume()

        assert waiting.recv(1) == b"\x16"
        with contextlib.suppress(ConnectionResetError):
            assert gone.recv(1) == b""


run(people_and_programs, certificates, key_exchange, idle_connections, clients_that_left)
