"""Turns the end of a handler into the outcome of its attempt, as JSON members."""

from __future__ import annotations

import asyncio
import logging
from contextlib import suppress
from typing import cast

from ._attempt import failure, members
from ._context import Context
from ._errors import RetryAfterError, describe, traceback_of
from ._step_errors import RetryOn, is_retryable, leaves
from ._text import shorten

_logger = logging.getLogger("overwatch.worker")


def suspension(seconds: float) -> bytes:
    return b'"status":"suspended","execution_time":%.6f' % seconds


def outcome_of(ctx: Context, end: bytes | BaseException, seconds: float, retry_on: RetryOn | None) -> bytes:
    """`end` is the handler's result or its exception. It never raises, whatever the exception's own code does."""
    if ctx._steps.suspended:  # even if middleware has caught it
        return suspension(seconds)
    if type(end) is bytes:  # `isinstance` would read an attribute of the exception
        return b'"result":%s,"execution_time":%.6f' % (end, seconds)
    return _failure(ctx, cast(BaseException, end), round(seconds, 6), retry_on)


def _failure(ctx: Context, end: BaseException, execution_time: float, retry_on: RetryOn | None) -> bytes:
    errors = list(leaves(end))
    message = shorten("; ".join(map(describe, errors)))
    # Without a hold on its limit, a released task would start again at once.
    if ctx._has_held_limit and not ctx.stop_reason and all(issubclass(type(x), RetryAfterError) for x in errors):
        return members({"status": "released", "message": message, "execution_time": execution_time})
    with suppress(BaseException):  # the application's filters and handlers of log records run here
        if ctx.stop_reason and isinstance(end, asyncio.CancelledError):
            message = f"stopped: {ctx.stop_reason}"
            _logger.info("attempt %d of task %s (%s) was %s", ctx.attempt, ctx.name, ctx.id, message)
        else:
            ctx.log(traceback_of(end), level="error")
            _logger.warning("attempt %d of task %s (%s) failed: %s", ctx.attempt, ctx.name, ctx.id, message)
    retryable = is_retryable(end, None if ctx.stop_reason else retry_on)
    with suppress(BaseException):  # a subclass may have no valid delay
        if delays := [x.delay for x in errors if isinstance(x, RetryAfterError)]:
            return failure(message, retryable=retryable, execution_time=execution_time, retry_after=max(delays))
    return failure(message, retryable=retryable, execution_time=execution_time)
