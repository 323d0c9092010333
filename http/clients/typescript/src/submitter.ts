// Combines concurrent submits into batch requests. Client-chosen ids make every batch safe to repeat.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Body } from './body';
import { ApiError, errorFromProblem, OutcomeUnknownError, type Problem, UnavailableError } from './errors';
import type { Fields } from './fields';
import { newId } from './ids';
import { encode } from './json';
import type { Transport } from './transport';

const BATCH_TASKS = 1000;
const BATCH_BYTES = 1_000_000; // below the default body limit of nginx
const OVERLAPPING_BATCHES = 2; // the node syncs one to disk while the other is on its way
const MIN_EAGER_BYTES = 128 << 10; // for less, another request costs more than it gains
const QUEUE_BYTES = 256 << 20;
const SPARE_BYTES = 10_000; // a larger batch would take too long to detect a dropped connection
const ID_BYTES = 48;
const RETRY_MS = 200;
const IMPORT_TASKS = 100; // from here on, or from half of `BATCH_BYTES`, a batch is part of an import
const IMPORT_TIMEOUTS = 20; // for so many timeouts, such a batch waits for an overloaded cluster

// Tasks with one of these fields are stored in partition 0, or in that of their first parent.
const PARTITION_ZERO_FIELDS = ['unique_key', 'concurrency', 'resources', 'snapshot', 'rate', 'cache', 'depends_on'];

interface Pending {
  /** Assigned when the task is first sent, unless the caller chose one. */
  id: string | undefined;
  /** Resolves with the id that it must have. It is awaited in the queue, so that the task keeps its place. */
  comingId: Promise<string> | undefined;
  taskType: string;
  /** JSON without the opening brace, which `head` has together with an assigned id. */
  body: string;
  head: string;
  bytes: number;
  anyPartition: boolean;
  hasUniqueKey: boolean;
  /** It can refer to an earlier submit or compete with one, so neither may overtake the other. */
  ordered: boolean;
  submittedAt: number;
  maybeStored: boolean;
  /** The client has declared its task type after a refusal. */
  declared?: boolean;
  resolve(id: string): void;
  reject(error: unknown): void;
}

/**
 * The submits of one turn of the event loop form a batch, as do those that arrive while no request is free. They are
 * stored in order, because only one batch is in flight. With `overlap` there may be two, unless either has an ordered task.
 */
export class Submitter {
  readonly #transport: Transport;
  readonly #queue: Pending[] = [];
  #queuedBytes = 0;
  /**
   * Such a batch leaves at once, so that the node stores it while the callers encode the next. It is just under half of
   * what they had outstanding, because both sides then work for about the same time.
   */
  #eagerBytes = MIN_EAGER_BYTES;
  #inFlight = 0;
  #sendingAlone = false; // the batch in flight must end before the next one leaves
  #dispatchQueued = false;
  #partitions = 0; // not known yet
  #storedAt = 0; // when the cluster last accepted a task

  /** `declareOwn` declares a task type, or returns nothing if this program has no handler for it. */
  constructor(
    transport: Transport,
    private readonly declareOwn: (taskType: string) => Promise<unknown> | undefined,
    private readonly overlap: boolean,
  ) {
    this.#transport = transport;
  }

  /** Resolves with the id of the stored task. */
  submit(fields: Fields, comingId?: Promise<string>): Promise<string> {
    return new Promise((resolve, reject) => {
      comingId?.catch(reject);
      const json = encode(fields);
      const bytes = Buffer.byteLength(json) + ID_BYTES;
      const body = json.slice(1);
      if (this.#queue.length && this.#queuedBytes + bytes > QUEUE_BYTES) {
        throw new UnavailableError('256 MiB of submits are waiting to be sent; await some of them first', 'overloaded');
      }
      const anyPartition = PARTITION_ZERO_FIELDS.every((name) => !(name in fields));
      const submittedAt = performance.now();
      const id = fields.id as string | undefined;
      const ordered = !anyPartition || id !== undefined || comingId !== undefined || fields.priority === 'critical';
      const taskType = fields.task_type as string;
      const hasUniqueKey = Boolean(fields.unique_key);
      this.#queue.push({ id, comingId, taskType, head: '{', body, bytes, anyPartition, hasUniqueKey, ordered, submittedAt, maybeStored: false, resolve, reject });
      this.#queuedBytes += bytes;
      this.#dispatchSoon();
    });
  }

