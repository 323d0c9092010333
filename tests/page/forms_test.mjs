// Forms submit what the user entered, keep what the user did not change, and never overwrite another's work.
import { deepStrictEqual, match, ok, strictEqual } from "node:assert";
import { test } from "node:test";

import { until } from "./shop.mjs";
import { look, open, person, Site } from "./site.mjs";

const site = await Site.start();
const ann = await person({ timezoneId: "America/New_York" });
const page = await open(ann, site, "#/plans");
const visit = (hash) => look(page, site, hash);
const field = (name) => page.locator(`:is(main, dialog) [name="${name}"]`);
const press = (name) => page.getByRole("button", { name, exact: true }).click();
const error = (text) => page.getByRole("alert").filter({ hasText: text }).waitFor();
const heading = (name) => page.getByRole("heading", { name, exact: true, level: 1 }).waitFor();
const noop = { name: "original", task_type: "noop" };

// JSON as text, because JavaScript would round its numbers.
async function raw(method, path, body) {
  const response = await fetch(`${site.node}/api/overwatch/${path}`, { method, body, headers: { "Content-Type": "application/json" } });
  ok(response.ok);
  return response.text();
}

const payload = '{"above53":9007199254740993,"id":-1234567890123456789,"ratio":1.0,"nested":{"pi":3.14159265358979323846},"zip":"01234","args":["a","b"]}';

test("a copied task keeps its numbers and multi-line text", async () => {
  const { id } = JSON.parse(await raw("POST", "tasks", `{"name":"pay","task_type":"noop","description":"a\\nb","context":{"note":" x\\ny"},"payload":${payload}}`));
  await visit(`#/tasks/new?from=${id}`);
  await press("Create task");
  await heading("pay");
  const [copy] = await site.call("GET", `tasks?origin=task&origin_id=${id}`);
  const text = await raw("GET", `tasks/${copy.id}`);
  ok(text.includes(payload), text);
  deepStrictEqual([JSON.parse(text).description, JSON.parse(text).context], ["a\nb", { note: " x\ny" }]);
});

test("a time without an offset is in the displayed zone", async () => {
  await visit("#/tasks/new?task_type=noop");
  await field("name").fill("noon");
  await field("scheduled_at").fill("2030-03-10 02:30");
  await press("Create task");
  await error("does not exist in America/New_York");
  await field("scheduled_at").fill("2030-06-01 12:00");
  await page.getByText("Timing and retries").click();
  await field("deadline").fill("2030-12-01T12:00");
  await press("Create task");
  await heading("noon");
  const [task] = await site.call("GET", "tasks?q=noon");
  match(`${task.scheduled_at} ${task.deadline}`, /^2030-06-01T16:00:00\S+ 2030-12-01T17:00:00/);

  await visit("#/admin/keys");
  await press("New access key");
  await field("name").fill("temporary");
  await field("expires_at").fill("2030-06-01");
  await press("Create key");
  await press("Done");
  match((await site.call("GET", "access")).keys[0].expires_at, /^2030-06-01T04:00:00/);
});

test("a schedule is created without JSON, and an edit keeps everything else", async () => {
  await visit("#/plans/schedules");
  await press("New schedule");
  await field("name").fill("report");
  await field("cron").fill("30 2 * * mon-fri");
  await page.getByText("At 02:30 on Monday to Friday").waitFor();
  await field("task.command").selectOption("hello");
  await press("Add field");
  await page.getByLabel("Name of field 1").fill("account");
  await page.getByLabel("Type of field 1").selectOption("number");
  await page.getByLabel("Value of field 1").fill("9007199254740993");
  await press("Create schedule");
  await heading("report");
  match(await raw("GET", "schedules/report"), /"time_zone":"America\/New_York".*"payload":\{"command":"hello","account":9007199254740993\}/);

  const task = `{"name":"n","task_type":"noop","payload":${payload},"timeout":90.5,"retry":{"max_attempts":3,"base":7},"resources":{"cpu":0.5},"placement":{"labels":{"role":"web"}}}`;
  await raw("PUT", "schedules/sync", `{"interval":5400.25,"paused":true,"each_node":true,"overlap":"queue","starts_at":"2030-01-01T00:00:00.5Z","task":${task}}`);
  const before = await raw("GET", "schedules/sync");
  await visit("#/plans/schedules/sync?edit=1");
  await field("description").fill("edited");
  await press("Save");
  await heading("sync");
  const definition = (text) => text.slice(0, text.indexOf('"created_at"'));
  strictEqual(definition(await raw("GET", "schedules/sync")), definition(before).replace('"description":""', '"description":"edited"'));
});

