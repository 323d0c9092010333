// A client's dealings with an overloaded node, and with one that takes names literally. A fake plays the node.

import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { describe, test } from 'node:test';
import { Client } from '@overwatch/client';
import { collect, serve } from './support.mjs';

const TIMEOUT_MS = 5000;
const OVERLOADED = { error: { code: 'overloaded', message: 'try again' } };
const range = (length) => Array.from({ length }, (_, index) => index);

/** `respond` gets the URL and the body, and returns the response's body. One with an `error` gets the status 429. */
async function fakeNode(t, respond) {
  const { url } = await serve(t, async (incoming, outgoing) => {
    const target = new URL(incoming.url, 'http://node');
    const body = target.pathname.endsWith('/cluster') ? { partitions: [{}] } : respond(target, await text(incoming));
    outgoing.writeHead(body.error ? 429 : 200, body.error ? { 'retry-after': 1 } : {}).end(JSON.stringify(body));
  });
  return new Client({ url, timeout: `${TIMEOUT_MS}ms` });
}

const tasksOf = (body) => body.trim().split('\n').map((line) => JSON.parse(line));

describe('an overloaded node', { concurrency: true }, () => {
  for (const refusesWhole of [true, false]) {
    test(`an import outlasts its timeout while ${refusesWhole ? 'batches' : 'their entries'} are refused`, async (t) => {
      const [stored, refusedAt] = [[], []];
      const client = await fakeNode(t, (_, body) => {
        const tasks = tasksOf(body);
        const isRefused = stored.length > 0 && performance.now() - (refusedAt[0] ?? Number.POSITIVE_INFINITY) < TIMEOUT_MS + 1000;
        if (isRefused) refusedAt.push(performance.now());
        else stored.push(...tasks.map(({ payload }) => payload.index));
        return isRefused && refusesWhole ? OVERLOADED : { tasks: tasks.map(({ id }) => (isRefused ? OVERLOADED : { id })) };
      });
      await Promise.all(range(2010).map((index) => client.submit('job', { index })));
      assert.deepEqual(stored, range(2010));
      if (refusesWhole) assert.ok(refusedAt.length <= TIMEOUT_MS / 1000 + 2, `${refusedAt.length} tries`);
    });
  }

  test('a single submit fails after its timeout', async (t) => {
    let tries = 0;
    const client = await fakeNode(t, () => ++tries && OVERLOADED);
    await assert.rejects(client.submit('job'), { name: /^(Unavailable|OutcomeUnknown)Error$/ });
    assert.ok(tries <= TIMEOUT_MS / 1000 + 1, `${tries} tries`);
  });

  test('a list of keys follows pages that end early', async (t) => {
    const entry = (key) => ({ key, value: '', version: 1 });
    const pages = { null: { keys: [entry('a')], next: 'a' }, a: { keys: [entry('b,c')], next: 'b,c' }, 'b,c': { keys: [entry('d')], next: null } };
    const client = await fakeNode(t, ({ searchParams }) => pages[searchParams.get('after')]);
    assert.deepEqual((await collect(client.listKeys())).map(({ key }) => key), ['a', 'b,c', 'd']);
  });

  test('commas are escaped in the elements of a list, and only there', async (t) => {
    let query;
    const client = await fakeNode(t, ({ searchParams }) => {
      query = [...searchParams].map((pair) => pair.join('='));
      return [];
    });
    await collect(client.listTasks({ tags: ['Berlin,Mitte', 'a\\', 'b\\,c'], subsystem: 'x,y', waitsFor: ['signal:a,b'], context: { city: 'a,b' } }));
    const tags = ['tags=Berlin\\,Mitte', 'tags=a\\', 'tags=b\\\\,c'];
    assert.deepEqual(query, [...tags, 'subsystem=x,y', 'waits_for=signal:a\\,b', 'limit=1000', 'context.city=a,b']);
    await collect(client.listTasks({ fairnessKey: ['Acme, Inc.'] }));
    assert.deepEqual(query, ['fairness_key=Acme, Inc.', 'limit=1000']);
  });
});
