// @ts-check
// The form of a monitor. A test runs one check without saving, and reveals the metrics that can have thresholds.
import {post} from '../core/api.js';
import {Panel} from '../core/layout.js';
import {Field, html, Status, useState} from '../core/ui.js';
import {Select, useForm} from './form.js';
import {durationText, labelLines, readLabels, readLines, readNumber} from './inputs.js';
import {Pairs, usePairs} from './pairs.js';
import {Submit, ZoneField} from './parts.js';
import {ReceiverNotice} from './receiver_notice.js';
import {useCommandNames} from './template.js';
import {amount, word} from './values.js';

/**
 * @import {Reading, Resource} from './uptime.js'
 * @typedef {Pick<Reading, 'warning' | 'critical' | 'clear' | 'for' | 'bad_when'> & {hours?: unknown[]}} Threshold
 * @typedef {Record<'warning' | 'critical' | 'clear' | 'for' | 'bad_when', string>} ThresholdText
 * @typedef {{name: string, kind: string, target: string, description: string, options: Record<string, string>, node: string | null,
 *   node_labels?: Record<string, string> | null, interval: number, timeout: number, thresholds: Record<string, Threshold | Threshold[]>, time_zone: string, depends_on: string[],
 *   repair: {task: {name?: string}} | null, paused: boolean, resources: Resource[]}} Definition
 * @typedef {{status: string, resources: (Resource & {problem: string | null})[]}} TestResult
 * @typedef {{target: HTMLInputElement}} Edit
 */

/** For each kind: its title, what its target is, and examples of options. @type {Record<string, [string, string?, string?]>} */
export const monitorKinds = {
  service: ['Service', 'http://…, https://…, tcp://HOST:PORT, tls://HOST:PORT, unix:/PATH, ping:HOST or dns:NAME', 'status = 200-299,401; text = Welcome; json.status = ok; send = PING\\r\\n; expect = +PONG; proxy = socks5h://HOST:PORT'],
  heartbeat: ['Heartbeat', 'Optional: the name that pushes use. The ping URL appears after saving.', 'failures = 2'],
  process: ['Process', 'A process name, or whatever the option "by" selects', 'by = unit; by = command-line; least = 2'],
  file: ['File', 'A path or pattern', 'mode = 0640; owner = root; group = adm; sha256 = …; absent-text = ERROR'],
  filesystem: ['File system', 'A path or pattern', 'writable = no'],
  database: ['Database', 'An SQLite file, or postgresql://…'],
  custom: ['Custom metrics', 'The name under which values are pushed or printed by a command', 'command = NAME; format = nagios'],
  vehicle: ['Vehicle', 'A vehicle name; empty for all', 'values = engine_rpm,oil_temp; may-be-away = yes'],
  agent: ['Agent', 'A name, path or pattern', 'git = needed'],
  workspace: ['Workspace', 'A name, path or pattern', 'git = needed'],
  system: ['System'], disk: ['Disks'], node: ['Nodes'], task_queue: ['Task queue'],
};

/** The options that have a field of their own. @type {(kind: string | undefined) => string[]} */
const ownOptions = (kind) => ['public-name', 'public-group', 'successes', ...kind === 'heartbeat' ? ['cron', 'grace', 'max-runtime'] : []];

const keepRepair = '/keep'; // not a command name

/** @type {(x: Threshold) => ThresholdText} */
const textOf = (x) => ({warning: String(x.warning ?? ''), critical: String(x.critical ?? ''), clear: String(x.clear ?? ''), for: durationText(x.for), bad_when: x.bad_when});

/**
 * The whole row, because a stored threshold replaces the default of the monitor's kind.
 * @param {string} metric
 * @param {ThresholdText} text
 */
function readThreshold(metric, text) {
  const [warning, critical, clear] = [text.warning, text.critical, text.clear].map((x) => readNumber(x, `thresholds/${metric}`));
  return {warning, critical, clear, for: text.for.trim() || 0, bad_when: text.bad_when};
}

/** @type {(resources: Resource[]) => Record<string, Reading>} */
const byMetric = (resources) => Object.fromEntries(resources.flatMap((x) => x.readings).filter((x) => x.unit !== 'bool').map((x) => [x.name, x]));

