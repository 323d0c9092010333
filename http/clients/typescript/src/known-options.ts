// Refuses options that the library does not have. Node.js checks no types, so a misspelt one would have no effect.

import { scopes } from './current';
import type { BulkRetryOptions, ClientOptions, EventOptions, RetryOptions } from './types';

/** The compiler checks that a table of this type is complete. */
export type OptionNames<Options> = Record<keyof Options, 1>;

export const CLIENT_OPTIONS: OptionNames<ClientOptions> = { url: 1, key: 1, caFile: 1, timeout: 1, overlapSubmits: 1, onError: 1, onWarning: 1 };
export const RETRY_OPTIONS: OptionNames<RetryOptions> = { fresh: 1, force: 1 };
export const BULK_RETRY_OPTIONS: OptionNames<BulkRetryOptions> = { ...RETRY_OPTIONS, spread: 1 };
export const EVENT_OPTIONS: OptionNames<EventOptions> = { kinds: 1, taskId: 1, after: 1, signal: 1 };

/** Counts the characters to insert, delete or replace. */
function editDistance(from: string, to: string): number {
  let row = Array.from({ length: to.length + 1 }, (_, index) => index);
  for (const [index, character] of [...from].entries()) {
    const next = [index + 1];
    for (let i = 0; i < to.length; i++) {
      next.push(Math.min(Number(next[i]) + 1, Number(row[i + 1]) + 1, Number(row[i]) + Number(character !== to[i])));
    }
    row = next;
  }
  return Number(row.at(-1));
}

/** Describes the first option that is not among the `known` ones, if there is one. */
export function describeUnknownOption(subject: string, options: unknown, known: object): string | undefined {
  if (typeof options !== 'object' || options === null) return undefined;
  const [name] = Object.entries(options).find(([each, value]) => value !== undefined && !Object.hasOwn(known, each)) ?? [];
  if (name === undefined) return undefined;
  const names = Object.keys(known).sort();
  const distance = (other: string) => editDistance(name.toLowerCase(), other.toLowerCase());
  const nearest = names.reduce((best, other) => (distance(other) < distance(best) ? other : best));
  return `${subject} has no option '${name}'; the nearest is '${nearest}', and its options are ${names.join(', ')}`;
}

/** Throws for an unknown option. A rollback task only warns, because its undos must run. */
export function checkOptions(subject: string, options: unknown, known: object): void {
  const problem = describeUnknownOption(subject, options, known);
  if (problem === undefined) return;
  const run = scopes.getStore()?.run;
  if (!run?.steps.records.assignment.rollbackOf) throw new TypeError(problem);
  run.advise(problem, problem);
}
