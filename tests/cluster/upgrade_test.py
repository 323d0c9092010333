#!/usr/bin/env python3
"""upgrade_test.py PREVIOUS CURRENT: upgrades three nodes from one overwatch binary to the other, under load."""

import collections
import json
import os
import sys
import threading
import unittest
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

if len(sys.argv) != 3:
    sys.exit(__doc__)
PREVIOUS, CURRENT = sys.argv[1:]
os.environ["OVERWATCH_BINARY"] = CURRENT
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "clients" / "python"))

from support import WAIT, LocalNode, TestCase, eventually, overwatch  # noqa: E402

NAMES = "abc"


class UpgradeTest(TestCase):
    def setUp(self):
        self.data = self.directory()
        self.http = {name: self.reserve_address() for name in NAMES}
        self.peers = {name: self.reserve_address() for name in NAMES}
        self.nodes = {}
        self.addCleanup(lambda: [node.stop() for node in self.nodes.values()])
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda name: self.start(name, PREVIOUS), NAMES))
        self.url = ",".join(f"http://{address}" for address in self.http.values())
        self.client = overwatch.Client(self.url, timeout=WAIT)
        eventually(self.is_whole)

    def start(self, name, binary):
        members = ",".join(f"{member}={address}" for member, address in self.peers.items())
        arguments = f"--name={name}", f"--http={self.http[name]}", f"--caf={self.peers[name]}"
        node = LocalNode(*arguments, f"--cluster-nodes={members}", binary=binary, data_dir=self.data / name)
        self.nodes[name] = node
        node.start()

    def is_whole(self):
        cluster = self.client.request("GET", "/cluster")
        roles = [[member["role"] for member in partition["members"]] for partition in cluster["partitions"]]
        return all(node["status"] == "up" for node in cluster["nodes"]) and all(x == ["voter"] * 3 for x in roles)

    def test_no_task_is_lost_and_no_stored_step_is_repeated(self):
        app = overwatch.App(self.url, timeout=WAIT)
        charges = collections.Counter()

        @app.task
        def order(ctx, number):
            ctx.step("charge", lambda: charges.update([number]))
            return ctx.wait_for_signal("shipped")

        self.start_worker(app)
        orders, acknowledged, done = [], [], threading.Event()

        def suspend_an_order():
            orders.append(order.submit(number=len(orders)))
            eventually(lambda: self.client.request("GET", f"/tasks/{orders[-1].id}")["waits_for"] == "signal:shipped")

        def submit_until_done():
            while not done.wait(0.02):
                acknowledged.append(self.client.submit("noop"))

        with ThreadPoolExecutor() as pool:
            load = pool.submit(submit_until_done)
            try:
                for name in NAMES:
                    suspend_an_order()
                    self.nodes[name].stop()
                    before = len(acknowledged)
                    eventually(lambda before=before: len(acknowledged) > before + 1)
                    self.start(name, CURRENT)
                    eventually(self.is_whole)
            finally:
                done.set()
            load.result()

        for task in acknowledged:
            task.result(WAIT)
        for number, task in enumerate(orders):
            task.signal("shipped", number)
        self.assertEqual([task.result(WAIT) for task in orders], [0, 1, 2])
        self.assertEqual(charges, {0: 1, 1: 1, 2: 1})

    def test_a_request_succeeds_or_names_the_nodes_to_upgrade(self):
        self.nodes["b"].stop()
        self.start("b", CURRENT)
        eventually(self.is_whole)
        client = overwatch.Client(self.nodes["b"].url, timeout=WAIT)
        task = {"name": "pay", "task_type": "noop", "keep_locks": True, "concurrency": {"key": "account", "limit": 1}}
        requests = [
            ("/tasks", "POST", task),
            ("/workflows", "POST", {"name": "payout", "tasks": [task]}),
            ("/schedules/payout", "PUT", {"cron": "0 3 * * *", "task": task}),
            ("/monitors/web", "PUT", {"kind": "process", "target": "web", "repair": {"task": task}}),
            ("/rollouts", "POST", {"task": task, "nodes": ["b"]}),
            ("/paused-tenants/acme", "PUT", None),
            ("/receivers/ops", "PUT", {"kind": "webhook", "options": {"url": self.dead_url()}}),
        ]
        for leader in "ab":
            eventually(lambda leader=leader: self.make_leader(leader))
            api = f"{self.nodes['b'].url}/api/overwatch"
            later = client.request("POST", "/tasks", {"name": "later", "task_type": "noop", "scheduled_at": "+1h"})
            run_now = f"/tasks/{later['id']}/run-now", "POST", None
            refusals = [self.refusal_of(api + path, *rest) for path, *rest in [*requests, run_now]]
            self.assertEqual(len({x is None for x in refusals}), 1, refusals)  # 0.5.0 brought all of these
            for refusal in filter(None, refusals):
                self.assertRegex(refusal, r"^503 (?=.*upgrade)(?=.*\bc\b).*(node a|upgrade a)")

    def make_leader(self, name):
        if self.client.request("GET", "/cluster")["partitions"][0]["leader"] == name:
            return True
        self.refusal_of(f"{self.nodes['b'].url}/api/overwatch/cluster/partitions/0/transfer", "POST", {"node": name})
        return False

    @staticmethod
    def refusal_of(url, method, body):
        """Sends one request, without the library's retries."""
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(url, data, {"Content-Type": "application/json"}, method=method)
        try:
            urllib.request.urlopen(request, timeout=WAIT).close()
        except urllib.error.HTTPError as error:
            return f"{error.code} {error.read().decode()}"
        return None


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
