#!/usr/bin/env python3
"""worker_versions_test.py OVERWATCH: what an operator sees of workers and does to them, with three partitions."""

import unittest
from typing import Any

from home_node import Node, wait_for

import overwatch


class WorkerVersionsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.node = Node(self)
        self.node.arguments += ["--cluster-partitions=3"]
        self.node.start()
        self.client = overwatch.Client(self.node.environment["OVERWATCH_URL"])

    def post(self, path: str, body: object) -> Any:
        return self.client.request("POST", path, body)

    def cli(self, *arguments: str, code: int = 0) -> str:
        result = self.node.run(*arguments, code=code)
        return result.stdout + result.stderr

    def attach(self, name: str, version: str) -> str:
        body = {"name": name, "host": "web-3", "version": version, "types": {"job": 9, "other": 1}, "lease": "1h"}
        worker: str = self.post("/workers", body)["id"]
        wait_for(lambda: version in self.cli("workers", "versions"))
        return worker

    def submit(self, count: int) -> list[str]:
        return [self.post("/tasks", {"name": "job", "task_type": "job"})["id"] for _ in range(count)]

    def claim(self, worker: str) -> Any:
        claim = {"worker": worker, "claim": {"job": 1}, "wait": 5}
        return wait_for(lambda: self.post("/workers/sync", claim)["attempts"])[0]

    def finish(self, worker: str, attempt: Any, **outcome: object) -> None:
        named = {"id": attempt["id"], "token": attempt["token"]}
        self.post("/workers/sync", {"worker": worker, "finish": [named | outcome]})

    def pin_next(self, worker: str) -> None:
        attempt = self.claim(worker)
        self.assertTrue(attempt["can_pin"])
        steps = [{"kind": "wait", "name": "go"}]
        item = {"id": attempt["id"], "token": attempt["token"], "steps": steps, "pin": True}
        self.post("/workers/steps", {"attempts": [item]})
        self.finish(worker, attempt, status="suspended")

    def test_a_bad_worker_is_named_after_it_has_gone(self) -> None:
        worker = self.attach("kiosk worker", "1.2-rc.1")
        self.assertRegex(self.cli("workers"), r"kiosk worker .* web-3 +1\.2-rc\.1")
        [task] = self.submit(1)
        self.finish(worker, self.claim(worker), status="failed", message="disk full")
        self.client.request("DELETE", f"/workers/{worker}")
        self.assertIn("kiosk worker on web-3, version 1.2-rc.1", self.cli("show", task))
        [attempt] = self.node.json("show", task)["attempts"]
        self.assertEqual([attempt[f"worker_{x}"] for x in ("name", "host")], ["kiosk worker", "web-3"])
        [group] = self.node.json("failures")["groups"]
        identity = {"name": "kiosk worker", "host": "web-3", "version": "1.2-rc.1"}
        self.assertEqual(group["workers"], [identity | {"id": worker, "count": 1}])
        self.assertIn("1/1 kiosk worker on web-3", self.cli("failures"))

    def test_pinned_tasks_are_counted_listed_and_freed(self) -> None:
        old = self.attach("old", "v1")
        tasks = self.submit(6)
        for _ in tasks:
            self.pin_next(old)
        self.assertIn("not retired for job, other", self.cli("workers", "retire", "v1", code=1))
        new = self.attach("new", "v2")
        self.assertIn("v1 is retired for job, other", self.cli("workers", "retire", "v1"))
        self.assertRegex(self.cli("workers", "versions"), r"v1 +1 +0 +6 +retired")
        self.assertRegex(self.cli("workers"), r"old .* retired")
        fresh = self.submit(1)
        self.assertEqual([self.claim(new)["id"]], fresh)

        self.cli("unpin", tasks[0])
        listed = self.node.json("list-tasks", "--pinned-version", "v1")
        self.assertEqual({(x["id"], x["pinned_version"]) for x in listed}, {(x, "v1") for x in tasks[1:]})
        self.assertIn("would unpin 5 of 5", self.cli("bulk", "unpin", "--all", "--dry-run"))
        self.assertIn("unpinned 5 of 5", self.cli("bulk", "unpin", "--pinned-version", "v1"))
        self.cli("workers", "versions", "v1", "--wait")
        self.assertIn("version v7 has no worker", self.cli("workers", "versions", "v7", "--wait", code=1))
        self.client.handle(tasks[1]).signal("go")
        self.assertEqual(self.claim(new)["id"], tasks[1])

    def test_a_drain_outlasts_the_worker_and_the_node(self) -> None:
        self.attach("web/3", "v1")
        self.assertIn("no attached worker is named", self.cli("workers", "drain", "web", code=4))
        self.cli("workers", "drain", "web/3")
        self.node.start()
        worker = self.attach("web/3", "v1")
        for task in self.submit(3):
            wait_for(lambda task=task: "overwatch workers resume web/3" in self.cli("why", task))
        self.assertRegex(self.cli("workers"), r"web/3 .* drained")
        self.cli("workers", "resume", "web/3")
        self.claim(worker)

    def test_an_invalid_version_is_refused(self) -> None:
        with self.assertRaisesRegex(overwatch.InvalidRequestError, '"a b" is not a valid version'):
            self.attach("old", "a b")


if __name__ == "__main__":
    unittest.main()
