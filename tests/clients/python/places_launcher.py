"""Only the program that starts the worker imports this module."""

import overwatch
from places_app import app


@app.middleware
def add_tenant(ctx):
    ctx.tenant = "ann"
    yield


@app.task
def of_launchers_module():
    return "ran"


def run(process):
    overwatch.Worker("places_app:app", process=process, concurrency=2, lease=90).run()
