// The worker protocol: registration, claims, heartbeats, outcomes and leases. No other module knows its routes.

import { setMaxListeners } from 'node:events';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import type { Context, StopReason } from './context';
import {
  AccessDeniedError,
  ApiError,
  InvalidRequestError,
  messageOf,
  NotFoundError,
  type Problem,
  UnavailableError,
} from './errors';
import { encode } from './json';
import { Wakeup } from './sync';
import { logEntries, shorten } from './text';
import { type Settings, Transport } from './transport';

const CLAIM_LIMIT = 1000;
const CLAIM_WAIT_MS = 5000;
const REQUEST_MS = 6000;
const PROBE_MS = 3000;
const RETRY_MS = 250;
const LEASE_MARGIN = 0.9; // the share of its lease after which the worker gives an attempt up
const ENTRIES_PER_REPORT = 100; // nodes of earlier releases refuse more
const REQUEST_BYTES = 400_000; // a request or a report is closed after this, to fit the default limit of nginx
const LOG_BUFFER_BYTES = 16 << 20;

/** What a handler is told about its attempt. `key` identifies the attempt within the worker. */
export type Assignment = Omit<Context, 'signal' | 'progress' | 'log'> & { key: string };

/** `result` is JSON text. */
export type Outcome = ({ result: string } | { message: string; retryable: boolean }) & { seconds?: number };

export interface SessionListener {
  /** A running attempt must stop. It is called again if the attempt then becomes stale. */
  onStop(attempt: Attempt, reason: StopReason): void;
  onWarning(message: string): void;
}

type Named = { id: string; token: string };
type Stops = { stop: (Named & { reason: StopReason })[] };
type Claimed = Omit<Assignment, 'key' | 'taskType' | 'timeoutMs'> & { task_type: string; limit: number };

const keyOf = ({ id, token }: Named) => `${id}/${token}`;
const workerPath = (id: string) => `/workers/${encodeURIComponent(id)}`;
const halves = <T>(items: T[]) => [items.slice(0, items.length >> 1), items.slice(items.length >> 1)];

/** A claimed attempt, with everything about it that has not been reported yet. */
export class Attempt {
  readonly assignment: Assignment;
  /** The JSON members that identify it. */
  readonly name: string;
  /** Whether it must never run twice at once. Unknown counts as true. */
  exclusive: boolean | undefined;
  stopReason: StopReason | undefined;
  /** The worker itself stopped it, so it must count as lost and not as failed. */
  givenUp = false;
  ended = false;
  /** JSON members, with a leading comma. */
  outcome = '';
  progress = '';
  /** A request with its log entries or its outcome is in flight. */
  sending = false;
  readonly entries: string[] = [];
  #entryBytes = 0;
  #droppedEntries = 0;

  /** `renewedAt` is when the request that last extended its lease was sent. */
  constructor(
    readonly session: Session,
    claimed: Claimed,
    public renewedAt: number,
  ) {
    const { id, token, attempt, name, subsystem, priority, tags, payload, context, parents } = claimed;
    const own = { key: keyOf(claimed), taskType: claimed.task_type, timeoutMs: claimed.limit * 1000 };
    this.assignment = { id, token, attempt, name, subsystem, priority, tags, payload, context, parents, ...own };
    this.name = `"id":${encode(id)},"token":${encode(token)}`;
  }

  append(entry: string): void {
    if (this.#entryBytes > LOG_BUFFER_BYTES) {
      this.#droppedEntries++;
      return;
    }
    this.entries.push(entry);
    this.#entryBytes += Buffer.byteLength(entry);
  }

  /** Whether the log needs more than one report. */
  get hasBacklog(): boolean {
    return this.entries.length > ENTRIES_PER_REPORT || this.#entryBytes > REQUEST_BYTES;
  }

  /** Returns a JSON object with `members` and the oldest log entries, and the number of these. */
  report(members: string): { json: string; count: number } {
    let count = 0;
    for (let bytes = 0; count < Math.min(this.entries.length, ENTRIES_PER_REPORT) && bytes <= REQUEST_BYTES; count++) {
      bytes += Buffer.byteLength(this.entries[count] ?? '');
    }
    return { json: `{${this.name}${members}${count ? `,"log":[${this.entries.slice(0, count)}]` : ''}}`, count };
  }

