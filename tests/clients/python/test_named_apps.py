"""The task types of a named app, and the options of a submit by name."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from support import WAIT, LocalNode, NodeTestCase, TestCase, eventually, overwatch


def named_app(url: str, name: str | None, *task_types: str, key: str | None = None) -> overwatch.App:
    """Each of its handlers returns the app's name."""
    app = overwatch.App(url, name=name, key=key, timeout=WAIT)
    for task_type in task_types:
        app.task(task_type)(lambda _ctx: name)
    return app


class OwnerTest(NodeTestCase):
    def test_the_second_apps_worker_is_refused_until_the_type_is_handed_over(self) -> None:
        billing = named_app(self.node.url, "billing", "delete_user", "invoice")
        with overwatch.Worker(named_app(self.node.url, "shop", "delete_user")):
            self.start_worker(named_app(self.node.url, "shop", "other"), name="same app")
            with self.assertRaisesRegex(overwatch.ConflictError, '"delete_user" belongs to the app "shop"') as refusal:
                self.start_worker(billing, name="refused")
            self.assertEqual(self.client.submit("delete_user").result(WAIT), "shop")
        eventually(lambda: "refused" not in str(self.client.request("GET", "/workers")))
        self.assertIsNone(self.client.get_key("overwatch/type-owners/invoice"))
        self.assertIn('rename the type in "billing"', str(refusal.exception))
        self.assertIn("`overwatch keys put overwatch/type-owners/delete_user billing`", str(refusal.exception))
        self.client.set_key("overwatch/type-owners/delete_user", "billing")
        self.start_worker(billing)
        self.assertEqual(self.client.submit("delete_user").result(WAIT), "billing")

    def test_a_workers_key_makes_an_owner_and_other_apps_are_refused(self) -> None:
        key = self.client.request("POST", "/access/keys", {"name": "worker", "role": "worker"})["secret"]
        self.start_worker(named_app(self.node.url, "mailer", "mail", key=key))
        for name in None, "newsletter":
            with self.assertRaises(overwatch.ConflictError):
                self.start_worker(named_app(self.node.url, name, "mail", key=key))

    def test_of_apps_that_start_together_exactly_one_is_accepted(self) -> None:
        def is_accepted(number: int) -> bool:
            types = dict.fromkeys([f"race{(number + x) % 8}" for x in range(8)], 1)
            try:
                self.client.request("POST", "/workers", {"name": "racer", "app": f"app{number}", "types": types})
            except overwatch.ConflictError:
                return False
            return True

        with ThreadPoolExecutor(8) as pool:
            self.assertEqual(sum(pool.map(is_accepted, range(8))), 1)

    def test_an_invalid_registration_makes_no_owner(self) -> None:
        for app, task_type in ("my.shop", "valid"), ("shop", "Not Valid"):
            with self.assertRaises(overwatch.InvalidRequestError):
                self.client.request("POST", "/workers", {"name": "w", "app": app, "types": {task_type: 1, "a": 1}})
        self.assertIsNone(self.client.get_key("overwatch/type-owners/a"))


class RestartTest(TestCase):
    def test_an_app_keeps_its_types_without_a_worker_and_through_a_restart(self) -> None:
        data = self.directory() / "data"
        with LocalNode(data_dir=data) as node, overwatch.Worker(named_app(node.url, "shop", "delete_user")):
            pass
        with LocalNode(data_dir=data) as node, self.assertRaises(overwatch.ConflictError):
            self.start_worker(named_app(node.url, "billing", "delete_user"))


class SubmitByNameTest(NodeTestCase):
    def setUp(self) -> None:
        self.app = overwatch.App(self.node.url, name="bank", defaults={"timeout": 60}, timeout=WAIT)
        declare = self.app.task("deposit", resources={"exclusive": ["balance"]}, max_attempts=3, priority="low")
        declare(lambda _ctx: None)
        self.client.declare_task_type("deposit")

    def assert_declared(self, task: Any, priority: str = "low") -> None:
        found = task["resources"]["exclusive"], task["retry"]["max_attempts"], task["timeout"], task["priority"]
        self.assertEqual(found, (["balance"], 3, 60, priority))

    def test_every_submit_of_the_apps_clients_has_the_declared_options(self) -> None:
        client, spec = self.app.client, overwatch.TaskSpec("deposit")
        handles = [
            client.submit("deposit"),
            asyncio.run(self.app.async_client.submit("deposit")),
            *client.submit_many([spec]),
            client.submit_workflow("transfer", {"in": spec}).tasks["in"],
        ]
        for handle in handles:
            self.assert_declared(client.handle(handle.id).info())
        self.assertEqual(spec.options, {})

    def test_schedules_and_children_have_them_too(self) -> None:
        spec = overwatch.TaskSpec("deposit")
        self.app.schedule("declared", spec, cron="@yearly")
        self.app.client.set_schedule("stored", spec, cron="@yearly")
        parent = self.app.task("parent")(lambda ctx: ctx.submit("child", spec).id)
        self.start_worker(self.app)
        self.assert_declared(self.client.handle(parent.submit().result(WAIT)).info())
        for name in "bank.declared", "stored":
            self.assertEqual(self.client.get_schedule(name)["task"]["resources"]["exclusive"], ["balance"])

    def test_the_submits_own_options_take_precedence(self) -> None:
        self.assert_declared(self.app.client.submit("deposit", priority="high").info(), priority="high")

    def test_other_types_and_plain_clients_get_none(self) -> None:
        self.assertNotEqual(self.app.client.submit("noop").info()["timeout"], 60)
        self.assertEqual(self.client.submit("deposit").info()["priority"], "normal")
