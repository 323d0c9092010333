// One task: why it waits or failed, its timeline, its log, its payload and result.
import {get, patch, post} from '../core/api.js';
import {useCommands} from '../core/commands.js';
import {plural} from '../core/format.js';
import {Empty, Notice, PageHeader, Panel} from '../core/layout.js';
import {onEvents} from '../core/live.js';
import {useMayChange} from '../core/me.js';
import {go, link} from '../core/route.js';
import {length} from '../core/time.js';
import {Action, Copy, html, Json, Loaded, perform, say, Status, Time, useData, useEffect, useMemo, useState} from '../core/ui.js';
import {useReason} from './gates.js';
import {exactDuration} from './inputs.js';
import {Log} from './logs.js';
import {awaited, cancelTask, deleteTask, isSuspended, retryTask, retryVerb} from './task_actions.js';
import {after, awaitedSignals, ended, isChange, isRetried, priorities, Progress} from './task_parts.js';
import {failedStep, TaskTimeline, useHistory, workerOf} from './task_timeline.js';
import {Remedy, WaitReason} from './waits.js';

const task = (id, name = id) => html`<a href=${link(['tasks', id])}>${name}</a>`;
const many = (all) => all.map((x, i) => html`${i > 0 && ', '}${x}`);

/** Why it does not run, the tasks it waits for, and the button that helps. */
function Why({task: x, reload}) {
  const why = useData((signal) => get(`tasks/${x.id}/why`, {}, signal), [x.id, x.status, x.waits_for, x.scheduled_at],
    {every: 5000, wants: (e) => e.kind.startsWith('gate') || e.task?.id === x.id && isChange(e)});
  const waits = why.data?.kind === 'dependency';
  const parents = useData((signal) => waits ? Promise.all(x.depends_on.slice(0, 20).map((id) =>
    get(`tasks/${id}`, {}, signal).catch(() => ({id, name: id, status: 'gone'})))) : [], [x.id, waits, x.parents_left]).data;
  if (!why.data || (why.data.kind === 'nothing' && x.status === 'running')) return null;
  const done = () => {
    why.reload();
    reload();
  };
  return html`<${Notice} label="Waiting"><div class="row"><p><${WaitReason} task=${x} why=${why.data} /></p>
      <span class="row end"><${Remedy} task=${x} why=${why.data} done=${done} /></span></div>
    ${parents?.filter((y) => !ended(y)).map((y) => html`<p key=${y.id}><${Status} value=${y.status} /> ${task(y.id, y.name)}</p>`)}</${Notice}>`;
}

function Failure({task: x, step}) {
  const retry = x.retried_by;
  const outcomes = {unfinished: ['busy', 'A retry is under way.'], completed: ['good', 'A retry succeeded.'], failed: ['bad', 'The latest retry failed.']};
  const [tone, text] = outcomes[retry?.status] ?? ['quiet', 'The latest retry was cancelled.'];
  return html`${x.error && html`<${Notice} tone=${x.status === 'failed' || x.held ? 'bad' : 'warn'} label="Error">
      <p><strong>${step ? `Step ${step.name} ${step.status.replace('_', ' ')}` : `Error: ${x.error.kind.replace('_', ' ')}`}</strong></p><p class="mono message">${x.error.message}</p></${Notice}>`}
    ${x.skipped_undos.length > 0 && html`<${Notice} tone="warn" label="Skipped undos"><p>The rollback skipped the undo of ${x.skipped_undos.join(', ')}. Check that these steps had no effect.</p></${Notice}>`}
    ${x.unreached_steps.length > 0 && html`<${Notice} tone="warn" label="Unreached steps"><p>The handler ended without reaching the stored steps ${x.unreached_steps.join(', ')}. If they were renamed, their effects ran twice.</p></${Notice}>`}
    ${retry && html`<${Notice} tone=${tone}><p>${text} ${task(retry.id, 'View the retry')}</p></${Notice}>`}`;
}

const owed = {
  undo: (x) => `The undo of step ${x.name} has not run.`,
  defer: (x) => `The cleanup ${x.name} has not run.`,
  hook: () => 'The rollback hook has not run, or has failed.',
  child: (x) => html`The steps of the child ${task(x.task, x.name)} have not been undone.`,
  restore: (x) => `Its snapshot has not been restored${x.name && ` on node ${x.name}`}.`,
  compensation: (x) => `Its compensating task has not completed${x.name && ` on node ${x.name}`}.`,
  signal: (x) => `${plural(x.count, 'signal')} named ${x.name} ${x.count === 1 ? 'was' : 'were'} never taken.`,
};

