#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""docs/guides/copy.md with real nodes: weft copy merges documents between clusters, drafts and archives."""
import contextlib
import hashlib
import json
import os
import pathlib
import random
import select
import socket
import socketserver
import struct
import threading
import time

from support import archive
from support.client import Editor
from support.cluster import Cluster, Failed, wait_until, weft
from support.libweft import Document
from support.tap import run

REFUSED = 4
IMAGE = b"\x89PNG\r\n\x1a\n" + random.Random(2).randbytes(100_000)


def expect(found, wanted, what):
    if found != wanted:
        raise Failed(f"{what}: {found!r} instead of {wanted!r}")


def copy(*arguments, **options):
    return weft("copy", *arguments, **options).stderr.decode()


def refused(words, *arguments, code=REFUSED, **options):
    result = weft("copy", *arguments, check=False, **options)
    if result.returncode != code or words not in result.stderr.decode():
        raise Failed(f"copy {arguments}: exit {result.returncode}, {result.stderr!r}; wanted {code}, {words!r}")


def file_path(data):
    return "/files/" + hashlib.blake2b(data, digest_size=32).hexdigest()


def call(node, method, name, suffix="", body=None, status=None, **headers):
    response = node.request(method, node.document(name, suffix), body,
                            {key.replace("_", "-"): value for key, value in headers.items()})
    expect(response.status == status if status else response.status < 300, True, (response.status, response.body))
    return response.body


def put(node, name, text, **headers):
    call(node, "PUT", name, "", text, **headers)


def put_rich(node, name, text, **headers):
    call(node, "PUT", name, "?rich=1", text, Content_Type="text/markdown", **headers)


def authors(place, name):
    """The author of each part of the text."""
    return {row["text"]: row["author"] for row in json.loads(weft("blame", place, name, "-o", "json").stdout)}


def digest(place, name):
    return json.loads(weft("dump", place, name, "-o", "json").stdout)["digest"]


def describe(place, name):
    """Everything that people can see of a document's past, without the ids that depend on its name."""
    log = json.loads(weft("log", place, name, "-o", "json").stdout)
    return (weft("cat", place, name, "--format", "json").stdout, weft("dump", place, name, "--files").stdout,
            [(row["author"], row["time"]) for row in log], len(weft("label", place, name).stdout.splitlines()))


@contextlib.contextmanager
def two_clusters(guarded=False):
    """Two nodes that know nothing of each other. With access control, each has a `token` function."""
    with Cluster(1) as cluster:
        cluster.add(join=False)
        for node in cluster:
            secret = pathlib.Path(cluster.folder, f"{node.name}.secret")
            secret.write_text(random.randbytes(32).hex())
            secret.chmod(0o600)
            node.options = ["--auth-secret", str(secret)] if guarded else []
            node.token = lambda who, *rights, secret=secret: weft(
                "token", "make", "--secret", secret, "--sub", who, "--name", who, *rights).stdout.decode().strip()
            node.start()
        yield cluster.folder, cluster[0], cluster[1]


@contextlib.contextmanager
def counting_proxy(node, limit=None, on_connect=lambda: None, on_data=lambda data: None):
    """Forwards connections to a node, and collects the sizes of all traffic. After `limit` bytes it hangs up."""
    sent = []

    class Forward(socketserver.BaseRequestHandler):
        def handle(self):
            on_connect()
            with socket.create_connection((node.address, 9338)) as inner:
                while ready := select.select([self.request, inner], [], [])[0]:
                    data = ready[0].recv(4096)
                    sent.append(len(data))
                    on_data(data)
                    if not data or limit and sum(sent) > limit:
                        return
                    (inner if ready[0] is self.request else self.request).sendall(data)

    with socketserver.ThreadingTCPServer((node.address, 0), Forward) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield f"http://{node.address}:{server.server_address[1]}", sent
        finally:
            server.shutdown()


