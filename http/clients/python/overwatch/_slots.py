"""Decides what a worker claims, and which of the claimed attempts start.

A task type is busy from one of its attempts until its claims bring nothing, and otherwise idle. The two kinds are
claimed in separate requests, so the work for an attempt does not grow with the number of idle types.

A claim has a limit for each type, but none for their sum. With a `concurrency`, the busy types therefore take turns for
the free slots, and every idle type is asked for one attempt. Only the latter can bring more attempts than there are
slots. Those wait like prefetched ones, and their types are busy from then on.

A type whose handlers run in child processes is asked for no more attempts than there are idle children.
"""

from __future__ import annotations

import itertools
import math
import sys
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field

from ._attempt import Attempt

_CLAIM_LIMIT = 1000
_CLAIMS_PER_TYPE = 2  # in flight: the node serves one while handlers run the attempts of the other
_WAIT_SECONDS = 1.0  # then an attempt without a slot is released; a node allows a prefetched one 2 s
_SHORT_TIMEOUT_SECONDS = 20.0  # the wait counts against the timeout of an attempt that was not prefetched
_MISSES_UNTIL_IDLE = 50


@dataclass
class _Lane:
    """The capacity for one task type."""

    slots: int
    free: int  # slots that neither hold an attempt nor are part of a claim; prefetching makes it negative
    claims: int = 0
    running: int = 0
    misses: int = 0  # claims since its last attempt


@dataclass
class Claim:
    counts: dict[str, int] = field(default_factory=dict)  # by task type
    is_turn: bool = False  # it holds slots of the concurrency, so it must not wait
    brought: int | None = None  # the number of attempts, once a node has responded


