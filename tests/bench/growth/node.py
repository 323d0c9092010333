"""The node under measurement: requests to it, and the CPU time that it uses."""

import http.client
import json
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from fleet import Server
from usage import cpu_s, is_ready
from waiting import WAIT, eventually

Fields = dict[str, object]
BATCH = 500
PLAIN_TASK: Fields = {"name": "plain", "task_type": "noop"}


class Unavailable(Exception):
    """The node is down, overloaded or not ready."""


class NotFound(Exception):
    """The status was 404."""


class MeasuredNode(Server):
    """A single node. Any thread may send requests; each keeps its own connection, as a client library does."""

    def __init__(self, binary: str, home: Path, number: int) -> None:
        super().__init__(binary, home, "tasks { generation-interval = 10s }", number)
        self.connections = threading.local()
        self.longest_wait_s = 0.0

    def serve(self) -> None:
        self.start()
        eventually(lambda: is_ready(self))

    def restart(self) -> None:
        self.process.terminate()
        self.process.wait()
        self.serve()

    def send_once(self, method: str, path: str, body: object = None) -> Any:
        if not hasattr(self.connections, "own"):
            self.connections.own = http.client.HTTPConnection(self.url.removeprefix("http://"), timeout=WAIT)
        connection = self.connections.own
        try:
            data = None if body is None else json.dumps(body, separators=(",", ":")).encode()
            connection.request(method, f"/api/overwatch/{path}", data)
            response = connection.getresponse()
            text, self.connections.headers = response.read(), response.headers
        except (ConnectionError, http.client.HTTPException) as error:
            connection.close()
            raise Unavailable(f"{method} {path}: {error!r}") from error
        if response.status in (429, 503, 504):
            raise Unavailable(f"{method} {path}: {text!r}")
        if response.status == 404:
            raise NotFound(f"{method} {path}: {text!r}")
        assert response.status < 300, f"{method} {path}: {response.status} {text!r}"
        return json.loads(text) if text else None

    def send(self, method: str, path: str, body: object = None) -> Any:
        """Repeats the request while the node is unavailable, which is part of the wait that a client sees."""
        deadline = time.monotonic() + WAIT
        while True:
            try:
                return self.send_once(method, path, body)
            except Unavailable:
                if time.monotonic() > deadline:
                    raise
                time.sleep(0.1)

    def submit(self, tasks: list[Fields]) -> list[str]:
        """Returns the ids. Each task is a plain one with these fields added."""
        ids: list[str] = []
        for first in range(0, len(tasks), BATCH):
            reply = self.send("POST", "tasks/batch", [PLAIN_TASK | fields for fields in tasks[first : first + BATCH]])
            assert reply["refused"] == 0, reply["tasks"][-1]
            ids += [task["id"] for task in reply["tasks"]]
        return ids

    def await_completion(self, task_id: str) -> None:
        eventually(lambda: self.send("GET", f"tasks/{task_id}?wait=30")["status"] == "completed")

    def run_plain_task(self) -> None:
        self.await_completion(self.submit([{}])[0])

    def cost_s(self, work: Callable[[], object], idle_share: float = 0) -> float:
        """The node's CPU time during `work`, less the share of a core that it uses anyway."""
        began, used = time.monotonic(), cpu_s(self)
        work()
        return cpu_s(self) - used - idle_share * (time.monotonic() - began)

    def settle(self, idle_share: float, limit_s: int) -> None:
        """Waits until the node uses little more than `idle_share` of a core for a second, or for `limit_s`."""
        for _ in range(limit_s):
            if self.cost_s(lambda: time.sleep(1)) < 1.5 * idle_share + 0.03:
                return

    @contextmanager
    def concurrent_submits(self) -> Iterator[None]:
        """Submits five tasks a second, and keeps the longest wait. A wait counts only as far as the node computed
        during it, so that other programs and a slow fsync do not lengthen it."""
        done = threading.Event()

        def submit_until_done() -> None:
            while not done.is_set():
                began = time.monotonic()
                used = self.cost_s(lambda: self.submit([{}]))
                self.longest_wait_s = max(self.longest_wait_s, min(used, time.monotonic() - began))
                done.wait(0.2)

        with ThreadPoolExecutor(1) as thread:
            submits = thread.submit(submit_until_done)
            try:
                yield
            finally:
                done.set()
            submits.result()