def whole_documents():
    """a document arrives with its history, times, comments and images, from and through every kind of source"""
    with two_clusters() as (folder, source, target):
        put_rich(source, "a/b", "# Plan\n", X_Weft_Author="Ada")
        put_rich(source, "a/b", f"# Plan\n\n**Look** ![a]({file_path(IMAGE)[1:]})\n", X_Weft_Author="Bob")
        call(source, "PUT", "a/b", file_path(IMAGE), IMAGE)
        call(source, "POST", "a/b", "/comments", '{"from": 0, "to": 3, "body": "Why?"}')
        weft("label", source.url, "a/b", "sent")
        weft("backup", source.url, f"{folder}/backup.gz")
        original, second = describe(source.url, "a/b"), int(time.time())
        wait_until(lambda: time.time() > second + 1, 10, "the next second, so that wrong times would show")

        copy(source.url, "a/b", f"{folder}/one.weft")
        stream = weft("copy", source.data, "a/b", "-").stdout
        stored = pathlib.Path(folder, "one.weft").read_bytes()
        expect(archive.read(stream), archive.read(stored), "the same records on stdout")
        expect(stream[28:32] != stored[28:32], True, "each archive has its own marker")
        expect([(kind, name[:4]) for kind, name, _ in archive.read(stream)], [(1, b"a/b"), (2, b"a/b\1")], "records")
        copy(f"{folder}/backup.gz", "a/b", target.data)
        for name, place in (("url", source.url), ("archive", f"{folder}/one.weft"), ("pipe", "-")):
            copy(place, "a/b", target.url, name, stdin=stream)
        for name in ("a/b", "url", "archive", "pipe"):
            expect(describe(target.url, name), original, name)
            expect(call(target, "GET", name, file_path(IMAGE)), IMAGE, "the image")
            expect(b"Why?" in call(target, "GET", name, "/comments"), True, "the comment")
        for place in (f"{folder}/one.weft", f"{folder}/backup.gz"):
            expect(describe(place, "a/b"), original, place)
            weft("verify", "--all", "--nodes", f"{source.url},{place}")
            weft("check", place)
        refused("no document", source.url, "missing", f"{folder}/two.weft", code=1)
        expect([name for name in os.listdir(folder) if name.startswith("two")], [], "what a failure leaves")


def both_ways():
    """two clusters edit one document and merge it both ways; only what is missing is sent"""
    with two_clusters() as (_, home, ship):
        filler = random.Random(1).randbytes(50_000).hex()
        put(home, "log", f"Monday\n{filler}\n", If_None_Match="*")
        copy(home.url, "log", ship.url)
        put(home, "log", f"Sunday\nMonday\n{filler}\n", X_Weft_Author="Ada")
        put(ship, "log", f"Monday\n{filler}\nTuesday\n", X_Weft_Author="Ben")
        call(ship, "PUT", "log", file_path(IMAGE), IMAGE)
        expect("and 1 file" in copy(ship.url, "log", home.url), True, "the file")
        with counting_proxy(ship) as (url, sent):
            expect("and 0 files" in copy(home.url, "log", url), True, "a file that the target has")
            expect(sum(sent) < 5000, True, f"{sum(sent)} bytes went to the target and back")
        put(home, "log", f"Sunday!\nMonday\n{filler}\nTuesday\n", X_Weft_Author="Ada")
        with counting_proxy(home) as (url, sent):
            expect("merged 1 operation " in copy(url, "log", ship.url), True, "an edit")
            expect(sum(sent) < 8000, True, f"{sum(sent)} bytes came from the source")
        call(home, "POST", "log", "/delta", b"\x05junk", status=400)
        weft("verify", "--all", "--nodes", f"{home.url},{ship.url}")
        expect(home.text("log"), f"Sunday!\nMonday\n{filler}\nTuesday\n", "the text")
        expect(copy(home.url, "log", ship.url), "log: already up to date\n", "once more")
        call(home, "DELETE", "log", file_path(IMAGE))
        expect(copy(ship.url, "log", home.url), "log: already up to date\n", "after the file was deleted")


