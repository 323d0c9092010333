// @ts-check
// A monitor's outages in a period: the list, its total, and the same as CSV.
import {plural} from '../core/format.js';
import {Panel} from '../core/layout.js';
import {link} from '../core/route.js';
import {length, useZone} from '../core/time.js';
import {html, Loaded, saveFile, Status, Table, useData, useEffect, useState} from '../core/ui.js';
import {exactDuration, wallTime} from './inputs.js';
import {loadOutages, outagePeriods} from './outage_history.js';
import {Choices, DateTime} from './parts.js';
import {uptimeText} from './uptime.js';

/** @import {Monitor} from '../core/types.js' */
/** @import {History, Outage} from './outage_history.js' */

const notableGapMs = 5 * 60_000;

/** A spreadsheet evaluates a cell that begins like a formula, even in quotes. A leading apostrophe keeps it text. @param {string | number} value */
const csvCell = (value) => (typeof value === 'number' ? value : `"${value.replace(/^(?=\s*[=+\-@＝＋－＠]|[\t\r\n])/, "'").replaceAll('"', '""')}"`);

/** @type {(name: string, outages: Outage[], zone: string) => string} */
const csvOf = (name, outages, zone) => `\ufeff${[ // the byte order mark tells Excel that this is UTF-8
  ['monitor', 'started', 'ended', 'time_zone', 'downtime_seconds', 'precision_seconds', 'note'],
  ...outages.map((x) => [name, wallTime(x.start, zone), x.ending === 'ongoing' ? '' : wallTime(x.end, zone), zone, Math.round(x.downtime / 1000), x.precision / 1000,
    [x.isCut && 'began earlier', x.ending === 'ongoing' && 'ongoing', x.ending === 'no data' && 'then no data'].filter(Boolean).join('; ')]),
].map((row) => `${row.map(csvCell).join(',')}\r\n`).join('')}`;

/** @type {import('../core/table.js').Column<Outage & {id: number}>[]} */
const columns = [
  {name: 'Started', sort: (x) => x.start, of: (x) => html`<${DateTime} value=${x.start} seconds=${x.precision < 60_000} weekday />${x.isCut && html` <span class="quiet">or earlier</span>`}`},
  {name: 'Ended', class: 'wide', of: (x) => (x.ending === 'ongoing' ? html`<${Status} value="down" word="ongoing" />`
    : html`<${DateTime} value=${x.end} seconds=${x.precision < 60_000} weekday />${x.ending === 'no data' && html` <span class="quiet">then no data</span>`}`)},
  {name: 'Downtime', class: 'number', sort: (x) => x.downtime, of: (x) => html`<b>${length(x.downtime / 1000)}</b>`},
  {name: 'Precision', class: 'number', of: (x) => html`<span class="quiet">${exactDuration(x.precision / 1000)}</span>`},
];

/** @typedef {{id: string, severity: string, resolved_at: string | null}} Alert */

/** @param {{name: string, alerts: Alert[], history: History}} props */
function OutageList({name, alerts, history: {outages, from, downtime, unobserved, uptime, partial}}) {
  const zone = useZone();
  const alert = outages.length === 0 && alerts.find((x) => x.severity === 'unhealthy' && (!x.resolved_at || Date.parse(x.resolved_at) > from));
  const save = () => saveFile(`${name}-outages.csv`, csvOf(name, outages, zone), 'text/csv');
  return html`<p class="row outage-total"><span><b>${outages.length ? `${plural(outages.length, 'outage')}, ${length(downtime / 1000)} in total`
        : uptime === null ? 'No data' : alert ? 'No outage in the samples' : 'No outages recorded'}</b> <span class="quiet">since <${DateTime} value=${from} />${
        uptime !== null && ` · uptime ${uptimeText(uptime)}`}${uptime !== null && unobserved > notableGapMs && ` · no data for ${length(unobserved / 1000)}`}</span></span>
      ${alert && html`<span>An outage between two samples shows only as <a href=${link(['health', 'alerts', alert.id])}>an alert</a>.</span>`}
      ${partial && html`<${Status} value="warning" word="incomplete: a node is unreachable" />`}
      ${outages.length > 0 && html`<button type="button" class="small end" onClick=${save}>Save as CSV</button>`}</p>
    ${outages.length > 0 && html`<${Table} label="Outages" columns=${columns} rows=${outages.map((x) => ({...x, id: x.start}))} limit=${10} />`}
    <p class="quiet small footnote">Times are in ${zone}. Their precision is 10 s for 2 days, 5 min for 30 days and 1 h for up to a year, plus the check interval.
      ${' '}Outages that are close together can be one row.</p>`;
}

/** @param {{monitor: Monitor, alerts?: Alert[], path: string[], query: URLSearchParams}} props */
export function Outages({monitor, alerts = [], path, query}) {
  const [isBehind, setBehind] = useState(false); // the samples follow the status a few seconds later
  const period = outagePeriods.find((x) => x.value === (query.get('outages') ?? '')) ?? outagePeriods[1];
  const found = useData(async (signal) => ({period, ...await loadOutages(monitor, period, signal)}), [monitor.name, monitor.created_at, monitor.status, period, isBehind],
    {every: isBehind ? 10000 : period.value === '1y' ? 300000 : 30000});
  const history = found.data?.period === period ? found.data : undefined;
  useEffect(() => setBehind(!monitor.paused && monitor.status === (history?.outages[0]?.ending === 'ongoing' ? 'healthy' : 'unhealthy')), [history, monitor.status]);
  return html`<${Panel} title="Outages" flush actions=${html`<${Choices} path=${path} query=${query} name="outages" label="Period of the outages"
      options=${outagePeriods.map((x) => [x.value, x.title])} />`}>
    <${Loaded} of=${{...found, data: history}}>${history && html`<${OutageList} name=${monitor.name} alerts=${alerts} history=${history} />`}</${Loaded}></${Panel}>`;
}
