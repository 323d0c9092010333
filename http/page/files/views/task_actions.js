// @ts-check
// Actions that several views offer: retry a failure group, resume a workflow, send a signal.
import {post} from '../core/api.js';
import {count, plural} from '../core/format.js';
import {useMay} from '../core/me.js';
import {link} from '../core/route.js';
import {Action, confirm, Dialog, html, say, Table, useState} from '../core/ui.js';
import {Form} from './form.js';
import {choiceAmong, chooseRetry, retryWithChoice} from './retry_choice.js';

/** @import {FailureGroup, Task, Workflow} from '../core/types.js' */
/** @import {FieldError} from './retry_choice.js' */
/** @typedef {{id: string, error: {message: string, errors: FieldError[]}}} Rejection */
/** @typedef {{matched: number, done: number, failed: number, skipped: number, superseded: number, discarded_states: number, discarded_signals: number, failures: Rejection[]}} BulkResult */

/**
 * Repeats a bulk request until the node has handled every match, and adds up the results. It keeps the first 100 failures.
 * @param {string} path
 * @param {object} body
 * @returns {Promise<BulkResult>}
 */
export async function runBulk(path, body) {
  const sum = /** @type {BulkResult} */ ({matched: 0, done: 0, failed: 0, skipped: 0, superseded: 0, discarded_states: 0, discarded_signals: 0, failures: []});
  /** @type {string | undefined} */
  let cursor;
  do {
    const part = await post(path, {...body, cursor});
    for (const name of /** @type {const} */ (['matched', 'done', 'failed', 'skipped', 'superseded', 'discarded_states', 'discarded_signals'])) sum[name] += part[name] ?? 0;
    sum.failures = [...sum.failures, ...part.failures].slice(0, 100);
    cursor = part.next ?? undefined;
  } while (cursor);
  return sum;
}

/** @type {(counts: BulkResult) => string} */
export const skippedText = ({skipped, superseded, failed}) => [skipped && `Skipping ${plural(skipped, 'task')} whose retry is under way or succeeded.`,
  superseded && `Skipping ${plural(superseded, 'task')} whose unique key a newer task has.`,
  failed && `The cluster will refuse ${plural(failed, 'task')}.`].filter(Boolean).join(' ');

/** What a bulk cancel has discarded of entities. @type {(counts: BulkResult) => string} */
export const discardedText = ({discarded_states: states, discarded_signals: signals}) => [
  states && `Discarded the state of ${plural(states, 'entity', 'entities')}.`,
  signals && `Discarded ${plural(signals, 'unread signal')}.`].filter(Boolean).join(' ');

/**
 * The tasks that a bulk action could not change, each with the reason.
 * @param {{result: BulkResult, close: () => void}} props
 */
export function Rejections({result, close}) {
  const undecided = result.failures.filter(({error}) => choiceAmong(error.errors));
  const choose = async () => {
    const choice = await chooseRetry(plural(undecided.length, 'task'), /** @type {FieldError} */ (choiceAmong(undecided[0].error.errors)));
    if (!choice) return;
    const second = await runBulk('tasks/bulk', {ids: undecided.map(({id}) => id), action: 'retry', ...choice});
    say(`Retrying ${plural(second.done, 'task')}. ${second.failures[0]?.error.message ?? ''}`, second.failed > 0);
    close();
  };
  return html`<${Dialog} title="${plural(result.failed, 'task')} not changed" onClose=${close}>
    ${undecided.length > 0 && html`<p><${Action} class="main" act=${choose}>Resume or restart ${plural(undecided.length, 'task')}…</${Action}></p>`}
    <${Table} label="Reasons" rows=${result.failures} open=${(/** @type {Rejection} */ row) => link(['tasks', row.id])} columns=${[
      {name: 'Task', of: (/** @type {Rejection} */ row) => row.id}, {name: 'Reason', of: (/** @type {Rejection} */ row) => row.error.message}]} /></${Dialog}>`;
}

/**
 * Retries the tasks of a failure group that match `filter`, after the user has confirmed their number.
 * @param {{group: FailureGroup, filter?: object, done: () => void, class?: string}} props
 */
