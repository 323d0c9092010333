"""A bad deploy repeats no effect and undoes nothing. Each fix follows the error literally."""

import asyncio
import contextlib
import uuid
from collections.abc import Callable, Iterator
from typing import Any, Literal

from support import WAIT, NodeTestCase, TestCase, eventually, fail, messages, overwatch

from overwatch._text import digest  # isort: skip
from overwatch.testing import FakeContext, record_submits, replay_task, run_task  # isort: skip

Handler = Callable[[Any], object]


def go(ctx: Any) -> object:
    return ctx.wait_for_signal("go")


def in_turn(*parts: Handler) -> Handler:
    return lambda ctx: [part(ctx) for part in parts] and None


class OrderTestCase(NodeTestCase):
    """One task, whose handler a test replaces."""

    def setUp(self) -> None:
        super().setUp()
        self.effects: list[str] = []
        self.handler: Handler = print
        self.name = self._testMethodName[5:50]
        self.voucher = self.app.task(f"{self.name}.voucher")(lambda ctx, **payload: None)
        self.task = self.app.task(self.name, retry={"base": 0}, **self.definition())(lambda ctx: self.handler(ctx))
        self.start_worker(self.app)

    def definition(self) -> dict[str, Any]:
        return {}

    def effect(self, text: str) -> Callable[[], str]:
        return lambda: self.effects.append(text) or text

    def step(self, name: str, **options: Any) -> Handler:
        return lambda ctx: ctx.step(name, self.effect(name), **options)

    def charge(self, ctx: Any) -> object:
        return ctx.step("charge", self.effect("charge"), undo_by_key=self.effect("refund"))

    def vouchers(self) -> int:
        return len(list(self.client.list_tasks(task_type=self.voucher.task_type)))

    def submit(self, handler: Handler, **options: Any) -> None:
        self.handler = handler
        self.handle = self.task.options(**options).submit()

    def begin(self, handler: Handler, **options: Any) -> None:
        """Runs the handler until it waits for the signal `go`."""
        self.submit(handler, **options)
        eventually(lambda: self.handle.info()["waits_for"] == "signal:go")

    def wake(self, handler: Handler) -> None:
        self.handler = handler
        self.handle.signal("go")

    def retry(self, handler: Handler, force: bool = False) -> None:
        self.handler = handler
        self.handle = self.handle.retry(force=force)

    def assert_held(self, message: str) -> None:
        self.assertRaisesRegex(overwatch.TaskHeldError, message, self.handle.result, WAIT)

    def assert_completes(self, *effects: str) -> None:
        self.handle.result(WAIT)
        self.assertEqual(self.effects, list(effects))


class SignalTypeTest(OrderTestCase):
    def count(self, annotation: Any) -> Handler:
        return lambda ctx: ctx.step("pack", self.effect(repr(ctx.wait_for_signal("count", type=annotation))))

    def test_a_string_for_an_integer_is_set_aside_by_force(self) -> None:
        self.submit(self.count(int))
        for data in "three", 3:
            self.handle.signal("count", data)
        self.assert_held("expected int, not 'three'.*with `force`")
        self.retry(self.handler, force=True)
        self.assert_completes("3")

    def test_a_signal_that_an_earlier_attempt_has_accepted_stays_so(self) -> None:
        self.submit(in_turn(self.count(Any), go))
        self.handle.signal("count", "three")
        eventually(lambda: self.handle.info()["waits_for"] == "signal:go")
        self.wake(in_turn(self.count(int), go))
        self.assert_completes("'three'")

    def test_a_wait_that_a_deploy_adds_is_checked(self) -> None:
        self.begin(in_turn(lambda ctx: ctx.sleep("nap", 0), go))
        self.handle.signal("count", "three")
        self.wake(in_turn(self.count(int), lambda ctx: ctx.sleep("nap", 0), go))
        self.assert_held("The signal stays queued")


