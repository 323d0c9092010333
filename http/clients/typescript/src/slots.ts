// Decides what a worker claims, and which of the claimed attempts start.
//
// A task type is busy while its claims bring attempts, and otherwise idle. The two kinds are claimed in separate requests,
// so the work for an attempt does not grow with the number of idle types.
//
// A claim has a limit for each type, but none for their sum. Under a `concurrency`, the busy types therefore take turns for
// the free slots, and each idle type is asked for one attempt. If that finds no slot, it waits like a prefetched one.

import type { Attempt } from './attempt';

const CLAIM_LIMIT = 1000;
const CLAIMS_PER_TYPE = 2; // in flight: the node serves one while handlers run the attempts of the other
const SPLIT_SLOTS = 64; // from here on, each of those claims gets its share of the slots
const TYPES_PER_CLAIM = 64; // an attempt of one idle type ends the claims of all that share its request
const MAX_CLAIMS = 160; // requests in flight
const MAX_IDLE_CLAIMS = 32;
const WAIT_MS = 1000; // then an attempt without a slot is released; a node allows a prefetched one 2 s
const WAIT_SHARE = 1 / 20; // of the timeout, which includes the wait unless the attempt was prefetched
const SECOND_WAIT_SHARE = 1 / 2;
const FULL_MS = 250; // an attempt that came too late for a claim stays at the node for this long
const NARROW_TURNS = 4;

/** The capacity for one task type. */
interface Lane {
  readonly taskType: string;
  readonly slots: number;
  /** Slots that neither hold an attempt nor are part of a claim. Prefetching makes it negative. */
  free: number;
  claims: number;
  running: number;
  /** The attempts without a slot, oldest first, each with the time at which it is released. */
  readonly waiting: Map<Attempt, number>;
  /** The id of the last task that found no slot. */
  released?: string;
}

/** What one request claims. A `turn` holds slots of the concurrency, so it must not wait. */
export interface Claim {
  readonly kind: 'busy' | 'idle' | 'turn';
  /** By task type. */
  readonly counts: Map<string, number>;
  /** The task types that got attempts. It is absent until a node has responded. */
  served?: Set<string>;
}

export const noClaim = (): Claim => ({ kind: 'busy', counts: new Map() });

export class Slots {
  /** Whether the task types compete for the concurrency. */
  readonly isShared: boolean;
  /** The attempts that run or wait for a slot. */
  unfinished = 0;
  /** The requests with a claim in flight. */
  claims = 0;
  readonly #lanes = new Map<string, Lane>();
  /** In the order of their turns. */
  readonly #busy = new Set<Lane>();
  /** The idle lanes that may have something to claim. */
  readonly #unclaimed = new Set<Lane>();
  readonly #withWaiting = new Set<Lane>();
  #idleClaims = 0;
  #running = 0;
  #inTurns = 0;
  #emptyTurns = 0; // in a row
  #fullSince: number | undefined;

  /** `types` has the slots of each task type. `concurrency` bounds the running attempts of all types together. */
  constructor(
    types: Record<string, number>,
    private readonly concurrency = Number.POSITIVE_INFINITY,
  ) {
    for (const [taskType, slots] of Object.entries(types)) {
      const lane = { taskType, slots, free: slots, claims: 0, running: 0, waiting: new Map() };
      this.#lanes.set(taskType, lane);
      this.#unclaimed.add(lane);
    }
    this.isShared = Object.values(types).reduce((sum, slots) => sum + slots, 0) > concurrency;
  }

  // Claims. `ahead` is the number of attempts per type to prefetch. Each claim must reach `endClaim`.

  /** Whether the claims should end: they could only bring attempts without a slot, or have split into too many requests. */
  get shouldWithdraw(): boolean {
    return this.claims > MAX_CLAIMS || this.#idleClaims > MAX_IDLE_CLAIMS || (this.claims > 0 && this.#staysFull);
  }

  /** Returns the claim that the outcomes of these attempts take along. */
  claimAfter(finished: readonly Attempt[], ahead: number): Claim {
    if (this.isShared) return this.#claimTurn(ahead);
    const claim = noClaim();
    for (const attempt of finished) {
      const lane = this.#laneOf(attempt);
      if (!claim.counts.has(lane.taskType)) this.#reserve(claim, lane, this.#wanted(lane, ahead));
    }
    return claim;
  }

