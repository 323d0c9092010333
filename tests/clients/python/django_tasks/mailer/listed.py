"""`IMPORTS` names this module."""

from django.tasks import task


@task
def welcome():
    return "sent"
