"""The payloads that a call had before a deploy added fields with defaults to the classes of its arguments.

A child's record has only a digest of its payload, so the added fields are found by trying.
"""

from __future__ import annotations

import dataclasses
import itertools
from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any

from ._text import encode
from ._unset_fields import is_model
from ._lenient.unset_nulls import Path
from ._values import to_json

Field = tuple[type, str]


def default_members(value: Any, data: Any, path: Path = ()) -> Iterator[tuple[Field, Path]]:
    """Yields the members of `data`, the JSON form of `value`, that are fields with their default value."""
    members: Iterable[tuple[Any, Any]] = ()
    if isinstance(data, list) and isinstance(value, list | tuple | set | frozenset) and len(value) == len(data):
        is_set = isinstance(value, set | frozenset)
        members = enumerate(sorted(value, key=lambda x: encode(to_json(x, "an item"))) if is_set else value)
    elif isinstance(data, dict) and isinstance(value, Mapping) and len(value) == len(data):
        members = zip(data, value.values(), strict=True)
    elif isinstance(data, dict):
        fields = [(key, getattr(value, name), default) for name, key, default in _fields(type(value), data)]
        yield from (((type(value), key), (*path, key)) for key, member, default in fields if _equals(member, default))
        members = [(key, member) for key, member, _ in fields]
    for key, member in members:
        yield from default_members(member, data[key], (*path, key))


def _fields(cls: Any, data: Collection[str]) -> Iterator[tuple[str, str, object]]:
    """Yields the name, the key in `data` and the default of each field."""
    if dataclasses.is_dataclass(cls):
        for x in (x for x in dataclasses.fields(cls) if x.name in data):
            yield x.name, x.name, _default(x)
    elif is_model(cls):
        for name, field in (cls.model_fields if hasattr(cls, "model_fields") else cls.__fields__).items():
            if (key := field.alias if field.alias in data else name) in data:
                yield name, key, _default(field)


def _default(field: Any) -> object:
    try:
        return field.default_factory() if callable(field.default_factory) else field.default
    except TypeError:  # a factory of pydantic may take the other fields
        return field.default


def _equals(value: object, default: object) -> bool:
    try:
        return bool(value == default)
    except (TypeError, ValueError):  # an array has no truth value
        return False


def likely_additions(fields: Collection[Field], limit: int) -> Iterator[Collection[Field]]:
    """Yields up to `limit` selections of the last fields of each class, and as many others, the smallest first."""
    classes = dict.fromkeys(cls for cls, _ in fields)
    lists = [[x for x in fields if x[0] is cls] for cls in classes]
    endings = itertools.product(*([x[start:] for start in range(len(x), -1, -1)] for x in lists))
    subsets = (x for size in range(1, len(fields) + 1) for x in itertools.combinations(fields, size))
    pairs = itertools.zip_longest(([*itertools.chain(*x)] for x in endings), subsets)
    return (x for pair in itertools.islice(pairs, limit) for x in pair if x)


def without_members(data: Any, paths: Collection[Path]) -> Any:
    """Returns `data` without these members. It copies only the containers on their paths."""
    nested: dict[str | int, list[Path]] = {}
    for path in paths:
        nested.setdefault(path[0], []).append(path[1:])
    result = data.copy()
    for key, rest in nested.items():
        if () in rest:
            del result[key]
        else:
            result[key] = without_members(data[key], rest)
    return result
