// The outbox on a real PostgreSQL. `manual.js` is the manual's example, and the application of the processes that are killed.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { App, Client, Outbox, Worker } from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';
import { CompiledQuery, Kysely, PostgresDialect } from 'kysely';
import pg from 'pg';
import { link } from './link.mjs';
import { Postgres } from './postgres.mjs';
import { collect, defer, first, PATIENT_NODE, PATIENT_WORKER, proxy, stepsProtocol, until } from './support.mjs';

let node;
let client;
let postgres;
before(async () => {
  [node, postgres] = await Promise.all([LocalNode.start({ args: PATIENT_NODE }), Postgres.create()]);
  await stepsProtocol(node);
  await postgres.column('CREATE TABLE orders (id serial, cents integer UNIQUE DEFERRABLE INITIALLY DEFERRED)');
  client = new Client({ url: node.url, timeout: '90s' });
  await client.declareTaskType('send-receipt');
});
after(() => Promise.all([node.stop(), postgres.remove()]));

const rows = () => postgres.column('SELECT task_id FROM overwatch_outbox ORDER BY id');
const notes = () => postgres.column('SELECT text FROM notes ORDER BY text');
const isBatch = ({ url }) => url.endsWith('/tasks/batch');
const idsOf = ({ body }) => body.split('\n').map((line) => JSON.parse(line).id);
const storedIds = async (taskType) => (await collect(client.listTasks({ taskType }))).map(({ id }) => id).sort();
const clear = () => postgres.column('TRUNCATE overwatch_outbox, notes, orders');

async function finish(ids) {
  await until(async () => !(await rows()).length);
  await Promise.all(ids.map((id) => client.handle(id).result()));
}

/** The proxy does not respond to submits. Returns the function that tells whether one has arrived. */
function hangBatches(front) {
  const ignored = [];
  front.ignore = (request) => isBatch(request) && ignored.push(request);
  return () => ignored.length;
}

let apps = 0;

/** An application in this process, with a task type of its own. It reaches the node through `front`. */
async function shop(t, options, relayPool) {
  await clear();
  const front = await proxy(t, node.url);
  const [errors, ran] = [[], []];
  const app = new App({ url: front.url, timeout: '90s', strict: true, onError: (error) => errors.push(error.message), ...options });
  const pool = new pg.Pool({ connectionString: postgres.url });
  defer(t, () => pool.ended || pool.end());
  const outbox = new Outbox(app, relayPool ?? pool);
  const record = app.task(`record-${++apps}`, (_ctx, { note }) => ran.push(note));
  const transaction = (action) =>
    new Kysely({ dialect: new PostgresDialect({ pool }) })
      .transaction()
      .execute((trx) => action((spec) => outbox.submit((sql, values) => trx.executeQuery(CompiledQuery.raw(sql, values)), spec)));
  const commit = (...specs) => transaction((submit) => Promise.all(specs.map(submit)));
  const start = async (workerOptions) => {
    const worker = new Worker(app, { ...PATIENT_WORKER, ...workerOptions });
    defer(t, () => worker.stop({ now: true }));
    await worker.start();
    return worker;
  };
  return { app, front, errors, ran, pool, outbox, record, transaction, commit, start };
}

function launch(t, args, url = node.url) {
  const child = spawn('node', args, { env: { ...process.env, OVERWATCH_URL: url, DATABASE_URL: postgres.url }, stdio: ['ignore', 'pipe', 'inherit'] });
  const exited = once(child, 'exit');
  const kill = () => Promise.all([exited, child.kill('SIGKILL')]);
  defer(t, kill);
  return { child, exited, kill };
}

const launchWorker = (t, url) => launch(t, ['node_modules/@overwatch/client/dist/cli.js', 'manual.js', '--lease', '60s'], url);

