// How a step's failure is stored, and which error the handler gets for it. What the record lacks is listed, so that
// reading it does not go unnoticed.

import { isDeepStrictEqual, types } from 'node:util';
import { type ErrorClass, RetryAfterError } from './context';
import * as libraryErrors from './errors';
import { decode, encode } from './json';
import { BUILT_IN_ERRORS, classesOf, isError } from './realms';
import { findListed, type Listing, listingOf } from './step-error-classes';
import { StepTimeoutError, stepErrorText } from './step-errors';
import { printed } from './text';
import { fromJson, toJson } from './values';

/** The properties that a stored object lacks, or `true` if they are too many to list. */
export type Missing = readonly string[] | true;

type WrappedError = { text: string; details: ErrorDetails };

/** What the text of an error lacks. */
export interface ErrorDetails {
  /** From its own class up to, but without, `Error`. It is absent if the thrown value was not an error. */
  classes?: string[];
  /** How many of `classes` are the application's own, whatever their names. */
  foreign?: number;
  /** If it has such classes, and its step has `errors`. */
  listing?: Listing;
  name?: string;
  /** Its own properties, or the thrown value. */
  members?: unknown;
  /** The properties that `members` lacks. */
  lost?: string[];
  /** By member that is stored in part. */
  partial?: Record<string, Missing>;
  cause?: WrappedError;
  /** Its property `errors`, as in an `AggregateError`. A note has no room for them. */
  errors?: WrappedError[];
  /** In the note of a lenient task: its lists, and the name of the mark that has more of the error. */
  omitted?: Pick<ErrorDetails, 'lost' | 'partial'>;
  mark?: string;
}

/** Makes a restored error react when the handler reads something that is not stored. */
export interface LostReads {
  ofError(error: Error, missing: readonly string[]): void;
  /** Returns the value for the error's property `name`, of which only `kept` is stored. */
  ofMember(kept: object, missing: Missing, name: string): object;
}

/** How a step stores its failure. */
interface Storing {
  readonly listed: readonly ErrorClass[];
  readonly exact: boolean;
}

/** How the step to which a failure belongs restores it. */
export interface Restoring {
  readonly listed: readonly ErrorClass[];
  readonly lostReads: LostReads;
  /** Matches the error with classes that are not listed. `onMatch` follows a change of its prototype. */
  guessClass?(error: Error, names: readonly string[], onMatch: () => void): void;
}

const MEMBER_BYTES = 2000; // with the cause's share and the lists of names, they fit the 4 KiB of a note
const CAUSE_BYTES = 400;
const CAUSE_SHARE = 1 / 8; // of more than `MEMBER_BYTES`
const MAX_WRAPPED = 20;
const LIST_BYTES = 200;
const MAX_CLASSES = 8;
const IN_TEXT = ['stack', 'message', 'name', 'cause'];

const KNOWN_CLASSES: readonly ErrorClass[] = [
  ...BUILT_IN_ERRORS,
  ...[DOMException, RetryAfterError, StepTimeoutError],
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
  part(source: object): { kept: Record<string, unknown>; lost: Missing } | undefined {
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
    if (types.isPromise(value)) value.catch(() => {}); // a getter may have created it
    return value;
  } catch {
    return Symbol('unreadable');
  }
}

export function errorDetails(error: unknown, storing: Storing, bytes = MEMBER_BYTES): ErrorDetails {
  const { listed, exact } = storing;
  const capture = new Capture(bytes, exact);
  if (!isError(error)) return { members: capture.take(() => error, 1) };
  const chain = classesOf(error).slice(0, -2).slice(0, MAX_CLASSES) as ErrorClass[]; // without `Error` and `Object`
  const classes = chain.map(({ name }) => name);
  const foreign = chain.filter((type) => !KNOWN_CLASSES.includes(type)).length;
  const listing = listed.length && foreign ? listingOf(chain.slice(0, foreign), listed) : undefined;
  const { kept, lost } = capture.members(error, Object.getOwnPropertyNames(error).filter((key) => !IN_TEXT.includes(key)));
  const details: ErrorDetails = { classes, foreign, listing, name: printed(() => error.name), members: kept, lost: [] };
  const wrapped = lost.get('errors');
  if (bytes > MEMBER_BYTES && Array.isArray(wrapped) && wrapped.length <= MAX_WRAPPED && wrapped.every(isError)) {
    details.errors = wrapped.map((each) => wrap(each, storing, MEMBER_BYTES));
    lost.delete('errors');
  }
  for (const [key, value] of lost) {
    const isRecord = typeof value === 'object' && value !== null && !(Symbol.iterator in value) && !types.isDate(value);
    const part = isRecord ? capture.part(value) : undefined;
    if (!part) details.lost?.push(key);
    if (part) Object.defineProperty(kept, key, { value: part.kept, enumerable: true });
    if (part) details.partial = { ...details.partial, [key]: part.lost };
  }
  const cause = readProperty(error, 'cause');
  if (cause !== undefined && bytes > CAUSE_BYTES) details.cause = wrap(cause, storing, Math.max(CAUSE_BYTES, bytes * CAUSE_SHARE));
  else if (cause !== undefined) details.lost?.push('cause');
  return details;
}

