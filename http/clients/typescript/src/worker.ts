import { AsyncResource } from 'node:async_hooks';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker as Thread } from 'node:worker_threads';
import { type App, checkSlots } from './app';
import { unpackAssignments } from './attempt';
import type { Client } from './client';
import { declarationsOf } from './declarations';
import { errorFromProblem, NotFoundError, OverwatchError, UnavailableError } from './errors';
import { Executor, moduleUrl } from './executor';
import { logLossesAtExit } from './exit-log';
import { FailureLog } from './failure-log';
import { milliseconds } from './fields';
import { lookUpHosts } from './host-names';
import { checkOptions, type OptionNames } from './known-options';
import { OutcomeSender } from './outcome-sender';
import { supervisorFile } from './own-files';
import { CHILD_MARK } from './processes';
import type { FromSupervisor, SupervisorConfig, ToSupervisor } from './supervisor';
import type { Duration } from './types';
import { PINNING_NEEDS_VERSION, resolveVersion } from './worker-version';

export interface WorkerOptions {
  /** Concurrent attempts of each task type that does not set its own, 1 to 10,000. Default: `concurrency`, or 10. */
  slots?: number;
  /** Concurrent attempts of all task types together, 1 to 10,000. The start order decides among the types. Default: no limit. */
  concurrency?: number;
  /**
   * How many attempts of each task type to claim beyond its slots, and in all beyond the concurrency, 0 to 1,000.
   * It speeds up tasks that take milliseconds. An attempt that finds no free slot within 1 s is handed back. Default: 0.
   */
  prefetch?: number;
  /** The task types to run. Default: all of the app. */
  taskTypes?: readonly string[];
  /** The subsystems to run. Default: all. */
  subsystems?: readonly string[];
  /** The name in the list of workers. Default: `HOST-PID`. */
  name?: string;
  /** The version of the app's code, to which handlers with `pin` tie their tasks. Default: `OVERWATCH_WORKER_VERSION`, or none. */
  version?: string;
  /** How long running attempts may continue after `stop()`. Default: 20 s. */
  drainTimeout?: Duration;
  /**
   * How long the cluster waits for a heartbeat before it runs this worker's attempts elsewhere, from 1 s to 1 h.
   * Default: the cluster's `workers.lease`.
   */
  lease?: Duration;
  /** What the `placement.labels` of tasks are matched against. Default: the labels of the node. */
  labels?: Record<string, string>;
  /** The memory of the worker's machine. With it, the `resources` of tasks count against this worker, not its node. */
  memoryMb?: number;
  /** The path or URL of the module that exports the app as `app`. Task types with `process: true` need it. */
  module?: string | URL;
  /** If false, this worker leaves the app's schedules to others. Default: true. */
  schedules?: boolean;
}

const WORKER_OPTIONS: OptionNames<WorkerOptions> = {
  ...{ slots: 1, concurrency: 1, prefetch: 1, taskTypes: 1, subsystems: 1, name: 1, drainTimeout: 1, lease: 1 },
  ...{ version: 1, labels: 1, memoryMb: 1, module: 1, schedules: 1 },
};

const SIGNALS = ['SIGTERM', 'SIGINT'];
const MAX_TYPES = 1000;

/** Runs an app's handlers. A worker can be started once. Background errors, and the last failure of each task, go to the app's `onError`. */
export class Worker {
  readonly #app: App;
  readonly #client: Client;
  readonly #config: Omit<SupervisorConfig, 'port' | 'results'>;
  readonly #onError: (error: unknown) => void;
  /** Whether it is meant to run every task type, and to keep every schedule, of the app. */
  readonly #wantsAll: { 'task type': boolean; schedule: boolean };
  #port: MessagePort | undefined;
  #sender: OutcomeSender | undefined;
  #started = false;
  #stopping = false;
  #stopped: Promise<void> = Promise.resolve();
  #failure: unknown;

