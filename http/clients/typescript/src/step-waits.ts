// Sleeps, waits for signals, and the wait for the first of several.

import { inspect, types } from 'node:util';
import { type Child, describe, type First, type FirstOptions, type SignalOptions } from './context';
import type { Receipt, SignalWaits } from './current';
import { NonRetryableError, SignalTimeoutError } from './errors';
import { checkDuration } from './fields';
import { encode } from './json';
import { checkSchema, readValue, type Schema } from './schemas';
import { type ChildRef, type Children, childResult } from './step-children';
import { ReplayError } from './step-errors';
import { checkName } from './step-names';
import { derivedName, labelOf, type Note, type StepRecords, type StoredStep } from './step-records';
import { type Call, type Condition, endOf, type Outcome, type Scheduler } from './step-scheduler';
import type { Duration } from './types';

const MAX_SET_ASIDE = 40; // the node lets an attempt wait for 100 sleeps and signals

interface WaitWrite {
  kind: 'sleep' | 'wait';
  name: string;
  signal?: string;
  position?: number;
  duration?: Duration;
  note?: Note;
}

/** Waits until the condition is met. `isNew` means that no earlier attempt has stored what it waits for. */
export type Await = (call: Call, condition: Condition, isNew: boolean) => Promise<boolean>;

const NEGATIVE = /^-\d*\.?\d+(e[-+]?\d+)?\s*(ms|s|min|m|h|d|w)$/;
const WITH_OFFSET = /T.*(Z|[+-]\d\d:\d\d)$/i;
const NEVER: Condition = { met: () => false, announce: async () => {} };
const ONE_PLACE = 'wait for it in one place, with a timeout or ctx.waitForFirst';

/** A negative duration, such as the time until a moment that has passed, does not wait. */
function timerOf(name: string, duration: Duration): Duration {
  const checked = checkDuration(name, duration);
  return NEGATIVE.test(checked) ? '0ms' : checked;
}

function noteOf({ kind, base }: Call): Note | undefined {
  return base === undefined ? undefined : { base, first: kind === 'first' || undefined };
}

export class Waits implements SignalWaits {
  /** By signal name: the position of the last signal that the handler has received. */
  readonly #received = new Map<string, number>();
  /** `POSITION:SIGNAL` of each signal that the handler has received. */
  readonly #delivered = new Set<string>();
  /** By signal name: the stored waits with an item that hold a position. A reordered loop may call them later. */
  readonly #reserved = new Map<string, Set<StoredStep>>();
  /** The sleeps and waits whose outcomes the handler has not received. */
  readonly #undelivered = new Map<Call, readonly WaitWrite[]>();
  /** Those of them that this attempt has announced to the node. */
  readonly #announced = new Set<Call>();
  /** The names of the handler's waits. `releaseSignals` removes those that are settled. */
  readonly #mayHoldSignal = new Set<string>();
  /** The last signal that the handler has received, and the position in its queue before that. */
  #last: { call: Call; signal: string; before: number; position: number } | undefined;

  constructor(
    private readonly records: StepRecords,
    private readonly scheduler: Scheduler,
    private readonly children: Children,
    private readonly until: Await,
  ) {
    records.host.signalWaits = this;
  }

  /** Notes a record that another attempt has stored. */
  learn(record: StoredStep): void {
    const { kind, status, signal = '', note } = record;
    if (kind !== 'wait' || note?.base === undefined || (status !== 'completed' && status !== 'waiting')) return;
    this.#reserved.getOrInsertComputed(signal, () => new Set()).add(record);
  }

  /** Whether the handler has received a signal. */
  get hasReceived(): boolean {
    return this.#received.size > 0;
  }

