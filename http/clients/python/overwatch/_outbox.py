"""The transactional outbox, apart from its table: what a row holds, and how rows reach the cluster.

A row gets its task id when it is written, and is deleted only after the cluster has stored that task. A relay that dies
in between leaves the row for the next one, whose submit of the same id has no effect.

A relay also submits the older rows that other relays have locked, in front of its own. So no row overtakes another,
and a relay that hangs delays nothing.
"""

from __future__ import annotations

import asyncio
import json
import logging
import math
import threading
import time
from collections.abc import Awaitable, Callable, Container, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone
from typing import Any

from ._async_client import AsyncClient
from ._errors import ApiError, InvalidRequestError, OverwatchError, UnavailableError
from ._spec import TaskSpec, check_submit, parse_duration
from ._submitter import Submission
from ._text import encode, shorten

TABLE = "overwatch_outbox"
BATCH_ROWS = 100
MOST_ROWS = 2000  # of one submit, with those that other relays have locked

_POLL_SECONDS = 0.25
_OUTAGE_POLL_SECONDS = 1.0
_MAX_RETRY_SECONDS = 60
_LOG_REPEAT_SECONDS = 60.0
_JOIN_SECONDS = 1.0
_RECOUNT_SECONDS = 10.0

_logger = logging.getLogger("overwatch.outbox")


@dataclass
class Row:
    """The columns that a relay reads."""

    task_id: str
    task: str  # the body of `POST /tasks`
    declares_type: bool
    id: int = 0  # assigned by the database
    refusals: int = 0


@dataclass
class Outcome:
    """What to do with a batch of rows. Those that it does not name stay as they are."""

    stored: list[int] = field(default_factory=list)  # the ids of rows to delete
    refused: dict[int, dict[str, Any]] = field(default_factory=dict)  # new column values, by row id
    outage: UnavailableError | None = None
    has_refusals: bool = False  # a row is refused, or was earlier

    def count(self) -> int:
        """Returns the number of rows that were handled, or raises the outage. Call it after the commit."""
        if self.outage:
            raise self.outage
        return len(self.stored) + len(self.refused)


async def new_row(client: AsyncClient, spec: TaskSpec) -> Row:
    """Runs the submit hooks and fixes the task's id and times. Only a step's repeated submit sends a request."""
    if not isinstance(spec, TaskSpec):
        raise TypeError(f"expected a TaskSpec, such as send_mail.spec(...), not {spec!r}")
    fields = await client._submit_fields(spec)
    check_submit(fields)
    fields.setdefault("id", client._io.submitter.new_id())
    for name in ("scheduled_at", "deadline"):
        is_relative = isinstance(when := fields.get(name), str) and when.startswith("+")
        if is_relative and (seconds := parse_duration(fields[name][1:])) is not None:
            fields[name] = (datetime.now(timezone.utc) + timedelta(seconds=seconds)).isoformat()
    return Row(fields["id"], encode(fields).decode(), spec._declares_type)


async def submit_rows(client: AsyncClient, rows: Sequence[Row]) -> list[str | OverwatchError]:
    """Returns the task id or the error for each row."""
    results: dict[int, str | OverwatchError] = {}
    tasks: dict[int, Submission] = {}
    types: dict[int, str] = {}
    for index, row in enumerate(rows):
        try:
            fields = json.loads(row.task)
            types[index] = fields["task_type"]
            tasks[index] = Submission({**fields, "id": row.task_id})
        except (ValueError, TypeError, KeyError) as error:  # a row that was edited by hand must not block the others
            results[index] = InvalidRequestError(f"the column `task` is not a task in JSON: {error!r}", "malformed")

    async def store(indexes: Sequence[int]) -> None:
        if indexes:
            results.update(zip(indexes, await client._store([tasks[i] for i in indexes]), strict=True))

    await store(list(tasks))
    codes = {i: result.code for i in tasks if isinstance(result := results[i], ApiError)}
    if unknown := {types[i] for i, code in codes.items() if code == "unknown_type" and rows[i].declares_type}:
        with suppress(OverwatchError):  # the second submit reports the failure for each task
            for task_type in unknown:
                await client.declare_task_type(task_type)
        await store(list(codes))  # all refused ones, because they may depend on a task of such a type
    return [results[index] for index in range(len(rows))]


