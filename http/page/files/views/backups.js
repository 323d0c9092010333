// Backups of files and of the node's store. Every operation is a task, and the URL names the one that is shown.
import {get, submit as submitOnce} from '../core/api.js';
import {Empty, Notice, Panel} from '../core/layout.js';
import {useMayChange} from '../core/me.js';
import {go, link} from '../core/route.js';
import {length} from '../core/time.js';
import {Action, Copy, html, Loaded, perform, Status, Table, Time, useData, useEffect} from '../core/ui.js';
import {Ask, OnNode, Show, size, start, useNodes, useRun} from './parts.js';
import {RunProgress} from './task_actions.js';

const here = ['admin', 'backups'];
const kinds = {files: 'Files and databases', node: 'Node store'};
const names = {create: 'Backup', list: 'List backups', verify: 'Verify backups', restore: 'Restore', prune: 'Prune backups'};

/** The result of any backup task. */
function Result({task, submit}) {
  const x = task.result;
  const trial = task.payload.dry_run && task.status === 'completed';
  if (!x) return null;
  const {total = 0, first = [], report} = x.problems || {};
  return html`${trial && submit && html`<p class="row"><span>This was a dry run. Nothing was changed.</span>
      <${Action} class="main" act=${() => submit({...task.payload, dry_run: false})}>${task.payload.action === 'prune' ? 'Prune' : 'Restore'} now</${Action}></p>`}
    ${x.whole !== undefined && html`<p><${Status} value=${x.whole ? 'healthy' : 'unhealthy'}
      word=${x.whole ? 'intact: all data was read back' : 'damaged'} /></p>`}
    ${x.entries && html`<${Table} label="Backup contents" limit=${50} rows=${x.entries.map((y) => ({...y, id: y.path}))} columns=${[
      {name: 'Path', of: (y) => y.path}, {name: 'Kind', of: (y) => y.kind}, {name: 'Size', class: 'number', of: (y) => size(y.size || 0)},
      {name: 'Modified', of: (y) => html`<${Time} value=${y.modified} />`}]} />
      ${x.total > x.entries.length && html`
        <p class="quiet">${x.total - x.entries.length} more: <code>overwatch backup list ${x.backup} --path PATH</code></p>`}`}
    ${first.length > 0 && html`<${Table} label="Problems" rows=${first.map((y, i) => ({...y, id: i}))}
      columns=${['kind', 'path', 'reason'].map((y) => ({name: y[0].toUpperCase() + y.slice(1), of: (z) => z[y]}))} />`}
    ${total > first.length && html`<p class="quiet">${total - first.length} more${report && html` are in <code>${report}</code>`}.</p>`}
    ${x.removed?.length > 0 && html`<p>${trial ? 'Would remove' : 'Removed'}: ${x.removed.join(', ')}</p>`}`;
}

const restoreFields = [
  {key: 'target', name: 'Target directory', required: true, placeholder: '/srv/restored', hint: "/etc/x is restored to DIRECTORY/etc/x. Use / to restore in place. Restored paths must be under the node's backup.roots"},
  {key: 'paths', name: 'Only these paths', type: 'lines', hint: 'One per line; * is a wildcard. Empty: everything'},
  {key: 'overwrite', name: 'Overwrite existing files', type: 'checkbox'},
];
const keepFields = ['last', 'daily', 'weekly', 'monthly'].map((key) => ({key, type: 'number', min: 0, name: `Keep ${key}`}));

const endsBackupTask = (x) => ['task_completed', 'task_failed'].includes(x.kind) && x.task.task_type === 'data_backup';

/** The finished backups, prunes and verifications of a destination among the newest tasks, whoever submitted them. The newest is first. */
const useOperations = (node, destination) => useData(async (signal) => {
  if (!destination) return [];
  const newest = (more) => get('tasks', {task_type: 'data_backup', status: ['completed', 'failed'], limit: 100, ...more}, signal)
    .then((all) => all.filter((x) => x.node === node && !x.tags.includes('backup-list')).slice(0, 5));
  const ids = new Set((await Promise.all([newest(), newest({search: '"verify"'})])).flat().map((x) => x.id));
  const tasks = await Promise.all([...ids].map((id) => get(`tasks/${id}`, {}, signal)));
  return tasks.filter((x) => x.result?.destination === destination).sort((a, b) => b.finished_at.localeCompare(a.finished_at));
}, [node, destination], {wants: endsBackupTask}).data ?? [];

