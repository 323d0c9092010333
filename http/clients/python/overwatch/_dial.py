"""Opens a stream to whichever address of a host name accepts it first."""

from __future__ import annotations

import asyncio
import ssl
from typing import NamedTuple

from ._host_names import HostName

_NEXT_ADDRESS_SECONDS = 0.25  # RFC 8305


class Stream(NamedTuple):
    reader: asyncio.StreamReader
    writer: asyncio.StreamWriter
    address: str


async def dial(name: HostName, port: int, tls: ssl.SSLContext | None, timeout: float) -> Stream:
    """Begins with the next address whenever one fails or is slow. A slow one stays in the race.

    The caller enforces `timeout`. TLS verifies the name, whichever address is used.
    """

    async def connect(address: str) -> Stream:
        verified = name.text if tls else None
        return Stream(*await asyncio.open_connection(address, port, ssl=tls, server_hostname=verified), address)

    untried = await name.addresses(timeout)
    racing: set[asyncio.Task[Stream]] = set()
    errors: list[OSError] = []
    try:
        while untried or racing:
            if untried:
                racing.add(asyncio.create_task(connect(untried.pop(0))))
            delay = _NEXT_ADDRESS_SECONDS if untried else None
            ended, _ = await asyncio.wait(racing, timeout=delay, return_when=asyncio.FIRST_COMPLETED)
            for task in ended:
                racing.remove(task)
                try:
                    name.note_connection(task.result().address)
                    return task.result()
                except OSError as error:
                    errors.append(error)
    finally:
        for task in racing:
            discard(task)
    raise errors[0] if len(errors) == 1 else OSError(", ".join(str(x) or repr(x) for x in errors))


def discard(opening: asyncio.Task[Stream]) -> None:
    """Cancels the task, or closes its stream if it is too late for that."""

    def close(_: object) -> None:
        if not (opening.cancelled() or opening.exception()):
            opening.result().writer.transport.abort()

    opening.cancel()
    opening.add_done_callback(close)
