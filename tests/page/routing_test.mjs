// After an import from Uptime Kuma, a new monitor notifies nobody. The web UI warns of that, and its form fixes it.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { test } from "node:test";

import { until } from "./shop.mjs";
import { look, open, person, Site } from "./site.mjs";

const pushed = [];
const server = createServer(async (request, response) => {
  if (request.method !== "POST") return response.writeHead(request.url === "/wiki" ? 503 : 200).end();
  pushed.push(await text(request));
  response.end('{"id": "1"}');
});
await once(server.listen(0, "127.0.0.1").unref(), "listening");
const url = `http://127.0.0.1:${server.address().port}`;

const site = await Site.start();
const database = join(site.directory, "kuma.db");
const channel = JSON.stringify({ type: "ntfy", ntfyserverurl: url, ntfytopic: "ops" });
const tables = `CREATE TABLE monitor AS SELECT 1 id, 'shop' name, 'http' type, 1 active, 60 interval, '${url}' url;
  CREATE TABLE notification AS SELECT 1 id, 'My Ntfy Alert (1)' name, '${channel}' config;
  CREATE TABLE monitor_notification AS SELECT 1 id, 1 monitor_id, 1 notification_id;`;
execFileSync("python3", ["-c", "import sqlite3, sys; sqlite3.connect(sys.argv[1]).executescript(sys.argv[2])", database, tables]);
const overwatch = (words, input) => execFileSync(process.argv[3], ["--url", site.node, ...words], { input, stdio: "pipe" });
overwatch(["apply", "-"], overwatch(["monitors", "import", database]));
await site.call("PATCH", `receivers/${encodeURIComponent("My Ntfy Alert (1)")}`, { options: { "group-wait": "0s" } });

const context = await person();
const page = await open(context, site, "#/health/new-monitor");
const press = (name) => page.getByRole("button", { name }).click();
const heading = (name) => page.getByRole("heading", { name, exact: true, level: 1 }).waitFor();
const warning = (noun) => page.getByText(`This ${noun} notifies nobody.`).waitFor();
const notifies = () => page.getByText("Notifies: My Ntfy Alert (1)").waitFor();

test("the form, the monitor's page and the overview warn of a monitor that no receiver selects", async () => {
  await page.getByLabel("Name", { exact: true }).fill("wiki");
  await page.getByLabel("Target").fill(`${url}/wiki`);
  await page.getByLabel("Check interval").fill("1s");
  await page.getByLabel("Failed checks before an alert").fill("2");
  await warning("monitor");
  await press("Create monitor");
  await heading("wiki");
  await warning("monitor");
  await page.getByText(`${url}/wiki: HTTP 503`, { exact: true }).waitFor();
  await look(page, site, "#/");
  await page.getByRole("region", { name: "Routing" }).getByRole("link", { name: "wiki" }).click();
  assert.deepEqual(pushed, []);
});

test("a tag from the form brings the notification, and the list finds the tag", async () => {
  await page.getByRole("link", { name: "Edit" }).click();
  await press("Add tag notify:");
  await notifies();
  await press("Save");
  await heading("wiki");
  await notifies();
  await until(() => pushed.some((x) => x.includes("wiki")));
  await look(page, site, "#/health/monitors?q=notify:my");
  await page.getByRole("row", { name: /wiki.*notify:My-Ntfy/ }).waitFor();
  assert.equal(await page.getByRole("row", { name: /task_queue/ }).count(), 0);
});

test("a schedule shows its receivers too", async () => {
  await site.call("PUT", "schedules/dump", { cron: "@yearly", task: { name: "dump", task_type: "noop" } });
  await look(page, site, "#/plans/schedules/dump");
  await warning("schedule");
  await page.getByRole("link", { name: "Edit" }).click();
  await press("Add tag notify:");
  await press("Save");
  await heading("dump");
  await notifies();
});

test("an edit keeps each option that it does not change, and a new heartbeat suggests a grace period", async () => {
  const options = { text: " padded ", body: "a\r\nb", verify: "false", "absent-text": "", "header.X-Key": "secret" };
  const before = await site.call("PUT", "monitors/api", { kind: "service", target: url, options });
  await look(page, site, "#/health/new-monitor?like=api");
  await page.getByText("More options").click();
  await page.getByLabel(/^Redirects/).fill("0");
  await press("Save");
  await heading("api");
  assert.deepEqual((await site.call("GET", "monitors/api")).options, { ...before.options, redirects: "0" });

  await look(page, site, "#/health/new-monitor");
  await page.getByLabel("Kind").selectOption("heartbeat");
  assert.equal(await page.getByLabel(/^Grace period/).inputValue(), "1h");
  assert.deepEqual(context.problems, []);
});
