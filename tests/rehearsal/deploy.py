#!/usr/bin/env python3
"""deploy.py OVERWATCH ORDERS: deploys an incompatible handler under waiting tasks, as docs/deploys.md teaches it."""

import json
import os
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

ORDERS = int(sys.argv.pop(2))
BINARY = Path(sys.argv.pop(1)).resolve()
os.environ["OVERWATCH_BINARY"] = str(BINARY)

from common import WAIT, TestCase, environment, overwatch, wait_until  # noqa: E402
from installation import Installation  # noqa: E402
from processes import HERE, Service  # noqa: E402


def is_approved(number: int) -> bool:
    return number % 10 != 0


class OrderWorker(Service):
    def start(self, **variables: object) -> None:
        command = sys.executable, "-m", "overwatch", "worker", "orders:app", "--name", self.name
        self._spawn(*command, PYTHONPATH=f"{environment()['PYTHONPATH']}:{HERE}", **variables)


class DeployRehearsal(TestCase):
    def setUp(self) -> None:
        self.site = Installation(self, BINARY, None, "abc", balanced=False)
        self.site.await_healthy()
        self.urls = [f"http://{node.http}" for node in self.site.nodes.values()]
        self.client = overwatch.Client(self.urls, key="", timeout=WAIT)
        self.ids: list[str] = []

    def start_worker(self, name: str, version: str) -> OrderWorker:
        worker = OrderWorker(name, self.site.home / name)
        self.addCleanup(worker.kill)
        worker.start(OVERWATCH_URL=",".join(self.urls), OVERWATCH_WORKER_VERSION=version, LEDGER=self.site.ledger.path)
        wait_until(
            f"{name} has registered",
            lambda: worker.check_running() or any(x.get("name") == name for x in self.get("/workers")["workers"]),
        )
        return worker

    def get(self, path: str) -> Any:
        return self.client.request("GET", path)

    def usage_of(self, version: str) -> Any:
        return next(x for x in self.get("/worker-versions")["versions"] if x["version"] == version)

    def await_tasks(self, numbers: range, field: str, *values: str) -> None:
        for number in numbers:
            path = f"/tasks/{self.ids[number]}"
            wait_until(f"order {number} has the {field} {values}", lambda path=path: self.get(path)[field] in values)

    def place_orders(self, count: int) -> range:
        numbers = range(len(self.ids), len(self.ids) + count)
        for number in numbers:
            task = {"name": f"order {number}", "task_type": "order", "payload": {"number": number}}
            self.ids.append(self.client.request("POST", "/tasks", task)["id"])
        self.await_tasks(numbers, "waits_for", "signal:decision")
        return numbers

    def decide(self, numbers: range) -> None:
        for number in numbers:
            self.client.handle(self.ids[number]).signal("decision", is_approved(number))

    def test_waiting_tasks_finish_on_their_version_through_the_loss_of_the_leader(self) -> None:
        old_workers = [self.start_worker(f"old-{n}", "v1") for n in (1, 2)]
        old = self.place_orders(ORDERS)
        self.assertEqual(self.usage_of("v1")["pinned"], ORDERS)

        self.start_worker("new", "v2")
        leader = self.site.leader()
        survivor = next(node for node in self.site.nodes.values() if node is not leader)
        wait_until("the leader knows v2", lambda: "v2" in survivor.run("workers", "versions"))
        self.assertIn("v1 is retired for order, pack", survivor.run("workers", "retire", "v1"))
        new = self.place_orders(ORDERS // 10)

        self.decide(old[: ORDERS // 2])
        leader.kill()
        restarted = old_workers.pop()
        self.decide(old[ORDERS // 2 : -1])
        self.await_tasks(old[:-1], "status", "completed", "failed")
        restarted.terminate()
        restarted.await_exit()
        old_workers.append(self.start_worker("old-3", "v1"))
        newest = self.place_orders(ORDERS // 10)

        with ThreadPoolExecutor() as background:
            drained = background.submit(survivor.run, "--json", "workers", "versions", "v1", "--wait")
            self.assertGreater(self.usage_of("v1")["pinned"], 0)
            self.decide(old[-1:])
            left = json.loads(drained.result())
        self.assertEqual((left["running"], left["pinned"]), (0, 0))
        self.assert_effects(old, "v1")  # so nothing more needs the old workers
        for worker in old_workers:
            worker.terminate()
            worker.await_exit()

        later = range(new.start, newest.stop)
        self.decide(later)
        self.await_tasks(later, "status", "completed", "failed")
        wait_until("v2 has finished", lambda: self.usage_of("v2")["pinned"] == 0)
        self.assert_effects(later, "v2")
        self.assertEqual(self.site.ledger.repeated(), [])
        self.assertEqual(self.client.request("GET", "/tasks", held="true"), [])
        print(f"{len(self.site.ledger.entries())} effects of {len(self.ids)} orders, each exactly once")

    def assert_effects(self, numbers: range, version: str) -> None:
        expected = {
            (f"{number}/{effect}", version)
            for number in numbers
            for effect in ("charge", "pack", "ship" if is_approved(number) else "refund")
        }
        entries = self.site.ledger.entries()
        self.assertEqual({(x.effect, x.source) for x in entries if int(x.effect.split("/")[0]) in numbers}, expected)


if __name__ == "__main__":
    unittest.main()
