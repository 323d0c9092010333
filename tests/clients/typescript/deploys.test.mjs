// A bad deploy repeats no effect and undoes nothing. Each fix follows the error literally.

import assert from 'node:assert/strict';
import { createHash, randomUUID } from 'node:crypto';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { App, NonRetryableError, Worker } from '@overwatch/client';
import { LocalNode, recordSubmits, replayTask, runTask } from '@overwatch/client/testing';
import { collect, defer, PATIENT_NODE, PATIENT_WORKER, until } from './support.mjs';

let node;
before(async () => {
  node = await LocalNode.start({ args: PATIENT_NODE });
});
after(() => node.stop());

/** One task, whose handler and middleware a test replaces. */
class Order {
  effects = [];
  warnings = [];
  app = new App({ url: node.url, timeout: '90s', onError() {}, onWarning: (message) => this.warnings.push(message) });
  voucher = this.app.task(randomUUID(), () => {});
  middleware = (_, next) => next();

  static async create(t, definition = {}) {
    const order = new Order();
    order.task = order.app.task(randomUUID(), { retry: { base: '1ms' }, ...definition }, (ctx, payload) => order.handler(ctx, payload));
    order.app.use((ctx, next) => order.middleware(ctx, next));
    const worker = new Worker(order.app, { ...PATIENT_WORKER, taskTypes: [order.task.taskType] });
    defer(t, () => worker.stop({ now: true }));
    await worker.start();
    return order;
  }

  effect(text) {
    return () => {
      this.effects.push(text);
      return text;
    };
  }

  step(ctx, name, options) {
    return ctx.step(name, this.effect(name), options);
  }

  charge(ctx) {
    return this.step(ctx, 'charge', { undoByKey: this.effect('refund') });
  }

  async vouchers() {
    return (await collect(this.app.client.listTasks({ taskType: this.voucher.taskType }))).length;
  }

  async submit(handler, payload) {
    this.handler = handler;
    this.handle = await this.task.submit(payload);
  }

  /** Runs the handler until it waits for the signal `go`. */
  async begin(handler, payload) {
    await this.submit(handler, payload);
    await until(async () => (await this.handle.info()).waitsFor === 'signal:go');
  }

  async wake(handler) {
    this.handler = handler;
    await this.handle.signal('go');
  }

  isHeld(message) {
    return assert.rejects(this.handle.result(), { name: 'TaskHeldError', message });
  }

  async retry(handler = this.handler) {
    this.handler = handler;
    this.handle = await this.handle.retry();
  }

  async completes(effects) {
    await this.handle.result();
    assert.deepEqual(this.effects, effects);
  }

  async rollsBack(effects) {
    assert.equal(await this.handle.waitForRollback(), 'done');
    assert.deepEqual(this.effects, effects);
  }
}

const go = (ctx) => ctx.waitForSignal('go');

/** Returns a handler that awaits the parts in turn. */
const inTurn = (...parts) => async (ctx) => {
  for (const part of parts) await part(ctx);
};

