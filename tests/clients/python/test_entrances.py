"""The rules of the node hold for the same task, whichever way it arrives."""

import json
import os
import subprocess
import urllib.request
import uuid

from support import WAIT, NodeTestCase, eventually, overwatch

CONSTRAINTS = {
    "required_gates": ["review"],
    "on_closed_gate": "wait",
    "resources": {"exclusive": ["ledger"]},
    "concurrency": {"key": "bank", "limit": 2},
    "rate": {"key": "calls", "limit": 100, "per": 1},
    "keep_locks": True,
}


class EntranceTest(NodeTestCase):
    """Each `by_` method submits one task, and raises `ApiError` if that is refused."""

    def cli(self, *arguments):
        command = [os.environ["OVERWATCH_BINARY"], "--url", self.node.url, *arguments]
        result = subprocess.run(command, capture_output=True, text=True, check=False)
        if result.returncode != 0:
            raise overwatch.ApiError(result.stderr, "refused")

    def by_rest(self, task):
        self.client.request("POST", "/tasks", task)

    def by_batch(self, task):
        [result] = self.client.request("POST", "/tasks/batch", [task])["tasks"]
        if "error" in result:
            raise overwatch.ApiError(result["error"]["message"], "refused")

    def by_library(self, task):
        self.client.submit(task["task_type"], name=task["name"], required_gates=task.get("required_gates", []))

    def by_command_line(self, task):
        gates = [f"--gate={x}" for x in task.get("required_gates", [])]
        self.cli("create-task", task["name"], "--type", task["task_type"], *gates)

    def by_mcp(self, task):
        call = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": "submit_task", "arguments": task}}
        headers = {"Content-Type": "application/json", "Accept": "application/json, text/event-stream"}
        request = urllib.request.Request(f"{self.node.url}/mcp", json.dumps(call).encode(), headers)
        with urllib.request.urlopen(request) as response:
            result = json.load(response)["result"]
        if result.get("isError"):
            raise overwatch.ApiError(result["content"][0]["text"], "refused")

    def by_workflow(self, task):
        self.client.request("POST", "/workflows", {"name": "flow", "tasks": [task]})

    def by_schedule(self, task):
        self.client.request("PUT", f"/schedules/{task['name']}", {"cron": "@yearly", "task": task})
        self.client.request("POST", f"/schedules/{task['name']}/run")

    def by_rule(self, task):
        self.client.request("PUT", f"/rules/{task['name']}", {"task": task})
        self.cli("generate")
        eventually(lambda: self.find(task["name"]))
        self.client.request("DELETE", f"/rules/{task['name']}")

    def by_step(self, task):
        parent = self.client.submit("parent", task)
        eventually(lambda: parent.info()["status"] == "completed" or parent.info().get("held"))
        if error := parent.info()["error"]:
            parent.cancel()
            raise overwatch.ApiError(error["message"], "refused")

    def find(self, name):
        return next((x for x in self.client.list_tasks(task_type="payout") if name in x["name"]), None)

    def entrances(self):
        return [(name, getattr(self, name)) for name in dir(self) if name.startswith("by_")]

    def setUp(self):
        super().setUp()
        self.client.request("PUT", "/gates/review", {"kind": "approval"})
        self.paid = []
        self.app.task("payout", **CONSTRAINTS)(lambda ctx: self.paid.append(ctx.id))
        other = overwatch.App(self.node.url, timeout=WAIT)

        @other.task
        def parent(ctx, task_type: str, **options):
            ctx.submit("child", overwatch.TaskSpec(task_type, **options))

        self.start_worker(self.app)
        self.start_worker(other)

    def test_every_task_gets_the_constraints_of_its_type(self):
        ids = []
        for name, submit in self.entrances():
            with self.subTest(name):
                submit({"name": (label := uuid.uuid4().hex), "task_type": "payout"})
                task = self.client.handle(eventually(lambda label=label: self.find(label))["id"]).info()
                self.assertEqual(task["waits_for"], "gate:review")
                self.assertEqual(task["resources"]["exclusive"], ["ledger"])
                self.assertEqual((task["concurrency"]["key"], task["rate"]["key"]), ("bank", "calls"))
                self.assertTrue(task["keep_locks"])
                ids.append(task["id"])
        self.assertEqual(self.paid, [])
        for each in ids:
            self.client.request("POST", f"/tasks/{each}/approve", {"gate": "review", "by": "ann", "reason": "checked"})
        eventually(lambda: sorted(self.paid) == sorted(ids))

    def test_an_undeclared_gate_is_refused_with_the_nearest_name(self):
        for name, submit in self.entrances():
            with self.subTest(name), self.assertRaisesRegex(overwatch.ApiError, r"reveiw.*nearest is .{1,2}review"):
                submit({"name": uuid.uuid4().hex, "task_type": "payout", "required_gates": ["reveiw"]})

    def test_a_retry_gets_the_gate_that_was_declared_since(self):
        self.client.declare_task_type(task_type := uuid.uuid4().hex)
        first = self.client.submit(task_type)
        first.cancel()
        app = overwatch.App(self.node.url, timeout=WAIT)
        app.task(task_type, **CONSTRAINTS)(lambda ctx: self.paid.append(ctx.id))
        self.start_worker(app)
        self.assertEqual(first.retry().info()["waits_for"], "gate:review")

    def test_a_worker_of_one_subsystem_constrains_only_that(self):
        app = overwatch.App(self.node.url, timeout=WAIT)
        app.task(task_type := uuid.uuid4().hex, **CONSTRAINTS)(lambda ctx: None)
        self.start_worker(app, subsystems=["eu"])
        listed = {x["task_type"]: x for x in self.client.request("GET", "/task-types")["task_types"]}
        self.assertEqual(listed[task_type]["subsystems"][0]["constraints"]["required_gates"], ["review"])
        for subsystem, exclusive in ("eu", ["ledger"]), ("us", []):
            for submit in self.by_rest, self.by_step:
                submit({"name": (name := uuid.uuid4().hex), "task_type": task_type, "subsystem": subsystem})
                [task] = [x for x in self.client.list_tasks(task_type=task_type) if name in x["name"]]
                self.assertEqual(self.client.handle(task["id"]).info()["resources"]["exclusive"], exclusive)


class PartitionedEntranceTest(EntranceTest):
    node_arguments = ("--cluster-partitions=4",)
