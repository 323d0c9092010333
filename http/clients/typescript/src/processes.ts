// The child processes of task types with `process: true`. Each runs one attempt at a time and is then reused.

import { type ChildProcess, fork } from 'node:child_process';
import type { Assignment, Command, Report } from './attempt';
import type { StopReason } from './context';
import { childFile } from './own-files';
import { logEntries } from './text';
import type { Settings } from './transport';

/**
 * A child sends `ready` once it has imported the app, and then gets the worker's `Settings`. It sends `crashed` before
 * it exits on an uncaught error.
 */
export type FromChild = Report | { kind: 'ready' } | { kind: 'crashed'; message: string; trace: string };

/** Set in a child, so that an app module that starts a worker on import fails instead of forking without end. */
export const CHILD_MARK = Symbol.for('overwatch.child');

export const MOST_START_MS = 600_000; // then the attempts of a child that is not ready end by their timeouts

interface Child {
  process: ChildProcess;
  /** Resolves when it can receive commands. */
  ready: Promise<void>;
  /** When it was created, until it is ready. */
  startingSince: number | undefined;
  exited: Promise<void>;
  key?: string;
  /** It is about to exit, so it gets no more attempts. */
  doomed?: string;
  /** Of the error with which it has crashed. */
  trace?: string;
}

export class ProcessPool {
  readonly #children = new Set<Child>();

  constructor(
    private readonly module: string,
    private readonly execArgv: string[],
    private readonly settings: Settings,
    private readonly report: (report: Report) => void,
  ) {}

  /** Returns whether the attempt has to wait for its child to start. */
  run(assignment: Assignment): boolean {
    const idle = [...this.#children].filter(({ key, doomed }) => !key && !doomed);
    const child = idle.find(({ startingSince }) => startingSince === undefined) ?? idle[0] ?? this.#start();
    child.key = assignment.key;
    void child.ready.then(() => child.key === assignment.key && child.process.send({ kind: 'run', assignments: [assignment] } satisfies Command, () => {}));
    return child.startingSince !== undefined;
  }

  /** Takes the attempt from a child that is still starting, and which goes on with that. Returns whether it has. */
  takeBack(key: string): boolean {
    const child = this.#children.values().find((each) => each.key === key);
    if (child?.startingSince === undefined || performance.now() - child.startingSince > MOST_START_MS) return false;
    child.key = undefined;
    return true;
  }

  stop(key: string, reason: StopReason): void {
    for (const child of this.#children) if (child.key === key) this.#send(child, { kind: 'stop', key, reason });
  }

  drain(timeoutMs: number): void {
    for (const child of this.#children) this.#send(child, { kind: 'drain', timeoutMs });
  }

  kill(key: string): void {
    for (const child of this.#children) if (child.key === key) kill(child);
  }

  async close(): Promise<void> {
    for (const child of this.#children) kill(child);
    await Promise.all([...this.#children].map((child) => child.exited));
  }

  #send(child: Child, command: Command | Settings): void {
    void child.ready.then(() => child.process.send(command, () => {})); // a failure is reported by the child's exit
  }

  #start(): Child {
    // Its own process group: Ctrl-C does not reach it, and a kill includes the programs that the handler started.
    const started = fork(childFile(), [this.module, String(process.pid)], {
      execArgv: this.execArgv,
      serialization: 'advanced',
      detached: true,
      stdio: ['ignore', 1, 2, 'ipc'],
    });
    const ready = new Promise<void>((resolve) => {
      started.on('message', (message: FromChild) => {
        if (message?.kind !== 'ready') return this.#receive(child, message);
        child.startingSince = undefined;
        return resolve();
      });
    });
    const exited = new Promise<string>((resolve) => {
      started.on('close', (code, signal) => resolve(signal ? `was killed by ${signal}` : `exited with code ${code}`));
      started.on('error', (error) => resolve(`failed: ${error.message}`));
    }).then((how) => {
      const message = child.doomed ?? `the handler's process ${how}`;
      kill(child);
      this.#children.delete(child);
      if (child.key) this.report({ kind: 'end', key: child.key, outcome: { message, retryable: true, trace: child.trace } });
    });
    const child: Child = { process: started, ready, startingSince: performance.now(), exited };
    this.#children.add(child);
    this.#send(child, this.settings);
    return child;
  }

  #receive(child: Child, message: FromChild): void {
    switch (message?.kind) { // a handler's libraries may send messages of their own
      case 'crashed':
        child.doomed = `the handler's process crashed: ${message.message}`;
        child.trace = message.trace;
        this.report({ kind: 'log', key: child.key ?? 'of an idle process', entries: logEntries(message.trace, 'error') });
        break;
      case 'end':
        child.key = undefined;
        this.report(message);
        break;
      case 'log':
      case 'progress':
        this.report(message);
    }
  }
}

function kill(child: Child): void {
  child.doomed ??= "the handler's process was killed";
  if (child.process.pid === undefined) return;
  try {
    process.kill(-child.process.pid, 'SIGKILL');
  } catch {
    child.process.kill('SIGKILL'); // the group is gone, or the platform has none
  }
}
