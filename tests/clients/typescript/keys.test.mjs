// A retry changes a step's idempotency key only if that step was undone or refused. The handlers of the manual and of
// `examples/` keep that rule under kills, a retry and `replayTask`.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { after, before, describe, test } from 'node:test';
import { App, Client, NonRetryableError, Refused, Worker } from '@overwatch/client';
import { LocalNode, replayTask } from '@overwatch/client/testing';
import ts from 'typescript';
import * as z from 'zod';
import { aborted, defer, PATIENT_NODE, PATIENT_WORKER, serve, stepsProtocol, until } from './support.mjs';

const QUIET = { timeout: '90s', strict: true, onError() {}, onWarning() {} };

let node;
let client;
before(async () => {
  node = await LocalNode.start({ args: PATIENT_NODE });
  await stepsProtocol(node);
  client = new Client({ url: node.url, timeout: '90s' });
});
after(() => node.stop());

async function start(t, app) {
  const worker = new Worker(app, PATIENT_WORKER);
  defer(t, () => worker.stop({ now: true }));
  await worker.start();
}

async function retry(handle) {
  assert.notEqual(await handle.waitForRollback(), 'failed');
  return handle.retry().catch((error) => (error.message.includes('`force`') ? handle.retry({ force: true }) : Promise.reject(error)));
}

describe('a retry after an undo', { concurrency: true }, () => {
  /** `charge` gets the number of its call. Resolves with the handle and with the calls and distinct keys of each step. */
  async function order(t, type, charge, options) {
    const keys = { reserve: [], release: [], charge: [] };
    const note = (effect) => ({ key }) => keys[effect].push(key);
    const app = new App({ url: node.url, ...QUIET });
    const task = app.task(type, async (ctx) => {
      await ctx.step('reserve', note('reserve'), { undoByKey: note('release') });
      await ctx.step('charge', (step) => charge(note('charge')(step), step), options);
    });
    await start(t, app);
    const counts = () => [keys.reserve, keys.charge].map((all) => [all.length, new Set(all).size]);
    return { handle: await task.submit(), keys, counts };
  }

  test('keeps the key of a step that timed out', async (t) => {
    const { handle, keys, counts } = await order(t, 'timed-out', (call) => assert.ok(call > 2));
    await (await retry(await retry(handle))).result();
    assert.deepEqual(counts(), [[3, 3], [3, 1]]);
    assert.deepEqual(keys.release, keys.reserve.slice(0, 2));
  });

  test('keeps the key of a step that never reported, and was shown as running', async (t) => {
    const { handle, counts } = await order(t, 'hangs', (call, { signal }) => call > 1 || aborted(signal).then(() => signal.throwIfAborted()));
    assert.deepEqual((await until(async () => (await handle.info()).runningSteps)).map(({ name }) => name), ['charge']);
    await handle.cancel();
    await (await retry(handle)).result();
    assert.deepEqual(counts(), [[2, 2], [2, 1]]);
  });

  test('gives a refused step a new key, unless an earlier try is in doubt', async (t) => {
    const cases = [['declined', [new Refused('no')], [2, 2]], ['unclear', [new Error('reset'), new Refused('no')], [3, 1]]];
    for (const [type, errors, expected] of cases) {
      const { handle, counts } = await order(t, type, (call) => errors[call - 1] && Promise.reject(errors[call - 1]), { maxAttempts: 2, retry: { base: '1ms' } });
      await (await retry(handle)).result();
      assert.deepEqual(counts()[1], expected);
    }
  });
});

/**
 * Ends the attempt at each new write of a step, once before and once after that is stored, and accepts nothing more from
 * it. To the node that is a kill, without the wait for a lease. It turns the completion of a task in `toFail` into a failure.
 */
async function killingProxy(t) {
  const [seen, killed, toFail, writes] = [new Map(), new Set(), new Set(), []];
  let worker;
  const end = async ({ id, token }, outcome) => {
    killed.add(`${id} ${token}`);
    await client.request('POST', '/workers/sync', { worker, finish: [{ id, token, ...outcome }] });
  };
  const exchange = async (item) => {
    const calls = (item.steps ?? []).filter(({ kind, op }) => kind !== 'mark' && op !== 'update' && op !== 'running');
    const labels = calls.map(({ kind, name, op }) => [item.id, kind, name, op].join());
    if (!killed.has(`${item.id} ${item.token}`)) {
      const times = Math.min(2, ...labels.map((label) => seen.get(label) ?? 0));
      for (const label of labels) seen.set(label, (seen.get(label) ?? 0) + 1);
      const reply = times && (await client.request('POST', '/workers/steps', { attempts: [item] })).attempts[0];
      if (times === 2) return reply;
      await end(item, { status: 'released' });
    }
    return { id: item.id, error: { code: 'conflict', message: 'killed', errors: [] } };
  };
  const forward = async (request, response) => {
    const { method, url } = request;
    const body = await text(request);
    if (url.endsWith('/workers/steps')) return response.end(JSON.stringify({ attempts: await Promise.all(JSON.parse(body).attempts.map(exchange)) }));
    if (url.endsWith('/workers/sync')) {
      const sync = JSON.parse(body);
      worker = sync.worker;
      for (const outcome of sync.finish ?? []) {
        const completes = 'result' in outcome && !killed.has(`${outcome.id} ${outcome.token}`);
        if (completes && toFail.delete(outcome.id)) await end(outcome, { status: 'failed', message: "the test's failure", retryable: false });
      }
    } else if (method !== 'GET' && !/\/(workers|schedules)/.test(url)) {
      writes.push(url);
    }
    const reply = await fetch(node.url + url, { method, body: body || undefined, headers: { 'content-type': 'application/json' } });
    return response.writeHead(reply.status, { 'content-type': 'application/json' }).end(await reply.text());
  };
  const { url } = await serve(t, (request, response) => forward(request, response).catch(() => response.destroy()));
  return { url, killed, toFail, writes };
}

