#!/usr/bin/env python3
"""joining_test.py OVERWATCH: stores that have run alone meet a cluster, and every node shows who is behind."""

import contextlib
import os
import re
import shutil
import signal
import subprocess
import sys
import unittest
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

BINARY = os.environ["OVERWATCH_BINARY"] = sys.argv.pop(1)
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "clients" / "python"))

from support import WAIT, LocalNode, TestCase, eventually, kill_node, overwatch  # noqa: E402

NAMES = "abc"
LATER = {"name": "order", "task_type": "noop", "scheduled_at": "+24h"}


def call(node, *request, **query):
    return overwatch.Client(node.url, timeout=WAIT).request(*request, **query)


def run(node, *arguments):
    command = [BINARY, "--url", node.url, *arguments]
    return subprocess.run(command, capture_output=True, text=True, timeout=WAIT, check=False).stdout


def metrics(node):
    with urllib.request.urlopen(f"{node.url}/metrics", timeout=WAIT) as response:
        return response.read().decode()


class JoiningTest(TestCase):
    def setUp(self):
        self.data = self.directory()
        self.peers = {name: self.reserve_address() for name in NAMES}

    @contextlib.contextmanager
    def alone(self, name):
        """Runs a node as the package does, until a built-in rule has created a task."""
        with LocalNode("--generation-interval=1s", data_dir=self.data / name) as node:
            eventually(lambda: call(node, "GET", "/tasks", task_type="system_health"))
            yield node

    def start_cluster(self, names=NAMES):
        members = ",".join(f"{name}={self.peers[name]}" for name in names)
        nodes = [
            LocalNode(f"--name={x}", f"--caf={self.peers[x]}", f"--cluster-nodes={members}", data_dir=self.data / x)
            for x in names
        ]
        for node in nodes:
            self.addCleanup(node.stop)
        with ThreadPoolExecutor() as pool:
            list(pool.map(LocalNode.start, nodes))
        return nodes

    def await_voters(self, nodes):
        def is_whole(node):
            members = call(node, "GET", "/cluster")["partitions"][0]["members"]
            return [(x["role"], x.get("behind")) for x in members] == [("voter", False)] * len(nodes)

        eventually(lambda: all(map(is_whole, nodes)))

    def stores_set_aside(self):
        return sorted(x.parent.name for x in self.data.glob("*/node.unused-*"))

    def test_unused_nodes_form_one_cluster_and_keep_it_after_a_restart(self):
        for name in NAMES:
            with self.alone(name):
                pass
        nodes = self.start_cluster()
        self.await_voters(nodes)
        cluster = call(nodes[0], "GET", "/cluster")["cluster_id"]
        for node in nodes:
            node.stop()
        self.assertEqual({call(node, "GET", "/cluster")["cluster_id"] for node in self.start_cluster()}, {cluster})
        self.assertEqual(self.stores_set_aside(), list(NAMES))

    def test_unused_nodes_join_the_one_with_data_even_after_it_was_killed(self):
        for name in NAMES:
            with self.alone(name) as node:
                if name == "b":
                    call(node, "PUT", "/keys/balance", {"value": "30"})
                    kill_node(self.data / name)
        nodes = self.start_cluster()
        self.await_voters(nodes)
        self.assertEqual([call(node, "GET", "/keys/balance")["value"] for node in nodes], ["30"] * 3)
        self.assertEqual(self.stores_set_aside(), ["a", "c"])

    def is_set_aside_when_it_joins(self, name):
        members = f"{name}={self.peers['a']},other={self.peers['b']}"
        command = [BINARY, "start", f"--name={name}", f"--data-dir={self.data / name}", "--http=127.0.0.1:0"]
        command += [f"--caf={self.peers['a']}", f"--cluster-nodes={members}"]
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as node:
            is_listening = any('"listening"' in line for line in node.stderr)
            node.kill()
        self.assertTrue(is_listening)
        return name in self.stores_set_aside()

    def test_any_change_of_a_user_keeps_the_store(self):
        changes = {
            "report": ("PUT", "/keys/machines/lathe/owner", {"value": "workshop"}),
            "limit": ("PATCH", "/limits/rate:mail", {"limit": 5, "per": "1m"}),
            "rule": ("PUT", "/rules/Performance%20Monitor", {"cooldown": "3h"}),
            "value": ("POST", "/monitors/values", {"resource_id": "orders", "name": "waiting", "value": 5}),
        }
        for name, change in changes.items():
            with self.subTest(name):
                with self.alone(name) as node:
                    call(node, *change)
                self.assertFalse(self.is_set_aside_when_it_joins(name))

    def test_reading_and_the_nodes_own_work_leave_a_store_unused(self):
        libraries = list(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
        if not libraries:
            self.skipTest("libfaketime is not installed")
        with self.alone("a"):
            pass
        later = {"LD_PRELOAD": str(libraries[0]), "FAKETIME": "+6m", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
        with mock.patch.dict(os.environ, later), self.alone("a") as node:
            eventually(lambda: call(node, "GET", "/keys")["keys"])  # the report of a built-in task
            for path in "/status", "/cluster", "/workers", "/rules", "/monitors", "/alerts", "/config", "/stats":
                call(node, "GET", path)
            metrics(node)
            run(node, "doctor")
        self.assertTrue(self.is_set_aside_when_it_joins("a"))

    def test_a_member_with_a_new_disk_is_ready_only_once_it_votes(self):
        a, _, c = nodes = self.start_cluster()
        self.await_voters(nodes)
        former = {x["id"] for x in call(a, "GET", "/cluster")["partitions"][0]["members"]}
        c.stop()
        shutil.rmtree(self.data / "c")
        c.start()
        members = call(c, "GET", "/cluster")["partitions"][0]["members"]
        self.assertEqual([x["role"] for x in members if x["id"] not in former], ["voter"])

    def test_two_nodes_with_data_keep_serving_and_show_the_same_sentence(self):
        with self.alone("a") as node:
            call(node, "POST", "/tasks/batch", [LATER] * 3)
        with self.alone("b") as node:
            call(node, "PUT", "/schedules/report", {"cron": "0 3 1 1 *", "task": {"name": "x", "task_type": "noop"}})
        nodes = self.start_cluster("ab")
        sentence = (
            '"a" and "b" belong to different clusters ("a" holds 3 tasks; "b" holds 1 schedule): keep the one whose '
            "data you want, and restart the other after moving its data directory aside"
        )
        for node in nodes:
            eventually(lambda node=node: sentence in [x["problem"] for x in call(node, "GET", "/cluster")["nodes"]])
        self.assertEqual(self.stores_set_aside(), [])

    def test_a_follower_shows_that_a_member_is_behind(self):
        nodes = dict(zip(NAMES, self.start_cluster(), strict=True))
        self.await_voters(nodes.values())
        leader = call(nodes["a"], "GET", "/cluster")["partitions"][0]["leader"]
        follower, frozen = (name for name in NAMES if name != leader)
        process = int((self.data / frozen / "node.pid").read_text())
        os.kill(process, signal.SIGSTOP)
        self.addCleanup(os.kill, process, signal.SIGCONT)
        call(nodes[leader], "POST", "/tasks", LATER)

        eventually(lambda: re.search(rf"\b{frozen} \(\d+ behind\)", run(nodes[follower], "cluster", "status")))
        eventually(lambda: re.search(rf"{frozen} is \d+ Raft log entr", run(nodes[follower], "doctor")))
        gauge = f'overwatch_raft_member_behind{{node="{frozen}",partition="0"}} 1\n'
        eventually(lambda: gauge in metrics(nodes[follower]))
        for name in "raft_has_leader", "raft_elections_total", "store_bytes":
            self.assertRegex(metrics(nodes[follower]), rf"\noverwatch_{name}\S* [1-9]")
        os.kill(process, signal.SIGCONT)
        self.await_voters(nodes.values())
        self.assertEqual(sum('overwatch_raft_is_leader{partition="0"} 1' in metrics(x) for x in nodes.values()), 1)


if __name__ == "__main__":
    unittest.main()
