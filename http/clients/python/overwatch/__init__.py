"""Client and worker library for Overwatch. Only the names listed here and `overwatch.testing` are public."""

from ._app import App, PlainTask, Task
from ._async_client import AsyncClient, AsyncTaskHandle, Subscription
from ._client import Client, DelayedHandle, TaskHandle
from ._context import AsyncContext, Context
from ._errors import (
    AccessDeniedError,
    ApiError,
    BatchError,
    ChildFailedError,
    ConflictError,
    ConversionError,
    InvalidRequestError,
    NonRetryableError,
    NotFoundError,
    OutcomeUnknownError,
    OverwatchError,
    RetryAfterError,
    SignalTimeoutError,
    Suspended,
    TaskCancelledError,
    TaskFailedError,
    TaskHeldError,
    UnavailableError,
)
from ._records import Event, KeyValue, LogEntry, SignalReceipt, Step, TaskInfo, Unsettled, Workflow
from ._registry import Handler
from ._spec import TaskOptions, TaskPriority, TaskSpec, TaskType
from ._step_errors import Refused, ReplayError, StepTimeoutError
from ._step_place import step_key
from ._steps import Child, First
from ._values import register_codec
from ._worker import Worker

__version__ = "0.9.0"

__all__ = [
    "AccessDeniedError",
    "ApiError",
    "App",
    "AsyncClient",
    "AsyncContext",
    "AsyncTaskHandle",
    "BatchError",
    "Child",
    "ChildFailedError",
    "Client",
    "ConflictError",
    "Context",
    "ConversionError",
    "DelayedHandle",
    "Event",
    "First",
    "Handler",
    "InvalidRequestError",
    "KeyValue",
    "LogEntry",
    "NonRetryableError",
    "NotFoundError",
    "OutcomeUnknownError",
    "OverwatchError",
    "PlainTask",
    "Refused",
    "ReplayError",
    "RetryAfterError",
    "SignalReceipt",
    "SignalTimeoutError",
    "Step",
    "StepTimeoutError",
    "Subscription",
    "Suspended",
    "Task",
    "TaskCancelledError",
    "TaskFailedError",
    "TaskHandle",
    "TaskHeldError",
    "TaskInfo",
    "TaskOptions",
    "TaskPriority",
    "TaskSpec",
    "TaskType",
    "UnavailableError",
    "Unsettled",
    "Worker",
    "Workflow",
    "register_codec",
    "step_key",
]
