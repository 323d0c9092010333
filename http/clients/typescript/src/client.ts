import { bulkFilter, refuseUnsetConditions, runPages } from './bulk';
import { Connection } from './connection';
import { isMuted } from './current';
import { AccessDeniedError } from './errors';
import { openEvents } from './events';
import { type Fields, fromApi, pathOf, taskFields, toApi } from './fields';
import { cancel, TaskHandle } from './handle';
import { newId } from './ids';
import { BULK_RETRY_OPTIONS, checkOptions, CLIENT_OPTIONS, EVENT_OPTIONS, RETRY_OPTIONS } from './known-options';
import { idOfOwnSubmit, noteReading } from './own-submits';
import { OfflineConnection, Recorder } from './recorder';
import { outputOf } from './schemas';
import type * as api from './types';

const PAGE_SIZE = 1000;

/** A submitted workflow, with a typed handle for each of its tasks. */
export interface Workflow<Specs> {
  id: string;
  tasks: { [Name in keyof Specs]: TaskHandle<Specs[Name] extends api.TaskSpec<infer Result> ? Result : unknown> };
}

interface WorkflowOptions<Name extends PropertyKey> {
  id?: string;
  compensate?: boolean;
  compensations?: Partial<Record<Name, api.TaskSpec>>;
}

export interface Subscription {
  /** Stops the delivery. */
  cancel(): void;
}

interface StoredKey {
  key: string;
  value?: string;
  valueBase64?: string;
  version: number;
}

/**
 * A client of one cluster. It connects on demand and needs no closing.
 *
 * Methods reject with a subclass of `ApiError` when the cluster refuses, and with `UnavailableError` when no node
 * serves the request within the timeout.
 */
export class Client {
  /** @internal */
  recorder = new Recorder();
  private readonly online: Connection;
  private offline: Connection | undefined;

  constructor(options?: api.ClientOptions);
  /** @internal For an owner that has further options. */
  constructor(options: api.ClientOptions, owner: string, known: object);
  constructor(options: api.ClientOptions = {}, owner = 'Client', known: object = CLIENT_OPTIONS) {
    checkOptions(owner, options, known);
    this.online = new Connection(options);
  }

  /** @internal */
  get connection(): Connection {
    if (!this.recorder.isActive) return this.online;
    this.offline ??= new OfflineConnection(this.online);
    return this.offline;
  }

  /**
   * Submits a task and resolves when it is durable. Concurrent calls share requests, but succeed or fail alone. They
   * are stored in the order of the calls. Inside a step, a repeat of the step does not submit it again.
   */
  async submit<Result = unknown>(
    taskType: string,
    payload?: object,
    options?: api.TaskOptions,
  ): Promise<TaskHandle<Result>> {
    const spec = Object.assign({}, options, { taskType, payload }); // several times faster than a spread
    const { connection } = this;
    const fields = connection.taskFields(spec);
    if (isMuted()) return new TaskHandle(connection, (fields.id as string | undefined) ?? newId(), outputOf(spec));
    const id = this.idOfTaskInStep(fields);
    if (this.recorder.isActive) return new TaskHandle(connection, this.recorder.add(fields, id && (await id)), outputOf(spec));
    return new TaskHandle(connection, await connection.submitter.submit(fields, id), outputOf(spec));
  }

  /** @internal Returns the id that a task without one must have, if the caller is a step that may run twice. */
  idOfTaskInStep(fields: Fields): Promise<string> | undefined {
    return fields.id === undefined && fields.origin ? this.#idOfOwnSubmit('tasks', fields.task_type as string, [fields]) : undefined;
  }

