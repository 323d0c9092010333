// The TypeScript library's application. No handler is idempotent or looks at a stop request. `handlers.py` is its twin.

import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { App } from '@overwatch/client';

const TURNS = 20; // enough records for a worker to keep the entity in memory

export const app = new App({ name: 'typescript' });

async function record(ctx, effect, after = 0) {
  if (after > 0) await sleep(after * 1000);
  const source = `task ${ctx.id}, attempt ${ctx.attempt}, process ${process.pid}`;
  appendFileSync(process.env.LEDGER, `${JSON.stringify({ effect, time: Date.now() / 1000, source })}\n`);
}

const short = app.task('typescript_short', (ctx, { effect }) => record(ctx, effect, 0.1));

app.task('typescript_long', async (ctx, { effect, seconds }) => {
  await record(ctx, `${effect}/begin`);
  await record(ctx, `${effect}/end`, seconds);
});

app.task('typescript_steps', async (ctx, { effect }) => {
  for (let item = 0; item < 3; item++) await ctx.step('send', () => record(ctx, `${effect}/${item}`, 0.7), { item });
  await ctx.sleep('pause', '1500ms');
  await ctx.call('child', short.spec({ effect: `${effect}/child` }));
  await ctx.step('last', () => record(ctx, `${effect}/last`));
});

app.task('typescript_entity', async (ctx) => {
  for (let item = 0; item < TURNS; item++) {
    const effect = await ctx.waitForSignal('message');
    await ctx.step('handle', () => record(ctx, effect, 0.2), { item });
  }
  return ctx.continueAsNew({});
});

app.task('typescript_scheduled', { cron: '*/2 * * * * *', missed: 'all', overlap: 'allow' }, (ctx) =>
  record(ctx, `typescript/schedule/${ctx.id}`),
);
