// @ts-check
// The timeline of one task: waits, attempts, durable steps, signals, child tasks and rollback.
import {get, getExisting} from '../core/api.js';
import {count, plural, workerText} from '../core/format.js';
import {Notice, Panel} from '../core/layout.js';
import {link} from '../core/route.js';
import {html, Json, Time, useData, useState} from '../core/ui.js';
import {firstLine} from './log_window.js';
import {SendSignal} from './task_actions.js';
import {ended, isChange} from './task_parts.js';
import {Timeline, timeOf} from './timeline.js';

/** @import {Attempt, Data, Step, StepPage, Task} from '../core/types.js' */
/** @import {Span} from './timeline.js' */
/** @typedef {{steps: Step[], total: number, spawned: Task[]}} History `spawned` are the tasks that exist because of this one. */

/** @param {Attempt} x */
export const workerOf = (x) => workerText(x.worker_name, x.worker_host, x.worker_version) ?? x.worker;

const shortWait = 500; // ms; shorter waits between attempts get no row
const lastSteps = 200; // loaded besides the first pages
const spawnedLimit = 20;

/**
 * @param {string} id
 * @param {number} pages of steps, from the first
 * @param {AbortSignal} signal
 * @returns {Promise<History>}
 */
async function loadHistory(id, pages, signal) {
  /** @type {(after: number) => Promise<StepPage>} */
  const read = (after) => get(`tasks/${id}/steps`, {after}, signal);
  let page = await read(0);
  /** @type {Step[]} */
  const steps = [...page.steps];
  let skipped = false;
  for (let i = 1; i <= pages && page.next !== null; ++i) {
    const after = i < pages ? page.next : Math.max(page.next, page.total - lastSteps);
    skipped = after > page.next;
    page = await read(after);
    steps.push(...page.steps);
  }
  // The node's total also counts the libraries' marks, which it does not list.
  const total = !skipped && page.next === null ? steps.length : page.total;
  // Children that failed matter most among those whose steps are not loaded.
  /** @type {Task[]} */
  const spawned = await get('tasks', {origin: 'task', origin_id: id, limit: spawnedLimit, status: steps.length < total ? 'failed' : undefined}, signal);
  const undoing = page.rollback_task;
  if (undoing && undoing !== id && !spawned.some((task) => task.id === undoing))
    spawned.push(...await getExisting([`tasks/${undoing}`], signal));
  return {steps, total, spawned};
}

/**
 * Steps raise no events, so they are polled while the task or its rollback is unfinished.
 * @param {string} id
 * @param {Task} [task]
 * @returns {Data<History> & {more: () => void}}
 */
export function useHistory(id, task) {
  const [pages, setPages] = useState(1);
  const live = task && (!ended(task) || task.rollback === 'running' || task.settling);
  const found = useData((signal) => loadHistory(id, pages, signal), [id, pages, live, task?.rollback],
    {every: live ? 3000 : 0, wants: (event) => !live && event.task?.origin.id === id && isChange(event)});
  return {...found, more: () => setPages(pages + 2)};
}

/** The step that made a failed task fail: the newest one that failed or timed out. @type {(task: Task, steps?: Step[]) => Step | undefined} */
export const failedStep = (task, steps = []) => (task.status === 'failed' || task.status === 'retrying'
  ? steps.findLast((step) => step.status === 'failed' || (step.status === 'timed_out' && step === steps.at(-1))) : undefined);

/** @type {(task: Task) => Span[]} */
function waitSpans({changes = []}) {
  return changes.flatMap((change, i) => {
    const [start, end] = [Date.parse(change.time), timeOf(changes[i + 1]?.time)];
    const started = changes.slice(0, i).some(({status}) => status === 'running');
    const name = {pending: started ? 'Suspended' : 'Pending', queued: 'Queued', retrying: 'Retry backoff'}[change.status];
    if (!name || (end !== undefined && end - start < shortWait && (started || change.status !== 'queued'))) return [];
    return [{id: `wait ${change.time} ${change.status}`, name, status: 'queued', word: change.status, start, end, idle: true}];
  });
}

