// The jobs of sysadmin_test.mjs with 3,000 monitors: the number of requests and of elements does not grow with them.
import { deepStrictEqual, match, ok, strictEqual } from "node:assert";
import { test } from "node:test";

import { until } from "./shop.mjs";
import { look, open, person, Site } from "./site.mjs";
import { clockAt, day, hour, minute, picture, recordUptime, restart, screens, startServices } from "./week.mjs";

const total = 3000;
const nameOf = (i) => `site-${i}`;
const broken = [nameOf(1777), nameOf(2999)];
const services = await startServices();
const site = await Site.start({ env: clockAt(Date.now() - 8 * day) });
const add = (i) => site.call("PUT", `monitors/${nameOf(i)}`, { kind: "service", target: `${services.url}/${nameOf(i)}`, interval: broken.includes(nameOf(i)) ? 2 : 60,
  timeout: 30, options: { failures: "1", tags: `production, rack-${Math.floor(i / 300)}` } });
await add(1777);
await restart(site, {});
for (const name of ["system", "disk", "node", "task_queue"]) await site.call("DELETE", `monitors/${name}`);
const start = Math.floor(Date.now() / hour) * hour - 4 * day;
await recordUptime(site, broken[0], start - hour, start + hour, [{ start, length: 25 * minute }]);
for (const name of broken) services.down.add(name);
for (let i = 0; i < total; i += 20) await Promise.all(Array.from({ length: 20 }, (_, k) => i + k).filter((k) => k !== 1777).map(add));
await until(async () => (await site.call("GET", "alerts?q=503")).alerts.length === broken.length, 180_000);

const ann = await person();
const page = await open(ann, site, "#/health/silences");
const press = (name) => page.getByRole("button", { name, exact: true }).last().click();
const rows = (table) => page.getByRole("region", { name: table, exact: true }).locator("tbody tr");
const silences = async () => (await site.call("GET", "silences")).silences;

async function timed(job, act) {
  const began = Date.now();
  await act();
  process.stdout.write(`# ${job}: ${Date.now() - began} ms\n`);
}

async function pictures(name, fullPage) {
  for (const { viewport } of [...screens].reverse()) {
    await page.setViewportSize(viewport);
    await picture(page, name, fullPage);
  }
}

test("the overview counts all, and reads the history of 25", async () => {
  const read = new Set();
  page.on("request", (x) => x.url().includes("name=uptime") && read.add(new URL(x.url()).searchParams.get("resource")));
  const items = page.getByRole("list", { name: "Monitors and schedules" }).getByRole("listitem");
  await timed("overview", async () => {
    await page.goto(`${site.page}/#/`);
    for (const name of ["3,000 monitors", "2 unhealthy"]) await page.getByRole("link", { name, exact: true }).waitFor();
    await items.nth(24).waitFor();
  });
  ok(read.size < total / 10, `${read.size} histories`); // the 25 may change while first checks come in
  strictEqual(await items.count(), 25);
  deepStrictEqual((await items.getByRole("link").allInnerTexts()).slice(0, 2), broken);
  await pictures("many-overview");
});

test("a tag beyond the limit saves nothing, and one of 300 monitors is one row", async () => {
  const dialog = page.getByRole("dialog");
  await look(page, site, "#/health/silences");
  await press("New silence");
  await dialog.getByRole("checkbox", { name: "production" }).check();
  ok((await dialog.getByRole("checkbox").count()) < 100);
  await dialog.getByLabel("Reason").fill("New switch");
  await press("Create silence");
  await dialog.getByRole("alert").getByText("This needs 3,000 new silences, but the limit is 1,000.").waitFor();
  await pictures("many-limit", false);
  deepStrictEqual(await silences(), []);
  await dialog.getByRole("checkbox", { name: "production" }).uncheck();
  await dialog.getByRole("checkbox", { name: "rack-5" }).check();
  await dialog.getByRole("searchbox").fill("2999");
  await dialog.getByRole("checkbox", { name: "site-2999" }).check();
  await timed("saving and listing 301 silences", async () => {
    await press("Create silence");
    await rows("Silences").getByText("301 monitors").waitFor();
  });
  strictEqual(await rows("Silences").count(), 1);
  await pictures("many-silences");
  await until(async () => (await site.call("GET", "alerts?q=503")).alerts.every((x) => x.held_by));
  await press("Delete");
  await dialog.getByRole("button", { name: "Delete" }).click();
  await page.getByText("No silences").waitFor();
  deepStrictEqual(await silences(), []);
});

test("an alert is found, and its monitor lists last week's outage", async () => {
  await look(page, site, "#/health/alerts");
  await page.getByLabel("Period").selectOption("Last 7 days");
  await page.getByRole("searchbox").fill("site-1777");
  await until(async () => (await rows("Alerts").count()) === 1);
  await rows("Alerts").getByRole("link").first().click();
  await timed("outages", async () => {
    await page.getByRole("definition").getByRole("link", { name: broken[0], exact: true }).click();
    await rows("Outages").last().waitFor();
  });
  match(await rows("Outages").last().innerText(), /25 min/);
  deepStrictEqual(ann.problems, []);
});
