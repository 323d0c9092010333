// Warns of options that the library does not have. They are not refused, because released versions accept them.

import type { BulkRetryOptions, ClientOptions, EventOptions, RetryOptions } from './types';

/** The compiler checks that a table of this type is complete. */
export type OptionNames<Options> = Record<keyof Options, 1>;

export const CLIENT_OPTIONS: OptionNames<ClientOptions> = { url: 1, key: 1, caFile: 1, timeout: 1, overlapSubmits: 1, onError: 1, onWarning: 1 };
export const RETRY_OPTIONS: OptionNames<RetryOptions> = { fresh: 1, force: 1 };
export const BULK_RETRY_OPTIONS: OptionNames<BulkRetryOptions> = { ...RETRY_OPTIONS, spread: 1 };
export const EVENT_OPTIONS: OptionNames<EventOptions> = { kinds: 1, taskId: 1, after: 1, signal: 1 };

const MOST_REMEMBERED = 100;
const given = new WeakMap<object, Set<string>>(); // by `warn`, so that a call in a loop warns once

export function warnOfUnknownOptions(subject: string, options: object, known: object, warn: (message: string) => void): void {
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || Object.hasOwn(known, name)) continue;
    const message = `${subject} has no option '${name}'; its options are ${Object.keys(known).sort().join(', ')}`;
    const earlier = given.get(warn) ?? new Set();
    if (earlier.has(message)) continue;
    if (earlier.size < MOST_REMEMBERED) given.set(warn, earlier.add(message));
    warn(message);
  }
}
