"""A Django project on SQLite, whose tasks use `django.tasks`."""

import os

INSTALLED_APPS = ["overwatch.django", "mailer"]
DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": os.environ["TEST_DATABASE"]}}
OVERWATCH = {"TIMEOUT": 90, "IMPORTS": ["mailer.listed"]}
TASKS = {
    "default": {"BACKEND": "overwatch.django.backend.Backend", "QUEUES": ["default", "mail"]},
    "retrying": {"BACKEND": "overwatch.django.backend.Backend", "OPTIONS": {"max_attempts": 3, "retry": {"base": 0}}},
    "immediate": {"BACKEND": "django.tasks.backends.immediate.ImmediateBackend"},
}
SECRET_KEY = "test"
