"""The worker's supervisor process: it claims attempts for free slots and assigns them to executors.

It runs no application code, so heartbeats and lease checks continue whatever a handler does to its interpreter.
"""

from __future__ import annotations

import asyncio
import json
import logging
import os
import signal
import socket
import subprocess
import time
import traceback
from collections.abc import Coroutine
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from . import _channel
from ._errors import ApiError, OverwatchError
from ._protocol import Attempt, Registrar, Session
from ._text import encode, shorten
from ._transport import Settings

_TICK_SECONDS = 0.1
_STOP_GRACE_SECONDS = 5.0  # from the request to stop until a thread is interrupted or a process is killed
_EXCLUSIVE_GRACE_SECONDS = 0.3  # the same when another worker may soon get an exclusive task
_ABANDON_SECONDS = 3.0  # from the interrupt until a hung handler's slot is reused
_MAX_HUNG_HANDLERS = 100  # per task type; further ones keep their slots
_LAST_CLAIM_SECONDS = 5.0
_LAST_OUTCOMES_SECONDS = 10.0
_NODE_CHECK_SECONDS = 3.0
_REGISTER_PAUSE_SECONDS = 0.5
_MESSAGE_BYTES = 16 << 20

_logger = logging.getLogger("overwatch.worker")


@dataclass(eq=False)
class _Executor:
    """The main process, or a child process that runs one attempt at a time."""

    writer: asyncio.StreamWriter
    process: subprocess.Popen[bytes] | None = None

    def send(self, *message: object) -> None:
        if not self.writer.is_closing():
            self.writer.write(_channel.frame(*message))

    def kill(self) -> None:
        if self.process:
            with suppress(ProcessLookupError, PermissionError):
                os.killpg(self.process.pid, signal.SIGKILL)


class _Slots:
    """The capacity for one task type."""

    def __init__(self, count: int, process: bool) -> None:
        self.count = count
        self.process = process
        self.running = 0
        self.hung = 0
        self.changed = asyncio.Event()

    @property
    def free(self) -> int:
        return self.count - self.running + min(self.hung, _MAX_HUNG_HANDLERS)


