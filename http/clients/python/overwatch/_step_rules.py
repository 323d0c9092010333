"""The decisions in which strict and lenient tasks differ."""

from __future__ import annotations

import logging
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Mapping
from typing import Literal

from ._errors import NonRetryableError
from ._step_history import Key, Record
from ._step_names import Item, Names

Branch = Literal["main", "task", "thread"]

LOGGER = "overwatch.steps"

_warned: set[tuple[str, str]] = set()


def warn_once(task_type: str, topic: str, message: str) -> None:
    """Logs one warning per task type, topic and process."""
    if (task_type, topic) not in _warned:
        _warned.add((task_type, topic))
        logging.getLogger(LOGGER).warning("task type %s: %s", task_type, message)


class Rules(ABC):
    """Thread-safe. An instance serves one run of a handler from its top."""

    is_strict = False
    is_like_0_2 = False

    def __init__(self, records: Mapping[Key, Record], task_type: str) -> None:
        self.names = Names(records)
        self.task_type = task_type
        self._records = records

    @abstractmethod
    def learn(self, records: Iterable[Record]) -> None:
        """Takes note of records that earlier attempts have stored."""

    @abstractmethod
    def name(self, kind: str, given: str, item: Item, fingerprint: str = "") -> tuple[str, Record]:
        """Returns the name of a call's record, and the note by which a replay finds it."""

    def name_step(self, given: str, item: Item, function: Callable[..., object], branch: Branch) -> tuple[str, Record]:
        return self.name("run", given, item)

    def claim(self, name: str, note: Record) -> Record | None:
        """Returns a mark to store before the effect of a step without an undo."""
        return None

    @abstractmethod
    def runs_on_loop(self, function: Callable[..., object], timeout: float | None) -> bool:
        """Whether a function that an `async def` handler passes is called on the event loop instead of in a thread."""

    @abstractmethod
    def failure_note(self, error: BaseException, earlier: Record | None) -> Record:
        """`earlier` is the record before this try, if the step has an undo and its own function raised the error."""

    @abstractmethod
    def error_of(self, step: Record, original: Exception | None) -> Exception:
        """Returns what a failed step raises in the handler. Raises `ReplayError` if no replay could raise it."""

    def skips_undo(self, step: Record, error: Exception) -> bool:
        """Whether the error of an undo means that there was nothing to undo."""
        return False

    @abstractmethod
    def refusal(self, message: str) -> NonRetryableError:
        """Returns the error for a mistake in the handler's code."""

    @abstractmethod
    def tolerate(self, problem: str) -> None:
        """Raises `ReplayError` in a strict task, and warns otherwise."""
