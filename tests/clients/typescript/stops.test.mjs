// What an attempt that ends early leaves behind in its worker: the application's limiter, and a task in a drain.

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { App, TaskFailedError, Worker } from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';
import { converse } from './app.mjs';
import { aborted, collect, defer, PATIENT_NODE, PATIENT_WORKER, serve, stepsProtocol, until } from './support.mjs';

let node;
before(async () => {
  node = await LocalNode.start({ args: PATIENT_NODE });
  await stepsProtocol(node);
});
after(() => node.stop());

const createApp = (options) => new App({ url: node.url, timeout: '90s', onError() {}, ...options });

async function start(t, app, options) {
  const worker = new Worker(app, { ...PATIENT_WORKER, ...options });
  defer(t, () => worker.stop({ now: true }));
  await worker.start();
  return worker;
}

/** Runs two actions at a time, each after the one before it in its lane. `pending` counts those that have not ended. */
function limiter() {
  const lanes = [Promise.resolve(), Promise.resolve()];
  const limit = (action) => {
    limit.pending++;
    const result = lanes.shift().then(action);
    lanes.push(Promise.allSettled([result]).then(() => limit.pending--));
    return result;
  };
  return Object.assign(limit, { pending: 0 });
}

const limiterTests = () => {
  for (const ending of ['cancel', 'timeout', 'shutdown', 'failure']) {
    test(`is free after a ${ending}, even for its rollback hook`, async (t) => {
      const [app, limit, events] = [createApp(), limiter(), []];
      const call = (name) => async ({ signal }) => {
        events.push(name);
        if (ending !== 'failure') await aborted(signal);
        if (ending !== 'failure' || name === 'a') throw new Error('cut off');
      };
      const options = { timeout: ending === 'timeout' ? '1s' : '5m', rollback: () => limit(() => events.push('hook')) };
      const task = app.task(`limited-${ending}`, options, (ctx) =>
        Promise.all([...'abcdefgh'].map((name) => limit(() => ctx.step(name, call(name))))),
      );
      const worker = await start(t, app);
      const handle = await task.submit();
      if (ending === 'cancel' || ending === 'shutdown') await until(() => events.length === 2);
      if (ending === 'cancel') await handle.cancel();
      if (ending === 'shutdown') await worker.stop({ now: true });
      else await assert.rejects(handle.result(), TaskFailedError);
      if (ending !== 'timeout') await until(() => events.includes('hook')); // a timeout may come before the handler starts
      await until(() => limit.pending === 0);
      assert.ok(!events.includes('h'), 'a step has started after the end');
    });
  }

  test('gets a warning when a suspension has kept its places, and a handler without steps gets none', async (t) => {
    const [app, limit] = [createApp(), limiter()];
    const task = app.task('limited-backoff', (ctx) => {
      const send = (item) => ctx.step('send', assert.fail, { item, maxAttempts: 2, retry: { base: '1h' } });
      return Promise.race([aborted(ctx.signal), ...[1, 2].map((item) => limit(() => send(item)))]);
    });
    const plain = app.task('slow', (ctx) => aborted(ctx.signal));
    await start(t, app);
    const [slow, first] = [await plain.submit(), await task.submit()];
    await until(async () => (await first.info()).waitsFor?.startsWith('sleep'));
    const handle = await task.submit();
    const { message } = await until(async () => (await collect(handle.logs())).find(({ level }) => level === 'warning'));
    assert.match(message, /waited for 10 s outside of its durable calls; .* acquire it inside the step's function/);
    assert.deepEqual(await collect(slow.logs()), []);
  });

  test('a failure ends the steps of other branches but not their waits, and no rejection is unhandled', async (t) => {
    const app = createApp();
    const events = [];
    const task = app.task('branches', async (ctx) => {
      void ctx.waitForSignal('never').finally(() => events.push('wait'));
      const loop = async () => {
        for (let item = 0; ; item++) await ctx.step('poll', () => item, { item });
      };
      void loop().catch((error) => Promise.reject(events.push(`${error.message}: ${error.cause.message}`) && error));
      await ctx.step('charge', () => Promise.reject(new Error('declined')));
    });
    await start(t, app);
    await assert.rejects((await task.submit()).result(), /declined/);
    await until(() => events.length);
    assert.deepEqual(events, ['the attempt has already failed: declined']);
  });
};

const drainTests = () => {
  for (const type of ['agent', 'isolated-agent']) {
    test(`releases an ${type} between two steps, without a failure or its rollback hook`, async (t) => {
      const calls = [];
      const model = await serve(t, ({ url }, response) => {
        calls.push(`ask(${url.slice(1)})`);
        setTimeout(() => response.end(), 100); // so that the task does not reach its limit of steps
      });
      const events = [];
      const app = createApp();
      app.use((_, next) => next().catch((error) => Promise.reject(events.push(error.name) && error)));
      const task = app.task(type, { process: type !== 'agent', rollback: () => events.push('hook') }, converse);
      const worker = await start(t, app, { drainTimeout: '20s', module: 'app.mjs' });
      const handle = await task.submit({ model: model.url });
      await until(() => calls.length);
      await worker.stop();
      assert.equal((await handle.info()).status, 'queued');
      assert.deepEqual((await collect(handle.steps())).map(({ name, status }) => status === 'completed' && name), calls);
      assert.deepEqual(events, type === 'agent' ? ['SuspendedError'] : []);
      await start(t, app, { module: 'app.mjs' });
      await handle.result();
    });
  }

  for (const ending of ['return', 'continue']) {
    test(`begins no step that is longer than the rest of the drain, and does not lose it to a ${ending}`, async (t) => {
      const app = createApp();
      const mails = [];
      let stopped;
      const task = app.task(`unawaited-${ending}`, async (ctx, { isOver }) => {
        if (isOver) return;
        await ctx.step('long', async () => {
          await sleep(10_000);
          stopped = worker.stop();
          await sleep(2000);
        });
        void ctx.step('mail', () => mails.push(ctx.attempt));
        if (ending === 'continue') await ctx.continueAsNew({ isOver: true });
      });
      const worker = await start(t, app, { drainTimeout: '10s' });
      const handle = await task.submit();
      await until(() => stopped !== undefined);
      await start(t, app);
      await handle.result();
      assert.deepEqual(mails, [2]);
    });
  }

  test('goes on with the steps of a task while there is time', async (t) => {
    const app = createApp();
    let stopped;
    const task = app.task('short', async (ctx) => {
      stopped = worker.stop();
      for (let item = 0; item < 20; item++) await ctx.step('quick', () => item, { item });
    });
    const worker = await start(t, app, { drainTimeout: '5m' });
    await (await task.submit()).result({ timeout: '90s' });
    await stopped;
  });
};

// Both wait for timers of the library, so they run at the same time.
describe('stops', { concurrency: true }, () => {
  describe('a limiter around steps', { concurrency: true }, limiterTests);
  describe('a draining worker', { concurrency: true }, drainTests);
});
