// The rule of durable steps, checked on generated handlers: a replay sees what the first run saw, and an effect that may
// have happened is undone. `SEEDS=FIRST-LAST` chooses the programs.

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { App, ConflictError, Worker } from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';
import { generate, interpret, Ledger, Random, withRename, withShuffledLoop } from './programs.mjs';
import { collect, defer, lenientProxy, PATIENT_WORKER, serve, stepsProtocol, until } from './support.mjs';

const [firstSeed, lastSeed] = (process.env.SEEDS ?? '1-24').split('-').map(Number);
const range = (first, last = first) => Array.from({ length: last - first + 1 }, (_, index) => first + index);
const BUG_SEEDS = 200; // the search for a planted bug ends with its first find
const BUG_BATCH = 5;
const MAX_RETRIES = 4;
const PROGRAM_MS = 400_000; // all programs share one node, so each takes about as long as the whole suite
const POLL_SHARE = 5; // pauses grow with the node's latency, so that polls do not crowd out the programs

/** Each makes the library forget one thing, by changing its writes. `finds` is the violation that must result. */
const PLANTED_BUGS = {
  'a caught failure is not final': { finds: /^replay/, change: (write) => (write.final ? [] : [write]) },
  'an undo is stored only with a result': {
    finds: /^undo/,
    change: ({ in_doubt, ...write }) => (write.op === 'begin' ? [] : [in_doubt ? { ...write, undo: undefined } : write]),
  },
  'every wait takes the first signal': {
    finds: /^signal/,
    strict: false, // a strict task refuses the repeated signal before the ledger sees it
    change: (write) => [write.position ? { ...write, position: 1 } : write],
  },
  'a retry starts a failed child anew': {
    finds: /^repeat/,
    strict: false, // a strict task's child keeps its keys when its payload changes
    change: (write, id) => [write.task ? { ...write, task: { ...write.task, payload: { ...write.task.payload, id } } } : write],
  },
};

/** Forwards a worker's requests. It kills attempts in front of or behind a write: nothing of theirs arrives later. */
function unreliableLink(t, target, ledgerOf, change) {
  return serve(t, async (incoming, outgoing) => {
    let body = Buffer.concat(await collect(incoming).catch(() => [])).toString();
    const items = incoming.url.endsWith('/workers/steps') ? JSON.parse(body).attempts : [];
    const lost = items.map((item) => {
      const ledger = ledgerOf(item.id);
      const attempt = `${item.id}/${item.token}`;
      const wasDead = ledger?.dead.has(attempt);
      if (ledger && ledger.kills > 0 && ledger.random.oneIn(8) && ledger.kills--) ledger.dead.add(attempt);
      const isDead = ledger?.dead.has(attempt);
      item.steps &&= item.steps.flatMap((write) => change(write, item.id));
      if (wasDead || (isDead && ledger.random.oneIn(2)) || item.steps?.length === 0) {
        Object.assign(item, { steps: undefined, after: 1_000_000 });
      }
      return isDead;
    });
    if (items.length) body = JSON.stringify({ attempts: items });
    try {
      const response = await fetch(target + incoming.url, { method: incoming.method, body: body || undefined });
      const reply = await response.text();
      const killed = { steps: [], error: { code: 'conflict', message: 'killed' } };
      const attempts = lost.includes(true) && JSON.parse(reply).attempts.map((each, i) => (lost[i] ? killed : each));
      outgoing.writeHead(response.status).end(attempts ? JSON.stringify({ attempts }) : reply);
    } catch {
      outgoing.destroy();
    }
  });
}

/** Sends signals, and deploys or cancels at a random moment, until the task and its rollback end or `isOver()`. */
async function disturb(handle, ledger, sent, isOver) {
  const { random } = ledger;
  const ifRunning = (request) => request.then(() => true, (error) => assert.ok(error instanceof ConflictError, error));
  let latencyMs = 0;
  const ended = until(async () => {
    for (const [name, count] of ledger.demand) {
      const next = (sent.get(name) ?? 0) + 1;
      if (next <= count && random.oneIn(2) && (await ifRunning(handle.signal(name, next)))) sent.set(name, next);
    }
    ledger.deployed ||= random.oneIn(6);
    if (ledger.cancels > 0 && random.oneIn(4) && ledger.cancels--) await handle.cancel();
    await sleep(random.below(100) + POLL_SHARE * latencyMs);
    const askedAt = performance.now();
    const info = await handle.info();
    latencyMs = performance.now() - askedAt;
    if (info.waitsFor === 'signal:deployed' && !sent.has('deployed')) {
      ledger.name = 'new name';
      sent.set('deployed', await handle.signal('deployed'));
    }
    return (isOver() || info.held || (['completed', 'failed', 'cancelled'].includes(info.status) && info.rollback !== 'running')) && info;
  }, PROGRAM_MS);
  return ended.catch(async (cause) => {
    const { status, waitsFor, rollback, payload } = await handle.info();
    const steps = (await collect(handle.steps())).map((step) => `${step.name}: ${step.status}`);
    throw new Error(`seed ${payload.seed} is ${status}, waits for ${waitsFor}, has the rollback ${rollback} and ${steps}`, { cause });
  });
}

