import { isAggregateError, isError } from './realms';

/** Base class of the errors that this library defines. */
export class OverwatchError extends Error {
  constructor(message?: string, options?: { cause?: unknown }) {
    super(message, options);
    this.name = new.target.name;
  }
}

/** One invalid field of a request. */
export interface FieldError {
  /** A JSON pointer into the REST request, such as `/retry/max_attempts`, or the name of a query parameter. */
  field: string;
  message: string;
  value: unknown;
  allowed: string[];
}

/** The cluster refused a request. `code` is the API's error code. */
export class ApiError extends OverwatchError {
  constructor(
    message: string,
    readonly code = '',
    readonly errors: readonly FieldError[] = [],
  ) {
    super(message);
  }
}

/** The request is malformed, too large, or has an invalid field. */
export class InvalidRequestError extends ApiError {}

/** The access key is missing, invalid, or lacks the permission. */
export class AccessDeniedError extends ApiError {}

/** The task or other object does not exist. */
export class NotFoundError extends ApiError {}

/** The object's status or version does not allow the change. Nothing was changed. */
export class ConflictError extends ApiError {}

/** No node served the request in time. `code` is the API's error code, or empty if no node responded. */
export class UnavailableError extends OverwatchError {
  constructor(
    message: string,
    readonly code = '',
  ) {
    super(message);
  }
}

/** A change was sent but not confirmed, so it may have been applied. */
export class OutcomeUnknownError extends UnavailableError {
  /** After a submit, the id that was sent. Submitting again with this `id` is safe. */
  taskId?: string;
}

/** The task ended without a result. `kind` is its `error.kind`, such as `exception` or `timeout`. */
export class TaskFailedError extends OverwatchError {
  constructor(
    message: string,
    readonly taskId: string,
    readonly kind: string,
  ) {
    super(message);
  }
}

/** The task was cancelled. */
export class TaskCancelledError extends TaskFailedError {}

/** The task is held: it keeps its steps and has not been undone. `retry()` resumes it, and `cancel()` undoes it. */
export class TaskHeldError extends TaskFailedError {}

/** Throw this in a handler to fail the task even if it has attempts left. */
export class NonRetryableError extends OverwatchError {}

/** Throw this in a step that has certainly had no effect, so that there is nothing to undo. It is not tried again. */
export class Refused extends NonRetryableError {}

/** `Context.waitForSignal` reached its timeout. Every later attempt would too, so uncaught it fails the task. */
export class SignalTimeoutError extends NonRetryableError {
  constructor(readonly signal: string) {
    super(`the signal '${signal}' did not arrive in time`);
  }
}

/** A child failed or was cancelled. That is final, so uncaught it fails the task. `reason` is the child's error. */
export class ChildFailedError extends NonRetryableError {
  constructor(
    readonly step: string,
    readonly taskId: string,
    readonly cancelled: boolean,
    readonly reason: string,
  ) {
    super(`child '${step}' (${taskId}) ${cancelled ? 'was cancelled' : 'failed'}${reason && `: ${reason}`}`);
  }
}

/** The API's error object. */
export interface Problem {
  code: string;
  message: string;
  errors?: readonly FieldError[];
}

export function errorFromProblem({ code, message, errors }: Problem): OverwatchError {
  switch (code) {
    case 'malformed':
    case 'invalid':
    case 'unknown_type':
    case 'too_large':
      return new InvalidRequestError(message, code, errors);
    case 'unauthorized':
    case 'forbidden':
      return new AccessDeniedError(message, code, errors);
    case 'not_found':
      return new NotFoundError(message, code, errors);
    case 'conflict':
      return new ConflictError(message, code, errors);
    case 'overloaded':
    case 'unavailable':
    case 'no_space':
      return new UnavailableError(message, code);
    case 'timed_out':
      return new OutcomeUnknownError(message, code);
    default:
      return new ApiError(message, code, errors);
  }
}

export function messageOf(error: unknown): string {
  // A failed connection to a host with several addresses has no message of its own.
  if (isAggregateError(error) && !error.message) return error.errors.map(messageOf).join(', ');
  return isError(error) ? error.message : String(error);
}
