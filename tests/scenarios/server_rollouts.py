"""One rollout restarts three servers under load: server_rollouts.py OVERWATCH."""

import json
import os
import shutil
import sys
import tempfile
import threading
import time
import unittest
import warnings
from pathlib import Path
from typing import Any

from fleet import Server, isolate
from waiting import WAIT, eventually

OVERWATCH = os.path.abspath(sys.argv[1])
MEMBERS = json.dumps([f"s{n}=127.0.0.1:770{n}" for n in (1, 2, 3)])
CONFIG = f"cluster {{ nodes = {MEMBERS}, partitions = 2 }}" + """
node { labels { role = "db" }, drain-timeout = 1s }
commands {
  upgrade { argv = ["sh", "-c", "echo x >> upgrades"], directory = "$HOME" }
  hang { argv = ["sh", "-c", "echo x >> hangs; sleep 600"], directory = "$HOME" }
}
"""


class ServerRolloutTest(unittest.TestCase):
    def test_servers_are_restarted_one_at_a_time(self) -> None:
        warnings.simplefilter("ignore", ResourceWarning)  # processes end with the namespace
        home = Path(tempfile.mkdtemp(prefix="overwatch-server-rollouts-"))
        self.addCleanup(shutil.rmtree, home, ignore_errors=True)
        self.servers = [Server(OVERWATCH, home / f"s{n}", CONFIG, n) for n in (1, 2, 3)]
        for server in self.servers:
            server.start()
        self.restarts_all_under_load()
        self.stops_when_a_server_stays_down()

    def ask(self, method: str, path: str, body: object = None) -> Any:
        """The response of the first server that succeeds; None if all fail."""
        for server in self.servers:
            try:
                return server.call(method, path, body)
            except OSError:
                continue
        return None

    def create(self, number: int, command: str, **terms: object) -> str:
        rollout = f"00000000-0000-7000-8000-00000000000{number}"
        task = {"name": command, "payload": {"command": command}}
        body = {"id": rollout, "labels": {"role": "db"}, "parallel": 1, "max_failures": 1, "task": task, **terms}
        eventually(lambda: self.ask("POST", "rollouts", body))  # refused until the servers have their records
        return rollout

    def statuses(self, rollout: str) -> list[str]:
        return [node["status"] for node in (self.ask("GET", f"rollouts/{rollout}") or {}).get("nodes", [])]

    def has_three_voters(self) -> bool:
        groups = (self.ask("GET", "cluster") or {}).get("partitions", [])
        return [[member["role"] for member in group["members"]] for group in groups] == [["voter"] * 3] * 2

    def commits_a_task(self) -> bool:
        task = self.ask("POST", "tasks", {"name": "load", "task_type": "noop"})
        if task:
            self.accepted.append(task["id"])
        return bool(task)

    def restarts_all_under_load(self) -> None:
        self.accepted: list[str] = []
        done = threading.Event()
        self.addCleanup(done.set)

        def submit() -> None:
            while not done.wait(0.05):
                self.commits_a_task()

        eventually(self.has_three_voters)
        load = threading.Thread(target=submit)
        load.start()
        rollout = self.create(1, "upgrade", wait_restart=True)
        for turn, server in enumerate(self.servers):
            expected = ["completed"] * turn + ["restarting"] + ["waiting"] * (2 - turn)
            eventually(lambda expected=expected: self.statuses(rollout) == expected)
            server.process.terminate()
            server.process.wait(WAIT)
            eventually(self.commits_a_task)  # the other two are a quorum
            time.sleep(1.5)  # long enough for the rollout to go on, if it wrongly would
            self.assertEqual(sum(x.read("upgrades").count("x") for x in self.servers), turn + 1)
            server.start()
        eventually(lambda: self.statuses(rollout) == ["completed"] * 3)
        done.set()
        load.join()
        self.assertEqual([x.read("upgrades") for x in self.servers], ["x\n"] * 3)
        for task in self.accepted:
            eventually(lambda task=task: (self.ask("GET", f"tasks/{task}") or {}).get("status") == "completed")

    def stops_when_a_server_stays_down(self) -> None:
        first = self.servers[0]
        rollout = self.create(2, "hang")
        eventually(lambda: first.read("hangs"))
        first.process.terminate()
        eventually(lambda: self.statuses(rollout) == ["failed", "skipped", "skipped"])
        self.assertEqual([x.read("hangs") for x in self.servers], ["x\n", "", ""])

        def alerted() -> list[str]:
            return [x["resource_id"] for x in (self.ask("GET", "alerts?resource_type=rollout") or {}).get("alerts", [])]

        eventually(lambda: alerted() == [rollout])
        first.process.wait(WAIT)
        report = self.create(3, "upgrade")
        eventually(lambda: self.statuses(report) == ["offline", "completed", "completed"])


if __name__ == "__main__":
    isolate()
    unittest.main(argv=sys.argv[:1])
