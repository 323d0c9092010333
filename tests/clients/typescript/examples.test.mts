// Compiled with `tsc --strict` against the installed package, so it also tests the public types.

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { App, type Monitor, type Progress, Refused, type TaskFilter, type TaskHandler, Worker } from '@overwatch/client';
import { LocalNode, runTask } from '@overwatch/client/testing';

const app = new App();

const resize = app.task('resize', { maxAttempts: 5 }, async (ctx, image: { path: string; width: number }) => {
  ctx.signal.throwIfAborted();
  ctx.progress(50, 'scaled');
  ctx.log('resized', { data: { path: image.path } });
  return { width: image.width };
});
const report = app.task('report', (ctx) => ctx.parents.map((parent) => parent.name));

const bank = { charge: async (cents: number, id: string) => ({ id, cents, time: new Date() }), refund: (id: string) => id };
const order = app.task('order', async (ctx, { cents }: { cents: number }) => {
  const charge = await ctx.step('charge', ({ key }) => bank.charge(cents, key), {
    undo: (charge) => bank.refund(charge.id),
    undoByKey: ({ key }) => bank.refund(key),
    errors: [Refused],
  });
  const labels = await ctx.map('label', [64, 640].map((width) => resize.spec({ path: 'label.png', width })));
  await ctx.sleep('cooling-off', '1h', { item: charge.id });
  const parcel = await ctx.waitForSignal<{ tracking: string }>('shipped', { timeout: '1d' });
  const time: string = charge.time; // a step's result has passed through JSON
  return [parcel.tracking, labels[1].width, typeof time];
});

// The counterpart of Heady's `realtimeTaskManager` example: the worker reports every status itself.
let progressSeen = Promise.resolve();
const generate = app.task('code_generation', async (ctx, { framework }: { framework: string }) => {
  ctx.progress(50, 'Generating code...');
  await progressSeen;
  return { code: `// ${framework}` };
});

class Converter implements TaskHandler<{ file: string }, string> {
  constructor(private readonly extension: string) {}
  canHandle(_: unknown, { file }: { file: string }) {
    return file.endsWith(this.extension);
  }
  async execute() {
    return this.extension;
  }
}
const convert = app.task('convert', [new Converter('.png'), new Converter('.txt')]);

export async function rejectedByTheCompiler(): Promise<void> {
  // @ts-expect-error the payload is required
  await resize.submit();
  // @ts-expect-error a member is missing
  await resize.submit({ path: 'a.png' });
  // @ts-expect-error a duration needs a unit
  await report.submit({}, { timeout: 5000 });
  // @ts-expect-error also as a string
  await report.submit({}, { timeout: '5000' });
  for (const timeout of ['90 min', '1h30m', '1 h 30 min', 'PT1H'] as const) await report.submit({}, { timeout });
  // @ts-expect-error the result has no such member
  (await (await resize.submit({ path: 'a.png', width: 1 })).result()).height;
  // @ts-expect-error the workflow has no such task
  (await app.client.submitWorkflow('w', { a: report.spec() })).tasks.b;
  // @ts-expect-error internals are not public
  app.client.connection;
}

async function until(condition: () => unknown): Promise<void> {
  while (!(await condition())) await sleep(50);
}

test('a handler runs without a node', async () => {
  const updates: Progress[] = [];
  const lines: unknown[] = [];
  const spec = resize.spec({ path: 'a.png', width: 640 });
  const result = await runTask(app, spec, { onProgress: (x) => updates.push(x), onLog: (x) => lines.push(x) });
  assert.equal(result.width, 640);
  assert.deepEqual(updates, [{ percent: 50, message: 'scaled' }]);
  assert.deepEqual(lines, [{ level: 'info', message: 'resized', data: { path: 'a.png' } }]);
  await assert.rejects(runTask(app, spec, { signal: AbortSignal.abort() }), { reason: 'cancelled' });
});

test('manual: durable steps run without a node', async () => {
  const result = await runTask(app, order.spec({ cents: 450 }), { signals: { shipped: { tracking: 'X1' } } });
  assert.deepEqual(result, ['X1', 640, 'string']);
});

