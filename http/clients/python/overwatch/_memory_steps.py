"""Stands in for the cluster in `overwatch.testing`: it keeps steps in memory, and nothing waits."""

from __future__ import annotations

import json
import threading
import uuid
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import Future
from typing import Any

from ._errors import NonRetryableError, describe
from ._spec import TaskSpec
from ._text import encode


class MemorySteps:
    """A `StepStore`. `run_child` returns the result of a child."""

    def __init__(
        self, scope: str, results: Mapping[str, Any], signals: Mapping[str, Any], run_child: Callable[[TaskSpec], Any]
    ) -> None:
        self.written: list[dict[str, Any]] = []
        self.payload: dict[str, Any] = {}  # for the rollback
        self._scope = scope
        self._signals = signals
        self._run_child = run_child
        self._steps = [
            {"number": 0, "kind": "run", "name": name, "status": "completed", "result": result}
            for name, result in results.items()
        ]

    @property
    def has_undos(self) -> bool:
        return any("undo" in step for step in self.written)

    def task_fields(self, spec: TaskSpec) -> dict[str, Any]:
        return {"task_type": spec.task_type, "payload": spec.payload}

    def send(self, item: bytes, stopping: threading.Event, specs: Sequence[TaskSpec]) -> Future[dict[str, Any]]:
        steps = self._steps
        if writes := json.loads(item).get("steps"):
            steps = [self._store(write, specs[i] if specs else None) for i, write in enumerate(writes)]
            self._steps += steps
        reply: Future[dict[str, Any]] = Future()
        page = {"steps": steps, "scope": self._scope, "next": None, "payload": self.payload}
        reply.set_result(json.loads(encode(page)))
        return reply

    def _store(self, write: Mapping[str, Any], spec: TaskSpec | None) -> dict[str, Any]:
        step = {"number": len(self.written) + 1, "status": "completed", "result": None, **write}
        if write["kind"] == "wait":
            if write["signal"] in self._signals:
                step["result"] = self._signals[write["signal"]]
            elif "duration" in write:
                step["status"] = "timed_out"
            else:
                raise NonRetryableError(f"the task would wait for {write['signal']!r} forever; add it to `signals`")
        elif spec:
            step["child"] = str(uuid.uuid4())
            try:
                step["result"] = self._run_child(spec)
            except Exception as error:
                step["error"] = describe(error)
        if "error" in step:
            step["status"] = "failed"
        self.written.append(step)
        return step
