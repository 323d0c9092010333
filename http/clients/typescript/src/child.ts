// The entry point of a handler's child process: `child.js MODULE_URL PARENT_PID`.

import { Worker as Thread } from 'node:worker_threads';
import type { Command } from './attempt';
import { describeFully } from './context';
import { messageOf } from './errors';
import { Executor, importApp } from './executor';
import { lookUpHosts } from './host-names';
import { CHILD_MARK, type FromChild } from './processes';
import { printed } from './text';
import type { Settings } from './transport';

const [url = '', parent] = process.argv.splice(2);

function send(message: FromChild, then = () => {}): void {
  process.send?.(message, undefined, undefined, then);
}

function crash(error: unknown): void {
  send({ kind: 'crashed', message: printed(() => messageOf(error)), trace: describeFully(error) }, () => process.exit(1));
}

// A thread ends this process group if the worker dies, even while a handler blocks the event loop.
const watchdog = `setInterval(() => process.ppid === ${Number(parent)} || process.kill(-process.pid, 'SIGKILL'), 200)`;
new Thread(watchdog, { eval: true, execArgv: [] });

Object.assign(globalThis, { [CHILD_MARK]: true });
process.on('uncaughtException', crash);
process.on('disconnect', () => process.kill(-process.pid, 'SIGKILL'));
// systemd signals every process of a service, but the worker decides when its attempts stop.
for (const signal of ['SIGTERM', 'SIGINT']) process.on(signal, () => {});

importApp(url).then((app) => {
  process.once('message', (settings: Settings) => {
    lookUpHosts(settings.urls);
    const executor = new Executor(app, app.client.connection.withSettings(settings), send);
    process.on('message', (command: Command) => executor.receive(command));
  });
  send({ kind: 'ready' });
}, crash);
