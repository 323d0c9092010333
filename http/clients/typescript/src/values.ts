// Converts the application's values (payloads, results, step results and signals) to JSON and back, without losing data.

import { inspect, types } from 'node:util';
import { isError } from './realms';

const TAG = '$overwatch';
const MAX_DEPTH = 500;
const SHOWN_KEYS = 12;
const SHOWN_ISSUES = 10;

export interface ValueIssue {
  /** Such as `payload.items[0].price`. */
  field: string;
  message: string;
}

/** A value does not match its schema, or would lose data as JSON. Its `name` is `TypeError`. */
export class InvalidValueError extends TypeError {
  constructor(readonly issues: readonly ValueIssue[]) {
    const shown = issues.slice(0, SHOWN_ISSUES).map(({ field, message }) => `${field}: ${message}`);
    super(shown.join('; ') + (issues.length > shown.length ? `; and ${issues.length - shown.length} more` : ''));
  }
}

/** Carries the values of one type through JSON, as `{"$overwatch": NAME, "value": ENCODED}`. */
export interface Codec<Value = unknown, Encoded = unknown> {
  /** It is stored with each value, so keep it when you rename the class. */
  name: string;
  /** It is called for objects only. */
  is(value: unknown): value is Value;
  /** The result may contain values of other codecs. */
  encode(value: Value): Encoded;
  decode(encoded: Encoded): Value;
}

/** Add the type of each codec to this interface with `declare module`, so that `ctx.step` returns it unchanged. */
export interface CodecTypes {
  readonly [TAG]?: never;
}

const codecs = new Map<string, Codec>();

/** Registers a codec for the whole process, replacing one of the same name. Submitters and workers both need it. */
export function registerCodec<Value, Encoded>(codec: Codec<Value, Encoded>): void {
  const methods = [codec?.is, codec?.encode, codec?.decode];
  if (typeof codec?.name !== 'string' || !codec.name || methods.some((method) => typeof method !== 'function')) {
    throw new TypeError(`the codec is ${inspect(codec)}; give an object with a name and the methods is, encode and decode`);
  }
  codecs.set(codec.name, codec);
}

/** @internal */
export type Path = readonly PropertyKey[];

/** @internal Returns the JSON form of a value that a schema may restore, or `undefined` if it has none. */
export type Flatten = (value: object, path: Path) => unknown;

/** @internal */
export function fieldName(root: string, path: Path): string {
  const parts = path.slice(0, SHOWN_KEYS).map((key) => (typeof key === 'number' ? `[${key}]` : `.${String(key)}`));
  return root + parts.join('') + (path.length > SHOWN_KEYS ? '...' : '');
}

/** @internal */
export function isPlain(value: unknown): value is Record<string, unknown> {
  const prototype = typeof value === 'object' && value !== null ? Object.getPrototypeOf(value) : undefined;
  // Not a comparison with Object.prototype: test runners have several realms.
  return prototype === null || (prototype !== undefined && Object.getPrototypeOf(prototype) === null);
}

/** Whether the enumerable fields of an instance, which are all that JSON keeps, miss its contents. */
function hidesData(value: object): boolean {
  if (Symbol.iterator in value || Symbol.asyncIterator in value || isError(value) || types.isPromise(value)) return true;
  return !Object.keys(value).length && Reflect.ownKeys(Object.getPrototypeOf(value)).length > 1;
}

/** @internal Whether no comparison can see the value's contents, as with an instance that has only private fields. */
export function isOpaque(value: unknown): boolean {
  if (typeof value !== 'object' || value === null || isPlain(value) || Reflect.ownKeys(value).length) return false;
  return ![types.isDate, types.isMap, types.isSet, types.isTypedArray].some((isComparable) => isComparable(value));
}

/** @internal */
export const isCodecValue = (json: object): boolean => typeof (json as Record<string, unknown>)[TAG] === 'string';

/** Applies `change` to the members. It copies the container only if one of them changes. */
function mapMembers(container: object, change: (member: unknown, key: string | number) => unknown): unknown {
  const members = container as Record<string | number, unknown>;
  let copy: typeof members | undefined;
  for (const key of Array.isArray(container) ? container.keys() : Object.keys(container)) {
    const member = members[key];
    const changed = change(member, key);
    if (changed === member) continue;
    copy ??= (Array.isArray(container) ? Array.from(container) : { ...container }) as typeof members;
    copy[key] = changed;
  }
  return copy ?? container;
}

