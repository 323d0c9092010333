# mypy: enable-incomplete-feature=Unpack
"""The client's logic. `_client` exposes the same coroutines as blocking calls; see `_bridge`."""

from __future__ import annotations

import asyncio
import base64
import inspect
import logging
import math
import os
import time
from collections.abc import AsyncGenerator, Awaitable, Callable, Iterable, Mapping, Sequence
from concurrent.futures import Future
from contextlib import aclosing, suppress
from typing import TYPE_CHECKING, Any, Generic, Literal, TypeVar, cast, overload
from urllib.parse import quote, urlencode

from ._bridge import AsyncSignal, Call, Signal, call_async, io_loop, wait_at_most
from ._bulk import BulkAction, bulk_filter, matches_nothing, run_pages
from ._context import current_context
from ._errors import (
    AccessDeniedError,
    ApiError,
    BatchError,
    ConflictError,
    NotFoundError,
    OverwatchError,
    TaskCancelledError,
    TaskFailedError,
    TaskHeldError,
)
from ._events import EventReader
from ._recorder import Recorder
from ._records import Event, KeyValue, LogEntry, RollbackStatus, SignalReceipt, Step, TaskInfo, Workflow
from ._spec import Duration, TaskOptions, TaskSpec, Time, api_fields, task_fields, with_declared_options
from ._step_place import is_muted, new_message_id, new_task_ids, place_in, refuse_if_muted
from ._strict_option import check_strict
from ._submitter import Submission, Submitter
from ._task_waits import FINAL, TaskWaits
from ._text import encode
from ._tracebacks import details_of
from ._transport import Response, Settings, Transport
from ._values import from_json, to_json

if TYPE_CHECKING:
    from typing_extensions import Unpack

H = TypeVar("H")
R = TypeVar("R")
_Deliver = Callable[[Event], Awaitable[object]]

_MAX_REQUESTS = 32
_ROLLBACK_POLL_SECONDS = 0.25
_VALUE_WAIT_SECONDS = (0.25, 5.0)  # in a crowd, and otherwise
_PAGE_SIZE = 1000
_FAILED_MARK = "failed "  # followed by the id of a task or workflow

_logger = logging.getLogger("overwatch.client")


class _Connections:
    """A client's state on the I/O loop of one process."""

    def __init__(self, settings: Settings) -> None:
        self.pid = os.getpid()
        self.transport = Transport(settings)
        self.submitter = Submitter(self.transport)
        self._requests = asyncio.Semaphore(_MAX_REQUESTS)
        self.waits = TaskWaits(self.transport)
        self._value_waits = asyncio.Semaphore(_MAX_REQUESTS)
        self._declaring: dict[str, asyncio.Task[Response]] = {}

    async def request(self, method: str, path: str, body: bytes, idempotent: bool) -> Response:
        async with self._requests:
            return await self.transport.request(method, path, body, idempotent=idempotent)

    async def wait_for_value(self, path: str, after: int, seconds: float) -> Response:
        """Callers that find every connection in use take turns with short waits."""
        deadline = time.monotonic() + min(seconds, _VALUE_WAIT_SECONDS[1])
        async with self._value_waits:
            longest = _VALUE_WAIT_SECONDS[0] if self._value_waits.locked() else math.inf
            wait = max(min(deadline - time.monotonic(), longest), 0)
            return await self.transport.request("GET", f"{path}?wait={wait:.3f}&after={after}", wait=wait)

    async def declare(self, task_type: str) -> None:
        """Concurrent calls for one task type share a request."""
        if task_type not in self._declaring:
            request = self.transport.request("PUT", _path("task-types", task_type))
            self._declaring[task_type] = asyncio.create_task(request)
            self._declaring[task_type].add_done_callback(lambda _: self._declaring.pop(task_type))
        await asyncio.shield(self._declaring[task_type])

    async def new_id(self) -> str:
        return self.submitter.new_id()


class Subscription:
    """Delivers events to a callback until it is cancelled."""

    def __init__(self, delivery: Future[None]) -> None:
        self._delivery = delivery

    def cancel(self) -> None:
        """Stops the delivery. Thread-safe."""
        self._delivery.cancel()


