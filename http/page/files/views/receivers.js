// @ts-check
// The receivers of notifications. The form of a managed one is built from the options that the node describes.
import {get, patch, post, remove} from '../core/api.js';
import {Empty, Notice, Panel} from '../core/layout.js';
import {useMay} from '../core/me.js';
import {link} from '../core/route.js';
import {Action, Field, html, Loaded, say, Status, Table, useData, useState} from '../core/ui.js';
import {apiPath, Editor} from './editor.js';
import {Select, useForm, withLineEnds} from './form.js';
import {readLines} from './inputs.js';
import {Pairs, usePairs} from './pairs.js';
import {Submit} from './parts.js';
import {useCommandNames} from './template.js';

/**
 * @import {Receiver, ReceiverList} from './receiver_notice.js'
 * @typedef {{name: string, type: string, secret: boolean, routing: boolean, default: string, choices: string[], kinds: string[], description: string}} Option
 * @typedef {{taken: boolean, servers: {node: string, tested: boolean, taken: boolean, answer: string}[]}} TestResult
 * @typedef {{old: Receiver | null, save: (name: string, body: object) => Promise<void>, back: string}} FormProps
 */

const kind = {noun: 'receiver', title: 'Receivers', list: ['admin', 'receivers'], listOnly: true, role: 'admin'};

/** @type {Record<string, string>} */
const titles = {url: 'URL', ca: 'CA certificates', from: 'Minimum severity'};

/** By kind, the options that most users need, with examples. The others are folded away. @type {Record<string, Record<string, string>>} */
const essentials = {
  ntfy: {url: 'https://ntfy.sh/TOPIC'},
  slack: {url: 'https://hooks.slack.com/services/…'},
  discord: {url: 'https://discord.com/api/webhooks/…'},
  telegram: {token: '123456:ABC-def', to: '-1001234567890'},
  email: {url: 'smtp://mail.example.org:587', user: '', password: '', to: 'ops@example.org'},
  alertmanager: {url: 'http://alertmanager:9093'},
  apprise: {url: 'pover://USER@TOKEN'},
  command: {command: ''},
};

const capital = (/** @type {string} */ text) => text[0].toUpperCase() + text.slice(1);

/** @param {{result: TestResult}} props */
const Results = ({result}) => result.servers.map((x) => html`<div>
  <${Status} value=${x.taken ? 'completed' : x.tested ? 'failed' : 'skipped'} word=${x.taken ? 'delivered' : x.tested ? 'failed' : 'not tested'} />
  ${result.servers.length > 1 ? ` from ${x.node}: ` : ' '}${x.answer.slice(0, 500)}</div>`);

/** @param {{option: Option, stored?: string | string[], example?: string, error: string}} props */
function OptionField({option, stored, example, error}) {
  const name = `option ${option.name}`;
  const value = [stored ?? []].flat().join('\n');
  const placeholder = example ?? option.default;
  const hint = option.secret ? `It is never shown again${value === '***' ? '; *** keeps the stored one' : ''}. To keep it in a file on each server, enter secret:NAME`
    : `${capital(option.description)}${option.type === 'list' ? '. One per line' : ''}`;
  const type = option.secret && option.name !== 'url' && !value.startsWith('secret:') ? 'password' : 'text';
  return html`<${Field} name=${titles[option.name] ?? capital(option.name.replaceAll('-', ' '))} hint=${hint} error=${error}>${
    option.choices.length > 0 ? html`<${Select} name=${name} options=${option.choices} value=${value || option.default} />`
      : ['list', 'lines'].includes(option.type) ? html`<textarea name=${name} rows="1" spellcheck=${false} placeholder=${placeholder} defaultValue=${value} />`
        : html`<input name=${name} type=${type} autocomplete=${type === 'text' ? 'off' : 'new-password'} placeholder=${placeholder} defaultValue=${value} />`}</${Field}>`;
}

