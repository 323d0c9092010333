// @ts-check
// Why a task waits: the node's reason with links to what is in the way, and the button that ends the wait.
import {get, post} from '../core/api.js';
import {useMay, useMayChange} from '../core/me.js';
import {link} from '../core/route.js';
import {Action, html, say, Time, useData} from '../core/ui.js';
import {Approve, Switch} from './gates.js';
import {ResumeLimit} from './limits.js';
import {cancelTask, isSuspended, SendSignal, useAwaitedSignals} from './task_actions.js';
import {ResumeTenant} from './tenants.js';

/** @import {Task} from '../core/types.js' */
/** @typedef {{kind: string, sentence: string, data: Record<string, string>}} Why the response of `GET /tasks/{id}/why` */
/** @typedef {{name: string, kind: string, open: boolean, by: string | null, reason: string | null, since: string | null}} Gate */

const taskId = /([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})/;
const commandAdvice = /: resume it with `.*(?=\.$)| See `overwatch [^`]*`\./g; // buttons and links take its place

/** The sentence as plain text. @param {Why} why */
export const waitText = (why) => why.sentence.replace(commandAdvice, '');

/** @param {{id: string}} props */
function TaskLink({id}) {
  const found = useData((signal) => get(`tasks/${id}`, {}, signal), [id]).data;
  return html`<a href=${link(['tasks', id])}>${found?.id === id ? found.name : id}</a>`;
}

/** @type {(why: Why) => Gate | undefined} */
function useGate(why) {
  const name = why.kind === 'gate' && (why.data.name ?? why.data.gate);
  const found = useData((signal) => (name ? get(`gates/${encodeURIComponent(name)}`, {}, signal) : null), [name], {wants: (x) => x.kind.startsWith('gate')}).data;
  return found?.name === name ? found : undefined;
}

/** @param {Why} why */
const limitOf = (why) => ['concurrency', 'exclusive', 'rate'].includes(why.kind) && `${why.kind}:${why.data.name}`;

/** @param {{task?: Task, why: Why}} props */
export function WaitReason({task, why}) {
  const gate = useGate(why);
  const signals = useAwaitedSignals(task);
  const limit = limitOf(why);
  const node = why.data.draining?.split(', ')[0] ?? why.data.node;
  if (gate) {
    const name = html`<a href=${link(['plans', 'gates', gate.name])}>${gate.name}</a>`;
    return gate.kind === 'approval' ? html`Waiting for approval at gate ${name}.` : html`Waiting for gate ${name}, which ${why.data.node
      ? `is closed on node ${why.data.node}` : html`was closed <${Time} value=${gate.since} none="" />${gate.by && ` by ${gate.by}`}`}${gate.reason ? `: ${gate.reason}` : '.'}`;
  }
  const text = signals.length > 1 ? waitText(why).replace(`signal "${why.data.signal}"`, () => `the signals ${signals.map((x) => `"${x}"`).join(', ')}`) : waitText(why);
  const linked = [why.data.holder, why.data.in_front, why.data.after, why.data.elsewhere].join();
  return html`${text.split(taskId).map((part, i) => (i % 2 && linked.includes(part) ? html`<${TaskLink} id=${part} />` : part))}${' '}
    ${limit && html`<a href=${link(['plans', 'limits'], {prefix: limit})}>View limit</a>`}${node && html`<a href=${link(['nodes', 'cluster', node])}>View node</a>`}${
    why.data.reserved_for && html`<${TaskLink} id=${why.data.reserved_for} />`}`;
}

/** The button that ends the wait, if there is one. @param {{task: Task, why: Why, done: () => void}} props */
export function Remedy({task, why, done}) {
  const [mayChange, may, mayAll] = [useMayChange(task), useMay('operator'), useMay('admin')];
  const gate = useGate(why);
  const signals = useAwaitedSignals(task);
  const limit = limitOf(why);
  /** @type {(label: string, path: string, text: string) => unknown} */
  const button = (label, path, text) => html`<${Action} class="main" act=${async () => {
    await post(path);
    say(text);
    done();
  }}>${label}</${Action}>`;
  if (why.kind === 'handler_missing' && why.data.pinned_version) return mayChange && button('Unpin', `tasks/${task.id}/unpin`, 'Unpinned');
  if (isSuspended(task))
    return signals.map((x) => html`<${SendSignal} key=${x} class=${signals.length > 1 ? '' : 'main'} isNamed=${signals.length > 1} task=${task} signal=${x} done=${done} />`);
  if (gate?.kind === 'approval') return mayChange && html`<${Approve} id=${task.id} task=${task.name} gate=${gate.name} done=${done} class="main" />`;
  if (why.kind === 'time' || why.kind === 'backoff') return mayChange && button('Run now', `tasks/${task.id}/run-now`, 'Queued');
  if (why.data.draining) return mayAll && !why.data.draining.includes(', ') && button('Resume node', `cluster/nodes/${encodeURIComponent(why.data.draining)}/resume`, 'Node resumed');
  if (!may) return null;
  if (gate?.kind === 'manual') return !gate.open && html`<${Switch} gate=${gate} done=${done} named class="main" />`;
  if (limit && why.sentence.includes('limits resume')) return html`<${ResumeLimit} class="main" name=${limit} done=${done} />`;
  if (why.data.holder) return html`<${Action} act=${() => cancelTask(why.data.holder, done)}>Cancel the holder…</${Action}>`;
  if (why.kind !== 'pause') return null;
  if (why.data.fairness_key) return html`<${ResumeTenant} class="main" tenant=${why.data.fairness_key} done=${done} />`;
  return why.data.task_type ? button('Resume task type', `task-types/${encodeURIComponent(why.data.task_type)}/resume`, 'Task type resumed')
    : button('Resume dispatch', 'start', 'Dispatch resumed');
}