class AsyncTaskHandle(Generic[R]):
    """Refers to a submitted task."""

    def __init__(self, client: AsyncClient, task_id: str, result_type: Any = Any) -> None:
        self.id = task_id
        self._result_type = result_type
        self._client = client
        self._path = _path("tasks", task_id)

    def __repr__(self) -> str:
        return f"<AsyncTaskHandle {self.id}>"

    async def result(self, timeout: float | None = None, *, follow: bool = False) -> R:
        """Waits for the task's result.

        Raises `TaskFailedError` or `TaskCancelledError` if it has none, and `TimeoutError` after `timeout` seconds.
        The timeout does not cancel the task. For a held task it raises `TaskHeldError`, a `TaskFailedError`.
        With `follow`, it waits for the task that has replaced this one under its unique key, and so on.
        """
        deadline = time.monotonic() + (math.inf if timeout is None else timeout)
        task = await self._client._wait(task_id := self.id, timeout)
        while follow and task and task["status"] == "cancelled" and (replacement := task.get("replaced_by")):
            task = await self._client._wait(task_id := replacement, deadline - time.monotonic())
        if task is None:
            raise TimeoutError(f"task {task_id} has not finished after {timeout} s")
        return await self._result_in(task)

    async def _result_in(self, task: TaskInfo) -> R:
        if task["status"] != "completed":
            await self._client._note_reading(task)
            raise _failure_of(task)
        return cast(R, from_json(task["result"], self._result_type, f"the result of task {task['id']}"))

    async def published(self, name: str, *, timeout: float | None = None, type: Any = None) -> Any:
        """Waits for a value of `ctx.publish`, and returns its newest version as `type`. It follows a successor.

        Raises `TimeoutError` after `timeout` seconds. If the task ends or is held without the value, it raises like
        `result`. Raises `NotFoundError` if the task has completed without the value, or has dropped it.
        """
        async with aclosing(self.follow(name, timeout=timeout, type=type)) as values:
            return await anext(values)

    async def follow(self, name: str, *, timeout: float | None = None, type: Any = None) -> AsyncGenerator[Any, None]:
        """Yields what `published` returns, and then each change of the value, until its task has completed.

        A slow reader skips versions, but gets the last one. `timeout` applies to each wait. It raises like `published`.
        """
        task_id, version, what = self.id, 0, f"the published value {name!r}"
        while (page := await self._await_change(task_id, name, version, timeout))["values"]:
            task_id, version, value = page["id"], page["values"][0]["version"], page["values"][0]["value"]
            yield from_json(value, Any if type is None else type, what)
        if not version:
            raise NotFoundError(f"task {page['id']} has completed without publishing {name!r}", "not_found")

    async def _await_change(self, task_id: str, name: str, after: int, timeout: float | None) -> dict[str, Any]:
        """Returns the node's response once it has a newer version, or its task has completed."""
        deadline = time.monotonic() + (math.inf if timeout is None else timeout)
        held: TaskInfo | None = None
        while True:
            path = _path("tasks", task_id) + _path("values", name)
            page = await self._client._wait_for_value(path, after, 0 if held else deadline - time.monotonic())
            if page["values"] or page["status"] == "completed":
                return page
            if held:
                raise _failure_of(held)
            task = await self._client.handle(task_id := page["id"]).info()
            if page["status"] in FINAL:
                raise _failure_of(task)
            if task.get("held"):  # it may have published the value since the read
                held = task
            elif time.monotonic() >= deadline:
                raise TimeoutError(f"task {task_id} has not published {name!r} after {timeout} s")

    async def published_values(self) -> dict[str, Any]:
        """Returns the values that the task has published so far, by name."""
        return {x["name"]: x["value"] for x in (await self._client._object("GET", f"{self._path}/values"))["values"]}

    async def info(self) -> TaskInfo:
        """Returns the task's current state."""
        task = cast(TaskInfo, (await self._client._send("GET", self._path)).body)
        await self._client._note_reading(task)
        return task

    async def cancel(self, reason: str | None = None) -> bool:
        """Cancels the task. Returns False if it had already completed or failed."""
        try:
            await self._client._send("POST", f"{self._path}/cancel", api_fields({"reason": reason}))
        except ConflictError:
            return (await self.info())["status"] == "cancelled"
        return True

    async def signal(self, name: str, data: object = None, *, message_id: str | None = None) -> SignalReceipt:
        """Stores a signal with data of up to 1 MiB, and wakes the task if it waits for it.

        Signals of one name form a queue. A repeat with the same `message_id` (1 to 256 bytes) is ignored. By default
        each call gets an id of its own, which inside a step is the same in every try.
        Raises `ConflictError` if the task ended without the signal.
        """
        body = to_json(data, f"signal {name!r}")
        if message_id is None:
            message_id = new_message_id(self.id, name, body)
        if message_id is None or is_muted():
            return {"id": self.id, "name": name, "status": "pending", "existing": False}
        path, query = self._path + _path("signals", name), {"message_id": message_id}
        return cast(SignalReceipt, await self._client._object("POST", path, body, query=query))

    async def hold_limit(self, duration: Duration, name: str | None = None) -> None:
        """Starts no task that shares a limit with this running task for `duration`, which is 1 ms to 30 days.

        `name` is like `rate:mail`; the default is the task's first rate, or else its first other limit.
        If the task's own handler calls it and then raises `RetryAfterError`, the attempt does not count as failed.
        """
        await self._client._object("POST", f"{self._path}/hold-limit", api_fields({"for": duration, "name": name}))
        if (ctx := current_context.get()) and ctx.id == self.id:
            ctx._has_held_limit = True

    async def steps(self) -> AsyncGenerator[Step, None]:
        """Yields the task's durable steps and signals, oldest first."""
        after = 0
        while after is not None:
            page = await self._client._object("GET", f"{self._path}/steps", query={"after": after})
            for step in page["steps"]:
                if step["kind"] not in ("value", "rollback"):
                    yield step
            after = page["next"]

    async def wait_for_rollback(self, timeout: float | None = None) -> RollbackStatus:
        """Waits for the task, its undos and its defers. Returns `done`, `failed`, or `none` if nothing was to undo.

        Raises `TimeoutError` after `timeout` seconds.
        """
        deadline = None if timeout is None else time.monotonic() + timeout
        while True:
            remaining = None if deadline is None else deadline - time.monotonic()
            task = await self._client._wait(self.id, remaining)
            if task and "rollback" not in task:  # only its result has come
                task = await self.info()
            if task and task["status"] in FINAL and task["rollback"] != "running" and not task.get("settling"):
                await self._client._note_reading(task)
                return task["rollback"]
            if deadline is not None and time.monotonic() >= deadline:
                raise TimeoutError(f"task {self.id} or its rollback has not finished after {timeout} s")
            await self._client._call(asyncio.sleep(_ROLLBACK_POLL_SECONDS))

    async def retry(self, *, fresh: bool = False, force: bool = False) -> AsyncTaskHandle[R]:
        """Runs a finished task again as a new one, which keeps the finished steps unless `fresh` is true.

        If a retry is under way or has succeeded, it returns that one. `force` keeps stale steps, and creates another
        retry unless the task has steps and did not complete. A held task is resumed, and keeps its id.
        """
        body = {"fresh": fresh, "force": force}
        task = await self._client._object("POST", f"{self._path}/retry", body, idempotent=False)
        return AsyncTaskHandle(self._client, task["id"], self._result_type)

    async def unpin(self) -> None:
        """Lets workers of any version continue a pinned task. Raises `ConflictError` if it has ended."""
        await self._client._send("POST", f"{self._path}/unpin")

    async def logs(self) -> AsyncGenerator[LogEntry, None]:
        """Yields the lines that the task log has so far, oldest first."""
        query: dict[str, Any] = {"oldest": "true", "after": 0, "limit": _PAGE_SIZE}
        parts: list[str] = []  # of a line that the node split
        while True:
            page = await self._client._object("GET", f"{self._path}/logs", query=query)
            for entry in page["entries"]:
                parts.append(entry["message"])
                if entry["data"] != {"continued": True} or (entry is page["entries"][-1] and not page.get("more")):
                    entry["message"], parts = "".join(parts), []
                    yield entry
            if not page.get("more"):
                return
            query["after"] = page["next"]


