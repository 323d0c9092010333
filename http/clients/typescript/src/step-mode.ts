// Chooses between strict and lenient steps. A task keeps the mode of its first write.

import { LenientRules, TransitionalRules } from './lenient/rules';
import { isCall, type StepRecords } from './step-records';
import type { Rules } from './step-rules';
import { STRICT_MARK, StrictRules } from './step-strict';

export class StepMode {
  /** Whether the handler asks for strict steps. It is unknown while middleware begins. */
  wantsStrict: boolean | undefined;
  #chosen: Rules | undefined;

  /** Until the records are loaded, the task counts as lenient. */
  rulesOf(records: StepRecords): Rules {
    if (this.#chosen) return this.#chosen;
    const rules = this.#choose(records);
    if (records.loaded && this.wantsStrict !== undefined) this.#chosen = rules;
    return rules;
  }

  #choose(records: StepRecords): Rules {
    if (records.loaded && records.get('mark', STRICT_MARK)) return new StrictRules();
    if (!this.wantsStrict) return new LenientRules(records);
    const isNew = records.loaded && !records.all().some((x) => isCall(x) || (x.kind === 'mark' && !x.supplied));
    return isNew ? new StrictRules() : new TransitionalRules(records);
  }
}
