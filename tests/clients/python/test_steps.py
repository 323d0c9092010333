"""Durable steps: replay, suspension, signals, children, undo and retry."""

import asyncio
import contextlib
import json
import os
import threading
from concurrent.futures import ThreadPoolExecutor

from support import WAIT, LocalNode, NodeTestCase, Proxy, TestCase, eventually, fail, kill_node, overwatch

from overwatch.testing import FakeContext, run_task  # isort: skip


def suspended(handle, reason):
    return eventually(lambda: (task := handle.info())["waits_for"] == reason and task)


def statuses(handle):
    return {step["name"]: step["status"] for step in handle.steps() if step["kind"] != "signal"}


class StepTest(NodeTestCase):
    def test_a_finished_step_returns_the_same_value_in_every_attempt(self):
        calls, seen = [], []

        def compute():
            calls.append(overwatch.step_key())
            return {"b": (1, 2.0), "a": 2**63, 3: None}

        @self.app.task(max_attempts=2, retry={"base": 0.01})
        def replayed(ctx):
            seen.append(repr([ctx.step("compute", compute, item=x) for x in (1, 2)]))
            ctx.step("flaky", lambda: 1 / (ctx.attempt - 1))
            ctx.sleep("nap", 0.3)
            return ctx.attempt

        self.start_worker(self.app)
        handle = replayed.submit()
        self.assertEqual(handle.result(WAIT), 3, "a suspension does not count against max_attempts")
        self.assertEqual(calls, [f"{handle.id}:compute(1)", f"{handle.id}:compute(2)"])
        self.assertEqual(seen, [seen[0]] * 3)
        self.assertIn("'b': [1, 2", seen[0])
        self.assertEqual(statuses(handle), dict.fromkeys(["compute(1)", "compute(2)", "flaky", "nap"], "completed"))

    def test_signals_come_early_late_or_not_at_all(self):
        @self.app.task
        def signalled(ctx):
            early = ctx.wait_for_signal("a/b c")
            try:
                missing = ctx.wait_for_signal("missing", timeout=0.01)
            except overwatch.SignalTimeoutError as error:
                missing = error.signal
            return [early, missing, ctx.wait_for_signal("late", timeout="1h")]

        handle = signalled.submit()
        handle.signal("a/b c", {"n": 1})
        handle.signal("a/b c", {"n": 2})
        self.start_worker(self.app)
        self.assertEqual(suspended(handle, "signal:late")["status"], "pending")
        handle.signal("missing", "after its timeout")
        handle.signal("late")
        self.assertEqual(handle.result(WAIT), [{"n": 1}, "missing", None])
        with self.assertRaises(overwatch.ConflictError):
            handle.signal("another")

    def test_a_swallowed_suspension_still_suspends_and_runs_no_step_or_rollback_hook(self):
        ran = []

        @self.app.task(rollback=lambda ctx, error: ran.append("hook"))
        def stubborn(ctx):
            with contextlib.suppress(BaseException):
                ctx.wait_for_signal("go")
            with contextlib.suppress(BaseException):
                ctx.step("next", lambda: ran.append(ctx.attempt))
            return ctx.attempt

        self.start_worker(self.app)
        handle = stubborn.submit()
        suspended(handle, "signal:go")
        handle.signal("go")
        self.assertEqual((handle.result(WAIT), ran), (2, [2]))

    def test_concurrent_branches_go_as_far_as_they_can_before_the_task_suspends(self):
        ran = []

        async def work(name):
            await asyncio.sleep(0.05)
            ran.append(name)
            return name

        @self.app.task
        async def branches(ctx):
            async def branch():
                await asyncio.gather(ctx.step("a", lambda: work("a")), ctx.step("b", lambda: work("b")))
                return await ctx.step("c", lambda: work("c"))

            return await asyncio.gather(ctx.wait_for_signal("go"), branch(), return_exceptions=True)

        @self.app.task
        def threads(ctx):
            started = threading.Event()
            with ThreadPoolExecutor() as pool:
                step = pool.submit(ctx.step, "d", lambda: (started.set(), work("d"))[1])
                if ctx.attempt == 1:
                    started.wait(WAIT)
                return [ctx.wait_for_signal("go"), step.result()]

        self.start_worker(self.app)
        handles = [branches.submit(), threads.submit()]
        for handle in handles:
            suspended(handle, "signal:go")
        self.assertEqual(sorted(ran), ["a", "b", "c", "d"])
        for handle in handles:
            handle.signal("go", 1)
        self.assertEqual([handle.result(WAIT) for handle in handles], [[1, "c"], [1, "d"]])
        self.assertEqual(len(ran), 4)

    def test_a_step_that_a_shutdown_interrupts_does_not_wait_for_a_signal_of_another_branch(self):
        @self.app.task
        async def request(ctx):
            send = ctx.step("send", lambda: asyncio.sleep(WAIT if ctx.attempt == 1 else 0))
            await asyncio.gather(ctx.wait_for_signal("reply"), send)

        handle = request.submit()
        with overwatch.Worker(self.app, lease=WAIT, drain_timeout=0):
            eventually(lambda: statuses(handle))
        self.start_worker(self.app)
        eventually(lambda: statuses(handle) == {"reply": "waiting", "send": "completed"})

    def test_ten_waiting_parents_share_one_slot_with_their_children(self):
        @self.app.task(slots=1)
        def tree(ctx, depth):
            return 1 + (sum(ctx.map("branch", [tree.spec(depth - 1)] * 2)) if depth else 0)

        parents = [tree.submit(1) for _ in range(10)]
        self.start_worker(self.app)
        self.assertEqual([parent.result(WAIT) for parent in parents], [3] * 10)

    def test_children_inherit_the_context_and_report_failures(self):
        @self.app.task
        async def invert(ctx, n):
            return [ctx.context["user"], 1 / n]

        @self.app.task(max_attempts=5)
        def parent(ctx):
            children = [ctx.submit("child", invert.spec(n), item=n) for n in (1, 0)]
            ctx.step("first", lambda: None)
            good, bad = ctx.wait_for_children(children, return_exceptions=True)
            assert (good, bad.task_id, bad.cancelled) == (ctx.wait_for_child(children[0]), children[1].id, False)
            ctx.step("seen", lambda: good)
            ctx.call("last", invert.spec(0))

        self.start_worker(self.app)
        handle = parent.options(context={"user": "ada"}).submit()
        with self.assertRaisesRegex(overwatch.TaskFailedError, "child 'last' .* failed: ZeroDivisionError"):
            handle.result(WAIT)
        steps = {step["name"]: step for step in handle.steps()}
        self.assertEqual(steps["seen"]["result"], ["ada", 1])
        self.assertEqual(self.client.handle(steps["child(0)"]["child"]).info()["parent"], handle.id)

    def test_undos_run_in_reverse_order_on_another_worker_after_a_cancel(self):
        undone = []

        async def release():
            undone.append("release")

        def refund(charge):
            undone.append((charge, overwatch.step_key()))
            if len(undone) == 2:
                raise OSError("the bank is down")

        @self.app.task
        def booking(ctx, cents):
            ctx.step("charge", lambda: [cents], undo=refund).append("changed")
            ctx.step("reserve", lambda: None, undo=release)
            assert not ctx.rolling_back, "the replay stops at the last undo"
            ctx.sleep("stay", "1h")
            ctx.step("never", lambda: None, undo=lambda: undone.append("never"))

        handle = booking.submit(450)
        with overwatch.Worker(self.app, lease=WAIT):
            suspended(handle, "sleep:stay")
        handle.cancel()
        with self.assertRaises(TimeoutError):
            handle.wait_for_rollback(0.01)
        self.start_worker(self.app)
        self.assertEqual(handle.wait_for_rollback(WAIT), "done")
        self.assertEqual(undone, ["release", *[([450], f"{handle.id}:charge")] * 2])

    def test_a_step_that_finishes_after_a_sibling_has_failed_is_undone(self):
        undone = []

        @self.app.task(rollback=lambda ctx, error: undone.append("hook"))
        async def siblings(ctx):
            slow = ctx.step("slow", lambda: asyncio.sleep(0.2, "slow"), undo=undone.append)
            await asyncio.gather(ctx.step("bad", lambda: 1 / 0), slow)

        self.start_worker(self.app)
        self.assertEqual(siblings.submit().wait_for_rollback(WAIT), "done")
        self.assertEqual(undone, ["hook", "slow"])

    def test_retries_keep_finished_steps_unless_they_are_fresh(self):
        charges, broken = [], [True]

        @self.app.task
        def mail(ctx, n):
            ctx.step("charge", lambda: charges.append(n))
            return ctx.step("send", lambda: fail(OSError(f"mailbox {n} is full")) if broken else n)

        self.start_worker(self.app)
        handles = [mail.submit(n) for n in range(3)]
        workflow = self.app.client.submit_workflow(
            "w", {"a": mail.spec(3), "b": mail.options(depends_on=["a"]).spec(4)}
        )
        for handle in [*handles, *workflow.tasks.values()]:
            self.assertEqual(handle.wait_for_rollback(WAIT), "none")
        broken.clear()
        self.assertEqual(handles[0].retry().result(WAIT), 0)
        self.assertEqual(handles[1].retry(fresh=True).result(WAIT), 1)
        eventually(lambda: self.client.get_workflow(workflow.id)["status"] == "failed")
        self.client.retry_workflow(workflow.id)
        eventually(lambda: self.client.get_workflow(workflow.id)["status"] == "completed")

        [group] = self.client.list_failures(task_type="mail", scan_time=20)["groups"]
        self.assertEqual(group["task_ids"], [handles[2].id])
        self.assertEqual(self.client.retry_failures(group["id"])["done"], 1)
        self.assertEqual(handles[2].retry().result(WAIT), 2, "it returns the existing retry")
        self.assertEqual(sorted(charges), [0, 1, 1, 2, 3, 4])

    def test_a_compensating_task_gets_the_result_of_its_workflow_step(self):
        undone = []
        book = self.app.task("book")(lambda ctx, seat: seat or 1 / 0)
        unbook = self.app.task("unbook")(lambda ctx: undone.append((ctx.name, ctx.parents[0]["result"])))
        self.start_worker(self.app)
        tasks = {"a": book.spec(7), "b": book.options(depends_on=["a"]).spec(0)}
        workflow = self.app.client.submit_workflow("trip", tasks, compensations={"a": unbook.spec()})
        eventually(lambda: self.client.get_workflow(workflow.id)["compensation"] == "done")
        self.assertEqual(undone, [("undo a", 7)])

    def test_concurrent_tasks_share_requests_which_survive_a_lost_response(self):
        lost, ran, everyone = [], [], asyncio.Event()

        def lose_once(method, path, body):
            if path == "/workers/steps" and not lost:
                lost.append(body)
                return "drop"

        proxy = self.enter(Proxy(self.node.url, lose_once))
        app = overwatch.App([self.dead_url(), proxy.url], timeout=WAIT)

        async def meet():
            ran.append(overwatch.step_key())
            if len(ran) == 30:
                everyone.set()
            await everyone.wait()

        @app.task(slots=30)
        async def shared(ctx):
            await ctx.step("meet", meet)

        handles = app.client.submit_many([shared.spec()] * 30)
        self.start_worker(app)
        for handle in handles:
            handle.result(WAIT)
        self.assertEqual(len(ran), 30)
        bodies = [json.loads(body) for body in proxy.bodies if body.startswith(b'{"attempts"')]
        self.assertGreater(max(len(body["attempts"]) for body in bodies), 5)

    def test_steps_and_undos_run_in_a_child_process(self):
        self.client.declare_task_type("isolated_steps")
        worker = self.spawn_worker(self.node.url, "--task-type=isolated_steps")
        file = self.directory() / "undone"
        handle = self.client.submit("isolated_steps", {"file": str(file)})
        suspended(handle, "signal:go")
        handle.signal("go", "failing on purpose")
        self.assertEqual(handle.wait_for_rollback(WAIT), "done")
        self.assertEqual(handle.info()["error"]["message"], "failing on purpose")
        self.assertNotIn(int(file.read_text()), (worker.pid, os.getpid()))


