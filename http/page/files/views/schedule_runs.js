// @ts-check
// The state of a schedule and the outcomes of its runs, from its history.
import {get} from '../core/api.js';
import {Strip} from '../core/charts.js';
import {plural} from '../core/format.js';
import {useZone} from '../core/time.js';
import {html} from '../core/ui.js';
import {wallTime} from './inputs.js';

/** @import {Run, Schedule} from '../core/types.js' */

// Only a task that completed is green. A submitted run has no outcome yet.
const outcomes = {submitted: ['running', 'in progress'], missed: ['degraded', 'missed'], skipped: ['skipped', 'skipped'],
  waiting: ['waiting', 'waiting'], refused: ['failed', 'rejected']};

/** The status that a run looks like, and its label. @type {(run: Run) => string[]} */
export const outcomeOf = (run) => (run.status ? [run.status === 'unknown' ? 'no_data' : run.status, run.status] : outcomes[run.outcome]);

/** The newest run that completed, failed or was rejected. @param {Schedule} x */
const decidingRun = (x) => [...x.history ?? [], x.last_run].find((run) => run && ['completed', 'failed'].includes(outcomeOf(run)[0]));

/** That run, if it did not complete. @param {Schedule} x */
export function failureOf(x) {
  const newest = decidingRun(x);
  return newest?.status === 'completed' ? undefined : newest;
}

/** @param {Schedule} x */
export const stateOf = (x) => (x.paused ? 'paused' : failureOf(x) ? 'failing' : x.next || x.cron === '@reboot' ? 'active' : 'ended');

/**
 * The schedules, each with the `health` by which the overview counts and the list filters. A run that hangs or was missed leaves no
 * failure in the history, so a schedule is `succeeding` only if it is known to have no alert.
 * @param {number} history the number of runs
 * @param {AbortSignal} signal
 */
export async function loadSchedules(history, signal) {
  /** @type {[{schedules: Schedule[]}, {alerts: {resource_id: string}[], next: string | null}]} */
  const [{schedules}, {alerts, next}] = await Promise.all([get('schedules', {history}, signal), get('alerts', {resource_type: 'schedule', limit: 1000}, signal)]);
  const alerting = new Set(alerts.map((x) => x.resource_id));
  const healthOf = (/** @type {Schedule} */ x) => {
    const state = stateOf(x);
    if (state === 'paused') return 'suspended';
    if (state !== 'failing' && alerting.has(x.name)) return 'alerting';
    if (state !== 'active') return state;
    return next ? 'unknown' : decidingRun(x) ? 'succeeding' : 'untried';
  };
  return schedules.map((x) => ({...x, health: healthOf(x)}));
}

/** @param {{schedule: Schedule, slots: number}} props */
export function Runs({schedule: x, slots}) {
  const zone = useZone();
  const runs = (x.history ?? []).slice(0, slots);
  const failed = runs.filter((run) => outcomeOf(run)[0] === 'failed').length;
  return html`<${Strip} slots=${slots} label=${`${plural(runs.length, 'recent run')}, ${failed} failed`} items=${runs.reverse().map((run) => ({
    status: outcomeOf(run)[0], title: `${wallTime(run.time, zone)}: ${outcomeOf(run)[1]}`}))} />`;
}
