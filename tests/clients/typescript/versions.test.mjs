// What a worker sends for versions, pinning and the last progress.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { hostname } from 'node:os';
import { after, before, describe, test } from 'node:test';
import { App, Worker } from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';
import { defer, PATIENT_NODE, PATIENT_WORKER, proxy, stepsProtocol, until } from './support.mjs';

const NEW_FIELDS = ['host', 'version', 'pin', 'progress_message'];

function withoutNewFields(json) {
  return JSON.stringify(JSON.parse(json), function (name, value) {
    return NEW_FIELDS.includes(name) || (name === 'progress' && 'progress_message' in this) ? undefined : value;
  });
}

describe('versions', () => {
  let node;
  before(async () => {
    delete process.env.OVERWATCH_WORKER_VERSION;
    node = await LocalNode.start({ args: PATIENT_NODE });
    await stepsProtocol(node);
  });
  after(() => node.stop());

  /** A proxy that plays the node's part, so the node behind it sees no version. */
  async function setUp(t, { canPin = true } = {}) {
    const link = await proxy(t, node.url);
    const requests = [];
    link.reply = (request) => void requests.push(request);
    link.rewrite = ({ url, body }) => (url.includes('/workers') && body ? withoutNewFields(body) : body);
    link.edit = (json, { url, body }) => {
      if (!url.endsWith('/workers')) return canPin ? json.replaceAll('"can_keep_keys"', '"can_pin":true,$&') : json;
      return JSON.stringify({ ...JSON.parse(json), version: JSON.parse(body).version ?? null });
    };
    const warnings = [];
    const app = new App({ url: link.url, timeout: '90s', onWarning: (message) => warnings.push(message), onError() {} });
    const sent = (path, member) => {
      const bodies = requests.filter(({ url }) => url === `/api/overwatch${path}`).map(({ body }) => JSON.parse(body));
      return member ? bodies.flatMap((body) => body[member] ?? []) : bodies;
    };
    const start = async (options) => {
      const worker = new Worker(app, { ...PATIENT_WORKER, ...options });
      defer(t, () => worker.stop({ now: true }));
      await worker.start();
    };
    /** Runs the task twice, and returns the field `pin` of its requests for steps. */
    const pinsOf = async (task, afterSubmits) => {
      const handles = [await task.submit(), await task.submit()];
      await afterSubmits?.();
      assert.deepEqual(await Promise.all(handles.map((handle) => handle.result())), [1, 1]);
      return new Set(sent('/workers/steps', 'attempts').flatMap(({ id, pin }) => (handles.some((x) => x.id === id) ? [pin] : [])));
    };
    return { link, app, warnings, sent, start, pinsOf };
  }

  async function charge(ctx) {
    await ctx.sleep('nap', '10ms');
    return ctx.step('charge', () => 1);
  }

  test('the option takes precedence over the variable', async (t) => {
    const { app, sent, start } = await setUp(t);
    app.task('versioned', charge);
    process.env.OVERWATCH_WORKER_VERSION = '1.2.0+build_7';
    defer(t, () => delete process.env.OVERWATCH_WORKER_VERSION);
    for (const version of [undefined, 'v2', '']) await start({ version });
    const expected = ['1.2.0+build_7', 'v2', undefined].map((version) => [version, hostname()]);
    assert.deepEqual(sent('/workers').map(({ version, host }) => [version, host]), expected);
  });

  test('the command line takes a version', async (t) => {
    const { link, sent } = await setUp(t);
    const args = ['node_modules/.bin/overwatch-worker', 'app.mjs', '--worker-version', 'v3'];
    const worker = spawn(process.execPath, args, { env: { ...process.env, OVERWATCH_URL: link.url }, stdio: 'inherit' });
    defer(t, () => worker.kill() && once(worker, 'exit'));
    assert.equal((await until(() => sent('/workers')[0])).version, 'v3');
  });

  test('an invalid version or pin is named', async (t) => {
    const { app } = await setUp(t);
    app.task('refused', charge);
    for (const version of ['a b', '-1', 'v'.repeat(65), 'v1\n', 'é', 2]) {
      assert.throws(() => new Worker(app, { version }), { name: 'TypeError', message: /^version is .*use 1 to 64/ });
    }
    process.env.OVERWATCH_WORKER_VERSION = 'feature/x';
    defer(t, () => delete process.env.OVERWATCH_WORKER_VERSION);
    assert.throws(() => new Worker(app), /OVERWATCH_WORKER_VERSION is 'feature\/x'/);
    assert.throws(() => app.task('other', { pin: 'v1' }, charge), /pin is 'v1'; give true or false/);
  });

  test('only a handler that asks for it pins its tasks', async (t) => {
    const { app, warnings, start, pinsOf } = await setUp(t);
    const [pinned, free] = [app.task('pinned', { pin: true }, charge), app.task('free', charge)];
    await start({ version: 'v1' });
    assert.deepEqual([await pinsOf(pinned), await pinsOf(free), warnings], [new Set([true]), new Set([undefined]), []]);
    assert.ok(!('pin' in pinned.spec()));
  });

  test('a saturated worker pins the tasks that its event loop claims', async (t) => {
    const { app, start, pinsOf } = await setUp(t);
    const task = app.task('saturated', { pin: true, slots: 1 }, (ctx) => ctx.step('charge', () => 1));
    assert.deepEqual(await pinsOf(task, () => start({ version: 'v1' })), new Set([true]));
  });

  for (const [name, version, cause] of [['no-version', '', /no version/], ['old-server', 'v1', /newer/]]) {
    test(`a worker that cannot pin warns once and runs: ${name}`, async (t) => {
      const { app, warnings, start, pinsOf } = await setUp(t, { canPin: false });
      const task = app.task(name, { pin: true }, charge);
      await start({ version });
      assert.deepEqual(await pinsOf(task), new Set([undefined]));
      assert.equal(warnings.length, 1);
      assert.match(warnings[0], cause);
    });
  }

  test('a wait and a failure carry the last progress', async (t) => {
    const { app, sent, start } = await setUp(t);
    const task = app.task('reports', { maxAttempts: 1 }, async (ctx) => {
      if (ctx.attempt === 1) {
        ctx.progress(40, 'half');
        await until(() => sent('/workers/sync', 'heartbeat').some(({ progress }) => progress));
      }
      await ctx.sleep('nap', '500ms');
      ctx.progress(80.5, 'läuft');
      throw new Error('broken');
    });
    await start();
    await assert.rejects((await task.submit()).result(), /broken/);
    const outcomes = sent('/workers/sync', 'finish').map((x) => [x.status, x.progress, x.progress_message].join(' ').trim());
    assert.deepEqual(outcomes, ['suspended 40 half', 'failed 80.5 läuft']);
  });

  test('an outcome that is refused for its progress is sent without it', async (t) => {
    const { link, app, sent, start } = await setUp(t);
    const { rewrite } = link;
    link.rewrite = ({ url, body }) => rewrite({ url, body: body.replace('progress_message', 'unknown') });
    const task = app.task('balanced', (ctx) => ctx.progress(50) ?? 'kept');
    await start();
    assert.equal(await (await task.submit()).result(), 'kept');
    assert.deepEqual(sent('/workers/sync', 'finish').map(({ progress }) => progress), [50, undefined]);
  });

  test('the calls of a deploy use their routes', async (t) => {
    const { link, app } = await setUp(t);
    const requests = [];
    link.reply = ({ method, url, body }) => requests.push(`${method} ${url.replace('/api/overwatch', '')} ${body}`.trim()) && [200, { kept_types: [] }];
    for (const call of ['workerVersions', 'retireVersion', 'restoreVersion', 'drainWorker', 'resumeWorker']) {
      assert.deepEqual(await app.client[call]('1+a'), { keptTypes: [] });
    }
    await app.client.handle('ID').unpin();
    assert.deepEqual(requests, [
      'GET /worker-versions',
      'POST /worker-versions/1%2Ba/retire',
      'POST /worker-versions/1%2Ba/restore',
      'POST /workers/drain {"name":"1+a"}',
      'POST /workers/resume {"name":"1+a"}',
      'POST /tasks/ID/unpin',
    ]);
  });
});
