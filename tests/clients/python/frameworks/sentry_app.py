"""An application with Sentry's SDK, whose tasks fail in every way."""

import logging
import os
import signal
import time

import overwatch
import sentry_sdk

GZIP = {"transport_compression_algo": "gzip"}  # version 2 prefers Brotli, which the mock cannot read

sentry_sdk.init(os.environ["TEST_SENTRY_DSN"], auto_enabling_integrations=False, _experiments=GZIP)
app = overwatch.App(optional_context=True)


def raises():
    return 1 / 0


async def raises_on_loop():
    return {}["missing"]


def refuses():
    raise overwatch.NonRetryableError("invalid order")


def recovers(ctx):
    return 1 / ctx.failed_attempts


def is_killed():
    os.kill(os.getpid(), signal.SIGKILL)


def times_out(ctx):
    ctx.stopping.wait()


def ignores_its_timeout(ctx):
    logging.warning("%s has begun", ctx.task_type)
    while True:
        try:
            time.sleep(600)
        except BaseException:
            pass


def is_cancelled(ctx):
    app.client.handle(ctx.id).cancel()
    ctx.stopping.wait()


for function in (raises, raises_on_loop, refuses, recovers, times_out, is_cancelled):
    app.task(function)
for function in (is_killed, ignores_its_timeout):
    app.task(process=True, slots=1)(function)
app.task("hangs")(ignores_its_timeout)
app.task("raises_in_child", process=True, slots=1)(raises)
