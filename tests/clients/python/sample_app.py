"""Handlers that the tests run in worker processes. They synchronize with a test through files."""

import ctypes
import multiprocessing
import os
import signal
import subprocess
import time
from pathlib import Path

import overwatch

app = overwatch.App()


def publish(path, value):
    Path(f"{path}.tmp").write_text(str(value))
    os.rename(f"{path}.tmp", path)


def compute_forever(started):
    started.set()
    while True:
        pass


def terminate_fork(after_start):
    """Returns the exit code of a forked process that gets SIGTERM, and SIGKILL if it ignores that."""
    context = multiprocessing.get_context("fork")
    started = context.Event()
    process = context.Process(target=compute_forever, args=(started,))
    process.start()
    if after_start:
        started.wait()
    process.terminate()
    process.join(20)
    process.kill()
    process.join()
    return process.exitcode


@app.task
def add(ctx, a, b):
    return a + b


@app.task
def wait_for_file(ctx, directory):
    """Only the first attempt waits."""
    publish(f"{directory}/started", os.getpid())
    while ctx.attempt == 1 and not os.path.exists(f"{directory}/go"):
        if ctx.stopping.wait(0.02):
            publish(f"{directory}/stopped", ctx.stop_reason)
            break
    return ctx.attempt


@app.task
def hold_interpreter_lock(ctx, seconds):
    ctypes.PyDLL(None).sleep(seconds)
    return ctx.attempt


@app.task(process=True, slots=1)
def isolated(ctx, action, directory=None):
    if action == "crash":
        os.kill(os.getpid(), signal.SIGKILL)
    if action == "fork":
        return [terminate_fork(after_start) for after_start in (True, False, False)]
    if action == "hang":
        publish(f"{directory}/started", f"{os.getpid()} {subprocess.Popen(['sleep', '600']).pid}")
        time.sleep(600)
    ctx.log("in a child")
    return os.getpid()


@app.task(process=True, slots=1)
def isolated_steps(ctx, file):
    ctx.step("pid", os.getpid, undo=lambda pid: publish(file, pid))
    raise overwatch.NonRetryableError(ctx.wait_for_signal("go"))