class AsyncClient:
    """A client for asyncio. It works on any event loop, survives `fork`, and needs no closing.

    `url` is one address, a list, or a comma-separated string. `key` is an access key. `ca_file` is a PEM file that
    replaces the system's CAs. They default to `OVERWATCH_URL` (else the local node), `OVERWATCH_KEY` and
    `OVERWATCH_CA_FILE`. A request is retried across the addresses for `timeout` seconds.

    Methods raise a subclass of `ApiError` when the cluster refuses, and `UnavailableError` when it cannot be reached.
    """

    _is_eager = False

    def __init__(
        self,
        url: str | Sequence[str] | None = None,
        *,
        key: str | None = None,
        ca_file: str | os.PathLike[str] | None = None,
        timeout: float = 30.0,
        strict: bool | None = None,
    ) -> None:
        check_strict(strict)
        self._settings = Settings.resolve(url, key, ca_file, timeout)
        self._call: Call = call_async
        self._new_signal: Callable[[], Signal] = AsyncSignal
        self._submit_hooks: Sequence[Callable[[dict[str, Any]], object]] = ()
        self._declared_options: Mapping[str, TaskOptions] = {}  # by task type
        self._recorder = Recorder()
        self._connections = _Connections(self._settings)

    # Tasks

    async def submit(
        self, task_type: str, payload: Mapping[str, Any] | None = None, **options: Unpack[TaskOptions]
    ) -> AsyncTaskHandle[Any]:
        """Submits a task and returns when it is durable. Concurrent calls share one request."""
        return await self._submit_one(TaskSpec(task_type, payload, **options))

    async def submit_many(self, specs: Iterable[TaskSpec]) -> list[AsyncTaskHandle[Any]]:
        """Submits independent tasks. Raises `BatchError` if any is not stored; the others stay stored."""
        specs = list(specs)
        results = await self._submit_or_record(specs)
        if errors := [x for x in results if isinstance(x, OverwatchError)]:
            raise BatchError(f"{len(errors)} of {len(results)} submits failed; the first: {errors[0]}", results)
        return [AsyncTaskHandle(self, str(x), spec._result_type) for x, spec in zip(results, specs, strict=True)]

    @overload
    async def results(
        self,
        handles: Iterable[AsyncTaskHandle[R]],
        timeout: float | None = None,
        *,
        return_exceptions: Literal[False] = False,
    ) -> list[R]: ...
    @overload
    async def results(
        self, handles: Iterable[AsyncTaskHandle[R]], timeout: float | None = None, *, return_exceptions: bool
    ) -> list[Any]: ...
    async def results(
        self, handles: Iterable[AsyncTaskHandle[Any]], timeout: float | None = None, *, return_exceptions: bool = False
    ) -> list[Any]:
        """Waits for all of the tasks, and returns their results in order. It needs far fewer requests than a loop.

        Then it raises like `handle.result` for the first task without a result. With `return_exceptions`, the list has
        each `TaskFailedError` instead. Raises `TimeoutError` after `timeout` seconds, which cancels no task.
        """
        handles = check_handles(handles, AsyncTaskHandle)
        tasks = await self._wait_for_all([x.id for x in handles], timeout)
        if None in tasks:
            raise TimeoutError(f"{tasks.count(None)} of {len(tasks)} tasks have not finished after {timeout} s")
        results = []
        for handle, task in zip(handles, cast(list[TaskInfo], tasks), strict=True):
            try:
                results.append(await handle._result_in(task))
            except TaskFailedError as error:
                if not return_exceptions:
                    raise
                results.append(error)
        return results

    def handle(self, task_id: str) -> AsyncTaskHandle[Any]:
        """Returns a handle for an existing task. It sends no request."""
        return AsyncTaskHandle(self, task_id)

    async def list_tasks(self, /, **filters: Any) -> AsyncGenerator[TaskInfo, None]:
        """Yields tasks, newest first. `filters` are those of `GET /tasks`, such as `status=["queued", "running"]`."""
        query: dict[str, Any] = {"limit": _PAGE_SIZE, **filters}
        while not matches_nothing(filters):
            page = await self._send("GET", "/tasks", query=query)
            for task in page.body:
                yield task
            query["cursor"] = page.headers.get("overwatch-next-cursor")
            if not query["cursor"]:
                return

    async def list_failures(self, /, **filters: Any) -> dict[str, Any]:
        """Returns the `groups` of failed tasks that have not recovered, by task type and error, largest first.

        `filters` are those of `GET /failures`, such as `task_type`, `created_from` and `q`.
        """
        if matches_nothing(filters):
            return {"groups": [], "total": 0, "total_groups": 0, "complete": True}
        return await self._object("GET", "/failures", query=filters)

    async def retry_failures(
        self, group_id: str, *, fresh: bool = False, force: bool = False, spread: Duration | None = None
    ) -> dict[str, Any]:
        """Retries a group's tasks like `handle.retry`. Returns `matched`, `done`, `skipped`, `failed`, `failures`.

        With `spread` (up to 30 days), the retries start evenly over that time. `superseded` counts the tasks that were
        left out because a newer one has their unique key.
        """
        body = api_fields({"fresh": fresh, "force": force, "spread": spread})
        path = _path("failures", group_id) + "/retry"
        return await run_pages(lambda page: self._object("POST", path, page, idempotent=False), body)

    async def bulk(
        self, action: BulkAction, filters: Mapping[str, Any] | None = None, /, **fields: Any
    ) -> dict[str, Any]:
        """Applies an action to all tasks that match `filters`, which are those of `list_tasks`, and reports like
        `retry_failures`. A filter that is None raises `ValueError`. A retry without a `status` takes failed tasks.

        `fields` are those of `POST /tasks/bulk`, such as `dry_run`, `reason`, `ids`, and `all=True` for all tasks.
        """
        body: dict[str, Any] = {**api_fields(fields), "action": action}
        if filters is not None:
            body["filter"] = bulk_filter(filters)
        return await run_pages(lambda page: self._object("POST", "/tasks/bulk", page, idempotent=False), body)

    # Task types

    async def declare_task_type(self, task_type: str) -> None:
        """Lets the cluster accept tasks of a type before its first worker starts. A `Task` does this by itself."""
        if not self._recorder.is_active:
            await self._call(self._io.declare(task_type))

    async def pause_task_type(self, task_type: str) -> None:
        """Starts no more attempts of this type. Running ones continue, and submits are accepted."""
        await self._send("POST", _path("task-types", task_type) + "/pause")

    async def resume_task_type(self, task_type: str) -> None:
        """Ends a pause."""
        await self._send("POST", _path("task-types", task_type) + "/resume")

    # Workers

    async def worker_versions(self) -> dict[str, Any]:
        """Returns the `versions`, each with its `workers`, `running` attempts and unfinished `pinned` tasks."""
        return await self._object("GET", "/worker-versions")

    async def retire_version(self, version: str) -> dict[str, Any]:
        """Gives the version's workers only the tasks that are pinned to it.

        That applies to the `retired_types`, which another worker serves now, and not to the `kept_types`.
        """
        return await self._object("POST", _path("worker-versions", version) + "/retire")

    async def restore_version(self, version: str) -> dict[str, Any]:
        """Undoes `retire_version`."""
        return await self._object("POST", _path("worker-versions", version) + "/restore")

    async def drain_worker(self, name: str) -> dict[str, Any]:
        """Gives the workers of this name no more attempts. Running ones continue."""
        return await self._object("POST", "/workers/drain", {"name": name})

    async def resume_worker(self, name: str) -> dict[str, Any]:
        """Undoes `drain_worker`."""
        return await self._object("POST", "/workers/resume", {"name": name})

    # Workflows and schedules

    async def submit_workflow(
        self,
        name: str,
        tasks: Mapping[str, TaskSpec],
        *,
        compensate: bool = False,
        compensations: Mapping[str, TaskSpec] | None = None,
    ) -> Workflow[AsyncTaskHandle[Any]]:
        """Submits all tasks or none. Their `depends_on` options list keys of `tasks`.

        `compensations` has, for some of these keys, a task that undoes it if the workflow fails or is cancelled.
        """
        steps: dict[str, dict[str, Any]]
        steps = {step: {**self._fields(spec), "name": step} for step, spec in tasks.items()}
        undos = compensations or {}
        for step, spec in undos.items():
            if step not in steps:
                raise ValueError(f"compensations names {step!r}; the workflow has {', '.join(steps)}")
            steps[step]["compensation"] = {**self._fields(spec), "name": spec.options.get("name", f"undo {step}")}
        specs, content = [*tasks.values(), *undos.values()], [name, list(tasks), list(undos)]
        workflow_id = await self._id_in_step("workflows", specs, content) or await self._call(self._io.new_id())
        body = {"id": workflow_id, "name": name, "compensate": compensate or bool(undos), "tasks": [*steps.values()]}
        if self._recorder.is_active:
            stored = self._recorder.add_workflow(body)
        else:
            stored = await self._send_specs("POST", "/workflows", body, specs)
        handles: dict[str, AsyncTaskHandle[Any]]
        handles = {x["name"]: AsyncTaskHandle(self, x["id"], tasks[x["name"]]._result_type) for x in stored["tasks"]}
        return Workflow(stored["id"], handles)

    async def get_workflow(self, workflow_id: str) -> dict[str, Any]:
        """Returns a workflow's status and the status of each of its tasks."""
        workflow = await self._object("GET", _path("workflows", workflow_id))
        await self._note_reading(workflow)
        return workflow

    async def cancel_workflow(self, workflow_id: str, reason: str | None = None) -> bool:
        """Cancels a workflow's unfinished tasks. Returns False if it had already completed or failed."""
        try:
            await self._send("POST", _path("workflows", workflow_id) + "/cancel", api_fields({"reason": reason}))
        except ConflictError:
            return bool((await self.get_workflow(workflow_id))["status"] == "cancelled")
        return True

    async def retry_workflow(self, workflow_id: str, *, fresh: bool = False, force: bool = False) -> dict[str, Any]:
        """Reruns what failed, was cancelled or was undone, and what follows it. Rerun tasks get new ids."""
        body = {"fresh": fresh, "force": force}
        return await self._object("POST", _path("workflows", workflow_id) + "/retry", body, idempotent=False)

    async def set_schedule(
        self, /, name: str, task: TaskSpec, *, cron: str | None = None, interval: Duration | None = None, **fields: Any
    ) -> dict[str, Any]:
        """Creates or replaces a schedule. `fields` are those of `PUT /schedules/{name}`, such as `time_zone`."""
        task = with_declared_options(task, self._declared_options)
        body = {**api_fields({"cron": cron, "interval": interval, **fields}), "task": task_fields(task)}
        return await self._send_specs("PUT", _path("schedules", name), body, [task])

    async def get_schedule(self, name: str) -> dict[str, Any]:
        """Returns a schedule with its next run and its history."""
        return await self._object("GET", _path("schedules", name))

    async def delete_schedule(self, name: str) -> None:
        """Deletes a schedule if it exists."""
        await self._delete(_path("schedules", name))

    # Gates and the key-value store

    async def set_gate(self, name: str, *, open: bool, reason: str | None = None) -> dict[str, Any]:
        """Opens or closes a manual gate, and creates it if needed."""
        return await self._object("PUT", _path("gates", name), api_fields({"open": open, "reason": reason}))

    async def get_gate(self, name: str) -> dict[str, Any]:
        """Returns a gate with its history."""
        return await self._object("GET", _path("gates", name))

    async def get_key(self, key: str) -> KeyValue | None:
        """Returns the entry, or None if the key does not exist."""
        try:
            return _key_value(await self._object("GET", _path("keys", key)))
        except NotFoundError:
            return None

    async def set_key(self, key: str, value: str | bytes, *, version: int | None = None) -> int:
        """Stores a value of up to 1 MiB and returns its version. A string is stored as UTF-8.

        With `version` it raises `ConflictError` unless the key has that version; 0 means that it must not exist.
        """
        body = {"value": value} if isinstance(value, str) else {"value_base64": base64.b64encode(value).decode()}
        response = await self._send("PUT", _path("keys", key), body, {"version": version}, idempotent=version is None)
        return int(response.body["version"])

    async def delete_key(self, key: str, *, version: int | None = None) -> None:
        """Deletes a key if it exists. With `version` it raises `ConflictError` unless the key has that version."""
        await self._delete(_path("keys", key), version)

    async def list_keys(self, prefix: str = "") -> AsyncGenerator[KeyValue, None]:
        """Yields the entries whose key starts with `prefix`, in key order."""
        query = {"prefix": prefix or None}
        while True:
            page = (await self._send("GET", "/keys", query=query)).body
            for entry in page["keys"]:
                yield _key_value(entry)
            query["after"] = page["next"]
            if not page["next"]:
                return

    # Events

    async def events(
        self, *kinds: str, task_id: str | None = None, after: str | None = None
    ) -> AsyncGenerator[Event, None]:
        """Returns an endless iterator over the events from now on, or after the cursor `after`.

        It reconnects and resumes by itself. An event of kind `gap` means that older events were no longer stored.
        """

        async def iterate() -> AsyncGenerator[Any, None]:
            loop = io_loop()
            reader = await self._open_events(kinds, task_id, after)
            try:
                yield None
                while True:
                    yield await self._call(reader.next())
            finally:
                loop.call_soon_threadsafe(reader.close)

        events = iterate()
        await anext(events)  # fixes the start position; closing the iterator closes the stream from here on
        return events

    async def subscribe(
        self, callback: Callable[[Event], object], *kinds: str, task_id: str | None = None, after: str | None = None
    ) -> Subscription:
        """Calls or awaits `callback` on this event loop for each event, in order. Its exceptions are logged."""
        loop = asyncio.get_running_loop()

        async def deliver(event: Event) -> None:
            if inspect.isawaitable(result := callback(event)):
                await result

        async def deliver_on_loop(event: Event) -> None:
            if loop.is_closed():
                raise asyncio.CancelledError
            await asyncio.wrap_future(asyncio.run_coroutine_threadsafe(deliver(event), loop))

        return await self._subscribe(deliver_on_loop, kinds, task_id, after)

    # Monitoring

    async def set_monitor(self, /, name: str, kind: str, target: str = "", **fields: Any) -> dict[str, Any]:
        """Creates or replaces a monitor. `fields` are those of `PUT /monitors/{name}`, such as `interval`."""
        return await self._object("PUT", _path("monitors", name), api_fields(dict(fields, kind=kind, target=target)))

    async def get_monitor(self, name: str) -> dict[str, Any]:
        """Returns a monitor with its latest readings."""
        return await self._object("GET", _path("monitors", name))

    async def delete_monitor(self, name: str) -> None:
        """Deletes a monitor if it exists."""
        await self._delete(_path("monitors", name))

    async def push_metric(self, /, resource_id: str, name: str, value: float, **fields: Any) -> dict[str, Any]:
        """Reports a value and returns the resource's `status`.

        `fields` are those of `POST /monitors/values`, such as `resource_type`, `unit`, `warning` and `critical`.
        """
        body = api_fields(dict(fields, resource_id=resource_id, name=name, value=value))
        return await self._object("POST", "/monitors/values", body)

    async def metric_history(
        self,
        resource: str,
        name: str,
        *,
        start: Time | None = None,
        end: Time | None = None,
        step: Duration | None = None,
    ) -> dict[str, Any]:
        """Returns the `points` of a metric, by default of the last 6 hours. `resource` is `TYPE/ID`."""
        query = {"resource": resource, "name": name, "from": start, "to": end, "step": step}
        return await self._object("GET", "/metrics/series", query=query)

    async def list_alerts(self, /, **filters: Any) -> AsyncGenerator[dict[str, Any], None]:
        """Yields alerts, newest first; by default the unresolved ones. `filters` are those of `GET /alerts`."""
        while True:
            page = (await self._send("GET", "/alerts", query=filters)).body
            for alert in page["alerts"]:
                yield alert
            filters["cursor"] = page["next"]
            if not page["next"]:
                return

    async def acknowledge_alert(self, alert_id: str, reason: str = "") -> dict[str, Any]:
        """Acknowledges an alert, which stops further notifications about it."""
        return await self._object("POST", _path("alerts", alert_id) + "/ack", {"reason": reason}, idempotent=False)

    async def resolve_alert(self, alert_id: str, reason: str = "") -> dict[str, Any]:
        """Resolves an alert."""
        return await self._object("POST", _path("alerts", alert_id) + "/resolve", {"reason": reason}, idempotent=False)

    async def health_summary(self) -> dict[str, Any]:
        """Returns the counts of monitored resources and metrics, and the unresolved alerts."""
        return await self._object("GET", "/health/summary")

    async def status(self) -> dict[str, Any]:
        """Returns the node's status and the scheduler's counters."""
        return await self._object("GET", "/status")

    async def request(self, /, method: str, path: str, body: object = None, **query: Any) -> Any:
        """Calls any JSON route below `/api/overwatch`. Only GET is repeated if the response is lost."""
        if not (method.isascii() and method.isalpha() and path.startswith("/")) or "?" in path:
            raise ValueError(f"expected a method and a path such as GET /stats, not {method!r} {path!r}")
        method = method.upper()
        return (await self._send(method, quote(path, "/%:"), body, query, idempotent=method == "GET")).body

    # Implementation

    @property
    def _io(self) -> _Connections:
        if self._connections.pid != os.getpid():
            self._connections = _Connections(self._settings)
        return self._connections

    @property
    def _cluster(self) -> _Connections:
        """`_io` for the client's own requests."""
        self._recorder.refuse_requests()
        return self._io

    async def _send(
        self,
        method: str,
        path: str,
        body: object = None,
        query: Mapping[str, object] | None = None,
        idempotent: bool = True,
    ) -> Response:
        if method != "GET":
            refuse_if_muted(f"{method} {path}")
        parameters = api_fields(query or {})
        if isinstance(parameters.get("context"), dict):
            parameters.update({f"context.{name}": value for name, value in parameters.pop("context").items()})
        if parameters:
            path += "?" + urlencode({key: _query_value(key, x) for key, x in parameters.items()}, True, quote_via=quote)
        return await self._call(self._cluster.request(method, path, b"" if body is None else encode(body), idempotent))

    async def _wait(self, task_id: str, timeout: float | None) -> TaskInfo | None:
        return await self._call(self._cluster.waits.wait(task_id, timeout))

    async def _wait_for_all(self, task_ids: Sequence[str], timeout: float | None) -> list[TaskInfo | None]:
        return await self._call(self._cluster.waits.wait_for_all(task_ids, timeout))

    async def _object(self, method: str, path: str, body: object = None, **options: Any) -> dict[str, Any]:
        return cast(dict[str, Any], (await self._send(method, path, body, **options)).body)

    async def _wait_for_value(self, path: str, after: int, seconds: float) -> dict[str, Any]:
        return cast(dict[str, Any], (await self._call(self._cluster.wait_for_value(path, after, seconds))).body)

    async def _delete(self, path: str, version: int | None = None) -> None:
        with suppress(NotFoundError):
            await self._send("DELETE", path, query={"version": version}, idempotent=version is None)

    def _fields(self, spec: TaskSpec, parses_payload: bool = True) -> dict[str, Any]:
        fields = task_fields(with_declared_options(spec, self._declared_options), parses_payload)
        if spec._stamps:
            fields["payload"] = {**spec.payload, **spec._stamps}
        if parent := current_context.get():
            fields["origin"] = {"kind": "task", "id": parent.id}
        for hook in self._submit_hooks:
            fields.setdefault("context", {})
            hook(fields)
        if parent and "traceparent" in parent.context and "traceparent" not in fields.get("context", {}):
            trace = {name: parent.context[name] for name in ("traceparent", "tracestate") if name in parent.context}
            fields["context"] = {**fields.get("context", {}), **trace}
        return fields

    async def _submit_fields(self, spec: TaskSpec, parses_payload: bool = True) -> dict[str, Any]:
        """Like `_fields`, for a task that is no child and belongs to no workflow."""
        fields = self._fields(spec, parses_payload)
        may_repeat = bool(fields.get("unique_for") or fields.get("signal"))
        if "id" not in fields and (task_id := await self._id_in_step("tasks", [spec], may_repeat=may_repeat)):
            fields["id"] = task_id
        return fields

    async def _id_in_step(
        self, collection: str, specs: Sequence[TaskSpec], content: object = None, may_repeat: bool = False
    ) -> str | None:
        """Returns the id that makes the submit of a step idempotent, and reports a submit outside steps.

        It passes over the tasks whose failure an earlier try has read, or a step that waits for one could never
        succeed. A rollback task cannot store what it has read, so there every failure counts.
        """
        if not (specs and (ctx := current_context.get())) or is_muted():
            return None
        if not (place := place_in(ctx._steps.history)):
            ctx._steps.note_submit(specs[0].task_type, may_repeat)
        elif place.key:
            # Times are often computed from the clock, and then differ in each try.
            timeless = [{**task_fields(x), "scheduled_at": 0, "deadline": 0} for x in specs]
            for fields in timeless:
                fields.pop("share_keys", None)  # it follows from the keys, and stored ids were derived without it
            for candidate in new_task_ids(place, [content, timeless]):
                is_spent = ("mark", _FAILED_MARK + candidate) in ctx._steps.history.records
                if not (is_spent or (ctx.rolling_back and await self._has_failed(_path(collection, candidate)))):
                    place.task_ids.add(candidate)
                    return candidate
        return None

    async def _note_reading(self, found: Mapping[str, Any]) -> None:
        """Stores that a step has read the failure of a task or workflow that it has submitted."""
        ctx = current_context.get()
        if ctx and not ctx.rolling_back and _is_failed(found) and (place := place_in(ctx._steps.history)):
            for own in place.task_ids.intersection([found["id"], found.get("workflow")]):
                place.task_ids.discard(own)
                stored = ctx._steps.history.post({"kind": "mark", "name": _FAILED_MARK + own, "final": True})
                await self._call(wait_at_most(stored, None))

    async def _has_failed(self, path: str) -> bool:
        try:
            return not self._recorder.is_active and _is_failed(await self._object("GET", path))
        except (NotFoundError, AccessDeniedError):  # a worker's key may still submit through an outbox
            return False

    async def _submit_one(self, spec: TaskSpec) -> AsyncTaskHandle[Any]:
        [result] = await self._submit_or_record([spec])
        if isinstance(result, OverwatchError):
            raise result
        return AsyncTaskHandle(self, result, spec._result_type)

    async def _submit_or_record(self, specs: Sequence[TaskSpec]) -> list[str | OverwatchError]:
        if is_muted():
            return [str(spec.options.get("id") or self._io.submitter.new_id()) for spec in specs]
        if self._recorder.is_active:
            return [self._recorder.add(await self._submit_fields(spec)) for spec in specs]
        return await self._submit(specs)

    async def _submit(self, specs: Sequence[TaskSpec]) -> list[str | OverwatchError]:
        tasks = [Submission(await self._submit_fields(spec, parses_payload=bool(self._submit_hooks))) for spec in specs]
        results = await self._store(tasks) if tasks else []
        unknown = [i for i, result in enumerate(results) if _is_unknown_type(result) and specs[i]._declares_type]
        if unknown:
            with suppress(OverwatchError):  # the second submit reports the failure for each task
                await self._declare(specs[i] for i in unknown)
            repeated = await self._store([tasks[i] for i in unknown])
            for i, result in zip(unknown, repeated, strict=True):
                results[i] = result
        return results

    async def _store(self, tasks: Sequence[Submission]) -> list[str | OverwatchError]:
        done = self._new_signal()
        ticket = self._cluster.submitter.submit(tasks, done.set)
        try:
            await done.wait()
        finally:
            ticket.cancelled = True
        return ticket.results

    async def _send_specs(self, method: str, path: str, body: object, specs: Iterable[TaskSpec]) -> dict[str, Any]:
        try:
            return await self._object(method, path, body)
        except ApiError as error:
            if not _is_unknown_type(error):
                raise
        await self._declare(spec for spec in specs if spec._declares_type)
        return await self._object(method, path, body)

    async def _declare(self, specs: Iterable[TaskSpec]) -> None:
        for task_type in {spec.task_type for spec in specs}:
            await self.declare_task_type(task_type)

    async def _open_events(self, kinds: Sequence[str], task_id: str | None, after: str | None) -> EventReader:
        query = api_fields({"kinds": ",".join(kinds) or None, "task": task_id})
        reader = EventReader(self._cluster.transport, query, after or None)
        await self._call(reader.open())
        return reader

    async def _subscribe(
        self, deliver: _Deliver, kinds: Sequence[str], task_id: str | None, after: str | None
    ) -> Subscription:
        delivery = _deliver_events(await self._open_events(kinds, task_id, after), deliver)
        return Subscription(asyncio.run_coroutine_threadsafe(delivery, io_loop()))


