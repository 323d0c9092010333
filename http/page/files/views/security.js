// The newest security scan of each node's machine: its findings and their remediation.
import {get, parseJson, put} from '../core/api.js';
import {Empty, Panel, Stat} from '../core/layout.js';
import {useMay, useMayChange, useMe} from '../core/me.js';
import {link} from '../core/route.js';
import {Action, html, Loaded, Status, Table, Time, useData} from '../core/ui.js';
import {useReports} from './machine.js';
import {Ask, Named, OnNode, start, useNodes, useRun} from './parts.js';
import {RunProgress} from './task_actions.js';

const here = ['admin', 'security'];
const levels = ['high', 'medium', 'low', 'info'];
const looks = {high: 'failed', medium: 'degraded', low: 'pending', info: 'pending'};
const day = 86400;

const key = 'security/suppressions'; // one JSON object for all, as the scan reads it

async function suppressions(signal) {
  const {keys: [x]} = await get('keys', {prefix: key, values: true, limit: 1}, signal);
  return x?.key === key ? {all: parseJson(x.value), version: x.version} : {all: {}, version: 0};
}

// Reads, changes and writes; again when somebody else wrote in between.
async function change(f) {
  for (let left = 4; ; --left) {
    const {all, version} = await suppressions();
    f(all);
    try {
      return await put(`keys/${key}`, {value: JSON.stringify(all)}, {version});
    } catch (error) {
      if (error.status !== 409 || left === 0) throw error;
    }
  }
}

/** Findings with the same remediation are one row. */
function rules(findings) {
  const found = new Map();
  for (const x of findings) {
    const id = x.id.split(':')[0];
    if (!found.has(id)) found.set(id, {...x, id, all: []});
    found.get(id).all.push(x);
  }
  return [...found.values()].sort((a, b) => levels.indexOf(a.severity) - levels.indexOf(b.severity));
}

const scanFields = [
  {key: 'checks', name: 'Only these checks', type: 'lines', hint: 'One per line: files, accounts, sshd, sudo, kernel, sockets, startup, packages, node, baseline, lynis. Empty: all except lynis'},
  {key: 'paths', name: 'Only these directories', type: 'lines', hint: 'One per line. Empty: all local file systems'},
  {key: 'root', name: 'Root directory', placeholder: '/', hint: 'To scan a mounted image instead of this machine'},
];

function Scan({scan, may, silent, reload}) {
  const me = useMe();
  const x = scan.result;
  if (!x) return null;
  const suppress = (id) => async ({reason, days}) => {
    const until = days === 'ever' ? null : Math.floor(Date.now() / 1000) + Number(days) * day;
    await change((all) => { all[id] = {reason: reason || '', by: me.key || me.role, until}; });
    reload();
  };
  const where = (y) => html`<li>${y.where || y.id} <span class="quiet">${y.detail}</span> ${y.new && html`<span class="tag">new</span> `}${
    silent[y.id] ? html`<span class="quiet">suppressed from the next scan</span>` : may && html`<${Ask} class="plain" button="Suppress…"
      title="Suppress ${y.id}" yes="Suppress" act=${suppress(y.id)} fields=${[{key: 'reason', name: 'Reason', required: true},
        {key: 'days', name: 'Duration', value: '90', options: [['7', '7 days'], ['30', '30 days'], ['90', '90 days'], ['365', '1 year'], ['ever', 'Forever']]}]} />`}</li>`;
  const columns = [
    {name: 'Finding', of: (y) => html`<${Named} name=${y.what} detail=${y.why} />`},
    {name: 'Severity', class: 'bare', of: (y) => html`<${Status} value=${looks[y.severity]} word=${y.severity} />`},
    {name: 'Remediation', class: 'wide', of: (y) => y.mend},
    {name: 'Location', class: 'wide bare', of: (y) => html`<div><ul class="plain">${y.all.slice(0, 10).map(where)}</ul>${y.all.length > 10 && `and ${y.all.length - 10} more`}</div>`},
  ];
  const {difference, counts} = x;
  return html`<div class="stats"><${Stat} label="Score" value=${x.score} hint="of 100" />${levels.map((y) => html`
      <${Stat} label=${y[0].toUpperCase() + y.slice(1)} value=${counts[y]} tone=${counts[y] ? {high: 'bad', medium: 'warn'}[y] : undefined} />`)}</div>
    <p class="quiet">Scanned <${Time} value=${scan.finished_at} /> on ${scan.node}${x.root && x.root !== '/' && html` under <code>${x.root}</code>`}.
      ${counts.suppressed > 0 && ` ${counts.suppressed} suppressed.`}
      ${difference?.compared_with && ` Since the previous scan: ${difference.new} new, ${difference.gone} resolved.`}</p>
    <${Table} label="Findings" columns=${columns} rows=${rules(x.findings)} none="No findings." />
    ${x.findings_left_out > 0 && html`<p>${x.findings_left_out} more are in <code>${x.report}</code>.</p>`}
    ${x.not_looked_at.length > 0 && html`<details><summary>Skipped checks: ${x.not_looked_at.length}</summary><dl class="facts">${
      x.not_looked_at.map((y) => html`<dt>${y.what}</dt><dd>${y.why}</dd>`)}</dl></details>`}`;
}

