"""Defers, hooks, entities, locks and submits, beyond the table of `test_step_cases` and the property test."""

import asyncio
import contextlib
import dataclasses
import logging
import threading
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta, timezone
from unittest import mock

from support import WAIT, NodeTestCase, TestCase, eventually, fail, overwatch

from overwatch._steps import Steps  # isort: skip
from overwatch.testing import FakeContext, replay_task, run_task  # isort: skip


def waiting(handle, what="signal"):
    eventually(lambda: (handle.info()["waits_for"] or "").startswith(what))
    return handle


def warnings(handle):
    return [x["message"] for x in handle.logs() if x["level"] == "warning"]


def unsettled(entries):
    return [(x["kind"], x["name"], x["count"]) for x in entries]


class StrictNodeTest(NodeTestCase):
    def setUp(self):
        self.app = overwatch.App(self.node.url, timeout=WAIT)


class DeferTest(StrictNodeTest):
    def test_a_defer_sees_the_variables_of_the_point_that_its_task_has_reached(self):
        destroyed = []

        @self.app.task
        def preview(ctx):
            server = None
            ctx.defer("server", lambda: destroyed.append(server))
            for zone in "ab":
                ctx.defer("disk", lambda: destroyed.append(zone), item=zone)  # noqa: B023
            for zone in "cd":
                ctx.defer(f"address {zone}", lambda: destroyed.append(zone))  # noqa: B023
            server = ctx.step("create", lambda: "vm-7")
            ctx.wait_for_first("review", signals=["reviewed"], timeout="1h")
            server += " (reviewed)"

        self.start_worker(self.app)
        for end, server in (lambda x: x.cancel(), "vm-7"), (lambda x: x.signal("reviewed"), "vm-7 (reviewed)"):
            destroyed.clear()
            end(handle := waiting(preview.submit(), "s"))
            handle.wait_for_rollback(WAIT)
            self.assertEqual(destroyed, [*"dcba", server])
        self.assertEqual(replay_task(self.app, handle), [])

    def test_a_defer_that_fails_is_repeated_with_its_key_and_the_task_completes(self):
        keys, may_succeed = [], threading.Event()

        async def clean_up():
            keys.append(overwatch.step_key())
            if not may_succeed.is_set():
                raise OSError("down")

        @self.app.task
        async def flaky(ctx):
            await ctx.defer("clean", clean_up)
            return 7

        self.start_worker(self.app)
        handle = flaky.submit()
        self.assertEqual(handle.result(WAIT), 7)
        self.assertEqual(unsettled(handle.info()["unsettled"]), [("defer", "clean", 1)])
        may_succeed.set()
        handle.wait_for_rollback(WAIT)
        self.assertEqual((handle.info()["unsettled"], set(keys)), ([], {f"{handle.id}:clean"}))

    def test_a_defer_waits_for_a_step_that_has_outlived_its_timeout(self):
        events, may_end = {False: [], True: []}, threading.Event()

        @self.app.task
        def impatient(ctx, catches):
            ctx.defer("delete", lambda: events[catches].append("deleted"))
            with contextlib.suppress(*[overwatch.StepTimeoutError][:catches]):
                ctx.step("create", lambda: (may_end.wait(WAIT), events[catches].append("created")), timeout=0.1)

        self.start_worker(self.app)
        handles = [impatient.submit(x) for x in events]
        for handle in handles:
            self.assertRaises(TimeoutError, handle.wait_for_rollback, 1)
            eventually(lambda handle=handle: handle.info()["settling"])
        may_end.set()
        self.assertEqual([x.wait_for_rollback(WAIT) for x in handles], ["done", "none"])
        self.assertEqual(list(events.values()), [["created", "deleted"]] * 2)

    def test_a_hook_learns_why_a_waiting_task_has_ended_in_both_modes(self):
        calls = []

        def hook(ctx, error):
            calls.append((ctx.id, ctx.payload, type(error)))

        self.enter(mock.patch("overwatch._steps.FEWEST_RECORDS", 1))
        handler = lambda ctx, page: ctx.wait_for_signal("approved")  # noqa: E731
        self.make_lenient("hooked.lenient")
        tasks = [self.app.task(x, rollback=hook)(handler) for x in ("hooked", "hooked.lenient")]
        self.start_worker(self.app)
        for task in tasks:
            (handle := waiting(task.submit("home"))).cancel()
            self.assertEqual(handle.wait_for_rollback(WAIT), "done")
            self.assertEqual(calls.pop(), (handle.id, {"page": "home"}, overwatch.TaskCancelledError))
            self.assertEqual([x["kind"] for x in handle.steps()], ["wait"])
        self.assertEqual(calls, [])

    def test_a_step_that_a_suspension_cuts_off_warns(self):
        @self.app.task
        def cut_off(ctx):
            try:
                ctx.wait_for_signal("go")
            finally:
                ctx.step("delete", int)

        @self.app.task
        async def side_by_side(ctx):
            try:
                await ctx.step("fails", lambda: fail(OSError()))
            except OSError:
                await asyncio.gather(ctx.sleep("a", "1h"), ctx.wait_for_signal("go"))

        self.start_worker(self.app)
        [warning] = warnings(waiting(cut_off.submit()))
        self.assertRegex(warning, "'delete'.*ctx.defer")
        self.assertEqual(warnings(waiting(side_by_side.submit(), "s")), [])


