"""Reads the server-sent event stream, and resumes it at any node from the last cursor."""

from __future__ import annotations

import asyncio
import json
import logging
from collections import deque
from collections.abc import Mapping
from urllib.parse import urlencode

from ._errors import UnavailableError
from ._http import Connection
from ._records import Event
from ._transport import Transport

_SILENCE_SECONDS = 40.0  # a node sends a heartbeat after 15 s without events
_RECONNECT_SECONDS = 0.25

_logger = logging.getLogger("overwatch.client")


class EventReader:
    """Belongs to one event loop. It reads only on demand, so a slow consumer needs no buffer."""

    def __init__(self, transport: Transport, query: Mapping[str, str], cursor: str | None) -> None:
        self._transport = transport
        self._query = query
        self._cursor = cursor
        self._connection: Connection | None = None
        self._partial = b""
        self._events: deque[Event] = deque()

    async def open(self) -> None:
        """Returns when the stream's start position is fixed."""
        try:
            await self._connect()
            while self._cursor is None:
                await self._read()
        except BaseException:
            self.close()
            raise

    async def next(self) -> Event:
        """Waits for the next event, also through outages."""
        while not self._events:
            try:
                await self._read()
            except UnavailableError as error:
                _logger.warning("the event stream is interrupted; retrying: %s", error)
        return self._events.popleft()

    def close(self) -> None:
        if self._connection:
            self._connection.close()
        self._connection, self._partial = None, b""

    async def _connect(self) -> Connection:
        query = {**self._query, "from": self._cursor} if self._cursor else self._query
        self._connection = await self._transport.stream(f"/events?{urlencode(query)}")
        return self._connection

    async def _read(self) -> None:
        if self._connection is None:
            await asyncio.sleep(_RECONNECT_SECONDS)
        connection = self._connection or await self._connect()
        connection.close_after(_SILENCE_SECONDS)
        try:
            data = await connection.read_some()
        except OSError:
            data = b""
        if not data:
            self.close()
            self._transport.try_next_address()
            return
        *messages, self._partial = (self._partial + data).split(b"\n\n")
        for message in messages:
            fields = {name: value for name, _, value in (line.partition(b": ") for line in message.split(b"\n"))}
            if b"id" in fields:  # an error message has none; the node ends the stream after it
                self._cursor = fields[b"id"].decode()
                if b"data" in fields:
                    self._events.append(json.loads(fields[b"data"]))
