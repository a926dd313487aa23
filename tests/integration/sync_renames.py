#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A rename reaches every synced folder, and only somebody who may create a document there can choose a path."""
import contextlib
import json
import os
import pathlib
import random
import shlex
import shutil
import subprocess
import urllib.parse

from support.cluster import Cluster, Failed, environment, weft
from support.folder import read_records, write_old_record
from support.tap import rounds, run, say

PNG = b"\x89PNG\r\n\x1a\n\0"
RANDOM = "d-3v7k0c9qhx2m5t8w1b4a"


def same(came, wanted):
    if came != wanted:
        raise Failed(f"{came!r} instead of {wanted!r}")


class Folder:
    def __init__(self, team, name, *options):
        self.team, self.root, self.options = team, team.root / name, options
        self.root.mkdir()

    def try_sync(self, *options):
        result = weft("sync", self.team.node.url, str(self.root), *self.options, *options, check=False)
        return result.returncode, result.stderr.decode()

    def sync(self, *options, code=0):
        came, said = self.try_sync(*options)
        same((came, said), (code, said))
        return said

    def files(self):
        return {str(path.relative_to(self.root)): path.read_bytes() for path in self.root.rglob("*")
                if path.is_file() and ".weft" not in path.parts}

    def append(self, path, content):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        with open(self.root / path, "ab") as file:
            file.write(content if isinstance(content, bytes) else content.encode())

    def move(self, *paths):
        for old, new in zip(paths[::2], paths[1::2], strict=True):
            os.renames(self.root / old, self.root / new)


class Team:
    """A node with access control. Requests and folders are a manager's, unless they name other rights."""

    def __init__(self, cluster):
        self.node, self.root = cluster[0], pathlib.Path(cluster.folder)
        self.secret = self.root / "secret"
        self.secret.write_text("0123456789abcdef" * 4)
        self.secret.chmod(0o600)
        self.node.options = ["--auth-secret", str(self.secret)]
        self.node.start()
        self.tokens = {}

    def token(self, rights):
        if rights not in self.tokens:
            self.tokens[rights] = self.root / f"token-{len(self.tokens)}"
            made = weft("token", "make", "--secret", str(self.secret), "--sub", str(len(self.tokens)), rights)
            self.tokens[rights].write_bytes(made.stdout)
        return self.tokens[rights]

    def folder(self, name, *options, rights="*=manage"):
        return Folder(self, name, "--token", str(self.token(rights)), *options)

    def ask(self, method, name, suffix="", body=None, rights="*=manage"):
        path = "/v1/docs" + (f"/{urllib.parse.quote(name, safe='')}" if name else "") + suffix
        headers = {"Authorization": f"Bearer {self.token(rights).read_text().strip()}", "Content-Type": "text/markdown"}
        return self.node.request(method, path, json.dumps(body) if isinstance(body, dict) else body, headers)

    def paths(self, rights="*=manage"):
        rows = json.loads(self.ask("GET", "", "?limit=1000", rights=rights).body)["documents"]
        return {row["name"]: row.get("path") for row in rows}

    def agree(self, *folders):
        """Checks that these folders and a new one are equal, and that another run changes nothing."""
        new = self.folder(f"new-{len(list(self.root.iterdir()))}")
        new.sync()
        for folder in (*folders, new):
            same(folder.sync("--delete").splitlines()[-1], "0 uploaded, 0 downloaded, 0 deleted")
            same(folder.files(), folders[0].files())


@contextlib.contextmanager
def two_folders(files):
    with Cluster(1) as cluster:
        team = Team(cluster)
        ada, ben = team.folder("ada"), team.folder("ben")
        for path, content in files.items():
            ada.append(path, content)
        ada.sync()
        ben.sync()
        yield team, ada, ben


