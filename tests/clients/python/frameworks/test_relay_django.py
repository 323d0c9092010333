"""The shared outbox scenarios, with the relay for Django."""

from outbox_scenarios import Scenarios
from servers import DatabaseTestCase


class DjangoTest(Scenarios, DatabaseTestCase):
    variables = {"DJANGO_SETTINGS_MODULE": "notes.settings"}
    command = ("django", "overwatch_worker")
    setup = ("-m", "django", "migrate", "--run-syncdb")
