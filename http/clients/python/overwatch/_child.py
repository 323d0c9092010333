"""A child process. It runs one attempt at a time on its main thread."""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import importlib
import inspect
import logging
import os
import resource
import signal
import socket
import sys
import threading
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from . import _channel
from ._app import App, import_app
from ._bridge import run_inline
from ._executor import LOG_FORMAT, Executor, Run
from ._log_capture import capture_logging
from ._loggers import enable_loggers
from ._process_hooks import Hook, process_hooks
from ._tracebacks import details_of

# It ends a blocking call of the main thread. A process without a terminal has no other use for it, and ignores it by
# default, so it does no harm if the application resets its handler.
_WAKE_SIGNAL = signal.SIGWINCH

_logger = logging.getLogger("overwatch.worker")


class _MainThreadExecutor(Executor):
    """The main thread runs the event loop, except while it runs a `def` handler or hook."""

    def __init__(self, app: App, channel: socket.socket, config: Mapping[str, Any]) -> None:
        loop = asyncio.new_event_loop()
        super().__init__(app, app.async_client, loop, channel, lambda _: None, config["waiting_handlers"])
        self._memory_limit_kib: int | None = config["max_memory_per_child"]
        self._queue: asyncio.Queue[Run | None] = asyncio.Queue()
        self._occupant: Run | None = None  # of the main thread

    async def serve(self, app: App, messages: Iterator[list[Any]]) -> None:
        """Returns when the process is to exit. It never suspends."""
        try:
            async with process_hooks(app._start_hooks, app._stop_hooks, self._call_hook):
                threading.Thread(target=self._listen, args=(messages,), name="overwatch-dispatch", daemon=True).start()
                self.send("ready")
                while self._run_next():
                    pass
        finally:
            self._loop.run_until_complete(_end_other_tasks())
            self._loop.close()

    def _listen(self, messages: Iterator[list[Any]]) -> None:
        def until_exit() -> Iterator[list[Any]]:
            with contextlib.suppress(OSError):
                for message in messages:
                    if message == ["exit"]:
                        return
                    yield message
                    del message
            kill_group()

        self.read(until_exit())
        while True:  # without the supervisor, nothing would end an exit that hangs
            for _ in until_exit():
                pass

    def _run_next(self) -> bool:
        if not (run := self._loop.run_until_complete(self._queue.get())):
            return False
        if run.registration.on_loop:
            self._start_tasks([run])
            if run.ctx._stopping.was_made:  # the stop has come before there was a task to cancel
                self._loop.call_soon(run.cancel)
            return True
        self._occupant = run
        with self._loop_in_another_thread():
            contextvars.copy_context().run(self._run_here, run)
        self._occupant = None
        return True

    async def _call_hook(self, hook: Hook) -> None:
        with self._loop_in_another_thread():
            value = hook()
        if inspect.isawaitable(value):
            self._loop.run_until_complete(value)

    @contextlib.contextmanager
    def _loop_in_another_thread(self) -> Iterator[None]:
        """What async hooks and handlers have started goes on, and the main thread may wait for it."""
        ended = self._loop.create_future()
        thread = threading.Thread(target=self._loop.run_until_complete, args=(ended,), name="overwatch-loop")
        thread.start()
        try:
            yield
        finally:
            self._loop.call_soon_threadsafe(ended.set_result, None)
            thread.join()

    def _dispatch(self, runs: Sequence[Run]) -> None:
        for run in runs:
            if (occupant := self._occupant) and (stay := occupant.stay):
                stay.drop()  # a waiting handler gives the main thread up, and is replayed later
            self._loop.call_soon_threadsafe(self._queue.put_nowait, run)

    def _send_outcome(self, *message: object) -> None:
        if self._memory_limit_kib and _peak_memory_kib() > self._memory_limit_kib:
            self.send("full")
        super()._send_outcome(*message)

    def _interrupt(self, run: Run) -> None:
        super()._interrupt(run)
        if run is self._occupant:
            os.kill(os.getpid(), _WAKE_SIGNAL)

    def _close(self) -> None:
        self._loop.call_soon_threadsafe(self._queue.put_nowait, None)


async def _end_other_tasks() -> None:
    """Does what `asyncio.run` does before it closes its loop."""
    tasks = [x for x in asyncio.all_tasks() if x is not asyncio.current_task() and x.cancel()]
    await asyncio.gather(*tasks, return_exceptions=True)
    await asyncio.get_running_loop().shutdown_asyncgens()


def _peak_memory_kib() -> int:
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss // (1024 if sys.platform == "darwin" else 1)


def kill_group() -> None:
    """The supervisor is gone, so this process and what its handlers have started must end at once."""
    os.killpg(0, signal.SIGKILL)


def _prepare_process(setup: list[Any] | None) -> None:
    """See `App._process_setup`."""
    if setup:
        module, function, argument = setup
        getattr(importlib.import_module(module), function)(argument)


def load_app(config: Mapping[str, Any], channel: socket.socket) -> App | None:
    """Returns None after it has reported missing task types. Once the worker has had a child, they are no error."""
    signal.signal(_WAKE_SIGNAL, lambda *_: None)
    _prepare_process(config["setup"])  # importing the app may use what it sets up
    app = import_app(config["target"])
    _prepare_process(config["setup"])  # or it may be what makes the setup possible
    for name in config["modules"]:
        try:
            importlib.import_module(name)
        except Exception as error:  # such as a test module; the worker ends only if a task type is missing
            message = "a child process runs without the module %s, which its worker has imported"
            enable_loggers()
            _logger.error(message, name, exc_info=details_of(error))
    enable_loggers()
    settings = config["settings"]
    app.configure(settings["urls"], key=settings["key"], ca_file=settings["ca_file"], timeout=settings["timeout"])
    logging.basicConfig(level=config["log_level"], format=LOG_FORMAT)
    if (missing := [x for x in config["process_types"] if x not in app._types]) and not config.get("may_lack_types"):
        channel.sendall(_channel.frame("lacks", missing))
        return None
    return app


def serve(app: App, config: Mapping[str, Any], channel: socket.socket, messages: Iterator[list[Any]]) -> None:
    """Runs the hooks and the attempts of a child."""
    app.async_client._settings.look_up_hosts()
    with capture_logging():
        run_inline(_MainThreadExecutor(app, channel, config).serve(app, messages))


def main(fd: int) -> None:
    """The entry point of a child process that is not forked."""
    channel = _channel.adopt(fd)
    messages = _channel.executor_messages(channel.makefile("rb"))
    [config] = next(messages)
    if app := load_app(config, channel):
        serve(app, config, channel, messages)
