import { inspect } from 'node:util';
import { Background } from './background';
import { Client } from './client';
import type { Context } from './context';
import { scheduleBody } from './declarations';
import { type Fields, mergeOptions, milliseconds } from './fields';
import { TaskHandle } from './handle';
import { type TaskHandler, withConversion } from './handlers';
import { childId } from './ids';
import { checkOptions, CLIENT_OPTIONS, type OptionNames } from './known-options';
import { Recorder } from './recorder';
import { checkSchema, OUTPUT, prepareValue, type Schema, withInput } from './schemas';
import { checkStrict } from './strict-option';
import type { ClientOptions, Duration, TaskOptions, TaskSpec, Timing } from './types';

/** Runs one attempt. The payload is a JSON object; the result is any JSON value of up to 1 MiB. */
export type Handler<Payload, Result> = (ctx: Context, payload: Payload) => Result | Promise<Result>;

/**
 * Undoes the effects of an attempt that failed with `error` or was stopped. It is skipped if the worker has lost the
 * attempt, because the next one may be running. If it throws, the task is not retried. For a task that ends while it
 * waits, it runs on any worker, and `error` is a `TaskCancelledError` or `TaskFailedError`.
 */
export type Rollback = (ctx: Context, error: unknown) => unknown;

/** Returns or yields the tasks to submit. */
export type Rule = () => Iterable<TaskSpec> | AsyncIterable<TaskSpec> | Promise<Iterable<TaskSpec>>;

/** Wraps every attempt. It returns the attempt's result, usually that of `next()`. */
export type Middleware = (ctx: Context, next: () => Promise<unknown>) => unknown;

export interface AppOptions extends ClientOptions {
  /**
   * 1 to 64 characters of `a-z`, `0-9`, `_` and `-`. Schedules need it, and it must be unique in the cluster. A named app
   * owns its task types: the cluster refuses a worker of another named app for them.
   */
  name?: string;
  /** @deprecated Steps are always strict, and `false` is an error. */
  strict?: boolean;
}

/**
 * How workers run a task type, and the default options of its submits. With `cron` or `interval` it also declares a
 * schedule with an empty payload, as `App.schedule` does.
 */
export interface TaskDefinition extends Omit<TaskOptions, 'id' | 'withSignal'>, Partial<Pick<Timing, keyof Timing>> {
  /** Concurrent attempts per worker, 1 to 10,000. Default: the worker's `slots`. */
  slots?: number;
  /** Runs each attempt in a reusable child process, which is killed if it does not stop. */
  process?: boolean;
  rollback?: Rollback;
  /** @deprecated Steps are always strict, and `false` is an error. */
  strict?: boolean;
  /**
   * Whether a worker keeps a suspended handler in memory, and continues it instead of replaying it. It then keeps what
   * middleware has set up for its first attempt. Default: once a task has 32 records, if the app has no
   * middleware.
   */
  keepAlive?: boolean;
  /** Whether a task that has stored a step, a wait or a child finishes on workers of the same `version`. Default: false. */
  pin?: boolean;
}

/**
 * `input` validates the payload at the submit and in the worker, and `output` the result in the worker and for its
 * reader. The sender gives a schema's input type, and the receiver gets its output type.
 */
export interface TaskSchemas<Input extends Schema | undefined, Output extends Schema | undefined> {
  input?: Input;
  output?: Output;
}

const APP_OPTIONS: OptionNames<AppOptions> = { name: 1, strict: 1, ...CLIENT_OPTIONS };

const TIMING_OPTIONS: OptionNames<Timing> = { cron: 1, interval: 1, timeZone: 1, missed: 1, overlap: 1 };

const DEFINITION_OPTIONS: OptionNames<TaskDefinition & TaskSchemas<undefined, undefined>> = {
  ...{ slots: 1, process: 1, rollback: 1, strict: 1, keepAlive: 1, pin: 1, input: 1, output: 1 },
  ...TIMING_OPTIONS,
  ...{ name: 1, description: 1, priority: 1, subsystem: 1, tags: 1, assignedTo: 1, context: 1, scheduledAt: 1, deadline: 1 },
  ...{ timeout: 1, maxAttempts: 1, retry: 1, onExhausted: 1, uniqueKey: 1, uniqueFor: 1, onConflict: 1, maxDelay: 1, cache: 1 },
  ...{ prefixKeys: 1, requiredGates: 1, onClosedGate: 1, cancelOnGateClose: 1, dependsOn: 1, onDependencyFailure: 1 },
  ...{ resources: 1, concurrency: 1, keepLocks: 1, keepOrder: 1, rate: 1, fairnessKey: 1, placement: 1, snapshot: 1, keepSnapshot: 1 },
};

type Sent<S, Otherwise> = S extends Schema<infer Input, unknown> ? Input : Otherwise;
type Received<S, Otherwise> = S extends Schema<unknown, infer Output> ? Output : Otherwise;

