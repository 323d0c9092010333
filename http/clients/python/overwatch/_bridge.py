"""Lets one implementation serve both blocking and asyncio callers.

All client sockets live on one event loop in a background thread. Client logic is written as coroutines that await
nothing but a `Call` or a `Signal`. With the async kind of these, they are ordinary coroutines on the caller's loop.
With the blocking kind they never suspend, so `run_inline` completes them in the caller's thread.
"""

from __future__ import annotations

import asyncio
import os
import selectors
import threading
from collections.abc import Coroutine
from contextlib import suppress
from typing import Any, Protocol, TypeVar, cast

T = TypeVar("T")

_lock = threading.Lock()
_loop: asyncio.AbstractEventLoop | None = None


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
            threading.Thread(target=_loop.run_forever, name="overwatch-io", daemon=True).start()
        return _loop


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

    async def wait(self) -> None: ...


class AsyncSignal:
    def __init__(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._event = asyncio.Event()

    def set(self) -> None:
        with suppress(RuntimeError):  # the caller's loop is closed
            self._loop.call_soon_threadsafe(self._event.set)

    async def wait(self) -> None:
        await self._event.wait()


class BlockingSignal:
    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._lock.acquire()

    def set(self) -> None:
        self._lock.release()

    async def wait(self) -> None:
        self._lock.acquire()


def run_inline(coroutine: Coroutine[Any, Any, T]) -> T:
    """Runs a coroutine that never suspends."""
    try:
        coroutine.send(None)
    except StopIteration as end:
        return cast(T, end.value)
    coroutine.close()
    raise RuntimeError("a blocking call tried to suspend")


def _reset_after_fork() -> None:
    global _lock, _loop
    _lock, _loop = threading.Lock(), None


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_reset_after_fork)