export default function Security({query}) {
  const may = useMay('operator');
  const nodes = useNodes();
  const on = query.get('on') || nodes[0];
  const scans = useData((signal) => get('tasks', {task_type: 'security_scan', status: 'completed', limit: 100}, signal), [],
    {wants: (x) => x.kind === 'task_completed' && x.task.task_type === 'security_scan'});
  const silent = useData(suppressions, [], {every: 30000});
  const mine = (scans.data || []).filter((x) => x.node === on);
  const run = useRun(query.get('run') || mine[0]?.id);
  const scan = run.data;
  const kept = useReports(on).data?.security_scan;
  const again = (id) => async () => {
    await change((all) => { delete all[id]; });
    silent.reload();
  };
  const begin = (payload) => start({name: 'Security scan', task_type: 'security_scan', payload,
    placement: nodes.length > 1 ? {node: on} : undefined}, here, {on: query.get('on')});
  const rows = Object.entries(silent.data?.all || {}).map(([id, x]) => ({id, ...x}));
  const columns = [
    {name: 'Finding', of: (x) => x.id}, {name: 'Reason', of: (x) => x.reason}, {name: 'By', of: (x) => x.by},
    {name: 'Until', of: (x) => html`<${Time} value=${x.until && new Date(x.until * 1000).toISOString()} none="forever" />`},
  ];
  if (may) columns.push({name: 'Actions', class: 'actions', of: (x) => html`<${Action} act=${again(x.id)}>Unsuppress</${Action}>`});
  return html`<div class="toolbar"><${OnNode} nodes=${nodes} on=${on} to=${(x) => link(here, {on: x})} />
      ${useMayChange({task_type: 'security_scan'}) && html`<${Ask} class="main end" button="Scan now…" title="Scan ${on}" yes="Scan" act=${begin} fields=${scanFields}>
        <p>A scan is read-only.</p></${Ask}>`}</div>
    <${Loaded} of=${scans}>${!run.data && !query.get('run') && mine.length === 0
      ? kept ? html`<${Scan} scan=${kept} may=${may} silent=${silent.data?.all || {}} reload=${silent.reload} />`
        : html`<${Empty} title="No recent scan of this node">A scan checks permissions, accounts, SSH, open ports and packages.</${Empty}>`
      : html`<${Loaded} of=${run}>${scan && html`${scan.status !== 'completed' && html`<${RunProgress} task=${scan} />`}
        <${Scan} scan=${scan} may=${may} silent=${silent.data?.all || {}} reload=${silent.reload} />`}</${Loaded}>`}</${Loaded}>
    ${rows.length > 0 && html`<${Panel} title="Suppressed findings" flush><${Table} label="Suppressed findings" columns=${columns} rows=${rows} /></${Panel}>`}
    ${mine.length > 1 && html`<${Panel} title="Recent scans"><ul>${mine.slice(0, 10).map((x) => html`
      <li><a href=${link(here, {on: query.get('on'), run: x.id})}><${Time} value=${x.finished_at} /></a> ${x.progress.message}</li>`)}</ul></${Panel}>`}
    <p class="quiet small">To record a file integrity baseline, run <code>overwatch security baseline update PATH</code>. For regular scans,
      ${' '}create a <a href=${link(['plans'])}>schedule</a> with the task type <code>security_scan</code>.</p>`;
}
