// @ts-check
// The actions on many tasks: on selected ones, on all that match, or on a failure group. The node's dry run counts them first.
import {get, getExisting, nodeTime, plainMessage, post} from '../core/api.js';
import {count, plural} from '../core/format.js';
import {useMayChange} from '../core/me.js';
import {link} from '../core/route.js';
import {Action, confirm, html, say, Table} from '../core/ui.js';
import {show} from './parts.js';
import {choiceAmong, chooseRetry} from './retry_choice.js';
import {paragraphs} from './task_actions.js';
import {cancelEffects, deleteEffects, repeatEffects, retryEffects} from './task_effects.js';
import {ended, isRetried} from './task_parts.js';

/** @import {FailureGroup, Task} from '../core/types.js' */
/** @import {FieldError} from './retry_choice.js' */
/** @import {Sentences} from './task_effects.js' */
/** @typedef {{id: string, error: {message: string, errors: FieldError[]}}} Rejection */
/** @typedef {{matched: number, done: number, failed: number, skipped: number, superseded: number, discarded_states: number, discarded_signals: number, failures: Rejection[]}} BulkResult */
/** @typedef {Record<string, string[] | string | undefined>} Filter */
/** @typedef {{tasks: Task[]} | {filter: Filter}} Selection */
/** @typedef {{scope?: object, sample: Task[]}} Part `scope` selects its tasks in a request; it is absent if there are none. */

export const mostIds = 1000; // of one request, and of one page of tasks

/** @returns {BulkResult} */
const nothing = () => ({matched: 0, done: 0, failed: 0, skipped: 0, superseded: 0, discarded_states: 0, discarded_signals: 0, failures: []});

/**
 * Repeats a bulk request until the node has handled every match, and adds the results to `sum`. It keeps the first 100 failures.
 * @param {string} path
 * @param {object | undefined} scope
 * @param {object} body
 */
async function runBulk(path, scope, body, sum = nothing()) {
  /** @type {string | undefined} */
  let cursor;
  while (scope) {
    const part = await post(path, {...scope, ...body, cursor});
    for (const name of /** @type {const} */ (['matched', 'done', 'failed', 'skipped', 'superseded', 'discarded_states', 'discarded_signals'])) sum[name] += part[name] ?? 0;
    sum.failures = [...sum.failures, ...part.failures].slice(0, 100);
    cursor = part.next;
    if (!cursor) break;
  }
  return sum;
}

/** @param {BulkResult} x */
const affected = (x) => x.matched - x.skipped - x.superseded;

/** @type {(counts: BulkResult) => string} */
const skippedText = ({skipped, superseded, failed}) => [skipped && `Skipping ${plural(skipped, 'task')} whose retry is under way, has succeeded or is retried instead.`,
  superseded && `Skipping ${plural(superseded, 'task')} whose unique key a newer task has.`,
  failed && `The cluster will refuse ${plural(failed, 'task')}.`].filter(Boolean).join(' ');

/** Leaves out the tasks that are created from now on, so that an action affects none that the dry run has not counted. @param {Filter} filter */
async function untilNow(filter) {
  const now = await nodeTime();
  const own = [filter.created_to].flat()[0];
  return {...filter, created_to: own && (own.startsWith('-') || Date.parse(own) < Date.parse(now)) ? own : now};
}

/** The selected tasks that have one of these statuses. @type {(selection: Selection, statuses: string[]) => Promise<Part>} */
async function partOf(selection, statuses) {
  if ('tasks' in selection) {
    const sample = selection.tasks.filter((x) => statuses.includes(x.held ? 'held' : x.status));
    return {scope: sample.length > 0 ? {ids: sample.map((x) => x.id)} : undefined, sample};
  }
  const wanted = [selection.filter.status ?? statuses].flat();
  const status = selection.filter.held ? (statuses.includes('held') ? ['pending'] : []) : statuses.filter((x) => x !== 'held' && wanted.includes(x));
  const filter = {...selection.filter, status};
  return status.length > 0 ? {scope: {filter}, sample: await get('tasks', {...filter, limit: mostIds})} : {sample: []};
}

