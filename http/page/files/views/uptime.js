// @ts-check
// A monitor's heartbeat bar, and the sparkline of its main metric, from the metric history.
import {get} from '../core/api.js';
import {Sparkline, Strip} from '../core/charts.js';
import {percent, plural} from '../core/format.js';
import {useZone} from '../core/time.js';
import {html, Time, useData} from '../core/ui.js';
import {exactDuration, wallTime} from './inputs.js';
import {amount, unitOf, word, worstFirst} from './values.js';

/**
 * @typedef {{name: string, value: number | null, unit: string, status: string, warning: number | null, critical: number | null,
 *   clear: number | null, for: number, bad_when: string}} Reading
 * @typedef {{resource_type: string, resource_id: string, status: string, readings: Reading[]}} Resource
 * @typedef {{name: string, interval: number, status: string, resources: Resource[]}} Monitor
 * @typedef {{time: string, count: number, mean: number, max: number}} Point
 */

/** The periods of a bar: [value in the URL, title, seconds]. Without seconds, each bar is one check interval. */
export const periods = /** @type {[string, string, number?][]} */ ([['', 'Recent checks'], ['1d', '24 hours', 86400], ['30d', '30 days', 30 * 86400]]);

const sampleSeconds = 10; // the node samples uptime this often
const mainMetrics = ['latency_ms', 'duration_s', 'cpu_percent', 'used_percent', 'queue_depth', 'battery_voltage'];

/**
 * Uptime rounded down, so that 100% means no downtime.
 * @param {number | null | undefined} value
 */
export const uptimeText = (value) => (typeof value === 'number' ? `${Math.floor(value * 100 + 1e-6) / 100}%` : '–');

/**
 * The mean and the maximum of a metric in each of `slots` equal steps that end now; null where there is no sample.
 * @param {{resource: string, name: string, monitor: Monitor, period: string, slots: number}} series
 */
function useBuckets({resource, name, monitor, period, slots}) {
  const seconds = periods.find(([value]) => value === period)?.[2];
  const step = seconds ? seconds / slots : Math.ceil(Math.min(monitor.interval, 7 * 86400) / sampleSeconds) * sampleSeconds;
  const found = useData(async (signal) => {
    /** @type {{to: string, points: Point[], partial: boolean}} */
    const {to, points, partial} = await get('metrics/series', {resource, name, from: `-${step * (slots + 1)}s`, step: `${step}s`}, signal);
    const stepOf = (/** @type {string} */ time) => Math.floor(Date.parse(time) / 1000 / step);
    const now = stepOf(to);
    const last = points.some((x) => stepOf(x.time) === now) ? now : now - 1; // the current step may not have its sample yet
    const buckets = Array.from({length: slots}, (_, i) => {
      const inside = points.filter((x) => stepOf(x.time) === last - slots + 1 + i);
      const samples = inside.reduce((sum, x) => sum + x.count, 0);
      return {time: (last - slots + 1 + i) * step * 1000, mean: samples ? inside.reduce((sum, x) => sum + x.mean * x.count, 0) / samples : null,
        max: Math.max(...inside.map((x) => x.max))};
    });
    return {buckets, partial};
  }, [resource, name, step, slots, monitor.status], {every: 30000});
  return {...found, step};
}

// By the values of the series `severity`, which has samples only while a monitor is up but not healthy.
const severities = ['healthy', 'degraded', 'no_data', 'critical'];

/**
 * The status that a bar shows, and its description.
 * @param {number | null} uptime in percent
 * @param {string} worst the worst status of the period, apart from outages
 */
function barOf(uptime, worst) {
  if (uptime === null) return {status: 'no_data', text: 'no data'};
  const note = worst === 'healthy' ? '' : `, ${worst.replace('_', ' ')}`;
  if (uptime >= 100) return {status: worst, text: `up${note}`};
  return {status: uptime > 50 && worst !== 'critical' ? 'degraded' : 'down', text: uptime > 0 ? `up ${percent(uptime)}${note}` : 'down'};
}

