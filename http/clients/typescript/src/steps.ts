// The durable steps of one attempt: how its handler starts, suspends, fails or continues as a new task.

import { randomUUID } from 'node:crypto';
import type { Assignment } from './attempt';
import { describe, describeFully, SuspendedError } from './context';
import { isMuted, type Scope, scopes } from './current';
import { InvalidRequestError, NonRetryableError, OverwatchError, TaskCancelledError, TaskFailedError } from './errors';
import { type Default, findDefaults, stillMissing, withDefaults } from './input-defaults';
import { encode } from './json';
import { setImmediate } from './real-timers';
import { type CallListener, type NamedCall, StepCalls } from './step-calls';
import { findDifferences, rollBack, type StoredRun, type Undone } from './step-dry-runs';
import { findsChildren } from './step-earlier';
import { originalError, ReplayError, stemsFromRefusedCall } from './step-errors';
import { HOLD_ADVICE, isProgrammingError, owesUndo } from './step-mistakes';
import { StepMode } from './step-mode';
import { isCall, labelOf, type StepHost, StepRecords, type StepStore } from './step-records';
import { containRejections, type Unhandled } from './step-rejections';
import { copyOfJson, mayHaveHadEffect, RenameCheck, type Suspect } from './step-renames';
import type { Scheduler } from './step-scheduler';
import { describeSetAside, holdFor, waitOf } from './step-unfit-signals';
import { shorten } from './text';

const DEFAULTS_MARK = 'input defaults';
const DEFAULTS_BYTES = 256 << 10;
const SENDER_MARK = 'sender';
const SHOWN_NAMES = 10;
const HOLD = { kind: 'hold', name: 'hold' } as const;
const HOOK = { kind: 'rollback', name: 'rollback' } as const;

/** Where one start of the handler reports its end. An attempt that continues the handler replaces the functions. */
interface Ending {
  resolve(result: unknown): void;
  /** Also ends the run of a handler that itself stays blocked. */
  reject(reason: unknown): void;
}

export class Steps implements CallListener {
  suspended = false;
  /** The error that ends the attempt, whatever middleware does with it. */
  refusal: ReplayError | undefined;
  /** From how many records on a suspended handler can be continued. */
  continuesFrom = Number.POSITIVE_INFINITY;
  /** Whether the handler has a `rollback` hook. */
  hasHook = false;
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
  #hasCalled = false;
  /** Whether the handler has called a step, sleep, wait or child. */
  #hasCalledStep = false;
  #sender: string | undefined;
  /** What the handler has submitted with a client, outside of its steps. */
  #submitted: string | undefined;
  /** What has ended the handler's last run, unless that was a refusal, which it must not catch. */
  #failure: { cause: unknown } | undefined;
  /** Of the handler's latest run. */
  #scope: Scope | undefined;
  #renames: RenameCheck | undefined;
  /** The call that has ended the handler's latest run. */
  #suspect: Suspect | undefined;

  constructor(
    private readonly host: StepHost,
    assignment: Assignment,
    store: StepStore,
  ) {
    this.records = new StepRecords(host, assignment, store, new StepMode());
  }

