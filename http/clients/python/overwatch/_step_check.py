"""Checks new code against a stored task, in a replay that runs no step."""

from __future__ import annotations

import copy
import functools
from collections.abc import Mapping
from typing import Any

from ._bridge import run_inline
from ._context import Context
from ._errors import describe
from ._handler_run import with_handler
from ._memory_steps import MemorySteps
from ._registry import Handler, Registry
from ._step_errors import ReplayError
from ._step_finally import Suspension, describe_cut_off
from ._step_undos import DryRun
from ._steps import Steps

_KIND_NAMES = {"run": "step", "mark": "call of"}


def check_replay(app: Registry, export: Mapping[str, Any]) -> list[str]:
    """See `testing.replay_task`."""
    if not {"task", "steps"} <= export.keys():
        raise ValueError("the exported task must have `task` and `steps`; create it with `export_task`")
    task = export["task"]
    app._import_modules()
    if task["task_type"] not in app._types:
        return [f"the app has no task type {task['task_type']!r}"]
    steps = _replay(app, export, run := DryRun(None, True))
    if error := steps.order.divergence or steps.order.suspicion:
        return [describe(error)]
    differences = [f"the stored {_KIND_NAMES.get(kind, kind)} {name!r} is not called" for kind, name in steps.uncalled]
    # After the last stored step that it reached, only the first new one is certain.
    added = run.guessed[: len(run.added) + bool(steps.uncalled)]
    differences += [f"the new step {name!r} would run before stored ones" for name in added]
    # The replay of a failed attempt fails too, after its last step.
    if run.error and not steps.order.halted and (steps.uncalled or not task.get("error")):
        differences.append(f"the handler raises {describe(run.error)}")
    return differences


def check_finally_blocks(app: Registry, export: Mapping[str, Any]) -> None:
    """Raises `ReplayError` if a cancel during one of the task's waits would skip a step."""
    tried: set[object] = set()
    has_waits = any(x["kind"] in ("sleep", "wait", "child") for x in export["steps"])
    while has_waits:
        _replay(app, export, run := Suspension(tried))
        if run.cut_off:
            raise ReplayError(describe_cut_off(run.cut_off))
        has_waits = run.branch is not None


def _replay(app: Registry, export: Mapping[str, Any], run: DryRun) -> Steps:
    task = export["task"]
    store = MemorySteps(task["id"], lambda *_: None)
    store.add_records(export["steps"])
    fields = {**task, "attempt": 1, "token": "0.0", "parents": [], "limit": 0, "resumed": True}
    fields["payload"] = copy.deepcopy(task["payload"])  # the handler may change it
    ctx = Context({"context": {}, "tags": [], **fields, "rollback_of": None}, lambda *_: None, store)
    steps = ctx._steps
    lacks_result = False

    async def replay(handler: Handler, ctx: Context) -> bytes:
        nonlocal lacks_result
        await steps.replay(functools.partial(handler.execute, ctx), run)
        lacks_result = bool(run.error or run.guessed or steps.order.halted)
        ctx._result = None if lacks_result else run.result
        return b""

    run_inline(steps.load())
    try:
        run_inline(with_handler(app, ctx, replay))
    except Exception:
        if not lacks_result:  # otherwise the middleware has failed on a `ctx.result` that no worker would give it
            raise
    return steps
