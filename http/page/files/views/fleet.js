// @ts-check
// Servers and edge nodes as one searchable table, and a page for each. Work is linear in their number, and 50 rows are drawn at first.
import {get, post, put, remove} from '../core/api.js';
import {count, plural} from '../core/format.js';
import {Empty, Notice, PageHeader, Panel, Stat} from '../core/layout.js';
import {useMay} from '../core/me.js';
import {go, link} from '../core/route.js';
import {Action, html, Loaded, say, Status, Table, Time, useData} from '../core/ui.js';
import {Actors} from './actors.js';
import {AddEdge, EdgeActions, EdgeFacts} from './edges.js';
import {fieldError, labelLines} from './inputs.js';
import {Machine} from './machine.js';
import {Ask, Choices, matches, Named, Search} from './parts.js';
import {Range, rangeOf, Series} from './series.js';
import {amount, ReadingMeter, resourcesOf, worst} from './values.js';

/**
 * @import {Edge} from '../core/types.js'
 * @import {Reading, Resource} from './uptime.js'
 * @typedef {Resource & {node: string | null, problem: string | null}} MachineResource
 * @typedef {{name: string, address: string, status: string, since: string, version: string | null, protocol: number, format: number,
 *   round_trip_ms: number, clock_offset_ms: number, draining: boolean, problem: string | null, stop_obstacle: string | null}} Member
 * @typedef {{node: string, cpus: number, memory_mb: number, cpu_held: number, memory_mb_held: number, io_held: number, running: number,
 *   reserved_for: string | null, draining: boolean, drain_until: string | null, labels: Record<string, string>}} Capacity
 * @typedef {{node: string, waiting_for: string | null, nodes: Member[], partitions: {leader: string | null}[], removed: string[]}} Cluster
 * @typedef {ReturnType<typeof describeNodes>[number]} Node
 * @typedef {{path: string[], query: URLSearchParams}} Place
 */

const machineTypes = ['system', 'node', 'disk'];

/**
 * The system, node and disk resources, by the name of their node.
 * @param {MachineResource[]} resources
 */
export function machinesOf(resources) {
  /** @type {Map<string, MachineResource[]>} */
  const machines = new Map();
  for (const x of resources) {
    if (!machineTypes.includes(x.resource_type) || !x.node) continue;
    const name = x.resource_type === 'node' ? x.resource_id : x.node;
    machines.set(name, [...machines.get(name) ?? [], x]);
  }
  return machines;
}

/** For each state, worst first: the status that it looks like. @type {Record<string, string>} */
const states = {down: 'down', overdue: 'down', unhealthy: 'unhealthy', degraded: 'degraded', draining: 'paused', offline: 'pending', up: 'up'};
const stateOrder = Object.keys(states);

/**
 * @param {Cluster} cluster
 * @param {Edge[]} edges
 * @param {Capacity[]} capacities
 * @param {MachineResource[]} resources
 */
function describeNodes(cluster, edges, capacities, resources) {
  const capacity = new Map(capacities.map((x) => [x.node, x]));
  const machines = machinesOf(resources);
  const nodes = [...cluster.nodes.map((server) => ({...server, role: 'server', server, edge: null})),
    ...edges.map((edge) => ({...edge, role: 'edge', status: edge.status === 'online' ? 'up' : edge.status, address: '', problem: null,
      draining: capacity.get(edge.name)?.draining ?? false, server: null, edge}))];
  return nodes.map((node) => {
    const own = (machines.get(node.name) ?? []).filter((x) => x.status !== 'paused');
    const current = node.status === 'up' ? own : []; // otherwise its last readings are stale
    const all = (/** @type {string} */ type, /** @type {string} */ metric) => current.filter((x) => x.resource_type === type)
      .flatMap((x) => x.readings.filter((r) => r.name === metric && r.value !== null).map((r) => ({...r, resource: x.resource_id})));
    const health = worst(own.filter((x) => x.status !== 'no_data'));
    const condition = node.status !== 'up' ? node.status : node.problem || ['critical', 'unhealthy'].includes(health) ? 'unhealthy' : health === 'degraded' ? 'degraded' : 'up';
    const state = node.draining && node.status === 'up' ? 'draining' : condition;
    const has = capacity.get(node.name);
    const disks = all('disk', 'used_percent').sort((a, b) => Number(b.value) - Number(a.value));
    return {
      ...node, id: node.name, state, condition, has, disks, disk: disks.at(0), cpu: all('system', 'cpu_percent').at(0), memory: all('system', 'memory_percent').at(0),
      lag: all('node', 'lag_entries').at(0)?.value, problems: [node.problem, ...current.map((x) => x.problem)].filter(Boolean),
      labels: labelLines(node.edge?.labels ?? has?.labels), running: node.edge?.running ?? has?.running,
      leads: cluster.partitions.filter((x) => x.leader === node.name).length,
    };
  });
}

