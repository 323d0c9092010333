"""Chooses between strict and lenient steps. A task keeps the mode of its first write."""

from __future__ import annotations

from ._compat import is_like_0_2
from ._lenient.rules import LenientRules, Rules02
from ._lenient.values import VALUES_MARK, style_of_new_tasks
from ._step_history import History, Key, Record
from ._step_rules import Rules
from ._step_strict import STRICT_MARK, StrictRules


def choose_rules(history: History, task_type: str, wants_strict: bool, owed_marks: list[Record]) -> Rules:
    """The rules append the marks that the handler's first call has to store to `owed_marks`."""
    if STRICT_MARK in history.records or (wants_strict and not history.records):
        return StrictRules(history, task_type, owed_marks)
    return (Rules02 if is_like_0_2() else LenientRules)(history, task_type, owed_marks, wants_strict)


def first_marks(wants_strict: bool) -> dict[Key, object]:
    """Returns the marks of a task that began in this mode."""
    return {STRICT_MARK: 1} if wants_strict else {VALUES_MARK: style_of_new_tasks()}
