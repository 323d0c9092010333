"""Lets a task keep the form in which its handler first got its values, because the names of steps may depend on it.

Version 0.2.0 passed plain JSON. Version 0.3.0 converted it, and sets had the order of their hashes. Now they have the
stored order. Neither older version recorded that it began the task.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable

from .._compat import is_before_0_4
from .._step_history import History, Record, note_of

VALUES_MARK = "mark", "values"


def style_of_new_tasks() -> str:
    return "unordered" if is_before_0_4() else "ordered"


class ValueStyle:
    """It appends the mark that stores its choice to `owed_marks`."""

    def __init__(self, history: History, owed_marks: list[Record]) -> None:
        self._history = history
        self._owed_marks = owed_marks
        self._style: str = history.records.get(VALUES_MARK, {}).get("result", "")

    @property
    def is_plain(self) -> bool:
        return self._style == "plain"

    def orders_sets(self, is_replaying: bool) -> bool:
        if not self._style:
            stored = self._history.records.get(VALUES_MARK, {}).get("result")
            self._settle(stored or ("unordered" if is_replaying else style_of_new_tasks()))
        return self._style == "ordered"

    async def choose(self, is_replaying: bool, count_unreached: Callable[[], Awaitable[int]]) -> None:
        if self._style:
            return
        style = "unordered" if is_replaying else style_of_new_tasks()
        if is_replaying and not any(x["kind"] == "mark" or note_of(x) for x in self._history.records.values()):
            self._style = style
            if missed := await count_unreached():
                self._style = "plain"
                style = "plain" if await count_unreached() < missed else style
        self._settle(style)

    def _settle(self, style: str) -> None:
        self._owed_marks.append({"kind": "mark", "name": VALUES_MARK[1], "result": style})
        self._style = style
