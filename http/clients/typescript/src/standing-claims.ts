// The claims of a worker whose concurrency the node enforces.
//
// Every task type always has a claim waiting, also while the worker is full. The node can then give a freed slot to the
// next task in the start order, whatever its type. The types are claimed in fixed groups, because an attempt ends the
// request of its whole group.

import { CLAIM_LIMIT, type Claim, TYPES_PER_CLAIM } from './slots';

type Group = readonly (readonly [taskType: string, slots: number])[];

export class StandingClaims {
  readonly #unclaimed: Group[] = [];
  readonly #inFlight = new Map<Claim, Group>();

  /** `types` has the slots of each task type. */
  constructor(types: Record<string, number>) {
    for (const rest = Object.entries(types); rest.length; ) this.#unclaimed.push(rest.splice(0, TYPES_PER_CLAIM));
  }

  /** The requests with a claim in flight. */
  get claims(): number {
    return this.#inFlight.size;
  }

  /** Returns the claims of the groups that have none. Each must reach `end`. `ahead` is the number of attempts to prefetch. */
  renew(ahead: number): Claim[] {
    return this.#unclaimed.splice(0).map((group) => {
      const counts = new Map(group.map(([taskType, slots]) => [taskType, Math.min(slots + ahead, CLAIM_LIMIT)]));
      const claim: Claim = { kind: 'standing', counts };
      this.#inFlight.set(claim, group);
      return claim;
    });
  }

  end(claim: Claim): void {
    const group = this.#inFlight.get(claim);
    if (group) this.#unclaimed.push(group);
    this.#inFlight.delete(claim);
  }
}
