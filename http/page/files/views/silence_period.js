// @ts-check
// The fields for when a silence applies: the browser's date fields, in the zone that the menu selects, and recurring hours.
import {currentZone, length} from '../core/time.js';
import {Field, html, useState} from '../core/ui.js';
import {readTime, wallTime} from './inputs.js';
import {windowsText, ZoneField} from './parts.js';

/** @import {Silence} from './maintenance.js' */

const hourMs = 3_600_000;
const usualHours = [1, 2, 4, 24, 168];

/**
 * `fields(wrong)` renders the period, `text` describes it, and `read(sent)` returns it. Further time windows of `old` are kept.
 * @param {Partial<Silence>} old
 */
export function usePeriod(old) {
  const [zone] = useState(currentZone);
  const fieldText = (/** @type {string | number} */ time) => wallTime(time, zone).slice(0, 16).replace(' ', 'T');
  const [shown] = useState(() => ({start: fieldText(old.starts_at ?? Date.now()), end: old.ends_at ? fieldText(old.ends_at) : ''}));
  const [recurring, setRecurring] = useState(Boolean(old.hours?.length));
  const [start, setStart] = useState(shown.start);
  // A number is a duration, so the end follows the start until the user enters it.
  const [ending, setEnding] = useState(/** @type {string | number} */ (old.starts_at ? shown.end : 2 * hourMs));
  const [window, ...others] = old.hours ?? [];
  const initial = {days: window?.days.join(', ') ?? '', from: window?.from ?? '02:00', to: window?.to ?? '04:00', time_zone: (window && old.time_zone) || zone};
  const [weekly, setWeekly] = useState(initial); // follows the fields, for the preview
  const follow = (/** @type {{target: HTMLInputElement}} */ {target}) => setWeekly((x) => ({...x, [target.name]: target.value}));
  const isNow = !start || (start === shown.start && !old.starts_at);
  const parse = (/** @type {string} */ text) => {
    try {
      return {time: Date.parse(readTime(text, '', zone)), error: ''};
    } catch (error) {
      return {time: Number.NaN, error: /** @type {Error} */ (error).message};
    }
  };
  const first = parse(start);
  // A duration counts from the later of the start and now.
  const hasBegun = isNow || first.time <= Date.now();
  const begin = hasBegun ? Date.now() : first.time;
  const end = typeof ending === 'string' ? ending : Number.isNaN(begin) ? '' : fieldText(begin + ending);
  const last = parse(end);
  const lasting = typeof ending === 'number' ? ending : last.time - begin;

  // "Now" and a duration from now go by the node's clock. An unchanged time keeps its seconds.
  const read = (/** @type {Record<string, string>} */ sent) => {
    const from = isNow ? undefined : start === shown.start ? old.starts_at : readTime(start, 'starts_at', zone);
    const to = typeof ending === 'string' ? (end === shown.end ? old.ends_at : readTime(end, 'ends_at', zone))
      : from && !hasBegun ? new Date(Date.parse(from) + ending).toISOString() : `+${ending}ms`;
    return {starts_at: from, ends_at: to || null,
      ...(recurring && {time_zone: sent.time_zone, hours: [{days: sent.days.replaceAll(' ', '') || undefined, from: sent.from, to: sent.to}, ...others]})};
  };
  const choose = (/** @type {boolean} */ next) => {
    setRecurring(next);
    if (!next) setWeekly(initial);
    // The end of a single maintenance would also end the series.
    if (next ? typeof ending === 'number' || !recurring && !old.hours?.length && ending === shown.end : !(lasting > 0)) setEnding(next ? '' : 2 * hourMs);
  };
  /** @type {(set: (text: string) => void) => (event: {target: HTMLInputElement}) => void} */
  const typed = (set) => (event) => set(event.target.value);
  const fields = (/** @type {(name: string) => string} */ wrong) => html`
    <div class="chips" role="group" aria-label="Timing">${[false, true].map((x) => html`
      <button type="button" class="chip" aria-pressed=${x === recurring} onClick=${() => choose(x)}>${x ? 'Recurring' : 'One time'}</button>`)}
      ${!recurring && html`<span class="quiet small end" title="The menu selects the time zone">${zone}</span>`}</div>
    ${recurring && html`<div class="pair" onInput=${follow}><${Field} name="Days" hint="Such as mon-fri, sun. Empty: every day" error=${wrong('hours')}>
        <input name="days" defaultValue=${initial.days} /></${Field}>
      <${ZoneField} value=${initial.time_zone} hint="For the recurring days and hours" error=${wrong('time_zone')} />
      <${Field} name="From"><input name="from" type="time" required defaultValue=${initial.from} /></${Field}>
      <${Field} name="To"><input name="to" type="time" required defaultValue=${initial.to} /></${Field}></div>
      ${others.length > 0 && html`<p class="quiet small">Also applies ${windowsText(others, weekly.time_zone)}. Change these hours with the command line or the API.</p>`}`}
    <div class="pair"><${Field} name="Starts" hint=${recurring && `In ${zone}`} error=${wrong('starts_at') || first.error}>
        <input name="starts_at" type="datetime-local" max="9999-12-31T23:59" value=${start} onInput=${typed(setStart)} /></${Field}>
      <${Field} name="Ends" hint=${recurring && `In ${zone}. Empty: never`} error=${wrong('ends_at') || last.error}>
        <input name="ends_at" type="datetime-local" max="9999-12-31T23:59" required=${!recurring && !first.error} value=${end} onInput=${typed(setEnding)} /></${Field}></div>
    ${!recurring && html`<div class="chips" role="group" aria-label="Duration">${usualHours.map((hours) => html`
      <button type="button" class="chip" aria-pressed=${lasting === hours * hourMs} onClick=${() => setEnding(hours * hourMs)}>${length(hours * 3600)}</button>`)}</div>`}`;
  const hoursText = windowsText([{...weekly, days: weekly.days.trim() ? [weekly.days] : []}, ...others], weekly.time_zone);
  const text = first.error || last.error ? '' : `${recurring ? `Repeats ${hoursText}, from` : 'From'} ${isNow ? 'now' : start.replace('T', ' ')}${end ? ` until ${end.replace('T', ' ')}` : ' on'}${
    !recurring && lasting >= 60_000 ? ` (${length(Math.round(lasting / 60_000) * 60)}${hasBegun && !isNow ? ' from now' : ''})` : ''}.`;
  return {fields, text, read};
}
