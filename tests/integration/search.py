#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Search in all texts, with real nodes and their SQLite files."""
import http.client
import json
import os
import pathlib
import secrets
import shutil
import unicodedata
import urllib.parse

from support.cluster import Cluster, Failed, wait_until, weft
from support.tap import run


def expect(found, wanted, what):
    if found != wanted:
        raise Failed(f"{what}: {found!r} instead of {wanted!r}")


def put(node, name, text, headers=None, **data):
    """Writes a document's text, and the values of its root."""
    headers = headers or {}
    expect(node.request("PUT", node.document(name), body=text.encode(), headers=headers).status < 300, True, name)
    if data:
        set_data(node, name, headers, **data)


def set_data(node, name, headers=None, **data):
    response = node.request("PATCH", node.document(name, "/data"), body=json.dumps(data), headers=headers)
    expect(response.status, 200, name)


def request(node, words, headers=None, **parameters):
    query = urllib.parse.urlencode({"search": words, **parameters}, quote_via=urllib.parse.quote)
    return node.get(f"/v1/docs?{query}", headers=headers)


def search(node, words, **options):
    """Returns the first page that the node calls complete."""
    def complete():
        page = json.loads(request(node, words, **options).body)
        return "documents" in page and "incomplete" not in page and page

    return wait_until(complete, 60, lambda: f"a complete search for {words!r}; {node.tail()}")


def names(page):
    return [row["name"] for row in page["documents"]]


def wait_for(node, words, wanted):
    wait_until(lambda: names(search(node, words)) == wanted, 60, f"{wanted} to be found by {words!r}")


def words_match_in_any_form():
    """every word must begin a word of the title or text, whatever its case, accents or script"""
    with Cluster(1) as cluster:
        cluster.start()
        node = cluster[0]
        filler = "We talked about the budget for next year.\n\n" * 30
        put(node, "minutes", f"{filler}Berta asks the caterer Müller & Söhne in Łódź, Hauptstraße 5.\n{filler}")
        put(node, "scripts", "我们明天在会议室开会。データベースの設計 Ελληνικά हिन्दी cafe\u0301")
        put(node, "handbook/d-0123456789abcdefghjk", "x", title="Résumé")
        put(node, "drawing", "x")
        for words, wanted in {
            "muller CATERER": ["minutes"], "cat sohn": ["minutes"], "lodz hauptstrasse": ["minutes"],
            "aterer": [], "caterer nothing": [], "会议": ["scripts"], "议": ["scripts"], "会议室": ["scripts"], "议会": [],
            "ベース": ["scripts"], "ελληνικα": ["scripts"], "हिन्": ["scripts"], "café": ["scripts"],
            "draw": ["drawing"], "b m": ["minutes"],
            "resume handbook": ["handbook/d-0123456789abcdefghjk"], "0123": [], "minutes berta": ["minutes"],
            # None of this is FTS5's syntax.
            '"caterer': ["minutes"], "caterer OR x": [], "NOT": [], "text:caterer": [], "(^caterer*)-": ["minutes"],
            "*": [], "\0'\\": [], "b " * 128: ["minutes"],
        }.items():
            expect(names(search(node, words)), wanted, words)
        expect(request(node, "word " * 1000).status in (400, 414, 431), True, "a thousand words")
        expect(request(node, "x", after="9" * 30).status, 400, "a position that is too large")
        expect(search(node, "minutes muller")["documents"][0]["excerpt"][:52],
               "… year. Berta asks the caterer Müller & Söhne in Łód", "the excerpt")
        for place in (node.url, node.data):
            expect(weft("search", place, "sohne", "berta").stdout.decode().split("\t")[:2], ["minutes", "-"], place)


