"""What the rehearsal takes from the Python library's tests, and waits that name their condition when they fail."""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "clients" / "python"))

from support import WAIT, TestCase, environment, eventually, overwatch  # noqa: E402

__all__ = ["WAIT", "TestCase", "TimedOut", "environment", "overwatch", "wait_until"]

POLL_SECONDS = 0.2


class TimedOut(AssertionError):
    pass


def wait_until(what, condition):
    """Returns the condition's first true value."""
    try:
        return eventually(condition, POLL_SECONDS)
    except AssertionError as error:
        if not str(error).startswith("still false"):
            raise
        raise TimedOut(f"waited {WAIT} s until {what}") from None
