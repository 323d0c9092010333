// A bad deploy that can be repaired: held tasks, and what a worker reports on the task.

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { App, TaskHeldError, Worker } from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';
import * as z from 'zod';
import { collect, defer, PATIENT_NODE, PATIENT_WORKER, stepsProtocol, until } from './support.mjs';

const suspended = (handle, reason) => until(async () => (await handle.info()).waitsFor === reason);
const isHeld = (pattern) => (error) => error instanceof TaskHeldError && pattern.test(error.message);

describe('held tasks', { concurrency: true }, () => {
  let node;
  before(async () => {
    node = await LocalNode.start({ args: PATIENT_NODE });
    await stepsProtocol(node);
  });
  after(() => node.stop());

  async function deploy(t, type, handler, options = {}) {
    const app = new App({ url: node.url, timeout: '90s', strict: true });
    const task = app.task(type, options, handler);
    const worker = new Worker(app, PATIENT_WORKER);
    defer(t, () => worker.stop({ now: true }));
    await worker.start();
    return { app, task, worker };
  }

  test('a refusal holds the task, a retry resumes it, and a cancel undoes it', async (t) => {
    const events = [];
    const order = (isFixed) => async (ctx, { id }) => {
      await ctx.step('charge', () => events.push(`charge ${id}`), { undo: () => events.push(`refund ${id}`) });
      await ctx.step(isFixed ? 'ship' : 'charge', () => events.push(`ship ${id}`));
    };
    const { task, worker } = await deploy(t, 'mistyped', order(false));
    const [repaired, abandoned] = [await task.submit({ id: 1 }), await task.submit({ id: 2 })];
    for (const handle of [repaired, abandoned]) await assert.rejects(handle.result(), isHeld(/is held: step 'charge' is called twice/));
    await abandoned.cancel();
    assert.equal(await abandoned.waitForRollback(), 'done');
    await worker.stop();
    await deploy(t, 'mistyped', order(true));
    assert.equal((await repaired.retry()).id, repaired.id);
    await repaired.result();
    assert.deepEqual(events.sort(), ['charge 1', 'charge 2', 'refund 2', 'ship 1']);
  });

  test('a refusal fails a task that has no stored steps', async (t) => {
    const { task } = await deploy(t, 'empty', (ctx) => ctx.step('a', () => {}, { item: 1.5 }));
    await assert.rejects((await task.submit()).result(), { name: 'TaskFailedError' });
  });

  test('a signal and a payload that a deploy cannot decode wait for the next deploy', async (t) => {
    const handler = (schema) => (ctx) => ctx.waitForSignal('count', { schema });
    const first = await deploy(t, 'decoding', handler(z.int()));
    const handle = await first.task.submit({ id: 7 });
    await handle.signal('count', 'five');
    await assert.rejects(handle.result(), isHeld(/stays queued/));
    await first.worker.stop();
    const second = await deploy(t, 'decoding', handler(z.string()), { input: z.object({ id: z.string() }) });
    await assert.rejects((await handle.retry()).result(), isHeld(/payload.id/));
    await second.worker.stop();
    await deploy(t, 'decoding', handler(z.string()));
    assert.equal(await (await handle.retry()).result(), 'five');
  });

  test('onExhausted holds many tasks, and the retry of their group resumes them', async (t) => {
    let isDown = true;
    const handler = () => (isDown ? Promise.reject(new Error('down')) : 'sent');
    const { app, task } = await deploy(t, 'exhausted', handler, { onExhausted: 'hold', maxAttempts: 1 });
    const handles = await Promise.all(Array.from({ length: 20 }, () => task.submit()));
    await Promise.all(handles.map((handle) => assert.rejects(handle.result(), isHeld(/down/))));
    assert.equal((await collect(app.client.listTasks({ taskType: 'exhausted', held: true }))).length, 20);
    const group = await until(async () => (await app.client.listFailures({ taskType: 'exhausted' })).groups.find(({ held }) => held === 20));
    isDown = false;
    assert.equal((await app.client.retryFailures(group.id, { spread: '200ms' })).done, 20);
    for (const handle of handles) assert.equal(await handle.result(), 'sent');
  });

  test('the task names a stored step that its handler did not reach', async (t) => {
    const handler = (name) => (ctx) => ctx.step(name, () => 1).then(() => ctx.waitForSignal('go'));
    const { task, worker } = await deploy(t, 'renamed', handler('charge'));
    const handle = await task.submit();
    await suspended(handle, 'signal:go');
    await worker.stop();
    await deploy(t, 'renamed', handler('debit'));
    await handle.signal('go');
    await handle.result();
    assert.deepEqual((await handle.info()).unreachedSteps, ['charge']);
  });

  test('the task names an undo that a lenient rollback has skipped', async (t) => {
    const handler = (ctx) => ctx.step('charge', () => Promise.reject(new Error('no funds')), { undo: ({ id }) => id });
    const { task } = await deploy(t, 'skipped', handler, { strict: false });
    const handle = await task.submit();
    assert.equal(await handle.waitForRollback(), 'done');
    assert.deepEqual((await handle.info()).skippedUndos, ['charge']);
  });
});
