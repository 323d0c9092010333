// The payloads that a child may have had before a deploy added fields with defaults. Its record has only a fingerprint, so
// the added fields are found by trying.

import { isDeepStrictEqual, types } from 'node:util';
import type { Default } from './input-defaults';
import { decode, encode } from './json';
import { inputOf, readValue, type Schema } from './schemas';
import type { TaskSpec } from './types';
import { isCodecValue, isPlain, toJson } from './values';

const MAX_FIELDS = 256; // of one payload, that are tested for a default
const MAX_SELECTIONS = 256;

/** The keys that lead to a member, as JSON. The elements of an array share their fields. */
type Field = string;

type Visitor = (field: Field, key: string, member: unknown) => boolean;

/** Returns a copy with the members for which `keeps` is true. */
function filtered(json: unknown, keeps: Visitor, path: readonly string[] = []): unknown {
  if (Array.isArray(json)) return json.map((element) => filtered(element, keeps, path));
  if (!isPlain(json) || isCodecValue(json)) return json;
  const kept = Object.entries(json).filter(([key, member]) => keeps(encode([...path, key]), key, member));
  return Object.fromEntries(kept.map(([key, member]) => [key, filtered(member, keeps, [...path, key])]));
}

const without = (json: unknown, fields: readonly Field[]): unknown => filtered(json, (field) => !fields.includes(field));

/** Returns nothing if the schema refuses the payload, or is asynchronous. */
function parse(json: unknown, schema: Schema): unknown {
  try {
    const value = readValue(json, 'payload', schema);
    if (!types.isPromise(value)) return value;
    value.catch(() => undefined);
  } catch {
    // A required field is missing.
  }
  return undefined;
}

/** Returns the fields that have a default: of the child's schema, or one that the parent has passed on. */
function defaultFields(json: unknown, schema: Schema | undefined, passed: readonly Default[]): Field[] {
  const isPassed = new Map<Field, boolean>();
  filtered(json, (field, key, member) => {
    const matches = passed.some(({ path, value }) => path.at(-1) === key && isDeepStrictEqual(value, member));
    isPassed.set(field, matches && isPassed.get(field) !== false);
    return true;
  });
  const whole = schema && parse(json, schema);
  const isImplied = (field: Field): boolean =>
    schema !== undefined && whole !== undefined && isDeepStrictEqual(parse(without(json, [field]), schema), whole);
  return [...isPassed.keys()].filter((field, index) => isPassed.get(field) || (index < MAX_FIELDS && isImplied(field)));
}

function* combinations(fields: readonly Field[], size: number): Generator<Field[]> {
  if (size === 0) yield [];
  for (let last = fields.length - 1; size > 0 && last >= size - 1; last--) {
    for (const others of combinations(fields.slice(0, last), size - 1)) yield [...others, fields[last] as Field];
  }
}

/** Fields are usually added at the end, or a few at a time. */
function* selections(fields: readonly Field[]): Generator<readonly Field[]> {
  for (let start = fields.length - 1; start >= 0; start--) yield fields.slice(start);
  let count = 0;
  for (let size = 1; size < fields.length; size++) {
    for (const selection of combinations(fields, size)) {
      if (++count > MAX_SELECTIONS) return;
      yield selection;
    }
  }
}

/** Yields the spec without some of its fields that have their default. `passed` has the defaults of the parent's payload. */
export function* earlierForms(spec: TaskSpec, passed: readonly Default[]): Generator<TaskSpec> {
  const json = decode(encode(toJson(spec.payload ?? {}, 'payload')));
  for (const fields of selections(defaultFields(json, inputOf(spec), passed))) {
    yield { taskType: spec.taskType, payload: without(json, fields) as object };
  }
}
