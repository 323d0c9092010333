import assert from 'node:assert/strict';
import { test } from 'node:test';
import { App, Worker } from '@overwatch/client';
import { collect, defer, startCluster, until } from './support.mjs';

test('client, events and worker continue when their node is killed', async (t) => {
  const nodes = await startCluster(t, 19_120);
  const app = new App({ url: nodes.map((node) => node.url), timeout: '90s', onError: (e) => t.diagnostic(e.message) });
  const echo = app.task('echo', (_, { n }) => n);
  const history = [];
  let released = false;
  const ledger = app.task('ledger', { resources: { exclusive: ['ledger'] } }, async (ctx) => {
    history.push('start');
    await until(() => released);
    history.push(ctx.signal.reason?.reason ?? 'end');
  });
  const worker = new Worker(app, { lease: '60s' });
  defer(t, () => worker.stop({ now: true }));
  await worker.start();
  const created = [];
  const subscription = await app.client.subscribe(({ task }) => task?.taskType === 'echo' && created.push(task.id), {
    kinds: ['task_created'],
  });
  defer(t, subscription.cancel);
  const exclusive = await ledger.submit();
  await until(() => history.length);
  const holder = (await exclusive.info()).node;

  const submitTen = (start) => Promise.all(Array.from({ length: 10 }, (_, i) => echo.submit({ n: start + i })));
  const before = await submitTen(0);
  await Promise.all(before.map((handle) => handle.result()));
  process.kill(nodes['abc'.indexOf(holder)].pid, 'SIGKILL');
  const handles = [...before, ...(await submitTen(10))];
  assert.deepEqual(await Promise.all(handles.map((handle) => handle.result())), [...handles.keys()]);
  released = true;
  await exclusive.result();
  assert.deepEqual(history, ['start', 'end']);

  const ids = handles.map((handle) => handle.id).sort();
  assert.deepEqual((await collect(app.client.listTasks({ taskType: 'echo' }))).map((task) => task.id).sort(), ids);
  await until(() => created.length >= ids.length);
  assert.deepEqual(created.sort(), ids);
});
