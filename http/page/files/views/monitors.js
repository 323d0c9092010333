// Monitors with their heartbeat bars, uptime and current readings.
import {address, get, getTagged, page, post, put} from '../core/api.js';
import {count} from '../core/format.js';
import {Empty, Notice, PageHeader, Panel, Stat} from '../core/layout.js';
import {useMay} from '../core/me.js';
import {go, link} from '../core/route.js';
import {Action, Copy, html, Loaded, say, Status, Table, Time, useData} from '../core/ui.js';
import {AlertList} from './alerts.js';
import {apiPath, breadcrumb, Delete, Editor} from './editor.js';
import {exactDuration, labelLines} from './inputs.js';
import {MonitorForm, monitorKinds, Problem} from './monitor_form.js';
import {Outages} from './outages.js';
import {Choices, linkWith, matches, Named, Search, show} from './parts.js';
import {Notified} from './routing.js';
import {Range, rangeOf, Series} from './series.js';
import {useMaintenance} from './silences.js';
import {HeartbeatBar, mainReadings, periods, Trend, uptimeText} from './uptime.js';
import {amount, rank, tagsOf, unitOf, Value, word, worstFirst} from './values.js';

const kind = {noun: 'monitor', title: 'Monitors', list: ['health', 'monitors']};
const statusOf = (x) => (x.paused ? 'paused' : x.status);
const kindOf = (x) => monitorKinds[x.kind]?.[0] ?? x.kind;
const ofAlerts = (event) => event.kind.startsWith('alert_');
const uptimeTone = (value) => (typeof value !== 'number' || value >= 99 ? undefined : value >= 90 ? 'warn' : 'bad');

function Readings({resources}) {
  const several = resources.length > 1;
  const rows = worstFirst(resources, (x) => x.resource_id).flatMap((x) => x.readings.map((r) => ({...r, x, id: `${x.resource_id} ${r.name}`})));
  return html`<${Table} label="Readings" rows=${rows} limit=${25} none="No readings yet."
    open=${(r) => link(['health', 'metrics'], {of: `${r.x.resource_type}/${r.x.resource_id}`, name: r.name})} columns=${[
      {name: 'Metric', sort: (r) => r.name, of: (r) => word(r.name)},
      ...(several ? [{name: 'Resource', class: 'bare', sort: (r) => r.x.resource_id, of: (r) => r.x.resource_id}] : []),
      {name: 'Value', sort: (r) => r.value, of: (r) => html`<${Value} of=${r} /> <span class="quiet">${r.note}</span>`},
      {name: 'Warning', class: 'number', of: (r) => (r.warning === null ? '' : amount(r.warning, unitOf(r)))},
      {name: 'Critical', class: 'number', of: (r) => (r.critical === null ? '' : amount(r.critical, unitOf(r)))},
      {name: 'Sustained for', class: 'number', of: (r) => (r.for ? exactDuration(r.for) : '')}]} />`;
}

function Problems({resources}) {
  const all = worstFirst(resources.filter((x) => x.problem), (x) => x.resource_id);
  return all.length > 0 && html`<${Notice} tone="bad">${all.slice(0, 5).map((x) => html`<p><${Problem} of=${x} /></p>`)}
    ${all.length > 5 && html`<p>and ${count(all.length - 5)} more</p>`}</${Notice}>`;
}

const groups = {down: ['critical', 'unhealthy'], degraded: ['degraded'], no_data: ['no_data'], healthy: ['healthy'], paused: ['paused']};

