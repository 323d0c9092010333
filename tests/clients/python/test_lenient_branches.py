"""The branches of a stored lenient task may share a step name. Each still gets its own result."""

import asyncio
import functools
import threading
import time
from collections import deque
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from support import WAIT, NodeTestCase, eventually, overwatch


def suspended(handle, reason):
    return eventually(lambda: handle.info()["waits_for"] == reason)


class BranchesTest(NodeTestCase):
    def setUp(self):
        super().setUp()
        self.make_lenient("by_order", "by_closure", "charging", "widening", "inherited")
        self.make_lenient(*(f"alike-{x}" for x in range(6)))

    def test_branches_with_the_same_step_names_keep_their_results(self):
        @self.app.task
        async def by_order(ctx):
            overtaken = asyncio.Event()

            async def invoice(user):
                overtaken.set()
                return [user]

            async def branch(user):
                await ctx.step("load", overtaken.wait if user[0] == "ann" else lambda: None)
                return await ctx.step("invoice", functools.partial(invoice, user))

            invoices = await asyncio.gather(branch(["ann"]), branch(["bob"]))
            await ctx.sleep("pause", 0.01)
            return invoices

        @self.app.task
        def by_closure(ctx):
            first, done = ("ann", "bob")[ctx.attempt > 1], threading.Event()

            def branch(user):
                if user != first:
                    done.wait(WAIT)
                invoice = ctx.step("invoice", lambda: f"for {user}")
                done.set()
                return invoice

            with ThreadPoolExecutor() as pool:
                invoices = list(pool.map(branch, ["ann", "bob"]))
            ctx.sleep("pause", 0.3)
            return invoices

        self.start_worker(self.app)
        self.assertEqual(by_order.submit().result(WAIT), [[["ann"]], [["bob"]]])
        self.assertEqual(by_closure.submit().result(WAIT), ["for ann", "for bob"])

    def test_branches_that_cannot_be_told_apart_never_swap_their_results(self):
        def in_threads(ctx, bill, users):
            first, done = users[ctx.attempt > 1], threading.Event()

            def branch(user):
                if user is not first:
                    done.wait(WAIT)
                try:
                    return ctx.step("invoice", lambda: bill(user))
                finally:
                    done.set()

            with ThreadPoolExecutor() as pool:
                invoices = list(pool.map(branch, users))
            ctx.wait_for_signal("go")
            return invoices

        async def in_tasks(ctx, kind):
            users, done = [kind("a"), kind("b")], asyncio.Event()

            async def branch(user):
                if user is not users[ctx.attempt > 1]:
                    await done.wait()
                done.set()
                return await ctx.step("invoice", lambda: list(user))

            invoices = await asyncio.gather(*map(branch, users))
            await ctx.wait_for_signal("go")
            return invoices

        handlers = [  # the library does not look into a deque
            lambda ctx: in_threads(ctx, list, [deque("a"), deque("b")]),
            lambda ctx: in_threads(ctx, str, [x * ctx.attempt for x in "ab"]),
            lambda ctx: in_tasks(ctx, deque),
            lambda ctx: in_threads(ctx, len, [deque("a"), deque("b")]),
            lambda ctx: in_threads(ctx, dict, [{"name": "a"}, {"name": "b"}]),
            lambda ctx: in_tasks(ctx, list),
        ]
        tasks = [self.app.task(f"alike-{index}")(handler) for index, handler in enumerate(handlers)]
        self.start_worker(self.app)
        handles = [task.submit() for task in tasks]
        for handle in handles:
            suspended(handle, "signal:go")
            handle.signal("go")
        for handle in handles[:3]:
            self.assertRaisesRegex(overwatch.TaskHeldError, "step 'invoice'.*first order", handle.result, WAIT)
        expected = [[1, 1], [{"name": "a"}, {"name": "b"}], [["a"], ["b"]]]
        self.assertEqual([x.result(WAIT) for x in handles[3:]], expected)

    def test_threads_keep_their_idempotency_keys_when_their_steps_run_again(self):
        keys = []

        @self.app.task(max_attempts=2, retry={"base": 0.01})
        def charging(ctx):
            users, began = ["ann", "bob"], threading.Event()

            def charge(user):
                keys.append((user, overwatch.step_key()))
                began.set()
                if ctx.attempt == 1:
                    eventually(lambda: len(keys) == 2)
                    ctx._stop("shutdown")  # nothing of the step is stored after its effect
                    raise asyncio.CancelledError

            def branch(user):
                if user != users[ctx.attempt > 1]:
                    began.wait(WAIT)
                ctx.step("charge", lambda: charge(user))

            with ThreadPoolExecutor() as pool:
                list(pool.map(branch, users))

        self.start_worker(self.app)
        charging.submit().result(WAIT)
        self.assertEqual((len(keys), len(set(keys))), (4, 2))

    def test_a_thread_with_a_new_step_leaves_the_stored_one_to_its_owner(self):
        self.enter(mock.patch("overwatch._lenient.branches._OWNER_SECONDS", WAIT))

        @self.app.task
        def widening(ctx):
            calling = threading.Event()

            def branch(user):
                if user == "ann" and ctx.attempt > 1:
                    calling.wait(WAIT)
                    time.sleep(0.05)
                calling.set()
                return ctx.step("invoice", lambda: f"for {user}")

            with ThreadPoolExecutor() as pool:
                invoices = list(pool.map(branch, ["ann", "bob"][: ctx.attempt]))
            ctx.wait_for_signal("go")
            return invoices

        self.start_worker(self.app)
        suspended(handle := widening.submit(), "signal:go")
        handle.signal("go")
        self.assertEqual(handle.result(WAIT), ["for ann", "for bob"])

    def test_a_task_that_the_previous_library_suspended_keeps_its_path(self):
        self.client.declare_task_type("inherited")
        handle = self.client.submit("inherited")
        claim = {}

        def write(*steps):
            time.sleep(0.005)  # the node's clock has milliseconds
            item = {**claim, "steps": steps}
            [reply] = self.client.request("POST", "/workers/steps", {"attempts": [item]})["attempts"]
            self.assertIsNone(reply["error"])

        @self.app.task("inherited")
        async def inherited(ctx):
            async def branch(user):
                await ctx.step("load", self.fail)
                return await ctx.step("invoice", self.fail)

            if not claim:  # the writes of version 0.2.0, in which the second branch was faster
                claim.update(id=ctx.id, token=ctx.token)
                for name, result in (("load#2", 0), ("invoice", "bob"), ("load", 0), ("invoice#2", "ann")):
                    write({"kind": "run", "name": name, "result": result})
                write({"kind": "run", "name": "card", "error": "ConnectionError: down"})
                write({"kind": "run", "name": "wallet", "result": "wallet"})
                await ctx.wait_for_signal("go")
            invoices = await asyncio.gather(branch("ann"), branch("bob"))
            try:
                payment = await ctx.step("card", lambda: "card")
            except ConnectionError:
                payment = await ctx.step("wallet", self.fail)
            return [invoices, payment, await ctx.wait_for_signal("go")]

        self.start_worker(self.app)
        suspended(handle, "signal:go")
        handle.signal("go", 1)
        self.assertEqual(handle.result(WAIT), [["ann", "bob"], "wallet", 1])
