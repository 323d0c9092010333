// Stands in for the cluster in `runTask`: it keeps steps in memory, and nothing waits.

import { randomUUID } from 'node:crypto';
import { describe } from './context';
import { NonRetryableError } from './errors';
import { decode, encode } from './json';
import type { StepPage, StepStore, StoredStep } from './steps';
import type { StepKind, TaskSpec } from './types';

interface Write {
  kind: StepKind | 'undo';
  name: string;
  result?: unknown;
  error?: string;
  undo?: string;
  signal?: string;
  duration?: string;
  task?: TaskSpec;
}

export interface Surroundings {
  scope: string;
  payload: object;
  steps: Readonly<Record<string, unknown>>;
  signals: Readonly<Record<string, unknown>>;
  runChild(spec: TaskSpec): unknown;
  onStep(step: Pick<Write, 'kind' | 'name' | 'result' | 'error' | 'duration'>): void;
}

export class MemorySteps implements StepStore {
  readonly #steps = new Map<string, StoredStep>();
  #numbers = 0;

  constructor(private readonly surroundings: Surroundings) {
    for (const [name, result] of Object.entries(surroundings.steps)) {
      this.#steps.set(`run:${name}`, { number: ++this.#numbers, kind: 'run', name, status: 'completed', result });
    }
  }

  get hasUndos(): boolean {
    return [...this.#steps.values()].some(({ undo }) => undo);
  }

  async send(item: string): Promise<StepPage> {
    const { scope, payload } = this.surroundings;
    const { steps: writes } = decode(item) as { steps?: Write[] };
    const steps = writes ? [] : [...this.#steps.values()];
    for (const write of writes ?? []) {
      const { kind, name, duration } = write;
      const step = kind === 'undo' ? undefined : await this.#store(kind, write);
      if (step) steps.push(step);
      const summary = encode({ kind, name, result: step?.result, error: step?.error, duration });
      this.surroundings.onStep(decode(summary) as Write);
    }
    return decode(encode({ steps, scope, payload })) as StepPage;
  }

  encodeTask(spec: TaskSpec): string {
    return encode(spec);
  }

  withTypes<T>(_: readonly TaskSpec[], action: () => Promise<T>): Promise<T> {
    return action();
  }

  async #store(kind: StepKind, { name, result, error, undo, signal = '', duration, task }: Write): Promise<StoredStep> {
    const { signals, runChild } = this.surroundings;
    const step: StoredStep = { number: ++this.#numbers, kind, name, status: 'completed', result, error, undo };
    if (kind === 'wait') {
      if (Object.hasOwn(signals, signal)) step.result = signals[signal];
      else if (duration) step.status = 'timed_out';
      else throw new NonRetryableError(`the task would wait for the signal '${signal}' forever; add it to signals`);
    } else if (task) {
      step.child = randomUUID();
      try {
        step.result = await runChild({ ...task, id: step.child });
      } catch (failure) {
        step.error = describe(failure);
      }
    }
    if (step.error !== undefined) step.status = 'failed';
    this.#steps.set(`${kind}:${name}`, step);
    return step;
  }
}
