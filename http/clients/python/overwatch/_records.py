"""Types of the records that clients return. The dictionaries also carry every other field of the REST API."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Generic, Literal, TypedDict, TypeVar

H = TypeVar("H")

Status = Literal["pending", "queued", "running", "retrying", "completed", "failed", "cancelled"]
RollbackStatus = Literal["none", "running", "done", "failed"]
Level = Literal["debug", "info", "warning", "error"]


class _Progress(TypedDict):
    percent: float
    message: str


class _TaskError(TypedDict):
    kind: str
    message: str


class Unsettled(TypedDict):
    """Something that an ended task still owes. `count` is for signals, and `task` is the id of a child."""

    kind: Literal["undo", "defer", "hook", "child", "signal"]
    name: str
    count: int
    task: str | None


class _TaskBody(TypedDict, total=False):
    payload: dict[str, Any]
    result: Any
    attempts: list[dict[str, Any]]
    parent: str | None
    rollback_of: str | None
    retry_of: str | None
    retried_by: dict[str, str] | None
    generation: int
    held: bool
    on_exhausted: Literal["fail", "hold"]
    skipped_undos: list[str]
    unreached_steps: list[str]
    unsettled: list[Unsettled]
    settling: bool
    successor: str | None
    replaced_by: str | None
    running_steps: list[dict[str, str]]
    discards: dict[str, Any]
    waits_for_signals: list[str]
    pinned_version: str
    worker_name: str
    worker_host: str
    worker_version: str


class TaskInfo(_TaskBody):
    """A task's state. Times are RFC 3339 strings. Lists omit `payload`, `result` and `attempts`."""

    id: str
    name: str
    description: str
    task_type: str
    subsystem: str
    priority: str
    tags: list[str]
    context: dict[str, str]
    origin: dict[str, Any]
    status: Status
    attempt: int
    progress: _Progress
    error: _TaskError | None
    cancel_reason: str | None
    waits_for: str | None
    unique_key: str | None
    cached: bool
    rollback: RollbackStatus
    workflow: str | None
    node: str | None
    worker: str | None
    created_at: str
    scheduled_at: str | None
    deadline: str | None
    started_at: str | None
    finished_at: str | None
    execution_time: float | None


class _StepDetails(TypedDict, total=False):
    until: str
    signal: str
    child: str
    error: str
    undo: str
    undone_at: str
    note: Any
    final: bool
    in_doubt: bool
    position: int
    message_id: str
    undo_skipped: bool
    unreached: bool
    defer: bool


class Step(_StepDetails):
    """A durable step, or a signal that the task has received. `number` counts from 1."""

    number: int
    kind: Literal["run", "sleep", "wait", "child", "signal", "mark"]
    name: str
    status: Literal["started", "waiting", "completed", "failed", "timed_out", "cancelled"]
    attempt: int
    started_at: str
    finished_at: str | None
    result: Any


class SignalReceipt(TypedDict):
    """The response to a signal. `existing` means that the task had it already, so it was not stored again."""

    id: str
    name: str
    existing: bool
    status: Status


class LogEntry(TypedDict):
    """One line of a task log."""

    sequence: int
    time: str
    level: Level
    attempt: int
    message: str
    data: Any


class _TaskEvent(TypedDict, total=False):
    status: Status
    attempt: int
    progress: _Progress
    error: _TaskError | None
    level: Level
    execution_time: float | None


class Event(_TaskEvent):
    """Something that happened in the cluster. Pass `cursor` as `after` to continue with the next event."""

    cursor: str
    time: str
    kind: str
    task: dict[str, Any] | None
    message: str


@dataclass(frozen=True)
class KeyValue:
    """An entry of the key-value store. `version` increases with every change."""

    key: str
    value: bytes
    version: int


@dataclass(frozen=True)
class Workflow(Generic[H]):
    """A submitted workflow, with a handle for each task name."""

    id: str
    tasks: Mapping[str, H]
