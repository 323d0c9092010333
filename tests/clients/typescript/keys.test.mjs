// A retry changes a step's idempotency key only if that step was undone or refused. The handlers of the manual and of
// `examples/` keep that rule under kills, a retry and `replayTask`.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { App, NonRetryableError, Refused } from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';
import ts from 'typescript';
import * as z from 'zod';
import { codeBlocks, exampleApp, QUIET, retry, start } from './step_examples.mjs';
import { aborted, PATIENT_NODE, stepsProtocol, until } from './support.mjs';

let node;
before(async () => {
  node = await LocalNode.start({ args: PATIENT_NODE });
  await stepsProtocol(node);
});
after(() => node.stop());

describe('a retry after an undo', { concurrency: true }, () => {
  /** `charge` gets the number of its call. Resolves with the handle and with the calls and distinct keys of each step. */
  async function order(t, type, charge, options) {
    const keys = { reserve: [], release: [], charge: [] };
    const note = (effect) => ({ key }) => keys[effect].push(key);
    const app = new App({ url: node.url, ...QUIET });
    const task = app.task(type, async (ctx) => {
      await ctx.step('reserve', note('reserve'), { undoByKey: note('release') });
      await ctx.step('charge', (step) => charge(note('charge')(step), step), options);
    });
    await start(t, app);
    const counts = () => [keys.reserve, keys.charge].map((all) => [all.length, new Set(all).size]);
    return { handle: await task.submit(), keys, counts };
  }

  test('keeps the key of a step that timed out', async (t) => {
    const { handle, keys, counts } = await order(t, 'timed-out', (call) => assert.ok(call > 2));
    await (await retry(await retry(handle))).result();
    assert.deepEqual(counts(), [[3, 3], [3, 1]]);
    assert.deepEqual(keys.release, keys.reserve.slice(0, 2));
  });

  test('keeps the key of a step that never reported, and was shown as running', async (t) => {
    const { handle, counts } = await order(t, 'hangs', (call, { signal }) => call > 1 || aborted(signal).then(() => signal.throwIfAborted()));
    assert.deepEqual((await until(async () => (await handle.info()).runningSteps)).map(({ name }) => name), ['charge']);
    await handle.cancel();
    await (await retry(handle)).result();
    assert.deepEqual(counts(), [[2, 2], [2, 1]]);
  });

  test('gives a refused step a new key, unless an earlier try is in doubt', async (t) => {
    const cases = [['declined', [new Refused('no')], [2, 2]], ['unclear', [new Error('reset'), new Refused('no')], [3, 1]]];
    for (const [type, errors, expected] of cases) {
      const { handle, counts } = await order(t, type, (call) => errors[call - 1] && Promise.reject(errors[call - 1]), { maxAttempts: 2, retry: { base: '1ms' } });
      await (await retry(handle)).result();
      assert.deepEqual(counts()[1], expected);
    }
  });
});

/** By handler, or by the first step of a fragment: its payload, its signals, and whether it keeps waiting, so that it is cancelled instead of failed. */
const CASES = {
  order: [{ cents: 450 }, [], true],
  bill: [{ customers: ['ann', 'declined', 'bob'] }, []],
  fetch: [{}, []],
  trip: [{ city: 'Oslo' }, []],
  chat: [{ turns: 0 }, [['ask', { id: '1', text: 'hello' }], ['ask', { id: '2', text: '' }], ['ask', { id: '3', text: 'bye' }]], true],
  remind: [{}, [['approved', null]]],
  subscribe: [{ email: 'ann@example.org', topics: new Set(['releases']) }, [['confirmed', null]]],
  digest: [{}, []],
};

test('each step of the examples has its effect under one key that was not undone', async (t) => {
  const { app, task, tasks, check } = await exampleApp(t, node);
  const [resize, flight, hotel] = ['resize', 'flight', 'hotel'].map((type) => app.task(type, () => null));
  const nothing = () => null;
  const names = {
    app: { task, client: app.client }, z, Refused, NonRetryableError, resize, flight, hotel, appendFile: nothing, remind: nothing,
    limit: (action) => action(), fetchPage: nothing, url: '', remindIfOpen: nothing,
    quotes: { reserve: nothing, release: nothing },
    answer: (turn, message) => (message ? `${turn}: ${message}` : Promise.reject(new Refused('the message is empty'))),
  };
  const blocks = [...codeBlocks(readFileSync('typescript.md', 'utf8')), readFileSync('service.txt', 'utf8')];
  const asHandler = (lines) => `app.task('${lines.match(/ctx\.step\('(\w+)'/)[1]}', async (ctx) => {\n  ${lines.replaceAll('\n', '\n  ')}});`;
  const examples = blocks.filter((each) => /\bctx\.(step|call|map|defer|sleep|waitFor\w+)[(<]/.test(each));
  for (const code of examples.map((each) => (each.includes('app.task(') ? each : asHandler(each)))) {
    const definitions = code.replace(/^(import|export const app|await) .*|^export /gm, '');
    const bank = "const bank = { charge() {}, refund() {}, bill: (customer) => { if (customer === 'declined') throw new Declined('no'); } };";
    new Function(...Object.keys(names), bank + ts.transpile(definitions, { target: 'es2022' }))(...Object.values(names));
  }
  assert.deepEqual(Object.keys(tasks), Object.keys(CASES));
  await start(t, app);

  for (const [type, input] of Object.entries(CASES)) {
    const second = await check(type, ...input);
    if (type === 'chat') assert.deepEqual(await second.publishedValues(), { 1: { text: '0: hello' }, 2: { error: 'the message is empty' }, 3: { text: '2: bye' } });
  }
});
