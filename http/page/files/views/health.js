// Health: machines and services, worst first. Its other tabs have monitors, alerts, silences, metrics, logs and tasks.
import {get} from '../core/api.js';
import {Meter} from '../core/charts.js';
import {count, percent, plural} from '../core/format.js';
import {Empty, Panel} from '../core/layout.js';
import {go, link} from '../core/route.js';
import {length} from '../core/time.js';
import {html, Loaded, Status, Table, Time, useData} from '../core/ui.js';
import {Alert, AlertList, Alerts} from './alerts.js';
import {machinesOf} from './fleet.js';
import {Logs} from './log_search.js';
import {Monitor, MonitorEditor, Monitors} from './monitors.js';
import {linkWith, NotFound, Parts} from './parts.js';
import {Range, rangeOf, Series} from './series.js';
import {SilenceEditor, Silences} from './silences.js';
import {List} from './tasks.js';
import {amount, isOfVehicle, rank, ReadingMeter, resourcesOf, unitOf, word, worst, worstFirst} from './values.js';

const chart = (type, id) => link(['health', 'metrics'], {of: `${type}/${id}`});
const shownMachines = 7;
const readingText = (x) => (x.status === 'healthy' ? amount(x.value, unitOf(x)) : html`<${Status} plain value=${x.status} word=${amount(x.value, unitOf(x))} />`);

const Measure = ({name, reading, href}) => html`<dt><a href=${href}>${name}</a></dt>
  ${reading.unit === '%' && reading.bad_when === 'high' && html`<dd><${ReadingMeter} of=${reading} label=${name} /></dd>`}<dd class="number">${readingText(reading)}</dd>`;

// `self`: the process metrics of the node that serves the UI.
function Machine({name, resources, self}) {
  const by = (type) => resources.filter((x) => x.resource_type === type);
  const chosen = /^(cpu|memory|swap)_percent$|^load_per_core$|^restarts$|^lag_entries$/;
  return html`<section class="card"><h3 class="row"><a href=${link(['nodes', 'cluster', name])}>${name}</a><${Status} value=${worst(resources)} /></h3>
    ${resources.filter((x) => x.problem).map((x) => html`<p class="problem">${x.problem}</p>`)}
    <dl class="measures">
      ${[...by('system'), ...by('node')].map((x) => x.readings.filter((r) => chosen.test(r.name) || r.status !== 'healthy').map((r) => html`
        <${Measure} name=${word(r.name)} reading=${r} href=${chart(x.resource_type, x.resource_id)} />`))}
      ${by('disk').map((x) => x.readings.filter((r) => r.name === 'used_percent' || r.status !== 'healthy').map((r) => html`
        <${Measure} name=${`${r.name === 'used_percent' ? 'Disk' : word(r.name)} ${x.resource_id.replace(`${name}:`, '')}`} reading=${r}
          href=${chart('disk', x.resource_id)} />`))}
    </dl>
    ${self && html`<p class="quiet small">Overwatch: up ${length(self.process.uptime)}, ${amount(self.process.memory.rss / 1048576, 'MB')} of memory.
      ${' '}Load average ${self.cpu.loadAverage.map((x) => amount(x)).join(', ')}</p>`}</section>`;
}

const nameOf = (x) => `${x.resource_type} ${x.resource_id}`;

function Services({all}) {
  const withCodes = all.map((x) => (x.resource_type === 'vehicle' ? {...x, status: worst(all.filter(isOfVehicle(x.resource_id)))} : x));
  const rows = worstFirst(withCodes, nameOf).map((x) => ({...x, id: `${x.monitor} ${nameOf(x)}`}));
  const values = (x) => worstFirst(x.readings, () => '').slice(0, 4).map((r) => html`
    <span title=${r.note || r.name}><span class="quiet">${word(r.name)}</span> ${readingText(r)}</span>`);
  return html`<${Table} label="Services" still rows=${rows} limit=${50} columns=${[
    {name: 'Resource', sort: (x) => x.resource_id, of: (x) => html`<div class="named"><a href=${chart(x.resource_type, x.resource_id)}>${x.resource_id}</a>
      ${' '}<span class="tag">${x.resource_type}</span></div>`},
    {name: 'Status', class: 'bare', sort: rank, of: (x) => html`<${Status} value=${x.status} />`},
    {name: 'Readings', class: 'wide bare', of: (x) => html`${x.problem && html`<div class="problem">${x.problem}</div>`}<span class="readings small">${values(x)}</span>`},
    {name: 'Monitor', class: 'tight', of: (x) => html`<a href=${link(['health', 'monitors', x.monitor])}>${x.monitor}</a>`},
    {name: 'Checked', class: 'tight', of: (x) => html`<${Time} value=${x.checked_at} />`},
  ]} none=${html`<${Empty} title="Only the machines are monitored"><a href=${link(['health', 'new-monitor'])}>Add a monitor</a></${Empty}>`} />`;
}

function TaskNumbers({stats, running, requests}) {
  const ended = stats.total_completed + stats.total_failed;
  return html`<section class="card"><h3><a href=${link(['tasks'])}>Tasks</a></h3>
    <div class="chips">${Object.entries(stats.by_status).filter(([, n]) => n).map(([status, n]) => html`
      <a href=${link(['tasks'], {status})}><${Status} value=${status} word=${`${count(n)} ${status}`} /></a>`)}
      ${Object.entries(stats.by_priority).filter(([, n]) => n).map(([priority, n]) => html`
      <a class="tag" href=${link(['tasks'], {priority})}>${count(n)} ${priority} priority</a>`)}</div>
    <p>${ended ? `Success rate ${percent(100 * stats.total_completed / ended)}; average ${length(stats.average_execution_time)}` : 'No task has finished yet.'}</p>
    ${running.length > 0 && html`<dl class="measures">${running.map((x) => html`<dt><a href=${link(['tasks', x.id])}>${x.name || x.task_type}</a></dt>
      <dd><${Meter} value=${x.progress.percent} label=${`Progress of ${x.name}`} /></dd><dd class="number">${Math.round(x.progress.percent)}%</dd>`)}</dl>`}
    ${requests && html`<p class="quiet small">This node: ${plural(requests.totalRequests, 'request')}, ${count(requests.totalErrors)} failed; average ${
      amount(requests.avgResponseTime, 'ms')}</p>`}</section>`;
}

