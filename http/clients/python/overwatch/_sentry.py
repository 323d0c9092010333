"""Gives each attempt its own scope in Sentry's SDK, if the application has loaded that."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager, nullcontext
from typing import Any


def attempt_scope(task_id: str, task_type: str) -> AbstractContextManager[None]:
    """The user, tags and breadcrumbs that are set within it reach only the reports that are made within it."""
    sdk = sys.modules.get("sentry_sdk")
    is_loaded = hasattr(sdk, "isolation_scope") or hasattr(sdk, "Hub")  # a handler's thread may still be importing it
    return _new_scope(sdk, task_id, task_type) if is_loaded else nullcontext()


@contextmanager
def _new_scope(sdk: Any, task_id: str, task_type: str) -> Iterator[None]:
    with ExitStack() as stack:
        if hasattr(sdk, "isolation_scope"):
            scope = stack.enter_context(sdk.isolation_scope())
        else:  # version 1
            scope = stack.enter_context(sdk.Hub(sdk.Hub.current)).scope
        scope.clear_breadcrumbs()
        scope.set_tag("task_id", task_id)
        scope.set_tag("task_type", task_type)
        yield
