"""The children of a retry, and the calls of a resumed entity. `keys.test.mjs` has the same cases for TypeScript."""

import contextlib
import functools
import threading
from collections import defaultdict
from typing import Any

from support import WAIT, NodeTestCase, eventually, overwatch


class ChildKeysTest(NodeTestCase):
    def setUp(self) -> None:
        self.app = overwatch.App(self.node.url, timeout=WAIT)
        self.keys: dict[str, list[str]] = defaultdict(list)
        self.errors: dict[str, list[Exception]] = defaultdict(list)
        self.tokens: list[str] = []
        self.runs: dict[str, int] = {}

        def pay(ctx: overwatch.Context, payee: str, token: str = "", undoes: bool = False) -> str:
            self.tokens.append(token)
            self.step(ctx, payee, undoes)
            return payee

        self.pay = self.app.task(f"pay.{self._testMethodName[:50]}")(pay)
        self.task = self.app.task(self._testMethodName[:60])

    def act(self, effect: str) -> None:
        self.keys[effect].append(overwatch.step_key())
        if self.errors[effect]:
            raise self.errors[effect].pop(0)

    def step(self, ctx: overwatch.Context, name: str, undoes: bool = False) -> None:
        undo = functools.partial(self.act, f"undo {name}") if undoes else None
        ctx.step(name, functools.partial(self.act, name), undo_by_key=undo)

    def counts(self, *effects: str) -> list[tuple[int, int]]:
        """Returns the calls and the distinct keys of each."""
        return [(len(self.keys[x]), len(set(self.keys[x]))) for x in effects]

    def retry(self, handle: Any, force: bool = False) -> Any:
        handle.wait_for_rollback(WAIT)
        return handle.retry(force=force)

    def force_held(self, handle: Any, problem: str) -> Any:
        """A plain retry leaves the task held. Returns its result after a forced one."""
        for force in (False, True):
            self.assertRaisesRegex(overwatch.TaskHeldError, f"{problem}.*with `force`", handle.result, WAIT)
            handle.retry(force=force)
        return handle.result(WAIT)

    def run_maps(self, *lists: list[str]) -> Any:
        """Returns the retry of a task that maps one list in each run, and then ships."""

        @self.task
        def payroll(ctx: overwatch.Context) -> Any:
            payees = lists[self.runs.setdefault(ctx.id, len(self.runs))]
            paid = ctx.map("pay", [self.pay.spec(x) for x in payees])
            ctx.sleep("pause", 0.01)
            self.step(ctx, "ship")
            return paid

        self.start_worker(self.app)
        return self.retry(payroll.submit())

    def test_a_child_with_other_arguments_keeps_its_key(self) -> None:
        @self.task
        def order(ctx: overwatch.Context) -> None:
            self.step(ctx, "reserve", undoes=True)
            ctx.wait_for_child(ctx.submit("pay", self.pay.spec("ann", ctx.id), item="ann"))

        self.errors["ann"] = [TimeoutError()]
        self.start_worker(self.app)
        second = self.retry(first := order.submit())
        second.result(WAIT)
        self.assertEqual((self.counts("reserve", "ann"), self.tokens), ([(2, 2), (2, 1)], [first.id, second.id]))

    def test_a_child_with_other_arguments_keeps_no_signal_and_no_final_error(self) -> None:
        children: list[str] = []

        @self.app.task
        def payout(ctx: overwatch.Context, token: str) -> object:
            children.append(ctx.id)
            approval = ctx.wait_for_signal("approve")
            try:
                self.step(ctx, "charge")
            except overwatch.Refused:
                ctx.sleep("cool down", 0.01)
                raise
            return approval

        @self.task
        def order(ctx: overwatch.Context) -> object:
            return ctx.call("pay", payout.spec(ctx.id))

        def approve(count: int, text: str) -> None:
            eventually(lambda: len(set(children)) == count)
            self.app.client.handle(children[-1]).signal("approve", text)

        self.errors["charge"] = [overwatch.Refused("no")]
        self.start_worker(self.app)
        first = order.submit()
        approve(1, "old")
        second = self.retry(first)
        approve(2, "new")
        self.assertEqual((second.result(WAIT), self.counts("charge")), ("new", [(2, 2)]))

    def test_a_completed_child_with_other_arguments_holds_the_retry(self) -> None:
        @self.task
        def order(ctx: overwatch.Context, payee: str, undoes: bool) -> None:
            self.step(ctx, "reserve", undoes=True)
            with contextlib.suppress(Exception):
                ctx.call("pay", self.pay.spec(payee, ctx.id, undoes))
            self.step(ctx, "ship")

        self.start_worker(self.app)
        for payee, undoes in (("ann", False), ("bob", True)):
            self.errors["ship"], self.keys["ship"] = [OSError()], []
            self.force_held(self.retry(order.submit(payee, undoes), force=True), "other arguments")
            self.assertEqual(self.counts(payee, "ship"), [(1, 1), (2, 1)])

    def test_a_step_that_ends_during_the_cancel_holds_the_retry(self) -> None:
        began, may_end = threading.Event(), threading.Event()

        @self.app.task
        def slow(ctx: overwatch.Context, token: str) -> None:
            ctx.step("charge", lambda: (self.act("charge"), began.set(), may_end.wait(WAIT)))

        @self.task
        def order(ctx: overwatch.Context) -> None:
            ctx.call("pay", slow.spec(ctx.id))

        self.start_worker(self.app)
        first = order.submit()
        eventually(lambda: began.is_set() and first.info()["waits_for"] == "children")
        first.cancel()
        second = first.retry()
        eventually(lambda: second.info()["waits_for"] == "children")
        may_end.set()
        self.force_held(second, "other arguments")
        self.assertEqual(self.counts("charge"), [(1, 1)])

    def test_a_replay_repeats_no_signal_that_the_handler_has_sent_outside_a_step(self) -> None:
        cart = self.app.task("cart")(lambda ctx: ctx.wait_for_signal("end")).submit()

        @self.task
        def till(ctx: overwatch.Context, rounds: int) -> None:
            for _ in range(2):
                cart.signal("add", "tea")
                ctx.sleep("pause", 0.01)
            if rounds > 1:
                ctx.continue_as_new(rounds=rounds - 1)

        self.start_worker(self.app)
        till.submit(2).result(WAIT)
        self.assertEqual([x["result"] for x in cart.steps() if x["kind"] == "signal"], ["tea"] * 4)

    def restart_held(self, handle: Any) -> Any:
        self.assertRaisesRegex(overwatch.TaskHeldError, "`fresh` to repeat all steps of the child", handle.result, WAIT)
        return handle.retry(fresh=True).result(WAIT)

    def test_fresh_restarts_only_the_changed_child_of_a_held_retry(self) -> None:
        @self.app.task
        def ship(ctx: overwatch.Context, reservation: str) -> str:
            label = ctx.step("label", lambda: (self.act("label"), reservation)[1])
            self.step(ctx, "dispatch")
            return label

        @self.task
        def order(ctx: overwatch.Context) -> Any:
            self.step(ctx, "charge")
            ctx.call("gift", self.pay.spec("gift"))
            self.step(ctx, "reserve", undoes=True)
            return ctx.call("ship", ship.spec(ctx.id))

        self.errors["dispatch"] = [OSError()]
        self.start_worker(self.app)
        retry = self.retry(order.submit())
        self.assertEqual(self.restart_held(retry), retry.id)
        self.assertEqual(self.counts("charge", "gift", "label", "dispatch"), [(1, 1), (1, 1), (2, 2), (2, 2)])
        self.assertEqual(self.app.client.list_failures(task_type=ship.task_type)["groups"], [])

    def test_one_fresh_restarts_every_changed_child_that_had_completed(self) -> None:
        @self.task
        def order(ctx: overwatch.Context) -> None:
            ctx.call("ann", self.pay.spec("ann", ctx.id))
            ctx.call("bob", self.pay.spec("bob"))
            ctx.wait_for_child(ctx.submit("eve", self.pay.spec("eve", ctx.id, undoes=True)))
            self.step(ctx, "mail")
            self.step(ctx, "ship")

        self.errors["ship"] = [OSError()]
        self.start_worker(self.app)
        self.restart_held(self.retry(order.submit()))
        self.assertEqual(self.counts("ann", "bob", "eve", "mail", "ship"), [(2, 2), (1, 1), (2, 2), (1, 1), (2, 1)])

    def test_fresh_is_refused_for_the_hold_of_a_map_whose_error_counts_the_effects(self) -> None:
        self.errors["ann"] = [TimeoutError()]
        retry = self.run_maps(["ann", "bob", "cy"], ["di", "ed", "cy"])
        self.assertRaisesRegex(overwatch.TaskHeldError, "2 dropped children have work", retry.result, WAIT)
        self.assertRaises(overwatch.ConflictError, retry.retry, fresh=True)
        [group] = self.app.client.list_failures(task_type=self.pay.task_type)["groups"]
        retry.cancel()
        self.app.client.retry_failures(group["id"])
        eventually(lambda: len(self.keys["ann"]) == 2)
        self.assertEqual(self.counts("ann", "bob", "cy", "di"), [(2, 1), (1, 1), (1, 1), (0, 0)])

    def assert_dropped(self, retry: Any) -> None:
        retry.result(WAIT)
        client, task_type = self.app.client, self.pay.task_type
        self.assertEqual(client.list_failures(task_type=task_type)["groups"], [])
        body = {"action": "retry", "filter": {"task_type": task_type, "status": "failed"}}
        self.assertEqual(client.request("POST", "/tasks/bulk", body)["skipped"], 1)

    def test_a_failed_child_that_a_map_has_replaced_is_no_open_failure(self) -> None:
        self.errors["ann"] = [overwatch.Refused("no")]
        self.assert_dropped(self.run_maps(["ann", "bob"], ["eve", "bob"]))

    def test_a_failed_child_that_a_map_no_longer_has_is_no_open_failure(self) -> None:
        self.errors["ann"] = [TimeoutError()]
        self.assert_dropped(self.run_maps(["ann", "bob"], ["bob"]))

    def test_why_counts_the_children_of_a_map_and_names_a_held_one(self) -> None:
        @self.task
        def payroll(ctx: overwatch.Context) -> None:
            ctx.map("pay", [self.pay.options(on_exhausted="hold").spec(x) for x in ("ann", "bob", "cy")])

        self.errors["bob"] = [OSError()]
        self.start_worker(self.app)
        parent = payroll.submit()
        why = functools.partial(self.app.client.request, "GET", f"/tasks/{parent.id}/why")
        eventually(lambda: 'Map "pay": 2 of 3 children have ended. Its child' in why()["sentence"])
        self.app.client.handle(why()["data"]["held_child"]).retry()
        parent.result(WAIT)

    def test_a_map_finds_its_children_in_any_order(self) -> None:
        self.errors |= {"ann": [TimeoutError()], "eve": [TimeoutError()]}
        retry = self.run_maps(["ann", "bob", "eve"], ["joe", "eve", "bob", "ann"])
        self.assertEqual(retry.result(WAIT), ["joe", "eve", "bob", "ann"])
        self.assertEqual(self.counts("ann", "bob", "eve", "joe"), [(2, 1), (1, 1), (2, 1), (1, 1)])

    def test_a_map_that_had_returned_may_grow(self) -> None:
        self.errors["ship"] = [OSError()]
        self.assertEqual(self.run_maps(["ann"], ["bob", "ann"]).result(WAIT), ["bob", "ann"])
        self.assertEqual(self.counts("ann", "bob"), [(1, 1), (1, 1)])

    def test_a_map_that_shrinks_keeps_the_twin_that_has_completed(self) -> None:
        self.errors["ann"] = [TimeoutError()]
        self.assertEqual(self.run_maps(["ann", "ann"], ["ann"]).result(WAIT), ["ann"])
        self.assertEqual(self.counts("ann"), [(2, 2)])

    def test_a_map_may_replace_a_child_that_was_refused(self) -> None:
        self.errors["ann"] = [overwatch.Refused("no")]
        self.assertEqual(self.run_maps(["ann", "bob"], ["eve", "bob"]).result(WAIT), ["eve", "bob"])

    def test_a_map_that_replaces_a_child_in_doubt_holds_the_retry(self) -> None:
        self.errors["ann"] = [TimeoutError()]
        retry = self.run_maps(["ann", "bob"], ["eve", "bob"])
        self.assertEqual(self.force_held(retry, 'drops this child.*"ann"'), ["eve", "bob"])
        self.assertEqual(self.counts("ann", "bob", "eve"), [(1, 1)] * 3)

    def test_forcing_a_changed_child_does_not_pay_a_changed_map_again(self) -> None:
        @self.task
        def order(ctx: overwatch.Context) -> None:
            ctx.call("label", self.pay.spec("label", ctx.id))
            ctx.map("pay", [self.pay.spec("ann", ctx.id)])
            self.step(ctx, "ship")

        self.errors["ship"] = [OSError()]
        self.start_worker(self.app)
        retry = self.retry(order.submit())
        self.assertRaisesRegex(overwatch.TaskHeldError, "drops this child", self.force_held, retry, "other arguments")
        self.assertEqual(self.counts("label", "ann"), [(1, 1), (1, 1)])
        self.force_held(retry, "drops this child")
        self.assertEqual(self.counts("label", "ann"), [(1, 1), (2, 2)])

    def test_a_forced_retry_repeats_an_undone_map(self) -> None:
        @self.task
        def trip(ctx: overwatch.Context) -> None:
            ctx.map("book", [self.pay.spec(x, undoes=True) for x in ("flight", "hotel")], undo_with_parent=True)
            ctx.sleep("pause", 0.01)
            self.step(ctx, "mail")
            self.step(ctx, "ship")

        self.errors["ship"] = [OSError()]
        self.start_worker(self.app)
        self.retry(trip.submit(), force=True).result(WAIT)
        self.assertEqual(self.counts("flight", "hotel", "mail"), [(2, 2), (2, 2), (1, 1)])

    def test_a_held_entity_repeats_the_call_that_failed(self) -> None:
        def mailbox(ctx: overwatch.Context) -> Any:
            ctx.wait_for_signal("start")
            reply = ctx.wait_for_signal("reply", timeout=0.2)
            ctx.call("pay", self.pay.spec("ann"))
            ctx.map("pay all", [self.pay.spec("bob"), self.pay.spec("eve")])
            self.step(ctx, "fee")
            return reply

        self.make_lenient("lenient-mailbox")
        tasks = [self.app.task(x)(mailbox) for x in ("mailbox", "lenient-mailbox")]
        self.start_worker(self.app)
        for task in tasks:
            self.keys.clear()
            self.errors |= {"ann": [TimeoutError()], "bob": [TimeoutError()], "fee": [overwatch.Refused("declined")]}
            entity = task.options(unique_key="box").with_signal("start").submit()
            for error in ("signal 'reply'", "child 'pay' ", "child 'pay all", "declined"):
                self.assertRaisesRegex(overwatch.TaskHeldError, error, entity.result, WAIT)
                entity.signal("reply", "yes", message_id="reply")
                entity.retry()
            self.assertEqual(entity.result(WAIT), "yes")
            self.assertEqual(self.counts("ann", "bob", "eve", "fee"), [(2, 1), (2, 1), (1, 1), (2, 2)])

    def test_a_workflow_changes_the_keys_only_of_the_tasks_that_it_has_reverted(self) -> None:
        @self.task
        def order(ctx: overwatch.Context, name: str) -> None:
            self.step(ctx, name, undoes=True)
            ctx.call("pay", self.pay.spec(f"child of {name}"))

        self.errors["ship"] = [OSError()]
        self.start_worker(self.app)
        tasks = {
            "reserve": order.spec("reserve"),
            "charge": order.options(depends_on=["reserve"]).spec("charge"),
            "ship": self.pay.options(depends_on=["charge"]).spec("ship"),
        }
        workflow = self.client.submit_workflow("order", tasks, compensations={"reserve": self.pay.spec("release")})
        state = functools.partial(self.client.request, "GET", f"/workflows/{workflow.id}")
        eventually(lambda: state()["compensation"] == "done")
        self.client.request("POST", f"/workflows/{workflow.id}/retry")
        eventually(lambda: state()["status"] == "completed")
        self.assertEqual(self.counts("reserve", "child of reserve"), [(2, 2)] * 2)
        self.assertEqual(self.counts("charge", "child of charge", "ship"), [(2, 1)] * 3)