/** Reports a result, and lists the tasks that the node has not changed. @type {(text: string, result: BulkResult) => void} */
function report(text, result) {
  say([text, result.discarded_states && `Discarded the state of ${plural(result.discarded_states, 'entity', 'entities')}.`,
    result.discarded_signals && `Discarded ${plural(result.discarded_signals, 'unread signal')}.`].filter(Boolean).join(' '));
  if (!result.failed) return;
  const undecided = result.failures.filter(({error}) => choiceAmong(error.errors));
  const choose = (/** @type {() => void} */ close) => async () => {
    const choice = await chooseRetry(plural(undecided.length, 'task'), /** @type {FieldError} */ (choiceAmong(undecided[0].error.errors)));
    if (!choice) return;
    const second = await runBulk('tasks/bulk', {ids: undecided.map(({id}) => id)}, {action: 'retry', ...choice});
    close();
    report(`Retrying ${plural(second.done, 'task')}.`, second);
  };
  show({title: `${plural(result.failed, 'task')} not changed`}, (/** @type {() => void} */ close) => html`
    ${undecided.length > 0 && html`<p><${Action} class="main" act=${choose(close)}>Resume or restart ${plural(undecided.length, 'task')}…</${Action}></p>`}
    <${Table} label="Reasons" rows=${result.failures} open=${(/** @type {Rejection} */ row) => link(['tasks', row.id])} columns=${[
      {name: 'Task', of: (/** @type {Rejection} */ row) => row.id}, {name: 'Reason', of: (/** @type {Rejection} */ row) => plainMessage(row.error.message)}]} />`);
}


const unreadRetries = 'Any other task of a workflow resumes that workflow, which repeats its steps that were undone.';

/** Completed tasks run again only if the user chooses that. @type {(selection: Selection) => Promise<boolean>} */
async function retryMany(selection) {
  const [failed, completed] = await Promise.all([partOf(selection, ['failed', 'cancelled', 'held']), partOf(selection, ['completed'])]);
  const retry = {action: 'retry'};
  const repeat = {action: 'retry', fresh: true};
  const counts = await runBulk('tasks/bulk', failed.scope, {...retry, dry_run: true});
  const [retries, repeats] = [affected(counts), affected(await runBulk('tasks/bulk', completed.scope, {...repeat, dry_run: true}))];
  if (retries + repeats === 0) throw new Error(`None of the selected tasks can be retried. ${skippedText(counts)}`);
  let withCompleted = retries === 0;
  const repeated = paragraphs(repeatEffects(completed.sample));
  const question = withCompleted ? {text: `Run ${plural(repeats, 'completed task')} again?`, yes: 'Run again', danger: true, detail: [paragraphs([skippedText(counts)]), repeated]}
    : {text: `Retry ${plural(retries, 'task')}?`, yes: 'Retry', detail: html`${paragraphs(['A task with steps keeps those that completed and were not undone.', skippedText(counts),
      ...await retryEffects(failed.sample.filter((x) => !isRetried(x))), counts.matched > failed.sample.length && unreadRetries])}
      ${repeats > 0 && html`<label><input type="checkbox" onChange=${(/** @type {{target: HTMLInputElement}} */ {target}) => { withCompleted = target.checked; }} />
        ${' '}Also run ${plural(repeats, 'completed task')} again</label><div class="quiet small">${repeated}</div>`}`};
  if (!(await confirm(question))) return false;
  const result = await runBulk('tasks/bulk', failed.scope, retry);
  if (withCompleted) await runBulk('tasks/bulk', completed.scope, repeat, result);
  report(`${plural(result.done, 'task')} retried.`, result);
  return true;
}

