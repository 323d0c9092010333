import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection } from './connection';

const JOIN_MS = 1000; // a loop that waits for an unreachable service must not delay the worker's stop

/** Runs until the signal aborts. It reports its own errors, and never rejects. */
export type Loop = (connection: Connection, signal: AbortSignal) => Promise<void>;

/** The loops of an app, such as the relay of an outbox. Each running worker runs each loop once, and nothing else runs any. */
export class Background {
  readonly #loops: Loop[] = [];
  readonly #workers = new Set<(loop: Loop) => void>();

  add(loop: Loop): void {
    this.#loops.push(loop);
    for (const run of this.#workers) run(loop);
  }

  /** Starts the loops for one worker, and returns the function that stops them. */
  start(connection: Connection): () => Promise<void> {
    const stopping = new AbortController();
    const running: Promise<void>[] = [];
    const run = (loop: Loop) => void running.push(loop(connection, stopping.signal));
    this.#workers.add(run);
    this.#loops.forEach(run);
    return async () => {
      this.#workers.delete(run);
      stopping.abort();
      if (!running.length) return;
      const joined = new AbortController();
      await Promise.race([Promise.all(running), sleep(JOIN_MS, undefined, { signal: joined.signal })]);
      joined.abort();
    };
  }
}
