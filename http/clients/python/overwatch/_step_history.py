"""The stored steps of a task as one attempt knows them, and that attempt's reads and writes."""

from __future__ import annotations

import asyncio
import itertools
import json
import re
import threading
import weakref
from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from concurrent.futures import Future, wait
from typing import Any, NamedTuple, Protocol

from ._bridge import new_future, wait_at_most, wait_for
from ._errors import ConflictError, InvalidRequestError, NonRetryableError, NotFoundError
from ._failures import log_loss
from ._spec import TaskSpec
from ._step_errors import ReplayError
from ._stop_request import StopRequest
from ._text import encode

Key = tuple[str, str]  # the kind and the name of a record
Record = dict[str, Any]
Write = dict[str, Any] | bytes

ABANDONED = "abandoned"
HOLD_SECONDS = 15
_RENEW_SECONDS = 4
_HOLDING_FIELD = re.compile(r"/(force|required_gates/\d+)$")  # of a refusal that holds the task
_WRITE_STEPS = 1000
_WRITE_BYTES = 400_000  # a write is closed after this, to fit the default limit of nginx
_MARK_ENTRIES = 500
_AFTER_ALL = 2**31  # as `since`: the call waits for no other delivery
_ORDER_MARK = "order "
_RESUMED_MARK = "resumed "  # the node has reopened a child of the held task
_RECORD_BYTES = 1000  # in memory, apart from its result
_ONE_TRY = threading.Event()  # as `stopping`
_ONE_TRY.set()


class StepStore(Protocol):
    longest_pause: float
    """A longer backoff than this, in seconds, suspends the task."""

    def send(self, item: bytes, stopping: threading.Event, specs: Sequence[TaskSpec]) -> Future[dict[str, Any]]:
        """Sends one item of `POST /workers/steps`, whose new children are `specs`. Thread-safe.

        It retries through an outage until `stopping` is set.
        """

    def task_fields(self, spec: TaskSpec) -> dict[str, Any]:
        """Returns the body of `POST /tasks`."""


class Entry(NamedTuple):
    """The journal's entry for one call of the handler: when it was delivered, relative to the others."""

    since: int  # the newest delivery when the call was made
    order: int  # 0 while it is open next to another call
    open_ms: int
    detail: str  # `abandoned`, or the winner of `wait_for_first`


def key_of(record: Mapping[str, Any]) -> Key:
    return record["kind"], record["name"]


def note_of(record: Mapping[str, Any] | None) -> dict[str, Any]:
    note = record and record.get("note")
    return note if isinstance(note, dict) else {}


