"""The worker's supervisor process: it claims attempts for free slots and assigns them to executors.

It runs no application code, so heartbeats and lease checks continue whatever a handler does to its interpreter.
"""

from __future__ import annotations

import asyncio
import json
import logging
import math
import os
import time
import traceback
from collections import Counter
from collections.abc import Coroutine, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from . import _channel
from ._attempt import SUSPENDED, Attempt, failure
from ._child_pool import ChildPool, Peer
from ._errors import ApiError, OverwatchError
from ._failures import EXCUSED_STOPS, claimed_counts, is_last_attempt, label_of, log_loss, read_task
from ._processes import EXIT_SECONDS
from ._protocol import Session
from ._transport import Settings, Transport

_TICK_SECONDS = 0.1
_STOP_GRACE_SECONDS = 5.0  # from the request to stop until the handler is interrupted
_UNWIND_SECONDS = 3.0  # from then until its process is killed, or until the slot of its thread is reused
_EXCLUSIVE_GRACE = 0.05  # the share of the lease until a kill, when another worker may soon get an exclusive task
_CHILD_WAIT = 0.05  # the share of its timeout that an attempt may wait for a child; then it is released
_MAX_HUNG_HANDLERS = 100  # per task type; further ones keep their slots
_LAST_OUTCOMES_SECONDS = 10.0

_logger = logging.getLogger("overwatch.worker")


@dataclass
class _Assignment:
    attempt: Attempt
    executor: Peer | None  # None while it waits for a child
    interrupt_at: float = math.inf  # it is finite once the attempt was asked to stop
    kill_at: float = math.inf
    interrupted: bool = False
    outcome: tuple[bool, bytes] | None = None  # of a stopped handler, until its process has exited
    hung: bool = False
    keeps_names: bool = False  # it is hung, and the attempt stays open for its exclusive names
    keeps_slot: bool = True


class _NoticeHandler(logging.Handler):
    """Passes the supervisor's log records to the application's logging configuration."""

    def __init__(self, main: Peer) -> None:
        super().__init__()
        self._main = main

    def emit(self, record: logging.LogRecord) -> None:
        self._main.send("notice", record.levelno, record.getMessage())