function useFleet() {
  const cluster = useData((signal) => get('cluster', {}, signal), [], {every: 5000});
  const edges = useData((signal) => get('edges', {}, signal), [], {every: 5000});
  const work = useData((signal) => Promise.all([get('resources', {}, signal), get('monitors', {}, signal)]), [], {every: 5000});
  const [resources, monitors] = work.data ?? [];
  const nodes = cluster.data ? describeNodes(cluster.data, edges.data?.edges ?? [], resources?.nodes ?? [], resourcesOf(monitors?.monitors ?? [])) : [];
  const reload = () => {
    cluster.reload();
    edges.reload();
    work.reload();
  };
  const notices = html`${cluster.data?.waiting_for && html`<${Notice} role="status"><p>This node is not ready and is waiting for ${cluster.data.waiting_for}</p></${Notice}>`}
    ${edges.error && html`<${Notice} role="status"><p>Edge nodes may be missing or out of date: ${edges.error.message}</p></${Notice}>`}
    ${work.error && html`<${Notice} role="status"><p>Usage and health may be missing or out of date: ${work.error.message}</p></${Notice}>`}`;
  return {cluster: edges.loading ? {...cluster, data: undefined} : cluster, nodes, reload, notices, isCurrent: !cluster.error && !work.error};
}

/** @param {string} name */
const nodePath = (name) => `cluster/nodes/${encodeURIComponent(name)}`;

/** @param {{of: Node}} props */
const State = ({of: x}) => [x.draining && 'draining', (x.condition !== 'up' || !x.draining) && x.condition]
  .map((state) => state && html`<${Status} value=${states[state]} word=${state} /> `);

/** @type {(reading: (Reading & {resource: string}) | undefined, label: string) => unknown} */
const usage = (reading, label) => (reading ? html`<span class="gauge" title=${reading.resource}><${ReadingMeter} of=${reading} label=${label} />${
  Math.round(Number(reading.value))}%</span>` : '–');

/** @param {{nodes: Node[], done: () => void}} props */
function AddServer({nodes, done}) {
  const add = async (/** @type {{name: string, address: string}} */ x) => {
    if (nodes.some((node) => node.name === x.name)) throw fieldError('name', `A node named "${x.name}" already exists. Choose another name.`);
    const member = nodes.find((node) => node.address === x.address);
    if (member) throw fieldError('address', `The server ${member.name} already has this address.`);
    await put(nodePath(x.name), {address: x.address});
    done();
  };
  return html`<${Ask} button="Add server" yes="Add server" act=${add} done="The node may now join" fields=${[{key: 'name', name: 'Name', required: true},
      {key: 'address', name: 'Address', required: true, placeholder: '10.0.0.4:7700', hint: 'Its caf.address and caf.port'}]}>
    <p>Then start it with a <code>cluster.nodes</code> that lists itself and some members. Create its certificate with <code>overwatch cluster issue</code>.</p></${Ask}>`;
}

