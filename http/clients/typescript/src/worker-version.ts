// The version of a worker's code, to which the cluster can pin tasks.

import { inspect } from 'node:util';

const VARIABLE = 'OVERWATCH_WORKER_VERSION';

export const PINNING_NEEDS_VERSION = `no task is pinned, because the worker has no version; set the option version or ${VARIABLE}`;
export const PINNING_NEEDS_UPGRADE = 'no task is pinned, because pinning needs a newer Overwatch on all servers';

/** Returns the option, or else the variable. An empty one means no version. */
export function resolveVersion(option: string | undefined): string | undefined {
  const version = option ?? process.env[VARIABLE] ?? '';
  if (typeof version === 'string' && /^([A-Za-z0-9][\w.+-]{0,63})?$/.test(version)) return version || undefined;
  const rule = 'use 1 to 64 letters, digits and the characters . _ + -, beginning with a letter or a digit';
  throw new TypeError(`${option === undefined ? VARIABLE : 'version'} is ${inspect(version)}; ${rule}`);
}
