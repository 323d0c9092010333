// @ts-check
// Small SVG charts. Geometry is set through attributes, because the Content-Security-Policy forbids inline styles.
import {html, useEffect, useRef, useState} from '../lib/preact.js';
import {compact} from './format.js';
import {toneOf} from './status.js';
import {full, useZone} from './time.js';

/** @import {Tone} from './status.js' */
/** @typedef {(number | null)[]} Values Evenly spaced; null is a gap. */
/** @typedef {(value: number) => number} Scale */

/** @type {(values: Values) => number[]} */
const known = (values) => values.filter((value) => value !== null);

/**
 * A line with the area below it, interrupted at gaps.
 * @param {Values} values
 * @param {Scale} x of an index
 * @param {Scale} y of a value
 * @param {number} bottom
 */
function lineOf(values, x, y, bottom) {
  let line = '';
  let area = '';
  values.forEach((value, i) => {
    if (value === null) return;
    const point = `${x(i).toFixed(1)},${y(value).toFixed(1)}`;
    const first = (values[i - 1] ?? null) === null;
    line += first ? `M${point}h0` : `L${point}`;
    area += `${first ? `M${x(i).toFixed(1)},${bottom}` : ''}L${point}${(values[i + 1] ?? null) === null ? `V${bottom}z` : ''}`;
  });
  return html`<path class="area" d=${area} /><path class="line" d=${line} />`;
}

/**
 * One bar for each positive value, at least 2 px high.
 * @param {Values} values
 * @param {Scale} x of an index: the middle of its bar
 * @param {Scale} y of a value
 * @param {number} bottom
 * @param {number} pitch from one bar to the next
 */
function barsOf(values, x, y, bottom, pitch) {
  const width = Math.max(1, pitch * 0.75);
  return html`<path class="bars" d=${values.map((value, i) =>
    (value ? `M${(x(i) - width / 2).toFixed(1)},${bottom}V${Math.min(y(value), bottom - 2).toFixed(1)}h${width.toFixed(1)}V${bottom}z` : '')).join('')} />`;
}

/**
 * A trend without axes. The scale spans `min` to `max`: by default the range of the values, and from 0 for bars.
 * @param {{values: Values, label: string, tone?: Tone, bars?: boolean, min?: number, max?: number}} props
 */
export function Sparkline({values, label, tone = 'busy', bars, min = bars ? 0 : Math.min(...known(values)), max = Math.max(...known(values))}) {
  const pitch = 96 / values.length;
  /** @type {Scale} */
  const x = (i) => (i + 0.5) * pitch;
  /** @type {Scale} */
  const y = (value) => 22 - 20 * (max > min ? (value - min) / (max - min) : value && 0.5);
  return html`<svg class="sparkline ${tone}" viewBox="0 0 96 24" role="img" aria-label=${label}><title>${label}</title>
    <rect class="base" y="23" width="96" height="1" />${bars ? barsOf(values, x, y, 24, pitch) : lineOf(values, x, y, 23)}</svg>`;
}

/**
 * A row of outcomes, oldest first: the checks of a monitor or the runs of a schedule. Anything but a success is drawn taller, so
 * colour is not the only signal. The links are for the pointer; offer the same targets in a list.
 * @param {{items: {status: string, title?: string, href?: string}[], slots?: number, label: string}} props
 */
export function Strip({items, slots = items.length, label}) {
  const shown = items.slice(Math.max(0, items.length - slots));
  /** @type {(_: unknown, i: number) => unknown} */
  const slot = (_, i) => {
    const item = shown[i - slots + shown.length];
    const tone = item ? toneOf(item.status) : 'none';
    const inset = tone === 'bad' || tone === 'warn' ? 0 : 3;
    const bar = html`<rect class=${tone} x=${i * 8} y=${inset} width="5.5" height=${22 - 2 * inset} rx="2.5">${item?.title && html`<title>${item.title}</title>`}</rect>`;
    return item?.href ? html`<a href=${item.href} tabindex="-1" aria-hidden="true">${bar}</a>` : bar;
  };
  return html`<span role="img" aria-label=${label}><svg class="strip" width=${slots * 8} viewBox="0 0 ${slots * 8} 22" preserveAspectRatio="none"
    aria-hidden="true">${Array.from({length: slots}, slot)}</svg></span>`;
}

/** @param {{value: number, max?: number, tone?: Tone, label: string}} props */
export function Meter({value, max = 100, tone = 'busy', label}) {
  return html`<svg class="meter ${tone}" role="img" aria-label=${label}><rect class="track" width="100%" height="100%" />
    <rect width="${max > 0 ? Math.max(0, Math.min(100, 100 * value / max)) : 0}%" height="100%" /></svg>`;
}

