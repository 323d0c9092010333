"""The application of `deploy.py`, in two releases. The second cannot continue a task that the first has begun."""

import os

import ledger

import overwatch

VERSION = os.environ["OVERWATCH_WORKER_VERSION"]

app = overwatch.App(name="shop")


def record(effect: str) -> None:
    ledger.append(os.environ["LEDGER"], effect, VERSION)


@app.task
def pack(_ctx: overwatch.Context, number: int, carrier: str = "post") -> str:
    record(f"{number}/pack")
    return carrier


@app.task(pin=True)
def order(ctx: overwatch.Context, number: int) -> str:
    """A renamed step would run again, a child with a new argument would hold the task, and an undo would be lost."""
    name, child = ("charge", pack.spec(number)) if VERSION == "v1" else ("pay", pack.spec(number, "courier"))
    ctx.step(name, lambda: record(f"{number}/charge"), undo=lambda _: record(f"{number}/refund"))
    ctx.call("pack", child)
    if not ctx.wait_for_signal("decision"):
        raise overwatch.NonRetryableError("rejected")
    ctx.step("ship", lambda: record(f"{number}/ship"))
    return VERSION
