// Waits for many tasks over a few connections. The first callers get a long poll each, which takes one round trip. The
// others form groups, each with one request to `POST /tasks/wait`. If the node refuses that, a group polls.

import { setTimeout as sleep } from 'node:timers/promises';
import { ApiError } from './errors';
import { fromApi, pathOf } from './fields';
import { encode } from './json';
import { Semaphore } from './sync';
import type { RequestOptions, Transport } from './transport';
import type { TaskInfo } from './types';

const LONG_POLLS = 8;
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

interface Waiter {
  resolve(task: TaskInfo): void;
  reject(error: unknown): void;
}

interface Group {
  /** By task id. */
  readonly waiters: Map<string, Set<Waiter>>;
  readonly stop: AbortController;
}

/** Whether waiting for the task is over. */
export const isSettled = ({ status, held }: TaskInfo): boolean => held || ['completed', 'failed', 'cancelled'].includes(status);

export class TaskWaits {
  readonly #reads = new Semaphore(READS);
  readonly #lastReads = new Semaphore(READS);
  readonly #groups = new Set<Group>();
  readonly #groupOf = new Map<string, Group>();
  /** The group that takes new ids. It has no request yet. */
  #gathering: Group | undefined;
  #longPolls = 0;

  constructor(private readonly transport: Transport) {}

  /** Returns the task when it is settled. Rejects with the signal's reason after an abort. */
  async settled(id: string, signal: AbortSignal): Promise<TaskInfo> {
    while (this.#longPolls < LONG_POLLS) {
      this.#longPolls++;
      const task = await this.#read(id, { waitMs: WAIT_MS, signal }).finally(() => this.#longPolls--);
      if (isSettled(task)) return task;
    }
    return this.#join(id.toLowerCase(), signal); // as the node spells it
  }

  /** Reads a task whose caller's time is up, because its turn may not have come. Returns nothing if that fails. */
  lastRead(id: string): Promise<TaskInfo | undefined> {
    const signal = AbortSignal.timeout(LAST_READ_MS);
    return this.#lastReads.run(() => this.#read(id, { signal, retry: false }), signal).catch(() => undefined);
  }

  async #read(id: string, options: RequestOptions): Promise<TaskInfo> {
    const path = pathOf('tasks', id) + (options.waitMs ? `?wait=${options.waitMs}ms` : '');
    return fromApi((await this.transport.request('GET', path, options)).body);
  }

  #join(id: string, signal: AbortSignal): Promise<TaskInfo> {
    signal.throwIfAborted();
    const group = this.#groupOf.get(id) ?? this.#openGroup();
    const waiters = group.waiters.getOrInsertComputed(id, () => new Set());
    this.#groupOf.set(id, group);
    return new Promise((resolve, reject) => {
      const waiter = { resolve, reject };
      const leave = () => {
        if (waiters.delete(waiter) && !waiters.size) this.#remove(id);
        reject(signal.reason);
      };
      waiters.add(waiter);
      signal.addEventListener('abort', leave, { once: true });
    });
  }

  /** Returns the callers that have waited for the task. */
  #remove(id: string): Waiter[] {
    const group = this.#groupOf.get(id);
    const waiters = [...(group?.waiters.get(id) ?? [])];
    group?.waiters.get(id)?.clear();
    group?.waiters.delete(id);
    this.#groupOf.delete(id);
    if (group && !group.waiters.size && group !== this.#gathering) this.#close(group);
    return waiters;
  }

  #close(group: Group): void {
    this.#groups.delete(group);
    group.stop.abort();
  }

  #openGroup(): Group {
    if (this.#gathering && this.#gathering.waiters.size < GROUP_IDS) return this.#gathering;
    const group: Group = { waiters: new Map(), stop: new AbortController() };
    setTimeout(() => {
      if (this.#gathering === group) this.#gathering = undefined;
      if (group.waiters.size) void this.#serve(this.#absorbOthers(group));
    }, GATHER_MS);
    this.#gathering = group;
    return group;
  }

  #absorbOthers(group: Group): Group {
    for (const other of [...this.#groups].sort((a, b) => a.waiters.size - b.waiters.size)) {
      const [own, added] = [group.waiters.size, other.waiters.size];
      if (added > Math.max(SMALL_GROUP_IDS, own * MERGE_RATIO) || own + added > GROUP_IDS) break;
      this.#close(other);
      for (const [id, waiters] of other.waiters) {
        group.waiters.set(id, waiters);
        this.#groupOf.set(id, group);
      }
    }
    this.#groups.add(group);
    return group;
  }

  async #serve(group: Group): Promise<void> {
    const { signal } = group.stop;
    try {
      for (let pauseMs = FIRST_PAUSE_MS; !signal.aborted; ) {
        const listed = await this.#ask(group);
        const startedAt = performance.now();
        const unsettled = await this.#readAll(listed ?? [...group.waiters.keys()], signal);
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

  /** Returns the ids that are worth reading, or nothing if the node refuses the request. */
  async #ask({ waiters, stop: { signal } }: Group): Promise<string[] | undefined> {
    const options = { body: encode({ ids: [...waiters.keys()], wait: WAIT_MS / 1000 }), waitMs: WAIT_MS, signal };
    try {
      const { body } = await this.transport.request<Record<'finished' | 'missing', string[]>>('POST', '/tasks/wait', options);
      return [...body.finished, ...body.missing];
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      // An invalid id concerns only its own caller, who gets the error from the read.
      return undefined;
    }
  }

  /** Ends the waits for the settled ones among the tasks. Returns how many are not settled. */
  async #readAll(ids: readonly string[], signal: AbortSignal): Promise<number> {
    let [next, unsettled] = [0, 0];
    const readOne = async (id: string) => {
      try {
        const task = await this.#read(id, {});
        if (!isSettled(task)) unsettled++;
        else for (const waiter of this.#remove(id)) waiter.resolve(task);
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
