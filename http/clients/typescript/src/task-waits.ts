// Waits for many tasks over a few connections. The callers of one turn of the event loop form a group, which has one
// request: a long poll for a single task, and otherwise `POST /tasks/wait`. If the node refuses that, the group polls.

import { setTimeout as sleep } from 'node:timers/promises';
import { ApiError } from './errors';
import { fromApi, pathOf } from './fields';
import { encode } from './json';
import { Semaphore } from './sync';
import { TransientMap } from './transient-map';
import type { RequestOptions, Transport } from './transport';
import type { TaskInfo } from './types';

const SEPARATE_GROUPS = 8; // further ones gather for longer, and merge with others
const READS = 16;
const WAIT_MS = 5000;
const GROUP_IDS = 10_000; // the limit of the route
const SMALL_GROUP_IDS = 256;
const MERGE_RATIO = 4; // a group joins a new one of at least a quarter of its size, so an id moves only a few times
const GATHER_MS = 2;
const IDS_PER_MS = 100; // a group pauses in proportion to its size before it sends its ids again
const FIRST_PAUSE_MS = 10;
const LAST_PAUSE_MS = 250;
const LAST_READ_MS = 1000;

/** What the response for many tasks has of a completed one. */
export interface Completion {
  status: 'completed';
  result: unknown;
}

type Waiter = PromiseWithResolvers<TaskInfo | Completion>;

interface Group {
  /** By task id. */
  readonly waiters: Map<string, Waiter[]>;
  readonly stop: AbortController;
}

interface WaitReply {
  finished: string[];
  missing: string[];
  results?: { id: string; result: unknown }[];
}

/** Whether waiting for the task is over. */
const isSettled = ({ status, held }: TaskInfo): boolean => held || ['completed', 'failed', 'cancelled'].includes(status);

export class TaskWaits {
  readonly #reads = new Semaphore(READS);
  readonly #lastReads = new Semaphore(READS);
  readonly #groups = new TransientMap<Group, true>();
  readonly #groupOf = new TransientMap<string, Group>();
  /** The group that takes new ids. It has no request yet. */
  #gathering: Group | undefined;

  constructor(private readonly transport: Transport) {}

  /** Returns the task when it is settled, or only its result. Rejects with the signal's reason after an abort. */
  outcome(taskId: string, signal: AbortSignal | undefined): Promise<TaskInfo | Completion> {
    if (signal?.aborted) return Promise.reject(signal.reason);
    const id = taskId.toLowerCase(); // as the node spells it
    const group = this.#groupOf.get(id) ?? this.#openGroup();
    const waiters = group.waiters.getOrInsert(id, []);
    const waiter: Waiter = Promise.withResolvers();
    waiters.push(waiter);
    this.#groupOf.set(id, group);
    if (!signal) return waiter.promise;
    const leave = () => {
      const index = waiters.indexOf(waiter);
      if (index >= 0) waiters.splice(index, 1);
      if (index >= 0 && !waiters.length) this.#remove(id);
      waiter.reject(signal.reason);
    };
    signal.addEventListener('abort', leave);
    return waiter.promise.finally(() => signal.removeEventListener('abort', leave));
  }

  /** Like `outcome`, but always returns the whole task. */
  async settled(id: string, signal: AbortSignal | undefined): Promise<TaskInfo> {
    const task = await this.outcome(id, signal);
    return 'id' in task ? task : this.#reads.run(() => this.#read(id, { signal }), signal);
  }

  /** Reads a task whose caller's time is up, because its turn may not have come. Returns it if it is settled and meets the condition. */
  async lastRead(id: string, condition: (task: TaskInfo) => boolean): Promise<TaskInfo | undefined> {
    const signal = AbortSignal.timeout(LAST_READ_MS);
    const task = await this.#lastReads.run(() => this.#read(id, { signal, retry: false }), signal).catch(() => undefined);
    return task && isSettled(task) && condition(task) ? task : undefined;
  }

