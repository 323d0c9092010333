// The rules of steps, and what a stored lenient task gets instead. `held.test.mjs` covers what a refusal does to the task.

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';
import { App, Client, NonRetryableError, Refused, ReplayError, RetryAfterError, registerCodec, Worker } from '@overwatch/client';
import { LocalNode, replayTask, runTask } from '@overwatch/client/testing';
import * as z from 'zod';
import { aborted, collect, defer, lenientProxy, PATIENT_NODE, PATIENT_WORKER, stepsProtocol, until } from './support.mjs';

const suspended = (handle, reason) => until(async () => (await handle.info()).waitsFor === reason);
const warnings = async (handle) => (await collect(handle.logs())).filter(({ level }) => level === 'warning').map(({ message }) => message);
const throwing = (error) => () => Promise.reject(error);

class Declined extends Refused {}
class GatewayError extends Error {}

class Secret {
  constructor(text) {
    this.text = text;
  }
}

registerCodec({ name: 'Secret', is: (x) => x instanceof Secret, encode: (x) => [randomUUID(), x.text], decode: ([, text]) => new Secret(text) });

describe('with a node', { concurrency: 8 }, () => {
  let node;
  before(async () => {
    node = await LocalNode.start({ args: PATIENT_NODE });
    await stepsProtocol(node);
  });
  after(() => node.stop());

  /** Starts a worker for one handler. `define` may add other task types and returns the handler. */
  async function deploy(t, type, define, { strict = true, ...options } = {}) {
    const app = new App({ url: strict ? node.url : (await lenientProxy(t, node.url)).url, timeout: '90s' });
    const task = app.task(type, options, define(app));
    const worker = new Worker(app, PATIENT_WORKER);
    defer(t, () => worker.stop({ now: true }));
    await worker.start();
    return { app, task, worker };
  }

  test('an error that no call has followed is repeated after its worker stops', async (t) => {
    const define = () => async (ctx) => {
      const isFirst = ctx.attempt === 1;
      const charge = ctx.step('charge', () => (isFirst ? Promise.reject(new Error('outage')) : 'paid'));
      const notify = ctx.step('notify', () => charge.catch(() => {}).then(() => 'sent'));
      await Promise.all([notify, ctx.step('pack', () => (isFirst ? aborted(ctx.signal).then(throwing(new Error('stopped'))) : 'packed'))]);
      return charge;
    };
    const { task, worker } = await deploy(t, 'interrupted', define, { maxAttempts: 2 });
    const handle = await task.submit({});
    await until(async () => (await collect(handle.steps())).some(({ name }) => name === 'notify'));
    await worker.stop({ now: true });
    await deploy(t, 'interrupted', define, { maxAttempts: 2 });
    assert.equal(await handle.result(), 'paid');
  });

  test('a loop whose order changes charges each customer once', async (t) => {
    const charged = [];
    const { task } = await deploy(t, 'reordered', (app) => {
      const greet = app.task('greet', (_, { customer }) => `dear ${customer}`);
      return async (ctx, { customers }) => {
        const results = {};
        for (const item of ctx.attempt % 2 ? customers : [...customers].reverse()) {
          await ctx.step('charge', ({ name }) => charged.push(name), { item });
          results[item] = await ctx.call('greet', greet.spec({ customer: item }), { item });
          await ctx.sleep('pause', '100ms', { item });
        }
        return results;
      };
    });
    const handle = await task.submit({ customers: ['ann', 'bob', 'cem'] });
    assert.deepEqual(await handle.result(), { ann: 'dear ann', bob: 'dear bob', cem: 'dear cem' });
    assert.deepEqual(charged.sort(), ['charge(ann)', 'charge(bob)', 'charge(cem)']);
    assert.deepEqual(await warnings(handle), []);
  });

  test('the branches in a reordered loop keep their order when a forced retry repeats one of them', async (t) => {
    const seen = [];
    let phase = 0;
    const { task } = await deploy(t, 'reordered-branches', () => async (ctx) => {
      const own = ctx.rollingBack ? 3 : ++phase;
      const arrivals = [];
      const stop = () => Promise.reject(new Error('outage'));
      const elements = {
        ann: () => Promise.all(['reserve', 'pack'].map((name) => ctx.step(name, () => {}, { item: 'ann' }))),
        async bob() {
          const reserved = ctx.step('reserve', () => (own === 1 ? packed.catch(stop) : sleep(200)), { item: 'bob', undo() {} });
          const packed = ctx.step('pack', () => (own === 1 ? stop() : own === 2 && reserved.then(stop)), { item: 'bob' });
          await Promise.all([reserved.then(() => arrivals.push('reserve')), packed.then(() => arrivals.push('pack'))]);
        },
      };
      for (const item of own === 2 ? ['bob', 'ann'] : ['ann', 'bob']) await elements[item]();
      if (!ctx.rollingBack) seen.push(arrivals);
      if (own < 5) throw new Error('outage');
    });
    const handle = await task.submit({}, { maxAttempts: 3, retry: { base: '10ms' } });
    assert.equal(await handle.waitForRollback(), 'done');
    await (await handle.retry({ force: true })).result();
    assert.deepEqual(seen, Array(3).fill(['reserve', 'pack']));
  });

  test('a rollback finds an undo behind a wait that the reordered loop now reaches first', async (t) => {
    const undone = [];
    const { task } = await deploy(t, 'undo-behind', () => async (ctx) => {
      for (const item of ctx.rollingBack ? ['cem', 'bob', 'ann'] : ['ann', 'bob', 'cem']) {
        await ctx.step('charge', () => item, { item, undo: (result) => undone.push(result) });
        if (item === 'bob') await ctx.waitForSignal('go', { item });
      }
    });
    const handle = await task.submit();
    await suspended(handle, 'signal:go');
    await handle.cancel();
    assert.deepEqual([await handle.waitForRollback(), undone], ['done', ['bob', 'ann']]);
  });

  test('a changed item is reported by replayTask and in the task log', async (t) => {
    const handler = (item) => (ctx) => ctx.step('charge', () => 1, { item }).then(() => ctx.waitForSignal('go'));
    const { task, worker } = await deploy(t, 'renamed', () => handler('ann'));
    const handle = await task.submit();
    await suspended(handle, 'signal:go');
    await worker.stop();
    const { app } = await deploy(t, 'renamed', () => handler('ANN'));
    assert.deepEqual(await replayTask(app, handle), ["the stored step 'charge(ann)' is no longer called"]);
    await handle.signal('go');
    await handle.result();
    assert.match(String(await warnings(handle)), /without reaching the stored steps 'charge\(ann\)'/);
  });

  test('one approval cannot go to every branch that has lost a race', async (t) => {
    const { task } = await deploy(t, 'approval', () => async (ctx) => {
      const approved = async () => (await ctx.waitForSignal('approved')) && true;
      while (!(await Promise.race([approved(), ctx.sleep('day', '50ms')])));
    });
    await assert.rejects((await task.submit()).result(), /two waits for the signal 'approved' are open at once/);
  });

  test('equal signals all arrive, but those of a step that runs again do not repeat', async (t) => {
    const { task, app } = await deploy(t, 'inbox', () => async (ctx) => {
      let count = 0;
      while ((await ctx.waitForFirst('next', { signals: ['ping', 'end'] })).name === 'ping') count++;
      return count;
    });
    const inbox = await task.submit();
    await deploy(t, 'sender', (own) => async (ctx) => {
      let tries = 0;
      const send = async () => {
        for (const _ of [1, 2]) await own.client.handle(inbox.id).signal('ping');
        if (++tries === 1) throw new Error('lost');
      };
      await ctx.step('send', send, { maxAttempts: 2, retry: { base: '1ms' } });
    });
    for (const _ of [1, 2]) assert.deepEqual(await inbox.signal('ping'), { existing: false });
    await (await app.client.submit('sender')).result();
    await inbox.signal('end');
    assert.equal(await inbox.result(), 4);
  });

  test('only an equal message id makes a signal a repeat', async () => {
    const handle = await new App({ url: node.url }).task('unserved', () => {}).submit();
    const plain = new Client({ url: node.url }).handle(handle.id);
    const receipts = [];
    for (const messageId of [undefined, undefined, 'a', 'a']) receipts.push((await plain.signal('pause', null, { messageId })).existing);
    assert.deepEqual(receipts, [false, false, false, true]);
  });

  for (const strict of [false, true]) {
    const mode = strict ? 'strict' : 'lenient';

    test(`the defaults of an input schema are the same in a ${mode} replay`, async (t) => {
      const seen = [];
      const line = z.object({ id: z.string().default(randomUUID) });
      const input = z.object({ at: z.date().default(() => new Date()), lines: z.array(line) }).readonly();
      const define = () => (ctx, order) => seen.push(order) && ctx.sleep('pause', '200ms');
      const { task } = await deploy(t, `defaults-${mode}`, define, { strict, input });
      await (await task.submit({ lines: [{}, { id: 'given' }] })).result();
      assert.deepEqual(seen, [seen[0], seen[0]]);
    });

    test(`a ${mode} replay compares the encrypted arguments of children by their values`, async (t) => {
      const define = (app) => {
        const child = app.task(`reveal-${mode}`, (_, { secret }) => sleep(100, secret.text));
        return async (ctx, { changes }) => {
          const spec = (text) => child.spec({ secret: new Secret(text) });
          const many = await ctx.map('many', (ctx.attempt % 2 ? ['a', 'b'] : ['b', 'a']).map(spec));
          const one = await ctx.call('one', spec(changes ? String(ctx.attempt) : 'c'));
          await ctx.sleep('pause', '200ms');
          return [...(ctx.attempt % 2 ? many : many.reverse()), one];
        };
      };
      const { task } = await deploy(t, `encrypted-${mode}`, define, { strict });
      assert.deepEqual(await (await task.submit({})).result(), ['a', 'b', 'c']);
      await assert.rejects((await task.submit({ changes: true })).result(), /child 'one' now has another task type or payload/);
    });

    test(`a ${mode} replay reads the status of a caught response, and notices what was not stored`, async (t) => {
      const seen = [];
      const define = () => async (ctx, { readsHeaders }) => {
        const error = Object.assign(new Error('not found'), { response: new Response('gone', { status: 404 }) });
        const { response } = await ctx.step('get', throwing(error)).catch((caught) => caught);
        await ctx.sleep('pause', '200ms');
        seen.push(response.status, response.ok, response.absent);
        return readsHeaders && [response.headers?.get?.('etag'), response.text];
      };
      const { task } = await deploy(t, `response-${mode}`, define, { strict });
      await (await task.submit({})).result();
      assert.deepEqual(seen, [404, false, undefined]);
      const handle = await task.submit({ readsHeaders: true });
      if (strict) return assert.rejects(handle.result(), /step 'get' is stored without 'response.headers'/);
      assert.deepEqual(await handle.result(), [null, null]);
      assert.match((await warnings(handle)).join('\n'), /^the error of step 'get' is stored without 'response.headers', so a replay reads undefined.*$/);
    });
  }

  test('a lenient replay gets large errors, and undefined for what exceeds even those', async (t) => {
    const page = 'x'.repeat(20_000);
    const define = () => async (ctx) => {
      const all = new AggregateError([new RangeError('first')], 'all', { cause: Object.assign(new Error('inner'), { stderr: page.slice(-3000) }) });
      const error = await ctx.step('get', throwing(Object.assign(all, { response: { data: page } }))).catch((caught) => caught);
      const huge = await ctx.step('run', throwing(Object.assign(new GatewayError(), { stdout: page.repeat(9) }))).catch((caught) => caught);
      const plain = await ctx.step('ask', throwing({ page })).catch((caught) => caught);
      await ctx.waitForSignal('go');
      const kept = [plain.page.length, error.response.data.length, error.errors.map(String), error.cause.stderr.length];
      return [...kept, huge instanceof GatewayError, 'stdout' in huge, typeof huge.stdout];
    };
    const { task } = await deploy(t, 'large-errors', define, { strict: false });
    const handle = await task.submit();
    await suspended(handle, 'signal:go');
    await handle.signal('go');
    assert.deepEqual(await handle.result(), [20_000, 20_000, ['RangeError: first'], 3000, true, false, 'undefined']);
    assert.equal((await warnings(handle)).filter((text) => text.includes("step 'run' is stored without 'stdout'")).length, 1);
  });

  test('a lenient task stores 32 large errors, and warns when a replay reads a later one', async (t) => {
    const define = () => async (ctx) => {
      const fail = (_, n) => ctx.step(`get ${n}`, throwing(Object.assign(new Error(), { body: `${n}`.repeat(2000) }))).catch((caught) => caught);
      const errors = await Promise.all(Array.from({ length: 34 }, fail));
      await ctx.waitForSignal('go');
      return errors.filter(({ body }) => body).length;
    };
    const handle = await (await deploy(t, 'many-errors', define, { strict: false, keepAlive: false })).task.submit();
    await suspended(handle, 'signal:go');
    await handle.signal('go');
    assert.equal(await handle.result(), 32);
    assert.match((await warnings(handle)).join(), /stored without 'body'/);
  });

  for (const strict of [true, false]) {
    test(`a ${strict ? 'strict' : 'lenient'} task does not wait for a time in the past`, async (t) => {
      const define = () => async (ctx) => {
        await ctx.sleep('until', '-86400000ms');
        const signal = await ctx.waitForSignal('reply', { timeout: '-0.5s' }).catch(({ name }) => name);
        return [signal, (await ctx.waitForFirst('first', { signals: ['other'], timeout: '-1h' })).kind];
      };
      const { app, task } = await deploy(t, `past-${strict}`, define, { strict });
      assert.deepEqual(await (await task.submit()).result(), ['SignalTimeoutError', 'timeout']);
      assert.deepEqual(await runTask(app, task.spec()), ['SignalTimeoutError', 'timeout']);
    });

    test(`a ${strict ? 'strict' : 'lenient'} attempt reports its outcome whatever its error does when it is printed`, async (t) => {
      const trap = () => assert.fail('trapped');
      const { proxy: revoked, revoke } = Proxy.revocable({}, {});
      revoke();
      const errors = [
        ...['message', 'name', 'stack', 'cause', 'code'].map((key) => Object.defineProperty(new Error('own'), key, { get: trap })),
        Object.assign(new Error('own'), { [inspect.custom]: trap }),
        Object.assign(new NonRetryableError(), { message: Symbol('own') }),
        revoked,
      ];
      const define = () => async (ctx, { index, inStep }) => {
        if (inStep) await ctx.step('fail', throwing(errors[index]));
        throw errors[index];
      };
      const { task } = await deploy(t, `unprintable-${strict}`, define, { strict, maxAttempts: 1 });
      for (const index of errors.keys()) {
        for (const inStep of [false, true]) await assert.rejects((await task.submit({ index, inStep })).result(), { kind: 'exception' });
      }
    });
  }

  test('more steps back off at once than an attempt can await, and none ends its backoff with the others', async (t) => {
    const tries = Array(160).fill(0);
    const { task } = await deploy(t, 'outage', () => async (ctx) => {
      const send = (item) => () => assert.ok(++tries[item] > 1, 'down');
      const options = (item) => ({ item, maxAttempts: 2, retry: { base: item < 150 ? '2s' : '1h' }, timeout: '5min' });
      await Promise.all(tries.map((_, item) => ctx.step('send', send(item), options(item))));
    });
    const handle = await task.submit();
    await until(async () => tries.filter((count) => count === 2).length >= 150 && (await handle.info()).waitsFor);
    assert.deepEqual(tries, [...Array(150).fill(2), ...Array(10).fill(1)]);
  });

  test('long tracing lists lose whole members instead of failing the submit', async () => {
    const context = { baggage: `user=7,${'x'.repeat(300)}=1,plan=pro`, tracestate: 'y'.repeat(300) };
    const handle = await new App({ url: node.url }).task('traced', () => {}).submit({}, { context });
    assert.deepEqual((await handle.info()).context, { baggage: 'user=7,plan=pro' });
  });
});

