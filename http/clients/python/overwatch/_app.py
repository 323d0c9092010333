# mypy: enable-incomplete-feature=Unpack
"""An application's task types: their handlers, default options, rules and hooks."""

from __future__ import annotations

import contextlib
import copy
import functools
import hashlib
import importlib
import inspect
import os
import re
import uuid
from collections.abc import AsyncIterator, Callable, Coroutine, Iterable, Iterator, Mapping, Sequence
from datetime import datetime, timedelta, timezone
from typing import TYPE_CHECKING, Any, Concatenate, Generic, ParamSpec, Protocol, TypeVar, cast, overload

from ._annotations import as_written, signature_of
from ._async_client import AsyncClient, AsyncTaskHandle
from ._celery_options import check_celery_options
from ._client import Client, DelayedHandle, TaskHandle
from ._context import Context
from ._declarations import Missed, Overlap, definition
from ._middleware import wrapper_of
from ._origins import Origins, codec_origins
from ._recorder import Recorder
from ._registry import Annotations, FunctionHandler, Handler, Registration, Registry, Rollback
from ._spec import TaskOptions, TaskSpec, check_options, merged_options, signal_field, with_declared_options
from ._step_errors import RetryOn
from ._strict_option import check_strict
from ._submitter import task_id
from ._values import plain_text, to_json_as

if TYPE_CHECKING:
    from typing_extensions import Unpack

C = TypeVar("C", bound=Context)
P = ParamSpec("P")
R = TypeVar("R")
T = TypeVar("T")
Middleware = TypeVar("Middleware", bound=Callable[[Context], Iterator[None] | AsyncIterator[None]])
Wrapping = TypeVar("Wrapping", bound=Iterator[None] | AsyncIterator[None])
SubmitHook = TypeVar("SubmitHook", bound=Callable[[dict[str, Any]], object])
ProcessHook = TypeVar("ProcessHook", bound=Callable[[], object])
Rule = TypeVar("Rule", bound=Callable[[], Iterable[TaskSpec] | None])

_TASK_TYPE = re.compile(r"[a-z0-9_.-]{1,64}")
_APP_NAME = re.compile(r"[a-z0-9_-]{1,64}")
_CONTEXT_ANNOTATION = re.compile(r"(overwatch\.)?(Async)?Context")
_ATTEMPTS_WITH_RETRY_ON = 4