/** The payload may be left out if it has no required member. */
type SubmitArguments<Payload> =
  Record<never, never> extends Payload
    ? [payload?: Payload, options?: TaskOptions]
    : [payload: Payload, options?: TaskOptions];

/** A task type with its handler and default options. */
export interface Task<Payload extends object, Result> {
  readonly taskType: string;
  /** Like `Client.submit`. `options` override the defaults. */
  submit(...args: SubmitArguments<Payload>): Promise<TaskHandle<Result>>;
  /** Describes a submit without sending it, for workflows, schedules and `runTask`. */
  spec(...args: SubmitArguments<Payload>): TaskSpec<Result>;
  /** Returns a typed handle for an existing task of this type. It sends no request. */
  handle(taskId: string): TaskHandle<Result>;
}

type Handlers<Payload, Result> = Handler<Payload, Result> | readonly TaskHandler<Payload, Result>[];

interface Registration {
  handlers: readonly TaskHandler[];
  /** The defaults of its submits, if it has any. */
  options: TaskOptions | undefined;
  rollback: Rollback | undefined;
  slots: number | undefined;
  process: boolean;
  keepAlive: boolean | undefined;
  pin: boolean;
}

/** A set of task types, with a client to submit them. Define everything before a worker is created. */
export class App {
  /** @internal */
  readonly types = new Map<string, Registration>();
  /** @internal The interval of each rule, by its task type. */
  readonly rules = new Map<string, Duration>();
  /** @internal */
  readonly middleware: Middleware[] = [];
  /** @internal The body of each declared schedule, by its full name. */
  readonly schedules: Record<string, Fields> = {};
  /** @internal The running workers, which cannot take up a later definition. */
  readonly onDefinition = new Set<(kind: 'task type' | 'schedule', name: string) => void>();
  /** @internal */
  readonly background = new Background();
  readonly name: string | undefined;
  readonly #recorder = new Recorder();
  readonly #submitHooks: ((spec: TaskSpec) => void)[] = [];
  #client!: Client;

  /** Sends no request. */
  constructor(options: AppOptions = {}) {
    const { name } = options;
    if (name !== undefined && (typeof name !== 'string' || !/^[a-z0-9_-]{1,64}$/.test(name))) {
      throw new TypeError(`the app's name is ${inspect(name)}; use 1 to 64 characters of a-z, 0-9, _ and -`);
    }
    this.name = name;
    checkStrict(options.strict);
    this.#adopt(new Client(options, 'App', APP_OPTIONS));
  }

  get client(): Client {
    return this.#client;
  }

  /** Replaces all connection options, for example in a test. Existing handles and workers keep the old ones. */
  configure(options: ClientOptions): void {
    this.#adopt(new Client(options));
  }

