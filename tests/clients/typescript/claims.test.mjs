import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { App, Client, Worker } from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';
import { noClaim, Slots } from './node_modules/@overwatch/client/dist/slots.js';
import { aborted, collect, defer, first, PATIENT_NODE, PATIENT_WORKER, proxy, serve, until } from './support.mjs';

const ONCE = { maxAttempts: 1 };
const times = (count, action) => Promise.all(Array.from({ length: count }, (_, index) => action(index)));
const results = (handles) => Promise.all(handles.map((handle) => handle.result({ timeout: '90s' })));
const syncs = ({ served }) => served.filter(({ url }) => url.endsWith('/sync')).map(({ body }) => JSON.parse(body));
const statusOf = async (handle) => (await handle.info()).status;
const released = (front) => syncs(front).flatMap(({ finish = [] }) => finish.filter(({ status }) => status === 'released'));

/** Only a request from the event loop claims without `wait`. */
const isDirect = ({ claim, wait }) => Boolean(claim) && wait === undefined;

function latch() {
  let open;
  const opened = new Promise((resolve) => {
    open = resolve;
  });
  return { open, opened };
}

let node;
before(async () => {
  node = await LocalNode.start({ args: PATIENT_NODE });
});
after(() => node.stop());

async function createApp(t, url = node.url) {
  const front = await proxy(t, url);
  const warnings = [];
  return { front, warnings, app: new App({ url: front.url, onError: (error) => warnings.push(error.message) }) };
}

async function start(t, app, options) {
  const worker = new Worker(app, { ...PATIENT_WORKER, slots: 1, ...options });
  defer(t, () => worker.stop({ now: true }));
  await worker.start();
  return worker;
}

describe('a saturated worker', { concurrency: 4 }, () => {
  for (const slots of [1, 4]) {
    test(`claims from its event loop, and keeps to ${slots} slots with logs and failures in between`, async (t) => {
      const { app, front } = await createApp(t);
      let running = 0;
      let most = 0;
      const task = app.task(`mixed-${slots}`, ONCE, async (ctx, { index }) => {
        most = Math.max(most, ++running);
        await null;
        running--;
        if (index % 20 === 10) ctx.log(`line ${index}`);
        if (index === 30) throw new Error('refused');
        return [index, ctx.attempt];
      });
      const handles = await times(60, (index) => task.submit({ index }));
      await start(t, app, { slots });
      await assert.rejects(handles[30].result(), /refused/);
      for (const [index, handle] of handles.entries()) if (index !== 30) assert.deepEqual(await handle.result(), [index, 1]);
      assert.deepEqual((await collect(handles[50].logs())).map(({ message }) => message), ['line 50']);
      assert.ok(most <= slots);
      assert.ok(syncs(front).some(isDirect));
    });
  }

  test('renews and cancels an attempt that its event loop has claimed', async (t) => {
    const { app, front } = await createApp(t);
    const task = app.task('renewed', (ctx, { waits }) => waits && aborted(ctx.signal));
    const handles = await times(6, (index) => task.submit({ waits: index === 5 }));
    await start(t, app);
    await until(() => syncs(front).some(({ heartbeat }) => heartbeat?.some(({ id }) => id === handles[5].id)));
    await handles[5].cancel();
    await assert.rejects(handles[5].result(), { name: 'TaskCancelledError' });
    assert.equal(await (await task.submit({ waits: false })).result(), false);
  });

  test('stores its outcomes and recovers when other code blocks its event loop', async (t) => {
    const source = `
      import { App, Worker } from '@overwatch/client';
      import { existsSync } from 'node:fs';
      const app = new App({ onError() {} });
      const block = () => { while (!existsSync('unblocked')) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20); };
      app.task('blocked-loop', (_, { blocks }) => void (blocks && setImmediate(block)));
      await new Worker(app, { slots: 1, lease: '6s' }).run();`;
    const { app, front } = await createApp(t);
    const task = app.task('blocked-loop', ONCE, () => {});
    const handles = await times(6, (index) => task.submit({ blocks: index === 3 }));
    const env = { ...process.env, OVERWATCH_URL: front.url };
    const child = spawn(process.execPath, ['--input-type=module', '-e', source], { env, stdio: 'inherit' });
    defer(t, () => child.kill('SIGKILL'));
    await results(handles.slice(0, 4));
    // Either the event loop has claimed the next attempt and the worker gives it up, or the supervisor has and renews it.
    const isRenewed = ({ heartbeat }) => heartbeat?.some(({ id }) => id === handles[4].id);
    await until(() => front.served.some(({ method }) => method === 'DELETE') || syncs(front).some(isRenewed));
    writeFileSync('unblocked', '');
    await results(handles);
  });

  test('runs each task once although the response to its own request is lost', async (t) => {
    const { app, front } = await createApp(t);
    const runs = [];
    const task = app.task('lost-response', ONCE, (_, { index }) => runs.push(index));
    const handles = await times(8, (index) => task.submit({ index }));
    front.lose = first('"claim":{"lost-response":1}}');
    await start(t, app, { lease: '5s' });
    await results(handles);
    assert.deepEqual(runs.sort(), [0, 1, 2, 3, 4, 5, 6, 7]);
    assert.ok(front.served.some(({ method }) => method === 'DELETE'));
  });
});

