"""What a handler knows about its attempt, and how it reports progress and log lines."""

from __future__ import annotations

import math
import threading
from collections.abc import Callable, Mapping
from contextvars import ContextVar
from typing import Any, get_args

from . import _text
from ._records import Level

current_context: ContextVar[Context | None] = ContextVar("overwatch_context", default=None)


class Context:
    """One attempt of a task. Workers create it; tests use `overwatch.testing.FakeContext`. Thread-safe."""

    def __init__(self, attempt: Mapping[str, Any], report: Callable[[str, dict[str, Any]], None]) -> None:
        self.id: str = attempt["id"]
        """The task's id. It is the same in every attempt, so it can serve as an idempotency key."""
        self.attempt: int = attempt["attempt"]
        """The number of this attempt, from 1."""
        self.token: str = attempt["token"]
        """The attempt's fencing token, an opaque string."""
        self.task_type: str = attempt["task_type"]
        self.name: str = attempt["name"]
        self.subsystem: str = attempt["subsystem"]
        self.priority: str = attempt["priority"]
        self.tags: list[str] = attempt["tags"]
        self.payload: dict[str, Any] = attempt["payload"]
        self.context: dict[str, str] = attempt["context"]
        """The task's `context` option: user ids, trace ids and the like."""
        self.parents: list[dict[str, Any]] = attempt["parents"]
        """`name`, `id`, `status` and `result` of each task that this one depends on."""
        self.timeout: float = attempt["limit"]
        """Seconds that this attempt may take, counted from its start."""
        self.stopping = threading.Event()
        """Set when the attempt must stop. A value that the handler returns after that is discarded."""
        self.stop_reason: str | None = None
        """`cancelled`, `timeout`, `deadline`, `shutdown`, or `stale` if the worker no longer holds the attempt."""
        self._report = report

    def progress(self, percent: float, message: str = "") -> None:
        """Reports progress, clamped to 0..100. The newest value is sent with the next heartbeat."""
        percent = 0 if math.isnan(percent) else min(max(float(percent), 0), 100)
        self._report("progress", {"progress": percent, "message": _text.shorten(str(message))})

    def log(self, message: object, *, level: Level = "info", data: object = None) -> None:
        """Appends to the task log. A message over 4096 bytes becomes several lines. `data` is any JSON value."""
        if level not in get_args(Level):
            raise ValueError(f"level must be one of {', '.join(get_args(Level))}, not {level!r}")
        extra = {} if data is None else {"data": _text.log_data(data)}
        for piece in _text.split(str(message)):
            self._report("log", {"level": level, "message": piece, **extra})
            extra = {}

    def _stop(self, reason: str) -> None:
        if self.stop_reason is None or reason == "stale":
            self.stop_reason = reason
        self.stopping.set()