test('manual: a saga over children, and an entity', async () => {
  const local = new App();
  const events: string[] = [];
  const flight = local.task('flight', (ctx, { city }: { city: string }) =>
    ctx.step('book', () => city, { undo: (booked) => events.push(`cancel ${booked}`) }),
  );
  const hotel = local.task('hotel', () => Promise.reject(new Refused('no room')));
  const trip = local.task('trip', async (ctx, { city }: { city: string }) => {
    await ctx.defer('release', () => events.push('release'));
    await ctx.call('flight', flight.spec({ city }), { undoWithParent: true });
    await ctx.call('hotel', hotel.spec(), { undoWithParent: true });
  });
  await assert.rejects(runTask(local, trip.spec({ city: 'Oslo' })), /no room/);
  const chat = local.task('chat', async (ctx, { user }: { user: string }) => {
    for (let round = 0; ; round++) {
      const next = await ctx.waitForFirst('next', { signals: ['message'], timeout: '10m', item: round });
      if (next.kind === 'timeout') return;
      const { id, text } = next.value as { id: string; text: string };
      await ctx.publish(id, await ctx.step('answer', () => `${text}, ${user}`, { item: round }));
    }
  });
  const spec = chat.spec({ user: 'ann' }, { uniqueKey: 'ann', withSignal: { name: 'message', data: { id: 'm1', text: 'hello' } } });
  await runTask(local, spec, { onPublish: (name, value) => events.push(`${name}: ${value}`) });
  assert.deepEqual(events, ['cancel Oslo', 'release', 'm1: hello, ann']);
});

test('the first handler object that can handle a task runs it', async () => {
  const extension: string = await runTask(app, convert.spec({ file: 'a.txt' }));
  assert.equal(extension, '.txt');
  await assert.rejects(runTask(app, convert.spec({ file: 'a.pdf' })), /no handler of the task type 'convert'/);
});

test('a rollback follows a failure or a stop, and its own failure is final', async () => {
  const local = new App();
  const undone: string[] = [];
  const stop = new AbortController();
  const rollback = ({ name }: { name: string }) => {
    undone.push(name);
    if (name === 'stuck') throw new Error('disk full');
  };
  const publish = local.task('publish', { rollback }, ({ name }) => {
    if (name === 'stopped') stop.abort();
    else if (name !== 'fine') throw new RangeError('too long');
  });
  const run = (name: string) => runTask(local, publish.spec({}, { name }), { signal: stop.signal });
  await run('fine');
  await assert.rejects(run('failed'), RangeError);
  await assert.rejects(run('stuck'), { name: 'NonRetryableError', message: /too long; rollback failed.*disk full/ });
  await assert.rejects(run('stopped'), { reason: 'cancelled' });
  await assert.rejects(run('never started'), { reason: 'cancelled' });
  assert.deepEqual(undone, ['failed', 'stuck', 'stopped']);
});

test('code that was written for the types of version 0.3.0 compiles', () => {
  const notify = (id: string): Promise<void> => app.client.handle(id).signal('go');
  const isRepeat = async (id: string): Promise<boolean> => (await app.client.handle(id).signal('go')).existing;
  assert.notEqual(notify, isRepeat);
  const key: string | undefined = report.spec({}, { concurrency: { key: 'db' } }).concurrency?.key;
  const ofList = report.spec({}, { rate: [{ key: 'mail' }, { key: 'all', per: '1s' }] }).rate?.key;
  assert.deepEqual([key, ofList], ['db', undefined]);
  const { concurrency } = report.spec({}, { concurrency: { key: 'db' } });
  assert.equal(concurrency?.key.length, 2);
  const stub: Pick<ReturnType<typeof report.handle>, 'signal'> = { signal: async (name) => void name.length };
  assert.notEqual(stub.signal, notify);
});

