# mypy: enable-incomplete-feature=Unpack
"""The blocking client. It runs the coroutines of `_async_client` in the calling thread; see `_bridge`."""

from __future__ import annotations

import asyncio
import functools
import inspect
import os
from collections.abc import AsyncGenerator, Callable, Coroutine, Generator, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Concatenate, Generic, Literal, ParamSpec, TypeVar, overload

from ._async_client import AsyncClient, AsyncTaskHandle, Subscription, check_handles
from ._bridge import BlockingSignal, call_blocking, run_inline
from ._records import Event, LogEntry, RollbackStatus, SignalReceipt, Step, TaskInfo, Workflow
from ._spec import Duration, TaskOptions, TaskSpec
from ._task_waits import is_settled

if TYPE_CHECKING:
    from typing_extensions import Unpack

P = ParamSpec("P")
R = TypeVar("R")


def _iterate(source: AsyncGenerator[R, None]) -> Generator[R, None, None]:
    async def step() -> R:
        return await anext(source)

    async def close() -> None:
        await source.aclose()

    try:
        while True:
            yield run_inline(step())
    except StopAsyncIteration:
        return
    finally:
        run_inline(close())


def _blocking(
    method: Callable[Concatenate[AsyncClient, P], Coroutine[Any, Any, R]],
) -> Callable[Concatenate[Client, P], R]:
    @functools.wraps(method)
    def call(self: Client, /, *args: P.args, **kwargs: P.kwargs) -> R:
        return run_inline(method(self._core, *args, **kwargs))

    return call


def _iterating(
    method: Callable[Concatenate[AsyncClient, P], AsyncGenerator[R, None]],
) -> Callable[Concatenate[Client, P], Generator[R, None, None]]:
    @functools.wraps(method)
    def call(self: Client, /, *args: P.args, **kwargs: P.kwargs) -> Generator[R, None, None]:
        return _iterate(method(self._core, *args, **kwargs))

    return call


class TaskHandle(Generic[R]):
    """Refers to a submitted task. Thread-safe."""

    def __init__(self, core: AsyncTaskHandle[R]) -> None:
        self.id = core.id
        self._core = core

    def __repr__(self) -> str:
        return f"<TaskHandle {self.id}>"

    def result(self, timeout: float | None = None, *, follow: bool = False) -> R:
        """Waits for the task's result.

        Raises `TaskFailedError` or `TaskCancelledError` if it has none, and `TimeoutError` after `timeout` seconds.
        The timeout does not cancel the task. For a held task it raises `TaskHeldError`, a `TaskFailedError`.
        With `follow`, it waits for the task that has replaced this one under its unique key, and so on.
        """
        return run_inline(self._core.result(timeout, follow=follow))

    def published(self, name: str, *, timeout: float | None = None, type: Any = None) -> Any:
        """Waits for a value of `ctx.publish`, and returns its newest version as `type`. It follows a successor.

        Raises `TimeoutError` after `timeout` seconds. If the task ends or is held without the value, it raises like
        `result`. Raises `NotFoundError` if the task has completed without the value, or has dropped it.
        """
        return run_inline(self._core.published(name, timeout=timeout, type=type))

    def follow(self, name: str, *, timeout: float | None = None, type: Any = None) -> Generator[Any, None, None]:
        """Yields what `published` returns, and then each change of the value, until its task has completed.

        A slow reader skips versions, but gets the last one. `timeout` applies to each wait. It raises like `published`.
        """
        return _iterate(self._core.follow(name, timeout=timeout, type=type))

    def published_values(self) -> dict[str, Any]:
        """Returns the values that the task has published so far, by name."""
        return run_inline(self._core.published_values())

    def info(self) -> TaskInfo:
        """Returns the task's current state."""
        return run_inline(self._core.info())

    def cancel(self, reason: str | None = None) -> bool:
        """Cancels the task. Returns False if it had already completed or failed."""
        return run_inline(self._core.cancel(reason))

    def signal(self, name: str, data: object = None, *, message_id: str | None = None) -> SignalReceipt:
        """Stores a signal with data of up to 1 MiB, and wakes the task if it waits for it.

        Signals of one name form a queue. A repeat with the same `message_id` (1 to 256 bytes) is ignored. By default
        each call gets an id of its own, which inside a step is the same in every try.
        Raises `ConflictError` if the task ended without the signal.
        """
        return run_inline(self._core.signal(name, data, message_id=message_id))

    def hold_limit(self, duration: Duration, name: str | None = None) -> None:
        """Starts no task that shares a limit with this running task for `duration`, which is 1 ms to 30 days.

        `name` is like `rate:mail`; the default is the task's first rate, or else its first other limit.
        If the task's own handler calls it and then raises `RetryAfterError`, the attempt does not count as failed.
        """
        run_inline(self._core.hold_limit(duration, name))

    def steps(self) -> Generator[Step, None, None]:
        """Yields the task's durable steps and signals, oldest first."""
        return _iterate(self._core.steps())

    def wait_for_rollback(self, timeout: float | None = None) -> RollbackStatus:
        """Waits for the task, its undos and its defers. Returns `done`, `failed`, or `none` if nothing was to undo.

        Raises `TimeoutError` after `timeout` seconds.
        """
        return run_inline(self._core.wait_for_rollback(timeout))

    def retry(self, *, fresh: bool = False, force: bool = False) -> TaskHandle[R]:
        """Runs a finished task again as a new one, which keeps the finished steps unless `fresh` is true.

        If a retry is under way or has succeeded, it returns that one. `force` keeps stale steps, and creates another
        retry unless the task has steps and did not complete. A held task is resumed, and keeps its id.
        """
        return TaskHandle(run_inline(self._core.retry(fresh=fresh, force=force)))

    def unpin(self) -> None:
        """Lets workers of any version continue a pinned task. Raises `ConflictError` if it has ended."""
        run_inline(self._core.unpin())

    def logs(self) -> Generator[LogEntry, None, None]:
        """Yields the lines that the task log has so far, oldest first."""
        return _iterate(self._core.logs())


