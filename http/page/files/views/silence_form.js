// @ts-check
// The forms that create and change silences. They show what will be silenced before it is saved.
import {post, put} from '../core/api.js';
import {count, plural} from '../core/format.js';
import {Notice, Panel} from '../core/layout.js';
import {Field, html, say, useData, useEffect, useState} from '../core/ui.js';
import {useForm} from './form.js';
import {fieldError} from './inputs.js';
import {matchers, nameOf, narrowingOf, saveMaintenance, scheduleOf, scopeText, targetOf, targetsText} from './maintenance.js';
import {Submit} from './parts.js';
import {usePeriod} from './silence_period.js';
import {Picker} from './silence_picker.js';

/** @import {Matchers, Silence, Target} from './maintenance.js' */
/** @typedef {Matchers & {schedule?: string}} Patterns as in the form, which has a field for schedules */

const typingPauseMs = 250;
const mostNamed = 20;
const patternFields = [matchers[0], /** @type {const} */ (['schedule', 'Schedule']), ...matchers.slice(1)];

/** @type {(names: string[], total: number) => string} */
const namesText = (names, total) => `${names.slice(0, mostNamed).join(', ')}${total > mostNamed ? ` and ${count(total - mostNamed)} more` : ''}`;

/** @type {(x: Patterns) => Matchers} */
const matchersOf = (x) => ({...Object.fromEntries(matchers.map(([name]) => [name, x[name] || null])), ...(x.schedule && {resource_type: 'schedule', resource_id: x.schedule})});

/**
 * `fields(wrong, hasTargets)` renders the patterns. Picked targets take the place of the first two.
 * @param {Matchers} old
 */
function usePatterns(old) {
  const [typed, setTyped] = useState(/** @type {Patterns} */ (scheduleOf(old) ? {...old, schedule: scheduleOf(old), resource_type: '', resource_id: ''} : old));
  /** @type {(wrong: (name: string) => string, hasTargets?: boolean) => unknown} */
  const fields = (wrong, hasTargets) => html`<p class="quiet small">${hasTargets ? 'Patterns narrow what you have selected. ' : ''}An empty field matches everything, and * is a wildcard.</p>
    <div class="pair">${patternFields.slice(hasTargets ? 2 : 0).map(([name, title]) => html`<${Field} key=${name} name=${title} error=${wrong(name)}>
      <input name=${name} value=${typed[name] ?? ''} onInput=${(/** @type {{target: HTMLInputElement}} */ event) => setTyped((x) => ({...x, [name]: event.target.value}))} /></${Field}>`)}</div>`;
  const check = () => {
    if (typed.schedule && (typed.monitor || typed.resource_type || typed.resource_id || typed.metric))
      throw fieldError('schedule', 'A schedule has no monitor, resource or metric. Clear those fields, or create a second silence for them.');
  };
  return {fields, check, scope: matchersOf(typed), narrowing: matchersOf({...typed, monitor: '', schedule: ''})};
}

/** What the node finds for these patterns. @param {{scope: Matchers, when: string}} props */
function PatternPreview({scope, when}) {
  const text = scopeText(scope);
  const [asked, ask] = useState({scope, text});
  useEffect(() => {
    const timer = setTimeout(() => ask({scope, text}), typingPauseMs);
    return () => clearTimeout(timer);
  }, [text]);
  const found = useData(async () => {
    /** @type {Silence} */
    const draft = await put('silences/draft', {...asked.scope, reason: 'preview', ends_at: '+1h'}, {dry_run: true});
    return {text: asked.text, matches: draft.matches};
  }, [asked.text]);
  const isCurrent = found.data?.text === text;
  const matches = isCurrent ? found.data?.matches : undefined;
  const now = !matches ? (isCurrent || found.error ? 'The matches could not be read.' : 'Finding the matches…')
    : matches.count ? `Silences ${namesText(matches.first.map((x) => x.name), matches.count)}.` : 'Nothing matches now.';
  return html`<${Notice} tone=${matches?.count === 0 ? 'warn' : 'busy'} label="Preview" role="status">
    <p><b>${text ? now : 'Silences all alerts.'}</b>${text && ` It applies to every alert with ${text}.`}</p><p>${when}</p></${Notice}>`;
}

/** @param {{targets: Target[], narrowing: Matchers, when: string}} props */
const TargetPreview = ({targets, narrowing, when}) => html`<${Notice} tone=${targets.length ? 'busy' : 'quiet'} label="Preview" role="status">${targets.length ? html`
  <p><b>Silences ${targetsText(targets)}:</b> ${namesText(targets.map(nameOf), targets.length)}.${scopeText(narrowing) && ` Only alerts with ${scopeText(narrowing)}.`}</p><p>${when}</p>`
  : html`<p>Nothing is selected yet.</p>`}</${Notice}>`;

