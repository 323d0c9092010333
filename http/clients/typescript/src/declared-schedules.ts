// Keeps the cluster's schedules equal to those that an app declares in code.
//
// During a deploy, workers of several versions run at once. They list themselves in one key of the key-value store,
// and the newest version that has a running worker is in force. The Python library uses the same record.

import { createHash, randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { AccessDeniedError, ApiError, ConflictError, messageOf, NotFoundError, UnavailableError } from './errors';
import { type Fields, milliseconds, pathOf, taskFields } from './fields';
import { decode, encode } from './json';
import { type Settings, Transport } from './transport';
import type { TaskSpec, Timing } from './types';
import { isPlain } from './values';

const OWNER = 'overwatch.app'; // in the context of a schedule's task
const ROUND_MS = 10_000;
const RETRY_MS = 1000;
const CONFLICT_PAUSE_MS = 200;
const LEAVE_MS = 3000;
const SILENT_ROUNDS = 4; // until a worker counts as crashed
const CALM_ROUNDS = 3; // until an older version takes over, so that it waits out a restart of the newer one
const MAX_VERSIONS = 50;
const MAX_LISTED_WORKERS = 8; // per version; the others only read, which bounds the writes

/** An app's schedules, as bodies of `PUT /schedules/{name}` by name. */
export interface Declared {
  app: string;
  schedules: Record<string, Fields>;
}

interface Version {
  digest: string;
  /** A counter that each worker raises once per round, by its token. */
  workers: Record<string, number>;
}

type StoredSchedule = Fields & { name: string; task: { context?: Record<string, string> } };

/** Returns the body of `PUT /schedules/{name}`. */
export function scheduleBody(app: string, spec: TaskSpec, timing: Timing): Fields {
  const { cron, interval, timeZone = 'UTC', missed = 'once', overlap = 'skip' } = timing;
  if ((cron === undefined) === (interval === undefined)) {
    throw new TypeError(`a schedule of '${spec.taskType}' needs either cron or interval`);
  }
  const seconds = interval === undefined ? undefined : milliseconds('interval', interval) / 1000;
  if (seconds !== undefined && seconds < 1) throw new RangeError(`interval is '${interval}'; the minimum is '1s'`);
  const unique = { uniqueKey: undefined, uniqueFor: undefined, onConflict: undefined, maxDelay: undefined };
  const perSubmit = { id: undefined, scheduledAt: undefined, ...unique };
  const task = taskFields({ ...spec, ...perSubmit, context: { ...spec.context, [OWNER]: app } });
  const description = `Declared in the code of the app ${app}.`;
  return decode(encode({ description, cron, interval: seconds, time_zone: timeZone, missed, overlap, task })) as Fields;
}

function sortKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sortKeys);
  if (!isPlain(value)) return value;
  const keys = Object.keys(value).sort();
  return Object.fromEntries(keys.map((key) => [key, sortKeys(value[key])]));
}

function parseRecord(key: string, text: string): { versions: Version[] } {
  try {
    const record = JSON.parse(text);
    if (record.versions.every((version: Version) => isPlain(version.workers))) return record;
  } catch {
    // reported below
  }
  throw new ApiError(`the key ${key} does not hold a list of the app's versions; delete it`);
}

/** Lists one worker in the record, and sets the schedules while its version is in force. */
export class ScheduleKeeper {
  readonly #transport: Transport;
  readonly #key: string;
  readonly #digest: string;
  readonly #token = randomUUID();
  readonly #stop = new AbortController();
  #others = new Map<string, { beat: number; silentRounds: number }>();
  #beat = 0;
  #calmRounds = CALM_ROUNDS;
  #inForce = false;
  #listed = false;

  constructor(
    settings: Settings,
    private readonly declared: Declared,
    private readonly warn: (message: string) => void,
  ) {
    this.#transport = new Transport(settings);
    this.#key = `overwatch/apps/${declared.app}/schedules`;
    this.#digest = createHash('sha256').update(encode(sortKeys(declared.schedules))).digest('hex');
  }

  /** Resolves after the first round, or after `leave`. It waits for an unreachable cluster, and rejects if it refuses. */
  async start(): Promise<void> {
    try {
      await this.#roundWhenAvailable();
    } catch (error) {
      if (!(error instanceof AccessDeniedError)) throw error;
      if (!Object.keys(this.declared.schedules).length) return;
      const fix = 'give the worker a key with the role operator, or use --no-schedules (schedules: false)';
      throw new AccessDeniedError(`cannot set the app's schedules: ${error.message}; ${fix}`, error.code);
    }
    void this.#repeat();
  }