/** @type {(task: Task) => Span[]} */
function attemptSpans(task) {
  const {attempts = [], changes = []} = task;
  return attempts.map((attempt) => {
    const began = changes.findIndex((change) => change.status === 'running' && change.attempt === attempt.attempt);
    const next = began < 0 ? undefined : changes[began + 1]?.status;
    const released = !attempt.error && attempt.finished_at && (attempt.attempt < task.attempt || next === 'pending' || next === 'queued');
    const status = next === 'cancelled' ? next : attempt.error ? 'failed' : attempt.finished_at ? 'completed' : 'running';
    return {
      id: `attempt ${attempt.attempt}`, name: `Attempt ${attempt.attempt}`, status, word: released ? 'released its slot' : attempt.error?.kind.replace('_', ' '),
      start: timeOf(attempt.started_at), end: timeOf(attempt.finished_at), note: attempt.node,
      detail: () => html`${attempt.error && html`<pre class="problem">${attempt.error.message}</pre>`}
        <p class="row"><span class="quiet">${[attempt.node, workerOf(attempt)].filter(Boolean).join(', ')}</span>${attempt.log_lines !== 0 && html`
          <a href=${link(['tasks', task.id], {line: firstLine(attempt.attempt)})}>${attempt.log_lines ? plural(attempt.log_lines, 'log line') : 'View log'}</a>`}</p>`,
    };
  });
}

/** @type {(step: Step, task: Task, reload: () => void) => Span[]} */
function stepSpans(step, task, reload) {
  if (step.kind === 'value') return [];
  const waiting = step.status === 'waiting';
  const started = step.status === 'started';
  const interrupted = started && (task.status !== 'running' || step.attempt !== task.attempt);
  const abandoned = waiting && ended(task);
  const attemptStart = timeOf(task.attempts?.find(({attempt}) => attempt === step.attempt)?.started_at) ?? 0;
  const end = timeOf(step.finished_at ?? (interrupted ? step.started_at : abandoned ? task.finished_at : null));
  // A step's start is computed from the worker's clock, and can fall just before the start of its attempt.
  const start = Math.max(Date.parse(step.started_at), step.kind === 'run' && attemptStart <= (end ?? 0) ? attemptStart : 0);
  /** @type {Span} */
  const span = {
    id: `step ${step.number}`, name: step.name, kind: step.kind === 'run' ? 'step' : step.kind, nested: true, start, end,
    status: abandoned ? 'cancelled' : interrupted || step.status === 'timed_out' ? 'warning' : started ? 'running' : step.status,
    word: abandoned ? 'abandoned' : interrupted ? 'interrupted' : step.status.replace('_', ' '),
    idle: step.kind === 'sleep' || step.kind === 'wait', note: step.status === 'timed_out' ? 'timed out' : step.undone_at ? 'undone' : interrupted || step.in_doubt ? 'effect in doubt' : undefined,
    detail: () => html`${step.error && html`<pre class="problem">${step.error}</pre>`}
      ${waiting && !abandoned && html`<p class="row">${step.signal && html`<span>Waiting for signal <code>${step.signal}</code>.</span>`}
        ${step.until && html`<span>${step.signal ? 'Times out' : 'Wakes'} <${Time} value=${step.until} />.</span>`}
        ${step.signal && html`<${SendSignal} class="small" task=${task} signal=${step.signal} done=${reload} />`}</p>`}
      ${step.child && html`<p><a href=${link(['tasks', step.child])}>View child task</a></p>`}
      ${(step.result ?? null) !== null && html`<${Json} value=${step.result} name=${step.name} />`}`,
  };
  // A step that a retry has kept can be days old, and would squeeze the axis.
  if (end !== undefined && end < Date.parse(task.created_at)) Object.assign(span, {start: undefined, end: undefined, note: span.note || 'from the earlier run'});
  const undone = timeOf(step.undone_at);
  return undone ? [span, {id: `undo ${step.number}`, name: `${step.defer ? 'Cleanup' : 'Undo'} ${step.name}`, kind: step.defer ? 'cleanup' : 'undo',
    status: 'undone', nested: true, start: undone, end: undone, note: step.defer ? undefined : step.undo}] : [span];
}

