// The submits that a handler makes with a client, instead of with `ctx.submit`.

import { scopes } from './current';
import type { Fields } from './fields';
import { derivedId } from './ids';
import { identityInStep } from './message-ids';

/** What tells a task from the others of its step. The fields that are left out may differ in each try. */
function contentOf({ context: _context, scheduled_at: _start, deadline: _deadline, origin: _origin, ...content }: Fields): Fields {
  return content;
}

/**
 * Returns the id for a task or workflow without one, if the caller is a strict step, undo or defer, which may run twice.
 * `tasks` are bodies of `POST /tasks`.
 */
export function idOfOwnSubmit(name: string, tasks: readonly Fields[]): string | undefined {
  const scope = scopes.getStore();
  if (!scope || scope.run.ended) return undefined;
  const { steps } = scope.run;
  if (!scope.place) steps.noteSubmit(name);
  const identity = steps.records.rules.derivesTaskIds ? identityInStep([name, tasks.map(contentOf)]) : undefined;
  return identity && derivedId(identity);
}
