"""Requests to a cluster: addresses, credentials, connection reuse, retries and failover."""

from __future__ import annotations

import asyncio
import json
import os
import random
import re
import ssl
import time
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any, NamedTuple
from urllib.parse import quote, urlsplit
from weakref import WeakSet

from ._errors import ApiError, OutcomeUnknownError, OverwatchError, UnavailableError, error_from_problem
from ._hedge import Hedge, SupersededError
from ._host_names import host_name
from ._http import Connection
from ._idle_connections import IdleConnections

_CONNECT_SECONDS = 5.0
_SPARE_SILENCE_SECONDS = 2.0
_MAX_PAUSE_SECONDS = 1.0
_LOCAL_URL = "http://127.0.0.1:8765"

# Besides reads, the requests whose late copy cannot undo a later call: an id or an attempt's token fences each of them.
_SAFE_WHEN_LATE = re.compile(
    r"POST /(tasks(/batch|/wait)?|workflows|workers(/sync|/steps)?)$"
    r"|POST /tasks/[^/]+/signals/.*[?&]message_id="
    r"|DELETE /workers/"
)

# For error responses without the API's error object, such as those of a proxy.
_CODE_BY_STATUS = {
    400: "malformed",
    401: "unauthorized",
    403: "forbidden",
    408: "unavailable",
    413: "too_large",
    429: "overloaded",
    502: "timed_out",
    503: "unavailable",
    504: "timed_out",
}

doubtful_refusals: WeakSet[OverwatchError] = WeakSet()
"""The errors for responses that may say nothing about their request, such as the 404 of a proxy without a backend."""


@dataclass(frozen=True)
class Settings:
    """How to reach a cluster."""

    urls: Sequence[str]
    key: str | None = field(repr=False)
    ca_file: str | None
    timeout: float

    @classmethod
    def resolve(
        cls, url: str | Sequence[str] | None, key: str | None, ca_file: str | os.PathLike[str] | None, timeout: float
    ) -> Settings:
        """Validates the arguments, and takes those that are None from the environment."""
        if url is None:
            url = os.environ.get("OVERWATCH_URL") or _LOCAL_URL
        urls = url.replace(",", " ").split() if isinstance(url, str) else list(url)
        if not urls:
            raise ValueError(f"url is empty; give one or more addresses such as {_LOCAL_URL}")
        for each in urls:
            _Address.parse(each)
        key = (os.environ.get("OVERWATCH_KEY", "") if key is None else key).strip()
        if not (key.isascii() and key.isprintable()):
            raise ValueError("the access key has characters other than printable ASCII; pass only the secret")
        if not timeout > 0:
            raise ValueError(f"timeout must be a positive number of seconds, not {timeout!r}")
        ca_file = os.environ.get("OVERWATCH_CA_FILE") if ca_file is None else ca_file
        if ca_file and not os.path.isfile(ca_file):
            raise ValueError(f"ca_file {os.fspath(ca_file)!r} does not exist; give the path of a PEM file")
        return cls(urls, key or None, os.path.abspath(ca_file) if ca_file else None, timeout)

    def look_up_hosts(self) -> None:
        """Does not wait. It is for a process that may first connect much later, during an outage of the name server."""
        for url in self.urls:
            host_name(_Address.parse(url).host).look_up_ahead()


class _Address(NamedTuple):
    url: str
    secure: bool
    host: str
    port: int
    host_header: str
    prefix: str

    @classmethod
    def parse(cls, url: str) -> _Address:
        try:
            parts = urlsplit(url if "://" in url else f"http://{url}")
            if parts.username is not None:
                url = url.rpartition("@")[2]  # keeps a password out of the message
                raise ValueError("pass the access key as `key`, not in the URL")
            if parts.scheme not in ("http", "https") or not parts.hostname or parts.query or parts.fragment:
                raise ValueError("expected http://HOST:PORT or https://HOST:PORT, with an optional path")
            secure = parts.scheme == "https"
            prefix = quote(parts.path.rstrip("/"), "/%").removesuffix("/api/overwatch") + "/api/overwatch"
            port = parts.port or (443 if secure else 80)
            return cls(url, secure, parts.hostname, port, parts.netloc.encode("idna").decode(), prefix)
        except ValueError as error:
            raise ValueError(f"invalid url {url!r}: {error}") from None


class Response(NamedTuple):
    body: Any
    headers: Mapping[str, str]


