// Views show the node's state and infer none, and every reason leads to its remedy. The browser uses plain HTTP from another host name.
import { deepStrictEqual, doesNotMatch, match, ok, strictEqual } from "node:assert";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";

import { proxyFor } from "./proxy.mjs";
import { failure, listen, until, Worker } from "./shop.mjs";
import { look, open, person, picture, Site } from "./site.mjs";

const files = mkdtempSync(join(tmpdir(), "overwatch-backups-"));
after(() => rmSync(files, { recursive: true }));
const [source, destination] = ["source", "backups"].map((x) => join(files, x));
const site = await Site.start({ config: `backup { roots = ["${files}"], sources = ["${source}"], destination = "${destination}" }` });
for (const kind of ["system", "disk", "node", "task_queue"]) await site.call("PUT", `monitors/${kind}`, { kind, paused: true }); // a busy machine raises no alert
const proxy = await proxyFor(site);
const remote = await proxyFor(site, { "x-forwarded-for": "203.0.113.5" }); // its clients need a key
const worker = await Worker.attach(site, { mail: 10, job: 2 });
const ann = await person({ viewport: { width: 1280, height: 900 } });
const page = await open(ann, proxy);
const main = page.locator("main#main");
const dialog = page.getByRole("dialog");
const button = (name, within = page) => within.getByRole("button", { name, exact: true });
const visit = (hash) => look(page, proxy, hash);

test("a paused limit is a stalled queue, and is resumed where it shows", async () => {
  await site.call("PATCH", "limits/concurrency:db", { paused: true });
  const task = await site.create({ name: "migrate", concurrency: { key: "db", limit: 1 } });
  await visit("#/");
  await page.getByRole("link", { name: "Limit concurrency:db" }).waitFor();
  await visit(`#/tasks/${task.id}`);
  await page.getByText("The limit concurrency:db is paused.").waitFor();
  await button("Resume limit").click();
  strictEqual((await site.ended(task)).status, "completed");
});

test("a wait names the holder of its lock, and who closed its gates", async () => {
  const holder = await site.create({ name: "reindex", task_type: "job", resources: { exclusive: ["db"] } });
  const [attempt] = await worker.claim("job");
  const waiter = await site.create({ name: "vacuum", resources: { exclusive: ["db"] } });
  await visit(`#/tasks/${waiter.id}`);
  const reason = page.getByRole("region", { name: "Waiting" });
  match(await reason.getByRole("link", { name: "reindex" }).getAttribute("href"), new RegExp(holder.id));
  await picture(page, "lock-holder");
  await button("Cancel the holder…").click();
  await button("Cancel task", page.getByRole("dialog", { name: "Cancel reindex?" })).click();
  await until(async () => (await site.call("GET", `tasks/${holder.id}`)).cancel_requested);
  await worker.finish(attempt);

  for (const name of ["freeze", "audit"]) await site.call("PUT", `gates/${name}`, { kind: "manual", open: false, by: "bob", reason: "until Monday" });
  const gated = await site.create({ name: "publish", required_gates: ["freeze", "audit"], on_closed_gate: "wait" });
  await visit(`#/tasks/${gated.id}`);
  await reason.getByText(/closed .*by bob: until Monday/).waitFor();
  for (const name of ["freeze", "audit"]) {
    await visit(`#/plans/gates/${name}`);
    await page.getByRole("link", { name: "publish" }).waitFor();
  }
  await visit("#/");
  await page.getByText("1 task is queued or waiting.").waitFor();
  doesNotMatch(await main.innerText(), /stalled/);
});

test("the overview counts open failures, and shows a percentile as a bound", async () => {
  const tasks = await Promise.all([1, 2, 3].map((n) => site.create({ name: `mail ${n}`, task_type: "mail" })));
  await worker.run("mail", 3, () => ({ ...failure("SMTP 421"), execution_time: 7 }));
  await site.call("POST", `tasks/${tasks[0].id}/retry`);
  await worker.run("mail", 1, () => ({ execution_time: 7 }));
  const p95 = (await site.call("GET", "stats?percentiles=true")).p95_execution_time.mail;
  await page.reload();
  const row = page.getByRole("region", { name: "Task types" }).getByRole("row").filter({ hasText: "mail" });
  const [, bound, unit] = /≤ ([\d.]+) (m?s)/.exec(await row.getByText("≤").innerText());
  ok(bound / (unit === "ms" ? 1000 : 1) >= p95);
  deepStrictEqual((await row.getByRole("cell").allInnerTexts()).slice(4, 7).map((x) => x.trim()), ["0", "1", "2"], "waiting, completed and failed at 1,280 px");
  await row.scrollIntoViewIfNeeded();
  await picture(page, "overview-1280");
});

