// Replays that run no step and write nothing: the search for a failed task's undos, and the check of new code.

import { describe, type StepOptions } from './context';
import { NonRetryableError, OverwatchError } from './errors';
import { encode } from './json';
import { clearTimeout, setTimeout } from './real-timers';
import { readValue } from './schemas';
import { type DryRun, StepCalls } from './step-calls';
import { causesOf, ReplayError } from './step-errors';
import type { StepRecords, StoredStep } from './step-records';
import { containRejections } from './step-rejections';
import { TryInfo } from './step-runner';
import type { Call, Outcome } from './step-scheduler';

const GRACE_MS = 1000; // for branches that await something other than a step
export const MAX_PLACEHOLDERS = 1000;
const MAX_REORDERED_PLACEHOLDERS = 50_000; // a reordered loop may put as many calls as a task can have in front of a stored one

type Ending = { how: string; error?: unknown };

/** Stands for the result of a call that a deploy has added. It is truthy, and throws where it would become data. */
export function placeholder(name: string, onUse = () => {}): unknown {
  const refuse = () => {
    onUse();
    throw new OverwatchError(`'${name}' has no result, because the task ran before this call was added`);
  };
  const conversions: unknown[] = [Symbol.toPrimitive, Symbol.iterator, 'toJSON'];
  const value: unknown = new Proxy(() => {}, {
    get: (_, key) => (key === 'then' ? undefined : conversions.includes(key) ? refuse : value),
    apply: () => value,
  });
  return value;
}

/** One replay of a handler. */
export class Rehearsal {
  readonly calls: StepCalls;
  #end: (ending: Ending, now: boolean) => void = () => {};

  constructor(
    private readonly records: StepRecords,
    dryRun: DryRun,
  ) {
    const listener = {
      onBlocked: () => this.#end({ how: 'stopped at a step that had not finished' }, false),
      onContinue: () => this.#end({ how: 'continued as a new task' }, false),
      onMismatch: (error: unknown) => this.#end({ how: `ended with ${describe(error)}`, error }, true),
      onFailure: () => containRejections(records.host),
    };
    this.calls = new StepCalls(records, listener, dryRun);
  }

  /** Ends the replay at once, so that the code after the current call does not run. */
  finish(): void {
    this.#end({ how: 'is complete' }, true);
  }

  /** `isComplete` tells that no branch is worth waiting for. */
  async run(handler: () => unknown, isComplete = () => false): Promise<Ending> {
    const { scheduler } = this.calls;
    let ending: Ending | undefined;
    let timer: NodeJS.Timeout | undefined;
    await new Promise<void>((resolve) => {
      const expire = () => (scheduler.holdsOutcomes ? timer?.refresh() : resolve());
      this.#end = (next, now) => {
        if (scheduler.closed) return;
        if (ending?.error === undefined || next.error instanceof ReplayError) ending = next;
        clearTimeout(timer);
        if (now) void scheduler.close();
        if (now) resolve();
        else timer = setTimeout(expire, isComplete() ? 0 : GRACE_MS);
      };
      new Promise((returned) => returned(this.records.host.within(undefined, handler))).then(
        () => this.#end({ how: 'returned without it' }, false),
        (error) => this.#end({ how: `ended with ${describe(error)}`, error }, false),
      );
    });
    void scheduler.close();
    return ending as Ending;
  }
}

/** Makes the handler's calls go to `calls`. */
export type Attach = (calls: StepCalls) => void;

/**
 * Replays the handler until it has called all of `steps`. Returns their options, and how the replay ended. For defers it
 * goes on through the stored steps, because their results may be what a defer cleans up.
 */
async function findUndos(records: StepRecords, steps: readonly StoredStep[], handler: () => unknown, attach: Attach) {
  const owed = new Set(steps.map(({ name }) => name));
  const goesOn = steps.some(({ defer }) => defer);
  const hasAll = () => found.size === owed.size;
  const found = new Map<string, StepOptions<unknown>>();
  const { allowsReordering } = records.rules;
  const limit = allowsReordering ? MAX_REORDERED_PLACEHOLDERS : MAX_PLACEHOLDERS;
  let how = '';
  // An added step may be what failed the task, and the handler may branch on its result.
  for (const round of ['as stored', 'past failures', 'with falsy results']) {
    if (hasAll()) break;
    const answer = round === 'with falsy results' ? () => undefined : placeholder;
    let answered = 0;
    const rehearsal: Rehearsal = new Rehearsal(records, {
      skipsFailures: round !== 'as stored',
      onStep(name, options) {
        if ((options.undo || options.undoByKey) && owed.has(name) && !found.has(name)) found.set(name, options);
        if (hasAll() && !goesOn) rehearsal.finish();
      },
      onUnknown: (call) => {
        const isInFront = !hasAll() || (rehearsal.calls.scheduler.isBehind && !call.stored && (!call.contested || call.inserted));
        return isInFront && ++answered <= limit ? { read: () => answer(call.name) } : undefined;
      },
    });
    attach(rehearsal.calls);
    const ending = await rehearsal.run(handler, () => hasAll() && !rehearsal.calls.scheduler.isBehind);
    how ||= ending.how;
    const mayDiffer = allowsReordering || answered || rehearsal.calls.scheduler.deliveredErrors.length;
    if (!mayDiffer) break;
  }
  return { found, how };
}

