// node_loads.mjs typescript|bullmq FEATURE SIZE ADDRESS: the loads in Node.js, as `Cell.measure_program` runs them.

import assert from 'node:assert/strict';
import { once } from 'node:events';

const CALLS = 300;
const LOOKUPS = 10;
const SLOTS = 10;
const WARM_UP = 2000; // tasks, for the JIT compiler
const ORDER = { text: 'x'.repeat(150) };

const [system, feature, sizeText, address] = process.argv.slice(2);
const size = Number(sizeText);
const times = (count, make) => Array.from({ length: count }, (_, i) => make(i));
const line = (i) => `imported row ${i} of the customer file`;

async function measuring(units, work) {
  console.log(units);
  await once(process.stdin, 'data');
  await work();
  console.log('done');
  await once(process.stdin, 'data');
}

const inTurn = (count, call) =>
  measuring(count, async () => {
    for (let i = 0; i < count; i++) await call(i);
  });

/** Warms a system up, and returns the loads that need only its submits and results. */
async function commonLoads(submit, resultOf) {
  const ask = async (order) => resultOf(await submit(order));
  await Promise.all(times(WARM_UP, () => ask(ORDER)));
  return {
    reply: () => inTurn(CALLS, () => ask({ text: 'x'.repeat(size) })),
    async results() {
      const tasks = await Promise.all(times(size, () => submit(ORDER)));
      await resultOf(tasks.at(-1));
      await measuring(size, async () => assert.deepEqual((await Promise.all(tasks.map(resultOf))).at(-1), ORDER));
    },
  };
}

async function typescript() {
  const { App, Worker } = await import('@overwatch/client');
  const app = new App({ url: address });
  const answer = app.task('answer', async (_, order) => order);
  const spread = app.task('spread', async (ctx) => (await ctx.map('answers', Array(size).fill(answer.spec(ORDER)))).length);
  const talk = app.task('talk', async (ctx) => void times(size, (i) => ctx.log(line(i))));
  await new Worker(app, { slots: SLOTS }).start();
  const resultOf = (handle) => handle.result();
  const count = async (filter) => (await Array.fromAsync(app.client.listTasks(filter))).length;
  const link = (i) => [`t${i}`, answer.spec(ORDER, { dependsOn: i ? [`t${i - 1}`] : [] })];
  return {
    ...(await commonLoads((order) => answer.submit(order), resultOf)),
    batch: () => measuring(size, () => Promise.all(times(size, () => app.client.submit('echo', ORDER)))),
    chain: () =>
      measuring(size, async () => {
        const { tasks } = await app.client.submitWorkflow('chain', Object.fromEntries(times(size, link)));
        await tasks[`t${size - 1}`].result();
      }),
    map: () => measuring(size, async () => assert.equal(await spread.submit({}).then(resultOf), size)),
    log: () => measuring(size, () => talk.submit({}).then(resultOf)),
    put: () => inTurn(CALLS, (i) => app.client.setKey(`k${i}`, 'x'.repeat(size))),
    list: () => measuring(size, async () => assert.equal(await count({ status: 'queued' }), size)),
    'by-key': () => inTurn(LOOKUPS, async () => assert.equal(await count({ uniqueKey: 'order:7' }), 1)),
  };
}

async function bullmq() {
  const { FlowProducer, Queue, QueueEvents, Worker } = await import('bullmq');
  const connection = { host: '127.0.0.1', port: Number(address), maxRetriesPerRequest: null };
  const handlers = {
    answer: (job) => job.data,
    spread: async (job) => Object.keys(await job.getChildrenValues()).length,
    talk: async (job) => void (await Promise.all(times(size, (i) => job.log(line(i))))),
  };
  await new Worker('shop', async (job) => handlers[job.name](job), { connection, concurrency: SLOTS }).waitUntilReady();
  const [queue, unserved] = ['shop', 'unserved'].map((name) => new Queue(name, { connection }));
  const events = new QueueEvents('shop', { connection, lastEventId: '0' });
  for (const emitter of [queue, events]) emitter.setMaxListeners(0);
  const flows = new FlowProducer({ connection });
  const redis = new (await import('ioredis')).Redis(connection);
  const resultOf = (job) => job.waitUntilFinished(events);
  const finish = async (flow) => resultOf((await flows.add(flow)).job);
  const parent = (name, children) => ({ name, queueName: 'shop', data: ORDER, children });
  const chain = (length) => parent('answer', length > 1 ? [chain(length - 1)] : undefined);
  const fill = () => unserved.addBulk(Array(size).fill({ name: 'echo', data: ORDER }));
  return {
    ...(await commonLoads((order) => queue.add('answer', order), resultOf)),
    batch: () => measuring(size, fill),
    chain: () => measuring(size, () => finish(chain(size))),
    map: () => measuring(size, async () => assert.equal(await finish(parent('spread', Array(size).fill(chain(1)))), size)),
    log: () => measuring(size, () => queue.add('talk', {}).then(resultOf)),
    put: () => inTurn(CALLS, (i) => redis.set(`k${i}`, 'x'.repeat(size))),
    async list() {
      await fill();
      await measuring(size, async () => {
        for (let first = 0; first < size; first += 1000) await unserved.getJobs('wait', first, first + 999);
      });
    },
  };
}

await (await { typescript, bullmq }[system]())[feature]();
process.exit(); // the connections stay open
