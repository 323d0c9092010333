// Reports the steps that take long, so that an operator can see where a task hangs. A quick step causes no request.

import { AsyncResource } from 'node:async_hooks';
import { encode } from './json';
import { clearInterval, setInterval } from './real-timers';
import type { StepRecords } from './step-records';
import { TransientMap } from './transient-map';

const LONG_MS = 2000;
const REPORT_MS = 4000; // the node shows a report for 15 s
const REPORTED_STEPS = 10; // of one task

/** The oldest first. */
const running = new TransientMap<{ records: StepRecords; name: string; startedAt: number }, true>();
let timer: NodeJS.Timeout | undefined;

/** One timer serves all steps, so it must not keep the context of the first. */
const startTimer = AsyncResource.bind(() => setInterval(report, REPORT_MS).unref());

function report(): void {
  const reports = new Map<StepRecords, string[]>();
  for (const { records, name, startedAt } of running.keys()) {
    const ms = performance.now() - startedAt;
    const writes = reports.get(records) ?? [];
    if (ms < LONG_MS || records.host.stopped || writes.length === REPORTED_STEPS) continue;
    reports.set(records, [...writes, encode({ kind: 'run', name, op: 'running', execution_time: ms / 1000 })]);
  }
  for (const [records, writes] of reports) void records.writeAlone(writes.join()); // the next report makes up for a lost one
  if (running.size) return;
  clearInterval(timer);
  timer = undefined;
}

/** Call it when a try begins, and its result when the try has ended. */
export function watchStep(records: StepRecords, name: string): () => void {
  const entry = { records, name, startedAt: performance.now() };
  running.set(entry, true);
  timer ??= startTimer();
  return () => void running.delete(entry);
}