describe('an unknown option', { concurrency: true }, () => {
  test('holds the task before its step runs, and the nearest one registers the undo', async (t) => {
    const order = await Order.create(t);
    const using = (option) => inTurn((ctx) => order.step(ctx, 'reserve'), (ctx) => order.step(ctx, 'charge', { [option]: order.effect('refund') }), go);
    await order.submit(using('undo_by_key'));
    await order.isHeld(/no option 'undo_by_key'; the nearest is 'undoByKey'/);
    await order.retry(using('undoByKey'));
    await until(async () => (await order.handle.info()).waitsFor === 'signal:go');
    await order.handle.cancel();
    await order.rollsBack(['reserve', 'charge', 'refund']);
  });

  test('of ctx.log in middleware holds the task', async (t) => {
    const order = await Order.create(t);
    await order.begin(inTurn((ctx) => order.charge(ctx), go));
    order.middleware = (ctx) => ctx.log('started', { lvl: 'info' });
    await order.wake(order.handler);
    await order.isHeld(/no option 'lvl'/);
    assert.deepEqual(order.effects, ['charge']);
  });

  test('only warns in a rollback and its hook', async (t) => {
    const order = await Order.create(t, { rollback: (ctx) => ctx.log('hook', { lvl: 'info' }) });
    const undoByKey = () => order.app.client.handle(order.handle.id).result({ timeot: '1s' }).catch(({ name }) => order.effects.push(name));
    await order.submit(async (ctx) => {
      await order.step(ctx, 'charge', { undoByKey, tries: ctx.rollingBack ? 2 : undefined });
      throw new Error('out of stock');
    });
    await order.rollsBack(['charge', 'TaskFailedError']);
    assert.deepEqual(order.warnings.flatMap((message) => /no option '(\w+)'/.exec(message)?.[1] ?? []), ['lvl', 'tries', 'timeot']);
  });
});

describe('a plain submit outside a step', { concurrency: true }, () => {
  test('holds a replay until it is behind a version', async (t) => {
    const order = await Order.create(t);
    const ship = (ctx) => order.step(ctx, 'ship');
    await order.begin(inTurn(() => order.voucher.submit().catch(() => {}), go, ship));
    assert.match(String(await replayTask(order.app, order.handle)), /already submitted/);
    await order.wake(order.handler);
    await order.isHeld(/this task has already submitted it; put ctx.submit behind ctx.version/);
    await order.retry(inTurn((ctx) => ctx.version('voucher') && ctx.submit('voucher', order.voucher.spec()), go, ship));
    await order.completes(['ship']);
    assert.equal(await order.vouchers(), 1);
    await order.begin(order.handler);
    await order.wake(order.handler);
    await order.completes(['ship', 'ship']);
    assert.equal(await order.vouchers(), 2);
  });

  test('of a workflow holds a replay', async (t) => {
    const order = await Order.create(t);
    await order.begin(inTurn(() => order.app.client.submitWorkflow('welcome', { voucher: order.voucher.spec() }), go));
    await order.wake(order.handler);
    await order.isHeld(/already submitted/);
    assert.equal(await order.vouchers(), 1);
  });

  test('holds a replay in a branch whose sibling has the newest record', async (t) => {
    const order = await Order.create(t);
    const pack = () => until(async () => order.handle && (await collect(order.handle.steps())).some(({ name }) => name === 'go'));
    const welcome = inTurn((ctx) => order.step(ctx, 'greet'), () => order.voucher.submit(), go);
    await order.begin((ctx) => Promise.all([ctx.step('pack', pack), welcome(ctx)]));
    await order.wake(order.handler);
    await order.isHeld(/already submitted/);
    assert.equal(await order.vouchers(), 1);
  });

  test('may have an id, uniqueFor or withSignal, or follow the stored steps', async (t) => {
    const order = await Order.create(t);
    const withSignal = { name: 'add', messageId: 'first' };
    const options = [{ id: randomUUID() }, { uniqueKey: 'once', uniqueFor: '1h' }, { uniqueKey: 'entity', withSignal }];
    await order.begin(inTurn(...options.map((each) => () => order.voucher.submit({}, each)), go, () => order.voucher.submit()));
    await order.wake(order.handler);
    await order.completes([]);
    assert.equal(await order.vouchers(), 4);
  });

  test('does not keep a rollback from its undo', async (t) => {
    const order = await Order.create(t);
    await order.begin(inTurn(() => order.voucher.submit(), (ctx) => order.charge(ctx), go));
    await order.handle.cancel();
    await order.rollsBack(['charge', 'refund']);
  });

  test('fails runTask', async () => {
    const app = new App({ onWarning() {} });
    const task = app.task('welcome', inTurn(() => app.client.submit('voucher'), (ctx) => ctx.sleep('reminder', '1d')));
    const submits = await recordSubmits(app, () => assert.rejects(runTask(app, task.spec()), { name: 'ReplayError', message: /already submitted/ }));
    assert.equal(submits.length, 1);
  });
});

