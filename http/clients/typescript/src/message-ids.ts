// The message ids of signals, and the identity of anything else that a step sends.

import { createHash, randomUUID } from 'node:crypto';
import { type Scope, scopes } from './current';
import { encode } from './json';

/** By try of a step: how often it has sent each message. */
const sends = new WeakMap<Scope, Map<string, number>>();

/** `data` is JSON. */
export function newMessageId(taskId: string, signal: string, data: unknown): string {
  return identityInStep([taskId, signal, data]) ?? randomUUID();
}

/** A step or an undo may run twice, so what it sends is named after its key. Outside of one, it returns nothing. */
export function identityInStep(content: readonly unknown[]): string | undefined {
  const scope = scopes.getStore();
  if (scope?.key === undefined) return undefined;
  const digest = createHash('sha256').update(encode([scope.key, scope.place, ...content])).digest('base64url');
  const counts = sends.getOrInsertComputed(scope, () => new Map());
  counts.set(digest, (counts.get(digest) ?? 0) + 1);
  return `${digest}.${counts.get(digest)}`;
}
