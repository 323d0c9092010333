// The start page: an operator's four jobs take at most three clicks each, and the numbers on it are the node's.
import { deepStrictEqual, match, ok, strictEqual } from "node:assert";
import { test } from "node:test";

import { fillShop, until, Worker } from "./shop.mjs";
import { look, open, person, Site } from "./site.mjs";

const site = await Site.start();
const ann = await person();
const page = await open(ann, site, "");
const attention = page.getByRole("list", { name: "Needs attention" });
const problem = (text) => attention.getByRole("listitem").filter({ hasText: text });
const cells = async (table, text) => (await page.getByRole("region", { name: table }).getByRole("row").filter({ hasText: text }).getByRole("cell").allInnerTexts()).map((x) => x.trim());
let shop;

// Starts at the start page, with the pointer out of the way.
async function click(...targets) {
  ok(targets.length <= 3);
  await page.mouse.move(0, 0);
  await page.goto(`${site.page}/`);
  for (const target of targets) await target.click();
}

test("an empty node offers a first task", async () => {
  await page.getByText("overwatch create-task hello").waitFor();
  await site.call("PUT", "schedules/check", { interval: "1d", task: { name: "check", task_type: "system_health" } });
  await site.call("POST", "schedules/check/run", {}); // tasks that the node submits by itself do not end the offer
  await click(page.getByRole("button", { name: "Run a health check" }));
  await page.getByRole("heading", { name: "hello" }).waitFor();
  strictEqual((await site.call("GET", "tasks?q=hello")).length, 1);
  await site.call("PUT", "monitors/task_queue", { kind: "task_queue", interval: 1 });
  shop = await fillShop(site);
});

test("failures are grouped, and found by their output", async () => {
  await click(page.getByRole("navigation", { name: "Views" }).getByRole("link", { name: "Failures" }));
  const groups = page.getByRole("region", { name: "Failure groups" }).locator("tbody tr");
  match(await groups.first().innerText(), /too many connections.*send_email\s+119/s);
  await page.getByRole("button", { name: "Tasks", exact: true }).click({ clickCount: 2 });
  await until(async () => /send_email\s+119/.test(await groups.last().innerText()));
  await page.getByRole("searchbox").fill("credit_notes");
  await until(async () => (await groups.count()) === 1);
  await groups.getByRole("link", { name: /pg_dump exited/ }).click();
  await page.getByLabel("Log", { exact: true }).getByText("permission denied").waitFor();
});

test("read the output of last night's failed job", async () => {
  await click(problem("nightly-export").getByRole("link", { name: "View log" }));
  const line = page.getByLabel("Log", { exact: true }).getByText("permission denied for table");
  ok((await line.boundingBox()).y < page.viewportSize().height, "the error is on the first screen");
});

test("retry the largest failure group", async () => {
  await click(attention.getByRole("button", { name: /^Retry/ }).first(), page.getByRole("dialog", { name: "Retry 119 tasks?" }).getByRole("button", { name: "Retry" }));
  await shop.worker.run("send_email", 119);
  await click();
  await problem("mailbox").waitFor();
  strictEqual(await problem("too many connections").count(), 0, "a recovered group leaves the list");
});

test("resume a failed workflow", async () => {
  await click(problem("Daily revenue report").getByRole("link"));
  const failed = page.getByRole("list", { name: "Timeline" }).locator("details[open]");
  await failed.getByText("Loading 52,118 rows").waitFor();
  match(await failed.locator("summary").innerText(), /^load/);

  await click(problem("Daily revenue report").getByRole("button", { name: "Resume" }), page.getByRole("dialog").getByRole("button", { name: "Resume" }));
  for (const name of ["load", "publish"]) await shop.worker.run("etl", 1, (attempt) => strictEqual(attempt.name, name));
  await look(page, site, `#/workflows/${shop.flow.id}`);
  await page.locator(".page-header .status", { hasText: "completed" }).waitFor();
  match(await page.getByRole("list", { name: "Timeline" }).innerText(), /load\s+earlier run.*load\s+rerun/s);
});

test("find the fullest disk", async () => {
  const used = await until(async () => {
    const disks = (await site.call("GET", "monitors")).monitors.filter((x) => ["disk", "filesystem"].includes(x.kind));
    return disks.every((x) => x.resources.length > 0) && disks.flatMap((x) => x.resources);
  }).then((disks) => new Map(disks.map((x) => [`${x.resource_type}/${x.resource_id}`, x.readings.find((y) => y.name === "used_percent")?.value ?? 0])));
  await click(page.getByRole("list", { name: "Fullest disks" }).getByRole("link").first());
  await page.waitForURL(/[?&]of=/);
  const opened = new URLSearchParams(page.url().split("?")[1]).get("of");
  ok(used.get(opened) > Math.max(...used.values()) - 1, `opened ${opened} of ${[...used]}`); // usage changes while the test runs
});

