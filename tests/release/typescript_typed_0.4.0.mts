// Uses of the types of version 0.4.0 that its tests lack: lists of limits, and the receipts of signals.

import type { TaskHandle, TaskOptions } from '@overwatch/client';

const shared = [{ key: 'all', limit: 50 }] as const;
export const options: TaskOptions = { concurrency: [{ key: 'tenant', limit: 2 }, ...shared], rate: shared };
export const keyOf = ({ concurrency }: TaskOptions): string | undefined => concurrency?.key;
// @ts-expect-error: a limit needs its key
export const keyless: TaskOptions = { concurrency: { limit: 2 } };

type Receipt = Awaited<ReturnType<TaskHandle['signal']>>;
export const isRepeat = (receipt: Receipt): boolean => receipt.existing;
export const stub: Pick<TaskHandle, 'signal'> = { signal: async () => ({ existing: true }) as Receipt };

export async function countRepeats(handles: TaskHandle[]): Promise<number> {
  const receipts = await Promise.all(handles.map((handle) => handle.signal('go')));
  // @ts-expect-error: a receipt has no other member
  void receipts[0]?.missing;
  return receipts.filter(({ existing }) => existing).length;
}
