import { inspect } from 'node:util';
import { Client } from './client';
import type { Context } from './context';
import { mergeOptions } from './fields';
import type { TaskHandle } from './handle';
import type { ClientOptions, TaskOptions, TaskSpec } from './types';

/** Runs one attempt. The payload is a JSON object; the result is any JSON value of up to 1 MiB. */
export type Handler<Payload, Result> = (ctx: Context, payload: Payload) => Result | Promise<Result>;

/** Wraps every attempt. It returns the attempt's result, usually that of `next()`. */
export type Middleware = (ctx: Context, next: () => Promise<unknown>) => unknown;

/** How workers run a task type, and the default options of its submits. */
export interface TaskDefinition extends Omit<TaskOptions, 'id'> {
  /** Concurrent attempts per worker, 1 to 10,000. Default: the worker's `slots`. */
  slots?: number;
  /** Runs each attempt in a reusable child process, which is killed if it does not stop. */
  process?: boolean;
}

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
}

interface Registration {
  handler: Handler<never, unknown>;
  slots: number | undefined;
  process: boolean;
}

/** A set of task types, with a client to submit them. Define everything before a worker starts. */
export class App {
  /** @internal */
  readonly types = new Map<string, Registration>();
  readonly #middleware: Middleware[] = [];
  readonly #submitHooks: ((spec: TaskSpec) => void)[] = [];
  #client!: Client;

  /** Sends no request. */
  constructor(options: ClientOptions = {}) {
    this.configure(options);
  }

  get client(): Client {
    return this.#client;
  }

  /** Replaces all connection options, for example in a test. Existing handles and workers keep the old ones. */
  configure(options: ClientOptions): void {
    this.#client = new Client(options);
    this.#client.connection.ownTypes = this.types;
    this.#client.connection.submitHooks = this.#submitHooks;
  }

  /** Defines a task type. Its name has 1 to 64 characters of `a-z`, `0-9`, `_`, `.` and `-`. */
  task<Payload extends object, Result>(taskType: string, handler: Handler<Payload, Result>): Task<Payload, Result>;
  task<Payload extends object, Result>(
    taskType: string,
    definition: TaskDefinition,
    handler: Handler<Payload, Result>,
  ): Task<Payload, Result>;
  task(
    taskType: string,
    second: TaskDefinition | Handler<object, unknown>,
    third?: Handler<object, unknown>,
  ): Task<object, unknown> {
    const [definition, handler] = typeof second === 'function' ? [{}, second] : [second, third];
    if (typeof taskType !== 'string' || !/^[a-z0-9_.-]{1,64}$/.test(taskType)) {
      throw new TypeError(`invalid task type ${inspect(taskType)}: use 1 to 64 characters of a-z, 0-9, _, . and -`);
    }
    if (typeof handler !== 'function' || (third && typeof second === 'function')) {
      throw new TypeError(`the last argument of task('${taskType}', ...) must be its handler`);
    }
    if (this.types.has(taskType)) throw new TypeError(`the task type '${taskType}' is already defined; rename one`);
    const { slots, process = false, ...defaults }: TaskDefinition = definition;
    if (slots !== undefined) checkSlots(slots);
    this.types.set(taskType, { handler, slots, process });
    return {
      taskType,
      submit: (payload, options) => this.#client.submit(taskType, payload, mergeOptions(defaults, options)),
      spec: (payload, options) => ({ ...mergeOptions(defaults, options), taskType, payload }),
    };
  }

  /** Adds middleware. The first one added is the outermost. */
  use(middleware: Middleware): void {
    this.#middleware.push(middleware);
  }

  /** Adds a function that may change each submitted task, such as its `context`. It runs inside the submit call. */
  beforeSubmit(hook: (spec: TaskSpec & { context: Record<string, string> }) => void): void {
    this.#submitHooks.push(hook as (spec: TaskSpec) => void);
  }

  /** @internal Runs the middleware and the handler. */
  async execute(ctx: Context): Promise<unknown> {
    const registration = this.types.get(ctx.taskType);
    if (!registration) throw new TypeError(`the app has no task type '${ctx.taskType}'; define it with app.task`);
    const call = async (index: number): Promise<unknown> => {
      const middleware = this.#middleware[index];
      return middleware ? middleware(ctx, () => call(index + 1)) : registration.handler(ctx, ctx.payload as never);
    };
    return call(0);
  }
}

/** @internal */
export function checkSlots(slots: number): void {
  if (!Number.isInteger(slots) || slots < 1 || slots > 10_000) {
    throw new RangeError(`slots is ${inspect(slots)}; give an integer from 1 to 10000`);
  }
}
