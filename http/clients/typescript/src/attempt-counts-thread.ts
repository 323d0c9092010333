// The entry point of the thread that sends the requests of `CountsReader`.

import { parentPort, workerData } from 'node:worker_threads';
import type { AttemptCounts, CountsReply, CountsRequest } from './attempt-counts';
import { messageOf } from './errors';
import { pathOf } from './fields';
import { Transport } from './transport';

interface StoredTask {
  /** A node before 0.5.0 lacks it, and lists only the newest 20 attempts. */
  failed_attempts?: number;
  attempts: { error: { kind: string } | null }[];
  retry: { max_attempts: number };
}

const transport = new Transport(workerData);

async function read(taskId: string): Promise<AttemptCounts> {
  const { body: task } = await transport.request<StoredTask>('GET', pathOf('tasks', taskId));
  const failedAttempts = task.failed_attempts ?? task.attempts.filter(({ error }) => ['exception', 'timeout'].includes(error?.kind ?? '')).length;
  return { failedAttempts, maxAttempts: task.retry.max_attempts };
}

parentPort?.on('message', async ({ taskId, port, done }: CountsRequest) => {
  port.postMessage((await read(taskId).catch((error) => ({ error: messageOf(error) }))) satisfies CountsReply);
  Atomics.store(done, 0, 1);
  Atomics.notify(done, 0);
});
