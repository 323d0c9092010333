"""Gives a child the payload that an earlier attempt stored, where the same arguments can be encoded in several ways.

A codec that encrypts never repeats its output. And versions differ in whether they encode a model's unset fields.
A deploy may have added a field with a default.
"""

from __future__ import annotations

import copy
import itertools
import threading
from collections import defaultdict
from collections.abc import Collection, Iterable
from typing import Any

from ._added_fields import Field, default_members, likely_additions, without_members
from ._errors import ConversionError
from ._lenient.unset_nulls import null_members, without
from ._spec import TaskSpec
from ._step_earlier import child_name
from ._step_history import History, Record, note_of
from ._step_names import child_fingerprint
from ._text import digest, encode
from ._values import from_json, has_custom_codecs, to_json

_MARK = "arguments "
_SEARCH_BYTES = 20_000_000  # of payloads to digest in one search for added fields
_TRIES = (8, 1000)  # of a search, at least and at most
_LONG_SEARCHES = 20  # that may find nothing; later ones have the fewest tries


class Arguments:
    """Thread-safe. With `stores`, it keeps the arguments whose encoding varies in a mark."""

    def __init__(self, history: History, stores: bool) -> None:
        self._history = history
        self._stores = stores
        self._lock = threading.Lock()
        self._fingerprints: set[str] = set()
        self._unmatched: set[str] = set()  # those for which this run has had no call yet
        self._additions: dict[str, Collection[Field]] = {}  # that were last found, by task type
        self._failed_searches = 0
        self._unclaimed: defaultdict[str, dict[str, Record]] = defaultdict(dict)  # by the rest of the payload
        self.learn(list(history.records.values()))

    def learn(self, records: Iterable[Record]) -> None:
        for record in records:
            if child_name(record) and "args" in note_of(record):
                self._fingerprints.add(note_of(record)["args"])
                self._unmatched.add(note_of(record)["args"])
            elif record["kind"] == "mark" and record["name"].startswith(_MARK):
                self._unclaimed[record["result"]["rest"]][record["name"]] = record["result"]["values"]

    def settle(self, name: str, spec: TaskSpec) -> tuple[TaskSpec, str]:
        """Returns the spec to submit, and its fingerprint."""
        settled = self._settle(name, spec)
        self._unmatched.discard(settled[1])
        return settled

    def _settle(self, name: str, spec: TaskSpec) -> tuple[TaskSpec, str]:
        fingerprint = child_fingerprint(name, spec)
        if not spec._annotations or fingerprint in self._fingerprints:
            return spec, fingerprint
        if not (self._fingerprints or has_custom_codecs()):
            return spec, fingerprint
        try:
            values = _decode(spec, spec.payload)
            encoded = _encode(values)
            again = _encode(values) if has_custom_codecs() else encoded
        except ConversionError:  # the payload was changed after `spec()`; the child reports that
            return spec, fingerprint
        varying = {x: spec.payload[x] for x in values if encoded[x] != again[x]}
        forms: list[Record] = [{}, *_lenient_forms(spec, encoded)]
        for arguments in forms:
            form, older = _with_arguments(name, spec, arguments)
            if varying and (stored := self._claim(form, {x: values[x] for x in varying})):
                return _with_arguments(name, form, stored)
            if older in self._fingerprints:
                return form, older
        if self._unmatched and (earlier := self._before_added_fields(name, spec)):
            return earlier
        if varying and self._stores:
            result = {"rest": _rest(spec, varying), "values": varying}
            self._history.defer({"kind": "mark", "name": _MARK + fingerprint, "result": result, "final": True})
        return spec, fingerprint

    def _before_added_fields(self, name: str, spec: TaskSpec) -> tuple[TaskSpec, str] | None:
        """Returns the stored child whose payload lacks only fields that now have their default."""
        values = _decode(spec, spec.payload)
        members = [member for x in values for member in default_members(values[x], spec.payload[x], (x,))]
        tries = _SEARCH_BYTES // len(encode(spec.payload)) if self._failed_searches < _LONG_SEARCHES else 0
        selections = likely_additions(dict.fromkeys(x for x, _ in members), min(max(tries, _TRIES[0]), _TRIES[1]))
        for added in itertools.chain([self._additions.get(spec.task_type, ())], selections):
            if paths := [path for field, path in members if field in added]:
                older = _with_arguments(name, spec, without_members(spec.payload, paths))
                if older[1] in self._fingerprints:
                    self._additions[spec.task_type] = added
                    return older
        self._failed_searches += bool(members)
        return None

    def _claim(self, spec: TaskSpec, values: Record) -> Record | None:
        """Returns the stored encoding of these arguments, at most once."""
        with self._lock:
            marks = self._unclaimed[_rest(spec, values)]
            return next((marks.pop(x) for x in list(marks) if _stands_for(spec, marks[x], values)), None)


def _rest(spec: TaskSpec, varying: Record) -> str:
    return digest([spec.task_type, {**spec.payload, **dict.fromkeys(varying)}, sorted(varying)])


def _lenient_forms(spec: TaskSpec, encoded: Record) -> list[Record]:
    """A lenient app submitted every field of a model. Version 0.4.0 left out those that were unset and null."""
    return [encoded, without(encoded, set(null_members(encoded)).difference(null_members(spec.payload)))]


def _decode(spec: TaskSpec, payload: Record) -> dict[str, Any]:
    return {name: from_json(payload[name], x, name) for name, x in spec._annotations.items() if name in payload}


def _encode(values: dict[str, Any]) -> Record:
    return {name: to_json(value, name) for name, value in values.items()}


def _stands_for(spec: TaskSpec, stored: Record, values: dict[str, Any]) -> bool:
    try:
        return _decode(spec, stored) == values
    except (ConversionError, ValueError):  # the codec has another key now, or the values cannot be compared
        return False


def _with_arguments(name: str, spec: TaskSpec, arguments: Record) -> tuple[TaskSpec, str]:
    changed = copy.copy(spec)
    changed.payload = {**spec.payload, **arguments}
    return changed, child_fingerprint(name, changed)
