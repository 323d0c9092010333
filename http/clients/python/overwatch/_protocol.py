"""The worker protocol: registration, claims, heartbeats, outcomes and leases."""

from __future__ import annotations

import asyncio
import logging
import math
import time
from collections.abc import Callable, Collection, Coroutine, Mapping, Sequence
from typing import Any, Protocol
from urllib.parse import quote

from ._attempt import TOO_OLD, Attempt, failure, key_of
from ._errors import ApiError, InvalidRequestError, OutcomeUnknownError, OverwatchError, UnavailableError
from ._failures import log_loss
from ._live_reports import LiveReports
from ._slots import Claim, Slots
from ._standing_claims import StandingClaims
from ._text import encode
from ._transport import Settings, Transport
from ._turns import TurnTakingSlots
from ._worker_version import PINNING_NEEDS_UPGRADE

_CLAIM_WAIT_SECONDS = 5.0
_MOST_CLAIMS = 32  # in flight; then they are withdrawn and made again as one
_WITHDRAW_SECONDS = 0.1  # for the responses to withdrawn claims
_LINGER_SECONDS = 0.002  # the longest that outcomes wait for an earlier request with outcomes, whose claim may be idle
_HEARTBEAT_SECONDS = 1.0
_HEARTBEAT_ATTEMPTS = 2000
_REGISTER_SECONDS = 6.0
_LEAVE_SECONDS = 3.0
_RETRY_SECONDS = 0.25
_LEASE_MARGIN = 0.8  # the share of its lease after which an unconfirmed exclusive attempt is stopped
_REQUEST_BYTES = 400_000  # a request is closed after this, to fit the default limit of nginx
_NO_PREFETCH = "running without prefetch: it needs a cluster with one partition"
_LOSSES = {  # by the reason of a stop that a node sends
    "stale": "the cluster no longer assigns it to this worker, usually because its lease has expired",
    "shutdown": "the worker's node is stopping and queues the task again",
}

_logger = logging.getLogger("overwatch.worker")


class Listener(Protocol):
    def on_registered(self, worker_id: str) -> None: ...

    def on_attempts(self, attempts: list[Attempt]) -> None:
        """Each of them must reach `Session.finish` or `abandon`, and `free_slot`."""

    def on_stop(self, attempt: Attempt) -> None:
        """A running attempt must stop. It is called again if the attempt then becomes stale."""

    def on_unseen_failure(self, attempt: Attempt, message: str | None) -> None:
        """The node has not accepted a handler's success. Without a message, the task's history has the reason."""

    def on_poisoned(self, task: Mapping[str, Any]) -> None:
        """A task of one of its types has failed as poison. No other worker learns of it."""


