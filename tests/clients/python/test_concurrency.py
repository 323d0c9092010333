"""Workers with many task types, and with one bound for all their attempts."""

import json
import threading
import unittest
from collections import Counter
from types import SimpleNamespace

from support import WAIT, NodeTestCase, Proxy, eventually, overwatch

from overwatch._slots import Claim, Slots  # isort: skip
from overwatch._standing_claims import StandingClaims  # isort: skip
from overwatch._turns import TurnTakingSlots  # isort: skip


class FakeAttempt(SimpleNamespace):
    __hash__ = object.__hash__


def respond(slots, claim, *task_types, limit=1800):
    """Ends the claim with one attempt of each of these types, and returns the types of those that start."""
    for task_type in task_types:
        slots.add(FakeAttempt(fields={"task_type": task_type, "limit": limit}), claim, 0)
    claim.brought = len(task_types)
    started = slots.start(0)
    if claim.kind != "standing":
        slots.end_claim(claim)
    return [x.fields["task_type"] for x in started]


class SlotsTest(unittest.TestCase):
    def after_a_burst(self, task_types, concurrency):
        slots = TurnTakingSlots(dict.fromkeys(task_types, concurrency), concurrency)
        started = respond(slots, slots.claim_idle(0), *task_types)
        self.assertEqual(len(started), concurrency)
        for attempt in slots.overdue(1):
            slots.remove(attempt)
        self.assertEqual([slots.claim_busy(0).counts, slots.claim_idle(0).counts], [{}, {}])
        for task_type in started:
            slots.free(task_type)
        return slots

    def test_busy_types_take_turns_for_the_free_slots(self):
        slots, turns = self.after_a_burst("abcde", 2), ""
        for _ in range(5):
            claim = slots.claim_busy(0)
            self.assertEqual(slots.claim_busy(0).counts, {})
            for task_type in respond(slots, claim, *Counter(claim.counts).elements()):
                slots.free(task_type)
                turns += task_type
        self.assertEqual(turns, "abcdeabcde")

    def test_a_few_empty_turns_make_a_thousand_types_idle(self):
        slots, turns = self.after_a_burst([f"t{i}" for i in range(1000)], 1), 0
        while (claim := slots.claim_busy(0)).counts:
            respond(slots, claim)
            turns += 1
        self.assertLessEqual(turns, 12)
        self.assertEqual(len(slots.claim_idle(0).counts), 1000)

    def test_a_type_leaves_the_claims_of_a_busy_one(self):
        slots = Slots({"often": 1, "once": 1}, None)
        started = respond(slots, slots.claim_idle(0), "often", "once")
        for _ in range(60):
            for task_type in started:
                slots.free(task_type)
            started = respond(slots, claim := slots.claim_busy(0), "often")
        self.assertEqual([claim.counts, slots.claim_idle(0).counts], [{"often": 1}, {"once": 1}])

    def test_free_slots_are_claimed_while_the_open_claims_cover_only_the_prefetch(self):
        """The node gives such claims no task with a lock, so they would stay open until their wait ends."""
        slots = Slots({"mixed": 4}, None)
        respond(slots, slots.claim_idle(4), *["mixed"] * 7)
        claims = [slots.claim_busy(4).counts]
        for _ in range(6):  # a long task runs on
            slots.free("mixed")
            slots.start(0)
            claims.append(slots.claim_busy(4).counts)
        self.assertEqual([x.get("mixed", 0) for x in claims], [1, 1, 0, 0, 3, 0, 0])

    def test_a_type_in_child_processes_is_claimed_only_for_idle_children(self):
        slots = Slots({"in_child": 5, "in_thread": 5}, None, ["in_child"])
        self.assertEqual(slots.claim_idle(1).counts, {"in_thread": 6})
        slots.idle_children = 2
        self.assertEqual((claim := slots.claim_idle(1)).counts, {"in_child": 2})
        respond(slots, claim, "in_child", "in_child")
        for slots.idle_children, expected in (0, {}), (3, {"in_child": 4}):
            self.assertEqual(slots.claim_busy(1).counts, expected)

    def test_an_attempt_with_a_short_timeout_does_not_wait_for_a_slot(self):
        slots = TurnTakingSlots({"a": 1, "b": 1}, 1)
        self.assertEqual(respond(slots, slots.claim_idle(0), "a", "b", limit=1), ["a"])
        self.assertEqual(len(slots.overdue(0)), 1)

    def test_prefetched_attempts_start_in_the_order_of_their_arrival(self):
        slots, order = Slots({"a": 1, "b": 1}, 1), ""
        for now, task_type in enumerate("aba"):
            slots.add(FakeAttempt(fields={"task_type": task_type}), Claim(), now)
        while started := slots.start(0):
            order += started[0].fields["task_type"]
            slots.free(order[-1])
        self.assertEqual(order, "aba")


