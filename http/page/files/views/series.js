// A metric's history as a chart, in the selected time zone. Dragging over it sets the range in the URL.
import {get} from '../core/api.js';
import {percent} from '../core/format.js';
import {go, link} from '../core/route.js';
import {full, useZone} from '../core/time.js';
import {html, Loaded, Time, useData, useEffect, useMemo, useRef, useState} from '../core/ui.js';
import {amount, unitOf, Value, word} from './values.js';

const ranges = [['1h', '1h'], ['6h', '6h'], ['1d', '24h'], ['7d', '7d'], ['30d', '30d'], ['365d', '1y']];

/** {from, to} of the address, as the node takes them. */
export function rangeOf(query) {
  const [from, to] = [query.get('from') ?? '', query.get('to') ?? ''];
  if (/^-\d+[hd]$/.test(from)) return {from};
  if (!/^\d{4}-/.test(from) || Number.isNaN(Date.parse(from))) return {from: '-6h'};
  return {from, to: Date.parse(to) > Date.parse(from) ? to : undefined};
}

/** Links to ranges, and to the time before and after a chosen one. */
export function Range({path, query}) {
  useZone();
  const {from, to} = rangeOf(query);
  const at = (more) => link(path, {...Object.fromEntries(query), from: undefined, to: undefined, ...more});
  const begin = new Date(from).getTime();
  const long = new Date(to).getTime() - begin;
  const moved = (part) => at({from: new Date(begin + part * long).toISOString(), to: new Date(begin + (part + 1) * long).toISOString()});
  return html`<nav class="chips" aria-label="Range">${ranges.map(([value, name]) => html`
    <a class="chip ${from === `-${value}` ? 'on' : ''}" aria-current=${from === `-${value}` ? 'true' : undefined} href=${at({from: `-${value}`})}>${name}</a>`)}
    ${to && html`<a class="chip" href=${moved(-1)}>← Earlier</a><a class="chip" href=${moved(1)}>Later →</a>
      <span>${full(from).slice(0, 19)} to ${full(to).slice(0, 19)}</span>`}</nav>`;
}

const height = 170;
const [left, right, above, below] = [58, 20, 8, 36];
const moments = new Set(); // all charts show the same moment

const steps = [1, 5, 15, 30, 60, 120, 300, 600, 1800, 3600, 7200, 10800, 21600, 43200, 86400, 2 * 86400, 7 * 86400, 30 * 86400, 91 * 86400];

/** Round times of the zone in a range, with what is written at them. */
function timesOf([begin, end], most, zone) {
  const step = steps.find((x) => (end - begin) / x <= most) ?? 365 * 86400;
  const ahead = (time) => Date.parse(`${full(time * 1000, zone).slice(0, 19).replace(' ', 'T')}Z`) / 1000 - Math.floor(time);
  const found = [];
  let day = '';
  for (let x = Math.ceil((begin + ahead(begin)) / step) * step; ; x += step) {
    const time = x - ahead(x - ahead(begin));
    if (time > end) return found;
    const text = full(time * 1000, zone);
    const date = text.slice(step < 86400 ? 5 : 0, 10);
    found.push({time, text: step < 86400 ? text.slice(11, step < 60 ? 19 : 16) : date, date: step < 86400 && date !== day && date});
    day = date;
  }
}

/** @type {[string, number][]} multiples of a unit, the largest first */
const largerUnits = [['B', 2 ** 30], ['B', 2 ** 20], ['B', 2 ** 10], ['MB', 2 ** 10], ['s', 3600], ['s', 60]];

/** A label of the value axis, short enough for its margin. */
function axisText(value, unit, top) {
  if (unit === 's') return top >= 7200 ? amount(value / 3600, 'h') : top >= 120 ? amount(value / 60, 'min') : `${value} s`;
  return unit || top < 1e6 ? amount(value, unit) : value.toLocaleString('en', {notation: 'compact', maximumSignificantDigits: 4});
}