/** The result of a rollback task. */
export type Undone = { undone: number };

/** Runs the owed undos, newest step first. One that cannot run does not keep the others from running. */
export async function rollBack(records: StepRecords, handler: () => unknown, attach: Attach): Promise<Undone> {
  const { host } = records;
  const isOwed = (x: StoredStep) => x.undo && !x.undone_at && (x.status === 'completed' || x.in_doubt);
  const owed = records.all().filter(isOwed);
  if (!owed.length) return { undone: 0 };
  const undos = await findUndos(records, owed.filter(({ defer }) => !defer), handler, attach);
  const defers = await findUndos(records, owed.filter(({ defer }) => defer), handler, attach);
  const problems: string[] = [];
  const doubts: string[] = [];
  for (const step of owed.sort((a, b) => b.number - a.number)) {
    const { name, status, result = null, undo: undoName, until, defer } = step;
    const { found, how } = defer ? defers : undos;
    const { undo, undoByKey, schema } = found.get(name) ?? {};
    host.throwIfStopped();
    if (!undo && !undoByKey) {
      const missing = defer ? `the defer '${name}'` : `the undo '${undoName}' of step '${name}'`;
      const fix = `deploy a handler that calls ${defer ? 'it' : 'this step with its undo'}, then retry this task`;
      problems.push(`cannot find ${missing}: the replay ${how}; ${fix}`);
      continue;
    }
    if (until) {
      problems.push(`step '${name}' may still be running, so it cannot be undone yet`);
      continue;
    }
    if (status !== 'completed' && !undoByKey) {
      const fix = 'give it undoByKey, then retry this task. Throw Refused in a step that has had no effect';
      doubts.push(`step '${name}' has no result and may have had an effect; ${fix}`);
      continue;
    }
    try {
      const info = new TryInfo(name, records);
      const byKey = undo && status === 'completed' ? undefined : undoByKey;
      const value = status === 'completed' && !byKey ? await readValue(structuredClone(result), 'result', schema) : undefined;
      const place = defer ? `the defer '${name}'` : `the undo of step '${name}'`;
      await host.within(place, () => (byKey ? byKey(info) : undo?.(value, info)), info.key);
    } catch (error) {
      if (status === 'completed') throw error; // the earlier steps may be what it depends on
      problems.push(`step '${name}' has no result, and its undo failed with ${describe(error)}`);
      continue;
    }
    await records.write(name, [encode({ kind: 'undo', name })]);
  }
  if (problems.length) throw new OverwatchError([...problems, ...doubts].join('; '));
  if (doubts.length) throw new NonRetryableError(doubts.join('; '));
  return { undone: owed.length };
}

/** What is known about the stored run. Of a `whole` one, the replay must make no further call. */
export type StoredRun = 'failed' | 'whole' | 'open';

/** Returns one sentence for each difference between the handler's calls and the stored ones. */
export async function findDifferences(
  records: StepRecords,
  handler: () => unknown,
  attach: Attach,
  stored: StoredRun,
): Promise<string[]> {
  const differences: string[] = [];
  let answered = 0;
  const hasUndo = (name: string) => records.get('run', name)?.undo;
  const onUnknown = (call: Call): Outcome | undefined => {
    if (stored === 'whole' && !call.stored && !call.contested && !uncalled.size) differences.push(`'${call.name}' is new`);
    if (call.journaled || call.stored || !uncalled.size || ++answered > MAX_PLACEHOLDERS) return undefined;
    if (call.contested && !call.inserted) return undefined; // a branch that had not come this far
    // A loop may come to a new item before the stored ones.
    if (call.base === undefined || stored === 'whole') differences.push(`'${call.name}' is new, and comes in front of stored steps`);
    return { read: () => placeholder(call.name) };
  };
  const onStep = (name: string, { undo, undoByKey }: StepOptions<unknown>) => {
    if (hasUndo(name) && !undo && !undoByKey) differences.push(`step '${name}' no longer has its undo '${hasUndo(name)}'`);
  };
  const rehearsal = new Rehearsal(records, { onStep, onUnknown });
  const { scheduler } = rehearsal.calls;
  const { uncalled } = scheduler;
  attach(rehearsal.calls);
  const { how, error } = await rehearsal.run(handler, () => !uncalled.size);
  const causes = causesOf(error);
  const isStored = stored === 'failed' || scheduler.deliveredErrors.some((each) => causes.has(each));
  if (error instanceof ReplayError) return [...differences, error.message];
  if (error !== undefined && (uncalled.size || !isStored)) differences.push(`the replay ${how}`);
  for (const label of uncalled) {
    const [, kind, name] = /^(\w+):(.*)$/s.exec(label) ?? [];
    differences.push(`the stored ${kind === 'run' ? 'step' : kind} '${name}' is no longer called`);
  }
  return differences;
}
