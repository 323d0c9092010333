// The rules of strict steps, which refuse whatever a replay could confuse.

import type { ErrorClass } from './context';
import { isError } from './realms';
import { ReplayError, rememberOriginal } from './step-errors';
import { changedClass, type ErrorDetails, errorDetails, replayedError, unlistedClass } from './step-failures';
import { Identities } from './step-identities';
import { refuseLostReads } from './step-lost-reads';
import type { FailedStep, Naming, Replay, Rules } from './step-rules';
import { refuseSignal } from './step-unfit-signals';

export const STRICT_MARK = 'strict';

export class StrictRules implements Rules {
  readonly mark = STRICT_MARK;
  readonly allowsReordering = true;
  readonly sharesSignals = false;
  readonly leavesDrain = true;

  naming(replay: Replay): Naming {
    return new Identities(replay);
  }

  branches(): undefined {
    return undefined;
  }

  failureNote(error: unknown, listed: readonly ErrorClass[]): ErrorDetails {
    return errorDetails(error, { listed, exact: true });
  }

  /** The first run gets the replay's error. One of a class that is not listed may only end the attempt. */
  errorOf({ record: { name: step, error: text, note }, listed, thrown }: FailedStep, replay: Replay): () => unknown {
    const changed = replay.dry ? undefined : changedClass(note?.error, listed);
    if (changed !== undefined) {
      const problem = `step '${step}' stored an error of the class '${changed}', which errors: [${listed.map(({ name }) => name).join(', ')}] no longer identifies`;
      throw new ReplayError(`${problem}; deploy the former list with the former names, then retry the task`);
    }
    const unlisted = replay.dry ? undefined : unlistedClass(note?.error, listed);
    const problem = `the handler goes on after step '${step}' threw ${text}`;
    const refusal = unlisted === undefined ? undefined : new ReplayError(`${problem}; give the step errors: [${unlisted}]`);
    if (refusal && !thrown) throw refusal;
    const lostReads = refuseLostReads(step, (lost) => replay.listener.onMismatch(lost));
    const error = refusal ? thrown?.error : replayedError(text, note?.error, { listed, lostReads });
    if (isError(error) && isError(thrown?.error)) rememberOriginal(error, thrown.error);
    return () => {
      replay.refusal ??= refusal;
      return error;
    };
  }

  readonly invalidSignal = refuseSignal;
}
