// The handlers of suspended tasks that this process keeps alive. If such a task wakes up here, its handler continues and
// reads only the new records, so a loop over children takes linear time. Any of them may be dropped: the task is then
// replayed.

import type { Assignment } from './attempt';
import type { Run } from './run';

const MAX_RUNS = 256;
const MAX_BYTES = 64 << 20; // of their stored steps
const MAX_IDLE_MS = 300_000;

export class WaitingRuns {
  /** By task id, the one that has waited longest first. */
  readonly #runs = new Map<string, { run: Run; bytes: number; expiry: NodeJS.Timeout }>();
  #bytes = 0;

  keep(run: Run): void {
    const { id } = run.ctx;
    const { bytes } = run.steps.records;
    this.#remove(id);
    if (bytes > MAX_BYTES) return;
    this.#runs.set(id, { run, bytes, expiry: setTimeout(() => this.#remove(id), MAX_IDLE_MS).unref() });
    this.#bytes += bytes;
    for (const oldest of this.#runs.keys()) {
      if (this.#runs.size <= MAX_RUNS && this.#bytes <= MAX_BYTES) break;
      this.#remove(oldest);
    }
  }

  /** Returns the run that can take the attempt over, if there is one. */
  take({ id, attempt, rollbackOf }: Assignment): Run | undefined {
    const run = this.#runs.size ? this.#remove(rollbackOf ?? id) : undefined;
    return run?.canContinue && !rollbackOf && attempt > run.ctx.attempt ? run : undefined;
  }

  clear(): void {
    for (const id of this.#runs.keys()) this.#remove(id);
  }

  #remove(id: string): Run | undefined {
    const kept = this.#runs.get(id);
    clearTimeout(kept?.expiry);
    this.#runs.delete(id);
    this.#bytes -= kept?.bytes ?? 0;
    return kept?.run;
  }
}
