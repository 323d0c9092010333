// Monitors, pushed values, alerts and silences, as the description says. `call` is that of responses.mjs.
import { setTimeout as pause } from "node:timers/promises";

const root = "/api/overwatch";
const nobody = "01a201dd-1ea5-7000-8000-3530ffd7c7f1"; // an id that no alert has
const mostLooks = 100; // until an alert is there
const statusCacheMs = 5_000;

export function monitorChecks({ api, call }) {
  async function refused(method, path, values, contents) {
    for (const content of contents) await call(method, path, { values, content, expect: 422 });
    await call(method, path, { values, body: "{", expect: 400 });
  }

  async function checkImmediately() {
    const one = root + "/monitors/{name}";
    const values = ["now"];
    await call("POST", `${one}/check`, { values, expect: 404 });
    await call("PUT", one, { values, content: { kind: "filesystem", target: "/dev/shm" } });
    for (let i = 0; i < mostLooks && (await call("GET", one, { values })).value.status === "no_data"; ++i) await pause(200);
    await call("POST", `${one}/check`, { values });
    await call("PUT", one, { values, content: { paused: true } });
    await call("POST", `${one}/check`, { values, expect: 409 });
    await call("DELETE", one, { values });
  }

  async function checkMonitors() {
    const one = root + "/monitors/{name}";
    const window = { days: "mon-fri", from: "22:00", to: "06:00" };
    const whole = {
      kind: "filesystem",
      description: "d",
      target: "/",
      options: { writable: false },
      node: null,
      interval: "1m",
      timeout: 2,
      thresholds: {
        used_percent: [{ warning: 99.5, hours: [window] }, { warning: 98, critical: 99, clear: 90, for: "1m" }],
        free_mb: { critical: 1, bad_when: "low" },
      },
      time_zone: "Europe/Berlin",
      depends_on: ["system"],
      repair: { command: "hello", most_per_hour: 1, check_after: "1s" },
      paused: false,
      by: "ann",
    };
    await call("PUT", one, { values: ["root"], content: whole });
    await call("PUT", one, { values: ["root"], content: { thresholds: { free_mb: null }, repair: null } });
    await call("PUT", one, { values: ["root"], content: { repair: { task: { name: "n", task_type: "noop" } } } });
    await call("GET", one, { values: ["root"] });
    await call("GET", root + "/monitors");
    await call("GET", root + "/monitors", { query: "uptime=true" });
    const backup = await call("PUT", one, { values: ["backup"], content: { kind: "heartbeat", interval: "1h" } });
    const token = backup.value.ping_path.split("/").pop();
    for (const method of ["GET", "POST"])
      for (const [path, values] of [
        ["{token}", [token]],
        ["{name}/{token}", ["backup", token]],
        ["{name}/{token}/{signal}", ["backup", token, "0"]],
      ]) {
        const ping = `${root}/ping/${path}`;
        await call(method, ping, { values, expect: 204 });
        await call(method, ping, { values, query: "rid=1&status=up&msg=OK&ping=5" });
        await call(method, ping, { values, query: `rid=${"x".repeat(129)}`, expect: 422 });
        await call(method, ping, { values: values.map((x) => (x === token ? "wrong" : x)), expect: 404 });
      }
    await call("GET", `${root}/monitor-options`);
    await call("GET", `${root}/ping/{name}/{token}/{signal}`, { values: ["backup", token, "start"], expect: 204 });
    await call("GET", one, { values: ["backup"] });
    await call("DELETE", one, { values: ["backup"] });
    const wrong = [
      { ...whole, kind: "weather" },
      { ...whole, interval: 0.5 },
      { ...whole, timeout: 86401 },
      { ...whole, options: { writable: [] } },
      { ...whole, thresholds: { used_percent: { warning: "5" } } },
      { ...whole, thresholds: { used_percent: { above: 5 } } },
      { ...whole, repair: { command: "hello", task: { name: "n" } } },
      { ...whole, every: 5 },
      [],
    ];
    await refused("PUT", one, ["wrong"], wrong);
    for (const content of [
      { paused: true }, // of a monitor that is not there
      { ...whole, thresholds: { used_percent: { warning: 5, critical: 1, bad_when: "high" } } },
      { ...whole, options: { no_such_option: 1 } },
      { ...whole, time_zone: "Nowhere/At_all" },
      { ...whole, depends_on: ["nobody"] },
    ])
      await call("PUT", one, { values: ["new"], content, expect: 422, valid: true });
    const trial = root + "/monitors/test";
    await call("POST", trial, { content: { kind: "filesystem", target: "/" } });
    await call("POST", trial, { content: { name: "root" } });
    await refused("POST", trial, [], wrong);
    await checkImmediately();
    await call("DELETE", one, { values: ["root"], query: "by=ann" });
    for (const method of ["GET", "DELETE"]) await call(method, one, { values: ["root"], expect: 404 });
  }

  async function checkAlerts() {
    const push = root + "/monitors/values";
    const bad = { resource_id: "orders", name: "waiting", value: 12, unit: "orders", warning: 10, time: null };
    await call("POST", push, { content: bad });
    await call("POST", push, { content: [{ ...bad, name: "age" }, { resource_type: "heartbeat", resource_id: "b" }] });
    await refused("POST", push, [], [
      {},
      [],
      5,
      { resource_id: "a", value: 1 },
      { ...bad, value: "1" },
      { ...bad, above: 1 },
      { ...bad, for: 86_401 },
    ]);
    const series = root + "/metrics/series";
    await call("GET", series, { query: "resource=custom/orders&name=waiting&from=-1h&step=1m" });
    for (const query of ["name=waiting", "resource=custom&name=x", "resource=a/b&name=x&step=-1"])
      await call("GET", series, { query, expect: 422 });
    const path = root + "/alerts";
    let open = [];
    for (let look = 0; open.length < 2 && look < mostLooks; ++look) {
      await pause(100);
      open = (await call("GET", path, { query: "resource_type=custom&resource_id=ord*" })).value.alerts;
    }
    if (open.length !== 2) return api.report("GET alerts", `two values are bad, and ${open.length} alerts are open`);
    const page = (await call("GET", path, { query: "limit=1&state=open,acknowledged&state=resolved" })).value;
    await call("GET", path, { query: `cursor=${page.next}&monitor=x` });
    const found = (await call("GET", path, { query: "q=ORDERS+waiting&from=-1h&to=%2B1h" })).value.alerts;
    if (found.length === 0) api.report("GET alerts", "a search does not find an open alert");
    for (const query of ["limit=0", "limit=1001", "state=x", "cursor=x", "from=x", "from=-1h&to=-2h"])
      await call("GET", path, { query, expect: 422 });
    const one = path + "/{id}";
    const [{ id }] = open;
    await call("GET", one, { values: [id] });
    for (const action of ["/ack", "/resolve"]) {
      await refused("POST", one + action, [id], [{ by: 5 }, { why: "x" }]);
      await call("POST", one + action, { values: [id], content: { by: "ann", reason: "seen" } });
    }
    for (const action of ["/ack", "/resolve"]) await call("POST", one + action, { values: [id], expect: 409 });
    await call("POST", one + "/resolve", { values: [id], content: { for: "2h" }, expect: 409, valid: true });
    await call("GET", one, { values: [id] });
    await call("GET", root + "/health/summary");
    for (const unknown of [nobody, "x"])
      for (const [method, action] of [
        ["GET", ""],
        ["POST", "/ack"],
        ["POST", "/resolve"],
      ])
        await call(method, one + action, { values: [unknown], expect: 404 });
  }

  async function checkSilences() {
    const path = root + "/silences";
    const one = path + "/{name}";
    const hours = [{ days: ["sun"], from: "02:00", to: "04:00" }];
    await call("PUT", one, { values: ["upgrade"], content: { monitor: "web*", node: null, reason: "r", ends_at: "+2h" } });
    const weekly = { monitor: "*", reason: "r", by: "ann", starts_at: "+1h", hours, time_zone: "Europe/Berlin" };
    const made = (await call("POST", path, { content: weekly })).value;
    await call("GET", one, { values: [made.name] });
    await call("GET", path);
    const wrong = [
      {},
      { reason: "r" },
      { reason: "", ends_at: "+1h" },
      { reason: "r", ends_at: "soon" },
      { reason: "r", hours: [] },
      { reason: "r", ends_at: "+1h", resource: "x" },
    ];
    await refused("PUT", one, ["s"], wrong);
    await refused("POST", path, [], wrong);
    const over = { reason: "r", starts_at: "+2h", ends_at: "+1h" };
    await call("POST", path, { content: over, expect: 422, valid: true });
    await call("DELETE", one, { values: [made.name], query: "by=ann" });
    for (const method of ["GET", "DELETE"]) await call(method, one, { values: [made.name], expect: 404 });
  }

  async function checkReceivers() {
    const path = root + "/receivers";
    await call("GET", path);
    await call("POST", path + "/{name}/test", { values: ["ops"] });
    await call("POST", path + "/{name}/test", { values: ["nobody"], expect: 404 });
    const one = path + "/{name}";
    const values = ["script"];
    const content = { kind: "command", options: { command: "hello", tags: ["none"], after: 60, "standard-severities": false } };
    await call("POST", one + "/test-draft", { values, content });
    await call("PUT", one, { values, content });
    await call("PATCH", one, { values, content: { paused: true, options: { after: null } } });
    await call("POST", one + "/test", { values });
    for (const other of [path, root + "/receiver-options", root + "/receiver-differences"]) await call("GET", other);
    await call("GET", `${root}/routing/gaps`);
    await call("GET", `${root}/routing/receivers`, { query: "name=a&tags=none&schedule=true" });
    for (const name of ["script", "ops"]) await call("GET", one, { values: [name] });
    for (const [method, target] of [
      ["PUT", one],
      ["PATCH", one],
      ["POST", one + "/test-draft"],
    ]) {
      await call(method, target, { values, content: { ...content, options: [] }, expect: 422 });
      await call(method, target, { values, content: { ...content, options: { "url-file": "/x" } }, expect: 422, valid: true });
    }
    for (const method of ["PUT", "PATCH"]) await call(method, one, { values: ["ops"], content, expect: 409, valid: true });
    await call("DELETE", one, { values: ["ops"], expect: 409 });
    await call("DELETE", one, { values });
    await call("PATCH", one, { values, content, expect: 404, valid: true });
    for (const method of ["GET", "DELETE"]) await call(method, one, { values, expect: 404 });
  }

  // The monitor stays published, because later checks expect 200 from every path without a placeholder.
  async function checkStatusPage() {
    const paths = ["/status/summary.json", "/status/badge.svg"];
    for (const path of paths) await call("GET", path, { expect: 404 });
    const content = { kind: "heartbeat", interval: "1h", options: { "public-name": "Export" } };
    await call("PUT", root + "/monitors/{name}", { values: ["export"], content });
    const hours = [{ days: ["sun"], from: "02:00", to: "04:00" }];
    await call("POST", root + "/silences", { content: { monitor: "export", reason: "public: Upgrade", hours } });
    await pause(statusCacheMs);
    for (const path of paths) await call("GET", path);
    await call("GET", paths[1], { query: "service=Export" });
  }

  return [checkMonitors, checkAlerts, checkSilences, checkReceivers, checkStatusPage];
}