class PlainSubmitTest(OrderTestCase):
    def test_a_replay_is_held_until_the_submit_is_behind_a_version(self) -> None:
        def plain(ctx: Any) -> None:
            with contextlib.suppress(Exception):
                self.voucher.submit()

        def as_advised(ctx: Any) -> None:
            if ctx.version("voucher"):
                ctx.submit("voucher", self.voucher.spec())

        self.begin(in_turn(plain, go, self.step("ship")))
        self.assertRegex(str(replay_task(self.app, self.handle)), "already submitted")
        self.wake(self.handler)
        self.assert_held("this task has already submitted it; put `ctx.submit` behind `ctx.version`")
        self.retry(in_turn(as_advised, go, self.step("ship")))
        self.assert_completes("ship")
        self.assertEqual(self.vouchers(), 1)
        self.begin(self.handler)
        self.wake(self.handler)
        self.assert_completes("ship", "ship")
        self.assertEqual(self.vouchers(), 2)

    def test_batches_and_workflows(self) -> None:
        submits: list[Handler] = [
            lambda _: self.client.submit_many([self.voucher.spec()]),
            lambda _: self.client.submit_workflow("welcome", {"voucher": self.voucher.spec()}),
        ]
        for count, submit in enumerate(submits, 1):
            self.begin(in_turn(submit, go))
            self.wake(self.handler)
            self.assert_held("already submitted")
            self.assertEqual(self.vouchers(), count)

    def test_a_branch_whose_sibling_has_the_newest_record(self) -> None:
        async def welcome(ctx: Any) -> None:
            await ctx.step("greet", self.effect("greet"))
            await self.app.async_client.submit(self.voucher.task_type)
            await ctx.wait_for_signal("go")

        def pack() -> None:
            eventually(lambda: "go" in [x["name"] for x in self.handle.steps()])

        async def handler(ctx: Any) -> None:
            await asyncio.gather(ctx.step("pack", pack, max_attempts=9, retry={"base": 0.05}), welcome(ctx))

        self.begin(handler)
        self.wake(handler)
        self.assert_held("already submitted")
        self.assertEqual(self.vouchers(), 1)

    def test_submits_that_a_replay_may_make(self) -> None:
        own_id = str(uuid.uuid4())

        def handler(ctx: Any) -> None:
            self.voucher.options(id=own_id).submit()
            self.voucher.options(unique_key="once", unique_for="1h").submit()
            self.voucher.options(unique_key="entity").with_signal("add", message_id="first").submit()
            go(ctx)
            self.voucher.submit()

        self.begin(handler)
        self.wake(handler)
        self.assert_completes()
        self.assertEqual(self.vouchers(), 4)

    def test_a_rollback_finds_the_undo_after_a_submit(self) -> None:
        self.begin(in_turn(lambda _: self.voucher.submit(), self.charge, go))
        self.handle.cancel()
        self.assertEqual((self.handle.wait_for_rollback(WAIT), self.effects), ("done", ["charge", "refund"]))


