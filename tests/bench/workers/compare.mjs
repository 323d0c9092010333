// Gives each system a fresh server and load process in every round, and reports medians. run.sh starts it.

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { fileURLToPath } from 'node:url';
import { parseArgs, promisify } from 'node:util';
import { LocalNode } from '@overwatch/client/testing';

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    quick: { type: 'boolean' },
    json: { type: 'boolean' },
    rounds: { type: 'string' },
    only: { type: 'string' },
  },
});

const END_TO_END = 'end to end, 200 slots (tasks/s)';
const SERVER_CPU = 'server CPU (us/task)';
const MAX_SERVER_CPU_US = 65;
const CLOCK_TICK_US = 10_000; // the unit of /proc/PID/stat

function startNode(dataDir) {
  const args = ['--tasks-task-types', 'bench', '--max-tasks', '1000'];
  return LocalNode.start({ binary: positionals[0], dataDir, args });
}

async function startRedis(directory) {
  const reserved = createServer().listen(0, '127.0.0.1');
  await once(reserved, 'listening');
  const { port } = reserved.address();
  await once(reserved.close(), 'close');
  const settings = { bind: '127.0.0.1', port, dir: directory, appendonly: 'yes', appendfsync: 'always', save: '' };
  const args = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, String(value)]);
  const redis = spawn('redis-server', args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const exited = once(redis, 'exit');
  let output = '';
  await new Promise((resolve, reject) => {
    redis.stdout.on('data', (chunk) => {
      output += chunk;
      if (output.includes('Ready to accept connections')) resolve();
    });
    exited.then(() => reject(new Error(`Redis did not start:\n${output}`)), reject);
  });
  const stop = () => {
    redis.kill('SIGKILL');
    return exited;
  };
  return { url: `redis://127.0.0.1:${port}`, pid: redis.pid, stop };
}

const node = [process.execPath, fileURLToPath(new URL('load.mjs', import.meta.url))];
const python = [process.env.PYTHON, '-m', 'load'];
const SYSTEMS = {
  typescript: { start: startNode, load: node },
  bullmq: { start: startRedis, load: node, peerOf: 'typescript' },
  'bee-queue': { start: startRedis, load: node, peerOf: 'typescript' },
  python: { start: startNode, load: python },
  celery: { start: startRedis, load: python, peerOf: 'python' },
};

/** The ratio of Overwatch's rate to the peer's that is aimed at, if any. */
function targetRatio(peer, row) {
  if (row === END_TO_END) return { bullmq: 2, celery: 5 }[peer] ?? 1;
  return peer === 'celery' || row.startsWith('bulk') ? undefined : 1;
}

function cpuMicroseconds(pid) {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1).split(' ');
  return (Number(fields[11]) + Number(fields[12])) * CLOCK_TICK_US;
}

async function measure(name) {
  const [program, ...args] = SYSTEMS[name].load;
  const directory = mkdtempSync(fileURLToPath(new URL('data-', import.meta.url)));
  let server;
  try {
    server = await SYSTEMS[name].start(directory);
    const before = cpuMicroseconds(server.pid);
    const load = [...args, name, server.url, options.quick ? '0.025' : '1'];
    const { rows, tasks, cpuSeconds } = JSON.parse((await promisify(execFile)(program, load)).stdout);
    const serverCpu = (cpuMicroseconds(server.pid) - before) / tasks;
    return { ...rows, [SERVER_CPU]: serverCpu, 'producer and worker CPU (us/task)': (cpuSeconds * 1e6) / tasks };
  } finally {
    await server?.stop();
    rmSync(directory, { recursive: true });
  }
}

function median(values) {
  const sorted = [...values].sort((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1] + sorted[sorted.length >> 1]) / 2;
}

const names = options.only?.split(',') ?? Object.keys(SYSTEMS);
const roundCount = Number(options.rounds ?? (options.quick ? 1 : 3));
if (names.some((name) => !Object.hasOwn(SYSTEMS, name)) || !(Number.isInteger(roundCount) && roundCount > 0)) {
  console.error(`--only takes some of ${Object.keys(SYSTEMS)}, and --rounds a positive integer`);
  process.exit(2);
}

const rounds = [];
for (let number = 1; number <= roundCount; number++) {
  const round = {};
  for (const name of number % 2 ? names : [...names].reverse()) {
    console.error(`round ${number} of ${roundCount}: ${name}`);
    round[name] = await measure(name);
  }
  rounds.push(round);
}

const medians = {};
const targets = [];
for (const name of names) {
  const { peerOf } = SYSTEMS[name];
  for (const row of Object.keys(rounds[0][name])) {
    const value = Math.round(median(rounds.map((round) => round[name][row])));
    medians[row] = { ...medians[row], [name]: value };
    const target = targetRatio(name, row);
    if (names.includes(peerOf) && row.endsWith('(tasks/s)') && target) {
      const ratio = median(rounds.map((round) => round[peerOf][row] / round[name][row]));
      const what = `${peerOf} / ${name}: ${row}`;
      targets.push({ what, value: Number(ratio.toFixed(2)), target: `>= ${target}`, met: ratio >= target });
    } else if (name === 'typescript' && row === SERVER_CPU) {
      targets.push({ what: `${name}: ${row}`, value, target: `< ${MAX_SERVER_CPU_US}`, met: value < MAX_SERVER_CPU_US });
    }
  }
}
if (options.json) {
  console.log(JSON.stringify({ medians, targets, rounds }));
} else {
  console.table(medians);
  console.table(targets);
}
