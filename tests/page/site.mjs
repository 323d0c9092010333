// A node with something to see, and a browser that looks at its page.
//
// All tests here are called as: node NAME_test.mjs PACKAGES OVERWATCH [PICTURES]
// With OVERWATCH_PAGE_FILES=FOLDER the browser gets the page from there, and the API from the node.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { after } from "node:test";

import { recovered } from "../openapi/node_process.mjs";
import { serve } from "./serve.mjs";

export const [packages, binary, pictures] = process.argv.slice(2);
const require = createRequire(resolve(packages, "package.json"));
const { chromium } = require("playwright-core");
export const axe = require("axe-core").source;

const startLimitMs = 60_000;
const config = `commands {
  hello { argv = ["/bin/echo", "hello"], description = "greets" }
  wait { argv = ["/bin/sleep", "600"], description = "takes long" }
  import {
    argv = ["/bin/sh", "-c", "for i in 1 2 3 4 5 6 7 8; do echo row $i; done; echo 'row 9: no such column: colour' >&2; exit 3"]
    description = "reads a table that is damaged"
  }
}
`;

export class Site {
  // `options`: of `overwatch start`. A last one may be `{ config, env }`, with more text for the configuration file and more
  // environment variables.
  static async start(...options) {
    const { config: more = "", env } = typeof options.at(-1) === "object" ? options.pop() : {};
    const site = Object.assign(new Site(), { env });
    site.directory = mkdtempSync(join(tmpdir(), "overwatch-page-"));
    writeFileSync(join(site.directory, "overwatch.conf"), config + more);
    process.on("exit", () => site.child?.kill("SIGKILL")); // also when a check throws
    await site.run(...options);
    const files = process.env.OVERWATCH_PAGE_FILES;
    site.page = files ? await serve(0, site.node, files) : site.node;
    after(() => site.remove());
    return site;
  }

  // Servers of one cluster, with these names.
  static async cluster(names, ...options) {
    const reserved = names.map(() => createServer().listen(0, "127.0.0.1"));
    await Promise.all(reserved.map((x) => once(x, "listening")));
    const peers = reserved.map((x) => `127.0.0.1:${x.address().port}`);
    await Promise.all(reserved.map((x) => once(x.close(), "close")));
    const members = names.map((name, i) => `${name}=${peers[i]}`).join(",");
    return Promise.all(names.map((name, i) => Site.start(`--name=${name}`, `--caf=${peers[i]}`, `--cluster-nodes=${members}`, ...options)));
  }

