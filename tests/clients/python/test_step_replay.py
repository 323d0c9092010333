"""A replay sees what the first run saw, and an effect that may have happened is undone."""

import asyncio
import functools
import itertools
import json
import logging
import sys
import threading

from support import WAIT, NodeTestCase, Proxy, TestCase, eventually, fail, messages, overwatch

from overwatch.testing import FakeContext, export_task, replay_task, run_task  # isort: skip


def suspended(handle, reason):
    return eventually(lambda: handle.info()["waits_for"] == reason)


class CardError(Exception):
    def __init__(self, code):
        super().__init__(f"declined with {code}")
        self.code = code
        self.response = object()


class ReplayTest(NodeTestCase):
    def test_a_caught_error_is_raised_again_with_its_attributes_even_in_a_retry(self):
        paid, outage = [], [True]

        @self.app.task
        def fallback(ctx):
            try:
                ctx.step("card", lambda: (paid.append("card"), fail(CardError(51))))
            except CardError as error:
                ctx.step("wallet", functools.partial(paid.append, error.code))
                seen = [error.code, str(error)]
            ctx.sleep("pause", 0.01)
            return fail(OSError()) if outage else seen

        self.start_worker(self.app)
        handle = fallback.submit()
        self.assertRaises(overwatch.TaskFailedError, handle.result, WAIT)
        outage.clear()
        self.assertEqual((handle.retry().result(WAIT), paid), ([51, "declined with 51"], ["card", 51]))

    def test_an_error_that_ends_the_attempt_is_retried_with_the_steps_that_it_has_cancelled(self):
        @self.app.task(max_attempts=2, retry={"base": 0.01})
        async def cleaned(ctx):
            async with asyncio.TaskGroup() as group:
                slow = group.create_task(ctx.step("slow", lambda: asyncio.sleep(WAIT * (2 - ctx.attempt), "slow")))
                flaky = group.create_task(ctx.step("flaky", lambda: 1 / (ctx.attempt - 1)))
            return [slow.result(), flaky.result()]

        @self.app.task(max_attempts=2, retry={"base": 0.01})
        async def interrupted(ctx):
            async with asyncio.TaskGroup() as group:
                slow = group.create_task(ctx.step("slow", lambda: asyncio.sleep(WAIT * (2 - ctx.attempt), "slow")))
                await asyncio.sleep(0.05)
                1 / (ctx.attempt - 1)
            return slow.result()

        self.start_worker(self.app)
        self.assertEqual(cleaned.submit().result(WAIT), ["slow", 1])
        self.assertEqual(interrupted.submit().result(WAIT), "slow")

    def test_a_final_error_in_a_task_group_is_not_retried(self):
        @self.app.task(max_attempts=3)
        async def grouped(ctx):
            async with asyncio.TaskGroup() as group:
                error = overwatch.NonRetryableError(f"stolen {ctx.attempt}")
                group.create_task(ctx.step("charge", lambda: fail(error)))

        self.start_worker(self.app)
        self.assertRaisesRegex(overwatch.TaskFailedError, "stolen 1$", grouped.submit().result, WAIT)

    def test_a_race_keeps_its_winner_and_an_abandoned_step_does_not_run_again(self):
        tries = []

        @self.app.task
        async def racing(ctx):
            waits = {asyncio.ensure_future(ctx.wait_for_signal(name)): name for name in ("approve", "reject")}
            done, pending = await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
            answer = [waits[task] for task in done if not task.exception()]
            try:
                await asyncio.wait_for(ctx.step("slow", lambda: asyncio.sleep(tries.append(1) or WAIT)), 1)
            except asyncio.TimeoutError:
                await ctx.wait_for_signal("archive")
            await asyncio.wait(pending) if pending else None
            return answer

        self.start_worker(self.app)
        handle = racing.submit()
        eventually(lambda: handle.info()["waits_for"])
        handle.signal("reject")
        suspended(handle, "signal:archive")
        count = len(tries)
        handle.signal("approve")
        handle.signal("archive")
        self.assertEqual((handle.result(WAIT), len(tries)), (["reject"], count))

    def test_children_are_paired_by_their_arguments(self):
        billed = []
        bill = self.app.task("bill")(lambda ctx, customer: billed.append(customer) or customer.upper())

        @self.app.task
        def month_end(ctx, before, after):
            customers = before if ctx.attempt == 1 else after
            return ctx.map("bill", [bill.spec(x) for x in customers])

        @self.app.task
        def volatile(ctx):
            try:
                ctx.call("bill", bill.spec(f"at {ctx.attempt}"))
            except Exception:
                return "swallowed"

        self.start_worker(self.app)
        self.assertEqual(month_end.submit(["b", "c"], ["c", "a", "b"]).result(WAIT), ["C", "A", "B"])
        self.assertEqual(sorted(billed), ["a", "b", "c"])
        for handle, pattern in (
            (month_end.submit(["d"], ["e"]), r"no longer has the arguments of its child 'bill\[0\]'"),
            (volatile.submit(), "child 'bill' has another task type or other arguments"),
        ):
            self.assertRaisesRegex(overwatch.TaskFailedError, pattern, handle.result, WAIT)

    def test_a_branch_goes_on_when_its_own_child_or_signal_arrives(self):
        gated = self.app.task("gated")(lambda ctx: ctx.wait_for_signal("paid"))
        quick = self.app.task("quick")(lambda ctx: None)

        @self.app.task
        async def two_children(ctx):
            parcel = await ctx.submit("parcel", gated.spec())

            async def pay():
                await ctx.call("payment", quick.spec())
                await ctx.step("notify", lambda: self.client.handle(parcel.id).signal("paid", 7))

            return (await asyncio.gather(ctx.wait_for_child(parcel), pay()))[0]

        @self.app.task
        async def next_to_a_step(ctx):
            stop = asyncio.Event()

            async def listen():
                await ctx.sleep("nap", 0.3)
                stop.set()

            await asyncio.gather(ctx.step("work", stop.wait), listen())
            return ctx.attempt

        self.start_worker(self.app)
        self.assertEqual([two_children.submit().result(WAIT), next_to_a_step.submit().result(WAIT)], [7, 1])

    def test_a_sequential_step_costs_one_request_and_one_more_with_an_undo(self):
        proxy = self.enter(Proxy(self.node.url))
        app = overwatch.App(proxy.url, timeout=WAIT)

        @app.task
        def counted(ctx):
            for number in range(5):
                ctx.step("work", lambda: None, item=number, undo=print if number == 2 else None)

        self.start_worker(app)
        counted.submit().result(WAIT)
        self.assertEqual(proxy.requests.count(("POST", "/workers/steps")), 1 + 6, "the first stores the mark")

    def test_a_blocking_step_does_not_stall_the_event_loop(self):
        @self.app.task
        async def blocking(ctx):
            turned = threading.Event()
            asyncio.get_running_loop().call_later(0.05, turned.set)
            return await ctx.step("request", lambda: [turned.wait(WAIT), overwatch.step_key().endswith(":request")])

        self.start_worker(self.app)
        self.assertEqual(blocking.submit().result(2 * WAIT), [True, True])


