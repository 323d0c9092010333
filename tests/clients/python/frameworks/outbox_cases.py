"""What every outbox has to do. A subclass supplies the application, whose task `record` inserts a row into `note`."""

import json
import signal
import textwrap
import threading
import time
from datetime import datetime

from support import WAIT, Proxy, eventually

PRELUDE = """
import os, signal, sys
from datetime import timedelta
die = lambda *_: os.kill(os.getpid(), signal.SIGKILL)
"""


class OutboxCases:
    def program(self, body):
        """Returns a program that runs `body` in a transaction, with `submit(spec)` and `die_after_commit()`."""
        raise NotImplementedError

    def worker(self, **variables):
        raise NotImplementedError

    def setUp(self):
        super().setUp()
        self.database.query("TRUNCATE note, overwatch_outbox")

    def transaction(self, body, *, url=None, code=0):
        """Returns the words that the transaction prints."""
        program = PRELUDE + self.program(textwrap.indent(body, "    "))
        return self.python("-uc", program, code=code, OVERWATCH_URL=url or self.node.url).split()

    def notes(self):
        return self.database.query("SELECT text FROM note ORDER BY text")

    def outbox(self):
        return self.database.query("SELECT task_id FROM overwatch_outbox ORDER BY id")

    def exists(self, task_id):
        return any(task["id"] == task_id for task in self.client.list_tasks())

    def finish(self, ids):
        eventually(lambda: not self.outbox())
        for task_id in ids:
            self.client.handle(task_id).result(WAIT)

    def test_only_a_committed_transaction_submits_even_if_its_process_is_killed(self):
        [rolled_back] = self.transaction("print(submit(record.spec('rolled back'))); sys.exit(0)")
        [unfinished] = self.transaction("print(submit(record.spec('unfinished'))); die()", code=-signal.SIGKILL)
        [committed] = self.transaction("die_after_commit(); print(submit(record.spec('kept')))", code=-signal.SIGKILL)
        self.assertEqual(self.outbox(), [committed])
        self.assertFalse(self.exists(committed))
        self.worker()
        self.finish([committed])
        self.assertEqual(self.notes(), ["kept"])
        self.assertFalse(self.exists(rolled_back) or self.exists(unfinished))

    def test_a_relay_that_is_killed_after_its_submit_causes_no_second_task(self):
        ids = self.transaction("for n in range(250): print(submit(record.spec(f'{n:03}')))", url=self.dead_url())
        self.client.declare_task_type("record")
        dying = []
        started = threading.Event()

        def kill_relay(_method, path, _body):
            if path == "/tasks/batch":
                started.wait(WAIT)
                dying[0].kill()
                return "drop"
            return None if path == "/cluster" else 503  # so that this worker claims nothing

        dying.append(self.worker(OVERWATCH_URL=self.enter(Proxy(self.node.url, kill_relay)).url))
        started.set()
        dying[0].wait(WAIT)
        eventually(lambda: self.exists(ids[0]))
        self.assertEqual(self.outbox(), ids)
        self.worker()
        self.worker()
        self.finish(ids)
        tasks = self.client.list_tasks(task_type="record")
        self.assertEqual(sorted(task["id"] for task in tasks if task["id"] >= ids[0]), ids)
        self.assertEqual(self.notes(), [f"{n:03}" for n in range(250)])

    def test_a_refused_row_is_kept_and_reported_and_delays_no_other(self):
        bad, garbled, good = self.transaction(
            "print(submit(record.options(priority='urgent').spec('repaired')))\n"
            "print(submit(record.spec('garbled')), submit(record.spec('good')))",
            url=self.dead_url(),
        )
        self.database.query(f"UPDATE overwatch_outbox SET task = '[' WHERE task_id = '{garbled}'")
        worker = self.worker()
        eventually(lambda: self.outbox() == [bad, garbled] and self.notes() == ["good"])
        errors = self.database.query("SELECT error FROM overwatch_outbox ORDER BY id")
        self.assertRegex(errors[0], "priority.*urgent")
        self.assertIn("not a task in JSON", errors[1])
        self.assertIn(f"refused task {bad}", worker.output())
        eventually(lambda: "refused_rows" in str(list(self.client.list_alerts())))
        self.database.query(f"DELETE FROM overwatch_outbox WHERE task_id = '{garbled}'")
        self.database.query("UPDATE overwatch_outbox SET task = replace(task, 'urgent', 'high')")
        self.finish([bad, good])
        eventually(lambda: "refused_rows" not in str(list(self.client.list_alerts())))

    def test_a_row_keeps_its_dependencies_hooks_and_times(self):
        before = time.time()
        first, second, later = self.transaction(
            "app.before_submit(lambda task: task['context'].update(user='7'))\n"
            "first = submit(record.spec('first'))\n"
            "print(first, submit(record.options(depends_on=[first]).spec('second')))\n"
            "print(submit(record.options(scheduled_at=timedelta(hours=1), deadline='+1h30m').spec('later')))",
            url=self.dead_url(),
        )
        after = time.time()
        fields = json.loads(self.database.query("SELECT task FROM overwatch_outbox ORDER BY id")[2])
        for name, seconds in (("scheduled_at", 3600), ("deadline", 5400)):
            self.assertTrue(before <= datetime.fromisoformat(fields[name]).timestamp() - seconds <= after, fields)
        self.worker()
        self.finish([first, second])
        self.assertEqual(self.client.handle(second).info()["context"], {"user": "7"})
        self.assertEqual(self.notes(), ["first", "second"])
        self.assertTrue(self.client.handle(later).cancel())

    def test_signals_reach_one_task_once_and_only_after_a_commit(self):
        entity = "record.options(unique_key='ann', scheduled_at='+1h')"
        self.transaction(f"submit({entity}.with_signal('message', 'rolled back').spec('ann')); sys.exit(0)")
        body = f"for text in 'aab': print(submit({entity}.with_signal('message', text).spec('ann')))"
        first, *_ = self.transaction(body, url=self.dead_url())
        rows = [json.loads(x) for x in self.database.query("SELECT task FROM overwatch_outbox ORDER BY id")]
        self.client.declare_task_type("record")
        self.client.request("POST", "/tasks", rows[0])  # by a relay that died before it deleted the row
        self.worker()
        eventually(lambda: not self.outbox())
        self.assertEqual([x["result"] for x in self.client.handle(first).steps()], ["a", "a", "b"])
        self.assertTrue(self.client.handle(first).cancel())
        errors = self.transaction("submit(record.with_signal('message').spec('no key'))", code=1)
        self.assertIn("/signal: needs a unique_key", " ".join(errors))

    def test_a_recorded_submit_writes_no_row(self):
        body = (
            "from overwatch.testing import record_submits\n"
            "with record_submits(app) as submits: task_id = submit(record.spec('recorded'))\n"
            "print(task_id, *(x for task in submits for x in (task['id'], task['payload']['text'])))"
        )
        task_id, *recorded = self.transaction(body)
        self.assertEqual((recorded, self.outbox(), self.exists(task_id)), ([task_id, "recorded"], [], False))

    def test_an_oversized_payload_is_refused_in_the_transaction(self):
        errors = self.transaction("submit(record.spec('x' * 2**20))", code=1)
        self.assertIn("/payload: expected at most 1048576 bytes", " ".join(errors))
        self.assertEqual(self.outbox(), [])

    def test_the_relay_continues_after_the_database_restarts(self):
        worker = self.worker()
        self.finish(self.transaction("print(submit(record.spec('before')))", url=self.dead_url()))
        self.database.stop()
        try:
            eventually(lambda: "cannot relay the table overwatch_outbox" in worker.output())
        finally:
            self.database.start()
        self.finish(self.transaction("print(submit(record.spec('after')))", url=self.dead_url()))
        self.assertEqual(self.notes(), ["after", "before"])
