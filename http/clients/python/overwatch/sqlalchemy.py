# mypy: disable-error-code="import"
"""A transactional outbox for SQLAlchemy 1.4 and later: a task is submitted if and only if its transaction commits."""

from __future__ import annotations

import inspect
import json
import time
from typing import Any

import sqlalchemy as sa

from ._app import App
from ._bridge import run_inline
from ._outbox import (
    BATCH_ROWS,
    MOST_ROWS,
    TABLE,
    Outcome,
    RefusalAlert,
    Row,
    new_row,
    relay_in_thread,
    relay_on_loop,
    relay_rows,
)
from ._spec import TaskSpec

__all__ = ["Outbox"]


class Outbox:
    """Writes tasks to the table `overwatch_outbox`, from which every worker of `app` submits them. Thread-safe.

    `engine` is the `Engine` or `AsyncEngine` with which workers read the table; an `AsyncEngine` is used on the
    worker's event loop. The table is added to `metadata`, so that `create_all` or an Alembic migration creates it.
    Create the outbox before a worker starts, in a module that the worker imports.
    """

    table: sa.Table

    def __init__(self, app: App, engine: Any, metadata: sa.MetaData) -> None:
        if not isinstance(getattr(engine, "sync_engine", engine), sa.engine.Engine):
            raise TypeError(f"engine must be an Engine or an AsyncEngine, not {engine!r}")
        if not isinstance(metadata, sa.MetaData):
            raise TypeError(f"metadata must be a MetaData, such as Base.metadata, not {metadata!r}")
        self._app = app
        self._engine = engine
        self.table = sa.Table(
            TABLE,
            metadata,
            sa.Column("id", sa.BigInteger().with_variant(sa.Integer(), "sqlite"), primary_key=True),
            sa.Column("task_id", sa.String(36), nullable=False),
            sa.Column("task", sa.Text().with_variant(sa.Text(1 << 24), "mysql"), nullable=False),
            sa.Column("declares_type", sa.Boolean(), nullable=False),
            sa.Column("created_at", sa.DateTime(timezone=True), nullable=False, default=sa.func.now()),
            sa.Column("refusals", sa.Integer(), nullable=False, default=0),
            sa.Column("error", sa.Text(), nullable=False, default=""),
            sa.Column("retry_at", sa.Float(53), nullable=False, default=0),
            keep_existing=True,
            sqlite_autoincrement=True,  # SQLite has no row locks, so a slow relay must not meet a reused id
        )
        app._background.append(self._relay)

    def submit(self, session: Any, spec: TaskSpec) -> str:
        """Adds a task to the transaction of a `Session` or `Connection`, and returns the task's id.

        The cluster knows the id once a worker has relayed the committed row.
        """
        _check_session(session)
        if inspect.iscoroutinefunction(session.execute):
            raise TypeError(f"{type(session).__name__} is asynchronous; use `await outbox.submit_async(...)`")
        row = run_inline(new_row(self._app.client._core, spec))
        if not self._records(row):
            session.execute(self._insert(row))
        return row.task_id

    async def submit_async(self, session: Any, spec: TaskSpec) -> str:
        """Like `submit`, for an `AsyncSession` or `AsyncConnection`."""
        _check_session(session)
        if not inspect.iscoroutinefunction(session.execute):
            raise TypeError(f"{type(session).__name__} is not asynchronous; use `outbox.submit(...)`")
        row = await new_row(self._app.async_client, spec)
        if not self._records(row):
            await session.execute(self._insert(row))
        return row.task_id

    def _records(self, row: Row) -> bool:
        """Whether a test has taken the task, so that it needs no row."""
        return self._app._recorder.is_active and bool(self._app._recorder.add(json.loads(row.task)))

    def _insert(self, row: Row) -> Any:
        values = {"task_id": row.task_id, "task": row.task, "declares_type": row.declares_type}
        return self.table.insert().values(values)

    async def _relay(self) -> None:
        blocking_client, async_client = self._app.client._core, self._app.async_client
        alert = RefusalAlert(self._app.name)
        refused = sa.select(sa.func.count()).select_from(self.table).where(self.table.c.refusals > 0)

        def relay_batch() -> int:
            with self._engine.begin() as connection:
                outcome = run_inline(relay_rows(blocking_client, *self._lock_rows(connection)))
                self._record(connection, outcome)
            if alert.is_due(outcome):
                with self._engine.connect() as connection:
                    count = connection.scalar(refused)
                run_inline(alert.report(blocking_client, count))
            return outcome.count()

        async def relay_batch_async() -> int:
            async with self._engine.begin() as connection:
                outcome = await relay_rows(async_client, *await connection.run_sync(self._lock_rows))
                await connection.run_sync(self._record, outcome)
            if alert.is_due(outcome):
                async with self._engine.connect() as connection:
                    count = await connection.scalar(refused)
                await alert.report(async_client, count)
            return outcome.count()

        if hasattr(self._engine, "sync_engine"):
            await relay_on_loop(relay_batch_async)
        else:
            await relay_in_thread(relay_batch)

    def _lock_rows(self, connection: Any) -> tuple[list[Row], set[int]]:
        """Returns the rows to submit, and the ids of those that it has locked."""
        columns = self.table.c
        is_due = columns.retry_at <= time.time()
        free = sa.select(columns.id).where(is_due).order_by(columns.id).limit(BATCH_ROWS)
        if not (locked := set(connection.execute(free.with_for_update(skip_locked=True)).scalars())):
            return [], locked
        due = sa.select(columns.task_id, columns.task, columns.declares_type, columns.id, columns.refusals)
        due = due.where(is_due, columns.id <= max(locked)).order_by(columns.id).limit(MOST_ROWS)
        return [Row(*values) for values in connection.execute(due)], locked

    def _record(self, connection: Any, outcome: Outcome) -> None:
        if outcome.stored:
            connection.execute(self.table.delete().where(self.table.c.id.in_(outcome.stored)))
        for row_id, values in outcome.refused.items():
            connection.execute(self.table.update().where(self.table.c.id == row_id).values(values))


def _check_session(session: object) -> None:
    if not (hasattr(session, "execute") and hasattr(session, "begin_nested")):
        raise TypeError(f"expected the Session or Connection that has the transaction, not {session!r}")
