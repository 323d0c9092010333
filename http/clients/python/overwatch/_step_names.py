"""Finds the record that belongs to a call: numbers repeated names, and pairs children by their arguments."""

from __future__ import annotations

import threading
import uuid
from collections import defaultdict, deque
from collections.abc import Container, Mapping, Sequence

from ._errors import NonRetryableError
from ._spec import TaskSpec
from ._step_errors import ReplayError
from ._step_history import Key, Record, note_of
from ._text import digest

Item = str | int | uuid.UUID | None

NAME_BYTES = 256
SAME_ORDER = "let the branches call it in their first order, then retry the task. New names would repeat the steps"


class Names:
    """Thread-safe. A repeated name is numbered in call order."""

    def __init__(self, records: Mapping[Key, Record]) -> None:
        self._records = records
        self._lock = threading.Lock()
        self._uses: dict[Key, int] = {}

    @property
    def taken(self) -> Container[Key]:
        return self._uses

    def take(self, kind: str, given: str, stored: str = "", reserved: Container[str] = ()) -> str:
        """Returns the name of the call's record: `stored` if the caller has found it, or else the next free one."""
        check_name(given)
        with self._lock:
            return self._use(kind, given, stored, reserved)

    def _use(self, kind: str, given: str, stored: str, reserved: Container[str]) -> str:
        if (kind, stored) in self._uses:
            raise ReplayError(
                f"concurrent branches call step {given!r} in another order than in an earlier attempt, and "
                f"another branch has got {stored!r}; {SAME_ORDER}"
            )
        if not (name := stored):
            name, uses = given, self._uses.get((kind, given), 1)
            while (kind, name) in self._uses or name in reserved:
                uses += 1
                name = f"{given}#{uses}"
            check_name(name)
            if (kind, given) in self._uses:
                self._uses[kind, given] = uses
        self._uses[kind, name] = 1
        return name

    def pair(self, name: str, fingerprints: Sequence[str], delivered: bool) -> list[str]:
        """Returns the name of each child of a `map`. Its list may change while the children run, but only one way."""
        stored: defaultdict[str, deque[str]] = defaultdict(deque)
        count = 0
        while record := self._records.get(("child", child := f"{name}[{count}]")):
            if "args" not in note_of(record):  # from version 0.2.0
                return [f"{name}[{i}]" for i in range(len(fingerprints))]
            stored[note_of(record)["args"]].append(child)
            count += 1
        # A retry of the task leaves gaps where children failed.
        prefix = f"{name}["
        if any(("child", f"{name}[{i}]") in self._records for i in range(count, len(fingerprints))):
            later = [x for kind, x in list(self._records) if kind == "child" and x.startswith(prefix)]
            for child in (x for x in later if x[len(prefix) : -1].isdecimal() and int(x[len(prefix) : -1]) > count):
                stored[note_of(self._records["child", child]).get("args", "")].append(child)
        names = [stored[x].popleft() if stored[x] else "" for x in fingerprints]
        check_list(name, "" in names, [child for children in stored.values() for child in children], delivered)
        free = (x for i in range(len(names) + 1) if ("child", x := f"{name}[{i}]") not in self._records)
        return [x or next(free) for x in names]


def check_list(name: str, adds: bool, removed: Sequence[str], delivered: bool) -> None:
    """Raises `ReplayError` if the list of a `map` has changed too much between two attempts."""
    if removed and (adds or delivered):
        raise changed_arguments(f"map {name!r} no longer has the arguments of its child {removed[0]!r}")
    if delivered and adds:
        raise changed_arguments(f"map {name!r} has more children than when it returned")


def changed_arguments(problem: str) -> ReplayError:
    return ReplayError(
        f"{problem}. This task has to pass what its stored children have: after a deploy, keep the former code behind "
        "`ctx.version`, then retry the task. For new tasks, compute lists, times and random ids in a step"
    )


def check_name(name: object, error: type[Exception] = NonRetryableError) -> None:
    if not isinstance(name, str) or not 1 <= len(name.encode()) <= NAME_BYTES:
        raise error(f"a step's name is {name!r}; give a string of 1 to {NAME_BYTES} bytes")


def derived_name(name: str, suffix: str) -> str:
    """Returns `name` with a suffix, or a digest of the two if that is too long."""
    whole = name + suffix
    return whole if len(whole.encode()) <= NAME_BYTES else digest(whole)


def child_fingerprint(name: str, spec: object) -> str:
    if not isinstance(spec, TaskSpec):
        raise TypeError(f"child {name!r} is {spec!r}; use `task.spec(...)`")
    return digest([spec.task_type, spec.payload])