export function Monitors({path, query}) {
  const found = useData((signal) => get('monitors', {}, signal), [], {every: 10000, wants: ofAlerts});
  const uptimes = useData(async (signal) => {
    const {rows, cut} = await page('monitors', {uptime: true}, signal);
    return {cut, byName: new Map(rows.monitors.map((x) => [x.name, x.uptime]))};
  }, [], {every: 60000});
  const may = useMay('operator');
  const period = query.get('period') || '';
  const all = worstFirst((found.data?.monitors ?? []).map((x) => ({...x, id: x.name, status: statusOf(x)})), (x) => x.name);
  const searched = all.filter((x) => matches(query.get('q'), x.name, x.kind, x.target, x.description, x.options?.tags));
  const inGroup = (group) => searched.filter((x) => groups[group]?.includes(x.status) ?? true);
  const uptime = (x) => uptimes.data?.byName.get(x.name)?.[period === '30d' ? 'month' : 'day'];
  const filters = [['', 'All'], ['down', 'Unhealthy'], ['degraded', 'Degraded'], ['no_data', 'No data'], ['healthy', 'Healthy'], ['paused', 'Paused']]
    .map(([group, title]) => [group, title, inGroup(group).length]).filter(([group, , n]) => n || group === '' || group === query.get('status'));
  return html`<div class="toolbar"><${Search} path=${path} query=${query} label="Search monitors" />
      <${Choices} path=${path} query=${query} name="status" label="Status" options=${filters} />
      <select class="end" aria-label="Period" onChange=${(e) => go(linkWith(path, query, {period: e.target.value}), {replace: true})}>${
        periods.map(([value, title]) => html`<option value=${value} selected=${value === period}>${title}</option>`)}</select>
      ${may && html`<a class="button main" href=${link(['health', 'new-monitor'])}>New monitor</a>`}</div>
    <${Loaded} of=${found}><${Table} label="Monitors" limit=${25} rows=${inGroup(query.get('status'))} sort=${{by: 'Status'}}
      none=${all.length ? 'No monitors match these filters.' : html`<${Empty} title="No monitors yet">A monitor checks a site, process, disk or heartbeat.</${Empty}>`}
      columns=${[
        {name: 'Monitor', sort: (x) => x.name, of: (x) => html`<${Named} href=${link([...kind.list, x.name])} name=${x.name}
          detail=${html`<span class="clip">${[kindOf(x), x.target || x.description].filter(Boolean).join(' · ')}</span>${
            tagsOf(x).map((tag) => html` <span class="tag">${tag}</span>`)}`} />`},
        {name: 'Status', class: 'bare', sort: rank, of: (x) => html`<${Status} value=${x.status} />`},
        {name: periods.find(([value]) => value === period)?.[1] ?? periods[0][1], class: 'bare tight', of: (x) => html`<${HeartbeatBar} monitor=${x} period=${period} />`},
        {name: period === '30d' ? 'Uptime, 30 d' : 'Uptime, 24 h', class: 'number', sort: uptime, of: (x) => html`<span class=${uptimeTone(uptime(x))}>${uptimeText(uptime(x))}</span>`},
        {name: 'Trend', class: 'optional', of: (x) => html`<${Trend} monitor=${x} period=${period} />`},
        {name: 'Interval', class: 'number', sort: (x) => x.interval, of: (x) => x.options?.cron || exactDuration(x.interval)}]} /></${Loaded}>
    ${uptimes.data?.cut && html`<p class="quiet small">The uptime of some monitors could not be read in time. Open a monitor to see it.</p>`}`;
}

const expectedText = (x) => (x.options.cron ? `${x.options.cron} (${x.time_zone})` : `every ${exactDuration(x.interval)}`);
const pingStatus = {success: 'healthy', failure: 'failed', start: 'running', log: 'pending'};

function Pings({heartbeat: x}) {
  return html`<${Panel} title="Runs"><dl class="facts"><dt>Next due</dt><dd><${Time} value=${x.due_at} /></dd>
      ${x.deadline !== x.due_at && html`<dt>Counts as missed</dt><dd><${Time} value=${x.deadline} /></dd>`}
      ${x.running.map((run) => html`<dt>Unfinished run</dt><dd>Started <${Time} value=${run.started_at} /> <span class="mono">${run.run}</span></dd>`)}</dl></${Panel}>
    <${Panel} title="Recent pings" flush><${Table} label="Recent pings" rows=${x.pings.map((ping, id) => ({...ping, id}))} none="No pings yet." columns=${[
      {name: 'Received', of: (ping) => html`<${Time} value=${ping.time} />`},
      {name: 'Ping', class: 'bare', of: (ping) => html`<${Status} value=${pingStatus[ping.kind]} word=${ping.exit_code ? `exit code ${ping.exit_code}` : ping.kind} />`},
      {name: 'Duration', class: 'number', of: (ping) => (ping.duration === null ? '' : amount(ping.duration, 's'))},
      {name: 'Run', class: 'optional', of: (ping) => html`<span class="mono">${ping.run}</span>`},
      {name: 'Message', of: (ping) => ping.message}]} /></${Panel}>`;
}

