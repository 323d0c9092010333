// The advice of a refusal finishes the task that it has held. Each deploy follows the error literally.

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, test } from 'node:test';
import { App, Worker } from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';
import { z } from 'zod';
import { collect, defer, PATIENT_NODE, PATIENT_WORKER, until } from './support.mjs';

let node;
before(async () => {
  node = await LocalNode.start({ args: PATIENT_NODE });
});
after(() => node.stop());

/** Submits a task. Its handlers get the context, a function that makes an effect, and a child that has one. */
async function submit(t, first) {
  const app = new App({ url: node.url, timeout: '90s', onError() {}, onWarning() {} });
  const [effects, type] = [[], randomUUID()];
  const effect = (text) => () => void effects.push(text);
  const pay = app.task(`${type}.pay`, (_, { to }) => effect(to)());
  const state = { handler: first, client: app.client };
  const task = app.task(type, { maxAttempts: 2, retry: { base: '1ms' } }, (ctx) => state.handler(ctx, effect, pay));
  const worker = new Worker(app, PATIENT_WORKER);
  defer(t, () => worker.stop({ now: true }));
  await worker.start();
  const handle = await task.submit();
  const isHeld = (message) => assert.rejects(handle.result(), { name: 'TaskHeldError', message });
  const deploy = async (handler) => {
    state.handler = handler;
    await (await handle.retry()).result();
    return effects;
  };
  return Object.assign(state, { handle, isHeld, deploy });
}

