// What holds for all views: who may see them, what they do when the node is away, and that text of others stays text.
import { ok, strictEqual } from "node:assert";
import http from "node:http";
import { test } from "node:test";

import { until } from "./shop.mjs";
import { look, open, person, Site } from "./site.mjs";

const site = await Site.start();
await site.fill();
const secrets = {};
for (const role of ["viewer", "operator"]) secrets[role] = (await site.call("POST", "access/keys", { name: role, role })).secret;

const signIn = async (page, secret) => {
  await page.getByLabel("Access key").fill(secret);
  await page.getByRole("button", { name: "Sign in" }).click();
};
const away = (page) => page.getByText("Connection lost");
// The script that reads events comes from the node, and is loaded after the first view.
const connected = (page) => until(() => page.evaluate(async () => (await import("./page/core/live.js")).connection().connected));
const streams = async () => Number(/^overwatch_http_long_requests (\d+)/m.exec(await (await fetch(`${site.node}/metrics`)).text())[1]);

test("ten tabs read one stream of events", async () => {
  const ann = await person();
  const before = await streams();
  const tabs = [];
  while (tabs.length < 10) { // one by one, so that no time limit has to cover the loading of all ten
    const tab = await open(ann, site, "#/tasks?q=for+all+tabs");
    await tab.getByText("No tasks match these filters").waitFor();
    await connected(tab);
    tabs.push(tab);
  }
  await until(async () => (await streams()) <= before + 1); // a stream that was replaced counts until the node sees it close
  await site.create({ name: "for all tabs" });
  for (const tab of tabs) await tab.getByRole("link", { name: "for all tabs" }).waitFor();
  await ann.close();
});

test("a tab that joins an open event stream reloads its data, because it may have missed events", async () => {
  const ann = await person();
  await connected(await open(ann, site));
  const page = await ann.newPage();
  const held = [];
  await page.route("**/access/session", (route) => held.push(route)); // the tab joins only after this response
  await page.goto(`${site.page}/`);
  await page.evaluate(async () => {
    (await import("./page/core/live.js")).onEvents((events) => (window.reloads ||= events === null));
  });
  await (await until(() => held[0])).continue();
  await until(() => page.evaluate(() => window.reloads));
  await ann.close();
});

test("a node that was killed is waited for, and what it missed is shown", async () => {
  const ann = await person();
  const page = await open(ann, site);
  const news = await open(ann, site, "#/tasks?q=after+the+restart");
  await page.getByRole("link", { name: "publish" }).waitFor();
  await news.getByText("No tasks match these filters").waitFor();
  for (const tab of [page, news]) await connected(tab);
  await site.end("SIGKILL");
  await away(page).waitFor();
  ok(await page.getByRole("link", { name: "publish" }).isVisible(), "what is known stays");
  await site.run();
  await site.create({ name: "after the restart" });
  await away(page).waitFor({ state: "detached" });
  await news.getByRole("link", { name: "after the restart" }).waitFor();
  await ann.close();
});

test("text of others stays text", async () => {
  const bad = `<img src=x onerror="window.caught = 1"><script>window.caught = 1</script>\u202e{{7*7}}`;
  const task = await site.create({ name: bad, description: bad, tags: [bad.slice(0, 60)], payload: { bad }, context: { user_id: bad } });
  await site.call("PUT", "gates/hostile", { kind: "manual", open: false, by: bad, reason: bad });
  await site.call("POST", "monitors/values", { resource_id: "<b>oven</b>", name: "x", value: 9, warning: 1, critical: 2 });
  const ann = await person();
  const page = await open(ann, site);
  page.on("dialog", () => ann.problems.push("a dialog"));
  for (const hash of ["#/", "#/failures", "#/tasks", `#/tasks/${task.id}`, `#/tasks?q=${encodeURIComponent(bad)}`, "#/plans/gates/hostile", "#/health", `#/${encodeURIComponent(bad)}`]) {
    await look(page, site, hash);
    strictEqual(await page.evaluate(() => window.caught), undefined, hash);
    strictEqual(await page.locator("main img, main script").count(), 0, hash);
  }
  strictEqual(ann.problems.join("\n"), "");
  await ann.close();
});

test("the page works behind a proxy, on a path of its own", async () => {
  const proxy = http.createServer((request, answer) => {
    const to = http.request(site.page + request.url.replace("/ops/", "/"), { method: request.method, headers: request.headers }, (x) => {
      answer.writeHead(x.statusCode, x.headers);
      x.pipe(answer);
    });
    to.on("error", () => answer.destroy());
    answer.on("close", () => to.destroy());
    request.pipe(to);
  });
  await new Promise((done) => proxy.listen(0, "127.0.0.1", done));
  proxy.unref();
  const ann = await person();
  const page = await open(ann, { page: `http://127.0.0.1:${proxy.address().port}/ops` }, "#/tasks?q=through+the+proxy");
  await page.getByText("No tasks match these filters").waitFor();
  await site.create({ name: "through the proxy" });
  await page.getByRole("link", { name: "through the proxy" }).waitFor();
  await ann.close();
  proxy.closeAllConnections();
});

