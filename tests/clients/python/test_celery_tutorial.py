"""An application for Celery with 100 tasks runs after the changes that docs/migrating.md shows, and no others."""

import re
import subprocess
import sys

from support import ROOT, WAIT, NodeTestCase, environment

TASKS = """\
from celery import Celery

app = Celery("tasks", broker="redis://localhost", backend="redis://localhost")

@app.task
def add(x, y):
    return x + y

@app.task()
def xsum(numbers, start=0):
    return add(start, sum(numbers))

@app.task
def add_later(x, y):
    return add.delay(x, y).id

@app.task
def divide(x, y):
    return x / y
""" + "".join(f"\n@app.task\ndef times_{n}(x):\n    return {n} * x\n" for n in range(96))

PROGRAM = f"""\
import tasks
from tasks import add, add_later, divide, xsum

result = add.delay(4, 4)
print(result.get(timeout={WAIT}), result.ready(), add(2, 2))
print(xsum.delay([1, 2, 3], start=4).get(timeout={WAIT}), len(add_later.delay(1, 2).get(timeout={WAIT})))
try:
    divide.delay(1, 0).get(timeout={WAIT})
except Exception as error:
    print("division by zero" in str(error))
results = [getattr(tasks, f"times_{{n}}").delay(2) for n in range(96)]
print([x.get(timeout={WAIT}) for x in results] == list(range(0, 192, 2)))
"""

COMMAND = "celery -A tasks worker --concurrency 4 --max-tasks-per-child 50\n"


class TutorialTest(NodeTestCase):
    def patched(self, text, diff):
        def side(left_out):
            return "".join(f"{line[1:]}\n" for line in diff.splitlines() if not line.startswith(left_out))

        self.assertIn(side("+"), text)
        return text.replace(side("+"), side("-"))

    def test_it_runs_with_the_documented_changes(self):
        in_code, in_command = re.findall(r"(?s)```diff\n(.*?)```", (ROOT / "docs/migrating.md").read_text())
        directory = self.directory()
        (directory / "tasks.py").write_text(self.patched(TASKS, in_code))
        self.assertEqual(TASKS.count("@app.task"), 100)
        command, _, arguments = self.patched(COMMAND, in_command).partition(" tasks:app ")
        self.assertEqual(command, "python -m overwatch worker")
        self.spawn_worker(self.node.url, *arguments.split(), app="tasks:app", cwd=directory)
        variables = environment(OVERWATCH_URL=self.node.url)
        output = subprocess.check_output([sys.executable, "-c", PROGRAM], cwd=directory, env=variables, text=True)
        self.assertEqual(output, "8 True 4\n10 36\nTrue\nTrue\n")
