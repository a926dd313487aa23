#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Programs that edit beside people: ?base=, find and replace, and undoing an author."""
import hashlib
import json
import os
import struct
import time

from support.client import Editor
from support.cluster import Cluster, Failed, wait_until, weft
from support.tap import run

MARKDOWN = "text/markdown"
RICH_JSON = "application/vnd.weft.rich+json"


def same(came, wanted):
    if came != wanted:
        raise Failed(f"{came!r} instead of {wanted!r}")


def read(node, name, accept="text/plain"):
    response = node.get(node.document(name), headers={"Accept": accept})
    same(response.status, 200)
    token = response.headers["X-Weft-Version"]
    same(len(token) < 1024, True)
    return response.body.decode(), token


def send(node, name, text, base=None, method="PUT", kind="text/plain", query="", **fields):
    headers = {"Content-Type": kind, **{f"X-Weft-{key}": value for key, value in fields.items()}}
    return node.request(method, node.document(name, f"?base={base}" if base else query), text.encode(), headers)


def put(node, name, text, base=None, **options):
    """Returns the token in the response. Retries while the node does not have the base yet."""
    def attempt():
        response = send(node, name, text, base, **options)
        return response if response.status != 503 else None

    response = wait_until(attempt, 20, "a node that has the base")
    if response.status >= 300:
        raise Failed(f"PUT {name}: {response.status} {response.body!r}")
    return response.headers["X-Weft-Version"]


def patch(node, name, changes, base=None, **fields):
    return send(node, name, json.dumps(changes), base, "PATCH", "application/json", **fields).status


def refusal(response):
    return response.status, json.loads(response.body)["reason"]


def a_stream_at_changing_nodes():
    """a program streams to changing nodes while somebody types, with one agent for each node"""
    with Cluster(2).start() as cluster:
        put(cluster[0], "d", "Present:\n\nSummary:")
        person = Editor("d")
        person.connect(cluster[0].address)
        person.wait_synced()
        text, token = read(cluster[0], "d")
        for number in range(10):
            person.insert(len("Present:") + number, str(number))
            person.wait_acked()
            text += f" w{number}"
            token = put(cluster[number % 2], "d", text, token, Author="bot")
        same(cluster.wait_equal("d"), text.replace("Present:", "Present:0123456789"))
        same(cluster[0].digest("d")["agents"], 4)
        token = read(cluster[0], "d")[1]
        cluster[0].stop()
        cluster[0].start()
        same(read(cluster[0], "d")[1], token)  # now from the store, without loading the document


def one_token_used_many_times():
    """edits from one token all merge, even at nodes that cannot reach each other; a retry with an id is one edit"""
    with Cluster(2).start() as cluster:
        first, second = cluster
        token = put(first, "d", "a\nb\nc\nd\n")
        cluster.wait_equal("d")
        second.stop()
        late = put(first, "d", "a 1\nb\nc\nd\n", token)
        put(first, "d", "a\nb 2\nc\nd\n", token)
        answers = [put(first, "d", "a\nb\nc\nd 4\n", token, Id="00000000000000aa") for _ in range(2)]
        for other in ("a\nb\nc\nd 5\n", "a\nb\nc\nd 44\n"):
            same(send(first, "d", other, token, Id="00000000000000aa").status, 409)
        same(send(first, "d", "x", token, Id="00000000000000bb.3").status, 409)
        first.stop()
        second.start()
        same(refusal(send(second, "d", "x", late)), (503, "behind"))
        same(refusal(second.get(second.document("d", f"?base={late}"))), (503, "behind"))
        put(second, "d", "a\nb\nc 3\nd\n", token)
        answers.append(put(second, "d", "a\nb\nc\nd 4\n", token, Id="00000000000000aa.0"))
        same(len(set(answers)), 1)
        first.start()
        same(cluster.wait_equal("d"), "a 1\nb 2\nc 3\nd 4\n")
        same(json.loads(first.get("/v1/recovery").body)["recovery"], [])


