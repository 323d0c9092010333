"""The claims of a worker whose concurrency the node enforces.

Every task type always has a claim waiting, also while the worker is full. The node can then give a freed slot to the
next task in the start order, whatever its type. The types are claimed in fixed groups, because an attempt ends the
request of its whole group.

The node does not know how many child processes are ready. While any is missing, the claims are therefore limited to the
idle children. After a response, the node expects the next claim and goes on starting attempts for it. Without an idle
child, the group therefore fetches attempts until it gets none.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass

from ._slots import CLAIM_LIMIT, Claim, Slots

_TYPES_PER_CLAIM = 64


@dataclass
class _Group:
    slots: Mapping[str, int]  # by task type
    needs_children: bool
    claim: Claim | None = None  # in flight
    was_served: bool = False  # its last claim has brought attempts
    relies_on_all_children: bool = False  # that claim is not limited to the idle ones


class StandingClaims:
    """`types` has the slots of each task type. The handlers of `process_types` run in child processes."""

    def __init__(self, slots: Slots, types: Mapping[str, int], process_types: Collection[str] = ()) -> None:
        self._slots = slots
        self._groups: list[_Group] = []
        for needs_children in (False, True):
            members = [x for x in types.items() if (x[0] in process_types) == needs_children]
            for first in range(0, len(members), _TYPES_PER_CLAIM):
                self._groups.append(_Group(dict(members[first : first + _TYPES_PER_CLAIM]), needs_children))

    @property
    def outlast_a_child(self) -> bool:
        """Whether a claim could bring an attempt for a child process that has exited since."""
        return not self._slots.has_all_children and any(x.claim and x.relies_on_all_children for x in self._groups)

    def renew(self, ahead: int) -> list[Claim]:
        """Returns the claims of the groups that have none. `ahead` is the number of attempts to prefetch."""
        claims = []
        for group in self._groups:
            lacks_children = group.needs_children and not self._slots.has_all_children
            most = min(self._slots.idle_children, CLAIM_LIMIT) if lacks_children else CLAIM_LIMIT
            if (most or group.was_served) and not group.claim:
                counts = {x: min(slots + ahead, most or 1) for x, slots in group.slots.items()}
                group.claim = Claim(counts, "standing", is_fetch=not most)
                group.relies_on_all_children = group.needs_children and not (lacks_children and most)
                claims.append(group.claim)
        return claims

    def end(self, claim: Claim) -> None:
        for group in self._groups:
            if group.claim is claim:
                group.claim, group.was_served = None, bool(claim.brought)
