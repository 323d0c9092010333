// Only the names listed here and those of `@overwatch/client/testing` are public.

import './runtime-check';

export {
  App,
  type AppOptions,
  type Handler,
  type Middleware,
  type Rollback,
  type Rule,
  type Task,
  type TaskDefinition,
  type TaskSchemas,
} from './app';
export { Client, type Subscription, type Workflow } from './client';
export {
  AttemptStoppedError,
  type Child,
  type ChildOptions,
  type Context,
  type DurableSteps,
  type ErrorClass,
  type First,
  type FirstOptions,
  type ItemOption,
  type Json,
  type Parent,
  RetryAfterError,
  type SignalOptions,
  type StepInfo,
  type StepOptions,
  type StopReason,
  SuspendedError,
} from './context';
export { TaskPriority, TaskStatus, TaskType } from './enums';
export {
  AccessDeniedError,
  ApiError,
  ChildFailedError,
  ConflictError,
  type FieldError,
  InvalidRequestError,
  NonRetryableError,
  NotFoundError,
  OutcomeUnknownError,
  OverwatchError,
  Refused,
  SignalTimeoutError,
  TaskCancelledError,
  TaskFailedError,
  TaskHeldError,
  UnavailableError,
} from './errors';
export type { TaskHandle } from './handle';
export type { TaskHandler } from './handlers';
export { Outbox } from './outbox';
export type { OutboxConnection, OutboxPool, OutboxQuery } from './outbox-table';
export type { Schema } from './schemas';
export { ReplayError, StepTimeoutError } from './step-errors';
export type * from './types';
export { type Codec, type CodecTypes, InvalidValueError, registerCodec, type ValueIssue } from './values';
export { Worker, type WorkerOptions } from './worker';

// An error's `name` is that of its class, which a minifier changes when it bundles this package.
for (const [name, type] of Object.entries<{ prototype?: unknown }>(exports)) {
  if (type.prototype instanceof Error) Object.defineProperty(type, 'name', { value: name });
}
