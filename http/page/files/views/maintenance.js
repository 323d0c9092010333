// @ts-check
// A maintenance is one silence for each of its monitors and schedules. The node stores only the silences; equal reasons and times group them.
import {get, post, put, remove} from '../core/api.js';
import {count, plural} from '../core/format.js';
import {fieldError} from './inputs.js';

/**
 * @typedef {{days: string[], from: string, to: string}} Hours
 * @typedef {Partial<Record<typeof matchers[number][0], string | null>>} Matchers
 * @typedef {{count: number, first: {kind: string, name: string}[]}} Matches
 * @typedef {Matchers & {name: string, active: boolean, reason: string, by: string | null, starts_at: string, ends_at: string | null,
 *   hours: Hours[], time_zone: string, matches?: Matches, warnings?: string[]}} Silence
 * @typedef {`${'monitor' | 'schedule'}/${string}`} Target the kind and the name
 */

export const matchers = /** @type {const} */ ([['monitor', 'Monitor'], ['resource_type', 'Resource type'], ['resource_id', 'Resource'], ['metric', 'Metric'], ['node', 'Node']]);

const mostSilences = 1000; // the node's limit
const sameTimeMs = 60_000; // `silence add --tag` reads the clock for each silence
const parallelRequests = 4;

/** @param {string} target */
export const nameOf = (target) => target.slice(target.indexOf('/') + 1);

/** The pattern for schedules that the silence has in `resource_id`; empty if it has none. @param {Matchers} x */
export const scheduleOf = (x) => (x.resource_type === 'schedule' && x.resource_id) || '';

/** The one monitor or schedule that a silence names without a wildcard. @type {(x: Matchers) => Target | undefined} */
export function targetOf(x) {
  const name = x.monitor || scheduleOf(x);
  return name && !(x.monitor && scheduleOf(x)) && !/[*?]/.test(name) ? `${x.monitor ? 'monitor' : 'schedule'}/${name}` : undefined;
}

/** The patterns of a silence apart from its target. @type {(x: Matchers) => Matchers} */
export const narrowingOf = (x) => ({...(x.monitor && {resource_type: x.resource_type, resource_id: x.resource_id}), metric: x.metric, node: x.node});

/** @param {Matchers} x */
export const scopeText = (x) => [scheduleOf(x) && `Schedule: ${scheduleOf(x)}`,
  ...matchers.map(([name, title]) => x[name] && !(scheduleOf(x) && name.startsWith('resource_')) && `${title}: ${x[name]}`)].filter(Boolean).join(', ');

/** `2 monitors and 1 schedule` @param {string[]} targets */
export const targetsText = (targets) => ['monitor', 'schedule'].flatMap((kind) => {
  const n = targets.filter((x) => x.startsWith(`${kind}/`)).length;
  return n ? plural(n, kind) : [];
}).join(' and ');

/** Every silence is in one group, and no group has a target twice. @type {(silences: Silence[]) => Silence[][]} */
export function groupSilences(silences) {
  /** @type {(a: string | null, b: string | null) => boolean} */
  const isNear = (a, b) => a === b || Math.abs(Date.parse(a ?? '') - Date.parse(b ?? '')) < sameTimeMs;
  /** @type {Map<string, Map<string, Silence>[]>} */
  const byTerms = new Map();
  for (const x of silences) {
    const target = targetOf(x);
    const terms = target ? JSON.stringify([x.reason, x.by, x.hours, x.time_zone, scopeText(narrowingOf(x))]) : `/${x.name}`;
    const groups = byTerms.get(terms) ?? [];
    const group = groups.find((members) => {
      const [first] = members.values();
      return !members.has(target ?? '') && isNear(first.starts_at, x.starts_at) && isNear(first.ends_at, x.ends_at);
    });
    if (group) group.set(target ?? '', x);
    else byTerms.set(terms, [...groups, new Map([[target ?? '', x]])]);
  }
  return [...byTerms.values()].flat().map((members) => [...members.values()]);
}

