// Access keys and the audit log.
import {get, post, put, remove} from '../core/api.js';
import {Empty, Notice, Panel} from '../core/layout.js';
import {useMe} from '../core/me.js';
import {go} from '../core/route.js';
import {useZone} from '../core/time.js';
import {Action, html, Loaded, showSecret, Status, Table, Time, useData} from '../core/ui.js';
import {apiDuration, readTime} from './inputs.js';
import {Ask, linkWith, matches, Search} from './parts.js';

const roles = [['viewer', 'Viewer: read only'], ['worker', 'Worker: claims and finishes tasks'],
  ['operator', 'Operator: manages tasks, automation and monitors'], ['admin', 'Admin: full access']];

const fields = (zone) => [
  {key: 'name', name: 'Name', hint: 'Who or what uses it. Shown in the audit log', required: true},
  {key: 'role', name: 'Role', options: roles},
  {key: 'expires_at', name: 'Expires', placeholder: 'Never', hint: `After a duration such as 90d, or at 2030-06-01 12:00 (${zone})`},
  {key: 'task_types', name: 'Limit to task types', type: 'lines', hint: 'One per line. Empty: all types'},
  {key: 'subsystem', name: 'Limit to a subsystem'},
  {key: 'fairness_key', name: 'Fairness key of its tasks'},
  {key: 'requests_per_minute', name: 'Requests per minute', type: 'number', min: 1, placeholder: "The node's default"},
];

function limits(x) {
  return [x.task_types.join(', '), x.subsystem && `subsystem ${x.subsystem}`, x.requests_per_minute && `${x.requests_per_minute} requests per minute`]
    .filter(Boolean).join('; ') || 'None';
}

export function Keys() {
  const me = useMe();
  const zone = useZone();
  const access = useData((signal) => get('access', {}, signal), [], {every: 10000});
  const open = access.data?.mode === 'open';
  const create = async ({expires_at: expires, ...x}) => {
    const made = await post('access/keys', {...x, expires_at: expires && readTime(/^(P|[\d.]+\s*[a-z])/.test(expires) ? `+${apiDuration(expires)}` : expires, 'expires_at')});
    showSecret({title: `Access key ${made.name}`, secret: made.secret, before: 'Copy it now. It cannot be shown again.'});
    access.reload();
  };
  const toggle = async () => {
    await put('access', {mode: open ? 'closed' : 'open'});
    access.reload();
  };
  const revoke = (id) => async () => {
    await remove(`access/keys/${encodeURIComponent(id)}`);
    access.reload();
  };
  const revocation = (x) => async () => {
    const isAdmin = (key) => key.role === 'admin' && !key.expired && key.task_types.length === 0 && !key.subsystem;
    const isLast = !open && isAdmin(x) && !access.data.keys.some((key) => key.name !== x.name && isAdmin(key));
    const local = isLast && (await get('config')).restart_settings['http.loopback-role'];
    return {yes: 'Revoke', text: `Revoke access key ${x.id}?`, detail: html`${x.id === me.key && 'You are signed in with this key. '}It stops working on all nodes.
      ${isLast && html`<p><strong>It is the last admin key.</strong> ${local === 'admin' ? "Afterwards, only a client on a node's own machine can create another."
        : `With http.loopback-role = ${local}, nobody can create another until you change that setting and restart a node.`}</p>`}`};
  };
  const columns = [
    {name: 'Name', sort: (x) => x.id, of: (x) => html`<strong>${x.id}</strong>`},
    {name: 'Role', class: 'bare', sort: (x) => x.role, of: (x) => html`<span class="tag">${x.role}</span>`}, {name: 'Limits', of: limits},
    {name: 'Expires', sort: (x) => x.expires_at, of: (x) => html`<span>${x.expired && html`<${Status} value="failed" word="expired" /> `}<${Time} value=${x.expires_at} none="never" /></span>`},
    {name: 'Created', sort: (x) => x.created_at, of: (x) => html`<span><${Time} value=${x.created_at} />${x.by && ` by ${x.by}`}</span>`},
    {name: 'Actions', class: 'actions', of: (x) => html`<${Action} class="danger" act=${revoke(x.id)} ask=${revocation(x)}>Revoke</${Action}>`},
  ];
  const question = open ? {yes: 'Enable authentication', text: 'Enable authentication?', detail: 'Remote clients will need an access key.'}
    : {yes: 'Disable authentication', text: 'Disable authentication?', detail: 'Anyone who can reach a node will have full access.'};
  return html`<${Loaded} of=${access}>
    <${Notice} tone=${open ? 'warn' : 'good'}><div class="row"><p><strong>Authentication is ${open ? 'disabled' : 'enabled'}.</strong> ${
      open ? 'Anyone who can reach a node has full access.' : 'Remote clients need an access key.'}</p>
      <${Action} class=${open ? 'small end' : 'small end danger'} act=${toggle} ask=${question}>${question.yes}</${Action}></div></${Notice}>
    <${Panel} title="Access keys" flush actions=${html`<${Ask} class="main" button="New access key" yes="Create key" fields=${fields(zone)} act=${create}>${
      open && html`<${Notice}><p>Creating the first key enables authentication. Save the key, or you will be locked out.</p></${Notice}>`}</${Ask}>`}>
      <${Table} label="Access keys" columns=${columns} limit=${50} rows=${(access.data?.keys || []).map((x) => ({...x, id: x.name}))}
        none=${html`<${Empty} title="No access keys">Create one for each person or program that connects from another machine.</${Empty}>`} /></${Panel}></${Loaded}>`;
}

const outcome = (status) => status < 400 ? ['completed', 'succeeded'] : [401, 403, 421, 429].includes(status) ? ['failed', 'denied'] : ['degraded', 'failed'];

export function Log({path, query}) {
  const denied = query.has('refused');
  const log = useData((signal) => get('access/log', {limit: 1000}, signal), [], {every: 10000});
  const rows = (log.data?.entries || []).filter((x) => (!denied || outcome(x.status)[1] === 'denied') &&
    matches(query.get('find'), x.key, x.role, x.address, x.method, x.path, x.status)).map((x) => ({...x, id: x.time + x.path}));
  const columns = [
    {name: 'Request', of: (x) => html`<code>${x.method} ${x.path}</code>`},
    {name: 'Outcome', class: 'bare tight', sort: (x) => x.status, of: (x) => html`<${Status} value=${outcome(x.status)[0]} word=${outcome(x.status)[1]} /> <span class="quiet small">${x.status}</span>`},
    {name: 'Access key', sort: (x) => x.key, of: (x) => x.key || '–'}, {name: 'Role', class: 'tight', of: (x) => x.role || 'unauthenticated'},
    {name: 'Address', class: 'tight', of: (x) => x.address},
    {name: 'Time', class: 'tight bare', sort: (x) => x.time, of: (x) => html`<${Time} value=${x.time} />`},
  ];
  return html`<div class="toolbar"><${Search} path=${path} query=${query} name="find" label="Search by key, address or path" />
      <button class="chip" aria-pressed=${denied} onClick=${() => go(linkWith(path, query, {refused: denied ? '' : 1}), {replace: true})}>Denied only</button></div>
    <${Loaded} of=${log}><${Table} label="Audit log" columns=${columns} rows=${rows} limit=${50} none="No entries match these filters." /></${Loaded}>
    <p class="quiet small">The newest 1,000 changes and denied requests on this node. Task submissions and results are recorded with each task.</p>`;
}
