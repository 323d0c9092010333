// @ts-check
// What a retry, a cancel or a deletion will do, as sentences for its confirmation. They follow docs/steps.md and docs/workflows.md.
import {get, getExisting} from '../core/api.js';
import {count, plural} from '../core/format.js';
import {ended} from './task_parts.js';

/** @import {Step, StepPage, Task, Workflow, WorkflowStep} from '../core/types.js' */
/** @typedef {Workflow & {tasks: WorkflowStep[]}} WholeWorkflow */
/** @typedef {(string | false | null | undefined)[]} Sentences */

const mostNamed = 8;
const mostRead = 5; // workflows, and tasks whose steps are read

/** @param {{name: string}[]} all */
export const namesOf = (all) => `${all.slice(0, mostNamed).map((x) => x.name).join(', ')}${all.length > mostNamed ? ` and ${count(all.length - mostNamed)} more` : ''}`;

/** The first page of a task's steps and the last ones. @type {(id: string, signal?: AbortSignal) => Promise<Step[]>} */
export async function loadSteps(id, signal) {
  /** @type {StepPage} */
  const first = await get(`tasks/${id}/steps`, {}, signal);
  return first.next === null ? first.steps : [...first.steps, ...(await get(`tasks/${id}/steps`, {after: Math.max(first.next, first.total - 200)}, signal)).steps];
}

/** The first workflows of these tasks, unless they were deleted. @type {(tasks: Task[]) => Promise<WholeWorkflow[]>} */
const workflowsOf = (tasks) => getExisting([...new Set(tasks.flatMap((x) => x.workflow ?? []))].slice(0, mostRead).map((id) => `workflows/${id}`));

/** @param {Task[]} tasks */
function otherWorkflows(tasks) {
  const more = new Set(tasks.flatMap((x) => x.workflow ?? [])).size - mostRead;
  return more > 0 && `The same applies to ${plural(more, 'more workflow')}.`;
}

/**
 * The steps that a resume runs again: those of the tasks `only` with the failed ones before them, or else all that did not complete or
 * were undone. The finished steps after them follow.
 * @param {WholeWorkflow} flow
 * @param {string[]} [only]
 */
function rerunOf(flow, only) {
  const isLacking = (/** @type {WorkflowStep} */ x) => ended(x) && (x.status !== 'completed' || x.rollback !== 'none');
  const isWhole = !only || (flow.compensation !== 'off' && flow.finished_at);
  const names = new Set(flow.tasks.filter((x) => (isWhole ? isLacking(x) : only.includes(x.id))).map((x) => x.name));
  const lacking = new Set(flow.tasks.filter(isLacking).map((x) => x.name));
  for (const x of flow.tasks.toReversed()) if (names.has(x.name)) for (const parent of x.depends_on) if (lacking.has(parent)) names.add(parent);
  for (const x of flow.tasks) if (ended(x) && x.depends_on.some((parent) => names.has(parent))) names.add(x.name);
  return flow.tasks.filter((x) => names.has(x.name));
}

/** @type {(flow: WholeWorkflow, only?: string[]) => Sentences} */
export function resumeEffects(flow, only) {
  const steps = rerunOf(flow, only);
  const repeated = steps.filter((x) => x.status === 'completed');
  return [`The workflow ${flow.name} resumes${steps.length > 0 ? `, and these steps run again: ${namesOf(steps)}` : ''}.`,
    repeated.length > 0 && `That repeats the effects of completed steps: ${namesOf(repeated)}.`];
}

/** For tasks that did not complete. @type {(tasks: Task[]) => Promise<Sentences>} */
export async function retryEffects(tasks) {
  const members = tasks.filter((x) => ended(x) && !x.compensates);
  const undos = tasks.filter((x) => x.compensates || x.rollback_of);
  return [...(await workflowsOf(members)).flatMap((flow) => resumeEffects(flow, members.map((x) => x.id))), otherWorkflows(members),
    undos.length > 0 && `This undoes the work of another task: ${namesOf(undos)}.`];
}

/** For completed tasks. @type {(tasks: Task[]) => Sentences} */
export const repeatEffects = (tasks) => ['All effects are repeated. Every step runs again with a new idempotency key, so a charge is made again.',
  tasks.some((x) => x.compensates || x.rollback_of) && 'An undo is repeated too, so a refund is made again.',
  tasks.some((x) => x.workflow) && 'A task of a workflow runs on its own. The workflow does not resume.'];

/** @type {(flow: WholeWorkflow) => Sentences} */
export function compensationEffects(flow) {
  const completed = flow.tasks.filter((x) => x.status === 'completed' && x.rollback === 'none').reverse();
  return [flow.compensation === 'ready' && `The workflow ${flow.name} is rolled back. ${completed.length > 0
    ? `These completed steps are undone, if they have a compensating task or a snapshot: ${namesOf(completed)}.` : 'No step has completed yet.'}`];
}

/** The undos of the tasks' own steps and snapshots. @type {(tasks: Task[]) => Promise<Sentences>} */
export async function undoEffects(tasks) {
  const started = tasks.filter((x) => x.attempt > 0 || x.retry_of); // a retry takes over steps
  const each = await Promise.all(started.slice(0, mostRead).map(async (task) => {
    const steps = await loadSteps(task.id);
    const owed = steps.filter((x) => x.undo && !x.undone_at && (x.status !== 'failed' || x.in_doubt)).reverse();
    const children = steps.filter((x) => x.child);
    const isEntity = task.unique_key && (Boolean(task.generation) || steps.some((x) => x.kind === 'signal'));
    return [owed.length > 0 && `These steps of ${task.name} are undone or cleaned up: ${namesOf(owed)}.`,
      steps.some((x) => x.kind === 'rollback' && x.status === 'started') && `The rollback hook of ${task.name} runs.`,
      children.length > 0 && `Its unfinished children are cancelled, and the undos of its children can run: ${namesOf(children)}.`,
      task.snapshot && task.status === 'running' && `The snapshot of ${task.name} is restored.`,
      isEntity && 'Its state and its unread signals are discarded. The next task with its unique key starts without them.'];
  }));
  return [...each.flat(), started.length > mostRead && `${plural(started.length - mostRead, 'more task')} started, so the undos of their steps run too.`];
}

/** @type {(tasks: Task[]) => Promise<Sentences>} */
export const cancelEffects = async (tasks) => [...await undoEffects(tasks), ...(await workflowsOf(tasks)).flatMap((flow) =>
  (flow.compensation === 'ready' ? compensationEffects(flow) : `In the workflow ${flow.name}, the steps that need the result do not run.`)), otherWorkflows(tasks)];

/** @type {(tasks: Task[]) => Promise<Sentences>} */
export const deleteEffects = async (tasks) => ['Logs, results and steps are deleted too, and a deleted task cannot be retried.',
  ...(await workflowsOf(tasks)).map((flow) => flow.status !== 'completed' && `The workflow ${flow.name} can never be resumed if it needs a deleted task.`),
  otherWorkflows(tasks), tasks.some((x) => x.snapshot_until) && 'A deleted task cannot be rolled back.'];
