# mypy: disable-error-code="import", allow-subclassing-any
"""A backend for `django.tasks` of Django 6: `TASKS = {"default": {"BACKEND": "overwatch.django.backend.Backend"}}`.

Each task function is a task type of the project's app, so `overwatch_worker` runs it and `enqueue` uses the outbox.
"""

from __future__ import annotations

import asyncio
import dataclasses
import functools
import json
import sys
import threading
from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any

from django.apps import apps
from django.core.exceptions import ImproperlyConfigured
from django.tasks import DEFAULT_TASK_QUEUE_NAME, Task, TaskContext, TaskResult, TaskResultStatus, task_backends
from django.tasks.backends.base import BaseTaskBackend
from django.tasks.base import TaskError
from django.tasks.exceptions import TaskResultDoesNotExist
from django.tasks.signals import task_enqueued, task_finished, task_started
from django.utils import timezone
from django.utils.json import normalize_json
from django.utils.module_loading import import_string

from .._client import TaskHandle
from .._context import Context
from .._errors import NotFoundError
from .._registry import Handler
from .._spec import TaskSpec, check_options, merged_options
from .._tracebacks import traceback_of
from . import _outbox
from ._app import app
from ._task_paths import report_unserved, task_type_of

__all__ = ["Backend"]

_STATUSES = {
    "running": TaskResultStatus.RUNNING,
    "completed": TaskResultStatus.SUCCESSFUL,
    "failed": TaskResultStatus.FAILED,
    "cancelled": TaskResultStatus.FAILED,
}
_PRIORITIES = ((50, "critical"), (1, "high"), (0, "normal"), (-49, "low"), (-100, "background"))  # from each number on
_OWN_OPTIONS = ("id", "name", "priority", "scheduled_at")
_CLASS_PATH = "exception_class_path"

_lock = threading.Lock()
_handlers: dict[str, _TaskHandler] = {}  # by task type

app._background.append(functools.partial(report_unserved, app))


class Backend(BaseTaskBackend):
    """`OPTIONS` are the task options of every `enqueue`, such as `max_attempts` and `timeout`."""

    supports_defer = supports_async_task = supports_get_result = supports_priority = True

    def __init__(self, alias: str, params: Mapping[str, Any]) -> None:
        super().__init__(alias, params)
        try:
            check_options(self.options)
        except TypeError as error:
            raise ImproperlyConfigured(f"TASKS[{alias!r}]['OPTIONS']: {error}") from None
        for name in (x for x in _OWN_OPTIONS if x in self.options):
            raise ImproperlyConfigured(f"TASKS[{alias!r}]['OPTIONS'] has {name!r}, which each task sets; remove it")

    def validate_task(self, task: Task) -> None:
        """Django calls this whenever it creates a task, so importing a module registers its functions."""
        super().validate_task(task)
        _register(task)

    def enqueue(self, task: Task, args: Sequence[Any], kwargs: Mapping[str, Any]) -> TaskResult:
        self.validate_task(task)
        payload = {
            "args": normalize_json(args),
            "kwargs": normalize_json(kwargs),
            "backend": self.alias,
            "priority": task.priority,
            "queue_name": task.queue_name,
            "run_after": task.run_after and task.run_after.isoformat(),
        }
        options: Any = {**merged_options(app._defaults, self.options), "name": task.module_path}
        options["priority"] = next(name for lowest, name in _PRIORITIES if task.priority >= lowest)
        if task.run_after:
            is_aware = timezone.is_aware(task.run_after)
            options["scheduled_at"] = task.run_after if is_aware else timezone.make_aware(task.run_after)
        if task.queue_name != DEFAULT_TASK_QUEUE_NAME:
            options["subsystem"] = task.queue_name
        spec = TaskSpec(task_type_of(task.module_path), payload, **options)
        spec._declares_type = True
        spec._stamps = {"enqueued_at": datetime.now().astimezone().isoformat()}
        result = _result(task, app.client._submit_one(spec).id, {**payload, **spec._stamps})
        task_enqueued.send(type(self), task_result=result)
        return result

    def get_result(self, result_id: str) -> TaskResult:
        # The outbox comes first, because a row is deleted only after the cluster has its task.
        for alias in app._check_installed():
            if row := _outbox.find(alias, result_id):
                fields = json.loads(row.task)
                return _result(_task_of(result_id, fields), result_id, fields["payload"], enqueued_at=row.created_at)
        try:
            info: Any = (handle := app.client.handle(result_id)).info()
        except (NotFoundError, ValueError):
            raise TaskResultDoesNotExist(result_id) from None
        starts = [x["started_at"] for x in info["attempts"]]
        workers = [x["worker"] or "" for x in info["attempts"]]
        if info["status"] == "running" and len(workers) < info["attempt"]:
            starts, workers = [*starts, info["started_at"]], [*workers, info["worker"] or ""]
        result = _result(
            _task_of(result_id, info),
            result_id,
            info["payload"],
            status=_STATUSES.get(info["status"], TaskResultStatus.READY),
            enqueued_at=_time(info["created_at"]),
            started_at=_time(next(iter(starts), None)),
            last_attempted_at=_time(next(reversed(starts), None)),
            finished_at=_time(info["finished_at"]) if info["status"] in _STATUSES else None,
            errors=_errors(handle, info),
            worker_ids=workers,
        )
        return _with_value(result, info.get("result"))


def register_discovered_tasks() -> None:
    """Lets workers also run the tasks of other backends, which `task.using(backend=...)` may send here."""
    for module in [*(f"{x.name}.tasks" for x in apps.get_app_configs()), *app._imports]:
        for value in list(getattr(sys.modules.get(module), "__dict__", {}).values()):
            if issubclass(type(value), Task):
                _register(value)


