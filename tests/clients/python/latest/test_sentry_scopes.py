"""Each attempt has its own scope in version 2 of Sentry's SDK."""

from sentry_scopes import SentryScopeCases
from support import NodeTestCase


class SentryScopesTest(SentryScopeCases, NodeTestCase):
    pass
