// Puts a server at a distance from its clients, and on a slow disk.

import { fileURLToPath } from 'node:url';
import { freePort, startServer, withPreload } from './measure.mjs';

const SLOW_SYNC = fileURLToPath(new URL('slow_sync.so', import.meta.url));

/** Wraps the function that starts a server. The new server's `url` is that of a relay with this round trip time. */
export const atDistance = (start, roundTripMs) => async (directory) => {
  const server = await withPreload(SLOW_SYNC, {}, () => start(directory));
  try {
    const url = new URL(server.url);
    const port = await freePort();
    const relay = await startServer(process.env.PYTHON, ['-m', 'distant_link', port, url.port, roundTripMs].map(String), 'listening');
    return { url: `${url.protocol}//127.0.0.1:${port}`, pid: server.pid, stop: () => relay.stop().then(() => server.stop()) };
  } catch (error) {
    await server.stop();
    throw error;
  }
};
