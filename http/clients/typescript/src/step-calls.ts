// The durable calls of one run of a handler. A call that has to wait returns a promise that does not settle, so no
// `catch` can swallow a suspension and no `finally` mistakes it for the end of the task.

import { inspect } from 'node:util';
import { type Child, type ChildOptions, type FirstOptions, type ItemOption, type SignalOptions, type StepInfo, type StepOptions, SuspendedError } from './context';
import { scopes } from './current';
import { digest } from './ids';
import { encode } from './json';
import { Backoffs } from './step-backoffs';
import { type ChildRef, Children, changedArguments, childResult } from './step-children';
import { Defers } from './step-defers';
import { ReplayError } from './step-errors';
import { checkName } from './step-names';
import { derivedName, type StepRecords, type StoredStep } from './step-records';
import type { Naming } from './step-rules';
import { StepRunner } from './step-runner';
import { type Call, type Condition, endOf, forever, type Outcome, Scheduler, type SchedulerListener } from './step-scheduler';
import { Values } from './step-values';
import { Waits } from './step-waits';
import type { Duration, TaskSpec } from './types';
import { isPlain, toJson } from './values';

/** `base` is the name without the item, if it has one. */
export type NamedCall = Pick<Call, 'kind' | 'name' | 'base'>;

export interface CallListener extends SchedulerListener {
  /** The handler has called `continueAsNew`. `payload` is JSON. */
  onContinue(payload: string): void;
  /** The handler is about to make a call. Returns the writes that must be durable before its effect. */
  onCall?(isStep: boolean): object[];
  /** The call comes while stored ones have not been made. The listener may close the scheduler. */
  onEarlyCall?(call: NamedCall): void;
}

const NO_LISTENER: CallListener = { onBlocked() {}, onContinue() {}, onFailure() {}, onMismatch() {} };

/** Follows a replay that runs no step and writes nothing. */
export interface DryRun {
  /** Whether a failure that is not final counts as unknown, and unless the task is lenient also a wait that has not ended. */
  readonly skipsFailures?: boolean;
  /** A defer counts as a step with `undoByKey`. */
  onStep(name: string, options: StepOptions<unknown>): void;
  /** Sees each call that has claimed its records. Returns whether it gets no outcome, although that may be stored. */
  stopsAt?(call: Call): boolean;
  /** Returns the outcome for a call that has none stored, or nothing to block it. */
  onUnknown(call: Call): Outcome | undefined;
}

/** Returns nothing if a dry run meets a call that is not stored. */
type Body = (call: Call) => Promise<Outcome | undefined>;

export class StepCalls {
  readonly scheduler: Scheduler;
  readonly waits: Waits;
  readonly defers: Defers;
  readonly #children: Children;
  readonly #backoffs: Backoffs;
  readonly #values: Values;
  readonly #naming: Naming;
  readonly #refs = new WeakMap<Child, ChildRef>();
  readonly #versions = new Map<string, number>();

