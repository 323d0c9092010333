// load.mjs SYSTEM URL SCALE SERVER-PID LOAD: the producer and the worker of one Node.js system. Prints its measurements as JSON.

import { setTimeout as sleep } from 'node:timers/promises';
import { contextSwitches, cpuMicroseconds } from './measure.mjs';
import { documents, smallPayloads, sometimesFailing } from './payloads.mjs';
import { CONCURRENCY_LIMIT, SYSTEMS } from './systems.mjs';

const [name, url, scale, serverPid, load] = process.argv.slice(2);
const IN_FLIGHT = 16;
const BULK = 500;
const PREFETCH_ROWS = [
  [1, 16, 4000], // slots, prefetch and tasks
  [16, 64, 10_000],
];
const WARM_UP = 0.5; // the share of a row's tasks that is not timed: a new worker's code is not compiled yet
const DELAY_MS = 100;
const TENANTS = 1000;

// The numbers are those of the tasks: submitted singly, in bulk, and for the worker with one slot.
const SIZES = {
  '300b': { payload: smallPayloads(), singles: 12_800, bulk: 24_000, serial: 2000 },
  '2kb': { payload: documents(25, 1), result: documents(25, 2), singles: 6400, bulk: 10_000, serial: 1200 },
  '32kb': { payload: documents(400, 1), result: documents(400, 2), singles: 1120, bulk: 1500, serial: 400 },
};
const OPTION_TASKS = 6400;

const system = await SYSTEMS[name](url);
const size = SIZES[load] ?? SIZES['300b'];
const rows = {};
let submitted = 0;

const times = (count, action) => Array.from({ length: count }, action);
const scaled = (count, multiple = 1) => Math.ceil((count * scale) / multiple) * multiple;
const rateSince = (start, count) => (count / (performance.now() - start)) * 1000;

async function allCompleted() {
  while ((await system.completed()) < submitted) await sleep(1);
}

async function submitSingly(count, options, payload = size.payload) {
  const start = performance.now();
  const lane = async () => {
    for (let i = 0; i < count / IN_FLIGHT; i++) await system.add(payload(), options);
  };
  await Promise.all(times(IN_FLIGHT, lane));
  submitted += count;
  return rateSince(start, count);
}

async function submitInBulk(count, options) {
  const start = performance.now();
  for (let left = count; left > 0; left -= BULK) await system.bulk(times(Math.min(left, BULK), size.payload), options);
  submitted += count;
  return rateSince(start, count);
}

/** Runs `count` tasks, which are queued or which `produce` submits, and times them after the warm-up. */
async function drain(count, slots, { produce, prefetch } = {}) {
  const warmUp = Math.ceil(count * WARM_UP);
  let succeeded = 0;
  let start;
  let onLast;
  const last = new Promise((resolve) => {
    onLast = resolve;
  });
  const handler = (payload, isFirstAttempt) => {
    if (payload.fail && isFirstAttempt) throw new Error('the first attempt fails');
    if (++succeeded === warmUp) start = performance.now();
    if (succeeded === count) onLast();
    return size.result?.();
  };
  const stop = await system.work(slots, handler, prefetch);
  await Promise.all([produce?.(), last]);
  await allCompleted();
  const rate = rateSince(start, count - warmUp);
  await stop();
  if (succeeded !== count) throw new Error(`the handlers of ${count} tasks succeeded ${succeeded} times`);
  return rate;
}

const endToEnd = (count, options, payload) => drain(count, 200, { produce: () => submitSingly(count, options, payload) });

async function medianStartLatency(count) {
  const latencies = [];
  let onStart;
  const stop = await system.work(IN_FLIGHT, () => onStart(performance.now()));
  for (let i = 0; i < count; i++) {
    await sleep(10);
    const started = new Promise((resolve) => {
      onStart = resolve;
    });
    const submittedAt = performance.now();
    await system.add(size.payload());
    latencies.push((await started) - submittedAt);
  }
  submitted += count;
  await allCompleted();
  await stop();
  return latencies.sort((a, b) => a - b)[count >> 1] * 1000;
}

async function measureSize() {
  const [singles, bulk, serial] = [scaled(size.singles, IN_FLIGHT), scaled(size.bulk), scaled(size.serial)];
  await submitSingly(scaled(size.singles * WARM_UP, IN_FLIGHT));
  rows['submit, 16 in flight (tasks/s)'] = await submitSingly(scaled(size.singles * (1 - WARM_UP), IN_FLIGHT));
  rows['drain, 16 slots (tasks/s)'] = await drain(submitted, 16);
  rows['bulk submit, 500 at once (tasks/s)'] = await submitInBulk(bulk);
  rows['drain, 200 slots (tasks/s)'] = await drain(bulk, 200);
  await submitInBulk(serial);
  const switchesBefore = contextSwitches(serverPid);
  rows['drain, 1 slot (tasks/s)'] = await drain(serial, 1);
  if (load === '300b') rows['server context switches per task, 1 slot'] = (contextSwitches(serverPid) - switchesBefore) / serial;
  rows['end to end, 200 slots (tasks/s)'] = await endToEnd(singles);
  if (load === '300b') rows['submit to start, median (us)'] = await medianStartLatency(scaled(100));
}

async function measurePrefetch() {
  for (const [slots, prefetch, count] of PREFETCH_ROWS) {
    await submitInBulk(scaled(count));
    rows[`drain, ${slots === 1 ? '1 slot' : `${slots} slots`}, prefetch ${prefetch} (tasks/s)`] = await drain(scaled(count), slots, { prefetch });
  }
}

async function measureOptions() {
  const count = scaled(OPTION_TASKS, IN_FLIGHT);
  rows[`delayed by ${DELAY_MS} ms (tasks/s)`] = await endToEnd(count, { delayMs: DELAY_MS });
  rows['a tenth fails once (tasks/s)'] = await endToEnd(count, { attempts: 2 }, sometimesFailing());
  await system.limitAll?.();
  rows[`concurrency limit of ${CONCURRENCY_LIMIT} (tasks/s)`] = await endToEnd(count, { limited: true });
}

async function measureTenants() {
  const count = scaled(OPTION_TASKS, IN_FLIGHT);
  let next = 0;
  const tenant = () => `tenant-${next++ % TENANTS}`;
  for (const [label, options] of [['plain', undefined], ['1,000 tenants', { tenant }]]) {
    rows[`end to end, ${label} (tasks/s)`] = await endToEnd(count, options);
    await submitInBulk(count, options);
    rows[`drain, ${label} (tasks/s)`] = await drain(count, 200);
  }
}

const serverCpuBefore = cpuMicroseconds(serverPid);
const cpuBefore = process.cpuUsage();
await (load === 'options' ? measureOptions() : measureSize());
const { user, system: kernel } = process.cpuUsage(cpuBefore);
const totals = { tasks: submitted, cpuSeconds: (user + kernel) / 1e6, serverCpuUs: cpuMicroseconds(serverPid) - serverCpuBefore };
// These come after the totals, so that the CPU rows compare the same work.
if (load === '300b' && system.canPrefetch) await measurePrefetch();
if (load === 'options' && system.hasTenants) await measureTenants();
console.log(JSON.stringify({ rows, ...totals }));
process.exit(); // the peers' connections stay open
