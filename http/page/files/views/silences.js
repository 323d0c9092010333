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
import {readTime, wallTime} from './inputs.js';
import {Show, Submit, windowsText, ZoneField} from './parts.js';

/**
 * @typedef {{days: string[], from: string, to: string}} Hours
 * @typedef {Partial<Record<typeof matchers[number][0], string | null>>} Matchers
 * @typedef {Matchers & {name: string, active: boolean, reason: string, by: string | null, starts_at: string, ends_at: string | null,
 *   hours: Hours[], time_zone: string}} Silence
 */

const kind = {noun: 'silence', title: 'Silences', list: ['health', 'silences'], listOnly: true};
const matchers = /** @type {const} */ ([['monitor', 'Monitor'], ['resource_type', 'Resource type'], ['resource_id', 'Resource'], ['metric', 'Metric'], ['node', 'Node']]);

/**
 * `fields(wrong)` renders a silence, and `read(sent)` returns it. Further time windows of `old` are kept.
 * @param {Partial<Silence>} old
 */
function useSilence(old) {
  const [recurring, setRecurring] = useState(Boolean(old.hours?.length));
  const [zone] = useState(currentZone);
  const [window, ...others] = old.hours ?? [];
  const end = old.ends_at ? wallTime(old.ends_at, zone) : '';
  const read = (/** @type {Record<string, string>} */ sent) => {
    const until = sent.ends_at.trim();
    return {
      ...Object.fromEntries(matchers.map(([name]) => [name, sent[name] || null])), reason: sent.reason, starts_at: old.starts_at,
      ends_at: until === end ? old.ends_at : readTime(/^\d[\d.]*[a-z]/.test(until) ? `+${until}` : until, 'ends_at', zone) || null,
      ...(recurring && {time_zone: sent.time_zone, hours: [{days: sent.days.replaceAll(' ', '') || undefined, from: sent.from, to: sent.to}, ...others]}),
    };
  };
  const fields = (/** @type {(name: string) => string} */ wrong) => html`
    <p class="quiet">Matching alerts still appear, but send no notifications. An empty field matches everything, and * is a wildcard.</p>
    <div class="pair">${matchers.map(([name, title]) => html`<${Field} name=${title} error=${wrong(name)}><input name=${name} defaultValue=${old[name]} /></${Field}>`)}</div>
    <div class="chips" role="group" aria-label="Timing">${[false, true].map((x) => html`
      <button type="button" class="chip" aria-pressed=${x === recurring} onClick=${() => setRecurring(x)}>${x ? 'Recurring' : 'One time'}</button>`)}</div>
    ${recurring && html`<div class="pair"><${Field} name="Days" hint="Such as mon-fri, sun. Empty: every day" error=${wrong('hours')}>
        <input name="days" defaultValue=${window?.days.join(', ')} /></${Field}>
      <${ZoneField} value=${window ? old.time_zone : zone} error=${wrong('time_zone')} />
      <${Field} name="From"><input name="from" type="time" required defaultValue=${window?.from ?? '02:00'} /></${Field}>
      <${Field} name="To"><input name="to" type="time" required defaultValue=${window?.to ?? '04:00'} /></${Field}></div>`}
    <div class="pair"><${Field} key=${recurring} name="Ends" hint=${`After a duration such as 2h, or at 2030-06-01 12:00 (${zone})`} error=${wrong('ends_at')}>
      <input name="ends_at" required=${!recurring} placeholder=${recurring ? 'Never' : ''} defaultValue=${end || (recurring ? '' : '2h')} /></${Field}>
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
    await post('silences', silence.read(sent));
    say('Silence created');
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
  const found = useData((signal) => get('silences', {}, signal), [], {every: 30000});
  const may = useMay('operator');
  const zone = useZone();
  const end = (/** @type {Silence} */ x) => async () => {
    await remove(apiPath(kind, x.name));
    say('Silence deleted');
    found.reload();
  };
  /** @type {import('../core/table.js').Column<Silence>[]} */
  const columns = [
    {name: 'Matches', of: (x) => matchers.filter(([name]) => x[name]).map(([name, title]) => `${title}: ${x[name]}`).join(', ') || 'All alerts'},
    {name: 'State', class: 'bare', sort: (x) => stateOf(x)[1], of: (x) => html`<${Status} value=${stateOf(x)[0]} word=${stateOf(x)[1]} />`},
    {name: 'Repeats', of: (x) => (x.hours.length ? windowsText(x.hours, x.time_zone) : '')},
    {name: 'Ends', class: 'tight', sort: (x) => x.ends_at, of: (x) => (x.ends_at ? wallTime(x.ends_at, zone).slice(0, 16) : 'Never')},
    {name: 'Reason', class: 'wide', of: (x) => `${x.reason}${x.by ? ` (${x.by})` : ''}`},
  ];
  if (may) columns.push({name: 'Actions', class: 'actions', of: (x) => html`<span class="row"><a class="button" href=${link([...kind.list, x.name])}>Edit</a>
    <${Action} class="danger" act=${end(x)} ask=${{text: 'Delete this silence?', detail: 'Alerts that are still open send their notifications.', yes: 'Delete'}}>Delete</${Action}></span>`});
  const form = (/** @type {() => void} */ close) => html`<${NewSilence} done=${() => {
    close();
    found.reload();
  }} />`;
  return html`${may && html`<div class="toolbar"><${Show} class="main end" button="New silence">${form}</${Show}></div>`}
    <${Loaded} of=${found}><${Table} label="Silences" columns=${columns} limit=${50} sort=${{by: 'State'}}
      rows=${(found.data?.silences ?? []).map((/** @type {Silence} */ x) => ({...x, id: x.name}))}
      none=${html`<${Empty} title="No silences">A silence suppresses notifications, for example during maintenance.</${Empty}>`} /></${Loaded}>`;
}
