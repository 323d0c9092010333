// A retry changes a step's idempotency key only if that step was undone or refused. The handlers of the manual and of
// `examples/` keep that rule under kills, a retry and `replayTask`.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { after, before, describe, test } from 'node:test';
import { App, NonRetryableError, Refused, TaskHeldError } from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';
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

// `test_child_keys.py` has the same cases for Python.
describe('the children of a retry', { concurrency: true }, () => {
  /** Starts a worker for `handler`, which gets the context and the shop. `errors` has what the first calls of each step throw. */
  async function shop(t, type, errors, handler) {
    const [keys, tokens, runs] = [{}, [], new Map()];
    const act = (effect) => ({ key }) => {
      keys[effect] = [...(keys[effect] ?? []), key];
      if (errors[effect]?.length) throw errors[effect].shift();
    };
    const step = (ctx, name, undoes) => ctx.step(name, act(name), { undoByKey: undoes ? act(`undo ${name}`) : undefined });
    const app = new App({ url: node.url, ...QUIET });
    const pay = app.task(`${type}.pay`, async (ctx, { payee, token, undoes }) => {
      tokens.push(token);
      await step(ctx, payee, undoes);
      return payee;
    });
    const task = app.task(type, (ctx) => handler(ctx, { step, pay, run: runs.get(ctx.id) ?? runs.set(ctx.id, runs.size).size - 1 }));
    await start(t, app);
    return { task, tokens, counts: (...effects) => effects.map((effect) => [keys[effect].length, new Set(keys[effect]).size]) };
  }

  /** A plain retry leaves the task held. Resolves with its result after a forced one. */
  async function forceHeld(handle, problem) {
    for (const force of [false, true]) {
      await assert.rejects(handle.result(), (error) => error instanceof TaskHeldError && problem.test(error.message) && error.message.includes('with `force`'));
      await handle.retry({ force });
    }
    return handle.result();
  }

  /** Retries a task that maps one list in each run, and then ships. */
  async function runMaps(t, type, errors, ...lists) {
    const { task, counts } = await shop(t, type, errors, async (ctx, { step, pay, run }) => {
      const paid = await ctx.map('pay', lists[run].map((payee) => pay.spec({ payee })));
      await ctx.sleep('pause', '10ms');
      await step(ctx, 'ship');
      return paid;
    });
    return { handle: await retry(await task.submit()), counts };
  }

  const lost = () => [new Error('the response is lost')];

  test('a child with other arguments keeps its key', async (t) => {
    const { task, tokens, counts } = await shop(t, 'changed', { ann: lost() }, async (ctx, { step, pay }) => {
      await step(ctx, 'reserve', true);
      await (await ctx.submit('pay', pay.spec({ payee: 'ann', token: ctx.id }), { item: 'ann' })).result();
    });
    const first = await task.submit();
    const second = await retry(first);
    await second.result();
    assert.deepEqual([counts('reserve', 'ann'), tokens], [[[2, 2], [2, 1]], [first.id, second.id]]);
  });

  test('one fresh restarts every changed child whose work stands, and nothing else', async (t) => {
    const { task, counts } = await shop(t, 'afresh', { ship: lost() }, async (ctx, { step, pay }) => {
      await ctx.call('ann', pay.spec({ payee: 'ann', token: ctx.id }));
      await ctx.call('bob', pay.spec({ payee: 'bob' }));
      await (await ctx.submit('eve', pay.spec({ payee: 'eve', token: ctx.id, undoes: true }))).result();
      await step(ctx, 'mail');
      await step(ctx, 'ship');
    });
    const handle = await retry(await task.submit());
    await assert.rejects(handle.result(), /`fresh` to repeat all steps of the child/);
    await (await handle.retry({ fresh: true })).result();
    assert.deepEqual(counts('ann', 'bob', 'eve', 'mail', 'ship'), [[2, 2], [1, 1], [2, 2], [1, 1], [2, 1]]);
  });

  test('a replay repeats no signal that the handler has sent outside a step', async (t) => {
    const app = new App({ url: node.url, ...QUIET });
    const cart = await app.task('cart', (ctx) => ctx.waitForSignal('end')).submit();
    const till = app.task('till', { keepAlive: false }, async (ctx, { rounds }) => {
      for (const item of [1, 2]) {
        await cart.signal('add', 'tea');
        await ctx.sleep('pause', '1200ms', { item });
      }
      if (rounds > 1) await ctx.continueAsNew({ rounds: rounds - 1 });
    });
    await start(t, app);
    await (await till.submit({ rounds: 2 })).result();
    assert.equal((await Array.fromAsync(cart.steps())).filter(({ kind }) => kind === 'signal').length, 4);
  });

  test('a new argument of a child replaces the default that its original got', async (t) => {
    const cards = [];
    const app = new App({ url: node.url, ...QUIET });
    const input = z.object({ card: z.string().default('first') });
    const pay = app.task('defaults.pay', { input }, (ctx, { card }) => ctx.step('charge', () => assert.ok(cards.push(card) > 1)));
    const order = app.task('defaults', (ctx) => ctx.call('pay', pay.spec(ctx.id === first.id ? {} : { card: 'second' })));
    const first = await order.submit();
    await start(t, app);
    await (await retry(first)).result();
    assert.deepEqual(cards, ['first', 'second']);
  });

  for (const undoes of [false, true]) {
    test(`a completed child with other arguments and ${undoes ? 'an' : 'no'} undo holds the retry`, async (t) => {
      const { task, counts } = await shop(t, `stands-${undoes}`, { ship: lost() }, async (ctx, { step, pay }) => {
        await step(ctx, 'reserve', true);
        await ctx.call('pay', pay.spec({ payee: 'ann', token: ctx.id, undoes })).catch(() => {});
        await step(ctx, 'ship');
      });
      await forceHeld(await retry(await task.submit()), /other arguments/);
      assert.deepEqual(counts('ann', 'ship'), [[1, 1], [2, 1]]);
    });
  }

  test('a step that ends during the cancel holds the retry', async (t) => {
    let [charges, end] = [0, undefined];
    const app = new App({ url: node.url, ...QUIET });
    const slow = app.task('late.pay', (ctx) => ctx.step('charge', () => new Promise((resolve) => { [charges, end] = [charges + 1, resolve]; })));
    const order = app.task('late', (ctx) => ctx.call('pay', slow.spec({ token: ctx.id })));
    await start(t, app);
    const waits = (handle) => until(async () => charges && (await handle.info()).waitsFor === 'children');
    const first = await order.submit();
    await waits(first);
    await first.cancel();
    const second = await first.retry();
    await waits(second);
    end();
    await forceHeld(second, /other arguments/);
    assert.equal(charges, 1);
  });

  test('a map finds its children in any order', async (t) => {
    const { handle, counts } = await runMaps(t, 'reordered', { ann: lost(), eve: lost() }, ['ann', 'bob', 'eve'], ['joe', 'eve', 'bob', 'ann']);
    assert.deepEqual(await handle.result(), ['joe', 'eve', 'bob', 'ann']);
    assert.deepEqual(counts('ann', 'bob', 'eve', 'joe'), [[2, 1], [1, 1], [2, 1], [1, 1]]);
  });

  test('a map that had returned may grow', async (t) => {
    const { handle, counts } = await runMaps(t, 'grown', { ship: lost() }, ['ann'], ['bob', 'ann']);
    assert.deepEqual([await handle.result(), counts('ann', 'bob')], [['bob', 'ann'], [[1, 1], [1, 1]]]);
  });

  test('a map that shrinks keeps the twin that has completed', async (t) => {
    const { handle, counts } = await runMaps(t, 'twins', { ann: lost() }, ['ann', 'ann'], ['ann']);
    assert.deepEqual([await handle.result(), counts('ann')], [['ann'], [[2, 2]]]);
  });

  test('a map may replace a child that was refused', async (t) => {
    const { handle } = await runMaps(t, 'replaced', { ann: [new Refused('no')] }, ['ann', 'bob'], ['eve', 'bob']);
    assert.deepEqual(await handle.result(), ['eve', 'bob']);
  });

  test('a map that replaces a child in doubt holds the retry', async (t) => {
    const { handle, counts } = await runMaps(t, 'dropped', { ann: lost() }, ['ann', 'bob'], ['eve', 'bob']);
    assert.deepEqual(await forceHeld(handle, /drops this child.*"ann"/), ['eve', 'bob']);
    assert.deepEqual(counts('ann', 'bob', 'eve'), [[1, 1], [1, 1], [1, 1]]);
  });

  test('a forced retry repeats an undone map', async (t) => {
    const { task, counts } = await shop(t, 'undone-map', { ship: lost() }, async (ctx, { step, pay }) => {
      await ctx.map('book', ['flight', 'hotel'].map((payee) => pay.spec({ payee, undoes: true })), { undoWithParent: true });
      await ctx.sleep('pause', '10ms');
      await step(ctx, 'mail');
      await step(ctx, 'ship');
    });
    await (await retry(await task.submit())).result();
    assert.deepEqual(counts('flight', 'hotel', 'mail'), [[2, 2], [2, 2], [1, 1]]);
  });

  test('a held entity repeats the call that failed', async (t) => {
    const { task, counts } = await shop(t, 'mailbox', { ann: lost(), bob: lost(), fee: [new Refused('declined')] }, async (ctx, { step, pay }) => {
      await ctx.waitForSignal('start');
      const reply = await ctx.waitForSignal('reply', { timeout: '200ms' });
      await ctx.call('pay', pay.spec({ payee: 'ann' }));
      await ctx.map('pay all', ['bob', 'eve'].map((payee) => pay.spec({ payee })));
      await step(ctx, 'fee');
      return reply;
    });
    const entity = await task.submit({}, { uniqueKey: 'box', withSignal: { name: 'start' } });
    for (const problem of [/reply/, /'pay'/, /pay all/, /declined/]) {
      await assert.rejects(entity.result(), (error) => error instanceof TaskHeldError && problem.test(error.message));
      await entity.signal('reply', 'yes', { messageId: 'reply' });
      await entity.retry();
    }
    assert.deepEqual([await entity.result(), counts('ann', 'bob', 'eve', 'fee')], ['yes', [[2, 1], [2, 1], [1, 1], [2, 2]]]);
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
    new Function(...Object.keys(names), bank + stripTypeScriptTypes(definitions))(...Object.values(names));
  }
  assert.deepEqual(Object.keys(tasks), Object.keys(CASES));
  await start(t, app);

  for (const [type, input] of Object.entries(CASES)) {
    const second = await check(type, ...input);
    if (type === 'chat') assert.deepEqual(await second.publishedValues(), { 1: { text: '0: hello' }, 2: { error: 'the message is empty' }, 3: { text: '2: bye' } });
  }
});
