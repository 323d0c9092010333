// Handlers whose first attempt a released library has run; see `../python/stored_tasks.py`. Each then waits for `go`.

import { setTimeout as sleep } from 'node:timers/promises';
import { App } from '@overwatch/client';

class Declined extends Error {
  code = 51;
}

/** With `isDeployed`, the code has been changed for strict steps. */
export function createApp(options, isDeployed = false) {
  const app = new App(options);
  const effects = [];
  const effect = (text) => () => effects.push(text) && text;
  const loop = app.task('loop', async (ctx) => {
    for (const customer of ['ann', 'bob', 'cy']) {
      if (customer === 'cy') await ctx.waitForSignal('go');
      await ctx.step('charge', effect(customer), { undo: effect(`refund ${customer}`), ...(isDeployed && { item: customer }) });
    }
  });
  const branches = app.task('branches', async (ctx) => {
    const bill = async (customer, ms) => {
      await sleep(ctx.attempt === 1 ? ms : 200 - ms);
      return ctx.step('invoice', effect(customer));
    };
    const invoices = await Promise.all([bill('ann', 200), bill('bob', 0)]);
    await ctx.waitForSignal('go');
    return invoices;
  });
  const caught = app.task('caught', async (ctx) => {
    const charge = () => effects.push('card') && Promise.reject(new Declined());
    const seen = [await ctx.step('card', charge).catch((error) => error instanceof Declined && error.code)];
    const schema = { '~standard': { version: 1, validate: (value) => (value.by ? { value } : { issues: [{ message: 'no name' }] }) } };
    while (seen.length < 3) seen.push(await ctx.waitForSignal('approval', { schema }).then(({ by }) => by, () => 'invalid'));
    await ctx.waitForSignal('go');
    return seen;
  });
  const twoWaits = app.task('two_waits', async (ctx) => {
    const shared = await Promise.all([ctx.waitForSignal('item'), ctx.waitForSignal('item')]);
    await ctx.step('pack', effect('pack'));
    await ctx.waitForSignal('go');
    return [...shared, await ctx.waitForSignal('item')];
  });
  const mail = app.task('mail', effect('mail'));
  const submits = app.task('submits', { strict: true, maxAttempts: 2, retry: { base: '1h' } }, async (ctx) => {
    const id = await ctx.step('submit', async () => {
      const handle = await mail.submit();
      if (ctx.attempt === 1) throw new Error('cut off');
      return handle.id;
    });
    await ctx.waitForSignal('go');
    await ctx.step('read', () => mail.handle(id).result());
    return id;
  });
  const withSignals = async (task, name, values) => {
    const handle = await task.submit();
    for (const value of values) await handle.signal(name, value);
    return handle;
  };
  const starts = {
    loop: () => loop.submit(),
    branches: () => branches.submit(),
    caught: () => withSignals(caught, 'approval', [{ okay: true }, { by: 'ann' }]),
    two_waits: () => withSignals(twoWaits, 'item', ['tea', 'mug']),
    submits: () => submits.submit(),
  };
  return { app, effects, starts };
}
