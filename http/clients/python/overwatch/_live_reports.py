"""Sends log lines and progress sooner than the next heartbeat would."""

from __future__ import annotations

import asyncio
import math
import time
from collections.abc import Awaitable, Callable, Mapping

from ._attempt import Attempt

_GATHER_SECONDS = 0.09  # an attempt that ends sooner takes them along with its outcome
_INTERVAL_SECONDS = 0.1


class LiveReports:
    """It has at most one request in flight, and begins none within the interval after another one or a heartbeat.

    `send` must reset `news_since` of the attempts whose news it has put into a request.
    """

    def __init__(self, attempts: Mapping[str, Attempt], send: Callable[[list[Attempt]], Awaitable[object]]) -> None:
        self._attempts = attempts
        self._send = send
        self._sent_at = -math.inf
        self._has_news = asyncio.Event()

    def note_news(self, attempt: Attempt) -> None:
        """The attempt has a new log line or new progress."""
        if attempt.news_since == math.inf:
            attempt.news_since = time.monotonic()
            self._has_news.set()

    def note_heartbeat(self) -> None:
        self._sent_at = time.monotonic()

    async def run(self) -> None:
        """Runs until it is cancelled."""
        while await self._has_news.wait():
            await asyncio.sleep(_GATHER_SECONDS)
            while waiting := [x for x in self._attempts.values() if x.news_since < math.inf and not x.outcome]:
                due = max(min(x.news_since for x in waiting) + _GATHER_SECONDS, self._sent_at + _INTERVAL_SECONDS)
                if (pause := due - time.monotonic()) > 0:
                    await asyncio.sleep(pause)
                else:
                    self.note_heartbeat()
                    await self._send(waiting)
            self._has_news.clear()
