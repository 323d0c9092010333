// @ts-check
// What the fleet view shows only for edge nodes: their connection, join tokens, and an admin's changes.
import {patch, post, remove} from '../core/api.js';
import {count} from '../core/format.js';
import {Panel} from '../core/layout.js';
import {go, link} from '../core/route.js';
import {Action, html, say, showSecret, Time} from '../core/ui.js';
import {durationText, exactDuration, labelLines, readLabels} from './inputs.js';
import {Ask} from './parts.js';
import {amount} from './values.js';

/**
 * @import {Edge} from '../core/types.js'
 * @typedef {{labels?: string[], offline: string, any_work: boolean, fleet?: boolean}} TermFields
 */

/** @type {(terms: Pick<Edge, 'labels' | 'offline' | 'any_work'>) => object[]} */
const termFields = (terms) => [
  {key: 'labels', name: 'Labels', type: 'lines', value: labelLines(terms.labels), hint: 'One per line, such as role=web'},
  {key: 'offline', name: 'Offline allowance', type: 'duration', required: true, value: durationText(terms.offline), hint: 'Such as 72h. A node that is offline for longer is overdue'},
  {key: 'any_work', name: 'Also run tasks without a placement', type: 'checkbox', value: terms.any_work},
];

/** @param {TermFields} fields */
const readTerms = (fields) => ({...fields, labels: readLabels(fields.labels ?? [], 'labels')});

export function AddEdge() {
  const create = async (/** @type {TermFields} */ fields) => {
    const created = await post('edges/tokens', {...readTerms(fields), ...fields.fleet && {uses: undefined}});
    showSecret({title: 'Join token', secret: created.token,
      before: html`Save it as <code>join.token</code> on the machine. It cannot be shown again, and expires <${Time} value=${created.expires_at} />.`,
      after: html`Then run <code>overwatch start --join-file join.token</code> there. It connects to ${created.addresses.join(', ')}.`});
  };
  const fields = [...termFields({labels: {}, offline: 600, any_work: false}),
    {key: 'uses', name: 'Number of machines', type: 'number', min: 1, max: 10000, required: true, value: 1},
    {key: 'fleet', name: 'Fleet token', type: 'checkbox', hint: 'For a device image: any number of machines can join, and a re-imaged one takes its name again'},
    {key: 'expires_in', name: 'Token expires in', type: 'duration', placeholder: '1h, or 3650d for a fleet token'}];
  return html`<${Ask} class="main" button="Add edge node" yes="Create join token" fields=${fields} act=${create}>
      <p>An edge node runs tasks and monitors. It connects to the servers and needs no open port.</p></${Ask}>`;
}

/** @param {{edge: Edge, done: () => void}} props */
export function EdgeActions({edge, done}) {
  const path = `edges/${encodeURIComponent(edge.name)}`;
  const change = (/** @type {TermFields} */ fields) => patch(path, readTerms(fields)).then(done);
  const removeEdge = async () => {
    await remove(path);
    say(`Removed node ${edge.name}`);
    go(link(['nodes']));
  };
  return html`<${Ask} button="Edit…" title="Edit ${edge.name}" fields=${termFields(edge)} act=${change} done="Saved" />
    <${Action} class="danger" act=${removeEdge} ask=${{text: `Remove node ${edge.name}?`, yes: 'Remove',
      detail: 'It is disconnected, and results that it has not delivered are lost. To return, it needs a new join token.'}}>Remove</${Action}>`;
}

/** @param {{edge: Edge}} props */
export const EdgeFacts = ({edge}) => html`<${Panel} title="Edge node"><dl class="facts">
  <dt>${edge.status === 'online' ? 'Online since' : 'Last seen'}</dt><dd><${Time} value=${edge.since} /></dd>
  <dt>${edge.status === 'online' ? 'Server' : 'Last server'}</dt><dd>${edge.server || '–'}</dd>
  <dt>Offline allowance</dt><dd>${exactDuration(edge.offline)}</dd>
  <dt>Labels</dt><dd>${labelLines(edge.labels).join(', ') || '–'}</dd>
  <dt>Runs</dt><dd>${edge.any_work ? 'Any task' : 'Tasks placed on it by name or label'}</dd>
  <dt>Clock offset</dt><dd>${amount(edge.clock_offset_ms, 'ms')}</dd>
  ${edge.dropped > 0 && html`<dt>Dropped outbox entries</dt><dd>${count(edge.dropped)}</dd>`}
  <dt>Version</dt><dd>${edge.version || '–'}</dd><dt>Joined</dt><dd><${Time} value=${edge.joined_at} /></dd></dl></${Panel}>`;
