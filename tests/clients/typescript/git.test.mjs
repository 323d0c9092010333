// Runs in a project in which pnpm has installed the library from a Git URL.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { App, Worker } from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';
import { PATIENT_NODE, PATIENT_WORKER } from './support.mjs';

test('the library from a Git URL runs a task', async () => {
  const node = await LocalNode.start({ args: PATIENT_NODE });
  const app = new App({ url: node.url, timeout: '90s' });
  const double = app.task('double', (_ctx, { n }) => 2 * n);
  const worker = new Worker(app, PATIENT_WORKER);
  try {
    await worker.start();
    assert.equal(await (await double.submit({ n: 21 })).result(), 42);
  } finally {
    await worker.stop();
    await node.stop();
  }
});
