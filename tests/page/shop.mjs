// The tasks of a small shop after a bad night, and the attached worker that runs them.
import { ok } from "node:assert";
import { once } from "node:events";
import { createServer } from "node:http";
import { setTimeout as pause } from "node:timers/promises";

// Resolves to the first truthy result of `condition`.
export async function until(condition, limitMs = 60_000) {
  const last = Date.now() + limitMs;
  for (;;) {
    const value = await condition();
    if (value) return value;
    ok(Date.now() < last, `not within ${limitMs} ms: ${condition}`);
    await pause(50);
  }
}

// Serves HTTP on a free port, and resolves to `HOST:PORT`.
export async function listen(handler) {
  const server = createServer((request, response) => handler(request, response.setHeader("Connection", "close")));
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return `127.0.0.1:${server.address().port}`;
}

// An attached worker that the test drives by hand.
export class Worker {
  static async attach(site, types, name = "shop-1", identity = {}) {
    const { id } = await site.call("POST", "workers", { name, types, lease: "1h", ...identity });
    return Object.assign(new Worker(), { site, path: `workers/${id}` });
  }

  // Waits for exactly `count` attempts, which must fit into the worker's slots.
  async claim(task_type, count = 1) {
    const attempts = [];
    await until(async () => {
      attempts.push(...(await this.site.call("POST", `${this.path}/claim`, { task_type, limit: count - attempts.length, wait: "5s" })).attempts);
      return attempts.length === count;
    });
    return attempts;
  }

  report = ({ id, token }, fields) => this.site.call("POST", `${this.path}/heartbeat`, { attempts: [{ id, token, ...fields }] });
  finish = ({ id, token }, outcome) => this.site.call("POST", `${this.path}/finish`, { attempts: [{ id, token, ...outcome }] });

  async steps({ id, token }, ...steps) {
    const [receipt] = (await this.site.call("POST", "workers/steps", { attempts: [{ id, token, steps }] })).attempts;
    ok(!receipt.error, JSON.stringify(receipt.error));
    return receipt.steps;
  }

  // Runs `count` tasks. `outcomeOf(attempt)` gives the fields of each one's outcome.
  async run(type, count, outcomeOf = () => ({})) {
    const attempts = (await this.claim(type, count)).map((x) => ({ id: x.id, token: x.token, ...outcomeOf(x) }));
    await this.site.call("POST", `${this.path}/finish`, { attempts });
  }
}

export const failure = (message, ...log) => ({ status: "failed", message, log: [...log, { level: "error", message }] });

// Returns the worker, the failed run of the nightly schedule, and the failed workflow.
export async function fillShop(site) {
  await site.call("PUT", "config", { "tasks.max-concurrent-tasks": 500 });
  const worker = await Worker.attach(site, { send_email: 200, resize_image: 40, etl: 4, export: 1 });
  const submit = (task_type, count, nameOf) =>
    site.call("POST", "tasks/batch", Array.from({ length: count }, (_, i) => ({ task_type, name: nameOf(4100 + i), payload: { order: 4100 + i } })));

  await submit("send_email", 150, (order) => `Confirm order ${order}`);
  await worker.run("send_email", 150, ({ payload: { order } }) => {
    if (order < 4219) return failure(`SMTP 421 mail.example.org: too many connections, retry in ${order % 60} s`, `Rendering order ${order}`, "Connecting to relay pool B");
    return order < 4226 ? failure(`SMTP 550 mailbox customer${order}@example.org unavailable`) : {};
  });
  await submit("resize_image", 40, (product) => `Thumbnail for product ${product}`);
  await worker.run("resize_image", 40, ({ payload: { order } }) => (order % 3 ? { execution_time: 0.4 } : failure(`ValueError: image of ${order * 997} bytes is truncated`)));

  await site.call("PUT", "schedules/nightly-export", { cron: "0 2 * * *", task: { name: "Export invoices", task_type: "export" } });
  await site.call("POST", "schedules/nightly-export/run", {});
  const [nightly] = await worker.claim("export");
  await worker.finish(nightly, failure("pg_dump exited with status 1", "Exporting invoices since yesterday", "Wrote 18,204 rows of invoices",
    { level: "warning", message: 'pg_dump: error: permission denied for table "credit_notes"' }));

  const step = (name, ...depends_on) => ({ name, task_type: "etl", depends_on });
  const flow = await site.call("POST", "workflows", {
    name: "Daily revenue report",
    tasks: [step("extract-orders"), step("extract-refunds"), step("transform", "extract-orders", "extract-refunds"), step("load", "transform"), step("publish", "load")],
  });
  await worker.run("etl", 2);
  await worker.run("etl", 1);
  await worker.run("etl", 1, () => failure("warehouse: connection refused", "Loading 52,118 rows into revenue_daily"));
  await until(async () => (await site.call("GET", `workflows/${flow.id}`)).status === "failed");

  await site.call("PUT", "monitors/cache", { kind: "filesystem", target: "/dev/shm" });
  await site.call("POST", "monitors/values", { resource_id: "checkout", name: "latency", unit: "ms", value: 840, warning: 500 });
  return { worker, nightly, flow };
}
