"""Lenient mode: repeated names are numbered, and what the handler does not state is inferred."""

from __future__ import annotations

import inspect
import re
import threading
from collections import Counter
from collections.abc import Awaitable, Callable, Iterable, Sequence

from .._errors import NonRetryableError, describe
from .._step_errors import ReplayError, error_details, stored_error
from .._step_history import History, Record, note_of
from .._step_names import Item, check_name, derived_name
from .._step_rules import Branch, Rules, warn_once
from .._text import digest
from .branches import CLAIM_MARK, Branches
from .errors import infer_finals, is_refusal, readable_parts, replayed_error
from .loop_functions import calls_coroutine, names_loop_function
from .values import ValueStyle

_NAMES_NONE = re.compile(r"\bNone(Type)?\b")


class LenientRules(Rules):
    """With `wants_strict`, a task that began before its handler became strict finds its numbered steps."""

    allows_reordering = False
    shares_signals = True
    holds_on_refusal = False
    undoes_without_result = True
    pins_variables = False
    repeats_rethrown = True
    lends_event_loop = True
    is_replayed_in_tests = False
    derives_task_ids = False
    leaves_a_drain = False

    def __init__(self, history: History, task_type: str, owed_marks: list[Record], wants_strict: bool) -> None:
        self.reports_unreached = self.converts_strictly = self.allows_strict_calls = self._ignores_items = wants_strict
        self._lock = threading.Lock()
        self._values = ValueStyle(history, owed_marks)
        super().__init__(history, task_type)
        if self.keeps_step_errors:
            infer_finals(history.records.values())

    def restart(self) -> None:
        super().restart()
        self._fingerprints: Counter[tuple[str, str, str]] = Counter()
        self._by_identity: dict[str, str] = {}
        self._branches: Branches | None = None  # most handlers have none
        self.learn(self._records.values())

    def learn(self, records: Iterable[Record]) -> None:
        self._by_identity |= {note_of(x)["identity"]: x["name"] for x in records if "identity" in note_of(x)}

    def name(self, kind: str, given: str, item: Item, fingerprint: str = "") -> tuple[str, Record]:
        """The arguments of a child tell it from its namesakes. Other calls are numbered in their order."""
        self._check(given, item)
        if fingerprint and self.checks_arguments:
            with self._lock:
                self._fingerprints[use := (kind, given, fingerprint)] += 1
                identity = digest([*use, self._fingerprints[use]])
                return self.names.take(kind, given, self._by_identity.get(identity, "")), {"identity": identity}
        name = self.names.take(kind, given)
        if name != given and kind in ("run", "child"):
            self._warn_of_repeat(given)
        return name, {}

    def name_step(self, given: str, item: Item, function: Callable[..., object], branch: Branch) -> tuple[str, Record]:
        if branch == "main":
            return self.name("run", given, item)
        self._check(given, item)
        with self._lock:
            self._branches = self._branches or Branches(dict(self._records), self.names.taken, self._lock)
            stored, note = self._branches.find(given, function, branch == "thread")
            name = self.names.take("run", given, stored, self._branches.of_threads if branch == "thread" else ())
        if name != given:
            self._warn_of_repeat(given)
        return name, note

    def check_items(self, kind: str, given: str, has_item: bool) -> None:
        pass

    def claim(self, name: str, note: Record) -> Record | None:
        """Another branch might get this name in a replay, and with it the idempotency key of the effect."""
        if "thread" in note or (note and "#" in name):
            return {"kind": "mark", "name": CLAIM_MARK + digest(name), "result": {**note, "step": name}}
        return None

    def runs_on_loop(self, function: Callable[..., object], timeout: float | None) -> bool:
        if inspect.iscoroutinefunction(function) or calls_coroutine(function):
            return True
        if needs_loop := names_loop_function(function):
            self.tolerate("a `def` step stays on the event loop because its code seems to need it; use `async def`")
        return needs_loop

    def failure_note(self, error: BaseException, earlier: Record | None) -> Record:
        note: Record = {"error": error_details(error, readable_parts)}
        if earlier is not None and (not earlier.get("in_doubt") or _was_refused(earlier)) and is_refusal(error):
            note["refused"] = True
        return note

    def error_of(self, step: Record, original: Exception | None) -> Exception:
        if original:
            return original
        details = note_of(step).get("error", {})
        if "classes" in details:
            # Logging code reads these, so `args` has the message and a private attribute is absent.
            lost = [x for x in details.get("lost", ()) if x != "args" and not x.startswith("_")]
            try:
                return stored_error(step["name"], step["error"], {**details, "lost": lost})
            except ReplayError:
                self.tolerate(f"the error of step {step['name']!r} is replayed as one of its base classes")
        return replayed_error(step["name"], step["error"], details)

    def skips_undo(self, step: Record, error: Exception) -> bool:
        """In version 0.2.0, an undo always got a result, and a step that raised an error had none to undo."""
        return _was_refused(step) and bool(_NAMES_NONE.search(describe(error)))

    @property
    def has_plain_values(self) -> bool:
        return self._values.is_plain

    async def choose_values(self, is_replaying: bool, count_unreached: Callable[[], Awaitable[int]]) -> None:
        await self._values.choose(is_replaying, count_unreached)

    def orders_sets(self, is_replaying: bool) -> bool:
        return self._values.orders_sets(is_replaying)

    def refuses_ambiguity(self, wait: str, is_first_reading: bool, is_dry: bool) -> bool:
        """It takes the first class, unless the sender may have passed an instance of another one.

        A mark stores its refusal. Without one, an attempt that went on from the wait took the first class.
        """
        key = "mark", derived_name("ambiguous ", wait)
        if key in self._records:
            return True
        if is_first_reading and not is_dry:
            self._history.defer({"kind": "mark", "name": key[1], "result": 1})
        return is_first_reading

    def refusal(self, message: str) -> NonRetryableError:
        return NonRetryableError(message)

    def tolerate(self, problem: str) -> None:
        if not self._ignores_items:  # its handler is strict already
            warn_once(self.task_type, "guess", f"{problem}. Set `strict=True` on the task or app to rule out guesses")

    def _check(self, given: str, item: Item) -> None:
        check_name(given)
        if item is not None and not self._ignores_items:
            raise NonRetryableError(f"step {given!r} has an item; set `strict=True` on its task or app")

    def _warn_of_repeat(self, given: str) -> None:
        self.tolerate(f"step {given!r} is repeated, so a replay infers which call is which; give each call an `item=`")


class Rules02(LenientRules):
    """For `OVERWATCH_COMPAT=0.2`."""

    queues_signals = False
    registers_undo_first = False
    keeps_step_errors = False
    checks_arguments = False

    def name_step(self, given: str, item: Item, function: Callable[..., object], branch: Branch) -> tuple[str, Record]:
        return self.name("run", given, item)

    def name_children(self, name: str, fingerprints: Sequence[str], delivered: bool) -> list[str]:
        return [f"{name}[{i}]" for i in range(len(fingerprints))]

    def runs_on_loop(self, function: Callable[..., object], timeout: float | None) -> bool:
        return timeout is None or super().runs_on_loop(function, timeout)

    async def choose_values(self, is_replaying: bool, count_unreached: Callable[[], Awaitable[int]]) -> None:
        pass


def _was_refused(step: Record) -> bool:
    """Whether the function ended every try with an error of its own that does not suggest a lost response."""
    return step["status"] == "failed" and bool(note_of(step).get("refused"))