  constructor(
    private readonly records: StepRecords,
    public listener: CallListener,
    private readonly dryRun?: DryRun,
  ) {
    this.scheduler = new Scheduler(records, dryRun !== undefined, listener);
    this.#children = new Children(records, () => records.passedDefaults());
    this.defers = new Defers(records, this.scheduler.journal);
    this.waits = new Waits(records, this.scheduler, this.#children, (...values) => this.#until(...values));
    this.#backoffs = new Backoffs(records, this.scheduler);
    this.#values = new Values(records, this.scheduler);
    this.#naming = records.rules.naming(this.scheduler);
    this.#learn(records.all());
  }

  /** Prepares a handler that was kept alive for a new attempt. Returns false if the task has to be replayed. */
  async catchUp(): Promise<boolean> {
    const added = await this.records.catchUp();
    if (!added || this.#values.hasSharedName || !this.scheduler.canContinue || !this.scheduler.catchUp()) return false;
    this.#learn(added);
    this.#children.forgetGroups();
    this.#values.isCurrent = false;
    return true;
  }

  /** Ends a run that another one replaces. Its steps reject, so that the handler releases what it holds. */
  discard(): void {
    this.listener = NO_LISTENER;
    void this.scheduler.close();
    this.scheduler.journal.discard();
    this.scheduler.abandon(new SuspendedError());
  }

  #learn(records: readonly StoredStep[]): void {
    for (const record of records) {
      for (const part of [this.scheduler, this.#children, this.waits, this.#naming]) part.learn(record);
    }
  }

  step(name: string, action: (step: StepInfo) => unknown, options: StepOptions<unknown> = {}): Promise<unknown> {
    return this.#call('run', name, options, true, async (call) => {
      const runner = new StepRunner(this.records, this.scheduler, this.#backoffs, this.defers, call, action, options ?? {});
      const record = this.#claimStep(call, false);
      if (!this.dryRun) return runner.run();
      this.dryRun.onStep(call.name, options ?? {});
      const throws = record?.status === 'failed' && (record.final || (!record.note?.tries && !this.dryRun.skipsFailures));
      return record?.status === 'completed' || throws ? runner.outcomeOf(record) : undefined;
    });
  }

  defer(name: string, cleanup: (step: StepInfo) => unknown, options?: ItemOption): Promise<unknown> {
    const register: Body = async (call) => {
      if (typeof cleanup !== 'function') throw new TypeError(`the defer '${call.name}' must be a function, such as () => close(session)`);
      this.#claimStep(call, true);
      if (this.dryRun) this.dryRun.onStep(call.name, { undoByKey: cleanup });
      else await this.defers.register(call, cleanup);
      const record = this.records.get('run', call.name);
      return record && { record, read: () => {} };
    };
    return this.#call('run', name, options, true, register, true);
  }

  publish(name: string, value: unknown): Promise<void> {
    if (this.records.host.place && scopes.getStore()?.key) return this.#publishInStep(name, value);
    return this.#enter(name, true, () => {
      checkName(name);
      return this.scheduler.interlude(this.dryRun ? Promise.resolve() : this.#values.publish(name, value));
    });
  }

  /** It needs no turn among the calls, so it also works after the handler has ended. */
  async #publishInStep(name: string, value: unknown): Promise<void> {
    try {
      checkName(name);
      this.records.host.throwIfStopped();
      await this.#values.publishInStep(name, value);
    } catch (error) {
      if (error instanceof ReplayError) this.listener.onMismatch(error);
      this.listener.onFailure();
      throw error;
    }
  }

