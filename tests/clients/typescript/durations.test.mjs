// The durations of `duration_cases.json`, which the node, the Python library and the web UI share.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { checkDuration, lengthOf, toApi } from './node_modules/@overwatch/client/dist/fields.js';

/** @type {{valid: {text: string, ms: number, sent?: string, unitless?: boolean}[], invalid: string[]}} */
const { valid, invalid } = JSON.parse(readFileSync('duration_cases.json', 'utf8'));

test('the library reads the shared cases, and requires a unit', () => {
  for (const { text, ms } of valid.filter((x) => !x.unitless)) assert.equal(lengthOf('timeout', text), ms, text);
  for (const text of [...invalid, ...valid.filter((x) => x.unitless).map((x) => x.text)]) {
    assert.throws(() => lengthOf('timeout', text), /give a duration with a unit/, text);
  }
});

test('a request has a spelling that every node reads', () => {
  for (const { text, sent = text } of [...valid, ...invalid.map((x) => ({ text: x, sent: x }))]) {
    assert.equal(checkDuration('timeout', text), sent);
    const fields = toApi({ timeout: text, retry: { base: text }, deadline: `+${text}`, metadata: { timeout: text } });
    assert.deepEqual(fields, { timeout: sent, retry: { base: sent }, deadline: `+${sent}`, metadata: { timeout: text } });
  }
});
