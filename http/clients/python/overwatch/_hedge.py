"""Repeats a request whose connection has gone silent."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable, Coroutine
from typing import Any, Generic, TypeVar

from ._http import Connection

T = TypeVar("T")

# The kernel's buffers and proxies hide the progress of an upload, so a request gets the time that a slow link needs.
_UPLOAD_BYTES_PER_SECOND = 10_000


class SupersededError(TimeoutError):
    """Ends a try whose repetition has ended. Only the repetition's result is of interest."""


class Hedge(Generic[T]):
    """Watches one try, and starts `repeat` once the try has made no progress for `silence` seconds.

    The response may begin later by `wait`, and by the time to upload `size` bytes. The try stays open until the
    repetition ends, because its node may only be slow. Whichever of them gets a response first therefore decides.
    """

    def __init__(
        self,
        connection: Connection,
        silence: float,
        wait: float,
        size: int,
        repeat: Callable[[], Coroutine[Any, Any, T]],
    ) -> None:
        self.repetition: asyncio.Task[T] | None = None
        self._connection = connection
        self._silence = silence
        self._wait = wait + size / _UPLOAD_BYTES_PER_SECOND
        self._repeat = repeat
        self._is_cancelled = False
        self._timer = asyncio.get_running_loop().call_later(silence, self._check)

    def cancel(self) -> None:
        self._is_cancelled = True
        self._timer.cancel()
        if self.repetition:
            self.repetition.cancel()

    def _check(self) -> None:
        connection = self._connection
        wait = self._wait if connection.is_open and connection.response_began is None else 0
        left = connection.progress_at + self._silence + wait - time.monotonic()
        if left > 0:
            self._timer = asyncio.get_running_loop().call_later(left, self._check)
            return
        self.repetition = asyncio.create_task(self._repeat())
        self.repetition.add_done_callback(self._end_try)

    def _end_try(self, repetition: asyncio.Task[T]) -> None:
        if not repetition.cancelled():
            repetition.exception()  # asyncio logs one that nobody has read
        if not self._is_cancelled:
            self._connection.abort(SupersededError())
