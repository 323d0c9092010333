// Finds the records of a lenient task: repeated names are numbered, and items are ignored.

import type { ErrorClass } from '../context';
import { NonRetryableError } from '../errors';
import { type ErrorDetails, replayedError } from '../step-failures';
import type { Journal } from '../step-journal';
import type { StepRecords } from '../step-records';
import type { Branches, FailedStep, Naming, Rules } from '../step-rules';
import { BranchTags } from './branch-tags';
import { matchClassesByName } from './class-names';
import { reportLostReads, StoredErrors } from './stored-errors';

export class LenientRules implements Rules {
  readonly allowsReordering = false;
  readonly sharesSignals = true;
  readonly leavesDrain = false;
  readonly #errors: StoredErrors;

  constructor(private readonly records: StepRecords) {
    this.#errors = new StoredErrors(records);
  }

  naming(): Naming {
    return { learn() {}, take: (_kind, name) => ({ name }) };
  }

  branches(journal: Journal): Branches {
    return new BranchTags(journal);
  }

  failureNote(error: unknown, listed: readonly ErrorClass[], journal: Journal | undefined): ErrorDetails {
    return this.#errors.store(error, listed, journal);
  }

  /** The first run gets the original error. */
  errorOf({ record, listed, thrown }: FailedStep): () => unknown {
    if (thrown) return () => thrown.error;
    const lostReads = reportLostReads((path) => {
      const fix = 'catch the error inside the step and return what the handler needs';
      this.records.host.advise('lost', `the error of step '${record.name}' is stored without '${path}', so a replay reads undefined; ${fix}`);
    });
    const error = replayedError(record.error, this.#errors.load(record.note?.error), { listed, lostReads, guessClass: matchClassesByName });
    return () => error;
  }

  invalidSignal(problem: string, cause: unknown): NonRetryableError {
    return new NonRetryableError(problem, { cause });
  }
}