def addresses_are_found():
    """the address behind a link's label is found, also without a node, but not that of another document"""
    with Cluster(1).start() as (node,):
        markdown = b"Title\n\nPay at [the **portal**](https://billing.example/start), see [this](?doc=hidden)."
        weft("put", node.url, "note", "--format", "markdown", stdin=markdown)
        wait_for(node, "billing.example", ["note"])
        expect([search(node, word)["documents"][0]["excerpt"] for word in ("billing", "pay")],
               ["https://billing.example/start", "Title Pay at the portal, see this."], "the excerpts")
        expect(names(search(node, "hidden")), [], "a link to a document")
        node.stop()
        expect(weft("search", node.data, "billing").stdout.split(b"\t")[0], b"note", "in the directory")


def words_are_found_as_people_type_them():
    """ligatures, subscripts, soft hyphens and decomposed letters don't hide a word, with or without the index"""
    spellings = {  # typed: written
        "profit": "pro\ufb01t", "co2": "CO₂", "oeuvre": "Œuvre", "encyclopaedia": "encyclopædia", "iban": "ＩＢＡＮ",
        "versicherung": "Ver\u00adsiche\u00adrung", "احمد": "أحمد", "カード": "ｶｰﾄﾞ", "محمد": "\ufdf4",
        "日本人": "\u2f47本\u2f08", "ㅎㅎ": "ㅋㅋㅎㅎ", "🔴": "a🔴", "shipped": "🟢shipped", "900": "₽900",
        "❤": "❤\ufe0f", "🇩🇪": "🇩🇪", "🇪🇩": "🇪🇩", "\u0643\u062a\u0627\u0628": "\u06a9\u062a\u0640\u0627\u0628",
        "\u0634\u06cc\u0631": "\u0634\u064a\u0631", "456": "\u06f4\u06f5\u06f6", "\u0667\u0668": "\u06f7\u06f8",
        **{word: unicodedata.normalize("NFD", word) for word in ("회의록", "がっこう", "Việt")},
    }
    with Cluster(1).start() as (node,):
        for number, written in enumerate(spellings.values()):
            put(node, f"word-{number}", written)
        put(node, "longest", "\ufdfa" * 300)  # each becomes 18 characters
        wait_for(node, "\ufdfa" * 2, ["longest"])
        for options in ([], ["--search", "off"]):
            if options:
                node.stop()
                node.options = [*node.options, *options]
                node.start()
            for number, pair in enumerate(spellings.items()):
                for word in pair:
                    expect(names(json.loads(request(node, word).body)), [f"word-{number}"], f"{word} with {options}")
            expect(names(json.loads(request(node, "かっこう").body)), [], "a word that differs by a voicing mark")


def titles_come_first_and_changes_are_followed():
    """titles come first and match at once; edits, the trash and deletions are followed, also from another node"""
    with Cluster(2) as cluster:
        cluster.start()
        node, other = cluster[0], cluster[1]
        for name in "abcde":
            put(node, name, "the party", **({"title": "Party"} if name in "bc" else {}))
            search(node, "party")
        pages = [search(node, "party", limit=1)]
        while pages[-1]["next"]:
            pages.append(search(node, "party", limit=1, after=pages[-1]["next"]))
        expect([names(page) for page in pages], [["c"], ["b"], ["e"], ["d"], ["a"]], "the pages")
        put(node, "part", "party", title="The")
        put(node, "whole", "x", title="The party")
        put(node, "e", "the party!")
        wait_for(node, "the party", ["whole", "c", "b", "part", "e", "d", "a"])
        for name in ("part", "whole"):
            node.request("DELETE", node.document(name))
        set_data(node, "a", title="Summer", trashed=True)
        expect(names(json.loads(request(node, "summer").body)), ["a"], "a new title")
        expect(names(search(node, "party", trashed=1)), ["a"], "the trash")
        expect(names(search(node, "party", trashed=0, prefix="a")), [], "outside the trash")
        node.request("DELETE", node.document("e"))
        put(node, "d", "the picnic")
        for each in cluster:
            wait_for(each, "picnic", ["d"])
            wait_until(lambda each=each: sorted(names(search(each, "party"))) == ["a", "b", "c"], 60,
                       "deleted text to go")
        other.stop()
        put(node, "late", "picnic")
        other.start()
        wait_for(other, "picnic", ["late", "d"])


