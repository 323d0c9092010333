#!/usr/bin/env python3
"""Which tasks and settings a request reaches: filters, a worker's key, and changes of a schedule.

Usage: selection_test.py OVERWATCH [TEST]
"""

import json
import subprocess
import sys
import unittest
import urllib.error
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "http/clients/python"))

from overwatch.testing import LocalNode

BINARY = str(Path(sys.argv.pop(1)).resolve())
WAIT_SECONDS = 60


class SelectionTest(unittest.TestCase):
    """The tests share a node with three partitions. Each has its own task type."""

    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(LocalNode("--cluster-partitions=3", binary=BINARY))

    def setUp(self):
        self.type = self.id().rpartition(".")[2][:60]
        self.call("PUT", f"/task-types/{self.type}", {})

    def call(self, method, path, body=None, status=200, key=None):
        headers = {"Content-Type": "application/json", **({"Authorization": f"Bearer {key}"} if key else {})}
        data = None if body is None else json.dumps(body, ensure_ascii=False).encode()
        request = urllib.request.Request(f"{self.node.url}/api/overwatch{path}", data, headers, method=method)
        try:
            response = urllib.request.urlopen(request, timeout=2 * WAIT_SECONDS)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            content = json.load(response)
        self.assertEqual(response.status // 100 * 100 if status == 200 else response.status, status, content)
        return content

    def cli(self, *arguments, status=0):
        command = [BINARY, "--url", self.node.url, *arguments]
        result = subprocess.run(command, capture_output=True, encoding="utf-8", timeout=WAIT_SECONDS, check=False)
        self.assertEqual(result.returncode, status, result.stderr)
        return result

    def submit(self, name="order", **fields):
        return self.call("POST", "/tasks", {"name": name, "task_type": self.type, **fields})["id"]

    def found(self, query):
        return {x["id"] for x in self.call("GET", f"/tasks?task_type={self.type}&{query}")}

    def make_key(self, name, role="worker", **limits):
        return self.call("POST", "/access/keys", {"name": f"{name}-{self.type}"[:60], "role": role, **limits})["secret"]

    def start(self, key, **fields):
        """Submits a task, and claims it for a new worker of the key."""
        self.submit(**fields)
        worker = self.call("POST", "/workers", {"name": "w", "types": {self.type: 1}, "lease": 600}, key=key)["id"]
        (attempt,) = self.call("POST", f"/workers/{worker}/claim", {"wait": WAIT_SECONDS}, key=key)["attempts"]
        return attempt

    def test_search_covers_keys_tags_context_and_the_start_of_the_payload(self):
        wanted = {
            self.submit("Order X-4711"),
            self.submit(unique_key="x-4711"),
            self.submit(fairness_key="x-4711"),
            self.submit(concurrency=[{"key": "db"}, {"key": "x-4711"}]),
            self.submit(tags=["a", "x-4711"]),
            self.submit(context={"order": "x-4711"}),
            self.submit(payload={"number": "x-4711"}),
            self.submit(payload={"number": "x-4711", "rest": "r" * 50_000}),
        }
        self.submit(payload={"rest": "r" * 2048, "number": "x-4711"})
        self.submit(description="x-4711")
        self.assertEqual(self.found("search=X-4711"), wanted)
        self.assertEqual(len(self.found("q=X-4711")), 1)
        self.assertIn('{"number":"x-4711"}', self.cli("list-tasks", "--search", "x-4711").stdout)
        error = self.call("GET", "/tasks?search=" + "x" * 257, status=422)["error"]
        self.assertIn("search", error["message"])

    def test_lists_counts_and_bulk_actions_take_the_same_filter(self):
        flood = {self.submit(fairness_key="flood", unique_key=f"flood-{n}") for n in range(5)}
        quiet = {self.submit(fairness_key="quiet") for _ in range(2)}
        self.assertEqual(self.found("fairness_key=flood"), flood)
        for name, value, count in (("fairness_key", "flood", 5), ("unique_key", "flood-1", 1), ("search", "quiet", 2)):
            body = {"action": "cancel", "filter": {"task_type": self.type, name: value}, "dry_run": True}
            self.assertEqual(self.call("POST", "/tasks/bulk", body)["matched"], count)
        self.call("POST", "/tasks/bulk", {"action": "cancel", "filter": {"fairness_key": "flood"}})
        self.assertEqual(self.found("status=queued"), quiet)

    def test_the_command_line_changes_the_tasks_that_its_filters_select(self):
        flood = {self.submit(fairness_key="flood", context={"region": "a,b"}) for _ in range(3)}
        quiet = {self.submit(fairness_key="quiet")}
        chosen = ("--type", self.type, "--fairness-key", "flood", "--context", "region=a,b")
        self.assertIn("would cancel 3 of 3", self.cli("bulk", "cancel", *chosen, "--dry-run").stdout)
        self.cli("bulk", "priority", "low", *chosen)
        self.assertEqual(self.found("priority=low&status=queued"), flood)
        self.assertIn("cancelled 3 of 3", self.cli("bulk", "cancel", *chosen, "--reason", "flood").stdout)
        self.assertEqual(self.found("status=queued"), quiet)
        for status, retried in ((), 0), (("--status", "cancelled"), 3):
            self.assertEqual(json.loads(self.cli("--json", "bulk", "retry", *chosen, *status).stdout)["done"], retried)
        self.cli("bulk", "delete", *chosen)
        self.assertEqual((len(self.found("")), self.found("") & flood), (4, set()))

    def test_a_missing_or_empty_filter_does_not_select_everything(self):
        task = self.submit()
        self.assertIn("--all", self.cli("bulk", "cancel", status=2).stderr)
        refusal = self.cli("bulk", "cancel", "--type", self.type, "--fairness-key", "", status=2)
        self.assertIn("--fairness-key is empty", refusal.stderr)
        self.assertEqual(self.found("status=queued"), {task})

    def test_a_held_member_of_a_workflow_is_called_held(self):
        first = {"name": "first", "task_type": self.type, "on_exhausted": "hold"}
        second = {"name": "second", "task_type": self.type, "depends_on": ["first"]}
        workflow = self.call("POST", "/workflows", {"name": "w", "tasks": [first, second]})["id"]
        worker = self.call("POST", "/workers", {"name": "w", "types": {self.type: 1}, "lease": 600})["id"]
        (attempt,) = self.call("POST", f"/workers/{worker}/claim", {"wait": WAIT_SECONDS})["attempts"]
        report = {"id": attempt["id"], "token": attempt["token"], "status": "failed", "message": "broken"}
        self.call("POST", f"/workers/{worker}/finish", {"attempts": [report]})
        members = self.call("GET", f"/workflows/{workflow}")["tasks"]
        self.assertEqual([(x["status"], x["held"]) for x in members], [("pending", True), ("pending", False)])
        self.assertRegex(self.cli("workflow", "show", workflow).stdout, r"first +held")
        self.assertRegex(self.cli("list-tasks", "--type", self.type, "--held").stdout, r"\n\S+ +held ")

    def test_a_large_payload_has_a_preview_within_the_budget_of_its_page(self):
        for number in range(30):
            self.submit(payload={"number": number, "rest": "é" * 500_000})
        previews = [x["payload_preview"] for x in self.call("GET", f"/tasks?task_type={self.type}&limit=30")]
        self.assertTrue(previews[0].startswith('{"number":29,"rest":"éé'), previews[0])
        self.assertIn(None, previews)

    def test_failure_groups_take_the_filter(self):
        for tenant in ("north", "south", "south"):
            self.submit(fairness_key=tenant, deadline="+1ms")
        for task in self.found(""):
            self.call("GET", f"/tasks/{task}?wait={WAIT_SECONDS}")
        for query, count in (("fairness_key=south", 2), ("search=nort", 1), ("unique_key=none", 0)):
            groups = self.call("GET", f"/failures?task_type={self.type}&{query}")["groups"]
            self.assertEqual(sum(x["count"] for x in groups), count, query)

    def test_only_the_key_of_its_worker_holds_the_limit_of_a_task(self):
        own, other = self.make_key("own"), self.make_key("other")
        limited = self.make_key("limited", "operator", task_types=[self.type])
        limit = {"key": self.type, "limit": 9}
        tasks = [self.start(key, concurrency=limit)["id"] for key in (own, None)]
        for task, key in ((tasks[0], other), (tasks[0], limited), (tasks[1], own)):
            self.call("POST", f"/tasks/{task}/hold-limit", {"for": "1h"}, 403, key)
        for key in (own, self.make_key("operator", "operator")):
            self.assertTrue(self.call("POST", f"/tasks/{tasks[0]}/hold-limit", {"for": "1h"}, key=key)["held_until"])

    def test_a_worker_key_reaches_no_attempt_of_another_key(self):
        own, other = self.make_key("own"), self.make_key("other")
        attempt = self.start(own)
        named = {"id": attempt["id"], "token": attempt["token"]}

        def exchange(key, **fields):
            return self.call("POST", "/workers/steps", {"attempts": [{**named, **fields}]}, key=key)["attempts"][0]

        value = {"steps": [{"kind": "value", "name": "price", "result": 1}]}
        self.assertIsNone(exchange(own, **value)["error"])
        for fields in (value, {"after": 0}):
            self.assertEqual(exchange(other, **fields)["error"]["code"], "forbidden")
        self.assertEqual(exchange(other, token="9.9", **value)["error"]["code"], "conflict")

        def finish(key):
            worker = self.call("POST", "/workers", {"name": "w", "types": {self.type: 1}, "lease": 600}, key=key)["id"]
            body = {"worker": worker, "heartbeat": [{**named, "log": [{"message": "mine"}]}]}
            stops = self.call("POST", "/workers/sync", body, key=key)["stop"]
            finish = [{**named, "status": "completed", "result": 1}]
            self.call("POST", "/workers/sync", {"worker": worker, "finish": finish}, key=key)
            return len(stops), self.call("GET", f"/tasks/{attempt['id']}")["status"]

        self.assertEqual(finish(other), (1, "running"))
        self.assertEqual(finish(own), (0, "completed"))  # as after a failover

    def test_a_gate_may_close_above_a_negative_value_of_a_resource(self):
        condition = {"metric": "custom/freezer/temperature", "above": -15}
        gate = self.call("PUT", "/gates/cold", {"kind": "health", "condition": condition})
        self.assertEqual(gate["condition"]["above"], -15)
        self.call("PUT", "/gates/cold", {"kind": "health", "condition": {**condition, "metric": "cpu_percent"}}, 422)

    def test_the_log_shows_a_traceback_as_lines(self):
        attempt = self.start(None)
        outcome = {"id": attempt["id"], "token": attempt["token"], "log": [{"message": "Traceback:\n  File x\n"}]}
        worker = self.call("POST", "/workers", {"name": "w", "types": {self.type: 1}})["id"]
        finish = [{**outcome, "status": "completed", "result": 1}]
        self.call("POST", "/workers/sync", {"worker": worker, "finish": finish})
        self.assertRegex(self.cli("logs", attempt["id"]).stdout, r"Traceback:\n      File x\n$")

    def test_the_response_to_a_debounced_submit_has_the_stored_start(self):
        task = {"name": "d", "task_type": self.type, "unique_key": "debounced", "on_conflict": "replace"}
        for _ in range(2):
            response = self.call("POST", "/tasks", {**task, "scheduled_at": "+1h", "max_delay": "1m"})
        self.assertEqual(response["scheduled_at"], self.call("GET", f"/tasks/{response['id']}")["scheduled_at"])

    def test_the_child_of_a_worker_key_displaces_only_children_of_that_key(self):
        own, other = self.make_key("own"), self.make_key("other")
        first, second, foreign = self.start(own), self.start(own), self.start(other)

        def child_of(attempt, key, unique_key, policy):
            task = {"name": "c", "task_type": self.type, "unique_key": unique_key, "on_conflict": policy}
            step = {"kind": "child", "name": f"{unique_key} {policy}", "task": task}
            body = {"attempts": [{"id": attempt["id"], "token": attempt["token"], "steps": [step]}]}
            return self.call("POST", "/workers/steps", body, key=key)["attempts"][0]["steps"][0]["child"]

        holders = {"payroll": self.submit(unique_key="payroll"), "theirs": child_of(foreign, other, "theirs", "keep")}
        for unique_key, holder in holders.items():
            for policy in ("replace", "cancel"):
                self.assertEqual(child_of(first, own, unique_key, policy), holder)
        earlier = child_of(first, own, "digest", "replace")
        self.assertNotEqual(child_of(second, own, "digest", "replace"), earlier)
        self.assertEqual(self.found("status=cancelled"), {earlier})

    def test_schedules_set_names_what_it_drops(self):
        whole = ["--cron", "30 2 * * *", "--time-zone", "Europe/Berlin", "--type", self.type, "--payload", '{"a": 1}']
        self.assertEqual(self.cli("schedules", "set", "replaced", *whole, "--paused").stderr, "")
        self.assertEqual(self.cli("schedules", "set", "replaced", *whole, "--paused").stderr, "")
        warning = self.cli("schedules", "set", "replaced", "--every", "1h").stderr
        dropped = [line.split()[0] for line in warning.splitlines() if " = " in line]
        self.assertCountEqual(dropped, ["time_zone", "task.task_type", "task.payload"])

    def test_schedules_update_changes_only_what_is_named(self):
        task = {"name": "report", "task_type": self.type, "metadata": {"a": 1}, "retry": {"max_attempts": 3, "base": 5}}
        body = {"cron": "30 2 * * *", "time_zone": "Europe/Berlin", "paused": True, "overlap": "queue", "task": task}
        self.call("PUT", "/schedules/updated", body)
        self.cli("schedules", "update", "updated", "--every", "1h", "--max-attempts", "1", "--payload", '{"b": 2}')
        stored = self.call("GET", "/schedules/updated")
        task = {"name": "report", "task_type": self.type, "payload": {"b": 2}, "retry": {"max_attempts": 1, "base": 5}}
        expected = {**body, "cron": None, "interval": 3600, "task": task}
        self.assertEqual({name: stored[name] for name in expected}, expected)
        self.assertIn("at least one setting", self.cli("schedules", "update", "updated", status=2).stderr)
        unset = self.cli("schedules", "update", "updated", "--concurrency-key", "", status=2)
        self.assertIn("--concurrency-key is empty", unset.stderr)


if __name__ == "__main__":
    unittest.main()
