// A system administrator's services, and a node that has watched them for a week.
import { once } from "node:events";
import { existsSync, mkdirSync, readdirSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";

import { failure, until, Worker } from "./shop.mjs";
import { Site } from "./site.mjs";

export const [minute, hour, day] = [60_000, 3_600_000, 86_400_000];
export const screens = [
  { viewport: { width: 1440, height: 900 } },
  { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true },
];

// With OVERWATCH_PAGE_ALL, saves a picture for people.
export async function picture(page, name, fullPage = true) {
  const folder = process.env.OVERWATCH_PAGE_ALL && process.argv[4];
  if (!folder) return;
  mkdirSync(folder, { recursive: true });
  await page.screenshot({ path: join(folder, `${name}-${page.viewportSize().width}.png`), fullPage });
}

// A web server. The paths in its set `down` return HTTP 503.
export async function startServices() {
  const down = new Set();
  const server = createServer((request, response) => response.writeHead(down.has(request.url.slice(1)) ? 503 : 200).end()).listen(0, "127.0.0.1");
  await once(server, "listening");
  server.unref();
  return { down, url: `http://127.0.0.1:${server.address().port}` };
}

// The environment of a node whose clock shows `time` now.
export function clockAt(time) {
  const library = readdirSync("/usr/lib").map((x) => `/usr/lib/${x}/faketime/libfaketimeMT.so.1`).find((x) => existsSync(x));
  if (!library) {
    process.stdout.write("skipped: libfaketime is not installed\n");
    process.exit(77);
  }
  return { LD_PRELOAD: library, FAKETIME: `${Math.round((time - Date.now()) / 1000)}`, FAKETIME_DONT_FAKE_MONOTONIC: "1" };
}

export async function restart(site, env, meanwhile = () => {}) {
  await site.end();
  meanwhile();
  site.env = env;
  await site.run();
}

// Adds the samples that a running leader would have taken. `outages`: [{ start, length }].
export async function recordUptime(site, monitor, from, to, outages = [], step = 10_000) {
  const values = [];
  for (let time = Math.ceil(from / step) * step; time < to; time += step) {
    const isDown = outages.some((x) => time >= x.start && time < x.start + x.length);
    values.push({ resource_type: "monitor", resource_id: monitor, name: "uptime", unit: "%", value: isDown ? 0 : 100, time: new Date(time).toISOString() });
  }
  for (let i = 0; i < values.length; i += 1000) await site.call("POST", "monitors/values", values.slice(i, i + 1000));
}

export const formula = '=SUM(1,2) "wiki" <b>';
const tags = { shop: "web, customers", checkout: "web, customers", wiki: "web", mail: "", postgres: "db", "postgres-replica": "db", vpn: "", nextcloud: "web", [formula]: "" };

// The node is started at the beginning and the end of past outages, so their alerts are real. Now `mail` is down, `vpn` is paused,
// the schedule `offsite-sync` fails, and `invoices` has recovered.
export async function startWeek() {
  const services = await startServices();
  const base = Math.floor(Date.now() / hour) * hour;
  const outages = {
    shop: [{ start: base - 5 * day + 13 * minute, length: 47 * minute }, { start: base - 3 * day + 21 * minute, length: 2 * minute }, { start: base - 9 * hour + 7 * minute, length: 200_000 }],
    wiki: [{ start: base - 3 * day + 2 * hour, length: 95 * minute }],
    nextcloud: [{ start: base - 15 * hour, length: 100 * minute }],
    [formula]: [{ start: base - 4 * hour, length: 10 * minute }],
  };
  const began = base - 8 * day;
  const site = await Site.start({ env: clockAt(began) });
  const monitor = (name) => `monitors/${encodeURIComponent(name)}`;
  for (const [i, name] of Object.keys(tags).entries())
    await site.call("PUT", monitor(name), { kind: "service", target: `${services.url}/${name === formula ? i : name}`, interval: 2, timeout: 30,
      options: { failures: "1", ...(tags[name] && { tags: tags[name] }) } });
  const isAlerting = async (name) => (await site.call("GET", `alerts?monitor=${name}`)).alerts.length > 0;
  for (const name of ["shop", "wiki"]) {
    const [{ start, length }] = outages[name];
    await restart(site, clockAt(start), () => services.down.add(name));
    await until(() => isAlerting(name));
    await restart(site, clockAt(start + length), () => services.down.delete(name));
    await until(async () => !(await isAlerting(name)));
  }
  await restart(site, {});
  const now = Date.now();
  await recordUptime(site, "shop", began, now, outages.shop);
  for (const name of Object.keys(tags).slice(1)) await recordUptime(site, name, now - day - hour, now, outages[name], name === formula ? 10_000 : 5 * minute);

  const worker = await Worker.attach(site, { job: 1 }, "cron");
  const run = async (name, outcome = {}) => {
    await site.call("POST", `schedules/${name}/run`, {});
    const [attempt] = await worker.claim("job");
    await worker.finish(attempt, outcome);
    await until(async () => (await site.call("GET", `schedules/${name}`)).last_run?.task === attempt.id);
  };
  const yearly = `0 3 1 ${(new Date().getUTCMonth() + 6) % 12 + 1} *`; // only the test starts runs
  for (const [name, taskTags] of [["database-dump", ["db"]], ["invoices", []], ["offsite-sync", []]]) {
    await site.call("PUT", `schedules/${name}`, { cron: yearly, task: { name, task_type: "job", tags: taskTags } });
    for (let i = 0; i < 5; i++) await run(name);
  }
  for (let i = 0; i < 2; i++) await run("invoices", failure("the printer is out of paper"));
  await run("invoices");
  await run("offsite-sync", failure("rsync: connection timed out"));
  await site.call("PUT", monitor("vpn"), { paused: true });
  services.down.add("mail");
  await until(() => isAlerting("mail"));
  return { site, services, outages, worker, run };
}