function wrap(error: unknown, storing: Storing, bytes: number): WrappedError {
  return { text: Buffer.from(stepErrorText(error)).toString('utf8', 0, bytes), details: errorDetails(error, storing, bytes) };
}

/** Whether a read of `key` asks for something that was not stored. `await` and JSON probe any object for two names. */
export function isLost(kept: object, missing: Missing, key: string | symbol): key is string {
  return typeof key === 'string' && !(key in kept) && key !== 'then' && key !== 'toJSON' && (missing === true || missing.includes(key));
}

/** Returns the name of the error's class if that is the application's own, and neither it nor a base class is listed. */
export function unlistedClass(details: ErrorDetails = {}, listed: readonly ErrorClass[]): string | undefined {
  const { classes = [], foreign } = details;
  const hasListedBase = listed.some((type) => type === Error || (KNOWN_CLASSES.includes(type) && classes.includes(type.name, foreign)));
  return foreign && !hasListedBase && !listedClass(details, listed) ? classes[0] : undefined;
}

/** Returns the name of the class that the first run got for the error or its cause, if `listed` may no longer have it. */
export function changedClass(details: ErrorDetails | undefined, listed: readonly ErrorClass[]): string | undefined {
  const found = details && listedClass(details, listed);
  return typeof found === 'string' ? found : details?.cause && changedClass(details.cause.details, listed);
}

/** Version 0.3.0 stored no `foreign`, so the known classes are left out of a search by name. */
const listedClass = ({ classes = [], foreign, listing }: ErrorDetails, listed: readonly ErrorClass[]) =>
  findListed(classes.slice(0, foreign), listing, listing ? listed : listed.filter((type) => !KNOWN_CLASSES.includes(type)));

/** Returns an error like the original. Failures that version 0.2.0 stored have no `details`. */
export function replayedError(text: string | undefined, details: ErrorDetails | undefined, restoring: Restoring): unknown {
  const restore = (json: unknown) => fromJson(structuredClone(json), 'error');
  if (details && !details.classes) return details.members === undefined ? text : restore(details.members);
  const { listed, lostReads, guessClass } = restoring;
  const [, stored, code, message] = /^([^\s:]+)(?: \[(\w+)\])?:(?: |$)(.*)$/s.exec(text ?? '') ?? [];
  const { classes, foreign = 0, name = stored, members = {}, lost = [], partial = {}, cause, errors } = details ?? {};
  const losesCause = cause && !guessClass && unlistedClass(cause.details, listed) !== undefined;
  // In the text, a subclass that sets no name appears as `Error`, so that name does not identify a class.
  const names = classes ?? [stored === 'Error' ? '' : (stored ?? ''), 'OverwatchError'];
  const own = listedClass({ ...details, classes: names }, listed);
  const [type = Error] = typeof own === 'function' ? [own] : names.slice(foreign).flatMap((each) => KNOWN_CLASSES.filter((x) => x.name === each));
  // The properties of a `DOMException` work only on an object that its constructor has created.
  const error = type === DOMException || type.prototype instanceof DOMException ? new DOMException(message, name) : new Error(message ?? text);
  if (cause) Object.defineProperty(error, 'cause', { value: replayedError(cause.text, cause.details, restoring), writable: true, configurable: true });
  Object.setPrototypeOf(error, type.prototype); // its constructor may need arguments that were not stored
  if (name) Object.defineProperty(error, 'name', { value: name, writable: true, configurable: true });
  for (const [key, member] of Object.entries({ ...(code && { code }), ...(restore(members) as object) })) {
    const missing = Object.hasOwn(partial, key) ? partial[key] : undefined;
    const value = missing ? lostReads.ofMember(member as unknown as object, missing, key) : member;
    Object.defineProperty(error, key, { value, enumerable: true, writable: true, configurable: true });
  }
  if (errors) {
    const value = errors.map((each) => replayedError(each.text, each.details, restoring));
    Object.defineProperty(error, 'errors', { value, writable: true, configurable: true });
  }
  const watch = () => lostReads.ofError(error, losesCause ? [...lost, 'cause'] : lost);
  watch();
  if (classes?.length && (type.name !== classes[0] || (foreign > 0 && type !== own))) guessClass?.(error, classes, watch);
  return error;
}