class DelayedHandle(TaskHandle[R]):
    """The handle that `Task.delay` returns."""

    def get(self, timeout: float | None = None) -> R:
        """The same as `result`."""
        return self.result(timeout)

    def ready(self) -> bool:
        """Returns whether the task has ended or is held, so that `get` does not wait."""
        return is_settled(self.info())


class Client:
    """A blocking client with the arguments, methods and errors of `AsyncClient`.

    It is thread-safe, survives `fork`, and needs no closing.
    """

    def __init__(
        self,
        url: str | Sequence[str] | None = None,
        *,
        key: str | None = None,
        ca_file: str | os.PathLike[str] | None = None,
        timeout: float = 30.0,
        strict: bool | None = None,
    ) -> None:
        self._core = AsyncClient(url, key=key, ca_file=ca_file, timeout=timeout, strict=strict)
        self._core._call = call_blocking
        self._core._new_signal = BlockingSignal

    def submit(
        self, task_type: str, payload: Mapping[str, Any] | None = None, **options: Unpack[TaskOptions]
    ) -> TaskHandle[Any]:
        """Submits a task and returns when it is durable. Concurrent calls share one request."""
        return TaskHandle(run_inline(self._core.submit(task_type, payload, **options)))

    def submit_many(self, specs: Iterable[TaskSpec]) -> list[TaskHandle[Any]]:
        """Submits independent tasks. Raises `BatchError` if any is not stored; the others stay stored."""
        return [TaskHandle(handle) for handle in run_inline(self._core.submit_many(specs))]

    def _submit_one(self, spec: TaskSpec) -> TaskHandle[Any]:
        return TaskHandle(run_inline(self._core._submit_one(spec)))

    @overload
    def results(
        self,
        handles: Iterable[TaskHandle[R]],
        timeout: float | None = None,
        *,
        return_exceptions: Literal[False] = False,
    ) -> list[R]: ...
    @overload
    def results(
        self, handles: Iterable[TaskHandle[R]], timeout: float | None = None, *, return_exceptions: bool
    ) -> list[Any]: ...
    def results(
        self, handles: Iterable[TaskHandle[Any]], timeout: float | None = None, *, return_exceptions: bool = False
    ) -> list[Any]:
        """Waits for all of the tasks, and returns their results in order. It needs far fewer requests than a loop.

        Then it raises like `handle.result` for the first task without a result. With `return_exceptions`, the list has
        each `TaskFailedError` instead. Raises `TimeoutError` after `timeout` seconds, which cancels no task.
        """
        cores = [x._core for x in check_handles(handles, TaskHandle)]
        return run_inline(self._core.results(cores, timeout, return_exceptions=return_exceptions))

    def handle(self, task_id: str) -> TaskHandle[Any]:
        """Returns a handle for an existing task. It sends no request."""
        return TaskHandle(self._core.handle(task_id))

    def submit_workflow(
        self,
        name: str,
        tasks: Mapping[str, TaskSpec],
        *,
        compensate: bool = False,
        compensations: Mapping[str, TaskSpec] | None = None,
    ) -> Workflow[TaskHandle[Any]]:
        """Submits all tasks or none. Their `depends_on` options list keys of `tasks`.

        `compensations` has, for some of these keys, a task that undoes it if the workflow fails or is cancelled.
        """
        submit = self._core.submit_workflow(name, tasks, compensate=compensate, compensations=compensations)
        workflow = run_inline(submit)
        return Workflow(workflow.id, {step: TaskHandle(handle) for step, handle in workflow.tasks.items()})

    def events(self, *kinds: str, task_id: str | None = None, after: str | None = None) -> Generator[Event, None, None]:
        """Returns an endless iterator over the events from now on, or after the cursor `after`.

        It reconnects and resumes by itself. An event of kind `gap` means that older events were no longer stored.
        """
        return _iterate(run_inline(self._core.events(*kinds, task_id=task_id, after=after)))

    def subscribe(
        self, callback: Callable[[Event], object], *kinds: str, task_id: str | None = None, after: str | None = None
    ) -> Subscription:
        """Calls `callback` in a background thread for each event, in order. Its exceptions are logged."""
        if inspect.iscoroutinefunction(callback):
            raise TypeError("the callback is a coroutine function; subscribe with AsyncClient")
        return run_inline(self._core._subscribe(lambda x: asyncio.to_thread(callback, x), kinds, task_id, after))

    list_tasks = _iterating(AsyncClient.list_tasks)
    list_failures = _blocking(AsyncClient.list_failures)
    retry_failures = _blocking(AsyncClient.retry_failures)
    bulk = _blocking(AsyncClient.bulk)
    declare_task_type = _blocking(AsyncClient.declare_task_type)
    pause_task_type = _blocking(AsyncClient.pause_task_type)
    resume_task_type = _blocking(AsyncClient.resume_task_type)
    worker_versions = _blocking(AsyncClient.worker_versions)
    retire_version = _blocking(AsyncClient.retire_version)
    restore_version = _blocking(AsyncClient.restore_version)
    drain_worker = _blocking(AsyncClient.drain_worker)
    resume_worker = _blocking(AsyncClient.resume_worker)
    get_workflow = _blocking(AsyncClient.get_workflow)
    cancel_workflow = _blocking(AsyncClient.cancel_workflow)
    retry_workflow = _blocking(AsyncClient.retry_workflow)
    set_schedule = _blocking(AsyncClient.set_schedule)
    get_schedule = _blocking(AsyncClient.get_schedule)
    delete_schedule = _blocking(AsyncClient.delete_schedule)
    set_gate = _blocking(AsyncClient.set_gate)
    get_gate = _blocking(AsyncClient.get_gate)
    get_key = _blocking(AsyncClient.get_key)
    set_key = _blocking(AsyncClient.set_key)
    delete_key = _blocking(AsyncClient.delete_key)
    list_keys = _iterating(AsyncClient.list_keys)
    set_monitor = _blocking(AsyncClient.set_monitor)
    get_monitor = _blocking(AsyncClient.get_monitor)
    delete_monitor = _blocking(AsyncClient.delete_monitor)
    push_metric = _blocking(AsyncClient.push_metric)
    metric_history = _blocking(AsyncClient.metric_history)
    list_alerts = _iterating(AsyncClient.list_alerts)
    acknowledge_alert = _blocking(AsyncClient.acknowledge_alert)
    resolve_alert = _blocking(AsyncClient.resolve_alert)
    health_summary = _blocking(AsyncClient.health_summary)
    status = _blocking(AsyncClient.status)
    request = _blocking(AsyncClient.request)
