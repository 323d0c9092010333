// Generates handlers from a seed, and keeps the ledger against which their runs are checked.

import { setTimeout as sleep } from 'node:timers/promises';

export class Random {
  constructor(seed) {
    this.state = Math.imul(seed, 0x9e3779b1) | 1;
  }

  /** An integer from 0 to `count` - 1. */
  below(count) {
    this.state ^= this.state << 13;
    this.state ^= this.state >>> 17;
    this.state ^= this.state << 5;
    return (this.state >>> 8) % count;
  }

  oneIn(count) {
    return this.below(count) === 0;
  }

  pick(items) {
    return items[this.below(items.length)];
  }
}

class Declined extends Error {
  name = 'Declined';
}

/** Returns a list of statements. Steps share two names, so that only their numbering tells branches apart. */
export function generate(random, { depth = 2, undos = random.oneIn(2), isChild = false } = {}) {
  const nested = (options) => generate(random, { depth: depth - 1, undos, isChild, ...options });
  const step = () => ({ kind: 'step', name: random.pick(['load', 'pay']), undo: undos && !random.oneIn(3) });
  const leaves = [
    step,
    () => ({ ...step(), failures: 1 + random.below(2), maxAttempts: 1 + random.below(3) }),
    () => ({ kind: 'catch', tried: { ...step(), failures: 1 }, fallback: step() }),
    () => ({ kind: 'sleep' }),
    () => ({ kind: 'race', contenders: [step(), step()] }),
  ];
  const ofRoot = [
    () => ({ kind: 'loop', body: [{ kind: random.pick(['signal', 'first', 'raced signal']) }, step()] }),
    () => ({ kind: random.pick(['added', 'versioned']), previous: step() }),
    () => ({ kind: random.pick(['call', 'map']), body: [step(), { kind: 'outage' }, ...nested({ depth: 0, isChild: true })] }),
    () => ({ kind: 'outage' }),
  ];
  const composites = [
    () => ({ kind: 'all', branches: [nested(), nested()] }),
    () => ({ kind: 'each', body: nested() }),
    () => ({ kind: 'loop', body: nested({ depth: 0 }) }),
  ];
  const choices = [...leaves, ...(isChild ? [] : ofRoot), ...(depth > 0 ? composites : [])];
  return Array.from({ length: depth === 2 ? 4 : 2 }, () => random.pick(choices)());
}

/** Adds a loop whose order changes with every replay, which only a strict task supports. */
export function withShuffledLoop(random, statements) {
  const call = { kind: 'call', body: generate(random, { depth: 0, isChild: true }) };
  const body = [...generate(random, { depth: random.below(2), undos: true, isChild: true }), random.oneIn(2) ? call : { kind: 'sleep' }];
  const at = random.below(statements.length + 1);
  return [...statements.slice(0, at), { kind: 'shuffled', body }, ...statements.slice(at)];
}

/** Adds a call outside concurrent branches that a deploy renames, and a later wait for that deploy. */
export function withRename(random, statements) {
  const [at, pause] = [random.below(statements.length + 1), random.below(statements.length + 1)].sort((a, b) => a - b);
  const renamed = { kind: 'renamed', isChild: random.oneIn(3), hasItem: random.oneIn(2) };
  return [...statements.slice(0, at), renamed, ...statements.slice(at, pause), { kind: 'pause' }, ...statements.slice(pause)];
}

/** The outside world of one task and its children. A site is the path of a statement, with its loop counters. */
export class Ledger {
  violations = [];
  deployed = false;
  /** The name of the call that a deploy renames. */
  name = 'old name';
  /** The attempts whose worker has died, as `ID/TOKEN`. */
  dead = new Set();
  /** By signal name: how many the handler has asked for. */
  demand = new Map();
  /** The sites of the root's effects that have an undo and were not undone, by idempotency key. */
  owed = new Map();
  undos = 0;
  #sites = new Map();
  #keys = new Map();
  #tries = new Map();
  /** By task: the observations on which an effect has relied. */
  #reliedOn = new Map();

  constructor(random) {
    this.random = random;
  }

  expect(condition, violation) {
    if (!condition) this.violations.push(violation);
  }

  /** Counts the visits of a site. */
  visit(site) {
    this.#tries.set(site, (this.#tries.get(site) ?? 0) + 1);
    return this.#tries.get(site);
  }

  observe(task, seen) {
    const before = this.#reliedOn.get(task)?.[seen.length - 1];
    this.expect(before === undefined || before === seen.at(-1), `replay: saw "${seen.at(-1)}" instead of "${before}"`);
  }

