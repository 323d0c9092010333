// Workflows: the list, and one workflow as a timeline and a graph.
import {get, submit} from '../core/api.js';
import {useCommands} from '../core/commands.js';
import {count, plural} from '../core/format.js';
import {Empty, Notice, PageHeader, Panel} from '../core/layout.js';
import {useMay, useMayChange} from '../core/me.js';
import {go, link} from '../core/route.js';
import {length} from '../core/time.js';
import {Action, html, Loaded, Status, Table, Time, useData, useRef, useState} from '../core/ui.js';
import {Graph} from './graph.js';
import {askFor} from './parts.js';
import {cancelWorkflow, ResumeWorkflow} from './task_actions.js';
import {loadSteps, namesOf} from './task_effects.js';
import {ended} from './task_parts.js';
import {Remedy, WaitReason, waitText} from './waits.js';
import {WorkflowTimeline} from './workflow_timeline.js';

const page = 50;
const waits = ['pending', 'queued', 'retrying'];
const asked = 12; // waiting steps that are asked why
const timed = 300; // tasks whose times are loaded

const took = (x) => length((new Date(x.finished_at || Date.now()) - new Date(x.created_at)) / 1000);

/** The workflow, its newest tasks and those that run or failed, and the wait reason of the steps whose dependencies have ended. */
async function load(id, signal) {
  const tasks = (status) => get('tasks', {workflow: id, status, limit: timed}, signal);
  const [flow, newest] = await Promise.all([get(`workflows/${id}`, {}, signal), tasks()]);
  flow.told = new Map([...newest, ...newest.length < timed ? [] : await tasks(['running', 'failed'])].map((x) => [x.id, x]));
  flow.unsuccessful = new Set(flow.tasks.filter((x) => x.status === 'failed' || x.status === 'cancelled').map((x) => x.name));
  flow.left = new Set(flow.tasks.filter((x) => !ended(x)).map((x) => x.name));
  const next = flow.tasks.filter((x) => waits.includes(x.status) && !x.depends_on.some((name) => flow.left.has(name)));
  const whys = await Promise.all(next.slice(0, asked).map((x) => get(`tasks/${x.id}/why`, {}, signal).catch(() => null)));
  // A waiting step can be older than the newest tasks. A list lacks what a task still owes.
  const stopped = flow.tasks.filter((x) => flow.unsuccessful.has(x.name) && flow.told.get(x.id)?.attempt > 0).slice(0, asked);
  for (const x of await Promise.all([...next.slice(0, asked).filter((y) => !flow.told.has(y.id)), ...stopped].map((y) => get(`tasks/${y.id}`, {}, signal)))) flow.told.set(x.id, x);
  flow.undone = new Map(await Promise.all(stopped.map(async (x) => [x.id, (await loadSteps(x.id, signal)).filter((y) => y.undone_at && !y.defer && !y.undo_skipped)])));
  return {...flow, next: next.length, why: new Map(whys.map((x, i) => [next[i].name, x]).filter(([, x]) => x && x.kind !== 'nothing'))};
}

const neverRan = (flow, x) => x.status === 'failed' && flow.told.get(x.id)?.error?.kind === 'dependency';

function says(flow, x) {
  const told = flow.told.get(x.id);
  if (neverRan(flow, x)) {
    const cause = x.depends_on.find((name) => flow.unsuccessful.has(name));
    if (cause) return `Upstream step ${cause} did not complete`;
  }
  if (x.status === 'failed') return told?.error_message || '';
  if (x.status === 'running') return told?.progress.message || '';
  const why = flow.why.get(x.name);
  if (why) return waitText(why);
  const left = waits.includes(x.status) ? x.depends_on.filter((name) => flow.left.has(name)) : [];
  return left.length ? `after ${left.slice(0, 3).join(', ')}${left.length > 3 ? ` and ${left.length - 3} more` : ''}` : '';
}

/** A few words for a box of the picture. */
function note(flow, x) {
  const why = flow.why.get(x.name);
  if (x.held) return 'held';
  if (neverRan(flow, x)) return 'upstream failed';
  if (x.status === 'running' && flow.told.get(x.id)?.progress.percent) return `running, ${Math.round(flow.told.get(x.id).progress.percent)}%`;
  if (!why || x.status === 'queued') return x.rollback === 'done' ? `${x.status}, undone` : undefined;
  return why.kind === 'gate' ? `waiting: gate ${why.data.name}` : `waiting: ${why.kind.replace('_', ' ')}`;
}

