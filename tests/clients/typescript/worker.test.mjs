import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { AccessDeniedError, App, Client, NonRetryableError, RetryAfterError, Worker } from '@overwatch/client';
import { LocalNode, runTask } from '@overwatch/client/testing';
import { app as isolatedApp } from './app.mjs';
import { aborted, collect, defer, first, PATIENT_NODE, PATIENT_WORKER, proxy, serve, until } from './support.mjs';

const ONCE = { maxAttempts: 1 };
const logText = async (handle) => (await collect(handle.logs())).map((line) => line.message).join('\n');
const syncs = ({ served }) => served.filter(({ url }) => url.endsWith('/sync')).map(({ body }) => JSON.parse(body));
const progressOf = (handle) => until(async () => (await handle.info()).progress?.message);

/** A zombie counts as ended: in a container, nothing may reap an orphan. */
function hasEnded(pid) {
  try {
    return /\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch {
    return true;
  }
}

describe('worker', { concurrency: 6 }, () => {
  let node;
  let client;
  before(async () => {
    const types = 'blocks,queued-behind,leftover,drains,isolated,orphaned';
    node = await LocalNode.start({ args: [...PATIENT_NODE, '--tasks-task-types', types] });
    client = new Client({ url: node.url });
  });
  after(() => node.stop());

  function createApp(options) {
    const warnings = [];
    const onError = (error) => warnings.push(error.message);
    return Object.assign(new App({ url: node.url, onError, ...options }), { warnings });
  }

  async function start(t, app, options) {
    const worker = new Worker(app, { ...PATIENT_WORKER, ...options });
    defer(t, () => worker.stop({ now: true }));
    await worker.start();
    return worker;
  }

  function spawnWorker(t, taskType, url = node.url) {
    const args = ['app.mjs', '--task-type', taskType, '--lease', '60s', '--drain-timeout', '5m'];
    const env = { ...process.env, OVERWATCH_URL: url };
    const child = spawn('node_modules/.bin/overwatch-worker', args, { env, stdio: ['ignore', 'ignore', 'inherit'] });
    defer(t, () => child.kill('SIGKILL'));
    return child;
  }

  test('an attempt that is exclusive stops before its lease ends, and an ordinary one continues', async (t) => {
    const front = await proxy(t, node.url);
    const app = createApp({ url: front.url });
    const signals = {};
    const hold = app.task('hold', (ctx) => {
      signals[ctx.name] = ctx.signal;
      return aborted(ctx.signal);
    });
    const plain = await hold.submit({}, { name: 'plain' });
    await hold.submit({}, { name: 'exclusive', resources: { exclusive: ['ledger'] } });
    await start(t, app, { lease: '5s' });
    await until(() => signals.exclusive && signals.plain);
    front.frozen = true;
    await aborted(signals.exclusive);
    assert.equal(signals.exclusive.reason.reason, 'stale');
    assert.equal(signals.plain.aborted, false);
    const { plain: first } = signals;
    front.frozen = false;
    front.disconnect();
    await plain.cancel();
    await aborted(first);
  });

  test('a child process is reused, killed if it hangs, and replaced if it dies', async (t) => {
    isolatedApp.configure({ url: node.url });
    await start(t, isolatedApp, { taskTypes: ['isolated'], module: new URL('app.mjs', import.meta.url) });
    const submit = (payload) => client.submit('isolated', payload, ONCE);
    const { pid, value } = await (await submit({ value: 2n ** 60n + 1n })).result();
    assert.equal(value, 2n ** 60n + 1n);
    assert.notEqual(pid, process.pid);
    const hung = await submit({ how: 'hang' });
    assert.equal(await progressOf(hung), String(pid));
    await hung.cancel();
    await until(() => hasEnded(pid));
    await assert.rejects((await submit({ how: 'exit' })).result(), /process exited with code 3/);
    const crashed = await submit({ how: 'throw later' });
    await assert.rejects(crashed.result(), /process crashed/);
    assert.match(await logText(crashed), /SyntaxError[\s\S]*app\.mjs:\d+/);
  });

  test('a child process ends with its worker', async (t) => {
    const worker = spawnWorker(t, 'orphaned');
    const pid = await progressOf(await client.submit('orphaned', { how: 'hang' }));
    worker.kill('SIGKILL');
    await until(() => hasEnded(pid));
  });

  test('heartbeats carry progress and a cancel while the handler blocks the event loop', async (t) => {
    spawnWorker(t, 'blocks');
    const blocked = await client.submit('blocks');
    const next = await progressOf(blocked).then(() => client.submit('blocks'));
    await blocked.cancel();
    await assert.rejects(blocked.result(), { name: 'TaskCancelledError' });
    assert.equal(await progressOf(next), 'blocking'); // so the first handler has returned
  });

  test('SIGTERM lets the running attempt finish and takes no other', async (t) => {
    const front = await proxy(t, node.url);
    const worker = spawnWorker(t, 'drains', front.url);
    const exit = once(worker, 'exit');
    const running = await client.submit('drains', { file: 'released' });
    await progressOf(running);
    worker.kill('SIGTERM');
    await until(() => front.served.some(({ method }) => method === 'DELETE'));
    const later = await client.submit('drains', { file: 'released' });
    writeFileSync('released', '');
    assert.deepEqual(await exit, [0, null]);
    assert.equal((await running.info()).result, 'drained');
    assert.equal((await later.info()).status, 'queued');
  });

  test('an attempt that outlasts the drain is aborted, keeps its log, and is handed back', async (t) => {
    const app = createApp();
    let signal;
    const slow = app.task('slow', ONCE, async (ctx) => {
      signal = ctx.signal;
      await aborted(signal);
      ctx.log('cleaned up');
      return 'partial';
    });
    const handle = await slow.submit();
    const worker = await start(t, app, { drainTimeout: '0s' });
    await until(() => signal);
    await worker.stop();
    assert.equal(signal.reason.reason, 'shutdown');
    assert.equal((await handle.info()).status, 'queued');
    await until(async () => (await logText(handle)).includes('cleaned up'));
  });

  test('a handler that ignores its signal does not hold up a stop', async (t) => {
    const app = createApp();
    let started = false;
    const deaf = app.task('deaf', () => {
      started = true;
      return new Promise(() => {});
    });
    await deaf.submit();
    const worker = await start(t, app);
    await until(() => started);
    await worker.stop({ now: true });
    assert.match(app.warnings.join(), /ignores ctx.signal/);
  });

  test('a handler that ignores its timeout keeps its lock, but not its slot', async (t) => {
    const app = createApp();
    const names = [];
    const release = Promise.withResolvers();
    const deposit = app.task('deaf_deposit', { slots: 1 }, async (_, { name }) => {
      names.push(name);
      if (name === 'slow') await release.promise;
    });
    const resources = { exclusive: ['account-7'] };
    await start(t, app, { lease: '10s' });
    const slow = await deposit.submit({ name: 'slow' }, { resources, timeout: '2s' });
    await until(() => names.length);
    const following = await deposit.submit({ name: 'following' }, { resources });
    await (await deposit.submit({ name: 'unrelated' })).result();
    assert.deepEqual([names, (await slow.info()).status], [['slow', 'unrelated'], 'running']);
    release.resolve();
    await following.result();
    assert.equal((await slow.info()).error.kind, 'timeout');
  });

  test('slots limit concurrency, and each task runs once although a response is lost', async (t) => {
    const front = await proxy(t, node.url);
    front.lose = first('"finish"');
    const app = createApp({ url: front.url });
    let running = 0;
    let peak = 0;
    let runs = 0;
    const double = app.task('double', { slots: 4 }, async (_, { n }) => {
      runs++;
      peak = Math.max(peak, ++running);
      await until(() => peak >= 4);
      running--;
      return n * 2;
    });
    // Attempts that the lost response carried start again after the lease. With a shorter one, a busy machine loses others too.
    await start(t, app, { lease: '15s' });
    const numbers = Array.from({ length: 40 }, (_, n) => n);
    const results = await Promise.all(numbers.map(async (n) => (await double.submit({ n })).result()));
    assert.deepEqual([results, peak, runs], [numbers.map((n) => n * 2), 4, 40]);
  });

  test('errors are retried unless they are final, and their stack traces reach the log', async (t) => {
    const app = createApp();
    const flaky = app.task('flaky', { maxAttempts: 3, retry: { base: '1ms' } }, function crop(ctx, { final }) {
      if (final) throw new NonRetryableError('no such file');
      if (ctx.attempt === 1) throw new RangeError('too wide', { cause: new Error('the cause') });
      return ctx.attempt;
    });
    await start(t, app);
    const retried = await flaky.submit({});
    assert.equal(await retried.result(), 2);
    assert.match(await logText(retried), /RangeError: too wide\n\s+at .*crop[\s\S]*the cause/);
    const final = await flaky.submit({ final: true });
    await assert.rejects(final.result(), { name: 'TaskFailedError', taskId: final.id, message: /no such file/ });
    assert.equal((await final.info()).attempt, 1);
    assert.equal(await retried.cancel(), false);
  });

  test('a result that cannot be stored fails its task alone', async (t) => {
    const app = createApp();
    const circular = {};
    circular.self = circular;
    const results = { circular, surrogate: 'caf\udce9', huge: 'x'.repeat(2 << 20), fine: 'fine', nothing: undefined };
    const returns = app.task('returns', { retry: { maxAttempts: 5 } }, (_, { name }) => results[name]);
    const handles = await Promise.all(Object.keys(results).map((name) => returns.submit({ name })));
    await start(t, app);
    const settled = await Promise.allSettled(handles.map((handle) => handle.result()));
    const expected = ['TaskFailedError', 'TaskFailedError', 'TaskFailedError', 'fine', null];
    assert.deepEqual(settled.map(({ reason, value }) => reason?.name ?? value), expected);
    for (const handle of handles) assert.equal((await handle.info()).attempt, 1);
  });

  test('results of any size arrive whole, from a worker with many slots', async (t) => {
    const app = createApp();
    const resultOf = (n) => `${n}\t€\n😀`.repeat(n % 10 ? n : 100 * n);
    const echo = app.task('echo', { slots: 101 }, (_, { n }) => resultOf(n));
    const numbers = Array.from({ length: 300 }, (_, n) => n);
    const handles = await Promise.all(numbers.map((n) => echo.submit({ n })));
    await start(t, app);
    for (const n of numbers) assert.ok((await handles[n].result()) === resultOf(n), `result ${n}`);
  });

  test('a result is stored while the next handler blocks the event loop', async (t) => {
    const quick = await client.submit('queued-behind', { blocks: false });
    const blocked = await client.submit('queued-behind', { blocks: true });
    spawnWorker(t, 'queued-behind');
    assert.equal(await quick.result({ timeout: '90s' }), 'quick');
    assert.equal(await progressOf(blocked), 'blocking');
  });

  test('a handler does not start inside code that an ended handler left behind', async (t) => {
    spawnWorker(t, 'leftover');
    await (await client.submit('leftover')).result();
    assert.equal(await (await client.submit('leftover')).result(), 'started alone');
  });

  test('a handler does not inherit the asynchronous context of another that reads its signal', async (t) => {
    const app = createApp();
    const tenant = new AsyncLocalStorage();
    const seen = [];
    const peek = app.task('peek', () => seen.push(tenant.getStore()));
    const busy = app.task('busy', (ctx) =>
      tenant.run('other', async () => {
        await peek.submit({}, { scheduledAt: '+200ms' });
        while (!seen.length) {
          Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50); // the command arrives meanwhile
          ctx.signal.throwIfAborted();
          await new Promise(setImmediate);
        }
      }),
    );
    await start(t, app);
    await (await busy.submit()).result();
    assert.deepEqual(seen, [undefined]);
  });

  test('--reload follows changes, outlives a broken module, and leaves no worker behind', async (t) => {
    mkdirSync('reloaded/lib', { recursive: true });
    const save = (text) => {
      writeFileSync('reloaded/lib/.next', text);
      renameSync('reloaded/lib/.next', 'reloaded/lib/version.mjs');
    };
    const source = `import { App } from '@overwatch/client';
      import version from './lib/version.mjs';
      export const app = new App();
      app.task('reloaded', () => [version, process.pid]);`;
    writeFileSync('reloaded/app.mjs', source);
    await client.declareTaskType('reloaded');
    const runs = (expected) =>
      until(async () => {
        const [version, pid] = await (await client.submit('reloaded')).result();
        return version === expected && pid;
      });
    for (const signal of ['SIGINT', 'SIGKILL']) {
      save('export default 1;');
      const options = { cwd: 'reloaded', env: { ...process.env, OVERWATCH_URL: node.url } };
      const watcher = spawn('../node_modules/.bin/overwatch-worker', ['app.mjs', '--reload', '--lease', '60s'], options);
      defer(t, () => watcher.kill('SIGKILL'));
      let output = '';
      watcher.stderr.on('data', (text) => {
        output += text;
      });
      await runs(1);
      save('export default (;');
      await until(() => /version\.mjs changed.*SyntaxError.*waiting for a change/s.test(output));
      save('export default 2;');
      const pid = await runs(2);
      watcher.kill(signal);
      assert.deepEqual(await once(watcher, 'exit'), signal === 'SIGINT' ? [0, null] : [null, signal]);
      await until(() => hasEnded(pid));
    }
  });

  test('every log line is sent, at most 1,000 at a time, and odd text is repaired', async (t) => {
    const front = await proxy(t, node.url);
    const app = createApp({ url: front.url });
    const lines = Array.from({ length: 1234 }, (_, n) => `line ${n}`);
    const long = '€'.repeat(5000);
    const noisy = app.task('noisy', ONCE, (ctx) => {
      for (const line of lines) ctx.log(line);
      ctx.log(long, { level: 'warning', data: { user_id: 2n ** 60n } });
      ctx.log('caf\udce9', { data: { name: 'caf\udce9' } });
      ctx.progress(Number.NaN, long);
      throw new Error(`caf\udce9 ${long}`);
    });
    const worker = await start(t, app);
    const handle = await noisy.submit();
    await assert.rejects(handle.result(), /Error: caf\ufffd €/);
    await worker.stop(); // the result can be read before the proxy has recorded the last request
    const requests = syncs(front);
    const reports = requests.flatMap(({ heartbeat, finish }) => (heartbeat ?? finish ?? []).map(({ log = [] }) => log));
    assert.ok(reports.every((log) => log.length <= 1000));
    assert.deepEqual(reports.flat().slice(0, lines.length).map((entry) => entry.message), lines);
    const stored = await collect(handle.logs());
    const { level, data } = stored.find((line) => line.message === long);
    assert.deepEqual([level, data], ['warning', { user_id: 2n ** 60n }]);
    assert.ok(stored.some((line) => line.message.startsWith('caf\ufffd { name:')));
  });

  test('a member that middleware puts on the context wins, and the worker does not depend on it', async (t) => {
    const names = ['publish', 'now', 'defer', 'step', 'signal', 'replaying', 'log', 'progress', 'append', 'moveTo'];
    const app = createApp();
    app.use((ctx, next) => {
      for (const name of names) ctx[name] = `own ${name}`;
      return next();
    });
    const task = app.task('own-members', { keepAlive: true }, async (ctx) => {
      await ctx.waitForSignal('go');
      console.debug('woke up');
      throw new Error(names.map((name) => ctx[name]).join());
    });
    await start(t, app);
    const handle = await task.submit();
    await until(async () => (await handle.info()).waitsFor === 'signal:go');
    await handle.signal('go');
    await assert.rejects(handle.result({ timeout: '90s' }), { message: new RegExp(names.map((name) => `own ${name}`).join()) });
    assert.match(await logText(handle), /^woke up\nError: own publish/);
  });

  test('a timeout aborts the signal, and middleware wraps the handler in order', async (t) => {
    const app = createApp();
    const calls = [];
    for (const name of ['outer', 'inner']) {
      app.use(async (ctx, next) => {
        if (ctx.payload.wait) return next();
        calls.push(name);
        return `${name}(${await next()})`;
      });
    }
    let reason;
    const timed = app.task('timed', ONCE, async (ctx, { wait }) => {
      if (!wait) return ctx.context.user;
      await aborted(ctx.signal);
      reason = ctx.signal.reason.reason;
    });
    await start(t, app);
    assert.equal(await (await timed.submit({}, { context: { user: 'ann' } })).result(), 'outer(inner(ann))');
    assert.deepEqual(calls, ['outer', 'inner']);
    await assert.rejects((await timed.submit({ wait: true }, { timeout: '3s' })).result(), { kind: 'timeout' });
    assert.equal(await until(() => reason), 'timeout');
  });

  test('console output and child tasks belong to the attempt that made them', async (t) => {
    const app = createApp();
    const leaf = app.task('leaf', () => {});
    let ended = false;
    let late;
    const talks = app.task('talks', async (ctx) => {
      const child = await leaf.submit();
      console.warn('%s says', ctx.name, { n: 1 });
      late ??= until(() => ended).then(() => console.log('too late'));
      return (await child.info()).origin;
    });
    await start(t, app);
    const handles = await Promise.all(['a', 'b'].map((name) => talks.submit({}, { name })));
    for (const [index, handle] of handles.entries()) {
      assert.deepEqual(await handle.result(), { kind: 'task', id: handle.id });
      const lines = (await collect(handle.logs())).map(({ level, message }) => [level, message]);
      assert.deepEqual(lines, [['warning', `${'ab'[index]} says { n: 1 }`]]);
    }
    ended = true;
    await late;
    await (await leaf.submit()).result();
    assert.deepEqual(app.warnings, []);
  });

  test('a rule runs once per interval across workers, and a repeated run submits nothing twice', async (t) => {
    const app = createApp();
    const digest = app.task('digest', () => {});
    app.rule('digests', '1s', async function* () {
      yield digest.spec();
    });
    defer(t, () => client.deleteSchedule('rule.digests'));
    await Promise.all([start(t, app), start(t, app)]);
    const list = () => collect(client.listTasks({ taskType: 'digest' }));
    const generated = await until(() => list().then((tasks) => tasks.length > 1 && tasks));
    const runs = await Promise.all(generated.map(({ origin }) => client.handle(origin.id).info()));
    assert.deepEqual(new Set(runs.map(({ origin }) => origin.id)), new Set(['rule.digests']));
    assert.equal(new Set(runs.map(({ id }) => id)).size, generated.length);
    assert.deepEqual(await runTask(app, { taskType: 'rule.digests', id: runs[0].id }), [generated[0].id]);
  });

  test('an attempt outlives its registration', async (t) => {
    const front = await proxy(t, node.url);
    const app = createApp({ url: front.url });
    let runs = 0;
    const registrations = () => new Set(syncs(front).map(({ worker }) => worker));
    const kept = app.task('kept', async (ctx) => {
      runs++;
      await client.request('DELETE', `/workers/${await until(() => [...registrations()][0])}`);
      await until(() => registrations().size === 2);
      return ctx.signal.aborted;
    });
    await start(t, app);
    assert.deepEqual([await (await kept.submit()).result(), runs], [false, 1]);
  });

  test('a busy worker needs one request per task', async (t) => {
    const front = await proxy(t, node.url);
    const app = createApp({ url: front.url });
    const step = app.task('step', { slots: 1 }, () => {});
    const handles = await Promise.all(Array.from({ length: 20 }, () => step.submit()));
    const worker = await start(t, app);
    await Promise.all(handles.map((handle) => handle.result()));
    await worker.stop();
    const claims = syncs(front).flatMap(({ finish, claim }) => (finish ? [claim] : []));
    assert.deepEqual(claims, Array(20).fill({ step: 1 }));
  });

  test('a handler chooses the delay before its next attempt', async (t) => {
    const app = createApp();
    const limited = app.task('limited', { maxAttempts: 2, retry: { base: '1h' } }, (ctx) => {
      if (ctx.attempt === 1) throw new RetryAfterError('HTTP 429', '10ms');
      return ctx.attempt;
    });
    await start(t, app);
    assert.equal(await (await limited.submit()).result({ timeout: '90s' }), 2);
  });

  for (const where of ['handler', 'step']) {
    test(`a ${where} that holds its limit and throws RetryAfterError spends no attempt`, async (t) => {
      const app = createApp();
      const calls = [];
      const send = async (ctx) => {
        if (calls.push(ctx.attempt) > 2) return 'sent';
        await app.client.handle(ctx.id).holdLimit('1h');
        throw new RetryAfterError('HTTP 429', '1ms');
      };
      const options = { ...ONCE, rate: { key: where, limit: 100, per: '1s' } };
      const mail = app.task(`mail-${where}`, options, (ctx) => (where === 'handler' ? send(ctx) : ctx.step('send', () => send(ctx))));
      await start(t, app);
      const handle = await mail.submit();
      for (const count of [1, 2]) {
        await until(async () => calls.length >= count && (await handle.info()).waitsFor?.startsWith('rate'));
        assert.equal(calls.length, count);
        await client.request('DELETE', `/limits/rate:${where}`);
      }
      assert.equal(await handle.result({ timeout: '90s' }), 'sent');
      assert.match(await logText(handle), /HTTP 429/);
    });
  }

  test('a hold excuses only RetryAfterError, and only in its own attempt', async (t) => {
    const app = createApp();
    const task = app.task('unexcused', { ...ONCE, concurrency: { key: 'unexcused', limit: 5 } }, async (ctx, { broken }) => {
      if (ctx.attempt === 1) await app.client.handle(ctx.id).holdLimit('10ms');
      throw broken ? new Error(`broken in ${ctx.attempt}`) : new RetryAfterError(`busy in ${ctx.attempt}`, '10ms');
    });
    await start(t, app);
    await assert.rejects((await task.submit({ broken: true })).result({ timeout: '90s' }), /broken in 1/);
    await assert.rejects((await task.submit({})).result({ timeout: '90s' }), /busy in 2/);
  });

  test('a worker has its own labels and memory', async (t) => {
    const app = createApp();
    const labels = { gpu_size: 'large' };
    const train = app.task('train', { placement: { labels }, resources: { memoryMb: 900_000 } }, () => 'trained');
    await start(t, app, { labels, memoryMb: 1_000_000 });
    assert.equal(await (await train.submit()).result({ timeout: '90s' }), 'trained');
  });

  test('a node of an earlier release is named as the problem', async (t) => {
    const errors = [{ field: '/lease', message: 'unknown field; the nearest that are allowed: name' }];
    const old = await serve(t, (_, response) => response.writeHead(422).end(JSON.stringify({ error: { code: 'invalid', errors } })));
    const app = createApp({ url: old.url });
    app.task('old', () => {});
    await assert.rejects(start(t, app), { code: 'unsupported', message: /too old.*upgrade/ });
  });

  test('a key with the worker role suffices, and one without it is refused', async (t) => {
    const appWith = async (role) => {
      const app = createApp({ key: (await client.request('POST', '/access/keys', { name: role, role })).secret });
      app.task('keyed', () => role);
      return app;
    };
    await assert.rejects(start(t, await appWith('viewer')), AccessDeniedError);
    await start(t, await appWith('worker'));
    assert.equal(await (await client.submit('keyed')).result(), 'worker');
  });

  test('a worker that no node accepts yet can be stopped', async (t) => {
    let asked = false;
    const starting = await serve(t, (_, response) => {
      asked = true;
      response.writeHead(503).end();
    });
    const app = createApp({ url: starting.url });
    app.task('never', () => {});
    const worker = new Worker(app);
    const started = worker.start();
    await until(() => asked);
    await Promise.all([worker.stop(), started]);
    await assert.rejects(worker.start(), /already started/);
  });

  test('a child process that starts slowly neither fails a task nor spends its rate', async (t) => {
    const definition = { process: true, timeout: '4s', rate: { key: 'slow-import', limit: 1, per: '1d' } };
    writeFileSync('slow-import.mjs', `import { existsSync } from 'node:fs';
      import { setTimeout as sleep } from 'node:timers/promises';
      import { App } from '@overwatch/client';
      while (!existsSync('slow-import.go')) await sleep(20);
      export const app = new App();
      app.task('slow-import', ${JSON.stringify(definition)}, (ctx) => ctx.failedAttempts);`);
    const app = createApp({ onError: ({ message }) => /still importing/.test(message) && writeFileSync('slow-import.go', '') });
    const task = app.task('slow-import', definition, () => {});
    const worker = new Worker(app, { ...PATIENT_WORKER, module: 'slow-import.mjs' });
    defer(t, () => worker.stop({ now: true }));
    await worker.start();
    assert.equal(await (await task.submit()).result({ timeout: '90s' }), 0);
    const second = await task.submit();
    await until(async () => (await second.info()).waitsFor === 'rate:slow-import');
  });

  const unknown = (subject, option, nearest) => ({ name: 'TypeError', message: new RegExp(`^${RegExp.escape(`${subject} has no option '${option}'; the nearest is '${nearest}'`)}`) });

  test('an unknown option throws, and the error names the nearest one', () => {
    const app = new App({ url: node.url, name: 'shop', unset: undefined });
    assert.throws(() => new App({ ca_file: 'ca.pem' }), unknown('App', 'ca_file', 'caFile'));
    assert.throws(() => app.task('typo', { slot: 3, maxAttempts: 2 }, () => {}), unknown("task('typo')", 'slot', 'slots'));
    const task = app.task('typo', { slots: 3, maxAttempts: 2, cron: '* * * * *' }, () => {});
    assert.throws(() => app.schedule('nightly', task.spec(), { cron: '0 3 * * *', timezone: 'UTC' }), unknown("schedule('nightly')", 'timezone', 'timeZone'));
    assert.throws(() => new Worker(app, { concurency: 1 }), unknown('Worker', 'concurency', 'concurrency'));
    assert.throws(() => app.configure({ uri: node.url }), unknown('Client', 'uri', 'url'));
    assert.throws(() => new Client({ toString: 1 }), /Client has no option 'toString'.*its options are caFile, key, onError/);
  });

  test('an unknown option of a call rejects it before anything is sent', async () => {
    const app = createApp();
    const task = app.task('unserved', () => {});
    const handle = await task.submit();
    await assert.rejects(handle.signal('go', 1, { message_id: 'a' }), unknown('signal', 'message_id', 'messageId'));
    assert.deepEqual(await collect(handle.steps()), []);
    await handle.cancel();
    await assert.rejects(handle.result({ timeot: '1s', follow: true }), unknown('result', 'timeot', 'timeout'));
    await assert.rejects(handle.published('value', { shema: {} }), unknown('published or follow', 'shema', 'schema'));
    await assert.rejects(handle.waitForRollback({ timeot: '1s' }), unknown('waitForRollback', 'timeot', 'timeout'));
    await assert.rejects(handle.retry({ frsh: true }), unknown('retry', 'frsh', 'fresh'));
    assert.ok(!(await handle.info()).retriedBy);
    await assert.rejects(app.client.retryWorkflow(handle.id, { frsh: true }), unknown('retryWorkflow', 'frsh', 'fresh'));
    await assert.rejects(app.client.retryFailures('group', { sprad: '1m' }), unknown('retryFailures', 'sprad', 'spread'));
    await assert.rejects(app.client.events({ task: handle.id }), unknown('events or subscribe', 'task', 'taskId'));
    await assert.rejects(new Worker(app).stop({ know: true }), unknown('stop', 'know', 'now'));
    await assert.rejects(runTask(app, task.spec(), { attempts: 2 }), unknown('runTask', 'attempts', 'attempt'));
    await assert.rejects(LocalNode.start({ data_dir: 'data' }), unknown('LocalNode.start', 'data_dir', 'dataDir'));
    const withSignal = { name: 'go', message_id: 'a' };
    await assert.rejects(task.submit({}, { uniqueKey: 'a', withSignal }), unknown('withSignal', 'message_id', 'messageId'));
    await assert.rejects(task.submit({}, { jobId: 'page' }), { code: 'invalid', message: /'jobId'; use uniqueKey/ });
    await assert.rejects(task.submit({}, { attempts: 3 }), { code: 'invalid', message: /'attempts'; use maxAttempts/ });
  });

  test('an unknown option of a call on ctx is a ReplayError that the handler cannot catch', async () => {
    const app = createApp();
    const child = app.task('options-child', () => assert.fail('the child ran'));
    const calls = {
      "ctx.step has no option 'attempts'; the nearest is 'maxAttempts'": (ctx) => ctx.step('charge', assert.fail, { attempts: 3 }),
      "the retry of ctx.step has no option 'bas'; the nearest is 'base'": (ctx) => ctx.step('charge', assert.fail, { retry: { bas: '1s' } }),
      "ctx.waitForSignal has no option 'timeOut'; the nearest is 'timeout'": (ctx) => ctx.waitForSignal('go', { timeOut: '1s' }),
      "ctx.call has no option 'undo_with_parent'; the nearest is 'undoWithParent'": (ctx) => ctx.call('child', child.spec(), { undo_with_parent: true }),
      "ctx.sleep has no option 'unit'; the nearest is 'item'": (ctx) => ctx.sleep('pause', '1s', { unit: 'ms' }),
      "ctx.log has no option 'lvl'; the nearest is 'level'": async (ctx) => ctx.log('done', { lvl: 'error' }),
    };
    const task = app.task('options', (ctx, { message }) => calls[message](ctx).catch(() => {}));
    for (const message of Object.keys(calls)) {
      await assert.rejects(runTask(app, task.spec({ message })), (error) => error.name === 'ReplayError' && error.message.startsWith(message));
    }
  });

  test('a task type or schedule that comes too late for a worker gets a warning', async (t) => {
    const warnings = [];
    const app = createApp({ name: 'late', onWarning: (message) => warnings.push(message) });
    const early = app.task('early', () => {});
    const worker = new Worker(app, PATIENT_WORKER);
    defer(t, () => worker.stop({ now: true }));
    app.task('before-start', () => {});
    await worker.start();
    await start(t, app, { taskTypes: ['early'], schedules: false }); // it has chosen its types
    app.task('after-start', () => {});
    app.schedule('nightly', early.spec(), { interval: '1d' });
    await worker.stop();
    app.task('after-stop', () => {});
    const expected = ["the task type 'before-start'", "the task type 'after-start'", "the schedule 'late.nightly'"];
    assert.deepEqual(warnings.map((message) => message.split(' is defined too late')[0]), expected);
  });

  test('bad options name the problem', () => {
    assert.throws(() => new Worker(new App()), /no task types/);
    assert.throws(() => new Worker(isolatedApp), /set the option module/);
    assert.throws(() => new Worker(isolatedApp, { taskTypes: ['typo'] }), /no task type typo/);
    assert.throws(() => new Worker(isolatedApp, { slots: 0 }), /slots is 0/);
  });
});