/** @type {(option: Option, text: string, stored?: string | string[]) => string | string[]} */
function readOption(option, text, stored) {
  if (option.type === 'list') return readLines(text);
  if (option.type === 'lines') return withLineEnds(text, String(stored ?? ''));
  if (option.type === 'choice' && text === option.default && !stored) return '';
  return option.name === 'password' ? text : text.trim();
}

/** @param {FormProps & {kinds: string[], options: Option[]}} props */
function OptionsForm({old, save, back, kinds, options}) {
  const [chosen, choose] = useState(old?.kind ?? 'ntfy');
  const [result, setResult] = useState(/** @type {TestResult | null} */ (null));
  const stored = old?.options ?? {};
  const headers = usePairs(Object.fromEntries(Object.entries(stored).flatMap(([name, x]) => (name.startsWith('header.') ? [[name.slice('header.'.length), x]] : []))));
  const commands = Object.keys(useCommandNames());
  const used = options.filter((x) => x.kinds.includes(chosen));
  const form = useForm(async (/** @type {Record<string, string>} */ sent, /** @type {string} */ button) => {
    const name = old?.name ?? sent.name.trim();
    const body = {kind: chosen, options: Object.fromEntries(used.flatMap((x) => (x.type === 'map'
      ? Object.entries(headers.read('options/header')).map(([key, value]) => [`header.${key}`, value])
      : [[x.name, readOption(x, sent[`option ${x.name}`] ?? '', stored[x.name])]])))};
    setResult(null);
    if (button === 'test') setResult(await post(`${apiPath(kind, name || 'new')}/test-draft`, body));
    else await save(name, body);
  });
  const changeKind = (/** @type {{target: HTMLSelectElement}} */ event) => {
    choose(event.target.value);
    setResult(null);
  };
  const examples = essentials[chosen] ?? {url: 'https://…'};
  const field = (/** @type {Option} */ x) => (x.type === 'map'
    ? html`<${Pairs} key=${x.name} of=${headers} legend="Headers" noun="header" hint="Their values are never shown again" error=${form.wrong('options/header')} />`
    : html`<${OptionField} key=${x.name} option=${x.name === 'command' ? {...x, choices: commands} : x} stored=${stored[x.name]} example=${examples[x.name]}
      error=${form.wrong(`options/${x.name}`)} />`);
  const others = used.filter((x) => !x.routing && !(x.name in examples));
  return html`<form class="editor stack" onSubmit=${form.submit} onInput=${() => setResult(null)}>
    <${Panel} title="Receiver"><div class="pair two">
      ${!old && html`<${Field} name="Name" error=${form.wrong('name')}><input name="name" required maxlength="64" autocomplete="off" /></${Field}>`}
      <${Field} name="Kind" error=${form.wrong('kind')}><${Select} name="kind" options=${kinds} value=${chosen} onChange=${changeKind} /></${Field}></div>
      ${used.filter((x) => x.name in examples).map(field)}
      ${others.length > 0 && html`<details open=${others.some((x) => x.name in stored) || headers.rows.length > 0}><summary>More options</summary>${others.map(field)}</details>`}</${Panel}>
    <${Panel} title="Routing"><div class="pair two">${used.filter((x) => x.routing).map(field)}</div></${Panel}>
    <div role="status" hidden=${!result}>${result && html`<strong>Test result</strong><${Results} result=${result} />`}</div>
    <${Submit} form=${form} back=${back} label=${old ? 'Save' : 'Create receiver'}>
      <button value="test" formnovalidate disabled=${form.busy}>Send test notification</button></${Submit}></form>`;
}

/** @param {FormProps} props */
function ReceiverForm(props) {
  const described = useData((signal) => get('receiver-options', {}, signal), []);
  if (props.old && !props.old.managed) return html`<p>This receiver is defined in the configuration file. Change it there.</p>`;
  return html`<${Loaded} of=${described}>${described.data && html`<${OptionsForm} ...${props} ...${described.data} />`}</${Loaded}>`;
}

