"""Combines concurrent submits into batch requests. Client-chosen ids make every batch safe to repeat."""

from __future__ import annotations

import asyncio
import os
import random
import time
import uuid
from collections import deque
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ._errors import ApiError, OutcomeUnknownError, OverwatchError, UnavailableError, error_from_problem
from ._text import encode
from ._transport import Transport

_BATCH_TASKS = 1000
_BATCH_BYTES = 1_000_000  # below the default body limit of nginx
_RETRY_SECONDS = 0.2

# Tasks with one of these fields are stored in partition 0, or are best kept with those that are.
_PARTITION_ZERO_FIELDS = {"unique_key", "concurrency", "resources", "snapshot", "rate", "cache", "depends_on"}


class Submission:
    """One encoded task. It gets its id when it is first sent, unless the caller chose one."""

    def __init__(self, fields: Mapping[str, Any]) -> None:
        self.id: str | None = fields.get("id")
        self.body = encode(fields)
        self.any_partition = _PARTITION_ZERO_FIELDS.isdisjoint(fields)
        self.maybe_stored = False


@dataclass
class _Pending:
    task: Submission
    deadline: float
    result: asyncio.Future[str | OverwatchError]


def task_id(counter: int, partition: int, random_bytes: bytes) -> str:
    """Returns a UUIDv7 in Overwatch's layout. `counter` is Unix milliseconds followed by a 12-bit sequence number."""
    high = (counter >> 12) << 16 | 0x7000 | counter & 0xFFF
    low = 1 << 63 | partition << 46 | int.from_bytes(random_bytes[:6], "big") >> 2
    return str(uuid.UUID(int=high << 64 | low))


class Submitter:
    """Keeps one batch in flight; the submits that arrive meanwhile form the next. Belongs to one event loop."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self._queue: deque[_Pending] = deque()
        self._sender: asyncio.Task[None] | None = None
        self._partitions = 0  # not known yet
        self._counter = 0

    def new_id(self, partition: int = 0) -> str:
        self._counter = max(self._counter + 1, time.time_ns() // 1_000_000 << 12)
        return task_id(self._counter, partition, os.urandom(6))

    async def submit(self, tasks: Sequence[Submission]) -> list[str | OverwatchError]:
        """Returns the id of each stored task, or the error for it."""
        loop = asyncio.get_running_loop()
        deadline = time.monotonic() + self._transport.settings.timeout
        entries = [_Pending(task, deadline, loop.create_future()) for task in tasks]
        self._queue += entries
        if self._sender is None or self._sender.done():
            self._sender = loop.create_task(self._send_all())
        try:
            return [await entry.result for entry in entries]
        finally:
            for entry in entries:
                entry.result.cancel()  # a cancelled call's tasks are not sent

    async def _send_all(self) -> None:
        while batch := self._next_batch():
            try:
                results = await self._send([entry.task for entry in batch])
            except UnavailableError as error:
                # Tasks that waited behind this request for their whole timeout fail with it.
                while self._queue and self._queue[0].deadline <= time.monotonic() + 2 * _RETRY_SECONDS:
                    self._fail(self._queue.popleft(), UnavailableError(str(error), error.code))
                for entry in batch:
                    self._fail(entry, error)
                continue
            except Exception as error:  # no caller may be left waiting
                refusal = error if isinstance(error, ApiError) else OutcomeUnknownError(f"bad response: {error!r}")
                for entry in batch:
                    self._fail(entry, refusal)
                continue
            again = []
            for entry, result in zip(batch, results, strict=True):
                if isinstance(result, UnavailableError) and time.monotonic() < entry.deadline:
                    entry.task.maybe_stored |= isinstance(result, OutcomeUnknownError)
                    again.append(entry)
                elif isinstance(result, OverwatchError):
                    self._fail(entry, result)
                elif not entry.result.done():
                    entry.result.set_result(result)
            if again:
                self._queue.extendleft(reversed(again))
                await asyncio.sleep(_RETRY_SECONDS)

    def _next_batch(self) -> list[_Pending]:
        batch: list[_Pending] = []
        size = 0
        while self._queue and len(batch) < _BATCH_TASKS:
            size += len(self._queue[0].task.body) + 48  # with its id
            if batch and size > _BATCH_BYTES:
                break
            if not (entry := self._queue.popleft()).result.done():
                batch.append(entry)
        return batch

    async def _send(self, tasks: Sequence[Submission]) -> list[str | OverwatchError]:
        if not self._partitions:
            try:
                self._partitions = len((await self._transport.request("GET", "/cluster")).body["partitions"])
            except ApiError:
                pass  # partition 0 takes any task, and the submit reports an access error
        for task in tasks:
            if task.id is None:
                task.id = self.new_id(random.randrange(self._partitions or 1) if task.any_partition else 0)
                task.body = b'{"id":"%s",%s' % (task.id.encode(), task.body[1:])
        response = await self._transport.request("POST", "/tasks/batch", b"[%s]" % b",".join(x.body for x in tasks))
        replies = zip(tasks, response.body["tasks"], strict=True)
        return [error_from_problem(reply["error"]) if reply.get("error") else reply["id"] for _, reply in replies]

    @staticmethod
    def _fail(entry: _Pending, error: OverwatchError) -> None:
        if isinstance(error, OutcomeUnknownError) or (entry.task.maybe_stored and isinstance(error, UnavailableError)):
            error = OutcomeUnknownError(f"task {entry.task.id} may have been stored: {error}", error.code)
            error.task_id = entry.task.id
        if not entry.result.done():
            entry.result.set_result(error)
