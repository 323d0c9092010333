"""Middleware that awaits, around every kind of handler and in every place where one runs."""

import asyncio

from support import WAIT, NodeTestCase, eventually, messages, overwatch

import sessions_app  # isort: skip

COMMITTED = ["outer", "open", "inner", "commit"]


class AsyncMiddlewareTest(NodeTestCase):
    def check(self, client):
        for kind in ("on_loop", "blocking"):
            with self.subTest(kind):
                handle = client.submit(kind)
                self.assertEqual((handle.result(WAIT), messages(handle)), ("session", COMMITTED))
                self.assertIsNone(client.submit(kind, {"error": "KeyError"}).result(WAIT), "the middleware catches it")
                for payload in ({"error": "OSError"}, {"error": "SystemExit"}, {"refused": True}):
                    expected = payload.get("error", "PermissionError")
                    handle = client.submit(kind, payload)
                    self.assertRaisesRegex(overwatch.TaskFailedError, expected, handle.result, WAIT)
                    self.assertEqual(f"rollback after {expected}" in messages(handle), "error" in payload)

    def check_worker(self, *arguments):
        worker = self.spawn_worker(self.node.url, *arguments, app="sessions_app")
        eventually(lambda: "attached as" in worker.output())
        self.check(self.client)
        worker.terminate()
        self.assertEqual(worker.wait(WAIT), 0)

    def test_in_the_main_process(self):
        self.check_worker()

    def test_in_a_child(self):
        self.check_worker("--process", "--concurrency=1")

    def test_in_eager_mode(self):
        sessions_app.app.configure(eager=True)
        self.check(sessions_app.app.client)

    def test_a_shutdown_lets_it_finish_after_a_result(self):
        contexts = []

        @self.app.middleware
        async def commit(ctx):
            yield
            contexts.append(ctx)
            await asyncio.to_thread(ctx.stopping.wait, WAIT)
            await asyncio.sleep(0.1)

        @self.app.task
        async def finished(ctx):
            return "kept"

        with overwatch.Worker(self.app, lease=WAIT, drain_timeout=0):
            handle = finished.submit()
            eventually(lambda: contexts)
        self.assertEqual(handle.info()["result"], "kept")

    def test_a_timeout_cancels_what_it_awaits_around_a_blocking_handler(self):
        events = []

        @self.app.middleware
        async def slow(ctx):
            try:
                await asyncio.sleep(WAIT if ctx.payload["place"] == "before" else 0)
                yield
                await asyncio.sleep(WAIT)
                events.append("committed")
            except asyncio.CancelledError:
                await asyncio.sleep(0)
                events.append(f"rolled back {ctx.payload['place']}")
                raise

        @self.app.task(timeout=0.5)
        def stalled(ctx, place):
            events.append(f"ran {place}")

        self.start_worker(self.app)
        for handle in [stalled.submit("before"), stalled.submit("after")]:
            self.assertRaises(overwatch.TaskFailedError, handle.result, WAIT)
        eventually(lambda: len(events) == 3)
        self.assertEqual(sorted(events), ["ran after", "rolled back after", "rolled back before"])

    def test_a_function_without_a_yield_is_refused(self):
        async def no_yield(ctx):
            pass

        self.assertRaisesRegex(TypeError, "`def` or an `async def` with one `yield`", self.app.middleware, no_yield)
