#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Times weft's commands, HTTP API and client at the usual size and at ten times that, beside git where it does the job.

The part `folder` has 500 and 5,000 notes. The part `history` has 100 versions of 8 kB and 1,000 versions of 80 kB, as
a plain and as a rich document. Each figure is the processor time of a command and its node together, in ms. That
includes starting curl for HTTP, and Node.js for the client.
The exit code is 1 if weft takes over twice git's time and over 50 ms, or if a time grows over twice as fast as its
input.
"""
import argparse
import contextlib
import dataclasses
import http.client
import os
import pathlib
import random
import resource
import shlex
import shutil
import socket
import string
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

SCALES = (1, 10)
NOTICEABLE_MS = 50  # below this, nobody minds that git is faster
REPEATS = 3  # the fastest run counts
LINE_FORMS = ("## {}\n", "{}.\n", "{}.\n", "- {}\n", "See [this](https://example.org/) and **{}**.\n")
CURL = "curl -sS --fail-with-body"
CLIENT = f'node {shlex.quote(str(pathlib.Path(__file__).resolve().with_name("sweep_client.mjs")))} "$package" $url'
GIT_ENVIRONMENT = {
    "GIT_CONFIG_GLOBAL": os.devnull,
    "GIT_AUTHOR_NAME": "A",
    "GIT_AUTHOR_EMAIL": "a@example.org",
    "GIT_COMMITTER_NAME": "A",
    "GIT_COMMITTER_EMAIL": "a@example.org",
}


@dataclasses.dataclass
class Row:
    """One job, as shell commands.

    They find the program in $weft, the node in $url, its directory in $data, and the client's package in $package.
    """

    name: str
    weft: str
    git: str | None = None
    repeats: int = REPEATS


@dataclasses.dataclass
class Result:
    """What a row took at one scale."""

    weft_ms: float
    git_ms: float | None

    def is_behind(self) -> bool:
        return self.git_ms is not None and self.weft_ms > max(2 * self.git_ms, NOTICEABLE_MS)


class Writer:
    """Makes up Markdown from a seed."""

    def __init__(self, seed: int) -> None:
        self.dice = random.Random(seed)
        self.words = ["".join(self.dice.choices(string.ascii_lowercase, k=self.dice.randint(2, 9)))
                      for _ in range(4000)]

    def line(self) -> str:
        return self.dice.choice(LINE_FORMS).format(" ".join(self.dice.choices(self.words, k=11))) + "\n"


def free_ports(count: int) -> list[int]:
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]


def request(port: int, method: str, path: str, body: bytes | None = None, headers: dict[str, str] | None = None) -> int:
    """Returns the status of the response."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=120)) as connection:
        connection.request(method, path, body, headers or {})
        response = connection.getresponse()
        response.read()
        return response.status


class Workplace:
    """A node, and a folder in which commands run."""

    def __init__(self, binary: pathlib.Path, folder: pathlib.Path) -> None:
        self.folder = folder
        self.port, gossip_port, self.admin_port = free_ports(3)
        self.environment = {
            **{name: value for name, value in os.environ.items() if not name.startswith(("WEFT_", "GIT_"))},
            **GIT_ENVIRONMENT,
            "weft": str(binary),
            "url": f"http://127.0.0.1:{self.port}",
            "data": str(folder / "data"),
            "package": str(binary.parent / "src/web/weft-client"),
        }
        with (folder / "node.log").open("wb") as log:
            self.node = subprocess.Popen(
                [binary, "serve", "--data", folder / "data", "--listen", f"127.0.0.1:{self.port}",
                 "--gossip", f"tcp://127.0.0.1:{gossip_port}", "--admin", f"127.0.0.1:{self.admin_port}"],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=self.environment)

    def close(self) -> None:
        self.node.kill()
        self.node.wait()

    def wait_until_ready(self) -> None:
        deadline = time.monotonic() + 30
        while self.node.poll() is None and time.monotonic() < deadline:
            with contextlib.suppress(ConnectionError):
                if request(self.admin_port, "GET", "/readyz") == http.HTTPStatus.OK:
                    return
            time.sleep(0.05)
        sys.exit(f"the node does not start:\n{(self.folder / 'node.log').read_text()}")

    def wait_until_idle(self) -> None:
        """Lets the node finish what earlier rows have left, such as indexing. Gives up after a minute."""
        for _ in range(85):
            before_ms = self.node_ms()
            time.sleep(0.7)
            if self.node_ms() - before_ms < 20:
                return

    def node_ms(self) -> float:
        threads = pathlib.Path(f"/proc/{self.node.pid}/task").glob("*/schedstat")
        return sum(int(thread.read_text().split()[0]) for thread in threads) / 1e6

    def used_ms(self) -> float:
        commands = resource.getrusage(resource.RUSAGE_CHILDREN)
        return 1000 * (commands.ru_utime + commands.ru_stime) + self.node_ms()

    def run(self, command: str, stdin: bytes = b"") -> float:
        """Returns the processor time in ms. A command that fails ends the sweep."""
        before_ms = self.used_ms()
        result = subprocess.run(["sh", "-ec", command], cwd=self.folder, env=self.environment, input=stdin,
                                stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, check=False)
        if result.returncode != 0:
            sys.exit(f"{command}: exit code {result.returncode}\n{result.stderr.decode(errors='replace')}")
        return self.used_ms() - before_ms

    def measure(self, row: Row) -> Result:
        self.wait_until_idle()
        return Result(min(self.run(row.weft) for _ in range(row.repeats)),
                      min(self.run(row.git) for _ in range(row.repeats)) if row.git else None)

    def put(self, path: str, text: bytes, media_type: str, author: str) -> None:
        status = request(self.port, "PUT", path, text, {"Content-Type": media_type, "X-Weft-Author": author})
        if status not in (http.HTTPStatus.OK, http.HTTPStatus.CREATED):
            sys.exit(f"PUT {path}: status {status}")


