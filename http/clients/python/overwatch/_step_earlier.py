"""The children that a task had before a retry, or before it was resumed.

The node describes them in marks. The library reports in other marks which of them the handler changes or drops, and
the node refuses those while work stands in the way. `docs/protocols.md` describes these marks.
"""

from __future__ import annotations

import itertools
import re
from collections import Counter, defaultdict, deque
from collections.abc import Iterable, Mapping, Sequence

from ._step_history import Key, Record, note_of
from ._step_names import check_list

EARLIER_MARK = "earlier child "
SUPPORT_MARK = "mark", "finds children"

_MEMBER = re.compile(r"(.*)\[([0-9]+)\]", re.DOTALL)


def child_name(record: Record) -> str | None:
    """Returns the name of the child that a record or a mark describes."""
    name: str = record["name"]
    if record["kind"] == "mark" and name.startswith(EARLIER_MARK):
        return name.removeprefix(EARLIER_MARK)
    return name if record["kind"] == "child" else None


class EarlierChildren:
    """An instance serves one run of a handler from its top, in a task that has `SUPPORT_MARK`."""

    def __init__(self, records: Mapping[Key, Record]) -> None:
        self._records = records
        self._indexes: defaultdict[str, set[int]] = defaultdict(set)  # of the children of each map
        self.learn(list(records.values()))

    def learn(self, records: Iterable[Record]) -> None:
        for record in records:
            if member := _MEMBER.fullmatch(child_name(record) or ""):
                self._indexes[member[1]].add(int(member[2]))

    def report_change(self, name: str, fingerprint: str) -> list[Record] | None:
        """Returns the marks to store before a single call, or None if this task has made that call itself."""
        known = self._find(name)
        if not known or not _is_earlier(known):
            return None
        return [] if note_of(known).get("args", fingerprint) == fingerprint else self._marks("changed", [known])

    def pair(self, name: str, fingerprints: Sequence[str], delivered: bool) -> tuple[list[str], list[Record]]:
        """Returns the name of each child of a `map`, and the marks to store before it adds one.

        Of several children with the same arguments, those that need not run again are used first.
        """
        indexes = sorted(self._indexes.get(name, ()))
        known = {child: x for i in indexes if (x := self._find(child := f"{name}[{i}]"))}
        wanted, unused = Counter(fingerprints), {}
        for child, record in sorted(known.items(), key=lambda x: (x[1]["kind"] == "mark", x[1]["number"])):
            wanted[args := note_of(record).get("args", "")] -= 1
            if wanted[args] < 0:
                unused[child] = record
        stored: defaultdict[str, deque[str]] = defaultdict(deque)
        for child, record in known.items():
            if child not in unused:
                stored[note_of(record)["args"]].append(child)
        names = [stored[x].popleft() if stored[x] else "" for x in fingerprints]
        check_list(name, "" in names, [child for child, x in unused.items() if not _is_earlier(x)], delivered)
        free = (f"{name}[{i}]" for i in itertools.count(max(indexes, default=-1) + 1))
        return [x or next(free) for x in names], self._marks("dropped", unused.values()) if "" in names else []

    def _find(self, name: str) -> Record | None:
        return self._records.get(("child", name)) or self._records.get(("mark", EARLIER_MARK + name))

    def _marks(self, verb: str, children: Iterable[Record]) -> list[Record]:
        names = (f"{verb} child {x['number']}" for x in children)
        return [{"kind": "mark", "name": x, "final": False} for x in names if ("mark", x) not in self._records]


def _is_earlier(record: Record) -> bool:
    return bool(record["kind"] == "mark" or record.get("attempt") == 0)
