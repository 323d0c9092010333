"""Prepares a pydantic model for `exclude_unset`, so that the receiver sees which of its fields were set."""

from __future__ import annotations

import copy
import dataclasses
import sys
from collections.abc import Iterator, Mapping
from typing import Any, Literal, get_origin

_EMPTY_FACTORIES: tuple[object, ...] = (list, dict, set, frozenset, tuple)


def has_models() -> bool:
    return "pydantic.main" in sys.modules


def is_model(cls: type) -> bool:
    """Recognizes pydantic without importing it."""
    modules = (sys.modules.get(name) for name in ("pydantic.main", "pydantic.v1.main"))
    return any(issubclass(cls, getattr(module, "BaseModel", ())) for module in modules)


def with_needed_fields_set(model: Any) -> Any:
    """Returns a copy in which a field is unset only if a receiver with the same class will give it the same value."""
    duplicate = copy.deepcopy(model)
    for were_set, name, value, field in _unset_fields(duplicate):
        if not _is_default(value, field):
            were_set.add(name)
    return duplicate


def has_generated_fields(model: Any) -> bool:
    return any(generates_values(field.default_factory) for *_, field in _unset_fields(model))


def generates_values(factory: object) -> bool:
    """Whether a default factory may return another value in each call, such as an id or a time."""
    return callable(factory) and factory not in _EMPTY_FACTORIES


def _unset_fields(value: Any) -> Iterator[tuple[set[str], str, object, Any]]:
    """Yields each unset field at any depth: its model's set of the others, and its name, value and definition."""
    members: Any = ()
    if is_model(cls := type(value)):
        is_version_2 = hasattr(value, "model_dump")
        were_set = value.model_fields_set if is_version_2 else value.__fields_set__
        for name, field in getattr(cls, "model_fields" if is_version_2 else "__fields__").items():
            if name in vars(value) and name not in were_set:
                yield were_set, name, vars(value)[name], field
        members = vars(value).values()
    elif dataclasses.is_dataclass(cls):
        members = [getattr(value, x.name, None) for x in dataclasses.fields(value)]
    elif isinstance(value, Mapping):
        members = value.values()
    elif isinstance(value, list | tuple | set | frozenset):
        members = value
    for member in members:
        if not isinstance(member, str | int | float | None):
            yield from _unset_fields(member)


def _is_default(value: object, field: Any) -> bool:
    if get_origin(getattr(field, "outer_type_", None) or field.annotation) is Literal:  # it may select a union's member
        return False
    if factory := field.default_factory:
        return not generates_values(factory) and value == factory()
    return bool(value == field.default)