def renames_reach_everybody():
    """a file and a folder are renamed with their links and images; the documents keep their names"""
    files = {"index.md": "[Oven](oven.md)\n", "oven.md": "Heat it.\n", "old/a.md": "![](map.png)\n", "old/map.png": PNG}
    with two_folders(files) as (team, ada, ben):
        ada.move("oven.md", "kitchen/ovens.md", "old", "new")
        (ada.root / "index.md").write_text("[Oven](kitchen/ovens.md)\n")
        ada.sync()
        same("oven.md: would be moved to kitchen/ovens.md" in ben.sync("--dry-run"), True)
        same(sorted(ben.files()), sorted(files))
        said = ben.sync()
        same(["oven.md: moved to kitchen/ovens.md" in said, "old/map.png: moved to new/map.png" in said], [True] * 2)
        same(team.paths(), {"index.md": None, "oven.md": "kitchen/ovens.md", "old/a.md": "new/a.md"})
        same((ben.root / "old").exists(), False)
        team.agree(ada, ben)
        same(json.loads(team.ask("GET", "", "?folder=kitchen").body)["documents"][0]["name"], "oven.md")
        listed = weft("ls", team.node.url, "--token", str(team.token("*=manage"))).stdout
        same(b"(at kitchen/ovens.md)" in listed, True)
        shutil.rmtree(ben.root / ".weft")  # as in a clone
        same(ben.sync("--prefix", ""), "0 uploaded, 0 downloaded, 0 deleted\n")
        (ada.root / "kitchen/ovens.md").unlink()
        ada.sync("--delete")
        same("oven.md" in team.paths(), False)


def swaps_and_reused_names():
    """files swap their names, are renumbered, and new ones take the old paths"""
    with two_folders({f"{number}.md": f"Chapter {number}\n" for number in range(1, 5)}) as (team, ada, ben):
        ada.move("1.md", "x", "2.md", "1.md", "x", "2.md", "4.md", "5.md", "3.md", "4.md")
        ada.sync()
        ada.append("3.md", "Something new\n")
        ada.sync()
        ben.sync()
        same(team.paths(), {"1.md": "2.md", "2.md": "1.md", "3.md": "4.md", "4.md": "5.md", "3 (2).md": "3.md"})
        team.agree(ada, ben)
        (ada.root / "1.md").unlink()
        ada.sync("--delete")
        ada.move("5.md", "1.md")
        ada.sync()
        ben.sync("--delete")
        team.agree(ada, ben)


def files_become_folders():
    """a file becomes a folder of the same name, and the reverse, by a rename or by removing it"""
    with two_folders({"todo": "Wash the van.\n", "a": "Apples\n", "b": "Beets\n"}) as (team, ada, ben):
        def check():
            ada.sync("--delete")
            ben.sync("--delete")
            team.agree(ada, ben)
        ada.move("todo", "x", "x", "todo/may")
        check()
        ada.move("todo/may", "x", "x", "todo")
        check()
        ada.append("spare", "1234567 8901234\n")  # before the removal, so that it has another inode
        (ada.root / "a").unlink()
        ada.move("spare", "a/june")
        check()
        ada.append("spare", "QQQ ZZZ\n")
        shutil.rmtree(ada.root / "a")
        ada.move("spare", "a")
        check()
        same(sorted(ben.files()), ["a", "b", "todo"])


def renames_meet_edits_and_renames():
    """a rename and an edit both hold; of two renames the first wins; a taken path waits"""
    with two_folders({name: f"This is {name * 9}\n" for name in "abc"}) as (team, ada, ben):
        ada.move("a", "sub/a", "b", "first", "c", "taken")
        ada.sync()
        ben.append("a", "![](new.png)\n")
        ben.append("new.png", PNG)
        ben.move("b", "second")
        ben.append("taken", "Private\n")
        said = ben.sync(code=1)
        same("second: moved to first, because somebody else has renamed it too" in said, True)
        same(("c: not moved to taken" in said, ben.files()["taken"], len(team.paths())), (True, b"Private\n", 3))
        ben.move("taken", "mine")
        ben.sync()
        ada.sync()
        team.agree(ada, ben)
        same(sorted(ada.files()), ["first", "mine", "sub/a", "sub/new.png", "taken"])


def renamed_and_edited():
    """a file that was renamed and edited waits, and the printed command keeps its document"""
    files = {"a.md": "We leave on Friday at noon.\n", "b.md": "Offer for Alder: 900 euros.\n", "c": "1\n"}
    with two_folders(files) as (team, ada, ben):
        ada.move("a.md", "trip/plan.md")
        ada.append("trip/plan.md", "Bring boots.\n")
        for _ in range(2):
            said = ada.sync("--delete", code=1)
        same(team.paths(), {"a.md": None, "b.md": None, "c": None})
        weft(*shlex.split(next(line for line in said.splitlines() if "--rename" in line))[1:])
        same(team.paths()["a.md"], "trip/plan.md")

        ada.append("birch.md", "Offer for Birch: 700 euros.\n")
        (ada.root / "b.md").unlink()
        ada.sync("--delete", code=1)
        ada.sync("--delete", "--keep-both", "birch.md")
        same((ada.files()["b.md"], "birch.md" in team.paths()), (b"Offer for Alder: 900 euros.\n", True))
        ben.sync()
        team.agree(ada, ben)
        ada.sync("--rename", "c", code=2)
        ada.sync("--rename", "c", "--to", "b.md", code=1)
        same("--rename needs a synced file" in ada.sync("--rename", "no.md", "--to", "such.md", code=1), True)


