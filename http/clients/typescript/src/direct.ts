// The short path of a saturated worker. When all of its slots have ended with results, the event loop reports them and
// claims the next attempts itself, so that no other thread has to wake up. It records each step in shared memory, from
// where the supervisor renews the leases. Every other response, and every error, goes to the supervisor.

import { type Assignment, assignmentOf, type Begun, begunOf, type Named, resultMembers, type SyncReply } from './attempt';
import { messageOf } from './errors';
import { encode } from './json';
import { interruptsClaim } from './outage';
import type { SharedResults } from './shared-results';
import { type Settings, Transport } from './transport';

/** Where and as which worker the event loop may claim. */
export interface DirectTerms {
  url: string;
  worker: string;
  leaseMs: number;
  /** The time for a response that keeps arriving. */
  arrivalMs: number;
}

/** How a direct request ended. With `started`, all outcomes are durable and these attempts have begun. */
export type DirectEnd = { started: Begun[] } | { reply: SyncReply } | { error: string; isTransient: boolean };

export interface DirectHost {
  run(assignments: Assignment[]): void;
  /** Makes the supervisor read the shared memory. */
  announce(): void;
  /** Sends a message to the supervisor. */
  post(end: DirectEnd): void;
}

/**
 * It is for a worker whose event loop runs a single task type. With a second type, a handler could block the loop while
 * a response with attempts is unread, and nobody would renew their leases.
 */
export class DirectPath {
  /** Without terms, nothing is sent. */
  terms: DirectTerms | undefined;
  #connection: { url: string; worker: string; transport: Transport } | undefined;
  #outcomes: string[] = []; // those that the supervisor has not taken from the shared memory

  constructor(
    private readonly settings: Settings,
    private readonly lane: { taskType: string; slots: number },
    private readonly shared: SharedResults,
    private readonly host: DirectHost,
  ) {}

  /** Notes the result that was last added to the shared memory. */
  add({ id, token }: Named, result: string, seconds: number | undefined): void {
    if (this.shared.lastWasFirst) this.#outcomes = [];
    this.#outcomes.push(`{"id":"${id}","token":${encode(token)}${resultMembers(result, seconds)}}`);
  }

  /** Sends the results if there is one for each slot. Otherwise it returns false, and the supervisor has to. */
  trySend(): boolean {
    const outcomes = this.#outcomes;
    this.#outcomes = [];
    if (!this.terms || outcomes.length !== this.lane.slots || !this.shared.addBorrowing()) return false;
    this.#sync(this.terms, outcomes).then(
      (reply) => this.#receive(reply),
      (error) => this.host.post({ error: messageOf(error), isTransient: interruptsClaim(error) }),
    );
    return true;
  }

  /** The claim waits only briefly, because the supervisor serves an idle worker. */
  async #sync({ url, worker, leaseMs, arrivalMs }: DirectTerms, outcomes: string[]): Promise<SyncReply> {
    // Behind a balancer, the connection of an earlier registration leads to the node that the worker has left.
    if (this.#connection?.url !== url || this.#connection.worker !== worker) {
      this.#connection = { url, worker, transport: new Transport({ ...this.settings, urls: [url] }) };
    }
    const { taskType, slots } = this.lane;
    const body = `{"worker":${encode(worker)},"finish":[${outcomes}],"claim":{"${taskType}":${slots}}}`;
    const options = { body, retry: false, timeoutMs: leaseMs / 3, waitMs: 500, arrivalMs };
    return (await this.#connection.transport.request<SyncReply>('POST', '/workers/sync', options)).body;
  }

  #receive(reply: SyncReply): void {
    const { finished, attempts, stop } = reply;
    const isDurable = finished.length === this.lane.slots && finished.every(({ durable }) => durable);
    const isPlain = this.terms && isDurable && !stop.length && !reply.poisoned && !attempts.some(({ exclusive }) => exclusive);
    if (!isPlain || !this.shared.addStarts(attempts.map(begunOf))) {
      this.host.post({ reply });
      return;
    }
    if (attempts.length < this.lane.slots) this.host.announce(); // it claims for the other slots
    if (attempts.length) this.host.run(attempts.map(assignmentOf));
  }
}
