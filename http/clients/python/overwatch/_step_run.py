"""Runs one step until it has a result or no tries left, and stores each outcome."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import time
from collections.abc import Callable
from concurrent.futures import Future
from dataclasses import dataclass
from typing import Any

from ._bridge import new_future, pause
from ._errors import ConversionError, NonRetryableError, OverwatchError
from ._step_backoffs import Backoffs
from ._step_errors import Refused, ReplayError, step_error_text
from ._step_function import Execution, Policy
from ._step_history import HOLD_SECONDS, History, Record, key_of, note_of
from ._step_names import NAME_BYTES, derived_name
from ._step_order import Call, Order
from ._step_place import inside
from ._step_rules import Rules
from ._step_watch import watched
from ._text import encode, shorten
from ._values import to_result


@dataclass
class StepRun:
    history: History
    order: Order
    rules: Rules
    backoffs: Backoffs
    threads: set[int]  # that run the function of a step
    undoable_runs: dict[Future[None], str]  # each ends with the current try, and delays the undo of that step
    call: Call
    function: Callable[[], object]
    undo: object
    policy: Policy
    annotation: Any
    note: dict[str, Any]
    newest_defer: str  # it must not clean up while the function is still running
    seconds: float = 0  # that the last successful try took

    async def run(self) -> Exception | None:
        """Returns the error of the last try, or None if the step has a result."""
        history, name = self.history, self.call.name
        progress = note_of(history.records.get(("run", name)))
        tries, backoff = progress.get("tries", 0), progress.get("backoff")
        while True:
            if backoff:
                await self._sleep(backoff)
            tries += 1
            with self._undo_waits():
                if not (failure := await self._try()):
                    return None
                error, write = failure
                delay = None if history.stopping.is_set() else self.policy.delay(tries, error)
                backoff = None if delay is None else self._backoff(tries, delay)
                if delay is not None:
                    write["note"] |= {"tries": tries, "backoff": backoff}
                await self._store_failure(error, write)
            if delay is None:
                return error
            if not backoff:
                await self._pause(delay)

    def _backoff(self, tries: int, delay: float) -> Record | None:
        """Returns the sleep for a delay that is too long to hold a slot."""
        history = self.history
        if delay <= history.store.longest_pause:
            return None
        names = (derived_name(self.call.name, f" (retry {x})") for x in itertools.count(tries))
        return {"name": next(x for x in names if ("sleep", x) not in history.records), "duration": round(delay, 3)}

    async def _store_failure(self, error: Exception, write: Record) -> None:
        try:
            await self.history.write_alone(self.call.name, [write])
        except (OverwatchError, asyncio.CancelledError) as refusal:
            if self.history.stopping.is_set():
                raise error from None  # the step's own error matters more than a failure to store it
            if isinstance(refusal, OverwatchError):  # a replay would not see what the handler does about it
                raise self.order.diverge(error) from None
            raise

    async def _try(self) -> tuple[Exception, Record] | None:
        """Stores the result, or returns the error and the write for it."""
        history, name = self.history, self.call.name
        write: Record = {"kind": "run", "name": name}
        earlier = history.records.get(("run", name), {})
        if (scope := history.scope_of(name, bool(self.undo))) != history.scope:
            write["scope"] = scope
        if self.undo:
            label = getattr(self.undo, "__name__", "")
            write["undo"] = label[: NAME_BYTES // 4] if label.isidentifier() else "undo"
            await history.write(name, [{**write, "op": "begin", **({"note": self.note} if self.note else {})}])
            if history.records["run", name]["status"] == "completed":  # by an earlier attempt that ended late
                return None
        else:
            if claim := self.rules.claim(name, self.note):
                history.defer(claim)
            await history.flush()
        execution = Execution(history.stopping, self.threads)
        started_at = time.monotonic()
        try:
            history.raise_if_stopped()
            with inside(history, f"step {name!r}", f"{scope}:{name}"), watched(history, name):
                value = await execution.run(self.function, self.policy.timeout, name)
            result = self._encode(value)
        except Exception as error:
            failure = self._failure(write, error, execution, started_at)
            if "in_doubt" in failure and isinstance(error, Refused) and not earlier.get("in_doubt"):
                failure["in_doubt"] = False
            if isinstance(error, Refused) and not failure.get("in_doubt"):
                failure["refused"] = True
            return error, failure
        except BaseException as error:
            if self.undo or not history.stopping.is_set():
                history.post(self._failure(write, error, execution, started_at))
            raise
        self.seconds = time.monotonic() - started_at
        completion: Record = {**write, "execution_time": round(self.seconds, 6)}
        if self.note or self.call.contested or note_of(history.records.get(("run", name))):
            completion["note"] = {**self.note, **({"concurrent": True} if self.call.contested else {})}
        try:
            await history.write_alone(name, [b'%s,"result":%s}' % (encode(completion)[:-1], result)])
        except NonRetryableError as error:  # the task has no room for it
            return error, self._failure(write, error, execution, started_at)
        return None

    def _encode(self, value: object) -> bytes:
        what = f"the result of step {self.call.name!r}"
        try:
            return to_result(value, self.annotation, what, omits_unset=True)
        except (ConversionError, NonRetryableError) as error:
            raise self.order.diverge(ReplayError(str(error))) from None

    def _failure(self, write: Record, error: BaseException, execution: Execution, started_at: float) -> Record:
        history = self.history
        failure: Record = {
            "kind": "run",
            **{x: write[x] for x in ("name", "scope") if x in write},
            "error": shorten(step_error_text(error)),
            "execution_time": round(time.monotonic() - started_at, 6),
            "note": {**self.note, **self.rules.failure_note(error)},
        }
        if self.undo:
            failure |= {"undo": write["undo"], "in_doubt": True}
            if straggler := execution.straggler:
                failure["duration"] = HOLD_SECONDS
                history.hold(write["name"], straggler)
        if self.newest_defer and (straggler := execution.straggler):
            history.post({"kind": "run", "name": self.newest_defer, "op": "update", "duration": HOLD_SECONDS})
            history.hold(self.newest_defer, straggler)
        return failure

    def _undo_waits(self) -> contextlib.AbstractContextManager[object]:
        """Lets `Steps.on_stop` hold back the undo until the outcome of a try is stored."""
        stack = contextlib.ExitStack()
        if held := self.call.name if self.undo else self.newest_defer:
            self.undoable_runs[ended := new_future()] = held
            stack.callback(ended.set_result, None)
            stack.callback(self.undoable_runs.pop, ended)
        return stack

    async def _sleep(self, backoff: Record) -> None:
        call, keys = self.call, self.call.keys
        while write := self.backoffs.next_sleep(self.history.records["run", call.name], backoff):
            call.keys, call.awaited = [key_of(write)], {key_of(write): write}
            await self.history.write(call.name, [write])
            await self.order.wait_for_turn(call, at_once=True)
            self.order.resume(call)
        call.keys, call.awaited = keys, {}

    async def _pause(self, seconds: float) -> None:
        deadline = time.monotonic() + seconds
        while (remaining := deadline - time.monotonic()) > 0:
            self.order.raise_if_ended()
            await pause(min(remaining, 1))
        self.order.raise_if_ended()
