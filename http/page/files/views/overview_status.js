// @ts-check
// The overview's answer to "Is everything up?": monitors and schedules as counts by status, and the first few with their history.
import {get} from '../core/api.js';
import {count, plural} from '../core/format.js';
import {Panel} from '../core/layout.js';
import {link} from '../core/route.js';
import {useStill} from '../core/still.js';
import {html, Loaded, Status, useData} from '../core/ui.js';
import {loadSchedules, Runs} from './schedule_runs.js';
import {HeartbeatBar} from './uptime.js';

/** @import {Data, Monitor, Schedule} from '../core/types.js' */
/** @typedef {{status: string, word: string, href: string}} State `href` lists those that have it. */
/** @typedef {{id: string, name: string, href: string, state: State, monitor?: Monitor, schedule?: Schedule}} Item */

const mostShown = 25;
const slots = 24;
const monitorList = ['health', 'monitors'];
const scheduleList = ['plans', 'schedules'];

/** @type {(status: string, word: string, filter: string) => State} */
const monitorState = (status, word, filter) => ({status, word, href: link(monitorList, {status: filter})});
/** @type {(status: string, word: string, filter?: string) => State} */
const scheduleState = (status, word, filter) => ({status, word, href: link(scheduleList, {state: filter})});

/** The most troubled first. @type {Record<string, State>} */
const states = {
  unhealthy: monitorState('unhealthy', 'unhealthy', 'down'),
  failing: scheduleState('failed', 'failing', 'failing'),
  alerting: {status: 'failed', word: 'alerting', href: link(['health', 'alerts'], {resource_type: 'schedule'})},
  no_data: monitorState('no_data', 'no data', 'no_data'),
  degraded: monitorState('degraded', 'degraded', 'degraded'),
  unknown: scheduleState('no_data', 'unknown'),
  healthy: monitorState('healthy', 'healthy', 'healthy'),
  succeeding: scheduleState('healthy', 'healthy', 'succeeding'),
  untried: scheduleState('pending', 'no result yet', 'untried'),
  paused: monitorState('paused', 'paused', 'paused'),
  suspended: scheduleState('paused', 'paused', 'paused'),
  ended: scheduleState('cancelled', 'ended', 'ended'),
};
const order = Object.values(states);
const collator = new Intl.Collator('en', {numeric: true});

/** @param {Monitor | undefined} x */
const isBuiltIn = (x) => x !== undefined && x.name === x.kind && ['system', 'disk', 'node', 'task_queue'].includes(x.kind);

/** @type {(x: Monitor) => Item} */
const monitorItem = (x) => ({id: `monitor ${x.name}`, name: x.name, href: link([...monitorList, x.name]), monitor: x,
  state: states[x.paused ? 'paused' : x.status === 'critical' ? 'unhealthy' : x.status] ?? states.no_data});

/** @type {(signal: AbortSignal) => Promise<Item[]>} */
const loadScheduleItems = async (signal) => (await loadSchedules(slots, signal)).map((x) => ({
  id: `schedule ${x.name}`, name: x.name, href: link([...scheduleList, x.name]), schedule: x, state: states[x.health]}));

/** @param {{noun: string, list: string[], items: Item[]}} props */
function Counts({noun, list, items}) {
  const counts = order.map((state) => ({state, n: items.filter((x) => x.state === state).length})).filter(({n}) => n > 0);
  return items.length > 0 && html`<div class="chips" role="group" aria-label="${noun}s by status"><a class="title" href=${link(list)}>${plural(items.length, noun)}</a>${
    counts.map(({state, n}) => html`<a href=${state.href}><${Status} value=${state.status} word="${count(n)} ${state.word}" /></a>`)}</div>`;
}

/** @param {{items: Item[]}} props */
function Board({items}) {
  const first = [...items].sort((a, b) => order.indexOf(a.state) - order.indexOf(b.state) || Number(isBuiltIn(a.monitor)) - Number(isBuiltIn(b.monitor))
    || collator.compare(a.name, b.name)).slice(0, mostShown);
  // Under the pointer, items keep their places but not their states. One that becomes troubled meanwhile shows in the counts.
  /** @type {{rows: Item[], hold: object}} */
  const {rows, hold} = useStill(first, (old) => items.find((x) => x.id === old.id) ?? {...old, state: states.unknown});
  return html`<ul class="board" aria-label="Monitors and schedules" ...${hold}>${rows.slice(0, mostShown).map((x) => html`<li key=${x.id}>
      <a class="title" href=${x.href}>${x.name}</a>
      <span class="small"><${Status} plain value=${x.state.status} word=${x.monitor?.status === 'critical' && !x.monitor.paused ? 'critical' : x.state.word} /></span>
      <span class="history">${x.monitor ? html`<${HeartbeatBar} monitor=${x.monitor} period="1d" slots=${slots} />` : html`<${Runs} schedule=${x.schedule} slots=${slots} />`}</span></li>`)}</ul>
    <p class="quiet small">${items.length > mostShown && `The first ${mostShown} of ${count(items.length)}, troubled ones first. `}A bar is an hour of a monitor, or a run of a schedule.</p>`;
}

/** Both lists can be long, so they do not follow the event stream. */
export function useStatuses() {
  /** @type {Data<{monitors: Monitor[]}>} */
  const monitors = useData((signal) => get('monitors', {}, signal), [], {every: 15000});
  const schedules = useData(loadScheduleItems, [], {every: 15000});
  const reload = () => {
    monitors.reload();
    schedules.reload();
  };
  return {monitors, schedules, reload};
}

/** @param {ReturnType<typeof useStatuses>} props */
export function StatusBoard({monitors, schedules, reload}) {
  const [monitorItems, scheduleItems] = [monitors.data?.monitors.map(monitorItem) ?? [], schedules.data ?? []];
  if (!monitors.error && !schedules.error && scheduleItems.length === 0 && monitorItems.every((x) => isBuiltIn(x.monitor))) return null;
  const both = {data: monitors.data && schedules.data, error: monitors.error ?? schedules.error, reload};
  return html`<${Panel} title="Monitors and schedules" flush actions=${html`<div class="counts"><${Counts} noun="monitor" list=${monitorList} items=${monitorItems} />
      <${Counts} noun="schedule" list=${scheduleList} items=${scheduleItems} /></div>`}>
    <${Loaded} of=${both}><${Board} items=${[...monitorItems, ...scheduleItems]} /></${Loaded}></${Panel}>`;
}
