"""Combines the step reads and writes of concurrent attempts into shared requests. Each is safe to repeat."""

from __future__ import annotations

import asyncio
import logging
import threading
from collections import deque
from collections.abc import Sequence
from concurrent.futures import Future
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from ._async_client import AsyncClient
from ._bridge import io_loop, new_future
from ._errors import InvalidRequestError, OverwatchError, UnavailableError, error_from_problem
from ._spec import TaskSpec

_REQUEST_ITEMS = 1000
_REQUEST_BYTES = 1_000_000  # below the default body limit of nginx
_IN_FLIGHT = 2  # the node commits one request while handlers run the steps of the other
_RETRY_SECONDS = 0.2

_logger = logging.getLogger("overwatch.worker")


@dataclass
class _Pending:
    item: bytes
    stopping: threading.Event
    own_types: set[str]  # of its children; they are declared if the cluster does not know one
    reply: Future[dict[str, Any]]


class StepWriter:
    """The `StepStore` of a worker process. Its requests run on the I/O loop."""

    longest_pause = 1.0

    def __init__(self, client: AsyncClient) -> None:
        self._client = client
        self._queue: deque[_Pending] = deque()
        self._senders: set[asyncio.Task[None]] = set()
        self._is_waking = False
        self._warned = False

    def task_fields(self, spec: TaskSpec) -> dict[str, Any]:
        return self._client._fields(spec)

    def send(self, item: bytes, stopping: threading.Event, specs: Sequence[TaskSpec]) -> Future[dict[str, Any]]:
        pending = _Pending(item, stopping, {x.task_type for x in specs if x._declares_type}, new_future())
        self._enqueue(pending)
        return pending.reply

    def _enqueue(self, pending: _Pending) -> None:
        """Thread-safe. One wake-up of the I/O loop serves all items that are queued until then."""
        self._queue.append(pending)
        if not self._is_waking:
            self._is_waking = True
            io_loop().call_soon_threadsafe(self._start_sender)

    def _start_sender(self) -> None:
        self._is_waking = False
        if len(self._senders) < _IN_FLIGHT:
            self._senders.add(asyncio.create_task(self._send_all()))

    async def _send_all(self) -> None:
        while self._queue:
            batch = [self._queue.popleft()]
            size = len(batch[0].item)
            while self._queue and len(batch) < _REQUEST_ITEMS and size + len(self._queue[0].item) < _REQUEST_BYTES:
                batch.append(self._queue.popleft())
                size += len(batch[-1].item) + 1
            await self._request(batch)
        self._senders -= {asyncio.current_task()}

    async def _request(self, batch: Sequence[_Pending]) -> None:
        """Settles every item, or queues it again."""
        transport = self._client._io.transport
        body = b'{"attempts":[%s]}' % b",".join(pending.item for pending in batch)
        try:
            replies = (await transport.request("POST", "/workers/steps", body)).body["attempts"]
            errors = [x["error"] and error_from_problem(x["error"]) for _, x in zip(batch, replies, strict=True)]
            if all(isinstance(refusal, UnavailableError) for refusal in errors):
                raise OverwatchError(str(errors[0]))  # a node that is cut off responds, but only with errors
        except InvalidRequestError as error:
            if len(batch) > 1:
                # One item that the node cannot parse voids the whole request.
                await self._request(batch[: len(batch) // 2])
                await self._request(batch[len(batch) // 2 :])
            else:
                batch[0].reply.set_exception(error)
            return
        except Exception as error:  # no caller may be left waiting
            if not isinstance(error, UnavailableError):
                transport.try_next_address()  # otherwise it has tried them all
            if not self._warned:
                self._warned = True
                _logger.warning("a request for steps failed; retrying: %s", error)
            for pending in batch:
                self._retry(pending, UnavailableError(str(error)))
            return
        self._warned = False
        for pending, reply, refusal in zip(batch, replies, errors, strict=True):
            if not refusal:
                pending.reply.set_result(reply)
            elif isinstance(refusal, UnavailableError):
                self._retry(pending, refusal)
            elif reply["error"]["code"] == "unknown_type" and pending.own_types:
                while pending.own_types:
                    with suppress(OverwatchError):  # the second write reports the failure
                        await self._client._io.declare(pending.own_types.pop())
                self._queue.append(pending)
            else:
                pending.reply.set_exception(refusal)

    def _retry(self, pending: _Pending, error: UnavailableError) -> None:
        if pending.stopping.is_set():
            pending.reply.set_exception(error)
        else:
            asyncio.get_running_loop().call_later(_RETRY_SECONDS, self._enqueue, pending)