class Task(Generic[P, R]):
    """A function registered with `App.task`. Its arguments after the context are the payload. Immutable."""

    _takes_context = True

    def __init__(self, app: App, task_type: str, function: Callable[..., R]) -> None:
        functools.update_wrapper(self, function, updated=())
        self.task_type = task_type
        self._app = app
        self._function = function
        self._types = Annotations(function, self._takes_context)
        self._options = app._defaults
        self._signal: dict[str, Any] | None = None
        signature = signature_of(function)
        if self._takes_context and not _first_positional(function):
            fix = "or create the app with optional_context=True"
            raise TypeError(f"the handler of {task_type!r} must take an overwatch.Context first, {fix}")
        parameters = list(signature.parameters.values())[self._takes_context :]
        if any(x.kind in (x.POSITIONAL_ONLY, x.VAR_POSITIONAL) for x in parameters):
            raise TypeError(f"the handler of {task_type!r} gets its payload by name; remove *args and `/`")
        self._signature = signature.replace(parameters=parameters)

    def __repr__(self) -> str:
        return f"<Task {self.task_type}>"

    def __call__(self, ctx: Context, /, *args: P.args, **kwargs: P.kwargs) -> R:
        """Calls the function directly."""
        return self._function(ctx, *args, **kwargs)

    def options(self, **options: Unpack[TaskOptions]) -> Task[P, R]:
        """Returns a copy whose submits use these options in place of the defaults."""
        check_options(options)
        task = copy.copy(self)
        task._options = merged_options(self._options, options)
        return task

    def with_signal(self, name: str, data: object = None, *, message_id: str | None = None) -> Task[P, R]:
        """Returns a copy whose submits also send a signal; see `TaskSpec.with_signal`."""
        task = copy.copy(self)
        task._signal = signal_field(name, data, message_id)
        return task

    def spec(self, /, *args: P.args, **kwargs: P.kwargs) -> TaskSpec:
        """Describes a call without submitting it. Raises `TypeError` if the arguments do not fit the function."""
        payload: dict[str, Any] = {}
        try:
            bound = self._signature.bind(*args, **kwargs)
        except TypeError as error:
            if not self._takes_context or _asks_for_context(self._function):
                raise
            fix = "for handlers without one, create the app with optional_context=True"
            raise TypeError(f"{error}. The first parameter of {self.task_type!r} gets the context; {fix}") from None
        for name, value in bound.arguments.items():
            is_rest = self._signature.parameters[name].kind == inspect.Parameter.VAR_KEYWORD
            payload.update(value if is_rest else {name: value})
        spec = TaskSpec(self.task_type, **self._options)
        spec._annotations = self._types.converted(payload) if self._types.converts else {}
        encode = functools.partial(to_json_as, omits_unset=True)
        spec._payload = (None if spec._annotations else plain_text(payload)) or self._types.convert(payload, encode)
        spec._result_type = self._types.result
        spec._declares_type, spec._signal = True, self._signal
        return spec

    @overload
    def submit(self: Task[P, Coroutine[Any, Any, T]], /, *args: P.args, **kwargs: P.kwargs) -> TaskHandle[T]: ...
    @overload
    def submit(self, /, *args: P.args, **kwargs: P.kwargs) -> TaskHandle[R]: ...
    def submit(self, /, *args: Any, **kwargs: Any) -> TaskHandle[Any]:
        """Submits a call and returns when it is durable. Raises `ConversionError` for an invalid argument."""
        return self._app.client._submit_one(self.spec(*args, **kwargs))

    @overload
    def delay(self: Task[P, Coroutine[Any, Any, T]], /, *args: P.args, **kwargs: P.kwargs) -> DelayedHandle[T]: ...
    @overload
    def delay(self, /, *args: P.args, **kwargs: P.kwargs) -> DelayedHandle[R]: ...
    def delay(self, /, *args: Any, **kwargs: Any) -> DelayedHandle[Any]:
        """Like `submit`. Its handle also has `get` and `ready`."""
        return DelayedHandle(self.submit(*args, **kwargs)._core)

    @overload
    def apply_async(
        self: Task[P, Coroutine[Any, Any, T]],
        args: Iterable[Any] | None = None,
        kwargs: Mapping[str, Any] | None = None,
        *,
        countdown: float | None = None,
        eta: datetime | None = None,
        **options: Unpack[TaskOptions],
    ) -> DelayedHandle[T]: ...
    @overload
    def apply_async(
        self,
        args: Iterable[Any] | None = None,
        kwargs: Mapping[str, Any] | None = None,
        *,
        countdown: float | None = None,
        eta: datetime | None = None,
        **options: Unpack[TaskOptions],
    ) -> DelayedHandle[R]: ...
    def apply_async(
        self, args: Any = None, kwargs: Any = None, *, countdown: Any = None, eta: Any = None, **options: Any
    ) -> DelayedHandle[Any]:
        """Like `delay`, in Celery's form. It blocks, despite its name.

        The task starts after `countdown` seconds, or at `eta`. As in Celery, an `eta` without a time zone is in UTC.
        """
        if isinstance(args, str | bytes | Mapping) or not isinstance(args, Iterable | None):
            raise TypeError(f"args must be a list or a tuple, not {args!r}; for one argument, write args=[value]")
        check_celery_options(options)
        if sum(x is not None for x in (countdown, eta, options.get("scheduled_at"))) > 1:
            raise ValueError("countdown, eta and scheduled_at all set the start time; give only one of them")
        if countdown is not None:
            if not isinstance(countdown, int | float):
                raise TypeError(f"countdown must be a number of seconds, not {countdown!r}")
            options["scheduled_at"] = timedelta(seconds=max(countdown, 0))
        if eta is not None:
            if not isinstance(eta, datetime):
                raise TypeError(f"eta must be a datetime, not {eta!r}")
            options["scheduled_at"] = eta if eta.utcoffset() is not None else eta.replace(tzinfo=timezone.utc)
        task: Task[..., Any] = self.options(**options)
        return task.delay(*(args or ()), **(kwargs or {}))

    @overload
    async def submit_async(
        self: Task[P, Coroutine[Any, Any, T]], /, *args: P.args, **kwargs: P.kwargs
    ) -> AsyncTaskHandle[T]: ...
    @overload
    async def submit_async(self, /, *args: P.args, **kwargs: P.kwargs) -> AsyncTaskHandle[R]: ...
    async def submit_async(self, /, *args: Any, **kwargs: Any) -> AsyncTaskHandle[Any]:
        """Like `submit`, for asyncio."""
        return await self._app.async_client._submit_one(self.spec(*args, **kwargs))


