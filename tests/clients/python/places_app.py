"""Handlers that observe the process and the thread in which they run; see `test_places`."""

import asyncio
import atexit
import decimal
import signal
import sqlite3
import sys
import threading
import time
from pathlib import Path

import overwatch

app = overwatch.App(optional_context=True, imports=["places_listed"])
from_hooks = {}
decimal.getcontext().prec = 7


def is_main_thread():
    return threading.current_thread() is threading.main_thread()


@app.on_process_start
def connect():
    from_hooks.update(is_main_thread=is_main_thread(), connection=sqlite3.connect(":memory:"))


@app.on_process_start
async def remember_loop():
    from_hooks["loop"] = asyncio.get_running_loop()


@app.task
def def_on_main_thread():
    return is_main_thread()


@app.task
async def async_on_main_thread():
    return is_main_thread()


@app.task
def hook_on_main_thread():
    return from_hooks["is_main_thread"]


@app.task
def sets_signal_handler():
    signal.signal(signal.SIGALRM, signal.signal(signal.SIGALRM, print))


@app.task
def gets_event_loop():
    return asyncio.get_event_loop().run_until_complete(asyncio.sleep(0, "ran"))


@app.task
def uses_connection_of_hook():
    return from_hooks["connection"].execute("SELECT 1").fetchone()[0]


@app.task
def waits_for_loop_of_hook():
    return asyncio.run_coroutine_threadsafe(asyncio.sleep(0, "ran"), from_hooks["loop"]).result()


@app.task
async def shares_loop_of_hook():
    return from_hooks["loop"] is asyncio.get_running_loop()


@app.task
def context_variable_of_import():
    return decimal.getcontext().prec


@app.task
def member_from_middleware(ctx):
    return ctx.tenant


@app.task
def calls_exit():
    sys.exit(3)


@app.task
def counts_failures(ctx):
    ctx.sleep("uses an attempt number", 1.1)
    if ctx.failed_attempts + 1 < ctx.max_attempts:
        raise OSError("not yet")
    return [ctx.failed_attempts, ctx.max_attempts]


@app.task
def registers_exit_handler(file):
    atexit.register(Path(file).touch)


@app.task
def holds_lock(file, pause):
    try:
        Path(file).write_text("locked")
        while True:
            time.sleep(pause)
    finally:
        Path(file).unlink()
