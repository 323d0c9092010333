"""Runs `outbox_scenarios.json`, which the TypeScript library shares, against a relay of this library.

Each relay has a test module of its own, so that they run in parallel.
"""

import contextlib
import json
import threading
import time
import uuid
from typing import Any

from servers import HERE
from support import WAIT, Proxy, eventually
from test_connections import Link

SCENARIOS = json.loads((HERE.parents[1] / "outbox_scenarios.json").read_text())
NAMES = "SELECT task::json->>'name' FROM overwatch_outbox"
OPEN_TRANSACTIONS = "SELECT 1 FROM pg_stat_activity WHERE state = 'idle in transaction'"


class Scenario:
    """Has a method for each kind of step. The worker reaches the node through a proxy."""

    def __init__(self, test: Any) -> None:
        self.test, self.query = test, test.database.query
        self.response: int | str = "forward"
        self.only = ""
        self.fault_count = 0
        self.forwarded: list[str] = []
        self.ids: dict[str, str] = {}
        self.released = threading.Event()
        self.query("TRUNCATE overwatch_outbox")
        self.proxy = test.enter(Proxy(test.node.url, self._fault))
        test.addCleanup(self.released.set)

    def _fault(self, _method: str, path: str, body: bytes) -> int | None:
        response = self.response if self.only.encode() in body and not path.startswith("/workers") else "forward"
        self.fault_count += response != "forward"
        if isinstance(response, int):
            return response
        if response != "forward":
            self.released.wait(3 if response == "slowly" else WAIT)
        if path == "/tasks/batch":
            self.forwarded += [json.loads(line)["name"] for line in body.splitlines()]
        return None

    def respond(self, response: int | str, only: str = "") -> None:
        self.response, self.only, self.fault_count = response, only, 0
        if response == "forward":
            self.released.set()

    def faults(self, count: int) -> None:
        eventually(lambda: self.fault_count >= count)

    def commit(self, *names: str) -> None:
        for name in names:
            self.ids[name] = str(uuid.uuid4())
            task = json.dumps({"name": name, "task_type": "noop"})
            self.query(
                "INSERT INTO overwatch_outbox (task_id, task, declares_type, created_at, refusals, error, retry_at) "
                f"VALUES ('{self.ids[name]}', '{task}', false, now(), 0, '', 0)"
            )

    def lock(self, name: str) -> None:
        self.holder = self.test.enter(contextlib.closing(self.test.database.connect()))
        self.holder.cursor().execute("SELECT 1 FROM overwatch_outbox WHERE task_id = %s FOR UPDATE", [self.ids[name]])

    def unlock(self) -> None:
        self.holder.close()

    def worker(self, prelude: str = "", **variables: str) -> None:
        program = f"{prelude}\nimport runpy; runpy.run_module({self.test.command[0]!r}, run_name='__main__')"
        self.test.spawn("-c", program, *self.test.command[1:], OVERWATCH_URL=self.proxy.url, **variables)

    def worker_behind_link(self) -> None:
        self.link = self.test.enter(Link(f":{self.test.database.port}"))
        prelude = f"from overwatch import _outbox_relay; _outbox_relay._SILENCE_SECONDS = 3; {self.test.prelude}"
        self.worker(prelude, TEST_DATABASE_PORT=str(self.link.port))

    def silence_link(self) -> None:
        self.link.silence()
        self.test.addCleanup(self._check_silent_flows, {x: len(flow.sent) for x, flow in enumerate(self.link.flows)})

    def _check_silent_flows(self, sizes: dict[int, int]) -> None:
        """Each that the relay tries would delay the rows by the whole limit."""
        tried = [x for x, size in sizes.items() if b"SELECT" in self.link.flows[x].sent[size:]]
        self.test.assertLessEqual(len(tried), 1)

    def sql(self, statement: str) -> None:
        self.query(statement)

    def until(self, statement: str) -> None:
        eventually(lambda: self.query(statement))

    def rows(self, *names: str) -> None:
        eventually(lambda: self.query(f"{NAMES} ORDER BY id") == list(names))

    def refused(self, *names: str) -> None:
        eventually(lambda: self.query(f"{NAMES} WHERE refusals > 0 ORDER BY id") == list(names))

    def stored(self, *names: str) -> None:
        eventually(lambda: {self.ids[x] for x in names} <= {x["id"] for x in self.test.client.list_tasks()})
        self.test.assertEqual(list(dict.fromkeys(self.forwarded)), list(names))

    def no_transaction(self) -> None:
        """For longer than the relay pauses between two batches."""
        seen_at = time.monotonic()

        def has_lasted() -> bool:
            nonlocal seen_at
            if self.query(OPEN_TRANSACTIONS):
                seen_at = time.monotonic()
            return time.monotonic() - seen_at > 2

        eventually(has_lasted, pause=0.1)


class Scenarios:
    command: tuple[str, ...] = ("overwatch", "worker", "alchemy_app:app")
    prelude = ""  # of a worker whose connections go silent
    setup: tuple[str, ...] = ("-c", "from alchemy_app import *; metadata.create_all(engine)")

    @classmethod
    def setUpClass(cls: Any) -> None:
        super().setUpClass()
        cls.python(*cls.setup)


def _add_test(name: str, steps: list[list[Any]]) -> None:
    def test(self: Scenarios) -> None:
        scenario = Scenario(self)
        for kind, *arguments in steps:
            print(kind, *arguments)
            getattr(scenario, kind.replace(" ", "_"))(*arguments)

    setattr(Scenarios, "test_" + name.replace(",", "").replace(" ", "_"), test)


for _name, _steps in SCENARIOS.items():
    _add_test(_name, _steps)