/** The smallest round number that is at least `value` and has an integer half. @type {Scale} */
function roundUp(value) {
  const power = 10 ** Math.floor(Math.log10(Math.max(1, value)));
  return power * ([1, 2, 4, 6, 8].find((factor) => factor * power >= Math.max(2, value)) ?? 10);
}

const [chartHeight, plotLeft, plotTop, plotBottom] = [124, 42, 8, 104];

/**
 * Series over evenly spaced times, on an axis from 0. The pointer and the arrow keys select a time.
 * @param {object} props
 * @param {number[]} props.times milliseconds since the epoch
 * @param {{name: string, tone: Tone, values: Values}[]} props.series
 * @param {(value: number) => string} [props.format]
 * @param {Scale} [props.ceiling] the top of the axis for the largest value
 * @param {boolean} [props.bars]
 * @param {string} props.label
 */
export function TimeChart({times, series, format = compact, ceiling = roundUp, bars, label}) {
  const zone = useZone();
  const place = useRef(/** @type {HTMLElement | null} */ (null));
  const [width, setWidth] = useState(0);
  const [selected, select] = useState(-1);
  useEffect(() => {
    const observer = new ResizeObserver(([entry]) => setWidth(entry.contentRect.width));
    if (place.current) observer.observe(place.current);
    return () => observer.disconnect();
  }, []);
  const last = times.length - 1;
  const top = ceiling(Math.max(0, ...series.flatMap(({values}) => known(values))));
  const pitch = (width - plotLeft) / times.length;
  /** @type {Scale} */
  const x = (i) => plotLeft + (i + 0.5) * pitch;
  /** @type {Scale} */
  const y = (value) => plotBottom - (plotBottom - plotTop) * value / top;
  const span = times[last] - times[0];
  const withSeconds = span < 300_000;
  const ticks = Object.entries({start: 0, ...(!withSeconds || width > 300) && {middle: Math.floor(last / 2)}, end: last});
  /** @type {(i: number) => string} */
  const tick = (i) => full(times[i], zone).slice(...(span > 2 * 86_400_000 ? [5, 10] : [11, withSeconds ? 19 : 16]));
  const readout = selected < 0 || selected > last ? '' : `${full(times[selected], zone).slice(5, 19)} · ${series.map(({name, values}) => {
    const value = values[selected];
    return value === null ? 'no data' : `${format(value)} ${name}`;
  }).join(', ')}`;
  /** @type {(i: number) => void} */
  const move = (i) => select(Math.max(0, Math.min(last, i)));
  /** @param {KeyboardEvent} event */
  const press = (event) => {
    if (event.key !== 'ArrowLeft' && event.key !== 'ArrowRight') return;
    event.preventDefault();
    move(selected < 0 ? last : selected + (event.key === 'ArrowLeft' ? -1 : 1));
  };
  /** @param {PointerEvent} event */
  const point = (event) => move(Math.floor((event.clientX - (place.current?.getBoundingClientRect().left ?? 0) - plotLeft) / pitch));
  return html`<div class="time-chart" ref=${place} tabindex="0" role="slider" aria-label=${label} aria-valuemin="0" aria-valuemax=${last}
      aria-valuenow=${Math.max(0, selected)} aria-valuetext=${readout || 'no time selected'}
      onKeyDown=${press} onPointerMove=${point} onPointerLeave=${() => select(-1)} onBlur=${() => select(-1)}>
    <svg height=${chartHeight} aria-hidden="true">${width > 0 && html`
      ${[0, top / 2, top].map((value) => html`<path class="grid" d="M${plotLeft},${y(value) + 0.5}H${width}" />
        <text x=${plotLeft - 6} y=${y(value) + 4} text-anchor="end">${value ? format(value) : 0}</text>`)}
      ${ticks.map(([anchor, i]) => html`<text x=${x(i)} y=${chartHeight - 4} text-anchor=${anchor}>${tick(i)}</text>`)}
      ${series.map(({tone, values}) => html`<g class=${tone}>${bars ? barsOf(values, x, y, plotBottom, pitch) : lineOf(values, x, y, plotBottom)}</g>`)}
      ${readout && html`<path class="cursor" d="M${x(selected)},${plotTop}V${plotBottom}" />`}`}</svg>
    <p aria-hidden="true">${readout}</p></div>`;
}
