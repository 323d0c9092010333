import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection } from './connection';
import { isMuted, scopes } from './current';
import { ConflictError, NotFoundError, TaskCancelledError, TaskFailedError, TaskHeldError } from './errors';
import { type Fields, fromApi, milliseconds, pathOf, toApi } from './fields';
import { checkOptions, type OptionNames, RETRY_OPTIONS } from './known-options';
import { newMessageId } from './message-ids';
import { noteReading } from './own-submits';
import { awaitValue, type PublishedValues, readValueNow, readValues, type ValueCursor } from './published-values';
import { checkSchema, readValue, type Schema } from './schemas';
import { forwardAbort } from './sync';
import type { Completion } from './task-waits';
import type { Duration, LogEntry, RetryOptions, RollbackStatus, Step, TaskInfo } from './types';
import { fromJson, toJson } from './values';

const ROLLBACK_POLL_MS = 250;
const LOG_PAGE = 10_000;

interface WaitOptions {
  timeout?: Duration;
  signal?: AbortSignal;
}

interface ResultOptions extends WaitOptions {
  /** If another task has replaced this one through `onConflict`, waits for that one instead of throwing. Default: false. */
  follow?: boolean;
}

interface PublishedOptions<Value> extends WaitOptions {
  /** Validates the value, and restores the types in it that JSON lacks. */
  schema?: Schema<unknown, Value>;
}

type SendOptions = { messageId?: string };

const WAIT_OPTIONS: OptionNames<WaitOptions> = { timeout: 1, signal: 1 };
const RESULT_OPTIONS: OptionNames<ResultOptions> = { ...WAIT_OPTIONS, follow: 1 };
const PUBLISHED_OPTIONS: OptionNames<PublishedOptions<unknown>> = { ...WAIT_OPTIONS, schema: 1 };
const SEND_OPTIONS: OptionNames<SendOptions> = { messageId: 1 };

/** It is also `void`, so that callers which expect `Promise<void>` compile. */
// biome-ignore lint/suspicious/noConfusingVoidType: `undefined` would make the type `never`
type SignalReceipt = { existing: boolean } & void;

/** Refers to a submitted task. */
export class TaskHandle<Result = unknown> {
  readonly id: string;
  readonly #connection: Connection;
  readonly #output: Schema | undefined;

  /** @internal */
  constructor(connection: Connection, id: string, output?: Schema) {
    this.id = id;
    this.#output = output;
    this.#connection = connection;
  }

  /** @internal */
  get connection(): Connection {
    return this.#connection;
  }

