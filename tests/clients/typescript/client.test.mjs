import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { posix } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { inspect } from 'node:util';
import * as overwatch from '@overwatch/client';
import { LocalNode, runTask } from '@overwatch/client/testing';
import { collect, first, proxy, serve, until } from './support.mjs';

const { App, Client, ConflictError, InvalidRequestError, OutcomeUnknownError, UnavailableError } = overwatch;
const ids = (items) => items.map((item) => item.id);

describe('client', { concurrency: 4 }, () => {
  let node;
  let client;
  before(async () => {
    const run = (...args) => execFileSync(process.env.OVERWATCH_BINARY, args);
    run('cluster', 'init-ca', 'ca');
    run('cluster', 'issue', 'ca', 'web', '--host', '127.0.0.1');
    const tls = ['--http-certificate', 'ca/web.crt', '--http-key', 'ca/web.key'];
    node = await LocalNode.start({ args: ['--tasks-task-types', 'idle,other', '--cluster-partitions', '3', ...tls] });
    client = new Client({ url: node.url });
  });
  after(() => node.stop());

  test('require and import give the same classes', () => {
    assert.equal(createRequire(import.meta.url)('@overwatch/client').Client, Client);
  });

  test('concurrent submits share a request, and lists page through them', async (t) => {
    const front = await proxy(t, node.url);
    const own = new Client({ url: front.url });
    const handles = await Promise.all(Array.from({ length: 1005 }, () => own.submit('idle', {}, { tags: ['many'] })));
    assert.equal(front.served.filter(({ method }) => method === 'POST').length, 2);
    assert.deepEqual(ids(await collect(client.listTasks({ tags: 'many' }))), ids(handles).reverse());
    assert.deepEqual(await collect(client.listTasks({ tags: [] })), []);
  });

  test('a bad task fails alone', async () => {
    let deep = {};
    for (let i = 0; i < 100; i++) deep = { deep };
    const circular = {};
    circular.self = circular;
    const results = await Promise.allSettled([
      client.submit('idle'),
      client.submit('typo'),
      client.submit('idle', {}, { priority: 'urgent' }),
      client.submit('idle', { text: 'caf\udce9' }),
      client.submit('idle', deep),
      client.submit('idle', { text: 'x'.repeat(2 << 20) }),
      client.submit('idle', circular),
      client.submit('idle', {}, { timeout: 5000 }),
      client.submit('idle', {}, { scheduledAt: new Date('soon') }),
      client.submit('idle', { n: 2n ** 64n }),
      client.submit('idle'),
    ]);
    const errors = [...Array(5).fill('InvalidRequestError'), ...Array(3).fill('TypeError'), 'RangeError'];
    assert.deepEqual(results.map(({ reason }) => reason?.name), [undefined, ...errors, undefined]);
    assert.equal(results[1].reason.code, 'unknown_type');
    assert.match(results[2].reason.errors[0].field, /priority/);
    assert.match(results[7].reason.message, /timeout is 5000; give a duration with a unit/);
  });

  test('a submit whose response is lost stores one task', async (t) => {
    const front = await proxy(t, node.url);
    front.lose = first('/tasks/batch');
    const handle = await new Client({ url: front.url }).submit('idle', {}, { tags: ['lost'], id: null });
    assert.equal(front.served.filter(({ method }) => method === 'POST').length, 2);
    assert.deepEqual(ids(await collect(client.listTasks({ tags: 'lost' }))), [handle.id]);
  });

  test('a conditional write whose response is lost is not repeated', async (t) => {
    const front = await proxy(t, node.url);
    front.lose = first('/keys/');
    await assert.rejects(new Client({ url: front.url }).setKey('lost', 'x', { version: 0 }), OutcomeUnknownError);
    assert.equal(front.served.length, 1);
  });

  test('an unconfirmed submit names its id, and an unsent one does not', async (t) => {
    const sent = [];
    const gateway = await serve(t, async (request, response) => {
      if (request.method === 'GET') return response.end('{"partitions":[{}]}');
      sent.push(JSON.parse(Buffer.concat(await collect(request))).id);
      response.writeHead(504).end('<html>Gateway Timeout</html>');
    });
    const own = new Client({ url: gateway.url, timeout: '2s' });
    await assert.rejects(own.submit('idle'), (error) => {
      assert.ok(error instanceof OutcomeUnknownError);
      assert.deepEqual([...new Set(sent)], [error.taskId]);
      return true;
    });
    gateway.close();
    const refused = new Client({ url: gateway.url, timeout: '50ms' });
    await assert.rejects(refused.submit('idle'), { name: 'UnavailableError' });
  });

  test('requests pass over addresses that are overloaded, foreign or frozen', async (t) => {
    const overloaded = await serve(t, (_, response) => response.writeHead(503).end());
    const foreign = await serve(t, (_, response) => response.end('<html>Welcome</html>'));
    const frozen = await serve(t, () => {});
    const own = new Client({ url: `${overloaded.url}, ${foreign.url}, ${frozen.url}, ${node.url}`, timeout: '9s' });
    assert.equal((await own.request('GET', '/status')).running, true);
  });

  test('64-bit integers are exact, and the keys of user data keep their case', async () => {
    const payload = { max_u: 2n ** 64n - 1n, minI: -(2n ** 63n), odd: [2n ** 53n + 1n], safe: 2 ** 53 - 1 };
    Object.assign(payload, { float: 0.1234567890123456, text: 'a\\":12345678901234567890' });
    const context = { user_id: 'a&b', traceId: 't' };
    const handle = await client.submit('idle', payload, { context, assignedTo: 'ann', scheduledAt: new Date(4e12) });
    const info = await handle.info();
    assert.deepEqual([info.payload, info.context, info.assignedTo, info.status], [payload, context, 'ann', 'pending']);
    assert.deepEqual(ids(await collect(client.listTasks({ context, createdFrom: new Date(0) }))), [handle.id]);
  });

  test('unique keys are scoped to the task type', async () => {
    const submit = async (type, prefixKeys) => (await client.submit(type, {}, { uniqueKey: 'u', prefixKeys })).id;
    assert.equal(await submit('idle'), await submit('idle'));
    assert.notEqual(await submit('idle'), await submit('other'));
    assert.equal(await submit('idle', false), await submit('other', false));
  });

  test('flow control options reach the node', async () => {
    const rate = [{ key: 'a', limit: 5, per: '1m' }, { key: 'b' }];
    const submit = () => client.submit('idle', {}, { uniqueKey: 'flow', onConflict: 'replace', maxDelay: '1m', rate });
    const [first, second] = [await submit(), await submit()];
    assert.equal((await first.info()).status, 'cancelled');
    assert.deepEqual(ids(await collect(client.listTasks({ uniqueKey: 'idle:flow', status: 'queued' }))), [second.id]);
    await assert.rejects(second.holdLimit('5s'), /only a running task/);
  });

  test('an app submits before any worker exists, with its defaults and hooks', async () => {
    const app = new App({ url: node.url });
    app.beforeSubmit((spec) => Object.assign(spec.context, { trace: 't' }));
    const task = app.task('fresh', { maxAttempts: 7, retry: { base: '9s' }, priority: 'low', slots: 2 }, () => {});
    const plain = await (await task.submit()).info();
    assert.deepEqual([plain.retry.maxAttempts, plain.priority, plain.context], [7, 'low', { trace: 't' }]);
    const overridden = await task.submit({}, { retry: { maxAttempts: 2 }, priority: undefined });
    const { retry, priority } = await overridden.info();
    assert.deepEqual([retry.maxAttempts, retry.base, priority], [2, 9, 'low']);
  });

  test('task types are declared, paused and resumed', async () => {
    await client.declareTaskType('foreign');
    assert.equal((await (await client.submit('foreign')).info()).status, 'queued');
    const isPaused = async () =>
      (await client.request('GET', '/task-types')).task_types.find((type) => type.task_type === 'foreign').paused;
    await client.pauseTaskType('foreign');
    assert.equal(await isPaused(), true);
    await client.resumeTaskType('foreign');
    assert.equal(await isPaused(), false);
    await assert.rejects(client.pauseTaskType('misspelt'), { name: 'NotFoundError' });
  });

  test('a child task continues the trace of its parent unless it has its own', async () => {
    const trace = { traceparent: `00-${'1'.repeat(32)}-${'2'.repeat(16)}-01`, tracestate: 'vendor=1' };
    const own = { traceparent: `00-${'3'.repeat(32)}-${'4'.repeat(16)}-01` };
    const child = async (context) => (await (await client.submit('idle', {}, { context })).info()).context;
    const app = new App();
    const parent = app.task('parent', { context: { ...trace, user: 'ann' } }, () => Promise.all([child(), child(own)]));
    assert.deepEqual(await runTask(app, parent.spec()), [trace, own]);
  });

  test('waiting for a result ends on a timeout, an abort and a cancel', async () => {
    const handle = await client.submit('idle');
    await assert.rejects(handle.result({ timeout: '20ms' }), { name: 'TimeoutError' });
    const controller = new AbortController();
    const waiting = handle.result({ signal: controller.signal });
    setImmediate(() => controller.abort(new Error('enough')));
    await assert.rejects(waiting, /enough/);
    const crowd = Promise.allSettled(Array.from({ length: 100 }, () => handle.result()));
    assert.equal(await handle.cancel('not needed'), true);
    assert.equal(await handle.cancel(), true);
    for (const { reason } of await crowd) assert.match(`${reason}`, /^TaskCancelledError: .*not needed/);
    await assert.rejects(client.handle('01a20429-b4f1-7000-8000-0cf1c204a564').info(), overwatch.NotFoundError);
  });

  test('logs page forward when the node left lines out, and continued entries are joined', async (t) => {
    const entry = (sequence, message, data = null) => ({ sequence, attempt: 1, message, data });
    const pages = {
      '?limit=1000': { entries: [entry(4, 'last')], next: 4, more: true },
      '?oldest=true&limit=10000': { entries: [entry(1, 'a'), entry(2, 'b', { continued: true })], next: 2, more: true },
      '?oldest=true&limit=10000&after=2': { entries: [entry(3, 'c'), entry(4, 'last')], next: 4, more: false },
    };
    const mock = await serve(t, ({ url }, response) => response.end(JSON.stringify(pages[url.split('logs')[1]])));
    const lines = await collect(new Client({ url: mock.url }).handle('x').logs());
    assert.deepEqual(lines.map((line) => line.message), ['a', 'bc', 'last']);
  });

  test('events resume after a lost connection and from a cursor', async (t) => {
    const front = await proxy(t, node.url);
    const events = await new Client({ url: front.url }).events({ kinds: ['gate_opened', 'gate_closed'] });
    await client.setGate('deploy', { open: false, reason: 'freeze' });
    const closed = (await events.next()).value;
    front.disconnect();
    await client.setGate('deploy', { open: true });
    const opened = (await events.next()).value;
    assert.deepEqual([closed.kind, opened.kind], ['gate_closed', 'gate_opened']);
    const waiting = events.next();
    await events.return();
    assert.equal((await waiting).done, true);
    const controller = new AbortController();
    const again = [];
    const options = { kinds: ['gate_opened'], after: closed.cursor, signal: controller.signal };
    for await (const event of await client.events(options)) {
      again.push(event.time);
      controller.abort();
    }
    assert.deepEqual(again, [opened.time]);
    assert.equal((await client.getGate('deploy')).open, true);
    await assert.rejects(client.events({ after: 'yesterday' }), InvalidRequestError);
  });

  test('a subscription survives its callback', async () => {
    const errors = [];
    const handle = await client.submit('idle');
    const own = new Client({ url: node.url, onError: (error) => errors.push(error.message) });
    const fail = (event) => Promise.reject(new Error(event.kind));
    const subscription = await own.subscribe(fail, { taskId: handle.id, kinds: ['task_cancelled', 'task_deleted'] });
    await handle.cancel();
    await client.request('DELETE', `/tasks/${handle.id}`);
    await until(() => errors.length === 2);
    subscription.cancel();
    assert.deepEqual(errors, ['task_cancelled', 'task_deleted']);
  });

  test('keys hold text and bytes, with compare-and-set', async () => {
    const version = await client.setKey('kv/a b?#é', 'text', { version: 0 });
    await assert.rejects(client.setKey('kv/a b?#é', 'other', { version: 0 }), ConflictError);
    await client.setKey('kv/bytes', new Uint8Array([0xff, 0]));
    const listed = (await collect(client.listKeys('kv/'))).map(({ key, value }) => [key, [...value]]);
    assert.deepEqual(listed, [['kv/a b?#é', [...Buffer.from('text')]], ['kv/bytes', [0xff, 0]]]);
    assert.equal((await client.getKey('kv/a b?#é')).version, version);
    await client.deleteKey('kv/a b?#é', { version });
    await client.deleteKey('kv/a b?#é');
    assert.equal(await client.getKey('kv/a b?#é'), undefined);
  });

  test('schedules and workflows', async () => {
    const idle = { taskType: 'idle' };
    await client.setSchedule('nightly', idle, { cron: '0 3 * * *', timeZone: 'UTC' });
    assert.match((await client.getSchedule('nightly')).next, /T03:00:00/);
    await client.deleteSchedule('nightly');
    await assert.rejects(client.getSchedule('nightly'), overwatch.NotFoundError);
    const flow = await client.submitWorkflow('flow', { a: idle, b: { ...idle, dependsOn: ['a'] } });
    assert.deepEqual((await flow.tasks.b.info()).dependsOn, [flow.tasks.a.id]);
    assert.equal(await client.cancelWorkflow(flow.id), true);
    await until(async () => (await client.getWorkflow(flow.id)).status === 'cancelled');
  });

  test('monitors, metrics and alerts', async () => {
    const thresholds = { used_percent: { warning: 98, badWhen: 'high' } };
    await client.setMonitor('root', { kind: 'disk', target: '/', interval: '1h', paused: true, thresholds });
    const monitor = await client.getMonitor('root');
    assert.deepEqual([monitor.interval, monitor.thresholds.used_percent.badWhen], [3600, 'high']);
    await client.deleteMonitor('root');
    assert.equal((await client.pushMetric('orders', 'waiting', 120, { critical: 100 })).status, 'critical');
    const alert = await until(async () => (await collect(client.listAlerts({ resourceId: 'orders' })))[0]);
    assert.ok((await client.healthSummary()).activeAlerts.some(({ resourceId }) => resourceId === 'orders'));
    assert.equal((await client.acknowledgeAlert(alert.id)).state, 'acknowledged');
    assert.equal((await client.resolveAlert(alert.id, 'drained')).state, 'resolved');
    const history = () => client.metricHistory(`${alert.resourceType}/orders`, 'waiting', { to: '+1m' });
    assert.equal((await until(async () => (await history()).points[0])).max, 120);
    await assert.rejects(client.pushMetric('orders', 'waiting', Number.NaN), TypeError);
  });

  test('TLS verifies the certificate', async () => {
    const url = node.url.replace('http:', 'https:');
    assert.ok((await new Client({ url, caFile: 'ca/ca.crt' }).submit('idle')).id);
    await assert.rejects(new Client({ url, timeout: '1h' }).stats(), (error) => {
      return error instanceof UnavailableError && /certificate.*caFile/.test(error.message);
    });
  });

  test('an access key limits the client and is never printed', async () => {
    const { secret } = await client.request('POST', '/access/keys', { name: 'reader', role: 'viewer' });
    const reader = new Client({ url: node.url, key: secret });
    await assert.rejects(reader.submit('idle'), overwatch.AccessDeniedError);
    assert.ok(!inspect(reader, { depth: 20 }).includes(secret));
  });

  test('bad options name the problem', async () => {
    assert.throws(() => new Client({ url: [] }), /url is empty/);
    assert.throws(() => new Client({ url: 'ftp://127.0.0.1' }), /expected http/);
    assert.throws(() => new Client({ timeout: 30 }), /timeout is 30/);
    assert.throws(() => new App().task('Bad Name', () => {}), /invalid task type/);
    assert.throws(() => client.handle(''), /non-empty string/);
    await assert.rejects(LocalNode.start({ binary: './missing' }), /OVERWATCH_BINARY/);
    await assert.rejects(LocalNode.start({ args: ['--no-such-option'] }), /did not start[\s\S]*no-such-option/);
  });
});

test("the library's modules have no import cycle, even through types, and load no test helper", () => {
  const read = (file) => readFileSync(`node_modules/@overwatch/client/dist/${file}`, 'utf8');
  const checked = new Set();
  const visit = (name, path) => {
    assert.ok(!path.includes(name), [...path, name].join(' -> '));
    if (checked.has(name)) return;
    const text = read(`${name}.js`) + read(`${name}.d.ts`);
    for (const [, next] of text.matchAll(/(?:require\(|from )["'](\.[\w./-]+)["']/g)) visit(posix.join(name, '..', next), [...path, name]);
    checked.add(name);
  };
  for (const entry of ['index', 'cli', 'child', 'supervisor']) visit(entry, []);
  assert.deepEqual(['testing', 'replay-testing', 'memory-steps'].filter((name) => checked.has(name)), []);
  visit('testing', []);
  assert.ok(checked.has('sockets') && checked.has('lenient/rules'));
});
