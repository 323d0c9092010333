// One attempt in this process: its log, and the calls of its middleware, handler and rollback.

import { AsyncResource } from 'node:async_hooks';
import { format } from 'node:util';
import type { App, Rollback } from './app';
import type { Assignment, AttemptCounts, Report } from './attempt';
import { AttemptStoppedError, describe, type StopReason, SuspendedError } from './context';
import { type SignalWaits, scopes } from './current';
import { NonRetryableError } from './errors';
import { decode, encode } from './json';
import { type ContextHost, createContext, type RunContext } from './run-context';
import { Drain } from './step-drain';
import type { StoredRun } from './step-dry-runs';
import { observeRaces } from './step-races';
import type { StepHost, StepStore } from './step-records';
import { Steps } from './steps';
import { logEntries, shorten } from './text';
import type { LogLevel } from './types';
import { toJson } from './values';

const CONSOLE_LEVELS = { debug: 'debug', log: 'info', info: 'info', warn: 'warning', error: 'error' } as const;

const KEEP_ALIVE_RECORDS = 32; // a shorter history costs little to replay

let installed = false;
/** `TOPIC TASK_TYPE` of the warnings that this process has logged. */
const advised = new Set<string>();

/** Copies what handlers write to the console to their task logs. */
function captureConsole(): void {
  for (const method of Object.keys(CONSOLE_LEVELS) as (keyof typeof CONSOLE_LEVELS)[]) {
    const original = console[method];
    console[method] = (...values: unknown[]) => {
      const run = scopes.getStore()?.run as Run | undefined;
      if (run && !run.ended && !run.steps.replaying) scopes.exit(() => run.append(format(...values), { level: CONSOLE_LEVELS[method] }));
      original.apply(console, values);
    };
  }
}

/** What an attempt needs of its worker. */
export interface RunHost {
  /** Delivers a stop that waits for the event loop. */
  poll(): void;
  /** Reads whether a failure of the running attempt uses up the task's attempts. */
  readIsLast(taskId: string): Promise<boolean>;
}

const NO_WORKER: RunHost = { poll() {}, readIsLast: async () => true };

export class Run implements StepHost, ContextHost {
  readonly ctx: RunContext;
  readonly steps: Steps;
  drain = new Drain();
  ended = false;
  signalWaits: SignalWaits | undefined;
  /** Whether this attempt has held one of its task's limits. */
  holdsLimit = false;
  /** Once the handler has failed: the asynchronous context that middleware gave it. */
  failureScope: AsyncResource | undefined;
  #app: App | undefined;
  /** Replaces the run of the handler, for a replay in a test. */
  #rehearse: ((handler: () => unknown) => Promise<unknown>) | undefined;
  #controller: AbortController | undefined; // created on demand: it costs more than the rest of a short attempt
  #stale = false;
  /** Whether the application has taken a signal, or got an error that a stop has shaped. */
  #maySeeStop = false;
  /** The handler that an earlier attempt has started, and when. */
  #started: { execute: () => unknown; at: number } | undefined;
  #rollback: Rollback | undefined;
  /** It is parsed last, so that the payloads of a large claim do not all survive a garbage collection. */
  #unparsedPayload: string | undefined;

  constructor(
    assignment: Assignment,
    private readonly report: (report: Report) => void,
    store: StepStore,
    private readonly worker = NO_WORKER,
  ) {
    this.steps = new Steps(this, assignment, store);
    this.ctx = createContext(this, assignment);
    if (typeof assignment.payload === 'string') this.#unparsedPayload = assignment.payload;
  }

  get signal(): AbortSignal {
    this.worker.poll();
    this.#controller ??= new AbortController();
    return this.#controller.signal;
  }

  get counts(): AttemptCounts {
    return this.steps.records.assignment;
  }

  get stopped(): boolean {
    return this.#controller?.signal.aborted ?? false;
  }

