// @ts-check
// The form of a monitor. A test runs one check without saving, and reveals the metrics that can have thresholds.
import {get, post} from '../core/api.js';
import {Panel} from '../core/layout.js';
import {currentZone} from '../core/time.js';
import {Field, html, Loaded, Status, useData, useState} from '../core/ui.js';
import {Select, useForm} from './form.js';
import {apiDuration, durationText, labelLines, readLabels, readLines, readNumber} from './inputs.js';
import {OptionField, readOptions} from './monitor_options.js';
import {Pairs, usePairs} from './pairs.js';
import {Submit, ZoneField} from './parts.js';
import {ReceiverNotice} from './receiver_notice.js';
import {useRouting} from './routing.js';
import {useCommandNames} from './template.js';
import {amount, unitOf, word} from './values.js';

/**
 * @import {Option} from './monitor_options.js'
 * @import {Reading, Resource} from './uptime.js'
 * @typedef {Pick<Reading, 'warning' | 'critical' | 'clear' | 'for' | 'bad_when'> & {hours?: unknown[]}} Threshold
 * @typedef {Record<'warning' | 'critical' | 'clear' | 'for' | 'bad_when', string>} ThresholdText
 * @typedef {{name: string, kind: string, target: string, description: string, options: Record<string, string>, node: string | null,
 *   node_labels?: Record<string, string> | null, interval: number, timeout: number, thresholds: Record<string, Threshold | Threshold[]>, time_zone: string, depends_on: string[],
 *   repair: {task: {name?: string}} | null, paused: boolean, resources: Resource[]}} Definition
 * @typedef {{status: string, resources: (Resource & {problem: string | null})[]}} TestResult
 * @typedef {{target: HTMLInputElement}} Edit
 * @typedef {{old: Definition | null, save: (name: string, body: object) => Promise<void>, back: string}} FormProps
 */

/** For each kind: its title, and what its target is. @type {Record<string, [string, string?]>} */
export const monitorKinds = {
  service: ['Service', 'http://…, https://…, tcp://HOST:PORT, tls://HOST:PORT, unix:/PATH, ping:HOST or dns:NAME'],
  heartbeat: ['Heartbeat', 'Optional: the name that pushes use. The ping URL appears after saving.'],
  process: ['Process', 'A process name, or whatever "By" selects'],
  file: ['File', 'A path or pattern'],
  filesystem: ['File system', 'A path or pattern'],
  database: ['Database', 'An SQLite file, or postgresql://…'],
  custom: ['Custom metrics', 'The name under which values are pushed or printed by a command'],
  vehicle: ['Vehicle', 'A vehicle name; empty for all'],
  agent: ['Agent', 'A name, path or pattern'],
  workspace: ['Workspace', 'A name, path or pattern'],
  system: ['System'], disk: ['Disks'], node: ['Nodes'], task_queue: ['Task queue'],
};

/** A resource's problem with its id, unless the problem already begins with it. @param {{of: {resource_id: string, problem: string}}} props */
export function Problem({of: {resource_id: id, problem}}) {
  const namesItself = problem.startsWith(`${id}:`) || problem.startsWith(`${id} `);
  return html`<strong>${id}</strong>${namesItself ? problem.slice(id.length) : `: ${problem}`}`;
}

const keepRepair = '/keep'; // not a command name
const mostOptionsInView = 8;
const suggestedGrace = '1h'; // without one, a run that takes longer than the previous one raises an alert

/** @type {(x: Threshold) => ThresholdText} */
const textOf = (x) => ({warning: String(x.warning ?? ''), critical: String(x.critical ?? ''), clear: String(x.clear ?? ''), for: durationText(x.for), bad_when: x.bad_when});

/**
 * The whole row, because a stored threshold replaces the default of the monitor's kind.
 * @param {string} metric
 * @param {ThresholdText} text
 */
function readThreshold(metric, text) {
  const [warning, critical, clear] = [text.warning, text.critical, text.clear].map((x) => readNumber(x, `thresholds/${metric}`));
  return {warning, critical, clear, for: apiDuration(text.for) || 0, bad_when: text.bad_when};
}

/** @type {(resources: Resource[]) => Record<string, Reading>} */
const byMetric = (resources) => Object.fromEntries(resources.flatMap((x) => x.readings).filter((x) => x.unit !== 'bool').map((x) => [x.name, x]));

