// Warns of options that the library does not have. They are not refused, because released versions accept them.

import type { AppOptions, TaskDefinition, TaskSchemas } from './app';
import type { ClientOptions } from './types';
import type { WorkerOptions } from './worker';

/** The compiler checks that such a table is complete. */
type Names<Options> = Record<keyof Options, 1>;

export const CLIENT_OPTIONS: Names<ClientOptions> = { url: 1, key: 1, caFile: 1, timeout: 1, overlapSubmits: 1, onError: 1, onWarning: 1 };

export const APP_OPTIONS: Names<AppOptions> = { name: 1, strict: 1, ...CLIENT_OPTIONS };

export const WORKER_OPTIONS: Names<WorkerOptions> = {
  ...{ slots: 1, concurrency: 1, prefetch: 1, taskTypes: 1, subsystems: 1, name: 1, drainTimeout: 1, lease: 1 },
  ...{ labels: 1, memoryMb: 1, module: 1, schedules: 1 },
};

export const DEFINITION_OPTIONS: Names<TaskDefinition & TaskSchemas<undefined, undefined>> = {
  ...{ slots: 1, process: 1, rollback: 1, strict: 1, keepAlive: 1, input: 1, output: 1 },
  ...{ cron: 1, interval: 1, timeZone: 1, missed: 1, overlap: 1 },
  ...{ name: 1, description: 1, priority: 1, subsystem: 1, tags: 1, assignedTo: 1, context: 1, scheduledAt: 1, deadline: 1 },
  ...{ timeout: 1, maxAttempts: 1, retry: 1, onExhausted: 1, uniqueKey: 1, uniqueFor: 1, onConflict: 1, maxDelay: 1, cache: 1 },
  ...{ prefixKeys: 1, requiredGates: 1, onClosedGate: 1, cancelOnGateClose: 1, dependsOn: 1, onDependencyFailure: 1 },
  ...{ resources: 1, concurrency: 1, keepLocks: 1, rate: 1, fairnessKey: 1, placement: 1, snapshot: 1, keepSnapshot: 1 },
};

export function warnOfUnknownOptions(subject: string, options: object, known: object, warn: (message: string) => void): void {
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || Object.hasOwn(known, name)) continue;
    warn(`${subject} has no option '${name}'; its options are ${Object.keys(known).sort().join(', ')}`);
  }
}
