// The programs of the differential test. `run` gets the context, the payload and these tools:
//
//   effect(...values)   notes something that must happen equally often, and in the same order, on every library
//   see(name, value)    notes a value and its types, which must be the same in every replay
//   echo                a child task that returns its payload, or fails if that has `fails` or a new value of `failsOnce`
//   client              the app's client, whose submit hook gives each task another context
//
// `since` is the first release that runs the program. `brokenIn` is a release that gives a wrong result when it replays its
// own steps. `except` lists the plans that cannot run it, because 0.5.0 lacks a later correction. Middleware puts `members` on
// the context. With `fails`, the task is meant to fail. A wait for a signal gets `{ signal: NAME }` once the task has suspended.

import * as overwatch from '@overwatch/client';
import * as z from 'zod';

class Declined extends Error {}

class Money {
  constructor(cents) {
    this.cents = cents;
  }
}

overwatch.registerCodec({ name: 'Money', is: (x) => x instanceof Money, encode: (x) => x.cents, decode: (x) => new Money(x) });

const failure = (members, type = Error) => Object.assign(new type('refused'), members);

/** An order that uses the error of an optional step and goes on. */
const order = (error, use) => async (ctx, _, { effect, see }) => {
  await ctx.step('charge', () => effect('charge'), { undo: () => effect('refund') });
  await ctx.step('recommend', () => Promise.reject(error())).catch((caught) => see('error', use(caught)));
  await ctx.waitForSignal('packed');
  await ctx.step('ship', () => effect('ship'));
  await ctx.waitForSignal('delivered');
  return 'delivered';
};

/** Reads values that a replay may lack, as a log line does. */
const logging = (read) => (error) => {
  read(error);
  return error.message;
};

