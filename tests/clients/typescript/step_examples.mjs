// Runs handlers with steps under kills, a retry and `replayTask`. The oracle is a ledger of the steps and undos that ran.

import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { App, Client, Worker } from '@overwatch/client';
import { replayTask } from '@overwatch/client/testing';
import { defer, PATIENT_WORKER, serve, until } from './support.mjs';

export const QUIET = { timeout: '90s', onError() {}, onWarning() {} };

export const codeBlocks = (markdown) => [...markdown.matchAll(/```ts\n(.*?)```/gs)].map(([, code]) => code);

export async function start(t, app) {
  const worker = new Worker(app, PATIENT_WORKER);
  defer(t, () => worker.stop({ now: true }));
  await worker.start();
}

export async function retry(handle) {
  assert.notEqual(await handle.waitForRollback(), 'failed');
  const needsChoice = (error) => error.errors?.some(({ field }) => field === '/force');
  return handle.retry().catch((error) => (needsChoice(error) ? handle.retry({ force: true }) : Promise.reject(error)));
}

/**
 * Ends the attempt at each new write of a step, once before and once after that is stored, and accepts nothing more from
 * it. To the node that is a kill, without the wait for a lease. It turns the completion of a task in `toFail` into a failure.
 */
async function killingProxy(t, node, client) {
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

/**
 * `task` defines a handler like `app.task`, and adds it to `tasks`. Once a worker serves `app`, `check` runs one handler
 * and resolves with its retry. One that `keepsWaiting` is cancelled instead of failed.
 */
export async function exampleApp(t, node) {
  const client = new Client({ url: node.url, timeout: '90s' });
  const front = await killingProxy(t, node, client);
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

  const check = async (type, payload, signals, keepsWaiting) => {
    const rests = async (handle) => {
      const hasReplied = async () => type !== 'chat' || signals.at(-1)[1].id in (await handle.publishedValues());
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
    return second;
  };
  return { app, task, tasks, check };
}