class ProgrammingErrorTest(OrderTestCase):
    def definition(self) -> dict[str, Any]:
        return {"rollback": lambda *_: self.effects.append("hook"), "retry_on": NameError, "max_attempts": 1}

    def raises(self, error: Exception) -> Handler:
        return lambda _: fail(error)

    def assert_rolls_back(self, *effects: str) -> None:
        self.handle.wait_for_rollback(WAIT)
        self.assertEqual(self.effects, list(effects))
        self.effects.clear()

    def test_only_the_last_attempt_is_held_and_a_retry_finishes_it(self) -> None:
        self.begin(in_turn(self.charge, go), max_attempts=3)
        self.wake(in_turn(self.charge, go, self.raises(NameError("parcle"))))
        self.assert_held("parcle")
        self.assertEqual(self.handle.info()["failed_attempts"], 3)
        self.assertIn("Deploy a fix and retry it, or cancel it", str(messages(self.handle)))
        self.retry(in_turn(self.charge, go, self.step("ship")))
        self.assert_completes("charge", "hook", "hook", "ship")

    def test_each_kind_is_held_until_a_cancel_undoes_it(self) -> None:
        errors = UnboundLocalError(), AttributeError(), ModuleNotFoundError(), TypeError(), KeyError()
        in_a_step: Handler = lambda ctx: ctx.step("ship", lambda: fail(TypeError()))  # noqa: E731
        for mistake in (*map(self.raises, errors), in_a_step):
            self.submit(in_turn(self.charge, mistake))
            self.assert_held("Error")
            self.assertEqual(self.effects, ["charge"])
            self.handle.cancel()
            self.assert_rolls_back("charge", "hook", "refund")

    def test_an_error_that_is_not_retried_is_held_at_once(self) -> None:
        self.submit(in_turn(self.charge, self.raises(TypeError())), max_attempts=3)
        self.assert_held("TypeError")
        self.assertEqual((self.handle.info()["attempt"], self.effects), (1, ["charge"]))

    def test_other_errors_start_the_undos(self) -> None:
        def deliberate(_: Any) -> None:
            raise overwatch.NonRetryableError("no such article") from KeyError()

        in_a_step: Handler = lambda ctx: ctx.step("ship", lambda: fail(KeyError()))  # noqa: E731
        for failure in self.raises(ValueError()), deliberate, in_a_step:
            self.submit(in_turn(self.charge, failure))
            self.assert_rolls_back("charge", "hook", "refund")

    def test_a_task_that_owes_no_undo_fails(self) -> None:
        def handler(ctx: Any) -> None:
            ctx.defer("close", self.effect("close"))
            with contextlib.suppress(overwatch.Refused):
                ctx.step("charge", lambda: fail(overwatch.Refused()), undo_by_key=self.effect("refund"))
            ctx.step("mail", self.effect("mail"))
            raise NameError

        self.submit(handler)
        self.assert_rolls_back("mail", "hook", "close")

    def test_a_child_to_undo_counts(self) -> None:
        child: Handler = lambda ctx: ctx.submit("book", self.voucher.spec(), undo_with_parent=True)  # noqa: E731
        self.submit(in_turn(child, self.raises(NameError("parcle"))))
        self.assert_held("parcle")

    def test_a_mistake_in_middleware(self) -> None:
        self.begin(in_turn(self.charge, go))

        @self.app.middleware
        def broken(ctx: Any) -> Iterator[None]:
            yield ctx.tenant

        self.wake(self.handler)
        self.assert_held("tenant")
        self.assertEqual(self.effects, ["charge"])

    def test_a_rollback_task_is_not_held(self) -> None:
        undos = [self.effect("refund"), lambda: fail(NameError())]
        self.begin(in_turn(self.step("charge", undo=lambda: undos.pop()()), go))
        self.handle.cancel()
        self.assert_rolls_back("charge", "hook", "refund")

    def test_run_task_does_not_undo(self) -> None:
        self.handler = in_turn(self.charge, self.raises(NameError()))
        self.assertRaises(NameError, run_task, self.app, self.task.options(max_attempts=2).spec())
        self.assertEqual(self.effects, ["charge", "hook"])


