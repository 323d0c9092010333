"""The values that a handler publishes. A replay repeats old ones, which must not replace those that are stored."""

from __future__ import annotations

import threading
from collections import Counter

from ._step_history import History, Record, note_of
from ._text import digest


class Publications:
    """Thread-safe. An instance serves one run of a handler from its top."""

    def __init__(self, history: History) -> None:
        self._history = history
        self._lock = threading.RLock()
        self._counts: Counter[str] = Counter()
        self._withheld: dict[str, Record] = {}  # the newest write of each name

    def add(self, name: str, data: object, is_behind: bool) -> None:
        """Defers the write, or withholds it if it may be a repeat. `is_behind`: the replay has stored steps ahead.

        Steps cannot tell of several publishes after the last of them, so the note of a value counts its publishes.
        """
        history = self._history
        with self._lock:
            self._counts[name] += 1
            note = {"scope": history.scope, "count": self._counts[name]}
            self._withheld[name] = {"kind": "value", "name": name, "result": data, "note": note}
            stored = note_of(history.values.get(name))
            is_repeat = stored.get("scope") == history.scope and stored.get("count", 0) >= self._counts[name]
            was_dropped = history.values.get(name, {}).get("status") == "cancelled"
            if is_repeat and (was_dropped or stored.get("in_step")):  # the latter: a step has replaced it since
                del self._withheld[name]
            elif name not in history.values or not (is_behind or is_repeat):
                self._release(name)

    def write_in_step(self, name: str, data: object) -> Record:
        """Returns the write for a publish in a step, an undo or a deferred function. No replay repeats or counts it."""
        history = self._history
        with self._lock:
            stored = note_of(history.values.get(name))
            count = max(self._counts[name], stored.get("count", 0) if stored.get("scope") == history.scope else 0)
            note = {"scope": history.scope, "count": count, "in_step": True}
            self._withheld.pop(name, None)
            history.values[name] = {"kind": "value", "name": name, "note": note}  # the write may yet fail
            return {**history.values[name], "result": data}

    @property
    def has_shared_name(self) -> bool:
        """Whether the handler and a step publish one name. Only its stored note tells which of them came last."""
        with self._lock:
            return any(note_of(self._history.values.get(name)).get("in_step") for name in self._counts)

    def release(self) -> bool:
        """Defers the withheld writes, and returns whether there were any. Call it when the replay is over."""
        with self._lock:
            for name in (names := list(self._withheld)):
                self._release(name)
        return bool(names)

    def _release(self, name: str) -> None:
        write, stored = self._withheld.pop(name), self._history.values.get(name, {})
        may_be_dropped = note_of(stored).get("scope", self._history.scope) != self._history.scope
        if may_be_dropped or "result" not in stored or digest(stored["result"]) != digest(write["result"]):
            self._history.values[name] = write
            self._history.defer(write)
