// @ts-check
// Concurrency keys, exclusive names and rate keys, with their overrides and pauses.
import {get, patch, remove} from '../core/api.js';
import {Empty} from '../core/layout.js';
import {useMay} from '../core/me.js';
import {go, link} from '../core/route.js';
import {Action, html, Loaded, say, Status, Table, Time, useData} from '../core/ui.js';
import {Ask} from './parts.js';
import {PausedTenants} from './tenants.js';

/**
 * @typedef {{name: string, kind: string, limit: number | null, per: number | null, overridden: boolean, paused: boolean,
 *   held_until: string | null, waiting: number, running: number, stated: {limit: number, per: number | null, waiting: number}[]}} Limit
 */

const here = ['plans', 'limits'];

/** @param {{name: string}} x */
const pathOf = (x) => `limits/${encodeURIComponent(x.name)}`;

/** @param {{limit: number | null, per: number | null}} x */
const numberOf = (x) => `${x.limit}${x.per ? ` per ${x.per} s` : ' at once'}`;

/** @param {Limit} x */
function amount(x) {
  if (x.overridden) return `${numberOf(x)} (override)`;
  if (x.stated.length > 1) return x.stated.map((y) => `${numberOf(y)} (${y.waiting} waiting)`).join(', ');
  return x.limit === null ? '–' : numberOf(x);
}

/** @param {Limit} x */
function state(x) {
  if (x.paused) return html`<${Status} value="degraded" word="paused" />`;
  if (x.held_until) return html`<span><${Status} value="degraded" word="held" /> ends <${Time} value=${x.held_until} /></span>`;
  return html`<${Status} value="completed" word="active" />`;
}

/** @param {Limit} x */
const fieldsOf = (x) => [
  {key: 'limit', name: x.kind === 'rate' ? 'Starts' : 'Running tasks', type: 'number', min: 1, required: true, value: x.limit},
  ...(x.kind === 'rate' ? [{key: 'per', name: 'Per', type: 'duration', hint: 'Such as 1s or 1m', required: true, value: `${x.per ?? 1}s`}] : []),
];

/** Ends a pause or a hold. @param {{name: string, done: () => void, label?: string, class?: string}} props */
export function ResumeLimit({name, done, label = 'Resume limit', class: look}) {
  const resume = async () => {
    await patch(pathOf({name}), {paused: false});
    say(`Resumed limit ${name}.`);
    done();
  };
  return useMay('operator') && html`<${Action} class=${look} act=${resume}>${label}</${Action}>`;
}

/** @param {{limit: Limit, done: () => void}} props */
function Actions({limit: x, done}) {
  const change = (/** @type {object} */ body) => patch(pathOf(x), body).then(done);
  const stopped = Boolean(x.paused || x.held_until);
  const reset = {text: `Remove the override of ${x.name}?`, yes: 'Reset', detail: `The limits that its tasks state apply again.${stopped ? ' It stays paused.' : ''}`};
  return html`${stopped ? html`<${ResumeLimit} name=${x.name} label="Resume" done=${done} />` : html`<${Action} act=${() => change({paused: true})}>Pause</${Action}>`}
    ${x.kind !== 'exclusive' && html`<${Ask} button="Override…" title="Override ${x.name}" fields=${fieldsOf(x)} act=${change} done="Saved" />`}
    ${x.overridden && html`<${Action} ask=${reset} act=${() => remove(pathOf(x), {keep_pause: true}).then(done)}>Reset</${Action}>`}`;
}

/** @param {{query: URLSearchParams}} props */
export function Limits({query}) {
  const may = useMay('operator');
  const [prefix, after] = ['prefix', 'after'].map((x) => query.get(x) || '');
  const found = useData((/** @type {AbortSignal} */ signal) => get('limits', {prefix, after, limit: 100}, signal), [prefix, after], {every: 5000});
  /** @type {{name: string, class?: string, sort?: (x: Limit) => unknown, of: (x: Limit) => unknown}[]} */
  const columns = [
    {name: 'Name', of: (x) => html`<strong>${x.name}</strong>`},
    {name: 'Limit', of: amount},
    {name: 'State', class: 'bare', of: state},
    {name: 'Waiting', class: 'number', sort: (x) => x.waiting, of: (x) => x.waiting},
    {name: 'Running', class: 'number', sort: (x) => x.running, of: (x) => x.running},
    ...(may ? [{name: 'Actions', class: 'actions', of: (/** @type {Limit} */ x) => html`<${Actions} limit=${x} done=${found.reload} />`}] : []),
  ];
  const none = prefix ? 'No limits have this prefix.'
    : html`<${Empty} title="No limits in use">Concurrency keys, exclusive names and rate keys appear here while tasks use them.</${Empty}>`;
  return html`<div class="toolbar"><input type="search" aria-label="Filter by prefix" placeholder="Filter by prefix, such as rate:" value=${prefix}
      onInput=${(/** @type {{target: HTMLInputElement}} */ e) => go(link(here, {prefix: e.target.value}), {replace: true})} /></div>
    <${Loaded} of=${found}><${Table} label="Limits" columns=${columns} none=${none} rows=${(found.data?.limits || []).map((/** @type {Limit} */ x) => ({...x, id: x.name}))} />
      <p class="row">${after && html`<a class="button" href=${link(here, {prefix})}>First page</a>`}
        ${found.data?.next && html`<a class="button" href=${link(here, {prefix, after: found.data.next})}>Next page</a>`}</p></${Loaded}>
    <${PausedTenants} />`;
}
