// Workers with many task types, and the bound on all of their attempts.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { App, Worker } from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';
import { defer, PATIENT_NODE, PATIENT_WORKER, proxy, until } from './support.mjs';

const ONCE = { maxAttempts: 1 };
const range = (count) => [...Array(count).keys()];
const results = async (submits) => Promise.all((await Promise.all(submits)).map((handle) => handle.result({ timeout: '120s' })));
const syncs = ({ served }) => served.filter(({ url }) => url.endsWith('/sync')).map(({ body }) => JSON.parse(body));
const countHeartbeats = (front) => syncs(front).filter(({ heartbeat }) => heartbeat).length;
/** Resolves when the worker has sent a heartbeat that it began after this call, so it has acted on all before. */
const heartbeats = (front, count = countHeartbeats(front) + 2) => until(() => countHeartbeats(front) >= count);
const hasReleased = (front, { id }) => syncs(front).some(({ finish = [] }) => finish.some((x) => x.id === id && x.status === 'released'));

let node;
before(async () => {
  node = await LocalNode.start({ args: PATIENT_NODE });
});
after(() => node.stop());

/** Defines the task types `PREFIX-0` and so on. `handler` gets the number of its type. */
async function define(t, prefix, count, handler) {
  const front = await proxy(t, node.url);
  const app = new App({ url: front.url, timeout: '120s' });
  const tasks = range(count).map((index) => app.task(`${prefix}-${index}`, ONCE, () => handler(index)));
  const start = async (options) => {
    const worker = new Worker(app, { ...PATIENT_WORKER, ...options });
    defer(t, () => worker.stop({ now: true }));
    await worker.start();
  };
  return { front, app, tasks, start };
}

/** Handlers that run until the test ends them, in the order of their starts. */
function manual() {
  const started = [];
  const handler = (type) => new Promise((end) => started.push({ type, end }));
  return { started, handler, nth: (index) => until(() => started[index]) };
}

