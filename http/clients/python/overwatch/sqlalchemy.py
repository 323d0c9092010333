# mypy: disable-error-code="import"
"""A transactional outbox for SQLAlchemy 1.4 and later: a task is submitted if and only if its transaction commits."""

from __future__ import annotations

import inspect
import json
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import Any

import sqlalchemy as sa

from ._app import App
from ._bridge import run_inline
from ._outbox import BATCH_ROWS, MOST_ROWS, TABLE, Row, new_row
from ._outbox_relay import POSTGRESQL_LIMITS, Database, relay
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
        self._engine = getattr(engine, "sync_engine", engine)
        self._is_async = self._engine is not engine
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
        database = Database(self._begin, after_silence=self._replace_idle_connections)
        if self._is_async:  # this is how an `AsyncEngine` itself runs its `Engine`
            database.spawn, database.wait = sa.util.greenlet_spawn, sa.util.await_only
        await relay(self._app.async_client if self._is_async else self._app.client._core, database, self._app.name)

    @contextmanager
    def _begin(self) -> Iterator[_Table]:
        with self._engine.begin() as connection:
            if connection.dialect.name == "postgresql":
                connection.execute(sa.text(POSTGRESQL_LIMITS))
            yield _Table(self.table, connection)

    def _replace_idle_connections(self) -> None:
        """They are probably silent too. Closing those of an `AsyncEngine` would wait for the server."""
        pool = self._engine.pool
        if isinstance(pool, sa.pool.QueuePool) and pool.checkedin():
            self._engine.pool = pool.recreate()
            if not self._is_async:
                pool.dispose()


class _Table:
    """The relay's `Table`."""

    def __init__(self, table: sa.Table, connection: Any) -> None:
        self._table = table
        self._connection = connection

    def lock(self, ids: Sequence[int] | None = None) -> set[int]:
        due = self._due(self._table.c.id).limit(BATCH_ROWS).with_for_update(skip_locked=True)
        return set(self._connection.execute(due if ids is None else due.where(self._table.c.id.in_(ids))).scalars())

    def due_rows(self, up_to: int) -> list[Row]:
        columns = self._table.c
        due = self._due(columns.task_id, columns.task, columns.declares_type, columns.id, columns.refusals)
        return [Row(*x) for x in self._connection.execute(due.where(columns.id <= up_to).limit(MOST_ROWS))]

    def delete(self, ids: Sequence[int]) -> None:
        self._connection.execute(self._table.delete().where(self._table.c.id.in_(ids)))

    def update(self, row_id: int, values: Mapping[str, object]) -> None:
        self._connection.execute(self._table.update().where(self._table.c.id == row_id).values(dict(values)))

    def count_refused(self) -> int:
        count = sa.select(sa.func.count()).select_from(self._table).where(self._table.c.refusals > 0)
        return int(self._connection.scalar(count))

    def _due(self, *columns: Any) -> Any:
        return sa.select(*columns).where(self._table.c.retry_at <= time.time()).order_by(self._table.c.id)


def _check_session(session: object) -> None:
    if not (hasattr(session, "execute") and hasattr(session, "begin_nested")):
        raise TypeError(f"expected the Session or Connection that has the transaction, not {session!r}")
