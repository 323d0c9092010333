"""Converts between Python values and plain JSON data.

A value becomes JSON by its own type, and JSON becomes a value by an annotation. The sender does both and compares, so
a value that would arrive changed is refused before it is stored.
"""

from __future__ import annotations

import base64
import contextlib
import dataclasses
import enum
import functools
import json
import math
import re
import reprlib
import sys
import types
import uuid
from collections import abc
from collections.abc import Callable, Iterable, Mapping
from contextvars import ContextVar
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from pathlib import Path, PosixPath, PurePath, PurePosixPath
from typing import Any, Literal, NamedTuple, TypeVar, Union, get_args, get_origin

from ._annotations import field_types, mapping_types, underlying
from ._errors import ConversionError, check_result_size, describe, encode_result
from ._ordered_sets import ordered_set
from ._origins import codec_origins
from ._text import encode
from ._unset_fields import generates_values, has_generated_fields, has_models, is_model, with_needed_fields_set

T = TypeVar("T")

_PRIMITIVES = (str, int, float, bool, type(None))
_SETS = (set, frozenset, abc.Set, abc.MutableSet)
_LISTS = (list, abc.Sequence, abc.MutableSequence, abc.Collection, abc.Iterable)
_STABLE_HASHES = (int, float, bool, uuid.UUID)  # a set of these has the same order in every process
_UNIONS = (Union, types.UnionType)
_CONVERTED_KEY = re.compile(rb'"(?:[-\d][-+.\de]*|true|false|null)":')  # a key that may not have been a string


class _Codec(NamedTuple):
    encode: Callable[[Any], Any]
    decode: Callable[[Any], Any]
    expected: str | None = None  # describes the JSON form of a built-in codec


class Reading(NamedTuple):
    """How a handler reads stored data."""

    orders_sets: Callable[[], bool] = bool
    # For data whose sender did not know the annotation. It is told whether the data is the exact form of each class.
    refuses_ambiguity: Callable[[bool], bool] | None = None
    on_generated: Callable[[], object] | None = None  # a default factory has filled in a missing field
    keeps_strings: bool = False  # for paths and pydantic's times outside dataclasses and models, in a lenient task
    checks_plain_types: bool = False  # such as `int`, which need no conversion


_PLAIN_READING = Reading()
_reading: ContextVar[Reading] = ContextVar("overwatch_reading", default=_PLAIN_READING)
_omits_unset: ContextVar[bool] = ContextVar("overwatch_omits_unset", default=False)


class _Mismatch(Exception):
    """Collects the path to the field while it propagates, so that a valid value does not pay for paths."""

    def __init__(self, problem: str, path: Iterable[object] = ()) -> None:
        self.problem = problem
        self.path = list(path)


class _Ambiguity(_Mismatch):
    """Another member of an outer union must not take the data instead."""


def register_codec(cls: type[T], encode: Callable[[T], object], decode: Callable[[Any], T]) -> None:
    """Adds a type for arguments, results, step values and signals, or replaces its built-in conversion.

    `encode` returns JSON data or another supported value. `decode` gets that as JSON data wherever the annotation is
    `cls`, and raises if it is invalid. The sender calls both, so they must have no side effects. The codec applies to
    the whole process: register it at import, in both the submitting program and the worker.
    """
    if not isinstance(cls, type) or cls in (*_PRIMITIVES, list, dict, object):
        raise TypeError(f"a codec needs a class that JSON does not have, not {cls!r}")
    if not (callable(encode) and callable(decode)):
        raise TypeError(f"encode and decode of the codec for {cls.__name__} must be functions")
    if issubclass(cls, PurePath):  # a value's class is PosixPath, whose built-in codec would take precedence
        for built_in in [x for x, codec in _codecs.items() if codec.expected and issubclass(x, cls)]:
            del _codecs[built_in]
    _codecs[cls] = _Codec(encode, decode)
    codec_origins.note()


def plain_text(value: object) -> bytes | None:
    """Serializes a list or dictionary of plain JSON data in one pass. Returns None if the value needs `to_json`.

    The `json` module refuses every lossy value except two keys that become the same string, such as 1 and "1".
    """
    if type(value) in (list, dict) and not any(issubclass(x, (*_PRIMITIVES, list, tuple, dict)) for x in _codecs):
        with contextlib.suppress(TypeError, ValueError, RecursionError):
            if not _CONVERTED_KEY.search(text := encode(value)) or json.loads(text) == value:
                return text
    return None