def interrupted():
    """a copy that is cut off, or finds no room, harms nothing and can be repeated"""
    with two_clusters() as (folder, home, ship):
        put(home, "a", "text")
        call(home, "PUT", "a", file_path(IMAGE), IMAGE)
        with counting_proxy(ship, limit=50_000) as (url, _):
            refused("", home.url, "a", url, code=3)
        expect("0 operations and 1 file" in copy(home.url, "a", ship.url), True, "the rest")
        put(home, "b", "small")
        file = pathlib.Path(folder, "x.weft")
        copy(home.url, "b", file)
        before = file.read_bytes()
        refused("cannot write", home.url, "a", file, prefix=["sh", "-c", 'trap "" XFSZ; ulimit -f 20; exec "$0" "$@"'])
        expect((file.read_bytes(), list(file.parent.glob("x.weft.*"))), (before, []), "the archive")

        ship.stop()
        ship.options = ["--max-data-bytes", "16MiB"]
        ship.start()
        for name in ("big/1", "big/2", "big/3"):
            put(home, name, random.randbytes(8_000_000).hex())
        refused("stopped early", home.url, "--prefix", "big/", ship.url)
        expect(ship.text("a"), "text", "what the full node had")


def drafts():
    """a draft is refreshed and merged back, and a dry run shows the changes without making them"""
    with Cluster(1).start() as cluster:
        node = cluster[0]
        put_rich(node, "plan", "# Plan\n\nLeave on Friday.\n", If_None_Match="*")
        expect("would be copied" in copy(node.url, "plan", node.url, "draft", "--dry-run"), True, "a dry run")
        expect(node.text("draft"), None, "after a dry run")
        refused("NAME comes after the target", node.url, "plan", "draft", code=2)
        copy(node.url, "plan", node.url, "draft")
        put_rich(node, "draft", "# Plan\n\nLeave on **Monday**.\n")
        put_rich(node, "plan", "# Our plan\n\nLeave on Friday.\n")
        for name in ("plan", "draft"):
            call(node, "POST", name, "/comments", json.dumps({"from": 1, "to": 3, "body": f"In the {name}"}))
        before = digest(node.url, "plan")
        shown = weft("copy", node.url, "draft", node.url, "plan", "--dry-run").stdout.decode()
        expect([part in shown for part in ("[-Fri", "{+Mon", "{+bold+}", "In the draft", "{+Our", "In the plan")],
               [True] * 4 + [False] * 2, shown)
        expect(digest(node.url, "plan"), before, "after a dry run")
        for source, target in (("plan", "draft"), ("draft", "plan"), ("draft", "plan")):
            copy(node.url, source, node.url, target)
            expect(call(node, "GET", target, Accept="text/markdown"), b"# Our plan\n\nLeave on **Monday**.\n", target)


def conflicts():
    """words that both sides have changed, and moves that have met an edit, are printed; also in a dry run"""
    with two_clusters() as (folder, home, ship):
        put_rich(home, "plan", "Pay 120 now\n\nCall Eve\n\nBuy many stamps\n\nGo home early\n")
        copy(home.url, "plan", ship.url)
        put_rich(home, "plan", "Pay 120 now\n\nBuy many stamps\n\nGo home early\n\nCall Eve\n")
        for node, splices in ((home, [[6, 1, "5"]]), (ship, [[7, 1, "5"], [17, 0, " up"]])):
            call(node, "PATCH", "plan", "", json.dumps(splices), Content_Type="application/json")
        copy(home.url, "plan", f"{folder}/home.weft")
        wanted = ('plan: conflict in line 2\n  target: "150"\n  source: "125"\n  merged: "155"\n',
                  '  target: nothing (text was moved away)\n  source: "Call up Eve"\n  merged: " up"\n  moved to line')
        for target in ((home.url, "--dry-run"), (f"{folder}/home.weft",), (home.url,)):
            done = weft("copy", ship.url, "plan", *target)
            expect([part in done.stdout.decode() for part in wanted], [True, True], done.stdout.decode())
            expect(b"2 conflicts" in done.stderr, True, done.stderr.decode())
        expect(weft("copy", home.url, "plan", ship.url).stdout, b"", "copying the result back")