def repaired_images():
    """a note whose editor has repaired its images has moved, but a guest's address stays the guest's"""
    with two_folders({"leave/a.md": "![](img/form.png) [PDF](form.pdf#p2)\n", "leave/img/form.png": PNG}) as (
            team, ada, ben):
        ada.append("leave/secret.png", PNG + b"secret")
        team.ask("PATCH", "leave/a.md", "", {"append": "![](secret.png)\n"}, "leave/a.md=write")
        ada.sync()
        ada.append("a.md", ada.files()["leave/a.md"].replace(b"](", b"](leave/"))
        (ada.root / "leave/a.md").unlink()
        ada.sync("--delete")
        ben.sync()
        same((team.paths(), sorted(ben.files())), ({"leave/a.md": "a.md"}, ["a.md", "leave/img/form.png"]))
        ada.sync()
        same(len(json.loads(team.ask("GET", "leave/a.md", "/files").body)["files"]), 1)


def another_image_of_that_name():
    """a note that moves beside another image of the same name does not publish it"""
    files = {"leave/a.md": "![](form.png)\n", "leave/form.png": PNG, "tools/form.png": PNG + b"secret"}
    with two_folders(files) as (_, ada, ben):
        ada.move("leave/a.md", "tools/a.md")
        same("tools/form.png: not uploaded" in ada.sync(), True)
        ada.sync()
        ben.sync()
        same(ben.files()["tools/form.png"], PNG)


def separate_accents():
    """a path from a Mac reaches other folders with composed accents"""
    with two_folders({"cafe\u0301/a.md": "Apples\n", "cafe\u0301/b.md": "Beets\n"}) as (_, ada, ben):
        ada.move("cafe\u0301/a.md", "cafe\u0301/menu\u0308.md")
        for folder in ada, ben, ada:
            folder.sync()
        same(sorted(ben.files()), ["caf\u00e9/b.md", "caf\u00e9/men\u00fc.md"])
        same(sorted(ada.files()), ["cafe\u0301/b.md", "cafe\u0301/menu\u0308.md"])


def folders_keep_their_accents():
    """new and renamed files stay in a folder whose documents have separate accents, where their writer has rights"""
    office = "Bu\u0308ro"
    with two_folders({}) as (team, ada, _):
        team.ask("PUT", f"{office}/a.md", "", "Apples\n")
        cy = team.folder("cy", rights=f"{office}/*=write")
        cy.sync()
        cy.append(f"{office}/su\u0308d/b.md", "Beets\n")
        cy.move(f"{office}/a.md", f"{office}/a\u0308.md")
        cy.sync()
        ada.sync()
        same(sorted(ada.files()), [f"{office}/s\u00fcd/b.md", f"{office}/\u00e4.md"])


