"""Undoes the steps of a failed task. It finds the undos in a replay that runs no step."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ._errors import NonRetryableError, OverwatchError, describe
from ._step_defers import undo_place
from ._step_errors import ReplayError
from ._step_place import inside
from ._step_undos import DryRun, is_undo_owed
from ._steps import Steps


async def roll_back(steps: Steps, handler: Callable[[], object]) -> dict[str, Any]:
    """Replays the handler to find the undos, and runs them, newest step first."""
    history = steps.history
    owed = sorted(filter(is_undo_owed, history.records.values()), key=lambda x: -int(x["number"]))
    undos, ending = await _find_undos(steps, handler, {step["name"] for step in owed})
    problems, doubts = [], []
    for step in owed:
        name = step["name"]
        history.raise_if_stopped()
        if name not in undos:
            problems.append(
                f"cannot find the undo {step['undo']!r} of step {name!r}: the replay {ending}; "
                "deploy a handler that calls this step with its undo, then retry this task"
            )
        elif step.get("until"):
            problems.append(f"step {name!r} may still be running; retry this task when it has ended")
        elif not (undo := undos[name]):
            doubts.append(
                f"step {name!r} has no result and may have had an effect; give it `undo_by_key`, then retry this task. "
                "Raise `overwatch.Refused` in a step that has had no effect"
            )
        else:
            try:
                with inside(history, undo_place(step), f"{history.scope_of(name)}:{name}"):
                    await steps.execution().run(undo)
            except Exception as error:
                has_result = step["status"] == "completed"
                if has_result and not isinstance(error, ReplayError):
                    raise  # the older steps may depend on this one being undone first
                subject = f"step {name!r}" if has_result else f"step {name!r}, which began and has no result,"
                problems.append(f"the undo of {subject} raised {describe(error)}")
                continue
            await history.write(name, [{"kind": "undo", "name": name}])
    if problems or doubts:
        raise (OverwatchError if problems else NonRetryableError)("; ".join(problems + doubts))
    return {"undone": len(owed)}


async def _find_undos(
    steps: Steps, handler: Callable[[], object], missing: set[str]
) -> tuple[dict[str, Callable[[], object] | None], str]:
    """Also returns how the last replay of the stored outcomes ended.

    A loop may now begin with an item that had not finished, so further replays go past such calls.
    """
    undos: dict[str, Callable[[], object] | None] = {}
    ending = ""
    for skips_unfinished in (False, True) if steps.rules.allows_reordering else (False,):
        for truth in (True, False):
            if missing:
                how = await steps.replay(handler, run := DryRun(missing, truth, skips_unfinished=skips_unfinished))
                ending = ending if skips_unfinished else how
                undos |= {name: found.bind() if found else None for name, found in run.undos.items()}
                undos |= {name: steps.defers.bind(name) for name in run.defers}
                if not run.guessed:
                    break
    return undos, ending
