"""An app whose process hooks append to the file `hooks` in the current folder."""

import os

import overwatch

app = overwatch.App()


def record(event):
    with open("hooks", "a") as file:
        file.write(f"{os.getpid()} {event}\n")


@app.on_process_start
def connect():
    if os.path.exists("broken"):
        raise OSError("no database")
    record("start")


@app.on_process_stop
async def disconnect():
    record("stop")


@app.on_process_stop
def flush():
    raise OSError("this does not prevent the other hook")


@app.task
def pid(ctx):
    record("task")
    return os.getpid()
