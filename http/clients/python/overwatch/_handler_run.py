"""Runs one attempt of a task: its middleware, its handler and, after a failure, its rollback hook."""

from __future__ import annotations

import asyncio
import functools
from collections.abc import Awaitable, Callable, Mapping
from typing import Any

from ._bridge import call_any, wait_at_most
from ._context import Context, current_context
from ._errors import ConversionError, NonRetryableError, TaskCancelledError, TaskFailedError, describe
from ._lenient.rules import LenientRules
from ._lenient.unset_nulls import read_entry
from ._middleware import run_wrapped
from ._outcomes import is_exhausted
from ._registry import FunctionHandler, Handler, Registry, Rollback
from ._step_errors import ReplayError, RetryOn, is_retryable
from ._step_mistakes import HOLD_ADVICE
from ._step_place import inside
from ._step_rollback import roll_back
from ._text import encode, shorten
from ._tracebacks import traceback_of
from ._values import to_result


async def execute(app: Registry, ctx: Context) -> bytes:
    """Runs the middleware, the handler and, after a failure, its rollback. Returns the result as JSON.

    Outside an event loop it never suspends: awaitables get an event loop of their own.
    """
    original_payload = await ctx._steps.load()
    if ctx.rolling_back:
        ctx.payload = original_payload
        return await with_handler(app, ctx, _undo_steps)
    retry_on = app._types[ctx.task_type].retry_on
    try:
        return await with_handler(app, ctx, functools.partial(_run_handler, retry_on))
    except Exception as error:  # middleware may have raised it, or have replaced that of the handler
        if ctx._steps.spares_undos(error) and (ctx._read_counts().is_last or not is_retryable(error, retry_on)):
            await ctx._steps.request_hold()
            ctx.log(HOLD_ADVICE, level="warning")
        raise


async def with_handler(app: Registry, ctx: Context, action: Callable[[Handler, Context], Awaitable[bytes]]) -> bytes:
    """Calls `action` with the task's handler, inside the middleware."""
    ctx._steps.choose_rules()
    ctx._unset = read_entry(ctx._unset_entry, ctx.task_type, ctx.payload)
    ctx._result = None  # the attempts of an eager task share one context
    registration = app._types[ctx.task_type]

    async def choose_and_act() -> bytes:
        for handler in registration.handlers:
            if isinstance(handler, FunctionHandler) or await call_any(handler.can_handle, ctx):
                if isinstance(ctx._steps.rules, LenientRules):
                    converted = handler.converted(ctx.payload) if isinstance(handler, FunctionHandler) else {}
                    await ctx._steps.choose_values(functools.partial(handler.execute, ctx), ctx.payload, converted)
                return await action(handler, ctx)
        raise LookupError(f"no handler of the task type {ctx.task_type!r} can handle this task")

    token = current_context.set(ctx)
    try:
        with inside(ctx._steps.history, "middleware, can_handle or a rollback hook"):
            return await run_wrapped(app._middleware, ctx, registration.on_loop, choose_and_act)
    finally:
        current_context.reset(token)


async def _undo_steps(handler: Handler, ctx: Context) -> bytes:
    if (owed := ctx._steps.history.hook) and owed["status"] == "started":
        await _call_owed_hook(_hook_of(handler), ctx, owed)
    return encode(await roll_back(ctx._steps, functools.partial(handler.execute, ctx)))


async def _call_owed_hook(hook: Rollback | None, ctx: Context, owed: Mapping[str, Any]) -> None:
    """For a task that has ended without an attempt, which would have called the hook."""
    label, reason = f"task {ctx.id}", f": {owed['error']}" if owed.get("error") else ""
    error = TaskFailedError(f"{label} failed{reason}", ctx.id)
    if owed["result"] == "cancelled":
        error = TaskCancelledError(f"{label} was cancelled{reason}", ctx.id, "cancelled")
    report = {"kind": "rollback", "name": "rollback"}
    try:
        if not hook:
            raise NonRetryableError("the handler no longer has a rollback hook")
        await ctx._steps.execution().run(functools.partial(hook, ctx, error))
    except Exception as cause:
        ctx._steps.history.raise_if_stopped()  # the next attempt repeats it
        ctx.log(traceback_of(cause), level="error")
        report["error"] = shorten(describe(cause))
    await ctx._steps.history.write("rollback", [report])


async def _run_handler(retry_on: RetryOn | None, handler: Handler, ctx: Context) -> bytes:
    ctx._steps.has_hook = _hook_of(handler) is not None
    try:
        result = await ctx._steps.run_handler(functools.partial(handler.execute, ctx), ctx.payload)
        if ctx._stopping.voids_result:
            raise asyncio.CancelledError
        try:
            encoded = to_result(result, handler._result_type, "the result")
        except (ConversionError, NonRetryableError) as error:
            raise ReplayError(str(error)) from None
        await ctx._steps.run_defers()
        ctx._has_result, ctx._result = True, result
        return encoded
    except BaseException as error:
        if await ctx._steps.hold_after(error, functools.partial(ctx.log, level="warning")):
            raise
        if ctx._steps.has_hook and ctx._steps.spares_undos(error):
            if not is_retryable(error, retry_on) or await is_exhausted(ctx):
                await ctx._steps.postpone_hook()
                raise
        if ctx.stop_reason != "stale" and not ctx._steps.suspended:  # if stale, the next attempt may already be running
            await _call_rollback_hook(handler, ctx, error)
        raise


def _hook_of(handler: Handler) -> Rollback | None:
    hook = handler._rollback if isinstance(handler, FunctionHandler) else handler.rollback
    return None if getattr(hook, "__func__", None) is Handler.rollback else hook


async def _call_rollback_hook(handler: Handler, ctx: Context, error: BaseException) -> None:
    if (hook := _hook_of(handler)) is None:
        return
    history, report = ctx._steps.history, {"kind": "rollback", "name": "rollback"}
    try:
        await ctx._steps.execution().run(functools.partial(hook, ctx, error))
    except Exception as cause:
        report["error"] = shorten(describe(cause))
        raise NonRetryableError(f"{describe(error)}; rollback failed: {describe(cause)}") from cause
    except BaseException as cause:
        report["error"] = f"it was interrupted by {type(cause).__name__}"
        raise
    finally:
        await wait_at_most(history.post(report), None)
