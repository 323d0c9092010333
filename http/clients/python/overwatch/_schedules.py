"""Keeps the cluster's schedules equal to those that an app declares.

During a rolling deploy, workers disagree. They announce their version of the schedules in one KV key, and the newest
version that has a running worker is in force. A version keeps its rank when its workers are gone, so an old worker
that restarts is still old. A crashed worker is recognized by a counter that stops, so no clocks are compared.
The TypeScript library uses the same key and rules.
"""

from __future__ import annotations

import asyncio
import hashlib
import json
import logging
import random
import uuid
from collections.abc import Callable, Mapping
from contextlib import suppress
from datetime import timedelta
from typing import Any, Literal, TypedDict

from ._async_client import AsyncClient
from ._errors import AccessDeniedError, ApiError, ConflictError, OverwatchError, UnavailableError
from ._spec import TaskSpec, task_fields
from ._text import encode

_OWNER = "overwatch.app"  # the entry of the task's context that marks a schedule as an app's
_ROUND_SECONDS = 10.0
_RETRY_SECONDS = 1.0
_CONFLICT_SECONDS = 0.2
_LEAVE_SECONDS = 3.0
_SILENT_ROUNDS = 4  # until a worker counts as crashed
_TAKEOVER_ROUNDS = 3  # for which a running worker waits out a restart of a newer one
_MAX_VERSIONS = 50
_MAX_WORKERS = 8  # listed per version; the others only read, which bounds the writes

_logger = logging.getLogger("overwatch.worker")

Missed = Literal["once", "all", "skip"]
Overlap = Literal["skip", "queue", "allow"]


class _Version(TypedDict):
    digest: str
    workers: dict[str, int]  # each worker's token and counter


def definition(
    app: str,
    spec: TaskSpec,
    cron: str | None,
    interval: float | timedelta | None,
    time_zone: str | None,
    missed: Missed | None,
    overlap: Overlap | None,
) -> dict[str, Any]:
    """Returns the body of `PUT /schedules/{name}`, in the form in which the node returns it."""
    if (cron is None) == (interval is None):
        raise ValueError(f"the schedule of {spec.task_type!r} needs exactly one of cron and interval")
    seconds = interval.total_seconds() if isinstance(interval, timedelta) else interval
    if seconds is not None and not (isinstance(seconds, int | float) and seconds >= 1):
        raise ValueError(f"interval must be a timedelta or a number of seconds, at least 1, not {interval!r}")
    timing: dict[str, object] = {"cron": cron} if seconds is None else {"interval": round(seconds, 3)}
    task = task_fields(spec)
    for name in ("id", "scheduled_at", "unique_key", "unique_for", "on_conflict", "max_delay"):  # the node sets them
        task.pop(name, None)
    task["context"] = {**task.get("context", {}), _OWNER: app}
    return {
        "description": f"Declared in the code of the app {app}.",
        **timing,
        "time_zone": time_zone or "UTC",
        "missed": missed or "once",
        "overlap": overlap or "skip",
        "task": json.loads(encode(task)),
    }