describe('with a node', { timeout: 200_000 }, () => {
  let node: LocalNode;
  let worker: Worker;
  before(async () => {
    node = await LocalNode.start({ args: ['--workers-lease', '60s'] });
    app.configure({ url: node.url });
    worker = new Worker(app);
    await worker.start();
  });
  after(async () => {
    await worker.stop();
    await node.stop();
  });

  test('manual: submit, wait and run a workflow', async () => {
    const handle = await resize.submit({ path: 'a.png', width: 640 }, { priority: 'high' });
    const { width } = await handle.result({ timeout: '1m' });
    assert.equal(width, 640);
    const { tasks } = await app.client.submitWorkflow('album', {
      small: resize.spec({ path: 'a.png', width: 64 }),
      report: report.spec({}, { dependsOn: ['small'] }),
    });
    const names: string[] = await tasks.report.result();
    assert.deepEqual(names, ['small']);
  });

  test('Heady: create a task, and watch its progress and status', async () => {
    const lines: string[] = [];
    progressSeen = until(() => lines.some((line) => line.includes('50%')));
    const subscription = await app.client.subscribe(({ kind, task, progress, status }) => {
      if (kind === 'task_progress') lines.push(`Task ${task?.id}: ${progress?.percent}% - ${progress?.message}`);
      else if (task) lines.push(`Task ${task.id} status changed to: ${status}`);
    });
    const task = await generate.submit(
      { framework: 'React' },
      { description: 'Generate authentication component', priority: 'high', tags: ['frontend', 'auth'] },
    );
    assert.deepEqual(await task.result(), { code: '// React' });
    await until(() => lines.includes(`Task ${task.id} status changed to: completed`));
    subscription.cancel();
    assert.ok(lines.includes(`Task ${task.id}: 50% - Generating code...`));
  });

  test('Heady: statistics', async () => {
    await (await report.submit()).result();
    const stats = await app.client.stats();
    const successRate = stats.totalCompleted / (stats.totalCompleted + stats.totalFailed);
    assert.ok(stats.totalSubmitted > 0 && successRate > 0 && stats.averageExecutionTime >= 0);
    assert.ok(stats.byStatus.completed > 0 && stats.byType.report > 0);
  });

  test('Heady: filter tasks', async () => {
    const options = { priority: 'critical', assignedTo: 'user123', tags: ['urgent'], scheduledAt: '+1h' } as const;
    const { id } = await generate.submit({ framework: 'Vue' }, options);
    const filters: TaskFilter[] = [
      { status: 'pending' },
      { priority: ['critical', 'high'] },
      { taskType: 'code_generation' },
      { assignedTo: 'user123' },
      { tags: ['frontend', 'urgent'] },
    ];
    for (const filter of filters) assert.equal((await app.client.listTasks(filter).next()).value?.id, id);
  });

  test('Heady: system metrics and critical alerts', async () => {
    const read = ({ resources }: Monitor, name: string) => resources[0]?.readings.find((x) => x.name === name)?.value;
    await app.client.setMonitor('system', { kind: 'system', interval: '1s' });
    await until(async () => read(await app.client.getMonitor('system'), 'memory_percent'));

    const critical: string[] = [];
    const events = await app.client.events({ kinds: ['alert_raised'] });
    await app.client.pushMetric('orders', 'waiting', 120, { critical: 100 });
    for await (const _ of events) {
      for await (const alert of app.client.listAlerts({ resourceId: 'orders' })) {
        if (alert.severity === 'critical') critical.push(alert.message);
      }
      if (critical.length) break;
    }
    assert.match(critical.join(), /120/);
  });

  test('Heady: set the monitoring interval and the concurrency, and clear old tasks', async () => {
    assert.equal((await app.client.setMonitor('system', { kind: 'system', interval: '10s' })).interval, 10);
    await app.client.request('PUT', '/config', { max_concurrent_tasks: 5 });
    assert.match(JSON.stringify(await app.client.request('GET', '/config')), /max.concurrent.tasks":5\b/);
    const old = { action: 'delete', filter: { created_to: '-24h' } };
    assert.equal((await app.client.request<{ done: number }>('POST', '/tasks/bulk', old)).done, 0);
  });
});
