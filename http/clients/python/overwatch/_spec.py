# mypy: enable-incomplete-feature=Unpack
"""What to submit: task options, and their translation to the fields of the REST API."""

from __future__ import annotations

import copy
import enum
import json
from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta, timezone
from typing import TYPE_CHECKING, Any, Literal, TypedDict, cast

from ._duration import compact_duration
from ._errors import InvalidRequestError
from ._text import encode
from ._values import plain_text, to_json

if TYPE_CHECKING:
    from typing_extensions import Unpack

Duration = float | timedelta | str  # seconds, or a string such as "5m"
Time = datetime | timedelta | str  # a timedelta counts from now; a naive datetime is local time

_PAYLOAD_BYTES = 1 << 20
_DURATION_FIELDS = {
    *("timeout", "base", "max", "unique_for", "max_delay", "ttl", "per", "keep_snapshot"),
    *("interval", "for", "step", "spread"),
}
_DATA_FIELDS = {"payload", "metadata", "context", "labels", "options"}  # their keys are not field names
_TIME_FIELDS = {"scheduled_at", "deadline", "starts_at", "ends_at", "created_from", "created_to", "from", "to", "time"}


class _StringEnum(str, enum.Enum):
    def __str__(self) -> str:
        return str(self.value)


class TaskType(_StringEnum):
    """The built-in task types, and `CUSTOM` for a handler of your own. A member is accepted wherever a string is."""

    SYSTEM_HEALTH = "system_health"
    OBD2_DIAGNOSTIC = "obd2_diagnostic"
    PERFORMANCE_CHECK = "performance_check"
    DATA_BACKUP = "data_backup"
    MAINTENANCE = "maintenance"
    SECURITY_SCAN = "security_scan"
    USER_TASK = "user_task"
    CUSTOM = "custom"


class TaskPriority(_StringEnum):
    """The values of the option `priority`, most urgent first. `TaskPriority(0)` to `TaskPriority(4)` also find them."""

    CRITICAL = "critical"
    HIGH = "high"
    NORMAL = "normal"
    LOW = "low"
    BACKGROUND = "background"

    @classmethod
    def _missing_(cls, value: object) -> TaskPriority | None:
        return next((cls[name] for i, name in enumerate(cls.__members__) if i == value), None)


class TaskOptions(TypedDict, total=False):
    """Keyword options of a task. They have the names, meanings and defaults of the REST API's task fields.

    Durations are seconds, a `timedelta` or a string such as `"5m"`. Times are a `datetime`, a `timedelta` from now or
    a string. `max_attempts` is short for `retry={"max_attempts": ...}`. `unique_key` and the key of `cache` get the
    prefix `TASK_TYPE:`. With `prefix_keys=False`, types share them instead. `name` defaults to the task type.
    """

    id: str
    name: str
    description: str
    priority: TaskPriority | Literal["critical", "high", "normal", "low", "background"]
    subsystem: str
    tags: Sequence[str]
    assigned_to: str
    context: Mapping[str, str]
    scheduled_at: Time
    deadline: Time
    timeout: Duration
    max_attempts: int
    retry: Mapping[str, Any]
    on_exhausted: Literal["fail", "hold"]
    unique_key: str
    unique_for: Duration
    on_conflict: Literal["keep", "replace", "cancel"]
    max_delay: Duration
    cache: Mapping[str, Any]
    prefix_keys: bool
    required_gates: Sequence[str]
    on_closed_gate: Literal["fail", "wait"]
    cancel_on_gate_close: bool
    depends_on: Sequence[str]
    on_dependency_failure: Literal["fail", "cancel", "run"]
    resources: Mapping[str, Any]
    keep_locks: bool
    keep_order: bool
    cpu_requirement: float
    memory_requirement: int
    io_requirement: float
    concurrency: Mapping[str, Any] | Sequence[Mapping[str, Any]]
    rate: Mapping[str, Any] | Sequence[Mapping[str, Any]]
    fairness_key: str
    placement: Mapping[str, Any]
    snapshot: Mapping[str, Any]
    keep_snapshot: Duration


class TaskSpec:
    """A task that is not submitted yet: for batches, workflows, schedules and rules."""

    def __init__(
        self, task_type: str, payload: Mapping[str, Any] | None = None, **options: Unpack[TaskOptions]
    ) -> None:
        check_options(options)
        self.task_type = task_type
        self._payload: dict[str, Any] | bytes = {}  # JSON text until `payload` is read
        if payload:
            self._payload = plain_text(members := dict(payload)) or to_json(members, "the payload")
        self.options: TaskOptions = options
        self._declares_type = False  # the type has a handler in this program, so it is not a typo
        self._result_type: Any = Any
        self._signal: dict[str, Any] | None = None
        self._annotations: Mapping[str, Any] = {}  # of the arguments that the handler converts
        self._stamps: Mapping[str, Any] = {}  # further members of the payload, which differ in each try of a step

    @property
    def payload(self) -> dict[str, Any]:
        """A copy of the given payload as JSON data. It may be changed before the submit."""
        if isinstance(text := self._payload, bytes):
            self._payload = json.loads(text)
        return cast(dict[str, Any], self._payload)

    @payload.setter
    def payload(self, payload: dict[str, Any]) -> None:
        self._payload = payload

    def with_signal(self, name: str, data: object = None, *, message_id: str | None = None) -> TaskSpec:
        """Returns a copy whose submit also sends a signal, atomically. It needs the option `unique_key`.

        If a task holds the key, that task gets the signal, and the handle refers to it. Signals that it ends without
        taking start a successor. A repeat with the same `message_id` is ignored for 24 hours.
        """
        spec = copy.copy(self)
        spec._signal = signal_field(name, data, message_id)
        return spec

    def __repr__(self) -> str:
        return f"TaskSpec({self.task_type!r}, {self.payload!r}, **{self.options!r})"


