"""The shared outbox scenarios, with the relay for an `Engine`."""

from outbox_scenarios import Scenarios
from servers import DatabaseTestCase


class EngineTest(Scenarios, DatabaseTestCase):
    prelude = "from alchemy_app import engine; [x.close() for x in [engine.connect() for _ in range(3)]]"
