#!/usr/bin/env python3
"""operating_test.py OVERWATCH: waits, stalls, an outcome's progress, task types in files, and lists of addresses."""

import json
import os
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl

BINARY = os.environ["OVERWATCH_BINARY"] = sys.argv.pop(1)
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "clients" / "python"))

from support import WAIT, LocalNode, TestCase, eventually, overwatch  # noqa: E402

NIGHTLY = {"name": "nightly", "cron": "0 3 * * *", "task": {"name": "report", "task_type": "report"}}


def call(node: LocalNode, method: str, target: str, body: object = None) -> Any:
    path, _, query = target.partition("?")
    return overwatch.Client(node.url, timeout=WAIT).request(method, path, body, **dict(parse_qsl(query)))


def submit(node: LocalNode, name: str, task_type: str = "noop", **fields: object) -> str:
    return str(call(node, "POST", "/tasks", {"name": name, "task_type": task_type, **fields})["id"])


class ManualWorker:
    """Serves the type `order` through the REST API."""

    def __init__(self, node: LocalNode) -> None:
        self.node = node
        self.id = call(node, "POST", "/workers", {"name": "w", "types": {"order": 4}, "lease": 600})["id"]

    def start(self, name: str, **fields: object) -> dict[str, str]:
        submit(self.node, name, "order", **fields)
        return self.claim()

    def claim(self) -> dict[str, str]:
        [attempt] = call(self.node, "POST", f"/workers/{self.id}/claim", {"wait": 60})["attempts"]
        return {"id": attempt["id"], "token": attempt["token"]}

    def finish(self, attempt: dict[str, str], **outcome: object) -> None:
        reply = call(self.node, "POST", f"/workers/{self.id}/finish", {"attempts": [{**attempt, **outcome}]})
        assert reply["attempts"][0]["durable"], reply

    def suspend(self, attempt: dict[str, str], *signals: str, **outcome: object) -> None:
        waits = [{"kind": "wait", "name": f"{attempt['token']} {x}", "signal": x} for x in signals]
        call(self.node, "POST", "/workers/steps", {"attempts": [{**attempt, "steps": waits}]})
        self.finish(attempt, status="suspended", **outcome)


class CommandTestCase(TestCase):
    def start_node(self, *options: str) -> LocalNode:
        node = LocalNode(*options)
        self.addCleanup(node.stop)
        node.start()
        return node

    def cli(self, url: str, *arguments: str, text: str = "", code: int = 0) -> str:
        command = [BINARY, "--url", url, *arguments]
        result = subprocess.run(command, input=text, capture_output=True, text=True, timeout=2 * WAIT, check=False)
        self.assertEqual(result.returncode, code, result.stdout + result.stderr)
        return result.stdout if code == 0 else result.stdout + result.stderr


