// The task list, the timeline of a task with durable steps, and logs of the maximum size.
import { deepStrictEqual, match, ok, strictEqual } from "node:assert";
import { readFile } from "node:fs/promises";
import { test } from "node:test";

import { failure, until, Worker } from "./shop.mjs";
import { look, open, person, Site } from "./site.mjs";

const site = await Site.start();
const worker = await Worker.attach(site, { order: 2, label: 1, chatty: 1 });
const ann = await person();
const page = await open(ann, site);
const log = page.getByLabel("Log", { exact: true });
const timeline = page.getByRole("list", { name: "Timeline" });
const button = (name, within = page) => within.getByRole("button", { name, exact: true });

async function start(task) {
  await site.create(task);
  return (await worker.claim(task.task_type))[0];
}

test("list: a running task shows its progress", async () => {
  const attempt = await start({ name: "slow", task_type: "chatty" });
  await worker.report(attempt, { progress: 40, message: "working", log: ["SMTP 421 try later"] });
  await until(async () => (await site.call("GET", "tasks?q=slow"))[0].progress.percent === 40);
  await page.reload();
  await page.getByText("40% working").waitFor();
  await worker.finish(attempt);
});

test("list: unticking a row of all matches keeps the others selected", async () => {
  await site.call("POST", "tasks/batch", Array.from({ length: 25 }, (_, i) => ({ name: `row ${i}`, task_type: "noop" })));
  await look(page, site, "#/tasks?task_type=noop");
  await button("Select all matching").click();
  await page.getByLabel("Select row 24").click();
  await page.getByText("24 selected").waitFor();
  ok(!(await page.getByLabel("Select row 24").isChecked()));
});

test("incident: a tenant is paused and resumed, and delayed tasks are run now", async () => {
  await look(page, site, "#/plans/limits");
  await button("Pause tenant…").click();
  await page.getByLabel("Fairness key").fill("org/7");
  await button("Pause", page.getByRole("dialog")).click();
  await page.getByRole("link", { name: "org/7" }).waitFor();
  const delayed = { name: "delayed", task_type: "noop", fairness_key: "org/7", scheduled_at: "+1h" };
  const [one, other] = [await site.create(delayed), await site.create(delayed)];
  await look(page, site, `#/tasks/${one.id}`);
  await button("Run now").click();
  await button("Resume tenant").waitFor();
  await look(page, site, "#/tasks?fairness_key=org%2F7");
  await page.getByText("Tenant org/7 is paused").waitFor();
  await button("Select all matching").click();
  await button("Run now").click();
  await page.getByText("End the delay or backoff of 1 task?").waitFor();
  await button("Run now", page.getByRole("dialog")).click();
  await look(page, site, "#/");
  await button("Resume tenant").click();
  await until(async () => (await site.call("GET", `tasks/${other.id}`)).status === "completed");
});

test("list: the pause of a restore names the command that ends it", async () => {
  await site.call("POST", "stop");
  const status = { ...(await site.call("GET", "status")), paused_by_restore: true };
  await page.route("**/api/overwatch/status", (route) => route.fulfill({ json: status }));
  await look(page, site, "#/tasks");
  await page.reload();
  await page.getByText("overwatch resume --restored").waitFor();
  await page.unroute("**/api/overwatch/status");
  await site.call("POST", "start");
  await page.reload();
});

test("list: a global pause is shown in every view", async () => {
  await site.call("POST", "stop");
  for (const hash of ["#/tasks", "#/health"]) {
    await look(page, site, hash);
    await page.getByText("Dispatch is paused").waitFor();
  }
  await button("Resume dispatch").click();
  await page.getByText("Dispatch is paused").waitFor({ state: "detached" });
  ok((await site.call("GET", "status")).running);
});

test("log: the search across tasks reaches past newer tasks", async () => {
  await look(page, site, "#/health/logs?q=smtp");
  await page.getByRole("list", { name: "Task output" }).getByText("421 try later").waitFor();
  await page.getByText("Searched all 28 tasks").waitFor();
});

