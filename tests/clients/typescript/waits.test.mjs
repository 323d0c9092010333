// Many submits and many `result()` calls of one client, and many log lines of one worker.

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { after, before, describe, test } from 'node:test';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { App, Client, InvalidRequestError, NotFoundError, Worker } from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';
import { aborted, collect, defer, PATIENT_NODE, PATIENT_WORKER, proxy, serve, until } from './support.mjs';

const range = (length) => Array.from({ length }, (_, index) => index);

describe('many tasks', () => {
  let node;
  before(async () => {
    node = await LocalNode.start({ args: PATIENT_NODE });
  });
  after(() => node.stop());

  async function start(t, app) {
    const worker = new Worker(app, PATIENT_WORKER);
    defer(t, () => worker.stop({ now: true }));
    await worker.start();
  }

  /** A proxy that refuses the route for many tasks. */
  const narrowProxy = (t) =>
    serve(t, async (incoming, outgoing) => {
      const { method, url } = incoming;
      const body = method === 'GET' ? undefined : Buffer.concat(await collect(incoming).catch(() => []));
      if (url.endsWith('/tasks/wait')) return outgoing.writeHead(405).end();
      const response = await fetch(node.url + url, { method, body }).catch(() => new Response(null, { status: 503 }));
      outgoing.writeHead(response.status).end(await response.text());
    });

  test('submits that are not awaited run in the order of their calls, also while their type is declared', async (t) => {
    const app = new App({ url: node.url, timeout: '90s' });
    const ran = [];
    const apply = app.task('apply', { slots: 1 }, (_, { index }) => ran.push(index));
    const submits = [];
    for (const index of range(150)) {
      submits.push(apply.submit({ index, text: index % 7 ? '' : 'é'.repeat(40_000) }));
      if (index % 11) await nextTurn();
    }
    await Promise.all(submits);
    await start(t, app);
    await until(() => ran.length === 150);
    assert.deepEqual(ran, range(150));
  });

  /** Adds or removes the length that a node states in front of each claimed payload. */
  const withLengths = (t, payloads, isStated) =>
    serve(t, async (incoming, outgoing) => {
      const { method, url } = incoming;
      const body = method === 'GET' ? undefined : Buffer.concat(await collect(incoming).catch(() => []));
      const response = await fetch(node.url + url, { method, body }).catch(() => new Response(null, { status: 503 }));
      let text = (await response.text()).replace(/("context":\{(?:"payload":"\{\\"")?\},)"payload_bytes":\d+,/g, '$1');
      for (const json of isStated && url.endsWith('/sync') ? payloads : []) {
        const member = `"payload":${json},"limit"`;
        text = text.replace(member, () => `"payload_bytes":${Buffer.byteLength(json)},${member}`);
      }
      outgoing.writeHead(response.status).end(text);
    });

  for (const isStated of [false, true]) {
    test(`a payload ${isStated ? 'with' : 'without'} a stated length reaches its handler unchanged, whatever it resembles`, async (t) => {
      const payload = { payload_bytes: 2, payload: { payload: [{}] }, text: '\\"}],"payload":{\\', ends: '\\\\', big: 2n ** 63n };
      for (const length of range(60)) payload[length] = `${'é'.repeat(length >> 1)}${'x'.repeat(length & 1)}\\"}\\`;
      payload.long = '😀{['.repeat(20_000);
      const json = JSON.stringify({ ...payload, big: 'BIG' }).replace('"BIG"', payload.big);
      const app = new App({ url: (await withLengths(t, [json, '{}'], isStated)).url, timeout: '90s' });
      const echo = app.task(`echo-${isStated}`, (ctx, given) => [given, ctx.context, ctx.parents.map(({ result }) => result[0])]);
      const context = { payload: '{"' };
      const [first, empty] = await Promise.all([echo.submit(payload, { context }), echo.submit({})]);
      const last = await echo.submit({}, { dependsOn: [first.id] });
      await start(t, app);
      const results = await Promise.all([first, empty, last].map((handle) => handle.result()));
      assert.deepEqual(results, [[payload, context, []], [{}, {}, []], [{}, {}, [payload]]]);
    });
  }

  for (const isRefused of [false, true]) {
    test(`each caller gets its own outcome from ${isRefused ? 'a node whose shared route is refused' : 'this node'}`, async (t) => {
      const app = new App({ url: node.url, timeout: '90s' });
      const square = app.task(`square-${isRefused}`, (_, { index }) => index * index);
      const client = new Client({ url: isRefused ? (await narrowProxy(t)).url : node.url, timeout: '90s' });
      const handles = (await Promise.all(range(300).map((index) => square.submit({ index })))).map(({ id }) => client.handle(id));
      const results = [...handles, client.handle(handles[299].id.toUpperCase())].map((handle) => handle.result());

      const cancelled = await square.submit({ index: 0 });
      await cancelled.cancel();
      await assert.rejects(client.handle(cancelled.id).result({ timeout: '5s' }), { name: 'TaskCancelledError' });
      await assert.rejects(client.handle(randomUUID()).result(), NotFoundError);
      await assert.rejects(client.handle('no-id').result(), (error) => error instanceof NotFoundError || error instanceof InvalidRequestError);
      await assert.rejects(handles[200].result({ timeout: '50ms' }), { name: 'TimeoutError' });
      await assert.rejects(handles[201].result({ signal: AbortSignal.timeout(50) }), DOMException);

      await start(t, app);
      assert.deepEqual(await Promise.all(results), [...range(300), 299].map((index) => index * index));
    });
  }

  test('a task is read only when the node reports that it has finished', async (t) => {
    const link = await proxy(t, node.url);
    const app = new App({ url: node.url, timeout: '90s' });
    const task = app.task('reported', (_, { index }) => index);
    const client = new Client({ url: link.url, timeout: '90s' });
    const handles = await Promise.all(range(100).map((index) => task.submit({ index })));
    const results = handles.map(({ id }) => client.handle(id).result());
    await handles[99].cancel();
    await assert.rejects(results.pop(), { name: 'TaskCancelledError' });
    await start(t, app);
    assert.deepEqual(await Promise.all(results), range(99));
    const reads = link.served.filter(({ method, url }) => method === 'GET' && !url.includes('?wait='));
    assert.ok(reads.length <= 100, `${reads.length} reads`);
  });

  test("results come with the wait's response", async (t) => {
    const link = await proxy(t, node.url);
    const app = new App({ url: node.url, timeout: '90s', onError() {} });
    const values = [null, 0, { snake_case: [2n ** 63n, 'é'] }, ...range(50)];
    const task = app.task('delivered', { maxAttempts: 1 }, (_, { index }) => (index < values.length ? values[index] : assert.fail('broken')));
    const handles = await Promise.all(range(values.length + 1).map((index) => task.submit({ index })));
    await start(t, app);
    await Promise.allSettled(handles.map((handle) => handle.result()));

    const client = new Client({ url: link.url, timeout: '90s' });
    const results = handles.map(({ id }) => client.handle(id).result());
    await assert.rejects(results.pop(), { name: 'TaskFailedError', message: /broken/ });
    assert.deepEqual(await Promise.all(results), values);
    assert.equal(link.served.filter(({ method }) => method === 'GET').length, 1);
    assert.deepEqual(await Promise.all(handles.slice(0, 2).map(({ id }) => client.handle(id).waitForRollback())), ['none', 'none']);
  });

  test('results beyond the limit of a response are read one by one', async (t) => {
    const app = new App({ url: node.url, timeout: '90s' });
    const task = app.task('large', (_, { index }) => String(index).repeat(900_000));
    const handles = await Promise.all(range(6).map((index) => task.submit({ index })));
    await start(t, app);
    for (const handle of handles) await handle.result();
    const results = await Promise.all(handles.map((handle) => handle.result()));
    assert.ok(results.every((result, index) => result === String(index).repeat(900_000)));
  });

  test('log lines and progress do not wait for a heartbeat, and take at most ten requests a second', async (t) => {
    const link = await proxy(t, node.url);
    const app = new App({ url: link.url, timeout: '90s' });
    const quiet = app.task('quiet', (ctx) => aborted(ctx.signal));
    // A heartbeat would list the quiet attempt too.
    const reports = () => link.served.filter(({ body }) => body.includes('"heartbeat"')).flatMap(({ body }) => {
      const { heartbeat } = JSON.parse(body);
      return heartbeat.length === 1 && (heartbeat[0].log || heartbeat[0].progress) ? heartbeat : [];
    });
    const live = app.task('live', async (ctx) => {
      const began = performance.now();
      let count = 0;
      for (; reports().length < 5; await sleep(5)) ctx.log(String(count++));
      assert.ok(reports().length <= (performance.now() - began) / 100 + 1);
      for (; !reports().some(({ progress }) => progress); await sleep(5)) ctx.progress(50);
      return count;
    });
    await start(t, app);
    const waiting = await quiet.submit();
    await until(async () => (await waiting.info()).status === 'running');
    const handle = await live.submit({}, { maxAttempts: 1 });
    const lines = range(await handle.result({ timeout: '90s' })).map(String);
    assert.deepEqual((await collect(handle.logs())).map(({ message }) => message), lines);
  });

  test('10,000 pending results share a few connections', async (t) => {
    const open = new Set();
    const { url } = await serve(t, async (incoming, outgoing) => {
      const body = Buffer.concat(await collect(incoming).catch(() => [])).toString();
      const request = { count: body ? JSON.parse(body).ids.length : 1 };
      if (!outgoing.destroyed) open.add(request);
      outgoing.on('close', () => open.delete(request));
    });
    const client = new Client({ url, timeout: '1h' }); // a silent request is repeated after a third of it
    const stop = new AbortController();
    setMaxListeners(0, stop.signal);
    const results = [];
    for (const _ of range(100)) {
      results.push(Promise.allSettled(range(100).map(() => client.handle(randomUUID()).result({ signal: stop.signal }))));
      await nextTurn();
    }
    await until(() => [...open].reduce((sum, { count }) => sum + count, 0) === 10_000);
    assert.ok(open.size <= 16, `${open.size} connections`);
    stop.abort();
    await Promise.all(results);
    await until(() => !open.size);
  });

  test('a finished task does not time out while its response is held up', async (t) => {
    const link = await proxy(t, node.url);
    const handle = await new App({ url: node.url }).task('held-up', () => {}).submit();
    await handle.cancel();
    link.ignore = ({ url }) => url.includes('wait=');
    const result = new Client({ url: link.url }).handle(handle.id).result({ timeout: '500ms' });
    await assert.rejects(result, { name: 'TaskCancelledError' });
  });
});
