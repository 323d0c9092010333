// Runs under Jest, where the modules of Node.js belong to another realm than the test and the library.

const { readFile, stat } = require('node:fs/promises');
const { setTimeout: sleep } = require('node:timers/promises');
const { App, Worker } = require('@overwatch/client');
const { runTask } = require('@overwatch/client/testing');

const FAILURES = {
  file: [() => readFile('/no/such/file'), { name: 'Error', code: 'ENOENT', syscall: 'open' }, Error],
  argument: [() => readFile({}), { name: 'TypeError', code: 'ERR_INVALID_ARG_TYPE' }, TypeError],
  abort: [() => sleep(1, 0, { signal: AbortSignal.abort(new RangeError('why')) }), { name: 'AbortError', cause: { message: 'why' } }, Error],
  clone: [() => structuredClone(() => {}), { name: 'DataCloneError' }, DOMException],
};

test.each(Object.keys(FAILURES))('a handler gets the error of Node.js: %s', async (kind) => {
  const [action, members, type] = FAILURES[kind];
  const app = new App();
  const caught = [];
  const task = app.task('load', (ctx) => ctx.step('load', action, { errors: [DOMException, Error] }).catch((error) => void caught.push(error)));
  await runTask(app, task.spec());
  expect(caught).toHaveLength(2); // with the replay
  for (const error of caught) {
    expect(error).toBeInstanceOf(type);
    expect(error).toMatchObject(members);
  }
});

test('a worker runs steps, and reports an error of Node.js', async () => {
  const app = new App({ timeout: '90s', onError() {} });
  const task = app.task('jest', async (ctx) => {
    const code = await ctx.step('read', FAILURES.file[0]).catch((error) => error.code);
    await ctx.sleep('pause', '1ms');
    await readFile(`/no/${code}`);
  });
  const worker = new Worker(app, { lease: '60s' });
  await worker.start();
  try {
    const { mtime } = await stat(__filename);
    const handle = await task.submit({}, { scheduledAt: mtime });
    await expect(handle.result()).rejects.toThrow(/failed: Error: ENOENT: no such file or directory, open '\/no\/ENOENT'$/);
  } finally {
    await worker.stop();
  }
}, 120_000);
