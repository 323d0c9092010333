"""The durable steps of one attempt: what each call of the context stores, and what it returns in a replay.

The logic is written once, as coroutines. On an event loop the caller awaits them. Elsewhere they block instead of
suspending, and `run_inline` completes them; see `_bridge`.
"""

from __future__ import annotations

import asyncio
import contextlib
import copy
import functools
import inspect
import itertools
import logging
import math
import threading
import time
import weakref
from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping, Sequence
from concurrent.futures import Future
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone
from typing import Any, Literal, NamedTuple

from ._bridge import call_any, on_event_loop, pause, run_inline
from ._duration import compact_duration
from ._errors import (
    ChildFailedError,
    ConversionError,
    InvalidRequestError,
    NonRetryableError,
    OverwatchError,
    SignalTimeoutError,
    Suspended,
    describe,
    encode_result,
)
from ._kept_handlers import FEWEST_RECORDS, Keeper
from ._spec import Duration, TaskSpec
from ._step_arguments import Arguments
from ._step_backoffs import Backoffs
from ._step_defaults import Defaults
from ._step_defers import Defers
from ._step_earlier import SUPPORT_MARK, EarlierChildren
from ._step_errors import ReplayError, causes, leaves
from ._step_finally import describe_cut_off, is_cut_off
from ._step_function import Execution, Policy
from ._step_history import ABANDONED, History, Key, Record, StepStore, is_refusal, key_of, note_of
from ._step_mistakes import is_programming_error, owes_undo
from ._step_mode import choose_rules
from ._step_names import Item, changed_arguments, check_name, derived_name
from ._step_order import Call, Order, current_branch
from ._step_place import HandlerRun, Place, in_handler, place_in, run_of
from ._step_renames import LookAhead, RenameCheck, Suspect, copy_of_json, may_have_had_effect
from ._step_rules import Branch, Rules, warn_once
from ._step_run import StepRun
from ._step_signals import Signals, UnfitSignal
from ._step_undos import (
    DryRun,
    FoundUndo,
    Unknown,
    check_deferred,
    check_undo_by_key,
    is_undo_owed,
    takes_result,
    unset_variable,
)
from ._step_values import Publications
from ._stop_request import StopRequest
from ._text import digest
from ._tracebacks import traceback_of
from ._values import Reading, to_json

_DRY_RUN_GRACE_SECONDS = 1.0  # for branches that await something other than a step before they reach their undo
_LISTED_NAMES = 10
_SENDER_MARK = "mark", "sender"  # see `HandlerRun`
_HOLD = {"kind": "hold", "name": "hold"}
_HOOK_REGISTRATION = {"kind": "rollback", "name": "rollback", "op": "begin"}

_logger = logging.getLogger("overwatch.worker")


@dataclass(frozen=True)
class Child:
    """A task that the running one has submitted. `name` is the name of its step."""

    id: str
    name: str
    _result_type: Any = field(default=Any, repr=False, compare=False)


class First(NamedTuple):
    """What ended `Context.wait_for_first`."""

    kind: Literal["signal", "child", "timeout"]
    name: str
    """The name of the signal, of the child's step, or of the call that timed out."""
    value: Any
    """The signal's data, the child's result, or None."""


class _Outcome(NamedTuple):
    value: Any = None
    error: Exception | None = None  # is raised
    failed: Sequence[Key] = ()  # the records that become final when the handler goes on
    winner: str = ""


@dataclass
class _Failure:
    """A failure that the handler has seen in this attempt, or a call that it has cancelled."""

    call: Call
    outcome: _Outcome
    calls_before: int
    was_final: bool  # an earlier attempt went on from it
    abandoned: list[Call] = field(default_factory=list)  # cancelled because of it


