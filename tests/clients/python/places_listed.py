"""Only the app's `imports` names this module."""

from places_app import app


@app.task
def of_listed_module():
    return "ran"
