#!/usr/bin/env python3
"""incidents_test.py OVERWATCH: what an operator does during an incident, on three nodes with three partitions."""

import json
import os
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

BINARY = os.environ["OVERWATCH_BINARY"] = sys.argv.pop(1)
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "clients" / "python"))

from support import LocalNode, TestCase, eventually, overwatch


class IncidentsTest(TestCase):
    def start(self, names: str) -> None:
        peers = {name: self.reserve_address() for name in names}
        members = ",".join(f"{name}={address}" for name, address in peers.items())
        options = (f"--cluster-nodes={members}", "--cluster-partitions=3", "--tasks-task-types=idle")
        self.nodes = [
            LocalNode(f"--name={name}", f"--http={self.reserve_address()}", f"--caf={peers[name]}", *options)
            for name in names
        ]
        self.addCleanup(lambda: [node.stop() for node in self.nodes])
        with ThreadPoolExecutor() as starting:
            list(starting.map(LocalNode.start, self.nodes))
        self.client = overwatch.Client([node.url for node in self.nodes])
        self.cli("resume", "--fairness-key", "nobody")  # returns once the new cluster has the newest format

    def cli(self, *arguments: str, status: int = 0, node: int = 0) -> str:
        command = [BINARY, "--url", self.nodes[node].url, *arguments]
        result = subprocess.run(command, capture_output=True, encoding="utf-8", timeout=60, check=False)
        self.assertEqual(result.returncode, status, result.stderr)
        return result.stdout

    def submit(self, **fields: Any) -> str:
        return self.client.request("POST", "/tasks", {"name": "job", "task_type": "noop", **fields})["id"]

    def task(self, task_id: str, wait: int = 0) -> dict[str, Any]:
        return self.client.request("GET", f"/tasks/{task_id}", wait=wait)

    def test_a_pause_holds_in_every_partition_after_its_leader_is_lost(self) -> None:
        self.start("abc")

        def partitions() -> list[dict[str, Any]]:
            return self.client.request("GET", "/cluster")["partitions"]

        eventually(lambda: all(sum(x["role"] == "voter" for x in one["members"]) == 3 for one in partitions()))
        self.cli("pause", "--fairness-key", "org/7")
        ids = [self.submit(fairness_key="org/7") for _ in range(12)]
        leader = "abc".index(partitions()[0]["leader"])
        self.nodes[leader].stop()
        other = (leader + 1) % 3
        ids += [self.submit(fairness_key="org/7") for _ in range(12)]
        for task_id in [self.submit(fairness_key="other") for _ in range(6)]:
            self.assertEqual(self.task(task_id, 30)["status"], "completed")
        self.assertEqual({self.task(x)["waits_for"] for x in ids}, {"tenant:org/7"})
        self.assertIn("org/7 is paused", self.cli("why", ids[0], node=other))
        self.assertIn("org/7", self.cli("limits", "tenants", node=other))
        self.assertRegex(self.cli("status", node=other), "paused tenant +org/7")
        self.cli("resume", "--fairness-key", "org/7", node=other)
        self.assertEqual({self.task(x, 30)["status"] for x in ids}, {"completed"})

    def test_run_now_takes_only_delayed_tasks_and_keeps_their_order(self) -> None:
        self.start("a")
        serial = {"scheduled_at": "+1h", "resources": {"exclusive": ["account"]}, "tags": ["mail"]}
        ids = [self.submit(**serial) for _ in range(8)]
        blocked = self.submit(depends_on=[self.submit(task_type="idle")], tags=["mail"])
        untouched = self.submit(scheduled_at="+1h")
        self.assertIn("would queue 8 of 8", self.cli("bulk", "run-now", "--tag", "mail", "--dry-run"))
        self.assertIn("queued 8 of 8", self.cli("bulk", "run-now", "--tag", "mail"))
        starts = [self.task(x, 30)["started_at"] for x in ids]
        self.assertEqual(starts, sorted(starts))
        self.assertEqual(self.task(untouched)["status"], "pending")
        result = self.client.request("POST", "/tasks/bulk", {"action": "run_now", "ids": [blocked]})
        self.assertEqual((result["done"], result["failed"]), (0, 1))
        self.cli("run-now", untouched)
        self.assertEqual(self.task(untouched, 30)["status"], "completed")

    def test_a_wait_follows_replacements_on_request(self) -> None:
        self.start("a")
        create = ("create-task", "first", "--type", "noop", "--unique-key", "k", "--at", "+1h", "--json")
        with ThreadPoolExecutor() as pool:
            waiting = pool.submit(self.cli, *create, "--follow-replacements")
            first = eventually(lambda: self.client.request("GET", "/tasks", unique_key="k"))[0]["id"]
            second = self.submit(unique_key="k", on_conflict="replace", scheduled_at="+1h")
            third = self.submit(unique_key="k", on_conflict="replace")
            self.assertEqual(json.loads(waiting.result())["id"], third)
        self.assertRegex(self.cli("show", first), f"replaced by +{second}")

    def test_limits_shows_each_number_of_a_key(self) -> None:
        self.start("a")
        for limit in (2, 2, 5):
            self.submit(task_type="idle", concurrency={"key": "plan", "limit": limit})
        self.assertIn("2 (2 waiting), 5 (1 waiting)", self.cli("limits"))


if __name__ == "__main__":
    unittest.main()
