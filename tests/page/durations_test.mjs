// The durations that the web UI displays and sends, from the list that the node and the libraries share. It needs neither a node
// nor a browser.
import { ok, strictEqual } from "node:assert";
import { readFileSync } from "node:fs";
import { test } from "node:test";

Object.defineProperty(globalThis, "localStorage", { value: { getItem: () => null } }); // read while the modules load
const { length } = await import("../../http/page/files/core/time.js");
const { apiDuration, durationText, exactDuration } = await import("../../http/page/files/views/inputs.js");

/** @type {{valid: {text: string, ms: number, sent?: string, shownBy?: keyof typeof displays}[], invalid: string[]}} */
const { valid, invalid } = JSON.parse(readFileSync(new URL("../clients/duration_cases.json", import.meta.url), "utf8"));
const displays = { length, exactDuration, durationText };

test("each way to display a duration is in the list", () => {
  for (const [name, display] of Object.entries(displays)) {
    const cases = valid.filter(({ shownBy }) => shownBy === name);
    ok(cases.length > 0, name);
    for (const { text, ms } of cases) strictEqual(display(ms / 1000), text);
  }
});

test("a form sends a spelling that every node reads", () => {
  for (const { text, sent = text.trim() } of valid) strictEqual(apiDuration(text), sent);
});

test("a form leaves invalid text for the node to reject", () => {
  for (const text of invalid) ok(invalid.includes(apiDuration(text)), text);
});
