// Runs the table that every implementation of durable steps shares. `../step_cases.md` describes it and its node.

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { App, Refused, ReplayError, Worker } from '@overwatch/client';
import * as z from 'zod';
import { collect, defer, serve } from './support.mjs';

const CASES = JSON.parse(readFileSync(new URL('step_cases.json', import.meta.url), 'utf8')).filter(({ libraries = true }) => libraries);
const UNIT_SECONDS = { ms: 0.001, s: 1, h: 3600 };

const typeOf = ({ hook }) => (hook ? 'hooked' : 'plain');

function secondsOf(duration) {
  const [, amount, unit] = /^(\d+)(ms|s|h)$/.exec(duration) ?? [];
  return unit ? amount * UNIT_SECONDS[unit] : duration;
}

/** One attempt of a case, as the simulated node and the handler see it. */
class Attempt {
  id = randomUUID();
  effects = [];
  values = [];
  writes = [];
  #children = new Map();

  constructor(definition) {
    this.definition = definition;
    this.records = definition.history.map((record, index) => ({ number: index + 1, status: 'completed', ...structuredClone(record) }));
    this.outcome = new Promise((resolve) => {
      this.finish = resolve;
    });
  }

  get claim() {
    const { rollback, on_exhausted } = this.definition;
    const task = { id: this.id, task_type: typeOf(this.definition), tags: [], context: {}, payload: {}, parents: [], on_exhausted };
    return { ...task, token: '1.2', attempt: 2, limit: 60, resumed: true, rollback_of: rollback ? this.id : null, can_keep_keys: true };
  }

  /** Returns the records for a write. */
  apply(write) {
    const { kind, name, op = 'put', ...fields } = write;
    const seconds = secondsOf(write.duration);
    this.writes.push({ in_doubt: false, keep_locks: false, base: write.note?.base, op, seconds, failed: 'error' in write, ...write });
    const known = this.records.find((each) => each.name === name && each.kind === (kind === 'undo' ? 'run' : kind));
    if (kind === 'hold' || (kind === 'rollback' && op !== 'begin')) return [];
    if (kind === 'undo') return [Object.assign(known, { undone_at: new Date().toISOString() })];
    if (op === 'update') return [Object.assign(known, fields)];
    if (op === 'abandon' || op === 'cancel') return [Object.assign(known, { status: 'cancelled' })];
    if (known && kind !== 'value' && (kind !== 'run' || known.status === 'completed')) return [known];
    const ended = op === 'begin' ? 'started' : write.error ? 'failed' : 'completed';
    const status = ['sleep', 'wait', 'child'].includes(kind) && !(kind === 'sleep' && seconds === 0) ? 'waiting' : ended;
    const number = known?.number ?? this.records.length + 1;
    this.records[number - 1] = { number, kind, name, status, started_at: '2026-01-01T00:00:00.000Z', in_doubt: op === 'begin', ...fields };
    return [this.records[number - 1]];
  }

