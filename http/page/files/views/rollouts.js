// @ts-check
// Rollouts: the list, a form for a new one, and the nodes of one rollout.
import {get, post, submit} from '../core/api.js';
import {count, plural} from '../core/format.js';
import {Empty, PageHeader} from '../core/layout.js';
import {useMayChange} from '../core/me.js';
import {go, link} from '../core/route.js';
import {length} from '../core/time.js';
import {Action, html, Loaded, Status, Table, Time, useData} from '../core/ui.js';
import {exactDuration, fieldError, labelLines, readLabels} from './inputs.js';
import {Ask, Choices, matches, Named, Search} from './parts.js';

/**
 * @typedef {{node: string, status: string, obstacle: string | null, exit_code: number | null, seconds: number | null, last_line: string | null,
 *   task: string | null}} RolloutNode
 * @typedef {{id: string, name: string, status: string, tag: string, labels: Record<string, string>, parallel: number | null, max_failures: number | null,
 *   timeout: number, created_at: string, created_by: string | null, cancel_requested: boolean, cancelled_by: string | null,
 *   counts: Record<string, number>, nodes: RolloutNode[]}} Rollout
 * @typedef {{command: string, labels?: string[], nodes?: string[], all: boolean, parallel?: number, max_failures?: number, timeout: string,
 *   wait_offline: boolean, wait_restart: boolean}} RolloutFields
 */

/** For each status of a node, the most urgent first: the status that it looks like. @type {Record<string, string>} */
const looks = {failed: 'failed', running: 'running', restarting: 'retrying', queued: 'queued', waiting: 'pending', offline: 'warning', draining: 'warning',
  cancelled: 'cancelled', skipped: 'skipped', completed: 'completed'};
const order = Object.keys(looks);

/** @param {Rollout} x */
const statusesOf = (x) => order.filter((status) => x.counts[status]);

/** @param {Rollout} x */
const badgeOf = (x) => html`<${Status} value=${x.status} word=${x.status === 'running' && x.cancel_requested ? 'cancelling' : undefined} />`;

const fields = [
  {key: 'command', name: 'Command', required: true, hint: "The name of a command in each node's configuration"},
  {key: 'labels', name: 'Nodes with these labels', type: 'lines', hint: 'One per line, such as role=web'},
  {key: 'nodes', name: 'Nodes with these names', type: 'lines', hint: 'One per line'},
  {key: 'all', name: 'All servers and edge nodes', type: 'checkbox'},
  {key: 'parallel', name: 'Nodes at a time', type: 'number', min: 1, placeholder: 'All'},
  {key: 'max_failures', name: 'Stop after this many failures', type: 'number', min: 1, placeholder: 'No limit'},
  {key: 'timeout', name: 'Timeout on each node', type: 'duration', required: true, value: '30m'},
  {key: 'wait_offline', name: 'Wait for offline nodes', type: 'checkbox'},
  {key: 'wait_restart', name: 'Wait for each node to restart after the command', type: 'checkbox'},
];

/** @param {RolloutFields} values */
async function create({command, timeout, labels = [], ...rest}) {
  if (rest.all === Boolean(labels.length || rest.nodes)) throw fieldError('all', 'Either enter labels or names, or select all nodes.');
  const {id} = await submit('rollouts', {...rest, labels: readLabels(labels, 'labels'), task: {name: command, payload: {command}, timeout}});
  go(link(['nodes', 'rollouts', id]));
}

export function Rollouts() {
  const may = useMayChange();
  const found = useData((signal) => get('rollouts', {limit: 1000}, signal), [], {every: 3000});
  /** @type {import('../core/table.js').Column<Rollout>[]} */
  const columns = [
    {name: 'Command', of: (x) => html`<${Named} href=${link(['nodes', 'rollouts', x.id])} name=${x.name} detail=${labelLines(x.labels).join(', ')} />`},
    {name: 'Status', class: 'bare', of: badgeOf},
    {name: 'Nodes', class: 'wide bare', of: (x) => statusesOf(x).map((status) => `${count(x.counts[status])} ${status}`).join(', ')},
    {name: 'Started', class: 'tight', of: (x) => html`<${Time} value=${x.created_at} />`},
  ];
  const none = html`<${Empty} title="No rollouts yet."><p>A rollout runs a command on many nodes, a few at a time, and stops when too many fail.</p></${Empty}>`;
  return html`${may && html`<div class="toolbar"><span class="row end"><${Ask} class="main" button="New rollout" yes="Start rollout" fields=${fields} act=${create} /></span></div>`}
    <${Loaded} of=${found}><${Table} label="Rollouts" columns=${columns} rows=${found.data?.rollouts ?? []} limit=${50} none=${none} /></${Loaded}>`;
}

