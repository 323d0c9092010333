// Nodes: the fleet, its rollouts, partitions, worker pools and workers.
import {get, getTagged, post, remove} from '../core/api.js';
import {Meter} from '../core/charts.js';
import {count, plural} from '../core/format.js';
import {Notice} from '../core/layout.js';
import {useMay} from '../core/me.js';
import {go, link} from '../core/route.js';
import {length} from '../core/time.js';
import {Action, html, Loaded, say, Status, Table, Time, useData} from '../core/ui.js';
import {Fleet, NodePage} from './fleet.js';
import {Ask, linkWith, matches, Named, Parts, Search, size} from './parts.js';
import {RolloutPage, Rollouts} from './rollouts.js';
import {saveSetting} from './save_setting.js';

const sum = (list, key) => list.reduce((n, x) => n + x[key], 0);

function Dispatch() {
  const may = useMay('operator');
  const status = useData((signal) => get('status', {}, signal), [], {every: 15000, wants: (x) => x.kind.startsWith('dispatch')});
  const on = status.data?.running;
  if (!status.data) return null;
  const toggle = async () => {
    await post(on ? 'stop' : 'start');
    status.reload();
  };
  return html`<${Status} value=${on ? 'healthy' : 'paused'} word=${on ? 'Dispatch running' : 'Dispatch paused'} />
    ${may && html`<${Action} act=${toggle} ask=${on && {text: 'Pause dispatch?', detail: 'No new tasks start on any node. Running tasks continue.', yes: 'Pause'}}>
      ${on ? 'Pause' : 'Resume'}</${Action}>`}`;
}

function Replica({group, member, up}) {
  const behind = member.missing_entries ? `${count(member.missing_entries)} behind` : 'behind';
  const notes = [!up && 'down', member.role === 'learner' && 'learner', member.behind && behind,
    up && member.silent > 5 && group.leads && `no response for ${length(member.silent)}`].filter(Boolean);
  return notes.length ? html`<${Status} value="degraded" word=${`${member.node}: ${notes.join(', ')}`} />` : html`<span class="tag">${member.node}</span>`;
}

function Partitions() {
  const may = useMay('admin');
  const found = useData((signal) => get('cluster', {}, signal), [], {every: 3000});
  const cluster = found.data ?? {partitions: [], nodes: []};
  const groups = cluster.partitions.map((x) => ({...x, id: x.partition})).sort((a, b) => !!a.leader - !!b.leader || a.partition - b.partition);
  const up = new Set(cluster.nodes.filter((x) => x.status === 'up').map((x) => x.name));
  const transfer = (x) => async ({node}) => {
    await post(`cluster/partitions/${x.partition}/transfer`, node ? {node} : {});
    setTimeout(found.reload, 500);
  };
  const receiving = groups.some((x) => x.received_seconds_ago < 30);
  const columns = [
    {name: 'Partition', sort: (x) => x.partition, of: (x) => html`<strong>Partition ${x.partition}</strong>`},
    {name: 'Leader', sort: (x) => x.leader, of: (x) => x.leader || (receiving ? 'not known yet'
      : html`<${Status} value="unhealthy" word="no leader" /> since <${Time} value=${x.leaderless_since} />`)},
    {name: 'Term', class: 'number', of: (x) => count(x.term)},
    {name: 'Committed', class: 'number', of: (x) => count(x.commit_index)},
    {name: 'Applied', class: 'number', of: (x) => (x.receiving_bytes === undefined ? count(x.applied_index) : `receiving a snapshot: ${size(x.receiving_bytes)}`)},
    {name: 'Replicas', class: 'wide bare', of: (x) => html`<span class="chips">${x.members.map((member) => html`<${Replica} group=${x} member=${member} up=${up.has(member.node)} />`)}</span>`},
  ];
  if (may && up.size > 1) columns.push({name: 'Actions', class: 'actions', of: (x) => html`<${Ask} button="Transfer…" yes="Transfer"
    title="Transfer leadership of partition ${x.partition}" act=${transfer(x)} done="Transfer started" fields=${[{key: 'node', name: 'New leader',
      options: [['', 'Any up-to-date replica'], ...x.members.map((y) => y.node).filter((y) => up.has(y) && y !== x.leader)]}]} />`});
  return html`<${Loaded} of=${found}><${Table} label="Partitions" columns=${columns} rows=${groups} limit=${50} none="This node has not joined a cluster yet." /></${Loaded}>`;
}

function hostsOf(pools) {
  const nodes = pools.filter((x) => !x.worker);
  const workers = pools.length - nodes.length;
  return [nodes.length > 1 ? plural(nodes.length, 'node') : nodes[0]?.node, workers && plural(workers, 'worker')].filter(Boolean).join(', ');
}

