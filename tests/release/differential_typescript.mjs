// Runs the programs of `typescript_handlers.mjs` on each library alone, and with another library after each suspension.
// Every run must equal the one on the program's first release. `differential_typescript.sh` prepares the libraries.

import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { after, before, test } from 'node:test';
import { Client } from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';
import { PATIENT_NODE, stepsProtocol, until } from './support.mjs';
import { programs } from './typescript_handlers.mjs';

const releases = process.argv.slice(2);
const libraries = [...releases, 'tree'];
const firstRelease = (name) => programs[name].since ?? releases[0];

/** What the processes have reported, by `PLAN.PROGRAM`. */
const runs = new Map();
const processes = new Map();
let node;
let client;

/** Returns the function that sends a command to the new process. */
function startProcess(library) {
  const child = fork(new URL(`../${library}/typescript_worker.mjs`, import.meta.url), [node.url], { stdio: ['ignore', 2, 2, 'ipc'] });
  let pending;
  child.on('exit', (code) => pending?.reject(new Error(`the process of ${library} exited with ${code}`)));
  child.on('message', ({ kind, plan, name, text, value }) => {
    const run = runs.get(`${plan}.${name}`);
    if (kind === 'reply') pending.resolve(value);
    else if (kind === 'effect') run.effects.push(text);
    else if (kind === 'seen') run.seen.add(text);
    else run.claimed = true;
  });
  const send = (...command) =>
    new Promise((resolve, reject) => {
      pending = { resolve, reject };
      child.send(command);
    });
  return { send, stop: () => child.kill() };
}

before(async () => {
  node = await LocalNode.start({ args: PATIENT_NODE });
  await stepsProtocol(node);
  client = new Client({ url: node.url, timeout: '90s' });
  for (const library of libraries) processes.set(library, startProcess(library));
});

after(async () => {
  for (const each of processes.values()) each.stop();
  await node.stop();
});

/** Sends the signal for which the task waits. Returns whether the task and its rollback have ended. */
async function advance(run) {
  if (run.outcome) return true;
  const { status, waitsFor, rollback, result, error, payload, attempt } = await client.handle(run.id).info();
  const signal = /^signal:(.*)/.exec(waitsFor ?? '')?.[1];
  if (signal) await client.handle(run.id).signal(signal, { signal }, { messageId: String(attempt) });
  if (!['completed', 'failed', 'cancelled'].includes(status) || rollback === 'running') return false;
  run.outcome = { status, rollback, result, payload, error: error?.message };
  return true;
}

/** The library `first` runs the first attempt, and then the libraries in `later` take turns, one attempt each. */
async function execute({ plan, first, later }, names) {
  const { send } = processes.get(first);
  const all = (await send('submit', plan, names)).map((id) => ({ id, effects: [], seen: new Set() }));
  for (const [index, name] of names.entries()) runs.set(`${plan}.${name}`, all[index]);
  const isAtRest = async () => (await Promise.all(all.map((run) => run.claimed || advance(run)))).every(Boolean);
  if (plan === first) await send('serve', plan, names).then(() => until(isAtRest));
  for (let round = 0; !all.every(({ outcome }) => outcome); round++) {
    assert.ok(round < 30, 'the tasks do not end');
    const worker = processes.get(round ? later[(round - 1) % later.length] : first);
    await worker.send('beginRound', plan, names);
    await until(isAtRest);
    await worker.send('endRound');
    for (const run of all) run.claimed = false;
  }
}

function observed(plan, name) {
  const { outcome, effects, seen } = runs.get(`${plan}.${name}`);
  return { ...outcome, effects, seen: [...seen].sort() };
}

/** A library that runs alone keeps one worker throughout. */
const plans = [
  ...libraries.map((library) => ({ plan: library, first: library, later: [library] })),
  ...releases.flatMap((release) => [
    { plan: `${release}-then-tree`, first: release, later: ['tree'] },
    { plan: `${release}-and-tree`, first: release, later: ['tree', release] },
    { plan: `tree-and-${release}`, first: 'tree', later: [release, 'tree'] },
  ]),
];
for (const { plan, first, later } of plans) {
  test(plan, async (t) => {
    const isRunnable = (name) => [first, ...later].every((library) => libraries.indexOf(library) >= libraries.indexOf(firstRelease(name)));
    const names = Object.keys(programs).filter((name) => isRunnable(name) && !programs[name].except?.includes(plan));
    await execute({ plan, first, later }, names);
    for (const name of names) {
      const [actual, expected] = [observed(plan, name), observed(firstRelease(name), name)];
      if (plan === firstRelease(name)) {
        const status = programs[name].fails ? 'failed' : 'completed';
        await t.test(`${name} has ${status}`, () => assert.equal(actual.status, status, actual.error));
      } else if (first === programs[name].brokenIn && later.includes(first)) {
        await t.test(`${name} shows the known fault of ${first}`, () => assert.notDeepEqual(actual, expected));
      } else {
        await t.test(`${name} runs as on ${firstRelease(name)}`, () => assert.deepEqual(actual, expected));
      }
    }
  });
}
