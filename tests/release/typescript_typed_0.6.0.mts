// Uses of the types of version 0.6.0 that its tests lack: the application's own count of failures on a context.

import { App, type Context } from '@overwatch/client';

type Counted = Context & { failedAttempts: number };

export const app = new App();
app.use((ctx, next) => {
  (ctx as Counted).failedAttempts = ctx.attempt - 1;
  return next();
});
