// Runs the compiled generated_client.mts against a node.
//
//   node run_client.mjs OVERWATCH CLIENT
import { pathToFileURL } from "node:url";

import { NodeProcess } from "./node_process.mjs";

const [binary, client] = process.argv.slice(2);
const { useApi } = await import(pathToFileURL(client));
const node = await NodeProcess.start(binary, "");
try {
  await useApi(node.base);
} finally {
  await node.stop();
}