class Supervisor:
    def __init__(self, config: dict[str, Any], main: Peer) -> None:
        self._config = config
        self._main = main
        settings = Settings(**config["settings"])
        self._session = Session(
            settings, config["identity"], self, self._start, config["process_types"], config["pinned_types"]
        )
        self._transport = Transport(settings)
        self._assignments: dict[str, _Assignment] = {}
        self._replaced: Counter[str] = Counter()  # hung handlers whose slots are reused, by task type
        self._pool = ChildPool(config, self, self._start)
        self._unplaced: dict[str, float] = {}  # the attempts that wait for a child, and when each is released
        self._unlogged_failures = 0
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
        for assignment in self._assignments.values():
            if assignment.keeps_names:  # they are free after the lease, when this worker has exited
                assignment.keeps_names = False
                self._session.abandon(assignment.attempt)
        deadline = time.monotonic() + max(_LAST_OUTCOMES_SECONDS, EXIT_SECONDS)
        while (
            self._unlogged_failures or not (self._pool.is_empty and self._session.idle)
        ) and time.monotonic() < deadline:
            await asyncio.sleep(_TICK_SECONDS / 5)
        if self._session.attempts:
            _logger.warning("stopped before the cluster confirmed every outcome; these tasks may run again")
        self._pool.kill()

    async def _run_session(self) -> None:
        await self._pool.open()
        try:
            await self._session.run()
        except ApiError as error:
            self._refuse(error.code, str(error), error.errors)

    def _handlers_run(self) -> bool:
        return any(not assignment.hung for assignment in self._assignments.values())

    def _start(self, coroutine: Coroutine[Any, Any, Any]) -> asyncio.Task[Any]:
        def check(task: asyncio.Task[Any]) -> None:
            self._background.discard(task)
            if not task.cancelled() and (error := task.exception()):
                # Without one of its loops the worker would look alive and do nothing.
                traceback.print_exception(error)
                self._pool.kill()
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
                self._unplaced[attempt.key] = time.monotonic() + attempt.fields["limit"] * _CHILD_WAIT
            else:
                for_main.append(attempt.fields)
        if for_main:
            self._main.send("run", for_main)
        self._place()

    def _place(self) -> None:
        """Gives idle children the attempts that wait for one, and lets the session claim for the other children."""
        while self._unplaced and self._pool.idle:
            del self._unplaced[key := next(iter(self._unplaced))]
            assignment = self._assignments[key]
            assignment.executor = self._pool.take(assignment.attempt.fields["id"])
            assignment.executor.send("run", [assignment.attempt.fields])
        self._pool.grow(len(self._unplaced))
        self._session.set_idle_children(len(self._pool.idle))

    def on_stop(self, attempt: Attempt) -> None:
        if not (assignment := self._assignments.get(attempt.key)):
            return
        if not (executor := assignment.executor):
            self._fail(assignment, f"stopped: {attempt.stop_reason}")
            return
        grace, kill = _STOP_GRACE_SECONDS, _STOP_GRACE_SECONDS + _UNWIND_SECONDS
        if attempt.stop_reason == "stale" and attempt.exclusive:
            kill = min(grace, self._session.lease * _EXCLUSIVE_GRACE)
            grace = kill / 2 if executor.process else kill
        executor.send("stop", attempt.key, attempt.stop_reason)
        assignment.interrupt_at = min(assignment.interrupt_at, time.monotonic() + grace)
        assignment.kill_at = min(assignment.kill_at, time.monotonic() + (kill if executor.process else grace))

    def _on_done(self, assignment: _Assignment, completed: bool, outcome: bytes) -> None:
        if (child := assignment.executor) and child.process:
            if assignment.kill_at != math.inf:  # the threads and programs of a stopped handler must end before its task
                assignment.outcome = completed, outcome
                self._pool.retire(child)
                return
            child.suspended_task = assignment.attempt.fields["id"] if outcome.startswith(SUSPENDED) else None
            self._pool.give_back(child)
        self._finish(assignment, completed, outcome)

    def _finish(self, assignment: _Assignment, completed: bool, outcome: bytes) -> None:
        attempt, task_type = assignment.attempt, assignment.attempt.fields["task_type"]
        del self._assignments[attempt.key]
        self._unplaced.pop(attempt.key, None)
        if assignment.keeps_names:
            self._session.finish(attempt, False, failure("the handler ended long after its stop"))
        elif not assignment.hung:
            self._session.finish(attempt, completed, outcome)
        if assignment.keeps_slot:
            self._session.free_slot(task_type)
        else:
            self._replaced[task_type] -= 1
        if assignment.executor is not self._main:
            self._place()

    def _fail(self, assignment: _Assignment, message: str) -> None:
        """Ends an attempt that has no outcome from its handler."""
        if not assignment.hung:
            self._log_end(assignment.attempt, message, message)
        self._finish(assignment, False, failure(message))

    def _log_end(self, attempt: Attempt, as_failure: str, as_stop: str) -> None:
        """An attempt that is handed back has not failed, whatever has become of its handler."""
        if attempt.hand_back:
            _logger.warning("%s was stopped: %s; %s", label_of(attempt.fields), attempt.stop_reason, as_stop)
        else:
            self.on_unseen_failure(attempt, as_failure)

    def _release(self, assignment: _Assignment) -> None:
        assignment.attempt.hand_back = assignment.attempt.is_unstarted = True
        self._finish(assignment, False, b"")

    def _give_up_on(self, assignment: _Assignment) -> None:
        attempt, task_type = assignment.attempt, assignment.attempt.fields["task_type"]
        message = "the handler did not stop and may still be running"
        remains = "its handler may still be running, because only one with process=True can be killed"
        self._log_end(attempt, f"{message}; run it with process=True", remains)
        assignment.hung = True
        if attempt.hand_back and attempt.exclusive:  # handing it back would give its exclusive name away at once
            self._session.abandon(attempt)
        elif attempt.fields.get("keeps_names"):
            assignment.keeps_names = True
        else:
            self._session.finish(attempt, False, failure(message))
        if self._replaced[task_type] < _MAX_HUNG_HANDLERS:
            self._replaced[task_type] += 1
            assignment.keeps_slot = False
            self._session.free_slot(task_type)

    def on_poisoned(self, task: Mapping[str, Any]) -> None:
        self._send_failure("", task, f"poison: {task['message']}", True)

    def _send_failure(self, key: str, task: Mapping[str, Any], text: str, is_last: bool) -> None:
        self._main.send("failed", key, task["attempt"], task["name"], task["id"], task["task_type"], text, is_last)

    def on_unseen_failure(self, attempt: Attempt, message: str | None) -> None:
        async def log() -> None:
            task_id, number, reason = attempt.fields["id"], attempt.fields["attempt"], attempt.stop_reason
            text, is_last = message, attempt.refused or reason not in EXCUSED_STOPS
            if is_last and text:
                is_last = attempt.refused or reason == "deadline" or claimed_counts(attempt.fields).is_last
            elif is_last:
                with suppress(OverwatchError):
                    task = await read_task(self._transport, task_id)
                    is_last = attempt.refused or reason == "deadline" or is_last_attempt(task, number)
                    errors = (x["error"]["message"] for x in task["attempts"] if x["attempt"] == number and x["error"])
                    text = text or next(errors, None)
            if text:
                text += f" (it was asked to stop: {reason})" if reason and reason not in text else ""
                self._send_failure(attempt.key, attempt.fields, text, is_last)
            self._unlogged_failures -= 1

        self._unlogged_failures += 1
        self._start(log())

    async def _watch(self) -> None:
        while True:
            await asyncio.sleep(_TICK_SECONDS)
            now = time.monotonic()
            # A process that the application forked may keep the channel open.
            if self._main.writer.is_closing() or os.getppid() != self._config["pid"]:
                self._on_main_exit()
            self._session.check_leases()
            self._session.release_waiting(now)
            self._pool.watch(now)
            self._place()
            for assignment in list(self._assignments.values()):  # a freed slot may start a prefetched attempt
                self._enforce_stop(assignment, now)

    def _enforce_stop(self, assignment: _Assignment, now: float) -> None:
        if assignment.executor is None:
            if now >= self._unplaced[assignment.attempt.key] or self._drain_until is not None:
                self._release(assignment)
        elif assignment.interrupt_at == math.inf:
            if self._drain_until is not None and now >= self._drain_until:
                self._session.stop(assignment.attempt, "shutdown")
        elif now >= assignment.interrupt_at and not assignment.interrupted:
            assignment.interrupted = True
            assignment.executor.send("interrupt", assignment.attempt.key)
        elif now >= assignment.kill_at:
            assignment.executor.kill()
            if now >= assignment.kill_at + _UNWIND_SECONDS and not assignment.hung:
                self._give_up_on(assignment)

    # Executors

    def on_message(self, kind: str, *arguments: Any) -> None:
        if kind == "drain":
            self._drain()
        elif kind == "lacks":
            problem = f"a child process lacks the task type {arguments[0][0]!r} after importing the app"
            self._refuse("invalid", f"{problem}; register it at the top level of a module that is not the script")
        elif assignment := self._assignments.get(arguments[0]):  # a handler's threads may outlive it
            if kind == "done":
                self._on_done(assignment, arguments[1], arguments[2].encode())
            elif kind == "log":
                self._session.log(assignment.attempt, arguments[1])
            else:
                self._session.progress(assignment.attempt, arguments[1])

    def on_child_ready(self) -> None:
        self._place()

    def on_child_exit(self, child: Peer, how: str) -> None:
        for assignment in [x for x in self._assignments.values() if x.executor is child]:
            if assignment.outcome:
                self._finish(assignment, *assignment.outcome)
            else:
                self._fail(assignment, f"the handler's process {how}")
        self._place()

    def on_fork_server_exit(self, how: str) -> None:
        if not self._draining.is_set():
            _logger.error("the fork server %s, so the worker drains and exits", how)
            self._refuse("internal", f"the worker's fork server {how}")

    async def _read_main(self, reader: asyncio.StreamReader) -> None:
        await _channel.read_frames(reader, self.on_message)
        self._main.writer.close()

    def _refuse(self, code: str, message: str, errors: Sequence[object] = ()) -> None:
        """Ends the worker with an error."""
        if not self._draining.is_set():
            self._main.send("fatal", {"code": code, "message": message, "errors": errors})
            self._drain()

    def _drain(self) -> None:
        """The first call waits `drain_timeout` for running attempts; a second one ends the wait."""
        self._drain_until = time.monotonic() + (0 if self._draining.is_set() else self._config["drain_timeout"])
        self._draining.set()
        self._session.stop_claiming()
        self._pool.close()
        for executor in (self._main, *self._pool.children):
            executor.send("draining", self._drain_until)

    def _on_main_exit(self) -> None:
        """A kill during a drain is part of a deployment. Any other exit may be the work of a task, so it is a loss."""
        announced = self._draining.is_set()
        _logger.handlers.clear()  # the application's logging has ended, so records go to stderr
        # The node would excuse the losses of a worker that has unregistered, and a poison task would run on and on.
        self._session.stop_claiming(unregisters=announced or not self._handlers_run())
        self._drain()
        self._pool.kill()
        assignments, self._assignments, self._unplaced = self._assignments, {}, {}
        for attempt in (x.attempt for x in assignments.values() if x.keeps_names):
            self._session.finish(attempt, False, failure("the worker's process has ended"))
        for attempt in (x.attempt for x in assignments.values() if not x.hung):
            attempt.hand_back = True
            if announced:
                self._session.finish(attempt, False, b"")
            else:
                log_loss(attempt.fields, "the worker's process has died; a task that causes this again fails as poison")
                self._session.abandon(attempt)


def main(fd: int) -> None:
    """The entry point of the supervisor process."""
    channel = _channel.adopt(fd)

    async def serve() -> None:
        reader, writer = await _channel.open_streams(channel)
        [config] = json.loads(await reader.readline())
        executor = Peer(writer)
        _logger.addHandler(_NoticeHandler(executor))
        await Supervisor(config, executor).run(reader)
        writer.close()
        with suppress(OSError):
            await writer.wait_closed()
        os._exit(0)  # a pending name lookup must not delay the exit

    asyncio.run(serve())
