// `recordSubmits`: a test sees what the code under test submits, and nothing reaches a node.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { App, Client, Outbox, Worker } from '@overwatch/client';
import { LocalNode, recordSubmits, runTask } from '@overwatch/client/testing';
import { collect, defer, serve } from './support.mjs';

const recipients = (submits) => submits.map(({ payload }) => payload.to);
const never = () => assert.fail('it was called');

/** The test fails if the app sends a request. */
async function offlineApp(t) {
  const requests = [];
  const { url } = await serve(t, (request, response) => response.writeHead(403).end(String(requests.push(request.url))));
  defer(t, () => assert.deepEqual(requests, []));
  const app = new App({ url });
  return { app, url, mail: app.task('mail', { maxAttempts: 3 }, never) };
}

test("the manual's example", async (t) => {
  const { app } = await offlineApp(t);
  const resize = app.task('resize', never);
  const [, code] = /### Recording submits.*?```ts\nimport .*?\n(.*?)```/s.exec(readFileSync('typescript.md', 'utf8'));
  const names = { app, assert, recordSubmits, upload: (path) => resize.submit({ path, width: 640 }) };
  await new Function(...Object.keys(names), `return (async () => {${code}})()`)(...Object.values(names));
});

test('every kind of submit is recorded in order, even if it is not awaited', async (t) => {
  const { app, mail } = await offlineApp(t);
  const { client } = app; // the code under test may have kept it
  const outbox = new Outbox(app, { connect: never });
  let ids;
  let flow;
  const submits = await recordSubmits(app, async () => {
    await client.declareTaskType('mail');
    const handles = await Promise.all([mail.submit({ to: 0 }), client.submit('mail', { to: 1 })]);
    const relayed = await outbox.submit(never, mail.spec({ to: 2 }));
    flow = await client.submitWorkflow('flow', { a: mail.spec({ to: 3 }), b: mail.spec({ to: 4 }, { dependsOn: ['a'] }) });
    ids = [...handles.map(({ id }) => id), relayed, flow.tasks.a.id, flow.tasks.b.id];
    void mail.submit({ to: 5 });
  });
  assert.deepEqual(recipients(submits), [0, 1, 2, 3, 4, 5]);
  assert.deepEqual(submits.slice(0, 5).map(({ id }) => id), ids);
  assert.deepEqual(submits.filter(({ workflow }) => workflow === flow.id).map(({ name }) => name), ['a', 'b']);
});

test('an entry is a copy of what a node would get', async (t) => {
  const { app, mail } = await offlineApp(t);
  app.beforeSubmit((spec) => Object.assign(spec.context, { user_id: 'ann' }));
  const payload = { sent_at: new Date(0), lines: ['tea'] };
  const [submit, ...others] = await recordSubmits(app, async () => {
    await mail.submit(payload, { uniqueKey: '7', withSignal: { name: 'add', data: { item_id: 1 } } });
    await assert.rejects(mail.submit({ text: 'x'.repeat(2 ** 20) }), /\/payload: expected at most 1048576 bytes/);
    await assert.rejects(mail.submit({ lines: new Set() }), /payload.lines: JSON would lose/);
  });
  payload.lines.pop();
  const fields = { id: submit.id, name: 'mail', taskType: 'mail', uniqueKey: 'mail:7', retry: { maxAttempts: 3 }, context: { user_id: 'ann' } };
  const data = { payload: { sent_at: '1970-01-01T00:00:00.000Z', lines: ['tea'] }, signal: { name: 'add', data: { item_id: 1 } } };
  assert.deepEqual([submit, others], [{ ...fields, ...data }, []]);
});

test('a misspelt option is refused, as by a node', async (t) => {
  const { app, mail } = await offlineApp(t);
  const refusal = { name: 'InvalidRequestError', code: 'invalid', message: /^\/priorty: unknown field/ };
  assert.deepEqual(await recordSubmits(app, () => assert.rejects(mail.submit({}, { priorty: 'high' }), refusal)), []);
});

test('the submits of a repeated step and of an undo are recorded once', async (t) => {
  const { app, mail } = await offlineApp(t);
  const notify = async () => {
    await mail.submit({ to: 'ann' });
    await app.client.submitWorkflow('flow', { a: mail.spec({ to: 'bob' }) });
    throw new Error('lost');
  };
  const order = app.task('order', (ctx) => ctx.step('notify', notify, { maxAttempts: 2, undoByKey: () => mail.submit({ to: 'sorry' }) }));
  const submits = await recordSubmits(app, () => assert.rejects(runTask(app, order.spec()), /lost/));
  assert.deepEqual(recipients(submits), ['ann', 'bob', 'sorry']);
});

test('a call that needs a node fails at once, and no worker starts', async (t) => {
  const { app, mail } = await offlineApp(t);
  await recordSubmits(app, async () => {
    const handle = await mail.submit();
    for (const call of [() => handle.result(), () => handle.cancel(), () => handle.published('x'), () => app.client.events()]) {
      await assert.rejects(call, /submits are recorded; test it with LocalNode/);
    }
    await new Worker(app).run();
  });
});

test('recordings nest, and outlast configure', async (t) => {
  const { app, url, mail } = await offlineApp(t);
  const outer = await recordSubmits(app, async () => {
    await mail.submit({ to: 'ann' });
    app.configure({ url });
    assert.deepEqual(recipients(await recordSubmits(app.client, () => mail.submit({ to: 'bob' }))), ['bob']);
  });
  assert.deepEqual(recipients(outer), ['ann', 'bob']);
  await assert.rejects(recordSubmits(mail, never), /needs an App or a Client/);
  await assert.rejects(recordSubmits(app), /action is undefined; give a function/);
});

test('a client submits again after a recording that has failed', async (t) => {
  const node = await LocalNode.start();
  defer(t, node.stop);
  const client = new Client({ url: node.url, timeout: '90s' });
  await assert.rejects(recordSubmits(client, () => client.submit('system_health').then(never)), /it was called/);
  const { id } = await client.submit('system_health');
  assert.deepEqual((await collect(client.listTasks())).map((task) => task.id), [id]);
});