export default function Backups({query}) {
  const may = useMayChange({task_type: 'data_backup'});
  const nodes = useNodes();
  const config = useData((signal) => get('config', {}, signal), []);
  const store = query.get('kind') === 'node';
  const on = query.get('on') || nodes[0];
  const isHere = on === nodes[0]; // only this node's configuration is known
  const set = (isHere && config.data?.restart_settings) || {};
  const usual = set['backup.destination'] && set['backup.destination'] + (store ? '-node' : '');
  const state = {kind: store ? 'node' : '', on: query.get('on'), at: query.get('at')};
  const repository = `${store ? 'node' : 'files'} ${on} ${query.get('at') || (isHere ? usual : 'configured')}`;
  const run = useRun(query.get('run'));
  const lists = {task_type: 'data_backup', status: 'completed', tags: 'backup-list', 'context.repository': repository, limit: 1};
  const list = useData(async (signal) => {
    const [newest] = await get('tasks', lists, signal);
    if (newest) return get(`tasks/${newest.id}`, {}, signal);
    const [made] = store ? [] : await get('tasks', {task_type: 'data_backup', status: 'completed', limit: 1}, signal);
    return {unseen: made && repository};
  }, [repository], {wants: (x) => x.kind === 'task_completed' && x.task.context?.repository === repository});
  const at = query.get('at') || (isHere ? usual : list.data?.context?.repository === repository && list.data.result.destination);
  const isUsable = Boolean(at) || !isHere;
  const taskOf = (payload) => ({
    name: names[payload.action], task_type: 'data_backup', priority: 'high',
    payload: {...store && {source: 'node'}, ...query.get('at') && {destination: at}, ...payload},
    tags: payload.action === 'list' && !payload.backup ? ['backup-list'] : [], context: {repository},
    placement: nodes.length > 1 ? {node: on} : undefined,
  });
  const submit = (payload) => start(taskOf(payload), here, state);
  const task = run.data;
  const operations = useOperations(on, list.data?.result?.destination);
  // What is listed is old once a backup was made, removed or verified.
  const isUnlisted = (x) => list.data !== undefined && !(list.data.created_at > x.finished_at);
  const change = [task?.context.repository === repository && task, ...operations].find((x) => x?.result && isUnlisted(x) &&
    ['create', 'prune', 'verify'].includes(x.payload.action ?? 'create') && !x.payload.dry_run);
  const unseen = at && !query.get('run') && list.data?.unseen === repository; // others made some
  useEffect(() => {
    if (may && (change || unseen)) perform(() => (unseen ? submit({action: 'list'}) : submitOnce('tasks', taskOf({action: 'list'}))));
  }, [change?.id, unseen]);
  const verified = operations.find((x) => x.result.whole !== undefined);
  const damage = verified?.result.whole === false && verified;
  const found = list.data?.result;
  const columns = [
    {name: 'Backup', class: 'tight', of: (x) => html`<code>${x.id}</code>`}, {name: 'Created', class: 'tight', of: (x) => html`<${Time} value=${x.started} />`},
    {name: 'Sources', class: 'wide', of: (x) => `${x.host}: ${x.sources.join(', ')}`},
    {name: 'Files', class: 'number', of: (x) => x.files}, {name: 'Size', class: 'number', of: (x) => size(x.bytes || 0)},
    {name: 'Added', class: 'number', of: (x) => size(x.stored_bytes || 0)},
    {name: 'State', of: (x) => x.damaged ? html`<${Status} value="unhealthy" word="damaged" />`
      : damage && isUnlisted(damage) ? html`<${Status} value="unhealthy" word="may be damaged" />`
      : x.missing ? html`<${Status} value="unhealthy" word="incomplete" /> without ${x.missing.join(', ')}`
      : x.unreadable > 0 ? html`<${Status} value="unhealthy" word="incomplete" /> ${x.unreadable} unreadable`
      : x.vanished + x.changed > 0 ? `${x.vanished} vanished, ${x.changed} changed during the backup`
      : html`<${Status} value="healthy" word="complete" />`},
  ];
  if (may) columns.push({name: 'Actions', class: 'actions', of: ({id}) => store
    ? html`<span class="row"><${Action} act=${() => submit({action: 'verify', backup: id})}>Verify</${Action}>
      <${Show} button="Restore…" title="Restore a node's store"><p>Run this command while no node uses the new directory:</p>
        <pre tabindex="0">${restore(id)}</pre><${Copy} text=${restore(id)} /></${Show}></span>`
    : html`<span class="row"><${Action} act=${() => submit({action: 'list', backup: id})}>Files</${Action}>
      <${Ask} button="Restore…" title="Restore ${id}" yes="Preview" fields=${restoreFields}
        act=${(x) => submit({action: 'restore', backup: id, dry_run: true, ...x})} /></span>`});
  const restore = (id) => `overwatch restore --from ${at} --backup ${id} --data-dir NEW_DIRECTORY${nodes.length > 1 ? ' --new-cluster' : ''}`;
  const to = (change) => link(here, {...state, ...change});
  return html`<div class="toolbar">${Object.entries(kinds).map(([key, title]) => html`<a href=${to({kind: key === 'node' ? key : '', at: ''})}
      class="chip ${store === (key === 'node') ? 'on' : ''}" aria-current=${store === (key === 'node')}>${title}</a>`)}
      <${OnNode} nodes=${nodes} on=${on} to=${(x) => to({on: x})} />
      <span><span class="quiet">Destination:</span> ${at ? html`<code>${at}</code>` : isHere ? 'none' : `as configured on ${on}`}</span>
      ${may && html`<${Ask} class="plain" button="Change…" title="Backup destination" yes="Open" act=${async (x) => go(to({at: x.at}))}
        fields=${[{key: 'at', name: 'Directory', value: at || '', hint: "Must be under the node's backup.roots"}]} />`}
    ${may && isUsable && html`<span class="row end">${store ? html`<${Action} class="main" act=${() => submit({action: 'create'})}>Back up now</${Action}>`
      : html`<${Ask} class="main" button="Back up now…" title="Back up now" yes="Back up" act=${(x) => submit({action: 'create', ...x})} fields=${[
        {key: 'sources', name: 'Files and directories', type: 'lines', placeholder: set['backup.sources'], hint: 'One per line. Empty: as configured'},
        {key: 'exclude', name: 'Exclude', type: 'lines', hint: 'Such as *.tmp or cache/'}]} />`}
      <${Action} act=${() => submit({action: 'list'})}>Refresh list</${Action}>
      <${Action} act=${() => submit({action: 'verify'})}>Verify all</${Action}>
      <${Ask} button="Prune…" title="Prune old backups" yes="Preview" fields=${keepFields}
        act=${(keep) => submit({action: 'prune', dry_run: true, keep})} /></span>`}</div>
    ${query.get('run') && html`<${Loaded} of=${run}>${task && html`<${Panel} title="Operation"><${RunProgress} task=${task} />
      <${Result} task=${task} submit=${may && submit} /></${Panel}>`}</${Loaded}>`}
    ${damage && (isUnlisted(damage) || !store || found?.backups.some((x) => x.damaged)) && html`<${Notice} tone="bad" label="Damage"><div class="row"><p><a href=${link(['tasks', damage.id])}>The latest verification</a> found damage.
      ${!store && (damage.payload.mend ? ' Back up again to store what was lost, and then verify.' : ' A repair salvages the intact data, and the next backup stores what was lost.')}</p>
      ${may && !store && !damage.payload.mend && html`<${Action} class="main end" act=${() => submit({action: 'verify', mend: true})}
        ask=${{text: 'Repair the backups?', detail: 'The intact chunks of damaged packs are copied, and those packs are set aside.', yes: 'Repair'}}>Repair…</${Action}>`}</div></${Notice}>`}
    <${Panel} title="Backups" flush><${Loaded} of=${list}>${found ? html`
      <${Table} label="Backups" columns=${columns} none="No backups yet." limit=${50} rows=${found.backups.map((x) => ({...x, id: x.backup}))} />
      <p class="quiet">As of <${Time} value=${list.data.finished_at} />${found.repository_bytes !== undefined &&
        `; ${size(found.repository_bytes)} total, ${size(found.free_bytes)} free, ${found.encrypted ? 'encrypted' : 'not encrypted'}`}</p>`
      : isUsable ? html`<${Empty} title="No backups listed yet">Create a backup, or refresh the list.</${Empty}>`
      : html`<${Empty} title="No backup destination">Set <code>backup.destination</code> in the configuration file.</${Empty}>`}</${Loaded}></${Panel}>
    <${Runs} />`;
}

function Runs() {
  const runs = useData((signal) => get('tasks', {task_type: 'data_backup', limit: 20}, signal), [],
    {wants: (x) => x.task?.task_type === 'data_backup' && x.kind !== 'task_progress' && x.kind !== 'task_log'});
  return html`<${Panel} title="Recent activity" flush><${Loaded} of=${runs}><${Table} label="Backup tasks" rows=${(runs.data || []).filter((x) => !x.tags.includes('backup-list'))} open=${(x) => link(['tasks', x.id])}
    none="No recent backup tasks." columns=${[
      {name: 'Task', class: 'tight', of: (x) => x.name}, {name: 'Status', of: (x) => html`<${Status} value=${x.status} />`},
      {name: 'Started', of: (x) => html`<${Time} value=${x.started_at} />`}, {name: 'Duration', class: 'number', of: (x) => length(x.execution_time)},
      {name: 'Message', class: 'wide bare', of: (x) => (x.error_message || x.progress.message).slice(0, 300)}]} /></${Loaded}></${Panel}>
    <p class="quiet small">For regular backups, create a <a href=${link(['plans'])}>schedule</a> with the task type <code>data_backup</code>.</p>`;
}
