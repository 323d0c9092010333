// Gives each system a fresh server and load process for every load and round, and reports medians. run.sh starts it.

import { fileURLToPath } from 'node:url';
import { LocalNode } from '@overwatch/client/testing';
import { cpuMicroseconds, freePort, median, parseOptions, report, runLoad, runRounds, startServer, withServer } from './measure.mjs';
import { RETENTION_SECONDS } from './systems.mjs';

const { values: options, positionals } = parseOptions({ load: { type: 'string' } });

const SIZES = ['300b', '2kb', '32kb'];
const LOADS = [...SIZES, 'options'];
const END_TO_END = '300b: end to end, 200 slots (tasks/s)';
const SERVER_CPU = 'server CPU (us/task)';
const SWITCHES = '300b: server context switches per task, 1 slot';
const MAX_SWITCHES = 8;
const TENANTS = '1,000 tenants';
const MIN_TENANT_RATIO = 0.7;

const loads = options.load?.split(',') ?? LOADS;
if (loads.some((load) => !LOADS.includes(load))) {
  console.error(`--load is '${options.load}'; give some of ${LOADS}`);
  process.exit(2);
}

function startNode(dataDir) {
  const retention = ['--tasks-retention', `${RETENTION_SECONDS}s`, '--tasks-cleanup-interval', '1s'];
  const args = ['--tasks-task-types', 'bench', '--max-tasks', '1000', ...retention];
  return LocalNode.start({ binary: positionals[0], dataDir, args });
}

async function startRedis(directory) {
  const port = await freePort();
  const settings = { bind: '127.0.0.1', port, dir: directory, appendonly: 'yes', appendfsync: 'always', save: '' };
  const args = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, String(value)]);
  return { url: `redis://127.0.0.1:${port}`, ...(await startServer('redis-server', args, 'Ready to accept connections')) };
}

const node = [process.execPath, fileURLToPath(new URL('load.mjs', import.meta.url))];
const python = [process.env.PYTHON, '-m', 'load'];
const SYSTEMS = {
  typescript: { start: startNode, program: node, loads: LOADS },
  bullmq: { start: startRedis, program: node, loads: LOADS, peerOf: 'typescript' },
  'bee-queue': { start: startRedis, program: node, loads: SIZES, peerOf: 'typescript' },
  python: { start: startNode, program: python, loads: ['300b'] },
  celery: { start: startRedis, program: python, loads: ['300b'], peerOf: 'python' },
};

/** The ratio of Overwatch's rate to the peer's that is aimed at, if any. */
function targetRatio(peer, row) {
  if (row === END_TO_END) return { bullmq: 2, celery: 5 }[peer] ?? 1;
  if (peer === 'bee-queue') return /^300b: drain, \d+ slots/.test(row) ? 1 : undefined;
  return peer === 'bullmq' ? 1 : undefined;
}

function measureLoad(name, load) {
  return withServer(SYSTEMS[name].start, async (server) => {
    const before = cpuMicroseconds(server.pid);
    const args = [name, server.url, options.quick ? '0.025' : '1', String(server.pid), load];
    const { rows, tasks, cpuSeconds, serverCpuUs } = await runLoad(...SYSTEMS[name].program, ...args);
    const serverCpu = (serverCpuUs ?? cpuMicroseconds(server.pid) - before) / tasks;
    return { ...rows, [SERVER_CPU]: serverCpu, 'producer and worker CPU (us/task)': (cpuSeconds * 1e6) / tasks };
  });
}

async function measure(name) {
  const rows = {};
  for (const load of loads.filter((each) => SYSTEMS[name].loads.includes(each))) {
    for (const [row, value] of Object.entries(await measureLoad(name, load))) rows[`${load}: ${row}`] = value;
  }
  return rows;
}

const { names, rounds } = await runRounds(Object.keys(SYSTEMS), options, measure);

/** Without a target, it only shows the ratio. */
function compare(what, ratioIn, target) {
  const ratio = median(rounds.map(ratioIn));
  return { what, value: Number(ratio.toFixed(2)), ...(target && { target: `>= ${target}`, met: ratio >= target }) };
}

const medians = {};
const targets = [];
for (const name of names) {
  const { peerOf } = SYSTEMS[name];
  for (const row of Object.keys(rounds[0][name])) {
    const value = Number(median(rounds.map((round) => round[name][row])).toFixed(row === SWITCHES ? 1 : 0));
    medians[row] = { ...medians[row], [name]: value };
    if (names.includes(peerOf) && row.endsWith('(tasks/s)')) {
      const ratioIn = (round) => round[peerOf][row] / round[name][row];
      targets.push(compare(`${peerOf} / ${name}: ${row}`, ratioIn, targetRatio(name, row)));
    } else if (row.includes(TENANTS)) {
      const ratioIn = (round) => round[name][row] / round[name][row.replace(TENANTS, 'plain')];
      targets.push(compare(`${name} / its plain rate: ${row}`, ratioIn, MIN_TENANT_RATIO));
    } else if (name === 'typescript' && row === SWITCHES) {
      targets.push({ what: `${name}: ${row}`, value, target: `<= ${MAX_SWITCHES}`, met: value <= MAX_SWITCHES });
    }
  }
}
report(options, medians, targets, rounds);
