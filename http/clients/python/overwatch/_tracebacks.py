"""The tracebacks that the library logs. Each begins at the user's code, without the frames that have led there.

An error's own code may raise, so these functions read its members through `BaseException`.
"""

from __future__ import annotations

import builtins
import traceback
from types import TracebackType
from typing import Any

from ._errors import OverwatchError, describe

ErrorDetails = tuple[type[BaseException], BaseException, TracebackType | None]

_LIBRARY = __name__.partition(".")[0]
# The packages through which the library calls a handler, a step or a hook.
_CALLERS = {_LIBRARY, "asyncio", "concurrent", "contextlib", "importlib", "django", "asgiref"}
_GROUP: Any = getattr(builtins, "BaseExceptionGroup", None)  # Python 3.10 has none
_MEMBERS = vars(BaseException)


def details_of(error: BaseException) -> ErrorDetails:
    """Returns the `exc_info` for a log record. It shortens the tracebacks of the error and its causes in place."""
    seen: set[int] = set()
    pending = [error]
    while pending:
        if id(current := pending.pop()) in seen:
            continue
        seen.add(id(current))
        _MEMBERS["__traceback__"].__set__(current, _user_frames(current))
        pending += [x for name in ("__cause__", "__context__") if (x := _MEMBERS[name].__get__(current)) is not None]
        if _GROUP and issubclass(type(current), _GROUP):
            pending += vars(_GROUP)["exceptions"].__get__(current)
    return type(error), error, _MEMBERS["__traceback__"].__get__(error)


def traceback_of(error: BaseException) -> str:
    """Never raises. If the error or one of its causes cannot be printed, it has only the error's own frames."""
    details = details_of(error)
    try:
        return "".join(traceback.format_exception(*details)).rstrip()
    except BaseException:
        return "".join(["Traceback (most recent call last):\n", *traceback.format_tb(details[2]), describe(error)])


def _user_frames(error: BaseException) -> TracebackType | None:
    """Without a frame of the user, the library's own errors need none. Any other may be a bug, and keeps them all."""
    first: TracebackType | None = _MEMBERS["__traceback__"].__get__(error)
    if not first or _package_of(first) != _LIBRARY:
        return first
    entry: TracebackType | None = first
    while entry and _package_of(entry) in _CALLERS:
        entry = entry.tb_next
    return entry if entry or issubclass(type(error), OverwatchError) else first


def _package_of(entry: TracebackType) -> str:
    return str(entry.tb_frame.f_globals.get("__name__")).partition(".")[0]
