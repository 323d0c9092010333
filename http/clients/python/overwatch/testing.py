"""Aids for tests and local development: a throwaway node, and running handlers or submits without one."""

from __future__ import annotations

import importlib
import os
import re
import shutil
import subprocess
import tempfile
import time
from collections.abc import Mapping
from contextlib import AbstractContextManager, suppress
from pathlib import Path
from typing import Any, cast

from ._app import App
from ._async_client import AsyncClient
from ._bridge import on_event_loop, run_inline
from ._client import Client, TaskHandle
from ._errors import OverwatchError, UnavailableError
from ._memory_run import FakeContext, off_the_loop, run_task
from ._step_check import check_replay

__all__ = ["FakeContext", "LocalNode", "export_task", "record_submits", "replay_task", "run_task"]

_START_SECONDS = 60.0
_STOP_SECONDS = 30.0


def record_submits(source: App | Client | AsyncClient) -> AbstractContextManager[list[dict[str, Any]]]:
    """Within its `with` block, the submits of an app or a client are appended to a list, and no task is sent or runs.

    Each entry has the task's `id` and its REST fields after the submit hooks, such as `task_type` and `payload`.
    That includes workflows and outboxes, in every thread. Calls that need a node raise `OverwatchError`.
    """
    core = source._core if isinstance(source, Client) else source
    if not isinstance(core, App | AsyncClient):
        raise TypeError(f"record_submits needs an App, a Client or an AsyncClient, not {source!r}")
    return core._recorder.recording()


def export_task(handle: TaskHandle[Any]) -> dict[str, Any]:
    """Returns a task and its steps as JSON data, for `replay_task`. It includes the payload and every result."""
    core = handle._core
    steps: list[Any] = []
    query: dict[str, Any] = {"after": 0, "marks": "true"}
    while query["after"] is not None:
        page = run_inline(core._client._object("GET", f"{core._path}/steps", query=query))
        steps += page["steps"]
        query["after"] = page["next"]
    return {"task": handle.info(), "steps": steps}


def replay_task(app: App, task: TaskHandle[Any] | Mapping[str, Any]) -> list[str]:
    """Replays a stored or exported task with the app's code. Returns a sentence for each difference, or `[]`.

    It reports steps that were renamed, removed or added, children with other arguments, and results that no longer fit
    their types. Middleware and the code between steps run. No step runs, and nothing is written.
    """
    if on_event_loop():
        return cast(list[str], off_the_loop(replay_task, app, task))
    return check_replay(app, task if isinstance(task, Mapping) else export_task(task))


def _installed_binary() -> str:
    with suppress(ImportError, AttributeError):  # the wheel is optional, and a mere folder of that name has no BINARY
        return str(importlib.import_module("overwatch_node").BINARY)
    return "overwatch"


class LocalNode:
    """Runs a node on a free loopback port, for the duration of a `with` block or between `start()` and `stop()`.

    `arguments` are added to `overwatch start`. `binary` defaults to `OVERWATCH_BINARY`, else the program in the wheel
    `overwatch-node`, else `overwatch` on the PATH.
    Without `data_dir`, the data is deleted when the node stops. Built-in periodic tasks are disabled.
    """

    url: str
    """The node's address, once it has started."""

    def __init__(
        self,
        *arguments: str,
        binary: str | os.PathLike[str] | None = None,
        data_dir: str | os.PathLike[str] | None = None,
    ) -> None:
        self._arguments = arguments
        self._binary = os.fspath(binary or os.environ.get("OVERWATCH_BINARY") or _installed_binary())
        self._data_dir = data_dir
        self._running: tuple[subprocess.Popen[bytes], Path] | None = None

    def __enter__(self) -> LocalNode:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def start(self) -> None:
        """Returns when the node is ready. Raises `OverwatchError` with the node's output if it does not start."""
        if self._running:
            raise RuntimeError("the node is already running")
        binary = shutil.which(self._binary)
        if binary is None:
            raise OverwatchError(f"{self._binary!r} is not an executable; install Overwatch or set OVERWATCH_BINARY")
        scratch = Path(tempfile.mkdtemp(prefix="overwatch-"))
        defaults = {"--data-dir": os.fspath(self._data_dir or scratch / "data"), "--http": "127.0.0.1:0"}
        defaults["--generation-interval"] = "0s"
        given = {argument.partition("=")[0] for argument in self._arguments}
        command = [binary, "start", *(f"{x}={value}" for x, value in defaults.items() if x not in given)]
        environment = {name: value for name, value in os.environ.items() if not name.startswith("OVERWATCH_")}
        log = scratch / "output"
        with log.open("wb") as output:
            process = subprocess.Popen(
                [*command, *self._arguments], stdin=subprocess.DEVNULL, stdout=output, stderr=output, env=environment
            )
        self._running = process, scratch
        try:
            deadline = time.monotonic() + _START_SECONDS
            while not self._is_ready(log):
                if process.poll() is not None or time.monotonic() > deadline:
                    raise OverwatchError(f"the node did not start:\n{log.read_text(errors='replace')[-2000:]}")
                time.sleep(0.02)
        except BaseException:
            self.stop()
            raise

    def stop(self) -> None:
        """Shuts the node down and waits for it. Does nothing if it is not running."""
        if not self._running:
            return
        (process, scratch), self._running = self._running, None
        if self._data_dir:  # only data that is kept needs a graceful shutdown
            process.terminate()
            with suppress(subprocess.TimeoutExpired):
                process.wait(_STOP_SECONDS)
        process.kill()
        process.wait()
        shutil.rmtree(scratch, ignore_errors=True)

    def _is_ready(self, log: Path) -> bool:
        # Plain HTTP works on loopback even if the node has a certificate.
        match = re.search(rb'"listening".*?"https?://([^"]+)"', log.read_bytes())
        if not match:
            return False
        self.url = f"http://{match[1].decode()}"
        try:
            Client(self.url, key="", ca_file="", timeout=1).request("GET", "/health/ready")
        except UnavailableError:
            return False
        return True
