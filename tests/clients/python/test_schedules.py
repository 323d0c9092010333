"""Schedules that an app declares in its code, through deploys and rollbacks."""

import uuid
from datetime import timedelta
from decimal import Decimal

from support import WAIT, NodeTestCase, TestCase, eventually, overwatch

NIGHT, NOON = "0 3 * * *", "0 12 * * mon"


class DeployTest(NodeTestCase):
    def setUp(self):
        self.name = f"app-{uuid.uuid4().hex[:8]}"
        for task_type in "other", "a", "b", "c":  # the app of an earlier test owns them
            self.client.set_key(f"overwatch/type-owners/{task_type}", self.name)

    def version(self, url=None, key=None, **crons):
        app = overwatch.App(url or self.node.url, key=key, name=self.name, timeout=WAIT)
        app.task("other")(lambda ctx: None)
        for task_type, cron in crons.items():
            app.task(task_type, cron=cron)(lambda ctx: None)
        return app

    def crons(self):
        schedules = [x for x in self.client.request("GET", "/schedules")["schedules"] if "undeclared_since" not in x]
        return {x["name"].partition(".")[2]: x["cron"] for x in schedules if x["name"].startswith(self.name)}

    def deploy(self, app, crons, **options):
        with overwatch.Worker(app, **options):
            eventually(lambda: self.crons() == crons)

    def key(self, **limits):
        body = {"name": uuid.uuid4().hex, "role": "worker", **limits}
        return self.client.request("POST", "/access/keys", body)["secret"]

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
        self.deploy(first, {"a": NIGHT, "b": NIGHT, "manual": NOON}, task_types=["other"])
        self.client.request("POST", f"/schedules/{self.name}.a/pause")
        self.deploy(self.version(a=NOON), {"a": NOON, "manual": NOON})
        self.deploy(self.version(), {"a": NOON, "manual": NOON}, schedules=False)
        neighbour = overwatch.App(self.node.url, name="neighbour")
        neighbour.task("neighbours")(lambda ctx: None)
        self.deploy(neighbour, {"a": NOON, "manual": NOON})
        self.deploy(self.version(), {"manual": NOON})
        self.deploy(first, {"a": NIGHT, "b": NIGHT, "manual": NOON})
        self.assertTrue(self.client.get_schedule(f"{self.name}.a")["paused"])

    def test_an_old_worker_does_not_undo_a_deploy_but_takes_over_after_a_rollback(self):
        old, new = self.version(a=NIGHT, b=NIGHT), self.version(a=NOON, c=NOON)
        self.deploy(old, {"a": NIGHT, "b": NIGHT})
        with overwatch.Worker(new):
            self.start_worker(old)
            self.assertEqual(self.crons(), {"a": NOON, "b": NIGHT, "c": NOON})
        eventually(lambda: self.crons() == {"a": NIGHT, "b": NIGHT})

    def test_a_drained_worker_does_not_count(self):
        self.start_worker(self.version(a=NIGHT))
        self.start_worker(self.version(a=NOON), name=self.name)
        self.assertEqual(self.crons(), {"a": NOON})
        self.client.drain_worker(self.name)
        eventually(lambda: self.crons() == {"a": NIGHT})

    def test_a_declared_schedule_can_be_paused_and_run_but_not_changed_by_hand(self):
        name = f"{self.name}.a"
        with overwatch.Worker(self.version(a=NIGHT)):
            with self.assertRaisesRegex(overwatch.ConflictError, "in its code"):
                self.client.delete_schedule(name)
            with self.assertRaisesRegex(overwatch.ConflictError, "in its code"):
                self.client.set_schedule(name, overwatch.TaskSpec("a"), cron=NOON)
            self.assertTrue(self.client.request("POST", f"/schedules/{name}/pause")["paused"])
            run = self.client.request("POST", f"/schedules/{name}/run")["history"][0]["task"]
            self.client.handle(run).result(WAIT)
        self.assertEqual(self.crons(), {"a": NIGHT})

    def test_a_refused_schedule_stops_the_worker_and_removes_nothing(self):
        self.deploy(self.version(a=NIGHT), {"a": NIGHT})
        with self.assertRaisesRegex(overwatch.InvalidRequestError, rf"{self.name}\.b/cron"):
            self.deploy(self.version(b="61 * * * *"), {})
        self.client.set_schedule(f"{self.name}.c", overwatch.TaskSpec("noop"), cron=NOON)
        with self.assertRaisesRegex(overwatch.ConflictError, "not this app's"):
            self.deploy(self.version(c=NIGHT), {})
        self.assertEqual(self.crons(), {"a": NIGHT, "c": NOON})

    def test_a_worker_key_declares_only_what_it_may_submit(self):
        self.deploy(self.version(key=self.key(), a=NIGHT, b=NIGHT), {"a": NIGHT, "b": NIGHT}, task_types=["other"])
        limited = self.key(task_types=["other", "a"])
        with self.assertRaisesRegex(overwatch.AccessDeniedError, "--no-schedules"):
            self.deploy(self.version(key=limited, b=NOON), {}, task_types=["other"])
        self.deploy(self.version(key=limited), {"b": NIGHT})
        app = self.version(key=self.key())
        app.schedule("inside", overwatch.TaskSpec("maintenance"), cron=NOON)
        with self.assertRaisesRegex(overwatch.InvalidRequestError, "inside the nodes"):
            self.deploy(app, {})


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
