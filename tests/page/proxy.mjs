// A reverse proxy on another host name, with a path prefix, that can lose responses.
import { once } from "node:events";
import http from "node:http";
import { after } from "node:test";

import { otherHost } from "./site.mjs";

// Returns `{ page, requests, lose, hold }`. `page` is its address, `requests` lists the changes that it passed on, and after `lose(pattern)`
// the node executes the next matching request, whose response breaks off. After `hold(pattern)`, which returns `{ arrival, release }`,
// matching requests wait for `release()`; `arrival` resolves with the first one. It sets the headers `added`.
export async function proxyFor(site, added = {}) {
  const requests = [];
  let lost = null;
  let held = null;
  const server = http.createServer(async (request, answer) => {
    const path = request.url.replace(/^\/ops/, "");
    const line = `${request.method} ${path}`;
    if (held?.pattern.test(line)) {
      held.arrival.resolve();
      await held.release.promise;
    }
    if (request.method !== "GET") requests.push(line);
    const isLost = lost?.test(line);
    if (isLost) lost = null;
    const { origin: _origin, referer: _referer, ...headers } = request.headers;
    const onward = http.request(site.page + path, { method: request.method, headers: { ...headers, ...added, host: new URL(site.page).host } }, (x) => {
      answer.writeHead(x.statusCode, x.headers);
      x.on("error", () => answer.destroy());
      if (isLost) answer.write(" ", () => x.resume().on("end", () => answer.destroy()));
      else x.pipe(answer);
    });
    onward.on("error", () => (answer.headersSent ? answer.destroy() : answer.writeHead(502).end("Bad Gateway")));
    answer.on("close", () => onward.destroy());
    request.pipe(onward);
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  after(() => server.closeAllConnections());
  const lose = (pattern) => {
    lost = pattern;
  };
  const hold = (pattern) => {
    held = { pattern, arrival: Promise.withResolvers(), release: Promise.withResolvers() };
    return { arrival: held.arrival.promise, release: held.release.resolve };
  };
  return { page: `http://${otherHost}:${server.address().port}/ops`, requests, lose, hold };
}