def to_result(value: object, annotation: Any, what: str, omits_unset: bool = False) -> bytes:
    """Like `to_json_as`, but it returns JSON text. Raises `NonRetryableError` if that has more than 1 MiB."""
    if keeps_json(annotation) and (text := b"null" if value is None else plain_text(value)):
        return check_result_size(text, what)
    return encode_result(to_json_as(value, annotation, what, omits_unset), what)


def to_json(value: object, what: str) -> Any:
    """Returns JSON data for a receiver whose annotation is not known here. Raises `ConversionError`."""
    return _plain_copy(value) or _report(what, _dump, value)


def to_json_as(value: object, annotation: Any, what: str, omits_unset: bool = False) -> Any:
    """Returns JSON data from which `from_json` restores the value. Raises `ConversionError` if there is none.

    With `omits_unset`, a model's fields that were not set stay so. Other languages need them, so results have them.
    """
    if keeps_json(annotation) and (data := _plain_copy(value)):
        return data
    if omits_unset and not keeps_json(annotation) and has_models():
        with contextlib.suppress(ConversionError):  # then the receiver needs them to choose a member of a union
            return _report(what, _dump_checked, value, annotation, True)
    return _report(what, _dump_checked, value, annotation, False)


def from_json(data: Any, annotation: Any, what: str, reading: Reading = _PLAIN_READING) -> Any:
    """Returns the value that JSON data stands for. Raises `ConversionError`."""
    if keeps_json(annotation) and not reading.checks_plain_types:
        return data
    return _read(reading, _report, what, _load, data, annotation, reading.checks_plain_types)


def has_custom_codecs() -> bool:
    return not all(codec.expected for codec in _codecs.values())


def keeps_json(annotation: Any) -> bool:
    """Returns True for the common annotations that convert nothing, so that a large value is not walked."""
    if annotation is Any or annotation in _PRIMITIVES or annotation is dict or annotation is list:
        return True
    cls, arguments = get_origin(annotation), get_args(annotation)
    is_object = cls in (dict, abc.Mapping) and arguments[:1] == (str,)
    return (is_object or cls in _LISTS or cls in _UNIONS) and all(map(keeps_json, arguments))


def _plain_copy(value: object) -> Any:
    """Copies a list or dictionary of plain JSON data at the speed of the `json` module. Otherwise returns None."""
    with contextlib.suppress(RecursionError):
        return json.loads(text) if (text := plain_text(value)) else None
    return None


def _read(reading: Reading, convert: Callable[..., T], *arguments: Any) -> T:
    token = _reading.set(reading)
    try:
        return convert(*arguments)
    finally:
        _reading.reset(token)


def _report(what: str, convert: Callable[..., Any], *arguments: Any) -> Any:
    try:
        return convert(*arguments)
    except _Mismatch as mismatch:
        field = "".join(f"[{x}]" if isinstance(x, int) else f".{x}" for x in mismatch.path).removeprefix(".")
        raise ConversionError(f"{what}{field and f' at {field}'} {mismatch.problem}") from None
    except RecursionError:
        raise ConversionError(f"{what} is not JSON: it contains itself or has too many levels of nesting") from None


def _at(step: object, convert: Callable[..., T], *arguments: Any) -> T:
    try:
        return convert(*arguments)
    except _Mismatch as mismatch:
        mismatch.path.insert(0, step)
        raise


def _codec_of(cls: type) -> _Codec | None:
    return next((_codecs[base] for base in cls.__mro__ if base in _codecs), None)


# From values to JSON


def _dump_checked(value: object, annotation: Any, omits_unset: bool) -> Any:
    token = _omits_unset.set(omits_unset)
    try:
        data = _dump(value)
    finally:
        _omits_unset.reset(token)
    _compare(value, _load(data, annotation, False))
    return data


