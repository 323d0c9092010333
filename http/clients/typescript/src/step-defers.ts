// The cleanups of `ctx.defer`. The node stores each as a step whose undo is owed at every ending. An attempt whose handler
// returns runs them itself, and a rollback task runs the others.

import { AsyncResource } from 'node:async_hooks';
import type { StepInfo } from './context';
import { encode } from './json';
import type { Journal } from './step-journal';
import type { StepRecords } from './step-records';
import { stepInfo } from './step-runner';
import type { Call } from './step-scheduler';

export class Defers {
  /** By name. */
  readonly #cleanups = new Map<string, () => unknown>();

  constructor(
    private readonly records: StepRecords,
    private readonly journal: Journal,
  ) {}

  get isEmpty(): boolean {
    return this.#cleanups.size === 0;
  }

  /** Resolves when the defer is stored. No later step starts before that, even if the handler does not await it. */
  async register({ name, base }: Call, cleanup: (step: StepInfo) => unknown): Promise<void> {
    const { records, journal } = this;
    const info = stepInfo(name, records);
    const run = (): unknown => records.host.within(`the defer '${name}'`, () => cleanup(info), info.key);
    // It runs after the middleware has returned, but needs the asynchronous context that this has set up.
    this.#cleanups.set(name, AsyncResource.bind(run));
    if (records.get('run', name)) return;
    journal.add({ kind: 'run', name, undo: 'defer', defer: true, note: base === undefined ? undefined : { base } });
    await journal.barrier(name);
    records.host.throwIfStopped();
  }

  /** Runs the owed ones, newest first. It stops at the first error. */
  async runOwed(): Promise<void> {
    const { records } = this;
    const owed = records.all().filter(({ name, defer, undone_at }) => defer && !undone_at && this.#cleanups.has(name));
    for (const { name } of owed.sort((a, b) => b.number - a.number)) {
      records.host.throwIfStopped();
      await this.#cleanups.get(name)?.();
      await records.write(name, [encode({ kind: 'undo', name })]);
    }
  }
}
