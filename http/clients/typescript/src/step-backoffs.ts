// The sleeps between the tries of steps. An attempt may await only 100 sleeps and signals, and an outage makes every step
// of a fan-out back off at once. Beyond a few, a backoff is therefore awaited only if it ends before all awaited ones.

import { encode } from './json';
import type { Note, StepRecords } from './step-records';
import type { Call, Scheduler } from './step-scheduler';

const ALWAYS_AWAITED = 20;
const TOLERANCE_MS = 1000; // how much later than its time a backoff that is not awaited may end

export type Pause = NonNullable<Note['pause']>;

export class Backoffs {
  /** When each of the awaited backoffs ends. */
  readonly #awaited = new Map<Pause, number>();
  /** The calls that rely on an awaited backoff to wake the task. */
  readonly #covered = new Set<Call>();

  constructor(
    private readonly records: StepRecords,
    private readonly scheduler: Scheduler,
  ) {}

  /** Resolves when the pause is over. `isNew` means that it has just begun. */
  async wait(call: Call, pause: Pause, isNew: boolean): Promise<void> {
    const { records, scheduler } = this;
    const { name, seconds, endsAt = Number.POSITIVE_INFINITY } = pause; // version 0.3.0 stored no end
    const announce = async () => {
      if (!this.#awaited.has(pause) && this.#isCovered(endsAt)) {
        this.#covered.add(call);
        return;
      }
      this.#covered.delete(call);
      this.#awaited.set(pause, endsAt);
      const duration = Math.max(Math.min(seconds, (endsAt - Date.now()) / 1000), 0.001);
      await records.write(name, [encode({ kind: 'sleep', name, duration, keep_locks: true })]);
    };
    const usesOwnClock = () => this.#covered.has(call) || !records.get('sleep', name);
    const met = () => records.ended('sleep', name) !== undefined || (usesOwnClock() && Date.now() >= endsAt);
    if (isNew) await announce();
    // The backoff that covered it may have ended meanwhile.
    await scheduler.until(call, { met, announce }, isNew && this.#awaited.has(pause));
    this.#covered.delete(call);
    if (this.#awaited.delete(pause)) scheduler.announceAgain(this.#covered);
  }

  #isCovered(endsAt: number): boolean {
    if (this.#awaited.size < ALWAYS_AWAITED || this.records.store.skipsTime || !Number.isFinite(endsAt)) return false;
    return Math.min(...this.#awaited.values()) <= endsAt + TOLERANCE_MS;
  }
}
