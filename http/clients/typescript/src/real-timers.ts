// The timers as they were at the import, so that `runTask` works in a test that fakes them.

import * as timers from 'node:timers';

export const { clearInterval, clearTimeout, setImmediate, setInterval, setTimeout } = timers;
export const { nextTick } = process;