class EntityTest(StrictNodeTest):
    def test_a_signal_that_comes_too_late_starts_a_successor(self):
        answered, saving, sent = [], threading.Event(), threading.Event()

        @self.app.task(unique_key="ann")
        def chat(ctx):
            text = ctx.wait_for_signal("message")
            ctx.step("answer", lambda: (answered.append(text), saving.set(), sent.wait(WAIT))[0])

        self.start_worker(self.app)
        first = chat.with_signal("message", "yes").submit()
        self.assertTrue(saving.wait(WAIT))
        specs = [chat.spec().with_signal("message", x, message_id=y) for x, y in [("yes", None), *[("no", "7")] * 2]]
        self.assertEqual({x.id for x in self.client.submit_many(specs)}, {first.id})
        sent.set()
        handle = first
        while handle.result(WAIT) is None and (successor := handle.info()["successor"]):
            self.assertEqual(handle.info()["unsettled"], [])
            handle = self.client.handle(successor)
        self.assertEqual(answered, ["yes", "yes", "no"])

    def test_a_successor_does_not_get_the_signal_that_has_made_its_predecessor_fail(self):
        @self.app.task(unique_key="bob")
        def divide(ctx):
            while True:
                _ = 1 / ctx.wait_for_signal("divisor")

        self.start_worker(self.app)
        handle = waiting(divide.with_signal("divisor", 1).submit())
        divide.with_signal("divisor", 0).submit()
        self.assertRaises(overwatch.TaskFailedError, handle.result, WAIT)
        self.assertEqual((handle.info()["successor"], handle.info()["unsettled"]), (None, []))

    def test_the_signal_that_loses_a_race_is_listed(self):
        @self.app.task
        def race(ctx):
            return ctx.wait_for_first("verdict", signals=["approve", "reject"]).name

        handle = race.submit()
        handle.signal("approve")
        handle.signal("reject")
        self.start_worker(self.app)
        self.assertEqual(handle.result(WAIT), "approve")
        self.assertEqual(unsettled(handle.info()["unsettled"]), [("signal", "reject", 1)])

    def test_replays_do_not_change_a_published_value(self):
        @self.app.task
        def gate(ctx):
            ctx.wait_for_signal("open")

        @self.app.task
        def checkout(ctx):
            ctx.publish("state", "new")
            children = [ctx.submit("gate", gate.spec(), item=x) for x in range(2)]
            ctx.publish("children", [x.id for x in children])
            for index, child in enumerate(children):
                ctx.publish("state", f"before {index}")
                ctx.publish("state", f"at {index}")
                ctx.wait_for_child(child)

        self.start_worker(self.app)
        handle = checkout.submit()
        for index, child in enumerate(handle.published("children", timeout=WAIT)):
            eventually(lambda index=index: handle.published("state") == f"at {index}")
            waiting(handle, "children")
            self.client.handle(child).signal("open")
        handle.result(WAIT)
        [state] = self.client.request("GET", f"/tasks/{handle.id}/values/state")["values"]
        self.assertEqual((state["value"], state["version"]), ("at 1", 5))
        self.assertEqual(handle.published_values().keys(), {"state", "children"})

    def test_a_reader_learns_why_there_is_no_value(self):
        @self.app.task(on_exhausted="hold")
        def silent(ctx):
            ctx.publish("at", ctx.now())
            if ctx.wait_for_signal("fail"):
                raise OSError("down")

        self.start_worker(self.app)
        completed, held, cancelled = (silent.submit() for _ in range(3))
        self.assertIsInstance(completed.published("at", timeout=WAIT, type=datetime), datetime)
        with ThreadPoolExecutor(50) as pool:  # more than there are connections
            crowd = [pool.submit(completed.published, "never", timeout=0.5) for _ in range(50)]
            self.assertEqual({type(x.exception(WAIT)) for x in crowd}, {TimeoutError})
        completed.signal("fail", False)
        held.signal("fail", True)
        cancelled.cancel()
        errors = overwatch.NotFoundError, overwatch.TaskHeldError, overwatch.TaskCancelledError
        for handle, error in zip((completed, held, cancelled), errors, strict=True):
            self.assertRaises(error, handle.published, "never", timeout=WAIT)

    def test_a_reader_follows_what_a_step_publishes_and_no_replay_takes_it_back(self):
        seen = threading.Semaphore(0)

        @self.app.task
        async def narrates(ctx):
            async def write():
                for text in ("once", "once upon"):
                    await asyncio.to_thread(seen.acquire, timeout=WAIT)
                    await ctx.publish("text", text)

            await ctx.defer("close", lambda: ctx.publish("closed", True))
            await ctx.publish("text", "")
            await ctx.step("write", write)
            await ctx.wait_for_signal("go")
            await ctx.publish("text", "the end")

        self.start_worker(self.app)
        handle, texts = narrates.submit(), []
        for text in handle.follow("text", timeout=WAIT):
            texts.append(text)
            seen.release()
            if text == "once upon":
                eventually(lambda: handle.info()["waits_for"] == "signal:go")
                handle.signal("go")
        self.assertEqual(texts, ["", "once", "once upon", "the end"])
        self.assertTrue(handle.published("closed"))

        cancelled = narrates.submit()
        seen.release(2)
        eventually(lambda: cancelled.info()["waits_for"] == "signal:go")
        cancelled.cancel()
        cancelled.wait_for_rollback(WAIT)
        self.assertEqual(cancelled.published_values(), {"text": "once upon", "closed": True})
        self.assertRaises(overwatch.TaskCancelledError, list, cancelled.follow("text"))

    def test_a_branch_that_publishes_is_not_cut_off_by_one_that_waits(self):
        @self.app.task
        async def branches(ctx):
            async def report():
                for percent in range(5):
                    await ctx.publish("percent", percent)
                await ctx.publish("done", await ctx.now())

            await asyncio.gather(ctx.wait_for_signal("never"), report())

        self.start_worker(self.app)
        handle = waiting(branches.submit())
        self.assertEqual(handle.published_values().keys(), {"percent", "done"})

    def test_a_value_that_is_too_large_holds_the_task(self):
        @self.app.task
        def verbose(ctx):
            ctx.step("charge", int, undo=int)
            for name in "ab":
                ctx.publish(name, "x" * 600_000)

        self.start_worker(self.app)
        self.assertRaises(overwatch.TaskHeldError, verbose.submit().result, WAIT)

    def test_the_loser_of_a_race_is_cancelled(self):
        @self.app.task
        def quote(ctx, is_slow):
            return ctx.wait_for_signal("never") if is_slow else 7

        @self.app.task
        def cheapest(ctx):
            slow, fast = (ctx.submit("quote", quote.spec(x), item=str(x)) for x in (True, False))
            winner = ctx.wait_for_first("race", children=[slow, fast])
            ctx.cancel_child(slow)
            return winner.value, ctx.wait_for_children([slow], return_exceptions=True)[0].cancelled

        self.start_worker(self.app)
        self.assertEqual(cheapest.submit().result(WAIT), [7, True])

    def test_locks_outlast_a_backoff_and_on_request_a_sleep(self):
        events, outages = [], [OSError("reset")]

        @self.app.task
        def withdraw(ctx, name, sleeps):
            ctx.step("read", lambda: events.append(name))
            if sleeps:
                ctx.sleep("pause", 0.3)
            write = lambda: fail(outages.pop()) if outages else events.append(name)  # noqa: E731
            ctx.step("write", write, retry={"max_attempts": 2, "base": 1.5, "jitter": 0})

        self.start_worker(self.app)
        for sleeps in (False, True):
            locked = withdraw.options(resources={"exclusive": ["account"]}, keep_locks=sleeps)
            for handle in self.client.submit_many(locked.spec(x, sleeps) for x in "ab"):
                handle.result(WAIT)
        self.assertEqual("".join(events), "aabbaabb")


