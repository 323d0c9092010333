"""The saga of `examples/`, with its worker and its node killed in the middle of a step."""

import subprocess
import sys

from support import ROOT, WAIT, TestCase, environment, eventually, kill_node, overwatch

from overwatch.testing import LocalNode  # isort: skip

EXAMPLES = ROOT / "examples"


class KilledExampleTest(TestCase):
    def start(self, example):
        self.example, self.data = example, self.directory()
        self.node = self.enter(LocalNode(f"--http={self.reserve_address()}", data_dir=self.data))
        self.client = overwatch.Client(self.node.url, timeout=WAIT)
        self.start_example_worker()
        command, variables = [sys.executable, EXAMPLES / f"{example}.py"], environment(OVERWATCH_URL=self.node.url)
        program = self.enter(subprocess.Popen(command, env=variables, stdout=subprocess.PIPE, text=True))
        self.addCleanup(program.kill)
        return program

    def start_example_worker(self):
        self.worker = self.spawn_worker(self.node.url, "--lease=3", app=f"{self.example}:app", cwd=EXAMPLES)

    def kill_worker(self, and_node=False):
        self.worker.kill()
        self.worker.wait()
        if and_node:
            kill_node(self.data)
            self.node.stop()
            self.node.start()
        self.start_example_worker()

    def stored(self, prefix):
        return [x.value.decode() for x in self.client.list_keys(prefix)]

    def test_a_trip_is_booked_completely_or_not_at_all(self):
        program = self.start("trip")
        eventually(lambda: "flight to Oslo" in self.stored("reservations/"))
        self.kill_worker()
        eventually(lambda: len(list(self.client.list_tasks(task_type="book", status="failed"))))
        eventually(lambda: "flight to Atlantis" not in self.stored("reservations/"))
        self.kill_worker(and_node=True)
        expected = [
            "Booked: ['flight to Oslo', 'hotel in Oslo']",
            "Booked so far: ['flight to Atlantis']",
            "Rollback: done",
            "Unsettled: []",
            "Reservations: ['flight to Oslo', 'hotel in Oslo', 'payment for Oslo']",
            "Open quotes: 0",
        ]
        self.assertEqual(program.communicate(timeout=WAIT)[0].splitlines(), expected)