class Session:
    """A worker's dealings with the cluster. Its attempts outlive registrations and nodes.

    `identity` is the body of `POST /workers`. `start` runs a coroutine in the background. The attempts of
    `pinned_types` get the field `pins` if the cluster can pin their tasks.
    """

    def __init__(
        self,
        settings: Settings,
        identity: Mapping[str, Any],
        listener: Listener,
        start: Callable[[Coroutine[Any, Any, Any]], asyncio.Task[Any]],
        process_types: Collection[str] = (),
        pinned_types: Collection[str] = (),
    ) -> None:
        self.attempts: dict[str, Attempt] = {}
        self.lease = 0.0
        self._transport = Transport(settings)
        self._identity = identity
        self._listener = listener
        self._start = start
        types, concurrency = identity["types"], identity.get("concurrency")
        self._slots = (
            TurnTakingSlots(types, concurrency, process_types) if concurrency else Slots(types, None, process_types)
        )
        self._standing = StandingClaims(self._slots, types, process_types)
        self._live = LiveReports(self.attempts, self._heartbeat_all)
        self._unsent: dict[Attempt, None] = {}  # attempts whose outcome is in no request, in order
        self._claims: set[asyncio.Task[None]] = set()
        # The node does not know that attempts of earlier registrations occupy slots, so they rule out prefetching.
        self._inherited: set[Attempt] = set()
        self._prefetch = 0  # what the node has granted
        self._node_has_concurrency = False
        self._pinned_types = frozenset(pinned_types)
        self._expects_pinning = bool(pinned_types)
        self._id = ""
        self._registered = False
        self._leaving = False
        self._withdrawing = False
        self._reports = 0  # requests with outcomes in flight
        self._sending_outcomes = False  # in a request without a claim
        self._sending_logs = False
        self._flush_due: asyncio.Handle | None = None
        self._last_warning = ""

    async def run(self) -> None:
        """Runs until it is cancelled. It waits for an unreachable cluster, but raises `ApiError` if it is refused."""
        await self._register()
        self._start(self._live.run())
        while self._id:
            await asyncio.sleep(self._heartbeat_seconds)
            # It does not wait for earlier heartbeats, so that one frozen node behind a proxy cannot use up a lease.
            if self.attempts:
                self._live.note_heartbeat()
                self._start(self._heartbeat_all(list(self.attempts.values())))
            elif self._registered and not (self._claims or self._leaving):  # it waits for a child process
                self._start(self._heartbeat([]))

    @property
    def _heartbeat_seconds(self) -> float:
        return min(self.lease / 10, _HEARTBEAT_SECONDS)

    def stop_claiming(self, unregisters: bool = True) -> None:
        if not self._leaving:
            self._leaving = True
            self.release_waiting(math.inf)
            self._start(self._leave(unregisters))

    @property
    def idle(self) -> bool:
        """Whether no claim is open and every outcome is confirmed."""
        return not (self._registered or self._claims or self.attempts)

    def log(self, attempt: Attempt, line: Mapping[str, Any]) -> None:
        attempt.log(line)
        self._live.note_news(attempt)
        if attempt.has_backlog:
            self._send_logs_soon()

    def progress(self, attempt: Attempt, fields: Mapping[str, Any]) -> None:
        attempt.set_progress(fields)
        self._live.note_news(attempt)

    def stop(self, attempt: Attempt, reason: str, loss: str | None = None) -> None:
        """`loss` explains a stop that neither the task nor this worker's shutdown has caused."""
        if attempt.outcome or attempt.stop_reason == "stale" or (attempt.stop_reason and reason != "stale"):
            return
        if self._slots.is_waiting(attempt):
            self._release(attempt)
            return
        if loss:
            log_loss(attempt.fields, loss)
        # The first reason counts: a deployment or an outage must not use up the task's attempts, but a timeout does.
        attempt.hand_back |= attempt.stop_reason is None and reason in ("stale", "shutdown")
        attempt.stop_reason = reason
        self._listener.on_stop(attempt)

    def finish(self, attempt: Attempt, completed: bool, outcome: bytes) -> None:
        """Queues the outcome, as JSON members. It is sent until it is durable or refused."""
        attempt.outcome = attempt.release if attempt.hand_back and not completed else outcome
        attempt.has_failed = not completed
        self._unsent[attempt] = None
        self._flush_soon()

    def abandon(self, attempt: Attempt) -> None:
        """Gives the attempt up without an outcome. After its lease it counts as lost and runs again."""
        self.attempts.pop(attempt.key, None)
        if attempt in self._inherited:
            self._inherited.remove(attempt)
            self._flush_soon()

    def free_slot(self, task_type: str) -> None:
        self._slots.free(task_type)
        self._flush_soon()
        self._start_waiting(time.monotonic())

    def set_idle_children(self, count: int) -> None:
        if count > self._slots.idle_children:
            self._flush_soon()
        self._slots.idle_children = count

    def release_waiting(self, now: float) -> None:
        """Hands back the attempts that have found no slot in time, and ends the claims that would bring more."""
        for attempt in self._slots.overdue(now):
            self._release(attempt)
        if self._slots.should_withdraw(now) and not self._node_enforces_concurrency:
            self._withdraw_claims()

    @property
    def _node_enforces_concurrency(self) -> bool:
        """The node must know each attempt that holds a slot. A hung handler can hold one after its attempt's end."""
        return self._node_has_concurrency and not self._inherited and self._slots.unfinished <= len(self.attempts)

    def _release(self, attempt: Attempt) -> None:
        self._slots.remove(attempt)
        attempt.hand_back = attempt.is_unstarted = True
        self.finish(attempt, False, b"")

    def _start_waiting(self, now: float) -> None:
        if started := self._slots.start(now):
            self._listener.on_attempts(started)

    def check_leases(self) -> None:
        """Attempts that are not exclusive run on: their outcome counts unless another worker has got the task."""
        for attempt in [x for x in self.attempts.values() if self._may_be_reassigned(x)]:
            silence = f"no node has confirmed a heartbeat for {self.lease * _LEASE_MARGIN:g} s"
            self.stop(attempt, "stale", f"{silence}, and it must not outlast its lease because it is exclusive")

    def _may_be_reassigned(self, attempt: Attempt) -> bool:
        return attempt.exclusive and time.monotonic() - attempt.renewed_at > self.lease * _LEASE_MARGIN

    def _warn(self, message: str) -> None:
        if message != self._last_warning:
            _logger.warning("%s", message)
        self._last_warning = message

    def _warn_of_no_pinning(self) -> None:
        if self._expects_pinning:
            _logger.warning(PINNING_NEEDS_UPGRADE)
        self._expects_pinning = False

    async def _sync(self, members: bytes, wait: float | None = None) -> Any:
        """One try. Only a request with a claim has `wait`.

        After a failure the transport uses the next address. So it does after a refusal, if the same request follows: a
        refused claim leads to a new registration instead, and an invalid request is not repeated as it is.
        """
        body = b'{"worker":%s%s}' % (encode(self._id), members)
        # Claimed attempts are worth awaiting as long as the next heartbeat can still renew their lease.
        arrival = 0 if wait is None else self.lease - self._heartbeat_seconds
        try:
            response = await self._transport.request(
                "POST", "/workers/sync", body, retry=False, timeout=self.lease / 3, wait=wait or 0, arrival=arrival
            )
        except ApiError as error:
            if wait is None and not isinstance(error, InvalidRequestError):
                self._transport.try_next_address()
            raise
        self._last_warning = ""
        return response.body

    def _apply_stops(self, stops: Sequence[Mapping[str, Any]]) -> None:
        for stop in stops:
            if attempt := self.attempts.get(key_of(stop)):
                self.stop(attempt, stop["reason"], _LOSSES.get(stop["reason"]))

    # Registration

    async def _register(self) -> None:
        if previous := self._id:
            self._start(self._unregister(previous))
            await asyncio.sleep(_RETRY_SECONDS)
        while not self._leaving:
            try:
                registration = await self._request_registration(self._identity)
            except OverwatchError as error:
                if isinstance(error, ApiError):
                    if not previous:
                        raise
                    self._transport.try_next_address()
                self._warn(f"could not register; retrying: {error}")
                await asyncio.sleep(2 * _RETRY_SECONDS)
                continue
            self._id, self.lease, self._registered = registration["id"], float(registration["lease"]), True
            self._prefetch = registration["prefetch"]
            self._node_has_concurrency = bool(registration["concurrency"])
            if not registration.get("version"):
                self._warn_of_no_pinning()
            self._inherited = set(self.attempts.values())
            if self._identity.get("prefetch") and not self._prefetch:
                self._warn(_NO_PREFETCH)
            if self._leaving:
                await self._leave()
            else:
                self._listener.on_registered(self._id)
                self._flush_soon()
            return

    async def _request_registration(self, identity: Mapping[str, Any]) -> Any:
        try:
            response = await self._transport.request("POST", "/workers", encode(identity), timeout=_REGISTER_SECONDS)
        except ApiError as error:
            if any(x["message"].startswith("unknown field") for x in error.errors):
                raise ApiError(TOO_OLD, "unsupported") from error
            raise
        return response.body

    async def _unregister(self, worker_id: str) -> bool:
        """Returns whether the node confirmed it. Otherwise the lease ends the registration."""
        try:
            await self._transport.request("DELETE", f"/workers/{quote(worker_id, ':')}", timeout=_LEAVE_SECONDS)
        except OverwatchError:
            return False
        return True

    async def _leave(self, unregisters: bool = True) -> None:
        """Ends the waiting claims. Their responses may still bring attempts."""
        if not (unregisters and self._registered and await self._unregister(self._id)):
            for claim in self._claims:
                claim.cancel()
        self._registered = False

    # Outcomes and claims

    def _flush_soon(self) -> None:
        """Outcomes leave at once, unless others are in flight and running attempts could share the next request."""
        lingers = self._reports > 0 and self._slots.unfinished > 0
        if not lingers and isinstance(self._flush_due, asyncio.TimerHandle):
            self._flush_due.cancel()
        elif self._flush_due:
            return
        loop = asyncio.get_running_loop()
        if lingers:
            self._flush_due = loop.call_later(_LINGER_SECONDS, self._flush)
        else:
            self._flush_due = loop.call_soon(self._flush)

    def _flush(self) -> None:
        self._flush_due = None
        finished: dict[Attempt, bytes] = {}
        size = 0
        for attempt in self._unsent:
            if size > _REQUEST_BYTES:
                break
            if not (attempt.sending or attempt.has_backlog):
                finished[attempt], _ = attempt.report(attempt.outcome + attempt.last_progress)
                size += len(finished[attempt])
        may_claim = self._registered and not (self._leaving or self._withdrawing)
        ahead = 0 if self._inherited else self._prefetch
        is_standing = self._node_enforces_concurrency
        # Outcomes take the claim for the busy types along. Other claims wait in requests of their own.
        claim = self._slots.claim_busy(ahead) if may_claim and not is_standing else Claim()
        if claim.counts or (finished and not self._sending_outcomes):
            self._start_exchange(finished, claim)
            if size > _REQUEST_BYTES:
                self._flush_soon()
        if may_claim:
            slots = self._slots
            others = self._standing.renew(ahead) if is_standing else [slots.claim_idle(ahead), slots.claim_unfetched()]
            for other in others:
                if other.counts:
                    self._start_exchange({}, other)
        if len(self._claims) >= _MOST_CLAIMS:
            self._withdraw_claims()

    def _withdraw_claims(self) -> None:
        async def withdraw() -> None:
            try:
                self._apply_stops((await self._sync(b',"withdraw":true'))["stop"])
                if self._claims:
                    await asyncio.wait(self._claims, timeout=_WITHDRAW_SECONDS)
            except OverwatchError as error:
                self._warn(f"could not withdraw the claims: {error}")
                await asyncio.sleep(_RETRY_SECONDS)
            self._withdrawing = False
            self._flush_soon()

        if self._claims and self._registered and not (self._leaving or self._withdrawing):
            self._withdrawing = True
            self._start(withdraw())

    def _start_exchange(self, finished: Mapping[Attempt, bytes], claim: Claim) -> None:
        def on_done(task: asyncio.Task[None]) -> None:
            if unconfirmed := [attempt for attempt in finished if attempt.key in self.attempts]:
                asyncio.get_running_loop().call_later(_RETRY_SECONDS, self._send_again, unconfirmed)
            if claim.kind == "standing":
                self._standing.end(claim)
            else:
                self._slots.end_claim(claim)
            self._claims.discard(task)
            self._reports -= bool(finished)
            if not claim.counts:
                self._sending_outcomes = False
            self._flush_soon()

        for attempt in finished:
            del self._unsent[attempt]
            attempt.sending = True
        self._reports += bool(finished)
        task = self._start(self._exchange(finished, claim))
        task.add_done_callback(on_done)
        if claim.counts:
            self._claims.add(task)
        else:
            self._sending_outcomes = True

    def _send_again(self, attempts: Sequence[Attempt]) -> None:
        for attempt in attempts:
            attempt.sending = False
            self._unsent[attempt] = None
        self._flush_soon()

    async def _exchange(self, finished: Mapping[Attempt, bytes], claim: Claim) -> None:
        worker_id = self._id
        try:
            await self._finish_and_claim(list(finished.items()), claim)
        except OverwatchError as error:
            had_no_effect = isinstance(error, UnavailableError) and not isinstance(error, OutcomeUnknownError)
            if had_no_effect or not claim.counts:
                self._warn(f"a request for outcomes or claims failed; retrying: {error}")
            elif self._registered and worker_id == self._id and not self._leaving:
                # Also after a lost response: attempts that it carried occupy the slots of the old registration.
                self._warn(f"registering again: {error}")
                self._registered = False
                self._start(self._register())
            await asyncio.sleep(_RETRY_SECONDS)

    async def _finish_and_claim(self, finished: Sequence[tuple[Attempt, bytes]], claim: Claim) -> None:
        may_wait = claim.counts and claim.kind != "turn" and not claim.is_fetch
        wait = min(_CLAIM_WAIT_SECONDS, self.lease / 3) if may_wait else 0
        outcomes = b',"finish":[%s]' % b",".join([report for _, report in finished]) if finished else b""
        claims = b',"claim":%s,"wait":%.3f' % (encode(claim.counts), wait) if claim.counts else b""
        # The node would refill the slot of an outcome at once, although the slot's child is being replaced.
        withdrawal = b',"withdraw":true' if finished and self._standing.outlast_a_child else b""
        sent_at = time.monotonic()
        try:
            reply = await self._sync(outcomes + withdrawal + claims, wait if claims else None)
        except InvalidRequestError as error:
            # A proxy, or a node with a low http.max-body-mb, refuses a whole request for its size.
            if not finished:
                raise
            if len(finished) == 1:
                self._refuse_outcome(finished[0][0], str(error))
            else:
                await self._finish_and_claim(finished[: len(finished) // 2], Claim())
                await self._finish_and_claim(finished[len(finished) // 2 :], Claim())
            return
        for receipt in reply["finished"]:
            if attempt := self.attempts.get(key_of(receipt)):
                self._apply_receipt(attempt, receipt["error"])
        claim.brought = len(reply["attempts"])
        for task in reply.get("poisoned", ()):  # first, because the next attempt may end the process again
            self._listener.on_poisoned(task)
        self._accept(reply["attempts"], claim, sent_at)
        self._apply_stops(reply["stop"])
        if claim.kind == "standing" and claim.is_fetch and not (claim.brought or self._slots.idle_children):
            self._withdraw_claims()  # no claim follows, so the node must stop starting attempts

    def _apply_receipt(self, attempt: Attempt, error: Mapping[str, str] | None) -> None:
        if error is None or error["code"] in ("conflict", "forbidden", "not_found"):
            self.abandon(attempt)
            if error and (attempt.stop_reason is None or not attempt.has_failed):
                self._warn(error["message"])
            if error and not attempt.has_failed:  # such as a result that came after the timeout, but before the stop
                self._listener.on_unseen_failure(attempt, None)
        elif error["code"] == "invalid":
            self._refuse_outcome(attempt, error["message"])

    def _refuse_outcome(self, attempt: Attempt, why: str) -> None:
        if attempt.last_progress:  # it must not cost the result
            attempt.last_progress = b""
            return
        if attempt.refused:
            self._warn(f"the outcome of task {attempt.fields['id']} was refused, so it may run again: {why}")
            self.abandon(attempt)
        attempt.refused = True
        attempt.outcome = failure(message := f"the node refused the result: {why}", retryable=False)
        if not attempt.has_failed:
            attempt.has_failed = True
            self._listener.on_unseen_failure(attempt, message)

    def _accept(self, claimed: Sequence[dict[str, Any]], claim: Claim, sent_at: float) -> None:
        """The lease counts from the request, because the response may have been delayed."""
        now = time.monotonic()
        for fields in claimed:
            if fields["task_type"] in self._pinned_types:
                fields["pins"] = fields.get("can_pin", False)
                if not fields["pins"]:
                    self._warn_of_no_pinning()
            attempt = Attempt(fields, sent_at)
            self.attempts[attempt.key] = attempt
            self._slots.add(attempt, claim, now)
            if self._leaving or self._may_be_reassigned(attempt):
                self._release(attempt)
        if claimed:
            self._start_waiting(now)
            self.release_waiting(now)

    # Heartbeats

    def _send_logs_soon(self) -> None:
        """Sends the log lines that do not fit in one report, without waiting for the next heartbeat."""

        async def send() -> None:
            while behind := [x for x in self.attempts.values() if x.has_backlog and not x.sending]:
                if not await self._heartbeat(behind):
                    break
            self._sending_logs = False

        if not self._sending_logs:
            self._sending_logs = True
            self._start(send())

    async def _heartbeat_all(self, attempts: list[Attempt]) -> None:
        starts = range(0, len(attempts), _HEARTBEAT_ATTEMPTS)
        await asyncio.gather(*(self._heartbeat(attempts[x : x + _HEARTBEAT_ATTEMPTS]) for x in starts))

    async def _heartbeat(self, attempts: list[Attempt]) -> bool:
        """Returns whether a node received it."""
        attempts.sort(key=lambda x: len(x.lines))  # a noisy attempt must not starve the others
        reports, size = [], 0
        sent: list[tuple[Attempt, bytes, int]] = []  # with the progress and the number of log lines
        for attempt in attempts:
            if attempt.sending or size > _REQUEST_BYTES or not (attempt.lines or attempt.progress):
                reports.append(b"{%s}" % attempt.name)
                continue
            report, count = attempt.report(attempt.progress)
            reports.append(report)
            sent.append((attempt, attempt.progress, count))
            attempt.sending = count > 0
            if count == len(attempt.lines):
                attempt.news_since = math.inf
            size += len(report)
        sent_at = time.monotonic()
        try:
            reply = await self._sync(b',"heartbeat":[%s]' % b",".join(reports))
        except OverwatchError as error:
            self._warn(f"a heartbeat failed: {error}")
            return False
        finally:
            for attempt, _, count in sent:
                attempt.sending &= not count
            if self._unsent:
                self._flush_soon()
        self._apply_stops(reply["stop"])
        rejected = {x["field"].split("/")[2] for x in reply["rejected"]}
        for index, attempt in enumerate(attempts):
            if str(index) not in rejected:
                attempt.renewed_at = max(attempt.renewed_at, sent_at)
        for attempt, progress, count in sent:
            attempt.forget_lines(count)
            if attempt.progress is progress:
                attempt.progress = b""
            if attempt.has_backlog:
                self._send_logs_soon()
        return True
