// Uses of the types of version 0.7.0 that its tests lack: the counts of attempts, warnings, and `keepOrder`.

import { App, type Context } from '@overwatch/client';

const isLast = ({ failedAttempts, maxAttempts }: Context): boolean => failedAttempts + 1 >= maxAttempts;

export const warnings: string[] = [];
export const app = new App({ onWarning: (message) => warnings.push(message) });
export const ordered = app.task('ordered', { keepOrder: true }, (ctx) => isLast(ctx));

export async function runningSteps(): Promise<string[] | undefined> {
  const handle = await ordered.submit();
  return (await handle.info()).runningSteps?.map(({ name }) => name);
}
