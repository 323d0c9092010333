import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { App, Client, ConflictError, Worker } from '@overwatch/client';
import { LocalNode, recordSubmits } from '@overwatch/client/testing';
import { defer, PATIENT_NODE, PATIENT_WORKER } from './support.mjs';

describe('named apps and submits by name', () => {
  let node;
  let client;
  before(async () => {
    node = await LocalNode.start({ args: PATIENT_NODE });
    client = new Client({ url: node.url });
  });
  after(() => node.stop());

  function createApp(name, taskType, definition = {}) {
    const app = new App({ name, url: node.url });
    app.task(taskType, definition, () => name);
    return app;
  }

  async function start(t, app) {
    const worker = new Worker(app, PATIENT_WORKER);
    defer(t, () => worker.stop({ now: true }));
    await worker.start();
    return worker;
  }

  const DECLARED = { resources: { exclusive: ['balance'] }, maxAttempts: 3, priority: 'low' };
  const optionsOf = ({ resources, retry, priority }) => [resources.exclusive, retry.maxAttempts, priority];

  test("a second app's worker is refused until the type is handed over", async (t) => {
    const shop = await start(t, createApp('shop', 'delete_user'));
    const isRefusal = (error) => error instanceof ConflictError && /belongs to the app "shop"/.test(error.message);
    await assert.rejects(start(t, createApp('billing', 'delete_user')), isRefusal);
    assert.equal(await (await client.submit('delete_user')).result(), 'shop');
    await shop.stop();
    await client.setKey('overwatch/type-owners/delete_user', 'billing');
    await start(t, createApp('billing', 'delete_user'));
    assert.equal(await (await client.submit('delete_user')).result(), 'billing');
  });

  test("an app's client applies the declared options, and those of the submit take precedence", async () => {
    const { client: own } = createApp('bank', 'deposit', DECLARED);
    const { tasks } = await own.submitWorkflow('transfer', { in: { taskType: 'deposit' } });
    for (const handle of [await own.submit('deposit'), tasks.in]) {
      assert.deepEqual(optionsOf(await handle.info()), [['balance'], 3, 'low']);
    }
    const urgent = await own.submit('deposit', {}, { priority: 'high', retry: { maxAttempts: 5 } });
    assert.deepEqual(optionsOf(await urgent.info()), [['balance'], 5, 'high']);
    assert.equal((await (await client.submit('deposit')).info()).priority, 'normal');
  });

  test('schedules and children have them too', async (t) => {
    const app = createApp('bank', 'withdraw', DECLARED);
    const spec = { taskType: 'withdraw' };
    app.schedule('declared', spec, { cron: '@yearly' });
    await app.client.setSchedule('stored', spec, { cron: '@yearly' });
    const parent = app.task('parent', async (ctx) => (await ctx.submit('child', spec)).id);
    await start(t, app);
    const child = client.handle(await (await parent.submit()).result());
    assert.deepEqual(optionsOf(await child.info()), [['balance'], 3, 'low']);
    for (const name of ['bank.declared', 'stored']) {
      assert.deepEqual((await client.getSchedule(name)).task.resources.exclusive, ['balance']);
    }
  });

  test('a recorded submit has them too', async () => {
    const app = createApp('bank', 'deposit', DECLARED);
    const [submit] = await recordSubmits(app, () => app.client.submit('deposit'));
    assert.equal(submit.priority, 'low');
  });
});
