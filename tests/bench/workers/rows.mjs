// The rows of the comparison: the work of each, and the systems that do it.

const NODE_JS = ['typescript', 'bullmq', 'bee-queue'];
const WITH_RESULTS = ['typescript', 'bullmq'];

function rowsAt(roundTripMs) {
  const [name, common] = [`${roundTripMs}ms`, { roundTripMs, systems: WITH_RESULTS }];
  return {
    [`${name} one-submit`]: { ...common, work: 'submitLatency', pauseMs: 10 },
    [`${name} idle-submit`]: { ...common, work: 'submitLatency', pauseMs: 2500 },
    [`${name} latency`]: { ...common, work: 'latency' },
    [`${name} drain-10`]: { ...common, work: 'drain', slots: 10 },
    [`${name} prefetch`]: { ...common, work: 'drain', slots: 10, prefetch: 16, systems: ['typescript'], base: `${name} drain-10` },
  };
}

// `kept` is the node when it deletes nothing. It uses the TypeScript library.
export const ROWS = {
  '300b end-to-end': { work: 'endToEnd', systems: [...NODE_JS, 'kept', 'python', 'celery'] },
  '300b callers-1': { work: 'endToEnd', callers: 1, systems: NODE_JS },
  '300b callers-64': { work: 'endToEnd', callers: 64, systems: NODE_JS },
  '300b waiting': { work: 'waiting', systems: WITH_RESULTS },
  '300b submit': { work: 'submit', systems: NODE_JS },
  '300b bulk-submit': { work: 'bulkSubmit', systems: NODE_JS },
  '300b drain-1': { work: 'drain', slots: 1, systems: NODE_JS },
  '300b drain-16': { work: 'drain', slots: 16, systems: NODE_JS },
  '300b drain-200': { work: 'drain', slots: 200, systems: [...NODE_JS, 'kept'] },
  '300b prefetch': { work: 'drain', slots: 1, prefetch: 16, systems: ['typescript'], base: '300b drain-1' },
  '300b delayed': { work: 'endToEnd', options: { delayMs: 100 }, systems: WITH_RESULTS },
  '300b failing': { work: 'endToEnd', options: { attempts: 2 }, fails: true, systems: WITH_RESULTS },
  '300b limit': { work: 'endToEnd', options: { limited: true }, systems: WITH_RESULTS },
  '300b limit-64': { work: 'endToEnd', callers: 64, options: { limited: true }, systems: WITH_RESULTS },
  '300b tenants': { work: 'endToEnd', tenants: 1000, systems: ['typescript'], base: '300b end-to-end' },
  '300b latency': { work: 'latency', systems: NODE_JS },
  '2kb end-to-end': { work: 'endToEnd', objects: 25, hasResult: true, systems: WITH_RESULTS },
  '2kb no-result': { work: 'endToEnd', objects: 25, systems: ['typescript', 'bee-queue'] },
  '32kb end-to-end': { work: 'endToEnd', objects: 400, hasResult: true, systems: [...WITH_RESULTS, 'kept'] },
  '32kb no-result': { work: 'endToEnd', objects: 400, systems: ['typescript', 'bee-queue'] },
  '32kb submit': { work: 'submit', objects: 400, systems: NODE_JS },
  '32kb drain-1': { work: 'drain', slots: 1, objects: 400, hasResult: true, systems: WITH_RESULTS },
  ...rowsAt(2),
  ...rowsAt(30),
};