function Pools() {
  const may = useMay('admin');
  const pools = useData((signal) => get('pools', {}, signal), [], {every: 3000});
  const types = new Map();
  for (const x of pools.data?.pools || []) {
    if (!types.has(x.task_type)) types.set(x.task_type, []);
    types.get(x.task_type).push(x);
  }
  const rows = [...types].map(([id, of]) => ({id, of, busy: sum(of, 'busy'), slots: sum(of, 'slots'), waiting: sum(of, 'waiting'), stuck: sum(of, 'abandoned')}))
    .sort((a, b) => b.waiting - a.waiting || b.busy - a.busy || a.id.localeCompare(b.id));
  const config = useData((signal) => getTagged('config', signal), [], {every: 3000});
  const set = (type) => async ({slots}) => {
    await saveSetting(`pools/${encodeURIComponent(type)}`, {slots}, config);
    pools.reload();
  };
  const columns = [
    {name: 'Task type', sort: (x) => x.id, of: (x) => html`<${Named} href=${link(['tasks'], {task_type: x.id})} name=${x.id} detail=${x.of[0].description} />`},
    {name: 'Busy slots', class: 'number', sort: (x) => x.busy, of: (x) => html`<span class="gauge slots"><${Meter} value=${x.busy} max=${x.slots}
      label=${`${x.busy} of ${x.slots} slots busy`} />${count(x.busy)} of ${count(x.slots)}</span>`},
    {name: 'Waiting', class: 'number', sort: (x) => x.waiting, of: (x) => count(x.waiting)},
    {name: 'Started', class: 'number', sort: (x) => sum(x.of, 'started'), of: (x) => count(sum(x.of, 'started'))},
    {name: 'Runs on', class: 'tight', of: (x) => html`${hostsOf(x.of)} ${x.stuck > 0 && html`<${Status} value="degraded" word=${`${x.stuck} not stopping`} />`}`},
  ];
  if (may) columns.push({name: 'Actions', class: 'actions', of: (x) => config.data && x.of.some((y) => !y.worker) && html`<${Ask} button="Set slots…"
    title="Slots for ${x.id}" act=${set(x.id)} done="Saved" fields=${[{key: 'slots', name: 'Concurrent tasks per node', type: 'number',
      min: 1, max: 10000, required: true, value: config.data.value.slots[x.id] ?? x.of.find((y) => !y.worker).slots}]} />`});
  const unserved = pools.data?.types_without_handler || [];
  return html`<${Loaded} of=${pools}>${unserved.length > 0 && html`<${Notice} tone="busy"><p>No worker is connected for ${unserved.join(', ')}. Such tasks wait until one connects.</p></${Notice}>`}
    <${Table} label="Pools" columns=${columns} rows=${rows} limit=${50} />
    <p class="quiet small">A node runs at most ${pools.data?.max_concurrent_tasks} tasks at once.</p></${Loaded}>`;
}

function Workers({path, query}) {
  const may = useMay('operator');
  const workers = useData((signal) => get('workers', {}, signal), [], {every: 3000});
  const all = query.has('all');
  const rows = (workers.data?.workers || []).filter((x) => (all || x.busy || x.attached) && matches(query.get('find'), x.id, x.name, x.task_type, x.node, x.address, x.host, x.version))
    .sort((a, b) => b.busy - a.busy || b.attached - a.attached || a.id.localeCompare(b.id));
  const detach = (x) => async () => {
    await remove(`workers/${encodeURIComponent(x.id)}`);
    say('The worker receives no new tasks');
    workers.reload();
  };
  const columns = [
    {name: 'Worker', sort: (x) => x.name || x.id, of: (x) => html`<${Named} name=${x.name || x.id} detail=${x.attached && `on ${x.host ?? x.address}, via ${x.node}`} />`},
    {name: 'Version', sort: (x) => x.version, of: (x) => x.version ?? '–'},
    {name: 'State', class: 'bare', sort: (x) => Number(!x.busy), of: (x) => html`<${Status} value=${x.busy ? 'running' : 'pending'} word=${(x.busy ? 'busy' : 'idle') + (x.drained ? ', drained' : x.retired ? ', retired' : '')} />`},
    {name: 'Task type', sort: (x) => x.task_type, of: (x) => x.task_type},
    {name: 'Running', of: (x) => (x.task ? html`<a href=${link(['tasks', x.task])}>View task</a>` : x.attached ? `${x.running} of ${x.slots} slots` : '–')},
    {name: 'Since', class: 'tight', sort: (x) => x.since, of: (x) => html`<${Time} value=${x.since} />`},
    {name: 'Completed', class: 'number', sort: (x) => x.completed, of: (x) => count(x.completed)},
    {name: 'Failed', class: 'number', sort: (x) => x.failed, of: (x) => count(x.failed)},
  ];
  if (may) columns.push({name: 'Actions', class: 'actions', of: (x) => x.attached && html`<${Action} class="danger" act=${detach(x)}
    ask=${{text: `Remove worker ${x.name}?`, detail: 'It receives no new tasks. Its running tasks may finish.', yes: 'Remove'}}>Remove</${Action}>`});
  return html`<div class="toolbar"><${Search} path=${path} query=${query} name="find" label="Search by name, type or node" />
      <button class="chip" aria-pressed=${all} onClick=${() => go(linkWith(path, query, {all: all ? '' : 1}), {replace: true})}>Show idle built-in workers</button></div>
    <${Loaded} of=${workers}><${Table} label="Workers" columns=${columns} rows=${rows} limit=${50}
      none=${query.get('find') ? 'No workers match this search.' : 'No workers are connected or busy.'} /></${Loaded}>`;
}

const parts = [['cluster', 'Fleet', Fleet], ['rollouts', 'Rollouts', Rollouts], ['partitions', 'Partitions', Partitions], ['pools', 'Pools', Pools], ['workers', 'Workers', Workers]];

export default function Nodes({path, query}) {
  const [at, , Part] = parts.find(([x]) => x === (path[0] ?? (query.has('all') && 'partitions'))) ?? parts[0];
  const props = {path: ['nodes', ...path], query};
  if (at === 'cluster' && path[1]) return html`<${NodePage} key=${path[1]} name=${path[1]} ...${props} />`;
  if (at === 'rollouts' && path[1]) return html`<${RolloutPage} key=${path[1]} id=${path[1]} ...${props} />`;
  return html`<${Parts} view="nodes" label="Nodes" parts=${parts} at=${at}><${Dispatch} /></${Parts}><${Part} ...${props} />`;
}
