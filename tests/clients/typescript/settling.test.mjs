// What a task owes at its end, entities, kept locks, the time, and the submits of a handler. `endings` combines the first.

import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { after, before, describe, test } from 'node:test';
import { App, ConflictError, NonRetryableError, NotFoundError, ReplayError, TaskCancelledError, TaskHeldError, Worker } from '@overwatch/client';
import { LocalNode, replayTask, runTask } from '@overwatch/client/testing';
import * as z from 'zod';
import { aborted, collect, defer, PATIENT_NODE, PATIENT_WORKER, proxy, stepsProtocol, until } from './support.mjs';

const QUICKLY = { base: '10ms' };

const suspended = (handle, reason) => until(async () => (await handle.info()).waitsFor?.startsWith(reason));
const unsettled = async (handle) => (await handle.info()).unsettled.map(({ kind, name }) => `${kind} ${name}`);
const warnings = async (handle) => (await collect(handle.logs())).filter(({ level }) => level === 'warning').map(({ message }) => message);

/** A promise that the test resolves. */
function gate() {
  let open;
  const opened = new Promise((resolve) => {
    open = resolve;
  });
  return { open, opened };
}

let node;
before(async () => {
  node = await LocalNode.start({ args: PATIENT_NODE });
  await stepsProtocol(node);
});
after(() => node.stop());

const createApp = (options) => new App({ url: node.url, timeout: '90s', ...options });

async function start(t, app) {
  const worker = new Worker(app, PATIENT_WORKER);
  defer(t, () => worker.stop({ now: true }));
  await worker.start();
  return worker;
}

async function deploy(t, type, handler, options = {}) {
  const app = createApp();
  const task = app.task(type, options, handler);
  return { app, task, worker: await start(t, app) };
}

