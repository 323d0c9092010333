"""The Python half of the scenario's application. Handlers append what they do to the file `journal`."""

import asyncio
import os
import time

import overwatch

WORKER = os.environ["WORKER"]

app = overwatch.App(timeout=90)


def note(ctx, what):
    with open("journal", "a") as journal:
        journal.write(f"{WORKER} {ctx.task_type} {ctx.id} {ctx.attempt} {ctx.payload.get('holds', '-')} {what}\n")


@app.middleware
def record(ctx):
    note(ctx, "start")
    try:
        yield
    finally:
        note(ctx, ctx.stop_reason or "end")


@app.task
async def order(ctx, number):
    charge = await app.async_client.submit("charge", {"number": number}, unique_key=ctx.id, unique_for="1h")
    return await charge.result()


@app.task
def post(ctx, holds):
    time.sleep(0.02)


@app.task("watch.python")
async def watch(ctx, holds=None):
    while not os.path.exists("finish"):
        note(ctx, "tick")
        await asyncio.sleep(0.1)


@app.task("guard.python", process=True)
def guard(ctx, holds):
    """On the worker that is cut off, it ignores every request to stop."""
    while WORKER.startswith("remote"):
        note(ctx, "tick")
        time.sleep(0.05)
