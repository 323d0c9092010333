"""Runs a task in the calling thread, without a cluster: for `overwatch.testing` and for eager mode."""

from __future__ import annotations

import contextvars
import itertools
import json
import uuid
import warnings
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext, suppress
from typing import Any

from ._bridge import on_event_loop, run_inline
from ._context import Context
from ._errors import NonRetryableError
from ._failures import Counts
from ._handler_run import execute
from ._lenient.unset_nulls import CONTEXT_KEY
from ._log_capture import capture_logging
from ._memory_steps import MemorySteps
from ._records import Unsettled
from ._registry import Registry
from ._spec import TaskSpec, check_signal, task_fields
from ._step_check import check_finally_blocks, check_replay
from ._step_errors import ReplayError, is_retryable
from ._step_history import StepStore
from ._step_rules import LOGGER, STRICT_MARK
from ._steps import Steps
from ._strict_option import check_strict
from ._text import encode
from ._values import from_json, to_json

_GENERATIONS = 1000


class FakeContext(Context):
    """A context that records what a handler reports. Pass it to a `Task` directly, or to `run_task`.

    Its steps never wait. `steps` has the results of steps that count as finished, whose functions do not run; a step
    with an item is named `NAME(ITEM)`.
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
        }
        self._fields = fields
        self._app: Registry | None = None
        self._children = children or {}
        self._child_contexts: dict[str, FakeContext] = {}  # by id
        self._allows_unsettled = False
        self._retry: Mapping[str, Any] = {}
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
        check_strict(strict)
        if steps:
            self._store.add_mark(STRICT_MARK, 1)
        run_inline(self._steps.load())
        self._steps.choose_rules()

    def stop(self, reason: str = "cancelled") -> None:
        """Sets `stopping` and `stop_reason`, as a worker does."""
        self._stop(reason)

    def _is_replaying(self) -> bool:
        """False, so that `logs` has every line even if `steps` is given."""
        return False

    def _read_counts(self) -> Counts:
        return Counts(self.attempt - 1, self._retry.get("max_attempts", 1))

    def _new_steps(self, attempt: Mapping[str, Any], store: StepStore) -> Steps:
        steps = super()._new_steps(attempt, store)
        steps.clock = self._store.clock
        steps.renames.is_settled = True  # a test may supply any of the steps
        return steps

    def _run_child(self, child_id: str, spec: TaskSpec) -> Any:
        if spec.task_type in self._children:
            return to_json(self._children[spec.task_type](**json.loads(encode(spec.payload))), "the result")
        if self._app is None:
            raise LookupError(f"no stand-in for the task type {spec.task_type!r}; add it to `children`")
        ctx = self._child_contexts[child_id] = self._child_context()
        return to_json(run_task(self._app, spec, ctx, allow_unsettled=self._allows_unsettled), "the result")

    def _child_context(self) -> FakeContext:
        return FakeContext(context=self.context, children=self._children)

    def _begins_next_attempt(self, error: BaseException, is_retryable: bool) -> bool:
        """Only an eager task has more than one."""
        return False

    def _record(self, kind: str, fields: dict[str, Any]) -> None:
        if kind == "log":
            if fields.get("data") != {"logger": LOGGER}:  # only the first test to cause such a warning would see it
                self.logs.append(fields)
        else:
            self.progress_updates.append((fields["progress"], fields["message"]))


def run_task(app: Registry, spec: TaskSpec, ctx: FakeContext | None = None, *, allow_unsettled: bool = False) -> Any:
    """Runs one attempt and returns its result, or raises the handler's exception.

    As in a worker, payload and result pass through JSON, and middleware, `can_handle` and rollback run. After a
    failure, the undos run, and deferred functions run at every ending. An async handler gets a new event loop.
    `continue_as_new` starts it again, up to 1,000 times. A task that would be held is not undone.

    A handler that completes is replayed. `ReplayError` is raised if the replay takes another path or repeats a plain
    submit, if a stored step was not reached, or if a cancel during a wait would skip a step in a `finally` block.
    Unless `allow_unsettled` is true, a signal that it never took gives a warning, and anything else in `ctx.unsettled`
    raises `AssertionError`. The error of a failed task gets that list as a note.
    """
    if on_event_loop():
        return off_the_loop(lambda: run_task(app, spec, ctx, allow_unsettled=allow_unsettled))
    app._import_modules()
    if spec.task_type not in app._types:
        raise ValueError(f"the app has no task type {spec.task_type!r}; it has {', '.join(sorted(app._types))}")
    ctx = ctx or FakeContext()
    sent = task_fields(spec)
    ctx.task_type, ctx.payload = spec.task_type, json.loads(encode(sent["payload"]))
    ctx._unset_entry = sent.get("context", {}).get(CONTEXT_KEY, "")
    ctx._retry = sent.get("retry", {})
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
    with capture_logging():
        try:
            result = from_json(json.loads(_run_attempts(app, ctx)), spec._result_type, "the result")
        except BaseException as error:
            may_retry = is_retryable(error, app._types[spec.task_type].retry_on)
            is_exhausted = may_retry and not ctx.stop_reason and spec.options.get("on_exhausted") == "hold"
            if not (ctx._store.is_held or is_exhausted or ctx._steps.unreached or ctx._steps.spares_undos(error)):
                has_successor = bool(spec._signal) and ctx.stop_reason != "cancelled"
                _settle(app, spec, ctx, is_undone=True, hands_over=has_successor and _took_signals(ctx, given_signals))
                if ctx.unsettled and not allow_unsettled:
                    vars(error).setdefault("__notes__", []).append(_describe_unsettled(ctx))
            raise
        _settle(app, spec, ctx, is_undone=False, hands_over=bool(spec._signal) and _took_signals(ctx, given_signals))
    if ctx._store.records:
        run_inline(ctx._steps.history.write("", []))  # the order of the last deliveries
        export = {"task": {**_fields_of(ctx), "payload": ctx._store.payload}, "steps": ctx._store.records}
        if differences := check_replay(app, export):
            raise ReplayError(f"a replay takes another path: {'; '.join(differences)}; read what changes in a step")
        check_finally_blocks(app, export)
    if ctx.unsettled and not allow_unsettled:
        message = f"{_describe_unsettled(ctx)}; pass allow_unsettled=True if that is intended"
        if any(x["kind"] != "signal" for x in ctx.unsettled):
            raise AssertionError(message)
        warnings.warn(message, stacklevel=2)  # a test may queue more signals than it needs
    return result


def _took_signals(ctx: FakeContext, given: int) -> bool:
    return len(ctx._store.untaken_signals()) < given


def _settle(app: Registry, spec: TaskSpec, ctx: FakeContext, is_undone: bool, hands_over: bool) -> None:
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


def _roll_back(app: Registry, ctx: FakeContext, is_undone: bool) -> None:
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
    fields.update(ctx._read_counts()._asdict())
    return {**fields, "context": {**ctx.context, CONTEXT_KEY: ctx._unset_entry}}


def _run_attempts(app: Registry, ctx: FakeContext) -> bytes:
    while True:
        try:
            return _run_generations(app, ctx)
        except (Exception, SystemExit) as error:
            may_retry = is_retryable(error, app._types[ctx.task_type].retry_on)
            if not ctx._begins_next_attempt(error, may_retry):
                raise
        ctx.payload = ctx._store.payload  # the handler may have changed its own


def _run_generations(app: Registry, ctx: FakeContext) -> bytes:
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


def off_the_loop(function: Callable[..., object], *arguments: object) -> object:
    context = contextvars.copy_context()
    with ThreadPoolExecutor(1) as thread:
        return thread.submit(lambda: context.run(function, *arguments)).result()