describe('defers and hooks', { concurrency: true }, () => {
  test('a defer sees the results of later steps, also after a deploy has added one', async (t) => {
    const destroyed = [];
    const handler = (isNew) => async (ctx) => {
      let machine;
      await ctx.defer('destroy', () => destroyed.push(machine));
      if (isNew) await ctx.step('audit', () => destroyed.push('audited'));
      machine = await ctx.step('create', () => 'vm-7');
      await ctx.waitForSignal('done');
      machine = 'never';
    };
    const { task, worker } = await deploy(t, 'machine', handler(false));
    const handle = await task.submit();
    await suspended(handle, 'signal');
    await worker.stop();
    await deploy(t, 'machine', handler(true));
    await handle.cancel();
    assert.equal(await handle.waitForRollback(), 'done');
    assert.deepEqual(destroyed, ['vm-7']);
  });

  test('a defer that throws leaves the task completed, and runs again in the context of the middleware', async (t) => {
    const tenants = new AsyncLocalStorage();
    const runs = [];
    const app = createApp();
    app.use((_, next) => tenants.run('ann', next));
    const task = app.task('flaky-defer', async (ctx) => {
      await ctx.defer('older', () => runs.push('older'));
      await ctx.defer('newer', () => assert.ok(runs.push(`newer ${tenants.getStore()}`) > 1));
      await ctx.step('charge', () => 1, { undo: () => runs.push('refund') });
      return 'done';
    });
    await start(t, app);
    const handle = await task.submit();
    assert.equal(await handle.result(), 'done');
    assert.equal(await handle.waitForRollback(), 'none');
    assert.deepEqual(runs, ['newer ann', 'newer ann', 'older']);
    assert.deepEqual(await unsettled(handle), []);
  });

  for (const ending of ['return', 'throw', 'continue']) {
    test(`a defer waits for a step that has timed out, after a ${ending}`, async (t) => {
      const events = [];
      const { app, task } = await deploy(t, `overdue-${ending}`, async (ctx, { isOver }) => {
        if (isOver) return;
        await ctx.defer('destroy', () => events.push('destroyed'));
        const handle = app.client.handle(ctx.id);
        const isDelayed = async () => (ending === 'continue' ? (await collect(handle.steps())).some((x) => x.until) : (await handle.info()).finishedAt);
        await ctx.step('create', () => until(isDelayed).then(() => events.push('created')), { timeout: '10ms' }).catch(() => undefined);
        if (ending === 'throw') throw new NonRetryableError('too slow');
        if (ending === 'continue') await ctx.continueAsNew({ isOver: true });
      });
      await (await task.submit()).waitForRollback();
      assert.deepEqual(events, ['created', 'destroyed']);
    });
  }

  test('a defer that is not awaited is stored before the next step runs', async (t) => {
    const { app, task } = await deploy(t, 'unawaited', (ctx) => {
      ctx.defer('close', () => undefined);
      return ctx.step('read', async () => (await collect(app.client.handle(ctx.id).steps())).map(({ name }) => name));
    });
    assert.deepEqual(await (await task.submit()).result(), ['close']);
  });

  test('a step cannot take the place of a defer, and continueAsNew cannot drop one', async (t) => {
    const handler = (version) => async (ctx, { becomes }) => {
      if (version === 1) await ctx.defer('close', () => undefined);
      else if (becomes === 'step') await ctx.step('close', () => undefined);
      await ctx.waitForSignal('go');
      await ctx.continueAsNew();
    };
    const { task, worker } = await deploy(t, 'confused', handler(1));
    const handles = [await task.submit({ becomes: 'step' }), await task.submit()];
    for (const handle of handles) await suspended(handle, 'signal');
    await worker.stop();
    await deploy(t, 'confused', handler(2));
    for (const handle of handles) await handle.signal('go');
    await assert.rejects(handles[0].result(), /is held: 'close' is stored as a defer/);
    await assert.rejects(handles[1].result(), /is held: continueAsNew would drop the defer 'close'/);
  });

  test('the hook of a waiting task gets the reason, and one that throws is listed', async (t) => {
    const errors = [];
    const rollback = (ctx, error) => {
      errors.push(error);
      if (ctx.payload.throws) throw new Error('stuck');
    };
    const { task } = await deploy(t, 'hooked', (ctx) => ctx.sleep('nap', '1h'), { rollback });
    for (const throws of [false, true]) {
      const handle = await task.submit({ throws });
      await suspended(handle, 'sleep');
      assert.deepEqual((await collect(handle.steps())).map(({ kind }) => kind), ['sleep']);
      await handle.cancel('withdrawn');
      assert.equal(await handle.waitForRollback(), throws ? 'failed' : 'done');
      assert.deepEqual(await unsettled(handle), throws ? ['hook rollback'] : []);
    }
    assert.deepEqual(errors.map((error) => error instanceof TaskCancelledError && /withdrawn/.test(error.message)), [true, true]);
  });

  test('a retry reuses a child that stands, and repeats one that was undone', async (t) => {
    const events = [];
    const app = createApp();
    const book = app.task('book', (ctx, { what }) => ctx.step('book', () => events.push(what), { undo: () => events.push(`undo ${what}`) }));
    const trip = app.task('trip', async (ctx) => {
      await ctx.call('flight', book.spec({ what: 'flight' }));
      await ctx.map('cars', [book.spec({ what: 'car' })], { undoWithParent: true });
      await ctx.step('hotel', () => assert.ok(events.length > 2), { errors: [Error] });
    });
    await start(t, app);
    const handle = await trip.submit({}, { maxAttempts: 1 });
    await handle.waitForRollback();
    assert.deepEqual(await unsettled(handle), ['child flight']);
    await (await handle.retry()).result();
    assert.deepEqual(events, ['flight', 'car', 'undo car', 'car']);
  });

  test('a signal whose wait has lost a race is released once, and can be taken later', async (t) => {
    const { app, task } = await deploy(t, 'late', async (ctx) => {
      const answer = ctx.waitForSignal('answer');
      await Promise.race([answer, ctx.sleep('grace', '0s')]);
      await ctx.step('send', () => app.client.handle(ctx.id).signal('answer', 42));
      for (let round = 0; round < 3; round++) await ctx.sleep('nap', '100ms');
      return answer;
    });
    const handle = await task.submit();
    assert.equal(await handle.result(), 42);
    const waits = (await collect(handle.steps())).filter(({ kind }) => kind === 'wait');
    assert.deepEqual(waits.map(({ name }) => name), ['answer', 'answer (again 2)']);
    assert.deepEqual(await replayTask(app, handle), []);
  });

  test('a replay takes the signal that a failed attempt has released', async (t) => {
    const handler = async (ctx) => {
      const answer = ctx.waitForSignal('answer');
      await Promise.race([answer, ctx.sleep('grace', '0s')]);
      await ctx.step('flaky', () => assert.ok(ctx.attempt > 1));
      return answer;
    };
    const { task } = await deploy(t, 'released', handler, { maxAttempts: 2, retry: QUICKLY });
    const handle = await task.submit();
    await until(async () => (await collect(handle.steps())).some(({ name }) => name === 'answer (again 2)'));
    await handle.signal('answer', 42);
    assert.equal(await handle.result(), 42);
    assert.deepEqual([await unsettled(handle), (await handle.info()).unreachedSteps], [[], []]);
  });
});