def _register(task: Task) -> None:
    with _lock:
        if (task_type := task_type_of(task.module_path)) not in _handlers:
            app.add_handler(task_type, handler := _TaskHandler(task))
            _handlers[task_type] = handler
        elif _handlers[task_type].task.func is not task.func:  # its module was reloaded
            _handlers[task_type].task = task


class _TaskHandler(Handler):
    def __init__(self, task: Task) -> None:
        self.task = task

    def execute(self, ctx: Context) -> Any:
        task, now = _as_enqueued(self.task, ctx.payload), timezone.now()
        sender = type(task.get_backend())
        times = {"started_at": now, "last_attempted_at": now}
        result = _result(task, ctx.id, ctx.payload, TaskResultStatus.RUNNING, worker_ids=[""] * ctx.attempt, **times)
        task_started.send(sender, task_result=result)
        context = [TaskContext(task_result=result)] if task.takes_context else []
        try:
            value = normalize_json(task.call(*context, *result.args, **result.kwargs))
        except BaseException as error:  # like Django's own backends, which include SystemExit
            if ctx.stopping.is_set() and isinstance(error, asyncio.CancelledError):
                raise
            path = f"{type(error).__module__}.{type(error).__qualname__}"
            errors = [TaskError(exception_class_path=path, traceback=traceback_of(error) + "\n")]
            task_finished.send_robust(sender, task_result=_finished(result, TaskResultStatus.FAILED, errors=errors))
            ctx.log(f"the task raised {path}", level="error", data={_CLASS_PATH: path})  # the traceback follows
            raise
        result = _with_value(_finished(result, TaskResultStatus.SUCCESSFUL), value)
        task_finished.send_robust(sender, task_result=result)  # a receiver's error must not repeat the task
        return value


def _task_of(result_id: str, fields: Mapping[str, Any]) -> Task:
    """A process that has not imported the function yet finds it by the task's name."""
    if fields["task_type"] not in _handlers and "queue_name" in fields["payload"]:
        try:
            if isinstance(task := import_string(fields["name"]), Task):
                _register(task)
        except ImportError:
            pass
    if fields["task_type"] not in _handlers:
        raise TaskResultDoesNotExist(f"{result_id} has the type {fields['task_type']!r}, which is no Django task here")
    return _as_enqueued(_handlers[fields["task_type"]].task, fields["payload"])


def _as_enqueued(task: Task, payload: Mapping[str, Any]) -> Task:
    """A task from a schedule or the REST API has only the defaults of its function."""
    if payload.get("backend") not in task_backends.settings:
        return task
    run_after = payload["run_after"] and datetime.fromisoformat(payload["run_after"])
    queues = task_backends[payload["backend"]].queues
    queue_name = payload["queue_name"] if not queues or payload["queue_name"] in queues else None  # it was removed
    changes = {"backend": payload["backend"], "priority": payload["priority"], "run_after": run_after}
    return task.using(queue_name=queue_name, **changes)


def _result(
    task: Task, task_id: str, payload: Mapping[str, Any], status: Any = TaskResultStatus.READY, **state: Any
) -> TaskResult:
    times = dict.fromkeys(("enqueued_at", "started_at", "last_attempted_at", "finished_at"))
    arguments = {"args": payload.get("args", []), "kwargs": payload.get("kwargs", {})}
    fields: dict[str, Any] = {**times, "errors": [], "worker_ids": [], **arguments, **state}
    fields["enqueued_at"] = _time(payload.get("enqueued_at")) or fields["enqueued_at"]
    return TaskResult(task=task, id=task_id, status=status, backend=task.backend, **fields)


def _finished(result: TaskResult, status: Any, **state: Any) -> TaskResult:
    return dataclasses.replace(result, status=status, finished_at=timezone.now(), **state)


def _with_value(result: TaskResult, value: object) -> TaskResult:
    object.__setattr__(result, "_return_value", value)  # as Django's own backends do
    return result


def _errors(handle: TaskHandle[Any], info: Mapping[str, Any]) -> list[TaskError]:
    """Returns the exceptions in the task log, and the reason if the task has ended without one."""
    paths: dict[int, str] = {}
    tracebacks: dict[int, str] = {}
    for line in handle.logs() if any(x["error"] for x in info["attempts"]) else ():
        if isinstance(line["data"], dict) and _CLASS_PATH in line["data"]:
            paths[line["attempt"]], tracebacks[line["attempt"]] = line["data"][_CLASS_PATH], ""
        elif line["attempt"] in paths and line["level"] == "error" and line["data"] is None:
            tracebacks[line["attempt"]] += line["message"]
    errors = [TaskError(exception_class_path=paths[x], traceback=tracebacks[x] + "\n") for x in paths if tracebacks[x]]
    if info["status"] == "cancelled":
        reason = info["cancel_reason"] or "the task was cancelled"
        errors.append(TaskError(exception_class_path="overwatch.TaskCancelledError", traceback=reason))
    elif info["status"] == "failed" and not tracebacks.get(info["attempt"]):
        errors.append(TaskError(exception_class_path="overwatch.TaskFailedError", traceback=info["error"]["message"]))
    return errors


def _time(text: str | None) -> datetime | None:
    """Returns a naive time in a project without `USE_TZ`, as `timezone.now` does."""
    if text is None:
        return None
    time = datetime.fromisoformat(text)
    return time if timezone.is_aware(timezone.now()) else timezone.make_naive(time, timezone.get_default_timezone())
