"""A command that ends while the whole cluster stops does not run again: cluster_stop.py OVERWATCH."""

import os
import sys
import unittest

from fleet import isolate
from machines import Machines
from waiting import eventually

OVERWATCH = os.path.abspath(sys.argv[1])


class ClusterStopTest(unittest.TestCase):
    def test_an_outcome_without_a_majority_is_stored_after_the_restart(self) -> None:
        cluster = Machines(OVERWATCH, restore_limit="10m", edge_allowance="1h")
        self.addCleanup(cluster.remove)
        self.addCleanup(cluster.print_logs)
        cluster.start()
        barrier = cluster.barrier()
        task = cluster.submit(cluster.command(f"{barrier.script}\necho finished", "s3"))
        eventually(barrier.arrivals)
        for server in cluster.servers:
            if server.name == "s3":
                barrier.open()
            server.process.terminate()
            self.assertEqual(server.process.wait(), 0)
        for server in reversed(cluster.servers):
            server.start()
        record = cluster.outcome(task)
        self.assertEqual((record["status"], record["attempt"], barrier.arrivals()), ("completed", 1, 1))
        self.assertIn("finished", cluster.cli("logs", task))


if __name__ == "__main__":
    isolate()
    unittest.main(argv=sys.argv[:1])
