"""What a worker has to report about one attempt, as JSON."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Mapping
from typing import Any

from ._text import encode, shorten

SUSPENDED = b'"status":"suspended"'
TOO_OLD = "the cluster is too old for this library; upgrade every server first"

_LINES_PER_REPORT = 1000
_LOG_BYTES_PER_REPORT = 400_000
_LOG_BUFFER_BYTES = 16 << 20


class Attempt:
    """A claimed attempt, with everything about it that has not been reported yet."""

    def __init__(self, fields: Mapping[str, Any], claimed_at: float) -> None:
        self.fields = fields
        self.key = key_of(fields)
        self.name = b'"id":"%s","token":%s' % (fields["id"].encode(), encode(fields["token"]))
        self.exclusive: bool = fields["exclusive"]  # it must never run twice at once
        self.renewed_at = claimed_at  # when the request that last extended its lease was sent
        self.stop_reason: str | None = None
        self.hand_back = False  # unless it completes, its task is queued again without a failure
        self.is_unstarted = False  # it is handed back before a handler has got it
        self.progress = b""  # JSON members, like `outcome`
        # With a leading comma, for the outcome. A heartbeat does not clear it, because another node may get that.
        self.last_progress = b""
        self.outcome = b""
        self.has_failed = False  # otherwise its outcome is a result or a suspension
        self.sending = False  # a request with its log lines or its outcome is in flight
        self.refused = False  # the node has refused its first outcome
        self.lines: deque[bytes] = deque()
        self.news_since = math.inf  # when its oldest log line or progress that has been in no request was added
        self._line_bytes = 0
        self._dropped_lines = 0

    @property
    def release(self) -> bytes:
        """The outcome that hands it back."""
        returns_rate = self.is_unstarted and self.fields.get("can_return_rate")
        return b'"status":"unstarted"' if returns_rate else b'"status":"released"'

    @property
    def has_backlog(self) -> bool:
        """Whether the log needs more than one report."""
        return len(self.lines) > _LINES_PER_REPORT or self._line_bytes > _LOG_BYTES_PER_REPORT

    def set_progress(self, fields: Mapping[str, Any]) -> None:
        percent, message = fields["progress"], encode(fields["message"])
        self.progress = b'"progress":%r,"message":%s' % (percent, message)
        self.last_progress = b',"progress":%r,"progress_message":%s' % (percent, message)

    def log(self, line: Mapping[str, Any]) -> None:
        if self._line_bytes > _LOG_BUFFER_BYTES:
            self._dropped_lines += 1
            return
        self.lines.append(encode(line))
        self._line_bytes += len(self.lines[-1])

    def report(self, members: bytes) -> tuple[bytes, int]:
        """Returns a JSON object with `members` and the oldest log lines, and the number of these."""
        lines: list[bytes] = []
        size = 0
        for line in self.lines:
            if len(lines) == _LINES_PER_REPORT or size > _LOG_BYTES_PER_REPORT:
                break
            lines.append(line)
            size += len(line)
        log = b',"log":[%s]' % b",".join(lines) if lines else b""
        return b"{%s%s%s%s}" % (self.name, b"," if members else b"", members, log), len(lines)

    def forget_lines(self, count: int) -> None:
        for _ in range(count):
            self._line_bytes -= len(self.lines.popleft())
        if self._dropped_lines and self._line_bytes <= _LOG_BUFFER_BYTES:
            count, self._dropped_lines = self._dropped_lines, 0
            self.log({"level": "warning", "message": f"{count} log lines were dropped: the worker's buffer was full"})


def key_of(attempt: Mapping[str, Any]) -> str:
    return f"{attempt['id']}/{attempt['token']}"


def members(fields: Mapping[str, Any]) -> bytes:
    """Returns a JSON object without its braces."""
    return encode(fields)[1:-1]


def failure(message: str, **fields: object) -> bytes:
    return members({"status": "failed", "message": shorten(message), **fields})