  async handle(ctx) {
    let caught;
    for (const call of this.definition.calls) {
      if (call.throw) throw caught ?? new Error('thrown');
      try {
        this.values.push((await this.#call(ctx, call)) ?? null);
      } catch (error) {
        if (!call.catch) throw error;
        caught = error;
        this.values.push('caught');
      }
    }
  }

  #call(ctx, { item, ...call }) {
    if (call.sleep) return ctx.sleep(call.sleep, call.refused ? '1 month' : '1h', { item });
    if (call.sleep_until) return ctx.sleepUntil(call.sleep_until, new Date(Date.now() + call.seconds * 1000), { item });
    if (call.now) return ctx.now(undefined, { item }).then((time) => time.toISOString());
    if (call.publish) return ctx.publish(call.publish, call.value);
    if (call.signal) return ctx.waitForSignal(call.signal, { item, schema: call.integer ? z.int() : undefined });
    const child = [{ taskType: 'child', payload: call.payload }, { item, undoWithParent: call.undo_with_parent }];
    if (call.call) return ctx.call(call.call, ...child);
    if (call.submit) return ctx.submit(call.submit, ...child).then((submitted) => void this.#children.set(call.submit, submitted));
    if (call.cancel) return ctx.cancelChild(this.#children.get(call.cancel));
    const note = (prefix, { key }) => this.effects.push(prefix + key.slice(this.id.length + 1));
    const action = (step) => {
      note(call.defer ? 'defer ' : '', step);
      if (call.error) throw new (call.error === 'refused' ? Refused : Error)('down');
      return call.result;
    };
    if (call.defer) return ctx.defer(call.defer, action, { item });
    const retry = call.backoff ? { maxAttempts: 2, base: '1h', jitter: 0 } : undefined;
    const undo = call.undo ? (_, step) => note('undo ', step) : undefined;
    return ctx.step(call.step, action, { item, retry, undo, undoByKey: call.undo_by_key ? (step) => note('undo_by_key ', step) : undefined });
  }
}

function simulatedNode(t, attempts) {
  const unclaimed = [...attempts.values()];
  const routes = {
    workers: () => ({ id: 'worker', lease: 60, prefetch: 0, concurrency: 0 }),
    steps: (body) => ({
      attempts: body.attempts.map(({ id, steps }) => {
        const attempt = attempts.get(id);
        if (steps?.some(({ duration }) => duration === '1 month')) return { error: { code: 'invalid', message: '"1 month" is no duration' } };
        return { error: null, scope: id, steps: steps ? steps.flatMap((write) => attempt.apply(write)) : attempt.records };
      }),
    }),
    async sync({ finish = [], claim = {} }) {
      for (const outcome of finish) attempts.get(outcome.id).finish(outcome);
      const claimed = unclaimed.filter((attempt) => claim[attempt.claim.task_type]-- > 0);
      for (const attempt of claimed) unclaimed.splice(unclaimed.indexOf(attempt), 1);
      if (!claimed.length && !finish.length) await sleep(200);
      const finished = finish.map(({ id, token }) => ({ id, token, durable: true, error: null }));
      return { finished, attempts: claimed.map((attempt) => attempt.claim), stop: [], rejected: [] };
    },
  };
  return serve(t, async (incoming, outgoing) => {
    const body = Buffer.concat(await collect(incoming).catch(() => [])).toString();
    outgoing.end(JSON.stringify(body ? await routes[incoming.url.split('/').at(-1)](JSON.parse(body)) : {}));
  });
}

async function check(attempt) {
  const { status = 'completed', message } = await attempt.outcome;
  const { definition: expected, records } = attempt;
  const end = status === 'failed' && attempt.error instanceof ReplayError ? 'refused' : status;
  assert.equal(end, expected.end, message);
  if (expected.message) assert.ok(message.includes(expected.message), message);
  assert.deepEqual(attempt.effects, expected.effects);
  const registersHook = ({ kind, op }) => kind === 'rollback' && op === 'begin';
  const isListed = ({ kind, name, op }) =>
    kind !== 'hold' && (kind !== 'mark' || (name === 'strict' && !expected.common)) && !['update', 'unreached'].includes(op) && !registersHook({ kind, op });
  assert.equal(attempt.writes.some(registersHook), expected.hook_registered ?? false);
  const listedFields = (write, index) => Object.fromEntries(Object.keys(expected.writes[index] ?? write).map((key) => [key, write[key]]));
  assert.deepEqual(attempt.writes.filter(isListed).map(listedFields), expected.writes);
  const names = (list) => list.map(({ name }) => name);
  if (expected.final) assert.deepEqual(names(records.filter(({ final }) => final)), expected.final);
  if (expected.values) assert.deepEqual(attempt.values, expected.values);
  assert.equal(attempt.writes.some(({ kind }) => kind === 'hold'), expected.held ?? false);
  assert.deepEqual(names(attempt.writes.filter(({ op }) => op === 'unreached')), expected.unreached ?? []);
}

test('the table of step cases', async (t) => {
  const attempts = new Map(CASES.map((definition) => new Attempt(definition)).map((attempt) => [attempt.id, attempt]));
  const app = new App({ url: (await simulatedNode(t, attempts)).url });
  app.use((ctx, next) =>
    next().catch((error) => {
      attempts.get(ctx.id).error = error;
      throw error;
    }),
  );
  for (const hook of [false, true]) {
    const rollback = hook ? (ctx) => attempts.get(ctx.id).effects.push('hook') : undefined;
    app.task(typeOf({ hook }), { rollback }, (ctx) => attempts.get(ctx.id).handle(ctx));
  }
  const worker = new Worker(app);
  defer(t, () => worker.stop({ now: true }));
  await worker.start();
  for (const attempt of attempts.values()) await t.test(attempt.definition.name, () => check(attempt));
});
