"""Reports the steps that take long, so that an operator can see where a task hangs. A quick step causes no request."""

from __future__ import annotations

import asyncio
import contextlib
import threading
import time
from collections.abc import Iterator

from ._bridge import io_loop
from ._step_history import History

_LONG_SECONDS = 2.0
_REPORT_SECONDS = 4.0  # the node shows a report for 15 s
_REPORTED_STEPS = 10  # of one task

_lock = threading.Lock()
_running: dict[object, tuple[History, str, float]] = {}  # by try, the oldest first
_timed_on: asyncio.AbstractEventLoop | None = None  # while one timer serves all steps of the process


@contextlib.contextmanager
def watched(history: History, name: str) -> Iterator[None]:
    """The block is one try of the step."""
    global _timed_on
    token = object()
    loop = io_loop()
    with _lock:
        _running[token] = history, name, time.monotonic()
        if _timed_on is not loop:
            _timed_on = loop
            loop.call_soon_threadsafe(loop.call_later, _REPORT_SECONDS, _report)
    try:
        yield
    finally:
        with _lock:
            _running.pop(token, None)


def _report() -> None:
    global _timed_on
    with _lock:
        running, now = list(_running.values()), time.monotonic()
        if running:
            asyncio.get_running_loop().call_later(_REPORT_SECONDS, _report)
        else:
            _timed_on = None
    reports: dict[History, dict[str, float]] = {}
    for history, name, started_at in running:
        if now - started_at >= _LONG_SECONDS and len(steps := reports.setdefault(history, {})) < _REPORTED_STEPS:
            steps[name] = round(now - started_at, 6)
    for history, steps in reports.items():
        history.report_running(steps)
