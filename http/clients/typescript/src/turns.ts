// The claims of a worker whose concurrency the node cannot enforce. That is a node that does not know
// all attempts that hold the worker's slots, as after a failover.
//
// A claim has a limit for each type, but none for their sum. The busy types therefore take turns for the free slots, and
// each idle type is asked for one attempt. If that finds no slot, it waits like a prefetched one.

import type { Attempt } from './attempt';
import { type Claim, type Lane, Slots, TYPES_PER_CLAIM, WAIT_MS } from './slots';

const WAIT_SHARE = 1 / 20; // of the timeout, which includes the wait unless the attempt was prefetched
const SECOND_WAIT_SHARE = 1 / 2;
const FULL_MS = 250; // an attempt that came too late for a claim stays at the node for this long
const NARROW_TURNS = 4;

export class TurnTakingSlots extends Slots {
  /** For each lane, the id of the last task that found no slot. */
  readonly #released = new Map<Lane, string>();
  #inTurns = 0;
  #emptyTurns = 0; // in a row
  #fullSince: number | undefined;

  /** Also true if the claims could only bring attempts without a slot. */
  override get shouldWithdraw(): boolean {
    return super.shouldWithdraw || (this.claims > 0 && this.#staysFull);
  }

  override claimAfter(_finished: readonly Attempt[], ahead: number): Claim {
    const claim: Claim = { kind: 'turn', counts: new Map() };
    let room = this.concurrency - this.unfinished - this.#inTurns;
    // A node takes 200 ms to end an empty turn. After a burst of many types, a turn for each would take minutes.
    const width = room * 2 ** Math.max(this.#emptyTurns - NARROW_TURNS, 0);
    const chosen: Lane[] = [];
    for (const lane of this.busy) {
      if (chosen.length >= width) break;
      if (this.wanted(lane, ahead)) chosen.push(lane);
    }
    for (const [index, lane] of chosen.entries()) {
      const count = Math.min(this.wanted(lane, ahead), Math.max(Math.ceil(room / (chosen.length - index)), 1));
      this.reserve(claim, lane, count);
      this.#inTurns += count;
      room -= count;
    }
    return claim;
  }

  override claimOthers(): Claim | undefined {
    if (!this.unclaimed.size || this.#staysFull) return undefined;
    const idle: Claim = { kind: 'idle', counts: new Map() };
    for (const lane of this.unclaimed) {
      if (idle.counts.size === TYPES_PER_CLAIM) break;
      this.reserve(idle, lane, Number(!lane.claims && lane.free > 0));
      this.unclaimed.delete(lane);
    }
    return idle.counts.size ? idle : undefined;
  }

  override endClaim(claim: Claim): void {
    if (claim.kind !== 'turn' || !claim.counts.size) {
      super.endClaim(claim);
      return;
    }
    // A response leaves as soon as one type has attempts, so it says little about the others. They keep their turn.
    const isEmpty = claim.served?.size === 0;
    super.endClaim(isEmpty ? claim : { kind: claim.kind, counts: claim.counts });
    for (const count of claim.counts.values()) this.#inTurns -= count;
    this.#emptyTurns = isEmpty && this.busy.size ? this.#emptyTurns + 1 : 0;
  }

  override start(now: number): Attempt[] {
    const started = super.start(now);
    if (this.running >= this.concurrency) this.#fullSince ??= now;
    return started;
  }

  override remove(attempt: Attempt): void {
    if (this.isWaiting(attempt)) this.#released.set(this.laneOf(attempt), attempt.assignment.id);
    else this.#fullSince = undefined;
    super.remove(attempt);
  }

  protected override waitMs(attempt: Attempt, claim: Claim): number {
    if (claim.kind === 'standing') return WAIT_MS;
    const { id, timeoutMs } = attempt.assignment;
    // A task whose start uses up a rate could otherwise be released every time.
    return id === this.#released.get(this.laneOf(attempt)) ? timeoutMs * SECOND_WAIT_SHARE : Math.min(timeoutMs * WAIT_SHARE, WAIT_MS);
  }

  get #staysFull(): boolean {
    return this.#fullSince !== undefined && performance.now() - this.#fullSince > FULL_MS;
  }
}