@dataclass
class _Call:
    """One request, and what its tries have found. See `Transport.request` for the options."""

    method: str
    path: str
    timeout: float
    body: bytes = b""
    content_type: str = ""
    idempotent: bool = True
    retry: bool = True
    wait: float = 0
    arrival: float = 0
    overload_end: float = 0  # until then, each 429 begins the timeout anew
    stream: bool = False
    may_take_spare: bool = False  # only its first try does
    may_move: bool = False  # away from a silent connection to the only address; it does so once
    deadline: float = 0
    causes: dict[str, UnavailableError | OSError] = field(default_factory=dict)  # of the failures, by URL
    code: str = ""  # of the last failure
    maybe_applied: bool = False

    def note_failure(self, url: str, cause: UnavailableError | OSError, connection: Connection) -> None:
        is_unknown = isinstance(cause, OutcomeUnknownError) or (isinstance(cause, OSError) and connection.is_open)
        self.maybe_applied |= is_unknown and self.method != "GET"
        # The last try may have little time, and its timeout must not hide a certificate's problem.
        is_hiding = isinstance(cause, TimeoutError) and isinstance(self.causes.get(url), ssl.SSLError)
        if not (is_hiding or isinstance(cause, SupersededError)):
            self.causes[url], self.code = cause, cause.code if isinstance(cause, UnavailableError) else ""


_Result = tuple[Connection, Response]


