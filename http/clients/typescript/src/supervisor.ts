// The worker's background thread. It talks to the cluster and owns the child processes, so that heartbeats, leases and
// kills do not depend on the event loop that runs handlers.

import { type MessagePort, workerData } from 'node:worker_threads';
import { type Attempt, type Command, type Failure, type Outcome, packAssignments, type Report } from './attempt';
import type { StopReason } from './context';
import type { DirectEnd, DirectTerms } from './direct';
import type { ApiError, Problem } from './errors';
import { MOST_START_MS, ProcessPool } from './processes';
import { type Identity, NOT_STARTED, Session, type SessionListener } from './protocol';
import { SharedResults } from './shared-results';
import { TransientMap } from './transient-map';
import type { Settings } from './transport';
import { PINNING_NEEDS_UPGRADE } from './worker-version';

const KILL_MS = 3000; // from a stop until a child process is killed
const DETACH_MS = 9000; // from a stop until a handler loses its slot; a node waits 10 s
const CHILD_WAIT_SHARE = 0.5; // of its timeout, for which an attempt waits for its child process to start
const COLLECT_MS = 100; // between checks for results that a blocked event loop cannot announce
const FLUSH_MS = 10_000; // for the last outcomes at shutdown

export interface SupervisorConfig {
  port: MessagePort;
  /** Of `SharedResults`. */
  results: SharedArrayBuffer;
  settings: Settings;
  identity: Identity;
  /** Whether the worker has a version, and a handler that asks for pinning. */
  pins: boolean;
  processTypes: string[];
  module: string;
  execArgv: string[];
  drainTimeoutMs: number;
}

export type ToSupervisor = Report | { kind: 'drain'; now: boolean } | { kind: 'direct'; end: DirectEnd } | 'results';

export type FromSupervisor =
  | Exclude<Command, { kind: 'run' }>
  | { kind: 'packed'; assignments: unknown[]; terms: DirectTerms | undefined }
  | { kind: 'started' }
  | { kind: 'error'; key: string; failure?: Failure }
  | { kind: 'warning'; message: string }
  | { kind: 'notice'; message: string }
  | { kind: 'refused'; problem: Problem };

class Supervisor implements SessionListener {
  readonly #running = new TransientMap<string, { attempt: Attempt; timer?: NodeJS.Timeout }>();
  readonly #processTypes: Set<string>;
  readonly #session: Session;
  readonly #processes: ProcessPool;
  readonly #results: SharedResults;
  /** The task type of the event loop's own requests. */
  readonly #directType: string;
  #collectedAt = performance.now();
  #draining = false;
  #expectsPinning: boolean;

