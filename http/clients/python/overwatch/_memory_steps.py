"""Stands in for the cluster in `overwatch.testing`: it keeps steps in memory, and nothing waits."""

from __future__ import annotations

import itertools
import json
import threading
import time
import uuid
from collections.abc import Callable, Iterable, Mapping, Sequence
from concurrent.futures import Future
from datetime import datetime, timezone
from typing import Any

from ._duration import parse_duration
from ._errors import NonRetryableError, describe
from ._spec import TaskSpec
from ._step_history import Key, Record, key_of, note_of
from ._step_undos import is_undo_owed
from ._text import encode

_NO_STEPS = ("hold", "rollback", "value")


class MemorySteps:
    """A `StepStore`. `run_child` gets the id of a child, and returns its result."""

    longest_pause = 0.0

    def __init__(self, scope: str, run_child: Callable[[str, TaskSpec], Any]) -> None:
        self.written: list[Record] = []  # what a test sees: no marks, backoffs or waits that did not end
        self.payload: dict[str, Any] = {}  # for the rollback
        self.is_held = False
        self.values: dict[str, Any] = {}
        self.has_failed_hook = False
        self.to_undo: set[str] | None = None  # the steps whose undos a rollback task is to run
        self._skipped_seconds = 0.0
        self._scope = scope
        self._run_child = run_child
        self._lock = threading.RLock()
        self._numbers = itertools.count(1)
        self._records: dict[Key, Record] = {}
        self._constant_signals: Mapping[str, Any] = {}
        self._signals: dict[str, list[Record]] = {}  # by name, in order

    def clock(self) -> float:
        """Sleeps and timeouts end at once, and move it ahead."""
        return time.time() + self._skipped_seconds

    def owed(self, is_undone: bool) -> list[Record]:
        """Returns the steps and children to undo, newest first. A task that is not undone owes only its defers."""
        return [x for x in reversed(self._records.values()) if is_undo_owed(x) and (is_undone or x.get("defer"))]

    def mark_undone(self, step: Record) -> Record:
        step["undone_at"] = self._time()
        return step

    def untaken_signals(self) -> list[tuple[str, Any]]:
        """Returns the name and data of each, in the order of their arrival."""
        untaken = [x for name, queue in self._signals.items() for x in queue[self._taken(name) :]]
        return [(x["name"], x["result"]) for x in sorted(untaken, key=lambda x: int(x["number"]))]

    def _taken(self, signal: str) -> int:
        waits = (x for x in self._records.values() if x["kind"] == "wait" and x["status"] == "completed")
        return max((int(x["position"]) for x in waits if x["signal"] == signal), default=0)

    @property
    def records(self) -> list[Record]:
        return list(self._records.values())

    def add_mark(self, key: Key, result: object) -> None:
        self._record(key).update(result=result)

    def add_results(self, results: Mapping[str, Any]) -> None:
        for name, result in results.items():
            self._record(("run", name)).update(result=result)

    def put_signal_first(self, name: str, data: object) -> None:
        self._signals.setdefault(name, []).insert(0, {"kind": "signal", "name": name, "number": 0, "result": data})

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
            del queue[: self._taken(name)]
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
                    self.has_failed_hook |= any(x["kind"] == "rollback" and "error" in x for x in writes)
                    self.values |= {x["name"]: x["result"] for x in writes if x["kind"] == "value"}
                    writes = [x for x in writes if x["kind"] not in _NO_STEPS and x.get("op") != "unreached"]
                    steps = [self._store(x, next(children) if "task" in x else None) for x in writes]
                else:
                    queues = self._signals.values()
                    steps = [{**x, "position": i} for queue in queues for i, x in enumerate(queue, 1)]
                    steps += map(self._as_read, self._records.values())
            except NonRetryableError as error:
                reply.set_exception(error)
                return reply
            page = {"steps": steps, "scope": self._scope, "next": None, "payload": self.payload}
            reply.set_result(json.loads(encode(page)))
        return reply

    def _as_read(self, step: Record) -> Record:
        is_due = self.to_undo is None or (step["kind"] == "run" and step["name"] in self.to_undo)
        return step if is_due else {name: x for name, x in step.items() if name != "undo"}

    def _record(self, key: Key) -> Record:
        if key not in self._records:
            outcome = {"status": "completed", "result": None}
            self._records[key] = {"number": next(self._numbers), "kind": key[0], "name": key[1], **outcome}
        return self._records[key]

    def _store(self, write: Record, spec: TaskSpec | None) -> Record:
        is_new, operation = key_of(write) not in self._records, write.pop("op", "put")
        if write["kind"] == "undo":
            self.written.append({"number": next(self._numbers), "status": "completed", "result": None, **write})
            return self.mark_undone(self._records["run", write["name"]])
        step = self._record(key_of(write))
        if operation == "update":
            step.update({field: write[field] for field in ("note", "final") if field in write})
        elif operation == "abandon":
            step["status"] = "cancelled"
            if step["kind"] == "sleep":  # it has lost a race
                self._skipped_seconds -= _seconds(step["duration"])
        elif is_new or (step["kind"] == "run" and step["status"] != "completed"):
            step.pop("error", None)
            step.update(write, status="started" if operation == "begin" else "completed")
            self._end(step, spec)
            is_shown = step["kind"] != "mark" and not note_of(step).get("backoff")
            if is_shown and step["status"] not in ("started", "waiting"):
                self.written.append(dict(step))
        return step

    def _time(self) -> str:
        return datetime.fromtimestamp(self.clock(), timezone.utc).isoformat()

    def _end(self, step: Record, spec: TaskSpec | None) -> None:
        if step["kind"] == "run":
            is_doubtful = "error" in step and step.get("in_doubt", False)
            step["in_doubt"] = "undo" in step and (step["status"] == "started" or is_doubtful)
        elif step["kind"] == "wait":
            self._receive(step)
        elif step["kind"] == "sleep":
            self._skipped_seconds += _seconds(step["duration"])
        elif step["kind"] == "mark":
            step["started_at"] = self._time()
        elif spec:
            step["child"] = str(uuid.uuid4())
            try:
                step["result"] = self._run_child(step["child"], spec)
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
            self._skipped_seconds += _seconds(wait["duration"])
        else:
            wait["status"] = "waiting"
            if not note_of(wait).get("first"):  # there, something else may end the wait
                raise _endless_wait(name)


def _seconds(duration: float | str) -> float:
    seconds = parse_duration(duration) if isinstance(duration, str) else duration
    if seconds is None:
        raise NonRetryableError(f"{duration!r} is not a duration; give seconds, a timedelta or a string like '5m'")
    return seconds


def _endless_wait(*signals: str) -> NonRetryableError:
    return NonRetryableError(f"the task would wait for {' or '.join(map(repr, signals))} forever; add it to `signals`")
