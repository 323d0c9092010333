"""Infers from its bytecode whether the plain function of a step has to run on the event loop."""

from __future__ import annotations

import dis
import functools
import inspect
import itertools
from collections.abc import Callable
from types import CodeType, FunctionType

_CACHED_FUNCTIONS = 1024
# A plain function that names one of these, such as `lambda: asyncio.gather(...)`, works only on the event loop.
_LOOP_FUNCTIONS = {
    "call_later",
    "call_soon",
    "create_future",
    "create_task",
    "current_task",
    "ensure_future",
    "gather",
    "get_event_loop",
    "get_running_loop",
    "run_in_executor",
    "shield",
    "wrap_future",
}


def calls_coroutine(function: Callable[..., object]) -> bool:
    return inspect.iscoroutinefunction(_only_callee(_unwrapped(function)))


def names_loop_function(function: Callable[..., object]) -> bool:
    function = _unwrapped(function)
    if type(getattr(function, "__self__", None)).__module__.startswith(("asyncio.", "_asyncio")):
        return True
    names = getattr(getattr(function, "__code__", None), "co_names", ())
    return "run" not in names and not _LOOP_FUNCTIONS.isdisjoint([*names, getattr(function, "__name__", "")])


def _unwrapped(function: Callable[..., object]) -> Callable[..., object]:
    while isinstance(function, functools.partial):
        function = function.func
    return function


def _only_callee(function: Callable[..., object]) -> object:
    """Returns `bank.charge` for `lambda: bank.charge(order)`, or None. It runs none of the application's code."""
    if not isinstance(function, FunctionType) or not (path := _callee_path(function.__code__)):
        return None
    cells = dict(zip(function.__code__.co_freevars, function.__closure__ or (), strict=True))
    try:
        callee = cells[path[0]].cell_contents if path[0] in cells else function.__globals__.get(path[0])
    except ValueError:  # the variable has no value yet
        return None
    for name in path[1:]:
        callee = inspect.getattr_static(callee, name, None)
    return callee if type(callee) is FunctionType else None


@functools.lru_cache(_CACHED_FUNCTIONS)
def _callee_path(code: CodeType) -> tuple[str, ...]:
    """Returns the parts of the dotted name that a lambda calls, if it makes exactly one call."""
    instructions = list(dis.get_instructions(code))
    if code.co_name != "<lambda>" or sum(x.opname.startswith("CALL") for x in instructions) != 1:
        return ()
    first, *rest = (x for x in instructions if x.opname not in ("COPY_FREE_VARS", "RESUME", "PUSH_NULL"))
    attributes = itertools.takewhile(lambda x: x.opname in ("LOAD_ATTR", "LOAD_METHOD"), rest)
    return (first.argval, *(x.argval for x in attributes)) if first.opname in ("LOAD_GLOBAL", "LOAD_DEREF") else ()
