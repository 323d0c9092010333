// Admin: access keys, the audit log, settings, backups, security scans, receivers and the KV store.
import {getTagged} from '../core/api.js';
import {Panel} from '../core/layout.js';
import {useMay} from '../core/me.js';
import {link} from '../core/route.js';
import {Action, html, Loaded, Table, useData} from '../core/ui.js';
import Backups from './backups.js';
import {durationText} from './inputs.js';
import {Keys, Log} from './keys.js';
import {Ask, matches, Parts, Search} from './parts.js';
import {ReceiverEditor, Receivers} from './receivers.js';
import {saveSetting} from './save_setting.js';
import Security from './security.js';
import Space from './space.js';
import './values.js';

const duration = (seconds) => durationText(seconds) || '0';

const live = {
  'tasks.max-concurrent-tasks': {what: 'Concurrent tasks per node', type: 'number'},
  'tasks.generation-interval': {what: 'Interval between rule evaluations; 0 disables them', type: 'duration', of: duration},
  'tasks.retention': {what: 'How long finished tasks are kept; 0 keeps them forever', type: 'duration', of: duration},
  'log.level': {what: 'Minimum level of the node log', options: ['trace', 'debug', 'info', 'warning', 'error']},
};

function Settings({path, query}) {
  const may = useMay('admin');
  const config = useData((signal) => getTagged('config', signal), [], {every: 30000});
  const change = (name) => ({value = null}) => saveSetting('config', {[name]: value}, config);
  const rows = Object.entries(config.data?.value.live_settings || {}).filter(([id]) => live[id])
    .map(([id, x]) => ({id, value: live[id].of ? live[id].of(x) : x, ...live[id]}));
  const setting = {name: 'Setting', of: (x) => html`<code>${x.id}</code>`};
  const columns = [setting, {name: 'Value', of: (x) => html`<strong>${x.value}</strong>`}, {name: 'Description', class: 'wide bare', of: (x) => x.what}];
  if (may) columns.push({name: 'Actions', class: 'actions', of: (x) => html`<span class="row"><${Ask} button="Edit…" title="Edit ${x.id}" act=${change(x.id)}
      done="Saved for all nodes" fields=${[{key: 'value', name: x.what, type: x.type, options: x.options, value: x.value, required: true}]} />
    <${Action} act=${() => change(x.id)({})} ask=${{text: `Reset ${x.id}?`, detail: 'Each node uses the value from its configuration again.', yes: 'Reset'}}>Reset</${Action}></span>`});
  const fixed = Object.entries(config.data?.value.restart_settings || {}).map(([id, value]) => ({id, value})).filter((x) => matches(query.get('find'), x.id, x.value));
  return html`<${Loaded} of=${config}><${Panel} title="Live settings" flush actions=${html`<a href=${link(['nodes', 'pools'])}>Slots per task type</a>`}>
      <${Table} label="Live settings" columns=${columns} rows=${rows} /></${Panel}>
    <${Panel} title="Configuration of this node" flush actions=${html`<${Search} path=${path} query=${query} name="find" label="Search settings" />`}>
      <p class="quiet">From the configuration file, environment and command line. Run <code>overwatch config show</code> to see each value's source.</p>
      <${Table} label="Configuration" rows=${fixed} limit=${25} none="No settings match this search."
        columns=${[setting, {name: 'Value', class: 'bare', of: (x) => x.value || '–'}]} /></${Panel}></${Loaded}>`;
}

const parts = [
  ['keys', 'Access keys', Keys, 'admin'], ['log', 'Audit log', Log, 'admin'], ['settings', 'Settings', Settings],
  ['backups', 'Backups', Backups], ['security', 'Security', Security], ['receivers', 'Receivers', Receivers], ['space', 'KV store', Space],
];

export default function Admin({path, query}) {
  const all = useMay('admin');
  if (path[0] === 'new-receiver' || (path[0] === 'receivers' && path[1])) return html`<${ReceiverEditor} key=${path[1]} name=${path[1]} />`;
  const mine = parts.filter((x) => all || x[3] !== 'admin');
  const at = mine.find((x) => x[0] === path[0]) || mine[0];
  return html`<${Parts} view="admin" label="Admin" parts=${mine} at=${at[0]} /><${at[2]} path=${['admin', at[0]]} query=${query} />`;
}