const kinds = [
  { noun: "schedule", list: "plans/schedules", body: { cron: "0 3 * * *", task: noop }, fill: { cron: "0 9 * * *" } },
  { noun: "rule", list: "plans/rules", body: { condition: "false", task: noop }, fill: { condition: "false" } },
  { noun: "gate", list: "plans/gates", body: { kind: "approval" }, edit: null },
  { noun: "monitor", body: { kind: "heartbeat", interval: "1d" }, fill: { target: site.node }, create: "health/new-monitor", edit: "health/new-monitor?like=taken" },
];

for (const { noun, list, body, fill = {}, create = `${list}?new=1`, edit = `${list}/taken?edit=1` } of kinds)
  test(`creating a ${noun} never overwrites${edit ? ", and editing detects a concurrent change" : ""}`, async () => {
    const path = `${noun}s/taken`;
    await site.call("PUT", path, { ...body, description: "first" });
    await visit(`#/${create}`);
    for (const [name, value] of Object.entries({ name: "taken", ...fill })) await field(name).fill(value);
    if (body.task) await field("task.command").selectOption("hello");
    await press(`Create ${noun}`);
    await error("already exists");
    strictEqual((await site.call("GET", path)).description, "first");
    if (!edit) return;

    await visit(`#/${edit}`);
    await field("description").fill("mine");
    await site.call("PUT", path, { ...body, description: "theirs" });
    await press("Save");
    await error("someone else changed");
    strictEqual(await field("description").inputValue(), "mine");
    strictEqual((await site.call("GET", path)).description, "theirs");
    await press("Discard my edits and load the current version");
    await until(async () => (await field("description").inputValue()) === "theirs");
    await field("description").fill("both");
    await press("Save");
    await heading("taken");
    strictEqual((await site.call("GET", path)).description, "both");
  });

test("a silence is created with a local end time, and editing detects a concurrent change", async () => {
  await visit("#/health/silences");
  await press("New silence");
  await page.getByText("Advanced", { exact: true }).click();
  for (const [name, value] of Object.entries({ node: "db-*", ends_at: "2030-06-01T12:00", reason: "upgrade" })) await field(name).fill(value);
  await press("Create silence");
  await page.getByRole("link", { name: "Edit" }).click();
  await field("reason").fill("mine");
  const [silence] = (await site.call("GET", "silences")).silences;
  match(`${silence.node} ${silence.ends_at}`, /^db-\* 2030-06-01T16:00:00/);
  await site.call("PUT", `silences/${silence.name}`, { reason: "theirs", ends_at: "+1h" });
  await press("Save");
  await error("someone else changed");
});

test("a silence can be planned for later, and reports that it matches nothing", async () => {
  await visit("#/health/silences");
  await press("New silence");
  await page.getByText("Advanced", { exact: true }).click();
  for (const [name, value] of Object.entries({ schedule: "ofsite", starts_at: "2030-06-01T22:00", ends_at: "2030-06-01T23:30", reason: "move" })) await field(name).fill(value);
  await page.getByRole("status", { name: "Preview" }).getByText("Nothing matches now.").waitFor();
  await press("Create silence");
  await page.getByRole("row").filter({ hasText: "Schedule: ofsite" }).getByText("matches nothing").waitFor();
  const silence = (await site.call("GET", "silences")).silences.find((x) => x.reason === "move");
  match(`${silence.resource_type} ${silence.starts_at} ${silence.ends_at}`, /^schedule 2030-06-02T02:00:00\S+ 2030-06-02T03:30:00/);
});

