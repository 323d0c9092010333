// @ts-check
// Silences, which suppress the notifications of matching alerts. Those of one maintenance are one row.
import {get} from '../core/api.js';
import {count} from '../core/format.js';
import {Empty, Notice} from '../core/layout.js';
import {useMay} from '../core/me.js';
import {link} from '../core/route.js';
import {Action, html, Loaded, say, Status, Table, useData} from '../core/ui.js';
import {Editor} from './editor.js';
import {groupSilences, nameOf, narrowingOf, removeSilences, scheduleOf, scopeText, targetOf, targetsText} from './maintenance.js';
import {DateTime, Named, Show, windowsText} from './parts.js';
import {SilenceDialog, SilenceForm} from './silence_form.js';

/** @import {Matchers, Silence, Target} from './maintenance.js' */
/** @typedef {Silence & {id: string, group: Silence[]}} Row */

const kind = {noun: 'silence', title: 'Silences', list: ['health', 'silences'], listOnly: true};
const mostNamed = 8;

/** @param {{name: string}} props */
export const SilenceEditor = ({name}) => html`<${Editor} kind=${kind} name=${name} form=${SilenceForm} />`;

/**
 * A button that opens the dialog, and calls `reload` when that closes. The other properties are those of `Show`.
 * @param {{first?: Matchers, target?: Target, group?: Silence[], reload: () => void}} props
 */
export const SilenceButton = ({first, target, group, reload, ...rest}) => html`<${Show} ...${rest}>${(/** @type {() => void} */ close) => html`
  <${SilenceDialog} ...${{first, target, group}} done=${() => {
    close();
    reload();
  }} />`}</${Show}>`;

/** @param {Silence} x */
const hasExpired = (x) => !x.active && x.ends_at !== null && Date.parse(x.ends_at) <= Date.now();

/** @param {Silence} x */
const stateOf = (x) => (x.active ? ['paused', 'active'] : hasExpired(x) ? ['skipped', 'expired'] : ['queued', 'scheduled']);

/**
 * For the page of a monitor or a schedule: the button that plans a maintenance, and a notice of the silences that name or match it.
 * @param {Target} target
 */
export function useMaintenance(target) {
  const found = useData((signal) => get('silences', {matches: true}, signal), [], {every: 30000});
  const applies = (/** @type {Silence} */ x) => targetOf(x) === target || x.matches?.first.some((y) => `${y.kind}/${y.name}` === target);
  const only = (/** @type {Silence} */ x) => scopeText(scheduleOf(x) ? narrowingOf(x) : {...x, monitor: null});
  /** @type {Silence[]} */
  const planned = (found.data?.silences ?? []).filter((/** @type {Silence} */ x) => applies(x) && !hasExpired(x));
  return {
    reload: found.reload,
    button: html`<${SilenceButton} button="Plan maintenance…" target=${target} reload=${found.reload} />`,
    notice: planned.length > 0 && html`<${Notice} tone="busy" label="Maintenance">${planned.slice(0, mostNamed).map((x) => html`<p>
      <strong>${x.active ? 'Silenced' : 'Maintenance planned'}:</strong> ${x.hours.length ? html`${windowsText(x.hours, x.time_zone)}${x.ends_at && html` until <${DateTime} value=${x.ends_at} />`}`
        : html`<${DateTime} value=${x.starts_at} /> to <${DateTime} value=${x.ends_at} />`}${only(x) && `, only ${only(x)}`} · <a
        href=${link(kind.list)}>${x.reason}</a></p>`)}</${Notice}>`,
  };
}

/** @param {{group: Silence[]}} props */
function Scope({group}) {
  const [first] = group;
  const idle = hasExpired(first) ? 0 : group.filter((x) => x.matches?.count === 0).length;
  const warning = idle > 0 && html`<${Status} value="warning" word=${group.length > 1 ? `${count(idle)} matching nothing` : 'matches nothing'} />`;
  if (group.length === 1) return html`${scopeText(first) || 'All alerts'} ${warning}`;
  const targets = group.map((x) => targetOf(x) ?? '').sort();
  return html`<${Named} name=${[targetsText(targets), scopeText(narrowingOf(first))].filter(Boolean).join(', ')} detail=${html`${
    targets.slice(0, mostNamed).map(nameOf).join(', ')}${targets.length > mostNamed && ` and ${count(targets.length - mostNamed)} more`} ${warning}`} />`;
}

export function Silences() {
  const found = useData((signal) => get('silences', {matches: true}, signal), [], {every: 30000});
  const may = useMay('operator');
  const end = (/** @type {Silence[]} */ group) => async () => {
    await removeSilences(group).finally(found.reload);
    say(group.length > 1 ? `${count(group.length)} silences deleted` : 'Silence deleted');
  };
  /** @type {import('../core/table.js').Column<Row>[]} */
  const columns = [
    {name: 'Matches', of: (x) => html`<${Scope} group=${x.group} />`},
    {name: 'State', class: 'bare', sort: (x) => stateOf(x)[1], of: (x) => html`<${Status} value=${stateOf(x)[0]} word=${stateOf(x)[1]} />`},
    {name: 'Repeats', of: (x) => (x.hours.length ? windowsText(x.hours, x.time_zone) : '')},
    {name: 'Starts', class: 'tight', sort: (x) => x.starts_at, of: (x) => html`<${DateTime} value=${x.starts_at} />`},
    {name: 'Ends', class: 'tight', sort: (x) => x.ends_at, of: (x) => (x.ends_at ? html`<${DateTime} value=${x.ends_at} />` : 'Never')},
    {name: 'Reason', class: 'wide', of: (x) => `${x.reason}${x.by ? ` (${x.by})` : ''}`},
  ];
  if (may) columns.push({name: 'Actions', class: 'actions', of: ({name, group}) => html`<span class="row">${group.length > 1
    ? html`<${SilenceButton} button="Edit" title="Edit maintenance" group=${group} reload=${found.reload} />` : html`<a class="button" href=${link([...kind.list, name])}>Edit</a>`}
    <${Action} class="danger" act=${end(group)} ask=${{text: group.length > 1 ? `Delete these ${count(group.length)} silences?` : 'Delete this silence?',
      detail: 'Open alerts that were not delivered yet send their notifications.', yes: 'Delete'}}>Delete</${Action}></span>`});
  return html`${may && html`<div class="toolbar"><${SilenceButton} class="main end" button="New silence" reload=${found.reload} /></div>`}
    <${Loaded} of=${found}><${Table} label="Silences" columns=${columns} limit=${50} sort=${{by: 'State'}}
      rows=${groupSilences(found.data?.silences ?? []).map((group) => ({...group[0], id: group[0].name, group}))}
      none=${html`<${Empty} title="No silences">A silence suppresses notifications, for example during maintenance.</${Empty}>`} /></${Loaded}>`;
}
