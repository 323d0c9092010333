"""The public worker. It starts the supervisor process and runs handlers in this one."""

from __future__ import annotations

import asyncio
import dataclasses
import logging
import os
import signal
import socket
import sys
import threading
from collections.abc import Collection, Mapping, Sequence
from concurrent.futures import Future
from contextlib import nullcontext, suppress
from typing import Any

from . import _channel
from ._app import App, check_slots, check_switch, import_app
from ._declarations import declarations
from ._errors import NotFoundError, OverwatchError, UnavailableError, error_from_problem
from ._executor import Executor
from ._log_capture import capture_logging
from ._loggers import enable_loggers
from ._process_hooks import process_hooks
from ._spec import TaskSpec, api_fields
from ._stop_signals import on_stop_signals
from ._worker_version import PINNING_NEEDS_VERSION, resolve_version

_STOP_POLL_SECONDS = 0.05
_DEFAULT_SLOTS = 10
_MOST_TYPES = 1000
_LISTED_NAMES = 20

_logger = logging.getLogger("overwatch.worker")


class Worker:
    """Runs an app's handlers, once: with `run()`, `await serve()`, or in the background of a `with` block.

    `app` is an `App` or an import string such as `"shop:app"`; handlers with `process=True` need the string.
    `slots` (1 to 10,000) is the number of concurrent attempts of each task type that does not set its own.
    `concurrency` (1 to 10,000) bounds the attempts of all types together. `slots` defaults to it, or else to 10.
    With `process`, every handler runs in a child process. A child is replaced after `max_tasks_per_child` attempts, and
    after an attempt once its resident memory has exceeded `max_memory_per_child` KiB. On Linux, children are forked
    from a process that has imported the app at the worker's start. With `fork=False`, each imports the app anew.
    `prefetch` (0 to 1,000) claims so many attempts beyond both bounds, for tasks that take milliseconds.
    `task_types` and `subsystems` restrict what the worker takes. After `stop()`, running attempts have
    `drain_timeout` seconds to finish. After `lease` seconds without a heartbeat (1 to 3,600; default: the cluster's
    `workers.lease`), the cluster runs the worker's attempts elsewhere. `labels` replace those of the node for the
    `placement` of tasks. With `memory_mb`, the `resources` of tasks count against this worker and not its node.
    `version` (default: `OVERWATCH_WORKER_VERSION`) names the app's code; handlers with `pin` tie their tasks to it.
    With `schedules=False`, it leaves the schedules of the app and its rules to other workers.
    Up to `waiting_handlers` (0 to 10,000; default 100, with Django 10) handlers with many steps stay in memory while
    their tasks wait, which saves their replay.
    """

    def __init__(
        self,
        app: App | str,
        *,
        slots: int | None = None,
        concurrency: int | None = None,
        process: bool = False,
        max_tasks_per_child: int | None = None,
        max_memory_per_child: int | None = None,
        fork: bool = True,
        prefetch: int = 0,
        task_types: Sequence[str] | None = None,
        subsystems: Sequence[str] = (),
        name: str | None = None,
        version: str | None = None,
        drain_timeout: float = 20.0,
        lease: float | None = None,
        labels: Mapping[str, str] | None = None,
        memory_mb: int | None = None,
        schedules: bool = True,
        waiting_handlers: int | None = None,
    ) -> None:
        if concurrency is not None:
            check_slots(concurrency, "concurrency")
        slots = (concurrency or _DEFAULT_SLOTS) if slots is None else slots
        check_slots(slots)
        child_limits = {"max_tasks_per_child": max_tasks_per_child, "max_memory_per_child": max_memory_per_child}
        for option, limit in child_limits.items():
            if limit is not None and (type(limit) is not int or limit < 1):
                raise ValueError(f"{option} must be an integer from 1, not {limit!r}")
        check_switch("fork", fork)
        if type(prefetch) is not int or not 0 <= prefetch <= 1000:
            raise ValueError(f"prefetch must be an integer from 0 to 1000, not {prefetch!r}")
        if waiting_handlers is not None and (type(waiting_handlers) is not int or not 0 <= waiting_handlers <= 10_000):
            raise ValueError(f"waiting_handlers must be an integer from 0 to 10000, not {waiting_handlers!r}")
        if not drain_timeout >= 0:
            raise ValueError(f"drain_timeout must be 0 or more seconds, not {drain_timeout!r}")
        if lease is not None and not 1 <= lease <= 3600:
            raise ValueError(f"lease must be from 1 to 3600 seconds, not {lease!r}")
        if isinstance(task_types, str) or isinstance(subsystems, str):
            raise TypeError("task_types and subsystems are lists of strings, not a string")
        version = resolve_version(version)
        self._app = import_app(app) if isinstance(app, str) else app
        if self._app._is_eager:
            raise ValueError("the app is eager, so its tasks run when they are submitted; turn that off for a worker")
        self._app._import_modules()
        enable_loggers()
        known = self._app._types
        if unknown := set(task_types or ()) - set(known):
            raise ValueError(f"the app has no task type {_names(unknown)}; it has {_names(known)}")
        self._types = {x: known[x] for x in (known if task_types is None else task_types)}
        if not self._types:
            raise ValueError("the worker has no task types; list the modules that use @app.task in the app's `imports`")
        if len(self._types) > _MOST_TYPES:
            fix = "divide them among workers with --task-type"
            raise ValueError(f"the worker has {len(self._types)} task types and the limit is {_MOST_TYPES}; {fix}")
        isolated = [x for x, how in self._types.items() if process or how.process]
        for option, limit in child_limits.items():
            if limit and not isolated:
                raise ValueError(f"{option} needs child processes; add --process, or process=True to a task")
        if isolated and not isinstance(app, str):
            raise ValueError(f"{_names(isolated)} has process=True, so pass an import string: Worker('shop:app')")
        self._client = self._app.async_client
        most_slots = concurrency or sys.maxsize
        types = {x: min(how.slots or slots, most_slots) for x, how in self._types.items()}
        pinned_types = [x for x, how in self._types.items() if how.pin]
        if pinned_types and not version:
            _logger.warning(PINNING_NEEDS_VERSION)
        identity = {
            "name": name or f"{socket.gethostname()}-{os.getpid()}",
            "host": socket.gethostname() or None,
            "version": version,
            "types": types,
            "concurrency": concurrency if concurrency and sum(types.values()) > concurrency else None,
            "subsystems": list(subsystems),
            "prefetch": prefetch or None,
            "lease": lease,
            "labels": labels,
            "resources": None if memory_mb is None else {"memory_mb": memory_mb},
        }
        self._config: dict[str, Any] = {
            "settings": dataclasses.asdict(self._client._settings),
            "target": app if isinstance(app, str) else None,
            "identity": {**api_fields(identity), "app": self._app.name},
            "process_types": isolated,
            "pinned_types": pinned_types if version else [],
            "concurrency": concurrency,
            "first_children": concurrency if process and concurrency else 1,
            **child_limits,
            "fork": fork and sys.platform == "linux",
            "drain_timeout": drain_timeout,
            "waiting_handlers": waiting_handlers,
        }
        self.id: str | None = None
        """The id of the worker's newest registration, as `overwatch workers` lists it."""
        self._keeps_schedules = schedules
        self._stop_requests = 0
        self._started = False
        self._ready = threading.Event()  # it is registered, or it has ended
        self._ended: Future[None] = Future()
        self._error: OverwatchError | None = None

    def run(self) -> None:
        """Blocks until the worker has stopped. In the main thread, SIGTERM and SIGINT call `stop()`.

        It waits for an unreachable cluster, but raises `ApiError` if the first registration is refused.
        """
        previous = on_stop_signals(self.stop) if threading.current_thread() is threading.main_thread() else {}
        try:
            asyncio.run(self.serve())
        finally:
            for number, handler in previous.items():
                signal.signal(number, handler or signal.SIG_DFL)

    async def serve(self) -> None:
        """Like `run()`, on the current event loop and without signal handlers. Cancelling it calls `stop()`."""
        if self._started:
            raise RuntimeError("a Worker runs only once; create a new one")
        self._started = True
        serving = asyncio.create_task(self._serve())
        try:
            await asyncio.shield(serving)
        except asyncio.CancelledError:
            self.stop()
            await serving
            raise

    def stop(self) -> None:
        """Stops claiming and starts the drain; a second call ends the drain. Safe in any thread or signal handler.

        Attempts that are still running after the drain are stopped and handed back, which is not a failure.
        """
        self._stop_requests += 1

    def __enter__(self) -> Worker:
        """Runs the worker in a background thread and waits until it is registered."""

        def run() -> None:
            try:
                self.run()
                self._ended.set_result(None)
            except BaseException as error:
                self._ended.set_exception(error)
            self._ready.set()

        threading.Thread(target=run, name="overwatch-worker", daemon=True).start()
        settings = self._client._settings
        if not self._ready.wait(settings.timeout):
            self.__exit__()
            raise UnavailableError(f"could not register at {', '.join(settings.urls)} in {settings.timeout} s")
        if self._ended.done():
            self._ended.result()
        return self

    def __exit__(self, *_: object) -> None:
        """Stops the worker and waits for the drain."""
        if not self._stop_requests:
            self.stop()
        self._ended.result()

    async def _serve(self) -> None:
        runs_handlers = len(self._config["process_types"]) < len(self._types)
        async with process_hooks(self._app._start_hooks, self._app._stop_hooks) if runs_handlers else nullcontext():
            await self._supervise()

    async def _supervise(self) -> None:
        loop = asyncio.get_running_loop()
        if self._config["process_types"]:
            self._config.update(setup=self._app._process_setup(), modules=self._app._process_modules())
        served = {x: self._app._declared_options.get(x, {}) for x in self._types}
        schedules = self._app._schedules if self._keeps_schedules and self._app.name else None
        self._config["identity"]["declarations"] = declarations(served, schedules, self._app._types)
        process, channel = _channel.spawn("_supervisor")
        self._client._settings.look_up_hosts()
        executor = Executor(self._app, self._client, loop, channel, self._on_message, self._config["waiting_handlers"])
        exited: Future[int] = Future()
        exited.set_running_or_notify_cancel()

        def read() -> None:
            with channel.makefile("rb") as stream:
                try:
                    executor.read(_channel.executor_messages(stream))
                finally:
                    with suppress(OSError):
                        channel.shutdown(socket.SHUT_RDWR)
                    exited.set_result(process.wait())

        with channel, capture_logging():
            executor.send({**self._config, "pid": os.getpid(), "log_level": logging.root.level})
            threading.Thread(target=read, name="overwatch-dispatch", daemon=True).start()
            background = [self._forward_stops(executor), self._schedule_rules(), *(x() for x in self._app._background)]
            tasks = [loop.create_task(x) for x in background]
            try:
                code = await asyncio.wrap_future(exited)
            finally:
                for task in tasks:
                    task.cancel()
                with suppress(OSError):
                    channel.shutdown(socket.SHUT_RDWR)
        if self._error:
            raise self._error
        if code != 0 or not self._stop_requests:
            raise OverwatchError(f"the worker's supervisor process ended unexpectedly with code {code}")

    async def _forward_stops(self, executor: Executor) -> None:
        forwarded = 0
        while True:
            while forwarded < self._stop_requests:
                executor.send("drain")
                _logger.info("stopping running attempts" if forwarded else "draining: no new attempts are claimed")
                forwarded += 1
            # Polling also wakes the main thread for a signal that the kernel delivered to another one.
            await asyncio.sleep(_STOP_POLL_SECONDS)

    async def _schedule_rules(self) -> None:
        rules = [(name, how.interval) for name, how in self._types.items() if how.interval and self._keeps_schedules]
        while rules:
            try:
                await self._schedule_rule(*rules[-1])
                rules.pop()
            except UnavailableError:
                await asyncio.sleep(1)  # the supervisor logs the outage
            except OverwatchError as error:
                self._error = error
                self.stop()
                return

    async def _schedule_rule(self, name: str, interval: float) -> None:
        """Leaves a matching schedule alone, so that a restart does not shift it."""
        with suppress(NotFoundError):
            if (await self._client.get_schedule(name))["interval"] == interval:
                return
        spec = TaskSpec(name)
        spec._declares_type = True
        await self._client.set_schedule(name, spec, interval=interval)

    def _on_message(self, message: list[Any]) -> None:
        match message:
            case ["attached", worker_id]:
                self.id = worker_id
                self._ready.set()
                _logger.info("attached as %s", worker_id)
            case ["notice", level, text]:
                _logger.log(level, "%s", text)
            case ["fatal", problem]:
                self._error = error_from_problem(problem)


def _names(names: Collection[str]) -> str:
    more = f" and {len(names) - _LISTED_NAMES} more" if len(names) > _LISTED_NAMES else ""
    return ", ".join(sorted(names)[:_LISTED_NAMES]) + more
