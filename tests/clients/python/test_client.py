"""The blocking and asyncio clients against a real node."""

import asyncio
import os
import queue
import subprocess
import threading
import uuid
import warnings
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta, timezone

from support import BINARY, WAIT, LocalNode, NodeTestCase, Proxy, TestCase, eventually, overwatch

TaskSpec = overwatch.TaskSpec


def once(method, path, fault):
    """A proxy fault for the first matching request."""
    pending = [fault]
    return lambda m, p, _: pending.pop() if pending and m == method and p.startswith(path) else None


class TaskTest(NodeTestCase):
    node_arguments = ("--tasks-task-types=idle,other", "--cluster-partitions=2")

    def tagged(self, tag):
        return list(self.client.list_tasks(tags=tag))

    def test_options_and_large_integers_reach_the_task(self):
        payload = {"n": 2**64 - 1, "text": "é\0😀"}
        start = datetime(2090, 1, 1, 12, tzinfo=timezone(timedelta(hours=2)))
        options = {"max_attempts": 4, "retry": {"base": timedelta(minutes=1)}, "timeout": timedelta(seconds=90)}
        task = self.client.submit("idle", payload, name="N", priority="high", scheduled_at=start, **options).info()
        self.assertEqual((task["name"], task["priority"], task["payload"]), ("N", "high", payload))
        self.assertEqual((task["retry"]["max_attempts"], task["retry"]["base"], task["timeout"]), (4, 60, 90))
        self.assertTrue(task["scheduled_at"].startswith("2090-01-01T10:00:00"))
        self.assertLessEqual(overwatch.TaskInfo.__required_keys__, set(task))

    def test_result_reports_how_the_task_ended(self):
        handle = self.client.submit("idle")
        with self.assertRaises(TimeoutError):
            handle.result(timeout=0.05)
        self.assertTrue(handle.cancel("not needed"))
        self.assertTrue(handle.cancel())
        with self.assertRaisesRegex(overwatch.TaskCancelledError, "not needed"):
            handle.result()
        with self.assertRaises(overwatch.TaskFailedError) as failure:
            self.client.submit("idle", deadline=timedelta(milliseconds=50)).result(WAIT)
        self.assertEqual(failure.exception.kind, "rejected")
        completed = self.client.submit("noop")
        completed.result(WAIT)
        self.assertFalse(completed.cancel())

    def test_errors_are_typed_and_name_the_field(self):
        with self.assertRaises(overwatch.InvalidRequestError) as invalid:
            self.client.submit("idle", priority="urgent")
        self.assertIn("priority", invalid.exception.errors[0]["field"])
        with self.assertRaisesRegex(overwatch.InvalidRequestError, "misspelt"):
            self.client.submit("misspelt")
        with self.assertRaises(overwatch.NotFoundError):
            self.client.handle(str(uuid.uuid4())).info()
        with self.assertRaisesRegex(TypeError, "retries.*max_attempts"):
            self.client.submit("idle", retries=3)
        for value in (float("nan"), "caf\udce9"):
            with self.assertRaises(ValueError):
                self.client.submit("idle", {"value": value})

    def test_unique_keys_are_prefixed_by_task_type(self):
        def submit(task_type, **options):
            return self.client.submit(task_type, unique_key="7", **options)

        self.assertEqual(submit("idle").id, submit("idle").id)
        self.assertNotEqual(submit("idle").id, submit("other").id)
        self.assertEqual(submit("idle", prefix_keys=False).id, submit("other", prefix_keys=False).id)
        cached = self.client.submit("idle", cache={"key": "7", "ttl": timedelta(hours=1)})
        self.assertEqual(cached.info()["cache"], {"key": "idle:7", "ttl": 3600})

    def test_flow_control_options_reach_the_node(self):
        rates = [{"key": "a", "limit": 5, "per": timedelta(minutes=1)}, {"key": "b"}]
        options = {"unique_key": "flow", "on_conflict": "replace", "max_delay": timedelta(minutes=1), "rate": rates}
        first, second = (self.client.submit("idle", scheduled_at="+1h", **options) for _ in range(2))
        self.assertEqual([x.info()["status"] for x in (first, second)], ["cancelled", "pending"])
        self.assertEqual([rate["per"] for rate in second.info()["rate"]], [60, 1])
        with self.assertRaisesRegex(overwatch.ConflictError, "only a running task"):
            second.hold_limit(timedelta(seconds=5))

    def test_concurrent_submits_share_requests_but_not_errors(self):
        release = threading.Event()
        proxy = self.enter(Proxy(self.node.url, lambda *_: release.wait(WAIT) and None))
        client = overwatch.AsyncClient(proxy.url, timeout=WAIT)

        async def submit_all():
            calls = [client.submit("idle", {"i": i}, tags=["many"], timeout=-1 if i == 7 else 1) for i in range(100)]
            results = asyncio.gather(*calls, return_exceptions=True)
            await asyncio.sleep(0)  # every call is now queued behind the first request
            release.set()
            return await results

        results = asyncio.run(submit_all())
        self.assertIsInstance(results.pop(7), overwatch.InvalidRequestError)
        self.assertLessEqual(proxy.requests.count(("POST", "/tasks/batch")), 2)
        self.assertEqual([task["id"] for task in self.tagged("many")], [handle.id for handle in reversed(results)])
        self.assertEqual(self.client.handle(results[50].id).info()["payload"], {"i": 51})
        self.assertEqual({uuid.UUID(handle.id).int >> 46 & 0xFFFF for handle in results}, {0, 1}, "partitions")

    def test_threads_and_forked_children_share_a_client(self):
        with ThreadPoolExecutor(8) as pool:
            ids = set(pool.map(lambda _: self.client.submit("idle", tags=["shared"]).id, range(40)))
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", DeprecationWarning)  # fork in a process with threads
            child = os.fork()
        if child == 0:
            try:
                self.client.submit("idle", tags=["shared"])
            finally:
                os._exit(0)
        os.waitpid(child, 0)
        self.assertEqual((len(ids), len(self.tagged("shared"))), (40, 41))

    def test_batches_are_split_and_lists_are_paged(self):
        specs = [TaskSpec("idle", {"text": "x" * 400_000}, context={"batch": "big"}) for _ in range(5)]
        specs.insert(2, TaskSpec("misspelt"))
        with self.assertRaises(overwatch.BatchError) as failure:
            self.client.submit_many(specs)
        results = failure.exception.results
        self.assertIsInstance(results.pop(2), overwatch.InvalidRequestError)
        self.assertCountEqual(
            [task["id"] for task in self.client.list_tasks(context={"batch": "big"}, limit=2)], results
        )

    def test_task_types_are_declared_paused_and_resumed(self):
        self.client.declare_task_type("foreign")
        own = self.app.task("own")(lambda ctx: None)
        self.assertEqual([x.info()["status"] for x in (self.client.submit("foreign"), own.submit())], ["queued"] * 2)

        self.client.pause_task_type("noop")
        held = self.client.submit("noop")
        types = self.client.request("GET", "/task-types")["task_types"]
        self.assertEqual([x["task_type"] for x in types if x["paused"]], ["noop"])
        self.client.resume_task_type("noop")
        held.result(WAIT)

    def test_a_child_task_continues_the_trace_of_its_parent_unless_it_has_its_own(self):
        trace = {"traceparent": f"00-{'1' * 32}-{'2' * 16}-01", "tracestate": "vendor=1"}
        own = {"traceparent": f"00-{'3' * 32}-{'4' * 16}-01"}

        @self.app.task(context={**trace, "user": "ann"})
        def parent(ctx):
            return [self.client.submit("idle", context=x).info()["context"] for x in (None, own)]

        self.assertEqual(overwatch.testing.run_task(self.app, parent.spec()), [trace, own])

    def test_long_trace_lists_lose_whole_members_and_fail_no_submit(self):
        context = {"baggage": f"a=1,big={'é' * 130},b=2", "tracestate": f"big={'x' * 300}"}
        self.assertEqual(self.client.submit("idle", context=context).info()["context"], {"baggage": "a=1,b=2"})

    def test_a_lost_response_does_not_store_the_task_twice(self):
        proxy = self.enter(Proxy(self.node.url, once("POST", "/tasks/batch", "drop")))
        handle = overwatch.Client(proxy.url, timeout=WAIT).submit("idle", tags=["lost"])
        self.assertEqual(proxy.requests.count(("POST", "/tasks/batch")), 2)
        self.assertEqual([task["id"] for task in self.tagged("lost")], [handle.id])

    def test_an_unconfirmed_submit_reports_its_id(self):
        proxy = self.enter(Proxy(self.node.url, lambda method, *_: "drop" if method == "POST" else None))
        client = overwatch.Client(proxy.url, timeout=0.3)

        def unconfirmed_id():
            with self.assertRaises(overwatch.UnavailableError) as failure:
                client.submit("idle", tags=["unknown"])
            return getattr(failure.exception, "task_id", None)  # None if it timed out before the task was sent

        self.client.submit("idle", tags=["unknown"], id=eventually(unconfirmed_id))
        self.assertEqual(len(self.tagged("unknown")), 1)

    def test_a_conditional_write_is_not_repeated(self):
        proxy = self.enter(Proxy(self.node.url, once("PUT", "/keys", "drop")))
        with self.assertRaises(overwatch.OutcomeUnknownError):
            overwatch.Client(proxy.url, timeout=WAIT).set_key("owner", "me", version=0)
        self.assertEqual((len(proxy.requests), self.client.get_key("owner").value), (1, b"me"))

    def test_requests_fail_over_to_the_next_address(self):
        refusing = self.enter(Proxy(self.node.url, lambda *_: 503))
        client = overwatch.Client(f"{self.dead_url()}, {refusing.url},{self.node.url}", timeout=WAIT)
        client.submit("noop").result(WAIT)
        self.assertEqual(len(refusing.requests), 1, "the address that works is kept")

    def test_an_unreachable_cluster_is_named_in_the_error(self):
        url = self.dead_url()
        with self.assertRaisesRegex(overwatch.UnavailableError, url) as failure:
            overwatch.Client(url, timeout=0.1).submit("idle")
        self.assertNotIsInstance(failure.exception, overwatch.OutcomeUnknownError)

    def test_more_waiters_than_connections_all_get_their_result(self):
        async def run():
            client = overwatch.AsyncClient(self.node.url, timeout=WAIT)
            stuck = await client.submit("idle")
            waiters = [asyncio.create_task(stuck.result()) for _ in range(80)]
            await stuck.cancel()
            return await asyncio.gather(*waiters, return_exceptions=True)

        self.assertEqual({type(x) for x in asyncio.run(run())}, {overwatch.TaskCancelledError})

    def check_many_waiters(self, proxy):
        async def run():
            client = overwatch.AsyncClient(proxy.url, timeout=WAIT)
            done, *handles = await client.submit_many(overwatch.TaskSpec("idle") for _ in range(101))
            await done.cancel()
            waiters = [asyncio.create_task(x.result()) for x in handles]
            await asyncio.to_thread(eventually, lambda: ("POST", "/tasks/wait") in proxy.requests)
            with self.assertRaises(overwatch.TaskCancelledError):
                await done.result(timeout=0)
            with self.assertRaises(overwatch.NotFoundError):
                await client.handle(done.id[:-12] + "0" * 12).result()
            with self.assertRaises(TimeoutError):
                await handles[-1].result(timeout=0.05)
            reads = [path for method, path in proxy.requests if method == "GET" and path.startswith("/tasks/")]
            await asyncio.gather(*(x.cancel() for x in handles))
            outcomes = await asyncio.gather(*waiters, return_exceptions=True)
            self.assertEqual({type(x) for x in outcomes}, {overwatch.TaskCancelledError})
            return reads

        return asyncio.run(run())

    def test_waiters_poll_a_node_without_the_shared_route(self):
        proxy = self.enter(Proxy(self.node.url, lambda _, path, __: 405 if path == "/tasks/wait" else None))
        self.check_many_waiters(proxy)

    def test_waiters_share_a_few_requests(self):
        reads = self.check_many_waiters(self.enter(Proxy(self.node.url)))
        self.assertLess(len({path.partition("?")[0] for path in reads}), 20)


