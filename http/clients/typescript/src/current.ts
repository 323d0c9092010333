// Tracks the attempt to which running code belongs.

import { AsyncLocalStorage } from 'node:async_hooks';
import type { Context } from './context';

/** The part of an attempt's steps that its input schema needs. */
export interface InputKeeper {
  readonly isWorthHolding: boolean;
  keepDefaults(given: unknown, parsed: unknown): unknown;
}

export interface Scope {
  readonly run: {
    readonly ctx: Context;
    readonly ended: boolean;
    holdsLimit: boolean;
    readonly steps: InputKeeper & { readonly records: { readonly strict: boolean } };
  };
  /** Names the surroundings if they are not the handler itself, such as a step. */
  readonly place: string | undefined;
  /** The idempotency key of the step or undo. */
  readonly key?: string;
}

export const scopes = new AsyncLocalStorage<Scope>();

/** Returns the context of the attempt that the caller belongs to. Timers and sockets can outlive that attempt. */
export function currentContext(): Context | undefined {
  const run = scopes.getStore()?.run;
  return run?.ended ? undefined : run?.ctx;
}
