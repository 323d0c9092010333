// Checks new code against the stored steps of real tasks, before it is deployed.

import type { App } from './app';
import { OverwatchError } from './errors';
import { TaskHandle } from './handle';
import { decode, encode } from './json';
import { Run } from './run';
import type { StepPage, StepStore, StoredStep } from './step-records';
import type { Priority, TaskStatus } from './types';

/** A task with its steps, as JSON with the API's field names. It can be kept in a file as a test fixture. */
export interface ExportedTask {
  task: {
    id: string;
    name: string;
    task_type: string;
    subsystem: string;
    priority: Priority;
    status: TaskStatus;
    tags: string[];
    context: Record<string, string>;
    payload: Record<string, unknown>;
  };
  steps: unknown[];
}

/** Reads a task and everything that its handler has observed. */
export async function exportTask(handle: TaskHandle): Promise<ExportedTask> {
  const { connection } = handle;
  const path = `/tasks/${encodeURIComponent(handle.id)}`;
  const task = (await connection.send<ExportedTask['task']>('GET', path)).body;
  const steps: unknown[] = [];
  for (let after: StepPage['next'] = 0; typeof after === 'number'; ) {
    const page: StepPage = await connection.bodyOf<StepPage>('GET', `${path}/steps`, { query: { after, marks: true } });
    steps.push(...page.steps);
    after = page.next;
  }
  return { task, steps };
}

/**
 * Runs the app's handler against a task's stored steps, with its middleware. No step runs and nothing is written.
 * Resolves with one sentence per difference, such as a renamed step or a child with other arguments. An empty list
 * means that the task can continue under this code.
 */
export async function replayTask(app: App, source: TaskHandle | ExportedTask): Promise<string[]> {
  const exported = source instanceof TaskHandle ? await exportTask(source) : source;
  if (!exported?.task?.task_type || !Array.isArray(exported.steps)) {
    throw new TypeError('replayTask needs a task handle, or the value of exportTask(handle)');
  }
  const { task, steps } = decode(encode(exported)) as ExportedTask;
  const refuse = () => {
    throw new OverwatchError('a replay writes nothing');
  };
  const store: StepStore = { send: async () => ({ steps: steps as StoredStep[] }), encodeTask: refuse, withTypes: refuse };
  const { id, name, task_type: taskType, subsystem, priority, tags, context, payload } = task;
  const fields = { id, name, taskType, subsystem, priority, tags, context, payload, parents: [] };
  const attempt = { key: id, attempt: 1, failedAttempts: 0, maxAttempts: 1, token: '', timeoutMs: 1_800_000, resumed: true, rollbackOf: undefined };
  const run = new Run({ ...fields, ...attempt }, () => {}, store);
  return run.findDifferences(app, task.status === 'failed' ? 'failed' : 'open');
}
