// Readings, metric names and statuses as text. Also loads the stylesheet of the views that show them.
import {Meter} from '../core/charts.js';
import {loadStyle} from '../core/layout.js';
import {toneOf} from '../core/status.js';
import {html, Status} from '../core/ui.js';
import {length} from '../core/time.js';

await loadStyle(new URL('health.css', import.meta.url));

/** `12%`, `42.2 GB`, `yes`; seconds as durations. */
export function amount(value, unit = '') {
  if (value === null || value === undefined) return '–';
  if (Array.isArray(value)) return value.map((x) => amount(x, unit)).join(', ');
  if (typeof value === 'boolean' || unit === 'bool') return value ? 'yes' : 'no';
  if (typeof value !== 'number') return value.rawJSON ?? String(value);
  if (unit === 's') return value ? length(value) : '0 s';
  if (unit === 'ms' && value >= 10000) return length(value / 1000);
  if (unit === 'B' && value >= 1024) return value >= 1048576 ? amount(value / 1048576, 'MB') : amount(value / 1024, 'kB');
  if (unit === 'MB' && value >= 1024) return amount(value / 1024, 'GB');
  const size = Math.abs(value);
  const text = value.toLocaleString('en', {maximumFractionDigits: size >= 100 ? 0 : size >= 10 ? 1 : 2});
  return unit === '%' ? `${text}%` : `${text} ${{C: '°C', deg: '°'}[unit] ?? unit}`.trim();
}

// The node has the same list for its messages, in alert_text.cpp.
const suffixUnits = new Map([['bytes', 'B'], ['mb', 'MB'], ['ms', 'ms'], ['percent', '%'], ['s', 's'], ['seconds', 's']]);

/** A reading's unit, or else the one that ends its name, as in `size_bytes`. A rate such as `requests_per_s` has none. */
export const unitOf = ({name = '', unit}) => unit || (!name.includes('_per_') && suffixUnits.get(/._([a-z]+)$/.exec(name)?.[1] ?? '')) || '';

const titles = new Map([['failure_percent', 'Failure rate'], ['lag_entries', 'Raft log lag']]);

/** `cpu_percent` as `CPU`, because the unit is shown with the value. */
export const word = (name) => titles.get(name) ?? (unitOf({name, unit: ''}) ? name.replace(/_[a-z]+$/, '') : name).replaceAll('_', ' ').replace(/\b(cpu|io|rpm|wal|obd|egr)\b/g, (x) => x.toUpperCase())
  .replace(/^./, (x) => x.toUpperCase());

/** A reading, with its status if it has thresholds or is not healthy. */
export function Value({of: {name, value, unit, status, warning, critical}, now = ''}) {
  const text = `${now}${amount(value, unitOf({name, unit}))}`;
  return status === 'healthy' && warning === null && critical === null ? text : html`<${Status} plain value=${status} word=${text} />`;
}

/** A reading in percent as a bar. */
export const ReadingMeter = ({of: x, label}) => html`<${Meter} value=${x.value ?? 0} tone=${x.status === 'healthy' ? 'busy' : toneOf(x.status)}
  label=${`${label} ${amount(x.value, '%')}${x.status === 'healthy' ? '' : `, ${x.status.replace('_', ' ')}`}`} />`;

const order = ['critical', 'unhealthy', 'no_data', 'degraded', 'healthy', 'paused']; // as on the node

/** Of anything with a status or severity: 0 is the worst. */
export const rank = (x) => order.indexOf(x.status ?? x.severity);

/** The worst first, then by `name(x)`. */
export const worstFirst = (all, name) => [...all].sort((a, b) => rank(a) - rank(b) || name(a).localeCompare(name(b)));
export const worst = (all) => (all.length ? order[Math.min(...all.map(rank))] : 'no_data');

/** Whether a resource is the vehicle `name` or one of its trouble codes. The vehicle's own resource is healthy despite a code. */
export const isOfVehicle = (name) => (x) => x.resource_type === 'vehicle' && (x.resource_id.startsWith(`${name}:`) // an edge node of this name
  || [name, `${x.node}:${name}`].some((id) => x.resource_id === id || x.resource_id.startsWith(`${id}/`)));

/** A monitor's tags. */
export const tagsOf = (x) => x.options?.tags?.match(/[^, \t]+/g) ?? [];

/** The resources of these monitors. Those of a paused monitor have the status `paused`, because their last one is stale. */
export const resourcesOf = (monitors) => monitors.flatMap((x) => (x.paused ? x.resources.map((y) => ({...y, status: 'paused'})) : x.resources));
