"""What middleware and submit hooks see, and where a logged traceback begins."""

import asyncio
import logging
import re
import time
import uuid
from decimal import Decimal

from support import ROOT, WAIT, NodeTestCase, eventually, fail, messages, overwatch

from overwatch.testing import replay_task, run_task  # isort: skip


def first_functions(text):
    """The function in the first frame of each traceback, which includes those of causes and of a group's members."""
    return re.findall(r"Traceback \(most recent call last\):\n.*, in (\S+)", text)


class ResultTest(NodeTestCase):
    def setUp(self):
        self.app = overwatch.App(self.node.url, timeout=WAIT)
        self.seen = []

        @self.app.middleware
        async def observe(ctx):
            before = ctx.result
            try:
                yield
            finally:
                self.seen.append((before, ctx.result))

    def test_middleware_sees_only_what_the_handler_returns(self):
        @self.app.task(max_attempts=2, retry={"base": 0})
        def blocking(ctx) -> Decimal:
            ctx.sleep("pause", 1.5)
            return Decimal("19.90") if ctx.failed_attempts else fail(OSError())

        @self.app.task
        async def on_loop(ctx):
            return {"document": 7}

        self.start_worker(self.app)
        on_loop.submit().result(WAIT)
        (handle := blocking.submit()).result(WAIT)
        without_result = [None] * (handle.info()["attempt"] - 1)
        self.assertEqual(self.seen, [(None, x) for x in [{"document": 7}, *without_result, Decimal("19.90")]])

    def test_an_eager_retry_and_its_replay_have_their_own_results(self):
        @self.app.middleware
        def refuse_first(ctx):
            yield
            if not self.seen:
                raise OSError

        task = self.app.task("total", max_attempts=2)(lambda ctx: ctx.step("sum", lambda: 5))
        self.app.configure(eager=True)
        self.assertEqual(task.submit().result(), 5)
        self.assertEqual(self.seen, [(None, 5)] * 3)

    def test_a_replay_of_a_waiting_task_passes_middleware_that_needs_the_result(self):
        @self.app.middleware
        def link(ctx):
            yield
            ctx.log(ctx.result["document"])

        task = self.app.task("waits")(lambda ctx: {"document": ctx.wait_for_signal("scanned")})
        self.start_worker(self.app)
        handle = task.submit()
        eventually(lambda: handle.info().get("waits_for"))
        self.assertEqual(replay_task(self.app, handle), [])

    def test_a_member_of_that_name_stays_the_applications_own(self):
        @self.app.task
        def assigns(ctx):
            ctx.result = "own"
            return "returned"

        self.assertEqual((run_task(self.app, assigns.spec()), self.seen), ("returned", [(None, "own")]))

    def test_a_submit_hook_gets_only_the_ids_of_the_migration_guide(self):
        [row] = (x for x in (ROOT / "docs/migrating.md").read_text().splitlines() if "`before_task_publish`" in x)
        newer, older, inside = re.findall(r"options\(id=(.*?)\)`", row)
        outside = newer if hasattr(uuid, "uuid7") else older
        ids, names = [], {"time": time, "uuid": uuid, "overwatch": overwatch}
        self.app.before_submit(lambda task: ids.append(task.get("id")))
        child = self.app.task("child")(lambda ctx: None)
        tries = iter([lambda: fail(OSError()), lambda: None])

        def submit():
            child.options(id=eval(inside, names)).submit()
            next(tries)()

        parent = self.app.task("parent")(lambda ctx: ctx.step("submit", submit, max_attempts=2, retry={"base": 0}))
        self.start_worker(self.app)
        chosen = child.options(id=eval(outside, names)).submit()
        parent.submit().result(WAIT)
        self.assertEqual(ids, [chosen.id, None, ids[2], ids[2]])
        self.client.handle(ids[2]).result(WAIT)

        in_order = []
        for options in (dict, lambda: {"id": eval(outside, names)}) * 3:
            time.sleep(0.002)  # ids have milliseconds
            in_order.append(child.options(tags=["ordered"], **options()).submit().id)
        self.assertEqual([x["id"] for x in self.client.list_tasks(tags="ordered")], in_order[::-1])


class TracebackTest(NodeTestCase):
    def setUp(self):
        self.app = overwatch.App(self.node.url, timeout=WAIT)

        @self.app.middleware
        def blocking_middleware(ctx):
            if ctx.payload.get("refused"):
                raise PermissionError
            yield

    def logged(self, spec):
        """Returns the tracebacks in the task log and in the worker's log."""
        with self.assertLogs("overwatch.worker", logging.ERROR) as logs:
            with overwatch.Worker(self.app, lease=WAIT):
                [handle] = self.app.client.submit_many([spec])
                self.assertRaises(overwatch.TaskFailedError, handle.result, WAIT)
        return "".join(messages(handle)), logs.output[0]

    def test_it_begins_at_the_handler_or_the_middleware(self):
        @self.app.task
        def in_thread(ctx, refused=False):
            ctx.step("divide", lambda: 1 / 0)

        @self.app.task
        async def on_loop(ctx):
            await asyncio.sleep(0)
            raise KeyError

        cases = {"in_thread": in_thread.spec(), "on_loop": on_loop.spec(), "blocking_middleware": in_thread.spec(True)}
        for name, spec in cases.items():
            for text in self.logged(spec):
                self.assertEqual(first_functions(text)[0], name, text)
                self.assertEqual("in <lambda>" in text, name == "in_thread", text)

    def test_so_do_those_of_its_causes(self):
        def clean_up(ctx, error):
            raise OSError

        @self.app.task(rollback=clean_up)
        def charge(ctx):
            raise KeyError

        for text in self.logged(charge.spec()):
            self.assertEqual(first_functions(text), ["charge", "clean_up"], text)
            self.assertIn("rollback failed", text)

    def test_so_does_that_of_a_stop_hook(self):
        @self.app.on_process_stop
        def close_pool():
            raise OSError

        self.app.task("idle")(lambda ctx: None)
        with self.assertLogs("overwatch.worker", logging.ERROR) as logs, overwatch.Worker(self.app, lease=WAIT):
            pass
        self.assertEqual(first_functions(logs.output[0]), ["close_pool"])