def folder_rows(place: Workplace, writer: Writer, scale: int) -> Iterator[Row]:
    """weft syncs the folders a and b, and git the folders g and h."""
    for number in range(500 * scale):
        note = place.folder / f"a/{number % 40}/{number}.md"
        note.parent.mkdir(parents=True, exist_ok=True)
        note.write_text("".join(writer.line() for _ in range(40)))
    shutil.copytree(place.folder / "a", place.folder / "g")

    yield Row("sync: first upload", '"$weft" sync $url a',
              'git init -q --bare hub; cd g; git init -qb m; git add .; git commit -qm.; '
              'git push -q "file://$PWD/../hub" m', repeats=1)
    yield Row("sync: first download", '"$weft" sync $url b', 'git clone -qb m "file://$PWD/hub" h', repeats=1)
    yield Row("sync: nothing has changed", '"$weft" sync $url a', "cd g; git status -s; git pull -q ../hub m")
    yield Row("sync: one file has changed", 'echo more >>a/1/1.md; "$weft" sync $url a',
              "cd g; echo more >>1/1.md; git commit -qam.; git push -q ../hub m")
    yield Row("ls", '"$weft" ls $url')
    yield Row("search", f'"$weft" search $url {writer.words[7]}', f"cd g; git grep -lw {writer.words[7]}")
    yield Row("backup", '"$weft" backup "$data" -')
    yield Row("check", '"$weft" check "$data"')
    yield Row("dump", '"$weft" dump "$data"')
    yield Row("copy to an archive", '"$weft" copy $url --prefix 1 some.weft', repeats=1)
    yield Row("HTTP: latest 30", f"{CURL} $url/v1/docs'?sort=changed&limit=30'")
    yield Row("HTTP: folders", f"{CURL} $url/v1/folders")


def write_history(place: Workplace, writer: Writer, count: int) -> None:
    """Writes `count` versions of `count` lines into two documents, the repository r, and the file page."""
    lines = [writer.line() for _ in range(count)]
    commits = []
    for number in range(count):
        for _ in range(3):
            lines[writer.dice.randrange(count)] = writer.line()
        text = "".join(lines).encode()
        commits.append(b"commit refs/heads/m\ncommitter A <a@example.org> %d +0000\ndata 0\n"
                       b"M 644 inline page\ndata %d\n%s\n" % (number + 1, len(text), text))
        place.put("/v1/docs/plain", text, "text/plain", f"P{number % 20}")
        place.put("/v1/docs/rich?rich=1", text, "text/markdown", f"P{number % 20}")
        if number == count - 1 - count // 2:
            place.run('"$weft" label $url plain half; "$weft" label $url rich half')
    place.run("git init -qb m r; cd r; git fast-import --quiet; git checkout -q m", b"".join(commits))
    (place.folder / "page").write_text("".join(lines))


