import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import * as http from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '@overwatch/client';
import { LocalNode } from '@overwatch/client/testing';

/** Leases that no load on the machine can exhaust. */
export const PATIENT_NODE = ['--workers-lease', '60s', '--max-tasks', '100'];
export const PATIENT_WORKER = { lease: '60s' };

/** A loopback address of this process's own, so that no other program takes a node's ports while it is down. */
export const HOST = `127.${randomInt(1, 255)}.${randomInt(256)}.${randomInt(1, 255)}`;

/** Returns the first truthy value of `condition`. */
export async function until(condition, limitMs = 90_000) {
  for (const deadline = Date.now() + limitMs; Date.now() < deadline; await sleep(50)) {
    const value = await condition();
    if (value) return value;
  }
  assert.fail(`never true: ${condition}`);
}

export async function collect(iterable) {
  const items = [];
  for await (const item of iterable) items.push(item);
  return items;
}

export const aborted = (signal) => (signal.aborted ? Promise.resolve() : once(signal, 'abort'));

const deferred = new WeakMap();

/** Like `t.after`, but in reverse order, so that a worker stops before its node or proxy. */
export function defer(t, action) {
  if (!deferred.has(t)) {
    deferred.set(t, []);
    t.after(async () => {
      for (const each of deferred.get(t)) await each();
    });
  }
  deferred.get(t).unshift(action);
}

/** Serves on a free loopback port until the test ends. */
export async function serve(t, listener) {
  const server = http.createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const disconnect = () => server.closeAllConnections();
  const close = () => {
    server.close();
    disconnect();
  };
  defer(t, close);
  return { url: `http://127.0.0.1:${server.address().port}`, disconnect, close };
}

/**
 * Forwards to a node. `served` lists the requests to which the node responded. If `lose` returns true for one of them,
 * its connection is closed instead. While `frozen` is set, requests get no response, nor do those for which `ignore` returns true.
 * If `reply` returns a status and a body for a request, that is the response. `edit` may change the text of the node's responses.
 * With `hidesConcurrency`, the node does not learn a worker's concurrency, and so does not enforce it.
 * `delayMs` may return a time for which to hold a request, and `rewrite` the body to forward.
 */
export async function proxy(t, target) {
  const state = { served: [], lose: () => false, ignore: () => false, reply: () => false, edit: undefined, hidesConcurrency: false, frozen: false };
  const server = await serve(t, async (incoming, outgoing) => {
    const body = Buffer.concat(await collect(incoming).catch(() => []));
    if (state.frozen || state.ignore(incoming)) return;
    const { method, url, headers } = incoming;
    const request = { method, url, body: body.toString() };
    const reply = state.reply(request);
    if (reply) {
      outgoing.writeHead(reply[0]).end(JSON.stringify(reply[1]));
      return;
    }
    const hides = state.hidesConcurrency && url.endsWith('/workers');
    if (state.delayMs) await sleep(state.delayMs(request));
    const rewritten = state.rewrite?.(request);
    if (rewritten) headers['content-length'] = Buffer.byteLength(rewritten);
    const forwarded = http.request(target + url, { method, headers, agent: false }, (response) => {
      state.served.push(request);
      response.on('error', () => outgoing.destroy());
      if (state.lose(request)) outgoing.destroy();
      else if (state.edit) text(response).then((json) => outgoing.writeHead(response.statusCode).end(state.edit(json, request)), () => {});
      else response.pipe(outgoing.writeHead(response.statusCode, response.headers));
    });
    outgoing.on('close', () => forwarded.destroy());
    forwarded.on('error', () => outgoing.destroy()).end(hides ? request.body.replace(/,"concurrency":\d+/, (member) => ' '.repeat(member.length)) : rewritten || body);
  });
  return Object.assign(state, server);
}

/** A `proxy` through which each task looks as if an earlier version had begun it with lenient steps. */
export async function lenientProxy(t, target) {
  const mark = { number: 0, kind: 'mark', name: 'values', status: 'completed' };
  const edit = (json, { url, body }) => {
    if (!url.endsWith('/workers/steps')) return json.replaceAll('"resumed":false', '"resumed":true');
    const reply = JSON.parse(json);
    const asked = JSON.parse(body).attempts;
    // Not only an empty page needs it: a retry can begin with nothing but signals.
    const firstPages = reply.attempts?.filter(({ steps }, index) => steps && asked[index].after === 0) ?? [];
    for (const page of firstPages) page.steps.unshift(mark);
    return firstPages.length ? JSON.stringify(reply) : json;
  };
  return Object.assign(await proxy(t, target), { edit });
}

/** For `proxy.lose`: the first response to a request whose URL or body contains `part`. */
export function first(part) {
  let seen = false;
  return ({ url, body }) => {
    if (seen || !(url + body).includes(part)) return false;
    seen = true;
    return true;
  };
}

/** Waits until a new node has enabled the storage format that steps need in full. */
export async function stepsProtocol(node) {
  const post = async (path, body) =>
    (await fetch(`${node.url}/api/overwatch${path}`, { method: 'POST', body: JSON.stringify(body) })).json();
  const { id } = await post('/workers', { name: 'probe', types: { probe: 1000 } });
  await until(async () => {
    await post('/tasks', { name: 'probe', task_type: 'probe' });
    const { attempts } = await post(`/workers/${id}/claim`, { wait: '5s' });
    return attempts?.some((attempt) => attempt.can_keep_keys);
  });
}

/** Starts the nodes a, b and c, whose peer ports begin at `port`. */
export async function startCluster(t, port) {
  const names = ['a', 'b', 'c'];
  const addresses = names.map((_, i) => `${HOST}:${port + i}`);
  const members = names.map((name, i) => `${name}=${addresses[i]}`).join();
  const start = async (name, i) => {
    const node = await LocalNode.start({ args: ['--name', name, '--caf', addresses[i], '--cluster-nodes', members] });
    defer(t, node.stop);
    return node;
  };
  const nodes = await Promise.all(names.map(start));
  const client = new Client({ url: nodes[0].url });
  const hasThreeVoters = ({ members }) => members.filter(({ role }) => role === 'voter').length === 3;
  await until(async () => (await client.request('GET', '/cluster')).partitions.every(hasThreeVoters));
  return nodes;
}
