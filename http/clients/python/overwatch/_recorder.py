"""Keeps submits for a test instead of sending them; see `testing.record_submits`."""

from __future__ import annotations

import json
import threading
import uuid
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any

from ._errors import OverwatchError
from ._spec import check_submit
from ._text import encode

_MOST_TASKS = 100_000


class Recorder:
    """Takes the submits of the clients that share it, while a recording is open. Thread-safe.

    Recordings may be nested. Each has every task that was submitted during its time, once for each id.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._open: dict[object, tuple[list[dict[str, Any]], set[str]]] = {}  # the tasks, and their ids

    @property
    def is_active(self) -> bool:
        return bool(self._open)

    @contextmanager
    def recording(self) -> Iterator[list[dict[str, Any]]]:
        key = object()
        tasks: list[dict[str, Any]] = []
        with self._lock:
            self._open[key] = tasks, set()
        try:
            yield tasks
        finally:
            with self._lock:
                del self._open[key]

    def add(self, fields: Mapping[str, Any]) -> str:
        """`fields` are the body of `POST /tasks`. Returns the task's id."""
        check_submit(fields)
        task_id = str(fields.get("id") or uuid.uuid4())
        text = encode({**fields, "id": task_id})
        with self._lock:
            for tasks, ids in self._open.values():
                if task_id in ids:
                    continue
                if len(ids) >= _MOST_TASKS:
                    raise OverwatchError(f"record_submits keeps up to {_MOST_TASKS} tasks; record a shorter part")
                ids.add(task_id)
                tasks.append(json.loads(text))
        return task_id

    def add_workflow(self, body: Mapping[str, Any]) -> dict[str, Any]:
        """Takes and returns the bodies of `POST /workflows`, as far as a client reads them."""
        tasks = [{**x, "id": str(uuid.uuid5(uuid.UUID(body["id"]), x["name"]))} for x in body["tasks"]]
        for task in tasks:
            self.add({**task, "workflow": body["id"]})
        return {"id": body["id"], "tasks": tasks}

    def refuse_requests(self) -> None:
        """A test that records must not reach a node by accident, or wait for one that does not exist."""
        if self._open:
            raise OverwatchError("this call needs a node, and submits are recorded; test it with testing.LocalNode")
