"""The claims of a worker whose concurrency the node cannot enforce.

That is a node that does not know all attempts that hold the worker's slots, as after a failover.

A claim has a limit for each type, but none for their sum. The busy types therefore take turns for the free slots, and
every idle type is asked for one attempt. Only the latter can bring more attempts than there are slots. Those wait like
prefetched ones, and their types are busy from then on.
"""

from __future__ import annotations

import itertools
import math
from collections.abc import Collection, Mapping

from ._attempt import Attempt
from ._slots import Claim, Slots

_FULL_SECONDS = 0.25  # a worker without a free slot for this long withdraws its claims
_SHORT_TIMEOUT_SECONDS = 20.0  # the wait counts against the timeout of an attempt that was not prefetched


class TurnTakingSlots(Slots):
    def __init__(self, types: Mapping[str, int], concurrency: int, process_types: Collection[str] = ()) -> None:
        super().__init__(types, concurrency, process_types)
        self._full_since = math.inf  # when the last slot of the concurrency was taken
        self._in_turns = 0
        self._skipped_turns = 0  # of the next types, if another turn brings nothing

    def should_withdraw(self, now: float) -> bool:
        return now > self._full_since + _FULL_SECONDS

    def claim_busy(self, ahead: int) -> Claim:
        claim, room = Claim(kind="turn"), self._limit - self.unfinished - self._in_turns
        claimable = (x for x in self._busy if self._wanted(x, ahead))
        chosen = list(itertools.islice(claimable, max(room, 0)))
        for index, task_type in enumerate(chosen):
            count = min(self._wanted(task_type, ahead), math.ceil(room / (len(chosen) - index)))
            self._reserve(claim, task_type, count)
            room -= count
            self._in_turns += count
            self._busy[task_type] = self._busy.pop(task_type)
        return claim

    def claim_idle(self, ahead: int) -> Claim:
        return super().claim_idle(ahead) if self.unfinished < self._limit else Claim()

    def end_claim(self, claim: Claim) -> None:
        super().end_claim(claim)
        if claim.kind == "turn" and claim.counts:
            self._in_turns -= sum(claim.counts.values())
            # A node takes 0.2 s to end an empty turn. After a burst of many types, one turn each would take minutes.
            for task_type in list(itertools.islice(self._busy, self._skipped_turns if claim.brought == 0 else 0)):
                self._set_idle(task_type)
            self._skipped_turns = min(2 * self._skipped_turns + 1, len(self._busy)) if claim.brought == 0 else 0

    def start(self, now: float) -> list[Attempt]:
        started = super().start(now)
        if self._running == self._limit:
            self._full_since = min(self._full_since, now)
        return started

    def free(self, task_type: str) -> None:
        self._full_since = math.inf
        super().free(task_type)

    def _wanted_while_idle(self, task_type: str, ahead: int) -> int:
        return 0 if self._lanes[task_type].claims else min(self._wanted(task_type, ahead), 1)

    def _may_wait(self, attempt: Attempt, claim: Claim) -> bool:
        return bool(claim.kind == "standing" or attempt.fields["limit"] >= _SHORT_TIMEOUT_SECONDS)
