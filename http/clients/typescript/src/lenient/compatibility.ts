// `OVERWATCH_COMPAT=0.2` selects the meaning that version 0.2.0 gave to a program, where 0.3.0 gives it another.

import { scopes } from '../current';

/** Throws if the variable has a value that this library does not know. `0.3` changes only the Python library. */
export function checkCompatibility(): void {
  const value = process.env.OVERWATCH_COMPAT;
  if (value && value !== '0.2' && value !== '0.3') {
    throw new TypeError(`OVERWATCH_COMPAT is '${value}'; set it to 0.2 or 0.3, or unset it`);
  }
}

export const selectsVersion02 = (): boolean => process.env.OVERWATCH_COMPAT === '0.2';

/** Whether the calling code gets the behaviour of 0.2.0. The code of a strict task never does. */
export function followsVersion02(): boolean {
  return scopes.getStore()?.run.steps.records.rules.isLike02 ?? selectsVersion02();
}
