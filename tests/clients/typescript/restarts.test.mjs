// Planned operations repeat nothing: a deploy of the worker, a restart of its node, and a drained node behind a balancer.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import * as net from 'node:net';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { App, Worker } from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';
import { aborted, defer, HOST, PATIENT_NODE, PATIENT_WORKER, proxy, serve, startCluster, stepsProtocol, until } from './support.mjs';

let node;
before(async () => {
  node = await LocalNode.start({ args: PATIENT_NODE });
  await stepsProtocol(node);
});
after(() => node.stop());

/** `log` has its errors, and its warnings as strings. */
function createApp(options) {
  const log = [];
  const note = (entry) => log.push(entry);
  return Object.assign(new App({ url: node.url, timeout: '90s', onError: note, onWarning: note, ...options }), { log });
}

async function start(t, app, options) {
  const worker = new Worker(app, { ...PATIENT_WORKER, module: 'app.mjs', ...options });
  defer(t, () => worker.stop({ now: true }));
  await worker.start();
  return worker;
}

/** A promise that the test resolves. `isAwaited` is set once a handler has called `pass`. */
function gate() {
  const state = { isAwaited: false };
  const opened = new Promise((open) => Object.assign(state, { open }));
  const pass = () => {
    state.isAwaited = true;
    return opened;
  };
  return Object.assign(state, { pass });
}

