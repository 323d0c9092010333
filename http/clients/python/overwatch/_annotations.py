"""Reads the annotations of handlers, step functions and classes, including those that are written as strings."""

from __future__ import annotations

import contextlib
import functools
import importlib
import inspect
import logging
import sys
import typing
import uuid
from collections import Counter
from collections.abc import Awaitable, Callable, Collection, Coroutine, Mapping
from datetime import date, datetime
from types import GenericAlias, SimpleNamespace
from typing import Any, TypeVar, get_args, get_origin

# Python 3.14 evaluates annotations when they are read. In this format, an undefined name does not raise.
_FORMAT: Any = importlib.import_module("annotationlib").Format.FORWARDREF if sys.version_info >= (3, 14) else None

_CACHED_CLASSES = 1024
_QUALIFIERS = {"Annotated", "Final", "Required", "NotRequired", "ReadOnly"}
_BUILT_IN_RESULTS: tuple[tuple[object, type], ...] = (
    (uuid.uuid4, uuid.UUID),
    (datetime.now, datetime),
    (date.today, date),
)

_logger = logging.getLogger("overwatch.client")


def signature_of(function: Callable[..., Any]) -> inspect.Signature:
    """Like `inspect.signature`, but an annotation may use a name that is not defined, or not yet."""
    options: dict[str, Any] = {"annotation_format": _FORMAT} if _FORMAT else {}
    return inspect.signature(function, **options)


def as_written(annotation: Any) -> Any:
    """Returns a forward reference as the string that it would be in quotes. Any other annotation is unchanged."""
    return annotation.__forward_arg__ if isinstance(annotation, typing.ForwardRef) else annotation


def parameter_types(function: Callable[..., Any], names: Collection[str]) -> dict[str, Any]:
    """Returns the annotations of these parameters. A default of None makes one optional."""
    parameters = {name: x for name, x in signature_of(function).parameters.items() if name in names}
    types = {name: _in_function(x.annotation, function) for name, x in parameters.items()}
    return {name: _optional(x) if parameters[name].default is None else x for name, x in types.items()}


def return_type(function: Callable[..., Any]) -> Any:
    """Returns the type of what calling and, if needed, awaiting `function` gives. `Any` if it is not annotated."""
    while isinstance(function, functools.partial):
        function = function.func
    if isinstance(function, type):
        return function
    if getattr(function, "__name__", "") == "<lambda>":
        return Any
    for known, result in _BUILT_IN_RESULTS:
        if function == known:
            return result
    try:
        annotation = _in_function(signature_of(function).return_annotation, function)
    except (TypeError, ValueError):  # it has no signature
        return Any
    if get_origin(annotation) in (Awaitable, Coroutine) and get_args(annotation):
        return get_args(annotation)[-1]
    return annotation


def field_types(annotation: Any) -> Mapping[str, Any]:
    """Returns the annotations of a class. For a generic one such as `Page[Order]`, the arguments are filled in."""
    cls = get_origin(annotation) or annotation
    types = _class_annotations(cls)
    arguments = dict(zip(getattr(cls, "__parameters__", ()), get_args(annotation), strict=False))
    return {name: _substitute(x, arguments) for name, x in types.items()} if arguments else types


def mapping_types(annotation: Any) -> tuple[Any, Any]:
    """Returns the annotations of the keys and the values, also for `Counter[int]` or a subclass of `dict[int, str]`."""
    cls, arguments = get_origin(annotation) or annotation, get_args(annotation)
    if cls is Counter:
        return (*arguments, Any)[0], Any
    for base in vars(cls).get("__orig_bases__", cls.__bases__):
        if isinstance(origin := get_origin(base) or base, type) and issubclass(origin, Mapping):
            variables: Any = getattr(cls, "__parameters__", None) or getattr(base, "__parameters__", ())
            if variables or not arguments:
                return mapping_types(_substitute(base, dict(zip(variables, arguments, strict=False))))
    return (arguments[0], arguments[1]) if len(arguments) == 2 else (Any, Any)