test("everything can be reached with the keyboard", async () => {
  const ann = await person();
  const page = await open(ann, site, "#/tasks?q=publish");
  await page.getByRole("link", { name: "publish" }).waitFor();
  for (const key of ["/", "ArrowDown", "Enter"]) await page.keyboard.press(key);
  await page.getByText("Waiting for gate release").waitFor();
  await page.getByRole("button", { name: "Open the gate release" }).waitFor();
  await page.locator("main:focus").waitFor();
  for (const key of [...Array(6).fill("Tab"), "Enter"]) await page.keyboard.press(key); // the way back, three actions, the gate, and what helps
  await page.getByRole("dialog", { name: "Open the gate release" }).waitFor();
  await page.keyboard.press("Escape");
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox", { name: "Command" }).waitFor();
  await page.keyboard.type("go to work");
  await page.getByRole("option", { name: "Go to Workflows", selected: true }).waitFor();
  await page.keyboard.press("Enter");
  await page.getByRole("link", { name: "release 7" }).waitFor();
  await page.keyboard.press("?");
  await page.getByRole("dialog", { name: "Keyboard shortcuts" }).waitFor();
  await page.keyboard.press("Escape");
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await ann.close();
});

test("who goes back comes to where one was", async () => {
  const ann = await person({ viewport: { width: 1440, height: 300 } });
  await ann.clock.setFixedTime(Date.now()); // the web UI stops restoring the position after 2 s, and the list may load later
  const page = await open(ann, site);
  const last = page.getByRole("link", { name: "import customers" });
  await last.scrollIntoViewIfNeeded();
  const at = await until(() => page.evaluate(() => history.state?.at === scrollY && scrollY)); // saved when scrolling ends
  ok(at > 0);
  await last.click();
  await page.getByRole("heading", { name: "Log" }).waitFor();
  await page.goBack();
  await page.waitForFunction((y) => Math.abs(scrollY - y) < 50, at);
  await ann.close();
});

test("a new alert is told whatever one looks at", async () => {
  const ann = await person();
  const page = await open(ann, site, "#/workflows");
  await page.getByRole("link", { name: "release 7" }).waitFor();
  await connected(page);
  const told = page.getByRole("status").getByRole("link", { name: /kiln \d+: temperature = 310/ }).first();
  for (let i = 1; i <= 30; ++i) { // each message disappears after 5 s
    await site.call("POST", "monitors/values", { resource_id: `kiln ${i}`, name: "temperature", value: 310, critical: 300 });
    const clicked = await told.click({ timeout: 4000 }).then(() => true, () => false);
    if (clicked && await page.evaluate(() => location.hash.startsWith("#/health/alerts/"))) break; // it may go during the click
  }
  await page.getByRole("heading", { name: "Timeline" }).waitFor();
  await ann.close();
});

test("a stranger sees where to sign in, and a viewer nothing that changes something", async () => {
  await site.end("SIGKILL"); // a node that is asked to end waits for its tasks
  await site.run("--http-loopback-role", "none");
  const vic = await person();
  const page = await open(vic, site);
  await signIn(page, "ow_wrong");
  await page.getByRole("alert").getByText("invalid, expired or revoked").waitFor();
  strictEqual(await page.getByText("publish").count(), 0);
  await signIn(page, secrets.viewer);
  await page.getByRole("link", { name: "publish" }).click();
  await page.getByText("Waiting for gate release").waitFor();
  for (const name of ["Cancel", "Retry", "Run again", "Open the gate release", "Delete"])
    strictEqual(await page.getByRole("button", { name }).count(), 0, name);
  strictEqual(await page.getByRole("link", { name: "New task" }).count(), 0);
  await look(page, site, "#/tasks/new");
  await page.getByText("may not create tasks").waitFor();
  await page.goBack();
  const refused = await page.evaluate(() => fetch("api/overwatch/stop", { method: "POST" }).then((x) => x.status));
  strictEqual(refused, 403);
  const second = await open(vic, site);
  await second.getByRole("link", { name: "publish" }).waitFor();

  await page.locator(".settings summary").click();
  // A 401 response can show the form before the reload, which would empty it.
  await Promise.all([page.waitForEvent("load"), page.getByRole("button", { name: "Sign out" }).click()]);
  await page.getByLabel("Access key").waitFor();
  await signIn(page, secrets.operator);
  await page.getByRole("button", { name: "Open the gate release" }).waitFor();
  await vic.close();
});

test("a node that forgot who one is asks again, and goes on where one was", async () => {
  const ann = await person();
  const pages = [await open(ann, site, "#/plans/gates"), await open(ann, site, "#/workflows")];
  for (const page of pages) await page.getByLabel("Access key").waitFor();
  await signIn(pages[0], secrets.operator);
  for (const page of pages) {
    await page.getByRole("link", { name: /release/ }).first().waitFor();
    await connected(page);
  }
  await site.end("SIGKILL");
  await site.run("--http-loopback-role", "none");
  for (const page of pages) await page.getByLabel("Access key").waitFor();
  await signIn(pages[1], secrets.operator);
  for (const page of pages) await page.getByRole("link", { name: /release/ }).first().waitFor();
  await ann.close();
});