test("the worst of all active alerts comes first, and is found by its title", async () => {
  const push = (resource_id, value) => ({ resource_id, name: "heat", value, warning: 5, critical: 8 });
  await site.call("POST", "monitors/values", push("reactor", 9));
  await until(async () => (await site.call("GET", "alerts?resource_id=reactor")).alerts.length);
  await site.call("POST", "monitors/values", Array.from({ length: 55 }, (_, i) => push(`oven ${i}`, 6)));
  await until(async () => (await site.call("GET", "alerts?resource_type=custom")).alerts.length === 56);
  for (const hash of ["#/health", "#/health/alerts"]) {
    await visit(hash);
    match(await page.getByRole("region", { name: "Alerts" }).locator("tbody tr").first().innerText(), /reactor.*critical/s);
  }
  await picture(page, "worst-first");
  await visit("#/health/alerts?from=2030-01-02T00:00:00Z&to=2030-01-01T00:00:00Z");
  await page.getByText("Could not load").waitFor();
  strictEqual(await page.getByRole("row").count(), 0);
});

test("Check now records its result", async () => {
  let status = 503;
  const target = await listen((_, response) => response.writeHead(status).end());
  await site.call("PUT", "monitors/shop", { kind: "service", target: `http://${target}/`, interval: "1h", options: { failures: 1, successes: 1 } });
  await until(async () => (await site.call("GET", "monitors/shop")).status === "unhealthy");
  status = 200;
  await visit("#/health/monitors/shop");
  await button("Check now").click();
  await dialog.getByText("The result was recorded.").waitFor();
  await page.locator(".page-header .status", { hasText: /^healthy$/ }).waitFor();
  await page.keyboard.press("Escape");

  await site.call("PUT", "monitors/patient", { kind: "service", target: `http://${target}/patient`, interval: "1h", options: { failures: 50 } });
  await until(async () => (await site.call("GET", "monitors/patient")).status === "healthy");
  status = 503;
  await visit("#/health/monitors/patient");
  await button("Check now").click();
  await dialog.getByText(/HTTP 503/).waitFor();
  match(await dialog.innerText(), /failed\s+The status changes once further checks confirm this/);
  await picture(page, "check-now");
  await page.keyboard.press("Escape");
});

test("a rule shows its lost events, and a test shows the error of its script", async () => {
  await site.call("PUT", "rules/react", { on: ["task_failed"], condition: "event ~= nil", make: "error('typo')" });
  await until(async () => {
    await site.create({ name: "again", task_type: "job" });
    await worker.run("job", 1, () => failure("no"));
    return (await site.call("GET", "rules/react")).lost_events > 0;
  });
  await visit("#/plans/rules/react");
  await page.getByRole("region", { name: "Lost events" }).waitFor();
  doesNotMatch(await page.locator(".page-header .status").innerText(), /enabled/);
  await button("Test").click();
  await page.getByRole("status").filter({ hasText: "Test result" }).locator("pre", { hasText: "typo" }).waitFor();
  await until(async () => !(await site.call("GET", "rules/react")).waiting_events);
  await button("Reset the count").click();
  await page.getByRole("region", { name: "Lost events" }).waitFor({ state: "detached" });
});

test("backups appear by themselves, show the damage that a verification found, and can be repaired", async () => {
  mkdirSync(source);
  const backUp = async (text) => {
    writeFileSync(join(source, "notes"), text);
    strictEqual((await site.ended(await site.create({ name: "nightly", task_type: "data_backup" }))).status, "completed");
  };
  await backUp("first");
  await visit("#/admin/backups");
  const rows = page.getByRole("region", { name: "Backups", exact: true }).locator("tbody tr");
  await rows.getByText("complete").waitFor();
  await backUp("second");
  await rows.nth(1).waitFor();
  const pack = readdirSync(join(destination, "packs"), { recursive: true }).map((x) => join(destination, "packs", x)).find((x) => statSync(x).isFile());
  writeFileSync(pack, readFileSync(pack).fill(0x55, 0, 48));
  await site.ended(await site.create({ name: "weekly", task_type: "data_backup", payload: { action: "verify" } }));
  await rows.getByText("damaged", { exact: true }).first().waitFor();
  await picture(page, "damaged-backups");
  await button("Repair…").click();
  await button("Repair", dialog).click();
  await page.getByText("Back up again to store what was lost").waitFor();
});