describe('a programming error', { concurrency: true }, () => {
  const throws = (error) => () => Promise.reject(error);
  const withHook = async (t, definition) => {
    const order = await Order.create(t, { ...definition, rollback: () => order.effects.push('hook') });
    return [order, (ctx) => order.charge(ctx)];
  };

  test('holds only the last attempt, and a retry finishes the task', async (t) => {
    const [order, charge] = await withHook(t, { maxAttempts: 3 });
    await order.begin(inTurn(charge, go));
    await order.wake(inTurn(charge, go, throws(new ReferenceError('parcle'))));
    await order.isHeld(/parcle/);
    assert.equal((await order.handle.info()).failedAttempts, 3);
    assert.ok((await collect(order.handle.logs())).some(({ message }) => message.includes('Deploy a fix and retry it, or cancel it')));
    await order.retry(inTurn(charge, go, (ctx) => order.step(ctx, 'ship')));
    await order.completes(['charge', 'hook', 'hook', 'ship']);
  });

  for (const [place, mistake] of Object.entries({ handler: (ctx) => ctx.order.id, step: (ctx) => ctx.step('ship', () => ctx.order.id) })) {
    test(`in a ${place} holds the task until a cancel undoes it`, async (t) => {
      const [order, charge] = await withHook(t);
      await order.submit(inTurn(charge, mistake));
      await order.isHeld(/TypeError/);
      assert.deepEqual(order.effects, ['charge']);
      await order.handle.cancel();
      await order.rollsBack(['charge', 'hook', 'refund']);
    });
  }

  test('in middleware holds the task', async (t) => {
    const [order, charge] = await withHook(t);
    await order.begin(inTurn(charge, go));
    order.middleware = (ctx) => ctx.tenant.id;
    await order.wake(order.handler);
    await order.isHeld(/TypeError/);
    assert.deepEqual(order.effects, ['charge']);
  });

  const offline = new TypeError('fetch failed', { cause: new Error('ECONNREFUSED') });
  for (const [name, failure] of Object.entries({
    'a RangeError': throws(new RangeError('too heavy')),
    'a TypeError with a cause': (ctx) => ctx.step('ship', throws(offline)),
    'a NonRetryableError': throws(new NonRetryableError('no such article', { cause: new TypeError('id') })),
  })) {
    test(`is not ${name}`, async (t) => {
      const [order, charge] = await withHook(t);
      await order.submit(inTurn(charge, failure));
      await order.rollsBack(['charge', 'hook', 'refund']);
    });
  }

  test('fails a task that owes only a cleanup', async (t) => {
    const [order] = await withHook(t);
    await order.submit(inTurn((ctx) => ctx.defer('close', order.effect('close')), (ctx) => order.step(ctx, 'mail'), (ctx) => ctx.order.id));
    await order.rollsBack(['mail', 'hook', 'close']);
  });

  test('holds a task that has a child to undo', async (t) => {
    const order = await Order.create(t);
    await order.submit(inTurn((ctx) => ctx.submit('book', order.voucher.spec(), { undoWithParent: true }), (ctx) => ctx.order.id));
    await order.isHeld(/TypeError/);
  });

  test('does not hold a rollback task', async (t) => {
    const order = await Order.create(t);
    const undos = [order.effect('refund'), throws(new ReferenceError('bank'))];
    await order.begin(inTurn((ctx) => order.step(ctx, 'charge', { undo: () => undos.pop()() }), go));
    await order.handle.cancel();
    await order.rollsBack(['charge', 'refund']);
  });

  test('starts no undo in runTask', async (t) => {
    const [order, charge] = await withHook(t);
    order.handler = inTurn(charge, (ctx) => ctx.order.id);
    await assert.rejects(runTask(order.app, order.task.spec(), { onStep: ({ name }) => order.effects.push(`stored ${name}`) }), TypeError);
    assert.deepEqual(order.effects, ['charge', 'stored charge']);
  });
});

