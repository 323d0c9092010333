"""Aids for tests and local development: a throwaway node, and running a handler without one."""

from __future__ import annotations

import contextvars
import importlib
import itertools
import json
import os
import re
import shutil
import subprocess
import tempfile
import time
import uuid
import warnings
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext, suppress
from pathlib import Path
from typing import Any, cast

from ._app import App
from ._bridge import on_event_loop, run_inline
from ._client import Client, TaskHandle
from ._compat import resolve_strict
from ._context import Context
from ._errors import InvalidRequestError, NonRetryableError, OverwatchError, UnavailableError
from ._executor import capture_logging, execute
from ._memory_steps import MemorySteps
from ._records import Unsettled
from ._spec import TaskSpec, check_signal, task_fields
from ._step_check import check_replay
from ._step_errors import ReplayError, is_retryable
from ._step_history import StepStore
from ._step_mode import first_marks
from ._step_rules import LOGGER
from ._steps import Steps
from ._text import encode
from ._unset_nulls import CONTEXT_KEY
from ._values import from_json, to_json

__all__ = ["FakeContext", "LocalNode", "export_task", "replay_task", "run_task"]

_START_SECONDS = 60.0
_STOP_SECONDS = 30.0
_GENERATIONS = 1000


class FakeContext(Context):
    """A context that records what a handler reports. Pass it to a `Task` directly, or to `run_task`.

    Its steps never wait. `steps` has the results of steps that count as finished, whose functions do not run; a step
    with an item is named `NAME(ITEM)`. It has the mode of the first task that gets it, or else `strict`.
    `signals` has the data of received signals, which every wait for them gets. `queued_signals` lists pairs of a name
    and data in the order of their arrival; each is received once. A wait for any other signal times out at once.
    A child runs when it is submitted: a function of `children`, by task type, gets its payload as keywords. With
    `run_task`, other children run the app's handlers. `now()` moves ahead by each sleep and timeout.
    """

    def __init__(
        self,
        payload: Mapping[str, Any] | None = None,
        *,
        attempt: int = 1,
        parents: Sequence[Mapping[str, Any]] = (),
        context: Mapping[str, str] | None = None,
        steps: Mapping[str, Any] | None = None,
        signals: Mapping[str, Any] | None = None,
        queued_signals: Sequence[tuple[str, Any]] = (),
        children: Mapping[str, Callable[..., Any]] | None = None,
        strict: bool | None = None,
    ) -> None:
        self.logs: list[dict[str, Any]] = []
        """`level`, `message` and optional `data` of each log line."""
        self.progress_updates: list[tuple[float, str]] = []
        fields: dict[str, Any] = {
            "id": str(uuid.uuid4()),
            "attempt": attempt,
            "token": f"1.{attempt}",
            "task_type": "test",
            "name": "test",
            "subsystem": "core",
            "priority": "normal",
            "tags": [],
            "payload": dict(payload or {}),
            "context": dict(context or {}),
            "parents": [dict(parent) for parent in parents],
            "limit": 1800.0,
            "resumed": True,
            "steps_protocol": 2,
            "can_hold": True,
            "can_settle": True,
        }
        self._fields = fields
        self._app: App | None = None
        self._children = children or {}
        self._child_contexts: dict[str, FakeContext] = {}  # by id
        self._allows_unsettled = False
        self.unsettled: list[Unsettled] = []
        """What the task still owed when `run_task` ended."""
        self.successor: FakeContext | None = None
        """The context of the task that got the untaken signals of a spec `with_signal`."""
        self._store = MemorySteps(fields["id"], self._run_child)
        self._store.add_results(to_json(steps or {}, "steps"))
        self._store.add_signals(to_json(signals or {}, "signals"), to_json(list(queued_signals), "queued_signals"))
        self.steps = self._store.written
        """`kind`, `name`, `status` and `result` of each step, sleep, wait, child and undo that has ended."""
        self.published = self._store.values
        """The newest published values as JSON data, by name."""
        super().__init__(fields, self._record, self._store)
        self._given_steps = len(self._store.records)
        self._has_task = False
        self._choose_mode(self.task_type, resolve_strict(strict))

    @property
    def replaying(self) -> bool:
        """False, so that `logs` has every line even if `steps` is given."""
        return False

    def stop(self, reason: str = "cancelled") -> None:
        """Sets `stopping` and `stop_reason`, as a worker does."""
        self._stop(reason)

    def _new_steps(self, attempt: Mapping[str, Any], store: StepStore) -> Steps:
        steps = super()._new_steps(attempt, store)
        steps.clock = self._store.clock
        return steps

    def _on_direct_call(self, task_type: str, strict: bool) -> None:
        if not self._has_task and len(self._store.records) == self._given_steps:
            self._choose_mode(task_type, strict)
        self._has_task = True

    def _choose_mode(self, task_type: str, strict: bool) -> None:
        """The given steps count as those of a task that began in this mode."""
        if self._given_steps:
            self._store.set_marks(first_marks(strict))
            self._given_steps = len(self._store.records)
        self._steps = self._new_steps(self._fields, self._store)
        run_inline(self._steps.load())
        self._steps.choose_rules(task_type, strict)

    def _run_child(self, child_id: str, spec: TaskSpec) -> Any:
        if spec.task_type in self._children:
            return to_json(self._children[spec.task_type](**json.loads(encode(spec.payload))), "the result")
        if self._app is None:
            raise LookupError(f"no stand-in for the task type {spec.task_type!r}; add it to `children`")
        ctx = self._child_contexts[child_id] = self._child_context()
        return to_json(run_task(self._app, spec, ctx, allow_unsettled=self._allows_unsettled), "the result")

    def _child_context(self) -> FakeContext:
        return FakeContext(context=self.context, children=self._children)

    def _begins_next_attempt(self, error: Exception, max_attempts: int) -> bool:
        """Only an eager task has more than one."""
        return False

    def _record(self, kind: str, fields: dict[str, Any]) -> None:
        if kind == "log":
            if fields.get("data") != {"logger": LOGGER}:  # only the first test to cause such a warning would see it
                self.logs.append(fields)
        else:
            self.progress_updates.append((fields["progress"], fields["message"]))


