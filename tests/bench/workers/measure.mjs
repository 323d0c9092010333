// What the comparisons of this folder and of ../steps share: servers, alternating rounds and the report.

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { fileURLToPath } from 'node:url';
import { parseArgs, promisify } from 'node:util';

const CLOCK_TICK_US = 10_000; // the unit of /proc/PID/stat

export function parseOptions(more = {}) {
  const [flag, text] = [{ type: 'boolean' }, { type: 'string' }];
  return parseArgs({ allowPositionals: true, options: { quick: flag, json: flag, rounds: text, only: text, ...more } });
}

export async function freePort() {
  const reserved = createServer().listen(0, '127.0.0.1');
  await once(reserved, 'listening');
  const { port } = reserved.address();
  await once(reserved.close(), 'close');
  return port;
}

/** Resolves when the server's output contains `ready`. `options` are those of `spawn`. */
export async function startServer(program, args, ready, { stopSignal = 'SIGKILL', ...options } = {}) {
  const server = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'], ...options });
  const exited = once(server, 'exit');
  let output = '';
  await new Promise((resolve, reject) => {
    const read = (chunk) => {
      output = output.slice(-10_000) + chunk;
      if (output.includes(ready)) resolve();
    };
    server.stdout.on('data', read);
    server.stderr.on('data', read);
    exited.then(() => reject(new Error(`${program} did not start:\n${output}`)), reject);
  });
  const stop = () => {
    server.kill(stopSignal);
    return exited;
  };
  return { pid: server.pid, stop };
}

/** Runs `start` in an environment in which the process that it starts loads this library too, and has these variables. */
export async function withPreload(library, variables, start) {
  const { env } = process;
  process.env = { ...env, ...variables, LD_PRELOAD: `${library} ${env.LD_PRELOAD ?? ''}` };
  try {
    return await start();
  } finally {
    process.env = env;
  }
}

/** Runs `action` with a server that `start` has started in an empty directory. */
export async function withServer(start, action) {
  const directory = mkdtempSync(fileURLToPath(new URL('data-', import.meta.url)));
  let server;
  try {
    server = await start(directory);
    return await action(server);
  } finally {
    await server?.stop();
    rmSync(directory, { recursive: true });
  }
}

/** Returns the JSON on the last line of the program's output. */
export async function runLoad(program, ...args) {
  return JSON.parse((await promisify(execFile)(program, args)).stdout.trim().split('\n').at(-1));
}

/** Of a process and its children, whether they run or have ended: Redis rewrites its append-only file in one. */
export function cpuMicroseconds(pid) {
  try {
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean);
    const ticks = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1).split(' ').slice(11, 15);
    return [...ticks.map((count) => count * CLOCK_TICK_US), ...children.map(cpuMicroseconds)].reduce((a, b) => a + b);
  } catch (error) {
    if (error.code === 'ESRCH' || (error.code === 'ENOENT' && !existsSync(`/proc/${pid}`))) return 0; // it has just ended
    throw error;
  }
}

export function median(values) {
  const sorted = [...values].sort((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1] + sorted[sorted.length >> 1]) / 2;
}

/** Measures each selected system once per round. The order reverses from round to round. */
export async function runRounds(systems, options, measure, label = '') {
  const names = options.only?.split(',') ?? systems;
  const roundCount = Number(options.rounds ?? (options.quick ? 1 : 3));
  if (names.some((name) => !systems.includes(name)) || !(Number.isInteger(roundCount) && roundCount > 0)) {
    console.error(`--only takes some of ${systems}, and --rounds a positive integer`);
    process.exit(2);
  }
  const rounds = [];
  for (let number = 1; number <= roundCount; number++) {
    const round = {};
    for (const name of number % 2 ? names : [...names].reverse()) {
      console.error(`round ${number} of ${roundCount}: ${name} ${label}`);
      round[name] = await measure(name);
    }
    rounds.push(round);
  }
  return { names, rounds };
}

export function report(options, medians, targets, rounds) {
  if (options.json) {
    console.log(JSON.stringify({ medians, targets, rounds }));
  } else {
    console.table(medians);
    console.table(targets);
  }
}
