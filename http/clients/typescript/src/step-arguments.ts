// Tells whether a child has the same type and payload as when it was submitted.

import { isDeepStrictEqual } from 'node:util';
import { digest } from './ids';
import { decode, encode } from './json';
import type { Note } from './step-records';
import type { TaskSpec } from './types';
import { fromJson, isCodecValue, isOpaque, toJson } from './values';

const VARYING_BYTES = 3000; // they fit the 4 KiB of a note

/** The part of a child's note that describes its arguments. */
export type Arguments = Required<Pick<Note, 'args'>> & Pick<Note, 'varying'>;

/** Sorts the keys of objects. With `removed`, it moves the values of varying codecs there. */
function normalize(value: unknown, removed?: unknown[]): unknown {
  if (Array.isArray(value)) return value.map((member) => normalize(member, removed));
  if (value === null || typeof value !== 'object') return value;
  if (removed && isCodecValue(value) && varies(value)) return removed.push(value);
  const members = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(members.map(([key, member]) => [key, normalize(member, removed)]));
}

/** Whether the codec gives one value another form each time, as a cipher does. */
function varies(json: object): boolean {
  try {
    return encode(toJson(fromJson(json, 'payload'), 'payload')) !== encode(json);
  } catch {
    return false; // this program can only encode it
  }
}

export function argumentsOf({ taskType, payload = {} }: TaskSpec): Arguments {
  const json = decode(encode(toJson(payload ?? {}, 'payload')));
  const values: unknown[] = [];
  const rest = digest(`${taskType} ${encode(normalize(json, values))}`);
  if (!values.length) return { args: rest };
  const args = digest(`${taskType} ${encode(normalize(json))}`);
  return Buffer.byteLength(encode(values)) <= VARYING_BYTES ? { args, varying: { rest, values } } : { args };
}

/** A record of version 0.2.0 has no note, and matches any arguments. */
export function areSame(stored: Note | undefined, { args, varying }: Arguments): boolean {
  if ((stored?.args ?? args) === args) return true;
  if (!varying || stored?.varying?.rest !== varying.rest) return false;
  const [before, now] = [stored.varying.values, varying.values].map((values) => fromJson(values, 'payload') as unknown[]);
  return !now?.some(isOpaque) && isDeepStrictEqual(before, now);
}
