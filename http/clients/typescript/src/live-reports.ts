// Sends log lines and progress sooner than the next heartbeat would.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Attempt } from './attempt';

const GATHER_MS = 90; // an attempt that ends sooner takes them along with its outcome
const INTERVAL_MS = 100;

/** It has at most one request in flight, and begins none within `INTERVAL_MS` of another one or of a heartbeat. */
export class LiveReports {
  #sentAt = Number.NEGATIVE_INFINITY;
  #isActive = false;

  /** `send` must clear `newsSince` of the attempts whose news it has put into a request. */
  constructor(
    private readonly attempts: { values(): Iterable<Attempt> },
    private readonly send: (attempts: Attempt[]) => Promise<unknown>,
  ) {}

  /** The attempt has a new log line or new progress. */
  noteNews(attempt: Attempt): void {
    attempt.newsSince ??= performance.now();
    if (!this.#isActive) void this.#run();
  }

  noteHeartbeat(): void {
    this.#sentAt = performance.now();
  }

  async #run(): Promise<void> {
    this.#isActive = true;
    await sleep(GATHER_MS);
    for (let waiting = this.#withNews(); waiting.length; waiting = this.#withNews()) {
      const oldest = waiting.reduce((time, { newsSince = time }) => Math.min(time, newsSince), Number.POSITIVE_INFINITY);
      const dueMs = Math.max(oldest + GATHER_MS, this.#sentAt + INTERVAL_MS) - performance.now();
      if (dueMs <= 0) this.noteHeartbeat();
      await (dueMs > 0 ? sleep(Math.ceil(dueMs)) : this.send(waiting));
    }
    this.#isActive = false;
  }

  #withNews(): Attempt[] {
    return [...this.attempts.values()].filter(({ newsSince, ended }) => newsSince !== undefined && !ended);
  }
}