def git_lags_behind():
    """a clone, a reset or a pull that brings a renamed file's old path makes no second document"""
    text = "Everybody gets four per cent more from May on.\n"
    with two_folders({"hr/pay.md": text, "other.md": "Other\n"}) as (team, ada, ben):
        def git(*words):
            subprocess.run(["git", "-C", ada.root, "-c", "user.name=Ada", "-c", "user.email=ada@example.org", *words],
                           check=True, capture_output=True)

        def clone(name, code):
            folder = team.folder(name, "--prefix", "")
            git("clone", ".", folder.root)
            folder.sync(code=code)
            folder.sync(code=code)
            same(sorted(team.paths()), ["hr/pay.md", "other.md"])
            return folder
        for words in ("init",), ("add", "."), ("commit", "-m", "First"):
            git(*words)
        ada.sync()
        ben.move("hr/pay.md", "hr/wages.md")
        ben.append("hr/wages.md", "Or June.\n")
        ben.sync("--rename", "hr/pay.md", "--to", "hr/wages.md")
        ada.sync()
        clone("behind", 1)
        git("reset", "--hard")
        same("hr/pay.md: not synced: its document has moved" in ada.sync(code=1), True)
        git("clean", "-f", "hr")
        same("git seems to have undone its rename" in ada.sync("--delete", code=1), True)
        same(team.paths(), {"hr/pay.md": "hr/wages.md", "other.md": None})
        (ada.root / "hr/pay.md").unlink()
        ada.sync()

        ada.move("hr/wages.md", "all.md")  # a commit comes before the sync
        for words in ("add", "-A"), ("commit", "-m", "Second"):
            git(*words)
        ahead = clone("ahead", 1)
        ada.sync()
        ahead.sync()
        ada.append("hr/pay.md", "Quite another note at the old path.\n")
        git("add", "-A")
        ada.sync()
        same(len(team.paths()), 3)


def titles_move_files():
    """a new title or folder moves the file, also after a rename, but never onto another or into a hidden folder"""
    with two_folders({"Taken.md": "Mine\n"}) as (team, ada, ben):
        team.ask("PUT", RANDOM, "?rich=1", "Words\n")

        def place_after(**data):
            team.ask("PATCH", RANDOM, "/data", data)
            for folder in ada, ben:
                folder.sync()
            team.agree(ada, ben)
            return sorted(set(ben.files()) - {"Taken.md"})
        same(place_after(), ["Untitled.md"])
        same(place_after(title="Plan", folder="Roof"), ["Roof/Plan.md"])
        ada.move("Roof/Plan.md", "plan.md")
        same(place_after(), ["plan.md"])
        same(place_after(title="Costs"), ["Roof/Costs.md"])
        same(place_after(title="Taken", folder=None), [f"Taken ({RANDOM[2:]}).md"])
        team.ask("PATCH", RANDOM, "/data", {"title": "x", "folder": ".git/hooks"})
        ada.sync()
        same(sorted(ada.files()), ["Taken.md", "x.md"])
        for folder, path in ("team/a", "team/a/B.md"), ("team", "team/B.md"), ("teams", "team/teams/B.md"):
            team.ask("PUT", f"team/{RANDOM}", "?rich=1", "Words\n")
            team.ask("PATCH", f"team/{RANDOM}", "/data", {"title": "B", "folder": folder})
            ada.sync()
            same(sorted(ada.files()), ["Taken.md", path, "x.md"])


def guests_choose_no_path():
    """no route lets a guest choose a path, and a viewer of one document does not learn it"""
    with two_folders({"offer.md": "Our offer\n", "other.md": "Other\n"}) as (team, ada, ben):
        guest = "offer.md=write"
        same(team.ask("POST", "offer.md", "/rename", {"to": "GNUmakefile"}, guest).status, 403)
        same([team.ask("POST", "offer.md", "/rename", {"to": to}).status for to in ("a\nb", "x" * 257)], [400] * 2)
        sealed = []
        for old, new, name in ("offer.md", "old.md", "offer.md"), ("old.md", "new.md", "offer.md"), (
                "other.md", "conftest.py", "other.md"):
            ada.move(old, new)
            ada.sync()
            sealed.append(json.loads(team.ask("GET", name, "/data").body)["weft/path"])
        ben.sync()
        for value in None, 7, sealed[0], sealed[2], sealed[1].replace("new.md", "GNUmakefile"):
            team.ask("PATCH", "offer.md", "/data", {"weft/path": value, "path": "GNUmakefile"}, guest)
            same(team.paths()["offer.md"] in (None, "old.md"), True)
            ben.sync()
            same((sorted(ben.files()), team.paths()["offer.md"]), (["conftest.py", "new.md"], "new.md"))
        same(team.paths("offer.md=view"), {"offer.md": None})
        same(b"new.md" in team.ask("GET", "offer.md", "/data", rights="offer.md=view").body, False)

        own = team.folder("guest", rights=guest)
        own.sync()
        own.move("new.md", "Makefile")
        same("renamed only in this folder" in own.sync(), True)
        same((own.sync(), team.paths()["offer.md"]), ("0 uploaded, 0 downloaded, 0 deleted\n", "new.md"))


