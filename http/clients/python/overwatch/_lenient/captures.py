"""Summarizes what the function of a step has captured, so that a replay can tell it from its namesakes.

Nothing here runs code of the application, which might load a lazy object.
"""

from __future__ import annotations

import contextlib
import dis
import enum
import functools
import itertools
import uuid
from collections.abc import Callable
from datetime import date
from decimal import Decimal
from pathlib import PurePath
from types import CodeType, ModuleType
from typing import Any, NamedTuple

from .._text import digest

_CACHED_FUNCTIONS = 1024
_LEVELS = 2  # of containers and objects
_MEMBERS = 32  # of each of them
_SCALARS = (str, int, float, bytes, uuid.UUID, Decimal, date, PurePath, enum.Enum)
_CHARACTERS = 256  # of a string or bytes inside a container


class Fingerprint(NamedTuple):
    ids: str
    """Covers the captured strings, integers and `id` fields, which rarely differ between attempts."""
    contents: str
    """Also covers other values and the members of containers and objects, which may differ."""


class Captures:
    """Summarizes each object once per attempt, so that a list that all branches fill does not tell them apart."""

    def __init__(self) -> None:
        self._summaries: dict[tuple[int, int], tuple[object, str]] = {}  # the object keeps its `id` from being reused

    def fingerprint(self, function: Callable[..., object]) -> Fingerprint:
        values = _captured(function)
        ids = [x for x in map(_id_of, values) if issubclass(type(x), str | int | uuid.UUID)]
        return Fingerprint(digest(ids), digest([self._summary(x, _LEVELS) for x in values]))

    def _summary(self, value: Any, levels: int) -> str:
        cls = type(value)
        if issubclass(cls, _SCALARS):
            base: Any = next(x for x in _SCALARS if issubclass(cls, x))
            return str(base.__repr__(value[:_CHARACTERS] if cls in (str, bytes) else value))
        if not levels or value is None or callable(value):
            return ""
        if (key := (id(value), levels)) not in self._summaries:
            self._summaries[key] = value, digest([self._summary(x, levels - 1) for x in _members(value)])
        return self._summaries[key][1]


def _captured(function: Callable[..., object]) -> list[Any]:
    values: list[Any] = []
    while isinstance(function, functools.partial):
        values += [*function.args, *function.keywords.values()]
        function = function.func
    values += [getattr(function, "__self__", None), *(getattr(function, "__defaults__", None) or ())]
    if isinstance(code := getattr(function, "__code__", None), CodeType):
        for name, cell in zip(code.co_freevars, getattr(function, "__closure__", None) or (), strict=False):
            with contextlib.suppress(ValueError):  # the variable has no value yet
                if name not in _assigned_variables(code):
                    values.append(cell.cell_contents)
    return values


def _fields(value: Any) -> dict[Any, Any]:
    """Returns nothing for a context, whose id changes in a retry of the task."""
    if issubclass(type(value), dict):
        return dict(itertools.islice(dict.items(value), _MEMBERS))
    with contextlib.suppress(AttributeError):
        fields = object.__getattribute__(value, "__dict__")
        if type(fields) is dict and "_steps" not in fields and type(value) is not ModuleType:
            return fields
    return {}


def _id_of(value: object) -> object:
    return (value if type(value) is dict else _fields(value)).get("id", value)


def _members(value: Any) -> list[Any]:
    if issubclass(cls := type(value), list | tuple):
        base: Any = list if issubclass(cls, list) else tuple
        return list(itertools.islice(base.__iter__(value), _MEMBERS))
    return list(itertools.islice(_fields(value).values(), _MEMBERS))


@functools.lru_cache(_CACHED_FUNCTIONS)
def _assigned_variables(code: CodeType) -> set[str]:
    return {x.argval for x in dis.get_instructions(code) if x.opname == "STORE_DEREF"}
