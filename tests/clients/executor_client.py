#!/usr/bin/env python3
"""The Task Executor's clients, as they are, before real nodes: every shape that they read, workers that race, and the
examples of its documentation.

    executor_client.py OVERWATCH [PORT]     # 0: any free one
"""
import json
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import urllib.error
import urllib.request
import uuid
from pathlib import Path

BINARY, PORT = "", 0
PATIENCE = 60  # seconds, until something has happened

TASK = {
    "id", "problem_id", "status", "parameters", "worker_id", "result", "error_details", "created_at", "updated_at",
    "started_at", "completed_at",
}
WORKER = {
    "id", "backend_type", "status", "last_heartbeat", "current_task_id", "capabilities", "metadata", "tasks_completed",
    "tasks_failed", "registered_at",
}
STATUSES = {"pending", "running", "completed", "failed", "timeout", "cancelled"}
NOBODY = "01a201dd-1ea5-7000-8000-3530ffd7c7f1"

SOLVER = """
import json, sys, time
task = json.load(sys.stdin)
name = task["problem_id"]
print("looking at", name)
if name.startswith("slow"):
    time.sleep(600)
if name.startswith("broken"):
    sys.exit("no cluster")
print(json.dumps({"success": True, "solution": name, "max_steps": task["parameters"]["max_steps"]}))
"""


class Node:
    """A node on a data directory of its own."""

    def __init__(self, config="", environment=None):
        self.directory = tempfile.TemporaryDirectory(prefix="overwatch-executor-")
        root = Path(self.directory.name)
        (root / "solver.py").write_text(SOLVER)
        (root / "node.conf").write_text(config.replace("SOLVER", str(root / "solver.py")))
        self.environment = {"PATH": "/usr/bin:/bin", **(environment or {})}
        self.start()

    def start(self):
        root = Path(self.directory.name)
        self.process = subprocess.Popen(
            [BINARY, "start", "--config-file", root / "node.conf", "--data-dir", root / "data", "--http",
             f"127.0.0.1:{PORT}", "--log-format", "json", "--generation-interval", "0s"],
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True,
            env=self.environment)
        self.log = []
        self.base = next(filter(None, map(self.address_in, self.process.stderr)), None)
        if self.base is None:
            raise RuntimeError("the node did not start:\n" + "".join(self.log))
        threading.Thread(target=lambda: self.log.extend(self.process.stderr), daemon=True).start()
        end = time.monotonic() + PATIENCE
        while self.call("GET", "/api/overwatch/health/ready")[0] != 200:  # it listens before it has recovered
            if time.monotonic() > end:
                raise RuntimeError("the node is not ready:\n" + "".join(self.log))
            time.sleep(0.01)

    def crash(self):
        """It comes back at once."""
        self.process.kill()
        self.process.wait()
        self.start()

    def address_in(self, line):
        self.log.append(line)
        found = re.search(r'http://127\.0\.0\.1:\d+', line)
        return found and found.group()

    def call(self, method, path, body=None, headers=None):
        """Status, value and headers of the answer."""
        data = None if body is None else body if isinstance(body, bytes) else json.dumps(body).encode()
        request = urllib.request.Request(self.base + path, data, headers or {}, method=method)
        if data is not None:
            request.add_header("Content-Type", "application/json")
        try:
            with urllib.request.urlopen(request, timeout=PATIENCE) as answer:
                return self.read(answer, answer.status)
        except urllib.error.HTTPError as answer:
            return self.read(answer, answer.code)

    @staticmethod
    def read(answer, status):
        text = answer.read().decode()
        is_json = answer.headers.get_content_type() == "application/json"
        return status, json.loads(text) if is_json else text, answer.headers

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        try:
            return self.process.wait(PATIENCE)
        finally:
            self.process.kill()
            self.directory.cleanup()


