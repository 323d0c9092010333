"""Delivers the outcomes of a handler's calls one at a time, and in a replay in the order of the first run.

Between two deliveries the handler settles: it cancels the losers of a race and makes its next calls. So the order of
deliveries determines what it does. There is no dispatcher: one of the waiting calls leads, and chooses the next one.
"""

from __future__ import annotations

import asyncio
import bisect
import contextlib
import heapq
import itertools
import math
import threading
import time
from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping
from typing import Any

from ._bridge import Signal, let_others_run, new_signal, on_event_loop
from ._errors import Suspended
from ._kept_handlers import Stay
from ._step_errors import ReplayError
from ._step_history import ABANDONED, Entry, History, Key, Record

_IMMEDIATE = ("run", "submit")  # the kinds of calls that wait for nothing outside the attempt
SETTLE_TURNS = 16  # of the event loop, in which nested `gather` and `wait_for` calls reach their next step
_SETTLE_SECONDS = 0.01  # the same for the threads that a handler has started
_SUSPEND_SECONDS = 0.05  # for these threads to reach a step before the task suspends
_GRACE_SECONDS = 2.0  # for a branch that awaits something other than a step, beyond what the first run took
_POLL_SECONDS = (0.25, 2.0)  # first and longest


def current_branch() -> object:
    """Identifies the asyncio task or the thread that calls it."""
    return id(asyncio.current_task()) if on_event_loop() else threading.get_ident()


class Call:
    """One call of a method of the context. Its `label` is the same in every attempt."""

    def __init__(self, kind: str, name: str) -> None:
        self.kind = kind
        self.name = name
        self.label = f"{kind}:{name}"
        self.branch = current_branch()
        self.note: Record | None = None  # of a step, child, sleep or wait; it has the name without the item
        self.keys: list[Key] = []  # the records that hold its outcome
        self.awaited: dict[Key, Record] = {}  # the writes that wait for those that have not ended
        self.needs_all = True  # otherwise the first record to end decides
        self.is_stuck = False  # it has no outcome, and cannot get one in this attempt
        self.comes_last = False  # it is delivered only when nothing else can happen
        self.number = 0  # of its newest record from an earlier attempt
        self.entry: Entry | None = None
        self.since = 0
        self.opened_at = 0.0
        self.contested = False  # another call was open at the same time
        self.chosen = False
        self.wake: Signal | None = None


