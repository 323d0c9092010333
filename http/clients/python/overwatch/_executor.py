"""Runs handlers for the supervisor: on an event loop or in threads, in the main process or in a child process."""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import ctypes
import functools
import logging
import os
import queue
import socket
import threading
import time
from collections import deque
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import Future
from typing import Any

from . import _channel
from ._app import App
from ._async_client import AsyncClient
from ._attempt import TOO_OLD, key_of
from ._bridge import io_loop, run_inline
from ._context import Context
from ._errors import TaskFailedError
from ._failures import log_failure, read_task
from ._handler_run import execute
from ._kept_handlers import KeptHandlers, Stay
from ._outcomes import outcome_of, suspension
from ._registry import Registration
from ._sentry import attempt_scope
from ._step_writer import StepWriter

LOG_FORMAT = "%(asctime)s %(levelname)s %(name)s: %(message)s"

_REFUSAL_SECONDS = 1.0  # so that a task is not claimed again at once


class Run:
    """An attempt that is running in this process."""

    def __init__(self, key: str, ctx: Context, registration: Registration) -> None:
        self.key = key
        self.ctx = ctx
        self.registration = registration
        self.started_at = time.monotonic()
        self.task: asyncio.Task[None] | None = None
        self.lock = threading.Lock()
        self.thread: int | None = None  # set while the handler may be interrupted
        self.interrupted = False
        self.stay: Stay | None = None  # its attempt is reported as suspended
        self.variables: contextvars.Context | None = None  # with its error tracker's scope, once it has begun

    def cancel(self) -> None:
        """Only on the event loop. A shutdown lets the middleware finish what the handler has completed."""
        if self.task and not (self.ctx._has_result and self.ctx._stopping.reason == "shutdown"):
            self.ctx._stopping.was_seen = True
            self.task.cancel()


class _Keeper:
    """The `Keeper` of one handler. It has only the key of its run, so that it forms no reference cycle."""

    def __init__(self, executor: Executor, key: str) -> None:
        self._executor = executor
        self._key = key

    def keep(self, records: int, size: int) -> Stay | None:
        return self._executor._keep(self._key, records, size)

    def resume(self, attempt: Mapping[str, Any]) -> None:
        self._key = key_of(attempt)
        self._executor._resume(attempt)


