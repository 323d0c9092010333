// The application of the tests that need a worker process or child processes.

import { execSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { App } from '@overwatch/client';

export const app = new App();

const blockThread = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);

function blockUntilStopped(ctx) {
  ctx.progress(50, 'blocking');
  for (;;) {
    ctx.signal.throwIfAborted();
    blockThread();
  }
}

app.task('blocks', blockUntilStopped);
app.task('queued-behind', (ctx, { blocks }) => (blocks ? blockUntilStopped(ctx) : 'quick'));

// Reading `ctx.signal` takes the worker's waiting messages, which include new attempts.
let readingSignal = false;

app.task('leftover', (ctx) => {
  setInterval(() => {
    blockThread();
    readingSignal = true;
    ctx.signal.throwIfAborted();
    readingSignal = false;
  });
  return readingSignal ? 'started inside other code' : 'started alone';
});

app.task('drains', async (ctx, { file }) => {
  ctx.progress(1, 'waiting');
  while (!existsSync(file)) await sleep(20, undefined, { signal: ctx.signal });
  return 'drained';
});

async function misbehave(ctx, { how, value }) {
  ctx.progress(1, String(process.pid));
  if (how === 'hang') execSync('sleep 600');
  if (how === 'throw') throw new RangeError('thrown in a child');
  if (how === 'exit') process.exit(3);
  if (how === 'throw later') setImmediate(() => JSON.parse('{'));
  if (how) await once(ctx.signal, 'abort');
  return { pid: process.pid, value };
}

app.task('isolated', { process: true, slots: 1 }, misbehave);
app.task('orphaned', { process: true }, misbehave);

/** Calls a model until another worker has the task. */
export async function converse(ctx, { model }) {
  for (let item = 0; ctx.attempt === 1; item++) await ctx.step('ask', ({ signal }) => fetch(`${model}/${item}`, { signal }).then((x) => x.text()), { item });
}

app.task('isolated-agent', { process: true }, converse);

app.task('isolated-steps', { process: true, slots: 1 }, async (ctx) => {
  const pid = await ctx.step('pid', () => process.pid);
  return [pid, await ctx.waitForSignal('go')];
});

/** Returns once the test lets it, whatever has been stopped meanwhile. */
app.task('isolated-invoice', { process: true }, (_, { gate }) => fetch(gate).then((response) => response.text()));

app.task('isolated-counts', { process: true }, (ctx) => [ctx.failedAttempts, ctx.maxAttempts]);

app.task('crashes', () => new Promise(() => setImmediate(() => JSON.parse('{'))));
