"""Fixtures for pytest, which finds them when this package is installed."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator
from typing import Any

import pytest

from ._app import App, import_app
from ._worker import Worker
from .testing import LocalNode

__all__ = ["overwatch_node", "overwatch_worker"]


@pytest.fixture
def overwatch_node() -> Iterator[LocalNode]:
    """An empty node for one test. It finds the program as `LocalNode` does."""
    with LocalNode() as node:
        yield node


@pytest.fixture
def overwatch_worker(overwatch_node: LocalNode) -> Iterator[Callable[..., Worker]]:
    """A function that connects an app to `overwatch_node` and runs a worker for it until the test ends.

    It takes the arguments of `overwatch.Worker`. By default, no schedules are created and there is no drain.
    """
    with contextlib.ExitStack() as stack:

        def start(app: App | str, **options: Any) -> Worker:
            instance = import_app(app) if isinstance(app, str) else app
            for name in ("client", "async_client"):
                stack.callback(setattr, instance, name, getattr(instance, name))
            instance.configure(overwatch_node.url, key="", ca_file="")
            options = {"schedules": False, "drain_timeout": 0, **options}
            return stack.enter_context(Worker(app, **options))

        yield start
