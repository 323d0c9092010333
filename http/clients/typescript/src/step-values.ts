// The values of `ctx.publish`. A replay repeats every publish, and readers must not see the older values again.

import { isDeepStrictEqual } from 'node:util';
import { decode, encode } from './json';
import type { StepRecords } from './step-records';
import type { Scheduler } from './step-scheduler';
import { toJson } from './values';

export class Values {
  /** False after a catch-up, which does not read the values that other attempts have changed. */
  isCurrent = true;
  /** By name: how often this run of the handler has published it. */
  readonly #counts = new Map<string, number>();

  constructor(
    private readonly records: StepRecords,
    private readonly scheduler: Scheduler,
  ) {}

  /** Resolves when the value is stored. Of replayed ones, only the last is stored, with the next write and if it differs. */
  publish(name: string, value: unknown): Promise<void> {
    const { records, scheduler } = this;
    const { scope } = records;
    const result = encode(toJson(value, 'value'));
    const count = (this.#counts.get(name) ?? 0) + 1;
    this.#counts.set(name, count);
    const write = `{"kind":"value","name":${encode(name)},"result":${result},"note":${encode({ scope, count })}}`;
    const stored = records.ended('value', name);
    // The scheduler cannot tell a replay behind the last stored call.
    const isReplayed = scheduler.replaying || (stored?.note?.scope === scope && count <= Number(stored.note.count));
    scheduler.journal.values.delete(name);
    if (!isReplayed) return records.write(name, [write]);
    const isStored = this.isCurrent && stored !== undefined && isDeepStrictEqual(stored.result ?? null, decode(result));
    if (!isStored) scheduler.journal.values.set(name, write);
    return Promise.resolve();
  }
}
