#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""What people do not get: viewers nothing beyond the text, and nobody a right that was taken back."""
import base64
import contextlib
import hashlib
import hmac
import http.client
import json
import os
import time
from collections.abc import Iterator

from support.cluster import Cluster, Failed, Node, wait_until, weft
from support.tap import run

JSON = "application/vnd.weft.rich+json"
SECRET = os.urandom(32).hex()


def expect(came: object, wanted: object, what: str) -> None:
    if came != wanted:
        raise Failed(f"{what}: wanted {wanted!r}, came {came!r}")


class Person:
    """Somebody with a token or a link."""

    def __init__(self, node: Node, credential: str) -> None:
        self.node, self.headers = node, {"Authorization": f"Bearer {credential}"}

    def ask(self, method: str, path: str, body: str | bytes | dict | None = None, **fields: str) -> tuple[int, str]:
        fields = {key.replace("_", "-"): value for key, value in fields.items()}
        body = json.dumps(body) if isinstance(body, dict) else body
        response = self.node.request(method, path, body, {**self.headers, **fields})
        return response.status, response.body.decode()

    def get(self, path: str, **fields: str) -> dict:
        return json.loads(self.ask("GET", path, **fields)[1])

    def link(self, pattern: str, right: str, **more: str) -> "Person":
        status, answer = self.ask("POST", "/v1/links", {"document": pattern, "right": right, **more})
        expect(status, 200, f"a link to {right} {pattern}: {answer}")
        return Person(self.node, json.loads(answer)["url"].split("#k=")[1])

    def right(self, name: str) -> str:
        return self.get(f"/v1/access/{name}").get("right", "none")

    def upload(self, name: str, content: str) -> str:
        digest = hashlib.blake2b(content.encode(), digest_size=32).hexdigest()
        expect(self.ask("PUT", f"/v1/docs/{name}/files/{digest}", content.encode())[0], 201, "an upload")
        return digest

    def files(self, name: str, digests: dict[str, str]) -> list[str]:
        """Returns the keys of the files that this person gets."""
        return [key for key, digest in digests.items() if self.ask("GET", f"/v1/docs/{name}/files/{digest}")[0] == 200]


