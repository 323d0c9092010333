"""The backend for `django.tasks`. This process is the project in `mailer/`."""

import asyncio
import os
import subprocess
import sys
import tempfile
import unittest
from datetime import timedelta
from pathlib import Path

import django
from django.core.exceptions import ImproperlyConfigured
from django.core.management import call_command
from django.db import transaction
from django.tasks import TaskResultStatus, default_task_backend, signals, task_backends
from django.tasks.exceptions import TaskResultDoesNotExist, TaskResultMismatch
from django.test import override_settings
from django.utils import timezone
from support import WAIT, NodeTestCase, environment, eventually, overwatch

HERE = Path(__file__).parent
_folder = tempfile.TemporaryDirectory()
unittest.addModuleCleanup(_folder.cleanup)
os.environ.update(DJANGO_SETTINGS_MODULE="mailer.settings", TEST_DATABASE=f"{_folder.name}/db.sqlite3")
django.setup()
call_command("migrate", verbosity=0)

from mailer import listed, tasks, unlisted  # noqa: E402
from overwatch.django import app  # noqa: E402


def finished(result):
    eventually(lambda: result.refresh() or result.is_finished)
    return result


class BackendTest(NodeTestCase):
    """The worker is `manage.py overwatch_worker`."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.enterClassContext(override_settings(OVERWATCH={"URL": cls.node.url, "TIMEOUT": WAIT}))
        worker = cls.start_command()
        cls.addClassCleanup(lambda: (worker.terminate(), worker.wait(WAIT)))

    @classmethod
    def start_command(cls, *arguments, **options):
        command = [sys.executable, "-m", "django", "overwatch_worker", "--drain-timeout=0", f"--lease={WAIT}"]
        return subprocess.Popen(
            [*command, *arguments], env=environment(OVERWATCH_URL=cls.node.url), cwd=HERE, **options
        )

    def test_a_function_is_a_task_type_and_its_result_has_every_field(self):
        result = tasks.add.using(priority=60, queue_name="mail").enqueue(2, b=3)
        self.assertEqual((result.status, result.attempts), (TaskResultStatus.READY, 0))
        enqueued_at = result.enqueued_at
        self.assertEqual(finished(result).return_value, 5)
        found = tasks.add.get_result(result.id)
        self.assertEqual((found.args, found.kwargs, found.errors, found.attempts), ([2], {"b": 3}, [], 1))
        self.assertEqual((found.task.priority, found.task.queue_name, found.backend), (60, "mail", "default"))
        self.assertTrue(found.enqueued_at <= found.started_at == found.last_attempted_at <= found.finished_at)
        self.assertEqual(found.enqueued_at, enqueued_at)
        info = self.client.handle(result.id).info()
        self.assertEqual(info["task_type"], "mailer.tasks.add")
        self.assertEqual((info["priority"], info["subsystem"]), ("critical", "mail"))
        self.assertEqual(found.worker_ids, [info["worker"]])

    def test_async_functions_and_calls(self):
        result = finished(asyncio.run(tasks.count_rows.aenqueue()))
        self.assertEqual(asyncio.run(tasks.count_rows.aget_result(result.id)).return_value, [True, "rows"])

    def test_a_running_task_has_its_worker_and_its_start(self):
        result = tasks.wait_for_file.enqueue(str(file := self.directory() / "go"))
        eventually(lambda: result.refresh() or result.status == TaskResultStatus.RUNNING)
        self.assertEqual((result.attempts, bool(result.started_at), result.finished_at), (1, True, None))
        file.touch()
        self.assertIsNone(finished(result).return_value)

    def test_each_failed_attempt_leaves_its_exception(self):
        recovered, failed = (finished(tasks.deliver.enqueue(failures)) for failures in (1, 3))
        self.assertEqual((recovered.return_value, recovered.attempts, len(recovered.errors)), (recovered.id, 2, 1))
        self.assertEqual([x.exception_class for x in failed.errors], [tasks.Bounced] * 3)
        self.assertRegex(failed.errors[2].traceback, r"(?s)^Traceback.*Bounced: attempt 3 x{5000} end\n\Z")
        self.assertEqual(failed.status, TaskResultStatus.FAILED)
        self.assertEqual([x.exception_class for x in finished(tasks.not_json.enqueue()).errors], [TypeError])
        self.assertEqual([x.exception_class for x in finished(tasks.exits.enqueue()).errors], [SystemExit])

    def test_a_function_outside_tasks_py_is_imported_or_reported(self):
        self.assertEqual(finished(listed.welcome.enqueue()).return_value, "sent")
        self.client.declare_task_type("mailer.of_another_library")
        self.client.submit("mailer.of_another_library")
        unlisted.welcome.enqueue()
        with (log := self.directory() / "log").open("w") as output:
            worker = self.start_command("--task-type=mailer.listed.welcome", stderr=output)
        self.addCleanup(lambda: (worker.terminate(), worker.wait(WAIT)))
        eventually(lambda: "add 'mailer.unlisted' to OVERWATCH['IMPORTS']" in log.read_text())
        self.assertNotIn("of_another_library", log.read_text())

    def test_a_step_that_runs_again_enqueues_the_same_task(self):
        ids = []

        def enqueue():
            ids.append(tasks.add.enqueue(1).id)
            return 1 / (len(ids) - 1)

        task = app.task("enqueues")(lambda ctx: ctx.step("enqueue", enqueue, max_attempts=2))
        overwatch.testing.run_task(app, task.spec())
        self.assertEqual(ids[0], ids[1])

    def test_a_deferred_task_waits_and_a_cancel_fails_it(self):
        run_after = timezone.now() + timedelta(days=1)
        result = tasks.add.using(run_after=run_after).enqueue(1)
        found = default_task_backend.get_result(result.id)
        self.assertEqual((found.status, found.task.run_after), (TaskResultStatus.READY, run_after))
        self.client.handle(result.id).cancel()
        self.assertEqual([x.exception_class for x in finished(result).errors], [overwatch.TaskCancelledError])

    def test_an_enqueue_follows_its_transaction(self):
        with transaction.atomic():
            kept = tasks.add.enqueue(1)
            with transaction.atomic():
                undone = tasks.add.enqueue(2)
                transaction.set_rollback(True)
            self.assertEqual(tasks.add.get_result(kept.id).status, TaskResultStatus.READY)
            self.assertRaises(overwatch.NotFoundError, self.client.handle(kept.id).info)
        self.assertEqual(finished(kept).return_value, 1)
        self.assertRaises(TaskResultDoesNotExist, undone.refresh)

    def test_a_task_of_another_backend_can_be_sent_here(self):
        task = tasks.A_function_of_another_backend_with_a_name_that_is_too_long_for_a_task_type
        self.assertNotEqual(finished(task.using(backend="default").enqueue()).return_value, os.getpid())

    def test_other_clients_submit_by_the_path_of_the_function(self):
        self.client.declare_task_type("mailer.tasks.add")
        handle = self.client.submit("mailer.tasks.add", {"args": [4, 5]})
        self.assertEqual((handle.result(WAIT), tasks.add.get_result(handle.id).return_value), (9, 9))

    def test_mistakes_raise_djangos_exceptions(self):
        foreign = self.client.submit("system_health", scheduled_at="+1d").id
        for missing in ("", "123", "01a20429-b4f1-7000-8000-0cf1c204a564", foreign):
            self.assertRaises(TaskResultDoesNotExist, default_task_backend.get_result, missing)
        self.assertRaises(TaskResultMismatch, tasks.not_json.get_result, tasks.add.enqueue(1).id)
        self.assertRaises(TypeError, tasks.add.enqueue, object())
        for options, message in (({"retries": 1}, "unknown task option 'retries'"), ({"priority": "low"}, "remove it")):
            with override_settings(TASKS={"x": {"BACKEND": "overwatch.django.backend.Backend", "OPTIONS": options}}):
                with self.assertRaisesRegex(ImproperlyConfigured, message):
                    task_backends["x"]


class EagerTest(unittest.TestCase):
    def setUp(self):
        self.enterContext(override_settings(OVERWATCH={"EAGER": True}))

    def test_the_signals_are_sent(self):
        seen = []

        def receive(sender, signal, task_result, **_):
            seen.append((signal, sender, task_result.status))

        sent = [signals.task_started, signals.task_finished, signals.task_enqueued]
        for signal in sent:
            signal.connect(receive)
        tasks.add.enqueue(1)
        for task in (tasks.not_json, tasks.exits):
            self.assertRaises(ValueError, lambda x=task: finished(x.enqueue()).return_value)
        statuses = ["RUNNING", "SUCCESSFUL", "READY", *["RUNNING", "FAILED", "READY"] * 2]
        backend = type(task_backends["default"])
        self.assertEqual(seen, [(x, backend, status) for x, status in zip(sent * 3, statuses, strict=True)])

    def test_tasks_run_inside_the_transaction_of_a_test(self):
        with transaction.atomic():
            self.assertEqual(app.task("own")(lambda ctx: 7).submit().result(), 7)
            result = finished(tasks.deliver.enqueue(3))
        self.assertEqual((result.attempts, [x.exception_class for x in result.errors]), (3, [tasks.Bounced] * 3))
