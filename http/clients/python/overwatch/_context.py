"""What a handler knows about its attempt, its durable steps, and how it reports progress and log lines."""

from __future__ import annotations

import asyncio
import contextvars
import math
import threading
import weakref
from collections.abc import Awaitable, Callable, Iterable, Mapping
from concurrent.futures import Future
from contextvars import ContextVar
from datetime import datetime
from typing import TYPE_CHECKING, Any, Generic, NoReturn, TypeVar, cast, get_args, overload

from . import _text
from ._annotations import return_type
from ._failures import Counts, claimed_counts
from ._lenient.unset_nulls import CONTEXT_KEY, UnsetMembers
from ._records import Level
from ._spec import Duration, TaskSpec
from ._step_function import policy_of
from ._step_history import StepStore
from ._step_names import Item
from ._step_rules import warn_once
from ._steps import Child, First, Steps
from ._stop_request import StopRequest
from ._values import to_json

T = TypeVar("T")
Undo = Callable[[Any], object] | Callable[[], object]
TaskReader = Callable[[str], Future[Any]]  # by id

current_context: ContextVar[Context | None] = ContextVar("overwatch_context", default=None)


class _Computed(Generic[T]):
    """Like `property`, but a value that middleware assigns takes precedence, as it does over a method."""

    def __init__(self, function: Callable[[Any], T]) -> None:
        self._function, self.__doc__ = function, function.__doc__

    def __get__(self, instance: object, owner: type | None = None) -> T:
        return cast(T, self) if instance is None else self._function(instance)