def all_pages(node, words, **options):
    pages = [search(node, words, **options)]
    while pages[-1]["next"]:
        pages.append(search(node, words, after=pages[-1]["next"], **options))
    return [name for page in pages for name in names(page)]


def the_best_matches_come_first():
    """the latest 1,000 matches are ranked by their own words, older ones follow, and phrases are checked"""
    with Cluster(1) as cluster:
        cluster.start()
        node = cluster[0]
        put(node, "ancient", "travel expenses, travel expenses")
        put(node, "handbook", "How to claim travel expenses. Keep receipts for travel expenses.")
        put(node, "long", "Nothing else happened. " * 3000 + "Travel expenses rose.")
        put(node, "reversed", "expenses travel; traveller expenses; 议室 会议")
        put(node, "often", "Travel? Travel! More expenses, expenses. 会议室")
        put(node, "once", "Chen will travel. Other expenses were approved.")
        ranked = ["handbook", "ancient", "reversed", "often", "once", "long"]
        expect(names(search(node, "travel expenses")), ranked, "the order")
        expect(all_pages(node, "travel expenses", limit=2), ranked, "the same in pages")
        for words, wanted in {'"travel expenses"': ["handbook", "ancient", "long"],
                              "“expenses travel”": ["ancient", "reversed"],
                              'claim "travel exp': ["handbook"], '"claim travel" "travel receipts"': [],
                              '"会议室"': ["often"]}.items():
            expect(sorted(all_pages(node, words, limit=1)), sorted(wanted), words)
        for number in range(995):
            put(node, f"week {number}", "Chen will travel. Other expenses were approved.")
        found = all_pages(node, "travel expenses", limit=400)
        expect([len(found), len(set(found)), found[0], found[-1]], [1001, 1001, "handbook", "ancient"], "all")