/**
 * `ends` labels the bar's first and last time.
 * @param {{monitor: Monitor, period: string, slots?: number, ends?: boolean}} props
 */
export function HeartbeatBar({monitor, period, slots = 24, ends}) {
  const zone = useZone();
  const series = {resource: `monitor/${monitor.name}`, monitor, period, slots};
  const {data: uptimes, error: uptimeError, step} = useBuckets({...series, name: 'uptime'});
  const worst = useBuckets({...series, name: 'severity'});
  // A monitor that was always healthy has no severities, which the node cannot confirm while a server is down. The bar is then marked as partial.
  const hasNone = uptimes?.partial && /** @type {{status?: number} | null} */ (worst.error)?.status === 503;
  const error = uptimeError ?? (hasNone ? null : worst.error);
  if (error) return html`<span class="quiet small" title=${error.message}>History unavailable</span>`;
  const data = worst.data || hasNone ? uptimes : undefined; // uptime alone could be green for a critical period
  const buckets = data?.buckets ?? [];
  const current = severities.indexOf(monitor.status === 'unhealthy' ? 'critical' : monitor.status); // it may not have been sampled yet
  const items = buckets.slice(Math.max(0, buckets.findIndex((x) => x.mean !== null))).map(({time, mean}) => {
    const sampled = worst.data?.buckets.find((x) => x.time === time)?.max ?? 0;
    const {status, text} = barOf(mean, severities[Math.max(0, sampled, time === buckets.at(-1)?.time ? current : 0)] ?? 'critical');
    return {status, uptime: mean, title: `${wallTime(time, zone)}: ${text}`};
  });
  const known = items.filter((x) => x.uptime !== null);
  const down = known.filter((x) => Number(x.uptime) < 100).length;
  const others = known.filter((x) => x.status !== 'healthy').length - down;
  const label = `${plural(known.length, 'period')} of ${exactDuration(step)} with data, ${down} with downtime${others ? `, ${others} up but not healthy` : ''}`;
  return html`<${Strip} items=${known.length ? items : []} slots=${slots} label=${label} />${(data?.partial || worst.data?.partial) && html` <span class="tag">partial</span>`}
    ${ends && data && html`<div class="strip-ends"><${Time} value=${new Date(buckets[0].time).toISOString()} /><span>Each bar: ${exactDuration(step)}</span><span>now</span></div>`}`;
}

/**
 * The numeric readings of a resource, the most telling first.
 * @param {Resource} resource
 */
export function mainReadings(resource) {
  const place = (/** @type {Reading} */ x) => (x.status !== 'healthy' && x.value !== null ? -1 : [...mainMetrics, x.name].indexOf(x.name));
  return resource.readings.filter((x) => x.unit !== 'bool' && x.name !== 'status_code').sort((a, b) => place(a) - place(b));
}

/** @param {{monitor: Monitor, resource: Resource, reading: Reading, period: string}} props */
function ReadingTrend({monitor, resource, reading, period}) {
  const {data} = useBuckets({resource: `${resource.resource_type}/${resource.resource_id}`, name: reading.name, monitor, period, slots: 24});
  const values = data?.buckets.map((x) => x.mean) ?? [];
  return html`<span class="trend"><${Sparkline} values=${values.slice(Math.max(0, values.findIndex((x) => x !== null)))} label=${`Trend of ${word(reading.name)} on ${resource.resource_id}`} />
    <span><span class="quiet small">${word(reading.name)}</span> ${amount(reading.value, unitOf(reading))}</span></span>`;
}

/**
 * The main metric of the monitor's worst resource.
 * @param {{monitor: Monitor, period: string}} props
 */
export function Trend({monitor, period}) {
  /** @type {Resource | undefined} */
  const resource = worstFirst(monitor.resources, (/** @type {Resource} */ x) => x.resource_id).find((x) => mainReadings(x).length);
  return resource && html`<${ReadingTrend} monitor=${monitor} resource=${resource} reading=${mainReadings(resource)[0]} period=${period} />`;
}