def encode(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def sign_in(node: Node, name: str, **claims: object) -> Person:
    claims = {"aud": "weft", "sub": name, "iat": int(time.time()), "exp": int(time.time()) + 600, **claims}
    signed = ".".join(encode(json.dumps(part).encode()) for part in ({"alg": "HS256"}, claims))
    return Person(node, f"{signed}.{encode(hmac.digest(SECRET.encode(), signed.encode(), 'sha256'))}")


@contextlib.contextmanager
def guarded() -> Iterator[tuple[Node, Person]]:
    """Gives a node with access control, and its manager."""
    with Cluster(1) as cluster:
        node, secret = cluster[0], os.path.join(cluster.folder, "secret")
        with open(secret, "w", encoding="ascii", opener=lambda path, flags: os.open(path, flags, 0o600)) as file:
            file.write(SECRET)
        node.options = ["--auth-secret", secret]
        node.start()
        yield node, sign_in(node, "ada", weft={"*": "manage"})


def synced_images() -> None:
    """a viewer gets the images that a plain text shows, however it spells their addresses"""
    with guarded() as (_, ada):
        shown = {"map.png": "![](map.png)", "my pictures/ä.png": "![](my%20pictures/%C3%A4.png 'title')",
                 "b c.png": "![](<b c.png>)", "/deep/wiki.png": "![[wiki.png|300]]", "tag.png": '<img src="tag.png">',
                 "ref.png": "![][1]\n\n[1]: ref.png", "a(1).png": r"![](a\(1\).png)"}
        gone = {"passport.png": "I have removed passport.png", "old/map.png": "", "p.png": "", "tag": ""}
        ada.ask("PUT", "/v1/docs/trip", "\n\n".join([*shown.values(), *gone.values()]))
        digests = {address: ada.upload("trip", address) for address in [*shown, *gone]}
        ada.ask("PATCH", "/v1/docs/trip/data", {f"image/{address}": digest for address, digest in digests.items()})
        for person, wanted in ((ada.link("trip", "view"), [*shown]), (ada.link("trip", "read"), [*digests])):
            expect(person.files("trip", digests), wanted, "files")
            for data in (person.get("/v1/docs/trip/data"), person.get("/v1/docs/trip", Accept=JSON)["attrs"]):
                expect(sorted(data), sorted(f"image/{address}" for address in wanted), "keys")


def rich_images() -> None:
    """a viewer gets no image that was removed or is only suggested, even after a renewal"""
    with guarded() as (_, ada):
        ada.ask("PUT", "/v1/docs/trip", "")
        digests = {name: ada.upload("trip", name) for name in ("shown", "cover", "unnamed", "removed", "suggested")}

        def write(*names: str) -> None:
            images = [{"type": "image", "attrs": {"src": f"files/{digests[name]}"},
                       "marks": [{"type": "insertion", "attrs": {"id": "a"}}] * (name == "suggested")}
                      for name in names]
            content = {"type": "doc", "content": [{"type": "paragraph", "content": images}]}
            expect(ada.ask("PUT", "/v1/docs/trip", content, Content_Type=JSON)[0], 200, "PUT")

        write("shown", "removed")
        write("shown", "suggested")
        ada.ask("PATCH", "/v1/docs/trip/data", {"cover": digests["cover"]})
        viewer = ada.link("trip", "view")
        expect(viewer.files("trip", digests), ["shown", "cover", "unnamed"], "files")
        ada.ask("POST", "/v1/docs/trip/renew")
        expect(viewer.files("trip", digests), ["shown", "cover"], "files after a renewal")


def folders() -> None:
    """only readers, and viewers of a pattern, learn a document's folder; only readers learn its file's name"""
    with guarded() as (node, ada):
        ada.ask("PUT", "/v1/docs/list?rich=1", "Bring your badge", Content_Type="text/markdown")
        ada.ask("PATCH", "/v1/docs/list/data", {"title": "Checklist", "fileTitle": "Dismissal", "folder": "HR/Layoffs"})
        for query in ("folders", "docs?search=badge"):
            wait_until(lambda query=query: "Layoffs" in ada.ask("GET", f"/v1/{query}")[1], 20, "the index")
        for pattern, right, folder, name in (("list", "view", False, False), ("l*", "view", True, False),
                                             ("list", "read", True, True)):
            person = ada.link(pattern, right)
            for path in ("docs", "docs?sort=changed", "docs?search=badge", "folders", "docs/list/data", "docs/list"):
                answer = person.ask("GET", f"/v1/{path}", Accept=JSON)[1]
                expect(("Layoffs" in answer, "Dismissal" in answer), (folder, name and "/list" in path),
                       f"{path} with {right} {pattern}: {answer}")
                expect("Checklist" in answer, path != "folders", f"the title in {path}")
            for query in ("folder=HR", "folder=HR&search=badge", "folder=HR&sort=changed"):
                expect(len(person.get(f"/v1/docs?{query}")["documents"]), folder, f"{query} with {right} {pattern}")

        connection = http.client.HTTPConnection(node.address, 9338, timeout=20)
        connection.request("GET", "/v1/docs/list/changes", headers=ada.link("list", "view").headers)
        events = (line for line in connection.getresponse() if line.startswith(b"data:"))
        next(events)
        for key, is_named in (("image/passport.png", False), ("title", True)):
            ada.ask("PATCH", "/v1/docs/list/data", {key: "x"})
            expect(key.encode() in next(events), is_named, f"{key} in the change feed")
        connection.close()


def lowered_grants() -> None:
    """lowering a grant ends the person's links above it for good, and no others"""
    with guarded() as (node, ada):
        def grant(right: str, pattern: str = "hr-*") -> bool:
            return b"links" in weft("access", "grant", node.data, "bob", right, pattern).stderr

        def rights() -> list[str]:
            return [link.right(name) for link, name in links]

        bob = sign_in(node, "bob")
        expect([grant("write"), grant("write", "hr-own"), grant("write", "it-*")], [False] * 3, "notices")
        writing = bob.link("hr-1", "write")
        links = [(writing, "hr-1"), (writing.link("hr-1", "write"), "hr-1"), (bob.link("hr-*", "read"), "hr-1"),
                 (bob.link("hr-own", "write"), "hr-own"), (bob.link("it-1", "write"), "it-1"),
                 (ada.link("hr-1", "write"), "hr-1")]
        expect((grant("manage"), grant("write"), rights()),
               (False, True, ["write", "write", "read", "write", "write", "write"]), "raised and lowered again")
        expect((grant("read"), rights()), (True, ["none", "none", "read", "write", "write", "write"]), "read")
        expect((grant("none"), rights()), (True, ["none", "none", "none", "write", "write", "write"]), "none")
        grant("write")
        links.append((bob.link("hr-1", "write"), "hr-1"))
        expect(rights(), ["none", "none", "none", "write", "write", "write", "write"], "granted again")
        grant("none")
        expect(rights()[-1], "none", "a link from the same second")
        expect(sorted(ada.get("/v1/access")["lines"]), ["grant bob write hr-own", "grant bob write it-*"], "the list")
        for right, pattern, kept in (("none", "*", [b"hr-own", b"it-*"]), ("read", "it-1", [b"it-*"]),
                                     ("write", "it-2", []), ("none", "other", [])):
            said = weft("access", "grant", node.data, "bob", right, pattern).stderr
            expect([line.split()[-4][:-1] for line in said.splitlines() if b"still write" in line], kept, pattern)


def lowered_groups_and_invitations() -> None:
    """a link ends with the grant of its creator's group, and an invitation with its manager's"""
    with guarded() as (node, ada):
        cem = sign_in(node, "cem", groups=["hr"])
        for end in (("grant", node.data, "group:hr", "none", "hr-*"), ("revoke", node.data, "group:hr")):
            weft("access", "grant", node.data, "group:hr", "write", "hr-*")
            weft("access", "grant", node.data, "cem", "write", "hr-*")
            link = cem.link("hr-1", "write")
            weft("access", "grant", node.data, "cem", "none", "hr-*")
            expect(link.right("hr-1"), "write", "while the group has the right")
            link = cem.link("hr-1", "write")
            weft("access", *end)
            expect(link.right("hr-1"), "none", f"after {end[0]}")

        weft("access", "grant", node.data, "cem", "manage", "*")
        people = [cem.link("*", "manage", name="Dora"), cem.link("*", "write", name="Emil")]
        weft("access", "grant", node.data, "cem", "write", "*")
        expect([person.right("a") for person in people], ["none", "write"], "invited people")
        expect([row["name"] for row in ada.get("/v1/people")["people"]], ["Emil"], "their list")


run(synced_images, rich_images, folders, lowered_grants, lowered_groups_and_invitations)
