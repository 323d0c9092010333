"""Stores the values that default factories such as `uuid4` have added to an argument or a signal, for the replays."""

from __future__ import annotations

import contextlib
import copy
from typing import Any

from ._errors import ConversionError, NonRetryableError, encode_result
from ._step_history import History, Record
from ._text import digest
from ._values import Reading, from_json, to_json_as


class Defaults:
    """It appends the marks that it needs to `owed_marks`."""

    def __init__(self, history: History, owed_marks: list[Record]) -> None:
        self._history = history
        self._owed_marks = owed_marks
        self._completed: dict[str, Any] = {}  # the data of the marks that this attempt has added

    def read(self, data: Any, annotation: Any, what: str, reading: Reading, source: str) -> Any:
        """Like `from_json`. `source` tells the data from equal data of the same task."""
        generated: list[bool] = []
        value = from_json(data, annotation, what, reading._replace(on_generated=lambda: generated.append(True)))
        if not generated:
            return value
        name = f"defaults {digest([source, data])}"
        if stored := self._history.records.get(("mark", name)):
            return from_json(stored["result"], annotation, what, reading)
        if name not in self._completed:
            with contextlib.suppress(ConversionError, NonRetryableError):  # it cannot be stored
                encode_result(completed := to_json_as(value, annotation, what, omits_unset=True), what)
                self._completed[name] = completed
                self._owed_marks.append({"kind": "mark", "name": name, "result": copy.deepcopy(completed)})
        return from_json(self._completed[name], annotation, what, reading) if name in self._completed else value
