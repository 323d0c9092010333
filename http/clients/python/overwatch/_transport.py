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

from ._errors import OutcomeUnknownError, OverwatchError, UnavailableError, error_from_problem
from ._http import Connection

_CONNECT_SECONDS = 5.0
_IDLE_SECONDS = 2.0  # a node closes idle connections after 5 s or more
_MAX_PAUSE_SECONDS = 1.0
_LOCAL_URL = "http://127.0.0.1:8765"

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


class Transport:
    """Sends requests to the address that last worked. Belongs to one event loop."""

    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        self._addresses = [_Address.parse(url) for url in settings.urls]
        self._current = 0
        self._idle: dict[_Address, list[Connection]] = {address: [] for address in self._addresses}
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
        content_type: str = "application/json",
    ) -> Response:
        """Returns the decoded JSON response. Tries the addresses in turn for `timeout` seconds.

        A request that is not `idempotent` is repeated only if it certainly had no effect. `wait` is how long the node
        may hold the request on purpose. Without `retry`, only one address is tried, once.
        """
        _, response = await self._send(method, path, body, idempotent, retry, timeout, wait, False, content_type)
        return response

    async def stream(self, path: str) -> Connection:
        """Returns a connection whose response body is an event stream. The caller closes it."""
        connection, _ = await self._send("GET", path, b"", True, True, None, 0, stream=True)
        return connection

    def try_next_address(self) -> None:
        self._leave(self._addresses[self._current])

    def _leave(self, address: _Address, keeps_connections: bool = False) -> None:
        """Behind a load balancer, only a new connection reaches another node. Those in use end with their requests."""
        if not keeps_connections:
            for connection in self._idle[address]:
                connection.close()
            self._idle[address] = []
        if address == self._addresses[self._current]:  # otherwise a concurrent request has already switched
            self._current = (self._current + 1) % len(self._addresses)

    async def _send(
        self,
        method: str,
        path: str,
        body: bytes,
        idempotent: bool,
        retry: bool,
        timeout: float | None,
        wait: float,
        stream: bool,
        content_type: str = "",
    ) -> tuple[Connection, Response]:
        timeout = timeout or self.settings.timeout
        deadline = time.monotonic() + timeout + wait
        count = len(self._addresses)
        share = timeout / min(count, 3) if retry else timeout  # a frozen node must not use up the whole timeout
        failures: dict[str, UnavailableError] = {}
        maybe_applied = False
        tries = 0
        while True:
            address, connection, retry_after = self._addresses[self._current], None, 0.0
            remaining = max(deadline - time.monotonic(), share / 4)
            reused = self._take_idle(address)
            try:
                connection = reused or await self._connect(address, min(share, remaining, _CONNECT_SECONDS))
                connection.close_after(min(share + wait, remaining) if idempotent else remaining)
                return connection, await self._exchange(connection, address, method, path, body, stream, content_type)
            except UnavailableError as error:
                failure = error
                if connection and connection.status == 429 and connection.headers.get("retry-after", "").isdecimal():
                    retry_after = float(connection.headers["retry-after"])
            except OSError as error:
                if reused and idempotent and not isinstance(error, TimeoutError):
                    maybe_applied |= method != "GET"
                    continue  # the peer may just have closed the idle connection
                failure = (OutcomeUnknownError if connection else UnavailableError)(str(error) or repr(error))
            failures[address.url] = failure
            maybe_applied |= isinstance(failure, OutcomeUnknownError) and method != "GET"
            is_overloaded = failure.code == "overloaded"
            if connection and not is_overloaded:
                connection.close()
            # A new connection's failure says nothing about the open ones: a proxy that is stopping still serves those.
            self._leave(address, keeps_connections=is_overloaded or not reused)
            tries += 1
            backoff = min(0.05 * 2 ** min(tries // count, 10), _MAX_PAUSE_SECONDS) * random.uniform(0.5, 1)
            pause = 0 if tries % count else max(backoff, retry_after)
            if not retry or (maybe_applied and not idempotent) or time.monotonic() + pause >= deadline:
                reasons = "; ".join(f"{url}: {why}" for url, why in failures.items())
                kind = OutcomeUnknownError if maybe_applied else UnavailableError
                raise kind(f"{method} {path.partition('?')[0]} failed ({reasons})", failure.code)
            await asyncio.sleep(pause)

    def _take_idle(self, address: _Address) -> Connection | None:
        idle = self._idle[address]
        while idle:
            connection = idle.pop()
            if connection.reusable:
                return connection
            connection.close()
        return None

    async def _connect(self, address: _Address, timeout: float) -> Connection:
        if address.secure and self._tls is None:
            self._tls = ssl.create_default_context(cafile=self.settings.ca_file)
        return await Connection.open(address.host, address.port, self._tls if address.secure else None, timeout)

    async def _exchange(
        self,
        connection: Connection,
        address: _Address,
        method: str,
        path: str,
        body: bytes,
        stream: bool,
        content_type: str,
    ) -> Response:
        idle = self._idle[address]
        head = f"{method} {address.prefix}{path} HTTP/1.1\r\nHost: {address.host_header}\r\n"
        if self.settings.key:
            head += f"Authorization: Bearer {self.settings.key}\r\n"
        if method != "GET":
            head += f"Content-Type: {content_type}\r\nContent-Length: {len(body)}\r\n"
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
        if idle is self._idle[address]:
            connection.close_after(_IDLE_SECONDS)
            idle.append(connection)
        else:
            connection.close()
        if connection.status >= 300:
            raise _error_from_response(connection.status, content)
        return Response(decoded, connection.headers)


def _error_from_response(status: int, content: bytes) -> OverwatchError:
    try:
        problem = dict(json.loads(content)["error"])
    except (ValueError, KeyError, TypeError):
        words = re.sub(r"(?s)<head>.*</head>|<[^>]*>", " ", content[:1000].decode(errors="replace")).split()
        problem = {"message": f"HTTP {status}: {' '.join(words)[:200]}"}
    if status in (408, 429) or "code" not in problem:
        problem["code"] = _CODE_BY_STATUS.get(status, "")
    return error_from_problem(problem)