  /** It waits for the next turn, so that callers that were just resolved can join the batch. */
  #dispatchSoon(): void {
    if (!this.#inFlight && this.#queuedBytes >= this.#eagerBytes) void this.#sendNext();
    if (this.#dispatchQueued) return;
    this.#dispatchQueued = true;
    setImmediate(() => {
      this.#dispatchQueued = false;
      if (this.#queue.length && (!this.#inFlight || this.#mayOverlap())) void this.#sendNext();
    });
  }

  /** A queue of more than one batch is sent one batch at a time. */
  #mayOverlap(): boolean {
    if (!this.overlap || this.#sendingAlone || this.#inFlight >= OVERLAPPING_BATCHES || !this.#partitions) return false;
    return this.#queue.length <= BATCH_TASKS && this.#queuedBytes <= BATCH_BYTES && !this.#queue.some((task) => task.ordered);
  }

  async #sendNext(): Promise<void> {
    let bytes = 0;
    const batch = this.#take((task, index) => {
      bytes += task.bytes;
      return index === 0 || (index < BATCH_TASKS && bytes <= BATCH_BYTES);
    });
    this.#sendingAlone = this.#queue.length > 0 || batch.some((task) => task.ordered);
    this.#inFlight++;
    const ready = batch.some((task) => task.comingId) ? await withComingIds(batch) : batch;
    const isImport = batch.length >= IMPORT_TASKS || bytes >= BATCH_BYTES / 2;
    if (ready.length) await this.#send(ready, this.#transport.timeoutMs * (isImport ? IMPORT_TIMEOUTS : 1));
    this.#eagerBytes = Math.max(MIN_EAGER_BYTES, 0.48 * Math.min(bytes + this.#queuedBytes, BATCH_BYTES));
    this.#inFlight--;
    this.#dispatchSoon();
  }

  /** Removes tasks from the front of the queue while they meet the condition. */
  #take(condition: (task: Pending, index: number) => boolean): Pending[] {
    const end = this.#queue.findIndex((task, index) => !condition(task, index));
    const tasks = this.#queue.splice(0, end < 0 ? this.#queue.length : end);
    for (const task of tasks) this.#queuedBytes -= task.bytes;
    return tasks;
  }

  /** How long the task has waited while no other one was stored. The time behind a moving queue does not count. */
  #stalledMs({ submittedAt }: Pending): number {
    return performance.now() - Math.max(submittedAt, this.#storedAt);
  }

  /** Settles every task of the batch. It waits `overloadMs` for an overloaded cluster, and otherwise the timeout. */
  async #send(batch: Pending[], overloadMs: number): Promise<void> {
    const { timeoutMs } = this.#transport;
    const again = new Set<Pending>();
    const unknown = new Map<Pending, unknown>();
    try {
      if (!this.#partitions) await this.#countPartitions();
      this.#assignIds(batch);
      const request = { body: batchBody(batch), contentType: 'application/x-ndjson', mayTakeSpare: mayTakeSpare(batch), overloadMs };
      type Receipts = { tasks: { id: string; error?: Problem }[] };
      const { tasks } = (await this.#transport.request<Receipts>('POST', '/tasks/batch', request)).body;
      if (tasks.some(({ error }) => !error)) this.#storedAt = performance.now();
      for (const [index, task] of batch.entries()) {
        const receipt = tasks[index];
        if (!receipt) throw new OutcomeUnknownError('the response lists too few tasks');
        const error = receipt.error && errorFromProblem(receipt.error);
        task.maybeStored ||= error instanceof OutcomeUnknownError;
        if (!error) task.resolve(receipt.id);
        else if (error instanceof UnavailableError && this.#stalledMs(task) < (error.code === 'overloaded' ? overloadMs : timeoutMs)) again.add(task);
        else if (receipt.error?.code === 'unknown_type' && !task.declared) unknown.set(task, error);
        else fail(task, error);
      }
    } catch (error) {
      if (batch.length > 1 && error instanceof ApiError && ['malformed', 'invalid', 'too_large'].includes(error.code)) {
        // One task that the node cannot parse voids the whole request.
        await this.#send(batch.slice(0, batch.length >> 1), overloadMs);
        return this.#send(batch.slice(batch.length >> 1), overloadMs);
      }
      for (const task of batch) fail(task, error);
      if (error instanceof UnavailableError) {
        // Tasks that waited behind this request for about their whole timeout fail with it.
        const expired = this.#take((task) => this.#stalledMs(task) >= timeoutMs / 2);
        for (const task of expired) task.reject(new UnavailableError(error.message, error.code));
      }
      return;
    }
    if (again.size) {
      this.#transport.tryNextAddress();
      await sleep(RETRY_MS);
    }
    // Later submits wait for this, or they would overtake the refused ones.
    if (unknown.size) await Promise.all([...unknown].map(([task, error]) => this.#declareFor(task, error, again)));
    if (again.size) await this.#send(batch.filter((task) => again.has(task)), overloadMs);
  }

  async #declareFor(task: Pending, refusal: unknown, again: Set<Pending>): Promise<void> {
    try {
      await (this.declareOwn(task.taskType) ?? Promise.reject(refusal));
      task.declared = true;
      again.add(task);
    } catch (error) {
      task.reject(error);
    }
  }

  async #countPartitions(): Promise<void> {
    try {
      const cluster = await this.#transport.request<{ partitions: unknown[] }>('GET', '/cluster', { mayTakeSpare: true });
      this.#partitions = cluster.body.partitions.length;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error; // otherwise partition 0 does, and the submit reports the refusal
    }
  }

  /** An id names its partition, so the client spreads the batches as a node would. */
  #assignIds(batch: Pending[]): void {
    const partition = Math.floor(Math.random() * this.#partitions);
    for (const task of batch) {
      if (task.id === undefined) assignId(task, newId(task.anyPartition ? partition : 0));
    }
  }
}

function assignId(task: Pending, id: string): void {
  task.id = id;
  task.head = `{"id":"${id}",`;
}

/** Leaves out the tasks whose id has not come. They are already rejected. */
async function withComingIds(batch: readonly Pending[]): Promise<Pending[]> {
  const ids = await Promise.allSettled(batch.map(async (task) => task.comingId && assignId(task, await task.comingId)));
  return batch.filter((_, index) => ids[index]?.status === 'fulfilled');
}

/** If a unique key is held, the node does not store the id. A late copy of the request could then create a task. */
function mayTakeSpare(batch: readonly Pending[]): boolean {
  return batch.reduce((sum, task) => sum + task.bytes, 0) <= SPARE_BYTES && !batch.some((task) => task.hasUniqueKey);
}

/** One task per line: a node splits that without reading the JSON. */
function batchBody(batch: readonly Pending[]): Body {
  const pieces: string[] = [];
  for (const { head, body } of batch) pieces.push(head, body, '\n');
  return pieces;
}

function fail(task: Pending, error: unknown): void {
  if (error instanceof UnavailableError && (task.maybeStored || error instanceof OutcomeUnknownError)) {
    const unknown = new OutcomeUnknownError(`task ${task.id} may have been stored: ${error.message}`, error.code);
    unknown.taskId = task.id;
    task.reject(unknown);
  } else {
    task.reject(error);
  }
}
