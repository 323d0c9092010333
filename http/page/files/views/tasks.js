// All tasks: found by filters that are in the address, followed while they run, and changed many at once.
import {get, isList, onOutdated, page} from '../core/api.js';
import {useCommands} from '../core/commands.js';
import {count, percent} from '../core/format.js';
import {Empty, PageHeader} from '../core/layout.js';
import {onEvents} from '../core/live.js';
import {useMayChange} from '../core/me.js';
import {go, link} from '../core/route.js';
import {SearchBox} from '../core/search.js';
import {length} from '../core/time.js';
import {html, Loaded, perform, Status, Table, Time, useData, useEffect, useLayoutEffect, useMemo, useRef, useState} from '../core/ui.js';
import {awaited, isSuspended} from './task_actions.js';
import {mostIds} from './task_bulk.js';
import {Chosen} from './task_many.js';
import {after, isChange, priorities, Progress, statuses} from './task_parts.js';
import {TaskQuery} from './task_query.js';
import {Task} from './task.js';
import {NewTask} from './task_form.js';

const size = 50; // tasks on a page
const pause = 2000; // ms between two looks for what is new

const names = {
  task_type: 'type', tags: 'tag', assigned_to: 'assigned to', priority: 'priority', subsystem: 'subsystem', 'context.user_id': 'user',
  created_from: 'created since', created_to: 'created before', workflow: 'workflow', origin: 'origin', origin_id: 'origin',
  fairness_key: 'tenant', unique_key: 'unique key', q: 'name', waits_for: 'waits for',
};
const singleValued = ['created_from', 'created_to', 'fairness_key', 'unique_key'];
const searchRounds = 10; // requests of one search that finds nothing

/** The first page with a match. A node ends a long search early, and returns where to continue. */
async function firstMatches(query, signal) {
  let found = await page('tasks', query, signal);
  for (let round = 1; round < searchRounds && found.next && found.rows.length === 0; round++)
    found = await page('tasks', {...query, cursor: found.next}, signal);
  return found;
}

/** The filter in an address, as `GET /tasks` takes it. */
function filterOf(query) {
  const filter = {};
  for (const [name, value] of query)
    for (const one of isList(name) ? value.split(/(?<!\\),/).map((x) => x.replaceAll('\\,', ',')) : [value])
      if (name !== 'cursor' && one) (filter[name] ||= []).push(one);
  return filter;
}

/**
 * One page of the list. Rows stay where they are and change in place; `fresh` counts those that came since, until `bring()`.
 * After a gap in the events, rows that the newest answer does not have are asked for one by one, a few at a time.
 */
function useRows(filter, cursor, searches) {
  const [state, set] = useState({shown: null, latest: null, error: null});
  const key = JSON.stringify([filter, cursor]);
  const again = useRef();
  useLayoutEffect(() => {
    const gone = new AbortController();
    let timer = 0;
    let stale = new Set();
    const query = new TaskQuery({...filter, limit: size, cursor}, firstMatches);
    const soon = () => {
      timer ||= setTimeout(load, pause);
    };
    const load = async () => {
      timer = 0;
      if (document.hidden && again.current.loaded) return soon();
      try {
        const {rows: latest, next} = await query.read(gone.signal);
        const found = new Map(latest.map((x) => [x.id, x]));
        for (const id of [...stale].filter((x) => !found.has(x)).slice(0, 10))
          found.set(id, await get(`tasks/${id}`, {}, gone.signal).catch((x) => (x.status === 404 ? {deleted: true} : null)));
        for (const id of found.keys()) stale.delete(id);
        if (gone.signal.aborted) return;
        again.current.loaded = true;
        set(({shown, next: old}) => shown?.length ? {latest, next: old, newer: next, error: null, shown: shown.map((x) => ({...x, ...found.get(x.id)}))} :
          {latest, next, newer: next, error: null, shown: latest});
        if (stale.size || query.isBehind) soon();
      } catch (error) {
        if (gone.signal.aborted) return;
        set((x) => ({...x, error}));
      }
    };
    const reload = () => {
      query.scanAgain();
      return load();
    };
    again.current = {reload, loaded: false};
    set({shown: null, latest: null, error: null});
    load();
    const end = onEvents((events) => {
      query.note(events);
      if (!events) {
        set((x) => {
          stale = new Set(x.shown?.filter((y) => !y.deleted && !y.finished_at).map((y) => y.id));
          return x;
        });
        soon();
        return;
      }
      const about = events.filter((x) => x.task);
      if (about.length === 0) return;
      set((x) => {
        const at = new Map(x.shown?.map((y, i) => [y.id, i]));
        const mine = about.filter((y) => at.has(y.task.id));
        if (mine.length === 0) return x;
        const shown = [...x.shown];
        for (const y of mine) shown[at.get(y.task.id)] = after(shown[at.get(y.task.id)], y);
        return {...x, shown};
      });
      if (about.some(isChange)) soon();
    });
    const endOutdated = onOutdated(reload);
    return () => {
      endOutdated();
      gone.abort();
      clearTimeout(timer);
      end();
    };
  }, [key, searches]);
  const {shown, latest, error} = state;
  const fresh = useMemo(() => {
    if (!shown || !latest) return 0;
    const known = new Set(shown.map((x) => x.id));
    const last = state.next ? shown[shown.length - 1]?.id || '' : '';
    return latest.filter((x) => !known.has(x.id) && x.id > last).length;
  }, [shown, latest]);
  const bring = () => set((x) => ({...x, shown: x.latest, next: x.newer}));
  return {data: shown || undefined, error, reload: () => again.current.reload(), fresh, bring, next: state.next};
}

