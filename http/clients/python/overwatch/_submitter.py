"""Combines concurrent submits into batch requests. Client-chosen ids make every batch safe to repeat."""

from __future__ import annotations

import asyncio
import os
import random
import time
from collections import deque
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ._bridge import io_loop
from ._errors import ApiError, OutcomeUnknownError, OverwatchError, UnavailableError, error_from_problem
from ._text import encode
from ._transport import Transport

_BATCH_TASKS = 1000
_BATCH_BYTES = 1_000_000  # below the default body limit of nginx
_SPARE_BYTES = 10_000  # a larger batch would take too long to detect a dropped connection
_RETRY_SECONDS = 0.2
_IMPORT_TASKS = 100  # from here on, or from half of `_BATCH_BYTES`, a batch is part of an import
_IMPORT_TIMEOUTS = 20  # for so many timeouts, such a batch waits for an overloaded cluster

# Tasks with one of these fields are stored in partition 0, or are best kept with those that are.
_PARTITION_ZERO_FIELDS = {"unique_key", "concurrency", "resources", "snapshot", "rate", "cache", "depends_on"}
_PARTITION_ZERO_FIELDS |= {"cpu_requirement", "memory_requirement", "io_requirement"}  # aliases within `resources`


class Submission:
    """One encoded task. It gets its id when it is first sent, unless the caller chose one."""

    def __init__(self, fields: Mapping[str, Any]) -> None:
        self.id: str | None = fields.get("id")
        if isinstance(payload := fields.get("payload"), bytes):  # it is JSON text already
            others = encode({name: x for name, x in fields.items() if name != "payload"})
            self.body = b'%s,"payload":%s}' % (others[:-1], payload)
        else:
            self.body = encode(fields)
        self.any_partition = _PARTITION_ZERO_FIELDS.isdisjoint(fields)
        self.has_unique_key = bool(fields.get("unique_key"))
        self.maybe_stored = False


def may_take_spare(body: bytes, tasks: Sequence[Submission]) -> bool:
    # If a unique key is held, the node does not store the id. A late copy of the request could then create a task.
    return len(body) <= _SPARE_BYTES and not any(x.has_unique_key for x in tasks)


class Ticket:
    """One call of `Submitter.submit`. `on_done` is called on the I/O loop when every task has its result."""

    def __init__(self, count: int, on_done: Callable[[], object]) -> None:
        self.results: list[str | OverwatchError] = [""] * count  # the id of each stored task, or the error for it
        self.cancelled = False  # its tasks that are not sent yet are dropped
        self._missing = count
        self._on_done = on_done

    def settle(self, index: int, result: str | OverwatchError) -> None:
        self.results[index] = result
        self._missing -= 1
        if not self._missing:
            self._on_done()


@dataclass
class _Pending:
    task: Submission
    submitted_at: float
    ticket: Ticket
    index: int


def task_id(counter: int, partition: int, random_bytes: bytes) -> str:
    """Returns a UUIDv7 in Overwatch's layout. `counter` is Unix milliseconds followed by a 12-bit sequence number."""
    high = (counter >> 12) << 16 | 0x7000 | counter & 0xFFF
    low = 1 << 63 | partition << 46 | int.from_bytes(random_bytes[:6], "big") >> 2
    digits = f"{high:016x}{low:016x}"
    return f"{digits[:8]}-{digits[8:12]}-{digits[12:16]}-{digits[16:20]}-{digits[20:]}"


