"""Turns the end of a handler into the outcome of its attempt, as JSON members."""

from __future__ import annotations

import asyncio
import logging
from contextlib import suppress
from typing import cast

from ._attempt import SUSPENDED, failure, members
from ._bridge import wait_at_most
from ._context import Context
from ._errors import RetryAfterError, describe
from ._failures import EXCUSED_STOPS, is_last_attempt, log_failure
from ._step_errors import RetryOn, is_retryable, leaves
from ._text import shorten
from ._tracebacks import traceback_of

_logger = logging.getLogger("overwatch.worker")


def suspension(seconds: float) -> bytes:
    return b'%s,"execution_time":%.6f' % (SUSPENDED, seconds)


async def outcome_of(ctx: Context, end: bytes | BaseException, seconds: float, retry_on: RetryOn | None) -> bytes:
    """`end` is the handler's result or its exception. It never raises, whatever the exception's own code does."""
    if ctx._steps.suspended:  # even if middleware has caught it
        return b'"status":"released","execution_time":%.6f' % seconds if ctx._steps.has_left else suspension(seconds)
    if type(end) is bytes:  # `isinstance` would read an attribute of the exception
        return b'"result":%s,"execution_time":%.6f' % (end, seconds)
    return await _failure(ctx, cast(BaseException, end), round(seconds, 6), retry_on)


async def _failure(ctx: Context, end: BaseException, execution_time: float, retry_on: RetryOn | None) -> bytes:
    errors, reason = list(leaves(end)), ctx.stop_reason
    message = shorten("; ".join(map(describe, errors)))
    # Without a hold on its limit, a released task would start again at once.
    if ctx._has_held_limit and not reason and all(issubclass(type(x), RetryAfterError) for x in errors):
        return members({"status": "released", "message": message, "execution_time": execution_time})
    retryable = is_retryable(end, None if reason else retry_on)
    if was_stopped := bool(reason) and issubclass(type(end), asyncio.CancelledError):
        message = f"stopped: {reason}"
    with suppress(BaseException):  # the application's filters and handlers of log records run here
        if not was_stopped:
            ctx.log(traceback_of(end), level="error")
        elif reason in EXCUSED_STOPS:
            _logger.info("attempt %d of task %s (%s) was %s", ctx.attempt, ctx.name, ctx.id, message)
    if not (ctx._is_failure_logged or (was_stopped and reason in EXCUSED_STOPS)):
        is_last = reason not in EXCUSED_STOPS and (not retryable or reason == "deadline" or await is_exhausted(ctx))
        log_failure(ctx.attempt, ctx.name, ctx.id, message, end if is_last else None)
    with suppress(BaseException):  # a subclass may have no valid delay
        if delays := [x.delay for x in errors if isinstance(x, RetryAfterError)]:
            return failure(message, retryable=retryable, execution_time=execution_time, retry_after=max(delays))
    return failure(message, retryable=retryable, execution_time=execution_time)


async def is_exhausted(ctx: Context) -> bool:
    counts = ctx._read_counts()
    may_count_anew = counts.failed_attempts and ctx._steps.took_signal  # an entity does, with each message
    if not (counts.is_last and may_count_anew and ctx._reader):
        return counts.is_last
    try:
        task = ctx._reader(ctx._claimed_id)
        while not task.done():
            with suppress(asyncio.CancelledError):  # a stop that comes now is too late for the handler
                await wait_at_most(task, None)
        return is_last_attempt(task.result(), ctx.attempt)
    except Exception:  # one error too many is better than a failed task without one
        return True
