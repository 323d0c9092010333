// Reads the values that a task has stored with `ctx.publish`.

import { setTimeout as sleep } from 'node:timers/promises';
import { type Connection, explainMissingRoute } from './connection';
import { pathOf } from './fields';
import type { TaskStatus } from './types';

const WAIT_MS = 5000;
const LONG_POLLS = 64; // each takes a connection, so further callers poll
const POLL_MS = 500;
const LAST_READ_MS = 1000;

/** `id` and `status` are those of the task's newest retry. */
export interface PublishedValues {
  id: string;
  status: TaskStatus;
  values: { name: string; value: unknown }[];
}

const longPolls = new WeakMap<Connection, number>();

export function readValues(connection: Connection, taskId: string): Promise<PublishedValues> {
  return connection.sendNew('GET', `${pathOf('tasks', taskId)}/values`);
}

const valuePath = (taskId: string, name: string): string => pathOf('tasks', taskId) + pathOf('values', name);

/** One brief try, for a caller whose time is up. */
export async function readValueNow({ transport }: Connection, taskId: string, name: string): Promise<PublishedValues> {
  return (await transport.request<PublishedValues>('GET', valuePath(taskId, name), { timeoutMs: LAST_READ_MS, retry: false })).body;
}

/** Returns the value, or none if the task has ended or a few seconds have passed. */
export async function awaitValue(connection: Connection, taskId: string, name: string, signal: AbortSignal): Promise<PublishedValues> {
  const path = valuePath(taskId, name);
  const count = (change: number): unknown => longPolls.set(connection, (longPolls.get(connection) ?? 0) + change);
  if (Number(longPolls.get(connection)) >= LONG_POLLS) {
    const page = await connection.sendNew<PublishedValues>('GET', path);
    if (!page.values.length) await sleep(POLL_MS);
    return page;
  }
  count(1);
  try {
    return (await connection.transport.request<PublishedValues>('GET', `${path}?wait=${WAIT_MS}ms`, { waitMs: WAIT_MS, signal })).body;
  } catch (error) {
    throw explainMissingRoute(error, 'GET', path);
  } finally {
    count(-1);
  }
}
