"""Handles SIGTERM and SIGINT in a worker's own processes, but not in those that its handlers fork.

A forked process, such as one of a `multiprocessing.Pool`, gets the default action back. A Python handler would not do:
Python discards signals that arrive during a fork, and 3.13 runs none while a child of a second thread only computes.
"""

from __future__ import annotations

import os
import signal
import threading
from collections.abc import Callable
from typing import Any

_STOP_SIGNALS = (signal.SIGTERM, signal.SIGINT)

_forking = threading.local()


class _Handler:
    def __init__(self, callback: Callable[[], None]) -> None:
        self._callback = callback

    def __call__(self, *_: object) -> None:
        self._callback()


def on_stop_signals(callback: Callable[[], None]) -> dict[int, Any]:
    """Returns the previous handlers. Only for the main thread."""
    return {number: signal.signal(number, _Handler(callback)) for number in _STOP_SIGNALS}


def _handled() -> set[signal.Signals]:
    return {number for number in _STOP_SIGNALS if isinstance(signal.getsignal(number), _Handler)}


def _block() -> None:
    """The child inherits the mask, so an early signal stays pending until the default action is in place."""
    handled = _handled()
    _forking.blocked = handled.difference(signal.pthread_sigmask(signal.SIG_BLOCK, handled))


def _unblock() -> None:
    signal.pthread_sigmask(signal.SIG_UNBLOCK, getattr(_forking, "blocked", ()))


def _restore_defaults() -> None:
    for number in _handled():
        signal.signal(number, signal.SIG_DFL)
    _unblock()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_block, after_in_parent=_unblock, after_in_child=_restore_defaults)
