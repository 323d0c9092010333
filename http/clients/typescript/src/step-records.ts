// One attempt's copy of its task's stored steps, and its writes. Only one write is in flight at a time, so whatever is
// durable after a crash is a prefix of what the attempt did.

import type { Assignment } from './attempt';
import type { SignalWaits } from './current';
import { ConflictError, InvalidRequestError, NotFoundError } from './errors';
import type { Default } from './input-defaults';
import { encode } from './json';
import { batches, WRITE_BYTES, WRITE_STEPS } from './step-batches';
import type { Drain } from './step-drain';
import { ReplayError, refusedCall } from './step-errors';
import type { Rules } from './step-rules';
import type { Note, RecordKind, StoredStep } from './stored-step';
import type { LogLevel, TaskSpec } from './types';

export const NAME_BYTES = 256;

const RECORD_BYTES = 400; // an estimate of a record in memory, without its result
const HOLDING_FIELD = /\/(force|required_gates\/\d+)$/; // of a refusal that holds the task

export type { Note, RecordKind, StoredStep };

/** The reply to a write has only `steps`. */
export interface StepPage {
  steps: StoredStep[];
  next?: number | null;
  /** How many records the task has. */
  total?: number;
  scope?: string;
  /** The scopes of a retry's steps that have no record yet. */
  keys?: { name: string | null; scope: string }[];
  payload?: Record<string, unknown>;
}

export interface StepStore {
  /** Whether its sleeps end at once. */
  readonly skipsTime?: boolean;
  /** Its time in milliseconds, if that is not the time of this process. */
  readonly now?: number;
  /** Sends one item of `POST /workers/steps`, as JSON. It retries through an outage until the attempt is stopped. */
  send(item: string, attempt: { readonly stopped: boolean }): Promise<StepPage>;
  /** Returns the body of `POST /tasks`, as JSON. */
  encodeTask(spec: TaskSpec): string;
  /** Runs `action`, and runs it again after declaring the app's task types if the cluster did not know one. */
  withTypes<T>(specs: readonly TaskSpec[], action: () => Promise<T>): Promise<T>;
}

/** The attempt to which the steps belong. */
export interface StepHost {
  readonly stopped: boolean;
  /** Whether it is stopped and can no longer complete. */
  readonly discardsResult: boolean;
  readonly signal: AbortSignal;
  readonly drain: Drain;
  /** Those of the handler's latest run, once it has durable calls. */
  signalWaits: SignalWaits | undefined;
  /** Names the caller's surroundings if they must not have steps, such as another step. */
  readonly place: string | undefined;
  /** `key` is the idempotency key of the step or undo that `action` is. */
  within<T>(place: string | undefined, action: () => T, key?: string): T;
  log(message: string, level: LogLevel): void;
  /** Logs a warning about the handler's code, once per task type, topic and process. */
  advise(topic: string, message: string): void;
  stop(reason: 'stale'): void;
  /** Notes that the application can learn of a stop from now on, so that its result may be partial. */
  revealStop(): void;
  throwIfStopped(): void;
}

interface Part {
  name: string;
  writes: readonly string[];
  resolve(): void;
  reject(error: unknown): void;
}

export const labelOf = ({ kind, name }: { kind: string; name: string }): string => `${kind}:${name}`;

const KINDS_OF_CALLS: readonly RecordKind[] = ['run', 'sleep', 'wait', 'child'];

/** Whether an attempt has stored the record for a call of the handler. */
export const isCall = ({ kind, supplied }: StoredStep): boolean => KINDS_OF_CALLS.includes(kind) && !supplied;

/** Returns `name` with `suffix`, shortened in the middle so that it stays a valid name. */
export function derivedName(name: string, suffix: string): string {
  const bytes = Buffer.from(name + suffix);
  if (bytes.length <= NAME_BYTES) return name + suffix;
  return `${bytes.toString('utf8', 0, NAME_BYTES / 2 - 8)}...${bytes.toString('utf8', bytes.length - NAME_BYTES / 2 + 8)}`;
}

