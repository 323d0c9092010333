"""The worker protocol: registration, claims, heartbeats, outcomes and leases. No other module knows its routes."""

from __future__ import annotations

import asyncio
import dataclasses
import logging
import time
from collections import deque
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from itertools import islice
from typing import Any
from urllib.parse import quote

from ._errors import (
    AccessDeniedError,
    ApiError,
    InvalidRequestError,
    NotFoundError,
    OverwatchError,
    UnavailableError,
)
from ._text import encode, shorten
from ._transport import Settings, Transport

_CLAIM_LIMIT = 1000
_CLAIM_WAIT_SECONDS = 5.0
_REQUEST_SECONDS = 6.0
_FINISH_SECONDS = 30.0
_RETRY_SECONDS = 0.25
# A node that is cut off asks for exclusive attempts to stop only 1 s before the cluster reassigns them.
_EXCLUSIVE_HEARTBEAT_SECONDS = 0.25
_LEASE_MARGIN = 0.9  # the share of its lease after which the worker gives an attempt up
_LINES_PER_REPORT = 100
_REQUEST_BYTES = 500_000  # a request is closed after this; with one more report it fits nginx's default limit
_LOG_BUFFER_BYTES = 16 << 20

_logger = logging.getLogger("overwatch.worker")


class Attempt:
    """A claimed attempt, with everything about it that has not been reported yet."""

    def __init__(self, session: Session, fields: Mapping[str, Any], claimed_at: float) -> None:
        self.session = session
        self.fields = fields
        self.key = _key(fields)
        self.name = encode({"id": fields["id"], "token": fields["token"]})
        self.renewed_at = claimed_at  # when the request that last extended its lease was sent
        self.exclusive: bool | None = None  # must not run twice at once; None: unknown
        self.stop_reason: str | None = None
        self.progress: Mapping[str, Any] = {}
        self.outcome: bytes | None = None  # a JSON object with `status`, and `result` or `message`
        self.lines: deque[bytes] = deque()
        self.lines_in_flight = 0
        self._line_bytes = 0
        self._dropped_lines = 0

    def log(self, line: Mapping[str, Any]) -> None:
        if self._line_bytes > _LOG_BUFFER_BYTES:
            self._dropped_lines += 1
            return
        self.lines.append(encode(line))
        self._line_bytes += len(self.lines[-1])
        if len(self.lines) == _LINES_PER_REPORT:
            self.session.heartbeat_due.set()

    def report(self, fields: bytes) -> bytes:
        """Returns the JSON object `fields` with the attempt's name and its oldest log lines."""
        lines = list(islice(self.lines, _LINES_PER_REPORT))
        self.lines_in_flight = len(lines)
        return b'%s,"log":[%s]%s' % (self.name[:-1], b",".join(lines), b"}" if fields == b"{}" else b"," + fields[1:])

    def forget_sent_lines(self) -> None:
        for _ in range(self.lines_in_flight):
            self._line_bytes -= len(self.lines.popleft())
        self.lines_in_flight = 0
        if self._dropped_lines and self._line_bytes <= _LOG_BUFFER_BYTES:
            count, self._dropped_lines = self._dropped_lines, 0
            self.log({"level": "warning", "message": f"{count} log lines were dropped: the worker's buffer was full"})


