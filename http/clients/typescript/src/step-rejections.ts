// A step may fail while the handler still awaits another one. Node.js would end the process for that unhandled
// rejection, and with it every other task. Here it concerns only its own attempt.

import { scopes } from './current';
import { setImmediate } from './real-timers';

/** The rejections of one attempt that have no handler yet. */
export type Unhandled = Map<unknown, unknown>;

const byRun = new WeakMap<object, Unhandled>();
const byPromise = new WeakMap<object, Unhandled>();
const abandonments = new WeakSet<object>();
let intercepting = false;

/** From now on, the attempt's unhandled rejections go to the returned map, by promise, instead of to the process. */
export function containRejections(run: object): Unhandled {
  if (!intercepting) intercept();
  return byRun.getOrInsertComputed(run, () => new Map());
}

/** Rejects calls of an attempt that has already reported its own error, so nobody has to handle `reason`. */
export function rejectAbandoned(calls: readonly { reject(reason: unknown): void }[], reason: object): void {
  if (!calls.length) return;
  if (!intercepting) intercept();
  abandonments.add(reason);
  setImmediate(() => {
    for (const call of calls) call.reject(reason);
  });
}

/** A listener would not do: it disables the default for the whole program, and other listeners often exit. */
function intercept(): void {
  intercepting = true;
  const emit = process.emit as (...values: unknown[]) => boolean;
  function filtered(this: unknown, ...values: unknown[]): boolean {
    const [event, first, second] = values as [string, object, object];
    if (event === 'unhandledRejection') {
      if (abandonments.has(first)) {
        byPromise.set(second, new Map([[second, first]]));
        return true;
      }
      const run = scopes.getStore()?.run; // Node.js restores the context in which the promise was rejected
      const unhandled = run && byRun.get(run);
      if (unhandled) {
        if (run.ended) console.error(`overwatch: unhandled rejection after task ${run.ctx.id} ended:`, first);
        byPromise.set(second, unhandled.set(second, first));
        return true;
      }
    }
    if (event === 'rejectionHandled' && byPromise.get(first)?.delete(first)) return true;
    return emit.apply(this, values);
  }
  Reflect.set(process, 'emit', filtered);
}