def unchanged_lines_stay_whole():
    """if two edits add lines around the same short line, it is neither doubled nor cut apart"""
    with Cluster(1).start() as cluster:
        node = cluster[0]
        for name, query, end in (("plain", "", "\n"), ("rich", "?rich=1", "\n\n")):
            for base, *texts in ((["line 17"], ["line from a 18", "line from a 19", "line 17", "line 20"],
                                  ["line 21", "line 17", "22"]),
                                 (["22", "line 23"], ["line 26", "25", "22", "line 24", "line 23"],
                                  ["29", "27", "22", "28", "line 23"])):
                token = put(node, name, end.join(base) + end, kind=MARKDOWN, query=query)
                for lines in texts:
                    put(node, name, end.join(lines) + end, token, kind=MARKDOWN)
                same(sorted(read(node, name, MARKDOWN)[0].strip().split(end)), sorted({*texts[0], *texts[1]}))


def merged_by_node(node, name, base, *texts, **options):
    """Sends each text from the same base. Returns the result, and the last response's number of conflicts."""
    token = put(node, name, base, kind=MARKDOWN, **options)
    responses = [send(node, name, text, token, kind=MARKDOWN) for text in texts]
    same({response.status for response in responses}, {200})
    return read(node, name, MARKDOWN)[0], int(responses[-1].headers["X-Weft-Conflicts"] or 0)


def whole_texts_merge_by_words():
    """the same change arrives once, and different changes of one word are both kept, in plain and in rich text"""
    table = "| a | b |\n| --- | --- |\n| 1 | 2 |\n"
    with Cluster(1).start() as cluster:
        for number, (base, first, second, *wanted) in enumerate([
            ("On Friday.\n", "On Saturday.\n\n## Bring\n\n- a **map**\n", None),
            ("- [ ] boots\n", "- [x] boots\n- [ ] map\n", None),
            (table, table + "| tea | 4 |\n", None),
            ("a\n\nz\n", "a\n\n# one\n\nz\n", "a\n\n# one\n\n*two*\n\nz\n"),
            ("a\n\nz\n", "a\n\nz ![](a.png)\n", None),
            ("red boots\n", "blue boots\n", "red shoes\n", ("blue shoes\n", 0)),
            ("Pay 120 now\n", "Pay 150 now\n", "Pay 125 now\n", ("Pay 150 125 now\n", 1), ("Pay 125 150 now\n", 1)),
            ("At 10:30.\n", "At 11:30.\n", "At 10:45.\n", ("At 11:30 10:45.\n", 1), ("At 10:45 11:30.\n", 1)),
        ]):
            second = second or first
            for query in ("", "?rich=1"):
                for order, texts in enumerate([(first, second), (second, first)]):
                    came = merged_by_node(cluster[0], f"{number}-{order}-{len(query)}", base, *texts, query=query)
                    same(came, came if came in wanted else (wanted or [(second, 0)])[0])


def conflicts_are_listed():
    """the answer to a PUT or a PATCH lists the first places, with quotes, and the header counts all of them"""
    keys, house = "## Keys\n\nDo not share the key.\n", "## House\n\nLock the door.\n\nWater the plants on Mondays.\n"
    with Cluster(1).start() as cluster:
        node = cluster[0]
        for query in "", "?rich=1":
            for method in "PUT", "PATCH":
                name = f"{method}-{len(query)}"
                token = put(node, name, f"{keys}\n{house}\nPay 10.\n", kind=MARKDOWN, query=query)
                first = send(node, name, f"{house}\nPay 20.\n", token, kind=MARKDOWN)
                same((first.headers["X-Weft-Conflicts"], "conflicts" in json.loads(first.body)), (None, False))
                changes = [{"find": "key.", "replace": "key!"}, {"find": "10", "replace": "30"}]
                response = (send(node, name, f"{keys}\n{house}\nPay 30.\n".replace("y.", "y!"), token, kind=MARKDOWN)
                            if method == "PUT" else
                            node.request("PATCH", node.document(name, f"?base={token}"), json.dumps(changes).encode(),
                                         {"Content-Type": "application/json"}))
                last = read(node, name, MARKDOWN)[0].splitlines()[-1]
                same((response.headers["X-Weft-Conflicts"], json.loads(response.body)["conflicts"]), ("2", [
                    {"kind": "dropped", "whose": "yours", "written": "Do not share the key!"},
                    {"kind": "overlap", "whose": "both", "line": 7, "text": last}]))

        # The worker merges a document of this size.
        base = "".join(f"Item {number} costs 10 euros.\n\n" for number in range(30)) + "The end of it all.\n" * 30000
        token = put(node, "large", base)
        response = [send(node, "large", base.replace("costs 10", f"costs {price}"), token) for price in (20, 30)][-1]
        lines = [place["line"] for place in json.loads(response.body)["conflicts"]]
        same((response.headers["X-Weft-Conflicts"], lines), ("30", list(range(1, 41, 2))))


