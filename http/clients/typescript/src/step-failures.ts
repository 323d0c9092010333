// How a step's failure is stored, and which error the handler gets for it. What the record lacks is listed, so that
// reading it is an error instead of `undefined`.

import { isDeepStrictEqual } from 'node:util';
import { type ErrorClass, RetryAfterError } from './context';
import * as libraryErrors from './errors';
import { decode, encode } from './json';
import { matchClassesByName } from './lenient/class-names';
import { ReplayError, StepTimeoutError, stepErrorText } from './step-errors';
import { fromJson, toJson } from './values';

/** What the text of an error lacks. */
export interface ErrorDetails {
  /** From its own class up to, but without, `Error`. It is absent if the thrown value was not an error. */
  classes?: string[];
  /** How many of `classes` are the application's own, whatever their names. */
  foreign?: number;
  name?: string;
  /** Its own properties, or the thrown value. */
  members?: unknown;
  /** The properties that `members` lacks. */
  lost?: string[];
  /** By member that is stored in part: the properties that it lacks, or `true` if they are too many to list. */
  partial?: Record<string, string[] | true>;
  cause?: { text: string; details: ErrorDetails };
}

/** The step to which a failure belongs. */
export interface Restoring {
  readonly step: string;
  readonly listed: readonly ErrorClass[];
  /** Gets the error for a read of something that is not stored, before it is thrown. */
  onLostRead(error: ReplayError): void;
  /** Without it, the application's classes are restored only if they are listed. */
  onClassGuess?: (name: string) => void;
}

const MEMBER_BYTES = 2000; // with the cause's share and the lists of names, they fit the 4 KiB of a note
const CAUSE_BYTES = 400;
const LIST_BYTES = 200;
const MAX_CLASSES = 8;
const IN_TEXT = ['stack', 'message', 'name', 'cause'];

const KNOWN_CLASSES: readonly ErrorClass[] = [
  ...[Error, AggregateError, EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError],
  ...[RetryAfterError, StepTimeoutError],
  ...(Object.values(libraryErrors) as unknown[]).filter(
    (value): value is ErrorClass => typeof value === 'function' && value.prototype instanceof Error,
  ),
];

/** Chooses what to store of one error. With `exact`, a value is kept only if it comes back equal. */
class Capture {
  constructor(
    private bytes: number,
    private readonly exact: boolean,
  ) {}

  /** Returns the value as JSON if a node accepts it and it takes at most `share` of the remaining bytes. */
  take(read: () => unknown, share: number, keyBytes = 0): unknown {
    try {
      const value = read();
      const json = encode(toJson(value, 'error'));
      const bytes = Buffer.byteLength(json) + keyBytes;
      if (bytes > this.bytes * share || /\\ud[89a-f]/.test(json)) return undefined;
      const copy = decode(json);
      if (this.exact && !isDeepStrictEqual(fromJson(copy, 'error'), value)) return undefined;
      this.bytes -= bytes;
      return copy;
    } catch {
      return undefined;
    }
  }

  /** Keeps the properties that fit, and returns the values of the others by name. */
  members(source: object, keys: readonly string[]): { kept: Record<string, unknown>; lost: Map<string, unknown> } {
    const kept: [string, unknown][] = [];
    const lost = new Map<string, unknown>();
    for (const key of keys) {
      const value = readProperty(source, key);
      if (value === undefined) continue;
      const json = this.take(() => value, 1 / 2, Buffer.byteLength(key) + 4);
      if (json === undefined) lost.set(key, value);
      else kept.push([key, json]);
    }
    return { kept: Object.fromEntries(kept), lost };
  }

  /** Of a large object, such as an HTTP response, it keeps the small members. */
  part(source: object): { kept: Record<string, unknown>; lost: string[] | true } | undefined {
    if (this.bytes < LIST_BYTES / 4) return undefined;
    const keys = new Set(Object.keys(source));
    for (let type = Object.getPrototypeOf(source); type && Object.getPrototypeOf(type); type = Object.getPrototypeOf(type)) {
      for (const key of Object.getOwnPropertyNames(type)) if (key !== 'constructor') keys.add(key);
    }
    const { kept, lost: others } = this.members(source, [...keys]);
    const lost = [...others.keys()];
    const fits = Buffer.byteLength(encode(lost)) <= LIST_BYTES && this.take(() => lost, 1 / 2) !== undefined;
    this.bytes -= LIST_BYTES / 4;
    return { kept, lost: fits ? lost : true };
  }
}

/** A getter that throws counts as a value that cannot be stored. */
function readProperty(source: object, key: string): unknown {
  try {
    const value = Reflect.get(source, key);
    if (value instanceof Promise) value.catch(() => {}); // a getter may have created it
    return value;
  } catch {
    return Symbol('unreadable');
  }
}

