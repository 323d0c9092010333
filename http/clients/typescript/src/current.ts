// Tracks the attempt to which running code belongs. It imports nothing of the library, so every module can use it.

import { AsyncLocalStorage } from 'node:async_hooks';

/** The part of an attempt's steps that its input schema needs. */
export interface InputKeeper {
  readonly isWorthHolding: boolean;
  keepDefaults(given: unknown, parsed: unknown): unknown;
}

/** The part of an attempt's records that submits and signals need. */
export interface ScopeRecords {
  readonly scope: string;
  readonly assignment: { readonly resumed: boolean; readonly rollbackOf: string | undefined };
  get(kind: 'mark', name: string): object | undefined;
  write(name: string, writes: readonly string[]): Promise<void>;
}

export interface Scope {
  readonly run: {
    /** A `Context`. */
    readonly ctx: { readonly id: string };
    readonly ended: boolean;
    holdsLimit: boolean;
    readonly steps: InputKeeper & {
      readonly records: ScopeRecords;
      noteSubmit(name: string): void;
    };
  };
  /** Names the surroundings if they are not the handler itself, such as a step. */
  readonly place: string | undefined;
  /** The idempotency key of the step or undo. */
  readonly key?: string;
}

export const scopes = new AsyncLocalStorage<Scope>();
