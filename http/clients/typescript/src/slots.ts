// Decides what a worker claims, and which of the claimed attempts start.
//
// A task type is busy while its claims bring attempts, and otherwise idle. The two kinds are claimed in separate requests,
// so the work for an attempt does not grow with the number of idle types.
//
// These claims suit a worker whose types do not compete for a concurrency. Otherwise see `StandingClaims` and `TurnTakingSlots`.

import type { Attempt } from './attempt';
import { TransientMap } from './transient-map';

export const CLAIM_LIMIT = 1000;
const CLAIMS_PER_TYPE = 2; // in flight: the node serves one while handlers run the attempts of the other
const SPLIT_SLOTS = 64; // from here on, each of those claims gets its share of the slots
export const TYPES_PER_CLAIM = 64; // an attempt of one idle type ends the claims of all that share its request
const MAX_CLAIMS = 160; // requests in flight
const MAX_IDLE_CLAIMS = 32;
export const WAIT_MS = 1000; // then an attempt without a slot is released; a node allows a prefetched one 2 s

/** The capacity for one task type. */
export interface Lane {
  readonly taskType: string;
  readonly slots: number;
  /** Slots that neither hold an attempt nor are part of a claim. Prefetching makes it negative. */
  free: number;
  claims: number;
  /** The attempts that these claims ask for. */
  claimed: number;
  running: number;
  /** The attempts without a slot, oldest first, each with the time at which it is released. */
  readonly waiting: TransientMap<Attempt, number>;
}

/** What one request claims. A `turn` holds slots of the concurrency, so it must not wait. */
export interface Claim {
  readonly kind: 'busy' | 'idle' | 'standing' | 'turn';
  /** By task type. */
  readonly counts: Map<string, number>;
  /** The task types that got attempts. It is absent until a node has responded. */
  served?: Set<string>;
}

export const noClaim = (): Claim => ({ kind: 'busy', counts: new Map() });

export class Slots {
  /** The attempts that run or wait for a slot. */
  unfinished = 0;
  /** The requests with a claim in flight. */
  claims = 0;
  readonly #lanes = new Map<string, Lane>();
  /** In the order of their turns. */
  protected readonly busy = new Set<Lane>();
  /** The idle lanes that may have something to claim. */
  protected readonly unclaimed = new Set<Lane>();
  readonly #withWaiting = new Set<Lane>();
  #idleClaims = 0;
  protected running = 0;

  /** `types` has the slots of each task type. `concurrency` bounds the running attempts of all types together. */
  constructor(
    types: Record<string, number>,
    protected readonly concurrency = Number.POSITIVE_INFINITY,
  ) {
    for (const [taskType, slots] of Object.entries(types)) {
      const lane: Lane = { taskType, slots, free: slots, claims: 0, claimed: 0, running: 0, waiting: new TransientMap() };
      this.#lanes.set(taskType, lane);
      this.unclaimed.add(lane);
    }
  }

  // Claims. `ahead` is the number of attempts per type to prefetch. Each claim must reach `endClaim`.

  /** Whether the claims should end, because they have split into too many requests. */
  get shouldWithdraw(): boolean {
    return this.claims > MAX_CLAIMS || this.#idleClaims > MAX_IDLE_CLAIMS;
  }

  /** Returns the claim that the outcomes of these attempts take along. */
  claimAfter(finished: readonly Attempt[], ahead: number): Claim {
    const claim = noClaim();
    for (const attempt of finished) {
      const lane = this.laneOf(attempt);
      if (!claim.counts.has(lane.taskType)) this.reserve(claim, lane, this.wanted(lane, ahead));
    }
    return claim;
  }

