# SPDX-License-Identifier: MIT
"""A libweft document, accessed through the shared library that WEFT_LIBRARY names."""
import ctypes
import json
import os
import struct

_lib = ctypes.CDLL(os.environ["WEFT_LIBRARY"])
SCALARS = 0
STRICT = 1
MALFORMED = 2
UNSUPPORTED = 6


class _Allocator(ctypes.Structure):
    _fields_ = [("context", ctypes.c_void_p), ("resize", ctypes.c_void_p)]


class _Buffer(ctypes.Structure):
    _fields_ = [("data", ctypes.POINTER(ctypes.c_uint8)), ("size", ctypes.c_size_t),
                ("capacity", ctypes.c_size_t), ("allocator", _Allocator)]


class _Epoch(ctypes.Structure):
    _fields_ = [("counter", ctypes.c_uint64), ("random", ctypes.c_uint8 * 16)]


class _Limits(ctypes.Structure):
    _fields_ = [("elements_max", ctypes.c_uint64), ("agents_max", ctypes.c_uint32),
                ("parked_runs_max", ctypes.c_uint32), ("parked_bytes_max", ctypes.c_size_t)]


class _Options(ctypes.Structure):
    _fields_ = [("allocator", ctypes.c_void_p), ("name", ctypes.c_char_p),
                ("name_size", ctypes.c_size_t), ("epoch", _Epoch), ("policy", ctypes.c_int),
                ("limits", _Limits)]


class _Result(ctypes.Structure):
    _fields_ = [("atoms_applied", ctypes.c_uint64), ("runs_duplicate", ctypes.c_uint32),
                ("runs_parked", ctypes.c_uint32), ("runs_missing", ctypes.c_uint32),
                ("runs_invalid", ctypes.c_uint32), ("reason", ctypes.c_int),
                ("invalid_agent", ctypes.c_uint64), ("invalid_seq", ctypes.c_uint64)]


class _Id(ctypes.Structure):
    _fields_ = [("agent", ctypes.c_uint64), ("seq", ctypes.c_uint64)]


class _Value(ctypes.Structure):
    _fields_ = [("key", ctypes.c_void_p), ("key_size", ctypes.c_size_t), ("type", ctypes.c_int),
                ("json", ctypes.c_void_p), ("json_size", ctypes.c_size_t), ("ref", _Id), ("note", _Id)]


class _Comment(ctypes.Structure):
    _fields_ = [("id", _Id), ("thread", _Id), ("index", ctypes.c_uint64), ("length", ctypes.c_uint64),
                ("resolved", ctypes.c_bool), ("values", ctypes.POINTER(_Value)), ("count", ctypes.c_size_t)]


_lib.weft_status_text.restype = ctypes.c_char_p
_lib.weft_doc_length.restype = ctypes.c_uint64
_lib.weft_doc_next_seq.restype = ctypes.c_uint64


class WeftError(Exception):
    def __init__(self, status):
        super().__init__(_lib.weft_status_text(status).decode())
        self.status = status


def _private(name):
    """A function that tests/support/exports.c exports."""
    return ctypes.CFUNCTYPE(ctypes.c_int).in_dll(_lib, "test_" + name)


def _check(status):
    if status != 0:
        raise WeftError(status)