/** @type {Record<string, {verb: string, past: string, yes: string, no?: string, effects?: (tasks: Task[]) => Promise<Sentences>, unread?: string}>} */
const actions = {
  cancel: {verb: 'Cancel', past: 'cancelled', yes: 'Cancel tasks', no: 'Keep them', effects: (tasks) => cancelEffects(tasks.filter((x) => !ended(x))),
    unread: 'For any other task, the undos of its steps run, and its workflow is rolled back if it has compensation.'},
  delete: {verb: 'Delete', past: 'deleted', yes: 'Delete', effects: (tasks) => deleteEffects(tasks.filter(ended)),
    unread: 'A workflow can never be resumed if it needs a deleted task.'},
  priority: {verb: 'Change the priority of', past: 'changed', yes: 'Change priority'},
  run_now: {verb: 'End the delay or backoff of', past: 'queued', yes: 'Run now'},
};

/** Resolves to whether the user confirmed. @type {(action: string, selected: Selection, more?: object) => Promise<boolean>} */
export async function changeMany(action, selected, more) {
  const selection = 'filter' in selected ? {filter: await untilNow(selected.filter)} : selected;
  if (action === 'retry') return retryMany(selection);
  const {verb, past, effects, unread, ...buttons} = actions[action];
  const scope = 'filter' in selection ? selection : {ids: selection.tasks.map((x) => x.id)};
  const counts = await runBulk('tasks/bulk', scope, {action, ...more, dry_run: true});
  if (affected(counts) === 0) throw new Error(`None of the selected tasks can be ${past}. ${skippedText(counts)}`);
  const statuses = action === 'delete' ? ['completed', 'failed', 'cancelled'] : ['pending', 'queued', 'running', 'retrying', 'held'];
  const {sample = []} = effects ? await partOf(selection, statuses) : {};
  const detail = paragraphs([skippedText(counts), ...await effects?.(sample) ?? [], counts.matched > sample.length && unread]);
  if (!(await confirm({text: `${verb} ${plural(affected(counts), 'task')}?`, detail, danger: Boolean(effects), ...buttons}))) return false;
  const result = await runBulk('tasks/bulk', scope, {action, ...more});
  report(`${plural(result.done, 'task')} ${past}.`, result);
  return true;
}

/** The newest tasks of a failure group, unless they were deleted. @type {(group: FailureGroup, signal?: AbortSignal) => Promise<Task[]>} */
export const tasksOfGroup = (group, signal) => getExisting(group.task_ids.map((id) => `tasks/${id}`), signal);

/**
 * Retries the tasks of a failure group that match `filter`.
 * @param {{group: FailureGroup, filter?: Filter, done: () => void, class?: string}} props
 */
export function RetryGroup({group, filter = {}, done, class: look}) {
  const retry = async () => {
    const path = `failures/${group.id}/retry`;
    const scope = {filter: await untilNow(filter)};
    const [counts, sample] = await Promise.all([runBulk(path, scope, {dry_run: true}), tasksOfGroup(group)]);
    if (affected(counts) === 0) {
      say(counts.superseded ? skippedText(counts) : 'Every task of this group has already been retried.');
    } else if (await confirm({text: `Retry ${plural(affected(counts), 'task')}?`, yes: 'Retry', detail: html`<p>${group.task_type}: <code>${group.pattern}</code></p>${
      paragraphs([skippedText(counts), counts.matched > group.count && 'This is the whole group, which has more tasks than the list counted.',
        ...await retryEffects(sample.filter((x) => !isRetried(x))), counts.matched > sample.length && unreadRetries])}`})) {
      const result = await runBulk(path, scope, {});
      report(`Retrying ${plural(result.done, 'task')}.`, result);
    }
    done();
  };
  const left = group.count - group.retrying;
  return useMayChange({task_type: group.task_type}) && left > 0 && html`<${Action} class=${look} act=${retry}>Retry ${count(left)}</${Action}>`;
}