def history_rows(place: Workplace, writer: Writer, scale: int) -> Iterator[Row]:
    write_history(place, writer, 100 * scale)
    half = f"m~{50 * scale}"
    for name, form in (("plain", ""), ("rich", "--format markdown")):
        yield Row(f"{name}: cat", f'"$weft" cat $url {name} {form}', "git -C r show m:page")
        yield Row(f"{name}: cat --at", f'"$weft" cat $url {name} --at half {form}', f"git -C r show {half}:page")
        yield Row(f"{name}: diff", f'"$weft" diff $url {name} --from half || [ $? = 1 ]',
                  f"git -C r diff --word-diff {half} m")
        yield Row(f"{name}: blame", f'"$weft" blame $url {name}', "git -C r blame page")
        yield Row(f"{name}: log -n 20", f'"$weft" log $url {name} -n 20', "git -C r log -p -n 20")
        yield Row(f"{name}: log", f'"$weft" log $url {name}', "git -C r log -p")
        yield Row(f"{name}: dump", f'"$weft" dump "$data" {name}')
        yield Row(f"{name}: put one more line", f'echo more >>page; "$weft" put $url {name} page {form}',
                  "cd r; echo more >>page; git commit -qam.")
        for job in ("open", "type", "moments", "diff", "blame"):
            yield Row(f"{name}: client, {job}", f"{CLIENT} {name} {job}")
        yield from http_rows(name)


def http_rows(name: str) -> Iterator[Row]:
    """The last rows discard the document's history."""
    address = f"$url/v1/docs/{name}"
    markdown = "text/markdown" if name == "rich" else "text/plain"
    read = f"base=$({CURL} -H 'Accept: {markdown}' -o mine -w '%header{{x-weft-version}}' {address})"
    append = f"""{CURL} -X PATCH -H 'Content-Type: application/json' -d '{{"append": " more"}}' {address}"""
    merge = f"{CURL} -X PUT -H 'Content-Type: {markdown}' --data-binary @mine {address}?base=$base"
    for job, command in {
        "HTML": f"{CURL} -H 'Accept: text/html' {address}",
        "JSON": f"{CURL} -H 'Accept: application/vnd.weft.rich+json' {address}",
        "history": f"{CURL} -H 'Accept: application/octet-stream' {address}",
        "times": f"{CURL} {address}/times",
        "comment": f"""{CURL} -d '{{"from": 11, "to": 14, "body": "Why?"}}' {address}/comments""",
        "append": append,
        "read, append, merge": f"{read}; {append}; sed -i '1s/$/ mine/' mine; {merge}",
    }.items():
        yield Row(f"{name}: HTTP, {job}", command)
    yield Row(f"{name}: undo an author", f'"$weft" restore $url {name} --undo-author P3 --since half', repeats=1)
    yield Row(f"{name}: restore", f'"$weft" restore $url {name} --at half', repeats=1)
    yield Row(f"{name}: HTTP, renew", f"{CURL} -X POST {address}/renew?force=1", repeats=1)


PARTS: dict[str, Callable[[Workplace, Writer, int], Iterator[Row]]] = {"folder": folder_rows, "history": history_rows}


def sweep(binary: pathlib.Path, parts: list[str], seed: int) -> dict[str, list[Result]]:
    """Returns the results of each row, one for each scale."""
    writer = Writer(seed)
    results: dict[str, list[Result]] = {}
    for scale in SCALES:
        with (tempfile.TemporaryDirectory() as folder,
              contextlib.closing(Workplace(binary, pathlib.Path(folder))) as place):
            place.wait_until_ready()
            for part in parts:
                for row in PARTS[part](place, writer, scale):
                    results.setdefault(row.name, []).append(place.measure(row))
    return results


def print_table(results: dict[str, list[Result]]) -> int:
    """Returns the number of rows that are too slow."""
    print(f"{'ms':34}{'usual':>8}{'git':>8}{'tenfold':>8}{'git':>8}{'growth':>8}")
    slow = 0
    for name, (usual, tenfold) in results.items():
        growth = tenfold.weft_ms / usual.weft_ms
        is_slow = growth > 2 * SCALES[1] / SCALES[0] or usual.is_behind() or tenfold.is_behind()
        slow += is_slow
        figures = (usual.weft_ms, usual.git_ms, tenfold.weft_ms, tenfold.git_ms)
        cells = "".join(" " * 8 if ms is None else f"{ms:8.0f}" for ms in figures)
        print(f"{name:34}{cells}{growth:8.1f}{'  too slow' if is_slow else ''}")
    print(f"{slow} of {len(results)} rows are too slow")
    return slow


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"{' or '.join(PARTS)}; default: both")
    parser.add_argument("--seed", type=int, default=1, help="of the texts; default: 1")
    parser.add_argument("--binary", type=pathlib.Path, default="build/weft", help="default: build/weft")
    arguments = parser.parse_args()
    if not set(arguments.parts) <= PARTS.keys():
        parser.error(f"a part must be {' or '.join(PARTS)}")
    parts = [part for part in PARTS if part in arguments.parts or not arguments.parts]
    return 1 if print_table(sweep(arguments.binary.resolve(), parts, arguments.seed)) else 0


if __name__ == "__main__":
    sys.exit(main())
