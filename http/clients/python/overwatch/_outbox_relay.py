"""Moves the committed rows of an outbox to the cluster.

A row gets its task id when it is written, and is deleted only after the cluster has stored that task. A relay that dies
in between leaves the row for the next one, whose submit of the same id has no effect.

Locks only divide the work. A relay also submits the older rows that other relays have locked, in front of its own, so
no row overtakes another. It keeps its locks for one short try, and waits for a slow or absent cluster without them.
"""

from __future__ import annotations

import asyncio
import logging
import math
import threading
import time
from collections.abc import Awaitable, Callable, Coroutine, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager, suppress
from dataclasses import dataclass
from typing import Any, Protocol

from ._async_client import AsyncClient
from ._bridge import new_future, on_event_loop, run_inline, wait_for
from ._errors import ApiError, OverwatchError, UnavailableError
from ._outbox import BATCH_ROWS, TABLE, Row
from ._outbox_sender import send_rows
from ._text import shorten

POSTGRESQL_LIMITS = (
    "SELECT set_config('idle_in_transaction_session_timeout', '15s', true), set_config('lock_timeout', '15s', true)"
)
"""Begins each transaction, so that the server ends that of a frozen relay."""

_TRY_SECONDS = 2.0
_TRY_BYTES_PER_SECOND = 200_000
_LONGEST_TRY_SECONDS = 7.0
_SWEEP_SECONDS = 15.0
_SILENCE_SECONDS = 30.0
_MOST_LOOPS = 16  # with those that wait on a silent connection
_LAST_ID = 2**63 - 1
_POLL_SECONDS = 0.25
_OUTAGE_POLL_SECONDS = 1.0
_MAX_RETRY_SECONDS = 60
_LOG_REPEAT_SECONDS = 60.0
_JOIN_SECONDS = 1.0
_RECOUNT_SECONDS = 10.0

_logger = logging.getLogger("overwatch.outbox")


class Table(Protocol):
    """The table in one transaction."""

    def lock(self, ids: Sequence[int] | None = None) -> set[int]:
        """Locks the `BATCH_ROWS` oldest due rows, of all or of `ids`, that no other relay has locked."""

    def due_rows(self, up_to: int) -> list[Row]:
        """Returns the `MOST_ROWS` oldest due rows up to an id, whether or not they are locked."""

    def delete(self, ids: Sequence[int]) -> None: ...

    def update(self, row_id: int, values: Mapping[str, object]) -> None: ...

    def count_refused(self) -> int: ...


async def _run_in_thread(function: Callable[[], None]) -> None:
    ended = new_future()

    def run() -> None:
        try:
            function()
        finally:
            ended.set_result(None)

    # A daemon, so that an unreachable database or cluster does not delay the worker's exit.
    thread = threading.Thread(target=run, name="overwatch-outbox", daemon=True)
    thread.start()
    try:
        await wait_for(ended)
    finally:
        thread.join(_JOIN_SECONDS)


@dataclass
class Database:
    """How a relay uses the database that has its table."""

    begin: Callable[[], AbstractContextManager[Table]]
    close: Callable[[], object] = lambda: None  # runs in the relay's thread, after a failure and at the end
    after_silence: Callable[[], object] = lambda: None  # runs on the worker's event loop
    spawn: Callable[[Callable[[], None]], Awaitable[None]] = _run_in_thread  # runs the relay's blocking code
    wait: Callable[[Coroutine[Any, Any, Any]], Any] = run_inline  # completes a coroutine for that code


async def relay(client: AsyncClient, database: Database, *names: str | None) -> None:
    """Relays until it is cancelled. `names` identify the table in an alert.

    A driver waits on a silent connection without a limit and cannot be interrupted, so a new loop takes over.
    """
    resource = ".".join(["outbox", *filter(None, names)])
    running: set[asyncio.Future[None]] = set()
    try:
        while True:
            loop = _Loop(client, database, resource)
            running.add(asyncio.ensure_future(database.spawn(loop.run)))
            try:
                while (left := min(loop.silent_at - time.monotonic(), _SILENCE_SECONDS)) > 0:
                    await asyncio.sleep(left)
            finally:
                loop.stopping.set()
            _log_failure(TimeoutError(f"no response from the database in {_SILENCE_SECONDS:.0f} s"))
            database.after_silence()
            limit = None if len(running) >= _MOST_LOOPS else 0
            _, running = await asyncio.wait(running, timeout=limit, return_when=asyncio.FIRST_COMPLETED)
    finally:
        for task in running:
            task.cancel()
        await asyncio.gather(*running, return_exceptions=True)


