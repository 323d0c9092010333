// The errors of steps.

import { inspect } from 'node:util';
import type { ErrorClass } from './context';
import { NonRetryableError, OverwatchError } from './errors';
import { isAggregateError, isError } from './realms';
import { printed } from './text';

/**
 * The handler's calls do not match the stored ones, or could not be replayed. The handler cannot catch it. It holds a
 * task that has stored steps, and fails any other.
 */
export class ReplayError extends NonRetryableError {}

/** One try of a step took longer than its `timeout`. The step's function may still be running. */
export class StepTimeoutError extends OverwatchError {
  constructor(
    readonly step: string,
    timeout: string,
  ) {
    super(`step '${step}' did not finish within ${timeout}`);
  }
}

const MAX_CAUSES = 1000;

const refusedCalls = new WeakSet<object>();

/** Returns the error for a call that the node does not accept. With `onExhausted: 'hold'`, it holds the task. */
export function refusedCall(message: string, options?: { cause: unknown }): NonRetryableError {
  const error = new NonRetryableError(message, options);
  refusedCalls.add(error);
  return error;
}

export const stemsFromRefusedCall = (error: unknown): boolean =>
  [...causesOf(error)].some((each) => refusedCalls.has(originalError(each) as object));

const originals = new WeakMap<object, unknown>();

/** Notes that a handler gets `error` in place of the one that its step threw. */
export function rememberOriginal(error: Error, original: Error): void {
  error.stack = original.stack;
  originals.set(error, original);
}

/** Returns what the step itself threw, if the handler got `error` in its place. It has more for logs and middleware. */
export const originalError = (error: unknown): unknown => originals.get(error as object) ?? error;

/** Returns `Name [CODE]: message`, as Node.js prints errors. The name is that of the closest class among `listed`. */
export function stepErrorText(error: unknown, listed: readonly ErrorClass[] = []): string {
  return printed(() => textOf(error, listed));
}

function textOf(error: unknown, listed: readonly ErrorClass[]): string {
  if (!isError(error)) return inspect(error);
  let closest: ErrorClass | undefined;
  for (const type of listed) {
    if (error instanceof type && (!closest || type.prototype instanceof closest)) closest = type;
  }
  const { code } = error as { code?: unknown };
  const suffix = typeof code === 'string' && /^\w+$/.test(code) ? ` [${code}]` : '';
  return `${closest?.name ?? error.name}${suffix}: ${error.message}`;
}

/** Returns the error with everything that it wraps. */
export function causesOf(error: unknown): Set<unknown> {
  const all = new Set([error]);
  for (const each of all) {
    if (!isError(each) || all.size > MAX_CAUSES) continue;
    if (each.cause !== undefined) all.add(each.cause);
    if (isAggregateError(each) && Array.isArray(each.errors)) for (const member of each.errors) all.add(member);
  }
  return all;
}
