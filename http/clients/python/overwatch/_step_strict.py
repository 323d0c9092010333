"""Strict mode: a name and an item identify a call, and the first run gets the error that a replay gets."""

from __future__ import annotations

import hashlib
import inspect
import threading
import uuid
from collections.abc import Awaitable, Callable, Iterable

from ._step_errors import ReplayError, error_details, stored_error
from ._step_history import History, Key, Record, note_of
from ._step_names import Item, check_name
from ._step_rules import Rules
from ._tracebacks import traceback_of

STRICT_MARK = "mark", "strict"

_ITEM_NAME_BYTES = 240  # leaves room for the index of a map's child


class StrictRules(Rules):
    def __init__(self, history: History, task_type: str, owed_marks: list[Record]) -> None:
        self._lock = threading.Lock()
        super().__init__(history, task_type)
        if not history.records:
            owed_marks.append({"kind": "mark", "name": STRICT_MARK[1], "result": 1})

    def restart(self) -> None:
        super().restart()
        self._taken: set[Key] = set()
        self._has_items: dict[Key, bool] = {}  # by kind and given name
        self.learn(self._records.values())

    def learn(self, records: Iterable[Record]) -> None:
        self._has_items |= {(x["kind"], note_of(x)["base"]): True for x in records if "base" in note_of(x)}

    def name(self, kind: str, given: str, item: Item, fingerprint: str = "") -> tuple[str, Record]:
        check_name(given, ReplayError)
        name = given if item is None else _with_item(given, item)
        with self._lock:
            self.check_items(kind, given, item is not None)
            if item is None and kind in ("sleep", "wait", "now"):
                return self.names.take(kind, given), {}
            if (kind, name) in self._taken:
                raise ReplayError(
                    f"step {name!r} is called twice; give each call its own `item=`, such as the id of its customer. "
                    "Use a counter only for rounds, never for the position in a list that may change"
                )
            self._taken.add((kind, name))
        return name, {} if item is None else {"base": given}

    def check_items(self, kind: str, given: str, has_item: bool) -> None:
        plain = [(kind, given), (kind, f"{given}[0]")] if kind == "child" else [(kind, given)]
        was_plain = any(key in self._records and "base" not in note_of(self._records[key]) for key in plain)
        if self._has_items.setdefault((kind, given), has_item) != has_item or (has_item and was_plain):
            raise ReplayError(
                f"this task has step {given!r} both with and without an item; "
                "use two names, or add or remove the item behind `ctx.version`"
            )

    def runs_on_loop(self, function: Callable[..., object], timeout: float | None) -> bool:
        return inspect.iscoroutinefunction(function)

    def failure_note(self, error: BaseException, earlier: Record | None) -> Record:
        return {"error": error_details(error)}

    def error_of(self, step: Record, original: Exception | None) -> Exception:
        error = stored_error(step["name"], step["error"], note_of(step).get("error", {}), type(original))
        if original and (original.__cause__ or original.__context__):  # for the task log
            vars(error)["__notes__"] = [traceback_of(original)]
        return error.with_traceback(original.__traceback__) if original else error

    async def choose_values(self, is_replaying: bool, count_unreached: Callable[[], Awaitable[int]]) -> None:
        pass

    def refusal(self, message: str) -> ReplayError:
        return ReplayError(message)

    def tolerate(self, problem: str) -> None:
        raise ReplayError(problem)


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
