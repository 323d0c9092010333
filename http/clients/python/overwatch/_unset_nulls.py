"""Tells a lenient handler which null members of its payload stand for pydantic fields that were not set.

The payload has every field, for readers of its JSON and for workers of version 0.3.0. An entry of the task's `context`
has one bit for each null member. Children inherit the context and `continue_as_new` keeps it, so the entry also has a
digest of the arguments that it describes.
"""

from __future__ import annotations

import base64
import contextlib
import copy
import zlib
from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ._errors import ConversionError
from ._text import digest
from ._values import from_json, to_json

Path = tuple[str | int, ...]

CONTEXT_KEY = "overwatch.unset"

_CONTEXT_ENTRIES = 62  # of 64; a trace context may be added
_CONTEXT_VALUE_BYTES = 256


def null_members(data: Any, path: Path = ()) -> Iterator[Path]:
    """Yields the paths in an order that does not depend on the order of the keys."""
    if isinstance(data, dict):
        for name in sorted(data, key=str):
            yield from [(*path, name)] if data[name] is None else null_members(data[name], (*path, name))
    elif isinstance(data, list):
        for index, item in enumerate(data):
            yield from null_members(item, (*path, index))


def _parent(data: Any, path: Path) -> Any:
    for step in path[:-1]:
        data = data[step]
    return data


class UnsetMembers:
    """Follows the unset members of a payload through a hook or a middleware, which may edit, move or copy a model."""

    def __init__(self, payload: Mapping[str, Any], paths: Collection[Path]) -> None:
        self._paths = paths
        self._parents = {x: _parent(payload, x) for x in null_members(payload)}  # they keep their `id` in use
        self._is_unset = {(id(parent), x[-1]): x in paths for x, parent in self._parents.items()}

    def paths_in(self, payload: Any, arguments: Collection[str]) -> set[Path]:
        """A member of a known object is found wherever that is now, and any other one by its path."""
        nulls = (x for x in null_members(payload) if x[0] in arguments)
        return {x for x in nulls if self._is_unset.get((id(_parent(payload, x)), x[-1]), x in self._paths)}


def without(data: Any, paths: Collection[Path]) -> Any:
    """Returns a copy that lacks the null members at these paths."""
    data = copy.deepcopy(data)
    for path in [x for x in null_members(data) if x in paths]:
        del _parent(data, path)[path[-1]]
    return data


def add_entry(fields: dict[str, Any], unset: Collection[Path]) -> None:
    """Changes the fields of a submit. If the context has no room, it leaves the members out, as version 0.4.0 did."""
    paths, context = list(null_members(fields["payload"])), fields.get("context") or {}
    bits = base64.b64encode(zlib.compress(bytes(x in unset for x in paths), 9)).decode()
    entry = f"{_digest(fields['task_type'], fields['payload'], paths)}:{bits}"
    if len(entry) <= _CONTEXT_VALUE_BYTES and len(context) < _CONTEXT_ENTRIES:
        fields["context"] = {**context, CONTEXT_KEY: entry}
    else:
        fields["payload"] = without(fields["payload"], unset)


@contextlib.contextmanager
def keeping_entry(fields: dict[str, Any]) -> Iterator[None]:
    """Hides the entry while hooks change the fields of a submit, and then makes it describe what they have left."""
    entry = fields.get("context", {}).pop(CONTEXT_KEY, "")
    members = read_entry(entry, fields["task_type"], fields["payload"])
    arguments = list(fields["payload"]) if members else []
    yield
    if members and (unset := members.paths_in(fields.get("payload"), arguments)):
        add_entry(fields, unset)
    elif members and len(context := fields.get("context") or {}) < _CONTEXT_ENTRIES:
        fields["context"] = {**context, CONTEXT_KEY: entry}  # for a middleware that unwraps or decrypts the payload


def read_entry(entry: str, task_type: str, payload: Mapping[str, Any]) -> UnsetMembers | None:
    """Returns None unless the entry describes this payload."""
    if not entry:
        return None
    paths, (owner, _, bits) = list(null_members(payload)), entry.partition(":")
    if owner != _digest(task_type, payload, paths):
        return None
    flags = zlib.decompressobj().decompress(base64.b64decode(bits), len(paths))
    return UnsetMembers(payload, {x for x, is_unset in zip(paths, flags, strict=False) if is_unset})


def as_sent(members: UnsetMembers, payload: dict[str, Any], annotations: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the payload without the unset members for which the handler's own models have the default None."""
    unset = members.paths_in(payload, annotations)
    sparse = without(payload, unset)
    try:
        filled = {x: to_json(from_json(sparse[x], annotations[x], x), x) for x in {str(path[0]) for path in unset}}
    except ConversionError:  # a deploy has removed a default
        return payload
    return dict(without(payload, unset.intersection(null_members(filled))))


def _digest(task_type: str, payload: Mapping[str, Any], paths: Collection[Path]) -> str:
    return digest([task_type, {str(x[0]): payload[str(x[0])] for x in paths}])
