// The cleanups of `ctx.defer`. The node stores each as a step whose undo is owed at every ending. An attempt whose handler
// returns runs them itself, and a rollback task runs the others.

import { AsyncResource } from 'node:async_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import type { StepInfo } from './context';
import { encode } from './json';
import type { Journal } from './step-journal';
import type { StepRecords } from './step-records';
import { HOLD_SECONDS, RENEW_MS, TryInfo } from './step-runner';
import type { Call } from './step-scheduler';

const MAX_DELAY_MS = 600_000; // as long as a node delays a rollback
const POLL_MS = 50;

export class Defers {
  /** By name. */
  readonly #cleanups = new Map<string, () => unknown>();
  /** One that is stored. Its record takes the delay, which applies to all. */
  #stored: string | undefined;
  /** The tries of steps that are running, and whether each has timed out. */
  readonly #tries = new Set<{ isOverdue: boolean }>();
  /** It exists while the defers are delayed. */
  #renewal: NodeJS.Timeout | undefined;
  #delays: Promise<unknown> = Promise.resolve();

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
    const info = new TryInfo(name, records);
    const run = (): unknown => records.host.within(`the defer '${name}'`, () => cleanup(info), info.key);
    // It runs after the middleware has returned, but needs the asynchronous context that this has set up.
    this.#cleanups.set(name, AsyncResource.bind(run));
    if (this.#cleanups.size === 1) records.host.signal.addEventListener('abort', () => this.#updateDelay());
    if (!records.get('run', name)) {
      journal.add({ kind: 'run', name, undo: 'defer', defer: true, note: base === undefined ? undefined : { base } });
      await journal.barrier(name);
      records.host.throwIfStopped();
    }
    this.#stored ??= name;
  }

  /**
   * Runs one try of a step. If that outlives its `timeout` or its attempt, it delays the defers, because its effect may be
   * what they clean up.
   */
  watch(start: () => unknown, timeout?: AbortSignal): unknown {
    if (this.isEmpty) return start();
    const attempt = { isOverdue: false };
    this.#tries.add(attempt);
    timeout?.addEventListener('abort', () => {
      attempt.isOverdue = true;
      this.#updateDelay();
    });
    return new Promise((resolve) => resolve(start())).finally(() => {
      this.#tries.delete(attempt);
      if (this.#renewal) this.#updateDelay();
    });
  }

  /** Resolves, once the node knows it, with whether a step of this or an earlier attempt may still be running. */
  async areDelayed(): Promise<boolean> {
    await this.#delays;
    return this.#renewal !== undefined || this.records.all().some(({ defer, until }) => defer && Date.parse(until ?? '') > Date.now());
  }

  /** For `continueAsNew`, after which no rollback task could run them. */
  async awaitDelay(): Promise<void> {
    const { host, store } = this.records;
    for (const end = performance.now() + MAX_DELAY_MS; !store.skipsTime && performance.now() < end && (await this.areDelayed()); ) {
      host.throwIfStopped();
      await sleep(POLL_MS);
    }
  }

  #updateDelay(): void {
    const { records } = this;
    const name = this.#stored;
    const isNeeded = name !== undefined && this.#tries.values().some(({ isOverdue }) => isOverdue || records.host.stopped);
    if (isNeeded === (this.#renewal !== undefined)) return;
    const write = (duration: number): void => {
      this.#delays = this.#delays.then(() => records.writeAlone(encode({ kind: 'run', name, op: 'update', duration })));
    };
    clearInterval(this.#renewal);
    this.#renewal = isNeeded ? setInterval(write, RENEW_MS, HOLD_SECONDS).unref() : undefined;
    write(isNeeded ? HOLD_SECONDS : 0);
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
