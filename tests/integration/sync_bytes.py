#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""weft sync and weft put read files as Windows and macOS save them."""
import itertools
import json
import unicodedata

from support.cluster import weft
from support.folder import same, two_folders
from support.tap import run

PNG = b"\x89PNG\r\n\x1a\n\0"
MARK = "\ufeff"
TEXT = "# Rota\r\n\r\nZoë opens the café 🙂.\r\n"


def separate(name: str) -> str:
    return unicodedata.normalize("NFD", name)


def names(node) -> list[str]:
    return [row["name"] for row in json.loads(node.get("/v1/docs").body)["documents"]]


def utf16() -> None:
    """UTF-16 with a byte order mark is read, and a download keeps each file's encoding"""
    with two_folders() as (node, ada, ben):
        for encoding in "utf-16-le", "utf-16-be":
            weft("put", node.url, f"put-{encoding}", stdin=(MARK + TEXT).encode(encoding))
            ada.write(encoding, (MARK + TEXT).encode(encoding))
            ada.sync()
            ben.sync()
            same((node.text(f"put-{encoding}"), ben.read(encoding)), (TEXT, TEXT.encode()))
            ben.write(encoding, "Draft 🦆\r\n" + TEXT)
            ada.write(encoding, (MARK + TEXT + "Ben closes.\r\n").encode(encoding))
            ben.sync()
            ada.sync()
            same(ada.read(encoding), f"{MARK}Draft 🦆\r\n{TEXT}Ben closes.\r\n".encode(encoding))
        same(ada.sync(), "0 uploaded, 0 downloaded, 0 deleted\n")


def other_encodings() -> None:
    """other encodings change no document, and the message says how to convert them; a NUL alone is text"""
    wrong = [TEXT[:-5].encode("latin-1"), "Plain words".encode("utf-16-le"), "Привет мир\n".encode("utf-16-be"),
             b"start\n" + "more\r\n".encode("utf-16-le"), (MARK + TEXT).encode("utf-32-le"),
             (MARK + TEXT).encode("utf-16-le")[:-1], (MARK + "a🙂").encode("utf-16-le")[:-2]]
    with two_folders() as (node, ada, _):
        ada.write("old", "start\n")
        ada.sync()
        for number, content in enumerate(wrong):
            result = weft("put", node.url, "old", stdin=content, check=False)
            same((content, result.returncode, b"iconv" in result.stderr), (content, 4, True))
            ada.write("old", content)
            ada.write(f"new-{number}", content)
            same((content, ada.sync(code=4).count("iconv")), (content, 2))
        same((names(node), node.text("old")), (["old"], "start\n"))
        ada.write("old", "start\0\n")
        ada.sync()
        weft("put", node.url, "nul", stdin=b"a\0b\n")
        same((node.text("old"), node.text("nul")), ("start\0\n", "a\0b\n"))


def forms_in_a_merge() -> None:
    """a mark stays at the start, and new line ends reach the other side's lines, also after a renewal"""
    base = "# Rota\n\nAda opens.\n"
    first, last, both = "Draft\n" + base, base + "Ben closes.\n", f"Draft\n{base}Ben closes.\n"
    forms = [str, MARK.__add__, lambda text: text.replace("\n", "\r\n"),
             lambda text: MARK + text.replace("\n", "\r\n")]
    with two_folders() as (node, ada, ben):
        cases = dict(enumerate(itertools.product(forms, forms, (False, True), (False, True))))
        for number, (old, _, _, _) in cases.items():
            ada.write(str(number), old(base))
        ada.sync()
        ben.sync()
        for number, (old, new, ada_converts, _) in cases.items():
            ada.write(str(number), (new if ada_converts else old)(first))
            ben.write(str(number), (old if ada_converts else new)(last))
        ada.sync()
        for number in (number for number, case in cases.items() if case[3]):
            node.request("POST", node.document(str(number), "/renew"))
        printed = ben.sync()
        same(("conflict" in printed, printed), (False, printed))
        for number, (_, new, _, _) in cases.items():
            same((number, ben.read(str(number)).decode(), node.text(str(number))), (number, new(both), new(both)))


def mixed_line_ends() -> None:
    """line ends stay mixed if nobody has changed them all"""
    with two_folders() as (node, ada, ben):
        ada.write("a", "one\r\ntwo\n")
        ada.sync()
        ben.sync()
        ada.write("a", "zero\none\r\ntwo\n")
        ben.write("a", "one\r\ntwo\nthree\r\n")
        ada.sync()
        ben.sync()
        same(node.text("a"), "zero\none\r\ntwo\nthree\r\n")


