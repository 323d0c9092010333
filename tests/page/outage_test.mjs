// Three nodes of which one goes down, behind a proxy: whether it is safe to stop a node, the status page and the list of outages.
import { doesNotMatch, match, strictEqual } from "node:assert";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { promisify } from "node:util";

import { proxyFor } from "./proxy.mjs";
import { listen, until } from "./shop.mjs";
import { binary, look, open, person, picture, Site } from "./site.mjs";

const [a, b, c] = await Site.cluster(["a", "b", "c"]);
await until(async () => (await a.call("GET", "cluster")).nodes.every((x) => x.stop_obstacle === null));
const proxy = await proxyFor(a);
const ann = await person();
const page = await open(ann, proxy);
const visitor = await ann.newPage();
const button = (name, within = page) => within.getByRole("button", { name, exact: true });
const drain = (...options) => promisify(execFile)(binary, ["--url", a.node, "cluster", "drain", "b", ...options]);
let status = 200;
const shop = await listen((_, response) => response.writeHead(status).end());

async function expectStatus(state) {
  await until(async () => {
    await visitor.goto(`${proxy.page}/status?at=${Date.now()}`);
    return (await visitor.locator(`strong.state.${state}`).count()) === 1;
  });
}

test("without a published monitor, the status page says so in words", async () => {
  strictEqual((await visitor.goto(`${proxy.page}/status`)).status(), 404);
  await visitor.getByText("No status page is published.").waitFor();
});

test("Check now reaches the server that checks the monitor", async () => {
  await a.call("PUT", "monitors/shop", { kind: "service", target: `http://${shop}/`, node: "b", interval: "1h", options: { "public-name": "Shop", failures: 1, successes: 1 } });
  await expectStatus("operational");
  status = 503;
  await look(page, proxy, "#/health/monitors/shop");
  await button("Check now").click();
  await page.getByText("The result was recorded.").waitFor();
  await expectStatus("outage");
});

test("a drained node is safe to stop only while the others are a quorum", async () => {
  await drain();
  await until(async () => {
    const { nodes, partitions } = await a.call("GET", "cluster");
    return partitions[0].leader !== "b" && nodes.every((x) => x.stop_obstacle === null);
  });
  match((await drain("--wait")).stdout, /it is safe to stop b\n$/);
  await look(page, proxy, "#/nodes/cluster/b");
  await page.getByText("Drained. It is safe to stop this node.").waitFor();
  await page.locator(".page-header .status", { hasText: "draining" }).waitFor();
  await c.end("SIGKILL");
  await page.getByText(/It is not safe to stop this node: .*c is down/).waitFor();
  doesNotMatch(await page.locator("main").innerText(), /It is safe/);
  await picture(page, "not-safe-to-stop");
  await until(async () => (await a.call("GET", "cluster")).partitions.every((x) => x.leader && x.leader !== "c"));
  match((await drain()).stderr, /it is not safe to stop b: partition 0 would lose its quorum, .*c is down/);
  await button("Resume").click();
  await button("Drain…").waitFor();
});

test("with one node down, the outage list and the status page follow the service", async () => {
  await expectStatus("outage");
  await picture(visitor, "status-with-one-down");
  await look(page, proxy, "#/health/monitors/shop");
  const outages = page.getByRole("region", { name: "Outages", exact: true });
  await outages.getByText("ongoing").waitFor();
  match(await outages.locator("time").first().innerText(), /\d\d:\d\d:\d\d/);
  status = 200;
  await button("Check now").click();
  await page.getByText("The result was recorded.").waitFor();
  await page.keyboard.press("Escape");
  await outages.getByText("ongoing").waitFor({ state: "detached" });
  await page.getByText(/^1 outage/).waitFor();
  await page.getByRole("img", { name: /[12] with downtime/ }).waitFor();
  await picture(page, "outages-with-one-down");
  await expectStatus("operational");
});

test("without a quorum, the status is unknown", async () => {
  await b.end("SIGKILL");
  await expectStatus("unknown");
});

test("nothing went wrong on the way", () => strictEqual(ann.problems.join("\n"), ""));
