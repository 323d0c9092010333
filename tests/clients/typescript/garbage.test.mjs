// Finished tasks and requests must die in V8's young generation; see "Garbage" in the library's README.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GCProfiler } from 'node:v8';
import { App, Worker } from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';
import { defer, PATIENT_NODE, PATIENT_WORKER } from './support.mjs';

const CALLERS = 8;
const TASKS = 2000;
const PAYLOAD_BYTES = 16_000;

// In a young generation that is still growing, running tasks would be promoted too.
const FLAGS = ['--min-semi-space-size=16', '--max-semi-space-size=16'];
if (!process.execArgv.includes(FLAGS[0])) process.execve(process.execPath, [process.execPath, ...FLAGS, import.meta.filename], process.env);

const usedBytes = ({ heapSpaceStatistics }) => heapSpaceStatistics.find(({ spaceName }) => spaceName === 'old_space').spaceUsedSize;

test('scavenges move few payloads and results to the old generation', async (t) => {
  const node = await LocalNode.start({ args: PATIENT_NODE });
  defer(t, node.stop);
  const app = new App({ url: node.url, timeout: '90s' });
  const echo = app.task('echo', (ctx, payload) => ctx.step('copy', () => payload));
  const worker = new Worker(app, PATIENT_WORKER);
  defer(t, () => worker.stop());
  await worker.start();

  const profiler = new GCProfiler();
  profiler.start();
  let left = TASKS;
  const call = async () => {
    while (left-- > 0) await (await echo.submit({ text: 'x'.repeat(PAYLOAD_BYTES) })).result();
  };
  await Promise.all(Array.from({ length: CALLERS }, call));
  const scavenges = profiler.stop().statistics.filter(({ gcType }) => gcType === 'Scavenge');
  const promoted = scavenges.map(({ beforeGC, afterGC }) => usedBytes(afterGC) - usedBytes(beforeGC)).sort((a, b) => a - b);
  const tasksPerScavenge = TASKS / scavenges.length;
  assert.ok(scavenges.length > 10, `${scavenges.length} scavenges`);
  // The median, because the start and each full collection promote what is running.
  assert.ok(promoted[promoted.length >> 1] < (tasksPerScavenge * PAYLOAD_BYTES) / 2, `bytes: ${promoted}`);
});
