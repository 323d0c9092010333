"""Lets one implementation serve both blocking and asyncio callers.

All client sockets live on one event loop in a background thread. Client logic is written as coroutines that await
nothing but a `Call` or a `Signal`. With the async kind of these, they are ordinary coroutines on the caller's loop.
With the blocking kind they never suspend, so `run_inline` completes them in the caller's thread.
"""

from __future__ import annotations

import asyncio
import inspect
import os
import selectors
import sys
import threading
import time
from collections.abc import Awaitable, Callable, Coroutine
from concurrent.futures import Future
from contextlib import AbstractContextManager, nullcontext, suppress
from contextvars import ContextVar
from types import ModuleType
from typing import Any, NamedTuple, Protocol, TypeVar, cast

T = TypeVar("T")

thread_scope: ContextVar[Callable[[], AbstractContextManager[object]]] = ContextVar("thread_scope", default=nullcontext)
"""Is entered around a step, an undo or a hook that runs in a thread of its own. Middleware may set it."""

_IO_THREAD = "overwatch-io"

_lock = threading.Lock()
_loop: asyncio.AbstractEventLoop | None = None


class IoLoopUse(NamedTuple):
    """What the I/O loop has in this process. A forked child leaves it alone, and starts its own."""

    thread: int | None = None  # the native id
    descriptors: frozenset[int] = frozenset()
    is_busy: bool = False


class Call(Protocol):
    async def __call__(self, coroutine: Coroutine[Any, Any, T]) -> T:
        """Runs the coroutine on the I/O loop."""


def io_loop() -> asyncio.AbstractEventLoop:
    """Returns this process's I/O loop, and starts it on first use."""
    global _loop
    with _lock:
        if _loop is None:
            # Unlike epoll, poll has no kernel state that a forked child would share with its parent.
            _loop = asyncio.SelectorEventLoop(getattr(selectors, "PollSelector", selectors.SelectSelector)())
            threading.Thread(target=_run_io_loop, args=(_loop,), name=_IO_THREAD, daemon=True).start()
        return _loop


def io_loop_use() -> IoLoopUse:
    loop: Any = _loop
    if loop is None:
        return IoLoopUse()
    thread = next((x.native_id for x in threading.enumerate() if x.name == _IO_THREAD), None)

    async def read() -> IoLoopUse:
        descriptors = frozenset([*loop._selector.get_map(), loop._csock.fileno()])
        return IoLoopUse(thread, descriptors, len(asyncio.all_tasks()) > 1)

    return run_inline(call_blocking(read()))


def _run_io_loop(loop: asyncio.AbstractEventLoop) -> None:
    if (monkey := sys.modules.get("gevent.monkey")) and monkey.is_module_patched("threading"):
        _confine_to_greenlet(sys.modules["greenlet"])
    loop.run_forever()


def _confine_to_greenlet(greenlet: ModuleType) -> None:
    """Hides the current greenlet's event loop from the others.

    Under gevent a thread is a greenlet, but asyncio keeps the running loop per operating system thread. Every request
    of the program would seem to run on the I/O loop, and Django, for one, refuses to query a database there.
    """
    own, previous = greenlet.getcurrent(), greenlet.gettrace()
    hidden: asyncio.AbstractEventLoop | None = None

    def on_switch(event: str, greenlets: tuple[object, object]) -> None:
        nonlocal hidden
        if own in greenlets:
            running = asyncio._get_running_loop()
            asyncio._set_running_loop(hidden)
            hidden = running
        if previous:
            previous(event, greenlets)

    hidden = asyncio._get_running_loop()
    asyncio._set_running_loop(None)
    greenlet.settrace(on_switch)


async def call_async(coroutine: Coroutine[Any, Any, T]) -> T:
    return await asyncio.wrap_future(asyncio.run_coroutine_threadsafe(coroutine, io_loop()))


async def call_blocking(coroutine: Coroutine[Any, Any, T]) -> T:
    future = asyncio.run_coroutine_threadsafe(coroutine, io_loop())
    try:
        return future.result()
    finally:
        future.cancel()  # after KeyboardInterrupt


class Signal(Protocol):
    """Wakes one caller once, at a fraction of the cost of a `Call`."""

    def set(self) -> None:
        """Thread-safe."""

    async def wait(self, seconds: float | None = None) -> None:
        """Returns when the signal is set, or after `seconds`."""


class AsyncSignal:
    def __init__(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._event = asyncio.Event()

    def set(self) -> None:
        if asyncio._get_running_loop() is self._loop:
            self._event.set()  # without the system call that wakes the loop
            return
        with suppress(RuntimeError):  # the caller's loop is closed
            self._loop.call_soon_threadsafe(self._event.set)

    async def wait(self, seconds: float | None = None) -> None:
        timer = None if seconds is None else self._loop.call_later(seconds, self._event.set)
        try:
            await self._event.wait()
        finally:
            if timer:
                timer.cancel()


class BlockingSignal:
    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._lock.acquire()

    def set(self) -> None:
        self._lock.release()

    async def wait(self, seconds: float | None = None) -> None:
        self._lock.acquire(timeout=-1 if seconds is None else max(seconds, 0))


def run_inline(coroutine: Coroutine[Any, Any, T]) -> T:
    """Runs a coroutine that never suspends."""
    try:
        coroutine.send(None)
    except StopIteration as end:
        return cast(T, end.value)
    coroutine.close()
    raise RuntimeError("a blocking call tried to suspend")


def on_event_loop() -> bool:
    """The coroutines below suspend if this is true. Otherwise they block, so `run_inline` can complete them."""
    return asyncio._get_running_loop() is not None


async def call_any(function: Callable[..., Any], *arguments: object) -> Any:
    """Calls a `def` or an `async def`. Outside an event loop, the latter gets one of its own."""

    async def resolve(awaitable: Awaitable[Any]) -> Any:
        return await awaitable

    value = function(*arguments)
    if not inspect.isawaitable(value):
        return value
    return await value if on_event_loop() else asyncio.run(resolve(value))


def new_signal() -> Signal:
    if on_event_loop():
        return AsyncSignal()
    return BlockingSignal()


def new_future() -> Future[Any]:
    """Returns a future that a cancelled waiter does not cancel."""
    future: Future[Any] = Future()
    future.set_running_or_notify_cancel()
    return future


async def wait_for(future: Future[T]) -> T:
    if on_event_loop():
        await wait_at_most(future, None)
    return future.result()


async def wait_at_most(future: Future[Any], seconds: float | None) -> bool:
    """Returns whether the future has ended, and never raises its exception."""
    if future.done():
        return True
    signal = new_signal()
    future.add_done_callback(lambda _: signal.set())
    await signal.wait(seconds)
    return future.done()


async def let_others_run(turns: int) -> None:
    """Returns after that many turns of the event loop, or as soon as the loop has nothing else to run."""
    ready = getattr(asyncio.get_running_loop(), "_ready", True)  # uvloop does not show its queue
    for _ in range(turns):
        if not ready:
            return
        await asyncio.sleep(0)


async def pause(seconds: float) -> None:
    if on_event_loop():
        await asyncio.sleep(seconds)
    else:
        time.sleep(seconds)


def _reset_after_fork() -> None:
    global _lock, _loop
    _lock, _loop = threading.Lock(), None


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_reset_after_fork)