  // Starts it, or starts it again: on the same port, with the same data.
  async run(...options) {
    const address = this.node ? new URL(this.node).host : "127.0.0.1:0";
    const fixed = ["--config-file", join(this.directory, "overwatch.conf"), "--data-dir", join(this.directory, "data")];
    fixed.push("--generation-interval", "0s"); // otherwise the node adds tasks every minute, and tests count tasks
    this.child = spawn(binary, ["start", ...fixed, "--http", address, "--log-format", "json", ...options], {
      stdio: ["ignore", "ignore", "pipe"],
      env: { ...process.env, ...this.env },
    });
    const log = [];
    this.node = await new Promise((done, fail) => {
      const say = () => fail(new Error(`the node does not listen; its log:\n${log.join("\n")}`));
      const timer = setTimeout(say, startLimitMs);
      this.child.once("exit", say);
      createInterface({ input: this.child.stderr }).on("line", (line) => {
        log.push(line);
        const found = /"message":"listening","http":"([^"]+)"/.exec(line);
        if (found === null) return;
        clearTimeout(timer);
        done(found[1]);
      });
    });
    await recovered(this.node);
  }

  async end(signal = "SIGTERM") {
    const ended = once(this.child, "exit");
    this.child.kill(signal);
    await ended;
  }

  async remove() {
    if (this.child.exitCode === null && this.child.signalCode === null) await this.end("SIGKILL");
    rmSync(this.directory, { recursive: true, force: true });
  }

  async call(method, path, body, key) {
    const headers = { ...(body && { "Content-Type": "application/json" }), ...(key && { "X-Api-Key": key }) };
    const answer = await fetch(`${this.node}/api/overwatch/${path}`, { method, headers, body: body && JSON.stringify(body) });
    const value = await answer.json().catch(() => null);
    if (!answer.ok) throw new Error(`${method} ${path}: ${answer.status} ${JSON.stringify(value)}`);
    return value;
  }

  create = (task) => this.call("POST", "tasks", { task_type: "noop", ...task });
  ended = (task) => this.call("GET", `tasks/${task.id}?wait=30`);

  // What somebody finds who comes in the morning. Returns the tasks that tests look for.
  async fill() {
    await this.call("PUT", "gates/release", { kind: "manual", open: false, by: "ann", reason: "freeze until Monday" });
    await this.call("PUT", "gates/sign-off", { kind: "approval" });
    const run = (name, command, more) => this.create({ name, task_type: "user_task", payload: { command }, ...more });
    const failed = [];
    for (const name of ["import customers", "import orders", "import parts"]) failed.push(await run(name, "import", { tags: ["night"] }));
    const done = await run("greet", "hello", { tags: ["demo"] });
    const running = await run("long search", "wait");
    const waiting = await this.create({ name: "publish", required_gates: ["release"], on_closed_gate: "wait" });
    const flow = await this.call("POST", "workflows", {
      name: "release 7",
      tasks: [
        { name: "build", task_type: "noop" },
        { name: "test", task_type: "noop", depends_on: ["build"] },
        { name: "ship", task_type: "noop", depends_on: ["test"], required_gates: ["sign-off"], on_closed_gate: "wait" },
        { name: "announce", task_type: "noop", depends_on: ["ship"] },
      ],
    });
    await this.call("PUT", "schedules/nightly", { cron: "0 3 * * *", task: { name: "tidy up", task_type: "noop" } });
    await this.call("PUT", "rules/load", { make: 'return {name = "look at the load", task_type = "noop"}' });
    await this.call("PUT", "monitors/system", { kind: "system", interval: 5 });
    await this.call("POST", "monitors/values", { resource_id: "oven", name: "temperature", value: 310, warning: 200, critical: 300 });
    for (const x of [...failed, done]) await this.ended(x);
    return { failed, done, running, waiting, flow };
  }
}

// The browser resolves it to this machine, but treats its pages as insecure, like any host over plain HTTP.
export const otherHost = "ops.test";

const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium", args: [`--host-resolver-rules=MAP ${otherHost} 127.0.0.1`] });
after(() => browser.close());

// A browser of its own: nobody is signed in, nothing is kept. What a page logs as an error fails the test that asks for
// `problems`; what the network said of a dead node is none. Motion is reduced: without a GPU, the pulsing icon of a running
// task costs more processor time than the test.
export async function person(options = {}) {
  const context = await browser.newContext({ viewport: { width: 1440, height: 900 }, reducedMotion: "reduce", ...options });
  context.setDefaultTimeout(60_000); // everything that is waited for comes: slowly where compilers run, too
  context.problems = [];
  context.on("weberror", (x) => context.problems.push(String(x.error())));
  context.on("console", (x) => {
    if (x.type() === "error" && !x.text().startsWith("Failed to load resource")) context.problems.push(x.text());
  });
  return context;
}

// Opens the page at `#/...`.
export async function open(context, site, hash = "#/tasks") {
  const page = await context.newPage();
  await page.goto(`${site.page}/${hash}`);
  return page;
}

// Goes to another view of an open page, and waits until all that it loads has come: nothing says `Loading…` any more.
export async function look(page, site, hash) {
  await page.goto(`${site.page}/${hash}`);
  await page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))); // the old one has gone
  await page.locator("main h1").first().waitFor();
  await page.getByText("Loading…").first().waitFor({ state: "detached" });
}

// Saves a screenshot, if the test was given a directory for them.
export async function picture(page, name) {
  if (!pictures) return;
  mkdirSync(pictures, { recursive: true });
  await page.screenshot({ path: join(pictures, `${name}.png`) });
}
