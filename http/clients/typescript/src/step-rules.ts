// Everything in which strict and lenient steps differ. `StepMode` chooses the implementation; no other code asks for the mode.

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
  /** Whether the handler's code gets the behaviour of version 0.2.0. */
  readonly isLike02: boolean;
  /** Whether a replay may make the stored calls in another order. */
  readonly allowsReordering: boolean;
  /** Whether one signal may go to several waits. */
  readonly sharesSignals: boolean;
  /** Whether a `ReplayError` holds the task instead of failing it. */
  readonly holdsOnRefusal: boolean;
  /** Whether a handler that ends reports the stored steps that it has not reached. */
  readonly reportsUnreached: boolean;
  /** Whether `undo` also runs for a step that has no result. */
  readonly undoesWithoutResult: boolean;
  /** Whether a task that a step submits with a client gets its id from the step's key. */
  readonly derivesTaskIds: boolean;
  /** Whether a draining worker releases the task between two steps. */
  readonly leavesDrain: boolean;

  /** Throws if the mode lacks this call, which only a strict handler may make. */
  admit(call: string): void;

  naming(replay: Replay): Naming;
  /** Returns what tells apart the concurrent branches that share a name, if they may. */
  branches(journal: Journal): Branches | undefined;

  /** Whether the error of a step's function suggests that it had no effect, although it is not `Refused`. */
  suggestsNoEffect(error: unknown): boolean;
  /** Returns what the step's record keeps of an error. After the last try, `journal` takes further writes. */
  failureNote(error: unknown, listed: readonly ErrorClass[], journal: Journal | undefined): ErrorDetails;
  /** Returns the function that yields the handler's error at the delivery. Throws `ReplayError` if no replay could. */
  errorOf(step: FailedStep, replay: Replay): () => unknown;
  /** Whether the next attempt repeats a failed call that the handler has moved past, and whose error has then ended it. */
  repeatsRethrown(label: string): boolean;
  /** Whether the error of an `undo` that got no result means that there was nothing to undo. */
  skipsUndo(step: StoredStep, error: unknown): boolean;

  /** Returns the error for a mistake in the handler's code. */
  refusal(message: string): NonRetryableError;
  /** Returns the error for a signal that fails its schema. */
  invalidSignal(problem: string, cause: unknown): NonRetryableError;
  /** Returns the error that ends the attempt if a stored result does not decode. Without one, the handler gets `cause`. */
  undecodable(name: string, cause: unknown): ReplayError | undefined;
  /** Throws `ReplayError` in a strict task, and otherwise warns of the consequence. */
  tolerate(problem: string, consequence: string, fix: string): void;
}