def refusals():
    """unrelated, renewed and forked histories are refused, and so are erased names; --prefix undoes no deletion"""
    with two_clusters() as (folder, home, ship):
        long = random.Random(3).randbytes(10_000).hex()
        for name in ("renewed", "deleted", "erased", "again", "forked", "twin"):
            put(home, name, long, If_None_Match="*")
        copy(home.url, "--prefix", "", ship.url)
        put(home, "renewed", long + "more")  # its first run of initial text will stay the same
        for node in (home, ship):
            put(node, "unrelated", node.name)
            for name, count in (("forked", 1 + (node is ship)), ("twin", 1)):
                call(node, "PATCH", name, "", json.dumps([{"append": node.name[::-1] * count}]),
                     X_Weft_Id="0000000000000007.0", Content_Type="application/json",
                     If_Match=f'"{digest(node.url, name)}"')
        copy(home.url, "unrelated", f"{folder}/x.weft")
        weft("renew", home.url, "renewed")
        weft("rm", home.url, "deleted")
        for name in ("erased", "again"):
            weft("erase", home.url, name)
        put(home, "again", long, If_None_Match="*")
        put(ship, "again", long + "secret")
        before = weft("ls", home.url).stdout
        for extra in ((), ("--dry-run",)):
            for name, words in (("renewed", "no common operation"), ("unrelated", "no common operation"),
                                ("erased", "erased at the target"),
                                ("again", "erased at the target"), ("forked", "different edits under one id"),
                                ("twin", "different edits under one id")):
                refused(words, ship.url, name, home.url, *extra)
                refused("another name", ship.url, name, home.url, *extra)
            refused("different edits under one id", home.url, "forked", ship.url, *extra)  # it seems to be ahead
        copy(ship.url, "forked", f"{folder}/x.weft")
        refused("different edits under one id", home.url, "forked", f"{folder}/x.weft")
        refused("no common operation", ship.url, "unrelated", f"{folder}/x.weft")
        refused("no common operation", home.url, "renewed", ship.url)
        expect(weft("ls", home.url).stdout, before, "the target")
        put(ship, "new", "text")
        refused("1 new, 0 merged, 0 already up to date, 7 failed", ship.url, "--prefix", "", home.url)
        # A copy that was made after the renewal can be merged back.
        copy(home.url, "renewed", ship.url, "later")
        put(ship, "later", long + "more and more")
        copy(ship.url, "later", home.url, "renewed")
        expect(home.text("renewed"), long + "more and more", "the renewed document")


def names_are_used_again():
    """a named document replaces a deleted one, with its files, and merges again; an erased one needs --force"""
    with two_clusters() as (_, home, ship):
        put(home, "plan", "one\n", If_None_Match="*")
        call(home, "PUT", "plan", file_path(IMAGE), IMAGE)
        copy(home.url, "plan", ship.url)
        call(ship, "DELETE", "plan", file_path(IMAGE))
        for command, options in (("rm", ()), ("rm", ()), ("erase", ("--force",))):
            weft(command, ship.url, "plan")
            refused("copy it by name", home.url, "--prefix", "", ship.url)
            refused("single document", home.url, "--prefix", "", ship.url, "--force", code=2)
            call(ship, "POST", "plan", "/import", b"x", status=412)
            copy(home.url, "plan", ship.url, "--dry-run", *options)
            expect(ship.text("plan"), None, "after a dry run")
            copy(home.url, "plan", ship.url, *options)
            expect(copy(home.url, "plan", ship.url), "plan: already up to date\n", "once more")
            expect(call(ship, "GET", "plan", file_path(IMAGE)), IMAGE, "the image")
            text = ship.text("plan") + file_path(IMAGE)[1:] + "\n"
            put(ship, "plan", text)
            copy(ship.url, "plan", home.url)
            expect(home.text("plan"), text, "merged back")
            weft("renew", home.url, "plan")
            refused("delete it at the target first", home.url, "plan", ship.url)