class RenameTest(OrderTestCase):
    def deploy(self, old: list[Handler], new: list[Handler]) -> None:
        self.effects.clear()
        self.begin(in_turn(*old, go))
        self.wake(in_turn(*new, go))

    def check(self, **options: Any) -> Handler:
        """A new step whose result no placeholder can replace."""
        return lambda ctx: str(self.step("check", **options)(ctx))

    def test_each_way_on_finishes_the_held_task(self) -> None:
        old, new = self.step("charge"), self.step("charge-card")
        ways: list[tuple[list[Handler], list[str]]] = [
            ([old], ["charge"]),
            ([lambda ctx: (new if ctx.version("card") else old)(ctx)], ["charge"]),
            ([old, new], ["charge", "charge-card"]),
        ]
        for fixed, effects in ways:
            self.deploy([old], [new])
            self.assert_held("'charge-card'.*'charge'.*keep the old name.*`ctx.version`.*call the old name first")
            self.assertEqual([x["name"] for x in self.handle.steps() if x["kind"] == "run"], ["charge"])
            self.retry(in_turn(*fixed, go))
            self.assert_completes(*effects)

    def test_renamed_children_and_loops(self) -> None:
        spec = self.voucher.spec()
        calls: list[Callable[[str], Handler]] = [
            lambda name: lambda ctx: ctx.call(name, spec),
            lambda name: lambda ctx: ctx.submit(name, spec),
            lambda name: lambda ctx: ctx.map(name, [spec], item=7),
            lambda name: in_turn(*(self.step(name, item=x) for x in "ab")),
        ]
        for call in calls:
            self.deploy([call("old")], [call("new")])
            self.assert_held("'new.*'old")
        self.assertEqual((self.vouchers(), self.effects), (3, ["old", "old"]))

    def test_a_retry_whose_newest_step_is_renamed_in_a_long_loop(self) -> None:
        outage = in_turn(self.step("charge", item=0), lambda _: fail(OSError()))
        self.submit(outage)
        self.assertRaises(overwatch.TaskFailedError, self.handle.result, WAIT)
        self.retry(in_turn(*(self.step("charge-card", item=x) for x in range(2000))))
        self.assert_held("'charge-card.0.'.*'charge.0.'")
        self.assertEqual(self.effects, ["charge"])

    def test_a_new_wait_does_not_hide_a_rename(self) -> None:
        self.deploy([self.step("charge")], [lambda ctx: ctx.sleep("nap", 0), self.step("charge-card")])
        self.assert_held("'nap'.*'charge'")

    def test_inserting_reordering_and_removing_stay_free(self) -> None:
        a, b, c = map(self.step, "abc")
        for new, added in ([c, a, b], "c"), ([b, c, a], "c"), ([b, a], ""), ([b], ""), ([a], ""):
            self.deploy([a, b], new)
            self.assert_completes("a", "b", *added)

    def test_a_new_step_that_guards_the_stored_ones(self) -> None:
        self.deploy([self.charge], [lambda ctx: ctx.step("is fraud", bool) and fail(OSError()), self.charge])
        self.assert_completes("charge")

    def test_a_replay_that_needs_the_new_result(self) -> None:
        self.deploy([self.charge], [self.check(), self.charge])
        self.assert_held("'check'.*'charge'.*`ctx.version`")
        self.retry(in_turn(lambda ctx: ctx.version("check") and self.check()(ctx), self.charge, go))
        self.assert_completes("charge")
        self.deploy([self.charge], [self.check(item=1), self.charge])
        self.assert_completes("charge", "check")
        self.deploy([self.charge], [self.check(item=1), self.step("charge-card")])
        self.assert_held("'charge-card'.*'charge'")

    def test_a_loop_in_another_order_whose_entries_have_different_steps(self) -> None:
        def loop(*customers: str) -> Handler:
            def handler(ctx: Any) -> None:
                for x in customers:
                    self.step(f"mail {x}", item=x)(ctx)
                    if x == "bob":
                        ctx.wait_for_signal("go", item=x)

            return handler

        self.begin(loop("ann", "bob", "cy"))
        self.wake(loop("cy", "bob", "ann"))
        self.assert_completes("mail ann", "mail bob", "mail cy")

    def test_a_new_step_before_concurrent_ones(self) -> None:
        def handler(*added: str) -> Handler:
            async def branch(ctx: Any) -> None:
                for name in "a", "b":
                    await self.step(name)(ctx)
                await go(ctx)

            async def run(ctx: Any) -> None:
                for name in added:
                    await self.step(name)(ctx)
                is_last = lambda: self.effects[-1:] == ["b"] and "go" in str(list(self.handle.steps()))  # noqa: E731
                await asyncio.gather(ctx.step("slow", lambda: eventually(is_last)), branch(ctx))

            return run

        self.begin(handler())
        self.wake(handler("new"))
        self.assert_completes("a", "b", "new")

    def test_a_new_step_before_a_branch_that_has_failed(self) -> None:
        async def branch(ctx: Any) -> None:
            await asyncio.sleep(0.1)
            await self.step("pack")(ctx)

        def mail() -> None:
            eventually(lambda: self.effects)
            if "new" not in self.effects:
                raise OSError

        async def handler(ctx: Any) -> None:
            if ctx.attempt > 1:
                await self.step("new")(ctx)
            await asyncio.gather(ctx.step("mail", mail, undo_by_key=print), branch(ctx))

        self.submit(handler, max_attempts=2)
        self.assert_completes("pack", "new")

    def test_looking_ahead_sends_and_changes_nothing(self) -> None:
        tracker = self.app.task(f"{self.name}.tracker")(lambda ctx: None).submit()

        def handler(ctx: Any) -> None:
            if ctx.attempt > 1 and ctx.step("is fraud", bool):
                tracker.signal("alarm")
                self.voucher.options(id=str(uuid.uuid4())).submit()
                tracker.cancel()
            self.charge(ctx)
            go(ctx)

        def mutating(ctx: Any) -> None:
            items, note = ctx.step("items", lambda: ["a", "b"]), ctx.payload.pop("note")
            items.pop()
            if ctx.attempt > 1:
                self.step("new")(ctx)
            self.charge(ctx)
            go(ctx)
            self.effects.extend([*items, note])

        for each in handler, mutating:
            self.effects.clear()
            self.handler, self.handle = each, self.client.submit(self.name, {"note": "fragile"})
            eventually(lambda: self.handle.info()["waits_for"] == "signal:go")
            self.wake(each)
            self.handle.result(WAIT)
        self.assertEqual(self.effects, ["charge", "new", "a", "fragile"])
        self.assertEqual((list(tracker.steps()), tracker.info()["status"], self.vouchers()), ([], "queued", 0))


