// Decodes the response to a claim without parsing its payloads. They stay JSON text until they reach the thread or
// process that runs the handler, because cloning a parsed payload for it costs more than parsing it.

import type { SyncReply } from './attempt';
import { decode } from './json';

const MEMBER = '"payload":';
const ATTEMPT_DEPTH = 3; // the response, its list of attempts, and one attempt
const [QUOTE, BACKSLASH, OPEN_BRACE, CLOSE_BRACE] = [0x22, 0x5c, 0x7b, 0x7d];
const BRACKET_AS_BRACE = 0x20;

/** Returns the index of the quote that ends the string which starts at `start`. */
function endOfString(text: string, start: number): number {
  for (let end = text.indexOf('"', start + 1); end >= 0; end = text.indexOf('"', end + 1)) {
    let before = end - 1;
    while (text.charCodeAt(before) === BACKSLASH) before--;
    if ((end - before) % 2) return end;
  }
  return text.length;
}

export function decodeKeepingPayloads(text: string): unknown {
  const payloads: string[] = [];
  let rest = '';
  let [copied, start, depth] = [0, -1, 0];
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) {
      at = endOfString(text, at);
    } else if ((code | BRACKET_AS_BRACE) === OPEN_BRACE) {
      if (depth++ === ATTEMPT_DEPTH && text.startsWith(MEMBER, at - MEMBER.length)) start = at;
    } else if ((code | BRACKET_AS_BRACE) === CLOSE_BRACE && --depth === ATTEMPT_DEPTH && start >= 0) {
      rest += text.slice(copied, start) + payloads.length;
      payloads.push(text.slice(start, at + 1));
      [copied, start] = [at + 1, -1];
    }
  }
  const reply = decode(rest + text.slice(copied)) as SyncReply;
  for (const attempt of payloads.length ? reply.attempts : []) {
    if (typeof attempt.payload === 'number') attempt.payload = payloads[attempt.payload] as string;
  }
  return reply;
}
