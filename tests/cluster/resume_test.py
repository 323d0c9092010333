#!/usr/bin/env python3
"""Retries, failure groups and compensation through the REST API and the CLI. Usage: resume_test.py OVERWATCH [TEST]"""

import json
import subprocess
import sys
import time
import unittest
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "http/clients/python"))

from overwatch.testing import LocalNode

BINARY = str(Path(sys.argv.pop(1)).resolve())
WAIT_SECONDS = 60


class ResumeTest(unittest.TestCase):
    """The tests share a node with three partitions. Each has its own task type and is the worker for it."""

    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(LocalNode("--cluster-partitions=3", binary=BINARY))

    def setUp(self):
        self.type = self.id().rpartition(".")[2][:60]
        self.worker = self.call("POST", "/workers", {"name": "w", "types": {self.type: 50}, "lease": 120})["id"]

    def call(self, method, path, body=None, status=200, key=None):
        headers = {"Content-Type": "application/json", **({"Authorization": f"Bearer {key}"} if key else {})}
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"{self.node.url}/api/overwatch{path}", data, headers, method=method)
        try:
            response = urllib.request.urlopen(request, timeout=2 * WAIT_SECONDS)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            content = json.load(response)
        self.assertEqual(response.status, status, content)
        return content

    def cli(self, *arguments):
        command = [BINARY, "--url", self.node.url, *arguments]
        result = subprocess.run(command, capture_output=True, encoding="utf-8", timeout=WAIT_SECONDS, check=False)
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout

    def task(self, name, **fields):
        return {"name": name, "task_type": self.type, **fields}

    def submit(self, name, **fields):
        return self.call("POST", "/tasks", self.task(name, **fields))["id"]

    def work(self, **outcome):
        """Runs one attempt. Returns its name and the results of its parents."""
        [attempt] = self.call("POST", f"/workers/{self.worker}/claim", {"limit": 1, "wait": WAIT_SECONDS})["attempts"]
        if "message" in outcome:
            outcome["status"] = "failed"
        else:
            outcome["result"] = attempt["name"]
        report = {"id": attempt["id"], "token": attempt["token"], **outcome}
        self.call("POST", f"/workers/{self.worker}/finish", {"attempts": [report]})
        return [attempt["name"], *(parent["result"] for parent in attempt["parents"])]

    def failures(self, query=""):
        page = self.call("GET", f"/failures?task_type={self.type}&scan_time=20{query}")
        self.assertTrue(page["complete"])
        return page["groups"]

    def retry_failed(self, **fields):
        body = {"action": "retry", "filter": {"status": "failed", "task_type": self.type}, **fields}
        result = self.call("POST", "/tasks/bulk", body)
        return [result[name] for name in ("matched", "done", "skipped")]

    def test_concurrent_and_repeated_retries_run_a_task_once(self):
        original = self.submit("mail")
        self.work(message="down")
        with ThreadPoolExecutor(8) as threads:
            [retry] = set(threads.map(lambda _: self.call("POST", f"/tasks/{original}/retry")["id"], range(8)))
        self.assertEqual(self.call("GET", f"/tasks/{retry}")["retry_of"], original)
        self.assertIn(f"{retry} (unfinished)", self.cli("show", original))
        self.assertIn("exists already", self.cli("retry", original))
        self.work(message="still down")
        self.assertEqual(self.retry_failed(dry_run=True), [2, 0, 1])
        self.assertEqual(self.retry_failed(), [2, 1, 1])
        self.work()
        self.assertEqual(self.retry_failed(), [2, 0, 2])
        link = self.call("GET", f"/tasks/{original}")["retried_by"]
        self.assertEqual(link["status"], "completed")
        self.call("DELETE", f"/tasks/{link['id']}")
        self.call("POST", f"/tasks/{original}/retry", status=409)
        self.assertIn("tries", self.cli("retry", original, "--force", "--fresh"))
        self.assertEqual(self.retry_failed(force=True), [2, 2, 0])

    def test_a_bulk_retry_reruns_dependencies_in_order_across_partitions(self):
        parents = [self.submit(f"parent{n}") for n in range(3)]
        last = self.submit("last", depends_on=[self.submit("join", depends_on=parents)])
        for _ in parents:
            self.work(message="down")
        self.assertEqual(self.call("GET", f"/tasks/{last}?wait={WAIT_SECONDS}")["status"], "failed")
        self.assertEqual(self.retry_failed(), [5, 5, 0])
        runs = [self.work() for _ in range(5)]
        self.assertEqual(runs[3:], [["join", "parent0", "parent1", "parent2"], ["last", "join"]])

    def test_failures_are_grouped_searched_and_leave_when_recovered(self):
        for n in range(6):
            self.submit(f"mail-{n}")
            self.work(message=f"SMTP 550 no mailbox user{n}@example.org")
        self.submit("report")
        self.work(message="exit status 1", log=[{"message": "Disk quota exceeded"}])
        smtp, other = self.failures()
        self.assertEqual([smtp["pattern"], smtp["count"], sum(smtp["trend"])], ["SMTP 550 no mailbox <*>", 6, 6])
        self.assertEqual(smtp["example"]["name"], "mail-5")
        self.assertEqual([group["id"] for group in self.failures("&q=disk+QUOTA")], [other["id"]])
        self.assertEqual([group["count"] for group in self.failures("&q=user3@")], [1])
        self.assertRegex(self.cli("failures", "--type", self.type, "--since", "1h"), smtp["id"] + r" +6 .*#.*SMTP 550")
        self.assertIn("retried 6 of 6 tasks", self.cli("failures", "retry", smtp["id"]))
        self.assertEqual(self.failures(f"&group={smtp['id']}")[0]["retrying"], 6)
        self.assertIn("skipped 6", self.cli("failures", "retry", smtp["id"]))
        self.work(message="SMTP 550 no mailbox gone@example.org")
        for _ in range(5):
            self.work()
        self.assertEqual([group["count"] for group in self.failures()], [1, 1])

    def test_a_workflow_resumes_within_the_limits_of_the_key(self):
        tasks = [self.task("build"), self.task("test", depends_on=["build"])]
        tasks.append({"name": "announce", "task_type": "noop", "depends_on": ["test"]})
        workflow = self.call("POST", "/workflows", {"name": "release", "tasks": tasks})["id"]
        self.work()
        self.work(message="flaky")
        key = self.cli("access", "create", "ci", "--role", "operator", "--task-type", self.type).split()
        [key] = [word for word in key if word.startswith("ow_")][:1]
        self.call("POST", f"/workflows/{workflow}/retry", status=403, key=key)
        [group] = self.call("GET", f"/failures?task_type=noop&workflow={workflow}", key=key)["groups"]
        self.assertEqual(self.call("POST", f"/failures/{group['id']}/retry", key=key)["matched"], 0)
        self.call("POST", f"/tasks/{self.failures()[0]['example']['id']}/retry", status=403, key=key)
        undone = [self.task("build", compensation={"task_type": "noop"})]
        self.call("POST", "/workflows", {"name": "w", "tasks": undone}, status=403, key=key)
        self.assertIn("running", self.cli("workflow", "retry", workflow))
        self.assertEqual(self.work(), ["test", "build"])
        announce = self.call("GET", f"/workflows/{workflow}")["tasks"][2]["id"]
        self.call("GET", f"/tasks/{announce}?wait={WAIT_SECONDS}")
        self.assertEqual(self.call("GET", f"/workflows/{workflow}")["status"], "completed")
        self.assertEqual(self.failures(), [])

    def test_steps_children_and_signals_stay_within_the_limits_of_the_key(self):
        def create(name, role, *types):
            limits = [f"--task-type={x}" for x in types]
            words = self.cli("access", "create", name, "--role", role, *limits).split()
            return next(x for x in words if x.startswith("ow_"))

        def start(key):
            self.submit("order")
            worker = self.call("POST", "/workers", {"name": "w", "types": {self.type: 1}, "lease": 600}, key=key)["id"]
            claim = {"task_type": self.type, "wait": WAIT_SECONDS}
            return self.call("POST", f"/workers/{worker}/claim", claim, key=key)["attempts"][0]

        def write(key, **step):
            attempt = attempts.get(key, attempts[own])
            item = {"id": attempt["id"], "token": attempt["token"], "steps": [{"name": "a", **step}]}
            [reply] = self.call("POST", "/workers/steps", {"attempts": [item]}, key=key)["attempts"]
            return reply["error"] and reply["error"]["code"]

        own, other, any_type = create("own", "worker", self.type), create("other", "worker", "x"), create("w", "worker")
        both = create("both", "worker", self.type, "noop")
        attempts = {key: start(key) for key in (own, any_type, both)}
        task = attempts[own]["id"]
        inside = {"name": "inside", "task_type": "noop"}
        self.assertEqual(write(other), "not_found")
        self.assertEqual(write(own, kind="child", task=inside), "forbidden")
        self.assertEqual(write(any_type, kind="child", task=inside), "invalid")
        self.assertEqual(write(any_type, kind="child", task=self.task("c", snapshot={"keys": ["k"]})), "invalid")
        self.assertEqual(write(own, kind="signal"), "invalid")
        self.assertEqual([self.call("GET", f"/tasks/{x['id']}/steps")["total"] for x in attempts.values()], [0] * 3)
        self.assertIsNone(write(own, kind="child", task=self.task("c")))
        self.assertIsNone(write(both, kind="child", name="b", task=inside))
        for key in own, create("viewer", "viewer"), create("operator", "operator", "x"):
            self.call("POST", f"/tasks/{task}/signals/go", 1, status=403, key=key)
        self.call("GET", f"/tasks/{task}/steps", status=403, key=own)

    def test_a_retry_resumes_children_in_the_control_partition(self):
        def run(*steps, **outcome):
            claim = {"limit": 1, "wait": WAIT_SECONDS}
            [attempt] = self.call("POST", f"/workers/{self.worker}/claim", claim)["attempts"]
            self.assertEqual(attempt["steps_protocol"], 2)
            item = {"id": attempt["id"], "token": attempt["token"]}
            self.call("POST", "/workers/steps", {"attempts": [{**item, "steps": steps}]})
            self.call("POST", f"/workers/{self.worker}/finish", {"attempts": [item | outcome]})
            return attempt["id"]

        child = {"kind": "child", "name": "pay", "wait": True, "task": self.task("pay", unique_key=self.type)}
        for _ in range(3):  # parents in several partitions
            parent = self.submit("order")
            run(child, status="suspended")
            first = run({"name": "charge", "result": 7}, status="failed", message="no receipt")
            run(child, status="failed", message="the child failed")
            self.call("POST", f"/tasks/{parent}/retry", {})
            run(child, status="suspended")
            second = run({"name": "charge", "result": 8})
            run(child)
            page = self.call("GET", f"/tasks/{second}/steps")
            self.assertEqual((page["scope"], page["steps"][0]["result"]), (first, 7))

    def test_a_rollback_starts_when_a_step_that_outlived_its_attempt_ends(self):
        def claim(wait):
            return self.call("POST", f"/workers/{self.worker}/claim", {"limit": 1, "wait": wait})["attempts"]

        def write(**step):
            body = {"attempts": [{**item, "steps": [{"name": "charge", **step}]}]}
            self.assertIsNone(self.call("POST", "/workers/steps", body)["attempts"][0]["error"])

        task = self.submit("order")
        item = {"id": task, "token": claim(WAIT_SECONDS)[0]["token"]}
        write(op="begin", undo="refund")
        self.call("POST", f"/workers/{self.worker}/finish", {"attempts": [{**item, "status": "failed"}]})
        write(op="update", duration="1h")
        self.assertEqual(claim(0), [])
        write(result=7)
        self.assertEqual(claim(WAIT_SECONDS)[0]["rollback_of"], task)

    def test_compensating_tasks_receive_the_results_of_their_steps(self):
        tasks = [
            self.task("reserve", compensation={"task_type": self.type}),
            self.task("charge", depends_on=["reserve"], compensation=self.task("refund")),
            self.task("ship", depends_on=["charge"]),
        ]
        self.call("POST", "/workflows", {"name": "order", "tasks": tasks, "compensate": False}, status=422)
        self.call("POST", "/workflows", {"name": "order", "tasks": tasks})
        self.work()
        self.work()
        self.work(message="no truck")
        self.assertEqual([self.work(), self.work()], [["refund", "charge"], ["undo reserve", "reserve"]])

    def test_a_held_task_is_listed_and_resumed_with_its_group(self):
        held = self.submit("held", on_exhausted="hold")
        self.work(message="KeyError: 'vat'")
        refused = self.submit("refused", on_exhausted="hold")
        self.work(message="KeyError: 'vat'", retryable=False)
        self.submit("later", scheduled_at="+1h")
        task = self.call("GET", f"/tasks/{held}?wait={WAIT_SECONDS}")
        self.assertEqual([task["status"], task["held"], task["error_message"]], ["pending", True, "KeyError: 'vat'"])
        self.assertEqual(self.call("GET", f"/tasks/{refused}")["status"], "failed")
        self.assertIn("pending (held)", self.cli("show", held))
        self.assertIn("is held", self.cli("why", held))
        listed = json.loads(self.cli("--json", "list-tasks", "--held", "--type", self.type))
        self.assertEqual([x["id"] for x in listed], [held])
        for query in ["", "&q=vat"]:
            [group] = self.failures(query)
            self.assertEqual([group["count"], group["held"]], [2, 1])
        self.assertIn("retried 2 of 2", self.cli("failures", "retry", group["id"]))
        self.assertCountEqual(self.work() + self.work(), ["held", "refused"])
        self.assertEqual(self.call("GET", f"/tasks/{held}")["status"], "completed")
        self.assertEqual(self.failures(), [])

    def test_a_bulk_retry_resumes_held_tasks_only_when_asked(self):
        held = self.submit("held", on_exhausted="hold")
        self.work(message="down")
        body = {"action": "retry", "filter": {"task_type": self.type}}
        self.assertEqual(self.call("POST", "/tasks/bulk", body)["matched"], 0)
        body["filter"]["held"] = True
        self.assertEqual(self.call("POST", "/tasks/bulk", body)["done"], 1)
        details = next(x["details"] for x in self.call("GET", "/access/log")["entries"] if "details" in x)
        self.assertEqual(details, {**body, "dry_run": False, "matched": 1, "done": 1})
        self.work(message="down")
        self.assertEqual(self.call("POST", "/tasks/bulk", {"action": "retry", "ids": [held]})["done"], 1)
        self.work(message="down")
        self.assertIn("resumed", self.cli("retry", held))

    def test_an_attempt_that_times_out_holds_its_task(self):
        held = self.submit("slow", on_exhausted="hold", timeout=0.2)
        [attempt] = self.call("POST", f"/workers/{self.worker}/claim", {"limit": 1, "wait": WAIT_SECONDS})["attempts"]
        self.assertTrue(attempt["can_hold"])
        running = {"id": held, "token": attempt["token"]}
        while not self.call("POST", f"/workers/{self.worker}/heartbeat", {"attempts": [running]})["stop"]:
            time.sleep(0.1)
        self.call("POST", f"/workers/{self.worker}/finish", {"attempts": [{**running, "status": "failed"}]})
        task = self.call("GET", f"/tasks/{held}?wait={WAIT_SECONDS}")
        self.assertEqual([task["held"], task["error"]["kind"]], [True, "timeout"])

    def test_a_held_task_raises_a_warning(self):
        self.call("PUT", "/monitors/task_queue", {"kind": "task_queue", "interval": 1})

        def await_alerts(wanted):
            end = time.monotonic() + WAIT_SECONDS
            while True:
                alerts = self.call("GET", "/alerts")["alerts"]
                found = [(x["metric"], x["severity"]) for x in alerts if x["resource_id"] == f"type:{self.type}"]
                if found == wanted or time.monotonic() > end:
                    return self.assertEqual(found, wanted)
                time.sleep(0.1)

        held = self.submit("held", on_exhausted="hold")
        self.work(message="down")
        await_alerts([("held_tasks", "degraded")])
        self.cli("status", "--ready")
        self.cli("status")
        self.cli("cancel", held)
        await_alerts([])

    def test_a_bulk_retry_keeps_the_order_of_a_batch(self):
        names = [str(i) for i in range(30)]
        batch = [self.task(x, concurrency={"key": self.type, "limit": 1}) for x in names]
        self.assertEqual(self.call("POST", "/tasks/batch", batch)["accepted"], len(names))
        self.assertEqual([self.work(message="down")[0] for _ in names], names)
        self.retry_failed()
        self.assertEqual([self.work()[0] for _ in names], names)

    def test_a_group_retry_takes_the_newest_of_a_unique_key(self):
        for name in ["v1", "v2", "v3"]:
            self.submit(name, unique_key=self.type)
            self.work(message="down")
        [group] = self.failures()
        self.assertIn("left out 2", self.cli("failures", "retry", group["id"]))
        self.assertEqual(self.work(), ["v3"])
        self.assertIn("retried 0 of 2", self.cli("failures", "retry", group["id"]))

    def test_a_bulk_retry_can_be_spread(self):
        for name in ["first", "second"]:
            second = self.submit(name)
            self.work(message="down")
        self.retry_failed(spread="2h")
        self.assertEqual(self.work(), ["first"])
        retry = self.call("GET", f"/tasks/{second}")["retried_by"]["id"]
        task = self.call("GET", f"/tasks/{retry}")
        delay = datetime.fromisoformat(task["scheduled_at"]) - datetime.fromisoformat(task["created_at"])
        self.assertEqual(delay, timedelta(hours=1))

    def test_long_baggage_keeps_the_members_that_fit(self):
        context = {"baggage": f"a=1,b={'x' * 300},c=3", "tracestate": "d=" + "x" * 300}
        task = self.call("POST", "/tasks", self.task("t", context=context))
        self.assertEqual(task["context"], {"baggage": "a=1,c=3"})
        self.call("POST", "/tasks", self.task("t", context={"other": "x" * 300}), status=422)


if __name__ == "__main__":
    unittest.main()
