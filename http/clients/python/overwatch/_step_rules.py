"""A name and an item identify a call, and the first run gets the error that a replay gets.

`_lenient` overrides these rules for the stored tasks that began without them.
"""

from __future__ import annotations

import hashlib
import logging
import threading
import uuid
from collections.abc import Awaitable, Callable, Iterable, Mapping
from typing import Any, Literal

from ._step_errors import ReplayError, error_details, stored_error
from ._step_history import History, Key, Record, note_of
from ._step_names import Item, Names, check_name
from ._tracebacks import traceback_of

Branch = Literal["main", "task", "thread"]

LOGGER = "overwatch.steps"
STRICT_MARK = "mark", "strict"

_ITEM_NAME_BYTES = 240  # leaves room for the index of a map's child

_warned: set[tuple[str, str]] = set()


def warn_once(task_type: str, topic: str, message: str) -> None:
    """Logs one warning per task type, topic and process."""
    if (task_type, topic) not in _warned:
        _warned.add((task_type, topic))
        logging.getLogger(LOGGER).warning("task type %s: %s", task_type, message)


class Rules:
    """Thread-safe. An instance serves one task."""

    allows_reordering = True  # a replay may make the stored calls in another order
    shares_signals = False  # one signal may go to several waits
    holds_for_signals = True  # otherwise the handler may catch the error for a signal that does not fit its type
    pins_variables = True  # an undo sees the variables that it would have seen at its step
    refuses_transactions = True  # around a call
    leaves_a_drain = True  # a draining worker releases the task between two steps
    has_plain_values = False  # the handler gets JSON data, whatever its annotations are
    keeps_strings = False  # see `Reading`

    def __init__(self, history: History) -> None:
        self._history = history
        self._records = history.records
        self._lock = threading.Lock()
        self.restart()

    def restart(self) -> None:
        """Prepares a run of the handler from its top."""
        self.names = Names(self._records)
        self._taken: set[Key] = set()
        self._has_items: dict[Key, bool] = {}  # by kind and given name
        self.learn(self._records.values())

    def learn(self, records: Iterable[Record]) -> None:
        """Takes note of records that earlier attempts have stored."""
        self._has_items |= {(x["kind"], note_of(x)["base"]): True for x in records if "base" in note_of(x)}

    def name(self, kind: str, given: str, item: Item, fingerprint: str = "") -> tuple[str, Record]:
        """Returns the name of a call's record, and the note by which a replay finds it."""
        check_name(given, ReplayError)
        name = given if item is None else _with_item(given, item)
        with self._lock:
            self.check_items(kind, given, item is not None)
            if item is None and kind in ("sleep", "wait", "now"):
                return self.names.take(kind, given), {}
            if (kind, name) in self._taken:
                raise _called_twice(name, item is not None)
            self._taken.add((kind, name))
        return name, {} if item is None else {"base": given}

    def name_step(self, given: str, item: Item, function: Callable[..., object], branch: Branch) -> tuple[str, Record]:
        return self.name("run", given, item)

    def check_items(self, kind: str, given: str, has_item: bool) -> None:
        """Raises `ReplayError` if a call that has gained or lost its item would not find its stored step."""
        plain = [(kind, given), (kind, f"{given}[0]")] if kind == "child" else [(kind, given)]
        was_plain = any(key in self._records and "base" not in note_of(self._records[key]) for key in plain)
        if self._has_items.setdefault((kind, given), has_item) != has_item or (has_item and was_plain):
            raise ReplayError(
                f"this task has step {given!r} both with and without an item; keep each call that it has stored as it "
                "was, behind `ctx.version` if necessary, and give the other calls a new name"
            )

    def claim(self, name: str, note: Record) -> Record | None:
        """Returns a mark to store before the effect of a step without an undo."""
        return None

    def failure_note(self, error: BaseException) -> Record:
        return {"error": error_details(error)}

    def error_of(self, step: Record, original: Exception | None) -> Exception:
        """Returns what a failed step raises in the handler. Raises `ReplayError` if no replay could raise it."""
        error = stored_error(step["name"], step["error"], note_of(step).get("error", {}), type(original))
        if original and (original.__cause__ or original.__context__):  # for the task log
            vars(error)["__notes__"] = [traceback_of(original)]
        return error.with_traceback(original.__traceback__) if original else error

    async def choose_values(
        self,
        payload: Mapping[str, Any],
        annotations: Mapping[str, Any],
        is_replaying: bool,
        count_unreached: Callable[[], Awaitable[int]],
    ) -> None:
        """`count_unreached` replays the handler without running a step, and counts the stored steps that it misses."""

    def orders_sets(self, is_replaying: bool) -> bool:
        return True

    def refuses_ambiguity(self, wait: str, is_first_reading: bool, is_dry: bool) -> bool:
        """Whether a signal that fits two classes is refused. `is_first_reading`: of the exact form of both."""
        return True


def _called_twice(name: str, has_item: bool) -> ReplayError:
    others = "other items" if has_item else "a new name with an item"
    return ReplayError(
        f"step {name!r} is called twice; give each call its own `item=`, such as the id of its customer, but never its "
        "position in a list that may change. If the task is held, it has stored the first call: keep that call as it "
        f"is for the entry that it ran for, give the other calls {others}, then retry the task"
    )


def _with_item(given: str, item: object) -> str:
    if isinstance(item, bool) or not isinstance(item, str | int | uuid.UUID):
        raise ReplayError(f"the item of step {given!r} is {item!r}; give a string or an integer, such as its id")
    # The text of an enum's member depends on the version of Python.
    text = str.__str__(item) if isinstance(item, str) else int.__repr__(item) if isinstance(item, int) else str(item)
    data = text.encode(errors="surrogatepass")
    if len(given.encode()) + len(data) + 2 > _ITEM_NAME_BYTES or data != text.encode(errors="replace"):
        text = hashlib.sha256(data).hexdigest()[:32]
    check_name(name := f"{given}({text})", ReplayError)
    return name
