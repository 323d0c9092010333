// A handler that uses the member which the manual's middleware declares.

import { app } from './manual';

export const order = app.task('order', { maxAttempts: 2, retry: { base: '0s' } }, async (ctx) => {
  await ctx.step('record', async () => (await ctx.db.query('INSERT INTO notes VALUES ($1)', ['paid'])).rowCount);
  await ctx.sleep('cooling-off', '1500ms');
  if (!ctx.failedAttempts) throw new Error('the mail server is down');
});

app.task('misspelled', (ctx) => {
  // @ts-expect-error
  ctx.bd.query('SELECT 1');
  // @ts-expect-error
  ctx.db.qeury('SELECT 1');
});
