"""Everything in which strict and lenient tasks differ. `_step_mode` chooses; no other code asks for the mode."""

from __future__ import annotations

import logging
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Iterable, Sequence
from typing import Literal

from ._errors import NonRetryableError
from ._step_history import History, Record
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
    """Thread-safe. An instance serves one task. The defaults of the switches are those of strict mode."""

    allows_reordering = True  # a replay may make the stored calls in another order
    shares_signals = False  # one signal may go to several waits
    queues_signals = True  # otherwise every wait gets the first signal
    holds_on_refusal = True  # a mistake in the code ends the attempt even if it is caught, and holds the task
    reports_unreached = True  # a handler that ends reports the stored steps that it has not reached
    registers_undo_first = True  # otherwise only a step with a result has an undo
    undoes_without_result = False  # `undo` also runs for a step that has no result
    pins_variables = True  # an undo sees the variables that it would have seen at its step
    keeps_step_errors = True  # the error of a step is final once the handler has gone on from it
    repeats_rethrown = False  # unless that error has then ended the attempt
    checks_arguments = True  # a child whose arguments have changed is refused
    lends_event_loop = False  # to the thread of a `def` step
    converts_strictly = True  # see `in_mode`
    is_replayed_in_tests = True
    allows_strict_calls = True  # such as `defer` and `publish`
    derives_task_ids = True  # for the submits inside a step, from its idempotency key
    leaves_a_drain = True  # a draining worker releases the task between two steps

    names: Names

    def __init__(self, history: History, task_type: str) -> None:
        self.task_type = task_type
        self._history = history
        self._records = history.records
        self.restart()

    def restart(self) -> None:
        """Prepares a run of the handler from its top."""
        self.names = Names(self._records)

    @abstractmethod
    def learn(self, records: Iterable[Record]) -> None:
        """Takes note of records that earlier attempts have stored."""

    @abstractmethod
    def name(self, kind: str, given: str, item: Item, fingerprint: str = "") -> tuple[str, Record]:
        """Returns the name of a call's record, and the note by which a replay finds it."""

    def name_step(self, given: str, item: Item, function: Callable[..., object], branch: Branch) -> tuple[str, Record]:
        return self.name("run", given, item)

    def name_children(self, name: str, fingerprints: Sequence[str], delivered: bool) -> list[str]:
        """Returns the name of each child of a `map`."""
        return self.names.pair(name, fingerprints, delivered)

    @abstractmethod
    def check_items(self, kind: str, given: str, has_item: bool) -> None:
        """Raises `ReplayError` if a call that has gained or lost its item would not find its stored step."""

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

    @property
    def has_plain_values(self) -> bool:
        """Whether the handler gets JSON data, whatever its annotations are."""
        return False

    @abstractmethod
    async def choose_values(self, is_replaying: bool, count_unreached: Callable[[], Awaitable[int]]) -> None:
        """`count_unreached` replays the handler without running a step, and counts the stored steps that it misses."""

    def orders_sets(self, is_replaying: bool) -> bool:
        return True

    def refuses_ambiguity(self, wait: str, is_first_reading: bool, is_dry: bool) -> bool:
        """Whether a signal that fits two classes is refused. `is_first_reading`: of the exact form of both."""
        return True

    @abstractmethod
    def refusal(self, message: str) -> NonRetryableError:
        """Returns the error for a mistake in the handler's code."""

    @abstractmethod
    def tolerate(self, problem: str) -> None:
        """Raises `ReplayError` in a strict task, and warns otherwise."""