  async #read(id: string, options: RequestOptions): Promise<TaskInfo> {
    const path = pathOf('tasks', id) + (options.waitMs ? `?wait=${options.waitMs}ms` : '');
    return fromApi((await this.transport.request('GET', path, options)).body);
  }

  /** Returns the callers that have waited for the task. */
  #remove(id: string): Waiter[] {
    const group = this.#groupOf.get(id);
    if (!group) return [];
    const waiters = group.waiters.get(id)?.splice(0) ?? [];
    group.waiters.delete(id);
    this.#groupOf.delete(id);
    if (!group.waiters.size && group !== this.#gathering) this.#close(group);
    return waiters;
  }

  #resolve(id: string, task: TaskInfo | Completion): void {
    for (const waiter of this.#remove(id)) waiter.resolve(task);
  }

  #close(group: Group): void {
    this.#groups.delete(group);
    group.stop.abort('closed'); // the default reason costs a stack trace
  }

  #openGroup(): Group {
    if (this.#gathering && this.#gathering.waiters.size < GROUP_IDS) return this.#gathering;
    const group: Group = { waiters: new Map(), stop: new AbortController() };
    const begin = () => {
      if (this.#gathering === group) this.#gathering = undefined;
      if (!group.waiters.size) return;
      if (this.#groups.size >= SEPARATE_GROUPS) this.#absorbOthers(group);
      this.#groups.set(group, true);
      void this.#serve(group);
    };
    if (this.#groups.size < SEPARATE_GROUPS) setImmediate(begin);
    else setTimeout(begin, GATHER_MS);
    this.#gathering = group;
    return group;
  }

  #absorbOthers(group: Group): void {
    for (const other of [...this.#groups.keys()].sort((a, b) => a.waiters.size - b.waiters.size)) {
      const [own, added] = [group.waiters.size, other.waiters.size];
      if (added > Math.max(SMALL_GROUP_IDS, own * MERGE_RATIO) || own + added > GROUP_IDS) break;
      this.#close(other);
      for (const [id, waiters] of other.waiters) {
        group.waiters.set(id, waiters);
        this.#groupOf.set(id, group);
      }
    }
  }

  async #serve(group: Group): Promise<void> {
    const { signal } = group.stop;
    try {
      for (let pauseMs = FIRST_PAUSE_MS; !signal.aborted; ) {
        const listed = await (group.waiters.size > 1 ? this.#waitForAny(group) : this.#waitForOne(group));
        const startedAt = performance.now();
        const unsettled = listed.length && (await this.#readAll(listed, signal));
        // Polling takes at most half of the time.
        const idleMs = unsettled ? Math.max(pauseMs, performance.now() - startedAt) : group.waiters.size / IDS_PER_MS;
        if (unsettled) pauseMs = Math.min(2 * pauseMs, LAST_PAUSE_MS);
        if (idleMs >= 1) await sleep(idleMs, undefined, { signal });
      }
    } catch (error) {
      if (signal.aborted) return;
      for (const id of [...group.waiters.keys()]) for (const waiter of this.#remove(id)) waiter.reject(error);
    }
  }

  /** It leaves nothing to read. */
  async #waitForOne({ waiters, stop: { signal } }: Group): Promise<string[]> {
    const [id = ''] = waiters.keys();
    const task = await this.#read(id, { waitMs: WAIT_MS, signal });
    if (isSettled(task)) this.#resolve(id, task);
    return [];
  }

  /** Returns the ids that are worth reading. */
  async #waitForAny({ waiters, stop: { signal } }: Group): Promise<string[]> {
    const options = { body: encode({ ids: [...waiters.keys()], wait: WAIT_MS / 1000, results: true }), waitMs: WAIT_MS, signal };
    try {
      const { body } = await this.transport.request<WaitReply>('POST', '/tasks/wait', options);
      for (const { id, result } of body.results ?? []) this.#resolve(id, { status: 'completed', result });
      return [...body.finished, ...body.missing].filter((id) => waiters.has(id));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      // An invalid id concerns only its own caller, who gets the error from the read.
      return [...waiters.keys()];
    }
  }

  /** Ends the waits for the settled ones among the tasks. Returns how many are not settled. */
  async #readAll(ids: readonly string[], signal: AbortSignal): Promise<number> {
    let [next, unsettled] = [0, 0];
    const readOne = async (id: string) => {
      try {
        const task = await this.#read(id, {});
        if (isSettled(task)) this.#resolve(id, task);
        else unsettled++;
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        for (const waiter of this.#remove(id)) waiter.reject(error);
      }
    };
    const readInTurn = async () => {
      while (next < ids.length && !signal.aborted) {
        const id = ids[next++] as string;
        if (this.#groupOf.has(id)) await this.#reads.run(() => readOne(id));
      }
    };
    await Promise.all(Array.from({ length: Math.min(READS, ids.length) }, readInTurn));
    return unsettled;
  }
}