class Submitter:
    """Keeps one batch in flight; the submits that arrive meanwhile form the next. It runs on the I/O loop."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self._queue: deque[_Pending] = deque()
        self._sender: asyncio.Task[None] | None = None
        self._awake = False  # the sender will look at the queue again
        self._partitions = 0  # not known yet
        self._counter = 0
        self._stored_at = 0.0  # when the cluster last accepted a task

    def new_id(self, partition: int = 0, random_bytes: bytes = b"") -> str:
        self._counter = max(self._counter + 1, time.time_ns() // 1_000_000 << 12)
        return task_id(self._counter, partition, random_bytes or os.urandom(6))

    def submit(self, tasks: Sequence[Submission], on_done: Callable[[], object]) -> Ticket:
        """Queues one or more tasks. Thread-safe. While a batch is in flight, it does not wake the I/O loop."""
        ticket = Ticket(len(tasks), on_done)
        now = time.monotonic()
        self._queue.extend([_Pending(task, now, ticket, index) for index, task in enumerate(tasks)])
        if not self._awake:
            io_loop().call_soon_threadsafe(self._start_sender)
        return ticket

    def _start_sender(self) -> None:
        if self._queue and (self._sender is None or self._sender.done()):
            self._awake = True
            self._sender = asyncio.create_task(self._send_all())

    def _stalled_seconds(self, entry: _Pending) -> float:
        """How long the task has waited while no other one was stored. The time behind a moving queue does not count."""
        return time.monotonic() - max(entry.submitted_at, self._stored_at)

    async def _send_all(self) -> None:
        timeout = self._transport.settings.timeout
        while batch := self._next_batch():
            is_import = len(batch) >= _IMPORT_TASKS or sum(len(x.task.body) for x in batch) >= _BATCH_BYTES / 2
            overload = timeout * _IMPORT_TIMEOUTS if is_import else timeout
            try:
                results = await self._send([entry.task for entry in batch], overload)
            except UnavailableError as error:
                # Tasks that waited behind this request for their whole timeout fail with it.
                while self._queue and self._stalled_seconds(self._queue[0]) >= timeout - 2 * _RETRY_SECONDS:
                    self._fail(self._queue.popleft(), UnavailableError(str(error), error.code))
                for entry in batch:
                    self._fail(entry, error)
                continue
            except Exception as error:  # no caller may be left waiting
                refusal = error if isinstance(error, ApiError) else OutcomeUnknownError(f"bad response: {error!r}")
                for entry in batch:
                    self._fail(entry, refusal)
                continue
            if any(isinstance(result, str) for result in results):
                self._stored_at = time.monotonic()
            again = []
            for entry, result in zip(batch, results, strict=True):
                if isinstance(result, UnavailableError) and self._stalled_seconds(entry) < (
                    overload if result.code == "overloaded" else timeout
                ):
                    entry.task.maybe_stored |= isinstance(result, OutcomeUnknownError)
                    again.append(entry)
                elif isinstance(result, OverwatchError):
                    self._fail(entry, result)
                else:
                    entry.ticket.settle(entry.index, result)
            if again:
                self._queue.extendleft(reversed(again))
                await asyncio.sleep(_RETRY_SECONDS)
        self._awake = False
        asyncio.get_running_loop().call_soon(self._start_sender)  # for a submit that saw `_awake` just before

    def _next_batch(self) -> list[_Pending]:
        batch: list[_Pending] = []
        size = 0
        while self._queue and len(batch) < _BATCH_TASKS:
            size += len(self._queue[0].task.body) + 48  # with its id
            if batch and size > _BATCH_BYTES:
                break
            if not (entry := self._queue.popleft()).ticket.cancelled:
                batch.append(entry)
        return batch

    async def _send(self, tasks: Sequence[Submission], overload: float) -> list[str | OverwatchError]:
        if not self._partitions:
            try:
                cluster = await self._transport.request("GET", "/cluster", may_take_spare=True)
                self._partitions = len(cluster.body["partitions"])
            except ApiError:
                pass  # partition 0 takes any task, and the submit reports an access error
        noise = os.urandom(6 * len(tasks))
        for index, task in enumerate(tasks):
            if task.id is None:
                partition = random.randrange(self._partitions or 1) if task.any_partition else 0
                task.id = self.new_id(partition, noise[6 * index : 6 * index + 6])
                task.body = b'{"id":"%s",%s' % (task.id.encode(), task.body[1:])
        lines = b"\n".join(x.body for x in tasks)  # the node splits these faster than an array
        spare = may_take_spare(lines, tasks)
        response = await self._transport.request(
            "POST", "/tasks/batch", lines, overload=overload, may_take_spare=spare, content_type="application/x-ndjson"
        )
        replies = zip(tasks, response.body["tasks"], strict=True)
        return [error_from_problem(reply["error"]) if reply.get("error") else reply["id"] for _, reply in replies]

    @staticmethod
    def _fail(entry: _Pending, error: OverwatchError) -> None:
        if isinstance(error, OutcomeUnknownError) or (entry.task.maybe_stored and isinstance(error, UnavailableError)):
            error = OutcomeUnknownError(f"task {entry.task.id} may have been stored: {error}", error.code)
            error.task_id = entry.task.id
        entry.ticket.settle(entry.index, error)