def _log_failure(error: Exception) -> None:
    _logger.error("cannot relay the table %s; trying again: %s: %s", TABLE, type(error).__name__, error)


class _Loop:
    """Relays one batch after the other, until `stopping` is set."""

    def __init__(self, client: AsyncClient, database: Database, resource: str) -> None:
        self.stopping = threading.Event()
        self.silent_at = math.inf  # the limit of the current transaction
        self._client = client
        self._database = database
        self._resource = resource
        self._is_patient = False  # it waits for the cluster outside a transaction
        self._sweep_at = 0.0
        self._recount_at = math.inf  # of the refused rows, because someone may delete them

    def run(self) -> None:
        """Logs a lasting failure once a minute."""
        logged_at = -math.inf
        while not self.stopping.is_set():
            try:
                pause = 0 if self._relay_batch() else _POLL_SECONDS
                if logged_at > -math.inf:
                    logged_at = -math.inf
                    _logger.info("the outbox is relayed again")
            except Exception as error:
                pause = _OUTAGE_POLL_SECONDS
                if time.monotonic() - logged_at >= _LOG_REPEAT_SECONDS:
                    logged_at = time.monotonic()
                    _log_failure(error)
                with suppress(Exception):  # the connection is already broken
                    self._database.close()
            if on_event_loop():
                self._database.wait(asyncio.sleep(pause))
            else:
                self.stopping.wait(pause)
        self._database.close()

    @contextmanager
    def _transaction(self) -> Iterator[Table]:
        self.silent_at = time.monotonic() + _SILENCE_SECONDS
        try:
            with self._database.begin() as table:
                yield table
        finally:
            self.silent_at = math.inf

    def _relay_batch(self) -> bool:
        """Returns whether the next batch should follow at once."""
        results: list[str | OverwatchError] = []
        with self._transaction() as table:
            locked = table.lock()
            rows = table.due_rows(max(locked)) if locked else self._sweep(table)
            is_short_try = bool(locked) and not self._is_patient
            if is_short_try:
                seconds = _TRY_SECONDS + sum(len(x.task) for x in rows) / _TRY_BYTES_PER_SECOND
                results = self._database.wait(send_rows(self._client, rows, min(seconds, _LONGEST_TRY_SECONDS)))
                self._record(table, rows, results, locked)
        if rows and not is_short_try:
            began = time.monotonic()
            results = self._database.wait(send_rows(self._client, rows, None))
            self._is_patient = time.monotonic() - began > _TRY_SECONDS
            with self._transaction() as table:
                self._record(table, rows, results, table.lock(list(locked)))
        if outage := next((x for x in results if isinstance(x, UnavailableError)), None):
            self._is_patient = True
            if is_short_try:
                return True
            raise outage
        if time.monotonic() >= self._recount_at:
            self._push_refused_rows()
        return len(locked) >= BATCH_ROWS

    def _sweep(self, table: Table) -> list[Row]:
        """Now and then it returns the rows that others have locked, because their relay may be frozen."""
        if time.monotonic() < self._sweep_at:
            return []
        self._sweep_at = time.monotonic() + _SWEEP_SECONDS
        return table.due_rows(_LAST_ID)

    def _record(
        self, table: Table, rows: Sequence[Row], results: Sequence[str | OverwatchError], locked: set[int]
    ) -> None:
        """A refused row is kept and tried again later, because a key or a task type can be repaired."""
        own = [(row, result) for row, result in zip(rows, results, strict=True) if row.id in locked]
        if stored := [row.id for row, result in own if isinstance(result, str)]:
            table.delete(stored)
        for row, result in own:
            if row.refusals or isinstance(result, ApiError):
                self._recount_at = 0
            if isinstance(result, ApiError):
                delay = min(1 << min(row.refusals, 16), _MAX_RETRY_SECONDS)
                error = shorten(str(result))
                table.update(row.id, {"error": error, "refusals": row.refusals + 1, "retry_at": time.time() + delay})
                _logger.error(
                    "the cluster refused task %s: %s. It stays in %s as row %d and is submitted again in %d s",
                    *(row.task_id, error, TABLE, row.id, delay),
                )

    def _push_refused_rows(self) -> None:
        """The metric raises a warning from 1 on."""
        self._recount_at = time.monotonic() + _RECOUNT_SECONDS
        with self._transaction() as table:
            count = table.count_refused()
        push = self._client.push_metric(self._resource, "refused_rows", count, warning=1, bad_when="high")
        try:
            self._database.wait(push)
        except ApiError as error:
            _logger.error("cannot report the %d refused rows of %s: %s", count, TABLE, error)
        if not count:
            self._recount_at = math.inf
