"""What a replay that runs no step needs: placeholders for missing results, and undos with the values of their step."""

from __future__ import annotations

import contextlib
import functools
from collections.abc import Callable
from types import CellType, FunctionType, MethodType
from typing import Any

from ._annotations import signature_of
from ._step_errors import ReplayError
from ._step_history import Record
from ._step_order import Call, Order

_MOST_GUESSES = 1000  # ends a loop of steps that never ran
_MOST_FUNCTIONS = 100  # that one undo reaches through its variables


class Unknown:
    """Stands for the result of a step that never ran, so that a replay gets past a step that a deploy has added.

    It can be tested and passed on. Any other use raises, so that no undo acts on a made-up value.
    """

    def __init__(self, step: str, truth: bool) -> None:
        self._step = step
        self._truth = truth

    def __bool__(self) -> bool:
        return self._truth

    def __getitem__(self, _: object) -> Unknown:
        return self

    def __getattr__(self, name: str) -> Unknown:
        if name.startswith("_"):
            raise AttributeError(name)
        return self

    def __call__(self, *_: object, **__: object) -> Unknown:
        return self

    def _refuse(self, *_: object) -> Any:
        raise ReplayError(f"the result of step {self._step!r} is used, but it never ran; add it behind `ctx.version`")

    __str__ = __format__ = __iter__ = __len__ = __int__ = __float__ = __index__ = _refuse


class DryRun:
    """What a replay that runs no step looks for, and what it has found."""

    is_muted = False  # see `HandlerRun`

    def __init__(
        self, wanted: set[str] | None, truth: bool, ends_early: bool = False, skips_unfinished: bool = False
    ) -> None:
        self.wanted = wanted  # the steps whose undos are missing; None: it looks for every stored step
        self.ends_early = ends_early  # the code after the last stored step does not run
        self.skips_unfinished = skips_unfinished  # a call without a result or a final error also gets a placeholder
        self.undos: dict[str, FoundUndo | None] = {}  # None: the step is in doubt and lacks `undo_by_key`
        self.defers: list[str] = []  # of the wanted ones; they see the variables at the end of the replay
        self.guessed: list[str] = []  # the calls that got a placeholder
        self.added: list[str] = []  # those of them that came before a call with a record
        self.error: BaseException | None = None  # that ended the handler
        self.result: object = None  # of the handler; it may contain placeholders
        self._truth = truth

    @property
    def may_guess(self) -> bool:
        return len(self.guessed) < _MOST_GUESSES

    def guess(self, step: str) -> Unknown:
        self.guessed.append(step)
        return Unknown(step, self._truth)

    def note_call(self, call: Call, order: Order, is_main_branch: bool) -> None:
        """The handler makes a call. A subclass may halt it here."""

    def stops_at(self, call: Call, is_unfinished: Callable[[Call], bool]) -> bool:
        """Whether the call gets no outcome, although that may be stored."""
        return False


class FoundUndo:
    """An undo and its arguments. With `pins_variables`, it sees the variables that it would have seen at its step.

    A closure reads the last value of a loop variable. Without pinning, each undo would need a replay of its own.
    """

    def __init__(self, function: Callable[..., object], arguments: tuple[object, ...], pins_variables: bool) -> None:
        self._function = function
        self._arguments = arguments
        self._values: dict[int, tuple[CellType, object]] = {}  # by the `id` of the cell
        pending: list[object] = [function] if pins_variables else []
        seen: set[int] = set()
        while pending and len(seen) < _MOST_FUNCTIONS:
            if isinstance(value := pending.pop(), functools.partial):
                pending += [value.func, *value.args, *value.keywords.values()]
            elif type(value) is MethodType:
                pending.append(value.__func__)
            elif type(value) is FunctionType and value.__closure__ and id(value) not in seen:
                seen.add(id(value))
                for cell in value.__closure__:
                    with contextlib.suppress(ValueError):  # the variable has no value yet
                        self._values[id(cell)] = cell, cell.cell_contents
                        pending.append(cell.cell_contents)

    def bind(self) -> Callable[[], object]:
        """Call it when the replay has ended, before any undo runs."""
        changed = {key for key, (cell, value) in self._values.items() if not _holds(cell, value)}
        function = self._copy(self._function, changed, {}) if changed else self._function
        return functools.partial(function, *self._arguments)

    def _copy(self, value: Any, changed: set[int], cells: dict[int, CellType]) -> Any:
        """A variable that has not changed stays shared, unless it holds a function that may read one that has."""
        if isinstance(value, functools.partial):
            arguments = [self._copy(x, changed, cells) for x in (value.func, *value.args)]
            keywords = {name: self._copy(x, changed, cells) for name, x in value.keywords.items()}
            return functools.partial(*arguments, **keywords)
        if type(value) is MethodType:
            return MethodType(self._copy(value.__func__, changed, cells), value.__self__)
        if type(value) is not FunctionType or not value.__closure__:
            return value
        for key in map(id, value.__closure__):
            if key in self._values and key not in cells:
                cell, pinned = self._values[key]
                cells[key] = CellType()  # a recursive function reaches it again
                cells[key].cell_contents = self._copy(pinned, changed, cells)
                if key not in changed and cells[key].cell_contents is pinned:
                    cells[key] = cell
        closure = tuple(cells.get(id(cell), cell) for cell in value.__closure__)
        if all(new is old for new, old in zip(closure, value.__closure__, strict=True)):
            return value
        copy = FunctionType(value.__code__, value.__globals__, value.__name__, value.__defaults__, closure)
        copy.__kwdefaults__ = value.__kwdefaults__
        vars(copy).update(vars(value))
        return copy


def _holds(cell: CellType, value: object) -> bool:
    try:
        return cell.cell_contents is value
    except ValueError:
        return False


def unset_variable(undo: object) -> str | None:
    """Returns a variable that the undo reads and that has no value yet, such as the one for the step's own result."""
    if type(undo) is FunctionType:
        for name, cell in zip(undo.__code__.co_freevars, undo.__closure__ or (), strict=True):
            if cell == CellType():
                return name
    return None


def is_undo_owed(step: Record) -> bool:
    may_have_happened = step["status"] == "completed" or step.get("in_doubt")
    return bool(step.get("undo") and may_have_happened and not step.get("undone_at"))


def takes_result(name: str, undo: Callable[..., object]) -> bool:
    if _accepts(undo, None):
        return True
    if _accepts(undo):
        return False
    raise TypeError(f"the undo of step {name!r} must be a function that takes the step's result or nothing: {undo!r}")


def check_undo_by_key(name: str, undo: Callable[..., object]) -> None:
    if not _accepts(undo):
        raise TypeError(f"undo_by_key of step {name!r} must be a function without arguments, not {undo!r}")


def check_deferred(name: str, function: Callable[..., object]) -> None:
    if not _accepts(function):
        raise TypeError(f"defer {name!r} needs a function without arguments, such as a lambda, not {function!r}")


def _accepts(function: Callable[..., object], *arguments: object) -> bool:
    try:
        signature_of(function).bind(*arguments)
    except TypeError:
        return False
    except ValueError:  # a built-in function without a signature
        pass
    return True
