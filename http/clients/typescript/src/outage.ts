// Tells a planned restart of a node from an outage that somebody should know of.

import { NotFoundError, UnavailableError } from './errors';

const PLANNED_RESTART_MS = 60_000; // the `node` monitor waits as long

/** Whether a restart explains the error of a claim. A node that is stopping, or has restarted, knows no registration. */
export function interruptsClaim(error: unknown): boolean {
  return error instanceof UnavailableError || error instanceof NotFoundError;
}

/** The time for which repeated requests have found no node. */
export class Outage {
  #began: number | undefined;

  /** Notes a failed request. Returns whether the failures have outlasted a restart, and so belong to `onError`. */
  noteFailure(): boolean {
    this.#began ??= performance.now();
    return performance.now() - this.#began >= PLANNED_RESTART_MS;
  }

  end(): void {
    this.#began = undefined;
  }
}