def folders_follow_only_to_free_places():
    """a file never follows into a hidden or ignored folder, through a symbolic link, or out of the prefix"""
    with Cluster(1) as cluster:
        team = Team(cluster)
        ada = team.folder("ada", "--prefix", "team")
        ada.append("a.md", "![](secret.png)\n")
        ada.append("secret.png", PNG)
        ada.append("private/secret.png", PNG + b"private")
        ada.append(".gitignore", "build/\n")
        (team.root / "outside").mkdir()
        (ada.root / "link").symlink_to(team.root / "outside")
        ada.sync()
        before = ada.files()
        for to in "team/.git/config", "team/build/a.md", "team/../a.md", "hr/a.md", "team/b.png", "team/link/a.md":
            same(team.ask("POST", "team/a.md", "/rename", {"to": to}).status, 200)
            ada.sync(code="link" in to)
            same((ada.files(), team.paths(), list((team.root / "outside").iterdir())), (before, {"team/a.md": to}, []))
        team.ask("POST", "team/a.md", "/rename", {"to": "team/private/a.md"})
        for _ in range(2):
            ada.sync()
        same(("private/a.md" in ada.files(), ada.files()["private/secret.png"]), (True, PNG + b"private"))
        same(len(json.loads(team.ask("GET", "team/a.md", "/files").body)["files"]), 1)