  /** Takes this worker off the list. If that fails, the others notice its silence. */
  async leave(): Promise<void> {
    this.#stop.abort();
    if (!this.#listed) return;
    const unlist = (versions: Version[]) => {
      for (const { workers } of versions) delete workers[this.#token];
    };
    await this.#update(unlist, AbortSignal.timeout(LEAVE_MS)).catch(() => {});
  }

  async #repeat(): Promise<void> {
    while (await this.#pause(ROUND_MS)) {
      await this.#roundWhenAvailable().catch((error) => this.warn(`cannot set the app's schedules: ${messageOf(error)}`));
    }
  }

  /** Returns false if the worker stops. */
  #pause(ms: number): Promise<boolean> {
    return sleep(ms, true, { signal: this.#stop.signal }).catch(() => false);
  }

  async #roundWhenAvailable(): Promise<void> {
    do {
      try {
        return await this.#round();
      } catch (error) {
        if (!(error instanceof UnavailableError) && !this.#stop.signal.aborted) throw error;
      }
    } while (await this.#pause(RETRY_MS));
  }

  async #round(): Promise<void> {
    let others = this.#others;
    const versions = await this.#update((stored) => {
      others = this.#removeCrashed(stored);
      this.#list(stored);
    }, this.#stop.signal);
    this.#others = others;
    const rank = versions.findIndex(({ digest }) => digest === this.#digest);
    if (versions.slice(rank + 1).some(({ workers }) => Object.keys(workers).length)) {
      if (this.#calmRounds) this.warn(`a newer version of the app ${this.declared.app} is running; its schedules apply`);
      this.#calmRounds = 0;
      this.#inForce = false;
      return;
    }
    const [first] = Object.keys(versions[rank]?.workers ?? {}).sort();
    if (++this.#calmRounds < CALM_ROUNDS || (this.#inForce && first !== this.#token)) return;
    await this.#reconcile();
    this.#inForce = true;
  }

  /** Returns what this round has seen of the other workers. No clocks are compared. */
  #removeCrashed(versions: Version[]) {
    const others = new Map<string, { beat: number; silentRounds: number }>();
    for (const { workers } of versions) {
      for (const [token, beat] of Object.entries(workers)) {
        if (token === this.#token) continue;
        const last = this.#others.get(token);
        const silentRounds = last?.beat === beat ? last.silentRounds + 1 : 0;
        if (silentRounds >= SILENT_ROUNDS) delete workers[token];
        else others.set(token, { beat, silentRounds });
      }
    }
    return others;
  }

  /** A version keeps its rank without workers, so an old worker that restarts during a deploy is still old. */
  #list(versions: Version[]): void {
    let own = versions.find(({ digest }) => digest === this.#digest);
    if (!own) {
      own = { digest: this.#digest, workers: {} };
      const unused = versions.filter(({ workers }) => !Object.keys(workers).length);
      const excess = Math.max(versions.push(own) - MAX_VERSIONS, 0);
      for (const version of unused.slice(0, excess)) versions.splice(versions.indexOf(version), 1);
    }
    if (!(this.#token in own.workers) && Object.keys(own.workers).length >= MAX_LISTED_WORKERS) return;
    own.workers[this.#token] = ++this.#beat;
    this.#listed = true;
  }

  /** Changes the record by compare-and-set, and returns it. */
  async #update(change: (versions: Version[]) => void, signal: AbortSignal): Promise<Version[]> {
    const path = pathOf('keys', this.#key);
    for (;;) {
      const read = this.#request<{ value: string; version: number }>('GET', path, undefined, signal);
      const { value, version } = await read.catch((error) => {
        if (error instanceof NotFoundError) return { value: '{"versions":[]}', version: 0 };
        throw error;
      });
      const record = parseRecord(this.#key, value);
      const before = JSON.stringify(record);
      change(record.versions);
      const after = JSON.stringify(record);
      try {
        if (after !== before) await this.#request('PUT', `${path}?version=${version}`, { value: after }, signal);
        return record.versions;
      } catch (error) {
        if (!(error instanceof ConflictError)) throw error;
        await sleep(Math.random() * CONFLICT_PAUSE_MS);
      }
    }
  }

  /** It deletes last, so that a refused schedule leaves the old ones running. */
  async #reconcile(): Promise<void> {
    const { app, schedules } = this.declared;
    const listed = (await this.#request<{ schedules: StoredSchedule[] }>('GET', '/schedules')).schedules;
    const isOwn = ({ name, task }: StoredSchedule) => name.startsWith(`${app}.`) && task.context?.[OWNER] === app;
    const foreign = listed.find((each) => Object.hasOwn(schedules, each.name) && !isOwn(each));
    if (foreign) {
      const message = `the schedule ${foreign.name} exists, and this app did not declare it; delete it or rename the app`;
      throw new ConflictError(message, 'conflict');
    }
    const stored = new Map(listed.filter(isOwn).map((each) => [each.name, each]));
    for (const [name, body] of Object.entries(schedules)) {
      const old = stored.get(name);
      stored.delete(name);
      // Writing an equal schedule would skip the runs that are due.
      if (old && Object.entries(body).every(([field, value]) => isDeepStrictEqual(old[field], value))) continue;
      await this.#put(name, { ...body, paused: old?.paused ?? false });
    }
    for (const name of stored.keys()) {
      await this.#request('DELETE', pathOf('schedules', name)).catch((error) => {
        if (!(error instanceof NotFoundError)) throw error;
      });
    }
  }

  async #put(name: string, body: Fields): Promise<void> {
    const put = () => this.#request('PUT', pathOf('schedules', name), body);
    try {
      await put().catch(async (error) => {
        if (!(error instanceof ApiError && error.code === 'unknown_type')) throw error;
        await this.#request('PUT', pathOf('task-types', (body.task as Fields).task_type as string));
        await put();
      });
    } catch (error) {
      if (error instanceof ApiError) error.message = `schedule ${name}: ${error.message}`;
      throw error;
    }
  }

  async #request<T>(method: string, path: string, body?: Fields, signal = this.#stop.signal): Promise<T> {
    return (await this.#transport.request<T>(method, path, { body: body && encode(body), signal })).body;
  }
}