class Slots:
    """`types` has the slots of each task type. `concurrency` bounds the running attempts of all types together."""

    def __init__(self, types: Mapping[str, int], concurrency: int | None, process_types: Collection[str] = ()) -> None:
        self.idle_children = 0
        self.unfinished = 0  # attempts that hold a slot or wait for one
        self.full_since = math.inf  # when the last slot of the concurrency was taken
        self._process_types = frozenset(process_types)
        self._is_shared = concurrency is not None
        self._limit = concurrency or sys.maxsize
        self._lanes = {task_type: _Lane(slots, slots) for task_type, slots in types.items()}
        self._busy: dict[str, None] = {}  # in the order of their turns
        self._unclaimed_idle = dict.fromkeys(types)
        self._waiting: dict[str, dict[Attempt, float]] = {}  # by type, oldest first, and when each is released
        self._running = 0
        self._in_turns = 0
        self._skipped_turns = 0  # of the next types, if another turn brings nothing

    # Claims. `ahead` is the number of attempts per type to prefetch.

    def claim_busy(self, ahead: int) -> Claim:
        claim, room = Claim(is_turn=self._is_shared), self._limit - self.unfinished - self._in_turns
        claimable = (x for x in self._busy if self._wanted(x, ahead))
        chosen = list(itertools.islice(claimable, max(room, 0)))
        for index, task_type in enumerate(chosen):
            share = math.ceil(room / (len(chosen) - index))
            room -= self._reserve(claim, task_type, min(self._wanted(task_type, ahead), share))
            self._busy[task_type] = self._busy.pop(task_type)
        return claim

    def claim_idle(self, ahead: int) -> Claim:
        claim = Claim()
        if self.unfinished < self._limit:
            for task_type in self._unclaimed_idle:
                if (wanted := self._wanted(task_type, ahead)) and not self._is_shared:
                    self._reserve(claim, task_type, wanted)
                elif wanted and not self._lanes[task_type].claims:
                    self._reserve(claim, task_type, 1)
            waits_for_child = () if self.idle_children else self._process_types
            self._unclaimed_idle = {x: None for x in self._unclaimed_idle if x in waits_for_child}
        return claim

    def end_claim(self, claim: Claim) -> None:
        for task_type, count in claim.counts.items():
            lane = self._lanes[task_type]
            lane.free += count
            lane.claims -= 1
            lane.misses += 1
            self._in_turns -= count * claim.is_turn
            if claim.brought == 0 or lane.misses > _MISSES_UNTIL_IDLE or task_type not in self._busy:
                self._set_idle(task_type)
        if claim.is_turn and claim.counts:
            # A node takes 0.2 s to end an empty turn. After a burst of many types, one turn each would take minutes.
            for task_type in list(itertools.islice(self._busy, self._skipped_turns if claim.brought == 0 else 0)):
                self._set_idle(task_type)
            self._skipped_turns = min(2 * self._skipped_turns + 1, len(self._busy)) if claim.brought == 0 else 0

    def _wanted(self, task_type: str, ahead: int) -> int:
        lane = self._lanes[task_type]
        lacking = lane.slots - lane.running - self.idle_children if task_type in self._process_types else 0
        wanted = lane.free - lacking if lacking > 0 else lane.free + ahead  # a prefetched attempt needs a child too
        return max(min(wanted, _CLAIM_LIMIT), 0) if lane.claims < _CLAIMS_PER_TYPE else 0

    def _reserve(self, claim: Claim, task_type: str, count: int) -> int:
        claim.counts[task_type] = count
        self._lanes[task_type].free -= count
        self._lanes[task_type].claims += 1
        self._in_turns += count * claim.is_turn
        return count

    def _set_idle(self, task_type: str) -> None:
        self._busy.pop(task_type, None)
        self._unclaimed_idle[task_type] = None

    def _set_busy(self, task_type: str) -> None:
        self._unclaimed_idle.pop(task_type, None)
        self._busy.setdefault(task_type)
        self._lanes[task_type].misses = 0

    # Attempts. Each is added, and then either removed, or started and freed.

    def add(self, attempt: Attempt, now: float) -> None:
        task_type = attempt.fields["task_type"]
        may_wait = not self._is_shared or attempt.fields["limit"] >= _SHORT_TIMEOUT_SECONDS
        self._waiting.setdefault(task_type, {})[attempt] = now + _WAIT_SECONDS * may_wait
        self._lanes[task_type].free -= 1
        self.unfinished += 1
        self._set_busy(task_type)

    def is_waiting(self, attempt: Attempt) -> bool:
        return attempt in self._waiting.get(attempt.fields["task_type"], ())

    def overdue(self, now: float) -> list[Attempt]:
        return [x for waiting in self._waiting.values() for x, release_at in waiting.items() if release_at <= now]

    def remove(self, attempt: Attempt) -> None:
        self._stop_waiting(attempt)
        self._give_back(attempt.fields["task_type"])

    def start(self, now: float) -> list[Attempt]:
        """Returns the waiting attempts that get a slot."""
        started: list[Attempt] = []
        for task_type, waiting in self._waiting.items():
            if self._running == self._limit:
                break
            lane = self._lanes[task_type]
            in_time = (attempt for attempt, release_at in waiting.items() if release_at >= now)
            chosen = list(itertools.islice(in_time, min(lane.slots - lane.running, self._limit - self._running)))
            lane.running += len(chosen)
            self._running += len(chosen)
            started += chosen
        for attempt in started:
            self._stop_waiting(attempt)
        if self._running == self._limit:
            self.full_since = min(self.full_since, now)
        return started

    def free(self, task_type: str) -> None:
        self._lanes[task_type].running -= 1
        self._running -= 1
        self.full_since = math.inf
        self._give_back(task_type)

    def _stop_waiting(self, attempt: Attempt) -> None:
        del self._waiting[task_type := attempt.fields["task_type"]][attempt]
        if not self._waiting[task_type]:
            del self._waiting[task_type]

    def _give_back(self, task_type: str) -> None:
        self._lanes[task_type].free += 1
        self.unfinished -= 1
        self._set_busy(task_type)
