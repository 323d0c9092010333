// The TypeScript half of the orders scenario. orders.py has the same handlers.

import { randomUUID } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { App } from '@overwatch/client';

export const app = new App({ onError: (error) => console.error(error.message) });

const note = (entry) => appendFileSync('ledger', `${JSON.stringify(entry)}\n`);

app.task('pick.typescript', { slots: 100 }, (_, { number, item }) => {
  if (number % 10 === 3 && item === 1) throw new Error('out of stock');
  return item;
});

app.task('order.typescript', { slots: 100 }, async (ctx, { number }) => {
  const { attempt } = ctx;

  /** The pause is the time in which a kill leaves an effect that is not stored. */
  async function book(what, cents, key) {
    note({ what, key, number, cents, attempt });
    await sleep(20);
    return { key, receipt: randomUUID(), cents };
  }

  async function step(what, action, options) {
    const result = await ctx.step(what, ({ key }) => action(key), options);
    note({ what: 'stored', ...result, attempt: ctx.rollingBack ? undefined : attempt });
  }

  const undo = ({ cents }, { key }) => book('refund', -cents, key);
  await step('charge', (key) => book('charge', 100 + number, key), { undo });
  const items = await ctx.map('pick', [0, 1].map((item) => ({ taskType: 'pick.python', payload: { number, item } })));
  const { address } = await ctx.waitForSignal('webhook');
  await step('ship', (key) => (address ? book('ship', 0, key) : Promise.reject(new Error('no address'))));
  return { address, items };
});