class RetryTest(NodeTestCase):
    def test_a_long_backoff_frees_the_slot_and_keeps_the_count_and_the_key(self):
        tries = []

        def flaky():
            tries.append(overwatch.step_key())
            raise overwatch.RetryAfterError("busy", 0.01 if len(tries) == 1 else 1.5)

        @self.app.task
        def patient(ctx):
            try:
                ctx.step("send", flaky, max_attempts=3)
            except overwatch.RetryAfterError:
                return ctx.attempt

        self.start_worker(self.app)
        handle = patient.submit()
        self.assertEqual((handle.result(WAIT), tries), (2, [f"{handle.id}:send"] * 3))

    def test_a_timeout_ends_a_try_in_plain_and_async_handlers(self):
        release = threading.Event()
        self.addCleanup(release.set)
        options = {"timeout": "500ms", "retry": {"max_attempts": 2, "base": 0}}

        @self.app.task
        def plain_timeout(ctx):
            ctx.step("hang", release.wait, **options)

        @self.app.task
        async def async_timeout(ctx):
            delays = [WAIT]
            hang = lambda: asyncio.sleep(delays.pop() if delays else 0, "second")  # noqa: E731
            return await ctx.step("hang", hang, **options, max_attempts=100)  # a stall may time out a quick try too

        self.start_worker(self.app)
        with self.assertRaisesRegex(overwatch.TaskFailedError, "'hang' .* timeout of 0.5 s"):
            plain_timeout.submit().result(WAIT)
        self.assertEqual(async_timeout.submit().result(WAIT), "second")

    def test_a_retry_waits_again_after_the_timeout_that_ended_the_task(self):
        patience = [0.05]

        @self.app.task
        async def asking(ctx):
            ask = ctx.step("ask", lambda: asyncio.sleep(0.1))
            return (await asyncio.gather(ctx.wait_for_signal("answer", patience[0]), ask))[0]

        @self.app.task
        def choosing(ctx):
            first = ctx.wait_for_first("decision", signals=["answer"], timeout=patience[0])
            return first.value or fail(LookupError())

        self.start_worker(self.app)
        handles = [asking.submit(), choosing.submit()]
        for handle in handles:
            self.assertRaises(overwatch.TaskFailedError, handle.result, WAIT)
        patience[0] = "1h"
        for again in [handle.retry() for handle in handles]:
            suspended(again, "signal:answer")
            again.signal("answer", "yes")
            self.assertEqual(again.result(WAIT), "yes")


