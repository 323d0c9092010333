// The message ids of signals, and the identity of anything else that a step sends.

import { createHash, randomUUID } from 'node:crypto';
import { type Scope, scopes } from './current';
import { encode } from './json';

/** By try of a step, or run of a handler: how often it has sent each message. */
const sends = new WeakMap<Scope, Map<string, number>>();

/**
 * `data` is JSON. A handler is replayed, so a signal outside its steps is named after the scope of their keys. Returns nothing
 * in a replay that cannot know the ids of the task's own runs.
 */
export function newMessageId(taskId: string, signal: string, data: unknown): string | undefined {
  const scope = scopes.getStore();
  if (!scope || scope.place || scope.run.ended) return identityInStep([taskId, signal, data]) ?? randomUUID();
  const { steps } = scope.run;
  const sender = steps.chooseSender();
  return sender === undefined ? undefined : identityInStep([taskId, signal, data, ...(sender ? [sender] : [])], steps.records.scope);
}

/** A step or an undo may run twice, so what it sends is named after its key. Outside of one, it returns nothing. */
export function identityInStep(content: readonly unknown[], key = scopes.getStore()?.key): string | undefined {
  const scope = scopes.getStore();
  if (!scope || key === undefined) return undefined;
  const digest = createHash('sha256').update(encode([key, scope.place, ...content])).digest('base64url');
  const counts = sends.getOrInsertComputed(scope, () => new Map());
  counts.set(digest, (counts.get(digest) ?? 0) + 1);
  return `${digest}.${counts.get(digest)}`;
}
