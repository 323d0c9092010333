// @ts-check
// The fields of a monitor's options, as the node describes them.
import {Field, html} from '../core/ui.js';
import {Select, withLineEnds} from './form.js';
import {apiDuration} from './inputs.js';

/** @typedef {{name: string, kind: string | null, type: string, default: string, choices: string[], description: string}} Option */

/** Where the option's name is not enough. @type {Record<string, string>} */
const titles = {
  failures: 'Failed checks before an alert', successes: 'Good checks before resolving', 'public-name': 'Name on the status page',
  'public-group': 'Group on the status page', cron: 'Cron expression', grace: 'Grace period', 'max-runtime': 'Maximum run time',
  'ca-file': 'CA file', 'loose-json': 'Loose JSON', sha256: 'SHA-256',
};

const sentence = (/** @type {string} */ text) => text.replace(/^./, (first) => first.toUpperCase());
const hasLines = (/** @type {Option} */ x, value = '') => x.name === 'body' || /[\r\n]/.test(value);

/** @param {{option: Option, value?: string, error: string}} props */
export function OptionField({option: x, value = '', error}) {
  const name = `option ${x.name}`;
  const choices = [['', x.default ? `Default (${x.default})` : 'Default'], ...new Set([...x.choices, value].filter(Boolean))];
  return html`<${Field} name=${titles[x.name] ?? sentence(x.name.replaceAll('-', ' '))} hint=${sentence(x.description)} error=${error}>${
    x.type === 'choice' ? html`<${Select} name=${name} options=${choices} value=${value} />`
      : hasLines(x, value) ? html`<textarea name=${name} rows="1" spellcheck=${false} defaultValue=${value} />`
        : html`<input name=${name} autocomplete="off" placeholder=${x.default} defaultValue=${value} />`}</${Field}>`;
}

/**
 * The options that are set. One whose field was not shown or not changed stays exactly as it is stored.
 * @param {Option[]} fields
 * @param {Record<string, string>} sent
 * @param {Record<string, string>} stored
 */
export const readOptions = (fields, sent, stored) => Object.fromEntries(fields.flatMap((x) => {
  const before = stored[x.name];
  const text = withLineEnds(sent[`option ${x.name}`] ?? before ?? '', before);
  if (text === before) return [[x.name, before]];
  return text.trim() ? [[x.name, hasLines(x, before) ? text : x.type === 'duration' ? apiDuration(text) : text.trim()]] : [];
}));