/** What the finished task still owes. */
function Unsettled({task: x}) {
  if (!x.unsettled.length) return null;
  return html`<${Notice} tone=${x.settling ? 'busy' : 'warn'} label=${x.settling ? 'Settling' : 'Unsettled'}>
    <p><strong>${x.settling ? 'Cleaning up' : 'The task ended with unsettled work'}</strong></p>
    ${x.unsettled.map((y) => html`<p>${owed[y.kind]?.(y) ?? `${y.kind} ${y.name}`}</p>`)}
    ${!x.settling && x.rollback_message && html`<p class="quiet">${x.rollback_message}</p>`}</${Notice}>`;
}

/** Values raise no events, so they are polled. `any`: the task may have some. */
function Published({task: x, any}) {
  const found = useData((signal) => any ? get(`tasks/${x.id}/values`, {}, signal) : null, [x.id, x.status, any], {every: any && !ended(x) ? 3000 : 0});
  const values = found.data?.id === x.id ? found.data.values : [];
  return values.length > 0 && html`<${Panel} title="Published values">
    <${Json} value=${Object.fromEntries(values.map((y) => [y.name, y.value]))} name="values" /></${Panel}>`;
}

// `steps`: its durable steps. A retry skips the finished ones unless it is fresh.
function Actions({task: x, steps, reload}) {
  const ask = useReason();
  const over = ended(x);
  const succeeded = x.status === 'completed';
  const hasSteps = steps.some((y) => y.status === 'completed');
  const covered = !succeeded && isRetried(x);
  const verb = retryVerb(x, steps);
  const mayRetry = x.held || (over && !covered);
  const retry = () => retryTask(x.id, reload);
  const cancel = () => cancelTask(x.id, reload);
  const undo = () => ask({title: `Roll back ${x.name}`, yes: 'Roll back',
    detail: `This restores ${[...x.snapshot.files, ...x.snapshot.keys].join(', ')} to the state before the task ran.`, act: async (why) => {
    const {rollback} = await post(`tasks/${x.id}/rollback`, why);
    if (rollback === 'done') say('Rolled back.');
    reload();
  }});
  const change = (event) => perform(() => patch(`tasks/${x.id}`, {priority: event.target.value}).finally(reload));
  const edit = link(['tasks', 'new'], {from: x.id});
  useCommands([{name: 'Edit and run again', key: 'e', act: () => go(edit)}, ...mayRetry ? [{name: `${verb}: ${x.name}`, act: retry}] : [],
    ...over ? [] : [{name: 'Cancel task…', act: cancel}]], [x.id, over, mayRetry, verb]);
  return html`${mayRetry && html`<${Action} class=${succeeded ? '' : 'main'} act=${retry}>${verb}</${Action}>
      ${over && hasSteps && !succeeded && html`<${Action} act=${() => retryTask(x.id, reload, true)}>Restart</${Action}>`}`}
    <a class="button" href=${edit}>Edit and run again</a>
    ${succeeded && x.snapshot_until && x.rollback === 'none' && html`<button onClick=${undo}>Roll back</button>`}
    ${over ? html`<${Action} class="danger" act=${() => deleteTask(x.id)}>Delete</${Action}>` : html`
      <select aria-label="Priority" value=${x.priority} onChange=${change}>${priorities.map((y) => html`<option value=${y}>Priority: ${y}</option>`)}</select>
      <${Action} class="danger" act=${cancel}>Cancel</${Action}>`}`;
}

const plans = {schedule: 'schedules', rule: 'rules'};

function Origin({kind, id}) {
  if (kind === 'task') return task(id, 'Task');
  if (plans[kind]) return html`${kind === 'rule' ? 'Rule' : 'Schedule'} <a href=${link(['plans', plans[kind], id])}>${id}</a>`;
  return kind === 'alert' ? html`<a href=${link(['health', 'alerts', id])}>Alert</a>` : 'API request';
}

/** Only failures and the current attempt count against the limit. */
function attemptsOf(x) {
  const spent = Math.min(x.attempt, x.failed_attempts + (x.held || x.status === 'failed' || x.status === 'retrying' ? 0 : 1));
  return `${spent} of ${x.retry.max_attempts}${x.attempt > spent ? `; wake-ups and restarts (${x.attempt - spent}) do not count` : ''}`;
}

const limitsOf = (all, amount) => [all ?? []].flat().map((x) => `${x.key}: ${amount(x)}`).join(', ');

