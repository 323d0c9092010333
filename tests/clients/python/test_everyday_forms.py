"""Handlers without a context, `delay`, direct calls and eager mode."""

import asyncio
import uuid
from datetime import datetime, timedelta, timezone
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
            raise {"listed": OSError, "other": ValueError}[error]("lost")

        for error, attempts in (("listed", 4), ("other", 1)):
            effects.clear()
            handle = order.delay(error)
            self.assertRaisesRegex(overwatch.TaskFailedError, "Error: .?lost", handle.get)
            self.assertEqual((handle.info()["attempt"], effects), (attempts, ["charge", "refund"]))
            self.assertEqual((handle.ready(), handle.cancel(), handle.wait_for_rollback()), (True, False, "done"))
            self.assertEqual(messages(handle)[0], "child: 3")
            self.assertIn("Traceback", messages(handle)[-1])

    def test_an_eager_task_has_every_field(self):
        @self.app.task(subsystem="scans", tags=["pdf"])
        def scan(ctx, fails):
            ctx.progress(50, "page 1 of 2")
            return fail(OSError()) if fails else None

        for fails, percent in ((True, 50), (False, 100)):
            info = scan.delay(fails).info()
            self.assertEqual(overwatch.TaskInfo.__required_keys__ - info.keys(), set())
            self.assertEqual(info["progress"], {"percent": percent, "message": "page 1 of 2"})
            self.assertEqual((info["subsystem"], info["tags"], info["priority"]), ("scans", ["pdf"], "normal"))
            self.assertGreater(info["execution_time"], 0)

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

    def test_apply_async_takes_arguments_and_a_start_time(self):
        add, noon = self.app.task("add")(lambda x, y=0: x + y), datetime(2030, 1, 1, 12)
        self.assertEqual([add.apply_async((1, 2)).get(), add.apply_async(kwargs={"x": 4}).get()], [3, 4])
        for timing, expected in (
            ({"countdown": 1.5}, "+1500ms"),
            ({"countdown": -1}, "+0ms"),
            ({"eta": noon}, "2030-01-01T12:00:00+00:00"),
            ({"eta": noon.replace(tzinfo=timezone(timedelta(hours=2)))}, "2030-01-01T10:00:00+00:00"),
        ):
            info = add.apply_async([1], {"y": 2}, priority="high", **timing).info()
            self.assertEqual((info["scheduled_at"], info["priority"], info["result"]), (expected, "high", 3))
        for mistake, message in (
            ({"args": "ab"}, "args must be a list or a tuple, not 'ab'"),
            ({"args": 7}, "args must be a list or a tuple, not 7"),
            ({"countdown": "1m"}, "countdown must be a number of seconds"),
            ({"eta": 60}, "eta must be a datetime"),
            ({"countdown": 1, "eta": noon}, "give only one"),
            ({"queue": "mail"}, "unknown task option 'queue'; use `subsystem`"),
            ({"task_id": "page"}, "use `unique_key`.*reuses an `id` runs nothing"),
            ({"retry": False}, "retry is False, but it sets the task's backoff.*remove it"),
            ({"link": add}, "unknown task option 'link'; use `ctx.call`"),
            ({"colour": 1}, "unknown task option 'colour'; the options are"),
        ):
            self.assertRaisesRegex((TypeError, ValueError), message, add.apply_async, **mistake)

    def test_the_options_of_a_task_and_a_submit_replace_the_apps_defaults(self):
        app = overwatch.App(eager=True, defaults={"timeout": 60, "max_attempts": 2, "retry": {"base": 5}})
        plain = app.task("plain", retry_on=OSError)(lambda ctx: None)
        own = app.task("own", timeout=1, retry={"max_attempts": 7})(lambda ctx: None)
        sent = [x.submit().info() for x in (plain, own, own.options(max_attempts=9))]
        expected = [(timeout, {"base": 5, "max_attempts": limit}) for timeout, limit in ((60, 2), (1, 7), (1, 9))]
        self.assertEqual([(x["timeout"], x["retry"]) for x in sent], expected)
        for mistake, message in (
            ({"defaults": {"time_limit": 1}}, "defaults has an unknown task option 'time_limit'"),
            ({"defaults": {"id": "7"}}, "each task needs its own"),
            ({"imports": "shop.emails"}, "imports must be a list of module names"),
        ):
            self.assertRaisesRegex((TypeError, ValueError), message, overwatch.App, **mistake)

    def test_a_member_that_middleware_assigns_wins(self):
        names = [x for x in vars(overwatch.Context) if x[0] != "_"] + ["retry"]

        @self.app.middleware
        def assign(ctx):
            for name in set(names) - {"log"}:
                setattr(ctx, name, name)
            yield

        def handler(ctx):
            return fail(OSError()) if ctx.attempt == 1 else [x for x in names if getattr(ctx, x) != x]

        self.assertEqual(self.app.task("members", max_attempts=2)(handler).delay().get(), ["log"])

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
