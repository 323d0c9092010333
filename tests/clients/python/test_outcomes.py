"""Every attempt reports an outcome, and `retry_on` decides whether another one follows."""

import io
import logging
import traceback
import urllib.error

from support import WAIT, NodeTestCase, eventually, fail, messages, overwatch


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

        tasks = [self.app.task(f"replayed.{strict}".lower(), strict=strict)(handler) for strict in (False, True)]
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