class Context:
    """One attempt of a task. Workers create it; tests use `overwatch.testing.FakeContext`. Thread-safe.

    Every attempt runs the handler from the top, and a finished step returns its stored result. Steps are found by
    their names, of 1 to 256 bytes. `item` (a string, an integer or a UUID) tells the calls of one
    name apart, and a step or child must not repeat both. Steps may run concurrently, but not inside one another.
    A replay gets results, caught errors and signals in the order of the first run, or ends with `ReplayError`.
    A call that has to wait suspends the task, which frees its slot, as soon as no other step is running.
    On an event loop, the methods from `step` to `continue_as_new` must be awaited; see `AsyncContext`.
    """

    def __init__(
        self,
        attempt: Mapping[str, Any],
        report: Callable[[str, dict[str, Any]], None],
        store: StepStore,
        reader: TaskReader | None = None,
    ) -> None:
        self.id: str = attempt.get("rollback_of") or attempt["id"]
        """The task's id. It is the same in every attempt, so it can serve as an idempotency key."""
        self.attempt: int = attempt["attempt"]
        """The number of this attempt, from 1. A task that wakes up starts a new attempt."""
        self.token: str = attempt["token"]
        """The attempt's fencing token, an opaque string."""
        self.task_type: str = attempt["task_type"]
        self.name: str = attempt["name"]
        self.subsystem: str = attempt["subsystem"]
        self.priority: str = attempt["priority"]
        self.tags: list[str] = attempt["tags"]
        self.payload: dict[str, Any] = attempt["payload"]
        self.context: dict[str, str] = dict(attempt["context"])
        """The task's `context` option: user ids, trace ids and the like."""
        self._unset_entry = self.context.pop(CONTEXT_KEY, "")
        self._unset: UnsetMembers | None = None  # as they were before the middleware
        self.parents: list[dict[str, Any]] = attempt["parents"]
        """`name`, `id`, `status` and `result` of each task that this one depends on."""
        self.timeout: float = attempt["limit"]
        """Seconds that this attempt may take, counted from its start."""
        self._stopping = StopRequest()
        self.stopping: threading.Event = self._stopping
        """Set, and true, when the attempt must stop. A value that the handler returns after that is discarded, unless
        the reason is `shutdown` and the handler has not seen the stop."""
        self.rolling_back = bool(attempt.get("rollback_of"))
        """Whether the handler is only replayed to find its undos. `id` and `payload` are those of the failed task."""
        self._report = report
        self._reader = reader  # None without a worker
        self._claimed_id: str = attempt["id"]
        self._counts = claimed_counts(attempt)
        self._loop: asyncio.AbstractEventLoop | None = None  # of the worker
        self._has_result = False  # only the middleware is still running
        self._result: Any = None
        self._has_held_limit = False  # in this attempt
        self._is_failure_logged = False  # the worker has given up on the handler
        self._warned: set[str] = set()  # the topics
        self._steps = self._new_steps(attempt, store)

    @property
    def stop_reason(self) -> str | None:
        """`cancelled`, `timeout`, `deadline`, `shutdown`, or `stale` if the worker no longer holds the attempt."""
        return self._stopping.read_reason()

    @stop_reason.setter
    def stop_reason(self, reason: str | None) -> None:
        self._stopping.reason = reason

    @_Computed
    def failed_attempts(self) -> int:
        """How many earlier attempts count against `max_attempts`. Suspended, released and lost ones do not."""
        return self._read_counts().failed_attempts

    @_Computed
    def max_attempts(self) -> int:
        """The task's attempt limit."""
        return self._read_counts().max_attempts

    @_Computed
    def replaying(self) -> bool:
        """Whether the calling code has already run in an earlier attempt. Use it only to avoid repeated output."""
        return self._is_replaying()

    @_Computed
    def result(self) -> Any:
        """For middleware: what the handler has returned. It is None before that, after a failure and in a rollback."""
        return self._result

    def progress(self, percent: float, message: str = "") -> None:
        """Reports progress, clamped to 0..100. The newest value leaves within 0.1 s."""
        percent = 0 if math.isnan(percent) else min(max(float(percent), 0), 100)
        self._report("progress", {"progress": percent, "message": _text.shorten(str(message))})

    def log(self, message: object, *, level: Level = "info", data: object = None) -> None:
        """Appends to the task log. A message over 4096 bytes becomes several lines. `data` is any JSON value.

        A replay does not repeat lines.
        """
        if level not in get_args(Level):
            raise ValueError(f"level must be one of {', '.join(get_args(Level))}, not {level!r}")
        if self._is_replaying():
            return
        extra = {} if data is None else {"data": _text.log_data(data)}
        for piece in _text.split(str(message)):
            self._report("log", {"level": level, "message": piece, **extra})
            extra = {}

    def version(self, name: str, latest: int = 1) -> int:
        """Returns which code to run after a deploy: 0 if the task passed this point before the call existed.

        Otherwise it returns the `latest` that the task first saw here, in every attempt. It is not awaited.
        """
        return self._steps.version(name, latest)

    def step(
        self,
        name: str,
        function: Callable[[], T],
        *,
        item: Item = None,
        undo: Undo | None = None,
        undo_by_key: Callable[[], object] | None = None,
        max_attempts: int | None = None,
        retry: Mapping[str, Any] | None = None,
        timeout: Duration | None = None,
        type: Any = None,
    ) -> T:
        """Calls `function` unless its outcome is stored, and returns the result when it is durable.

        The result has up to 1 MiB, and is restored as `type`, by default the function's return annotation, or else as
        JSON data. If the worker dies first, the function runs again; `overwatch.step_key()` is its idempotency key.

        `max_attempts` and `retry` are like a task's, and a backoff of over 1 s suspends the task. A try that exceeds
        `timeout` fails with `StepTimeoutError`. The last try's error is raised. If the handler catches it and goes on,
        every replay raises it again. If it ends the attempt, the next attempt runs the step again.

        If the task later fails for good or is cancelled, its steps are undone on any worker, newest first. `undo` takes
        nothing or the result. `undo_by_key` runs instead if the step has no result or no `undo`; it must do nothing if
        `step_key()` had no effect. A step that raises `Refused` is not undone. On an event loop, a `def` runs in a
        thread.
        """
        policy = policy_of(name, max_attempts, retry, timeout)
        annotation = return_type(function) if type is None else type
        return cast(T, self._steps.step(name, function, item, undo, undo_by_key, policy, annotation))

    def defer(self, name: str, function: Callable[[], object], *, item: Item = None) -> Any:
        """Calls `function` when the task ends in any way, even while it waits, or continues as new.

        Deferred functions and undos run newest first, on any worker, and again after an error or a crash.
        `overwatch.step_key()` is the idempotency key. Like a `finally` block, the function sees the last values of its
        variables. With an `item`, it sees them as they are at this call, so it may read a loop variable.
        """
        return self._steps.defer(name, function, item)

    def publish(self, name: str, value: object) -> Any:
        """Stores a value that clients read with `handle.published`, and replaces an earlier one.

        A task has up to 1,000 names and 1 MiB of values. They outlast the end of the task, and `continue_as_new` until
        newer ones need their room. A replay does not bring back older values. It also works inside a step, an undo or
        a deferred function, where an `async def` has to await it.
        """
        return self._steps.publish(name, value)

    def now(self, name: str = "now", *, item: Item = None) -> datetime:
        """Returns the cluster's time at the first run of this call, in UTC."""
        return cast(datetime, self._steps.now(name, item))

    def sleep_until(self, name: str, when: datetime, *, item: Item = None) -> Any:
        """Like `sleep`, until a time with a time zone. A time in the past does not wait."""
        return self._steps.sleep_until(name, when, item)

    def sleep(self, name: str, duration: Duration, *, item: Item = None) -> Any:
        """Waits for up to 10 years, counted from the first call. `duration` is seconds, a `timedelta` or `"1h"`."""
        return self._steps.sleep(name, duration, item)

    def wait_for_signal(
        self, name: str, timeout: Duration | None = None, *, item: Item = None, type: Any = None
    ) -> Any:
        """Returns the data of the next signal with this name, as `type`. Raises `SignalTimeoutError` after `timeout`.

        The signal may have come earlier. `item` identifies the wait, and does not select among signals. A second open
        wait for one name is refused. Data that does not fit `type` holds the task; an integer fits `float`.
        """
        return self._steps.wait_for_signal(name, timeout, Any if type is None else type, item)

    def wait_for_first(
        self,
        name: str,
        *,
        signals: Iterable[str] | Mapping[str, Any] = (),
        children: Iterable[Child] = (),
        timeout: Duration | None = None,
        item: Item = None,
    ) -> First:
        """Returns the signal that arrives or the submitted child that ends first, or else the timeout.

        `signals` has names, or maps them to the types of their data. The other signals stay queued, and the other
        children go on. Raises `ChildFailedError` if the first is a child without a result.
        """
        if not isinstance(signals, Mapping):
            signals = dict.fromkeys([signals] if isinstance(signals, str) else signals, Any)
        return cast(First, self._steps.wait_for_first(name, signals, list(children), timeout, item))

    def call(self, name: str, spec: TaskSpec, *, item: Item = None, undo_with_parent: bool = False) -> Any:
        """Submits a child, once, and returns its result. Raises `ChildFailedError` if it has none.

        A child inherits `context` and `subsystem`, and is cancelled if this task fails or is cancelled. With
        `undo_with_parent`, this task's rollback also undoes the steps of a completed child.
        """
        return self._steps.call(name, spec, item, undo_with_parent)

    def map(
        self,
        name: str,
        specs: Iterable[TaskSpec],
        *,
        item: Item = None,
        return_exceptions: bool = False,
        undo_with_parent: bool = False,
    ) -> list[Any]:
        """Like `call` for many children, named `NAME[0]` and so on.

        It waits for all of them. Then it raises for the first that failed, or with `return_exceptions` lists the error.
        A replay pairs results with `specs` by their arguments.
        """
        return cast(list[Any], self._steps.map(name, specs, return_exceptions, item, undo_with_parent))

    def submit(self, name: str, spec: TaskSpec, *, item: Item = None, undo_with_parent: bool = False) -> Child:
        """Like `call`, but it does not wait."""
        return cast(Child, self._steps.submit(name, spec, item, undo_with_parent))

    def cancel_child(self, child: Child) -> Any:
        """Cancels a submitted child unless it has ended, and does not wait for it."""
        return self._steps.cancel_child(child)

    def wait_for_child(self, child: Child) -> Any:
        """Returns the result of a submitted child, like `call`."""
        return self._steps.wait_for_child(child)

    def wait_for_children(self, children: Iterable[Child], *, return_exceptions: bool = False) -> list[Any]:
        """Returns the results of submitted children, like `map`."""
        return cast(list[Any], self._steps.wait_for_children(children, return_exceptions))

    def continue_as_new(self, /, **payload: object) -> NoReturn:
        """Starts the handler again with these arguments and no steps, so that a loop can run without limit.

        The task keeps its id and the signals that it has not received. As on completion, its deferred functions run,
        its undos are forgotten and its children go on.
        """
        return self._steps.continue_as_new(to_json(payload, "the new payload"))  # type: ignore[misc]

    def _new_steps(self, attempt: Mapping[str, Any], store: StepStore) -> Steps:
        # A reference cycle would keep the payload until the next garbage collection.
        return Steps(attempt, store, self._stopping, weakref.WeakMethod(self._stop), weakref.WeakMethod(self._warn))

    def _is_replaying(self) -> bool:
        return self._steps.replaying

    def _read_counts(self) -> Counts:
        return self._counts

    def _warn(self, topic: str, message: str) -> None:
        """The task log gets a warning even in a replay. The worker's log gets it once per task type."""
        if topic not in self._warned:
            self._warned.add(topic)
            self._report("log", {"level": "warning", "message": message})
            contextvars.Context().run(warn_once, self.task_type, topic, message)  # without a copy in the task log

    def _resume(self, attempt: Mapping[str, Any], report: Callable[[str, dict[str, Any]], None]) -> None:
        """Continues a handler that was kept in memory with the task's next attempt."""
        self.attempt, self.token, self.timeout = attempt["attempt"], attempt["token"], attempt["limit"]
        self.priority, self.tags = attempt["priority"], attempt["tags"]
        self._report, self._has_held_limit, self._counts = report, False, claimed_counts(attempt)

    def _stop(self, reason: str) -> None:
        stopping = self._stopping
        if stopping.reason is None or reason == "stale":
            stopping.reason = reason
        if not stopping.was_made:
            stopping.set()
            if self.stopping is not stopping:  # middleware has replaced it with an event that records nothing
                stopping.was_seen = True
                self.stopping.set()
            self._steps.on_stop()


