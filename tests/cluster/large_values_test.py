#!/usr/bin/env python3
"""large_values_test.py OVERWATCH [PREVIOUS]: every large payload and result survives faults, and dead ones are freed.

With PREVIOUS, the cluster begins with that binary, and the restarts are a rolling upgrade.
"""

import os
import random
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

BINARY = os.environ["OVERWATCH_BINARY"] = sys.argv[1]
FIRST_BINARY = sys.argv[-1]
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "clients" / "python"))

from support import WAIT, LocalNode, TestCase, eventually, kill_node, overwatch  # noqa: E402

NAMES = "abc"
SMALL_STORE = "--storage-checkpoint-mb=1", "--storage-write-buffer-mb=8", "--tasks-cleanup-interval=1s"


def text_of(number, kind):
    source = random.Random(f"{kind} {number}")
    return source.randbytes(source.choice([1_000, 2_050, 16_000, 60_000])).hex()


def table_bytes(data):
    sizes = []
    for file in data.glob("rocks/*.sst"):
        try:
            sizes.append(file.stat().st_size)
        except FileNotFoundError:
            sizes.append(0)
    return sum(sizes)


class LargeValuesTest(TestCase):
    def setUp(self):
        self.data = self.directory()
        self.nodes = {}
        self.tasks = {}  # the number of each id
        self.submitted = 0
        self.addCleanup(lambda: [node.stop() for node in self.nodes.values()])

    def work(self, url):
        app = overwatch.App(url, timeout=WAIT)

        @app.task("convert", retry={"max_attempts": 1})
        def convert(ctx, number, text, fails):
            if fails:
                raise ValueError("this task is kept")
            return {"same": text == text_of(number, "payload"), "text": text_of(number, "result")}

        self.convert = convert
        self.start_worker(app, lease=10)

    def run_tasks(self, count, fails=lambda number: False):
        def run(number):
            task = self.convert.submit(number=number, text=text_of(number, "payload"), fails=fails(number))
            self.tasks[task.id] = number
            if not fails(number):
                self.assertTrue(task.result(WAIT) == {"same": True, "text": text_of(number, "result")}, number)

        with ThreadPoolExecutor(8) as pool:
            list(pool.map(run, range(self.submitted, self.submitted + count)))
        self.submitted += count

    def compare(self, url):
        client = overwatch.Client(url, timeout=WAIT)
        for task_id, number in self.tasks.items():
            task = client.request("GET", f"/tasks/{task_id}")
            self.assertTrue(task["payload"]["text"] == text_of(number, "payload"), number)
            if not task["payload"]["fails"]:
                self.assertTrue(task["result"] == {"same": True, "text": text_of(number, "result")}, number)

    def start_member(self, name, binary=BINARY):
        members = ",".join(f"{member}={address}" for member, address in self.peers.items())
        arguments = f"--name={name}", f"--http={self.http[name]}", f"--caf={self.peers[name]}", *SMALL_STORE
        cluster = f"--cluster-nodes={members}", "--cluster-partitions=2", f"--backup-roots={self.data}"
        self.nodes[name] = LocalNode(*arguments, *cluster, binary=binary, data_dir=self.data / name)
        self.nodes[name].start()

    def is_whole(self):
        cluster = self.client.request("GET", "/cluster")
        roles = [[member["role"] for member in partition["members"]] for partition in cluster["partitions"]]
        return all(node["status"] == "up" for node in cluster["nodes"]) and all(x == ["voter"] * 3 for x in roles)

    def delete_most(self):
        for task_id, number in list(self.tasks.items()):
            if number % 4:
                self.client.request("DELETE", f"/tasks/{task_id}")
                del self.tasks[task_id]

    def test_values_survive_kills_a_snapshot_transfer_and_a_restore(self):
        self.http = {name: self.reserve_address() for name in NAMES}
        self.peers = {name: self.reserve_address() for name in NAMES}
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda name: self.start_member(name, FIRST_BINARY), NAMES))
        url = ",".join(f"http://{address}" for address in self.http.values())
        self.client = overwatch.Client(url, timeout=WAIT)
        eventually(self.is_whole)
        self.work(url)
        for name in NAMES:
            self.run_tasks(60)
            self.delete_most()
            kill_node(self.data / name)
            self.nodes[name].stop()
            self.run_tasks(20)
            self.start_member(name)
            eventually(self.is_whole)
        self.compare(url)

        # The logs have been cut, so a member without its disk needs a snapshot.
        self.nodes["c"].stop()
        (self.data / "c").rename(self.data / "lost")
        self.start_member("c")
        self.run_tasks(20)
        eventually(self.is_whole)
        self.compare(url)

        for name in "a", "c":
            backup, restored = str(self.data / f"backup-{name}"), self.data / f"restored-{name}"
            create = "--url", self.nodes[name].url, "backup", "create", "--node", "--on", name, "--destination", backup
            restore = "restore", "--from", backup, "--data-dir", str(restored), "--new-cluster"
            for arguments in create, restore:
                done = subprocess.run([BINARY, *arguments], capture_output=True, text=True, timeout=WAIT, check=False)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            with LocalNode(f"--name={name}", data_dir=restored) as node:
                self.compare(node.url)

    def test_the_disk_gives_back_what_retention_has_deleted(self):
        """OVERWATCH_EXHAUSTIVE=1 makes it a soak of 1.5 GB."""
        count = 20_000 if os.environ.get("OVERWATCH_EXHAUSTIVE") else 600
        node = self.enter(
            LocalNode(*SMALL_STORE, "--tasks-retention=5s", "--tasks-failed-retention=1h", data_dir=self.data / "a")
        )
        self.work(node.url)
        self.run_tasks(count, fails=lambda number: number % 100 == 0)
        self.tasks = {task_id: number for task_id, number in self.tasks.items() if number % 100 == 0}
        live_bytes = sum(len(text_of(number, "payload")) for number in self.tasks.values())
        eventually(lambda: table_bytes(self.data / "a") < 2 * live_bytes + (8 << 20))
        self.compare(node.url)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
