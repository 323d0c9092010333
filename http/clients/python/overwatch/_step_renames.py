"""Holds a task whose handler has renamed a stored step, which would repeat its effect.

A new name before the newest stored record is an inserted step or a renamed one. To tell which, the library ends the
handler's run there, and looks ahead in a replay that runs no step. Then it starts the handler again, or holds the task.
"""

from __future__ import annotations

import re
from collections.abc import Awaitable, Callable, Mapping
from typing import Any, NamedTuple

from ._errors import describe
from ._step_earlier import child_name
from ._step_history import History, Key, Record, note_of
from ._step_order import Call, Order
from ._step_undos import DryRun

_NOUNS = {"run": "step", "submit": "child", "child": "child", "map": "child"}  # any other call is a wait
_INDEXES = re.compile(r"(\[\d+\])+\Z")  # of the children of a map
_NUMBER = re.compile(r"#\d+\Z")  # of a repeated wait
_LISTED_NAMES = 5
_QUOTED_CHARACTERS = 300  # of the error that has ended a replay


class Identity(NamedTuple):
    """What the handler has passed to a call."""

    noun: str
    name: str
    item: str  # in parentheses, or empty

    @property
    def family(self) -> tuple[str, str]:
        return self.noun, self.name


def _identity(kind: str, name: str, note: Mapping[str, Any], suffix: str = "") -> Identity:
    noun, name = _NOUNS.get(kind, "wait"), name.removesuffix(suffix)
    if noun != "step":
        name = (_INDEXES if noun == "child" else _NUMBER).sub("", name)
    given = note.get("base", name).removesuffix(suffix)
    return Identity(noun, given, name[len(given) :])


def _identity_of(record: Record) -> Identity:
    note = note_of(record)
    if child := child_name(record):
        return _identity("child", child, note)
    return _identity(record["kind"], record["name"], note, f":{record['signal']}" if note.get("first") else "")


def may_have_had_effect(record: Record) -> bool:
    has_run = record["status"] in ("completed", "started") or record.get("in_doubt")
    return bool(record["kind"] == "child" or (record["kind"] == "run" and has_run))


def copy_of_json(value: Any) -> Any:
    """Copies lists and dictionaries. Any other object, which middleware may have added, stays shared."""
    if type(value) is dict:
        return {name: copy_of_json(member) for name, member in value.items()}
    return [copy_of_json(member) for member in value] if type(value) is list else value


class Suspect(NamedTuple):
    """A call with a new name, and the stored records at that point."""

    name: str
    identity: Identity
    newest: Record
    uncalled: list[Record]  # those that may have had an effect


class LookAhead(DryRun):
    """It ends when it has called every name that the suspect might replace, or at the newest stored record.

    Other branches go on, because they may have stored calls behind a new one.
    """

    is_muted = True

    def __init__(self, suspect: Suspect, truth: bool) -> None:
        super().__init__(None, truth)
        self.is_halted = False  # the handler has neither returned nor failed
        self._suspect = suspect
        self._families = {_identity_of(x).family for x in suspect.uncalled}
        self._items = {""}
        self._has_reached_newest = False

    @property
    def missing(self) -> list[Record]:
        return [x for x in self._suspect.uncalled if _identity_of(x).family in self._families]

    @property
    def is_inconclusive(self) -> bool:
        """Whether the suspect may be a new step of a loop, which unchanged code reaches in another order."""
        suspect = self._suspect
        if not suspect.identity.item or not self.is_halted:
            return bool(suspect.identity.item and self.error)
        is_inside_loop = not self._has_reached_newest or "base" in note_of(suspect.newest)
        return is_inside_loop and not any(_identity_of(x).item in self._items for x in self.missing)

    def note_call(self, call: Call, order: Order, is_main_branch: bool) -> None:
        if call.note is not None and not order.halted:
            identity = _identity(call.kind, call.name, call.note)
            self._families.discard(identity.family)
            self._items.add(identity.item)
            if not self._families:
                order.halt()

    def stops_at(self, call: Call, is_unfinished: Callable[[Call], bool]) -> bool:
        """An error that is not final would end the handler before its other branches have made their calls."""
        is_newest = bool(call.number == self._suspect.newest["number"])
        self._has_reached_newest |= is_newest
        return is_newest or bool(call.number and is_unfinished(call))


class RenameCheck:
    """An instance serves one attempt."""

    def __init__(self, history: History) -> None:
        self.is_settled = False  # no later call can replace a stored one
        self.suspect: Suspect | None = None  # it has ended the handler's run
        self.newest: Key | None = None  # at the first suspect; this attempt may have stored newer records since
        self._history = history
        self._known: set[tuple[str, str]] | None = None  # the names that are stored or were examined

    def suspects(self, call: Call, uncalled: Mapping[Key, int]) -> bool:
        """For a call before the newest stored record, outside concurrent branches."""
        history = self._history
        if self.is_settled or call.note is None or not call.keys or history.has_seen(call.label, call.keys):
            return False
        if self._known is None:
            records = (x for x in list(history.records.values()) if x["kind"] != "mark" or child_name(x))
            self._known = {_identity_of(x).family for x in records}
        if (identity := _identity(call.kind, call.name, call.note)).family in self._known:
            return False
        self._known.add(identity.family)
        keys = [key for key in list(uncalled) if key[0] != "mark"]
        effects = [x for key in keys if may_have_had_effect(x := history.records[key]) and not x.get("defer")]
        if effects:
            if self.newest is None or self.newest not in uncalled:
                self.newest = keys[-1]
            self.suspect = Suspect(call.name, identity, history.records[self.newest], effects)
        return bool(effects)

    async def look_ahead(self, suspect: Suspect, replay: Callable[[LookAhead], Awaitable[None]]) -> str:
        """Returns why the task has to be held, or an empty string. A handler may branch on a new step's result."""
        for run in (first := LookAhead(suspect, True)), LookAhead(suspect, False):
            await replay(run)
            self.is_settled = not run.missing
            if self.is_settled or first.is_inconclusive:
                return ""
        return _describe(suspect, first)


def _describe(suspect: Suspect, run: LookAhead) -> str:
    missing = run.missing
    stored = ", ".join(f"{_identity_of(x).noun} {x['name']!r}" for x in missing[:_LISTED_NAMES])
    stored += f" and {len(missing) - _LISTED_NAMES} more" if len(missing) > _LISTED_NAMES else ""
    problem = f"the handler no longer calls the stored {stored} in the stored part of its run"
    if run.error and not run.is_halted:
        error = describe(run.error)[:_QUOTED_CHARACTERS]
        problem = f"a replay without its result does not reach the stored {stored} ({error})"
    return (
        f"the new {suspect.identity.noun} {suspect.name!r} might repeat an effect: {problem}. After a rename, keep the "
        "old name. Otherwise make the new call only behind `ctx.version`, or call the old name first if both are to "
        "run. Then retry the task"
    )