/** By handler: its payload, its signals, and whether it keeps waiting, so that it is cancelled instead of failed. */
const CASES = {
  order: [{ cents: 450 }, [], true],
  bill: [{ customers: ['ann', 'declined', 'bob'] }, []],
  trip: [{ city: 'Oslo' }, []],
  chat: [{ turns: 0 }, [['ask', { id: '1', text: 'hello' }], ['ask', { id: '2', text: '' }], ['ask', { id: '3', text: 'bye' }]], true],
  subscribe: [{ email: 'ann@example.org', topics: new Set(['releases']) }, [['confirmed', null]]],
  digest: [{}, []],
};

test('each step of the examples has its effect under one key that was not undone', async (t) => {
  const front = await killingProxy(t);
  const app = new App({ url: front.url, ...QUIET });
  const [tasks, ledger] = [{}, []];
  const noting = (what, action) => action && ((step) => ledger.push({ what, name: step.name, key: step.key }) && action(step));
  const task = (type, ...rest) => {
    const handler = rest.pop();
    const { cron: _cron, timeZone: _zone, ...options } = rest[0] ?? {};
    tasks[type] = app.task(type, options, (ctx, payload) => {
      const step = (name, action, more) => ctx.step(name, noting('step', action), { ...more, undoByKey: noting('undo', more?.undoByKey) });
      return handler(new Proxy({}, { get: (_, member) => (member === 'step' ? step : (ctx[member]?.bind?.(ctx) ?? ctx[member])) }), payload);
    });
    return tasks[type];
  };
  const [resize, flight, hotel] = ['resize', 'flight', 'hotel'].map((type) => app.task(type, () => null));
  const nothing = () => null;
  const names = {
    app: { task, client: app.client }, z, Refused, NonRetryableError, resize, flight, hotel, appendFile: nothing, remind: nothing,
    quotes: { reserve: nothing, release: nothing },
    answer: (turn, message) => (message ? `${turn}: ${message}` : Promise.reject(new Refused('the message is empty'))),
  };
  const blocks = [...readFileSync('typescript.md', 'utf8').matchAll(/```ts\n(.*?)```/gs)].map(([, code]) => code);
  for (const code of [...blocks, readFileSync('service.txt', 'utf8')].filter((each) => /app\.task\(.*ctx\.step\(/s.test(each))) {
    const definitions = code.replace(/^(import|export const app|await) .*|^export /gm, '');
    const bank = "const bank = { charge() {}, refund() {}, bill: (customer) => { if (customer === 'declined') throw new Declined('no'); } };";
    new Function(...Object.keys(names), bank + ts.transpile(definitions, { target: 'es2022' }))(...Object.values(names));
  }
  assert.deepEqual(Object.keys(tasks), Object.keys(CASES));
  await start(t, app);

  for (const [type, [payload, signals, keepsWaiting]] of Object.entries(CASES)) {
    const rests = async (handle) => {
      const hasReplied = async () => type !== 'chat' || '3' in (await handle.publishedValues());
      if (!keepsWaiting) await handle.waitForRollback();
      else await until(async () => /^(sleep|signal)/.test((await handle.info()).waitsFor) && hasReplied());
    };
    ledger.length = 0;
    const first = await tasks[type].submit(payload, { scheduledAt: new Date(Date.now() + 3_600_000) });
    front.toFail.add(first.id);
    for (const signal of signals) await first.signal(...signal);
    await client.request('POST', `/tasks/${first.id}/run-now`);
    await rests(first);
    await first.cancel();
    const second = await retry(first);
    await rests(second);
    assert.equal((await second.info()).status, keepsWaiting ? 'pending' : 'completed', type);
    assert.ok([...front.killed].some((attempt) => attempt.startsWith(first.id)), type);
    const undone = new Set(ledger.filter(({ what }) => what === 'undo').map(({ key }) => key));
    for (const { name } of ledger) {
      const standing = new Set(ledger.filter((each) => each.name === name && !undone.has(each.key)).map(({ key }) => key));
      assert.equal(standing.size, 1, `${type}: ${name}`);
    }
    const effects = [ledger.length, front.writes.length];
    assert.ok(ledger.length, type);
    assert.deepEqual(await replayTask(app, second), []);
    assert.deepEqual([ledger.length, front.writes.length], effects);
    if (type === 'chat') assert.deepEqual(await second.publishedValues(), { 1: { text: '0: hello' }, 2: { error: 'the message is empty' }, 3: { text: '2: bye' } });
  }
});