/** @param {{metric: string, reading?: Reading, text: ThresholdText, change: (text: ThresholdText) => void, error: string}} props */
function ThresholdFields({metric, reading, text, change, error}) {
  const symbol = unitOf({name: metric, unit: reading?.unit});
  const unit = symbol && ` (${symbol})`;
  const edit = (/** @type {string} */ part) => (/** @type {Edit} */ event) => change({...text, [part]: event.target.value});
  const parts = /** @type {const} */ ([['warning', `Warning${unit}`], ['critical', `Critical${unit}`], ['clear', `Resolve at${unit}`], ['for', 'Sustained for']]);
  return html`<fieldset class="thresholds"><legend>${word(metric)} ${reading && html`<span class="quiet">now ${amount(reading.value, unitOf(reading))}</span>`}</legend>
    <${Field} name="Alert when"><${Select} options=${[['high', 'Above'], ['low', 'Below']]} value=${text.bad_when} onChange=${edit('bad_when')} /></${Field}>
    ${parts.map(([part, title]) => html`<${Field} name=${title}><input name=${`${part} ${metric}`} autocomplete="off" value=${text[part]} onInput=${edit(part)} /></${Field}>`)}
    ${error && html`<p class="problem" role="alert">${error}</p>`}</fieldset>`;
}

