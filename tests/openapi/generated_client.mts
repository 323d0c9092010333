// A program that knows the API only from the types that openapi-typescript generates.
import createClient from "openapi-fetch";

import type { components, paths } from "./api.js";

function expectEqual<T>(found: T, expected: T): void {
  if (found !== expected) throw new Error(`expected ${expected}, got ${found}`);
}

export async function useApi(baseUrl: string): Promise<void> {
  const api = createClient<paths>({ baseUrl });
  const named = { path: { name: "nightly" } };

  const gate = await api.PUT("/api/overwatch/gates/{name}", {
    params: named,
    body: { kind: "health", condition: { metric: "custom/freezer/temperature", above: -15 } },
  });
  expectEqual(gate.data?.condition?.margin, 2);

  const task: components["schemas"]["NewTask"] = {
    name: "export",
    task_type: "noop",
    rate: [
      { key: "mail", limit: 10, per: "1m" },
      { key: "disk", limit: 5 },
    ],
  };
  const submitted = await api.POST("/api/overwatch/tasks", { body: task });
  const ended = await api.GET("/api/overwatch/tasks/{id}", {
    params: { path: { id: submitted.data?.id ?? "" }, query: { wait: "60s" } },
  });
  expectEqual(ended.data?.status, "completed");

  const rule = await api.PUT("/api/overwatch/rules/{name}", { params: named, body: { condition: "false", task } });
  expectEqual(rule.data?.enabled, true);

  const refused = await api.PUT("/api/overwatch/silences/{name}", {
    params: named,
    body: { reason: "", ends_at: "+1h" },
  });
  expectEqual(refused.error?.error.code, "invalid");
  expectEqual(refused.error?.error.errors[0]?.field, "/reason");

  // @ts-expect-error: the types know the policies
  const body: components["schemas"]["NewTask"] = { name: "export", on_closed_gate: "ignore" };
  const unknown = await api.POST("/api/overwatch/tasks", { body });
  expectEqual(unknown.response.status, 422);
}