/** A TCP balancer. New connections go to `target`, and the others stay where they are. */
async function balancer(t, target) {
  const state = { target };
  const sockets = [];
  const server = net.createServer((incoming) => {
    const { hostname, port } = new URL(state.target);
    const outgoing = net.connect(Number(port), hostname);
    sockets.push(incoming, outgoing);
    incoming.on('error', () => outgoing.destroy()).pipe(outgoing);
    outgoing.on('error', () => incoming.destroy()).pipe(incoming);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  defer(t, () => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return Object.assign(state, { url: `http://127.0.0.1:${server.address().port}`, stopListening: () => server.close() });
}

/** For `proxy.reply`: no heartbeat reaches the node. */
const answersHeartbeats = (stop) => (request) => request.body.includes('"heartbeat"') && [200, { finished: [], attempts: [], stop, rejected: [] }];

function deployTests() {
  /** Returns the task, once its worker has stopped. `late.pass()` resolves after the shutdown's stop. */
  async function deploy(t, type, definition, handler) {
    const [app, late] = [createApp(), gate()];
    const { url } = await serve(t, (_, response) => late.pass().then(() => response.end('sent')));
    const task = app.task(type, definition, (ctx) => handler(ctx, late.pass, app.log));
    let witnessed = false;
    // The worker stops its attempts in the order of their starts, and this one starts last.
    const witness = app.task(`${type}-witness`, async ({ signal }) => {
      witnessed = true;
      await aborted(signal);
      late.open('sent');
    });
    const worker = await start(t, app);
    const handle = await task.submit({ gate: url });
    await until(() => late.isAwaited);
    await witness.submit();
    await until(() => witnessed);
    await worker.stop({ now: true });
    return { ...(await handle.info()), handle, log: app.log };
  }

  const KEPT = {
    plain: (_, late) => late(),
    step: (ctx, late) => ctx.step('send', late),
    'timed-step': (ctx, late) => ctx.step('send', late, { timeout: '5m' }),
    'after-a-defer': (ctx, late) => ctx.defer('clean', () => {}).then(late),
  };
  for (const [type, handler] of Object.entries(KEPT)) {
    test(`keeps the result of a handler that never looked at the stop: ${type}`, async (t) => {
      const { status, result, log } = await deploy(t, `kept-${type}`, { rollback: assert.fail }, handler);
      assert.deepEqual([status, result, log], ['completed', 'sent', []]);
    });
  }

  test('keeps the result of a child process', async (t) => {
    const { status, result } = await deploy(t, 'isolated-invoice', { process: true }, assert.fail);
    assert.deepEqual([status, result], ['completed', 'sent']);
  });

  const partial = () => 'partial';
  const DISCARDED = {
    signal: (ctx, late) => late().then(() => ctx.signal.aborted),
    'early-signal': ({ signal }, late) => late().then(() => signal.aborted),
    'step-signal': (ctx, late) => ctx.step('send', ({ signal }) => late().then(() => signal.aborted)),
    'timed-step-signal': (ctx, late) => ctx.step('send', ({ signal }) => late().then(() => signal.aborted), { timeout: '5m' }),
    'refused-step': (ctx, late) => late().then(() => ctx.step('send', assert.fail).catch(partial)),
    'step-with-tries-left': (ctx, late) => ctx.step('send', () => late().then(assert.fail), { maxAttempts: 3 }).catch(partial),
  };
  for (const [type, handler] of Object.entries(DISCARDED)) {
    test(`hands back a task whose result may be partial: ${type}`, async (t) => {
      const { status, log } = await deploy(t, `discarded-${type}`, {}, handler);
      assert.deepEqual([status, log], ['queued', []]);
    });
  }
}

function nodeTests() {
  test('a step, a submit and an outcome wait for a restarting node, and nothing runs twice', async (t) => {
    const options = { args: [...PATIENT_NODE, '--http', `${HOST}:19130`], dataDir: mkdtempSync('restarted-') };
    let own = await LocalNode.start(options);
    defer(t, () => own.stop());
    await stepsProtocol(own);
    const [app, effects] = [createApp({ url: own.url }), []];
    const gates = { write: gate(), submit: gate(), outcome: gate() };
    const act = (name) => gates[name].pass().then(() => effects.push(name));
    const receipt = app.task('receipt', () => effects.push('receipt'));
    const tasks = [
      app.task('write', (ctx) => ctx.step('charge', () => act('write'))),
      app.task('submit', (ctx) => ctx.step('order', () => act('submit').then(async () => (await receipt.submit()).id))),
      app.task('outcome', () => act('outcome')),
    ];
    await start(t, app);
    const handles = await Promise.all(tasks.map((task) => task.submit()));
    await until(() => Object.values(gates).every(({ isAwaited }) => isAwaited));
    process.kill(own.pid, 'SIGKILL');
    await own.stop();
    for (const each of Object.values(gates)) each.open();
    await until(() => effects.length === 3);
    own = await LocalNode.start(options);
    const [, receiptId] = await Promise.all(handles.map((handle) => handle.result()));
    await receipt.handle(receiptId).result();
    assert.deepEqual(effects.sort(), ['outcome', 'receipt', 'submit', 'write']);
    for (const handle of handles) assert.equal((await handle.info()).attempt, 1);
  });

  test('a worker whose claim is refused registers again, because the node may have lost its terms', async (t) => {
    const front = await proxy(t, node.url);
    const app = createApp({ url: front.url });
    app.task('refused', () => {});
    front.reply = ({ body }) => body.includes('"claim"') && [503, { error: { code: 'unavailable', message: 'register again' } }];
    await start(t, app);
    await until(() => front.served.filter(({ url }) => url.endsWith('/workers')).length > 1);
  });

  const waysToFail = {
    refuses: (_t, front) => front.stopListening(),
    closes: async (t, front) => (front.target = (await serve(t, (_, response) => response.destroy())).url),
    'responds with 503 on': async (t, front) => (front.target = (await serve(t, (_, response) => response.writeHead(503).end())).url),
  };
  for (const [how, begin] of Object.entries(waysToFail)) {
    test(`a balancer that ${how} new connections is still reached through an open one`, async (t) => {
      const late = gate();
      const slow = await serve(t, (_, response) => late.pass().then(() => response.end('{"node":"a"}')));
      const front = await balancer(t, slow.url);
      const { client } = createApp({ url: front.url });
      const inFlight = client.request('GET', '/slow');
      await until(() => late.isAwaited);
      await begin(t, front);
      client.request('GET', '/cluster').catch(() => {});
      await sleep(300); // its first tries fail
      late.open();
      await inFlight;
      assert.deepEqual(await client.request('GET', '/cluster'), { node: 'a' });
    });
  }

  for (const member of ['finish', 'heartbeat']) {
    test(`a refused ${member} is sent to the next address, although the first accepts the registration`, async (t) => {
      const [refusing, other] = [await proxy(t, node.url), await proxy(t, node.url)];
      const hasMember = ({ body }) => body.includes(`"${member}"`);
      refusing.reply = (request) => hasMember(request) && [404, { error: { code: 'not_found', message: 'no such route' } }];
      const [app, late] = [createApp({ url: [refusing.url, other.url] }), gate()];
      const task = app.task(`refused-${member}`, (ctx) => late.pass().then(() => ctx.attempt));
      if (member === 'finish') late.open();
      await start(t, app);
      const handle = await task.submit();
      await until(() => other.served.some(hasMember));
      late.open();
      assert.equal(await handle.result(), 1);
    });
  }

  for (const status of [401, 403]) {
    test(`steps that a proxy denies with ${status} are sent to the next address`, async (t) => {
      const denying = await proxy(t, node.url);
      denying.reply = ({ url }) => url.endsWith('/workers/steps') && [status, 'denied'];
      const app = createApp({ url: [denying.url, node.url] });
      const task = app.task(`denied-${status}`, { maxAttempts: 1 }, (ctx) => ctx.step('work', () => 'done'));
      await start(t, app);
      assert.equal(await (await task.submit()).result(), 'done');
    });
  }

  test('a worker behind one address leaves a drained node, and takes its attempt along', async (t) => {
    const [drained, other] = await startCluster(t, 19_140);
    const front = await balancer(t, drained.url);
    const [app, late] = [createApp({ url: front.url }), gate()];
    const task = app.task('moved', { slots: 2 }, (ctx, { waits }) => (waits ? late.pass().then(() => ctx.attempt) : 0));
    await start(t, app);
    const long = await task.submit({ waits: true });
    await until(() => late.isAwaited);
    front.target = other.url;
    await app.client.request('POST', '/cluster/nodes/a/drain');
    const nodeOfNextTask = () => task.submit().then((handle) => handle.result({ timeout: '90s' }).then(() => handle.info()));
    await until(async () => (await nodeOfNextTask()).node === 'b');
    late.open();
    assert.equal(await long.result(), 1);
  });

  for (const [type, report] of Object.entries({ step: (ctx) => ctx.step('late', () => 1), outcome: assert.fail, heartbeat: (ctx) => aborted(ctx.signal) })) {
    test(`the loss of an attempt that its ${type} reveals is logged once, and not as a failure`, async (t) => {
      const front = await proxy(t, node.url);
      const [app, late] = [createApp({ url: front.url }), gate()];
      let attempt; // on a busy machine, an earlier one may have come too late for its claim
      const task = app.task(`lost-${type}`, { slots: 1 }, (ctx) => {
        attempt = ctx.attempt;
        return late.pass().then(() => report(ctx));
      });
      front.reply = answersHeartbeats([]);
      const handle = await task.submit();
      const worker = await start(t, app, { lease: '3s' });
      await until(() => late.isAwaited);
      const successor = createApp();
      successor.task(task.taskType, () => {});
      await start(t, successor);
      await handle.result();
      if (type === 'heartbeat') front.reply = () => false;
      late.open();
      await worker.stop();
      const [entry, ...others] = app.log.filter((each) => String(each).includes(handle.id));
      assert.match(String(entry), new RegExp(`^OverwatchError: attempt ${attempt} of task lost-${type} \\(${handle.id}\\) is lost: .*lease`));
      assert.deepEqual(others, []);
    });
  }

  test('a stop from an older node that shuts down is logged with its cause, and the handler is not blamed', async (t) => {
    const front = await proxy(t, node.url);
    const app = createApp({ url: front.url });
    const task = app.task('interrupted', ({ id, token }) => {
      front.reply = answersHeartbeats([{ id, token, reason: 'shutdown' }]);
      void worker.stop(); // a draining worker waits less long for a stopped handler
      return new Promise(() => {});
    });
    const worker = await start(t, app);
    await task.submit();
    await until(() => app.log.length > 1);
    await worker.stop({ now: true });
    assert.match(app.log[0].message, /is lost: its node is shutting down/);
    assert.doesNotMatch(app.log[1].message, /ignores/);
  });
}

describe('restarts', { concurrency: true }, () => {
  describe('a deploy', { concurrency: 4 }, deployTests);
  describe('a node', { concurrency: true }, nodeTests);
});
