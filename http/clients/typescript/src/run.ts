// One attempt in this process: its context, and the calls of its middleware, handler and rollback.

import { AsyncLocalStorage } from 'node:async_hooks';
import { format, inspect } from 'node:util';
import type { App, Rollback } from './app';
import type { Assignment } from './attempt';
import { AttemptStoppedError, type Context, RetryAfterError, type StopReason } from './context';
import { NonRetryableError } from './errors';
import type { Report } from './executor';
import { encode } from './json';
import { logEntries, shorten } from './text';

const CONSOLE_LEVELS = { debug: 'debug', log: 'info', info: 'info', warn: 'warning', error: 'error' } as const;

const storage = new AsyncLocalStorage<Run>();
let capturing = false;

/** Returns the context of the attempt that the caller belongs to. Timers and sockets can outlive that attempt. */
export function currentContext(): Context | undefined {
  const run = storage.getStore();
  return run?.ended ? undefined : run?.ctx;
}

/** Copies what handlers write to the console to their task logs. */
function captureConsole(): void {
  capturing = true;
  for (const method of Object.keys(CONSOLE_LEVELS) as (keyof typeof CONSOLE_LEVELS)[]) {
    const original = console[method];
    console[method] = (...values: unknown[]) => {
      const ctx = currentContext();
      if (ctx) storage.exit(() => ctx.log(format(...values), { level: CONSOLE_LEVELS[method] }));
      original.apply(console, values);
    };
  }
}

class RunContext implements Context {
  readonly id;
  readonly attempt;
  readonly token;
  readonly taskType;
  readonly name;
  readonly subsystem;
  readonly priority;
  readonly tags;
  readonly payload;
  readonly context;
  readonly parents;
  readonly timeoutMs;
  readonly progress: Context['progress'];
  readonly log: Context['log'];
  readonly #run: Run;

  constructor(run: Run, assignment: Assignment, report: (report: Report) => void) {
    const { key } = assignment;
    this.#run = run;
    this.id = assignment.id;
    this.attempt = assignment.attempt;
    this.token = assignment.token;
    this.taskType = assignment.taskType;
    this.name = assignment.name;
    this.subsystem = assignment.subsystem;
    this.priority = assignment.priority;
    this.tags = assignment.tags;
    this.payload = assignment.payload;
    this.context = assignment.context;
    this.parents = assignment.parents;
    this.timeoutMs = assignment.timeoutMs;
    this.progress = (percent, message = '') => {
      const clamped = Math.min(Math.max(percent, 0), 100) || 0;
      report({ kind: 'progress', key, percent: clamped, message: shorten(String(message)) });
    };
    this.log = (message, { level = 'info', data } = {}) => {
      report({ kind: 'log', key, entries: logEntries(message, level, data) });
    };
  }

  get signal(): AbortSignal {
    return this.#run.signal;
  }
}

export class Run {
  readonly ctx: Context;
  ended = false;
  #controller: AbortController | undefined; // created on demand: it costs more than the rest of a short attempt
  #stale = false;
  #rollback: Rollback | undefined;

  /** `poll` delivers a stop that waits for the event loop. */
  constructor(
    assignment: Assignment,
    report: (report: Report) => void,
    private readonly poll: () => void = () => {},
  ) {
    this.ctx = new RunContext(this, assignment, report);
  }

  get signal(): AbortSignal {
    this.poll();
    this.#controller ??= new AbortController();
    return this.#controller.signal;
  }

  get stopped(): boolean {
    return this.#controller?.signal.aborted ?? false;
  }

  stop(reason: StopReason): void {
    this.#stale ||= reason === 'stale';
    this.#controller ??= new AbortController();
    this.#controller.abort(new AttemptStoppedError(reason));
  }

  /** Resolves with the result as JSON. */
  execute(app: App): Promise<string> {
    if (!capturing) captureConsole();
    return storage.run(this, async () => {
      try {
        this.#throwIfStopped();
        return encodeResult(await this.#call(app, 0));
      } catch (error) {
        await this.#undo(error);
        throw error;
      } finally {
        this.ended = true;
      }
    });
  }

  #throwIfStopped(): void {
    this.poll();
    this.#controller?.signal.throwIfAborted();
  }

  async #call(app: App, depth: number): Promise<unknown> {
    const { ctx } = this;
    const middleware = app.middleware[depth];
    if (middleware) return middleware(ctx, () => this.#call(app, depth + 1));
    const registration = app.types.get(ctx.taskType);
    if (!registration) throw new TypeError(`the app has no task type '${ctx.taskType}'; define it with app.task`);
    for (const handler of registration.handlers) {
      if (handler.canHandle && !(await handler.canHandle(ctx, ctx.payload))) continue;
      this.#rollback = handler.rollback?.bind(handler) ?? registration.rollback;
      const result = await handler.execute(ctx, ctx.payload);
      this.#throwIfStopped(); // the result may be partial
      return result;
    }
    throw new Error(`no handler of the task type '${ctx.taskType}' can handle this task`);
  }

  async #undo(error: unknown): Promise<void> {
    this.poll();
    if (this.#stale) return;
    try {
      await this.#rollback?.(this.ctx, error);
    } catch (failure) {
      const cause = new AggregateError([error, failure]);
      throw new NonRetryableError(`${describe(error)}; rollback failed: ${describe(failure)}`, { cause });
    }
  }
}

function encodeResult(result: unknown): string {
  try {
    return encode(result);
  } catch (cause) {
    throw new NonRetryableError(`the result is not JSON: ${describe(cause)}`, { cause });
  }
}

export function describe(error: unknown): string {
  if (error instanceof NonRetryableError || error instanceof RetryAfterError) return error.message;
  return error instanceof Error ? `${error.name}: ${error.message}` : inspect(error);
}
