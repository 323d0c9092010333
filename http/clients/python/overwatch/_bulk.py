"""The filter and the report of an action on many tasks."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping
from typing import Any, Literal

from ._spec import api_fields

BulkAction = Literal["cancel", "retry", "delete", "priority", "run_now", "unpin"]


def bulk_filter(filters: Mapping[str, Any]) -> dict[str, Any]:
    """Refuses None, because leaving a condition out would select more tasks."""
    flat = {name: list(x) if isinstance(x, set | frozenset) else x for name, x in filters.items()}
    if isinstance(flat.get("context"), Mapping) and flat["context"]:
        flat.update({f"context.{name}": x for name, x in flat.pop("context").items()})
    for name, value in flat.items():
        if value is None:
            message = f"the filter {name!r} is None; give it a value, or omit it to match any"
            raise ValueError(message)
    return api_fields(flat)


def matches_nothing(filters: Mapping[str, object]) -> bool:
    """A query cannot express an empty list, and without the condition it would match everything."""
    return any(isinstance(x, list | tuple | set | frozenset) and not x for x in filters.values())


async def run_pages(
    post: Callable[[dict[str, Any]], Awaitable[dict[str, Any]]], body: dict[str, Any]
) -> dict[str, Any]:
    """Repeats the request until no task remains, and returns the sums of the responses."""
    report: dict[str, Any] = {"matched": 0, "done": 0, "skipped": 0, "failed": 0, "superseded": 0}
    failures: list[object] = []
    while True:
        page = await post(body)
        for name in report:
            report[name] += page.get(name) or 0
        failures += page["failures"]
        if not page["next"]:
            return {**report, "failures": failures}
        body = {**body, "cursor": page["next"]}