class Executor:
    """Serves one channel to the supervisor. `loop` runs the async handlers, and the others get a thread each."""

    def __init__(
        self,
        app: App,
        client: AsyncClient,
        loop: asyncio.AbstractEventLoop,
        channel: socket.socket,
        on_message: Callable[[list[Any]], None],
        waiting_handlers: int | None,
    ) -> None:
        self._app = app
        self._client = client
        self._steps = StepWriter(client)
        self._channel = channel
        self._on_message = on_message
        self._loop = loop
        self._pid = os.getpid()
        self._sending = threading.RLock()
        self._outcomes: deque[bytes] = deque()
        self._writing_outcomes = threading.Lock()
        self._runs: dict[str, Run] = {}
        self._has_refused = False
        self._kept = KeptHandlers(app._waiting_handlers if waiting_handlers is None else waiting_handlers)
        self._waiting: queue.SimpleQueue[Run | None] = queue.SimpleQueue()
        self._idle_threads: deque[None] = deque()  # a counter that needs no lock

    def send(self, *message: object) -> None:
        """Thread-safe. Blocks while the supervisor is behind."""
        self._write(_channel.frame(*message))

    def _write(self, data: bytes) -> None:
        if os.getpid() != self._pid:
            return  # a process that a handler forked must not write to its parent's channel
        with self._sending, contextlib.suppress(OSError):  # `read` notices that the supervisor is gone
            self._channel.sendall(data)

    def _send_outcome(self, *message: object) -> None:
        """A thread that is already writing outcomes takes this one along, so that threads do not queue for the lock."""
        self._outcomes.append(_channel.frame(*message))
        while self._outcomes and self._writing_outcomes.acquire(blocking=False):
            try:
                self._write(b"".join([self._outcomes.popleft() for _ in range(len(self._outcomes))]))
            finally:
                self._writing_outcomes.release()

    def _send_report(self, key: str, kind: str, fields: dict[str, Any]) -> None:
        self.send(kind, key, fields)

    def read(self, messages: Iterator[list[Any]]) -> None:
        """Handles messages until the supervisor exits. Needs its own thread, so that a blocked loop delays nothing."""
        try:
            with contextlib.suppress(OSError):
                for message in messages:
                    self._handle(message)
                    del message  # an idle worker must not keep a payload alive
        finally:
            self._kept.close()
            for run in list(self._runs.values()):
                self._stop(run, "stale")
                self._interrupt(run)
            self._close()

    def _close(self) -> None:
        self._waiting.put(None)

    def _handle(self, message: list[Any]) -> None:
        match message:
            case ["run", attempts]:
                self._start(attempts)
            case ["stop", key, reason]:
                if run := self._runs.get(key):
                    self._stop(run, reason)
            case ["interrupt", key]:
                if run := self._runs.get(key):
                    self._interrupt(run)
            case ["draining", ends_at]:
                for run in list(self._runs.values()):
                    run.ctx._steps.on_drain(ends_at)
            case ["failed", key, *failure]:
                self._log_unseen_failure(self._runs.get(key), *failure)
            case _:
                self._on_message(message)

    def _log_unseen_failure(
        self, run: Run | None, attempt: int, name: str, task_id: str, task_type: str, text: str, is_last: bool
    ) -> None:
        """There is a `run` if the handler hangs in this process."""
        error = TaskFailedError(text, task_id) if is_last else None
        if run:
            run.ctx._is_failure_logged = True
        if run and run.variables is not None:
            run.variables.run(log_failure, attempt, name, task_id, text, error)
        else:
            with attempt_scope(task_id, task_type):
                log_failure(attempt, name, task_id, text, error)

    def _start(self, attempts: list[Mapping[str, Any]]) -> None:
        runs = []
        for attempt in attempts:
            key = key_of(attempt)
            if not attempt.get("can_keep_keys") and attempt["task_type"] != "noop":  # its claim has no flags
                self._refuse(key, TOO_OLD)
                continue
            if attempt["task_type"] not in self._app._types:
                self._refuse(key, f"the app no longer has the task type {attempt['task_type']!r}; restart the worker")
                continue
            with self._kept.lock:
                if kept := self._kept.hand_over(attempt):
                    self._runs[key] = kept
                    continue
            ctx = Context(attempt, functools.partial(self._send_report, key), self._steps, self._read_task)
            ctx._loop = self._loop
            if self._app._types[ctx.task_type].keep_alive is not False:
                ctx._steps.keeper = _Keeper(self, key)
            run = self._runs[key] = Run(key, ctx, self._app._types[ctx.task_type])
            runs.append(run)
        self._dispatch(runs)

    def _refuse(self, key: str, reason: str) -> None:
        """Hands back an attempt that this process cannot run, or whose steps the cluster could not store."""
        if not self._has_refused:
            self._has_refused = True
            logging.getLogger("overwatch.worker").error("tasks return to the queue: %s", reason)
        threading.Timer(_REFUSAL_SECONDS, self._send_outcome, ("done", key, True, '"status":"released"')).start()

    def _dispatch(self, runs: Sequence[Run]) -> None:
        if on_loop := [x for x in runs if x.registration.on_loop]:
            self._loop.call_soon_threadsafe(self._start_tasks, on_loop)
        for run in (x for x in runs if not x.registration.on_loop):
            try:
                try:
                    self._idle_threads.pop()
                except IndexError:
                    threading.Thread(target=self._serve_thread, name="overwatch-handler", daemon=True).start()
                self._waiting.put(run)
            except RuntimeError as error:  # out of threads
                run_inline(self._report(run, error))

    def _start_tasks(self, runs: Sequence[Run]) -> None:
        for run in runs:
            run.task = self._loop.create_task(self._run_on_loop(run))

    def _read_task(self, task_id: str) -> Future[Any]:
        return asyncio.run_coroutine_threadsafe(read_task(self._client._io.transport, task_id), io_loop())

    def _keep(self, key: str, records: int, size: int) -> Stay | None:
        run = self._runs[key]
        with self._kept.lock:
            stay = run.stay = self._kept.offer(run.ctx.id, run, records, size)
        if stay:
            del self._runs[key]
            self._send_outcome("done", key, True, suspension(time.monotonic() - run.started_at).decode())
        return stay

    def _resume(self, attempt: Mapping[str, Any]) -> None:
        with self._kept.lock:
            run = self._runs[key := key_of(attempt)]
        run.key, run.stay, run.started_at = key, None, time.monotonic()
        run.ctx._resume(attempt, functools.partial(self._send_report, key))

    def _end_stay(self, run: Run, stay: Stay) -> None:
        """A kept handler has unwound. If it was given an attempt, that attempt replays it."""
        stay.drop()
        run.stay = stay.owner = None
        if stay.attempt:
            self._start([stay.attempt])
            if run.ctx.stop_reason and (successor := self._runs.get(key_of(stay.attempt))):
                self._stop(successor, run.ctx.stop_reason)

    def _stop(self, run: Run, reason: str) -> None:
        def cancel_task() -> None:
            if run.task:
                self._loop.call_soon(run.cancel)  # after the task's first step, so that it reports

        first = not run.ctx._stopping.was_made
        run.ctx._stop(reason)
        if first:
            with contextlib.suppress(RuntimeError):  # the loop is closed
                self._loop.call_soon_threadsafe(cancel_task)

    def _interrupt(self, run: Run) -> None:
        """Raises `CancelledError` in the handler's threads, once, when they next execute Python code."""
        with run.lock:
            if not run.interrupted:
                run.interrupted = True
                for thread in filter(None, [run.thread, *run.ctx._steps.threads]):
                    run.ctx._stopping.was_seen = True
                    _set_async_exception(thread, asyncio.CancelledError)

    async def _run_on_loop(self, run: Run) -> None:
        with attempt_scope(run.ctx.id, run.ctx.task_type):
            run.variables = contextvars.copy_context()
            try:
                outcome: bytes | BaseException = await execute(self._app, run.ctx)
            except BaseException as error:
                outcome = error
            await self._report(run, outcome)

    def _serve_thread(self) -> None:
        while run := self._waiting.get():
            contextvars.Context().run(self._run_here, run, lambda: self._idle_threads.append(None))
            del run  # an idle thread must not keep a payload alive
        self._waiting.put(None)

    def _run_here(self, run: Run, on_idle: Callable[[], None] = lambda: None) -> None:
        """A failure is logged in the handler's context, from which an error tracker takes its tags."""
        with attempt_scope(run.ctx.id, run.ctx.task_type):
            run.variables = contextvars.copy_context()
            run_inline(self._report(run, self._call_handler(run), on_idle))

    def _call_handler(self, run: Run) -> bytes | BaseException:
        try:
            try:
                run.thread = threading.get_ident()
                if run.ctx._stopping.was_made:
                    raise asyncio.CancelledError
                return run_inline(execute(self._app, run.ctx))
            finally:
                with run.lock:
                    run.thread = None
                    if run.interrupted:
                        _set_async_exception(threading.get_ident(), None)
        except BaseException as error:  # including SystemExit
            return error

    async def _report(
        self, run: Run, outcome: bytes | BaseException, on_idle: Callable[[], None] = lambda: None
    ) -> None:
        """`on_idle` is called when no more code of the application runs, and before the next attempt can arrive."""
        if run.stay:
            on_idle()
            self._end_stay(run, run.stay)
            return
        encoded = await outcome_of(run.ctx, outcome, time.monotonic() - run.started_at, run.registration.retry_on)
        del self._runs[run.key]
        on_idle()
        self._send_outcome("done", run.key, run.ctx._steps.suspended or type(outcome) is bytes, encoded.decode())


def _set_async_exception(thread: int, exception: type[BaseException] | None) -> None:
    ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(thread), exception and ctypes.py_object(exception))