class Order:
    """Thread-safe. With `linger`, it waits that many seconds for further calls before it suspends the handler.

    With `is_dry`, it follows the journal and adds nothing to it.
    """

    def __init__(self, history: History, linger: float = 0, is_dry: bool = False) -> None:
        self.halted = False  # every call raises `Suspended`
        self.closed = False  # the handler has ended
        self.divergence: Exception | None = None  # every call raises it
        self.suspicion: ReplayError | None = None  # a divergence, unless the handler is about to fail anyway
        self.stay: Stay | None = None  # the attempt is reported as suspended, and the handler is kept in memory
        self.is_sequential = True  # no thread or asyncio task other than the handler's own has made a call
        self._history = history
        self._linger = linger
        self._is_dry = is_dry
        self._lock = threading.RLock()
        self._open: dict[Call, None] = {}
        self._busy: set[Call] = set()
        self._blocked: set[Call] = set()
        self._ready: list[tuple[tuple[Any, ...], int, Call]] = []  # a heap; it may still have closed calls
        self._inserted: dict[Call, int] = {}  # see `_is_inserted`
        self._expect_cancel: set[Call] = set()
        self._waiting: dict[Call, None] = {}
        self._leader: Call | None = None
        self._interludes = 0
        self._sequence = itertools.count()
        # Not yet delivered in this attempt. A cancellation is owed only once its call is made: the loser of a race is
        # recorded after the handler's next call, which a reordered loop makes before the race.
        self._owed = sorted(entry.order for entry in history.entries.values() if entry.detail != ABANDONED)
        self._skipped: dict[int, Call] = {}  # by order, with the call that did not wait for it any longer
        self._delivered = 0  # the highest order
        self._newest = max((entry.order for entry in history.entries.values()), default=0)
        self._changes = 0
        self._changed_at = time.monotonic()
        self._reacting: object = None  # the branch that has received the last outcome
        self._reacting_since = self._changed_at  # minus infinity once that branch has made its next call
        self._poll_at = 0.0
        self._poll_seconds = _POLL_SECONDS[0]

    @property
    def open_calls(self) -> list[Call]:
        with self._lock:
            return list(self._open)

    @property
    def owes_deliveries(self) -> bool:
        """Whether an earlier attempt got further than the newest delivery."""
        with self._lock:
            return self._owes(self._delivered, math.inf)

    def is_open(self, call: Call) -> bool:
        return call in self._open

    def is_alone(self, call: Call) -> bool:
        """Whether every other open call is one that the handler cancels, such as the loser of a race."""
        with self._lock:
            return all(x is call or (x.entry and x.entry.detail == ABANDONED) for x in self._open)

    def raise_if_ended(self) -> None:
        if self.divergence:
            raise self.divergence
        if self.halted:
            raise Suspended
        if self.closed:
            raise asyncio.CancelledError  # ends a branch that has outlived the handler
        self._history.raise_if_stopped()

    def diverge(self, error: Exception) -> Exception:
        """Fails the attempt, even if the handler catches the error."""
        self.divergence = self.divergence or error
        self.wake_all()
        return error

    def halt(self) -> Suspended:
        self.halted = True
        if stay := self.stay:
            stay.drop()
        self.wake_all()
        return Suspended()

    def wake_all(self) -> None:
        with self._lock:
            for call in self._waiting:
                self._wake(call)

    def _admit(self) -> None:
        if self.stay:  # a branch has come back from something other than a step
            self.halt()
        if self.suspicion:
            self.diverge(self.suspicion)
        self.raise_if_ended()

    @contextlib.contextmanager
    def interlude(self) -> Iterator[None]:
        """For a write that has no place in the journal. Meanwhile nothing is delivered, and the task does not suspend.

        So the other branches see the same as in a replay, in which the write takes no time.
        """
        with self._lock:
            self._admit()
            self._interludes += 1
        try:
            yield
        finally:
            with self._lock:
                self._interludes -= 1
                self._reacting, self._reacting_since = current_branch(), time.monotonic()
                self._note_change()
                self._wake(self._leader)

    # The life of a call: `open`, then `wait_for_turn`, then `deliver`, `abandon` or `resume`, and always `close`.

    def open(self, call: Call) -> None:
        with self._lock:
            self._admit()
            call.entry = self._history.entries.get(call.label)
            if call.entry and (early := self._skipped.get(call.entry.order)) and early.branch != call.branch:
                raise self.diverge(
                    ReplayError(
                        f"step {call.name!r} ended before step {early.name!r} in an earlier attempt, but this replay "
                        "called it only afterwards; move what its branch waits for into a step, and sort its loops"
                    )
                )
            if call.entry and call.entry.detail == ABANDONED:
                bisect.insort(self._owed, call.entry.order)
            call.since, call.opened_at = self._delivered, time.monotonic()
            if self._is_inserted(call):
                self._inserted[call] = next(self._sequence)
            if self._open:
                self._contest(next(iter(self._open)))  # any others are contested already
                self._contest(call)
            self._open[call] = None
            self._busy.add(call)
            self._history.enter()
            self._note_change()
            if self._reacting == call.branch:
                self._reacting_since = -math.inf
                self._wake(self._leader)

    def forget_entry(self, call: Call) -> None:
        """For a call whose outcome is no longer stored, because a retry of the task repeats it."""
        with self._lock:
            if call.entry:
                self._settle_debt(call.entry.order)
                call.entry = None

    async def wait_for_turn(self, call: Call, at_once: bool, keep: Callable[[], Awaitable[None]] | None = None) -> None:
        """Returns when the call's outcome is there and is the next one. With `at_once`, nothing has to settle.

        If every call is blocked, `keep` is awaited in place of halting the handler.
        """
        with self._lock:
            self._stop_being_busy(call)
            self.raise_if_ended()
            if call.entry and call.entry.detail == ABANDONED:
                self._expect_cancel.add(call)
            elif not self._has_outcome(call):
                self._blocked.add(call)
                self._poll_at = self._poll_at or time.monotonic() + self._poll_seconds
            elif at_once and len(self._open) == 1 and not (call.comes_last or self._interludes or self._is_held(call)):
                return
            else:
                self._make_ready(call)
            self._waiting[call] = None
            self._wake(self._leader)
        while True:
            with self._lock:
                self.raise_if_ended()
                if call.chosen:
                    return
                wake = call.wake = new_signal()
                self._leader = self._leader or call
                leads = self._leader is call
            await (self._lead(call, keep) if leads else wake.wait())

    def resume(self, call: Call) -> None:
        """Lets a step go on after its backoff."""
        with self._lock:
            call.chosen = False
            self._busy.add(call)
            self._history.enter()
            self._stop_waiting(call)

    def deliver(self, call: Call, detail: str = "", required: bool = False) -> None:
        """Records that the handler sees the outcome now."""
        with self._lock:
            if call.entry and (call.entry.detail == ABANDONED) == (detail == ABANDONED):
                self._settle_debt(call.entry.order)
                self._delivered = max(self._delivered, call.entry.order)
            elif call in self._inserted and detail != ABANDONED:
                pass  # every replay delivers it at the same point
            elif required or call.contested or call.kind not in _IMMEDIATE or call.label in self._history.left_open:
                self._delivered = self._newest = self._newest + 1
                since = self._newest - 1 if self._owes(call.since, math.inf) else call.since
                entry = Entry(since, self._newest, round((time.monotonic() - call.opened_at) * 1000), detail)
                self._journal(call, entry, required or call.contested)

    def abandon(self, call: Call) -> bool:
        """Records that the handler has cancelled the call. Returns false if that is not the handler's decision."""
        with self._lock:
            if self.stay:
                self.halt()
            if self.halted or self.closed or self.divergence or self._history.stopping.is_set():
                return False
            if call.entry and call.entry.detail != ABANDONED:
                self.suspicion = ReplayError(
                    f"an earlier attempt received the outcome of step {call.name!r}, but this replay cancelled it "
                    "first; use the step's `timeout` or `ctx.wait_for_first` instead of a timer"
                )
                return False
            self.deliver(call, ABANDONED, required=True)
            return True

    def close(self, call: Call) -> None:
        with self._lock:
            del self._open[call]
            self._reacting, self._reacting_since = call.branch, time.monotonic()
            self._stop_being_busy(call)
            self._blocked.discard(call)
            self._inserted.pop(call, None)
            self._expect_cancel.discard(call)
            self._stop_waiting(call)

    # Between two attempts

    def suspend(self, keep: Callable[[], Stay | None]) -> Stay | None:
        """Calls `keep` if every call is still blocked, and halts the handler if it is not kept."""
        with self._lock:
            self.raise_if_ended()
            if self._busy or self._ready or self._expect_cancel or self._interludes:
                return None
            if not (stay := keep()):
                raise self.halt()
            self.stay = stay
            return stay

    def wake_up(self, entries: Mapping[str, Entry], resume: Callable[[], None]) -> None:
        """Calls `resume` unless the handler has halted. `entries` are those of the attempts in between."""
        with self._lock:
            self.raise_if_ended()
            resume()
            self.stay = None
            self._owed = sorted([*self._owed, *(entry.order for entry in entries.values())])
            self._newest = max([self._newest, *self._owed[-1:]])
            for call in self._open:
                call.entry, call.opened_at = entries.get(call.label, call.entry), time.monotonic()
            self._poll_seconds = _POLL_SECONDS[0]
            self._poll_at = time.monotonic() + self._poll_seconds

    async def await_again(self) -> None:
        """Every attempt writes what it waits for."""
        with self._lock:
            writes = [call.awaited[key] for call in self._blocked for key in self._unended(call)]
        try:
            await self._history.write("", writes)
        finally:
            self._unblock()

    # Choosing the next call

    async def _lead(self, leader: Call, keep: Callable[[], Awaitable[None]] | None) -> None:
        changes = self._changes
        if on_event_loop():
            await let_others_run(SETTLE_TURNS)
        with self._lock:
            self.raise_if_ended()
            if changes != self._changes:
                return
            now, is_stuck = time.monotonic(), False
            deadline, chosen = self._reacting_since + self._thread_seconds(_SETTLE_SECONDS), None
            if self._interludes:
                deadline = math.inf
            elif now >= deadline and not (chosen := self._choose()):
                deadline = math.inf if self._busy else self._changed_at + self._patience()
                is_stuck = now >= deadline and not (self._ready or self._expect_cancel)
                chosen = self._give_up_waiting() if now >= deadline and not (is_stuck and keep) else None
            if chosen:
                chosen.chosen, self._leader = True, chosen
                self._wake(chosen)
                return
            polls = any(call.awaited for call in self._blocked)
            wake = leader.wake = new_signal()
        if is_stuck and keep:
            await keep()
        elif polls and now >= self._poll_at:
            await self._poll()
        else:
            deadline = min(deadline, self._poll_at if polls else math.inf)
            await wake.wait(None if deadline == math.inf else deadline - now)

    def _thread_seconds(self, seconds: float) -> float:
        return 0 if on_event_loop() or self.is_sequential else seconds

    def _choose(self) -> Call | None:
        if next((call for call in self._inserted if call not in self._blocked), None) in self._busy:
            return None
        passed, chosen = [], None
        while self._ready and not chosen:
            item = heapq.heappop(self._ready)
            if (call := item[-1]) not in self._open:
                continue
            if self._is_held(call) or (call.comes_last and self._busy and call not in self._inserted):
                passed.append(item)
            else:
                chosen = call
        for item in passed:
            heapq.heappush(self._ready, item)
        return chosen

    def _patience(self) -> float:
        """Returns how long to wait for the handler when no call can be delivered and none is running."""
        if expecting := [item[-1] for item in self._ready] + list(self._expect_cancel):
            return _GRACE_SECONDS + max(call.entry.open_ms if call.entry else 0 for call in expecting) / 1000
        return self._linger or self._thread_seconds(_SUSPEND_SECONDS)

    def _give_up_waiting(self) -> Call:
        for call in self._expect_cancel:
            raise self.diverge(
                ReplayError(
                    f"an earlier attempt cancelled step {call.name!r} and went on, but this replay waits for it; "
                    "keep the code that cancels it, behind `ctx.version` if it is obsolete, and sort concurrent loops"
                )
            )
        if not self._ready:
            raise self.halt()
        call = heapq.heappop(self._ready)[-1]  # a deploy has removed the calls that hold it
        if entry := call.entry:
            start, end = bisect.bisect(self._owed, entry.since), bisect.bisect_left(self._owed, entry.order)
            self._skipped.update(dict.fromkeys(self._owed[start:end], call))
            del self._owed[start:end]
        return call

    def _is_held(self, call: Call) -> bool:
        """Whether an earlier attempt delivered something else while this call was open, and this one has not yet."""
        if call.entry:
            return self._owes(call.entry.since, call.entry.order)
        return self._owes(self._history.left_open.get(call.label, math.inf), math.inf)

    def _is_inserted(self, call: Call) -> bool:
        """Whether it is a step that the journal passes over: it ran alone, or a deploy has added it.

        It is delivered before anything else, so that it cannot change the order in which branches make their calls.
        """
        is_known = call.entry or call.label in self._history.left_open
        return call.kind in _IMMEDIATE and not is_known and self._owes(self._delivered, math.inf)

    def _contest(self, call: Call) -> None:
        if not (call.contested or call.entry or call in self._inserted or call.label in self._history.left_open):
            self._journal(call, Entry(call.since, 0, 0, ""), required=False)
        call.contested = True

    def _journal(self, call: Call, entry: Entry, required: bool) -> None:
        if not self._is_dry:  # the history outlives a dry run, and its next write would carry the entry
            self._history.journal(call.label, entry, required)

    def _owes(self, after: float, before: float) -> bool:
        index = bisect.bisect(self._owed, after)
        return index < len(self._owed) and self._owed[index] < before

    def _settle_debt(self, order: int) -> None:
        if self._owes(order - 1, order + 1):
            del self._owed[bisect.bisect_left(self._owed, order)]

    def _has_outcome(self, call: Call) -> bool:
        ended = map(self._history.has_ended, call.keys)
        return call.comes_last or (not call.is_stuck and (all(ended) if call.needs_all else any(ended)))

    def _make_ready(self, call: Call) -> None:
        rank: tuple[Any, ...]
        if call in self._inserted:
            rank = -1, self._inserted[call]
        elif call.entry:
            rank = 0, call.entry.order
        elif call.comes_last:
            rank = (2,)
        else:
            records = [self._history.records[key] for key in call.keys if self._history.has_ended(key)]
            rank = 1, (max if call.needs_all else min)(map(self.arrival, records), default=("", 0))
        heapq.heappush(self._ready, (rank, next(self._sequence), call))

    def arrival(self, record: Mapping[str, Any]) -> tuple[str, int]:
        """Orders records by when they ended. A wait ends when its signal arrives, which may be before it began."""
        if record["kind"] == "wait" and record["status"] == "completed":
            record = self._history.signals.get((record.get("signal", ""), record.get("position", 1)), record)
        return record.get("finished_at") or "", record["number"]

    async def _poll(self) -> None:
        """Learns of the sleeps, signals and children that end while other branches keep the task awake."""
        with self._lock:
            calls = list(self._blocked)
        # Of many children that must all end, the first one shows whether the others are worth asking for.
        asked = {x: list(itertools.islice(self._unended(x), 1 if x.needs_all else None)) for x in calls}
        await self._history.write("", [call.awaited[key] for call, keys in asked.items() for key in keys])
        advanced = [x for x, keys in asked.items() if x.needs_all and all(map(self._history.has_ended, keys))]
        await self._history.write("", [call.awaited[key] for call in advanced for key in self._unended(call)])
        self._unblock()
        self._poll_seconds = min(2 * self._poll_seconds, _POLL_SECONDS[1])
        self._poll_at = time.monotonic() + self._poll_seconds

    def _unblock(self) -> None:
        with self._lock:
            for call in [call for call in self._blocked if self._has_outcome(call)]:
                self._blocked.remove(call)
                self._make_ready(call)

    def _unended(self, call: Call) -> Iterable[Key]:
        return (key for key in call.awaited if not self._history.has_ended(key))

    # Bookkeeping

    def _stop_being_busy(self, call: Call) -> None:
        if call in self._busy:
            self._busy.remove(call)
            self._history.leave()
            self._changed_at = time.monotonic()

    def _stop_waiting(self, call: Call) -> None:
        self._waiting.pop(call, None)
        if self._leader is call:
            self._leader = None
        self._note_change()
        # The call that is probably next takes the lead, so that it needs no second wake-up.
        if not self._leader and self._ready and (likely := self._ready[0][-1]) in self._waiting:
            self._wake(likely)
        else:
            self._wake(self._leader or next(reversed(self._waiting), None))

    def _note_change(self) -> None:
        self._changes += 1
        self._changed_at = time.monotonic()

    @staticmethod
    def _wake(call: Call | None) -> None:
        if call and call.wake:
            wake, call.wake = call.wake, None
            wake.set()
