import { inspect } from 'node:util';
import { scopes } from './current';
import { NonRetryableError, OverwatchError } from './errors';
import { milliseconds } from './fields';
import { isError } from './realms';
import type { Schema } from './schemas';
import { printed } from './text';
import type { Duration, LogLevel, Priority, TaskOptions, TaskSpec, TaskStatus } from './types';
import type { CodecTypes } from './values';

/** `stale` means that the worker no longer holds the attempt, so another worker may run the task. */
export type StopReason = 'cancelled' | 'timeout' | 'deadline' | 'shutdown' | 'stale';

/** The reason of an aborted `Context.signal`. */
export class AttemptStoppedError extends OverwatchError {
  constructor(readonly reason: StopReason) {
    super(`the attempt was stopped: ${reason}`);
  }
}

/**
 * Throw this in a handler to fail the attempt and choose the delay before the next, up to 24 days. After
 * `TaskHandle.holdLimit` for its own task, the attempt does not count, and the next one waits for the hold instead.
 */
export class RetryAfterError extends OverwatchError {
  readonly delayMs: number;

  constructor(message: string, delay: Duration, options?: { cause?: unknown }) {
    super(message, options);
    this.delayMs = Math.round(milliseconds('delay', delay));
  }
}

/** Middleware gets this from `next()` when the task suspends. It is not a failure, and catching it changes nothing. */
export class SuspendedError extends OverwatchError {
  constructor() {
    super('the task is suspended');
  }
}

/** @internal */
export function describe(error: unknown): string {
  return printed(() => {
    if (error instanceof NonRetryableError || error instanceof RetryAfterError) return error.message;
    return isError(error) ? `${error.name}: ${error.message}` : inspect(error);
  });
}

/** @internal Like `describe`, with the stack trace and the properties. */
export function describeFully(error: unknown): string {
  return printed(() => inspect(error, { depth: 4 }), describe(error));
}

/** A value after its trip through JSON: a `Date` is a string. The types of codecs are unchanged. */
export type Json<T> = T extends NonNullable<CodecTypes[keyof CodecTypes]>
  ? T
  : T extends { toJSON(): infer Plain }
    ? Plain
    : T extends object
      ? { [Key in keyof T]: Json<T[Key]> }
      : T;

/** What a step's function and its undo are told. */
export interface StepInfo {
  /** With an item it is `charge(ann)`. */
  readonly name: string;
  /** An idempotency key. It is the same in every try and attempt, and in the undo. A retry changes it only if the step was undone or refused. */
  readonly key: string;
  /** Aborts when the step's `timeout` has passed or the attempt must stop. */
  readonly signal: AbortSignal;
}

export type ErrorClass = abstract new (...parameters: never[]) => Error;

export interface ItemOption {
  /**
   * It tells apart the calls of one name: the id of a loop's element, or the number of a round. Never
   * use the position in a list that may change. It is not the idempotency key, but a part of it.
   */
  item?: string | number | bigint;
}

export interface StepOptions<T, Stored = Json<Awaited<T>>> extends ItemOption {
  /**
   * Runs on any worker if the task later fails for good or is cancelled, newest step first. It may run twice. It
   * runs only with a result.
   */
  undo?: (result: Stored, step: StepInfo) => unknown;
  /**
   * Like `undo`, for a step that began and has no result, and for one without `undo`. It finds the effect by the
   * idempotency key, and does nothing if there is none. It does not run if the step's only error was `Refused`.
   */
  undoByKey?: (step: StepInfo) => unknown;
  /** How often the function is tried before its error reaches the handler, 1 to 10,000. Default: 1. */
  maxAttempts?: number;
  /** The backoff between tries, as for a task. A delay of more than 1 s suspends the task. */
  retry?: TaskOptions['retry'];
  /** The limit of one try, up to 24 days. The try then fails with `StepTimeoutError`. */
  timeout?: Duration;
  /** Validates the result, and restores the types in it that JSON lacks. */
  schema?: Schema;
  /** The classes that the step's errors keep. A handler can go on after an error of its own classes only if listed. */
  errors?: readonly ErrorClass[];
}