class RestartTest(TestCase):
    def test_waiting_tasks_survive_a_crash_and_control_children_in_another_partition(self):
        data = self.directory()
        node = self.enter(LocalNode("--cluster-partitions=4", data_dir=data))
        app, charges = overwatch.App(node.url, timeout=WAIT), []

        @app.task(concurrency={"key": "printer", "limit": 1})
        def limited(ctx, n):
            return n * ctx.wait_for_signal("go")

        @app.task
        def parent(ctx, n):
            return ctx.call("child", limited.spec(n))

        @app.task
        def sleeper(ctx, duration):
            ctx.step("charge", lambda: charges.append(duration))
            ctx.sleep("nap", duration)

        with overwatch.Worker(app, lease=WAIT):
            # An id names its partition. A task with a concurrency key is in partition 0.
            ids = [f"01a2b05f-59df-7000-8000-{digit}00000000001" for digit in "48"]
            parents = [parent.options(id=x).submit(n) for n, x in enumerate(ids, 1)]
            short, long = sleeper.submit("2s"), sleeper.submit("1h")
            for handle in parents:
                suspended(handle, "children")
            children = [next(handle.steps())["child"] for handle in parents]
            for child in children:
                suspended(app.client.handle(child), "signal:go")
            suspended(long, "sleep:nap")
            eventually(lambda: "nap" in statuses(short))
        steps = list(long.steps())
        kill_node(data)
        node.stop()
        node.start()
        app.configure(node.url, timeout=WAIT)
        self.start_worker(app)
        handle = app.client.handle
        handle(short.id).result(WAIT)
        self.assertEqual(list(handle(long.id).steps()), steps)
        self.assertEqual(sorted(charges), ["1h", "2s"])
        handle(children[0]).signal("go", 21)
        self.assertEqual(handle(ids[0]).result(WAIT), 21)
        handle(ids[1]).cancel()
        with self.assertRaises(overwatch.TaskCancelledError):
            handle(children[1]).result(WAIT)


