import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { Client, ConflictError } from '@overwatch/client';
import { deploy } from './deployment.mjs';
import { collect, until } from './support.mjs';

const ORDERS = 1000;
const SETTLED_BEFORE_FAULT = [0, 0, 150, 450]; // shipments and refunds, for each wave of orders
const LANGUAGES = ['python', 'typescript'];
const typesOf = (language) => [`order.${language}`, `pick.${language}`];

const lacksStock = (number) => number % 10 === 3; // a child fails
const lacksAddress = (number) => number % 10 === 7; // a step fails
const ships = (number) => !lacksStock(number) && !lacksAddress(number);
const phase = (name) => console.log(`${process.uptime().toFixed(1)} == ${name}`);
const ledger = () => readFileSync('ledger', 'utf8').split('\n').slice(0, -1).map((line) => JSON.parse(line));

/** Once an attempt has got a step's result, no later attempt runs the step or gets another result. */
function assertStoredStepsRanOnce(entries) {
  const stored = new Map();
  for (const entry of entries.filter(({ what }) => what === 'stored')) {
    const first = stored.get(entry.key) ?? entry;
    assert.equal(entry.receipt, first.receipt, `${entry.key} had two results`);
    stored.set(entry.key, first);
  }
  const runs = new Set();
  for (const { key, attempt } of entries.filter(({ what }) => what === 'charge' || what === 'ship')) {
    assert.ok(attempt <= stored.get(key).attempt, `${key} ran again in attempt ${attempt}`);
    assert.ok(!runs.has(`${key} ${attempt}`), `${key} ran twice in attempt ${attempt}`);
    runs.add(`${key} ${attempt}`);
  }
}

/** The bank and the carrier ignore a request whose key they have seen. Returns the number of ignored ones. */
function assertLedgerBalances(entries) {
  const requests = entries.filter(({ what }) => what !== 'stored');
  const accepted = new Map(requests.map((entry) => [`${entry.what} ${entry.key}`, entry]));
  const accounts = Array.from({ length: ORDERS }, () => []);
  for (const { number, what, cents } of accepted.values()) accounts[number].push([what, cents]);
  for (const [number, account] of accounts.entries()) {
    const second = ships(number) ? ['ship', 0] : ['refund', -100 - number];
    assert.deepEqual(account, [['charge', 100 + number], second], `order ${number} has ${account}`);
  }
  return requests.length - accepted.size;
}

test('a thousand orders balance while workers and leaders are killed', async (t) => {
  writeFileSync('ledger', '');
  const taskTypes = LANGUAGES.flatMap(typesOf);
  // On a loaded machine the short lease also ends attempts of living workers, which must be harmless.
  const settings = { 'tasks-task-types': taskTypes, 'workers-lease': '5s', 'tasks-max-lost': 100, 'cluster-partitions': 2 };
  const cluster = await deploy(t, Object.entries(settings).flatMap(([name, value]) => [`--${name}`, String(value)]));
  const client = new Client({ url: cluster.url, timeout: '90s' });
  const { secret } = await client.request('POST', '/access/keys', { name: 'worker', role: 'worker' });
  const startWorkers = () =>
    LANGUAGES.map((language) => cluster.startWorker(language, typesOf(language), { OVERWATCH_KEY: secret }, 'orders'));
  let workers = startWorkers();

  async function killWorkers() {
    phase('kill the workers');
    await Promise.all(workers.map((worker) => worker.stop('SIGKILL')));
    workers = startWorkers();
  }

  /** Returns the function that kills the leader, so that no request delays the kill. */
  async function leaderKiller(partition) {
    const leader = await until(async () => (await client.request('GET', '/cluster')).partitions[partition].leader);
    return async () => {
      phase(`kill node ${leader}, the leader of partition ${partition}`);
      await cluster.killNode(leader);
      await cluster.startNode(leader);
    };
  }

  const sendWebhook = (handle, number) =>
    handle.signal('webhook', { address: lacksAddress(number) ? null : `street ${number}` }).catch((error) => {
      if (!(error instanceof ConflictError && lacksStock(number))) throw error;
    });

  // A wave gets its webhooks while the next one is submitted. Early faults hit charges, later ones shipments and refunds.
  const orders = [];
  const webhooks = [];
  const sendWebhooks = () => {
    while (webhooks.length < orders.length) webhooks.push(sendWebhook(orders[webhooks.length], webhooks.length));
  };
  for (const [wave, settled] of SETTLED_BEFORE_FAULT.entries()) {
    const fault = wave % 2 ? killWorkers : await leaderKiller(wave / 2);
    const first = orders.length;
    sendWebhooks();
    const submits = Array.from({ length: ORDERS / SETTLED_BEFORE_FAULT.length }, (_, index) => {
      const number = first + index;
      return client.submit(`order.${LANGUAGES[Math.floor(number / 10) % 2]}`, { number });
    });
    await until(() => ledger().some(({ what, number }) => what === 'charge' && number >= first));
    await until(() => ledger().filter(({ what }) => what === 'ship' || what === 'refund').length >= settled);
    await fault();
    orders.push(...(await Promise.all(submits)));
  }
  sendWebhooks();
  await Promise.all(webhooks);

  phase('wait for the orders');
  const check = async (order, number) => {
    if (!ships(number)) return assert.equal(await order.waitForRollback({ timeout: '200s' }), 'done', `order ${number}`);
    assert.deepEqual(await order.result({ timeout: '200s' }), { address: `street ${number}`, items: [0, 1] });
  };
  await Promise.all(orders.map(check));
  const picks = await collect(client.listTasks({ taskType: LANGUAGES.map((language) => `pick.${language}`) }));
  assert.equal(picks.length, 2 * ORDERS, 'no child is submitted twice');
  const entries = ledger();
  assertStoredStepsRanOnce(entries);
  const ignored = assertLedgerBalances(entries);
  phase(`the ledger balances; it ignored ${ignored} repeated requests`);
});
