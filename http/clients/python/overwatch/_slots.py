"""Decides what a worker claims, and which of the claimed attempts start.

A task type is busy from one of its attempts until its claims bring nothing, and otherwise idle. The two kinds are
claimed in separate requests, so the work for an attempt does not grow with the number of idle types.

These claims suit a worker whose types do not compete for a concurrency. Otherwise see `_standing_claims` and `_turns`.

A type whose handlers run in child processes is asked for no more attempts than there are idle children. The node
starts attempts for every type of a claim, but may respond with the first ones only. It queues the others again after a
second, which wastes an attempt number, so a *fetch* asks for them even if no child is idle any more.
"""

from __future__ import annotations

import itertools
import sys
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from typing import Literal

from ._attempt import Attempt

CLAIM_LIMIT = 1000
_CLAIMS_PER_TYPE = 2  # in flight: the node serves one while handlers run the attempts of the other
_WAIT_SECONDS = 1.0  # then an attempt without a slot is released; a node allows a prefetched one 2 s
_MISSES_UNTIL_IDLE = 50


@dataclass
class _Lane:
    """The capacity for one task type."""

    slots: int
    free: int  # slots that neither hold an attempt nor are part of a claim; prefetching makes it negative
    claims: int = 0
    claimed: int = 0  # the attempts that these claims ask for
    running: int = 0
    misses: int = 0  # claims since its last attempt
    unfetched: int = 0  # attempts that the node may have started for a claim without sending them


@dataclass
class Claim:
    counts: dict[str, int] = field(default_factory=dict)  # by task type
    kind: Literal["plain", "standing", "turn"] = "plain"  # a turn holds slots of the concurrency, so it must not wait
    brought: int | None = None  # the number of attempts, once a node has responded
    is_fetch: bool = False  # it is for attempts that have started already, so it must not wait


class Slots:
    """`types` has the slots of each task type. `concurrency` bounds the running attempts of all types together."""

    def __init__(self, types: Mapping[str, int], concurrency: int | None, process_types: Collection[str] = ()) -> None:
        self.idle_children = 0
        self.unfinished = 0  # attempts that hold a slot or wait for one
        self._process_types = frozenset(process_types)
        self._limit = concurrency or sys.maxsize
        self._lanes = {task_type: _Lane(slots, slots) for task_type, slots in types.items()}
        self._busy: dict[str, None] = {}  # ordered, for `_turns`
        self._unclaimed_idle = dict.fromkeys(types)
        self._waiting: dict[str, dict[Attempt, float]] = {}  # by type, oldest first, and when each is released
        self._to_fetch: set[str] = set()
        self._running = 0
        self._running_in_children = 0
        self._most_children = min(sum(types[x] for x in process_types), self._limit)

    @property
    def has_all_children(self) -> bool:
        """Whether each slot that could run a handler in a child process has one."""
        return self.idle_children + self._running_in_children >= self._most_children

    # Claims. `ahead` is the number of attempts per type to prefetch.

    def should_withdraw(self, now: float) -> bool:
        """Whether the waiting claims could only bring attempts without a slot."""
        return False

    def claim_busy(self, ahead: int) -> Claim:
        claim = Claim()
        for task_type in self._busy:
            self._reserve(claim, task_type, self._wanted(task_type, ahead))
        return claim

    def claim_idle(self, ahead: int) -> Claim:
        claim = Claim()
        for task_type in self._unclaimed_idle:
            self._reserve(claim, task_type, self._wanted_while_idle(task_type, ahead))
        waits_for_child = () if self.idle_children else self._process_types
        self._unclaimed_idle = {x: None for x in self._unclaimed_idle if x in waits_for_child}
        return claim

    def claim_unfetched(self) -> Claim:
        claim = Claim(is_fetch=True)
        if not self.idle_children and self.unfinished < self._limit:
            for task_type in self._to_fetch:
                if not (lane := self._lanes[task_type]).claims:
                    self._reserve(claim, task_type, max(min(lane.unfetched, lane.free), 0))
        self._to_fetch.clear()
        return claim

    def end_claim(self, claim: Claim) -> None:
        for task_type, count in claim.counts.items():
            lane = self._lanes[task_type]
            lane.free += count
            lane.claimed -= count
            lane.claims -= 1
            lane.misses += 1
            if not claim.brought:
                lane.unfetched = 0
            elif task_type in self._process_types:
                self._to_fetch.add(task_type)
            if claim.brought == 0 or lane.misses > _MISSES_UNTIL_IDLE or task_type not in self._busy:
                self._set_idle(task_type)

    def _wanted(self, task_type: str, ahead: int) -> int:
        lane = self._lanes[task_type]
        lacking = lane.slots - lane.running - self.idle_children if task_type in self._process_types else 0
        wanted = lane.free - lacking if lacking > 0 else lane.free + ahead  # a prefetched attempt needs a child too
        # A task that cannot be prefetched starts only when the open claims exceed the prefetch.
        opens_a_slot = lane.claimed <= ahead < lane.claimed + wanted
        return max(min(wanted, CLAIM_LIMIT), 0) if lane.claims < _CLAIMS_PER_TYPE or opens_a_slot else 0

    def _wanted_while_idle(self, task_type: str, ahead: int) -> int:
        return self._wanted(task_type, ahead)

    def _reserve(self, claim: Claim, task_type: str, count: int) -> None:
        if count:
            claim.counts[task_type] = count
            lane = self._lanes[task_type]
            lane.free -= count
            lane.claimed += count
            lane.claims += 1
            lane.unfetched = max(lane.unfetched, count)

    def _set_idle(self, task_type: str) -> None:
        self._busy.pop(task_type, None)
        self._unclaimed_idle[task_type] = None

    def _set_busy(self, task_type: str) -> None:
        self._unclaimed_idle.pop(task_type, None)
        self._busy.setdefault(task_type)
        self._lanes[task_type].misses = 0

    # Attempts. Each is added, and then either removed, or started and freed.

    def add(self, attempt: Attempt, claim: Claim, now: float) -> None:
        task_type = attempt.fields["task_type"]
        self._waiting.setdefault(task_type, {})[attempt] = now + _WAIT_SECONDS * self._may_wait(attempt, claim)
        self._lanes[task_type].free -= 1
        self._lanes[task_type].unfetched -= 1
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
        """Returns the waiting attempts that get a slot. The type whose attempt has waited longest goes first."""
        started: list[Attempt] = []
        for task_type, waiting in sorted(self._waiting.items(), key=lambda x: next(iter(x[1].values()))):
            if self._running == self._limit:
                break
            lane = self._lanes[task_type]
            in_time = (attempt for attempt, release_at in waiting.items() if release_at >= now)
            chosen = list(itertools.islice(in_time, min(lane.slots - lane.running, self._limit - self._running)))
            lane.running += len(chosen)
            self._running += len(chosen)
            self._running_in_children += len(chosen) * (task_type in self._process_types)
            started += chosen
        for attempt in started:
            self._stop_waiting(attempt)
        return started

    def free(self, task_type: str) -> None:
        self._lanes[task_type].running -= 1
        self._running -= 1
        self._running_in_children -= task_type in self._process_types
        self._give_back(task_type)

    def _may_wait(self, attempt: Attempt, claim: Claim) -> bool:
        return True

    def _stop_waiting(self, attempt: Attempt) -> None:
        del self._waiting[task_type := attempt.fields["task_type"]][attempt]
        if not self._waiting[task_type]:
            del self._waiting[task_type]

    def _give_back(self, task_type: str) -> None:
        self._lanes[task_type].free += 1
        self.unfinished -= 1
        self._set_busy(task_type)
