// The message ids that a strict app gives to its signals.

import { createHash, randomUUID } from 'node:crypto';
import { type Scope, scopes } from './current';
import { encode } from './json';

/** By try of a step: how often it has sent each signal. */
const sends = new WeakMap<Scope, Map<string, number>>();

/** A step or an undo may run twice, so its signals get their ids from its identity. `data` is JSON. */
export function newMessageId(taskId: string, signal: string, data: unknown): string {
  const scope = scopes.getStore();
  if (scope?.key === undefined) return randomUUID();
  const digest = createHash('sha256').update(encode([scope.key, scope.place, taskId, signal, data])).digest('base64url');
  const counts = sends.get(scope) ?? new Map<string, number>();
  sends.set(scope, counts.set(digest, (counts.get(digest) ?? 0) + 1));
  return `${digest}.${counts.get(digest)}`;
}
