"""The worker's supervisor process: it claims attempts for free slots and assigns them to executors.

It runs no application code, so heartbeats and lease checks continue whatever a handler does to its interpreter.
"""

from __future__ import annotations

import asyncio
import json
import logging
import math
import os
import signal
import socket
import subprocess
import time
import traceback
from collections import Counter
from collections.abc import Coroutine
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from . import _channel
from ._attempt import Attempt, failure, members
from ._errors import ApiError
from ._protocol import Session
from ._transport import Settings

_TICK_SECONDS = 0.1
_STOP_GRACE_SECONDS = 5.0  # from the request to stop until a thread is interrupted or a process is killed
_EXCLUSIVE_GRACE = 0.05  # the same as a share of the lease, when another worker may soon get an exclusive task
_ABANDON_SECONDS = 3.0  # from the interrupt until a hung handler's slot is reused
_MAX_HUNG_HANDLERS = 100  # per task type; further ones keep their slots
_LAST_OUTCOMES_SECONDS = 10.0
_EXIT_SECONDS = 10.0  # for the stop hooks of a child process
_READ_BYTES = 1 << 20

_logger = logging.getLogger("overwatch.worker")


@dataclass(eq=False)
class _Executor:
    """The main process, or a child process that runs one attempt at a time."""

    writer: asyncio.StreamWriter
    process: subprocess.Popen[bytes] | None = None
    attempts: int = 0  # that it was given
    exit_by: float = math.inf

    def send(self, *message: object) -> None:
        if not self.writer.is_closing():
            self.writer.write(_channel.executor_frame(*message))

    def retire(self) -> None:
        self.send("exit")
        self.exit_by = time.monotonic() + _EXIT_SECONDS

    def kill(self) -> None:
        if self.process:
            with suppress(ProcessLookupError, PermissionError):
                os.killpg(self.process.pid, signal.SIGKILL)


@dataclass
class _Assignment:
    attempt: Attempt
    executor: _Executor | None  # None while its process starts
    force_at: float | None = None  # when to interrupt or kill it
    forced: bool = False
    hung: bool = False
    keeps_slot: bool = True


class _NoticeHandler(logging.Handler):
    """Passes the supervisor's log records to the application's logging configuration."""

    def __init__(self, main: _Executor) -> None:
        super().__init__()
        self._main = main

    def emit(self, record: logging.LogRecord) -> None:
        self._main.send("notice", record.levelno, record.getMessage())