class Document:
    """A replica. `epoch` is the 24 bytes of the wire; None is the first epoch."""

    def __init__(self, name, epoch=None):
        self._doc = ctypes.c_void_p()
        self._name = name.encode()
        options = _Options(name=self._name, name_size=len(self._name))
        if epoch is not None:
            options.epoch.counter = int.from_bytes(epoch[:8], "big")
            options.epoch.random = (ctypes.c_uint8 * 16)(*epoch[8:])
        _check(_lib.weft_doc_create(ctypes.byref(self._doc), ctypes.byref(options)))

    def __del__(self):
        _lib.weft_doc_destroy(self._doc)

    def _collect(self, function, *arguments):
        buffer = _Buffer()
        _lib.weft_buffer_init(ctypes.byref(buffer), None)
        try:
            _check(function(ctypes.byref(buffer), self._doc, *arguments))
            return ctypes.string_at(buffer.data, buffer.size) if buffer.size else b""
        finally:
            _lib.weft_buffer_finish(ctypes.byref(buffer))

    def set_agent(self, agent):
        _check(_lib.weft_doc_set_agent(self._doc, ctypes.c_uint64(agent)))

    def insert(self, index, text):
        data = text.encode()
        _check(_lib.weft_doc_insert(self._doc, SCALARS, ctypes.c_uint64(index), data,
                                    ctypes.c_size_t(len(data))))

    def set_author(self, agent, name):
        data = name.encode()
        _check(_lib.weft_doc_set_author(self._doc, ctypes.c_uint64(agent), data,
                                        ctypes.c_size_t(len(data))))

    def delete(self, index, length):
        _check(_lib.weft_doc_delete(self._doc, SCALARS, ctypes.c_uint64(index),
                                    ctypes.c_uint64(length)))

    def insert_initial(self, text):
        data = text.encode()
        _check(_lib.weft_doc_insert_initial(self._doc, data, ctypes.c_size_t(len(data))))

    def apply(self, delta, strict=False):
        result = _Result()
        _check(_lib.weft_doc_apply(ctypes.byref(result), self._doc, STRICT if strict else 0, delta,
                                   ctypes.c_size_t(len(delta))))
        return result

    def find_cut(self, delta):
        """The agent, seq and heir that resolve the first conflict with a delta."""
        at, cut, size = _Id(), (ctypes.c_uint64 * 3)(), ctypes.c_size_t(len(delta))
        _private("weft_doc_check_delta")(ctypes.byref(at), self._doc, None, ctypes.c_size_t(0), delta, size)
        _check(_private("weft_doc_find_cut")(cut, self._doc, at, delta, size))
        return tuple(cut)

    def heal(self, cuts):
        """Removes what a list of cuts removes. Returns all cuts afterwards."""
        buffer, healed = _Buffer(), ctypes.c_void_p()
        _lib.weft_buffer_init(ctypes.byref(buffer), None)
        add, rebuild = _private("weft_cuts_add"), _private("weft_doc_rebuild")
        for cut in cuts:
            _check(add(ctypes.byref(ctypes.c_bool()), ctypes.byref(buffer), struct.pack("3Q", *cut)))
        _check(rebuild(ctypes.byref(healed), (ctypes.c_uint64 * 2)(), ctypes.byref(buffer), self._doc))
        if healed:
            _lib.weft_doc_destroy(self._doc)
            self._doc = healed
        cuts = list(struct.iter_unpack("<3Q", ctypes.string_at(buffer.data, buffer.size)))
        _lib.weft_buffer_finish(ctypes.byref(buffer))
        return cuts

    def length(self):
        return _lib.weft_doc_length(self._doc, SCALARS)

    def text(self):
        return self._collect(_lib.weft_doc_text).decode()

    def tree(self):
        return self._collect(_lib.weft_rich_json).decode()

    def author(self, agent, seq):
        """The author of an atom, as text."""
        author, text = (ctypes.c_uint64 * 16)(), ctypes.create_string_buffer(1024)
        _check(_lib.weft_doc_find_author(author, self._doc, _Id(agent, seq)))
        size = _lib.weft_author_format(text, author)
        return text.raw[:size].decode()

    def comments(self):
        """The comments that are shown, as in tests/golden/comments.txt."""
        found = []

        @ctypes.CFUNCTYPE(ctypes.c_bool, ctypes.c_void_p, ctypes.POINTER(_Comment))
        def visit(_, pointer):
            each = pointer.contents
            values = {ctypes.string_at(x.key, x.key_size).decode(): json.loads(ctypes.string_at(x.json, x.json_size))
                      for x in each.values[:each.count] if x.json_size}
            found.append({"id": f"{each.id.agent:x}:{each.id.seq}", "author": self.author(each.id.agent, each.id.seq),
                          "reply": each.thread.agent != 0, "resolved": each.resolved,
                          "covers": [each.index, each.index + each.length] if each.length else [], "values": values})
            return True

        _check(_lib.weft_rich_comments(self._doc, SCALARS, visit, None))
        return found

    def version(self):
        return self._collect(_lib.weft_doc_version)

    def next_seq(self, agent):
        return _lib.weft_doc_next_seq(self._doc, ctypes.c_uint64(agent))

    def own(self, agent, seq_from):
        return self._collect(_lib.weft_doc_delta_own, ctypes.c_uint64(agent),
                             ctypes.c_uint64(seq_from))

    def overlap(self, agent, version):
        """A version without the last atoms of those who did more here, and of `agent`."""
        return self._collect(_lib.weft_doc_overlap, ctypes.c_uint64(agent), version,
                             ctypes.c_size_t(len(version)))

    def lacking(self, version, size_max):
        """What `version` lacks, as deltas of at most `size_max` bytes."""
        reader = ctypes.c_void_p()
        _check(_lib.weft_delta_reader_create(ctypes.byref(reader), self._doc, version,
                                             ctypes.c_size_t(len(version))))
        try:
            while True:
                buffer = _Buffer()
                _lib.weft_buffer_init(ctypes.byref(buffer), None)
                _check(_lib.weft_delta_reader_next(ctypes.byref(buffer), reader,
                                                   ctypes.c_size_t(size_max)))
                piece = ctypes.string_at(buffer.data, buffer.size) if buffer.size else b""
                _lib.weft_buffer_finish(ctypes.byref(buffer))
                if not piece:
                    return
                yield piece
        finally:
            _lib.weft_delta_reader_destroy(reader)

    def digest(self):
        digest = (ctypes.c_uint8 * 16)()
        _check(_lib.weft_doc_digest(ctypes.byref(digest), self._doc))
        return bytes(digest)


def version_covers(ours, theirs):
    """Whether `ours` lacks nothing of `theirs`."""
    order = ctypes.c_int()
    _check(_lib.weft_version_compare(ctypes.byref(order), ours, ctypes.c_size_t(len(ours)), theirs,
                                     ctypes.c_size_t(len(theirs))))
    return order.value in (0, 2)