class ResourceTest(NodeTestCase):
    node_arguments = ("--tasks-task-types=idle",)

    def test_keys_hold_text_and_bytes_with_versions(self):
        first = self.client.set_key("a b/ü?#%", b"\xff\0", version=0)
        self.assertEqual(self.client.get_key("a b/ü?#%"), overwatch.KeyValue("a b/ü?#%", b"\xff\0", first))
        with self.assertRaises(overwatch.ConflictError):
            self.client.set_key("a b/ü?#%", "x", version=first + 1)
        with ThreadPoolExecutor(16) as pool:
            list(pool.map(lambda i: self.client.set_key(f"page/{i:03}", "é"), range(101)))
        self.assertEqual([x.key for x in self.client.list_keys("page/")], [f"page/{i:03}" for i in range(101)])
        self.client.delete_key("a b/ü?#%", version=first)
        self.client.delete_key("a b/ü?#%")
        self.assertIsNone(self.client.get_key("a b/ü?#%"))

    def test_workflows_run_and_can_be_cancelled(self):
        tasks = {"a": TaskSpec("noop"), "b": TaskSpec("noop", depends_on=["a"]), "c": TaskSpec("idle")}
        workflow = self.client.submit_workflow("flow", tasks)
        workflow.tasks["b"].result(WAIT)
        self.assertTrue(self.client.cancel_workflow(workflow.id))
        eventually(lambda: self.client.get_workflow(workflow.id)["status"] == "cancelled")

    def test_schedules_are_stored_and_deleted(self):
        task = TaskSpec("noop", deadline=timedelta(hours=1))
        self.client.set_schedule("nightly", task, cron="30 2 * * *", time_zone="Europe/Berlin")
        self.assertEqual(self.client.get_schedule("nightly")["time_zone"], "Europe/Berlin")
        self.client.delete_schedule("nightly")
        with self.assertRaises(overwatch.NotFoundError):
            self.client.get_schedule("nightly")

    def test_pushed_metrics_raise_alerts_and_have_a_history(self):
        self.client.push_metric("orders", "waiting", 500, warning=10, critical=100)
        [alert] = eventually(lambda: list(self.client.list_alerts(resource_id="orders")))
        self.assertEqual(self.client.acknowledge_alert(alert["id"], "on it")["state"], "acknowledged")
        self.assertEqual(self.client.resolve_alert(alert["id"])["state"], "resolved")
        history = self.client.metric_history("custom/orders", "waiting", start=timedelta(minutes=-5))
        self.assertEqual(history["name"], "waiting")

    def test_events_start_at_the_call_and_resume_after_a_cursor(self):
        events = self.client.events("task_created")
        ids = [self.client.submit("idle").id for _ in range(3)]
        first = next(events)
        events.close()
        resumed = self.client.events("task_created", after=first["cursor"])
        self.assertEqual([first["task"]["id"], next(resumed)["task"]["id"], next(resumed)["task"]["id"]], ids)
        with self.assertRaises(overwatch.InvalidRequestError):
            self.client.events("task_exploded")

    def test_a_failing_callback_does_not_end_its_subscription(self):
        seen = queue.Queue()

        def callback(event):
            seen.put(event["kind"])
            if event["kind"] == "gate_closed":
                raise RuntimeError("a bug in the callback")

        self.addCleanup(self.client.subscribe(callback, "gate_closed", "gate_opened").cancel)
        with self.assertLogs("overwatch.client", "ERROR"):
            self.client.set_gate("deploy", open=False, reason="freeze")
            self.client.set_gate("deploy", open=True)
            self.assertEqual([seen.get(timeout=WAIT), seen.get(timeout=WAIT)], ["gate_closed", "gate_opened"])
        self.assertTrue(self.client.get_gate("deploy")["open"])

    def test_the_async_client_works_on_successive_event_loops(self):
        client = overwatch.AsyncClient(self.node.url, timeout=WAIT)

        async def run():
            events = await client.events("task_cancelled")
            handle = await client.submit("idle", tags=["loops"])
            await handle.cancel()
            self.assertEqual((await anext(events))["task"]["id"], handle.id)
            return len([task async for task in client.list_tasks(tags="loops")])

        self.assertEqual([asyncio.run(run()), asyncio.run(run())], [1, 2])

    def test_both_clients_have_the_same_methods(self):
        def public(cls):
            return {name for name in dir(cls) if not name.startswith("_")}

        self.assertEqual(public(overwatch.Client), public(overwatch.AsyncClient))
        self.assertEqual(public(overwatch.TaskHandle), public(overwatch.AsyncTaskHandle))


