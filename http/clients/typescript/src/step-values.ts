// The values of `ctx.publish`. A replay repeats every publish, and readers must not see the older values again.

import { isDeepStrictEqual } from 'node:util';
import { decode, encode } from './json';
import type { Note, StepRecords } from './step-records';
import type { Scheduler } from './step-scheduler';
import { toJson } from './values';

const valueWrite = (name: string, result: string, note: Note): string =>
  `{"kind":"value","name":${encode(name)},"result":${result},"note":${encode(note)}}`;

export class Values {
  /** False after a catch-up, which does not read the values that other attempts have changed. */
  isCurrent = true;
  /** By name: how often this run of the handler has published it. */
  readonly #counts = new Map<string, number>();

  constructor(
    private readonly records: StepRecords,
    private readonly scheduler: Scheduler,
  ) {}

  /** Whether the handler and a step publish one name. Only its stored note tells which of them came last. */
  get hasSharedName(): boolean {
    return this.#counts.keys().some((name) => this.records.get('value', name)?.note?.in_step);
  }

  /** Resolves when the value is stored. Of replayed ones, only the last is stored, with the next write and if it differs. */
  publish(name: string, value: unknown): Promise<void> {
    const { records, scheduler } = this;
    const { scope } = records;
    const result = encode(toJson(value, 'value'));
    const count = (this.#counts.get(name) ?? 0) + 1;
    this.#counts.set(name, count);
    const write = valueWrite(name, result, { scope, count });
    const stored = records.get('value', name);
    // The scheduler cannot tell a replay behind the last stored call.
    const isRepeat = count <= this.#storedCount(name);
    const isReplayed = scheduler.replaying || isRepeat;
    scheduler.journal.values.delete(name);
    if (!isReplayed) return records.write(name, [write]);
    if (isRepeat && (stored?.note?.in_step || stored?.status === 'cancelled')) return Promise.resolve(); // replaced by a step, or dropped
    const isStored = this.isCurrent && stored?.status === 'completed' && isDeepStrictEqual(stored.result ?? null, decode(result));
    if (!isStored) scheduler.journal.values.set(name, write);
    return Promise.resolve();
  }

  /** For a publish in a step, an undo or a defer. No replay repeats or counts it. */
  publishInStep(name: string, value: unknown): Promise<void> {
    const { records } = this;
    const count = Math.max(this.#counts.get(name) ?? 0, this.#storedCount(name));
    const write = valueWrite(name, encode(toJson(value, 'value')), { scope: records.scope, count, in_step: true });
    this.scheduler.journal.values.delete(name);
    return records.write(name, [write]);
  }

  #storedCount(name: string): number {
    const note = this.records.get('value', name)?.note;
    return note?.scope === this.records.scope ? (note.count ?? 0) : 0;
  }
}
