// @ts-check
// The supervision tree of a server. It is read on request, because each reading probes the server's actors.
import {get} from '../core/api.js';
import {count} from '../core/format.js';
import {Panel} from '../core/layout.js';
import {Action, html, Loaded, Status, Table, useData} from '../core/ui.js';

/** @typedef {{kind: string, depth: number, count: number, restarts: number, wait: number, unanswered: number, busy: number, serves: string[]}} Actor */

const mostServed = 16; // the API names no more

/** @type {{name: string, class?: string, of: (x: Actor) => unknown}[]} */
const columns = [
  {name: 'Actor', of: (x) => html`<span class="tight">${Array.from({length: x.depth}, () => html`<span class="branch" />`)}${x.kind}</span>`},
  {name: 'Count', class: 'number', of: (x) => count(x.count)},
  {name: 'Restarts', class: 'number', of: (x) => count(x.restarts)},
  {name: 'Mailbox wait', class: 'number', of: (x) => `${(x.wait * 1000).toFixed(1)} ms`},
  {name: 'State', class: 'bare', of: (x) => (x.unanswered ? html`<${Status} value="unhealthy" word=${`${x.unanswered} not answering`} />`
    : x.busy ? html`<${Status} value="running" word=${`${x.busy} busy`} />` : html`<${Status} value="healthy" word="ok" />`)},
  {name: 'Serves', class: 'wide', of: (x) => x.serves.join(', ') + (x.serves.length === mostServed && x.count > mostServed ? ', …' : '')},
];

/** @param {{node: string}} props */
export function Actors({node}) {
  const tree = useData((signal) => get('actors', {node}, signal), [node]);
  /** @type {Actor[]} */
  const actors = tree.data?.actors || [];
  const rows = actors.map((x, id) => ({...x, id}));
  return html`<${Panel} title="Actors"><${Loaded} of=${tree}><${Table} label="Actors" columns=${columns} rows=${rows} /></${Loaded}>
    <div class="toolbar"><${Action} act=${tree.reload}>Probe again</${Action}></div></${Panel}>`;
}
