// The order in which the handler received the outcomes of its calls. It is stored in marks, in front of the next write.
// A sequence of successful steps has only one possible order, and so has no entries.

import { encode } from './json';
import { countLeading } from './sorted';
import { batches } from './step-batches';
import { findsChildren } from './step-earlier';
import type { StoredStep } from './stored-step';

/** The share of a gap between two orders that a call takes if a deploy has added it there. */
const INSERTED_SHARE = 1 / 4096;

export interface Entry {
  /** `KIND:NAME` of the call. */
  readonly label: string;
  /** The order of the last delivery before the call was made. */
  since: number;
  /** The order of its own delivery. Without one, it follows all recorded deliveries. */
  order?: number;
  /** How long the handler awaited something other than a step before it made the call. */
  lagMs?: number;
  /** It was made after such an `await` while other calls were open, as when a timer wins a race against a step. */
  interrupts?: boolean;
  /** The label of the nearest failure that led to the call. */
  after?: string;
  /** Its failure ended an attempt, so it runs again. */
  retried?: boolean;
  /** Its index in `Promise.all`, if only that tells it apart from calls of the same name. */
  branch?: number;
  /** What the call decided: the winner of a race, or the fingerprint of a list of children. */
  detail?: string;
}

/** The part of `StepRecords` that the journal needs. */
interface JournalRecords {
  readonly writingPreamble: boolean;
  get(kind: 'mark', name: string): StoredStep | undefined;
  write(name: string, writes: readonly string[]): Promise<void>;
}

/** `entries` are sorted, with the highest order first. */
function countAbove(entries: readonly Entry[], order: number): number {
  return countLeading(entries, (entry) => Number(entry.order) > order);
}

export class Journal {
  /** Whether no effect may start, and the attempt may not suspend, before the changes are durable. */
  urgent = false;
  /** The order of the last delivery. */
  last = 0;
  readonly entries = new Map<string, Entry>();
  /** The recorded deliveries that this replay has not repeated, highest order first. */
  readonly #expected: Entry[] = [];
  /** Those of them whose calls the handler has made, in the same order. */
  readonly #awaited: Entry[] = [];
  /** The labels of the stored entries whose calls the handler has not made. */
  readonly #uncalled = new Set<string>();
  /** Those of these entries that have `interrupts`. */
  readonly #interruptions = new Set<Entry>();
  readonly #changed = new Set<Entry>();
  /** By name: the writes of the values that a replay has published, and that differ from the stored ones. */
  readonly values = new Map<string, string>();
  #writes: string[] = [];
  /** The writes for the changes from before `withhold`. */
  #sealed: string[] = [];
  #withholds = false;
  #marks = 0;

  constructor(private readonly records: JournalRecords) {
    this.expect(this.readMarks());
  }

  /** Returns the latest form of the entries in the marks that it has not read or written yet. */
  readMarks(): Entry[] {
    const entries = new Map<string, Entry>();
    for (; this.records.get('mark', `order ${this.#marks + 1}`); this.#marks++) {
      const { result, attempt } = this.records.get('mark', `order ${this.#marks + 1}`) as StoredStep;
      const mayChangeLists = attempt === 0 && findsChildren(this.records); // a retry has taken the mark over
      for (const entry of result as Entry[]) {
        entries.set(entry.label, mayChangeLists && entry.label.startsWith('child:') ? { ...entry, detail: undefined } : { ...entry });
      }
    }
    return [...entries.values()];
  }

  /** Takes stored entries, whose calls and deliveries the handler then has to repeat. */
  expect(entries: readonly Entry[]): void {
    for (const entry of entries) {
      this.entries.set(entry.label, entry);
      this.#uncalled.add(entry.label);
      if (entry.interrupts) this.#interruptions.add(entry);
      if (entry.order !== undefined) this.#expected.push(entry);
    }
    this.#expected.sort((a, b) => Number(b.order) - Number(a.order));
  }

  /** Whether it has changes that no write has taken. */
  get isUnsaved(): boolean {
    return this.#changed.size + this.#writes.length + this.#sealed.length + this.values.size > 0;
  }

  /** Whether the replay has not yet made all recorded calls and deliveries. */
  get isAhead(): boolean {
    return this.#uncalled.size > 0 || this.expectedAfter(this.last) !== undefined;
  }

