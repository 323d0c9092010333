// A system administrator's three jobs, on a desk and on a phone, after a week: is everything up, planning a maintenance, and what
// was down. With OVERWATCH_PAGE_ALL it saves pictures for people.
import { deepStrictEqual, doesNotMatch, match, ok, strictEqual } from "node:assert";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { failure, until } from "./shop.mjs";
import { axe, look, open, person, Site } from "./site.mjs";
import { day, formula, hour, minute, picture, recordUptime, screens, startWeek } from "./week.mjs";

const { site, services, outages, worker, run } = await startWeek();
const zone = "Asia/Colombo"; // 5:30 h ahead of UTC
const local = (time) => new Date(time + 5.5 * hour).toISOString().slice(0, 16).replace("T", " ");
const silences = async () => (await site.call("GET", "silences")).silences;
const texts = async (locator) => (await locator.allInnerTexts()).map((x) => x.replace(/\s+/g, " ").trim());

async function userAt(screen, hash = "#/") {
  const ann = await person({ ...screen, timezoneId: zone, bypassCSP: true }); // for axe
  const page = await open(ann, site, hash);
  return {
    page,
    dialog: page.getByRole("dialog"),
    press: (name) => page.getByRole("button", { name, exact: true }).last().click(),
    rows: (table) => page.getByRole("region", { name: table, exact: true }).locator("tbody tr"),
    async check(name, fullPage) {
      await picture(page, name, fullPage);
      await page.evaluate(axe);
      const { violations } = await page.evaluate(() => window.axe.run(document, { resultTypes: ["violations"] }));
      deepStrictEqual(violations.filter((x) => ["serious", "critical"].includes(x.impact)).map((x) => `${x.id}: ${x.nodes[0].html}`), []);
      strictEqual(await page.evaluate(() => document.documentElement.scrollWidth), screen.viewport.width);
    },
    async leave() {
      deepStrictEqual(ann.problems, []);
      await ann.close();
    },
  };
}

async function savedCsv(page) {
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: "Save as CSV" }).click()]);
  return readFileSync(await download.path(), "utf8").trim().split("\r\n");
}

// The machine's own monitors depend on what else runs on it.
for (const name of ["system", "disk", "node", "task_queue"]) await site.call("DELETE", `monitors/${name}`);
await site.call("PUT", "receivers/ops", { kind: "webhook", options: { url: `${services.url}/hook` } });

