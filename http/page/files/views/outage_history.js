// @ts-check
// Finds a monitor's outages in its `uptime` series, at the finest resolution that the node still has. Times are in milliseconds.
import {get} from '../core/api.js';

/**
 * @typedef {{start: number, width: number, samples: number, down: number}} Slice a point of the series; `down` is the share of its samples
 * @typedef {object} Outage
 * @property {number} start
 * @property {number} end
 * @property {number} downtime less than the time between those two if the monitor was up for moments
 * @property {number} precision of `start` and `end`
 * @property {'recovered' | 'ongoing' | 'no data'} ending
 * @property {boolean} isCut it was under way when the period began
 * @typedef {{outages: Outage[], from: number, downtime: number, unobserved: number, uptime: number | null, partial: boolean}} History
 */

const [sampleMs, minuteMs, hourMs, dayMs] = [10_000, 60_000, 3_600_000, 86_400_000];
const pointsPerRequest = 1900; // the node returns up to 2,000
const finerLevels = [{width: 5 * minuteMs, kept: 30 * dayMs}, {width: sampleMs, kept: 2 * dayMs}];

/** The periods begin where those of the node's uptime do: at a multiple of `alignment`. */
export const outagePeriods = [
  {value: '1d', title: '24 hours', length: dayMs, alignment: 5 * minuteMs}, {value: '', title: '7 days', length: 7 * dayMs, alignment: hourMs},
  {value: '30d', title: '30 days', length: 30 * dayMs, alignment: hourMs}, {value: '1y', title: '1 year', length: 365 * dayMs, alignment: dayMs}];

/** @type {<T>(all: T[], of: (x: T) => number) => number} */
const sum = (all, of) => all.reduce((total, x) => total + of(x), 0);

/** Samples are a little more than 10 s apart, so a slice that has nearly all of them was observed throughout. @param {Slice} x */
const observed = (x) => (x.samples * sampleMs >= 0.85 * x.width ? x.width : x.samples * sampleMs);

/** @param {Slice} x */
const downtimeOf = (x) => x.down * observed(x);

/**
 * Replaces each of `wanted` by its narrower slices, unless some of those are lost.
 * @param {Slice[]} slices
 * @param {Slice[]} wanted
 * @param {number} width
 * @param {(from: number, to: number, width: number) => Promise<Slice[]>} read
 */
async function refine(slices, wanted, width, read) {
  /** @type {Slice[][]} */
  const requests = [];
  for (const x of wanted) {
    const last = requests.at(-1);
    if (last && x.start + x.width - last[0].start <= pointsPerRequest * width) last.push(x);
    else requests.push([x]);
  }
  /** @type {Map<Slice, Slice[]>} */
  const replacements = new Map();
  await Promise.all(requests.map(async (group) => {
    const last = group[group.length - 1];
    const finer = await read(group[0].start, last.start + last.width, width);
    for (const x of group) {
      const parts = finer.filter((y) => y.start >= x.start && y.start + y.width <= x.start + x.width);
      if (sum(parts, (y) => y.samples) >= x.samples) replacements.set(x, parts);
    }
  }));
  return slices.flatMap((x) => replacements.get(x) ?? [x]);
}

/**
 * Adjacent slices with downtime are one outage, which is taken to fill the end of the first and the beginning of the last.
 * @param {Slice[]} slices
 * @param {number} from
 * @param {number} now
 * @returns {Outage[]} the newest first
 */
function outagesIn(slices, from, now) {
  const isGap = (/** @type {Slice} */ x, /** @type {number} */ next) => next - x.start - x.width > minuteMs;
  /** @type {Outage[]} */
  const outages = [];
  let begin = -1;
  slices.forEach((last, i) => {
    if (last.down === 0) return;
    if (begin < 0) begin = i;
    const next = slices.at(i + 1);
    const hasGap = isGap(last, next?.start ?? now);
    if (next?.down && !hasGap) return;
    const first = slices[begin];
    outages.push({
      start: first === last ? first.start : first.start + first.width - downtimeOf(first), end: last.start + downtimeOf(last),
      downtime: sum(slices.slice(begin, i + 1), downtimeOf), precision: Math.max(first.width, last.width),
      ending: next && !hasGap ? 'recovered' : hasGap ? 'no data' : 'ongoing', isCut: first.start <= from && first.down === 1});
    begin = -1;
  });
  return outages.reverse();
}

/**
 * Reads the period by hours, and only the hours with downtime in detail: a monitor without outages costs few requests.
 * @param {{name: string, created_at: string | null}} monitor
 * @param {typeof outagePeriods[number]} period
 * @param {AbortSignal} signal
 * @returns {Promise<History>}
 */
export async function loadOutages(monitor, period, signal) {
  let partial = false;
  const series = async (/** @type {object} */ range) => {
    /** @type {{to: string, step: number, partial: boolean, points: {time: string, count: number, mean: number}[]}} */
    const found = await get('metrics/series', {resource: `monitor/${monitor.name}`, name: 'uptime', ...range}, signal);
    partial ||= found.partial;
    return {to: Date.parse(found.to), slices: found.points.map((x) => ({
      start: Date.parse(x.time), width: found.step * 1000, samples: x.count, down: Math.round(x.count * (1 - x.mean / 100)) / x.count}))};
  };
  /** @type {(from: number, to: number, width: number) => Promise<Slice[]>} */
  const read = async (from, to, width) => (await series({from: new Date(from).toISOString(), to: new Date(to).toISOString(), step: `${width}ms`})).slices;

  // By the node's clock. While a node is down, a range without points is an error, so this covers the whole period.
  const now = (await series({from: `-${period.length}ms`, step: '1d'})).to;
  const periodStart = Math.floor((now - period.length) / period.alignment) * period.alignment;
  const from = Math.max(periodStart, Date.parse(monitor.created_at ?? '') || 0); // older samples are those of a removed monitor
  const reads = [];
  for (let start = Math.floor(from / hourMs) * hourMs; start < now; start += pointsPerRequest * hourMs)
    reads.push(read(start, Math.min(now, start + pointsPerRequest * hourMs), hourMs));
  let slices = (await Promise.all(reads)).flat();
  for (const {width, kept} of finerLevels) {
    const isWanted = (/** @type {Slice} */ x) => (x.down > 0 || x.start < from) && x.width > width && x.start > now - kept;
    slices = await refine(slices, slices.filter(isWanted), width, read);
  }
  slices = slices.filter((x) => x.start + x.width > from);
  const samples = sum(slices, (x) => x.samples);
  return {outages: outagesIn(slices, from, now), from, partial, downtime: sum(slices, downtimeOf), unobserved: Math.max(0, now - from - sum(slices, observed)),
    uptime: samples ? 100 - 100 * sum(slices, (x) => x.down * x.samples) / samples : null};
}
