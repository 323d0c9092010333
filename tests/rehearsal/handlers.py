"""The Python application. No handler is idempotent or looks at a stop request. `handlers.mjs` is its twin."""

import functools
import os
import time

import ledger
import overwatch

TURNS = 20  # enough records for a worker to keep the entity in memory

app = overwatch.App(name="python")


def record(ctx, effect, after=0):
    time.sleep(after)
    ledger.append(os.environ["LEDGER"], effect, f"task {ctx.id}, attempt {ctx.attempt}, process {os.getpid()}")


@app.task
def python_short(ctx, effect: str):
    record(ctx, effect, after=0.1)


@app.task
def python_long(ctx, effect: str, seconds: float):
    record(ctx, f"{effect}/begin")
    record(ctx, f"{effect}/end", after=seconds)


@app.task
def python_steps(ctx, effect: str):
    for number in range(3):
        ctx.step("send", functools.partial(record, ctx, f"{effect}/{number}", after=0.7), item=number)
    ctx.sleep("pause", 1.5)
    ctx.call("child", python_short.spec(f"{effect}/child"))
    ctx.step("last", lambda: record(ctx, f"{effect}/last"))


@app.task
def python_entity(ctx):
    for turn in range(TURNS):
        effect = ctx.wait_for_signal("message")
        ctx.step("handle", functools.partial(record, ctx, effect, after=0.2), item=turn)
    ctx.continue_as_new()


@app.task(cron="*/2 * * * * *", missed="all", overlap="allow")
def python_scheduled(ctx):
    record(ctx, f"python/schedule/{ctx.id}")