/** Runs the code with the exports of the manual's example. Returns how its process has ended, and the words that it has printed. */
async function script(t, code) {
  const prelude = `const { app, outbox, placeOrder, pool, sendReceipt } = require('./manual.js'); const die = () => process.kill(process.pid, 'SIGKILL');`;
  const { child, exited } = launch(t, ['-e', `${prelude} (async () => { ${code} })()`]);
  const [printed, [exitCode, signal]] = await Promise.all([text(child.stdout), exited]);
  return [signal ?? exitCode, ...printed.split(/\s+/).filter(Boolean)];
}

test('only a committed transaction submits, even if its process is killed, and a script relays nothing and exits', async (t) => {
  await clear();
  const [killed, committed] = await script(t, 'console.log(await placeOrder(1)); die();');
  const unfinished = `const db = await pool.connect(); await db.query('BEGIN');
    await outbox.submit((...x) => db.query(...x), sendReceipt.spec({ orderId: 0 })); die();`;
  assert.deepEqual([killed, await script(t, unfinished)], ['SIGKILL', ['SIGKILL']]);
  const [ended, duplicate, second] = await script(t, 'console.log(await placeOrder(1).catch((x) => x.code), await placeOrder(2)); await pool.end();');
  assert.deepEqual([ended, duplicate], [0, '23505']); // the commit has failed, after the submit
  assert.deepEqual([await rows(), await storedIds('send-receipt')], [[committed, second], []]);

  const worker = launchWorker(t);
  await finish([committed, second]);
  assert.deepEqual(await storedIds('send-receipt'), [committed, second]);
  assert.deepEqual(await notes(), await postgres.column('SELECT id::text FROM orders ORDER BY 1'));
  worker.child.kill('SIGTERM');
  assert.deepEqual(await worker.exited, [0, null]);
});

test('a relay that is killed after its submit causes no second task, and two workers share the rest', async (t) => {
  await clear();
  const earlier = await storedIds('send-receipt');
  const [, ...ids] = await script(t, 'for (let cents = 0; cents < 250; cents++) console.log(await placeOrder(cents)); await pool.end();');
  const front = await proxy(t, node.url);
  front.reply = ({ url }) => url.includes('/workers') && [503, {}]; // so that this worker claims nothing
  const dying = launchWorker(t, front.url);
  front.lose = (request) => isBatch(request) && dying.child.kill('SIGKILL');
  await dying.exited;
  await client.handle(ids[0]).info();
  assert.deepEqual(await rows(), ids);

  launchWorker(t);
  launchWorker(t);
  await finish(ids);
  assert.deepEqual(await storedIds('send-receipt'), [...earlier, ...ids]);
  assert.deepEqual(await notes(), await postgres.column('SELECT id::text FROM orders ORDER BY 1'));
});

test('transactions commit while the node is down, and two workers then submit them in order', async (t) => {
  const { app, front, errors, ran, record, transaction, commit, start } = await shop(t, { timeout: '2s' });
  const unserved = app.task('unserved', () => {}); // no worker declares it
  let firstTryAt;
  let hasGivenUp = false;
  front.reply = ({ url }) => {
    if (url.includes('/task-types')) {
      firstTryAt ??= Date.now();
      hasGivenUp ||= Date.now() - firstTryAt > 4000;
    }
    return [503, {}];
  };
  const starts = [start({ taskTypes: [record.taskType] }), start({ taskTypes: [record.taskType] })];
  const ids = await commit(unserved.spec());
  await assert.rejects(transaction((submit) => submit(record.spec({ note: 'rolled back' })).then(assert.fail)));
  const padding = 'x'.repeat(12_000); // a batch of 100 rows needs two requests
  for (let round = 0; round < 3; round++) ids.push(...(await commit(...Array.from({ length: 80 }, () => record.spec({ note: 'kept', padding })))));
  await until(() => hasGivenUp); // the outage has outlasted a relay's short try and its next request
  assert.deepEqual(await rows(), ids);

  const events = await client.events({ kinds: ['task_created'] });
  front.lose = first('/tasks/batch');
  front.reply = () => false;
  const order = [];
  for await (const { task } of events) if (order.push(task.id) === ids.length) break;
  assert.deepEqual(order, ids);
  await Promise.all([finish(ids.slice(1)), ...starts]);
  assert.deepEqual(ran, Array(240).fill('kept'));
  assert.deepEqual(errors.filter((message) => message.includes('overwatch_outbox')), []); // it may have been a restart
});

