// @ts-check
// The notice that alerts reach nobody: no receiver is active, or a restore has paused some.
import {get} from '../core/api.js';
import {Notice} from '../core/layout.js';
import {useMay} from '../core/me.js';
import {link} from '../core/route.js';
import {html, useData} from '../core/ui.js';

/**
 * @typedef {{name: string, kind: string, status: string, error: string | null, managed: boolean, hides_managed: boolean, paused: boolean,
 *   paused_by: string | null, options: Record<string, string | string[]>}} Receiver
 * @typedef {{receivers: Receiver[], notifies: boolean | null}} ReceiverList
 */

export function ReceiverNotice() {
  /** @type {ReceiverList | undefined} */
  const list = useData((signal) => get('receivers', {}, signal), [], {every: 30000}).data;
  const may = useMay('admin');
  const restored = list?.receivers.some((x) => x.paused_by === 'restore');
  if (!list || (list.notifies !== false && !restored)) return null;
  const isEmpty = list.receivers.length === 0;
  const cause = restored ? 'A restore has paused the managed receivers.' : isEmpty ? 'There is no receiver.' : 'No receiver is active.';
  return html`<${Notice} label="Notifications"><p>${list.notifies === false && html`<strong>Nobody is notified of alerts.</strong> `}${cause} ${
    isEmpty ? may && html`<a href=${link(['admin', 'new-receiver'])}>Add a receiver</a>` : html`<a href=${link(['admin', 'receivers'])}>View receivers</a>`}</p></${Notice}>`;
}
