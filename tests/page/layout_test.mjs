// Every view with realistic data, at four widths: no control is cut off, and no name is broken inside a word. With
// OVERWATCH_PAGE_ALL it saves pictures for people.
import { deepStrictEqual, match } from "node:assert";
import { spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { fileURLToPath } from "node:url";

import { fillShop, until, Worker } from "./shop.mjs";
import { look, open, person, Site } from "./site.mjs";
import { viewsOf } from "./views.mjs";

const widths = [390, 1024, 1440, 1920];
const pictures = process.env.OVERWATCH_PAGE_ALL && process.argv[4];
if (pictures) mkdirSync(pictures, { recursive: true });

const files = mkdtempSync(join(tmpdir(), "overwatch-layout-"));
after(() => rmSync(files, { recursive: true, force: true }));
mkdirSync(join(files, "uploads"));
writeFileSync(join(files, "uploads", "invoice.pdf"), "invoice");

const recording = fileURLToPath(new URL("../../examples/vehicles/van.vehicle", import.meta.url));
const van = spawn(process.argv[3], ["vehicles", "play", recording, "--listen", "127.0.0.1:0"], { stdio: ["ignore", "pipe", "pipe"] });
after(() => van.kill());
let played = "";
for (const stream of [van.stdout, van.stderr]) stream.on("data", (text) => (played += text));
const [adapter] = await until(() => /127\.0\.0\.1:\d+/.exec(played));

const site = await Site.start("--name", "frankfurt-db1", "--backup-sources", join(files, "uploads"), "--backup-destination", join(files, "repository"),
  { config: `vehicles { delivery_van { adapter = "tcp:${adapter}" } }` });

// Adds what an administrator sets up to the tasks of a shop. Returns the views of single items.
async function fillOperations() {
  const put = (path, body) => site.call("PUT", path, body);
  await put("monitors/checkout_frontend", { kind: "service", target: `${site.node}/api/overwatch/checkout`, interval: 1, options: { tags: "production, payments", failures: "1" } });
  await put("monitors/customer_portal", { kind: "service", target: `${site.node}/health`, interval: 5, options: { "public-name": "Customer portal" } });
  await put("monitors/postgres_basebackup", { kind: "heartbeat", interval: 86400, description: "The nightly base backup of the orders database" });
  await put("monitors/delivery_van", { kind: "vehicle", target: "delivery_van" });
  await put("schedules/offsite_synchronization", { cron: "30 2 * * mon-fri", time_zone: "America/Los_Angeles", task: { name: "Copy the backups offsite", task_type: "noop" } });
  await put("receivers/infrastructure_oncall", { kind: "slack", paused: true, options: { url: "https://hooks.example.org/services/T0/B0/x", from: "critical", tags: "production" } });
  await put("silences/kernel_upgrade", { monitor: "customer_*", reason: "Kernel upgrade of the database servers", by: "ann", starts_at: "+2h", ends_at: "+4h" });
  await put("silences/weekly", { monitor: "misspelt", reason: "Maintenance window", hours: [{ days: ["sun"], from: "02:00", to: "04:00" }], time_zone: "Europe/Berlin" });
  for (const monitor of ["checkout_frontend", "postgres_basebackup"]) await put(`silences/move-${monitor}`, { monitor, reason: "Move to the new rack", starts_at: "+3d", ends_at: "+4d" });
  await put("keys/pricing/exchange_rates", { value: '{"EUR": 1, "USD": 1.08}' });
  await site.call("POST", "access/keys", { name: "continuous_deployment", role: "operator" });
  await Worker.attach(site, { regenerate_product_thumbnails: 2 }, "thumbnailer-frankfurt-1");
  await site.create({ name: "Regenerate the thumbnails", task_type: "regenerate_product_thumbnails" });
  await site.ended(await site.create({ name: "Backup", task_type: "data_backup" }));
  const rollout = await site.call("POST", "rollouts", { all: true, task: { name: "Upgrade the agents", task_type: "user_task", payload: { command: "hello" } } });
  const alert = await until(async () => (await site.call("GET", "alerts?monitor=checkout_frontend")).alerts[0]);
  const [group] = (await site.call("GET", "failures")).groups;
  return {
    alert: `#/health/alerts/${alert.id}`,
    failure: `#/failures/${group.id}`,
    heartbeat: "#/health/monitors/postgres_basebackup",
    "monitor-down": "#/health/monitors/checkout_frontend",
    node: "#/nodes/cluster/frankfurt-db1",
    receiver: "#/admin/receivers/infrastructure_oncall",
    rollout: `#/nodes/rollouts/${rollout.id}`,
    silence: "#/health/silences/weekly",
    vehicle: "#/vehicles/delivery_van",
  };
}

await site.call("PUT", "config", { "tasks.max-concurrent-tasks": 500 });
const { usual, others } = viewsOf(await site.fill());
const shop = await fillShop(site);
const views = { ...usual, ...others, "workflow-failed": `#/workflows/${shop.flow.id}`, ...(await fillOperations()) };

// Runs in the browser. Returns a sentence for each fault of the layout.
function layoutFaults() {
  const found = new Set();
  const isShown = (x) => x.checkVisibility({ visibilityProperty: true }) && !x.closest(".unseen, .skip, svg") && x.getBoundingClientRect().width > 1;
  const nameOf = (x) => `"${(x.getAttribute("aria-label") || x.textContent || x.name).trim().slice(0, 40)}"`;
  const isPhone = innerWidth <= 700;
  // On a phone, tabs, filters and sort buttons scroll sideways and show that. A workflow's graph pans, and clamped text ends in an ellipsis.
  const isMeantToClip = (x) => x.matches(".graph, .clip, .pattern, .subject") || (isPhone && x.matches(".tabs, .status-filter, thead, thead *"));

  if (document.documentElement.scrollWidth > innerWidth) found.add("the page is wider than the screen");
  for (const x of document.querySelectorAll(".scroll"))
    if (x.scrollWidth > x.clientWidth + 1) found.add(`the table ${nameOf(x)} is cut off by ${x.scrollWidth - x.clientWidth} px`);

  for (const x of [...document.querySelectorAll("a[href], button, input, select, textarea, summary")].filter(isShown)) {
    if (x.matches("button, .button") && x.scrollWidth > x.clientWidth + 1) found.add(`the label of ${nameOf(x)} is cut off`);
    const box = x.getBoundingClientRect();
    for (let around = x.parentElement; around && !isMeantToClip(around); around = around.parentElement) {
      if (around !== document.documentElement && getComputedStyle(around).overflowX === "visible") continue;
      const { left, right } = around.getBoundingClientRect();
      if (box.left < left - 1 || box.right > right + 1) found.add(`the control ${nameOf(x)} is cut off`);
    }
  }

  const longestName = 32; // anything longer, such as a hash or an address, may have to be broken
  const range = new Range();
  const isOnSeveralLines = () => new Set([...range.getClientRects()].map((x) => Math.round(x.top))).size > 1;
  for (const walk = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT); walk.nextNode();) {
    const text = walk.currentNode;
    range.selectNodeContents(text);
    if (!isOnSeveralLines() || !isShown(text.parentElement) || text.parentElement.closest("pre, .log, .named .clip")) continue;
    for (const token of text.data.matchAll(/[^\s-]+/g))
      for (const word of token[0].length > longestName ? [] : token[0].matchAll(/[\p{L}\p{N}_]{2,}/gu)) {
        range.setStart(text, token.index + word.index);
        range.setEnd(text, token.index + word.index + word[0].length);
        if (isOnSeveralLines()) found.add(`"${word[0]}" is broken in "${text.data.trim().slice(0, 40)}"`);
      }
  }
  return [...found];
}

