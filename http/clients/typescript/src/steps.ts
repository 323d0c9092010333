// The durable steps of one attempt: how its handler starts, suspends, fails or continues as a new task.

import type { Assignment } from './attempt';
import { describe, SuspendedError } from './context';
import { InvalidRequestError, NonRetryableError } from './errors';
import { type Default, findDefaults, withDefaults } from './input-defaults';
import { encode } from './json';
import { type CallListener, StepCalls } from './step-calls';
import { findDifferences, rollBack, type StoredRun, type Undone } from './step-dry-runs';
import { originalError, ReplayError } from './step-errors';
import { StepMode } from './step-mode';
import { isCall, labelOf, type StepHost, StepRecords, type StepStore, type StoredStep } from './step-records';
import { containRejections, type Unhandled } from './step-rejections';
import { shorten } from './text';

const DEFAULTS_MARK = 'input defaults';
const DEFAULTS_BYTES = 256 << 10;
const SHOWN_NAMES = 10;

/** Where one start of the handler reports its end. An attempt that continues the handler replaces the functions. */
interface Ending {
  resolve(result: unknown): void;
  /** Also ends the run of a handler that itself stays blocked. */
  reject(reason: unknown): void;
}

const mayHaveHadEffect = ({ kind, status, in_doubt }: StoredStep) =>
  kind === 'child' || (kind === 'run' && (status === 'completed' || status === 'started' || in_doubt === true));

export class Steps implements CallListener {
  suspended = false;
  /** Of a strict task: the error that ends the attempt, whatever middleware does with it. */
  refusal: ReplayError | undefined;
  /** From how many records on a suspended handler can be continued. */
  continuesFrom = Number.POSITIVE_INFINITY;
  readonly mode = new StepMode();
  readonly records: StepRecords;
  /** Created on demand, so that a handler without steps pays nothing. */
  #calls: StepCalls | undefined;
  #unhandled: Unhandled | undefined;
  /** The payload of `continueAsNew`, as JSON. */
  #continuation: string | undefined;
  #ended = false;
  #ending: Ending | undefined;
  /** Whether the handler is blocked and has done nothing since, so that a later attempt can continue it. */
  #waiting = false;
  /** What the input schema has added to the payload, until the first call stores it. */
  #defaults: Default[] = [];

  constructor(
    private readonly host: StepHost,
    assignment: Assignment,
    store: StepStore,
  ) {
    this.records = new StepRecords(host, assignment, store, this.mode);
  }