test("a duration counts from now once a silence has started", async () => {
  const hour = 3_600_000;
  const starts_at = new Date(Date.now() - 72 * hour).toISOString();
  for (const [button, hours, old] of [["4 h", 4, { ends_at: "+1h" }], ["One time", 2, { hours: [{ from: "02:00", to: "04:00" }] }]]) {
    const before = await site.call("PUT", "silences/running", { reason: "running", starts_at, ...old });
    await visit("#/health/silences/running");
    const earliest = Date.now();
    await press(button);
    await page.getByRole("status", { name: "Preview" }).getByText(`(${hours} h from now)`).waitFor();
    await press("Save");
    await page.getByRole("button", { name: "New silence" }).waitFor();
    const after = await site.call("DELETE", "silences/running");
    const counted = Date.parse(after.ends_at) - hours * hour;
    ok(earliest <= counted && counted <= Date.now(), after.ends_at);
    deepStrictEqual([after.starts_at, after.hours], [before.starts_at, []]);
  }
});

test("a start that daylight saving skips is reported at once", async () => {
  await visit("#/health/silences");
  await press("New silence");
  await field("starts_at").fill("2030-03-10T02:30");
  await error("does not exist in America/New_York");
  ok(await field("ends_at").evaluate((x) => x.validity.valid), "the browser does not blame the end");
  await field("starts_at").fill("2030-03-10T03:30");
  await until(async () => (await field("ends_at").inputValue()) === "2030-03-10T05:30");
  strictEqual(await page.getByRole("dialog").getByRole("alert").count(), 0);
  await press("Cancel");
});

test("deleting a row detects a concurrent change", async () => {
  const store = (monitor, reason) => site.call("PUT", `silences/${monitor}`, { monitor, reason, starts_at: "2030-01-01T00:00:00Z", ends_at: "2030-01-02T00:00:00Z" });
  for (const name of ["one", "two"]) await store(name, "shared");
  await visit("#/plans"); // the list loads when it is opened
  await visit("#/health/silences");
  await page.getByRole("row").filter({ hasText: "2 monitors" }).getByRole("button", { name: "Delete" }).click();
  await store("two", "changed");
  await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  await error("Not deleted: someone else changed");
  await page.getByRole("alert").filter({ hasText: "Not deleted" }).getByRole("button").click();
  for (const name of ["one", "two"]) await site.call("DELETE", `silences/${name}`); // fails if it is gone
});

test("the form shows every recurring window, and the zone of each time", async () => {
  const hours = [{ days: ["sun"], from: "02:00", to: "04:00" }, { days: ["wed"], from: "12:00", to: "13:00" }];
  await site.call("PUT", "silences/weekly", { reason: "weekly", hours, time_zone: "Europe/Berlin" });
  await visit("#/health/silences/weekly");
  await page.getByText("Also applies wed 12:00–13:00 (Europe/Berlin)").waitFor();
  await page.getByLabel(/^Starts.*In America\/New_York/).waitFor();
  await field("to").fill("05:00");
  await field("time_zone").selectOption("UTC");
  await page.getByText("Repeats sun 02:00–05:00; wed 12:00–13:00 (UTC), from").waitFor();
  await press("Save");
  await page.getByRole("button", { name: "New silence" }).waitFor();
  const saved = await site.call("DELETE", "silences/weekly");
  deepStrictEqual([saved.time_zone, saved.hours], ["UTC", [{ ...hours[0], to: "05:00" }, hours[1]]]);
});