class UndoTest(NodeTestCase):
    def test_a_step_that_began_and_has_no_result_is_undone_with_its_key(self):
        began, undone = [], {}

        def undo():
            undone[overwatch.step_key()] = None

        async def charge(how):
            began.append(how)
            if how == "cancelled":
                await asyncio.sleep(WAIT)
            return object() if how == "unstorable" else fail(ConnectionError())

        @self.app.task
        async def in_doubt(ctx, how):
            await ctx.step("charge", lambda: charge(how), undo_by_key=undo)

        self.start_worker(self.app)
        handles = [in_doubt.submit(how) for how in ("cancelled", "unstorable", "raised")]
        eventually(lambda: "cancelled" in began)
        self.assertRaises(overwatch.TaskHeldError, handles[1].result, WAIT)
        handles[0].cancel(), handles[1].cancel()
        self.assertEqual([handle.wait_for_rollback(WAIT) for handle in handles], ["done"] * 3)
        self.assertEqual(undone, {f"{handle.id}:charge": None for handle in handles})

    def test_an_undo_waits_for_a_thread_that_outlives_its_timeout(self):
        events, release = [], threading.Event()

        @self.app.task
        def straggling(ctx):
            charge = lambda: (release.wait(WAIT), events.append("charge"))  # noqa: E731
            ctx.step("charge", charge, timeout=0.05, undo_by_key=lambda: events.append("refund"))

        self.start_worker(self.app)
        handle = straggling.submit()
        self.assertRaises(overwatch.TaskFailedError, handle.result, WAIT)
        self.assertRaises(TimeoutError, handle.wait_for_rollback, 0.5)
        release.set()
        self.assertEqual((handle.wait_for_rollback(WAIT), events), ("done", ["charge", "refund"]))

    def test_steps_that_a_deploy_added_do_not_run_in_a_rollback_or_block_it(self):
        events, deployed = [], []

        @self.app.task
        def extended(ctx):
            if deployed and ctx.step("screen", lambda: events.append("screen"))["fraud"]:
                return
            ctx.step("charge", lambda: 5, undo=events.append)
            ctx.wait_for_signal("shipped")

        self.start_worker(self.app)
        handle = extended.submit()
        suspended(handle, "signal:shipped")
        deployed.append(True)
        handle.cancel()
        self.assertEqual((handle.wait_for_rollback(WAIT), events), ("done", [5]))

    def test_a_rollback_does_not_store_the_order_of_its_own_replay(self):
        undone = []

        async def handler(ctx):
            if ctx.rolling_back:  # like a deploy, or a reordered loop: no attempt has recorded these calls
                await asyncio.gather(ctx.sleep("a", 1), ctx.sleep("b", 1))
            await ctx.step("book", lambda: "seat", undo=undone.append)
            await ctx.step("charge", lambda: 5, undo=undone.append)
            await ctx.wait_for_signal("shipped")

        self.make_lenient("branched-lenient")
        tasks = [self.app.task(x)(handler) for x in ("branched", "branched-lenient")]
        self.start_worker(self.app)
        for task in tasks:
            handle = task.submit()
            suspended(handle, "signal:shipped")
            handle.cancel()
            self.assertEqual(handle.wait_for_rollback(WAIT), "done")
        self.assertEqual(undone, [5, "seat"] * 2)

    def test_a_rollback_hook_shows_in_the_task(self):
        @self.app.task(rollback=lambda ctx, error: 1 / ctx.payload["n"])
        def hooked(ctx, n):
            raise OSError

        self.start_worker(self.app)
        self.assertEqual([hooked.submit(n).wait_for_rollback(WAIT) for n in (1, 0)], ["done", "failed"])


