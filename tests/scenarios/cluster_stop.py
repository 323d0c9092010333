"""A command that ends while the whole cluster stops does not run again: cluster_stop.py OVERWATCH."""

import os
import re
import sys
import unittest

from fleet import isolate
from machines import Machines
from waiting import eventually

OVERWATCH = os.path.abspath(sys.argv[1])
LISTENING = '"message":"listening"'
MANY_LINES = "echo begun; sleep 0.5; seq -f 'line %g' 50000; echo finished"


class ClusterStopTest(unittest.TestCase):
    cluster: Machines

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = Machines(OVERWATCH, restore_limit="10m", edge_allowance="1h")
        cls.addClassCleanup(cls.cluster.remove)
        cls.addClassCleanup(cls.cluster.print_logs)
        cls.cluster.start()

    def test_an_outcome_without_a_majority_is_stored_after_the_restart(self) -> None:
        self.assertIn("finished", self.log_after_a_stop("echo finished"))

    def test_output_that_was_on_its_way_is_stored_too(self) -> None:
        self.assert_whole(self.log_after_a_stop(MANY_LINES))

    def test_a_second_stop_without_a_majority_keeps_the_output(self) -> None:
        self.assert_whole(self.log_after_a_stop(MANY_LINES, stops_again=True))

    def assert_whole(self, log: str) -> None:
        expected = ["begun", *(f"line {n}" for n in range(1, 50001)), "finished"]
        found = re.findall(r"begun|line \d+|finished", log)
        self.assertTrue(found == expected, f"{len(found)} of {len(expected)} lines, from {found[:2]} to {found[-2:]}")

    def log_after_a_stop(self, script: str, *, stops_again: bool = False) -> str:
        """Runs the script while the last server stops, checks that it has run once, and returns its log."""
        cluster = self.cluster
        barrier = cluster.barrier()
        task = cluster.submit(cluster.command(f"{barrier.script}\n{script}", "s3"))
        eventually(barrier.arrivals)
        for server in cluster.servers:
            if server.name == "s3":
                barrier.open()
            server.process.terminate()
            self.assertEqual(server.process.wait(), 0)
        if stops_again:
            last = cluster.servers[-1]
            starts = last.log().count(LISTENING)
            last.start()
            eventually(lambda: last.log().count(LISTENING) > starts)
            last.process.terminate()
            self.assertEqual(last.process.wait(), 0)
        for server in reversed(cluster.servers):
            server.start()
        record = cluster.outcome(task)
        self.assertEqual((record["status"], record["attempt"], barrier.arrivals()), ("completed", 1, 1))
        return cluster.cli("logs", task)


if __name__ == "__main__":
    isolate()
    unittest.main(argv=sys.argv[:1])