def replacements_merge_by_words():
    """a PATCH that finds and replaces makes up no word and counts once, but the same line can be appended twice"""
    with Cluster(1).start() as cluster:
        node = cluster[0]
        for number, (first, second, *wanted) in enumerate([
            ({"find": "120", "replace": "150"}, {"find": "120", "replace": "125"},
             "Pay 150 125 on Friday", "Pay 125 150 on Friday"),
            ({"find": "Friday", "replace": "Saturday"}, None, "Pay 120 on Saturday"),
            ({"append": "!"}, None, "Pay 120 on Friday!!"),
        ]):
            for query in ("", "?rich=1"):
                name = f"{number}-{len(query)}"
                token = put(node, name, "Pay 120 on Friday", kind=MARKDOWN, query=query)
                same([patch(node, name, change, token) for change in (first, second or first)], [200, 200])
                came = read(node, name)[0].strip()
                same(came, came if came in wanted else wanted[0])


def only_copies_are_dropped():
    """rows and images that only look alike in the text both stay, and so does a comment on the first copy"""
    table = "| a | b |\n| --- | --- |\n| 1 | 2 |\n"
    with Cluster(1).start() as cluster:
        node = cluster[0]
        for name, base, *added in (("rows", table, "| tea | 4 |\n", "| tea | 5 |\n"),
                                   ("images", "a\n", "\n![](a.png)\n", "\n![](b.png)\n")):
            came, _ = merged_by_node(node, name, base, *(base + each for each in added), query="?rich=1")
            same(came, came if came == base + added[1] + added[0] else base + added[0] + added[1])
        token = put(node, "suggested", "Leave\n", kind=MARKDOWN, query="?rich=1")
        tree = json.loads(read(node, "suggested", RICH_JSON)[0])
        tree["content"][0]["content"].append({"type": "text", "text": " now", "marks": [{"type": "insertion"}]})
        put(node, "suggested", json.dumps(tree), token, kind=RICH_JSON)
        put(node, "suggested", "Leave now\n", token, kind=MARKDOWN)
        same(node.text("suggested"), "\nLeave now now")  # the suggestion may still be rejected
        for agent in ("0000000000000001", "7fffffffffffffff"):
            token = put(node, agent, "On Friday.")
            put(node, agent, "On Saturday.", token)
            node.request("POST", node.document(agent, "/comments"), json.dumps({"from": 3, "to": 11, "body": "Why?"}))
            tokens = {put(node, agent, "On Saturday.", token, Id=agent) for _ in range(2)}
            put(node, agent, "On Saturday at noon.", tokens.pop(), Id=agent)
            [comment] = json.loads(node.get(node.document(agent, "/comments")).body)["comments"]
            same((tokens, node.text(agent), comment["quote"]), (set(), "On Saturday at noon.", "Saturday"))