/** A step without an undo has no record while it runs. @type {(task: Task, steps: Step[]) => Span[]} */
const runningSpans = ({status, running_steps: running = []}, steps) => (status === 'running' ? running : [])
  .filter(({name}) => !steps.some((step) => step.kind === 'run' && step.name === name && ['started', 'completed'].includes(step.status)))
  .map(({name, since}) => ({id: `running ${name}`, name, kind: 'step', nested: true, status: 'running', word: 'running', start: Date.parse(since)}));

/** @type {(other: Task, task: Task) => Span} */
const spawnedSpan = (other, task) => ({
  id: other.id, name: other.name, status: other.status, kind: other.rollback_of === task.id ? 'rollback' : other.retry_of ? 'retry' : 'child',
  ready: timeOf(other.created_at), start: timeOf(other.started_at), end: timeOf(other.finished_at),
  detail: () => html`${other.error && html`<pre class="problem">${other.error.message}</pre>`}<p><a href=${link(['tasks', other.id])}>View task</a></p>`,
});

/** @type {(task: Task, history: History | undefined, reload: () => void) => Span[]} */
function spansOf(task, history, reload) {
  const {steps = [], spawned = []} = history ?? {};
  const children = new Set(steps.map((step) => step.child));
  // A retry can come days later, and would squeeze the axis. The task's page links to it.
  const others = spawned.filter((other) => !children.has(other.id) && other.retry_of !== task.id);
  /** @type {Span[]} */
  const spans = [
    ...waitSpans(task), ...attemptSpans(task), ...steps.flatMap((step) => stepSpans(step, task, reload)), ...others.map((other) => spawnedSpan(other, task)),
    ...runningSpans(task, steps),
    ...task.approvals.map(({gate, by, reason, time}) => ({id: `approval ${gate}`, name: `Approved by ${by}`, kind: gate, status: 'completed', word: 'approved',
      start: timeOf(time), end: timeOf(time), note: reason})),
  ];
  spans.sort((a, b) => (a.ready ?? a.start ?? 0) - (b.ready ?? b.start ?? 0) || Number(b.kind === 'signal') - Number(a.kind === 'signal'));
  if (task.rollback !== 'none' && !others.some((other) => other.rollback_of === task.id))
    spans.push({id: 'rollback', name: 'Rollback', status: task.rollback === 'done' ? 'undone' : task.rollback, word: task.rollback, note: task.rollback_message ?? task.rollback});
  return spans;
}

/**
 * Opens on the failed step, or on the step that the task waits for.
 * @param {{task: Task, history: ReturnType<typeof useHistory>, reload: () => void}} props
 */
export function TaskTimeline({task, history, reload}) {
  const {steps = [], total = 0, spawned = []} = history.data ?? {};
  const focus = failedStep(task, steps) ?? (ended(task) ? undefined : steps.find((step) => step.status === 'waiting' && step.kind !== 'child'));
  const all = link(['tasks'], {origin: 'task', origin_id: task.id});
  return html`<${Panel} title="Timeline" flush actions=${(spawned.length >= spawnedLimit || steps.some((step) => step.child)) && html`<a href=${all}>All child tasks</a>`}>
    ${history.error && html`<${Notice} role="status"><p>Steps and child tasks may be missing: ${history.error.message}</p></${Notice}>`}
    <${Timeline} spans=${spansOf(task, history.data, reload)} focus=${focus && `step ${focus.number}`} />
    ${steps.length < total && html`<p class="row"><span class="quiet">${count(steps.length)} of ${plural(total, 'step')} loaded: the first and the last.</span>
      <button class="small" disabled=${history.loading} onClick=${history.more}>Load more steps</button></p>`}</${Panel}>`;
}
