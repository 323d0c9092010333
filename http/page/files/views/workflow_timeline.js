// @ts-check
// The timeline of a workflow: its steps, their runs before a resume, and compensating tasks.
import {link} from '../core/route.js';
import {html} from '../core/ui.js';
import {Log} from './logs.js';
import {ended} from './task_parts.js';
import {Timeline, timeOf} from './timeline.js';

/** @import {Task, WorkflowStep} from '../core/types.js' */
/** @import {Span} from './timeline.js' */

/** @type {(id: string, task?: Task) => unknown} */
const taskDetail = (id, task) => html`${task?.error && task.error.kind !== 'dependency' && html`<pre class="problem">${task.error.message}</pre>`}
  ${task?.started_at && html`<${Log} task=${task} brief />`}<p><a href=${link(['tasks', id])}>View task</a></p>`;

/**
 * @param {object} props
 * @param {WorkflowStep[]} props.steps those to show
 * @param {WorkflowStep[]} props.all
 * @param {Map<string, Task>} props.tasks by id; a step without an entry has no bar
 * @param {(step: WorkflowStep) => string} props.note
 * @param {string} [props.focus] the id of a step's task
 * @param {boolean} [props.reveal]
 */
export function WorkflowTimeline({steps, all, tasks, note, focus, reveal}) {
  const byName = new Map(all.map((step) => [step.name, step]));
  /** When its last dependency ended; undefined while one is unfinished. @type {(step: WorkflowStep, task: Task) => number | undefined} */
  const readyAt = (step, task) => {
    const parents = step.depends_on.flatMap((name) => byName.get(name) ?? []);
    if (!parents.every(ended) || (ended(task) && !task.started_at)) return undefined;
    const ends = parents.map((parent) => timeOf(tasks.get(parent.id)?.finished_at));
    return ends.includes(undefined) ? undefined : ends.reduce((/** @type {number} */ a, b) => Math.max(a, b ?? 0), Date.parse(task.created_at));
  };
  /** @type {Span[]} */
  const current = steps.map((step) => {
    const task = tasks.get(step.id);
    const ran = task?.started_at ? task : undefined;
    const names = step.depends_on.slice(0, 20).join(', ');
    return {
      id: step.id, name: step.name, status: task?.error?.kind === 'dependency' ? 'skipped' : step.status, word: step.held ? 'held' : step.status,
      kind: step.rollback === 'done' ? 'undone' : task?.retry_of ? 'rerun' : undefined, note: note(step),
      ready: task && readyAt(step, task), start: timeOf(ran?.started_at), end: timeOf(ran?.finished_at),
      detail: () => html`${names && html`<p class="quiet">Depends on ${names}${step.depends_on.length > 20 && ', …'}</p>`}${taskDetail(step.id, task)}`,
    };
  });
  const ids = new Set(all.map((step) => step.id));
  /** @type {Span[]} */
  const others = steps.length < all.length ? [] : [...tasks.values()].filter((task) => !ids.has(task.id) && (task.started_at || task.compensates)).map((task) => ({
    id: task.id, name: task.name, status: task.status, kind: task.compensates ? 'rollback' : 'earlier run', note: task.error?.message,
    ready: task.started_at ? undefined : timeOf(task.created_at), start: timeOf(task.started_at), end: timeOf(task.finished_at),
    detail: () => html`${taskDetail(task.id, task)}`,
  }));
  /** @type {(span: Span) => number} */
  const order = (span) => span.start ?? span.ready ?? Number.MAX_SAFE_INTEGER;
  // Without the times of every step, the order of the definition is the only consistent one.
  const spans = all.every((step) => tasks.has(step.id)) ? [...current, ...others].sort((a, b) => order(a) - order(b)) : [...current, ...others];
  return html`<${Timeline} spans=${spans} focus=${focus} reveal=${reveal} />`;
}
