"""Starts the worker's processes and frames the messages between them on a socket pair.

A message to the supervisor is one JSON array per line. A message to an executor has a length and is in the format of
`marshal`, so that a payload is not serialized and parsed as JSON again; all processes run the same interpreter.

To an executor:   ["run", attempts], ["stop", key, reason], ["interrupt", key], ["draining", monotonic time of its end]
To a child process only: ["exit"]
From an executor: ["log", key, line], ["progress", key, fields], ["done", key, not failed, outcome's JSON members]
From a child process only: ["ready"], ["lacks", task types], ["full"] before the outcome that exceeds its memory limit
To the fork server:   one byte, which is FORK_REQUEST with the new child's end of its channel, or EXIT_REQUEST
From the fork server: ["ready"], ["lacks", task types], ["unfit", obstacle], ["forked", pid], ["not forked", reason],
                      ["exited", pid, code]
To the main process only:   ["attached", worker id], ["notice", level, message], ["fatal", problem],
                            ["failed", key, attempt, task's name, task's id, task's type, message, is the last attempt]
From the main process only: ["drain"]
The first message to a spawned process is its configuration, so the access key is never a command-line argument.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import marshal
import os
import socket
import subprocess
import sys
from collections.abc import Callable, Iterator
from typing import Any, BinaryIO

from ._stop_signals import on_stop_signals

_BOOTSTRAP = "import sys; sys.path[:] = sys.argv[2:]; from overwatch.{} import main; main(int(sys.argv[1]))"

FORK_REQUEST = b"f"
EXIT_REQUEST = b"x"

_LENGTH_BYTES = 8
_READ_BYTES = 1 << 20

_encoder = json.JSONEncoder(separators=(",", ":"))


def frame(*message: object) -> bytes:
    return _encoder.encode(message).encode() + b"\n"


def executor_frame(*message: Any) -> bytes:
    data = marshal.dumps(list(message))
    return len(data).to_bytes(_LENGTH_BYTES, "big") + data


def executor_messages(stream: BinaryIO) -> Iterator[list[Any]]:
    """Yields the messages of `executor_frame` until the supervisor exits."""
    while len(head := stream.read(_LENGTH_BYTES)) == _LENGTH_BYTES:
        size = int.from_bytes(head, "big")
        if len(data := stream.read(size)) == size:
            yield marshal.loads(data)


async def open_streams(channel: socket.socket) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    return await asyncio.open_unix_connection(sock=channel, limit=_READ_BYTES)


async def read_frames(reader: asyncio.StreamReader, handle: Callable[..., None]) -> None:
    """Calls `handle` with the members of each message of `frame`, until the executor exits."""
    partial = b""
    with contextlib.suppress(OSError):
        while data := await reader.read(_READ_BYTES):
            lines, _, partial = (partial + data).rpartition(b"\n")
            for message in json.loads(b"[%s]" % lines.replace(b"\n", b",")):
                handle(*message)


def spawn(module: str) -> tuple[subprocess.Popen[bytes], socket.socket]:
    """Runs `main(fd)` of one of this package's modules in a new process group, with this process's import path."""
    ours, theirs = socket.socketpair()
    ours.settimeout(None)  # the application may have set a default timeout
    path = [*sys.path, os.path.dirname(os.path.dirname(os.path.abspath(__file__)))]
    flags = "-uB" if sys.dont_write_bytecode else "-u"  # unbuffered, because a killed process flushes nothing
    with theirs:
        try:
            process = subprocess.Popen(
                [sys.executable, flags, "-c", _BOOTSTRAP.format(module), str(theirs.fileno()), *map(str, path)],
                stdin=subprocess.DEVNULL,
                pass_fds=[theirs.fileno()],
                start_new_session=True,
            )
        except OSError:
            ours.close()
            raise
    return process, ours


def adopt(fd: int) -> socket.socket:
    """Returns the new process's end of the channel."""
    # A service manager signals every process of a service, but only the main process decides when to stop.
    # Unlike SIG_IGN, a handler is not inherited by the programs that a task starts.
    on_stop_signals(lambda: None)
    channel = socket.socket(fileno=fd)
    channel.set_inheritable(False)
    channel.setblocking(True)
    return channel