const countable = 200; // matches that are counted by listing them

/**
 * The number of matching tasks in each status. The node has counters by type and priority. Other filters are counted by listing their
 * matches; if those are too many, the result is null and no counts are shown.
 */
function useStatusCounts({status: _, ...filter}, stats, searches) {
  const listed = Object.keys(filter).some((name) => name !== 'task_type' && name !== 'priority');
  const key = JSON.stringify(filter);
  const query = useMemo(() => new TaskQuery({...filter, limit: countable}, (x, signal) => page('tasks', x, signal)), [key, searches]);
  useLayoutEffect(() => onEvents((events) => query.note(events)), [query]);
  const found = useData(async (signal) => listed && {key, ...await query.read(signal)}, [query], {every: 10000}).data;
  if (key === '{}') return stats?.by_status;
  const matches = (x) => Object.entries(filter).every(([name, values]) => values.includes(x[name]));
  const entries = listed ? found?.key === key && !found.next && found.rows : stats?.counts.filter(matches);
  return entries ? Object.fromEntries(statuses.map((x) => [x, entries.reduce((n, y) => n + (y.status === x ? y.count ?? 1 : 0), 0)])) : null;
}

function summaryOf(stats) {
  const ended = stats.total_completed + stats.total_failed;
  return [`${count(stats.total_submitted)} total`, ended > 0 && `success rate ${percent(100 * stats.total_completed / ended)}`,
    stats.total_completed > 0 && `average ${length(stats.average_execution_time)}`].filter(Boolean).join(' · ');
}