describe('prefetch', { concurrency: 4 }, () => {
  test('claims ahead, and runs no more than its slots at once', async (t) => {
    const { app, front } = await createApp(t);
    let running = 0;
    const task = app.task('ahead', ONCE, async () => {
      const beside = running++;
      await sleep(1);
      running--;
      return beside;
    });
    const handles = await times(40, () => task.submit());
    await start(t, app, { prefetch: 8 });
    assert.deepEqual(await results(handles), Array(40).fill(0));
    assert.deepEqual(syncs(front).find(({ claim }) => claim).claim, { ahead: 9 });
  });

  test('hands back an attempt that finds no slot, without using its timeout or its attempts', async (t) => {
    const { app, front } = await createApp(t);
    const { open, opened } = latch();
    const task = app.task('handed-back', ONCE, (ctx, { waits }) => (waits ? opened : ctx.attempt));
    const [, behind] = await Promise.all([task.submit({ waits: true }), task.submit({}, { timeout: '30s' })]);
    await start(t, app, { prefetch: 2 });
    await until(() => released(front).length);
    assert.deepEqual(released(front), [{ id: behind.id, token: released(front)[0].token, status: 'released' }]);
    assert.equal(await statusOf(behind), 'queued');
    open();
    assert.equal(await behind.result(), 2);
  });

  test('hands back what waits when the worker stops', async (t) => {
    const { app } = await createApp(t);
    const { open, opened } = latch();
    let runs = 0;
    const task = app.task('at-shutdown', ONCE, () => ++runs && opened);
    const [running, ...behind] = await times(3, () => task.submit());
    const worker = await start(t, app, { prefetch: 2, drainTimeout: '5m' });
    await until(() => runs);
    const stopped = worker.stop();
    for (const handle of behind) await until(async () => (await statusOf(handle)) === 'queued');
    open();
    await stopped;
    assert.deepEqual([runs, await statusOf(running)], [1, 'completed']);
  });

  test('leaves a task with an exclusive name in the queue until a slot is free', async (t) => {
    const { app, front } = await createApp(t);
    const { open, opened } = latch();
    const task = app.task('not-ahead', (ctx, { waits }) => (waits ? opened : ctx.attempt));
    const running = await task.submit({ waits: true });
    const exclusive = await task.submit({}, { resources: { exclusive: ['ledger'] } });
    await start(t, app, { prefetch: 4 });
    await until(() => syncs(front).some(({ heartbeat }) => heartbeat?.some(({ id }) => id === running.id)));
    assert.equal(await statusOf(exclusive), 'queued');
    open();
    assert.equal(await exclusive.result(), 1);
  });

  test('claims free slots while the open claims cover only the prefetch, because these get no task with a lock', () => {
    for (const ahead of [4, 100]) {
      const slots = new Slots({ mixed: 4 });
      const attempts = Array.from({ length: 3 + ahead }, () => ({ assignment: { taskType: 'mixed' } }));
      for (const attempt of attempts) slots.add(attempt, noClaim(), 0);
      let claimed = slots.claimOthers(ahead).counts.get('mixed');
      for (const attempt of attempts.slice(1)) {
        slots.start(0);
        slots.remove(attempt);
        claimed += slots.claimAfter([attempt], ahead).counts.get('mixed') ?? 0;
      }
      assert.deepEqual([claimed, slots.claims], [ahead + 1, 3]);
    }
  });

  test('has a range', () => {
    const app = new App({ url: node.url });
    app.task('range', () => {});
    for (const prefetch of [-1, 1001, 1.5, '2']) assert.throws(() => new Worker(app, { prefetch }), /prefetch is .*0 to 1000/);
  });
});

describe('submits', () => {
  /** Submits `later` while the response to `earlier` is held. Returns whether the two requests overlapped. */
  async function overlap(t, earlier, later, isExpected, options = { overlapSubmits: true }) {
    const held = [];
    let inFlight = 0;
    let overlapped = false;
    const { url } = await serve(t, async (incoming, outgoing) => {
      const body = Buffer.concat(await collect(incoming)).toString();
      if (!body) return outgoing.end('{"partitions":[{}]}');
      overlapped ||= inFlight++ > 0;
      await new Promise((release) => held.push(release));
      inFlight--;
      outgoing.end(JSON.stringify({ tasks: body.trim().split('\n').map((line) => ({ id: JSON.parse(line).id })) }));
    });
    const client = new Client({ url, ...options });
    const submits = [client.submit('any', {}, earlier)];
    await until(() => held.length);
    submits.push(client.submit('any', {}, later));
    await (isExpected ? until(() => held[1]) : sleep(100));
    held[0]();
    (await until(() => held[1]))();
    await Promise.all(submits);
    return overlapped;
  }

  test('by default a batch waits for the one in flight', async (t) => {
    assert.equal(await overlap(t, {}, {}, false, {}), false);
  });

  test('with overlapSubmits, a batch leaves while another is in flight, unless either has a task whose order matters', async (t) => {
    assert.equal(await overlap(t, {}, {}, true), true);
    for (const ordered of [{ concurrency: { key: 'account', limit: 1 } }, { uniqueKey: 'once' }, { priority: 'critical' }]) {
      assert.equal(await overlap(t, ordered, {}), false);
      assert.equal(await overlap(t, {}, ordered), false);
    }
  });
});
