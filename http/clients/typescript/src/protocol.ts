// The worker protocol: registration, claims, heartbeats, outcomes and leases.

import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { Attempt, type Begun, type Claimed, type Failure, keyOf, type Outcome, type SyncReply, TOO_OLD, titleOf } from './attempt';
import { decodeKeepingPayloads } from './claimed-payloads';
import type { StopReason } from './context';
import type { DirectEnd, DirectTerms } from './direct';
import { ApiError, InvalidRequestError, messageOf, OutcomeUnknownError, UnavailableError } from './errors';
import { encode } from './json';
import { LiveReports } from './live-reports';
import { interruptsClaim, Outage } from './outage';
import { type Claim, noClaim, Slots } from './slots';
import { StandingClaims } from './standing-claims';
import { TransientMap } from './transient-map';
import { type Settings, Transport } from './transport';
import { TurnTakingSlots } from './turns';

const CLAIM_WAIT_MS = 5000;
const LINGER_MS = 1; // the longest that outcomes wait for an earlier request with outcomes, whose claim may be idle
const WITHDRAW_MS = 100; // for the responses to withdrawn claims
const HEARTBEAT_MS = 1000;
const HEARTBEAT_ATTEMPTS = 2000;
const REGISTER_MS = 6000;
const LEAVE_MS = 3000;
const RETRY_MS = 250;
const LEASE_MARGIN = 0.8; // the share of its lease after which an unconfirmed exclusive attempt is stopped
const REQUEST_BYTES = 400_000; // a request is closed after this, to fit the default limit of nginx
const NO_PREFETCH = 'running without prefetch: it needs a cluster with one partition';
const UNRENEWED = 'it is exclusive, and no node has renewed its lease in time';
/** By the reason of a node's stop. */
const LOSSES: Partial<Record<StopReason, string>> = {
  stale: 'the cluster has ended it (lease expired, timed out or cancelled)',
  shutdown: 'its node is shutting down, and requeues the task unless it completes now',
};

/** The body of `POST /workers`. */
export interface Identity {
  name: string;
  app: string | null;
  host: string | undefined;
  version: string | undefined;
  /** Slots by task type. */
  types: Record<string, number>;
  subsystems: readonly string[];
  /** Seconds. */
  lease: number | undefined;
  labels: Record<string, string> | undefined;
  resources: { memory_mb: number } | undefined;
  prefetch: number | undefined;
  /** Undefined unless the task types compete for it. */
  concurrency: number | undefined;
  declarations?: object;
}

export interface SessionListener {
  /** Each of them must reach `Session.finish`. With `begun`, the event loop has claimed and started them. */
  onAttempts(attempts: Attempt[], begun: boolean): void;
  /** A running attempt must stop. It is called again if the attempt then becomes stale. */
  onStop(attempt: Attempt, reason: StopReason): void;
  /** An attempt has ended with an error, and needs no more requests. */
  onError(attempt: Attempt): void;
  /** A task of one of its types has failed as poison. */
  onPoisoned(failure: Failure): void;
  onWarning(message: string): void;
  /** A request is repeated, for a reason that a planned restart of a node would explain. */
  onInterruption(message: string): void;
  /** The worker has a version, but a server is too old to pin tasks to it. */
  onNoPinning(): void;
}

interface Registration {
  id: string;
  lease: number;
  prefetch: number;
  concurrency: number;
  version: string | null;
}

/** What one request reports and claims. */
interface Exchange {
  worker: string;
  finished: Attempt[];
  claim: Claim;
}

export const NOT_STARTED: Outcome = { message: 'not started', retryable: true };

const halves = <T>(items: T[]) => [items.slice(0, items.length >> 1), items.slice(items.length >> 1)];

/**
 * Whether a claim can be repeated as it is. The attempts of a lost response occupy the slots of the old registration. A
 * node that reports `unavailable` may be stopping, or have lost the registration in a restart.
 */
