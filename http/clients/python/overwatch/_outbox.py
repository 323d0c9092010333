"""The transactional outbox, apart from its table and its relay: what a row holds, and how it becomes a task."""

from __future__ import annotations

import json
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone

from ._async_client import AsyncClient
from ._duration import parse_duration
from ._errors import ApiError, InvalidRequestError, OverwatchError, UnavailableError
from ._spec import TaskSpec, check_submit
from ._step_place import refuse_if_muted
from ._submitter import Submission
from ._text import encode

TABLE = "overwatch_outbox"
BATCH_ROWS = 100
MOST_ROWS = 2000  # of one submit, with those that other relays have locked


@dataclass
class Row:
    """The columns that a relay reads."""

    task_id: str
    task: str  # the body of `POST /tasks`
    declares_type: bool
    id: int = 0  # assigned by the database
    refusals: int = 0


async def new_row(client: AsyncClient, spec: TaskSpec) -> Row:
    """Runs the submit hooks and fixes the task's id and times. Only a step's repeated submit sends a request."""
    if not isinstance(spec, TaskSpec):
        raise TypeError(f"expected a TaskSpec, such as send_mail.spec(...), not {spec!r}")
    refuse_if_muted("a submit through the outbox")
    fields = await client._submit_fields(spec)
    check_submit(fields)
    fields.setdefault("id", client._io.submitter.new_id())
    for name in ("scheduled_at", "deadline"):
        is_relative = isinstance(when := fields.get(name), str) and when.startswith("+")
        if is_relative and (seconds := parse_duration(fields[name][1:])) is not None:
            fields[name] = (datetime.now(timezone.utc) + timedelta(seconds=seconds)).isoformat()
    return Row(fields["id"], encode(fields).decode(), spec._declares_type)


async def submit_rows(
    rows: Sequence[Row],
    store_tasks: Callable[[Sequence[Submission]], Awaitable[list[str | OverwatchError]]],
    declare_type: Callable[[str], Awaitable[object]],
) -> list[str | OverwatchError]:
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
            results.update(zip(indexes, await store_tasks([tasks[i] for i in indexes]), strict=True))

    await store(list(tasks))
    codes = {i: result.code for i in tasks if isinstance(result := results[i], ApiError)}
    if unknown := {types[i] for i, code in codes.items() if code == "unknown_type" and rows[i].declares_type}:
        for task_type in unknown:
            try:
                await declare_type(task_type)
            except ApiError:
                pass  # the second submit reports the failure for each task
            except UnavailableError as outage:
                return [outage if index in codes else results[index] for index in range(len(rows))]
        await store(list(codes))  # all refused ones, because they may depend on a task of such a type
    return [results[index] for index in range(len(rows))]