  get #path(): string {
    return pathOf('tasks', this.id);
  }

  /**
   * Waits for the task's result. Throws `TaskFailedError`, `TaskCancelledError` or `TaskHeldError` if it has none. After
   * `timeout` it throws an error named `TimeoutError`, and after an abort the signal's reason. Neither cancels the task.
   */
  async result(options: ResultOptions = {}): Promise<Result> {
    checkOptions('result', options, RESULT_OPTIONS);
    const { waits } = this.#connection;
    let { id } = this;
    const replacementOf = (x: TaskInfo | Completion) => (options.follow && x.status === 'cancelled' && x.replacedBy) || undefined;
    const wait = async (stop?: AbortSignal) => {
      for (;;) {
        const task = await waits.outcome(id, stop);
        const replacement = replacementOf(task);
        if (!replacement) return task;
        id = replacement;
      }
    };
    const lastRead = () => waits.lastRead(id, (task) => !replacementOf(task));
    const task = await withinTimeout(`task ${this.id} has not finished`, options, wait, lastRead);
    if (task.status === 'completed') return readValue(task.result, 'result', this.#output) as Result;
    await noteReading(this.id, task);
    throw errorOf(task, options.follow ? task.id : this.id);
  }

  /**
   * Returns the value that the task or its successor has last stored with `ctx.publish`, and waits for the first. Options and
   * errors are as for `result`. Throws `NotFoundError` if the task has completed without it, or has dropped it.
   */
  async published<Value = unknown>(name: string, options: PublishedOptions<Value> = {}): Promise<Value> {
    return (await this.follow(name, options).next()).value as Value;
  }

  /**
   * Yields what `published` returns, and then each change of the value, until its task has completed. A slow reader skips
   * versions, but gets the last one. `timeout` applies to each wait. It throws like `published`.
   */
  async *follow<Value = unknown>(name: string, { schema, ...options }: PublishedOptions<Value> = {}): AsyncGenerator<Value, void> {
    checkOptions('published or follow', options, PUBLISHED_OPTIONS);
    checkSchema('schema', schema);
    for (let cursor = { id: this.id, name, after: 0 }; ; ) {
      const { id, values } = await this.#awaitChange(cursor, options);
      if (!values[0] && cursor.after) return;
      if (!values[0]) throw new NotFoundError(`task ${id} has completed without publishing '${name}'`, 'not_found');
      cursor = { id, name, after: values[0].version };
      yield (await readValue(values[0].value, 'value', schema)) as Value;
    }
  }

  /** Returns the node's response once it has a newer version, or its task has completed. */
  #awaitChange(first: ValueCursor, options: WaitOptions): Promise<PublishedValues> {
    const connection = this.#connection;
    const cursor = { ...first };
    const lastRead = async () => {
      const page = await readValueNow(connection, cursor).catch(() => undefined);
      return page?.values.length ? page : undefined;
    };
    const wait = async (stop?: AbortSignal) => {
      for (;;) {
        stop?.throwIfAborted();
        const page = await awaitValue(connection, cursor, stop);
        if (page.values.length || page.status === 'completed') return page;
        cursor.id = page.id;
        const task = await connection.call<TaskInfo>('GET', pathOf('tasks', page.id));
        await noteReading(this.id, task);
        const beforeHold = task.held && (await lastRead());
        if (beforeHold) return beforeHold;
        if (task.held || page.status === 'failed' || page.status === 'cancelled') throw errorOf(task, page.id);
      }
    };
    return withinTimeout(`task ${this.id} has not published '${cursor.name}'`, options, wait, lastRead);
  }

  /** Returns the values that the task has published so far, by name. */
  async publishedValues(): Promise<Record<string, unknown>> {
    const { values } = await readValues(this.#connection, this.id);
    return Object.fromEntries(values.map(({ name, value }) => [name, fromJson(value, name)]));
  }

  /** Waits until the task, its undos and its defers have ended. `none` means that nothing was to undo. Options as for `result`. */
  async waitForRollback(options: WaitOptions = {}): Promise<Exclude<RollbackStatus, 'running'>> {
    checkOptions('waitForRollback', options, WAIT_OPTIONS);
    const isAtRest = (x: TaskInfo) => !x.held && !x.settling && x.rollback !== 'running';
    const { waits } = this.#connection;
    const wait = async (stop?: AbortSignal) => {
      for (; ; await sleep(ROLLBACK_POLL_MS)) {
        const task = await waits.settled(this.id, stop);
        if (isAtRest(task)) return task;
      }
    };
    const task = await withinTimeout(`task ${this.id} or its rollback has not finished`, options, wait, () => waits.lastRead(this.id, isAtRest));
    await noteReading(this.id, task);
    return task.rollback as Exclude<RollbackStatus, 'running'>;
  }

  /**
   * Starts no task that shares a limit with this running task for `duration`, which is 1 ms to 30 days. `name` is like
   * `rate:mail`; the default is the task's first rate, or else its first other limit. If the task's own handler calls
   * this and then throws `RetryAfterError`, the attempt does not count against `maxAttempts`.
   */
  async holdLimit(duration: Duration, name?: string): Promise<void> {
    await this.#connection.bodyOf('POST', `${this.#path}/hold-limit`, { body: toApi({ for: duration, name }) });
    const run = scopes.getStore()?.run;
    if (run?.ctx.id === this.id) run.holdsLimit = true;
  }

  /**
   * Stores a signal with JSON data of up to 1 MiB, and wakes the task if it waits for it. Signals of one name form a
   * queue. A repeated `messageId` changes nothing, and the result then has `existing`. By default each call gets an id
   * of its own, which inside a step is the same in every try. Throws `ConflictError` if the task
   * has ended without the signal.
   */
  signal<Receipt extends SignalReceipt = SignalReceipt>(name: string, data?: unknown, options?: SendOptions): Promise<Receipt>;
  // Calls match the first signature. A stub is compared with the second, and with the first after `Receipt` has been
  // erased, so it may return nothing.
  // biome-ignore lint/suspicious/noExplicitAny: mocks derive their result from this type, with or without `existing`
  signal<_Receipt extends SignalReceipt = SignalReceipt>(name: string, data?: unknown, options?: SendOptions): Promise<any>;
  async signal(name: string, data: unknown = null, options: SendOptions = {}): Promise<SignalReceipt> {
    checkOptions('signal', options, SEND_OPTIONS);
    const body = toJson(data, 'data');
    const id = options.messageId ?? newMessageId(this.id, name, body);
    if (id === undefined || isMuted()) return { existing: false } as SignalReceipt;
    const path = this.#path + pathOf('signals', name);
    const { existing = false } = await this.#connection.bodyOf<{ existing?: boolean }>('POST', path, { body, query: { message_id: id } });
    return { existing } as SignalReceipt;
  }

  /** Yields the task's durable steps and signals, oldest first. */
  async *steps(): AsyncGenerator<Step, void> {
    type Page = { steps: { kind: string }[]; next: number | null };
    for (let after: number | null = 0; after !== null; ) {
      const page: Page = await this.#connection.bodyOf<Page>('GET', `${this.#path}/steps`, { query: { after } });
      yield* fromApi<Step[]>(page.steps.filter(({ kind }) => kind !== 'value' && kind !== 'rollback'));
      after = page.next;
    }
  }

  /**
   * Runs a finished task again as a new one. If a retry is under way or has succeeded, it returns that one. A held task
   * resumes, and keeps its id.
   */
  async retry(options: RetryOptions = {}): Promise<TaskHandle<Result>> {
    checkOptions('retry', options, RETRY_OPTIONS);
    const { fresh, force } = options;
    const call = { body: { fresh, force }, idempotent: false };
    const { id } = await this.#connection.call<TaskInfo>('POST', `${this.#path}/retry`, call);
    return new TaskHandle(this.#connection, id, this.#output);
  }

  /** Returns the task's current state. Its `payload` is the stored JSON. */
  async info(): Promise<TaskInfo<Result>> {
    const task = await this.#connection.call<TaskInfo<Result>>('GET', this.#path);
    await noteReading(this.id, task);
    if (task.status === 'completed') task.result = (await readValue(task.result, 'result', this.#output)) as Result;
    return task;
  }

  /** Cancels the task. Returns false if it had already completed or failed. */
  cancel(reason?: string): Promise<boolean> {
    return cancel(this.#connection, this.#path, reason);
  }

  /** Lets workers of any version continue a pinned task. Throws `ConflictError` if it has ended. */
  async unpin(): Promise<void> {
    await this.#connection.send('POST', `${this.#path}/unpin`);
  }

  /** Yields the lines that the task log has so far, oldest first. A line that was split into entries is joined. */
  async *logs(): AsyncGenerator<LogEntry, void> {
    type Page = { entries: LogEntry[]; next: number; more?: boolean };
    const read = (query: Fields) => this.#connection.call<Page>('GET', `${this.#path}/logs`, { query });
    let page = await read({ oldest: true, limit: LOG_PAGE });
    let unfinished: LogEntry | undefined;
    for (;;) {
      for (const entry of page.entries) {
        const continues = unfinished?.attempt === entry.attempt;
        if (unfinished && !continues) yield unfinished;
        const line = unfinished && continues ? { ...entry, message: unfinished.message + entry.message } : entry;
        unfinished = (entry.data as { continued?: unknown } | null)?.continued === true ? line : undefined;
        if (!unfinished) yield line;
      }
      if (!page.more) break;
      page = await read({ oldest: true, limit: LOG_PAGE, after: page.next });
    }
    if (unfinished) yield unfinished;
  }
}

/** Runs `wait` with a signal that aborts at the timeout. After that, `lastRead` may still find what it was waiting for. */
async function withinTimeout<T>(
  problem: string,
  { timeout, signal }: WaitOptions,
  wait: (stop?: AbortSignal) => Promise<T>,
  lastRead: () => Promise<T | undefined>,
): Promise<T> {
  if (timeout === undefined && !signal) return wait(); // a signal costs more than the rest of a wait
  const stop = new AbortController();
  const timer = timeout === undefined ? undefined : setTimeout(() => stop.abort(), milliseconds('timeout', timeout));
  const unlink = forwardAbort(signal, stop);
  try {
    return await wait(stop.signal);
  } catch (error) {
    if (!stop.signal.aborted || signal?.aborted) throw error;
    const found = await lastRead();
    if (found) return found;
    throw Object.assign(new Error(`${problem} after ${timeout}`), { name: 'TimeoutError' });
  } finally {
    clearTimeout(timer);
    unlink();
  }
}

/** Returns the error for a task that has failed, is held or was cancelled. */
function errorOf(task: TaskInfo, id: string): TaskFailedError {
  const label = `task ${task.name} (${id})`;
  if (task.status === 'failed') return new TaskFailedError(`${label} failed: ${task.error?.message}`, id, task.error?.kind ?? '');
  if (task.held) {
    const message = `${label} is held: ${task.error?.message}; retry it to resume it, or cancel it to undo it`;
    return new TaskHeldError(message, id, task.error?.kind ?? '');
  }
  const reason = task.cancelReason ? `: ${task.cancelReason}` : '';
  return new TaskCancelledError(`${label} was cancelled${reason}`, id, 'cancelled');
}

/** @internal Cancels a task or a workflow. */
export async function cancel(connection: Connection, path: string, reason?: string): Promise<boolean> {
  try {
    await connection.call('POST', `${path}/cancel`, { body: { reason } });
    return true;
  } catch (error) {
    if (!(error instanceof ConflictError)) throw error;
    return (await connection.call<{ status: string }>('GET', path)).status === 'cancelled';
  }
}