  #idOfOwnSubmit(collection: 'tasks' | 'workflows', name: string, tasks: readonly Fields[]): Promise<string> | undefined {
    return idOfOwnSubmit(name, tasks, async (id) => {
      try {
        return this.recorder.isActive ? undefined : await this.connection.callIfExists('GET', pathOf(collection, id));
      } catch (error) {
        if (error instanceof AccessDeniedError) return undefined; // a worker's key may still submit through an outbox
        throw error;
      }
    });
  }

  /** Returns a handle for an existing task. It sends no request. */
  handle<Result = unknown>(taskId: string): TaskHandle<Result> {
    pathOf('tasks', taskId); // throws for a missing id
    return new TaskHandle(this.connection, taskId);
  }

  /** Yields the matching tasks, newest first. */
  async *listTasks(filter: api.TaskFilter = {}): AsyncGenerator<api.TaskInfo, void> {
    if (matchesNothing(filter)) return;
    const query: Fields = { ...toApi(filter), limit: PAGE_SIZE };
    do {
      const page = await this.connection.send('GET', '/tasks', { query });
      yield* fromApi<api.TaskInfo[]>(page.body);
      query.cursor = page.header('overwatch-next-cursor');
    } while (query.cursor);
  }

  /** Returns the cluster's task counters. */
  stats(): Promise<api.Stats> {
    return this.connection.call('GET', '/stats');
  }

  /** Lets the cluster accept tasks of a type before its first worker starts. An `App` does this for its own types. */
  async declareTaskType(taskType: string): Promise<void> {
    await this.connection.declare(taskType);
  }

  /** Starts no more attempts of this type. Running ones continue, and submits are accepted. */
  async pauseTaskType(taskType: string): Promise<void> {
    await this.connection.send('POST', `${pathOf('task-types', taskType)}/pause`);
  }

  async resumeTaskType(taskType: string): Promise<void> {
    await this.connection.send('POST', `${pathOf('task-types', taskType)}/resume`);
  }

  /** Lists the versions that have workers or pinned tasks, or are retired. */
  workerVersions(): Promise<api.WorkerVersions> {
    return this.connection.call('GET', '/worker-versions');
  }

  /** Gives the version's workers only the tasks that are pinned to it, for each task type that another worker serves now. */
  retireVersion(version: string): Promise<api.Retirement> {
    return this.connection.call('POST', `${pathOf('worker-versions', version)}/retire`);
  }

  /** Undoes `retireVersion`. */
  restoreVersion(version: string): Promise<api.Retirement> {
    return this.connection.call('POST', `${pathOf('worker-versions', version)}/restore`);
  }

  /** Gives the workers of this name no more attempts. Running ones continue. */
  drainWorker(name: string): Promise<api.WorkerDrain> {
    return this.connection.call('POST', '/workers/drain', { body: { name } });
  }

  /** Undoes `drainWorker`. */
  resumeWorker(name: string): Promise<api.WorkerDrain> {
    return this.connection.call('POST', '/workers/resume', { body: { name } });
  }

  /**
   * Submits all tasks or none. Their `dependsOn` options list keys of `tasks`. An `id` makes a repeat harmless.
   * `compensations` has, for some of these keys, a task that undoes it if the workflow fails or is cancelled.
   */
  async submitWorkflow<Specs extends Record<string, api.TaskSpec>>(
    name: string,
    tasks: Specs,
    { compensations = {}, ...options }: WorkflowOptions<keyof Specs> = {},
  ): Promise<Workflow<Specs>> {
    const undos = new Map(Object.entries(compensations as Record<string, api.TaskSpec>));
    const unknown = [...undos.keys()].filter((step) => !Object.hasOwn(tasks, step));
    if (unknown.length) throw new TypeError(`compensations names ${unknown}; the workflow has ${Object.keys(tasks)}`);
    const steps = Object.entries(tasks).map(([step, spec]) => {
      const undo = undos.get(step);
      const compensation = undo && this.connection.taskFields({ ...undo, name: undo.name ?? `undo ${step}` });
      return { ...this.connection.taskFields({ ...spec, name: step }), compensation };
    });
    const isRecorded = this.recorder.isActive;
    const id = options.id ?? this.#idOfOwnSubmit('workflows', name, steps.map(({ compensation: _, ...task }) => task)) ?? newId();
    const body = { ...options, id: await id, name, tasks: steps };
    const send = () => this.connection.send<api.WorkflowInfo>('POST', '/workflows', { body });
    const specs = [...Object.values(tasks), ...undos.values()];
    const stored = isRecorded ? this.recorder.addWorkflow(body) : (await this.connection.withTypes(specs, send)).body;
    const handles = Object.fromEntries(
      stored.tasks.map((task) => [task.name, new TaskHandle(this.connection, task.id, outputOf(tasks[task.name]))]),
    );
    return { id: stored.id, tasks: handles as Workflow<Specs>['tasks'] };
  }

  async getWorkflow(id: string): Promise<api.WorkflowInfo> {
    const workflow = await this.connection.call<api.WorkflowInfo>('GET', pathOf('workflows', id));
    await noteReading(id, workflow);
    return workflow;
  }

  /** Cancels a workflow's unfinished tasks. Returns false if it had already completed or failed. */
  async cancelWorkflow(id: string, reason?: string): Promise<boolean> {
    return cancel(this.connection, pathOf('workflows', id), reason);
  }

  /** Reruns what failed, was cancelled or was undone, and what follows it. Rerun tasks get new ids. */
  async retryWorkflow(id: string, options: api.RetryOptions = {}): Promise<api.WorkflowInfo> {
    checkOptions('retryWorkflow', options, RETRY_OPTIONS);
    const { fresh, force } = options;
    const call = { body: { fresh, force }, idempotent: false };
    return fromApi(await this.connection.bodyOf('POST', `${pathOf('workflows', id)}/retry`, call));
  }

  /** Groups the failed tasks that have not recovered by task type and error, largest group first. */
  async listFailures(filter: api.FailureFilter = {}): Promise<api.Failures> {
    if (matchesNothing(filter)) return { groups: [], total: 0, totalGroups: 0, complete: true };
    return fromApi(await this.connection.bodyOf('GET', '/failures', { query: toApi(filter) }));
  }

  /** Retries the tasks of a failure group. It skips those whose retry is under way or has succeeded. */
  async retryFailures(groupId: string, options: api.BulkRetryOptions = {}): Promise<api.RetryReport> {
    checkOptions('retryFailures', options, BULK_RETRY_OPTIONS);
    return runPages(this.connection, `${pathOf('failures', groupId)}/retry`, toApi(options));
  }

  /**
   * Applies an action to all tasks that match the filter, or to those with these ids. A condition that is `undefined`
   * throws. A retry without a `status` takes failed tasks.
   */
  async bulk(action: api.BulkAction, tasks: api.TaskFilter | readonly string[], options: api.BulkOptions = {}): Promise<api.RetryReport> {
    checkOptions('bulk', options, { ...BULK_RETRY_OPTIONS, all: 1, dryRun: 1, reason: 1, priority: 1 });
    const selection = Array.isArray(tasks) ? { ids: tasks } : { filter: bulkFilter(tasks as api.TaskFilter) };
    return runPages(this.connection, '/tasks/bulk', { ...toApi(options), ...selection, action });
  }

  /** Creates or replaces a schedule. */
  async setSchedule(name: string, task: api.TaskSpec, options: api.ScheduleOptions): Promise<api.Schedule> {
    const body = { ...toApi(options), task: taskFields(this.connection.withDeclaredOptions(task)) };
    const send = () => this.connection.send('PUT', pathOf('schedules', name), { body });
    return fromApi((await this.connection.withTypes([task], send)).body);
  }

  async getSchedule(name: string): Promise<api.Schedule> {
    return this.connection.call('GET', pathOf('schedules', name));
  }

  /** Deletes a schedule if it exists. */
  async deleteSchedule(name: string): Promise<void> {
    await this.connection.callIfExists('DELETE', pathOf('schedules', name));
  }

  /** Opens or closes a manual gate, and creates it if needed. */
  async setGate(name: string, state: { open: boolean; reason?: string }): Promise<api.Gate> {
    return this.connection.call('PUT', pathOf('gates', name), { body: state });
  }

  async getGate(name: string): Promise<api.Gate> {
    return this.connection.call('GET', pathOf('gates', name));
  }

  /** Returns the entry of the key-value store, or `undefined` if the key does not exist. */
  async getKey(key: string): Promise<api.KeyValue | undefined> {
    const stored = await this.connection.callIfExists<StoredKey>('GET', pathOf('keys', key));
    return stored && keyValue(stored);
  }

  /**
   * Stores up to 1 MiB and returns the new version. A string is stored as UTF-8. With `version` it throws
   * `ConflictError` unless the key has that version; 0 means that the key must not exist.
   */
  async setKey(key: string, value: string | Uint8Array, { version }: { version?: number } = {}): Promise<number> {
    const body = typeof value === 'string' ? { value } : { valueBase64: Buffer.from(value).toString('base64') };
    const call = { body, query: { version }, idempotent: version === undefined };
    return (await this.connection.call<StoredKey>('PUT', pathOf('keys', key), call)).version;
  }

  /** Deletes a key if it exists. With `version` it throws `ConflictError` unless the key has that version. */
  async deleteKey(key: string, { version }: { version?: number } = {}): Promise<void> {
    const call = { query: { version }, idempotent: version === undefined };
    await this.connection.callIfExists('DELETE', pathOf('keys', key), call);
  }

  /** Yields the entries whose key starts with `prefix`, in key order. */
  async *listKeys(prefix = ''): AsyncGenerator<api.KeyValue, void> {
    const query = { prefix: prefix || undefined };
    for await (const stored of this.#pages<StoredKey>('keys', query, 'after')) yield keyValue(stored);
  }

  /**
   * Resolves with an endless iterator once its start position is fixed, so it misses nothing that happens afterwards.
   * It reconnects and resumes by itself. Leave the loop or abort `signal` to close it.
   */
  async events(options: api.EventOptions = {}): Promise<AsyncIterableIterator<api.OverwatchEvent>> {
    checkOptions('events or subscribe', options, EVENT_OPTIONS);
    return openEvents(this.connection.transport, options, this.connection);
  }

  /** Calls and awaits `callback` for each event, in order. Its errors and those of the stream go to `onError`. */
  async subscribe(
    callback: (event: api.OverwatchEvent) => unknown,
    options: api.EventOptions = {},
  ): Promise<Subscription> {
    const { onError } = this.connection;
    const events = await this.events(options);
    const deliver = async () => {
      for await (const event of events) await Promise.resolve(event).then(callback).catch(onError);
    };
    deliver().catch(onError);
    return { cancel: () => void events.return?.() };
  }

  /** Creates or replaces a monitor. */
  async setMonitor(name: string, options: api.MonitorOptions): Promise<api.Monitor> {
    return this.connection.call('PUT', pathOf('monitors', name), { body: options });
  }

  /** Returns a monitor with its latest readings. */
  async getMonitor(name: string): Promise<api.Monitor> {
    return this.connection.call('GET', pathOf('monitors', name));
  }

  /** Deletes a monitor if it exists. */
  async deleteMonitor(name: string): Promise<void> {
    await this.connection.callIfExists('DELETE', pathOf('monitors', name));
  }

  /** Reports a value of a metric, and returns the status of its resource. */
  async pushMetric(
    resourceId: string,
    name: string,
    value: number,
    options?: api.MetricOptions,
  ): Promise<{ status: api.HealthStatus }> {
    // JSON would turn it into null, which reports that the resource is alive.
    if (!Number.isFinite(value)) throw new TypeError(`the value of ${name} is ${value}; give a finite number`);
    return this.connection.call('POST', '/monitors/values', { body: { ...options, resourceId, name, value } });
  }

  /** Returns the history of a metric, by default of the last 6 hours. `resource` is `TYPE/ID`. */
  metricHistory(
    resource: string,
    name: string,
    range?: { from?: api.Time; to?: api.Time; step?: api.Duration },
  ): Promise<api.MetricHistory> {
    return this.connection.call('GET', '/metrics/series', { query: { ...range, resource, name } });
  }

  /** Yields the matching alerts, newest first. */
  async *listAlerts(filter: api.AlertFilter = {}): AsyncGenerator<api.Alert, void> {
    if (!matchesNothing(filter)) yield* this.#pages<api.Alert>('alerts', { ...filter }, 'cursor');
  }

  async acknowledgeAlert(id: string, reason?: string): Promise<api.Alert> {
    return this.connection.call('POST', `${pathOf('alerts', id)}/ack`, { body: { reason }, idempotent: false });
  }

  async resolveAlert(id: string, reason?: string): Promise<api.Alert> {
    return this.connection.call('POST', `${pathOf('alerts', id)}/resolve`, { body: { reason }, idempotent: false });
  }

  /** Returns the counts of monitored resources and metrics, and the unresolved alerts. */
  healthSummary(): Promise<api.HealthSummary> {
    return this.connection.call('GET', '/health/summary');
  }

  /**
   * Calls any JSON route below `/api/overwatch`. `path` may have a query. Field names are not translated. Only a GET
   * is repeated if its response is lost.
   */
  async request<Body = unknown>(
    method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE',
    path: string,
    body?: unknown,
  ): Promise<Body> {
    if (!/^\/[!-~]*$/.test(path)) throw new TypeError(`path is '${path}'; give a URL-encoded path such as /stats`);
    refuseUnsetConditions((body as Fields | undefined)?.filter);
    return (await this.connection.send<Body>(method, path, { body, idempotent: method === 'GET' })).body;
  }

  async *#pages<Item>(collection: 'keys' | 'alerts', query: Fields, cursorName: string): AsyncGenerator<Item, void> {
    do {
      const page = await this.connection.call<Fields>('GET', `/${collection}`, { query });
      yield* page[collection] as Item[];
      query[cursorName] = page.next;
    } while (query[cursorName]);
  }
}

/** A query cannot express an empty list, and without the condition it would match everything. */
function matchesNothing(filter: object): boolean {
  return Object.values(filter).some((value) => Array.isArray(value) && !value.length);
}

function keyValue({ key, value, valueBase64 = '', version }: StoredKey): api.KeyValue {
  return { key, value: value === undefined ? Buffer.from(valueBase64, 'base64') : Buffer.from(value), version };
}
