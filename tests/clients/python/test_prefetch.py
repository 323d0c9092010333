"""Workers that claim attempts beyond their slots."""

import json
import threading

from support import WAIT, NodeTestCase, Proxy, eventually, overwatch


def released(proxy):
    outcomes = (x for body in list(proxy.bodies) if b'"finish"' in body for x in json.loads(body)["finish"])
    return {x["id"] for x in outcomes if x.get("status") == "released"}


class PrefetchTest(NodeTestCase):
    def setUp(self):
        self.proxy = self.enter(Proxy(self.node.url))
        self.app = overwatch.App(self.proxy.url, timeout=WAIT)
        self.opened = threading.Event()
        self.addCleanup(self.opened.set)
        self.runs = []

    def define(self, task_type):
        @self.app.task(task_type, max_attempts=1)
        def handler(ctx, waits=False):
            self.runs.append(ctx.id)
            if waits:
                self.opened.wait(WAIT)
            return ctx.attempt

        return handler

    def test_it_claims_ahead_and_runs_no_more_than_its_slots(self):
        slot = threading.Lock()

        @self.app.task("ahead", max_attempts=1)
        def ahead(ctx):
            alone = slot.acquire(blocking=False)
            ctx.stopping.wait(0.001)
            slot.release()
            return alone

        handles = [ahead.submit() for _ in range(30)]
        self.start_worker(self.app, slots=1, prefetch=8)
        self.assertEqual([x.result(WAIT) for x in handles], [True] * 30)
        self.assertTrue(any(b'"claim":{"ahead":9}' in body for body in self.proxy.bodies))

    def test_an_attempt_that_finds_no_slot_is_handed_back_uncounted(self):
        task = self.define("handed-back")
        task.submit(waits=True)
        behind = task.submit()
        self.start_worker(self.app, slots=1, prefetch=2)
        self.assertEqual(eventually(lambda: released(self.proxy)), {behind.id})
        self.opened.set()
        self.assertEqual(behind.result(WAIT), 2)

    def test_what_waits_is_handed_back_when_the_worker_stops(self):
        task = self.define("at-shutdown")
        running, *behind = [task.submit(waits=True) for _ in range(3)]
        worker = self.start_worker(self.app, slots=1, prefetch=2, drain_timeout=WAIT)
        eventually(lambda: self.runs)
        worker.stop()
        eventually(lambda: ("DELETE", f"/workers/{worker.id}") in self.proxy.requests)
        eventually(lambda: len(released(self.proxy)) == len(behind))
        self.opened.set()
        self.assertEqual(running.result(WAIT), 1)
        self.assertEqual(self.runs, [running.id])

    def test_it_has_a_range(self):
        self.define("range")
        for prefetch in (-1, 1001, 1.5, "2"):
            with self.assertRaisesRegex(ValueError, "prefetch must be an integer from 0 to 1000"):
                overwatch.Worker(self.app, prefetch=prefetch)
