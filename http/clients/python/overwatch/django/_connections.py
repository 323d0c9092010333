# mypy: disable-error-code="import"
"""Gives each attempt its own database connections. Django keeps them per thread, and closes them only for requests."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager, nullcontext, suppress
from typing import Any

from asgiref.sync import SyncToAsync, ThreadSensitiveContext
from django.db import Error, connections

from .._bridge import on_event_loop, thread_scope
from .._context import Context

# These parts of asgiref have no type annotations.
_sync_to_async: Any = SyncToAsync
_new_thread_context: Any = ThreadSensitiveContext


def fresh_connections(ctx: Context) -> Iterator[None]:
    """The outermost middleware."""
    outer = _transaction_depth()  # that of a test
    ctx._steps.in_transaction = lambda: _transaction_depth() > outer
    if any(connection.in_atomic_block for connection in connections.all()):
        yield  # `run_task` in a test's transaction
        return
    # As for an ASGI request, `sync_to_async` and the async ORM get one thread per attempt instead of one per process.
    # The context's own `async with` is not available to middleware, and would not close that thread's connections.
    context = _new_thread_context()
    context_token = _sync_to_async.thread_sensitive_context.set(context)
    scope_token = thread_scope.set(_closing_connections)
    try:
        with _closing_connections() if ctx._reader else nullcontext():  # without a worker, they are the caller's
            yield
    finally:
        thread_scope.reset(scope_token)
        _sync_to_async.thread_sensitive_context.reset(context_token)
        if thread := _sync_to_async.context_to_thread_executor.pop(context, None):
            thread.submit(_close_connections)
            thread.shutdown(wait=False)


def _transaction_depth() -> int:
    is_open = [x for x in connections.all() if x.in_atomic_block or (x.connection is not None and not x.autocommit)]
    return sum(1 + len(x.savepoint_ids) for x in is_open)


@contextmanager
def _closing_connections() -> Iterator[None]:
    _close_connections()  # importing the project may have opened some
    try:
        yield
    finally:
        _close_connections()


def _close_connections() -> None:
    if not on_event_loop():  # where Django allows no connection
        for connection in connections.all():
            with suppress(Error):  # a broken connection must not change the attempt's outcome
                connection.close()
            if connection.in_atomic_block:  # an interrupted handler never left it, so it would refuse to reconnect
                del connections[connection.alias]
