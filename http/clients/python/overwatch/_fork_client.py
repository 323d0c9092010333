"""The supervisor's end of the fork server."""

from __future__ import annotations

import asyncio
import logging
import math
import socket
import subprocess
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any

from . import _channel
from ._processes import EXIT_SECONDS, SLOW_START_SECONDS, UNKNOWN_EXIT, end_process, kill_group

_logger = logging.getLogger("overwatch.worker")


class ForkedProcess:
    """A child of the fork server, which reports its exit code. If the server has died, the code stays unknown."""

    def __init__(self, pid: int) -> None:
        self.pid = pid
        self.code: int | None = None
        self.is_orphan = False

    def poll(self) -> int | None:
        if self.code is None and self.is_orphan and not _is_running(self.pid):
            self.code = UNKNOWN_EXIT
        return self.code


class ForkClient:
    """Starts the fork server, asks it for children, and ends it. At most one request is open at a time.

    `on_message` gets the messages that are for the supervisor. `on_loss` gets the way in which the server has ended,
    unless it was asked to or has found the app unfit for a fork.
    """

    def __init__(
        self, config: Mapping[str, Any], on_message: Callable[..., None], on_loss: Callable[[str], None]
    ) -> None:
        self.has_decided = asyncio.Event()  # the import has ended, and `can_fork` has its value
        self.can_fork = False
        self.has_ended = False
        self._config = config
        self._on_message = on_message
        self._on_loss = on_loss
        self._process: subprocess.Popen[bytes] | None = None
        self._channel: socket.socket | None = None
        self._children: dict[int, ForkedProcess] = {}  # those that have not exited, by process id
        self._requesting = asyncio.Lock()
        self._reply: asyncio.Future[ForkedProcess] | None = None
        self._warn_at = time.monotonic() + SLOW_START_SECONDS
        self._exit_by = math.inf

    async def run(self) -> None:
        """Returns when the server has ended."""
        try:
            self._process, self._channel = _channel.spawn("_fork_server")
        except OSError as error:
            how = f"could not be created: {error}"
        else:
            reader, writer = await _channel.open_streams(self._channel)
            writer.write(_channel.executor_frame(self._config))
            await _channel.read_frames(reader, self._handle)
            how = await end_process(self._process, self._exit_by)
            writer.close()
        self.has_ended = True
        for child in self._children.values():
            child.is_orphan = True
        if self._exit_by == math.inf:
            self._on_loss(how)
        if self._reply and not self._reply.done():
            self._reply.set_exception(OSError(f"the fork server {how}"))
        self.has_decided.set()

    async def fork(self) -> tuple[ForkedProcess, socket.socket]:
        """Returns a new child and the channel to it, or raises `OSError`."""
        async with self._requesting:
            if self.has_ended or not self._channel:
                raise OSError("the fork server has ended")
            ours, theirs = socket.socketpair()
            try:
                with theirs:
                    socket.send_fds(self._channel, [_channel.FORK_REQUEST], [theirs.fileno()])
                self._reply = asyncio.get_running_loop().create_future()
                return await self._reply, ours
            except OSError:
                ours.close()
                raise

    def close(self) -> None:
        """Call it when the last child has exited. It may be repeated."""
        if self._exit_by != math.inf:
            return
        self._exit_by = time.monotonic() + (EXIT_SECONDS if self.can_fork else 0)  # an import is not awaited
        if self.can_fork and self._channel:
            with suppress(OSError):  # it has ended
                self._channel.send(_channel.EXIT_REQUEST)

    def kill(self) -> None:
        self._exit_by = 0
        self.watch(math.inf)

    def watch(self, now: float) -> None:
        if self.has_ended or not self._process:
            return
        if now > self._exit_by or self._process.poll() is not None:
            kill_group(self._process)  # the descendants of one that has exited may keep the channel open
        elif now > self._warn_at and not self.has_decided.is_set():
            self._warn_at = math.inf
            _logger.warning("the fork server has not imported the app after %g s", SLOW_START_SECONDS)

    def _handle(self, *message: Any) -> None:
        match message:
            case ["ready"]:
                self.can_fork = True
                self.has_decided.set()
            case ["unfit", obstacle]:
                _logger.warning(
                    "child processes are not forked, because importing the app leaves %s. Each child imports the app "
                    "anew, and so runs the files that are then on disk. Create it in an on_process_start hook, or pass "
                    "--no-fork",
                    obstacle,
                )
                self._exit_by = min(self._exit_by, time.monotonic() + EXIT_SECONDS)
                self.has_decided.set()
            case ["forked", pid] if self._reply:
                self._children[pid] = ForkedProcess(pid)
                self._reply.set_result(self._children[pid])
            case ["not forked", reason] if self._reply:
                self._reply.set_exception(OSError(reason))
            case ["exited", pid, code]:
                if child := self._children.pop(pid, None):  # the import may have started other processes
                    child.code = code
            case _:
                self._on_message(*message)


def _is_running(pid: int) -> bool:
    """An orphan stays a zombie in a container whose first process does not wait for it."""
    try:
        with open(f"/proc/{pid}/stat", "rb") as status:
            return status.read().rpartition(b")")[2].split()[0] != b"Z"
    except OSError:
        return False