def _dump(value: Any) -> Any:
    cls = type(value)
    if cls not in _PRIMITIVES and cls is not dict and cls is not list:
        if codec := _codec_of(cls):
            try:
                data = codec.encode(value)
            except Exception as error:
                raise _Mismatch(f"could not be encoded: {describe(error)}") from None
            return _dump(data)
        if isinstance(value, enum.Enum):
            return _dump(value.value)
        if is_model(cls):
            return _dump_model(value)
        if dataclasses.is_dataclass(cls):
            return _dump(_fields(value))
    if isinstance(value, float) and not math.isfinite(value):
        raise _Mismatch(f"is not JSON: {value} is not a finite number; send None or a string")
    if isinstance(value, str) and not value.isascii():
        try:
            encode(value)
        except ValueError as error:
            raise _Mismatch(f"is not JSON: {error}") from None
    if isinstance(value, _PRIMITIVES):
        return value if cls in _PRIMITIVES else json.loads(encode(value))  # the receiver gets no subclass
    if isinstance(value, list | tuple):
        return [_at(index, _dump, item) for index, item in enumerate(value)]
    if isinstance(value, Mapping):
        members = {_dump_key(key): _at(key, _dump, item) for key, item in value.items()}
        if len(members) < len(value):
            raise _Mismatch("is not JSON: two of its keys are the same string; use keys of one type")
        return members
    if isinstance(value, set | frozenset):
        return sorted(map(_dump, value), key=encode)  # the same in every process
    raise _Mismatch(f"is not JSON: {cls.__name__} is not supported; convert it, or use overwatch.register_codec")


def _dump_key(key: object) -> str:
    data = _dump(key)
    if isinstance(data, list | dict):
        raise _Mismatch(f"is not JSON: the key {reprlib.repr(key)} is not a string or a number")
    return data if isinstance(data, str) else json.dumps(data)


def _dump_model(model: Any) -> Any:
    """Returns the first form that the model's own validation reads back unchanged."""

    def encode_for_pydantic_1(value: object) -> object:
        return str(value) if isinstance(value, Decimal) else model.__json_encoder__(value)  # it would round to a float

    problems = []
    forms = [(model, True, False), (model, False, False), (model, True, True)]
    if _omits_unset.get():
        with contextlib.suppress(TypeError, ValueError):  # a field cannot be copied or compared
            sparse = with_needed_fields_set(model)
            forms[:0] = [(sparse, True, True), (sparse, False, True)]
    for source, by_alias, exclude_unset in forms:
        options = {"by_alias": by_alias, "exclude_unset": exclude_unset}
        try:
            if hasattr(model, "model_dump"):
                data = _dump(source.model_dump(mode="json", round_trip=True, **options))
            else:
                data = _dump(json.loads(source.json(encoder=encode_for_pydantic_1, **options)))
            _compare(model, _load(data, type(model), True))
            return data
        except _Mismatch as mismatch:
            problems.append(mismatch)
        except (TypeError, ValueError) as error:
            problems.append(_Mismatch(f"is not JSON: {describe(error)}"))
    raise problems[0]


def _fields(value: Any) -> dict[str, Any]:
    if dataclasses.is_dataclass(value):
        return {x.name: getattr(value, x.name) for x in dataclasses.fields(value) if hasattr(value, x.name)}
    cached = functools.cached_property  # keeps its value next to the fields
    members = {**vars(value), **(getattr(value, "__pydantic_extra__", None) or {})}
    return {name: x for name, x in members.items() if not isinstance(vars(type(value)).get(name), cached)}


# From JSON to values


def _load(data: Any, annotation: Any, strict: bool) -> Any:
    """Without `strict`, data that contradicts an annotation of JSON's own types is passed on as it is."""
    if annotation is Any or (annotation is type(data) and annotation in _PRIMITIVES):
        return data
    annotation = underlying(annotation)
    cls, arguments = get_origin(annotation) or annotation, get_args(annotation)
    if cls in _UNIONS:
        return _load_union(data, annotation, strict)
    if cls is Literal:
        for choice in arguments:
            if type(form := _dump(choice)) is type(data) and form == data:
                return choice
    elif cls is Any or not isinstance(cls, type):
        return data
    elif _is_converted(cls):
        return _construct(data, annotation, cls)
    elif isinstance(data, list) and (cls in _LISTS or cls in _SETS or issubclass(cls, tuple)):
        if (items := _item_types(annotation, len(data))) is not None:
            values = [_at(i, _load, x, item, strict) for i, (x, item) in enumerate(zip(data, items, strict=True))]
            return values if cls in _LISTS else _collect(cls, values)
    elif isinstance(data, dict) and hasattr(cls, "__required_keys__"):
        fields = field_types(annotation)
        return {name: _at(name, _load, x, fields.get(name, Any), strict) for name, x in data.items()}
    elif isinstance(data, dict) and issubclass(cls, Mapping):
        keys, value = mapping_types(annotation)
        members = {_at(key, _load_key, key, keys, strict): _at(key, _load, x, value, strict) for key, x in data.items()}
        if len(members) < len(data):
            raise _Mismatch(f"has two keys that are the same {_name(keys)}")
        return members
    elif _is_instance(data, cls):
        return data
    if strict or _is_typed(annotation):
        raise _expected(_name(annotation), data)
    return data