def too_much_memory():
    """a history that needs too much of the target's memory is refused, and its content can be copied"""
    with Cluster(1).start() as home, Cluster(1) as small:
        small[0].options = ["--max-documents-bytes", "2MiB"]
        source, target = home[0], small.start()[0]
        weft("put", source.url, "long", "--format", "markdown", stdin=b"Call **Ada**")
        for _ in range(5):  # letters that are typed backwards
            source.request("PATCH", source.document("long"), json.dumps([[1, 0, "x"]] * 5000).encode(),
                           {"Content-Type": "application/json"})
        for extra in (("--dry-run",), ()):
            refused("raise max_documents_bytes", source.url, "long", target.url, *extra)
        expect(target.text("long"), None, "the target")
        content = weft("cat", source.url, "long", "--format", "json").stdout
        weft("put", target.url, "long", "--format", "json", stdin=content)
        expect(weft("cat", target.url, "long", "--format", "json").stdout, content, "the content")


def too_large():
    """a history that exceeds the target's limit is refused as a whole, and other documents are copied"""
    with Cluster(1).start() as home, Cluster(1) as small:
        small[0].options = ["--max-document-bytes", "64KiB"]
        source, target = home[0], small.start()[0]
        for text in (random.Random(4).randbytes(50_000).hex(), "short"):
            put(source, "long", text)
        put(source, "other", "text")
        refused("max_document_bytes", source.url, "long", target.url, "--dry-run")
        for words in ("max_document_bytes", "including deleted text", "1 failed"):
            refused(words, source.url, "--prefix", "", target.url)
        expect((target.text("long"), target.text("other")), (None, "text"), "the target")
        weft("renew", source.url, "long")
        copy(source.url, "long", target.url)
        for node in (source, target):  # each side fits, but not both together
            put(node, "other", "text" + random.Random(node.url).randbytes(20_000).hex())
        for extra in (("--dry-run",), ()):
            refused("too_large", source.url, "other", target.url, *extra)


def archives_merge():
    """an archive keeps what it has, and takes new edits and documents"""
    with two_clusters() as (folder, home, ship):
        file = f"{folder}/team.weft"
        for name in ("team/a", "team/b", "other"):
            put(home, name, f"{name}\n")
        call(home, "PUT", "team/b", file_path(IMAGE), IMAGE)
        copy(home.url, "--prefix", "team/", file)
        copy(file, "--prefix", "team/", ship.url, "ours/")
        put(home, "team/a", "home\nteam/a\n")
        put(ship, "ours/a", "team/a\nship\n")
        copy(home.url, "team/a", file)
        copy(ship.url, "ours/a", file, "team/a")
        copy(home.url, "other", file)
        copy(file, "--prefix", "", home.url)
        expect(home.text("team/a"), "home\nteam/a\nship\n", "the merged text")
        weft("verify", "--all", "--nodes", f"{home.url},{file}")
        both = f"{folder}/both.weft"
        for what in ("a new archive", "an existing archive"):
            with counting_proxy(home, on_connect=lambda: copy(home.url, "team/a", both, "quick")) as (url, _):
                refused("another command", url, "team/a", both, "slow")
            expect([row.split()[0] for row in weft("ls", both).stdout.splitlines()], [b"quick"], what)
        with counting_proxy(home, on_connect=lambda: copy(home.url, "team/a", both, "quick")) as (url, _):
            refused("both.weft was not saved", url, "team/a", both, "slow")
        os.symlink("both.weft", f"{folder}/link.weft")
        copy(home.url, "other", f"{folder}/link.weft")
        expect(weft("cat", both, "other").stdout, b"other\n", "what was copied through a symbolic link")
        found = weft("put", file, "team/a", check=False)
        expect((found.returncode, b"needs a running node" in found.stderr), (2, True), found.stderr)
        refused("no document begins", home.url, "--prefix", "none/", file, code=1)


