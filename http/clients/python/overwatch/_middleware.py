"""Runs an attempt inside the app's middleware, of which each may be a generator or an asynchronous one."""

from __future__ import annotations

import asyncio
import contextvars
import functools
import inspect
import threading
from collections.abc import Callable, Coroutine, Sequence
from concurrent.futures import FIRST_COMPLETED, Future, wait
from contextlib import (
    AbstractAsyncContextManager,
    AbstractContextManager,
    asynccontextmanager,
    contextmanager,
    suppress,
)
from typing import Any

from ._bridge import call_any, new_future, run_inline, wait_for
from ._context import Context

Wrapper = Callable[[Context], AbstractContextManager[None] | AbstractAsyncContextManager[None]]
_Action = Callable[[], Coroutine[Any, Any, bytes]]

_POLL_SECONDS = 0.1  # a thread that waits for a lock gets no `CancelledError`
_SUPPRESSED = b"null"  # the result if a middleware has caught the exception


def wrapper_of(function: Callable[[Context], Any]) -> Wrapper:
    if inspect.isasyncgenfunction(function):
        return asynccontextmanager(function)
    if inspect.isgeneratorfunction(function):
        return contextmanager(function)
    raise TypeError(f"the middleware {function!r} must be a `def` or an `async def` with one `yield`")


async def run_wrapped(wrappers: Sequence[Wrapper], ctx: Context, is_async: bool, action: _Action) -> bytes:
    """The first wrapper is the outermost. `is_async` is whether the handler is an `async def`."""
    if not wrappers:
        return await action()
    manager = wrappers[0](ctx)
    inner = functools.partial(run_wrapped, wrappers[1:], ctx, is_async, action)
    if isinstance(manager, AbstractContextManager):
        with manager:
            return await inner()
        return _SUPPRESSED
    if is_async:
        result: bytes = await call_any(_enter, manager, inner)
        return result
    return _around_blocking(manager, inner, ctx._loop)


async def _enter(manager: AbstractAsyncContextManager[None], action: _Action) -> bytes:
    async with manager:
        return await action()
    return _SUPPRESSED


def _around_blocking(
    manager: AbstractAsyncContextManager[None], action: _Action, loop: asyncio.AbstractEventLoop | None
) -> bytes:
    """The middleware runs on the worker's loop, where its connection pools are, and the action in this thread."""
    holder: Future[asyncio.Task[Any] | None] = new_future()
    entered: Future[contextvars.Context] = new_future()
    acted: Future[bytes] = new_future()
    exited: Future[bytes] = new_future()

    async def await_action() -> bytes:
        entered.set_result(contextvars.copy_context())
        return await wait_for(acted)

    async def hold() -> None:
        holder.set_result(asyncio.current_task())
        try:
            exited.set_result(await _enter(manager, await_action))
        except BaseException as error:  # `SystemExit` would end the loop
            exited.set_exception(error)

    if loop:
        asyncio.run_coroutine_threadsafe(hold(), loop)
    else:
        threading.Thread(target=contextvars.copy_context().run, args=(asyncio.run, hold()), daemon=True).start()
    try:
        _wait_for_any(entered, exited)
        if not exited.done():
            try:
                acted.set_result(entered.result().run(lambda: run_inline(action())))
            except BaseException as error:
                acted.set_exception(error)
        _wait_for_any(exited)
    except BaseException as error:  # the attempt was interrupted while the middleware awaited something else
        if not acted.done():
            acted.set_exception(error)
        if task := holder.result():
            with suppress(RuntimeError):  # the loop is closed
                task.get_loop().call_soon_threadsafe(task.cancel)
    return exited.result()


def _wait_for_any(*futures: Future[Any]) -> None:
    while not wait(futures, _POLL_SECONDS, FIRST_COMPLETED).done:
        pass
