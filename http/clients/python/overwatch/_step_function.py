"""Calls the functions of steps and undos: off the event loop if they block, within a timeout, and with retries."""

from __future__ import annotations

import asyncio
import contextvars
import inspect
import random
import threading
import time
from collections.abc import Awaitable, Callable, Mapping
from concurrent.futures import Future
from dataclasses import dataclass
from datetime import timedelta
from typing import Any

from ._bridge import call_any, new_future, on_event_loop, thread_scope, wait_at_most
from ._duration import parse_duration
from ._errors import NonRetryableError, RetryAfterError
from ._spec import Duration
from ._step_errors import StepTimeoutError, leaves

_LONGEST_SECONDS = 3650 * 86400
_MOST_TRIES = 10_000


@dataclass(frozen=True)
class Policy:
    """How often and how long a step is tried. Times are seconds."""

    max_attempts: int = 1
    backoff: str = "fixed"
    base: float = 1
    max: float = 600
    jitter: float = 0.2
    timeout: float | None = None

    def delay(self, tries: int, error: BaseException) -> float | None:
        """Returns the time until the next try, or None if there is none."""
        if tries >= self.max_attempts or any(isinstance(x, NonRetryableError) for x in leaves(error)):
            return None
        if isinstance(error, RetryAfterError):
            return error.delay
        factor = 2.0 ** min(tries - 1, 64) if self.backoff == "exponential" else 1
        return min(self.base * factor * (1 + self.jitter * random.uniform(-1, 1)), self.max)


_ONE_TRY = Policy()


def policy_of(step: str, max_attempts: int | None, retry: Mapping[str, Any] | None, timeout: Duration | None) -> Policy:
    """Raises `ValueError` for an invalid option."""
    if max_attempts is None and retry is None and timeout is None:
        return _ONE_TRY

    def require(valid: bool, field: str, expected: str) -> None:
        if not valid:
            raise ValueError(f"{field} of step {step!r} is {fields[field]!r}; give {expected}")

    fields: dict[str, Any] = {**vars(_ONE_TRY), **(retry or {}), "timeout": timeout}
    if max_attempts is not None:
        fields["max_attempts"] = max_attempts
    for field in retry or ():
        if field == "timeout" or field not in vars(_ONE_TRY):
            raise ValueError(f"retry of step {step!r} has {field!r}; use max_attempts, backoff, base, max or jitter")
    tries, jitter = fields["max_attempts"], fields["jitter"]
    require(isinstance(tries, int) and 1 <= tries <= _MOST_TRIES, "max_attempts", f"an integer from 1 to {_MOST_TRIES}")
    require(fields["backoff"] in ("fixed", "exponential"), "backoff", "'fixed' or 'exponential'")
    require(isinstance(jitter, int | float) and 0 <= jitter <= 1, "jitter", "a number from 0 to 1")
    for field in ("base", "max") if timeout is None else ("base", "max", "timeout"):
        seconds = _seconds(fields[field])
        require(0 <= seconds <= _LONGEST_SECONDS, field, "seconds, a timedelta or a string like '5m', up to 10 years")
        require(seconds > 0 or field != "timeout", field, "a positive duration, or None")
        fields[field] = seconds
    if "max" not in (retry or ()):
        fields["max"] = max(fields["max"], fields["base"])
    return Policy(**fields)


def _seconds(duration: object) -> float:
    """Returns -1 for anything that is not a duration."""
    if isinstance(duration, timedelta):
        return duration.total_seconds()
    if isinstance(duration, str) and (seconds := parse_duration(duration)) is not None:
        return seconds
    return duration if isinstance(duration, int | float) else -1


class Execution:
    """One call of a function. `threads` has the id of its thread while it runs in one."""

    def __init__(self, stopping: threading.Event, threads: set[int]) -> None:
        self._stopping = stopping
        self._threads = threads
        self._in_thread: Future[Any] | None = None

    @property
    def straggler(self) -> Future[Any] | None:
        """The function's outcome, if `run` has ended without it. A thread cannot be cancelled."""
        return self._in_thread if self._in_thread and not self._in_thread.done() else None

    async def run(self, function: Callable[[], object], timeout: float | None = None, step: str = "") -> Any:
        def too_slow() -> StepTimeoutError:
            return StepTimeoutError(f"step {step!r} did not finish within its timeout of {timeout:g} s")

        started_at = time.monotonic()
        if inspect.iscoroutinefunction(function) if on_event_loop() else timeout is None:
            value = function()
        else:
            outcome = self._in_thread = self._start_thread(function)
            try:
                if not await self._wait_for_thread(outcome, timeout):
                    raise too_slow()
            except BaseException:
                outcome.add_done_callback(_discard)
                raise
            value = outcome.result()
        if not inspect.isawaitable(value):
            return value
        if timeout is None:
            return await call_any(lambda: value)
        return await call_any(_within, value, started_at + timeout - time.monotonic(), too_slow)

    async def _wait_for_thread(self, outcome: Future[Any], timeout: float | None) -> bool:
        try:
            return await wait_at_most(outcome, timeout)
        except asyncio.CancelledError:
            if not (self._stopping.is_set() and on_event_loop() and await wait_at_most(outcome, timeout)):
                raise
            if not outcome.exception() and inspect.isawaitable(outcome.result()):
                raise
            return True  # a stopped attempt still stores the result, as it does in a plain handler

    def _start_thread(self, function: Callable[[], object]) -> Future[Any]:
        outcome = new_future()

        def call() -> None:
            try:
                try:
                    self._threads.add(threading.get_ident())
                    with thread_scope.get()():
                        value = function()
                finally:
                    self._threads.discard(threading.get_ident())
            except BaseException as error:
                outcome.set_exception(error)
            else:
                outcome.set_result(value)

        context = contextvars.copy_context()
        threading.Thread(target=context.run, args=(call,), name="overwatch-step", daemon=True).start()
        return outcome


def _discard(outcome: Future[Any]) -> None:
    if not outcome.exception() and inspect.iscoroutine(coroutine := outcome.result()):
        coroutine.close()


async def _within(awaitable: Awaitable[Any], seconds: float, too_slow: Callable[[], Exception]) -> Any:
    """Unlike `asyncio.wait_for`, it does not take the function's own `TimeoutError` for the step's."""
    task = asyncio.ensure_future(awaitable)
    try:
        await asyncio.wait([task], timeout=seconds)
    finally:
        if expired := task.cancel():
            await asyncio.wait([task])
    if expired and task.cancelled():
        raise too_slow()
    return task.result()