/** Whether `toJson` has nothing to convert or refuse. It allocates nothing, so ordinary data costs little. */
function isPlainData(value: unknown, depth: number): boolean {
  if (typeof value === 'string') return true;
  if (typeof value === 'number') return Number.isFinite(value);
  if (typeof value !== 'object') return typeof value !== 'function' && typeof value !== 'symbol';
  return value === null || isPlainContainer(value, depth);
}

/** Apart from `isPlainData`, so that V8 inlines that and only containers cost a call. */
function isPlainContainer(value: object, depth: number): boolean {
  if (depth >= MAX_DEPTH || (value as { toJSON?: unknown }).toJSON !== undefined) return false;
  if (codecs.size) for (const codec of codecs.values()) if (codec.is(value)) return false;
  if (Array.isArray(value)) {
    for (let index = 0; index < value.length; index++) if (!isPlainData(value[index], depth + 1)) return false;
    return true;
  }
  if (Object.getPrototypeOf(value) !== Object.prototype || Symbol.iterator in value) return false;
  for (const key in value) if (!isPlainData((value as Record<string, unknown>)[key], depth + 1)) return false;
  return true;
}

const hasCodecValue = (json: unknown): boolean => typeof json === 'object' && json !== null && containsCodecValue(json);

function containsCodecValue(json: object): boolean {
  if (Array.isArray(json)) return json.some(hasCodecValue);
  if (json.constructor !== Object && !isPlain(json)) return false; // the first test takes less time
  for (const key in json) if (key === TAG || hasCodecValue((json as Record<string, unknown>)[key])) return true;
  return false;
}

/**
 * @internal Returns what `encode` can write without loss, or throws `InvalidValueError`. `root` names the value in
 * that error. The argument is not changed, and a second conversion changes nothing.
 */
export function toJson(original: unknown, root: string, flatten?: Flatten): unknown {
  if (isPlainData(original, 0)) return original;
  const path: PropertyKey[] = [];
  const refuse = (message: string): never => {
    throw new InvalidValueError([{ field: fieldName(root, path), message }]);
  };
  const members = (container: object, isInstance = false) =>
    mapMembers(container, (member, key) => {
      if (isInstance && typeof member === 'function') return member; // a bound method
      if (path.push(key) > MAX_DEPTH) refuse(`is circular, or nested more than ${MAX_DEPTH} levels deep`);
      const converted = convert(member);
      path.pop();
      return converted;
    });
  const convert = (value: unknown, mayHaveToJson = true): unknown => {
    if (typeof value === 'number' && !Number.isFinite(value)) return refuse(`JSON has no ${value}; use null or a string`);
    if (typeof value === 'function' || typeof value === 'symbol') return refuse(`JSON has no ${typeof value}; leave it out`);
    if (typeof value !== 'object' || value === null) return value;
    for (const codec of codecs.values()) {
      if (codec.is(value)) return members({ [TAG]: codec.name, value: codec.encode(value) });
    }
    const flat = flatten?.(value, path);
    if (flat !== undefined) return convert(flat);
    if (types.isDate(value) && Number.isNaN(value.getTime())) return refuse('is an invalid Date');
    const { toJSON } = value as { toJSON?: unknown };
    // That of a `Buffer` would arrive as an object with a list of numbers.
    if (mayHaveToJson && typeof toJSON === 'function' && !Buffer.isBuffer(value)) return convert(toJSON.call(value, String(path.at(-1) ?? '')), false);
    if (Array.isArray(value) || (isPlain(value) && !(Symbol.iterator in value))) return members(value);
    if (types.isBoxedPrimitive(value)) return convert(value.valueOf());
    if (!hidesData(value)) return members(value, true);
    const type = value.constructor?.name || Object.prototype.toString.call(value).slice(8, -1);
    const fix = types.isPromise(value) ? 'await it' : 'convert it to plain data, declare it in a schema or use registerCodec';
    return refuse(`JSON would lose the contents of this ${type}; ${fix}`);
  };
  return convert(original);
}

/** @internal Restores the values of codecs in decoded JSON. The argument is not changed. */
export function fromJson(json: unknown, root: string): unknown {
  return hasCodecValue(json) ? restoreCodecValues(json, root) : json;
}

function restoreCodecValues(json: unknown, root: string): unknown {
  if (!Array.isArray(json) && !isPlain(json)) return json;
  const value = mapMembers(json, (member) => restoreCodecValues(member, root)) as Record<string, unknown>;
  const name = value[TAG];
  if (typeof name !== 'string') return value;
  const codec = codecs.get(name);
  if (codec) return codec.decode(value.value);
  throw new TypeError(`${root} needs the codec '${name}'; call registerCodec for it in this program too`);
}
