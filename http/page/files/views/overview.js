// @ts-check
// The start page: what needs attention, whether everything is up, how the queue is doing, the task types, and the fullest resources.
import {get, post, submit} from '../core/api.js';
import {Meter} from '../core/charts.js';
import {count, percent, plural} from '../core/format.js';
import {PageHeader, Panel} from '../core/layout.js';
import {useMay, useMayChange} from '../core/me.js';
import {go, link} from '../core/route.js';
import {toneOf} from '../core/status.js';
import {length} from '../core/time.js';
import {Action, Copy, html, Loaded, Status, Table, useData} from '../core/ui.js';
import {Attention} from './overview_attention.js';
import {QueueCharts} from './overview_charts.js';
import {StatusBoard, useStatuses} from './overview_status.js';
import {ReceiverNotice} from './receiver_notice.js';
import {amount} from './values.js';

/** @import {Column} from '../core/table.js' */
/** @import {Data, FailurePage, Monitor, Resource, Stats, ViewProps} from '../core/types.js' */
/**
 * @typedef {object} TypeRow
 * @property {string} id the task type
 * @property {boolean} paused
 * @property {boolean} known whether it is served or declared, and so can be paused
 * @property {number} slots
 * @property {number} workers nodes and attached workers that serve it
 * @property {number} running
 * @property {number} backlog queued and retrying tasks, which need a worker
 * @property {number} waiting pending tasks, which wait for a signal, a time, a gate or other tasks
 * @property {number} queued
 * @property {number} completed
 * @property {number} failed tasks that no retry has recovered, as under Failures
 * @property {boolean} isCut `failed` is a lower bound
 * @property {number} held
 */

const backlogStatuses = ['queued', 'retrying'];
const mostGroups = 1000;
const generatedTypes = ['system_health', 'performance_check', 'maintenance', 'notification']; // a node submits these by itself

/**
 * The types that have tasks, an attached worker or a pause, those with the most tasks first. Unused built-in types are left out. `fresh`: no
 * stored task was submitted by a user.
 * @param {AbortSignal} signal
 * @returns {Promise<{stats: Stats, types: TypeRow[], fresh: boolean}>}
 */
async function loadTypes(signal) {
  /** @type {[Stats, {task_types: {task_type: string, paused: boolean, slots: number}[]}, {pools: {task_type: string, worker: string | null}[]}]} */
  const [stats, {task_types: declared}, {pools}] = await Promise.all([get('stats', {}, signal), get('task-types', {}, signal), get('pools', {}, signal)]);
  const used = [...Object.keys(stats.by_type), ...declared.filter((type) => type.paused).map((type) => type.task_type),
    ...pools.filter((pool) => pool.worker).map((pool) => pool.task_type)];
  /** @type {FailurePage | undefined} */
  const failures = stats.by_status.pending || stats.by_status.failed ? await get('failures', {limit: mostGroups}, signal) : undefined;
  const isCut = failures !== undefined && (!failures.complete || failures.total_groups > failures.groups.length);
  const types = [...new Set(used)].sort((a, b) => (stats.by_type[b] ?? 0) - (stats.by_type[a] ?? 0)).map((id) => {
    const type = declared.find((other) => other.task_type === id);
    const counts = stats.counts.filter((entry) => entry.task_type === id);
    /** @type {(...statuses: string[]) => number} */
    const sum = (...statuses) => counts.reduce((n, entry) => n + (statuses.includes(entry.status) ? entry.count : 0), 0);
    const groups = failures?.groups.filter((group) => group.task_type === id) ?? [];
    const held = groups.reduce((n, group) => n + group.held, 0);
    const failed = groups.reduce((n, group) => n + group.count, 0) - held;
    return {id, held, failed, isCut: isCut && sum('failed') > failed, known: Boolean(type), paused: type?.paused ?? false, slots: type?.slots ?? 0, workers: pools.filter((pool) => pool.task_type === id).length,
      running: sum('running'), backlog: sum(...backlogStatuses), waiting: Math.max(0, sum('pending') - held), queued: sum('queued'), completed: sum('completed')};
  });
  const fresh = Object.keys(stats.by_type).every((type) => generatedTypes.includes(type)) && (await get('tasks', {origin: 'api', limit: 1}, signal)).length === 0;
  return {stats, types, fresh};
}

