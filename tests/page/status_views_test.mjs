// Schedules, monitors, vehicles and nodes show their true state.
import { deepStrictEqual, match, ok, strictEqual } from "node:assert";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { test } from "node:test";

import { until } from "./shop.mjs";
import { look, open, person, Site } from "./site.mjs";

// Holds a free port with an open connection: a server can bind it, but the kernel assigns it to no other socket.
async function reservePort() {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address();
  connect(port, "127.0.0.1").unref();
  const [accepted] = await once(server, "connection");
  accepted.unref();
  server.close();
  return port;
}

const site = await Site.start("--edge", `127.0.0.1:${await reservePort()}`);
const ann = await person();
const page = await open(ann, site);
const visit = (hash) => look(page, site, hash);
const row = (name) => page.getByRole("row").filter({ has: page.getByRole("link", { name, exact: true }) });
const badge = (word) => page.locator(".page-header .status").getByText(word, { exact: true }).waitFor();

// A tab in which these API paths have fixed responses.
async function mocked(responses) {
  const tab = await ann.newPage();
  const pathOf = (url) => url.pathname.replace("/api/overwatch/", "");
  const responseTo = (url) => (typeof responses[pathOf(url)] === "function" ? responses[pathOf(url)](url.searchParams) : responses[pathOf(url)]);
  await tab.route((url) => pathOf(url) in responses, (route) => route.fulfill({ json: responseTo(new URL(route.request().url())) }));
  return tab;
}

const reading = (name, value, status = "healthy") => ({ name, value, unit: "%", status, warning: 90, critical: 95, for: 0, bad_when: "high" });
const resource = (resource_type, resource_id, node, readings, status = readings[0].status) =>
  ({ monitor: resource_type, resource_type, resource_id, node, status, problem: null, readings, checked_at: new Date().toISOString() });

test("cron expressions are described in words", async () => {
  const expected = {
    "* * * * *": "Every minute",
    "*/15 9-17 * * MON-FRI": "Every 15 minutes, between 09:00 and 17:59 on Monday to Friday",
    "*/25 * * * *": "At minute 0, 25 and 50, every hour",
    "5 */6 * * *": "At 00:05, 06:05, 12:05 and 18:05 every day",
    "5 */2 * * *": "Every 2 hours at minute 5",
    "0 3 1,15 * 0": "At 03:00 on day 1 and 15 of the month or on Sunday",
    "0 3 1-31 * 1": "At 03:00 every day",
    "0 3 */10 * 7": "At 03:00 on day 1, 11, 21 and 31 of the month, only on Sunday",
    "0 0 L jan-mar ?": "At 00:00 on the last day of the month, in January to March",
    "0 8 * * 5#2,1L": "At 08:00 on the second Friday of the month and the last Monday of the month",
    "*/10 * * * * *": "Every 10 seconds",
    "@weekly": "At 00:00 on Sunday",
    "@reboot": "Once after the machine boots",
    "61 * * * *": "",
    "0 3 * *": "",
  };
  const described = await page.evaluate(async (all) => {
    const { describeCron } = await import("./page/views/cron.js");
    return Object.fromEntries(all.map((x) => [x, describeCron(x)]));
  }, Object.keys(expected));
  deepStrictEqual(described, expected);
});

test("a schedule whose runs fail is not green, and its interval is exact", async () => {
  await site.call("PUT", "schedules/import", { interval: "1h30m", task: { name: "import", payload: { command: "import" } } });
  await site.call("PUT", "schedules/greet", { interval: "1d12h5s", task: { name: "greet", payload: { command: "hello" } } });
  for (const name of ["import", "import", "greet"]) await site.call("POST", `schedules/${name}/run`);
  const outcomes = async (query) => (await site.call("GET", `schedules${query}`)).schedules.map((x) => x.history?.map((run) => run.status).join()).join(" ");
  await until(async () => (await outcomes("?history=5")) === "completed failed,failed");
  deepStrictEqual([await outcomes("?history=1"), await outcomes("")], ["completed failed", " "]);
  await visit("#/plans/schedules");
  await row("import").getByRole("img", { name: "2 recent runs, 2 failed" }).waitFor();
  match(await row("import").innerText(), /failing\s+Every 1 h 30 min\s/);
  strictEqual(await row("import").locator(".good").count(), 0);
  match(await row("greet").innerText(), /active\s+Every 1 d 12 h 5 s\s/);
  await visit("#/plans/schedules/import");
  await badge("failing");
  strictEqual(await page.locator("main .good").count(), 0);
  await page.getByRole("link", { name: "View output" }).click();
  await page.getByText("no such column: colour").first().waitFor();
});

