// A signal that does not fit its schema holds the task. After `force`, the node sets it aside when a hold names it again.

import { encode } from './json';
import { ReplayError } from './step-errors';
import type { StoredStep } from './stored-step';

const DEPLOY = 'deploy code that accepts it and retry the task';

/** By refusal: the wait that has got the signal. */
const waits = new WeakMap<object, StoredStep>();

/** `wait` is missing if an earlier attempt has accepted the signal, so that it cannot be set aside. */
export function refuseSignal(problem: string, cause: unknown, wait: StoredStep | undefined): ReplayError {
  if (!wait) return new ReplayError(`${problem}; an earlier attempt has accepted it, so ${DEPLOY}`, { cause });
  const force = 'If the signal is wrong, retry the task with `force`: that sets this signal aside unless it fits by then, and logs its data';
  const refusal = new ReplayError(`${problem}; it stays queued, so ${DEPLOY}. ${force}`, { cause });
  waits.set(refusal, wait);
  return refusal;
}

export const waitOf = (refusal: ReplayError | undefined): StoredStep | undefined => refusal && waits.get(refusal);

/** Returns the hold that names the signal, and a read of its wait. */
export const holdFor = ({ name, signal, position = 1 }: StoredStep): object[] => [
  { kind: 'hold', name: 'hold', signal, position },
  { kind: 'wait', name, op: 'update' },
];

export const describeSetAside = ({ signal, result = null }: StoredStep): string => `the signal '${signal}' is set aside; its data was ${encode(result)}`;
