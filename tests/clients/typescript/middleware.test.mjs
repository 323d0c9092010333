// The examples of middleware in the manual, which `run.sh` has compiled with `tsc --strict`.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { SpanStatusCode, trace } from '@opentelemetry/api';
import { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } from '@opentelemetry/sdk-trace-node';
import { LocalNode } from '@overwatch/client/testing';
import { Postgres } from './postgres.mjs';
import { codeBlocks, start } from './step_examples.mjs';
import { aborted, defer, PATIENT_NODE, stepsProtocol, until } from './support.mjs';

test('the compiled examples are all that the manual has', () => {
  const blocks = ['typescript', 'migrating', 'entities'].flatMap((page) => codeBlocks(readFileSync(`${page}.md`, 'utf8')));
  const compiled = readFileSync('manual.ts', 'utf8');
  assert.deepEqual(blocks.filter((code) => code.includes('app.use(') && !compiled.includes(code)), []);
});

test('a step keeps its write through a sleep and a retry, and only failed or stopped attempts are errors in the trace', async (t) => {
  const [node, postgres] = await Promise.all([LocalNode.start({ args: PATIENT_NODE }), Postgres.create()]);
  defer(t, () => Promise.all([node.stop(), postgres.remove()]));
  await stepsProtocol(node);
  const exporter = new InMemorySpanExporter();
  new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).register();
  const spans = (name) => exporter.getFinishedSpans().filter((span) => span.name === name);
  Object.assign(process.env, { OVERWATCH_URL: node.url, DATABASE_URL: postgres.url });
  const { app, pool } = await import('./manual.js');
  const { order } = await import('./context.js');
  defer(t, () => pool.end());
  const hangs = app.task('hangs', async (ctx) => {
    await app.client.handle(ctx.id).cancel();
    await aborted(ctx.signal);
  });
  await start(t, app);

  const [request, handle] = await trace.getTracer('test').startActiveSpan('request', async (span) => [span, await order.submit()]);
  await handle.result();
  assert.deepEqual(await postgres.column('SELECT text FROM notes'), ['paid']);
  const { attempt } = await handle.info();
  const { UNSET, ERROR } = SpanStatusCode;
  assert.deepEqual(spans('order').map((span) => span.status.code), [...Array(attempt - 2).fill(UNSET), ERROR, UNSET]);
  assert.equal(spans('order').at(-2).events[0].attributes['exception.message'], 'the mail server is down');
  for (const span of spans('order')) assert.equal(span.parentSpanContext.spanId, request.spanContext().spanId);

  await assert.rejects((await hangs.submit()).result());
  assert.equal((await until(() => spans('hangs')[0])).status.code, ERROR);
});