export interface SignalOptions<Data = unknown> extends ItemOption {
  /** Up to 10 years. Default: none. */
  timeout?: Duration;
  /**
   * Validates the data. An invalid signal stays queued and holds the task.
   */
  schema?: Schema<unknown, Data>;
}

export interface ChildOptions extends ItemOption {
  /**
   * Runs the undos of the completed child if this task fails or is cancelled, in reverse order with its own. Otherwise the
   * child's effects stand, and this task lists it in `unsettled`.
   */
  undoWithParent?: boolean;
}

/** A task that the running one has submitted. */
export interface Child<Result = unknown> {
  readonly id: string;
  /** The name of its step. Repeated names are numbered. */
  readonly name: string;
  /** Suspends the task until the child has ended. Throws `ChildFailedError` if it has no result. */
  result(): Promise<Result>;
}

export interface FirstOptions extends ItemOption {
  signals?: readonly string[];
  /** From `ctx.submit`. */
  children?: readonly Child[];
  /** Up to 10 years. Default: none. */
  timeout?: Duration;
}

/** What came first. `name` is that of the signal or child, and `value` is its data or result. */
export interface First {
  readonly kind: 'signal' | 'child' | 'timeout';
  readonly name: string;
  readonly value: unknown;
}

/** A task that the running one depends on. */
export interface Parent {
  id: string;
  name: string;
  status: TaskStatus;
  result: unknown;
}

/**
 * The durable steps of a task. Every attempt runs the handler from the top, and receives the stored outcomes in their
 * original order. Steps are found by their names, of 1 to 256 bytes, and their items. They may run concurrently, but
 * not inside one another. A call that has to wait suspends the task, which frees its slot, as soon as no other step is running.
 */
export interface DurableSteps {
  /** Whether the handler is repeating code that an earlier attempt has run. The task log omits its lines. */
  readonly replaying: boolean;
  /**
   * Runs `action` unless its outcome is stored, and resolves when that is durable. The result is JSON of up to 1 MiB;
   * `undefined` becomes `null`. An error that the handler catches and moves past is final, and a replay throws it
   * again. If the error ends the attempt, or the worker dies first, `action` runs again in the next attempt.
   */
  step<Input, Output>(
    name: string,
    action: (step: StepInfo) => Input | Promise<Input>,
    options: StepOptions<Input, Output> & { schema: Schema<Input, Output> },
  ): Promise<Output>;
  step<T>(name: string, action: (step: StepInfo) => T, options?: StepOptions<T>): Promise<Json<Awaited<T>>>;
  /** Waits for up to 10 years, counted from the first call. A negative duration, like a negative `timeout`, does not wait. */
  sleep(name: string, duration: Duration, options?: ItemOption): Promise<void>;
  /** Waits until `time`, by the worker's clock. A string needs a UTC offset. A past time does not wait. */
  sleepUntil(name: string, time: Date | string, options?: ItemOption): Promise<void>;
  /** Returns the cluster's time at the first call, and the same in every replay. `name` defaults to `now`. */
  now(name?: string, options?: ItemOption): Promise<Date>;
  /**
   * Registers a cleanup that runs when the task ends in any way or continues as new, newest first. It may run twice, and on
   * any worker. It sees the handler's variables as the stored steps have left them.
   */
  defer(name: string, cleanup: (step: StepInfo) => unknown, options?: ItemOption): Promise<void>;
  /**
   * Stores a JSON value for `TaskHandle.published`, in place of the last one with this name. A task has up to 1,000 names
   * with 1 MiB in all; those from before `continueAsNew` make room for newer ones. A replay does not bring back older values.
   * It also works inside a step, an undo or a defer.
   */
  publish(name: string, value: unknown): Promise<void>;
  /**
   * Returns the data of the next signal with this name, which may have come earlier. A second open wait for it is
   * refused. Throws `SignalTimeoutError` after `timeout`.
   */
  waitForSignal<Data = unknown>(name: string, options?: SignalOptions<Data>): Promise<Data>;
  /**
   * Waits for the earliest of several signals, children and a timeout. The other signals stay queued, and the other
   * children continue. Throws `ChildFailedError` if a child fails first.
   */
  waitForFirst(name: string, options: FirstOptions): Promise<First>;
  /**
   * Returns 0 if the task passed this point before the call was deployed, and otherwise `latest`, an integer from 1.
   * The task keeps its number in every later attempt, and fails with `ReplayError` if that is above `latest`.
   */
  version(name: string, latest?: number): number;
  /**
   * Starts the handler again with `payload` and without stored steps, once the running steps have ended. The task keeps
   * its id and its queued signals. Its defers run and its undos are dropped, as on completion.
   */
  continueAsNew(payload?: object): Promise<never>;
  /** Submits a child, once. It inherits `context` and `subsystem`, and is cancelled if this task does not complete. */
  submit<Result>(name: string, spec: TaskSpec<Result>, options?: ChildOptions): Promise<Child<Result>>;
  /** Cancels a child from `submit` unless it has ended. It does not wait, and the child may still complete. */
  cancelChild(child: Child): Promise<void>;
  /** Submits a child and returns its result. Throws `ChildFailedError` if it has none. */
  call<Result>(name: string, spec: TaskSpec<Result>, options?: ChildOptions): Promise<Result>;
  /**
   * Like `call` for many children, named `NAME[0]` and so on. It waits for all, then throws for the first failure. A
   * replay pairs each spec with the child that has the same type and payload.
   */
  map<Result>(name: string, specs: Iterable<TaskSpec<Result>>, options?: ChildOptions): Promise<Result[]>;
}

