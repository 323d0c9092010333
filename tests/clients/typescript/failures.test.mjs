// The worker's own log: one warning for each failed attempt, and the last one as an error with its exception.
// Also how a handler recognizes that attempt.

import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { execFile } from 'node:child_process';
import { after, before, describe, mock, test } from 'node:test';
import { promisify } from 'node:util';
import { App, Client, NonRetryableError, TaskFailedError, Worker } from '@overwatch/client';
import { LocalNode, runTask } from '@overwatch/client/testing';
import { aborted, defer, first, PATIENT_NODE, PATIENT_WORKER, proxy, stepsProtocol, until } from './support.mjs';

const TWICE = { maxAttempts: 2, retry: { base: '10ms' } };

let node;
let client;
const warn = mock.method(console, 'warn', () => {});
before(async () => {
  node = await LocalNode.start({ args: PATIENT_NODE });
  await stepsProtocol(node);
  client = new Client({ url: node.url, timeout: '90s' });
});
after(() => node.stop());

/** Runs one task until `end` resolves, and stops the worker. Returns what that has logged of the task. */
async function logOf(t, type, definition, handler, { payload, options, end = (x) => x.result().catch(() => {}), ...settings } = {}) {
  const errors = [];
  const onError = (error) => error instanceof TaskFailedError && errors.push(error);
  const app = new App({ url: node.url, onError, ...settings });
  app.task(type, definition, handler);
  const worker = new Worker(app, { ...PATIENT_WORKER, module: 'app.mjs' });
  defer(t, () => worker.stop({ now: true }));
  await worker.start();
  const handle = await client.submit(type, payload, { ...TWICE, ...options });
  await end(handle);
  await worker.stop({ now: true });
  const warnings = warn.mock.calls.map((call) => call.arguments[0]).filter((line) => line.includes(handle.id));
  assert.ok(errors.every(({ taskId }) => taskId === handle.id));
  return { errors, warnings, attempts: [warnings, errors].map((lines) => lines.map((line) => Number(/attempt (\d+)/.exec(line)[1])).sort()) };
}

const workerKey = async (name) => (await client.request('POST', '/access/keys', { name, role: 'worker' })).secret;

