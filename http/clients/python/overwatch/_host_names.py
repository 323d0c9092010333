"""Looks up host names, and bridges an outage of the name server with the addresses that it gave before."""

from __future__ import annotations

import functools
import ipaddress
import os
import socket
import threading
import time
from concurrent.futures import Future
from typing import NamedTuple

from ._bridge import new_future, wait_at_most, wait_for

_SLOW_LOOKUP_SECONDS = 1.0
_NO_SUCH_NAME_SECONDS = 600.0
_MOST_NAMES = 256
_MOST_FAILED_ADDRESSES = 64
_NO_SUCH_NAME = (socket.EAI_NONAME, getattr(socket, "EAI_NODATA", socket.EAI_NONAME))


class _Lookup(NamedTuple):
    answer: Future[list[str]]
    began: float
    pid: int  # a forked child lacks the thread that would give the answer


class HostName:
    """The IP addresses of one host name. At most one lookup runs at a time, and it does not delay the exit.

    Every new connection asks the name server. Earlier addresses serve only while that is slow or fails. "No such name"
    ends that after ten minutes, not at once: glibc also reports an outage so if `nsswitch.conf` has a source after DNS.
    """

    def __init__(self, text: str) -> None:
        self.text = text
        self._is_address = _is_address(text)
        self._lookup: _Lookup | None = None
        self._answer: list[str] = []  # the newest
        self._missing_since: float | None = None  # the first "no such name" after it
        self._working = ""  # the address of the newest connection
        self._failed: list[str] = []  # the most recent last

    @property
    def _known(self) -> list[str]:
        """The addresses for an outage. The one that last worked is first, unless the name has moved since."""
        answer, working = self._answer, self._working
        if not (answer and working):
            return answer
        return [working, *(x for x in answer if x != working)] if working in answer else [*answer, working]

    def look_up_ahead(self) -> None:
        if not (self._is_address or self._answer):
            self._running_lookup()

    def note_connection(self, address: str) -> None:
        self._working = address

    def note_failure(self, address: str) -> None:
        """The address is tried last from now on, because a frozen or stopping node still accepts connections."""
        self._failed = [*(x for x in self._failed if x != address), address][-_MOST_FAILED_ADDRESSES:]

    async def addresses(self, timeout: float) -> list[str]:
        """Returns one or more addresses in the order to try. `timeout` is the time for the whole connection."""
        if self._is_address:
            return [self.text]
        answer, began, _ = self._running_lookup()
        if self._known:
            await wait_at_most(answer, began + min(_SLOW_LOOKUP_SECONDS, timeout / 2) - time.monotonic())
        addresses = self._known
        if not addresses or (answer.done() and not answer.exception()):
            addresses = await wait_for(answer)
        return sorted(addresses, key=lambda x: self._failed.index(x) if x in self._failed else -1)

    def _running_lookup(self) -> _Lookup:
        if not self._lookup or self._lookup.pid != os.getpid() or self._lookup.answer.done():
            lookup = _Lookup(new_future(), time.monotonic(), os.getpid())
            # Not `loop.getaddrinfo`: the interpreter waits for the threads of its executor before it exits.
            threading.Thread(target=self._look_up, args=(lookup.answer,), name="overwatch-lookup", daemon=True).start()
            self._lookup = lookup
        return self._lookup

    def _look_up(self, answer: Future[list[str]]) -> None:
        try:
            self._answer = _resolve(self.text)
        except Exception as error:
            if isinstance(error, socket.gaierror) and error.errno in _NO_SUCH_NAME and self._answer:
                self._note_missing()
            answer.set_exception(error)
        else:
            self._missing_since = None
            answer.set_result(self._answer)

    def _note_missing(self) -> None:
        if self._missing_since is None:
            self._missing_since = time.monotonic()
            # Without a lookup in between, the next outage would count as part of this one.
            timer = threading.Timer(_NO_SUCH_NAME_SECONDS, self._running_lookup)
            timer.daemon = True
            timer.start()
        elif time.monotonic() - self._missing_since >= _NO_SUCH_NAME_SECONDS:
            self._answer, self._working = [], ""


@functools.lru_cache(_MOST_NAMES)
def host_name(text: str) -> HostName:
    """Returns the object that all clients of this process share for the name."""
    return HostName(text)


def _is_address(text: str) -> bool:
    try:
        ipaddress.ip_address(text)
    except ValueError:
        return False
    return True


def _resolve(name: str) -> list[str]:
    """The address families take turns (RFC 8305), so that a filtered one delays a connection only once."""
    turns: dict[str, int] = {}
    for *_, (host, _port, *ipv6) in socket.getaddrinfo(name, 0, type=socket.SOCK_STREAM):
        address = f"{host}%{ipv6[1]}" if ipv6 and ipv6[1] else str(host)
        turns.setdefault(address, sum((":" in x) == (":" in address) for x in turns))
    if not turns:
        raise OSError(f"the name {name} has no address")
    return sorted(turns, key=turns.__getitem__)
