import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { App, Client, Worker } from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';
import { collect, defer, PATIENT_NODE, PATIENT_WORKER, until } from './support.mjs';

describe('schedules in code', { concurrency: true }, () => {
  let node;
  let client;
  before(async () => {
    node = await LocalNode.start({ args: PATIENT_NODE });
    client = new Client({ url: node.url });
  });
  after(() => node.stop());

  /** `definitions` has the definition of each task type. */
  function createApp(name, definitions, options) {
    const warnings = [];
    const app = new App({ name, url: node.url, onError: (error) => warnings.push(error.message), ...options });
    for (const [type, definition] of Object.entries(definitions)) app.task(`${name}-${type}`, definition, () => type);
    return Object.assign(app, { warnings });
  }

  async function start(t, app, options) {
    const worker = new Worker(app, { ...PATIENT_WORKER, ...options });
    defer(t, () => worker.stop({ now: true }));
    await worker.start();
    return worker;
  }

  async function cronsOf(app) {
    const { schedules } = await client.request('GET', '/schedules');
    const own = schedules.filter((each) => each.name.startsWith(`${app}.`) && !each.undeclared_since);
    return Object.fromEntries(own.map(({ name, cron }) => [name.replace(`${app}.${app}-`, ''), cron]));
  }

  const untilCrons = (app, crons) => until(async () => isDeepStrictEqual(await cronsOf(app), crons));

  test('declared schedules run, with their payloads and options', async (t) => {
    const app = createApp('runs', { daily: { cron: '0 6 * * *', timeZone: 'Europe/Berlin' } });
    const report = app.task('report', { priority: 'high' }, (ctx, { region }) => [region, ctx.priority]);
    app.schedule('eu', report.spec({ region: 'eu' }), { interval: '1s' });
    await start(t, app, { taskTypes: ['report'] });
    assert.equal((await client.getSchedule('runs.runs-daily')).timeZone, 'Europe/Berlin');
    const { id } = await until(async () => (await collect(client.listTasks({ taskType: 'report' })))[0]);
    assert.deepEqual(await report.handle(id).result(), ['eu', 'high']);
  });

  test('a deploy updates and removes schedules, and an old worker that restarts does not undo an update', async (t) => {
    await client.setSchedule('roll.by-hand', { taskType: 'noop' }, { cron: '@yearly' });
    const old = () => createApp('roll', { kept: { cron: '@daily' }, dropped: { cron: '@daily' } });
    const first = await start(t, old());
    await client.request('POST', '/schedules/roll.roll-kept/pause');
    await start(t, createApp('roll', { kept: { cron: '@weekly' }, added: { cron: '@monthly' } }));
    await first.stop();
    await untilCrons('roll', { 'roll.by-hand': '@yearly', kept: '@weekly', added: '@monthly' });
    await start(t, old());
    assert.deepEqual(await cronsOf('roll'), { 'roll.by-hand': '@yearly', kept: '@weekly', added: '@monthly', dropped: '@daily' });
    assert.equal((await client.getSchedule('roll.roll-kept')).paused, true);
  });

  test('a version without schedules removes them, and going back restores them', async (t) => {
    const old = () => createApp('back', { job: { cron: '@daily' } });
    await (await start(t, old())).stop();
    assert.deepEqual(await cronsOf('back'), { job: '@daily' });
    await start(t, createApp('back', { job: {} }));
    await untilCrons('back', {});
    await start(t, old());
    assert.deepEqual(await cronsOf('back'), { job: '@daily' });
  });

  test('workers that start together agree, and a restart does not shift a schedule', async (t) => {
    const definitions = { job: { interval: '90m', timeout: '5m', maxAttempts: 2, uniqueKey: 'k', tags: ['a'] } };
    const startOne = () => start(t, createApp('same', definitions));
    await Promise.all([startOne(), startOne(), startOne()]);
    const first = await client.getSchedule('same.same-job');
    assert.equal(first.interval, 5400);
    await start(t, createApp('same', { ...definitions, added: {} }));
    assert.deepEqual(await client.getSchedule('same.same-job'), first);
  });

  test('a refused schedule stops the worker and leaves the old ones', async (t) => {
    await start(t, createApp('bad', { old: { cron: '@daily' } }));
    await assert.rejects(start(t, createApp('bad', { job: { cron: '61 * * * *' } })), /bad\.bad-job\/cron: .*61/);
    await client.setSchedule('bad.bad-taken', { taskType: 'noop' }, { cron: '@yearly' });
    await assert.rejects(start(t, createApp('bad', { taken: { cron: '@daily' } })), /is not this app's/);
    assert.deepEqual(await cronsOf('bad'), { old: '@daily', taken: '@yearly' });
  });

  test('the worker role suffices, also for a type that other workers serve', async (t) => {
    const { secret: key } = await client.request('POST', '/access/keys', { name: 'worker', role: 'worker' });
    const app = createApp('role', { job: { cron: '@daily' }, other: {} }, { key });
    await start(t, app, { schedules: false, taskTypes: ['role-other'] });
    assert.deepEqual(await cronsOf('role'), {});
    await start(t, app, { taskTypes: ['role-other'] });
    assert.deepEqual(await cronsOf('role'), { job: '@daily' });
  });

  test("a handler's gate and limit bind the tasks that others submit", async (t) => {
    const definition = { requiredGates: ['bound'], onClosedGate: 'wait', concurrency: { key: 'one', limit: 1 }, keepLocks: true };
    await start(t, createApp('bound', { job: definition }));
    const handle = await client.submit('bound-job');
    const { requiredGates, concurrency, keepLocks, status } = await handle.info();
    assert.deepEqual([requiredGates, concurrency.key, keepLocks, status], [['bound'], 'one', true, 'pending']);
    await client.setGate('bound', { open: true });
    assert.equal(await handle.result(), 'job');
  });

  test('a bulk action takes only what its filter names', async () => {
    await client.declareTaskType('bulk');
    const [kept, gone] = await Promise.all(['a', 'b'].map((tenant) => client.submit('bulk', {}, { context: { tenant } })));
    for (const filter of [{ fairnessKey: undefined }, { context: { tenant: undefined } }]) {
      await assert.rejects(client.bulk('cancel', { taskType: 'bulk', ...filter }), /is undefined/);
    }
    await assert.rejects(client.request('POST', '/tasks/bulk', { action: 'cancel', filter: { tags: undefined } }), /tags is undefined/);
    await assert.rejects(client.bulk('cancel', {}), /"all": true/);
    assert.equal((await client.bulk('cancel', { context: { tenant: 'b' } }, { reason: 'left' })).done, 1);
    assert.deepEqual([(await kept.info()).status, (await gone.info()).cancelReason], ['queued', 'left']);
    assert.equal((await client.bulk('cancel', [kept.id])).done, 1);
  });

  test('a bad declaration throws at once', () => {
    assert.throws(() => new App().task('t', { cron: '@daily' }, () => {}), /needs an app with a name/);
    assert.throws(() => new App({ name: 'a.b' }), /name is 'a\.b'/);
    assert.throws(() => createApp('a', { t: { timeZone: 'UTC' } }), /either cron or interval/);
    assert.throws(() => createApp('a', { t: { cron: '@daily', interval: '1h' } }), /either cron or interval/);
    assert.throws(() => createApp('a', { t: { interval: '10ms' } }), /minimum is '1s'/);
    const app = createApp('a', { t: { cron: '@daily' } });
    assert.throws(() => app.schedule('a-t', { taskType: 'noop' }, { cron: '@daily' }), /already declared/);
  });
});
