"""The functions that a handler has deferred to the end of its task."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from types import FunctionType

from ._errors import OverwatchError, describe
from ._step_function import Execution
from ._step_history import History, Record
from ._step_place import inside
from ._step_undos import FoundUndo, is_undo_owed


class Defers:
    """An instance serves one run of a handler from its top.

    A function sees the final values of its variables, as a `finally` block does. In a loop, that would be the values
    of the last round, so there it sees them as they were when it was deferred.
    """

    def __init__(self) -> None:
        self._functions: dict[str, tuple[Callable[[], object], FoundUndo, bool]] = {}
        self._names: list[str] = []  # unlike the dictionary, it may grow while another thread reads it
        self._uses: Counter[object] = Counter()

    def add(self, name: str, function: Callable[[], object], has_item: bool) -> None:
        self._functions[name] = function, FoundUndo(function, (), True), has_item
        self._names.append(name)
        self._uses[_origin(function)] += 1

    def bind(self, name: str) -> Callable[[], object]:
        """Call it when the handler has ended."""
        function, pinned, has_item = self._functions[name]
        return pinned.bind() if has_item or self._uses[_origin(function)] > 1 else function

    def newest(self, history: History) -> str:
        """Returns the name of the last one that is stored, or an empty string."""
        return next((x for x in reversed(self._names) if ("run", x) in history.records), "")

    def are_delayed(self, history: History) -> bool:
        """Whether a step has outlived its timeout, so that its effect may still come."""
        return any(history.records.get(("run", name), {}).get("until") for name in self._functions)

    async def run(self, history: History, new_execution: Callable[[], Execution]) -> tuple[str, Exception] | None:
        """Runs those that are owed, newest first, until one raises. Returns its name and its error."""
        records = [history.records.get(("run", name)) for name in self._functions]
        owed = sorted((x for x in records if x and x.get("defer") and is_undo_owed(x)), key=lambda x: -int(x["number"]))
        functions = [(x["name"], undo_place(x), self.bind(x["name"])) for x in owed]
        self._functions.clear()  # they refer to the context
        if functions:
            await history.flush()
        for name, place, function in functions:
            history.raise_if_stopped()
            try:
                with inside(history, place, f"{history.scope_of(name)}:{name}"):
                    await new_execution().run(function)
            except Exception as error:
                return name, error
            except BaseException as error:  # such as `SystemExit`
                history.raise_if_stopped()
                return name, OverwatchError(f"{place} raised {describe(error)}")
            await history.write(name, [{"kind": "undo", "name": name}])
        return None


def undo_place(step: Record) -> str:
    return f"the {'deferred function' if step.get('defer') else 'undo of step'} {step['name']!r}"


def _origin(function: object) -> object:
    """Is equal for the functions that the rounds of one loop create."""
    if type(function) is FunctionType:
        return function.__code__, tuple(map(id, function.__closure__ or ()))
    return id(function)