test("a heartbeat shows its exact interval and a ping URL that works", async () => {
  await site.call("PUT", "monitors/backup", { kind: "heartbeat", interval: "25h" });
  await until(async () => (await site.call("GET", "monitors/backup")).ping_path);
  await visit("#/health/monitors/backup");
  await page.getByText("at least every 1 d 1 h").waitFor();
  const url = await page.getByText(/^http.*\/ping\/[0-9a-f]{32}$/).innerText();
  strictEqual((await fetch(`${url}/fail`)).status, 204);
  await badge(/^(unhealthy|critical)$/);
  await page.getByRole("region", { name: "Recent pings" }).getByText("failure").first().waitFor();
  await page.getByText("Next due").waitFor();
  await page.getByRole("button", { name: "Pause" }).click();
  await badge("paused");
});

test("a monitor has a heartbeat bar in which gaps and critical values are not green, its uptime and a sparkline", async () => {
  const now = Math.floor(Date.now() / 60_000) * 60_000;
  const pointsOf = (all) => all.map(([ago, mean]) => ({ time: new Date(now - ago * 60_000).toISOString(), mean, max: mean, count: 6 }));
  const series = (query) => ({ to: new Date(now + 1000).toISOString(),
    points: pointsOf(query.get("name") === "severity" ? [[7, 3], [6, 1]] : [[7, 100], [6, 100], [5, 100], [4, 0], [1, 80], [0, 100]]) });
  const web = { name: "web", kind: "service", target: "", interval: 60, status: "healthy", uptime: { day: 99.999 }, resources: [resource("service", "web", "a", [reading("latency_ms", 3)])] };
  const tab = await mocked({ monitors: { monitors: [web] }, "metrics/series": series });
  await look(tab, site, "#/health/monitors");
  const bar = tab.getByRole("img", { name: "6 periods of 1 min with data, 2 with downtime, 2 up but not healthy" });
  await bar.waitFor();
  deepStrictEqual(await bar.locator("rect:not(.none)").evaluateAll((all) => all.map((x) => x.classList[0])), ["bad", "warn", "good", "bad", "quiet", "quiet", "warn", "good"]);
  await tab.getByText("99.99%").waitFor();
  await tab.getByRole("img", { name: "Trend of Latency on web" }).locator(".line[d*=L]").waitFor({ state: "attached" });
  await tab.close();
});

test("a pushed value has the unit that ends its name, also on the axis of its chart", async () => {
  await site.call("PUT", "monitors/exports", { kind: "custom", target: "exports" });
  for (const [name, value] of [["size_bytes", 5 * 2 ** 30], ["age_s", 93_600], ["rows_per_s", 7200]]) {
    await site.call("POST", "monitors/values", { resource_id: "exports", name, value });
  }
  await visit("#/health/monitors/exports");
  const chart = (name) => page.getByRole("figure", { name: new RegExp(`^${name} of `) });
  await chart("Size").locator("svg").getByText("6 GB", { exact: true }).waitFor();
  await chart("Age").locator("svg").getByText("30 h", { exact: true }).waitFor();
  await page.getByRole("row").filter({ hasText: "Rows per s" }).getByText("7,200", { exact: true }).waitFor();
  await site.call("DELETE", "monitors/exports");
});

test("the list of alerts shows each outage with its duration", async () => {
  const ago = (minutes) => new Date(Date.now() - minutes * 60_000).toISOString();
  const alert = { id: "a", message: "service shop: HTTP 503", severity: "unhealthy", state: "open", started_at: ago(120), resolved_at: null,
    earlier_outages: [{ started_at: ago(130), resolved_at: ago(123) }] };
  const tab = await mocked({ alerts: { alerts: [alert], open: 1 } });
  await look(tab, site, "#/health/alerts");
  for (const text of ["open for 2 h", "lasted 7 min"]) await tab.getByText(text, { exact: true }).waitFor();
  await tab.close();
});

