// The tasks of a newsletter. The web server submits them, and `overwatch-worker src/tasks.ts` runs them.

import { appendFile } from 'node:fs/promises';
import { App } from '@overwatch/client';
import * as z from 'zod';

export const app = new App({ name: 'newsletter' });

/** Stands in for a mail provider. A real one takes `key` as an idempotency key, because a step can run twice. */
async function sendMail(to: string, subject: string, key: string): Promise<void> {
  await appendFile('mail.log', `${to}: ${subject} (${key})\n`);
}

export const subscribe = app.task(
  'subscribe',
  {
    input: z.object({ email: z.email(), topics: z.set(z.enum(['releases', 'security'])) }),
    output: z.object({ confirmedAt: z.date() }),
    maxAttempts: 5,
  },
  async (ctx, { email, topics }) => {
    await ctx.step('ask', ({ key }) => sendMail(email, `Please confirm ${[...topics].join(' and ')}`, key));
    await ctx.waitForSignal('confirmed', { timeout: '2d' }); // the task holds no slot while it waits
    await ctx.step('store', () => app.client.setKey(`subscribers/${email}`, [...topics].join()));
    return { confirmedAt: new Date() };
  },
);

app.task('digest', { cron: '0 8 * * mon', timeZone: 'Europe/Berlin' }, async (ctx) => {
  for await (const { key: entry } of app.client.listKeys('subscribers/')) {
    const email = entry.slice('subscribers/'.length);
    await ctx.step('send', ({ key }) => sendMail(email, 'This week', key), { item: email });
  }
});
