"""Keys, pauses, manual runs and filters: no request does more than it says."""

import os
import subprocess
import threading
import uuid

from support import WAIT, NodeTestCase, eventually, overwatch


class RuleTestCase(NodeTestCase):
    def setUp(self):
        super().setUp()
        self.name, self.other = f"a{uuid.uuid4().hex}", f"b{uuid.uuid4().hex}"
        for task_type in self.name, self.other:
            self.client.declare_task_type(task_type)

    def cli(self, *arguments, text=None):
        command = [os.environ["OVERWATCH_BINARY"], "--url", self.node.url, *arguments]
        return subprocess.run(command, input=text, capture_output=True, text=True, check=False)


class KeyTest(RuleTestCase):
    def post(self, task_type, client=None, **fields):
        return (client or self.client).request("POST", "/tasks", {"name": "n", "task_type": task_type, **fields})["id"]

    def limited(self, *task_types):
        body = {"name": uuid.uuid4().hex, "role": "operator", "task_types": task_types}
        return overwatch.Client(self.node.url, key=self.client.request("POST", "/access/keys", body)["secret"])

    def test_a_unique_key_of_another_type_is_a_conflict_unless_the_submit_shares(self):
        holder = self.post(self.name, unique_key=self.name)
        with self.assertRaisesRegex(overwatch.ConflictError, "share_keys"):
            self.post(self.other, unique_key=self.name)
        self.assertEqual(self.client.submit(self.other, unique_key=self.name, prefix_keys=False).id, holder)

    def test_a_limited_key_finds_holders_only_within_its_limits(self):
        holder = self.post(self.name, unique_key=self.name)
        self.assertEqual(self.post(self.name, self.limited(self.name), unique_key=self.name), holder)
        with self.assertRaises(overwatch.ConflictError) as refusal:
            self.post(self.other, self.limited(self.other), unique_key=self.name, share_keys=True)
        self.assertNotIn(holder, str(refusal.exception))

    def test_a_cached_result_needs_the_same_type_and_subsystem(self):
        for task_type in self.name, self.other:
            self.app.task(task_type)(lambda ctx: ctx.id)
        self.start_worker(self.app)

        def result(task_type, **fields):
            return self.client.handle(self.post(task_type, cache={"key": self.name, "ttl": 600}, **fields)).result(WAIT)

        first = result(self.name)
        self.assertEqual(result(self.name), first)
        self.assertEqual(len({first, result(self.other), result(self.name, subsystem="eu")}), 3)

    def test_an_app_without_a_name_cannot_serve_an_owned_type(self):
        named = overwatch.App(self.node.url, name="owner")
        for app in named, self.app:
            app.task(self.name)(lambda _ctx: None)
        self.start_worker(named)
        with self.assertRaisesRegex(overwatch.ConflictError, "keys delete") as refusal:
            self.start_worker(self.app)
        self.assertEqual(self.cli(*str(refusal.exception).split("`")[1].split()[1:]).returncode, 0)
        self.start_worker(self.app)


class DefinitionTest(RuleTestCase):
    def test_saving_keeps_the_pause_unless_it_is_mentioned(self):
        task = {"name": "n", "task_type": self.name}
        for section, body, field, active in [
            ("schedules", {"cron": "@yearly", "task": task}, "paused", False),
            ("rules", {"condition": "false", "task": task}, "enabled", True),
            ("monitors", {"kind": "heartbeat"}, "paused", False),
        ]:
            with self.subTest(section):
                path = f"/{section}/{self.name}"
                self.client.request("PUT", path, {**body, field: not active})
                self.assertEqual(self.client.request("PUT", path, body, dry_run=True)[field], not active)
                self.assertEqual(self.client.request("PUT", path, {**body, "description": "new"})[field], not active)
                self.assertEqual(self.client.request("PUT", path, {**body, field: active})[field], active)

    def test_an_exported_gate_is_created_closed_and_changes_no_existing_one(self):
        self.client.set_gate(self.name, open=False)
        exported = self.cli("export", "gates").stdout
        self.client.set_gate(self.name, open=True)
        self.assertIn("0 changed", self.cli("apply", "-", text=exported).stdout)
        self.client.request("DELETE", f"/gates/{self.name}")
        self.cli("apply", "-", text=exported)
        self.assertFalse(self.client.get_gate(self.name)["open"])

    def test_switching_a_misspelt_gate_declares_nothing(self):
        self.client.set_gate(self.name, open=True)
        self.assertIn(f'nearest is "{self.name}"', self.cli("gates", "close", self.name + "x", "--reason=r").stderr)
        self.assertRaises(overwatch.NotFoundError, self.client.get_gate, self.name + "x")

    def test_a_manual_run_starts_when_the_unfinished_one_has_ended(self):
        events, release = [], threading.Event()

        @self.app.task(self.name)
        def run(_ctx):
            events.append("begin")
            release.wait(WAIT)
            events.append("end")
            raise overwatch.NonRetryableError

        self.start_worker(self.app)
        self.client.set_schedule(self.name, run.spec(), cron="@yearly", paused=True)
        for _ in range(2):
            newest = self.client.request("POST", f"/schedules/{self.name}/run")["history"][0]["task"]
        self.assertEqual(self.client.handle(newest).info()["status"], "pending")
        release.set()
        eventually(lambda: events == ["begin", "end"] * 2)


class FilterTest(RuleTestCase):
    def test_a_bulk_retry_takes_failed_tasks_unless_it_names_a_status(self):
        runs = []

        @self.app.task(self.name)
        def charge(_ctx, order: str):
            runs.append(order)
            if runs.count("bad") == 1 and order == "bad":
                raise ConnectionError

        self.start_worker(self.app)
        self.client.results([charge.submit("good"), charge.submit("bad")], timeout=WAIT, return_exceptions=True)
        self.assertEqual(self.client.bulk("retry", {"task_type": self.name})["done"], 1)
        eventually(lambda: sorted(runs) == ["bad", "bad", "good"])
        completed = {"task_type": self.name, "status": "completed"}
        self.assertEqual(self.client.bulk("retry", completed, dry_run=True)["matched"], 2)

    def test_an_option_whose_value_is_optional_needs_none(self):
        self.assertEqual(self.cli("create-task", "n", "--type", "system_health", "--wait").returncode, 0)

    def test_an_empty_value_selects_nothing(self):
        task = self.client.submit(self.name)
        self.assertRaisesRegex(ValueError, "fairness_key", self.client.bulk, "cancel", {"fairness_key": None})
        self.assertRaisesRegex(overwatch.InvalidRequestError, '"all": true', self.client.bulk, "cancel", {})
        self.assertRaisesRegex(overwatch.InvalidRequestError, "is empty", list, self.client.list_tasks(tags=""))
        self.assertEqual(list(self.client.list_tasks(tags=[])), [])
        for arguments in ["list-tasks", "--tag"], ["create-task", "n", "--at"], ["bulk", "cancel", "--search"]:
            self.assertIn("is empty", self.cli(*arguments, "").stderr)
        self.assertEqual(self.cli("list-tasks", "--search", "").returncode, 0)
        self.assertEqual(task.info()["status"], "queued")
        self.client.bulk("cancel", all=True)
        self.assertEqual(task.info()["status"], "cancelled")
