// @ts-check
// The overview's charts, from the history of the built-in task_queue monitor.
import {get} from '../core/api.js';
import {TimeChart} from '../core/charts.js';
import {compact} from '../core/format.js';
import {Notice} from '../core/layout.js';
import {link} from '../core/route.js';
import {length} from '../core/time.js';
import {html, Loaded, useData} from '../core/ui.js';

/** @typedef {{step: number, to: string, partial: boolean, unreachable_nodes: string[], points: {time: string, mean: number, max: number}[]}} Series */

const ranges = new Map([['1h', 3600], ['6h', 21600], ['24h', 86400], ['7d', 604800]]); // seconds
const pointsPerChart = 60;

/** An axis whose top and middle are round durations. @type {(seconds: number) => number} */
const roundDuration = (seconds) => [2, 10, 30, 60, 120, 240, 600, 1800, 3600, 7200, 21600, 43200, 86400].find((top) => top >= seconds) ?? Math.ceil(seconds / 172800) * 172800;

const charts = /** @type {const} */ ([
  {title: 'Throughput', metric: 'completed_per_minute', of: 'mean', unit: 'completed / min', tone: 'good'},
  {title: 'Failures', metric: 'failed_per_minute', of: 'mean', unit: 'failed / min', tone: 'bad', bars: true},
  {title: 'Queue depth', metric: 'queue_depth', of: 'max', unit: 'queued', tone: 'busy'},
  {title: 'Wait time', metric: 'oldest_waiting_s', of: 'max', unit: 'for the oldest task', tone: 'warn', format: length, ceiling: roundDuration},
]);

/**
 * All charts on one time grid. If the history is shorter than the range, the grid covers only the history.
 * @param {number} seconds
 * @param {AbortSignal} signal
 */
async function loadHistory(seconds, signal) {
  /** @type {(name: string, span: number) => Promise<Series>} */
  const read = (name, span) => get('metrics/series',
    {resource: 'task_queue/cluster', name, from: `-${span}s`, step: `${Math.ceil(span / pointsPerChart / 10) * 10}s`}, signal);
  const whole = await read('queue_depth', seconds);
  const end = Date.parse(whole.to);
  const span = Math.min(seconds, Math.max(120, Math.ceil((end - Date.parse(whole.points[0]?.time ?? whole.to)) / 1000)));
  const series = await Promise.all(charts.map(({metric}) => (metric === 'queue_depth' && span === seconds ? whole : read(metric, span))));
  const step = 1000 * Math.max(10, ...series.map((one) => one.step));
  const starts = series.flatMap(({points}) => points.map(({time}) => Date.parse(time)));
  const last = Math.max(end - 2 * step, ...starts);
  const times = Array.from({length: Math.ceil(span * 1000 / step)}, (_, i) => last - i * step).reverse();
  const values = series.map(({points}, chart) => {
    const slots = /** @type {(number | null)[]} */ (times.map(() => null));
    for (const point of points) {
      const slot = Math.round((Date.parse(point.time) - times[0]) / step);
      if (slot >= 0) slots[slot] = point[charts[chart].of];
    }
    return slots;
  });
  return {times, values, unreachable: whole.unreachable_nodes};
}

/** @param {{range: string | null}} props */
export function QueueCharts({range}) {
  const chosen = range && ranges.has(range) ? range : '1h';
  const found = useData((signal) => loadHistory(ranges.get(chosen) ?? 0, signal), [chosen], {every: 15000});
  const history = found.data;
  return html`<section class="activity"><header class="row"><h2>Activity</h2><nav class="chips" aria-label="Time range">${[...ranges.keys()].map((name) => html`
      <a class="chip ${name === chosen ? 'on' : ''}" aria-current=${name === chosen ? 'true' : undefined} href=${link(['overview'], {range: name})}>${name}</a>`)}</nav></header>
    <${Loaded} of=${found}>${history && html`
      ${history.unreachable.length > 0 && html`<${Notice}><p>Partial data: ${history.unreachable.join(', ')} unreachable.</p></${Notice}>`}
      <div class="queue-charts">${charts.map((chart, i) => {
        const format = 'format' in chart ? (/** @type {number} */ value) => (value ? chart.format(value) : '0 s') : compact;
        const latest = history.values[i].slice(-2).findLast((value) => value !== null);
        return html`<figure class="card"><figcaption><h3>${chart.title}</h3>
            ${latest === undefined ? html`<b>–</b> <small class="quiet">no recent data</small>` : html`<b>${format(latest)}</b> <small class="quiet">${chart.unit}</small>`}</figcaption>
          <${TimeChart} label=${chart.title} times=${history.times} format=${format} ceiling=${'ceiling' in chart ? chart.ceiling : undefined} bars=${'bars' in chart}
            series=${[{name: chart.unit, tone: chart.tone, values: history.values[i]}]} /></figure>`;
      })}</div>`}</${Loaded}></section>`;
}