  constructor(app: App, options: WorkerOptions = {}) {
    const { concurrency, slots = concurrency ?? 10, taskTypes = [...app.types.keys()], subsystems = [], labels, memoryMb, module } = options;
    checkOptions('Worker', options, WORKER_OPTIONS);
    if (concurrency !== undefined) checkSlots(concurrency, 'concurrency');
    checkSlots(slots);
    const { prefetch = 0 } = options;
    if (!Number.isInteger(prefetch) || prefetch < 0 || prefetch > 1000) {
      throw new RangeError(`prefetch is ${inspect(prefetch)}; give an integer from 0 to 1000`);
    }
    if (!taskTypes.length) throw new TypeError('the worker has no task types; import the modules that define them');
    const count = new Set(taskTypes).size;
    if (count > MAX_TYPES) {
      const fix = 'divide them among workers with taskTypes (--task-type)';
      throw new RangeError(`the worker has ${count} task types and the limit is ${MAX_TYPES}; ${fix}`);
    }
    const unknown = taskTypes.filter((type) => !app.types.has(type));
    if (unknown.length) throw new TypeError(`the app has no task type ${unknown}; it has ${[...app.types.keys()]}`);
    const processTypes = taskTypes.filter((type) => app.types.get(type)?.process);
    if (processTypes.length && !module) {
      throw new TypeError(`${processTypes} has process: true; set the option module to the file that exports the app`);
    }
    const lease = options.lease === undefined ? undefined : Math.round(milliseconds('lease', options.lease)) / 1000;
    const resources = memoryMb === undefined ? undefined : { memory_mb: memoryMb };
    const slotsOf = (type: string) => Math.min(app.types.get(type)?.slots ?? slots, concurrency ?? Number.POSITIVE_INFINITY);
    const types = Object.fromEntries(taskTypes.map((type) => [type, slotsOf(type)]));
    const allSlots = Object.values(types).reduce((sum, count) => sum + count, 0);
    const sharedBound = concurrency !== undefined && allSlots > concurrency ? concurrency : undefined;
    const name = options.name ?? `${hostname()}-${process.pid}`;
    const version = resolveVersion(options.version);
    const pins = taskTypes.some((type) => app.types.get(type)?.pin);
    if (pins && !version) app.client.connection.onWarning(PINNING_NEEDS_VERSION);
    this.#app = app;
    this.#client = app.client;
    this.#onError = app.client.connection.onError;
    this.#wantsAll = { 'task type': !options.taskTypes, schedule: options.schedules !== false };
    this.#config = {
      settings: app.client.connection.settings,
      identity: {
        name,
        app: app.name ?? null,
        host: hostname() || undefined,
        version,
        types,
        subsystems,
        lease,
        labels,
        resources,
        prefetch: prefetch || undefined,
        concurrency: sharedBound,
      },
      pins: pins && version !== undefined,
      processTypes,
      module: module ? moduleUrl(module) : '',
      execArgv: childExecArgv(),
      drainTimeoutMs: milliseconds('drainTimeout', options.drainTimeout ?? '20s'),
    };
  }

  /**
   * Resolves when the worker has registered, or was stopped before that. It waits for an
   * unreachable cluster, and rejects with an `ApiError` if the cluster refuses the worker or one of the schedules.
   */
  async start(): Promise<void> {
    if (CHILD_MARK in globalThis) {
      throw new OverwatchError('the module that exports the app starts a worker; start the worker in another file');
    }
    if (this.#started) throw new OverwatchError('this worker was already started; create a new one');
    this.#started = true;
    if (this.#stopping || this.#client.recorder.isActive) return;
    const supervisor = supervisorFile();
    const { port1: port, port2 } = new MessageChannel();
    this.#port = port;
    const { settings, identity, processTypes } = this.#config;
    const schedules = identity.app && this.#wantsAll.schedule ? this.#app.schedules : undefined;
    identity.declarations = declarationsOf(this.#app.types, Object.keys(identity.types), schedules);
    lookUpHosts(settings.urls);
    // Handlers call `poll`. Attempts that start this way must not inherit the caller's AsyncLocalStorage values.
    const scope = new AsyncResource('overwatch.Worker');
    let receive: (message: FromSupervisor) => void;
    const poll = () => {
      for (let next = receiveMessageOnPort(port); next; next = receiveMessageOnPort(port)) {
        scope.runInAsyncScope(receive, undefined, next.message);
      }
    };
    const failures = new FailureLog(this.#client.connection);
    const executor = new Executor(this.#app, this.#client.connection, (report) => sender.send(report), poll, failures.thrown);
    const lanes = Object.entries(identity.types).filter(([taskType]) => !processTypes.includes(taskType));
    const sender: OutcomeSender = new OutcomeSender(port, settings, lanes, executor);
    this.#sender = sender;
    const thread = new Thread(supervisor, {
      workerData: { ...this.#config, port: port2, results: sender.shared.memory } satisfies SupervisorConfig,
      transferList: [port2],
      execArgv: [],
    });
    const endExitLog = logLossesAtExit({ running: () => executor.assignments, warn: this.#client.connection.onWarning });
    for (const taskType of this.#app.types.keys()) if (!Object.hasOwn(identity.types, taskType)) this.#warnOfLate('task type', taskType);
    this.#app.onDefinition.add(this.#warnOfLate);
    const stopBackground = this.#app.background.start(this.#client.connection);
    await new Promise<void>((resolve) => {
      receive = (message) => {
        if (message.kind === 'started') resolve();
        else if (message.kind === 'refused') this.#failure = errorFromProblem(message.problem);
        else if (message.kind === 'warning') queueMicrotask(() => this.#onError(warning(message.message)));
        else if (message.kind === 'notice') queueMicrotask(() => this.#client.connection.onWarning(message.message));
        else if (message.kind === 'error') failures.add(message.key, message.failure);
        else if (message.kind === 'drain') executor.receive(message);
        else if (message.kind === 'stop') sender.stop(message.key, message.reason);
        else sender.run(unpackAssignments(message.assignments), message.terms);
      };
      port.on('message', receive);
      thread.on('error', (error) => {
        this.#failure = error;
        this.#onError(error);
      });
      this.#stopped = new Promise((exited) => thread.on('exit', exited)).then(async () => {
        endExitLog();
        this.#app.onDefinition.delete(this.#warnOfLate);
        sender.stopClaiming();
        poll();
        port.close();
        executor.stopAll('stale');
        resolve();
        await Promise.all([failures.flush(), stopBackground()]);
      });
    });
    if (this.#failure) throw this.#failure;
    try {
      for (const [taskType, interval] of this.#app.rules) {
        if (taskType in this.#config.identity.types) await this.#scheduleRule(taskType, interval);
      }
    } catch (error) {
      await this.stop();
      throw error;
    }
  }

  readonly #warnOfLate = (kind: 'task type' | 'schedule', name: string): void => {
    if (!this.#wantsAll[kind]) return;
    const fix = 'define it before the worker is created, or start another worker';
    this.#client.connection.onWarning(`the ${kind} '${name}' is defined too late for the worker ${this.#config.identity.name}; ${fix}`);
  };

  /** Leaves a matching schedule alone, so that a restart does not shift it. */
  async #scheduleRule(taskType: string, interval: Duration): Promise<void> {
    while (!this.#stopping) {
      try {
        const old = await this.#client.getSchedule(taskType).catch((error) => {
          if (!(error instanceof NotFoundError)) throw error;
        });
        if (old?.interval === milliseconds('interval', interval) / 1000) return;
        await this.#client.setSchedule(taskType, { taskType }, { interval });
        return;
      } catch (error) {
        if (!(error instanceof UnavailableError)) throw error;
        await sleep(1000); // the supervisor reports the outage
      }
    }
  }

  /**
   * Stops claiming, and resolves when the running attempts have ended and their outcomes are durable. Attempts that
   * outlast `drainTimeout`, or all with `now`, are aborted and handed back, which does not count as a failure. A
   * task is handed back earlier, in place of a step that might not end in time.
   */
  async stop(options: { now?: boolean } = {}): Promise<void> {
    checkOptions('stop', options, { now: 1 });
    const { now = false } = options;
    this.#stopping = true;
    this.#sender?.stopClaiming();
    this.#port?.postMessage({ kind: 'drain', now } satisfies ToSupervisor);
    return this.#stopped;
  }

  /** Starts the worker and resolves when it has stopped. SIGTERM or SIGINT drains it; a second one ends the drain. */
  async run(): Promise<void> {
    const drain = () => void this.stop({ now: this.#stopping });
    for (const signal of SIGNALS) process.on(signal, drain);
    try {
      await this.start();
      await this.#stopped;
      if (this.#failure) throw this.#failure;
    } finally {
      for (const signal of SIGNALS) process.off(signal, drain);
    }
  }
}

/** Its stack would show only this file. */
function warning(message: string): OverwatchError {
  return Object.assign(new OverwatchError(message), { stack: `OverwatchError: ${message}` });
}

/** Children inherit options such as `--import tsx`, but not those that choose a program or a debugging port. */
function childExecArgv(): string[] {
  const takesValue = /^(-e|-p|-pe|--eval|--print|--input-type|--inspect-port)$/;
  const excluded = /^(-e$|-pe?$|--(eval|print|input-type|inspect|test|watch))/;
  return process.execArgv.filter((option, i, all) => !excluded.test(option) && !takesValue.test(all[i - 1] ?? ''));
}
