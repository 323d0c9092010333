// @ts-check
// The output of all tasks in one list: searched on the node task by task, newest first, and extended by live events.
import {get, page} from '../core/api.js';
import {plural} from '../core/format.js';
import {Notice} from '../core/layout.js';
import {onEvents} from '../core/live.js';
import {go, link} from '../core/route.js';
import {SearchBox} from '../core/search.js';
import {full, useZone} from '../core/time.js';
import {html, Time, useEffect, useLayoutEffect, useRef, useState} from '../core/ui.js';
import {coloured, LevelMark} from './logs.js';

/** @import {LiveEvent, LogPage, Task, ViewProps} from '../core/types.js' */
/** @typedef {{task: Task, time: string, level: string, message: string, sequence?: number}} Entry */
/**
 * @typedef {object} Search
 * @property {Entry[]} entries oldest first
 * @property {number} searched tasks
 * @property {string} [since] when the oldest of them was created
 * @property {string | null} [cursor] of the older tasks; null if there are none
 * @property {boolean} busy
 * @property {boolean} [cut] some task has more lines than were read
 * @property {string} [error]
 */

const levels = ['debug', 'info', 'warning', 'error'];
const maxEntries = 1000;
const tasksPerRound = 300;
const linesPerTask = 100;
const parallel = 4;

/**
 * Merges lines by time. If they are too many, `older` keeps the oldest ones.
 * @type {(old: Entry[], added: Entry[], older: boolean) => Entry[]}
 */
function merge(old, added, older) {
  const all = [...new Map([...old, ...added].map((entry) => [`${entry.task.id} ${entry.time} ${entry.message}`, entry])).values()]
    .sort((a, b) => Number(a.time > b.time) - Number(a.time < b.time));
  return older ? all.slice(0, maxEntries) : all.slice(-maxEntries);
}

/**
 * One round reads until it has a screenful of lines or has searched `tasksPerRound` tasks.
 * @param {string} text
 * @param {number} minLevel
 * @returns {Search & {older: () => void}}
 */
function useSearch(text, minLevel) {
  const [state, set] = useState(/** @type {Search} */ ({entries: [], searched: 0, busy: true}));
  const round = useRef(/** @type {(cursor?: string | null) => void} */ (() => {}));
  useLayoutEffect(() => {
    const stop = new AbortController();
    /** @type {(change: (old: Search) => Partial<Search>) => void} */
    const update = (change) => {
      if (!stop.signal.aborted) set((old) => ({...old, ...change(old)}));
    };
    /** @type {(task: Task) => Promise<Entry[]>} */
    const linesOf = async (task) => {
      if (task.attempt === 0) return [];
      /** @type {LogPage | null} */
      const log = await get(`tasks/${task.id}/logs`, {q: text, limit: linesPerTask}, stop.signal).catch((error) => (error.status === 404 ? null : Promise.reject(error)));
      if (log && (log.more || !log.complete)) update(() => ({cut: true}));
      return (log?.entries ?? []).filter((line) => levels.indexOf(line.level) >= minLevel).map((line) => ({...line, task}));
    };
    round.current = async (start) => {
      update(() => ({busy: true, error: undefined}));
      try {
        let cursor = start;
        for (let searched = 0, found = 0; cursor !== null && searched < tasksPerRound && found < linesPerTask; searched += 20) {
          /** @type {{rows: Task[], next: string | null}} */
          const {rows, next} = await page('tasks', {limit: 20, cursor}, stop.signal);
          /** @type {Entry[]} */
          const entries = [];
          for (let i = 0; i < rows.length; i += parallel) entries.push(...(await Promise.all(rows.slice(i, i + parallel).map(linesOf))).flat());
          update((old) => ({entries: merge(old.entries, entries, Boolean(start)), searched: old.searched + rows.length, since: rows.at(-1)?.created_at ?? old.since,
            cursor: next, cut: old.cut || old.entries.length + entries.length > maxEntries}));
          found += entries.length;
          cursor = next;
        }
      } catch (error) {
        update(() => ({error: /** @type {Error} */ (error).message}));
      }
      update(() => ({busy: false}));
    };
    set({entries: [], searched: 0, busy: true});
    round.current();
    const unsubscribe = onEvents((/** @type {LiveEvent[] | null} */ events) => {
      const entries = (events ?? []).flatMap(({kind, task, time, level, message}) => (kind === 'task_log' && task && levels.indexOf(level) >= minLevel &&
        message.toLowerCase().includes(text.toLowerCase()) ? [{task, time, level, message}] : []));
      // A full list of search results is not pushed out by new lines.
      if (entries.length > 0) update((old) => ({entries: merge(old.entries, entries, Boolean(text))}));
    });
    return () => {
      stop.abort();
      unsubscribe();
    };
  }, [text, minLevel]);
  return {...state, older: () => round.current(state.cursor)};
}