const ann = await person();
const page = await open(ann, site);

async function faultsAtEachWidth(name) {
  const found = [];
  for (const width of widths) {
    await page.setViewportSize({ width, height: 900 });
    await page.evaluate(async () => {
      for (let frame = 0; frame < 3; frame++) await new Promise(requestAnimationFrame); // charts and tables follow their size
    });
    found.push(...(await page.evaluate(layoutFaults)).map((x) => `${name} at ${width} px: ${x}`));
    if (pictures) await page.screenshot({ path: join(pictures, `layout-${name}-${width}.png`), fullPage: true });
  }
  return found;
}

test("no view cuts off a control or breaks a name", async () => {
  const found = [];
  const linked = new Set();
  for (const [name, hash] of Object.entries(views)) {
    await look(page, site, hash);
    found.push(...(await faultsAtEachWidth(name)));
    for (const x of await page.locator(".drawer nav a, .tabs a").evaluateAll((all) => all.map((a) => a.hash))) linked.add(x);
  }
  await look(page, site, views.silences);
  await page.getByRole("button", { name: "New silence" }).click();
  await page.getByRole("button", { name: "Recurring" }).click();
  await page.getByRole("checkbox", { name: "production" }).check();
  await page.getByText("Advanced", { exact: true }).click();
  found.push(...(await faultsAtEachWidth("silence-new")));
  await page.keyboard.press("Escape");
  deepStrictEqual(found, []);
  deepStrictEqual(ann.problems, []);
  const aliases = ["#/overview", "#/plans", "#/nodes/cluster", "#/admin/keys"];
  deepStrictEqual([...linked].filter((x) => ![...aliases, ...Object.values(views)].includes(x)), [], "views.mjs lacks these");
});

test("each actor is indented below its supervisor", async () => {
  await look(page, site, views.node);
  const leftOf = (name) => page.getByRole("cell", { name, exact: true }).first().evaluate((cell) => {
    const range = new Range();
    range.selectNode(cell.firstChild.lastChild);
    return range.getBoundingClientRect().left;
  });
  for (const width of widths) {
    await page.setViewportSize({ width, height: 900 });
    const [root, child, grandchild] = [await leftOf("root"), await leftOf("replica_host"), await leftOf("identity_keeper")];
    deepStrictEqual([root < child, child < grandchild], [true, true], `at ${width} px`);
  }
});

test("a failure group of one shows its message", async () => {
  await look(page, site, views.failures);
  await page.getByRole("link", { name: "pg_dump exited with status 1", exact: true }).waitFor();
});

test("the check finds both kinds of fault", async () => {
  await look(page, site, views.monitors);
  await page.evaluate(() => {
    document.querySelector("main h1").style.width = "2em";
    Object.assign(document.querySelector(".toolbar").style, { width: "4em", flexWrap: "nowrap", overflow: "hidden" });
  });
  const found = (await page.evaluate(layoutFaults)).join("\n");
  match(found, /"Health" is broken/);
  match(found, /the control "New monitor" is cut off/);
});