def _is_instance(data: object, cls: type) -> bool:
    if cls in (int, float):
        return isinstance(data, cls | int) and not isinstance(data, bool)
    if cls in _LISTS:
        return False
    try:
        return isinstance(data, cls)
    except TypeError:  # a protocol or a TypedDict
        return not issubclass(cls, dict)


def _item_types(annotation: Any, count: int) -> list[Any] | None:
    """Returns None if a tuple has another length."""
    cls, items = get_origin(annotation) or annotation, list(get_args(annotation))
    if hasattr(cls, "_fields"):
        fields = field_types(annotation)
        items = [fields.get(name, Any) for name in cls._fields]
    elif cls is not tuple or not items or items[-1] is ...:
        return (items[:1] or [Any]) * count
    return items if len(items) == count else None


def _collect(cls: Any, values: list[Any]) -> Any:
    if cls not in _SETS:
        return cls(*values) if hasattr(cls, "_fields") else tuple(values)
    try:
        if not all(type(x) in _STABLE_HASHES for x in values) and _reading.get().orders_sets():
            return ordered_set(values, is_frozen=cls is frozenset)
        return frozenset(values) if cls is frozenset else set(values)
    except TypeError as error:
        raise _Mismatch(f"cannot be a set: {error}; annotate the type of its items") from None


def _load_key(key: str, annotation: Any, strict: bool) -> Any:
    try:
        return _load(key, annotation, True)
    except _Mismatch:
        try:
            if isinstance(data := json.loads(key), _PRIMITIVES) and json.dumps(data) == key:
                return _load(data, annotation, True)
        except (ValueError, _Mismatch):
            pass
    return _load(key, annotation, strict)


def _load_union(data: Any, annotation: Any, strict: bool) -> Any:
    """Prefers JSON's own types, and then the member that has exactly this JSON form."""
    members = [x for x in get_args(annotation) if x is not type(None)]
    if data is None and len(members) < len(get_args(annotation)):
        return None
    if len(members) == 1:
        return _load(data, members[0], strict)
    values, exact, problems = [], [], []
    for member in sorted(members, key=_is_typed):
        try:
            values.append(_load(data, member, True))
            if _dump(values[-1]) == data:
                exact.append(values[-1])
                if not (_reading.get().refuses_ambiguity and _is_typed(member)):
                    break
        except _Ambiguity:
            raise
        except _Mismatch as mismatch:
            problems.append(mismatch)
    if fitting := exact or values:
        classes = {type(x).__name__: None for x in fitting if _is_converted(type(x)) and type(x) not in _codecs}
        if len(classes) > 1 and (refuses := _reading.get().refuses_ambiguity) and refuses(bool(exact)):
            fix = "give each class a `Literal` field of its own, or use a signal name for each"
            raise _Ambiguity(f"is ambiguous: it fits {' and '.join(classes)}; {fix}")
        return fitting[0]
    if not (strict or _is_typed(annotation)):
        return data
    deepest = max(problems, key=lambda x: len(x.path))
    raise deepest if deepest.path else _expected(_name(annotation), data)


def _construct(data: Any, annotation: Any, cls: Any) -> Any:
    codec = _codecs.get(cls)
    try:
        if codec:
            return codec.decode(data)
        if issubclass(cls, enum.Enum):
            return _load_enum(data, cls)
        if is_model(cls):
            model = cls.model_validate_json(encode(data)) if hasattr(cls, "model_dump") else cls.parse_obj(data)
            if (on_generated := _reading.get().on_generated) and has_generated_fields(model):
                on_generated()
            return model
        if _is_pydantic_time(cls):
            return sys.modules["pydantic"].TypeAdapter(cls).validate_json(encode(data))
        return _read(_reading.get()._replace(keeps_strings=False), _load_dataclass, data, annotation, cls)
    except (_Mismatch, RecursionError):
        raise
    except Exception as error:
        if codec and codec.expected:
            raise _expected(codec.expected, data) from None
        if type(error).__name__ == "ValidationError" and callable(errors := getattr(error, "errors", None)):
            raise _Mismatch(f"is invalid: {errors()[0]['msg']}", errors()[0]["loc"]) from None
        raise _Mismatch(f"is not a valid {cls.__name__}: {describe(error)}") from None


