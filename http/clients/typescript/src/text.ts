// Prepares diagnostics so that a node always accepts them.

import { inspect } from 'node:util';
import { encode } from './json';
import { isError } from './realms';
import type { LogLevel } from './types';

const MESSAGE_BYTES = 4096; // of an error message, a log entry, or an entry's data
const DATA_DEPTH = 16;
const LEVELS = ['debug', 'info', 'warning', 'error'];

/** Yields pieces of at most 4,096 bytes. Lone surrogates become U+FFFD. */
function* split(text: string): Generator<string> {
  const bytes = Buffer.from(text);
  let start = 0;
  do {
    let end = Math.min(start + MESSAGE_BYTES, bytes.length);
    while (((bytes[end] ?? 0) & 0xc0) === 0x80) end--; // inside a character
    yield bytes.toString('utf8', start, end);
    start = end;
  } while (start < bytes.length);
}

/** Returns a text about a thrown value, whose getters and `toString` are the application's code and may throw too. */
export function printed(print: () => unknown, fallback = 'a value that cannot be printed'): string {
  try {
    return String(print());
  } catch {
    return fallback;
  }
}

export function shorten(text: string): string {
  return split(text).next().value;
}

function isShallow(value: unknown, depth: number): boolean {
  if (value === null || typeof value !== 'object') return true;
  return depth > 0 && Object.values(value).every((member) => isShallow(member, depth - 1));
}

function encodeData(data: unknown): string | undefined {
  if (isError(data)) return undefined; // JSON would lose its message and stack
  try {
    const json = encode(data);
    const fits = Buffer.byteLength(json) <= MESSAGE_BYTES && isShallow(JSON.parse(json), DATA_DEPTH);
    return fits && !/\\ud[89a-f]/.test(json) ? json : undefined; // only a lone surrogate is escaped
  } catch {
    return undefined;
  }
}

/** Returns the JSON entries of one log line. All but the last are marked as continued. */
export function logEntries(message: unknown, level: LogLevel, data?: unknown): string[] {
  if (!LEVELS.includes(level)) throw new TypeError(`level is ${inspect(level)}; use one of ${LEVELS.join(', ')}`);
  const json = data === undefined ? undefined : encodeData(data);
  let text = typeof message === 'string' ? message : inspect(message);
  if (data !== undefined && json === undefined) {
    text += ` ${inspect(data, { depth: DATA_DEPTH, maxArrayLength: null, maxStringLength: null })}`;
  }
  return [...split(text)].map((piece, index, pieces) => {
    const extra = index < pieces.length - 1 ? '{"continued":true}' : json;
    return `{"level":"${level}","message":${JSON.stringify(piece)}${extra ? `,"data":${extra}` : ''}}`;
  });
}
