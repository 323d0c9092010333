#!/usr/bin/env python3
"""repair_test.py OVERWATCH: a node finds damage in its store, and a recovery leaves out one log entry."""

import json
import os
import re
import subprocess
import sys
import unittest
from pathlib import Path

BINARY = os.environ["OVERWATCH_BINARY"] = sys.argv.pop(1)
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "clients" / "python"))

from support import WAIT, LocalNode, TestCase, eventually, kill_node, overwatch  # noqa: E402


def run(*arguments):
    return subprocess.run([BINARY, *arguments], capture_output=True, text=True, timeout=WAIT, check=False)


class RepairTest(TestCase):
    def setUp(self):
        self.data = self.directory() / "data"
        self.node = self.enter(LocalNode(data_dir=self.data))

    def call(self, *request):
        return overwatch.Client(self.node.url, timeout=WAIT).request(*request)

    def test_damage_that_nobody_reads_raises_an_alert_with_the_remedy(self):
        self.check_damage_in(b"state", [{"x": os.urandom(1_500).hex()} for _ in range(300)])

    def test_damage_in_a_large_payload_raises_the_same_alert(self):
        self.check_damage_in(b"default", [{"x": os.urandom(10_000).hex()} for _ in range(50)])

    def check_damage_in(self, column_family, payloads):
        later = {"name": "later", "task_type": "noop", "scheduled_at": "+24h"}
        self.call("POST", "/tasks/batch", [{**later, "payload": x} for x in payloads])
        self.node.stop()
        self.node.start()
        damaged = [x for x in self.data.glob("rocks/*.sst") if column_family in x.read_bytes()[-8192:]]
        table = max(damaged, key=lambda x: x.stat().st_size)
        with table.open("r+b") as file:
            file.seek(table.stat().st_size // 2)
            file.write(b"damage")

        eventually(lambda: self.call("GET", "/cluster")["nodes"][0].get("problem"))
        self.assertRegex(run("--url", self.node.url, "doctor").stdout, "damaged")
        eventually(lambda: table.name in json.dumps(self.call("GET", "/alerts")))
        self.assertIn("overwatch restore", json.dumps(self.call("GET", "/alerts")))

    def test_a_recovery_leaves_out_one_entry_and_lists_its_commands(self):
        indexes = {}
        for key in "one", "two", "six":
            self.call("PUT", f"/keys/{key}", {"value": "x"})
            indexes[key] = self.call("GET", "/cluster")["partitions"][0]["last_index"]
        kill_node(self.data)
        self.node.stop()
        recover = "store", "recover", "--data-dir", str(self.data), "--skip-entry"
        for entry, reason in ("7", "is not PARTITION:INDEX"), ("0:99999", "is not a command"), ("9:1", "not a command"):
            refused = run(*recover, entry, "--new-cluster")
            self.assertEqual(refused.returncode, 2, refused.stderr)
            self.assertIn(reason, refused.stderr)

        # The node writes entries of its own between those of the test.
        reports = {f"0:{x}": run(*recover, f"0:{x}").stdout for x in range(indexes["one"] + 1, indexes["two"] + 1)}
        [entry] = [x for x, text in reports.items() if re.search(rf"{x}  put  key .?two", text)]
        self.assertIn("nothing was changed", reports[entry])
        report = json.loads(run("--json", *recover, entry, "--new-cluster").stdout)
        self.assertIn("put", [x["kind"] for x in report["lost_commands"]])
        self.node.start()
        self.assertEqual([x["key"] for x in self.call("GET", "/keys")["keys"]], ["one", "six"])


if __name__ == "__main__":
    unittest.main()
