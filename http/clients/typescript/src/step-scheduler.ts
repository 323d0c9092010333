// Delivers the outcomes of a handler's calls one at a time, and in a replay in the recorded order. Between two
// deliveries the handler runs until it awaits again, so what it does depends only on that order.

import { describe } from './context';
import { clearTimeout, nextTick, setTimeout } from './real-timers';
import { countLeading } from './sorted';
import { ReplayError } from './step-errors';
import { type Entry, Journal } from './step-journal';
import { StepNames } from './step-names';
import { type Audience, WaitPromise } from './step-races';
import { rejectAbandoned } from './step-rejections';
import { isCall, labelOf, type StepRecords, type StoredStep } from './step-records';
import type { Identity, Replay } from './step-rules';

const GRACE_MS = 1000; // for a recorded call that the handler has not made yet
const PATIENT_GRACE_MS = 30_000; // if the handler awaited something else in front of that call
const NO_LAG_MS = 5;
const FIRST_POLL_MS = 250;
const LAST_POLL_MS = 2000;
const MAX_LATE_CALLS = 50_000; // as many as a task can have; a loop that catches every error must come to rest

/** The sleep in front of a step's next try. It is no call of the handler. */
export const PAUSE = / \(retry \d+\)(#\d+)?$/;

export interface Outcome {
  /** Runs at the delivery. Returns or throws what the handler receives. */
  read(): unknown;
  /** Its end ranks the outcome among those without a recorded order. */
  record?: StoredStep;
  /** The failures and timeouts in it. They are final unless they end the attempt. */
  failed?: readonly StoredStep[];
  detail?: string;
}

/** What a call waits for at the node. */
export interface Condition {
  met(): boolean;
  /** Tells the node that this attempt waits, and reads the state. */
  announce(): Promise<void>;
  /** Reads the state again, if that is cheaper than `announce`. */
  poll?(): Promise<void>;
}

export interface Call {
  readonly kind: string;
  readonly name: string;
  readonly base: string | undefined;
  /** `KIND:NAME` without the number. */
  readonly family: string;
  /** Its place in the order of calls. One that follows an inserted call has that call's place. */
  readonly place: number;
  readonly entry: Entry;
  /** A step or a submit. Alone and successful, it needs no entry. */
  readonly plain: boolean;
  /** An earlier attempt has made it, concurrently with others or with an outcome that needed an entry. */
  journaled: boolean;
  /** The replay has met it in front of recorded calls, so it is delivered before them. */
  readonly inserted: boolean;
  /** Another call was open at the same time. */
  contested: boolean;
  stored: boolean;
  /** If it has lost a race and nothing listens to it: how many calls had been made by then. */
  setAsideAt?: number;
  /** Of a sleep or wait. */
  audience?: Audience;
  outcome?: Outcome;
  /** Its place among the ready calls. */
  rank: readonly [number, number];
  resolve(value: unknown): void;
  reject(error: unknown): void;
}

export interface SchedulerListener {
  /** Every open call waits for the node. */
  onBlocked(): void;
  /** The handler has to suspend, although it waits for nothing. */
  onSuspend?(): void;
  onMismatch(error: ReplayError): void;
  /** The handler is about to receive an error. */
  onFailure(): void;
}

type Blocked = { condition: Condition; resume(): void; fail(error: unknown): void };
/** `calls` counts the calls before its delivery. It is 0 if an earlier attempt has moved past the failure. */
type Failure = { entry: Entry; error: unknown; failed: readonly StoredStep[]; calls: number };

/** A write that is no call. `resume` is set when it has ended. */
type Interlude = { write: Promise<void>; resume?(): void; reject(error: unknown): void };

/** The calls that a later attempt can take over, because their records hold their whole state. */
const CONTINUABLE = ['child', 'first', 'result', 'sleep', 'wait'];

export const forever = <T>(): Promise<T> => new Promise(() => {});

export const endOf = (record: StoredStep | undefined): number =>
  record ? Date.parse(record.finished_at ?? '') || 0 : Number.POSITIVE_INFINITY;

function graceMs({ lagMs = 0, interrupts }: Partial<Entry> = {}): number {
  return interrupts || lagMs > NO_LAG_MS ? PATIENT_GRACE_MS + 2 * lagMs : GRACE_MS;
}

/** Returns the error that ends the attempt if a stored result does not decode. */
function undecodable(name: string, cause: unknown): ReplayError {
  if (cause instanceof ReplayError) return cause;
  return new ReplayError(`the stored result of '${name}' does not decode: ${describe(cause)}; deploy code that accepts it, then retry the task`, { cause });
}

export class Scheduler implements Replay {
  readonly journal: Journal;
  closed = false;
  /** Whether the handler is repeating code that an earlier attempt has run. */
  replaying = false;
  /** The labels of the stored records that the handler has not asked for. */
  readonly uncalled = new Set<string>();
  /** The newest record that another attempt has stored for a call. */
  newest: StoredStep | undefined;
  readonly names: StepNames;
  /** The next call is refused with it. */
  refusal: ReplayError | undefined;
  /** By label. A wait that has lost a race is not open. */
  readonly #open = new Map<string, Call>();
  /** The open calls that are neither blocked nor ready. */
  readonly #running = new Set<Call>();
  readonly #runningInserted = new Set<Call>();
  /** By family: the `place` of its latest journaled call. */
  readonly #places = new Map<string, number>();
  readonly #blocked = new Map<Call, Blocked>();
  readonly #unannounced = new Set<Call>();
  /** The calls with an outcome, by `rank`: those with a recorded order, and the others. */
  readonly #recorded: Call[] = [];
  readonly #fresh: Call[] = [];
  readonly #failures: Failure[] = [];
  readonly #interludes: Interlude[] = [];
  /** The labels of recorded deliveries that the replay has stopped waiting for. */
  readonly #skipped = new Set<string>();
  /** How many of the failures were delivered in earlier attempts of a handler that was kept alive. */
  #earlierFailures = 0;
  #calls = 0;
  #callsAtDelivery = 0;
  #requests = 0;
  #delivering = false;
  #scheduled = false;
  /** When the handler last came to rest, or nothing while it reacts to a delivery. */
  #restedAt: number | undefined = performance.now();
  #openAtRest = false;
  /** The latest delivery, and the nearest failure that led to it. */
  #delivered: Call | undefined;
  #cause: string | undefined;
  #timer: NodeJS.Timeout | undefined;
  #pollMs = FIRST_POLL_MS;
  #onDrained = () => {};
  /** The calls after `close` that wait for `abandon`, and then its reason. */
  readonly #late: Pick<Call, 'reject'>[] = [];
  #lateCalls = 0;
  #abandonment: object | undefined;
  #hasLateWait = false;

  /** With `dry`, it writes nothing, and a call that is not stored blocks. */
  constructor(
    private readonly records: StepRecords,
    readonly dry: boolean,
    readonly listener: SchedulerListener,
  ) {
    this.journal = new Journal(records);
    if (!dry) records.takePreamble = this.journal.takeWrites.bind(this.journal);
    this.names = new StepNames(this.journal, (label) => this.#open.has(label), records.rules.branches(this.journal));
  }

  /** Notes a record that another attempt has stored. */
  learn(record: StoredStep): void {
    if (!isCall(record) || (record.kind === 'sleep' && PAUSE.test(record.name))) return;
    this.uncalled.add(labelOf(record));
    if (record.number > (this.newest?.number ?? 0)) this.newest = record;
    this.replaying = !this.closed;
  }

  /** Whether a later attempt can continue from here, instead of replaying the handler. */
  get canContinue(): boolean {
    const isPlain = (call: Call) => this.#isOpen(call) && !call.inserted && CONTINUABLE.includes(call.kind);
    const isAtRest = this.#open.size === this.#blocked.size && !this.#running.size && !this.holdsOutcomes;
    return isAtRest && !this.journal.isAhead && !this.refusal && this.#blocked.keys().every(isPlain);
  }

  /**
   * Takes the journal of the attempts that have run elsewhere since the suspension, so that the handler repeats only
   * those. Returns false if they have done more than to go on from here.
   */
  catchUp(): boolean {
    const entries = this.journal.readMarks();
    const isPast = (label: string) => this.names.isTaken(label) && !this.#open.has(label);
    // The winner of `waitForFirst` is looked up in records that this copy may still have as waiting.
    if (entries.some((x) => x.retried || x.branch !== undefined || x.label.startsWith('first:') || isPast(x.label))) return false;
    this.journal.expect(entries.map((entry) => Object.assign(this.#open.get(entry.label)?.entry ?? {}, entry)));
    for (const call of this.#open.values()) {
      call.stored = true;
      call.journaled = this.journal.noteCall(call.entry) || this.journal.entries.has(call.entry.label);
    }
    return true;
  }

  /** Resumes the deliveries in a new attempt. */
  reopen(): void {
    this.closed = false;
    this.replaying = true;
    this.#earlierFailures = this.#failures.length;
    this.announceAgain(this.#blocked.keys());
  }

  /** Makes these blocked calls tell the node again what they wait for. */
  announceAgain(calls: Iterable<Call>): void {
    for (const call of calls) this.#unannounced.add(call);
    this.#schedule();
  }

  /** Whether an open call waits for the node, and nothing else can happen. */
  get blocked(): boolean {
    const busy = this.#running.size || this.#requests || this.#delivering || this.#scheduled || this.#interludes.length;
    return !busy && !this.holdsOutcomes && this.#open.size > 0;
  }

  /** Whether outcomes wait for their delivery. */
  get holdsOutcomes(): boolean {
    return this.#recorded.length + this.#fresh.length > 0;
  }

  /** The errors of the stored failures that the handler has received. */
  get deliveredErrors(): unknown[] {
    return this.#failures.map(({ error }) => error);
  }

  /** Whether the handler is reacting to the call's outcome, and has made no call since. */
  isReactingTo(call: Call): boolean {
    return this.#delivered === call && this.#restedAt === undefined && this.#callsAtDelivery === this.#calls;
  }

  /** Notes that the handler has asked for a record, and returns it if it is stored. */
  claim(call: Call, kind: StoredStep['kind'], name: string): StoredStep | undefined {
    call.stored = this.uncalled.delete(`${kind}:${name}`) || call.stored;
    return this.records.get(kind, name);
  }

  /** Numbers the call's name, starts `body`, and returns the promise for the handler. */
  call<T>(kind: string, { name: given, exact, base }: Identity, plain: boolean, body: (call: Call) => Promise<Outcome>): Promise<T> {
    const { journal } = this;
    const lagMs = this.#restedAt === undefined ? 0 : Math.floor(performance.now() - this.#restedAt) + 1;
    const entry = exact ? this.names.takeExactly(kind, given) : this.names.take(kind, given, this.#restedAt === undefined);
    const name = entry.label.slice(kind.length + 1);
    if (lagMs && this.#skipped.has(entry.label)) {
      const fix = 'move what the handler awaits in front of it into a step';
      throw new ReplayError(`step '${name}' was called too late to be replayed in its recorded order; ${fix}`);
    }
    const journaled = journal.noteCall(entry);
    const inserted = !journaled && journal.isAhead;
    const family = `${kind}:${given}`;
    const place = this.#delivered?.inserted && !lagMs ? this.#delivered.place : this.#calls;
    if (journaled) this.#checkPlace(family, place, name);
    const interrupts = (lagMs > 0 && this.#openAtRest) || undefined;
    if (!journaled) Object.assign(entry, { lagMs: lagMs || undefined, interrupts, after: this.#cause });
    if (!journaled && interrupts) journal.save(entry, true);
    const call = { kind, name, base, family, place, entry, plain, journaled, inserted, contested: false, stored: false } as Call;
    const isWait = kind === 'wait' || kind === 'sleep';
    const promise = new (isWait ? WaitPromise : Promise)<T>((resolve, reject) => Object.assign(call, { resolve, reject }));
    if (promise instanceof WaitPromise) {
      promise.audience = call.audience = { size: 1, onChange: (on) => this.#listen(call, on) };
    }
    this.#calls++;
    journal.release();
    this.#enter(call);
    this.#setRunning(call, true);
    body(call).then(
      (outcome) => this.#finish(call, outcome),
      (error) => {
        if (error instanceof ReplayError) this.listener.onMismatch(error);
        this.#finish(call, { read: () => Promise.reject(error) });
      },
    );
    return promise;
  }

  /** Resolves when the condition is met. Until then the call does not keep the task from suspending. */
  until(call: Call, condition: Condition, announced: boolean): Promise<void> {
    if (condition.met()) return Promise.resolve();
    return new Promise((resume, fail) => {
      this.#blocked.set(call, { condition, resume, fail });
      if (!announced && !this.dry) this.#unannounced.add(call);
      this.#setRunning(call, false);
    });
  }

  /**
   * Returns the handler's promise for a write that is no call. Until it has settled, nothing is delivered and the task does
   * not suspend, so the write seems to take no time, and a replay without it makes its calls in the same order.
   */
  interlude(write: Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      const interlude: Interlude = { write, reject };
      this.#interludes.push(interlude);
      const end = (resume: () => void) => {
        interlude.resume = resume;
        this.#schedule();
      };
      const fail = (error: unknown) => {
        this.listener.onFailure();
        reject(error);
      };
      write.then(
        () => end(resolve),
        (error) => end(() => fail(error)),
      );
    });
  }

  /** Resolves when the writes that the handler has not awaited are durable. */
  finishInterludes(): Promise<unknown> | undefined {
    return this.#interludes.length ? Promise.all(this.#interludes.splice(0).map(({ write }) => write)) : undefined;
  }

  /** Whether earlier attempts have come further than this replay. */
  get isBehind(): boolean {
    return this.uncalled.size > 0 || this.journal.isAhead;
  }

  get hasOpenCalls(): boolean {
    return this.#open.size > 0;
  }

  /** Whether an open call still lacks its outcome. */
  get awaitsOutcomes(): boolean {
    return this.#open.size > this.#recorded.length + this.#fresh.length;
  }

  /** Whether the running code is before the newest stored record. Another branch may have called that one already. */
  get repeatsStoredWork(): boolean {
    const { journal, newest, uncalled } = this;
    if (this.closed || !newest || !uncalled.size) return false;
    return uncalled.has(labelOf(newest)) || (this.hasOpenCalls && journal.expectedAfter(journal.last) !== undefined);
  }

  /** The call gets no outcome in this attempt. */
  block<T>(call: Call): Promise<T> {
    this.#setRunning(call, false);
    return forever();
  }

  /** Ends the deliveries, and resolves when no step is running. */
  close(): Promise<void> | undefined {
    this.closed = true;
    this.replaying = false;
    clearTimeout(this.#timer);
    if (!this.#running.size) return undefined;
    return new Promise((resolve) => {
      this.#onDrained = resolve;
    });
  }

  /** Returns the promise for a call after `close`. */
  lateCall<T>(plain: boolean): Promise<T> {
    this.#hasLateWait ||= !plain;
    if (!plain || ++this.#lateCalls > MAX_LATE_CALLS) return forever();
    return new Promise((_, reject) => {
      if (this.#abandonment) rejectAbandoned([{ reject }], this.#abandonment);
      else this.#late.push({ reject });
    });
  }

  /**
   * After `close`, rejects the open and later calls that are no waits, so that the handler's other branches release what
   * they hold. A wait does not settle, as in a suspension.
   */
  abandon(reason: object): void {
    this.#abandonment = reason;
    const calls = [...this.#open.values()].filter(({ plain }) => plain);
    for (const { entry } of calls) this.#open.delete(entry.label);
    rejectAbandoned([...calls, ...this.#interludes.splice(0), ...this.#late.splice(0)], reason);
  }

  get hasUnsettledCalls(): boolean {
    return this.#open.size + this.#late.length > 0 || this.#hasLateWait;
  }

  /** For how long the handler has had no open call. */
  get idleMs(): number {
    return this.#open.size || this.#interludes.length || this.#restedAt === undefined ? 0 : performance.now() - this.#restedAt;
  }

  /** Lets the next attempt repeat the failures that the handler has not moved past. */
  reopenFailures(): void {
    const reopened = new Set<string | undefined>();
    for (const [index, { entry, failed, calls }] of this.#failures.splice(0).entries()) {
      if (calls < this.#calls || index < this.#earlierFailures) continue;
      reopened.add(entry.label);
      this.journal.postpone(Object.assign(entry, { retried: true, detail: undefined }));
      for (const { kind, name } of failed) this.journal.add({ kind, name, op: 'update', final: false });
    }
    for (const entry of reopened.size ? this.journal.entries.values() : []) {
      if (!reopened.has(entry.after)) continue;
      reopened.add(entry.label);
      this.journal.postpone(entry);
    }
  }

  /** A step that a deploy adds to one branch can make that branch call a shared name later than the other one. */
  #checkPlace(family: string, place: number, name: string): void {
    if (place < (this.#places.get(family) ?? 0) && !this.dry) {
      const fix = 'guard the new step with ctx.version, then retry the task';
      throw new ReplayError(`a new step has changed which concurrent branch calls '${name}'; ${fix}`);
    }
    this.#places.set(family, place);
  }

  #enter(call: Call): void {
    if (this.#open.size) {
      const others = this.#open.size === 1 ? this.#open.values() : []; // several have contested each other already
      for (const each of [...others, call]) {
        if (!each.contested && !each.journaled) this.journal.save(each.entry, each.entry.label !== each.family);
        each.contested = true;
      }
    }
    this.#open.set(call.entry.label, call);
  }

  /** Sets aside a wait that nothing listens to, or takes it up again. */
  #listen(call: Call, listening: boolean): void {
    if (!call.outcome && !this.#blocked.has(call) && !this.#running.has(call)) return; // it was delivered
    call.setAsideAt = listening ? undefined : this.#calls;
    if (listening) {
      this.#enter(call);
      if (call.outcome) this.#enqueue(call);
      else if (this.#blocked.has(call) && !this.dry) this.#unannounced.add(call);
    } else {
      this.#open.delete(call.entry.label);
      const queue = this.#queueOf(call);
      if (queue.includes(call)) queue.splice(queue.indexOf(call), 1);
    }
    this.#schedule();
  }

  #isOpen(call: Call): boolean {
    return this.#open.has(call.entry.label);
  }

  #setRunning(call: Call, running: boolean): void {
    if (running === this.#running.has(call)) return;
    for (const calls of call.inserted ? [this.#running, this.#runningInserted] : [this.#running]) {
      if (running) calls.add(call);
      else calls.delete(call);
    }
    if (this.closed && !this.#running.size) this.#onDrained();
    this.#schedule();
  }

  #finish(call: Call, outcome: Outcome): void {
    call.outcome = outcome;
    if (call.inserted) call.rank = [-1, call.place];
    else if (call.entry.order !== undefined) call.rank = [call.entry.order, 0];
    else call.rank = [endOf(outcome.record), outcome.record?.number ?? 0];
    if (this.#isOpen(call)) this.#enqueue(call);
    this.#setRunning(call, false);
  }

  #queueOf(call: Call): Call[] {
    return call.inserted || call.entry.order !== undefined ? this.#recorded : this.#fresh;
  }

  #enqueue(call: Call): void {
    const queue = this.#queueOf(call);
    const [major, minor] = call.rank;
    const position = countLeading(queue, ({ rank }) => rank[0] < major || (rank[0] === major && rank[1] <= minor));
    queue.splice(position, 0, call);
  }

  /** A tick that a microtask requests runs after all microtasks, when the handler has come to rest. */
  #schedule(): void {
    if (this.#scheduled || this.closed) return;
    this.#scheduled = true;
    void Promise.resolve().then(() => nextTick(() => this.#advance()));
  }

  #advance(): void {
    this.#scheduled = false;
    if (this.closed || this.#delivering) return;
    const [interlude] = this.#interludes;
    if (interlude?.resume) {
      this.#interludes.shift();
      interlude.resume();
      this.#schedule();
    }
    if (interlude) return;
    this.#restedAt ??= performance.now();
    this.#openAtRest = this.#open.size > 0;
    clearTimeout(this.#timer);
    const next = this.#next();
    if (next) {
      void this.#deliver(next);
    } else if (this.#running.size) {
      if (this.#blocked.size && !this.dry) this.#timer = setTimeout(() => this.#poll(), this.#pollMs);
    } else if (!this.#requests) {
      const held = this.#recorded[0] ?? this.#fresh[0];
      if (held && this.#isReordered(held)) void this.#deliver(this.#queueOf(held).shift() as Call);
      else if (held) this.#timer = setTimeout(() => this.#release(held), graceMs(this.#holder(held)));
      else if (this.#open.size) this.listener.onBlocked();
    }
  }

  #next(): Call | undefined {
    const take = (queue: Call[]) => {
      const index = queue.findIndex((call) => this.#isDue(call));
      return index > 0 ? queue.splice(index, 1)[0] : index === 0 ? queue.shift() : undefined;
    };
    const recorded = take(this.#recorded);
    if (recorded) return recorded;
    // A stored wait may have ended before the other outcomes, which only the node knows.
    for (const call of this.#unannounced) if (this.#isOpen(call)) this.#ask(call, false);
    this.#unannounced.clear();
    return this.#requests ? undefined : take(this.#fresh);
  }

  /** Inserted calls seem to take no time, so that the calls after them keep their order. */
  #isDue(call: Call): boolean {
    if (!call.inserted) return !this.#runningInserted.size && !this.#holder(call);
    for (const other of this.#runningInserted) {
      if (other.family === call.family && other.place < call.place) return false;
    }
    return true;
  }

  #holder({ entry, journaled }: Call): Entry | undefined {
    return journaled ? this.journal.precursorOf(entry) : undefined;
  }

  /**
   * Whether the call is held by one that the handler makes later this time, as in a loop with another order. Had
   * they been concurrent, both would have been made by now, unless one of them follows an `await` of something else.
   */
  #isReordered(call: Call): boolean {
    const holder = this.records.rules.allowsReordering ? this.#holder(call) : undefined;
    return holder !== undefined && !this.names.isTaken(holder.label) && !holder.interrupts && !call.entry.interrupts;
  }

  /** The calls that hold this one did not come, so a deploy has removed them. */
  #release(call: Call): void {
    for (let other = this.#holder(call); other; other = this.#holder(call)) {
      this.#skipped.add(other.label);
      this.journal.postpone(other);
    }
    this.#schedule();
  }

  #poll(): void {
    this.#pollMs = Math.min(2 * this.#pollMs, LAST_POLL_MS);
    for (const call of this.#blocked.keys()) if (this.#isOpen(call)) this.#ask(call, true);
  }

  #ask(call: Call, again: boolean): void {
    const blocked = this.#blocked.get(call);
    if (!blocked || this.records.host.stopped) return;
    const { condition } = blocked;
    const wake = (action: () => void) => {
      if (!this.#blocked.delete(call) || this.closed) return;
      this.#setRunning(call, true);
      action();
    };
    this.#requests++;
    void (again && condition.poll ? condition.poll() : condition.announce())
      .then(
        () => condition.met() && wake(blocked.resume),
        (error) => wake(() => blocked.fail(error)),
      )
      .then(() => {
        this.#requests--;
        this.#schedule();
      });
  }

  async #deliver(call: Call): Promise<void> {
    const { entry } = call;
    const { read, record, failed = [], detail } = call.outcome as Outcome;
    let value: unknown;
    let threw = false;
    this.#delivering = true;
    try {
      value = await read();
    } catch (error) {
      [value, threw] = [error, true];
    }
    this.#delivering = false;
    const isInvalidSignal = record?.kind === 'wait' && !(value instanceof ReplayError); // a lenient handler may catch that
    const mismatch = threw && record && !failed.length && !isInvalidSignal && undecodable(call.name, value);
    if (mismatch) this.listener.onMismatch(mismatch);
    if (this.closed) return;
    call.outcome = undefined;
    this.#open.delete(entry.label);
    const repeated = call.journaled && entry.order !== undefined;
    this.replaying = repeated || (call.stored && this.uncalled.size > 0);
    this.#record(call, failed, detail);
    if (failed.length) this.#failures.push({ entry, error: value, failed, calls: repeated ? 0 : this.#calls });
    this.#cause = failed.length ? entry.label : entry.after;
    this.#delivered = call;
    this.#callsAtDelivery = this.#calls;
    this.#restedAt = undefined;
    this.#pollMs = FIRST_POLL_MS;
    if (threw) this.listener.onFailure();
    if (threw) call.reject(value);
    else call.resolve(value);
    this.#schedule();
  }

  #record({ entry, contested, plain, journaled }: Call, failed: readonly StoredStep[], detail?: string): void {
    const { journal } = this;
    const urgent = contested || journaled || failed.length > 0 || detail !== undefined;
    if (failed.length) journal.withhold();
    if (entry.order !== undefined) {
      journal.noteRepetition(entry, entry.order);
    } else if (urgent || !plain) {
      journal.save(Object.assign(entry, { order: journal.nextOrder(), detail }), urgent);
    }
    journal.last = Math.max(journal.last, entry.order ?? 0);
    for (const { kind, name, final } of failed) {
      if (!final) journal.add({ kind, name, op: 'update', final: true });
    }
  }
}