for (const screen of screens) {
  const { width, height } = screen.viewport;

  test(`is everything up? (${width} px)`, async () => {
    const { page, check, leave, rows } = await userAt(screen);
    const counts = (noun) => page.getByRole("group", { name: `${noun}s by status` });
    const items = page.getByRole("list", { name: "Monitors and schedules" }).getByRole("listitem");
    await until(async () => (await texts(counts("monitor").getByRole("link"))).join() === "9 monitors,1 unhealthy,7 healthy,1 paused");
    await items.filter({ hasText: "nextcloud" }).getByRole("img", { name: /24 periods of 1 h with data, 2 with downtime/ }).waitFor();
    deepStrictEqual(await texts(counts("schedule").getByRole("link")), ["3 schedules", "1 failing", "2 healthy"]);
    deepStrictEqual((await texts(items)).slice(0, 3), ["mail unhealthy", "offsite-sync failing", `${formula} healthy`]);
    await items.filter({ hasText: "invoices" }).getByRole("img", { name: "8 recent runs, 2 failed" }).waitFor();
    const attention = page.getByRole("list", { name: "Needs attention" });
    await attention.getByText("rsync: connection timed out").first().waitFor();
    await check("sysadmin-overview");
    const box = await items.nth(1).boundingBox();
    ok(box.y + box.height < height, "the counts and the troubled ones are on the first screen");
    doesNotMatch(await attention.innerText(), /out of paper/);
    await counts("monitor").getByRole("link", { name: "1 unhealthy" }).click();
    await rows("Monitors").getByRole("link", { name: "mail" }).waitFor();
    strictEqual(await rows("Monitors").count(), 1);
    await leave();
  });

  test(`plan a maintenance without typing a pattern (${width} px)`, async () => {
    const { page, dialog, press, rows, check, leave } = await userAt(screen, "#/health/monitors/shop");
    const start = Math.ceil(Date.now() / day) * day + 2 * day;
    await press("Plan maintenance…");
    await dialog.getByRole("checkbox", { name: "db tag of 3" }).check();
    await dialog.getByRole("checkbox", { name: "postgres-replica" }).uncheck();
    await dialog.getByLabel("Starts").fill(local(start).replace(" ", "T"));
    await press("4 h");
    await dialog.getByLabel("Reason").fill("Upgrade to PostgreSQL 18");
    deepStrictEqual(await texts(dialog.getByRole("status").locator("p")),
      ["Silences 2 monitors and 1 schedule: shop, postgres, database-dump.", `From ${local(start)} until ${local(start + 4 * hour)} (4 h).`]);
    await check("sysadmin-maintenance", false);
    deepStrictEqual(await silences(), []);
    await press("Create silence");
    await page.getByRole("region", { name: "Maintenance" }).getByRole("link", { name: "Upgrade to PostgreSQL 18" }).click();
    const stored = async () => (await silences()).map((x) => [x.monitor ?? `${x.resource_type} ${x.resource_id}`, Date.parse(x.starts_at), Date.parse(x.ends_at)]).sort();
    deepStrictEqual(await stored(), ["postgres", "schedule database-dump", "shop"].map((x) => [x, start, start + 4 * hour]));
    await rows("Silences").getByText("postgres, shop, database-dump").waitFor();
    strictEqual(await rows("Silences").count(), 1);
    await check("sysadmin-silences");

    await press("Edit");
    await dialog.getByRole("checkbox", { name: "shop" }).uncheck();
    await dialog.getByRole("searchbox").fill("next");
    await dialog.getByRole("checkbox", { name: "nextcloud" }).check();
    await dialog.getByLabel("Ends").fill(local(start + 5 * hour).replace(" ", "T"));
    await press("Save");
    await rows("Silences").getByText("nextcloud, postgres, database-dump").waitFor();
    deepStrictEqual(await stored(), ["nextcloud", "postgres", "schedule database-dump"].map((x) => [x, start, start + 5 * hour]));
    await press("Delete");
    await dialog.getByRole("button", { name: "Delete" }).click();
    await page.getByText("No silences").waitFor();
    deepStrictEqual(await silences(), []);
    await leave();
  });

  test(`what was down last week, and for how long? (${width} px)`, async () => {
    const { page, rows, check, leave } = await userAt(screen, "#/health/alerts");
    const shown = (...monitors) => until(async () => (await texts(rows("Alerts").locator("td:first-child a"))).map((x) => x.split(/[: ]/)[0]).join() === monitors.join());
    await page.getByLabel("Period").selectOption("Last 7 days");
    await page.getByRole("searchbox").fill("http 503");
    await shown("mail", "wiki", "shop");
    match(await rows("Alerts").last().innerText(), new RegExp(`${local(outages.shop[0].start).slice(0, 13)}:\\d\\d\\s+lasted 4[67] min`));
    await page.getByText("Resolved alerts are kept for 30 days").waitFor();
    await check("sysadmin-alerts");
    await page.getByLabel("Period").selectOption("Date range");
    await page.getByLabel("Last day").fill(local(outages.shop[0].start).slice(0, 10));
    await shown("shop");
    await check("sysadmin-alerts-between");
    await rows("Alerts").getByRole("link").click();
    await page.getByRole("definition").getByRole("link", { name: "shop", exact: true }).click();

    await page.getByText(/^3 outages, 52 min/).waitFor();
    const [header, ...lines] = (await savedCsv(page)).map((line) => line.replaceAll('"', "").split(","));
    deepStrictEqual(header, ["monitor", "started", "ended", "time_zone", "downtime_seconds", "precision_seconds", "note"]);
    deepStrictEqual(lines.map((x) => [x[0], x[3], x[5]]), [["shop", zone, "10"], ["shop", zone, "300"], ["shop", zone, "300"]]);
    for (const [i, { start, length }] of [...outages.shop].reverse().entries()) {
      const [, started, ended, , seconds, precision] = lines[i];
      const error = (text, time) => Math.abs(Date.parse(`${text.replace(" ", "T")}+05:30`) - time) / 1000;
      ok(error(started, start) < precision && error(ended, start + length) < precision && Math.abs(seconds - length / 1000) <= 30, lines[i].join());
      ok((await rows("Outages").nth(i).innerText()).includes(started.slice(0, 16)));
    }
    await check("sysadmin-monitor");
    for (const [period, title] of [["day", "24 hours"], ["month", "30 days"], ["year", "1 year"]]) {
      await page.getByRole("navigation", { name: "Period of the outages" }).getByRole("link", { name: title }).click();
      await page.getByText(period === "day" ? /^1 outage, 3 min 20 s in total/ : /^3 outages/).waitFor();
      const listed = Number(/uptime ([\d.]+)%/.exec(await until(async () => (await texts(page.locator(".outage-total")))[0]))[1]);
      const { uptime } = await site.call("GET", "monitors/shop");
      ok(Math.abs(listed - uptime[period]) < 0.02, `${listed}% and ${uptime[period]}% in ${title}`);
    }
    await leave();
  });
}