/** @param {{name?: string}} props */
export const ReceiverEditor = ({name}) => html`<${Editor} kind=${kind} name=${name} form=${ReceiverForm} />`;

/** @param {Receiver} x */
const routingText = ({options}) => ['from', 'monitors', 'schedules', 'tags', 'after'].filter((name) => options[name])
  .map((name) => `${name} ${[options[name]].flat().join(', ')}`).join('; ') || 'All alerts';

/** @type {Record<string, string>} */
const badges = {ok: 'healthy', failing: 'failed', paused: 'paused'};
/** @type {Record<string, string>} */
const pauses = {restore: 'by a restore', setting: 'by notify.managed-receivers'};

export function Receivers() {
  const mayTest = useMay('operator');
  const mayEdit = useMay('admin');
  const found = useData((signal) => get('receivers', {}, signal), [], {wants: (x) => x.kind.startsWith('alert_'), every: 30000});
  /** @type {ReceiverList | undefined} */
  const list = found.data;
  const [results, setResults] = useState(/** @type {Record<string, TestResult | null>} */ ({}));
  const test = (/** @type {Receiver} */ x) => async () => {
    setResults((before) => ({...before, [`of ${x.name}`]: null}));
    const result = await post(`${apiPath(kind, x.name)}/test`, {}, {all_servers: true});
    setResults((before) => ({...before, [`of ${x.name}`]: result}));
    found.reload();
  };
  const change = (/** @type {() => Promise<unknown>} */ send, /** @type {string} */ text) => async () => {
    await send();
    say(text);
    found.reload();
  };
  const edits = (/** @type {Receiver} */ x) => html`<a class="button" href=${link([...kind.list, x.name])}>Edit</a>
    <${Action} act=${change(() => patch(apiPath(kind, x.name), {paused: !x.paused}), `${x.paused ? 'Resumed' : 'Paused'} receiver ${x.name}`)}>${x.paused ? 'Resume' : 'Pause'}</${Action}>
    <${Action} class="danger" act=${change(() => remove(apiPath(kind, x.name)), `Deleted receiver ${x.name}`)}
      ask=${{text: `Delete receiver ${x.name}?`, detail: 'Its secrets are deleted, and its pending notifications are cancelled.', yes: 'Delete'}}>Delete</${Action}>`;
  /** @type {import('../core/table.js').Column<Receiver>[]} */
  const columns = [
    {name: 'Receiver', of: (x) => html`<strong>${x.name}</strong>${!x.managed && html` <span class="tag">configuration file</span>`}`},
    {name: 'Kind', of: (x) => x.kind},
    {name: 'Routing', of: routingText},
    {name: 'Status', class: 'wide bare', of: (x) => {
      const result = results[`of ${x.name}`];
      return html`<${Status} plain value=${badges[x.status] ?? 'no_data'} word=${x.status} /> ${x.error ?? pauses[x.paused_by ?? '']}
        ${x.hides_managed && html`<div class="quiet small">It hides a managed receiver with the same name.</div>`}
        <div role="status">${result && html`<${Results} result=${result} />`}</div>`;
    }},
  ];
  if (mayTest) columns.push({name: 'Actions', class: 'actions', of: (x) => html`<span class="row">
    <${Action} act=${test(x)}>Send test notification</${Action}>${mayEdit && x.managed && edits(x)}</span>`});
  const isIncomplete = list?.notifies === null;
  return html`${mayEdit && html`<div class="toolbar"><a class="button main end" href=${link(['admin', 'new-receiver'])}>New receiver</a></div>`}
    <${Loaded} of=${found}>${isIncomplete && html`<${Notice}><p>The leader is not responding, so managed receivers are not listed.</p></${Notice}>`}
      <${Table} label="Receivers" columns=${columns} rows=${(list?.receivers ?? []).map((x) => ({...x, id: x.name}))}
        none=${!isIncomplete && html`<${Empty} title="No receivers">Nobody is notified of alerts.</${Empty}>`} /></${Loaded}>`;
}
