// Chooses how each report of the event loop reaches the cluster: as a message to the supervisor, through shared memory,
// or in a request of its own.

import type { MessagePort } from 'node:worker_threads';
import type { Assignment, Named, Report } from './attempt';
import type { StopReason } from './context';
import { DirectPath, type DirectTerms } from './direct';
import type { Executor } from './executor';
import { SharedResults } from './shared-results';
import type { ToSupervisor } from './supervisor';
import { TransientMap } from './transient-map';
import type { Settings } from './transport';

export class OutcomeSender {
  readonly shared = new SharedResults();
  /** The running attempts that have sent no message. The result of any other one must not overtake its messages. */
  readonly #quiet = new TransientMap<string, Named>();
  #direct: DirectPath | undefined;
  #announcement: NodeJS.Immediate | undefined;

  /** `lanes` has the slots of the task types that run on the event loop. */
  constructor(
    private readonly port: MessagePort,
    settings: Settings,
    lanes: [taskType: string, slots: number][],
    private readonly executor: Executor,
  ) {
    const [only] = lanes;
    if (!only || lanes.length > 1) return;
    this.#direct = new DirectPath(settings, { taskType: only[0], slots: only[1] }, this.shared, {
      run: (assignments) => this.#run(assignments),
      announce: () => this.#announce(),
      post: (end) => this.#post({ kind: 'direct', end }),
    });
  }

  /** Runs attempts that the supervisor has claimed. */
  run(assignments: Assignment[], terms: DirectTerms | undefined): void {
    if (this.#direct) this.#direct.terms = terms;
    this.#run(assignments);
  }

  /** From now on only the supervisor claims. */
  stopClaiming(): void {
    if (this.#direct) this.#direct.terms = undefined;
    this.#direct = undefined;
  }

  stop(key: string, reason: StopReason): void {
    this.#quiet.delete(key); // the supervisor may give its slot away
    this.executor.receive({ kind: 'stop', key, reason });
  }

  send(report: Report): void {
    const named = this.#quiet.get(report.key);
    this.#quiet.delete(report.key);
    const outcome = report.kind === 'end' && 'result' in report.outcome ? report.outcome : undefined;
    if (!named || !outcome || !this.shared.add(report.key, outcome.result, outcome.seconds ?? 0)) {
      this.#post(report);
      return;
    }
    this.#direct?.add(named, outcome.result, outcome.seconds);
    if (!this.executor.idle) this.#announcement ??= setImmediate(() => this.#announce());
    else if (this.#direct?.trySend()) this.#cancelAnnouncement();
    else this.#announce();
  }

  #run(assignments: Assignment[]): void {
    for (const assignment of assignments) this.#quiet.set(assignment.key, assignment);
    this.executor.receive({ kind: 'run', assignments });
  }

  #cancelAnnouncement(): void {
    clearImmediate(this.#announcement);
    this.#announcement = undefined;
  }

  #announce(): void {
    this.#cancelAnnouncement();
    this.#post('results');
  }

  #post(message: ToSupervisor): void {
    this.port.postMessage(message);
  }
}