def folders_colleagues_and_concerns_follow_the_rights():
    """folders, colleagues and replies are found at another node, and only in documents that one may see"""
    with Cluster(2) as cluster:
        secret, key = pathlib.Path(f"{cluster.folder}/secret"), pathlib.Path(f"{cluster.folder}/key")
        for path in (secret, key):
            path.write_text(secrets.token_hex(32))
            path.chmod(0o600)
        for each in cluster:
            each.options = [*each.options, "--auth-secret", str(secret), "--cluster-key", str(key)]
            each.start()
        node, other = cluster[0], cluster[1]

        def bearer(name, *grants):
            token = weft("token", "make", "--secret", str(secret), "--sub", name, "--name", name, *grants).stdout
            return {"Authorization": f"Bearer {token.decode().strip()}"}

        def becomes(path, headers, read, wanted):
            def check():
                page = json.loads(other.get(path, headers=headers).body)
                return "next" in page and "incomplete" not in page and read(page) == wanted
            wait_until(check, 60, lambda: f"{wanted} in {other.get(path, headers=headers).body}")

        def concerns(page):
            return [[row["name"], row["comment"]["author"], row["comment"]["body"]] for row in page["documents"]]

        def comment(name, headers, **fields):
            response = node.request("POST", node.document(name, "/comments"), body=json.dumps(fields), headers=headers)
            expect(response.status < 300, True, response.body)
            return json.loads(response.body)

        ada, ben, eve = bearer("Ada", "*=write"), bearer("Ben", "*=view", "team/*=write"), bearer("Eve", "team/b=view")
        put(node, "team/a", "roof", ada, folder="Projects/Roof")
        put(node, "team/b", "roof", ben, folder="Projects")
        put(node, "team/c", "roof", ben, folder="Projects old", trashed=True)
        put(node, "team/d", "roof", ben, folder="no//folder")
        put(node, "vault", "pay", bearer("Cem", "*=write"), folder="Board")
        few = bearer("Few", "a*=view", "team/=view", "team/aa*=view", "team/d=view", "v*=view", "z=view")
        for who, wanted in ((ada, ["Board", "Projects", "Projects/Roof"]), (eve, []), (few, ["Board"])):
            becomes("/v1/folders", who, lambda page: [row["name"] for row in page["folders"]], wanted)
        becomes("/v1/folders?limit=1&after=Board", ada, lambda page: page, {"folders": [{"name": "Projects"}],
                                                                           "next": "Projects"})
        for query in ("", "&sort=changed", "&search=roof"):
            becomes(f"/v1/docs?folder=Projects{query}", ada, lambda page: sorted(names(page)), ["team/a", "team/b"])
        for who, wanted in ((ada, ["Ada", "Ben", "Cem"]), (ben, ["Ada", "Ben"])):
            becomes("/v1/colleagues", who, lambda page: sorted(row["name"] for row in page["colleagues"]), wanted)
        expect(b"Ben" in other.get("/v1/colleagues", headers=eve).body, False, "a viewer learns of authors")

        def invite(name, pattern="*"):
            return weft("link", node.data, pattern, "write", "--name", name).stdout.decode().strip().split("#k=")[1]

        keys = {name: invite(name) for name in ("Dana Lee", "Fay@Example.org", "invite", "Gone")}
        invite("Outsider", "team/a")
        weft("access", "revoke", node.data, "Gone")
        put(node, "dana", "she has written, too", {"Authorization": f"Bearer {keys['Dana Lee']}"})
        everybody = ["Ada", "Ben", "Cem", "Dana Lee", "Fay@Example.org", "invite"]
        for who, wanted in ((ada, everybody), (ben, ["Ada", "Ben"])):
            becomes("/v1/colleagues", who, lambda page: sorted(row["name"] for row in page["colleagues"]), wanted)
        for right in ("read", "comment"):
            page = other.get("/v1/colleagues", headers=bearer("Gil", f"*={right}"))
            expect(b"Fay" in page.body, right == "comment", f"the right to {right} shows who was invited")
        rows, after = [], ""
        while after is not None:
            page = json.loads(other.get(f"/v1/colleagues?limit=1&after={after}", headers=ada).body)
            rows, after = rows + page["colleagues"], page["next"]
        expect(sorted(row["name"] for row in rows), everybody, "the colleagues, page by page")
        fay = json.loads(node.request("POST", "/v1/pass", body=keys["Fay@Example.org"]).body)
        expect({"person": fay["person"], "name": fay["name"]} in rows, True, "she is listed with her own id")

        for name in ("vault", "team/a"):  # Ben may now only view the first one
            thread = comment(name, bearer("Ben", "*=write"), **{"from": 0, "to": 3, "body": "Why?"})["id"]
            comment(name, ada, thread=thread, body="See\nabove")
        becomes("/v1/docs?for_me=1", ben, concerns, [["team/a", "Ada", "See above"]])
        becomes("/v1/docs?for_me=1", ada, concerns, [])
        comment("team/a", ben, thread=thread, body="Thanks")
        becomes("/v1/docs?for_me=1", ada, concerns, [["team/a", "Ben", "Thanks"]])
        becomes("/v1/docs?for_me=1", ben, concerns, [])
        comment("team/a", ben, thread=thread, resolved=True)
        becomes("/v1/docs?for_me=1", ada, concerns, [])


def people_find_only_what_they_may_view():
    """rights apply before paging, so that nothing shows what else there is"""
    with Cluster(1) as cluster:
        node = cluster[0]
        secret = pathlib.Path(f"{node.data}.secret")
        secret.write_text(secrets.token_hex(32))
        secret.chmod(0o600)
        node.options = [*node.options, "--auth-secret", str(secret)]
        node.start()

        def bearer(*grants):
            token = weft("token", "make", "--secret", str(secret), "--sub", grants[0], *grants).stdout
            return {"Authorization": f"Bearer {token.decode().strip()}"}

        admin, guest = bearer("*=manage"), bearer("shared=view", "team/*=read", "team/a=write", "trashed=view")
        for name in ("shared", "shared too", "team/a", "team", "team/b", "trashed", "vault"):
            put(node, name, "salaries", admin)
        set_data(node, "trashed", admin, trashed=True)
        expect(len(names(search(node, "salaries", headers=admin))), 7, "what a manager finds")
        page = search(node, "salaries", headers=guest, limit=3, trashed=0)
        expect((sorted(names(page)), page["next"]), (["shared", "team/a", "team/b"], None), "what a guest finds")
        expect("trashed" in names(search(node, "salaries", headers=guest)), False, "text in the trash, for a viewer")
        expect(search(node, "vault", headers=guest), {"documents": [], "next": None}, "a name that is not shared")
        expect(request(node, "salaries").status, 401, "without a credential")
        put(node, "shared", "salaries of the board", admin)
        wait_until(lambda: "board" in str(search(node, "board", headers=guest)["documents"][:1]), 30, "the index")
        put(node, "shared", "salaries", admin)
        expect("board" in str(search(node, "salaries", headers=guest)), False, "deleted text, for a viewer")