describe('entities', { concurrency: true }, () => {
  test('a message that arrives during the last step starts a successor', async (t) => {
    const [answers, closing, closed] = [[], gate(), gate()];
    const { task } = await deploy(t, 'closing', async (ctx) => {
      answers.push(await ctx.waitForSignal('message'));
      await ctx.step('close', () => Promise.all([closing.open(), closed.opened]));
    });
    const send = (data) => task.submit({}, { uniqueKey: 'closing', withSignal: { name: 'message', data } });
    const first = await send({ userName: 'ann' });
    await closing.opened;
    assert.equal((await send({ userName: 'ann' })).id, first.id);
    closed.open();
    await first.result();
    await task.handle((await first.info()).successor).result();
    assert.deepEqual(answers, [{ userName: 'ann' }, { userName: 'ann' }]);
    assert.deepEqual(await unsettled(first), []);
  });

  test('the signal that makes an entity fail starts no successor', async (t) => {
    const { task } = await deploy(t, 'fragile', async (ctx) => {
      await ctx.waitForSignal('hello');
      throw new NonRetryableError(await ctx.waitForSignal('poison'));
    });
    const send = (name) => task.submit({}, { uniqueKey: 'fragile', withSignal: { name, data: name } });
    const handle = await send('hello');
    await suspended(handle, 'signal:poison');
    await send('poison');
    await assert.rejects(handle.result(), /poison/);
    assert.deepEqual([(await handle.info()).successor, await unsettled(handle)], [null, []]);
  });

  test('a client waits for a value, and a replay writes none again', async (t) => {
    const front = await proxy(t, node.url);
    const app = createApp({ url: front.url });
    const task = app.task('checkout', async (ctx) => {
      await ctx.publish('state', 'new');
      await ctx.step('reserve', () => 1);
      await ctx.publish('state', 'reserved');
      await ctx.publish('state', { dueAt: new Date(0) });
      await ctx.publish('link', 'https://pay');
      await ctx.waitForSignal('paid');
    });
    const handle = await task.submit();
    const link = handle.published('link');
    await assert.rejects(handle.published('link', { timeout: '50ms' }), { name: 'TimeoutError', message: /has not published 'link' after 50ms/ });
    await start(t, app);
    assert.equal(await link, 'https://pay');
    assert.deepEqual(await handle.published('state', { schema: z.object({ dueAt: z.date() }) }), { dueAt: new Date(0) });
    await suspended(handle, 'signal');
    await handle.signal('paid');
    await assert.rejects(handle.published('receipt'), NotFoundError);
    assert.equal(front.served.filter(({ body }) => body.includes('"kind":"value"')).length, 4);
    assert.deepEqual(await handle.publishedValues(), { state: { dueAt: new Date(0).toISOString() }, link: 'https://pay' });
    assert.deepEqual(await replayTask(app, handle), []);
  });

  test('a reader follows what a step publishes, and no replay takes it back', async (t) => {
    const seen = { '': gate(), once: gate() };
    const { task } = await deploy(t, 'narrator', async (ctx) => {
      await ctx.defer('close', () => ctx.publish('closed', true));
      await ctx.publish('text', '');
      await ctx.step('write', async () => {
        await seen[''].opened.then(() => ctx.publish('text', 'once'));
        await seen.once.opened.then(() => ctx.publish('text', 'once upon'));
      });
      await ctx.waitForSignal('go');
    });
    const handle = await task.submit();
    const texts = [];
    for await (const text of handle.follow('text')) {
      texts.push(text);
      seen[text]?.open();
      if (text === 'once upon') await suspended(handle, 'signal').then(() => handle.signal('go'));
    }
    assert.deepEqual(texts, ['', 'once', 'once upon']);
    assert.deepEqual(await handle.publishedValues(), { text: 'once upon', closed: true });

    const cancelled = await task.submit();
    await suspended(cancelled, 'signal');
    await cancelled.cancel();
    await cancelled.waitForRollback();
    assert.deepEqual(await cancelled.publishedValues(), { text: 'once upon', closed: true });
    await assert.rejects(collect(cancelled.follow('text')), TaskCancelledError);
  });

  test('a forced retry repeats only the undone steps, also among concurrent ones', async (t) => {
    const keys = { charge: [], mail: [], ship: [] };
    const note = ({ key }) => keys[key.split(':')[1]].push(key);
    const { task } = await deploy(t, 'forced', async (ctx) => {
      await Promise.all([ctx.step('charge', note, { undo() {} }), ctx.sleep('pause', '10ms')]);
      await ctx.step('mail', note);
      await ctx.step('ship', (step) => assert.equal(note(step), 2));
    });
    const handle = await task.submit();
    await handle.waitForRollback();
    await assert.rejects(handle.retry(), /"mail".*`force`.*`fresh`/);
    await (await handle.retry({ force: true })).result();
    assert.deepEqual([new Set(keys.charge).size, keys.mail.length], [2, 1]);
  });

  test('the chat of the manual answers 2,000 requests through an outage', async (t) => {
    let errors = 0;
    const answer = (turn, text) => {
      if (!text) throw new NonRetryableError('the message is empty');
      return turn === 500 && errors++ < 2 ? assert.fail('the model is down') : `${turn}: ${text}`;
    };
    const app = createApp();
    const [, code] = /### Entities\n\n```ts\n(.*?)```/s.exec(readFileSync('typescript.md', 'utf8'));
    const ask = new Function('app', 'answer', 'NonRetryableError', `${stripTypeScriptTypes(code)}; return ask;`)(app, answer, NonRetryableError);
    await start(t, app);
    const turns = [];
    let next = 0;
    const caller = async () => {
      while (next < 2000) turns.push(Number.parseInt(await ask('ann', 'hello', `request-${next++}`), 10));
    };
    await Promise.all(Array.from({ length: 50 }, caller));
    assert.deepEqual(turns.sort((a, b) => a - b), [...Array(2000).keys()]);
    await assert.rejects(ask('ann', '', 'refused'), /the message is empty/);
    assert.equal(await ask('ann', 'hello', 'next'), '2001: hello');
    await assert.rejects(ask('ann', 'hello', 'request-0'), /was dropped/);
  });

  test('more readers than long polls get the value', async (t) => {
    const { task } = await deploy(t, 'popular', (ctx) => ctx.waitForSignal('go').then(() => ctx.publish('news', 7)));
    const handle = await task.submit();
    const readers = Array.from({ length: 70 }, () => handle.published('news'));
    await handle.signal('go');
    assert.deepEqual(await Promise.all(readers), Array(70).fill(7));
  });

  test('a reader learns that the task is cancelled or held', async (t) => {
    const { task } = await deploy(t, 'silent', (ctx, { duration }) => ctx.sleep('nap', duration), { onExhausted: 'hold' });
    const [cancelled, held] = [await task.submit({ duration: '1h' }), await task.submit({ duration: '1 month' })];
    await cancelled.cancel();
    await assert.rejects(cancelled.published('news'), TaskCancelledError);
    await assert.rejects(held.published('news'), TaskHeldError);
  });

  test('a branch that publishes is not cut short by one that waits', async (t) => {
    const report = async (ctx) => {
      for (const percent of [10, 50, 100]) await ctx.publish('percent', percent);
      await ctx.publish('result', await ctx.step('work', () => 'ready'));
    };
    const { task } = await deploy(t, 'branches', (ctx) => Promise.all([ctx.waitForSignal('never'), report(ctx)]));
    assert.equal(await (await task.submit()).published('result', { timeout: '60s' }), 'ready');
  });

  test('a publish that is not awaited and does not fit fails the task', async (t) => {
    const { task } = await deploy(t, 'oversized', (ctx) => void ctx.publish('all', 'x'.repeat(1.1e6)));
    await assert.rejects((await task.submit()).result(), /the node refused step 'all'/);
  });

  test('the loser of a race is cancelled', async (t) => {
    const app = createApp();
    const quote = app.task('quote', (ctx, { isSlow }) => (isSlow ? aborted(ctx.signal) : 'fast'));
    const race = app.task('race', async (ctx) => {
      const children = [await ctx.submit('slow', quote.spec({ isSlow: true })), await ctx.submit('fast', quote.spec())];
      const { value } = await ctx.waitForFirst('best', { children });
      for (const child of children) await ctx.cancelChild(child);
      return [value, await children[0].result().catch(({ cancelled }) => cancelled)];
    });
    await start(t, app);
    assert.deepEqual(await (await race.submit()).result(), ['fast', true]);
  });

  test('result follows replacements on request', async (t) => {
    const app = createApp();
    const task = app.task('debounced', { uniqueKey: 'page', onConflict: 'replace' }, (_, { version }) => version);
    const first = await task.submit({ version: 1 });
    const followed = first.result({ follow: true });
    const second = await task.submit({ version: 2 });
    await task.submit({ version: 3 });
    await assert.rejects(first.result(), TaskCancelledError);
    await assert.rejects(first.result({ follow: true, timeout: '50ms' }), { name: 'TimeoutError' });
    assert.equal((await first.info()).replacedBy, second.id);
    await start(t, app);
    assert.equal(await followed, 3);
  });
});

