"""`record_submits`: a test sees what the code under test submits, and nothing reaches a node."""

import asyncio
import contextlib
import re
import uuid
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal

from support import ROOT, WAIT, Proxy, TestCase, fail, overwatch

from overwatch.testing import LocalNode, record_submits, run_task  # isort: skip


def payloads(submits):
    return [x["payload"] for x in submits]


class RecordingTest(TestCase):
    def setUp(self):
        self.proxy = self.enter(Proxy(self.dead_url(), lambda *_: 403))
        self.addCleanup(lambda: self.assertEqual(self.proxy.requests, []))
        self.app = overwatch.App(self.proxy.url)
        self.mail = self.app.task("mail", max_attempts=3)(lambda ctx, to: fail(AssertionError("it has run")))

    def test_the_manuals_example(self):
        [code] = re.findall(r"(?s)### Recording submits.*?```python\n(.*?)```", (ROOT / "docs/python.md").read_text())
        resize = self.app.task("resize")(lambda ctx, path, width: None)
        exec(code, names := {"app": self.app, "upload": lambda path: resize.submit(path, 640)})
        names["test_an_upload_is_resized"]()

    def test_every_kind_of_submit_is_recorded_in_order(self):
        client = self.app.client  # the code under test may have kept it
        with record_submits(self.app) as submits, ThreadPoolExecutor(1) as thread:
            client.declare_task_type("mail")
            handles = [
                self.mail.submit(0),
                self.mail.delay(1),
                asyncio.run(self.mail.submit_async(2)),
                client.submit("mail", {"to": 3}),
                *client.submit_many([self.mail.spec(4), self.mail.spec(5)]),
                thread.submit(self.mail.submit, 6).result(),
            ]
            flow = client.submit_workflow("flow", {"a": self.mail.spec(7), "b": self.mail.spec(8)})
        self.assertEqual(payloads(submits), [{"to": n} for n in range(9)])
        self.assertEqual([x["id"] for x in submits], [x.id for x in [*handles, *flow.tasks.values()]])
        self.assertEqual([x.get("workflow") for x in submits], [None] * 7 + [flow.id] * 2)

    def test_an_entry_is_a_copy_of_what_a_node_would_get(self):
        @self.app.task(max_attempts=3)
        def bill(ctx, total: Decimal, lines: list): ...

        self.app.before_submit(lambda task: task["context"].update(user="ann"))
        lines = ["tea"]
        with record_submits(self.app) as submits:
            handle = bill.options(unique_key="7").submit(Decimal("19.90"), lines)
            self.assertRaisesRegex(overwatch.InvalidRequestError, "/payload: expected", self.mail.submit, "x" * 2**20)
            self.assertRaises(overwatch.ConversionError, bill.submit, "much", [])
        lines.clear()
        fields = {"id": handle.id, "name": "bill", "task_type": "bill", "unique_key": "bill:7"}
        fields |= {"payload": {"total": "19.90", "lines": ["tea"]}, "retry": {"max_attempts": 3}}
        self.assertEqual(submits, [{**fields, "context": {"user": "ann"}}])

    def test_the_submits_of_a_repeated_step_and_of_an_undo_are_recorded_once(self):
        def notify():
            self.mail.submit("ann")
            self.app.client.submit_workflow("flow", {"a": self.mail.spec("bob")})
            raise OSError

        @self.app.task
        def order(ctx):
            ctx.step("notify", notify, max_attempts=2, undo_by_key=lambda: self.mail.submit("sorry").id)

        with record_submits(self.app) as submits:
            self.assertRaises(OSError, run_task, self.app, order.spec())
        self.assertEqual(payloads(submits), [{"to": "ann"}, {"to": "bob"}, {"to": "sorry"}])

    def test_a_call_that_needs_a_node_fails_at_once(self):
        with record_submits(self.app):
            handle, client = self.mail.submit("ann"), self.app.client
            calls = [handle.result, handle.cancel, lambda: handle.published("x"), lambda: next(client.events())]
            for call in calls:
                self.assertRaisesRegex(overwatch.OverwatchError, "submits are recorded; test it with", call)

    def test_it_nests_outlasts_configure_and_replaces_eager_mode(self):
        with record_submits(self.app) as outer:
            self.mail.submit("ann")
            self.app.configure(eager=True)
            with record_submits(self.app.client) as inner:
                self.mail.submit("bob")
        self.assertEqual((payloads(outer), payloads(inner)), ([{"to": "ann"}, {"to": "bob"}], [{"to": "bob"}]))

    def test_a_client_without_an_app_submits_again_after_the_block(self):
        client = overwatch.Client(self.enter(LocalNode()).url, timeout=WAIT)
        with contextlib.suppress(KeyError), record_submits(client) as submits:
            client.submit("system_health", id=(recorded := str(uuid.uuid4())))
            raise KeyError
        sent = client.submit("system_health")
        self.assertEqual(([x["id"] for x in submits], [x["id"] for x in client.list_tasks()]), ([recorded], [sent.id]))
        self.assertRaisesRegex(TypeError, "needs an App, a Client", record_submits, self.mail)
