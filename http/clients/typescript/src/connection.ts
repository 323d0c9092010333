// The state that a client and its task handles share.

import { ApiError, NotFoundError } from './errors';
import { type Fields, fromApi, pathOf, toApi, withQuery } from './fields';
import { encode } from './json';
import { Submitter } from './submitter';
import { Semaphore } from './sync';
import { type Reply, resolveSettings, type Settings, Transport } from './transport';
import type { ClientOptions, TaskSpec } from './types';

const MAX_REQUESTS = 32;
const MAX_WAITS = 64;

export interface Call {
  body?: unknown;
  query?: Fields;
  idempotent?: boolean;
}

export class Connection {
  readonly transport: Transport;
  readonly submitter: Submitter;
  /** For long polls, so that they never hold up other requests. */
  readonly waits = new Semaphore(MAX_WAITS);
  readonly onError: (error: unknown) => void;
  /** Task types with a handler in this program. They are not typos, so they are declared if the cluster lacks them. */
  ownTypes: { has(taskType: string): boolean } = new Set();
  submitHooks: readonly ((spec: TaskSpec) => void)[] = [];
  readonly #settings: Settings;
  readonly #requests = new Semaphore(MAX_REQUESTS);
  readonly #declaring = new Map<string, Promise<unknown>>();

  constructor(options: ClientOptions) {
    this.#settings = resolveSettings(options);
    this.transport = new Transport(this.#settings);
    this.submitter = new Submitter(this.transport);
    this.onError = options.onError ?? ((error) => console.error('overwatch:', error));
  }

  /** A getter, so that printing a client does not show the access key. */
  get settings(): Settings {
    return this.#settings;
  }

  /** Sends and returns the API's own field names. */
  send<T>(method: string, path: string, { body, query = {}, idempotent }: Call = {}): Promise<Reply<T>> {
    const options = { body: body === undefined ? undefined : encode(body), idempotent };
    return this.#requests.run(() => this.transport.request<T>(method, withQuery(path, query), options));
  }

  /** Sends and returns camelCase field names. */
  async call<T>(method: string, path: string, { body, query, idempotent }: Call = {}): Promise<T> {
    return fromApi((await this.send(method, path, { body: toApi(body), query: toApi(query), idempotent })).body);
  }

  /** Like `call`, but returns `undefined` if the object does not exist. */
  async callIfExists<T>(method: string, path: string, call?: Call): Promise<T | undefined> {
    try {
      return await this.call<T>(method, path, call);
    } catch (error) {
      if (error instanceof NotFoundError) return undefined;
      throw error;
    }
  }

  /** Runs `action`, and runs it again after declaring the own task types if the cluster did not know one. */
  async withTypes<T>(specs: readonly TaskSpec[], action: () => Promise<T>): Promise<T> {
    try {
      return await action();
    } catch (error) {
      const types = new Set(specs.map((spec) => spec.taskType).filter((type) => this.ownTypes.has(type)));
      if (!(error instanceof ApiError && error.code === 'unknown_type' && types.size)) throw error;
      for (const type of types) await this.declare(type);
      return action();
    }
  }

  /** Concurrent calls for one task type share a request. */
  declare(taskType: string): Promise<unknown> {
    const declaring =
      this.#declaring.get(taskType) ??
      this.send('PUT', pathOf('task-types', taskType)).finally(() => this.#declaring.delete(taskType));
    this.#declaring.set(taskType, declaring);
    return declaring;
  }
}
