// Translates between the library's camelCase objects and the fields of the REST API.

import { inspect, types } from 'node:util';
import { checkOptions } from './known-options';
import type { Duration, TaskOptions, TaskSpec } from './types';
import { toJson } from './values';

export type Fields = Record<string, unknown>;

// The keys below these fields are data, not field names.
const VERBATIM = new Set(
  'payload metadata result data note context labels options by_type by_status metrics_by_status violations'.split(' '),
);
const DURATIONS = new Set(
  'timeout base max unique_for max_delay ttl per keep_snapshot interval for step scan_time spread'.split(' '),
);
const TIMES = new Set('scheduled_at deadline starts_at ends_at created_from created_to from to time'.split(' '));
const NAME_LISTS = new Set('tags assigned_to subsystem waits_for'.split(' ')); // the node splits these filters at commas
const UNIT_MS: Record<string, number> = { ms: 1, s: 1000, m: 60_000, min: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 };
// `tests/clients/duration_cases.json` keeps this grammar in agreement with the node's.
const NUMBER = String.raw`(?:\d+(?:\.\d*)?|\.\d+)`;
const DURATION_PART = new RegExp(String.raw`(${NUMBER})\s*(ms|min|[smhdw])`, 'g');
const ISO_DURATION = `P(?=\\S)(?:${NUMBER}[DW])*(?:T(?:${NUMBER}[HMS])+)?`;
const DURATION = new RegExp(String.raw`^\s*\+?(?:(?:${DURATION_PART.source}\s*)+|${ISO_DURATION}\s*)$`);
const MAX_TIMER_MS = 24 * 86_400_000; // longer timers overflow

export const snakeCase = (name: string) => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);

// Converting each name anew would take most of the time of a long list.
const camelNames = new Map<string, string>();
const MAX_CAMEL_NAMES = 1000; // far more than the API has

function camelCase(name: string): string {
  let converted = camelNames.get(name);
  if (converted === undefined) {
    converted = name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
    if (camelNames.size < MAX_CAMEL_NAMES) camelNames.set(name, converted);
  }
  return converted;
}

function invalidDuration(name: string, value: unknown): TypeError {
  return new TypeError(`${name} is ${inspect(value)}; give a duration with a unit, such as '500ms', '30s' or '5m'`);
}

/**
 * Returns `90 min` and `+90min` as `90min`, and any other text unchanged. This spelling must stay, because a step
 * derives the id of a task from its fields.
 */
function compactDuration(text: string): string {
  const compact = text.replace(/[\s+]/g, '');
  return compact !== text.trim() && DURATION.test(text) ? compact : text;
}

/** Checks a duration that the cluster times, and returns it as it is sent. */
export function checkDuration(name: string, duration: Duration): Duration {
  if (typeof duration !== 'string') throw invalidDuration(name, duration);
  return compactDuration(duration) as Duration;
}

/** Returns a duration of any length in milliseconds. */
export function lengthOf(name: string, duration: Duration): number {
  if (typeof duration !== 'string' || !DURATION.test(duration)) throw invalidDuration(name, duration);
  let ms = 0;
  for (const [, amount, unit = ''] of duration.toLowerCase().matchAll(DURATION_PART)) ms += Number(amount) * Number(UNIT_MS[unit]);
  return ms;
}

/** Parses a duration that the library itself times. */
export function milliseconds(name: string, duration: Duration): number {
  const ms = lengthOf(name, duration);
  if (ms > MAX_TIMER_MS) throw new RangeError(`${name} is '${duration}'; the maximum is '24d'`);
  return ms;
}

function convert(value: unknown, member: (key: string, value: unknown) => [string, unknown]): unknown {
  if (Array.isArray(value)) return value.map((item) => convert(item, member));
  if (value === null || typeof value !== 'object' || types.isDate(value)) return value;
  const result: Fields = {};
  for (const key of Object.keys(value)) {
    const item = (value as Fields)[key];
    if (item === undefined) continue;
    const [name, converted] = member(key, item);
    result[name] = converted;
  }
  return result;
}

function mapValues(map: unknown, change: (value: unknown) => unknown): Fields {
  return Object.fromEntries(Object.entries(map ?? {}).map(([key, value]) => [key, change(value)]));
}