class Steps:
    """Thread-safe. `stop` is called when the node reports that the attempt has ended, and `warn` with a topic."""

    def __init__(
        self,
        attempt: Mapping[str, Any],
        store: StepStore,
        stopping: StopRequest,
        stop: weakref.WeakMethod[Callable[[str], None]],
        warn: weakref.WeakMethod[Callable[[str, str], None]],
    ) -> None:
        self.history = History(attempt, store, stopping, stop)
        self.threads: set[int] = set()  # that run the function of a step
        self.undoable_runs: dict[Future[None], str] = {}  # see `StepRun`
        self.keeper: Keeper | None = None
        self.in_transaction: Callable[[], bool] = bool  # middleware may set it
        self._drain: tuple[float, float] | None = None  # when half of the worker's drain has passed, and all of it
        self._longest_step = 0.0  # seconds, in this process
        self._has_skipped = False  # a step, for the drain
        self.has_hook = False  # the handler has a rollback hook
        self.clock: Callable[[], float] = time.time
        self.rules: Rules  # `choose_rules` sets it
        self.unreached: list[Key] = []  # the stored steps that the handler has ended without
        self.renames = RenameCheck(self.history)
        self._owed_marks: list[Record] = []  # they are stored only if the handler makes a call
        self._defaults = Defaults(self.history, self._owed_marks)
        self._attempt = attempt
        self._warn_method = warn
        self._lock = threading.Lock()
        self._start(None)

    def _start(self, dry_run: DryRun | None) -> None:
        """Prepares a run of the handler from its top, apart from its rules."""
        records = self.history.records
        self.order = Order(self.history, _DRY_RUN_GRACE_SECONDS if dry_run else 0, is_dry=bool(dry_run))
        self.uncalled = {key: x["number"] for key, x in records.items() if _is_of_a_call(x)}  # in ascending order
        self._backoffs = Backoffs(self.history)
        self.defers = Defers()
        self._publications = Publications(self.history)
        self._reached = 0  # the highest number of a stored record whose call was made
        self._loose_submit = ""  # the type of a task that the handler has submitted before its first call
        self._has_abandoned = False
        self._arguments: Arguments | None = None
        self._earlier = EarlierChildren(records) if SUPPORT_MARK in records else None
        self._dry_run = dry_run
        self._run: HandlerRun | None = None
        self._main_branch: object = None
        self._main_thread = 0
        self._repeats = bool(self.uncalled)
        self._unawaited: dict[Call, None] = {}
        self._calls = 0
        self._groups = itertools.count(1)
        self._signals = Signals(self.order)
        self._unfit: UnfitSignal | None = None
        self._versions: dict[str, int] = {}
        self._failures: list[_Failure] = []
        self._last_failure: _Failure | None = None  # unless a call was made or delivered since
        self._missing_keys: list[BaseException] = []  # the errors of that class that steps have raised
        self._continuation: bytes | None = None

    def _restart(self, dry_run: DryRun | None) -> None:
        self._start(dry_run)
        self.rules.restart()

    @property
    def suspended(self) -> bool:
        return bool(self.order.stay) or (self.order.halted and not self._dry_run and not self.order.divergence)

    @property
    def took_signal(self) -> bool:
        return self._signals.has_received

    @property
    def has_left(self) -> bool:
        """Whether a suspended task has a step to run at once, on a worker that is not draining."""
        return self._has_skipped and not self._continuation

    @property
    def replaying(self) -> bool:
        """Whether the calling code has already run in an earlier attempt."""
        if place_in(self.history):
            return False
        return bool(self._dry_run or self._repeats) and self._main_branch is not None and not self.order.closed

    @property
    def _is_behind(self) -> bool:
        """Whether an earlier attempt has got further. Unlike `replaying`, it errs towards true."""
        with self._lock:
            newest = next(reversed(self.uncalled.values()), 0)
        return newest > (self._reached if self.order.is_sequential else 0) or self.order.owes_deliveries

    @property
    def _newest_uncalled(self) -> int:
        """The number of the newest stored step, sleep, wait or child that the handler has not called, or 0."""
        with self._lock:
            return next((number for (kind, _), number in reversed(self.uncalled.items()) if kind != "mark"), 0)

    @property
    def _repeats_stored_work(self) -> bool:
        """Whether the caller is before the newest stored record. Another branch may have called that one already."""
        newest, order = self._newest_uncalled, self.order
        return newest > self._reached or bool(newest and order.open_calls and order.owes_deliveries)

    # For the executor

    async def load(self) -> dict[str, Any]:
        """Reads the stored steps. For a rollback task it returns the payload of the task to roll back."""
        payload = await self.history.load()
        if self.history.records:
            self._start(None)
        return payload

    def choose_rules(self) -> None:
        self.rules = choose_rules(self.history, self._owed_marks)

    async def choose_values(
        self, handler: Callable[[], object], payload: dict[str, Any], annotations: Mapping[str, Any]
    ) -> None:
        """`annotations` are those of the arguments that the handler converts."""

        async def count_unreached() -> int:
            records, arguments = copy.deepcopy(self.history.records), dict(payload)  # the handler may change them
            with contextlib.suppress(TypeError):  # middleware has added what cannot be copied
                payload.update(copy.deepcopy(payload))
            await self.replay(handler, DryRun(None, True, ends_early=True))
            count = len(self.uncalled)
            self.history.records.update(records)
            payload.clear()
            payload.update(arguments)
            self._restart(None)
            return count

        await self.rules.choose_values(payload, annotations, bool(self.uncalled), count_unreached)

    def restore(self, data: Any, annotation: Any, what: str, wait: str = "", was_delivered: bool = False) -> Any:
        """Converts stored data, or the signal that `wait` took. Every attempt would get the same error."""
        if self.rules.has_plain_values or annotation is Any:
            return data
        refuses = functools.partial(self._refuses_ambiguity, wait, was_delivered) if wait else None
        is_new_signal = bool(wait) and self.rules.holds_for_signals and not (was_delivered or self._has_passed(wait))
        orders_sets = functools.partial(self.rules.orders_sets, bool(self.uncalled))
        reading = Reading(orders_sets, refuses, None, self.rules.keeps_strings, is_new_signal)
        try:
            return self._defaults.read(data, annotation, what, reading, f"{what} {wait}")
        except ConversionError as error:
            if wait and not self.rules.holds_for_signals:
                raise NonRetryableError(str(error)) from None
            raise (self._refuse_signal(error, wait, is_new_signal) if wait else self._refuse(str(error))) from None

    def _has_passed(self, wait: str) -> bool:
        """Whether an earlier attempt has gone on from the wait, which may have left no entry in the journal."""
        return self.order.is_sequential and self._newest_uncalled > self.history.records["wait", wait]["number"]

    def _refuse_signal(self, error: ConversionError, wait: str, is_new: bool) -> Exception:
        fix = "deploy a handler that accepts it, then retry the task"
        if not is_new:
            return self._refuse(f"{error}. An earlier attempt has accepted the signal; {fix}")
        refusal = self._refuse(
            f"{error}. The signal stays queued; {fix}. If the signal is wrong, retry the task with `force`: that sets "
            "this signal aside unless it fits by then, and logs its data"
        )
        self._unfit = self._unfit or UnfitSignal(refusal, self.history.records["wait", wait])
        return refusal

    def _refuses_ambiguity(self, wait: str, was_delivered: bool, is_exact: bool) -> bool:
        is_first_reading = is_exact and not (was_delivered or self.uncalled)
        return self.rules.refuses_ambiguity(wait, is_first_reading, bool(self._dry_run))

    def execution(self) -> Execution:
        return Execution(self.history.stopping, self.threads)

    async def hold_after(self, error: BaseException, log: Callable[[str], None]) -> bool:
        """Asks the node to hold the task if the error is a mistake in the code, which must not start the undos.

        Raises `Suspended` if the node has set aside the signal that is the cause, and queues the task for a replay.
        """
        history = self.history
        if self.suspended or history.stopping.is_set():
            return False
        is_mistake = any(isinstance(x, ReplayError) for x in leaves(error))
        is_covered = self._attempt.get("on_exhausted") == "hold" and any(map(is_refusal, causes(error).values()))
        if not (is_covered or (is_mistake and self._has_steps())):
            return False
        unfit = self._unfit if self._unfit and self._unfit.refusal is self.order.divergence else None
        writes = unfit.writes if unfit else [_HOLD]
        reply = await history.write_alone("hold", [*self._hook_writes(), *writes])
        if unfit and reply["steps"][-1]["status"] == "waiting":
            log(unfit.describe())
            self.order.divergence = None
            raise self.order.halt() from None
        return True

    def spares_undos(self, error: BaseException) -> bool:
        """Whether the task is to be held if the error ends its last attempt."""
        history = self.history
        if not (is_programming_error(error, self._missing_keys) and owes_undo(list(history.records.values()))):
            return False
        return not (self.suspended or self.order.divergence or history.stopping.is_set())

    async def request_hold(self) -> None:
        """The node ignores it if the task gets another attempt."""
        await self.history.write_alone("hold", [_HOLD])

    async def postpone_hook(self) -> None:
        """Leaves the rollback hook to a rollback task."""
        if writes := self._hook_writes():
            await self.history.write_alone("rollback", writes)

    def _has_steps(self) -> bool:
        return bool(self._earlier) or any(kind != "mark" for kind, _ in list(self.history.records))

    def _hook_writes(self) -> list[Record]:
        """A task that ends while it waits or is held has no attempt that could call the hook."""
        return [_HOOK_REGISTRATION] if self.has_hook and not self.history.hook else []

    async def run_defers(self) -> None:
        """For a handler that has returned. The cluster gives what is left to a rollback task."""
        if self.defers.are_delayed(self.history):
            return
        try:
            failure = await self.defers.run(self.history, self.execution)
        except asyncio.CancelledError:
            if self.history.stopping.reason == "shutdown":
                return
            raise
        if failure:
            name, error = failure
            _logger.error("the deferred function %r failed; a rollback task repeats it\n%s", name, traceback_of(error))

    def on_drain(self, ends_at: float) -> None:
        self.keeper = None
        self._drain = (time.monotonic() + ends_at) / 2, ends_at

    def _may_be_cut_off(self) -> bool:
        """Whether the drain might end during a step that begins now."""
        if not (self._drain and self.rules.leaves_a_drain):
            return False
        half_at, ends_at = self._drain
        return time.monotonic() >= min(half_at, ends_at - self._longest_step)

    def on_stop(self) -> None:
        for ended, name in list(self.undoable_runs.items()):
            self.history.hold(name, ended)
        self.order.wake_all()

    async def run_handler(self, handler: Callable[[], object], payload: dict[str, Any]) -> Any:
        """Runs the handler, and then waits until every step that it has started is stored."""
        try:
            result = await self._call_checked(handler, payload)
        except BaseException as error:
            await self._end(error)
            raise
        self.order.divergence = self.order.divergence or self.order.suspicion
        await self._end(None)
        for call in self._unawaited:
            raise self._refuse(f"step {call.name!r} was not awaited; on an event loop, write `await` before the call")
        await self._report_unreached()
        return result

    async def _call_checked(self, handler: Callable[[], object], payload: dict[str, Any]) -> Any:
        """Starts the handler again after each call that had to be checked for a rename."""
        original = copy_of_json(payload) if self.uncalled else None

        async def rewind() -> None:
            await self.history.until_idle()
            await self.history.reload()
            if original is not None:
                payload.clear()
                payload.update(copy_of_json(original))

        while True:
            try:
                result = await self._call_handler(handler)
            except BaseException:
                if not self.renames.suspect:
                    raise
            if not (suspect := self.renames.suspect):
                return result
            await self._look_ahead(suspect, handler, rewind)

    async def _look_ahead(
        self, suspect: Suspect, handler: Callable[[], object], rewind: Callable[[], Awaitable[None]]
    ) -> None:
        async def replay(run: LookAhead) -> None:
            await rewind()
            await self.replay(handler, run)
            run.is_halted = self.order.halted
            self.history.raise_if_stopped()

        try:
            if not (problem := await self.renames.look_ahead(suspect, replay)):
                await rewind()
        finally:
            self.renames.suspect = None
            self._restart(None)
        if problem:
            raise self._refuse(problem)

    async def _report_unreached(self) -> None:
        """A step whose name or item has changed has had its effect twice."""
        history = self.history
        if history.stopping.voids_result:
            return
        self.unreached = [key for key in self.uncalled if may_have_had_effect(history.records[key])]
        if self.unreached:
            _logger.warning("%s", self.describe_unreached())
            await history.write("", [{"kind": x, "name": name, "op": "unreached"} for x, name in self.unreached])

    def describe_unreached(self) -> str:
        names = ", ".join(repr(name) for _, name in self.unreached[:_LISTED_NAMES])
        more = f" and {len(self.unreached) - _LISTED_NAMES} more" if len(self.unreached) > _LISTED_NAMES else ""
        return (
            f"the handler ended without reaching the stored steps {names}{more}. If a name or an item has changed, "
            "its effect was repeated; make such changes behind `ctx.version`"
        )

    async def _call_handler(self, handler: Callable[[], object]) -> Any:
        async def resolve(awaitable: Awaitable[Any]) -> Any:
            self._main_branch = current_branch()  # it may have got an event loop of its own
            return await awaitable

        self._main_branch, self._main_thread = current_branch(), threading.get_ident()
        place, dry_run = Place(self.history, "handler", self.history.scope, {}, set()), self._dry_run
        sender = self.history.records.get(_SENDER_MARK, {}).get("result", "")
        lacks_steps = not (sender or self._has_steps())
        self._run = HandlerRun(place, bool(dry_run and dry_run.is_muted), bool(dry_run), lacks_steps, sender)
        with in_handler(self._run):
            value = handler()
            return await call_any(resolve, value) if inspect.isawaitable(value) else value

    async def _end(self, error: BaseException | None) -> None:
        order, history = self.order, self.history
        undelivered = [key for call in order.open_calls if not call.entry for key in call.keys if key[0] == "wait"]
        order.closed = True
        order.wake_all()
        await history.until_idle()
        history.release()
        failures, self._failures, self._last_failure = self._failures, [], None
        if order.stay:  # the attempt has ended already
            raise order.halt() from None
        if order.divergence:
            raise order.divergence
        if order.halted:  # whatever the handler has made of it
            try:
                await self._prepare_suspension()
            except Exception as refusal:
                raise order.diverge(refusal) from refusal.__cause__
            raise Suspended from None
        if history.stopping.was_made if error else history.stopping.voids_result:
            return
        if error:
            self._reopen(failures)
            if not self._is_behind:
                self._publications.release()
            # Until its delivery is stored, a signal counts as untaken, and a successor would fail on it again.
            await (history.write("", []) if self._signals.has_received else history.flush())
        else:
            self._abandon_waits(undelivered)  # so that the node lists their signals
            if self._publications.release() or self._has_abandoned:
                await history.flush()

    async def _prepare_suspension(self) -> None:
        history = self.history
        self._publications.release()
        if self._continuation:
            await self._report_unreached()
            if failure := await self.defers.run(history, self.execution):
                raise failure[1]
            await history.write("continue", [self._continuation])
        else:
            await (history.write("", writes) if (writes := self._hook_writes()) else history.flush())

    def _reopen(self, failures: Iterable[_Failure]) -> None:
        """A failure is final only if the handler went on from it."""
        for failure in failures:
            call, outcome = failure.call, failure.outcome
            if failure.calls_before == self._calls and not failure.was_final:
                self.history.reopen(call.label, outcome.failed, call.contested)
                for other in failure.abandoned:
                    self.history.reopen(other.label, (), True)

    async def replay(self, handler: Callable[[], object], dry_run: DryRun) -> str:
        """Runs the handler without running a step, until it has reached what `dry_run` wants. Returns how it ended."""
        self._restart(dry_run)
        try:
            dry_run.result = await self._call_handler(handler)
            ending = "returned without it"
        except BaseException as error:
            ending = f"ended with {describe(error)}"
            dry_run.error = None if isinstance(error, Suspended) else error
        if self.order.halted:
            ending = "stopped at a step that had not finished"
        deadline = time.monotonic() + (0 if self.order.halted else _DRY_RUN_GRACE_SECONDS)
        while dry_run.wanted and not self.history.stopping.is_set() and time.monotonic() < deadline:
            await pause(_DRY_RUN_GRACE_SECONDS / 20)
        self.order.closed = True
        self.order.wake_all()
        return ending

    # For the context. Each returns its value, or on an event loop an awaitable for it.

    def step(
        self,
        name: str,
        function: Callable[[], object],
        item: Item,
        undo: Callable[..., object] | None,
        undo_by_key: Callable[[], object] | None,
        policy: Policy,
        annotation: Any,
    ) -> Any:
        if not callable(function):
            raise TypeError(f"step {name!r} needs a function, such as `lambda: charge(order)`, not {function!r}")
        gets_result = bool(undo and takes_result(name, undo))
        if undo_by_key:
            check_undo_by_key(name, undo_by_key)
        self._check_place(name)
        if self.rules.pins_variables and (variable := unset_variable(undo) or unset_variable(undo_by_key)):
            fix = "assign it before the step, or let `undo` take the step's result as its argument"
            raise self._refuse(f"the undo of step {name!r} reads {variable!r}, which has no value yet; {fix}")
        name, note = self._name_step(name, item, function, is_defer=False)
        call, records, key = self._new_call("run", name, [("run", name)], note), self.history.records, ("run", name)
        error: Exception | None = None

        def result() -> Any:
            step = records[key]
            data = copy.deepcopy(step["result"]) if self._dry_run else step["result"]  # the handler may change its own
            is_completed = step["status"] == "completed"
            return self.restore(data, annotation, f"the result of step {name!r}") if is_completed else None

        async def prepare() -> None:
            nonlocal error
            step = records.get(key)
            if self._dry_run:
                call.is_stuck = bool(step and (step["status"] == "started" or note_of(step).get("tries")))
            elif not step or not (step["status"] == "completed" or step.get("final")):
                if self._may_be_cut_off():  # the handler unwinds when its other steps have ended
                    call.is_stuck = self._has_skipped = True
                    return
                self.order.forget_entry(call)
                self._before_effect()
                shared = self.history, self.order, self.rules, self._backoffs, self.threads, self.undoable_runs
                defer = self.defers.newest(self.history)
                run = StepRun(*shared, call, function, undo or undo_by_key, policy, annotation, note, defer)
                error = await run.run()
                self._longest_step = max(self._longest_step, run.seconds)

        def outcome() -> _Outcome:
            if (step := records[key])["status"] == "completed":
                return _Outcome(result())
            try:
                return _Outcome(None, self.rules.error_of(step, error), [key])
            except ReplayError as refusal:  # the error may end the attempt, but the handler cannot go on from it
                self.order.suspicion = refusal
                return _Outcome(None, error or refusal, [key])

        def found_undo() -> FoundUndo | None:
            rules = self.rules
            if undo and records[key]["status"] == "completed":
                return FoundUndo(undo, (result(),) if gets_result else (), rules.pins_variables)
            return FoundUndo(undo_by_key, (), rules.pins_variables) if undo_by_key else None

        if (undo or undo_by_key) and self._dry_run and self._dry_run.wanted and name in self._dry_run.wanted:
            self._dry_run.undos[name] = found_undo()
            self._dry_run.wanted.remove(name)
            if not (self._dry_run.wanted or self._dry_run.defers):
                self.order.halt()  # the code after the last undo does not run
        return self._perform(call, prepare, outcome)

    def defer(self, name: str, function: Callable[[], object], item: Item) -> Any:
        self._check_place(name)
        check_deferred(name, function)
        if variable := unset_variable(function):
            fix = "assign it first, or call `defer` after the step that returns it"
            raise self._refuse(f"the deferred function {name!r} reads {variable!r}, which has no value yet; {fix}")
        name, note = self._name_step(name, item, function, is_defer=True)
        call, dry_run = self._new_call("run", name, [("run", name)]), self._dry_run
        self.defers.add(name, function, item is not None)
        if dry_run and dry_run.wanted and name in dry_run.wanted:
            dry_run.wanted.remove(name)
            dry_run.defers.append(name)

        async def prepare() -> None:
            if ("run", name) not in self.history.records:
                self.order.forget_entry(call)
                write = {"kind": "run", "name": name, "undo": "defer", "defer": True}
                await self.history.write(name, [{**write, **({"note": note} if note else {})}])

        return self._perform(call, prepare, _Outcome)

    def publish(self, name: str, value: object) -> Any:
        is_in_step = bool((place := place_in(self.history)) and place.key)
        if not is_in_step:
            self._check_place(name)
        is_dry, what = bool(self._dry_run and not is_in_step), f"the published value {name!r}"
        try:
            check_name(name)
            encode_result(data := None if is_dry else to_json(value, what), what)
        except (ConversionError, NonRetryableError) as error:
            raise self._refuse(str(error)) from None

        async def store() -> None:
            if not is_dry:
                self._publications.add(name, data, self._is_behind)
                await self.history.flush(name)

        async def store_in_step() -> None:
            self.history.raise_if_stopped()
            try:
                await self.history.write(name, [self._publications.write_in_step(name, data)])
            except NonRetryableError as error:  # the node has refused the write
                raise self._refuse(str(error)) from error.__cause__

        if not is_in_step:
            return self._aside(name, store, is_a_call=False)
        if on_event_loop():
            return store_in_step()
        run_inline(store_in_step())
        return None

    def now(self, given: str, item: Item) -> Any:
        key = "mark", derived_name("now:", self._name("now", given, item)[0])

        async def read() -> datetime:
            if key not in self.history.records:
                if self._dry_run:
                    return datetime.fromtimestamp(self.clock(), timezone.utc)
                await self.history.write(given, [{"kind": "mark", "name": key[1]}])
            return datetime.fromisoformat(self.history.records[key]["started_at"].replace("Z", "+00:00"))

        return self._aside(given, read, is_a_call=True)

    def cancel_child(self, child: Child) -> Any:
        if not (self._dry_run or isinstance(child, Child)):
            raise TypeError(f"cancel_child needs what `ctx.submit` has returned, not {child!r}")
        self._check_place("cancel_child")

        async def cancel() -> None:
            if not (self._dry_run or self.history.has_ended(("child", child.name))):
                write = {"kind": "child", "name": child.name, "op": "cancel", "final": True}
                await self.history.write(child.name, [write])

        return self._aside("cancel_child", cancel, is_a_call=True)

    def sleep_until(self, name: str, when: datetime, item: Item) -> Any:
        if isinstance(when, datetime) and when.utcoffset() is not None:
            return self.sleep(name, math.ceil((when.timestamp() - self.clock()) * 1000) / 1000, item)
        if isinstance(when, Unknown):
            return self.sleep(name, 0, item)
        raise self._refuse(f"sleep_until {name!r} has the time {when!r}; give a datetime with a time zone")

    def note_submit(self, task_type: str, may_repeat: bool) -> None:
        """The handler is about to submit a task through a client, outside its steps."""
        if not (may_repeat or self._attempt.get("rollback_of") or self.order.closed) and self._repeats_stored_work:
            raise self._refuse(
                f"the handler submits a task of the type {task_type!r} outside a step, and unless the call is new, "
                "this task has already submitted it; put `ctx.submit` behind `ctx.version`, then retry the task: "
                f"`if ctx.version({task_type!r}): ctx.submit({task_type!r}, task.spec(...))`"
            )
        self._loose_submit = task_type
        if self._calls or self._has_steps():
            self._warn_of_submit()

    def sleep(self, name: str, duration: Duration, item: Item) -> Any:
        name, note = self._name("sleep", name, item)
        call = self._new_call("sleep", name, [], note)
        return self._wait(call, [self._timer("sleep", name, duration, note)], _Outcome)

    def wait_for_signal(self, signal: str, timeout: Duration | None, annotation: Any, item: Item) -> Any:
        write = self._signal_wait(*self._name("wait", signal, item), signal, timeout)
        call = self._new_call("wait", write["name"], [], note_of(write))
        return self._wait(call, [write], lambda: self._received(call, call.keys[0], signal, annotation))

    def wait_for_first(
        self, name: str, signals: Mapping[str, Any], children: Sequence[Child], timeout: Duration | None, item: Item
    ) -> Any:
        """`signals` has the type of each signal's data."""
        if not (signals or children or timeout is not None):
            raise ValueError(f"wait_for_first {name!r} has nothing to wait for; give it signals, children or a timeout")
        given, (name, note) = name, self._name("sleep", name, item)
        writes = [self._child_wait(child.name, next(self._groups)) for child in children]
        for signal in signals:
            check_name(signal)
            with self._checked():
                self.rules.check_items("wait", f"{given}:{signal}", bool(note))
            wait = self.rules.names.take("wait", derived_name(name, f":{signal}"))
            base = {"base": f"{given}:{signal}"} if note else {}
            writes.append(self._signal_wait(wait, {"first": True, **base}, signal, None))
        if timeout is not None:
            writes.append(self._timer("sleep", name, timeout, note))
        call, records, order = self._new_call("first", name, [], note), self.history.records, self.order
        call.needs_all = False

        def outcome() -> _Outcome:
            ended = {":".join(key): key for key in call.keys if self.history.has_ended(key)}
            winner = call.entry.detail if call.entry else min(ended, key=lambda x: order.arrival(records[ended[x]]))
            if winner not in ended:
                fix = "keep the former call behind `ctx.version`"
                raise self._refuse(f"wait_for_first {name!r} no longer waits for its winner {winner!r}; {fix}")
            key = ended[winner]
            self._abandon_waits(x for x in call.keys if x != key)
            if key[0] == "sleep":
                return _Outcome(First("timeout", name, None), failed=[key], winner=winner)
            if key[0] == "wait":
                signal = records[key]["signal"]
                received = self._received(call, key, signal, signals[signal])
                return received._replace(value=First("signal", signal, received.value), winner=winner)
            result = self._result(next(child for child in children if child.name == key[1]))
            return result._replace(value=First("child", key[1], result.value), winner=winner)

        return self._wait(call, writes, outcome)

    def submit(self, name: str, spec: TaskSpec, item: Item, undo_with_parent: bool) -> Any:
        write, spec, changes = self._new_child(name, spec, item, undo_with_parent)
        call = self._new_call("submit", write["name"], [key := ("child", write["name"])], write["note"])

        async def prepare() -> None:
            call.keys = []  # it does not wait for the child
            await self._report_changes(call, changes)
            if key not in self.history.records:
                self.order.forget_entry(call)
                self._before_effect()
                await self.history.write(call.name, [self._with_task(write, spec)], {0: spec})

        def outcome() -> _Outcome:
            return _Outcome(Child(self.history.records[key]["child"], call.name, spec._result_type))

        return self._perform(call, prepare, outcome)

    def call(self, name: str, spec: TaskSpec, item: Item, undo_with_parent: bool) -> Any:
        write, spec, changes = self._new_child(name, spec, item, undo_with_parent)
        child = Child("", write["name"], spec._result_type)
        write |= self._child_wait(child.name, next(self._groups))
        call = self._new_call("child", child.name, [], write["note"])
        return self._wait(call, [write], lambda: self._result(child), [spec], changes)

    def map(
        self, name: str, given: Iterable[TaskSpec], return_exceptions: bool, item: Item, undo_with_parent: bool
    ) -> Any:
        undo: Record = {"undo": "child"} if undo_with_parent else {}
        (name, note), group = self._name("child", name, item), next(self._groups)
        settled = [self._settle(f"{name}[{i}]", spec) for i, spec in enumerate(given)]
        specs, fingerprints = [spec for spec, _ in settled], [fingerprint for _, fingerprint in settled]
        entry = self.history.entries.get(label := f"map:{name}")
        may_repeat = label in self.history.taken_over and (self._earlier or undo)
        delivered = bool(entry and entry.detail != ABANDONED and not may_repeat)
        with self._checked():
            if self._earlier:
                names, changes = self._earlier.pair(name, fingerprints, delivered)
            else:
                names, changes = self.rules.names.pair(name, fingerprints, delivered), []
        notes = ({**note, "args": fingerprint} for fingerprint in fingerprints)
        writes = [{**self._child_wait(x, group), **undo, "note": y} for x, y in zip(names, notes, strict=True)]
        children = [Child("", x, spec._result_type) for x, spec in zip(names, specs, strict=True)]
        call = self._new_call("map", name, [], note)
        return self._wait(call, writes, lambda: self._results(children, return_exceptions), specs, changes)

    def wait_for_child(self, child: Child) -> Any:
        return self._wait_for_children([child], child.name, lambda: self._result(child))

    def wait_for_children(self, children: Iterable[Child], return_exceptions: bool) -> Any:
        listed = list(children)
        return self._wait_for_children(listed, "wait_for_children", lambda: self._results(listed, return_exceptions))

    def version(self, name: str, latest: int) -> int:
        if not isinstance(latest, int) or latest < 1:
            raise ValueError(f"the latest version of {name!r} is {latest!r}; give an integer from 1")
        self._check_place(name, writes=False)
        self.order.raise_if_ended()
        if name not in self._versions:
            key = "mark", derived_name("version ", name)
            self.uncalled.pop(key, None)
            if key in self.history.records:
                self._versions[name] = self.history.records[key]["result"]
            else:
                self._versions[name] = 0 if self.uncalled else latest
                if not self._dry_run:
                    self.history.defer({"kind": "mark", "name": key[1], "result": self._versions[name]})
        if (version := self._versions[name]) > latest:
            message = f"the task has version {version} of {name!r}, but this worker's code has only {latest}"
            raise self.order.diverge(ReplayError(f"{message}; deploy the newer code, then retry the task"))
        return version

    def continue_as_new(self, payload: Mapping[str, Any]) -> Any:
        self._check_place("continue")
        encoded = encode_result(payload, "the new payload")
        call = self._new_call("continue", "continue_as_new", [])
        call.comes_last = True

        async def prepare() -> None:
            pass

        def outcome() -> _Outcome:
            self._abandon_waits(key for other in self.order.open_calls for key in other.keys)
            records = list(self.history.records.values())
            if any(is_undo_owed(x) and not x.get("defer") for x in records) and not self._dry_run:
                problem = "`continue_as_new` drops the undos of earlier steps; pass on what a later undo has to revert"
                warn_once(self._attempt["task_type"], "dropped undos", problem)
            self._continuation = b'{"kind":"continue","name":"continue","result":%s}' % encoded
            raise self.order.halt()

        return self._perform(call, prepare, outcome)

    # Calls

    def _check_place(self, name: str, writes: bool = True) -> None:
        if (run := run_of(self.history)) and run is not self._run:  # a branch that has outlived it must have no effect
            raise asyncio.CancelledError
        if place := place_in(self.history):
            raise self._refuse(f"step {name!r} is called inside {place.description}; call it from the handler")
        if self._dry_run:
            return
        if writes and self.rules.refuses_transactions and self.in_transaction():
            with self._checked():
                raise ReplayError(
                    f"step {name!r} is called inside a database transaction, which a suspension or a failure rolls "
                    "back while the step stays stored; open the transaction inside the step"
                )
        with self._lock:
            while self._owed_marks:
                self.history.defer(self._owed_marks.pop(0))

    def _warn(self, topic: str, message: str) -> None:
        if warn := self._warn_method():
            warn(topic, message)

    def _warn_of_submit(self) -> None:
        self._warn(
            "submit",
            f"the handler submits a task of the type {self._loose_submit!r} outside a step, so every replay submits "
            "it again; use `ctx.submit(name, task.spec(...))`, or submit it inside a step",
        )

    def _before_effect(self) -> None:
        if not self._is_behind:
            self._publications.release()

    def _refuse(self, message: str) -> Exception:
        return self.order.diverge(ReplayError(message))

    def _branch(self) -> Branch:
        if self._main_branch in (None, current_branch()):
            return "main"
        return "task" if threading.get_ident() == self._main_thread else "thread"

    @contextlib.contextmanager
    def _checked(self) -> Iterator[None]:
        try:
            yield
        except ReplayError as error:
            self.order.raise_if_ended()  # a handler that catches `Suspended` and repeats the call made no mistake
            self.order.diverge(error)
            raise

    def _name(self, kind: str, given: str, item: Item) -> tuple[str, Record]:
        """The name is taken when the call is made, not when it is awaited."""
        self._check_place(given)
        with self._checked():
            return self.rules.name(kind, given, item)

    def _name_step(self, given: str, item: Item, function: Callable[[], object], is_defer: bool) -> tuple[str, Record]:
        with self._checked():
            name, note = self.rules.name_step(given, item, function, self._branch())
            if (step := self.history.records.get(("run", name))) and bool(step.get("defer")) != is_defer:
                raise ReplayError(f"{name!r} is stored as a {'step' if is_defer else 'defer'}; use another name")
        return name, note

    def _new_call(self, kind: str, name: str, keys: list[Key], note: Record | None = None) -> Call:
        if self._loose_submit:
            self._warn_of_submit()
        call = Call(kind, name)
        call.note = note
        if self._dry_run:
            self._dry_run.note_call(call, self.order, self._branch() == "main")
        elif self.order.halted and not self.renames.suspect and is_cut_off(kind):
            self._warn("finally", describe_cut_off(name))
        elif self._run and (sender := self._run.note_step()):
            self.history.defer({"kind": "mark", "name": _SENDER_MARK[1], "result": sender})
        self._claim(call, keys)
        self._calls += 1
        self._last_failure = None
        self._unawaited[call] = None
        return call

    def _claim(self, call: Call, keys: list[Key]) -> None:
        call.keys = keys
        with self._lock:
            call.number = max((self.uncalled.pop(key, 0) for key in keys), default=0)
            self._reached = max(self._reached, call.number)
        if self._dry_run and call.number:
            self._dry_run.added += self._dry_run.guessed[len(self._dry_run.added) :]
            is_last = self.order.is_sequential and call.number > next(reversed(self.uncalled.values()), 0)
            if self._dry_run.ends_early and (not self.uncalled or (is_last and self._branch() == "main")):
                self.order.halt()

    def _perform(self, call: Call, prepare: Callable[[], Awaitable[None]], outcome: Callable[[], _Outcome]) -> Any:
        coroutine = self._complete(call, prepare, outcome)
        return coroutine if on_event_loop() else run_inline(coroutine)

    def _aside(self, name: str, action: Callable[[], Awaitable[Any]], is_a_call: bool) -> Any:
        """Performs what is not delivered in order. With `is_a_call`, it makes the errors before it final."""
        call = Call("aside", name)
        self._unawaited[call] = None
        if is_a_call:
            self._calls, self._last_failure = self._calls + 1, None
            self.history.release()

        async def perform() -> Any:
            del self._unawaited[call]
            self.order.is_sequential = self.order.is_sequential and self._branch() == "main"
            with self.order.interlude():
                if on_event_loop():
                    await asyncio.sleep(0)  # other branches start now, whether or not it has to write
                try:
                    return await action()
                except NonRetryableError as error:  # the node has refused the write
                    raise self._refuse(str(error)) from error.__cause__

        return perform() if on_event_loop() else run_inline(perform())

    async def _complete(
        self, call: Call, prepare: Callable[[], Awaitable[None]], read_outcome: Callable[[], _Outcome]
    ) -> Any:
        del self._unawaited[call]
        order, dry_run = self.order, self._dry_run
        is_main = self._main_branch in (None, current_branch())
        order.is_sequential = order.is_sequential and is_main
        is_unknown = dry_run and call.keys and not any(key in self.history.records for key in call.keys)
        order.open(call)
        self.history.release()
        try:
            if self.uncalled and is_main and not dry_run:
                self._check_for_rename(call)
            if dry_run and is_unknown:
                is_added = call.label not in self.history.left_open
                has_goal = dry_run.wanted or (self._is_behind if dry_run.defers else self.uncalled)
                call.comes_last = is_added and dry_run.may_guess and bool(has_goal)
            elif not (call.entry and call.entry.detail == ABANDONED):
                await prepare()
            if dry_run and dry_run.wanted and dry_run.skips_unfinished and self._is_unfinished(call):
                is_unknown, call.comes_last = True, dry_run.may_guess
                call.is_stuck = not call.comes_last
            elif dry_run and dry_run.defers and self._was_cut_off(call):
                call.is_stuck = True  # the code after it must not change the variables of the deferred functions
            elif dry_run and dry_run.stops_at(call, self._is_unfinished):
                call.is_stuck = True
                if order.is_sequential:  # no other branch is worth waiting for
                    raise order.halt()
            at_once = is_main and not (on_event_loop() and self._had_company(call))
            is_worth_keeping = self.keeper and not dry_run and len(self.history.records) >= FEWEST_RECORDS
            await order.wait_for_turn(call, at_once, self._wait_in_memory if is_worth_keeping else None)
            if dry_run and is_unknown:
                return dry_run.guess(call.name)
            if not (call.needs_all or call.entry or dry_run):
                await self._read_rival_signals(call)
            return self._deliver(call, read_outcome())
        except asyncio.CancelledError:
            if order.abandon(call):
                self._abandon_waits(call.keys)
                call.contested = True  # so that reopening it always writes an entry
                self._failures.append(_Failure(call, _Outcome(), self._calls, bool(call.entry)))
                if self._last_failure:
                    self._last_failure.abandoned.append(call)
            raise
        except ReplayError as error:
            if isinstance(error.__cause__, InvalidRequestError):  # the task waits to be forced
                order.diverge(error)
            raise
        finally:
            order.close(call)

    def _check_for_rename(self, call: Call) -> None:
        """Ends the run if the call may replace a stored one. A lenient task numbers its names, and is not checked."""
        is_before_newest = self._newest_uncalled > self._reached or self.renames.newest in self.uncalled
        if self._run and self.rules.allows_reordering and is_before_newest and self.order.is_alone(call):
            if self.renames.suspects(call, self.uncalled):
                self._run.is_muted = True
                raise self.order.halt()

    def _is_unfinished(self, call: Call) -> bool:
        """Whether no attempt has gone on from the call."""
        records = [self.history.records.get(key, {}) for key in call.keys]
        is_settled = [x.get("status") == "completed" or x.get("final") for x in records]
        return not (call.entry or (all(is_settled) if call.needs_all else any(is_settled)))

    def _was_cut_off(self, call: Call) -> bool:
        """Whether the call was waiting when the task ended."""
        records = [self.history.records.get(key, {}) for key in call.keys]
        is_cut_off = [x.get("status") in ("cancelled", "waiting") and not x.get("final") for x in records]
        return not call.entry and (any(is_cut_off) if call.needs_all else all(is_cut_off))

    async def _wait_in_memory(self) -> None:
        """Suspends the task without unwinding the handler, and returns in its next attempt."""
        history, order, keeper = self.history, self.order, self.keeper
        if not keeper or self.in_transaction():
            raise order.halt()
        self._publications.release()
        history.release()
        await history.write("", self._hook_writes())
        await history.until_idle()
        if not (stay := order.suspend(functools.partial(keeper.keep, len(history.records), history.size()))):
            return
        try:
            attempt = await stay.next_attempt()
            # Only a handler at the end of a single path is sure to have seen what the attempts in between have seen.
            may_skip = order.is_sequential and not self.uncalled and not self._publications.has_shared_name
            if attempt and (history.precedes(attempt) or may_skip):
                if news := await history.catch_up(attempt):
                    self._learn(news[0])
                    order.wake_up(news[1], functools.partial(keeper.resume, attempt))
        except OverwatchError:  # the replay meets it again, and reports it
            pass
        finally:
            if order.stay:
                order.halt()
        order.raise_if_ended()
        await order.await_again()

    def _learn(self, records: Sequence[Record]) -> None:
        self.uncalled |= {key_of(x): x["number"] for x in records if _is_of_a_call(x)}
        self.rules.learn(records)
        if self._arguments:
            self._arguments.learn(records)
        if self._earlier:
            self._earlier.learn(records)

    def _had_company(self, call: Call) -> bool:
        """Whether other branches may have to make their calls before this one returns."""
        is_concurrent = call.kind == "run" and note_of(self.history.records.get(call.keys[0])).keys() - {"base"}
        return bool(call.entry or call.contested or is_concurrent)

    def _deliver(self, call: Call, outcome: _Outcome) -> Any:
        if outcome.failed and not self._dry_run:
            self.history.withhold()
        self.order.deliver(call, outcome.winner, required=bool(outcome.failed or outcome.winner))
        with self._lock:
            self._repeats = bool(call.entry) or 0 < call.number < next(reversed(self.uncalled.values()), 0)
        self._last_failure = None
        if outcome.failed and not self._dry_run:
            was_final = all(self.history.records[key].get("final") for key in outcome.failed)
            self.history.make_final(() if was_final else outcome.failed)
            self._last_failure = _Failure(call, outcome, self._calls, was_final)
            self._failures.append(self._last_failure)
        if isinstance(outcome.error, KeyError):
            self._missing_keys.append(outcome.error)
        if outcome.error:
            raise outcome.error
        return outcome.value

    # Sleeps, signals and children

    def _wait(
        self,
        call: Call,
        writes: Sequence[Record],
        outcome: Callable[[], _Outcome],
        specs: Sequence[TaskSpec] = (),
        changes: Sequence[Record] = (),
    ) -> Any:
        entry = self.history.entries.get(call.label)
        for write in writes:
            # A wait that was abandoned because an attempt failed cannot be used again.
            while self._is_abandoned(key := key_of(write)):
                successor = derived_name(write["name"], "+")
                if (entry or self._dry_run) and (write["kind"], successor) not in self.history.records:
                    break
                self.uncalled.pop(key, None)
                write["name"] = successor
        self._claim(call, [key_of(write) for write in writes])

        async def prepare() -> None:
            await self._report_changes(call, changes)
            for write in () if self.rules.shares_signals else writes:
                if "signal" in write:
                    await self._signals.listen_alone(call, write["signal"])
            if call.entry and self.history.may_be_stale:
                await self.history.refresh(call.name, call.keys)
            ended = map(self.history.has_ended, call.keys)
            if not (all(ended) if call.needs_all else any(ended)):
                self.order.forget_entry(call)
            if not (self._dry_run or call.entry):
                await self._await_records(call, dict(zip(call.keys, writes, strict=True)), specs)

        return self._perform(call, prepare, outcome)

    async def _report_changes(self, call: Call, marks: Sequence[Record]) -> None:
        """The node refuses the marks of `EarlierChildren` if the task has to be held."""
        if marks and not self._dry_run:
            await self.history.write(call.name, marks)

    async def _await_records(self, call: Call, writes: Mapping[Key, Record], specs: Sequence[TaskSpec]) -> None:
        """Every attempt writes what it waits for, because that is what wakes the task."""
        history = self.history
        call.awaited = {key: write for key, write in writes.items() if not history.has_ended(key)}
        new = {key: spec for key, spec in zip(writes, specs, strict=False) if key not in history.records}
        items = [self._with_task(write, new[key]) if key in new else write for key, write in call.awaited.items()]
        if specs and new:
            self._before_effect()
        if items:
            await history.write(call.name, items, {i: new[key] for i, key in enumerate(call.awaited) if key in new})

    async def _read_rival_signals(self, call: Call) -> None:
        """Only the records of the signals tell which of several came first."""
        ended = [self.history.records[key] for key in call.keys if self.history.has_ended(key)]
        arrived = [(x["signal"], x["position"]) for x in ended if x["kind"] == "wait"]
        if len(ended) > 1 and not all(x in self.history.signals for x in arrived):
            await self.history.read_on()

    def _is_abandoned(self, key: Key) -> bool:
        return key[0] != "child" and self.history.records.get(key, {}).get("status") == "cancelled"

    def _abandon_waits(self, keys: Iterable[Key]) -> None:
        for key in () if self._dry_run else keys:
            if key[0] in ("sleep", "wait") and key in self.history.records and not self._is_abandoned(key):
                if self._backoffs.release(key):
                    self.history.defer({"kind": key[0], "name": key[1], "op": "abandon"})
                    self._has_abandoned |= key[0] == "wait"

    @staticmethod
    def _timer(kind: str, name: str, duration: Duration | None, note: Record) -> Record:
        write: Record = {"kind": kind, "name": name, **({"note": note} if note else {})}
        if isinstance(duration, timedelta):
            duration = duration.total_seconds()
        if duration is None and kind == "wait":
            return write
        if not isinstance(duration, int | float | str):
            raise TypeError(f"step {name!r} has the duration {duration!r}; give seconds, a timedelta or a string")
        seconds = compact_duration(duration) if isinstance(duration, str) else max(round(duration, 3), 0)
        return {**write, "duration": seconds}

    def _signal_wait(self, name: str, note: Record, signal: str, timeout: Duration | None) -> Record:
        key, records = ("wait", name), self.history.records
        is_new = self.rules.allows_reordering and (key not in records or self._is_abandoned(key))
        uncalled = [records[x] for x in list(self.uncalled) if x[0] == "wait" and x != key] if is_new else []
        position = self._signals.next_position(signal, uncalled)
        return {**self._timer("wait", name, timeout, note), "signal": signal, "position": position}

    def _received(self, call: Call, key: Key, signal: str, annotation: Any) -> _Outcome:
        if (step := self.history.records[key])["status"] != "completed":
            return _Outcome(None, SignalTimeoutError(f"the signal {signal!r} did not arrive in time", signal), [key])
        self._signals.receive(signal, step.get("position", 1), is_exclusive=not self.rules.shares_signals)
        try:
            return _Outcome(self.restore(step["result"], annotation, f"signal {signal!r}", key[1], bool(call.entry)))
        except NonRetryableError as error:
            if self.rules.holds_for_signals:
                raise
            return _Outcome(None, error)  # the handler may catch it and wait for the next signal

    def _settle(self, name: str, spec: TaskSpec) -> tuple[TaskSpec, str]:
        if isinstance(spec, TaskSpec) and spec._signal:
            raise self._refuse(f"child {name!r} has `with_signal`, which a child cannot have; submit it inside a step")
        with self._lock:
            self._arguments = self._arguments or Arguments(self.history, stores=not self._dry_run)
        return self._arguments.settle(name, spec)

    def _new_child(
        self, given: str, spec: TaskSpec, item: Item, undo_with_parent: bool
    ) -> tuple[Record, TaskSpec, Sequence[Record]]:
        """Returns the child's write, the spec to submit, and the marks that report other arguments in a retry."""
        undo: Record = {"undo": "child"} if undo_with_parent else {}
        self._check_place(given)
        spec, fingerprint = self._settle(given, spec)
        with self._checked():
            name, note = self.rules.name("child", given, item, fingerprint)
        stored = note_of(self.history.records.get(("child", name))).get("args", fingerprint)
        changes = self._earlier.report_change(name, fingerprint) if self._earlier else None
        if stored != fingerprint and changes is None:
            problem = f"child {name!r} has another task type or other arguments than in an earlier attempt"
            raise self.order.diverge(changed_arguments(problem))
        write = {"kind": "child", "name": name, "wait": False, **undo, "note": {**note, "args": fingerprint}}
        return write, spec, changes or ()

    def _with_task(self, write: Record, spec: TaskSpec) -> Record:
        return {**write, "task": {"subsystem": self._attempt["subsystem"], **self.history.store.task_fields(spec)}}

    @staticmethod
    def _child_wait(name: str, group: int) -> Record:
        return {"kind": "child", "name": name, "wait": True, "group": group}

    def _wait_for_children(self, children: Sequence[Child], what: str, outcome: Callable[[], _Outcome]) -> Any:
        self._check_place(what)
        names, group = [child.name for child in children], next(self._groups)
        if self._dry_run:  # a child that was never submitted is a placeholder
            names = [x if isinstance(x, str) else what for x in names]
        label = self.rules.names.take("children", names[0] if len(names) == 1 else digest(sorted(names)))
        return self._wait(self._new_call("children", label, []), [self._child_wait(x, group) for x in names], outcome)

    def _result(self, child: Child) -> _Outcome:
        outcome = self._results([child], False)
        return outcome._replace(value=outcome.value[0])

    def _results(self, children: Sequence[Child], return_exceptions: bool) -> _Outcome:
        results: list[Any] = []
        errors: dict[Key, Exception] = {}
        for child in children:
            step = self.history.records[key := ("child", child.name)]
            if step["status"] == "completed":
                results.append(self.restore(step["result"], child._result_type, f"the result of child {child.name!r}"))
                continue
            cancelled, reason = step["status"] == "cancelled", step.get("error", "")
            message = f"child {step['name']!r} ({step['child']}) {'was cancelled' if cancelled else 'failed'}"
            errors[key] = ChildFailedError(message + (reason and f": {reason}"), step["child"], cancelled, reason)
            results.append(errors[key])
        listed = list(errors.values())
        return _Outcome(results, listed[0] if listed and not return_exceptions else None, list(errors))


def _is_of_a_call(record: Record) -> bool:
    if record["kind"] == "mark":
        return bool(record["name"].startswith("version "))
    return record["kind"] != "continue" and not (record["kind"] == "sleep" and note_of(record).get("backoff"))