/** @param {ViewProps} props `path` is the whole path of the view. */
export function Logs({path, query}) {
  const zone = useZone();
  const text = query.get('q') ?? '';
  const minLevel = Math.max(0, levels.indexOf(query.get('level') ?? ''));
  const search = useSearch(text, minLevel);
  const list = useRef(/** @type {HTMLElement | null} */ (null));
  const following = useRef(true);
  useEffect(() => {
    if (following.current && list.current) list.current.scrollTop = list.current.scrollHeight;
  }, [search.entries]);
  /** @type {(change: object) => void} */
  const set = (change) => go(link(path, {...Object.fromEntries(query), ...change}), {replace: true});
  /** @param {{currentTarget: HTMLElement}} event */
  const scroll = ({currentTarget: {scrollHeight, scrollTop, clientHeight}}) => {
    following.current = scrollHeight - scrollTop - clientHeight < 30;
  };
  const scope = search.cursor === null ? `all ${plural(search.searched, 'task')}` : `the newest ${plural(search.searched, 'task')}`;
  return html`<div class="toolbar" role="search"><${SearchBox} label="Search task output" value=${text} onSearch=${(/** @type {string} */ q) => set({q})} />
      <select aria-label="Minimum level" onChange=${(/** @type {{target: HTMLSelectElement}} */ event) => set({level: event.target.value})}>${levels.map((level, i) => html`
        <option value=${i ? level : ''} selected=${i === minLevel}>${i ? `${level} and above` : 'All levels'}</option>`)}</select>
      <span class="quiet" role="status">${search.busy ? 'Searching' : 'Searched'} ${scope}${search.cursor && search.since && html`, back to <${Time} value=${search.since} />`}</span>
      ${search.cursor !== null && html`<button disabled=${search.busy} onClick=${search.older}>Search older tasks</button>`}
      ${text && html`<a href=${link(['failures'], {q: text})}>Search all failed tasks</a>`}</div>
    ${search.error && html`<${Notice} tone="bad" role="alert"><p>The search stopped: ${search.error}</p></${Notice}>`}
    <ul class="log lines" tabindex="0" aria-label="Task output" ref=${list} onScroll=${scroll}>${search.entries.map((entry) => html`
      <li key="${entry.task.id} ${entry.time} ${entry.message}"><time datetime=${entry.time} title=${full(entry.time, zone)}>${full(entry.time, zone).slice(5, 19)}</time>
        <span><a href=${link(['tasks', entry.task.id], {line: entry.sequence})}>${entry.task.name || entry.task.task_type}</a> <${LevelMark} level=${entry.level} />${coloured(entry.message, text)}</span></li>`)}
      ${search.entries.length === 0 && html`<li class="quiet">${search.busy ? 'Loading…' : `No matching lines in ${scope}.`}</li>`}</ul>
    ${search.cut && html`<p class="quiet">Some lines are left out: this list holds ${plural(maxEntries, 'line')}, and ${linesPerTask} per task. Open a task for its whole log.</p>`}`;
}
