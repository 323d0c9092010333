import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';

const ENTRY_POINTS = [
  ['--eval', "require('@overwatch/client')"],
  ['--input-type=module', '--eval', "import '@overwatch/client/testing'"],
  ['node_modules/@overwatch/client/dist/cli.js', '--help'],
];

const run = (prelude, entry) => spawnSync(process.execPath, ['--import', `data:text/javascript,${prelude}`, ...entry], { encoding: 'utf8' });

for (const entry of ENTRY_POINTS) {
  test(`${entry.join(' ')} names Node.js 26 on a runtime that lacks a built-in`, () => {
    assert.equal(run('', entry).status, 0);
    for (const builtIn of ['Map.prototype.getOrInsertComputed', 'JSON.rawJSON']) {
      const { status, stderr } = run(`delete ${builtIn}`, entry);
      assert.equal(status, 1);
      assert.match(stderr, new RegExp(`Error: .* needs Node.js 26 or later: .* lacks ${builtIn}`));
    }
  });
}
