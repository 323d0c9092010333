// The nodes of a cluster of one, as the description says; what takes more nodes is in tests/cluster/three_nodes_test.cpp.
const root = "/api/overwatch/cluster";
const one = root + "/nodes/{name}";
const hand = root + "/partitions/{number}/transfer";
const edges = "/api/overwatch/edges";
const tokens = "/api/overwatch/join-tokens";
const rollouts = "/api/overwatch/rollouts";
const edge = edges + "/{name}";

/** What is not shown here: it takes more nodes, or a worker that leaves while it is busy. */
export const shownElsewhere = {
  [`DELETE ${one}`]: [200],
  [`POST ${hand}`]: [409],
  [`POST ${edges}/tokens`]: [200],
  "POST /api/overwatch/vehicles/{name}/clear": [409],
  [`DELETE ${tokens}/{token}`]: [200],
  [`POST ${rollouts}`]: [409],
  [`GET ${edge}`]: [200],
  [`PATCH ${edge}`]: [200, 409],
  [`DELETE ${edge}`]: [200],
  "POST /api/overwatch/workers/{worker}/claim": [409],
};

export function clusterChecks({ call }) {
  async function checkCluster() {
    const { value: cluster } = await call("GET", root);
    const [own] = cluster.nodes;
    await call("PUT", one, { values: ["d"], content: { address: "127.0.0.1:7709" } });
    for (const content of [{}, { address: "nowhere" }, { address: "a:1", x: 1 }])
      await call("PUT", one, { values: ["d"], content, expect: 422, valid: content.address === "nowhere" });
    await call("PUT", one, { values: ["d"], body: "{", expect: 400 });
    await call("DELETE", one, { values: ["zz"], expect: 404 });
    await call("DELETE", one, { values: [own.name], expect: 409 });
    await call("POST", one + "/drain", { values: [own.name], content: { limit: "1m" } });
    await call("POST", one + "/resume", { values: [own.name] });
    for (const route of ["/drain", "/resume"]) await call("POST", one + route, { values: ["zz"], expect: 404 });
    await call("POST", one + "/drain", { values: ["zz"], content: { limit: -1 }, expect: 422 });
    await call("POST", one + "/drain", { values: ["zz"], body: "{", expect: 400 });
    await call("POST", hand, { values: [0], content: { node: own.name } });
    await call("POST", hand, { values: [0], content: { node: "zz" }, expect: 404, valid: true });
    await call("POST", hand, { values: [0], content: { node: 1 }, expect: 422 });
    await call("POST", hand, { values: [0], body: "{", expect: 400 });
  }

  async function checkEdges() {
    await call("GET", edges);
    await call("POST", edges + "/tokens", { content: { labels: { role: "web" } }, expect: 409, valid: true });
    for (const content of [{ uses: 0 }, { node: "a b" }, { offline: 0 }, { labels: { a: 1 } }])
      await call("POST", edges + "/tokens", { content, expect: 422 });
    await call("POST", edges + "/tokens", { body: "{", expect: 400 });
    for (const method of ["GET", "DELETE"]) await call(method, edge, { values: ["zz"], expect: 404 });
    await call("PATCH", edge, { values: ["zz"], content: { offline: "72h" }, expect: 404, valid: true });
    await call("PATCH", edge, { values: ["zz"], content: { any_work: 1 }, expect: 422 });
    await call("PATCH", edge, { values: ["zz"], body: "{", expect: 400 });
    await call("GET", tokens);
    await call("DELETE", tokens + "/{token}", { values: ["0123456789ab"], expect: 404 });
  }

  async function checkRollouts() {
    await call("PUT", "/api/overwatch/gates/{name}", { values: ["never"], content: { open: false } });
    const task = { name: "n", task_type: "noop", required_gates: ["never"], on_closed_gate: "wait" };
    const values = [(await call("POST", rollouts, { content: { all: true, task, parallel: 1 } })).value.id];
    const [cancel, resume] = [rollouts + "/{id}/cancel", rollouts + "/{id}/resume"];
    const finished = async (id) => {
      while ((await call("GET", rollouts + "/{id}", { values: [id] })).value.status === "running")
        await new Promise((go) => setTimeout(go, 50));
    };
    await call("POST", resume, { values, expect: 409 });
    await call("DELETE", "/api/overwatch/gates/{name}", { values: ["never"], expect: 409 });
    for (const path of [cancel, resume, cancel]) {
      await call("POST", path, { values, content: { why: 1 }, expect: 422 });
      await call("POST", path, { values, body: "{", expect: 400 });
      await call("POST", path, { values: ["01a201dd-1ea5-7000-8000-3530ffd7c7f1"], expect: 404 });
      await call("POST", path, { values, content: { by: "ann" } });
      if (path === cancel) await finished(values[0]);
    }
    await call("DELETE", "/api/overwatch/gates/{name}", { values: ["never"] });
    const { id } = (await call("POST", rollouts, { content: { all: true, task: { name: "n", task_type: "noop" } } })).value;
    await finished(id);
    await call("POST", cancel, { values: [id], expect: 409 });
    await call("GET", rollouts + "/{id}", { values: ["01a201dd-1ea5-7000-8000-3530ffd7c7f1"], expect: 404 });
    await call("GET", rollouts, { query: `cursor=${(await call("GET", rollouts, { query: "limit=1" })).value.next}` });
    for (const content of [{ all: true }, { all: true, task, parallel: 0 }]) await call("POST", rollouts, { content, expect: 422 });
    for (const content of [{ task }, { task, nodes: ["zz"] }]) await call("POST", rollouts, { content, expect: 422, valid: true });
    await call("POST", rollouts, { body: "{", expect: 400 });
  }

  return [checkRollouts, checkCluster, checkEdges];
}