describe('locks', { concurrency: true }, () => {
  const pauses = {
    backoff: (ctx) => ctx.step('bank', () => assert.ok(ctx.attempt > 1), { maxAttempts: 2, retry: { base: '1100ms', jitter: 0 } }),
    sleep: (ctx) => ctx.sleep('nap', '200ms'),
  };
  for (const [name, pause] of Object.entries(pauses)) {
    test(`no withdrawal is lost in a ${name}`, async (t) => {
      let balance = 100;
      const withdraw = async (ctx, { amount }) => {
        const read = await ctx.step('read', () => balance);
        await pause(ctx);
        await ctx.step('write', () => {
          balance = read - amount;
        });
      };
      const { task } = await deploy(t, `withdraw-${name}`, withdraw, { concurrency: { key: name, limit: 1 }, keepLocks: name === 'sleep' });
      await Promise.all([10, 30].map(async (amount) => (await task.submit({ amount })).result()));
      assert.equal(balance, 60);
    });
  }
});

describe('mistakes in code', { concurrency: true }, () => {
  test('a refused call holds only a task that asks for it, and can be caught', async (t) => {
    const refunds = [];
    const { task } = await deploy(t, 'refused', async (ctx, { catches }) => {
      await ctx.step('charge', () => 1, { undo: () => refunds.push(ctx.id) });
      return ctx.sleep('review', '1 month').catch((error) => (catches ? 'caught' : Promise.reject(error)));
    });
    const [held, failed] = [await task.submit({}, { onExhausted: 'hold' }), await task.submit()];
    await assert.rejects(held.result(), /is held: the node refused step 'review'/);
    assert.equal(await failed.waitForRollback(), 'done');
    assert.equal(await (await task.submit({ catches: true }, { onExhausted: 'hold' })).result(), 'caught');
    assert.deepEqual(refunds, [failed.id]);
  });

  test('the time is the same in a replay, and a past one does not wait', async (t) => {
    const seen = new Set();
    const later = new Date(`${new Date().getFullYear() + 2}-01-01T12:30:00Z`);
    const { task } = await deploy(t, 'reminder', async (ctx) => {
      const first = await ctx.now();
      seen.add(first.getTime());
      await ctx.sleepUntil('past', '2001-01-01T00:00:00+02:00');
      await ctx.sleep('negative', '-5ms');
      seen.add(`attempt ${ctx.attempt}`);
      await ctx.waitForSignal('go');
      await ctx.sleepUntil('later', later);
    });
    const handle = await task.submit();
    await suspended(handle, 'signal');
    await handle.signal('go');
    await suspended(handle, 'sleep:later');
    const { until: end } = (await collect(handle.steps())).find(({ name }) => name === 'later');
    assert.equal(end.slice(0, 13), later.toISOString().slice(0, 13));
    assert.deepEqual([...seen].slice(1), ['attempt 1', 'attempt 2']);
  });

  const additions = {
    "the child's schema": { child: true },
    "the parent's schema": { parent: true },
    'both schemas': { child: true, parent: true },
    'neither schema': {},
  };
  for (const [index, [where, has]] of Object.entries(additions).entries()) {
    test(`a new field with a default in ${where}`, async (t) => {
      const labels = [];
      const release = (added) => {
        const Address = z.looseObject({ city: z.string(), country: z.string().default('NO') });
        const schemaOf = (isNew) => (added && isNew ? Address.extend({ floor: z.int().default(0) }) : Address);
        const app = createApp();
        const label = app.task(`label-${index}`, { input: z.object({ to: z.array(schemaOf(has.child)) }) }, (_, { to }) => labels.push(to[0].city));
        const order = app.task(`order-${index}`, { input: schemaOf(has.parent) }, async (ctx, given) => {
          const address = has.parent ? given : { ...added, ...given };
          await ctx.call('one', label.spec({ to: [address, address] }));
          await ctx.map('many', ['Bergen', 'Bodø'].map((city) => label.spec({ to: [{ ...address, city }] })));
          await ctx.waitForSignal('shipped');
        });
        return { app, order };
      };
      const { app, order } = release();
      const worker = await start(t, app);
      const handle = await order.submit({ city: 'Oslo' });
      await suspended(handle, 'signal');
      await worker.stop();
      if (!has.parent) assert.match(String(await replayTask(release({ floor: 3 }).app, handle)), /another task type or payload/);
      await start(t, release({ floor: 0 }).app);
      await handle.signal('shipped');
      await (has.child || has.parent ? handle.result() : assert.rejects(handle.result(), TaskHeldError));
      assert.deepEqual(labels.sort(), ['Bergen', 'Bodø', 'Oslo']);
    });
  }
});

