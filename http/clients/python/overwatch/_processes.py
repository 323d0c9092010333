"""How the supervisor ends a process that has imported the app, together with its process group."""

from __future__ import annotations

import asyncio
import math
import os
import signal
import time
from contextlib import suppress
from typing import Protocol

EXIT_SECONDS = 10.0  # for its stop hooks and exit handlers
SLOW_START_SECONDS = 60.0
UNKNOWN_EXIT = 256  # no process has this exit code

_POLL_SECONDS = 0.01


class Process(Protocol):
    """The leader of a process group."""

    pid: int

    def poll(self) -> int | None:
        """Returns the exit code, or the negated number of a signal. Returns None while the process runs."""


def kill_group(process: Process) -> None:
    with suppress(ProcessLookupError, PermissionError):
        os.killpg(process.pid, signal.SIGKILL)


async def end_process(process: Process, exit_by: float) -> str:
    """For a process that has closed its channel. Kills the rest of its group, and returns how it has ended."""
    # An exiting interpreter closes the channel before it has an exit code.
    deadline = time.monotonic() + 1 if exit_by == math.inf else exit_by
    while process.poll() is None and time.monotonic() < deadline:
        await asyncio.sleep(_POLL_SECONDS)
    kill_group(process)
    while (code := process.poll()) is None:
        await asyncio.sleep(_POLL_SECONDS)
    if code == UNKNOWN_EXIT:
        return "has ended"
    return f"was killed by signal {-code}" if code < 0 else f"exited with code {code}"