class Transport:
    """Sends requests to the address that last worked. Belongs to one event loop."""

    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        self._addresses = [_Address.parse(url) for url in settings.urls]
        self._current = 0
        self._idle = {address: IdleConnections() for address in self._addresses}
        self._tls: ssl.SSLContext | None = None

    async def request(
        self,
        method: str,
        path: str,
        body: bytes = b"",
        *,
        idempotent: bool = True,
        retry: bool = True,
        timeout: float | None = None,
        wait: float = 0,
        arrival: float = 0,
        overload: float = 0,
        may_take_spare: bool = False,
        content_type: str = "application/json",
    ) -> Response:
        """Returns the decoded JSON response. Tries the addresses in turn for `timeout` seconds.

        A request that is not `idempotent` is repeated only if it certainly had no effect. `wait` is how long the node
        may hold the request on purpose. Without `retry`, only one address is tried, once. A response that keeps
        arriving has `arrival` seconds from its beginning, even beyond the timeout. See `IdleConnections` for the spare.
        For `overload` seconds, each 429 begins the timeout anew.
        """
        call = _Call(method, path, timeout or self.settings.timeout, body, content_type, idempotent, retry, wait)
        call.arrival, call.may_take_spare, call.overload_end = arrival, may_take_spare, time.monotonic() + overload
        _, response = await self._send(call)
        return response

    async def stream(self, path: str) -> Connection:
        """Returns a connection whose response body is an event stream. The caller closes it."""
        connection, _ = await self._send(_Call("GET", path, self.settings.timeout, stream=True))
        return connection

    @property
    def url(self) -> str:
        """The address that gets the next request."""
        return self._addresses[self._current].url

    def try_next_address(self) -> None:
        self._leave(self._addresses[self._current])

    def _leave(self, address: _Address, keeps_connections: bool = False) -> None:
        """Behind a load balancer, only a new connection reaches another node. Those in use end with their requests."""
        if not keeps_connections:
            self._idle[address].close()
            self._idle[address] = IdleConnections()
        if address == self._addresses[self._current]:  # otherwise a concurrent request has already switched
            self._current = (self._current + 1) % len(self._addresses)

    def _avoid(self, address: _Address, connection: Connection, keeps_connections: bool) -> None:
        """Leaves the address after a failure, and within its host name the connection's IP address."""
        if connection.is_open:
            host_name(address.host).note_failure(connection.address)
        self._leave(address, keeps_connections)

    async def _send(self, call: _Call) -> _Result:
        call.deadline = time.monotonic() + call.timeout + call.wait
        is_safe = call.method == "GET" or _SAFE_WHEN_LATE.match(f"{call.method} {call.path}") is not None
        call.may_move = is_safe and call.retry and call.idempotent and len(self._addresses) == 1
        if result := await self._try_in_turn(call):
            return result
        reasons = "; ".join(f"{url}: {str(why) or repr(why)}" for url, why in call.causes.items())
        kind = OutcomeUnknownError if call.maybe_applied else UnavailableError
        raise kind(f"{call.method} {call.path.partition('?')[0]} failed ({reasons})", call.code)

    async def _try_in_turn(self, call: _Call) -> _Result | None:
        """Returns None when it gives up."""
        count = len(self._addresses)
        tries = 0
        while True:
            address, retry_after = self._addresses[self._current], 0.0
            connection, hedge = self._choose_connection(call, address)
            is_reused = connection.is_open
            try:
                try:
                    return connection, await self._try(call, address, connection)
                except (UnavailableError, OSError) as error:
                    cause = error
                call.note_failure(address.url, cause, connection)
                if hedge and hedge.repetition:
                    connection.close()
                    return await hedge.repetition
            finally:
                if hedge:
                    hedge.cancel()
            if is_reused and call.idempotent and not isinstance(cause, (UnavailableError, TimeoutError)):
                continue  # the peer may just have closed the idle connection
            is_overloaded = isinstance(cause, UnavailableError) and cause.code == "overloaded"
            if not is_overloaded:
                connection.close()
            elif connection.status == 429:
                header = connection.headers.get("retry-after", "")
                retry_after = float(header) if header.isdecimal() else 0
                renewed = min(time.monotonic() + retry_after + call.timeout, call.overload_end)
                call.deadline = max(call.deadline, renewed)
            # A new connection's failure says nothing about the open ones: a proxy that is stopping still serves those.
            self._avoid(address, connection, keeps_connections=is_overloaded or not is_reused)
            tries += 1
            backoff = min(0.05 * 2 ** min(tries // count, 10), _MAX_PAUSE_SECONDS) * random.uniform(0.5, 1)
            pause = 0 if tries % count else max(backoff, retry_after)
            is_final = not call.retry or (call.maybe_applied and not call.idempotent)
            if is_final or time.monotonic() + pause >= call.deadline:
                return None
            await asyncio.sleep(pause)

    def _choose_connection(self, call: _Call, address: _Address) -> tuple[Connection, Hedge[_Result | None] | None]:
        """Returns an idle or unopened connection, and the hedge against its silence if the call may have one."""
        idle, third = self._idle[address], call.timeout / 3
        fresh = idle.take_fresh()
        spare = idle.take_spare() if call.may_take_spare and not fresh else None
        call.may_take_spare = False
        connection = fresh or spare or Connection()
        if not (spare or call.may_move):
            return connection, None

        async def repeat() -> _Result | None:
            if not spare:
                call.may_move = False
            if call.wait:  # the next node may hold the request as long
                call.deadline = max(call.deadline, time.monotonic() + call.wait + third)
            self._avoid(address, connection, keeps_connections=not (fresh or spare))
            return await self._try_in_turn(call)

        silence = min(_SPARE_SILENCE_SECONDS, third) if spare else third
        return connection, Hedge(connection, silence, call.wait, len(call.body), repeat)

    async def _try(self, call: _Call, address: _Address, connection: Connection) -> Response:
        # A frozen node must not use up the whole timeout.
        share = call.timeout / min(len(self._addresses), 3) if call.retry else call.timeout
        remaining = max(call.deadline - time.monotonic(), share / 4)
        if not connection.is_open:
            if address.secure and self._tls is None:
                self._tls = ssl.create_default_context(cafile=self.settings.ca_file)
            tls = self._tls if address.secure else None
            await connection.open(host_name(address.host), address.port, tls, min(share, remaining, _CONNECT_SECONDS))
        connection.close_after(min(share + call.wait, remaining) if call.idempotent else remaining, call.arrival, share)
        return await self._exchange(call, address, connection)

    async def _exchange(self, call: _Call, address: _Address, connection: Connection) -> Response:
        idle, body, stream = self._idle[address], call.body, call.stream
        head = f"{call.method} {address.prefix}{call.path} HTTP/1.1\r\nHost: {address.host_header}\r\n"
        if self.settings.key:
            head += f"Authorization: Bearer {self.settings.key}\r\n"
        if call.method != "GET":
            head += f"Content-Type: {call.content_type}\r\nContent-Length: {len(body)}\r\n"
        try:
            await connection.send(head.encode() + b"\r\n" + body)
            if stream and connection.headers.get("content-type", "").startswith("text/event-stream"):
                return Response(None, connection.headers)
            content = await connection.read_all()
        except BaseException:
            connection.close()
            raise
        decoded = None
        if connection.status < 300 and connection.status != 204:
            if not stream and "json" in connection.headers.get("content-type", ""):
                with suppress(ValueError):
                    decoded = json.loads(content)
            if decoded is None:
                connection.close()
                raise ConnectionError(f"not a JSON response from Overwatch: {content[:80]!r}")
        idle.add(connection)
        if connection.status >= 300:
            raise _error_from_response(connection.status, content)
        return Response(decoded, connection.headers)


def _error_from_response(status: int, content: bytes) -> OverwatchError:
    try:
        problem = dict(json.loads(content)["error"])
    except (ValueError, KeyError, TypeError):
        words = re.sub(r"(?s)<head>.*</head>|<[^>]*>", " ", content[:1000].decode(errors="replace")).split()
        problem = {"message": f"HTTP {status}: {' '.join(words)[:200]}"}
    has_code = isinstance(problem.get("code"), str)
    if status in (408, 429) or not has_code:
        problem["code"] = _CODE_BY_STATUS.get(status, "")
    error = error_from_problem(problem)
    if status != 413 and (type(error) is ApiError or not has_code):
        doubtful_refusals.add(error)
    return error
