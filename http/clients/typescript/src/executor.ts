// Runs handlers on this thread's event loop, as the supervisor commands.

import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { App } from './app';
import { type Assignment, type Command, type Outcome, type Report, TOO_OLD } from './attempt';
import type { Connection } from './connection';
import { AttemptStoppedError, describe, describeFully, RetryAfterError, type StopReason } from './context';
import { ApiError, NonRetryableError } from './errors';
import type { Thrown } from './failure-log';
import { pathOf } from './fields';
import { isError } from './realms';
import { Run, type RunHost } from './run';
import { noteUnsettledCalls, watchForStalls } from './step-stalls';
import { StepWriter } from './step-writer';
import { TransientMap } from './transient-map';
import { WaitingRuns } from './waiting-runs';

const REFUSAL_MS = 1000; // so that a task is not claimed again at once

export class Executor {
  readonly #running = new TransientMap<string, Run>();
  readonly #waiting = new WaitingRuns();
  readonly #stallTimer = watchForStalls(this.#running);
  readonly #steps: StepWriter;
  readonly #host: RunHost;
  #hasRefused = false;

  /** `poll` delivers the commands that wait for the event loop. `thrown` gets the errors of failed attempts, by key. */
  constructor(
    private readonly app: App,
    private readonly connection: Connection,
    private readonly report: (report: Report) => void,
    poll = () => {},
    private readonly thrown?: Map<string, Thrown>,
  ) {
    this.#steps = new StepWriter(connection);
    this.#host = { poll, readIsLast: (id) => this.#readIsLast(id) };
  }

  /** Those that run and have not been stopped. */
  get assignments(): Assignment[] {
    return [...this.#running.values()].filter((run) => !run.stopped).map((run) => run.steps.records.assignment);
  }

  get idle(): boolean {
    return this.#running.size === 0;
  }

  receive(command: Command): void {
    if (command.kind === 'stop') {
      this.#running.get(command.key)?.stop(command.reason);
      return;
    }
    if (command.kind === 'drain') {
      for (const run of this.#running.values()) run.drain.begin(command.timeoutMs);
      return;
    }
    // It must not start inside the code that polls. Beside others it needs a turn of its own, or it delays an outcome.
    const alone = this.idle && command.assignments.length === 1;
    for (const assignment of command.assignments) {
      if (assignment.isTooOld) {
        this.#refuse(assignment.key);
        continue;
      }
      assignment.pins &&= this.app.types.get(assignment.taskType)?.pin;
      const waiting = this.#waiting.take(assignment);
      const run = waiting ?? this.#newRun(assignment);
      this.#running.set(assignment.key, run);
      const execute = () => (waiting ? this.#continue(assignment, run) : this.#execute(assignment.key, run));
      if (alone) void Promise.resolve().then(execute);
      else setImmediate(execute);
    }
  }

  stopAll(reason: StopReason): void {
    for (const run of this.#running.values()) run.stop(reason);
    this.#waiting.clear();
    clearInterval(this.#stallTimer);
  }

  /** If the task cannot be read, as with a key of the role `worker`, the claim's count stands. */
  #readIsLast(id: string): Promise<boolean> {
    type Counts = { failed_attempts: number; retry: { max_attempts: number } };
    const isLast = (task: Counts) => task.failed_attempts + 1 >= task.retry.max_attempts;
    return this.connection.bodyOf<Counts>('GET', pathOf('tasks', id)).then(isLast, () => true);
  }

  #refuse(key: string): void {
    setTimeout(() => this.report({ kind: 'end', key, outcome: { released: true } }), REFUSAL_MS);
    if (!this.#hasRefused) queueMicrotask(() => this.connection.onError(new ApiError(`tasks return to the queue: ${TOO_OLD}`, 'unsupported')));
    this.#hasRefused = true;
  }

  #newRun(assignment: Assignment): Run {
    return new Run(assignment, this.report, this.#steps, this.#host);
  }

  async #continue(assignment: Assignment, waiting: Run): Promise<void> {
    const run = (await waiting.continueAs(assignment)) ? waiting : this.#newRun(assignment);
    run.drain = waiting.drain;
    if (waiting.stopped) run.stop((waiting.signal.reason as AttemptStoppedError).reason);
    this.#running.set(assignment.key, run);
    return this.#execute(assignment.key, run);
  }

  async #execute(key: string, run: Run): Promise<void> {
    const startedAt = performance.now();
    let outcome: Outcome;
    try {
      outcome = { result: await run.execute(this.app) };
    } catch (error) {
      if (!run.steps.suspended) outcome = failureOf(run, error);
      else outcome = run.drain.hasPostponed ? { released: true } : { suspended: true };
      if ('message' in outcome) {
        outcome.tookSignal = run.steps.tookSignal;
        this.thrown?.set(key, { error, scope: run.failureScope });
      }
      if (run.steps.suspended && run.canContinue) this.#waiting.keep(run);
    }
    outcome.seconds = (performance.now() - startedAt) / 1000;
    this.#running.delete(key);
    noteUnsettledCalls(run);
    this.report({ kind: 'end', key, outcome });
  }
}

/** Logs the error that has ended an attempt, and returns the outcome. */
function failureOf(run: Run, error: unknown): Outcome {
  let terms: { retryable: boolean; retryAfterMs?: number };
  try {
    const cause = run.stopped && isError(error) && error.name === 'AbortError' ? error.cause : error;
    if (cause instanceof AttemptStoppedError && run.stopped) return { message: `stopped: ${cause.reason}`, retryable: true };
    if (error instanceof RetryAfterError && run.holdsLimit && !run.stopped) {
      run.log(`released until the hold of its limit ends: ${describe(error)}`, 'warning');
      return { released: true };
    }
    terms = { retryable: !(error instanceof NonRetryableError), retryAfterMs: error instanceof RetryAfterError ? error.delayMs : undefined };
  } catch {
    terms = { retryable: true }; // a getter or a proxy has thrown
  }
  const trace = describeFully(error);
  run.log(trace, 'error');
  return { message: describe(error), trace, ...terms };
}

export function moduleUrl(module: string | URL): string {
  return module instanceof URL || module.startsWith('file:') ? String(module) : pathToFileURL(resolve(module)).href;
}

/** Returns the module's export `app`, or its default export. */
export async function importApp(url: string): Promise<App> {
  const exported = await import(url);
  const app = [exported.app, exported.default, exported.default?.app].find((value) => value instanceof App);
  if (!app) throw new TypeError(`${url} exports no App; add: export const app = new App()`);
  return app;
}
