// Three nodes: from an empty cluster to a notification, in the browser alone, and on after the leader is killed.
import assert from "node:assert/strict";
import { once } from "node:events";
import { appendFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { after, test } from "node:test";

import { until } from "./shop.mjs";
import { Site, axe, person } from "./site.mjs";

async function listen(handler, port = 0) {
  const server = createServer(handler).listen(port, "127.0.0.1").unref();
  await once(server, "listening");
  return server;
}

async function stop(server) {
  server.close().closeAllConnections();
  await once(server, "close");
}

const topic = "topic-5e1f0c";
const pushed = [];
const ntfy = await listen(async (request, response) => {
  const message = await json(request);
  if (message.topic !== topic) return response.writeHead(403).end(JSON.stringify({ code: 40301, http: 403, error: "forbidden" }));
  pushed.push(message);
  response.end(JSON.stringify({ id: `m${pushed.length}`, time: 1, event: "message", topic }));
});
const ntfyUrl = `http://127.0.0.1:${ntfy.address().port}`;
const serveShop = (port) => listen((_, response) => response.end("open"), port);
let shop = await serveShop();
const shopPort = shop.address().port;
const aboutShop = () => pushed.filter((x) => x.title.includes("shop"));

const names = ["a", "b", "c"];
const sites = await Site.cluster(names);
const leader = await until(async () => sites[names.indexOf((await sites[0].call("GET", "cluster")).partitions[0]?.leader)]);
const [site, other] = sites.filter((x) => x !== leader);

const context = await person();
after(() => context.close());
const page = await context.newPage();
const notice = page.getByText("Nobody is notified of alerts.");
const button = (name) => page.getByRole("button", { name, exact: true });
const results = (word) => page.getByRole("main").getByRole("status").getByText(word, { exact: true });

test("the overview and the monitor form point out that nobody is notified", async () => {
  for (const hash of ["#/", "#/health/new-monitor"]) {
    await page.goto(`${site.page}/${hash}`);
    await page.reload();
    await notice.waitFor();
  }
});

test("a receiver is tested from every server before it is saved", async () => {
  await page.getByRole("link", { name: "Add a receiver" }).click();
  await page.getByRole("heading", { name: "New receiver" }).waitFor();
  await page.getByLabel("Name", { exact: true }).fill("phone");
  await page.getByLabel("Group wait").fill("0s");
  await page.getByLabel("Group interval").fill("0s");
  await page.getByLabel(/^URL/).fill(ntfyUrl);
  await button("Send test notification").click();
  await page.getByRole("alert").getByText("has no topic").waitFor();
  await page.getByLabel(/^URL/).fill(`${ntfyUrl}/another-topic`);
  await button("Send test notification").click();
  await results("failed").nth(2).waitFor();
  await page.getByText(/from c: .*forbidden/).waitFor();
  await page.getByLabel(/^URL/).fill(`${ntfyUrl}/${topic}`);
  await button("Send test notification").click();
  await results("delivered").nth(2).waitFor();
  assert.equal(pushed.length, 3);
  await page.evaluate(axe);
  assert.deepEqual(await page.evaluate(async () => (await globalThis.axe.run({ preload: false })).violations.map((x) => x.id)), []);
  await button("Create receiver").click();
  await page.getByRole("row", { name: /phone ntfy/ }).waitFor();
});

test("an edit keeps the secret without showing it", async () => {
  await page.getByRole("link", { name: "Edit" }).click();
  assert.equal(await page.getByLabel(/^URL/).inputValue(), "***");
  await page.getByLabel("Monitors").first().fill("shop");
  await button("Save").click();
  await page.getByRole("row", { name: /monitors shop/ }).waitFor();
  const { options } = await other.call("GET", "receivers/phone");
  assert.deepEqual(options, { url: "***", monitors: ["shop"], "group-wait": "0s", "group-interval": "0s" });
});

test("a stopped service reaches the phone", async () => {
  await page.goto(`${site.page}/#/health/new-monitor`);
  await page.getByLabel("Check interval").fill("1s");
  await page.getByLabel("Name", { exact: true }).fill("shop");
  await page.getByLabel("Target").fill(`http://127.0.0.1:${shopPort}/`);
  assert.equal(await notice.count(), 0);
  await button("Create monitor").click();
  await page.getByRole("heading", { name: "shop" }).waitFor();
  await stop(shop);
  assert.equal((await until(() => aboutShop()[0])).priority, 5);
});

test("differing configuration files are found", async () => {
  assert.deepEqual((await site.call("GET", "receiver-differences")).differences, []);
  appendFileSync(join(other.directory, "overwatch.conf"), 'receivers { local { kind = "command", command = "hello" } }\n');
  other.child.kill("SIGHUP");
  const found = await until(async () => (await site.call("GET", "receiver-differences")).differences[0]);
  assert.equal(found.setting, "receivers.local");
  assert.equal(found.missing_on.length, 2);
});

test("notifications go on after the leader is killed", async () => {
  await until(async () => {
    const [alert] = (await site.call("GET", "alerts?monitor=shop")).alerts;
    return (await site.call("GET", `alerts/${alert.id}`)).deliveries[0].state === "delivered";
  });
  await leader.end("SIGKILL");
  shop = await serveShop(shopPort);
  assert.equal((await until(() => aboutShop()[1], 120_000)).priority, 3);
  await stop(shop);
  assert.equal((await until(() => aboutShop()[2])).priority, 5);
  await page.goto(`${site.page}/#/admin/receivers`);
  await page.getByRole("row", { name: /phone/ }).getByRole("button", { name: "Send test notification" }).click();
  await results("not tested").waitFor();
  assert.equal(await results("delivered").count(), 2);
  assert.equal(aboutShop().length, 3);
  assert.deepEqual(context.problems, []);
});

test("the last server reports the lost quorum by its own copy of the receiver", async () => {
  await site.call("PATCH", "receivers/phone", { options: { monitors: ["node"] } });
  await site.call("POST", "receivers/phone/test"); // each server has applied the change by then
  await other.end("SIGKILL");
  await until(() => pushed.some((x) => /quorum|majority/i.test(x.title + x.message)), 180_000);
  await page.reload();
  await page.getByText("managed receivers are not listed").waitFor();
});