export const programs = {
  payload: {
    payload: { text: 'ä\u{1F600}', none: null, absent: undefined, at: new Date(7), big: 2n ** 60n, price: new Money(5), list: [undefined] },
    async run(ctx, payload, { see, echo }) {
      see('payload', payload);
      see('child', await ctx.call('echo', echo.spec(payload)));
      await ctx.waitForSignal('go');
      return payload;
    },
  },
  schema: {
    options: { input: z.object({ due: z.date(), ids: z.set(z.string()), note: z.string().nullish(), size: z.int().default(3) }) },
    payload: { due: new Date(9), ids: new Set(['b', 'c', 'a']) },
    async run(ctx, payload, { see }) {
      see('payload', [payload, [...payload.ids]]);
      see('step', await ctx.step('totals', () => new Map([['a', 1n]]), { schema: z.map(z.string(), z.bigint()) }));
      see('signal', await ctx.waitForSignal('go', { schema: z.object({ signal: z.string().transform((x) => [x]) }) }));
      await ctx.waitForSignal('again');
    },
  },
  results: {
    async run(ctx, _, { effect, see }) {
      for (const [index, value] of [undefined, new Date(1), { a: [new Money(2)], b: undefined }].entries()) {
        see(`result ${index}`, await ctx.step('value', ({ name }) => effect(name) ?? value));
        await ctx.waitForSignal('next');
      }
    },
  },
  branches: {
    async run(ctx, _, { effect, see }) {
      const branch = async (name) => {
        await ctx.waitForSignal(name);
        return ctx.step('send', () => effect('send') ?? name);
      };
      see('all', await Promise.all(['a', 'b'].map(branch)));
      see('race', await Promise.race([ctx.sleep('long', '1h'), ctx.waitForSignal('c')]));
      see('first', await ctx.waitForFirst('first', { signals: ['d'], timeout: '1h' }));
      see('timeout', await ctx.waitForFirst('none', { timeout: '300ms' }));
    },
  },
  children: {
    async run(ctx, _, { see, echo }) {
      const child = await ctx.submit('one', echo.spec({ note: null }));
      see('map', await ctx.map('many', [1, 2, 1].map((n) => echo.spec({ n }))));
      see('failed', await ctx.call('bad', echo.spec({ fails: true })).catch((error) => [error.name, error.reason]));
      await ctx.waitForSignal('go');
      return child.result();
    },
  },
  'long-history': {
    async run(ctx, _, { effect, echo }) {
      await ctx.map('many', Array.from({ length: 40 }, (_, n) => echo.spec({ n })));
      const { attempt } = ctx;
      await ctx.waitForSignal('go');
      await ctx.step('check', () => effect(ctx.attempt === attempt ? 'replayed' : 'kept in memory'));
    },
  },
  backoff: {
    async run(ctx, _, { effect, see }) {
      const send = () => effect('try') ?? Promise.reject(failure({ code: 'EBUSY' }));
      see('code', await ctx.step('send', send, { maxAttempts: 2, retry: { base: '1500ms' } }).catch(({ code }) => code));
      await ctx.waitForSignal('go');
    },
  },
  rollback: {
    fails: true,
    async run(ctx, _, { effect }) {
      await ctx.step('book', () => ({ seat: 7 }), { undo: (result) => effect('cancel', result) });
      await ctx.waitForSignal('go');
      const charge = () => Promise.reject(new overwatch.NonRetryableError('the connection was reset'));
      await ctx.step('charge', charge, { undo: (result) => effect('refund', result) });
    },
  },
  generations: {
    payload: { round: 0 },
    async run(ctx, { round }, { effect }) {
      const version = ctx.version('change', 2);
      await ctx.step('round', () => effect(round, version));
      await ctx.waitForSignal('go');
      return round ? round : ctx.continueAsNew({ round: 1 });
    },
  },
  'small-error': {
    run: order(
      () => failure({ status: 402, cause: new TypeError('reset') }, Declined),
      (error) => [error instanceof Declined, error.status, error.cause.name, error.absent],
    ),
  },
  'error-page': {
    brokenIn: '0.4.0',
    run: order(() => failure({ response: { status: 502, data: 'x'.repeat(1500) } }), logging(({ response }) => response?.data)),
  },
  'error-output': {
    brokenIn: '0.4.0',
    run: order(() => failure({ stderr: 'x'.repeat(1 << 20) }), logging((error) => 'stderr' in error && error.stderr.trim())),
  },
  'error-list': {
    brokenIn: '0.4.0',
    run: order(() => new AggregateError([failure({})], 'all failed'), logging(({ errors }) => errors?.map(String))),
  },
  'error-copy': {
    brokenIn: '0.4.0',
    run: order(() => failure({ response: { status: 502, data: 'x'.repeat(1 << 20) } }), ({ response }) => structuredClone(response).status),
  },
  'own-members': {
    brokenIn: '0.5.0',
    except: ['0.5.0-then-tree', 'tree-and-0.5.0'],
    members: { publish: (topic) => `published ${topic}`, now: 7, defer: null, sleepUntil: 'never', cancelChild: false },
    async run(ctx, _, { effect, see }) {
      await ctx.step('announce', () => effect(ctx.publish('paid')));
      await ctx.waitForSignal('go');
      see('members', [ctx.now, ctx.defer, ctx.sleepUntil, ctx.cancelChild]);
    },
  },
  'submit-times': {
    since: '0.4.0',
    brokenIn: '0.5.0',
    except: ['0.5.0-then-tree'],
    options: { strict: true },
    async run(ctx, _, { see, echo }) {
      const timeOf = (id) => Number.parseInt(id.slice(0, 13).replace('-', ''), 16);
      const id = await ctx.step('mail', async () => (await echo.submit({})).id);
      await ctx.waitForSignal('go');
      see('has the time of its submit', Math.abs(timeOf(id) - timeOf(ctx.id)) < 3_600_000);
    },
  },
  'submit-and-wait': {
    since: '0.4.0',
    brokenIn: '0.5.0',
    options: { strict: true, maxAttempts: 3, retry: { base: '10ms' } },
    run: (ctx, _, { echo }) => ctx.step('job', async () => Object.keys(await (await echo.submit({ failsOnce: ctx.id })).result())),
  },
  'submit-once': {
    since: '0.5.0',
    except: ['tree-and-0.5.0'],
    options: { strict: true, maxAttempts: 3, retry: { base: '10ms' } },
    async run(ctx, _, { effect, echo, client }) {
      await ctx.step('mail', async () => {
        await echo.submit({}, { tags: [ctx.id] });
        await client.submitWorkflow('mails', { only: echo.spec({}, { tags: [ctx.id] }) });
        let count = 0;
        for await (const _task of client.listTasks({ tags: [ctx.id] })) count++;
        effect(count);
        if (ctx.attempt < 3) throw new Error('cut off');
      });
    },
  },
  strict: {
    since: '0.4.0',
    fails: true,
    options: { strict: true, input: z.object({ token: z.number().default(Math.random) }) },
    async run(ctx, { token }, { effect, see, echo }) {
      see('stable default', token === (await ctx.step('token', () => token)));
      for (const item of ['ann', 'bob']) {
        await ctx.step('charge', ({ name }) => effect(name), { item, undoByKey: ({ name }) => effect('undo', name) });
        const decline = () => Promise.reject(failure({ item }, Declined));
        see(item, await ctx.step('tip', decline, { item, errors: [Declined] }).catch((x) => [x instanceof Declined, x.item]));
        await ctx.call('mail', echo.spec({ item }), { item });
        await ctx.waitForSignal('go', { item });
      }
      throw new overwatch.Refused('out of stock');
    },
  },
};