describe('concurrency', { concurrency: 8 }, () => {
  for (const [concurrency, isHidden] of [[1], [5], [5, true]]) {
    test(`${concurrency} bounds the attempts of 20 types${isHidden ? ' without the bound at the node' : ''}, and none fails for lack of a slot`, async (t) => {
      let [running, most] = [0, 0];
      const { front, tasks, start } = await define(t, `bound-${concurrency}-${Boolean(isHidden)}`, 20, async (type) => {
        most = Math.max(most, ++running);
        await until(() => most >= concurrency);
        await sleep(5);
        running--;
        return type;
      });
      const submits = range(60).map((index) => tasks[index % 20].submit());
      const handles = await Promise.all(submits);
      front.hidesConcurrency = isHidden;
      await start({ concurrency });
      assert.deepEqual(await results(submits), range(60).map((index) => index % 20));
      assert.equal(most, concurrency);
      if (!isHidden) assert.ok(!handles.some((handle) => hasReleased(front, handle)));
    });
  }

  test('one type can use all of it, unless it has fewer slots', async (t) => {
    const { started, handler, nth } = manual();
    const { app, front, tasks, start } = await define(t, 'wide', 2, handler);
    const narrow = app.task('narrow', { slots: 2 }, () => handler('narrow'));
    await Promise.all(range(5).map(() => narrow.submit()));
    await start({ concurrency: 16 });
    await nth(1);
    await Promise.all(range(20).map(() => tasks[0].submit()));
    await nth(15);
    await heartbeats(front);
    assert.deepEqual(started.map(({ type }) => type), ['narrow', 'narrow', ...Array(14).fill(0)]);
  });

  test('a critical task of an idle type stays queued while the worker is full, and takes the next free slot', async (t) => {
    const { handler, nth } = manual();
    const { app, front, tasks, start } = await define(t, 'chore', 100, handler);
    const urgent = app.task('urgent', { priority: 'critical' }, () => handler('urgent'));
    await Promise.all(range(10).map(() => tasks[0].submit()));
    await start({ concurrency: 1 });
    const first = await nth(0);
    const waiting = await urgent.submit();
    await heartbeats(front);
    assert.equal((await waiting.info()).attempt, 0);
    first.end();
    assert.equal((await nth(1)).type, 'urgent');
  });

  test('a task of another type does not wait for an older backlog', async (t) => {
    const { started, handler, nth } = manual();
    const { tasks, start } = await define(t, 'behind', 2, handler);
    await Promise.all(range(20).map(() => tasks[0].submit()));
    await start({ concurrency: 1 });
    await nth(0);
    await tasks[1].submit();
    for (const index of range(2)) {
      started[index].end();
      await nth(index + 1);
    }
    assert.deepEqual(started.map(({ type }) => type), [0, 0, 1]);
  });

  test('prefetched attempts of one type leave the other slots to other types', async (t) => {
    const { started, handler, nth } = manual();
    const { app, tasks, start } = await define(t, 'beside', 1, handler);
    const single = app.task('single', { slots: 1 }, () => handler('single'));
    await Promise.all(range(20).map(() => single.submit()));
    await start({ concurrency: 2, prefetch: 8 });
    await nth(0);
    const other = await tasks[0].submit();
    await nth(1);
    assert.deepEqual([started.map(({ type }) => type), (await other.info()).attempt], [['single', 0], 1]);
  });

  test('without the bound at the node, types with a backlog take turns, and one that was idle joins them', async (t) => {
    const { started, handler, nth } = manual();
    const { front, tasks, start } = await define(t, 'turns', 3, handler);
    front.hidesConcurrency = true;
    const handles = await Promise.all(range(40).map((index) => tasks[index % 2].submit()));
    await start({ concurrency: 1 });
    await until(() => handles.some((handle) => hasReleased(front, handle)));
    await tasks[2].submit();
    for (let index = 0; new Set(started.map(({ type }) => type)).size < 3; index++) {
      assert.ok(index < 15, `the order is ${started.map(({ type }) => type)}`);
      started[index].end();
      await nth(index + 1);
      await sleep(100);
    }
  });

  test('without the bound at the node, a full worker leaves new tasks to the others', async (t) => {
    const { handler, nth } = manual();
    const { front, tasks, start } = await define(t, 'full', 2, handler);
    front.hidesConcurrency = true;
    await start({ concurrency: 1 });
    await tasks[0].submit();
    const first = await nth(0);
    await until(() => syncs(front).some(({ withdraw }) => withdraw));
    const waiting = await tasks[1].submit();
    await heartbeats(front);
    assert.equal((await waiting.info()).attempt, 0);
    first.end();
    assert.equal((await nth(1)).type, 1);
  });

  test('without the bound at the node, a type whose starts use up a rate does not starve behind long tasks', async (t) => {
    const { started, handler, nth } = manual();
    const { app, front, tasks, start } = await define(t, 'long', 1, handler);
    front.hidesConcurrency = true;
    const limited = app.task('limited', { rate: { key: 'limited', limit: 1, per: '2500ms' } }, () => handler('limited'));
    await Promise.all(range(20).map(() => tasks[0].submit()));
    await start({ concurrency: 1 });
    await nth(0);
    await limited.submit();
    for (let index = 0; started[index].type !== 'limited'; index++) {
      assert.ok(index < 12, 'it starves');
      await sleep(1300);
      started[index].end();
      await nth(index + 1);
    }
  });

  test('the option and its flag are validated', async (t) => {
    const { app } = await define(t, 'invalid', 1001, () => {});
    for (const concurrency of [0, 1.5, '2', 10_001]) {
      assert.throws(() => new Worker(app, { concurrency }), /concurrency is .*; give an integer from 1 to 10000/);
    }
    assert.throws(() => new Worker(app), /1001 task types and the limit is 1000; divide them/);
    writeFileSync('flag.mjs', "import { App } from '@overwatch/client'; export const app = new App({ url: 'http://127.0.0.1:1' });");
    const run = promisify(execFile)('node_modules/.bin/overwatch-worker', ['flag.mjs', '--concurrency', '0']);
    await assert.rejects(run, { code: 2, stderr: /concurrency is 0/ });
  });
});

describe('many task types', () => {
  for (const concurrency of [undefined, 4]) {
    test(`a worker with ${concurrency ? 'a' : 'no'} concurrency serves 1,000, and a task renews the claims of few`, async (t) => {
      const { front, tasks, start } = await define(t, 'many', 1000, (type) => type);
      await start({ concurrency });
      const sample = range(50).map((index) => index * 20 + 19);
      assert.deepEqual(await results(sample.map((type) => tasks[type].submit())), sample);
      for (const _ of range(20)) await results([tasks[0].submit()]);
      const ownClaims = syncs(front).filter(({ claim }) => claim?.['many-0']).map(({ claim }) => Object.keys(claim).length);
      assert.ok(Math.max(...ownClaims) <= 64, `the claims had ${ownClaims} types`);
    });
  }

  test('claims that have split into many requests are joined again', async (t) => {
    const { front, tasks, start } = await define(t, 'split', 60, () => {});
    await start({ slots: 1, lease: '6s' });
    for (const task of tasks) await results([task.submit()]);
    const withdrawal = await until(() => syncs(front).findIndex(({ withdraw }) => withdraw) + 1);
    await until(() => syncs(front).slice(withdrawal).some(({ claim = {} }) => Object.keys(claim).length > 32));
  });
});