test("a vehicle with a trouble code is not healthy", async () => {
  const watched = [resource("vehicle", "van", "a", [reading("fuel", 50)]), resource("vehicle", "van/P0301", "a", [], "unhealthy")];
  const van = { name: "van", node: "a", present: true };
  const tab = await mocked({ vehicles: { vehicles: [van] }, "vehicles/van": { ...van, report: null, watched }, monitors: { monitors: [{ resources: watched }] } });
  for (const hash of ["#/vehicles", "#/vehicles/van"]) {
    await look(tab, site, hash);
    await tab.getByText("unhealthy", { exact: true }).first().waitFor();
    strictEqual(await tab.getByText("healthy", { exact: true }).count(), 0);
  }
  await tab.close();
});

test("a vehicle's old codes are called old, and only a server offers to clear them", async () => {
  const diagnostic_codes = [{ code: "P0301", description: "Misfire", unit: "7E8" }];
  const timestamp = new Date().toISOString();
  const { node: server } = await site.call("GET", "cluster");
  for (const node of [server, "edge-1"]) {
    const van = { name: "van", node, present: true, timestamp, problem: "Turn the ignition on.", diagnostic_codes };
    const tab = await mocked({ vehicles: { vehicles: [van] }, "vehicles/van": { ...van, report: { diagnostic_codes, timestamp }, watched: [] } });
    await look(tab, site, "#/vehicles");
    await tab.getByText(/The last read failed .*, so the codes are older/).waitFor();
    await Promise.all([tab.waitForResponse("**/cluster"), look(tab, site, "#/vehicles/van")]);
    await tab.getByRole("button", { name: "Clear codes…" }).waitFor({ state: node === server ? "visible" : "detached" });
    await tab.close();
  }
});

test("a fleet of 1,000 nodes can be searched, filtered and sorted", async () => {
  const since = new Date().toISOString();
  const names = Array.from({ length: 1000 }, (_, i) => `edge-${i}`);
  const disk = (i) => (i === 777 ? reading("used_percent", 89) : i === 900 ? reading("used_percent", 99, "critical") : reading("used_percent", i % 80));
  const tab = await mocked({
    edges: { edges: names.map((name, i) => ({ name, since, offline: 600, status: { 800: "offline", 900: "overdue" }[i] ?? "online", labels: { site: i % 100 ? "berlin" : "oslo" } })) },
    monitors: { monitors: [{ resources: names.flatMap((x, i) => [resource("system", x, x, [reading("cpu_percent", i % 50)]), resource("disk", `${x}:/`, x, [disk(i)])]) }] },
  });
  const shown = () => tab.locator("tbody tr td:first-child a").allInnerTexts();
  await look(tab, site, "#/nodes");
  await tab.getByRole("link", { name: "Fullest disk 89% edge-777:/" }).waitFor();
  deepStrictEqual([(await shown()).length, (await shown())[0]], [50, "edge-900"]);
  ok((await tab.locator("main *").count()) < 3000);
  await tab.getByRole("button", { name: "Disk" }).click();
  await until(async () => (await shown())[0] === "edge-777");
  await tab.getByRole("searchbox").fill("site=oslo");
  await until(async () => (await shown()).length === 10);
  await tab.getByRole("link", { name: "Overdue 1" }).click();
  await until(async () => (await shown()).join() === "edge-900");
  await tab.getByRole("link", { name: "edge-900" }).click();
  await tab.getByText("Last seen").waitFor();
  await look(tab, site, "#/overview");
  await tab.getByRole("link", { name: "edge-900 is overdue" }).waitFor();
  strictEqual(await tab.getByText("edge-800 is").count(), 0);
  await tab.close();
});

test("an edge node joins with a token from the web UI, and is edited and removed there", async (t) => {
  const press = (name) => page.getByRole("button", { name, exact: true }).last().click();
  await visit("#/nodes");
  await press("Add edge node");
  await page.getByLabel("Labels").fill("role=van");
  await press("Create join token");
  const file = join(site.directory, "join.token");
  writeFileSync(file, await page.getByText(/^owjoin1/).innerText());
  await press("Done");
  const edge = spawn(process.argv[3], ["start", "--name=van", "--join-file", file, "--data-dir", join(site.directory, "van")], { stdio: "ignore" });
  const exited = once(edge, "exit");
  t.after(async () => {
    edge.kill("SIGKILL");
    await exited; // before its directory is removed
  });
  await row("van").getByText("role=van").waitFor();
  await page.getByRole("link", { name: "van", exact: true }).click();
  await press("Drain…");
  await press("Drain");
  await badge("draining");
  await press("Resume");
  await badge("up");
  await press("Edit…");
  await page.getByLabel("Offline allowance").fill("72h");
  await press("Save");
  await page.getByText("3 d", { exact: true }).waitFor();
  deepStrictEqual((await site.call("GET", "edges/van")).labels, { role: "van" });
  await press("Remove");
  await page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
  await page.getByText("Removed node van").waitFor();
  deepStrictEqual((await site.call("GET", "edges")).edges, []);
});

