// A TCP relay whose connections can go silent or slow.

import { once } from 'node:events';
import * as net from 'node:net';
import { defer } from './support.mjs';

/**
 * Relays to the server at `target` until the test ends. Each connection is a flow; a silent one stays open and carries
 * nothing. So many of the next flows as `silentFlows` are silent. `up` and `down` forward bytes, and may be asynchronous.
 * With `keepsFarSide`, the server does not learn that a client has closed its connection.
 */
export async function link(t, target, host = '127.0.0.1', port = 0) {
  const forward = (bytes, sink) => sink.write(bytes);
  const state = { flows: [], silentFlows: 0, keepsFarSide: false, up: forward, down: forward };
  const sockets = [];
  const pump = async (flow, source, sink, direction) => {
    for await (const bytes of source) {
      if (direction === 'up') flow.sent += bytes.toString('latin1');
      if (!flow.isSilent) await state[direction](bytes, sink);
    }
  };
  const server = net.createServer((near) => {
    const flow = { sent: '', isSilent: state.silentFlows > 0, isClosed: false };
    if (flow.isSilent) state.silentFlows--;
    state.flows.push(flow);
    const far = net.connect(Number(new URL(target).port), new URL(target).hostname);
    const close = () => {
      flow.isClosed = true;
      near.destroy();
      if (!state.keepsFarSide) far.destroy();
    };
    sockets.push(near, far);
    pump(flow, near, far, 'up').then(close, close);
    pump(flow, far, near, 'down').then(close, close);
  });
  await once(server.listen(port, host), 'listening');
  defer(t, () => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return Object.assign(state, {
    port: server.address().port,
    url: `http://${host}:${server.address().port}`,
    silence() {
      for (const flow of state.flows) flow.isSilent = true;
    },
    /** The index of a flow for each time that the client has sent the text on it. */
    carriers: (text) => state.flows.flatMap(({ sent }, index) => Array(sent.split(text).length - 1).fill(index)),
  });
}
