// The worker's own log: one warning for each failed attempt, and the last one as an error with its exception.

import assert from 'node:assert/strict';
import { after, before, describe, mock, test } from 'node:test';
import { App, Client, NonRetryableError, TaskFailedError, Worker } from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';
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
  const app = new App({ url: node.url, strict: true, onError, ...settings });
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

  test('counts as the last one if the key cannot read the task', async (t) => {
    const { secret: key } = await client.request('POST', '/access/keys', { name: 'worker', role: 'worker' });
    assert.deepEqual((await logOf(t, 'keyed', {}, assert.fail, { key })).attempts, [[], [1, 2]]);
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