def with_access_control():
    """a writer passes on the edits of others; verified authors stay verified, and copying both ways settles"""
    with two_clusters(guarded=True) as (folder, home, ship):
        def signed(node, who):
            return {"Authorization": "Bearer " + node.token(who, "*=write")}

        def travel(source, target, right="write", *extra):
            token = pathlib.Path(folder, "token")
            token.write_text(target.token("Bob", f"plan={right}"))
            return weft("copy", source.url, "plan", target.url, "--target-token", token, *extra, check=False,
                        env={"WEFT_TOKEN": source.token("Bob", "plan=read")})

        put(home, "plan", "one\n", **signed(home, "Ada"))
        call(home, "PUT", "plan", file_path(IMAGE), IMAGE, **signed(home, "Ada"))
        expect(travel(home, ship, "comment").returncode, REFUSED, "with the right to comment")
        expect(travel(home, ship).stderr, b"plan: copied with its history and 1 file\n", "with the right to write")
        expect(authors(ship.data, "plan"), {"one\n": "Ada, passed on by Bob"}, "on the ship")
        expect(travel(ship, home).stderr, b"plan: already up to date\n", "when only receipts are missing")
        verify = ("verify", "plan", "--nodes", f"{home.data},{ship.data}")
        found = weft(*verify, check=False)
        expect((found.returncode, b"the same edits" in found.stdout), (1, True), found.stdout)
        expect(f"receipt at {ship.data}".encode() in found.stdout, True, found.stdout)
        weft(*verify, "--ignore-receipts")
        put(ship, "plan", "one\ntwo\n", **signed(ship, "Cem"))
        found = weft(*verify, "--ignore-receipts", check=False)
        expect((found.returncode, b"the same edits" in found.stdout), (1, False), found.stdout)
        expect(travel(ship, home).returncode, 0, "merging back")
        expect(authors(home.data, "plan"), {"one\n": "Ada", "two\n": "Cem, passed on by Bob"}, "at home")
        before = digest(home.data, "plan"), digest(ship.data, "plan")
        for source, target in ((home, ship), (ship, home)):
            expect(travel(source, target).stderr, b"plan: already up to date\n", "afterwards")
        expect((digest(home.data, "plan"), digest(ship.data, "plan")), before, "the digests")

        # The control socket is trusted with new authors, but cannot change the old ones.
        put(home, "plan", "one\ntwo\nthree\n", **signed(home, "Dee"))
        copy(home.data, "--prefix", "", ship.data)
        expect(authors(ship.data, "plan"), {"one\n": "Ada, passed on by Bob", "two\n": "Cem", "three\n": "Dee"},
               "through the control socket")

        weft("access", "grant", home.data, "Eve", "read", "plan")  # the access list stays at home
        copy(home.data, "--prefix", "", f"{folder}/all.weft")
        expect(len(weft("ls", f"{folder}/all.weft").stdout.splitlines()), 1, "documents in an archive")
        weft("verify", "--all", "--nodes", f"{home.data},{folder}/all.weft")

        link = pathlib.Path(folder, "link")
        link.write_bytes(weft("link", ship.data, "other", "write").stdout)
        put(home, "other", "one\n", **signed(home, "Ada"))
        copy(home.data, "other", ship.url, "--target-token", link)
        expect(authors(ship.data, "other"), {"one\n": "Ada (guest)"}, "copied by a guest")

        # Receipts from a node that Mallory runs prove nothing, and she cannot moderate comments there either.
        put(ship, "plan", "one\ntwo\nthree\nforged\n", **signed(ship, "Ada"))
        travel(ship, home)
        expect(authors(home.data, "plan")["forged\n"], "Ada, passed on by Bob", "a name from elsewhere")
        made = call(home, "POST", "plan", "/comments", '{"from": 0, "to": 3, "body": "No."}', **signed(home, "Ada"))
        travel(home, ship)
        call(ship, "DELETE", "plan", "/comments?comment=" + json.loads(made)["id"],
             Authorization="Bearer " + ship.token("Mallory", "*=manage"))
        for result in (travel(ship, home, "write", "--dry-run"), travel(ship, home)):
            expect((result.returncode, b"only a manager" in result.stderr), (REFUSED, True), result.stderr)
        expect(travel(ship, home, "manage").returncode, 0, "as a manager")


