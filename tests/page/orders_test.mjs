// Finding one task among many of one name, and acting on one tenant.
import { match, strictEqual } from "node:assert";
import { test } from "node:test";

import { until, Worker } from "./shop.mjs";
import { look, open, person, Site } from "./site.mjs";

const site = await Site.start();
const worker = await Worker.attach(site, { order: 1, invoice: 1 });
const page = await open(await person(), site);
const rows = page.locator(".tasks tbody tr");
const button = (name, within = page) => within.getByRole("button", { name, exact: true });
const fact = (name) => page.locator(`.facts dt:text-is("${name}") + dd`).innerText();

for (let first = 0; first < 10_000; first += 1000) {
  const order = (number) => ({
    name: "order",
    task_type: "order",
    payload: { number, note: "<b>" },
    fairness_key: number % 250 === 0 ? "flood" : "quiet",
  });
  await site.call("POST", "tasks/batch", Array.from({ length: 1000 }, (_, i) => order(first + i)));
}

test("an order is found among 10,000 by its number", async () => {
  await look(page, site, "#/tasks");
  await page.getByRole("searchbox").fill("4711");
  await page.getByText('"number":4711,"note":"<b>"').waitFor();
  strictEqual(await rows.count(), 1);
  await rows.getByRole("link", { name: "order" }).click();
  strictEqual(await fact("Tenant"), "quiet");
});

test("an open search follows its rows and finds new matches, and scans only when asked to", async () => {
  const scans = [];
  const count = (request) => /[?&]search=(?!.*created_from)/.test(request.url()) && scans.push(request.url());
  const parcel = (number) => site.create({ name: "parcel", task_type: "invoice", payload: { number }, scheduled_at: "+1h" });
  const first = await parcel("P-1");
  page.on("request", count);
  await look(page, site, "#/tasks?search=P-");
  await rows.getByText('"P-1"').waitFor();
  await button("pending 1").waitFor();
  await site.call("POST", `tasks/${first.id}/cancel`, {});
  await parcel("P-2");
  await rows.getByText("cancelled").waitFor();
  await button("1 new").click();
  await rows.getByText('"P-2"').waitFor();
  await button("cancelled 1").waitFor();
  await site.call("POST", `tasks/${first.id}/retry`, {});
  await rows.getByText("retried").waitFor();
  strictEqual(scans.length, 2, "one for the rows and one for the counts");
  await button("Search again").click();
  await until(async () => scans.length === 4 && (await rows.count()) === 3);
  page.off("request", count);
  await site.call("POST", "tasks/bulk", { action: "cancel", filter: { q: "parcel" } });
});

test("an open search finds an old task that comes to match", async () => {
  const old = { name: "parcel", task_type: "invoice", payload: { number: "Q-1" }, scheduled_at: "+1h" };
  const { id, created_at: created } = await site.create(old);
  await until(() => Date.now() > Date.parse(created) + 7000); // older than the tasks that every update searches
  await look(page, site, "#/tasks?search=Q-1&status=cancelled&created_from=-1h");
  await page.getByText("No tasks match these filters.").waitFor();
  await site.call("POST", `tasks/${id}/cancel`, {});
  await rows.getByText('"Q-1"').waitFor();
});

test("one tenant's backlog is cancelled", async () => {
  await look(page, site, "#/tasks");
  await button("More filters").click();
  await page.getByLabel("Filter by").selectOption({ label: "tenant" });
  await page.getByLabel("Value").fill("flood");
  await button("Add filter").click();
  await page.getByText('"number":9750,').waitFor();
  await button("Select all matching").click();
  await button("Cancel").click();
  await page.getByText("Cancel 40 tasks?").waitFor();
  await button("Cancel tasks").click();
  await page.getByText("40 tasks cancelled.").waitFor();
  strictEqual((await site.call("GET", "stats")).by_status.queued, 9960);
});

test("a held task is called held, and a release is not a spent attempt", async () => {
  const rate = { key: "mail", limit: 100, per: "1m" };
  const { id } = await site.create({ name: "invoice", task_type: "invoice", unique_key: "inv-7", on_exhausted: "hold", rate });
  await worker.finish((await worker.claim("invoice"))[0], { status: "released" });
  await worker.finish((await worker.claim("invoice"))[0], { status: "failed", message: "no VAT id" });
  await until(async () => (await site.call("GET", `tasks/${id}`)).held);
  await look(page, site, "#/");
  await page.getByText("1 held", { exact: true }).waitFor();
  await page.getByRole("link", { name: "+ 1 held" }).click();
  await page.getByText("inv-7").waitFor();
  match(await rows.innerText(), /held/);
  await rows.getByRole("link", { name: "invoice" }).click();
  strictEqual(await fact("Attempts"), "1 of 1; wake-ups and restarts (1) do not count");
  match(await fact("Rate limit"), /^mail: 100 per 1/);
});
