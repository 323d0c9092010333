import { OverwatchError } from './errors';
import { milliseconds } from './fields';
import type { Duration, LogLevel, Priority, TaskStatus } from './types';

/** `stale` means that the worker no longer holds the attempt, so another worker may run the task. */
export type StopReason = 'cancelled' | 'timeout' | 'deadline' | 'shutdown' | 'stale';

/** The reason of an aborted `Context.signal`. */
export class AttemptStoppedError extends OverwatchError {
  constructor(readonly reason: StopReason) {
    super(`the attempt was stopped: ${reason}`);
  }
}

/** Throw this in a handler to fail the attempt and choose the delay before the next, up to 24 days. */
export class RetryAfterError extends OverwatchError {
  readonly delayMs: number;

  constructor(message: string, delay: Duration, options?: { cause?: unknown }) {
    super(message, options);
    this.delayMs = Math.round(milliseconds('delay', delay));
  }
}

/** A task that the running one depends on. */
export interface Parent {
  id: string;
  name: string;
  status: TaskStatus;
  result: unknown;
}

/** One attempt of a task. */
export interface Context {
  /** The task's id. It is the same in every attempt, so it can serve as an idempotency key. */
  readonly id: string;
  /** The number of this attempt, from 1. */
  readonly attempt: number;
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
  /**
   * Aborts with an `AttemptStoppedError` when the attempt must stop; a result returned after that is discarded.
   * Without `process`, reading this property checks for a stop, so `ctx.signal.throwIfAborted()` works in a loop that
   * never yields.
   */
  readonly signal: AbortSignal;
  /** Reports progress, clamped to 0..100. The newest value is sent with the next heartbeat. */
  progress(percent: number, message?: string): void;
  /** Appends to the task log. `data` that is not JSON of up to 4,096 bytes is appended to the message instead. */
  log(message: string, options?: { level?: LogLevel; data?: unknown }): void;
}
