// Chooses the rules of a task. One that has records but no mark `strict` began with lenient steps, and keeps them.

import { LenientRules } from './lenient/rules';
import { isCall, type StepRecords } from './step-records';
import type { Rules } from './step-rules';
import { STRICT_MARK, StrictRules } from './step-strict';

export class StepMode {
  #chosen: Rules | undefined;

  /** Until the records are loaded, the task counts as new. */
  rulesOf(records: StepRecords): Rules {
    if (!records.loaded) return new StrictRules();
    const isLenient = () => !records.get('mark', STRICT_MARK) && records.all().some((x) => isCall(x) || (x.kind === 'mark' && !x.supplied));
    this.#chosen ??= isLenient() ? new LenientRules(records) : new StrictRules();
    return this.#chosen;
  }
}
