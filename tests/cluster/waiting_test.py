#!/usr/bin/env python3
"""waiting_test.py OVERWATCH: clients that wait for tasks, on a node with three partitions and eight long requests."""

import json
import os
import re
import socket
import sys
import unittest
import urllib.request
from contextlib import ExitStack
from pathlib import Path

os.environ["OVERWATCH_BINARY"] = sys.argv.pop(1)
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "clients" / "python"))

from support import WAIT, LocalNode, TestCase, eventually, overwatch

PLACES = 8
NOBODY = "01a201dd-1ea5-7000-8000-3530ffd7c7f1"


class WaitingTest(TestCase):
    def setUp(self):
        self.node = self.enter(LocalNode("--cluster-partitions=3", f"--http-max-long-requests={PLACES}"))
        self.call = overwatch.Client(self.node.url, timeout=WAIT).request
        self.worker = self.call("POST", "/workers", {"name": "w", "types": {"job": 1}, "lease": 600})["id"]

    def submit(self, count):
        """Several requests, so that the tasks are in several partitions."""
        batch = [{"name": "job", "task_type": "job"}] * (count // 3)
        return [x["id"] for _ in range(3) for x in self.call("POST", "/tasks/batch", batch)["tasks"]]

    def begin(self, path, body=None):
        host, port = self.node.url.removeprefix("http://").split(":")
        connection = self.enter(socket.create_connection((host, int(port)), WAIT))
        text = "" if body is None else json.dumps(body)
        head = f"Host: {host}\r\nContent-Type: application/json\r\nContent-Length: {len(text)}\r\nConnection: close"
        method = "POST" if text else "GET"
        connection.sendall(f"{method} /api/overwatch{path} HTTP/1.1\r\n{head}\r\n\r\n{text}".encode())
        return connection

    def response(self, connection):
        with connection.makefile("rb") as stream:
            head, _, body = stream.read().partition(b"\r\n\r\n")
        self.assertRegex(head, rb"^HTTP/1\.1 \d\d\d ")
        return int(head.split()[1]), json.loads(body)

    def await_waiting(self, count):
        def waiting():
            with urllib.request.urlopen(f"{self.node.url}/metrics", timeout=WAIT) as response:
                return int(re.search(rb"^overwatch_http_long_requests\S* (\d+)", response.read(), re.MULTILINE)[1])

        eventually(lambda: waiting() == count)

    def test_one_request_waits_for_many_tasks(self):
        ids = self.submit(2400)
        self.assertEqual(self.call("POST", "/tasks/wait", {"ids": ids, "wait": 0.05}), {"finished": [], "missing": []})
        for task in (ids[0], ids[1000], ids[-1]):
            connection = self.begin("/tasks/wait", {"ids": ids, "wait": 60})
            self.await_waiting(1)
            self.call("POST", f"/tasks/{task}/cancel")
            self.assertEqual(self.response(connection), (200, {"finished": [task], "missing": []}))
            found = self.call("POST", "/tasks/wait", {"ids": [*ids, NOBODY]})
            self.assertEqual(found, {"finished": [task], "missing": [NOBODY]})
            ids.remove(task)

    def complete(self, results):
        """Returns the ids of new tasks, in several partitions, that have completed with these results."""
        ids = self.submit(len(results))
        by_id = dict(zip(ids, results, strict=True))
        for _ in ids:
            [attempt] = self.call("POST", f"/workers/{self.worker}/claim", {"limit": 1, "wait": 30})["attempts"]
            outcome = {"id": attempt["id"], "token": attempt["token"], "result": by_id[attempt["id"]]}
            self.call("POST", f"/workers/{self.worker}/finish", {"attempts": [outcome]})
        for task in ids:
            self.call("GET", f"/tasks/{task}", wait=30)
        return ids

    def test_the_results_of_completed_tasks_come_on_request(self):
        results = [{"sum": [1, "é"]}, None, 2**63]
        ids = self.complete(results)
        cancelled, queued, _ = self.submit(3)
        self.call("POST", f"/tasks/{cancelled}/cancel")
        reply = self.call("POST", "/tasks/wait", {"ids": [*ids, cancelled, queued, NOBODY], "results": True})
        self.assertEqual({x["id"]: x["result"] for x in reply["results"]}, dict(zip(ids, results, strict=True)))
        self.assertCountEqual(reply["finished"], [*ids, cancelled])
        self.assertNotIn("results", self.call("POST", "/tasks/wait", {"ids": ids}))

    def test_a_response_has_at_most_four_mebibytes_of_results(self):
        result = "x" * 900_000
        ids = self.complete([result] * 9)
        reply = self.call("POST", "/tasks/wait", {"ids": ids, "results": True})
        self.assertCountEqual(reply["finished"], ids)
        self.assertIn([x["result"] == result for x in reply["results"]], [[True] * count for count in range(1, 5)])

    def test_a_long_wait_for_one_task_ends_with_it_or_with_its_limit(self):
        first, second, _ = self.submit(3)
        long = self.begin(f"/tasks/{first}?wait=60")
        self.assertEqual(self.response(self.begin(f"/tasks/{second}?wait=2.5"))[1]["status"], "queued")
        self.call("POST", f"/tasks/{first}/cancel")
        self.assertEqual(self.response(long)[1]["status"], "cancelled")

    def test_waiting_clients_leave_room_for_workers_and_free_their_places_by_closing(self):
        task = self.submit(3)[0]
        with ExitStack() as connections:
            for _ in range(PLACES // 2):
                connections.push(self.begin(f"/tasks/{task}?wait=60"))
                connections.push(self.begin("/tasks/wait", {"ids": [task], "wait": 60}))
            self.await_waiting(PLACES)
            self.assertEqual(self.response(self.begin(f"/tasks/{task}?wait=60"))[0], 503)
            status, reply = self.response(self.begin(f"/workers/{self.worker}/claim", {"limit": 1, "wait": 30}))
            self.assertEqual((status, len(reply["attempts"])), (200, 1))
        self.await_waiting(0)

    def test_a_client_that_ends_only_its_side_gets_its_response(self):
        task = self.submit(3)[0]
        connection = self.begin(f"/tasks/{task}?wait=60")
        connection.shutdown(socket.SHUT_WR)
        self.assertEqual(connection.recv(1, socket.MSG_PEEK), b"H")
        self.call("POST", f"/tasks/{task}/cancel")
        status, reply = self.response(connection)
        self.assertEqual((status, reply["status"]), (200, "cancelled"))


if __name__ == "__main__":
    unittest.main()
