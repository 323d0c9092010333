"""Handlers that return only after their worker's shutdown has stopped them; see `test_planned_stops`."""

import asyncio
import contextlib
import threading

import overwatch

app = overwatch.App()


def outlast_the_stop(ctx):
    """Like any blocking work, it does not notice the stop."""
    open(f"{ctx.task_type}.started", "w").close()
    threading.Event.wait(ctx.stopping)


def unaware(ctx):
    assert not ctx.stopping
    outlast_the_stop(ctx)
    return "whole"


async def unaware_on_loop(ctx):
    return unaware(ctx)


def deferring(ctx):
    ctx.defer("clean", int)
    return unaware(ctx)


def polling(ctx):
    outlast_the_stop(ctx)
    return "partial" if ctx.stopping else "whole"


def reading_the_reason(ctx):
    outlast_the_stop(ctx)
    return "partial" if ctx.stop_reason else "whole"


def catching_in_a_step(ctx):
    outlast_the_stop(ctx)
    with contextlib.suppress(asyncio.CancelledError):
        ctx.step("work", int)
    return "partial"


async def catching_on_loop(ctx):
    with contextlib.suppress(asyncio.CancelledError):
        open(f"{ctx.task_type}.started", "w").close()
        await asyncio.Event().wait()
    return "partial"


for handler in (unaware, deferring, polling, reading_the_reason, catching_in_a_step, catching_on_loop):
    app.task(handler)
for handler in (unaware, unaware_on_loop, polling):
    app.task(f"{handler.__name__}.child", process=True, slots=1)(handler)
