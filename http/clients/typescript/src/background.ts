import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection } from './connection';

const JOIN_MS = 1000; // a job that waits for an unreachable service must not delay the worker's stop

/** Runs until the signal aborts. It reports its own errors, and never rejects. */
export type Job = (connection: Connection, signal: AbortSignal) => Promise<void>;

/** The jobs of an app, such as the relay of an outbox. Each running worker runs each job once, and nothing else runs any. */
export class Background {
  readonly #jobs: Job[] = [];
  readonly #workers = new Set<(job: Job) => void>();

  add(job: Job): void {
    this.#jobs.push(job);
    for (const run of this.#workers) run(job);
  }

  /** Starts the jobs for one worker, and returns the function that stops them. */
  start(connection: Connection): () => Promise<void> {
    const stopping = new AbortController();
    const running: Promise<void>[] = [];
    const run = (job: Job) => void running.push(job(connection, stopping.signal));
    this.#workers.add(run);
    this.#jobs.forEach(run);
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
