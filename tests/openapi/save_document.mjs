// Saves the OpenAPI document that a node serves.
//
//   node save_document.mjs OVERWATCH FILE
import { writeFileSync } from "node:fs";

import { NodeProcess } from "./node_process.mjs";

const [binary, file] = process.argv.slice(2);
const node = await NodeProcess.start(binary, "");
try {
  const response = await fetch(`${node.base}/api/overwatch/openapi.json`);
  if (!response.ok) throw new Error(`GET /openapi.json returns ${response.status}: ${await response.text()}`);
  writeFileSync(file, JSON.stringify(await response.json(), null, 2));
} finally {
  await node.stop();
}
