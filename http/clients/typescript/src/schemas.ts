// Validates values with a Standard Schema (https://standardschema.dev), and restores the types that JSON lacks.
//
// JSON carries a schema's input, so that its transformations run once, at the receiver. The standard cannot list a
// schema's fields. Instead, an issue such as "expected date" at a string shows where a conversion is needed.

import { inspect, types } from 'node:util';
import { decode, encode } from './json';
import { fieldName, fromJson, InvalidValueError, isPlain, type Path, toJson } from './values';

interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

type Validation<Output> = { readonly value: Output; readonly issues?: undefined } | { readonly issues: readonly Issue[] };

/** A schema of zod, valibot or another library that implements version 1 of Standard Schema. */
export interface Schema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly version: 1;
    readonly validate: (value: unknown) => Validation<Output> | Promise<Validation<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

/** It is a promise only if the schema is asynchronous. */
type Eventually<T> = T | Promise<T>;

const MAX_ROUNDS = 32; // a round restores one level of nested sets and maps
const RFC_3339 = /^[+-]?\d{4,6}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/;
const BASE_64 = /^[A-Za-z0-9+/]*={0,2}$/;

/** By the type that an issue expects. Each returns false if the JSON does not stand for that type. */
const RESTORERS: [expected: RegExp, restore: (json: unknown) => unknown][] = [
  [/\bdate\b/i, (json) => typeof json === 'string' && RFC_3339.test(json) && new Date(json)],
  [/\bbigint\b/i, (json) => Number.isSafeInteger(json) && BigInt(json as number)],
  [/\bnumber\b/i, (json) => typeof json === 'bigint' && String(Number(json)) === String(json) && Number(json)],
  [/\b(void|undefined)\b/, (json) => json === null && undefined],
  [/\bset\b/i, (json) => Array.isArray(json) && new Set(json)],
  [/\bmap\b/i, (json) => isPlain(json) && new Map(Object.entries(json))],
  [/\b(Uint8Array|Buffer)\b/, (json) => typeof json === 'string' && BASE_64.test(json) && Buffer.from(json, 'base64')],
];

/** @internal */
export function checkSchema(name: string, schema: Schema | undefined): void {
  if (schema === undefined || typeof schema?.['~standard']?.validate === 'function') return;
  throw new TypeError(`${name} is ${inspect(schema, { depth: 0 })}; give a Standard Schema, such as one of zod or valibot`);
}

function andThen<T, Next>(value: Eventually<T>, next: (value: T) => Eventually<Next>): Eventually<Next> {
  return types.isPromise(value) ? (value as Promise<T>).then(next) : next(value as T);
}

const pathOf = ({ path = [] }: Issue): Path => Array.from(path, (part) => (typeof part === 'object' ? part.key : part));

function memberOf(container: unknown, key: PropertyKey): unknown {
  if (types.isMap(container)) return container.get(key);
  return Object.hasOwn(Object(container), key) ? (container as Record<PropertyKey, unknown>)[key] : undefined;
}

/** Converts the member that the issue is about, if JSON is the reason. Returns whether it did. */
function restore(box: [unknown], issue: Issue): boolean {
  const path = [0, ...pathOf(issue)];
  const key = path.pop() as PropertyKey;
  const container = path.reduce(memberOf, box);
  const json = memberOf(container, key);
  // `expected` is not in the standard, but zod and valibot have it.
  const expected = String((issue as { expected?: unknown }).expected ?? /instance of \w+/.exec(issue.message));
  for (const [pattern, convert] of RESTORERS) {
    const value = pattern.test(expected) && convert(json);
    if (value === false) continue;
    if (types.isMap(container)) container.set(key, value);
    else (container as Record<PropertyKey, unknown>)[key] = value;
    return true;
  }
  return false;
}

/** Returns the schema's output, and leaves its restored input in `box`. */
function validate(schema: Schema, box: [unknown], root: string, round = 0): Eventually<unknown> {
  return andThen(schema['~standard'].validate(box[0]), (result) => {
    if (!result.issues) return result.value;
    const restored = result.issues.filter((issue) => restore(box, issue));
    if (restored.length && round < MAX_ROUNDS) return validate(schema, box, root, round + 1);
    throw new InvalidValueError(result.issues.map((x) => ({ field: fieldName(root, pathOf(x)), message: x.message })));
  });
}

/** A private copy of what the receiver gets. */
const received = (json: unknown, root: string): [unknown] => [fromJson(decode(encode(json)), root)];

/** @internal Returns the application's value for decoded JSON. `root` names it in an `InvalidValueError`. */
export function readValue(json: unknown, root: string, schema?: Schema): Eventually<unknown> {
  return schema ? validate(schema, received(json, root), root) : fromJson(json, root);
}

/** @internal Returns the value's JSON form, and the check that `readValue` will accept it and lose nothing. */
export function prepareValue(value: unknown, root: string, schema: Schema): { json: unknown; checked: Eventually<void> } {
  const flattened: { path: Path; type: string }[] = [];
  const json = toJson(value, root, (member, path) => {
    const flat = flatten(member);
    if (flat !== undefined) flattened.push({ path: [...path], type: member.constructor.name });
    return flat;
  });
  const box = received(json, root);
  const checked = andThen(validate(schema, box, root), () => {
    const lost = flattened.filter(({ path }) => flatten(path.reduce(memberOf, box[0])) === undefined);
    const issues = lost.map(({ path, type }) => ({
      field: fieldName(root, path),
      message: `the schema does not restore this ${type}; declare that type, convert it to plain data or use registerCodec`,
    }));
    if (issues.length) throw new InvalidValueError(issues);
  });
  return { json, checked };
}

/** @internal Returns what `encode` can write without loss, or throws `InvalidValueError`. */
export function writeValue(value: unknown, root: string, schema?: Schema): Eventually<unknown> {
  if (!schema) return toJson(value, root);
  const { json, checked } = prepareValue(value, root, schema);
  return andThen(checked, () => json);
}

function flatten(value: unknown): unknown {
  if (types.isSet(value)) return [...value];
  if (types.isUint8Array(value)) return Buffer.from(value).toString('base64');
  if (types.isMap(value) && value.keys().every((key) => typeof key === 'string')) return Object.fromEntries(value);
  return undefined;
}

/** @internal The member of a `TaskSpec` that holds the schema of its result. */
export const OUTPUT = Symbol('output');

const INPUT = Symbol('input');

/** @internal Attaches the schema of its payload to a spec. A comparison of specs does not see it. */
export const withInput = <Spec extends object>(spec: Spec, input: Schema | undefined): Spec =>
  input ? Object.defineProperty(spec, INPUT, { value: input }) : spec;

/** @internal */
export const inputOf = (spec: object): Schema | undefined => (spec as { [INPUT]?: Schema })[INPUT];

/** @internal */
export const outputOf = (spec: object | undefined) => (spec as { [OUTPUT]?: Schema } | undefined)?.[OUTPUT];
