"""Chooses the rules of a task. One that has records but no mark `strict` began with lenient steps, and keeps them."""

from __future__ import annotations

from ._lenient.rules import LenientRules
from ._step_history import History, Record
from ._step_rules import STRICT_MARK, Rules


def choose_rules(history: History, owed_marks: list[Record]) -> Rules:
    """It appends the marks that the handler's first call has to store to `owed_marks`."""
    if not history.records:
        owed_marks.append({"kind": "mark", "name": STRICT_MARK[1], "result": 1})
    elif STRICT_MARK not in history.records:
        return LenientRules(history, owed_marks)
    return Rules(history)
