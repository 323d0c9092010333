"""A programming error holds a task that owes an undo, so that a bad deploy does not revert finished work."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from ._errors import NonRetryableError
from ._step_errors import leaves
from ._step_history import Record
from ._step_undos import is_undo_owed

HOLD_ADVICE = (
    "a programming error starts no undo, so the task is held when it has no attempt left. Deploy a fix and retry it, "
    "or cancel it to undo its steps. To undo them without a hold, raise `overwatch.NonRetryableError`"
)

_MISTAKES = NameError, AttributeError, ImportError, TypeError, KeyError


def is_programming_error(error: BaseException, missing_keys: Sequence[BaseException]) -> bool:
    """`missing_keys` has each `KeyError` that a step has raised. It runs none of the error's own code."""
    classes = (type(x) for x in leaves(error) if not any(x is other for other in missing_keys))
    return any(issubclass(x, _MISTAKES) and not issubclass(x, NonRetryableError) for x in classes)


def owes_undo(records: Iterable[Record]) -> bool:
    """A child that is known as waiting may have completed since."""
    return any(x.get("undo") and not x.get("defer") and (is_undo_owed(x) or x["status"] == "waiting") for x in records)
