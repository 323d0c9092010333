// Runs the function of one step: its tries, their timeout and backoff, and the records that make its undo reliable.

import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';
import { describe, type ErrorClass, RetryAfterError, type StepInfo, type StepOptions } from './context';
import { NonRetryableError, Refused } from './errors';
import { milliseconds } from './fields';
import { encode } from './json';
import { isError } from './realms';
import { checkSchema, readValue, writeValue } from './schemas';
import type { Backoffs } from './step-backoffs';
import { warnOfMinifiedName } from './step-error-classes';
import { refusedCall, StepTimeoutError, stepErrorText } from './step-errors';
import { derivedName, isCall, NAME_BYTES, type Note, type StepHost, type StepRecords, type StoredStep } from './step-records';
import { type Call, endOf, type Outcome, type Scheduler } from './step-scheduler';
import { watchStep } from './step-watch';
import { shorten } from './text';

const RESULT_BYTES = 1 << 20;
const MAX_TRIES = 10_000;
const DEFAULT_MAX_MS = 600_000;
const SHORT_PAUSE_MS = 1000; // up to here, a backoff costs less in the slot than as a suspension
export const HOLD_SECONDS = 15;
export const RENEW_MS = 4000;

type Options = StepOptions<unknown>;
type Failure = { error: unknown };

const isErrorClass = (type: ErrorClass) => type === Error || isError(type?.prototype);

/** Returns the delay after the given number of failed tries, or nothing if they are used up. */
function backoff(name: string, { maxAttempts: given, retry = {} }: Options): (tries: number) => number | undefined {
  const { maxAttempts = 1, backoff: kind = 'fixed', base = '1s', max, jitter = 0.2 } = retry;
  const limit = given ?? maxAttempts;
  const refuse = (field: string, value: unknown, fix: string) => {
    throw new RangeError(`${field} of step '${name}' is ${inspect(value)}; give ${fix}`);
  };
  if (!Number.isInteger(limit) || limit < 1 || limit > MAX_TRIES) refuse('maxAttempts', limit, `1 to ${MAX_TRIES}`);
  if (kind !== 'fixed' && kind !== 'exponential') refuse('retry.backoff', kind, "'fixed' or 'exponential'");
  if (!(jitter >= 0 && jitter <= 1)) refuse('retry.jitter', jitter, 'a number from 0 to 1');
  const baseMs = milliseconds('retry.base', base);
  const maxMs = max === undefined ? Math.max(baseMs, DEFAULT_MAX_MS) : milliseconds('retry.max', max);
  return (tries) => {
    if (tries >= limit) return undefined;
    const ms = Math.min(kind === 'fixed' ? baseMs : baseMs * 2 ** Math.min(tries - 1, 64), maxMs);
    return ms * (1 + jitter * (2 * Math.random() - 1));
  };
}

async function encodeResult(name: string, result: unknown, { schema }: Options): Promise<string> {
  let json: string;
  try {
    json = encode(await writeValue(result, 'result', schema));
  } catch (cause) {
    throw refusedCall(`the result of step '${name}' is not JSON: ${describe(cause)}`, { cause });
  }
  const bytes = Buffer.byteLength(json);
  if (bytes <= RESULT_BYTES) return json;
  const fix = 'store it and return its location';
  throw refusedCall(`the result of step '${name}' has ${bytes} bytes and the limit is ${RESULT_BYTES}; ${fix}`);
}

/** What one try, or the undo, is told. The attempt's signal is created on demand, because most steps never read it. */
export class TryInfo implements StepInfo {
  readonly key: string;
  readonly #host: StepHost;
  readonly #signal: AbortSignal | undefined;

  constructor(
    readonly name: string,
    records: StepRecords,
    scope = records.scopeOf(name),
    signal?: AbortSignal,
  ) {
    this.key = `${scope}:${name}`;
    this.#host = records.host;
    this.#signal = signal;
  }

  get signal(): AbortSignal {
    this.#host.revealStop();
    return this.#signal ?? this.#host.signal;
  }
}

export class StepRunner {
  readonly #name: string;
  readonly #undo: string | undefined;
  /** Whether the node knows of the step while its function runs. */
  readonly #announced: boolean;
  /** What every write of the step notes. */
  readonly #note: Note | undefined;
  readonly #timeoutMs: number | undefined;
  readonly #delayMs: (tries: number) => number | undefined;
  /** The tries that have timed out and are still running. */
  #overdue = 0;
  /** The prefix of the idempotency key, if that is not the task's. */
  #ownScope: string | undefined;

