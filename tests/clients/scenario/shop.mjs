// The TypeScript half of the scenario's application. Handlers append what they do to the file `journal`.

import { appendFileSync, existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { App } from '@overwatch/client';

const { WORKER } = process.env;

export const app = new App({ onError: (error) => console.error(error.message) });

function note({ taskType, id, attempt, payload }, what) {
  appendFileSync('journal', `${WORKER} ${taskType} ${id} ${attempt} ${payload.holds ?? '-'} ${what}\n`);
}

app.use((ctx, next) => {
  note(ctx, 'start');
  return next().finally(() => note(ctx, ctx.signal.reason?.reason ?? 'end'));
});

app.task('charge', (_, { number }) => number * 100);

app.task('post', () => sleep(20));

app.task('watch.typescript', async (ctx) => {
  while (!existsSync('finish')) {
    note(ctx, 'tick');
    await sleep(100, undefined, { signal: ctx.signal });
  }
});

// On the worker that is cut off, it ignores every request to stop.
app.task('guard.typescript', { process: true }, async (ctx) => {
  while (WORKER.startsWith('remote')) {
    note(ctx, 'tick');
    await sleep(50);
  }
});
