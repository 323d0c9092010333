"""Eager mode, for tests: a submit runs its task at once in the calling thread, and there is no cluster."""

from __future__ import annotations

import contextvars
import threading
from collections.abc import Mapping, Sequence
from datetime import datetime, timezone
from typing import Any, NamedTuple, cast
from urllib.parse import unquote

from ._async_client import AsyncClient
from ._context import current_context
from ._errors import ConflictError, InvalidRequestError, NotFoundError, OverwatchError, describe
from ._failures import log_failure
from ._memory_run import FakeContext, run_task
from ._records import TaskInfo
from ._registry import Registry
from ._spec import TaskSpec, check_signal
from ._step_errors import leaves
from ._tracebacks import traceback_of
from ._transport import Response

_KEPT_TASKS = 10_000
_FIELDS = ("name", "subsystem", "priority", "tags", "context", "on_exhausted", "retry")
_NULL_FIELDS = (
    *("cancel_reason", "deadline", "node", "parent", "replaced_by", "retried_by", "retry_of", "rollback_of"),
    *("scheduled_at", "successor", "unique_key", "waits_for", "workflow"),
)


class _EagerContext(FakeContext):
    def __init__(self, context: Mapping[str, str] | None = None) -> None:
        super().__init__(context=context)
        self.attempts: list[dict[str, Any]] = []
        self.last_progress = {"percent": 0.0, "message": ""}
        self._started_at = _now()

    def end_attempt(self, error: BaseException | None) -> None:
        reason = None
        if error is not None:
            self.log(traceback_of(error), level="error")
            reason = {"kind": "exception", "message": _message(error)}
        started_at, self._started_at = self._started_at, _now()
        seconds = (datetime.fromisoformat(self._started_at) - datetime.fromisoformat(started_at)).total_seconds()
        times = {"started_at": started_at, "finished_at": self._started_at, "execution_time": seconds}
        self.attempts.append({"attempt": self.attempt, "worker": "eager", "error": reason, **times})

    def _begins_next_attempt(self, error: BaseException, is_retryable: bool) -> bool:
        has_next = is_retryable and self.attempt < self._read_counts().max_attempts
        context = contextvars.copy_context()
        context.run(current_context.set, None)  # without a copy in the log of the task that has submitted this one
        context.run(log_failure, self.attempt, self.name, self.id, _message(error), None if has_next else error)
        if has_next:
            self.end_attempt(error)
            self.attempt += 1
            self.last_progress = {"percent": 0.0, "message": ""}
        return has_next

    def _child_context(self) -> FakeContext:
        return _EagerContext(self.context)

    def _record(self, kind: str, fields: dict[str, Any]) -> None:
        if kind == "log":
            line = {"sequence": len(self.logs) + 1, "time": _now(), "attempt": self.attempt, "data": None}
            self.logs.append({**line, **fields})
        else:
            self.last_progress = {"percent": float(fields["progress"]), "message": fields["message"]}


class _Ended(NamedTuple):
    info: TaskInfo
    logs: list[dict[str, Any]]
    values: dict[str, Any]


