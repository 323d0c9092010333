"""Runs a worker inside a FastAPI or Starlette server. It imports neither of them."""

from __future__ import annotations

import asyncio
import logging
import time
from collections.abc import AsyncIterator, Callable
from contextlib import AbstractAsyncContextManager, asynccontextmanager, suppress
from typing import Any

from ._app import App, import_app
from ._worker import Worker

__all__ = ["lifespan"]

_START_SECONDS = 5.0
_POLL_SECONDS = 0.02
_RESTART_SECONDS = 5.0

_logger = logging.getLogger("overwatch.worker")


def lifespan(app: App | str, **options: Any) -> Callable[[object], AbstractAsyncContextManager[None]]:
    """Returns a value for `FastAPI(lifespan=...)` that runs a worker for as long as the server runs.

    The arguments are those of `Worker`. Async handlers run on the server's event loop, and shutdown drains the worker.
    Startup fails if the cluster refuses the worker. If the cluster is unreachable, the server starts after 5 s and the
    worker attaches later. A worker that fails afterwards is logged and replaced. An app that is eager or records
    its submits gets no worker.
    """
    if not isinstance(app, App | str):
        raise TypeError(f"expected an overwatch.App, not {app!r}; write FastAPI(lifespan=lifespan(app))")

    @asynccontextmanager
    async def run(_server: object) -> AsyncIterator[None]:
        instance = import_app(app) if isinstance(app, str) else app
        if instance._is_eager or instance._recorder.is_active:
            yield
            return
        worker = Worker(app, **options)
        stopping = asyncio.Event()
        started = False

        async def serve() -> None:
            nonlocal worker
            while not stopping.is_set():
                try:
                    return await worker.serve()
                except Exception as error:
                    if not started or stopping.is_set():
                        raise
                    _logger.error("the worker failed and restarts in %g s: %s", _RESTART_SECONDS, error)
                with suppress(asyncio.TimeoutError):
                    await asyncio.wait_for(stopping.wait(), _RESTART_SECONDS)
                worker = Worker(app, **options)

        serving = asyncio.create_task(serve())
        try:
            deadline = time.monotonic() + _START_SECONDS
            while worker.id is None and not serving.done() and time.monotonic() < deadline:
                await asyncio.sleep(_POLL_SECONDS)
            if serving.done():
                serving.result()
            started = True
            yield
        finally:
            stopping.set()
            worker.stop()
            await serving

    return run
