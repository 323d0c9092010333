"""Programs and tasks of version 0.2.0."""

import enum
import os
import threading
import uuid
from unittest import mock

from support import WAIT, NodeTestCase, eventually, fail


class Plan(str, enum.Enum):
    PRO = "pro"


class CompatTest(NodeTestCase):
    def test_the_variable_selects_the_older_meanings(self):
        self.enter(mock.patch.dict(os.environ, OVERWATCH_COMPAT="0.2"))
        effects = []

        @self.app.task
        async def values(ctx, plan: Plan, counts: dict[int, int], order: uuid.UUID):
            on_loop = await ctx.step("thread", threading.get_ident) == threading.get_ident()
            return [type(plan).__name__, list(counts), order, on_loop]

        @self.app.task
        def declined(ctx):
            ctx.step("reserve", int, undo=lambda: effects.append("release"))
            ctx.step("debit", lambda: fail(OSError()), undo=lambda: effects.append("credit"))

        @self.app.task
        def caught(ctx):
            try:
                ctx.step("try", lambda: fail(OSError()) if ctx.attempt == 1 else effects.append("ran again"))
            except OSError:
                ctx.step("fallback", int)
            ctx.call("child", values.spec(Plan.PRO, {}, str(uuid.uuid4())))
            return [ctx.wait_for_signal("go"), ctx.wait_for_signal("go")]

        self.start_worker(self.app)
        order = str(uuid.uuid4())
        self.assertEqual(values.submit(Plan.PRO, {7: 1}, order).result(WAIT), ["str", ["7"], order, True])
        self.assertEqual((declined.submit().wait_for_rollback(WAIT), effects), ("done", ["release"]))
        handle = caught.submit()
        eventually(lambda: handle.info()["waits_for"] == "signal:go")
        handle.signal("go", 1)
        self.assertEqual((handle.result(WAIT), effects), ([1, 1], ["release", "ran again"]))

    def test_a_task_keeps_the_arguments_with_which_its_steps_were_named(self):
        effects = []

        @self.app.task
        def subscribe(ctx, plan: Plan):
            name = f"charge-{plan!s}"
            ctx.step(name, lambda: effects.append(name), undo=lambda: effects.append(f"undo {name}"))
            ctx.wait_for_signal("go")
            ctx.sleep("pause", 0.05)
            return type(plan).__name__

        def begun_with(step):
            """Stores what the library of an earlier version stored."""
            handle = subscribe.submit(Plan.PRO)
            worker = self.client.request("POST", "/workers", {"name": "old", "types": {"subscribe": 1}})["id"]
            claim = {"worker": worker, "claim": {"subscribe": 1}, "wait": 30}
            [attempt] = self.client.request("POST", "/workers/sync", claim)["attempts"]
            name = {"id": attempt["id"], "token": attempt["token"]}
            steps = [{"kind": "run", "name": step, "result": None, "undo": "undo"}, {"kind": "wait", "name": "go"}]
            self.client.request("POST", "/workers/steps", {"attempts": [{**name, "steps": steps}]})
            finish = {"worker": worker, "finish": [{**name, "status": "suspended"}]}
            self.client.request("POST", "/workers/sync", finish)
            self.client.request("DELETE", f"/workers/{worker}")
            return handle

        plain, converted, cancelled = map(begun_with, ["charge-pro", "charge-Plan.PRO", "charge-pro"])
        self.start_worker(self.app)
        plain.signal("go"), converted.signal("go"), cancelled.cancel()
        self.assertEqual([plain.result(WAIT), converted.result(WAIT)], ["str", "Plan"])
        self.assertEqual((cancelled.wait_for_rollback(WAIT), effects), ("done", ["undo charge-pro"]))