def viewers_get_no_suggested_or_trashed_text():
    """suggested text is in no list or search, and viewers get it neither as plain text nor as changes"""
    with Cluster(1, options=["--public-url", "https://docs.example.org"]) as cluster:
        node = cluster[0]
        node.start()
        writer, viewer = ({"Authorization": "Bearer " + weft("link", node.data, "*", right).stdout.decode()
                           .split("#k=")[1].strip()} for right in ("write", "view"))

        def write(*parts):
            content = [{"type": "text", "text": words, "marks": [{"type": mark} for mark in marks]}
                       for words, *marks in parts]
            put(node, "plan", json.dumps({"type": "doc", "content": [{"type": "paragraph", "content": content}]}),
                {**writer, "Content-Type": "application/vnd.weft.rich+json"})

        def watch(headers):
            connection = http.client.HTTPConnection(urllib.parse.urlsplit(node.url).netloc, timeout=60)
            connection.request("GET", node.document("plan", "/changes"), headers=headers)
            for line in connection.getresponse():
                if line.startswith(b"data: "):
                    event = json.loads(line[6:])
                    yield event["patches"] if "patches" in event else (event["text"], event["length"])

        write(["Café "], ["red"])
        early, full = watch(viewer), watch(writer)
        expect([next(early), next(full)], [("\nCafé red", 9)] * 2, "before the suggestion")
        write(["Café "], ["red", "deletion"], [" zebra", "insertion"])
        late = watch(viewer)
        expect([next(early), next(late), next(full)], [("\nCafé red", 9)] * 2 + [[[9, 0, " zebra"]]], "suggested")
        wait_until(lambda: "excerpt" in str(search(node, "red", headers=viewer)), 30, "the index has the edit")
        expect([row["excerpt"] for row in search(node, "red", headers=viewer)["documents"]], ["Café red"], "excerpt")
        expect(names(search(node, "zebra", headers=viewer)), [], "a search for suggested text")
        expect(json.loads(node.get("/v1/docs", headers=viewer).body)["documents"][0]["first_line"], "Café red", "list")
        write(["Café "], ["red"], [" zebra"])
        expect([next(early), next(late)], [("\nCafé red zebra", 15)] * 2, "accepted")
        write(["Café "], ["red"], [" zebra!"])
        expect(next(early), [[15, 0, "!"]], "patches resume")
        set_data(node, "plan", writer, trashed=True)
        expect([next(early), next(watch(viewer))], [("", 0)] * 2, "in the trash")
        set_data(node, "plan", writer, trashed=None)
        expect(next(early), ("\nCafé red zebra!", 16), "restored")
        write(["Café "], ["lion", "insertion"])
        for when in ("loaded", "stored"):
            expect([node.get(node.document("plan"), headers=who).body.decode() for who in (viewer, writer)],
                   ["\nCafé ", "\nCafé lion"], f"the text, {when}")
            if when == "loaded":
                node.stop()
                node.start()


def has_text(node, text):
    return any(text in path.read_bytes() for path in pathlib.Path(node.data).glob("search.db*"))


