// A call that never settles keeps what the application holds around it, such as a place in a limiter. A later handler
// then waits for that place outside of any call, which the worker can only notice by the time that passes.

import type { Run } from './run';
import type { TransientMap } from './transient-map';

const STALL_MS = 10_000;

/** The task types that have made durable calls in this process. Any other handler may take its time. */
const durableTypes = new Set<string>();
/** The latest task whose calls this process has left unsettled. */
let suspect: string | undefined;
const firstSeen = new WeakMap<Run, number>();

export function noteUnsettledCalls({ ctx, steps: { scheduler } }: Run): void {
  if (scheduler) durableTypes.add(ctx.taskType);
  if (scheduler?.hasUnsettledCalls) suspect = ctx.id;
}

/** Watches the running attempts until the returned timer is cleared. */
export function watchForStalls(running: TransientMap<string, Run>): NodeJS.Timeout {
  const check = () => {
    const now = performance.now();
    for (const run of suspect ? running.values() : []) {
      const { scheduler } = run.steps;
      if (!scheduler && !durableTypes.has(run.ctx.taskType)) continue;
      const since = firstSeen.get(run) ?? now;
      firstSeen.set(run, since);
      if ((scheduler?.idleMs ?? now - since) < STALL_MS) continue;
      const problem = `the handler has waited for ${STALL_MS / 1000} s outside of its durable calls`;
      const cause = `if it waits for a limiter or lock, a suspended or undone task such as ${suspect} may hold that for good`;
      run.advise('stall', `${problem}; ${cause}, so acquire it inside the step's function`);
    }
  };
  return setInterval(check, STALL_MS / 10).unref();
}