class SecurityTest(TestCase):
    def test_tls_and_access_keys(self):
        ca = self.directory() / "ca"
        for arguments in (["init-ca", ca], ["issue", ca, "node", "--host", "127.0.0.1"]):
            subprocess.run([BINARY, "cluster", *arguments], check=True, capture_output=True)
        node = self.enter(LocalNode(f"--http-certificate={ca}/node.crt", f"--http-key={ca}/node.key"))
        url = node.url.replace("http:", "https:")

        def error_without_ca():
            with self.assertRaises(overwatch.UnavailableError) as failure:
                overwatch.Client(url, timeout=0.5).status()
            return str(failure.exception)

        eventually(lambda: "CERTIFICATE_VERIFY_FAILED" in error_without_ca())  # a slow handshake times out first

        def app_with(key):
            return overwatch.App(url, key=key, ca_file=ca / "ca.crt", timeout=WAIT)

        admin = app_with(None).client
        secret = admin.request("POST", "/access/keys", {"name": "w", "role": "worker", "task_types": ["mine"]})[
            "secret"
        ]
        app = app_with(secret)
        with self.assertRaises(overwatch.AccessDeniedError):
            app.client.submit("noop")
        app.task("mine")(lambda ctx: "secure")
        app.task("foreign")(lambda ctx: None)
        with self.assertRaisesRegex(overwatch.AccessDeniedError, "foreign"):
            overwatch.Worker(app).run()
        self.start_worker(app, task_types=["mine"])
        self.assertEqual(admin.submit("mine").result(WAIT), "secure")

    def test_invalid_settings_are_refused_without_showing_secrets(self):
        for options in ({"url": "ftp://127.0.0.1"}, {"url": []}, {"url": "127.0.0.1:x"}, {"timeout": 0}):
            with self.assertRaises(ValueError):
                overwatch.Client(**options)
        for options in ({"url": "http://me:hunter2@127.0.0.1"}, {"key": "hunter2\r\nX-Other: 1"}):
            with self.assertRaises(ValueError) as refusal:
                overwatch.Client(**options)
            self.assertNotIn("hunter2", str(refusal.exception))