test("a refresh behind the editor of a KV key does not hide a concurrent change", async () => {
  await site.call("PUT", "keys/prices", { value: "a\r\nb" });
  const tab = await ann.newPage();
  await tab.clock.install();
  await look(tab, site, "#/admin/space?key=prices");
  const edit = async (value) => {
    await tab.getByRole("button", { name: "Edit…" }).click();
    await tab.getByLabel("Value").fill(value);
  };
  await edit("mine");
  const { version } = await site.call("PUT", "keys/prices", { value: "c\r\nd" });
  await tab.clock.fastForward(11_000);
  await tab.getByText(`Version ${version},`).waitFor();
  await tab.getByRole("button", { name: "Save" }).click();
  await tab.getByRole("alert").getByText("someone else changed").waitFor();
  await tab.getByRole("button", { name: "Cancel" }).click();
  await edit("c\nd\ne");
  await tab.getByRole("button", { name: "Save" }).click();
  await tab.getByText("Saved", { exact: true }).waitFor();
  strictEqual((await site.call("GET", "keys/prices")).value, "c\r\nd\r\ne");
  await tab.close();
});

for (const [hash, row, button, setting] of [
  ["#/admin/settings", "tasks.max-concurrent-tasks", "Edit…", "max_concurrent_tasks"],
  ["#/nodes/pools", "noop", "Set slots…", "slots.noop"],
])
  test(`editing ${setting} detects a concurrent change`, async () => {
    const input = page.getByRole("dialog").getByRole("spinbutton");
    const edit = () => page.getByRole("row").filter({ hasText: row }).getByRole("button", { name: button }).click();
    const valueIn = (config) => config[setting] ?? config.slots.noop;
    const stored = async () => valueIn(await site.call("GET", "config"));
    await visit(hash);
    await edit();
    await input.fill("41");
    // The list of pools can show 42 before the web UI has the new ETag of the settings.
    const reloaded = page.waitForResponse(async (x) => x.request().method() === "GET" && x.url().endsWith("/config") && valueIn(await x.json()) === 42);
    await site.call("PUT", "config", { [setting]: 42 });
    await press("Save");
    await error("someone else changed");
    strictEqual(await stored(), 42);
    await reloaded;
    await until(async () => {
      await press("Cancel");
      await edit();
      return (await input.inputValue()) === "42";
    });
    await input.fill("43");
    await press("Save");
    await input.waitFor({ state: "hidden" });
    strictEqual(await stored(), 43);
  });

test("the thresholds that the form shows are saved", async () => {
  await visit("#/health/new-monitor");
  await field("name").fill("web");
  await field("target").fill(`${site.node}/api/overwatch/health/live`);
  await press("Test");
  await field("warning latency_ms").fill("500ms");
  await press("Create monitor");
  await error("is not a number");
  await field("warning latency_ms").fill("500");
  await field("for latency_ms").fill("1m30s");
  await Promise.all([page.waitForResponse("**/monitors/test"), press("Test")]);
  await press("Create monitor");
  await heading("web");
  const { latency_ms: latency } = (await site.call("GET", "monitors/web")).thresholds;
  deepStrictEqual([latency.warning, latency.for], [500, 90]);

  await until(async () => (await site.call("GET", "monitors/system")).resources[0]?.readings.some((x) => x.name === "memory_percent"));
  await visit("#/health/new-monitor?like=system");
  await field("warning memory_percent").fill("70");
  await press("Save");
  await heading("system");
  const { thresholds } = await site.call("GET", "monitors/system");
  deepStrictEqual([Object.keys(thresholds), thresholds.memory_percent.warning, thresholds.memory_percent.critical], [["memory_percent"], 70, 95]);
});

test("an edit keeps the node labels of a monitor", async () => {
  await site.call("PUT", "monitors/spool", { kind: "filesystem", target: "/var/spool", node_labels: { role: "web", zone: "a" } });
  await visit("#/health/new-monitor?like=spool");
  await press("Save");
  await page.getByText("Every node with role=web, zone=a").waitFor();
});

test("no script failed", () => strictEqual(ann.problems.join("\n"), ""));
