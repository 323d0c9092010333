// Steps are always strict. A program that asks for anything else must not start, because its steps would differ.

import { inspect } from 'node:util';

const UPGRADE =
  'is no longer supported, because steps are always strict. With version 0.8.0 of this library, run your tests with ' +
  'OVERWATCH_STRICT_STEPS=1, fix the refusals and deploy; then remove this setting';

/** Also checks the environment. */
export function checkStrict(strict?: unknown): void {
  if (strict === false) throw new TypeError(`strict: false ${UPGRADE}`);
  if (strict !== undefined && strict !== true) throw new TypeError(`strict is ${inspect(strict)}; remove it, because steps are always strict`);
  const { OVERWATCH_STRICT_STEPS: steps, OVERWATCH_COMPAT: compat } = process.env;
  if (steps && steps !== '1') throw new TypeError(`OVERWATCH_STRICT_STEPS=${steps} ${UPGRADE}`);
  if (compat) throw new TypeError(`OVERWATCH_COMPAT=${compat} ${UPGRADE}`);
}
