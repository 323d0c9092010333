"""The forked children of a Django worker: an update of its files in place, and connections of its import."""

import contextlib
import sqlite3

from fork_cases import NOT_FORKED
from servers import DatabaseTestCase
from support import WAIT, eventually

SETTINGS = """
SECRET_KEY, INSTALLED_APPS = "test", ["overwatch.django", "archive"]
DATABASES = {{"default": {{**{database!r}, "CONN_MAX_AGE": None}}}}
OVERWATCH = {{"OUTBOX_DATABASES": []}}
"""
TASKS = """
import os
from django.db import connection, transaction
from overwatch.django import app

def execute(statement, *values):
    with connection.cursor() as cursor:
        cursor.execute(statement, values)

execute("SELECT count(*) FROM ledger")

@app.on_process_start
def connect():
    assert connection.connection is None
    execute("SELECT count(*) FROM ledger")

def book(entry):
    with transaction.atomic():
        execute("INSERT INTO ledger VALUES (%s)", entry)

@app.task(pin=True)
def order(ctx):
    ctx.step("{step}", lambda: book("charge"))
    ctx.wait_for_signal("shipped")
    return "{version}"

@app.task
def scan(ctx):
    book("scan by {version}")
    return os.getpid()

@app.task
def {unused}(ctx): ...
"""


class DjangoForksTest(DatabaseTestCase):
    node_arguments = ("--tasks-task-types=order,scan",)

    def create_project(self, database):
        self.project = self.directory()
        (self.project / "archive").mkdir()
        (self.project / "archive/__init__.py").touch()
        (self.project / "archive/settings.py").write_text(SETTINGS.format(database=database))
        self.write_tasks(version="v1", step="charge", unused="index")

    def write_tasks(self, **names):
        (self.project / "archive/tasks.py").write_text(TASKS.format(**names))

    def start(self, *flags):
        command = ["-m", "django", "overwatch_worker", "--process", "--max-tasks-per-child=1", f"--lease={WAIT}"]
        path = f"{self.environment()['PYTHONPATH']}:{self.project}"
        worker = self.spawn(*command, *flags, DJANGO_SETTINGS_MODULE="archive.settings", PYTHONPATH=path)
        eventually(lambda: "attached as" in worker.output())
        return worker

    def stop(self, worker):
        worker.terminate()
        self.assertEqual(worker.wait(WAIT), 0)
        self.assertNotIn(NOT_FORKED, worker.output())
        self.assertNotIn("Traceback", worker.output())

    def use_sqlite(self):
        """Returns a function that reads the ledger."""
        file = str(self.directory() / "archive.db")
        database = self.enter(contextlib.closing(sqlite3.connect(file)))
        database.executescript("PRAGMA journal_mode = WAL; CREATE TABLE ledger (entry text)")
        self.create_project({"ENGINE": "django.db.backends.sqlite3", "NAME": file, "OPTIONS": {"timeout": WAIT}})
        return lambda: [x for [x] in database.execute("SELECT entry FROM ledger")]

    def check_concurrent_children(self, read_ledger):
        worker = self.start("--concurrency=3")
        pids = self.client.results([self.client.submit("scan") for _ in range(9)], timeout=WAIT)
        self.stop(worker)
        self.assertEqual((len(set(pids)), read_ledger()), (9, ["scan by v1"] * 9))

    def test_children_do_not_share_the_sqlite_connection_of_the_import(self):
        self.check_concurrent_children(self.use_sqlite())

    def test_children_do_not_share_the_postgresql_connection_of_the_import(self):
        self.database.query("CREATE TABLE ledger (entry text)")
        location = {"NAME": "postgres", "USER": "test", "HOST": "127.0.0.1", "PORT": self.database.port}
        self.create_project({"ENGINE": "django.db.backends.postgresql", **location})
        self.check_concurrent_children(lambda: self.database.query("SELECT entry FROM ledger"))

    def test_an_update_in_place_does_not_reach_the_children_of_a_running_worker(self):
        read_ledger = self.use_sqlite()
        worker = self.start("--concurrency=1", "--worker-version=v1")
        order = self.client.submit("order")
        eventually(lambda: order.info().get("pinned_version") == "v1")
        self.write_tasks(version="v2", step="take the payment", unused="add_to_index")
        pids = {self.client.submit("scan").result(WAIT) for _ in range(3)}
        order.signal("shipped")
        self.assertEqual(order.result(WAIT), "v1")
        self.stop(worker)
        self.assertEqual((len(pids), read_ledger()), (3, ["charge", *["scan by v1"] * 3]))
