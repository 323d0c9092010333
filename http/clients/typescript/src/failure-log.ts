// Logs each failed attempt once in the worker's own process: a task's last one to `onError`, and the others to `onWarning`.

import type { AsyncResource } from 'node:async_hooks';
import { type Failure, titleOf } from './attempt';
import type { Connection } from './connection';
import { AccessDeniedError, TaskFailedError } from './errors';
import { pathOf } from './fields';
import { Semaphore } from './sync';
import type { TaskInfo } from './types';

const READS = 8;
const READ_MS = 10_000; // with the wait for its turn, so it also bounds the queue

export interface Thrown {
  error: unknown;
  /** The handler's asynchronous context, from which a logger or an error tracker may take its fields. */
  scope: AsyncResource | undefined;
}

export class FailureLog {
  /** By key: what the handlers on the event loop have thrown, until the cluster has their outcomes. */
  readonly thrown = new Map<string, Thrown>();
  readonly #reads = new Semaphore(READS);
  readonly #pending = new Set<Promise<void>>();
  #mayRead = true;

  constructor(private readonly connection: Connection) {}

  /** The cluster has the attempt's outcome. Without `failure`, that does not count as one. */
  add(key: string, failure: Failure | undefined): void {
    const { error, scope } = this.thrown.get(key) ?? {};
    const cause = error ?? (failure?.trace && Object.assign(new Error(failure.message), { stack: failure.trace }));
    this.thrown.delete(key);
    if (!failure) return;
    const log = () => this.#log(failure, cause);
    const logged: Promise<void> = (scope ? scope.runInAsyncScope(log) : log()).finally(() => this.#pending.delete(logged));
    this.#pending.add(logged);
  }

  async flush(): Promise<void> {
    await Promise.all(this.#pending);
  }

  async #log(failure: Failure, cause: unknown): Promise<void> {
    const text = `${titleOf(failure)} failed: ${failure.message}`;
    const isLast = await (failure.isLast ?? this.#readIsLast(failure)); // a callback must not run inside a handler that polls
    const error = new TaskFailedError(text, failure.id, failure.kind);
    try {
      if (isLast) this.connection.onError(Object.assign(error, { stack: `TaskFailedError: ${text}` }, cause !== undefined && { cause }));
      else this.connection.onWarning(text);
    } catch {
      console.error(`overwatch: ${text}`); // printing the cause runs the application's code, which may throw
    }
  }

  /** If the task cannot be read, the failure counts as its last. */
  async #readIsLast({ id, attempt }: Failure): Promise<boolean> {
    if (!this.#mayRead) return true;
    const signal = AbortSignal.timeout(READ_MS);
    const read = () => this.connection.transport.request<TaskInfo>('GET', pathOf('tasks', id), { signal });
    try {
      const { body: task } = await this.#reads.run(read, signal);
      return task.attempt === attempt && (task.held === true || task.status === 'failed');
    } catch (error) {
      if (error instanceof AccessDeniedError) this.#mayRead = false; // a key with the role `worker`
      return true;
    }
  }
}