def run_task(app: App, spec: TaskSpec, ctx: FakeContext | None = None, *, allow_unsettled: bool = False) -> Any:
    """Runs one attempt and returns its result, or raises the handler's exception.

    As in a worker, payload and result pass through JSON, and middleware, `can_handle` and rollback run. After a
    failure, the undos run, and deferred functions run at every ending. An async handler gets a new event loop.
    `continue_as_new` starts it again, up to 1,000 times. A task that would be held is not undone.

    A strict handler that completes is replayed once. `ReplayError` is raised if the replay takes another path, or if a
    stored step was not reached. Unless `allow_unsettled` is true, a signal that it never took gives a warning, and
    anything else in `ctx.unsettled` raises `AssertionError`. The error of a failed task gets that list as a note.
    """
    if on_event_loop():
        return _off_the_loop(lambda: run_task(app, spec, ctx, allow_unsettled=allow_unsettled))
    if spec.task_type not in app._types:
        raise ValueError(f"the app has no task type {spec.task_type!r}; it has {', '.join(sorted(app._types))}")
    ctx = ctx or FakeContext()
    sent = task_fields(spec)
    ctx.task_type, ctx.payload = spec.task_type, json.loads(encode(sent["payload"]))
    ctx._unset_entry = sent.get("context", {}).get(CONTEXT_KEY, "")
    max_attempts = sent.get("retry", {}).get("max_attempts", 1)
    ctx.name = spec.options.get("name", spec.task_type)
    ctx.subsystem = spec.options.get("subsystem", ctx.subsystem)
    ctx.priority = spec.options.get("priority", ctx.priority)
    ctx.tags = list(spec.options.get("tags", ctx.tags))
    ctx.context.update(spec.options.get("context", {}))
    ctx.context.pop(CONTEXT_KEY, None)
    ctx._app, ctx._allows_unsettled = app, allow_unsettled
    check_signal(sent)
    if "signal" in sent:
        ctx._store.put_signal_first(sent["signal"]["name"], sent["signal"]["data"])
    ctx._fields["on_exhausted"] = sent.get("on_exhausted")
    given_signals = len(ctx._store.untaken_signals())
    ctx._on_direct_call(spec.task_type, app._is_strict(spec.task_type))
    with capture_logging():
        try:
            result = from_json(json.loads(_run_attempts(app, ctx, max_attempts)), spec._result_type, "the result")
        except BaseException as error:
            may_retry = is_retryable(error, app._types[spec.task_type].retry_on)
            is_exhausted = may_retry and not ctx.stop_reason and spec.options.get("on_exhausted") == "hold"
            if not (ctx._store.is_held or is_exhausted or ctx._steps.unreached):
                has_successor = bool(spec._signal) and ctx.stop_reason != "cancelled"
                _settle(app, spec, ctx, is_undone=True, hands_over=has_successor and _took_signals(ctx, given_signals))
                if ctx.unsettled and not allow_unsettled:
                    vars(error).setdefault("__notes__", []).append(_describe_unsettled(ctx))
            raise
        _settle(app, spec, ctx, is_undone=False, hands_over=bool(spec._signal) and _took_signals(ctx, given_signals))
    if ctx._steps.rules.is_replayed_in_tests and ctx._store.records:
        run_inline(ctx._steps.history.write("", []))  # the order of the last deliveries
        export = {"task": {**_fields_of(ctx), "payload": ctx._store.payload}, "steps": ctx._store.records}
        if differences := check_replay(app, export):
            raise ReplayError(f"a replay takes another path: {'; '.join(differences)}; read what changes in a step")
    if ctx.unsettled and ctx._steps.rules.reports_unreached and not allow_unsettled:
        message = f"{_describe_unsettled(ctx)}; pass allow_unsettled=True if that is intended"
        if any(x["kind"] != "signal" for x in ctx.unsettled):
            raise AssertionError(message)
        warnings.warn(message, stacklevel=2)  # a test for an earlier release may queue more signals than it needs
    return result