export class StepRecords {
  /** The prefix of the idempotency keys, except in a retry; see `scopeOf`. */
  scope: string;
  loaded: boolean;
  /** Returns the writes that must precede the next one. */
  takePreamble: () => string[] = () => [];
  /** Returns what the input schema has added to the task's payload. */
  passedDefaults: () => readonly Default[] = () => [];
  readonly #stored = new Map<string, StoredStep>();
  readonly #scopes = new Map<string | null, string>();
  readonly #queue: Part[] = [];
  /** The results that `#resultBytes` lacks. Only a handler that is kept alive needs their size. */
  readonly #unmeasured: unknown[] = [];
  #resultBytes = 0;
  #loading: Promise<Record<string, unknown>> | undefined;
  #readUpTo = 0;
  #highestNumber = 0;
  #total: number | undefined;
  #writing: Promise<void> | undefined;
  #writingPreamble = false;
  /** Why a preamble was not stored. Nothing may be written after that. */
  #broken: unknown;

  constructor(
    readonly host: StepHost,
    public assignment: Assignment,
    readonly store: StepStore,
    private readonly mode: { rulesOf(records: StepRecords): Rules },
  ) {
    this.scope = assignment.id;
    this.loaded = !assignment.resumed && !assignment.rollbackOf;
  }

  get size(): number {
    return this.#stored.size;
  }

  /** An estimate of the memory that the records take. It is infinite if the handler has made a result circular. */
  get bytes(): number {
    try {
      for (const result of this.#unmeasured.splice(0)) this.#resultBytes += encode(result).length;
    } catch {
      this.#resultBytes = Number.POSITIVE_INFINITY;
    }
    return this.size * RECORD_BYTES + this.#resultBytes;
  }

  get rules(): Rules {
    return this.mode.rulesOf(this);
  }

  get(kind: RecordKind, name: string): StoredStep | undefined {
    return this.#stored.get(`${kind}:${name}`);
  }

  /** The prefix of a step's idempotency key. A step that is not `announced` may have begun before a retry without leaving a record. */
  scopeOf(name: string, announced = true): string {
    const record = this.get('run', name);
    if (record) return record.scope ?? this.scope;
    return this.#scopes.get(name) ?? (announced ? undefined : this.#scopes.get(null)) ?? this.scope;
  }

  /** Whether the step has begun before a retry that has dropped its record. */
  hasKeptKey(name: string): boolean {
    return this.#scopes.has(name);
  }

  /** Returns the record unless it is still waiting. */
  ended(kind: RecordKind, name: string): StoredStep | undefined {
    const record = this.get(kind, name);
    return record?.status === 'waiting' ? undefined : record;
  }

  signal(name: string, position = 1): StoredStep | undefined {
    return this.get('signal', `${position}:${name}`);
  }

  all(): StoredStep[] {
    return [...this.#stored.values()];
  }

  /** Whether preceding writes that a barrier must wait for are in flight. */
  get writingPreamble(): boolean {
    return this.#writingPreamble || this.#broken !== undefined;
  }

  /** Reads the stored steps, once. For a rollback task it returns the payload of the task to roll back. */
  load(): Promise<Record<string, unknown>> {
    this.#loading ??= this.readNewer();
    return this.#loading;
  }

  /** Returns the records that this copy has lacked, or nothing if the task has started over. */
  async catchUp(): Promise<StoredStep[] | undefined> {
    const [scope, highestNumber] = [this.scope, this.#highestNumber];
    const added: StoredStep[] = [];
    await this.readNewer(added);
    return this.scope === scope && Number(this.#total) >= highestNumber ? added : undefined;
  }

  /** Reads everything again, as the next attempt would. The handler may have changed the results that it got. */
  async reload(): Promise<void> {
    await this.settled();
    this.#stored.clear();
    this.#unmeasured.length = this.#resultBytes = this.#readUpTo = 0;
    await this.readNewer();
  }

  /** `added` gets the records that are new to this copy. */
  async readNewer(added: StoredStep[] = []): Promise<Record<string, unknown>> {
    let payload: Record<string, unknown> | undefined;
    for (let after: StepPage['next'] = this.#readUpTo; typeof after === 'number'; ) {
      const page = await this.#send(`"after":${after}`, '', added);
      this.#total = page.total;
      payload ??= page.payload;
      this.scope = page.scope ?? this.scope;
      for (const { name, scope } of page.keys ?? []) this.#scopes.set(name, scope);
      this.#readUpTo = page.steps.at(-1)?.number ?? this.#readUpTo;
      after = page.next;
    }
    this.loaded = true;
    return payload ?? {};
  }

  /** Resolves when the preamble and `writes` are durable. `name` is the step to name in an error. */
  write(name: string, writes: readonly string[]): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#queue.push({ name, writes, resolve, reject });
      this.#writing ??= Promise.resolve().then(() => this.#writeQueue()); // calls of the same turn share the write
    });
  }

  /** Resolves when the writes so far have ended. */
  async settled(): Promise<void> {
    await this.#writing;
  }

  /** Like `write`, but without the preamble, which the node may have refused. */
  async writeLast(name: string, writes: readonly string[]): Promise<StepPage> {
    await this.settled();
    return this.#send(`"steps":[${writes}]`, name);
  }

  /** For what the node accepts even after the attempt has ended. Resolves with whether it was stored. */
  writeAlone(write: string): Promise<boolean> {
    return this.store.send(this.#item(`"steps":[${write}]`), { stopped: true }).then(
      () => true,
      () => false,
    );
  }

  async #writeQueue(): Promise<void> {
    while (this.#queue.length) {
      // After a stop nothing starts, and the node may accept only the outcome of a begun step.
      const preamble = this.host.discardsResult ? [] : this.takePreamble();
      const { mark } = this.rules;
      if (mark && !this.get('mark', mark)) preamble.unshift(encode({ kind: 'mark', name: mark, result: 1 }));
      const parts = this.#queue.splice(0, this.host.stopped ? 1 : this.#partsThatFit());
      this.#writingPreamble = preamble.length > 0;
      await this.#writeParts(preamble, parts);
      this.#writingPreamble = false;
    }
    this.#writing = undefined;
  }

