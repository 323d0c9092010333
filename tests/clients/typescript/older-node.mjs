// A thread with a proxy whose claims lack the counts of attempts, as those of a node before 0.7.0 do. The library's read of
// these counts blocks the test's own thread.

import { parentPort, workerData } from 'node:worker_threads';
import { proxy } from './support.mjs';

const front = await proxy({ after() {} }, workerData);
front.edit = (json) => (json.includes('"steps_protocol"') ? json.replace(/,"failed_attempts":\d+,"max_attempts":\d+/g, '') : json);
parentPort.postMessage(front.url);
