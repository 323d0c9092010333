// Actions say what they will do, act once, and keep the user's input. The browser uses plain HTTP from another host name.
import { deepStrictEqual, doesNotMatch, match, ok, strictEqual } from "node:assert";
import { test } from "node:test";

import { proxyFor } from "./proxy.mjs";
import { failure, listen, until, Worker } from "./shop.mjs";
import { look, open, person, picture, Site } from "./site.mjs";

const site = await Site.start();
const proxy = await proxyFor(site);
const worker = await Worker.attach(site, { order: 4, mail: 20, charge: 2, ship: 2, refund: 2 });
const ann = await person();
const page = await open(ann, proxy);
const dialog = page.getByRole("dialog").last();
const button = (name, within = page) => within.getByRole("button", { name, exact: true });
const visit = (hash) => look(page, proxy, hash);
const read = (task) => site.call("GET", `tasks/${task.id}`);
const list = (query) => site.call("GET", `tasks?${query}`);
const sent = (pattern) => proxy.requests.filter((x) => pattern.test(x)).length;
const closed = () => page.getByRole("dialog").waitFor({ state: "detached" });

async function start(task) {
  await site.create(task);
  return (await worker.claim(task.task_type))[0];
}

async function command(text) {
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox", { name: "Command" }).fill(text);
  await page.keyboard.press("Enter");
}

async function decline(label) {
  const text = await dialog.innerText();
  await button(label, dialog).click();
  await closed();
  return text;
}

const compensated = () =>
  site.call("POST", "workflows", {
    name: "checkout",
    tasks: [
      { name: "charge", task_type: "charge", compensation: { task_type: "refund" } },
      { name: "ship", task_type: "ship", depends_on: ["charge"] },
    ],
  });

test("the palette asks like the button before it cancels an order, and names the undos", async () => {
  const order = await start({ name: "Order 1", task_type: "order" });
  await worker.steps(order, { kind: "run", name: "charge", result: 1, undo: "refund" }, ...["approve", "reject"].map((name) => ({ kind: "wait", name, signal: name })));
  await worker.finish(order, { status: "suspended" });
  await visit(`#/tasks/${order.id}`);
  for (const name of ["Send approve…", "Send reject…"]) await button(name).waitFor();
  await page.getByText(/Waiting for the signals "approve", "reject"/).waitFor();
  await command("task");
  await button("Cancel task", dialog).waitFor();
  await picture(page, "cancel-order");
  const asked = await dialog.innerText();
  match(asked, /These steps of Order 1 are undone or cleaned up: charge/);
  await page.keyboard.press("Enter"); // the focus is on the harmless button
  await closed();
  await button("Cancel").click();
  strictEqual(await decline("Keep it"), asked);
  strictEqual((await read(order)).status, "pending");
});

test("the overview counts the waiting approvals and leads to them", async () => {
  await site.call("PUT", "gates/second-look", { kind: "approval" });
  const gated = await site.create({ name: "Refund 9", task_type: "noop", required_gates: ["second-look"], on_closed_gate: "wait" });
  await visit("#/");
  await page.getByRole("link", { name: "1 task awaiting approval" }).click();
  await page.getByRole("link", { name: "Refund 9" }).waitFor();
  strictEqual(await page.getByRole("region", { name: "Tasks" }).locator("tbody tr").count(), 1);
  await site.call("POST", `tasks/${gated.id}/cancel`, {});
  await site.call("DELETE", "gates/second-look");
});

test("a completed order runs again only after a confirmation, singly and in bulk", async () => {
  const order = await start({ name: "Order 2", task_type: "order", tags: ["twice"] });
  await worker.steps(order, { kind: "run", name: "charge", result: 1 });
  await worker.finish(order);
  await visit(`#/tasks/${order.id}`);
  await button("Run again").dblclick();
  match(await decline("Cancel"), /new idempotency key, so a charge is made again/);
  strictEqual((await read(order)).retried_by, null);
  await visit("#/tasks?tags=twice");
  await page.getByLabel("Select Order 2").check();
  await button("Retry").click();
  await page.getByRole("dialog", { name: "Run 1 completed task again?" }).getByText(/a charge is made again/).waitFor();
  await button("Run again", dialog).click();
  const [again] = await worker.claim("order");
  deepStrictEqual((await site.call("GET", `tasks/${again.id}/steps`)).steps, []);
  await worker.finish(again);
});

