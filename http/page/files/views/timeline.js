// @ts-check
// A waterfall of spans on one time axis. Each row can be expanded; task_timeline.js and workflow_timeline.js supply the rows.
import {plural} from '../core/format.js';
import {toneOf} from '../core/status.js';
import {full, length, useZone} from '../core/time.js';
import {html, Status, useEffect, useRef, useState, useTick} from '../core/ui.js';

/** @import {Child} from '../lib/preact.js' */
/**
 * @typedef {object} Span
 * @property {string} id
 * @property {string} name
 * @property {string} [kind] a tag after the name
 * @property {string} status for the icon and the colour
 * @property {string} [word] replaces the status name
 * @property {number} [ready] when it began to wait for its start; all times are milliseconds since the epoch
 * @property {number} [start] absent if it has not started
 * @property {number} [end] absent if it has not ended
 * @property {boolean} [nested]
 * @property {boolean} [idle] it waits rather than works
 * @property {Child} [note] shown beside the name, without expanding the row
 * @property {() => Child} [detail] rendered while the row is expanded
 */

const edge = 25; // rows at each end of a long timeline that are always shown

/** @type {(time?: string | null) => number | undefined} */
export const timeOf = (time) => (time ? Date.parse(time) : undefined);

/** @type {(span: Span) => boolean} */
const isActive = (span) => span.end === undefined && (span.start ?? span.ready) !== undefined;

/**
 * @param {{span: Span, from: number, to: number, focused: boolean, reveal?: boolean}} props
 */
function Row({span, from, to, focused, reveal}) {
  const zone = useZone();
  const [open, setOpen] = useState(focused);
  const row = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => {
    if (!focused) return;
    setOpen(true);
    const list = row.current?.parentElement;
    if (row.current && list) list.scrollTop = row.current.offsetTop - 100;
    if (reveal) row.current?.scrollIntoView({block: 'nearest'});
  }, [focused]);
  /** @type {(begin: number, end: number, look: string) => Child} */
  const bar = (begin, end, look) => {
    const width = Math.max(0.7, 100 * (end - begin) / (to - from));
    return html`<rect class=${look} x="${Math.min(100 - width, 100 * (begin - from) / (to - from))}%" width="${width}%" height="100%" rx="3" />`;
  };
  const {ready, start, end = to} = span;
  const word = span.word ?? span.status.replace('_', ' ');
  /** @type {(time: number) => string} */
  const at = (time) => full(time, zone);
  return html`<li ref=${row} class=${span.nested ? 'nested' : ''}><details open=${open} onToggle=${(/** @type {{target: HTMLDetailsElement}} */ event) => setOpen(event.target.open)}>
    <summary><span class="clip"><${Status} plain value=${span.status} word=${span.name} /> ${span.kind && html`<span class="tag">${span.kind}</span>`}
        <span class="unseen">${word}</span> <small class="quiet">${span.note}</small></span>
      <svg class=${toneOf(span.status)} aria-hidden="true">${ready !== undefined && bar(ready, start ?? end, 'ready')}${
        start !== undefined && bar(start, end, span.idle ? 'idle' : '')}</svg>
      <small class="number quiet">${start === undefined || start === end ? '' : length(Math.max(0, end - start) / 1000)}</small></summary>
    ${open && html`<div class="detail"><p class="row"><${Status} value=${span.status} word=${word} />
      <small class="quiet">${start !== undefined && at(start)}${start !== undefined && span.end !== undefined && span.end > start && ` to ${at(span.end)}`}</small></p>
      ${span.detail?.()}</div>`}</details></li>`;
}

/**
 * `focus` is the id of the span to expand and scroll to; with `reveal` the page scrolls too. A long timeline shows its two ends, the
 * focused span and the first failures, and the rest on request.
 * @param {{spans: Span[], focus?: string, reveal?: boolean}} props
 */
export function Timeline({spans, focus, reveal}) {
  const zone = useZone();
  const [head, setHead] = useState(edge);
  const active = spans.some(isActive);
  useTick(active ? 1000 : 0);
  const times = spans.flatMap(({ready, start, end}) => [ready, start, end]).filter((time) => time !== undefined);
  const from = times.reduce((a, b) => Math.min(a, b), times[0] ?? 0);
  const to = times.reduce((a, b) => Math.max(a, b), active ? Date.now() : from + 1);
  const failures = new Set(spans.filter((span) => span.status === 'failed').slice(0, edge));
  /** @type {Child[]} */
  const rows = [];
  let hidden = 0;
  spans.forEach((span, i) => {
    if (i >= head && i < spans.length - edge && span.id !== focus && !failures.has(span)) {
      hidden += 1;
      return;
    }
    if (hidden) rows.push(html`<li key="before ${span.id}" class="gap"><button class="plain small" onClick=${() => setHead(head + 200)}>${plural(hidden, 'more row')}</button></li>`);
    hidden = 0;
    rows.push(html`<${Row} key=${span.id} span=${span} from=${from} to=${to} focused=${span.id === focus} reveal=${reveal} />`);
  });
  return html`<div class="timeline">${times.length > 0 && html`<div class="axis quiet" aria-hidden="true"><span>${full(from, zone).slice(0, 19)}</span>
      <span>${[0, 0.5, 1].map((part) => html`<span>${part ? length(part * (to - from) / 1000) : 0}</span>`)}</span></div>`}
    <ol aria-label="Timeline">${rows}</ol></div>`;
}