describe("a handler's own submits", { concurrency: true }, () => {
  test('a repeated step submits each task and workflow once', async (t) => {
    const app = createApp();
    const tries = [];
    const mail = app.task('mail', () => undefined);
    const send = async () => {
      const recipients = tries.length ? ['bob', 'ann', 'ann'] : ['ann', 'ann', 'bob'];
      const ids = [];
      for (const to of recipients) ids.push(`${to} ${(await mail.submit({ to }, { scheduledAt: new Date() })).id}`);
      ids.push((await app.client.submitWorkflow('mails', { only: mail.spec({ to: 'eve' }) })).id);
      assert.ok(tries.push(ids.sort()) % 2 === 0);
    };
    const task = app.task('sender', (ctx) => ctx.step('send', send, { maxAttempts: 2, retry: QUICKLY }));
    await start(t, app);
    await (await task.submit()).result();
    await (await task.submit()).result();
    assert.deepEqual(tries[1], tries[0]);
    assert.equal(new Set(tries.flat()).size, 8);
  });

  test('the tasks of a step have the time of their parent, and keep the order of their submits', async (t) => {
    const app = createApp();
    const started = [];
    const note = app.task('note', { slots: 1 }, (_, { n }) => started.push(n));
    const submitAll = () => Promise.all([note.submit({ n: 0 }), note.submit({ n: 1 }, { id: randomUUID() }), note.submit({ n: 2 })]);
    const task = app.task('noter', async (ctx) => {
      await ctx.waitForSignal('go');
      return ctx.step('notes', async () => (await submitAll()).map(({ id }) => id));
    });
    await start(t, app);
    const handle = await task.submit();
    await suspended(handle, 'signal');
    await handle.signal('go');
    const [first, , last] = await handle.result();
    for (const id of [first, last]) assert.equal(id.slice(0, 13), handle.id.slice(0, 13));
    await until(() => started.length === 3);
    assert.deepEqual(started, [0, 1, 2]);
  });

  const WAITS = {
    result: async (_, job) => (await job.submit()).result(),
    published: async (_, job) => (await job.submit()).published('value'),
    info: async (_, job) => {
      const handle = await job.submit();
      const status = await until(async () => /completed|failed/.exec((await handle.info()).status)?.[0]);
      assert.equal(status, 'completed');
    },
    workflow: async (app, job) => (await app.client.submitWorkflow('jobs', { only: job.spec() })).tasks.only.result(),
  };
  const REPEATS = {
    try: (ctx, wait) => ctx.step('wait', wait, { maxAttempts: 2, retry: QUICKLY }),
    attempt: (ctx, wait) => ctx.step('wait', wait),
    retry: (ctx, wait) => ctx.step('wait', wait),
    undo: (ctx, wait) => ctx.step('book', () => 1, { undo: wait }).then(() => Promise.reject(new NonRetryableError('no'))),
  };
  for (const [how, repeat] of [...Object.keys(WAITS).map((each) => [each, 'try']), ['result', 'attempt'], ['result', 'retry'], ['result', 'undo']]) {
    test(`a step that has seen its task fail (${how}) submits a new one in the next ${repeat}`, async (t) => {
      const app = createApp();
      const runs = [];
      const job = app.task(`job-${how}-${repeat}`, (ctx) => (runs.push(ctx.id) === 1 ? assert.fail('down') : ctx.publish('value', 1)));
      const options = { maxAttempts: repeat === 'attempt' ? 2 : 1, retry: QUICKLY };
      const task = app.task(`waiter-${how}-${repeat}`, options, (ctx) => REPEATS[repeat](ctx, () => WAITS[how](app, job)));
      await start(t, app);
      const handle = await task.submit();
      assert.equal(await handle.waitForRollback(), repeat === 'undo' ? 'done' : 'none');
      if (repeat !== 'undo') await (repeat === 'retry' ? await handle.retry() : handle).result();
      assert.equal(new Set(runs).size, 2);
    });
  }

  test('a step that does not wait for its task does not submit it again when that has failed', async (t) => {
    const app = createApp();
    const ids = [];
    const charge = app.task('failing-charge', () => assert.fail('declined'));
    const send = async () => {
      const { id } = await charge.submit();
      await until(async () => (await app.client.request('GET', `/tasks/${id}`)).status === 'failed');
      assert.ok(ids.push(id) > 1);
    };
    const task = app.task('forgetful', { maxAttempts: 2, retry: QUICKLY }, (ctx) => ctx.step('send', send));
    await start(t, app);
    await (await task.submit()).result();
    assert.equal(ids[1], ids[0]);
  });

  test('a submit outside a step warns only in a task that has steps', async (t) => {
    const app = createApp();
    const welcome = app.task('welcome', () => undefined);
    const handlers = {
      before: (ctx) => welcome.submit().then(() => ctx.sleep('week', '1ms')),
      behind: (ctx) => ctx.sleep('week', '1ms').then(() => welcome.submit().then(() => undefined)),
      'with-id': (ctx) => ctx.sleep('week', '1ms').then(() => welcome.submit({}, { id: randomUUID() }).then(() => undefined)),
      plain: () => welcome.submit().then(() => undefined),
    };
    const tasks = Object.entries(handlers).map(([name, handler]) => app.task(`trial-${name}`, handler));
    await start(t, app);
    const logs = [];
    for (const task of tasks) {
      const handle = await task.submit();
      await (task.taskType === 'trial-before' ? assert.rejects(handle.result(), { name: 'TaskHeldError' }) : handle.result());
      logs.push(await warnings(handle));
    }
    const warning = "'welcome' is submitted outside a step, so every replay submits it again; use ctx.submit, or submit it inside ctx.step";
    assert.deepEqual(logs, [[warning], [warning], [], []]);
  });

  test('the id of a task of another type is refused', async () => {
    const app = createApp();
    const [charge, receipt] = ['charge', 'receipt'].map((type) => app.task(type, () => type));
    const id = randomUUID();
    await charge.submit({}, { id });
    await assert.rejects(receipt.submit({}, { id }), ConflictError);
  });
});