describe('a deploy', { concurrency: true }, () => {
  /** `before` and `after` get a function that makes a step, and return the parts of the handler in front of its wait. */
  async function deploy(t, before, after, payload) {
    const order = await Order.create(t);
    const step = (name, options) => (ctx) => order.step(ctx, name, options);
    const handler = (parts) => inTurn(...parts(step, order), go);
    await order.begin(handler(before), payload);
    await order.wake(handler(after));
    return Object.assign(order, { fix: (parts) => order.retry(handler(parts)) });
  }
  const charge = (step) => [step('charge')];
  /** A new step whose result no placeholder can replace. */
  const check = (step, options) => async (ctx) => `${await step('check', options)(ctx)}`;

  for (const [way, fixed, effects] of [
    ['the old name', charge, ['charge']],
    ['ctx.version', (step) => [(ctx) => step(ctx.version('card') ? 'charge-card' : 'charge')(ctx)], ['charge']],
    ['the old name first', (step) => [step('charge'), step('charge-card')], ['charge', 'charge-card']],
  ]) {
    test(`that renames a step holds the task, which ${way} finishes`, async (t) => {
      const order = await deploy(t, charge, (step) => [step('charge-card')]);
      await order.isHeld(/'charge-card'.*'charge'.*keep the old name.*ctx.version.*call the old name first/);
      assert.deepEqual((await collect(order.handle.steps())).flatMap(({ kind, name }) => (kind === 'run' ? name : [])), ['charge']);
      await order.fix(fixed);
      await order.completes(effects);
    });
  }

  test('that renames a child or the step of a loop holds the task', async (t) => {
    const child = (name) => (_, { voucher }) => [(ctx) => ctx.submit(name, voucher.spec())];
    const parent = await deploy(t, child('old'), child('new'));
    await parent.isHeld(/'new'.*'old'/);
    assert.equal(await parent.vouchers(), 1);
    const loop = (name) => (step) => ['a', 'b'].map((item) => step(name, { item }));
    const order = await deploy(t, loop('old'), loop('new'));
    await order.isHeld(/'new.a.'.*'old.a.'/);
    assert.deepEqual(order.effects, ['old', 'old']);
  });

  test('that renames the newest step of a long loop holds a retry', async (t) => {
    const order = await Order.create(t);
    await order.submit(inTurn((ctx) => order.step(ctx, 'charge', { item: 0 }), () => assert.fail('outage')));
    await assert.rejects(order.handle.result(), /outage/);
    await order.retry(inTurn(...Array.from({ length: 2000 }, (_, item) => (ctx) => order.step(ctx, 'charge-card', { item }))));
    await order.isHeld(/'charge-card.0.'.*'charge.0.'/);
    assert.deepEqual(order.effects, ['charge']);
  });

  test('that renames the step after a race holds the task', async (t) => {
    const parts = (name) => (step) => [(ctx) => Promise.race([step('a')(ctx), step('b')(ctx)]), step(name)];
    const order = await deploy(t, parts('charge'), parts('charge-card'));
    await order.isHeld(/'charge-card'.*'charge'/);
  });

  test('that adds a wait does not hide a rename', async (t) => {
    const order = await deploy(t, charge, (step) => [(ctx) => ctx.sleep('nap', '0s'), step('charge-card')]);
    await order.isHeld(/'nap'.*'charge'/);
  });

  for (const [names, added] of [['cab', 'c'], ['bca', 'c'], ['ba', ''], ['b', ''], ['a', '']]) {
    test(`may change the steps ab to ${names}`, async (t) => {
      const order = await deploy(t, (step) => [step('a'), step('b')], (step) => [...names].map((name) => step(name)));
      await order.completes([...`ab${added}`]);
    });
  }

  test('may add a step that guards the stored ones', async (t) => {
    const order = await deploy(t, charge, (step) => [async (ctx) => assert.ok(!(await ctx.step('is fraud', () => false))), step('charge')]);
    await order.completes(['charge']);
  });

  test('whose replay needs a new result holds the task, unless the call has an item or company', async (t) => {
    const order = await deploy(t, charge, (step) => [check(step), step('charge')]);
    await order.isHeld(/'check'.*'charge'.*ctx.version/);
    await order.fix((step) => [(ctx) => ctx.version('check') && check(step)(ctx), step('charge')]);
    await order.completes(['charge']);
    const withItem = await deploy(t, charge, (step) => [check(step, { item: 1 }), step('charge')]);
    await withItem.completes(['charge', 'check']);
    const concurrent = await deploy(t, charge, (step) => [(ctx) => Promise.all([check(step)(ctx), step('mail')(ctx)]), step('charge')]);
    await concurrent.completes(['charge', 'check', 'mail']);
    const renamed = await deploy(t, charge, (step) => [check(step, { item: 1 }), step('charge-card')]);
    await renamed.isHeld(/'charge-card'.*'charge'/);
  });

  test('is not suspected of a loop in another order whose entries have different steps', async (t) => {
    const order = await Order.create(t);
    const loop = (...customers) => async (ctx) => {
      for (const item of customers) {
        await order.step(ctx, `mail ${item}`, { item });
        if (item === 'bob') await ctx.waitForSignal('go', { item });
      }
    };
    await order.begin(loop('ann', 'bob', 'cy'));
    await order.wake(loop('cy', 'bob', 'ann'));
    await order.completes(['mail ann', 'mail bob', 'mail cy']);
  });

  test('may add a step in front of concurrent ones', async (t) => {
    const order = await Order.create(t);
    const step = (name) => (ctx) => order.step(ctx, name);
    const slow = () => until(async () => order.handle && (await collect(order.handle.steps())).some(({ name }) => name === 'go'));
    const both = (ctx) => Promise.all([ctx.step('slow', slow), inTurn(step('a'), step('b'), go)(ctx)]);
    await order.begin(both);
    await order.wake(inTurn(step('new'), both));
    await order.completes(['a', 'b', 'new']);
  });

  test('may add a step in front of a branch that has failed', async (t) => {
    const order = await Order.create(t, { maxAttempts: 2 });
    const mail = () => until(() => order.effects.length).then(() => order.effects.includes('new') || Promise.reject(new Error('bounced')));
    const branch = inTurn(() => sleep(100), (ctx) => order.step(ctx, 'pack'));
    const both = (ctx) => Promise.all([ctx.step('mail', mail, { undoByKey() {} }), branch(ctx)]);
    await order.submit(inTurn((ctx) => ctx.attempt > 1 && order.step(ctx, 'new'), both));
    await order.completes(['pack', 'new']);
  });

  test('sends nothing while the library looks ahead', async (t) => {
    const order = await Order.create(t);
    const tracker = await order.voucher.submit();
    const alarm = async (ctx) => {
      if (ctx.attempt === 1 || !(await ctx.step('is fraud', () => false))) return;
      await tracker.signal('alarm');
      await order.voucher.submit({}, { id: randomUUID() });
      await tracker.cancel();
    };
    await order.begin(inTurn(alarm, (ctx) => order.charge(ctx), go));
    await order.wake(order.handler);
    await order.completes(['charge']);
    assert.deepEqual([await collect(tracker.steps()), (await tracker.info()).status, await order.vouchers()], [[], 'queued', 1]);
  });

  test('leaves the payload, the results and a lock as they were after the library has looked ahead', async (t) => {
    const order = await Order.create(t);
    let lock = Promise.resolve();
    const locked = (action) => {
      const result = lock.then(action);
      lock = result.catch(() => {});
      return result;
    };
    await order.begin(async (ctx, { notes }) => {
      const items = await ctx.step('items', () => ['a', 'b']);
      const taken = [items.pop(), notes.pop()];
      if (ctx.attempt > 1) await locked(() => order.step(ctx, 'new')).catch(() => order.step(ctx, 'fallback'));
      await locked(() => order.charge(ctx));
      await go(ctx);
      order.effects.push(...taken);
    }, { notes: ['fragile'] });
    await order.wake(order.handler);
    await order.completes(['charge', 'new', 'b', 'fragile']);
  });
});

