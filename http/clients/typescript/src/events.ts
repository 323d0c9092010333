// Reads the server-sent event stream, and resumes it at any node from the last cursor.

import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { UnavailableError } from './errors';
import { fromApi, withQuery } from './fields';
import { decode } from './json';
import { Outage } from './outage';
import { forwardAbort } from './sync';
import type { Transport } from './transport';
import type { EventOptions, OverwatchEvent } from './types';

const SILENCE_MS = 40_000; // a node sends a heartbeat after 15 s without events
const RECONNECT_MS = 250;

/** Resolves once the stream's start position is fixed. It reads on demand, so a slow consumer needs no buffer. */
export async function openEvents(
  transport: Transport,
  options: EventOptions,
  { onError, onWarning }: { onError(error: unknown): void; onWarning(message: string): void },
): Promise<AsyncIterableIterator<OverwatchEvent>> {
  const closed = new AbortController();
  const { signal } = closed;

  /** Yields `undefined` first, when the position is known. */
  async function* read(): AsyncGenerator<OverwatchEvent | undefined> {
    const unlink = forwardAbort(options.signal, closed);
    let cursor = options.after;
    let started = false;
    const outage = new Outage();
    try {
      while (!signal.aborted) {
        const path = withQuery('/events', { kinds: options.kinds, task: options.taskId, from: cursor });
        try {
          for await (const { id, data } of messages(transport, path, signal)) {
            outage.end();
            cursor = id || cursor;
            if (!started && cursor) {
              started = true;
              yield undefined;
            }
            // An error message has no id; the node ends the stream after it.
            if (id && data && !signal.aborted) yield fromApi<OverwatchEvent>(decode(data));
          }
          transport.tryNextAddress();
        } catch (error) {
          if (signal.aborted) return;
          if (!started || !(error instanceof UnavailableError)) throw error;
          if (outage.noteFailure()) onError(error);
          else onWarning(`the event stream is interrupted; retrying: ${error.message}`);
        }
        if (!signal.aborted) await sleep(RECONNECT_MS);
      }
    } finally {
      unlink();
    }
  }

  const events = read();
  await events.next();
  const iterator: AsyncIterableIterator<OverwatchEvent> = {
    next: () => events.next() as Promise<IteratorResult<OverwatchEvent>>,
    async return() {
      closed.abort(); // also ends a `next` that is waiting
      await events.return(undefined);
      return { done: true, value: undefined };
    },
    [Symbol.asyncIterator]: () => iterator,
  };
  return iterator;
}

/** Yields an empty message when it is connected, then the messages of that connection until it ends. */
async function* messages(
  transport: Transport,
  path: string,
  signal: AbortSignal,
): AsyncGenerator<{ id?: string; data?: string }> {
  const { body: response } = await transport.request<Readable>('GET', path, { stream: true, signal });
  const chunks: AsyncIterator<string> = response[Symbol.asyncIterator]();
  try {
    yield {};
    let partial = '';
    for (;;) {
      const timer = setTimeout(() => response.destroy(), SILENCE_MS);
      const chunk = await chunks.next().catch(() => undefined);
      clearTimeout(timer);
      if (!chunk || chunk.done) return;
      const complete = (partial + chunk.value).split('\n\n');
      partial = complete.pop() ?? '';
      for (const message of complete) {
        const lines = message.split('\n');
        const field = (prefix: string) => lines.find((line) => line.startsWith(prefix))?.slice(prefix.length);
        yield { id: field('id: '), data: field('data: ') };
      }
    }
  } finally {
    response.destroy();
  }
}