function keepsRegistration(error: unknown): boolean {
  return error instanceof UnavailableError && !(error instanceof OutcomeUnknownError) && error.code !== 'unavailable';
}

/** A worker's dealings with the cluster. Its attempts outlive registrations and nodes. */
export class Session {
  readonly #transport: Transport;
  readonly #slots: Slots;
  readonly #standing: StandingClaims;
  readonly #attempts = new TransientMap<string, Attempt>();
  /** Attempts whose outcome is in no request. */
  readonly #unsent = new TransientMap<Attempt, true>();
  readonly #live = new LiveReports(this.#attempts, (attempts) => this.#heartbeatAll(attempts));
  readonly #outage = new Outage();
  readonly #abortClaims = new AbortController();
  /** Attempts of earlier registrations. The node does not know that they occupy slots, so they rule out prefetching. */
  #inherited = new Set<Attempt>();
  /** The request that the event loop has in flight. */
  #direct: (Exchange & { sentAt: number; overdue: boolean }) | undefined;
  #prefetch = 0; // what the node has granted
  #nodeHasConcurrency = false;
  #id = '';
  #leaseMs = 0;
  #registered = false;
  #leaving = false;
  #withdrawing = false;
  #reports = 0; // requests with outcomes in flight
  #sendingOutcomes = false; // in a request without a claim
  #sendingLogs = false;
  #linger: NodeJS.Timeout | undefined;
  #flushQueued = false;
  #lastWarning = '';
  #lastInterruption = '';