class ScheduleKeeper:
    """One worker's part. `schedules` has the definitions by name; `task_types` are those that the app handles."""

    def __init__(
        self, client: AsyncClient, app: str, schedules: Mapping[str, dict[str, Any]], task_types: set[str]
    ) -> None:
        self._client = client
        self._app = app
        self._schedules = schedules
        self._task_types = task_types
        self._key = f"overwatch/apps/{app}/schedules"
        self._digest = hashlib.sha256(json.dumps(schedules, sort_keys=True).encode()).hexdigest()
        self._token = uuid.uuid4().hex
        self._silences: dict[tuple[str, int], int] = {}  # rounds since another worker's counter was first seen
        self._rounds_as_newest = _TAKEOVER_ROUNDS  # a starting worker does not wait
        self._applied = False

    async def run(self, on_ready: Callable[[], None]) -> None:
        """Runs until it is cancelled. It waits for an unreachable cluster, but raises if the first round is refused."""
        ready = False
        while True:
            try:
                await self._round()
            except UnavailableError:
                await asyncio.sleep(_RETRY_SECONDS)  # the supervisor logs the outage
                continue
            except OverwatchError as error:
                if ready:
                    _logger.warning("could not update the schedules of the app %s: %s", self._app, error)
                elif not isinstance(error, AccessDeniedError):
                    raise
                elif self._schedules:
                    fix = "schedules in code need a key with the role operator; or start with --no-schedules"
                    raise AccessDeniedError(f"{error}; {fix}", error.code) from None
                else:
                    on_ready()
                    return
            ready = True
            on_ready()
            await asyncio.sleep(_ROUND_SECONDS)

    async def leave(self) -> None:
        """Lets an older version take over without waiting for this worker's counter. Never raises."""

        def remove(versions: list[_Version]) -> None:
            for version in versions:
                version["workers"].pop(self._token, None)

        with suppress(OverwatchError, asyncio.TimeoutError):
            await asyncio.wait_for(self._update(remove), _LEAVE_SECONDS)

    async def _round(self) -> None:
        versions = await self._update(self._announce)
        others = (worker for version in versions for worker in version["workers"].items())
        self._silences = {x: self._silences.get(x, 0) + 1 for x in others if x[0] != self._token}
        rank = [x["digest"] for x in versions].index(self._digest)
        if any(x["workers"] for x in versions[rank + 1 :]):
            if self._rounds_as_newest:
                _logger.info("a newer version of the app %s is running, so its schedules stay in force", self._app)
            self._rounds_as_newest, self._applied = 0, False
            return
        self._rounds_as_newest += 1
        # One worker repeats the comparison, which repairs a late write of an older worker and a change by hand.
        is_first = self._token == min(versions[rank]["workers"])
        if self._rounds_as_newest >= _TAKEOVER_ROUNDS and (is_first or not self._applied):
            await self._apply()
            self._applied = True

    def _announce(self, versions: list[_Version]) -> None:
        for version in versions:
            listed = version["workers"].items()
            version["workers"] = dict(x for x in listed if self._silences.get(x, 0) < _SILENT_ROUNDS)
        if not any(x["digest"] == self._digest for x in versions):
            versions.append({"digest": self._digest, "workers": {}})
        workers = next(x["workers"] for x in versions if x["digest"] == self._digest)
        if self._token in workers or len(workers) < _MAX_WORKERS:
            workers[self._token] = workers.get(self._token, 0) + 1
        for version in [x for x in versions if not x["workers"]][: max(len(versions) - _MAX_VERSIONS, 0)]:
            versions.remove(version)

    async def _update(self, change: Callable[[list[_Version]], None]) -> list[_Version]:
        while True:
            entry = await self._client.get_key(self._key)
            try:
                versions: list[_Version] = json.loads(entry.value)["versions"] if entry else []
                before = encode(versions)
                change(versions)
            except (ValueError, LookupError, TypeError, AttributeError):
                raise OverwatchError(f"the KV key {self._key} was not written by a worker; delete it") from None
            with suppress(ConflictError):
                if encode(versions) != before:
                    value = json.dumps({"versions": versions})
                    await self._client.set_key(self._key, value, version=entry.version if entry else 0)
                return versions
            await asyncio.sleep(random.uniform(0, _CONFLICT_SECONDS))

    async def _apply(self) -> None:
        stored = {x["name"]: x for x in (await self._client.request("GET", "/schedules"))["schedules"]}
        owned = {name for name, x in stored.items() if self._owns(x)}
        for name, body in self._schedules.items():
            old = stored.get(name, {})
            if old and name not in owned:
                raise ConflictError(f"the schedule {name} exists and is not this app's; delete it or rename the app")
            if any(old.get(field) != value for field, value in body.items()):  # a write would skip a run that is due
                await self._put(name, {**body, "paused": old.get("paused", False)})
                _logger.info("%s the schedule %s", "updated" if old else "created", name)
        for name in owned - self._schedules.keys():
            await self._client.delete_schedule(name)
            _logger.info("deleted the schedule %s, which the app no longer declares", name)

    def _owns(self, schedule: Mapping[str, Any]) -> bool:
        context = schedule["task"].get("context") or {}
        return bool(schedule["name"].startswith(f"{self._app}.") and context.get(_OWNER) == self._app)

    async def _put(self, name: str, body: dict[str, Any]) -> None:
        spec = TaskSpec(body["task"]["task_type"])
        spec._declares_type = spec.task_type in self._task_types
        try:
            await self._client._send_specs("PUT", f"/schedules/{name}", body, [spec])
        except ApiError as error:
            raise type(error)(f"the schedule {name} was refused: {error}", error.code, error.errors) from None
