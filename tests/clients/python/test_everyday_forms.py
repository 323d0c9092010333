"""Handlers without a context, `delay`, direct calls and eager mode."""

import asyncio
import uuid
from decimal import Decimal

from support import TestCase, fail, messages, overwatch

from overwatch.fastapi import lifespan  # isort: skip


class FormsTest(TestCase):
    def setUp(self):
        self.app = overwatch.App(self.dead_url(), optional_context=True, eager=True, timeout=0.1)

    def test_a_handler_gets_the_context_only_if_it_asks(self):
        @self.app.task
        def add(x: Decimal, y: Decimal = Decimal(1)) -> Decimal:
            return x + y

        @self.app.task
        def annotated(task: overwatch.Context, x):
            return task.task_type

        @self.app.task
        async def quoted(task: "overwatch.AsyncContext"):
            return task.task_type

        named, empty = self.app.task("named")(lambda ctx: ctx.task_type), self.app.task("empty")(lambda: "empty")
        self.assertEqual(add.spec(Decimal(2)).payload, {"x": "2"})
        self.assertEqual([add.delay(Decimal(2)).get(), add(2, y=3), add.options(priority="low")(1)], [3, 5, 2])
        handles = [annotated.delay(1), quoted.delay(), named.delay(), empty.delay()]
        self.assertEqual([x.get(timeout=0) for x in handles], ["annotated", "quoted", "named", "empty"])

    def test_without_the_option_the_first_parameter_is_the_context_whatever_its_name(self):
        app = overwatch.App(eager=True)
        add = app.task("add")(lambda x, y: [x.task_type, y])
        self.assertEqual(add.delay(2).get(), ["add", 2])
        for mistake in (lambda: add.delay(1, 2), lambda: app.task("empty")(lambda: None)):
            self.assertRaisesRegex(TypeError, "optional_context=True", mistake)

    def test_an_eager_task_makes_its_attempts_and_keeps_its_steps(self):
        effects = []

        @self.app.task(retry_on=OSError, max_attempts=3)
        def flaky(ctx, failures):
            return fail(OSError()) if ctx.attempt <= failures else ctx.attempt

        @self.app.task(retry_on=OSError)
        def order(ctx, error):
            ctx.step("charge", lambda: effects.append("charge"), undo=lambda: effects.append("refund"))
            ctx.log(f"child: {ctx.call('child', flaky.spec(2))}")
            raise {"listed": OSError, "other": KeyError}[error]("lost")

        for error, attempts in (("listed", 4), ("other", 1)):
            effects.clear()
            handle = order.delay(error)
            self.assertRaisesRegex(overwatch.TaskFailedError, "Error: .?lost", handle.get)
            self.assertEqual((handle.info()["attempt"], effects), (attempts, ["charge", "refund"]))
            self.assertEqual((handle.ready(), handle.cancel(), handle.wait_for_rollback()), (True, False, "done"))
            self.assertEqual(messages(handle)[0], "child: 3")
            self.assertIn("Traceback", messages(handle)[-1])

    def test_every_kind_of_submit_is_eager_and_passes_the_hooks(self):
        self.app.before_submit(lambda task: task["context"].update(user="ann"))
        inner = self.app.task("inner")(lambda ctx: [ctx.id, ctx.context["user"]])
        outer = self.app.task("outer")(lambda: inner.delay().get()[1])

        async def on_loop():
            async with lifespan(self.app)(None):
                return await (await outer.submit_async()).result()

        self.assertEqual([asyncio.run(on_loop()), self.app.client.submit("outer").result()], ["ann", "ann"])
        [handle] = self.app.client.submit_many([inner.options(id=(chosen := str(uuid.uuid4()))).spec()])
        self.assertEqual([handle.result(), self.app.client.handle(chosen).result()], [[chosen, "ann"]] * 2)

    def test_what_needs_a_cluster_is_refused_until_the_switch_is_off(self):
        task = self.app.task("one")(lambda: None)
        for error, pattern, action in (
            (overwatch.OverwatchError, "needs a cluster", self.app.client.status),
            (overwatch.OverwatchError, "needs a cluster", self.app.client.events),
            (overwatch.InvalidRequestError, "no task type 'two'", lambda: self.app.client.submit("two")),
            (ValueError, "the app is eager", lambda: overwatch.Worker(self.app)),
            (TypeError, "eager must be True or False, not 'no'", lambda: overwatch.App(eager="no")),
        ):
            self.assertRaisesRegex(error, pattern, action)
        self.app.configure(self.dead_url(), timeout=0.1)
        self.assertRaises(overwatch.UnavailableError, task.delay)
