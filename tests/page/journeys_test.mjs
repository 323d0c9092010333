// What people come for. Each of these takes somebody who knows the page less than half a minute.
import { ok, strictEqual } from "node:assert";
import { test } from "node:test";

import { until } from "./shop.mjs";
import { open, person, Site } from "./site.mjs";

const site = await Site.start();
const here = await site.fill();
const ann = await person();

const give = async (page, name, reason) => {
  await page.getByLabel("Your name").fill(name);
  await page.getByLabel("Reason").fill(reason);
};

test("why does this task wait? Its gate is opened there", async () => {
  const page = await open(ann, site);
  await page.getByRole("searchbox").fill("publish");
  await page.waitForURL(/search=publish/); // the search replaces the rows, also in the middle of a click
  await page.getByRole("link", { name: "publish" }).click();
  await page.getByText("Waiting for gate release").waitFor();
  await page.getByRole("button", { name: "Open the gate release" }).click();
  await give(page, "ann", "it is Monday");
  await page.getByRole("button", { name: "Open", exact: true }).click();
  await page.locator("main .status", { hasText: "completed" }).first().waitFor();
  const gate = await site.call("GET", "gates/release");
  strictEqual(gate.history.find((x) => x.open).reason, "it is Monday");
  await page.close();
});

test("from the failures of the night to the line with the error", async () => {
  const page = await open(ann, site);
  await page.getByRole("link", { name: "import orders" }).waitFor(); // the shortcut belongs to the list
  await page.keyboard.press("f");
  await page.waitForURL(/status=failed/);
  await page.getByRole("link", { name: "import orders" }).click();
  const line = page.getByLabel("Log", { exact: true }).getByText("no such column: colour");
  await line.waitFor();
  ok(await line.isVisible());
  await page.close();
});

test("all that failed of one kind again", async () => {
  const page = await open(ann, site, "#/tasks?status=failed&tags=night");
  await page.getByRole("link", { name: "import parts" }).waitFor();
  await page.getByRole("button", { name: "Select all matching" }).click();
  await page.getByRole("button", { name: "Retry", exact: true }).click();
  await page.getByRole("dialog", { name: "Retry 3 tasks?" }).getByRole("button", { name: "Retry" }).click();
  await page.getByText("3 tasks retried").waitFor();
  for (const x of here.failed) {
    const again = await site.call("GET", `tasks?origin=task&origin_id=${x.id}`);
    strictEqual(again.length, 1);
  }
  await page.close();
});

test("one task again, with another payload", async () => {
  const page = await open(ann, site, `#/tasks/${here.failed[0].id}`);
  await page.getByRole("link", { name: "Edit and run again" }).click();
  await page.getByLabel("Payload").fill('{"command": "hello", "rows": 12345678901234567890}');
  await page.getByRole("button", { name: "Create" }).click();
  await page.locator("main .status", { hasText: "completed" }).first().waitFor();
  const [again] = await site.call("GET", `tasks?origin=task&origin_id=${here.failed[0].id}`);
  strictEqual((await site.call("GET", `tasks/${again.id}`)).payload.command, "hello");
  strictEqual((await site.call("GET", `tasks/${here.failed[0].id}`)).status, "failed");
  await page.close();
});

test("the step of a workflow that waits for somebody", async () => {
  const page = await open(ann, site, "#/workflows");
  await page.getByRole("link", { name: "release 7" }).click();
  await page.getByRole("button", { name: "Approve" }).first().click();
  await give(page, "ann", "tested");
  await page.getByRole("dialog").getByRole("button", { name: "Approve" }).click();
  await page.locator("main .status", { hasText: "completed" }).first().waitFor();
  // That may be the status of an earlier step.
  await until(async () => (await site.call("GET", `workflows/${here.flow.id}`)).status === "completed");
  await page.close();
});

test("what is kept under a key, and another value for it", async () => {
  await site.call("PUT", "keys/shop/prices?version=0", { value: "old" });
  const page = await open(ann, site, "#/admin/space");
  await page.getByRole("link", { name: "shop/prices" }).click();
  await page.getByText("old", { exact: true }).waitFor();
  await page.getByRole("button", { name: "Edit…" }).click();
  await page.getByLabel("Value").fill("new\n");
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  const { value, version, changed_at } = await site.call("GET", "keys/shop/prices");
  strictEqual(value, "new\n");
  await page.getByText(`Version ${version}, changed`).locator(`time[datetime="${changed_at}"]`).waitFor();
  await page.close();
});

test("nothing went wrong on the way", () => strictEqual(ann.problems.join("\n"), ""));
