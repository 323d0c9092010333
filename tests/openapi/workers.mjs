// Plays an attached worker by hand: registers, claims, reports, finishes, leaves; with good and bad input, as the description says.
const root = "/api/overwatch";
const worker = root + "/workers/{worker}";
const nobody = "nobody:0123456789abcdef";

export function workerChecks({ api, call, create, ended }) {
  async function refused(path, values, contents) {
    for (const content of contents) await call("POST", path, { values, content, expect: 422 });
    await call("POST", path, { values, body: "{", expect: 400 });
  }

  async function checkWorkers() {
    await refused(root + "/workers", [], [
      {},
      { name: "n" },
      { name: "n", types: {} },
      { name: "n", types: { a: 0 } },
      { name: "n", types: { a: 1 }, app: "my.shop" },
      { name: "", types: { a: 1 } },
      { name: "n", types: { a: 1 }, x: 1 },
      { name: "n", types: { a: 1 }, subsystems: "a" },
    ]);
    const { value: { id } } = await call("POST", root + "/workers", { content: { name: "by hand", types: { by_hand: 2 }, subsystems: ["core"] } });
    const values = [id];
    const namedWorker = { name: "named", types: { owned: 1 } };
    const { value: ofShop } = await call("POST", root + "/workers", { content: { ...namedWorker, app: "shop" } });
    await call("POST", root + "/workers", { content: { ...namedWorker, app: "billing" }, valid: true, expect: 409 });
    await call("DELETE", worker, { values: [ofShop.id] });
    await call("GET", root + "/workers");
    const task = await create({ name: "by hand", task_type: "by_hand", payload: { a: 1 } });
    await refused(worker + "/claim", values, [{ limit: 0 }, { wait: 61 }, { task_type: "" }, { x: 1 }]);
    const { value: claimed } = await call("POST", worker + "/claim", { values, content: { limit: 2, wait: "10s" } });
    const [attempt] = claimed.attempts;
    if (attempt?.id !== task.id) api.report("claim", "the attempt of the task was not claimed");
    const named = { id: attempt.id, token: attempt.token };

    await refused(worker + "/heartbeat", values, [{ attempts: [{}] }, { attempts: [{ ...named, token: "x" }] }]);
    const half = { ...named, progress: 50, message: "half", log: ["a", { level: "warning", message: "b", data: [1] }] };
    await call("POST", worker + "/heartbeat", { values, content: { attempts: [half] } });

    await refused(worker + "/finish", values, [{}, { attempts: [] }, { attempts: [{ ...named, status: "cancelled" }] }]);
    const done = { ...named, status: "completed", result: { b: 2 }, execution_time: 0.5 };
    await call("POST", worker + "/finish", { values, content: { attempts: [done] } });
    const { value: again } = await call("POST", worker + "/finish", { values, content: { attempts: [{ ...done, status: "failed" }] } });
    if (again.attempts[0].error?.code !== "conflict") api.report("finish", "a second, different outcome was not refused");
    if ((await ended(task.id)).status !== "completed") api.report("finish", "the task is not completed");

    const sync = root + "/workers/sync";
    await refused(sync, [], [{}, { worker: id, claim: { by_hand: -1 } }, { worker: id, x: 1 }]);
    await create({ name: "handed back", task_type: "by_hand" });
    const claim = { worker: id, claim: { by_hand: 1 }, wait: 10 };
    const { value: { attempts: [first] } } = await call("POST", sync, { content: claim });
    const released = { id: first.id, token: first.token, status: "released" };
    const { value: { attempts: [second] } } = await call("POST", sync, { content: { ...claim, finish: [released] } });
    if (second?.id !== first.id) api.report("sync", "a released attempt was not claimed again");

    const steps = root + "/workers/steps";
    const running = { id: second.id, token: second.token };
    await refused(steps, [], [{}, { attempts: [] }, { attempts: [running], x: 1 }]);
    const written = [
      { name: "charge", result: 1, undo: "refund" },
      { name: "mail", error: "no route", execution_time: 0.5 },
      { kind: "sleep", name: "nap", duration: "1h" },
      { kind: "wait", name: "paid" },
      { kind: "value", name: "stage", result: "charged" },
      { kind: "child", name: "pack", task: { name: "pack", task_type: "by_hand", scheduled_at: "+1h" }, wait: true },
    ];
    const stale = { id: first.id, token: first.token, steps: written };
    const { value: stored } = await call("POST", steps, { content: { attempts: [{ ...running, steps: written }, { ...running, after: 0 }, stale] } });
    if (stored.attempts[0].steps?.length !== written.length) api.report("steps", "the steps were not stored");
    if (stored.attempts[2].error?.code !== "conflict") api.report("steps", "an ended attempt could write");
    const signal = root + "/tasks/{id}/signals/{name}";
    await call("POST", signal, { values: [second.id, "paid"], content: { amount: 5 } });
    await call("POST", signal, { values: [task.id, "paid"], content: 1, expect: 409, valid: true });
    await call("POST", signal, { values: [nobody, "paid"], expect: 404 });
    const { value: listed } = await call("GET", root + "/tasks/{id}/steps", { values: [second.id] });
    if (listed.steps.at(-1)?.result?.amount !== 5) api.report("steps", "the signal is not listed");
    await call("GET", root + "/tasks/{id}/steps", { values: [nobody], expect: 404 });
    await call("POST", root + "/tasks", { content: { id: second.id, name: "other", task_type: "noop" }, expect: 409, valid: true });
    const published = root + "/tasks/{id}/values";
    await call("GET", published, { values: [second.id] });
    const { value: stage } = await call("GET", published + "/{name}", { values: [second.id, "stage"] });
    if (stage.values[0]?.value !== "charged") api.report("steps", "the published value is missing");
    await call("GET", published, { values: [nobody], expect: 404 });
    await call("GET", published + "/{name}", { values: [nobody, "stage"], expect: 404 });

    await call("DELETE", worker, { values });
    await call("POST", sync, { content: claim, expect: 409, valid: true });
    await call("POST", sync, { content: { worker: id, finish: [{ id: second.id, token: second.token }] } });
    await call("POST", sync, { content: { ...claim, worker: nobody }, expect: 404, valid: true });
    await call("DELETE", worker, { values: [nobody], expect: 404 });
    for (const route of ["/claim", "/heartbeat"]) await call("POST", worker + route, { values: [nobody], content: {}, expect: 404, valid: true });
  }

  return [checkWorkers];
}