test("log: 15 MB are searched, paged and downloaded, and never all in the page", async () => {
  const attempt = await start({ name: "chatty", task_type: "chatty", timeout: "1h59m", retry: { max_attempts: 2, base: 0 } });
  const total = 9000;
  const text = (n) => `${n === 7001 ? "needle" : "row"} ${n} ${"x".repeat(n <= 4000 ? 3750 : 0)}`;
  for (let first = 1; first <= total; first += 500) {
    await worker.report(attempt, { log: Array.from({ length: 500 }, (_, i) => text(first + i)) });
    if (first <= 4000) await until(async () => (await site.call("GET", `tasks/${attempt.id}/logs?limit=1`)).entries[0]?.message === text(first + 499));
  }
  await worker.finish(attempt, { status: "failed", message: "out of paper" });
  const [second] = await worker.claim("chatty");
  await worker.report(second, { log: ["second attempt"] });
  const numbers = () => page.locator("li[data-line] > a").evaluateAll((all) => all.map((x) => Number(x.textContent)));
  const row = (n) => page.locator(`[data-line="${2 ** 32 + n}"]`); // text and role selectors are slow among thousands of lines
  const consecutive = (all) => all.every((n, i) => i === 0 || n === all[i - 1] + 1);

  await look(page, site, `#/tasks/${attempt.id}`);
  await log.getByText("second attempt").waitFor();
  await page.getByText("1 h 59 min").waitFor();
  await worker.finish(second, { log: ["written later"] });
  await log.getByText("written later").waitFor();

  await page.getByRole("searchbox").fill("NEEDLE");
  await page.getByText("1 matching line").waitFor();
  await row(7001).locator("a").click();
  await row(7000).waitFor();
  for (let i = 0; i < 4; ++i) {
    const [first] = await numbers();
    await page.locator(".log > :first-child button").click();
    await row(first - 500).waitFor();
  }
  const shown = await numbers();
  ok(consecutive(shown) && shown.length === 2000, `${shown.length} lines from ${shown[0]} to ${shown.at(-1)}`);
  await page.locator(".log > :last-child button").click();
  await row(shown.at(-1) + 500).waitFor();
  ok(consecutive(await numbers()));

  await page.goto(`${site.page}/#/tasks/${attempt.id}?line=${2 * 2 ** 32 + 1}`);
  await row(total).waitFor(); // the end of the attempt before

  const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("link", { name: "Download" }).click()]);
  strictEqual((await readFile(await download.path(), "utf8")).match(/^row /gm).length, total - 1);
});

test("steps: a task is sent its signal, opens on the failed step and resumes", async () => {
  const first = await start({ name: "Order 7", task_type: "order" });
  const wait = { kind: "wait", name: "shipped", signal: "shipped" };
  await worker.steps(first, { kind: "run", name: "reserve", result: 1 },
    { kind: "child", name: "print-label", task: { name: "Label 7", task_type: "label" } }, wait);
  await worker.run("label", 1);
  await worker.finish(first, { status: "suspended" });

  await look(page, site, `#/tasks/${first.id}`);
  await page.getByRole("region", { name: "Waiting" }).getByRole("button", { name: "Send signal" }).click();
  await page.getByLabel("Data").fill('{"tracking": "X1"}');
  await button("Send").click();
  const [second] = await worker.claim("order");
  deepStrictEqual((await worker.steps(second, wait))[0].result, { tracking: "X1" });
  await worker.steps(second, { kind: "run", name: "invoice", error: "TimeoutError: billing" });
  await worker.finish(second, failure("TimeoutError: billing"));

  await page.reload();
  await page.getByText("Step invoice failed").waitFor();
  await timeline.locator("details[open]").getByText("TimeoutError: billing").waitFor();
  match(await timeline.innerText(), /Attempt 1.*reserve\s+step.*print-label\s+child.*shipped\s+wait.*shipped\s+signal.*Attempt 2.*invoice\s+step/s);

  await button("Resume").click();
  await page.getByText("These completed steps are not repeated: reserve.").waitFor();
  const [request] = await Promise.all([page.waitForRequest(`**/tasks/${first.id}/retry`), button("Resume", page.getByRole("dialog")).click()]);
  deepStrictEqual(request.postDataJSON(), {}, "finished steps are kept");
  const [retry] = await worker.claim("order");
  await page.waitForURL(new RegExp(retry.id));
  await worker.finish(retry);
});