/** @param {Place} props */
export function Fleet({path, query}) {
  const may = useMay('admin');
  const {cluster, nodes, reload, notices} = useFleet();
  const searched = nodes.filter((x) => matches(query.get('q'), x.name, x.role, x.address, x.version, ...x.labels)).sort((a, b) => a.name.localeCompare(b.name));
  const inState = (/** @type {string | null} */ state) => searched.filter((x) => !state || x.state === state || (state !== 'up' && x.condition === state));
  const up = nodes.filter((x) => x.status === 'up');
  const [fullest] = nodes.filter((x) => x.disk).sort((a, b) => Number(b.disk?.value) - Number(a.disk?.value));
  const versions = [...new Set(nodes.map((x) => x.version).filter(Boolean))]
    .map((version) => ({version, nodes: nodes.filter((x) => x.version === version).length})).sort((a, b) => b.nodes - a.nodes);
  const filters = ['', ...stateOrder].filter((x) => !x || inState(x).length || x === query.get('state'))
    .map((x) => [x, x ? x[0].toUpperCase() + x.slice(1) : 'All', inState(x).length]);
  const pageOf = (/** @type {Node} */ x) => link(['nodes', 'cluster', x.name]);
  /** @type {import('../core/table.js').Column<Node>[]} */
  const columns = [
    {name: 'Node', sort: (x) => x.name, of: (x) => html`<${Named} href=${pageOf(x)} name=${x.name}
      detail=${x.problems[0] ?? [x.role, ...x.labels.slice(0, 3)].join(', ')} />`},
    {name: 'Status', class: 'bare', sort: (x) => stateOrder.indexOf(x.state), of: (x) => html`<${State} of=${x} />`},
    .../** @type {const} */ ([['CPU', 'cpu'], ['Memory', 'memory'], ['Disk', 'disk']]).map(([name, key]) =>
      ({name, class: 'number', sort: (/** @type {Node} */ x) => x[key]?.value, of: (/** @type {Node} */ x) => html`${usage(x[key], name)}`})),
    {name: 'Tasks', class: 'number', sort: (x) => x.running, of: (x) => x.running ?? '–'},
    {name: 'Partitions led', class: 'number optional', sort: (x) => x.leads, of: (x) => x.leads || '–'},
    {name: 'Version', class: 'tight', sort: (x) => x.version, of: (x) => x.version ?? '–'},
    {name: 'Since', class: 'tight optional', sort: (x) => x.since, of: (x) => html`<${Time} value=${x.since} />`},
  ];
  return html`<${Loaded} of=${cluster}>${cluster.data && html`${notices}
    <div class="stats"><${Stat} label="Nodes up" value=${count(up.length)} hint=${`of ${count(nodes.length)}`}
        tone=${nodes.some((x) => states[x.state] === 'down') ? 'bad' : undefined} />
      <${Stat} label="Running tasks" value=${count(up.reduce((sum, x) => sum + (x.running ?? 0), 0))} hint=${`on ${plural(up.reduce((sum, x) => sum + (x.has?.cpus ?? 0), 0), 'core')}`} />
      <${Stat} label="Fullest disk" value=${amount(fullest?.disk?.value, '%')} hint=${fullest?.disk?.resource} href=${fullest && pageOf(fullest)}
        tone=${{critical: 'bad', degraded: 'warn'}[fullest?.disk?.status ?? '']} />
      <${Stat} label="Version" value=${versions[0]?.version ?? '–'} hint=${versions.map((x, i) => `${i ? `${x.version} ` : ''}on ${plural(x.nodes, 'node')}`).join('; ')} /></div>
    <div class="toolbar"><${Search} path=${path} query=${query} label="Search by name, role, label or version" />
      <${Choices} path=${path} query=${query} name="state" label="Status" options=${filters} />
      ${may && html`<span class="row end"><${AddServer} nodes=${nodes} done=${reload} /><${AddEdge} /></span>`}</div>
    <${Table} label="Nodes" columns=${columns} rows=${inState(query.get('state'))} limit=${50} sort=${{by: 'Status'}} none="No nodes match these filters." />
    ${cluster.data.removed.length > 0 && html`<p class="quiet small">Removed, and rejected until added again: ${cluster.data.removed.join(', ')}</p>`}`}</${Loaded}>`;
}

/** @param {{node: Node, done: () => void}} props */
function Drain({node, done}) {
  const change = (/** @type {string} */ what) => async (/** @type {object} */ body) => {
    await post(`${nodePath(node.name)}/${what}`, body);
    done();
  };
  return node.draining ? html`<${Action} act=${change('resume')}>Resume</${Action}>`
    : html`<${Ask} button="Drain…" title="Drain ${node.name}" yes="Drain" act=${change('drain')} fields=${[{key: 'limit', name: 'Time limit for running tasks',
        type: 'duration', placeholder: 'None', hint: 'Such as 10m. After it, they are stopped and restarted on other nodes.'}]}>
      <p>No new tasks start on this node${node.server && ', and it hands over the partitions it leads'}.</p></${Ask}>`;
}

/** @param {{node: Node}} props */
function RemoveServer({node}) {
  const removeNode = async () => {
    await remove(nodePath(node.name));
    say(`Removed node ${node.name}`);
    go(link(['nodes']));
  };
  return html`<${Action} class="danger" act=${removeNode}
    ask=${{text: `Remove node ${node.name}?`, detail: 'It is rejected until it is added again.', yes: 'Remove'}}>Remove</${Action}>`;
}

/** For a drained node that is up. @param {{node: Node}} props */
function StopNotice({node}) {
  const obstacle = node.server?.stop_obstacle;
  if (obstacle) return html`<${Notice} tone="bad"><p><strong>It is not safe to stop this node:</strong> ${obstacle}.</p></${Notice}>`;
  return node.has?.running === 0 && node.leads === 0 && html`<${Notice} tone="good"><p>Drained. It is safe to stop this node.</p></${Notice}>`;
}

