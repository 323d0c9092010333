"""One HTTP/1.1 client connection on asyncio streams. The standard library has no asynchronous HTTP client."""

from __future__ import annotations

import asyncio
import re
import ssl
import time
from collections.abc import Callable

from ._dial import Stream, dial, discard
from ._host_names import HostName

_STATUS_LINE = re.compile(r"HTTP/1\.([01]) (\d{3})")
_READ_BYTES = 1 << 18
_MAX_BODY_BYTES = 1 << 30
_BAD_RESPONSE = (asyncio.IncompleteReadError, asyncio.LimitOverrunError, ValueError)


class Connection:
    """Carries one request at a time, once it is open. Every failure is an `OSError`."""

    _reader: asyncio.StreamReader
    _writer: asyncio.StreamWriter

    def __init__(self) -> None:
        self._opening: asyncio.Task[Stream] | None = None
        self._timer: asyncio.TimerHandle | None = None
        self._timer_at = self._action_at = 0.0
        self._action: Callable[[], object] | None = None
        self._keep_alive = False
        self._chunked = False
        self._remaining: int | None = 0  # bytes left of the body or chunk; None: until the connection ends
        self.is_open = False  # before this is set, no request can have been sent
        self.address = ""  # the peer's IP address
        self.progress_at = time.monotonic()  # when it last began a request or received bytes
        self.response_began: float | None = None
        self.status = 0
        self.headers: dict[str, str] = {}

    async def open(self, name: HostName, port: int, tls: ssl.SSLContext | None, timeout: float) -> None:
        self._opening = opening = asyncio.create_task(dial(name, port, tls, timeout))
        try:
            await asyncio.wait([opening], timeout=timeout)
            if not (opening.done() and self._opening):  # `close` clears it
                raise TimeoutError(f"no connection after {timeout:.1f} s")
            self._reader, self._writer, self.address = opening.result()
            self.is_open = True
        finally:
            self._opening = None
            if not self.is_open:
                discard(opening)

    @property
    def reusable(self) -> bool:
        return self._keep_alive and not self._reader.at_eof() and not self._writer.is_closing()

    def close(self) -> None:
        if self._timer:
            self._timer.cancel()
        self._timer = self._action = None
        if self._opening:
            self._opening.cancel()
            self._opening = None
        elif self.is_open and not self._writer.is_closing():
            self._writer.transport.abort()

    def abort(self, error: OSError) -> None:
        """Closes the connection. A pending read raises the error."""
        if self.is_open:
            self._reader.set_exception(error)
        self.close()

    def set_timer(self, seconds: float, action: Callable[[], object]) -> None:
        """Replaces the connection's only timer. Postponing it does not touch the event loop, which is much cheaper."""
        self._action, self._action_at = action, time.monotonic() + seconds
        if not self._timer or self._action_at < self._timer_at:
            self._start_timer()

    def _start_timer(self) -> None:
        if self._timer:
            self._timer.cancel()
        self._timer_at = self._action_at
        self._timer = asyncio.get_running_loop().call_later(self._timer_at - time.monotonic(), self._on_timer)

    def _on_timer(self) -> None:
        self._timer = None
        if self._action_at > self._timer_at:
            self._start_timer()
        elif self._action:
            self._action()

    def close_after(self, seconds: float, arrival: float = 0, stall: float = 0) -> None:
        """Sets the timer. When it expires, a pending read raises `TimeoutError`.

        A response that has begun gets `arrival` seconds from then, unless it pauses for `stall` seconds.
        """

        def expire() -> None:
            began = self.response_began
            left = 0 if began is None else min(began + arrival, self.progress_at + stall) - time.monotonic()
            if left > 0:
                self.set_timer(left, expire)
            else:
                self.abort(TimeoutError(f"no response after {seconds:.1f} s"))

        self.set_timer(seconds, expire)

    async def send(self, request: bytes) -> None:
        """Sends a request and reads `status` and `headers` of the response."""
        self.progress_at, self.response_began = time.monotonic(), None
        self._writer.write(request)
        try:
            self.status = 100
            while self.status < 200:  # a proxy may send interim responses, which have no body
                first, *lines = (await self._reader.readuntil(b"\r\n\r\n"))[:-4].decode("latin-1").split("\r\n")
                match = _STATUS_LINE.match(first)
                if not match:
                    raise ConnectionError(f"not an HTTP response: {first[:40]!r}")
                self.status, is_http_1_1 = int(match[2]), match[1] == "1"
            self.progress_at = self.response_began = time.monotonic()
            self.headers = {name.lower(): value.strip() for name, _, value in (x.partition(":") for x in lines)}
            self._chunked = "chunked" in self.headers.get("transfer-encoding", "").lower()
            length = "0" if self._chunked or self.status in (204, 304) else self.headers.get("content-length")
            self._remaining = None if length is None else _size(length, 10)
        except _BAD_RESPONSE as error:
            raise ConnectionError("the response headers are missing, incomplete or malformed") from error
        self._keep_alive = is_http_1_1 and "close" not in self.headers.get("connection", "").lower()

    async def read_some(self) -> bytes:
        """Returns the next part of the body, or nothing at its end."""
        if self._remaining is None:
            return await self._read(_READ_BYTES)
        try:
            if self._chunked and self._remaining == 0:
                self._remaining = _size((await self._reader.readuntil(b"\r\n")).split(b";")[0], 16)
                if self._remaining == 0:
                    self._chunked = False
                    while await self._reader.readuntil(b"\r\n") != b"\r\n":
                        pass  # trailers
            data = await self._read(min(self._remaining, _READ_BYTES))
            if self._remaining and not data:
                raise asyncio.IncompleteReadError(data, self._remaining)
            self._remaining -= len(data)
            if self._chunked and self._remaining == 0:
                await self._reader.readexactly(2)
            return data
        except _BAD_RESPONSE as error:
            raise ConnectionError("the response body is incomplete or malformed") from error

    async def read_all(self) -> bytes:
        body = bytearray()
        while data := await self.read_some():
            body += data
            if len(body) > _MAX_BODY_BYTES:
                raise ConnectionError(f"the response is larger than {_MAX_BODY_BYTES} bytes")
        return bytes(body)

    async def _read(self, most: int) -> bytes:
        data = await self._reader.read(most)
        self.progress_at = time.monotonic()
        return data


def _size(text: str | bytes, base: int) -> int:
    size = int(text, base)
    if size < 0:
        raise ValueError(f"negative size {size}")
    return size