describe('a signal outside a step', { concurrency: true }, () => {
  async function tracked(t) {
    const order = await Order.create(t, { maxAttempts: 2 });
    const tracker = await order.voucher.submit();
    const received = async () => (await collect(tracker.steps())).map(({ result }) => result);
    return { order, tracker, received, send: (state) => () => tracker.signal('state', state) };
  }
  const failsOnce = (ctx) => assert.notEqual(ctx.attempt, 1);

  test('is sent again in each attempt and retry of a handler without steps', async (t) => {
    const { order, send, received } = await tracked(t);
    await order.submit(inTurn((ctx) => ctx.publish('state', 1), send('busy'), failsOnce));
    await order.completes([]);
    await order.retry();
    await order.completes([]);
    order.handler = send('busy');
    assert.deepEqual(await replayTask(order.app, order.handle), []);
    assert.deepEqual(await received(), ['busy', 'busy', 'busy', 'busy']);
  });

  test('keeps the id of the run that has stored the first step', async (t) => {
    const { order, send, received } = await tracked(t);
    const rest = [(ctx) => order.step(ctx, 'pack'), send('packed'), go];
    await order.begin(inTurn(send('busy'), failsOnce, ...rest));
    await order.wake(inTurn(send('busy'), ...rest, () => assert.fail('outage')));
    await assert.rejects(order.handle.result(), /outage/);
    await order.retry(inTurn(send('busy'), ...rest, (ctx) => order.charge(ctx), () => assert.fail('outage')));
    await order.rollsBack(['pack', 'charge', 'refund']);
    assert.deepEqual(await received(), ['busy', 'busy', 'packed']);
  });

  test('keeps its id in a task of the previous release', async (t) => {
    const { order, tracker, send, received } = await tracked(t);
    await order.begin(go);
    const digest = createHash('sha256').update(JSON.stringify([order.handle.id, null, tracker.id, 'state', 'busy'])).digest('base64url');
    await tracker.signal('state', 'busy', { messageId: `${digest}.1` });
    await order.wake(inTurn(send('busy'), go));
    await order.completes([]);
    assert.deepEqual(await received(), ['busy']);
  });
});

test('runTask works under fake timers', async (t) => {
  const app = new App();
  const undone = [];
  const task = app.task('order', async (ctx, { waits }) => {
    const tries = [() => assert.fail('declined'), () => 'paid'];
    const paid = await ctx.step('charge', () => tries.shift()(), { maxAttempts: 2, timeout: '1m', undo: (result) => undone.push(result) });
    await Promise.all([ctx.sleep('pack', '1h'), ctx.step('mail', () => Promise.reject(new Error('bounced'))).catch(() => {})]);
    if (waits) await go(ctx);
    return paid;
  });
  t.mock.timers.enable();
  t.mock.method(process, 'nextTick', () => {}); // as Jest does
  const outcomes = await Promise.allSettled([runTask(app, task.spec({ waits: false })), runTask(app, task.spec({ waits: true }))]);
  t.mock.reset();
  assert.equal(outcomes[0].value, 'paid');
  assert.match(outcomes[1].reason.message, /would wait for the signal 'go' forever/);
  assert.deepEqual(undone, ['paid']);
});