  forgetEntries(count: number): void {
    for (const entry of this.entries.splice(0, count)) this.#entryBytes -= Buffer.byteLength(entry);
    if (!this.#droppedEntries || this.#entryBytes > LOG_BUFFER_BYTES) return;
    const notice = `${this.#droppedEntries} log lines were dropped: the worker's buffer of 16 MiB was full`;
    this.#droppedEntries = 0;
    for (const entry of logEntries(notice, 'warning')) this.append(entry);
  }
}

function outcomeMembers(outcome: Outcome): string {
  const time = outcome.seconds === undefined ? '' : `,"execution_time":${outcome.seconds.toFixed(6)}`;
  if ('result' in outcome) return `,"status":"completed","result":${outcome.result}${time}`;
  return `,"status":"failed","message":${encode(shorten(outcome.message))},"retryable":${outcome.retryable}${time}`;
}

/** One registration at one node. It keeps its attempts alive and delivers their outcomes, also after it retires. */
export class Session {
  /** Resolves when the session claims no more. */
  readonly retired: Promise<void>;
  /** Resolves when it has retired and has nothing left to report. */
  readonly closed: Promise<void>;
  readonly #path: string;
  readonly #attempts = new Map<string, Attempt>();
  readonly #heartbeatDue = new Wakeup();
  readonly #finishDue = new Wakeup();
  readonly #changed = new Wakeup();
  readonly #abortClaims = new AbortController();
  readonly #leaseMs: number;
  #confirmedAt = performance.now(); // when the last successful heartbeat was sent
  #state: 'active' | 'retired' | 'closed' = 'active';
  #resolveRetired = () => {};
  #claims = 0;
  #classifying = false;

