// Everything in which a stored lenient task differs from the others. `StepMode` chooses the implementation; no other code asks for the mode.

import type { ErrorClass } from './context';
import type { NonRetryableError } from './errors';
import type { ReplayError } from './step-errors';
import type { ErrorDetails } from './step-failures';
import type { Entry, Journal } from './step-journal';
import type { StoredStep } from './stored-step';

/** One run of a handler from its top. */
export interface Replay {
  /** Whether it runs no step and writes nothing. */
  readonly dry: boolean;
  readonly names: { isTaken(label: string): boolean };
  readonly listener: { onMismatch(error: ReplayError): void };
  /** The next call is refused with it. */
  refusal: ReplayError | undefined;
}

export interface Identity {
  readonly name: string;
  /** Whether the name is final. Otherwise a repeated one is numbered. */
  readonly exact?: boolean;
  /** If the name includes an item: the name without it. */
  readonly base?: string;
}

/** Names the calls of one `Replay`. */
export interface Naming {
  /** Notes a record that another attempt has stored. */
  learn(record: StoredStep): void;
  /** Throws if the mode does not allow the call. */
  take(kind: string, given: string, item: unknown): Identity;
}

/** Tells apart concurrent branches that share a name. `first` is `KIND:GIVEN`, the label of that name's first call. */
export interface Branches {
  /** Returns the caller's branch if it matters. `isTagged` is whether the next entry of the family has a tag. */
  branchOfCaller(first: string, isTagged: boolean, inTurn: boolean): number | undefined;
  /** Returns the labels of the branch's stored calls, in their order. */
  labelsOf(first: string, branch: number): readonly string[];
  tag(first: string, entry: Entry, branch: number): void;
}

/** A step whose last try has failed. */
export interface FailedStep {
  readonly record: StoredStep;
  /** Its option `errors`. */
  readonly listed: readonly ErrorClass[];
  /** What its function threw, if that was in this attempt. */
  readonly thrown: { error: unknown } | undefined;
}

/** An instance serves one task. */
export interface Rules {
  /** The name of the mark that the task's first write stores, by which later attempts find these rules. */
  readonly mark?: string;
  /** Whether a replay may make the stored calls in another order. */
  readonly allowsReordering: boolean;
  /** Whether one signal may go to several waits. */
  readonly sharesSignals: boolean;
  /** Whether a draining worker releases the task between two steps. */
  readonly leavesDrain: boolean;

  naming(replay: Replay): Naming;
  /** Returns what tells apart the concurrent branches that share a name, if they may. */
  branches(journal: Journal): Branches | undefined;

  /** Returns what the step's record keeps of an error. After the last try, `journal` takes further writes. */
  failureNote(error: unknown, listed: readonly ErrorClass[], journal: Journal | undefined): ErrorDetails;
  /** Returns the function that yields the handler's error at the delivery. Throws `ReplayError` if no replay could. */
  errorOf(step: FailedStep, replay: Replay): () => unknown;

  /** Returns the error for a signal that fails its schema. `wait` has got it, unless an earlier attempt has accepted it. */
  invalidSignal(problem: string, cause: unknown, wait: StoredStep | undefined): NonRetryableError;
}
