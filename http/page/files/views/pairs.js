// @ts-check
// Edits an object as rows of name and value, instead of as JSON.
import {parseJson} from '../core/api.js';
import {html, useState} from '../core/ui.js';
import {Select, withLineEnds} from './form.js';
import {fieldError, readLines} from './inputs.js';

/** @typedef {{id: number, name: string, type: string, text: string, original?: string}} Row */
/** @typedef {{rows: Row[], set: (rows: Row[]) => void, read: (field: string) => Record<string, unknown>}} PairList */

const types = [['text', 'Text'], ['number', 'Number'], ['boolean', 'Boolean'], ['list', 'List'], ['json', 'JSON']];
/** @type {Record<string, string>} */
const placeholders = {number: '42', boolean: 'true or false', list: 'One per line', json: '{"key": "value"}'};
let lastId = 0;

/**
 * @param {[string, unknown]} entry
 * @returns {Row}
 */
function rowOf([name, value]) {
  const row = {id: ++lastId, name};
  if (typeof value === 'string') return {...row, type: 'text', text: value, original: value};
  if (Array.isArray(value) && value.every((x) => typeof x === 'string' && /^\S(.*\S)?$/.test(x))) return {...row, type: 'list', text: value.join('\n')};
  const text = JSON.stringify(value, null, 2);
  return {...row, text, type: typeof value === 'boolean' ? 'boolean' : /^-?\d/.test(text) ? 'number' : 'json'};
}

/**
 * @param {Row} row
 * @param {string} field
 */
function readRow({name, type, text, original}, field) {
  if (type === 'text') return text === original ? text : withLineEnds(text, original);
  if (type === 'list') return readLines(text);
  if (type === 'number' && !/^-?(0|[1-9]\d*)(\.\d+)?(e[-+]?\d+)?$/i.test(text.trim())) throw fieldError(field, `${name}: "${text}" is not a number`);
  if (type === 'boolean' && !/^(true|false)$/.test(text.trim())) throw fieldError(field, `${name}: enter true or false`);
  try {
    return parseJson(text);
  } catch (error) {
    throw fieldError(field, `${name}: ${/** @type {Error} */ (error).message}`);
  }
}

/**
 * The state of `Pairs`. `read(field)` returns the object, or throws an error at that field.
 * @param {Record<string, unknown>} initial
 * @returns {PairList}
 */
export function usePairs(initial) {
  const [rows, set] = useState(() => Object.entries(initial).map(rowOf));
  const read = (/** @type {string} */ field) => {
    const used = rows.filter((x) => x.name || x.text);
    const twice = used.find((x, i) => used.findIndex((y) => y.name === x.name) < i);
    if (twice) throw fieldError(field, `"${twice.name}" appears twice`);
    if (used.some((x) => !x.name && !('' in initial))) throw fieldError(field, 'Every value needs a name');
    return Object.fromEntries(used.map((x) => [x.name, readRow(x, field)]));
  };
  return {rows, set, read};
}

/**
 * `noun`: what a row is called. `typed`: each value has a type; otherwise all are text.
 * @param {{of: PairList, legend: string, noun: string, typed?: boolean, hint?: string, error?: string}} props
 */
export function Pairs({of: {rows, set}, legend, noun, typed, hint, error}) {
  const change = (/** @type {Row} */ row, /** @type {string} */ part) => (/** @type {{target: HTMLInputElement}} */ event) =>
    set(rows.map((x) => (x === row ? {...x, [part]: event.target.value} : x)));
  return html`<div class="field pairs" role="group" aria-label=${legend}><span>${legend}</span>${hint && html`<small>${hint}</small>`}
    ${rows.map((row, i) => html`<div key=${row.id} class=${typed ? 'typed' : ''}>
      <input aria-label=${`Name of ${noun} ${i + 1}`} placeholder="Name" value=${row.name} autocomplete="off" onInput=${change(row, 'name')} />
      ${typed && html`<${Select} aria-label=${`Type of ${noun} ${i + 1}`} options=${types} value=${row.type} onChange=${change(row, 'type')} />`}
      <textarea aria-label=${`Value of ${noun} ${i + 1}`} rows="1" spellcheck=${false} placeholder=${placeholders[row.type] ?? 'Value'}
        value=${row.text} onInput=${change(row, 'text')} />
      <button type="button" class="plain" aria-label=${`Remove ${noun} ${i + 1}`} onClick=${() => set(rows.filter((x) => x !== row))}>✕</button></div>`)}
    ${error && html`<small class="problem" role="alert">${error}</small>`}
    <button type="button" class="small" onClick=${() => set([...rows, rowOf(['', ''])])}>Add ${noun}</button></div>`;
}