const NAMES = `SELECT task::json->>'name' FROM overwatch_outbox`;

/** Returns a function for each kind of step of `outbox_scenarios.json`, which the Python library shares. */
async function scenarioSteps(t) {
  let database;
  let relayPool;
  let holder;
  let faults = 0;
  const ids = {};
  const { front, pool, start } = await shop(t, {}, { connect: () => (relayPool ?? pool).connect() });
  const hasNames = (text, names) => until(async () => isDeepStrictEqual(await postgres.column(`${text} ORDER BY id`), names));
  return {
    respond(response, only = '') {
      faults = 0;
      const isAffected = ({ url, body = '' }) => !url.includes('/workers') && body.includes(only) && ++faults;
      front.reply = (request) => typeof response === 'number' && isAffected(request) && [response, 'from the proxy'];
      front.ignore = (request) => response === 'hang' && isAffected(request);
      front.delayMs = (request) => (response === 'slowly' && isAffected(request) ? 3000 : 0);
      if (response === 'forward') front.disconnect();
    },
    faults: (count) => until(() => faults >= count),
    async commit(...names) {
      for (const name of names) {
        ids[name] = randomUUID();
        await postgres.column(`INSERT INTO overwatch_outbox VALUES (DEFAULT, $1, $2, false, now(), 0, '', 0)`, [ids[name], { name, task_type: 'noop' }]);
      }
    },
    async lock(name) {
      holder = new pg.Client(postgres.url);
      defer(t, () => holder.end());
      await holder.connect();
      await holder.query(`BEGIN; SELECT 1 FROM overwatch_outbox WHERE task_id = '${ids[name]}' FOR UPDATE`);
    },
    unlock: () => holder.query('ROLLBACK'),
    worker: () => start(),
    async 'worker behind link'() {
      shortenDatabaseLimit(t);
      database = await link(t, postgres.url);
      relayPool = new pg.Pool({ host: '127.0.0.1', port: database.port, user: 'test', database: 'postgres' }).on('error', () => {});
      await start();
    },
    'silence link': () => database.silence(),
    sql: (text) => postgres.column(text),
    until: (text) => until(async () => (await postgres.column(text)).length),
    rows: (...names) => hasNames(NAMES, names),
    refused: (...names) => hasNames(`${NAMES} WHERE refusals > 0`, names),
    async stored(...names) {
      for (const name of names) await until(async () => (await storedIds('noop')).includes(ids[name]));
      await until(() => new Set(front.served.filter(isBatch).flatMap(idsOf)).size >= names.length);
      assert.deepEqual([...new Set(front.served.filter(isBatch).flatMap(idsOf))], names.map((name) => ids[name]));
    },
    /** For longer than the relay pauses between two batches. */
    async 'no transaction'() {
      let seenAt = Date.now();
      await until(async () => {
        if ((await postgres.column(`SELECT 1 FROM pg_stat_activity WHERE state = 'idle in transaction'`)).length) seenAt = Date.now();
        return Date.now() - seenAt > 2000;
      });
    },
  };
}

for (const [name, steps] of Object.entries(JSON.parse(readFileSync('outbox_scenarios.json', 'utf8')))) {
  test(name, async (t) => {
    const kinds = await scenarioSteps(t);
    for (const [kind, ...values] of steps) await kinds[kind](...values);
  });
}

test('a task that the node cannot store now keeps its row, and is not refused', async (t) => {
  const { front, errors, record, commit, start } = await shop(t);
  const ids = await commit(record.spec());
  const isFirst = first('/tasks/batch');
  front.reply = (request) => isFirst(request) && [200, { tasks: [{ error: { code: 'unavailable', message: 'no leader' } }] }];
  await start();
  await finish(ids);
  assert.deepEqual(errors, []);
});

