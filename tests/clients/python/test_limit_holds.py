"""A handler that gets a 429 holds the limit of its task."""

import time

from support import WAIT, NodeTestCase, fail, overwatch


class LimitHoldTest(NodeTestCase):
    def test_a_hold_spends_no_attempt_and_delays_the_next(self):
        def call_service(ctx):
            starts.append(time.monotonic())
            if len(starts) < 3:
                self.app.client.handle(ctx.id).hold_limit(0.3)
                raise overwatch.RetryAfterError("HTTP 429")
            return "sent"

        async def in_a_step(ctx):
            return await ctx.step("send", lambda: call_service(ctx))

        tasks = [self.app.task(max_attempts=1, rate={"key": "a", "limit": 100})(x) for x in (call_service, in_a_step)]
        self.start_worker(self.app)
        for task in tasks:
            starts = []
            self.assertEqual(task.submit().result(WAIT), "sent")
            self.assertGreater(starts[2] - starts[0], 0.5)

    def test_another_error_or_a_missing_hold_spends_the_attempt(self):
        @self.app.task(max_attempts=1, rate={"key": "b", "limit": 100})
        def send(ctx, holds):
            if holds:
                self.app.client.handle(ctx.id).hold_limit(0.01)
            fail(ValueError("broken") if holds else overwatch.RetryAfterError("HTTP 429"))

        self.start_worker(self.app)
        for holds in (True, False):
            with self.assertRaises(overwatch.TaskFailedError):
                send.submit(holds).result(WAIT)