async def relay_rows(client: AsyncClient, rows: Sequence[Row], locked: Container[int]) -> Outcome:
    """Submits the rows. A refused one is kept and tried again later, because a key or a task type can be repaired.

    The outcome names only the `locked` rows, which this relay may change.
    """
    outcome = Outcome()
    for row, result in zip(rows, await submit_rows(client, rows), strict=True):
        if row.id not in locked:
            continue
        outcome.has_refusals |= row.refusals > 0 or isinstance(result, ApiError)
        if isinstance(result, str):
            outcome.stored.append(row.id)
        elif isinstance(result, UnavailableError):
            outcome.outage = result
        else:
            delay = min(1 << min(row.refusals, 16), _MAX_RETRY_SECONDS)
            error = shorten(str(result))
            outcome.refused[row.id] = {"error": error, "refusals": row.refusals + 1, "retry_at": time.time() + delay}
            _logger.error(
                "the cluster refused task %s: %s. It stays in %s as row %d and is submitted again in %d s",
                *(row.task_id, error, TABLE, row.id, delay),
            )
    return outcome


class RefusalAlert:
    """Pushes the number of refused rows as a metric, which raises a warning from 1 on. `names` identify the table."""

    def __init__(self, *names: str | None) -> None:
        self._resource = ".".join(["outbox", *filter(None, names)])
        self._recount_at = math.inf  # someone may delete the rows

    def is_due(self, outcome: Outcome) -> bool:
        return not outcome.outage and (outcome.has_refusals or time.monotonic() >= self._recount_at)

    async def report(self, client: AsyncClient, refused_rows: int) -> None:
        self._recount_at = time.monotonic() + _RECOUNT_SECONDS
        try:
            await client.push_metric(self._resource, "refused_rows", refused_rows, warning=1, bad_when="high")
        except ApiError as error:
            _logger.error("cannot report the %d refused rows of %s: %s", refused_rows, TABLE, error)
        if not refused_rows:
            self._recount_at = math.inf


class _Pace:
    """Chooses the pause between a relay's batches, and logs a lasting failure once a minute."""

    def __init__(self) -> None:
        self._logged_at: float | None = None

    def after_batch(self, rows: int) -> float:
        if self._logged_at is not None:
            self._logged_at = None
            _logger.info("the outbox is relayed again")
        return 0 if rows >= BATCH_ROWS else _POLL_SECONDS

    def after_failure(self, error: Exception) -> float:
        if self._logged_at is None or time.monotonic() - self._logged_at >= _LOG_REPEAT_SECONDS:
            self._logged_at = time.monotonic()
            _logger.error("cannot relay the table %s; trying again: %s: %s", TABLE, type(error).__name__, error)
        return _OUTAGE_POLL_SECONDS


async def relay_on_loop(relay_batch: Callable[[], Awaitable[int]]) -> None:
    """Relays until it is cancelled. `relay_batch` returns the number of rows that it handled."""
    pace = _Pace()
    while True:
        try:
            pause = pace.after_batch(await relay_batch())
        except Exception as error:
            pause = pace.after_failure(error)
        await asyncio.sleep(pause)


async def relay_in_thread(relay_batch: Callable[[], int], close: Callable[[], object] = lambda: None) -> None:
    """Like `relay_on_loop`, in one thread of its own. `close` runs there after a failure and at the end."""
    stopping = threading.Event()

    def run() -> None:
        pace = _Pace()
        pause = 0.0
        while not stopping.wait(pause):
            try:
                pause = pace.after_batch(relay_batch())
            except Exception as error:
                pause = pace.after_failure(error)
                with suppress(Exception):  # the connection is already broken
                    close()
        close()

    # A daemon, so that an unreachable database or cluster does not delay the worker's exit.
    thread = threading.Thread(target=run, name="overwatch-outbox", daemon=True)
    thread.start()
    try:
        await asyncio.Event().wait()
    finally:
        stopping.set()
        thread.join(_JOIN_SECONDS)
