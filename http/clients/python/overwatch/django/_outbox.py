# mypy: disable-error-code="import"
"""Reads and writes the outbox table of one database."""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any

from django.apps import apps
from django.db import connections, transaction

from .._async_client import AsyncClient
from .._bridge import run_inline
from .._outbox import BATCH_ROWS, MOST_ROWS, RefusalAlert, Row, relay_rows


def _entries(alias: str) -> Any:
    return apps.get_model("overwatch", "OutboxEntry").objects.using(alias)


def insert(alias: str, rows: Sequence[Row]) -> None:
    """Adds the rows to the current transaction, and sets their `id`."""
    entries = _entries(alias)
    new = [entries.model(task_id=row.task_id, task=row.task, declares_type=row.declares_type) for row in rows]
    if connections[alias].features.can_return_rows_from_bulk_insert:
        entries.bulk_create(new, batch_size=BATCH_ROWS)
    else:
        for entry in new:
            entry.save(using=alias)
    for row, entry in zip(rows, new, strict=True):
        row.id = entry.id


def delete(alias: str, ids: Sequence[int]) -> None:
    """Deletes rows whose tasks are stored. It leaves those that a relay has locked to that relay."""
    for start in range(0, len(ids), BATCH_ROWS):
        with _unlocked_entries(alias) as entries:
            free = list(entries.filter(id__in=ids[start : start + BATCH_ROWS]).values_list("id", flat=True))
            _entries(alias).filter(id__in=free).delete()


def find(alias: str, task_id: str) -> Any:
    """Returns the entry of a task that has not been relayed, or None."""
    return _entries(alias).filter(task_id=task_id).first()


def due_rows(alias: str, after: int, up_to: int, count: int = MOST_ROWS) -> list[Row]:
    """Returns the oldest committed rows in a range of ids, whether or not a relay has locked them."""
    due = _entries(alias).filter(retry_at__lte=time.time(), id__gt=after, id__lte=up_to).order_by("id")
    return [Row(*x) for x in due.values_list("task_id", "task", "declares_type", "id", "refusals")[:count]]


def relay_batch(alias: str, client: AsyncClient, alert: RefusalAlert) -> int:
    """Submits the oldest rows that are due with a blocking client, and returns their number."""
    with _unlocked_entries(alias) as entries:
        due = entries.filter(retry_at__lte=time.time()).order_by("id")
        locked = set(due.values_list("id", flat=True)[:BATCH_ROWS])
        outcome = run_inline(relay_rows(client, due_rows(alias, 0, max(locked)) if locked else [], locked))
        if outcome.stored:
            _entries(alias).filter(id__in=outcome.stored).delete()
        for row_id, values in outcome.refused.items():
            _entries(alias).filter(id=row_id).update(**values)
    if alert.is_due(outcome):
        run_inline(alert.report(client, _entries(alias).filter(refusals__gt=0).count()))
    return outcome.count()


@contextmanager
def _unlocked_entries(alias: str) -> Iterator[Any]:
    """Yields a query that locks what it reads. Without row locks, as in SQLite, relays may repeat each other's work."""
    if connections[alias].features.has_select_for_update_skip_locked:
        with transaction.atomic(alias):
            yield _entries(alias).select_for_update(skip_locked=True)
    else:
        yield _entries(alias)
