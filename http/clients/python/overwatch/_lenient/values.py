"""Lets a task keep the form in which its handler first got its values, because the names of steps may depend on it.

Version 0.2.0 passed plain JSON. Version 0.3.0 converted it, and sets had the order of their hashes. Up to 0.8.0, a
handler that was not strict got strings for paths and pydantic's times. Only the order of sets was ever recorded.
"""

from __future__ import annotations

import json
import re
from collections.abc import Awaitable, Callable, Mapping
from typing import Any

from .._errors import ConversionError
from .._step_history import History, Record, note_of
from .._step_rules import Rules
from .._unset_fields import has_models
from .._values import Reading, from_json

_STYLE_MARK = "mark", "values"
_STRINGS_MARK = "mark", "keeps strings"
_DATE = re.compile(r'"\d{4}-\d\d-\d\d')


class ValueStyle:
    """It sets the switches of `rules`, and appends the marks that store its choices to `owed_marks`."""

    def __init__(self, rules: Rules, history: History, owed_marks: list[Record]) -> None:
        self._rules = rules
        self._records = history.records
        self._owed_marks = owed_marks
        self._style: str = self._records.get(_STYLE_MARK, {}).get("result", "")
        rules.has_plain_values = self._style == "plain"
        rules.keeps_strings = self._records.get(_STRINGS_MARK, {}).get("result", False)

    def orders_sets(self, is_replaying: bool) -> bool:
        if not self._style:
            stored = self._records.get(_STYLE_MARK, {}).get("result")
            self._style = stored or ("unordered" if is_replaying else "ordered")
            self._owe(_STYLE_MARK[1], self._style)
        return self._style == "ordered"

    async def choose(
        self,
        payload: Mapping[str, Any],
        annotations: Mapping[str, Any],
        is_replaying: bool,
        count_unreached: Callable[[], Awaitable[int]],
    ) -> None:
        """An earlier form is chosen only if it reaches more stored steps, because the code may need today's form."""
        rules, records = self._rules, self._records.values()

        async def is_better(switch: str) -> bool:
            if missed := await count_unreached():
                setattr(rules, switch, True)
                return await count_unreached() < missed
            return False

        lacks_style = bool(annotations) and not self._style
        if lacks_style:
            self._style = "unordered" if is_replaying else "ordered"
        if is_replaying and _STRINGS_MARK not in self._records and self._may_have_kept_strings(payload, annotations):
            rules.keeps_strings = await is_better("keeps_strings")
            self._owe(_STRINGS_MARK[1], rules.keeps_strings)
        if lacks_style:
            if is_replaying and not any(x["kind"] == "mark" or note_of(x) for x in records):
                rules.has_plain_values = await is_better("has_plain_values")
            self._owe(_STYLE_MARK[1], "plain" if rules.has_plain_values else self._style)

    def _may_have_kept_strings(self, payload: Mapping[str, Any], annotations: Mapping[str, Any]) -> bool:
        """The annotations of signals and results are not known yet, so every stored date counts."""
        readings = Reading(), Reading(keeps_strings=True)
        try:
            now, before = ([from_json(payload[x], y, x, how) for x, y in annotations.items()] for how in readings)
            if now != before:
                return True
        except (ConversionError, ValueError):  # the latter: they cannot be compared
            return True
        return has_models() and any(_DATE.search(json.dumps(x.get("result"))) for x in self._records.values())

    def _owe(self, name: str, result: object) -> None:
        self._owed_marks.append({"kind": "mark", "name": name, "result": result})