  #partsThatFit(): number {
    if (this.#queue.length === 1) return 1;
    let [count, bytes] = [0, 0];
    const end = this.#queue.findIndex(({ writes }, index) => {
      count += writes.length;
      for (const write of writes) bytes += Buffer.byteLength(write);
      return index > 0 && (count > WRITE_STEPS || bytes > WRITE_BYTES);
    });
    return end < 0 ? this.#queue.length : end;
  }

  async #writeParts(preamble: readonly string[], parts: readonly Part[]): Promise<void> {
    try {
      if (this.#broken) throw this.#broken;
      for (const batch of batches([...preamble, ...parts.flatMap(({ writes }) => writes)])) {
        await this.#send(`"steps":[${batch}]`, parts[0]?.name ?? '');
      }
      for (const part of parts) part.resolve();
    } catch (error) {
      if (this.#broken || (!preamble.length && parts.length === 1)) {
        for (const part of parts) part.reject(error);
        return;
      }
      // Writes are idempotent, so each is repeated alone to find the one at fault.
      const reject = (failure: unknown) => {
        if (!this.host.discardsResult) this.#broken = failure;
      };
      await this.#writeParts([], [{ name: parts[0]?.name ?? '', writes: preamble, resolve() {}, reject }]);
      for (const part of parts) await this.#writeParts([], [part]);
    }
  }

  #item(members: string): string {
    const { id, token, pins } = this.assignment;
    return `{"id":"${id}","token":${encode(token)},${pins ? '"pin":true,' : ''}${members}}`;
  }

  /** `added` is given for a read. A concurrent write may have overtaken that, so it updates only what was waiting. */
  #keep(step: StoredStep, added?: StoredStep[]): void {
    const label = step.kind === 'signal' ? `signal:${step.position ?? 1}:${step.name}` : labelOf(step);
    const known = this.#stored.get(label);
    if (added && known && known.status !== 'waiting') return;
    if (!known) added?.push(step);
    if (step.result && !known?.result) this.#unmeasured.push(step.result);
    this.#highestNumber = Math.max(this.#highestNumber, step.number);
    this.#stored.set(label, step);
  }

  async #send(members: string, name: string, added?: StoredStep[]): Promise<StepPage> {
    try {
      const page = await this.store.send(this.#item(members), this.host);
      for (const step of page.steps) this.#keep(step, added);
      return page;
    } catch (cause) {
      if (cause instanceof ConflictError || cause instanceof NotFoundError) this.host.stop('stale');
      this.host.throwIfStopped();
      if (!(cause instanceof InvalidRequestError) || cause.code === 'unknown_type') throw cause;
      const choice = cause.errors.find(({ field }) => HOLDING_FIELD.test(field));
      if (choice) throw new ReplayError(choice.message, { cause });
      const subject = name ? `step '${name}'` : "the task's steps";
      throw refusedCall(`the node refused ${subject}: ${cause.message}`, { cause });
    }
  }
}
