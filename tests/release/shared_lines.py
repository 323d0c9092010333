#!/usr/bin/env python3
"""shared_lines.py PREVIOUS CURRENT: transfers that were queued under the previous release finish after the upgrade.

0.7.0 put transfers between different accounts into one line, and then stalled or aborted at every start. The test says
what became of them there. With a later release it is an ordinary upgrade.
"""

import contextlib
import os
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

if len(sys.argv) != 3:
    sys.exit(__doc__)
PREVIOUS, CURRENT = sys.argv[1:]
os.environ["OVERWATCH_BINARY"] = CURRENT
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "clients" / "python"))

from support import WAIT, LocalNode, TestCase, eventually, overwatch  # noqa: E402

A, B = ("account31", "account48"), ("account39", "account40")  # these shared a line, with the task type `job`
ABORTING = [A, B, A, B]
STALLING = [A, B, A, B, (*B, "account7"), A, A]
PATIENCE_SECONDS = 4


class SharedLinesTest(TestCase):
    def start(self, names, binary):
        members = ",".join(f"{name}={address}" for name, address in self.peers.items())
        for name in names:
            arguments = [f"--name={name}", f"--http={self.http[name]}"]
            if len(self.peers) > 1:
                arguments += [f"--caf={self.peers[name]}", f"--cluster-nodes={members}"]
            self.nodes[name] = LocalNode(*arguments, binary=binary, data_dir=self.data / name)
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda name: self.nodes[name].start(), names))

    def submit(self, transfers):
        first = len(self.transfers)
        self.transfers += transfers
        tasks = [
            {"name": str(first + n), "task_type": "job", "resources": {"exclusive": list(accounts)}}
            for n, accounts in enumerate(transfers)
        ]
        self.client.request("POST", "/tasks/batch", tasks)

    def work(self, seconds):
        """A worker that repeats its outcomes until they are confirmed. Returns whether all transfers have finished."""
        client = overwatch.Client(self.url, timeout=min(seconds, WAIT))
        worker = client.request("POST", "/workers", {"name": "bank", "types": {"job": 100}, "lease": "10s"})["id"]
        end = time.monotonic() + seconds
        while (self.unconfirmed or len(self.starts) < len(self.transfers)) and time.monotonic() < end:
            request = {"worker": worker, "finish": self.unconfirmed, "claim": {"job": 100}, "wait": 0.5}
            reply = client.request("POST", "/workers/sync", request)
            self.starts += [int(x["name"]) for x in reply["attempts"]]
            self.unconfirmed = [{"id": x["id"], "token": x["token"]} for x in reply["attempts"]]
        return len(self.starts) == len(self.transfers)

    def upgrade_with(self, names, transfers):
        self.data = self.directory()
        self.http = {name: self.reserve_address() for name in names}
        self.peers = {name: self.reserve_address() for name in names}
        self.nodes, self.transfers, self.starts, self.unconfirmed = {}, [], [], []
        self.addCleanup(lambda: [node.stop() for node in self.nodes.values()])
        self.url = ",".join(f"http://{address}" for address in self.http.values())
        self.client = overwatch.Client(self.url, timeout=WAIT)
        self.start(names, PREVIOUS)
        self.client.request("PUT", "/task-types/job", {})
        self.client.submit("noop", resources={"exclusive": ["format"]}, keep_order=True).result(WAIT)  # needs format 15
        self.submit(transfers)
        has_aborted, has_finished = True, False
        with contextlib.suppress(overwatch.UnavailableError):
            has_finished, has_aborted = self.work(PATIENCE_SECONDS), False
        fate = "finished" if has_finished else "aborted" if has_aborted else "stalled"
        print(f"\n{self.id()}: {fate} before the upgrade")

        if has_aborted:
            for node in self.nodes.values():
                node.stop()
            self.start(names, CURRENT)
        for name in "" if has_aborted else names:
            self.nodes[name].stop()
            self.start(name, CURRENT)
        self.submit([A, B, (A[0], B[0])])
        self.assertTrue(self.work(WAIT))
        self.assertCountEqual(self.starts, range(len(self.transfers)))
        for account in A + B:
            own = [n for n in self.starts if account in self.transfers[n]]
            self.assertEqual(own, sorted(own), account)
        eventually(lambda: len(list(self.client.list_tasks(task_type="job", status="completed"))) == len(self.starts))

    def test_one_node_that_aborted(self):
        self.upgrade_with("a", ABORTING)

    def test_one_node_that_stalled(self):
        self.upgrade_with("a", STALLING)

    def test_three_nodes_that_aborted(self):
        self.upgrade_with("abc", ABORTING)

    def test_three_nodes_that_stalled(self):
        self.upgrade_with("abc", STALLING)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