class MistakeTest(StrictNodeTest):
    def test_the_time_is_the_same_in_every_attempt_and_a_past_time_does_not_wait(self):
        seen = []

        @self.app.task
        def reminder(ctx):
            start = ctx.now()
            seen.append(start)
            ctx.sleep_until("past", start - timedelta(days=1))
            attempt = ctx.step("attempt", lambda: ctx.attempt)
            ctx.sleep_until("soon", start + timedelta(seconds=1))
            return attempt, ctx.now() - start >= timedelta(seconds=1)

        self.start_worker(self.app)
        self.assertEqual(reminder.submit().result(WAIT), [1, True])
        self.assertEqual((len(set(seen)), seen[0].utcoffset()), (1, timedelta(0)))

    def release(self, name, labels, added):
        part = dataclasses.make_dataclass("Part", [("id", int), ("size", int, 1), *added[:1]], frozen=True)
        address = dataclasses.make_dataclass("Address", [("parts", set[part]), *added, ("city", str, "Oslo")])
        app = overwatch.App(self.node.url, timeout=WAIT)

        @app.task(f"{name}.label")
        def label(ctx, to: dict[str, list[address]]):
            labels.append(to["home"][0].city)

        @app.task(name)
        def order(ctx):
            ctx.call("one", label.spec({"home": [address({part(1), part(2, 5)})]}))
            ctx.map("many", [label.spec({"home": [address({part(3)}, city=x)]}) for x in ("Oslo", "Rome")])
            return ctx.wait_for_signal("shipped")

        return app, order

    def test_a_new_field_with_a_default_holds_no_parent(self):
        added = [("floor", int, 0), ("notes", list[str], dataclasses.field(default_factory=list))]
        self.make_lenient("order.lenient")
        for name in ("order.strict", "order.lenient"):
            old, order = self.release(name, labels := [], [])
            with overwatch.Worker(old, lease=WAIT):
                handle = waiting(order.submit())
            self.assertEqual(replay_task(self.release(name, [], added)[0], handle), [])
            self.start_worker(self.release(name, labels, added)[0])
            handle.signal("shipped", "X1")
            self.assertEqual((handle.result(WAIT), sorted(labels)), ("X1", ["Oslo", "Oslo", "Rome"]))

    def test_a_field_whose_value_has_changed_is_still_refused(self):
        old, order = self.release("changed.strict", [], [("floor", int, 0)])
        with overwatch.Worker(old, lease=WAIT):
            handle = waiting(order.submit())
        [difference] = replay_task(self.release("changed.strict", [], [("floor", int, 1)])[0], handle)
        self.assertIn("other arguments", difference)


