import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { App, ChildFailedError, ConflictError, SignalTimeoutError, SuspendedError, Worker } from '@overwatch/client';
import { LocalNode, runTask } from '@overwatch/client/testing';
import { app as isolatedApp } from './app.mjs';
import { aborted, collect, defer, first, PATIENT_WORKER, proxy, until } from './support.mjs';

const suspended = (handle, reason) => until(async () => (await handle.info()).waitsFor === reason);
const stepsOf = async (handle) => Object.fromEntries((await collect(handle.steps())).map((step) => [step.name, step]));
const times = (count, action) => Array.from({ length: count }, (_, index) => action(index));

function fail(message) {
  throw new Error(message);
}

describe('steps', { concurrency: 6 }, () => {
  let node;
  before(async () => {
    node = await LocalNode.start({ args: ['--workers-lease', '60s'] });
  });
  after(() => node.stop());

  const createApp = (url = node.url) => new App({ url, timeout: '90s' });

  async function start(t, app, options) {
    const worker = new Worker(app, { ...PATIENT_WORKER, ...options });
    defer(t, () => worker.stop({ now: true }));
    await worker.start();
    return worker;
  }

  test('a finished step returns the same value in every attempt', async (t) => {
    const app = createApp();
    const keys = [];
    const seen = [];
    const compute = ({ key }) => keys.push(key) && { when: new Date(0), big: 2n ** 63n, none: undefined };
    const replayed = app.task('replayed', { maxAttempts: 2, retry: { base: '10ms' } }, async ({ step, attempt }) => {
      seen.push([await step('compute', compute), await step('again', compute), await step('nothing', () => {})]);
      await step('flaky', () => attempt > 1 || fail('once'));
    });
    await start(t, app);
    const handle = await replayed.submit();
    await handle.result();
    const value = { when: '1970-01-01T00:00:00.000Z', big: 2n ** 63n };
    assert.deepEqual(seen, times(2, () => [value, value, null]));
    assert.deepEqual(keys, [`${handle.id}:compute`, `${handle.id}:again`]);
    assert.deepEqual(Object.keys(await stepsOf(handle)), ['compute', 'again', 'nothing', 'flaky']);
  });

  test('signals come early, late or not at all', async (t) => {
    const app = createApp();
    const signalled = app.task('signalled', async (ctx) => {
      await ctx.sleep('nap', '10ms');
      const missing = await ctx.waitForSignal('missing', { timeout: '10ms' }).catch((x) => x instanceof SignalTimeoutError);
      return [await ctx.waitForSignal('a/b c'), missing, await ctx.waitForSignal('late', { timeout: '365d' })];
    });
    const handle = await signalled.submit();
    await handle.signal('a/b c', { camelCase: 1, snake_case: 2 });
    await handle.signal('a/b c', 'ignored');
    await start(t, app);
    await suspended(handle, 'signal:late');
    await handle.signal('missing', 'after its timeout');
    await handle.signal('late');
    assert.deepEqual(await handle.result(), [{ camelCase: 1, snake_case: 2 }, true, null]);
    await assert.rejects(handle.signal('another'), ConflictError);
  });

  test('neither the handler nor middleware can swallow a suspension, and no rollback hook runs', async (t) => {
    const app = createApp();
    const ran = [];
    app.use((_, next) => next().catch((error) => ran.push(error instanceof SuspendedError)));
    const stubborn = app.task('stubborn', { rollback: () => ran.push('hook') }, async (ctx) => {
      try {
        await ctx.waitForSignal('go');
      } catch {
        ran.push('caught');
      } finally {
        await ctx.step('next', () => ran.push(ctx.attempt));
      }
    });
    await start(t, app);
    const handle = await stubborn.submit();
    await suspended(handle, 'signal:go');
    await handle.signal('go');
    await handle.result();
    assert.deepEqual(ran, [true, 2]);
  });

  test('concurrent branches go as far as they can, also after a shutdown has interrupted one', async (t) => {
    const app = createApp();
    const ran = [];
    const branches = app.task('branches', (ctx) => {
      const work = async ({ name }) => {
        await sleep(ctx.attempt === 1 && name === 'c' ? 90_000 : 50, undefined, { signal: ctx.signal });
        return ran.push(name) && name;
      };
      const branch = Promise.all([ctx.step('a', work), ctx.step('b', work)]).then(() => ctx.step('c', work));
      return Promise.all([ctx.waitForSignal('go'), branch]);
    });
    const worker = await start(t, app);
    const handle = await branches.submit();
    await until(async () => Object.keys(await stepsOf(handle)).length === 3);
    await worker.stop({ now: true });
    await start(t, app);
    await until(async () => (await stepsOf(handle)).c);
    await suspended(handle, 'signal:go');
    await handle.signal('go', 1);
    assert.deepEqual(await handle.result(), [1, 'c']);
    assert.deepEqual(ran.sort(), ['a', 'b', 'c']);
  });

  test('a fan-out is written in batches, and its results are in order', async (t) => {
    const count = Number(process.env.FAN_OUT ?? 1100);
    const front = await proxy(t, node.url);
    const app = createApp(front.url);
    const square = app.task('square', { slots: 500 }, (_, { n }) => n * n);
    const fanOut = app.task('fan-out', { keepAlive: false }, (ctx) => ctx.map('square', times(count, (n) => square.spec({ n }))));
    const handle = await fanOut.submit();
    await start(t, app, { taskTypes: ['fan-out'] }); // it declares the type of the children
    await suspended(handle, 'children');
    await start(t, app, { taskTypes: ['square'] });
    assert.deepEqual(await handle.result(), times(count, (n) => n * n));
    assert.equal((await collect(handle.steps())).length, count);
    const pages = Math.ceil(count / 1000);
    assert.equal(front.served.filter(({ url }) => url.endsWith('/workers/steps')).length, 3 + 2 * pages); // the mark splits the first batch, which an unknown type repeats
  });

  test('a failed or cancelled child throws ChildFailedError', async (t) => {
    const app = createApp();
    const child = app.task('child', (ctx, { how }) => (how === 'wait' ? ctx.sleep('nap', '1h') : (how ?? fail('no'))));
    const parent = app.task('parent', async (ctx) => {
      const waiting = await ctx.submit('waiting', child.spec({ how: 'wait' }));
      await ctx.step('cancel', () => app.client.handle(waiting.id).cancel());
      const calls = [waiting.result(), ctx.call('bad', child.spec()), ctx.call('good', child.spec({ how: 'fine' }))];
      const outcomes = await Promise.allSettled(calls);
      return outcomes.map(({ value, reason }) => value ?? [reason instanceof ChildFailedError, reason.cancelled]);
    });
    await start(t, app);
    assert.deepEqual(await (await parent.submit()).result(), [[true, true], [true, false], 'fine']);
  });

  test('a step that finishes during a cancel is undone, before the earlier ones', async (t) => {
    const app = createApp();
    const undone = [];
    let charging = false;
    const booking = app.task('booking', { rollback: () => undone.push('hook') }, async (ctx, { cents }) => {
      const undo = (result, { key }) => undone.push([result, key]);
      await ctx.step('reserve', () => 'seat', { undo });
      const charge = () => {
        charging = true;
        return aborted(ctx.signal).then(() => cents);
      };
      await ctx.step('charge', charge, { undo });
      await ctx.step('ship', () => undone.push('shipped'));
    });
    await start(t, app);
    const handle = await booking.submit({ cents: 450 });
    await until(() => charging);
    await handle.cancel();
    assert.equal(await handle.waitForRollback(), 'done');
    assert.deepEqual(undone, ['hook', [450, `${handle.id}:charge`], ['seat', `${handle.id}:reserve`]]);
  });

  test('retries keep finished steps unless they are fresh', async (t) => {
    const app = createApp();
    const { client } = app;
    const charges = [];
    let broken = true;
    const mail = app.task('mail', async (ctx, { n }) => {
      await ctx.step('charge', () => charges.push(n));
      return ctx.step('send', () => (broken && n < 4 ? fail(`mailbox ${n} is full`) : n));
    });
    await start(t, app);
    const handles = await Promise.all(times(3, (n) => mail.submit({ n })));
    const tasks = { a: mail.spec({ n: 4 }), b: mail.spec({ n: 3 }, { dependsOn: ['a'] }) };
    const workflow = await client.submitWorkflow('w', tasks, { compensations: { a: mail.spec({ n: 5 }) } });
    for (const handle of handles) assert.equal(await handle.waitForRollback(), 'none');
    await until(async () => (await client.getWorkflow(workflow.id)).compensation === 'done');
    broken = false;
    assert.equal(await (await handles[0].retry()).result(), 0);
    assert.equal(await (await handles[1].retry({ fresh: true })).result(), 1);
    await client.retryWorkflow(workflow.id);
    await until(async () => (await client.getWorkflow(workflow.id)).status === 'completed');

    const { groups } = await client.listFailures({ taskType: 'mail', scanTime: '20s' });
    assert.deepEqual(groups.map(({ taskIds }) => taskIds), [[handles[2].id]]);
    assert.equal((await client.retryFailures(groups[0].id)).done, 1);
    assert.equal(await (await handles[2].retry()).result(), 2, 'it returns the existing retry');
    assert.deepEqual(charges.sort(), [0, 1, 1, 2, 3, 4, 4, 5], 'only the fresh and the compensated task charge again');
  });

  test('concurrent tasks share a request, which survives a lost response and a refused neighbour', async (t) => {
    const front = await proxy(t, node.url);
    front.lose = first('/workers/steps');
    const app = createApp(front.url);
    let arrived = 0;
    const everyone = until(() => arrived === 30);
    const shared = app.task('shared', { slots: 30 }, (ctx, { n }) =>
      ctx.step('meet', () => ++arrived && everyone.then(() => n || '\ud800')),
    );
    const [refused, ...others] = await Promise.all(times(30, (n) => shared.submit({ n })));
    await start(t, app);
    assert.deepEqual(await Promise.all(others.map((handle) => handle.result())), times(29, (n) => n + 1));
    await assert.rejects(refused.result(), /the node refused step 'meet'/);
    assert.equal(arrived, 30);
    assert.equal(JSON.parse(front.served.find(({ url }) => url.endsWith('/workers/steps')).body).attempts.length, 30);
  });

  test("steps in a child process use the worker's address", async (t) => {
    isolatedApp.configure({ url: node.url });
    await start(t, isolatedApp, { taskTypes: ['isolated-steps'], module: './app.mjs' });
    const handle = await isolatedApp.client.submit('isolated-steps');
    await suspended(handle, 'signal:go');
    await handle.signal('go', 7);
    const [pid, data] = await handle.result();
    assert.ok(pid !== process.pid && data === 7);
  });

  test('a cluster in an earlier format gets its attempts back unstarted', async (t) => {
    const front = await proxy(t, node.url);
    front.edit = (json) => (json.includes('"attempt":1,') ? json.replace('"can_keep_keys":true', '"can_keep_keys":false') : json);
    const errors = [];
    const app = new App({ url: front.url, timeout: '90s', onError: (error) => errors.push(error) });
    const task = app.task('early', { maxAttempts: 1 }, (ctx) => ctx.step('charge', () => ctx.attempt));
    await start(t, app);
    assert.equal(await (await task.submit()).result(), 2);
    assert.match(errors[0].message, /too old.*upgrade every server/);
  });
});

