"""Schedules that an app declares in its code, through deploys and rollbacks."""

import json
import uuid
from datetime import timedelta
from decimal import Decimal
from unittest import mock

from support import WAIT, NodeTestCase, Proxy, TestCase, eventually, overwatch

from overwatch import _schedules

NIGHT, NOON = "0 3 * * *", "0 12 * * mon"


class DeployTest(NodeTestCase):
    def setUp(self):
        self.name = f"app-{uuid.uuid4().hex[:8]}"
        self.key = f"overwatch/apps/{self.name}/schedules"
        self.enter(mock.patch.object(_schedules, "_ROUND_SECONDS", 0.05))
        self.silent_rounds(10**6)  # a stall of the test machine is not a crash
        for task_type in "other", "a", "b", "c":  # the app of an earlier test owns them
            self.client.set_key(f"overwatch/type-owners/{task_type}", self.name)

    def silent_rounds(self, count):
        self.enter(mock.patch.object(_schedules, "_SILENT_ROUNDS", count))

    def version(self, url=None, key=None, **crons):
        app = overwatch.App(url or self.node.url, key=key, name=self.name, timeout=WAIT)
        app.task("other")(lambda ctx: None)
        for task_type, cron in crons.items():
            app.task(task_type, cron=cron)(lambda ctx: None)
        return app

    def crons(self):
        schedules = self.client.request("GET", "/schedules")["schedules"]
        return {x["name"].partition(".")[2]: x["cron"] for x in schedules if x["name"].startswith(self.name)}

    def versions(self):
        return json.loads(self.client.get_key(self.key).value)["versions"]

    def wait_for_rounds(self, rank):
        def counter():
            return min(self.versions()[rank]["workers"].values())

        start = counter()
        eventually(lambda: counter() > start + 5)

    def deploy(self, app, **options):
        with overwatch.Worker(app, **options):
            return self.crons()

    def test_scheduled_tasks_run_with_their_arguments_and_options(self):
        app, runs = self.version(), set()

        @app.task(cron="* * * * * *", time_zone="Europe/Berlin", priority="low", unique_key="one")
        def tick(ctx, price: Decimal = Decimal(1)):
            runs.add((price, ctx.priority))

        app.schedule("cheap", tick.spec(Decimal("0.10")), interval=timedelta(seconds=1))
        self.start_worker(app)
        eventually(lambda: runs == {(Decimal(1), "low"), (Decimal("0.10"), "low")})
        self.assertEqual(self.client.get_schedule(f"{self.name}.tick")["time_zone"], "Europe/Berlin")

    def test_each_start_creates_updates_and_removes_only_the_apps_own_schedules(self):
        self.client.set_schedule(f"{self.name}.manual", overwatch.TaskSpec("noop"), cron=NOON)
        first = self.version(a=NIGHT, b=NIGHT)
        self.assertEqual(self.deploy(first, task_types=["other"]), {"a": NIGHT, "b": NIGHT, "manual": NOON})
        self.client.request("POST", f"/schedules/{self.name}.a/pause")
        self.assertEqual(self.deploy(self.version(a=NOON)), {"a": NOON, "manual": NOON})
        self.assertTrue(self.client.get_schedule(f"{self.name}.a")["paused"])
        self.assertEqual(self.deploy(self.version(), schedules=False), {"a": NOON, "manual": NOON})
        neighbour = overwatch.App(self.node.url, name="neighbour")
        neighbour.task("neighbours")(lambda ctx: None)
        self.assertEqual(self.deploy(neighbour), {"a": NOON, "manual": NOON})
        self.assertEqual(self.deploy(self.version()), {"manual": NOON})
        self.assertEqual(self.deploy(first), {"a": NIGHT, "b": NIGHT, "manual": NOON})

    def test_an_old_worker_does_not_undo_a_deploy_but_takes_over_after_a_rollback(self):
        old, new = self.version(a=NIGHT, b=NIGHT), self.version(a=NOON, c=NOON)
        self.deploy(old)
        with overwatch.Worker(new):
            self.start_worker(old)
            self.wait_for_rounds(0)
            self.assertEqual(self.crons(), {"a": NOON, "c": NOON})
        eventually(lambda: self.crons() == {"a": NIGHT, "b": NIGHT})

    def test_a_crashed_newer_worker_stops_counting(self):
        old = self.version(a=NIGHT)
        self.deploy(old)
        with mock.patch.object(_schedules.ScheduleKeeper, "leave"):
            self.deploy(self.version(a=NOON))
        self.start_worker(old)
        self.assertEqual(self.crons(), {"a": NOON})
        self.silent_rounds(4)
        eventually(lambda: self.crons() == {"a": NIGHT})

    def test_an_equal_schedule_is_not_written_again_and_a_deleted_one_returns(self):
        proxy = self.enter(Proxy(self.node.url))
        app = self.version(proxy.url, a=" 0  3 * * MON", b="@daily")
        app.task("c", interval=90.5, timeout=timedelta(minutes=1), max_attempts=3, tags=("x",))(lambda ctx: None)
        app.schedule("d", overwatch.TaskSpec("noop", {"ratio": 1e-7}), cron=NIGHT, time_zone="Asia/Tokyo")
        self.start_worker(app)
        self.wait_for_rounds(0)
        writes = [path for method, path in proxy.requests if method == "PUT" and path.startswith("/schedules")]
        self.assertEqual([path[-1] for path in writes], list("abcd"))
        self.client.delete_schedule(f"{self.name}.b")
        eventually(lambda: "b" in self.crons())

    def test_a_refused_schedule_stops_the_worker_and_removes_nothing(self):
        self.deploy(self.version(a=NIGHT))
        with self.assertRaisesRegex(overwatch.InvalidRequestError, rf"{self.name}\.b .*cron"):
            self.deploy(self.version(b="61 * * * *"))
        self.client.set_schedule(f"{self.name}.c", overwatch.TaskSpec("noop"), cron=NOON)
        with self.assertRaisesRegex(overwatch.ConflictError, "not this app's"):
            self.deploy(self.version(c=NIGHT))
        self.assertEqual(self.crons(), {"a": NIGHT, "c": NOON})
        self.assertEqual([x["workers"] for x in self.versions()], [{}] * 3)

    def test_only_an_app_with_schedules_needs_the_operator_role(self):
        key = self.client.request("POST", "/access/keys", {"name": self.name, "role": "worker"})["secret"]
        self.assertEqual(self.deploy(self.version(key=key)), {})
        with self.assertRaisesRegex(overwatch.AccessDeniedError, "--no-schedules"):
            self.deploy(self.version(key=key, a=NIGHT))
        self.assertEqual(self.deploy(self.version(key=key, a=NIGHT), schedules=False), {})

    def test_the_record_of_versions_is_bounded(self):
        history = [{"digest": str(i), "workers": {}} for i in range(50)]
        self.client.set_key(self.key, json.dumps({"versions": history}))
        self.enter(mock.patch.object(_schedules, "_MAX_WORKERS", 1))
        for _ in range(2):
            self.start_worker(self.version(a=NIGHT))
        self.assertEqual([len(x["workers"]) for x in self.versions()], [0] * 49 + [1])


class DeclarationTest(TestCase):
    def test_mistakes_are_reported_at_the_declaration(self):
        app = overwatch.App(name="shop")
        task = app.task("a", cron=NIGHT)(lambda ctx: None)
        for error, message, action in [
            (ValueError, "app with a name", lambda: overwatch.App().task("a", cron=NIGHT)(lambda ctx: None)),
            (ValueError, "invalid app name", lambda: overwatch.App(name="my.shop")),
            (ValueError, "exactly one", lambda: app.task("b", time_zone="UTC")(lambda ctx: None)),
            (TypeError, "'region'.*app.schedule", lambda: app.task("c", cron=NIGHT)(lambda ctx, region: None)),
            (ValueError, "already declared", lambda: app.schedule("a", task.spec(), cron=NOON)),
            (ValueError, "at least 1", lambda: app.schedule("d", task.spec(), interval="5m")),
            (TypeError, "spec", lambda: app.schedule("d", task, cron=NOON)),
        ]:
            with self.subTest(message), self.assertRaisesRegex(error, message):
                action()