class History:
    """Thread-safe. `stop` is called when the node reports that the attempt has ended.

    What the handler observes is deferred, and then stored in front of the next write. So nothing is durable that
    depends on an observation that is not, and a sequential handler needs no additional request.
    """

    def __init__(
        self,
        attempt: Mapping[str, Any],
        store: StepStore,
        stopping: StopRequest,
        stop: weakref.WeakMethod[Callable[[str], None]],
    ) -> None:
        self.store = store
        self.stopping = stopping
        self.scope: str = attempt["id"]
        self.newest_time = ""  # at which a known record ended
        self.may_be_stale = False  # another attempt has run since the records were read
        self.records: dict[Key, Record] = {}
        self.signals: dict[tuple[str, int], Record] = {}  # by name and position
        self.values: dict[str, Record] = {}  # as they were read or last deferred, by name
        self.hook: Record | None = None  # the registration of the rollback hook
        self.entries: dict[str, Entry] = {}  # of earlier attempts, by the label of the call
        self.taken_over: set[str] = set()  # the labels whose entries are from the task that this one retries
        self.left_open: dict[str, int] = {}  # the `since` of calls that earlier attempts made and did not deliver
        self._scopes: dict[str | None, str] = {}  # of a retry's steps that have no record yet
        self._attempt = attempt
        self._stop = stop
        self._lock = threading.RLock()
        self._read_up_to = 0
        self._order_marks = 0
        self._size = 0
        self._unmeasured: list[Mapping[str, Any]] = [{"result": attempt.get("payload")}]
        self._new_entries: dict[str, Entry] = {}
        self._new_finals: dict[Key, Record] = {}
        self._withholds = False  # see `withhold`
        self._unsent: list[bytes] = []  # deferred writes that can no longer change
        self._stored_count = 0  # of deferred writes
        self._required_count = 0
        self._required: set[str] = set()  # labels in `_new_entries`
        self._sending: Future[Any] | None = None  # the write that carries the front of `_unsent`
        self._holds: Counter[str] = Counter()
        self._active = 0
        self._idle_waiters: list[Future[None]] = []

    # Reads

    async def load(self) -> dict[str, Any]:
        """Reads the stored steps. For a rollback task it returns the payload of the task to roll back."""
        if not (self._attempt.get("resumed") or self._attempt.get("rollback_of")):
            return {}
        payload = await self.read_on()
        self._add_entries(self._journal_in(self.records.values()))
        return payload

    async def catch_up(self, attempt: Mapping[str, Any]) -> tuple[list[Record], dict[str, Entry]] | None:
        """Continues with a later attempt. Returns the records and entries that the attempts in between have added.

        Returns None if these have started the task over, or taken back something that the handler has seen.
        """
        is_next, scope, known = self.precedes(attempt), self.scope, len(self.records)
        self._attempt = attempt
        if is_next:
            return [], {}
        self.may_be_stale = True
        self.values = {name: {"note": note_of(x)} for name, x in self.values.items()}  # they may have been replaced
        await self.read_on()
        added = list(itertools.islice(reversed(self.records.values()), len(self.records) - known))[::-1]
        entries = self._journal_in(added)
        if self.scope != scope or any(x.since == _AFTER_ALL or x.detail == ABANDONED for x in entries.values()):
            return None
        if any(x["kind"] == "mark" and x["name"].startswith(_RESUMED_MARK) for x in added):
            return None
        self._add_entries(entries)
        return added, {label: entry for label, entry in entries.items() if entry.order}

    def precedes(self, attempt: Mapping[str, Any]) -> bool:
        return bool(attempt["attempt"] == self._attempt["attempt"] + 1)

    async def refresh(self, name: str, keys: Iterable[Key]) -> None:
        """Reads the records again that had not ended, without awaiting them."""
        waiting = [key for key in keys if key in self.records and not self.has_ended(key)]
        if waiting:
            await self.write(name, [{"kind": kind, "name": x, "op": "update"} for kind, x in waiting])

    def size(self) -> int:
        """Estimates the bytes of the payload and the records."""
        with self._lock:
            records, self._unmeasured = self._unmeasured, []
        self._size += sum(_RECORD_BYTES + len(json.dumps(x.get("result"))) for x in records)
        return self._size

    def _journal_in(self, records: Iterable[Record]) -> dict[str, Entry]:
        entries: dict[str, Entry] = {}
        for record in records:
            if record["kind"] == "mark" and record["name"].startswith(_ORDER_MARK):
                self._order_marks = max(self._order_marks, int(record["name"].removeprefix(_ORDER_MARK)))
                entries |= {label: Entry(*fields) for label, *fields in record["result"]}
                update = self.taken_over.update if record.get("attempt") == 0 else self.taken_over.difference_update
                update(label for label, *_ in record["result"])
        return entries

    def _add_entries(self, entries: Mapping[str, Entry]) -> None:
        for label, entry in entries.items():
            if entry.order:
                self.entries[label] = entry
                self.left_open.pop(label, None)
            else:
                self.left_open[label] = entry.since

    async def read_on(self) -> dict[str, Any]:
        """Reads the records that are newer than the last read."""
        payload: dict[str, Any] = {}
        after = self._read_up_to
        while after is not None:
            page = await self._reply(self._send(b'"after":%d' % after))
            payload = page.get("payload") or payload
            self.scope, after = page["scope"], page["next"]
            self._scopes |= {x["name"]: x["scope"] for x in page.get("keys", ())}
            values = (x for x in page["steps"] if x["kind"] == "value")
            self.values |= {x["name"]: x for x in values if x["status"] == "completed" or note_of(x)}  # or dropped
            self._read_up_to = max([self._read_up_to, *(step["number"] for step in page["steps"])])
        return payload

    async def reload(self) -> None:
        """Reads everything again, as the next attempt would. The handler may have changed the results that it got."""
        await self.flush()
        self._read_up_to = 0
        await self.read_on()
        self._add_entries(self._journal_in(self.records.values()))

    def has_seen(self, label: str, keys: Iterable[Key]) -> bool:
        """Whether an earlier attempt has made the call. A retry keeps its key or its entry without its record."""
        is_stored = any(key in self.records or (key[0] == "run" and key[1] in self._scopes) for key in keys)
        return is_stored or label in self.entries or label in self.left_open

    def scope_of(self, name: str, registers_undo: bool = True) -> str:
        """Returns the first part of a step's idempotency key.

        A step that does not register an undo may have begun before a retry without leaving a record.
        """
        if record := self.records.get(("run", name)):
            return str(record.get("scope", self.scope))
        return self._scopes.get(name) or (not registers_undo and self._scopes.get(None)) or self.scope

    def has_ended(self, key: Key) -> bool:
        return key in self.records and self.records[key]["status"] != "waiting"

    # Deferred writes

    def journal(self, label: str, entry: Entry, required: bool) -> None:
        """A `required` entry is stored before the next effect. Any other one only accompanies a write."""
        with self._lock:
            self._new_entries[label] = entry
            if required:
                self._required.add(label)

    def withhold(self) -> None:
        """Keeps new entries and finals out of the writes of other branches until `release`.

        The handler is about to see a failure. If that were stored as final before the handler has gone on from it, and
        the attempt were then lost, no later attempt would repeat what failed.
        """
        with self._lock:
            if self._required or self._new_finals:
                self._seal()
            self._withholds = True

    def release(self) -> None:
        with self._lock:
            self._withholds = False

    def make_final(self, keys: Iterable[Key]) -> None:
        with self._lock:
            for key in keys:
                self._new_finals[key] = {"kind": key[0], "name": key[1], "op": "update", "final": True}

    def reopen(self, label: str, keys: Iterable[Key], contested: bool) -> None:
        """Takes back the delivery of a failure, so that a later attempt or a retry repeats what failed."""
        with self._lock:
            if not contested and label in self._new_entries:
                del self._new_entries[label]
                self._required.discard(label)
            else:
                self.journal(label, Entry(_AFTER_ALL, 0, 0, ""), required=True)
            for key in keys:
                record = self.records[key]
                write = {"kind": key[0], "name": key[1]}
                if not self._new_finals.pop(key, None) or record.get("final") or key[0] != "run":
                    note = note_of(record) or {"reopened": True}
                    self._new_finals[key] = {**write, "op": "update", "final": False, "note": note}

    def defer(self, write: Record) -> None:
        """Stores a record before the next effect."""
        with self._lock:
            self._unsent.append(encode(write))
            self._required_count = self._stored_count + len(self._unsent)

    async def flush(self, name: str = "") -> None:
        """Returns when everything that must precede an effect is durable."""
        with self._lock:
            if not (self._required or self._new_finals or self._required_count > self._stored_count):
                return
        await self.write(name, [])

    def _seal(self) -> None:
        if self._withholds:
            return
        required = bool(self._required or self._new_finals)
        entries = [[label, *entry] for label, entry in self._new_entries.items()]
        self._unsent += map(encode, self._new_finals.values())
        for start in range(0, len(entries), _MARK_ENTRIES):
            self._order_marks += 1
            mark: Record = {"kind": "mark", "name": f"{_ORDER_MARK}{self._order_marks}"}
            self._unsent.append(encode({**mark, "result": entries[start : start + _MARK_ENTRIES]}))
        self._new_entries, self._new_finals, self._required = {}, {}, set()
        if required:
            self._required_count = self._stored_count + len(self._unsent)

    # Writes

    async def write(self, name: str, writes: Sequence[Write], specs: Mapping[int, TaskSpec] | None = None) -> None:
        """Stores the deferred writes and then these. `specs` has the new children, by their index in `writes`."""
        items, done = [_encode(write) for write in writes], 0
        with self._lock:
            self._seal()
            deferred_count = self._stored_count + len(self._unsent)
        while True:
            with self._lock:
                deferred = self._unsent[:_WRITE_STEPS] if self._stored_count < deferred_count else []
                if not deferred and done == len(items):
                    return
                earlier = self._sending if deferred else None
                if not earlier:
                    batch = _first_batch(deferred + items[done : done + _WRITE_STEPS])
                    carried = min(len(deferred), len(batch))
                    start, done = done, done + len(batch) - carried
                    reply: Future[dict[str, Any]] = new_future()
                    if carried:
                        self._sending = reply
            if earlier:
                await wait_at_most(earlier, None)
                continue
            children = [specs[i] for i in range(start, done) if i in specs] if specs else []
            await self._reply(self._send(_steps_member(batch), children, reply, carried), name)
            if done < len(items):
                self.raise_if_stopped()

    async def write_alone(self, name: str, writes: Sequence[Write]) -> dict[str, Any]:
        """Without the deferred writes, the node accepts a step's outcome even from an attempt that has ended."""
        return await self._reply(self._send(_steps_member(map(_encode, writes))), name)

    def post(self, write: Write) -> Future[dict[str, Any]]:
        """Like `write_alone`, but it neither waits nor acts on a refusal."""
        return self._send(_steps_member([_encode(write)]))

    def report_running(self, seconds: Mapping[str, float]) -> None:
        """Tells the node how long these steps have been running. The next report makes up for one that is lost."""
        if not self.stopping.is_set():
            steps = ({"kind": "run", "name": x, "op": "running", "execution_time": y} for x, y in seconds.items())
            self.store.send(self._item(_steps_member(map(encode, steps))), _ONE_TRY, ())

    def _item(self, members: bytes) -> bytes:
        attempt = self._attempt
        pin = b'"pin":true,' if attempt.get("pins") else b""
        return b'{"id":%s,"token":%s,%s%s}' % (encode(attempt["id"]), encode(attempt["token"]), pin, members)

    def hold(self, name: str, ended: Future[Any]) -> None:
        """Keeps the cluster from undoing a step while its function outlives its timeout or its attempt."""

        def renew() -> None:
            write = {"kind": "run", "name": name, "op": "update"}
            while wait([ended], _RENEW_SECONDS).not_done:
                self.post({**write, "duration": HOLD_SECONDS})
            with self._lock:
                self._holds[name] -= 1
                is_last = not self._holds[name]
            if is_last:
                self.post({**write, "duration": 0})

        with self._lock:
            self._holds[name] += 1
        threading.Thread(target=renew, name="overwatch-hold", daemon=True).start()

    def raise_if_stopped(self) -> None:
        if self.stopping.is_set():
            raise asyncio.CancelledError

    def _send(
        self, members: bytes, specs: Sequence[TaskSpec] = (), reply: Future[Any] | None = None, deferred: int = 0
    ) -> Future[dict[str, Any]]:
        """The reply updates the records, and the attempt outlasts the request, even if the caller is cancelled."""
        settled = reply or new_future()

        def settle(response: Future[dict[str, Any]]) -> None:
            error = response.exception()
            with self._lock:
                if deferred:
                    self._sending = None
                if not error:
                    del self._unsent[:deferred]
                    self._stored_count += deferred
                    self._remember(response.result()["steps"])
            if error:
                settled.set_exception(error)
            else:
                settled.set_result(response.result())
            self.leave()

        response = self.store.send(self._item(members), self.stopping, specs)
        self.enter()
        response.add_done_callback(settle)
        return settled

    def _remember(self, records: Iterable[Record]) -> None:
        for record in records:
            self.newest_time = max(self.newest_time, record.get("finished_at") or "")
            if record["kind"] in ("value", "rollback"):  # they are no steps
                self.hook = record if record["kind"] == "rollback" else self.hook
                continue
            if record["kind"] == "signal":
                is_news = (place := (record["name"], record.get("position", 1))) not in self.signals
                self.signals[place] = record
            elif _is_older(record, known := self.records.get(key := key_of(record))):
                continue
            else:
                is_news = not known or known["status"] != record["status"]  # a poll repeats a record again and again
                self.records[key] = record
            if is_news:
                self._unmeasured.append(record)

    async def _reply(self, reply: Future[dict[str, Any]], name: str = "") -> dict[str, Any]:
        try:
            return await wait_for(reply)
        except Exception as error:
            if isinstance(error, ConflictError | NotFoundError) and (stop := self._stop()):
                if not self.stopping.was_made:
                    log_loss(self._attempt, f"the node refused its steps: {error}")
                stop("stale")
            self.raise_if_stopped()
            if isinstance(error, InvalidRequestError) and error.code != "unknown_type":
                if choice := next((x for x in error.errors if _HOLDING_FIELD.search(x.get("field", ""))), None):
                    raise ReplayError(choice["message"]) from error
                subject = f"step {name!r}" if name else "a step"
                raise NonRetryableError(f"the node refused {subject}: {error}") from error
            raise

    # What the attempt must outlast

    def enter(self) -> None:
        with self._lock:
            self._active += 1

    def leave(self) -> None:
        with self._lock:
            self._active -= 1
            while self._idle_waiters and not self._active:
                self._idle_waiters.pop().set_result(None)

    async def until_idle(self) -> None:
        with self._lock:
            if not self._active:
                return
            idle: Future[None] = new_future()
            self._idle_waiters.append(idle)
        await wait_for(idle)


def is_refusal(error: BaseException) -> bool:
    """Whether it is the error for a write that the node has refused."""
    return type(error) is NonRetryableError and isinstance(error.__cause__, InvalidRequestError)


def _is_older(record: Record, known: Record | None) -> bool:
    """Replies may overtake each other."""
    if known is None or record["status"] == known["status"]:
        return False
    return bool(record["status"] == "waiting" or (record["kind"] == "run" and known["status"] == "completed"))


def _encode(write: Write) -> bytes:
    return write if isinstance(write, bytes) else encode(write)


def _steps_member(writes: Iterable[bytes]) -> bytes:
    return b'"steps":[%s]' % b",".join(writes)


def _first_batch(writes: list[bytes]) -> list[bytes]:
    size = 0
    for count, write in enumerate(writes, 1):
        size += len(write)
        if count == _WRITE_STEPS or size > _WRITE_BYTES:
            return writes[:count]
    return writes