describe('without a node', () => {
  const run = (handler, options) => {
    const app = new App();
    return runTask(app, app.task('local', handler).spec(), options);
  };

  test('the first run gets the error of a replay', async () => {
    const original = Object.assign(new GatewayError('down', { cause: new TypeError('reset') }), { status: 502, at: new Date() });
    const caught = (read) => (ctx) => ctx.step('pay', throwing(original), { errors: [GatewayError] }).catch(read);
    const facts = (error) => [error === original, error instanceof GatewayError, error.status, error.cause instanceof TypeError];
    assert.deepEqual(await run(caught(facts)), [false, true, 502, true]);
    const swallowing = (error) => Promise.resolve().then(() => error.at).catch(() => 'swallowed');
    await assert.rejects(run(caught(swallowing)), /stored without 'at'/);
    await assert.rejects(run(caught((error) => Promise.reject(error))), (error) => error === original);
    const later = new RetryAfterError('busy', '1m');
    assert.equal(await run((ctx) => ctx.step('pay', throwing(later)).catch(({ delayMs }) => delayMs)), 60_000);
  });

  test('a handler cannot go on after an error of a class that is not listed', async () => {
    const ran = [];
    const handler = (errors) => (ctx) =>
      ctx.step('pay', throwing(new Declined('no')), { errors }).catch(() => ctx.step('remind', () => ran.push(errors.length)));
    await assert.rejects(run(handler([])), /give the step errors: \[Declined\]/);
    for (const errors of [[Declined], [Error]]) await run(handler(errors));
    assert.deepEqual(ran, [1, 1]);
  });

  test('only Refused leaves nothing to undo', async () => {
    const undone = [];
    const order = (error, undos) => (ctx) => ctx.step('charge', throwing(error), undos);
    const undo = () => undone.push('undo');
    await assert.rejects(run(order(new Declined('no'), { undo, undoByKey: undo })), Declined);
    await assert.rejects(run(order(new Error('declined'), { undo })), /'charge' has no result and may have had an effect/);
    await assert.rejects(run(order(new Error('cut off'), { undo, undoByKey: ({ name }) => undone.push(name) })), /cut off/);
    assert.deepEqual(undone, ['charge']);
  });

  test('a refusal starts no undo, and neither the handler nor middleware can swallow it', async () => {
    const undone = [];
    for (const [pattern, mistake] of [
      [/'charge' is called twice/, (ctx) => ctx.step('charge', () => {})],
      [/item of step 'a' is \{ id: 1 \}; give a string or an integer/, (ctx) => ctx.sleep('a', '1s', { item: { id: 1 } })],
      [/called inside step 'outer'/, (ctx) => ctx.step('outer', () => ctx.step('inner', () => {}).catch(() => {}))],
      [/signal 'count' is invalid.*stays queued/, (ctx) => ctx.waitForSignal('count', { schema: z.int() })],
      [/stored result of 'old' does not decode/, (ctx) => ctx.step('old', () => 1, { schema: z.int() })],
    ]) {
      const app = new App();
      app.use((_, next) => next().catch(() => 'swallowed'));
      const task = app.task('mistaken', async (ctx) => {
        await ctx.step('charge', () => 1, { undo: () => undone.push(pattern) });
        await mistake(ctx).catch(() => {});
      });
      const outcome = runTask(app, task.spec(), { signals: { count: 'five' }, steps: { old: 'text' } });
      await assert.rejects(outcome, (error) => error instanceof ReplayError && pattern.test(error.message));
    }
    assert.deepEqual(undone, []);
  });

  test('runTask fails if a replay takes another path', async () => {
    await assert.rejects(run((ctx) => ctx.step('send', () => {}, { item: randomUUID() })), /another path: .*is no longer called/);
    let runs = 0;
    const growing = (ctx) => ctx.step('first', () => {}).then(() => runs++ && ctx.step('second', () => {}));
    await assert.rejects(run(growing), /another path: 'second' is new/);
  });

  test('continueAsNew warns that it drops an undo', async () => {
    const logged = [];
    const handler = (ctx, { isNext }) => isNext || ctx.step('hold', () => 1, { undo() {} }).then(() => ctx.continueAsNew({ isNext: true }));
    await run(handler, { onLog: ({ message }) => logged.push(message) });
    assert.match(String(logged), /continueAsNew drops the undo of step 'hold'/);
  });

  test('a DOMException needs no entry in errors', async () => {
    const waits = async () => {
      const signal = AbortSignal.timeout(1);
      while (!signal.aborted) await sleep(1);
      throw signal.reason;
    };
    const seen = [];
    await run(async (ctx) => {
      const error = await ctx.step('fetch', waits).catch((caught) => caught);
      seen.push([error instanceof DOMException, error.name, error.code, error.message, inspect(error).includes('TimeoutError')]);
      await ctx.step('fallback', () => {});
    });
    assert.deepEqual(seen, Array(2).fill([true, 'TimeoutError', 23, 'The operation was aborted due to timeout', true]));
  });

  test('strict has no effect, and its opposite names the upgrade step', async () => {
    const withVariable = (name, value) => {
      process.env[name] = value;
      try {
        return new App();
      } finally {
        Reflect.deleteProperty(process.env, name);
      }
    };
    const twice = (ctx) => ctx.step('a', () => 1).then(() => ctx.step('a', () => 2));
    for (const app of [new App({ strict: true }), withVariable('OVERWATCH_STRICT_STEPS', '1')]) {
      await assert.rejects(runTask(app, app.task('twice', { strict: true }, twice).spec()), /called twice/);
    }
    for (const start of [
      () => new App({ strict: false }),
      () => new App().task('exempt', { strict: false }, twice),
      () => withVariable('OVERWATCH_STRICT_STEPS', '0'),
      () => withVariable('OVERWATCH_COMPAT', '0.2'),
    ]) {
      assert.throws(start, /no longer supported.*run your tests with OVERWATCH_STRICT_STEPS=1, fix the refusals/);
    }
  });
});
