"""The recipe of docs/migrating.md keeps a Django table correct, however its tasks end."""

import contextlib
import os
import re
import sqlite3
import subprocess

from servers import ApplicationTestCase
from support import BINARY, ROOT, WAIT, eventually

SECTION = (ROOT / "docs/migrating.md").read_text().partition("### Recording how tasks end")[2]
RULE, RECIPE = re.findall(r"(?s)```\w+\n(.*?)```", SECTION)[:2]

SETTINGS = """
SECRET_KEY, INSTALLED_APPS = "test", ["overwatch.django", "archive"]
DATABASES = {{"default": {{"ENGINE": "django.db.backends.sqlite3", "NAME": {file!r}, "OPTIONS": {{"timeout": 90}}}}}}
DEFAULT_AUTO_FIELD = "django.db.models.AutoField"
"""
MODELS = """
from django.db import models

class Job(models.Model):
    task_id = models.TextField()
    status = models.TextField()
"""
TASKS = f"""
import os, signal
from django.db import transaction
from overwatch.django import app
from .models import Job

@app.task(process=True)
def read_scan(ctx, scan):
    if scan == "is killed":
        os.kill(os.getpid(), signal.SIGKILL)
    if scan == "times out":
        ctx.stopping.wait()
    if scan == "is undone":
        ctx.step("store", int, undo_by_key=int)
        raise OSError
    return Job.objects.get(task_id=ctx.id).status

{RECIPE}
"""
SUBMITS = """
from datetime import timedelta
from archive import tasks
plain = tasks.read_scan
for scan, options in {
    "completes": {},
    "is killed": {},
    "times out": {"timeout": 1},
    "is undone": {},
    "expires": {"subsystem": "unserved", "deadline": timedelta(seconds=1)},
    "is cancelled": {"subsystem": "unserved"},
}.items():
    tasks.read_scan = plain.options(**options)
    print(scan, tasks.start_job(scan).task_id, sep=":")
"""
ENDS = {
    "completes": "completed",
    "is killed": "failed",
    "times out": "failed",
    "is undone": "failed",
    "expires": "failed",
    "is cancelled": "cancelled",
}


class JobTableTest(ApplicationTestCase):
    def test_each_row_gets_the_end_of_its_task(self):
        project = self.directory()
        (project / "archive").mkdir()
        settings = SETTINGS.format(file=str(project / "db"))
        for name, text in {"__init__": "", "settings": settings, "models": MODELS, "tasks": TASKS}.items():
            (project / f"archive/{name}.py").write_text(text)
        path = f"{self.environment()['PYTHONPATH']}:{project}"
        variables = {"DJANGO_SETTINGS_MODULE": "archive.settings", "PYTHONPATH": path}
        self.python("-m", "django", "migrate", "--run-syncdb", **variables)
        worker = self.spawn("-m", "django", "overwatch_worker", "--subsystem=core", f"--lease={WAIT}", **variables)
        eventually(lambda: "attached as" in worker.output())
        (project / "overwatch").symlink_to(BINARY)
        subprocess.run(["bash", "-ec", RULE], env=self.environment(PATH=f"{project}:{os.environ['PATH']}"), check=True)

        lines = self.python("-c", f"import django; django.setup(){SUBMITS}", **variables).splitlines()
        handles = {scan: self.client.handle(task_id) for scan, task_id in (x.split(":") for x in lines)}
        eventually(lambda: len(list(self.client.list_tasks(task_type="read_scan"))) >= len(ENDS))
        handles["is cancelled"].cancel()
        self.assertEqual(handles["is undone"].wait_for_rollback(WAIT), "done")
        self.assertEqual(handles["completes"].result(WAIT), "running")

        def are_recorded():
            tasks = self.client.list_tasks(task_type="record_end", status="completed")
            recorded = {self.client.handle(x["id"]).info()["payload"]["task_id"] for x in tasks}
            return recorded >= {x.id for x in handles.values()}

        eventually(are_recorded, 0.2)
        with contextlib.closing(sqlite3.connect(project / "db")) as database:
            rows = dict(database.execute("SELECT task_id, status FROM archive_job"))
        self.assertEqual({scan: rows[x.id] for scan, x in handles.items()}, ENDS)