  /** Notes that the handler has made the call. Returns whether an earlier attempt stored its entry. */
  noteCall(entry: Entry): boolean {
    this.#interruptions.delete(entry);
    const isStored = this.#uncalled.delete(entry.label);
    if (isStored && entry.order !== undefined) this.#awaited.splice(countAbove(this.#awaited, entry.order), 0, entry);
    return isStored;
  }

  /** Returns a delivery or an interruption that happened while the call was open, and that the replay still lacks. */
  precursorOf({ since, order = Number.POSITIVE_INFINITY }: Entry): Entry | undefined {
    const delivery = this.expectedAfter(since);
    if (delivery && Number(delivery.order) < order) return delivery;
    for (const other of this.#interruptions) if (other.since >= since && other.since < order) return other;
    return this.#awaitedBefore(order);
  }

  /** `since` cannot reveal such an entry if a loop had another order in the attempt that first made the call. */
  #awaitedBefore(order: number): Entry | undefined {
    const first = this.#awaited.at(-1);
    return first && Number(first.order) < order ? first : undefined;
  }

  /** Notes that the handler receives a recorded outcome again. The calls that it overtakes lose their recorded order. */
  noteRepetition(entry: Entry, order: number): void {
    this.#strike(entry);
    for (let other = this.#awaitedBefore(order); other; other = this.#awaitedBefore(order)) this.postpone(other);
  }

  save(entry: Entry, urgent: boolean): void {
    this.entries.set(entry.label, entry);
    this.#changed.add(entry);
    this.urgent ||= urgent;
  }

  /** Adds a write that becomes durable together with the entries. */
  add(write: object): void {
    this.#writes.push(encode(write));
    this.urgent = true;
  }

  /**
   * Keeps later changes out of the writes of other branches until `release`. The handler is about to see a failure. If that were
   * stored as final before the handler has gone on from it, and the attempt were then lost, no later attempt would repeat what failed.
   */
  withhold(): void {
    this.#seal();
    this.#withholds = true;
  }

  release(): void {
    this.#withholds = false;
  }

  /** Returns what to await before an effect, or nothing if all that the handler has observed is durable. */
  barrier(name: string): Promise<void> | undefined {
    return this.urgent || this.values.size || this.records.writingPreamble ? this.records.write(name, []) : undefined;
  }

  /** Returns the first recorded delivery after `order` that has not been repeated. */
  expectedAfter(order: number): Entry | undefined {
    return this.#expected[countAbove(this.#expected, order) - 1];
  }

  /** Stops expecting the entry's delivery. */
  #strike(entry: Entry): void {
    if (entry.order === undefined) return;
    for (const entries of [this.#expected, this.#awaited]) {
      const index = entries.indexOf(entry, countAbove(entries, entry.order));
      if (index >= 0) entries.splice(index, 1);
    }
  }

  /** Returns the order for a delivery that has none yet. */
  nextOrder(): number {
    const next = this.expectedAfter(this.last)?.order;
    return next === undefined ? Math.floor(this.last) + 1 : this.last + (next - this.last) * INSERTED_SHARE;
  }

  /** Makes the entry follow all recorded deliveries. */
  postpone(entry: Entry): void {
    this.#strike(entry);
    this.#interruptions.delete(entry);
    Object.assign(entry, { order: undefined, interrupts: undefined });
    this.save(entry, true);
  }

  /** Forgets the changes that have not been written. */
  discard(): void {
    this.#changed.clear();
    this.#writes = [];
    this.#sealed = [];
    this.values.clear();
    this.urgent = false;
  }

  /** Returns the writes that store the changes. */
  takeWrites(): string[] {
    if (!this.isUnsaved) return [];
    this.#seal();
    const writes = [...this.#sealed.splice(0), ...this.values.values()];
    this.values.clear();
    this.urgent &&= this.#withholds;
    return writes;
  }

  #seal(): void {
    if (this.#withholds) return;
    this.#sealed = this.#sealed.concat(this.#writes.splice(0));
    for (const batch of batches([...this.#changed].map(encode))) {
      this.#sealed.push(`{"kind":"mark","name":"order ${++this.#marks}","result":[${batch}]}`);
    }
    this.#changed.clear();
  }
}