class Session:
    """One registration at one node. It keeps its attempts alive and delivers their outcomes.

    `retired` is set when new attempts should be claimed through a new session. `on_stop` is called when a running
    attempt must stop, and again if it then becomes stale.
    """

    def __init__(
        self,
        transport: Transport,
        registration: Mapping[str, Any],
        exclusive_lease: float,
        on_stop: Callable[[Attempt], None],
    ) -> None:
        self.id: str = registration["id"]
        self.attempts: dict[str, Attempt] = {}
        self.retired = asyncio.Event()
        self.heartbeat_due = asyncio.Event()
        self._transport = transport
        self._path = f"/workers/{quote(self.id, ':')}"
        self._lease = float(registration["lease"])
        self._exclusive_lease = exclusive_lease
        self._on_stop = on_stop
        self._confirmed_at = time.monotonic()  # when the last successful heartbeat was sent
        self._finish_due = asyncio.Event()
        self._finishing: set[Attempt] = set()
        self._classify_due = asyncio.Event()

    async def run(self) -> None:
        """Runs until it is cancelled."""
        await asyncio.gather(self._send_heartbeats(), self._send_outcomes(), self._classify())

    def retire(self, reason: object) -> None:
        if not self.retired.is_set():
            _logger.warning("registering again: %s", reason)
            self.retired.set()

    async def claim(self, task_type: str, limit: int) -> list[Attempt]:
        """Waits a few seconds for attempts."""
        wait = round(min(_CLAIM_WAIT_SECONDS, self._lease / 3), 3)
        body = encode({"task_type": task_type, "limit": min(limit, _CLAIM_LIMIT), "wait": wait})
        path, timeout, sent_at = f"{self._path}/claim", self._lease / 2, time.monotonic()
        try:
            response = await self._transport.request("POST", path, body, retry=False, timeout=timeout, wait=wait)
        except OverwatchError as error:
            if isinstance(error, UnavailableError) and error.code == "overloaded":
                await asyncio.sleep(1)
            else:
                self.retire(error)  # leaving also drops a claim that still waits at the node
            return []
        attempts = [Attempt(self, fields, sent_at) for fields in response.body["attempts"]]
        self.attempts.update((attempt.key, attempt) for attempt in attempts)
        self._apply_stops(response.body["stop"])
        if attempts and time.monotonic() - sent_at > self._lease / 2:  # the lease counts from the request
            self.heartbeat_due.set()
        return attempts

    def finish(self, attempt: Attempt, outcome: bytes) -> None:
        """Queues the outcome. It is sent until it is durable or rejected, or the attempt's lease expires."""
        attempt.outcome = outcome
        self._finish_due.set()
        if len(attempt.lines) > _LINES_PER_REPORT:
            self.heartbeat_due.set()

    def abandon(self, attempt: Attempt) -> None:
        """Gives the attempt up without an outcome. After its lease it counts as lost, not as failed, and is rerun."""
        self.attempts.pop(attempt.key, None)

    async def leave(self) -> None:
        """Ends the waiting claims. Running attempts may still finish."""
        with suppress(OverwatchError):  # otherwise the lease ends the session
            await self._transport.request("DELETE", self._path, timeout=_REQUEST_SECONDS / 2)

    def check_leases(self) -> None:
        """Stops attempts before the cluster may give them to another worker."""
        now = time.monotonic()
        # When a node dies, the cluster reassigns its attempts sooner than a worker's lease expires.
        unconfirmed = now - self._confirmed_at > self._exclusive_lease
        for attempt in list(self.attempts.values()):
            expired = now - attempt.renewed_at > self._lease * _LEASE_MARGIN
            if attempt.outcome is None:
                if expired or (unconfirmed and attempt.exclusive is not False):
                    self._stop(attempt, "stale")
            elif now - attempt.renewed_at > self._lease and attempt not in self._finishing:
                _logger.warning("the outcome of task %s was not confirmed; it may run again", attempt.fields["id"])
                self.abandon(attempt)

    def _stop(self, attempt: Attempt, reason: str) -> None:
        becomes_stale = reason == "stale" and attempt.stop_reason != "stale"
        if attempt.outcome is None and (attempt.stop_reason is None or becomes_stale):
            attempt.stop_reason = reason
            self._on_stop(attempt)

    def _apply_stops(self, stops: Sequence[Mapping[str, Any]]) -> None:
        for stop in stops:
            if attempt := self.attempts.get(_key(stop)):
                self._stop(attempt, stop["reason"])

    async def _post(self, route: str, reports: Sequence[bytes], timeout: float) -> Any:
        body = b'{"attempts":[%s]}' % b",".join(reports)
        return (await self._transport.request("POST", f"{self._path}/{route}", body, timeout=timeout)).body

    # Heartbeats

    async def _send_heartbeats(self) -> None:
        while True:
            interval = min(self._lease / 4, self._exclusive_lease / 4, 1.0)
            if any(attempt.exclusive is not False for attempt in self.attempts.values()):
                interval = min(interval, _EXCLUSIVE_HEARTBEAT_SECONDS)
            timer = asyncio.get_running_loop().call_later(interval, self.heartbeat_due.set)
            await self.heartbeat_due.wait()
            timer.cancel()
            self.heartbeat_due.clear()
            try:
                await self._heartbeat(list(self.attempts.values()))
            except NotFoundError as error:
                self.retire(error)
                for attempt in list(self.attempts.values()):
                    self._stop(attempt, "stale")
            except OverwatchError as error:
                self.retire(error)
            else:
                if any(len(attempt.lines) > _LINES_PER_REPORT for attempt in self.attempts.values()):
                    self.heartbeat_due.set()
            self._finish_due.set()

    async def _heartbeat(self, attempts: Sequence[Attempt]) -> None:
        reports, with_lines, size = [], [], 0
        progress = {attempt: attempt.progress for attempt in attempts}
        for attempt in sorted(attempts, key=lambda x: len(x.lines)):  # a noisy attempt must not starve the others
            if attempt in self._finishing or size > _REQUEST_BYTES:
                reports.append(attempt.name)
                del progress[attempt]
                continue
            reports.append(attempt.report(encode(attempt.progress)))
            size += len(reports[-1])
            if attempt.lines_in_flight:
                with_lines.append(attempt)
        sent_at = time.monotonic()
        try:
            reply = await self._post("heartbeat", reports, _REQUEST_SECONDS)
        except OverwatchError as error:
            for attempt in with_lines:
                attempt.lines_in_flight = 0
            if not attempts or not isinstance(error, ApiError):
                raise
            await self._isolate_refusal(attempts, error)
            return
        self._lease, self._confirmed_at = float(reply["lease"]), sent_at
        for attempt in with_lines:
            attempt.forget_sent_lines()
        for attempt in attempts:
            attempt.renewed_at = sent_at
            if attempt.progress is progress.get(attempt):
                attempt.progress = {}
        self._classify_due.set()
        self._apply_stops(reply["stop"])

    async def _isolate_refusal(self, attempts: Sequence[Attempt], error: ApiError) -> None:
        """A node refuses a whole heartbeat for one attempt, for example one whose task was deleted."""
        await self._heartbeat([])  # raises if the session itself is refused
        if len(attempts) > 1:
            await self._heartbeat(attempts[: len(attempts) // 2])
            await self._heartbeat(attempts[len(attempts) // 2 :])
        else:
            _logger.warning("the heartbeat for task %s was refused: %s", attempts[0].fields["id"], error)
            self._stop(attempts[0], "stale")

    async def _classify(self) -> None:
        """Finds out after each heartbeat which running attempts are exclusive; a claim does not include that."""
        while True:
            await self._classify_due.wait()
            self._classify_due.clear()
            for attempt in list(self.attempts.values()):
                if attempt.exclusive is not None or attempt.outcome or attempt.stop_reason:
                    continue
                try:
                    task = (await self._transport.request("GET", f"/tasks/{attempt.fields['id']}")).body
                    attempt.exclusive = _is_exclusive(task)
                except AccessDeniedError:
                    return  # the worker role cannot read tasks, so all attempts are treated as exclusive
                except OverwatchError:
                    pass  # tried again after the next heartbeat

    # Outcomes

    async def _send_outcomes(self) -> None:
        while True:
            await self._finish_due.wait()
            self._finish_due.clear()
            batch, size = [], 0
            for attempt in self.attempts.values():
                if attempt.outcome and not attempt.lines_in_flight and len(attempt.lines) <= _LINES_PER_REPORT:
                    batch.append(attempt)
                    size += len(attempt.outcome) + sum(map(len, attempt.lines))
                    if size > _REQUEST_BYTES:
                        self._finish_due.set()
                        break
            if not batch:
                continue
            self._finishing.update(batch)
            try:
                await self._finish(batch)
            except OverwatchError as error:
                _logger.warning("could not report outcomes; retrying: %s", error)
            self._finishing.clear()
            for attempt in batch:
                attempt.lines_in_flight = 0
            if any(attempt.key in self.attempts for attempt in batch):
                await asyncio.sleep(_RETRY_SECONDS)
                self._finish_due.set()

    async def _finish(self, attempts: Sequence[Attempt]) -> None:
        reports = [attempt.report(attempt.outcome or b"{}") for attempt in attempts]
        try:
            reply = await self._post("finish", reports, min(_FINISH_SECONDS, self._lease))
        except ApiError as error:
            if len(attempts) > 1:
                await self._finish(attempts[: len(attempts) // 2])
                await self._finish(attempts[len(attempts) // 2 :])
            elif isinstance(error, InvalidRequestError):
                message = shorten(f"the node refused the result: {error}")
                attempts[0].forget_sent_lines()
                attempts[0].outcome = encode({"status": "failed", "retryable": False, "message": message})
            elif isinstance(error, NotFoundError):
                self.abandon(attempts[0])
            else:
                raise
            return
        for attempt, receipt in zip(attempts, reply["attempts"], strict=True):
            attempt.forget_sent_lines()
            if receipt["durable"] or receipt["error"]["code"] == "conflict":
                self.abandon(attempt)
                if not receipt["durable"] and attempt.stop_reason is None:
                    _logger.warning("%s", receipt["error"]["message"])


class Registrar:
    """Opens sessions, at a node that can start attempts if there is one."""

    def __init__(self, settings: Settings, name: str, slots: Mapping[str, int], subsystems: Sequence[str]) -> None:
        self._settings = settings
        self._urls = deque(settings.urls)  # the first is that of the newest session
        self._probes = {url: Transport(dataclasses.replace(settings, urls=[url])) for url in settings.urls}
        self._body = encode({"name": name, "types": slots, "subsystems": subsystems})

    async def register(self, exclusive_lease: float, on_stop: Callable[[Attempt], None]) -> Session:
        await self.find_better_node()
        transport = Transport(dataclasses.replace(self._settings, urls=list(self._urls)))
        response = await transport.request("POST", "/workers", self._body, timeout=_REQUEST_SECONDS)
        return Session(transport, response.body, exclusive_lease, on_stop)

    async def find_better_node(self) -> bool:
        """If the current node is down, cut off or drained and another is not, selects that one and returns True."""
        for index, url in enumerate(list(self._urls) if len(self._urls) > 1 else []):
            if await self._starts_attempts(self._probes[url]):
                self._urls.rotate(-index)
                return index > 0
        return False

    @staticmethod
    async def _starts_attempts(node: Transport) -> bool:
        try:
            await node.request("GET", "/health/ready", retry=False, timeout=_REQUEST_SECONDS / 2)
            cluster = (await node.request("GET", "/cluster", retry=False, timeout=_REQUEST_SECONDS / 2)).body
        except AccessDeniedError:
            return True  # the worker role cannot read /cluster
        except OverwatchError:
            return False
        return not any(x["draining"] for x in cluster["nodes"] if x["name"] == cluster["node"])


async def declare_task_type(transport: Transport, task_type: str) -> None:
    """Makes a task type known before its first worker starts. A registration does that permanently."""
    body = encode({"name": "task type declaration", "types": {task_type: 1}})
    worker = (await transport.request("POST", "/workers", body)).body["id"]
    with suppress(NotFoundError):
        await transport.request("DELETE", f"/workers/{quote(worker, ':')}")


def _key(attempt: Mapping[str, Any]) -> str:
    return f"{attempt['id']}/{attempt['token']}"


def _is_exclusive(task: Mapping[str, Any]) -> bool:
    snapshot = task["snapshot"] or {}
    names = (task["resources"] or {}).get("exclusive")
    return bool(names or (task["concurrency"] or {}).get("key") or snapshot.get("files") or snapshot.get("keys"))