def _load_enum(data: Any, cls: type[enum.Enum]) -> enum.Enum:
    try:
        return cls(data)
    except ValueError:
        forms = {encode(_dump(member)).decode(): member for member in cls}  # a value may be a tuple or a Decimal
        if (text := encode(data).decode()) in forms:
            return forms[text]
        raise _expected(f"a {cls.__name__} ({', '.join(forms)})", data) from None


def _load_dataclass(data: Any, annotation: Any, cls: Any) -> Any:
    if not isinstance(data, dict):
        raise _expected(cls.__name__, data)
    fields, annotations = {x.name: x for x in dataclasses.fields(cls)}, field_types(annotation)
    for name in data:
        if name not in fields:
            raise _Mismatch(f"is not a field of {cls.__name__}, which has {', '.join(fields)}", [name])
    for name, field in fields.items():
        if name not in data and field.init and field.default is field.default_factory is dataclasses.MISSING:
            raise _Mismatch("is missing", [name])
        if name not in data and generates_values(field.default_factory) and (report := _reading.get().on_generated):
            report()
    values = {name: _at(name, _load, x, annotations.get(name, Any), True) for name, x in data.items()}
    instance = cls(**{name: x for name, x in values.items() if fields[name].init})
    for name, value in values.items():
        if not fields[name].init:
            object.__setattr__(instance, name, value)
    return instance


def _is_converted(cls: type) -> bool:
    if _is_built_in_path(cls) or _is_pydantic_time(cls):
        return not _reading.get().keeps_strings
    return cls in _codecs or issubclass(cls, enum.Enum) or dataclasses.is_dataclass(cls) or is_model(cls)


def _is_built_in_path(cls: type) -> bool:
    return issubclass(cls, PurePath) and cls in _codecs and bool(_codecs[cls].expected)


def _is_pydantic_time(cls: type) -> bool:
    """Recognizes the annotations of pydantic 2, such as `AwareDatetime`, that stand for a constrained date or time."""
    is_time = cls.__module__ == "pydantic.types" and cls.__name__.endswith(("Date", "Datetime"))
    return is_time and hasattr(cls, "__get_pydantic_core_schema__")


def _is_typed(annotation: Any, outer: tuple[Any, ...] = ()) -> bool:
    """Returns whether the annotation mentions a type that JSON does not have."""
    annotation = underlying(annotation)
    cls, parts = get_origin(annotation) or annotation, list(get_args(annotation))
    if annotation in outer:
        return False
    if cls is Literal:
        parts = [type(x) for x in parts]
    elif isinstance(cls, type):
        if cls in _SETS or _is_converted(cls):
            return True
        if hasattr(cls, "__required_keys__") or hasattr(cls, "_fields"):
            parts = list(field_types(annotation).values())
        elif issubclass(cls, Mapping):
            parts = list(mapping_types(annotation))
    return any(_is_typed(x, (*outer, annotation)) for x in parts)


def _name(annotation: Any) -> str:
    return annotation.__name__ if not get_args(annotation) and isinstance(annotation, type) else str(annotation)


def _expected(expected: str, data: object) -> _Mismatch:
    return _Mismatch(f"is invalid: expected {expected}, not {reprlib.repr(data)}")


# Comparing what is sent with what would arrive


