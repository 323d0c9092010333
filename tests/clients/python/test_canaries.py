"""What a broken or retired version costs, by the effects of real workers."""

import time
import urllib.request
import uuid

from support import WAIT, NodeTestCase, eventually, overwatch

BACKLOG = 1000


class CanaryTest(NodeTestCase):
    def setUp(self):
        super().setUp()
        self.name = f"t{uuid.uuid4().hex}"

    def start(self, handler, version, **options):
        app = overwatch.App(self.node.url, timeout=WAIT)
        app.task(self.name, **options)(handler)
        self.start_worker(app, version=version + self.name, name=uuid.uuid4().hex)

    def lost_good_tasks(self, sound_workers, bad_every):
        def sound(_ctx, *, is_bad: bool):
            if is_bad:
                raise ValueError
            time.sleep(0.05)

        def broken(_ctx, **_):
            raise ConnectionError

        for handler, version in [(sound, "v1")] * sound_workers + [(broken, "v2")]:
            self.start(handler, version)
        flags = [i % bad_every == bad_every - 1 for i in range(BACKLOG)]
        handles = self.client.submit_many(overwatch.TaskSpec(self.name, {"is_bad": x}, max_attempts=3) for x in flags)
        results = self.client.results(handles, timeout=10 * WAIT, return_exceptions=True)
        return sum(isinstance(result, Exception) and not is_bad for result, is_bad in zip(results, flags, strict=True))

    def metrics(self):
        with urllib.request.urlopen(f"{self.node.url}/metrics") as response:
            return response.read().decode()

    def test_one_broken_worker_of_four_fails_no_task_for_good(self):
        self.assertEqual(self.lost_good_tasks(3, BACKLOG + 1), 0)
        workers = [x for x in self.client.request("GET", "/workers")["workers"] if x["task_type"] == self.name]
        self.assertEqual([x["version"][:2] for x in workers if x["probation"]], ["v2"])
        self.assertIn(f'_attempts_total{{outcome="completed",version="v1{self.name}"}} {BACKLOG}', self.metrics())

    def test_one_broken_worker_of_two_with_some_bad_inputs(self):
        self.assertEqual(self.lost_good_tasks(1, 20), 0)

    def test_the_undo_of_a_completed_child_runs_on_its_parents_version(self):
        undone = []

        def release(version):
            def trip(ctx, *, is_child: bool = False):
                if is_child:
                    return ctx.step(f"book in {version}", lambda: None, undo_by_key=lambda: undone.append(version))
                ctx.call("hotel", overwatch.TaskSpec(self.name, {"is_child": True}), undo_with_parent=True)
                return ctx.wait_for_signal("paid")

            self.start(trip, version, pin=True)

        release("v1")
        trip = self.client.submit(self.name)
        eventually(lambda: trip.info()["waits_for"] == "signal:paid")
        release("v2")
        self.client.retire_version("v1" + self.name)
        self.assertIn(f'overwatch_version_pinned_tasks{{version="v1{self.name}"}} 1', self.metrics())
        self.assertIn(f'overwatch_worker_slots{{task_type="{self.name}"}} 10', self.metrics())
        trip.cancel()
        self.assertEqual((trip.wait_for_rollback(WAIT), undone), ("done", ["v1"]))
        self.assertEqual({x["pinned"] for x in self.client.worker_versions()["versions"]}, {0})
