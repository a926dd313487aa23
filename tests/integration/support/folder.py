# SPDX-License-Identifier: MIT
"""A folder for the tests of weft sync."""
import contextlib
import hashlib
import json
import pathlib
from collections.abc import Iterator
from typing import Any

from support.cluster import Cluster, Failed, weft


def same(came: object, wanted: object) -> None:
    if came != wanted:
        raise Failed(f"{came!r} instead of {wanted!r}")


def read_records(root: pathlib.Path) -> dict[str, Any]:
    """Returns the records of a folder after a whole run, by their documents' names."""
    lines = (root / ".weft/records").read_bytes().replace(b"\0", b"").split(b"\n")
    return {record["name"]: record for record in (json.loads(line[50:]) for line in lines if line[50:].strip())}


def write_old_record(root: pathlib.Path, record: dict[str, Any]) -> pathlib.Path:
    """Stores a record as 1.5.0 does, so that it replaces the folder's own."""
    file = root / ".weft" / f"{hashlib.blake2b(record['name'].encode(), digest_size=16).hexdigest()}.json"
    file.write_text(json.dumps(record))
    return file


class Folder:
    def __init__(self, node: Any, root: pathlib.Path):
        self.node, self.root = node, root
        root.mkdir()

    def sync(self, *options: str, code: int = 0) -> str:
        """Returns what the command printed."""
        result = weft("sync", self.node.url, self.root, *options, check=False)
        printed = result.stderr.decode()
        same((result.returncode, printed), (code, printed))
        return printed

    def write(self, path: str, content: str | bytes) -> None:
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_bytes(content if isinstance(content, bytes) else content.encode())

    def read(self, path: str) -> bytes:
        return (self.root / path).read_bytes()

    def paths(self) -> list[str]:
        return sorted(str(path.relative_to(self.root)) for path in self.root.rglob("*")
                      if path.is_file() and ".weft" not in path.parts)


@contextlib.contextmanager
def two_folders() -> Iterator[tuple[Any, Folder, Folder]]:
    """Yields a node, and the folders of Ada and Ben."""
    with Cluster(1).start() as cluster:
        yield cluster[0], *(Folder(cluster[0], pathlib.Path(cluster.folder, name)) for name in ("ada", "ben"))