test("a maintenance that becomes recurring loses its end", async () => {
  const { name } = await site.call("POST", "silences", { monitor: "shop", reason: "patch day", ends_at: "+1h" });
  await visit(`#/health/silences/${name}`);
  await button("Recurring").click();
  await page.getByLabel(/^Days/).fill("someday");
  await button("Save").click();
  doesNotMatch(await page.getByRole("alert").innerText(), /\//);
  await page.getByLabel(/^Days/).fill("sun");
  await page.getByLabel("Time zone").last().selectOption("Asia/Kolkata");
  await button("Save").click();
  await page.getByText("Saved silence").waitFor();
  strictEqual((await site.call("GET", `silences/${name}`)).ends_at, null);
});

test("a malformed address breaks no view", async () => {
  await visit("#/plans/gates/100%");
  await page.getByRole("heading", { name: "100%" }).waitFor();
  await visit("#/health/metrics?from=yesterday&to=x");
  await page.getByRole("navigation", { name: "Range" }).waitFor();
});

test("signing in: a worker's key, a limited key, and a session that ends over a form", async () => {
  const key = async (name, more) => (await site.call("POST", "access/keys", { name, role: "operator", ...more })).secret;
  const [forWorker, limited, full] = [await key("w", { role: "worker" }), await key("mailer", { task_types: ["mail"] }), await key("bob")];
  const bob = await person();
  const other = await open(bob, remote, "#/failures");
  const signIn = async (secret) => {
    await other.getByLabel(/^Access key/).fill(secret);
    await button("Sign in", other).click();
  };
  await signIn(forWorker);
  await other.getByText(/role worker, which cannot read/).waitFor();
  await signIn(limited);
  await other.getByRole("row").filter({ hasText: "SMTP 421" }).getByRole("button", { name: "Retry" }).waitFor();
  strictEqual(await other.getByRole("row").filter({ hasText: "job" }).getByRole("button").count(), 0);
  await look(other, remote, "#/plans/gates/freeze");
  strictEqual(await button("Open gate", other).count(), 0);
  await look(other, remote, "#/tasks/new?task_type=noop");
  await other.getByLabel("Name", { exact: true }).fill("half typed");
  await site.call("DELETE", "access/keys/mailer");
  await signIn(full);
  await button("Create task", other).click();
  await other.getByRole("heading", { name: "half typed" }).waitFor();
  deepStrictEqual(bob.problems, []);
  await bob.close();
});

test("a key's rate limit is named as the reason why there are no live updates", async () => {
  const { secret } = await site.call("POST", "access/keys", { name: "slow", role: "viewer", requests_per_minute: 6 });
  const eve = await person();
  const other = await open(eve, remote, "#/nothing"); // no view spends the key's requests
  await other.getByLabel(/^Access key/).fill(secret);
  const stream = remote.hold(/\/events/); // until the key is used up
  await button("Sign in", other).click();
  await stream.arrival;
  await until(() => other.evaluate(async () => (await fetch("api/overwatch/status")).status === 429));
  stream.release();
  await other.locator(".banner").getByText(/rate limit/).waitFor();
  await eve.close();
});

test("a node that goes down clears nothing", async () => {
  await visit("#/");
  const attention = page.getByRole("list", { name: "Needs attention" });
  await attention.getByRole("link", { name: /reactor/ }).hover();
  await site.end("SIGKILL");
  await attention.getByText(/Could not check/).waitFor();
  match(await attention.getByRole("listitem").filter({ hasText: "reactor" }).innerText(), /Alert/);
  doesNotMatch(await attention.innerText(), /Cleared|Not listed/);
  await picture(page, "node-down");
});

test("nothing went wrong on the way", () => strictEqual(ann.problems.join("\n"), ""));
