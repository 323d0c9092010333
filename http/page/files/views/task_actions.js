// @ts-check
// The actions on one task or workflow. Every button and command calls these, and each says what it will do before it acts.
import {get, plainMessage, post, remove} from '../core/api.js';
import {useMayChange} from '../core/me.js';
import {go, link} from '../core/route.js';
import {Action, confirm, html, say, Status, useData} from '../core/ui.js';
import {askFor} from './parts.js';
import {choiceAmong, chooseRetry, retryWithChoice} from './retry_choice.js';
import {cancelEffects, compensationEffects, deleteEffects, loadSteps, namesOf, repeatEffects, resumeEffects, retryEffects, undoEffects} from './task_effects.js';
import {awaitedSignals, ended} from './task_parts.js';

/** @import {Step, Task, Workflow} from '../core/types.js' */
/** @import {RetryOptions} from './retry_choice.js' */
/** @import {Sentences, WholeWorkflow} from './task_effects.js' */

/** @param {Sentences} sentences */
export const paragraphs = (sentences) => [...new Set(sentences)].filter(Boolean).map((x) => html`<p>${x}</p>`);

/** The refusal that the node's dry run predicts for a retry. @type {(id: string, options?: RetryOptions) => Promise<{message: string, errors: []} | undefined>} */
const refusalOf = async (id, options) => (await post('tasks/bulk', {action: 'retry', ids: [id], dry_run: true, ...options})).failures[0]?.error;

/** @type {(task: Task, steps: Step[]) => string} */
export const retryVerb = (task, steps) => (task.status === 'completed' ? 'Run again'
  : task.held || task.workflow || steps.some((x) => x.status === 'completed') ? 'Resume' : 'Retry');

/** The error of a held task names the options that its retry accepts. @type {(task: Task) => Promise<RetryOptions | undefined>} */
async function confirmResume(task) {
  const message = task.error?.message ?? '';
  /** @type {[string, RetryOptions][]} */
  const named = [['Force', {force: true}], ['Fresh', {fresh: true}]];
  const offered = named.filter(([label]) => message.includes(`\`${label.toLowerCase()}\``));
  const accepted = await Promise.all(offered.map(async (x) => (await refusalOf(task.id, x[1]) ? [] : [x])));
  const others = new Map(accepted.flat().map(([label, options]) => [`Resume with ${label.toLowerCase()}`, options]));
  const answer = await confirm({text: `Resume ${task.name}?`, yes: 'Resume', others: [...others.keys()], detail: html`<p>It is held after this error:</p>
    <p class="mono message">${message.slice(0, 2000)}</p><p><strong>Resume</strong> continues this task. It keeps its completed steps, and repeats what failed.</p>`});
  return answer === true ? {} : others.get(String(answer));
}

/** @type {(task: Task, isFresh: boolean) => Promise<RetryOptions | undefined>} */
async function confirmRetry(task, isFresh) {
  const steps = await loadSteps(task.id);
  const fresh = steps.length > 0 ? /** @type {const} */ ({fresh: true}) : {};
  if (task.status === 'completed') return await confirm({text: `Run ${task.name} again?`, yes: 'Run again', detail: paragraphs(repeatEffects([task]))}) ? fresh : undefined;
  const [effects, refusal] = await Promise.all([retryEffects([task]), refusalOf(task.id, isFresh ? fresh : {})]);
  const choice = choiceAmong(refusal?.errors);
  if (choice) return chooseRetry(task.name, choice, paragraphs(effects));
  const kept = steps.filter((x) => x.kind === 'run' && x.status === 'completed' && !x.undone_at);
  const undone = steps.filter((x) => x.undone_at && !x.defer);
  const own = isFresh ? ['Every step runs again with a new idempotency key, including those that completed.']
    : [kept.length > 0 ? `These completed steps are not repeated: ${namesOf(kept)}.` : !task.workflow && 'It runs again as a new task, with the same payload.',
      undone.length > 0 && `These steps were undone, and run again with new idempotency keys: ${namesOf(undone)}.`];
  const yes = isFresh ? 'Restart' : retryVerb(task, steps);
  const detail = paragraphs([...effects, ...own, refusal && `The node is likely to refuse: ${plainMessage(refusal.message)}`]);
  return await confirm({text: `${yes} ${task.name}?`, yes, detail}) ? (isFresh ? fresh : {}) : undefined;
}

/** Retries, resumes or repeats a task, and opens the task that runs. @type {(id: string, done: () => void, isFresh?: boolean) => Promise<void>} */
export async function retryTask(id, done, isFresh = false) {
  /** @type {Task} */
  const task = await get(`tasks/${id}`);
  const options = await (task.held ? confirmResume(task) : confirmRetry(task, isFresh));
  if (!options) return;
  const view = location.hash;
  // Somebody may have resumed a held task meanwhile. A retry would then repeat it.
  if (task.held && !(await get(`tasks/${id}`)).held) throw new Error(`${task.name} is no longer held.`);
  const retry = await retryWithChoice(task.name, (choice) => post(`tasks/${id}/retry`, {...options, ...choice}));
  if (retry && location.hash === view) go(link(['tasks', retry.id])); // the user may have gone on meanwhile
  done();
}

