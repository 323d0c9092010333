import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '@overwatch/client';
import { deploy } from './deployment.mjs';
import { collect, defer, until } from './support.mjs';

const TASK_TYPES = {
  python: ['order', 'post', 'watch.python', 'guard.python'],
  typescript: ['charge', 'post', 'watch.typescript', 'guard.typescript'],
};
const LANGUAGES = Object.keys(TASK_TYPES);
const ALL_TYPES = [...new Set(Object.values(TASK_TYPES).flat())];
const OUTAGE_MS = 6000; // longer than cluster.adopt-timeout, after which a node's own attempts run elsewhere

/** What the handlers have done, in order. */
function journal() {
  const lines = readFileSync('journal', 'utf8').split('\n').slice(0, -1);
  return lines.map((line) => {
    const [worker, taskType, id, attempt, holds, what] = line.split(' ');
    return { worker, taskType, id, run: `${id}/${attempt}`, holds, what };
  });
}

const starts = (condition) => journal().filter((line) => line.what === 'start' && condition(line));
const phase = (name) => console.log(`${process.uptime().toFixed(1)} == ${name}`);

async function stopGracefully(workers) {
  for (const exit of await Promise.all(workers.map((worker) => worker.stop('SIGTERM')))) assert.deepEqual(exit, [0, null]);
}

function assertOneHolderAtATime(lines) {
  const holders = new Map();
  const replaced = new Set();
  for (const { holds, run } of lines.filter((line) => line.holds !== '-')) {
    assert.ok(!replaced.has(run), `${run} still held ${holds} after ${holders.get(holds)} had got it`);
    if (holders.get(holds) !== run) replaced.add(holders.get(holds));
    holders.set(holds, run);
  }
}

/** A task may run again only if its worker was redeployed or cut off. */
function assertNoNeedlessRerun(lines) {
  const newest = new Map();
  for (const line of lines) {
    const before = newest.get(line.id);
    if (line.what === 'start' && before && !before.worker.startsWith('remote')) {
      assert.equal(before.what, 'shutdown', `${line.taskType} ${before.run} on ${before.worker} ran again`);
    }
    newest.set(line.id, line);
  }
}

test('an application survives deployments and the loss of nodes and links', async (t) => {
  writeFileSync('journal', '');
  const settings = { 'tasks-task-types': ALL_TYPES, 'workers-lease': '12s', 'cluster-partitions': 2, 'max-tasks': 100 };
  const cluster = await deploy(t, Object.entries(settings).flatMap(([name, value]) => [`--${name}`, String(value)]));
  const client = new Client({ url: cluster.url, timeout: '90s' });
  const submit = (taskType, { holds, ...payload }) =>
    client.submit(taskType, { holds, ...payload }, { maxAttempts: 1, resources: holds && { exclusive: [holds] } });
  const { secret } = await client.request('POST', '/access/keys', { name: 'worker', role: 'worker' });
  const keys = { python: {}, typescript: { OVERWATCH_KEY: secret } }; // the Python handlers also submit

  phase('start the remote workers');
  const remoteLink = await cluster.linkToNginx();
  const remoteWorkers = LANGUAGES.map((language) => {
    const env = { ...keys[language], OVERWATCH_URL: remoteLink.address };
    return cluster.startWorker(`remote-${language}`, [`guard.${language}`], env);
  });
  const guards = await Promise.all(LANGUAGES.map((language) => submit(`guard.${language}`, { holds: `door-${language}` })));
  await until(() => starts(({ worker }) => worker.startsWith('remote')).length === guards.length);

  const watches = await Promise.all(
    LANGUAGES.flatMap((language) => [undefined, `log-${language}`].map((holds) => submit(`watch.${language}`, { holds }))),
  );
  const orders = [];
  const posts = [];
  let producing = true;
  const producer = (async () => {
    for (let number = 0; producing; number++) {
      orders.push(await submit('order', { number }));
      posts.push(...(await Promise.all([0, 1].map(() => submit('post', { holds: `account-${number % 2}` })))));
      await sleep(400);
    }
  })();
  defer(t, () => {
    producing = false;
    return producer;
  });

  let release = 0;
  let workers = [];
  const isCurrent = ({ worker }) => worker.startsWith(`v${release}-`);

  /** Returns when the new workers have taken over the long tasks. */
  async function redeploy() {
    phase(`deploy release ${++release}`);
    const old = workers;
    workers = LANGUAGES.map((name) => cluster.startWorker(`v${release}-${name}`, TASK_TYPES[name], keys[name]));
    await stopGracefully(old);
    await until(() => starts((line) => isCurrent(line) && line.taskType.startsWith('watch')).length >= watches.length);
  }

  /** Returns when a new order has ended, which takes both workers. */
  async function expectProgress() {
    const first = orders.length + 1;
    const isNew = ({ id }) => orders.slice(first).some((order) => order.id === id);
    await until(() => journal().some((line) => line.what === 'end' && isNew(line)));
  }

  await redeploy();
  await expectProgress();

  phase('kill node a');
  await cluster.killNode('a');
  await Promise.all([expectProgress(), sleep(OUTAGE_MS)]);
  await cluster.startNode('a');
  await redeploy();

  phase('cut off node a and the remote workers');
  const guardRuns = () => starts(({ taskType }) => taskType.startsWith('guard')).length;
  assert.equal(guardRuns(), guards.length, 'the remote workers have kept their attempts so far');
  const links = [...cluster.linksOf('a'), remoteLink];
  for (const link of links) link.cut();
  await Promise.all([expectProgress(), until(() => guardRuns() >= 2 * guards.length)]);
  for (const link of links) link.heal();
  await cluster.direct('a').stats();
  await stopGracefully(remoteWorkers);
  await redeploy();

  phase('drain node a');
  await client.request('POST', '/cluster/nodes/a/drain');
  await until(async () => {
    const elsewhere = (await client.request('GET', '/workers')).workers.filter(({ node }) => node !== 'a');
    return LANGUAGES.every((language) => elsewhere.some(({ name }) => name === `v${release}-${language}`));
  });
  await expectProgress();
  await redeploy();

  phase('finish');
  producing = false;
  await producer;
  writeFileSync('finish', '');
  const results = await Promise.all(orders.map((order) => order.result({ timeout: '90s' })));
  assert.deepEqual(results, orders.map((_, number) => number * 100));
  await Promise.all([...guards, ...watches, ...posts].map((handle) => handle.result({ timeout: '90s' })));
  const tasks = await collect(client.listTasks({ taskType: ALL_TYPES }));
  assert.deepEqual(tasks.filter(({ status }) => status !== 'completed'), []);
  assert.equal(tasks.length, guards.length + watches.length + posts.length + 2 * orders.length, 'none is stored twice');

  await stopGracefully(workers);
  const lines = journal();
  assertOneHolderAtATime(lines);
  assertNoNeedlessRerun(lines);
  for (const { id } of watches) assert.equal(starts((line) => line.id === id).length, release, 'one run per release');
  phase(`${tasks.length} tasks completed`);
});
