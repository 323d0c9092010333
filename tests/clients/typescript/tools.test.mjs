// The library in the tools of ordinary projects, whose versions `tools/package.json` pins.

import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { NestFactory } from '@nestjs/core';
import { Client } from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';
import { generateText, isStepCount, tool, wrapLanguageModel } from 'ai';
import { MockLanguageModelV4 } from 'ai/test';
import { buildSync } from 'esbuild';
import * as z from 'zod';
import { AppModule, Comments, CommentsModule, Database, History, Queues } from './nest.js';
import { Pages } from './pages.js';
import { Postgres } from './postgres.mjs';
import { codeBlocks, exampleApp, start } from './step_examples.mjs';
import { defer, PATIENT_NODE, proxy, stepsProtocol, until } from './support.mjs';

let node;
let client;
before(async () => {
  node = await LocalNode.start({ args: PATIENT_NODE });
  await stepsProtocol(node);
  client = new Client({ url: node.url, timeout: '90s' });
  // Without the last two, Next.js may send requests of its own.
  Object.assign(process.env, { OVERWATCH_URL: node.url, NEXT_TELEMETRY_DISABLED: '1', NEXT_IGNORE_INCORRECT_LOCKFILE: '1' });
});
after(() => node.stop());

const run = promisify(execFile);

/** `printed` has the output so far. */
function serve(t, program, args) {
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const exited = once(child, 'exit');
  const state = { printed: '', stop: () => Promise.all([exited, child.kill()]) };
  child.stdout.on('data', (text) => {
    state.printed += text;
  });
  defer(t, state.stop);
  return state;
}

test('Next.js builds and serves a route that submits, with the library in its bundle', async (t) => {
  mkdirSync('app/order', { recursive: true });
  const route = `
    import { App, InvalidRequestError } from '@overwatch/client';
    const order = new App().task('order', (ctx) => ctx.step('charge', () => 1));
    export async function POST() {
      const refusal = await order.submit({}, { priority: 'unknown' }).catch((error) => error);
      return Response.json([(await order.submit({ cents: 450 })).id, refusal instanceof InvalidRequestError, refusal.name]);
    }`;
  writeFileSync('app/order/route.js', route);
  writeFileSync('next.config.js', 'module.exports = { experimental: { agentUpgrade: false } };'); // it would ask a registry
  const { stdout, stderr } = await run('node_modules/.bin/next', ['build']);
  assert.doesNotMatch(stdout + stderr, /@overwatch\/client/, 'the build warns of the library');
  const site = serve(t, 'node_modules/.bin/next', ['start', '--hostname', '127.0.0.1', '--port', '0']);
  const url = await until(() => site.printed.includes('Ready') && /http:\/\/127\.0\.0\.1:\d+/.exec(site.printed)[0]);
  const [id, ...refusal] = await (await fetch(`${url}/order`, { method: 'POST' })).json();
  assert.deepEqual((await client.handle(id).info()).payload, { cents: 450 });
  assert.deepEqual(refusal, [true, 'InvalidRequestError']);
});

/** The minifier gives the first names to the classes that the code mentions most, so `mentioned` decides their order. */
const shop = (type, mentioned) => `
  import { App, Refused, Worker } from '@overwatch/client';
  class Declined extends Refused {}
  class Fraud extends Refused {}
  globalThis.unrelated = [${mentioned}, ${mentioned}];
  const app = new App();
  app.task('${type}', async (ctx) => {
    const error = await ctx.step('charge', () => Promise.reject(new Fraud()), { errors: [Declined, Fraud] }).catch((x) => x);
    await ctx.waitForSignal('reviewed');
    return [error instanceof Declined, error instanceof Fraud];
  });
  new Worker(app, { lease: '60s' }).run();`;

function minify(contents, outfile, options) {
  buildSync({ stdin: { contents, resolveDir: '.' }, outfile, bundle: true, minify: true, platform: 'node', ...options });
  return outfile;
}

for (const keepNames of [true, false]) {
  test(`a second minified build ${keepNames ? 'with keepNames restores a stored error' : 'with other names holds the task'}`, async (t) => {
    const type = `minified-${keepNames}`;
    const deploy = (mentioned) => serve(t, 'node', [minify(shop(type, mentioned), `${mentioned}.cjs`, { keepNames, packages: 'external' })]);
    const first = deploy('Declined');
    await client.declareTaskType(type);
    const handle = await client.submit(type);
    await until(async () => (await handle.info()).waitsFor === 'signal:reviewed');
    await first.stop();
    deploy('Fraud');
    await handle.signal('reviewed');
    if (keepNames) assert.deepEqual(await handle.result(), [false, true]);
    else await assert.rejects(handle.result(), /is held: step 'charge' stored an error of the class/);
  });
}