  watchOpenWaits(): (() => Receipt | undefined) | undefined {
    const isOpen = ([call, writes]: [Call, readonly WaitWrite[]]) =>
      call.setAsideAt === undefined && writes.some(({ kind }) => kind === 'wait');
    const open = [...this.#undelivered].filter(isOpen).map(([call]) => call);
    if (!open.length) return undefined;
    return () => {
      const last = this.#last;
      if (!last || !open.includes(last.call) || !this.scheduler.isReactingTo(last.call)) return undefined;
      if (Number(last.call.audience?.size) > 1) return undefined; // something else has received it too
      return {
        giveBack: () => {
          this.#received.set(last.signal, last.before);
          this.#delivered.delete(`${last.position}:${last.signal}`);
        },
        takeAgain: () => this.#take(last.signal, last.position),
      };
    };
  }

  async sleep(call: Call, duration: Duration): Promise<Outcome | undefined> {
    const write = { kind: 'sleep', name: call.name, duration: timerOf('duration', duration), note: noteOf(call) } as const;
    return this.#single(call, write, (record) => ({ record, read: () => {} }));
  }

  async sleepUntil(call: Call, time: Date | string): Promise<Outcome | undefined> {
    const isTime = types.isDate(time) || (typeof time === 'string' && WITH_OFFSET.test(time));
    const endMs = isTime ? new Date(time).getTime() : Number.NaN;
    if (Number.isNaN(endMs)) {
      throw new TypeError(`the time of '${call.name}' is ${inspect(time)}; give a Date, or an RFC 3339 string with a UTC offset`);
    }
    return this.sleep(call, `${endMs - (this.records.store.now ?? Date.now())}ms`);
  }

  async signal(call: Call, signal: string, { timeout, schema }: SignalOptions): Promise<Outcome | undefined> {
    checkSchema('schema', schema);
    const duration = timeout === undefined ? undefined : timerOf('timeout', timeout);
    return this.#single(call, { ...this.#waitWrite(call, this.#currentName(call), signal), duration }, (record) => {
      if (record.status === 'completed') return { record, read: () => this.#receive(call, signal, record, schema) };
      return { record, failed: [record], read: () => Promise.reject(new SignalTimeoutError(signal)) };
    });
  }

