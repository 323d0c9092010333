// Runs the code in the BullMQ tables of docs/migrating.md. Each test asserts what BullMQ documents for the left column.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { compileFunction } from 'node:vm';
import overwatch from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';
import { collect, defer, PATIENT_NODE, PATIENT_WORKER, until } from './support.mjs';

const { App, NotFoundError, TaskCancelledError, Worker } = overwatch;
const ROWS = readFileSync('migrating.md', 'utf8').split('\n');

let node;
before(async () => {
  node = await LocalNode.start({ args: PATIENT_NODE });
});
after(() => node.stop());

/** Returns the first code in the right column of the row that starts with `start`. */
function codeOf(start) {
  const rows = ROWS.filter((row) => row.startsWith(`| ${start}`));
  assert.equal(rows.length, 1, `the rows that start with ${start}`);
  return /`(.+?)`/.exec(rows[0].split(' | ')[1])[1];
}

const evaluate = (code, names) => compileFunction(`return (async () => { ${code} })()`, Object.keys(names))(...Object.values(names));
const optionsOf = (start) => evaluate(`return { ${codeOf(start)} }`, { key: 'page-7', jobId: 'page-7' });
const statusOf = async (handle) => (await handle.info()).status;

let queues = 0;

/** A task type of its own, in place of the guide's `mail`. `runs` has the `n` of each attempt. Its worker starts with `work()`. */
function queue(t, handler = () => {}) {
  const app = new App({ url: node.url, timeout: '90s', onError() {}, onWarning() {} });
  const runs = [];
  const mail = app.task(`mail-${++queues}`, (ctx, payload) => {
    runs.push(payload.n);
    return handler(ctx, payload);
  });
  const worker = new Worker(app, PATIENT_WORKER);
  defer(t, () => worker.stop({ now: true }));
  const call = (start, names) => evaluate(`return ${codeOf(start).replaceAll("'mail", `'${mail.taskType}`)}`, { app, ...names });
  return { app, mail, runs, call, work: () => worker.start() };
}

describe('identity', { concurrency: true }, () => {
  for (const row of ['`jobId` with', '`deduplication: { id: key }`']) {
    test(`${row} ignores a job while another waits, and none after its end`, async (t) => {
      const { mail, runs, work } = queue(t, (_, { n }) => assert.notEqual(n, 3));
      const options = await optionsOf(row);
      const [first, second] = [await mail.submit({ n: 1 }, options), await mail.submit({ n: 2 }, options)];
      assert.equal(second.id, first.id);
      assert.notEqual((await queue(t).mail.submit({}, options)).id, first.id, 'the key applies to one queue');
      await work();
      await first.result();
      await assert.rejects((await mail.submit({ n: 3 }, options)).result());
      await (await mail.submit({ n: 4 }, options)).result();
      assert.deepEqual(runs, [1, 3, 4]);
    });
  }

  test('the jobId of a kept job runs once, unless the job is removed while it waits', async (t) => {
    const { app, mail, runs, call, work } = queue(t);
    const options = await optionsOf('`jobId` of a job that is kept');
    await call('`job.remove()`', { handle: await mail.submit({ n: 1 }, options) });
    await work();
    for (const n of [2, 3]) await (await mail.submit({ n }, options)).result();
    assert.deepEqual(runs, [2]);
    const removal = /delete the finished task with `(.+?)`/.exec(ROWS.join('\n'))[1];
    await evaluate(`return ${removal}`, { app, handle: await mail.submit({ n: 4 }, options) });
    await (await mail.submit({ n: 5 }, options)).result();
    assert.deepEqual(runs, [2, 5]);
  });

  test('a ttl outlasts the job, and ends even if the job still waits', async (t) => {
    const [done, waiting] = [queue(t), queue(t)];
    const options = await optionsOf('`deduplication: { id: key, ttl: 60000');
    await done.work();
    for (const n of [1, 2]) await (await done.mail.submit({ n }, { ...options, uniqueFor: '1h' })).result();
    assert.deepEqual(done.runs, [1]);
    const submit = async () => (await waiting.mail.submit({}, { ...options, uniqueFor: '200ms' })).id;
    const first = await submit();
    await until(async () => (await submit()) !== first);
  });

  test('a debounce keeps only the newest job, and delays it', async (t) => {
    const { mail } = queue(t);
    const options = await optionsOf('`deduplication: { id: key, ttl: 5000');
    const [first, second] = [await mail.submit({ n: 1 }, options), await mail.submit({ n: 2 }, options)];
    await assert.rejects(first.result(), TaskCancelledError);
    const { payload, createdAt, scheduledAt } = await second.info();
    assert.deepEqual([payload, scheduledAt > createdAt], [{ n: 2 }, true]);
  });

  test('keepLastIfActive runs the newest job after the active one', async (t) => {
    let mayEnd = false;
    const { mail, runs, work } = queue(t, () => until(() => mayEnd));
    const options = await optionsOf('`deduplication: { id: key, keepLastIfActive');
    await work();
    await mail.submit({ n: 1 }, options);
    await until(() => runs.length);
    await mail.submit({ n: 2 }, options);
    const last = await mail.submit({ n: 3 }, options);
    assert.equal(await statusOf(last), 'pending');
    mayEnd = true;
    await last.result();
    assert.deepEqual(runs, [1, 3]);
  });

  test('getJob finds a job by its key, and getJobCounts counts it', async (t) => {
    const { mail, call } = queue(t);
    const [{ id }] = await Promise.all(['a', 'b'].map((uniqueKey) => mail.submit({}, { uniqueKey })));
    assert.deepEqual((await collect(await call('`queue.getJob(key)`', { key: 'a' }))).map((task) => task.id), [id]);
    const counts = (await call('`queue.getJobCounts()`')).filter(({ taskType, count }) => taskType === mail.taskType && count);
    assert.deepEqual(counts, [{ taskType: mail.taskType, status: 'queued', priority: 'normal', count: 2 }]);
  });
});

describe('retries', { concurrency: true }, () => {
  test('attempts counts the first one, attemptsMade the failures, and a retry by hand runs again', async (t) => {
    const made = [];
    const { mail, call, work } = queue(t, async (ctx) => assert.fail(made.push(await call('`job.attemptsMade`', { ctx }))));
    await work();
    const handle = await mail.submit({}, await optionsOf('`attempts: 3`'));
    await assert.rejects(handle.result());
    await assert.rejects((await call('`job.retry()`', { handle })).result());
    assert.deepEqual(made, [0, 1, 2, 0, 1, 2]);
  });

  test('the node stores each backoff with its delay', async (t) => {
    const { mail } = queue(t);
    const stored = async (row) => (await (await mail.submit({}, await optionsOf(row))).info()).retry;
    assert.deepEqual(await stored('`backoff: 5000`'), { maxAttempts: 1, backoff: 'fixed', base: 5, max: 600, jitter: 0 });
    assert.deepEqual(await stored("`backoff: { type: 'exp"), { maxAttempts: 1, backoff: 'exponential', base: 1, max: 86_400, jitter: 0.2 });
  });

  test('a custom backoff delays the next attempt and spends one, and UnrecoverableError ends the job', async (t) => {
    const custom = queue(t, () => evaluate(codeOf('a custom `backoffStrategy`'), overwatch));
    const unrecoverable = queue(t, () => evaluate(`throw new ${codeOf('`UnrecoverableError`')}()`, overwatch));
    await Promise.all([custom.work(), unrecoverable.work()]);
    const options = await optionsOf('`attempts: 3`');
    const delayed = await custom.mail.submit({}, options);
    await until(async () => (await statusOf(delayed)) === 'retrying');
    await assert.rejects((await custom.mail.submit()).result(), /busy/);
    await assert.rejects((await unrecoverable.mail.submit({}, options)).result());
    assert.deepEqual([custom.runs.length, unrecoverable.runs.length], [2, 1]);
  });
});

describe('deletion', { concurrency: true }, () => {
  test('drain removes the waiting jobs of one queue, but not the delayed ones', async (t) => {
    const { mail, call } = queue(t);
    const handles = [await mail.submit(), await mail.submit({}, { scheduledAt: '+1h' }), await queue(t).mail.submit()];
    await call('`queue.drain()`');
    assert.deepEqual(await Promise.all(handles.map(statusOf)), ['cancelled', 'pending', 'queued']);
  });

  test('clean removes the failed jobs that are older than the grace period', async (t) => {
    const { app, mail, call, work } = queue(t, (_, { n }) => assert.ok(n));
    await work();
    const [failed, completed] = [await mail.submit({ n: 0 }), await mail.submit({ n: 1 })];
    await Promise.allSettled([failed.result(), completed.result()]);
    await call('`queue.clean(');
    assert.equal(await statusOf(failed), 'failed');
    await evaluate(`await ${codeOf('`queue.clean(').replace('mail', mail.taskType).replace('-1h', '+1h')}`, { app });
    await assert.rejects(failed.info(), NotFoundError);
    assert.equal(await statusOf(completed), 'completed');
  });
});