function Filters({filter, set, stats, rows, searches, searchAgain}) {
  const counts = useStatusCounts(filter, stats, searches);
  const [more, setMore] = useState(false);
  const chips = useRef();
  useEffect(() => { // on a phone the row scrolls sideways
    const chosen = chips.current?.querySelector('[aria-pressed=true]');
    if (chosen) chips.current.scrollLeft = chosen.offsetLeft - chips.current.clientWidth / 3;
  }, [Boolean(counts)]);
  const search = (value) => {
    if (/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i.test(value)) go(link(['tasks', value]));
    else set({...filter, search: value}, true);
  };
  const toggle = (name, value) => {
    const old = filter[name] || [];
    set({...filter, [name]: old.includes(value) ? old.filter((x) => x !== value) : [...old, value]});
  };
  const [by, setBy] = useState('task_type');
  const values = {
    task_type: Object.keys(stats?.by_type || {}), priority: priorities, created_from: ['-1h', '-12h', '-1d', '-7d'], created_to: ['-1h', '-1d'],
    tags: rows.flatMap((x) => x.tags), subsystem: rows.map((x) => x.subsystem), assigned_to: rows.map((x) => x.assigned_to),
    'context.user_id': rows.map((x) => x.context.user_id), fairness_key: rows.map((x) => x.fairness_key), unique_key: rows.map((x) => x.unique_key),
    waits_for: ['approval', 'signal', 'gate'],
  };
  const add = (event) => {
    event.preventDefault();
    const value = event.target.value.value.trim();
    event.target.reset();
    if (value) set({...filter, [by]: singleValued.includes(by) ? [value] : [...new Set([...(filter[by] || []), value])]});
  };
  const others = Object.entries(filter).flatMap(([name, all]) => (['search', 'status', 'held'].includes(name) ? [] : all.map((x) => [name, x])));
  return html`<div class="toolbar" role="search">
      <${SearchBox} label="Search by name, key, argument or ID" value=${filter.search?.[0] || ''} onSearch=${search}
        onKeyDown=${(e) => e.key === 'ArrowDown' && document.querySelector('.tasks td a')?.focus()} />
      ${filter.search && html`<button onClick=${searchAgain}>Search again</button>`}
      <button aria-expanded=${more} onClick=${() => setMore(!more)}>More filters</button>
      ${others.map(([name, value]) => html`<button class="chip on" title="Remove this filter" onClick=${() => toggle(name, value)}>
        ${names[name] || name.replace('context.', '')}: ${value} <span aria-hidden="true">✕</span></button>`)}
      <div class="chips end" role="group" aria-label="Created"><span class="quiet small">Created</span>${['-1h', '-1d'].map((x) => html`
        <button class="chip" aria-pressed=${String(filter.created_from?.[0] === x)}
          onClick=${() => set({...filter, created_from: filter.created_from?.[0] === x ? [] : [x]})}>${x === '-1h' ? 'Last hour' : 'Last day'}</button>`)}</div></div>
    ${more && html`<form class="toolbar" onSubmit=${add}>
      <select aria-label="Filter by" value=${by} onChange=${(e) => setBy(e.target.value)}>${Object.keys(values).map((x) => html`<option value=${x}>${names[x]}</option>`)}</select>
      <input name="value" aria-label="Value" placeholder="Value" list="filter-values" autocomplete="off" required />
      <datalist id="filter-values">${[...new Set(values[by])].filter(Boolean).slice(0, 100).map((x) => html`<option value=${x} />`)}</datalist>
      <button>Add filter</button></form>`}
    <div class="chips status-filter" ref=${chips} role="group" aria-label="Status">${statuses.map((x) => html`
      <button class="chip" aria-pressed=${String(!!filter.status?.includes(x))} onClick=${() => toggle('status', x)}><${Status} plain value=${x} /> ${
        counts && html`<b>${count(counts[x])}</b>`}</button>`)}
      <button class="chip" aria-pressed=${String(!!filter.held)} onClick=${() => toggle('held', 'true')}><${Status} plain value="degraded" word="held" /></button></div>`;
}

/** What distinguishes tasks of one name: the unique key, or else the first arguments. */
function Subject({task}) {
  const text = task.unique_key ?? task.payload_preview?.replace(/^{|}$/g, '');
  return text ? html` <small class="quiet mono subject" title=${text}>${text}</small>` : null;
}

// Events change the status of a row before `held` is read again.
const isHeld = (x) => x.held && x.status === 'pending';

function detailOf(x) {
  if (x.status === 'queued' && x.waits_for?.startsWith('tenant:')) return html`<small class="quiet">Tenant ${x.fairness_key} is paused</small>`;
  if (x.error && !isSuspended(x)) return html`<small class="clip ${x.status === 'failed' || x.held ? 'problem' : 'quiet'}" title=${x.error.message.slice(0, 1000)}>${x.error.message.slice(0, 300)}</small>`;
  if (x.status !== 'pending') return html`<${Progress} task=${x} />`;
  if (x.waits_for) return html`<small class="quiet">Waiting for ${awaited(x)}</small>`;
  return x.scheduled_at && html`<small class="quiet">Due <${Time} value=${x.scheduled_at} /></small>`;
}

// From row to row with the arrows, in the same column.
function arrows(event) {
  const step = {ArrowDown: 'nextElementSibling', ArrowUp: 'previousElementSibling'}[event.key];
  const cell = event.target.closest('td');
  if (!step || !cell) return;
  const row = cell.parentElement[step];
  if (!row) return;
  event.preventDefault();
  row.cells[cell.cellIndex].querySelector('a, input')?.focus();
}

