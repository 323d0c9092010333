// Stands in for the cluster in `runTask`: it keeps steps in memory, and time passes at once.

import { randomUUID } from 'node:crypto';
import { describe } from './context';
import { milliseconds } from './fields';
import { decode, encode } from './json';
import { labelOf, type Note, type RecordKind, type StepPage, type StepStore, type StoredStep } from './step-records';
import { PAUSE } from './step-scheduler';
import type { Duration, StepKind, TaskSpec } from './types';
import { toJson } from './values';

const LONGEST_MS = 3650 * 86_400_000;

interface Write {
  kind: RecordKind | 'undo' | 'continue' | 'rollback';
  name: string;
  op?: 'begin' | 'update' | 'abandon';
  result?: unknown;
  error?: string;
  undo?: string;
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

export interface Surroundings {
  scope: string;
  payload: Record<string, unknown>;
  steps: Readonly<Record<string, unknown>>;
  versions: Readonly<Record<string, number>>;
  /** Names and data, in the order of their arrival. */
  signals: readonly (readonly [string, unknown])[];
  /** Whether every wait gets the first signal of its name, instead of the next. */
  repeatsSignals: boolean;
  runChild(spec: TaskSpec): unknown;
  onStep(step: EndedStep): void;
}

function lengthMs(duration: string | number = 0): number {
  if (typeof duration === 'number') return duration * 1000;
  try {
    return milliseconds('duration', duration as Duration);
  } catch {
    return LONGEST_MS; // beyond the range of timers
  }
}

export class MemorySteps implements StepStore {
  readonly skipsTime = true;
  readonly #steps = new Map<string, StoredStep>();
  #numbers = 0;
  #continuation: Record<string, unknown> | undefined;

  constructor(private readonly surroundings: Surroundings) {
    const supply = (kind: RecordKind, name: string, result: unknown) =>
      this.#put({ kind, name, status: 'completed', result: toJson(result, name), supplied: true });
    for (const [name, result] of Object.entries(surroundings.steps)) supply('run', name, result);
    for (const [name, version] of Object.entries(surroundings.versions)) supply('mark', `version ${name}`, version);
  }

  get hasUndos(): boolean {
    return [...this.#steps.values()].some(({ undo }) => undo);
  }

  /** The signals that the task waits for in vain. */
  get missingSignals(): string[] {
    return [...this.#steps.values()].flatMap(({ status, signal = '' }) => (status === 'waiting' ? [signal] : []));
  }

  /** Returns the surroundings of the next run if the task has continued as new. */
  successor(): Surroundings | undefined {
    if (!this.#continuation) return undefined;
    const taken = new Map<string, number>();
    for (const { kind, status, signal = '', position = 1 } of this.#steps.values()) {
      if (kind === 'wait' && status === 'completed') taken.set(signal, Math.max(position, taken.get(signal) ?? 0));
    }
    const signals = this.surroundings.signals.filter(([name]) => {
      const left = taken.get(name) ?? 0;
      taken.set(name, left - 1);
      return left <= 0 || this.surroundings.repeatsSignals;
    });
    return { ...this.surroundings, scope: randomUUID(), payload: this.#continuation, steps: {}, signals };
  }

  async send(item: string): Promise<StepPage> {
    const { scope, payload } = this.surroundings;
    const { steps: writes } = decode(item) as { steps?: Write[] };
    const steps = writes ? [] : [...this.#steps.values()];
    for (const write of writes ?? []) steps.push(...(await this.#apply(write)));
    return decode(encode({ steps, scope, payload })) as StepPage;
  }

  encodeTask(spec: TaskSpec): string {
    return encode({ ...spec, payload: toJson(spec.payload, 'payload') });
  }

  withTypes<T>(_: readonly TaskSpec[], action: () => Promise<T>): Promise<T> {
    return action();
  }

  /** Returns the record that the write concerns, if there is one. */
  async #apply(write: Write): Promise<StoredStep[]> {
    const { kind, name, op, final, undo } = write;
    if (kind === 'continue') this.#continuation = write.result as Record<string, unknown>;
    if (kind === 'undo') this.surroundings.onStep({ kind, name });
    if (kind === 'continue' || kind === 'undo' || kind === 'rollback') return [];
    const known = this.#steps.get(labelOf(write));
    if (known && op === 'update') return [Object.assign(known, { final: final ?? known.final })];
    if (known && op === 'abandon') return [Object.assign(known, { status: 'cancelled' })];
    if (op === 'begin') return [this.#put({ kind, name, status: 'started', undo, in_doubt: true, note: write.note })];
    if (known && kind !== 'run') return [known];
    const step = this.#put(await this.#outcome(kind, write));
    if (kind !== 'mark' && step.status !== 'waiting' && !PAUSE.test(name)) {
      const { result, error } = step;
      this.surroundings.onStep(decode(encode({ kind, name, result, error, duration: write.duration })) as EndedStep);
    }
    return [step];
  }

  /** The end times rank the contenders of a race: signals in their order, then children, then timeouts. */
  async #outcome(kind: RecordKind, write: Write): Promise<Omit<StoredStep, 'number'>> {
    const { signals, repeatsSignals, runChild } = this.surroundings;
    const { name, result, error, undo, in_doubt, note, signal, position = 1, duration, task } = write;
    const step: Omit<StoredStep, 'number'> = { kind, name, status: 'completed', result, error, undo, in_doubt, note };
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
        step.result = toJson(await runChild({ ...task, id: step.child }), 'result');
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
