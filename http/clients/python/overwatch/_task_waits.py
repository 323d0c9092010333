"""Waits for tasks to end. Any number of callers share a few connections."""

from __future__ import annotations

import asyncio
import itertools
import math
import time
from collections.abc import Sequence
from contextlib import suppress
from typing import cast
from urllib.parse import quote

from ._errors import ApiError, UnavailableError
from ._records import TaskInfo
from ._text import encode
from ._transport import Transport

FINAL = ("completed", "failed", "cancelled")

_OWN_WAITS = 8  # callers that wait in a request of their own, which takes one round trip less
_SHARED_WAITS = 4
_READS = 8
_IDS_PER_WAIT = 10_000
_WAIT_SECONDS = 5.0
_CROWDED_WAIT_SECONDS = 0.25  # of the last shared request, which has to take new callers soon
_GATHER_SECONDS = 0.005
_GATHER_SECONDS_PER_ID = 0.000_05  # keeps the cost per second of repeating the ids constant
_LATE_RESPONSE_SECONDS = 2.0
_FIRST_POLL_SECONDS = 0.1
_POLLS_PER_SECOND = 500

_Reports = dict[str, TaskInfo | None]
"""By id, the tasks that need no further waiting. None means that one is worth reading."""


def is_settled(task: TaskInfo) -> bool:
    return task["status"] in FINAL or task.get("held", False)


class _Listener:
    """One caller. `done` has its result when each of its tasks has been reported."""

    def __init__(self, count: int) -> None:
        self.reports: _Reports = {}
        self.done: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._count = count

    def add(self, task_id: str, task: TaskInfo | None) -> None:
        self.reports[task_id] = task
        if len(self.reports) == self._count and not self.done.done():
            self.done.set_result(None)


