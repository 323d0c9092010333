"""Sets that iterate in their stored order. The order of hashes differs between processes, and so would a replay."""

from __future__ import annotations

import copy
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any


class _Ordered:
    """Members that are added later come last, in the order of their `repr`."""

    _base: Any
    _ranks: Mapping[object, int] = {}

    def __iter__(self) -> Iterator[Any]:
        members, ranks = list(self._base.__iter__(self)), self._ranks
        stored = sorted((x for x in members if x in ranks), key=ranks.__getitem__)
        return iter(stored + sorted((x for x in members if x not in ranks), key=repr))

    def __repr__(self) -> str:
        return repr(self._base(self))

    def __reduce__(self) -> tuple[Any, ...]:
        """A program without this library can read the pickle."""
        return self._base, (list(self),)

    def __copy__(self) -> Any:
        return ordered_set(self, self._base is frozenset)

    def __deepcopy__(self, memo: dict[int, Any]) -> Any:
        return ordered_set((copy.deepcopy(x, memo) for x in self), self._base is frozenset)


class OrderedSet(_Ordered, set[Any]):
    _base = set
    _unpopped: Iterator[Any] = iter(())

    def pop(self) -> Any:
        for _ in range(2):
            for member in self._unpopped:
                if member in self:
                    self.remove(member)
                    return member
            self._unpopped = iter(self)
        raise KeyError("pop from an empty set")


class OrderedFrozenSet(_Ordered, frozenset[Any]):
    _base = frozenset


def ordered_set(members: Iterable[object], is_frozen: bool) -> Any:
    ranks = {member: rank for rank, member in enumerate(members)}
    result: Any = OrderedFrozenSet(ranks) if is_frozen else OrderedSet(ranks)
    result._ranks = ranks
    return result


def _keeping_order(name: str) -> Callable[..., Any]:
    def operation(self: Any, *others: object) -> Any:
        if (members := getattr(self._base, name)(self, *others)) is NotImplemented:
            return members
        result = (OrderedFrozenSet if isinstance(members, frozenset) else OrderedSet)(members)
        result._ranks = self._ranks
        return result

    return operation


_OPERATORS = [f"__{side}{name}__" for name in ("and", "or", "sub", "xor") for side in ("", "r")]
for _name in (*_OPERATORS, "copy", "difference", "intersection", "symmetric_difference", "union"):
    setattr(_Ordered, _name, _keeping_order(_name))
