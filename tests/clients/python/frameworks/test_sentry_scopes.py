"""Each attempt has its own scope in the version of Sentry's SDK that Debian has."""

from sentry_scopes import SentryScopeCases
from support import NodeTestCase


class SentryScopesTest(SentryScopeCases, NodeTestCase):
    pass
