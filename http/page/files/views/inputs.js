// @ts-check
// Converts times, durations and numbers between their text in a form and their value in the API, without loss.
import {currentZone, full} from '../core/time.js';

/** @type {[string, string, number][]} the unit in the API, on screen, and in milliseconds */
const units = [['d', 'd', 86400000], ['h', 'h', 3600000], ['m', 'min', 60000], ['s', 's', 1000], ['ms', 'ms', 1]];

/** @param {number} seconds */
function durationParts(seconds) {
  let left = Math.round(seconds * 1000);
  return units.flatMap(([short, long, size]) => {
    const count = Math.floor(left / size);
    left -= count * size;
    return count ? [{count, short, long}] : [];
  });
}

/**
 * A configured duration for display, never truncated: `1 h 30 min`.
 * @param {number} seconds
 */
export const exactDuration = (seconds) => durationParts(seconds).map((x) => `${x.count} ${x.long}`).join(' ') || '0 s';

/**
 * A duration as the API accepts it: `1h30m`. Empty for 0.
 * @param {number | null | undefined} seconds
 */
export const durationText = (seconds) => durationParts(seconds ?? 0).map((x) => `${x.count}${x.short}`).join('');

/**
 * A typed duration as it is sent, which the node then validates: `1 h 30 min` becomes `1h30min`. Behind a load balancer, the request
 * may reach a node of 0.8.0, which reads only that form.
 * @param {string} text
 */
export const apiDuration = (text) => text.trim().replace(/^\+(?=[\d.P])|(?<=[\d.])\s+(?=[a-z])|(?<=[a-z])\s+(?=[\d.])/g, '');

/**
 * An error that a form shows at one of its fields.
 * @param {string} field
 * @param {string} message
 */
export const fieldError = (field, message) => Object.assign(new Error(message), {fields: [{field: `/${field}`, message}]});

/**
 * The wall-clock time of `zone`, to the second: `2030-06-01 12:00:00`.
 * @param {string | number} time
 * @param {string} [zone]
 */
export const wallTime = (time, zone = currentZone()) => full(time, zone).slice(0, 19);

const withoutOffset = /^(\d{4})-?(\d\d)-?(\d\d)(?:[T ]+(\d\d?)(?::?(\d\d)(?::?(\d\d)([.,]\d+)?)?)?)?$/i;
const dayMs = 86400000;

/**
 * Reads a time without an offset in `zone`, because the node would assume UTC. Other text, such as `+5m`, is left to the node. A time
 * that occurs twice means the first occurrence. Throws an error at `field` for a time that does not exist.
 * @param {string} text
 * @param {string} field
 * @param {string} [zone]
 */
export function readTime(text, field, zone = currentZone()) {
  const found = withoutOffset.exec(text.trim());
  if (!found) return text;
  const [, year, month, day, hour = '0', minute = '00', second = '00', fraction = ''] = found;
  const wanted = `${year}-${month}-${day} ${hour.padStart(2, '0')}:${minute}:${second}`;
  const asUtc = (/** @type {string} */ wall) => Date.parse(`${wall.replace(' ', 'T')}Z`);
  const guess = asUtc(wanted);
  const candidates = Number.isNaN(guess) ? [] : [guess - dayMs, guess + dayMs].map((near) => guess - (asUtc(wallTime(near, zone)) - near));
  const time = candidates.find((x) => wallTime(x, zone) === wanted);
  if (time === undefined) throw fieldError(field, `${text} does not exist in ${zone}. Check the date and daylight saving time.`);
  return `${new Date(time).toISOString().slice(0, 19)}${fraction.replace(',', '.')}Z`;
}

/**
 * A decimal number; null for empty text. Throws an error at `field` otherwise, because JSON would turn NaN into null.
 * @param {string} text
 * @param {string} field
 */
export function readNumber(text, field) {
  if (text.trim() === '') return null;
  if (!/^[-+]?(\d+\.?\d*|\.\d+)(e[-+]?\d+)?$/i.test(text.trim()) || !Number.isFinite(Number(text)))
    throw fieldError(field, `"${text}" is not a number. Use digits and a decimal point, without a unit.`);
  return Number(text);
}

/** @param {string} text */
export const readLines = (text) => text.split('\n').map((x) => x.trim()).filter(Boolean);

/** @param {Record<string, string> | null | undefined} labels */
export const labelLines = (labels) => Object.entries(labels ?? {}).map((x) => x.join('='));

/**
 * Labels from lines of `name=value`. Throws an error at `field` for any other line.
 * @param {string[]} lines
 * @param {string} field
 * @returns {Record<string, string>}
 */
export const readLabels = (lines, field) => Object.fromEntries(lines.map((line) => {
  const at = line.indexOf('=');
  if (at < 1) throw fieldError(field, `"${line}" is not a label. Use name=value, such as role=web.`);
  return [line.slice(0, at).trim(), line.slice(at + 1).trim()];
}));