test("a server's page runs machine tasks on it, and shows their last results and its actors", async () => {
  const { node } = await site.call("GET", "cluster");
  await visit(`#/nodes/cluster/${node}`);
  await page.getByRole("row").filter({ hasText: "event_hub" }).waitFor();
  await page.getByRole("button", { name: "Check health" }).click();
  await badge("completed");
  await visit(`#/nodes/cluster/${node}`);
  await page.getByText(/: (healthy|degraded|critical)$/).waitFor();
});

test("a rollout is started, resumed and cancelled in the web UI", async () => {
  const press = (name) => page.getByRole("button", { name, exact: true }).last().click();
  await visit("#/nodes/rollouts");
  await press("New rollout");
  await page.getByLabel(/^Command/).fill("missing");
  await press("Start rollout");
  await page.getByText("or select all nodes").waitFor();
  await page.getByLabel("All servers and edge nodes").check();
  await press("Start rollout");
  await badge("failed");
  await page.getByRole("row").filter({ hasText: "missing" }).getByRole("link", { name: "View task" }).waitFor();
  await site.call("POST", "stop");
  await press("Resume");
  await page.getByRole("dialog").getByRole("button", { name: "Resume" }).click();
  await badge("running");
  await press("Cancel rollout");
  await page.getByRole("dialog").getByRole("button", { name: "Cancel rollout" }).click();
  await badge("cancelled");
  await site.call("POST", "start");
  await visit("#/nodes/rollouts");
  await row("missing").getByText("1 cancelled").waitFor();
});

test("a heartbeat's form has its schedule and public name, and its alert shows the output", async () => {
  await visit("#/health/new-monitor");
  await page.getByLabel("Kind").selectOption("heartbeat");
  await page.getByLabel("Name", { exact: true }).fill("dump");
  await page.getByLabel("Time zone").last().selectOption("Europe/Berlin");
  const typed = { "Cron expression": "30 2 * * *", "Grace period": "45m", "Maximum run time": "30m", "Name on the status page": "Backups" };
  for (const [label, text] of Object.entries(typed)) await page.getByLabel(new RegExp(`^${label}`)).fill(text);
  await page.getByRole("button", { name: "Create monitor" }).click();
  const url = await page.getByText(/^http.*\/ping\/[0-9a-f]{32}$/).innerText();
  const { options, time_zone } = await site.call("GET", "monitors/dump");
  deepStrictEqual([options.cron, options.grace, options["max-runtime"], options["public-name"], time_zone], [...Object.values(typed), "Europe/Berlin"]);
  await fetch(`${url}/fail`, { method: "POST", body: "disk <b>full</b>" });
  const alert = await until(async () => (await site.call("GET", "alerts?monitor=dump")).alerts[0]);
  await visit(`#/health/alerts/${alert.id}`);
  await page.locator("pre").getByText("disk <b>full</b>").waitFor();
});

test("a file's form has its group on the status page and its good checks", async () => {
  await visit("#/health/new-monitor");
  await page.getByLabel("Kind").selectOption("file");
  await page.getByLabel("Name", { exact: true }).fill("root");
  await page.getByText("Advanced").click();
  const typed = { Target: "/", "Name on the status page": "Files", "Group on the status page": "Storage", "Good checks before resolving": "3" };
  for (const [label, text] of Object.entries(typed)) await page.getByLabel(new RegExp(`^${label}`)).fill(text);
  await page.getByRole("button", { name: "Create monitor" }).click();
  const { options } = await until(async () => (await site.call("GET", "monitors")).monitors.find((x) => x.name === "root"));
  deepStrictEqual(options, { "public-name": "Files", "public-group": "Storage", successes: "3" });
});

test("a relative time is rounded to the nearest unit", async () => {
  const shown = await page.evaluate(async () => {
    const { ago } = await import("./page/core/time.js");
    return [86_398_000, -3_700_000, 59_000].map((ms) => ago(ms, 0));
  });
  deepStrictEqual(shown, ["in 1 d", "1 h ago", "in 59 s"]);
});

test("no script failed", () => strictEqual(ann.problems.join("\n"), ""));
