"""Runs the options in the Python tables of docs/migrating.md that concern identity or retries."""

import re
import uuid

from support import ROOT, WAIT, NodeTestCase, fail, overwatch

ROWS = (ROOT / "docs/migrating.md").read_text().splitlines()


def options_of(start):
    """The first `name=value` in the right column of the row."""
    (row,) = (x for x in ROWS if x.startswith(f"| `{start}"))
    return eval(f"dict({re.search(r'`([a-z_]+=[^`]+)`', row.split(' | ')[1])[1]})")


class CeleryRowsTest(NodeTestCase):
    def attempts(self, name, error, **options):
        task = self.app.task(name, retry={"base": 0}, **options)(lambda ctx: fail(error))
        with overwatch.Worker(self.app, task_types=[name], lease=WAIT):
            handle = task.submit()
            with self.assertRaises(overwatch.TaskFailedError):
                handle.result(timeout=WAIT)
        return handle.info()["attempt"]

    def test_autoretry_makes_three_retries_of_the_listed_errors(self):
        self.assertEqual(self.attempts("any", ValueError(), **options_of("autoretry_for=(Exception")), 4)
        self.assertEqual(self.attempts("listed", OSError(), **options_of("autoretry_for=(OSError")), 4)
        self.assertEqual(self.attempts("other", ValueError(), **options_of("autoretry_for=(OSError")), 1)

    def test_only_an_explicit_retry_is_repeated(self):
        options = options_of("raise self.retry")
        self.assertEqual(self.attempts("asks", overwatch.RetryAfterError("busy", 0), **options), 4)
        self.assertEqual(self.attempts("raises", ValueError(), **options), 1)

    def test_the_most_attempts_are_accepted(self):
        most = options_of("max_retries=None")["max_attempts"]
        task = self.app.task("endless")(lambda ctx: None)
        task.apply_async(max_attempts=most)
        with self.assertRaises(overwatch.InvalidRequestError):
            task.apply_async(max_attempts=most + 1)

    def test_an_id_runs_once_and_a_unique_key_again(self):
        task = self.app.task("echo")(lambda ctx, n: n)
        self.start_worker(self.app)
        for options, results in [({"id": str(uuid.uuid4())}, [1, 1]), ({"unique_key": "page"}, [1, 2])]:
            self.assertEqual([task.apply_async((n,), **options).get(timeout=WAIT) for n in (1, 2)], results)

    def test_a_worker_takes_every_queue_unless_it_names_the_default_one(self):
        task = self.app.task("queued")(lambda ctx: ctx.subsystem)
        heavy = task.options(**options_of('queue="mail"')).submit()
        with overwatch.Worker(self.app, subsystems=["core"], lease=WAIT, name="default"):
            self.assertEqual((task.submit().result(WAIT), heavy.info()["attempt"]), ("core", 0))
            self.assertIn("default", [x["name"] for x in self.client.request("GET", "/workers")["workers"]])
        self.start_worker(self.app)
        self.assertEqual(heavy.result(WAIT), "mail")

    def test_the_table_for_huey_rq_and_dramatiq(self):
        def code_of(huey):
            (row,) = (x for x in ROWS if x.startswith(f"| `{huey}"))
            return row.split("|")[4].split("`")[1]

        def options(*rows):
            return eval(f"dict({', '.join(map(code_of, rows))})")

        self.assertEqual(self.attempts("retried", ValueError(), **options("retries=3")), 4)
        app = overwatch.App(self.node.url, optional_context=True)
        mail = app.task("mail", **options("timeout=60", "lock_task"))(lambda n=0: n)
        self.assertEqual(mail(7), 7, "a call runs the function at once")
        self.start_worker(app)
        self.assertEqual(eval(code_of("result.get()"), {"handle": eval(code_of("mail(7)"), {"mail": mail})}), 7)
        self.assertIsNotNone(eval(f"mail.{code_of('schedule(')}", {"mail": mail}).info()["scheduled_at"])