class PlainTask(Task[P, R]):
    """A `Task` whose function takes no context. All its arguments are the payload."""

    _takes_context = False

    def __call__(self, /, *args: P.args, **kwargs: P.kwargs) -> R:  # type: ignore[override]
        """Calls the function directly."""
        return self._function(*args, **kwargs)


def _first_positional(function: Callable[..., Any]) -> inspect.Parameter | None:
    first = next(iter(signature_of(function).parameters.values()), None)
    return first if first and first.kind <= first.POSITIONAL_OR_KEYWORD else None


def _asks_for_context(function: Callable[..., Any]) -> bool:
    """An annotation that is a string is not resolved, because the module is still being imported."""
    if not (first := _first_positional(function)):
        return False
    annotation = as_written(first.annotation)
    is_named = isinstance(annotation, str) and _CONTEXT_ANNOTATION.fullmatch(annotation)
    return first.name.lstrip("_") == "ctx" or first.annotation is Context or bool(is_named)


class _TaskDecorator(Protocol):
    @overload
    def __call__(self, function: Callable[Concatenate[C, P], R], /) -> Task[P, R]: ...
    @overload
    def __call__(self, function: Callable[P, R], /) -> PlainTask[P, R]: ...


class App(Registry):
    """A set of task types, with clients to submit them. The arguments are those of `AsyncClient`.

    `name` (1 to 64 characters of a-z, 0-9, `_` and `-`) is needed for schedules, and must be unique in the cluster.
    A named app owns its task types: the cluster refuses a worker of any other app for them.
    With `optional_context`, a handler gets the context only if its first parameter is named `ctx` or is annotated as
    `Context`. `eager` is for tests; see `configure`.
    `defaults` are task options for every function that `task` registers; its own options take precedence.
    `imports` names modules that workers and eager mode import first, such as those with tasks.
    Creating an app sends no request. Register everything before a worker starts.
    """

    client: Client
    async_client: AsyncClient

    def __init__(
        self,
        url: str | Sequence[str] | None = None,
        *,
        key: str | None = None,
        ca_file: str | os.PathLike[str] | None = None,
        timeout: float = 30.0,
        name: str | None = None,
        strict: bool | None = None,
        optional_context: bool = False,
        eager: bool = False,
        defaults: TaskOptions | None = None,
        imports: Sequence[str] = (),
    ) -> None:
        if name is not None and not _APP_NAME.fullmatch(name):
            raise ValueError(f"invalid app name {name!r}: use 1 to 64 characters of a-z, 0-9, '_' and '-'")
        self.name = name
        check_strict(strict)
        super().__init__()
        self._optional_context = check_switch("optional_context", optional_context)
        self._defaults = check_defaults("defaults", {} if defaults is None else defaults)
        self._imports = check_imports("imports", imports)
        self._origins = Origins()
        self._schedules: dict[str, dict[str, Any]] = {}
        self._background: list[Callable[[], Coroutine[Any, Any, None]]] = []  # each worker runs these
        self._submit_hooks: list[Callable[[dict[str, Any]], object]] = []
        self._declared_options: dict[str, TaskOptions] = {}  # by task type
        self._recorder = Recorder()
        self._start_hooks: list[Callable[[], object]] = []
        self._stop_hooks: list[Callable[[], object]] = []
        self.configure(url, key=key, ca_file=ca_file, timeout=timeout, eager=eager)

    def configure(
        self,
        url: str | Sequence[str] | None = None,
        *,
        key: str | None = None,
        ca_file: str | os.PathLike[str] | None = None,
        timeout: float = 30.0,
        eager: bool = False,
    ) -> None:
        """Replaces all connection settings, for example in a test. Existing handles and workers keep the old ones.

        With `eager`, the app uses no cluster. A submit makes all attempts of its task at once, like `testing.run_task`.
        """
        self.client = Client(url, key=key, ca_file=ca_file, timeout=timeout)
        self.async_client = AsyncClient(url, key=key, ca_file=ca_file, timeout=timeout)
        self.client._core._submit_hooks = self.async_client._submit_hooks = self._submit_hooks
        self.client._core._declared_options = self.async_client._declared_options = self._declared_options
        self.client._core._recorder = self.async_client._recorder = self._recorder
        if check_switch("eager", eager):
            from ._eager import EagerClient, EagerTasks  # only tests need it

            tasks = EagerTasks(self)
            self.client._core = EagerClient(tasks, self.client._core)
            self.async_client = EagerClient(tasks, self.async_client)

    @overload
    def task(self, function: Callable[Concatenate[C, P], R], /) -> Task[P, R]: ...
    @overload
    def task(self, function: Callable[P, R], /) -> PlainTask[P, R]: ...
    @overload
    def task(
        self,
        task_type: str | None = None,
        /,
        *,
        slots: int | None = None,
        process: bool = False,
        rollback: Rollback | None = None,
        strict: bool | None = None,
        keep_alive: bool | None = None,
        retry_on: RetryOn | None = None,
        pin: bool = False,
        cron: str | None = None,
        interval: float | timedelta | None = None,
        time_zone: str | None = None,
        missed: Missed | None = None,
        overlap: Overlap | None = None,
        **options: Unpack[TaskOptions],
    ) -> _TaskDecorator: ...
    def task(
        self,
        task_type: Any = None,
        /,
        *,
        slots: int | None = None,
        process: bool = False,
        rollback: Rollback | None = None,
        strict: bool | None = None,
        keep_alive: bool | None = None,
        retry_on: RetryOn | None = None,
        pin: bool = False,
        cron: str | None = None,
        interval: float | timedelta | None = None,
        time_zone: str | None = None,
        missed: Missed | None = None,
        overlap: Overlap | None = None,
        **options: Any,
    ) -> Any:
        """Registers a function as the handler of a task type, by default the function's name.

        `async def` runs on the worker's event loop and `def` in a thread. With `process`, each concurrent attempt has
        a child process that can be killed. `slots` is the number of concurrent attempts per worker (1 to 10,000).
        `rollback` is called like `Handler.rollback`. `options` are the defaults for the app's submits of this type.
        Their gates, exclusive names, concurrency limits and rates also bind the tasks that others submit.
        With `cron` or `interval`, the task also runs on a schedule, without arguments; see `schedule`.
        A handler with many steps stays in memory while its task waits, unless `keep_alive` is false.
        With `retry_on`, an exception of any other class fails the task at once, and `max_attempts` defaults to 4.
        With `pin`, a task that has stored a step, a wait or a child finishes on workers of the same `version`.
        """
        if callable(task_type):
            return self.task()(task_type)
        check_strict(strict)
        given = merged_options(self._defaults, cast(TaskOptions, options))
        if retry_on is not None and "max_attempts" not in {**given, **given.get("retry", {})}:
            options["retry"] = {**options.get("retry", {}), "max_attempts": _ATTEMPTS_WITH_RETRY_ON}

        def register(function: Callable[..., Any]) -> Task[Any, Any]:
            kind = PlainTask if self._optional_context and not _asks_for_context(function) else Task
            task: Task[..., Any] = kind(self, task_type or function.__name__, function).options(**options)
            on_loop = inspect.iscoroutinefunction(function)
            handler = FunctionHandler(function, rollback, task._takes_context)
            registration = Registration(slots, process, on_loop, [handler], None, keep_alive, retry_on, pin)
            self._register(task.task_type, registration)
            self._declared_options[task.task_type] = task._options
            if any(x is not None for x in (cron, interval, time_zone, missed, overlap)):
                try:
                    spec = task.spec()
                except TypeError as error:
                    fix = f"give it a default, or use app.schedule(NAME, {function.__name__}.spec(...), ...)"
                    raise TypeError(f"the schedule of {task.task_type!r} is {error}; {fix}") from None
                name = task.task_type
                self.schedule(
                    name, spec, cron=cron, interval=interval, time_zone=time_zone, missed=missed, overlap=overlap
                )
            return task

        return register

    def schedule(
        self,
        name: str,
        task: TaskSpec,
        *,
        cron: str | None = None,
        interval: float | timedelta | None = None,
        time_zone: str | None = None,
        missed: Missed | None = None,
        overlap: Overlap | None = None,
    ) -> None:
        """Declares the schedule `APP.NAME`, with either `cron` or `interval` (seconds, at least 1).

        The defaults are `time_zone="UTC"`, `missed="once"` and `overlap="skip"`. The cluster keeps the schedule
        while a worker of the app declares it.
        """
        if self.name is None:
            raise ValueError(f"the schedule {name!r} needs an app with a name, such as overwatch.App(name='shop')")
        if not _TASK_TYPE.fullmatch(name):
            raise ValueError(f"invalid schedule name {name!r}: use 1 to 64 characters of a-z, 0-9, '_', '.' and '-'")
        if not isinstance(task, TaskSpec):
            raise TypeError(f"the task of the schedule {name!r} is {task!r}; use `task.spec(...)`")
        if (full_name := f"{self.name}.{name}") in self._schedules:
            raise ValueError(f"the schedule {name!r} is already declared; give one of them another name")
        task = with_declared_options(task, self._declared_options)
        self._schedules[full_name] = definition(self.name, task, cron, interval, time_zone, missed, overlap)

    def add_handler(
        self,
        task_type: str,
        *handlers: Handler,
        slots: int | None = None,
        process: bool = False,
        strict: bool | None = None,
        pin: bool = False,
    ) -> None:
        """Registers handler objects for a task type. The first whose `can_handle` returns true runs the attempt."""
        if not handlers or not all(isinstance(handler, Handler) for handler in handlers):
            raise TypeError(f"add_handler needs one or more instances of overwatch.Handler, not {handlers!r}")
        check_strict(strict)
        on_loop = all(inspect.iscoroutinefunction(handler.execute) for handler in handlers)
        self._register(task_type, Registration(slots, process, on_loop, list(handlers), pin=pin))

    def rule(self, *, interval: float | timedelta, name: str | None = None) -> Callable[[Rule], Rule]:
        """Registers a function that returns or yields the tasks to submit.

        It runs on one worker once per `interval` (seconds, at least 1). Workers create the schedule `rule.NAME` for
        it, so they need the operator role. The schedule stays until it is deleted.
        """
        seconds = interval.total_seconds() if isinstance(interval, timedelta) else interval
        if not seconds >= 1:
            raise ValueError(f"interval must be at least 1 second, not {interval!r}")

        def register(function: Rule) -> Rule:
            if inspect.iscoroutinefunction(function) or inspect.isasyncgenfunction(function):
                raise TypeError(f"the rule {function.__name__} must be a plain function, not async")

            def generate(ctx: Context) -> list[str]:
                specs = (_with_child_id(spec, ctx.id, index) for index, spec in enumerate(function() or ()))
                return [handle.id for handle in self.client.submit_many(specs)]

            registration = Registration(1, False, False, [FunctionHandler(generate, None)], seconds)
            self._register(f"rule.{name or function.__name__}", registration)
            return function

        return register

    @overload
    def middleware(self, function: Middleware) -> Middleware: ...
    @overload
    def middleware(self, function: Callable[[C], Wrapping]) -> Callable[[C], Wrapping]: ...
    def middleware(self, function: Callable[[Any], Any]) -> Callable[[Any], Any]:
        """Registers a generator function that wraps every attempt, like one for `contextlib.contextmanager`.

        It runs in the handler's thread or asyncio task. The first one registered is the outermost.
        An `async def` may await. It runs on the worker's event loop, also around a `def` handler.
        To declare the members that it adds to the context, annotate that with a subclass of `Context`.
        """
        self._middleware.append(wrapper_of(function))
        self._origins.note()
        return function

    def before_submit(self, function: SubmitHook) -> SubmitHook:
        """Registers a function that may change the REST fields of each submitted task, such as `task["context"]`."""
        self._submit_hooks.append(function)
        self._origins.note()
        return function

    def on_process_start(self, function: ProcessHook) -> ProcessHook:
        """Registers a function that each process which runs handlers calls before its first attempt. It may be async.

        If it raises, the worker does not start. A child process is started again after a pause, and gets no task.
        """
        self._start_hooks.append(_without_arguments(function))
        self._origins.note()
        return function

    def on_process_stop(self, function: ProcessHook) -> ProcessHook:
        """Registers a function that such a process calls after its last attempt, unless it is killed.

        The last one registered runs first. A child process has 10 s for all of them.
        """
        self._stop_hooks.append(_without_arguments(function))
        self._origins.note()
        return function

    @property
    def _is_eager(self) -> bool:
        return self.async_client._is_eager

    def _process_modules(self) -> list[str]:
        """Returns the modules that a child process imports after the app."""
        return [*self._imports, *self._origins.modules(), *codec_origins.modules()]

    def _process_setup(self) -> tuple[str, str, Any] | None:
        """Returns a module, its function and a JSON argument that give a child process the state of this one."""
        return None

    def _register(self, task_type: str, registration: Registration) -> None:
        if not _TASK_TYPE.fullmatch(task_type):
            raise ValueError(f"invalid task type {task_type!r}: use 1 to 64 characters of a-z, 0-9, '_', '.' and '-'")
        if task_type in self._types:
            raise ValueError(f"the task type {task_type!r} is already registered; give one of them another name")
        if registration.slots is not None:
            check_slots(registration.slots)
        if registration.keep_alive is not None:
            check_switch(f"keep_alive of {task_type!r}", registration.keep_alive)
        check_switch(f"pin of {task_type!r}", registration.pin)
        if (retry_on := registration.retry_on) is not None:
            classes = retry_on if isinstance(retry_on, tuple) else (retry_on,)
            if not all(isinstance(x, type) and issubclass(x, BaseException) for x in classes):
                raise TypeError(f"retry_on of {task_type!r} is {retry_on!r}; give an exception class or a tuple")
        self._types[task_type] = registration
        self._origins.note()