  /** Returns the next claim that needs a request of its own. */
  claimOthers(ahead: number): Claim | undefined {
    const busy = noClaim();
    for (const lane of this.busy) this.reserve(busy, lane, this.#wantedAlone(lane, ahead));
    if (busy.counts.size) return busy;
    if (!this.unclaimed.size) return undefined;
    const idle: Claim = { kind: 'idle', counts: new Map() };
    for (const lane of this.unclaimed) {
      if (idle.counts.size === TYPES_PER_CLAIM) break;
      this.reserve(idle, lane, this.#wantedAlone(lane, ahead));
      if (!this.#wantedAlone(lane, ahead)) this.unclaimed.delete(lane);
    }
    return idle.counts.size ? idle : undefined;
  }

  /** For a request of `DirectPath`. */
  claimAll(taskType: string): Claim {
    const [claim, lane] = [noClaim(), this.#lane(taskType)];
    this.reserve(claim, lane, lane.slots);
    return claim;
  }

  endClaim({ kind, counts, served }: Claim): void {
    if (!counts.size) return;
    for (const [taskType, count] of counts) {
      const lane = this.#lane(taskType);
      lane.free += count;
      lane.claimed -= count;
      lane.claims--;
      if (served && !served.has(taskType)) this.busy.delete(lane);
      if (!this.busy.has(lane)) this.unclaimed.add(lane);
    }
    this.claims--;
    if (kind === 'idle') this.#idleClaims--;
  }

  protected wanted(lane: Lane, ahead: number): number {
    if (hidesFreeSlot(lane, ahead)) return Math.min(lane.free + ahead, CLAIM_LIMIT);
    return lane.claims < CLAIMS_PER_TYPE ? Math.max(Math.min(lane.free + ahead, shareOf(lane, ahead)), 0) : 0;
  }

  /** Only a full share is worth a second request. A smaller one can wait for outcomes to take it along. */
  #wantedAlone(lane: Lane, ahead: number): number {
    const count = this.wanted(lane, ahead);
    return lane.claims && count < shareOf(lane, ahead) && !hidesFreeSlot(lane, ahead) ? 0 : count;
  }

  protected reserve({ kind, counts }: Claim, lane: Lane, count: number): void {
    if (!count) return;
    if (!counts.size) this.claims++;
    if (!counts.size && kind === 'idle') this.#idleClaims++;
    counts.set(lane.taskType, count);
    lane.free -= count;
    lane.claimed += count;
    lane.claims++;
  }

  // Attempts. Each must reach `remove`.

  /** The attempt waits until `start` returns it. */
  add(attempt: Attempt, claim: Claim, now: number): void {
    const lane = this.#admit(attempt, claim);
    lane.waiting.set(attempt, now + this.waitMs(attempt, claim));
    this.#withWaiting.add(lane);
  }

  /** For an attempt that `DirectPath` has started. */
  addRunning(attempt: Attempt, claim: Claim): void {
    this.#admit(attempt, claim).running++;
    this.running++;
  }

  isWaiting(attempt: Attempt): boolean {
    return this.laneOf(attempt).waiting.has(attempt);
  }

  /** Returns the waiting attempts that get a slot. The type whose attempt has waited longest goes first. */
  start(now: number): Attempt[] {
    const started: Attempt[] = [];
    const lanes = this.#withWaiting.size > 1 ? [...this.#withWaiting].sort((a, b) => firstRelease(a) - firstRelease(b)) : this.#withWaiting;
    for (const lane of lanes) {
      for (const [attempt, releaseAt] of lane.waiting) {
        if (lane.running >= lane.slots || this.running >= this.concurrency) break;
        if (releaseAt < now) continue;
        lane.waiting.delete(attempt);
        lane.running++;
        this.running++;
        started.push(attempt);
      }
      if (!lane.waiting.size) this.#withWaiting.delete(lane);
    }
    return started;
  }

  /** Returns the attempts that have found no slot in time. */
  overdue(now: number): Attempt[] {
    return [...this.#withWaiting].flatMap(({ waiting }) => [...waiting].flatMap(([attempt, at]) => (at <= now ? attempt : [])));
  }

  remove(attempt: Attempt): void {
    const lane = this.laneOf(attempt);
    this.unfinished--;
    lane.free++;
    if (!this.busy.has(lane)) this.unclaimed.add(lane);
    if (lane.waiting.delete(attempt)) return;
    lane.running--;
    this.running--;
  }

  /** How long the attempt may wait for a slot. */
  protected waitMs(_attempt: Attempt, _claim: Claim): number {
    return WAIT_MS;
  }

  /** The attempt's type goes to the end of the line. */
  #admit(attempt: Attempt, claim: Claim): Lane {
    const lane = this.laneOf(attempt);
    claim.served?.add(lane.taskType);
    this.unclaimed.delete(lane);
    this.busy.delete(lane);
    this.busy.add(lane);
    lane.free--;
    this.unfinished++;
    return lane;
  }

  protected laneOf({ assignment }: Attempt): Lane {
    return this.#lane(assignment.taskType);
  }

  #lane(taskType: string): Lane {
    return this.#lanes.get(taskType) as Lane;
  }
}

function firstRelease({ waiting }: Lane): number {
  return waiting.values().next().value ?? 0;
}

/** Whether a further claim is needed for a free slot. A task that cannot be prefetched starts only when the open claims exceed the prefetch. */
function hidesFreeSlot({ claims, claimed, free }: Lane, ahead: number): boolean {
  return claims > 0 && claimed <= ahead && claimed + free > 0;
}

/** The most that one claim usually asks for. */
function shareOf({ slots }: Lane, ahead: number): number {
  const all = slots + ahead;
  return all < SPLIT_SLOTS ? all : Math.min(Math.ceil(all / CLAIMS_PER_TYPE), CLAIM_LIMIT);
}
