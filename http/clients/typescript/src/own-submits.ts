// The submits that a handler makes with a client, instead of with `ctx.submit`.

import { type Scope, type ScopeRecords, scopes } from './current';
import type { Fields } from './fields';
import { derivedId } from './ids';
import { encode } from './json';
import { identityInStep } from './message-ids';

/** Reads the task or workflow with this id, if there is one. */
type Read = (id: string) => Promise<{ status: string } | undefined>;

/** By try of a step: the derived ids of its tasks and workflows. */
const submitted = new WeakMap<Scope, Set<string>>();

const markOf = (id: string) => `failed ${id}`;
const hasFailed = (task: { status: string } | undefined) => task?.status === 'failed' || task?.status === 'cancelled';

/** What tells a task from the others of its step. The fields that are left out may differ in each try. */
function contentOf({ context: _context, scheduled_at: _start, deadline: _deadline, origin: _origin, ...content }: Fields): Fields {
  delete content.share_keys; // it follows from the keys, and stored ids were derived without it
  return content;
}

/**
 * Returns the id for a task or workflow without one, if the caller is a step, undo or defer, which may run twice.
 * `tasks` are bodies of `POST /tasks`.
 */
export function idOfOwnSubmit(name: string, tasks: readonly Fields[], read: Read): Promise<string> | undefined {
  const scope = scopes.getStore();
  if (!scope || scope.run.ended || scope.muted) return undefined;
  const { steps } = scope.run;
  if (!scope.place) steps.noteSubmit(name, tasks.every((task) => task.unique_for || task.signal));
  const identity = identityInStep([name, tasks.map(contentOf)]);
  if (identity === undefined) return undefined;
  return chooseId(steps.records, identity, scope.key, read).then((id) => {
    submitted.getOrInsertComputed(scope, () => new Set()).add(id);
    return id;
  });
}

/** Returns the first id of the identity's sequence whose task no earlier try has seen fail. */
async function chooseId(records: ScopeRecords, identity: string, key: string | undefined, read: Read): Promise<string> {
  const { resumed, rollbackOf } = records.assignment;
  // A rollback task cannot store what it has seen, so there every failure counts.
  const isSpent = async (id: string) => records.get('mark', markOf(id)) !== undefined || (rollbackOf && hasFailed(await read(id)));
  const former = derivedId(identity); // an attempt on version 0.5.0 may have used it
  if (resumed && (await read(former)) && !(await isSpent(former))) return former;
  for (let round = 0; ; round++) {
    const id = derivedId(`${identity}/${round}`, key);
    if (!(await isSpent(id))) return id;
  }
}

/** The caller has read `task`. If its step has submitted that and it has failed, the step's next try submits a new one. */
export async function noteReading(id: string, task: { status: string; workflow?: string | null }): Promise<void> {
  const scope = scopes.getStore();
  const ids = scope && !scope.run.ended && hasFailed(task) ? submitted.get(scope) : undefined;
  const own = [id, task.workflow].find((each) => each && ids?.delete(each));
  const records = scope?.run.steps.records;
  if (own && records && !records.assignment.rollbackOf) await records.write('', [encode({ kind: 'mark', name: markOf(own), final: true })]);
}