/** @param {{of: Rollout, done: () => void}} props */
function RolloutActions({of: x, done}) {
  const change = (/** @type {string} */ action) => () => post(`rollouts/${x.id}/${action}`).then(done);
  const left = plural(x.nodes.length - (x.counts.completed ?? 0), 'node');
  if (x.status === 'running') return !x.cancel_requested && html`<${Action} class="danger" act=${change('cancel')} ask=${{text: `Cancel the rollout of ${x.name}?`,
    detail: 'Waiting nodes are skipped, and running commands are stopped.', yes: 'Cancel rollout', no: 'Keep it'}}>Cancel rollout</${Action}>`;
  return x.status !== 'completed' && html`<${Action} class="main" act=${change('resume')} ask=${{text: `Run ${x.name} again on ${left}?`,
    detail: 'Nodes that completed are left out.', yes: 'Resume'}}>Resume</${Action}>`;
}

/** @type {import('../core/table.js').Column<RolloutNode & {id: string}>[]} */
const nodeColumns = [
  {name: 'Node', sort: (x) => x.node, of: (x) => html`<${Named} href=${link(['nodes', 'cluster', x.node])} name=${x.node} detail=${x.obstacle} />`},
  {name: 'Status', class: 'bare', sort: (x) => order.indexOf(x.status), of: (x) => html`<${Status} value=${looks[x.status]} word=${x.status} />`},
  {name: 'Exit code', class: 'number', sort: (x) => x.exit_code, of: (x) => x.exit_code ?? '–'},
  {name: 'Duration', class: 'number', sort: (x) => x.seconds, of: (x) => length(x.seconds)},
  {name: 'Last line', class: 'wide bare', of: (x) => x.last_line},
  {name: 'Task', class: 'actions tight', of: (x) => x.task && html`<a href=${link(['tasks', x.task])}>View task</a>`},
];

/** @param {{id: string, path: string[], query: URLSearchParams}} props */
export function RolloutPage({id, path, query}) {
  const may = useMayChange();
  const found = useData((signal) => get(`rollouts/${encodeURIComponent(id)}`, {}, signal), [id], {every: 2000});
  const parent = {href: link(['nodes', 'rollouts']), title: 'Rollouts'};
  /** @type {Rollout | undefined} */
  const x = found.data;
  if (!x) return html`<${PageHeader} title="Rollout" parent=${parent} /><${Loaded} of=${found} />`;
  const facts = [x.created_by && `by ${x.created_by}`, labelLines(x.labels).join(', '), x.parallel && `${plural(x.parallel, 'node')} at a time`,
    x.max_failures && `stops after ${plural(x.max_failures, 'failure')}`, `timeout ${exactDuration(x.timeout)}`, x.cancelled_by && `cancelled by ${x.cancelled_by}`];
  const chosen = query.get('status');
  const rows = x.nodes.filter((y) => (!chosen || y.status === chosen) && matches(query.get('q'), y.node, y.last_line)).map((y) => ({...y, id: y.node}));
  const filters = [['', 'All', x.nodes.length], ...statusesOf(x).map((status) => [status, status[0].toUpperCase() + status.slice(1), x.counts[status]])];
  return html`<${PageHeader} title=${x.name} parent=${parent} badge=${badgeOf(x)} meta=${html`Started <${Time} value=${x.created_at} /> · ${facts.filter(Boolean).join(' · ')}`}>
      ${may && html`<${RolloutActions} of=${x} done=${found.reload} />`}</${PageHeader}>
    <${Loaded} of=${found}><div class="toolbar"><${Search} path=${path} query=${query} label="Search by node or output" />
      <${Choices} path=${path} query=${query} name="status" label="Status" options=${filters} /></div>
    <${Table} label="Nodes" columns=${nodeColumns} rows=${rows} limit=${50} sort=${{by: 'Status'}} none="No nodes match these filters." /></${Loaded}>`;
}