/** Round values that hold all between `low` and `high`. */
function valuesOf(low, high, unit) {
  if (unit === 'bool') return [0, 1];
  if (unit === '%' && low >= 0 && high <= 100) return [0, 50, 100];
  // The steps are round in the unit in which they are shown.
  const [, scale = 1] = largerUnits.find(([of, size]) => of === unit && high >= 2 * size) ?? [];
  if (scale > 1) return valuesOf(low / scale, high / scale, '').map((x) => x * scale);
  const bottom = low > 0 && low < high / 2 ? 0 : low;
  const rough = (high - bottom || Math.abs(high) || 1) / 3;
  const size = 10 ** Math.floor(Math.log10(rough));
  const step = size * [1, 2, 5, 10].find((x) => x * size >= rough);
  const first = Math.floor(bottom / step);
  return Array.from({length: Math.max(1, Math.ceil(high / step) - first) + 1}, (_, i) => Number(((first + i) * step).toPrecision(12)));
}

// Where nothing was read the line is interrupted.
function partsOf(points, step) {
  const parts = [];
  points.forEach((x, i) => (i && x.at - points[i - 1].at < 3.5 * step ? parts.at(-1).push(x) : parts.push([x])));
  return parts;
}

const mean = (value, unit) => (unit === 'bool' && value % 1 ? `yes for ${percent(100 * value)} of checks` : amount(value, unit));

function summary(points, name, unit) {
  const average = points.reduce((sum, p) => sum + p.mean * p.count, 0) / points.reduce((sum, p) => sum + p.count, 0);
  if (unit === 'bool') return name === 'up' ? `Uptime ${percent(100 * average)}` : `Yes for ${percent(100 * average)} of checks`;
  return `Min ${amount(Math.min(...points.map((p) => p.min)), unit)} · Avg ${amount(average, unit)} · Max ${amount(Math.max(...points.map((p) => p.max)), unit)}`;
}

function Chart({data, unit, range, reading, zoom, label}) {
  const zone = useZone();
  const place = useRef();
  const [width, setWidth] = useState(0);
  const [moment, setMoment] = useState(null);
  const [start, setStart] = useState(null); // where the pointer went down
  const [begin, end] = range;
  useEffect(() => {
    const fit = new ResizeObserver(([x]) => setWidth(x.contentRect.width));
    fit.observe(place.current);
    moments.add(setMoment);
    return () => {
      fit.disconnect();
      moments.delete(setMoment);
    };
  }, []);
  const points = useMemo(() => data.points.map((x) => ({...x, at: new Date(x.time).getTime() / 1000})), [data]);
  const wide = Math.max(1, width - left - right);
  const x = (time) => left + wide * Math.max(0, time - begin) / (end - begin);
  const values = valuesOf(Math.min(...points.map((p) => p.min)), Math.max(...points.map((p) => p.max)), unit);
  const y = (value) => above + (height - above - below) * (1 - (value - values[0]) / (values.at(-1) - values[0]));
  const {warning, critical} = reading ?? {};
  const drawn = useMemo(() => {
    const line = (list, of) => list.map((p) => `${x(p.at).toFixed(1)},${y(of(p)).toFixed(1)}`).join('L');
    const parts = partsOf(points, data.step);
    const limit = (value, look, name) => typeof value === 'number' && value >= values[0] && value <= values.at(-1) &&
      html`<path class="limit ${look}" d="M${left},${y(value)}h${wide}" /><text class=${look} x=${left + (look === 'bad' ? 4 : 56)} y=${y(value) + (y(value) + 14 > height - below ? -4 : 12)}>${name}</text>`;
    return html`${values.map((v) => html`<path class="grid" d="M${left},${y(v)}h${wide}" />
        <text x=${left - 6} y=${y(v) + 4} text-anchor="end">${axisText(v, unit, values.at(-1))}</text>`)}
      ${timesOf(range, wide / 75, zone).map((t) => html`<path class="grid" d="M${x(t.time)},${above}V${height - below}" />
        <text x=${x(t.time)} y=${height - below + 18} text-anchor="middle">${t.text}</text>
        ${t.date && html`<text x=${x(t.time)} y=${height - below + 32} text-anchor="middle">${t.date}</text>`}`)}
      <path class="spread" d=${parts.map((p) => `M${line(p, (q) => q.max)}L${line([...p].reverse(), (q) => q.min)}Z`).join('')} />
      <path class="mean" d=${parts.map((p) => `M${line(p, (q) => q.mean)}h${p.length > 1 ? 0.1 : 4}`).join('')} />${limit(warning, 'warn', 'warning')}${limit(critical, 'bad', 'critical')}`;
  }, [points, width, begin, end, zone, warning, critical]);

  const near = moment === null ? -1 : points.reduce((best, p, i) => (Math.abs(p.at - moment) < Math.abs(points[best].at - moment) ? i : best), 0);
  const point = points[near];
  const text = point ? `${full(point.at * 1000, zone).replace(/\.\d+/, '')}: ${mean(point.mean, unit)}${
    point.min === point.max || unit === 'bool' ? '' : ` (min ${amount(point.min, unit)}, max ${amount(point.max, unit)})`}` : '';
  const tell = (time) => moments.forEach((f) => f(time));
  const timeAt = (event) => Math.min(end, Math.max(begin, begin + (event.clientX - place.current.getBoundingClientRect().left - left) / wide * (end - begin)));
  const down = (event) => {
    place.current.setPointerCapture(event.pointerId);
    setStart(timeAt(event));
  };
  const up = (event) => {
    const chosen = [start, timeAt(event)].sort((a, b) => a - b);
    setStart(null);
    if (start !== null && x(chosen[1]) - x(chosen[0]) > 5) zoom(...chosen.map((t) => new Date(t * 1000).toISOString()));
  };
  const press = (event) => {
    const step = {ArrowLeft: -1, ArrowRight: 1, PageUp: -10, PageDown: 10}[event.key];
    if (!step) return;
    event.preventDefault();
    tell(points[Math.max(0, Math.min(points.length - 1, (point ? near : points.length) + step))].at);
  };
  return html`<div class="place" ref=${place} tabindex="0" role="slider" aria-label="Time in the history of ${label}" aria-valuemin="0"
      aria-valuemax=${points.length - 1} aria-valuenow=${Math.max(0, near)} aria-valuetext=${text || 'no time selected'} onKeyDown=${press}
      onPointerDown=${down} onPointerUp=${up} onPointerCancel=${() => setStart(null)} onPointerMove=${(e) => tell(timeAt(e))} onPointerLeave=${() => tell(null)}>
      <svg width=${width} height=${height} aria-hidden="true">${width > 0 && drawn}
        ${start !== null && moment !== null && html`<rect class="spread" x=${x(Math.min(start, moment))} width=${Math.abs(x(moment) - x(start))} y=${above} height=${height - above - below} />`}
        ${point && html`<path class="moment" d="M${x(point.at)},${above}V${height - below}" /><circle cx=${x(point.at)} cy=${y(point.mean)} r="3" />`}</svg></div>
    <p class="quiet">${text || ' '}</p>`;
}

