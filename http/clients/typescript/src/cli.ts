#!/usr/bin/env node
import './runtime-check';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { messageOf } from './errors';
import { importApp, moduleUrl } from './executor';
import { runWithReload } from './reload';
import type { Duration } from './types';
import { Worker } from './worker';

const USAGE = `Usage: overwatch-worker MODULE [OPTIONS]

Runs the handlers of the App that MODULE exports as \`app\`. SIGTERM or Ctrl-C drains the worker; a second one ends the
drain. Unless the app sets its own, OVERWATCH_URL, OVERWATCH_KEY and OVERWATCH_CA_FILE select the cluster.

  --slots N                   concurrent attempts per task type (default: the concurrency, or 10)
  --concurrency N             concurrent attempts of all task types together (default: no limit)
  --prefetch N                attempts per task type to claim beyond the slots, for short tasks (default: 0)
  --task-type TYPE            run only this type; repeatable
  --subsystem NAME            run only this subsystem; repeatable
  --name NAME                 name in the list of workers (default: HOST-PID)
  --worker-version VERSION    version of the app's code (default: OVERWATCH_WORKER_VERSION, or none)
  --drain-timeout DURATION    time for running attempts at shutdown (default: 20s)
  --lease DURATION            time without a heartbeat until attempts run elsewhere (default: workers.lease)
  --label NAME=VALUE          label for the placement of tasks; repeatable (default: those of the node)
  --memory-mb N               memory of this machine; task resources then count against this worker
  --no-schedules              leave the app's schedules to other workers
  --reload                    for development: restart when a JavaScript or TypeScript file changes`;

function exit(code: number, error: unknown): never {
  console.error(`overwatch-worker: ${messageOf(error)}`);
  process.exit(code);
}

function orUsageError<T>(action: () => T): T {
  try {
    return action();
  } catch (error) {
    return exit(2, error);
  }
}

function parseLabel(text: string): [string, string] {
  const [, name, value = ''] = /^([^=]+)=(.*)$/.exec(text) ?? [];
  if (!name) throw new TypeError(`--label is '${text}'; expected NAME=VALUE`);
  return [name, value];
}

async function main(): Promise<void> {
  const one = { type: 'string' } as const;
  const many = { type: 'string', multiple: true } as const;
  const flag = { type: 'boolean' } as const;
  const options = {
    slots: one,
    concurrency: one,
    prefetch: one,
    'task-type': many,
    subsystem: many,
    name: one,
    'worker-version': one,
    'drain-timeout': one,
    lease: one,
    label: many,
    'memory-mb': one,
    'no-schedules': flag,
    reload: flag,
    'reload-child': flag,
    help: { type: 'boolean', short: 'h' },
  } as const;
  const { values, positionals } = orUsageError(() => parseArgs({ options, allowPositionals: true }));
  if (values.help) return console.log(USAGE);
  const [file] = positionals;
  if (!file || positionals.length > 1) exit(2, `expected one module\n\n${USAGE}`);
  const module = moduleUrl(file);
  if (values['reload-child']) {
    process.once('disconnect', () => process.kill(process.pid, 'SIGTERM'));
  } else if (values.reload) {
    const args = ['--reload-child', ...process.argv.slice(2)];
    const roots = [process.cwd(), dirname(fileURLToPath(module))];
    process.exit(await runWithReload(__filename, args, roots).catch((error) => exit(2, error)));
  }
  const app = await importApp(module); // an error in the application keeps its stack trace
  const worker = orUsageError(
    () =>
      new Worker(app, {
        module,
        slots: values.slots === undefined ? undefined : Number(values.slots),
        concurrency: values.concurrency === undefined ? undefined : Number(values.concurrency),
        prefetch: values.prefetch === undefined ? undefined : Number(values.prefetch),
        taskTypes: values['task-type'],
        subsystems: values.subsystem,
        name: values.name,
        version: values['worker-version'],
        schedules: !values['no-schedules'],
        drainTimeout: values['drain-timeout'] as Duration | undefined,
        lease: values.lease as Duration | undefined,
        labels: values.label && Object.fromEntries(values.label.map(parseLabel)),
        memoryMb: values['memory-mb'] === undefined ? undefined : Number(values['memory-mb']),
      }),
  );
  await worker.run().catch((error) => exit(1, error));
  process.exit(); // the application's open connections must not keep the process alive
}

void main();
