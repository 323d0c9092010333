// Holds a task whose handler has renamed a stored step, which would repeat its effect. A new name before the newest stored
// record is an inserted step or a renamed one. To tell which, the library ends the handler's run there, and looks ahead in
// a replay that runs no step. Then it starts the handler again, or holds the task.

import { describe } from './context';
import { scopes } from './current';
import type { NamedCall } from './step-calls';
import { type Attach, MAX_PLACEHOLDERS, placeholder, Rehearsal } from './step-dry-runs';
import { asEarlierChild } from './step-earlier';
import { ReplayError } from './step-errors';
import { isCall, labelOf, type StepRecords, type StoredStep } from './step-records';
import type { Call, Scheduler } from './step-scheduler';
import { isPlain } from './values';

const NOUNS: Record<string, string> = { run: 'step', child: 'child', sleep: 'wait', wait: 'wait', first: 'wait' };
const INDEXES = /(\[\d+\])+$/; // of the children of a map
const WAIT_SUFFIXES = /(#\d+)?(\[.*\](#\d+)?)?$/s; // of a repeated wait, and of a contender of `waitForFirst`
const LISTED_NAMES = 5;
const QUOTED_CHARACTERS = 300; // of the error that has ended a replay

/** What the handler has passed to a call. `family` is `NOUN:NAME`, and `item` is in parentheses or empty. */
function identify({ kind, name, base }: NamedCall): { family: string; item: string } {
  const whole = kind === 'run' ? name : name.replace(kind === 'child' ? INDEXES : WAIT_SUFFIXES, '');
  const given = base ?? whole;
  return { family: `${NOUNS[kind]}:${given}`, item: whole.slice(given.length) };
}

const identifyRecord = ({ kind, name, note }: StoredStep) => identify({ kind: kind === 'mark' ? 'child' : kind, name, base: note?.base });

export const mayHaveHadEffect = ({ kind, status, in_doubt }: StoredStep): boolean =>
  kind === 'child' || (kind === 'run' && (status === 'completed' || status === 'started' || in_doubt === true));

/** Copies arrays and plain objects. Any other object, which middleware may have added, stays shared. */
export function copyOfJson<T>(value: T): T {
  if (Array.isArray(value)) return value.map(copyOfJson) as T;
  return isPlain(value) ? (Object.fromEntries(Object.entries(value).map(([name, member]) => [name, copyOfJson(member)])) as T) : value;
}

/** A call with a new name, and the stored records at that point. */
export interface Suspect {
  readonly call: NamedCall;
  /** The label of the newest record, and whether that has an item. */
  readonly newest: { readonly label: string; readonly hasItem: boolean };
  /** Those that may have had an effect. */
  readonly uncalled: readonly StoredStep[];
  /** Finished calls were still open. They may have lost a race, or belong to other branches. */
  readonly hasCompany: boolean;
}

/**
 * A replay that ends when it has called every name that the suspect might replace, or at the newest stored record. Other
 * branches go on, because they may have stored calls behind a new one.
 */
class LookAhead {
  /** Whether the handler has tried to turn a placeholder into data. */
  needsResult = false;
  readonly #rehearsal: Rehearsal;
  readonly #families: Set<string>;
  readonly #items = new Set(['']);
  #suspectCall: Call | undefined;
  #newestCall: Call | undefined;
  #answered = 0;
  #hasReturned = false;
  #error: unknown;

  constructor(
    records: StepRecords,
    private readonly suspect: Suspect,
    truth: boolean,
  ) {
    const onUse = () => {
      this.needsResult = true;
    };
    const answer = (name: string) => (truth ? placeholder(name, onUse) : undefined);
    this.#families = new Set(suspect.uncalled.map((record) => identifyRecord(record).family));
    this.#rehearsal = new Rehearsal(records, {
      onStep() {},
      stopsAt: (call) => this.#stopsAt(call),
      onUnknown: (call) => {
        const isUnfinished = call.stored || (call.journaled && call.contested);
        if (isUnfinished || ++this.#answered > MAX_PLACEHOLDERS) return undefined;
        return { read: () => (call.kind === 'now' ? new Date() : answer(call.name)) };
      },
    });
  }

  get missing(): StoredStep[] {
    return this.suspect.uncalled.filter((record) => this.#families.has(identifyRecord(record).family));
  }

  /** Whether the suspect is in a concurrent branch, or may be a new step of a loop that unchanged code reaches in another order. */
  get isInconclusive(): boolean {
    const { call, newest, hasCompany } = this.suspect;
    if (hasCompany ? !this.#newestCall : this.#suspectCall?.contested) return true;
    if (call.base === undefined || this.#hasReturned) return false;
    if (this.#error !== undefined) return true;
    const isInsideLoop = !this.#newestCall || newest.hasItem;
    return isInsideLoop && !this.missing.some((record) => this.#items.has(identifyRecord(record).item));
  }

  async run(handler: () => unknown, attach: Attach): Promise<void> {
    const { calls } = this.#rehearsal;
    attach(calls);
    const muted = async () => {
      Object.assign(scopes.getStore() ?? {}, { muted: calls });
      await handler();
      this.#hasReturned ||= !calls.scheduler.closed;
    };
    const { error } = await this.#rehearsal.run(muted, () => this.#newestCall?.contested === false);
    this.#error = error;
    calls.discard();
  }

  describe(): string {
    const { missing } = this;
    const { kind, name } = this.suspect.call;
    const names = missing.slice(0, LISTED_NAMES).map((record) => `${NOUNS[record.kind]} '${record.name}'`);
    const stored = names.join(', ') + (missing.length > LISTED_NAMES ? ` and ${missing.length - LISTED_NAMES} more` : '');
    const problem =
      this.#error === undefined
        ? `the handler no longer calls the stored ${stored} in the stored part of its run`
        : `a replay without its result does not reach the stored ${stored} (${describe(this.#error).slice(0, QUOTED_CHARACTERS)})`;
    const ways = 'After a rename, keep the old name. Otherwise make the new call only behind ctx.version, or call the old name first if both are to run';
    return `the new ${NOUNS[kind]} '${name}' might repeat an effect: ${problem}. ${ways}. Then retry the task`;
  }

  #stopsAt(call: Call): boolean {
    const { suspect } = this;
    if (labelOf(call) === labelOf(suspect.call)) this.#suspectCall = call;
    if (Object.hasOwn(NOUNS, call.kind)) {
      const { family, item } = identify(call);
      this.#families.delete(family);
      this.#items.add(item);
    }
    if (!this.#families.size) this.#rehearsal.finish();
    if (!this.#rehearsal.calls.scheduler.uncalled.has(suspect.newest.label)) this.#newestCall ??= call;
    return this.#newestCall === call;
  }
}

/** An instance serves one attempt. */
export class RenameCheck {
  /** No later call can replace a stored one. */
  #isSettled = false;
  /** At the first suspect. This attempt may have stored newer records since. */
  #newest: Suspect['newest'] | undefined;
  /** The names that are stored or were examined. */
  #known: Set<string> | undefined;

  constructor(private readonly records: StepRecords) {}

  /** Returns nothing unless the call may replace a stored one. A lenient task numbers its names, and is not checked. */
  suspect(call: NamedCall, scheduler: Scheduler): Suspect | undefined {
    const { records } = this;
    const { uncalled, journal, newest } = scheduler;
    if (this.#isSettled || !newest || !Object.hasOwn(NOUNS, call.kind) || scheduler.awaitsOutcomes || !records.rules.allowsReordering) return undefined;
    const last = this.#newest && uncalled.has(this.#newest.label) ? this.#newest : { label: labelOf(newest), hasItem: newest.note?.base !== undefined };
    // A retry keeps the key or the entry of a call without its record.
    if (!uncalled.has(last.label) || journal.entries.has(labelOf(call)) || (call.kind === 'run' && records.hasKeptKey(call.name))) return undefined;
    this.#known ??= new Set(records.all().flatMap((record) => (isCall(record) ? record : (asEarlierChild(record) ?? []))).map((x) => identifyRecord(x).family));
    const { family } = identify(call);
    if (this.#known.has(family)) return undefined;
    this.#known.add(family);
    const effects = records.all().filter((record) => uncalled.has(labelOf(record)) && mayHaveHadEffect(record) && !record.defer);
    if (!effects.length) return undefined;
    this.#newest = last;
    return { call, newest: last, uncalled: effects, hasCompany: scheduler.hasOpenCalls };
  }

  /**
   * Throws `ReplayError` if the task has to be held. `rewind` restores what a run may have changed.
   * A handler may branch on the result of a new step, so a second replay gives it falsy ones.
   */
  async lookAhead(suspect: Suspect, handler: () => unknown, attach: Attach, rewind: () => Promise<void>): Promise<void> {
    const replay = async (truth: boolean) => {
      await rewind();
      const run = new LookAhead(this.records, suspect, truth);
      await run.run(handler, attach);
      this.records.host.throwIfStopped();
      this.#isSettled = !run.missing.length;
      return run;
    };
    const first = await replay(true);
    if (!this.#isSettled && !first.isInconclusive) {
      if (!first.needsResult) await replay(false);
      if (!this.#isSettled) throw new ReplayError(first.describe());
    }
    await rewind();
  }
}