describe('runTask', () => {
  const define = (handler, options = {}) => {
    const app = new App();
    const task = app.task('task', options, handler);
    return (runOptions, taskOptions) => runTask(app, task.spec({}, taskOptions), runOptions);
  };
  const messages = [1, 2, 3].map((data) => ['message', data]);

  test('reports what is unsettled', async () => {
    const run = define((ctx) => ctx.waitForSignal('message'));
    const warned = new Promise((resolve) => process.once('warning', resolve));
    assert.equal(await run({ signals: messages }), 1);
    assert.match((await warned).message, /unsettled: signal 'message' \(2 times\)/);
    assert.equal(await run({ signals: messages, allowUnsettled: true }), 1);
    assert.equal(await run({ signals: { message: 1, other: 2 } }), 1);
    await assert.rejects(define((ctx) => ctx.defer('close', assert.fail))(), /unsettled: defer 'close'/);
    const failing = define(() => Promise.reject(new NonRetryableError('no')));
    await assert.rejects(failing({ signals: messages }), { message: 'no', stack: /unsettled: signal 'message'/ });
  });

  test('runs the successors of an entity', async () => {
    const answers = [];
    const run = define((ctx) => ctx.waitForSignal('message').then((data) => ctx.step('answer', () => answers.push(data))));
    await run({ signals: messages }, { uniqueKey: 'ann', withSignal: { name: 'message', data: 0 } });
    assert.deepEqual(answers, [0, 1, 2, 3]);
  });

  test('advances the time by the sleeps, but not by a timeout that has lost', async () => {
    const run = define(async (ctx) => {
      const first = await ctx.now();
      await ctx.waitForFirst('reply', { signals: ['message'], timeout: '7d' });
      await ctx.sleep('month', '30d');
      await ctx.sleepUntil('next', new Date(first.getTime() + 31 * 86_400_000));
      return Math.round(((await ctx.now()) - first) / 86_400_000);
    });
    assert.equal(await run({ signals: { message: 1 } }), 31);
  });

  test('refuses wrong calls', async () => {
    await assert.rejects(define((ctx) => ctx.sleepUntil('local', '2030-01-01T00:00:00'))(), /give a Date, or an RFC 3339 string with a UTC offset/);
    await assert.rejects(define((ctx) => ctx.step('a', () => ctx.now()))(), ReplayError);
    await assert.rejects(define((ctx) => ctx.cancelChild('flight'))(), /give the value of await ctx.submit/);
    await assert.rejects(define((ctx) => ctx.call('chat', { taskType: 'task', withSignal: { name: 'hi' } }))(), /inside a step/);
  });
});