test('a refused row is kept and reported, delays no other, and can be repaired', async (t) => {
  const { errors, ran, record, commit, start } = await shop(t, { name: 'shop' });
  const specs = [record.spec({ note: 'repaired' }, { priority: 'urgent' }), record.spec(), { taskType: 'typo' }, record.spec({ note: 'good' })];
  const [bad, garbled, typo, good] = await commit(...specs);
  await postgres.column(`UPDATE overwatch_outbox SET task = '[' WHERE task_id = $1`, [garbled]);
  await start();
  await until(async () => (await rows()).length === 3 && ran.length);
  assert.deepEqual([await rows(), ran], [[bad, garbled, typo], ['good']]);
  assert.match(String(await postgres.column('SELECT error FROM overwatch_outbox ORDER BY id')), /priority.*urgent.*not a task in JSON.*typo/);
  assert.match(errors.join(), new RegExp(`refused task ${bad}`));
  const hasAlert = async () => /outbox\.shop/.test(JSON.stringify((await collect(client.listAlerts())).filter(({ state }) => state === 'open')));
  await until(hasAlert);

  await postgres.column('DELETE FROM overwatch_outbox WHERE task_id = ANY($1)', [[garbled, typo]]);
  await postgres.column(`UPDATE overwatch_outbox SET task = jsonb_pretty(replace(task, 'urgent', 'high')::jsonb)`);
  await finish([bad, good]);
  await until(async () => !(await hasAlert()));
});

test('a row keeps its text, integers, dependencies, hooks and times', async (t) => {
  const { app, ran, record, transaction, start } = await shop(t);
  app.beforeSubmit((spec) => Object.assign(spec.context, { user: '7' }));
  const texts = ["'); DELETE FROM notes; -- $1 \\ \0 \n 😀", 2n ** 63n];
  const before = Date.now();
  const [second, later] = await transaction(async (submit) => {
    const parent = await submit(record.spec({ note: texts[0] }));
    const child = await submit(record.spec({ note: texts[1] }, { dependsOn: [parent] }));
    return [child, await submit(record.spec({}, { scheduledAt: '+1h', deadline: '+1h30m' }))];
  });
  const after = Date.now();
  await start();
  await finish([second]);
  assert.deepEqual([ran, (await client.handle(second).info()).context], [texts, { user: '7' }]);
  const { scheduledAt, deadline } = await client.handle(later).info();
  for (const time of [Date.parse(scheduledAt) - 3_600_000, Date.parse(deadline) - 5_400_000]) assert.ok(before <= time && time <= after);
});

test('signals reach one task once, although their rows are submitted twice', async (t) => {
  const { front, record, commit, start } = await shop(t);
  const [id] = await commit(...[...'aab'].map((data) => record.spec({}, { uniqueKey: 'ann', scheduledAt: '+1h', withSignal: { name: 'message', data } })));
  front.lose = first('/tasks/batch');
  await start();
  await finish([]);
  assert.deepEqual((await collect(client.handle(id).steps())).map(({ result }) => result), ['a', 'a', 'b']);
});

test('a step that commits twice submits one task', async (t) => {
  const { app, record, commit, start } = await shop(t);
  const ids = [];
  const commitAndFailOnce = async () => assert.equal(ids.push(...(await commit(record.spec()))), 2);
  const parent = app.task('parent', (ctx) => ctx.step('commit', commitAndFailOnce, { maxAttempts: 2, retry: { base: '0s' } }));
  await start();
  await (await parent.submit()).result();
  await finish(ids);
  assert.deepEqual([ids[1], await storedIds(record.taskType)], [ids[0], [ids[0]]]);
});

test('the relay continues after the database restarts, whether it was idle or in a transaction', async (t) => {
  const { front, errors, record, commit, start } = await shop(t);
  await start();
  await finish(await commit(record.spec()));
  await postgres.stop();
  await until(() => errors.some((message) => message.startsWith('cannot relay the table'))).finally(() => postgres.start());

  const isWaiting = hangBatches(front);
  const ids = await commit(record.spec());
  await until(isWaiting);
  await postgres.stop();
  await postgres.start();
  front.ignore = () => false;
  front.disconnect();
  await finish(ids);
});

