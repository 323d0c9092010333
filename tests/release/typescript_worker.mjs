// A process of the differential test, with the library of its folder. It executes the commands of its parent. Each plan
// has task types of its own, named `PLAN.PROGRAM`.

import { randomUUID } from 'node:crypto';
import { inspect } from 'node:util';
import { App, NonRetryableError, Worker } from '@overwatch/client';
import { programs } from './typescript_handlers.mjs';

const [url] = process.argv.slice(2);
const OPTIONS = { lease: '60s', drainTimeout: '5m' };
const print = (value) => inspect(value, { depth: null, breakLength: Number.POSITIVE_INFINITY, sorted: true });

function createApp(plan, names) {
  const app = new App({ url, timeout: '90s' });
  app.beforeSubmit((spec) => Object.assign(spec.context, { request: randomUUID() }));
  app.use((ctx, next) => {
    Object.assign(ctx, programs[ctx.taskType.slice(plan.length + 1)]?.members);
    return next();
  });
  const seen = new Set();
  const fails = ({ fails, failsOnce }) => fails || (failsOnce && !seen.has(failsOnce) && seen.add(failsOnce));
  const echo = app.task(`${plan}.echo`, (_, payload) => (fails(payload) ? Promise.reject(new NonRetryableError('no')) : payload));
  const tasks = names.map((name) => {
    const note = (kind, text) => void process.send({ plan, name, kind, text });
    const tools = { client: app.client, echo, effect: (...values) => note('effect', print(values)), see: (...values) => note('seen', print(values)) };
    return app.task(`${plan}.${name}`, { maxAttempts: 1, ...programs[name].options }, (ctx, x) => programs[name].run(ctx, x, tools));
  });
  return { app, echo, tasks };
}

let endRound;

const commands = {
  /** Returns the ids of the new tasks. */
  async submit(plan, names) {
    const { app, echo, tasks } = createApp(plan, names);
    await new Worker(app, { ...OPTIONS, taskTypes: [echo.taskType] }).start();
    return Promise.all(tasks.map(async (task, index) => (await task.submit(programs[names[index]].payload)).id));
  },

  /** Runs every attempt of these programs. */
  async serve(plan, names) {
    await new Worker(createApp(plan, names).app, OPTIONS).start();
  },

  /** Claims one attempt of each program, and keeps it from starting. */
  async beginRound(plan, names) {
    const { app, tasks } = createApp(plan, names);
    const worker = new Worker(app, { ...OPTIONS, slots: 1, taskTypes: tasks.map(({ taskType }) => taskType) });
    const hasStoppedClaiming = new Promise((resolve) => {
      endRound = () => Promise.all([worker.stop(), resolve()]);
    });
    app.use(async (ctx, next) => {
      process.send({ plan, name: ctx.taskType.slice(plan.length + 1), kind: 'claimed' });
      await hasStoppedClaiming;
      return next();
    });
    await worker.start();
  },

  /** Runs those attempts, and no others. */
  endRound: () => endRound(),
};

process.on('message', async ([command, ...values]) => process.send({ kind: 'reply', value: await commands[command](...values) }));
process.on('disconnect', () => process.exit());
