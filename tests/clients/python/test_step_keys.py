"""A retry changes the idempotency key of a step only if that was undone or refused. Also what an operator sees."""

import asyncio
import subprocess
import threading
from collections import defaultdict
from typing import Any

from support import BINARY, WAIT, NodeTestCase, eventually, overwatch


class StepKeysTest(NodeTestCase):
    def setUp(self) -> None:
        self.app = overwatch.App(self.node.url, timeout=WAIT)
        self.keys: dict[str, list[str]] = defaultdict(list)

    def act(self, effect: str, *errors: BaseException) -> Any:
        """Returns a function that has its effect, and then raises one of the errors in each of its first calls."""

        def function() -> None:
            self.keys[effect].append(overwatch.step_key())
            if len(self.keys[effect]) <= len(errors):
                raise errors[len(self.keys[effect]) - 1]

        return function

    def reserve(self, ctx: overwatch.Context) -> None:
        ctx.step("reserve", self.act("reserve"), undo_by_key=self.act("release"))

    def distinct(self, effect: str) -> tuple[int, int]:
        return len(self.keys[effect]), len(set(self.keys[effect]))

    def retry(self, handle: Any) -> Any:
        handle.wait_for_rollback(WAIT)
        return handle.retry()

    def command(self, *arguments: str) -> str:
        return subprocess.check_output([BINARY, *arguments, "--url", self.node.url], text=True)

    def test_a_step_that_timed_out_keeps_its_key_through_single_and_bulk_retries(self) -> None:
        self.make_lenient("timed-out-lenient")
        for task_type in ("timed-out", "timed-out-lenient"):
            with self.subTest(task_type):
                self.keys.clear()
                app = overwatch.App(self.node.url, timeout=WAIT)

                @app.task(task_type)
                def order(ctx: overwatch.Context) -> None:
                    self.reserve(ctx)
                    ctx.step("charge", self.act("charge", TimeoutError(), TimeoutError()))

                self.start_worker(app)
                second = self.retry(order.submit())
                second.wait_for_rollback(WAIT)
                self.client.request("POST", "/tasks/bulk", {"action": "retry", "ids": [second.id]})
                self.client.handle(second.info()["retried_by"]["id"]).result(WAIT)
                self.assertEqual((self.distinct("charge"), self.distinct("reserve")), ((3, 1), (3, 3)))
                self.assertEqual(self.keys["release"], self.keys["reserve"][:2])

    def test_a_step_that_never_reported_is_shown_and_keeps_its_key(self) -> None:
        released = threading.Event()

        @self.app.task
        def hanging(ctx: overwatch.Context) -> None:
            def charge() -> None:
                self.act("charge")()
                if not released.is_set() and ctx.stopping.wait(WAIT):
                    raise asyncio.CancelledError

            self.reserve(ctx)
            ctx.step("call-bank", charge)

        self.start_worker(self.app)
        first = hanging.submit()
        self.assertEqual([x["name"] for x in eventually(lambda: first.info().get("running_steps"))], ["call-bank"])
        self.assertRegex(self.command("why", first.id), 'Step "call-bank" has been running for')
        self.assertRegex(self.command("show", first.id), "running step +call-bank since")
        first.cancel()
        first.wait_for_rollback(WAIT)
        self.assertEqual([x["name"] for x in first.steps()], ["reserve"])
        released.set()
        first.retry().result(WAIT)
        self.assertEqual((self.distinct("charge"), self.distinct("reserve")), ((2, 1), (2, 2)))

    def test_a_refused_step_gets_a_new_key_unless_an_earlier_try_is_in_doubt(self) -> None:
        errors = {"declined": [overwatch.Refused("no")], "unclear": [TimeoutError(), overwatch.Refused("no")]}

        @self.app.task
        def pay(ctx: overwatch.Context, case: str) -> None:
            ctx.step("charge", self.act(case, *errors[case]), max_attempts=2, retry={"base": 0})

        self.start_worker(self.app)
        for case in errors:
            self.retry(pay.submit(case)).result(WAIT)
        self.assertEqual((self.distinct("declined"), self.distinct("unclear")), ((2, 2), (3, 1)))

    def test_a_step_that_keeps_its_key_replaces_the_task_whose_failure_it_has_read(self) -> None:
        payouts: list[str] = []

        @self.app.task
        def payout(ctx: overwatch.Context) -> None:
            payouts.append(ctx.id)
            assert len(payouts) > 1

        @self.app.task
        def settle(ctx: overwatch.Context) -> None:
            self.reserve(ctx)
            ctx.step("pay", lambda: payout.submit().result(WAIT))

        self.start_worker(self.app)
        self.retry(settle.submit()).result(WAIT)
        self.assertEqual(len(set(payouts)), 2)

    def test_a_dry_run_predicts_which_retries_the_steps_prevent(self) -> None:
        @self.app.task
        def sandbox(ctx: overwatch.Context, cleans_up: bool, completes: bool) -> None:
            if cleans_up:
                ctx.defer("delete", self.act("delete"))
            ctx.step("create", self.act("create"))
            self.reserve(ctx)
            assert completes

        def retry(**options: bool) -> tuple[int, list[tuple[str, Any]]]:
            body = {"action": "retry", "filter": {"task_type": "sandbox", "status": ["completed", "failed"]}, **options}
            reply = self.client.request("POST", "/tasks/bulk", body)
            return reply["done"], [(x["id"], x["error"]) for x in reply["failures"]]

        self.start_worker(self.app)
        handles = [sandbox.submit(True, False), sandbox.submit(True, True), sandbox.submit(False, False)]
        for handle in handles:
            handle.wait_for_rollback(WAIT)
        _, refused = retry(dry_run=True)
        choices = [task for task, error in refused if [x["field"] for x in error["errors"]] == ["/force"]]
        rollbacks = [(task, error) for task, error in refused if "no steps left to undo" in error["message"]]
        self.assertEqual((choices, len(rollbacks)), ([x.id for x in handles[:2]], 2))
        selection = ("--type", "sandbox", "--status", "completed,failed")
        self.assertIn("would retry 1 of 5", self.command("bulk", "retry", *selection, "--dry-run"))
        self.assertEqual([retry(dry_run=True, force=True), retry(dry_run=True, fresh=True)], [(0, rollbacks)] * 2)
        self.assertEqual(retry(), (1, refused))

    def test_a_forced_retry_of_a_completed_task_repeats_only_its_cleanup(self) -> None:
        @self.app.task
        def rental(ctx: overwatch.Context) -> None:
            ctx.defer("delete", self.act("delete"))
            self.reserve(ctx)

        self.start_worker(self.app)
        first = rental.submit()
        first.result(WAIT)
        self.assertRaisesRegex(overwatch.ConflictError, "`force`", first.retry)
        first.retry(force=True).result(WAIT)
        self.assertEqual([self.distinct(x) for x in ("reserve", "release", "delete")], [(1, 1), (0, 0), (2, 1)])

    def test_a_bulk_cancel_reports_what_it_discards(self) -> None:
        @self.app.task
        def counter(ctx: overwatch.Context) -> None:
            for turn in range(10):
                ctx.publish(ctx.wait_for_signal("count"), turn)

        def send(key: str, signal: str, message: str) -> Any:
            return counter.options(unique_key=key).with_signal(signal, message, message_id=message).submit()

        self.start_worker(self.app)
        for key in ("first", "second"):
            send(key, "count", "read").published("read", timeout=WAIT)
            handle = send(key, "other", "unread")
            eventually(lambda handle=handle: handle.info()["waits_for"] == "signal:count")
        send("second", "other", "also unread")
        report = self.command("bulk", "cancel", "--type", "counter")
        self.assertIn("state was discarded: 2; unread signals discarded: 3", report)

    def test_an_entity_survives_an_error_in_each_message_and_its_cancel_lists_the_loss(self) -> None:
        @self.app.task(max_attempts=2, retry={"base": 0})
        def echo(ctx: overwatch.Context) -> None:
            for turn in range(10):
                message = ctx.wait_for_signal("say")
                ctx.step("echo", self.act(message, *[OSError()] * (9 if message == "bad" else 1)), item=turn)
                ctx.publish(message, "x" * 400_000)

        messages = ["a", "b", "c", "d", "bad", "unread"]
        handles = [echo.options(unique_key="ann").with_signal("say", x, message_id=x).submit() for x in messages]
        with self.assertLogs("overwatch.worker", "ERROR") as logs:
            self.start_worker(self.app)
            self.assertRaises(overwatch.TaskHeldError, handles[0].published, "bad", timeout=WAIT)
        self.assertEqual(len(logs.records), 1, "only the failure that held it is an error")
        self.assertEqual(list(handles[0].published_values()), ["c", "d"])
        self.assertIn("discards the entity's state and 1 unread signal", self.command("cancel", handles[0].id))