/** `at`: where the list is shown, as its address follows the filter. */
export function List({query, at = ['tasks']}) {
  const may = useMayChange();
  const filter = filterOf(query);
  const cursor = query.get('cursor') || '';
  const key = JSON.stringify(filter);
  const [searches, setSearches] = useState(0);
  const found = useRows(filter, cursor, searches);
  const stats = useData((signal) => get('stats', {}, signal), [], {every: 5000}).data;
  const [chosen, choose] = useState(new Map());
  const [all, setAll] = useState(false);
  const clear = () => {
    choose(new Map());
    setAll(false);
  };
  useEffect(clear, [key]);
  const rows = found.data || [];
  const set = (next, replace = false) => go(link(at, next), {replace});
  const mark = (task) => (event) => perform(async () => {
    let from = chosen;
    if (all) { // the API cannot exclude a task from all matches, so the others are listed
      event.target.checked = true;
      const others = await page('tasks', {...filter, limit: mostIds});
      if (others.next) throw new Error(`A task can be left out only of up to ${count(mostIds)} matches. Narrow the filter first.`);
      from = new Map(others.rows.map((x) => [x.id, x]));
    }
    const next = new Map(from);
    if (!next.delete(task.id) && !all) next.set(task.id, task);
    setAll(false);
    choose(next);
  });
  useCommands([
    ...(may ? [{name: 'New task', key: 'n', act: () => go(link(['tasks', 'new']))}] : []),
    {name: 'Show failed tasks that were created in the last day', key: 'f', act: () => set({status: 'failed', created_from: '-1d'})},
    {name: 'Show running tasks', act: () => set({status: 'running'})}, {name: 'Show all tasks', act: () => set({})},
  ], [may]);
  const columns = [
    ...(may ? [{name: 'Select', class: 'actions select', of: (x) => html`<input type="checkbox" aria-label="Select ${x.name}" checked=${all || chosen.has(x.id)} onChange=${mark(x)} />`}] : []),
    {name: 'Task', class: 'bare task', of: (x) => html`<div><a href=${link(['tasks', x.id])}>${x.name}</a><${Subject} task=${x} />${x.tags.slice(0, 5).map((y) => html` <span class="tag">${y}</span>`)}</div>${detailOf(x)}`},
    {name: 'Status', class: 'bare tight', of: (x) => x.deleted ? html`<${Status} value="cancelled" word="deleted" />` : isHeld(x) ? html`<${Status} value="degraded" word="held" />` : html`<${Status} value=${x.status} word=${isSuspended(x) && 'waiting'} />${
      x.retried_by && html` <span class="tag">${x.retried_by.status === 'completed' ? 'recovered' : 'retried'}</span>`}`},
    {name: 'Type', class: 'tight bare', of: (x) => x.task_type},
    {name: 'Priority', class: 'tight optional', of: (x) => html`<span class=${x.priority === 'normal' ? 'quiet' : ''}>${x.priority}</span>`},
    {name: 'Created', class: 'tight bare', of: (x) => html`<${Time} value=${x.created_at} />`},
    {name: 'Duration', class: 'number optional', of: (x) => length(x.execution_time)},
  ];
  const create = may && html`<a class="button main" href=${link(['tasks', 'new'])}>New task</a>`;
  const none = query.size ? 'No tasks match these filters.' : html`<${Empty} title="No tasks yet."><p>The <a href="#/">overview</a> shows how to run the first one.</p></${Empty}>`;
  return html`${!at[1] && html`<${PageHeader} title="Tasks" badge=${stats && html`<span class="quiet optional">${summaryOf(stats)}</span>`}>${create}</${PageHeader}>`}
    <${Filters} filter=${filter} set=${set} stats=${stats} rows=${rows} searches=${searches} searchAgain=${() => setSearches(searches + 1)} />
    <div class="row chosen-bar">
      ${may && rows.length > 0 && html`<${Chosen} rows=${rows} chosen=${chosen} choose=${choose} all=${all} setAll=${setAll} filter=${filter} clear=${clear} done=${found.reload} />`}
      ${found.fresh > 0 && html`<button class="chip on end" onClick=${found.bring}>${found.fresh}${found.fresh === size && '+'} new</button>`}</div>
    <${Loaded} of=${found}><div class="tasks" onKeyDown=${arrows}>
      <${Table} label="Tasks" columns=${columns} rows=${rows} none=${none} /></div>
      <p class="row">${cursor && html`<a class="button" href=${link(at, filter)}>Newest</a>`}
        ${found.next && html`<a class="button" href=${link(at, {...filter, cursor: found.next})}>${rows.length < size ? 'Search older tasks' : 'Older'}</a>`}</p></${Loaded}>`;
}

export default function Tasks({path: [id], query}) {
  if (id === 'new') return html`<${NewTask} key=${query.toString()} query=${query} />`;
  return id ? html`<${Task} key=${id} id=${id} line=${Number(query.get('line'))} search=${query.get('q') || ''} />` : html`<${List} query=${query} />`;
}
