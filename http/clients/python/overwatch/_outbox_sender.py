"""Submits rows of the outbox in their order, and tells the refusal of a row from an outage."""

from __future__ import annotations

import time
from collections.abc import Sequence
from urllib.parse import quote

from ._async_client import AsyncClient
from ._errors import (
    AccessDeniedError,
    ApiError,
    OutcomeUnknownError,
    OverwatchError,
    UnavailableError,
    error_from_problem,
)
from ._outbox import Row, submit_rows
from ._submitter import Submission, may_take_spare
from ._transport import Response, Transport, doubtful_refusals

_REQUEST_ROWS = 1000
_REQUEST_BYTES = 990_000  # below the default body limit of nginx


async def send_rows(client: AsyncClient, rows: Sequence[Row], seconds: float | None) -> list[str | OverwatchError]:
    """Returns the task id or the error for each row. After an outage, no later row is sent.

    With `seconds`, it makes one try of at most that long. Otherwise each request has the client's timeout.
    """
    sender = _RowSender(client._cluster.transport, seconds)
    return await client._call(submit_rows(rows, sender.store, sender.declare))


class _RowSender:
    """Runs on the I/O loop. Unlike a `Submitter` it has no queue, so a backlog delays no other submit."""

    def __init__(self, transport: Transport, seconds: float | None) -> None:
        self._transport = transport
        self._deadline = None if seconds is None else time.monotonic() + min(seconds, transport.settings.timeout)

    async def declare(self, task_type: str) -> None:
        await self._write("PUT", f"/task-types/{quote(task_type, '')}", b"")

    async def store(self, tasks: Sequence[Submission]) -> list[str | OverwatchError]:
        body = b"\n".join(x.body for x in tasks)
        if len(tasks) == 1 or (len(tasks) <= _REQUEST_ROWS and len(body) <= _REQUEST_BYTES):
            try:
                return await self._post(body, tasks)
            except OverwatchError as error:
                is_denied = isinstance(error, AccessDeniedError) and error not in doubtful_refusals
                if len(tasks) == 1 or is_denied or isinstance(error, UnavailableError):
                    return [error] * len(tasks)
        # The request is too large, or one task has voided all of it.
        half = len(tasks) // 2
        results = await self.store(tasks[:half])
        outage = next((x for x in results if isinstance(x, UnavailableError)), None)
        return results + ([outage] * (len(tasks) - half) if outage else await self.store(tasks[half:]))

    async def _post(self, body: bytes, tasks: Sequence[Submission]) -> list[str | OverwatchError]:
        reply = (await self._write("POST", "/tasks/batch", body, may_take_spare(body, tasks))).body
        if not isinstance(reply, dict) or len(reply.get("tasks", ())) != len(tasks):
            raise OutcomeUnknownError("the response does not list every task")
        return [error_from_problem(x["error"]) if x.get("error") else x["id"] for x in reply["tasks"]]

    async def _write(self, method: str, path: str, body: bytes, spare: bool = False) -> Response:
        """A doubtful refusal is an outage, unless it repeats while the same address serves reads."""
        url, reads = self._transport.url, 0
        while True:
            try:
                return await self._request(method, path, body, spare)
            except ApiError as error:
                if error not in doubtful_refusals:
                    raise
                reads += 1  # the number varies, so that a balancer that alternates its backends fails one of them
                if not all([await self._can_read() for _ in range(reads)]) or self._transport.url != url:
                    if self._transport.url == url:
                        self._transport.try_next_address()
                    raise UnavailableError(f"{method} {path} failed ({url}: {error})") from None
                if reads == 2:
                    raise

    async def _can_read(self) -> bool:
        try:
            await self._request("GET", "/cluster")
        except ApiError as error:
            return error not in doubtful_refusals  # the access key may allow only submits
        return True

    async def _request(self, method: str, path: str, body: bytes = b"", spare: bool = False) -> Response:
        left = None if self._deadline is None else self._deadline - time.monotonic()
        if left is not None and left <= 0:
            raise UnavailableError(f"no time is left for {method} {path}")
        return await self._transport.request(
            method,
            path,
            body,
            retry=method != "GET",
            timeout=left,
            may_take_spare=spare,
            content_type="application/x-ndjson",
        )
