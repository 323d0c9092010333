"""Finds the steps in `finally` blocks. They never run if the task is cancelled while it waits."""

from __future__ import annotations

import asyncio
import sys
import traceback

from ._errors import Suspended
from ._step_errors import leaves
from ._step_order import Call, Order, current_branch
from ._step_undos import DryRun

_EFFECTS = ("run", "submit", "child", "map")  # the kinds of calls that start something
_WAITS = ("sleep", "wait", "first", "child", "map", "children")


def is_cut_off(kind: str) -> bool:
    """Whether the caller starts something while it handles `Suspended`, or the cancellation of its branch."""
    error = sys.exc_info()[1]
    if kind not in _EFFECTS or error is None:
        return False
    return any(isinstance(x, Suspended | asyncio.CancelledError) for x in leaves(error))


def describe_cut_off(name: str) -> str:
    return (
        f"step {name!r} is in a `finally` or `except` block that a suspension has cut off, so it does not run "
        "if the task is cancelled or misses its deadline while it waits; use `ctx.defer`"
    )


class Suspension(DryRun):
    """A replay that suspends the handler at its first wait whose call stack is not in `tried`, and adds that stack."""

    is_muted = True

    def __init__(self, tried: set[object]) -> None:
        super().__init__(None, True)
        self.branch: object = None  # in which it has suspended the handler
        self.cut_off = ""  # the first step that the handler has called after that
        self._tried = tried

    def note_call(self, call: Call, order: Order, is_main_branch: bool) -> None:
        if order.halted:
            # Any other branch might have ended before a real suspension.
            if is_cut_off(call.kind) and (is_main_branch or self.branch == current_branch()):
                self.cut_off = self.cut_off or call.name
        elif call.kind in _WAITS:
            stack = tuple((frame.f_code, line) for frame, line in traceback.walk_stack(sys._getframe()))
            if stack not in self._tried:
                self._tried.add(stack)
                self.branch = current_branch()
                order.halt()