def the_index_is_derived():
    """a missing, damaged or foreign index is rebuilt, erased words leave its file, and --search off removes it"""
    with Cluster(1) as cluster:
        cluster.start()
        node = cluster[0]
        index = pathlib.Path(node.data, "search.db")
        put(node, "plan", "First line\nxylophone", title="Überblick")
        put(node, "patient", "Diagnosis: qwertitis " * 500)
        wait_for(node, "qwertitis", ["patient"])
        expect(has_text(node, b"wertitis"), True, "the word before it is erased")
        weft("erase", node.url, "patient")
        wait_until(lambda: not has_text(node, b"wertitis"), 60, "the erased word to leave the index")
        backup = f"{node.data}.backup"
        weft("backup", node.data, backup)
        expect([name for name in os.listdir(backup) if name.startswith("search")], [], "the index in a backup")

        def overwrite(start):
            with open(index, "r+b") as file:
                file.seek(start)
                file.write(b"\xa5" * (index.stat().st_size - start))

        for damage in (lambda: None, index.unlink, lambda: overwrite(0), lambda: overwrite(5 * 4096)):
            node.stop()
            damage()
            node.start()
            wait_for(node, "xylophone", ["plan"])
        put(node, "plan", "First line\nzither")
        wait_for(node, "zither", ["plan"])
        node.kill()
        shutil.copy(f"{backup}/data.mdb", node.data)  # the index is newer than these data
        node.start()
        expect(names(search(node, "xylophone")), ["plan"], "the text of the backup")

        node.stop()
        node.options = [*node.options, "--search", "off"]
        node.start()
        expect(index.exists(), False, "the index with --search off")
        page = json.loads(request(node, "first uberblick").body)
        expect((names(page), page["incomplete"]), (["plan"], "off"), "titles with --search off")
        expect(weft("search", node.url, "xylophone", check=False).returncode, 1, "the exit code with --search off")


def the_index_has_the_mode_of_the_data():
    """only those who may read data.mdb can read the index and its log, also if these existed before"""
    with Cluster(1).start() as (node,):
        data, *index = (pathlib.Path(node.data, name) for name in ("data.mdb", "search.db", "search.db-wal"))

        def expect_mode(mode):
            wait_for(node, "xylophone", ["plan"])
            expect([oct(path.stat().st_mode & 0o777) for path in index], [oct(mode)] * 2, "the modes")

        put(node, "plan", "First line\nxylophone")
        expect_mode(0o600)
        for mode in (0o660, 0o600):
            node.kill()
            data.chmod(mode)
            node.start()
            expect_mode(mode)


def editing_goes_on_without_the_index():
    """while the index cannot be written, edits are saved, titles are found, and searches say what is missing"""
    with Cluster(1) as cluster:
        cluster.start()
        node = cluster[0]
        node.stop()
        index = pathlib.Path(node.data, "search.db")
        index.unlink(missing_ok=True)
        index.mkdir()
        node.start()
        put(node, "plan", "First line\nxylophone")
        wait_until(lambda: json.loads(request(node, "plan").body).get("incomplete") == "failed", 60, "the failure")
        expect(names(json.loads(request(node, "plan").body)), ["plan"], "names without the index")
        index.rmdir()
        wait_for(node, "xylophone", ["plan"])


def a_large_text_that_waits_for_the_index_is_reported():
    """a search that misses an edit of a large document says that it is incomplete"""
    with Cluster(1) as cluster:
        cluster.start()
        node = cluster[0]
        filler = "We talked about the budget.\n" * 40000
        put(node, "large", filler + "oboe")
        wait_for(node, "oboe", ["large"])
        put(node, "large", filler + "oboe tuba")
        page = json.loads(request(node, "tuba").body)
        if not names(page):
            expect(page.get("incomplete"), "indexing", "a search without the latest edit")


run(words_match_in_any_form, titles_come_first_and_changes_are_followed, the_best_matches_come_first,
    the_index_has_the_mode_of_the_data,
    folders_colleagues_and_concerns_follow_the_rights, people_find_only_what_they_may_view,
    viewers_get_no_suggested_or_trashed_text, the_index_is_derived, editing_goes_on_without_the_index,
    a_large_text_that_waits_for_the_index_is_reported, words_are_found_as_people_type_them, addresses_are_found)
