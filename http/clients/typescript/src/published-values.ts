// Reads the values that a task has stored with `ctx.publish`.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection } from './connection';
import { pathOf } from './fields';
import type { TaskStatus } from './types';

const WAIT_MS = 5000;
const LONG_POLLS = 64; // each takes a connection, so further callers poll
const POLL_MS = 500;
const LAST_READ_MS = 1000;

/** `id` and `status` are those of the task that has the value or may yet publish it: the task, its retry or a successor. */
export interface PublishedValues {
  id: string;
  status: TaskStatus;
  values: { name: string; value: unknown; version: number }[];
}

const longPolls = new WeakMap<Connection, number>();

export function readValues(connection: Connection, taskId: string): Promise<PublishedValues> {
  return connection.bodyOf('GET', `${pathOf('tasks', taskId)}/values`);
}

/** Selects the versions of a value that are newer than `after`. */
export interface ValueCursor {
  id: string;
  name: string;
  after: number;
}

const valuePath = ({ id, name, after }: ValueCursor): string => `${pathOf('tasks', id)}${pathOf('values', name)}?after=${after}`;

/** One brief try, for a caller whose time is up. */
export async function readValueNow({ transport }: Connection, cursor: ValueCursor): Promise<PublishedValues> {
  return (await transport.request<PublishedValues>('GET', valuePath(cursor), { timeoutMs: LAST_READ_MS, retry: false })).body;
}

/** Returns the value, or none if the task has ended or a few seconds have passed. */
export async function awaitValue(connection: Connection, cursor: ValueCursor, signal?: AbortSignal): Promise<PublishedValues> {
  const path = valuePath(cursor);
  const count = (change: number): unknown => longPolls.set(connection, (longPolls.get(connection) ?? 0) + change);
  if (Number(longPolls.get(connection)) >= LONG_POLLS) {
    const page = await connection.bodyOf<PublishedValues>('GET', path);
    if (!page.values.length) await sleep(POLL_MS);
    return page;
  }
  count(1);
  try {
    return (await connection.transport.request<PublishedValues>('GET', `${path}&wait=${WAIT_MS}ms`, { waitMs: WAIT_MS, signal })).body;
  } finally {
    count(-1);
  }
}
