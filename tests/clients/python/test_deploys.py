"""A bad deploy repeats no effect and undoes nothing. Each fix follows the error literally."""

import asyncio
import contextlib
import uuid
from collections.abc import Callable, Iterator
from typing import Any, Literal

from support import WAIT, NodeTestCase, TestCase, eventually, overwatch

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
