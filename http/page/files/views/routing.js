// @ts-check
// Who is notified of the alerts of a monitor or a schedule. The node decides it, also for a form that is not saved yet.
import {get} from '../core/api.js';
import {Notice} from '../core/layout.js';
import {link} from '../core/route.js';
import {html, useData, useState} from '../core/ui.js';

/**
 * @import {ReceiverList} from './receiver_notice.js'
 * @typedef {{name: string, paused: boolean, from: string | null, after: string | null}} Selecting
 */

/** @param {Selecting} x */
function receiverText(x) {
  const terms = [x.paused && 'paused', x.from && `from ${x.from}`, x.after && `after ${x.after}`].filter(Boolean);
  return terms.length > 0 ? `${x.name} (${terms.join(', ')})` : x.name;
}

/** `children` follows the warning. @param {{noun: string, receivers?: Selecting[], children?: unknown}} props */
export function Notified({noun, receivers, children}) {
  if (!receivers) return null;
  const names = receivers.map(receiverText).join(', ');
  if (receivers.some((x) => !x.paused)) return html`<p><strong>Notifies:</strong> ${names}</p>`;
  return html`<${Notice} label="Routing"><p><strong>This ${noun} notifies nobody.</strong> ${names ? `Its alerts go only to ${names}.` : 'No receiver gets its alerts.'} <a
    href=${link(['admin', 'receivers'])}>Manage receivers</a></p>${children}</${Notice}>`;
}

/** The tags that active receivers select, as buttons. @param {{add: (form: HTMLFormElement, tag: string) => void}} props */
function TagButtons({add}) {
  /** @type {ReceiverList | undefined} */
  const list = useData((signal) => get('receivers', {}, signal), []).data;
  const tags = new Set((list?.receivers ?? []).filter((x) => !x.paused).flatMap((x) => x.options.tags ?? []).filter((x) => !/[*?]/.test(x)));
  return tags.size > 0 && html`<div class="row">${[...tags].map((tag) => html`<button key=${tag} type="button" class="small"
    onClick=${(/** @type {{target: {form: HTMLFormElement}}} */ event) => add(event.target.form, tag)}>Add tag ${tag}</button>`)}</div>`;
}

/**
 * For a form with the fields `name` and `tagsField`. `onInput` belongs on the form, and `view` shows the receivers.
 * @param {'monitor' | 'schedule'} noun
 * @param {string} tagsField
 * @param {{name?: string, tags?: string}} stored
 */
export function useRouting(noun, tagsField, stored) {
  const [{name, tags}, setDraft] = useState(stored);
  const schedule = noun === 'schedule';
  const found = useData((signal) => get('routing/receivers', {name, tags, schedule}, signal), [name, tags], {every: 30000});
  const onInput = (/** @type {{target: HTMLInputElement}} */ {target}) => {
    const part = target.name === tagsField ? 'tags' : target.name;
    const text = target.value.split('\n').map((line) => line.trim()).join('\n');
    if (part === 'tags' || part === 'name') setDraft((before) => ({...before, [part]: text}));
  };
  const add = (/** @type {HTMLFormElement} */ form, /** @type {string} */ tag) => {
    const target = /** @type {HTMLInputElement} */ (form.elements.namedItem(tagsField));
    target.value = [target.value.trim(), tag].filter(Boolean).join(schedule ? '\n' : ',');
    onInput({target});
  };
  return {onInput, view: html`<div aria-live="polite"><${Notified} noun=${noun} receivers=${found.data?.receivers}><${TagButtons} add=${add} /></${Notified}></div>`};
}