class WaitsTest(CommandTestCase):
    def setUp(self) -> None:
        self.node = self.start_node("--cluster-partitions=3")

    def waiting(self, query: str) -> list[str]:
        return sorted(x["name"] for x in call(self.node, "GET", f"/tasks?waits_for={query}"))

    def test_tasks_are_found_and_counted_by_what_they_wait_for(self) -> None:
        call(self.node, "PUT", "/gates/review", {"kind": "approval"})
        call(self.node, "PUT", "/gates/rev", {"kind": "manual", "open": False})
        refunds = [submit(self.node, f"refund {x}", required_gates=["review"], on_closed_gate="wait") for x in range(7)]
        submit(self.node, "deploy", required_gates=["rev"], on_closed_gate="wait")
        submit(self.node, "later", scheduled_at="+1h")
        worker = ManualWorker(self.node)
        worker.suspend(worker.start("parcel"), "shipped")
        names = [f"refund {x}" for x in range(7)]
        self.assertEqual(self.waiting("approval"), names)
        self.assertEqual(self.waiting("gate"), ["deploy", *names])
        self.assertEqual(self.waiting("gate:rev"), ["deploy"])
        self.assertEqual(self.waiting("signal,approval"), ["parcel", *names])
        self.assertEqual(self.waiting("approval&q=refund+3"), ["refund 3"])
        self.assertEqual(self.waiting("approval&status=queued"), [])
        newest = call(self.node, "GET", "/tasks?waits_for=approval&limit=4")
        rest = call(self.node, "GET", f"/tasks?waits_for=approval&cursor={newest[-1]['id']}")
        self.assertEqual([x["id"] for x in newest + rest], sorted(refunds, reverse=True))
        self.assertEqual(call(self.node, "GET", "/approvals"), {"waiting": 7})

        self.cli(self.node.url, "approve", refunds[0], "--reason", "checked")
        self.assertEqual(call(self.node, "GET", "/approvals"), {"waiting": 6})
        cancelled = call(self.node, "POST", "/tasks/bulk", {"action": "cancel", "filter": {"waits_for": "approval"}})
        self.assertEqual(cancelled["done"], 6)
        self.assertEqual(call(self.node, "GET", "/approvals"), {"waiting": 0})
        self.assertEqual(self.waiting("gate,signal"), ["deploy", "parcel"])

    def test_an_unknown_wait_is_refused(self) -> None:
        for wait in ("person", "signal:", "approval:review"):
            output = self.cli(self.node.url, "list-tasks", "--waits-for", wait, code=4)
            self.assertIn("approval, gate, gate:NAME, signal or signal:NAME", output)

    def test_a_wait_for_several_signals_shows_them_all_until_it_ends(self) -> None:
        worker = ManualWorker(self.node)
        attempt = worker.start("order")
        path = f"/tasks/{attempt['id']}"
        worker.suspend(attempt, "approve", "reject")
        self.assertEqual(call(self.node, "GET", path)["waits_for_signals"], ["approve", "reject"])
        self.assertIn('Waiting for the signals "approve", "reject"', self.cli(self.node.url, "why", attempt["id"]))
        listed = self.cli(self.node.url, "list-tasks", "--waits-for", "signal:approve")
        self.assertIn("the signals approve, reject", listed)
        self.assertEqual(self.waiting("signal:reject"), ["order"])

        self.cli(self.node.url, "signal", attempt["id"], "approve", "1")
        attempt = worker.claim()
        self.assertNotIn("waits_for_signals", call(self.node, "GET", path))
        worker.suspend(attempt, "shipped")
        self.assertEqual(call(self.node, "GET", path)["waits_for_signals"], ["shipped"])
        self.assertEqual(self.waiting("signal:approve"), [])

    def test_a_type_without_a_worker_warns_until_one_attaches(self) -> None:
        limits = {"no_worker_s": {"warning": 1}}
        call(self.node, "PUT", "/monitors/task_queue", {"kind": "task_queue", "interval": 1, "thresholds": limits})
        call(self.node, "PUT", "/task-types/order")
        task = submit(self.node, "order", "order")

        def alerts() -> list[Any]:
            found = call(self.node, "GET", "/alerts?state=open")["alerts"]
            return [x for x in found if x["resource_id"] == "type:order"]

        [alert] = eventually(alerts)
        self.assertEqual(alert["severity"], "degraded")
        self.assertIn(f"overwatch why {task}", alert["message"])
        ManualWorker(self.node).claim()
        eventually(lambda: not alerts())


class DefinitionsTest(CommandTestCase):
    def test_an_export_brings_its_task_types_to_a_new_node(self) -> None:
        old, new = self.start_node("--tasks-task-types=configured"), self.start_node()
        call(old, "PUT", "/task-types/report")
        ManualWorker(old)
        self.cli(old.url, "apply", "-", text=json.dumps({"schedules": [NIGHTLY]}))
        exported = self.cli(old.url, "export")
        self.assertEqual([x["name"] for x in json.loads(exported)["task_types"]], ["configured", "order", "report"])

        diff = self.cli(new.url, "apply", "-", "--dry-run", "--exit-code", text=exported, code=1)
        self.assertIn("create task type report", diff)
        self.assertIn("create schedule nightly", diff)
        self.assertNotIn("task_types", json.loads(self.cli(new.url, "export")))
        self.cli(new.url, "apply", "-", text=exported)
        self.cli(new.url, "apply", "-", "--dry-run", "--exit-code", text=exported)
        self.cli(new.url, "apply", "-", "--prune", text='{"task_types": []}')
        self.assertEqual(self.cli(new.url, "export"), exported)

    def test_an_invalid_file_declares_no_type(self) -> None:
        node = self.start_node()
        for types, schedule, error in [
            ([{"name": "report"}], {**NIGHTLY, "cron": "never"}, "schedule nightly: /cron"),
            ([{"name": "other"}], NIGHTLY, '"report" is not a known task type'),
            ([{"name": "report"}, {"name": "Big One"}], NIGHTLY, "task type Big One: /name"),
            ([{"name": "report", "paused": True}], NIGHTLY, 'has only a "name"'),
        ]:
            text = json.dumps({"task_types": types, "schedules": [schedule]})
            self.assertIn(error, self.cli(node.url, "apply", "-", text=text, code=2))
        self.assertEqual(json.loads(self.cli(node.url, "export", "task_types")), {"task_types": []})