class SignalTest(NodeTestCase):
    def test_each_wait_takes_the_next_signal_and_the_open_waits_of_a_lenient_task_share_it(self):
        self.make_lenient("queued")

        @self.app.task
        async def queued(ctx):
            shared = await asyncio.gather(ctx.wait_for_signal("add"), ctx.wait_for_signal("add"))
            return [*shared, await ctx.wait_for_signal("add"), await ctx.wait_for_signal("add")]

        handle = queued.submit()
        for data in ("tea", "tea", "mug"):
            handle.signal("add", data, message_id=data)
        self.start_worker(self.app)
        suspended(handle, "signal:add")
        handle.signal("add", "tea", message_id="second tea")
        self.assertEqual(handle.result(WAIT), ["tea", "tea", "mug", "tea"])

    def test_the_first_of_several_follows_arrival_and_consumes_no_loser(self):
        child = self.app.task("answering")(lambda ctx: ctx.wait_for_signal("go"))

        @self.app.task
        def cart(ctx):
            items = []
            while (first := ctx.wait_for_first("event", signals=["checkout", "add"], timeout="1h")).name == "add":
                items.append(first.value)
            children = [ctx.submit("child", child.spec(), item=x) for x in (1, 2)]
            nothing = ctx.wait_for_first("nothing", signals="checkout", children=children, timeout=0.01)
            ctx.step("go", lambda: self.client.handle(children[1].id).signal("go", 2))
            return [items, nothing, ctx.wait_for_first("child", children=children), ctx.wait_for_signal("add")]

        handle = cart.submit()
        for name, data in [*(("add", n) for n in range(3)), ("checkout", None), ("add", "late")]:
            handle.signal(name, data)
        self.start_worker(self.app)
        expected = [[0, 1, 2], ["timeout", "nothing", None], ["child", "child(2)", 2], "late"]
        self.assertEqual(handle.result(WAIT), expected)

    def test_a_loop_continues_as_new_with_its_unreceived_signals(self):
        @self.app.task
        def counter(ctx, total):
            if not (number := ctx.wait_for_signal("add")):
                return total
            ctx.continue_as_new(total=total + number)

        handle = counter.submit(0)
        for number in (1, 2, 4, 0):
            handle.signal("add", number)
        self.start_worker(self.app)
        self.assertEqual(handle.result(WAIT), 7)
        self.assertEqual([step["kind"] for step in handle.steps()], ["signal", "wait"])


class DeployTest(NodeTestCase):
    def test_old_tasks_take_the_old_branch_and_log_each_line_once(self):
        deployed, own = [], logging.getLogger("test.own")
        own.propagate = False
        own.addHandler(logging.NullHandler())

        @self.app.task
        def versioned(ctx):
            own.warning("top")
            carrier = "new" if deployed and ctx.version("carrier") else "old"
            ctx.step(carrier, lambda: ctx.log("in the step"))
            for _ in range(2):
                ctx.log("waiting")
                ctx.wait_for_signal("go")
            ctx.log("end")
            return carrier

        self.start_worker(self.app)
        suspended(old := versioned.submit(), "signal:go")
        deployed.append(True)
        suspended(new := versioned.submit(), "signal:go")
        for handle, carrier in ((old, "old"), (new, "new")):
            handle.signal("go", 1)
            eventually(lambda x=handle: x.info()["waits_for"] and "go#2" in [y["name"] for y in x.steps()])
            handle.signal("go", 2)
            self.assertEqual(handle.result(WAIT), carrier)
            self.assertEqual(messages(handle), ["top", "in the step", "waiting", "waiting", "end"])

    def test_a_stored_task_is_replayed_against_new_code_without_running_a_step(self):
        ran, child = [], self.app.task("packing")(lambda ctx, box: None)

        def order(ctx, charge="charge", box=1, before=None):
            if before:
                before(ctx)
            ctx.step(charge, lambda: ran.append(charge))
            ctx.call("pack", child.spec(box))
            ctx.wait_for_signal("shipped")
            ctx.step("mail", lambda: ran.append("mail"))

        handle = self.app.task("stored")(lambda ctx: order(ctx)).submit()
        self.start_worker(self.app)
        suspended(handle, "signal:shipped")
        self.assertEqual(replay_task(self.app, handle), [])
        exported = json.loads(json.dumps(export_task(handle)))

        def differences(**changes):
            app = overwatch.App(self.dead_url())
            app.task("stored")(lambda ctx: order(ctx, **changes))
            return replay_task(app, exported)

        new_step = "the new step 'pay' would run before stored ones"
        self.assertEqual(differences(charge="pay"), ["the stored step 'charge' is not called", new_step])
        self.assertEqual(differences(before=lambda ctx: ctx.step("pay", self.fail)), [new_step])
        self.assertEqual(differences(before=lambda ctx: ctx.version("pay") and ctx.step("pay", self.fail)), [])
        self.assertRegex(*differences(box=2), "child 'pack' has .* other arguments")
        self.assertIn("the handler raises KeyError: 1", differences(before=lambda ctx: {}[1]))
        self.assertEqual(ran, ["charge"])


