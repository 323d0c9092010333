// Idle, silent and slow connections, host names during trouble with the name server, and the log of a node's restart.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import dns from 'node:dns';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import * as net from 'node:net';
import { after, before, describe, mock, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { Worker as Thread } from 'node:worker_threads';
import { App, Client, UnavailableError, Worker } from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';
import { link } from './link.mjs';
import { defer, HOST, PATIENT_NODE, PATIENT_WORKER, proxy, stepsProtocol, until } from './support.mjs';

const PATIENT = '90s';
const TIMEOUT = '12s'; // for the tests that wait for a third of it
const SUBMIT = 'POST /api/overwatch/tasks/batch';
const NAMES = Array.from({ length: 10 }, (_, index) => `name${index}.test`);
const ALLOWED_HOSTS = ['--http-allowed-hosts', NAMES.join()];

const run = promisify(execFile);

let node;
before(async () => {
  node = await LocalNode.start({ args: [...PATIENT_NODE, ...ALLOWED_HOSTS] });
  await stepsProtocol(node);
});
after(() => node.stop());

/** The client has made a submit, on the newest flow. */
async function usedClient(t, timeout = PATIENT) {
  const front = await link(t, node.url);
  const client = new Client({ url: front.url, timeout });
  await client.submit('noop');
  return { front, client };
}

/** Moves one clock forward until the test ends. */
function skip(t, clock, ms) {
  const now = clock.now.bind(clock);
  clock.now = () => now() + ms;
  defer(t, () => Object.assign(clock, { now }));
}

async function startWorker(t, app, options) {
  const worker = new Worker(app, { ...PATIENT_WORKER, ...options });
  defer(t, () => worker.stop({ now: true }));
  await worker.start();
}

function loggingApp(url, timeout) {
  const [errors, warnings] = [[], []];
  const app = new App({ url, timeout, strict: true, onError: (x) => errors.push(x), onWarning: (x) => warnings.push(x) });
  return { app, errors, warnings };
}

/** These tests move a clock or keep the event loop busy, so they run alone. Only the wall clock advances while a machine is suspended. */
function solitaryTests() {
  test('only a submit reuses an old connection', async (t) => {
    const { front, client } = await usedClient(t);
    skip(t, Date, 20_000);
    await client.submit('noop', { second: true });
    assert.equal(front.carriers('"second"')[0], front.carriers(SUBMIT)[0]);
    skip(t, Date, 3000);
    const count = front.flows.length;
    await client.stats();
    assert.equal(front.flows.length, count + 1);
  });

  test('no submit reuses a connection after 45 s', async (t) => {
    const { front, client } = await usedClient(t);
    const count = front.flows.length;
    skip(t, Date, 46_000);
    await client.submit('noop', { second: true });
    assert.deepEqual(front.carriers('"second"'), [count]);
  });

  test('a large submit does not reuse an old connection', async (t) => {
    const { front, client } = await usedClient(t);
    const count = front.flows.length;
    skip(t, Date, 20_000);
    await client.submit('noop', { second: 'x'.repeat(20_000) });
    assert.deepEqual(front.carriers('"second"'), [count]);
  });

  test('a batch with a unique key does not reuse an old connection', async (t) => {
    const { front, client } = await usedClient(t);
    const count = front.flows.length;
    skip(t, Date, 20_000);
    await Promise.all([client.submit('noop'), client.submit('noop', { second: true }, { uniqueKey: 'key' })]);
    assert.deepEqual(front.carriers('"second"'), [count]);
  });

  test('a submit leaves an old connection that stays silent', async (t) => {
    const { front, client } = await usedClient(t, '1h');
    skip(t, Date, 20_000);
    front.silence();
    await client.submit('noop', { repeated: true });
    const [old, ...others] = front.carriers('"repeated"');
    assert.equal(others.length, 1);
    await until(() => front.flows[old].isClosed);
  });

  test('no such name is bridged for ten minutes, and other failures for longer', async (t) => {
    let code;
    const { lookup } = dns;
    t.mock.method(dns, 'lookup', (name, options, callback) => {
      if (code && name === NAMES.at(-1)) callback(Object.assign(new Error(code), { code }));
      else lookup(name === NAMES.at(-1) ? '127.0.0.1' : name, options, callback);
    });
    const connect = (timeout) => new Client({ url: node.url.replace('127.0.0.1', NAMES.at(-1)), timeout }).stats();
    await connect(PATIENT);
    for (const [seconds, failure] of [[3600, 'ENOTFOUND'], [500, 'ENOTFOUND'], [3600, 'EAI_AGAIN']]) {
      skip(t, performance, seconds * 1000);
      code = failure;
      await connect(TIMEOUT);
    }
    code = 'ENOTFOUND';
    await assert.rejects(connect('1s'), /ENOTFOUND/);
  });

  test('an outage reaches onError once it has outlasted a restart', async (t) => {
    const front = await proxy(t, node.url);
    const { app, errors, warnings } = loggingApp(front.url, '200ms');
    const { cancel } = await until(() => app.client.subscribe(() => {}).catch(() => {}));
    defer(t, cancel);
    front.close();
    await until(() => warnings.length);
    assert.deepEqual(errors, []);
    skip(t, performance, 61_000);
    assert.ok((await until(() => errors[0])) instanceof UnavailableError);
  });
}

function connectionTests() {
  test('one idle connection stays open and serves the next submit', async (t) => {
    const { front, client } = await usedClient(t);
    await Promise.all([client.stats(), client.stats(), client.stats()]);
    await until(() => front.flows.filter(({ isClosed }) => !isClosed).length === 1);
    const count = front.flows.length;
    await client.submit('noop', { second: true });
    assert.ok(front.carriers('"second"')[0] < count);
  });

  test('an idle connection keeps no program alive', async () => {
    const program = `const client = new (require('@overwatch/client').Client)({ url: '${node.url}' });
      client.submit('noop').then(() => setTimeout(() => setImmediate(() => console.log(process.getActiveResourcesInfo().join())), 2500));`;
    const { stdout } = await run(process.execPath, ['-e', program]);
    assert.doesNotMatch(stdout, /TCP|Timeout/);
  });

  test('submits move away from a dead machine behind one address, and keep their order', async (t) => {
    const { front, client } = await usedClient(t, TIMEOUT);
    front.silence();
    const first = client.submit('noop', { first: true });
    await until(() => front.carriers('"first"').length);
    const second = client.submit('noop');
    assert.equal(await Promise.race([second.then(() => 'second'), first.then(() => 'first')]), 'first');
    await second;
  });

  test('a large request is not repeated while a proxy holds it', async (t) => {
    const front = await link(t, node.url);
    front.up = async (bytes, sink) => {
      if (bytes.includes(SUBMIT)) await sleep(5000); // more than a third of the timeout
      sink.write(bytes);
    };
    await new Client({ url: front.url, timeout: TIMEOUT }).submit('noop', { text: 'x'.repeat(90_000) });
    assert.equal(front.carriers(SUBMIT).length, 1);
  });

  test('a slow response still counts after the move', async (t) => {
    const front = await link(t, node.url);
    front.down = async (bytes, sink) => {
      front.silentFlows = 1;
      await until(() => front.flows.length === 2);
      sink.write(bytes);
    };
    await new Client({ url: front.url, timeout: TIMEOUT }).stats();
    await until(() => front.flows[1].isClosed);
  });

  test('an event stream moves too, and its subscription can be cancelled', async (t) => {
    const front = Object.assign(await link(t, node.url), { silentFlows: 1 });
    const events = [];
    const client = new Client({ url: front.url, timeout: TIMEOUT });
    const subscription = await client.subscribe((event) => events.push(event));
    await new Client({ url: node.url, timeout: PATIENT }).submit('noop');
    await until(() => events.length);
    await subscription.cancel();
    await until(() => front.flows.every(({ isClosed }) => isClosed));
    assert.equal(front.flows.length, 2);
  });

  test('a call that is not idempotent never moves', async (t) => {
    const front = Object.assign(await link(t, node.url), { silentFlows: 1 });
    await assert.rejects(new Client({ url: front.url, timeout: '1s' }).request('POST', '/tasks', {}), UnavailableError);
    assert.ok(front.carriers('POST').length <= 1);
  });

  test('only a call whose late copy is harmless moves', async (t) => {
    const { id } = await new Client({ url: node.url, timeout: PATIENT }).submit('noop', {}, { scheduledAt: '+1h' });
    const calls = {
      gate: (client) => client.setGate('database', { open: false }),
      key: (client) => client.request('PUT', '/keys/mode', { value: 'old' }),
      pause: (client) => client.pauseTaskType('paused'),
      cancel: (client) => client.handle(id).cancel(),
      signal: (client) => client.handle(id).signal('go', null, { messageId: '1' }),
      workflow: (client) => client.submitWorkflow('flow', { only: { taskType: 'noop' } }),
    };
    const moved = Object.entries(calls).map(async ([name, call]) => {
      const front = Object.assign(await link(t, node.url), { silentFlows: 1000 });
      await assert.rejects(call(new Client({ url: front.url, timeout: '6s' })), UnavailableError);
      return front.carriers(' HTTP/1.1').length > 1 && name;
    });
    assert.deepEqual((await Promise.all(moved)).filter(Boolean), ['signal', 'workflow']);
  });

  // The worker is told a lease of 12 s, so it allows a claim 8 s, or 4.5 s on the event loop. The node keeps the attempt much longer.
  for (const [claimer, ms] of Object.entries({ supervisor: 8300, 'event-loop': 5000 })) {
    test(`a claim of the ${claimer} is awaited while its response arrives`, async (t) => {
      const front = await link(t, node.url);
      front.down = async (bytes, sink) => {
        let text = bytes.toString().replace('"lease":60', '"lease":12');
        const end = text.includes('trickled') ? performance.now() + ms : 0;
        if (end) await sleep(ms - 5000); // a late beginning leaves more time for the end
        for (let size = text.indexOf('trickled'); performance.now() < end; size = 1) {
          sink.write(text.slice(0, size));
          text = text.slice(size);
          await sleep(500);
        }
        sink.write(text);
      };
      const { app } = loggingApp(front.url, PATIENT);
      const task = app.task(`large-${claimer}`, (ctx) => ctx.attempt);
      if (claimer === 'event-loop') await task.submit(); // its outcome takes the claim along
      const { id } = await task.submit({ text: 'trickled' });
      await startWorker(t, app, { slots: 1 });
      assert.equal(await new Client({ url: node.url, timeout: PATIENT }).handle(id).result(), 1);
    });
  }
}

function restartTests() {
  test('a planned restart of the node reaches onWarning, and not onError', async (t) => {
    const options = { args: [...PATIENT_NODE, '--http', `${HOST}:19150`], dataDir: mkdtempSync('planned-') };
    let own = await LocalNode.start(options);
    defer(t, () => own.stop());
    await stepsProtocol(own);
    const { app, errors, warnings } = loggingApp(own.url, '2s');
    const client = new Client({ url: own.url, timeout: PATIENT });
    let phase = 'queued';
    app.task('through', async (ctx) => {
      if (phase === 'queued') phase = 'running';
      await until(() => phase === 'stopped');
      return ctx.step('late', () => ctx.attempt);
    });
    await startWorker(t, app);
    const { cancel } = await until(() => app.client.subscribe(() => {}).catch(() => {}));
    defer(t, cancel);
    const handle = await client.submit('through');
    await until(() => phase === 'running');
    await own.stop();
    phase = 'stopped';
    const expected = [/cannot register|claims failed/, /steps failed/, /event stream/];
    await until(() => errors.length || expected.every((pattern) => warnings.some((line) => pattern.test(line))));
    own = await LocalNode.start(options);
    assert.equal(await handle.result(), 1);
    await (await client.submit('through')).result(); // the worker has registered again
    assert.deepEqual(errors, []);
  });

  test('a denied claim reaches onError at once', async (t) => {
    const front = await proxy(t, node.url);
    const { app, errors } = loggingApp(front.url, PATIENT);
    app.task('denied', () => {});
    front.reply = ({ body }) => body.includes('"claim"') && [401, { error: { code: 'unauthorized', message: 'revoked' } }];
    await startWorker(t, app);
    assert.match((await until(() => errors[0], 50_000)).message, /revoked/);
  });
}

function hostNameTests() {
  const hosts = new Map();
  const failing = (code) => () => Promise.reject(Object.assign(new Error(`getaddrinfo ${code}`), { code }));

  before(() => {
    const { lookup } = dns;
    mock.method(dns, 'lookup', (name, options, callback) => {
      const host = hosts.get(name);
      if (!host) return lookup(name, options, callback);
      host.lookups++;
      Promise.resolve(host.answer()).then((all) => callback(null, all.map((address) => ({ address, family: 4 }))), callback);
    });
  });

  /** A name of the test's own, with a link at 127.0.0.1. `answer` is its name server. */
  async function ownHost(t, name = NAMES[hosts.size]) {
    const host = { name, lookups: 0, answer: () => ['127.0.0.1'] };
    hosts.set(name, host);
    const { port } = await link(t, node.url);
    const url = `http://${name}:${port}`;
    return Object.assign(host, { port, url, connect: (timeout = PATIENT) => new Client({ url, timeout }).stats() });
  }

  test('the last working address bridges a temporary failure', async (t) => {
    const host = await ownHost(t);
    await host.connect();
    host.answer = failing('EAI_AGAIN');
    await host.connect();
  });

  test('no such name is bridged too', async (t) => {
    const host = await ownHost(t);
    await host.connect();
    host.answer = failing('ENOTFOUND');
    await host.connect(TIMEOUT);
  });

  test('a slow lookup runs once, and its late answer is kept', async (t) => {
    const host = await ownHost(t);
    const moved = await link(t, node.url, '127.0.0.2', host.port);
    await host.connect();
    let release;
    host.answer = () => new Promise((resolve) => (release = resolve));
    for (let i = 0; i < 3; i++) await host.connect();
    assert.equal(host.lookups, 2);
    host.answer = failing('EAI_AGAIN');
    release(['127.0.0.2']);
    await until(() => host.connect().then(() => host.lookups > 2));
    assert.ok(moved.flows.length);
  });

  test('an address that accepts no connection is passed over', async (t) => {
    const host = await ownHost(t);
    // A blocked thread accepts nothing, and two connections fill its queue.
    const blocked = new Int32Array(new SharedArrayBuffer(4));
    const program = `const { parentPort, workerData: [port, blocked] } = require('node:worker_threads');
      require('node:net').createServer().listen({ host: '127.0.0.2', port, backlog: 1 }, () => {
        parentPort.postMessage('listening');
        Atomics.wait(blocked, 0, 0);
      });`;
    const off = new Thread(program, { eval: true, workerData: [host.port, blocked] });
    defer(t, () => off.terminate());
    await once(off, 'message');
    const queued = [0, 1].map(() => net.connect(host.port, '127.0.0.2').on('error', () => {}));
    await Promise.all(queued.map((socket) => once(socket.unref(), 'connect')));
    host.answer = () => ['127.0.0.2', '127.0.0.3', '127.0.0.1'];
    await host.connect();
  });

  test('an address that accepts connections but never responds is passed over', async (t) => {
    const host = await ownHost(t);
    (await link(t, node.url, '127.0.0.2', host.port)).silentFlows = 1000;
    host.answer = () => ['127.0.0.2', '127.0.0.1'];
    await host.connect(TIMEOUT);
  });

  test('the first request of a handler can come during an outage', async (t) => {
    const host = await ownHost(t, 'localhost'); // the supervisor's thread lacks this name server
    const { app } = loggingApp(host.url, PATIENT);
    app.task('stepping', (ctx) => ctx.step('only', () => 'stored'));
    await startWorker(t, app);
    host.answer = failing('EAI_AGAIN');
    const handle = await new Client({ url: node.url, timeout: PATIENT }).submit('stepping');
    assert.equal(await handle.result({ timeout: PATIENT }), 'stored');
  });

  test('TLS verifies the name when an earlier address is used', async (t) => {
    const [named, other] = [await ownHost(t), await ownHost(t)];
    const ca = `${mkdtempSync('names-')}/ca`;
    for (const args of [['init-ca', ca], ['issue', ca, 'web', '--host', named.name, '--host', '127.0.0.1']]) {
      await run(process.env.OVERWATCH_BINARY, ['cluster', ...args]);
    }
    const own = await LocalNode.start({ args: [...ALLOWED_HOSTS, '--http-certificate', `${ca}/web.crt`, '--http-key', `${ca}/web.key`] });
    defer(t, own.stop);
    const stats = ({ name }) => new Client({ url: `https://${name}:${new URL(own.url).port}`, caFile: `${ca}/ca.crt`, timeout: PATIENT }).stats();
    for (const host of [named, other]) {
      await host.connect();
      host.answer = failing('EAI_AGAIN');
    }
    await stats(named);
    await assert.rejects(stats(other), /is not in the cert's altnames/);
  });
}

describe('connections', () => {
  describe('one at a time', solitaryTests);
  describe('together', { concurrency: true }, () => {
    describe('a connection', { concurrency: true }, connectionTests);
    describe('the log', { concurrency: true }, restartTests);
    describe('a host name', { concurrency: true }, hostNameTests);
  });
});
