"""The sleeps between the tries of steps. An attempt can await only 100, so many backoffs share the earliest."""

from __future__ import annotations

import threading
from datetime import datetime

from ._step_history import History, Key, Record, key_of

_OWN_SLEEPS = 25
_MOST_SLEEPS = 50  # those beyond `_OWN_SLEEPS` each end before all the others


class Backoffs:
    """Thread-safe. Times are those of the cluster's clock."""

    def __init__(self, history: History) -> None:
        self._history = history
        self._lock = threading.Lock()
        self._awaited: dict[Key, tuple[float, Record]] = {}  # when each sleep ends, and its write
        self._shared: set[Key] = set()

    def next_sleep(self, step: Record, backoff: Record) -> Record | None:
        """Returns the write of the sleep to wait for before asking again, or None if the step's next try is due."""
        history, key = self._history, ("sleep", backoff["name"])
        if history.has_ended(key):
            return None
        failed_at = _seconds(step.get("finished_at"))
        due = failed_at + backoff["duration"]
        if (remaining := round(due - max(_seconds(history.newest_time), failed_at), 3)) <= 0:
            return None if key not in history.records else self._write(backoff, 0)
        with self._lock:
            self._awaited = {x: sleep for x, sleep in self._awaited.items() if not history.has_ended(x)}
            if len(self._awaited) >= _OWN_SLEEPS and key not in self._awaited:
                earliest, write = min(self._awaited.values(), key=lambda x: x[0])
                if earliest <= due or len(self._awaited) >= _MOST_SLEEPS:
                    self._shared.add(key_of(write))
                    return write
            self._awaited[key] = due, self._write(backoff, remaining)
            return self._awaited[key][1]

    def release(self, key: Key) -> bool:
        """Returns whether the sleep may be abandoned, because no other step waits for it."""
        with self._lock:
            if key not in self._shared:
                self._awaited.pop(key, None)
            return key not in self._shared

    def _write(self, backoff: Record, seconds: float) -> Record:
        write = {"kind": "sleep", "name": backoff["name"], "duration": seconds, "note": {"backoff": True}}
        return {**write, "keep_locks": True}


def _seconds(time: str | None) -> float:
    return datetime.fromisoformat(time.replace("Z", "+00:00")).timestamp() if time else 0
