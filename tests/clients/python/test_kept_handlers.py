"""Long handlers stay in memory while their tasks wait."""

import asyncio
import json
import threading
from collections import Counter
from unittest import mock

from support import WAIT, NodeTestCase, Proxy, eventually, messages, overwatch

ROUNDS = 30


class KeptHandlersTest(NodeTestCase):
    def setUp(self):
        self.app = overwatch.App(self.node.url, timeout=WAIT)
        self.enter(mock.patch("overwatch._steps.FEWEST_RECORDS", 1))
        self.enter(mock.patch("overwatch._kept_handlers._SECONDS_PER_RECORD", WAIT))
        self.enter(mock.patch("overwatch._kept_handlers._IDLE_SECONDS", WAIT))
        self.runs, self.effects = [], Counter()

    def task(self, function):
        return self.app.task(f"{self._testMethodName[5:30]}.{function.__name__}", slots=1)(function)

    def counting_loop(self, rounds):
        @self.task
        def loop(ctx, only_occupies=False):
            if only_occupies:
                return ctx.stopping.wait(WAIT)
            self.runs.append(ctx.attempt)
            received = []
            for number in range(rounds):
                ctx.step("count", lambda n=number: self.effects.update([n]), item=number)
                received.append(ctx.wait_for_signal("go"))
            ctx.log(f"ended in attempt {ctx.attempt}")
            return received

        return loop

    def test_a_loop_over_children_runs_once_and_reads_no_history(self):
        @self.task
        def square(ctx, number):
            return number * number

        @self.task
        def plain(ctx):
            self.runs.append("plain")
            return [ctx.call("square", square.spec(i), item=i) for i in range(ROUNDS)]

        @self.task
        async def lanes(ctx):
            async def lane(start):
                return [await ctx.call("square", square.spec(i), item=i) for i in range(start, ROUNDS, 2)]

            self.runs.append("lanes")
            even, odd = await asyncio.gather(lane(0), lane(1))
            return sorted(even + odd)

        proxy = self.enter(Proxy(self.node.url))
        self.app.configure(proxy.url, timeout=WAIT)
        self.start_worker(self.app)
        for task in (plain, lanes):
            self.assertEqual(task.submit().result(WAIT), [i * i for i in range(ROUNDS)])
        self.assertEqual(self.runs, ["plain", "lanes"])
        self.assertFalse([body for body in proxy.bodies if b'"after"' in body])

    def test_workers_that_take_turns_read_only_the_new_records(self):
        loop = self.counting_loop(8)
        proxy = self.enter(Proxy(self.node.url))
        self.app.configure(proxy.url, timeout=WAIT)
        for name in "ab":
            self.start_worker(self.app, labels={"turn": name})

        def occupy(name):
            handle = loop.options(placement={"labels": {"turn": name}}).submit(only_occupies=True)
            eventually(lambda: handle.info()["status"] == "running")
            return handle

        blocker, handle = occupy("b"), loop.submit()
        for number, other in enumerate("aabbabab"):
            eventually(lambda n=number: self.effects[n] and handle.info()["waits_for"])
            blocker.cancel()
            blocker = occupy(other)
            handle.signal("go", number)
        self.assertEqual(handle.result(WAIT), list(range(8)))
        self.assertEqual((self.runs, set(self.effects.values())), ([1, 2], {1}))
        self.assertEqual(messages(handle), ["ended in attempt 9"])
        items = [x for body in proxy.bodies if b'"after"' in body for x in json.loads(body)["attempts"]]
        self.assertGreater(max(x.get("after", 0) for x in items), 0)

    def test_a_handler_without_room_is_replayed_and_the_first_keeps_its_place(self):
        loop = self.counting_loop(1)
        self.start_worker(self.app, waiting_handlers=1)
        handles = []
        for _ in range(2):
            handles.append(loop.submit())
            eventually(lambda: handles[-1].info()["waits_for"])
        for handle, runs in zip(handles, ([1, 1], [1, 1, 2]), strict=True):
            handle.signal("go", 0)
            self.assertEqual((handle.result(WAIT), self.runs), ([0], runs))

    def test_a_handler_whose_task_has_ended_elsewhere_gives_way(self):
        self.enter(mock.patch("overwatch._kept_handlers._IDLE_SECONDS", 0))
        loop = self.counting_loop(1)
        self.start_worker(self.app, waiting_handlers=1)
        for ends in (lambda x: x.cancel(), lambda x: x.signal("go", 0)):
            handle = loop.submit()
            eventually(lambda x=handle: x.info()["waits_for"])
            ends(handle)
        self.assertEqual((handle.result(WAIT), self.runs), ([0], [1, 1]))

    def test_middleware_wraps_each_attempt_of_a_handler_that_is_not_kept(self):
        @self.app.middleware
        def count(ctx):
            self.runs.append(ctx.attempt)
            yield

        task = self.app.task("replayed", keep_alive=False)(lambda ctx: ctx.wait_for_signal("go"))
        self.start_worker(self.app)
        handle = task.submit()
        eventually(lambda: handle.info()["waits_for"])
        handle.signal("go", 1)
        self.assertEqual((handle.result(WAIT), self.runs), (1, [1, 2]))

    def test_a_handler_is_kept_unless_it_declines(self):
        for keep_alive, waiting_handlers, is_kept in ((None, None, True), (True, None, True), (False, 5, False)):
            app = overwatch.App(self.node.url, timeout=WAIT)
            child = app.task("kept.child")(lambda ctx, parent: eventually(lambda: is_waiting(parent)))

            def is_waiting(parent):
                return self.client.handle(parent).info()["waits_for"]

            @app.task("kept.parent", keep_alive=keep_alive)
            def parent(ctx, child=child):
                self.runs.append(ctx.attempt)
                ctx.call("child", child.spec(ctx.id))

            self.runs.clear()
            with overwatch.Worker(app, lease=WAIT, waiting_handlers=waiting_handlers):
                parent.submit().result(WAIT)
            self.assertEqual(self.runs, [1] if is_kept else [1, 2])

    def test_middleware_wraps_a_whole_loop(self):
        for waiting_handlers in (None, 5):
            app = overwatch.App(self.node.url, timeout=WAIT)
            child = app.task("wrapped.child")(lambda ctx: None)
            loop = app.task("wrapped")(lambda ctx, x=child: [ctx.call(f"child-{i}", x.spec()) for i in range(5)])

            @app.middleware
            def count(ctx):
                self.runs.append(ctx.task_type)
                yield

            self.runs.clear()
            with overwatch.Worker(app, lease=WAIT, waiting_handlers=waiting_handlers):
                loop.submit().result(WAIT)
            self.assertEqual(self.runs.count("wrapped"), 1)

    def test_a_handler_that_holds_what_its_child_needs_unwinds_in_time(self):
        self.enter(mock.patch("overwatch._kept_handlers._SECONDS_PER_RECORD", 0.01))
        lock = threading.Lock()

        @self.task
        def child(ctx):
            with lock:
                return 1

        @self.task
        def parent(ctx):
            with lock:
                return sum(ctx.call("child", child.spec(), item=i) for i in range(5))

        self.start_worker(self.app)
        self.assertEqual(parent.submit().result(WAIT), 5)

    def test_a_branch_that_moves_while_the_task_is_suspended_has_no_effect(self):
        moves = threading.Event()

        @self.task
        async def restless(ctx):
            self.runs.append(ctx.attempt)
            wait = asyncio.ensure_future(ctx.wait_for_signal("go"))
            wait.add_done_callback(lambda x: x.cancelled() or x.exception())
            try:
                if ctx.attempt == 1:
                    await asyncio.to_thread(moves.wait, WAIT)
                await ctx.step("late", lambda: self.effects.update([ctx.attempt]))
                return await wait
            finally:
                self.runs.append("unwound")

        self.start_worker(self.app)
        handle = restless.submit()
        eventually(lambda: handle.info()["waits_for"])
        moves.set()
        eventually(lambda: "unwound" in self.runs)
        handle.signal("go", 7)
        self.assertEqual((handle.result(WAIT), self.effects), (7, {2: 1}))

    def test_a_worker_that_stops_unwinds_its_handlers_and_a_cancel_undoes_their_steps(self):
        @self.task
        def undone(ctx):
            try:
                ctx.step("charge", int, undo=lambda: self.effects.update(["refund"]))
                ctx.wait_for_signal("never")
            finally:
                self.runs.append(ctx.rolling_back)

        with overwatch.Worker(self.app, lease=WAIT):
            handle = undone.submit()
            eventually(lambda: handle.info()["waits_for"])
            handle.cancel()
            self.assertEqual((handle.wait_for_rollback(WAIT), self.runs), ("done", [True]))
        eventually(lambda: self.runs == [True, False])
        self.assertEqual(self.effects, {"refund": 1})