/** Starts workers. Returns the function that runs the programs of some seeds at once and returns their violations. */
async function explorer(t, node, prefix, { change = (write) => [write], strict = true, keepAlive = false, renames = false } = {}) {
  const ledgers = new Map();
  const owners = new Map();
  const link = await unreliableLink(t, strict ? node.url : (await lenientProxy(t, node.url)).url, (id) => owners.get(id), change);
  const app = new App({ url: link.url, timeout: '90s' });
  const program = app.task(`${prefix}.program`, { slots: 200, keepAlive }, (ctx, { seed, site, statements }) => {
    owners.set(ctx.id, ledgers.get(seed));
    return interpret(ctx, ledgers.get(seed), site, statements, (at, body) => program.spec({ seed, site: at, statements: body }));
  });
  // A handler that is kept alive has to catch up with the attempts of the other worker.
  for (const worker of range(1, keepAlive ? 2 : 1).map(() => new Worker(app, PATIENT_WORKER))) {
    defer(t, () => worker.stop({ now: true }));
    await worker.start();
  }
  const { client } = new App({ url: node.url, timeout: '90s' });

  async function play(seed, isOver) {
    const random = new Random(seed);
    const payload = { seed, site: '', statements: strict ? withShuffledLoop(random, generate(random)) : generate(random) };
    if (renames) payload.statements = withRename(random, payload.statements);
    const ledger = Object.assign(new Ledger(random), { strict, kills: random.below(4), cancels: Number(random.oneIn(3) && !renames) });
    ledgers.set(seed, ledger);
    const options = { maxAttempts: renames ? 100 : random.pick([1, 20]), retry: { base: '10ms' } };
    let handle = await client.submit(program.taskType, payload, options);
    const sent = new Map();
    for (let retries = 0; ; retries++) {
      const { status, held, rollback, error } = await disturb(handle, ledger, sent, isOver);
      if (ledger.name === 'new name') {
        ledger.expect(held && /might repeat an effect.*'old name/.test(error.message), `rename: the task is ${status} with ${error?.message}`);
        ledger.name = 'old name';
        if (held && (await handle.retry())) continue;
      }
      if (status === 'completed' || isOver()) break;
      ledger.expect(rollback !== 'failed', 'undo: the rollback failed');
      ledger.expect(!ledger.owed.size, `undo: ${[...ledger.owed.values()]} remain after a rollback that is ${rollback}`);
      ledger.expect(status === 'cancelled' || /Declined|outage|stale|cancelled|dead/.test(error.message), `error: ${error?.message}`);
      if (retries === MAX_RETRIES || ledger.violations.length) break;
      if (ledger.undos) ledger.startOver();
      handle = await handle.retry().catch((refusal) => {
        assert.ok(strict && /were not undone/.test(refusal.message), refusal);
        return handle.retry({ force: true });
      });
    }
    return ledger.violations.map((violation) => `${violation} (seed ${seed})`);
  }

  return async (seeds) => {
    const isOver = () => seeds.some((seed) => ledgers.get(seed)?.violations.length);
    return (await Promise.all(seeds.map((seed) => play(seed, isOver)))).flat();
  };
}

describe('generated handlers', { concurrency: true }, () => {
  let node;
  before(async () => {
    node = await LocalNode.start({ args: ['--workers-lease', '60s'] });
    await stepsProtocol(node);
  });
  after(() => node.stop());

  test('keep the rule through suspensions, kills, cancels, retries and deploys', async (t) => {
    const explore = await explorer(t, node, 'sound');
    assert.deepEqual(await explore(range(firstSeed, lastSeed)), []);
  });

  test('repeat no effect after a rename', async (t) => {
    const explore = await explorer(t, node, 'renamed', { renames: true });
    assert.deepEqual(await explore(range(firstSeed, lastSeed).filter((seed) => seed % 2)), []);
  });

  // Each gets a third of the seeds.
  for (const [index, [name, options]] of [
    ['as lenient tasks', { strict: false }],
    ['while two workers keep them alive', { keepAlive: true }],
    ['as lenient tasks, while two workers keep them alive', { strict: false, keepAlive: true }],
  ].entries()) {
    test(`keep the rule ${name}`, async (t) => {
      const explore = await explorer(t, node, `mode-${index}`, options);
      assert.deepEqual(await explore(range(firstSeed, lastSeed).filter((seed) => seed % 3 === index)), []);
    });
  }

  for (const [index, [name, bug]] of Object.entries(PLANTED_BUGS).entries()) {
    test(`reveal a planted bug: ${name}`, async (t) => {
      const explore = await explorer(t, node, `bug-${index}`, { change: bug.change, strict: bug.strict });
      const violations = [];
      const isFound = () => violations.some((violation) => bug.finds.test(violation));
      for (let seed = 1; seed <= BUG_SEEDS && !isFound(); seed += BUG_BATCH) {
        violations.push(...(await explore(range(seed, seed + BUG_BATCH - 1))));
      }
      assert.ok(isFound(), `it found only: ${violations}`);
      t.diagnostic(violations.find((violation) => bug.finds.test(violation)));
    });
  }
});