/** One attempt of a task. */
export interface Context extends DurableSteps {
  /** The task's id. It is the same in every attempt, so it can serve as an idempotency key. */
  readonly id: string;
  /** The number of this attempt, from 1. A task that wakes up starts a new attempt. */
  readonly attempt: number;
  /**
   * The earlier attempts that count against `maxAttempts`. Lost, suspended and handed back ones do not, so this attempt is
   * the last if `failedAttempts + 1 >= maxAttempts`.
   */
  readonly failedAttempts: number;
  /** The task's limit of failed attempts. */
  readonly maxAttempts: number;
  /** The attempt's fencing token, an opaque string. */
  readonly token: string;
  readonly taskType: string;
  readonly name: string;
  readonly subsystem: string;
  readonly priority: Priority;
  readonly tags: readonly string[];
  readonly payload: Record<string, unknown>;
  /** The task's `context` option: user ids, trace ids and the like. */
  readonly context: Readonly<Record<string, string>>;
  readonly parents: readonly Parent[];
  /** How long this attempt may take, counted from its start. */
  readonly timeoutMs: number;
  /** Whether the handler is only replayed to find its undos. `id` and `payload` are then those of the failed task. */
  readonly rollingBack: boolean;
  /**
   * Aborts with an `AttemptStoppedError` when the attempt must stop; a result returned after that is discarded. A
   * shutdown keeps the result of a handler that has never read this property or the `signal` of a step.
   * Without `process`, reading this property checks for a stop, so `ctx.signal.throwIfAborted()` works in a loop that
   * never yields.
   */
  readonly signal: AbortSignal;
  /** Reports progress, clamped to 0..100. The newest value is sent with the next heartbeat. */
  progress(percent: number, message?: string): void;
  /** Appends to the task log. `data` that is not JSON of up to 4,096 bytes is appended to the message instead. */
  log(message: string, options?: { level?: LogLevel; data?: unknown }): void;
}

/** @internal Returns the context of the attempt that the caller belongs to. Timers and sockets can outlive that attempt. */
export function currentContext(): Context | undefined {
  const run = scopes.getStore()?.run;
  return run?.ended ? undefined : (run?.ctx as Context | undefined);
}