  effect(task, seen, site, key, isOwed) {
    if (seen.length > (this.#reliedOn.get(task)?.length ?? 0)) this.#reliedOn.set(task, seen);
    this.expect((this.#keys.get(site) ?? key) === key, `repeat: ${site} ran again with another key`);
    this.expect((this.#sites.get(key) ?? site) === site, `replay: ${site} ran with the key of ${this.#sites.get(key)}`);
    this.#keys.set(site, key);
    this.#sites.set(key, site);
    if (isOwed) this.owed.set(key, site);
  }

  undo(key) {
    this.owed.delete(key);
    this.undos++;
  }

  /** After a rollback, a retry rightly repeats work, with new keys. */
  startOver() {
    for (const map of [this.#reliedOn, this.#keys, this.#sites]) map.clear();
    this.undos = 0;
  }
}

/** Runs statements as one attempt of the task at the site `task`. `childSpec` describes a child. */
export function interpret(ctx, ledger, task, statements, childSpec, isRoot = task === '') {
  const { deployed, random, strict } = ledger;
  const itemOf = (site) => (strict ? { item: site } : {});
  const seen = [];
  const received = new Map();
  let hasPlaceholder = false; // the library looks ahead, so the handler does not see what the task saw
  const alive = () => !hasPlaceholder && !ledger.dead.has(`${ctx.id}/${ctx.token}`) && !ctx.signal.aborted && !ctx.rollingBack;

  function observe(site, value) {
    hasPlaceholder ||= typeof value === 'function';
    seen.push(`${site}: ${hasPlaceholder ? '' : value}`);
    if (alive()) ledger.observe(task, seen);
  }

  function step({ name, undo, failures = 0, maxAttempts }, site) {
    const before = [...seen];
    const action = async ({ key }) => {
      if (ledger.dead.has(`${ctx.id}/${ctx.token}`)) throw new Error('the worker is dead');
      ledger.effect(task, before, site, key, undo && isRoot);
      const visit = ledger.visit(site);
      await sleep(random.below(30));
      if (visit <= failures) throw new Declined(site); // the effect has happened, and its reply is lost
      return `${site} #${visit}`;
    };
    const options = { maxAttempts, retry: { base: '5ms' }, undo: undo && isRoot ? (_, { key }) => ledger.undo(key) : undefined };
    const undoByKey = options.undo && (({ key }) => ledger.undo(key));
    return ctx.step(name, action, { ...options, undoByKey, ...(strict && { item: site, errors: [Declined] }) });
  }

  async function signal(site, wait) {
    const name = site.replaceAll(/@\d/g, ''); // the rounds of a loop share it
    const next = (received.get(name) ?? 0) + 1;
    if (alive()) ledger.demand.set(name, Math.max(next, ledger.demand.get(name) ?? 0));
    const data = await wait(name);
    observe(site, data);
    if (data === undefined || !alive()) return;
    ledger.expect(data === next, `signal: ${site} got number ${data} instead of ${next}`);
    received.set(name, next);
  }

  const kinds = {
    async step(statement, site) {
      const result = await step(statement, site);
      if (alive()) ledger.expect(result.startsWith(`${site} `), `replay: ${site} got the result of ${result}`);
      observe(site, result);
    },
    async catch({ tried, fallback }, site) {
      try {
        observe(site, await step(tried, site));
      } catch (error) {
        if (!(error instanceof Declined)) throw error;
        observe(site, `declined ${error.message}`);
        await kinds.step(fallback, `${site}!`);
      }
    },
    race: async ({ contenders }, site) => observe(site, await Promise.race(contenders.map((x, i) => step(x, `${site}|${i}`)))),
    sleep: async (_, site) => observe(site, await ctx.sleep('nap', '20ms', itemOf(site))),
    signal: (_, site) => signal(site, (name) => ctx.waitForSignal(name, itemOf(site))),
    first: (_, site) => signal(site, async (name) => (await ctx.waitForFirst('first', { signals: [name], timeout: '60ms', ...itemOf(site) })).value),
    'raced signal': (_, site) => signal(site, (name) => Promise.race([ctx.waitForSignal(name), ctx.sleep('limit', '60ms', itemOf(site))])),
    async added({ previous }, site) {
      await kinds.step(previous, site);
      if (deployed) await ctx.step('added', () => sleep(random.below(30)), itemOf(site));
    },
    async renamed({ isChild, hasItem }, site) {
      const options = hasItem ? { item: site } : {};
      const effect = ({ key }) => alive() && ledger.effect(task, [...seen], site, key, false);
      await (isChild ? ctx.call(ledger.name, childSpec(site, [{ kind: 'step', name: 'pay' }]), options) : ctx.step(ledger.name, effect, options));
    },
    pause: () => ctx.waitForSignal('deployed'),
    versioned: (_, site) => deployed && ctx.version(site) > 0 && ctx.step('versioned', () => {}, itemOf(site)),
    call: async ({ body }, site) => observe(site, await ctx.call('child', childSpec(site, body), itemOf(site))),
    map: async ({ body }, site) => observe(site, await ctx.map('children', [0, 1].map((i) => childSpec(`${site}[${i}]`, body)), itemOf(site))),
    outage(_, site) {
      if (alive() && ledger.visit(site) === 1) throw new Error('outage');
    },
    all: ({ branches }, site) => Promise.all(branches.map((branch, i) => run(branch, `${site}|${i}`))),
    each: ({ body }, site) => kinds.all({ branches: [body, body] }, site),
    async shuffled({ body }, site) {
      for (const left = [0, 1, 2]; left.length; ) {
        const [element] = left.splice(random.below(left.length), 1);
        await interpret(ctx, ledger, `${site}~${element}`, body, childSpec, isRoot); // each element has its own observations
      }
    },
    async loop({ body }, site) {
      for (const round of [0, 1]) await run(body, `${site}@${round}`);
    },
  };

  async function run(list, path) {
    for (const [index, statement] of list.entries()) await kinds[statement.kind](statement, `${path}/${index}`);
  }

  return run(statements, task).then(() => task);
}
