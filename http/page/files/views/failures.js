// @ts-check
// Failed tasks that have not recovered, grouped by the node by task type and normalized error.
import {get} from '../core/api.js';
import {Sparkline, TimeChart} from '../core/charts.js';
import {count, failureTitle, plural, workerText} from '../core/format.js';
import {Empty, Notice, PageHeader, Panel, Stat} from '../core/layout.js';
import {go, link} from '../core/route.js';
import {SearchBox} from '../core/search.js';
import {html, Loaded, Status, Table, Time, useData} from '../core/ui.js';
import {Log} from './logs.js';
import {RetryGroup, tasksOfGroup} from './task_bulk.js';
import './values.js'; // its stylesheet

/** @import {Column} from '../core/table.js' */
/** @import {Data, FailureGroup, FailurePage, Task, ViewProps} from '../core/types.js' */

const periods = [['', 'Created at any time'], ['-1h', 'Created in the last hour'], ['-1d', 'Created in the last day'], ['-7d', 'Created in the last week']];
const longScan = 15; // seconds

/** @type {(query: URLSearchParams) => {task_type?: string, created_from?: string}} */
const filterOf = (query) => ({task_type: query.get('task_type') || undefined, created_from: query.get('created_from') || undefined});

/**
 * A search or a long scan is expensive for the node, so it is not repeated by itself.
 * @param {URLSearchParams} query
 * @param {string} [group]
 * @returns {Data<FailurePage & {query: string}>} with the query that the page answers
 */
function useFailures(query, group) {
  const q = query.get('q');
  const long = query.has('scan');
  return useData(async (signal) => ({query: query.toString(), ...await get('failures', {...filterOf(query), group, q, scan_time: long ? longScan : undefined}, signal)}),
    [query.toString(), group], {every: q || long ? 0 : 5000});
}

/** @param {{page: FailurePage, path: string[], query: URLSearchParams}} props */
function Incomplete({page, path, query}) {
  return !page.complete && html`<${Notice}><p>The counts are lower bounds: the node stopped after the newest ${plural(page.examined, 'failed task')}.
    ${' '}${query.has('scan') ? 'Filter by type or period to see the rest.' : html`<a href=${link(path, {...Object.fromEntries(query), scan: 'long'})}>Scan for up to ${longScan} s</a>`}</p></${Notice}>`;
}

/** @param {{query: URLSearchParams}} props */
function Groups({query}) {
  const found = useFailures(query);
  const types = useData((signal) => get('stats', {}, signal), []).data?.by_type ?? {};
  const filter = filterOf(query);
  /** @type {(change: object) => void} */
  const set = (change) => go(link(['failures'], {...Object.fromEntries(query), ...change}), {replace: true});
  const page = found.data;
  /** @type {Column<FailureGroup>[]} */
  const columns = [
    {name: 'Error', sort: (group) => group.pattern, of: (group) => html`<a class="pattern" href=${link(['failures', group.id], filter)}>${failureTitle(group)}</a>
      <small class="quiet clip">Latest: <a href=${link(['tasks', group.example.id])}>${group.example.name}</a> · ${group.kind.replace('_', ' ')}</small>
      ${group.workers?.slice(0, 1).map((x) => html`<small class="quiet clip">${x.count} of the newest ${group.task_ids.length}: ${workerText(x.name, x.host, x.version)}</small>`)}`},
    {name: 'Type', class: 'tight bare', sort: (group) => group.task_type, of: (group) => html`<span class="tag">${group.task_type}</span>`},
    {name: 'Tasks', class: 'number', sort: (group) => group.count, of: (group) => html`<b>${count(group.count)}</b>${
      group.retrying > 0 && html` <${Status} value="retrying" word="${count(group.retrying)} retrying" />`}${
      group.held > 0 && html` <${Status} value="degraded" word="${count(group.held)} held" />`}`},
    {name: 'Last 24 h', class: 'bare', of: (group) => html`<${Sparkline} bars tone="bad" values=${group.trend}
      label="${plural(group.trend.reduce((a, b) => a + b, 0), 'failure')} in the last 24 hours" />`},
    {name: 'First seen', class: 'optional', sort: (group) => group.first_seen, of: (group) => html`<${Time} value=${group.first_seen} />`},
    {name: 'Last seen', sort: (group) => group.last_seen, of: (group) => html`<${Time} value=${group.last_seen} />`},
    {name: 'Actions', class: 'actions', of: (group) => html`<${RetryGroup} group=${group} filter=${filter} done=${found.reload} />`},
  ];
  const none = query.get('q') || filter.task_type || filter.created_from ? 'No failures match these filters.'
    : html`<${Empty} title="No failures."><p>A failed task is listed here until a retry succeeds or the task is deleted.</p></${Empty}>`;
  return html`<${PageHeader} title="Failures" meta=${page && `${plural(page.total, 'failed task')} in ${plural(page.total_groups, 'group')}`} />
    <div class="toolbar" role="search"><${SearchBox} label="Search errors and output" value=${query.get('q') ?? ''} onSearch=${(/** @type {string} */ q) => set({q})} />
      ${/** @type {const} */ ([['task_type', 'Task type', [['', 'All types'], ...Object.keys(types).map((type) => [type, type])]], ['created_from', 'Period', periods]])
        .map(([name, label, options]) => html`<select aria-label=${label} onChange=${(/** @type {{target: HTMLSelectElement}} */ event) => set({[name]: event.target.value})}>${
          options.map(([value, text]) => html`<option value=${value} selected=${value === (filter[name] ?? '')}>${text}</option>`)}</select>`)}
      <span class="quiet" role="status">${found.loading && page && 'Searching…'}</span></div>
    <${Loaded} of=${found}>${page && html`<${Incomplete} page=${page} path=${['failures']} query=${query} />
      <${Table} label="Failure groups" key=${page.query} rows=${page.groups} columns=${columns} none=${none} />
      ${page.total_groups > page.groups.length && html`<p class="quiet">The ${page.groups.length} largest groups are shown. Search or filter to see others.</p>`}`}</${Loaded}>`;
}