/** @param {{node: Node, server: Member, self: boolean, partitions: number}} props */
const ServerFacts = ({node, server, self, partitions}) => html`<${Panel} title="Cluster"><dl class="facts">
  <dt>${node.status === 'up' ? 'Up' : 'Down'} since</dt><dd><${Time} value=${node.since} /></dd>
  <dt>Leader of</dt><dd>${node.leads} of ${plural(partitions, 'partition')}</dd>
  ${typeof node.lag === 'number' && html`<dt>Replication lag</dt><dd>${plural(node.lag, 'entry', 'entries')}</dd>`}
  ${!self && node.status === 'up' && html`<dt>Round trip</dt><dd>${amount(server.round_trip_ms, 'ms')}</dd><dt>Clock offset</dt><dd>${amount(node.clock_offset_ms, 'ms')}</dd>`}
  <dt>Address</dt><dd>${node.address || '–'}</dd>
  ${node.version && html`<dt>Version</dt><dd>${node.version} (protocol ${server.protocol}, format ${server.format})</dd>`}
  ${node.labels.length > 0 && html`<dt>Labels</dt><dd>${node.labels.join(', ')}</dd>`}</dl></${Panel}>`;

/** @param {Place & {name: string}} props */
export function NodePage({name, path, query}) {
  const may = useMay('admin');
  const {cluster, nodes, reload, notices, isCurrent} = useFleet();
  const node = nodes.find((x) => x.name === name);
  const self = name === cluster.data?.node;
  const has = node?.has;
  return html`<${PageHeader} title=${name} parent=${{href: link(['nodes']), title: 'Nodes'}} badge=${node && html`<${State} of=${node} />`}
      meta=${self && 'This node serves the web UI.'}>${may && node && html`<${Drain} node=${node} done=${reload} />
        ${node.edge ? html`<${EdgeActions} edge=${node.edge} done=${reload} />` : !self && html`<${RemoveServer} node=${node} />`}`}</${PageHeader}>
    <${Loaded} of=${cluster}>${!node ? html`<${Empty} title="This node is not in the cluster." />` : html`<div class="stack">${notices}
    ${node.problems.length > 0 && html`<${Notice} tone="bad">${node.problems.map((x) => html`<p>${x}</p>`)}</${Notice}>`}
    ${node.state === 'draining' && isCurrent && html`<${StopNotice} node=${node} />`}
    <div class="columns">${node.edge ? html`<${EdgeFacts} edge=${node.edge} />`
      : html`<${ServerFacts} node=${node} server=${node.server} self=${self} partitions=${cluster.data?.partitions.length} />`}
    <${Panel} title="Resources"><dl class="facts">${!has && node.edge && html`<dt>Running</dt><dd>${node.status === 'up' ? plural(node.edge.running, 'task') : 'Unknown'}</dd>`}${has && html`
      <dt>Running</dt><dd>${plural(has.running, 'task')}${has.running > 0 && has.drain_until && html`; will be stopped <${Time} value=${has.drain_until} />`}</dd>
      <dt>Reserved</dt><dd>${has.cpu_held} of ${has.cpus} cores, ${count(has.memory_mb_held)} of ${count(has.memory_mb)} MiB${
        has.io_held > 0 && `, ${Math.round(has.io_held * 100)}% of disk I/O`}</dd>
      ${has.reserved_for && html`<dt>Held free for</dt><dd><a href=${link(['tasks', has.reserved_for])}>a long-waiting task</a></dd>`}`}
      ${node.disks.map((x) => html`<dt>Disk</dt><dd>${usage(x, 'Disk')} used on <a href=${link(['health', 'metrics'], {of: `disk/${x.resource}`})}>${
        x.resource}</a></dd>`)}</dl></${Panel}></div>
    ${!node.edge && html`<${Machine} node=${name} />`}
    <div><${Range} path=${path} query=${query} /><div class="charts">${/** @type {const} */ ([['cpu_percent', node.cpu], ['memory_percent', node.memory]]).map(([metric, reading]) => html`
      <${Series} resource=${`system/${reading?.resource ?? name}`} name=${metric} reading=${reading} ...${rangeOf(query)} path=${path} query=${query} />`)}</div></div>
    ${!node.edge && node.status === 'up' && html`<${Actors} node=${name} />`}
    </div>`}</${Loaded}>`;
}
