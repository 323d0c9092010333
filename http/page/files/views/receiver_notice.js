// @ts-check
// The notices that alerts reach nobody: no receiver is active, a restore has paused some, or the routing has gaps.
import {get} from '../core/api.js';
import {Notice} from '../core/layout.js';
import {useMay} from '../core/me.js';
import {link} from '../core/route.js';
import {html, useData} from '../core/ui.js';

/**
 * @typedef {{name: string, kind: string, status: string, error: string | null, managed: boolean, hides_managed: boolean, paused: boolean,
 *   paused_by: string | null, options: Record<string, string | string[]>}} Receiver
 * @typedef {{receivers: Receiver[], notifies: boolean | null}} ReceiverList
 * @typedef {{monitors: string[], schedules: string[], selectors: {receiver: string, option: string, pattern: string}[]}} Gaps
 */

const mostNamed = 5;

/** @type {(title: string, list: string[], names: string[]) => unknown} */
const unrouted = (title, list, names) => names.length > 0 && html`<p><strong>${title} that notify nobody:</strong> ${
  names.slice(0, mostNamed).map((name, i) => html`${i > 0 && ', '}<a href=${link([...list, name])}>${name}</a>`)}${
  names.length > mostNamed && ` and ${names.length - mostNamed} more`}</p>`;

function RoutingGaps() {
  /** @type {Gaps | undefined} */
  const gaps = useData((signal) => get('routing/gaps', {}, signal), [], {every: 30000}).data;
  if (!gaps || gaps.monitors.length + gaps.schedules.length + gaps.selectors.length === 0) return null;
  return html`<${Notice} label="Routing">${unrouted('Monitors', ['health', 'monitors'], gaps.monitors)}${unrouted('Schedules', ['plans', 'schedules'], gaps.schedules)}
    ${gaps.selectors.slice(0, mostNamed).map((x) => html`<p>Receiver <a href=${link(['admin', 'receivers'])}>${x.receiver}</a>: <code>${x.pattern}</code> matches no ${x.option.slice(0, -1)}.</p>`)}
    ${gaps.selectors.length > mostNamed && html`<p>${gaps.selectors.length - mostNamed} more selectors match nothing.</p>`}</${Notice}>`;
}

/** @param {{withGaps?: boolean}} props */
export function ReceiverNotice({withGaps}) {
  /** @type {ReceiverList | undefined} */
  const list = useData((signal) => get('receivers', {}, signal), [], {every: 30000}).data;
  const may = useMay('admin');
  const restored = list?.receivers.some((x) => x.paused_by === 'restore');
  if (!list || (list.notifies !== false && !restored)) return withGaps && list?.notifies ? html`<${RoutingGaps} />` : null;
  const isEmpty = list.receivers.length === 0;
  const cause = restored ? 'A restore has paused the managed receivers.' : isEmpty ? 'There is no receiver.' : 'No receiver is active.';
  return html`<${Notice} label="Notifications"><p>${list.notifies === false && html`<strong>Nobody is notified of alerts.</strong> `}${cause} ${
    isEmpty ? may && html`<a href=${link(['admin', 'new-receiver'])}>Add a receiver</a>` : html`<a href=${link(['admin', 'receivers'])}>View receivers</a>`}</p></${Notice}>`;
}
