// Combines the step reads and writes of concurrent attempts into shared requests. Each is safe to repeat.

import type { Connection } from './connection';
import {
  errorFromProblem,
  InvalidRequestError,
  messageOf,
  OutcomeUnknownError,
  OverwatchError,
  type Problem,
  UnavailableError,
} from './errors';
import { encode } from './json';
import { Outage } from './outage';
import type { StepPage, StepStore } from './step-records';
import type { TaskSpec } from './types';

const REQUEST_ITEMS = 1000;
const REQUEST_BYTES = 1_000_000; // below the default body limit of nginx
const IN_FLIGHT = 2; // the node commits one request while handlers run the steps of the other
const RETRY_MS = 200;

interface Pending {
  item: string;
  attempt: { readonly stopped: boolean };
  resolve(page: StepPage): void;
  reject(error: unknown): void;
}

export class StepWriter implements StepStore {
  readonly #queue: Pending[] = [];
  #inFlight = 0;
  #immediate: NodeJS.Immediate | undefined;
  readonly #outage = new Outage();
  /** The last report since a request has succeeded. */
  #reported: 'warning' | 'error' | undefined;

  constructor(private readonly connection: Connection) {}

  send(item: string, attempt: Pending['attempt']): Promise<StepPage> {
    return new Promise((resolve, reject) => this.#enqueue({ item, attempt, resolve, reject }));
  }

  encodeTask(spec: TaskSpec): string {
    return encode(this.connection.taskFields(spec));
  }

  withTypes<T>(specs: readonly TaskSpec[], action: () => Promise<T>): Promise<T> {
    return this.connection.withTypes(specs, action);
  }

  #enqueue(pending: Pending): void {
    this.#queue.push(pending);
    this.#flushSoon();
  }

  /** The next turn, so that every handler that a response has resumed can join the next request. */
  #flushSoon(): void {
    this.#immediate ??= setImmediate(() => {
      this.#immediate = undefined;
      while (this.#queue.length && this.#inFlight < IN_FLIGHT) {
        this.#inFlight++;
        void this.#request(this.#nextBatch()).then(() => {
          this.#inFlight--;
          this.#flushSoon();
        });
      }
    });
  }

  #nextBatch(): Pending[] {
    let bytes = 0;
    const end = this.#queue.findIndex(({ item }, index) => {
      bytes += Buffer.byteLength(item) + 1;
      return index === REQUEST_ITEMS || (index > 0 && bytes > REQUEST_BYTES);
    });
    return this.#queue.splice(0, end < 0 ? this.#queue.length : end);
  }

  /** Settles every item, or queues it again. */
  async #request(batch: Pending[]): Promise<void> {
    const { transport } = this.connection;
    type Reply = { attempts: (StepPage & { error: Problem | null })[] };
    let isCutOff = false;
    try {
      const body = `{"attempts":[${batch.map(({ item }) => item)}]}`;
      const { attempts } = (await transport.request<Reply>('POST', '/workers/steps', { body })).body;
      if (attempts.length !== batch.length) throw new OutcomeUnknownError('the response lists other attempts');
      const errors = attempts.map(({ error }) => error && errorFromProblem(error));
      // A node that is cut off responds, but only with errors.
      isCutOff = errors.every((error) => error instanceof UnavailableError);
      if (isCutOff) throw new OverwatchError(errors[0]?.message);
      this.#reported = undefined;
      this.#outage.end();
      for (const [index, pending] of batch.entries()) {
        const error = errors[index];
        if (!error) pending.resolve(attempts[index] as StepPage);
        else if (error instanceof UnavailableError) this.#retry(pending, error);
        else pending.reject(error);
      }
    } catch (error) {
      if (error instanceof InvalidRequestError && batch.length > 1) {
        // One item that the node cannot parse voids the whole request.
        await this.#request(batch.slice(0, batch.length >> 1));
        await this.#request(batch.slice(batch.length >> 1));
      } else if (error instanceof InvalidRequestError) {
        for (const pending of batch) pending.reject(error);
      } else {
        if (!(error instanceof UnavailableError)) transport.tryNextAddress(); // otherwise it has tried them all
        for (const pending of batch) this.#retry(pending, error);
        this.#report(`a request for steps failed; retrying: ${messageOf(error)}`, isCutOff || error instanceof UnavailableError);
      }
    }
  }

  /** `isTransient` means that a node's restart could be the cause. */
  #report(message: string, isTransient: boolean): void {
    const { onError, onWarning } = this.connection;
    const level = !isTransient || this.#outage.noteFailure() ? 'error' : 'warning';
    if (this.#reported === level || this.#reported === 'error') return;
    this.#reported = level;
    queueMicrotask(() => (level === 'error' ? onError(new OverwatchError(message)) : onWarning(message)));
  }

  #retry(pending: Pending, error: unknown): void {
    if (pending.attempt.stopped) pending.reject(error);
    else setTimeout(() => this.#enqueue(pending), RETRY_MS);
  }
}
