// Logs each failed attempt once in the worker's own process: a task's last one to `onError`, and the others as warnings.

import { type Failure, titleOf } from './attempt';
import type { Connection } from './connection';
import { AccessDeniedError, TaskFailedError } from './errors';
import { pathOf } from './fields';
import { Semaphore } from './sync';
import type { TaskInfo } from './types';

const READS = 8;
const READ_MS = 10_000; // with the wait for its turn, so it also bounds the queue

export class FailureLog {
  /** By key: what the handlers on the event loop have thrown, until the cluster has their outcomes. */
  readonly thrown = new Map<string, unknown>();
  readonly #reads = new Semaphore(READS);
  readonly #pending = new Set<Promise<void>>();
  #mayRead = true;

  constructor(private readonly connection: Connection) {}

  /** The cluster has the attempt's outcome. Without `failure`, that does not count as one. */
  add(key: string, failure: Failure | undefined): void {
    const cause = this.thrown.get(key) ?? (failure?.trace && Object.assign(new Error(failure.message), { stack: failure.trace }));
    this.thrown.delete(key);
    if (!failure) return;
    const logged = this.#log(failure, cause).finally(() => this.#pending.delete(logged));
    this.#pending.add(logged);
  }

  async flush(): Promise<void> {
    await Promise.all(this.#pending);
  }

  /** A claim does not tell how many attempts are left. If the task cannot be read, the failure counts as its last. */
  async #log(failure: Failure, cause: unknown): Promise<void> {
    const { id, attempt, kind, message, retryable } = failure;
    const text = `${titleOf(failure)} failed: ${message}`;
    const task = await (retryable ? this.#read(id) : undefined); // `onError` must not run inside a handler that polls
    if (task && (task.attempt !== attempt || !(task.held || task.status === 'failed'))) return console.warn(`overwatch: ${text}`);
    const error = Object.assign(new TaskFailedError(text, id, kind), { stack: `TaskFailedError: ${text}` }, cause !== undefined && { cause });
    try {
      this.connection.onError(error);
    } catch {
      console.error(`overwatch: ${text}`); // printing the cause runs the application's code, which may throw
    }
  }

  async #read(id: string): Promise<Pick<TaskInfo, 'attempt' | 'status' | 'held'> | undefined> {
    if (!this.#mayRead) return undefined;
    const signal = AbortSignal.timeout(READ_MS);
    const read = () => this.connection.transport.request<TaskInfo>('GET', pathOf('tasks', id), { signal });
    try {
      return (await this.#reads.run(read, signal)).body;
    } catch (error) {
      if (error instanceof AccessDeniedError) this.#mayRead = false; // a key with the role `worker`
      return undefined;
    }
  }
}