class SubmitTest(StrictNodeTest):
    def test_a_step_that_runs_again_submits_nothing_twice(self):
        tries, mail = [], self.app.task("mail")(lambda ctx, to: None)

        def send():
            soon = mail.options(scheduled_at=datetime.now(timezone.utc))
            ids = {x: soon.submit(x).id for x in ["ann", "bob"][:: (-1) ** len(tries)]}
            workflow = self.app.client.submit_workflow("mails", {"first": mail.spec("cy")})
            tries.append([ids["ann"], ids["bob"], soon.submit("ann").id, workflow.tasks["first"].id])
            if len(tries) % 2:
                raise OSError("down")

        def handler(ctx):
            ctx.step("send", send, retry={"max_attempts": 2, "base": 0})

        task = self.app.task("sends")(handler)
        self.start_worker(self.app)
        for _ in range(2):
            (handle := task.submit()).result(WAIT)
            self.assertEqual(warnings(handle), [])
        self.assertEqual([tries[0], tries[2]], [tries[1], tries[3]])
        self.assertEqual(len({x for ids in tries for x in ids}), 8)

    def define_waiting_step(self, app, name, submit):
        """The step waits for a task that fails twice. It also submits one that completes."""
        runs, receipts = [], set()
        flaky = app.task(f"{name}.flaky")(lambda ctx: runs.append(ctx.id) or len(runs) > 2 or fail(OSError("down")))
        receipt = app.task(f"{name}.receipt")(lambda ctx: None)

        def send():
            receipts.add(receipt.submit().id)
            return submit(flaky).result(WAIT)

        def handler(ctx, tries):
            return [ctx.step("send", send, retry={"max_attempts": tries, "base": 0}), len(set(runs)), len(receipts)]

        return app.task(name, retry={"base": 0})(handler)

    def test_a_later_try_of_a_step_replaces_only_the_task_that_has_failed(self):
        def in_workflow(task):
            return self.app.client.submit_workflow("flow", {"only": task.spec()}).tasks["only"]

        names = "tries", "attempts", "retries"
        tries, attempts, retries = (self.define_waiting_step(self.app, x, overwatch.Task.submit) for x in names)
        workflow = self.define_waiting_step(self.app, "workflow", in_workflow)
        eager = self.define_waiting_step(overwatch.App(eager=True), "eager", overwatch.Task.submit)
        self.start_worker(self.app)
        self.assertRaises(overwatch.TaskFailedError, (failed := retries.submit(2)).result, WAIT)
        handles = [x.submit(3) for x in (tries, workflow, eager)]
        handles += [attempts.options(max_attempts=3).submit(1), failed.retry()]
        self.assertEqual([x.result(WAIT) for x in handles], [[True, 3, 1]] * 5)

    def test_a_later_try_of_a_step_keeps_a_task_whose_failure_it_has_not_read(self):
        ids, payout = [], self.app.task("payout")(lambda ctx: fail(TimeoutError()))

        def queue():
            ids.append(payout.submit().id)
            eventually(lambda: self.client.request("GET", f"/tasks/{ids[0]}")["status"] == "failed")
            if len(ids) > 1:
                self.client.handle(ids[0]).info()
            if len(ids) < 3:
                raise OSError("down")

        @self.app.task
        def close_month(ctx):
            ctx.step("queue", queue, retry={"max_attempts": 3, "base": 0})

        self.start_worker(self.app)
        close_month.submit().result(WAIT)
        self.assertEqual([x == ids[0] for x in ids], [True, True, False])

    def test_an_undo_replaces_every_task_that_has_failed(self):
        runs = []
        refund = self.app.task("refund")(lambda ctx: runs.append(ctx.id) or len(runs) > 1 or fail(OSError("down")))

        @self.app.task
        def refunded(ctx):
            ctx.step("charge", int, undo=lambda: refund.submit().result(WAIT))
            raise overwatch.NonRetryableError("sold out")

        self.start_worker(self.app)
        self.assertEqual((refunded.submit().wait_for_rollback(WAIT), len(set(runs))), ("done", 2))

    def test_a_draining_worker_releases_a_task_between_two_steps(self):
        """Its other branch waits, but the task must not."""
        calls, may_end = [], threading.Event()

        async def handler(ctx):
            async def branch():
                await ctx.step("first", lambda: calls.append("first") or may_end.wait(WAIT))
                await ctx.step("second", lambda: calls.append(f"second in {ctx.attempt}"))

            await asyncio.gather(branch(), ctx.wait_for_signal("go"))

        handle = self.app.task("drained")(handler).submit()
        on_drain, drains = Steps.on_drain, self.enter(mock.patch.object(Steps, "on_drain", autospec=True))
        drains.side_effect = lambda steps, _: (on_drain(steps, 0), may_end.set())  # as if its half had passed
        with overwatch.Worker(self.app, drain_timeout=WAIT, lease=WAIT):
            eventually(lambda: calls)
        self.assertEqual((calls, handle.info()["status"], handle.info()["failed_attempts"]), (["first"], "queued", 0))
        self.start_worker(self.app)
        eventually(lambda: calls == ["first", "second in 2"])
        handle.signal("go")
        handle.result(WAIT)

    def test_a_submit_outside_a_step_warns_only_in_a_task_with_steps(self):
        welcome = self.app.task("welcome")(lambda ctx: None)

        @self.app.task
        def trial(ctx, order):
            for call in order:
                welcome.submit() if call == "submit" else ctx.step("work", int)

        self.start_worker(self.app)
        for order, count in (["submit", "step"], 1), (["step", "submit", "submit"], 1), (["submit"], 0):
            (handle := trial.submit(order)).result(WAIT)
            self.assertEqual(["ctx.submit" in x for x in warnings(handle)], [True] * count)

    def test_an_id_of_another_task_type_is_refused(self):
        charge, receipt = (self.app.task(x)(lambda ctx: None) for x in ("charge", "receipt"))
        self.assertRaises(overwatch.ConflictError, receipt.options(id=charge.submit().id).submit)

    def test_a_result_follows_replacements_on_request(self):
        debounced = self.app.task("debounced", unique_key="a", on_conflict="replace")(lambda ctx, version: version)
        first, _, last = (debounced.submit(x) for x in range(3))
        self.assertEqual(self.client.handle(first.info()["replaced_by"]).info()["replaced_by"], last.id)
        self.assertRaises(overwatch.TaskCancelledError, first.result, WAIT)
        self.assertRaisesRegex(TimeoutError, last.id, first.result, 0.1, follow=True)
        self.start_worker(self.app)
        self.assertEqual(first.result(WAIT, follow=True), 2)


