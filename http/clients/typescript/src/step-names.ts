// Numbers the calls that share a name: `nap`, `nap#2`. A replay repeats the order of deliveries, and with it the order of
// calls, so the numbers are stable. The journal covers the two cases in which the order of calls can differ.

import { inspect } from 'node:util';
import { refusedCall } from './step-errors';
import type { Entry, Journal } from './step-journal';
import { NAME_BYTES } from './step-records';
import type { Branches } from './step-rules';

export function checkName(given: string, name = given): void {
  if (typeof given === 'string' && given && Buffer.byteLength(name) <= NAME_BYTES) return;
  throw refusedCall(`a step's name is ${inspect(name)}; give a string of 1 to ${NAME_BYTES} bytes`);
}

export class StepNames {
  readonly #taken = new Set<string>();
  /** By `KIND:GIVEN`: the number below which all are taken. */
  readonly #lowest = new Map<string, number>();

  constructor(
    private readonly journal: Journal,
    private readonly isOpen: (label: string) => boolean,
    private readonly tags: Branches | undefined,
  ) {}

  isTaken(label: string): boolean {
    return this.#taken.has(label);
  }

  /** Returns the entry of a call whose name must not be numbered. */
  takeExactly(kind: string, name: string): Entry {
    checkName(name);
    return this.#entry(`${kind}:${name}`);
  }

  /** Returns the call's entry. `inTurn` is false if the handler has awaited something else since the last delivery. */
  take(kind: string, given: string, inTurn: boolean): Entry {
    checkName(given);
    const first = `${kind}:${given}`;
    const { entries } = this.journal;
    const labelAt = (number: number) => (number === 1 ? first : `${first}#${number}`);
    let lowest = this.#lowest.get(first) ?? 1;
    while (this.#taken.has(labelAt(lowest))) lowest++;
    this.#lowest.set(first, lowest);
    const next = (accepts: (entry: Entry | undefined) => boolean) => {
      let number = lowest;
      while (this.#taken.has(labelAt(number)) || !accepts(entries.get(labelAt(number)))) number++;
      return labelAt(number);
    };
    let label = next((entry) => !this.#isReserved(entry));
    const isTagged = entries.get(label)?.branch !== undefined;
    const branch = this.tags?.branchOfCaller(first, isTagged, inTurn);
    if (isTagged && branch !== undefined) {
      const own = this.tags?.labelsOf(first, branch).find((each) => !this.#taken.has(each));
      label = own ?? next((entry) => entry?.branch === undefined && !this.#isReserved(entry));
    }
    checkName(given, label.slice(kind.length + 1));
    const entry = this.#entry(label);
    if (branch !== undefined && entry.branch === undefined) this.tags?.tag(first, entry, branch);
    return entry;
  }

  #entry(label: string): Entry {
    this.#taken.add(label);
    return this.journal.entries.get(label) ?? { label, since: this.journal.last };
  }

  /** A call that followed a failure belongs to that branch, which now comes later because the step runs again. */
  #isReserved(entry: Entry | undefined): boolean {
    return entry?.after !== undefined && this.journal.entries.get(entry.after)?.retried === true && this.isOpen(entry.after);
  }
}
