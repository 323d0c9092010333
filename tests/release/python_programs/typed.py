"""A typed program for 0.3.0. It is only compiled; each `type: ignore` marks a mistake that mypy must keep finding."""

import threading
from decimal import Decimal

import overwatch
from overwatch.testing import FakeContext, run_task

app = overwatch.App()


@app.task
def total(ctx: overwatch.Context, prices: list[Decimal]) -> Decimal:
    stopping: threading.Event = ctx.stopping
    ctx.stopping = stopping
    return ctx.step("sum", lambda: sum(prices, Decimal(0)), type=Decimal)


@app.task("order", max_attempts=3, retry={"base": 2})
async def order(ctx: overwatch.AsyncContext, number: int) -> str:
    await ctx.call("total", total.spec([Decimal(number)]))
    return await ctx.step("name", lambda: "order")


async def use(task: overwatch.Task[[list[Decimal]], Decimal]) -> tuple[Decimal, Decimal, str]:
    handle: overwatch.TaskHandle[Decimal] = task.options(priority="high").submit([])
    total.submit("wrong")  # type: ignore[arg-type]
    order.submit()  # type: ignore[call-overload]
    run_task(app, total.spec([]))
    overwatch.Worker(app, slots=2).run()
    return handle.result(), total(FakeContext(), []), await (await order.submit_async(1)).result()