  constructor(
    settings: Settings,
    private readonly identity: Identity,
    private readonly listener: SessionListener,
  ) {
    this.#transport = new Transport(settings);
    this.#slots = identity.concurrency ? new TurnTakingSlots(identity.types, identity.concurrency) : new Slots(identity.types);
    this.#standing = new StandingClaims(identity.types);
    setMaxListeners(0, this.#abortClaims.signal);
  }

  /** Waits for an unreachable cluster, but rejects if the cluster refuses the worker. */
  async start(): Promise<void> {
    await this.#register();
    if (!this.#id) return;
    setInterval(() => {
      this.#checkLeases();
      this.#checkDirect();
      this.#releaseWaiting(performance.now());
      this.#checkClaims();
    }, 100);
    this.#sendHeartbeats();
  }

  /** Stops claiming, and resolves when every attempt has ended and its outcome is durable. */
  async leave(): Promise<void> {
    this.#leaving = true;
    this.#releaseWaiting(Number.POSITIVE_INFINITY);
    // This ends the waiting claims. Their responses may still bring attempts.
    if (this.#id && !(await this.#unregister(this.#id))) this.#abortClaims.abort();
    while (this.#slots.claims || this.#standing.claims || this.#attempts.size) await sleep(5);
  }

  log(attempt: Attempt, entries: string[]): void {
    for (const entry of entries) attempt.append(entry);
    this.#live.noteNews(attempt);
    if (attempt.hasBacklog) void this.#sendLogs();
  }

  progress(attempt: Attempt, percent: number, message: string): void {
    attempt.setProgress(percent, message);
    this.#live.noteNews(attempt);
  }

  /** `loss` is the cause of a stop that neither the task nor this worker has asked for. */
  stop(attempt: Attempt, reason: StopReason, loss?: string): void {
    if (attempt.ended || attempt.stopReason === 'stale' || (attempt.stopReason && reason !== 'stale')) return;
    if (this.#slots.isWaiting(attempt)) {
      this.#release(attempt);
      return;
    }
    if (loss) this.#lose(attempt, loss);
    // The first reason counts: a deployment or an outage must not use up the task's attempts, but a timeout does.
    attempt.handBack ||= !attempt.stopReason && (reason === 'stale' || reason === 'shutdown');
    attempt.stopReason = reason;
    this.listener.onStop(attempt, reason);
  }

  /** Frees the slot and queues the outcome. `hung` means that the handler still runs. */
  finish(attempt: Attempt, outcome: Outcome, hung = false): void {
    attempt.end(outcome);
    // Handing it back would give its exclusive name away at once. This way the lease has to end first.
    if (hung && (attempt.keepsNames || (attempt.handBack && attempt.exclusive))) this.#forget(attempt);
    else this.#unsent.set(attempt, true);
    this.freeSlot(attempt);
  }

  /** Until `finish`, the attempt's lease is still renewed. */
  freeSlot(attempt: Attempt): void {
    if (attempt.hasSlot) this.#slots.remove(attempt);
    attempt.hasSlot = false;
    this.#flushSoon();
    if (!this.#leaving) this.#startWaiting(performance.now());
  }

  /** An earlier stop, or a release, already explains the attempt's end. */
  #lose(attempt: Attempt, why: string): void {
    if (attempt.stopReason || attempt.handBack || attempt.lost) return;
    attempt.lost = true;
    this.listener.onWarning(`${titleOf(attempt.assignment)} is lost: ${why}`);
  }

  #forget(attempt: Attempt): void {
    if (attempt.error && !attempt.forgotten) this.listener.onError(attempt);
    attempt.forgotten = true;
    this.#attempts.delete(attempt.assignment.key);
    if (this.#inherited.delete(attempt)) this.#flushSoon();
  }

  #warn(message: string): void {
    if (message !== this.#lastWarning) this.listener.onWarning(message);
    this.#lastWarning = message;
  }

  /** Reports a failed request that is repeated. `isTransient` means that a node's restart could be the cause. */
  #warnOfRetry(message: string, isTransient: boolean): void {
    if (!isTransient || this.#outage.noteFailure()) this.#warn(message);
    else if (message !== this.#lastInterruption) this.listener.onInterruption(message);
    this.#lastInterruption = message;
  }

  async #register(): Promise<void> {
    const previous = this.#id;
    this.#registered = false;
    if (previous) void this.#unregister(previous);
    for (let pauseMs = previous ? RETRY_MS : 0; ; pauseMs = RETRY_MS * 2) {
      await sleep(pauseMs);
      if (this.#leaving) return;
      try {
        const { id, lease, prefetch, concurrency, version } = await this.#requestRegistration(this.identity);
        if (this.identity.prefetch && !prefetch) this.#warn(NO_PREFETCH);
        this.#prefetch = prefetch;
        this.#nodeHasConcurrency = Boolean(concurrency);
        if (this.identity.version && !version) this.listener.onNoPinning();
        this.#inherited = new Set(this.#attempts.values());
        this.#id = id;
        this.#leaseMs = lease * 1000;
        break;
      } catch (error) {
        if (error instanceof ApiError && !previous) throw error;
        this.#warnOfRetry(`cannot register; retrying: ${messageOf(error)}`, error instanceof UnavailableError);
        if (error instanceof ApiError) this.#transport.tryNextAddress();
      }
    }
    if (this.#leaving) return void this.#unregister(this.#id);
    this.#registered = true;
    this.#flushSoon();
  }

  async #requestRegistration(identity: Identity): Promise<Registration> {
    try {
      const options = { body: encode(identity), timeoutMs: REGISTER_MS };
      return (await this.#transport.request<Registration>('POST', '/workers', options)).body;
    } catch (error) {
      const isUnknown = error instanceof ApiError && error.errors.some(({ message }) => message.startsWith('unknown field'));
      throw isUnknown ? new ApiError(TOO_OLD, 'unsupported') : error;
    }
  }

  /** Returns whether the node confirmed it. Otherwise the lease ends the registration. */
  #unregister(id: string): Promise<boolean> {
    return this.#transport.request('DELETE', `/workers/${encodeURIComponent(id)}`, { timeoutMs: LEAVE_MS }).then(
      () => true,
      () => false,
    );
  }

  /**
   * One try. Only a request with a claim has `waitMs`.
   *
   * After a failure the transport uses the next address. So it does after a refusal, if the same request follows: a
   * refused claim leads to a new registration instead, and an invalid request is not repeated as it is.
   */
  async #sync(members: readonly string[], waitMs?: number, signal?: AbortSignal): Promise<SyncReply> {
    const body = [`{"worker":${encode(this.#id)}`, ...members, '}'];
    const arrivalMs = waitMs === undefined ? 0 : this.#arrivalMs;
    const request = { body, retry: false, timeoutMs: this.#leaseMs / 3, waitMs, arrivalMs, signal, decode: decodeKeepingPayloads };
    try {
      const response = await this.#transport.request<SyncReply>('POST', '/workers/sync', request);
      this.#lastWarning = this.#lastInterruption = '';
      this.#outage.end();
      return response.body;
    } catch (error) {
      if (waitMs === undefined && error instanceof ApiError && !(error instanceof InvalidRequestError)) this.#transport.tryNextAddress();
      throw error;
    }
  }

  #applyStops({ stop }: SyncReply): void {
    for (const named of stop) {
      const attempt = this.#attempts.get(keyOf(named));
      if (attempt) this.stop(attempt, named.reason, LOSSES[named.reason]);
    }
  }

  // Outcomes and claims

  /** Outcomes leave at once, unless others are in flight and running attempts could share the next request. */
  #flushSoon(): void {
    if (this.#reports && this.#slots.unfinished > this.#unsent.size) {
      this.#linger ??= setTimeout(() => this.#flush(), LINGER_MS).unref(); // such a timer is cheaper to clear
    } else if (!this.#flushQueued) {
      this.#flushQueued = true;
      void Promise.resolve().then(() => this.#flush());
    }
  }

  #flush(): void {
    clearTimeout(this.#linger);
    this.#linger = undefined;
    this.#flushQueued = false;
    const finished: Attempt[] = [];
    let bytes = 0;
    for (const attempt of this.#unsent.keys()) {
      if (bytes > REQUEST_BYTES) break;
      if (attempt.sending || attempt.hasBacklog) continue;
      finished.push(attempt);
      bytes += attempt.reportBytes;
    }
    this.#checkClaims();
    const mayClaim = this.#registered && !this.#leaving && !this.#withdrawing;
    const ahead = this.#inherited.size ? 0 : this.#prefetch;
    const isStanding = this.#nodeHasConcurrency && !this.#inherited.size; // the node must know each attempt that holds a slot
    const claim = mayClaim && !isStanding ? this.#slots.claimAfter(finished, ahead) : noClaim();
    if (claim.counts.size || (finished.length && !this.#sendingOutcomes)) {
      void this.#exchange(finished, claim);
      if (bytes > REQUEST_BYTES) this.#flushSoon();
    }
    if (!mayClaim) return;
    if (isStanding) for (const standing of this.#standing.renew(ahead)) void this.#exchange([], standing);
    else for (let other = this.#slots.claimOthers(ahead); other; other = this.#slots.claimOthers(ahead)) void this.#exchange([], other);
  }

  #checkClaims(): void {
    if (this.#slots.shouldWithdraw && this.#registered && !this.#leaving && !this.#withdrawing) void this.#withdrawClaims();
  }

  /** Nothing is claimed meanwhile, so that the task types can share requests again afterwards. */
  async #withdrawClaims(): Promise<void> {
    this.#withdrawing = true;
    try {
      this.#applyStops(await this.#sync([',"withdraw":true']));
      for (const end = performance.now() + WITHDRAW_MS; this.#slots.claims && performance.now() < end; ) await sleep(1);
    } catch (error) {
      this.#warnOfRetry(`cannot withdraw the claims; retrying: ${messageOf(error)}`, interruptsClaim(error));
      await sleep(RETRY_MS);
    }
    this.#withdrawing = false;
    this.#flushSoon();
  }

  async #exchange(finished: Attempt[], claim: Claim): Promise<void> {
    const exchange = this.#beginExchange(finished, claim);
    try {
      await this.#finishAndClaim(finished, claim);
    } catch (error) {
      if (!claim.counts.size || keepsRegistration(error)) {
        this.#warnOfRetry(`a request for outcomes or claims failed; retrying: ${messageOf(error)}`, error instanceof UnavailableError);
      } else {
        this.#registerAgain(exchange.worker, messageOf(error), interruptsClaim(error));
      }
      await sleep(RETRY_MS);
    }
    this.#endExchange(exchange);
  }

  #beginExchange(finished: Attempt[], claim: Claim): Exchange {
    for (const attempt of finished) {
      this.#unsent.delete(attempt);
      attempt.sending = true;
    }
    if (!claim.counts.size) this.#sendingOutcomes = true;
    if (finished.length) this.#reports++;
    return { worker: this.#id, finished, claim };
  }

  #endExchange({ finished, claim }: Exchange): void {
    const unconfirmed = finished.filter((attempt) => !attempt.forgotten);
    if (unconfirmed.length) setTimeout(() => this.#sendAgain(unconfirmed), RETRY_MS);
    if (claim.kind === 'standing') this.#standing.end(claim);
    else this.#slots.endClaim(claim);
    if (!claim.counts.size) this.#sendingOutcomes = false;
    if (finished.length) this.#reports--;
    this.#flushSoon();
  }

  #registerAgain(worker: string, why: string, isTransient: boolean): void {
    if (!this.#registered || worker !== this.#id || this.#leaving) return;
    this.#warnOfRetry(`registering again: ${why}`, isTransient);
    void this.#register();
  }

  #sendAgain(attempts: Attempt[]): void {
    for (const attempt of attempts) {
      if (attempt.forgotten) continue;
      attempt.sending = false;
      this.#unsent.set(attempt, true);
    }
    this.#flushSoon();
  }

  async #finishAndClaim(finished: Attempt[], claim = noClaim()): Promise<void> {
    const waitMs = Math.round(Math.min(CLAIM_WAIT_MS, this.#leaseMs / 3));
    const members: string[] = [];
    for (const attempt of finished) {
      members.push(members.length ? ',' : ',"finish":[', attempt.report(attempt.outcome + attempt.lastProgress).json);
    }
    if (finished.length) members.push(']');
    let counts = '';
    for (const [taskType, count] of claim.counts) counts += `${counts && ','}"${taskType}":${count}`;
    if (counts) members.push(`,"claim":{${counts}},"wait":${claim.kind === 'turn' ? 0 : waitMs / 1000}`);
    const sentAt = performance.now();
    let reply: SyncReply;
    try {
      reply = await (counts ? this.#sync(members, waitMs, this.#abortClaims.signal) : this.#sync(members));
    } catch (error) {
      // A proxy, or a node with a low http.max-body-mb, refuses a whole request for its size.
      const [only] = finished;
      if (!only || !(error instanceof InvalidRequestError)) throw error;
      if (finished.length > 1) for (const half of halves(finished)) await this.#finishAndClaim(half);
      else this.#refuseOutcome(only, error.message);
      return;
    }
    this.#applyReply(finished, claim, reply, sentAt);
  }

  #applyReply(finished: Attempt[], claim: Claim, reply: SyncReply, sentAt: number): void {
    for (const { id, name, attempt, message } of reply.poisoned ?? []) {
      this.listener.onPoisoned({ id, name, attempt, kind: 'poison', message: `poison: ${message}`, isLast: true, trace: undefined });
    }
    for (const [index, receipt] of reply.finished.entries()) {
      const sent = finished[index]; // receipts keep the order, unless one is left out
      const isSent = sent?.assignment.id === receipt.id && sent.assignment.token === receipt.token;
      const attempt = isSent ? sent : this.#attempts.get(keyOf(receipt));
      const { code = '', message = '' } = receipt.error ?? {};
      if (!attempt) continue;
      if (code === 'invalid') this.#refuseOutcome(attempt, message);
      else if (receipt.durable || ['conflict', 'forbidden', 'not_found'].includes(code)) {
        if (message) this.#lose(attempt, message);
        this.#forget(attempt);
      }
    }
    this.#accept(claim, reply.attempts, sentAt);
    this.#applyStops(reply);
  }

  #refuseOutcome(attempt: Attempt, why: string): void {
    if (attempt.lastProgress) {
      attempt.lastProgress = ''; // it must not cost the result
    } else if (attempt.refused) {
      this.#warn(`the outcome of task ${attempt.assignment.id} was refused, so it may run again: ${why}`);
      this.#forget(attempt);
    } else {
      attempt.refused = true;
      attempt.end({ message: `the node refused the result: ${why}`, retryable: false });
    }
  }

  /** The lease counts from the request, because the response may have been delayed. */
  #accept(claim: Claim, claimed: Claimed[], sentAt: number): void {
    const now = performance.now();
    claim.served = new Set();
    for (const fields of claimed) {
      if (this.identity.version && !fields.can_pin && fields.task_type !== 'noop') this.listener.onNoPinning(); // its claim has no flags
      const attempt = this.#add(fields, sentAt);
      this.#slots.add(attempt, claim, now);
      if (this.#leaving || this.#mayBeReassigned(attempt)) this.#release(attempt);
    }
    if (claimed.length) this.#startWaiting(now);
  }

  #add(fields: Claimed, sentAt: number): Attempt {
    const attempt = new Attempt(fields, sentAt);
    this.#attempts.set(attempt.assignment.key, attempt);
    return attempt;
  }

  // Attempts that have not begun

  #startWaiting(now: number): void {
    const started = this.#slots.start(now);
    if (started.length) this.listener.onAttempts(started, false);
  }

  #releaseWaiting(now: number): void {
    for (const attempt of this.#slots.overdue(now)) this.#release(attempt);
  }

  #release(attempt: Attempt): void {
    attempt.handBackUnstarted();
    this.finish(attempt, NOT_STARTED);
  }

  // Requests of the event loop; see `DirectPath`

  get directTerms(): DirectTerms | undefined {
    if (!this.#registered || this.#leaving || this.#prefetch || this.identity.concurrency) return undefined;
    return { url: this.#transport.url, worker: this.#id, leaseMs: this.#leaseMs, arrivalMs: this.#arrivalMs };
  }

  /** The event loop has sent these outcomes after `sentAt`, with a claim for all slots of the task type. */
  beginDirect(taskType: string, finished: Attempt[], sentAt: number): void {
    this.#direct = { ...this.#beginExchange(finished, this.#slots.claimAll(taskType)), sentAt, overdue: false };
  }

  endDirect(taskType: string, end: DirectEnd): void {
    const direct = this.#direct;
    if (!direct) return;
    this.#direct = undefined;
    if ('started' in end) {
      for (const attempt of direct.finished) this.#forget(attempt);
      // The event loop has their other fields.
      const add = (begun: Begun) => this.#add({ ...begun, task_type: taskType, exclusive: false } as Claimed, direct.sentAt);
      const started = end.started.map(add);
      for (const attempt of started) this.#slots.addRunning(attempt, direct.claim);
      this.listener.onAttempts(started, true);
    } else if ('reply' in end) {
      this.#applyReply(direct.finished, direct.claim, end.reply, direct.sentAt);
    } else {
      this.#registerAgain(direct.worker, end.error, end.isTransient);
    }
    this.#endExchange(direct);
  }

  /** Code outside the handlers may block the event loop. The attempts of a worker that has left do not count as lost. */
  #checkDirect(): void {
    const direct = this.#direct;
    if (!direct || direct.overdue || performance.now() - direct.sentAt < this.#leaseMs / 2) return;
    direct.overdue = true;
    this.#sendAgain(direct.finished);
    this.#registerAgain(direct.worker, 'the event loop is blocked, or the response to its claim is slow', false);
  }

  // Leases

  #mayBeReassigned(attempt: Attempt): boolean {
    return attempt.exclusive && performance.now() - attempt.renewedAt > this.#leaseMs * LEASE_MARGIN;
  }

  /** Attempts that are not exclusive run on: their outcome counts unless another worker has got the task. */
  #checkLeases(): void {
    for (const attempt of this.#attempts.values()) if (this.#mayBeReassigned(attempt)) this.stop(attempt, 'stale', UNRENEWED);
  }

  /** It does not wait for earlier heartbeats, so that one frozen node behind a proxy cannot use up a lease. */
  #sendHeartbeats(): void {
    this.#live.noteHeartbeat();
    void this.#heartbeatAll([...this.#attempts.values()]);
    setTimeout(() => this.#sendHeartbeats(), this.#heartbeatMs);
  }

  #heartbeatAll(attempts: Attempt[]): Promise<unknown> {
    const requests = [];
    while (attempts.length) requests.push(this.#heartbeat(attempts.splice(0, HEARTBEAT_ATTEMPTS)));
    return Promise.all(requests);
  }

  get #heartbeatMs(): number {
    return Math.min(this.#leaseMs / 10, HEARTBEAT_MS);
  }

  /** Claimed attempts are worth awaiting as long as the next heartbeat can still renew their lease. */
  get #arrivalMs(): number {
    return this.#leaseMs - this.#heartbeatMs;
  }

  /** Sends the log lines that do not fit in one report, without waiting for the next heartbeat. */
  async #sendLogs(): Promise<void> {
    if (this.#sendingLogs) return;
    this.#sendingLogs = true;
    for (;;) {
      const behind = [...this.#attempts.values()].filter((attempt) => attempt.hasBacklog && !attempt.sending);
      if (!behind.length || !(await this.#heartbeat(behind))) break;
    }
    this.#sendingLogs = false;
  }

  /** Returns whether a node received it. */
  async #heartbeat(attempts: Attempt[]): Promise<boolean> {
    let bytes = 0;
    // Quiet attempts go first, so that a noisy one cannot starve them.
    const reports = attempts
      .sort((a, b) => a.entries.length - b.entries.length)
      .map((attempt) => {
        if (attempt.sending || bytes > REQUEST_BYTES) return { attempt, json: `{${attempt.name}}`, count: 0 };
        const { progress } = attempt;
        const { json, count } = attempt.report(progress);
        attempt.sending = count > 0;
        if (count === attempt.entries.length) attempt.newsSince = undefined;
        if (count || progress) bytes += Buffer.byteLength(json);
        return { attempt, json, count, progress };
      });
    const sentAt = performance.now();
    const reply = await this.#sync([`,"heartbeat":[${reports.map(({ json }) => json)}]`]).catch((error) => {
      this.#warnOfRetry(`a heartbeat failed: ${messageOf(error)}`, error instanceof UnavailableError);
    });
    const rejected = new Set(reply?.rejected.map(({ field }) => Number(field.split('/')[2])));
    if (reply) this.#applyStops(reply);
    for (const [index, { attempt, count, progress }] of reports.entries()) {
      if (count) attempt.sending = false;
      if (!reply) continue;
      if (!rejected.has(index)) attempt.renewedAt = Math.max(attempt.renewedAt, sentAt);
      attempt.forgetEntries(count);
      if (attempt.progress === progress) attempt.progress = '';
    }
    if (this.#unsent.size) this.#flushSoon();
    if (reply && attempts.some((attempt) => attempt.hasBacklog)) void this.#sendLogs();
    return Boolean(reply);
  }
}
