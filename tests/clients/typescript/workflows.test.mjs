// Ordinary handler code that a replay, a cancel, a retry or a deploy must not turn into a wrong result.

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { App, NonRetryableError, StepTimeoutError, Worker } from '@overwatch/client';
import { exportTask, LocalNode, replayTask, runTask } from '@overwatch/client/testing';
import { aborted, collect, defer, lenientProxy, PATIENT_WORKER, stepsProtocol, until } from './support.mjs';

const suspended = (handle, reason) => until(async () => (await handle.info()).waitsFor === reason);
const hasStep = (handle, name) => until(async () => (await collect(handle.steps())).some((step) => step.name === name));
const LENIENT = { isLenient: true };

function fail(message) {
  throw new Error(message);
}

describe('workflows', { concurrency: 8 }, () => {
  let node;
  before(async () => {
    node = await LocalNode.start({ args: ['--workers-lease', '60s'] });
    await stepsProtocol(node);
  });
  after(() => node.stop());

  const createApp = (url = node.url) => new App({ url, timeout: '90s' });

  /** Starts a worker for one handler. `define` may add other task types and returns the handler. */
  async function deploy(t, type, define, { isLenient, ...options } = {}) {
    const app = createApp(isLenient ? (await lenientProxy(t, node.url)).url : node.url);
    const task = app.task(type, options, define(app));
    const worker = new Worker(app, PATIENT_WORKER);
    defer(t, () => worker.stop({ now: true }));
    await worker.start();
    return { app, task, worker };
  }

  test('a caught failure is final, and a replay throws it with its class, properties and cause', async (t) => {
    class Declined extends Error {
      status = 402;
      get isHard() {
        return this.status === 402;
      }
    }
    const ran = [];
    const seen = [];
    const { task } = await deploy(t, 'caught', () => async (ctx) => {
      try {
        await ctx.step('card', () => ran.push('card') === 1 && Promise.reject(new Declined('no', { cause: new TypeError('down') })), { errors: [Declined] });
      } catch (error) {
        seen.push([error instanceof Declined, error.isHard, error.message, error.cause instanceof TypeError]);
        await ctx.step('wallet', () => ran.push('wallet'));
      }
      await ctx.sleep('pause', '200ms');
    });
    await (await task.submit()).result();
    assert.deepEqual(ran, ['card', 'wallet']);
    assert.deepEqual(seen, [0, 1].map(() => [true, true, 'no', true]));
  });

  for (const [index, [what, pause]] of [
    ['a step', (ctx, ms) => ctx.step('load', () => sleep(ms))],
    ['something else', (ctx, ms) => sleep(ctx.attempt === 1 ? ms : 300 - ms)],
  ].entries()) {
    test(`lenient branches that share names keep their results after they await ${what}`, async (t) => {
      const { task } = await deploy(t, `branches-${index}`, () => async (ctx) => {
        const bill = async (user, ms) => {
          await pause(ctx, ms);
          return ctx.step('invoice', () => user);
        };
        const invoices = await Promise.all([bill('ann', 300), bill('bob', 0)]);
        await ctx.sleep('pause', '200ms');
        return invoices;
      }, LENIENT);
      assert.deepEqual(await (await task.submit()).result(), ['ann', 'bob']);
    });
  }

  test('a deploy may add a step to lenient branches that share names', async (t) => {
    const define = (isNew) => () => async (ctx) => {
      const bill = async (user, ms) => {
        await ctx.step('load', () => sleep(ms));
        if (isNew) await ctx.step('check', () => sleep(300 - ms));
        return ctx.step('invoice', () => user);
      };
      const invoices = await Promise.all([bill('ann', 300), bill('bob', 0)]);
      await ctx.waitForSignal('go');
      await ctx.sleep('pause', '200ms');
      return invoices;
    };
    const { task, worker } = await deploy(t, 'inserted', define(false), LENIENT);
    const handle = await task.submit();
    await suspended(handle, 'signal:go');
    await worker.stop();
    await deploy(t, 'inserted', define(true));
    await handle.signal('go');
    assert.deepEqual(await handle.result(), ['ann', 'bob']);
  });

  test('a deploy that swaps the names of two lenient branches holds the task', async (t) => {
    const define = (isNew) => () => async (ctx) => {
      const bill = async (user) => {
        if (isNew && user === 'ann') await ctx.step('check', () => {});
        return ctx.step('invoice', () => user);
      };
      return [await Promise.all([bill('ann'), bill('bob')]), await ctx.waitForSignal('go')];
    };
    const { task, worker } = await deploy(t, 'swapped', define(false), LENIENT);
    const handle = await task.submit();
    await suspended(handle, 'signal:go');
    await worker.stop();
    await deploy(t, 'swapped', define(true));
    await handle.signal('go');
    await assert.rejects(handle.result(), /a new step has changed which concurrent branch calls 'invoice#2'/);
  });

  test('a race keeps its winner, and its loser leaves its signal in the queue', async (t) => {
    const { task } = await deploy(t, 'raced', () => async (ctx) => {
      const answer = await Promise.race(['approve', 'reject'].map((name) => ctx.waitForSignal(name).then(() => name)));
      await ctx.waitForSignal('archive');
      return [answer, await ctx.waitForSignal('approve')];
    });
    const handle = await task.submit();
    await handle.signal('reject');
    await suspended(handle, 'signal:archive');
    await handle.signal('approve', 'late');
    await handle.signal('archive');
    assert.deepEqual(await handle.result(), ['reject', 'late']);
  });

  for (const [index, [what, race]] of [
    ['inside an async function', (ctx, read) => Promise.race([read(), ctx.waitForSignal('skip')])],
    ['in a Set', (ctx) => Promise.any(new Set([ctx.waitForSignal('item'), ctx.waitForSignal('skip')]))],
  ].entries()) {
    test(`a wait ${what} leaves its signal in the queue if it loses a race`, async (t) => {
      const { task } = await deploy(t, `wrapped-${index}`, () => async (ctx) => {
        await race(ctx, async () => `read ${await ctx.waitForSignal('item')}`);
        await ctx.waitForSignal('go');
        const first = await ctx.waitForSignal('item');
        await ctx.waitForSignal('end');
        return [first, await ctx.waitForSignal('item')];
      });
      const handle = await task.submit();
      await handle.signal('skip');
      await suspended(handle, 'signal:go');
      for (const item of [1, 2, 3]) await handle.signal('item', item);
      await handle.signal('go');
      await suspended(handle, 'signal:end');
      await handle.signal('end');
      assert.deepEqual(await handle.result(), [1, 2]);
    });
  }

  test('a function that has lost a race keeps its signal if it acts on it or is awaited again', async (t) => {
    const { task } = await deploy(t, 'kept', () => async (ctx) => {
      const read = async (name) => await ctx.waitForSignal(name);
      const [early, late] = [read('early'), read('late')];
      const acting = async () => ctx.step('act', Number.bind(null, await ctx.waitForSignal('acted')));
      await Promise.race([early, late, acting(), ctx.waitForSignal('skip')]);
      const [kept] = await Promise.all([early, ctx.waitForSignal('go')]);
      const results = [kept, await late];
      for (const name of ['early', 'late', 'acted']) results.push(await ctx.waitForSignal(name));
      return results;
    });
    const handle = await task.submit();
    await handle.signal('skip');
    await hasStep(handle, 'go');
    for (const name of ['early', 'late', 'acted']) for (const item of [1, 2]) await handle.signal(name, item);
    await handle.signal('go');
    assert.deepEqual(await handle.result(), [1, 1, 2, 2, 2]);
  });

  test('a step that has lost against a plain timer loses in the replay too', async (t) => {
    const { task } = await deploy(t, 'timer', () => async (ctx) => {
      let gaveUp = false;
      const quote = ctx.step('quote', () => until(() => gaveUp).then(() => 'quote'));
      const estimate = () => {
        gaveUp = true;
        return quote.then(() => 'estimate');
      };
      const price = (await Promise.race([quote, sleep(200)])) ?? (await ctx.step('estimate', estimate));
      await ctx.sleep('pause', '200ms');
      return price;
    });
    assert.equal(await (await task.submit()).result(), 'estimate');
  });

  test('a loop of races takes each queued signal once, and may race one wait again and again', async (t) => {
    const app = createApp();
    const cart = app.task('cart', async (ctx) => {
      const items = [];
      const done = ctx.waitForSignal('done').then(() => 'done');
      for (;;) {
        const item = await Promise.race([ctx.waitForSignal('add'), done, ctx.sleep('idle', '1h')]);
        if (item === 'done') return items;
        items.push(item);
      }
    });
    const handle = await cart.submit();
    const items = Array.from({ length: 110 }, (_, index) => index); // more than an attempt can wait for at once
    for (const item of [...items, 0]) await handle.signal('add', item);
    const worker = new Worker(app, PATIENT_WORKER);
    defer(t, () => worker.stop({ now: true }));
    await worker.start();
    await hasStep(handle, 'add#112');
    await handle.signal('done');
    assert.deepEqual(await handle.result(), [...items, 0]);
  });

  test('waitForFirst returns the earliest of signals, children and a timeout', async (t) => {
    let handle;
    const { task } = await deploy(t, 'first', (app) => {
      const child = app.task('first-child', (ctx, { wait }) => (wait ? ctx.waitForSignal('never') : 7));
      return async (ctx) => {
        await ctx.step('meanwhile', async () => {
          await until(() => handle);
          for (const name of ['b', 'a']) await handle.signal(name, name.toUpperCase());
        });
        const children = [await ctx.submit('slow', child.spec({ wait: true })), await ctx.submit('fast', child.spec())];
        const signals = ['a', 'b'];
        const firsts = [];
        for (const options of [{ signals }, { signals }, { signals, children }, { signals, timeout: '200ms' }]) {
          firsts.push(Object.values(await ctx.waitForFirst('next', options)).join());
        }
        return firsts;
      };
    });
    handle = await task.submit();
    assert.deepEqual(await handle.result(), ['signal,b,B', 'signal,a,A', 'child,fast,7', 'timeout,next#4,']);
  });

  test('a branch continues when its own child ends, also while another step runs', async (t) => {
    const { task } = await deploy(t, 'own-child', (app) => {
      const shipment = app.task('shipment', (ctx) => ctx.waitForSignal('paid'));
      const payment = app.task('payment', () => sleep(100));
      return async (ctx) => {
        const parcel = await ctx.submit('shipment', shipment.spec());
        const tell = () => ctx.step('tell', () => app.client.handle(parcel.id).signal('paid', 1));
        const [shipped] = await Promise.all([parcel.result(), ctx.call('payment', payment.spec()).then(tell)]);
        let paid = false;
        const again = ctx.call('again', payment.spec()).then(() => {
          paid = true;
        });
        await Promise.all([ctx.step('watch', () => until(() => paid)), again]);
        return shipped;
      };
    });
    assert.equal(await (await task.submit()).result(), 1);
  });

  test('map pairs results by their arguments, and changed arguments fail the task', async (t) => {
    const billed = [];
    const { task } = await deploy(t, 'month-end', (app) => {
      const bill = app.task('bill', (_, { name }) => billed.push(name) && sleep(200, name));
      return (ctx, { first, later }) => {
        const specs = (ctx.attempt === 1 ? first : later).map((name) => bill.spec({ name }));
        return (specs.length > 1 ? ctx.map('bill', specs) : ctx.call('bill', specs[0])).catch(() => 'swallowed');
      };
    });
    const run = async (first, later) => (await task.submit({ first, later })).result();
    assert.deepEqual(await run(['bea', 'cem'], ['abe', 'cem', 'bea']), ['abe', 'cem', 'bea']);
    assert.deepEqual(billed.sort(), ['abe', 'bea', 'cem']);
    await assert.rejects(run(['a', 'b'], ['a', 'c']), /item 1 of map 'bill' is new, and the arguments of 'bill\[1\]' are gone/);
    await assert.rejects(run(['a'], ['b']), /child 'bill' now has another task type or payload/);
  });

  test('a step is tried again with one key, and a long backoff suspends the task', async (t) => {
    const tries = [];
    const { task } = await deploy(t, 'tries', () => async (ctx) => {
      const flaky = ({ key }) => tries.push([key, ctx.attempt]) === 2 || fail('down');
      await ctx.step('flaky', flaky, { maxAttempts: 3, retry: { base: '1500ms', jitter: 0 } });
      let count = 0;
      const options = { maxAttempts: 3, retry: { base: '1ms' } };
      const hopeless = await ctx.step('hopeless', () => fail(`try ${++count}`), options).catch((error) => error.message);
      const refuse = () => Promise.reject(new NonRetryableError(`try ${++count}`));
      return [hopeless, await ctx.step('refused', refuse, options).catch((error) => error.message)];
    });
    const handle = await task.submit();
    assert.deepEqual(await handle.result(), ['try 3', 'try 4']);
    assert.deepEqual(tries, [1, 2].map((attempt) => [`${handle.id}:flaky`, attempt]));
  });

  test('a backoff of an hour is not cut to the default maximum', async (t) => {
    const options = { maxAttempts: 2, retry: { base: '1h', jitter: 0 } };
    const { task } = await deploy(t, 'patient', () => (ctx) => ctx.step('send', () => fail('down'), options));
    const handle = await task.submit();
    await suspended(handle, 'sleep:send (retry 1)');
    const pause = (await collect(handle.steps())).find(({ kind }) => kind === 'sleep');
    assert.ok(new Date(pause.until) - new Date(pause.startedAt) > 3_000_000);
  });

  test('a step that has timed out is undone only after its function has ended', async (t) => {
    const events = [];
    let handle;
    const { task } = await deploy(t, 'overdue', () => (ctx) => {
      const charge = async ({ signal }) => {
        await aborted(signal);
        await until(async () => (await handle?.info())?.status === 'failed');
        await sleep(500);
        events.push(signal.reason instanceof StepTimeoutError);
      };
      return ctx.step('charge', charge, { timeout: '50ms', undoByKey: () => events.push('undone') });
    });
    handle = await task.submit();
    await assert.rejects(handle.result(), /step 'charge' did not finish within 50ms/);
    assert.equal(await handle.waitForRollback(), 'done');
    assert.deepEqual(events, [true, 'undone']);
  });

  test('a step without a result is undone by its key', async (t) => {
    const undone = [];
    let charging = false;
    const { task } = await deploy(t, 'in-doubt', () => (ctx, { cancel }) => {
      const charge = ({ signal }) => {
        charging ||= cancel;
        return cancel ? sleep(90_000, undefined, { signal }) : new Set([1]);
      };
      return ctx.step('charge', charge, { undoByKey: ({ key }) => undone.push(key) });
    });
    const [unstorable, cancelled] = [await task.submit({}), await task.submit({ cancel: true })];
    assert.equal(await unstorable.waitForRollback(), 'done');
    await until(() => charging);
    await cancelled.cancel();
    assert.equal(await cancelled.waitForRollback(), 'done');
    assert.deepEqual(undone, [unstorable, cancelled].map(({ id }) => `${id}:charge`));
  });

  test('steps that a deploy has added do not block an undo', async (t) => {
    const ran = [];
    const order = async (ctx) => {
      await ctx.step('charge', () => 5, { undo: (cents) => ran.push(cents) });
      await ctx.waitForSignal('shipped');
    };
    const { task, worker } = await deploy(t, 'added', () => order);
    const handle = await task.submit();
    await suspended(handle, 'signal:shipped');
    await worker.stop();
    await deploy(t, 'added', () => async (ctx) => {
      await ctx.sleep('delay', '1h');
      if (!(await ctx.step('is fraud', () => ran.push('checked')))) await order(ctx);
    });
    await handle.cancel();
    assert.equal(await handle.waitForRollback(), 'done');
    assert.deepEqual(ran, [5]);
  });

  test("a rollback callback shows in the task's rollback", async (t) => {
    const rollback = (ctx) => ctx.payload.works || fail('stuck');
    const { task } = await deploy(t, 'hooked', () => () => fail('no'), { rollback });
    assert.equal(await (await task.submit({ works: true })).waitForRollback(), 'done');
    assert.equal(await (await task.submit({})).waitForRollback(), 'failed');
  });

  test('a retry resumes a failed child, and repeats the timeout that ended the task', async (t) => {
    const charges = [];
    let stage = 0;
    const { task } = await deploy(t, 'resumed', (app) => {
      const pay = app.task('pay', (ctx) => ctx.step('charge', ({ key }) => charges.push(key)).then(() => stage || fail('down')));
      return async (ctx) => {
        await ctx.call('pay', pay.spec());
        const answer = ctx.waitForSignal('approved', { timeout: stage < 2 ? '300ms' : '1h' });
        return (await Promise.all([answer, ctx.step('ask', () => sleep(50))]))[0];
      };
    });
    let handle = await task.submit();
    for (const error of [/down/, /did not arrive in time/]) {
      await assert.rejects(handle.result(), error);
      stage++;
      handle = await handle.retry();
    }
    await handle.signal('approved', 'yes');
    assert.equal(await handle.result(), 'yes');
    assert.equal(charges.length, 1);
  });

  test('ctx.version keeps an old task on its branch, and replayTask reports other changes', async (t) => {
    const child = { taskType: 'versioned', payload: { isChild: true } };
    const handler = (change) => async (ctx, { isChild }) => {
      if (isChild) return null;
      const method = change === 'guarded' && ctx.version('wallet') ? 'wallet' : change === 'renamed' ? 'debit' : 'card';
      await ctx.step(method, () => 1);
      await ctx.call('label', change === 'arguments' ? { ...child, payload: {} } : child);
      await ctx.waitForSignal('go');
      return method;
    };
    const { task, worker } = await deploy(t, 'versioned', () => handler());
    const old = await task.submit();
    await suspended(old, 'signal:go');
    await worker.stop();
    const exported = JSON.parse(JSON.stringify(await exportTask(old)));
    const differences = (change, source = exported) => {
      const app = new App();
      app.task('versioned', handler(change));
      return replayTask(app, source);
    };
    assert.deepEqual(await differences('guarded', old), []);
    const renamed = ["'debit' is new, and comes in front of stored steps", "the stored step 'card' is no longer called"];
    assert.deepEqual(await differences('renamed'), renamed);
    assert.match(String(await differences('arguments')), /^child 'label' now has another task type or payload/);
    await deploy(t, 'versioned', () => handler('guarded'));
    const young = await task.submit();
    await suspended(young, 'signal:go');
    for (const handle of [old, young]) await handle.signal('go');
    assert.deepEqual([await old.result(), await young.result()], ['card', 'wallet']);
  });

  test('a task with a newer version than the code fails instead of taking an older branch', async (t) => {
    const { task } = await deploy(t, 'reverted', () => async (ctx) => {
      let version;
      try {
        version = ctx.version('pay', ctx.attempt === 1 ? 2 : 1);
      } catch {}
      await ctx.sleep('pause', '200ms');
      return version;
    });
    await assert.rejects((await task.submit()).result(), /has version 2 of 'pay', but this worker's code has only 1/);
  });

  test('a loop continues as new with its queued signals, and logs each line once', async (t) => {
    const keys = new Set();
    const { task } = await deploy(t, 'looping', () => async (ctx, { items = [] }) => {
      ctx.log(`round ${items.length}`);
      await ctx.step('work', ({ key }) => void keys.add(key));
      ctx.log('worked');
      await ctx.sleep('pause', '200ms');
      items.push(await ctx.waitForSignal('item'));
      ctx.log(`got ${items.at(-1)}`);
      return items.length < 2 ? ctx.continueAsNew({ items }) : items;
    });
    const handle = await task.submit();
    for (const item of ['a', 'b']) await handle.signal('item', item);
    assert.deepEqual(await handle.result(), ['a', 'b']);
    assert.equal(keys.size, 2);
    const lines = (await collect(handle.logs())).map(({ message }) => message);
    assert.deepEqual(lines, ['round 0', 'worked', 'got a', 'round 1', 'worked', 'got b']);
  });

  test('a step that fails before it is awaited fails only its task', async (t) => {
    const { task } = await deploy(t, 'unawaited', (app) => async (ctx, { forgets }) => {
      const hasFailed = async () => (await collect(app.client.handle(ctx.id).steps())).some(({ status }) => status === 'failed');
      const stock = ctx.step('stock', () => until(hasFailed));
      const price = (async () => (await ctx.step('price', () => fail('no price list'))).cents)();
      await stock;
      return forgets ? 'fine' : price.catch(() => 'caught');
    });
    assert.equal(await (await task.submit({})).result(), 'caught');
    await assert.rejects((await task.submit({ forgets: true })).result(), /no price list/);
  });
});

describe('workflows without a node', () => {
  const run = (handler, options) => {
    const app = new App();
    return runTask(app, app.task('local', handler).spec(), options);
  };

  test('signals queue, backoffs take no time, and a task continues as new', async () => {
    let tries = 0;
    const handler = async (ctx, { got = [] }) => {
      await ctx.step('flaky', () => ++tries % 3 === 0 || fail('down'), { maxAttempts: 3, retry: { base: '1h', max: '1h' } });
      const { kind, value } = await ctx.waitForFirst('next', { signals: ['a', 'b'], timeout: '1d' });
      return kind === 'timeout' ? [got, ctx.version('v', 2), ctx.version('w', 2)] : ctx.continueAsNew({ got: [...got, value] });
    };
    const signals = [['b', 1], ['a', 2], ['b', 3]];
    assert.deepEqual(await run(handler, { signals, versions: { v: 0 } }), [[1, 2, 3], 0, 2]);
  });

  test('an undo that cannot run does not block the others, and is named', async () => {
    const undone = [];
    const handler = async (ctx) => {
      await ctx.step('reserve', () => 'seat', { undo: (seat) => undone.push(seat) });
      const lost = () => Promise.reject(new Error('lost', { cause: { code: 'ECONNRESET' } }));
      await ctx.step('charge', lost, { undo: (charge) => undone.push(charge.id) });
    };
    await assert.rejects(run(handler), /step 'charge' has no result and may have had an effect/);
    assert.deepEqual(undone, ['seat']);
  });

  test("the program's own races are unchanged", async () => {
    await run(() => null);
    class Own extends Promise {}
    const pending = new Promise(() => {});
    for (const method of ['race', 'any']) {
      assert.deepEqual([Promise[method].name, Promise[method].length], [method, 1]);
      assert.ok(Own[method]([1]) instanceof Own);
      assert.equal(await run(() => Promise[method](new Set([pending, 7]).values())), 7);
      await assert.rejects(run(() => Promise[method](7).catch((error) => fail(error.name))), { message: 'TypeError' });
    }
    assert.equal(Object.getPrototypeOf(pending), Promise.prototype);
  });

  test('mistakes have clear errors', async () => {
    for (const [pattern, handler] of [
      [/maxAttempts of step 'a' is 0/, (ctx) => ctx.step('a', fail, { maxAttempts: 0 })],
      [/retry.backoff of step 'a' is 'linear'/, (ctx) => ctx.step('a', fail, { retry: { backoff: 'linear' } })],
      [/timeout is 5; give a duration/, (ctx) => ctx.step('a', fail, { timeout: 5 })],
      [/give an array of signals or children/, (ctx) => ctx.waitForFirst('a', { signals: 'go' })],
      [/value of await ctx.submit/, (ctx) => ctx.waitForFirst('a', { children: ['id'] })],
      [/signal 'a' or 'b' forever/, (ctx) => ctx.waitForFirst('a', { signals: ['a', 'b'] })],
      [/give an integer from 1/, (ctx) => ctx.version('a', 0)],
      [/payload of continueAsNew is \[\]/, (ctx) => ctx.continueAsNew([])],
      [/continued as new 1000 times/, (ctx) => ctx.continueAsNew()],
    ]) {
      await assert.rejects(run(handler), pattern);
    }
  });
});