  /** Returns the next claim that needs a request of its own. */
  claimOthers(ahead: number): Claim | undefined {
    const busy = noClaim();
    for (const lane of this.isShared ? [] : this.#busy) this.#reserve(busy, lane, this.#wantedAlone(lane, ahead));
    if (busy.counts.size) return busy;
    if (!this.#unclaimed.size || this.#staysFull) return undefined;
    const idle: Claim = { kind: 'idle', counts: new Map() };
    for (const lane of this.#unclaimed) {
      if (idle.counts.size === TYPES_PER_CLAIM) break;
      const count = this.isShared ? Number(!lane.claims && lane.free > 0) : this.#wantedAlone(lane, ahead);
      this.#reserve(idle, lane, count);
      if (this.isShared || !this.#wantedAlone(lane, ahead)) this.#unclaimed.delete(lane);
    }
    return idle.counts.size ? idle : undefined;
  }

  /** For a request of `DirectPath`. */
  claimAll(taskType: string): Claim {
    const [claim, lane] = [noClaim(), this.#lane(taskType)];
    this.#reserve(claim, lane, lane.slots);
    return claim;
  }

  endClaim({ kind, counts, served }: Claim): void {
    if (!counts.size) return;
    // A response leaves as soon as one type has attempts, so it says little about the others. They keep their turn.
    const isOver = served !== undefined && (kind !== 'turn' || !served.size);
    for (const [taskType, count] of counts) {
      const lane = this.#lane(taskType);
      lane.free += count;
      lane.claims--;
      if (kind === 'turn') this.#inTurns -= count;
      if (isOver && !served.has(taskType)) this.#busy.delete(lane);
      if (!this.#busy.has(lane)) this.#unclaimed.add(lane);
    }
    this.claims--;
    if (kind === 'idle') this.#idleClaims--;
    if (kind === 'turn') this.#emptyTurns = isOver && this.#busy.size ? this.#emptyTurns + 1 : 0;
  }

  #claimTurn(ahead: number): Claim {
    const claim: Claim = { kind: 'turn', counts: new Map() };
    let room = this.concurrency - this.unfinished - this.#inTurns;
    // A node takes 200 ms to end an empty turn. After a burst of many types, a turn for each would take minutes.
    const width = room * 2 ** Math.max(this.#emptyTurns - NARROW_TURNS, 0);
    const chosen: Lane[] = [];
    for (const lane of this.#busy) {
      if (chosen.length >= width) break;
      if (this.#wanted(lane, ahead)) chosen.push(lane);
    }
    for (const [index, lane] of chosen.entries()) {
      const count = Math.min(this.#wanted(lane, ahead), Math.max(Math.ceil(room / (chosen.length - index)), 1));
      this.#reserve(claim, lane, count);
      room -= count;
    }
    return claim;
  }

  #wanted(lane: Lane, ahead: number): number {
    return lane.claims < CLAIMS_PER_TYPE ? Math.max(Math.min(lane.free + ahead, shareOf(lane, ahead)), 0) : 0;
  }

  /** Only a full share is worth a second request. A smaller one can wait for outcomes to take it along. */
  #wantedAlone(lane: Lane, ahead: number): number {
    const count = this.#wanted(lane, ahead);
    return lane.claims && count < shareOf(lane, ahead) ? 0 : count;
  }

  #reserve({ kind, counts }: Claim, lane: Lane, count: number): void {
    if (!count) return;
    if (!counts.size) this.claims++;
    if (!counts.size && kind === 'idle') this.#idleClaims++;
    if (kind === 'turn') this.#inTurns += count;
    counts.set(lane.taskType, count);
    lane.free -= count;
    lane.claims++;
  }

  get #staysFull(): boolean {
    return this.#fullSince !== undefined && performance.now() - this.#fullSince > FULL_MS;
  }

  // Attempts. Each must reach `remove`.

  /** The attempt waits until `start` returns it. */
  add(attempt: Attempt, claim: Claim, now: number): void {
    const lane = this.#admit(attempt, claim);
    const { id, timeoutMs } = attempt.assignment;
    // A task whose start uses up a rate could otherwise be released every time.
    const sharedMs = id === lane.released ? timeoutMs * SECOND_WAIT_SHARE : Math.min(timeoutMs * WAIT_SHARE, WAIT_MS);
    lane.waiting.set(attempt, now + (this.isShared ? sharedMs : WAIT_MS));
    this.#withWaiting.add(lane);
  }

  /** For an attempt that `DirectPath` has started. */
  addRunning(attempt: Attempt, claim: Claim): void {
    this.#admit(attempt, claim).running++;
    this.#running++;
  }

  isWaiting(attempt: Attempt): boolean {
    return this.#laneOf(attempt).waiting.has(attempt);
  }

  /** Returns the waiting attempts that get a slot. */
  start(now: number): Attempt[] {
    const started: Attempt[] = [];
    for (const lane of this.#withWaiting) {
      for (const [attempt, releaseAt] of lane.waiting) {
        if (lane.running >= lane.slots || this.#running >= this.concurrency) break;
        if (releaseAt < now) continue;
        lane.waiting.delete(attempt);
        lane.running++;
        this.#running++;
        started.push(attempt);
      }
      if (!lane.waiting.size) this.#withWaiting.delete(lane);
    }
    if (this.isShared && this.#running >= this.concurrency) this.#fullSince ??= now;
    return started;
  }

  /** Returns the attempts that have found no slot in time. */
  overdue(now: number): Attempt[] {
    return [...this.#withWaiting].flatMap(({ waiting }) => [...waiting].flatMap(([attempt, at]) => (at <= now ? attempt : [])));
  }

  remove(attempt: Attempt): void {
    const lane = this.#laneOf(attempt);
    this.unfinished--;
    lane.free++;
    if (!this.#busy.has(lane)) this.#unclaimed.add(lane);
    if (lane.waiting.delete(attempt)) {
      lane.released = attempt.assignment.id;
      return;
    }
    lane.running--;
    this.#running--;
    this.#fullSince = undefined;
  }

  /** The attempt's type goes to the end of the line. */
  #admit(attempt: Attempt, claim: Claim): Lane {
    const lane = this.#laneOf(attempt);
    claim.served?.add(lane.taskType);
    this.#unclaimed.delete(lane);
    this.#busy.delete(lane);
    this.#busy.add(lane);
    lane.free--;
    this.unfinished++;
    return lane;
  }

  #laneOf({ assignment }: Attempt): Lane {
    return this.#lane(assignment.taskType);
  }

  #lane(taskType: string): Lane {
    return this.#lanes.get(taskType) as Lane;
  }
}

/** The most that one claim asks for. */
function shareOf({ slots }: Lane, ahead: number): number {
  const all = slots + ahead;
  return all < SPLIT_SLOTS ? all : Math.min(Math.ceil(all / CLAIMS_PER_TYPE), CLAIM_LIMIT);
}
