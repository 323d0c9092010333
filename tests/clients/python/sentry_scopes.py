"""An app with Sentry's SDK, and the cases that run it with both major versions of the SDK."""

import json

from support import WAIT, eventually

APP = """
import asyncio, json, logging, os, signal
import overwatch, sentry_sdk

def record(event, hint):
    with open("events", "a") as file:
        file.write(json.dumps(event, default=str) + "\\n")

sentry_sdk.init({dsn!r}, before_send=record, send_client_reports=False, auto_enabling_integrations=False)
app = overwatch.App(optional_context=True)
started = []

def begin(user):
    sentry_sdk.set_user({{"id": user}})
    logging.getLogger("scans").info("file of %s", user)

@app.task
def blocking(user=None, fails=True):
    if user:
        begin(user)
    if fails:
        raise OSError

@app.task
async def concurrent(user):
    begin(user)
    started.append(user)
    while len(started) < 2:
        await asyncio.sleep(0.01)
    raise OSError

@app.task(process=True)
def killed():
    os.kill(os.getpid(), signal.SIGKILL)
"""


class SentryScopeCases:
    """For a `NodeTestCase`."""

    node_arguments = ("--tasks-task-types=blocking,concurrent,killed",)

    def start(self, *flags):
        directory, dsn = self.directory(), self.dead_url().replace("//", "//key@") + "/1"
        (directory / "scans.py").write_text(APP.format(dsn=dsn))
        self.events = directory / "events"
        self.events.touch()
        worker = self.spawn_worker(self.node.url, *flags, app="scans", cwd=directory)
        self.addCleanup(lambda: (worker.terminate(), worker.wait(WAIT)))

    def report_of(self, handle):
        """Returns the task type, the user and the app's log lines of the one event that has the task's id."""

        def find():
            events = map(json.loads, self.events.read_text().split("\n")[:-1])
            return [x for x in events if handle.id in x["logentry"]["params"]]

        [event] = eventually(find)
        self.assertEqual(event.get("tags", {}).get("task_id"), handle.id)
        lines = [x["message"] for x in event["breadcrumbs"]["values"] if x["category"] == "scans"]
        return event["tags"]["task_type"], event.get("user", {}).get("id"), lines

    def check_consecutive_attempts(self, *flags):
        self.start("--concurrency=1", *flags)
        self.client.submit("blocking", {"user": "ann", "fails": False}).result(WAIT)
        self.assertEqual(self.report_of(self.client.submit("blocking")), ("blocking", None, []))
        handle = self.client.submit("blocking", {"user": "bob"})
        self.assertEqual(self.report_of(handle), ("blocking", "bob", ["file of bob"]))

    def test_a_thread_forgets_its_earlier_attempts(self):
        self.check_consecutive_attempts("--task-type=blocking")

    def test_a_child_forgets_its_earlier_attempts(self):
        self.check_consecutive_attempts("--process")

    def test_concurrent_attempts_and_a_killed_child_have_their_own_scopes(self):
        self.start()
        handles = {x: self.client.submit("concurrent", {"user": x}) for x in ("ann", "bob")}
        for user, handle in handles.items():
            self.assertEqual(self.report_of(handle), ("concurrent", user, [f"file of {user}"]))
        self.assertEqual(self.report_of(self.client.submit("killed")), ("killed", None, []))
