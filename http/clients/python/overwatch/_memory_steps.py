"""Stands in for the cluster in `overwatch.testing`: it keeps steps in memory, and nothing waits."""

from __future__ import annotations

import itertools
import json
import threading
import uuid
from collections.abc import Callable, Iterable, Mapping, Sequence
from concurrent.futures import Future
from typing import Any

from ._errors import NonRetryableError, describe
from ._spec import TaskSpec
from ._step_history import Key, Record, key_of, note_of
from ._text import encode


class MemorySteps:
    """A `StepStore`. `run_child` returns the result of a child."""

    longest_pause = 0.0

    def __init__(self, scope: str, run_child: Callable[[TaskSpec], Any]) -> None:
        self.written: list[Record] = []  # what a test sees: no marks, backoffs or waits that did not end
        self.payload: dict[str, Any] = {}  # for the rollback
        self.is_held = False
        self._scope = scope
        self._run_child = run_child
        self._lock = threading.RLock()
        self._numbers = itertools.count(1)
        self._records: dict[Key, Record] = {}
        self._constant_signals: Mapping[str, Any] = {}
        self._signals: dict[str, list[Record]] = {}  # by name, in order

    @property
    def has_undos(self) -> bool:
        return any("undo" in step for step in self._records.values())

    @property
    def records(self) -> list[Record]:
        return list(self._records.values())

    def set_marks(self, marks: Mapping[Key, object]) -> None:
        self._records = {key: x for key, x in self._records.items() if key[0] != "mark"}
        for key, result in marks.items():
            self._record(key).update(result=result)

    def add_results(self, results: Mapping[str, Any]) -> None:
        for name, result in results.items():
            self._record(("run", name)).update(result=result)

    def add_signals(self, constant: Mapping[str, Any], queued: Iterable[Sequence[Any]]) -> None:
        self._constant_signals = constant
        for name, data in queued:
            signal = {"kind": "signal", "name": name, "number": next(self._numbers), "result": data}
            self._signals.setdefault(name, []).append(signal)

    def add_records(self, records: Iterable[Record]) -> None:
        self._records |= {key_of(record): record for record in records if record["kind"] != "signal"}

    def continue_as_new(self) -> dict[str, Any]:
        """Ends a suspension, and returns the new payload."""
        waits = [x for x in self._records.values() if x["kind"] == "wait"]
        if ("continue", "continue") not in self._records:
            raise _endless_wait(*(x["signal"] for x in waits if x["status"] == "waiting"))
        for name, queue in self._signals.items():
            received = [x["position"] for x in waits if x["signal"] == name and x["status"] == "completed"]
            del queue[: max(received, default=0)]
        payload: dict[str, Any] = self._records["continue", "continue"]["result"]
        self._records, self._scope = {}, str(uuid.uuid4())
        return payload

    def task_fields(self, spec: TaskSpec) -> dict[str, Any]:
        return {"task_type": spec.task_type, "payload": spec.payload}

    def send(self, item: bytes, stopping: threading.Event, specs: Sequence[TaskSpec]) -> Future[dict[str, Any]]:
        children = iter(specs)
        reply: Future[dict[str, Any]] = Future()
        with self._lock:
            try:
                if writes := json.loads(item).get("steps"):
                    self.is_held |= any(x["kind"] == "hold" for x in writes)
                    writes = [x for x in writes if x["kind"] != "hold" and x.get("op") != "unreached"]
                    steps = [self._store(x, next(children) if "task" in x else None) for x in writes]
                else:
                    queues = self._signals.values()
                    steps = [{**x, "position": i} for queue in queues for i, x in enumerate(queue, 1)]
                    steps += self._records.values()
            except NonRetryableError as error:
                reply.set_exception(error)
                return reply
            page = {"steps": steps, "scope": self._scope, "next": None, "payload": self.payload}
            reply.set_result(json.loads(encode(page)))
        return reply

    def _record(self, key: Key) -> Record:
        if key not in self._records:
            outcome = {"status": "completed", "result": None}
            self._records[key] = {"number": next(self._numbers), "kind": key[0], "name": key[1], **outcome}
        return self._records[key]

    def _store(self, write: Record, spec: TaskSpec | None) -> Record:
        is_new, operation = key_of(write) not in self._records, write.pop("op", "put")
        step = self._record(key_of(write))
        if operation == "update":
            step.update({field: write[field] for field in ("note", "final") if field in write})
        elif operation == "abandon":
            step["status"] = "cancelled"
        elif is_new or (step["kind"] == "run" and step["status"] != "completed"):
            step.pop("error", None)
            step.update(write, status="started" if operation == "begin" else "completed")
            self._end(step, spec)
            is_shown = step["kind"] not in ("mark", "rollback") and not note_of(step).get("backoff")
            if is_shown and step["status"] not in ("started", "waiting"):
                self.written.append(dict(step))
        return step

    def _end(self, step: Record, spec: TaskSpec | None) -> None:
        if step["kind"] == "run":
            is_doubtful = "error" in step and step.get("in_doubt", False)
            step["in_doubt"] = "undo" in step and (step["status"] == "started" or is_doubtful)
        elif step["kind"] == "wait":
            self._receive(step)
        elif spec:
            step["child"] = str(uuid.uuid4())
            try:
                step["result"] = self._run_child(spec)
            except Exception as error:
                step["error"] = describe(error)
        if "error" in step:
            step["status"] = "failed"

    def _receive(self, wait: Record) -> None:
        name = wait["signal"]
        if wait["position"] <= len(queue := self._signals.get(name, [])):
            wait["result"] = queue[wait["position"] - 1]["result"]
        elif name in self._constant_signals:
            wait["result"] = self._constant_signals[name]
        elif "duration" in wait:
            wait["status"] = "timed_out"
        else:
            wait["status"] = "waiting"
            if not note_of(wait).get("first"):  # there, something else may end the wait
                raise _endless_wait(name)


def _endless_wait(*signals: str) -> NonRetryableError:
    return NonRetryableError(f"the task would wait for {' or '.join(map(repr, signals))} forever; add it to `signals`")