export function errorDetails(error: unknown, exact: boolean, bytes = MEMBER_BYTES): ErrorDetails {
  const capture = new Capture(bytes, exact);
  if (!(error instanceof Error)) return { members: capture.take(() => error, 1) };
  const types: ErrorClass[] = [];
  for (let type = Object.getPrototypeOf(error); type instanceof Error; type = Object.getPrototypeOf(type)) {
    if (types.length < MAX_CLASSES) types.push(type.constructor as ErrorClass);
  }
  const classes = types.map(({ name }) => name);
  const foreign = types.filter((type) => !KNOWN_CLASSES.includes(type)).length;
  const { kept, lost } = capture.members(error, Object.getOwnPropertyNames(error).filter((key) => !IN_TEXT.includes(key)));
  const details: ErrorDetails = { classes, foreign, name: String(error.name), members: kept, lost: [] };
  for (const [key, value] of lost) {
    const isRecord = typeof value === 'object' && value !== null && !(Symbol.iterator in value) && !(value instanceof Date);
    const part = isRecord ? capture.part(value) : undefined;
    if (!part) details.lost?.push(key);
    if (part) Object.defineProperty(kept, key, { value: part.kept, enumerable: true });
    if (part) details.partial = { ...details.partial, [key]: part.lost };
  }
  if (error.cause !== undefined && bytes > CAUSE_BYTES) {
    const text = Buffer.from(stepErrorText(error.cause)).toString('utf8', 0, CAUSE_BYTES);
    details.cause = { text, details: errorDetails(error.cause, exact, CAUSE_BYTES) };
  } else if (error.cause !== undefined) {
    details.lost?.push('cause');
  }
  return details;
}

/** Returns the name of the error's class if that is the application's own, and neither it nor a base class is listed. */
export function unlistedClass({ classes = [], foreign }: ErrorDetails = {}, listed: readonly ErrorClass[]): string | undefined {
  return foreign && !listed.some(({ name }) => name === 'Error' || classes.includes(name)) ? classes[0] : undefined;
}

/** Returns an error like the original. Failures that version 0.2.0 stored have no `details`. */
export function replayedError(text: string | undefined, details: ErrorDetails | undefined, restoring: Restoring): unknown {
  const restore = (json: unknown) => fromJson(structuredClone(json), 'error');
  if (details && !details.classes) return details.members === undefined ? text : restore(details.members);
  const { listed, onClassGuess } = restoring;
  const [, stored, code, message] = /^([^\s:]+)(?: \[(\w+)\])?:(?: |$)(.*)$/s.exec(text ?? '') ?? [];
  const { classes, foreign = 0, name = stored, members = {}, lost = [], partial = {}, cause } = details ?? {};
  const losesCause = cause && !onClassGuess && unlistedClass(cause.details, listed) !== undefined;
  const error = new Error(message ?? text, cause && { cause: replayedError(cause.text, cause.details, restoring) });
  // In the text, a subclass that sets no name appears as `Error`, so that name does not identify a class.
  const names = classes ? [...classes, 'Error'] : [stored === 'Error' ? '' : stored, 'OverwatchError'];
  const classNamed = (each: string | undefined, index: number) =>
    [...listed, ...(index < foreign ? [] : KNOWN_CLASSES)].find((known) => known.name === each);
  const type = names.map(classNamed).find(Boolean) ?? Error;
  Object.setPrototypeOf(error, type.prototype); // its constructor may need arguments that were not stored
  if (onClassGuess && classes?.length && !classNamed(classes[0], 0)) matchClassesByName(error, classes, onClassGuess);
  if (name) Object.defineProperty(error, 'name', { value: name, writable: true, configurable: true });
  for (const [key, member] of Object.entries({ ...(code && { code }), ...(restore(members) as object) })) {
    const missing = Object.hasOwn(partial, key) ? partial[key] : undefined;
    const value = missing ? guarded(member as unknown as object, missing, `${key}.`, restoring) : member;
    Object.defineProperty(error, key, { value, enumerable: true, writable: true, configurable: true });
  }
  for (const key of losesCause ? [...lost, 'cause'] : lost) {
    // Node.js reads these two when it prints an error, so only their members are refused.
    const isPrinted = key === 'cause' || key === 'errors';
    const get = () => refuseRead(key, restoring);
    const set = (value: unknown) => Object.defineProperty(error, key, { value, enumerable: true, writable: true });
    const stub = isPrinted && { value: guarded({}, true, `${key}.`, restoring), writable: true };
    Object.defineProperty(error, key, { ...(stub || { get, set }), configurable: true });
  }
  return error;
}

/** Returns a view of `kept` that refuses to read the `missing` properties; with `true`, any that it lacks. */
function guarded(kept: object, missing: readonly string[] | true, prefix: string, restoring: Restoring): object {
  const isProbe = (key: string) => key === 'then' || key === 'toJSON'; // `await` and JSON read these of any object
  return new Proxy(kept, {
    get(target, key) {
      const isMissing = typeof key === 'string' && !(key in target) && !isProbe(key) && (missing === true || missing.includes(key));
      return isMissing ? refuseRead(prefix + key, restoring) : Reflect.get(target, key);
    },
  });
}

function refuseRead(path: string, { step, onLostRead }: Restoring): never {
  const fix = 'catch the error inside the step and return what the handler needs';
  const error = new ReplayError(`the error of step '${step}' is stored without '${path}', which is not a small JSON value; ${fix}`);
  onLostRead(error);
  throw error;
}