export function RetryGroup({group, filter, done, class: look}) {
  const [rejected, setRejected] = useState(/** @type {BulkResult | null} */ (null));
  const retry = async () => {
    const path = `failures/${group.id}/retry`;
    const counts = await runBulk(path, {filter, dry_run: true});
    const {matched} = counts;
    const skipped = counts.skipped + counts.superseded;
    if (matched === skipped) {
      say(counts.superseded ? skippedText(counts) : 'Every task of this group has already been retried.');
    } else if (await confirm({text: `Retry ${plural(matched - skipped, 'task')}?`, yes: 'Retry',
      detail: html`${group.task_type}: <code>${group.pattern}</code> ${skippedText(counts)}
        ${matched > group.count && html`<p>This is the whole group, which has more tasks than the list counted.</p>`}`})) {
      const result = await runBulk(path, {filter});
      say(`Retrying ${plural(result.done, 'task')}.`);
      if (result.failed) setRejected(result);
    }
    done();
  };
  const left = group.count - group.retrying;
  return useMay('operator') && html`${left > 0 && html`<${Action} class=${look} act=${retry}>Retry ${count(left)}</${Action}>`}
    ${rejected && html`<${Rejections} result=${rejected} close=${() => setRejected(null)} />`}`;
}

/** @param {{workflow: Workflow, done: () => void, class?: string}} props */
export function ResumeWorkflow({workflow, done, class: look}) {
  const resume = async () => {
    if (!(await retryWithChoice(workflow.name, (choice) => post(`workflows/${workflow.id}/retry`, choice)))) return;
    say(html`Resumed <a href=${link(['workflows', workflow.id])}>${workflow.name}</a>.`);
    done();
  };
  const ask = {text: `Resume ${workflow.name}?`, yes: 'Resume',
    detail: 'Steps that failed, were cancelled or were rolled back run again, with everything that follows them. Other completed steps keep their results.'};
  return useMay('operator') && workflow.compensation !== 'running' && html`<${Action} class=${look} ask=${ask} act=${resume}>Resume</${Action}>`;
}

/** The signal that a suspended task waits for, if any. @type {(task?: Task) => string | undefined} */
export const awaitedSignal = (task) => task?.waits_for?.match(/^signal:(.+)/s)?.[1];

/** @type {(task?: Task) => boolean} */
export const isSuspended = (task) => task?.status === 'pending' && /^(signal:|sleep:|children$)/.test(task.waits_for ?? '');

/** What a pending task waits for, such as `signal shipped`. @type {(task: Task) => string | undefined} */
export function awaited({waits_for: reason}) {
  if (reason === 'parents') return 'dependencies';
  if (reason === 'held') return 'a retry';
  if (reason === 'children') return 'child tasks';
  return reason?.replace(/^sleep:/, 'the end of sleep:').replace(':', ' ');
}

/** @param {{id: string, signal: string, done: () => void, class?: string}} props */
export function SendSignal({id, signal, done, class: look}) {
  const [open, setOpen] = useState(false);
  const close = () => setOpen(false);
  /** @param {{data?: unknown}} values */
  const send = async ({data = null}) => {
    /** @type {(query?: object) => Promise<{existing: boolean}>} */
    const deliver = (query) => post(`tasks/${id}/signals/${encodeURIComponent(signal)}`, /** @type {object} */ (data), query);
    const {existing} = await deliver();
    const again = {text: `Send ${signal} again?`, yes: 'Send again', detail: 'The task has already received this signal with the same data, perhaps from someone else.'};
    if (!existing || await confirm(again)) {
      if (existing) await deliver({message_id: crypto.getRandomValues(new Uint32Array(4)).join('-')});
      say(`Sent signal ${signal}.`);
    }
    close();
    done();
  };
  const fields = [{key: 'data', name: 'Data', hint: 'JSON that the task receives. Leave it empty to send null.', type: 'json', rows: 5}];
  return useMay('operator') && html`<button type="button" class=${look} onClick=${() => setOpen(true)}>Send signal…</button>
    ${open && html`<${Dialog} title="Send signal ${signal}" onClose=${close}><${Form} fields=${fields} acts=${{Send: send}} close=${close} /></${Dialog}>`}`;
}
