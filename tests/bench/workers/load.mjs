// load.mjs SYSTEM URL SECONDS SERVER-PID ROW: the producer and the worker of one Node.js system, for one row.
// Prints its measurements as JSON.

import { setTimeout as sleep } from 'node:timers/promises';
import { allocations, logEntries, wakeUps } from './counts.mjs';
import { cpuMicroseconds, median } from './measure.mjs';
import { documents, smallPayloads, sometimesFailing } from './payloads.mjs';
import { ROWS } from './rows.mjs';
import { SYSTEMS } from './systems.mjs';

const [name, url, secondsText, serverPid, rowName] = process.argv.slice(2);
const IN_FLIGHT = 16;
const BULK = 500;
const END_TO_END_SLOTS = 200;

const seconds = Number(secondsText);
const warmUpSeconds = seconds / 2; // by default long enough for the JIT compiler, and for deletion to begin
const row = ROWS[rowName];
const system = await SYSTEMS[name](url);
const payload = row.objects ? documents(row.objects, 1) : (row.fails ? sometimesFailing : smallPayloads)();
const result = row.hasResult ? documents(row.objects, 2) : () => undefined;
let nextTenant = 0;
const options = row.tenants ? { tenant: () => `tenant-${nextTenant++ % row.tenants}` } : row.options;
let submitted = 0;
let succeeded = 0;
let onSuccess = () => {};

const times = (count, action) => Array.from({ length: count }, action);

/** Reads everything but the log entries at once, so that the load need not wait for it. */
async function mark(tasks) {
  const { user, system: kernel } = process.cpuUsage();
  const totals = { serverCpu: cpuMicroseconds(serverPid), clientCpu: user + kernel, wakeUps: wakeUps(serverPid) };
  const ms = performance.now();
  if (name === 'typescript') Object.assign(totals, { allocations: allocations(), logEntries: await logEntries(url) });
  return { tasks, ms, totals };
}

async function between(...marks) {
  const [first, last] = await Promise.all(marks);
  const tasks = last.tasks - first.tasks;
  const perTask = Object.entries(last.totals).map(([figure, total]) => [figure, (total - first.totals[figure]) / tasks]);
  return { rate: (tasks / (last.ms - first.ms)) * 1000, ...Object.fromEntries(perTask) };
}

function handle(task, isFirstAttempt) {
  if (task.fail && isFirstAttempt) throw new Error('the first attempt fails');
  succeeded++;
  onSuccess();
  return result();
}

const successOf = (count) =>
  new Promise((resolve) => {
    onSuccess = () => succeeded >= count && resolve();
    onSuccess();
  });

async function lastOutcome() {
  await successOf(submitted);
  while ((await system.completed()) < submitted) await sleep(1);
  if (succeeded !== submitted) throw new Error(`the handlers of ${submitted} tasks succeeded ${succeeded} times`);
}

async function submitSingly(goesOn, resultOf) {
  const lane = async () => {
    while (goesOn()) {
      submitted++;
      const task = await system.add(payload(), options);
      if (resultOf) await resultOf(task);
    }
  };
  await Promise.all(times(row.callers ?? IN_FLIGHT, lane));
}

async function submitInBulk(goesOn) {
  while (goesOn()) {
    submitted += BULK;
    await system.bulk(times(BULK, payload), options);
  }
}

/** The time runs from the first call, so at least one task is submitted. */
function during(duration) {
  let end;
  return () => {
    end ??= performance.now() + duration * 1000;
    return performance.now() < end;
  };
}

function forTasks(count) {
  const end = submitted + count;
  return () => submitted < end;
}

/** The warm-up is a whole run of its own. Its rate sets the number of tasks that are timed. */
async function measureWholeRun(run) {
  const measure = async (goesOn) => {
    const first = mark(submitted);
    await run(goesOn);
    return between(first, mark(submitted));
  };
  const { rate } = await measure(during(warmUpSeconds));
  return measure(forTasks(rate * seconds));
}

async function fill(count) {
  for (let left = count; left > 0; left -= BULK) await system.bulk(times(Math.min(left, BULK), payload), options);
  submitted += count;
}

/** The worker does not pause after the warm-up, so the timed tasks run while as many others are deleted. */
async function drainQueue(warmUp, timed) {
  await fill(warmUp + timed);
  const warm = successOf(submitted - timed);
  const stop = await system.work(row.slots, handle, row.prefetch);
  await warm;
  const first = mark(succeeded);
  await lastOutcome();
  const measured = await between(first, mark(submitted));
  await stop();
  return measured;
}

const WORK = {
  submit: () => measureWholeRun(submitSingly),
  bulkSubmit: () => measureWholeRun(submitInBulk),

  async endToEnd() {
    if (options?.limited) await system.limitAll?.();
    await system.work(END_TO_END_SLOTS, handle);
    return measureWholeRun((goesOn) => submitSingly(goesOn).then(lastOutcome));
  },

  async waiting() {
    const resultOf = await system.results();
    await system.work(END_TO_END_SLOTS, handle);
    return measureWholeRun((goesOn) => submitSingly(goesOn, resultOf).then(lastOutcome));
  },

  async drain() {
    const least = 4 * row.slots + 50;
    let rate = 0;
    for (let count = least; rate === 0 || count < (rate * seconds) / 3; count *= 3) {
      ({ rate } = await drainQueue(row.slots, count));
    }
    return drainQueue(Math.ceil(rate * warmUpSeconds), Math.max(least, Math.ceil(rate * seconds)));
  },

  async latency() {
    await system.work(IN_FLIGHT, handle);
    const latencies = [];
    for (const goesOn = during(seconds); goesOn(); ) {
      await sleep(10);
      const submittedAt = performance.now();
      const started = successOf(++submitted).then(() => performance.now());
      await system.add(payload());
      latencies.push((await started) - submittedAt);
    }
    return { latency: median(latencies) * 1000 };
  },

  /** With long pauses it runs longer, to take as many samples as it was given seconds. */
  async submitLatency() {
    await submitSingly(during(warmUpSeconds / 5));
    const latencies = [];
    for (const goesOn = during(seconds); goesOn() || latencies.length < seconds; ) {
      await sleep(row.pauseMs);
      const began = performance.now();
      await system.add(payload());
      latencies.push(performance.now() - began);
    }
    return { submitLatency: median(latencies) * 1000 };
  },
};

await mark(0); // the first call loads modules
console.log(JSON.stringify(await WORK[row.work]()));
process.exit(); // the peers' connections stay open
