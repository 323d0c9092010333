// Warns of options that the library does not have. They are not refused, because released versions accept them.

import type { ClientOptions } from './types';

/** The compiler checks that a table of this type is complete. */
export type OptionNames<Options> = Record<keyof Options, 1>;

export const CLIENT_OPTIONS: OptionNames<ClientOptions> = { url: 1, key: 1, caFile: 1, timeout: 1, overlapSubmits: 1, onError: 1, onWarning: 1 };

export function warnOfUnknownOptions(subject: string, options: object, known: object, warn: (message: string) => void): void {
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || Object.hasOwn(known, name)) continue;
    warn(`${subject} has no option '${name}'; its options are ${Object.keys(known).sort().join(', ')}`);
  }
}
