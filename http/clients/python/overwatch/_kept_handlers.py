"""Keeps the handlers of waiting tasks in memory, so that a long task wakes up without a replay.

The cluster sees an ordinary suspension. A handler that is not kept, or is dropped, unwinds and is replayed.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Mapping
from typing import Any, Protocol

from ._bridge import new_future, wait_at_most

DEFAULT_LIMIT = 100
FEWEST_RECORDS = 32  # a shorter history is cheap to replay

_BYTES = 256 << 20  # of the payloads and records of all kept handlers
_SECONDS_PER_RECORD = 0.1  # far more than its replay takes, so replays are a small share of a task's time
_LONGEST_SECONDS = 3600.0
_IDLE_SECONDS = 5.0  # then a handler gives way to any newcomer, because its task may have ended on another worker
_REMEMBERED_TASKS = 1000


class Stay:
    """The time that one handler spends in memory between two attempts."""

    def __init__(self, pool: KeptHandlers, task_id: str, owner: Any, records: int, size: int) -> None:
        self.task_id = task_id
        self.owner = owner
        self.records = records
        self.size = size
        self.began_at = time.monotonic()
        self.attempt: Mapping[str, Any] | None = None  # the next one, once this process has claimed it
        self.ended = new_future()
        self._pool = pool

    async def next_attempt(self) -> Mapping[str, Any] | None:
        """Returns None if the handler is dropped."""
        if not await wait_at_most(self.ended, min(self.records * _SECONDS_PER_RECORD, _LONGEST_SECONDS)):
            self._pool.drop(self, has_expired=True)
        return self.attempt

    def drop(self) -> None:
        self._pool.drop(self)


class Keeper(Protocol):
    """What the steps of one handler need from its executor."""

    def keep(self, records: int, size: int) -> Stay | None:
        """Reports the attempt as suspended, unless there is no room for the handler."""

    def resume(self, attempt: Mapping[str, Any]) -> None:
        """Makes the handler that of the attempt. Otherwise the attempt starts anew when the handler has unwound."""


class KeptHandlers:
    """Thread-safe. It keeps up to `limit` handlers."""

    def __init__(self, limit: int) -> None:
        self.lock = threading.RLock()
        self._limit = limit
        self._stays: dict[str, Stay] = {}
        self._size = 0
        self._misses: dict[str, tuple[int, int]] = {}  # by task: stays that expired in a row, and offers to decline

    def offer(self, task_id: str, owner: Any, records: int, size: int) -> Stay | None:
        with self.lock:
            misses, declines = self._misses.get(task_id, (0, 0))
            if declines:  # its waits are long, or what it waits for needs a lock that the handler holds
                self._misses[task_id] = misses, declines - 1
                return None
            if earlier := self._stays.get(task_id):
                self.drop(earlier)
            while len(self._stays) >= self._limit or self._size + size > _BYTES:
                if size > _BYTES or not (displaced := self._displaced_by(records)):
                    return None
                self.drop(displaced)
            stay = self._stays[task_id] = Stay(self, task_id, owner, records, size)
            self._size += size
            return stay

    def _displaced_by(self, records: int) -> Stay | None:
        """If a newcomer displaced its equal, many loops would drop each other before any of them woke up."""
        if not (oldest := next(iter(self._stays.values()), None)):
            return None
        if time.monotonic() - oldest.began_at > _IDLE_SECONDS:
            return oldest
        shortest = min(self._stays.values(), key=lambda x: x.records)
        return shortest if 2 * shortest.records <= records else None

    def hand_over(self, attempt: Mapping[str, Any]) -> Any:
        """Wakes the task's handler and returns its owner, or returns None."""
        with self.lock:
            if not (stay := self._stays.get(attempt["id"])):
                return None
            stay.attempt = attempt
            self._misses.pop(stay.task_id, None)
            self.drop(stay)
            return stay.owner

    def drop(self, stay: Stay, has_expired: bool = False) -> None:
        with self.lock:
            if self._stays.get(stay.task_id) is not stay:
                return
            del self._stays[stay.task_id]
            self._size -= stay.size
            if has_expired:
                misses = self._misses.pop(stay.task_id, (0, 0))[0]
                self._misses[stay.task_id] = misses + 1, 2**misses - 1
                if len(self._misses) > _REMEMBERED_TASKS:
                    del self._misses[next(iter(self._misses))]
            stay.ended.set_result(None)

    def close(self) -> None:
        with self.lock:
            self._limit = 0
            for stay in list(self._stays.values()):
                self.drop(stay)