def underlying(annotation: Any) -> Any:
    """Removes `Annotated`, `NewType`, `type` aliases and the like."""
    while type(annotation) is not type:
        origin = get_origin(annotation) or annotation
        if type(origin).__name__ == "TypeAliasType":
            annotation = _expand_alias(origin, get_args(annotation))
        elif origin is not annotation and getattr(origin, "__name__", "") in _QUALIFIERS:
            annotation = get_args(annotation)[0]
        elif isinstance(annotation, typing.NewType):
            annotation = annotation.__supertype__
        elif isinstance(annotation, TypeVar):
            annotation = _read_lazy(annotation, "__bound__") or Any
        else:
            break
    return type(None) if annotation is None else annotation


def _expand_alias(alias: Any, arguments: tuple[Any, ...]) -> Any:
    value = _alias_value(alias)
    if not arguments:
        return value
    # With the parameters in front, Python assigns the arguments in their declared order, and fills in defaults.
    variables = [next(iter(x)) if type(x).__name__ == "TypeVarTuple" else x for x in alias.__type_params__]
    try:
        return get_args(GenericAlias(tuple, (*variables, value))[arguments])[-1]
    except TypeError:  # the arguments do not fit the parameters
        return Any


@functools.lru_cache(_CACHED_CLASSES)
def _alias_value(alias: Any) -> Any:
    module = getattr(sys.modules.get(alias.__module__), "__dict__", {})
    variables = {x.__name__: x for x in alias.__type_params__}
    return _resolve(_read_lazy(alias, "__value__"), module, variables, repr(alias))


def _read_lazy(owner: Any, name: str) -> Any:
    """Returns the value of a `type` alias or the bound of a type variable. Python evaluates both on demand."""
    try:
        return getattr(owner, name)
    except NameError as error:
        _warn_of_missing_name(repr(owner), error)
        return Any


@functools.lru_cache(_CACHED_CLASSES)
def _class_annotations(cls: type) -> Mapping[str, Any]:
    types = {}
    options: dict[str, Any] = {"format": _FORMAT} if _FORMAT else {}
    for base in reversed(cls.__mro__):
        module = getattr(sys.modules.get(base.__module__), "__dict__", {})
        nested = {name: x for name, x in vars(base).items() if isinstance(x, type)}
        for name, annotation in inspect.get_annotations(base, **options).items():
            types[name] = _resolve(annotation, module, {base.__name__: base, **nested}, base.__qualname__)
            if getattr(base, name, ...) is None:
                types[name] = _optional(types[name])
    return types


def _substitute(annotation: Any, arguments: Mapping[Any, Any]) -> Any:
    if isinstance(annotation, TypeVar):
        return arguments.get(annotation, Any)
    if get_origin(annotation) and (variables := getattr(annotation, "__parameters__", ())):
        return annotation[tuple(arguments.get(x, Any) for x in variables)]
    return annotation


def _optional(annotation: Any) -> Any:
    try:
        return typing.Optional[annotation]
    except TypeError:  # not a type
        return Any


def _in_function(annotation: Any, function: Callable[..., Any]) -> Any:
    if annotation is inspect.Signature.empty:
        return Any
    if type(annotation) is type:
        return annotation
    while isinstance(function := inspect.unwrap(function), functools.partial):
        function = function.func
    module = getattr(function, "__globals__", None) or getattr(inspect.getmodule(function), "__dict__", {})
    enclosing = {}
    for index, cell in enumerate(getattr(function, "__closure__", None) or ()):
        with contextlib.suppress(ValueError):  # the variable has no value yet
            enclosing[function.__code__.co_freevars[index]] = cell.cell_contents
    return _resolve(annotation, module, enclosing, getattr(function, "__qualname__", "a function"))


def _resolve(annotation: Any, module: dict[str, Any], local: dict[str, Any], owner: str) -> Any:
    try:
        return typing.get_type_hints(SimpleNamespace(__annotations__={"x": annotation}), module, local)["x"]
    except NameError as error:
        _warn_of_missing_name(f"{as_written(annotation)!r} of {owner}", error)
    except Exception:  # an annotation may be any expression, and only types matter here
        pass
    return Any


def _warn_of_missing_name(annotation: str, error: NameError) -> None:
    _warn_once(f"values for the annotation {annotation} stay plain JSON, because {error} at run time")


@functools.lru_cache(_CACHED_CLASSES)
def _warn_once(message: str) -> None:
    _logger.warning("%s", message)
