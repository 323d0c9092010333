// Uses of the types of version 0.5.0 that its tests lack: a context with the application's members, and `onError`.

import { App, type Context } from '@overwatch/client';

type Shop = Context & { tenant: string };

export const app = new App({ onError: (error: unknown) => console.error(error) });
app.use((ctx, next) => {
  (ctx as Shop).tenant = ctx.context.tenant ?? '';
  ctx.publish = async (_name: string, _value: unknown) => {};
  return next();
});

export const clock: Pick<Context, 'now' | 'sleepUntil'> = { now: async () => new Date(0), sleepUntil: async () => {} };
// @ts-expect-error: the time is a `Date`
export const wrongClock: Pick<Context, 'now'> = { now: async () => 0 };
