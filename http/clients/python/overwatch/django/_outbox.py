# mypy: disable-error-code="import"
"""Reads and writes the outbox table of one database."""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import Any

from django.apps import apps
from django.db import connections, transaction

from .._outbox import BATCH_ROWS, MOST_ROWS, Row
from .._outbox_relay import POSTGRESQL_LIMITS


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
        with begin(alias) as table:
            table.delete(list(table.lock(ids[start : start + BATCH_ROWS])))


def find(alias: str, task_id: str) -> Any:
    """Returns the entry of a task that has not been relayed, or None."""
    return _entries(alias).filter(task_id=task_id).first()


def due_rows(alias: str, after: int, up_to: int, count: int = MOST_ROWS) -> list[Row]:
    """Returns the oldest committed rows in a range of ids, whether or not a relay has locked them."""
    due = _entries(alias).filter(retry_at__lte=time.time(), id__gt=after, id__lte=up_to).order_by("id")
    return [Row(*x) for x in due.values_list("task_id", "task", "declares_type", "id", "refusals")[:count]]


@contextmanager
def begin(alias: str) -> Iterator[_Table]:
    """Without row locks, as in SQLite, there is no transaction, and relays may repeat each other's work."""
    connection = connections[alias]
    if not connection.features.has_select_for_update_skip_locked:
        yield _Table(alias, _entries(alias))
        return
    is_outermost = not connection.in_atomic_block  # the limits must not outlast this block in a test's transaction
    with transaction.atomic(alias):
        if is_outermost and connection.vendor == "postgresql":
            with connection.cursor() as cursor:
                cursor.execute(POSTGRESQL_LIMITS)
        yield _Table(alias, _entries(alias).select_for_update(skip_locked=True))


@contextmanager
def begin_relay(alias: str) -> Iterator[_Table]:
    """Like `begin`, but a connection of Django's pool goes back there afterwards."""
    with begin(alias) as table:
        yield table
    if connections[alias].settings_dict["OPTIONS"].get("pool"):
        connections[alias].close()


class _Table:
    """The relay's `Table`. The query `unlocked` locks what it reads."""

    def __init__(self, alias: str, unlocked: Any) -> None:
        self._alias = alias
        self._unlocked = unlocked

    def lock(self, ids: Sequence[int] | None = None) -> set[int]:
        due = self._unlocked.filter(retry_at__lte=time.time()).order_by("id")
        return set((due if ids is None else due.filter(id__in=ids)).values_list("id", flat=True)[:BATCH_ROWS])

    def due_rows(self, up_to: int) -> list[Row]:
        return due_rows(self._alias, 0, up_to)

    def delete(self, ids: Sequence[int]) -> None:
        _entries(self._alias).filter(id__in=ids).delete()

    def update(self, row_id: int, values: Mapping[str, object]) -> None:
        _entries(self._alias).filter(id=row_id).update(**values)

    def count_refused(self) -> int:
        return int(_entries(self._alias).filter(refusals__gt=0).count())
