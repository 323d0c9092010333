// @ts-check
// Pausing and resuming a tenant, and the list of paused ones.
import {get, put, remove} from '../core/api.js';
import {Panel} from '../core/layout.js';
import {useMay} from '../core/me.js';
import {link} from '../core/route.js';
import {Action, html, Loaded, say, Table, Time, useData} from '../core/ui.js';
import {Ask} from './parts.js';

/** @typedef {{fairness_key: string, since: string}} Tenant */

/** @param {string} key */
const pathOf = (key) => `paused-tenants/${encodeURIComponent(key)}`;

/** @type {(signal: AbortSignal) => Promise<Tenant[]>} */
export const loadPausedTenants = async (signal) => (await get('paused-tenants', {}, signal)).tenants;

/** @param {{tenant: string, done?: () => void, class?: string}} props */
export function ResumeTenant({tenant, done, class: look}) {
  const resume = async () => {
    await remove(pathOf(tenant));
    say(`Resumed tenant ${tenant}.`);
    done?.();
  };
  return useMay('operator') && html`<${Action} class=${look} act=${resume}>Resume tenant</${Action}>`;
}

export function PausedTenants() {
  const may = useMay('operator');
  const found = useData(loadPausedTenants, [], {every: 5000});
  const fields = [{key: 'key', name: 'Fairness key', hint: 'Running tasks finish. No other task with this key starts until you resume the tenant.', required: true}];
  const pause = (/** @type {{key: string}} */ {key}) => put(pathOf(key), {}).then(found.reload);
  /** @type {{name: string, class?: string, of: (x: Tenant) => unknown}[]} */
  const columns = [
    {name: 'Tenant', of: (x) => html`<a href=${link(['tasks'], {fairness_key: x.fairness_key})}>${x.fairness_key}</a>`},
    {name: 'Paused', of: (x) => html`<${Time} value=${x.since} />`},
    ...(may ? [{name: 'Actions', class: 'actions', of: (/** @type {Tenant} */ x) => html`<${ResumeTenant} tenant=${x.fairness_key} done=${found.reload} />`}] : []),
  ];
  return html`<${Panel} title="Paused tenants"><${Loaded} of=${found}><${Table} label="Paused tenants" columns=${columns} none="No tenant is paused."
      rows=${(found.data ?? []).map((/** @type {Tenant} */ x) => ({...x, id: x.fairness_key}))} /></${Loaded}>
    ${may && html`<p class="row"><${Ask} button="Pause tenant…" title="Pause a tenant" yes="Pause" fields=${fields} act=${pause} done="Paused" /></p>`}</${Panel}>`;
}
