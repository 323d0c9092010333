// Uses of the types of version 0.3.0 that its tests lack: reading options, and replacing methods with stubs.

import type { Client, Context, TaskHandle, TaskOptions, TaskSpec } from '@overwatch/client';

export const tenantOf = ({ concurrency }: TaskOptions): string => (concurrency ? concurrency.key.toUpperCase() : 'none');
export const rateOf = ({ rate }: TaskSpec): [string, number] => (rate ? [rate.key, rate.limit ?? 1] : ['none', 0]);

const sent: string[] = [];
export const handle: Pick<TaskHandle, 'signal'> = {
  signal: async (name, _data, options) => {
    sent.push(name, options?.messageId ?? '');
  },
};
export const mockedReceipt: Awaited<ReturnType<TaskHandle['signal']>> = undefined;
export const signalArguments: Parameters<TaskHandle['signal']> = ['go', 1, { messageId: 'a' }];
export const notify = (client: Client, id: string): Promise<void> => client.handle(id).signal('go');

export function mute(real: TaskHandle): void {
  real.signal = () => Promise.resolve();
}

export const ctx: Pick<Context, 'sleep' | 'log' | 'version'> = {
  sleep: async (name, duration) => void sent.push(name, duration),
  log: (message) => void sent.push(message),
  version: () => 1,
};