describe('steps without a node', () => {
  test('sleeps, signals, children and undos work', async () => {
    const app = new App();
    const refunds = [];
    const double = app.task('double', (_, { n }) => 2 * n);
    const order = app.task('order', async (ctx, { cents }) => {
      await ctx.step('charge', () => cents, { undo: (charged) => refunds.push(charged) });
      await ctx.sleep('cooling-off', '30d');
      const parts = await ctx.map('part', [double.spec({ n: 1 }), double.spec({ n: 2 })]);
      return [await ctx.step('label', () => 'new'), parts, await ctx.waitForSignal('shipped', { timeout: '1h' })];
    });
    const run = (options) => runTask(app, order.spec({ cents: 5 }), options);
    const kinds = [];
    const signals = { shipped: 'X1' };
    assert.deepEqual(await run({ signals, onStep: ({ kind }) => kinds.push(kind) }), ['new', [2, 4], 'X1']);
    assert.deepEqual(kinds, ['run', 'sleep', 'child', 'child', 'run', 'wait']);
    const children = { double: ({ n }) => -n };
    assert.deepEqual(await run({ signals, children, steps: { label: 'old' } }), ['old', [-1, -2], 'X1']);
    assert.deepEqual(refunds, []);
    await assert.rejects(run(), SignalTimeoutError);
    assert.deepEqual(refunds, [5]);
  });

  test('a step that finishes after a sibling has failed is undone', async () => {
    const app = new App();
    const undone = [];
    const siblings = app.task('siblings', (ctx) => {
      const slow = ctx.step('slow', () => sleep(50, 'slow'), { undo: (result) => undone.push(result) });
      return Promise.all([ctx.step('bad', () => fail('bad')), slow.then(() => ctx.step('late', () => undone.push('late')))]);
    });
    await assert.rejects(runTask(app, siblings.spec()), /bad/);
    assert.deepEqual(undone, ['slow']);
  });

  test('an undo behind a narrow catch is found', async () => {
    class Declined extends Error {}
    class Expired extends Declined {}
    const refused = Object.assign(new Error('connect: refused'), { code: 'ECONNREFUSED' });
    for (const [thrown, isExpected, errors] of [
      [new Expired('card'), (error) => error instanceof Expired, [Declined, Expired]],
      [new Expired('card'), (error) => error instanceof Declined, [Declined]],
      [new TypeError('fetch failed'), (error) => error instanceof TypeError],
      [new ConflictError('taken', 'conflict'), (error) => error instanceof ConflictError && error.code === 'conflict'],
      [new DOMException('late', 'TimeoutError'), (error) => error.name === 'TimeoutError'],
      [refused, (error) => error.code === 'ECONNREFUSED'],
    ]) {
      const app = new App();
      const undone = [];
      const order = app.task('order', async (ctx) => {
        try {
          await ctx.step('charge', () => Promise.reject(thrown), { errors });
        } catch (error) {
          if (!isExpected(error)) throw error;
          await ctx.step('invoice', () => 7, { undo: (number) => undone.push([number, error.message]) });
        }
        fail('out of stock');
      });
      await assert.rejects(runTask(app, order.spec()), /out of stock/);
      assert.deepEqual(undone, [[7, thrown.message]]);
    }
  });

  test('mistakes have clear errors', async () => {
    const changed = (ctx) => ctx.rollingBack || ctx.step('charge', () => 1, { undo: Number }).then(fail);
    for (const [pattern, handler] of [
      [/'b' is called inside step 'a'/, (ctx) => ctx.step('a', () => ctx.sleep('b', '1s'))],
      [/result of step 'a' is not JSON/, (ctx) => ctx.step('a', () => 2n ** 64n)],
      [/result of step 'a' has 1048578 bytes/, (ctx) => ctx.step('a', () => 'x'.repeat(2 ** 20))],
      [/1 to 256 bytes/, (ctx) => ctx.step('é'.repeat(129), fail)],
      [/must be functions/, (ctx) => ctx.step('a', Promise.resolve())],
      [/array of subclasses of Error/, (ctx) => ctx.step('a', fail, { errors: TypeError })],
      [/duration with a unit/, (ctx) => ctx.sleep('a', 1000)],
      [/use task.spec/, (ctx) => ctx.call('a', {})],
      [/signal 'go' forever/, (ctx) => ctx.waitForSignal('go')],
      [/cannot find the undo 'Number' of step 'charge': the replay returned without it/, changed],
    ]) {
      const app = new App();
      await assert.rejects(runTask(app, app.task('mistake', handler).spec()), pattern);
    }
  });
});