def _without_arguments(hook: ProcessHook) -> ProcessHook:
    try:
        with contextlib.suppress(ValueError):  # a built-in function may have no signature
            signature_of(hook).bind()
    except TypeError:
        raise TypeError(f"the process hook {hook!r} must be a function that needs no arguments") from None
    return hook


def check_switch(name: str, value: object) -> bool:
    if not isinstance(value, bool):
        raise TypeError(f"{name} must be True or False, not {value!r}")
    return value


def check_defaults(name: str, value: object) -> TaskOptions:
    if not isinstance(value, Mapping):
        raise TypeError(f"{name} must be a dictionary of task options, such as {{'timeout': 60}}, not {value!r}")
    try:
        check_options(value)
    except TypeError as error:
        raise TypeError(f"{name} has an {error}") from None
    if "id" in value:
        raise ValueError(f"{name} has the id {value['id']!r}, but each task needs its own; remove it")
    return cast(TaskOptions, dict(value))


def check_imports(name: str, value: object) -> list[str]:
    if not (isinstance(value, list | tuple) and all(isinstance(x, str) for x in value)):
        raise TypeError(f"{name} must be a list of module names, such as ['shop.emails'], not {value!r}")
    return list(value)


def check_slots(slots: int, name: str = "slots") -> None:
    if not isinstance(slots, int) or not 1 <= slots <= 10_000:
        raise ValueError(f"{name} must be an integer from 1 to 10000, not {slots!r}")


def import_app(target: str) -> App:
    """Returns the app that `MODULE:ATTRIBUTE` names. The attribute defaults to `app`."""
    module, _, attribute = target.partition(":")
    app = getattr(importlib.import_module(module), attribute or "app", None)
    if not isinstance(app, App):
        raise ValueError(f"{target!r} is not an overwatch.App; expected MODULE:ATTRIBUTE, such as shop:app")
    return app


def _with_child_id(spec: TaskSpec, parent_id: str, index: int) -> TaskSpec:
    """Derives the id from the parent's, so that a repeated attempt of a rule submits nothing twice."""
    counter = uuid.UUID(parent_id).int >> 80 << 12 | min(index, 0xFFF)
    child = copy.copy(spec)
    child.options = spec.options.copy()
    child.options.setdefault("id", task_id(counter, 0, hashlib.sha256(f"{parent_id}/{index}".encode()).digest()))
    return child