  /** A handler that cannot have seen a shutdown's stop has done all of its work, so that is not repeated. */
  get discardsResult(): boolean {
    return this.stopped && (this.#maySeeStop || this.#stale || this.#controller?.signal.reason.reason !== 'shutdown');
  }

  revealStop(): void {
    this.#maySeeStop = true;
  }

  stop(reason: StopReason): void {
    this.#stale ||= reason === 'stale';
    this.#controller ??= new AbortController();
    this.#controller.abort(new AttemptStoppedError(reason));
  }

  get place(): string | undefined {
    const scope = scopes.getStore();
    return scope?.run === this ? scope.place : undefined;
  }

  within<T>(place: string | undefined, action: () => T, key?: string): T {
    return scopes.run({ run: this, place, key }, action);
  }

  progress(percent: number, message = ''): void {
    const clamped = Math.min(Math.max(percent, 0), 100) || 0;
    this.report({ kind: 'progress', key: this.steps.records.assignment.key, percent: clamped, message: shorten(String(message)) });
  }

  /** Adds a line to the task log, also during a replay. */
  append(message: string, { level = 'info', data }: { level?: LogLevel; data?: unknown } = {}): void {
    this.report({ kind: 'log', key: this.steps.records.assignment.key, entries: logEntries(message, level, data) });
  }

  /** Middleware may wrap `ctx.log`, for example to redact it, or give that name to a logger of its own. */
  log(message: string, level: LogLevel): void {
    if (typeof this.ctx.log === 'function') this.ctx.log(message, { level });
    else this.append(message, { level });
  }

  advise(topic: string, message: string): void {
    const { taskType } = this.ctx;
    if (this.ended || this.#rehearse || advised.has(`${topic} ${taskType}`)) return;
    advised.add(`${topic} ${taskType}`);
    this.append(message, { level: 'warning' });
    scopes.exit(() => this.#app?.client.connection.onWarning(`task type '${taskType}': ${message}`));
  }

  /** Whether its handler waits and can go on. What that has set up, such as a login, gets no older than in one attempt. */
  get canContinue(): boolean {
    const isYoung = this.#started !== undefined && performance.now() - this.#started.at < this.ctx.timeoutMs;
    return isYoung && !this.stopped && this.steps.canContinue;
  }

  /** Takes over a later attempt of the suspended task. Resolves with false if that needs a replay in a new run. */
  async continueAs(assignment: Assignment): Promise<boolean> {
    const { attempt, token, timeoutMs } = assignment;
    Object.assign(this.ctx, { attempt, token, timeoutMs });
    this.holdsLimit = false;
    const canContinue = await this.steps.catchUp(assignment).catch(() => false); // the replay reports the error
    this.ended = !canContinue;
    return canContinue;
  }

  /** Resolves with the result as JSON. Rejects with `SuspendedError` if the task suspends. */
  execute(app: App): Promise<string> {
    this.#app = app;
    if (!installed) {
      installed = true;
      captureConsole();
      observeRaces();
    }
    return this.within('middleware, canHandle or a rollback hook', async () => {
      try {
        this.throwIfStopped();
        if (this.#unparsedPayload) this.ctx.payload = decode(this.#unparsedPayload) as RunContext['payload'];
        this.#unparsedPayload = undefined;
        if (this.ctx.rollingBack) this.ctx.payload = await this.steps.records.load();
        const result = await this.#call(app, 0);
        this.steps.abandonCalls(); // middleware may have caught the handler's error
        if (this.steps.suspended) throw new SuspendedError(); // middleware has caught it
        if (this.steps.refusal) throw this.steps.refusal;
        const json = encodeResult(result);
        const cleanup = this.steps.runDefers();
        if (cleanup) await cleanup;
        return json;
      } catch (error) {
        if (this.steps.suspended) throw new SuspendedError();
        this.steps.abandonCalls();
        const { refusal } = this.steps;
        if (!this.#rehearse && !(await this.steps.holdIfMistaken(error, () => this.#isLastAttempt()))) await this.#undo(refusal ?? error);
        throw refusal ?? error;
      } finally {
        this.ended = true;
      }
    });
  }

  /** Replays the handler, with its middleware, and describes how it differs from the stored steps. */
  async findDifferences(app: App, stored: StoredRun): Promise<string[]> {
    let differences: string[] | undefined;
    this.#rehearse = async (handler) => {
      differences = await this.steps.findDifferences(handler, stored);
    };
    // Middleware may fail on the missing result.
    await this.execute(app).catch((error) => differences ?? Promise.reject(error));
    return differences ?? ['the middleware did not call the handler'];
  }

  throwIfStopped(): void {
    this.worker.poll();
    if (this.stopped) this.revealStop();
    this.#controller?.signal.throwIfAborted();
  }

  async #call(app: App, depth: number): Promise<unknown> {
    const { ctx } = this;
    const middleware = app.middleware[depth];
    if (middleware) return middleware(ctx, () => this.#call(app, depth + 1));
    const registration = app.types.get(ctx.taskType);
    if (!registration) throw new TypeError(`the app has no task type '${ctx.taskType}'; define it with app.task`);
    const { keepAlive } = registration;
    // Middleware may give each attempt resources of its own, which a handler from an earlier attempt would not see.
    if (keepAlive ?? !app.middleware.length) this.steps.continuesFrom = keepAlive ? 0 : KEEP_ALIVE_RECORDS;
    if (this.#started && this.steps.canContinue) return this.#runHandler(this.#started.execute);
    for (const handler of registration.handlers) {
      if (handler.canHandle && !(await handler.canHandle(ctx, ctx.payload))) continue;
      const execute = () => handler.execute(ctx, ctx.payload);
      if (this.#rehearse) return this.#rehearse(execute);
      const rollback = handler.rollback?.bind(handler) ?? registration.rollback;
      if (ctx.rollingBack) {
        await this.steps.runOwedHook(rollback && ((error) => rollback(ctx, error)));
        return this.steps.rollBack(execute);
      }
      this.#rollback = rollback;
      this.steps.hasHook = rollback !== undefined;
      this.#started = { execute, at: performance.now() };
      return this.#runHandler(execute);
    }
    throw new Error(`no handler of the task type '${ctx.taskType}' can handle this task`);
  }

  async #runHandler(execute: () => unknown): Promise<unknown> {
    try {
      const result = await this.steps.runHandler(execute, this.ctx);
      this.worker.poll();
      if (this.discardsResult) this.throwIfStopped();
      return result;
    } catch (error) {
      if (!this.steps.suspended) this.failureScope = new AsyncResource('overwatch.Failure');
      throw error;
    }
  }

  /** For an attempt that is the last by its claim. An entity's count begins anew with each message. */
  async #isLastAttempt(): Promise<boolean> {
    const { id, failedAttempts } = this.steps.records.assignment;
    return !(failedAttempts && this.steps.tookSignal) || this.worker.readIsLast(id);
  }

  async #undo(error: unknown): Promise<void> {
    this.worker.poll();
    if (this.#stale || !this.#rollback) return;
    try {
      await this.#rollback(this.ctx, error);
    } catch (failure) {
      await this.steps.reportRollback({ error: failure });
      const cause = new AggregateError([error, failure]);
      throw new NonRetryableError(`${describe(error)}; rollback failed: ${describe(failure)}`, { cause });
    }
    await this.steps.reportRollback();
  }
}

function encodeResult(result: unknown): string {
  try {
    return encode(toJson(result, 'result'));
  } catch (cause) {
    throw new NonRetryableError(`the result is not JSON: ${describe(cause)}`, { cause });
  }
}
