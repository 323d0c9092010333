#!/usr/bin/env python3
"""graceful_stop_test.py OVERWATCH: what a worker without a library, a client and a rule see of a node's restart."""

import contextlib
import http.client
import json
import os
import signal
import subprocess
import sys
import unittest
from pathlib import Path
from urllib.parse import urlsplit

BINARY = os.environ["OVERWATCH_BINARY"] = sys.argv.pop(1)
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "clients" / "python"))

from support import WAIT, LocalNode, TestCase, eventually, overwatch

NOOP = {"name": "n", "task_type": "noop"}


class GracefulStopTest(TestCase):
    """The node's own command `hold` runs until the file `go` exists, which keeps a stopping node in its drain."""

    def setUp(self):
        self.home = self.directory()
        script = f"touch {self.home}/held; until test -e {self.home}/go; do sleep 0.1; done"
        config = self.home / "conf"
        config.write_text(f'commands {{ hold {{ argv = ["/bin/sh", "-c", "{script}"] }} }}\n')
        options = f"--config-file={config}", f"--http={self.reserve_address()}", "--node-drain-timeout=10m"
        self.node = self.enter(LocalNode(*options, data_dir=self.home / "data"))
        self.addCleanup((self.home / "go").touch)
        self.call = overwatch.Client(self.node.url, timeout=WAIT).request

    def connect(self):
        return self.enter(contextlib.closing(http.client.HTTPConnection(urlsplit(self.node.url).netloc, timeout=WAIT)))

    def send(self, method, path, body=None, connection=None):
        """One request without retries."""
        connection = connection or self.connect()
        connection.request(method, f"/api/overwatch{path}", body and json.dumps(body))
        response = connection.getresponse()
        response.read()
        return response

    def begin_stop(self):
        self.call("POST", "/tasks", {"name": "hold", "task_type": "user_task", "payload": {"command": "hold"}})
        eventually((self.home / "held").exists)
        self.send_signal(signal.SIGTERM)
        eventually(lambda: self.send("POST", "/workers", {"name": "late", "types": {"mail": 1}}).status == 503)

    def claim(self, **options):
        worker = self.call("POST", "/workers", {"name": "plain", "types": {"mail": 1}, "lease": WAIT})["id"]
        self.call("POST", "/tasks", {"name": "m", "task_type": "mail", **options})
        return worker, self.claim_next(worker)

    def claim_next(self, worker):
        return eventually(lambda: self.call("POST", f"/workers/{worker}/claim", {"wait": "5s"})["attempts"])[0]

    def finish(self, worker, attempt, **outcome):
        body = {"attempts": [{"id": attempt["id"], "token": attempt["token"], **outcome}]}
        self.assertIsNone(self.call("POST", f"/workers/{worker}/finish", body)["attempts"][0]["error"])

    def send_signal(self, number):
        os.kill(int((self.home / "data/node.pid").read_text()), number)

    def has_exited(self):
        return not (self.home / "data/node.pid").read_text()

    def begin_wait_for_workers(self, number):
        """Returns the id of a task that the node has stored, and does not start because it stops."""
        self.send_signal(number)

        def submit_and_ask():
            task = self.call("POST", "/tasks", NOOP)["id"]
            return "is stopping" in json.dumps(self.call("GET", f"/tasks/{task}/why")) and task

        return eventually(submit_and_ask)

    def test_the_only_server_serves_as_if_paused_until_the_attempts_of_its_workers_have_ended(self):
        worker, attempt = self.claim()
        kept = self.connect()
        self.send("GET", "/health/live", connection=kept)
        waiting = self.begin_wait_for_workers(signal.SIGTERM)
        response = self.send("GET", "/health/ready", connection=kept)
        self.assertEqual((response.status, response.getheader("Connection")), (200, "keep-alive"))
        self.assertLess(self.send("POST", "/workers", {"name": "late", "types": {"mail": 1}}).status, 300)
        beat = {"attempts": [{"id": attempt["id"], "token": attempt["token"]}]}
        self.assertEqual(self.call("POST", f"/workers/{worker}/heartbeat", beat)["stop"], [])
        self.assertEqual(self.call("GET", f"/tasks/{waiting}")["status"], "queued")
        self.finish(worker, attempt)
        eventually(self.has_exited)
        self.node.stop()
        self.node.start()
        self.assertEqual(self.call("GET", f"/tasks/{attempt['id']}")["status"], "completed")

    def test_a_second_interrupt_ends_the_wait_for_workers(self):
        self.claim()
        output = os.readlink(f"/proc/{int((self.home / 'data/node.pid').read_text())}/fd/2")
        self.begin_wait_for_workers(signal.SIGINT)
        with contextlib.suppress(ValueError):  # the file is empty once it has exited
            eventually(lambda: self.send_signal(signal.SIGINT))
        self.assertIn('"reason":"interrupted"', Path(output).read_text())

    def test_an_attempt_of_a_worker_outlives_the_wait_and_the_restart(self):
        worker, attempt = self.claim()
        self.send_signal(signal.SIGTERM)
        eventually(self.has_exited)
        self.node.stop()
        self.node.start()
        beat = {"attempts": [{"id": attempt["id"], "token": attempt["token"]}]}
        self.assertEqual(self.call("POST", f"/workers/{worker}/heartbeat", beat)["stop"], [])
        self.finish(worker, attempt, result={"sent": 1})
        task = self.call("GET", f"/tasks/{attempt['id']}")
        self.assertEqual((task["status"], task["attempt"]), ("completed", 1))

    def test_a_stopping_node_stores_what_running_attempts_write_but_starts_nothing(self):
        worker, attempt = self.claim()
        self.begin_stop()
        self.assertEqual(self.send("GET", "/health/ready").status, 503)
        write = {"id": attempt["id"], "token": attempt["token"], "steps": [{"kind": "run", "name": "charge"}]}
        self.assertIsNone(self.call("POST", "/workers/steps", {"attempts": [write]})["attempts"][0]["error"])
        self.assertLess(self.send("PUT", "/keys/balance", 30).status, 300)
        receipt = self.call("POST", "/tasks", NOOP)["id"]
        self.finish(worker, attempt)
        self.assertEqual(self.call("GET", f"/tasks/{receipt}")["status"], "queued")
        (self.home / "go").touch()
        self.node.stop()
        self.node.start()
        self.assertEqual(self.call("GET", "/keys/balance")["value"], "30")
        eventually(lambda: self.call("GET", f"/tasks/{receipt}")["status"] == "completed")

    def test_a_drain_can_wait_for_the_own_command_but_not_for_workers(self):
        self.claim()
        held = self.call("POST", "/tasks", {"name": "hold", "task_type": "user_task", "payload": {"command": "hold"}})
        name = eventually(lambda: (self.home / "held").exists() and self.call("GET", f"/tasks/{held['id']}")["node"])
        command = [BINARY, "--url", self.node.url, "cluster", "drain", name, "--wait"]
        drain = self.enter(subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True))
        progress = drain.stderr.readline()
        (self.home / "go").touch()
        self.assertEqual((progress, drain.wait(WAIT)), (f"waiting for the tasks on {name}: 1 running\n", 0))

    def test_a_stopping_node_ends_its_connections(self):
        idle = self.connect()
        self.assertEqual(self.send("GET", "/health/live", connection=idle).getheader("Connection"), "keep-alive")
        self.begin_stop()
        self.assertEqual(idle.sock.recv(1), b"")
        self.assertEqual(self.send("GET", "/health/live").getheader("Connection"), "close")

    def test_a_claim_has_the_failures_and_their_limit(self):
        worker, first = self.claim(retry={"max_attempts": 3, "base": 0})
        self.finish(worker, first, status="released")
        second = self.claim_next(worker)
        self.finish(worker, second, status="failed", message="no")
        attempts = first, second, self.claim_next(worker)
        counts = [(x["attempt"], x["failed_attempts"], x["max_attempts"]) for x in attempts]
        self.assertEqual(counts, [(1, 0, 3), (2, 0, 3), (3, 1, 3)])

    def test_events_that_wait_for_a_rule_are_evaluated_once_after_the_restart(self):
        # Events of tasks that a rule created fire another rule only 60 times a minute, so the others wait.
        for name, cause, made in ("first", "order", "link"), ("second", "link", "ticket"):
            rule = {
                "on": ["task_completed"],
                "condition": f'event ~= nil and event.task_name == "{cause}"',
                "make": f'return {{name = "{made}", task_type = "noop", description = event.task_id}}',
            }
            self.call("PUT", f"/rules/{name}", rule)
        orders = 66
        self.call("POST", "/tasks/batch", [{**NOOP, "name": "order"}] * orders)
        eventually(lambda: self.call("GET", "/rules/second")["fired"] >= 60)
        self.node.stop()
        self.node.start()
        rule = eventually(lambda: (x := self.call("GET", "/rules/second"))["waiting_events"] == 0 and x)
        self.assertEqual(rule["lost_events"], 0)

        def causes():
            return [x["description"] for x in self.call("GET", "/tasks", limit=1000) if x["name"] == "ticket"]

        eventually(lambda: len(causes()) >= orders)
        self.assertEqual((len(causes()), len(set(causes()))), (orders, orders))


if __name__ == "__main__":
    unittest.main()
