# SPDX-License-Identifier: MIT
"""A client that keeps typing while nodes come and go, like a person's browser."""
import threading
import time

from .client import Closed, Editor, tokens_of
from .cluster import Failed


class Writer:
    """Writes a token, waits until it is on a disk, and writes the next one. Used with `with`.

    @param places (address, port) of nodes or proxies, which are tried in turn.
    """

    def __init__(self, document, places, tls=None, name=""):
        self.editor = Editor(document, tls=tls)
        self.places = places
        self.name = name  # in its tokens
        self.written = 0
        self.longest = 0.0  # seconds for which one token had to wait
        self.failure = None
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self._run)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, kind, value, trace):
        self.stopping.set()
        self.thread.join()
        if kind is None and self.failure is not None:
            raise Failed(f"after {self.written} edits: {self.failure}")

    def _run(self):
        while not self.stopping.is_set() and self.failure is None:
            begin = time.monotonic()
            self.editor.note(f"<{self.name}{self.written}>")
            while self.failure is None and not self._store():
                if time.monotonic() - begin > 30:
                    self.failure = "an edit was not stored for 30 s"
            self.longest = max(self.longest, time.monotonic() - begin)
            self.written += 1
            time.sleep(0.01)  # real time: the pace of typing

    def _store(self):
        """Whether all that was written is on a disk now; else it is tried at the next place."""
        editor = self.editor
        try:
            if editor.socket is None:
                editor.connect(*self.places[0], timeout=5)
            editor.wait(lambda: editor.acked() or editor.moved, 5, "an ack")
            if not editor.moved:
                return True
        except (Closed, Failed, OSError):
            pass
        editor.moved = 0
        editor.disconnect()
        self.places.append(self.places.pop(0))
        time.sleep(0.05)  # real time: a client's back-off
        return False

    def check(self, text):
        """Each token is in the text, once."""
        held = tokens_of(text)
        wrong = [number for number in range(self.written) if held[f"<{self.name}{number}>"] != 1]
        if wrong or not self.written:
            raise Failed(f"of {self.written} edits {len(wrong)} are lost or doubled, the first is {wrong[:1]}")
