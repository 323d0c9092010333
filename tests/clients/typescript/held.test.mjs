// A bad deploy that can be repaired: held tasks, and what a worker reports on the task.

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { App, Refused, TaskHeldError, Worker } from '@overwatch/client';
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
    const app = new App({ url: node.url, timeout: '90s' });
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

  // A build is the list `errors`. Each entry is the role of a class, and its name in that build.
  const BUILDS = {
    'the same names': [['card:Declined', 'fraud:Fraud'], ['card:Declined', 'fraud:Fraud'], 'fraud'],
    'a longer list in another order': [['card:Declined', 'fraud:Fraud'], ['fraud:Fraud', 'late:Expired', 'card:Declined'], 'fraud'],
    'a short name in its place': [['card:a', 'fraud:b'], ['card:c', 'fraud:b', 'late:a'], 'fraud'],
    'one name for two classes': [['card:Failure', 'fraud:Failure'], ['card:Failure', 'fraud:Failure'], 'fraud'],
    'an unlisted class with a listed name': [['card:Fraud', 'Error'], ['card:Fraud', 'Error'], 'Error'],
    'shifted short names': [['card:a', 'fraud:b'], ['card:b', 'fraud:c'], 'held'],
    'swapped short names': [['card:a', 'fraud:b'], ['card:b', 'fraud:a'], 'held'],
    'a new name, beside a base class': [['fraud:Fraud', 'Error'], ['fraud:Scam', 'Error'], 'held'],
    'only the other class of one name': [['fraud:Failure', 'card:Failure'], ['card:Failure'], 'held'],
  };
  for (const [index, [change, [first, second, expected]]] of Object.entries(BUILDS).entries()) {
    test(`a stored error keeps its class or holds the task, after a deploy with ${change}`, async (t) => {
      const classNamed = (name) => ({ [name]: class extends Refused {} })[name];
      const seen = new Set();
      const order = (build) => {
        const classes = new Map(build.map((entry) => entry.split(':')).map(([role, name]) => [role, name ? classNamed(name) : Error]));
        const Fraud = classes.get('fraud') ?? classNamed('Fraud');
        return async (ctx) => {
          const error = await ctx.step('charge', () => Promise.reject(new Fraud()), { errors: [...classes.values()] }).catch((x) => x);
          seen.add([...classes].find(([, type]) => error instanceof type)?.[0]);
          await ctx.waitForSignal('reviewed');
        };
      };
      const { task, worker } = await deploy(t, `build-${index}`, order(first));
      const handle = await task.submit();
      await suspended(handle, 'signal:reviewed');
      await worker.stop();
      const next = await deploy(t, task.taskType, order(second));
      await handle.signal('reviewed');
      if (expected === 'held') {
        await assert.rejects(handle.result(), isHeld(/step 'charge' stored an error of the class '\w+', which errors: \[.*\] no longer identifies/));
        await next.worker.stop();
        await deploy(t, task.taskType, order(first));
        await handle.retry();
      }
      await handle.result();
      assert.deepEqual([...seen], [expected === 'held' ? 'fraud' : expected]);
      const isWarned = (await collect(handle.logs())).some(({ message }) => message.includes("'b' seems to be minified"));
      assert.equal(isWarned, first.includes('fraud:b'));
    });
  }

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
    const { task, worker } = await deploy(t, 'renamed', (ctx) => ctx.step('charge', () => 1).then(() => ctx.waitForSignal('go')));
    const handle = await task.submit();
    await suspended(handle, 'signal:go');
    await worker.stop();
    await deploy(t, 'renamed', (ctx) => ctx.waitForSignal('go').then(() => ctx.step('debit', () => 1)));
    await handle.signal('go');
    await handle.result();
    assert.deepEqual((await handle.info()).unreachedSteps, ['charge']);
  });
});
