"""An app whose middleware opens an asynchronous session for each attempt; see `test_async_middleware`."""

import asyncio
import builtins
import contextvars

import overwatch

app = overwatch.App()
session = contextvars.ContextVar("session")
pool_loops = []


@app.on_process_start
async def open_pool():
    pool_loops.append(asyncio.get_running_loop())


@app.middleware
def outer(ctx):
    ctx.log("outer")
    yield


@app.middleware
async def transaction(ctx):
    ctx.loop, task = asyncio.get_running_loop(), asyncio.current_task()
    assert pool_loops in ([], [ctx.loop])
    if ctx.payload.get("refused"):
        raise PermissionError
    token = session.set(await asyncio.sleep(0.001, "session"))
    ctx.log("open")
    try:
        yield
    except KeyError:
        return
    except BaseException as error:
        ctx.log(await asyncio.sleep(0.001, f"rollback after {type(error).__name__}"))
        raise
    finally:
        session.reset(token)
    assert asyncio.current_task() is task
    ctx.log(await asyncio.sleep(0.001, "commit"))


@app.middleware
def inner(ctx):
    if session.get():
        ctx.log("inner")
    yield


@app.task
async def on_loop(ctx, error=None):
    assert asyncio.get_running_loop() is ctx.loop
    if error:
        raise getattr(builtins, error)
    return await ctx.step("read", session.get)


@app.task
def blocking(ctx, error=None):
    if error:
        raise getattr(builtins, error)
    return ctx.step("read", session.get)
