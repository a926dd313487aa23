#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""weft sync looks only at what has changed, and its index hides no change."""
import ctypes
import json
import os
import random
import struct
import subprocess

from support.cluster import BINARY, environment, wait_until, weft
from support.folder import Folder, same, two_folders
from support.tap import rounds, run, say

PNG = b"\x89PNG\r\n\x1a\n\0"
IDLE = "0 uploaded, 0 downloaded, 0 deleted\n"
IN_OPEN, IN_ISDIR = 0x20, 0x40000000
SEED = int(os.environ.get("WEFT_SEED", 1))


def opened_by_sync(folder: Folder) -> set[str]:
    """Syncs, and returns the files and records that the command has opened."""
    libc = ctypes.CDLL(None)
    fd = libc.inotify_init1(os.O_NONBLOCK)
    for path in folder.root, folder.root / ".weft":
        libc.inotify_add_watch(fd, bytes(path), IN_OPEN)
    folder.sync()
    events, opened = os.read(fd, 1 << 22), set()
    os.close(fd)
    while events:
        _, mask, _, size = struct.unpack_from("iIII", events)
        if not mask & IN_ISDIR:
            opened.add(events[16:16 + size].rstrip(b"\0").decode())
        events = events[16 + size:]
    return opened - {"index", "folder.json", "notices", ".gitignore"}


def settle(folder: Folder) -> None:
    wait_until(lambda: not opened_by_sync(folder), 30, "a run that opens no file")


def fill(folder: Folder, count: int) -> None:
    for number in range(count):
        folder.write(f"{number}.md", f"This is note {number}.\n")


def idle_runs() -> None:
    """an idle run opens no file, and an edit on either side opens only its own"""
    with two_folders() as (node, ada, ben):
        fill(ada, 100)
        for path, content in ("shown.png", PNG), ("unused.png", PNG), ("a.pdf", b"\xff"), ("i.md", "![](shown.png)"):
            ada.write(path, content)
        node.request("PUT", node.document("trashed"), b"text")
        node.request("PATCH", node.document("trashed", "/data"), json.dumps({"trashed": True}))
        for folder in ada, ben:
            folder.sync()
            settle(folder)
        ada.write("7.md", "This is note seven.\n")
        for folder in ada, ben:
            same({name for name in opened_by_sync(folder) if "." in name[:8]}, {"7.md"})
        same(ben.read("7.md"), b"This is note seven.\n")


def unchanged_pages() -> None:
    """the node sends a page of its list only if that has changed"""
    with two_folders() as (node, _, _):
        node.request("PUT", node.document("a"), b"one")
        known = {"If-None-Match": dict(node.get("/v1/docs").getheaders())["ETag"]}
        same(node.get("/v1/docs", headers=known).status, 304)
        node.request("PUT", node.document("a"), b"two")
        same(node.get("/v1/docs", headers=known).status, 200)


def quiet_changes() -> None:
    """an edit that keeps the size and the time is synced, and so are changes of images and of rules"""
    with two_folders() as (node, ada, ben):
        for path, content in ("a.md", "![](i.png) ![[late.png]] 0"), ("i.png", PNG), (".gitignore", "b.md\n"):
            ada.write(path, content)
        node.request("PUT", node.document("b.md"), b"ignored at first")
        ada.sync()
        for step in "123":  # the later ones follow their runs at once
            before = (ada.root / "a.md").stat()
            if step == "1":
                settle(ada)
            ada.write("a.md", text := f"![](i.png) ![[late.png]] {step}")
            os.utime(ada.root / "a.md", ns=(before.st_atime_ns, before.st_mtime_ns))
            ada.sync()
            same(node.text("a.md"), text)
        ben.sync()
        for path in "i.png", "far/late.png":
            for folder in ada, ben:
                settle(folder)
            ada.write(path, PNG + b"new")
            ada.sync()
            ben.sync()
            same(ben.read(path), PNG + b"new")
        (ben.root / "i.png").unlink()
        ada.write(".gitignore", "")
        ada.sync()
        ben.sync()
        same((ben.read("i.png"), ada.read("b.md")), (PNG + b"new", b"ignored at first"))