  constructor(
    private readonly transport: Transport,
    registration: { id: string; lease: number },
    private readonly exclusiveLeaseMs: number,
    private readonly listener: SessionListener,
  ) {
    this.#path = workerPath(registration.id);
    this.#leaseMs = registration.lease * 1000;
    setMaxListeners(0, this.#abortClaims.signal);
    this.retired = new Promise((resolve) => {
      this.#resolveRetired = resolve;
    });
    this.closed = this.#run();
  }

  get active(): boolean {
    return this.#state === 'active';
  }

  /** Stops claiming. `problem` is reported as the reason. */
  retire(problem?: unknown): void {
    if (!this.active) return;
    if (problem) this.listener.onWarning(`registering again: ${messageOf(problem)}`);
    this.#state = 'retired';
    this.#resolveRetired();
  }

  /** Waits a few seconds for attempts. A failure retires the session. */
  async claim(taskType: string, limit: number): Promise<Attempt[]> {
    const waitMs = Math.round(Math.min(CLAIM_WAIT_MS, this.#leaseMs / 3));
    const body = encode({ task_type: taskType, limit: Math.min(limit, CLAIM_LIMIT), wait: waitMs / 1000 });
    const options = { body, waitMs, retry: false, timeoutMs: this.#leaseMs / 2, signal: this.#abortClaims.signal };
    const sentAt = performance.now();
    this.#claims++;
    try {
      const reply = await this.transport.request<{ attempts: Claimed[] }>('POST', `${this.#path}/claim`, options);
      const attempts = reply.body.attempts.map((claimed) => new Attempt(this, claimed, sentAt));
      for (const attempt of attempts) this.#attempts.set(attempt.assignment.key, attempt);
      if (performance.now() - sentAt > this.#leaseMs / 2) this.#heartbeatDue.notify();
      return attempts;
    } catch (error) {
      if (error instanceof UnavailableError && error.code === 'overloaded') await sleep(1000);
      else this.retire(error);
      return [];
    } finally {
      this.#claims--;
      this.#changed.notify();
    }
  }

  log(attempt: Attempt, entries: string[]): void {
    for (const entry of entries) attempt.append(entry);
    if (attempt.hasBacklog) this.#heartbeatDue.notify();
  }

  progress(attempt: Attempt, percent: number, message: string): void {
    attempt.progress = `,"progress":${percent},"message":${encode(message)}`;
  }

  /** Stops a running attempt without an outcome. It counts as lost when its lease ends, and then runs again. */
  giveUp(attempt: Attempt, reason: StopReason): void {
    if (attempt.ended) return;
    attempt.givenUp ||= attempt.stopReason === undefined;
    this.#stop(attempt, reason);
  }

  /** Queues the outcome. It is sent until it is durable or refused, or the attempt's lease expires. */
  finish(attempt: Attempt, outcome: Outcome): void {
    attempt.ended = true;
    if ('result' in outcome) attempt.givenUp = false;
    if (!attempt.givenUp) attempt.outcome = outcomeMembers(outcome);
    if (attempt.givenUp || attempt.hasBacklog) this.#heartbeatDue.notify();
    this.#finishDue.notify();
  }

  async #run(): Promise<void> {
    const leaseCheck = setInterval(() => this.#checkLeases(), 100);
    void this.#sendHeartbeats();
    void this.#sendOutcomes();
    await this.retired;
    // Leaving ends the waiting claims. Their responses may still bring attempts.
    const leave = this.transport.request('DELETE', this.#path, { timeoutMs: PROBE_MS });
    await leave.catch(() => this.#abortClaims.abort());
    while (this.#claims || this.#attempts.size) await this.#changed.wait();
    clearInterval(leaseCheck);
    this.#state = 'closed';
    this.#heartbeatDue.notify();
    this.#finishDue.notify();
  }

  #forget(attempt: Attempt): void {
    this.#attempts.delete(attempt.assignment.key);
    this.#changed.notify();
  }

  #stop(attempt: Attempt, reason: StopReason): void {
    if (attempt.ended || attempt.stopReason === 'stale' || (attempt.stopReason && reason !== 'stale')) return;
    attempt.stopReason = reason;
    this.listener.onStop(attempt, reason);
  }

  /** Stops attempts before the cluster may give them to another worker. */
  #checkLeases(): void {
    const now = performance.now();
    // When a node dies, the cluster reassigns its attempts sooner than a worker's lease expires.
    const unconfirmed = now - this.#confirmedAt > this.exclusiveLeaseMs;
    for (const attempt of this.#attempts.values()) {
      const age = now - attempt.renewedAt;
      if (age > this.#leaseMs * LEASE_MARGIN || (unconfirmed && attempt.exclusive !== false)) {
        this.giveUp(attempt, 'stale');
      }
      if (!attempt.ended || attempt.sending) continue;
      if (age > this.#leaseMs) this.#abandon(attempt, 'its lease expired');
      else if (attempt.givenUp && !attempt.entries.length) this.#forget(attempt);
    }
  }

  #abandon(attempt: Attempt, why: string): void {
    const unsent = `${attempt.outcome ? 'the outcome and ' : ''}${attempt.entries.length} log lines`;
    this.listener.onWarning(`${unsent} of task ${attempt.assignment.id} were not confirmed (${why}); it may run again`);
    this.#forget(attempt);
  }

  async #post<T>(route: string, reports: string[], timeoutMs: number): Promise<T> {
    const body = `{"attempts":[${reports}]}`;
    return (await this.transport.request<T>('POST', `${this.#path}/${route}`, { body, timeoutMs })).body;
  }

  async #sendHeartbeats(): Promise<void> {
    const intervalMs = Math.min(this.#leaseMs / 4, this.exclusiveLeaseMs / 4, 1000);
    let sentAt = performance.now();
    for (;;) {
      await this.#heartbeatDue.wait(Math.max(sentAt + intervalMs - performance.now(), 0));
      if (this.#state === 'closed') return;
      sentAt = performance.now();
      try {
        await this.#heartbeat([...this.#attempts.values()]);
        const behind = (attempt: Attempt) => attempt.hasBacklog && !attempt.sending;
        if ([...this.#attempts.values()].some(behind)) this.#heartbeatDue.notify();
        void this.#classify();
      } catch (error) {
        this.retire(error);
        if (error instanceof NotFoundError) {
          for (const attempt of this.#attempts.values()) this.giveUp(attempt, 'stale');
        }
        await sleep(RETRY_MS);
      }
      this.#finishDue.notify();
    }
  }

  async #heartbeat(attempts: Attempt[]): Promise<void> {
    const sent: { attempt: Attempt; progress: string; count: number }[] = [];
    let bytes = 0;
    // Quiet attempts go first, so that a noisy one cannot starve them.
    const reports = attempts
      .sort((a, b) => a.entries.length - b.entries.length)
      .map((attempt) => {
        if (attempt.sending || bytes > REQUEST_BYTES) return `{${attempt.name}}`;
        const { json, count } = attempt.report(attempt.progress);
        sent.push({ attempt, progress: attempt.progress, count });
        attempt.sending = count > 0;
        if (count || attempt.progress) bytes += Buffer.byteLength(json);
        return json;
      });
    const sentAt = performance.now();
    let reply: Stops;
    try {
      reply = await this.#post<Stops>('heartbeat', reports, REQUEST_MS).finally(() => {
        for (const { attempt, count } of sent) if (count) attempt.sending = false;
      });
    } catch (error) {
      if (!attempts.length || !(error instanceof ApiError)) throw error;
      return this.#isolateRefusal(attempts, error);
    }
    this.#confirmedAt = sentAt;
    for (const attempt of attempts) attempt.renewedAt = sentAt;
    for (const { attempt, progress, count } of sent) {
      attempt.forgetEntries(count);
      if (attempt.progress === progress) attempt.progress = '';
    }
    for (const stop of reply.stop) {
      const attempt = this.#attempts.get(keyOf(stop));
      if (attempt) this.#stop(attempt, stop.reason);
    }
  }

  /** A node refuses a whole heartbeat for one attempt, for example one whose task was deleted. */
  async #isolateRefusal(attempts: Attempt[], error: ApiError): Promise<void> {
    await this.#heartbeat([]); // throws if the session itself is refused
    const [only] = attempts;
    if (attempts.length > 1) {
      for (const half of halves(attempts)) await this.#heartbeat(half);
    } else if (only && this.#attempts.has(only.assignment.key)) {
      this.giveUp(only, 'stale');
      this.#abandon(only, error.message);
    }
  }

  /** Finds out which running attempts are exclusive; a claim does not include that. */
  async #classify(): Promise<void> {
    if (this.#classifying) return;
    this.#classifying = true;
    for (const attempt of [...this.#attempts.values()]) {
      if (attempt.exclusive !== undefined || attempt.ended || attempt.stopReason) continue;
      try {
        const path = `/tasks/${attempt.assignment.id}`;
        attempt.exclusive = isExclusive((await this.transport.request<Limits>('GET', path, { retry: false })).body);
      } catch (error) {
        if (error instanceof AccessDeniedError) return; // the worker role cannot read tasks, so none is ever classified
        if (error instanceof UnavailableError) break;
      }
    }
    this.#classifying = false;
  }

  async #sendOutcomes(): Promise<void> {
    while (this.#state !== 'closed') {
      await this.#finishDue.wait();
      await nextTurn(); // collects the outcomes that arrive together
      const batch: Attempt[] = [];
      let bytes = 0;
      for (const attempt of this.#attempts.values()) {
        if (!attempt.outcome || attempt.sending || attempt.hasBacklog) continue;
        batch.push(attempt);
        bytes += Buffer.byteLength(attempt.report(attempt.outcome).json);
        if (bytes > REQUEST_BYTES) {
          this.#finishDue.notify();
          break;
        }
      }
      if (!batch.length) continue;
      for (const attempt of batch) attempt.sending = true;
      await this.#finish(batch).catch((error) => this.retire(error));
      for (const attempt of batch) attempt.sending = false;
      if (batch.some((attempt) => this.#attempts.has(attempt.assignment.key))) {
        await sleep(RETRY_MS);
        this.#finishDue.notify();
      }
    }
  }

  async #finish(attempts: Attempt[]): Promise<void> {
    type Receipts = { attempts: (Named & { durable: boolean; error: Problem | null })[] };
    const reports = attempts.map((attempt) => attempt.report(attempt.outcome).json);
    let reply: Receipts;
    try {
      reply = await this.#post<Receipts>('finish', reports, Math.min(this.#leaseMs, 30_000));
    } catch (error) {
      const [only] = attempts;
      if (!only || !(error instanceof ApiError)) throw error;
      if (attempts.length > 1) for (const half of halves(attempts)) await this.#finish(half);
      else if (error instanceof InvalidRequestError) this.#refuseResult(only, error.message);
      else this.#abandon(only, error.message);
      return;
    }
    for (const receipt of reply.attempts) {
      const attempt = this.#attempts.get(keyOf(receipt));
      if (!attempt) continue;
      attempt.forgetEntries(attempt.entries.length);
      if (receipt.durable || receipt.error?.code === 'conflict') this.#forget(attempt);
      if (receipt.error?.code === 'conflict' && !attempt.stopReason) this.listener.onWarning(receipt.error.message);
    }
  }

  #refuseResult(attempt: Attempt, why: string): void {
    if (attempt.outcome.startsWith(',"status":"failed"')) this.#abandon(attempt, why);
    else attempt.outcome = outcomeMembers({ message: `the node refused the result: ${why}`, retryable: false });
  }
}

interface Limits {
  resources: { exclusive: string[] } | null;
  concurrency: { key: string } | null;
  snapshot: { keys: string[]; files: string[] } | null;
}

function isExclusive({ resources, concurrency, snapshot }: Limits): boolean {
  return Boolean(resources?.exclusive.length || concurrency?.key || snapshot?.keys.length || snapshot?.files.length);
}

export interface Identity {
  name: string;
  /** Slots by task type. */
  types: Record<string, number>;
  subsystems: readonly string[];
}

/** Opens sessions, at a node that can start attempts if there is one. */
export class Registrar {
  /** The first is the node of the newest session. */
  readonly #nodes: { url: string; probe: Transport }[];

  constructor(
    private readonly settings: Settings,
    private readonly identity: Identity,
  ) {
    this.#nodes = settings.urls.map((url) => ({ url, probe: new Transport({ ...settings, urls: [url] }) }));
  }

  async register(exclusiveLeaseMs: number, listener: SessionListener): Promise<Session> {
    await this.findBetterNode();
    const transport = new Transport({ ...this.settings, urls: this.#nodes.map((node) => node.url) });
    const options = { body: encode(this.identity), timeoutMs: REQUEST_MS };
    const reply = await transport.request<{ id: string; lease: number }>('POST', '/workers', options);
    return new Session(transport, reply.body, exclusiveLeaseMs, listener);
  }

  /** If the current node is down, cut off or drained and another is not, selects that one and returns true. */
  async findBetterNode(): Promise<boolean> {
    if (this.#nodes.length === 1) return false;
    for (const node of [...this.#nodes]) {
      if (!(await startsAttempts(node.probe))) continue;
      const index = this.#nodes.indexOf(node);
      this.#nodes.push(...this.#nodes.splice(0, index));
      return index > 0;
    }
    return false;
  }
}

async function startsAttempts(node: Transport): Promise<boolean> {
  type Cluster = { node: string; nodes: { name: string; draining: boolean }[] };
  const options = { retry: false, timeoutMs: PROBE_MS };
  try {
    await node.request('GET', '/health/ready', options);
    const cluster = (await node.request<Cluster>('GET', '/cluster', options)).body;
    return !cluster.nodes.some(({ name, draining }) => draining && name === cluster.node);
  } catch (error) {
    return error instanceof AccessDeniedError; // the worker role cannot read /cluster
  }
}

/** Makes a task type known before its first worker starts. A registration does that permanently. */
export async function declareTaskType(transport: Transport, taskType: string): Promise<void> {
  const body = encode({ name: 'task type declaration', types: { [taskType]: 1 } });
  const { id } = (await transport.request<{ id: string }>('POST', '/workers', { body })).body;
  await transport.request('DELETE', workerPath(id), { retry: false }).catch(() => {}); // otherwise its lease ends it
}
