// When a task ends, every effect, cleanup and signal that it still owes is settled, or is listed on the task. This is checked
// on generated handlers, each of which is ended in every way at every point. `SEEDS=FIRST-LAST` chooses the handlers.

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { App, NonRetryableError, Worker } from '@overwatch/client';
import { LocalNode, runTask } from '@overwatch/client/testing';
import { Random } from './programs.mjs';
import { aborted, PATIENT_NODE, PATIENT_WORKER, stepsProtocol, until } from './support.mjs';

const [FIRST_SEED, LAST_SEED] = (process.env.SEEDS ?? '1-4').split('-').map(Number);
const STATEMENTS = 6;
const MESSAGES = 7;

/** The last part of a handler, what the test does once the task is there, and the status that results. */
const WAYS = {
  return: { status: 'completed', inMemory: true, end: () => undefined },
  continue: { status: 'completed', inMemory: true, end: (ctx) => ctx.continueAsNew({ ...ctx.payload, isOver: true }) },
  throw: { status: 'failed', inMemory: true, end: () => Promise.reject(new NonRetryableError('no')) },
  'failed child': { status: 'failed', inMemory: true, end: (ctx) => ctx.call('last', failing.spec()) },
  'cancel while waiting': { status: 'cancelled', end: (ctx) => ctx.waitForSignal('never'), isThere: (x) => x.waitsFor === 'signal:never' },
  'cancel while running': {
    status: 'cancelled',
    end: (ctx, world) => ctx.step('last', ({ signal }) => world.block(signal), { undoByKey: () => undefined }),
    isThere: (_, world) => world.isBlocked,
  },
  'cancel while held': { status: 'cancelled', end: (ctx) => ctx.sleep('last', '1 month'), isThere: (x) => x.held },
  deadline: {
    status: 'failed',
    end: (ctx) => ctx.waitForSignal('never'),
    isThere: (x) => x.waitsFor === 'signal:never',
    act: (handle) => app.client.request('PATCH', `/tasks/${handle.id}`, { deadline: '+300ms' }),
  },
};

function generate(random, depth) {
  const child = () => ({ kind: 'child', undoWithParent: !random.oneIn(3), body: generate(random, depth + 1) });
  const kinds = ['step', 'defer', ...(depth === 0 ? ['signal', 'lost race', 'publish', 'sleep', 'child'] : []), ...(depth < 2 ? ['child'] : [])];
  return Array.from({ length: depth === 0 ? STATEMENTS : 2 }, () => {
    const kind = random.pick(kinds);
    return kind === 'child' ? child() : { kind };
  });
}

/** What one task and its descendants have done. A site is the path of a statement, such as `/2/0`. */
class World {
  /** The sites of the effects and defers, in their order. */
  done = [];
  /** The sites of the undos and defers that have run, in their order. */
  reverted = [];
  defers = new Set();
  /** By site: the children without `undoWithParent`, with the id of their parent. */
  standing = new Map();
  received = new Set();
  hooks = 0;
  published = {};
  isBlocked = false;

  async block(signal) {
    this.isBlocked = true;
    await aborted(signal);
    signal.throwIfAborted();
  }
}

const worlds = [];

const STATEMENT_RUNNERS = {
  step: (ctx, world, site) => ctx.step(site, () => world.done.push(site), { undo: () => world.reverted.push(site) }),
  async defer(ctx, world, site) {
    await ctx.defer(site, () => world.reverted.push(site));
    if (!world.defers.has(site)) world.done.push(site);
    world.defers.add(site);
  },
  async signal(ctx, world) {
    world.received.add(await ctx.waitForSignal('message'));
  },
  // The node completes the wait, but the handler does not receive its signal.
  async 'lost race'(ctx, _world, site) {
    await Promise.race([ctx.waitForSignal(`late ${site}`), ctx.sleep(site, '0s')]);
    await ctx.step(`send ${site}`, () => (ctx.payload.inMemory ? undefined : app.client.handle(ctx.id).signal(`late ${site}`)));
  },
  async publish(ctx, world, site) {
    await ctx.publish('site', site);
    if (site > (world.published.site ?? '')) world.published.site = site;
  },
  sleep: (ctx, _world, site) => ctx.sleep(site, '20ms'),
  child(ctx, world, site, { body, undoWithParent }) {
    if (!undoWithParent) world.standing.set(site, ctx.id);
    return ctx.call(site, part.spec({ world: ctx.payload.world, body, site }), { undoWithParent });
  },
};

async function interpret(ctx, { world, body, site = '' }) {
  for (const [index, statement] of body.entries()) {
    await STATEMENT_RUNNERS[statement.kind](ctx, worlds[world], `${site}/${index}`, statement);
  }
}

const app = new App();
const part = app.task('part', interpret);
const failing = app.task('failing', () => Promise.reject(new NonRetryableError('no')));
const rollback = (ctx) => worlds[ctx.payload.world].hooks++;
const root = app.task('root', { rollback, onExhausted: 'hold' }, async (ctx, payload) => {
  if (payload.isOver) return;
  await ctx.waitForSignal('start');
  await interpret(ctx, payload);
  await WAYS[payload.way].end(ctx, worlds[payload.world]);
});

