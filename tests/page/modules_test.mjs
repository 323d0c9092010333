// The import graph of the web UI. It needs neither a node nor a browser.
import { deepStrictEqual, ok } from "node:assert";
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../../http/page/files", import.meta.url));

// Static and dynamic imports. Those in JSDoc comments are types only, and are never loaded.
function importsOf(text) {
  const code = text.replace(/\/\*\*.*?\*\//gs, "");
  return [...code.matchAll(/\b(?:from\s+|import\s*\(?)["'](\.[^"']+)["']/g)].map((found) => found[1]);
}

// The files of one cycle in a map from file to imported files, or null.
function findCycle(graph) {
  const cleared = new Set();
  const visit = (file, path) => {
    if (path.includes(file)) return [...path.slice(path.indexOf(file)), file];
    if (cleared.has(file)) return null;
    const cycle = (graph.get(file) ?? []).reduce((found, next) => found ?? visit(next, [...path, file]), null);
    cleared.add(file);
    return cycle;
  };
  return [...graph.keys()].reduce((found, file) => found ?? visit(file, []), null);
}

const files = ["", "core", "views", "lib"].flatMap((folder) => readdirSync(join(root, folder)).filter((name) => name.endsWith(".js")).map((name) => join(folder, name)));
const graph = new Map(files.map((file) => [file, importsOf(readFileSync(join(root, file), "utf8")).map((path) => join(dirname(file), path))]));
const edges = [...graph].flatMap(([file, imported]) => imported.map((other) => [file, other]));

test("the check finds a cycle through a dynamic import", () => {
  const planted = new Map([["./a", importsOf("import {b} from './b';")], ["./b", importsOf("const load = () => import('./a');")]]);
  deepStrictEqual(findCycle(planted), ["./a", "./b", "./a"]);
});

test("no modules import each other in a cycle", () => {
  ok(graph.get("views/views.js").includes("views/tasks.js"));
  deepStrictEqual(findCycle(graph), null);
});

test("every import exists, and every module is used", () => {
  deepStrictEqual(edges.filter(([, other]) => !graph.has(other)), []);
  deepStrictEqual(files.filter((file) => !edges.some(([, other]) => other === file)), ["app.js"]);
});

test("core does not import views", () => {
  deepStrictEqual(edges.filter(([file, other]) => file.startsWith("core/") && other.startsWith("views/")), []);
});