def _took_signals(ctx: FakeContext, given: int) -> bool:
    return len(ctx._store.untaken_signals()) < given


def _settle(app: App, spec: TaskSpec, ctx: FakeContext, is_undone: bool, hands_over: bool) -> None:
    """Does what the cluster does after the last attempt of a task."""
    signals = ctx._store.untaken_signals()
    try:
        with nullcontext() if is_undone else suppress(Exception):  # a defer does not fail a completed task
            _roll_back(app, ctx, is_undone)
    finally:
        left = Counter(name for name, _ in signals if not hands_over)
        ctx.unsettled = [*_owed(ctx, is_undone), *(_entry("signal", x, left[x]) for x in sorted(left))]
    if signals and hands_over:
        ctx.successor = ctx._child_context()
        ctx.successor._store.add_signals({}, signals[1:])
        run_task(app, spec.with_signal(*signals[0]), ctx.successor, allow_unsettled=ctx._allows_unsettled)


def _roll_back(app: App, ctx: FakeContext, is_undone: bool) -> None:
    for kind, steps in itertools.groupby(ctx._store.owed(is_undone), key=lambda x: str(x["kind"])):
        if kind == "run":
            ctx._store.to_undo = {x["name"] for x in steps}
            run_inline(execute(app, Context({**_fields_of(ctx), "rollback_of": ctx.id}, ctx._record, ctx._store)))
            continue
        for step in steps:
            if child := ctx._child_contexts.get(step["child"]):
                _roll_back(app, child, True)
            ctx._store.mark_undone(step)


def _owed(ctx: FakeContext, is_undone: bool) -> list[Unsettled]:
    entries = [_entry("hook", "rollback")] if is_undone and ctx._store.has_failed_hook else []
    owed = {x["number"] for x in ctx._store.owed(is_undone)}
    for step in reversed(ctx._store.records):
        child = ctx._child_contexts.get(step.get("child", ""))
        if step["kind"] == "run" and step["number"] in owed:
            entries.append(_entry("defer" if step.get("defer") else "undo", step["name"]))
        elif child and is_undone and step["status"] == "completed" and _owed(child, True):
            entries.append(_entry("child", step["name"], task=step["child"]))
    return entries


def _entry(kind: Any, name: str, count: int = 1, task: str | None = None) -> Unsettled:
    return {"kind": kind, "name": name, "count": count, "task": task}


def _describe_unsettled(ctx: FakeContext) -> str:
    return "the task has left unsettled: " + ", ".join(f"the {x['kind']} {x['name']!r}" for x in ctx.unsettled)


def _fields_of(ctx: FakeContext) -> dict[str, Any]:
    fields = {name: getattr(ctx, name, value) for name, value in ctx._fields.items()}
    return {**fields, "context": {**ctx.context, CONTEXT_KEY: ctx._unset_entry}}


def _run_attempts(app: App, ctx: FakeContext, max_attempts: int) -> bytes:
    while True:
        try:
            return _run_generations(app, ctx)
        except Exception as error:
            may_retry = is_retryable(error, app._types[ctx.task_type].retry_on)
            if not (may_retry and ctx._begins_next_attempt(error, max_attempts)):
                raise
        ctx.payload = ctx._store.payload  # the handler may have changed its own


def _run_generations(app: App, ctx: FakeContext) -> bytes:
    for _ in range(_GENERATIONS):
        ctx._store.payload = json.loads(encode(ctx.payload))
        ctx._steps = ctx._new_steps(ctx._fields, ctx._store)
        try:
            result: bytes | None = run_inline(execute(app, ctx))
        except BaseException:
            if not ctx._steps.suspended:
                raise
            result = None
        if ctx._steps.unreached:
            raise ReplayError(ctx._steps.describe_unreached())
        if result is not None:
            return result
        ctx.payload = ctx._store.continue_as_new()
    raise NonRetryableError(f"the task has continued as new {_GENERATIONS} times; give it input that ends its loop")


