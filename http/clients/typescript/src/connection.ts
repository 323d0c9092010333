// The state that a client and its task handles share.

import { ApiError, InvalidRequestError, NotFoundError } from './errors';
import { type Fields, fromApi, mergeOptions, pathOf, taskFields, toApi, withQuery } from './fields';
import { encode } from './json';
import { currentContext } from './context';
import { isMuted, mutedError } from './current';
import { checkStrict } from './strict-option';
import { Submitter } from './submitter';
import { Semaphore } from './sync';
import { TaskWaits } from './task-waits';
import { type Reply, resolveSettings, type Settings, Transport } from './transport';
import type { ClientOptions, TaskOptions, TaskSpec } from './types';

const MAX_REQUESTS = 32;

/** Options of BullMQ: the field that each would become, its name, and what to use instead. */
const BULLMQ_OPTIONS = [
  ['job_id', 'jobId', 'uniqueKey, because a submit that reuses an id runs nothing'],
  ['attempts', 'attempts', 'maxAttempts'],
  ['backoff', 'backoff', "retry, such as { backoff: 'exponential', base: '1s' }"],
  ['delay', 'delay', "scheduledAt, such as '+1m'"],
] as const;

export interface Call {
  body?: unknown;
  query?: Fields;
  idempotent?: boolean;
}

export class Connection {
  readonly transport: Transport;
  readonly submitter: Submitter;
  /** It has its own connections, so that waiting never holds up other requests. */
  readonly waits: TaskWaits;
  readonly onError: (error: unknown) => void;
  readonly onWarning: (message: string) => void;
  /** Task types with a handler in this program. They are not typos, so they are declared if the cluster lacks them. */
  ownTypes: ReadonlyMap<string, { readonly options: TaskOptions | undefined }> = new Map();
  submitHooks: readonly ((spec: TaskSpec) => void)[] = [];
  readonly #settings: Settings;
  readonly #requests = new Semaphore(MAX_REQUESTS);
  readonly #declaring = new Map<string, Promise<unknown>>();

  constructor(options: ClientOptions, settings = resolveSettings(options)) {
    checkStrict();
    this.#settings = settings;
    this.transport = new Transport(this.#settings);
    const declareOwn = (taskType: string) => (this.ownTypes.has(taskType) ? this.declare(taskType) : undefined);
    this.submitter = new Submitter(this.transport, declareOwn, options.overlapSubmits ?? false);
    this.waits = new TaskWaits(this.transport);
    this.onError = options.onError ?? ((error) => console.error('overwatch:', error));
    this.onWarning = options.onWarning ?? ((message) => console.warn(`overwatch: ${message}`));
  }

  /** A getter, so that printing a client does not show the access key. */
  get settings(): Settings {
    return this.#settings;
  }

  /** Returns a connection of the same app with other settings. */
  withSettings(settings: Settings): Connection {
    const { onError, onWarning, ownTypes, submitHooks } = this;
    return Object.assign(new Connection({ onError, onWarning }, settings), { ownTypes, submitHooks });
  }

  /** Adds the options that the app declares for the task's type. Those of the task take precedence. */
  withDeclaredOptions(spec: TaskSpec): TaskSpec {
    const declared = this.ownTypes.get(spec.taskType)?.options;
    return declared ? (mergeOptions(declared, spec) as TaskSpec) : spec;
  }

  /** Returns the body of `POST /tasks`, after the submit hooks and with the running task as its origin. */
  taskFields(given: TaskSpec): Fields {
    const spec = this.withDeclaredOptions(given);
    const { submitHooks } = this;
    const own = submitHooks.length ? { ...spec, context: { ...spec.context } } : spec;
    for (const hook of submitHooks) hook(own);
    const fields = taskFields(own);
    for (const [field, name, fix] of BULLMQ_OPTIONS) {
      if (fields[field] !== undefined) throw new InvalidRequestError(`unknown task option '${name}'; use ${fix}`, 'invalid');
    }
    const parent = currentContext();
    if (!parent) return fields;
    fields.origin = { kind: 'task', id: parent.id };
    const { traceparent, tracestate } = parent.context;
    if (traceparent && !own.context?.traceparent) fields.context = { ...(fields.context as object), traceparent, tracestate };
    return fields;
  }

  /** Sends and returns the API's own field names. */
  send<T>(method: string, path: string, { body, query = {}, idempotent }: Call = {}): Promise<Reply<T>> {
    if (method !== 'GET' && isMuted()) return Promise.reject(mutedError(`${method} ${path}`));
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

  /** Like `send`, but returns only the body. */
  async bodyOf<T>(method: string, path: string, call?: Call): Promise<T> {
    return (await this.send<T>(method, path, call)).body;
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
