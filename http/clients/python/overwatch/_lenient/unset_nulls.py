"""Reads which null members of a stored payload stand for pydantic fields that were not set.

A lenient app submitted every field, and an entry of the task's `context` with one bit for each null member. Children
inherit the context and `continue_as_new` keeps it, so the entry also has a digest of the arguments that it describes.
"""

from __future__ import annotations

import base64
import copy
import zlib
from collections.abc import Collection, Iterator, Mapping
from typing import Any

from .._errors import ConversionError
from .._text import digest
from .._values import from_json, to_json

Path = tuple[str | int, ...]

CONTEXT_KEY = "overwatch.unset"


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
    """Follows the unset members of a payload through a middleware, which may edit, move or copy a model."""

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
