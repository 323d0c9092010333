// The first run of a lenient handler gets the original error, and may read any part of it. An error that does not fit the
// note of its step is therefore also stored in a mark. What even that lacks is `undefined` in a replay.

import { createHash } from 'node:crypto';
import type { ErrorClass } from '../context';
import { decode, encode } from '../json';
import { type ErrorDetails, errorDetails, isLost, type LostReads, type Missing } from '../step-failures';
import type { Journal } from '../step-journal';
import type { StepRecords } from '../step-records';

const NOTE_BYTES = 3000; // the node allows 4 KiB
const MARK_PREFIX = 'error ';
const MEMBER_BYTES = 64 << 10;
const MARK_BYTES = 192 << 10; // with the cause and the members of an `AggregateError`
const MAX_MARKS = 32; // of one task, whose results and marks share a limit of 64 MiB

function isComplete({ members, lost, partial, cause }: ErrorDetails): boolean {
  return members !== undefined && !lost?.length && !partial && (!cause || isComplete(cause.details));
}

/** A worker of version 0.4.0 would fail the task when its handler reads a property that these lists name. */
function withoutLists({ lost: _lost, partial: _partial, cause, ...details }: ErrorDetails): ErrorDetails {
  return { ...details, cause: cause && { text: cause.text, details: withoutLists(cause.details) } };
}

export class StoredErrors {
  /** The names of the task's marks, including those that are not written yet. */
  #marks: Set<string> | undefined;

  constructor(private readonly records: StepRecords) {}

  /** Returns what the step's note keeps. `journal` gets the mark; it is absent if no handler will see the error. */
  store(error: unknown, listed: readonly ErrorClass[], journal: Journal | undefined): ErrorDetails {
    const storing = { listed, exact: false };
    const details = errorDetails(error, storing);
    const note = withoutLists(details);
    if (!journal || isComplete(details)) return note;
    const { lost, partial } = details;
    if (Buffer.byteLength(encode(details)) <= NOTE_BYTES) note.omitted = { lost, partial };
    this.#marks ??= new Set(this.records.all().flatMap(({ kind, name }) => (kind === 'mark' && name.startsWith(MARK_PREFIX) ? name : [])));
    if (this.#marks.size >= MAX_MARKS) return note;
    const result = encode(errorDetails(error, storing, MEMBER_BYTES)); // as a string, it is never too deep for the node
    if (Buffer.byteLength(result) > MARK_BYTES) return note;
    const name = MARK_PREFIX + createHash('sha256').update(result).digest('base64url');
    this.#marks.add(name);
    journal.add({ kind: 'mark', name, result });
    return { ...note, mark: name };
  }

  /** Returns the most complete form of the error. The mark is missing if its attempt was stopped before the write. */
  load(note: ErrorDetails | undefined): ErrorDetails | undefined {
    const stored = note?.mark && this.records.get('mark', note.mark)?.result;
    return typeof stored === 'string' ? (decode(stored) as ErrorDetails) : note && { ...note, ...note.omitted };
  }
}

/** Reports reads from a prototype, so that `in`, `Object.keys` and `structuredClone` see only what is stored. */
export function reportLostReads(onRead: (path: string) => void): LostReads {
  const watch = (kept: object, missing: Missing, prefix: string): object => {
    const get = (target: object, key: string | symbol, receiver: unknown) => {
      if (isLost(target, missing, key)) onRead(prefix + key);
      return Reflect.get(target, key, receiver);
    };
    return Object.setPrototypeOf(kept, new Proxy(Object.create(Object.getPrototypeOf(kept)), { get }));
  };
  return {
    ofError: (error, missing) => void (missing.length && watch(error, missing, '')),
    ofMember: (kept, missing, name) => watch(kept, missing, `${name}.`),
  };
}