test("a held task shows its error, and offers the options that the error names", async () => {
  const order = await start({ name: "Order 3", task_type: "order", on_exhausted: "hold" });
  await worker.finish(order, failure("the child has changed: retry it with `force` to keep what stands"));
  await visit(`#/tasks/${order.id}`);
  await button("Resume").click();
  await dialog.getByText("the child has changed").waitFor();
  strictEqual(await button("Resume with fresh").count(), 0);
  const [request] = await Promise.all([page.waitForRequest(`**/tasks/${order.id}/retry`), button("Resume with force").click()]);
  deepStrictEqual(request.postDataJSON(), { force: true });
  await worker.run("order", 1, ({ id }) => strictEqual(id, order.id));
});

test("a retry's late response does not take the user back to its task", async () => {
  const order = await start({ name: "Order 4", task_type: "order", on_exhausted: "hold" });
  await worker.finish(order, failure("no stock"));
  await visit(`#/tasks/${order.id}`);
  const { release } = proxy.hold(/POST .*\/retry$/);
  await button("Resume").click();
  await Promise.all([page.waitForRequest(`**/tasks/${order.id}/retry`), button("Resume", dialog).click()]);
  await visit("#/health");
  const response = page.waitForResponse(`**/tasks/${order.id}/retry`);
  release();
  await (await response).finished();
  await worker.run("order", 1, () => ({}));
  await page.evaluate(() => new Promise(requestAnimationFrame));
  match(page.url(), /#\/health$/);
});

test("a bulk retry leaves out completed tasks, unless the user chooses them", async () => {
  await site.call("POST", "tasks/batch", Array.from({ length: 5 }, (_, n) => ({ name: `mail ${n}`, task_type: "mail", payload: { n } })));
  await worker.run("mail", 5, ({ payload }) => (payload.n < 2 ? {} : failure("SMTP 421")));
  for (const [completed, expected] of [[false, 3], [true, 5]]) {
    await visit("#/tasks?task_type=mail");
    await button("Select all matching").click();
    await button("Retry").click();
    await page.getByRole("dialog", { name: "Retry 3 tasks?" }).waitFor();
    await picture(page, "bulk-retry");
    await page.getByLabel("Also run 2 completed tasks again").setChecked(completed);
    await button("Retry", dialog).click();
    await page.getByText(`${expected} tasks retried.`).waitFor();
    strictEqual((await list("task_type=mail&status=queued,running")).length, expected);
    await worker.run("mail", expected, () => failure("SMTP 421"));
  }
});

test("a bulk cancel spares the tasks that arrive after its count", async () => {
  const arrive = (count) => site.call("POST", "tasks/batch", Array.from({ length: count }, (_, n) => ({ name: `late ${n}`, task_type: "noop", scheduled_at: "+1h", tags: ["late"] })));
  await arrive(60);
  await visit("#/tasks?tags=late");
  await button("Select all matching").click();
  await page.getByLabel("Select late 59").click();
  await page.getByText("59 selected").waitFor();
  await button("Select all matching").click();
  await button("Cancel").click();
  await page.getByRole("dialog", { name: "Cancel 60 tasks?" }).waitFor();
  await arrive(7);
  await button("Cancel tasks").click();
  await page.getByText("60 tasks cancelled.").waitFor();
  strictEqual((await list("tags=late&status=pending")).length, 7);
});

test("a tag with a comma selects its own tasks, in the list and in a bulk action", async () => {
  const tagged = (tag) => site.create({ name: `in ${tag}`, task_type: "noop", scheduled_at: "+1h", tags: [tag] });
  const [meant] = await Promise.all(["Berlin,Mitte", "Berlin", "Mitte"].map(tagged));
  await site.call("POST", "tasks/batch", Array.from({ length: 60 }, () => ({ name: "shop", task_type: "noop", scheduled_at: "+1h", tags: ["Berlin,Mitte"] })));
  await visit(`#/tasks/${meant.id}`);
  await page.getByRole("link", { name: "Berlin,Mitte", exact: true }).click();
  await button("Select all matching").click();
  await button("Cancel").click();
  await page.getByRole("dialog", { name: "Cancel 61 tasks?" }).waitFor();
  await button("Cancel tasks").click();
  await page.getByText("61 tasks cancelled.").waitFor();
  strictEqual((await list("tags=Berlin,Mitte&status=pending")).length, 2);
});

test("cancelling, retrying and deleting in a workflow say what happens to it", async () => {
  const flow = await compensated();
  await worker.run("charge", 1);
  const [ship] = await worker.claim("ship");
  await visit(`#/workflows/${flow.id}`);
  await button("Cancel workflow").click();
  match(await decline("Keep it"), /cancelled: ship.*is rolled back.*undone.*: charge/s);
  await worker.finish(ship, failure("no carrier"));
  await worker.run("refund", 1);
  await until(async () => (await site.call("GET", `workflows/${flow.id}`)).compensation === "done");
  const resumes = /checkout resumes, and these steps run again: charge, ship.*repeats the effects of completed steps: charge/s;
  await visit("#/failures?task_type=ship");
  await button("Retry 1").click();
  await dialog.waitFor();
  await picture(page, "retry-workflow");
  match(await decline("Cancel"), resumes);
  await visit(`#/tasks/${ship.id}`);
  await button("Resume").click();
  match(await decline("Cancel"), resumes);
  await button("Delete").click();
  match(await decline("Cancel"), /checkout can never be resumed/);
});

test("a workflow shows a failed rollback, and is resumed despite it only by choice", async () => {
  const flow = await compensated();
  await worker.run("charge", 1);
  await worker.run("ship", 1, () => failure("no carrier"));
  await worker.run("refund", 1, () => failure("the bank is closed"));
  await until(async () => (await site.call("GET", `workflows/${flow.id}`)).status === "failed");
  await visit(`#/workflows/${flow.id}`);
  await page.getByRole("region", { name: "Rollback" }).getByText(/charge: Its rollback has failed/).waitFor();
  await button("Resume").click();
  await button("Resume", dialog).click();
  await button("Retry anyway").waitFor();
  doesNotMatch(await dialog.innerText(), /\/status|force/);
  await button("Retry anyway").click();
  await worker.run("charge", 1);
  await worker.run("ship", 1);
});

test("a workflow shows the undone steps of its task", async () => {
  const flow = await site.call("POST", "workflows", { name: "one order", tasks: [{ name: "order", task_type: "order" }] });
  const [order] = await worker.claim("order");
  await worker.steps(order, { kind: "run", name: "charge", result: 1, undo: "refund" });
  await worker.finish(order, failure("out of stock"));
  const [rollback] = await worker.claim("order");
  await worker.steps(rollback, { kind: "undo", name: "charge" });
  await worker.finish(rollback);
  await visit(`#/workflows/${flow.id}`);
  await page.getByText("These steps were undone: charge.").waitFor();
});

test("a double click acknowledges one alert, and its row does not claim to be resolved", async () => {
  for (const id of ["oven", "fridge", "kiln"]) await site.call("POST", "monitors/values", { resource_id: id, name: "heat", value: 9, warning: 5 });
  await until(async () => (await site.call("GET", "alerts?resource_type=custom")).alerts.length === 3);
  await visit("#/health/alerts?state=open&resource_type=custom");
  await button("Acknowledge").first().dblclick({ delay: 150 });
  const alerts = page.getByRole("region", { name: "Alerts" });
  await alerts.getByText("No longer listed").waitFor();
  await picture(page, "acknowledged");
  doesNotMatch(await alerts.innerText(), /resolved/);
  strictEqual(sent(/alerts\/.*\/(ack|resolve)/), 1);
  strictEqual(await page.getByRole("dialog").count(), 0);
});

test("a double click runs a schedule and closes a gate once", async () => {
  await site.call("PUT", "schedules/report", { interval: "1d", overlap: "allow", task: { name: "report", task_type: "noop" } });
  await visit("#/plans/schedules/report");
  await button("Run now: report").dblclick({ delay: 150 });
  await page.getByText("Started report").waitFor();
  await site.call("PUT", "gates/deploy", { kind: "manual", open: true });
  await visit("#/plans/gates/deploy");
  await button("Close gate").dblclick();
  await page.getByLabel("Your name").fill("ann");
  await page.getByLabel("Reason").fill("freeze");
  await dialog.locator("form").getByRole("button", { name: "Close" }).dblclick();
  await button("Open gate").waitFor();
  deepStrictEqual([sent(/report\/run/), sent(/gates\/deploy/)], [1, 1]);
});

test("switching a gate that was deleted does not create it", async () => {
  await button("Open gate").click();
  await page.getByLabel("Reason").fill("thaw");
  await site.call("DELETE", "gates/deploy");
  await button("Open", dialog).click();
  await dialog.getByText("Someone has deleted this gate.").waitFor();
  deepStrictEqual((await site.call("GET", "gates")).gates, []);
  await decline("Cancel");
});

test("rows stay under the pointer while they are paused in turn, but follow a new order or search", async () => {
  const names = ["s1", "s2", "s3", "s4"];
  for (const name of names) await site.call("PUT", `schedules/${name}`, { interval: "1d", description: "in turn", task: { name, task_type: "noop" } });
  const rows = page.getByRole("region", { name: "Schedules" }).locator("tbody tr");
  const shown = async () => (await rows.locator("td:first-child a").allInnerTexts()).join();
  await visit("#/plans/schedules?q=turn");
  for (const row of [0, 1, 2]) {
    await rows.nth(row).getByRole("button", { name: /^Pause/ }).click();
    await button(`Resume: ${names[row]}`).waitFor();
    strictEqual(await shown(), "s1,s2,s3,s4");
  }
  await page.mouse.move(0, 0);
  await until(async () => (await shown()) === "s4,s1,s2,s3");
  await button("Schedule").click();
  await until(async () => (await shown()) === "s1,s2,s3,s4");
  await rows.first().hover();
  await page.getByRole("searchbox").fill("s2");
  await until(async () => (await shown()) === "s2");

  await visit("#/plans/schedules?q=turn&state=paused");
  await button("Resume: s1").click();
  await rows.first().getByText("No longer listed").waitFor();
  strictEqual(await shown(), "s1,s2,s3");
});

test("an error names the position in a list, and quotes an unknown field as it was typed", async () => {
  await visit("#/workflows");
  await button("New workflow").click();
  const tasks = [{}, { max_attempts: 2 }, { priority: "soon" }].map((more, n) => ({ name: `step ${n}`, task_type: "noop", ...more }));
  await page.getByLabel("Definition (JSON)").fill(JSON.stringify({ name: "wrong", tasks }));
  await button("Submit", dialog).click();
  const error = await dialog.getByRole("alert").innerText();
  match(error, /Tasks, item 2: unknown field "max_attempts"; the closest/);
  match(error, /Tasks, item 3, priority: expected one of/);
  await decline("Cancel");
});

test("the period of the task filters is on one line with its label and the search", async () => {
  await page.setViewportSize({ width: 1360, height: 900 });
  await visit("#/tasks");
  await picture(page, "task-filters");
  const search = await page.getByRole("searchbox").boundingBox();
  for (const text of ["Created", "Last hour", "Last day"]) {
    const { y } = await page.getByRole("search").getByText(text, { exact: true }).boundingBox();
    ok(y >= search.y && y < search.y + search.height, text);
  }
  await page.setViewportSize({ width: 1440, height: 900 });
});

test("after a lost response, a task is created once, and another action has an unknown outcome", async () => {
  await visit("#/tasks/new?task_type=noop&name=only+once");
  proxy.lose(/^POST .*\/tasks$/);
  await button("Create task").click();
  await page.getByText(/outcome is unknown. It is safe to submit the same again/).waitFor();
  await button("Create task").click();
  await page.getByRole("heading", { name: "only once" }).waitFor();
  strictEqual((await list("q=only+once")).length, 1);

  await visit("#/plans/rules");
  await site.call("PUT", "rules/tidy", { condition: "false", task: { name: "tidy", task_type: "noop" } });
  await visit("#/plans/rules/tidy");
  proxy.lose(/^PUT .*rules\/tidy/);
  await button("Disable: tidy").click();
  await page.getByRole("alert").getByText(/outcome is unknown/).waitFor();
  await button("Enable: tidy").waitFor();
  await picture(page, "unknown-outcome");
  await button("Close this message", page.getByRole("alert")).click();
});

test("a new task drops the cache key of its original, and reports a unique key that is held", async () => {
  const cached = await site.ended(await site.create({ name: "quote", cache: { key: "quote", ttl: 600 } }));
  await visit(`#/tasks/new?from=${cached.id}`);
  await button("Create task").click();
  await page.getByRole("heading", { name: "quote", exact: true }).waitFor();
  strictEqual((await site.ended((await list(`origin=task&origin_id=${cached.id}`))[0])).cached, false);
  await site.create({ name: "holder", unique_key: "one", scheduled_at: "+1h" });
  await visit("#/tasks/new?task_type=noop&name=second&unique_key=one");
  await button("Create task").click();
  await page.getByText("No task was created, because holder holds this unique key.").waitFor();
});

test("editing the path of a URL keeps its password, and a shown interval is accepted", async () => {
  const seen = [];
  const target = await listen((request, response) => {
    seen.push(`${request.url} ${request.headers.authorization}`);
    response.end();
  });
  await site.call("PUT", "monitors/shop", { kind: "service", target: `http://ann:pw@${target}/a?key=k`, interval: "1h" });
  await visit("#/health/new-monitor?like=shop");
  await page.getByLabel("Target").fill("http://***@127.0.0.1:1/b");
  await button("Save").click();
  await page.getByText(/not sent to a different server/).waitFor();
  await page.getByLabel("Target").fill(`http://***@${target}/b?key=***`);
  await page.getByLabel("Check interval").fill("1 min");
  await button("Save").click();
  await until(() => seen.includes(`/b?key=k Basic ${btoa("ann:pw")}`));
  strictEqual((await site.call("GET", "monitors/shop")).interval, 60);
});

test("deleting a monitor names those that depend on it, and pausing a public one says what visitors see", async () => {
  await site.call("PUT", "monitors/shop", { options: { "public-name": "Shop" } });
  await site.call("PUT", "monitors/cache", { kind: "filesystem", target: "/dev/shm", depends_on: ["shop"] });
  await visit("#/health/monitors/cache");
  await visit("#/health/monitors/shop");
  await button("Delete").click();
  match(await decline("Cancel"), /depend on it.*: cache/);
  await button("Pause").click();
  match(await decline("Cancel"), /Status unknown/);
});

test("resetting an override keeps the pause", async () => {
  await site.call("PATCH", "limits/concurrency:db", { limit: 5, paused: true });
  const task = await site.create({ concurrency: { key: "db", limit: 1 }, name: "migrate" });
  await visit("#/plans/limits");
  await button("Reset").click();
  await button("Reset", dialog).click();
  await button("Reset").waitFor({ state: "detached" });
  const [limit] = (await site.call("GET", "limits?prefix=concurrency:db")).limits;
  deepStrictEqual([limit.overridden, limit.paused, (await read(task)).status], [false, true, "queued"]);
});

test("a dialog with typed text survives a click outside, a dragged selection and the end of its alert", async () => {
  await visit("#/health/alerts?resource_id=kiln");
  await button("Silence…").click();
  const reason = page.getByLabel("Reason");
  const box = await reason.boundingBox();
  await page.mouse.move(box.x + 20, box.y + 10);
  await page.mouse.down();
  await page.mouse.move(5, 5);
  await page.mouse.up();
  await reason.fill("new burner");
  await page.mouse.click(5, 5);
  await site.call("POST", "monitors/values", { resource_id: "kiln", name: "heat", value: 1, warning: 5 });
  await page.locator("main").getByText(/No alerts match|No longer listed/).waitFor();
  strictEqual(await reason.inputValue(), "new burner");
  await page.keyboard.press("Escape");
  await closed();
});

test("a link in an edited form opens another tab, and a blank name or missing command is a field's error", async () => {
  await visit("#/plans/schedules?new=1");
  await page.getByLabel("Name", { exact: true }).fill(" ");
  await page.getByLabel("Cron expression").fill("0 3 * * *");
  await button("Create schedule").click();
  await page.getByText("Enter more than spaces.").waitFor();
  await page.getByLabel(/^Name/).fill("nightly");
  await button("Create schedule").click();
  await page.getByText("Choose a command, or another task type.").waitFor();
  const [tab] = await Promise.all([ann.waitForEvent("page"), page.getByRole("link", { name: "Manage receivers" }).click()]);
  await tab.close();
  strictEqual(await page.getByLabel(/^Name/).inputValue(), "nightly");
});

test("a new key is really copied, stays after a click outside, and is not revoked as the last admin key without a warning", async () => {
  ok(await page.evaluate(() => !isSecureContext));
  await visit("#/admin/keys");
  await button("New access key").click();
  await page.getByLabel("Name").fill("root");
  await page.getByLabel("Role").selectOption("admin");
  await button("Create key").click();
  const secret = await page.getByRole("dialog", { name: "Access key root" }).locator("pre").innerText();
  await page.mouse.click(5, 5);
  await button("Copy", dialog).click();
  await button("Copied", dialog).waitFor();
  await picture(page, "new-key");
  await decline("Done");
  await button("Revoke").click();
  match(await decline("Cancel"), /last admin key/);
  await visit("#/admin/space");
  await page.getByRole("searchbox").press("Control+v");
  strictEqual(await page.getByRole("searchbox").inputValue(), secret);
});

test("nothing went wrong on the way", () => strictEqual(ann.problems.join("\n"), ""));
