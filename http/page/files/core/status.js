// @ts-check
// The status badge. Each status has an icon, a word and a colour, so colour is never the only signal.
import {html} from '../lib/preact.js';
import {Icon} from './icons.js';

/** @typedef {'good' | 'warn' | 'bad' | 'busy' | 'quiet'} Tone */

/** @type {Map<string, [import('./icons.js').IconName, Tone]>} */
const looks = new Map([
  ['pending', ['circle', 'quiet']], ['queued', ['clock', 'quiet']], ['waiting', ['clock', 'warn']], ['running', ['play', 'busy']],
  ['retrying', ['retry', 'warn']], ['completed', ['check', 'good']], ['failed', ['cross', 'bad']], ['cancelled', ['blocked', 'quiet']],
  ['skipped', ['blocked', 'quiet']], ['paused', ['pause', 'warn']], ['undone', ['retry', 'quiet']],
  ['healthy', ['check', 'good']], ['degraded', ['warning', 'warn']], ['unhealthy', ['cross', 'bad']], ['critical', ['cross', 'bad']],
  ['no_data', ['question', 'quiet']], ['up', ['check', 'good']], ['down', ['cross', 'bad']],
  ['warning', ['warning', 'warn']], ['error', ['cross', 'bad']],
  ['open', ['dot', 'bad']], ['acknowledged', ['eye', 'warn']], ['resolved', ['check', 'good']],
]);

/** @type {(status: string) => Tone} */
export const toneOf = (status) => looks.get(status)?.[1] ?? 'quiet';

/**
 * The status of a task, resource or alert. `word` replaces the status name. `plain` omits the pill, for names and long text.
 * @param {{value: string, word?: import('../lib/preact.js').Child, plain?: boolean}} props
 */
export function Status({value, word, plain}) {
  return html`<span class="status ${toneOf(value)} ${plain ? 'plain' : ''}"><${Icon} name=${looks.get(value)?.[0] ?? 'dot'} /><span>${
    word || String(value).replace('_', ' ')}</span></span>`;
}