@dataclass
class _Assignment:
    attempt: Attempt
    slots: _Slots
    executor: _Executor
    force_at: float | None = None  # when to interrupt or kill it
    forced: bool = False
    hung: bool = False
    report_failure: bool = True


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
        self._slots = {name: _Slots(x["slots"], x["process"]) for name, x in config["types"].items()}
        self._session: Session | None = None
        self._sessions: set[Session] = set()
        self._assignments: dict[str, _Assignment] = {}
        self._children: set[_Executor] = set()
        self._idle_children: list[_Executor] = []
        self._background: set[asyncio.Task[None]] = set()
        self._drain_until: float | None = None
        self._draining = asyncio.Event()

    async def run(self, reader: asyncio.StreamReader) -> None:
        self._start(self._read_main(reader))
        self._start(self._watch())
        await self._claim_until_drained()
        while self._handlers_run():
            await asyncio.sleep(_TICK_SECONDS / 5)
        deadline = time.monotonic() + _LAST_OUTCOMES_SECONDS
        while any(session.attempts for session in self._sessions) and time.monotonic() < deadline:
            await asyncio.sleep(_TICK_SECONDS / 5)
        self._kill_children()

    def _handlers_run(self) -> bool:
        return any(not assignment.hung for assignment in self._assignments.values())

    def _start(self, coroutine: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        def check(task: asyncio.Task[None]) -> None:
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

    # Sessions

    async def _claim_until_drained(self) -> None:
        config = self._config
        counts = {name: slots.count for name, slots in self._slots.items()}
        registrar = Registrar(Settings(**config["settings"]), config["name"], counts, config["subsystems"])
        draining = asyncio.create_task(self._draining.wait())
        while not self._draining.is_set():
            registration = asyncio.create_task(registrar.register(config["exclusive_lease"], self._on_stop))
            await asyncio.wait([registration, draining], return_when=asyncio.FIRST_COMPLETED)
            if registration.cancel():
                return
            try:
                self._session = registration.result()
            except OverwatchError as error:
                if isinstance(error, ApiError) and self._session is None:
                    self._main.send("fatal", {"code": error.code, "message": str(error), "errors": error.errors})
                    return
                _logger.warning("could not register; retrying: %s", error)
            else:
                await self._claim_through(self._session, registrar)
            await asyncio.wait([draining], timeout=_REGISTER_PAUSE_SECONDS)

    async def _claim_through(self, session: Session, registrar: Registrar) -> None:
        """Returns when the session is retired. Its attempts continue in the background."""
        self._sessions.add(session)
        self._main.send("attached", session.id)
        if self._draining.is_set():
            session.retired.set()
        running = self._start(session.run())
        claims = [self._start(self._claim(session, name, slots)) for name, slots in self._slots.items()]
        checks = self._start(self._check_node(session, registrar))
        await session.retired.wait()
        checks.cancel()
        for slots in self._slots.values():
            slots.changed.set()
        leaving = self._start(session.leave())
        await asyncio.wait([*claims, leaving] if self._draining.is_set() else claims, timeout=_LAST_CLAIM_SECONDS)
        for claim in claims:
            claim.cancel()

        async def close_when_empty() -> None:
            while session.attempts:
                await asyncio.sleep(_TICK_SECONDS)
            running.cancel()
            self._sessions.discard(session)

        self._start(close_when_empty())

    async def _check_node(self, session: Session, registrar: Registrar) -> None:
        while True:
            await asyncio.sleep(_NODE_CHECK_SECONDS)
            if await registrar.find_better_node():
                session.retire("the node is unreachable, drained or not ready")
                return

    async def _claim(self, session: Session, task_type: str, slots: _Slots) -> None:
        while not session.retired.is_set():
            if slots.free <= 0:
                slots.changed.clear()
                await slots.changed.wait()
                continue
            attempts = await session.claim(task_type, slots.free)
            # Shielded, so that every claimed attempt is assigned even if the session is retired meanwhile.
            await asyncio.shield(self._assign(attempts, slots))

    # Attempts

    async def _assign(self, attempts: list[Attempt], slots: _Slots) -> None:
        slots.running += len(attempts)
        for attempt in attempts:
            try:
                executor = await self._idle_child() if slots.process else self._main
            except OSError as error:
                self._assignments[attempt.key] = _Assignment(attempt, slots, self._main)
                self._on_done(attempt.key, False, _failure(f"could not start a process for the handler: {error}"))
                continue
            self._assignments[attempt.key] = _Assignment(attempt, slots, executor)
            executor.send("run", attempt.key, attempt.fields)
            if attempt.stop_reason:
                self._on_stop(attempt)

    def _on_stop(self, attempt: Attempt) -> None:
        if assignment := self._assignments.get(attempt.key):
            if attempt.stop_reason == "stale":
                assignment.report_failure = False
                _logger.warning("stopping task %s: this worker no longer holds its lease", attempt.fields["id"])
            urgent = attempt.stop_reason in ("stale", "shutdown") and attempt.exclusive is not False
            self._stop(assignment, attempt.stop_reason, _EXCLUSIVE_GRACE_SECONDS if urgent else _STOP_GRACE_SECONDS)

    @staticmethod
    def _stop(assignment: _Assignment, reason: str | None, grace: float) -> None:
        assignment.executor.send("stop", assignment.attempt.key, reason)
        assignment.force_at = min(assignment.force_at or float("inf"), time.monotonic() + grace)

    @staticmethod
    def _report(assignment: _Assignment, completed: bool, outcome: bytes) -> None:
        if completed or assignment.report_failure:
            assignment.attempt.session.finish(assignment.attempt, outcome)
        else:
            assignment.attempt.session.abandon(assignment.attempt)

    def _on_done(self, key: str, completed: bool, outcome: bytes) -> None:
        assignment = self._assignments.pop(key)
        slots, executor = assignment.slots, assignment.executor
        if not assignment.hung:
            self._report(assignment, completed, outcome)
        slots.running -= 1
        slots.hung -= assignment.hung
        slots.changed.set()
        if executor in self._children:
            if assignment.force_at is None:
                self._idle_children.append(executor)
            else:
                executor.kill()  # programs that the stopped handler has started must stop too

    async def _watch(self) -> None:
        while True:
            await asyncio.sleep(_TICK_SECONDS)
            now = time.monotonic()
            # A process that the application forked may keep the channel open.
            if self._main.writer.is_closing() or os.getppid() != self._config["pid"]:
                self._on_main_exit()
            for session in self._sessions:
                session.check_leases()
            for child in self._children:
                if child.process and child.process.poll() is not None:
                    child.kill()  # its descendants may keep the channel open
            for assignment in self._assignments.values():
                self._enforce_stop(assignment, now)

    def _enforce_stop(self, assignment: _Assignment, now: float) -> None:
        attempt = assignment.attempt
        if assignment.force_at is None:
            if self._drain_until is not None and now >= self._drain_until:
                assignment.report_failure = False  # a deployment must not use up the task's attempts
                self._stop(assignment, "shutdown", _STOP_GRACE_SECONDS)
        elif now >= assignment.force_at and not assignment.forced:
            assignment.forced = True
            assignment.executor.send("interrupt", attempt.key)
            assignment.executor.kill()
        elif now >= assignment.force_at + _ABANDON_SECONDS and not assignment.hung:
            _logger.warning("the handler of task %s does not stop; run it with process=True", attempt.fields["id"])
            assignment.hung = True
            assignment.slots.hung += 1
            assignment.slots.changed.set()
            self._report(assignment, False, _failure("the handler did not stop and may still be running"))

    # Executors

    async def _read(self, reader: asyncio.StreamReader) -> None:
        with suppress(OSError):
            while (line := await reader.readline()).endswith(b"\n"):
                kind, *arguments = json.loads(line)
                if kind == "drain":
                    self._drain()
                elif assignment := self._assignments.get(arguments[0]):  # a handler's threads may outlive it
                    if kind == "done":
                        self._on_done(arguments[0], arguments[1], arguments[2].encode())
                    elif kind == "log":
                        assignment.attempt.log(arguments[1])
                    else:
                        assignment.attempt.progress = arguments[1]

    async def _read_main(self, reader: asyncio.StreamReader) -> None:
        await self._read(reader)
        self._main.writer.close()

    def _drain(self) -> None:
        """The first call waits `drain_timeout` for running attempts; a second one ends the wait."""
        self._drain_until = time.monotonic() + (0 if self._draining.is_set() else self._config["drain_timeout"])
        self._draining.set()
        if self._session:
            self._session.retired.set()

    def _on_main_exit(self) -> None:
        self._drain()
        self._kill_children()
        for key, assignment in list(self._assignments.items()):
            assignment.report_failure = False
            self._on_done(key, False, b"")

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
                self._on_done(key, False, _failure(f"the handler's process {how}"))

    def _kill_children(self) -> None:
        for child in self._children:
            child.kill()


def _failure(message: str) -> bytes:
    return encode({"status": "failed", "message": shorten(message)})


async def _open_channel(channel: socket.socket) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    return await asyncio.open_unix_connection(sock=channel, limit=_MESSAGE_BYTES)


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