class Supervisor:
    def __init__(self, config: dict[str, Any], main: _Executor) -> None:
        self._config = config
        self._main = main
        settings = Settings(**config["settings"])
        self._session = Session(settings, config["identity"], self, self._start, config["concurrency"])
        self._assignments: dict[str, _Assignment] = {}
        self._replaced: Counter[str] = Counter()  # hung handlers whose slots are reused, by task type
        self._children: set[_Executor] = set()
        self._idle_children: list[_Executor] = []
        self._background: set[asyncio.Task[Any]] = set()
        self._drain_until: float | None = None
        self._draining = asyncio.Event()

    async def run(self, reader: asyncio.StreamReader) -> None:
        self._start(self._read_main(reader))
        self._start(self._watch())
        self._start(self._run_session())
        await self._draining.wait()
        while self._handlers_run():
            await asyncio.sleep(_TICK_SECONDS / 5)
        while self._idle_children:
            self._idle_children.pop().retire()
        deadline = time.monotonic() + max(_LAST_OUTCOMES_SECONDS, _EXIT_SECONDS)
        while (self._children or not self._session.idle) and time.monotonic() < deadline:
            await asyncio.sleep(_TICK_SECONDS / 5)
        if self._session.attempts:
            _logger.warning("stopped before the cluster confirmed every outcome; these tasks may run again")
        self._kill_children()

    async def _run_session(self) -> None:
        try:
            await self._session.run()
        except ApiError as error:
            self._main.send("fatal", {"code": error.code, "message": str(error), "errors": error.errors})
            self._drain()

    def _handlers_run(self) -> bool:
        return any(not assignment.hung for assignment in self._assignments.values())

    def _start(self, coroutine: Coroutine[Any, Any, Any]) -> asyncio.Task[Any]:
        def check(task: asyncio.Task[Any]) -> None:
            self._background.discard(task)
            if not task.cancelled() and (error := task.exception()):
                # Without one of its loops the worker would look alive and do nothing.
                traceback.print_exception(error)
                self._kill_children()
                os._exit(1)

        task = asyncio.create_task(coroutine)
        self._background.add(task)
        task.add_done_callback(check)
        return task

    # Attempts

    def on_registered(self, worker_id: str) -> None:
        self._main.send("attached", worker_id)

    def on_attempts(self, attempts: list[Attempt]) -> None:
        for_main = []
        for attempt in attempts:
            assignment = self._assignments[attempt.key] = _Assignment(attempt, self._main)
            if attempt.fields["task_type"] in self._config["process_types"]:
                assignment.executor = None
                self._start(self._run_in_child(assignment))
            else:
                for_main.append(attempt.fields)
        if for_main:
            self._main.send("run", for_main)

    async def _run_in_child(self, assignment: _Assignment) -> None:
        attempt = assignment.attempt
        try:
            child = await self._idle_child()
        except OSError as error:
            self._on_done(attempt.key, False, failure(f"could not start a process for the handler: {error}"))
            return
        if attempt.stop_reason or attempt.key not in self._assignments:
            self._idle_children.append(child)
            self._on_done(attempt.key, False, failure(f"stopped: {attempt.stop_reason}"))
        else:
            assignment.executor = child
            child.attempts += 1
            child.send("run", [attempt.fields])

    def on_stop(self, attempt: Attempt) -> None:
        assignment = self._assignments.get(attempt.key)
        if not (assignment and assignment.executor):
            return
        grace = _STOP_GRACE_SECONDS
        if attempt.stop_reason == "stale":
            _logger.warning("stopping task %s: this worker no longer holds its lease", attempt.fields["id"])
            if attempt.exclusive:
                grace = min(grace, self._session.lease * _EXCLUSIVE_GRACE)
        assignment.executor.send("stop", attempt.key, attempt.stop_reason)
        assignment.force_at = min(assignment.force_at or float("inf"), time.monotonic() + grace)

    def _on_done(self, key: str, completed: bool, outcome: bytes) -> None:
        if not (assignment := self._assignments.pop(key, None)):
            return
        task_type, executor = assignment.attempt.fields["task_type"], assignment.executor
        if executor and executor in self._children:
            if assignment.force_at is not None:
                executor.kill()  # programs that the stopped handler has started must stop too
            elif executor.attempts == self._config["max_tasks_per_child"]:
                executor.retire()
            else:
                self._idle_children.append(executor)
        if not assignment.hung:
            self._session.finish(assignment.attempt, completed, outcome)
        if assignment.keeps_slot:
            self._session.free_slot(task_type)
        else:
            self._replaced[task_type] -= 1

    def _give_up_on(self, assignment: _Assignment) -> None:
        attempt, task_type = assignment.attempt, assignment.attempt.fields["task_type"]
        _logger.warning("the handler of task %s does not stop; run it with process=True", attempt.fields["id"])
        assignment.hung = True
        if attempt.hand_back and attempt.exclusive:  # handing it back would give its exclusive name away at once
            self._session.abandon(attempt)
        else:
            self._session.finish(attempt, False, failure("the handler did not stop and may still be running"))
        if self._replaced[task_type] < _MAX_HUNG_HANDLERS:
            self._replaced[task_type] += 1
            assignment.keeps_slot = False
            self._session.free_slot(task_type)

    async def _watch(self) -> None:
        while True:
            await asyncio.sleep(_TICK_SECONDS)
            now = time.monotonic()
            # A process that the application forked may keep the channel open.
            if self._main.writer.is_closing() or os.getppid() != self._config["pid"]:
                self._on_main_exit()
            self._session.check_leases()
            self._session.release_waiting(now)
            for child in self._children:
                if now > child.exit_by or (child.process and child.process.poll() is not None):
                    child.kill()  # the descendants of one that has exited may keep the channel open
            for assignment in list(self._assignments.values()):  # a freed slot may start a prefetched attempt
                self._enforce_stop(assignment, now)

    def _enforce_stop(self, assignment: _Assignment, now: float) -> None:
        if assignment.force_at is None or assignment.executor is None:
            if self._drain_until is not None and now >= self._drain_until:
                self._session.stop(assignment.attempt, "shutdown")
        elif now >= assignment.force_at and not assignment.forced:
            assignment.forced = True
            assignment.executor.send("interrupt", assignment.attempt.key)
            assignment.executor.kill()
        elif now >= assignment.force_at + _ABANDON_SECONDS and not assignment.hung:
            self._give_up_on(assignment)

    # Executors

    async def _read(self, reader: asyncio.StreamReader) -> None:
        partial = b""
        with suppress(OSError):
            while data := await reader.read(_READ_BYTES):
                lines, _, partial = (partial + data).rpartition(b"\n")
                for message in json.loads(b"[%s]" % lines.replace(b"\n", b",")):
                    self._handle(*message)

    def _handle(self, kind: str, key: str = "", *arguments: Any) -> None:
        if kind == "drain":
            self._drain()
        elif kind == "done":
            self._on_done(key, arguments[0], arguments[1].encode())
        elif assignment := self._assignments.get(key):  # a handler's threads may outlive it
            if kind == "log":
                self._session.log(assignment.attempt, arguments[0])
            else:
                assignment.attempt.progress = members(arguments[0])

    async def _read_main(self, reader: asyncio.StreamReader) -> None:
        await self._read(reader)
        self._main.writer.close()

    def _drain(self) -> None:
        """The first call waits `drain_timeout` for running attempts; a second one ends the wait."""
        self._drain_until = time.monotonic() + (0 if self._draining.is_set() else self._config["drain_timeout"])
        self._draining.set()
        self._session.stop_claiming()

    def _on_main_exit(self) -> None:
        """A kill during a drain is part of a deployment. Any other exit may be the work of a task, so it is a loss."""
        announced = self._draining.is_set()
        self._drain()
        self._kill_children()
        assignments, self._assignments = self._assignments, {}
        for attempt in (x.attempt for x in assignments.values() if not x.hung):
            attempt.hand_back = True
            if announced:
                self._session.finish(attempt, False, b"")
            else:
                self._session.abandon(attempt)

    async def _idle_child(self) -> _Executor:
        if self._idle_children:
            return self._idle_children.pop()
        process, channel = _channel.spawn("_executor")
        reader, writer = await _open_channel(channel)
        child = _Executor(writer, process)
        child.send(self._config)
        self._children.add(child)
        self._start(self._read_child(child, process, reader))
        return child

    async def _read_child(
        self, child: _Executor, process: subprocess.Popen[bytes], reader: asyncio.StreamReader
    ) -> None:
        await self._read(reader)
        self._children.discard(child)
        if child in self._idle_children:
            self._idle_children.remove(child)
        child.writer.close()
        deadline = time.monotonic() + 1  # an exiting interpreter closes the channel before it has an exit code
        while process.poll() is None and time.monotonic() < deadline:
            await asyncio.sleep(_TICK_SECONDS / 10)
        child.kill()
        code = await asyncio.to_thread(process.wait)
        how = f"was killed by signal {-code}" if code < 0 else f"exited with code {code}"
        for key, assignment in list(self._assignments.items()):
            if assignment.executor is child:
                self._on_done(key, False, failure(f"the handler's process {how}"))

    def _kill_children(self) -> None:
        for child in self._children:
            child.kill()


async def _open_channel(channel: socket.socket) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    return await asyncio.open_unix_connection(sock=channel, limit=_READ_BYTES)


def main(fd: int) -> None:
    """The entry point of the supervisor process."""
    channel = _channel.adopt(fd)

    async def serve() -> None:
        reader, writer = await _open_channel(channel)
        [config] = json.loads(await reader.readline())
        executor = _Executor(writer)
        _logger.addHandler(_NoticeHandler(executor))
        await Supervisor(config, executor).run(reader)
        writer.close()
        with suppress(OSError):
            await writer.wait_closed()
        os._exit(0)  # a pending name lookup must not delay the exit

    asyncio.run(serve())
