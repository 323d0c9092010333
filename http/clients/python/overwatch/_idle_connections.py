"""Decides which idle connection a request may use, and closes the others."""

from __future__ import annotations

import asyncio
import time
import weakref
from typing import NamedTuple

from ._http import Connection

_FRESH_SECONDS = 2.0
_SPARE_SECONDS = 45.0  # a node closes an idle connection after 75 s, and common proxies after 60 s
_MOST_SPARES = 32  # of all clients, so that a program with a client per request does not run out of descriptors

# For each event loop, the sets that have a spare, oldest first. A forked child must not touch those of its parent.
_holders: weakref.WeakKeyDictionary[asyncio.AbstractEventLoop, list[IdleConnections]] = weakref.WeakKeyDictionary()


class _Idle(NamedTuple):
    connection: Connection
    monotonic: float
    wall: float

    @property
    def seconds(self) -> float:
        """The monotonic clock stands still while the machine is suspended, and the wall clock may be set back."""
        return max(time.monotonic() - self.monotonic, time.time() - self.wall)


class IdleConnections:
    """The idle connections to one address.

    Any request may take a *fresh* one. Of the older ones, only the newest stays open, as the *spare*. A firewall may
    have dropped it without notice, so it is only for a request that can be repeated.
    """

    def __init__(self) -> None:
        self._fresh: list[_Idle] = []  # the newest last
        self._spare: _Idle | None = None
        self._is_closed = False

    def add(self, connection: Connection) -> None:
        if self._is_closed or not connection.reusable:
            connection.close()
            return
        self._fresh.append(idle := _Idle(connection, time.monotonic(), time.time()))
        connection.set_timer(_FRESH_SECONDS, lambda: self._make_spare(idle))

    def take_fresh(self) -> Connection | None:
        while self._fresh and self._fresh[-1].seconds < _FRESH_SECONDS:
            if (connection := self._fresh.pop().connection).reusable:
                return connection
            connection.close()
        return None

    def take_spare(self) -> Connection | None:
        while self._fresh:  # their timers are late after a suspension
            self._make_spare(self._fresh[0])
        if self._spare and not (self._spare.seconds < _SPARE_SECONDS and self._spare.connection.reusable):
            self._close_spare()
        return self._remove_spare()

    def close(self) -> None:
        """Also closes every connection that is added later."""
        self._is_closed = True
        self._close_spare()
        while self._fresh:
            self._fresh.pop().connection.close()

    def _make_spare(self, idle: _Idle) -> None:
        self._fresh.remove(idle)
        self._close_spare()
        holders = _holders.setdefault(asyncio.get_running_loop(), [])
        if len(holders) == _MOST_SPARES:
            holders[0]._close_spare()
        holders.append(self)
        self._spare = idle
        idle.connection.set_timer(_SPARE_SECONDS - idle.seconds, self._close_spare)

    def _remove_spare(self) -> Connection | None:
        if not self._spare:
            return None
        connection, self._spare = self._spare.connection, None
        _holders[asyncio.get_running_loop()].remove(self)
        return connection

    def _close_spare(self) -> None:
        if connection := self._remove_spare():
            connection.close()
