"""Each failed attempt is logged once, and Sentry's SDK reports the last one to a local mock."""

import gzip
import http.server
import json
import os
import re
import threading
from pathlib import Path
from unittest import mock

from support import WAIT, NodeTestCase, eventually

ONCE = {"max_attempts": 1, "timeout": 2}
CASES = {  # the task's options, the levels of its records, and the exception that Sentry receives
    "raises": ({}, ["WARNING", "ERROR"], "ZeroDivisionError"),
    "raises_on_loop": ({}, ["WARNING", "ERROR"], "KeyError"),
    "raises_in_child": ({"on_exhausted": "hold"}, ["WARNING", "ERROR"], "ZeroDivisionError"),
    "refuses": ({}, ["ERROR"], "NonRetryableError"),
    "recovers": ({}, ["WARNING"], None),
    "is_cancelled": ({}, [], None),
    "is_killed": ({}, ["WARNING", "ERROR"], "TaskFailedError"),
    "times_out": ({"timeout": 2}, ["WARNING", "ERROR"], "CancelledError"),
    "hangs": (ONCE, ["ERROR"], "TaskFailedError"),
    "ignores_its_timeout": (ONCE, ["ERROR"], "TaskFailedError"),
}


class _Ingest(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = gzip.decompress(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.events += [x for x in map(json.loads, body.splitlines()) if "logentry" in x]
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_):
        pass


class SentryTest(NodeTestCase):
    def test_the_last_failed_attempt_is_an_event_with_its_exception(self):
        sentry = self.enter(http.server.ThreadingHTTPServer(("127.0.0.1", 0), _Ingest))
        sentry.events = []
        threading.Thread(target=sentry.serve_forever, daemon=True).start()
        self.addCleanup(sentry.shutdown)
        dsn = f"http://key@127.0.0.1:{sentry.server_port}/1"
        self.enter(mock.patch.dict(os.environ, TEST_SENTRY_DSN=dsn, no_proxy="127.0.0.1"))
        worker = self.spawn_worker(self.node.url, app="sentry_app", cwd=Path(__file__).parent)
        eventually(lambda: "attached as" in worker.output())
        # Types share their child processes, and one that is killed loses the events that it has not sent yet.
        for names in (["is_killed"], [x for x in CASES if x != "is_killed"]):
            for handle in [self.client.submit(x, **{"max_attempts": 2, **CASES[x][0]}) for x in names]:
                eventually(lambda x=handle: x.info()["finished_at"] or x.info()["held"])
        expected = {x: row[2] for x, row in CASES.items() if row[2]}
        eventually(lambda: len(sentry.events) >= len(expected))
        worker.terminate()
        self.assertEqual(worker.wait(WAIT), 0)

        for name in ("hangs", "ignores_its_timeout"):
            if f"{name} has begun" not in worker.output():  # the machine has stalled for the whole timeout
                expected[name] = "CancelledError"
        errors = {x["logentry"]["params"][1]: x["exception"]["values"][-1] for x in sentry.events}
        self.assertEqual(({x: y["type"] for x, y in errors.items()}, len(sentry.events)), (expected, len(expected)))
        self.assertEqual(errors["raises_in_child"]["stacktrace"]["frames"][-1]["function"], "raises")
        self.assertEqual({x["tags"]["task_type"] for x in sentry.events}, set(expected))
        record = r"(\w+) overwatch.worker: attempt \d+ of task %s \(\S+\) failed"
        levels = {x: re.findall(record % x, worker.output()) for x in CASES}
        self.assertEqual(levels, {x: row[1] for x, row in CASES.items()})
