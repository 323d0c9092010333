#!/usr/bin/env python3
"""A required gate must exist, on a real node. Usage: gates_test.py OVERWATCH [TEST...]"""

import json
import unittest
import urllib.request

from home_node import NOOP, Node, wait_for

GATED = {**NOOP, "required_gates": ["four-eyes"], "on_closed_gate": "wait"}
APPROVAL = {"gates": [{"name": "four-eyes", "kind": "approval"}]}
DEFINITIONS = {
    "schedules": {"name": "payout", "cron": "0 3 1 1 *", "task": GATED},
    "rules": {"name": "payout", "condition": "false", "task": GATED},
    "monitors": {"name": "payout", "kind": "heartbeat", "interval": "1d", "repair": {"task": GATED}},
}


class GateTest(unittest.TestCase):
    def setUp(self):
        self.node = Node(self)
        self.node.arguments.append("--cluster-partitions=2")
        self.node.start()

    def request(self, method, path, body):
        url, headers = f"http://127.0.0.1:{self.node.port}{path}", {"Content-Type": "application/json"}
        request = urllib.request.Request(url, json.dumps(body).encode(), headers, method=method)
        try:
            reply = urllib.request.urlopen(request)
        except urllib.error.HTTPError as error:
            reply = error
        with reply:
            return reply.status, json.load(reply)

    def assert_refused(self, method, path, body):
        status, reply = self.request(method, f"/api/overwatch/{path}", body)
        self.assertEqual(status, 422, reply)
        self.assertRegex(reply["error"]["message"], "overwatch gates set .?four-eyes")

    def test_an_undeclared_gate_is_refused_and_the_advice_declares_it(self):
        self.assert_refused("POST", "tasks", GATED)
        self.assert_refused("POST", "workflows", {"name": "w", "tasks": [GATED]})
        self.assert_refused("POST", "workflows", {"name": "w", "tasks": [{**NOOP, "compensation": GATED}]})
        self.assert_refused("POST", "rollouts", {"task": GATED, "all": True})
        for section, definition in DEFINITIONS.items():
            self.assert_refused("PUT", f"{section}/payout", {k: v for k, v in definition.items() if k != "name"})
            refusal = self.node.apply({section: [definition]}, "--dry-run", code=2)
            self.assertIn('there would be no gate "four-eyes"', refusal.stderr)
        self.assertEqual(self.node.json("list-tasks", "--type", "noop"), [])
        self.node.run("gates", "set", "four-eyes", "--kind", "manual")
        self.node.run("create-task", "payout", "--type", "noop", "--gate", "four-eyes", "--wait")

    def test_the_orchestrators_gates_are_open_without_a_declaration(self):
        status, task = self.request("POST", "/orchestrator/submit", {"task_type": "noop", "required_gates": ["unset"]})
        self.assertEqual(status, 200, task)
        wait_for(lambda: self.node.json("show", task["task_id"])["status"] == "completed")

    def test_a_gate_stays_while_an_unfinished_task_of_any_partition_requires_it(self):
        self.node.apply(APPROVAL)
        for options in ({}, {"scheduled_at": "+1h"}) * 4:
            task = self.request("POST", "/api/overwatch/tasks", {**GATED, **options})[1]["id"]
            self.assertIn(task, self.node.run("gates", "delete", "four-eyes", code=4).stderr)
            self.assertIn(task, self.node.apply({"gates": []}, "--prune", "--dry-run", code=2).stderr)
            self.node.run("cancel", task)
        self.assertEqual(len(self.node.json("list-tasks", "--required-gate", "four-eyes")), 8)
        self.node.run("gates", "delete", "four-eyes")

    def test_a_gate_stays_while_a_definition_requires_it_unless_one_apply_removes_both(self):
        for section, definition in DEFINITIONS.items():
            self.node.apply({section: [definition], **APPROVAL})
            self.assertIn('"payout" requires it', self.node.run("gates", "delete", "four-eyes", code=4).stderr)
            self.assertIn("payout requires it", self.node.apply({"gates": []}, "--prune", "--dry-run", code=2).stderr)
            self.node.apply({"gates": [], section: []}, "--prune")
            self.assertEqual(self.node.names("gates"), [])

    def test_the_script_of_a_rule_keeps_no_gate(self):
        make = 'return {name = "n", task_type = "noop", required_gates = {"four-eyes"}}'
        self.node.apply({"rules": [{"name": "script", "condition": "false", "make": make}], **APPROVAL})
        self.node.run("gates", "delete", "four-eyes")
        self.assertEqual(self.node.names("gates"), [])


if __name__ == "__main__":
    unittest.main()