test("a task type shows its workers, backlog and p95, and can be paused", async () => {
  await click(page.getByRole("button", { name: "Pause resize_image" }));
  await page.getByRole("button", { name: "Resume resize_image" }).waitFor();
  await site.call("POST", "tasks/batch", [{ name: "a", task_type: "resize_image" }, { name: "b", task_type: "resize_image" }]);
  await click();
  await problem("2 tasks queued").waitFor();
  const p95 = (await site.call("GET", "stats?percentiles=true")).p95_execution_time.resize_image;
  ok(p95 >= 0.2, `27 of its 40 tasks ran for 0.4 s, but p95 is ${p95} s`);
  const row = await until(async () => {
    const found = await cells("Task types", "resize_image");
    return /\d/.test(found[7]) && found;
  });
  deepStrictEqual(row.slice(1, 7), ["1", "0 / 40", "2", "0", "27", "13"]);
});

test("a suspended task says what it waits for, and is not backlog", async () => {
  const worker = await Worker.attach(site, { order: 1 }, "orders");
  await site.create({ name: "Order 7", task_type: "order" });
  const [attempt] = await worker.claim("order");
  await worker.steps(attempt, { kind: "wait", name: "shipped", signal: "shipped" });
  await worker.finish(attempt, { status: "suspended" });
  await click();
  const counts = await until(async () => (await cells("Task types", /^order/)).slice(3, 5).join());
  strictEqual(counts, "0,1");
  await look(page, site, "#/tasks?task_type=order");
  match(await page.getByRole("row").filter({ hasText: "Order 7" }).innerText(), /Waiting for signal shipped\s+waiting/);
  await page.getByRole("link", { name: "Order 7" }).click();
  await page.locator(".page-header .status", { hasText: "waiting for signal shipped" }).waitFor();
  await site.call("DELETE", `tasks/${(await site.call("POST", `tasks/${attempt.id}/cancel`)).id}`);
});

test("an alert shows the name of its monitor", async () => {
  await site.call("PUT", "monitors/shop-front", { kind: "service", target: `${site.node}/api/overwatch/missing`, interval: 1 });
  await until(async () => (await site.call("GET", "alerts?monitor=shop-front")).alerts.length);
  const title = /^shop-front: .*HTTP 404/;
  await click();
  await attention.getByRole("link", { name: title }).waitFor();
  await look(page, site, "#/health/alerts");
  await page.getByRole("region", { name: "Alerts" }).getByRole("link", { name: title }).click();
  await page.getByRole("heading", { name: title }).waitFor();
  await site.call("DELETE", "monitors/shop-front");
});

test("the charts show the history of the queue", async () => {
  const history = (name) => site.call("GET", `metrics/series?resource=task_queue/cluster&name=${name}`);
  await until(async () => (await history("completed_per_minute")).points.length > 0 && (await history("queue_depth")).points.at(-1)?.max >= 2);
  await click();
  for (const name of ["Throughput", "Failures", "Queue depth", "Wait time"]) {
    const chart = page.getByRole("slider", { name });
    await chart.press("ArrowLeft");
    await until(async () => /· [\d.]+/.test(await chart.getAttribute("aria-valuetext")));
  }
});

test("status counts follow the filter", async () => {
  const counts = page.getByRole("group", { name: "Status" });
  await look(page, site, "#/tasks?task_type=resize_image&status=failed");
  for (const name of ["completed 27", "failed 13", "queued 2"]) await counts.getByRole("button", { name }).waitFor();
  await look(page, site, "#/tasks?q=Export");
  for (const name of ["completed 0", "failed 1"]) await counts.getByRole("button", { name }).waitFor();
});

test("a held task is listed under failures, and is resumed from its page", async () => {
  const worker = await Worker.attach(site, { refund: 1 }, "refunds");
  const { id } = await site.create({ name: "Refund 9", task_type: "refund", on_exhausted: "hold" });
  await worker.run("refund", 1, () => ({ status: "failed", message: "KeyError: vat" }));
  await look(page, site, "#/failures?task_type=refund");
  await page.getByText("1 held").waitFor();
  await look(page, site, `#/tasks/${id}`);
  await page.locator(".page-header .status", { hasText: "held" }).waitFor();
  await page.getByRole("button", { name: "Resume" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Resume" }).click();
  await worker.run("refund", 1, (attempt) => strictEqual(attempt.id, id));
  await page.locator(".page-header .status", { hasText: "completed" }).waitFor();
});

test("a worker's name, host and version are shown with it, its attempts and its failures", async () => {
  const worker = await Worker.attach(site, { label: 1 }, "labeller", { host: "web-3", version: "v2" });
  const { id } = await site.create({ name: "Label 9", task_type: "label" });
  await worker.run("label", 1, () => ({ status: "failed", message: "No space left on device" }));
  for (const view of [`#/tasks/${id}`, "#/failures?task_type=label"]) {
    await look(page, site, view);
    await page.getByText("labeller on web-3, version v2").first().waitFor();
  }
  await look(page, site, "#/nodes/workers");
  await page.getByRole("row", { name: /labeller on web-3.* v2/ }).waitFor();
});

test("nothing went wrong on the way", () => strictEqual(ann.problems.join("\n"), ""));