/** @param {{value?: string, error: string}} props */
const Reason = ({value, error}) => html`<${Field} name="Reason" hint="Begin it with public: to show it on the status page" error=${error}>
  <input name="reason" required autocomplete="off" defaultValue=${value} /></${Field}>`;

/**
 * For a dialog. It starts with the patterns `first`, with the picked `target`, or with the stored `group`, which it then changes.
 * The node names new silences, so they cannot replace others.
 * @param {{first?: Matchers, target?: Target, group?: Silence[], done: () => void}} props
 */
export function SilenceDialog({first, target, group, done}) {
  const [saved] = useState(() => new Map(group?.map((x) => [/** @type {Target} */ (targetOf(x)), x])));
  const [old] = useState(/** @type {Partial<Silence>} */ (group?.[0] ?? {}));
  const [picked, setPicked] = useState(() => new Set(target ? [target] : saved.keys()));
  const [isAll, setAll] = useState(false);
  const patterns = usePatterns(first ?? narrowingOf(old));
  const period = usePeriod(old);
  const targets = isAll ? [] : [...picked];
  const usesPatterns = saved.size === 0 && targets.length === 0 && (isAll || Boolean(first || scopeText(patterns.scope)));
  const form = useForm(async (/** @type {Record<string, string>} */ sent) => {
    const common = {reason: sent.reason, ...period.read(sent)};
    if (usesPatterns) {
      patterns.check();
      /** @type {Silence} */
      const made = await post('silences', {...patterns.scope, ...common});
      const advice = made.monitor ? ' A schedule needs its name in the Schedule field.' : '';
      if (!made.warnings) say(scopeText(made) ? 'Silence created' : 'Silence created for all alerts');
      else say(`Silence created, but ${made.matches?.count ? 'it leaves out a schedule or resource with a matching name' : 'it matches nothing now'}.${advice}`, true);
    } else {
      const {resource_type: type, resource_id: id, metric} = patterns.narrowing;
      if (targets.length === 0) throw fieldError('targets', 'Select a monitor, a schedule or a tag.');
      if ((type || id || metric) && targets.some((x) => x.startsWith('schedule/')))
        throw fieldError('targets', 'A schedule has no resource or metric. Clear those fields under Advanced, or deselect the schedules.');
      await saveMaintenance(targets, {...patterns.narrowing, ...common}, saved);
      say(`Silence ${group ? 'saved' : 'created'} for ${targetsText(targets)}`);
    }
    done();
  });
  return html`<form class="editor" onSubmit=${form.submit}><p class="quiet">Alerts still appear, but notify nobody.</p>
    ${!first && html`<${Picker} picked=${picked} onPick=${setPicked} isAll=${isAll} onAll=${setAll} error=${form.wrong('targets')} />`}
    ${period.fields(form.wrong)}<${Reason} value=${old.reason} error=${form.wrong('reason')} />
    <details open=${Boolean(scopeText(narrowingOf(old)))}><summary>Advanced</summary>${patterns.fields(form.wrong, targets.length > 0)}</details>
    ${usesPatterns ? html`<${PatternPreview} scope=${patterns.scope} when=${period.text} />`
      : html`<${TargetPreview} targets=${targets} narrowing=${patterns.narrowing} when=${period.text} />`}${form.problem}
    <p class="row"><button class="main" disabled=${form.busy} aria-busy=${form.busy}>${form.busy && targets.length > mostNamed ? `Saving ${plural(targets.length, 'silence')}…` : group ? 'Save' : 'Create silence'}</button>
      <button type="button" onClick=${done}>Cancel</button></p></form>`;
}

/** The page of one stored silence. @param {{old: Silence, save: (name: string, body: object) => Promise<void>, back: string}} props */
export function SilenceForm({old, save, back}) {
  const patterns = usePatterns(old);
  const period = usePeriod(old);
  const form = useForm((/** @type {Record<string, string>} */ sent) => {
    patterns.check();
    return save(old.name, {...patterns.scope, reason: sent.reason, ...period.read(sent)});
  });
  return html`<form class="editor stack" onSubmit=${form.submit}><${Panel} title="Silence">${patterns.fields(form.wrong)}${period.fields(form.wrong)}
      <${Reason} value=${old.reason} error=${form.wrong('reason')} /><${PatternPreview} scope=${patterns.scope} when=${period.text} /></${Panel}>
    <${Submit} form=${form} back=${back} label="Save" /></form>`;
}