class StandingClaimsTest(unittest.TestCase):
    def test_every_type_has_one_claim_and_a_response_renews_only_its_group(self):
        types = {f"t{i}": 4 for i in range(200)}
        standing = StandingClaims(Slots(types, 4), types)
        claims = standing.renew(1)
        self.assertEqual(sum((Counter(x.counts) for x in claims), Counter()), dict.fromkeys(types, 5))
        self.assertEqual(standing.renew(1), [])
        standing.end(claims[-1])
        self.assertEqual([len(x.counts) for x in standing.renew(1)], [8])

    def test_types_in_child_processes_are_claimed_in_full_only_while_all_children_serve(self):
        types = {"a": 2, "b": 2}
        standing = StandingClaims(slots := Slots(types, 2, types), types, types)
        self.assertEqual(standing.renew(0), [])
        slots.idle_children = 1
        [claim] = standing.renew(0)
        self.assertEqual(claim.counts, {"a": 1, "b": 1})
        respond(slots, claim, "a")  # the second child is ready by now
        standing.end(claim)
        self.assertEqual(([x.counts for x in standing.renew(0)], standing.outlast_a_child), ([types], False))
        slots.free("a")  # its child does not become idle
        self.assertTrue(standing.outlast_a_child)


class WorkerTest(NodeTestCase):
    def define(self, count, handler):
        prefix = self._testMethodName[5:25]
        return [self.app.task(f"{prefix}.{i}")(handler) for i in range(count)]

    def test_all_types_share_the_concurrency_and_use_all_of_it(self):
        self.run_three_at_a_time()

    def test_types_take_turns_if_the_node_does_not_enforce_the_concurrency(self):
        proxy = self.enter(Proxy(self.node.url))
        proxy.hides_concurrency = True
        self.app.configure(proxy.url, timeout=WAIT)
        self.run_three_at_a_time()

    def test_critical_tasks_of_an_idle_type_take_the_next_free_slots(self):
        started, may_end = [], threading.Semaphore(0)

        def handler(ctx):
            started.append(ctx.task_type)
            may_end.acquire(timeout=WAIT)

        busy, *_, idle = self.define(100, handler)
        self.start_worker(self.app, concurrency=1)
        self.addCleanup(may_end.release, 20)
        may_end.release()
        idle.submit().result(WAIT)  # its group has been claimed
        self.app.client.submit_many([overwatch.TaskSpec(busy.task_type, priority="background")] * 10)
        eventually(lambda: len(started) == 2)
        urgent = self.app.client.submit_many([overwatch.TaskSpec(idle.task_type, priority="critical")] * 3)
        may_end.release(3)
        eventually(lambda: len(started) == 5)
        self.assertEqual(started[1:], [busy.task_type, *[idle.task_type] * 3])
        self.assertEqual({x.info()["attempt"] for x in urgent}, {1})

    def run_three_at_a_time(self):
        free, together = threading.Semaphore(3), threading.Barrier(3)

        def handler(ctx):
            if not free.acquire(blocking=False):
                return "one too many"
            together.wait(WAIT)
            free.release()

        specs = [task.spec() for task in self.define(12, handler)]
        handles = self.app.client.submit_many(specs + specs[:1] * 12)
        self.start_worker(self.app, concurrency=3)
        self.assertEqual([x.result(WAIT) for x in handles], [None] * 24)

    def test_a_type_that_always_has_tasks_starves_no_other(self):
        def handler(ctx, repeats):
            if repeats:
                endless.submit(True)

        endless, other = self.define(2, handler)
        first, _ = endless.submit(True), endless.submit(True)
        self.start_worker(self.app, concurrency=1)
        first.result(WAIT)
        for _ in range(3):
            other.submit(False).result(WAIT)

    def test_a_thousand_types_need_few_requests(self):
        proxy = self.enter(Proxy(self.node.url))
        self.app.configure(proxy.url, timeout=WAIT)
        tasks = self.define(1000, lambda ctx: ctx.task_type)
        self.start_worker(self.app)
        for task in (tasks[0], tasks[-1]):
            self.assertEqual(task.submit().result(WAIT), task.task_type)
        handles = self.app.client.submit_many([tasks[1].spec()] * 200)
        self.assertEqual({x.result(WAIT) for x in handles}, {tasks[1].task_type})
        claims = [json.loads(body) for body in proxy.bodies if b'"claim"' in body]
        self.assertLessEqual(max(len(x["claim"]) for x in claims if "finish" in x), 3)

    def test_limits_are_explained(self):
        tasks = self.define(1001, lambda ctx: None)
        some = [x.task_type for x in tasks[:65]]
        for options, message in (
            ({}, "has 1001 task types and the limit is 1000; divide"),
            ({"concurrency": 0}, "concurrency must be an integer from 1 to 10000, not 0"),
            ({"max_tasks_per_child": 0}, "max_tasks_per_child must be an integer from 1, not 0"),
            ({"max_memory_per_child": "1G"}, "max_memory_per_child must be an integer from 1, not '1G'"),
            ({"max_memory_per_child": 5, "task_types": some}, "max_memory_per_child needs child processes"),
            ({"max_tasks_per_child": 5, "task_types": some}, "needs child processes; add --process"),
        ):
            with self.assertRaisesRegex(ValueError, message):
                overwatch.Worker(self.app, **options)