describe('the advice for', { concurrency: true }, () => {
  test('a loop without items that has charged once', async (t) => {
    const { isHeld, deploy } = await submit(t, async (ctx, effect) => {
      for (const customer of ctx.attempt === 1 ? ['ann', 'bob'] : ['bob', 'ann']) {
        await ctx.step('charge', effect(customer));
        assert.notEqual(ctx.attempt, 1);
      }
    });
    await isHeld(/keep that call as it is for the entry that it ran for, give the other calls a new name with an item/);
    const withItems = async (ctx, effect) => {
      for (const item of ['bob', 'ann', 'cy']) await ctx.step('charge', effect(item), { item });
    };
    await assert.rejects(deploy(withItems), /as it was.*give the other calls a new name/);
    const asAdvised = async (ctx, effect) => {
      for (const item of ['bob', 'ann', 'cy']) await (item === 'ann' ? ctx.step('charge', effect(item)) : ctx.step('charge each', effect(item), { item }));
    };
    assert.deepEqual(await deploy(asAdvised), ['ann', 'bob', 'cy']);
  });

  const approve = (schema) => async (ctx, effect) => {
    await ctx.step('scan', effect('scan'));
    await ctx.step('act', effect(await ctx.waitForSignal('approval', { schema })));
    await ctx.waitForSignal('end');
  };

  test('wrong signals, of which each force sets one aside', async (t) => {
    const { handle, isHeld, deploy } = await submit(t, approve(z.boolean()));
    for (const data of ['yes', 'ok']) await handle.signal('approval', data);
    for (const force of [false, true, true]) {
      await isHeld(/with `force`: that sets this signal aside/);
      await handle.retry({ force });
    }
    await until(async () => (await handle.info()).waitsFor === 'signal:approval');
    await handle.signal('approval', true);
    await until(async () => (await handle.info()).waitsFor === 'signal:end');
    const aside = (await collect(handle.logs())).flatMap(({ message }) => message.split('set aside; its data was ').slice(1));
    assert.deepEqual(aside, ['"yes"', '"ok"']);
    await handle.signal('end');
    await handle.result();
    assert.deepEqual(await deploy(approve(z.boolean())), ['scan', true]);
  });

  test('a signal that an earlier attempt has accepted', async (t) => {
    const state = await submit(t, approve(z.number()));
    await state.handle.signal('approval', 7);
    await until(async () => (await state.handle.info()).waitsFor === 'signal:end');
    state.handler = approve(z.boolean());
    await state.handle.signal('end');
    await state.isHeld(/an earlier attempt has accepted it/);
    await state.handle.retry({ force: true });
    await state.isHeld(/an earlier attempt has accepted it/);
    assert.deepEqual(await state.deploy(approve(z.number())), ['scan', 7]);
  });

  test('children with one item', async (t) => {
    const loop = (items) => async (ctx, _, pay) => {
      for (const [index, to] of ['ann', 'bob'].entries()) await ctx.call('pay', pay.spec({ to }), { item: items[index] });
    };
    const { isHeld, deploy } = await submit(t, loop([1, 1]));
    await isHeld(/give the other calls other items/);
    assert.deepEqual(await deploy(loop([1, 2])), ['ann', 'bob']);
  });

  test('a deploy that changes the arguments of a map', async (t) => {
    const payroll = (added) => async (ctx, _, pay) => {
      const fields = added(ctx);
      await ctx.map('pay', ['ann', 'bob'].map((to) => pay.spec({ to, ...fields })));
      await ctx.waitForSignal('go');
    };
    const run = await submit(t, payroll(() => ({})));
    await until(async () => (await run.handle.info()).waitsFor === 'signal:go');
    run.handler = payroll(() => ({ timeout: 5 }));
    await run.handle.signal('go');
    await run.isHeld(/keep the former code behind ctx.version/);
    assert.deepEqual((await run.deploy(payroll((ctx) => (ctx.version('timeout') ? { timeout: 5 } : {})))).sort(), ['ann', 'bob']);
  });

  test('a child with a random argument', async (t) => {
    const order = (reference) => (ctx, _, pay) => ctx.call('pay', pay.spec({ to: 'ann', reference: reference() })).then(() => ctx.sleep('pause', '200ms'));
    const { client, handle, isHeld, deploy } = await submit(t, order(randomUUID));
    await isHeld(/has to pass what its stored children have/);
    const { payload } = await client.handle((await collect(handle.steps()))[0].child).info();
    assert.deepEqual(await deploy(order(() => payload.reference)), ['ann']);
  });

  test('two open waits', async (t) => {
    const { handle, isHeld, deploy } = await submit(t, async (ctx, effect) => {
      await ctx.step('ask', effect('ask'));
      await Promise.all([ctx.waitForSignal('go'), ctx.waitForSignal('go')]);
    });
    await isHeld(/wait for it in one place, with a timeout or ctx.waitForFirst/);
    await handle.signal('go', 'ship');
    const once = async (ctx, effect) => {
      await ctx.step('ask', effect('ask'));
      await ctx.step('ship', effect((await ctx.waitForFirst('answer', { signals: ['go'], timeout: '1h' })).value));
    };
    assert.deepEqual(await deploy(once), ['ask', 'ship']);
  });

  test('an error whose class is not listed', async (t) => {
    class Declined extends Error {}
    const order = (errors) => (ctx, effect) => ctx.step('card', () => Promise.reject(new Declined()), { errors }).catch(() => ctx.step('wallet', effect('wallet')));
    const { isHeld, deploy } = await submit(t, order([]));
    await isHeld(/give the step errors: \[Declined\]/);
    assert.deepEqual(await deploy(order([Declined])), ['wallet']);
  });

  test('a step inside a step', async (t) => {
    const order = (isNested) => async (ctx, effect) => {
      await ctx.step('reserve', effect('reserve'));
      const charge = () => ctx.step('charge', effect('charge'));
      await (isNested ? ctx.step('outer', charge) : charge());
    };
    const { isHeld, deploy } = await submit(t, order(true));
    await isHeld(/call it from the handler/);
    assert.deepEqual(await deploy(order(false)), ['reserve', 'charge']);
  });

  test('a property of a final error that was not stored', async (t) => {
    const order = (reads) => async (ctx, effect) => {
      const card = () => Promise.reject(Object.assign(new Error(effect('card')()), { at: new Date() }));
      const error = await ctx.step('card', card).catch((caught) => caught);
      await ctx.step('wallet', effect('wallet'));
      return reads && error.at;
    };
    const { isHeld, deploy } = await submit(t, order(true));
    await isHeld(/keep catching it outside too, without reading that property/);
    assert.deepEqual(await deploy(order(false)), ['card', 'wallet']);
  });
});