const desk = await userAt(screens[0]);
const { page, dialog, press, rows } = desk;
const visit = async (hash) => {
  await page.goto("about:blank");
  await look(page, site, hash);
};

test("a name stays text in the CSV file", async () => {
  await visit(`#/health/monitors/${encodeURIComponent(formula)}`);
  match((await savedCsv(page))[1], /^"'=SUM\(1,2\) ""wiki"" <b>","[^"]+","[^"]+","Asia\/\w+",600,10,""$/);
});

test("time without samples is neither up nor down, and an outage may not have ended", async () => {
  const start = Math.floor(Date.now() / hour) * hour - 30 * hour;
  await recordUptime(site, "checkout", start - minute, start + 2 * minute, [{ start, length: hour }]);
  await visit("#/health/monitors/checkout");
  await page.getByText(/no data for [67] d/).waitFor();
  match(await rows("Outages").innerText(), /then no data\s+2 min/);
  await until(async () => (await site.call("GET", "metrics/series?resource=monitor/mail&name=uptime&from=-1m")).points.at(-1)?.max === 0);
  await visit("#/health/monitors/mail");
  await rows("Outages").getByText("ongoing").waitFor();
});

test("a new monitor does not list the outages of a removed one", async () => {
  await recordUptime(site, "again", Date.now() - 2 * hour, Date.now() - 10_000, [{ start: 0, length: Infinity }]);
  await site.call("PUT", "monitors/again", { kind: "service", target: `${services.url}/again` });
  await visit("#/health/monitors/again");
  await page.locator(".outage-total").getByText(/^No (data|outages recorded)$/).waitFor();
  await site.call("DELETE", "monitors/again");
});

test("a maintenance suppresses what was picked and nothing else, and the menu's zone applies", async () => {
  await page.evaluate(() => localStorage.setItem("overwatch.zone", "UTC"));
  await visit("#/health/silences");
  await press("New silence");
  await dialog.getByLabel("Reason").fill("now");
  await press("Create silence");
  await dialog.getByRole("alert").getByText("Select a monitor").waitFor();
  for (const name of ["mail", "invoices"]) await dialog.getByRole("checkbox", { name }).check();
  await dialog.getByLabel("Ends").fill("2040-06-01T12:00");
  await press("Create silence");
  await rows("Silences").getByText("active").waitFor();
  deepStrictEqual((await silences()).map((x) => x.ends_at.slice(0, 16)), ["2040-06-01T12:00", "2040-06-01T12:00"]);
  const heldBy = async (query) => (await site.call("GET", `alerts?${query}`)).alerts[0].held_by;
  await until(() => heldBy("monitor=mail"));
  strictEqual(await heldBy("resource_id=offsite-sync"), null);

  await press("Edit");
  const [one] = await silences();
  await site.call("PUT", `silences/${one.name}`, { monitor: "theirs", reason: "theirs", ends_at: "+1h" });
  await press("Save");
  await dialog.getByRole("alert").getByText("someone else changed").waitFor();
  for (const x of await silences()) await site.call("DELETE", `silences/${x.name}`);
});

test("a monitor's page shows a silence that was created from its alert", async () => {
  await visit("#/health/monitors/mail");
  await press("Silence…");
  await dialog.getByLabel("Reason").fill("from the alert");
  await press("Create silence");
  await page.getByRole("region", { name: "Maintenance" }).getByText(/Silenced:.*only Resource type.*from the alert/).waitFor();
  for (const x of await silences()) await site.call("DELETE", `silences/${x.name}`);
});