class ThreeServersTest(CommandTestCase):
    def setUp(self) -> None:
        peers = {name: self.reserve_address() for name in "abc"}
        members = ",".join(f"{name}={address}" for name, address in peers.items())

        def start(name: str) -> LocalNode:
            return self.start_node(f"--name={name}", f"--caf={peers[name]}", f"--cluster-nodes={members}")

        with ThreadPoolExecutor() as pool:
            self.a, self.b, self.c = pool.map(start, peers)
        eventually(lambda: self.roles() == ["voter"] * 3)

    def roles(self) -> list[str]:
        return [x["role"] for x in call(self.a, "GET", "/cluster")["partitions"][0]["members"]]

    def test_commands_fail_over_unless_they_concern_the_first_node(self) -> None:
        urls = f"{self.c.url}, {self.a.url},{self.b.url}"
        self.c.stop()
        self.assertIn("completed", self.cli(urls, "create-task", "once", "--type", "noop", "--follow"))
        self.assertEqual(len(json.loads(self.cli(urls, "--json", "list-tasks", "--text", "once"))), 1)
        for command in (["status", "--ready"], ["actors"], ["metrics"], ["stop"], ["machines", "health"]):
            self.assertIn("cannot connect to a node", self.cli(urls, *command, code=3))
        own = [f"--data-dir={self.directory()}", f"--http={self.reserve_address()}"]
        self.assertIn(f"no response at {self.c.url},", self.cli(urls, "doctor", *own, code=3))

    def test_an_outcome_stores_its_progress_through_any_node(self) -> None:
        worker = ManualWorker(self.c)
        waiting, failing, orphan = worker.start("waiting"), worker.start("failing"), worker.start("orphan")
        worker.suspend(waiting, "go", progress=80, progress_message="6 links")
        worker.node = self.a  # which forwards the outcome to the worker's own node
        worker.finish(failing, status="failed", message="broken", progress=250, progress_message="almost")
        self.c.stop()
        outcome = {**orphan, "status": "failed", "execution_time": 1, "progress": 30, "progress_message": "alone"}
        report = {"worker": worker.id, "finish": [outcome]}
        eventually(lambda: call(self.a, "POST", "/workers/sync", report)["finished"][0]["durable"])
        tasks = [call(self.b, "GET", f"/tasks/{x['id']}") for x in (waiting, failing, orphan)]
        shown = [(x["progress"]["percent"], x["progress"]["message"]) for x in tasks]
        self.assertEqual(shown, [(80, "6 links"), (100, "almost"), (30, "alone")])
        self.assertEqual(tasks[1]["error"]["message"], "broken")

    def test_removing_a_server_cancels_only_its_built_in_tasks(self) -> None:
        def waiting_on(server: str) -> list[str]:
            tasks = call(self.a, "GET", "/tasks?status=pending,queued,retrying")
            return [x["name"] for x in tasks if (x["placement"] or {}).get("node") == server]

        self.cli(self.a.url, "generate")
        eventually(lambda: waiting_on("c"))
        self.c.stop()
        submit(self.a, "mine", placement={"node": "c"})
        removal = [BINARY, "--url", self.a.url, "cluster", "remove", "c"]
        eventually(lambda: subprocess.run(removal, capture_output=True, check=False).returncode == 0)
        eventually(lambda: waiting_on("c") == ["mine"])
        cancelled = call(self.a, "GET", "/tasks?status=cancelled")
        reasons = {(x["placement"]["node"], x["cancel_reason"]) for x in cancelled}
        self.assertEqual(reasons, {("c", "server c was removed from the cluster")})


if __name__ == "__main__":
    unittest.main()
