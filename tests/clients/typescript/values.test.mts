import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { App, InvalidValueError, registerCodec, TaskPriority, TaskStatus, TaskType, Worker } from '@overwatch/client';
import { LocalNode, runTask } from '@overwatch/client/testing';
import * as v from 'valibot';
import * as z from 'zod';

class Money {
  readonly #cents: bigint;
  constructor(cents: bigint) {
    this.#cents = cents;
  }
  get cents(): bigint {
    return this.#cents;
  }
}

registerCodec({
  name: 'Money',
  is: (value) => value instanceof Money,
  encode: (money) => String(money.cents),
  decode: (text) => new Money(BigInt(text)),
});

declare module '@overwatch/client' {
  interface CodecTypes {
    money: Money;
  }
}

const ORDER = {
  at: new Date(1e12),
  ids: new Set([4, 7]),
  due: new Map([['a', new Date(0)]]),
  count: 0n,
  large: 2 ** 70,
  bytes: Buffer.from([0, 255]),
  lines: [{ shipped: new Date(5) }, { shipped: null }],
};
const ORDER_JSON = {
  at: '2001-09-09T01:46:40.000Z',
  ids: [4, 7],
  due: { a: '1970-01-01T00:00:00.000Z' },
  count: 0,
  large: 2 ** 70,
  bytes: 'AP8=',
  lines: [{ shipped: '1970-01-01T00:00:00.005Z' }, { shipped: null }],
};
const ORDER_SCHEMAS = {
  zod: z.object({
    at: z.date(),
    ids: z.set(z.number()),
    due: z.map(z.string(), z.date()),
    count: z.bigint(),
    large: z.number(),
    bytes: z.instanceof(Uint8Array),
    lines: z.array(z.object({ shipped: z.date().nullable() })),
  }),
  valibot: v.object({
    at: v.date(),
    ids: v.set(v.number()),
    due: v.map(v.string(), v.date()),
    count: v.bigint(),
    large: v.number(),
    bytes: v.instance(Uint8Array),
    lines: v.array(v.object({ shipped: v.nullable(v.date()) })),
  }),
};

