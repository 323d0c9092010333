"""Runs an app's hooks for the start and the stop of a process that runs handlers."""

from __future__ import annotations

import asyncio
import inspect
import logging
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import asynccontextmanager

from ._loggers import enable_loggers
from ._tracebacks import details_of

Hook = Callable[[], object]

_logger = logging.getLogger("overwatch.worker")


async def _call_in_thread(hook: Hook) -> None:
    """A `def` runs in a thread, because it may block, and Django allows no query on an event loop."""
    if inspect.isawaitable(value := await asyncio.to_thread(hook)):
        await value


@asynccontextmanager
async def process_hooks(
    on_start: Sequence[Hook], on_stop: Sequence[Hook], call: Callable[[Hook], Awaitable[None]] = _call_in_thread
) -> AsyncIterator[None]:
    """The error of a start hook is raised. That of a stop hook is logged, and the others still run."""
    for hook in on_start:
        await call(hook)
    enable_loggers()  # a hook may have configured logging
    try:
        yield
    finally:
        for hook in reversed(on_stop):
            try:
                await call(hook)
            except Exception as error:
                _logger.error("the stop hook %r failed", hook, exc_info=details_of(error))
