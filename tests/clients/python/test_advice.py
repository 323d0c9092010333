"""The advice of a refusal finishes the task that it has held. Each deploy follows the error literally."""

import asyncio
import dataclasses
import functools
import uuid
from collections.abc import Callable
from typing import Any

from support import WAIT, NodeTestCase, eventually, fail, overwatch

Handler = Callable[[Any], object]


class Declined(Exception):
    def __init__(self) -> None:
        self.response = object()


@dataclasses.dataclass
class Decision:
    ok: bool


class AdviceTest(NodeTestCase):
    def setUp(self) -> None:
        super().setUp()
        self.effects: list[str] = []
        self.handler: Handler = print
        name = self._testMethodName[5:50]
        self.pay = self.app.task(f"{name}.pay")(lambda ctx, **payload: self.effects.append(payload["to"]))
        self.task = self.app.task(name, max_attempts=2, retry={"base": 0})(lambda ctx: self.handler(ctx))
        self.start_worker(self.app)

    def effect(self, text: str) -> Callable[[], None]:
        return functools.partial(self.effects.append, text)

    def hold(self, handler: Handler, advice: str) -> None:
        self.handler = handler
        self.handle = self.task.submit()
        self.assertRaisesRegex(overwatch.TaskHeldError, advice, self.handle.result, WAIT)

    def deploy(self, handler: Handler) -> list[str]:
        self.handler = handler
        self.handle.retry().result(WAIT)
        return self.effects

    def test_a_loop_without_items_that_has_charged_once(self) -> None:
        def loop(ctx: Any) -> None:
            for customer in ("ann", "bob") if ctx.attempt == 1 else ("bob", "ann"):
                ctx.step("charge", self.effect(customer))
                if ctx.attempt == 1:
                    raise OSError

        def with_items(ctx: Any) -> None:
            for customer in ("bob", "ann", "cy"):
                ctx.step("charge", self.effect(customer), item=customer)

        def as_advised(ctx: Any) -> None:
            for customer in ("bob", "ann", "cy"):
                if customer == "ann":
                    ctx.step("charge", self.effect(customer))
                else:
                    ctx.step("charge each", self.effect(customer), item=customer)

        self.hold(loop, "keep that call as it is for the entry that it ran for, give the other calls a new name with")
        with self.assertRaisesRegex(overwatch.TaskHeldError, "as it was.*give the other calls a new name"):
            self.deploy(with_items)
        self.assertEqual(self.deploy(as_advised), ["ann", "bob", "cy"])

    def test_children_with_one_item(self) -> None:
        def loop(ctx: Any, items: tuple[int, int] = (1, 1)) -> None:
            for to, item in zip(("ann", "bob"), items, strict=True):
                ctx.call("pay", self.pay.spec(to=to), item=item)

        self.hold(loop, "give the other calls other items")
        self.assertEqual(self.deploy(lambda ctx: loop(ctx, (1, 2))), ["ann", "bob"])

    def test_a_deploy_that_changes_the_arguments_of_a_map(self) -> None:
        def payroll(ctx: Any, **added: int) -> None:
            ctx.map("pay", [self.pay.spec(to=x, **added) for x in ("ann", "bob")])
            ctx.wait_for_signal("go")

        self.handler = payroll
        self.handle = self.task.submit()
        eventually(lambda: self.handle.info()["waits_for"] == "signal:go")
        self.handler = lambda ctx: payroll(ctx, timeout=5)
        self.handle.signal("go")
        self.assertRaisesRegex(overwatch.TaskHeldError, "former code behind `ctx.version`", self.handle.result, WAIT)
        paid = self.deploy(lambda ctx: payroll(ctx, timeout=5) if ctx.version("timeout") else payroll(ctx))
        self.assertEqual(sorted(paid), ["ann", "bob"])

    def test_a_child_with_a_random_argument(self) -> None:
        def order(ctx: Any, reference: str) -> None:
            ctx.call("pay", self.pay.spec(to="ann", reference=reference))
            ctx.sleep("pause", 0.2)

        self.hold(lambda ctx: order(ctx, uuid.uuid4().hex), "has to pass what its stored children have")
        stored = self.client.handle(next(self.handle.steps())["child"]).info()["payload"]["reference"]
        self.assertEqual(self.deploy(lambda ctx: order(ctx, stored)), ["ann"])

    def test_two_open_waits(self) -> None:
        async def twice(ctx: Any) -> None:
            await ctx.step("ask", self.effect("ask"))
            await asyncio.gather(ctx.wait_for_signal("go"), ctx.wait_for_signal("go"))

        def once(ctx: Any) -> None:
            ctx.step("ask", self.effect("ask"))
            ctx.step("ship", self.effect(ctx.wait_for_first("answer", signals=["go"], timeout="1h").value))

        self.hold(twice, "wait for it in one place, with a timeout or `ctx.wait_for_first`")
        self.handle.signal("go", "ship")
        self.assertEqual(self.deploy(once), ["ask", "ship"])

    def approve(self, ctx: Any, annotation: Any = Decision) -> None:
        ctx.step("scan", self.effect("scan"))
        ctx.step("act", self.effect(str(ctx.wait_for_signal("approval", type=annotation))))
        ctx.wait_for_signal("end")

    def hold_for_signals(self, *signals: object) -> None:
        self.handler = self.approve
        self.handle = self.task.submit()
        self.handle.signal("end")
        for number, data in enumerate(signals):
            self.handle.signal("approval", data, message_id=f"event-{number}")
        self.assertRaisesRegex(overwatch.TaskHeldError, "with `force`: that sets this signal", self.handle.result, WAIT)

    def test_each_force_sets_one_wrong_signal_aside(self) -> None:
        self.hold_for_signals({"okay": True}, {"k": 1}, {"ok": True})
        for force in False, True:
            self.assertRaises(overwatch.TaskHeldError, self.handle.retry(force=force).result, WAIT)
        self.handle.retry(force=True).result(WAIT)
        self.assertEqual(self.effects, ["scan", "Decision(ok=True)"])
        aside = [x["message"].split("its data was ")[1] for x in self.handle.logs() if "is set aside" in x["message"]]
        self.assertEqual((aside, self.handle.info()["unsettled"]), (['{"okay":true}', '{"k":1}'], []))

    def test_a_task_waits_again_after_its_only_signal_is_set_aside(self) -> None:
        self.hold_for_signals({"okay": True})
        self.handle.retry(force=True)
        eventually(lambda: self.handle.info()["waits_for"] == "signal:approval")
        self.handle.signal("approval", {"okay": True}, message_id="event-0")
        self.handle.signal("approval", {"ok": False})
        self.handle.result(WAIT)
        self.assertEqual(self.effects, ["scan", "Decision(ok=False)"])

    def test_force_keeps_a_signal_that_fits_by_then(self) -> None:
        self.hold_for_signals(7)
        self.handler = lambda ctx: self.approve(ctx, int)
        self.handle.retry(force=True).result(WAIT)
        self.assertEqual(self.effects, ["scan", "7"])

    def test_force_keeps_a_signal_that_an_earlier_attempt_has_accepted(self) -> None:
        self.handler = lambda ctx: self.approve(ctx, int)
        self.handle = self.task.submit()
        self.handle.signal("approval", 7)
        eventually(lambda: self.handle.info()["waits_for"] == "signal:end")
        self.handler = self.approve
        self.handle.signal("end")
        self.assertRaisesRegex(overwatch.TaskHeldError, "has accepted the signal; deploy", self.handle.result, WAIT)
        self.assertRaises(overwatch.TaskHeldError, self.handle.retry(force=True).result, WAIT)
        self.assertEqual(self.deploy(lambda ctx: self.approve(ctx, int)), ["scan", "7"])

    def test_an_undo_that_reads_an_unset_variable(self) -> None:
        def order(ctx: Any) -> None:
            ctx.step("reserve", self.effect("reserve"))
            receipt = ctx.step("charge", self.effect("charge"), undo=lambda: print(receipt))

        def as_advised(ctx: Any) -> None:
            ctx.step("reserve", self.effect("reserve"))
            ctx.step("charge", self.effect("charge"), undo=lambda receipt: print(receipt))

        self.hold(order, "let `undo` take the step's result")
        self.assertEqual(self.deploy(as_advised), ["reserve", "charge"])

    def test_a_step_inside_a_step(self) -> None:
        def order(ctx: Any, is_nested: bool = True) -> None:
            ctx.step("reserve", self.effect("reserve"))
            charge = functools.partial(ctx.step, "charge", self.effect("charge"))
            ctx.step("outer", charge) if is_nested else charge()

        self.hold(order, "call it from the handler")
        self.assertEqual(self.deploy(lambda ctx: order(ctx, is_nested=False)), ["reserve", "charge"])

    def test_an_attribute_of_a_final_error_that_was_not_stored(self) -> None:
        def order(ctx: Any, reads: bool = True) -> None:
            try:
                ctx.step("card", lambda: (self.effects.append("card"), fail(Declined())))
            except Declined as error:
                ctx.step("wallet", self.effect("wallet"))
                if reads:
                    print(error.response)

        self.hold(order, "keep catching it outside too, without reading that attribute")
        self.assertEqual(self.deploy(lambda ctx: order(ctx, reads=False)), ["card", "wallet"])