def unchanged_documents():
    """--prefix makes no request for an unchanged document, despite receipts and other names, and misses no change"""
    with two_clusters(guarded=True) as (folder, home, ship):
        ada, token, file = home.token("Ada", "a/*=write"), pathlib.Path(folder, "token"), f"{folder}/a.weft"
        token.write_text(ship.token("Bob", "b/*=write"))
        signed = {"Authorization": f"Bearer {ada}"}

        def sync(source, target):
            return copy(source, "--prefix", "a/", target, "b/", "--target-token", token, env={"WEFT_TOKEN": ada})

        for number in range(12):  # more than one page has room for
            put(home, f"a/{number}", "text\n" * 12_000, **signed, **({"If_None_Match": "*"} if number % 2 else {}))
        put_rich(home, "a/rich", f"**Look** ![a]({file_path(IMAGE)[1:]})\n", **signed)
        call(home, "PUT", "a/rich", file_path(IMAGE), IMAGE, **signed)
        weft("renew", home.data, "a/rich")
        for target in (ship.url, file):
            sync(home.url, target)
        for node in (home, ship):  # afterwards, lists lack the digests of recent documents
            node.stop()
            node.start()
        traffic = []
        with counting_proxy(home, on_data=traffic.append) as (here, _), \
                counting_proxy(ship, on_data=traffic.append) as (there, _):
            for source, target in ((here, there), (home.data, there), (here, file)):
                expect(sync(source, target), "0 new, 0 merged, 13 already up to date, 0 failed\n", "the summary")
                expect([data[:40] for data in traffic if b" /v1/docs/" in data], [], f"from {source} to {target}")
        put(home, "a/1", "edited", **signed)
        call(home, "PUT", "a/2", file_path(IMAGE), IMAGE, **signed)
        call(home, "POST", "a/3", "/comments", '{"from": 0, "to": 3, "body": "Why?"}', **signed)
        weft("label", home.data, "a/4", "sent")
        for target in (ship.url, file):
            expect(sync(home.url, target).splitlines()[-1], "0 new, 4 merged, 9 already up to date, 0 failed", target)
        expect(len(weft("ls", file).stdout.splitlines()), 13, "documents in the archive")
        viewer = {"Authorization": "Bearer " + home.token("Eve", "*=view")}
        expect(b"fingerprint" in home.get("/v1/docs?fingerprints=1", headers=viewer).body, False, "for a viewer")


def files_after_a_renewal():
    """a renewed document's files are copied and compared although its text does not mention them"""
    with two_clusters() as (_, home, ship):
        put(home, "a/album", "Album")
        call(home, "PUT", "a/album", file_path(IMAGE), IMAGE)
        weft("renew", home.data, "a/album")
        copy(home.data, "a/album", ship.url, "b/album")
        expect(call(ship, "GET", "b/album", file_path(IMAGE)) == IMAGE, True, "the file from the directory")
        here, there = (json.loads(node.get("/v1/docs?fingerprints=1").body)["documents"][0] for node in (home, ship))
        expect(here["fingerprint"], there["fingerprint"], "the fingerprint")


