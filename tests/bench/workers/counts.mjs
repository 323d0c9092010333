// The work of a server in counts, which depend less on the machine than times do.

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { withPreload } from './measure.mjs';

const COUNTER_LIBRARY = fileURLToPath(new URL('allocations.so', import.meta.url));
const COUNTER_FILE = fileURLToPath(new URL('allocations.bin', import.meta.url));
const COUNTER_BYTES = 1024 * 64; // a cache line for each thread

/** Runs `start` in an environment in which the process that it starts counts its allocations. */
export function countingAllocations(start) {
  writeFileSync(COUNTER_FILE, Buffer.alloc(COUNTER_BYTES));
  return withPreload(COUNTER_LIBRARY, { BENCH_ALLOCATIONS: COUNTER_FILE }, start);
}

/** Of the process that `countingAllocations` started last. */
export function allocations() {
  const counters = new BigUint64Array(Uint8Array.from(readFileSync(COUNTER_FILE)).buffer);
  return Number(counters.reduce((sum, count) => sum + count));
}

function wakeUpsOfThread(pid, thread) {
  try {
    return Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/task/${thread}/status`, 'utf8'))[1]);
  } catch (error) {
    if (error.code === 'ESRCH' || error.code === 'ENOENT') return 0; // it has just ended
    throw error;
  }
}

/** How often the running threads of a process have waited, for one another, the network or the disk. */
export function wakeUps(pid) {
  return readdirSync(`/proc/${pid}/task`).reduce((sum, thread) => sum + wakeUpsOfThread(pid, thread), 0);
}

/** The Raft log entries that a node has written. */
export async function logEntries(url) {
  const metrics = await (await fetch(`${url}/metrics`)).text();
  return Number(/^overwatch_journal_entries_total (\S+)/m.exec(metrics)[1]);
}
