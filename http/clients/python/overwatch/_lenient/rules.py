"""Finds the records of a lenient task: repeated names are numbered, and items are ignored."""

from __future__ import annotations

import contextlib
from collections import Counter
from collections.abc import Awaitable, Callable, Iterable, Mapping
from typing import Any

from .._step_errors import ReplayError, error_details, stored_error
from .._step_history import History, Record, note_of
from .._step_names import Item, check_name, derived_name
from .._step_rules import Branch, Rules
from .._text import digest
from .branches import CLAIM_MARK, Branches
from .errors import infer_finals, readable_parts, replayed_error
from .values import ValueStyle


class LenientRules(Rules):
    allows_reordering = False
    shares_signals = True
    holds_for_signals = False
    pins_variables = False
    refuses_transactions = False
    leaves_a_drain = False

    def __init__(self, history: History, owed_marks: list[Record]) -> None:
        super().__init__(history)
        self._values = ValueStyle(self, history, owed_marks)
        infer_finals(history.records.values())

    def restart(self) -> None:
        self._fingerprints: Counter[tuple[str, str, str]] = Counter()
        self._by_identity: dict[str, str] = {}
        self._branches: Branches | None = None  # most handlers have none
        super().restart()

    def learn(self, records: Iterable[Record]) -> None:
        self._by_identity |= {note_of(x)["identity"]: x["name"] for x in records if "identity" in note_of(x)}

    def name(self, kind: str, given: str, item: Item, fingerprint: str = "") -> tuple[str, Record]:
        """The arguments of a child tell it from its namesakes. Other calls are numbered in their order."""
        check_name(given)
        if fingerprint:
            with self._lock:
                self._fingerprints[use := (kind, given, fingerprint)] += 1
                identity = digest([*use, self._fingerprints[use]])
                return self.names.take(kind, given, self._by_identity.get(identity, "")), {"identity": identity}
        return self.names.take(kind, given), {}

    def name_step(self, given: str, item: Item, function: Callable[..., object], branch: Branch) -> tuple[str, Record]:
        if branch == "main":
            return self.name("run", given, item)
        check_name(given)
        with self._lock:
            self._branches = self._branches or Branches(dict(self._records), self.names.taken, self._lock)
            stored, note = self._branches.find(given, function, branch == "thread")
            name = self.names.take("run", given, stored, self._branches.of_threads if branch == "thread" else ())
        return name, note

    def check_items(self, kind: str, given: str, has_item: bool) -> None:
        pass

    def claim(self, name: str, note: Record) -> Record | None:
        """Another branch might get this name in a replay, and with it the idempotency key of the effect."""
        if "thread" in note or (note and "#" in name):
            return {"kind": "mark", "name": CLAIM_MARK + digest(name), "result": {**note, "step": name}}
        return None

    def failure_note(self, error: BaseException) -> Record:
        return {"error": error_details(error, readable_parts)}

    def error_of(self, step: Record, original: Exception | None) -> Exception:
        if original:
            return original
        details = note_of(step).get("error", {})
        if "classes" in details:
            # Logging code reads these, so `args` has the message and a private attribute is absent.
            lost = [x for x in details.get("lost", ()) if x != "args" and not x.startswith("_")]
            with contextlib.suppress(ReplayError):  # one of its base classes stands in
                return stored_error(step["name"], step["error"], {**details, "lost": lost})
        return replayed_error(step["name"], step["error"], details)

    async def choose_values(
        self,
        payload: Mapping[str, Any],
        annotations: Mapping[str, Any],
        is_replaying: bool,
        count_unreached: Callable[[], Awaitable[int]],
    ) -> None:
        await self._values.choose(payload, annotations, is_replaying, count_unreached)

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