test('a worker whose bundle includes the library names the fix', async () => {
  const bundle = minify(shop('bundled', 'Fraud'), 'whole.cjs');
  await assert.rejects(run('node', [bundle]), ({ stderr }) => /^OverwatchError: .* mark @overwatch\/client as external/m.test(stderr));
});

test('Jest runs steps', () => run('node_modules/.bin/jest', ['--runInBand', '--no-cache', '--no-watchman', '--testMatch', '**/*.spec.cjs']));

test('the NestJS recipe boots while the node is down, saves every edit, and stops its worker', async (t) => {
  const front = await proxy(t, node.url);
  front.reply = () => [503, {}];
  process.env.OVERWATCH_URL = front.url;
  const nest = await NestFactory.createApplicationContext(AppModule, { logger: ['fatal'], abortOnError: false }).finally(() => {
    process.env.OVERWATCH_URL = node.url;
  });
  defer(t, () => nest.close());
  front.reply = () => false;
  const pages = nest.get(Pages);
  const slowSave = Promise.withResolvers();
  pages.saving = slowSave.promise;
  await nest.get(History).onEdit('home');
  await until(() => pages.saved.length === 1);
  const duringTheSave = await nest.get(History).onEdit('home');
  slowSave.resolve();
  await duringTheSave.result();
  assert.deepEqual(pages.saved, ['home', 'home']);
  await until(() => front.served.some(({ url }) => url.endsWith('/task-types/audit')));
  await nest.get(Queues).app.client.submit('audit');
  await nest.close();
  assert.ok(front.served.some(({ method }) => method === 'DELETE'));
});

test('the NestJS recipe with an outbox commits while the node is down, and notifies of each stored comment', async (t) => {
  const postgres = await Postgres.create();
  defer(t, () => postgres.remove());
  const unique = 'UNIQUE (text) DEFERRABLE INITIALLY DEFERRED'; // it fails the commit, after the submit
  await postgres.column(`CREATE TABLE comments (id serial, text text, ${unique})`);
  const front = await proxy(t, node.url);
  front.reply = () => [503, {}];
  Object.assign(process.env, { OVERWATCH_URL: front.url, DATABASE_URL: postgres.url });
  const nest = await NestFactory.createApplicationContext(CommentsModule, { logger: ['fatal'], abortOnError: false }).finally(() => {
    process.env.OVERWATCH_URL = node.url;
  });
  const close = () => nest.get(Database).pool.ended || nest.close();
  defer(t, close);
  const comments = nest.get(Comments);
  const first = await comments.add('first');
  await assert.rejects(comments.add('first'), /duplicate key/);
  const last = await comments.add('last');
  front.reply = () => false;
  await until(() => nest.get(Pages).notified.includes(last));
  await close();
  assert.deepEqual(nest.get(Pages).notified.sort(), [first, last]);
});

test("the manual's tool loop of the AI SDK survives kills, a retry and a replay", async (t) => {
  const usage = { inputTokens: { total: 1 }, outputTokens: { total: 1 } };
  const reply = (unified, part) => ({ content: [part], finishReason: { unified }, usage, warnings: [], response: { timestamp: new Date() } });
  const doGenerate = async ({ prompt }) => {
    const outputs = prompt.filter(({ role }) => role === 'tool').map(({ content }) => content[0].output.value);
    if (outputs.length === 2) return reply('stop', { type: 'text', text: outputs.join('; ') });
    const input = JSON.stringify({ words: outputs.length ? 'queue' : '' });
    return reply('tool-calls', { type: 'tool-call', toolCallId: String(Math.random()), toolName: 'search', input });
  };
  const names = {
    generateText, isStepCount, tool, wrapLanguageModel,
    model: new MockLanguageModelV4({ doGenerate }), prompt: 'What is a queue?', inputSchema: z.object({ words: z.string() }),
    search: async ({ words }) => (words ? `found ${words}` : Promise.reject(new Error('no words'))),
  };
  const [code, ...others] = codeBlocks(readFileSync('entities.md', 'utf8'));
  assert.deepEqual(others, []);
  const { app, task, check } = await exampleApp(t, node);
  task('agent', new Function(...Object.keys(names), `return async (ctx) => {${code} return text; };`)(...Object.values(names)));
  await start(t, app);
  assert.equal(await (await check('agent', {}, [])).result(), 'Error: no words; found queue');
});
