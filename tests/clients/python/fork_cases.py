"""A worker with child processes for an app whose source a test writes, and may then change."""

import textwrap

from support import WAIT, NodeTestCase

HEAD = """
import os, time, overwatch
app = overwatch.App(optional_context=True)

def record(event):
    with open("events", "a") as file:
        file.write(f"{os.getpid()} {event}\\n")
"""
REPLACING = ("--concurrency=1", "--max-tasks-per-child=1")
NOT_FORKED = "child processes are not forked"


class ForkTestCase(NodeTestCase):
    node_arguments = ("--tasks-task-types=probe,other",)

    def write(self, source):
        (self.folder / "scans.py").write_text(HEAD + textwrap.dedent(source))

    def start(self, source, *flags):
        self.folder = self.directory()
        self.write(source)
        return self.spawn_worker(self.node.url, "--process", *flags, app="scans", cwd=self.folder)

    def probe(self, **payload):
        return self.client.submit("probe", payload).result(WAIT)

    def stop(self, worker):
        worker.terminate()
        self.assertEqual(worker.wait(WAIT), 0)

    def events(self):
        """Returns the recorded events by process id."""
        events = {}
        for pid, event in map(str.split, (self.folder / "events").read_text().splitlines()):
            events.setdefault(int(pid), []).append(event)
        return events