def another_spelling_is_no_copy():
    """on a disk that ignores case, an image whose address is spelled anew stays"""
    with two_folders({"a.md": "![](map.png)\n", "map.png": PNG}) as (team, ada, ben):
        (ada.root / "a.md").write_text("![](Map.png)\n")
        ada.move("map.png", "Map.png")
        ada.sync()
        weft("sync", team.node.url, str(ben.root), *ben.options,
             env={"LD_PRELOAD": os.environ["WEFT_IGNORE_CASE"],
                  "ASAN_OPTIONS": environment().get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"})
        same(ben.files(), {"a.md": b"![](Map.png)\n", "map.png": PNG})


def older_folders_catch_up():
    """of the renames that folders have kept to themselves, the first one wins, and each move is printed"""
    with two_folders({"a": "Apples\n"}) as (team, ada, ben):
        for folder, path in (ada, "x"), (ben, "y"):
            folder.move("a", path)
            write_old_record(folder.root, {**read_records(folder.root)["a"], "path": path})
        ada.sync()
        same("y: moved to x" in ben.sync(), True)
        team.agree(ada, ben)


def older_titles_are_no_renames():
    """a file that an earlier release has named after an old title moves no other file, but its next rename does"""
    for path, is_renamed in ("Inbox/Draft.md", False), ("Budget.md", False), ("Inbox/Draft.md", True):
        with two_folders({}) as (team, ada, ben):
            team.ask("PUT", RANDOM, "?rich=1", "Words\n")
            team.ask("PATCH", RANDOM, "/data", {"title": "Budget", "folder": "Money"})
            for folder in ada, ben:
                folder.sync()
            record = {**read_records(ada.root)[RANDOM], "path": path}
            del record["placed"]
            write_old_record(ada.root, record)
            ada.move("Money/Budget.md", "mine.md" if is_renamed else path)
            for folder in ada, ben, ada:
                folder.sync()
            same([*ada.files(), *ben.files()], ["mine.md"] * 2 if is_renamed else [path, "Money/Budget.md"])
            team.ask("PATCH", RANDOM, "/data", {"title": "Costs"})
            for folder in ada, ben:
                folder.sync()
            same([*ada.files(), *ben.files()], ["Money/Costs.md"] * 2)


def play(seed):
    chance = random.Random(seed)
    words = (f"word{number}" for number in range(10**6))
    with two_folders({f"n{number}.md": f"note {number}\n" for number in range(6)}) as (team, ada, ben):
        folders, written = [ada, ben, team.folder("cy")], []
        folders[2].sync()

        def settle(folder):
            """Does what the messages say: renames whatever is in the way."""
            for _ in range(6):
                code, said = folder.try_sync()
                if code == 0:
                    return
                wanted = [line.split("not moved to ")[1].split(",")[0] for line in said.splitlines()
                          if "not moved to " in line]
                wanted += [team.paths().get(name := line.split(": ")[1]) or name for line in said.splitlines()
                           if "another document's file has this name" in line]
                same((bool(wanted), said), (True, said))
                folder.move(wanted[0], f"{next(words)}.md")
            raise Failed(said)

        for _ in range(30):
            folder = chance.choice(folders)
            paths = sorted(folder.files())
            old, other = chance.sample(paths, 2)
            new = f"{chance.choice(['', 'a/', 'a/b/', 'c/'])}m{chance.randrange(8)}.md"
            act = chance.choice(["rename", "rename", "swap", "edit", "guest"])
            if act == "edit":
                written.append(next(words))
                folder.append(old, written[-1] + "\n")
            elif act == "swap":
                folder.move(old, "spare", other, old, "spare", other)
            elif act == "rename" and new not in paths:
                folder.move(old, new)
            elif act == "guest":
                forged = chance.choice([None, f"9{'9' * 13} Makefile {'0' * 32}"])
                team.ask("PATCH", "n0.md", "/data", {"weft/path": forged, "title": "Makefile"}, "n0.md=write")
            settle(folder)
        for folder in folders * 3:
            settle(folder)
        team.agree(*folders)
        everything = b"".join(ada.files().values()).decode().split()
        same((len(ada.files()), "Makefile" in ada.files()), (6, False))
        same(sorted(word for word in everything if word.startswith("word")), sorted(written))


def files_come_back():
    """a file that an editor saves where it was before a rename or a new title waits; another one there does not"""
    plan = b"We leave on Monday, and take the early train.\n"
    with two_folders({"plan.md": plan, "list.md": "Milk and eggs.\n"}) as (team, ada, ben):
        team.ask("PUT", RANDOM, body="The salaries for next year.\n")
        for title in "Pay", "Sal", "Salaries":
            team.ask("PATCH", RANDOM, "/data", {"title": title})
            ben.sync()
        ada.move("plan.md", "trip.md", "list.md", "shop.md")
        ada.sync()
        ben.sync()
        names = sorted(team.paths())
        ben.append("plan.md", plan + b"Ben comes too.\n")
        ben.append("Pay.md", ben.files()["Salaries.md"])
        for _ in range(2):
            said = ben.sync(code=1)
            same(["has moved to trip.md" in said, "has moved to Salaries.md" in said], [True, True])
        same(sorted(team.paths()), names)
        (ben.root / "Pay.md").unlink()
        ben.append("list.md", "# Whom to invite\n\nZoe, Yusuf\n")
        same(ben.sync("--confirm", "plan.md").splitlines()[-1], "2 uploaded, 0 downloaded, 0 deleted")
        ben.move("plan.md", "monday.md")
        ben.sync()
        ben.append("plan.md", plan)  # another document has had this path since
        ben.sync()
        ada.sync()
        team.agree(ada, ben)


def clones_from_before_a_rename():
    """a file of an older clone follows its document, and does not become a second one"""
    files = {"a.md": "Apples.\n", "b.md": "Bread.\n", "c.md": "Cheese.\n"}
    with two_folders(files) as (team, ada, _):
        ada.move("a.md", "x.md", "b.md", "y.md", "c.md", "z.md")
        ada.sync()
        ada.append("c.md", "Coffee, and some tea.\n")
        ada.sync()
        clone, paths = team.folder("clone", "--prefix", ""), team.paths()
        for path, content in ("a.md", "Apples.\n"), ("b.md", "Old bread.\n"), ("c.md", "Coffee, and some tea.\n"):
            clone.append(path, content)
        same("a.md: moved to x.md" in clone.sync(code=1), True)
        same((team.paths(), clone.files()["b.md"]), (paths, b"Old bread.\n"))
        (clone.root / "b.md").unlink()
        clone.sync()
        team.agree(ada, clone)


def random_renames():
    """three folders rename, swap and edit at random, beside a hostile guest, and end with the same files"""
    first = int(os.environ.get("WEFT_SEED", "1"))
    for seed in range(first, first + rounds(4)):
        say(f"seed {seed}")
        play(seed)


run(renames_reach_everybody, swaps_and_reused_names, files_become_folders, renames_meet_edits_and_renames,
    renamed_and_edited, repaired_images, another_image_of_that_name, separate_accents, git_lags_behind,
    folders_keep_their_accents, older_titles_are_no_renames, titles_move_files, guests_choose_no_path,
    folders_follow_only_to_free_places, another_spelling_is_no_copy, older_folders_catch_up, files_come_back,
    clones_from_before_a_rename, random_renames)