def export_task(handle: TaskHandle[Any]) -> dict[str, Any]:
    """Returns a task and its steps as JSON data, for `replay_task`. It includes the payload and every result."""
    core = handle._core
    steps: list[Any] = []
    query: dict[str, Any] = {"after": 0, "marks": "true"}
    while query["after"] is not None:
        try:
            page = run_inline(core._client._newer("GET", f"{core._path}/steps", query=query))
        except InvalidRequestError:
            if not query.pop("marks", None):  # version 0.2.0 has none
                raise
            continue
        steps += page["steps"]
        query["after"] = page["next"]
    return {"task": handle.info(), "steps": steps}


def replay_task(app: App, task: TaskHandle[Any] | Mapping[str, Any]) -> list[str]:
    """Replays a stored or exported task with the app's code. Returns a sentence for each difference, or `[]`.

    It reports steps that were renamed, removed or added, children with other arguments, and results that no longer fit
    their types. Middleware and the code between steps run. No step runs, and nothing is written.
    """
    if on_event_loop():
        return cast(list[str], _off_the_loop(replay_task, app, task))
    return check_replay(app, task if isinstance(task, Mapping) else export_task(task))


def _off_the_loop(function: Callable[..., object], *arguments: object) -> object:
    context = contextvars.copy_context()
    with ThreadPoolExecutor(1) as thread:
        return thread.submit(lambda: context.run(function, *arguments)).result()


def _installed_binary() -> str:
    with suppress(ImportError, AttributeError):  # the wheel is optional, and a mere folder of that name has no BINARY
        return str(importlib.import_module("overwatch_node").BINARY)
    return "overwatch"


class LocalNode:
    """Runs a node on a free loopback port, for the duration of a `with` block or between `start()` and `stop()`.

    `arguments` are added to `overwatch start`. `binary` defaults to `OVERWATCH_BINARY`, else the program in the wheel
    `overwatch-node`, else `overwatch` on the PATH.
    Without `data_dir`, the data is deleted when the node stops. Built-in periodic tasks are disabled.
    """

    url: str
    """The node's address, once it has started."""

    def __init__(
        self,
        *arguments: str,
        binary: str | os.PathLike[str] | None = None,
        data_dir: str | os.PathLike[str] | None = None,
    ) -> None:
        self._arguments = arguments
        self._binary = os.fspath(binary or os.environ.get("OVERWATCH_BINARY") or _installed_binary())
        self._data_dir = data_dir
        self._running: tuple[subprocess.Popen[bytes], Path] | None = None

    def __enter__(self) -> LocalNode:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def start(self) -> None:
        """Returns when the node is ready. Raises `OverwatchError` with the node's output if it does not start."""
        if self._running:
            raise RuntimeError("the node is already running")
        binary = shutil.which(self._binary)
        if binary is None:
            raise OverwatchError(f"{self._binary!r} is not an executable; install Overwatch or set OVERWATCH_BINARY")
        scratch = Path(tempfile.mkdtemp(prefix="overwatch-"))
        defaults = {"--data-dir": os.fspath(self._data_dir or scratch / "data"), "--http": "127.0.0.1:0"}
        defaults["--generation-interval"] = "0s"
        given = {argument.partition("=")[0] for argument in self._arguments}
        command = [binary, "start", *(f"{x}={value}" for x, value in defaults.items() if x not in given)]
        environment = {name: value for name, value in os.environ.items() if not name.startswith("OVERWATCH_")}
        log = scratch / "output"
        with log.open("wb") as output:
            process = subprocess.Popen(
                [*command, *self._arguments], stdin=subprocess.DEVNULL, stdout=output, stderr=output, env=environment
            )
        self._running = process, scratch
        try:
            deadline = time.monotonic() + _START_SECONDS
            while not self._is_ready(log):
                if process.poll() is not None or time.monotonic() > deadline:
                    raise OverwatchError(f"the node did not start:\n{log.read_text(errors='replace')[-2000:]}")
                time.sleep(0.02)
        except BaseException:
            self.stop()
            raise

    def stop(self) -> None:
        """Shuts the node down and waits for it. Does nothing if it is not running."""
        if not self._running:
            return
        (process, scratch), self._running = self._running, None
        if self._data_dir:  # only data that is kept needs a graceful shutdown
            process.terminate()
            with suppress(subprocess.TimeoutExpired):
                process.wait(_STOP_SECONDS)
        process.kill()
        process.wait()
        shutil.rmtree(scratch, ignore_errors=True)

    def _is_ready(self, log: Path) -> bool:
        # Plain HTTP works on loopback even if the node has a certificate.
        match = re.search(rb'"listening".*?"https?://([^"]+)"', log.read_bytes())
        if not match:
            return False
        self.url = f"http://{match[1].decode()}"
        try:
            Client(self.url, key="", ca_file="", timeout=1).request("GET", "/health/ready")
        except UnavailableError:
            return False
        return True
