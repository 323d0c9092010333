// Stands in for the cluster in `runTask`: it keeps steps in memory, and time passes at once.

import { randomUUID } from 'node:crypto';
import { describe } from './context';
import { lengthOf } from './fields';
import { decode, encode } from './json';
import { labelOf, type Note, type RecordKind, type StepPage, type StepStore, type StoredStep } from './step-records';
import { PAUSE } from './step-scheduler';
import type { Duration, StepKind, TaskSpec, Unsettled } from './types';
import { fromJson, toJson } from './values';

const LONGEST_MS = 3650 * 86_400_000;

interface Write {
  kind: RecordKind | 'undo' | 'continue' | 'hold';
  name: string;
  op?: 'begin' | 'update' | 'abandon' | 'cancel';
  result?: unknown;
  error?: string;
  undo?: string;
  defer?: boolean;
  in_doubt?: boolean;
  final?: boolean;
  note?: Note;
  signal?: string;
  position?: number;
  duration?: string | number;
  task?: TaskSpec;
}

export interface EndedStep {
  kind: StepKind | 'undo';
  name: string;
  result?: unknown;
  error?: string;
  duration?: string;
}

/** A task that has completed. */
export interface Completed {
  result: unknown;
  /** Runs its undos. It is absent if the task has none. */
  undo?(): Promise<void>;
}

export type Ending = 'completed' | 'failed' | 'cancelled';

export interface Surroundings {
  scope: string;
  payload: Record<string, unknown>;
  steps: Readonly<Record<string, unknown>>;
  versions: Readonly<Record<string, number>>;
  /** Names and data, in the order of their arrival. */
  signals: readonly (readonly [string, unknown])[];
  /** Whether every wait gets the first signal of its name, instead of the next. */
  repeatsSignals: boolean;
  /** The time that earlier generations have reached, in milliseconds. */
  startMs: number;
  runChild(spec: TaskSpec): Promise<Completed>;
  onStep(step: EndedStep): void;
  onPublish(name: string, value: unknown): void;
}

function lengthMs(duration: string | number = 0): number {
  if (typeof duration === 'number') return duration * 1000;
  try {
    return Math.min(lengthOf('duration', duration as Duration), LONGEST_MS);
  } catch {
    return LONGEST_MS; // a form that only the node parses
  }
}

const isOwed = ({ undo, undone_at, status, in_doubt }: StoredStep) => Boolean(undo && !undone_at && (status === 'completed' || in_doubt));

export class MemorySteps implements StepStore {
  readonly skipsTime = true;
  readonly #steps = new Map<string, StoredStep>();
  /** By name: the undos of the completed children that have any. */
  readonly #childUndos = new Map<string, () => Promise<void>>();
  /** By label: when the sleeps and timeouts that the handler has waited for would have ended. */
  readonly #ends = new Map<string, number>();
  #latestEnd = 0;
  /** Whether a read shows the undo of a step. */
  #isDue: (step: StoredStep) => boolean = () => true;
  #hookFailed = false;
  #numbers = 0;
  #continuation: Record<string, unknown> | undefined;

  constructor(private readonly surroundings: Surroundings) {
    const supply = (kind: RecordKind, name: string, result: unknown) =>
      this.#put({ kind, name, status: 'completed', result: toJson(result, name), supplied: true });
    for (const [name, result] of Object.entries(surroundings.steps)) supply('run', name, result);
    for (const [name, version] of Object.entries(surroundings.versions)) supply('mark', `version ${name}`, version);
  }

