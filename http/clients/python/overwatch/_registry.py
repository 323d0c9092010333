"""The handlers of an app, and what else running one needs from it."""

from __future__ import annotations

import functools
import importlib
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ._annotations import parameter_types, return_type, signature_of
from ._context import Context
from ._kept_handlers import DEFAULT_LIMIT
from ._lenient.unset_nulls import as_sent, read_entry
from ._middleware import Wrapper
from ._step_errors import RetryOn
from ._values import keeps_json

Rollback = Callable[[Context, BaseException], object]


class Handler(ABC):
    """A handler with state, for `App.add_handler`. One instance serves all concurrent attempts."""

    @abstractmethod
    def execute(self, ctx: Context) -> Any:
        """Runs the attempt and returns its result. May be `async def`."""

    def can_handle(self, ctx: Context) -> bool:
        """Returns whether this handler takes the task. If not, the next handler of the task type is asked."""
        return True

    def rollback(self, ctx: Context, error: BaseException) -> Any:
        """Undoes the effects of an attempt that raised `error` or was stopped. May be `async def`.

        For a task that ends while it waits or is held, a rollback task calls it with a `TaskFailedError`.
        """
        return None

    @property
    def _result_type(self) -> Any:
        return return_type(self.execute)


class Annotations:
    """A handler's annotations. They are read at the first use, when the classes that they name are defined."""

    def __init__(self, function: Callable[..., Any], takes_context: bool) -> None:
        self._function = function
        self._parameters = dict(list(signature_of(function).parameters.items())[takes_context:])
        self._rest = next((x.name for x in self._parameters.values() if x.kind == x.VAR_KEYWORD), "")

    @functools.cached_property
    def result(self) -> Any:
        return return_type(self._function)

    @functools.cached_property
    def _arguments(self) -> dict[str, Any]:
        return parameter_types(self._function, self._parameters)

    @functools.cached_property
    def converts(self) -> bool:
        return not all(map(keeps_json, self._arguments.values()))

    def converted(self, names: Iterable[str]) -> dict[str, Any]:
        """Returns the annotations of those arguments that do not stay JSON data."""
        annotations = self.convert(dict.fromkeys(names), lambda _, annotation, __: annotation)
        return {name: x for name, x in annotations.items() if not keeps_json(x)}

    def convert(self, payload: Mapping[str, Any], how: Callable[[Any, Any, str], Any]) -> dict[str, Any]:
        rest = self._arguments.get(self._rest, Any)
        return {name: how(x, self._arguments.get(name, rest), f"argument {name!r}") for name, x in payload.items()}


class FunctionHandler(Handler):
    def __init__(self, function: Callable[..., Any], rollback: Rollback | None, takes_context: bool = True) -> None:
        self._function = function
        self._types = Annotations(function, takes_context)
        self._rollback = rollback
        self._takes_context = takes_context
        self._takes_payload = bool(self._types._parameters)

    def execute(self, ctx: Context) -> Any:
        payload = ctx.payload if self._takes_payload else {}
        unset = ctx._unset or read_entry(ctx._unset_entry, ctx.task_type, payload)
        if unset:
            payload = as_sent(unset, payload, self._types.converted(payload))
        arguments = self._types.convert(payload, ctx._steps.restore)
        return self._function(ctx, **arguments) if self._takes_context else self._function(**arguments)

    def converted(self, payload: Mapping[str, Any]) -> dict[str, Any]:
        return self._types.converted(payload) if self._types.converts else {}

    def rollback(self, ctx: Context, error: BaseException) -> Any:
        return self._rollback(ctx, error) if self._rollback else None

    @property
    def _result_type(self) -> Any:
        return self._types.result


@dataclass
class Registration:
    """How a worker runs one task type."""

    slots: int | None
    process: bool
    on_loop: bool
    handlers: list[Handler]
    interval: float | None = None  # seconds; set for rules
    keep_alive: bool | None = None  # None: it does
    retry_on: RetryOn | None = None  # None: every exception
    pin: bool = False


class Registry:
    """The part of `App` that needs no client."""

    _waiting_handlers = DEFAULT_LIMIT

    def __init__(self) -> None:
        self._imports: Sequence[str] = ()
        self._types: dict[str, Registration] = {}
        self._middleware: list[Wrapper] = []

    def _import_modules(self) -> None:
        """They import the app, so this cannot happen when it is created."""
        for name in self._imports:
            importlib.import_module(name)