/** @type {(id: string, done?: () => void) => Promise<void>} */
export async function cancelTask(id, done) {
  const task = await get(`tasks/${id}`);
  if (!(await confirm({text: `Cancel ${task.name}?`, detail: paragraphs(await cancelEffects([task])), yes: 'Cancel task', no: 'Keep it', danger: true}))) return;
  await post(`tasks/${id}/cancel`);
  done?.();
}

/** @param {string} id */
export async function deleteTask(id) {
  const task = await get(`tasks/${id}`);
  if (!(await confirm({text: `Delete ${task.name} and its log?`, detail: paragraphs(await deleteEffects([task])), yes: 'Delete', danger: true}))) return;
  await remove(`tasks/${id}`);
  say(`Deleted ${task.name}.`);
  go(link(['tasks']));
}

/** @type {(id: string, done: () => void) => Promise<void>} */
export async function cancelWorkflow(id, done) {
  /** @type {[WholeWorkflow, Task[]]} */
  const [flow, open] = await Promise.all([get(`workflows/${id}`), get('tasks', {workflow: id, status: ['pending', 'queued', 'running', 'retrying'], limit: 1000})]);
  const detail = paragraphs([`These steps are cancelled: ${namesOf(flow.tasks.filter((x) => !ended(x)))}.`, ...await undoEffects(open), ...compensationEffects(flow)]);
  if (!(await confirm({text: `Cancel ${flow.name} and its unfinished steps?`, detail, yes: 'Cancel workflow', no: 'Keep it', danger: true}))) return;
  await post(`workflows/${id}/cancel`);
  done();
}

/** @param {{workflow: Workflow, done: () => void, class?: string}} props */
export function ResumeWorkflow({workflow: {id, name, compensation}, done, class: look}) {
  const resume = async () => {
    if (!(await retryWithChoice(name, (choice) => post(`workflows/${id}/retry`, choice)))) return;
    say(html`Resumed <a href=${link(['workflows', id])}>${name}</a>.`);
    done();
  };
  const ask = async () => ({text: `Resume ${name}?`, yes: 'Resume',
    detail: paragraphs([...resumeEffects(await get(`workflows/${id}`)), 'Other completed steps keep their results.'])});
  return useMayChange() && compensation !== 'running' && html`<${Action} class=${look} ask=${ask} act=${resume}>Resume</${Action}>`;
}

/** The progress of a task that a view has started, in one line. @param {{task: Task}} props */
export function RunProgress({task}) {
  return html`<p class="row" role="status"><${Status} value=${task.status} /><span>${task.name}: ${
      task.error?.message || task.progress.message || (ended(task) ? 'done' : `${Math.round(task.progress.percent)}%`)}</span>
    <a href=${link(['tasks', task.id])}>View task</a>
    ${useMayChange(task) && !ended(task) && html`<${Action} class="small" act=${() => cancelTask(task.id)}>Cancel</${Action}>`}</p>`;
}

/** The signals that a task waits for. `waits_for` names only one of them. @type {(task?: Task) => string[]} */
export function useAwaitedSignals(task) {
  const named = task?.waits_for?.match(/^signal:(.+)/s)?.[1];
  const steps = useData((signal) => (task && named ? loadSteps(task.id, signal) : []), [task?.id, task?.attempt, named]).data ?? [];
  return named ? [...new Set([...awaitedSignals(steps), named])] : [];
}

/** @type {(task?: Task) => boolean} */
export const isSuspended = (task) => task?.status === 'pending' && /^(signal:|sleep:|children$)/.test(task.waits_for ?? '');

/** What a pending task waits for, such as `signal shipped`. @type {(task: Task) => string | undefined} */
export function awaited({waits_for: reason, waits_for_signals: signals = []}) {
  if (signals.length > 1) return `the signals ${signals.join(', ')}`;
  if (reason === 'parents') return 'dependencies';
  if (reason === 'held') return 'a retry';
  if (reason === 'children') return 'child tasks';
  return reason?.replace(/^sleep:/, 'the end of sleep:').replace(':', ' ');
}

/** `isNamed`: the button names its signal. @param {{task: Task, signal: string, done: () => void, isNamed?: boolean, class?: string}} props */
export function SendSignal({task, signal, done, isNamed, class: look}) {
  const open = () => {
    const repetition = crypto.getRandomValues(new Uint32Array(4)).join('-'); // the same after a lost response
    /** @param {{data?: unknown}} values */
    const send = async ({data = null}) => {
      /** @type {(query?: object) => Promise<{existing: boolean}>} */
      const deliver = (query) => post(`tasks/${task.id}/signals/${encodeURIComponent(signal)}`, /** @type {object} */ (data), query);
      const {existing} = await deliver({message_id: `web-ui-${task.id}-${task.attempt}`}); // two people may answer one wait
      const again = {text: `Send ${signal} again?`, yes: 'Send again', detail: 'This wait has already been answered in the web UI, perhaps by someone else.'};
      if (!existing || await confirm(again)) {
        if (existing) await deliver({message_id: repetition});
        say(`Sent signal ${signal}.`);
      }
      done();
    };
    askFor({title: `Send signal ${signal}`, yes: 'Send', act: send,
      fields: [{key: 'data', name: 'Data', hint: 'JSON that the task receives. Leave it empty to send null.', type: 'json', rows: 5}]});
  };
  return useMayChange(task) && html`<button type="button" class=${look} onClick=${open}>Send ${isNamed ? signal : 'signal'}…</button>`;
}
