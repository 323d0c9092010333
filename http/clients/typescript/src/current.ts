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

/** A signal that the handler has just received, and to which it has not yet reacted with another call. */
export interface Receipt {
  giveBack(): void;
  takeAgain(): void;
}

export interface SignalWaits {
  /** Returns nothing if no wait is open. Otherwise the function returns the receipt that is current for one of them. */
  watchOpenWaits(): (() => Receipt | undefined) | undefined;
}

export interface Scope {
  readonly run: {
    /** A `Context`. */
    readonly ctx: { readonly id: string };
    readonly ended: boolean;
    holdsLimit: boolean;
    advise(topic: string, message: string): void;
    readonly signalWaits: SignalWaits | undefined;
    readonly steps: InputKeeper & {
      readonly records: ScopeRecords;
      chooseSender(): string | undefined;
      noteSubmit(name: string, mayRepeat: boolean): void;
    };
  };
  /** Names the surroundings if they are not the handler itself, such as a step. */
  readonly place: string | undefined;
  /** The idempotency key of the step or undo. */
  readonly key?: string;
  /** The `StepCalls` of a run of the handler that may take a path which the task does not. Clients send nothing for it. */
  muted?: object;
}

export const scopes = new AsyncLocalStorage<Scope>();

export const isMuted = (): boolean => scopes.getStore()?.muted !== undefined;

/** Returns the error for an effect of a muted run that cannot be left out. */
export const mutedError = (what: string): Error => new Error(`${what} is outside a step, and this replay sends nothing`);