if TYPE_CHECKING:

    class AsyncContext(Context):
        """The same object as `Context`, with the types that its steps have in an `async def` handler."""

        @overload  # type: ignore[override]
        async def step(
            self,
            name: str,
            function: Callable[[], Awaitable[T]],
            *,
            item: Item = None,
            undo: Undo | None = None,
            undo_by_key: Callable[[], object] | None = None,
            max_attempts: int | None = None,
            retry: Mapping[str, Any] | None = None,
            timeout: Duration | None = None,
            type: Any = None,
        ) -> T: ...
        @overload
        async def step(
            self,
            name: str,
            function: Callable[[], T],
            *,
            item: Item = None,
            undo: Undo | None = None,
            undo_by_key: Callable[[], object] | None = None,
            max_attempts: int | None = None,
            retry: Mapping[str, Any] | None = None,
            timeout: Duration | None = None,
            type: Any = None,
        ) -> T: ...
        async def step(self, name: str, function: Callable[[], Any], **options: Any) -> Any: ...
        async def defer(self, name: str, function: Callable[[], object], *, item: Item = None) -> None: ...
        async def publish(self, name: str, value: object) -> None: ...
        async def now(self, name: str = "now", *, item: Item = None) -> datetime: ...  # type: ignore[override]
        async def sleep_until(self, name: str, when: datetime, *, item: Item = None) -> None: ...
        async def sleep(self, name: str, duration: Duration, *, item: Item = None) -> None: ...
        async def wait_for_signal(
            self, name: str, timeout: Duration | None = None, *, item: Item = None, type: Any = None
        ) -> Any: ...
        async def wait_for_first(  # type: ignore[override]
            self,
            name: str,
            *,
            signals: Iterable[str] | Mapping[str, Any] = (),
            children: Iterable[Child] = (),
            timeout: Duration | None = None,
            item: Item = None,
        ) -> First: ...
        async def continue_as_new(self, /, **payload: object) -> NoReturn: ...  # type: ignore[override]
        async def call(
            self, name: str, spec: TaskSpec, *, item: Item = None, undo_with_parent: bool = False
        ) -> Any: ...
        async def map(  # type: ignore[override]
            self,
            name: str,
            specs: Iterable[TaskSpec],
            *,
            item: Item = None,
            return_exceptions: bool = False,
            undo_with_parent: bool = False,
        ) -> list[Any]: ...
        async def submit(  # type: ignore[override]
            self, name: str, spec: TaskSpec, *, item: Item = None, undo_with_parent: bool = False
        ) -> Child: ...
        async def cancel_child(self, child: Child) -> None: ...
        async def wait_for_child(self, child: Child) -> Any: ...
        async def wait_for_children(  # type: ignore[override]
            self, children: Iterable[Child], *, return_exceptions: bool = False
        ) -> list[Any]: ...

else:
    AsyncContext = Context