/** @param {FormProps & {table: Option[]}} props */
function DefinitionForm({old, save, back, table}) {
  const [kind, setKind] = useState(old?.kind ?? 'service');
  const [readings, setReadings] = useState(() => byMetric(old?.resources ?? []));
  const [edits, setEdits] = useState(/** @type {Record<string, ThresholdText>} */ ({}));
  const [result, setResult] = useState(/** @type {TestResult | null} */ (null));
  const [isUnfolded, setUnfolded] = useState(false);
  const fields = table.filter((x) => (x.kind ?? kind) === kind && x.type !== 'map');
  const families = table.filter((x) => x.kind === kind && x.type === 'map');
  const others = usePairs(Object.fromEntries(Object.entries(old?.options ?? {}).filter(([name]) => !fields.some((x) => x.name === name))));
  const routing = useRouting('monitor', 'option tags', {name: old?.name, tags: old?.options.tags});
  const commands = Object.keys(useCommandNames());
  const stored = old?.thresholds ?? {};
  const form = useForm(async (/** @type {Record<string, string>} */ sent, /** @type {string} */ button) => {
    const body = {
      kind, target: sent.target?.trim() ?? '', description: sent.description, interval: apiDuration(sent.interval), timeout: apiDuration(sent.timeout) || undefined,
      node: sent.node.trim() || null, depends_on: readLines(sent.depends_on), time_zone: sent.time_zone ?? old?.time_zone, paused: old?.paused,
      options: {...others.read('options'), ...readOptions(fields, sent, old?.options ?? {})},
      node_labels: readLabels(readLines(sent.node_labels), 'node_labels'),
      thresholds: {...stored, ...Object.fromEntries(Object.entries(edits).map(([metric, text]) => [metric, readThreshold(metric, text)]))},
      repair: sent.repair === keepRepair ? old?.repair : sent.repair ? {...old?.repair, task: undefined, command: sent.repair} : null,
    };
    if (button !== 'test') return save(old?.name ?? sent.name.trim(), body);
    /** @type {TestResult} */
    const found = await post('monitors/test', {...body, name: old?.name}); // the name lets the node fill in hidden secrets
    setResult(found);
    setReadings((before) => ({...before, ...byMetric(found.resources)}));
  });
  const edited = (/** @type {Edit} */ event) => {
    routing.onInput(event);
    setResult(null);
  };
  const changeKind = (/** @type {Edit} */ event) => {
    setKind(event.target.value);
    setReadings({});
    setEdits({});
    setResult(null);
  };
  const [, targetHint] = monitorKinds[kind];
  const isHeartbeat = kind === 'heartbeat';
  const hasHours = (/** @type {string} */ metric) => [stored[metric] ?? []].flat().some((x) => x.hours?.length);
  const metrics = [...new Set([...Object.keys(readings), ...Object.keys(stored)])];
  const field = (/** @type {Option} */ x) => html`<${OptionField} key=${`${x.kind} ${x.name}`} option=${x} error=${form.wrong(`options/${x.name}`)}
    value=${!old && x.name === 'grace' ? suggestedGrace : old?.options[x.name]} />`;
  const common = (/** @type {string[]} */ ...names) => fields.filter((x) => names.includes(x.name)).map(field);
  const ofKind = fields.filter((x) => x.kind);
  const folded = ofKind.length > mostOptionsInView ? ofKind.filter((x, i) => i > 1 && old?.options[x.name] === undefined) : [];
  const repairs = [['', 'None'], ...(old?.repair ? [[keepRepair, `Current: ${old.repair.task.name ?? 'a task'}`]] : []), ...commands];
  return html`<form class="editor stack" onSubmit=${form.submit} onInput=${edited}><${ReceiverNotice} />
    <${Panel} title="Monitor"><div class="pair">
      ${!old && html`<${Field} name="Name" error=${form.wrong('name')}><input name="name" required maxlength="256" autocomplete="off" /></${Field}>`}
      <${Field} name="Kind" error=${form.wrong('kind')}><${Select} name="kind" value=${kind} onChange=${changeKind} disabled=${Boolean(old)}
        options=${Object.entries(monitorKinds).map(([value, [title]]) => [value, title])} /></${Field}>
      <${Field} key=${isHeartbeat} name=${isHeartbeat ? 'Expected every' : 'Check interval'} error=${form.wrong('interval')}>
        <input name="interval" required defaultValue=${old ? durationText(old.interval) : isHeartbeat ? '1d' : '30s'} /></${Field}></div>
      ${targetHint && html`<${Field} name="Target" hint=${targetHint} error=${form.wrong('target')}><input name="target" autocomplete="off" defaultValue=${old?.target} /></${Field}>`}
      <div class="pair two">${ofKind.filter((x) => !folded.includes(x)).map(field)}
        ${isHeartbeat && html`<${ZoneField} value=${old?.time_zone ?? currentZone()} error=${form.wrong('time_zone')} />`}</div>
      ${folded.length > 0 && html`<details onToggle=${() => setUnfolded(true)}><summary>More options</summary>
        <div class="pair two">${isUnfolded && folded.map(field)}</div></details>`}
      <div class="pair two">${common('tags', 'failures')}</div>${routing.view}
      <div class="pair two">${common('public-name', 'public-group')}</div>
      <${Field} name="Description" error=${form.wrong('description')}><textarea name="description" rows="1" defaultValue=${old?.description} /></${Field}>
      <details><summary>Advanced</summary><div class="pair two">
        <${Field} name="Check timeout" error=${form.wrong('timeout')}><input name="timeout" placeholder="5s" defaultValue=${durationText(old?.timeout)} /></${Field}>
        ${common('successes')}
        <${Field} name="Run on node" error=${form.wrong('node')}><input name="node" placeholder="Automatic" defaultValue=${old?.node} /></${Field}>
        <${Field} name="Run on every node with these labels" hint="One per line, such as role=web" error=${form.wrong('node_labels')}>
          <textarea name="node_labels" rows="1" defaultValue=${labelLines(old?.node_labels).join('\n')} /></${Field}>
        <${Field} name="Repair command" hint="Runs when the monitor fails" error=${form.wrong('repair')}>
          <${Select} name="repair" options=${repairs} value=${old?.repair ? keepRepair : ''} /></${Field}>
        <${Field} name="Depends on" hint="Monitors, one per line. While one fails, this one sends no notifications" error=${form.wrong('depends_on')}>
          <textarea name="depends_on" rows="1" defaultValue=${old?.depends_on.join('\n')} /></${Field}></div></details>
      ${families.length + others.rows.length > 0 && html`<${Pairs} of=${others} legend="Other options" noun="option" error=${form.wrong('options')}
        hint=${families.map((x) => `${x.name}.NAME (${x.description})`).join('. ')} />`}</${Panel}>
    <${Panel} title="Thresholds">${metrics.length === 0 && html`<p class="quiet">${
      isHeartbeat ? 'Its metrics appear here after the first pings.' : "Run a test to see this monitor's metrics and set their thresholds."}</p>`}
      ${metrics.map((metric) => (hasHours(metric) ? html`<p key=${metric} class="quiet">${word(metric)} has thresholds by time of day, which are kept unchanged.</p>`
        : html`<${ThresholdFields} key=${metric} metric=${metric} reading=${readings[metric]} error=${form.wrong(`thresholds/${metric}`)}
          text=${edits[metric] ?? textOf([stored[metric] ?? readings[metric]].flat()[0])}
          change=${(/** @type {ThresholdText} */ text) => setEdits((before) => ({...before, [metric]: text}))} />`))}</${Panel}>
    <div role="status" hidden=${!result}>${result && html`<strong>Test result</strong> <${Status} value=${result.status} /> ${
      result.resources.slice(0, 10).filter((x) => x.problem).map((x) => html`<p class="problem"><${Problem} of=${x} /></p>`)}`}</div>
    <${Submit} form=${form} back=${back} label=${old ? 'Save' : 'Create monitor'}>${!isHeartbeat && html`<button value="test" formnovalidate disabled=${form.busy}>Test</button>`}</${Submit}></form>`;
}

/** @param {FormProps} props */
export function MonitorForm(props) {
  const described = useData((signal) => get('monitor-options', {}, signal), []);
  return html`<${Loaded} of=${described}>${described.data && html`<${DefinitionForm} ...${props} table=${described.data.options} />`}</${Loaded}>`;
}
