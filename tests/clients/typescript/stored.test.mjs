// Tasks that a released library began finish, and repeat no step. `../python/stored_tasks.py` has recorded them.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { Worker } from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';
import { createApp } from './lenient-programs.mjs';
import { defer, PATIENT_NODE, PATIENT_WORKER } from './support.mjs';

const STORED = JSON.parse(readFileSync(new URL('stored_tasks.json', import.meta.url), 'utf8'))['lenient-programs.mjs'];

/** Each task gets a node of its own, because it keeps its recorded id. */
async function restore(t, name, isDeployed) {
  const node = await LocalNode.start({ args: PATIENT_NODE });
  defer(t, node.stop);
  const { app, effects } = createApp({ url: node.url, timeout: '90s' }, isDeployed);
  const post = async (path, body) => {
    const response = await fetch(`${node.url}/api/overwatch${path}`, { method: 'POST', body: JSON.stringify(body) });
    assert.ok(response.ok, await response.clone().text());
    return response.json();
  };
  const { tasks, signals, writes } = STORED[name];
  const { id: worker } = await post('/workers', { name: 'released', types: Object.fromEntries(tasks.map((x) => [x.task_type, 1])) });
  for (const task of tasks) await post('/tasks', task);
  const handle = app.client.handle(tasks[0].id);
  for (const [signal, data] of signals) await handle.signal(signal, data);
  const [{ id, token }] = (await post('/workers/sync', { worker, claim: { [tasks[0].task_type]: 1 }, wait: 30 })).attempts;
  for (const steps of writes) assert.equal((await post('/workers/steps', { attempts: [{ id, token, steps }] })).attempts[0].error, null);
  await post('/workers/sync', { worker, finish: [{ id, token, status: 'released' }] });
  await fetch(`${node.url}/api/overwatch/workers/${worker}`, { method: 'DELETE' });
  const start = () => {
    const own = new Worker(app, PATIENT_WORKER);
    defer(t, () => own.stop({ now: true }));
    return own.start();
  };
  return { handle, effects, start };
}

describe('a stored task', { concurrency: 2 }, () => {
  for (const [title, name, expected, isDeployed] of [
    ['with an unchanged loop finds its numbered steps', '0.8.0 loop', [null, ['cy']]],
    ['whose loop has gained items finds them too', '0.8.0 loop', [null, ['cy']], true],
    ['whose branches now run in another order keeps their results', '0.8.0 branches', [['ann', 'bob'], []]],
    ['catches again what it has caught', '0.8.0 caught', [[51, 'invalid', 'ann'], []]],
    ['keeps a signal that two waits have shared', '0.8.0 two_waits', [['tea', 'tea', 'mug'], []]],
    ['finds the task that its step has submitted', '0.5.0 submits', [STORED['0.5.0 submits'].tasks[1].id, ['mail']]],
  ]) {
    test(title, async (t) => {
      const { handle, effects, start } = await restore(t, name, isDeployed);
      await handle.signal('go');
      await start();
      assert.deepEqual([await handle.result(), effects], expected);
    });
  }

  test('is undone after a cancel, and its fresh retry is strict', async (t) => {
    const { handle, effects, start } = await restore(t, '0.8.0 loop');
    await handle.cancel();
    await start();
    assert.deepEqual([await handle.waitForRollback(), effects], ['done', ['refund bob', 'refund ann']]);
    await assert.rejects((await handle.retry({ fresh: true })).result(), { name: 'TaskHeldError', message: /called twice/ });
  });
});