class WithoutNodeTest(TestCase):
    def setUp(self):
        self.app = overwatch.App()
        self.enter(mock.patch.object(logging.root, "handlers", [logging.NullHandler()]))

        @self.app.task(unique_key="ann")
        def chat(ctx):
            ctx.publish("answer", (text := ctx.wait_for_signal("message")))
            return 1 / len(text)

        self.chat = chat

    def test_an_untaken_signal_gives_a_warning_or_is_noted_on_the_error(self):
        def context(first):
            return FakeContext(queued_signals=[("message", first), ("message", "b")])

        self.assertWarnsRegex(UserWarning, "signal 'message'", run_task, self.app, self.chat.spec(), context("a"))
        run_task(self.app, self.chat.spec(), ctx := context("a"), allow_unsettled=True)
        self.assertEqual((unsettled(ctx.unsettled), ctx.published), ([("signal", "message", 1)], {"answer": "a"}))
        with self.assertRaises(ZeroDivisionError) as caught:
            run_task(self.app, self.chat.spec(), context(""))
        self.assertIn("signal 'message'", caught.exception.__notes__[0])

    def test_an_entity_gets_a_successor(self):
        ctx = FakeContext(queued_signals=[("message", "b")])
        run_task(self.app, self.chat.with_signal("message", "a").spec(), ctx)
        self.assertEqual([ctx.published, ctx.successor.published], [{"answer": "a"}, {"answer": "b"}])

    def test_an_eager_task_gets_its_signal_and_keeps_its_values(self):
        self.app.configure(eager=True)
        handle = self.chat.with_signal("message", "a").submit()
        self.assertEqual((handle.published("answer"), handle.published_values()), ("a", {"answer": "a"}))
        self.assertRaises(overwatch.NotFoundError, handle.published, "other")
        keyless = self.chat.options(unique_key="").with_signal("message")
        self.assertRaisesRegex(overwatch.InvalidRequestError, "unique_key", keyless.submit)

    def test_a_defer_that_keeps_failing_is_listed(self):
        task = self.app.task("leaks")(lambda ctx: ctx.defer("close", lambda: fail(OSError("down"))))
        self.assertRaisesRegex(AssertionError, "defer 'close'", run_task, self.app, task.spec())

    def test_defers_run_before_a_task_continues_as_new(self):
        closed = []

        @self.app.task
        def rounds(ctx, left):
            ctx.defer("close", lambda: closed.append(left))
            return left and ctx.continue_as_new(left=left - 1)

        run_task(self.app, rounds.spec(2))
        self.assertEqual(closed, [2, 1, 0])

    def test_sleeps_move_the_clock(self):
        @self.app.task
        def trial(ctx):
            start, days = ctx.now(), 0
            ctx.sleep_until("first", start + timedelta(days=1))
            while ctx.now() < start + timedelta(days=7):
                ctx.sleep("day", "1d")
                days += 1
            return days

        self.assertEqual(run_task(self.app, trial.spec()), 6)

    def test_mistakes_are_refused_with_their_fix(self):
        def reads_too_early(ctx):
            ctx.defer("close", lambda: server)
            server = ctx.step("open", int)

        async def forgets_to_await(ctx):
            ctx.publish("state", 1).close()

        mistakes = {
            "has no value yet": reads_too_early,
            "not awaited": forgets_to_await,
            "time zone": lambda ctx: ctx.sleep_until("then", datetime.now()),  # noqa: DTZ005
            "inside step": lambda ctx: ctx.step("work", ctx.now),
            "not JSON": lambda ctx: ctx.publish("state", object()),
            "submit it inside a step": lambda ctx: ctx.call("chat", self.chat.with_signal("message").spec()),
        }
        for index, (fix, handler) in enumerate(mistakes.items()):
            spec = self.app.task(f"mistake{index}")(handler).spec()
            self.assertRaisesRegex(overwatch.ReplayError, fix, run_task, self.app, spec)
