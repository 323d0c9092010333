// @ts-check
// The task template of a schedule or rule: its form fields, and its summary.
import {get} from '../core/api.js';
import {Field, html, useData, useState} from '../core/ui.js';
import {Select} from './form.js';
import {apiDuration, durationText, exactDuration, fieldError, labelLines, readLabels, readLines, readNumber} from './inputs.js';
import {Pairs, usePairs} from './pairs.js';
import {priorities} from './task_parts.js';

/** @typedef {Record<string, unknown>} Members */
/**
 * @typedef {Members & {name?: string, task_type?: string, priority?: string | number, timeout?: string | number, tags?: string[],
 *   payload?: Members, metadata?: Members, retry?: {max_attempts?: number}, placement?: {node?: string, labels?: Record<string, string>}}} Template
 */

const inForm = ['name', 'task_type', 'payload', 'metadata', 'priority', 'timeout', 'tags', 'retry', 'placement'];

/** The named commands of this node, with their descriptions. */
export const useCommandNames = () =>
  /** @type {Record<string, string>} */ (useData((signal) => get('config', {}, signal), []).data?.commands ?? {});

/** The task types that a handler or worker serves, or that are declared. */
function useTaskTypes() {
  /** @type {{pools: {task_type: string}[], types_without_handler: string[]} | undefined} */
  const found = useData((signal) => get('pools', {}, signal), []).data;
  return [...(found?.pools ?? []).map((x) => x.task_type), ...(found?.types_without_handler ?? [])];
}

/**
 * `fields(wrong)` renders the template, and `read(sent, name)` returns it; `name` is the task's default name. What the user did not
 * change, or the form does not show, stays as it is in `old`.
 * @param {Template} old
 */
export function useTemplate(old) {
  const [type, setType] = useState(old.task_type ?? 'user_task');
  const {command, ...rest} = old.payload ?? old.metadata ?? {};
  const hasCommand = (old.task_type ?? 'user_task') === 'user_task' && typeof command === 'string';
  const payload = usePairs(hasCommand ? rest : old.payload ?? old.metadata ?? {});
  const types = useTaskTypes();
  const commands = useCommandNames();
  const shown = {
    priority: typeof old.priority === 'number' ? priorities[old.priority] : old.priority?.toLowerCase() ?? 'normal',
    timeout: typeof old.timeout === 'number' ? durationText(old.timeout) : old.timeout ?? '',
    attempts: String(old.retry?.max_attempts ?? ''),
    tags: (old.tags ?? []).join('\n'),
    node: old.placement?.node ?? '',
    labels: labelLines(old.placement?.labels).join('\n'),
  };

  const read = (/** @type {Record<string, string>} */ sent, /** @type {string} */ name) => {
    const changed = (/** @type {keyof typeof shown} */ x) => sent[`task.${x}`] !== shown[x];
    const given = {...(sent['task.command'] && {command: sent['task.command']}), ...payload.read('task/payload')};
    if (type === 'user_task' && !old.name && Object.keys(given).length === 0) throw fieldError('task/command', 'Choose a command, or another task type.');
    return {
      ...old,
      name: sent['task.name'] || name,
      task_type: type,
      metadata: undefined,
      payload: given,
      ...(changed('priority') && {priority: sent['task.priority']}),
      ...(changed('timeout') && {timeout: apiDuration(sent['task.timeout']) || undefined}),
      ...(changed('tags') && {tags: readLines(sent['task.tags'])}),
      ...((changed('node') || changed('labels')) && {
        placement: {...old.placement, node: sent['task.node'].trim() || undefined, labels: readLabels(readLines(sent['task.labels']), 'task/placement/labels')}}),
      ...(changed('attempts') && {retry: {...old.retry, max_attempts: readNumber(sent['task.attempts'], 'task/retry') ?? undefined}}),
    };
  };

  const kept = Object.keys(old).filter((x) => !inForm.includes(x));
  const choices = [...new Set([...(hasCommand ? [command] : []), ...Object.keys(commands)])];
  const fields = (/** @type {(name: string) => string} */ wrong) => html`<div class="pair">
      <${Field} name="Task type" error=${wrong('task/task_type')}><${Select} name="task.task_type" value=${type}
        options=${[...new Set([...types, type])].sort()} onChange=${(/** @type {{target: HTMLSelectElement}} */ e) => setType(e.target.value)} /></${Field}>
      ${type === 'user_task' && html`<${Field} name="Command" hint="For a command that only other nodes have, add the payload field command" error=${wrong('task/command')}>
        <${Select} name="task.command" value=${command}
          options=${[['', 'None'], ...choices.map((x) => [x, commands[x] ? `${x}: ${commands[x]}` : x])]} /></${Field}>`}
      <${Field} name="Task name" error=${wrong('task/name')}><input name="task.name" defaultValue=${old.name} placeholder="Same as the name above" autocomplete="off" /></${Field}></div>
    <${Pairs} of=${payload} legend="Payload" noun="field" typed error=${wrong('task/payload')} />
    <div class="pair four">
      <${Field} name="Priority" error=${wrong('task/priority')}><${Select} name="task.priority" options=${priorities} value=${shown.priority} /></${Field}>
      <${Field} name="Timeout" error=${wrong('task/timeout')}><input name="task.timeout" defaultValue=${shown.timeout} placeholder="30m" /></${Field}>
      <${Field} name="Max attempts" error=${wrong('task/retry')}><input name="task.attempts" inputmode="numeric" defaultValue=${shown.attempts} placeholder="1" /></${Field}>
      <${Field} name="Tags" error=${wrong('task/tags')}><textarea name="task.tags" rows="1" defaultValue=${shown.tags} placeholder="One per line" /></${Field}></div>
    <div class="pair two">
      <${Field} name="Node" error=${wrong('task/placement/node')}><input name="task.node" defaultValue=${shown.node} placeholder="Any" autocomplete="off" /></${Field}>
      <${Field} name="Node labels" error=${wrong('task/placement/labels')}>
        <textarea name="task.labels" rows="1" defaultValue=${shown.labels} placeholder="role=web, one per line" /></${Field}></div>
    ${kept.length > 0 && html`<p class="quiet small">Kept unchanged: ${kept.join(', ')}</p>`}`;
  return {read, fields};
}

/** @param {{task: Template}} props */
export function TemplateFacts({task: {name, task_type: type = 'user_task', payload, metadata, ...rest}}) {
  const text = (/** @type {unknown} */ x) => (typeof x === 'string' ? x : JSON.stringify(x)).slice(0, 2000);
  const title = (/** @type {string} */ x) => x[0].toUpperCase() + x.slice(1).replaceAll('_', ' ');
  return html`<dl class="facts"><dt>Name</dt><dd>${name}</dd><dt>Type</dt><dd>${type}</dd>
    ${Object.entries(payload ?? metadata ?? {}).map(([key, x]) => html`<dt>${key === 'command' ? 'Command' : `payload.${key}`}</dt><dd class="mono">${text(x)}</dd>`)}
    ${Object.entries(rest).map(([key, x]) => html`<dt>${title(key)}</dt><dd>${key === 'timeout' && typeof x === 'number' ? exactDuration(x) : text(x)}</dd>`)}</dl>`;
}
