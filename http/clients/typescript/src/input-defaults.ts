// An input schema may fill in a value that differs each time, such as a random id or the time. A task with steps stores
// what the schema has added to its payload, so that a replay sees the same.

import { isDeepStrictEqual, types } from 'node:util';
import { decode, encode } from './json';
import { fromJson, isPlain, toJson } from './values';

/** One added member, with its value as JSON. */
export interface Default {
  path: string[];
  value: unknown;
  date?: boolean;
}

const isContainer = (value: unknown): value is Record<string, unknown> => Array.isArray(value) || isPlain(value);

/** Returns a copy as JSON, or nothing if the value would not come back equal. */
function storable(value: unknown): unknown {
  try {
    const json = decode(encode(toJson(value, 'payload')));
    return types.isDate(value) || isDeepStrictEqual(fromJson(json, 'payload'), value) ? json : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the members of `parsed` that `given` lacks. */
export function findDefaults(given: unknown, parsed: unknown, path: string[] = [], found: Default[] = []): Default[] {
  if (!isContainer(parsed)) return found;
  for (const [key, member] of Object.entries(parsed)) {
    const original = isContainer(given) && Object.hasOwn(given, key) ? given[key] : undefined;
    const value = original === undefined && member !== undefined ? storable(member) : undefined;
    if (value !== undefined) found.push({ path: [...path, key], value, date: types.isDate(member) && typeof value === 'string' });
    else if (isContainer(member) && (original === undefined || isContainer(original))) findDefaults(original, member, [...path, key], found);
  }
  return found;
}

/** Returns the stored members that `given` lacks. The retry of a child may have other arguments than its original. */
export function stillMissing(given: unknown, defaults: readonly Default[]): Default[] {
  const memberOf = (value: unknown, key: string) => (isContainer(value) && Object.hasOwn(value, key) ? value[key] : undefined);
  return defaults.filter(({ path }) => path.reduce(memberOf, given) === undefined);
}

/** Returns `parsed` with the stored members. It copies the containers on their paths, which may be frozen or shared. */
export function withDefaults(parsed: unknown, defaults: readonly Default[]): unknown {
  const copies = new Set<unknown>();
  const replace = (container: unknown, [key, ...rest]: string[], value: unknown): unknown => {
    if (key === undefined) return value;
    if (!isContainer(container) || !Object.hasOwn(container, key)) return container; // a deploy has changed the schema
    const copy = copies.has(container) ? container : Array.isArray(container) ? [...container] : { ...container };
    copies.add(copy);
    return Object.defineProperty(copy, key, { value: replace(container[key], rest, value) });
  };
  const restore = ({ value, date }: Default) => (date ? new Date(value as string) : fromJson(structuredClone(value), 'payload'));
  return defaults.reduce((result, each) => replace(result, each.path, restore(each)), parsed);
}