class SentSignalTest(OrderTestCase):
    def setUp(self) -> None:
        super().setUp()
        self.tracker = self.app.task(f"{self.name}.tracker")(lambda ctx: None).submit()

    def send(self, state: str) -> Handler:
        return lambda _: self.tracker.signal("state", state)

    def received(self) -> list[str]:
        return [x["result"] for x in self.tracker.steps()]

    def test_without_steps_each_attempt_and_retry_sends_again(self) -> None:
        handler = in_turn(lambda ctx: ctx.publish("state", 1), self.send("busy"), lambda ctx: 1 / (ctx.attempt - 1))
        self.submit(handler, max_attempts=2)
        self.assert_completes()
        self.retry(handler)
        self.assert_completes()
        self.handler = self.send("busy")
        self.assertEqual(replay_task(self.app, self.handle), [])
        self.assertEqual(self.received(), ["busy"] * 4)

    def test_the_run_that_stores_the_first_step_fixes_the_ids(self) -> None:
        def handler(*last: Handler) -> Handler:
            outage: Handler = lambda ctx: ctx.attempt == 1 and not last and fail(OSError())  # noqa: E731
            return in_turn(self.send("busy"), outage, self.step("pack"), self.send("packed"), go, *last)

        self.begin(handler(), max_attempts=2)
        self.wake(handler(lambda _: fail(OSError())))
        self.assertRaises(overwatch.TaskFailedError, self.handle.result, WAIT)
        self.retry(handler(self.charge, lambda _: fail(overwatch.NonRetryableError())))
        self.assertEqual(self.handle.wait_for_rollback(WAIT), "done")
        self.assertEqual((self.effects, self.received()), (["pack", "charge", "refund"], ["busy", "busy", "packed"]))

    def test_a_task_of_the_previous_release_keeps_its_ids(self) -> None:
        self.begin(go)
        earlier_id = digest([self.handle.id, "handler", self.tracker.id, "state", "busy"]) + "-1"
        self.tracker.signal("state", "busy", message_id=earlier_id)
        self.wake(in_turn(self.send("busy"), go))
        self.assert_completes()
        self.assertEqual(self.received(), ["busy"])