class NodeTest(unittest.TestCase):
    config, environment = "", {}

    @classmethod
    def setUpClass(cls):
        cls.node = Node(cls.config, cls.environment)

    @classmethod
    def tearDownClass(cls):
        assert cls.node.stop() == 0

    def call(self, method, path, body=None, expect=200):
        status, value, _ = self.node.call(method, path, body)
        self.assertEqual(status, expect, f"{method} {path}: {value}")
        return value

    def create(self, problem="p", expect=201, **fields):
        return self.call("POST", "/api/v1/tasks", {"problem_id": problem, **fields}, expect)

    def task(self, task):
        shown = self.call("GET", f"/api/v1/tasks/{task['id']}")
        self.assertEqual(shown.keys(), TASK)
        return shown

    def until(self, look, what):
        end = time.monotonic() + PATIENCE
        while time.monotonic() < end:
            if found := look():
                return found
            time.sleep(0.02)
        self.fail(f"after {PATIENCE} s: {what}")

    def ended(self, task):
        def look():
            shown = self.task(task)
            return shown if shown["status"] not in ("pending", "running") else None

        return self.until(look, f"{task['id']} has not ended")

    def check_refusal(self, value, place):
        """What pydantic's clients read."""
        self.assertEqual(value["detail"][0]["loc"], place)
        self.assertLessEqual({"type", "loc", "msg", "input"}, value["detail"][0].keys())