def separate_accents() -> None:
    """a file from a Mac gets the usual name, finds its images, and meets its document under either spelling"""
    with two_folders() as (node, ada, ben):
        ada.write(separate("Menü/Café.md"), f"![](Tür.png) ![[Öl.png]] ![]({separate('Süd.png')})\n")
        images = [separate("Menü/Tür.png"), separate("bilder/Öl.png"), separate("Menü/") + "Süd.png"]
        for path in images:
            ada.write(path, PNG + path.encode())
        same("left out" in ada.sync(), False)
        ben.sync()
        same((names(node), sum(path.endswith(".png") for path in ben.paths())), (["Menü/Café.md"], 3))
        ada.write(images[0], PNG + b"new")
        ada.sync()
        ben.sync()
        same(ben.read("Menü/Tür.png"), PNG + b"new")

        for name, path in ("é1", separate("é1")), (separate("é2"), "é2"):
            node.request("PUT", node.document(name), b"text")
            ada.write(path, "text")
            ada.sync()
            ada.write(path, "edited")
            ada.sync()
            weft("put", node.url, path, stdin=weft("cat", node.url, path).stdout + b" twice")
            same((node.text(name), path in names(node), name in ada.paths()), ("edited twice", False, False))


def both_spellings() -> None:
    """two documents or two files whose names differ only in that way stay apart"""
    with two_folders() as (node, ada, ben):
        texts = {"à": "one", separate("à"): "two", "è": "three", separate("è"): "four"}
        for name, text in texts.items():
            if text in ("one", "two"):
                node.request("PUT", node.document(name), text.encode())
            else:
                ada.write(name, text)
        ada.sync()
        ben.sync()
        for name, text in texts.items():
            same((ada.read(name), ben.read(name), weft("cat", node.url, name).stdout), (text.encode(),) * 3)
        weft("rm", node.url, "à")
        same((weft("rm", node.url, "à", check=False).returncode, node.text(separate("à"))), (1, "two"))


def reference_style_links() -> None:
    """links to a note become paths even if a definition in the document has that path, and go back as they were"""
    with two_folders() as (node, ada, ben):
        weft("put", node.url, "Costs.md", "--format", "markdown", stdin=b"Costs\n")
        text = "See [one](?doc=Costs.md) and [two](?doc=Costs.md#roof).\n\n[costs]: Costs.md\n"
        weft("put", node.url, "Plan.md", "--format", "markdown", stdin=text.encode())
        ada.sync()
        same(ada.read("Plan.md").decode(), text.replace("?doc=", "./"))
        ada.write("Plan.md", b"Now. " + ada.read("Plan.md"))
        ada.sync()
        same(weft("cat", node.url, "Plan.md", "--format", "markdown").stdout.decode(), "Now. " + text)

        own = "See [one](Costs.md) and [two][costs].\n\n[costs]: Costs.md\n"
        ada.write("Plan.md", own)
        ada.sync()
        ben.sync()
        same((b"?doc=" in ben.read("Plan.md"), b"?doc=" in ada.read("Plan.md")), (False, False))


def any_offset() -> None:
    """an image is found, and a byte that JSON escapes is recorded, wherever it stands in a file"""
    with two_folders() as (_, ada, ben):
        for offset in range(70):
            for kind, form in enumerate(("![]({})", '<img src="{}">', "![[{}]]")):
                ada.write(f"{kind}-{offset}.png", PNG)
                ada.write(f"{kind}-{offset}.md", "x" * offset + form.format(f"{kind}-{offset}.png") + "y" * 40)
            for kind, byte in enumerate('"\\\x01\x1f\n'):
                ada.write(f"{kind}-{offset}.txt", "é" * (offset % 2) + "x" * offset + byte + "y" * (offset % 11))
        ada.sync()
        ben.sync()
        same({path: ben.read(path) for path in ben.paths()}, {path: ada.read(path) for path in ada.paths()})
        (ben.root / ".weft/index").unlink()  # so that each record is compared with its file
        same(ben.sync(), "0 uploaded, 0 downloaded, 0 deleted\n")


run(any_offset, utf16, other_encodings, forms_in_a_merge, mixed_line_ends, separate_accents, both_spellings,
    reference_style_links)
