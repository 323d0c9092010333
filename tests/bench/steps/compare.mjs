// Steps per second of Overwatch, DBOS and Restate. Each gets a fresh server and load process in every round.

import { execFileSync } from 'node:child_process';
import { chownSync, existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { LocalNode } from '@overwatch/client/testing';
import { freePort, median, parseOptions, report, runLoad, runRounds, startServer, withServer } from './measure.mjs';

const TARGET_ROW = '200 concurrent tasks (steps/s)';
const TARGET_RATIO = 3;
const POSTGRES = '/usr/lib/postgresql';

const { values: options, positionals } = parseOptions();
const beside = (path) => fileURLToPath(new URL(path, import.meta.url));

async function startPostgres(directory) {
  if (!existsSync(POSTGRES)) throw new Error('PostgreSQL is missing. Run: apt-get install postgresql');
  const programs = join(POSTGRES, readdirSync(POSTGRES).sort().at(-1), 'bin');
  const asUser = { cwd: directory };
  if (process.getuid() === 0) {
    // PostgreSQL refuses to run as root.
    [asUser.uid, asUser.gid] = ['-u', '-g'].map((flag) => Number(execFileSync('id', [flag, 'postgres'])));
    chownSync(directory, asUser.uid, asUser.gid);
  }
  execFileSync(join(programs, 'initdb'), ['-D', directory, '-U', 'postgres', '-A', 'trust', '--no-sync'], asUser);
  const port = await freePort();
  const settings = { port, listen_addresses: '127.0.0.1', unix_socket_directories: '', fsync: 'on', synchronous_commit: 'on' };
  const args = ['-D', directory, ...Object.entries(settings).map(([name, value]) => `--${name}=${value}`)];
  const ready = 'ready to accept connections';
  const server = await startServer(join(programs, 'postgres'), args, ready, { ...asUser, stopSignal: 'SIGQUIT' });
  return { ...server, url: `postgresql://postgres@127.0.0.1:${port}/bench` };
}

async function startRestate(directory) {
  const [fabric, ingress, admin] = [await freePort(), await freePort(), await freePort()].map((port) => `127.0.0.1:${port}`);
  const configuration = `
    disable-telemetry = true
    listen-mode = "tcp"
    bind-address = "${fabric}"
    advertised-host = "127.0.0.1"
    ingress.bind-address = "${ingress}"
    admin.bind-address = "${admin}"
    log-server.rocksdb-disable-wal-fsync = false`;
  writeFileSync(join(directory, 'restate.toml'), configuration);
  const program = beside(`node_modules/@restatedev/restate-server-${process.platform}-${process.arch}/bin/restate-server`);
  const env = { AWS_EC2_METADATA_DISABLED: 'true' }; // its Lambda client would look for a region
  const server = await startServer(program, ['--config-file', 'restate.toml'], 'Restate', { cwd: directory, env });
  const isReady = (url) => fetch(url).then((response) => response.ok, () => false);
  for (let tries = 0; !((await isReady(`http://${admin}/deployments`)) && (await isReady(`http://${ingress}/restate/health`))); tries++) {
    if (tries === 600) throw await server.stop().then(() => new Error('Restate is not ready after 60 s'));
    await sleep(100);
  }
  return { ...server, url: `http://${ingress},http://${admin}` };
}

const SYSTEMS = {
  overwatch: (dataDir) => LocalNode.start({ binary: positionals[0], dataDir }),
  dbos: startPostgres,
  restate: startRestate,
};

const load = [process.execPath, beside('load.mjs')];
const measure = (name) => withServer(SYSTEMS[name], ({ url }) => runLoad(...load, name, url, options.quick ? '0.3' : '1'));
const { names, rounds } = await runRounds(Object.keys(SYSTEMS), options, measure);

const medians = {};
for (const row of Object.keys(rounds[0][names[0]])) {
  medians[row] = Object.fromEntries(names.map((name) => [name, Math.round(median(rounds.map((x) => x[name][row])))]));
}
const peers = names.includes('overwatch') ? names.filter((name) => name !== 'overwatch') : [];
const targets = peers.map((peer) => {
  const ratio = median(rounds.map((round) => round.overwatch[TARGET_ROW] / round[peer][TARGET_ROW]));
  const what = `overwatch / ${peer}: ${TARGET_ROW}`;
  return { what, value: Number(ratio.toFixed(2)), target: `>= ${TARGET_RATIO}`, met: ratio >= TARGET_RATIO };
});
report(options, medians, targets, rounds);