class ProblemsTest(NodeTest):
    """Workers from outside: no node has a command."""

    config = "workers { lease = 1s }\ncluster { adopt-timeout = 2s, lease = 1s }"
    workers = iter(range(100, 1000))

    def worker(self, **fields):
        name = f"worker-{next(self.workers)}-kind"
        shown = self.call("POST", "/api/v1/workers/register", {"worker_id": name, "backend_type": "gpt4", **fields}, 201)
        self.assertEqual(shown.keys(), WORKER)
        self.assertEqual((shown["id"], shown["status"], shown["current_task_id"]), (name, "idle", None))
        return f"/api/v1/workers/{name}"

    def claim(self, worker):
        """The next task; there must be one."""
        return self.until(lambda: self.call("POST", worker + "/claim"), "nothing was claimed")

    def tearDown(self):
        for state in ("pending", "running"):
            for task in self.call("GET", f"/api/v1/tasks?status={state}&page_size=100")["tasks"]:
                self.node.call("POST", f"/api/v1/tasks/{task['id']}/cancel")

    def test_a_new_task_has_all_fields_and_defaults(self):
        task = self.create("sock-shop_1", parameters={"max_steps": 10, "agent_config": {"name": "a"}})
        self.assertEqual(task.keys(), TASK)
        self.assertEqual(task["status"], "pending")
        self.assertEqual(task["parameters"],
                         {"max_steps": 10, "timeout_minutes": 30, "priority": 5, "agent_config": {"name": "a"}})
        self.assertTrue(task["created_at"].endswith("Z"))
        for unset in ("worker_id", "result", "error_details", "started_at", "completed_at"):
            self.assertIsNone(task[unset])
        self.assertEqual(self.task(task)["problem_id"], "sock-shop_1")

    def test_priority_counts_beside_the_parameters_too(self):
        self.assertEqual(self.create(priority=9)["parameters"]["priority"], 9)
        self.assertEqual(self.create(priority=9, parameters={"priority": 2})["parameters"]["priority"], 2)

    def test_wrong_tasks_are_refused_as_fastapi_does(self):
        for body, place in (({}, ["body", "problem_id"]), ({"problem_id": ""}, ["body", "problem_id"]),
                            ({"problem_id": "-x"}, ["body", "problem_id"]), ({"problem_id": 5}, ["body", "problem_id"]),
                            ({"problem_id": "x" * 256}, ["body", "problem_id"]),
                            ({"problem_id": "x", "parameters": []}, ["body", "parameters"]),
                            ({"problem_id": "x", "parameters": {"timeout_minutes": 0}},
                             ["body", "parameters", "timeout_minutes"]),
                            (b"{", ["body"]), ([], ["body"])):
            self.check_refusal(self.call("POST", "/api/v1/tasks", body, 422), place)
        self.check_refusal(self.call("GET", "/api/v1/tasks/no-uuid", expect=422), ["path", "task_id"])
        for query in ("status=done", "page=0", "page_size=101", "sort=id"):
            self.call("GET", "/api/v1/tasks?" + query, expect=422)

    def test_a_task_that_is_not_there(self):
        for path in ("", "/logs"):
            self.assertEqual(self.call("GET", f"/api/v1/tasks/{NOBODY}{path}", expect=404)["detail"],
                             f"Task {NOBODY} not found")
        self.assertEqual(self.call("POST", f"/api/v1/tasks/{NOBODY}/cancel", expect=400)["detail"],
                         f"Task {NOBODY} not found")

    def test_the_more_urgent_and_older_task_is_claimed_first(self):
        low, middle, first, second = (self.create(priority=x) for x in (1, 7, 8, 8))
        got = []
        for _ in range(4):
            got.append(self.claim(self.worker())["id"])
        self.assertEqual(got, [first["id"], second["id"], middle["id"], low["id"]])

    def test_a_worker_completes_a_task(self):
        worker = self.worker(capabilities={"max_parallel_tasks": 1}, metadata={"host": "h"})
        self.assertIsNone(self.call("POST", worker + "/claim"))
        task = self.create()
        claimed = self.claim(worker)
        self.assertEqual(claimed.keys(), TASK)
        self.assertEqual((claimed["id"], claimed["status"]), (task["id"], "running"))
        self.assertEqual(claimed["worker_id"], worker.rsplit("/", 1)[1])
        self.assertIsNotNone(claimed["started_at"])
        self.create()
        self.assertIsNone(self.call("POST", worker + "/claim"), "it is not idle")
        shown = self.call("GET", worker)
        self.assertEqual((shown["status"], shown["current_task_id"]), ("busy", task["id"]))
        self.assertEqual((shown["capabilities"], shown["metadata"]), ({"max_parallel_tasks": 1}, {"host": "h"}))
        path = f"{worker}/tasks/{task['id']}/complete"
        done = self.call("POST", path, {"success": True, "solution": [1.50]})
        self.assertEqual((done["status"], done["result"]), ("completed", {"success": True, "solution": [1.50]}))
        self.assertIsNotNone(done["completed_at"])
        self.assertEqual(self.call("POST", path, {}, 400)["detail"],
                         f"Task {task['id']} cannot transition to completed from TaskStatus.COMPLETED")
        self.assertEqual(self.call("GET", worker)["tasks_completed"], 1)
        stats = self.call("GET", worker + "/stats")
        self.assertEqual(stats.keys(), {"worker_id", "total_tasks", "success_rate", "average_task_duration",
                                        "uptime_seconds", "current_status"})
        self.assertEqual((stats["total_tasks"], stats["success_rate"], stats["current_status"]), (1, 1, "idle"))
        self.assertIsNotNone(stats["average_task_duration"])

    def test_a_failure_keeps_what_the_worker_said(self):
        task = self.create()
        worker = self.worker()
        self.claim(worker)
        failed = self.call("POST", f"{worker}/tasks/{task['id']}/fail", {"error": "boom", "step": None})
        self.assertEqual((failed["status"], failed["error_details"]), ("failed", "{'error': 'boom', 'step': None}"))
        self.assertEqual(self.call("GET", worker)["tasks_failed"], 1)

    def test_a_worker_that_says_nothing_keeps_its_task(self):
        task = self.create()
        worker = self.worker()
        self.claim(worker)
        end = time.monotonic() + 3  # leases
        while time.monotonic() < end:
            self.assertEqual(self.task(task)["status"], "running")
            time.sleep(0.1)
        self.call("POST", f"{worker}/tasks/{task['id']}/complete", {"a": 1})

    def test_a_node_that_restarts_takes_nothing_from_a_worker(self):
        task = self.create()
        worker = self.worker()
        self.claim(worker)
        self.node.crash()
        end = time.monotonic() + 5  # longer than lost attempts are waited for
        while time.monotonic() < end:
            self.assertEqual(self.task(task)["status"], "running")
            time.sleep(0.1)
        self.assertEqual(self.call("GET", worker)["status"], "busy")
        self.assertEqual(self.call("POST", f"{worker}/tasks/{task['id']}/complete", {"a": 1})["result"], {"a": 1})

    def test_a_worker_that_begins_anew_leaves_its_task_to_others(self):
        task = self.create()
        worker = self.worker()
        self.claim(worker)
        self.call("POST", "/api/v1/workers/register",
                  {"worker_id": worker.rsplit("/", 1)[1], "backend_type": "gpt4"}, 201)
        self.assertEqual(self.claim(self.worker())["id"], task["id"])

    def test_slots_of_the_node_bound_no_workers(self):
        made = {self.create()["id"] for _ in range(12)}
        self.assertEqual({self.claim(self.worker())["id"] for _ in range(12)}, made)

    def test_one_of_those_who_race_for_a_task_wins(self):
        workers = [self.worker() for _ in range(8)]
        task = self.create()
        got = self.at_once(lambda worker: self.node.call("POST", worker + "/claim")[1], workers)
        won = [x for x in got if x is not None] or [self.claim(workers[0])]
        self.assertEqual([x["id"] for x in won], [task["id"]])

    def test_a_worker_that_claims_several_times_at_once_gets_one_task(self):
        worker = self.worker()
        for _ in range(8):
            self.create()
        for _ in range(4):
            got = self.at_once(lambda path: self.node.call("POST", path), [worker + "/claim"] * 8)
            self.assertEqual({x[0] for x in got}, {200}, got)
            won = [x[1] for x in got if x[1] is not None] or [self.claim(worker)]
            self.assertEqual(len(won), 1)
            self.assertEqual(self.call("GET", worker)["current_task_id"], won[0]["id"])
            self.call("POST", f"{worker}/tasks/{won[0]['id']}/complete", {"a": 1})

    def test_one_of_those_who_race_for_a_cancel_wins(self):
        for claims in (False, True):
            task = self.create()
            if claims:
                self.claim(self.worker())
            path = f"/api/v1/tasks/{task['id']}/cancel"
            got = self.at_once(lambda method: self.node.call(method, path), ["POST", "PUT"] * 4)
            self.assertEqual(sorted(x[0] for x in got), [200] + [400] * 7, got)
            for status, value, _ in got:
                if status == 200:
                    self.assertEqual((value["status"], value.keys()), ("cancelled", TASK))
                    self.assertIsNotNone(value["completed_at"])
                else:
                    self.assertEqual(value["detail"],
                                     f"Task {task['id']} cannot be cancelled from TaskStatus.CANCELLED")

    def at_once(self, function, arguments):
        results = [None] * len(arguments)

        def run(i):
            results[i] = function(arguments[i])

        threads = [threading.Thread(target=run, args=(i,)) for i in range(len(arguments))]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        return results

    def test_a_worker_is_free_when_its_task_was_cancelled(self):
        worker = self.worker()
        task = self.create()
        self.claim(worker)
        self.call("POST", f"/api/v1/tasks/{task['id']}/cancel")
        self.assertEqual(self.call("GET", worker)["status"], "idle")
        self.assertEqual(self.call("POST", f"{worker}/tasks/{task['id']}/complete", {}, 400)["detail"],
                         f"Task {task['id']} cannot transition to completed from TaskStatus.CANCELLED")
        other = self.create()
        self.assertEqual(self.claim(worker)["id"], other["id"])

    def test_a_task_times_out(self):
        task = self.create(parameters={"timeout_minutes": 0.01})
        worker = self.worker()
        self.claim(worker)
        late = self.ended(task)
        self.assertEqual((late["status"], late["error_details"]),
                         ("timeout", "Task exceeded timeout limit of 0.01 minutes"))
        messages = [x["message"] for x in self.call("GET", f"/api/v1/tasks/{task['id']}/logs")["logs"]]
        self.assertIn("Task timed out automatically", messages)
        self.assertEqual(self.call("GET", "/api/v1/tasks?status=timeout")["tasks"][0]["id"], task["id"])
        self.assertEqual(self.call("GET", "/queue/stats")["timeout"], 1)

    def test_heartbeats(self):
        worker = self.worker()
        shown = self.call("POST", worker + "/heartbeat", {"status": "offline", "current_task_id": None})
        self.assertEqual((shown.keys(), shown["status"]), (WORKER, "offline"))
        self.create()
        self.assertIsNone(self.call("POST", worker + "/claim"))
        self.call("POST", worker + "/heartbeat", {"status": "idle"})
        self.claim(worker)
        self.check_refusal(self.call("POST", worker + "/heartbeat", {"status": "tired"}, 422), ["body", "status"])
        self.check_refusal(self.call("POST", worker + "/heartbeat", {}, 422), ["body", "status"])
        self.assertEqual(self.call("POST", "/api/v1/workers/worker-999-kind/heartbeat", {"status": "idle"}, 404)["detail"],
                         "Worker worker-999-kind not found")

    def test_workers_are_listed_and_register_again(self):
        worker = self.worker(backend_type="claude")
        name = worker.rsplit("/", 1)[1]
        listed = self.call("GET", "/api/v1/workers?status=idle&backend_type=claude")
        self.assertEqual((listed.keys(), listed["total"]), ({"workers", "total"}, 1))
        self.assertEqual(listed["workers"][0]["id"], name)
        self.call("POST", "/api/v1/workers/register", {"worker_id": name, "backend_type": "gpt5"}, 201)
        self.assertEqual(self.call("GET", worker)["backend_type"], "gpt5")
        for body in ({"worker_id": "w", "backend_type": "x"}, {"worker_id": name}, {"backend_type": "x"}):
            self.call("POST", "/api/v1/workers/register", body, 422)
        for path in ("", "/stats"):
            self.call("GET", "/api/v1/workers/worker-999-kind" + path, expect=404)

    def test_lists_have_pages_filters_and_orders(self):
        made = [self.create("listed-1" if i % 2 else "listed-0") for i in range(6)]
        page = self.call("GET", "/api/v1/tasks?problem_id=listed-1&page=2&page_size=2&sort=created_at&unknown=1")
        self.assertEqual(page.keys(), {"tasks", "total", "page", "page_size"})
        self.assertEqual((page["total"], page["page"], page["page_size"]), (3, 2, 2))
        self.assertEqual([x["id"] for x in page["tasks"]], [made[5]["id"]])
        self.assertEqual(page["tasks"][0].keys(), TASK)
        newest = self.call("GET", "/api/v1/tasks?page_size=6")
        self.assertEqual([x["id"] for x in newest["tasks"]], [x["id"] for x in reversed(made)])
        worker = self.worker()
        claimed = self.claim(worker)
        found = self.call("GET", "/api/v1/tasks?worker_id=" + worker.rsplit("/", 1)[1])
        self.assertEqual([x["id"] for x in found["tasks"]], [claimed["id"]])
        started = self.call("GET", "/api/v1/tasks?problem_id=listed-0&sort=started_at")["tasks"]
        self.assertEqual(started[0]["id"], claimed["id"])

    def test_logs_tell_what_happened(self):
        task = self.create(parameters={"a": 1})
        self.call("PUT", f"/api/v1/tasks/{task['id']}/cancel")
        logs = self.call("GET", f"/api/v1/tasks/{task['id']}/logs")
        self.assertEqual((logs.keys(), logs["total"]), ({"logs", "total"}, len(logs["logs"])))
        for entry in logs["logs"]:
            self.assertEqual(entry.keys(), {"id", "task_id", "timestamp", "level", "message", "context"})
            uuid.UUID(entry["id"])
        first, last = logs["logs"][0], logs["logs"][-1]
        self.assertEqual((first["message"], first["context"]["problem_id"]), ("Task created", "p"))
        self.assertEqual((last["message"], last["context"]), ("Task cancelled by user", {}))
        self.assertEqual(len(self.call("GET", f"/api/v1/tasks/{task['id']}/logs?limit=1")["logs"]), 1)
        self.assertEqual(self.call("GET", f"/api/v1/tasks/{task['id']}/logs?level=error")["logs"], [])
        self.assertEqual(self.call("GET", f"/api/v1/tasks/{task['id']}/logs?level=x", expect=400)["detail"],
                         "'x' is not a valid LogLevel")

    def test_statistics(self):
        task = self.create("counted")
        stats = self.call("GET", "/api/v1/tasks/stats")
        self.assertEqual(stats.keys(), {"total_tasks", "avg_execution_time", "success_rate", "tasks_by_problem",
                                        "tasks_by_worker"} | {x + "_tasks" for x in STATUSES})
        self.assertEqual(stats["tasks_by_problem"]["counted"], 1)
        self.assertEqual(stats["total_tasks"], sum(stats[x + "_tasks"] for x in STATUSES))
        queue = self.call("GET", "/queue/stats")
        self.assertEqual(queue.keys(),
                         {"total", "success_rate", "average_wait_time", "average_execution_time"} | STATUSES)
        self.assertEqual(queue["pending"], 1, task)

    def test_internal_workers_are_not_enabled(self):
        status = self.call("GET", "/api/v1/workers/internal/status")
        self.assertIn("executor.command", status.pop("message"))
        self.assertEqual(status, {"enabled": False, "running": False, "num_workers": 0, "workers": {}})
        for path in ("scale?num_workers=1", "stop", "start"):
            detail = self.call("POST", "/api/v1/workers/internal/" + path, expect=400)["detail"]
            self.assertTrue(detail.startswith("Internal workers not enabled"), detail)

    def test_every_answer_has_a_request_id(self):
        for path in ("/health", "/api/v1/tasks/no-uuid", "/nowhere"):
            uuid.UUID(self.node.call("GET", path)[2]["X-Request-ID"])
            sent = self.node.call("GET", path, headers={"X-Request-ID": "mine-1"})
            self.assertEqual(sent[2]["X-Request-ID"], "mine-1")