/** @param {{metric: string, reading?: Reading, text: ThresholdText, change: (text: ThresholdText) => void, error: string}} props */
function ThresholdFields({metric, reading, text, change, error}) {
  const unit = reading?.unit ? ` (${reading.unit})` : '';
  const edit = (/** @type {string} */ part) => (/** @type {Edit} */ event) => change({...text, [part]: event.target.value});
  const parts = /** @type {const} */ ([['warning', `Warning${unit}`], ['critical', `Critical${unit}`], ['clear', `Resolve at${unit}`], ['for', 'Sustained for']]);
  return html`<fieldset class="thresholds"><legend>${word(metric)} ${reading && html`<span class="quiet">now ${amount(reading.value, reading.unit)}</span>`}</legend>
    <${Field} name="Alert when"><${Select} options=${[['high', 'Above'], ['low', 'Below']]} value=${text.bad_when} onChange=${edit('bad_when')} /></${Field}>
    ${parts.map(([part, title]) => html`<${Field} name=${title}><input name=${`${part} ${metric}`} autocomplete="off" value=${text[part]} onInput=${edit(part)} /></${Field}>`)}
    ${error && html`<p class="problem" role="alert">${error}</p>`}</fieldset>`;
}

/** @param {{old: Definition | null, save: (name: string, body: object) => Promise<void>, back: string}} props */
export function MonitorForm({old, save, back}) {
  const [kind, setKind] = useState(old?.kind ?? 'service');
  const [readings, setReadings] = useState(() => byMetric(old?.resources ?? []));
  const [edits, setEdits] = useState(/** @type {Record<string, ThresholdText>} */ ({}));
  const [result, setResult] = useState(/** @type {TestResult | null} */ (null));
  const options = usePairs(Object.fromEntries(Object.entries(old?.options ?? {}).filter(([name]) => !ownOptions(old?.kind).includes(name))));
  const commands = Object.keys(useCommandNames());
  const stored = old?.thresholds ?? {};
  const form = useForm(async (/** @type {Record<string, string>} */ sent, /** @type {string} */ button) => {
    const body = {
      kind, target: sent.target?.trim() ?? '', description: sent.description, interval: sent.interval, timeout: sent.timeout.trim() || undefined,
      node: sent.node.trim() || null, depends_on: readLines(sent.depends_on), time_zone: sent.time_zone ?? old?.time_zone, paused: old?.paused,
      options: {...options.read('options'), ...Object.fromEntries(ownOptions(kind).map((name) => [name, sent[name].trim()]).filter(([, text]) => text))},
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
  const changeKind = (/** @type {Edit} */ event) => {
    setKind(event.target.value);
    setReadings({});
    setEdits({});
    setResult(null);
  };
  const [, targetHint, optionsHint] = monitorKinds[kind];
  const isHeartbeat = kind === 'heartbeat';
  const hasHours = (/** @type {string} */ metric) => [stored[metric] ?? []].flat().some((x) => x.hours?.length);
  const metrics = [...new Set([...Object.keys(readings), ...Object.keys(stored)])];
  const option = (/** @type {string} */ name, /** @type {string} */ title, /** @type {string} */ hint) => html`<${Field} key=${name} name=${title} hint=${hint}
    error=${form.wrong(`options/${name}`)}><input name=${name} autocomplete="off" defaultValue=${old?.options[name]} /></${Field}>`;
  const repairs = [['', 'None'], ...(old?.repair ? [[keepRepair, `Current: ${old.repair.task.name ?? 'a task'}`]] : []), ...commands];
  return html`<form class="editor stack" onSubmit=${form.submit}><${ReceiverNotice} />
    <${Panel} title="Monitor"><div class="pair">
      ${!old && html`<${Field} name="Name" error=${form.wrong('name')}><input name="name" required maxlength="256" autocomplete="off" /></${Field}>`}
      <${Field} name="Kind" error=${form.wrong('kind')}><${Select} name="kind" value=${kind} onChange=${changeKind} disabled=${Boolean(old)}
        options=${Object.entries(monitorKinds).map(([value, [title]]) => [value, title])} /></${Field}>
      <${Field} key=${isHeartbeat} name=${isHeartbeat ? 'Expected every' : 'Check interval'} error=${form.wrong('interval')}>
        <input name="interval" required defaultValue=${old ? durationText(old.interval) : isHeartbeat ? '1d' : '30s'} /></${Field}></div>
      ${targetHint && html`<${Field} name="Target" hint=${targetHint} error=${form.wrong('target')}><input name="target" autocomplete="off" defaultValue=${old?.target} /></${Field}>`}
      ${isHeartbeat && html`<div class="pair two">${option('cron', 'Cron expression', 'Such as 30 2 * * mon-fri. It replaces the interval')}
        <${ZoneField} value=${old?.time_zone ?? 'UTC'} error=${form.wrong('time_zone')} />
        ${option('grace', 'Grace period', 'How late a report may be. Default: 1h with a cron expression, otherwise none')}
        ${option('max-runtime', 'Maximum run time', 'Alerts if a run has not ended this long after its /start ping')}</div>`}
      <div class="pair two">${option('public-name', 'Name on the status page', 'Publishes this monitor to visitors without an access key. Empty: it stays private')}
        ${option('public-group', 'Group on the status page', 'The heading under which it is listed')}</div>
      <${Field} name="Description" error=${form.wrong('description')}><textarea name="description" rows="1" defaultValue=${old?.description} /></${Field}>
      <${Pairs} of=${options} legend="Options" noun="option" hint=${optionsHint && `Such as ${optionsHint}`} error=${form.wrong('options')} />
      <details><summary>Advanced</summary><div class="pair two">
        <${Field} name="Check timeout" error=${form.wrong('timeout')}><input name="timeout" placeholder="5s" defaultValue=${durationText(old?.timeout)} /></${Field}>
        ${option('successes', 'Good checks before resolving', 'How many in a row. Default: 1')}
        <${Field} name="Run on node" error=${form.wrong('node')}><input name="node" placeholder="Automatic" defaultValue=${old?.node} /></${Field}>
        <${Field} name="Run on every node with these labels" hint="One per line, such as role=web" error=${form.wrong('node_labels')}>
          <textarea name="node_labels" rows="1" defaultValue=${labelLines(old?.node_labels).join('\n')} /></${Field}>
        <${Field} name="Repair command" hint="Runs when the monitor fails" error=${form.wrong('repair')}>
          <${Select} name="repair" options=${repairs} value=${old?.repair ? keepRepair : ''} /></${Field}>
        <${Field} name="Depends on" hint="Monitors, one per line. While one fails, this one sends no notifications" error=${form.wrong('depends_on')}>
          <textarea name="depends_on" rows="1" defaultValue=${old?.depends_on.join('\n')} /></${Field}></div></details></${Panel}>
    <${Panel} title="Thresholds">${metrics.length === 0 && html`<p class="quiet">Run a test to see this monitor's metrics and set their thresholds.</p>`}
      ${metrics.map((metric) => (hasHours(metric) ? html`<p key=${metric} class="quiet">${word(metric)} has thresholds by time of day, which are kept unchanged.</p>`
        : html`<${ThresholdFields} key=${metric} metric=${metric} reading=${readings[metric]} error=${form.wrong(`thresholds/${metric}`)}
          text=${edits[metric] ?? textOf([stored[metric] ?? readings[metric]].flat()[0])}
          change=${(/** @type {ThresholdText} */ text) => setEdits((before) => ({...before, [metric]: text}))} />`))}</${Panel}>
    <div role="status" hidden=${!result}>${result && html`<strong>Test result</strong> <${Status} value=${result.status} /> ${
      result.resources.slice(0, 10).filter((x) => x.problem).map((x) => html`<p class="problem">${x.resource_id}: ${x.problem}</p>`)}`}</div>
    <${Submit} form=${form} back=${back} label=${old ? 'Save' : 'Create monitor'}><button value="test" formnovalidate disabled=${form.busy}>Test</button></${Submit}></form>`;
}
