"""Reads the errors of the steps of a lenient task."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterable, Mapping
from typing import Any

from .._errors import OverwatchError, message_of
from .._step_errors import class_name, lost_attribute_error, subclasses
from .._step_history import Record, note_of
from .._text import encode


def infer_finals(stored: Iterable[Record]) -> None:
    """Version 0.2.0 did not store that the handler caught a step's error. A step that began later shows it."""
    records = [x for x in stored if "started_at" in x]
    newest = max(((x["started_at"], x["number"]) for x in records if x["status"] != "failed"), default=("", 0))
    for x in records:
        if x["kind"] == "run" and x["status"] == "failed" and not note_of(x):
            x["final"] = x.get("final") or (x["finished_at"], x["number"]) < newest


def readable_parts(value: object) -> dict[str, Any]:
    """Returns members such as the `status_code` of a response. Strings are left out, because they may be secrets."""
    with contextlib.suppress(AttributeError):
        members = object.__getattribute__(value, "__dict__").items()
        return {name: x for name, x in members if type(x) in (int, bool) and not name.startswith("_")}
    return {}


def replayed_error(step: str, text: str, details: Mapping[str, Any]) -> Exception:
    """Returns an exception that the `except` clauses of the original catch, with its message and stored attributes.

    The class is looked up among those that are loaded; nothing is imported. Without it or one of its bases, this is an
    `OverwatchError`.
    """
    name, _, message = text.partition(": ")
    for cls in (cls for x in (name, *details.get("bases", ())) for cls in _classes_named(x)):
        with contextlib.suppress(TypeError):  # the class cannot be derived from, or created without arguments
            return _rebuild(cls, step, message, details)
    return OverwatchError(text)


def _rebuild(cls: type[Exception], step: str, message: str, details: Mapping[str, Any]) -> Exception:
    def create(cls: type[Exception]) -> Exception:
        error = cls.__new__(cls)  # `__init__` may need arguments that were not stored
        error.args = (message,)
        for name, value in json.loads(encode(details.get("attributes", {}))).items():
            with contextlib.suppress(AttributeError):  # a frozen class
                setattr(error, name, value)
        return error

    def missing(_: Exception, name: str) -> None:
        if name in lost:
            raise lost_attribute_error(step, name)
        raise AttributeError(f"{cls.__name__!r} object has no attribute {name!r}")

    lost = set(details.get("lost", ())) - {"args"}
    if not lost and message_of(error := create(cls)) == message:
        return error
    members = {"__module__": cls.__module__, "__str__": lambda _: message, "__getattr__": missing, "_is_replayed": True}
    return create(type(cls.__name__, (cls,), members))


def _classes_named(name: str) -> list[type[Exception]]:
    namesakes = [cls for cls in subclasses(Exception) if cls.__name__ == name.rpartition(".")[2]]
    # A deploy may have moved the class. A class that the handler defines exists once per call; the last is current.
    return ([cls for cls in namesakes if class_name(cls) == name] or namesakes)[::-1]