  async first(call: Call, options: FirstOptions, refOf: (child: Child) => ChildRef): Promise<Outcome | undefined> {
    const { records, scheduler } = this;
    const { waits, children, stored } = this.#contenders(call, options, refOf);
    const conditions = children.map((child) => this.children.ended(child.name, [child]));
    const contenders = [...waits, ...children.map(({ name }) => ({ kind: 'child' as const, name }))];
    const ended = () => contenders.flatMap(({ kind, name }) => records.ended(kind, name) ?? []);
    const recorded = call.entry.detail;
    let winner = [...stored, ...ended()].find((record) => labelOf(record) === recorded);
    if (recorded !== undefined && !winner) {
      throw new ReplayError(`'${call.name}' was won by ${recorded}, for which it no longer waits; keep the former call behind ctx.version`);
    }
    if (!winner) {
      let asked = scheduler.dry; // the stored state may lack the earliest one
      const announce = async () => {
        await Promise.all([this.#announce(call, waits), ...conditions.map((each) => each.announce())]);
        asked = true;
      };
      this.#open(call, waits);
      const isNew = waits.some(({ kind, name }) => !records.get(kind, name)) && !stored.length;
      if (!(await this.until(call, { met: () => asked && ended().length > 0, announce }, isNew))) return this.#unknown(call);
      winner = await this.#earliest(ended());
    }
    const record = winner;
    const read = async (): Promise<First> => {
      this.#undelivered.delete(call);
      for (const { kind, name } of recorded === undefined ? waits : []) {
        if (labelOf({ kind, name }) !== labelOf(record)) scheduler.journal.add({ kind, name, op: 'abandon' });
      }
      const { kind, name, signal = '' } = record;
      if (kind === 'sleep') return { kind: 'timeout', name: call.name, value: undefined };
      if (kind === 'wait') return { kind: 'signal', name: signal, value: await this.#receive(call, signal, record) };
      const { spec } = children.find((child) => child.name === name) as ChildRef;
      return { kind: 'child', name, value: await childResult(record, spec) };
    };
    const failed = record.kind === 'sleep' || record.status !== 'completed' ? [record] : [];
    return { record, read, failed, detail: labelOf(record) };
  }

  /** Returns the writes that leave the signals of all undelivered waits in their queues. */
  abandonAll(): string[] {
    const open = [...this.#undelivered.values()].flat().map(({ kind, name }) => encode({ kind, name, op: 'abandon' }));
    return [...this.releaseSignals('returned'), ...open];
  }

  /**
   * For the node, a wait that has completed has taken its signal. Returns the writes that leave the signals which the
   * handler has not received in their queues. A wait without a signal is released only if the task may end before another
   * attempt sees it complete, because its timeout then starts again.
   */
  releaseSignals(end: 'returned' | 'failed' | 'suspended'): string[] {
    const { records } = this;
    if (!this.#mayHoldSignal.size) return [];
    const isUnheard = (call: Call) => end === 'returned' || (end === 'failed' && call.setAsideAt !== undefined);
    const unheard = new Set([...this.#announced].filter(isUnheard).flatMap((call) => this.#undelivered.get(call) ?? []).map(labelOf));
    const writes: string[] = [];
    for (const name of this.#mayHoldSignal) {
      const { status, note, signal = '', position = 1 } = records.get('wait', name) ?? {};
      if ((status !== 'completed' && status !== 'waiting') || position <= (this.#received.get(signal) ?? 0)) {
        this.#mayHoldSignal.delete(name);
      } else if (status === 'completed' || unheard.has(`wait:${name}`)) {
        writes.push(encode({ kind: 'wait', name, op: 'abandon', note: { ...note, released: true } }));
      }
    }
    return writes;
  }

  /** A wait whose signal was released needs a new record. */
  #currentName(call: Call): string {
    const { records, scheduler } = this;
    let { name } = call;
    for (let round = 2; records.get('wait', name)?.note?.released; round++) {
      const next = derivedName(call.name, ` (again ${round})`);
      if (scheduler.dry && !records.get('wait', next)) break;
      scheduler.claim(call, 'wait', name);
      name = next;
    }
    return name;
  }

  /** `stored` has the records of every round: a retry of the task repeats a race whose losers were abandoned. */
  #contenders(call: Call, { signals = [], children = [], timeout }: FirstOptions, refOf: (child: Child) => ChildRef) {
    if (!Array.isArray(signals) || !Array.isArray(children) || !(signals.length || children.length || timeout)) {
      const given = inspect({ signals, children, timeout });
      throw new TypeError(`'${call.name}' waits for ${given}; give an array of signals or children, or a timeout`);
    }
    const stored: StoredStep[] = [];
    const nameFor = (kind: WaitWrite['kind'], suffix: string) => {
      for (let round = 1; ; round++) {
        const name = derivedName(call.name, round === 1 ? suffix : `${suffix}#${round}`);
        const record = this.scheduler.claim(call, kind, name);
        if (record) stored.push(record);
        if (record?.status !== 'cancelled') return name;
      }
    };
    const waits = [...new Set<string>(signals)].map((signal) => {
      checkName(signal);
      return this.#waitWrite(call, nameFor('wait', `[${signal}]`), signal);
    });
    if (timeout !== undefined) {
      const duration = timerOf('timeout', timeout);
      waits.push({ kind: 'sleep', name: nameFor('sleep', '[timeout]'), duration, note: noteOf(call) });
    }
    return { waits, children: children.map(refOf), stored };
  }

  /** A signal counts from its arrival, which may be long before the wait. */
  async #earliest(ended: StoredStep[]): Promise<StoredStep> {
    const { records } = this;
    const arrival = (x: StoredStep) => (x.kind === 'wait' ? records.signal(x.signal ?? '', x.position) : x);
    if (ended.length > 1 && !ended.every(arrival) && !this.scheduler.dry) await records.readNewer();
    const pairs = ended.map((record) => [record, arrival(record) ?? record] as const);
    return pairs.sort(([, a], [, b]) => endOf(a) - endOf(b) || a.number - b.number)[0]?.[0] as StoredStep;
  }

  #waitWrite(call: Call, name: string, signal: string): WaitWrite {
    const { records } = this;
    this.#mayHoldSignal.add(name);
    const position = records.get('wait', name)?.position ?? this.#nextPosition(signal);
    return { kind: 'wait', name, signal, position, note: noteOf(call) };
  }

  #nextPosition(signal: string): number {
    let last = this.#received.get(signal) ?? 0;
    const reserved = this.#reserved.get(signal);
    for (const record of reserved ?? []) {
      if (this.scheduler.uncalled.has(labelOf(record))) last = Math.max(last, record.position ?? 0);
      else reserved?.delete(record);
    }
    return last + 1;
  }

  /** Waits that are open at once would share a signal, which only a lenient task allows. */
  #open(call: Call, writes: readonly WaitWrite[]): void {
    const signals = writes.flatMap(({ signal }) => signal ?? []);
    for (const [other, open] of signals.length && !this.records.rules.sharesSignals ? this.#undelivered : []) {
      const shared = other.setAsideAt === undefined && open.find(({ signal = '' }) => signals.includes(signal))?.signal;
      if (shared) throw new ReplayError(`two waits for the signal '${shared}' are open at once; ${ONE_PLACE}`);
    }
    this.#undelivered.set(call, writes);
  }

  /** In a dry run, the call has no stored outcome. */
  #unknown(call: Call): undefined {
    this.#undelivered.delete(call);
    return undefined;
  }

  #take(signal: string, position: number): void {
    this.#received.set(signal, Math.max(position, this.#received.get(signal) ?? 0));
    this.#delivered.add(`${position}:${signal}`);
  }

