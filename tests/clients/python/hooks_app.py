"""An app whose process hooks append to the file `hooks` in the current folder."""

import contextlib
import os
import time

import overwatch

app = overwatch.App()
overwatch._kept_handlers._SECONDS_PER_RECORD = 90  # a stall of the test machine must not drop a handler


def record(event):
    with open("hooks", "a") as file:
        file.write(f"{os.getpid()} {event}\n")


@app.on_process_start
def connect():
    if os.path.exists("broken"):
        raise OSError("no database")
    while os.path.exists("slow"):
        with contextlib.suppress(FileNotFoundError):
            os.unlink("ticket")  # it lets one child pass
            break
        time.sleep(0.02)
    record("start")


@app.on_process_stop
async def disconnect():
    record("stop")


@app.on_process_stop
def flush():
    raise OSError("this does not prevent the other hook")


@app.task
def pid(ctx, waits=False):
    record("task")
    ctx.stopping.wait(None if waits else 0)
    return os.getpid()


@app.task
def waiter(ctx):
    record("task")
    ctx.stopping.wait()


@app.task
def loop(ctx, rounds):
    record("top")
    for number in range(40):  # enough records to be kept in memory
        ctx.step("work", int, item=number)
    for number in range(rounds):
        ctx.call("child", pid.spec(), item=number)
