// An alert's state at each receiver, a failing receiver, and the link to the status page.
import assert from "node:assert/strict";
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";

import { Site, axe, person } from "./site.mjs";

const site = await Site.start();
appendFileSync(
  join(site.directory, "overwatch.conf"),
  `receivers {
  ops { kind = "command", command = "hello", group-wait = 0s }
  chat { kind = "command", command = "import", group-wait = 0s }
}
`,
);
await site.end();
await site.run();
const { ping_path } = await site.call("PUT", "monitors/export", { kind: "heartbeat", interval: "1h", options: { "public-name": "Export" } });
await fetch(`${site.node}${ping_path}/fail`, { method: "POST" });
const context = await person();
const page = await context.newPage();
const row = (name) => page.getByRole("region", { name: "Receivers" }).getByRole("row").filter({ has: page.getByText(name, { exact: true }) });

test("a failing receiver is marked", async () => {
  await page.goto(`${site.page}/#/admin/receivers`);
  await row("chat").getByText("failing", { exact: true }).waitFor({ timeout: 90_000 });
  await row("ops").getByText("ok", { exact: true }).waitFor();
});

test("an alert shows its state at each receiver", async () => {
  const { alerts } = await site.call("GET", "alerts?monitor=export");
  await page.goto(`${site.page}/#/health/alerts/${alerts[0].id}`);
  await row("ops").getByText("Delivered").waitFor();
  await row("chat").getByText("Retrying").waitFor();
  await page.evaluate(axe);
  assert.deepEqual(await page.evaluate(async () => (await globalThis.axe.run({ preload: false })).violations.map((x) => x.id)), []);
});

test("the health summary links to the status page", async () => {
  await page.goto(`${site.page}/#/health`);
  await page.getByRole("link", { name: "Status page" }).click();
  await page.getByRole("heading", { name: "Service status" }).waitFor();
  assert.deepEqual(context.problems, []);
  await context.close();
});
