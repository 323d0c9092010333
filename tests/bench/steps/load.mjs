// load.mjs SYSTEM URL SCALE: the callers and the worker of one system. Prints its steps per second as JSON.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Agent, request } from 'node:http';
import { createServer } from 'node:http2';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

const [name, url, scale] = process.argv.slice(2);
const STEPS = 10;
const CONCURRENCY = 200;
const TEXT = 'x'.repeat(90);

let stored = 0;

/** The body of a task. `step(name, action)` resolves when the result is durable. */
async function runSteps(step) {
  let count = 0;
  for (let i = 0; i < STEPS; i++) {
    ({ count } = await step(`step-${i}`, async () => ({ count: count + 1, text: TEXT })));
    stored++;
  }
  return count;
}

// Each returns the function that starts a task and resolves with its result.
const SYSTEMS = {
  async overwatch() {
    const { App, Worker } = await import('@overwatch/client');
    const app = new App({ url });
    const task = app.task('bench', { slots: CONCURRENCY }, (ctx) => runSteps(ctx.step));
    await new Worker(app).start();
    return async () => (await task.submit()).result();
  },

  async dbos() {
    const { DBOS } = await import('@dbos-inc/dbos-sdk');
    const step = (name, action) => DBOS.runStep(action, { name });
    const workflow = DBOS.registerWorkflow(() => runSteps(step), { name: 'bench' });
    const quiet = { enableOTLP: false, runAdminServer: false, logLevel: 'error' };
    DBOS.setConfig({ name: 'bench', systemDatabaseUrl: url, systemDatabasePoolSize: 32, ...quiet });
    await DBOS.launch();
    return workflow;
  },

  async restate() {
    process.env.RESTATE_LOGGING = 'ERROR';
    const restate = await import('@restatedev/restate-sdk');
    const [ingress, admin] = url.split(',');
    const handlers = { run: (ctx) => runSteps((name, action) => ctx.run(name, action)) };
    const services = [restate.service({ name: 'bench', handlers })];
    const server = createServer(restate.createEndpointHandler({ services })).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const options = { method: 'POST', agent: new Agent({ keepAlive: true }), headers: { 'content-type': 'application/json' } };
    const post = async (address, body) => {
      const [response] = await once(request(address, options).end(JSON.stringify(body)), 'response');
      const reply = await json(response);
      if (response.statusCode >= 300) throw new Error(`${address}: ${JSON.stringify(reply)}`);
      return reply;
    };
    await post(`${admin}/deployments`, { uri: `http://127.0.0.1:${server.address().port}` });
    return () => post(`${ingress}/bench/run`, {});
  },
};

const runTask = await SYSTEMS[name]();

/** Each caller waits for the result of one task at a time. */
async function stepsPerSecond(callers, warmUpMs, timedMs) {
  let running = true;
  let tasks = 0;
  stored = 0;
  const call = async () => {
    for (; running; tasks++) assert.equal(await runTask(), STEPS);
  };
  const calls = Promise.all(Array.from({ length: callers }, call));
  await sleep(warmUpMs * scale);
  const [before, start] = [stored, performance.now()];
  await sleep(timedMs * scale);
  const rate = ((stored - before) / (performance.now() - start)) * 1000;
  running = false;
  await calls;
  assert.equal(stored, tasks * STEPS, 'a replay has counted steps twice');
  return rate;
}

await runTask(); // the server may still be starting
const rows = {};
rows[`${CONCURRENCY} concurrent tasks (steps/s)`] = await stepsPerSecond(CONCURRENCY, 4000, 5000);
rows['1 task (steps/s)'] = await stepsPerSecond(1, 200, 1500);
console.log(JSON.stringify(rows));
process.exit(); // the workers' connections stay open