function Facts({task: x}) {
  const {usage} = x;
  const size = (bytes) => bytes > 0 && (bytes < 2 ** 20 ? `${Math.ceil(bytes / 1024)} KB` : `${(bytes / 2 ** 20).toFixed(1)} MB`);
  const object = (all) => Object.entries(all || {}).map(([name, value]) => `${name} = ${value}`).join(', ');
  const held = [x.resources.cpu && `${x.resources.cpu * 100} % CPU`, x.resources.memory_mb && `${x.resources.memory_mb} MB`,
    x.resources.io && `${x.resources.io * 100} % IO`, ...x.resources.exclusive].filter(Boolean).join(', ');
  const all = [
    ['ID', html`<span class="mono">${x.id}</span> <${Copy} text=${x.id} />`],
    ['Type', html`<a href=${link(['tasks'], {task_type: x.task_type})}>${x.task_type}</a>`],
    ['Priority', x.priority],
    ['Origin', html`<${Origin} ...${x.origin} />`],
    ['Workflow', x.workflow && html`<a href=${link(['workflows', x.workflow])}>View workflow</a>`],
    ['Parent', x.parent && task(x.parent, 'View task')], ['Retry of', x.retry_of && task(x.retry_of, 'View task')],
    ['Rollback of', (x.rollback_of || x.compensates) && task(x.rollback_of || x.compensates, 'View task')],
    ['Replaced by', x.replaced_by && task(x.replaced_by, 'View task')],
    ['Successor', x.successor && task(x.successor, 'View task')],
    ['Compensation', x.compensated_by && task(x.compensated_by, 'View task')],
    ['Created', html`<${Time} value=${x.created_at} />`],
    ['Scheduled', x.scheduled_at && html`<${Time} value=${x.scheduled_at} />`],
    ['Started', x.started_at && html`<${Time} value=${x.started_at} />`],
    ['Finished', x.finished_at && html`<${Time} value=${x.finished_at} />`], ['Duration', x.finished_at && x.started_at && length(x.execution_time)],
    ['Deadline', x.deadline && html`<${Time} value=${x.deadline} />`],
    ['Node', x.node], ['Worker', x.worker !== x.task_type && x.attempts?.slice(-1).map(workerOf)[0]], ['Pinned to version', x.pinned_version],
    ['Attempts', attemptsOf(x)], ['Timeout', exactDuration(x.timeout)],
    ['Tags', x.tags.length > 0 && many(x.tags.map((y) => html`<a href=${link(['tasks'], {tags: [y]})}>${y}</a>`))],
    ['Assigned to', x.assigned_to], ['Subsystem', x.subsystem !== 'core' && x.subsystem], ['Context', object(x.context)],
    ['Depends on', x.depends_on.length > 0 && many(x.depends_on.slice(0, 20).map((y) => task(y)))],
    ['Gates', x.required_gates.length > 0 && many(x.required_gates.map((y) => html`<a href=${link(['plans', 'gates', y])}>${y}</a>`))],
    ['Approved', x.approvals.map((y) => `${y.gate} by ${y.by}: ${y.reason}`).join('; ')],
    ['Tenant', x.fairness_key && html`<a href=${link(['tasks'], {fairness_key: x.fairness_key})}>${x.fairness_key}</a>`],
    ['Concurrency limit', limitsOf(x.concurrency, (y) => `${y.limit} at once`)], ['Rate limit', limitsOf(x.rate, (y) => `${y.limit} per ${exactDuration(y.per)}`)],
    ['When exhausted', x.on_exhausted === 'hold' && 'Hold the task'], ['On conflict', x.on_conflict], ['Locks', x.keep_locks && 'Kept while the task waits'],
    ['Order', x.keep_order && 'Kept however long a lock is held'],
    ['Resources', held], ['Unique key', x.unique_key], ['Placement', x.placement && [x.placement.node, object(x.placement.labels)].filter(Boolean).join(', ')],
    ['CPU time', usage.cpu_seconds > 0 && length(usage.cpu_seconds)], ['Peak memory', size(usage.peak_memory_bytes)],
    ['Read', size(usage.read_bytes)], ['Written', size(usage.written_bytes)],
    ['Cached from', x.cached_from && task(x.cached_from)], ['Cancel reason', x.cancel_reason],
    ['Discarded', [x.discards?.state && 'its state', x.discards?.signals && plural(x.discards.signals, 'unread signal')].filter(Boolean).join(', ')],
  ];
  return html`<dl class="facts">${all.filter(([, value]) => value).map(([name, value]) => html`<dt>${name}</dt><dd>${value}</dd>`)}</dl>`;
}