class TestRunnerTest(TestCase):
    def run_handler(self, handler: Handler, **context: Any) -> Any:
        app = overwatch.App()
        return run_task(app, app.task("test")(lambda ctx: handler(ctx)).spec(), FakeContext(**context))

    def test_the_plain_types_of_signals(self) -> None:
        cases: list[tuple[Any, list[Any], list[Any]]] = [
            (int, [3], ["3", 3.5, True, None]),
            (float, [3, 3.5], ["3.5", False]),
            (bool, [False], [0, "no"]),
            (str | None, ["a", None], [1]),
            (list[int], [[], [1]], [1, ["1"], {}]),
            (dict[str, Any], [{"a": None}], [[]]),
            (Literal["yes", "no"], ["no"], ["maybe"]),
        ]
        for annotation, fitting, others in cases:
            waits: list[Handler] = [
                lambda ctx, x=annotation: ctx.wait_for_signal("data", type=x),
                lambda ctx, x=annotation: ctx.wait_for_first("first", signals={"data": x}).value,
            ]
            for wait in waits:
                with self.subTest(annotation):
                    self.assertEqual([self.run_handler(wait, signals={"data": x}) for x in fitting], fitting)
                    for data in others:
                        self.assertRaises(overwatch.ReplayError, self.run_handler, wait, signals={"data": data})

    def test_a_plain_submit_before_a_step(self) -> None:
        app = overwatch.App()
        handler = in_turn(lambda _: app.client.submit("voucher"), lambda ctx: ctx.sleep("reminder", "1d"))
        with record_submits(app) as submits:
            self.assertRaisesRegex(overwatch.ReplayError, "already submitted", self.run_handler, handler)
        self.assertEqual(len(submits), 1)

    def test_a_step_that_a_cancel_would_skip(self) -> None:
        effects = []

        def delete() -> None:
            effects.append("delete")

        def in_finally(ctx: Any) -> None:
            ctx.sleep("boot", 1)
            try:
                ctx.sleep("review", "1d")
            finally:
                ctx.step("delete", delete)

        async def in_a_branch(ctx: Any) -> None:
            try:
                await asyncio.gather(ctx.step("build", list), ctx.sleep("review", "1d"))
            finally:
                await ctx.step("delete", delete)

        @contextlib.contextmanager
        def server(ctx: Any) -> Iterator[None]:
            try:
                yield
            finally:
                ctx.step("delete", delete)

        def in_a_manager(ctx: Any) -> None:
            with server(ctx):
                ctx.sleep("review", "1d")

        def without_a_wait(ctx: Any) -> None:
            ctx.sleep("boot", 1)
            with server(ctx):
                ctx.step("build", list)
            ctx.sleep("review", "1d")

        def as_advised(ctx: Any) -> None:
            ctx.defer("delete", delete)
            for _ in range(500):
                ctx.sleep("review", "1d")

        for handler in in_finally, in_a_branch, in_a_manager:
            with self.assertRaisesRegex(overwatch.ReplayError, "step 'delete' is in a `finally`.*use `ctx.defer`"):
                self.run_handler(handler)
        self.run_handler(without_a_wait)
        self.run_handler(as_advised)
        self.assertEqual(effects, ["delete"] * 5)

    def test_supplied_steps_are_no_rename(self) -> None:
        handler: Handler = lambda ctx: f"{ctx.step('charge', lambda: 'paid')}, {ctx.step('ship', str)}"  # noqa: E731
        self.assertEqual(self.run_handler(handler, steps={"ship": "shipped"}), "paid, shipped")
