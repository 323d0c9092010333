// What an administrator looks after: who may come in, settings, backups, weaknesses, and who is told.
import {get, post, put} from '../core/api.js';
import {useMay} from '../core/me.js';
import {go, link} from '../core/route.js';
import {Action, html, Loaded, Status, Table, useData, useState} from '../core/ui.js';
import Backups from './backups.js';
import {Keys, Log} from './keys.js';
import {Ask, Parts} from './parts.js';
import Security from './security.js';
import Space from './space.js';

// Seconds as the node takes them: `90s`, `12h`.
function duration(seconds) {
  const [unit, length] = [['d', 86400], ['h', 3600], ['min', 60], ['s', 1]].find(([, x]) => seconds % x === 0);
  return seconds === 0 ? '0' : `${seconds / length}${unit}`;
}

const live = {
  'tasks.max-concurrent-tasks': {what: 'Tasks that run at once on a node', type: 'number'},
  'tasks.generation-interval': {what: 'Time between two rounds of generated tasks; 0: none', of: duration},
  'tasks.retention': {what: 'Finished tasks are deleted after this time; 0: never', of: duration},
  'log.level': {what: 'Least severity that nodes log', options: ['trace', 'debug', 'info', 'warning', 'error']},
};

function Settings({query}) {
  const may = useMay('admin');
  const config = useData((signal) => get('config', {}, signal), [], {every: 30000});
  const find = query.get('find') || '';
  const change = (name) => async ({value = null}) => {
    await put('config', {[name]: value});
    config.reload();
  };
  const rows = Object.entries(config.data?.live_settings || {}).filter(([id]) => live[id])
    .map(([id, x]) => ({id, value: live[id].of ? live[id].of(x) : x, ...live[id]}));
  const columns = [{name: 'Setting', of: (x) => html`<code>${x.id}</code>`}, {name: 'Value', of: (x) => x.value}, {name: 'Meaning', of: (x) => x.what}];
  if (may) columns.push({name: 'Actions', of: (x) => html`<span class="row"><${Ask} button="Change…" title="Change ${x.id}" act=${change(x.id)}
      done="Changed on all nodes" fields=${[{key: 'value', name: x.what, type: x.type, options: x.options, value: x.value, required: true}]} />
    <${Action} class="plain" act=${() => change(x.id)({})} ask="Take the value of the configuration file again?">As configured</${Action}></span>`});
  const fixed = Object.entries(config.data?.restart_settings || {}).map(([id, value]) => ({id, value}))
    .filter((x) => `${x.id} ${x.value}`.toLowerCase().includes(find.toLowerCase()));
  return html`<${Loaded} of=${config}><h2>Changed while nodes run</h2><${Table} label="Live settings" columns=${columns} rows=${rows} />
    <p>Slots of each task type are at <a href=${link(['nodes', 'pools'])}>Pools</a>.</p>
    <h2>Changed with a restart</h2><p>This node has them from its configuration file, variables and command line. Which
      from where, says <code>overwatch config show</code>.</p>
    <p><input type="search" aria-label="Find settings" placeholder="Find settings" value=${find}
      onInput=${(e) => go(link(['admin', 'settings'], {find: e.target.value}), {replace: true})} /></p>
    <${Table} label="Other settings" rows=${fixed} none="No setting has these words."
      columns=${[{name: 'Setting', of: (x) => html`<code>${x.id}</code>`}, {name: 'Value', of: (x) => x.value || '–'}]} /></${Loaded}>`;
}

function Receivers() {
  const may = useMay('operator');
  const receivers = useData((signal) => get('receivers', {}, signal), []);
  const [answers, set] = useState({});
  const trial = (id) => async () => {
    set((old) => ({...old, [id]: null}));
    const x = await post(`receivers/${encodeURIComponent(id)}/test`);
    set((old) => ({...old, [id]: x}));
  };
  const columns = [{name: 'Receiver', of: (x) => x.id}, {name: 'Kind', of: (x) => x.kind}];
  if (may) columns.push({name: 'Test', of: ({id}) => html`<span><${Action} act=${trial(id)}>Send a test notification</${Action}>${answers[id] && html`
    <p role="status"><${Status} value=${answers[id].taken ? 'completed' : 'failed'} word=${answers[id].taken ? 'taken' : 'refused'} /> ${
      answers[id].answer.slice(0, 500)}</p>`}</span>`});
  return html`<p>Who is told of alerts is in the configuration of the nodes alone, under <code>receivers</code>.</p>
    <${Loaded} of=${receivers}><${Table} label="Receivers" columns=${columns} none="Nobody is told of alerts."
      rows=${(receivers.data?.receivers || []).map((x) => ({...x, id: x.name}))} /></${Loaded}>`;
}

const parts = [
  ['keys', 'Access keys', Keys, 'admin'], ['log', 'Access log', Log, 'admin'], ['settings', 'Settings', Settings],
  ['backups', 'Backups', Backups], ['security', 'Security', Security], ['receivers', 'Receivers', Receivers], ['space', 'Key-value space', Space],
];

export default function Admin({path, query}) {
  const all = useMay('admin');
  const mine = parts.filter((x) => all || x[3] !== 'admin');
  const at = mine.find((x) => x[0] === path[0]) || mine[0];
  return html`<h1>Admin</h1><${Parts} view="admin" label="Admin" parts=${mine} at=${at[0]} /><${at[2]} query=${query} />`;
}