/**
 * Stops at the first error, once no request is under way. Meanwhile, the browser asks before it leaves the page.
 * @type {<T>(all: T[], act: (x: T) => Promise<unknown>) => Promise<void>}
 */
async function forEach(all, act) {
  const ask = (/** @type {Event} */ event) => event.preventDefault();
  window.addEventListener('beforeunload', ask);
  try {
    for (let i = 0; i < all.length; i += parallelRequests)
      for (const result of await Promise.allSettled(all.slice(i, i + parallelRequests).map(act))) if (result.status === 'rejected') throw result.reason;
  } finally {
    window.removeEventListener('beforeunload', ask);
  }
}

/** @param {Silence} x */
const pathOf = (x) => `silences/${encodeURIComponent(x.name)}`;

/** @param {Silence} x */
const removeSilence = (x) => remove(pathOf(x)).catch((error) => error.status === 404 || Promise.reject(error));

/** @param {Silence | undefined} x */
const definitionOf = (x) => JSON.stringify({...x, active: undefined, matches: undefined, warnings: undefined});

/** The stored silences, and those of `known` that have since been changed or deleted. @param {Silence[]} known */
async function compare(known) {
  /** @type {{silences: Silence[]}} */
  const {silences} = await get('silences');
  const current = new Map(silences.map((x) => [x.name, x]));
  return {current, outdated: known.filter((x) => definitionOf(x) !== definitionOf(current.get(x.name)))};
}

/** Deletes none if someone has changed one. @param {Silence[]} silences */
export async function removeSilences(silences) {
  const {current, outdated} = await compare(silences);
  if (outdated.some((x) => current.has(x.name))) throw new Error('Not deleted: someone else changed a silence in this row. Check the list and try again.');
  await forEach(silences, removeSilence);
}

/**
 * Makes the stored silences of a maintenance equal to `targets`. `saved` follows each step, so a call after an error continues the work.
 * @param {Target[]} targets
 * @param {Matchers} body what they have in common
 * @param {Map<Target, Silence>} saved
 */
export async function saveMaintenance(targets, body, saved) {
  const wild = targets.find((x) => /[*?]/.test(x));
  if (wild) throw fieldError('targets', `The name "${nameOf(wild)}" has a wildcard, so its silence could match others. Deselect it, and enter it as a pattern under Advanced.`);
  const {current, outdated} = await compare([...saved.values()]);
  if (outdated.length > 0)
    throw new Error('Not saved: someone else changed or deleted these silences after you opened them. Close this dialog and open it again.');
  const needed = targets.filter((x) => !saved.has(x)).length;
  if (current.size + needed > mostSilences)
    throw fieldError('targets', `This needs ${plural(needed, 'new silence')}, but the limit is ${count(mostSilences)}${current.size ? ` and ${count(current.size)} exist` : ''}. `
      + 'Select fewer, delete expired silences, or use a pattern under Advanced.');
  let times = {};
  let done = 0;
  const store = async (/** @type {Target} */ target) => {
    const one = {...body, ...times, ...(target.startsWith('monitor/') ? {monitor: nameOf(target)} : {resource_type: 'schedule', resource_id: nameOf(target)})};
    const old = saved.get(target);
    /** @type {Silence} */
    const stored = await (old ? put(pathOf(old), one, {matches: false}) : post('silences', one, {matches: false}));
    saved.set(target, stored);
    times = {starts_at: stored.starts_at, ends_at: stored.ends_at}; // relative times are resolved only once
    done += 1;
  };
  await forEach(targets.slice(0, 1), store);
  await forEach(targets.slice(1), store).catch((error) => {
    throw new Error(`Only ${count(done)} of ${plural(targets.length, 'silence')} were saved: ${error.message}. Save again to continue.`);
  });
  const wanted = new Set(targets);
  await forEach([...saved].filter(([target]) => !wanted.has(target)), ([target, x]) => removeSilence(x).then(() => saved.delete(target)));
}