  constructor(private readonly config: SupervisorConfig) {
    this.#processTypes = new Set(config.processTypes);
    this.#expectsPinning = config.pins;
    this.#session = new Session(config.settings, config.identity, this);
    this.#processes = new ProcessPool(config.module, config.execArgv, config.settings, (x) => this.#receive(x));
    this.#results = new SharedResults(config.results);
    this.#directType = Object.keys(config.identity.types).find((type) => !this.#processTypes.has(type)) ?? '';
    config.port.on('message', (message: ToSupervisor) => this.#handle(message));
    setInterval(() => this.#collectResults(), COLLECT_MS);
  }

  async start(): Promise<void> {
    try {
      await this.#session.start();
      if (!this.#draining) this.#post({ kind: 'started' });
    } catch (error) {
      const { code, message, errors } = error as ApiError;
      this.#post({ kind: 'refused', problem: { code, message, errors } });
      this.#drain(false);
    }
  }

  onWarning(message: string): void {
    this.#post({ kind: 'warning', message });
  }

  onInterruption(message: string): void {
    this.#post({ kind: 'notice', message });
  }

  onNoPinning(): void {
    if (this.#expectsPinning) this.#post({ kind: 'notice', message: PINNING_NEEDS_UPGRADE });
    this.#expectsPinning = false;
  }

  onError({ assignment: { key }, failure }: Attempt): void {
    this.#post({ kind: 'error', key, failure });
  }

  onPoisoned(failure: Failure): void {
    this.#post({ kind: 'error', key: '', failure });
  }

  onAttempts(attempts: Attempt[], begun: boolean): void {
    const assignments = [];
    for (const attempt of attempts) {
      this.#running.set(attempt.assignment.key, { attempt });
      if (begun) continue;
      if (this.#processTypes.has(attempt.assignment.taskType)) this.#runInChild(attempt);
      else assignments.push(attempt.assignment);
    }
    if (!assignments.length) return;
    this.#post({ kind: 'packed', assignments: packAssignments(assignments), terms: this.#session.directTerms });
  }

  #runInChild(attempt: Attempt): void {
    const { key, taskType, timeoutMs } = attempt.assignment;
    const release = () => {
      if (attempt.stopReason || !this.#processes.takeBack(key)) return;
      this.onWarning(`a child process is still importing the app, so a task of type '${taskType}' returns to the queue`);
      attempt.handBackUnstarted();
      this.#end(key, NOT_STARTED);
    };
    if (this.#processes.run(attempt.assignment)) setTimeout(release, Math.min(timeoutMs * CHILD_WAIT_SHARE, MOST_START_MS));
  }

  onStop({ assignment: { key, id, taskType } }: Attempt, reason: StopReason): void {
    const running = this.#running.get(key);
    if (!running) return;
    if (this.#processTypes.has(taskType)) {
      if (reason === 'stale') this.#processes.kill(key); // another worker may be about to run the task
      else this.#processes.stop(key, reason);
      running.timer ??= setTimeout(() => this.#processes.kill(key), KILL_MS);
      return;
    }
    this.#post({ kind: 'stop', key, reason });
    const detach = () => {
      const problem = running.attempt.lost ? 'still runs, although its attempt is lost' : 'ignores ctx.signal and still runs';
      this.onWarning(`the handler of task ${id} ${problem}; process: true would kill it`);
      if (running.attempt.keepsNames && !running.attempt.handBack && !this.#draining) this.#session.freeSlot(running.attempt);
      else this.#giveUpOn(running.attempt);
    };
    running.timer ??= setTimeout(detach, this.#draining ? KILL_MS : DETACH_MS);
  }

  #giveUpOn({ assignment: { key }, stopReason }: Attempt): void {
    this.#end(key, { message: `stopped: ${stopReason}; the handler may still be running`, retryable: true }, true);
  }

  #post(message: FromSupervisor): void {
    this.config.port.postMessage(message);
  }

  #collectResults(): void {
    const addedAfter = this.#collectedAt;
    this.#collectedAt = performance.now();
    let ended: Attempt[] = [];
    for (const entry of this.#results.take()) {
      if (entry.kind === 'result') {
        const attempt = this.#end(entry.key, entry.outcome);
        if (attempt) ended.push(attempt);
      } else if (entry.kind === 'borrowing') {
        this.#session.beginDirect(this.#directType, ended, addedAfter);
        ended = [];
      } else {
        this.#session.endDirect(this.#directType, entry);
      }
    }
  }

  /** The shared memory comes first, because it may have the start of the attempt that the message is about. */
  #handle(message: ToSupervisor): void {
    this.#collectResults();
    if (message === 'results') return;
    if (message.kind === 'drain') this.#drain(message.now);
    else if (message.kind === 'direct') this.#session.endDirect(this.#directType, message.end);
    else this.#receive(message);
  }

  #receive(report: Report): void {
    const attempt = this.#running.get(report.key)?.attempt;
    if (report.kind === 'end') this.#end(report.key, report.outcome);
    else if (attempt && report.kind === 'log') this.#session.log(attempt, report.entries);
    else if (attempt && report.kind === 'progress') this.#session.progress(attempt, report.percent, report.message);
    else if (report.kind === 'log') this.onWarning(`attempt ${report.key} logged after it ended: ${report.entries}`);
  }

  #end(key: string, outcome: Outcome, hung = false): Attempt | undefined {
    const running = this.#running.get(key);
    if (!running && 'message' in outcome) this.#post({ kind: 'error', key }); // it has been reported as hung
    if (!running) return undefined;
    clearTimeout(running.timer);
    this.#running.delete(key);
    this.#session.finish(running.attempt, outcome, hung);
    return running.attempt;
  }

  #drain(now: boolean): void {
    const timeoutMs = now ? 0 : this.config.drainTimeoutMs;
    if (!this.#draining) {
      void this.#session.leave().then(() => this.#exit());
      this.#post({ kind: 'drain', timeoutMs });
      this.#processes.drain(timeoutMs);
    }
    this.#draining = true;
    for (const { attempt } of this.#running.values()) if (!attempt.hasSlot) this.#giveUpOn(attempt);
    const expire = () => {
      for (const { attempt } of this.#running.values()) this.#session.stop(attempt, 'shutdown');
      setTimeout(() => {
        this.onWarning('stopped before the cluster confirmed every outcome; these tasks may run again');
        this.#exit();
      }, KILL_MS + FLUSH_MS);
    };
    setTimeout(expire, timeoutMs);
  }

  #exit(): void {
    void this.#processes.close().then(() => process.exit()); // ends only this thread
  }
}

void new Supervisor(workerData).start();
