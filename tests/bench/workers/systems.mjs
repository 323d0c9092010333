// The Node.js systems behind one interface.
//
// `add(payload, options)` and `bulk(payloads, options)` submit; `options` has some of `delayMs`, `attempts`, `limited`
// and `tenant`. `work(slots, handler, prefetch)` starts a worker and returns the function that stops it. The handler gets
// the payload and whether this is the first attempt. `completed` counts the durable outcomes. `results()` returns a function
// that waits for the result of what `add` has returned.

export const CONCURRENCY_LIMIT = 100;
export const RETENTION_SECONDS = 1;

export const SYSTEMS = {
  async typescript(url) {
    const { App, Worker } = await import(process.env.BENCH_LIBRARY ?? '@overwatch/client');
    const app = new App({ url });
    let handle;
    const task = app.task('bench', async (ctx, payload) => handle(payload, ctx.attempt === 1));
    const translate = ({ delayMs, attempts, limited, tenant }) => ({
      scheduledAt: delayMs && new Date(Date.now() + delayMs),
      retry: attempts && { maxAttempts: attempts, base: '0s' },
      concurrency: limited && { key: 'bench', limit: CONCURRENCY_LIMIT },
      fairnessKey: tenant?.(),
    });
    const add = (payload, options) => task.submit(payload, options && translate(options));
    return {
      add,
      bulk: (payloads, options) => Promise.all(payloads.map((payload) => add(payload, options))),
      completed: async () => (await app.client.stats()).totalCompleted,
      results: () => (submitted) => submitted.result(),
      async work(slots, handler, prefetch) {
        handle = handler;
        const worker = new Worker(app, { slots, prefetch });
        await worker.start();
        return () => worker.stop();
      },
    };
  },

  async bullmq(url) {
    const { Queue, QueueEvents, Worker } = await import('bullmq');
    const connection = { host: '127.0.0.1', port: Number(new URL(url).port), maxRetriesPerRequest: null };
    const queue = new Queue('bench', { connection });
    let completed = 0;
    return {
      add: (payload, options) => queue.add('bench', payload, options && { delay: options.delayMs, attempts: options.attempts }),
      bulk: (payloads) => queue.addBulk(payloads.map((data) => ({ name: 'bench', data }))),
      completed: () => completed,
      async results() {
        const events = new QueueEvents('bench', { connection });
        for (const emitter of [queue, events]) emitter.setMaxListeners(0);
        await events.waitUntilReady();
        return (job) => job.waitUntilFinished(events);
      },
      /** Its limit belongs to the queue, and stays. */
      limitAll: () => queue.setGlobalConcurrency(CONCURRENCY_LIMIT),
      work(concurrency, handler) {
        const settings = { connection, concurrency, removeOnComplete: { age: RETENTION_SECONDS } };
        const worker = new Worker('bench', async (job) => handler(job.data, job.attemptsMade === 0), settings);
        worker.on('completed', () => completed++);
        return () => worker.close();
      },
    };
  },

  async 'bee-queue'(url) {
    const { default: Queue } = await import('bee-queue');
    const settings = { redis: { url }, getEvents: false, sendEvents: false, storeJobs: false, removeOnSuccess: true };
    const queue = new Queue('bench', { ...settings, isWorker: false });
    let completed = 0;
    return {
      add: (payload) => queue.createJob(payload).save(),
      bulk: (payloads) => queue.saveAll(payloads.map((payload) => queue.createJob(payload))),
      completed: () => completed,
      work(concurrency, handler) {
        const worker = new Queue('bench', settings).on('succeeded', () => completed++);
        worker.process(concurrency, async (job) => handler(job.data, true));
        return () => worker.close();
      },
    };
  },
};