class InternalWorkersTest(NodeTest):
    """A command solves the problems, with the variables of the Task Executor."""

    config = """
executor { command = "solver" }
commands { solver { argv = ["python3", "SOLVER"] } }
"""
    environment = {"NUM_INTERNAL_WORKERS": "2", "AUTO_START_WORKERS": "true", "DEFAULT_TIMEOUT_MINUTES": "7",
                   "DEFAULT_MAX_STEPS": "11", "DATABASE_URL": "postgresql+asyncpg://a:b@localhost:5432/c"}

    def setUp(self):
        self.scale(2)

    def scale(self, workers):
        self.call("POST", f"/api/v1/workers/internal/scale?num_workers={workers}")
        self.until(lambda: self.status()["num_workers"] == workers, f"there are not {workers} workers")

    def status(self):
        return self.call("GET", "/api/v1/workers/internal/status")

    def test_a_problem_is_really_solved(self):
        task = self.create("test-problem-001", parameters={"agent_config": {"name": "test-agent"}}, priority=5)
        done = self.ended(task)
        self.assertEqual((done["status"], done["result"]),
                         ("completed", {"success": True, "solution": "test-problem-001", "max_steps": 11}))
        self.assertEqual(done["parameters"]["timeout_minutes"], 7)
        self.assertRegex(done["worker_id"], "^worker-[0-9]{3}-kind$")
        self.assertIn("looking at test-problem-001",
                      [x["message"] for x in self.call("GET", f"/api/v1/tasks/{task['id']}/logs")["logs"]])
        self.call("GET", "/api/v1/workers/" + done["worker_id"])
        self.assertIn(done["worker_id"], [x["id"] for x in self.call("GET", "/api/v1/workers")["workers"]])
        for worker in done["worker_id"], "worker-000-kind":
            self.assertIn(task["id"], [x["id"] for x in self.call("GET", "/api/v1/tasks?worker_id=" + worker)["tasks"]])
        self.assertGreater(self.call("GET", "/api/v1/workers/worker-001-kind/stats")["average_task_duration"], 0)

    def test_a_command_that_fails(self):
        failed = self.ended(self.create("broken"))
        self.assertEqual(failed["status"], "failed")
        self.assertIn("no cluster", failed["error_details"])

    def test_a_running_command_is_cancelled(self):
        task = self.create("slow")
        self.until(lambda: self.task(task)["status"] == "running", "it does not start")
        cancelled = self.call("PUT", f"/api/v1/tasks/{task['id']}/cancel")
        self.assertEqual(cancelled["status"], "cancelled")
        self.assertIsNotNone(cancelled["completed_at"])

    def test_a_stopped_worker_is_listed_until_its_task_ends(self) -> None:
        task = self.create("slow")
        self.until(lambda: any(x["status"] == "busy" for x in self.call("GET", "/api/v1/workers")["workers"]),
                   "it does not start")
        self.call("POST", "/api/v1/workers/internal/stop")
        self.assertFalse(self.status()["running"])
        self.assertEqual(self.call("GET", "/health")["status"], "degraded")
        worker = self.task(task)["worker_id"]
        self.assertEqual([(x["id"], x["current_task_id"]) for x in self.call("GET", "/api/v1/workers")["workers"]],
                         [(worker, task["id"])])
        self.call("PUT", f"/api/v1/tasks/{task['id']}/cancel")
        self.until(lambda: self.call("GET", "/api/v1/workers")["total"] == 0, "it stays listed")
        self.assertEqual(self.call("GET", "/api/v1/workers/" + worker)["status"], "offline")

    def test_workers_scale_stop_and_start(self):
        status = self.status()
        self.assertEqual((status["running"], status["num_workers"]), (True, 2))
        self.assertEqual(status["workers"], {f"worker-00{i}-internal": {"status": "running", "has_executor": True}
                                             for i in (1, 2)})
        self.assertEqual(self.call("POST", "/api/v1/workers/internal/scale?num_workers=5"),
                         {"previous_workers": 2, "current_workers": 5, "status": "scaled"})
        self.until(lambda: self.status()["num_workers"] == 5, "it does not grow")
        self.assertIn('{"max_concurrent_tasks": 11}',
                      self.call("POST", "/api/v1/workers/internal/scale?num_workers=11")["message"])
        self.scale(5)
        self.assertEqual([x["id"] for x in self.call("GET", "/api/v1/workers")["workers"]],
                         [f"worker-00{i}-kind" for i in range(1, 6)])
        self.assertEqual(self.call("POST", "/api/v1/workers/internal/stop"),
                         {"status": "stopped", "message": "All internal workers stopped"})
        self.until(lambda: not self.status()["running"], "it does not stop")
        task = self.create("waits")
        self.assertEqual(self.call("GET", "/api/v1/workers")["total"], 0)
        self.assertEqual(self.task(task)["status"], "pending")
        self.assertEqual(self.call("POST", "/api/v1/workers/internal/start"), {"status": "started", "workers": 5})
        self.assertEqual(self.ended(task)["status"], "completed")
        for query in ("", "?num_workers=51", "?num_workers=-1", "?num_workers=x"):
            self.call("POST", "/api/v1/workers/internal/scale" + query, expect=422)

    def test_health_and_metrics(self):
        health = self.call("GET", "/health")
        self.assertEqual(health.keys(), {"status", "version", "timestamp", "database", "workers", "queue"})
        self.assertEqual((health["status"], health["database"].keys()), ("healthy", {"connected", "latency_ms"}))
        self.assertEqual(health["workers"]["total"], 2)
        self.assertEqual(health["workers"].keys(), {"total", "idle", "busy", "offline"})
        self.assertEqual(health["queue"].keys(), STATUSES)
        self.assertLessEqual({"name", "version", "docs", "health"}, self.call("GET", "/").keys())
        text = self.call("GET", "/metrics")
        for sample in ('http_requests_total{endpoint="/health",method="GET",status="200"} ',
                       'http_request_duration_seconds_count{endpoint="/health",method="GET"} ',
                       'task_queue_size{status="pending"} ', 'worker_count{status="idle"} '):
            self.assertIn("\n" + sample, text)

    def test_the_variable_of_the_database_is_named(self):
        self.assertTrue(any("DATABASE_URL" in x and "is ignored" in x for x in self.node.log))