const optional = (promise) => promise.catch(() => null);

function Summary() {
  const found = useData(async (signal) => {
    const [monitors, alerts, stats, running, status, self, requests] = await Promise.all([
      get('monitors', {}, signal), get('alerts', {limit: 10, worst_first: true}, signal), get('stats', {}, signal), get('tasks', {status: 'running', limit: 5}, signal),
      get('status', {}, signal), optional(get('../monitoring/metrics/latest', {}, signal)), optional(get('../metrics', {}, signal))]);
    return {monitors: monitors.monitors, alerts, stats, running, here: status.node.name, self, requests};
  }, [], {wants: (event) => event.kind.startsWith('alert_'), every: 5000});
  const x = found.data;
  const all = resourcesOf(x?.monitors ?? []);
  const machines = machinesOf(all);
  const ofMachines = new Set([...machines.values()].flat());
  const cards = worstFirst([...machines].map(([name, resources]) => ({name, resources, status: worst(resources)})), (m) => m.name);
  return html`<${Loaded} of=${found}>${x && html`<div class="stack">
    ${x.alerts.open ? html`<${Panel} title=${plural(x.alerts.open, 'active alert')} flush actions=${html`<a href=${link(['health', 'alerts'])}>All alerts</a>`}>
      <${AlertList} alerts=${x.alerts.alerts} reload=${found.reload} /></${Panel}>`
      : !found.error && html`<p><${Status} value="healthy" word="No active alerts" /></p>`}
    <h2 class="unseen">Machines</h2><div class="cards fill">${cards.slice(0, shownMachines).map((m) => html`
      <${Machine} key=${m.name} ...${m} self=${m.name === x.here && x.self?.process ? x.self : null} />`)}<${TaskNumbers} ...${x} /></div>
    ${cards.length > shownMachines && html`<p><a href=${link(['nodes'])}>All ${count(cards.length)} nodes</a></p>`}
    <${Panel} title="Services" flush actions=${x.monitors.some((m) => m.options?.['public-name']) && html`<a href="status">Status page</a>`}><${Services} all=${all.filter((r) => !ofMachines.has(r))} /></${Panel}></div>`}</${Loaded}>`;
}

function Metrics({path, query}) {
  const found = useData((signal) => get('monitors', {}, signal), [], {every: 10000});
  const all = worstFirst((found.data?.monitors ?? []).flatMap((m) => m.resources).filter((x) => x.readings.length), nameOf);
  const key = (x) => `${x.resource_type}/${x.resource_id}`;
  const first = all.find((x) => x.resource_type === 'system') ?? all[0];
  const of = query.get('of') || (first ? key(first) : '');
  const resource = all.find((x) => key(x) === of);
  const only = query.get('name');
  const names = only ? [only] : resource?.readings.map((x) => x.name) ?? [];
  const choose = (event) => go(linkWith(path, query, {of: event.target.value, name: ''}));
  const keys = [...new Set([of, ...all.map(key)])].sort();
  return html`<${Loaded} of=${found}><div class="toolbar"><select aria-label="Resource" onChange=${choose}>${keys.map((x) => html`
      <option value=${x} selected=${x === of}>${x.replace('/', ' ')}</option>`)}</select><${Range} path=${path} query=${query} />
      ${only && resource && html`<a href=${linkWith(path, query, {name: ''})}>All metrics of this resource</a>`}</div>
    ${resource?.problem && html`<p class="problem">${resource.problem}</p>`}
    <div class="charts">${names.slice(0, 40).map((name) => html`<${Series} key=${`${of} ${name}`} resource=${of} name=${name} ...${rangeOf(query)}
      reading=${resource?.readings.find((x) => x.name === name)} path=${path} query=${query} />`)}</div>
    ${names.length ? html`<p class="quiet small">Drag over a chart to zoom in. The arrow keys step through its values.</p>`
      : html`<${Empty} title="This resource has no metrics." />`}</${Loaded}>`;
}

const Tasks = ({path, query}) => html`<${List} at=${path} query=${query} />`;

// Each tab: its name in the URL, its title, its view, and the view of one item.
const tabs = [['', 'Summary', Summary], ['monitors', 'Monitors', Monitors, Monitor], ['alerts', 'Alerts', Alerts, Alert],
  ['silences', 'Silences', Silences, SilenceEditor], ['metrics', 'Metrics', Metrics], ['logs', 'Logs', Logs], ['tasks', 'Tasks', Tasks]];

export default function Health({path, query}) {
  const [tab = '', name] = path;
  const [, , Shown = NotFound, One] = tabs.find(([to]) => to === tab) ?? [];
  const props = {key: path.join('/'), path: ['health', ...path], query, name};
  if (tab === 'new-monitor') return html`<${MonitorEditor} query=${query} />`;
  if (name && One) return html`<${One} ...${props} />`;
  return html`<${Parts} view="health" label="Health" parts=${tabs} at=${tab} /><${Shown} ...${props} />`;
}