  async #receive(call: Call, signal: string, record: StoredStep, schema?: Schema): Promise<unknown> {
    const { result = null, position = 1 } = record;
    const { rules } = this.records;
    if (!rules.sharesSignals && this.#delivered.has(`${position}:${signal}`)) {
      throw new ReplayError(`two waits for the signal '${signal}' were open at once, and got the same one; ${ONE_PLACE}`);
    }
    this.#last = { call, signal, position, before: this.#received.get(signal) ?? 0 };
    this.#take(signal, position);
    try {
      return await readValue(structuredClone(result), 'data', schema);
    } catch (cause) {
      throw rules.invalidSignal(`the signal '${signal}' is invalid: ${describe(cause)}`, cause, this.#wasAccepted(call, record) ? undefined : record);
    }
  }

  /** The delivery to a wait without company may have left no entry, but then any later call has followed it. */
  #wasAccepted({ entry, contested }: Call, wait: StoredStep): boolean {
    const isLaterCall = (x: StoredStep) => x.number > wait.number && this.scheduler.uncalled.has(labelOf(x));
    return entry.order !== undefined || (!contested && this.records.all().some(isLaterCall));
  }

  async #single(call: Call, write: WaitWrite, outcomeOf: (record: StoredStep) => Outcome): Promise<Outcome | undefined> {
    const { kind, name } = write;
    // A released wait gets its new record only if the handler still listens to it after the replay.
    const isNew = !this.scheduler.claim(call, kind, name) && name === call.name;
    const met = () => this.records.ended(kind, name) !== undefined;
    this.#open(call, [write]);
    if (!(await this.until(call, { met, announce: () => this.#announce(call, [write]) }, isNew))) return this.#unknown(call);
    const record = this.records.get(kind, name) as StoredStep;
    if (record.status === 'cancelled') {
      // The task ended while it waited.
      if (this.scheduler.dry) return (await this.until(call, NEVER, false)) ? undefined : this.#unknown(call);
      throw new NonRetryableError(`'${name}' was abandoned after it lost a race; start a new wait instead`);
    }
    const outcome = outcomeOf(record);
    const read = () => {
      this.#undelivered.delete(call);
      return outcome.read();
    };
    return { ...outcome, read };
  }

  /** The losers of races would use up the attempt's limit, so the oldest of them are abandoned. */
  #announce(call: Call, waits: readonly WaitWrite[]): Promise<void> {
    const writes = waits.map(encode);
    for (const { kind, name } of waits) if (kind === 'wait') this.#mayHoldSignal.add(name);
    for (const each of this.#announced) if (!this.#undelivered.has(each)) this.#announced.delete(each);
    const setAside = [...this.#announced.add(call)].filter(({ setAsideAt }) => setAsideAt !== undefined);
    setAside.sort((a, b) => Number(a.setAsideAt) - Number(b.setAsideAt));
    for (const loser of setAside.slice(0, -MAX_SET_ASIDE)) {
      for (const { kind, name } of this.#undelivered.get(loser) ?? []) {
        writes.unshift(encode({ kind, name, op: 'abandon' }));
      }
      this.#undelivered.delete(loser);
    }
    return this.records.write(call.name, writes);
  }
}
