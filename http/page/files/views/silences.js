// @ts-check
// Silences, which suppress the notifications of matching alerts.
import {get, post, remove} from '../core/api.js';
import {Empty, Panel} from '../core/layout.js';
import {useMay} from '../core/me.js';
import {link} from '../core/route.js';
import {currentZone, useZone} from '../core/time.js';
import {Action, Field, html, Loaded, say, Status, Table, useData, useState} from '../core/ui.js';
import {apiPath, Editor} from './editor.js';
import {useForm} from './form.js';
import {fieldError, readDuration, readTime, wallTime} from './inputs.js';
import {Show, Submit, windowsText, ZoneField} from './parts.js';

/**
 * @typedef {{days: string[], from: string, to: string}} Hours
 * @typedef {Partial<Record<typeof matchers[number][0], string | null>>} Matchers
 * @typedef {Matchers & {name: string, active: boolean, reason: string, by: string | null, starts_at: string, ends_at: string | null,
 *   hours: Hours[], time_zone: string, matches?: {count: number}}} Silence
 */

const kind = {noun: 'silence', title: 'Silences', list: ['health', 'silences'], listOnly: true};
const matchers = /** @type {const} */ ([['monitor', 'Monitor'], ['resource_type', 'Resource type'], ['resource_id', 'Resource'], ['metric', 'Metric'], ['node', 'Node']]);

/** The pattern for schedules that the silence has in `resource_id`; empty if it has none. @param {Matchers} x */
const scheduleOf = (x) => (x.resource_type === 'schedule' && x.resource_id) || '';

/** @param {Matchers} x */
const scopeText = (x) => [scheduleOf(x) && `Schedule: ${scheduleOf(x)}`,
  ...matchers.map(([name, title]) => x[name] && !(scheduleOf(x) && name.startsWith('resource_')) && `${title}: ${x[name]}`)].filter(Boolean).join(', ');

/**
 * A duration as the start counts from now, and as the end from the start, if that is still to come.
 * @param {{start: string, end: string}} text as it was typed
 * @param {{start: string, end: string}} shown the times of `old`
 * @param {Partial<Silence>} old
 * @param {string} zone
 */
function readPeriod(text, shown, old, zone) {
  const [delay, lasting] = [readDuration(text.start), readDuration(text.end)];
  const start = text.start === shown.start ? old.starts_at : delay === null ? readTime(text.start, 'starts_at', zone) || undefined : `+${delay}ms`;
  if (text.end === shown.end || lasting === null)
    return {starts_at: start, ends_at: text.end === shown.end ? old.ends_at : readTime(text.end, 'ends_at', zone) || null};
  const later = delay === null && start && Date.parse(start) > Date.now();
  return {starts_at: start, ends_at: later ? new Date(Date.parse(start) + lasting).toISOString() : `+${(delay ?? 0) + lasting}ms`};
}

/**
 * `fields(wrong)` renders a silence, and `read(sent)` returns it. Further time windows of `old` are kept.
 * @param {Partial<Silence>} old
 */
function useSilence(old) {
  const [recurring, setRecurring] = useState(Boolean(old.hours?.length));
  const [zone] = useState(currentZone);
  const [window, ...others] = old.hours ?? [];
  const shown = {start: old.starts_at ? wallTime(old.starts_at, zone) : '', end: old.ends_at ? wallTime(old.ends_at, zone) : ''};
  const patterns = scheduleOf(old) ? {...old, resource_type: '', resource_id: ''} : old;
  const read = (/** @type {Record<string, string>} */ sent) => {
    if (sent.schedule && (sent.monitor || sent.resource_type || sent.resource_id || sent.metric))
      throw fieldError('schedule', 'A schedule has no monitor, resource or metric. Clear those fields, or create a second silence for them.');
    return {
      ...Object.fromEntries(matchers.map(([name]) => [name, sent[name] || null])), reason: sent.reason,
      ...(sent.schedule && {resource_type: 'schedule', resource_id: sent.schedule}),
      ...readPeriod({start: sent.starts_at.trim(), end: sent.ends_at.trim()}, shown, old, zone),
      ...(recurring && {time_zone: sent.time_zone, hours: [{days: sent.days.replaceAll(' ', '') || undefined, from: sent.from, to: sent.to}, ...others]}),
    };
  };
  const fields = (/** @type {(name: string) => string} */ wrong) => html`
    <p class="quiet">Matching alerts still appear, but send no notifications. An empty field matches everything, and * is a wildcard.</p>
    <div class="pair">${[matchers[0], /** @type {const} */ (['schedule', 'Schedule']), ...matchers.slice(1)].map(([name, title]) => html`
      <${Field} name=${title} error=${wrong(name)}><input name=${name} defaultValue=${name === 'schedule' ? scheduleOf(old) : patterns[name]} /></${Field}>`)}</div>
    <div class="chips" role="group" aria-label="Timing">${[false, true].map((x) => html`
      <button type="button" class="chip" aria-pressed=${x === recurring} onClick=${() => setRecurring(x)}>${x ? 'Recurring' : 'One time'}</button>`)}</div>
    ${recurring && html`<div class="pair"><${Field} name="Days" hint="Such as mon-fri, sun. Empty: every day" error=${wrong('hours')}>
        <input name="days" defaultValue=${window?.days.join(', ')} /></${Field}>
      <${ZoneField} value=${window ? old.time_zone : zone} error=${wrong('time_zone')} />
      <${Field} name="From"><input name="from" type="time" required defaultValue=${window?.from ?? '02:00'} /></${Field}>
      <${Field} name="To"><input name="to" type="time" required defaultValue=${window?.to ?? '04:00'} /></${Field}></div>`}
    <div class="pair"><${Field} name="Starts" hint=${`After a delay such as 3h, or at 2030-06-01 10:00 (${zone})`} error=${wrong('starts_at')}>
      <input name="starts_at" placeholder="Now" autocomplete="off" defaultValue=${shown.start} /></${Field}>
    <${Field} key=${recurring} name="Ends" hint="After a duration such as 2h, or at 2030-06-01 12:00" error=${wrong('ends_at')}>
      <input name="ends_at" required=${!recurring} placeholder=${recurring ? 'Never' : ''} defaultValue=${shown.end || (recurring ? '' : '2h')} /></${Field}>
    <${Field} name="Reason" error=${wrong('reason')}><input name="reason" required autocomplete="off" defaultValue=${old.reason} /></${Field}></div>`;
  return {read, fields};
}