  get calls(): StepCalls {
    const scope = this.#renames && scopes.getStore();
    if (scope?.muted && scope.run.steps === this) return scope.muted as StepCalls; // it may have outlived its run
    this.#calls ??= new StepCalls(this.records, this);
    if (this.#ended) void this.#calls.scheduler.close();
    return this.#calls;
  }

  /** A handler without steps has none. */
  get scheduler(): Scheduler | undefined {
    return this.#calls?.scheduler;
  }

  get replaying(): boolean {
    const { scheduler } = this;
    if (this.#renames && isMuted()) return true;
    return scheduler !== undefined && !scheduler.closed && (scheduler.dry || scheduler.replaying) && !this.host.place;
  }

  get tookSignal(): boolean {
    return this.#calls?.waits.hasReceived ?? false;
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
  async runHandler(handler: () => unknown, ctx: { payload: unknown }): Promise<unknown> {
    if (this.suspended) throw new SuspendedError();
    const { records } = this;
    if (!records.loaded) await this.#preload();
    this.#ended = false;
    this.refusal = undefined;
    this.#failure = undefined;
    try {
      const payload = records.size && !this.canContinue ? copyOfJson(ctx.payload) : ctx.payload;
      let result = await this.#start(handler);
      while (this.#suspect) {
        await this.#lookAhead(this.#suspect, handler, () => Object.assign(ctx, { payload: copyOfJson(payload) }));
        result = await this.#start(handler);
      }
      if (this.host.drain.hasPostponed) throw new SuspendedError(); // for a step that the handler has not awaited
      this.#ended = true;
      if (this.#calls) await this.#finishSteps(this.#calls);
      return result;
    } catch (error) {
      this.#ended = true;
      this.#noteRefusal(error);
      if (!(error instanceof ReplayError)) this.#failure = { cause: error };
      if (this.#calls) await this.#endEarly(this.#calls, error).catch((later) => Promise.reject(this.#noteRefusal(later)));
      throw originalError(error);
    }
  }

  /** Rejects the calls that a failed or stopped handler has left open. Middleware must no longer be able to run it again. */
  abandonCalls(): void {
    const { host, scheduler } = this;
    if (!scheduler || !this.#failure || this.suspended) return;
    scheduler.abandon(host.stopped ? host.signal.reason : new OverwatchError('the attempt has already failed', this.#failure));
    this.#failure = undefined;
  }

  #noteRefusal(error: unknown): unknown {
    if (error instanceof ReplayError) this.refusal = error;
    return error;
  }

  #start(handler: () => unknown): Promise<unknown> {
    return new Promise((resolve, reject) => this.#begin(handler, { resolve, reject }));
  }

  async #lookAhead(suspect: Suspect, handler: () => unknown, restorePayload: () => void): Promise<void> {
    const rewind = async () => {
      await this.records.reload();
      restorePayload();
    };
    this.onFailure(); // a placeholder may fail a branch that nothing awaits yet
    try {
      await this.#renames?.lookAhead(suspect, handler, this.#attach, rewind);
    } finally {
      this.#suspect = this.#calls = undefined;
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
    const start = () => {
      this.#scope = scopes.getStore();
      return handler();
    };
    Promise.resolve(this.host.within(undefined, start)).then(settle('resolve'), settle('reject'));
  }

  /** Returns the output of the input schema, with the defaults that the task's first run got. */
  keepDefaults(given: unknown, parsed: unknown): unknown {
    const stored = this.records.get('mark', DEFAULTS_MARK)?.result as Default[] | undefined;
    let all: Default[] | undefined;
    const passedDefaults = () => {
      all ??= findDefaults(given, parsed);
      return all;
    };
    this.records.passedDefaults = passedDefaults; // not in the assignment; see "Garbage" in the README
    if (stored) return withDefaults(parsed, stillMissing(given, stored));
    this.#defaults = findDefaults(given, parsed);
    return parsed;
  }

  /** Whether a refusal holds the task instead of failing it: its steps must not be undone for a mistake in the code. */
  get isWorthHolding(): boolean {
    return findsChildren(this.records) || this.records.all().some(isCall);
  }

  /**
   * Asks the node to hold the task if the error that ends this attempt is a mistake in the code. Returns whether the
   * `rollback` hook waits for the end of the task. Suspends instead if the node sets aside the signal that is the cause.
   */
  async holdIfMistaken(error: unknown, isLastAttempt: () => Promise<boolean>): Promise<boolean> {
    const { records, host } = this;
    if (!records.loaded && !host.stopped && (this.refusal || isProgrammingError(error))) await this.#preload(); // middleware has made the mistake
    if (!this.refusal && this.sparesUndos(error)) return this.#holdIfLast(isLastAttempt);
    const isMistake = (this.refusal && this.isWorthHolding) || (records.assignment.onExhausted === 'hold' && stemsFromRefusedCall(error));
    if (host.stopped || !isMistake) return false;
    const wait = waitOf(this.refusal);
    const { steps } = await records.writeLast('hold', [...this.#hookWrites(), ...(wait ? holdFor(wait) : [HOLD])].map(encode));
    if (!wait || steps.at(-1)?.status !== 'waiting') return true;
    host.log(describeSetAside(wait), 'warning');
    this.suspended = true;
    throw new SuspendedError();
  }

  /** Whether the task is to be held if the error ends its last attempt. */
  sparesUndos(error: unknown): boolean {
    const { records, host } = this;
    return !host.stopped && !records.assignment.rollbackOf && isProgrammingError(error) && owesUndo(records.all());
  }

  /** The node ignores the hold if the task gets another attempt. */
  async #holdIfLast(isLastAttempt: () => Promise<boolean>): Promise<boolean> {
    const { records, host } = this;
    if (records.assignment.failedAttempts + 1 < records.assignment.maxAttempts) return false;
    const hookWaits = this.hasHook && (await isLastAttempt());
    await records.writeLast('hold', [...(hookWaits ? this.#hookWrites() : []), HOLD].map(encode));
    host.log(HOLD_ADVICE, 'warning');
    return hookWaits;
  }

  /** Runs the defers of a handler that has returned. It never fails the task: the node gives the rest to a rollback task. */
  runDefers(): Promise<unknown> | undefined {
    const { host } = this;
    const defers = this.#calls?.defers;
    if (!defers || defers.isEmpty) return undefined;
    const run = async () => (await defers.areDelayed()) || defers.runOwed();
    return run().catch((error) => {
      if (!host.stopped) host.log(`a defer failed, so a rollback task runs it again: ${describeFully(error)}`, 'error');
    });
  }

  /** In a rollback task, runs the hook of a task that has ended between two attempts. */
  async runOwedHook(hook: ((error: unknown) => unknown) | undefined): Promise<void> {
    const { records, host } = this;
    const record = records.get(HOOK.kind, HOOK.name);
    if (record?.status !== 'started') return;
    const id = records.assignment.rollbackOf ?? '';
    const why = record.error ? `: ${record.error}` : '';
    const ending =
      record.result === 'cancelled'
        ? new TaskCancelledError(`task ${id} was cancelled${why}`, id, 'cancelled')
        : new TaskFailedError(`task ${id} failed${why}`, id, '');
    let failure: { error: unknown } | undefined;
    try {
      if (!hook) throw new NonRetryableError('the deployed handler has no rollback hook');
      await hook(ending);
    } catch (error) {
      host.throwIfStopped();
      host.log(`the rollback hook failed: ${describeFully(error)}`, 'error');
      failure = { error };
    }
    await records.writeLast(HOOK.name, [hookReport(failure)]);
    record.status = 'completed'; // middleware may run the handler again
  }

  /**
   * Returns a part of the ids of the signals outside steps, which may be empty. Each attempt without steps has its own, and the
   * task's first step stores it. A dry run of a task without steps gets nothing.
   */
  chooseSender(): string | undefined {
    this.#sender ??= this.records.get('mark', SENDER_MARK)?.result as string | undefined;
    if (this.#hasCalledStep || this.#sender !== undefined) return this.#sender ?? '';
    if (this.isWorthHolding) this.#sender = '';
    else if (!this.scheduler?.dry) this.#sender = randomUUID();
    return this.#sender;
  }

  /** Returns the error for an unknown option. A rollback, and whatever follows the handler, only warn, because they clean up. */
  refuseOption(problem: string): ReplayError | undefined {
    if (!this.records.assignment.rollbackOf && !this.#ended) return this.#refuse(problem);
    this.host.advise(problem, problem);
    return undefined;
  }

  /** Ends the handler's run, or fails the attempt if that has not begun. */
  #refuse(problem: string): ReplayError {
    const error = new ReplayError(problem);
    const { listener } = this.calls;
    if (listener === this) this.refusal ??= error;
    listener.onMismatch(error);
    listener.onFailure();
    return error;
  }

  /** The handler is about to submit a task or workflow outside of its steps. Throws if that repeats a submit. */
  noteSubmit(name: string, mayRepeat: boolean): void {
    if (!mayRepeat && !this.records.assignment.rollbackOf && this.scheduler?.repeatsStoredWork) {
      const problem = `'${name}' is submitted outside a step, and unless the call is new, this task has already submitted it`;
      const example = `if (ctx.version('${name}')) await ctx.submit('${name}', task.spec(...))`;
      throw this.#refuse(`${problem}; put ctx.submit behind ctx.version, then retry the task: ${example}`);
    }
    this.#submitted = name;
    if (this.#hasCalled) this.#warnOfSubmit();
  }

  #warnOfSubmit(): void {
    const problem = `'${this.#submitted}' is submitted outside a step, so every replay submits it again`;
    this.host.advise('submit', `${problem}; use ctx.submit, or submit it inside ctx.step`);
  }

  /** The node has to know of the hook before the task can end without an attempt. */
  #hookWrites(): object[] {
    const { records } = this;
    return this.hasHook && !records.get(HOOK.kind, HOOK.name) ? [{ ...HOOK, op: 'begin' }] : [];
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
    await this.records.writeAlone(hookReport(failure));
  }

  onBlocked(): void {
    const scheduler = this.#calls?.scheduler;
    setImmediate(() => {
      if (!scheduler?.blocked || scheduler.closed) return;
      void scheduler.close();
      this.#waiting = this.records.size >= this.continuesFrom && scheduler.canContinue;
      this.#ending?.reject(this.host.stopped ? this.host.signal.reason : new SuspendedError());
    });
  }

  onContinue(payload: string): void {
    if (this.#ended || this.host.drain.hasPostponed) return;
    this.#continuation ??= payload;
    this.onSuspend();
  }

  onSuspend(): void {
    this.onMismatch(new SuspendedError());
  }

  onMismatch(error: unknown): void {
    void this.#calls?.scheduler.close();
    this.#waiting = false;
    this.#ending?.reject(error);
  }

  onCall(isStep: boolean): object[] {
    this.#waiting = false; // a call between two attempts is lost
    if (!this.#hasCalled && this.#submitted !== undefined) this.#warnOfSubmit();
    this.#hasCalled = true;
    const storesSender = isStep && !this.#hasCalledStep && this.#sender && !this.records.get('mark', SENDER_MARK);
    this.#hasCalledStep ||= isStep;
    return storesSender ? [...this.#takeDefaults(), { kind: 'mark', name: SENDER_MARK, result: this.#sender }] : this.#takeDefaults();
  }

  #takeDefaults(): object[] {
    if (!this.#defaults.length) return [];
    const result = this.#defaults.splice(0);
    if (Buffer.byteLength(encode(result)) <= DEFAULTS_BYTES) return [{ kind: 'mark', name: DEFAULTS_MARK, result }];
    this.host.advise('defaults', 'the defaults of the input schema exceed 256 KiB, so a replay computes them again; submit them');
    return [];
  }

  onEarlyCall(call: NamedCall): void {
    const calls = this.#calls as StepCalls;
    this.#renames ??= new RenameCheck(this.records);
    this.#suspect = this.#renames.suspect(call, calls.scheduler);
    if (!this.#suspect) return;
    Object.assign(this.#scope ?? {}, { muted: calls });
    calls.discard();
    this.#ending?.resolve(undefined);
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
    calls.scheduler.journal.release();
    await calls.scheduler.finishInterludes();
    const released = calls.waits.releaseSignals('returned');
    if (released.length || calls.scheduler.journal.values.size) await this.records.write('', released);
    await this.#reportUnreached(calls);
  }

  /** If the name or item of a stored step has changed, its effect has probably been repeated. */
  async #reportUnreached({ scheduler: { uncalled } }: StepCalls): Promise<void> {
    const { records, host } = this;
    if (!uncalled.size || host.discardsResult) return;
    const unreached = records.all().filter((record) => uncalled.has(labelOf(record)) && mayHaveHadEffect(record));
    if (!unreached.length) return;
    const names = unreached.slice(0, SHOWN_NAMES).map(({ name }) => `'${name}'`);
    if (unreached.length > SHOWN_NAMES) names.push(`and ${unreached.length - SHOWN_NAMES} more`);
    const risk = 'if a name or item has changed, that effect was repeated';
    host.log(`the handler ended without reaching the stored steps ${names.join(', ')}; ${risk}`, 'warning');
    await records.write('', unreached.map(({ kind, name }) => encode({ kind, name, op: 'unreached' })));
  }

  async #endEarly(calls: StepCalls, error: unknown): Promise<void> {
    const { scheduler } = calls;
    const { host } = this;
    const suspends = error instanceof SuspendedError && scheduler.closed;
    const drained = scheduler.close();
    scheduler.journal.release();
    // The order of a replay that has gone wrong is not stored, so that the old code can still resume the task.
    if (error instanceof ReplayError) scheduler.journal.discard();
    else if (!suspends && !host.stopped) scheduler.reopenFailures();
    await drained;
    if (!suspends) return this.#storeFailure(calls, error);
    host.throwIfStopped(); // a step may have been cut short
    await (this.#continuation === undefined ? this.#storeSuspension(calls) : this.#continueAsNew(calls, this.#continuation));
    this.suspended = true;
  }

  /** The task may end while it waits, so the node has to know all that it would then owe. */
  #storeSuspension({ scheduler: { journal }, waits }: StepCalls): Promise<void> | undefined {
    const released = waits.releaseSignals('suspended');
    if (released.length) this.#waiting = false; // only a replay can wait for these signals again
    const writes = [...this.#hookWrites().map(encode), ...released];
    // Other attempts go on from the journal of a handler that is kept alive.
    return writes.length || (this.#waiting && journal.isUnsaved) ? this.records.write('', writes) : journal.barrier('');
  }

  async #storeFailure({ scheduler, waits, defers }: StepCalls, error: unknown): Promise<void> {
    const { host, records } = this;
    await Promise.all([records.settled(), defers.areDelayed()]);
    if (scheduler.isBehind) scheduler.journal.values.clear(); // they are older than the stored ones
    // If these writes are lost, the next attempt runs the step again, or replays its failure and reopens it then.
    // The node takes a signal as delivered only after a write.
    const hasNews = waits.hasReceived && scheduler.journal.isUnsaved;
    if (!host.stopped) await (hasNews ? records.write('', []) : scheduler.journal.barrier(''))?.catch(() => {});
    const released = scheduler.isBehind || error instanceof ReplayError ? [] : waits.releaseSignals('failed');
    if (released.length) await records.writeAlone(String(released));
  }

  async #continueAsNew(calls: StepCalls, payload: string): Promise<void> {
    await calls.scheduler.finishInterludes();
    await this.#reportUnreached(calls);
    await calls.defers.awaitDelay();
    await calls.defers.runOwed();
    const left = this.records.all().find(({ defer, undone_at }) => defer && !undone_at);
    if (left) throw new ReplayError(`continueAsNew would drop the defer '${left.name}', which the handler no longer calls; keep it behind ctx.version`);
    const owed = this.records.all().find(({ undo, defer, status, in_doubt }) => undo && !defer && (status === 'completed' || in_doubt));
    if (owed) {
      const fix = 'pass what a later failure must revert in the new payload';
      this.host.advise('continue', `continueAsNew drops the undo of step '${owed.name}', as completing would; ${fix}`);
    }
    await this.records.write('continueAsNew', [...calls.waits.abandonAll(), continueWrite(payload)]);
  }
}

const hookReport = (failure?: { error: unknown }) =>
  encode({ ...HOOK, error: failure && (shorten(describe(failure.error)) || 'no message') });

const continueWrite = (payload: string) => `{"kind":"continue","name":"continue","result":${payload}}`;