/** What became of a step's own undos, or of its compensation. */
function rollbackText(flow, x) {
  const task = flow.told.get(x.id);
  const undone = flow.undone.get(x.id) ?? [];
  if (task?.settling || x.rollback === 'running') return 'It is being rolled back.';
  if (x.rollback === 'failed' || task?.unsettled?.some((y) => y.kind !== 'signal')) return `Its rollback has failed or is still owed. ${task?.rollback_message ?? ''}`;
  return undone.length > 0 && `These steps were undone: ${namesOf(undone)}.`;
}

const compensations = {ready: 'rolls back on failure', running: 'rolling back', done: 'rolled back', failed: 'rollback failed'};

function Workflow({id, query}) {
  const may = useMay('operator');
  const ids = useRef(new Set());
  const kept = useRef([]); // steps that needed a hand stay where they are: no button moves under the mouse
  const all = useData(async (signal) => {
    const flow = await load(id, signal);
    ids.current = new Set([...flow.tasks.map((x) => x.id), ...flow.told.keys()]);
    return flow;
  }, [id], {every: 10000, wants: (x) => (x.task ? ids.current.has(x.task.id) && !['task_log', 'task_progress'].includes(x.kind) : x.kind.startsWith('gate') || x.kind.startsWith('dispatch'))});
  const flow = all.data;
  const parent = {href: link(['workflows']), title: 'Workflows'};
  if (!flow) return html`<${PageHeader} title="Workflow" parent=${parent} /><${Loaded} of=${all} />`;
  const to = (change) => link(['workflows', id], {...Object.fromEntries(query), ...change});
  const step = flow.tasks.find((x) => x.name === query.get('step'));
  const failures = flow.tasks.filter((x) => x.status === 'failed' && !neverRan(flow, x));
  const failed = flow.tasks.find((x) => x.name === flow.failed_task && x.status === 'failed') ?? failures[0];
  const now = flow.tasks.filter((x) => flow.why.has(x.name) && x.status !== 'queued');
  let blocked = [...new Set([...kept.current, ...now.map((x) => x.name)])].map((name) => flow.tasks.find((x) => x.name === name));
  if (blocked.length > 2 * asked || !now.length) blocked = now;
  kept.current = blocked.map((x) => x.name);
  const counts = Object.entries(flow.tasks.reduce((n, x) => ({...n, [x.status]: (n[x.status] || 0) + 1}), {}));
  const chosen = query.get('status');
  const rows = flow.tasks.filter((x) => !chosen || x.status === chosen);
  const rollbacks = flow.tasks.filter((x) => rollbackText(flow, x));
  const meta = html`Started <${Time} value=${flow.created_at} /> · ${[flow.finished_at && `duration ${took(flow)}`, plural(flow.tasks.length, 'step'),
    compensations[flow.compensation], flow.cancel_reason && `cancelled: ${flow.cancel_reason}`].filter(Boolean).join(' · ')}`;
  const filters = html`<nav class="chips" aria-label="Steps by status">${[['', flow.tasks.length], ...counts].map(([x, n]) => html`
    <a class="chip ${(chosen || '') === x ? 'on' : ''}" aria-current=${(chosen || '') === x ? 'true' : undefined} href=${to({status: x})}>${
      x ? html`<${Status} plain value=${x} />` : 'all'} <b>${count(n)}</b></a>`)}</nav>`;
  return html`<${PageHeader} title=${flow.name} parent=${parent} badge=${html`<${Status} value=${flow.status} />`} meta=${meta}>
      ${(failed || ['failed', 'cancelled'].includes(flow.status)) && html`<${ResumeWorkflow} class="main" workflow=${flow} done=${all.reload} />`}
      ${may && flow.status === 'running' && html`<${Action} class="danger" act=${() => cancelWorkflow(id, all.reload)}>Cancel workflow</${Action}>`}</${PageHeader}>
    <${Loaded} of=${all}><div class="stack">
      ${failed && html`<${Notice} tone="bad" label="Error"><p><strong>Step ${failed.name} failed${failures.length > 1 && `, and ${count(failures.length - 1)} more`}</strong></p>
        <p class="mono message">${says(flow, failed)}</p></${Notice}>`}
      ${rollbacks.length > 0 && html`<${Notice} label="Rollback">${rollbacks.slice(0, asked).map((x) => html`
        <p><a href=${link(['tasks', x.id])}>${x.name}</a>: ${rollbackText(flow, x)}</p>`)}</${Notice}>`}
      ${blocked.length > 0 && html`<${Panel} title="Waiting steps" flush><${Table} label="Waiting steps" rows=${blocked} open=${(x) => link(['tasks', x.id])} columns=${[
          {name: 'Step', of: (x) => x.name}, {name: 'Status', of: (x) => html`<${Status} value=${x.held ? 'degraded' : x.status} word=${x.held ? 'held' : undefined} />`},
          {name: 'Reason', class: 'wide bare', of: (x) => (flow.why.has(x.name) ? html`<span><${WaitReason} task=${flow.told.get(x.id)} why=${flow.why.get(x.name)} /></span>` : says(flow, x))},
          {name: 'Actions', class: 'actions', of: (x) => flow.why.has(x.name) && html`<span class="row"><${Remedy} task=${flow.told.get(x.id)} why=${flow.why.get(x.name)} done=${all.reload} /></span>`}]} />
        ${flow.next > asked && html`<p class="quiet">${plural(flow.next - asked, 'more step')} waiting.</p>`}</${Panel}>`}
      <${Panel} title="Timeline" flush actions=${(counts.length > 1 || chosen) && filters}>${rows.length === 0 ? html`<${Empty} title="No steps have this status." />` : html`
        <${WorkflowTimeline} steps=${rows} all=${flow.tasks} tasks=${flow.told} note=${(x) => says(flow, x)} focus=${(step ?? failed)?.id} reveal=${Boolean(step)} />`}
        ${flow.tasks.some((x) => !flow.told.has(x.id)) && html`<p class="quiet">Times are shown for the newest ${timed} tasks and for running and failed ones.
          ${' '}<a href=${link(['tasks'], {workflow: id})}>List all tasks</a></p>`}</${Panel}>
      <${Panel} title="Graph" flush actions=${query.get('open') && html`<a href=${to({open: ''})}>Collapse steps</a>`}>
        <${Graph} id=${id} steps=${flow.tasks} open=${query.get('open')} here=${step?.name} to=${(change) => to({...change, status: ''})} note=${(x) => note(flow, x)} /></${Panel}>
    </div></${Loaded}>`;
}