class TaskWaits:
    """Belongs to the I/O loop. Of a completed task, it may return only `id`, `status` and `result`."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self._reads = asyncio.Semaphore(_READS)
        self._callers = 0
        self._own_waits = 0
        self._responses = 0
        self._listeners: dict[str, set[_Listener]] = {}  # by task
        self._unasked: dict[str, None] = {}  # the tasks with listeners that are in no request, oldest first
        self._asked: set[str] = set()
        self._requests: set[asyncio.Task[None]] = set()
        self._gathering: asyncio.TimerHandle | None = None

    async def wait(self, task_id: str, timeout: float | None) -> TaskInfo | None:
        """Returns the task once it has ended or is held, or None if it has not after `timeout` seconds."""
        seconds = math.inf if timeout is None else max(timeout, 0)
        waiting = asyncio.create_task(self._wait(task_id, time.monotonic() + seconds))
        self._callers += 1
        try:
            await asyncio.wait([waiting], timeout=None if seconds == math.inf else seconds)
            # The last read may queue behind those of other callers. Only a silent cluster ends the wait without it.
            responses = -1
            while not waiting.done() and responses != self._responses:
                responses = self._responses
                await asyncio.wait([waiting], timeout=_LATE_RESPONSE_SECONDS)
            return waiting.result() if waiting.done() else None
        finally:
            self._callers -= 1
            waiting.cancel()

    async def wait_for_all(self, task_ids: Sequence[str], timeout: float | None) -> list[TaskInfo | None]:
        """Like `wait` for each of the tasks. Only those whose results do not come with the wait are read one by one."""
        deadline = time.monotonic() + (math.inf if timeout is None else timeout)
        ids = list(dict.fromkeys(x.lower() for x in task_ids))
        tasks = await self._until_reported(ids, deadline)
        late = [x for x in ids if x not in tasks]  # their turn may not have come
        with suppress(asyncio.TimeoutError):
            for first in range(0, len(late), _IDS_PER_WAIT):
                request = self._request_reports(late[first : first + _IDS_PER_WAIT], 0)
                tasks |= await asyncio.wait_for(request, _LATE_RESPONSE_SECONDS)

        async def read(task_id: str) -> None:
            async with self._reads:
                task = await self._read(_path(task_id), 0)
            tasks[task_id] = task if is_settled(task) else await self.wait(task_id, deadline - time.monotonic())

        reads = [asyncio.create_task(read(x)) for x, task in tasks.items() if task is None]
        try:
            await asyncio.gather(*reads)
        finally:
            for each in reads:
                each.cancel()
        return [tasks.get(x.lower()) for x in task_ids]

    async def _wait(self, task_id: str, deadline: float) -> TaskInfo | None:
        path, pause = _path(task_id), 0.0
        while True:
            if self._own_waits < _OWN_WAITS:
                self._own_waits += 1
                try:
                    wait = max(min(_WAIT_SECONDS, deadline - time.monotonic()), 0)
                    task = await self._read(f"{path}?wait={wait:.3f}", wait)
                finally:
                    self._own_waits -= 1
            else:
                if pause:
                    await asyncio.sleep(min(pause, deadline - time.monotonic()))
                if completed := (await self._until_reported([task_id.lower()], deadline)).get(task_id.lower()):
                    return completed
                async with self._reads:
                    task = await self._read(path, 0)
                longest = max(self._callers / _POLLS_PER_SECOND, _CROWDED_WAIT_SECONDS)
                pause = min(max(2 * pause, _FIRST_POLL_SECONDS), longest)
            if is_settled(task):
                return task
            if time.monotonic() >= deadline:
                return None

    async def _read(self, path: str, wait: float) -> TaskInfo:
        response = await self._transport.request("GET", path, wait=wait)
        self._responses += 1
        return cast(TaskInfo, response.body)

    async def _until_reported(self, ids: Sequence[str], deadline: float) -> _Reports:
        """Returns when all of these distinct tasks have been reported, or at the deadline."""
        if not ids or time.monotonic() >= deadline:
            return {}
        listener = _Listener(len(ids))
        for task_id in ids:
            self._listeners.setdefault(task_id, set()).add(listener)
            if task_id not in self._asked:
                self._unasked[task_id] = None
        self._ask_soon()
        try:
            await asyncio.wait([listener.done], timeout=None if deadline == math.inf else deadline - time.monotonic())
            if listener.done.done():
                listener.done.result()
            return listener.reports
        finally:
            for task_id in ids:
                if listeners := self._listeners.get(task_id):
                    listeners.discard(listener)
                if not listeners:
                    self._listeners.pop(task_id, None)
                    self._unasked.pop(task_id, None)

    def _ask_soon(self) -> None:
        if self._unasked and not self._gathering and len(self._requests) < _SHARED_WAITS:
            seconds = _GATHER_SECONDS + min(len(self._unasked), _IDS_PER_WAIT) * _GATHER_SECONDS_PER_ID
            self._gathering = asyncio.get_running_loop().call_later(seconds, self._start_request)

    def _start_request(self) -> None:
        def on_done(request: asyncio.Task[None]) -> None:
            self._requests.remove(request)
            self._ask_soon()

        self._gathering = None
        if ids := list(itertools.islice(self._unasked, _IDS_PER_WAIT)):
            for task_id in ids:
                del self._unasked[task_id]
            self._asked.update(ids)
            wait = _WAIT_SECONDS if len(self._requests) < _SHARED_WAITS - 1 else _CROWDED_WAIT_SECONDS
            self._requests.add(request := asyncio.create_task(self._ask(ids, wait)))
            request.add_done_callback(on_done)
            self._ask_soon()

    async def _ask(self, ids: list[str], wait: float) -> None:
        reports: _Reports = dict.fromkeys(ids)
        try:
            reports = await self._request_reports(ids, wait)
        except UnavailableError as error:
            for listener in [x for task_id in ids for x in self._listeners.get(task_id, ())]:
                if not listener.done.done():
                    listener.done.set_exception(UnavailableError(str(error), error.code))
        finally:
            self._asked.difference_update(ids)
            for task_id, task in reports.items():
                for listener in self._listeners.pop(task_id, ()):
                    listener.add(task_id, task)
            self._unasked.update({x: None for x in ids if x in self._listeners})

    async def _request_reports(self, ids: list[str], wait: float) -> _Reports:
        body = encode({"ids": ids, "wait": wait, "results": True})
        try:
            reply = (await self._transport.request("POST", "/tasks/wait", body, wait=wait)).body
        except ApiError:
            return dict.fromkeys(ids)  # such as for an invalid id, which its own read reports
        results = {x["id"]: cast(TaskInfo, {**x, "status": "completed"}) for x in reply.get("results", ())}
        return dict.fromkeys([*reply["finished"], *reply["missing"]]) | results


def _path(task_id: str) -> str:
    return f"/tasks/{quote(task_id, safe='')}"
