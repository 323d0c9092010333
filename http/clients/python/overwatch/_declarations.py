"""What a worker declares when it registers: the constraints of its task types, and the schedules of its app."""

from __future__ import annotations

import json
from collections.abc import Collection, Mapping
from datetime import timedelta
from typing import Any, Literal

from ._spec import TaskOptions, TaskSpec, api_fields, task_fields
from ._text import encode

Missed = Literal["once", "all", "skip"]
Overlap = Literal["skip", "queue", "allow"]

_LISTS = ("required_gates", "exclusive", "concurrency", "rate")
_MODIFIERS = ("on_closed_gate", "cancel_on_gate_close", "keep_locks", "keep_order")


def definition(
    app: str,
    spec: TaskSpec,
    cron: str | None,
    interval: float | timedelta | None,
    time_zone: str | None,
    missed: Missed | None,
    overlap: Overlap | None,
) -> dict[str, Any]:
    """Returns a schedule as a worker declares it."""
    if (cron is None) == (interval is None):
        raise ValueError(f"the schedule of {spec.task_type!r} needs exactly one of cron and interval")
    seconds = interval.total_seconds() if isinstance(interval, timedelta) else interval
    if seconds is not None and not (isinstance(seconds, int | float) and seconds >= 1):
        raise ValueError(f"interval must be a timedelta or a number of seconds, at least 1, not {interval!r}")
    timing: dict[str, object] = {"cron": cron} if seconds is None else {"interval": round(seconds, 3)}
    task = task_fields(spec)
    for name in ("id", "scheduled_at", "unique_key", "unique_for", "on_conflict", "max_delay"):  # the node sets them
        task.pop(name, None)
    return {
        "description": f"Declared in the code of the app {app}.",
        **timing,
        "time_zone": time_zone or "UTC",
        "missed": missed or "once",
        "overlap": overlap or "skip",
        "task": json.loads(encode(task)),
    }


def constraints(options: TaskOptions) -> dict[str, Any]:
    """Returns the options of a handler that bind every task of its type."""
    fields = api_fields(options)
    fields["exclusive"] = fields.get("resources", {}).get("exclusive")
    lists = {name: x if isinstance(x, list) else [x] for name in _LISTS if (x := fields.get(name))}
    return lists and {**lists, **{name: fields[name] for name in _MODIFIERS if name in fields}}


def declarations(
    served: Mapping[str, TaskOptions], schedules: Mapping[str, Mapping[str, Any]] | None, own_types: Collection[str]
) -> dict[str, Any]:
    """`schedules` is None if the worker leaves them to others. `own_types` are all that the app has handlers for."""
    result: dict[str, Any] = {"types": {name: x for name, options in served.items() if (x := constraints(options))}}
    if schedules is not None:
        scheduled = {x["task"]["task_type"] for x in schedules.values()}
        result.update(schedules=schedules, other_types=sorted(scheduled.intersection(own_types) - served.keys()))
    return result
