"""JSON encoding, and the repair of diagnostic text so that a node always accepts it."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterator
from typing import Any

MESSAGE_BYTES = 4096  # of an error message, a log line, or a log line's data
_DATA_DEPTH = 16

_encoder = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"))
_digest_encoder = json.JSONEncoder(sort_keys=True, default=str)


def encode(value: object) -> bytes:
    """Returns compact JSON. Raises `TypeError` or `ValueError` for values that JSON cannot represent."""
    try:
        return _encoder.encode(value).encode()
    except UnicodeEncodeError as error:
        excerpt = error.object[max(error.start - 20, 0) : error.end + 20]
        raise ValueError(f"a string is not valid Unicode near {excerpt!r}; encode it, for example as base64") from None


def digest(value: object) -> str:
    return hashlib.sha256(_digest_encoder.encode(value).encode()).hexdigest()[:16]


def split(text: str) -> Iterator[str]:
    """Yields pieces of at most `MESSAGE_BYTES`. Undecodable bytes, as in file names, become escapes like `\\udce9`."""
    data = text.encode(errors="backslashreplace")
    start = 0
    while True:
        piece = data[start : start + MESSAGE_BYTES].decode(errors="ignore")  # drops only a split last character
        yield piece
        start += len(piece.encode())
        if start >= len(data):
            return


def shorten(text: str) -> str:
    return next(split(text))


def log_data(value: object) -> Any:
    """Returns `value` as plain JSON data, or the start of its `repr` if a node would not accept it."""
    try:
        text = json.dumps(value, default=str, ensure_ascii=False, allow_nan=False)
        if len(text.encode()) <= MESSAGE_BYTES and _depth(plain := json.loads(text)) <= _DATA_DEPTH:
            return plain
    except (TypeError, ValueError, RecursionError):
        pass
    return shorten(repr(value)[: MESSAGE_BYTES // 8])


def _depth(value: object) -> int:
    if isinstance(value, dict):
        value = list(value.values())
    return 1 + max(map(_depth, value), default=0) if isinstance(value, list) else 0
