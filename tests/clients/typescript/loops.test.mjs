// A worker keeps a waiting handler alive, so that a loop over children does not replay its history at every wake-up.

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { App, Worker } from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';
import { collect, defer, lenientProxy, PATIENT_NODE, PATIENT_WORKER, proxy, stepsProtocol, until } from './support.mjs';

const PAGES = 60;
const suspended = (handle, reason) => until(async () => (await handle.info()).waitsFor === reason);

describe('handlers that are kept alive', { concurrency: true }, () => {
  let node;
  before(async () => {
    node = await LocalNode.start({ args: PATIENT_NODE });
    await stepsProtocol(node);
  });
  after(() => node.stop());

  const createApp = (options) => new App({ url: node.url, timeout: '90s', ...options });

  async function start(t, app) {
    const worker = new Worker(app, PATIENT_WORKER);
    defer(t, () => worker.stop({ now: true }));
    await worker.start();
  }

  for (const [strict, workers] of [[true, 1], [true, 3], [false, 3]]) {
    test(`a ${strict ? 'strict' : 'lenient'} loop over children on ${workers} workers is replayed only while it is short`, async (t) => {
      const link = await (strict ? proxy : lenientProxy)(t, node.url);
      const app = createApp({ url: link.url });
      const page = app.task(`page-${strict}-${workers}`, (_, { index }) => index);
      const effects = [];
      let lateReplays = 0;
      const pages = app.task(`pages-${strict}-${workers}`, async (ctx) => {
        if (effects.length > PAGES / 3) lateReplays++;
        let sum = 0;
        for (let index = 0; index < PAGES; index++) {
          const options = strict ? { item: index } : {};
          sum += await ctx.call('page', page.spec({ index }), options);
          await ctx.step('note', () => effects.push(index), options);
          ctx.log(`page ${index}`);
        }
        return sum;
      });
      for (let count = 0; count < workers; count++) await start(t, app);
      const handle = await pages.submit();
      const all = Array.from({ length: PAGES }, (_, index) => index);
      assert.equal(await handle.result(), (PAGES * (PAGES - 1)) / 2);
      assert.deepEqual(effects, all);
      assert.ok(lateReplays < workers, `${lateReplays} replays`); // a worker may get its first attempt late
      const isFullRead = ({ id, after }) => id === handle.id && after === 0;
      assert.ok(link.served.filter(({ url, body }) => url.endsWith('/steps') && JSON.parse(body).attempts.some(isFullRead)).length < PAGES / 2);
      assert.deepEqual(new Set((await collect(handle.logs())).map(({ message }) => message)), new Set(all.map((index) => `page ${index}`)));
    });
  }

  test('a loop over waitForFirst is not replayed', async (t) => {
    const app = createApp();
    const echo = app.task('echo', (_, { round }) => sleep(50, round));
    let starts = 0;
    const task = app.task('rounds', { keepAlive: true }, async (ctx) => {
      starts++;
      const winners = [];
      for (let round = 0; round < 9; round++) {
        const children = round % 3 === 1 ? [await ctx.submit('echo', echo.spec({ round }), { item: round })] : [];
        const { kind, value } = await ctx.waitForFirst('next', { signals: ['go'], children, timeout: round % 3 ? '1h' : '150ms', item: round });
        winners.push(value ?? kind);
        await ctx.step('note', () => rounds.push(round), { item: round });
      }
      return winners;
    });
    const rounds = [];
    await start(t, app);
    const handle = await task.submit();
    for (const round of [2, 5, 8]) {
      await until(() => rounds.length === round);
      await suspended(handle, 'signal:go');
      await handle.signal('go', round);
    }
    assert.deepEqual([await handle.result(), starts], [['timeout', 1, 2, 'timeout', 4, 5, 'timeout', 7, 8], 1]);
  });

  test('middleware sees every attempt, and rules out a kept handler unless the task asks for it', async (t) => {
    const app = createApp();
    const attempts = [];
    app.use((ctx, next) => attempts.push(ctx.attempt) && next());
    let starts = 0;
    const handler = async (ctx) => {
      starts++;
      for (let item = 0; item < 40; item++) await ctx.step('fill', () => {}, { item });
      await ctx.sleep('pause', '300ms');
      return ctx.attempt;
    };
    const [replayed, kept] = [app.task('replayed', handler), app.task('kept', { keepAlive: true }, handler)];
    await start(t, app);
    assert.deepEqual([await (await replayed.submit()).result(), starts], [2, 2]);
    assert.deepEqual([await (await kept.submit()).result(), starts], [2, 3]);
    assert.deepEqual(attempts, [1, 2, 1, 2]);
  });

  test('a handler that declines to be kept alive is replayed at every wake-up', async (t) => {
    const app = createApp();
    let starts = 0;
    const task = app.task('declines', { keepAlive: false }, async (ctx) => {
      starts++;
      for (let item = 0; item < 40; item++) await ctx.step('fill', () => {}, { item });
      await ctx.sleep('pause', '300ms');
    });
    await start(t, app);
    await (await task.submit()).result();
    assert.equal(starts, 2);
  });

  test('a handler that makes a call between two attempts is replayed', async (t) => {
    const app = createApp();
    let release;
    const released = new Promise((resolve) => {
      release = resolve;
    });
    const task = app.task('restless', { keepAlive: true }, (ctx) =>
      Promise.all([ctx.waitForSignal('go'), released.then(() => ctx.step('late', () => 'ran'))]),
    );
    await start(t, app);
    const handle = await task.submit();
    await suspended(handle, 'signal:go');
    release();
    await handle.signal('go', 1);
    assert.deepEqual(await handle.result(), [1, 'ran']);
  });

  test('a handler that is older than the timeout of an attempt is replayed', async (t) => {
    const app = createApp();
    let starts = 0;
    const task = app.task('aged', { keepAlive: true, timeout: '3s' }, (ctx) => ++starts && ctx.sleep('pause', '3100ms'));
    await start(t, app);
    await (await task.submit()).result();
    assert.equal(starts, 2);
  });

  test('a kept handler is stopped and undone like any other', async (t) => {
    const app = createApp();
    const undone = [];
    let isWorking = false;
    const task = app.task('cancelled', { keepAlive: true }, async (ctx) => {
      await ctx.step('charge', () => 5, { undo: (cents) => undone.push(cents) });
      await ctx.sleep('pause', '200ms');
      await ctx.step('work', ({ signal }) => {
        isWorking = true;
        return sleep(90_000, undefined, { signal });
      });
    });
    await start(t, app);
    const handle = await task.submit();
    await until(() => isWorking);
    await handle.cancel();
    assert.deepEqual([await handle.waitForRollback(), undone], ['done', [5]]);
  });
});