def check_handles(handles: Iterable[H], kind: type) -> list[H]:
    checked = list(handles)
    for handle in checked:
        if not isinstance(handle, kind):
            raise TypeError(f"handles has {handle!r}; give instances of {kind.__name__}, such as client.handle(ID)")
    return checked


def _is_failed(found: Mapping[str, Any]) -> bool:
    return found["status"] in ("failed", "cancelled") and not found.get("replaced_by")


def _failure_of(task: TaskInfo) -> TaskFailedError:
    label = f"task {task['name']} ({task['id']})"
    if task["status"] == "cancelled":
        reason = f": {task['cancel_reason']}" if task["cancel_reason"] else ""
        return TaskCancelledError(f"{label} was cancelled{reason}", task["id"], "cancelled")
    error = task["error"] or {"kind": "exception", "message": ""}
    if task.get("held"):
        fix = "retry the task to resume it, or cancel it to undo its steps"
        return TaskHeldError(f"{label} is held after it failed: {error['message']} ({fix})", task["id"], error["kind"])
    return TaskFailedError(f"{label} failed: {error['message']}", task["id"], error["kind"])


async def _deliver_events(reader: EventReader, deliver: _Deliver) -> None:
    try:
        while True:
            event = await reader.next()
            try:
                await deliver(event)
            except Exception as error:
                _logger.error("the callback for the event %s failed", event["kind"], exc_info=details_of(error))
    except Exception:
        _logger.exception("the event subscription has ended")
    finally:
        reader.close()


def _path(collection: str, name: str) -> str:
    if not name:
        raise ValueError(f"the name or id for /{collection} is empty")
    return f"/{collection}/{quote(name, safe='')}"


def _query_value(name: str, value: object) -> object:
    """The commas in the elements of a list are escaped, in the filters whose names the node would split."""
    if isinstance(value, list | set | frozenset) and name in ("tags", "assigned_to", "subsystem", "waits_for"):
        return [x.replace(",", "\\,") if isinstance(x, str) else x for x in value]
    return str(value).lower() if isinstance(value, bool) else value


def _is_unknown_type(result: object) -> bool:
    return isinstance(result, ApiError) and result.code == "unknown_type"


def _key_value(entry: Mapping[str, Any]) -> KeyValue:
    value = base64.b64decode(entry["value_base64"]) if "value_base64" in entry else entry["value"].encode()
    return KeyValue(entry["key"], value, entry["version"])
