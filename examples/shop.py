#!/usr/bin/env python3
"""A small application on the Python library. With a node running, from this directory:

export PYTHONPATH=../http/clients/python       # or: pip install ../http/clients/python
python3 -m overwatch worker shop:app &
python3 shop.py
"""

import asyncio
import hashlib
import logging
from typing import Any

import overwatch

PRICES = {"tea": 450, "mug": 1200}  # cents

app = overwatch.App()
logger = logging.getLogger("shop")


@app.task(max_attempts=3)
def price(ctx: overwatch.Context, items: list[str]) -> int:
    """A plain function runs in a thread."""
    if unknown := set(items) - set(PRICES):
        raise overwatch.NonRetryableError(f"not for sale: {', '.join(sorted(unknown))}")
    logger.info("pricing %d items", len(items))  # goes to the task log
    return sum(PRICES[item] for item in items)


@app.task(max_attempts=5, timeout=30)
async def charge(ctx: overwatch.Context, customer: str) -> dict[str, Any]:
    """A coroutine runs on the worker's event loop."""
    ctx.progress(50, "waiting for the bank")
    await asyncio.sleep(0.1)
    return {"customer": customer, "cents": ctx.parents[0]["result"]}


@app.task(process=True, timeout=60)
def receipt(ctx: overwatch.Context) -> str:
    """CPU-bound work runs in a child process, which is killed if it exceeds its timeout."""
    payment = ctx.parents[0]["result"]
    code = hashlib.pbkdf2_hmac("sha256", payment["customer"].encode(), ctx.id.encode(), 10_000).hex()[:8]
    return f"{payment['customer']} paid {payment['cents'] / 100:.2f} (receipt {code})"


def charge_card(cents: int) -> dict[str, Any]:
    """A real payment service ignores a second request with the same idempotency key."""
    return {"key": overwatch.step_key(), "cents": cents}


def refund() -> None:
    """A charge may have begun without storing a result, so the refund finds it by its idempotency key."""
    logger.warning("refunded the charge %s", overwatch.step_key())


@app.task()
def deliver(ctx: overwatch.Context, items: list[str]) -> str:
    """Durable steps: it waits without a slot, survives restarts, and refunds if it fails or is cancelled."""
    cents = ctx.call("price", price.spec(items))
    ctx.step("charge", lambda: charge_card(cents), undo_by_key=refund)
    ctx.sleep("cooling-off", 0.1)
    parcel = ctx.wait_for_signal("shipped", timeout="1d")
    if not parcel["tracking"]:
        raise overwatch.NonRetryableError("the parcel is lost")
    return f"Parcel {parcel['tracking']} is on its way"


def main() -> None:
    print("A mug costs", price.submit(items=["mug"]).result(timeout=60), "cents")

    try:
        price.submit(items=["piano"]).result(timeout=60)
    except overwatch.TaskFailedError as error:
        print(error)

    order = app.client.submit_workflow(
        "order",
        {
            "price": price.spec(items=["tea", "mug"]),
            "charge": charge.options(depends_on=["price"], priority="high").spec(customer="Ada"),
            "receipt": receipt.options(depends_on=["charge"]).spec(),
        },
    )
    print(order.tasks["receipt"].result(timeout=60))
    print("Log of the first step:", [line["message"] for line in order.tasks["price"].logs()])

    shipped, lost = deliver.submit(["tea"]), deliver.submit(["mug"])
    shipped.signal("shipped", {"tracking": "X1"})
    lost.signal("shipped", {"tracking": None})
    print(shipped.result(timeout=60))
    print("Refund of the lost parcel:", lost.wait_for_rollback(timeout=60))


if __name__ == "__main__":
    main()