class WithoutNodeTest(TestCase):
    def setUp(self):
        self.app = overwatch.App(self.dead_url())

    def test_sleeps_signals_children_and_undos_need_no_node(self):
        refunds = []
        double = self.app.task("double")(lambda ctx, n: 2 * n)

        @self.app.task
        async def order(ctx, cents):
            await ctx.step("charge", lambda: cents, undo=refunds.append)
            await ctx.sleep("cooling-off", "30d")
            parts = await ctx.map("part", [double.spec(1), double.spec(2)])
            return [await ctx.step("label", lambda: "new"), parts, await ctx.wait_for_signal("shipped", 60)]

        ctx = FakeContext(signals={"shipped": "X1"})
        self.assertEqual(run_task(self.app, order.spec(5), ctx), ["new", [2, 4], "X1"])
        self.assertEqual([x["kind"] for x in ctx.steps], ["run", "sleep", "child", "child", "run", "wait"])
        ctx = FakeContext(steps={"label": "old"}, signals={"shipped": None}, children={"double": lambda n: -n})
        self.assertEqual(asyncio.run(order(ctx, 5)), ["old", [-1, -2], None])
        self.assertEqual(refunds, [])
        with self.assertRaises(overwatch.SignalTimeoutError):
            run_task(self.app, order.spec(5))
        self.assertEqual(refunds, [5])

    def test_an_undo_behind_a_narrow_except_is_found(self):
        class DeclinedError(overwatch.NonRetryableError):
            def __init__(self, card, reason):
                super().__init__(f"card {card}: {reason}")

        namesake = type("ConnectionError", (Exception,), {"__module__": "bank"})

        def check(error):
            undone = []

            def charge():
                raise error

            def order(ctx):
                try:
                    ctx.step("charge", charge)
                except type(error) as caught:
                    message = str(caught)
                    ctx.step("invoice", lambda: 7, undo=lambda number: undone.append((number, message)))
                raise ZeroDivisionError

            app = overwatch.App(self.dead_url())
            with self.subTest(error=error):
                with self.assertRaises(ZeroDivisionError):
                    run_task(app, app.task(order).spec())
                self.assertEqual(undone, [(7, str(error))])

        check(DeclinedError(4242, "expired"))
        check(namesake("down"))
        check(ConnectionError(111, "refused"))
        check(KeyError("card"))
        check(ValueError())
        check(json.JSONDecodeError("bad", "{", 1))
        check(overwatch.NotFoundError("no such key"))

    def test_mistakes_have_clear_errors(self):
        async def forgetful(ctx):
            ctx.sleep("nap", 1).close()

        def changed(ctx):
            if not ctx.rolling_back:
                ctx.step("charge", lambda: 1, undo=print)
            raise OSError("gone")

        for number, (pattern, handler) in enumerate(
            (
                ("'b' is called inside step 'a'", lambda ctx: ctx.step("a", lambda: ctx.sleep("b", 1))),
                ("result of step 'a' is not JSON", lambda ctx: ctx.step("a", object)),
                ("result of step 'a' has 1048578 bytes", lambda ctx: ctx.step("a", lambda: "x" * 2**20)),
                ("1 to 256 bytes", lambda ctx: ctx.step("é" * 129, self.fail)),
                ("needs a function", lambda ctx: ctx.step("a", 7)),
                ("takes the step's result or nothing", lambda ctx: ctx.step("a", self.fail, undo=lambda a, b: 0)),
                ("only inside the function", lambda ctx: overwatch.step_key()),
                ("wait for 'go' forever", lambda ctx: ctx.wait_for_signal("go")),
                ("'nap' was not awaited", forgetful),
                ("cannot find the undo 'print' of step 'charge': the replay ended with OSError", changed),
            )
        ):
            with self.subTest(pattern), self.assertRaisesRegex(Exception, pattern):
                run_task(self.app, self.app.task(f"t{number}")(handler).spec())