class EagerTasks:
    """Runs tasks, and keeps the newest with their logs. Thread-safe."""

    def __init__(self, app: Registry) -> None:
        self._app = app
        self._lock = threading.Lock()
        self._tasks: dict[str, _Ended] = {}

    def find(self, task_id: str) -> _Ended:
        if found := self._tasks.get(task_id):
            return found
        raise NotFoundError(f"none of the last {_KEPT_TASKS} eager tasks has the id {task_id!r}", "not_found")

    def run(self, fields: Mapping[str, Any]) -> str | OverwatchError:
        """`fields` are those of a submit, with an id."""
        self._app._import_modules()
        if (task_type := fields["task_type"]) not in self._app._types:
            problem = f"the eager app has no task type {task_type!r}; import the module that registers it"
            return InvalidRequestError(problem, "unknown_type")
        if (task_id := str(fields["id"])) in self._tasks:
            return task_id
        ctx, result = _EagerContext(), None
        ctx.id = task_id
        spec = TaskSpec(task_type, fields["payload"], **{x: fields[x] for x in _FIELDS if x in fields})
        if "signal" in fields:
            check_signal(fields)
            spec._signal, spec.options["unique_key"] = fields["signal"], fields["unique_key"]
        try:
            result = run_task(self._app, spec, ctx, allow_unsettled=True)
            ctx.last_progress["percent"] = 100.0
            ctx.end_attempt(None)
        except (Exception, SystemExit) as error:
            ctx.end_attempt(error)
        state = {
            **ctx.attempts[-1],
            "status": "failed" if ctx.attempts[-1]["error"] else "completed",
            "result": result,
            "progress": ctx.last_progress,
            "attempts": ctx.attempts,
            "failed_attempts": sum(bool(x["error"]) for x in ctx.attempts),
            "created_at": ctx.attempts[0]["started_at"],
            "rollback": "done" if ctx.attempts[-1]["error"] and any(x["kind"] == "undo" for x in ctx.steps) else "none",
            "unsettled": ctx.unsettled,
        }
        with self._lock:
            info = cast(TaskInfo, {**_default_fields(), **fields, **state})
            self._tasks[task_id] = _Ended(info, ctx.logs, ctx.published)
            if len(self._tasks) > _KEPT_TASKS:
                del self._tasks[next(iter(self._tasks))]
        return task_id


class EagerClient(AsyncClient):
    _is_eager = True

    def __init__(self, tasks: EagerTasks, plain: AsyncClient) -> None:
        vars(self).update(vars(plain))
        self._tasks = tasks

    async def declare_task_type(self, task_type: str) -> None:
        pass

    async def _submit(self, specs: Sequence[TaskSpec]) -> list[str | OverwatchError]:
        return [self._tasks.run({"id": self._io.submitter.new_id(), **await self._submit_fields(x)}) for x in specs]

    async def _wait(self, task_id: str, timeout: float | None) -> TaskInfo | None:
        return self._tasks.find(task_id)[0]

    async def _wait_for_all(self, task_ids: Sequence[str], timeout: float | None) -> list[TaskInfo | None]:
        return [await self._wait(x, timeout) for x in task_ids]

    async def _wait_for_value(self, path: str, after: int, seconds: float) -> dict[str, Any]:
        """The task has ended, so its values have one version."""
        page = await self._object("GET", path)
        return {**page, "values": [] if after else [{**x, "version": 1} for x in page["values"]]}

    async def _send(self, method: str, path: str, *_: Any, **__: Any) -> Response:
        match [method, *path.split("/")[1:]]:
            case ["GET", "tasks", task_id]:
                return Response(self._tasks.find(task_id)[0], {})
            case ["GET", "tasks", task_id, "logs"]:
                return Response({"entries": self._tasks.find(task_id)[1]}, {})
            case ["GET", "tasks", task_id, "values", *names]:
                task, _logs, values = self._tasks.find(task_id)
                entries = [{"name": x, "value": y} for x, y in values.items() if not names or x == unquote(names[0])]
                return Response({"id": task_id, "status": task["status"], "values": entries}, {})
            case ["POST", "tasks", task_id, "cancel"]:
                raise ConflictError(f"task {self._tasks.find(task_id)[0]['id']} has finished", "conflict")
        raise _needs_cluster(f"{method} {path}")

    async def _open_events(self, *_: Any) -> Any:
        raise _needs_cluster("an event stream")


def _default_fields() -> dict[str, Any]:
    """Returns what a node reports for the fields that neither the submit nor the run has set."""
    return {
        **dict.fromkeys(_NULL_FIELDS),
        **dict.fromkeys(("cached", "held", "settling"), False),
        "description": "",
        "subsystem": "core",
        "priority": "normal",
        "tags": [],
        "context": {},
        "origin": {"kind": "api", "id": None},
        "on_exhausted": "fail",
        "skipped_undos": [],
        "unreached_steps": [],
    }


def _message(error: BaseException) -> str:
    return "; ".join(map(describe, leaves(error)))


def _needs_cluster(what: str) -> OverwatchError:
    return OverwatchError(f"{what} needs a cluster, and the app is eager; test it with overwatch.testing.LocalNode")


def _now() -> str:
    return datetime.now(timezone.utc).isoformat()
