"""The supervisor's child processes. They start ahead of their attempts, so that their start is not a task's time."""

from __future__ import annotations

import asyncio
import functools
import logging
import math
import os
import time
from collections.abc import Callable, Coroutine, Mapping
from dataclasses import dataclass
from typing import Any, Protocol

from . import _channel
from ._fork_client import ForkClient
from ._processes import EXIT_SECONDS, SLOW_START_SECONDS, Process, end_process, kill_group

_MOST_SPARES = os.cpu_count() or 1  # more would not start any sooner
_PAUSE_SECONDS = (1.0, 30.0)  # after a failed start: at first, and at most

_logger = logging.getLogger("overwatch.worker")


@dataclass(eq=False)
class Peer:
    """The supervisor's end of an executor: the main process, or a child that runs one attempt at a time."""

    writer: asyncio.StreamWriter
    process: Process | None = None
    is_ready: bool = False  # it has imported the app and run its start hooks
    attempts: int = 0  # that it was given
    is_full: bool = False  # it has exceeded its memory limit
    suspended_task: str | None = None  # of its last attempt; the handler may still be in memory
    warn_at: float = math.inf  # unless it is ready by then
    exit_by: float = math.inf

    def send(self, *message: object) -> None:
        if not self.writer.is_closing():
            self.writer.write(_channel.executor_frame(*message))

    def kill(self) -> None:
        if self.process:
            kill_group(self.process)


class Listener(Protocol):
    def on_message(self, kind: str, *arguments: Any) -> None: ...

    def on_child_ready(self) -> None: ...

    def on_child_exit(self, child: Peer, how: str) -> None:
        """The child has ended, and the rest of its process group is killed."""

    def on_fork_server_exit(self, how: str) -> None:
        """No further child can start."""


class ChildPool:
    """Has a spare child for each busy one, up to one per core and within the slots. It does not shrink."""

    def __init__(
        self, config: Mapping[str, Any], listener: Listener, start: Callable[[Coroutine[Any, Any, None]], object]
    ) -> None:
        self.idle: list[Peer] = []
        self.children: set[Peer] = set()
        self._config = config
        self._listener = listener
        self._start = start
        slots = sum(config["identity"]["types"][x] for x in config["process_types"])
        self._limit = min(slots, config["concurrency"] or slots)
        self._serving: set[Peer] = set()  # they are ready, and not exiting
        self._starting = 0
        self._pause = _PAUSE_SECONDS[0]
        self._paused_until = math.inf  # until `open`
        self._had_child = False  # that was ready
        self._forks: ForkClient | None = None

    @property
    def is_empty(self) -> bool:
        return not (self.children or self._starting or (self._forks and not self._forks.has_ended))

    async def open(self) -> None:
        """Returns when it is settled which code the children run, or that there will be none."""
        if self._limit and self._config["fork"]:
            self._forks = ForkClient(self._config, self._listener.on_message, self._listener.on_fork_server_exit)
            self._start(self._forks.run())
            await self._forks.has_decided.wait()
        self._paused_until = 0.0
        self.grow(0)

    def grow(self, waiting: int) -> None:
        """`waiting` attempts have no child."""
        needed = len(self._serving) - len(self.idle) + waiting
        wanted = min(max(needed + min(needed, _MOST_SPARES), self._config["first_children"]), self._limit)
        while len(self._serving) + self._starting < wanted and time.monotonic() >= self._paused_until:
            self._starting += 1
            self._start(self._run_child())

    def take(self, task_id: str) -> Peer:
        """Prefers the child that has the task's handler in memory, and then the last one used that has no other's."""
        child = min(reversed(self.idle), key=lambda x: (x.suspended_task != task_id, x.suspended_task is not None))
        self.idle.remove(child)
        child.attempts += 1
        return child

    def give_back(self, child: Peer) -> None:
        if child.attempts == self._config["max_tasks_per_child"] or child.is_full or not self._limit:
            self.retire(child)
        elif child in self._serving:
            self.idle.append(child)

    def retire(self, child: Peer) -> None:
        self._remove(child)
        child.send("exit")
        child.exit_by = min(child.exit_by, time.monotonic() + EXIT_SECONDS)

    def close(self) -> None:
        """Each child exits as soon as it has no attempt."""
        self._limit = 0
        for child in [*self.idle, *(x for x in self.children if not x.is_ready)]:
            self.retire(child)

    def kill(self) -> None:
        for child in self.children:
            child.kill()
        if self._forks:
            self._forks.kill()

    def watch(self, now: float) -> None:
        if self._forks:
            if not (self._limit or self.children or self._starting):
                self._forks.close()
            self._forks.watch(now)
        for child in self.children:
            if now > child.exit_by or (child.process and child.process.poll() is not None):
                child.kill()  # the descendants of one that has exited may keep the channel open
            elif now > child.warn_at and not child.is_ready:
                child.warn_at = math.inf
                _logger.warning("a child process is not ready after %g s; check imports and hooks", SLOW_START_SECONDS)

    def _remove(self, child: Peer) -> None:
        self._serving.discard(child)
        if child in self.idle:
            self.idle.remove(child)

    async def _run_child(self) -> None:
        forks = self._forks if self._forks and self._forks.can_fork else None
        process: Process
        try:
            if forks:
                process, channel = await forks.fork()
            else:
                process, channel = _channel.spawn("_child")
        except OSError as error:
            self._on_failed_start(f"could not be created: {error}")
            return
        reader, writer = await _channel.open_streams(channel)
        self.children.add(child := Peer(writer, process, warn_at=time.monotonic() + SLOW_START_SECONDS))
        if not forks:
            child.send({**self._config, "may_lack_types": self._had_child})
        if not self._limit:
            self.retire(child)
        await _channel.read_frames(reader, functools.partial(self._handle, child))
        self._remove(child)
        how = await end_process(process, child.exit_by)
        writer.close()
        self.children.discard(child)
        if not child.is_ready:
            self._on_failed_start(f"{how} before it was ready")
        self._listener.on_child_exit(child, how)

    def _handle(self, child: Peer, kind: str, *arguments: Any) -> None:
        if kind == "full":
            child.is_full = True
        elif kind != "ready":
            self._listener.on_message(kind, *arguments)
        elif self._limit:
            child.is_ready = self._had_child = True
            self._pause = _PAUSE_SECONDS[0]
            self._starting -= 1
            self._serving.add(child)
            self.idle.insert(0, child)
            self._listener.on_child_ready()

    def _on_failed_start(self, how: str) -> None:
        self._starting -= 1
        if self._limit and (now := time.monotonic()) >= self._paused_until:  # children that start together fail alike
            _logger.error("a child process %s; its tasks wait, and another starts in %g s", how, self._pause)
            self._paused_until, self._pause = now + self._pause, min(2 * self._pause, _PAUSE_SECONDS[1])