  #adopt(client: Client): void {
    this.#client = client;
    this.#client.connection.ownTypes = this.types;
    this.#client.connection.submitHooks = this.#submitHooks;
    this.#client.recorder = this.#recorder; // last, because it may replace the connection
  }

  /**
   * Defines a task type. Its name has 1 to 64 characters of `a-z`, `0-9`, `_`, `.` and `-`. `handler` is a function,
   * or a list of objects of which the first that can handle a task runs it.
   */
  task<Payload extends object, Result>(taskType: string, handler: Handlers<Payload, Result>): Task<Payload, Result>;
  task<Payload extends object, Result>(
    taskType: string,
    definition: TaskDefinition & TaskSchemas<undefined, undefined>,
    handler: Handlers<Payload, Result>,
  ): Task<Payload, Result>;
  task<
    Payload extends object,
    Result,
    Input extends Schema | undefined = undefined,
    Output extends Schema | undefined = undefined,
  >(
    taskType: string,
    definition: TaskDefinition & TaskSchemas<Input, Output>,
    handler: Handlers<Received<Input, Payload>, Sent<Output, Result>>,
  ): Task<Extract<Sent<Input, Payload>, object>, Received<Output, Result>>;
  task(taskType: string, second: object, third?: object): Task<object, unknown> {
    const [definition, handler] = third === undefined ? [{}, second] : [second, third];
    checkName('task type', taskType);
    const handlers = Array.isArray(handler) ? [...handler] : [{ execute: handler }];
    if (!handlers.length || handlers.some((each) => typeof each?.execute !== 'function')) {
      const expected = 'its handler: a function, or a list of objects with an execute method';
      throw new TypeError(`the last argument of task('${taskType}', ...) must be ${expected}`);
    }
    if (this.types.has(taskType)) throw new TypeError(`the task type '${taskType}' is already defined; rename one`);
    const { slots, process = false, rollback, input, output, ...rest }: TaskDefinition & TaskSchemas<Schema, Schema> =
      definition;
    const { cron, interval, timeZone, missed, overlap, strict, keepAlive, pin = false, ...own } = rest;
    checkOptions(`task('${taskType}')`, definition, DEFINITION_OPTIONS);
    checkStrict(strict);
    checkFlag('keepAlive', keepAlive);
    checkFlag('pin', pin);
    if (slots !== undefined) checkSlots(slots);
    checkSchema('input', input);
    checkSchema('output', output);
    const task = this.#createTask(taskType, output ? Object.assign(own, { [OUTPUT]: output }) : own, { input, output });
    const timing = { cron, interval, timeZone, missed, overlap } as Timing;
    if (Object.values(timing).some((value) => value !== undefined)) this.schedule(taskType, task.spec(), timing);
    const converting = handlers.map((each) => withConversion(each, input, output));
    const options = Object.keys(own).length ? own : undefined;
    this.types.set(taskType, { handlers: converting, options, rollback, slots, process, keepAlive, pin });
    for (const notify of this.onDefinition) notify('task type', taskType);
    return task;
  }

  /** Declares the schedule `APP.NAME`. The cluster keeps it while a worker of the app declares it. */
  schedule(name: string, task: TaskSpec, timing: Timing): void {
    checkName('schedule name', name);
    // A guessed name would let two apps delete each other's schedules.
    if (!this.name) throw new TypeError(`the schedule '${name}' needs an app with a name: new App({ name: 'shop' })`);
    if (!task?.taskType) throw new TypeError(`the task of schedule '${name}' is ${inspect(task)}; use task.spec(payload)`);
    const fullName = `${this.name}.${name}`;
    if (fullName in this.schedules) throw new TypeError(`the schedule '${name}' is already declared; rename one`);
    checkOptions(`schedule('${name}')`, timing, TIMING_OPTIONS);
    this.schedules[fullName] = scheduleBody(this.name, this.#client.connection.withDeclaredOptions(task), timing ?? {});
    for (const notify of this.onDefinition) notify('schedule', fullName);
  }

  #createTask(taskType: string, defaults: TaskOptions, { input, output }: TaskSchemas<Schema, Schema>): Task<object, unknown> {
    const submit = (payload?: object, options?: TaskOptions) =>
      this.#client.submit(taskType, payload, output ? Object.assign({ [OUTPUT]: output }, options) : options);
    const prepare = (payload?: object) =>
      input ? prepareValue(payload ?? {}, 'payload', input) : { json: payload, checked: undefined };
    const submitChecked = async (payload?: object, options?: TaskOptions) => {
      const { json, checked } = prepare(payload);
      if (checked) await checked; // otherwise the submit keeps its place among concurrent ones
      return submit(json as object, options);
    };
    return {
      taskType,
      submit: input ? submitChecked : submit,
      spec: (payload, options) => {
        const { json, checked } = prepare(payload);
        if (checked) checked.catch(() => {}); // this call cannot await an asynchronous schema, but the worker does
        return withInput({ ...mergeOptions(defaults, options), taskType, payload: json as object }, input);
      },
      handle: (taskId) => new TaskHandle(this.#client.connection, this.#client.handle(taskId).id, output),
    };
  }

  /**
   * Defines a function that generates tasks. It runs on one worker once per `interval` (at least 1 s). Workers create
   * the schedule `rule.NAME` for it, so they need the operator role. The schedule stays until it is deleted.
   */
  rule(name: string, interval: Duration, generate: Rule): void {
    if (milliseconds('interval', interval) < 1000) {
      throw new RangeError(`interval is '${interval}'; the minimum is '1s'`);
    }
    this.task(`rule.${name}`, { slots: 1 }, async (ctx) => {
      const specs: TaskSpec[] = [];
      for await (const spec of await generate()) specs.push(spec);
      const submit = async ({ taskType, payload, ...options }: TaskSpec, index: number) =>
        (await this.#client.submit(taskType, payload, { ...options, id: options.id ?? childId(ctx.id, index) })).id;
      return Promise.all(specs.map(submit));
    });
    this.rules.set(`rule.${name}`, interval);
  }

  /** Adds middleware. The first one added is the outermost. */
  use(middleware: Middleware): void {
    this.middleware.push(middleware);
  }

  /** Adds a function that may change each submitted task, such as its `context`. It runs inside the submit call. */
  beforeSubmit(hook: (spec: TaskSpec & { context: Record<string, string> }) => void): void {
    this.#submitHooks.push(hook as (spec: TaskSpec) => void);
  }
}

function checkFlag(name: string, value: boolean | undefined): void {
  if (value === undefined || typeof value === 'boolean') return;
  throw new TypeError(`${name} is ${inspect(value)}; give true or false`);
}

function checkName(what: string, name: string): void {
  if (typeof name !== 'string' || !/^[a-z0-9_.-]{1,64}$/.test(name)) {
    throw new TypeError(`invalid ${what} ${inspect(name)}: use 1 to 64 characters of a-z, 0-9, _, . and -`);
  }
}

/** @internal */
export function checkSlots(slots: number, name = 'slots'): void {
  if (!Number.isInteger(slots) || slots < 1 || slots > 10_000) {
    throw new RangeError(`${name} is ${inspect(slots)}; give an integer from 1 to 10000`);
  }
}