export function toApi(fields: unknown): Fields {
  return convert(fields, (key, value) => {
    const name = snakeCase(key);
    // The API reads a number as seconds, where JavaScript programs mean milliseconds.
    if (typeof value === 'number' && DURATIONS.has(name)) throw invalidDuration(key, value);
    if (typeof value === 'string' && DURATIONS.has(name)) return [name, compactDuration(value)];
    if (typeof value === 'string' && TIMES.has(name)) return [name, value.replace(/(?<=^[+-]).+/, compactDuration)];
    // JSON would turn it into null, which means that the time is not set.
    if (types.isDate(value) && Number.isNaN(value.getTime())) throw new TypeError(`${key} is an invalid Date`);
    if (name === 'thresholds') return [name, mapValues(value, toApi)];
    return [name, VERBATIM.has(name) ? value : toApi(value)];
  }) as Fields;
}

export function fromApi<T>(fields: unknown): T {
  return convert(fields, (name, value) => {
    if (name === 'thresholds') return [name, mapValues(value, fromApi)];
    return [camelCase(name), typeof value !== 'object' || VERBATIM.has(name) ? value : fromApi(value)];
  }) as T;
}

/** `retry` and `context` are merged member by member; any other option replaces its default. */
export function mergeOptions(defaults: TaskOptions, options?: TaskOptions): TaskOptions {
  if (!options) return defaults;
  const given = Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined));
  const merged: TaskOptions = { ...defaults, ...given };
  if (defaults.retry && options.retry) merged.retry = { ...defaults.retry, ...options.retry };
  if (defaults.context && options.context) merged.context = { ...defaults.context, ...options.context };
  merged.maxAttempts = options.maxAttempts ?? options.retry?.maxAttempts ?? defaults.maxAttempts;
  return merged;
}

function signalFields(signal: NonNullable<TaskOptions['withSignal']>): Fields {
  const { name, data = null, messageId } = signal;
  if (typeof name !== 'string') throw new TypeError(`withSignal is ${inspect(signal)}; give { name, data }`);
  checkOptions('withSignal', signal, { name: 1, data: 1, messageId: 1 });
  return { name, data: toJson(data, 'withSignal.data'), message_id: messageId };
}

/** Returns the body of `POST /tasks`. */
export function taskFields({ taskType, payload, name, maxAttempts, prefixKeys = true, withSignal, ...options }: TaskSpec): Fields {
  if (options.id === null) options.id = undefined; // it would override the id that the submitter adds
  if (maxAttempts !== undefined) options.retry = { ...options.retry, maxAttempts };
  if (prefixKeys && options.uniqueKey) options.uniqueKey = `${taskType}:${options.uniqueKey}`;
  if (prefixKeys && options.cache?.key) options.cache = { ...options.cache, key: `${taskType}:${options.cache.key}` };
  // A default must not change the id that a step derives. For an entity, `fail` differs from making no choice.
  if (options.onExhausted === 'fail' && !withSignal) options.onExhausted = undefined;
  if (options.keepLocks === false) options.keepLocks = undefined;
  if (options.keepOrder === false) options.keepOrder = undefined;
  const fields = toApi(options);
  fields.name = name ?? taskType;
  fields.task_type = taskType;
  fields.payload = toJson(payload, 'payload');
  if (!prefixKeys && (options.uniqueKey || options.cache)) fields.share_keys = true;
  if (withSignal) fields.signal = signalFields(withSignal);
  return fields;
}

/** Appends API fields to a path as its query. The commas in the elements of `NAME_LISTS` are escaped. */
export function withQuery(path: string, { context, ...fields }: Fields): string {
  const labels = Object.entries(context ?? {}).map(([key, value]): [string, unknown] => [`context.${key}`, value]);
  const pairs = [...Object.entries(fields), ...labels].flatMap(([name, values]) =>
    [values ?? []].flat().map((value) => {
      const text = types.isDate(value) ? value.toISOString() : String(value);
      const isElement = Array.isArray(values) && NAME_LISTS.has(name);
      return `${encodeURIComponent(name)}=${encodeURIComponent(isElement ? text.replaceAll(',', '\\,') : text)}`;
    }),
  );
  return pairs.length ? `${path}?${pairs.join('&')}` : path;
}

export function pathOf(collection: string, name: string): string {
  if (typeof name !== 'string' || !name) {
    throw new TypeError(`the name or id for /${collection} is ${inspect(name)}; give a non-empty string`);
  }
  return `/${collection}/${encodeURIComponent(name)}`;
}