def signal_field(name: str, data: object, message_id: str | None) -> dict[str, Any]:
    return {"name": name, "data": to_json(data, f"signal {name!r}"), **api_fields({"message_id": message_id})}


def check_signal(fields: Mapping[str, Any]) -> None:
    """Raises what a node would, for a submit that reaches none or reaches it only later."""
    if "signal" in fields:
        if not fields.get("unique_key"):
            raise InvalidRequestError("/signal: needs a unique_key, which finds the task to signal", "invalid")
        if fields.keys() & {"unique_for", "cache"} or fields.get("on_conflict", "keep") != "keep":
            raise InvalidRequestError("/signal: not with unique_for, cache, or on_conflict other than keep", "invalid")


def check_submit(fields: Mapping[str, Any]) -> None:
    """Like `check_signal`, and for the sizes of the payload and the signal."""
    for name, data in ("payload", fields["payload"]), ("signal/data", fields.get("signal", {}).get("data")):
        if (size := len(encode(data))) > _PAYLOAD_BYTES:
            message = f"/{name}: expected at most {_PAYLOAD_BYTES} bytes of JSON, got {size}"
            raise InvalidRequestError(message, "invalid")
    check_signal(fields)


def check_options(options: Mapping[str, object]) -> None:
    for name in options:
        if name not in TaskOptions.__annotations__:
            raise TypeError(f"unknown task option {name!r}; the options are {', '.join(TaskOptions.__annotations__)}")


def merged_options(defaults: TaskOptions, options: TaskOptions) -> TaskOptions:
    """`options` take precedence, also member by member within `retry`."""
    merged = defaults.copy()
    merged.update(options)
    if "max_attempts" in options.get("retry", {}) and "max_attempts" not in options:
        merged.pop("max_attempts", None)
    if retry := {**defaults.get("retry", {}), **options.get("retry", {})}:
        merged["retry"] = retry
    return merged


def with_declared_options(spec: TaskSpec, declared: Mapping[str, TaskOptions]) -> TaskSpec:
    """Gives a task that was described by its type's name the options that `declared` has for that type."""
    if spec._declares_type or not (options := declared.get(spec.task_type)):
        return spec
    complete = copy.copy(spec)
    complete.options = merged_options(options, spec.options)
    return complete


def task_fields(spec: TaskSpec, parses_payload: bool = True) -> dict[str, Any]:
    """Returns the body of `POST /tasks` as a new dictionary. Without `parses_payload`, it is only for `Submission`."""
    payload = spec.payload if parses_payload else spec._payload
    fields = api_fields(spec.options)
    fields.update(name=fields.get("name", spec.task_type), task_type=spec.task_type, payload=payload)
    if "max_attempts" in fields:
        fields["retry"] = {**fields.get("retry", {}), "max_attempts": fields.pop("max_attempts")}
    # A default must not change the id that a step derives. For an entity, `fail` differs from making no choice.
    if fields.get("on_exhausted") == "fail" and not spec._signal:
        del fields["on_exhausted"]
    for name in ("keep_locks", "keep_order"):
        if fields.get(name) is False:
            del fields[name]
    if spec._signal:
        fields["signal"] = dict(spec._signal)
    if fields.pop("prefix_keys", True):
        if fields.get("unique_key"):
            fields["unique_key"] = f"{spec.task_type}:{fields['unique_key']}"
        if isinstance(cache := fields.get("cache"), dict) and cache.get("key"):
            cache["key"] = f"{spec.task_type}:{cache['key']}"
    elif fields.get("unique_key") or fields.get("cache"):
        fields["share_keys"] = True
    return fields


def api_fields(fields: Mapping[str, object]) -> dict[str, Any]:
    """Returns a copy without the fields that are None, and with times and durations in the API's notation."""
    return {name: _api_value(name, value) for name, value in fields.items() if value is not None}


def _api_value(name: str, value: object, is_data: bool = False) -> object:
    if isinstance(value, str) and not is_data:
        if name in _TIME_FIELDS and value.startswith(("+", "-")):
            return value[0] + compact_duration(value[1:])
        return compact_duration(value) if name in _DURATION_FIELDS else value
    if isinstance(value, datetime):
        return value.astimezone(timezone.utc).isoformat()
    if isinstance(value, timedelta):
        return f"{round(value.total_seconds() * 1000):+}ms" if name in _TIME_FIELDS else value.total_seconds()
    if isinstance(value, Mapping):
        return {key: _api_value(key, member, is_data or name in _DATA_FIELDS) for key, member in value.items()}
    if isinstance(value, list | tuple):
        return [_api_value(name, member, is_data) for member in value]
    return value
