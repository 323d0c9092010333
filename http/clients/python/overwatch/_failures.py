"""How many attempts a task has left, and the one log record of each failed attempt."""

from __future__ import annotations

import logging
from collections.abc import Mapping
from contextlib import suppress
from typing import Any, NamedTuple

from ._tracebacks import details_of
from ._transport import Transport

EXCUSED_STOPS = ("cancelled", "shutdown", "stale")  # the task does not fail, however such an attempt ends

_logger = logging.getLogger("overwatch.worker")


class Counts(NamedTuple):
    failed_attempts: int
    max_attempts: int

    @property
    def is_last(self) -> bool:
        return self.failed_attempts + 1 >= self.max_attempts


def claimed_counts(attempt: Mapping[str, Any]) -> Counts:
    return Counts(attempt.get("failed_attempts", 0), attempt.get("max_attempts", 1))


async def read_task(transport: Transport, task_id: str) -> Any:
    return (await transport.request("GET", f"/tasks/{task_id}")).body


def is_last_attempt(task: Mapping[str, Any], attempt: int) -> bool:
    """Whether a retryable failure of the attempt fails or holds the task. The node may already know of the failure."""
    if task["attempt"] != attempt:
        return False
    if task["status"] != "running":
        return bool(task["status"] == "failed" or task.get("held"))
    return Counts(task["failed_attempts"], task["retry"]["max_attempts"]).is_last


def label_of(attempt: Mapping[str, Any]) -> str:
    return f"attempt {attempt['attempt']} of task {attempt['name']} ({attempt['id']})"


def log_loss(attempt: Mapping[str, Any], why: str) -> None:
    """The attempt ends through no fault of its handler."""
    with suppress(Exception):  # the application's filters and handlers of log records may run here
        _logger.warning("%s is lost: %s", label_of(attempt), why)


def log_failure(attempt: int, name: str, task_id: str, message: str, last_error: BaseException | None) -> None:
    """`last_error` is None unless the attempt was the last one. Error trackers report only a record that has it."""
    level = logging.WARNING if last_error is None else logging.ERROR
    with suppress(BaseException):  # the application's filters and handlers of log records run here
        details = None if last_error is None else details_of(last_error)
        _logger.log(level, "attempt %d of task %s (%s) failed: %s", attempt, name, task_id, message, exc_info=details)
