"""The Python half of the orders scenario. orders.mjs has the same handlers."""

import asyncio
import json
import uuid

import overwatch

app = overwatch.App()


def note(**entry):
    with open("ledger", "a") as ledger:
        ledger.write(json.dumps(entry) + "\n")


@app.task("pick.python", slots=20)
def pick(ctx, number, item):
    if number % 10 == 3 and item == 1:
        raise LookupError("out of stock")
    return item


@app.task("order.python", slots=100)
async def order(ctx, number):
    async def book(what, cents):
        """The pause is the time in which a kill leaves an effect that is not stored."""
        note(what=what, key=overwatch.step_key(), number=number, cents=cents, attempt=ctx.attempt)
        await asyncio.sleep(0.02)
        return {"key": overwatch.step_key(), "receipt": str(uuid.uuid4()), "cents": cents}

    async def step(what, function, undo=None):
        result = await ctx.step(what, function, undo=undo)
        note(what="stored", **result, attempt=None if ctx.rolling_back else ctx.attempt)

    async def ship():
        if not address:
            raise LookupError("no address")
        return await book("ship", 0)

    await step("charge", lambda: book("charge", 100 + number), lambda charge: book("refund", -charge["cents"]))
    picks = [overwatch.TaskSpec("pick.typescript", {"number": number, "item": item}) for item in (0, 1)]
    items = await ctx.map("pick", picks)
    address = (await ctx.wait_for_signal("webhook"))["address"]
    await step("ship", ship)
    return {"address": address, "items": items}