function PingUrl({monitor: x}) {
  const url = address(x.ping_path.replace('/api/overwatch/', '')).href;
  return html`<${Panel} title="Ping URL"><div class="copy-line"><pre tabindex="0">${url}</pre><${Copy} text=${url} /></div>
    <p class="quiet">Request it ${x.options.cron ? `after each run at ${expectedText(x)}` : `at least ${expectedText(x)}`}, for example with <code>curl -fsS URL</code> at the end of a script.
      ${' '}Append <code>/start</code> when a run starts, and <code>/fail</code> or its exit code when it ends. It needs no access key, so keep it secret.</p></${Panel}>`;
}

function Charts({monitor: x, path, query}) {
  const shown = worstFirst(x.resources, (y) => y.resource_id).slice(0, 2).flatMap((y, _, all) => mainReadings(y).slice(0, 2 / all.length).map((r) => [y, r]));
  return shown.length > 0 && html`<div><${Range} path=${path} query=${query} /><div class="charts">${shown.map(([y, r]) => html`
    <${Series} key=${`${y.resource_id} ${r.name}`} resource=${`${y.resource_type}/${y.resource_id}`} name=${r.name} reading=${r} ...${rangeOf(query)}
      detail=${x.resources.length > 1 && y.resource_id} path=${path} query=${query} />`)}</div></div>`;
}

/** Only servers can be asked for a recorded check. For other monitors, a test shows what a check would find. */
async function checkNow(name) {
  const result = await post(`${apiPath(kind, name)}/check`).catch(async (error) =>
    (error.status === 409 ? {...await post('monitors/test', {name}), unrecorded: error.message} : Promise.reject(error)));
  const isUnconfirmed = result.resources.some((x) => x.problem && ['healthy', 'degraded'].includes(x.status));
  show({title: 'Check result', wide: true}, html`<p>${isUnconfirmed ? html`<${Status} value="warning" word="failed" /> The status changes once further checks confirm this.`
      : html`<${Status} value=${result.status} />`} ${result.unrecorded ? `This is only a test, and was not recorded, because ${result.unrecorded}.` : 'The result was recorded.'}</p>
    <${Problems} resources=${result.resources} /><${Readings} resources=${result.resources} />`);
}

async function deletionText(x) {
  const dependents = (await get('monitors')).monitors.filter((y) => y.depends_on.includes(x.name)).map((y) => y.name);
  return ['Its alerts are resolved.', x.options['public-name'] && 'It leaves the status page.',
    dependents.length > 0 && `These monitors depend on it, and cannot be saved until you remove that dependency: ${dependents.slice(0, 20).join(', ')}.`].filter(Boolean).join(' ');
}

