"""The tracebacks that the library logs. Each begins at the user's code, without the frames that have led there."""

from __future__ import annotations

import traceback
from types import TracebackType

from ._errors import OverwatchError, describe
from ._step_errors import error_chain

ErrorDetails = tuple[type[BaseException], BaseException, TracebackType | None]

_LIBRARY = __name__.partition(".")[0]
# The packages through which the library calls a handler, a step or a hook.
_CALLERS = {_LIBRARY, "asyncio", "concurrent", "contextlib", "importlib", "django", "asgiref"}
_TRACEBACK = vars(BaseException)["__traceback__"]  # an error may hide it


def details_of(error: BaseException) -> ErrorDetails:
    """Returns the `exc_info` for a log record. It shortens the tracebacks of the error and its causes in place."""
    for each in error_chain(error):
        _TRACEBACK.__set__(each, _user_frames(each))
    return type(error), error, _TRACEBACK.__get__(error)


def traceback_of(error: BaseException) -> str:
    """Never raises. If the error or one of its causes cannot be printed, it has only the error's own frames."""
    details = details_of(error)
    try:
        return "".join(traceback.format_exception(*details)).rstrip()
    except BaseException:
        return "".join(["Traceback (most recent call last):\n", *traceback.format_tb(details[2]), describe(error)])


def _user_frames(error: BaseException) -> TracebackType | None:
    """Without a frame of the user, the library's own errors need none. Any other may be a bug, and keeps them all."""
    first: TracebackType | None = _TRACEBACK.__get__(error)
    if not first or _package_of(first) != _LIBRARY:
        return first
    entry: TracebackType | None = first
    while entry and _package_of(entry) in _CALLERS:
        entry = entry.tb_next
    return entry if entry or issubclass(type(error), OverwatchError) else first


def _package_of(entry: TracebackType) -> str:
    return str(entry.tb_frame.f_globals.get("__name__")).partition(".")[0]
