#!/usr/bin/env python3
"""A workflow's rollback reverts what the descendants of its tasks have written: descendant_files_test.py OVERWATCH"""

import json
import sys
import tempfile
import time
import unittest
import urllib.request
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "http/clients/python"))

from overwatch.testing import LocalNode

BINARY = str(Path(sys.argv.pop(1)).resolve())
WAIT_SECONDS = 60

Json = dict[str, Any]


class DescendantFilesTest(unittest.TestCase):
    """The test is the worker. A child with a unique key is in the control partition, and its parent need not be."""

    def setUp(self) -> None:
        self.site = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        node = LocalNode("--cluster-partitions=3", f"--snapshots-roots={self.site}", binary=BINARY)
        self.url = self.enterContext(node).url
        self.worker = self.call("/workers", {"name": "w", "types": {"build": 9, "render": 9}, "lease": 120})["id"]

    def call(self, path: str, body: object = None) -> Any:
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"{self.url}/api/overwatch{path}", data, {"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=2 * WAIT_SECONDS) as response:
            return json.load(response)

    def claim(self, task_type: str) -> Json:
        reply = self.call(f"/workers/{self.worker}/claim", {"task_type": task_type, "wait": WAIT_SECONDS})
        return {field: reply["attempts"][0][field] for field in ("id", "token")}

    def finish(self, attempt: Json, status: str = "completed") -> None:
        self.call(f"/workers/{self.worker}/finish", {"attempts": [{**attempt, "status": status}]})

    def start_child(self, parent: Json, name: str, **fields: object) -> Json:
        step = {"kind": "child", "name": name, "task": {"name": name, "task_type": "render", **fields}}
        [reply] = self.call("/workers/steps", {"attempts": [{**parent, "steps": [step]}]})["attempts"]
        self.assertIsNone(reply["error"])
        return self.claim("render")

    def begin_release(self) -> tuple[str, Json]:
        """Returns the workflow, and the attempt of its second task. Nobody claims the third."""
        tasks = [
            {"name": "prepare", "task_type": "noop", "snapshot": {"files": [str(self.site)]}},
            {"name": "build", "task_type": "build", "depends_on": ["prepare"]},
            {"name": "later", "task_type": "build", "depends_on": ["build"]},
        ]
        return self.call("/workflows", {"name": "r", "compensate": True, "tasks": tasks})["id"], self.claim("build")

    def files_after_cancel(self, workflow: str) -> list[str]:
        self.call(f"/workflows/{workflow}/cancel", {})
        end = time.monotonic() + WAIT_SECONDS
        while (record := self.call(f"/workflows/{workflow}"))["finished_at"] is None:
            self.assertLess(time.monotonic(), end, record)
            time.sleep(0.1)
        self.assertEqual(record["compensation"], "done")
        return sorted(x.name for x in self.site.iterdir())

    def test_the_files_of_children_and_grandchildren_are_reverted(self) -> None:
        for n in range(3):  # workflows in several partitions
            workflow, build = self.begin_release()
            child = self.start_child(build, "page", unique_key=f"page-{n}")
            sleep = {"kind": "sleep", "name": "pause", "duration": 3600}
            self.call("/workers/steps", {"attempts": [{**build, "steps": [sleep]}]})
            self.finish(build, "suspended")
            (self.site / "page").touch()
            grandchild = self.start_child(child, "image", snapshot={"files": [str(self.site / "image")]})
            self.finish(child)
            (self.site / "image").touch()
            self.finish(grandchild)
            self.assertEqual(self.files_after_cancel(workflow), [])

    def test_a_child_that_outlives_its_ancestor_makes_no_upload_the_work(self) -> None:
        workflow, build = self.begin_release()
        self.start_child(build, "watch")
        (self.site / "page").touch()
        self.finish(build)
        self.call(f"/tasks/{build['id']}?wait={WAIT_SECONDS}")
        # A capture waits for the scans that were due before it.
        probe = {"name": "probe", "task_type": "noop", "snapshot": {"files": [str(self.site / "probe")]}}
        self.call(f"/tasks/{self.call('/tasks', probe)['id']}?wait={WAIT_SECONDS}")
        (self.site / "upload").touch()
        self.assertEqual(self.files_after_cancel(workflow), ["upload"])


if __name__ == "__main__":
    unittest.main()
