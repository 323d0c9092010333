// The worker's background thread. It talks to the cluster and owns the child processes, so that heartbeats, leases and
// kills do not depend on the event loop that runs handlers.

import { setTimeout as sleep } from 'node:timers/promises';
import { type MessagePort, workerData } from 'node:worker_threads';
import type { StopReason } from './context';
import { ApiError, messageOf, type Problem } from './errors';
import type { Command, Report } from './executor';
import { ProcessPool } from './processes';
import { type Attempt, type Identity, Registrar, type Session } from './protocol';
import { Wakeup } from './sync';
import type { Settings } from './transport';

const KILL_MS = 3000; // from a stop until a child process is killed
const DETACH_MS = 9000; // from a stop until a handler loses its slot; a node waits 10 s
const FLUSH_MS = 5000; // for the last outcomes at shutdown
const NODE_CHECK_MS = 5000;
const REGISTER_PAUSE_MS = 500;

export interface SupervisorConfig {
  port: MessagePort;
  settings: Settings;
  identity: Identity;
  processTypes: string[];
  module: string;
  execArgv: string[];
  drainTimeoutMs: number;
  exclusiveLeaseMs: number;
}

export type ToSupervisor = Report | { kind: 'drain'; now: boolean };

export type FromSupervisor =
  | Command
  | { kind: 'registered' }
  | { kind: 'warning'; message: string }
  | { kind: 'refused'; problem: Problem };

interface Lane {
  free: number;
  wakeup: Wakeup;
}

class Supervisor {
  readonly #lanes = new Map<string, Lane>();
  readonly #running = new Map<string, { attempt: Attempt; lane: Lane; timer?: NodeJS.Timeout }>();
  readonly #sessions = new Set<Session>();
  readonly #registrar: Registrar;
  readonly #processes: ProcessPool;
  #session: Session | undefined;
  #draining = false;
  #drainExpired = false;

  constructor(private readonly config: SupervisorConfig) {
    this.#registrar = new Registrar(config.settings, config.identity);
    this.#processes = new ProcessPool(config.module, config.execArgv, (report) => this.#receive(report));
    config.port.on('message', (message: ToSupervisor) => {
      if (message.kind === 'drain') this.#drain(message.now);
      else this.#receive(message);
    });
    for (const [taskType, slots] of Object.entries(config.identity.types)) {
      const lane = { free: slots, wakeup: new Wakeup() };
      this.#lanes.set(taskType, lane);
      void this.#claim(taskType, lane);
    }
  }

  #post(message: FromSupervisor): void {
    this.config.port.postMessage(message);
  }

  #warn(message: string): void {
    this.#post({ kind: 'warning', message });
  }

  /** Keeps one session active. Only a refusal of the first registration ends the worker. */
  async register(): Promise<void> {
    const listener = { onStop: this.#stop.bind(this), onWarning: this.#warn.bind(this) };
    let reported = '';
    for (; !this.#draining; await sleep(REGISTER_PAUSE_MS)) {
      try {
        await this.#serve(await this.#registrar.register(this.config.exclusiveLeaseMs, listener));
        reported = '';
      } catch (error) {
        if (error instanceof ApiError && !this.#session) {
          this.#post({ kind: 'refused', problem: { code: error.code, message: error.message, errors: error.errors } });
          return this.#exit();
        }
        if (reported !== messageOf(error)) this.#warn(`cannot register; retrying: ${messageOf(error)}`);
        reported = messageOf(error);
      }
    }
  }

  async #serve(session: Session): Promise<void> {
    this.#session = session;
    this.#sessions.add(session);
    void session.closed.then(() => {
      this.#sessions.delete(session);
      this.#exitIfDrained();
    });
    if (this.#draining) return session.retire();
    this.#post({ kind: 'registered' });
    for (const lane of this.#lanes.values()) lane.wakeup.notify();
    const nodeCheck = setInterval(async () => {
      if (await this.#registrar.findBetterNode()) session.retire('its node is unreachable or drained');
    }, NODE_CHECK_MS);
    await session.retired;
    clearInterval(nodeCheck);
  }

  async #claim(taskType: string, lane: Lane): Promise<void> {
    while (!this.#draining) {
      if (!lane.free || !this.#session?.active) {
        await lane.wakeup.wait();
        await new Promise(setImmediate); // collects the slots that become free together
        continue;
      }
      const attempts = await this.#session.claim(taskType, lane.free);
      if (!attempts.length) continue;
      lane.free -= attempts.length;
      for (const attempt of attempts) this.#running.set(attempt.assignment.key, { attempt, lane });
      const assignments = attempts.map((attempt) => attempt.assignment);
      if (!this.config.processTypes.includes(taskType)) this.#post({ kind: 'run', assignments });
      else for (const assignment of assignments) this.#processes.run(assignment);
      if (this.#drainExpired) for (const attempt of attempts) attempt.session.giveUp(attempt, 'shutdown');
    }
  }

  #receive(report: Report): void {
    const running = this.#running.get(report.key);
    if (!running) {
      if (report.kind === 'log') this.#warn(`attempt ${report.key} logged after it ended: ${report.entries}`);
      return;
    }
    const { attempt, lane, timer } = running;
    if (report.kind === 'log') attempt.session.log(attempt, report.entries);
    else if (report.kind === 'progress') attempt.session.progress(attempt, report.percent, report.message);
    else {
      clearTimeout(timer);
      this.#running.delete(report.key);
      attempt.session.finish(attempt, report.outcome);
      lane.free++;
      lane.wakeup.notify();
      this.#exitIfDrained();
    }
  }

  #stop({ assignment: { key, id, taskType } }: Attempt, reason: StopReason): void {
    const running = this.#running.get(key);
    if (!running) return;
    if (this.config.processTypes.includes(taskType)) {
      if (reason === 'stale') this.#processes.kill(key); // another worker may be about to run the task
      else this.#processes.stop(key, reason);
      running.timer ??= setTimeout(() => this.#processes.kill(key), KILL_MS);
      return;
    }
    this.#post({ kind: 'stop', key, reason });
    const detach = () => {
      this.#warn(`the handler of task ${id} ignores ctx.signal and still runs; process: true would kill it`);
      this.#receive({ kind: 'end', key, outcome: { message: reason, retryable: true } });
    };
    running.timer ??= setTimeout(detach, this.#draining ? KILL_MS : DETACH_MS);
  }

  #drain(now: boolean): void {
    this.#draining = true;
    this.#session?.retire();
    setTimeout(
      () => {
        this.#drainExpired = true;
        for (const { attempt } of this.#running.values()) attempt.session.giveUp(attempt, 'shutdown');
        setTimeout(() => {
          this.#warn('stopped before the cluster confirmed every outcome; these tasks may run again');
          this.#exit();
        }, KILL_MS + FLUSH_MS);
      },
      now ? 0 : this.config.drainTimeoutMs,
    );
    this.#exitIfDrained();
  }

  #exitIfDrained(): void {
    if (this.#draining && !this.#sessions.size && !this.#running.size) this.#exit();
  }

  #exit(): void {
    void this.#processes.close().then(() => process.exit()); // ends only this thread
  }
}

void new Supervisor(workerData).register();