class WithoutNodeTest(TestCase):
    def run_handler(self, handler, ctx=None, **payload):
        app = overwatch.App(self.dead_url())
        return run_task(app, app.task("test")(handler).spec(**payload), ctx)

    def test_queued_signals_backoffs_versions_and_continuations_need_no_node(self):
        errors = [OSError(), OSError()]

        def cart(ctx, items):
            ctx.step("flaky", lambda: errors and fail(errors.pop()), max_attempts=3, retry={"base": "1h"})
            first = ctx.wait_for_first("event", signals=["checkout", "add"])
            if first.name == "add":
                ctx.continue_as_new(items=[*items, first.value])
            return [items, ctx.version("v", 2), ctx.wait_for_first("end", signals=["checkout"], timeout="1d").kind]

        ctx = FakeContext(queued_signals=[("add", "tea"), ("add", "mug"), ("checkout", None), ("add", "late")])
        self.assertEqual(self.run_handler(cart, ctx, items=[]), [["tea", "mug"], 2, "timeout"])

    def test_undos_that_cannot_run_do_not_block_the_others(self):
        undone = []

        def order(ctx):
            ctx.step("reserve", lambda: 1, undo=undone.append)
            if not ctx.rolling_back:
                ctx.step("removed", lambda: 2, undo=undone.append)
            price = ctx.step("added", self.fail) if ctx.rolling_back else 3
            ctx.step("label", lambda: 3, undo=lambda: undone.append(f"{price}"))
            ctx.step("charge", lambda: fail(OSError()), undo=lambda charge: charge["id"])

        with self.assertRaisesRegex(overwatch.OverwatchError, "'added' is used.*'removed'.*'charge' has no result"):
            self.run_handler(order)
        self.assertEqual(undone, [1])

    def test_mistakes_have_clear_errors(self):
        def lost_attribute(ctx):
            try:
                ctx.step("card", lambda: fail(CardError(5)))
            except CardError as error:
                ctx.step("wallet", str(error.response).strip, undo=print)
            raise KeyError

        for pattern, handler in (
            ("max_attempts of step 'a' is 0", lambda ctx: ctx.step("a", self.fail, max_attempts=0)),
            ("retry of step 'a' has 'tries'", lambda ctx: ctx.step("a", self.fail, retry={"tries": 2})),
            ("timeout of step 'a' is 'soon'", lambda ctx: ctx.step("a", self.fail, timeout="soon")),
            ("nothing to wait for", lambda ctx: ctx.wait_for_first("a")),
            ("wait for 'x' or 'y' forever", lambda ctx: ctx.wait_for_first("a", signals=["x", "y"])),
            ("latest version of 'a' is 0", lambda ctx: ctx.version("a", 0)),
            ("without its attribute 'response'", lost_attribute),
        ):
            with self.subTest(pattern), self.assertRaisesRegex(Exception, pattern):
                self.run_handler(handler)

    def test_the_cost_of_a_concurrent_step_does_not_grow_with_their_number(self):
        async def wide(ctx, count):
            calls = itertools.count()
            sys.setprofile(lambda *_: next(calls))
            try:
                await asyncio.gather(*(ctx.step(f"step {i}", lambda: asyncio.sleep(0)) for i in range(count)))
            finally:
                sys.setprofile(None)
            return next(calls) / count

        self.assertLess(self.run_handler(wide, count=1000), 1.5 * self.run_handler(wide, count=50))
