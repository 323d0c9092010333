#!/usr/bin/env python3
"""What tasks owe, entities and published values through REST and the CLI. Usage: settlement_test.py OVERWATCH [TEST]"""

import json
import subprocess
import sys
import time
import unittest
import urllib.error
import urllib.request
import uuid
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "http/clients/python"))

from overwatch.testing import LocalNode

BINARY = str(Path(sys.argv.pop(1)).resolve())
WAIT_SECONDS = 60
PARTITIONS = 3

Json = dict[str, Any]


class SettlementTest(unittest.TestCase):
    """The tests share a node with several partitions. Each has its own two task types and is the worker for them."""

    node: ClassVar[LocalNode]

    @classmethod
    def setUpClass(cls) -> None:
        cls.node = cls.enterClassContext(LocalNode(f"--cluster-partitions={PARTITIONS}", binary=BINARY))

    def setUp(self) -> None:
        self.type = self.id().rpartition(".")[2][:60]
        self.other = self.type + ".2"
        types = {self.type: 50, self.other: 50}
        self.worker = self.call("POST", "/workers", {"name": "w", "types": types, "lease": 120})["id"]

    def call(self, method: str, path: str, body: object = None, status: int = 200) -> Any:
        data = None if body is None else json.dumps(body).encode()
        url = f"{self.node.url}/api/overwatch{path}"
        request = urllib.request.Request(url, data, {"Content-Type": "application/json"}, method=method)
        try:
            response = urllib.request.urlopen(request, timeout=2 * WAIT_SECONDS)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            content = json.load(response)
        self.assertEqual(response.status, status, content)
        return content

    def cli(self, *arguments: str, code: int = 0) -> str:
        command = [BINARY, "--url", self.node.url, *arguments]
        result = subprocess.run(command, capture_output=True, encoding="utf-8", timeout=WAIT_SECONDS, check=False)
        self.assertEqual(result.returncode, code, result.stderr)
        return result.stdout + result.stderr

    def submit(self, status: int = 200, **fields: object) -> Any:
        return self.call("POST", "/tasks", {"name": "t", "task_type": self.type, **fields}, status)

    def claim(self) -> Json:
        body = {"task_type": self.type, "wait": WAIT_SECONDS}
        attempt: Json = self.call("POST", f"/workers/{self.worker}/claim", body)["attempts"][0]
        return attempt

    def write(self, attempt: Json, step: Json) -> Json:
        item = {"id": attempt["id"], "token": attempt["token"], "steps": [step]}
        [reply] = self.call("POST", "/workers/steps", {"attempts": [item]})["attempts"]
        self.assertIsNone(reply["error"])
        record: Json = reply["steps"][0]
        return record

    def finish(self, attempt: Json) -> None:
        report = {"id": attempt["id"], "token": attempt["token"]}
        self.call("POST", f"/workers/{self.worker}/finish", {"attempts": [report]})

    def eventually(self, find: Callable[[], Any]) -> Any:
        end = time.monotonic() + WAIT_SECONDS
        while not (found := find()):
            self.assertLess(time.monotonic(), end)
            time.sleep(0.1)
        return found

    def test_a_wait_for_a_value_ends_with_its_change_or_with_the_task(self) -> None:
        task = self.submit()["id"]
        attempt = self.claim()
        self.assertIn("is running and has not published", self.cli("value", task, "stage", code=1))
        self.write(attempt, {"kind": "value", "name": "stage", "result": {"paid": False}})
        with ThreadPoolExecutor(2) as threads:
            change, never = (
                threads.submit(self.call, "GET", f"/tasks/{task}/values/{query}&wait={WAIT_SECONDS}")
                for query in ("stage?after=1", "other?after=0")
            )
            self.assertEqual(self.call("GET", f"/tasks/{task}/values/stage?after=1&wait=0.3")["values"], [])
            self.write(attempt, {"kind": "value", "name": "stage", "result": {"paid": True}})
            [value] = change.result(WAIT_SECONDS / 2)["values"]
            self.assertEqual((value["value"], value["version"]), ({"paid": True}, 2))
            self.finish(attempt)
            self.assertEqual(never.result(WAIT_SECONDS / 2), {"id": task, "status": "completed", "values": []})
        self.assertEqual(self.cli("value", task, "stage", "--wait", "5m"), '{"paid":true}\n')
        self.assertIn('{"paid":true}', self.cli("show", task))
        self.call("GET", f"/tasks/{task}/values/stage?wait=2m", status=422)

    def test_concurrent_senders_lose_and_repeat_no_signal_while_their_entity_ends(self) -> None:
        def say(n: int) -> None:
            fields = {"id": str(uuid.uuid4()), "unique_key": self.type, "signal": {"name": "m", "data": n}}
            for _ in range(2):
                self.submit(200, **fields)

        taken = []
        with ThreadPoolExecutor(4) as threads:
            sent = threads.map(say, range(30))
            while len(taken) < 30:
                attempt = self.claim()
                taken.append(self.write(attempt, {"kind": "wait", "name": "m"})["result"])
                self.finish(attempt)
            list(sent)
        self.assertEqual(sorted(taken), list(range(30)))
        self.assertEqual(self.call("GET", f"/tasks?task_type={self.type}&status=queued"), [])

    def test_an_untaken_signal_is_shown_and_raises_a_warning(self) -> None:
        flags = ["--type", self.type, "--unique-key", self.type, "--signal", "m", "--signal-data", '"hi"']
        task = json.loads(self.cli("--json", "create-task", "chat", *flags))["id"]
        self.finish(self.claim())
        owed = self.call("GET", f"/tasks/{task}")["unsettled"]
        self.assertEqual(owed, [{"kind": "signal", "name": "m", "count": 1, "task": None}])
        self.assertRegex(self.cli("show", task), r"unsettled +signal m \(1 not taken\)")
        [alert] = self.eventually(
            lambda: [x for x in self.call("GET", "/alerts")["alerts"] if x["resource_id"] == f"type:{self.type}"]
        )
        self.assertEqual(alert["metric"], "unsettled")
        self.assertIn(task, json.dumps(alert))

    def test_options_that_cannot_work_are_refused(self) -> None:
        signal = {"name": "m"}
        keyed = {"unique_key": self.type, "signal": signal}
        for field, fields in [
            ("/signal", {"signal": signal}),
            ("/signal/name", {**keyed, "signal": {}}),
            ("/signal/data", {**keyed, "signal": {**signal, "data": "x" * (1 << 20)}}),
            ("/unique_for", {**keyed, "unique_for": 5}),
            ("/on_conflict", {**keyed, "on_conflict": "replace"}),
            ("/keep_locks", {"keep_locks": True, "concurrency": {"key": "k", "limit": 2}}),
        ]:
            self.assertIn(f'"{field}"', json.dumps(self.submit(422, **fields)))
        workflow = {"name": "w", "tasks": [{"name": "t", "task_type": self.type, **keyed}]}
        self.assertIn("signal", json.dumps(self.call("POST", "/workflows", workflow, 422)))
        self.submit(200, **{**keyed, "signal": {**signal, "data": "x" * ((1 << 20) - 2)}})

    def test_the_id_of_another_type_is_a_conflict_in_any_partition(self) -> None:
        for n in range(PARTITIONS):
            task = self.submit()["id"]
            for fields in ({}, {"unique_key": f"{self.type}{n}"}):
                self.assertEqual(self.submit(id=task, **fields)["id"], task)
                self.submit(409, id=task, task_type=self.other, **fields)

    def test_a_child_is_cancelled_in_any_partition(self) -> None:
        for n in range(PARTITIONS):
            self.submit()
            attempt = self.claim()
            spec = {"name": "c", "task_type": self.other, "unique_key": f"{self.type}{n}"}
            child = self.write(attempt, {"kind": "child", "name": "c", "task": spec})["child"]
            for _ in range(2):
                self.write(attempt, {"kind": "child", "name": "c", "op": "cancel"})
            self.assertEqual(self.call("GET", f"/tasks/{child}")["status"], "cancelled")


if __name__ == "__main__":
    unittest.main()