  /** Throws if the arguments are invalid. */
  constructor(
    private readonly records: StepRecords,
    private readonly scheduler: Scheduler,
    private readonly backoffs: Backoffs,
    private readonly defers: { watch(start: () => unknown, timeout?: AbortSignal): unknown },
    private readonly call: Call,
    private readonly action: (step: StepInfo) => unknown,
    private readonly options: Options,
  ) {
    const { name } = call;
    const { undo, undoByKey, errors, timeout, retry, maxAttempts, schema } = options;
    if (typeof action !== 'function' || [undo, undoByKey].some((each) => each !== undefined && typeof each !== 'function')) {
      throw new TypeError(`step '${name}' and its undo must be functions, such as () => charge(order)`);
    }
    if (errors !== undefined && !(Array.isArray(errors) && errors.every(isErrorClass))) {
      throw new TypeError(`the errors of step '${name}' are ${inspect(errors)}; give an array of subclasses of Error`);
    }
    checkSchema('schema', schema);
    this.#name = name;
    const reverts = undo ?? undoByKey;
    this.#undo = reverts && (reverts.name.slice(0, NAME_BYTES / 4) || 'undo');
    this.#announced = reverts !== undefined;
    this.#note = call.base === undefined ? undefined : { base: call.base };
    this.#timeoutMs = timeout === undefined ? undefined : milliseconds('timeout', timeout);
    this.#delayMs = retry === undefined && maxAttempts === undefined ? () => undefined : backoff(name, options);
  }

  /** Returns the outcome of a record that has ended. `failure` is given at its first delivery. */
  outcomeOf(record: StoredStep, failure?: Failure): Outcome {
    if (record.status === 'completed') {
      return { record, read: () => readValue(record.result ?? null, 'result', this.options.schema) };
    }
    const deliver = this.records.rules.errorOf({ record, listed: this.options.errors ?? [], thrown: failure }, this.scheduler);
    return { record, failed: [record], read: () => Promise.reject(deliver()) };
  }

