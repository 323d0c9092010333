// The rules of lenient steps. Released programs depend on them, so they do not change.

import type { ErrorClass } from '../context';
import { NonRetryableError } from '../errors';
import { type ErrorDetails, type Restoring, replayedError } from '../step-failures';
import type { Journal } from '../step-journal';
import type { StepRecords, StoredStep } from '../step-records';
import type { Branches, FailedStep, Naming, Rules } from '../step-rules';
import { BranchTags } from './branch-tags';
import { matchClassesByName } from './class-names';
import { selectsVersion02 } from './compatibility';
import { isRefusal, maySkipUndo } from './refusals';
import { reportLostReads, StoredErrors } from './stored-errors';

export class LenientRules implements Rules {
  readonly allowsReordering = false;
  readonly sharesSignals = true;
  readonly holdsOnRefusal = false;
  readonly reportsUnreached: boolean = false;
  readonly undoesWithoutResult = true;
  readonly derivesTaskIds = false;
  readonly leavesDrain = false;
  readonly #errors: StoredErrors;

  constructor(private readonly records: StepRecords) {
    this.#errors = new StoredErrors(records);
  }

  get isLike02(): boolean {
    return selectsVersion02();
  }

  admit(call: string): void {
    throw this.refusal(`${call} needs strict steps; set strict: true on its task or app`);
  }

  naming(): Naming {
    const take = (_kind: string, name: string, item: unknown) => {
      if (item !== undefined) throw this.refusal(`step '${name}' has an item; set strict: true on its task or app`);
      return { name };
    };
    return { learn() {}, take };
  }

  branches(journal: Journal): Branches {
    return new BranchTags(journal, (label) => {
      const guess = `concurrent branches share the name of ${label}, so a replay tells them apart by their stack traces`;
      this.#adviseStrict(guess, 'give each call an item');
    });
  }

  suggestsNoEffect(error: unknown): boolean {
    return isRefusal(error);
  }

  failureNote(error: unknown, listed: readonly ErrorClass[], journal: Journal | undefined): ErrorDetails {
    return this.#errors.store(error, listed, journal);
  }

  /** The first run gets the original error. */
  errorOf({ record, listed, thrown }: FailedStep): () => unknown {
    if (thrown) return () => thrown.error;
    const guessClass: Restoring['guessClass'] = (error, names, onMatch) =>
      matchClassesByName(error, names, (name) => {
        onMatch();
        const guess = `a replay matches the error of step '${record.name}' with the class ${name} by its name`;
        this.#adviseStrict(guess, `give the step errors: [${name}]`);
      });
    const lostReads = reportLostReads((path) => {
      const fix = 'catch the error inside the step and return what the handler needs';
      this.records.host.advise('lost', `the error of step '${record.name}' is stored without '${path}', so a replay reads undefined; ${fix}`);
    });
    const error = replayedError(record.error, this.#errors.load(record.note?.error), { listed, lostReads, guessClass });
    return () => error;
  }

  repeatsRethrown(label: string): boolean {
    this.#adviseStrict(`the handler made other calls after ${label} failed, and the next attempt runs it again`, 'such an error is final');
    return true;
  }

  skipsUndo(step: StoredStep, error: unknown): boolean {
    if (!maySkipUndo(step, error)) return false;
    const { name } = step;
    this.records.host.log(`step '${name}' threw ${step.error}, so its undo, which needs a result, is skipped`, 'warning');
    this.#adviseStrict(`the text of its error suggests that step '${name}' had no effect`, 'throw Refused or give it undoByKey');
    return true;
  }

  refusal(message: string): NonRetryableError {
    return new NonRetryableError(message);
  }

  invalidSignal(problem: string, cause: unknown): NonRetryableError {
    return new NonRetryableError(problem, { cause });
  }

  undecodable(): undefined {
    return undefined;
  }

  tolerate(problem: string, consequence: string, fix: string): void {
    this.#adviseStrict(`${problem}, so ${consequence}`, fix);
  }

  /** Tells the developer that the library has inferred something, and what strict mode asks for. */
  #adviseStrict(guess: string, form: string): void {
    this.records.host.advise('strict', `${guess}; set strict: true on the task or app, and ${form}`);
  }
}

/** For a task that began before its handler became strict. It ignores items, and so finds its numbered steps. */
export class TransitionalRules extends LenientRules {
  override readonly reportsUnreached = true;

  override admit(): void {}

  override naming(): Naming {
    return { learn() {}, take: (_kind, name) => ({ name }) };
  }
}
