// A programming error holds a task that owes an undo, so that a bad deploy does not revert finished work.

import { classesOf } from './realms';
import type { StoredStep } from './stored-step';

export const HOLD_ADVICE =
  'a programming error starts no undo, so the task is held when it has no attempt left. Deploy a fix and retry it, ' +
  'or cancel it to undo its steps. To undo them without a hold, throw NonRetryableError';

/** `fetch` reports a failure of the network as a `TypeError` with a cause. */
export function isProgrammingError(error: unknown): boolean {
  try {
    const classes = classesOf(error);
    return classes.includes(ReferenceError) || (classes.includes(TypeError) && !('cause' in (error as object)));
  } catch {
    return false; // a getter or a proxy has thrown
  }
}

/** A child that is known as waiting may have completed since. */
export const owesUndo = (records: readonly StoredStep[]): boolean =>
  records.some((x) => x.undo && !x.defer && !x.undone_at && (x.status === 'completed' || x.status === 'waiting' || x.in_doubt));
