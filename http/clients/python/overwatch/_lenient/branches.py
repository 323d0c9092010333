"""Finds the record of a step whose name several branches share, if they may call it in another order than before.

Threads have no fixed order, and neither have asyncio tasks that await something other than steps. A replay tells their
calls apart by what each function has captured. Where that fails and a swap would matter, the replay stops.
"""

from __future__ import annotations

import asyncio
import bisect
import re
import threading
from collections import defaultdict, deque
from collections.abc import Callable, Container, Mapping
from dataclasses import dataclass, field
from typing import Any

from .._bridge import on_event_loop
from .._step_errors import ReplayError
from .._step_history import Key, Record, note_of
from .._step_names import SAME_ORDER
from .._text import digest
from .captures import Captures

CLAIM_MARK = "claim "  # stores the note of a step before its effect, so that the branch keeps its idempotency key
_OWNER_SECONDS = 2.0  # for other threads to call the stored steps that a thread does not recognize as its own


@dataclass
class _Group:
    """The steps of one name whose functions look alike. There is a group for each degree of likeness."""

    stored: dict[int, tuple[str, int]] = field(default_factory=dict)  # by call number: the name, how many overtook it
    unclaimed: deque[str] = field(default_factory=deque)  # the stored steps of threads
    stored_threads: set[int] = field(default_factory=set)
    results: set[str | None] = field(default_factory=set)  # digests; None stands for a step without a result
    threads: set[int] = field(default_factory=set)  # that have made a call in this attempt
    tasks: list[int] = field(default_factory=list)  # the creation numbers of this attempt's callers, sorted
    has_waited: bool = False

    @property
    def is_uniform(self) -> bool:
        """Whether it makes no difference which call gets which stored step."""
        return len(self.results) == 1 and None not in self.results


class Branches:
    """The caller holds `lock`. `taken` has the keys of the records that calls have got."""

    def __init__(self, records: Mapping[Key, Record], taken: Container[Key], lock: threading.Lock) -> None:
        self._taken = taken
        self._changed = threading.Condition(lock)
        self._captures = Captures()
        self._groups: defaultdict[str, _Group] = defaultdict(_Group)
        self._threads: dict[int, int] = {}  # numbers the threads of this attempt
        notes = {}
        for (kind, name), record in records.items():
            if kind == "mark" and name.startswith(CLAIM_MARK):
                notes[record["result"]["step"]] = record["result"]
        notes |= {name: note_of(x) for (kind, name), x in records.items() if kind == "run" and "groups" in note_of(x)}
        self.of_threads = {name for name, note in notes.items() if "thread" in note}
        for name in sorted(notes, key=lambda x: (len(x), x)):  # in the order of their numbers
            self._remember(name, notes[name], records.get(("run", name), {}))

    def find(self, given: str, function: Callable[..., object], in_thread: bool) -> tuple[str, dict[str, Any]]:
        """Returns the name of the stored step, or an empty string, and the note by which a later replay finds it."""
        ids, contents = self._captures.fingerprint(function)
        labels = [digest([given, ids, contents]), digest([given, ids]), *([digest(given)] if in_thread else [])]
        groups = [self._groups[label] for label in labels]
        if in_thread:
            thread = self._threads.setdefault(threading.get_ident(), len(self._threads))
            for group in groups:
                group.threads.add(thread)
            name = self._find_for_thread(given, groups)
            self._changed.notify_all()  # the others wake when the caller has taken the name
            return name, {"groups": labels, "thread": thread}
        task, places = _task_number(), []
        for group in groups:
            group.tasks.insert(index := bisect.bisect(group.tasks, task), task)
            places.append([len(group.tasks), len(group.tasks) - 1 - index])
        return self._find_for_task(given, groups, places), {"groups": labels, "places": places}

    def _remember(self, name: str, note: Mapping[str, Any], record: Mapping[str, Any]) -> None:
        result = digest(record["result"]) if record.get("status") == "completed" else None
        for index, label in enumerate(note["groups"]):
            group = self._groups[label]
            group.results.add(result)
            if "thread" in note:
                group.unclaimed.append(name)
                group.stored_threads.add(note["thread"])
            else:
                number, overtaken = note["places"][index]
                group.stored[number] = name, overtaken

    def _find_for_task(self, given: str, groups: list[_Group], places: list[list[int]]) -> str:
        """Tasks are created in a fixed order, so it shows whether those that look alike have changed places."""
        for group, (number, overtaken) in zip(groups, places, strict=True):
            if number in group.stored:
                name, overtaken_before = group.stored[number]
                if overtaken != overtaken_before and not group.is_uniform:
                    raise _indistinct(given)
                return name
        return ""

    def _find_for_thread(self, given: str, groups: list[_Group]) -> str:
        closest, namesakes = groups[0], groups[-1]
        if closest.stored_threads:
            return self._claim(given, closest)
        # Either the step is new, or its captures differ from those of the earlier attempt.
        if not namesakes.has_waited and not self._changed.wait_for(lambda: not self._next(namesakes), _OWNER_SECONDS):
            namesakes.has_waited = True
        return next((self._claim(given, group) for group in groups if self._next(group)), "")

    def _claim(self, given: str, group: _Group) -> str:
        name = self._next(group)
        if max(len(group.threads), len(group.stored_threads)) > 1 and not (name and group.is_uniform):
            raise _indistinct(given)
        return name

    def _next(self, group: _Group) -> str:
        while group.unclaimed and ("run", group.unclaimed[0]) in self._taken:
            group.unclaimed.popleft()
        return group.unclaimed[0] if group.unclaimed else ""


def _task_number() -> int:
    """Returns 0 for a task that the handler has named."""
    task = asyncio.current_task() if on_event_loop() else None
    match = re.fullmatch(r"Task-(\d+)", task.get_name()) if task else None
    return int(match[1]) if match else 0


def _indistinct(given: str) -> ReplayError:
    return ReplayError(
        f"concurrent branches call step {given!r}, and this replay cannot tell which stored step belongs to which "
        f"branch; {SAME_ORDER}"
    )
