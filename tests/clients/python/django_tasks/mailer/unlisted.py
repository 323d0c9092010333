"""No worker imports this module."""

from django.tasks import task


@task
def welcome():
    return "sent"