/** The relay's limit of 30 s for the database passes in 1 s. */
function shortenDatabaseLimit(t) {
  const { setTimeout } = globalThis;
  globalThis.setTimeout = (callback, ms, ...rest) => setTimeout(callback, ms === 30_000 ? 1000 : ms, ...rest);
  defer(t, () => Object.assign(globalThis, { setTimeout }));
}

test('the relay leaves a database connection that goes silent, and the database frees the rows that it has locked', async (t) => {
  shortenDatabaseLimit(t);
  const database = await link(t, postgres.url);
  let orphan;
  database.down = (bytes, sink) => {
    if (orphan || !bytes.includes('SELECT 2')) return sink.write(bytes);
    orphan = sink; // the response to the lock is lost
  };
  database.keepsFarSide = true;
  const relayPool = new pg.Pool({ host: '127.0.0.1', port: database.port, user: 'test', database: 'postgres' }).on('error', () => {});
  const { front, errors, record, commit, start } = await shop(t, { timeout: '2s' }, relayPool);
  const ids = await commit(record.spec(), record.spec());
  await start();
  await finish(ids);
  assert.ok(orphan.destroyed);
  assert.match(errors.join(), /cannot relay the table .* no response from the database/);
  assert.deepEqual([idsOf(front.served.find(isBatch)), await storedIds(record.taskType)], [ids, ids]);
});

test('the relay does not wait for a database connection forever, and returns one that comes late', async (t) => {
  shortenDatabaseLimit(t);
  let deliver;
  const late = new Promise((resolve) => (deliver = resolve));
  let connects = 0;
  const { pool, record, commit, start } = await shop(t, {}, { connect: () => (connects++ ? pool.connect() : late) });
  const ids = await commit(record.spec());
  await start();
  await finish(ids);
  await new Promise((release) => deliver({ release }));
});

test('a worker that stops while the node hangs frees its connection, and one that starts later relays the row', async (t) => {
  const { front, errors, pool, record, commit, start } = await shop(t, { timeout: '1h' });
  const isWaiting = hangBatches(front);
  const ids = await commit(record.spec());
  const worker = await start();
  await until(isWaiting);
  await worker.stop();
  await until(() => pool.idleCount === pool.totalCount && !pool.listenerCount('error'));
  assert.deepEqual([await rows(), errors], [ids, []]);

  const late = new App({ url: node.url });
  late.task(record.taskType, () => {});
  const running = new Worker(late, PATIENT_WORKER);
  defer(t, () => running.stop());
  await running.start();
  new Outbox(late, pool);
  await finish(ids);
});

test('arguments that would lose the task are refused', async (t) => {
  const { app, pool, outbox, record, commit } = await shop(t);
  const spec = record.spec();
  assert.throws(() => new Outbox(pool, app), /app is \[BoundPool\]; write new Outbox\(app, pool\)/);
  assert.throws(() => new Outbox(app, postgres.url), /pool is a string; give a Pool/);
  assert.throws(() => new Outbox(app, new pg.Client()), /pool is \[Client\]; give a Pool/);
  await assert.rejects(outbox.submit(pool, spec), /query is \[BoundPool\]; give a function/);
  await assert.rejects(outbox.submit(CompiledQuery.raw, spec), /query has returned \[Object\]; it must run the statement/);
  await assert.rejects(commit(record), /spec is \[Object\]; use task.spec/);
  await assert.rejects(commit(record.spec({ note: 'x'.repeat(2 ** 20) })), /\/payload: expected at most 1048576 bytes/);
  await assert.rejects(commit(record.spec({}, { id: 'order-7' })), /\/id: expected a UUID .* got 'order-7'/);
  await assert.rejects(commit(record.spec({}, { withSignal: { name: 'add' } })), /\/signal: needs a unique_key/);
  assert.deepEqual(await rows(), []);
});
