"""The library's exceptions, and the mapping from the API's error objects to them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import timedelta
from typing import Any

from ._text import encode

_RESULT_BYTES = 1 << 20


class OverwatchError(Exception):
    """Base class of the errors that this library defines."""


class ApiError(OverwatchError):
    """The cluster refused a request. `code` is the API's error code; `errors` describes each invalid field."""

    def __init__(self, message: str, code: str = "", errors: Sequence[Mapping[str, Any]] = ()) -> None:
        super().__init__(message)
        self.code = code
        self.errors = list(errors)


class InvalidRequestError(ApiError):
    """The request is malformed, too large, or has an invalid field."""


class AccessDeniedError(ApiError):
    """The access key is missing, invalid, or lacks the permission."""


class NotFoundError(ApiError):
    """The task, key or other object does not exist."""


class ConflictError(ApiError):
    """The object's status or version does not allow the change. Nothing was changed."""


class UnavailableError(OverwatchError):
    """No node served the request in time. `code` is the API's error code, or empty if no node responded."""

    def __init__(self, message: str, code: str = "") -> None:
        super().__init__(message)
        self.code = code


class OutcomeUnknownError(UnavailableError):
    """A change was sent but not confirmed, so it may have been applied.

    After a submit, `task_id` is the id that was sent. Submitting again with `id=task_id` is safe.
    """

    task_id: str | None = None


class BatchError(OverwatchError):
    """Some tasks of `submit_many` were not stored. `results` has each task's id or error, in order."""

    def __init__(self, message: str, results: Sequence[str | OverwatchError] = ()) -> None:
        super().__init__(message)
        self.results = list(results)


class TaskFailedError(OverwatchError):
    """The task ended without a result. `kind` is its `error.kind`, such as `exception` or `timeout`."""

    def __init__(self, message: str, task_id: str = "", kind: str = "") -> None:
        super().__init__(message)
        self.task_id = task_id
        self.kind = kind


class TaskCancelledError(TaskFailedError):
    """The task was cancelled."""


class TaskHeldError(TaskFailedError):
    """The task has failed and is held with its steps. `handle.retry()` resumes it, and `handle.cancel()` undoes it."""


class ConversionError(OverwatchError, TypeError, ValueError):
    """A value does not fit its annotation or would arrive changed. The message names the field."""


class NonRetryableError(OverwatchError):
    """Raise this in a handler to fail the task even if it has attempts left."""


class RetryAfterError(OverwatchError):
    """Raise this in a handler to fail the attempt and choose the `delay` before the next: seconds, up to 30 days.

    After `hold_limit` on the handler's own task, the attempt does not count as failed, and the hold replaces `delay`.
    """

    def __init__(self, message: str, delay: float | timedelta = 0) -> None:
        super().__init__(message)
        self.delay = round(delay.total_seconds() if isinstance(delay, timedelta) else delay, 3)
        if not 0 <= self.delay <= timedelta(days=30).total_seconds():
            raise ValueError(f"delay must be from 0 seconds to 30 days, not {delay!r}")


class SignalTimeoutError(NonRetryableError):
    """`Context.wait_for_signal` reached its timeout. Every later attempt would too, so uncaught it fails the task."""

    def __init__(self, message: str, signal: str = "") -> None:
        super().__init__(message)
        self.signal = signal


class ChildFailedError(NonRetryableError):
    """A child failed or was cancelled. That is final, so uncaught it fails the task. `reason` is the child's error."""

    def __init__(self, message: str, task_id: str = "", cancelled: bool = False, reason: str = "") -> None:
        super().__init__(message)
        self.task_id = task_id
        self.cancelled = cancelled
        self.reason = reason


class Suspended(BaseException):
    """Unwinds a handler whose task has to wait. It is not a failure, and catching it does not prevent the wait."""


def message_of(error: BaseException) -> str:
    try:
        return str.__str__(str(error))  # not a subclass, whose methods might raise too
    except BaseException:
        return ""


def describe(error: BaseException) -> str:
    text = message_of(error)
    if text and issubclass(type(error), OverwatchError):
        return text
    return f"{type(error).__name__}: {text}" if text else type(error).__name__


def encode_result(result: object, what: str) -> bytes:
    """Returns JSON, or raises `NonRetryableError` if a node would not accept it."""
    try:
        encoded = encode(result)
    except (TypeError, ValueError, RecursionError) as error:
        raise NonRetryableError(f"{what} is not JSON: {error}") from None
    return check_result_size(encoded, what)


def check_result_size(encoded: bytes, what: str) -> bytes:
    if len(encoded) > _RESULT_BYTES:
        raise NonRetryableError(
            f"{what} has {len(encoded)} bytes and the limit is {_RESULT_BYTES}; store it and return its location"
        )
    return encoded


_BY_CODE: dict[str, type[ApiError]] = {
    "malformed": InvalidRequestError,
    "invalid": InvalidRequestError,
    "unknown_type": InvalidRequestError,
    "too_large": InvalidRequestError,
    "unauthorized": AccessDeniedError,
    "forbidden": AccessDeniedError,
    "not_found": NotFoundError,
    "conflict": ConflictError,
}


def error_from_problem(problem: Mapping[str, Any]) -> OverwatchError:
    """Returns the exception for an error object of the API."""
    code, message = problem.get("code", ""), problem.get("message", "")
    if code in ("overloaded", "unavailable", "no_space"):
        return UnavailableError(message, code)
    if code == "timed_out":
        return OutcomeUnknownError(message, code)
    return _BY_CODE.get(code, ApiError)(message, code, problem.get("errors") or ())