const seconds = (text, now) => {
  const found = /^-(\d+)([hd])$/.exec(text);
  return found ? now - found[1] * {h: 3600, d: 86400}[found[2]] : new Date(text).getTime() / 1000;
};

/** `reading`: the newest one, with its thresholds. `detail` follows the title. */
export function Series({resource, name, from, to, reading, detail, path, query}) {
  const found = useData((signal) => get('metrics/series', {resource, name, from, to}, signal), [resource, name, from, to], {every: to ? 0 : 15000});
  const zoom = (begin, end) => go(link(path, {...Object.fromEntries(query), from: begin, to: end}));
  const x = found.data;
  const all = x?.points ?? [];
  const end = x ? new Date(x.to).getTime() / 1000 : 0;
  const first = all.length ? new Date(all[0].time).getTime() / 1000 : end;
  const begin = seconds(from, end);
  const young = !to && end - first < (end - begin) / 3; // a node that has read for some minutes only shows them, not hours of nothing
  const unit = unitOf({name, unit: x?.unit});
  return html`<figure class="chart" aria-label=${`${word(name)} of ${resource}`}><figcaption><strong title=${name}>${word(name)}${detail && ` · ${detail}`}</strong>
      ${reading && html`<span><${Value} of=${{...reading, name}} /></span>`}
      ${all.length > 0 && html`<span class="quiet small end">${summary(all, name, unit)}</span>`}
      ${x?.partial && html`<span class="warn">▲ Partial data: ${x.unreachable_nodes.join(', ')} unreachable</span>`}
      ${x?.full_at && html`<span class="warn">▲ Expected to be full <${Time} value=${x.full_at} /></span>`}</figcaption>
    <${Loaded} of=${found}>${x && (all.length === 0 ? html`<p class="quiet">No data in this range.</p>` :
      html`<${Chart} data=${x} unit=${unit} range=${[young ? Math.min(first, end - 60) : begin, end]} reading=${reading} zoom=${zoom} label=${word(name)} />`)}</${Loaded}></figure>`;
}
