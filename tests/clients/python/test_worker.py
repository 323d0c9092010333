"""Handlers in a worker that runs inside the test process."""

import asyncio
import contextvars
import functools
import json
import logging
import os
import sys
import threading
import time

from support import WAIT, NodeTestCase, Proxy, eventually, messages, overwatch


class HandlerTest(NodeTestCase):
    def test_threads_and_coroutines_run_concurrently_up_to_their_slots(self):
        barrier, arrived, everyone = threading.Barrier(12, timeout=WAIT), [], asyncio.Event()

        @self.app.task(slots=12)
        def threaded(ctx, a, b=10):
            barrier.wait()
            return a + b

        @self.app.task(slots=30)
        async def awaited(ctx, **payload):
            arrived.append(ctx.id)
            if len(arrived) == 30:
                everyone.set()
            await everyone.wait()
            return payload

        # Submitting before any worker has registered declares the task types.
        sums = [threaded.submit(i) for i in range(12)]
        echoes = self.app.client.submit_many(awaited.spec(n=2**63 + i) for i in range(30))
        self.start_worker(self.app)
        self.assertEqual([x.result(WAIT) for x in sums], list(range(10, 22)))
        self.assertEqual([x.result(WAIT) for x in echoes], [{"n": 2**63 + i} for i in range(30)])

    def test_failures_are_retried_with_their_traceback_in_the_log(self):
        @self.app.task(max_attempts=3, retry={"base": 0.01})
        def flaky(ctx, fatal):
            if fatal:
                raise overwatch.NonRetryableError("no such customer")
            return 1 / (ctx.attempt - 1)

        self.start_worker(self.app)
        retried, fatal = flaky.submit(fatal=False), flaky.submit(fatal=True)
        self.assertEqual(retried.result(WAIT), 1)
        self.assertRegex("\n".join(messages(retried)), r"(?s)Traceback.*in flaky.*ZeroDivisionError")
        with self.assertRaisesRegex(overwatch.TaskFailedError, "failed: no such customer"):
            fatal.result(WAIT)
        self.assertEqual(fatal.info()["attempt"], 1)

    def test_a_handler_chooses_the_delay_before_its_next_attempt(self):
        @self.app.task(max_attempts=2, retry={"base": 3600})
        def limited(ctx):
            if ctx.attempt == 1:
                raise overwatch.RetryAfterError("HTTP 429", 0.01)
            return "sooner than the backoff"

        self.start_worker(self.app)
        self.assertEqual(limited.submit().result(WAIT), "sooner than the backoff")
        with self.assertRaisesRegex(ValueError, "delay"):
            overwatch.RetryAfterError("HTTP 429", -1)

    def test_a_worker_has_its_own_labels_and_memory(self):
        @self.app.task(placement={"labels": {"gpu": "large"}}, resources={"memory_mb": 900_000})
        def train(ctx):
            return "trained"

        self.start_worker(self.app, labels={"gpu": "large"}, memory_mb=1_000_000)
        self.assertEqual(train.submit().result(WAIT), "trained")

    def test_a_busy_worker_needs_one_request_per_task(self):
        proxy = self.enter(Proxy(self.node.url))
        step = self.app.task("step", slots=1)(lambda ctx: None)
        handles = self.app.client.submit_many(step.spec() for _ in range(20))
        self.app.configure(proxy.url, timeout=WAIT)
        self.start_worker(self.app)
        for handle in handles:
            handle.result(WAIT)
        requests = [json.loads(body) for body in proxy.bodies if b'"finish"' in body]
        self.assertEqual([x.get("claim") for x in requests], [{"step": 1}] * 20)

    def test_bad_handlers_and_results_fail_only_their_own_task(self):
        cases = {
            "SystemExit: 2": lambda: sys.exit(2),
            "not JSON": lambda: {1, 2},
            "not valid Unicode": lambda: "caf\udce9",
            "the limit is 1048576": lambda: "x" * 2**20,
            "too many levels of nesting": lambda: functools.reduce(lambda x, _: [x], range(200), []),
        }

        @self.app.task(slots=1)
        def bad_thread(ctx, case):
            return cases[case]() if case else "fine"

        @self.app.task
        async def bad_coroutine(ctx, case):
            return cases[case]() if case else "fine"

        self.start_worker(self.app)
        for task in (bad_thread, bad_coroutine):
            *bad, good = self.app.client.submit_many(task.spec(case) for case in [*cases, None])
            for case, handle in zip(cases, bad, strict=True):
                with self.assertRaisesRegex(overwatch.TaskFailedError, case):
                    handle.result(WAIT)
            self.assertEqual(good.result(WAIT), "fine")

    def test_a_result_that_a_proxy_refuses_fails_only_its_own_task(self):
        proxy = self.enter(Proxy(self.node.url, lambda method, path, body: 413 if len(body) > 50_000 else None))
        self.app.configure(proxy.url, timeout=WAIT)
        sized = self.app.task("sized")(lambda ctx, size: "x" * size)
        small, large = self.app.client.submit_many([sized.spec(1), sized.spec(60_000)])
        self.start_worker(self.app)
        self.assertEqual(small.result(WAIT), "x")
        with self.assertRaisesRegex(overwatch.TaskFailedError, "refused the result.*413"):
            large.result(WAIT)

    def test_logging_and_odd_text_reach_the_task_log(self):
        logger = logging.getLogger("test.odd")
        logger.setLevel(logging.INFO)
        name = os.fsdecode(b"caf\xe9.jpg")

        @self.app.task
        def odd(ctx):
            logger.info("converted %s", name)
            ctx.log("é" * 3000, level="debug", data={"file": name})
            ctx.log("\ud800\0", data={"ratio": float("inf")})
            ctx.progress(150, name * 1000)
            raise OSError(name * 1000)

        self.start_worker(self.app)
        handle = odd.submit()
        with self.assertRaisesRegex(overwatch.TaskFailedError, r"OSError: caf\\udce9\.jpg"):
            handle.result(WAIT)
        lines = list(handle.logs())
        self.assertEqual(
            [x["message"] for x in lines[:4]], ["converted caf\\udce9.jpg", "é" * 2048, "é" * 952, "\\ud800\0"]
        )
        self.assertEqual((lines[0]["data"], lines[1]["level"]), ({"logger": "test.odd"}, "debug"))

    def test_a_long_log_is_sent_completely_and_in_order(self):
        proxy = self.enter(Proxy(self.node.url))
        self.app.configure(proxy.url, timeout=WAIT)

        @self.app.task
        def noisy(ctx):
            for i in range(1250):
                ctx.log(i)

        self.start_worker(self.app)
        handle = noisy.submit()
        handle.result(WAIT)
        requests = [json.loads(body) for body in proxy.bodies if b'"log"' in body]
        reports = [x for request in requests for x in request.get("heartbeat") or request["finish"]]
        sent = [line["message"] for report in reports for line in report.get("log", [])]
        self.assertEqual(sent, [str(i) for i in range(1250)])
        self.assertEqual(messages(handle), sent)

    def test_cancel_stops_handlers_and_discards_their_result(self):
        undone = []

        def undo(ctx, error):
            undone.append((ctx.stop_reason, type(error)))

        @self.app.task(rollback=undo)
        def polite(ctx):
            ctx.progress(40, "waiting")
            ctx.stopping.wait()
            return "partial"

        @self.app.task(rollback=undo)
        async def sleeper(ctx):
            ctx.progress(40, "waiting")
            await asyncio.Event().wait()

        self.start_worker(self.app)
        handles = [polite.submit(), sleeper.submit()]
        eventually(lambda: all(x.info()["progress"] == {"percent": 40, "message": "waiting"} for x in handles))
        for handle in handles:
            handle.cancel()
        for handle in handles:
            with self.assertRaises(overwatch.TaskCancelledError):
                handle.result(WAIT)
        self.assertEqual(undone, [("cancelled", asyncio.CancelledError)] * 2)

    def test_middleware_and_submit_hooks_carry_context_to_child_tasks(self):
        trace = contextvars.ContextVar("trace")

        @self.app.before_submit
        def inject(task):
            task["context"]["trace"] = trace.get()

        @self.app.middleware
        def extract(ctx):
            trace.set(f"{ctx.context['trace']}>{ctx.task_type}")
            yield
            ctx.log("after")

        @self.app.task
        def leaf(ctx):
            return trace.get()

        @self.app.task
        async def parent(ctx):
            child = await leaf.submit_async()
            return [await child.result(), (await child.info())["origin"]]

        self.start_worker(self.app)
        trace.set("test")
        handle = parent.submit()
        self.assertEqual(handle.result(WAIT), ["test>parent>leaf", {"kind": "task", "id": handle.id}])
        self.assertEqual(messages(handle), ["after"])

    def test_lost_responses_neither_lose_nor_repeat_an_attempt(self):
        seen, runs = set(), []

        def drop_first(method, path, body):
            parts = {"finish", "heartbeat"}.intersection(json.loads(body) if path == "/workers/sync" else ()) - seen
            seen.update(parts)
            return "drop" if parts else None

        self.app.configure(self.enter(Proxy(self.node.url, drop_first)).url, timeout=WAIT)

        @self.app.task
        def counted(ctx):
            eventually(lambda: "heartbeat" in seen)
            runs.append(ctx.attempt)

        with overwatch.Worker(self.app, lease=WAIT):
            counted.submit().result(WAIT)
        self.assertEqual((runs, seen), ([1], {"finish", "heartbeat"}))

    def test_cancelling_serve_drains_on_the_application_loop(self):
        async def main():
            started, release = asyncio.Event(), asyncio.Event()

            @self.app.task
            async def embedded(ctx):
                started.set()
                await release.wait()
                return "drained"

            serving = asyncio.create_task(overwatch.Worker(self.app, drain_timeout=WAIT, lease=WAIT).serve())
            handle = await embedded.submit_async()
            await started.wait()
            serving.cancel()
            release.set()
            await asyncio.wait([serving])
            return serving.cancelled(), (await handle.info())["result"]

        self.assertEqual(asyncio.run(main()), (True, "drained"))


class UncooperativeThreadTest(NodeTestCase):
    def test_threads_that_ignore_a_cancel_lose_their_slot(self):
        release, interrupted = threading.Event(), threading.Event()
        self.addCleanup(release.set)

        @self.app.task(slots=1)
        def blocked(ctx, hang):
            return release.wait() if hang else "fine"

        @self.app.task
        def looping(ctx):
            try:
                while not release.is_set():
                    time.sleep(0.05)
            except asyncio.CancelledError:
                interrupted.set()
                raise

        @self.app.middleware
        def cancel_itself(ctx):
            if ctx.payload.get("hang", True):
                self.client.handle(ctx.id).cancel()
            yield

        self.start_worker(self.app)
        looping.submit()
        blocked.submit(hang=True)
        self.assertEqual(blocked.submit(hang=False).result(WAIT), "fine")
        self.assertTrue(interrupted.wait(WAIT))
