"""The shared outbox scenarios, with the relay for an `AsyncEngine`."""

from outbox_scenarios import Scenarios
from servers import DatabaseTestCase


class AsyncEngineTest(Scenarios, DatabaseTestCase):
    variables = {"TEST_DRIVER": "asyncpg"}