/** `listOf` returns the field `unsettled` of a task, or nothing if that cannot be read. */
async function check(world, { body, way, inMemory }, unsettled, listOf) {
  const isCompleted = WAYS[way].status === 'completed';
  const isBelow = (site, child) => site.startsWith(`${child}/`);
  const effects = world.done.filter((site) => !world.defers.has(site));
  const isStanding = (site) => isCompleted || [...world.standing.keys()].some((child) => isBelow(site, child));
  assert.equal(new Set(world.done).size, world.done.length, 'an effect was repeated');
  assert.deepEqual(world.reverted.filter((site) => world.defers.has(site)).sort(), [...world.defers].sort(), 'each defer runs once');
  // The defers of a child have run at its own end.
  const isLeft = (site) => !world.defers.has(site) || site.lastIndexOf('/') === 0;
  const owed = world.done.filter((site) => isLeft(site) && (world.defers.has(site) || !isStanding(site)));
  assert.deepEqual(world.reverted.filter(isLeft), owed.reverse(), 'undos and defers run newest first');
  assert.equal(world.hooks, isCompleted ? 0 : 1, 'the hook runs after a failure or a cancel');

  const isListed = ([site]) => !isStanding(site) && effects.some((effect) => isBelow(effect, site));
  const children = [...world.standing].filter(isListed);
  for (const [site, parent] of children.filter(([child]) => child.lastIndexOf('/') > 0)) {
    const list = await listOf(parent);
    if (list) assert.ok(list.some(({ kind, name }) => kind === 'child' && name === site), `${site} stands, but is not listed`);
  }
  const late = inMemory ? [] : body.flatMap(({ kind }, index) => (kind === 'lost race' ? [`signal late /${index} 1`] : []));
  const own = children.filter(([site]) => site.lastIndexOf('/') === 0).map(([site]) => `child ${site} 1`);
  const entries = unsettled.map(({ kind, name, count }) => `${kind} ${name} ${count}`);
  // A child that was undone may be listed for the children that it has left standing.
  const hasStandingChild = (entry) => children.some(([site]) => entry.startsWith('child') && isBelow(site, entry.split(' ')[1]));
  const expected = [...own, ...late, `signal message ${MESSAGES - world.received.size}`];
  assert.deepEqual(entries.filter((entry) => !hasStandingChild(entry)).sort(), expected.sort());
}

async function onNode(payload) {
  const world = new World();
  const { status, isThere, act = (handle) => handle.cancel() } = WAYS[payload.way];
  const handle = await root.submit({ ...payload, world: worlds.push(world) - 1 });
  await Promise.all(Array.from({ length: MESSAGES }, (_, index) => handle.signal('message', index)));
  await handle.signal('start');
  if (isThere) {
    await until(async () => isThere(await handle.info(), world));
    await act(handle);
  }
  await handle.waitForRollback({ timeout: '120s' });
  const task = await handle.info();
  assert.equal(task.status, status);
  assert.deepEqual(await handle.publishedValues(), world.published);
  await check(world, payload, task.unsettled, async (id) => (await part.handle(id).info()).unsettled);
}

async function inMemory(program) {
  const world = new World();
  const payload = { ...program, inMemory: true, world: worlds.push(world) - 1 };
  const signals = [...Array.from({ length: MESSAGES }, (_, index) => ['message', index]), ['start', null]];
  const published = {};
  let unsettled = [];
  const onPublish = (name, value) => Object.assign(published, { [name]: value });
  const onUnsettled = (list) => {
    unsettled = list;
  };
  const running = runTask(app, root.spec(payload), { signals, onPublish, onUnsettled, allowUnsettled: true });
  await (WAYS[payload.way].status === 'completed' ? running : assert.rejects(running, /no/));
  assert.deepEqual(published, world.published);
  await check(world, payload, unsettled, () => undefined);
}

let node;
let worker;
before(async () => {
  node = await LocalNode.start({ args: PATIENT_NODE });
  await stepsProtocol(node);
  app.configure({ url: node.url, timeout: '90s' });
  worker = new Worker(app, { ...PATIENT_WORKER, slots: 50 });
  await worker.start();
});
after(async () => {
  await worker.stop({ now: true });
  await node.stop();
});

for (let seed = FIRST_SEED; seed <= LAST_SEED; seed++) {
  const statements = generate(new Random(seed), 0);
  const points = Array.from({ length: STATEMENTS + 1 }, (_, point) => statements.slice(0, point));
  const programs = points.flatMap((body) => Object.keys(WAYS).map((way) => ({ body, way })));
  const checkAll = async (run, chosen) => {
    const failures = await Promise.all(chosen.map((program) => run(program).catch((error) => `${JSON.stringify(program)}: ${error.message}`)));
    assert.equal(failures.find(Boolean), undefined);
  };
  test(`seed ${seed} on a node`, () => checkAll(onNode, programs));
  test(`seed ${seed} in runTask`, () => checkAll(inMemory, programs.filter(({ way }) => WAYS[way].inMemory)));
}
