"""Every attempt reports an outcome, and `retry_on` decides whether another one follows."""

import io
import logging
import re
import traceback
import urllib.error

from support import WAIT, NodeTestCase, Proxy, eventually, fail, messages, overwatch


class ExitsInStr(Exception):
    def __str__(self):
        raise SystemExit


class NoAttributes(Exception):
    def __getattribute__(self, name):
        raise KeyError(name)


class NoDelay(overwatch.RetryAfterError):
    def __init__(self):
        pass


class Delegates(Exception):
    def __init__(self):
        self._response = io.StringIO()
        self.details = {"reason": "busy"}

    def __getattr__(self, name):
        return self.details[name] if name == "reason" else getattr(self._response, name)


def caused_by(cause):
    error = ValueError("outer")
    error.__cause__ = cause
    return error


def forbid_reads(method, path, _):
    """A fault for `Proxy`, as for a key with only the role `worker`."""
    is_read = method == "GET" and path.startswith("/tasks/")
    return {"error": {"code": "forbidden", "message": "forbidden"}} if is_read else None


class OutcomeTest(NodeTestCase):
    def failure(self, handle):
        self.assertRaises(overwatch.TaskFailedError, handle.result, WAIT)
        return handle.info()["error"]["message"], handle.info()["attempt"]

    def test_an_exception_that_cannot_be_printed_fails_its_attempt(self):
        errors = [ExitsInStr(), NoAttributes(), NoDelay(), caused_by(NoAttributes())]
        in_thread = self.app.task("in_thread", slots=1)(lambda ctx, index: fail(errors[index]))

        @self.app.task
        async def on_loop(ctx, index):
            raise errors[index]

        self.start_worker(self.app)
        for task in (in_thread, on_loop):
            for index in range(len(errors)):
                handle = task.submit(index)
                self.assertRegex(self.failure(handle)[0], "ExitsInStr|NoAttributes|NoDelay|outer|KeyError")
                self.assertIn("Traceback", messages(handle)[0])

    def test_a_log_filter_that_raises_does_not_lose_the_outcome(self):
        task = self.app.task("filtered")(lambda ctx: 1 / 0)
        self.start_worker(self.app)
        logger = logging.getLogger("overwatch.worker")
        logger.addFilter(broken := lambda record: "failed" not in record.msg or fail(KeyError()))
        self.addCleanup(logger.removeFilter, broken)
        self.assertIn("ZeroDivisionError", self.failure(task.submit())[0])

    def test_a_result_that_the_node_discards_is_logged_as_a_failure(self):
        @self.app.task(timeout=1)
        def late(ctx):
            eventually(lambda: self.client.handle(ctx.id).info()["status"] != "running")

        # Without heartbeats, the handler returns before the worker learns of the timeout.
        proxy = self.enter(Proxy(self.node.url, lambda _, __, body: 503 if b'"heartbeat"' in body else None))
        self.app.configure(proxy.url, timeout=WAIT)
        self.start_worker(self.app)
        with self.assertLogs("overwatch.worker", "ERROR") as logs:
            handle = late.submit()
            eventually(lambda: logs.output)
        self.assertRegex(logs.output[0], f"{handle.id}. failed: .*time")

    def test_a_worker_that_may_not_read_its_task_knows_the_last_attempt(self):
        seen = []

        @self.app.task(max_attempts=3, retry={"base": 0})
        def counted(ctx):
            seen.append((ctx.failed_attempts, ctx.max_attempts))
            raise OSError("down")

        handle = counted.submit()
        self.app.configure((proxy := self.enter(Proxy(self.node.url, forbid_reads))).url, timeout=WAIT)
        with self.assertLogs("overwatch.worker", "WARNING") as logs:
            self.start_worker(self.app)
            self.failure(handle)
        self.assertEqual(seen, [(0, 3), (1, 3), (2, 3)])
        self.assertEqual([x.levelname for x in logs.records], ["WARNING", "WARNING", "ERROR"])
        self.assertNotIn(("GET", f"/tasks/{handle.id}"), proxy.requests)

    def test_a_worker_that_may_not_read_its_task_knows_the_last_crash_of_a_child(self):
        proxy = self.enter(Proxy(self.node.url, forbid_reads))
        worker = self.spawn_worker(proxy.url, "--task-type=isolated")
        eventually(lambda: "attached as" in worker.output())
        self.failure(self.client.submit("isolated", {"action": "crash"}, max_attempts=2, retry={"base": 0}))
        eventually(lambda: "attempt 2 of" in worker.output())
        self.assertEqual(re.findall(r"(\w+) overwatch.worker: attempt", worker.output()), ["WARNING", "ERROR"])

    def test_an_eager_task_logs_its_failures_alike(self):
        task = overwatch.App(eager=True).task("eager", max_attempts=2)(lambda ctx: 1 / 0)
        with self.assertLogs("overwatch.worker") as logs:
            task.submit()
        self.assertEqual([(x.levelname, bool(x.exc_info)) for x in logs.records], [("WARNING", False), ("ERROR", True)])

    def test_a_replayed_error_can_be_printed_and_changed(self):
        def handler(ctx):
            seen = []
            for error in (urllib.error.HTTPError("/", 404, "Not Found", {}, io.BytesIO()), Delegates()):
                try:
                    ctx.step(type(error).__name__, lambda x=error: fail(x))
                except (urllib.error.HTTPError, Delegates) as caught:
                    caught.fp = "assigned"
                    seen += [type(error).__name__ in traceback.format_exception(caught)[-1], caught.fp, caught.reason]
            ctx.wait_for_signal("go")
            return seen

        self.make_lenient("replayed.lenient")
        tasks = [self.app.task(x)(handler) for x in ("replayed", "replayed.lenient")]
        self.start_worker(self.app)
        for handle in [task.submit() for task in tasks]:
            eventually(lambda x=handle: x.info()["waits_for"] or x.info()["error"])
            self.assertIsNone(handle.info()["error"])
            handle.signal("go")
            self.assertEqual(handle.result(WAIT), [True, "assigned", "Not Found", True, "assigned", "busy"])

    def test_stopping_is_true_only_when_it_is_set(self):
        ctx = overwatch.testing.FakeContext()
        self.assertFalse(ctx.stopping)
        ctx.stop()
        self.assertTrue(ctx.stopping)

    def test_retry_on_lists_the_exceptions_that_are_retried(self):
        errors = [ConnectionResetError(), overwatch.RetryAfterError("busy"), KeyError()]
        task = self.app.task("listed", retry_on=(OSError,), retry={"base": 0})(lambda ctx, i: fail(errors[i]))
        self.start_worker(self.app)
        handles = [*map(task.submit, range(3)), task.options(max_attempts=2).submit(0)]
        self.assertEqual([self.failure(x)[1] for x in handles], [4, 4, 1, 2])
        with self.assertRaisesRegex(TypeError, "retry_on of 'wrong' is 'OSError'; give an exception class"):
            self.app.task("wrong", retry_on="OSError")(lambda ctx: None)