def _compare(sent: Any, received: Any) -> None:
    """The JSON form of a value may stand in for it, such as a string for a UUID or a dictionary for a dataclass."""
    cls = type(sent)
    if sent is received:
        return
    if cls not in _PRIMITIVES and (codec := _codec_of(cls)):
        same_type = _codec_of(type(received)) is codec
        if same_type and (not codec.expected or _is_equal(sent, received)):
            return
    elif isinstance(sent, _PRIMITIVES):
        if isinstance(received, bytes):  # the text would be taken for base64
            raise _expected("bytes", sent)
        same_type = True
        if sent == received or not (isinstance(received, _PRIMITIVES) or isinstance(sent, enum.Enum)):
            return
    elif dataclasses.is_dataclass(cls) or is_model(cls):
        if same_type := _generic_origin(type(received)) is _generic_origin(cls):
            fields = _fields(received)
            for name, value in _fields(sent).items():
                if name not in fields:
                    raise _Mismatch("would be lost", [name])
                _at(name, _compare, value, fields[name])
            return
    elif isinstance(sent, Mapping) and isinstance(received, Mapping):
        if len(sent) == len(received):
            for (key, value), (new_key, new_value) in zip(sent.items(), received.items(), strict=True):
                if not isinstance(key, _PRIMITIVES):
                    _at(key, _compare, key, new_key)
                _at(key, _compare, value, new_value)
            return
        same_type = True
    elif isinstance(sent, list | tuple) and isinstance(received, list | tuple):
        if len(sent) == len(received):
            for index, pair in enumerate(zip(sent, received, strict=True)):
                _at(index, _compare, *pair)
            return
        same_type = True
    elif isinstance(sent, Mapping) and is_model(type(received)):
        _refuse_bytes(sent)
        return
    elif isinstance(sent, list | tuple | Mapping) or sent == received:
        return
    else:
        same_type = type(received) is cls or isinstance(received, set | frozenset)
    if same_type:
        raise _Mismatch(f"would change from {reprlib.repr(sent)} to {reprlib.repr(received)}; send it in another type")
    raise _Mismatch(
        f"is not JSON: the {cls.__name__} would arrive as {type(received).__name__}; "
        f"annotate it as {cls.__name__} (for a step, pass `type=`), or convert it"
    )


def _refuse_bytes(value: object) -> None:
    """Pydantic would take their base64 text for the content."""
    if isinstance(value, bytes):
        raise _Mismatch("has bytes for a model; pass an instance of the model in place of a dictionary")
    if isinstance(value, Mapping | list | tuple | set | frozenset):
        for step, item in value.items() if isinstance(value, Mapping) else enumerate(value):
            _at(step, _refuse_bytes, item)


def _is_equal(sent: Any, received: Any) -> bool:
    if isinstance(sent, datetime | time):  # `==` is false across time zones during a repeated hour
        return bool(sent.isoformat() == received.isoformat())
    return isinstance(sent, Decimal) or bool(sent == received)  # a Decimal's text is exact, and NaN equals nothing


def _generic_origin(cls: type) -> type:
    """Pydantic makes `Page[Order]` a subclass of `Page`."""
    return getattr(cls, "__pydantic_generic_metadata__", {}).get("origin") or cls


# Built-in codecs


def _decode_decimal(data: Any) -> Decimal:
    if isinstance(data, bool) or not isinstance(data, str | int | float):
        raise TypeError
    number = Decimal(str(data))
    if isinstance(data, float) and len(number.normalize().as_tuple().digits) > sys.float_info.dig:
        raise ValueError  # parsing it as a float may have rounded it
    return number


def _decode_seconds(data: Any) -> timedelta:
    if isinstance(data, bool):
        raise TypeError
    return timedelta(seconds=data)


def _iso_codec(cls: type[date] | type[time], example: str) -> _Codec:
    def decode(text: str) -> object:
        return cls.fromisoformat(text.replace("Z", "+00:00"))  # Python 3.10 does not know the Z

    return _Codec(lambda x: x.isoformat(), decode, f"a {cls.__name__} such as {example!r}")


_codecs: dict[type, _Codec] = {
    uuid.UUID: _Codec(str, uuid.UUID, "a UUID"),
    Decimal: _Codec(str, _decode_decimal, "a Decimal such as '19.90'"),
    datetime: _iso_codec(datetime, "2030-06-01T10:00:00+00:00"),
    date: _iso_codec(date, "2030-06-01"),
    time: _iso_codec(time, "10:00:00"),
    timedelta: _Codec(timedelta.total_seconds, _decode_seconds, "a timedelta or seconds"),
    bytes: _Codec(lambda x: base64.b64encode(x).decode(), lambda x: base64.b64decode(x, validate=True), "base64 bytes"),
    **{cls: _Codec(str, cls, "a path") for cls in (Path, PosixPath, PurePath, PurePosixPath)},
}