test("a running step is shown, and a retry after a cleanup offers both choices", async () => {
  const first = await start({ name: "preview", task_type: "order" });
  await worker.steps(first, { kind: "run", name: "delete", undo: "defer", defer: true }, { kind: "run", name: "charge", result: 1 });
  await look(page, site, `#/tasks/${first.id}`);
  await worker.steps(first, { kind: "run", name: "call-carrier", op: "running", execution_time: 5 });
  await timeline.getByText("call-carrier").waitFor();
  await worker.finish(first, failure("TimeoutError: carrier"));
  const [rollback] = await worker.claim("order");
  await worker.steps(rollback, { kind: "undo", name: "delete" });
  await worker.finish(rollback);
  await page.reload();
  await timeline.getByText("Cleanup delete").waitFor();

  await button("Resume").click();
  const dialog = page.getByRole("dialog");
  await button("Restart", dialog).waitFor();
  match(await dialog.innerText(), /"charge".*keeps the completed steps.*new idempotency key/s);
  const [request] = await Promise.all([page.waitForRequest(`**/tasks/${first.id}/retry`), button("Resume", dialog).click()]);
  deepStrictEqual(request.postDataJSON(), { force: true });
  const [retry] = await worker.claim("order");
  await page.waitForURL(new RegExp(retry.id));
  await worker.steps(retry, { kind: "undo", name: "delete" });
  await worker.finish(retry);
});

test("steps: a rollback shows what was undone", async () => {
  const attempt = await start({ name: "Order 8", task_type: "order" });
  await worker.steps(attempt, { kind: "run", name: "charge", result: 1, undo: "refund" });
  await worker.finish(attempt, failure("out of stock"));
  await look(page, site, `#/tasks/${attempt.id}`);
  const [rollback] = await worker.claim("order");
  await worker.steps(rollback, { kind: "undo", name: "charge" });
  await worker.finish(rollback);
  await until(async () => /charge\s+step.*rollback\s+completed.*Undo charge/s.test(await timeline.innerText()));
});

test("steps: the failed one of 1,500 is shown, and the others on request", async () => {
  const attempt = await start({ name: "Order 9", task_type: "order" });
  for (const first of [0, 750]) await worker.steps(attempt, ...Array.from({ length: 750 }, (_, i) => ({ kind: "run", name: `item-${first + i}`, result: 1 })));
  await worker.steps(attempt, { kind: "run", name: "total", error: "overflow" });
  await worker.finish(attempt, failure("overflow"));
  await look(page, site, `#/tasks/${attempt.id}`);
  await timeline.locator("details[open]").getByText("overflow").waitFor();
  await page.getByText("1,200 of 1,501 steps loaded").waitFor();
  await button("Load more steps").click();
  await timeline.getByRole("button", { name: /^1,45\d more rows/ }).waitFor();
});

test("steps: published values and unsettled work are shown, and a cleanup leaves the list", async () => {
  const attempt = await start({ name: "Order 10", task_type: "order" });
  await worker.steps(attempt, { kind: "value", name: "stage", result: "packed" }, { name: "session", undo: "defer", defer: true });
  await site.call("POST", `tasks/${attempt.id}/signals/message`, 1);
  await worker.finish(attempt);
  await look(page, site, `#/tasks/${attempt.id}`);
  await page.getByText("packed").waitFor();
  await page.getByRole("region", { name: "Settling" }).getByText("The cleanup session has not run.").waitFor();
  const [cleanup] = await worker.claim("order");
  await worker.steps(cleanup, { kind: "undo", name: "session" });
  await worker.finish(cleanup);
  const left = page.getByRole("region", { name: "Unsettled" });
  await left.getByText("1 signal named message was never taken.").waitFor();
  strictEqual(await left.getByText("cleanup").count(), 0);
});

test("steps: a wait is answered again only after a confirmation, and an interrupted step is in doubt", async () => {
  const first = await start({ name: "Order 8", task_type: "order", retry: { max_attempts: 1 } });
  const wait = (name, position) => ({ kind: "wait", name, signal: "approved", position });
  await site.call("POST", `tasks/${first.id}/signals/approved?message_id=web-ui-${first.id}-1`, { ok: true });
  await worker.steps(first, wait("first approval", 1), wait("second approval", 2));
  await worker.finish(first, { status: "suspended" });
  await look(page, site, `#/tasks/${first.id}`);
  await page.getByRole("region", { name: "Waiting" }).getByRole("button", { name: "Send signal" }).click();
  await page.getByLabel("Data").fill('{"ok": true}');
  await button("Send").click();
  await button("Send again").click();
  const [second] = await worker.claim("order");
  await worker.steps(second, { kind: "run", name: "charge", op: "begin", undo: "refund" });
  await worker.finish(second, failure("out of memory"));
  await page.reload();
  await timeline.locator("summary", { hasText: /charge.*effect in doubt/s }).waitFor();
});

test("nothing went wrong on the way", () => strictEqual(ann.problems.join("\n"), ""));