def many_past_authors():
    """a token stays small after many authors, and works at a node that got the edits in another order"""
    with Cluster(2).start() as cluster:
        first, second = cluster
        token = put(first, "d", "top\n")
        lines = "".join(f"line {number}\n" for number in range(70))
        for number in range(70):
            same(patch(first, "d", [{"append": f"line {number}\n"}], Author=f"author {number}"), 200)
        cluster.wait_equal("d")
        second.stop()
        same(patch(first, "d", [[0, 0, "A"]]), 200)
        first.stop()
        second.start()
        same(patch(second, "d", [{"append": "Z"}]), 200)  # the nodes get these two in different orders
        second.stop()
        first.start()
        text, token = read(first, "d")
        second.start()
        token = put(second, "d", text.replace("top", "top one"), token)
        put(first, "d", text.replace("top", "top one two"), token)
        same(cluster.wait_equal("d"), f"Atop one two\n{lines}Z")


def forge(name, entries):
    """Makes the token of any version vector whose numbers are below 128."""
    def digest(data):
        return hashlib.blake2b(struct.pack("<Q", len(name)) + name.encode() + data, digest_size=16).digest()

    vector = bytes([len(entries)]) + b"".join(struct.pack("<QB", *entry) for entry in sorted(entries))
    token = bytes(24) + struct.pack("<Q", sum(end for _, end in entries)) + digest(vector)[:8] + vector
    return (token + digest(token)[:4]).hex()


def bad_tokens():
    """tokens that are damaged, forged, of another document or from before a renewal change nothing"""
    with Cluster(1).start() as cluster:
        node = cluster[0]
        token = put(node, "d", "one", Author="Ada")
        put(node, "d", "one two", token, Id="0000000000000002")
        flipped = token[:70] + ("0" if token[70] != "0" else "1") + token[71:]
        without_causes = forge("d", [(2, 4)])
        for bad in ("x", token[:-2], token + "00", flipped, "0" * 2000, put(node, "other", "one"), without_causes):
            same(refusal(send(node, "d", "lost", bad)), (400, "bad_request"))
        same(refusal(send(node, "d", "lost", forge("d", [(2, 100)]))), (410, "unknown_base"))
        same(node.text("d"), "one two")
        node.request("POST", node.document("d", "/renew"))
        same(refusal(send(node, "d", "lost", token)), (410, "renewed"))
        same(node.text("d"), "one two")
        node.request("DELETE", node.document("d"))
        same(refusal(send(node, "d", "lost", token)), (410, "deleted"))
        same(refusal(node.get(node.document("d", f"?base={token}"))), (410, "deleted"))


def tokens_and_rights():
    """only people who may read the history get a token, and nobody writes as another person's agent"""
    with Cluster(1) as cluster:
        node, secret = cluster[0], cluster.folder + "/secret"
        with open(secret, "w", encoding="utf-8") as file:
            file.write("0123456789abcdef" * 4)
        os.chmod(secret, 0o600)
        node.options = ["--auth-secret", secret]
        node.start()

        def ask(who, right, method, query="", body=None, **headers):
            token = weft("token", "make", "--secret", secret, "--sub", who, "--name", who, f"d={right}").stdout
            headers["Authorization"] = f"Bearer {token.decode().strip()}"
            return node.request(method, node.document("d", query), body, headers)

        base = "?base=" + ask("ada", "write", "PUT", body="one").headers["X-Weft-Version"]
        same(ask("eve", "view", "GET").headers["X-Weft-Version"], None)
        same([ask("eve", "view", "GET", base).status, ask("eve", "read", "PUT", base, "x").status], [403, 403])
        agent = {"X-Weft-Id": "00000000000000aa"}
        later = "?base=" + ask("ada", "write", "PUT", base, "one two", **agent).headers["X-Weft-Version"]
        same(ask("eve", "write", "PUT", later, "one two three", **agent).status, 409)
        same(ask("eve", "write", "PUT", later, "one two three").status, 200)
        same(ask("ada", "write", "POST", "/undo?author=eve&since=2020-01-01").status, 200)
        same(ask("ada", "read", "GET").body, b"one two")