/** The node knows only the histogram bucket of a percentile. Buckets double in size from 0.1 ms. @param {number} [seconds] */
function boundText(seconds) {
  if (seconds === undefined) return '–';
  const [smallest, largest] = [1e-4, 1e-4 * 2 ** 24];
  if (seconds >= largest) return `> ${length(Math.floor(largest / 60) * 60)}`;
  const bound = smallest * 2 ** Math.max(0, Math.ceil(Math.log2(seconds / smallest) - 1e-9));
  const step = bound < 1 ? 0.001 : bound < 10 ? 0.1 : bound < 60 ? 1 : 60;
  return `≤ ${length(Math.ceil(bound / step) * step)}`;
}

/** @param {{types: TypeRow[], reload: () => void}} props */
function TaskTypes({types, reload}) {
  const may = useMay('operator');
  /** @type {Data<Stats>} */
  const {data: percentiles} = useData((signal) => get('stats', {percentiles: true}, signal), [], {every: 30000});
  const p95 = new Map(Object.entries(percentiles?.p95_execution_time ?? {}));
  /** @type {(type: TypeRow, n: number, status: string | string[]) => unknown} */
  const tasks = (type, n, status) => (n ? html`<a href=${link(['tasks'], {task_type: type.id, status})}>${count(n)}</a>` : html`<span class="quiet">0</span>`);
  /** @type {(type: TypeRow) => () => Promise<void>} */
  const toggle = (type) => async () => {
    await post(`task-types/${encodeURIComponent(type.id)}/${type.paused ? 'resume' : 'pause'}`);
    reload();
  };
  /** @type {Column<TypeRow>[]} */
  const columns = [
    {name: 'Type', sort: (type) => type.id, of: (type) => html`<a class="tight" href=${link(['tasks'], {task_type: type.id})}>${type.id}</a> ${type.paused && html`<${Status} value="paused" />`}`},
    {name: 'Workers', class: 'number', sort: (type) => type.workers, of: (type) => html`<span class=${type.workers === 0 && type.queued > 0 ? 'bad bold' : ''}>${count(type.workers)}</span>`},
    {name: 'Running', class: 'number', sort: (type) => type.running, of: (type) => html`${tasks(type, type.running, 'running')} <span class="quiet">/ ${count(type.slots)}</span>`},
    {name: 'Backlog', class: 'number', sort: (type) => type.backlog, of: (type) => html`${tasks(type, type.backlog, backlogStatuses)}`},
    {name: 'Waiting', class: 'number optional', sort: (type) => type.waiting, of: (type) => html`${tasks(type, type.waiting, 'pending')}`},
    {name: 'Completed', class: 'number optional', sort: (type) => type.completed, of: (type) => count(type.completed)},
    {name: 'Failed', class: 'number', sort: (type) => type.failed, of: (type) => html`${type.failed || type.isCut
      ? html`<a class="bad" href=${link(['failures'], {task_type: type.id})}>${count(type.failed)}${type.isCut && '+'}</a>` : html`<span class="quiet">0</span>`}${type.held > 0 && html`
      <a class="tight" href=${link(['tasks'], {task_type: type.id, held: 'true'})}> + ${count(type.held)} held</a>`}`},
    {name: 'p95', class: 'number', sort: (type) => p95.get(type.id), of: (type) => html`<span class="tight" title="A bound for the 95th percentile of the run time since this node started">${boundText(p95.get(type.id))}</span>`},
  ];
  if (may) columns.push({name: 'Actions', class: 'actions', of: (type) => type.known && html`<${Action} act=${toggle(type)}
    aria-label="${type.paused ? 'Resume' : 'Pause'} ${type.id}">${type.paused ? 'Resume' : 'Pause'}</${Action}>`});
  return html`<${Panel} title="Task types" flush actions=${html`<a href=${link(['nodes', 'pools'])}>Pools</a>`}>
    <${Table} label="Task types" still columns=${columns} rows=${types} limit=${20} none="No task types are in use." /></${Panel}>`;
}

/**
 * The resources with the highest value of one percentage.
 * @param {{title: string, resources: Resource[], types: string[], metric: string, limit: number}} props
 */