describe('a failed attempt', { concurrency: true }, () => {
  test('is logged once, also if the response to its outcome is lost, and the last one has the exception', async (t) => {
    const front = await proxy(t, node.url);
    front.lose = first('"status":"failed"');
    const error = new RangeError('down');
    const { warnings, errors } = await logOf(t, 'throws', {}, () => Promise.reject(error), { url: front.url });
    assert.deepEqual([warnings.length, errors.length], [1, 1]);
    assert.match(warnings[0], /^overwatch: attempt 1 of task throws \(.+\) failed: RangeError: down$/);
    assert.equal(errors[0].cause, error);
  });

  const started = (handle) => until(async () => (await handle.info()).progress);
  const waits = (ctx) => Promise.all([ctx.progress(1), aborted(ctx.signal)]);
  const afterSleep = async (ctx) => assert.fail(await ctx.sleep('pause', '300ms'));
  const CASES = {
    recovers: [(ctx) => assert.ok(ctx.attempt > 1), {}, [[1], []]],
    'is-final': [() => Promise.reject(new NonRetryableError('no')), {}, [[], [1]]],
    'is-held': [assert.fail, { options: { onExhausted: 'hold' } }, [[1], [2]]],
    'times-out': [waits, { options: { timeout: '2s' } }, [[1], [2]]],
    'returns-too-much': [() => 'x'.repeat(2 << 20), {}, [[], [1]]],
    'returns-bad-text': [() => '\udce9', {}, [[], [1]]],
    'returns-an-escape': [() => '\\udce9', {}, [[], []]],
    'is-cancelled': [waits, { end: (x) => started(x).then(() => x.cancel()).then(() => x.waitForRollback()) }, [[], []]],
    'is-handed-back': [waits, { end: started }, [[], []]],
  };
  for (const [type, [handler, settings, expected]] of Object.entries(CASES)) {
    test(`of a task that ${type} has the right level`, async (t) => assert.deepEqual((await logOf(t, type, {}, handler, settings)).attempts, expected));
  }

  test('after a suspension is not the last one for its number', async (t) => {
    const { warnings, errors } = await logOf(t, 'sleeps', {}, afterSleep);
    assert.deepEqual([warnings.length, errors.length], [1, 1]);
  });

  test('has the right level without a read of the task', async (t) => {
    const front = await proxy(t, node.url);
    assert.deepEqual((await logOf(t, 'unread', {}, assert.fail, { url: front.url })).attempts, [[1], [2]]);
    assert.deepEqual(front.served.filter(({ method }) => method === 'GET'), []);
  });

  test('of an entity is the last one only if the node ends its attempts', async (t) => {
    const handler = async (ctx) => assert.fail(ctx.attempt > 1 && (await ctx.waitForSignal('ask')));
    let last;
    const end = async (handle) => {
      await handle.result().catch(() => {});
      last = (await handle.info()).attempt;
    };
    const { attempts } = await logOf(t, 'entity', {}, handler, { options: { uniqueKey: 'chat', withSignal: { name: 'ask' }, onExhausted: 'hold' }, end });
    assert.deepEqual(attempts[1], [last]);
  });

  test('of a saturated worker, whose event loop has claimed it, is logged like any other', async (t) => {
    const errors = [];
    const app = new App({ url: node.url, onError: (error) => errors.push(error) });
    const task = app.task('saturated', { slots: 1 }, (_, { fails }) => assert.ok(!fails));
    const handles = await Promise.all([false, false, true].map((fails) => task.submit({ fails })));
    const worker = new Worker(app, PATIENT_WORKER);
    defer(t, () => worker.stop({ now: true }));
    await worker.start();
    await assert.rejects(handles[2].result());
    await worker.stop();
    assert.deepEqual(errors.map(({ message }) => message.split(' failed')[0]), [`attempt 1 of task saturated (${handles[2].id})`]);
  });

  test('goes to onWarning or onError, in the asynchronous context that middleware gave the handler', async (t) => {
    const [tenant, seen] = [new AsyncLocalStorage(), []];
    const note = (level) => () => seen.push([level, tenant.getStore()]);
    const app = new App({ url: node.url, onWarning: note('warning'), onError: note('error') });
    app.use((ctx, next) => tenant.run(ctx.context.tenant, next));
    const task = app.task('scoped', TWICE, assert.fail);
    const worker = new Worker(app, PATIENT_WORKER);
    defer(t, () => worker.stop({ now: true }));
    await worker.start();
    await assert.rejects((await task.submit({}, { context: { tenant: 'acme' } })).result());
    await worker.stop();
    assert.deepEqual(seen.sort(), [['error', 'acme'], ['warning', 'acme']]);
  });

  test('that ends the process of its worker is named in the log', async () => {
    await client.declareTaskType('crashes');
    const { id } = await client.submit('crashes');
    const args = ['app.mjs', '--task-type', 'crashes', '--lease', '60s'];
    const crashed = promisify(execFile)('node_modules/.bin/overwatch-worker', args, { env: { ...process.env, OVERWATCH_URL: node.url } });
    await assert.rejects(crashed, { stderr: new RegExp(`attempt 1 of task crashes \\(${id}\\) is lost: the worker's process exits with code 1`) });
  });

  test('that makes its task poison is logged by the next worker', async (t) => {
    const own = await LocalNode.start({ args: ['--tasks-max-lost', '1'] });
    defer(t, own.stop);
    const errors = [];
    const app = new App({ url: own.url, timeout: '90s', onError: (error) => errors.push(error) });
    app.task('poison', () => {});
    await app.client.declareTaskType('poison');
    const handle = await app.client.submit('poison');
    await until(async () => {
      const { id } = await app.client.request('POST', '/workers', { name: 'dies', types: { poison: 1 }, lease: 1 });
      await app.client.request('POST', `/workers/${id}/claim`, { wait: 0.5 });
      return (await handle.info()).status === 'failed';
    });
    const worker = new Worker(app, { lease: '6s' });
    defer(t, () => worker.stop({ now: true }));
    await worker.start();
    await until(() => errors.length);
    assert.deepEqual(errors.map(({ taskId, kind }) => [taskId, kind]), [[handle.id, 'poison']]);
  });

  test('of a child process is logged by the worker, also if the child has crashed', async (t) => {
    const endings = { throw: /RangeError: thrown in a child\n.*app\.mjs/, 'throw later': /SyntaxError.*app\.mjs/s, exit: /exited with code 3/ };
    for (const [how, expected] of Object.entries(endings)) {
      const { errors, attempts } = await logOf(t, 'isolated', { process: true }, assert.fail, { payload: { how } });
      assert.deepEqual(attempts, [[1], [2]]);
      assert.match((errors[0].cause ?? errors[0]).stack, expected);
    }
  });
});

describe('ctx.failedAttempts and ctx.maxAttempts', { concurrency: true }, () => {
  test('count failures but not suspensions, also in a handler that is kept alive', async (t) => {
    const seen = [];
    const handler = async (ctx) => {
      await ctx.sleep('pause', '300ms');
      assert.fail(seen.push([ctx.failedAttempts, ctx.maxAttempts]));
    };
    await logOf(t, 'counts', { keepAlive: true }, handler, { key: await workerKey('counts') });
    assert.deepEqual(seen, [[0, 2], [1, 2]]);
  });

  test('reach a child process', async (t) => {
    const end = async (handle) => assert.deepEqual(await handle.result(), [0, 2]);
    await logOf(t, 'isolated-counts', { process: true }, assert.fail, { end });
  });

  test('follow the options of runTask', async () => {
    const app = new App();
    const task = app.task('tested', { maxAttempts: 3 }, (ctx) => [ctx.failedAttempts, ctx.maxAttempts]);
    assert.deepEqual(await runTask(app, task.spec(), { attempt: 3 }), [2, 3]);
  });
});
