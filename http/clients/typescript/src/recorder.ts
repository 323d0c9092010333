// Keeps submits for a test instead of sending them; see `recordSubmits`.

import { Connection } from './connection';
import { InvalidRequestError, OverwatchError } from './errors';
import { type Fields, fromApi, snakeCase } from './fields';
import { derivedId, newId } from './ids';
import { decode, encode } from './json';
import type { OptionNames } from './known-options';
import { checkSubmit } from './submit-checks';
import { TaskWaits } from './task-waits';
import { Transport } from './transport';
import type { TaskOptions } from './types';

const MOST_TASKS = 100_000;

const TASK_OPTIONS: OptionNames<TaskOptions> = {
  ...{ id: 1, name: 1, description: 1, priority: 1, subsystem: 1, tags: 1, assignedTo: 1, context: 1, scheduledAt: 1, deadline: 1 },
  ...{ timeout: 1, maxAttempts: 1, retry: 1, onExhausted: 1, uniqueKey: 1, uniqueFor: 1, onConflict: 1, withSignal: 1, maxDelay: 1 },
  ...{ cache: 1, prefixKeys: 1, requiredGates: 1, onClosedGate: 1, cancelOnGateClose: 1, dependsOn: 1, onDependencyFailure: 1 },
  ...{ resources: 1, concurrency: 1, keepLocks: 1, keepOrder: 1, rate: 1, fairnessKey: 1, placement: 1, snapshot: 1, keepSnapshot: 1 },
};
const LIBRARY_FIELDS = ['task_type', 'payload', 'signal', 'origin', 'workflow', 'compensation', 'share_keys'];
const ALIASES = ['cpu_requirement', 'memory_requirement', 'io_requirement'];
const KNOWN_FIELDS = new Set([...Object.keys(TASK_OPTIONS).map(snakeCase), ...LIBRARY_FIELDS, ...ALIASES]);

/** Only a recording needs this. Any other submit leaves it to the node, which may be newer than the library. */
function refuseUnknownFields(fields: Fields): void {
  const unknown = Object.keys(fields).find((name) => !KNOWN_FIELDS.has(name));
  if (unknown === undefined) return;
  throw new InvalidRequestError(`/${unknown}: unknown field; the options are ${Object.keys(TASK_OPTIONS).sort().join(', ')}`, 'invalid');
}

/** A task as a node would get it: after the submit hooks, as JSON, and with the prefixes of its keys. */
export interface RecordedSubmit extends Omit<TaskOptions, 'maxAttempts' | 'prefixKeys' | 'withSignal'> {
  id: string;
  name: string;
  taskType: string;
  payload: Record<string, unknown>;
  /** From `withSignal`. */
  signal?: { name: string; data: unknown; messageId?: string };
  /** From `prefixKeys: false`. */
  shareKeys?: boolean;
  /** The id of its workflow. */
  workflow?: string;
}

/**
 * Takes the submits of the clients that share it, while a recording is open. Recordings may overlap. Each has every task
 * that was submitted during its time, once for each id.
 */
export class Recorder {
  readonly #open = new Set<Map<string, RecordedSubmit>>();

  get isActive(): boolean {
    return this.#open.size > 0;
  }

  async record(action: () => unknown): Promise<RecordedSubmit[]> {
    const tasks = new Map<string, RecordedSubmit>();
    this.#open.add(tasks);
    try {
      await action();
    } finally {
      this.#open.delete(tasks);
    }
    return [...tasks.values()];
  }

  /** `fields` are the body of `POST /tasks`. Returns the task's id. */
  add(fields: Fields, id = (fields.id as string | undefined) ?? newId()): string {
    refuseUnknownFields(fields);
    checkSubmit(fields);
    const json = encode({ ...fields, id, payload: fields.payload ?? {} });
    for (const tasks of this.#open) {
      if (tasks.has(id)) continue;
      if (tasks.size >= MOST_TASKS) throw new OverwatchError(`recordSubmits keeps up to ${MOST_TASKS} tasks; record a shorter part`);
      tasks.set(id, fromApi(decode(json)));
    }
    return id;
  }

  /** Takes and returns the bodies of `POST /workflows`, as far as a client reads them. */
  addWorkflow({ id, tasks }: { id: string; tasks: readonly Fields[] }): { id: string; tasks: { id: string; name: string }[] } {
    const add = (task: Fields) => ({ name: task.name as string, id: this.add({ ...task, workflow: id }, derivedId(`${id}/${task.name}`)) });
    return { id, tasks: tasks.map(add) };
  }
}

class RefusingTransport extends Transport {
  override request(): Promise<never> {
    return Promise.reject(new OverwatchError('this call needs a node, and submits are recorded; test it with LocalNode'));
  }
}

/** Stands in for a connection during a recording, so that the test reaches no node by accident and waits for none. */
export class OfflineConnection extends Connection {
  override readonly transport: Transport = new RefusingTransport(this.settings);
  override readonly waits: TaskWaits = new TaskWaits(this.transport);

  constructor({ settings, onError, onWarning, ownTypes, submitHooks }: Connection) {
    super({ onError, onWarning }, settings);
    this.ownTypes = ownTypes;
    this.submitHooks = submitHooks;
  }

  override async declare(): Promise<void> {}
}
