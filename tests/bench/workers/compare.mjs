// Gives each system a fresh server and load process for every row and round, and reports medians. run.sh starts it.

import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { LocalNode } from '@overwatch/client/testing';
import { countingAllocations } from './counts.mjs';
import { atDistance } from './distance.mjs';
import { freePort, median, parseOptions, runLoad, runRounds, startServer, withServer } from './measure.mjs';
import { ROWS } from './rows.mjs';
import { RETENTION_SECONDS } from './systems.mjs';

const text = { type: 'string' };
const { values: options, positionals } = parseOptions({ load: text, previous: text, 'previous-source': text });

const SECONDS = options.quick ? 0.2 : 5;
const FIGURES = {
  rate: { title: 'tasks/s' },
  latency: { title: 'us to start' },
  submitLatency: { title: 'us to submit' },
  serverCpu: { title: 'server CPU us' },
  clientCpu: { title: 'client CPU us' },
  allocations: { title: 'allocations' },
  wakeUps: { title: 'wake-ups', digits: 2 },
  logEntries: { title: 'log entries', digits: 3 },
};

const startNode = (binary, retention) => (dataDir) => {
  const cleanup = ['--tasks-retention', retention, '--tasks-cleanup-interval', '1s'];
  const args = ['--tasks-task-types', 'bench', '--max-tasks', '1000', ...cleanup];
  return countingAllocations(() => LocalNode.start({ binary, dataDir, args }));
};

async function startRedis(directory) {
  const port = await freePort();
  const settings = { bind: '127.0.0.1', port, dir: directory, appendonly: 'yes', appendfsync: 'always', save: '' };
  const args = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, String(value)]);
  // After SIGKILL, a child that rewrites the append-only file would run on into the next measurement.
  const server = await startServer('redis-server', args, 'Ready to accept connections', { stopSignal: 'SIGTERM' });
  return { url: `redis://127.0.0.1:${port}`, ...server };
}

/** Builds the libraries of another source tree. Returns the environment variables with which a load uses them. */
function librariesOf(source) {
  const library = fileURLToPath(new URL('previous-library', import.meta.url));
  execFileSync(`${source}/tests/clients/typescript/run.sh`, ['pack', library]);
  return [`BENCH_LIBRARY=${library}/dist/index.js`, `PYTHONPATH=${source}/http/clients/python:${process.env.PYTHONPATH}`];
}

const node = [process.execPath, fileURLToPath(new URL('load.mjs', import.meta.url))];
const python = [process.env.PYTHON, '-m', 'load'];
const brief = `${RETENTION_SECONDS}s`;
const SYSTEMS = {
  typescript: { start: startNode(positionals[0], brief), program: [...node, 'typescript'] },
  bullmq: { start: startRedis, program: [...node, 'bullmq'], peerOf: 'typescript' },
  'bee-queue': { start: startRedis, program: [...node, 'bee-queue'], peerOf: 'typescript' },
  kept: { start: startNode(positionals[0], '24h'), program: [...node, 'typescript'], peerOf: 'typescript' },
  python: { start: startNode(positionals[0], brief), program: [...python, 'python'] },
  celery: { start: startRedis, program: [...python, 'celery'], peerOf: 'python' },
};
if (options.previous) {
  const start = startNode(options.previous, brief);
  const env = ['env', ...(options['previous-source'] ? librariesOf(options['previous-source']) : [])];
  SYSTEMS.previous = { start, program: [...env, ...node, 'typescript'], peerOf: 'typescript' };
  SYSTEMS['previous-python'] = { start, program: [...env, ...python, 'python'], peerOf: 'python' };
}

/** The values that begin with one of the option's comma-separated words; all without the option. */
function selected(option, values) {
  const words = options[option]?.split(',') ?? [''];
  const unknown = words.find((word) => !values.some((value) => value.startsWith(word)));
  if (unknown !== undefined) {
    console.error(`--${option} has '${unknown}'; give some of: ${values.join(', ')}`);
    process.exit(2);
  }
  return values.filter((value) => words.some((word) => value.startsWith(word)));
}

const names = selected('only', Object.keys(SYSTEMS));

function measure({ start, program }, row) {
  const { roundTripMs } = ROWS[row];
  return withServer(roundTripMs ? atDistance(start, roundTripMs) : start, (server) => runLoad(...program, server.url, String(SECONDS), String(server.pid), row));
}

function withRange(values, digits) {
  const [middle, least, most] = [median(values), Math.min(...values), Math.max(...values)].map((x) => x.toFixed(digits));
  return `${middle} (${least}-${most})`;
}

function summary(name, rounds) {
  const line = {};
  const ours = SYSTEMS[name] ? SYSTEMS[name].peerOf : 'typescript';
  const ratio = (figure) => withRange(rounds.map((round) => round[ours][figure] / round[name][figure]), 2);
  for (const figure of Object.keys(rounds[0][name])) {
    const { title, digits = 0 } = FIGURES[figure];
    line[title] = withRange(rounds.map((round) => round[name][figure]), digits);
  }
  if (!rounds[0][ours]?.rate) return line;
  const cpu = { 'our server CPU / this': ratio('serverCpu'), 'our client CPU / this': ratio('clientCpu') };
  return { ...line, 'our rate / this': ratio('rate'), ...cpu };
}

// A row that is compared with another row of ours measures that one again, within its own rounds.
for (const row of selected('load', Object.keys(ROWS))) {
  const { systems, base } = ROWS[row];
  const taking = [...systems, 'previous', systems.includes('python') && 'previous-python'].filter((name) => names.includes(name));
  if (!taking.length) continue;
  if (base) taking.push(base);
  const measureOne = (name) => (name === base ? measure(SYSTEMS.typescript, base) : measure(SYSTEMS[name], row));
  const { rounds } = await runRounds(taking, { ...options, only: undefined }, measureOne, `(${row})`);
  const medians = Object.fromEntries(taking.map((name) => [name, summary(name, rounds)]));
  console.log(options.json ? JSON.stringify({ row, medians, rounds }) : row);
  if (!options.json) console.table(medians);
}
