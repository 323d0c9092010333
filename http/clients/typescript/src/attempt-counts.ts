// Reads the failures and the limit of a task from a node whose claims lack them. They are plain properties of `ctx`, so
// another thread sends the request while this one waits. A handler that does not use them causes no request.

import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker as Thread } from 'node:worker_threads';
import type { Context } from './context';
import { OverwatchError } from './errors';
import { countsThreadFile } from './own-files';
import type { Settings } from './transport';

const READ_MS = 10_000;
const START_MS = 20_000; // for the thread

export type AttemptCounts = Pick<Context, 'failedAttempts' | 'maxAttempts'>;

/** The thread responds at `port`, and then sets `done`. */
export interface CountsRequest {
  taskId: string;
  port: MessagePort;
  done: Int32Array;
}

export type CountsReply = AttemptCounts | { error: string };

export class CountsReader {
  #thread: Thread | undefined;

  constructor(private readonly settings: Settings) {}

  readonly read = (taskId: string): AttemptCounts => {
    this.#thread ??= new Thread(countsThreadFile(), { workerData: { ...this.settings, timeoutMs: READ_MS }, execArgv: [] });
    this.#thread.unref();
    const { port1, port2 } = new MessageChannel();
    const done = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
    this.#thread.postMessage({ taskId, port: port2, done } satisfies CountsRequest, [port2]);
    Atomics.wait(done, 0, 0, START_MS + READ_MS);
    const reply: CountsReply = receiveMessageOnPort(port1)?.message ?? { error: 'no response' };
    port1.close();
    if (!('error' in reply)) return reply;
    const fix = 'upgrade every node to 0.7.0, or give the worker a key that can read tasks';
    throw new OverwatchError(`ctx.failedAttempts and ctx.maxAttempts could not read task ${taskId}: ${reply.error}; ${fix}`);
  };

  close(): void {
    void this.#thread?.terminate();
    this.#thread = undefined;
  }
}