class MixedWorkersTest(NodeTest):
    """Registered workers have ids that internal ones would otherwise take."""

    config = InternalWorkersTest.config
    environment = InternalWorkersTest.environment

    def test_an_id_stands_for_one_worker(self) -> None:
        for name in "worker-001-kind", "worker-003-kind":
            self.call("POST", "/api/v1/workers/register", {"worker_id": name, "backend_type": "gpt4"}, 201)
        done = self.ended(self.create("test-problem-001"))
        self.assertEqual(done["worker_id"], "worker-002-kind")
        self.assertEqual([(x["id"], x["backend_type"]) for x in self.call("GET", "/api/v1/workers")["workers"]],
                         [("worker-001-kind", "gpt4"), ("worker-002-kind", "internal"),
                          ("worker-003-kind", "gpt4"), ("worker-004-kind", "internal")])
        self.assertEqual(self.call("GET", "/api/v1/tasks?worker_id=worker-001-kind")["tasks"], [])
        self.assertEqual(self.call("GET", "/api/v1/tasks?worker_id=worker-002-kind")["tasks"], [done])
        self.assertEqual(self.call("GET", "/api/v1/tasks/stats")["tasks_by_worker"], {"worker-002-kind": 1})
        self.assertIsNone(self.call("GET", "/api/v1/workers/worker-001-kind/stats")["average_task_duration"])
        slow = self.create("slow")
        self.until(lambda: self.task(slow)["status"] == "running", "it does not start")
        self.assertEqual(self.call("PUT", f"/api/v1/tasks/{slow['id']}/cancel")["worker_id"], "worker-002-kind")


if __name__ == "__main__":
    BINARY, PORT = sys.argv[1], int(sys.argv[2]) if len(sys.argv) > 2 else 0
    unittest.main(argv=sys.argv[:1] + sys.argv[3:], verbosity=2)
