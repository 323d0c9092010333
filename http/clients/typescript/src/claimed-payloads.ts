// Decodes the response to a claim without parsing its payloads. They stay JSON text until their handler starts, because
// cloning a parsed payload for that thread or process costs more than parsing it.

import type { SyncReply } from './attempt';
import { decode } from './json';

const PAYLOAD = Buffer.from('"payload":');
const LENGTH = Buffer.from('"payload_bytes":');
const ATTEMPT_DEPTH = 3; // the response, its list of attempts, and one attempt
const SHORT_STRING_BYTES = 48; // a loop reads these in less time than a native search takes to start
const QUOTE = 0x22;
const ZERO = 0x30;
const BACKSLASH = 0x5c;
const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;
const BRACKET_AS_BRACE = 0x20;

/** Returns the index of the quote that ends the string which starts at `start`. */
function endOfString(bytes: Buffer, start: number): number {
  let at = start + 1;
  for (const limit = Math.min(at + SHORT_STRING_BYTES, bytes.length); at < limit; at++) {
    if (bytes[at] === QUOTE) return at;
    if (bytes[at] === BACKSLASH) at++;
  }
  for (let end = bytes.indexOf(QUOTE, at); end >= 0; end = bytes.indexOf(QUOTE, end + 1)) {
    let before = end - 1;
    while (bytes[before] === BACKSLASH) before--;
    if ((end - before) % 2) return end;
  }
  return bytes.length;
}

function isInFrontOf(text: Buffer, bytes: Buffer, end: number): boolean {
  for (let index = 1; index <= text.length; index++) if (bytes[end - index] !== text[text.length - index]) return false;
  return true;
}

/** Returns N if `"payload_bytes":N,` precedes the payload at `start`, and otherwise 0. */
function statedLength(bytes: Buffer, start: number): number {
  let length = 0;
  let end = start - PAYLOAD.length - 1;
  for (let scale = 1; ; scale *= 10, end--) {
    const digit = (bytes[end - 1] as number) - ZERO;
    if (!(digit >= 0 && digit <= 9)) return isInFrontOf(LENGTH, bytes, end) ? length : 0;
    length += digit * scale;
  }
}

export function decodeKeepingPayloads(bytes: Buffer): unknown {
  const payloads: string[] = [];
  let rest = '';
  let [copied, start, depth] = [0, -1, 0];
  for (let at = 0; at < bytes.length; at++) {
    const code = bytes[at] as number;
    if (code === QUOTE) {
      at = endOfString(bytes, at);
    } else if ((code | BRACKET_AS_BRACE) === OPEN_BRACE) {
      if (depth++ !== ATTEMPT_DEPTH || !isInFrontOf(PAYLOAD, bytes, at)) continue;
      start = at;
      at += Math.max(statedLength(bytes, start) - 2, 0); // the next byte closes the payload
    } else if ((code | BRACKET_AS_BRACE) === CLOSE_BRACE && --depth === ATTEMPT_DEPTH && start >= 0) {
      rest += bytes.toString('utf8', copied, start) + payloads.length;
      payloads.push(bytes.toString('utf8', start, at + 1));
      [copied, start] = [at + 1, -1];
    }
  }
  const reply = decode(rest + bytes.toString('utf8', copied)) as SyncReply;
  for (const attempt of payloads.length ? reply.attempts : []) {
    if (typeof attempt.payload === 'number') attempt.payload = payloads[attempt.payload] as string;
  }
  return reply;
}
