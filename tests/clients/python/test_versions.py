"""What a worker sends for versions, pinning and the last progress."""

import json
import os
import socket
from unittest import mock

from support import WAIT, NodeTestCase, Proxy, eventually, overwatch

NEW_FIELDS = ("host", "version", "pin", "progress_message")


def without_new_fields(value):
    if isinstance(value, list):
        return [without_new_fields(x) for x in value]
    if not isinstance(value, dict):
        return value
    dropped = (*NEW_FIELDS, "progress") if "progress_message" in value else NEW_FIELDS
    return {name: without_new_fields(x) for name, x in value.items() if name not in dropped}


class VersionsTest(NodeTestCase):
    """The proxy plays the node's part, so the node behind it sees no version."""

    def setUp(self):
        super().setUp()
        self.proxy = self.enter(Proxy(self.node.url, self.register, lambda x: x.update(can_pin=self.can_pin)))
        self.proxy.rewrite = lambda body: body and json.dumps(without_new_fields(json.loads(body))).encode()
        self.can_pin = True
        self.app.configure(self.proxy.url, timeout=WAIT)
        self.enter(mock.patch.dict(os.environ, OVERWATCH_WORKER_VERSION=""))

    def register(self, _method, path, body):
        if path != "/workers":
            return None
        fields = json.loads(body)
        reply = without_new_fields(self.client.request("POST", "/workers", without_new_fields(fields)))
        return {**reply, "version": fields.get("version")}

    def sent(self, path, member=None):
        requests = zip(self.proxy.requests, self.proxy.bodies, strict=False)
        bodies = [json.loads(body) for (_, target), body in requests if target == path]
        return [x for body in bodies for x in body.get(member, ())] if member else bodies

    def run_steps(self, task_type, count=1, **options):
        """Returns the field `pin` of each request for steps."""
        ids = [self.client.submit(task_type, **options).id for _ in range(count)]
        self.assertEqual([self.client.handle(x).result(WAIT) for x in ids], [1] * count)
        return {x.get("pin") for x in self.sent("/workers/steps", "attempts") if x["id"] in ids}

    def define(self, task_type, **options):
        def handler(ctx):
            ctx.sleep("nap", 0.01)
            return ctx.step("charge", lambda: 1)

        return self.app.task(task_type, **options)(handler)

    def test_the_option_takes_precedence_over_the_variable(self):
        self.define("versioned")
        os.environ["OVERWATCH_WORKER_VERSION"] = "1.2.0+build_7"
        for options, expected in ({}, "1.2.0+build_7"), ({"version": "v2"}, "v2"), ({"version": ""}, None):
            with overwatch.Worker(self.app, **options):
                registration = self.sent("/workers")[-1]
            self.assertEqual((registration.get("version"), registration["host"]), (expected, socket.gethostname()))

    def test_the_command_line_takes_a_version(self):
        self.spawn_worker(self.proxy.url, "--worker-version=v3")
        self.assertEqual(eventually(lambda: self.sent("/workers"))[0]["version"], "v3")

    def test_an_invalid_version_or_pin_is_named(self):
        self.define("refused")
        for version in "a b", "-1", "v" * 65, "v1\n", "é", 2:
            with self.assertRaisesRegex(ValueError, "^version is .*use 1 to 64"):
                overwatch.Worker(self.app, version=version)
        os.environ["OVERWATCH_WORKER_VERSION"] = "feature/x"
        with self.assertRaisesRegex(ValueError, "^OVERWATCH_WORKER_VERSION is 'feature/x'"):
            overwatch.Worker(self.app)
        with self.assertRaisesRegex(TypeError, "pin of 'other' must be True or False"):
            self.define("other", pin="v1")

    def test_only_a_handler_that_asks_for_it_pins_its_tasks(self):
        pinned = self.define("pinned", pin=True)
        self.define("free")
        with self.assertNoLogs("overwatch.worker", "WARNING"):
            self.start_worker(self.app, version="v1")
            self.assertEqual((self.run_steps("pinned"), self.run_steps("free")), ({True}, {None}))
        self.assertNotIn("pin", pinned.spec().options)

    def test_a_worker_that_cannot_pin_warns_once_and_runs(self):
        self.define("unpinned", pin=True)
        self.can_pin = False
        for version, cause in (None, "no version"), ("v1", "newer"):
            with self.assertLogs("overwatch.worker", "WARNING") as logs, overwatch.Worker(self.app, version=version):
                self.assertEqual(self.run_steps("unpinned", 2), {None})
            [warning] = [x for x in logs.output if "no task is pinned" in x]
            self.assertIn(cause, warning)

    def define_reporter(self, task_type):
        @self.app.task(task_type, max_attempts=1)
        def report(ctx):
            if ctx.attempt == 1:
                ctx.progress(40, "half")
                eventually(lambda: any("progress" in x for x in self.sent("/workers/sync", "heartbeat")))
            ctx.sleep("nap", 0.5)
            ctx.progress(80.5, "läuft")
            raise ValueError("broken")

        return report

    def outcomes_of(self, task):
        self.start_worker(self.app)
        with self.assertRaisesRegex(overwatch.TaskFailedError, "broken"):
            task.submit().result(WAIT)
        outcomes = self.sent("/workers/sync", "finish")
        return [(x["status"], x.get("progress"), x.get("progress_message")) for x in outcomes]

    def test_a_wait_and_a_failure_carry_the_last_progress(self):
        outcomes = self.outcomes_of(self.define_reporter("reports"))
        self.assertEqual(outcomes, [("suspended", 40, "half"), ("failed", 80.5, "läuft")])

    def test_an_outcome_that_is_refused_for_its_progress_is_sent_without_it(self):
        rewrite = self.proxy.rewrite
        self.proxy.rewrite = lambda body: rewrite(body.replace(b"progress_message", b"unknown"))
        task = self.app.task("balanced")(lambda ctx: ctx.progress(50) or "kept")
        self.start_worker(self.app)
        self.assertEqual(task.submit().result(WAIT), "kept")
        self.assertEqual([x.get("progress") for x in self.sent("/workers/sync", "finish")], [50, None])

    def test_the_calls_of_a_deploy_use_their_routes(self):
        self.proxy.fault = lambda *_: {"responded": True}
        client = self.app.client
        calls = client.retire_version, client.restore_version, client.drain_worker, client.resume_worker
        self.assertEqual([client.worker_versions(), *(x("1+a") for x in calls)], [{"responded": True}] * 5)
        client.handle("ID").unpin()
        paths = ["/worker-versions/1%2Ba/retire", "/worker-versions/1%2Ba/restore", "/workers/drain", "/workers/resume"]
        posts = [("POST", x) for x in (*paths, "/tasks/ID/unpin")]
        self.assertEqual(self.proxy.requests, [("GET", "/worker-versions"), *posts])
        self.assertEqual(self.sent("/workers/drain") + self.sent("/workers/resume"), [{"name": "1+a"}] * 2)