def bad_indexes() -> None:
    """a missing, damaged or outdated index changes no result"""
    with two_folders() as (node, ada, _):
        fill(ada, 3)
        index = ada.root / ".weft/index"
        ada.sync()
        settle(ada)
        old = index.read_bytes()
        for number, content in enumerate([old, old[:len(old) // 2], old[:-1] + b"x", bytes(len(old)), b""]):
            ada.write(f"new-{number}", f"Only in round {number}")
            ada.sync()
            index.write_bytes(content)
            (ada.root / f"new-{number}").unlink()
            same(ada.sync("--delete").endswith("0 uploaded, 0 downloaded, 1 deleted\n"), True)
        index.unlink()
        same(ada.sync(), IDLE)


def random_work() -> None:
    """two folders with an index end like one that never keeps its own"""
    dice = random.Random(SEED)
    say(f"seed {SEED}")
    with two_folders() as (node, ada, ben):
        fresh = Folder(node, ada.root.parent / "fresh")
        for step in range(rounds(60)):
            folder = dice.choice((ada, ben))
            folder.sync("--delete-many")
            for _ in range(dice.randint(0, 2)):
                notes = [path for path in folder.paths() if path.endswith(".md")]
                note, action = dice.choice(notes or [None]), dice.randrange(6)
                if not note or action == 0:
                    folder.write(f"{step % 3}/{step}.md", f"{dice.random()}\n")
                elif action == 1:
                    node.request("DELETE", node.document(note))
                    break
                elif action == 2:
                    folder.write(f"{step}.png", PNG + bytes([step]))
                    folder.write(note, folder.read(note) + b"![](/%d.png)\n" % step)
                else:
                    folder.write(note, folder.read(note) + b"line %d\n" % step)
            for _ in range(dice.randint(1, 3)):
                folder.sync("--delete-many")
            (fresh.root / ".weft/index").unlink(missing_ok=True)
            fresh.sync("--delete-many")
            same(*({path: each.read(path) for path in each.paths() if path.endswith(".md")}
                   for each in (folder, fresh)))
            for note in (path for path in folder.paths() if path.endswith(".md")):
                for line in folder.read(note).decode().split("![](/")[1:]:
                    same(folder.read(line.split(")")[0]), fresh.read(line.split(")")[0]))


def kills_in_a_large_run() -> None:
    """a kill while threads flush together loses and doubles nothing, even if the files are edited afterwards"""
    count = 300
    with two_folders() as (node, ada, ben):
        fill(ada, count)
        for folder, word in (ada, b"Ada\n"), (ben, b"Ben\n"):
            with subprocess.Popen([BINARY, "sync", node.url, folder.root], env=environment(),
                                  stderr=subprocess.DEVNULL) as process:
                wait_until(lambda log=folder.root / ".weft/records": log.exists() and log.stat().st_size > 5000, 60,
                           "the first records")
                process.kill()
            edited = folder.paths()
            for path in edited:
                folder.write(path, folder.read(path) + word)
            folder.sync()
        same({path: ben.read(path) for path in ben.paths()},
             {f"{number}.md": b"This is note %d.\nAda\n" % number + b"Ben\n" * (f"{number}.md" in edited)
              for number in range(count)})
        same(list(ada.root.glob(".weft/*.new")), [])


def notices() -> None:
    """a skipped file is named once, again when it changes, and in each dry run"""
    with two_folders() as (_, ada, _):
        for path in "a.pdf", "unused.png", "id_rsa":
            ada.write(path, b"\xff")
        for options in (), ("--dry-run",):
            printed = ada.sync(*options)
            same(("a.pdf: skipped" in printed, "id_rsa: skipped" in printed), (True, True))
        (ada.root / ".weft/index").unlink()
        same(ada.sync(), IDLE)
        ada.write("a.pdf", b"\xff\xff")
        same([line.split(": ")[1] for line in ada.sync().splitlines()[:-1]], ["a.pdf"])


def authors() -> None:
    """a new file's author is whoever has synced it, and two folders that create it make it once"""
    with two_folders() as (node, ada, ben):
        text = "A long line.\n" * 3000
        for folder, name in (ada, "Ada"), (ben, "Ben"):
            folder.write("a.md", text)
            folder.sync("--author", name)
        same(node.request("PUT", node.document("a.md"), text.encode(),
                          {"If-None-Match": "*", "X-Weft-Author": "Eve"}).status, 200)
        blamed = weft("blame", node.url, "a.md").stdout.decode()
        same((node.text("a.md"), "Ada" in blamed, any(name in blamed for name in ("initial", "Ben", "Eve"))),
             (text, True, False))


def dry_restore() -> None:
    """a dry run counts the upload that follows a restore"""
    with two_folders() as (node, ada, _):
        ada.write("a.md", "one\n")
        ada.sync()
        node.request("DELETE", node.document("a.md"))
        ada.write("a.md", "one\ntwo\n")
        same(ada.sync("--dry-run").splitlines()[-1], "dry run: " + ada.sync().splitlines()[-1])


def missing_files() -> None:
    """a file that comes back is named, and so are those that only --delete-many would delete"""
    with two_folders() as (_, ada, _):
        fill(ada, 4)
        ada.sync()
        for number in range(3):
            (ada.root / f"{number}.md").unlink()
        same(ada.sync("--delete", "--dry-run", code=4).count("would have its document deleted by --delete-many"), 3)
        same(ada.sync().count("is back; with --delete"), 3)


def images_of_waiting_files() -> None:
    """the image of a file that waits for --rename does not count as unused"""
    with two_folders() as (_, ada, _):
        ada.write("a/note.md", text := "A picture of the new oven: ![](i.png)\n")
        ada.write("a/i.png", PNG)
        ada.sync()
        (ada.root / "a").rename(ada.root / "b")
        ada.write("b/note.md", text + "More.\n")
        same("left out" in ada.sync(code=1), False)


run(idle_runs, unchanged_pages, quiet_changes, bad_indexes, random_work, kills_in_a_large_run, notices, authors,
    dry_restore, missing_files, images_of_waiting_files)