  get now(): number {
    return Math.max(Date.now(), this.surroundings.startMs, this.#latestEnd);
  }

  get hasUndos(): boolean {
    return this.#childUndos.size > 0 || this.#steps.values().some((step) => step.kind === 'run' && isOwed(step));
  }

  /** Runs what the task owes, newest first, as a node does. `rollBack` runs a rollback task. */
  async settle(ending: Ending, rollBack: () => Promise<unknown>): Promise<void> {
    const steps = [...this.#steps.values()];
    const children = ending === 'completed' ? [] : steps.filter((step) => step.kind === 'child' && isOwed(step));
    for (const child of [...children.reverse(), undefined]) {
      this.#isDue = ({ kind, number, defer }) => kind === 'run' && number > (child?.number ?? 0) && (defer || ending !== 'completed');
      try {
        if (steps.some((step) => isOwed(step) && this.#isDue(step))) await rollBack();
      } finally {
        this.#isDue = () => true;
      }
      if (!child) return;
      await this.#childUndos.get(child.name)?.();
      this.#childUndos.delete(child.name);
      child.undone_at = new Date().toISOString();
    }
  }

  /** What a node would list on the task. */
  unsettled(ending: Ending): Unsettled[] {
    const list: Unsettled[] = this.#hookFailed ? [{ kind: 'hook', name: 'rollback', count: 1, task: null }] : [];
    for (const step of [...this.#steps.values()].reverse()) {
      const { kind, name, defer, child = null } = step;
      if (ending === 'completed' && !defer) continue;
      if (kind === 'child' && this.#childUndos.has(name)) list.push({ kind, name, count: 1, task: child });
      if (kind === 'run' && isOwed(step)) list.push({ kind: defer ? 'defer' : 'undo', name, count: 1, task: null });
    }
    const names = this.surroundings.repeatsSignals ? [] : this.untakenSignals.map(([name]) => name);
    for (const name of new Set(names.sort())) {
      list.push({ kind: 'signal', name, count: names.filter((each) => each === name).length, task: null });
    }
    return list;
  }

  get untakenSignals(): Surroundings['signals'] {
    const taken = new Map<string, number>();
    for (const { kind, status, signal = '', position = 1 } of this.#steps.values()) {
      if (kind === 'wait' && status === 'completed') taken.set(signal, Math.max(position, taken.get(signal) ?? 0));
    }
    return this.surroundings.signals.filter(([name]) => {
      const left = taken.get(name) ?? 0;
      taken.set(name, left - 1);
      return left <= 0 || this.surroundings.repeatsSignals;
    });
  }

  /** The signals that the task waits for in vain. */
  get missingSignals(): string[] {
    return [...this.#steps.values()].flatMap(({ status, signal = '' }) => (status === 'waiting' ? [signal] : []));
  }

  /** Returns the surroundings of the next run if the task has continued as new. */
  successor(): Surroundings | undefined {
    if (!this.#continuation) return undefined;
    return { ...this.surroundings, scope: randomUUID(), payload: this.#continuation, steps: {}, signals: this.untakenSignals, startMs: this.now };
  }

  async send(item: string): Promise<StepPage> {
    const { scope, payload } = this.surroundings;
    const { steps: writes } = decode(item) as { steps?: Write[] };
    const steps = writes ? [] : [...this.#steps.values()].map((step) => (this.#isDue(step) ? step : { ...step, undo: undefined }));
    let startMs = this.now; // the sleeps of one request run side by side
    for (const write of writes ?? []) {
      steps.push(...(await this.#apply(write, startMs)));
      if (write.op === 'abandon') startMs = this.now;
    }
    return decode(encode({ steps, scope, payload })) as StepPage;
  }

  encodeTask(spec: TaskSpec): string {
    return encode({ ...spec, payload: toJson(spec.payload, 'payload') });
  }

  withTypes<T>(_: readonly TaskSpec[], action: () => Promise<T>): Promise<T> {
    return action();
  }

  /** Returns the record that the write concerns, if there is one. */
  async #apply(write: Write, startMs: number): Promise<StoredStep[]> {
    const { kind, name, op, final, undo } = write;
    if (kind === 'continue') this.#continuation = write.result as Record<string, unknown>;
    if (kind === 'rollback') this.#hookFailed ||= write.error !== undefined;
    if (kind === 'value') this.surroundings.onPublish(name, fromJson(write.result, name));
    if (kind === 'continue' || kind === 'hold' || kind === 'rollback' || kind === 'value') return [];
    if (kind === 'undo') {
      this.surroundings.onStep({ kind, name });
      return [Object.assign(this.#steps.get(`run:${name}`) as StoredStep, { undone_at: new Date().toISOString() })];
    }
    const known = this.#steps.get(labelOf(write));
    if (known && op === 'update') return [Object.assign(known, { final: final ?? known.final })];
    if (known && op === 'abandon') {
      if (this.#ends.delete(labelOf(known))) this.#latestEnd = this.#ends.values().reduce((a, b) => Math.max(a, b), 0);
      return [Object.assign(known, { status: 'cancelled', note: write.note ?? known.note })];
    }
    if (op === 'begin') return [this.#put({ kind, name, status: 'started', undo, in_doubt: true, note: write.note })];
    if (known && kind !== 'run') return [known];
    const step = this.#put(await this.#outcome(kind, write));
    if (kind === 'sleep' || step.status === 'timed_out') {
      this.#ends.set(labelOf(step), startMs + lengthMs(write.duration));
      this.#latestEnd = Math.max(this.#latestEnd, startMs + lengthMs(write.duration));
    }
    if (kind !== 'mark' && step.status !== 'waiting' && !PAUSE.test(name)) {
      const { result, error } = step;
      this.surroundings.onStep(decode(encode({ kind, name, result, error, duration: write.duration })) as EndedStep);
    }
    return [step];
  }

  /** The end times rank the contenders of a race: signals in their order, then children, then timeouts. */
  async #outcome(kind: RecordKind, write: Write): Promise<Omit<StoredStep, 'number'>> {
    const { signals, repeatsSignals, runChild } = this.surroundings;
    const { name, result, error, undo, defer, in_doubt, note, signal, position = 1, duration, task } = write;
    const step: Omit<StoredStep, 'number'> = { kind, name, status: 'completed', result, error, undo, defer, in_doubt, note };
    if (kind === 'mark') step.started_at = new Date(this.now).toISOString();
    let endMs = Date.now() + lengthMs(duration);
    if (kind === 'wait') {
      let seen = 0;
      const index = signals.findIndex(([each]) => each === signal && (repeatsSignals || ++seen === position));
      Object.assign(step, { signal, position, result: toJson(signals[index]?.[1], 'data') });
      if (index >= 0) endMs = index;
      else step.status = duration ? 'timed_out' : 'waiting';
    } else if (task) {
      step.child = randomUUID();
      try {
        const child = await runChild({ ...task, id: step.child });
        step.result = toJson(child.result, 'result');
        if (child.undo) this.#childUndos.set(name, child.undo);
      } catch (failure) {
        step.error = describe(failure);
      }
    }
    if (step.error !== undefined) step.status = 'failed';
    return { ...step, finished_at: new Date(endMs).toISOString() };
  }

  #put(fields: Omit<StoredStep, 'number'>): StoredStep {
    const step = { ...fields, number: this.#steps.get(labelOf(fields))?.number ?? ++this.#numbers };
    this.#steps.set(labelOf(step), step);
    return step;
  }
}
