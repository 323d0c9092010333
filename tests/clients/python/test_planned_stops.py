"""A deploy of a worker and a restart of a node repeat nothing, and a lost attempt is explained."""

from support import WAIT, NodeTestCase, eventually

KEPT = ["unaware", "deferring", "unaware.child", "unaware_on_loop.child"]
DISCARDED = ["polling", "polling.child", "reading_the_reason", "catching_in_a_step", "catching_on_loop"]


class DeployTest(NodeTestCase):
    def test_only_a_handler_that_has_not_seen_the_stop_keeps_its_result(self):
        directory = self.directory()
        worker = self.spawn_worker(self.node.url, "--drain-timeout=0", app="deploy_app", cwd=directory)
        eventually(lambda: "attached as" in worker.output())
        handles = {x: self.client.submit(x) for x in KEPT + DISCARDED}
        eventually(lambda: len(list(directory.iterdir())) == len(handles))
        worker.terminate()
        self.assertEqual(worker.wait(WAIT), 0)
        ends = {name: (x.info()["status"], x.info()["result"]) for name, x in handles.items()}
        self.assertEqual(ends, dict.fromkeys(KEPT, ("completed", "whole")) | dict.fromkeys(DISCARDED, ("queued", None)))
        self.assertTrue(handles["deferring"].info()["settling"], "a rollback task has the deferred function")
