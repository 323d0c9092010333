"""Which signal of its queue each wait takes. One signal goes to one wait."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from ._bridge import let_others_run, on_event_loop
from ._step_errors import ReplayError
from ._step_history import Record, note_of
from ._step_order import SETTLE_TURNS, Call, Order
from ._text import encode


class UnfitSignal(NamedTuple):
    """A signal that has held the task, and that `force` can set aside."""

    refusal: Exception
    wait: Record

    @property
    def writes(self) -> list[Record]:
        """The hold that names it, and a read of its wait."""
        hold = {"kind": "hold", "name": "hold", "signal": self.wait["signal"], "position": self.wait.get("position", 1)}
        return [hold, {"kind": "wait", "name": self.wait["name"], "op": "update"}]

    def describe(self) -> str:
        return f"the signal {self.wait['signal']!r} is set aside; its data was {encode(self.wait['result']).decode()}"


class Signals:
    """An instance serves one run of a handler from its top."""

    def __init__(self, order: Order) -> None:
        self._order = order
        self._last: dict[str, int] = {}  # by signal, the highest position that the handler has received
        self._received: set[tuple[str, int]] = set()
        self._listeners: dict[str, Call] = {}  # by signal, the newest wait

    @property
    def has_received(self) -> bool:
        return bool(self._received)

    def next_position(self, signal: str, uncalled_waits: Iterable[Record]) -> int:
        """Waits that are open together have the same position. One that ends without data uses none up.

        In a reordered loop, the stored waits that come later keep their signals.
        """
        later = (x for x in uncalled_waits if "base" in note_of(x) and x["status"] in ("completed", "waiting"))
        return 1 + max([self._last.get(signal, 0), *(int(x["position"]) for x in later if x["signal"] == signal)])

    async def listen_alone(self, call: Call, signal: str) -> None:
        earlier, self._listeners[signal] = self._listeners.get(signal), call
        if earlier and self._order.is_open(earlier) and on_event_loop():
            await let_others_run(SETTLE_TURNS)  # the handler may just have cancelled it
        if earlier and self._order.is_open(earlier):
            raise self._second_wait(signal)

    def receive(self, signal: str, position: int, is_exclusive: bool) -> None:
        if is_exclusive and (signal, position) in self._received:
            raise self._second_wait(signal)
        self._received.add((signal, position))
        self._last[signal] = max(self._last.get(signal, 0), position)

    def _second_wait(self, signal: str) -> Exception:
        fix = "wait for it in one place, with a timeout or `ctx.wait_for_first`"
        return self._order.diverge(ReplayError(f"two waits for the signal {signal!r} are open at once; {fix}"))