/**
 * For a dialog. The node names the silence, so it cannot replace another.
 * @param {{first?: Matchers, done: () => void}} props
 */
export function NewSilence({first = {}, done}) {
  const silence = useSilence(first);
  const form = useForm(async (/** @type {Record<string, string>} */ sent) => {
    /** @type {Silence & {warnings?: string[]}} */
    const made = await post('silences', silence.read(sent));
    const advice = sent.monitor ? ' A schedule needs its name in the Schedule field.' : '';
    if (!made.warnings) say(scopeText(made) ? 'Silence created' : 'Silence created for all alerts');
    else say(`Silence created, but ${made.matches?.count ? 'it leaves out a schedule or resource with a matching name' : 'it matches nothing now'}.${advice}`, true);
    done();
  });
  return html`<form class="editor" onSubmit=${form.submit}>${silence.fields(form.wrong)}${form.problem}
    <p class="row"><button class="main" disabled=${form.busy}>Create silence</button><button type="button" onClick=${done}>Cancel</button></p></form>`;
}

/** @param {{old: Silence, save: (name: string, body: object) => Promise<void>, back: string}} props */
function SilenceForm({old, save, back}) {
  const silence = useSilence(old);
  const form = useForm((/** @type {Record<string, string>} */ sent) => save(old.name, silence.read(sent)));
  return html`<form class="editor stack" onSubmit=${form.submit}><${Panel} title="Silence">${silence.fields(form.wrong)}</${Panel}>
    <${Submit} form=${form} back=${back} label="Save" /></form>`;
}

/** @param {{name: string}} props */
export const SilenceEditor = ({name}) => html`<${Editor} kind=${kind} name=${name} form=${SilenceForm} />`;

/** @param {Silence} x */
const hasExpired = (x) => !x.active && x.ends_at !== null && Date.parse(x.ends_at) <= Date.now();

/** @param {Silence} x */
const stateOf = (x) => (x.active ? ['paused', 'active'] : hasExpired(x) ? ['skipped', 'expired'] : ['queued', 'scheduled']);

export function Silences() {
  const found = useData((signal) => get('silences', {matches: true}, signal), [], {every: 30000});
  const may = useMay('operator');
  const zone = useZone();
  const end = (/** @type {Silence} */ x) => async () => {
    await remove(apiPath(kind, x.name));
    say('Silence deleted');
    found.reload();
  };
  const dateAndTime = (/** @type {string} */ time) => { // a narrow column breaks only between the two
    const text = wallTime(time, zone);
    return html`<time>${text.slice(0, 10)}</time>${text.slice(10, 16)}`;
  };
  /** @type {import('../core/table.js').Column<Silence>[]} */
  const columns = [
    {name: 'Matches', of: (x) => html`${scopeText(x) || 'All alerts'} ${x.matches?.count === 0 && !hasExpired(x) && html`<${Status} value="warning" word="matches nothing" />`}`},
    {name: 'State', class: 'bare', sort: (x) => stateOf(x)[1], of: (x) => html`<${Status} value=${stateOf(x)[0]} word=${stateOf(x)[1]} />`},
    {name: 'Repeats', of: (x) => (x.hours.length ? windowsText(x.hours, x.time_zone) : '')},
    {name: 'Starts', class: 'tight', sort: (x) => x.starts_at, of: (x) => dateAndTime(x.starts_at)},
    {name: 'Ends', class: 'tight', sort: (x) => x.ends_at, of: (x) => (x.ends_at ? dateAndTime(x.ends_at) : 'Never')},
    {name: 'Reason', class: 'wide', of: (x) => `${x.reason}${x.by ? ` (${x.by})` : ''}`},
  ];
  if (may) columns.push({name: 'Actions', class: 'actions', of: (x) => html`<span class="row"><a class="button" href=${link([...kind.list, x.name])}>Edit</a>
    <${Action} class="danger" act=${end(x)} ask=${{text: 'Delete this silence?', detail: 'Open alerts that were not delivered yet send their notifications.', yes: 'Delete'}}>Delete</${Action}></span>`});
  const form = (/** @type {() => void} */ close) => html`<${NewSilence} done=${() => {
    close();
    found.reload();
  }} />`;
  return html`${may && html`<div class="toolbar"><${Show} class="main end" button="New silence">${form}</${Show}></div>`}
    <${Loaded} of=${found}><${Table} label="Silences" columns=${columns} limit=${50} sort=${{by: 'State'}}
      rows=${(found.data?.silences ?? []).map((/** @type {Silence} */ x) => ({...x, id: x.name}))}
      none=${html`<${Empty} title="No silences">A silence suppresses notifications, for example during maintenance.</${Empty}>`} /></${Loaded}>`;
}