describe('values', () => {
  const app = new App();
  const echo = app.task('echo', (_, payload: Record<string, unknown>) => payload);
  const orders = Object.entries(ORDER_SCHEMAS).map(([name, schema]) =>
    app.task(name, { input: schema, output: schema }, (_, order) => {
      assert.deepEqual(order, ORDER);
      return order;
    }),
  );
  const double = app.task(
    'double',
    {
      input: z.object({ n: z.number().transform((n) => n * 2), unit: z.string().default('kg') }),
      output: z.string().transform((text) => text.split(' ')),
    },
    (_, { n, unit }) => `${n.toFixed()} ${unit}`,
  );
  const wrongOutput = app.task('wrong-output', { output: z.object({ n: z.int() }), maxAttempts: 3 }, () => ({ n: 0.5 }));
  const nothing = app.task('nothing', { output: z.void() }, () => {});
  const known = z.object({ user: z.string().refine(async (user) => user === 'known', 'no such user') });
  const lookUp = app.task('look-up', { input: known }, (_, { user }) => user);
  const pay = app.task('pay', (_, { price }: { price: Money }) => [new Money(price.cents + 1n)]);
  const audit = app.task('audit', (ctx) => ctx.parents.map(({ result }) => (result as Money[])[0] instanceof Money));
  const flow = app.task('flow', async (ctx) => {
    const price: Money = await ctx.step('price', () => new Money(5n));
    const ids: Set<number> = await ctx.step('ids', () => new Set([4]), { schema: z.set(z.number()) });
    const words = await ctx.call('child', double.spec({ n: 1 }));
    const [paid] = await ctx.call('pay', pay.spec({ price }));
    const at: Date = await ctx.waitForSignal('go', { schema: z.date() });
    return [price.cents, ids.has(4), words, paid?.cents, at.getTime()].join();
  });
  const lossy = app.task('lossy', { maxAttempts: 3 }, (ctx, { inStep }: { inStep: boolean }) =>
    inStep ? ctx.step('count', () => ({ mean: Number.NaN })) : { mean: Number.NaN },
  );
  let node: LocalNode;
  let worker: Worker;
  before(async () => {
    node = await LocalNode.start();
    app.configure({ url: node.url });
    worker = new Worker(app, { lease: '60s' });
    await worker.start();
  });
  after(async () => {
    await worker.stop();
    await node.stop();
  });

  test('a value that JSON would damage is refused with its field', async () => {
    const circular: Record<string, unknown> = {};
    circular.self = circular;
    class Hidden {
      #secret = 1;
      get secret() {
        return this.#secret;
      }
    }
    const containers = [new Set([1]), new Map([[1, 2]]), new Uint8Array(1), Buffer.from('a'), new ArrayBuffer(1), new URLSearchParams('a=1')];
    const others = [Number.NaN, -1 / 0, new Date('soon'), /x/, new Error('x'), Promise.resolve(), () => 1, Symbol('x')];
    const nested = [circular, new Hidden(), { toJSON: () => new Set() }, [1].values(), Object(Number.NaN)];
    const handle = await echo.submit();
    for (const bad of [...containers, ...others, ...nested]) {
      const error = { name: 'TypeError', message: /^(payload|data)\.items\[1\]\.bad[.:]/ };
      const payload = { items: [0, { bad }] };
      await assert.rejects(echo.submit(payload), error);
      await assert.rejects(app.client.submitWorkflow('w', { only: echo.spec(payload) }), error);
      await assert.rejects(app.client.setSchedule('s', echo.spec(payload), { interval: '1h' }), error);
      await assert.rejects(handle.signal('s', payload), error);
      await assert.rejects(runTask(app, echo.spec(payload)), error);
    }
  });

  test('without a schema, values keep the form that JSON.stringify gives them', async () => {
    class Point {
      x = 1;
      at = new Date(0);
      move = () => {};
    }
    const shared = Object.freeze({ at: new Date(0) });
    const plain = { shared: [shared, shared], none: undefined, holes: [undefined], bare: Object.create(null) };
    const payload = { ...plain, point: new Point(), url: new URL('http://a/'), n: Object(1) };
    assert.deepEqual(await (await echo.submit(payload)).result(), JSON.parse(JSON.stringify(payload)));
  });

  test('a schema restores the types that JSON lacks, and the stored values are plain JSON', async () => {
    for (const task of orders) {
      const handle = await task.submit(ORDER);
      assert.deepEqual(await handle.result(), ORDER);
      assert.deepEqual((await task.handle(handle.id).info()).result, ORDER);
      const { payload, result } = await app.client.handle(handle.id).info();
      assert.deepEqual([payload, result], [ORDER_JSON, ORDER_JSON]);
      assert.deepEqual(await runTask(app, task.spec(ORDER)), ORDER);
    }
  });

  test('transformations and defaults apply once, and the types follow the schemas', async () => {
    const words: string[] = await (await double.submit({ n: 2 })).result();
    assert.deepEqual(words, ['4', 'kg']);
    const { tasks } = await app.client.submitWorkflow('w', { only: double.spec({ n: 3, unit: 'g' }) });
    assert.deepEqual(await tasks.only.result(), ['6', 'g']);
    assert.equal(await (await nothing.submit()).result(), undefined);
    // @ts-expect-error: the result must be the schema's input
    new App().task('t', { output: z.string() }, () => 1);
  });

  test('a bad payload fails at the submit, and in the worker if it came from elsewhere', async () => {
    const names = (error: unknown) => error instanceof InvalidValueError && error.issues[0]?.field === 'payload.n';
    // @ts-expect-error: n must be a number
    await assert.rejects(double.submit({ n: 'two' }), names);
    // @ts-expect-error: n is required
    assert.throws(() => double.spec(), names);
    const untyped = await app.client.submit('double', { n: 'two' }, { maxAttempts: 3 });
    await assert.rejects(untyped.result(), /payload\.n: .*expected number/);
    assert.equal((await untyped.info()).attempt, 1);
  });

  test('a result that misses its schema fails the task without another attempt', async () => {
    const handle = await wrongOutput.submit();
    await assert.rejects(handle.result(), /result\.n: /);
    assert.equal((await handle.info()).attempt, 1);
  });

  test('a schema that accepts anything does not let a Set through', async () => {
    const loose = new App().task('loose', { input: z.object({ ids: z.any() }) }, () => {});
    await assert.rejects(loose.submit({ ids: new Set([1]) }), /payload\.ids: the schema does not restore this Set/);
    await assert.rejects(loose.submit({ ids: new Map([[1, 2]]) }), /payload\.ids: JSON would lose/);
  });

  test('a schema may be asynchronous', async () => {
    assert.equal(await (await lookUp.submit({ user: 'known' })).result(), 'known');
    await assert.rejects(lookUp.submit({ user: 'other' }), /payload\.user: no such user/);
    await assert.rejects(runTask(app, lookUp.spec({ user: 'other' })), /payload\.user: no such user/);
  });

  test('a codec carries its type in payloads and results', async () => {
    const { tasks } = await app.client.submitWorkflow('w', {
      pay: pay.spec({ price: new Money(10n ** 30n) }),
      audit: audit.spec({}, { dependsOn: ['pay'] }),
    });
    assert.equal((await tasks.pay.result())[0]?.cents, 10n ** 30n + 1n);
    assert.deepEqual(await tasks.audit.result(), [true]);
    const unknown = await echo.submit({ a: { $overwatch: 'Other', value: 1 } }, { maxAttempts: 1 });
    await assert.rejects(unknown.result(), /needs the codec 'Other'/);
  });

  test('steps, signals and the results of children keep their types through replays', async () => {
    const handle = await flow.submit();
    await handle.signal('go', new Date(7));
    assert.equal(await handle.result(), '5,true,2,kg,6,7');
    assert.equal(await runTask(app, flow.spec(), { signals: { go: new Date(7) } }), '5,true,2,kg,6,7');
  });

  test('a result that would lose data fails its task or step without another attempt', async () => {
    for (const inStep of [false, true]) {
      const handle = await lossy.submit({ inStep });
      await assert.rejects(handle.result(), /result\.mean: JSON has no NaN/);
      assert.equal((await handle.info()).attempt, 1);
    }
  });

  test('the constants are those of the node', async () => {
    const { task_types: known } = await app.client.request<{ task_types: { task_type: string }[] }>('GET', '/task-types');
    for (const type of Object.values(TaskType)) assert.ok(known.some((each) => each.task_type === type), type);
    const { byStatus, byPriority } = await app.client.stats();
    assert.deepEqual(Object.keys(byStatus).sort(), Object.values(TaskStatus).sort());
    assert.deepEqual(Object.keys(byPriority).sort(), Object.values(TaskPriority).sort());
    const priority: TaskPriority = (await (await echo.submit({}, { priority: TaskPriority.HIGH })).info()).priority;
    assert.equal(priority, 'high');
  });

  test('something that is no schema or codec is refused', () => {
    assert.throws(() => new App().task('t', { input: {} as never }, () => {}), /input is \{\}; give a Standard Schema/);
    assert.throws(() => registerCodec({ name: 'x' } as never), /is, encode and decode/);
  });
});