/** What was captured before it ran, and what became of it. */
function Undone({task: x}) {
  const [open, setOpen] = useState(false);
  const kept = useData((signal) => open ? get(`tasks/${x.id}/snapshot`, {}, signal) : null, [x.id, open, x.attempt]);
  if (!x.snapshot) return null;
  const states = {running: ['running', 'Rolling back'], done: ['completed', 'Rolled back'], failed: ['failed', 'Rollback failed']};
  const [value, word] = states[x.rollback] || [];
  return html`<${Panel} title="Rollback">
    <p>${value ? html`<${Status} value=${value} word=${word} /> ${x.rollback_message}` :
      x.snapshot_until ? html`It can be rolled back until the snapshot expires <${Time} value=${x.snapshot_until} />.` : 'Its changes are rolled back if it fails.'}</p>
    <details onToggle=${(e) => setOpen(e.target.open)}><summary>Snapshot: ${[...x.snapshot.files, ...x.snapshot.keys].join(', ')}</summary>
      ${kept.data && html`<${Json} value=${kept.data} name="snapshot" />`}${kept.error && html`<p class="problem">${kept.error.message}</p>`}</details></${Panel}>`;
}

/** `line`: of its log, by its sequence number; `search`: in its log. */
export function Task({id, line, search}) {
  const found = useData((signal) => get(`tasks/${id}`, {}, signal), [id], {wants: (x) => (x.task?.id === id || x.task?.origin.id === id && x.kind.match(/created|completed|failed|cancelled/)) && isChange(x)});
  const [live, setLive] = useState(null);
  useEffect(() => setLive(found.data), [found.data]);
  useEffect(() => onEvents((events) => {
    const mine = events?.filter((x) => x.task?.id === id) || [];
    if (mine.length) setLive((old) => old && mine.reduce(after, old));
  }), [id]);
  const x = live?.id === id ? live : found.data;
  const may = useMayChange(x);
  const polls = x?.settling || x?.status === 'running';
  useEffect(() => { // neither a cleanup nor a running step raises an event for its task
    const timer = polls ? setInterval(found.reload, 3000) : 0;
    return () => clearInterval(timer);
  }, [polls]);
  const history = useHistory(id, x);
  const steps = history.data?.steps ?? [];
  const reload = () => {
    found.reload();
    history.reload();
  };
  // Large ones are drawn anew only when they change.
  const log = useMemo(() => x && html`<${Log} task=${x} line=${line} search=${search} />`, [x?.id, x?.status, line, search]);
  const value = (title, what, empty) => useMemo(() => ![empty, 'null', undefined].includes(JSON.stringify(what)) && html`
    <${Panel} title=${title}><${Json} value=${what} name=${title.toLowerCase()} /></${Panel}>`, [what]);
  const result = value('Result', x?.result);
  const payload = value('Payload', x?.payload, '{}');
  useEffect(() => {
    if (x) document.title = `${x.name} · Overwatch`;
    return () => {
      document.title = 'Tasks · Overwatch';
    };
  }, [x?.name]);
  const parent = x?.workflow ? {href: link(['workflows', x.workflow]), title: 'Workflow'} : {href: '#/tasks', title: 'Tasks'};
  if (x?.deleted) return html`<${PageHeader} title=${x.name} parent=${parent} /><${Empty} title="This task was deleted." />`;
  if (!x) return html`${found.error && html`<${PageHeader} title="Task" parent=${parent} />`}<${Loaded} of=${found} />`;
  const signals = new Set(awaitedSignals(steps));
  const badge = x.held ? html`<${Status} value="degraded" word="held" />` : isSuspended(x) ? html`<${Status} value="pending" word="waiting for ${signals.size > 1 ? `signals ${[...signals].join(', ')}` : awaited(x)}" />`
    : html`<${Status} value=${x.status} word=${x.cancel_requested && !ended(x) ? 'cancelling' : undefined} /><${Progress} task=${x} />`;
  return html`<${PageHeader} title=${x.name} parent=${parent} badge=${badge} meta=${x.description}>${may && html`<${Actions} task=${x} steps=${steps} reload=${reload} />`}</${PageHeader}>
    <${Loaded} of=${found}><div class="stack">
      <${Failure} task=${x} step=${failedStep(x, steps)} /><${Unsettled} task=${x} />${!ended(x) && html`<${Why} task=${x} reload=${reload} />`}
      <div class="with-aside">
        <div class="stack"><${TaskTimeline} task=${x} history=${history} reload=${reload} />
          <${Published} task=${x} any=${steps.some((y) => y.kind === 'value') || steps.length < history.data?.total} /><${Panel} title="Log" flush>${log}</${Panel}></div>
        <div class="stack"><${Panel} title="Details"><${Facts} task=${x} /></${Panel}>${payload}${result}<${Undone} task=${x} /></div></div></div></${Loaded}>`;
}
