"""Where the running code is: in a handler, or in a step, an undo or a hook, which must not have steps of its own."""

from __future__ import annotations

import contextlib
import hashlib
import threading
import uuid
from collections.abc import Iterator
from contextvars import ContextVar
from dataclasses import dataclass
from typing import NamedTuple

from ._errors import OverwatchError
from ._submitter import task_id as format_task_id
from ._text import digest


class Place(NamedTuple):
    owner: object  # the history of the attempt
    description: str
    key: str | None
    sends: dict[str, int]  # of signals and tasks, by digest
    task_ids: set[str]  # of the tasks and workflows that it has submitted, until it reads their failure


@dataclass
class HandlerRun:
    """One run of a handler from its top."""

    place: Place  # its key is the scope of the task's idempotency keys
    is_muted: bool  # it may take a path that the task does not, so clients send nothing for it
    is_dry: bool
    lacks_steps: bool  # the task has none, and this run has not called one
    sender: str  # part of the ids of its signals; without steps, each run has its own

    def note_step(self) -> str:
        """Returns the sender if that has to be stored with this call, which is the task's first."""
        with _counting:
            is_first, self.lacks_steps = self.lacks_steps, False
        return self.sender if is_first else ""


_place: ContextVar[Place | None] = ContextVar("overwatch_place", default=None)
_handler: ContextVar[HandlerRun | None] = ContextVar("overwatch_handler", default=None)
_counting = threading.Lock()


@contextlib.contextmanager
def inside(owner: object, description: str | None, key: str | None = None) -> Iterator[None]:
    """Refuses steps in the block, unless `description` is None."""
    token = _place.set(Place(owner, description, key, {}, set()) if description else None)
    try:
        yield
    finally:
        _place.reset(token)


@contextlib.contextmanager
def in_handler(run: HandlerRun) -> Iterator[None]:
    token = _handler.set(run)
    try:
        with inside(run.place.owner, None):
            yield
    finally:
        _handler.reset(token)


def place_in(owner: object) -> Place | None:
    place = _place.get()
    return place if place and place.owner is owner else None


def run_of(owner: object) -> HandlerRun | None:
    """Returns the run that has started the calling code, which may have outlived it."""
    run = _handler.get()
    return run if run and run.place.owner is owner else None


def is_muted() -> bool:
    run = _handler.get()
    return bool(run and run.is_muted and not _place.get())


def refuse_if_muted(what: str) -> None:
    if is_muted():
        raise OverwatchError(f"{what} is outside a step, and this replay sends nothing")


def step_key() -> str:
    """Returns the idempotency key of the step whose function or undo is running.

    It is the same in every try and attempt, and in the undo. A retry of the task changes it only if the step was undone
    or refused, or with `fresh`.
    """
    place = _place.get()
    if place is None or place.key is None:
        raise RuntimeError("step_key() works only inside the function or the undo of a step")
    return place.key


def new_message_id(task_id: str, signal: str, data: object) -> str | None:
    """A step may run twice and a handler is replayed, so their signals get their ids from the step's key or scope.

    Returns None in a replay that cannot know the ids of the task's own runs.
    """
    if (place := _place.get()) or not (run := _handler.get()):
        return _next_send(place, task_id, signal, data) if place and place.key else uuid.uuid4().hex
    if run.is_dry and run.lacks_steps:
        return None
    with _counting:
        if run.lacks_steps and not run.sender:
            run.sender = uuid.uuid4().hex
    return _next_send(run.place, task_id, signal, data, *filter(None, [run.sender]))


def new_task_ids(place: Place, content: object) -> Iterator[str]:
    """Likewise for a task that it submits: yields its id, and then those of its replacements.

    They have the time of the step's scope.
    """
    scope = uuid.UUID(str(place.key).partition(":")[0])
    noise = _next_send(place, content).encode()
    while True:
        noise = hashlib.sha256(noise).digest()
        yield format_task_id(scope.int >> 80 << 12 | int.from_bytes(noise[-2:], "big") >> 4, 0, noise)


def _next_send(place: Place, *content: object) -> str:
    send = digest([place.key, place.description, *content])
    with _counting:
        place.sends[send] = place.sends.get(send, 0) + 1
        return f"{send}-{place.sends[send]}"