function Highest({title, resources, types, metric, limit}) {
  const rows = resources.filter((resource) => types.includes(resource.resource_type)).flatMap((resource) => {
    const reading = resource.readings.find(({name}) => name === metric);
    return typeof reading?.value === 'number' ? [{resource, value: reading.value, status: reading.status}] : [];
  }).sort((a, b) => b.value - a.value).slice(0, limit);
  return rows.length > 0 && html`<h3>${title}</h3><ol class="usage" aria-label=${title}>${rows.map(({resource, value, status}) => {
    const free = resource.readings.find(({name}) => name === 'free_mb')?.value;
    return html`<li><a class="title" href=${link(['health', 'metrics'], {of: `${resource.resource_type}/${resource.resource_id}`})}>${resource.resource_id}</a>
      <span class="number">${typeof free === 'number' && html`<small class="quiet">${amount(free, 'MB')} free</small> `}${
        status === 'healthy' ? percent(value) : html`<${Status} plain value=${status} word=${percent(value)} />`}</span>
      <${Meter} value=${value} tone=${status === 'healthy' ? 'busy' : toneOf(status)} label="${percent(value)} used" /></li>`;
  })}</ol>`;
}

/** @param {{found: Data<{monitors: Monitor[]}>}} props */
function Resources({found}) {
  const resources = found.data?.monitors.flatMap((monitor) => monitor.resources) ?? [];
  return html`<${Panel} title="Resources" actions=${html`<a href=${link(['health'])}>Health</a>`}><${Loaded} of=${found}>
    <${Highest} title="Fullest disks" resources=${resources} types=${['disk', 'filesystem']} metric="used_percent" limit=${4} />
    <${Highest} title="CPU" resources=${resources} types=${['system']} metric="cpu_percent" limit=${2} />
    <${Highest} title="Memory" resources=${resources} types=${['system']} metric="memory_percent" limit=${2} />
    ${!resources.some(({resource_type: type}) => ['disk', 'filesystem', 'system'].includes(type)) && html`<p class="quiet">No readings yet.</p>`}</${Loaded}></${Panel}>`;
}

function FirstTask() {
  const api = new URL('api/overwatch/tasks', document.baseURI).href;
  const examples = [
    ['From the command line', 'overwatch create-task hello --type system_health --wait'],
    ['Over HTTP', `curl ${api} -d '{"name": "hello", "task_type": "system_health"}'`],
  ];
  const run = async () => go(link(['tasks', (await submit('tasks', {name: 'hello', task_type: 'system_health'})).id]));
  return html`<${Panel} title="Run your first task"><p>The built-in type <code>system_health</code> checks this machine and needs no setup.</p>
    ${useMayChange({task_type: 'system_health'}) && html`<p><${Action} class="main" act=${run}>Run a health check</${Action}></p>`}
    ${examples.map(([title, command]) => html`<div class="row"><span class="quiet">${title}</span><span class="end"><${Copy} text=${command} /></span></div><pre>${command}</pre>`)}
    <p class="quiet">To run your own code, name a command in the node's configuration, or attach a Python or TypeScript worker.</p></${Panel}>`;
}

/** @param {ViewProps} props */
export default function Overview({query}) {
  const found = useData(loadTypes, [], {every: 5000});
  const statuses = useStatuses();
  const {stats, types = [], fresh} = found.data ?? {};
  const ended = stats ? stats.total_completed + stats.total_failed : 0;
  const summary = stats && [plural(stats.total_submitted, 'task'), `${count(stats.currently_running)} running`,
    ended > 0 && `success rate ${percent(100 * stats.total_completed / ended)}`].filter(Boolean).join(' · ');
  return html`<${PageHeader} title="Overview" badge=${html`<span class="quiet">${summary}</span>`} />
    <div class="stack"><${ReceiverNotice} withGaps /><${Attention} types=${types} areTypesKnown=${found.data && !found.error} reloadTypes=${found.reload} onChange=${statuses.reload} />
      <${StatusBoard} ...${statuses} />
      <${Loaded} of=${found}>${fresh && html`<${FirstTask} />`}${Boolean(stats?.total_submitted) && html`<${QueueCharts} range=${query.get('range')} />`}
        <div class="with-aside types"><${TaskTypes} types=${types} reload=${found.reload} /><${Resources} found=${statuses.monitors} /></div></${Loaded}></div>`;
}