  now(name = 'now', options?: ItemOption): Promise<unknown> {
    return this.#call('now', name, options, true, async (call) => {
      const { records } = this;
      const mark = derivedName('now:', call.name);
      call.stored = records.get('mark', mark) !== undefined;
      if (!call.stored && !this.dryRun) await records.write(call.name, [encode({ kind: 'mark', name: mark })]);
      const record = records.get('mark', mark);
      return record && { record, read: () => new Date(record.started_at ?? '') };
    });
  }

  sleepUntil(name: string, time: Date | string, options?: ItemOption): Promise<unknown> {
    return this.#call('sleep', name, options, false, (call) => this.waits.sleepUntil(call, time));
  }

  sleep(name: string, duration: Duration, options?: ItemOption): Promise<unknown> {
    return this.#call('sleep', name, options, false, (call) => this.waits.sleep(call, duration));
  }

  waitForSignal(signal: string, options: SignalOptions = {}): Promise<unknown> {
    return this.#call('wait', signal, options, false, (call) => this.waits.signal(call, signal, options));
  }

  waitForFirst(name: string, options: FirstOptions = {}): Promise<unknown> {
    return this.#call('first', name, options, false, async (call) => {
      return this.waits.first(call, options, (child) => this.#refOf(child, `'${name}'`));
    });
  }

  submit(name: string, spec: TaskSpec, options?: ChildOptions): Promise<unknown> {
    return this.#call('child', name, options, true, async (call) => {
      const ref = this.#children.single(call, spec, Boolean(options?.undoWithParent));
      const report = this.#children.report(call.name, this.scheduler.dry);
      if (report) await report;
      if (!this.scheduler.claim(call, 'child', ref.name) && !this.dryRun) await this.#children.write([ref]);
      const record = this.records.get('child', ref.name);
      if (!record) return undefined;
      const result = () => this.#call('result', ref.name, undefined, false, (waiter) => this.#result(waiter, ref));
      const child = { id: record.child ?? '', name: ref.name, result };
      this.#refs.set(child, ref);
      return { record: { ...record, finished_at: record.started_at }, read: () => child };
    });
  }

  cancelChild(child: Child): Promise<unknown> {
    return this.#call('cancel', this.#refs.get(child)?.name ?? 'cancelChild', undefined, true, async (call) => {
      // A dry run may have given the handler a placeholder.
      const cancelling = this.dryRun ? undefined : this.#children.cancel(this.#refOf(child, 'cancelChild'));
      call.stored = !cancelling;
      await cancelling;
      return { read: () => {} };
    });
  }

  call(name: string, spec: TaskSpec, options?: ChildOptions): Promise<unknown> {
    return this.#call('child', name, options, false, async (call) => {
      const ref = this.#children.single(call, spec, Boolean(options?.undoWithParent));
      const report = this.#children.report(call.name, this.scheduler.dry);
      if (report) await report;
      return this.#result(call, ref);
    });
  }

  map(name: string, specs: Iterable<TaskSpec>, options?: ChildOptions): Promise<unknown> {
    return this.#call('child', name, options, false, async (call) => {
      const children = this.#children.many(call, specs, Boolean(options?.undoWithParent));
      const report = this.#children.report(call.name, this.scheduler.dry);
      if (report) await report;
      const detail = digest(String(children.map(({ args }) => args).sort()));
      if ((call.entry.detail ?? detail) !== detail) {
        throw changedArguments(`map '${call.name}' now has other items than when it returned its results`);
      }
      const outcome = await this.#results(call, call.name, children);
      return outcome && { ...outcome, detail };
    });
  }

  version(name: string, latest = 1): number {
    this.#admit(name);
    checkName(name);
    if (!Number.isSafeInteger(latest) || latest < 1) {
      throw new RangeError(`the latest version of '${name}' is ${inspect(latest)}; give an integer from 1`);
    }
    const mark = derivedName('version ', name);
    let version = this.#versions.get(name) ?? (this.records.get('mark', mark)?.result as number | undefined);
    if (version === undefined) {
      const { uncalled, journal } = this.scheduler;
      // An earlier attempt has been here without asking if it went on to further calls.
      version = uncalled.size || journal.isAhead ? 0 : latest;
      journal.add({ kind: 'mark', name: mark, result: version });
    }
    if (version > latest) {
      const problem = `the task has version ${version} of '${name}', but this worker's code has only ${latest}`;
      const error = new ReplayError(`${problem}; deploy the newer code, then retry the task`);
      this.listener.onMismatch(error);
      throw error;
    }
    this.#versions.set(name, version);
    return version;
  }

  async continueAsNew(payload: object = {}): Promise<never> {
    this.#admit('continueAsNew');
    const json = toJson(payload, 'payload');
    if (!isPlain(json)) throw new TypeError(`the payload of continueAsNew is ${inspect(payload)}; give an object`);
    this.listener.onContinue(encode(json));
    return forever();
  }

  #refOf(child: Child, user: string): ChildRef {
    const ref = this.#refs.get(child);
    if (ref) return ref;
    throw new TypeError(`a child of ${user} is ${inspect(child)}; give the value of await ctx.submit(...)`);
  }

  /** Steps and defers share their names, and neither may pass for the other. */
  #claimStep(call: Call, isDefer: boolean): StoredStep | undefined {
    const record = this.scheduler.claim(call, 'run', call.name);
    if (!record || record.supplied || Boolean(record.defer) === isDefer) return record;
    throw new ReplayError(`'${call.name}' is stored as a ${isDefer ? 'step' : 'defer'}; give the ${isDefer ? 'defer' : 'step'} another name`);
  }

  #result(call: Call, child: ChildRef): Promise<Outcome | undefined> {
    const first = (outcome: Outcome) => ({ ...outcome, read: async () => ((await outcome.read()) as unknown[])[0] });
    return this.#results(call, child.name, [child]).then((outcome) => outcome && first(outcome));
  }

  async #results(call: Call, group: string, children: readonly ChildRef[]): Promise<Outcome | undefined> {
    const missing = children.filter(({ name }) => !this.scheduler.claim(call, 'child', name));
    if (!(await this.#until(call, this.#children.ended(group, children), missing.length > 0))) return undefined;
    const ended = children.map(({ name }) => this.records.get('child', name) as StoredStep);
    const failed = ended.filter(({ status }) => status !== 'completed');
    const read = async () => {
      const results = [];
      for (const [index, { spec }] of children.entries()) results.push(await childResult(ended[index] as StoredStep, spec));
      return results;
    };
    const record = ended.length ? ended.reduce((a, b) => (endOf(b) > endOf(a) ? b : a)) : undefined;
    return { record, failed, read };
  }

  /** Returns false if a dry run has nothing stored to wait for. */
  async #until(call: Call, condition: Condition, isNew: boolean): Promise<boolean> {
    if (isNew && this.dryRun) return false;
    // A loop with another order may have steps to undo behind this call.
    if (this.dryRun?.skipsFailures && this.records.rules.allowsReordering && !condition.met()) return false;
    if (isNew) await condition.announce();
    await this.scheduler.until(call, condition, isNew);
    return true;
  }

  /** Throws if the caller may not make durable calls. */
  #admit(given: string, isStep = false): void {
    const { place } = this.records.host;
    if (place) {
      const error = new ReplayError(`step '${given}' is called inside ${place}; call it from the handler itself`);
      this.listener.onMismatch(error);
      throw error;
    }
    for (const write of this.listener.onCall?.(isStep) ?? []) this.scheduler.journal.add(write);
  }

  #call(kind: string, given: string, options: ItemOption | undefined, plain: boolean, body: Body, isDefer = false): Promise<unknown> {
    const { records, scheduler } = this;
    const complete = async (call: Call) => {
      if (!records.loaded) await records.load();
      const outcome = body(call);
      if (this.dryRun?.stopsAt?.(call)) return outcome.then(() => scheduler.block<Outcome>(call));
      return (await outcome) ?? this.dryRun?.onUnknown(call) ?? scheduler.block<Outcome>(call);
    };
    const start = () => {
      const identity = this.#naming.take(kind, given, options?.item);
      if (scheduler.uncalled.size && !isDefer) this.listener.onEarlyCall?.({ kind, name: identity.name, base: identity.base });
      return scheduler.closed ? scheduler.lateCall(plain) : scheduler.call(kind, identity, plain, complete);
    };
    return this.#enter(given, plain, start, kind !== 'now');
  }

  /** Runs `start` if the handler may go on. Any error becomes a rejection. */
  #enter<T>(given: string, plain: boolean, start: () => Promise<T>, isStep = false): Promise<T> {
    const { records, scheduler } = this;
    try {
      this.#admit(given, isStep);
      if (scheduler.closed) return scheduler.lateCall(plain);
      records.host.throwIfStopped();
      if (scheduler.refusal) throw scheduler.refusal;
      return start();
    } catch (error) {
      if (error instanceof ReplayError) this.listener.onMismatch(error);
      this.listener.onFailure();
      return Promise.reject(error);
    }
  }
}
