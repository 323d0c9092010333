// Aids for tests and local development: a throwaway node, and running handlers or submits without one.

import './runtime-check';
import { type ChildProcess, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';
import { App } from './app';
import type { Assignment, Report } from './attempt';
import { Client } from './client';
import type { Parent } from './context';
import { NonRetryableError, OverwatchError } from './errors';
import { decode, encode } from './json';
import { checkOptions, type OptionNames } from './known-options';
import { type Completed, type Ending, MemorySteps, type Surroundings } from './memory-steps';
import { isError } from './realms';
import type { RecordedSubmit } from './recorder';
import { Run } from './run';
import { outputOf, readValue } from './schemas';
import { ReplayError, stemsFromRefusedCall } from './step-errors';
import { STRICT_MARK } from './step-strict';
import { forwardAbort } from './sync';
import { Transport } from './transport';
import type { LogLevel, Progress, TaskSpec, Unsettled } from './types';
import { fromJson, toJson } from './values';

export { type ExportedTask, exportTask, replayTask } from './replay-testing';
export type { RecordedSubmit };

const MAX_GENERATIONS = 1000;
const START_MS = 60_000;
const STOP_MS = 30_000;

export interface RunOptions {
  /** The earlier ones count as failed. Default: 1. */
  attempt?: number;
  parents?: readonly Parent[];
  /** Aborting it stops the attempt as a cancel does. */
  signal?: AbortSignal;
  onProgress?: (progress: Progress) => void;
  onLog?: (entry: { level: LogLevel; message: string; data?: unknown }) => void;
  /** Results of steps that count as finished, by name. Their functions do not run. */
  steps?: Record<string, unknown>;
  /**
   * The signals that the task has received: pairs of name and data in the order of arrival, or by name the data that
   * every wait gets. A wait for any other signal times out at once.
   */
  signals?: Record<string, unknown> | readonly (readonly [name: string, data: unknown])[];
  /** What `ctx.version` returns, by name. Default: the latest. */
  versions?: Record<string, number>;
  /** Stand-ins for the handlers of children, by task type. Other children run the app's handlers. */
  children?: Record<string, (payload: never) => unknown>;
  /** Called when a step, sleep, wait, child or undo has ended. A defer is reported as a step, and when it has run as an undo. */
  onStep?: Surroundings['onStep'];
  /** Called for each `ctx.publish`. */
  onPublish?: Surroundings['onPublish'];
  /** Called with what a node would list in `unsettled`, unless that is empty. */
  onUnsettled?: (unsettled: Unsettled[]) => void;
  /** Lets a task complete although it leaves something unsettled, such as a signal from the pairs in `signals`. */
  allowUnsettled?: boolean;
}

const RUN_OPTIONS: OptionNames<RunOptions> = {
  attempt: 1, parents: 1, signal: 1, onProgress: 1, onLog: 1, steps: 1, signals: 1, versions: 1, children: 1, onStep: 1, onPublish: 1,
  onUnsettled: 1, allowUnsettled: 1,
};

/**
 * Runs one attempt in this process, without a node. Resolves with its result or rejects with the handler's error. As in
 * a worker, middleware, `canHandle` and rollback run, and the payload and the result pass through JSON.
 * Sleeps and backoffs end at once, a child runs when it is submitted, and `continueAsNew` starts the handler again.
 * So do the signals that a task with `withSignal` leaves untaken; the result is that of the first task.
 * After a failure, the undos and defers run unless a node would hold the task. A handler that has stored steps and
 * completes is replayed once. The call rejects with `ReplayError` if the replay makes other calls, or if the task leaves
 * something unsettled. After a failure, the `stack` of the error names what is unsettled.
 */
export async function runTask<Result>(app: App, spec: TaskSpec<Result>, options: RunOptions = {}): Promise<Result> {
  checkOptions('runTask', options, RUN_OPTIONS);
  return (await readValue((await runToJson(app, spec, options)).result, 'result', outputOf(spec))) as Result;
}

async function runToJson(app: App, spec: TaskSpec, options: RunOptions): Promise<Completed> {
  const { attempt = 1, parents = [], signal, onProgress, onLog } = options;
  const { steps = {}, signals = {}, versions = {}, children = {}, onStep = () => {}, onPublish = () => {}, allowUnsettled } = options;
  const { taskType, id = randomUUID(), name = taskType, subsystem = 'core', priority = 'normal' } = spec;
  const { tags = [], context = {} } = spec;
  const fields = { id, attempt, taskType, name, subsystem, priority, tags, context, parents };
  const counts = { failedAttempts: attempt - 1, maxAttempts: spec.maxAttempts ?? spec.retry?.maxAttempts ?? 1 };
  const report = (message: Report) => {
    if (message.kind === 'progress') onProgress?.({ percent: message.percent, message: message.message });
    if (message.kind === 'log') for (const entry of message.entries) onLog?.(decode(entry) as never);
  };
  const runChild = async (child: TaskSpec) =>
    Object.hasOwn(children, child.taskType)
      ? { result: await children[child.taskType]?.(fromJson(child.payload ?? {}, 'payload') as never) }
      : runToJson(app, { ...child, context: { ...context, ...child.context } }, { children, allowUnsettled });
  const first = spec.withSignal ? [[spec.withSignal.name, spec.withSignal.data ?? null] as const] : [];
  const queued = [...first, ...(Array.isArray(signals) ? signals : Object.entries(signals))];
  let surroundings: Surroundings = {
    ...{ scope: id, steps, versions, runChild, onStep, onPublish, startMs: 0 },
    payload: decode(encode(toJson(spec.payload ?? {}, 'payload'))) as Record<string, unknown>,
    signals: queued,
    repeatsSignals: !Array.isArray(signals) && !first.length,
  };
  for (let generation = 0; ; generation++) {
    const store = new MemorySteps(surroundings);
    const claim = { key: id, token: `1.${attempt}`, timeoutMs: 1_800_000, resumed: true, onExhausted: spec.onExhausted };
    const assignment = { ...fields, ...claim, ...counts, payload: structuredClone(surroundings.payload) };
    const run = new Run({ ...assignment, rollbackOf: undefined }, report, store);
    const unlink = forwardAbort(signal, { abort: () => run.stop('cancelled') });
    const rollBack = () => new Run({ ...assignment, rollbackOf: id }, report, store).execute(app);
    const handsOver = () => first.length > 0 && !signal?.aborted && store.untakenSignals.length < queued.length;
    const runSuccessor = async () => {
      const [next, ...others] = handsOver() ? store.untakenSignals : [];
      if (!next) return;
      const successor = { ...spec, id: undefined, withSignal: { name: next[0], data: next[1] } };
      await runToJson(app, successor, { ...options, steps: {}, signals: others });
    };
    const describeUnsettled = (ending: Ending) => {
      const unsettled = store.unsettled(ending).filter(({ kind }) => kind !== 'signal' || !handsOver());
      if (unsettled.length) options.onUnsettled?.(unsettled);
      return unsettled.map(({ kind, name, count }) => `${kind} '${name}'${count > 1 ? ` (${count} times)` : ''}`).join(', ');
    };
    let result: string;
    try {
      result = await run.execute(app).finally(unlink);
    } catch (error) {
      const next = store.successor();
      if (next && generation < MAX_GENERATIONS) {
        surroundings = next;
        continue;
      }
      if (next) throw new NonRetryableError(`the task has continued as new ${MAX_GENERATIONS} times; let it end in a test`);
      const isFinal = error instanceof NonRetryableError && !stemsFromRefusedCall(error);
      const isHeld = run.steps.refusal !== undefined || run.steps.sparesUndos(error) || (spec.onExhausted === 'hold' && !isFinal);
      if (!isHeld || signal?.aborted) {
        const ending = signal?.aborted ? 'cancelled' : 'failed';
        const note = (failure: unknown) => noteUnsettled(failure, describeUnsettled(ending));
        await store.settle(ending, rollBack).catch((failure) => Promise.reject(note(failure)));
        note(error);
        await runSuccessor();
      }
      if (!run.steps.suspended) throw error;
      const missing = store.missingSignals.map((each) => `'${each}'`).join(' or ');
      throw new NonRetryableError(`the task would wait for the signal ${missing} forever; add it to signals`);
    }
    const hasSteps = run.steps.records.get('mark', STRICT_MARK) !== undefined;
    if (hasSteps) await checkReplay(app, { ...assignment, payload: structuredClone(surroundings.payload), rollbackOf: undefined }, store);
    const cause = await store.settle('completed', rollBack).catch((failure) => failure);
    const unsettled = describeUnsettled('completed');
    if (unsettled && hasSteps && !allowUnsettled) {
      const message = `the task has completed, but leaves unsettled: ${unsettled}; set allowUnsettled if that is intended`;
      if (store.unsettled('completed').some(({ kind }) => kind !== 'signal')) throw new ReplayError(message, { cause });
      process.emitWarning(message); // a test may queue more signals than it needs
    }
    await runSuccessor();
    return { result: decode(result), undo: store.hasUndos ? () => store.settle('failed', rollBack) : undefined };
  }
}

/** The error keeps its message, with which a test may compare it. */
function noteUnsettled(error: unknown, unsettled: string): unknown {
  if (unsettled && isError(error)) Reflect.set(error, 'stack', `${error.stack}\nThe task leaves unsettled: ${unsettled}`);
  return error;
}

async function checkReplay(app: App, assignment: Assignment, store: MemorySteps): Promise<void> {
  const replay = new Run(assignment, () => {}, store);
  const differences = await replay.findDifferences(app, 'whole');
  if (!differences.length) return;
  throw new ReplayError(`a replay takes another path: ${differences.join('; ')}; read values that can change inside a step`);
}

/**
 * Awaits `action`, and resolves with what the app or client has submitted in that time, also in workflows and through an
 * outbox. No task is sent or runs, no worker starts, and calls that need a node reject.
 */
export async function recordSubmits(source: App | Client, action: () => unknown): Promise<RecordedSubmit[]> {
  const client = source instanceof App ? source.client : source;
  if (!(client instanceof Client)) throw new TypeError(`recordSubmits needs an App or a Client, not ${inspect(source, { depth: 0 })}`);
  if (typeof action !== 'function') throw new TypeError(`action is ${inspect(action)}; give a function that runs the code under test`);
  return client.recorder.record(action);
}

export interface LocalNodeOptions {
  /** Added to `overwatch start`. */
  args?: readonly string[];
  /** Default: `OVERWATCH_BINARY`, else the program in the package `@overwatch/node`, else `overwatch` on the PATH. */
  binary?: string;
  /** Default: a temporary directory that is deleted when the node stops. */
  dataDir?: string;
}

const NODE_OPTIONS: OptionNames<LocalNodeOptions> = { args: 1, binary: 1, dataDir: 1 };

function installedBinary(): string {
  try {
    return require.resolve('@overwatch/node/bin/overwatch', { paths: [process.cwd(), __dirname] });
  } catch {
    return 'overwatch'; // the package is optional
  }
}

/** The nodes to kill if the process exits without stopping them. */
const leftovers = new Set<() => void>();
process.on('exit', () => {
  for (const kill of leftovers) kill();
});

/** A node on a free loopback port. Its built-in periodic tasks are disabled. */
export class LocalNode {
  private constructor(
    readonly url: string,
    /** The id of the node's process. */
    readonly pid: number,
    /** Shuts the node down and waits for it. It may be called again. */
    readonly stop: () => Promise<void>,
  ) {}

  /** Resolves when the node is ready. Rejects with the node's output if it does not start. */
  static async start(options: LocalNodeOptions = {}): Promise<LocalNode> {
    checkOptions('LocalNode.start', options, NODE_OPTIONS);
    const { args = [], binary, dataDir } = options;
    const program = binary ?? (process.env.OVERWATCH_BINARY || installedBinary());
    const scratch = mkdtempSync(join(tmpdir(), 'overwatch-'));
    const log = join(scratch, 'output');
    const given = args.map((argument) => argument.split('=')[0]);
    const data = dataDir ?? join(scratch, 'data');
    const defaults = Object.entries({ '--data-dir': data, '--http': '127.0.0.1:0', '--generation-interval': '0s' });
    const child = launch(program, [...defaults.filter(([name]) => !given.includes(name)).flat(), ...args], log);
    let failure: string | undefined;
    const exited = new Promise<string>((resolve) => {
      child.on('exit', (code, signal) => resolve(`it exited with ${signal ?? code}`));
      child.on('error', (error) => resolve(`${error.message}; install Overwatch or set OVERWATCH_BINARY`));
    }).then((why) => {
      failure = why;
    });
    const discard = () => {
      child.kill('SIGKILL');
      rmSync(scratch, { recursive: true, force: true, maxRetries: 3 });
      leftovers.delete(discard);
    };
    leftovers.add(discard);
    const stop = async () => {
      child.kill(dataDir ? 'SIGTERM' : 'SIGKILL'); // only data that is kept needs a graceful shutdown
      const timer = setTimeout(() => child.kill('SIGKILL'), STOP_MS);
      await exited;
      clearTimeout(timer);
      discard();
    };
    for (const deadline = performance.now() + START_MS; !failure && performance.now() < deadline; await sleep(25)) {
      // Plain HTTP works on loopback even if the node has a certificate.
      const address = /"listening".*?"https?:\/\/([^"]+)"/.exec(readFileSync(log, 'utf8'))?.[1];
      if (address && child.pid && (await isReady(`http://${address}`))) {
        return new LocalNode(`http://${address}`, child.pid, stop);
      }
    }
    const output = readFileSync(log, 'utf8').slice(-2000);
    const message = `the node did not start: ${failure ?? 'not ready after 60 s'}\n${output}`;
    await stop();
    throw new OverwatchError(message.trim());
  }
}

function launch(program: string, args: string[], log: string): ChildProcess {
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('OVERWATCH_')));
  const output = openSync(log, 'w');
  try {
    return spawn(program, ['start', ...args], { env, stdio: ['ignore', output, output] });
  } finally {
    closeSync(output);
  }
}

function isReady(url: string): Promise<boolean> {
  const node = new Transport({ urls: [url], key: '', ca: undefined, timeoutMs: 5000 });
  return node.request('GET', '/health/ready', { retry: false }).then(
    () => true,
    () => false,
  );
}