const first = {name: 'release', tasks: [{name: 'check', task_type: 'system_health'}, {name: 'report', task_type: 'noop', depends_on: ['check']}]};

const make = () => askFor({title: 'New workflow', wide: true, yes: 'Submit', act: async ({text}) => go(link(['workflows', (await submit('workflows', text)).id])),
  fields: [{key: 'text', name: 'Definition (JSON)', hint: 'Each step takes the fields of a task. depends_on lists the names of other steps.', type: 'json', rows: 16,
    required: true, value: first}]});

function List({query}) {
  const may = useMayChange();
  useCommands(may ? [{name: 'New workflow', key: 'n', act: make}] : [], [may]);
  const top = useRef(); // rows do not jump: newer ones come when asked for
  const before = query.get('before');
  const all = useData((signal) => get('workflows', {limit: page, cursor: before}, signal), [before], {every: 5000, wants: (x) => x.kind === 'workflow_finished'});
  const [, draw] = useState(0);
  const old = useRef([]);
  const found = all.data?.workflows || [];
  if (!top.current || before) top.current = found[0]?.id;
  const rest = found.filter((x) => x.id <= top.current);
  const rows = rest.length || !found.length ? rest : old.current;
  old.current = rows;
  const fresh = found.length - rest.length;
  const bring = () => {
    top.current = found[0].id;
    draw((n) => n + 1);
  };
  const none = html`<${Empty} title="No workflows yet."><p>A workflow is a graph of tasks that is submitted, tracked and resumed as a unit.</p></${Empty}>`;
  return html`<${PageHeader} title="Workflows">
      <span role="status">${fresh > 0 && html`<button class="chip on" onClick=${bring}>${fresh}${fresh === page ? '+' : ''} new</button>`}</span>
      ${may && html`<button class="main" onClick=${make}>New workflow</button>`}</${PageHeader}>
    <${Loaded} of=${all}><${Table} label="Workflows" rows=${rows} open=${(x) => link(['workflows', x.id])} none=${none} columns=${[
      {name: 'Workflow', of: (x) => x.name}, {name: 'Status', of: (x) => html`<${Status} value=${x.status} />`},
      {name: 'Details', class: 'bare', of: (x) => (x.failed_task ? `Step ${x.failed_task} failed` : x.cancel_reason)},
      {name: 'Started', of: (x) => html`<${Time} value=${x.created_at} />`}, {name: 'Duration', class: 'number optional', of: (x) => (x.finished_at ? took(x) : '–')},
      {name: 'Actions', class: 'actions', of: (x) => x.status === 'failed' && html`<${ResumeWorkflow} workflow=${x} done=${all.reload} />`}]} />
    <p class="row">${before && html`<a class="button" href=${link(['workflows'])}>Newest</a>`}${
      all.data?.next && html`<a class="button" href=${link(['workflows'], {before: all.data.next})}>Older</a>`}</p></${Loaded}>`;
}

export default ({path: [id], query}) => (id ? html`<${Workflow} key=${id} id=${id} query=${query} />` : html`<${List} key=${query.get('before')} query=${query} />`);
