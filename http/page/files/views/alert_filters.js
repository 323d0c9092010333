// @ts-check
// The toolbar of the list of alerts. Its parameters in the URL are those of `GET /alerts`.
import {go} from '../core/route.js';
import {SearchBox} from '../core/search.js';
import {useZone} from '../core/time.js';
import {html} from '../core/ui.js';
import {readTime, wallTime} from './inputs.js';
import {Choices, linkWith} from './parts.js';

/** @import {ViewProps} from '../core/types.js' */

export const allStates = 'open,acknowledged,resolved';
const states = [['', 'Active'], ['open', 'Open'], ['acknowledged', 'Acknowledged'], ['resolved', 'Resolved'], [allStates, 'All']];
const periods = [['', 'Any time'], ['-1d', 'Last 24 hours'], ['-7d', 'Last 7 days'], ['dates', 'Date range']];
const dayMs = 86_400_000;

/** By default, active alerts are sorted by severity and past ones by time. @param {URLSearchParams} query */
export const isWorstFirst = (query) => (query.get('worst_first') ?? String(!query.get('state')?.includes('resolved'))) === 'true';

/** The first moment of a date in `zone`, or of a later day. @type {(date: string, zone: string, later?: number) => string} */
function startOfDay(date, zone, later = 0) {
  const day = new Date(Date.parse(date) + later * dayMs).toISOString().slice(0, 10);
  try {
    return readTime(day, 'from', zone);
  } catch { // daylight saving time skips midnight
    return readTime(`${day} 01:00`, 'from', zone);
  }
}

/** @param {ViewProps} props */
export function AlertFilters({path, query}) {
  const zone = useZone();
  const set = (/** @type {object} */ change) => go(linkWith(path, query, {...change, cursor: ''}), {replace: true});
  const [from, to] = [query.get('from') ?? '', query.get('to') ?? ''];
  const period = !to && periods.some(([value]) => value === from) ? from : 'dates';
  const dateOf = (/** @type {number} */ time) => (Number.isNaN(time) ? '' : wallTime(time, zone).slice(0, 10));
  const choose = (/** @type {{target: HTMLSelectElement}} */ {target: {value}}) => set({
    state: query.get('state') || (value && allStates), // a question about the past includes resolved alerts
    ...(value === 'dates' ? {from: startOfDay(dateOf(Date.now()), zone, -7), to: startOfDay(dateOf(Date.now()), zone, 1)} : {from: value, to: ''})});
  /** @type {(name: string, label: string, date: string, later: number) => unknown} */
  const dateField = (name, label, date, later) => html`<input type="date" key=${zone} aria-label=${label} min="2000-01-01" max="2999-12-31" required defaultValue=${date}
    onChange=${(/** @type {{target: HTMLInputElement}} */ {target}) => target.validity.valid && set({[name]: startOfDay(target.value, zone, later)})} />`;
  return html`<div class="toolbar" role="search"><${SearchBox} label="Search alerts" value=${query.get('q') ?? ''} onSearch=${(/** @type {string} */ q) => set({q})} />
    <select aria-label="Period" onChange=${choose}>${periods.map(([value, title]) => html`<option value=${value} selected=${value === period}>${title}</option>`)}</select>
    ${period === 'dates' && html`<span class="row">${dateField('from', 'First day', dateOf(Date.parse(from)), 0)}<span>to</span>${dateField('to', 'Last day', dateOf(Date.parse(to) - 1), 1)}</span>`}
    <select aria-label="Order" onChange=${(/** @type {{target: HTMLSelectElement}} */ {target}) => set({worst_first: target.value})}>${[true, false].map((x) => html`
      <option value=${String(x)} selected=${x === isWorstFirst(query)}>${x ? 'Worst first' : 'Newest first'}</option>`)}</select>
    ${Date.parse(from) >= Date.parse(to) && html`<span class="problem" role="alert">The first day is after the last day.</span>`}
    <${Choices} path=${path} query=${query} name="state" label="State" options=${states} />
    ${['monitor', 'resource_type', 'resource_id'].filter((x) => query.get(x)).map((x) => html`<a class="chip on" title="Remove this filter"
      href=${linkWith(path, query, {[x]: '', cursor: ''})}>${x.replace('_', ' ')}: ${query.get(x)} ✕</a>`)}</div>`;
}