export function Monitor({name, path, query}) {
  const at = apiPath(kind, name);
  const found = useData((signal) => getTagged(at, signal), [name], {every: 5000, wants: ofAlerts});
  const alerts = useData((signal) => get('alerts', {monitor: name, state: 'open,acknowledged,resolved', limit: 5}, signal), [name], {every: 30000, wants: ofAlerts});
  const maintenance = useMaintenance(`monitor/${name}`);
  const may = useMay('operator');
  const {value: x, tag} = found.data ?? {};
  const togglePause = async () => {
    await put(at, {paused: !x.paused});
    say(x.paused ? 'Monitor resumed' : 'Monitor paused');
    found.reload();
  };
  const pausing = x?.options['public-name'] && !x.paused && {text: `Pause ${name}?`, yes: 'Pause',
    detail: `The status page will show ${x.options['public-name']} as unknown, and "Status unknown" at its top. To announce work, plan a maintenance instead.`};
  const check = async () => {
    await checkNow(name);
    setTimeout(found.reload, 500); // the server reports the result a moment later
  };
  const nodeLabels = labelLines(x?.node_labels).join(', ');
  const checked = x?.resources.filter((y) => y.status !== 'no_data').map((y) => y.checked_at).sort().at(-1);
  return html`<${PageHeader} title=${name} parent=${breadcrumb(kind)} badge=${x && html`<${Status} value=${statusOf(x)} />`}
      meta=${x && [kindOf(x), x.target, x.description].filter(Boolean).join(' · ')}>
    ${may && x && html`${x.kind !== 'heartbeat' && html`<${Action} act=${check}>Check now</${Action}>`}
      <${Action} act=${togglePause} ask=${pausing}>${x.paused ? 'Resume' : 'Pause'}</${Action}>${maintenance.button}<a class="button" href=${link(['health', 'new-monitor'], {like: name})}>Edit</a>
      <${Delete} kind=${kind} name=${name} tag=${tag} detail=${() => deletionText(x)} />`}</${PageHeader}>
    <${Loaded} of=${found}>${x && html`<div class="stack">${!x.paused && html`<${Problems} resources=${x.resources} />`}
    ${maintenance.notice}<${Notified} noun="monitor" receivers=${x.receivers} />
    <${Panel} title="Availability" actions=${html`<div class="toolbar bare"><${Choices} path=${path} query=${query} name="period" label="Period of the bars"
        options=${periods.map(([value, title]) => [value, title])} /></div>`}>
      <div class="wide-strip"><${HeartbeatBar} monitor=${x} period=${query.get('period') || ''} slots=${query.get('period') === '30d' ? 60 : 48} ends /></div></${Panel}>
    <div class="stats">${[['day', '24 hours'], ['month', '30 days'], ['year', '1 year']].map(([key, title]) => html`
      <${Stat} label="Uptime" hint=${title} value=${uptimeText(x.uptime?.[key])} tone=${uptimeTone(x.uptime?.[key])} />`)}
      <${Stat} label="Last check" value=${html`<${Time} value=${checked} />`} hint=${expectedText(x)} /></div>
    ${x.ping_path && html`<${PingUrl} monitor=${x} />`}
    ${x.heartbeat && html`<${Pings} heartbeat=${x.heartbeat} />`}
    <${Outages} monitor=${x} alerts=${alerts.data?.alerts} path=${path} query=${query} />
    <${Charts} monitor=${x} path=${path} query=${query} />
    ${alerts.data?.alerts.length > 0 && html`<${Panel} title="Recent alerts" flush
      actions=${html`<a href=${link(['health', 'alerts'], {monitor: name, state: 'open,acknowledged,resolved'})}>All alerts</a>`}>
      <${AlertList} alerts=${alerts.data.alerts} reload=${() => [alerts, maintenance].forEach((part) => part.reload())} /></${Panel}>`}
    <div class="split"><${Panel} title="Readings" flush><${Readings} resources=${x.resources} /></${Panel}>
    <${Panel} title="Settings"><dl class="facts">${!x.options.cron && html`<dt>Interval</dt><dd>${exactDuration(x.interval)}</dd>`}<dt>Timeout</dt><dd>${exactDuration(x.timeout)}</dd>
      <dt>Node</dt><dd>${x.node ?? (nodeLabels ? `Every node with ${nodeLabels}` : 'Automatic')}</dd>
      ${Object.entries(x.options).map(([option, value]) => html`<dt>${option}</dt><dd class="mono">${value}</dd>`)}
      ${x.depends_on.length > 0 && html`<dt>Depends on</dt><dd>${x.depends_on.join(', ')}</dd>`}
      ${x.repair && html`<dt>Repair</dt><dd>${x.repair.task.name || x.repair.task.task_type}; at most ${x.repair.most_per_hour} per hour, verified after ${
        exactDuration(x.repair.check_after)}</dd>`}</dl></${Panel}></div></div>`}</${Loaded}>`;
}

/** Creates a monitor, or edits the one that the URL parameter `like` names. */
export const MonitorEditor = ({query}) => html`<${Editor} key=${query.get('like')} kind=${kind} name=${query.get('like')} form=${MonitorForm} />`;