def a_link_sets_no_times():
    """whoever only has a link for writing cannot hide an import among old versions"""
    with two_clusters(guarded=True) as (_, node, _):
        ada = "Bearer " + node.token("Ada", "*=write")
        put(node, "a", "text", Authorization=ada)
        key = weft("link", node.data, "a", "write").stdout.decode().strip().split("#k=")[1]
        guest = "Bearer " + json.loads(node.request("POST", "/v1/pass", key).body)["pass"]
        for agent, credential, wanted in ((1, guest, False), (2, ada, True)):
            other = Document("a")
            other.set_agent(agent)
            other.insert(0, "!")
            times = b"\0\1" + struct.pack("<Q", agent) + b"\1\1\2"  # one operation in 1970
            call(node, "POST", "a", "/import?epoch=" + "0" * 48,
                 struct.pack("<I", len(times)) + times + other.own(agent, 0), Authorization=credential)
            expect(b"1970" in weft("blame", node.data, "a").stdout, wanted, f"agent {agent} is backdated")


def hostile_imports():
    """an import cannot backdate edits, bring junk, or fail the edits of others"""
    with Cluster(1).start() as cluster:
        node, query = cluster[0], "/import?epoch=" + "0" * 48
        ada = Editor("a", agent=1).connect(node.address)
        ada.insert(0, "text")
        ada.wait_acked()
        times = weft("blame", node.url, "a").stdout
        for body in (b"x", b"\xff" * 9, bytes(4), b"\1\0\0\0\0junk"):
            call(node, "POST", "a", query, body, status=400)
        call(node, "POST", "a", "/import", b"x", status=412)
        call(node, "POST", "b", query, b"x", status=412)
        other = Document("a")
        other.apply(ada.replica.own(1, 0))
        other.set_agent(2)
        other.insert(4, "!")
        first = other.own(2, 0)
        backdating = b"\0\1" + struct.pack("<Q", 1) + b"\1\x7f\2"  # agent 1: 127 operations in 1970
        call(node, "POST", "a", query, struct.pack("<I", len(backdating)) + backdating + first)
        ada.insert(4, "s")
        ada.wait_acked()
        rows = weft("blame", node.url, "a").stdout
        expect(b"1970" in rows + times, False, rows)
        other.insert(0, "lost")
        other.set_agent(3)
        other.insert(2, "needs the lost one")
        call(node, "POST", "a", query, bytes(4) + other.own(3, 0), status=422)
        expect(ada.errors, [], "errors of somebody else")


def with_shards():
    """all documents with a prefix are copied from and to a cluster with shards"""
    with Cluster(1).start() as other, Cluster(1) as sharded:
        first = sharded[0]
        first.shard = "a"
        sharded.add_shard("b")
        sharded.start().move("512-1023", "b")
        laptop, names = other[0], [f"n/{number}" for number in range(12)]
        for name in names:
            put(laptop, name, name)
            call(laptop, "PUT", name, file_path(name.encode()), name.encode())
        expect("12 new" in copy(laptop.url, "--prefix", "n/", first.url), True, "into the shards")
        counts = [len(weft("ls", node.data).stdout.splitlines()) for node in sharded]
        expect(min(counts) > 2, True, f"documents of each shard: {counts}")
        for name in names:
            weft("put", first.url, name, stdin=f"{name} edited".encode())
        expect("12 merged" in copy(first.url, "--prefix", "n/", laptop.url), True, "and back")
        copy(first.url, "--prefix", "", f"{other.folder}/all.weft")
        for place in (first.url, laptop.url):
            weft("verify", "--all", "--nodes", f"{other.folder}/all.weft,{place}")


run(whole_documents, both_ways, interrupted, drafts, conflicts,
    refusals, too_large, too_much_memory, archives_merge, with_access_control,
    names_are_used_again, unchanged_documents, files_after_a_renewal,
    hostile_imports, a_link_sets_no_times, with_shards)