def rich_formats():
    """Markdown and JSON merge from their base too"""
    with Cluster(1).start() as cluster:
        node = cluster[0]
        put(node, "d", "# Plan\n\nCall Ada\n\nBuy milk\n", kind=MARKDOWN, query="?rich=1")
        markdown, token = read(node, "d", MARKDOWN)
        tree, _ = read(node, "d", RICH_JSON)
        put(node, "d", markdown.replace("Ada", "**Ada**"), token, kind=MARKDOWN)
        put(node, "d", tree.replace("Buy milk", "Buy oat milk"), token, kind=RICH_JSON)
        put(node, "d", markdown + "\n- done\n", token, kind=MARKDOWN)
        same(patch(node, "d", {"find": "Call Ada", "replace": "Call Ada now"}, token), 200)
        same(read(node, "d", MARKDOWN)[0].replace("**Ada now**", "**Ada** now"),
             "# Plan\n\nCall **Ada** now\n\nBuy oat milk\n\n- done\n")


def find_and_append():
    """each change of a patch sees the result of the one before, and a patch applies completely or not at all"""
    with Cluster(1).start() as cluster:
        node = cluster[0]
        put(node, "d", "ä😀 aaa ä😀 b")
        for changes, status in [([{"append": "!"}, {"find": "c", "replace": ""}], 422),
                                ([{"find": "aa", "replace": ""}], 422),
                                ([{"find": "c", "replace": "", "all": True}], 422),
                                ([{"find": "", "replace": "x"}], 400),
                                ([{"find": "b"}], 400),
                                ([{"find": "b", "replace": "", "every": True}], 400),
                                ([{"find": "a", "replace": "a" * 1000, "all": True}] * 4, 413)]:
            same((patch(node, "d", changes), node.text("d")), (status, "ä😀 aaa ä😀 b"))
        same(patch(node, "d", [[0, 0, "é"], {"find": "😀", "replace": "😀😀", "all": True}, {"append": " end"},
                               {"find": "b end", "replace": "the end"}, [1, 1, ""]]), 200)
        same(node.text("d"), "é😀😀 aaa ä😀😀 the end")
        unseen = send(node, "d", '{"append": "."}', None, "PATCH", "application/json")
        same((unseen.status, unseen.headers["X-Weft-Version"]), (200, None))  # it could name unseen edits
        put(node, "large", "x" * (4 << 20) + "y")
        same(patch(node, "large", [{"find": "y", "replace": "y"}] * 100), 413)


def undoing_an_author():
    """weft restore --undo-author takes back one author's edits since a time, and keeps all others"""
    with Cluster(1).start() as cluster:
        node = cluster[0]
        put(node, "d", "Keep this. Is old.\n", Author="Ada")
        same(patch(node, "d", {"append": "Good work.\n"}, Author="bot"), 200)
        since = int(time.time()) + 1
        wait_until(lambda: time.time() > since + 0.2, 5, "the next second")
        same(patch(node, "d", [{"find": "Keep this. ", "replace": ""}, {"append": "Junk.\n"}], Author="bot"), 200)
        same(patch(node, "d", [{"find": "old", "replace": "new"}, {"append": "Mine.\n"}], Author="Ada"), 200)
        text, token = read(node, "d")
        put(node, "d", text.replace("Junk", "Rubbish"), token, Author="bot", Id="0000000000000003")
        moment = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(since))
        for _ in range(2):
            weft("restore", node.url, "d", "--undo-author", "bot", "--since", moment)
            same(node.text("d"), "Keep this. Is new.\nGood work.\nMine.\n")
        for author, when in (("bo", moment), ("bot", "never")):
            same(weft("restore", node.url, "d", "--undo-author", author, "--since", when, check=False).returncode, 4)


run(a_stream_at_changing_nodes, one_token_used_many_times, many_past_authors, unchanged_lines_stay_whole,
    whole_texts_merge_by_words, replacements_merge_by_words, only_copies_are_dropped, bad_tokens, tokens_and_rights,
    conflicts_are_listed, rich_formats, find_and_append, undoing_an_author)