/** @param {{group: FailureGroup}} props */
function NewestTasks({group}) {
  /** @type {Data<Task[]>} */
  const found = useData((signal) => tasksOfGroup(group, signal), [group.task_ids.join(), group.retrying]);
  /** @type {Column<Task>[]} */
  const columns = [
    {name: 'Task', of: (task) => task.name},
    {name: 'Error', class: 'wide bare', of: (task) => html`<span class="clip" title=${task.error?.message}>${task.error?.message}</span>`},
    {name: 'Failed', class: 'tight', of: (task) => html`${task.held ? html`<${Status} value="degraded" word="held" />` : html`<${Time} value=${task.finished_at} />`} ${task.retried_by?.status === 'unfinished' && html`<${Status} value="retrying" />`}`},
  ];
  const [example] = found.data ?? [];
  return html`${example && html`<${Panel} title="Log of ${example.name}" flush actions=${html`<a href=${link(['tasks', example.id])}>View task</a>`}>
      <${Log} key=${example.id} task=${example} brief /></${Panel}>`}
    <${Panel} title=${group.count > group.task_ids.length ? `Newest ${group.task_ids.length} tasks` : 'Tasks'} flush><${Loaded} of=${found}>
      <${Table} label="Tasks of this group" columns=${columns} rows=${found.data ?? []} open=${(/** @type {Task} */ task) => link(['tasks', task.id])} /></${Loaded}></${Panel}>`;
}

/** @param {{id: string, query: URLSearchParams}} props */
function Group({id, query}) {
  const found = useFailures(query, id);
  const page = found.data;
  const group = page?.groups[0];
  const parent = {href: link(['failures'], filterOf(query)), title: 'Failures'};
  const incomplete = page && html`<${Incomplete} page=${page} path=${['failures', id]} query=${query} />`;
  if (!group) return html`<${PageHeader} title="Failure group" parent=${parent} /><${Loaded} of=${found}>${page?.complete
    ? html`<${Empty} title="No failed tasks are left in this group."><p>They have recovered or were deleted.</p></${Empty}>` : incomplete}</${Loaded}>`;
  const hours = group.trend.map((_, i) => Date.parse(page.time) - (group.trend.length - 1 - i) * 3_600_000);
  return html`<${PageHeader} title=${failureTitle(group)} parent=${parent} meta="${group.task_type} · ${group.kind.replace('_', ' ')}">
      <${RetryGroup} class="main" group=${group} filter=${filterOf(query)} done=${found.reload} /></${PageHeader}>
    <${Loaded} of=${found}>${incomplete}
      <div class="stats"><${Stat} label="Failed tasks" value=${count(group.count)} tone="bad" hint=${group.retrying > 0 && `${count(group.retrying)} retrying`} />
        <${Stat} label="First seen" value=${html`<${Time} value=${group.first_seen} />`} /><${Stat} label="Last seen" value=${html`<${Time} value=${group.last_seen} />`} /></div>
      <${Panel} title="Failures per hour"><${TimeChart} bars label="Failures per hour" times=${hours} series=${[{name: 'failed', tone: 'bad', values: group.trend}]} /></${Panel}>
      <${NewestTasks} group=${group} /></${Loaded}>`;
}

/** @param {ViewProps} props */
export default function Failures({path: [id], query}) {
  return id ? html`<${Group} key=${id} id=${id} query=${query} />` : html`<${Groups} query=${query} />`;
}
