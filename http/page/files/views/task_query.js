// @ts-check
// A page of tasks that is read repeatedly. No index serves `search`, so its scan runs once. Later reads search only the times at
// which a new match may have been created, and get the rows by id.
import {getExisting, nodeTime} from '../core/api.js';
import {after, isChange} from './task_parts.js';

/**
 * @import {LiveEvent, Task} from '../core/types.js'
 * @typedef {{rows: Task[], next: string | null}} Page
 */

const overlap = 5000; // ms for which a created task may not be listed yet
const farFuture = Date.UTC(2200, 0);
const mostRequests = 10; // of each kind in one read

/**
 * Reads the forms that the UI offers. Others are left to the node, and give NaN.
 * @param {string} text
 * @param {number} now
 */
function timeOf(text, now) {
  const [, count, unit] = /^-(\d+)([hd])$/.exec(text) ?? [];
  if (count) return now - Number(count) * (unit === 'd' ? 24 : 1) * 3600000;
  return text.endsWith('Z') ? Date.parse(text) : NaN;
}

export class TaskQuery {
  /** @type {Page} */
  #found = {rows: [], next: null};
  #mustScan = true;
  #readAt = 0;
  #reads = 0;
  /** @type {Promise<unknown>} */
  #reading = Promise.resolve();
  /** @type {Set<string>} ids of changed tasks */
  #changed = new Set();
  #hasGap = false;
  /** @type {Set<number>} the seconds in which tasks were created that may match now */
  #seconds = new Set();

  /**
   * @param {Record<string, any>} query of `GET /tasks`, with a limit; each filter is an array
   * @param {(query: object, signal: AbortSignal) => Promise<Page>} list
   */
  constructor(query, list) {
    this.query = query;
    this.list = list;
  }

  get isBehind() {
    return this.#changed.size + this.#seconds.size > 0;
  }

  scanAgain() {
    this.#mustScan = true;
  }

  /** @param {(LiveEvent & {status: string})[] | null} events */
  note(events) {
    const {search, status, held, tags, priority, waits_for: waits} = this.query;
    if (!search) return;
    this.#hasGap ||= !events;
    const rows = new Map(this.#found.rows.map((x) => [x.id, x]));
    for (const event of events ?? []) {
      const id = event.task?.id ?? '';
      if (rows.has(id)) rows.set(id, after(rows.get(id), event));
      if (!id || !isChange(event)) continue;
      this.#changed.add(id).add(rows.get(id)?.retry_of ?? id);
      const isPatched = event.kind === 'task_changed' && (tags || priority || `${event.task?.tags}`.toLowerCase().includes(search[0].toLowerCase()));
      const mayMatch = event.kind === 'task_created' || isPatched || (!rows.has(id) && (status?.includes(event.status) ?? held ?? waits));
      if (mayMatch && id[14] === '7') this.#seconds.add(Math.floor(parseInt(id.slice(0, 8) + id.slice(9, 13), 16) / 1000)); // UUIDv7
    }
    this.#found.rows = [...rows.values()];
  }

  /** @param {AbortSignal} signal */
  read(signal) {
    if (!this.query.search) return this.list(this.query, signal);
    const result = this.#reading.then(() => this.#update(signal)).then(() => ({...this.#found}));
    this.#reading = result.catch(() => this.scanAgain());
    return result;
  }

  /** @param {AbortSignal} signal */
  async #update(signal) {
    const now = Date.parse(await nodeTime());
    const [from = 0, to = farFuture] = ['created_from', 'created_to'].map((x) => this.query[x] && timeOf(this.query[x][0], now));
    const since = this.#readAt - overlap;
    this.#readAt = now;
    if (this.#mustScan || Number.isNaN(from + to)) {
      this.#mustScan = false;
      this.#seconds.clear();
      this.#changed.clear();
      this.#found = await this.list(this.query, signal);
      return;
    }
    await this.#readRows(signal);
    for (const [begin, end] of [[since, to], ...this.#takePeriods(since)]) await this.#search(Math.max(begin, from), Math.min(end, to), signal);
    const matches = (/** @type {any} */ x) => !x.deleted && Date.parse(x.created_at) >= from && (this.query.status?.includes(x.status) ?? true)
      && (x.held || !this.query.held);
    this.#found.rows = this.#found.rows.filter(matches);
  }

  /** @param {AbortSignal} signal */
  async #readRows(signal) {
    const {rows} = this.#found;
    const known = new Set(rows.map((x) => x.id));
    const missed = this.#hasGap ? rows.filter((x) => !x.finished_at).map((x) => x.id) : [];
    const inTurn = rows[this.#reads++ % rows.length]?.id; // some changes have no event, such as what a task waits for
    const all = [...new Set([...this.#changed, ...missed, inTurn])].filter((x) => known.has(x));
    const ids = all.splice(0, mostRequests);
    this.#changed = new Set(all);
    this.#hasGap = false;
    const fresh = new Map((await getExisting(ids.map((x) => `tasks/${x}`), signal)).map(({payload: _, metadata: __, result: ___, ...x}) => [x.id, x]));
    this.#found.rows = this.#found.rows.filter((x) => fresh.has(x.id) || !ids.includes(x.id)).map((x) => ({...x, ...fresh.get(x.id)}));
  }

  /** @param {number} since later tasks are searched anyway */
  #takePeriods(since) {
    /** @type {number[][]} */
    const periods = [];
    for (const second of [...this.#seconds].sort((a, b) => a - b)) {
      const [begin, end] = [second * 1000 - 1000, second * 1000 + 2000]; // an id's time may be off by a second
      const last = periods.at(-1);
      if (begin < since) {
        if (last && last[1] >= begin) last[1] = end;
        else if (periods.length < mostRequests) periods.push([begin, end]);
        else continue;
      }
      this.#seconds.delete(second);
    }
    return periods;
  }

  /**
   * Replaces the rows that were created in this period.
   * @param {number} from
   * @param {number} to
   * @param {AbortSignal} signal
   */
  async #search(from, to, signal) {
    if (from >= to) return;
    const part = await this.list({...this.query, created_from: new Date(from).toISOString(), created_to: new Date(to).toISOString()}, signal);
    for (const x of part.rows) if (x.retry_of && !this.#found.rows.some(({id}) => id === x.id)) this.#changed.add(x.retry_of);
    const others = this.#found.rows.filter((x) => Date.parse(x.created_at) < from || Date.parse(x.created_at) >= to);
    const rows = [...new Map([...others, ...part.rows].map((x) => [x.id, x])).values()].sort((a, b) => (a.id < b.id ? 1 : -1));
    const {limit} = this.query;
    // A cursor is the id down to which a page is complete.
    const next = [this.#found.next, part.next, rows[limit] && rows[limit - 1].id].filter(Boolean).sort().at(-1) ?? null;
    this.#found = {rows: rows.filter((x) => x.id >= (next ?? '')), next};
  }
}