  get calls(): StepCalls {
    this.#calls ??= new StepCalls(this.records, this);
    if (this.#ended) void this.#calls.scheduler.close();
    return this.#calls;
  }

  get replaying(): boolean {
    const scheduler = this.#calls?.scheduler;
    return scheduler !== undefined && !scheduler.closed && (scheduler.dry || scheduler.replaying) && !this.host.place;
  }

  get canContinue(): boolean {
    return this.#waiting && !this.#unhandled?.size;
  }

  /** Reads what has happened since the suspension. Returns whether `runHandler` will continue the waiting handler. */
  async catchUp(assignment: Assignment): Promise<boolean> {
    this.records.assignment = assignment;
    this.suspended = false;
    return (await this.#calls?.catchUp()) === true && this.canContinue;
  }

  /** Runs the handler until it ends or is blocked, and then until every step that it has started is stored. */
  async runHandler(handler: () => unknown): Promise<unknown> {
    if (this.suspended) throw new SuspendedError();
    const { records } = this;
    if (!records.loaded && records.extended) await this.#preload();
    this.#ended = false;
    this.refusal = undefined;
    try {
      const result = await new Promise((resolve, reject) => this.#begin(handler, { resolve, reject }));
      this.#ended = true;
      if (this.#calls) await this.#finishSteps(this.#calls);
      return result;
    } catch (error) {
      this.#ended = true;
      if (error instanceof ReplayError && records.rules.holdsOnRefusal) this.refusal = error;
      if (this.#calls) await this.#endEarly(this.#calls, error);
      throw originalError(error);
    }
  }

  #begin(handler: () => unknown, ending: Ending): void {
    const { records } = this;
    const continues = this.canContinue;
    this.#waiting = false;
    if (continues && this.#ending) {
      Object.assign(this.#ending, ending);
      this.#calls?.scheduler.reopen();
      return;
    }
    // Middleware may run the handler again.
    this.#calls = records.loaded && !records.size ? undefined : new StepCalls(records, this);
    this.#unhandled?.clear();
    this.#ending = ending;
    const settle = (how: keyof Ending) => (value: unknown) => {
      if (this.#ending === ending) this.#waiting = false;
      ending[how](value);
    };
    Promise.resolve(this.host.within(undefined, handler)).then(settle('resolve'), settle('reject'));
  }

  /** Returns the output of the input schema, with the defaults that the task's first run got. */
  keepDefaults(given: unknown, parsed: unknown): unknown {
    const stored = this.records.get('mark', DEFAULTS_MARK)?.result as Default[] | undefined;
    if (stored) return withDefaults(parsed, stored);
    if (this.records.extended) this.#defaults = findDefaults(given, parsed);
    return parsed;
  }

  /** Whether a refusal holds the task instead of failing it: its steps must not be undone for a mistake in the code. */
  get isWorthHolding(): boolean {
    return this.records.rules.holdsOnRefusal && this.records.all().some(isCall);
  }

  /** Asks the node to hold the task when this attempt fails. */
  async hold(): Promise<void> {
    const { records, host } = this;
    if (!records.assignment.canHold || host.stopped || !this.isWorthHolding) return;
    await records.write('hold', [encode({ kind: 'hold', name: 'hold' })]);
  }

  /** Replays the handler to find the undos, and runs them. */
  rollBack(handler: () => unknown): Promise<Undone> {
    return rollBack(this.records, handler, this.#attach);
  }

  /** Replays the handler and describes how it differs from the stored steps. */
  async findDifferences(handler: () => unknown, stored: StoredRun): Promise<string[]> {
    await this.records.load();
    return findDifferences(this.records, handler, this.#attach, stored);
  }

  /** Shows the outcome of the task's `rollback` callback in its `rollback` field. */
  async reportRollback(failure?: { error: unknown }): Promise<void> {
    const error = failure && (shorten(describe(failure.error)) || 'no message');
    if (this.records.extended) await this.records.writeAlone(encode({ kind: 'rollback', name: 'rollback', error }));
  }

  onBlocked(): void {
    const scheduler = this.#calls?.scheduler;
    setImmediate(() => {
      if (!scheduler?.blocked || scheduler.closed) return;
      void scheduler.close();
      this.#waiting = this.records.extended && this.records.size >= this.continuesFrom && scheduler.canContinue;
      this.#ending?.reject(this.host.stopped ? this.host.signal.reason : new SuspendedError());
    });
  }

  onContinue(payload: string): void {
    if (this.#ended) return;
    this.#continuation ??= payload;
    this.onMismatch(new SuspendedError());
  }

  onMismatch(error: unknown): void {
    void this.#calls?.scheduler.close();
    this.#waiting = false;
    this.#ending?.reject(error);
  }

  onCall(): object[] {
    this.#waiting = false; // a call between two attempts is lost
    if (!this.#defaults.length) return [];
    const result = this.#defaults.splice(0);
    if (Buffer.byteLength(encode(result)) <= DEFAULTS_BYTES) return [{ kind: 'mark', name: DEFAULTS_MARK, result }];
    this.host.advise('defaults', 'the defaults of the input schema exceed 256 KiB, so a replay computes them again; submit them');
    return [];
  }

  onFailure(): void {
    this.#unhandled ??= containRejections(this.host);
  }

  readonly #attach = (calls: StepCalls): void => {
    this.#calls = calls;
  };

  /** `ctx.version` and the log need the stored steps before the first call. */
  async #preload(): Promise<void> {
    try {
      await this.records.load();
    } catch (error) {
      // A task that cannot have steps, such as one with a snapshot, gets this error only if it calls one.
      if (!(error instanceof NonRetryableError && error.cause instanceof InvalidRequestError)) throw error;
    }
  }

  /** A failure that the handler has never awaited fails the attempt. */
  async #finishSteps(calls: StepCalls): Promise<void> {
    await calls.scheduler.close();
    if (this.#unhandled) await new Promise((resolve) => setImmediate(resolve)); // Node.js reports rejections after the microtasks
    for (const reason of this.#unhandled?.values() ?? []) throw reason;
    await this.#reportUnreached(calls);
  }

  /** If the name or item of a stored step has changed, its effect has probably been repeated. */
  async #reportUnreached({ scheduler: { uncalled } }: StepCalls): Promise<void> {
    const { records, host } = this;
    if (!uncalled.size || !records.rules.reportsUnreached || host.stopped) return;
    const unreached = records.all().filter((record) => uncalled.has(labelOf(record)) && mayHaveHadEffect(record));
    if (!unreached.length) return;
    const names = unreached.slice(0, SHOWN_NAMES).map(({ name }) => `'${name}'`);
    if (unreached.length > SHOWN_NAMES) names.push(`and ${unreached.length - SHOWN_NAMES} more`);
    const risk = 'if a name or item has changed, that effect was repeated';
    host.ctx.log(`the handler ended without reaching the stored steps ${names.join(', ')}; ${risk}`, { level: 'warning' });
    if (!records.assignment.canHold) return;
    await records.write('', unreached.map(({ kind, name }) => encode({ kind, name, op: 'unreached' })));
  }

  async #endEarly(calls: StepCalls, error: unknown): Promise<void> {
    const { scheduler } = calls;
    const { host, records } = this;
    const suspends = error instanceof SuspendedError && scheduler.closed;
    const drained = scheduler.close();
    // The order of a replay that has gone wrong is not stored, so that the old code can still resume the task.
    if (error instanceof ReplayError) scheduler.journal.discard();
    else if (!suspends && !host.stopped) scheduler.reopenFailures(error);
    await drained;
    if (!suspends) {
      // If this write is lost, the next attempt replays the failure and reopens it then.
      if (!host.stopped) await scheduler.journal.barrier('')?.catch(() => {});
      return;
    }
    host.throwIfStopped(); // a step may have been cut short
    if (this.#continuation !== undefined) await this.#continueAsNew(calls, this.#continuation);
    else if (this.#waiting && scheduler.journal.isUnsaved) await records.write('', []); // other attempts go on from this journal
    else await scheduler.journal.barrier('');
    this.suspended = true;
  }

  async #continueAsNew(calls: StepCalls, payload: string): Promise<void> {
    await this.#reportUnreached(calls);
    const owed = this.records.all().find(({ undo, status, in_doubt }) => undo && (status === 'completed' || in_doubt));
    if (owed) {
      const fix = 'pass what a later failure must revert in the new payload';
      this.host.advise('continue', `continueAsNew drops the undo of step '${owed.name}', as completing would; ${fix}`);
    }
    await this.records.write('continueAsNew', [...calls.waits.abandonAll(), continueWrite(payload)]);
  }
}

const continueWrite = (payload: string) => `{"kind":"continue","name":"continue","result":${payload}}`;
