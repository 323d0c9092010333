"""What a handler knows about its attempt, its durable steps, and how it reports progress and log lines."""

from __future__ import annotations

import math
import threading
import weakref
from collections.abc import Awaitable, Callable, Iterable, Mapping
from contextvars import ContextVar
from typing import TYPE_CHECKING, Any, TypeVar, cast, get_args, overload

from . import _text
from ._records import Level
from ._spec import Duration, TaskSpec
from ._steps import Child, Steps, StepStore

T = TypeVar("T")
Undo = Callable[[Any], object] | Callable[[], object]

current_context: ContextVar[Context | None] = ContextVar("overwatch_context", default=None)


class Context:
    """One attempt of a task. Workers create it; tests use `overwatch.testing.FakeContext`. Thread-safe.

    Every attempt runs the handler from the top, and a finished step returns its stored result. Steps are found by
    their names, of 1 to 256 bytes; a repeated name is numbered. They may run concurrently, but not inside one another.
    A call that has to wait suspends the task, which frees its slot, as soon as no other step is running.
    On an event loop, the methods from `step` on must be awaited; see `AsyncContext`.
    """

    def __init__(
        self, attempt: Mapping[str, Any], report: Callable[[str, dict[str, Any]], None], store: StepStore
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
        self.context: dict[str, str] = attempt["context"]
        """The task's `context` option: user ids, trace ids and the like."""
        self.parents: list[dict[str, Any]] = attempt["parents"]
        """`name`, `id`, `status` and `result` of each task that this one depends on."""
        self.timeout: float = attempt["limit"]
        """Seconds that this attempt may take, counted from its start."""
        self.stopping = threading.Event()
        """Set when the attempt must stop. A value that the handler returns after that is discarded."""
        self.stop_reason: str | None = None
        """`cancelled`, `timeout`, `deadline`, `shutdown`, or `stale` if the worker no longer holds the attempt."""
        self.rolling_back = bool(attempt.get("rollback_of"))
        """Whether the handler is only replayed to find its undos. `id` and `payload` are those of the failed task."""
        self._report = report
        self._steps = self._new_steps(attempt, store)

    def progress(self, percent: float, message: str = "") -> None:
        """Reports progress, clamped to 0..100. The newest value is sent with the next heartbeat."""
        percent = 0 if math.isnan(percent) else min(max(float(percent), 0), 100)
        self._report("progress", {"progress": percent, "message": _text.shorten(str(message))})

    def log(self, message: object, *, level: Level = "info", data: object = None) -> None:
        """Appends to the task log. A message over 4096 bytes becomes several lines. `data` is any JSON value."""
        if level not in get_args(Level):
            raise ValueError(f"level must be one of {', '.join(get_args(Level))}, not {level!r}")
        extra = {} if data is None else {"data": _text.log_data(data)}
        for piece in _text.split(str(message)):
            self._report("log", {"level": level, "message": piece, **extra})
            extra = {}

    def step(self, name: str, function: Callable[[], T], *, undo: Undo | None = None) -> T:
        """Calls `function` unless its result is stored, and returns the result when it is durable.

        The result is JSON of up to 1 MiB, so a tuple becomes a list. If `function` raises, or the worker dies first,
        it runs again in the next attempt; `overwatch.step_key()` is its idempotency key. `undo` takes the result or
        nothing. It runs on any worker if the task later fails for good or is cancelled, newest step first.
        """
        return cast(T, self._steps.step(name, function, undo))

    def sleep(self, name: str, duration: Duration) -> Any:
        """Waits for up to 10 years, counted from the first call. `duration` is seconds, a `timedelta` or `"1h"`."""
        return self._steps.sleep(name, duration)

    def wait_for_signal(self, name: str, timeout: Duration | None = None) -> Any:
        """Returns the data of a signal, which may have come earlier. Raises `SignalTimeoutError` after `timeout`."""
        return self._steps.wait_for_signal(name, timeout)

    def call(self, name: str, spec: TaskSpec) -> Any:
        """Submits a child, once, and returns its result. Raises `ChildFailedError` if it has none.

        A child inherits `context` and `subsystem`, and is cancelled if this task fails or is cancelled.
        """
        return self._steps.call(name, spec)

    def map(self, name: str, specs: Iterable[TaskSpec], *, return_exceptions: bool = False) -> list[Any]:
        """Like `call` for many children, named `NAME[0]` and so on.

        It waits for all of them. Then it raises for the first that failed, or with `return_exceptions` lists the error.
        """
        return cast(list[Any], self._steps.map(name, specs, return_exceptions))

    def submit(self, name: str, spec: TaskSpec) -> Child:
        """Like `call`, but it does not wait."""
        return cast(Child, self._steps.submit(name, spec))

    def wait_for_child(self, child: Child) -> Any:
        """Returns the result of a submitted child, like `call`."""
        return self._steps.wait_for_child(child)

    def wait_for_children(self, children: Iterable[Child], *, return_exceptions: bool = False) -> list[Any]:
        """Returns the results of submitted children, like `map`."""
        return cast(list[Any], self._steps.wait_for_children(children, return_exceptions))

    def _new_steps(self, attempt: Mapping[str, Any], store: StepStore) -> Steps:
        # A reference cycle would keep the payload until the next garbage collection.
        return Steps(attempt, store, self.stopping, weakref.WeakMethod(self._stop))

    def _stop(self, reason: str) -> None:
        if self.stop_reason is None or reason == "stale":
            self.stop_reason = reason
        self.stopping.set()


if TYPE_CHECKING:

    class AsyncContext(Context):
        """The same object as `Context`, with the types that its steps have in an `async def` handler."""

        @overload  # type: ignore[override]
        async def step(self, name: str, function: Callable[[], Awaitable[T]], *, undo: Undo | None = None) -> T: ...
        @overload
        async def step(self, name: str, function: Callable[[], T], *, undo: Undo | None = None) -> T: ...
        async def step(self, name: str, function: Callable[[], Any], *, undo: Undo | None = None) -> Any: ...
        async def sleep(self, name: str, duration: Duration) -> None: ...
        async def wait_for_signal(self, name: str, timeout: Duration | None = None) -> Any: ...
        async def call(self, name: str, spec: TaskSpec) -> Any: ...
        async def map(  # type: ignore[override]
            self, name: str, specs: Iterable[TaskSpec], *, return_exceptions: bool = False
        ) -> list[Any]: ...
        async def submit(self, name: str, spec: TaskSpec) -> Child: ...  # type: ignore[override]
        async def wait_for_child(self, child: Child) -> Any: ...
        async def wait_for_children(  # type: ignore[override]
            self, children: Iterable[Child], *, return_exceptions: bool = False
        ) -> list[Any]: ...

else:
    AsyncContext = Context