  /** Returns the stored outcome, or runs the step until it has one. */
  async run(): Promise<Outcome> {
    const stored = this.records.get('run', this.#name);
    if (stored && this.#hasEnded(stored)) return this.outcomeOf(stored);
    const scope = this.records.scopeOf(this.#name, this.#announced);
    this.#ownScope = scope === this.records.scope ? undefined : scope;
    let { tries = 0, pause } = stored?.note ?? {};
    for (let first = true; ; first = false) {
      if (pause) await this.backoffs.wait(this.call, pause, !first);
      if (this.scheduler.closed && (pause || !first)) return this.scheduler.block(this.call);
      if (this.#leavesDrain()) return this.scheduler.block(this.call);
      const earlier = this.#record;
      const begun = this.#begin();
      if (begun) await begun;
      const startedAt = performance.now();
      const failure = this.#record?.status === 'completed' ? undefined : await this.#tryOnce(startedAt, earlier);
      this.records.host.drain.noteTry(performance.now() - startedAt);
      if (!failure) return this.outcomeOf(this.#record as StoredStep);
      const delayMs = this.#delayAfter(++tries, failure);
      pause = delayMs === undefined ? undefined : this.#pauseFor(tries, delayMs);
      const journal = delayMs === undefined ? this.scheduler.journal : undefined;
      const note: Note = { ...this.#note, error: this.records.rules.failureNote(failure.error, this.options.errors ?? [], journal) };
      warnOfMinifiedName(this.records.host, note.error?.listing, this.options.errors);
      if (delayMs !== undefined) Object.assign(note, { tries, pause });
      const inDoubt = !(failure.error instanceof Refused) || earlier?.in_doubt === true;
      await this.#storeFailure(failure, note, startedAt, inDoubt);
      if (delayMs === undefined) return this.outcomeOf(this.#record as StoredStep, failure);
      if (!pause) await this.#waitFor(delayMs);
    }
  }

  get #scope(): string {
    return this.#ownScope ?? this.records.scope;
  }

  get #record(): StoredStep | undefined {
    return this.records.get('run', this.#name);
  }

  /** Suspends the handler at once, so that no other branch gets ahead of the step that it has not begun. */
  #leavesDrain(): boolean {
    const { host, rules } = this.records;
    const leaves = rules.leavesDrain && !host.stopped && !this.scheduler.closed && host.drain.postponesTry();
    if (leaves) this.scheduler.listener.onSuspend?.();
    return leaves;
  }

  /** Version 0.2.0 did not record that a handler moved past a failure, but a step that started later shows it. */
  #hasEnded(record: StoredStep): boolean {
    if (record.status !== 'failed') return record.status === 'completed';
    if (record.final !== undefined || record.note) return record.final === true;
    const end = endOf(record);
    return this.records.all().some((other) => {
      const start = Date.parse(other.started_at ?? '');
      if (!isCall(other) || other === record) return false;
      return start > end || (start === end && other.number > record.number && endOf(other) !== end);
    });
  }

  /** Makes durable what the handler has observed, and that the undo may be owed. */
  #begin(): Promise<void> | undefined {
    const name = this.#name;
    if (!this.#announced) return this.scheduler.journal.barrier(name);
    return this.records.write(name, [encode({ kind: 'run', name, op: 'begin', undo: this.#undo, note: this.#note, scope: this.#ownScope })]);
  }

  /** Runs the function and stores its result, or returns why there is none. */
  async #tryOnce(startedAt: number, earlier: StoredStep | undefined): Promise<Failure | undefined> {
    const { host } = this.records;
    const name = this.#name;
    if (host.stopped && this.#announced) {
      const doubt = earlier?.in_doubt && { in_doubt: true, undo: this.#undo };
      await this.records.writeAlone(encode({ kind: 'run', name, error: 'stopped before it started', ...doubt, note: { ...this.#note }, scope: this.#ownScope }));
    }
    host.throwIfStopped();
    const unwatch = watchStep(this.records, name);
    try {
      const value = await this.#invoke();
      const result = await encodeResult(name, value, this.options);
      const others = this.#undo || this.#note ? `,${encode({ undo: this.#undo, note: this.#note }).slice(1, -1)}` : '';
      await this.#put(`"result":${result}${others}`, startedAt);
      return undefined;
    } catch (error) {
      return { error };
    } finally {
      unwatch();
    }
  }

  #invoke(): unknown {
    const { host } = this.records;
    const name = this.#name;
    const start = (signal?: AbortSignal) => {
      const info = new TryInfo(name, this.records, this.#scope, signal);
      return this.defers.watch(() => host.within(`step '${name}'`, () => this.action(info), info.key), signal);
    };
    if (this.#timeoutMs === undefined) return this.#announced ? this.#holding(start) : start();
    const controller = new AbortController();
    const forward = () => controller.abort(host.signal.reason);
    host.signal.addEventListener('abort', forward);
    return new Promise((resolve, reject) => {
      let overdue = false;
      const timer = setTimeout(() => {
        const error = new StepTimeoutError(name, String(this.options.timeout));
        overdue = true;
        this.#overdue++;
        reject(error);
        controller.abort(error);
      }, this.#timeoutMs);
      void this.#holding(() => start(controller.signal))
        .then(resolve, reject)
        .then(() => {
          clearTimeout(timer);
          host.signal.removeEventListener('abort', forward);
          if (overdue && --this.#overdue === 0 && this.#announced) void this.#releaseHold();
        });
    });
  }

  /** A function that outlives its timeout or its attempt keeps the node from starting the undo. */
  async #holding(start: () => unknown): Promise<unknown> {
    const renew = () => {
      if (this.#overdue || this.records.host.stopped) void this.records.writeAlone(this.#hold(HOLD_SECONDS));
    };
    const timer = this.#announced ? setInterval(renew, RENEW_MS).unref() : undefined;
    try {
      return await start();
    } finally {
      clearInterval(timer);
    }
  }

  #hold(seconds: number): string {
    return encode({ kind: 'run', name: this.#name, op: 'update', duration: seconds });
  }

  /** It must follow the write that has set the hold. */
  async #releaseHold(): Promise<void> {
    await this.records.settled();
    if (!this.#overdue) await this.records.writeAlone(this.#hold(0));
  }

  #put(members: string, startedAt: number): Promise<void> {
    const seconds = ((performance.now() - startedAt) / 1000).toFixed(6);
    const scope = this.#ownScope ? `"scope":"${this.#ownScope}",` : '';
    const writes = [`{"kind":"run","name":${encode(this.#name)},${scope}${members},"execution_time":${seconds}}`];
    if (this.#overdue && this.#announced) writes.push(this.#hold(HOLD_SECONDS));
    return this.records.write(this.#name, writes);
  }

  /** Throws if the attempt was stopped: the error may come from that, so the handler must not take it as final. */
  async #storeFailure({ error }: Failure, note: Note, startedAt: number, inDoubt: boolean): Promise<void> {
    const { host } = this.records;
    const doubt = this.#announced && { in_doubt: inDoubt, undo: this.#undo };
    const text = shorten(stepErrorText(error, this.options.errors)) || 'no message';
    const refused = inDoubt ? undefined : true;
    const members = encode({ error: text, refused, ...doubt, note }).slice(1, -1);
    try {
      if (!host.stopped || doubt) await this.#put(members, startedAt);
    } catch (refusal) {
      if (!host.stopped) throw refusedCall(`${describe(error)}; ${describe(refusal)}`, { cause: error });
    }
    if (!host.stopped) return;
    host.revealStop();
    throw error;
  }

  #delayAfter(tries: number, { error }: Failure): number | undefined {
    const delayMs = error instanceof NonRetryableError || this.records.host.stopped ? undefined : this.#delayMs(tries);
    return delayMs !== undefined && error instanceof RetryAfterError ? error.delayMs : delayMs;
  }

  #pauseFor(tries: number, delayMs: number): Note['pause'] {
    const { records } = this;
    if (delayMs <= SHORT_PAUSE_MS && !records.store.skipsTime) return undefined;
    let name = derivedName(this.#name, ` (retry ${tries})`);
    for (let round = 2; records.get('sleep', name); round++) name = derivedName(this.#name, ` (retry ${tries})#${round}`);
    return { name, seconds: Math.round(delayMs) / 1000, endsAt: Date.now() + Math.round(delayMs) };
  }

  async #waitFor(delayMs: number): Promise<void> {
    const end = performance.now() + delayMs;
    while (performance.now() < end && !this.scheduler.closed) {
      await sleep(Math.min(end - performance.now(), SHORT_PAUSE_MS / 4));
      this.records.host.throwIfStopped();
    }
  }
}
