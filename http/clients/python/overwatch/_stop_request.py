"""The request to stop an attempt, and whether its handler has seen it."""

from __future__ import annotations

import threading


class StopRequest(threading.Event):
    """Whoever finds it set has seen it: the handler, or a step on its behalf."""

    reason: str | None = None
    was_seen = False

    def __bool__(self) -> bool:
        return self.is_set()

    def is_set(self) -> bool:
        return self._note(super().is_set())

    def wait(self, timeout: float | None = None) -> bool:
        return self._note(super().wait(timeout))

    @property
    def was_made(self) -> bool:
        """Like `is_set`, for code that does not act for the handler."""
        return super().is_set()

    @property
    def voids_result(self) -> bool:
        """A shutdown wants finished work. But a handler that has seen the request may have returned early."""
        return self.was_made and (self.was_seen or self.reason != "shutdown")

    def read_reason(self) -> str | None:
        self._note((reason := self.reason) is not None)
        return reason

    def _note(self, sees_it: bool) -> bool:
        if sees_it:
            self.was_seen = True
        return sees_it
