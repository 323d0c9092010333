"""The task types of `django.tasks` functions, and a report of those whose module no worker has imported."""

from __future__ import annotations

import asyncio
import importlib.util
import logging
import re
from collections.abc import Collection
from contextlib import suppress

from .._app import _TASK_TYPE, App
from .._errors import OverwatchError
from .._records import TaskInfo
from .._text import digest

_CHECK_SECONDS = 10.0
_TYPES_PER_REQUEST = 50

_logger = logging.getLogger("overwatch.worker")


def task_type_of(path: str) -> str:
    """Returns the function's dotted path, or if that is no valid task type, its end and a digest."""
    if _TASK_TYPE.fullmatch(path):
        return path
    return f"{re.sub(r'[^a-z0-9_.]', '_', path.lower())[-55:]}-{digest(path)[:8]}"


async def report_unserved(app: App) -> None:
    """Runs in a worker. Django lets any module define a task, but a worker serves only the types that it registers."""
    checked: set[str] = set()
    while True:
        with suppress(OverwatchError):  # the supervisor logs an outage
            for task in await _unserved_tasks(app, checked):
                await _report(app, task)
                checked.add(task["task_type"])
        await asyncio.sleep(_CHECK_SECONDS)


async def _report(app: App, task: TaskInfo) -> None:
    """Leaves out the tasks of other libraries, and those of other projects in the cluster."""
    module = task["name"].rpartition(".")[0]
    if module and task_type_of(task["name"]) == task["task_type"] and _is_importable(module.partition(".")[0]):
        if "queue_name" in (await app.async_client.handle(task["id"]).info())["payload"]:
            fix = f"add {module!r} to OVERWATCH['IMPORTS'] and restart the workers"
            _logger.error("tasks of %s wait, but no worker has that function; %s", task["name"], fix)


def _is_importable(package: str) -> bool:
    try:
        return importlib.util.find_spec(package) is not None
    except ValueError:  # such as `__main__`
        return False


async def _unserved_tasks(app: App, checked: Collection[str]) -> list[TaskInfo]:
    """Returns an unfinished task of some of the types that have neither a worker nor a handler in this app."""
    listed = (await app.async_client.request("GET", "/task-types"))["task_types"]
    without_worker = (x["task_type"] for x in listed if not x["slots"])
    types = [x for x in without_worker if x not in app._types and x not in checked]
    found: dict[str, TaskInfo] = {}
    for start in range(0, len(types), _TYPES_PER_REQUEST):
        query = {"task_type": types[start : start + _TYPES_PER_REQUEST], "status": ["pending", "queued"]}
        found |= {x["task_type"]: x for x in (await app.async_client._send("GET", "/tasks", query=query)).body}
    return list(found.values())