test("saving continues after an error, without duplicates", async () => {
  await visit("#/health/silences");
  await page.route(/\/silences\?/, (route) => (route.request().postData()?.includes('"wiki"') ? route.abort() : route.continue()));
  await press("New silence");
  await dialog.getByRole("checkbox", { name: "web tag of 4" }).check();
  await dialog.getByLabel("Reason").fill("proxy");
  await press("Create silence");
  await dialog.getByRole("alert").getByText("Only 3 of 4 silences were saved").waitFor();
  await page.unrouteAll();
  await press("Create silence");
  await rows("Silences").getByText("4 monitors").waitFor();
  const all = await silences();
  deepStrictEqual([all.length, new Set(all.map((x) => x.starts_at + x.ends_at)).size], [4, 1]);
  for (const x of all) await site.call("DELETE", `silences/${x.name}`);
});

test("the browser asks before leaving while a maintenance is being saved", async () => {
  const asks = () => page.evaluate(() => !window.dispatchEvent(new Event("beforeunload", { cancelable: true })));
  const held = [];
  await visit("#/health/silences");
  await page.route(/\/silences\?/, (route) => (route.request().postData()?.includes('"wiki"') ? held.push(route) : route.continue()));
  await press("New silence");
  await dialog.getByRole("checkbox", { name: "web tag of 4" }).check();
  await dialog.getByLabel("Reason").fill("slow");
  await press("Create silence");
  await until(() => held.length > 0);
  ok(await asks());
  await held[0].continue();
  await rows("Silences").getByText("4 monitors").waitFor();
  ok(!(await asks()));
  await page.unrouteAll();
  for (const x of await silences()) await site.call("DELETE", `silences/${x.name}`);
});

test("a failure group needs attention until every task of it is a run of a recovered schedule", async () => {
  const isListed = async (pattern) => (await site.call("GET", "failures?hide_recovered=true")).groups.some((x) => x.pattern === pattern);
  const shared = failure("the disk is full");
  for (const name of ["invoices", "database-dump"]) await run(name, shared);
  await run("invoices");
  ok(await isListed("the disk is full"), "one of its schedules still fails");
  await run("database-dump");
  ok(!(await isListed("the disk is full")));
  await visit("#/failures");
  await page.getByRole("link", { name: "the disk is full" }).waitFor();

  const byHand = await site.create({ name: "by hand", task_type: "job" });
  await worker.run("job", 1, () => shared);
  await site.ended(byHand);
  ok(await isListed("the disk is full"), "one of its tasks is no run");
  await site.create({ name: "held", task_type: "job", on_exhausted: "hold" });
  await worker.run("job", 1, () => failure("the printer is out of paper"));
  await until(() => isListed("the printer is out of paper"));
});

test("what cannot be read, hangs or has never run is not shown as healthy", async () => {
  await site.call("PUT", "schedules/new", { interval: "300d", task: { name: "new", task_type: "job" } });
  await site.call("PUT", "schedules/hangs", { interval: 1, task: { name: "hangs", task_type: "user_task", payload: { command: "wait" } } });
  await visit("#/");
  for (const name of ["1 alerting", "1 no result yet", "2 healthy"]) await page.getByRole("group", { name: "schedules by status" }).getByRole("link", { name }).waitFor();
  await page.getByRole("group", { name: "schedules by status" }).getByRole("link", { name: "2 healthy" }).click();
  await rows("Schedules").first().waitFor();
  deepStrictEqual((await texts(rows("Schedules").locator(".named a"))).sort(), ["database-dump", "invoices"]);
  await page.route(/\/overwatch\/schedules/, (route) => route.abort());
  await visit("#/");
  await page.getByRole("alert").getByText("The node is unreachable").waitFor();
  await desk.leave();
});

test("the overview of a node with only built-in monitors has no such panel", async () => {
  const ann = await person();
  const fresh = await open(ann, await Site.start(), "#/");
  await fresh.getByRole("list", { name: "Fullest disks" }).waitFor();
  strictEqual(await fresh.getByRole("heading", { name: "Monitors and schedules" }).count(), 0);
  await ann.close();
});
