"""The Django app, with the project in `notes/` on PostgreSQL."""

import json
import signal
import textwrap
from concurrent.futures import ThreadPoolExecutor

from outbox_cases import OutboxCases
from servers import DatabaseTestCase, listens, post
from support import WAIT, Proxy, eventually

SETUP = """
import django
django.setup()
from django.db import transaction
from notes.models import Note
from notes.tasks import *
import overwatch
"""


class DjangoTest(OutboxCases, DatabaseTestCase):
    variables = {"DJANGO_SETTINGS_MODULE": "notes.settings"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.python("-m", "django", "migrate", "--run-syncdb")

    def program(self, body):
        return (
            f"{SETUP}submit = lambda spec: app.client.submit_many([spec])[0].id\n"
            "die_after_commit = lambda: transaction.on_commit(die)\n"
            f"with transaction.atomic():\n{body}"
        )

    def worker(self, **variables):
        return self.spawn("-m", "django", "overwatch_worker", "--slots=2", f"--lease={WAIT}", **variables)

    def script(self, text, **options):
        return self.python("-c", SETUP + textwrap.dedent(text), **options)

    def test_a_task_is_submitted_by_the_commit_and_not_before(self):
        for alias, setting in (("default", {}), ("other", {}), ("default", {"OUTBOX_DATABASES": []})):
            with self.subTest(alias=alias, setting=setting):
                script = f"""
                    with transaction.atomic({alias!r}):
                        kept = read.submit(0)
                        with transaction.atomic({alias!r}):
                            undone = app.client.submit("read", dict(note_id=0))
                            transaction.set_rollback(True, {alias!r})
                        try:
                            kept.result()
                        except overwatch.NotFoundError as error:
                            print(error)
                    print(kept.cancel(), undone.id)
                """
                early, late = self.script(script, TEST_SETTING=json.dumps(setting)).splitlines()
                self.assertIn("submitted in a transaction", early)
                self.assertEqual(late.split()[0], "True")
                self.assertFalse(self.exists(late.split()[1]))
                self.assertEqual(self.outbox(), [])

    def test_a_commit_submits_what_is_in_the_table_with_the_older_rows_first(self):
        [old] = self.transaction("print(submit(record.spec('old')))", url=self.dead_url())
        self.client.declare_task_type("record")
        proxy = self.enter(Proxy(self.node.url))
        body = "point = transaction.savepoint(); submit(record.spec('undone')); transaction.savepoint_rollback(point)\n"
        [new] = self.transaction(body + "print(submit(record.spec('new')))", url=proxy.url)
        batches = [x for request, x in zip(proxy.requests, proxy.bodies, strict=True) if request[1] == "/tasks/batch"]
        self.assertEqual([json.loads(line)["id"] for batch in batches for line in batch.splitlines()], [old, new])
        self.assertEqual([self.client.handle(x).cancel() for x in (old, new)] + self.outbox(), [True, True])

    def test_a_step_is_refused_in_a_transaction_but_not_in_that_of_a_test(self):
        script = """
            from overwatch.testing import run_task
            outside = app.task("outside")(lambda ctx: ctx.step("write", transaction.atomic(lambda: "written")))
            inside = app.task("inside")(transaction.atomic(lambda ctx: ctx.step("write", str)))
            with transaction.atomic():
                print(run_task(app, outside.spec()))
                try:
                    run_task(app, inside.spec())
                except overwatch.ReplayError as error:
                    print(error)
        """
        self.assertRegex(self.script(script), "^written\n.*inside a database trans")

    def test_a_child_process_uses_the_test_database(self):
        script = """
            from django.db import connection
            connection.creation.create_test_db(verbosity=0, autoclobber=True, serialize=False)
            with overwatch.Worker("overwatch.django.worker:app", task_types=["database_in_process"]):
                print(database_in_process.submit().result())
        """
        self.assertEqual(self.script(script), "test_postgres\n")

    def test_a_child_process_imports_the_urls_like_its_worker(self):
        self.worker()
        self.client.declare_task_type("saved_in_process")
        self.assertEqual(self.client.submit("saved_in_process").result(WAIT), "received")

    def test_a_task_without_a_worker_leaves_its_callers_connection_open(self):
        script = """
            from overwatch.testing import run_task
            own = backend()
            print(in_thread.submit().result() == own, run_task(app, in_thread.spec()) == own, backend() == own)
            print(in_thread.submit().info()["timeout"])
        """
        setting = json.dumps({"EAGER": True, "DEFAULTS": {"timeout": 7}})
        self.assertEqual(self.script(script, TEST_SETTING=setting), "True True True\n7\n")

    def test_a_manual_transaction_uses_the_outbox(self):
        script = """
            transaction.set_autocommit(False)
            record.submit("rolled back")
            transaction.rollback()
            print(record.submit("kept").id)
            transaction.commit()
        """
        self.assertEqual(self.script(script).split(), self.outbox())

    def test_a_workflow_is_refused_in_a_transaction(self):
        script = "with transaction.atomic(): app.client.submit_workflow('flow', {'a': record.spec('a')})"
        self.assertIn("submit it in transaction.on_commit()", self.script(script, code=1))

    def test_each_attempt_has_its_own_connection_and_outlives_a_restart(self):
        worker = self.worker()
        eventually(lambda: "attached as" in worker.output())
        kinds = ["in_thread", "in_process", "on_loop", "in_step", "in_leaked_transaction"]

        def backends():
            return [self.client.submit(kind).result(WAIT) for kind in kinds]

        used = backends() + backends()
        self.assertEqual(len(set(used)), len(used))
        eventually(lambda: not set(used) & set(self.database.query("SELECT pid FROM pg_stat_activity")))
        self.database.stop()
        self.database.start()
        self.assertFalse(set(used) & set(backends()))
        worker.send_signal(signal.SIGTERM)
        self.assertEqual(worker.wait(WAIT), 0)

    def test_views_submit_under_every_kind_of_gunicorn_worker(self):
        self.worker()
        for options in (["-k", "sync", "--preload"], ["-k", "gthread", "--threads=4"], ["-k", "gevent"]):
            with self.subTest(options=options):
                port = self.free_port()
                application = "django.core.wsgi:get_wsgi_application()"
                self.spawn("-m", "gunicorn", f"--bind=127.0.0.1:{port}", f"--timeout={WAIT}", *options, application)
                eventually(lambda port=port: listens(port))
                with ThreadPoolExecutor(4) as pool:
                    responses = list(pool.map(post, [f"http://127.0.0.1:{port}/n{n}" for n in range(8)]))
                self.assertEqual(responses, [f"n{n} n{n} n{n}" for n in range(8)])

    def test_a_test_case_needs_no_node_and_keeps_its_transaction(self):
        script = """
            import json, unittest
            from django.test import TestCase, override_settings
            from overwatch.django.models import OutboxEntry
            from overwatch.testing import run_task

            class Test(TestCase):
                def test(self):
                    note = Note.objects.create(text="uncommitted")
                    read.submit(note.id)
                    self.assertEqual(json.loads(OutboxEntry.objects.get().task)["payload"], {"note_id": note.id})
                    self.assertEqual(run_task(app, read.spec(note.id)), "uncommitted")
                    self.assertEqual(Note.objects.count(), 1)
                    with override_settings(OVERWATCH={"URL": %r}):
                        app.client.status()

            unittest.main()
        """
        self.script(script % self.node.url, OVERWATCH_URL=self.dead_url())
        self.assertEqual(self.outbox() + self.notes(), [])

    def test_the_setting_names_the_projects_schedules(self):
        script = """
            app.task("nightly", cron="0 3 * * *")(lambda ctx: None)
            with overwatch.Worker(app, task_types=["nightly"]):
                print(app.client.get_schedule("notes.nightly")["cron"])
        """
        self.assertEqual(self.script(script, TEST_SETTING='{"NAME": "notes"}'), "0 3 * * *\n")

    def test_the_migration_matches_the_model(self):
        self.assertIn("No changes", self.python("-m", "django", "makemigrations", "--check", "--dry-run", "overwatch"))

    def test_mistakes_are_explained(self):
        for setting, message in (
            ({"url": "x"}, "unknown key 'url'; use URL"),
            ({"NAME": "My Shop"}, "OVERWATCH['NAME'] must be"),
            ({"STRICT": False}, "OVERWATCH: strict=False is no longer supported"),
            ({"IMPORTS": "notes"}, "OVERWATCH: IMPORTS must be a list of module names"),
            ({"URL": "ftp://x"}, "OVERWATCH: invalid url"),
            ({"OUTBOX_DATABASES": ["missing"]}, "must list keys of DATABASES"),
        ):
            self.assertIn(message, self.script("", code=1, TEST_SETTING=json.dumps(setting)))
        self.assertIn("set OVERWATCH['NAME']", self.script("app.schedule('a', read.spec(1), interval=60)", code=1))
        not_installed = "from overwatch.django import app; app.client.submit('read')"
        self.assertIn("add 'overwatch.django' to INSTALLED_APPS", self.python("-c", not_installed, code=1))
        errors = self.python("-m", "django", "overwatch_worker", "--task-type=missing", code=2)
        self.assertIn("the app has no task type missing", errors)
