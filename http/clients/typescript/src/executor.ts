// Runs handlers on this thread's event loop, as the supervisor commands.

import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { inspect } from 'node:util';
import { App } from './app';
import { AttemptStoppedError, type Context, type StopReason } from './context';
import { NonRetryableError } from './errors';
import { encode } from './json';
import type { Assignment, Outcome } from './protocol';
import { logEntries, shorten } from './text';

export type Command = { kind: 'run'; assignments: Assignment[] } | { kind: 'stop'; key: string; reason: StopReason };

export type Report =
  | { kind: 'log'; key: string; entries: string[] }
  | { kind: 'progress'; key: string; percent: number; message: string }
  | { kind: 'end'; key: string; outcome: Outcome };

/** `signal` is called each time the handler reads `ctx.signal`. */
export function createContext(
  { key, ...fields }: Assignment,
  report: (report: Report) => void,
  signal: () => AbortSignal,
): Context {
  return {
    ...fields,
    get signal() {
      return signal();
    },
    progress(percent, message = '') {
      const clamped = Math.min(Math.max(percent, 0), 100) || 0;
      report({ kind: 'progress', key, percent: clamped, message: shorten(String(message)) });
    },
    log(message, { level = 'info', data } = {}) {
      report({ kind: 'log', key, entries: logEntries(message, level, data) });
    },
  };
}

export class Executor {
  readonly #running = new Map<string, AbortController>();

  /** `poll` delivers the commands that wait for the event loop. */
  constructor(
    private readonly app: App,
    private readonly report: (report: Report) => void,
    private readonly poll: () => void = () => {},
  ) {}

  receive(command: Command): void {
    if (command.kind === 'stop') this.#running.get(command.key)?.abort(new AttemptStoppedError(command.reason));
    else for (const assignment of command.assignments) void this.#run(assignment);
  }

  stopAll(reason: StopReason): void {
    for (const key of this.#running.keys()) this.receive({ kind: 'stop', key, reason });
  }

  async #run(assignment: Assignment): Promise<void> {
    const { key } = assignment;
    const controller = new AbortController();
    this.#running.set(key, controller);
    const ctx = createContext(assignment, this.report, () => {
      this.poll();
      return controller.signal;
    });
    // A turn of its own: it must not start inside the handler that polls, nor delay the outcome of the one before.
    await new Promise(setImmediate);
    const startedAt = performance.now();
    let outcome: Outcome;
    try {
      ctx.signal.throwIfAborted();
      outcome = { result: encodeResult(await this.app.execute(ctx)) };
    } catch (error) {
      const cause = error instanceof Error && error.name === 'AbortError' ? error.cause : error;
      if (!(cause instanceof AttemptStoppedError && controller.signal.aborted)) {
        ctx.log(inspect(error), { level: 'error' });
      }
      outcome = { message: describe(error), retryable: !(error instanceof NonRetryableError) };
    }
    outcome.seconds = (performance.now() - startedAt) / 1000;
    this.#running.delete(key);
    this.report({ kind: 'end', key, outcome });
  }
}

export function encodeResult(result: unknown): string {
  try {
    return encode(result);
  } catch (cause) {
    throw new NonRetryableError(`the result is not JSON: ${describe(cause)}`, { cause });
  }
}

function describe(error: unknown): string {
  if (error instanceof NonRetryableError) return error.message;
  return error instanceof Error ? `${error.name}: ${error.message}` : inspect(error);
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
